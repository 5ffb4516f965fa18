//! A node of a walk. It is observed only on demand, and at most once after each input.

use super::events::Variant;
use crate::host::Host;
use crate::{Context, Node, panics};
use serde_json::Value;
use std::rc::Rc;

pub struct LiveNode<N: Node> {
    host: Host<N>,
    view: Option<Rc<Value>>,
    /// A flag for each variant, or none if they are out of date.
    enabled: Vec<bool>,
}

impl<N: Node> LiveNode<N> {
    pub fn new(header: &Value, node: usize) -> Self {
        LiveNode { host: Host::new(header, &header["nodes"][node]), view: None, enabled: vec![] }
    }

    pub fn cx(&mut self) -> &mut Context {
        &mut self.host.cx
    }

    pub fn apply(&mut self, input: impl FnOnce(&mut Host<N>)) {
        self.view = None;
        self.enabled.clear();
        input(&mut self.host);
        panics::resume();
    }

    pub fn view(&mut self) -> &Rc<Value> {
        self.view.get_or_insert_with(|| {
            let view = self.host.view();
            panics::resume();
            Rc::new(view)
        })
    }

    pub fn enables(&mut self, event: usize, variants: &[Variant]) -> bool {
        if self.enabled.is_empty() {
            let names = self.host.node().enabled(&self.host.cx);
            panics::resume();
            for variant in variants {
                let is_named = |&name: &&str| name == variant.event.name || name == variant.name;
                self.enabled.push(names.iter().any(is_named));
            }
        }
        self.enabled[event]
    }
}

/// Whether a node's view is the same as an earlier one.
pub fn is_unchanged(view: &Rc<Value>, earlier: &Option<Rc<Value>>) -> bool {
    earlier.as_ref().is_some_and(|earlier| Rc::ptr_eq(view, earlier) || view == earlier)
}
