-- Reads and restores the state of a database. It runs after the user's schema.

CREATE MATERIALIZED VIEW splitbrain.relations AS
SELECT c.oid, c.oid::regclass::text AS name, relkind, (
    SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
) AS columns, format('%s.%I', relnamespace::regnamespace, relname) AS full_name
FROM pg_class c WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'v', 'S') AND relpersistence <> 't'
    AND (relkind = 'S' OR relnamespace <> 'splitbrain'::regnamespace)
ORDER BY name;

CREATE FUNCTION splitbrain.is_waiting(pid int) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    -- In this order, the process is asleep and has no internal lock, so it may be suspended.
    IF pg_blocking_pids(pid) = '{}' THEN
        RETURN false;
    END IF;
    RETURN (SELECT wait_event_type = 'Lock' FROM pg_stat_get_activity(pid));
END $$;

CREATE FUNCTION splitbrain.inspect() RETURNS json LANGUAGE plpgsql AS $$
DECLARE
    sequence text;
    state text;
    sequences text[] := '{}';
BEGIN
    FOR sequence IN SELECT name FROM splitbrain.relations WHERE relkind = 'S' LOOP
        EXECUTE format('SELECT format(''%%L, %%s, %%L'', $1, last_value, is_called) FROM %s', sequence)
        INTO state USING sequence;
        sequences := sequences || state;
    END LOOP;
    RETURN json_build_object(
        'sequences', sequences,
        'next_xid', pg_snapshot_xmax(pg_current_snapshot()),
        'snapshots', ARRAY(SELECT pid FROM pg_stat_get_activity(NULL) WHERE backend_xmin IS NOT NULL),
        'locks', ARRAY(
            SELECT json_build_array(pid, locktype, mode, CASE
                WHEN locktype = 'virtualxid' THEN virtualxid
                WHEN locktype <> 'advisory' THEN (
                    SELECT full_name FROM splitbrain.relations WHERE oid = relation AND relkind <> 'S')
                WHEN objsubid = 1 THEN (classid::bigint << 32 | objid::bigint)::text
                ELSE classid::int || ', ' || objid::int
            END, CASE WHEN NOT granted THEN pg_blocking_pids(pid) END)
            FROM pg_lock_status() WHERE pid IS DISTINCT FROM builtin.pg_backend_pid()));
END $$;

-- The rows of each table that has any, in their physical order.
CREATE FUNCTION splitbrain.dump() RETURNS SETOF json LANGUAGE plpgsql AS $$
DECLARE
    each text;
BEGIN
    FOR each IN SELECT name FROM splitbrain.relations WHERE relkind = 'r' LOOP
        RETURN QUERY EXECUTE format('SELECT json_build_array($1, array_agg((t.*)::text ORDER BY ctid))
            FROM ONLY %s t HAVING count(*) > 0', each) USING each;
    END LOOP;
END $$;

CREATE PROCEDURE splitbrain.load(tables json, truncates boolean) LANGUAGE plpgsql AS $$
DECLARE
    each record;
BEGIN
    FOR each IN SELECT * FROM splitbrain.relations WHERE relkind = 'r' LOOP
        CONTINUE WHEN pg_relation_size(each.oid) = 0;
        EXECUTE format(CASE WHEN truncates THEN 'TRUNCATE %s CASCADE' ELSE 'DELETE FROM %s' END, each.name);
    END LOOP;
    FOR each IN SELECT * FROM splitbrain.relations WHERE tables -> name IS NOT NULL LOOP
        EXECUTE format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s
            FROM unnest(ARRAY(SELECT json_array_elements_text($1)::%3$s))',
            each.name, each.columns, each.full_name)
        USING tables -> each.name;
    END LOOP;
END $$;

DO $$
BEGIN
    IF EXISTS (SELECT FROM pg_trigger WHERE tgenabled IN ('A', 'R')) THEN
        RAISE 'a trigger that fires on replicas is not simulated: use ENABLE TRIGGER';
    END IF;
END $$;
