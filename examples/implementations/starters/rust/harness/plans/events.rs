//! The timeouts and requests that the adapter declares.

use crate::{Context, Event, text};
use serde_json::Value;

/// An event with one value of its argument.
pub struct Variant {
    /// For example `campaign`, `transfer(n2)` or `put(x)`.
    pub name: String,
    /// The input of a node, without its operation.
    pub event: Event,
    /// The first variant of the same event. They share `times`.
    pub family: usize,
    /// How often each node may fire the event.
    pub times: u64,
    /// Whether the adapter has a `when` or `limit`, which only the checker can evaluate.
    pub is_guarded: bool,
    /// The `key`, `arguments` and `reads` of a client's operation.
    pub signature: Option<Value>,
}

pub fn parse_variants(declarations: &[Value], cx: &Context) -> Vec<Variant> {
    let mut variants = Vec::<Variant>::new();
    for declaration in declarations {
        let name = text(declaration, "name");
        let family = variants.iter().position(|other| other.event.name == name);
        variants.push(Variant {
            name: text(declaration, "variant").into(),
            event: Event {
                name: name.into(),
                is_request: declaration["type"] == "request",
                target: declaration.get("target").map_or(0, |target| cx.id_of(target)),
                operation: Value::Null,
            },
            family: family.unwrap_or(variants.len()),
            // -1 is no limit.
            times: declaration["times"].as_u64().unwrap_or(u64::MAX),
            is_guarded: declaration["guarded"] == true,
            signature: declaration.get("operation").cloned(),
        });
    }
    variants
}
