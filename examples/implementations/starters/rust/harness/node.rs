//! The interface that a driver implements.

use crate::Context;
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;

/// A `@timeout` or `@request` of the adapter.
#[derive(Clone, Debug)]
pub struct Event {
    pub name: String,
    pub is_request: bool,
    /// The id of the target, or 0 if the event takes none.
    pub target: u64,
    /// The call of a client, with its `id` and arguments, or null.
    pub operation: Value,
}

/// One running node. A crash drops it, so its `Drop` must not write to the disk.
pub trait Node: Sized {
    /// Everything that survives a crash.
    type Disk: Default;

    /// Starts or restarts the node from its disk.
    fn start(cx: &mut Context, disk: Rc<RefCell<Self::Disk>>) -> Self;

    /// Runs a timer or the call of a client.
    fn event(&mut self, cx: &mut Context, event: &Event);

    /// Handles a message that another node has passed to [`Context::send`].
    fn receive(&mut self, cx: &mut Context, from: u64, message: &Value);

    /// The events that can occur now.
    fn enabled(&self, cx: &Context) -> Vec<&str>;

    /// The fields of the adapter's `view_class`.
    fn view(&self, cx: &Context) -> Value;

    /// The whole state of the node, and that of its disk. Only an exhaustive search needs them.
    fn state(&self) -> Option<(String, String)> {
        None
    }

    /// Evaluates a property during a replay, on the latest view of each node (null after a crash).
    /// Returns `None` for an unknown property. `election_safety` is built in.
    fn holds(_property: &str, _views: &[&Value]) -> Option<bool> {
        None
    }

    /// Whether, at the end of a replay, this node accepts writes and the core has caught up with it.
    fn recovered(&self, _cx: &Context, _core: &[&Value]) -> bool {
        crate::fail("implement recovered() to replay a stuck cluster")
    }
}
