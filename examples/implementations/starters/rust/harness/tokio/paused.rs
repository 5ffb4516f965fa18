//! A runtime whose clock moves only while all of its tasks wait.

use super::{AsyncNode, Port};
use crate::{Context, Event, Node, fail, panics};
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;
use tokio::runtime::{Builder, RngSeed, Runtime, UnhandledPanic};
use tokio::task::LocalSet;

/// The time that every input takes. It is the resolution of tokio's timers.
const INPUT_DURATION: Duration = Duration::from_millis(1);
/// The longest time that `start` or `timeout` may take on the node's clock.
const MAX_WAIT: Duration = Duration::from_secs(3600);

/// Makes a [`Node`] of an [`AsyncNode`].
pub struct Paused<N> {
    node: Rc<N>,
    port: Port,
    executor: Executor,
}

#[derive(Default)]
pub struct Machine<Disk> {
    boots: u64,
    disk: Disk,
}

struct Executor {
    local_tasks: LocalSet,
    runtime: Runtime,
}

impl Executor {
    fn new(seed: &str) -> Self {
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            // `select!` and the receivers of a `watch` channel are ordered at random.
            .rng_seed(RngSeed::from_bytes(seed.as_bytes()))
            // By default, tokio hides a panic in the task's JoinHandle.
            .unhandled_panic(UnhandledPanic::ShutdownRuntime)
            .build()
            .unwrap_or_else(|error| fail(error));
        let mut local_tasks = LocalSet::new();
        local_tasks.unhandled_panic(UnhandledPanic::ShutdownRuntime);
        Executor { local_tasks, runtime }
    }

    /// Runs a future to its end, and then all tasks until they wait.
    fn run<T>(&self, future: impl Future<Output = T>) -> T {
        self.local_tasks.block_on(&self.runtime, async {
            let Ok(result) = tokio::time::timeout(MAX_WAIT, future).await else {
                panics::resume();
                fail("start() or timeout() never returns: spawn work that waits for another node")
            };
            tokio::time::sleep(INPUT_DURATION).await;
            result
        })
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.local_tasks.spawn_local(task);
        self.run(async {});
    }
}

impl<N: AsyncNode> Node for Paused<N> {
    type Disk = Machine<N::Disk>;

    fn start(cx: &mut Context, machine: Rc<RefCell<Self::Disk>>) -> Self {
        let mut machine = machine.borrow_mut();
        machine.boots += 1;
        let schedule = cx.parameters["schedule"].as_i64().unwrap_or(0);
        let executor = Executor::new(&format!("{schedule} {} {}", cx.id, machine.boots));
        let port = Port::new(cx.clone(), machine.boots);
        let node = executor.run(N::start(cx, port.clone(), machine.disk.clone()));
        port.move_output(cx);
        Paused { node: Rc::new(node), port, executor }
    }

    fn event(&mut self, cx: &mut Context, event: &Event) {
        let node = self.node.clone();
        let event = event.clone();
        if event.is_request {
            self.executor.spawn(async move { node.request(event).await });
        } else {
            self.executor.run(node.timeout(event));
        }
        self.port.move_output(cx);
    }

    fn receive(&mut self, cx: &mut Context, from: u64, wire: &Value) {
        let node = self.node.clone();
        match self.port.accept(from, wire) {
            Some(message) => self.executor.spawn(async move { node.receive(message).await }),
            None => self.executor.run(async {}),
        }
        self.port.move_output(cx);
    }

    fn enabled(&self, cx: &Context) -> Vec<&str> {
        // Outside the runtime, `Instant::now` would read the real clock. Unlike `block_on`,
        // `enter` runs no task and draws no seed, so it does not matter how often a plan observes.
        let _guard = self.executor.runtime.enter();
        self.node.enabled(cx)
    }

    fn view(&self, cx: &Context) -> Value {
        let _guard = self.executor.runtime.enter();
        self.node.view(cx)
    }

    fn holds(property: &str, views: &[&Value]) -> Option<bool> {
        N::holds(property, views)
    }

    fn recovered(&self, cx: &Context, core: &[&Value]) -> bool {
        let _guard = self.executor.runtime.enter();
        self.node.recovered(cx, core)
    }
}
