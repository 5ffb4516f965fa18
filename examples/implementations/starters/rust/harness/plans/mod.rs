//! Runs plans: many steps of a whole cluster for one request of the checker.
//!
//! The checker's module `splitbrain.search.hunt.plans` specifies them. This code must make the same
//! draws in the same order. Nodes and events are indexes, which count from 0.

mod clients;
mod draws;
mod events;
mod interpreter;
mod live_node;
mod network;
mod ops;
mod reply;
mod walk;

pub use interpreter::Interpreter;

use crate::json::list;
use crate::{Node, fail, panics};
use ops::Op;
use serde_json::Value;

pub const VERSION: u64 = 1;

/// Runs a plan and replies. Returns the interpreter for the next plan, unless a node has panicked.
pub fn answer<N: Node>(current: Option<Interpreter<N>>, request: &Value) -> Option<Interpreter<N>> {
    let plan = list(&request["plan"], Op::parse);
    let begins_walk = request.get("walk").is_some();
    let mut interpreter = if begins_walk {
        drop(current);
        Interpreter::new(request)
    } else {
        current.unwrap_or_else(|| fail("a plan continues a walk, but there is none"))
    };
    interpreter.walk.reply.begin();
    let result = panics::catch(|| {
        if begins_walk {
            interpreter.walk.start_nodes();
        }
        for op in &plan {
            interpreter.run(op);
        }
    });
    if let Err(panic) = result {
        interpreter.walk.reply.send(Some(("panic", panic.into())));
        return None;
    }
    interpreter.walk.reply.send(None);
    Some(interpreter)
}
