//! Applies inputs to one node.

use crate::{Context, Event, Node, fail, panics, text};
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;

/// A disk, and its node unless that has crashed.
pub struct Host<N: Node> {
    pub cx: Context,
    disk: Rc<RefCell<N::Disk>>,
    node: Option<N>,
}

impl<N: Node> Host<N> {
    pub fn new(header: &Value, name: &Value) -> Self {
        Host { cx: Context::new(header, name), disk: Rc::default(), node: None }
    }

    pub fn node(&self) -> &N {
        started(self.node.as_ref())
    }

    pub fn view(&self) -> Value {
        self.node.as_ref().map_or(Value::Null, |node| node.view(&self.cx))
    }

    pub fn apply(&mut self, input: &Value) {
        self.cx.sends.clear();
        self.cx.answers.clear();
        match text(input, "type") {
            "start" => self.start(),
            "crash" => self.crash(),
            "wipe" => {
                self.crash();
                self.disk = Rc::default();
            }
            kind @ ("timeout" | "request") => self.event(&Event {
                name: text(input, "name").into(),
                is_request: kind == "request",
                target: input.get("target").map_or(0, |name| self.cx.id_of(name)),
                operation: input["operation"].clone(),
            }),
            "message" => self.receive(self.cx.id_of(&input["from"]), &input["message"]),
            other => fail(format!("unknown input {other}")),
        }
        panics::resume();
    }

    pub fn start(&mut self) {
        self.crash();
        self.node = Some(N::start(&mut self.cx, self.disk.clone()));
    }

    pub fn event(&mut self, event: &Event) {
        started(self.node.as_mut()).event(&mut self.cx, event);
    }

    pub fn receive(&mut self, from: u64, message: &Value) {
        started(self.node.as_mut()).receive(&mut self.cx, from, message);
    }

    fn crash(&mut self) {
        // A crashed process runs no destructors, so a panic in one is not a finding.
        let _ = panics::catch(|| drop(self.node.take()));
    }
}

impl<N: Node> Drop for Host<N> {
    fn drop(&mut self) {
        self.crash();
    }
}

fn started<T>(node: Option<T>) -> T {
    node.unwrap_or_else(|| fail("the node has not started"))
}
