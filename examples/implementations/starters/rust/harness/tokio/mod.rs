//! Runs async code. Implement [`AsyncNode`], and call `harness::main::<Paused<YourNode>>()`.

#[cfg(not(tokio_unstable))]
compile_error!("add `--cfg tokio_unstable` to RUSTFLAGS, which overrides .cargo/config.toml");

mod paused;
mod port;

pub use paused::Paused;
pub use port::{Message, Port};

use crate::{Context, Event};
use serde_json::Value;

/// One node with its own runtime and clock. A crash drops it and all of its tasks.
#[allow(async_fn_in_trait)] // The futures stay on one thread.
pub trait AsyncNode: Sized + 'static {
    /// A handle to everything that survives a crash, such as an `Arc<Mutex<_>>`.
    type Disk: Clone + Default;

    /// Starts or restarts the node from its disk.
    async fn start(cx: &Context, port: Port, disk: Self::Disk) -> Self;

    /// Runs a `@timeout` of the adapter. The node's clock runs until it returns.
    async fn timeout(&self, event: Event);

    /// Runs a `@request` in a new task, which may wait for later inputs.
    async fn request(&self, event: Event);

    /// Handles a message or a call in a new task, which may wait for later inputs.
    async fn receive(&self, message: Message);

    /// The events that can occur now.
    fn enabled(&self, cx: &Context) -> Vec<&str>;

    /// The fields of the adapter's `view_class`.
    fn view(&self, cx: &Context) -> Value;

    /// See [`crate::Node::holds`].
    fn holds(_property: &str, _views: &[&Value]) -> Option<bool> {
        None
    }

    /// See [`crate::Node::recovered`].
    fn recovered(&self, _cx: &Context, _core: &[&Value]) -> bool {
        crate::fail("implement recovered() to replay a stuck cluster")
    }
}
