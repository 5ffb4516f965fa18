//! The driver protocol of splitbrain. Implement [`Node`], and call [`main`].
//!
//! Do not edit a copy of this folder: `splitbrain new --refresh` replaces it.

mod context;
mod host;
mod json;
mod node;
mod panics;
mod pipe;
mod plans;
mod replay;
mod serve;
#[cfg(feature = "tokio")]
pub mod tokio;

pub use context::Context;
pub use json::{array, parse, text};
pub use node::{Event, Node};
pub use panics::fail;
pub use replay::replay;

/// Replays the exported run that the first argument names. Without one, serves until stdin ends.
pub fn main<N: Node>() {
    panics::record();
    match std::env::args().nth(1) {
        Some(path) => replay::<N>(&path),
        None => serve::serve::<N>(),
    }
}
