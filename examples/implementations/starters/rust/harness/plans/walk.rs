//! Takes the single steps of a walk, within its budgets. A step that is impossible returns false.

use super::clients::Clients;
use super::draws::Draws;
use super::events::{Variant, parse_variants};
use super::live_node::{LiveNode, is_unchanged};
use super::network::{Message, Network};
use super::ops::{DELIVER, DUPLICATE, LOOK, REBOOT, WIPE};
use super::reply::Reply;
use crate::host::Host;
use crate::json::{list, number};
use crate::{Event, Node, array};
use serde_json::{Value, json};
use std::rc::Rc;

pub struct Walk<N: Node> {
    pub nodes: Vec<LiveNode<N>>,
    pub network: Network,
    pub draws: Draws,
    pub reply: Reply,
    pub step_count: usize,
    pub next_number: usize,
    /// Whether the limits on steps, timeouts and requests apply.
    pub is_limited: bool,
    /// The names of the nodes, and the parameters.
    header: Value,
    variants: Vec<Variant>,
    max_steps: usize,
    look_period: usize,
    budget: Budget,
    /// How often each node has fired each family of variants.
    firings: Vec<Vec<u64>>,
    guards: Vec<Guards>,
    reported_views: Vec<Option<Rc<Value>>>,
    clients: Vec<Clients>,
    /// The node of the latest operation.
    caller: usize,
}

struct Budget {
    reboots: usize,
    wipes: usize,
    drops: usize,
    duplicates: usize,
    requests: usize,
}

/// The results of the adapter's guards for one view of a node.
#[derive(Clone, Default)]
struct Guards {
    view: Option<Rc<Value>>,
    enabled: Vec<usize>,
    limited: Vec<usize>,
}

impl<N: Node> Walk<N> {
    pub fn new(request: &Value) -> Self {
        let settings = &request["walk"];
        let node_count = array(request, "nodes").len();
        let mut nodes: Vec<_> = (0..node_count).map(|node| LiveNode::new(request, node)).collect();
        let events = array(settings, "events");
        let variants = parse_variants(events, nodes[0].cx());
        Walk {
            nodes,
            network: Network::default(),
            draws: Draws::new(settings["seed"].as_u64().unwrap_or(0)),
            reply: Reply::new(),
            step_count: 0,
            next_number: 0,
            is_limited: true,
            header: json!({"nodes": request["nodes"], "parameters": request["parameters"]}),
            variants,
            max_steps: number(&settings["steps"]),
            look_period: number(&settings["look_period"]),
            budget: Budget {
                reboots: number(&settings["reboots"]),
                wipes: number(&settings["wipes"]),
                drops: number(&settings["drops"]),
                duplicates: number(&settings["duplicates"]),
                requests: number(&settings["requests"]),
            },
            firings: vec![vec![0; events.len()]; node_count],
            guards: vec![Guards::default(); node_count],
            reported_views: vec![None; node_count],
            clients: vec![Clients::new(settings["initial"].clone()); node_count],
            caller: 0,
        }
    }

    /// The first start of a node has the node as its number.
    pub fn start_nodes(&mut self) {
        for node in 0..self.nodes.len() {
            self.nodes[node].apply(Host::start);
            self.collect_output(node);
            self.next_number += 1;
            self.reply.pause_if_due();
        }
    }

    pub fn is_spent(&self) -> bool {
        self.is_limited && self.step_count >= self.max_steps
    }

    pub fn is_answered(&self) -> bool {
        self.clients[self.caller].is_latest_answered()
    }

    pub fn fire(&mut self, event: usize, node: usize) -> bool {
        if !self.is_possible(event, node) {
            return false;
        }
        self.reply.trail.push((event as isize, node, 0, 0, self.next_number));
        let variant = &self.variants[event];
        self.firings[node][variant.family] += 1;
        if variant.event.is_request {
            spend(&mut self.budget.requests);
        }
        if let Some(signature) = &variant.signature {
            self.caller = node;
            let operation = self.clients[node].next_operation(signature, self.nodes[node].cx());
            let call = Event { operation, ..variant.event.clone() };
            self.nodes[node].apply(|host| host.event(&call));
        } else {
            self.nodes[node].apply(|host| host.event(&variant.event));
        }
        self.end_step(node);
        true
    }

    pub fn deliver(&mut self, position: usize) -> bool {
        if self.is_spent() {
            return false;
        }
        let message = self.network.in_flight.remove(position);
        let Message { receiver, origin, ordinal, .. } = message;
        self.reply.trail.push((DELIVER, receiver, origin, ordinal, self.next_number));
        let from = message.sender as u64 + 1;
        self.nodes[receiver].apply(|host| host.receive(from, &message.content));
        self.end_step(receiver);
        true
    }

    /// A loss is not a step of the trail.
    pub fn lose(&mut self, position: usize) -> bool {
        if !spend(&mut self.budget.drops) {
            return false;
        }
        self.network.in_flight.remove(position);
        true
    }

    pub fn duplicate(&mut self, position: usize, age: usize) {
        if self.is_spent() || !spend(&mut self.budget.duplicates) {
            return;
        }
        let copy = Message { age, ..self.network.in_flight[position].clone() };
        let Message { receiver, origin, ordinal, .. } = copy;
        self.reply.trail.push((DUPLICATE, receiver, origin, ordinal, self.next_number));
        self.network.in_flight.insert(position + 1, copy);
        self.end_step(receiver);
    }

    pub fn reboot(&mut self, node: usize, wipes: bool) -> bool {
        if self.is_spent() || !spend(&mut self.budget.reboots) {
            return false;
        }
        let code = if wipes && spend(&mut self.budget.wipes) { WIPE } else { REBOOT };
        self.reply.trail.push((code, node, 0, 0, self.next_number));
        if code == WIPE {
            // As in an ordinary request, the old disk is dropped before the new one is made.
            self.nodes.remove(node);
            self.nodes.insert(node, LiveNode::new(&self.header, node));
            self.firings[node].fill(0);
        }
        self.nodes[node].apply(Host::start);
        self.end_step(node);
        true
    }

    pub fn look(&mut self) {
        let mut views = vec![];
        for (node, reported) in self.nodes.iter_mut().zip(&mut self.reported_views) {
            let view = node.view();
            views.push(if is_unchanged(view, reported) { None } else { Some(view.as_ref()) });
            *reported = Some(view.clone());
        }
        self.reply.trail.push((LOOK, 0, 0, 0, 0));
        self.reply.add_look(&views);
        self.reply.pause_if_due();
    }

    fn is_possible(&mut self, event: usize, node: usize) -> bool {
        let variant = &self.variants[event];
        let lacks_budget = variant.event.is_request && self.budget.requests == 0;
        let is_at_limit = lacks_budget || self.firings[node][variant.family] >= variant.times;
        if self.is_spent() || (self.is_limited && is_at_limit) {
            return false;
        }
        if !self.nodes[node].enables(event, &self.variants) {
            return false;
        }
        !variant.is_guarded || self.guards_allow(event, node)
    }

    fn guards_allow(&mut self, event: usize, node: usize) -> bool {
        let view = self.nodes[node].view();
        let guards = &mut self.guards[node];
        if !is_unchanged(view, &guards.view) {
            let response = self.reply.exchange("ask", json!({"node": node, "view": **view}));
            guards.enabled = list(&response["enabled"], number);
            guards.limited = list(&response["limited"], number);
        }
        guards.view = Some(view.clone());
        guards.enabled.contains(&event) && !(self.is_limited && guards.limited.contains(&event))
    }

    fn end_step(&mut self, node: usize) {
        self.collect_output(node);
        self.next_number += 1;
        self.step_count += 1;
        if self.step_count.checked_rem(self.look_period) == Some(0) {
            self.look();
        }
        self.reply.pause_if_due();
    }

    fn collect_output(&mut self, node: usize) {
        let cx = self.nodes[node].cx();
        self.network.collect(&mut cx.sends, node, self.next_number, &mut self.draws);
        for answer in cx.answers.drain(..) {
            self.clients[node].accept(&answer);
            self.reply.answers.push((self.next_number, answer));
        }
    }
}

/// Takes one from a budget, unless it is empty.
fn spend(budget: &mut usize) -> bool {
    if *budget == 0 {
        return false;
    }
    *budget -= 1;
    true
}
