"""The edits with which an author says when a property holds."""

from splitbrain.spec.properties import Holds, Property


def declaring_decorator(prop: Property, holds: Holds) -> str:
    """Its present decorator with the declaration. Dots stand for arguments that have no simple text."""
    arguments = [f'holds="{holds}"']
    if prop.kind == "leads_to":
        arguments.insert(0, "...")
    if prop.after:
        arguments.append(f"after={[*prop.after]}".replace("'", '"'))
    if prop.healed:
        arguments.append("healed=True")
    has_precondition = prop.about and prop.kind != "leads_to"
    if has_precondition or prop.folds or prop.is_local:
        arguments.append("...")
    return f"@{prop.kind}({', '.join(arguments)})"


def preparation(prop: Property) -> str:
    """The edits that must precede an exemption inside a function, as the start of a sentence."""
    steps = []
    if prop.kind in ("eventually", "leads_to"):
        # With those, one short outage would meet the goal, and hide all that follows.
        steps.append('state its goal as "nothing is pending" with @infinitely_often')
    if prop.over != "cluster":
        steps.append("remove over= and let it take all views")
    if prop.fields is not None:
        steps.append("remove fields=")
    if "world" not in prop.words:
        steps.append("give it a last parameter `world`")
    return f"{', '.join(steps)}, and " if steps else ""
