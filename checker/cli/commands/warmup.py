"""`splitbrain warmup`: compile the kernels ahead of time."""

import click


@click.command()
def warmup() -> int:
    """Compile the search kernels and print their location.

    Otherwise the first searches run on unoptimised kernels, and a later one waits for the compiler.
    Run this when building a container image, or before a measurement.
    """
    # Imported lazily, so that loading the command stays fast.
    from splitbrain.table.native.cache import compile_all, compiled
    from splitbrain.table.native.kernel_cache import writable_folder

    if compiled("all"):
        click.echo("all kernels are already compiled")
        return 0
    folder = writable_folder()
    if folder is None:
        raise click.ClickException(
            "no writable cache folder for compiled code: set XDG_CACHE_HOME, or on Windows"
            " WIN_PD_OVERRIDE_LOCAL_APPDATA"
        )
    click.echo("compiling the search kernels ...", err=True)
    compile_all()
    click.echo(f"compiled code is cached in {folder}")
    return 0
