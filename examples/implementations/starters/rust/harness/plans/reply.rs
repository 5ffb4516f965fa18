//! Reports the progress of a walk to the checker.

use super::ops::Step;
use crate::{fail, pipe};
use serde_json::{Value, to_string};
use std::mem::take;
use std::time::{Duration, Instant};

/// A long plan replies in parts, because the checker limits the time and size of each reply.
const MAX_SILENCE: Duration = Duration::from_millis(100);
const MAX_LOOK_BYTES: usize = 1 << 20;

/// Everything that is new since the previous reply.
pub struct Reply {
    pub trail: Vec<Step>,
    /// Each has the number of its step.
    pub answers: Vec<(usize, Value)>,
    /// JSON arrays, separated by commas.
    looks: String,
    deadline: Instant,
}

impl Reply {
    pub fn new() -> Self {
        Reply { trail: vec![], answers: vec![], looks: String::new(), deadline: Instant::now() }
    }

    /// Notes that the checker has begun to wait.
    pub fn begin(&mut self) {
        self.deadline = Instant::now() + MAX_SILENCE;
    }

    /// A view is `None` if it is the same as in the previous look.
    pub fn add_look(&mut self, views: &[Option<&Value>]) {
        if !self.looks.is_empty() {
            self.looks.push(',');
        }
        self.looks += &to_string(views).unwrap_or_else(|error| fail(error));
    }

    pub fn pause_if_due(&mut self) {
        if self.looks.len() >= MAX_LOOK_BYTES || Instant::now() >= self.deadline {
            self.exchange("paused", true.into());
        }
    }

    /// Replies with an additional member, and returns the checker's next line.
    pub fn exchange(&mut self, key: &str, value: Value) -> Value {
        self.send(Some((key, value)));
        let response = pipe::read().unwrap_or_else(|| std::process::exit(0));
        self.begin();
        response
    }

    pub fn send(&mut self, member: Option<(&str, Value)>) {
        let trail = to_string(&take(&mut self.trail)).unwrap_or_else(|error| fail(error));
        let answers = to_string(&take(&mut self.answers)).unwrap_or_else(|error| fail(error));
        let looks = take(&mut self.looks);
        let member = member.map(|(key, value)| format!(r#","{key}":{value}"#)).unwrap_or_default();
        pipe::write(format!(
            r#"{{"trail":{trail},"looks":[{looks}],"answers":{answers}{member}}}"#
        ));
    }
}
