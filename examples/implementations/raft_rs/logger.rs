//! Writes the library's log to stderr if splitbrain collects it.

use slog::{Discard, Drain, KV, Key, Logger, OwnedKVList, Record, Serializer};

pub fn new() -> Logger {
    match std::env::var_os("SPLITBRAIN_LOG") {
        Some(_) => Logger::root(Stderr.filter_level(slog::Level::Info).ignore_res(), slog::o!()),
        None => Logger::root(Discard, slog::o!()),
    }
}

struct Stderr;

impl Drain for Stderr {
    type Ok = ();
    type Err = slog::Error;

    fn log(&self, record: &Record, _: &OwnedKVList) -> slog::Result {
        let mut line = Line(format!("{} {}", record.level().as_str(), record.msg()));
        record.kv().serialize(record, &mut line)?;
        eprintln!("{}", line.0);
        Ok(())
    }
}

struct Line(String);

impl Serializer for Line {
    fn emit_arguments(&mut self, key: Key, value: &std::fmt::Arguments) -> slog::Result {
        self.0 += &format!(", {key}: {value}");
        Ok(())
    }
}
