//! The network and the clients, as the tasks of a node see them.

use crate::context::Sent;
use crate::{Context, fail, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{Notify, oneshot};

/// A one-way message, or a call that awaits [`Port::reply`].
pub struct Message {
    pub from: u64,
    pub kind: String,
    pub body: Value,
    call: Option<String>,
}

/// A handle that any task may keep. In all methods, `label` is the text in traces.
#[derive(Clone)]
pub struct Port {
    /// Keeps a reply from before a crash away from a later call.
    boot: u64,
    state: Arc<Mutex<State>>,
    has_sent: Arc<Notify>,
}

struct State {
    cx: Context,
    call_counts: BTreeMap<u32, u64>,
    callers: BTreeMap<String, oneshot::Sender<Value>>,
}

impl Port {
    pub(super) fn new(cx: Context, boot: u64) -> Self {
        let state = State { cx, call_counts: BTreeMap::new(), callers: BTreeMap::new() };
        Port { boot, state: Arc::new(Mutex::new(state)), has_sent: Arc::default() }
    }

    /// Hands a message to the checker, which may delay, drop or duplicate it.
    pub fn send(&self, to: u64, kind: &str, body: Value, label: &str) {
        self.transmit(to, json!({"kind": kind, "body": body}), label);
    }

    /// Sends a message, and waits for its reply. Add a deadline with `tokio::time::timeout`.
    pub async fn call(&self, to: u64, kind: &str, body: Value, label: &str) -> Value {
        let call = self.name_call(&format!("{to} {kind} {body}"));
        let (sender, receiver) = oneshot::channel();
        self.transmit(to, json!({"kind": kind, "body": body, "call": call}), label);
        self.state().callers.insert(call, sender);
        receiver.await.expect("the port keeps the sender")
    }

    /// Answers a call.
    pub fn reply(&self, request: &Message, body: Value, label: &str) {
        let Some(call) = &request.call else { fail(format!("{} is not a call", request.kind)) };
        self.transmit(request.from, json!({"kind": "reply", "body": body, "to": call}), label);
    }

    /// Reports the result of an operation that this node has received.
    pub fn answer(&self, operation: &Value, result: Value) {
        self.state().cx.answer(text(operation, "id"), result);
    }

    /// Reports that an operation will never take effect. If in doubt, report nothing.
    pub fn refuse(&self, operation: &Value) {
        self.state().cx.refuse(text(operation, "id"));
    }

    /// In `timeout`, runs the clock until the node sends one of these kinds or the limit has passed.
    pub async fn sleep_until_send(&self, limit: Duration, kinds: &[&str]) {
        let is_wanted = |send: &Sent| kinds.contains(&text(&send.message, "kind"));
        let sent = async {
            while !self.state().cx.sends.iter().any(is_wanted) {
                self.has_sent.notified().await;
            }
        };
        let _ = tokio::time::timeout(limit, sent).await;
    }

    /// Passes a reply to its caller, and returns any other message.
    pub(super) fn accept(&self, from: u64, wire: &Value) -> Option<Message> {
        let body = wire["body"].clone();
        if let Some(call) = wire["to"].as_str() {
            // The reply may be a duplicate, and the caller may have given up.
            let _ = self.state().callers.remove(call)?.send(body);
            return None;
        }
        let call = wire["call"].as_str().map(String::from);
        Some(Message { from, kind: text(wire, "kind").into(), body, call })
    }

    pub(super) fn move_output(&self, cx: &mut Context) {
        let mut state = self.state();
        cx.sends.append(&mut state.cx.sends);
        cx.answers.append(&mut state.cx.answers);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    fn transmit(&self, to: u64, wire: Value, label: &str) {
        self.state().cx.send(to, wire, label);
        self.has_sent.notify_one();
    }

    /// With a plain counter, removing one step from a run would rename all later calls.
    fn name_call(&self, content: &str) -> String {
        let hash = fnv1a(content);
        let mut state = self.state();
        let count = state.call_counts.entry(hash).or_default();
        *count += 1;
        format!("{}/{hash:08x}/{count}", self.boot)
    }
}

/// Saved runs contain this hash, and that of the standard library may change between releases.
fn fnv1a(text: &str) -> u32 {
    text.bytes().fold(0x811c9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x01000193))
}
