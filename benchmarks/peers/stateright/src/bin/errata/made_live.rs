//! `MadeLive` of `examples/errata/made_live.py`. Its crash vectors stay empty, and are omitted.

use bytemuck::{NoUninit, Pod, Zeroable};
use stateright::Property;

use crate::cluster::{contains, Cluster, Envelope, Id, Ids, Network, Protocol};

pub const MAX_SLOTS: usize = 2;
const MAX_REPLICAS: usize = 5;
const FIRST_MASTER: Id = 0;

/// The number in the high four bits, and the replica that leads the ballot in the low four.
type Ballot = u8;
/// The replica whose value it is, counted from 1, or one of the two constants.
type Value = u8;
const NO_VALUE: Value = 0;
const NOOP: Value = 7;

fn number_of(ballot: Ballot) -> u8 {
    ballot >> 4
}

/// The default stands for no vote, and is lower than every vote.
#[derive(Clone, Copy, Default, Pod, Zeroable, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
struct Vote {
    ballot: Ballot,
    value: Value,
}

#[derive(Clone, Copy, Default, Pod, Zeroable, PartialEq, Eq, PartialOrd, Ord)]
#[repr(transparent)]
struct Log([Vote; MAX_SLOTS]);

impl Log {
    fn len(&self) -> u8 {
        self.0.iter().filter(|vote| vote.value != NO_VALUE).count() as u8
    }
}

#[derive(Clone, Copy, Debug, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
enum Kind {
    #[default]
    Prepare,
    Promise,
    Accept,
    Ack,
    Commit,
    Rebuild,
    Rebuilding,
}

#[derive(Clone, Copy, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
pub struct Message {
    to: Id,
    from: Id,
    kind: Kind,
    /// In `Rebuilding`, the promise of the sender.
    ballot: Ballot,
    /// In `Rebuilding`, the first unused slot.
    slot: u8,
    value: Value,
    life: u8,
    accepted: Log,
}

impl Envelope for Message {
    fn sender(&self) -> Id {
        self.from
    }

    fn receiver(&self) -> Id {
        self.to
    }

    fn name(&self) -> String {
        format!("{:?}", self.kind)
    }
}

#[derive(Clone, Copy, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
enum Role {
    #[default]
    Follower,
    Candidate,
    Master,
    Rebuilding,
}

/// The first instance that starts after a rebuild did.
#[derive(Clone, Copy, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
struct Fresh {
    is_known: bool,
    ballot: Ballot,
    slot: u8,
}

#[derive(Clone, Copy, Default, NoUninit, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
pub struct Replica {
    promised: Ballot,
    role: Role,
    life: u8,
    accepted: Log,
    chosen: [Value; MAX_SLOTS],
    /// The replicas that have answered a candidate, and their logs.
    promisers: Ids,
    promises: [Log; MAX_REPLICAS],
    /// The replicas that have answered a master. A slot is open unless its set is empty.
    acks: [Ids; MAX_SLOTS],
    fresh: Fresh,
}

impl Replica {
    fn forget_promises(&mut self) {
        self.promisers = 0;
        self.promises = Default::default();
    }

    fn gather(&mut self, from: Id, accepted: Log) {
        self.promisers |= 1 << from;
        self.promises[from as usize] = accepted;
    }

    fn follow(&mut self, ballot: Ballot) {
        if ballot == self.promised {
            return;
        }
        self.promised = ballot;
        self.role = Role::Follower;
        self.forget_promises();
        self.acks = [0; MAX_SLOTS];
    }

    /// The error: the new instance may have a lower ballot than a forgotten promise.
    fn ends_rebuild(&self, msg: Message) -> bool {
        self.role == Role::Rebuilding
            && self.fresh.is_known
            && msg.ballot == self.fresh.ballot
            && msg.slot >= self.fresh.slot
    }
}

pub struct MadeLive<const N: usize> {
    pub ballots: u8,
    pub slots: u8,
}

fn message(from: Id, kind: Kind, ballot: Ballot) -> Message {
    Message {
        from,
        kind,
        ballot,
        ..Message::default()
    }
}

fn reply(msg: Message, kind: Kind) -> Message {
    Message {
        to: msg.from,
        ..message(msg.to, kind, msg.ballot)
    }
}

impl<const N: usize> MadeLive<N> {
    fn is_quorum(replicas: Ids) -> bool {
        2 * replicas.count_ones() as usize > N
    }

    fn to_others(message: Message, network: &mut Network<Message>) {
        for to in (0..N as Id).filter(|&to| to != message.from) {
            network.send(Message { to, ..message });
        }
    }

    fn campaign(id: Id, s: &mut Replica, network: &mut Network<Message>) {
        s.promised = ((number_of(s.promised) + 1) << 4) | id;
        s.role = Role::Candidate;
        s.forget_promises();
        s.gather(id, s.accepted);
        Self::to_others(message(id, Kind::Prepare, s.promised), network);
    }

    fn promise(s: &mut Replica, msg: Message, network: &mut Network<Message>) {
        if s.role == Role::Rebuilding || msg.ballot < s.promised {
            return;
        }
        s.follow(msg.ballot);
        network.send(Message {
            accepted: s.accepted,
            ..reply(msg, Kind::Promise)
        });
    }

    fn take_over(s: &mut Replica, msg: Message, network: &mut Network<Message>) {
        if s.role != Role::Candidate || msg.ballot != s.promised {
            return;
        }
        s.gather(msg.from, msg.accepted);
        if !Self::is_quorum(s.promisers) {
            return;
        }
        let highest: [Vote; MAX_SLOTS] =
            std::array::from_fn(|slot| s.promises.iter().map(|log| log.0[slot]).max().unwrap());
        s.role = Role::Master;
        s.forget_promises();
        let Some(last) = highest.iter().rposition(|vote| vote.value != NO_VALUE) else {
            return;
        };
        for (slot, vote) in highest[..=last].iter().enumerate() {
            let value = if vote.value == NO_VALUE {
                NOOP
            } else {
                vote.value
            };
            Self::replicate(msg.to, s, slot as u8, value, network);
        }
    }

    fn replicate(id: Id, s: &mut Replica, slot: u8, value: Value, network: &mut Network<Message>) {
        s.accepted.0[slot as usize] = Vote {
            ballot: s.promised,
            value,
        };
        s.acks[slot as usize] = 1 << id;
        Self::to_others(
            Message {
                slot,
                value,
                ..message(id, Kind::Accept, s.promised)
            },
            network,
        );
    }

    fn accept(s: &mut Replica, msg: Message, network: &mut Network<Message>) {
        if s.role == Role::Rebuilding || msg.ballot < s.promised {
            return;
        }
        s.follow(msg.ballot);
        s.accepted.0[msg.slot as usize] = Vote {
            ballot: msg.ballot,
            value: msg.value,
        };
        network.send(Message {
            slot: msg.slot,
            ..reply(msg, Kind::Ack)
        });
    }

    fn count(s: &mut Replica, msg: Message, network: &mut Network<Message>) {
        let slot = msg.slot as usize;
        let is_open = contains(s.acks[slot], msg.to);
        if msg.ballot != s.promised || !is_open {
            return;
        }
        s.acks[slot] |= 1 << msg.from;
        if !Self::is_quorum(s.acks[slot]) {
            return;
        }
        let value = s.accepted.0[slot].value;
        s.acks[slot] = 0;
        s.chosen[slot] = value;
        Self::to_others(
            Message {
                slot: msg.slot,
                value,
                ..reply(msg, Kind::Commit)
            },
            network,
        );
    }

    fn learn(s: &mut Replica, msg: Message) {
        s.chosen[msg.slot as usize] = msg.value;
        if s.ends_rebuild(msg) {
            s.accepted.0[msg.slot as usize] = Vote {
                ballot: msg.ballot,
                value: msg.value,
            };
            s.role = Role::Follower;
            s.promised = msg.ballot;
            s.fresh = Fresh::default();
        }
    }

    fn help(s: &Replica, msg: Message, network: &mut Network<Message>) {
        if s.role != Role::Master {
            return;
        }
        network.send(Message {
            ballot: s.promised,
            slot: s.accepted.len(),
            life: msg.life,
            accepted: s.accepted,
            ..reply(msg, Kind::Rebuilding)
        });
    }

    fn catch_up(s: &mut Replica, msg: Message) {
        if s.role != Role::Rebuilding || msg.life != s.life {
            return;
        }
        s.accepted = msg.accepted;
        s.fresh = Fresh {
            is_known: true,
            ballot: msg.ballot,
            slot: msg.slot,
        };
    }
}

impl<const N: usize> Protocol<N> for MadeLive<N> {
    type Node = Replica;
    type Message = Message;
    /// For each slot, one bit for each value that was ever chosen.
    type History = [u8; MAX_SLOTS];

    fn initial(&self, id: Id) -> Replica {
        let role = if id == FIRST_MASTER {
            Role::Master
        } else {
            Role::Follower
        };
        Replica {
            role,
            ..Replica::default()
        }
    }

    fn may_time_out(&self, _id: Id, s: &Replica) -> bool {
        match s.role {
            Role::Follower | Role::Candidate => number_of(s.promised) < self.ballots,
            Role::Master => s.accepted.len() < self.slots,
            Role::Rebuilding => false,
        }
    }

    fn time_out(&self, id: Id, s: &mut Replica, network: &mut Network<Message>) {
        if s.role == Role::Master {
            Self::replicate(id, s, s.accepted.len(), id + 1, network);
        } else {
            Self::campaign(id, s, network);
        }
    }

    fn receive(&self, s: &mut Replica, msg: Message, network: &mut Network<Message>) {
        match msg.kind {
            Kind::Prepare => Self::promise(s, msg, network),
            Kind::Promise => Self::take_over(s, msg, network),
            Kind::Accept => Self::accept(s, msg, network),
            Kind::Ack => Self::count(s, msg, network),
            Kind::Commit => Self::learn(s, msg),
            Kind::Rebuild => Self::help(s, msg, network),
            Kind::Rebuilding => Self::catch_up(s, msg),
        }
    }

    fn crash(&self, s: &mut Replica) {
        *s = Replica {
            life: s.life,
            ..Replica::default()
        };
    }

    fn restart(&self, id: Id, s: &mut Replica, network: &mut Network<Message>) {
        s.role = Role::Rebuilding;
        s.life += 1;
        let rebuild = Message {
            from: id,
            kind: Kind::Rebuild,
            life: s.life,
            ..Message::default()
        };
        Self::to_others(rebuild, network);
    }

    fn remember(choices: &mut Self::History, _before: &Replica, after: &Replica) {
        for (values, value) in choices.iter_mut().zip(after.chosen) {
            if value != NO_VALUE {
                *values |= 1 << value;
            }
        }
    }

    fn properties() -> Vec<Property<Cluster<Self, N>>> {
        vec![Property::<Cluster<Self, N>>::always(
            "agreement",
            |_, state| state.history.iter().all(|values| values.count_ones() <= 1),
        )]
    }
}
