//! The network and the clients of one node.

use crate::{array, fail};
use serde_json::{Value, json};

/// The cluster as one node sees it. Ids count from 1.
#[derive(Clone)]
pub struct Context {
    pub id: u64,
    /// The names of all nodes.
    pub nodes: Vec<Value>,
    /// The parameters of the adapter.
    pub parameters: Value,
    pub(crate) sends: Vec<Sent>,
    pub(crate) answers: Vec<Value>,
}

#[derive(Clone)]
pub(crate) struct Sent {
    /// An index into `Context::nodes`.
    pub receiver: usize,
    pub message: Value,
    pub label: String,
}

impl Context {
    pub(crate) fn new(header: &Value, name: &Value) -> Self {
        let nodes = array(header, "nodes").to_vec();
        let parameters = header["parameters"].clone();
        let mut cx = Context { id: 0, nodes, parameters, sends: vec![], answers: vec![] };
        cx.id = cx.id_of(name);
        cx
    }

    pub fn id_of(&self, name: &Value) -> u64 {
        let index = self.nodes.iter().position(|node| node == name);
        index.unwrap_or_else(|| fail(format!("unknown node {name}"))) as u64 + 1
    }

    /// The name by which a view refers to a node.
    pub fn name(&self, id: u64) -> &Value {
        &self.nodes[self.index(id)]
    }

    fn index(&self, id: u64) -> usize {
        if id == 0 || id > self.nodes.len() as u64 {
            fail(format!("no node has the id {id}: ids count from 1"));
        }
        id as usize - 1
    }

    pub fn peers(&self) -> Vec<u64> {
        (1..=self.nodes.len() as u64).filter(|&id| id != self.id).collect()
    }

    /// Traces show the label, or the message if the label is empty.
    pub fn send(&mut self, to: u64, message: Value, label: &str) {
        self.sends.push(Sent { receiver: self.index(to), message, label: label.into() });
    }

    /// Reports the result of an operation that this node has received.
    pub fn answer(&mut self, id: &str, result: Value) {
        self.answers.push(json!({"id": id, "result": result}));
    }

    /// Reports that an operation will never take effect. If in doubt, report nothing.
    pub fn refuse(&mut self, id: &str) {
        self.answers.push(json!({"id": id, "refused": true}));
    }
}
