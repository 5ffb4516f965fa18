//! Notices every panic, including one that ends only a task or a thread.

use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;

/// Later panics are usually consequences of the first.
static FIRST_PANIC: Mutex<Option<String>> = Mutex::new(None);

/// Exits after a mistake in the driver or its input. A panic would be blamed on the library.
pub fn fail(problem: impl std::fmt::Display) -> ! {
    eprintln!("driver: {problem}");
    std::process::exit(2)
}

pub fn record() {
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        // Findings are grouped by the first line. Put the file's name and the message there.
        let text = info.to_string();
        let (site, message) = text.split_once('\n').unwrap_or((&text, ""));
        let file = site.rsplit(['/', '\\', ' ']).next().unwrap_or(site);
        FIRST_PANIC.lock().unwrap().get_or_insert(format!("{file} {message}"));
        print(info);
    }));
}

/// Continues a panic that other code has caught.
pub fn resume() {
    let has_panicked = FIRST_PANIC.lock().unwrap().is_some();
    if has_panicked {
        panic::resume_unwind(Box::new(()));
    }
}

/// Returns the result of a function, or the text of its first panic.
pub fn catch<T>(function: impl FnOnce() -> T) -> Result<T, String> {
    let result = panic::catch_unwind(AssertUnwindSafe(function));
    match FIRST_PANIC.lock().unwrap().take() {
        Some(text) => Err(text),
        None => result.map_err(|_| "a panic that bypassed the hook of the harness".into()),
    }
}
