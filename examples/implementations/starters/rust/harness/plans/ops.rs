//! The ops of a plan, and the steps of a trail.

use crate::json::{list, number};
use crate::{fail, text};
use serde_json::Value;

/// Code, node, origin, ordinal and number. The code is an event, or one of those below.
pub type Step = (isize, usize, usize, usize, usize);
pub const DELIVER: isize = -1;
pub const DUPLICATE: isize = -2;
pub const REBOOT: isize = -3;
pub const WIPE: isize = -4;
pub const LOOK: isize = -5;

pub enum Op {
    Fire { events: Vec<usize>, nodes: Vec<usize>, fires_all: bool },
    Deliver(Deliver),
    Hold(Channels),
    Release { channels: Channels, skipped: usize },
    Slow { percentage: usize },
    Prompt { events: Vec<usize>, nodes: Vec<usize> },
    Reboot { nodes: Vec<usize>, wipes: bool },
    Repeat(Repeat),
    Look,
    Replay(Vec<Step>),
    Lift,
}

pub struct Deliver {
    pub channels: Channels,
    pub count: usize,
    pub until: Until,
    pub min_age: usize,
    pub reorder_percentage: usize,
    pub delay_percentage: usize,
    pub duplicate_percentage: usize,
}

pub struct Repeat {
    pub ops: Vec<Op>,
    /// If there are any, each round draws one op.
    pub weights: Vec<usize>,
    pub count: usize,
    pub until: Until,
}

pub struct Channels {
    pub senders: Vec<usize>,
    pub receivers: Vec<usize>,
}

/// The condition that ends an op early, with the nodes that it watches.
pub enum Until {
    Never,
    Leads(Vec<usize>),
    Follows(Vec<usize>),
    Commits(Vec<usize>),
    Answered,
    Stepped,
}

impl Op {
    pub fn parse(op: &Value) -> Self {
        let nodes = || list(&op["nodes"], number);
        let events = || list(&op["events"], number);
        let channels = || Channels { senders: list(&op["senders"], number), receivers: nodes() };
        match text(op, "op") {
            "fire" => Op::Fire { events: events(), nodes: nodes(), fires_all: op["all"] == true },
            "deliver" => Op::Deliver(Deliver {
                channels: channels(),
                count: number(&op["count"]),
                until: Until::parse(op),
                min_age: number(&op["age"]),
                reorder_percentage: number(&op["reorder"]),
                delay_percentage: number(&op["delay"]),
                duplicate_percentage: number(&op["duplicate"]),
            }),
            "hold" => Op::Hold(channels()),
            "release" => Op::Release { channels: channels(), skipped: number(&op["count"]) },
            "slow" => Op::Slow { percentage: number(&op["delay"]) },
            "prompt" => Op::Prompt { events: events(), nodes: nodes() },
            "reboot" => Op::Reboot { nodes: nodes(), wipes: op["wipe"] == true },
            "repeat" => Op::Repeat(Repeat {
                ops: list(&op["ops"], Op::parse),
                weights: list(&op["weights"], number),
                count: number(&op["count"]),
                until: Until::parse(op),
            }),
            "look" => Op::Look,
            "replay" => Op::Replay(list(&op["steps"], parse_step)),
            "lift" => Op::Lift,
            other => fail(format!("unknown op {other}")),
        }
    }
}

impl Until {
    fn parse(op: &Value) -> Self {
        let watched = || list(&op["watch"], number);
        match op["until"].as_str().unwrap_or("") {
            "" => Until::Never,
            "leads" => Until::Leads(watched()),
            "follows" => Until::Follows(watched()),
            "commits" => Until::Commits(watched()),
            "answered" => Until::Answered,
            "stepped" => Until::Stepped,
            other => fail(format!("unknown condition {other}")),
        }
    }
}

fn parse_step(step: &Value) -> Step {
    let code = step[0].as_i64().unwrap_or_else(|| fail(format!("no code in the step {step}")));
    (code as isize, number(&step[1]), number(&step[2]), number(&step[3]), number(&step[4]))
}
