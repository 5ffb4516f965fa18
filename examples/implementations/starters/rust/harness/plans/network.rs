//! The messages in flight.

use super::draws::Draws;
use super::ops::{Channels, Deliver};
use crate::context::Sent;
use crate::parse;
use serde_json::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem::take;

/// The age at which a message of a slow type begins.
const SLOW_AGE: usize = 1_000;

#[derive(Clone)]
pub struct Message {
    pub content: Value,
    pub sender: usize,
    pub receiver: usize,
    /// The number of the step that sent it.
    pub origin: usize,
    /// Its position among that step's messages to this receiver.
    pub ordinal: usize,
    pub age: usize,
}

impl Message {
    pub fn channel(&self) -> (usize, usize) {
        (self.sender, self.receiver)
    }

    fn is_in(&self, channels: &Channels) -> bool {
        channels.senders.contains(&self.sender) && channels.receivers.contains(&self.receiver)
    }
}

#[derive(Default)]
pub struct Network {
    /// The oldest is first.
    pub in_flight: Vec<Message>,
    slow_percentage: usize,
    is_slow_type: BTreeMap<String, bool>,
}

impl Network {
    /// Takes the messages of one input.
    pub fn collect(
        &mut self,
        sends: &mut Vec<Sent>,
        sender: usize,
        origin: usize,
        draws: &mut Draws,
    ) {
        sends.sort_by_key(|sent| sent.receiver);
        for sent in sends.drain(..) {
            let age = if self.is_slow(&sent, draws) { SLOW_AGE } else { 0 };
            let Sent { receiver, message: mut content, .. } = sent;
            let ordinal = match self.in_flight.last() {
                Some(last) if last.origin == origin && last.receiver == receiver => {
                    last.ordinal + 1
                }
                _ => 0,
            };
            round_trip(&mut content);
            self.in_flight.push(Message { content, sender, receiver, origin, ordinal, age });
        }
    }

    pub fn set_slow_percentage(&mut self, percentage: usize) {
        self.slow_percentage = percentage;
        if percentage == 0 {
            for is_slow in self.is_slow_type.values_mut() {
                *is_slow = false;
            }
        }
    }

    pub fn selected<'a>(&'a mut self, by: &'a Channels) -> impl Iterator<Item = &'a mut Message> {
        self.in_flight.iter_mut().filter(|message| message.is_in(by))
    }

    /// The positions of the messages that an op may deliver.
    pub fn deliverable<'a>(&'a self, op: &'a Deliver) -> impl Iterator<Item = usize> + 'a {
        let max_age = if op.min_age == 0 { 0 } else { usize::MAX };
        (0..self.in_flight.len()).filter(move |&position| {
            let message = &self.in_flight[position];
            op.min_age <= message.age && message.age <= max_age && message.is_in(&op.channels)
        })
    }

    pub fn find(&self, receiver: usize, origin: usize, ordinal: usize) -> Option<usize> {
        let wanted = (origin, receiver, ordinal);
        self.in_flight.iter().position(|m| (m.origin, m.receiver, m.ordinal) == wanted)
    }

    fn is_slow(&mut self, sent: &Sent, draws: &mut Draws) -> bool {
        let description = description(sent);
        let mut words = description.split(|c: char| !c.is_ascii_alphabetic() && c != '_');
        let type_name = words.find(|word| !word.is_empty()).unwrap_or("");
        if let Some(&is_slow) = self.is_slow_type.get(type_name) {
            return is_slow;
        }
        let is_slow = draws.chance(self.slow_percentage);
        self.is_slow_type.insert(type_name.into(), is_slow);
        is_slow
    }
}

/// The text whose first word is the type of a message.
fn description(sent: &Sent) -> Cow<'_, str> {
    if !sent.label.is_empty() {
        return sent.label.as_str().into();
    }
    match sent.message["type"].as_str().or(sent.message["kind"].as_str()) {
        Some(tag) => tag.into(),
        None => sent.message.to_string().into(),
    }
}

/// Changes a message as its way through the checker would, without writing it as text.
fn round_trip(value: &mut Value) {
    match value {
        // By default, serde_json may read a float with an error in its last bit.
        Value::Number(number) if number.is_f64() => *value = parse(&number.to_string()),
        Value::Array(items) => items.iter_mut().for_each(round_trip),
        Value::Object(members) => {
            members.values_mut().for_each(round_trip);
            // The checker sorts keys. Any crate may turn on serde_json's feature `preserve_order`.
            if members.keys().zip(members.keys().skip(1)).any(|(key, next)| key > next) {
                *members = BTreeMap::from_iter(take(members)).into_iter().collect();
            }
        }
        _ => {}
    }
}
