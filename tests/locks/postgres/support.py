"""Sessions that send SQL to the store without a driver."""

from splitbrain.locks.runtime.calls import Failure, SessionId
from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.frontend import Connect, Query
from splitbrain.locks.stores.postgres.statements import translate_request
from splitbrain.stores import Postgres

SCHEMA = """
CREATE TABLE lease (id int PRIMARY KEY, n int);
INSERT INTO lease VALUES (1, 0), (2, 0);
CREATE TABLE log (id serial, at timestamptz DEFAULT now(), day timestamp DEFAULT CURRENT_TIMESTAMP);
CREATE FUNCTION bump() RETURNS int LANGUAGE sql
AS 'UPDATE lease SET n = n + 1 WHERE id = 1 RETURNING 0';
CREATE FUNCTION grab() RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN PERFORM pg_try_advisory_lock(1); RETURN false; END $$;
"""
WAITS = "waits"


class Sessions:
    """The sessions a, b and c. A shallow copy is an independent branch."""

    def __init__(self, schema=SCHEMA):
        self.store = Postgres(schema)
        self.store.start()
        self.data = self.store.initial
        self.now_ms = 0
        for name in "abc":
            self.connect(name)

    def connect(self, name, database="app"):
        request = Connect(SessionId(name, 0, 1), database, ())
        self.data = self.store.serve(self.data, request, self.now_ms).data

    def __call__(self, name, sql=""):
        """The reply in words. For a session that waits, this only asks for the reply."""
        messages = (wire.Message(wire.QUERY, wire.encode(translate_request(sql))),)
        request = Query(SessionId(name, 0, 1), messages, sql, is_preparation=False)
        self.data, reply, _ = self.store.serve(self.data, request, self.now_ms)
        if reply is None:
            return WAITS
        return "reset" if reply is Failure.RESET else self.store.reply_text(reply)

    def end(self, name):
        self.data = self.store.end_session(self.data, SessionId(name, 0, 1), self.now_ms)

    def sleep(self, ms):
        self.now_ms += ms
        self.data = self.store.expire(self.data, self.now_ms)
