//! Exchanges lines of JSON with the checker.

use crate::{fail, parse};
use serde_json::Value;

/// Returns `None` at the end of stdin.
pub fn read() -> Option<Value> {
    let line = std::io::stdin().lines().next()?;
    Some(parse(&line.unwrap_or_else(|error| fail(error))))
}

pub fn write(mut line: String) {
    // `println!` would write a long line in two pieces.
    line.push('\n');
    print!("{line}");
}
