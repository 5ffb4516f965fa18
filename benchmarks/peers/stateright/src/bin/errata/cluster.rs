//! Processes on a network that reorders messages, with splitbrain's steps and fault budgets.
//!
//! Stateright's own `ActorModel` has another state space, because it does not consume a message
//! that has no effect. It also keeps each process behind a pointer and the messages in a hash table.

use std::hash::{Hash, Hasher};

use bytemuck::{bytes_of, cast_slice, NoUninit};
use stateright::{Model, Property};

/// The index of a process, in the order of `Protocol.processes` in Python.
pub type Id = u8;
/// A set of processes, with one bit for each.
pub type Ids = u8;

pub fn contains(set: Ids, id: Id) -> bool {
    (set >> id) & 1 == 1
}

/// A message with its sender and receiver. The fields that its kind does not use are zero.
pub trait Envelope: NoUninit + Ord {
    fn sender(&self) -> Id;
    fn receiver(&self) -> Id;
    /// The name of its class in Python.
    fn name(&self) -> String;
}

/// The messages in flight, sorted so that equal multisets have equal bytes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Network<M>(pub Vec<M>);

impl<M: Envelope> Network<M> {
    pub fn send(&mut self, message: M) {
        let place = self.0.partition_point(|other| *other < message);
        self.0.insert(place, message);
    }
}

/// The handlers of a model with `N` processes.
pub trait Protocol<const N: usize>: Sized {
    type Node: NoUninit + Ord;
    type Message: Envelope;
    type History: Clone + Default + Hash + Ord;

    fn initial(&self, id: Id) -> Self::Node;

    /// Whether the guard and the limit of a timeout hold. No node has two timeouts at once.
    fn may_time_out(&self, id: Id, node: &Self::Node) -> bool;

    fn time_out(&self, id: Id, node: &mut Self::Node, network: &mut Network<Self::Message>);

    fn receive(
        &self,
        node: &mut Self::Node,
        message: Self::Message,
        network: &mut Network<Self::Message>,
    );

    /// The processes that a request at this node can name.
    fn request_targets(&self, _node: &Self::Node) -> Ids {
        0
    }

    fn request(&self, _id: Id, _node: &mut Self::Node, _: Id, _: &mut Network<Self::Message>) {
        unreachable!("this model has no requests")
    }

    fn crash(&self, _node: &mut Self::Node) {
        unreachable!("this model has no crashes")
    }

    fn restart(&self, _id: Id, _node: &mut Self::Node, _: &mut Network<Self::Message>) {
        unreachable!("this model has no crashes")
    }

    fn remember(_history: &mut Self::History, _before: &Self::Node, _after: &Self::Node) {}

    fn properties() -> Vec<Property<Cluster<Self, N>>>;
}

/// The remaining budgets, and the crashed processes. Every crash comes with one restart.
#[derive(Clone, Copy, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
pub struct World {
    pub requests: u8,
    pub crashes: u8,
    pub down: Ids,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct State<Node, Message, History, const N: usize> {
    pub nodes: [Node; N],
    pub network: Network<Message>,
    pub history: History,
    pub world: World,
}

/// A derived `Hash` would call the hasher once for each byte.
impl<Node: NoUninit, Message: NoUninit, History: Hash, const N: usize> Hash
    for State<Node, Message, History, N>
{
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write(cast_slice(&self.nodes));
        hasher.write(cast_slice(&self.network.0));
        hasher.write(bytes_of(&self.world));
        self.history.hash(hasher);
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum Action {
    /// Deliver the message with this index in the network.
    Deliver(u8),
    Timeout(Id),
    /// A process, and the target of its request.
    Request(Id, Id),
    Restart(Id),
    Crash(Id),
}

pub struct Cluster<P, const N: usize> {
    pub protocol: P,
    pub world: World,
}

pub type StateOf<P, const N: usize> =
    State<<P as Protocol<N>>::Node, <P as Protocol<N>>::Message, <P as Protocol<N>>::History, N>;

impl<P: Protocol<N>, const N: usize> Cluster<P, N> {
    /// A step as `replay` reads it, such as "deliver Accept 0 2" or "timeout 1".
    pub fn describe(state: &StateOf<P, N>, action: Action) -> String {
        match action {
            Action::Deliver(index) => {
                let message = state.network.0[index as usize];
                let name = message.name();
                format!("deliver {name} {} {}", message.sender(), message.receiver())
            }
            Action::Timeout(id) => format!("timeout {id}"),
            Action::Request(id, _) => format!("request {id}"),
            Action::Restart(id) => format!("restart {id}"),
            Action::Crash(id) => format!("crash {id}"),
        }
    }
}

impl<P: Protocol<N>, const N: usize> Model for Cluster<P, N> {
    type State = StateOf<P, N>;
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![State {
            nodes: std::array::from_fn(|id| self.protocol.initial(id as Id)),
            network: Network(Vec::new()),
            history: P::History::default(),
            world: self.world,
        }]
    }

    /// Every action changes the state and stays within the bounds. A simulation would end its run
    /// at a repeated state, or at a state outside `within_boundary`.
    ///
    /// The order is that of splitbrain and of `ActorModel`: deliveries, timeouts and then faults.
    fn actions(&self, state: &Self::State, actions: &mut Vec<Action>) {
        let world = state.world;
        let messages = &state.network.0;
        for (index, message) in messages.iter().enumerate() {
            let is_copy = index > 0 && messages[index - 1] == *message;
            if !is_copy && !contains(world.down, message.receiver()) {
                actions.push(Action::Deliver(index as u8));
            }
        }
        let running = (0..N as Id).filter(|&id| !contains(world.down, id));
        for id in running.clone() {
            if self.protocol.may_time_out(id, &state.nodes[id as usize]) {
                actions.push(Action::Timeout(id));
            }
        }
        if world.requests > 0 {
            for id in running.clone() {
                let targets = self.protocol.request_targets(&state.nodes[id as usize]);
                for target in (0..N as Id).filter(|&target| contains(targets, target)) {
                    actions.push(Action::Request(id, target));
                }
            }
        }
        for id in (0..N as Id).filter(|&id| contains(world.down, id)) {
            actions.push(Action::Restart(id));
        }
        if world.crashes > 0 {
            actions.extend(running.map(Action::Crash));
        }
    }

    fn next_state(&self, state: &Self::State, action: Action) -> Option<Self::State> {
        // The room for one broadcast saves a second allocation.
        let mut messages = Vec::with_capacity(state.network.0.len() + N);
        messages.extend_from_slice(&state.network.0);
        let mut next = State {
            nodes: state.nodes,
            network: Network(messages),
            history: state.history.clone(),
            world: state.world,
        };
        let id = match action {
            Action::Deliver(index) => state.network.0[index as usize].receiver(),
            Action::Timeout(id) | Action::Request(id, _) => id,
            Action::Restart(id) | Action::Crash(id) => id,
        };
        let node = &mut next.nodes[id as usize];
        let network = &mut next.network;
        match action {
            Action::Deliver(index) => {
                let message = network.0.remove(index as usize);
                self.protocol.receive(node, message, network);
            }
            Action::Timeout(_) => self.protocol.time_out(id, node, network),
            Action::Request(_, target) => {
                next.world.requests -= 1;
                self.protocol.request(id, node, target, network);
            }
            Action::Restart(_) => {
                next.world.down &= !(1 << id);
                self.protocol.restart(id, node, network);
            }
            Action::Crash(_) => {
                next.world.crashes -= 1;
                next.world.down |= 1 << id;
                self.protocol.crash(node);
            }
        }
        P::remember(&mut next.history, &state.nodes[id as usize], node);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        P::properties()
    }
}
