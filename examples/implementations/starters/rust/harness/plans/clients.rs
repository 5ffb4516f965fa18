//! Generates operations as the checker's module `splitbrain.implementation.clients` does.

use crate::{Context, array, fail, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The clients of one node. They outlive its disk.
#[derive(Clone, Default)]
pub struct Clients {
    call_count: u64,
    latest_id: String,
    pending: BTreeMap<String, Call>,
    /// The value that they have last read from each key, or written to it.
    last_seen: BTreeMap<Option<String>, Value>,
    initial: Value,
}

#[derive(Clone)]
struct Call {
    key: Option<String>,
    reads: bool,
    last_argument: Option<Value>,
}

impl Clients {
    pub fn new(initial: Value) -> Self {
        Clients { initial, ..Clients::default() }
    }

    pub fn next_operation(&mut self, signature: &Value, cx: &Context) -> Value {
        self.call_count += 1;
        let node_name = cx.name(cx.id).as_str().unwrap_or_default();
        self.latest_id = format!("{node_name}.{}", self.call_count);
        let mut operation = json!({"id": self.latest_id});
        let key = signature["key"].as_str().map(String::from);
        if key.is_some() {
            operation["key"] = json!(key);
        }
        // Values are unique and show their origin: 32 is from the third operation at n2.
        let value = self.call_count * 10u64.pow(cx.nodes.len().ilog10() + 1) + cx.id;
        let mut last_argument = None;
        for name in array(signature, "arguments").iter().filter_map(Value::as_str) {
            operation[name] = match name {
                "value" => value.into(),
                "expected" => self.last_seen.get(&key).unwrap_or(&self.initial).clone(),
                _ => fail(format!("unknown argument {name}")),
            };
            last_argument = Some(operation[name].clone());
        }
        let call = Call { key, reads: signature["reads"] == true, last_argument };
        self.pending.insert(self.latest_id.clone(), call);
        operation
    }

    pub fn accept(&mut self, answer: &Value) {
        // The checker reports an answer that has no call.
        let Some(call) = self.pending.remove(text(answer, "id")) else { return };
        let Some(result) = answer.get("result") else { return };
        if call.reads {
            self.last_seen.insert(call.key, result.clone());
        } else if let Some(written) = call.last_argument {
            // A compare-and-set that returns false has written nothing.
            if result != false {
                self.last_seen.insert(call.key, written);
            }
        }
    }

    pub fn is_latest_answered(&self) -> bool {
        !self.pending.contains_key(&self.latest_id)
    }
}
