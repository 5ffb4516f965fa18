//! Turns ops into the steps of a walk.

use super::ops::{DELIVER, DUPLICATE, Deliver, LOOK, Op, REBOOT, Repeat, Step, Until, WIPE};
use super::walk::Walk;
use crate::Node;
use serde_json::Value;

/// A prompt timer that is still enabled after this many firings is a clock, and not a queue of work.
const MAX_FIRINGS: usize = 5;

pub struct Interpreter<N: Node> {
    pub(super) walk: Walk<N>,
    is_fifo: bool,
    /// The timers that fire after each input of each node.
    prompt_events: Vec<Vec<usize>>,
    clocks: Vec<usize>,
}

impl<N: Node> Interpreter<N> {
    pub(super) fn new(request: &Value) -> Self {
        let walk = Walk::new(request);
        let is_fifo = request["walk"]["fifo"] == true;
        let prompt_events = vec![vec![]; walk.nodes.len()];
        Interpreter { walk, is_fifo, prompt_events, clocks: vec![] }
    }

    pub(super) fn run(&mut self, op: &Op) {
        match op {
            Op::Fire { events, nodes, fires_all } => self.fire(events, nodes, *fires_all),
            Op::Deliver(op) => self.deliver(op),
            Op::Hold(channels) => {
                for message in self.walk.network.selected(channels) {
                    message.age += 1;
                }
            }
            Op::Release { channels, skipped } => {
                for message in self.walk.network.selected(channels).skip(*skipped) {
                    message.age = 0;
                }
            }
            Op::Slow { percentage } => self.walk.network.set_slow_percentage(*percentage),
            Op::Prompt { events, nodes } => {
                for &node in nodes {
                    self.prompt_events[node].clone_from(events);
                    self.fire_prompt_events(node);
                }
            }
            Op::Reboot { nodes, wipes } => {
                let node = nodes[self.walk.draws.below(nodes.len())];
                self.reboot(node, *wipes);
            }
            Op::Repeat(op) => self.repeat(op),
            Op::Look => self.walk.look(),
            Op::Replay(steps) => {
                for &step in steps {
                    self.replay(step);
                }
            }
            Op::Lift => self.walk.is_limited = false,
        }
    }

    fn fire(&mut self, events: &[usize], nodes: &[usize], fires_all: bool) {
        let mut pairs = Vec::with_capacity(events.len() * nodes.len());
        for &node in nodes {
            pairs.extend(events.iter().map(|&event| (event, node)));
        }
        while !pairs.is_empty() {
            let (event, node) = pairs.remove(self.walk.draws.below(pairs.len()));
            if self.walk.fire(event, node) {
                self.fire_prompt_events(node);
                if !fires_all {
                    return;
                }
            }
        }
    }

    fn deliver(&mut self, op: &Deliver) {
        let baseline = self.progress(&op.until);
        for _ in 0..op.count {
            let Some(mut position) = self.walk.network.deliverable(op).next() else { return };
            if self.walk.is_spent() || self.is_done(&op.until, baseline) {
                return;
            }
            if self.walk.draws.chance(op.reorder_percentage) {
                let positions: Vec<_> = self.walk.network.deliverable(op).collect();
                position = positions[self.walk.draws.below(positions.len())];
            }
            if self.walk.draws.chance(op.delay_percentage) {
                self.walk.network.in_flight[position].age += 1;
                continue;
            }
            position = self.clear_channel(position);
            if self.walk.draws.chance(op.duplicate_percentage) {
                let age = self.walk.draws.below(2);
                self.walk.duplicate(position, age);
            }
            self.take_delivery(position);
        }
    }

    fn repeat(&mut self, op: &Repeat) {
        let baseline = self.progress(&op.until);
        for _ in 0..op.count {
            let mut parts = op.ops.as_slice();
            if !op.weights.is_empty() {
                let index = self.walk.draws.weighted(&op.weights);
                parts = &parts[index..=index];
            }
            for part in parts {
                if self.is_done(&op.until, baseline) {
                    return;
                }
                self.run(part);
            }
        }
    }

    fn replay(&mut self, (code, node, origin, ordinal, number): Step) {
        self.walk.next_number = self.walk.next_number.max(number);
        match code {
            LOOK => self.walk.look(),
            REBOOT | WIPE => self.reboot(node, code == WIPE),
            DELIVER | DUPLICATE => {
                let Some(position) = self.walk.network.find(node, origin, ordinal) else { return };
                let position = self.clear_channel(position);
                if code == DUPLICATE {
                    self.walk.duplicate(position, 0);
                } else {
                    self.take_delivery(position);
                }
            }
            event => {
                self.walk.fire(event as usize, node);
            }
        }
    }

    /// The baseline is the progress at the start of the op.
    fn is_done(&mut self, until: &Until, baseline: i128) -> bool {
        let leads = |&node: &usize| self.walk.nodes[node].view()["leads"] == true;
        match until {
            Until::Never => false,
            Until::Leads(nodes) => nodes.iter().any(leads),
            Until::Follows(nodes) => !nodes.iter().any(leads),
            Until::Answered => self.walk.is_answered(),
            Until::Commits(_) | Until::Stepped => self.progress(until) > baseline,
        }
    }

    /// The number whose rise ends an op, if its condition has one.
    fn progress(&mut self, until: &Until) -> i128 {
        let version = |&node: &usize| self.walk.nodes[node].view()["version"].as_i64();
        match until {
            Until::Commits(nodes) => nodes.iter().filter_map(version).map(i128::from).sum(),
            Until::Stepped => self.walk.step_count as i128,
            _ => 0,
        }
    }

    fn fire_prompt_events(&mut self, node: usize) {
        let events = &mut self.prompt_events[node];
        events.retain(|event| !self.clocks.contains(event));
        let mut always_enabled = vec![];
        for round in 0..MAX_FIRINGS {
            let mut fired = vec![];
            for &event in events.iter() {
                if self.walk.fire(event, node) {
                    fired.push(event);
                }
            }
            if fired.is_empty() {
                return;
            }
            fired.retain(|event| round == 0 || always_enabled.contains(event));
            always_enabled = fired;
        }
        self.clocks.extend(always_enabled);
    }

    fn reboot(&mut self, node: usize, wipes: bool) {
        if self.walk.reboot(node, wipes) {
            self.fire_prompt_events(node);
        }
    }

    fn take_delivery(&mut self, position: usize) {
        let receiver = self.walk.network.in_flight[position].receiver;
        if self.walk.deliver(position) {
            self.fire_prompt_events(receiver);
        }
    }

    /// In a FIFO channel, the messages ahead are lost, or delivered once that budget is spent.
    /// Returns the new position of the message.
    fn clear_channel(&mut self, mut position: usize) -> usize {
        if !self.is_fifo {
            return position;
        }
        let channel = self.walk.network.in_flight[position].channel();
        while !self.walk.is_spent() {
            let mut ahead = self.walk.network.in_flight[..position].iter();
            let Some(first) = ahead.position(|other| other.channel() == channel) else { break };
            if !self.walk.lose(first) {
                self.take_delivery(first);
            }
            position -= 1;
        }
        position
    }
}
