-- Prepares a database before the user's schema. A substitute takes the name of a built-in function, so
-- it also applies in defaults, views and triggers. The built-in one moves to the schema "builtin".
SET allow_system_table_mods = on;
SET check_function_bodies = off;
CREATE SCHEMA builtin;
CREATE SCHEMA splitbrain;
GRANT USAGE ON SCHEMA builtin, splitbrain TO PUBLIC;

UPDATE pg_proc SET pronamespace = 'builtin'::regnamespace
WHERE proname ~ '^pg_(try_)?advisory_'
    OR proname IN ('now', 'transaction_timestamp', 'statement_timestamp', 'clock_timestamp',
        'pg_backend_pid', 'set_config', 'current_setting', 'gen_random_uuid')
    OR proname = 'random' AND pronargs = 0
    OR proname = 'age' AND pronargs = 1 AND prorettype = 'interval'::regtype;

-- Tells the checker something. No setting, rollback or exception handler suppresses this level.
CREATE FUNCTION splitbrain.report(VARIADIC words text[]) RETURNS void LANGUAGE plpgsql STABLE AS $$
BEGIN
    RAISE INFO USING ERRCODE = 'SB000', MESSAGE = to_json(words);
END $$;

CREATE FUNCTION splitbrain.refuse(problem text) RETURNS void LANGUAGE plpgsql STABLE AS $$
BEGIN
    PERFORM splitbrain.report('refusal', problem);
    RAISE EXCEPTION '%', problem;
END $$;

CREATE FUNCTION splitbrain.context(part text) RETURNS json
LANGUAGE plpgsql STABLE SECURITY DEFINER AS $$
BEGIN
    PERFORM splitbrain.report(part);
    RETURN pg_read_file(builtin.current_setting('splitbrain.context'))::json -> part;
END $$;

-- Time. Like the clocks of contenders, it never shows a whole second.

CREATE FUNCTION splitbrain.clock(kind text) RETURNS timestamptz LANGUAGE plpgsql STABLE AS $$
BEGIN
    -- The running request has ended one transaction and begun another.
    IF kind = 'transaction' AND builtin.now() >= builtin.statement_timestamp() THEN
        kind := 'statement';
    END IF;
    RETURN timestamptz 'epoch' + interval '1 microsecond'
        + (splitbrain.context('clock') ->> kind)::bigint * interval '1 millisecond';
END $$;

DO $$
DECLARE
    each record;
BEGIN
    FOR each IN VALUES
        ('now', 'timestamptz', 'transaction', 'STABLE'),
        ('transaction_timestamp', 'timestamptz', 'transaction', 'STABLE'),
        ('statement_timestamp', 'timestamptz', 'statement', 'STABLE'),
        ('clock_timestamp', 'timestamptz', 'now', 'VOLATILE'),
        ('current_timestamp', 'timestamptz', 'transaction', 'STABLE'),
        ('current_date', 'date', 'transaction', 'STABLE'),
        ('current_time', 'timetz', 'transaction', 'STABLE'),
        ('localtime', 'time', 'transaction', 'STABLE'),
        ('localtimestamp', 'timestamp', 'transaction', 'STABLE')
    LOOP
        EXECUTE format('CREATE FUNCTION pg_catalog.%1$I() RETURNS %2$s LANGUAGE plpgsql %4$s
            AS $f$ BEGIN RETURN splitbrain.clock(%3$L)::%2$s; END $f$',
            each.column1, each.column2, each.column3, each.column4);
        IF each.column1 ~ '^(current_|local)time' THEN
            EXECUTE format('CREATE FUNCTION pg_catalog.%1$I(digits int) RETURNS %2$s STABLE
                RETURN pg_catalog.%2$I(pg_catalog.%1$I(), digits)', each.column1, each.column2);
        END IF;
    END LOOP;
END $$;

CREATE FUNCTION pg_catalog.age(timestamptz) RETURNS interval STABLE
RETURN age(now()::date::timestamptz, $1);
CREATE FUNCTION pg_catalog.age(timestamp) RETURNS interval STABLE
RETURN age(now()::date::timestamp, $1);

-- Timeouts. The real ones stay off.

CREATE FUNCTION splitbrain.is_timeout(name text) RETURNS boolean STABLE
RETURN builtin.current_setting('splitbrain.' || name, true) IS NOT NULL;

-- A setting with the same unit and range, but without an effect here, validates and formats a value.
CREATE FUNCTION splitbrain.duration(value text) RETURNS text STRICT SET wal_sender_timeout = 0
RETURN builtin.set_config('wal_sender_timeout', value, true);

CREATE FUNCTION pg_catalog.set_config(name text, value text, is_local boolean) RETURNS text
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM splitbrain.report('setting', name);
    IF splitbrain.is_timeout(name) THEN
        RETURN builtin.set_config('splitbrain.' || name, splitbrain.duration(value), is_local);
    END IF;
    RETURN builtin.set_config(name, value, is_local);
END $$;

CREATE FUNCTION pg_catalog.current_setting(name text, missing_ok boolean = false) RETURNS text
STABLE STRICT RETURN CASE
    WHEN splitbrain.is_timeout(name)
    THEN splitbrain.duration(builtin.current_setting('splitbrain.' || name))
    ELSE builtin.current_setting(name, missing_ok)
END;

CREATE FUNCTION splitbrain.settings() RETURNS json LANGUAGE sql SECURITY DEFINER AS $$
    SELECT coalesce(json_object_agg(name, setting), '{}') FROM pg_settings
    WHERE source = 'session' AND name !~ '^transaction_'
$$;

-- Random numbers. Their state is a sequence, which is restored like any other.

CREATE SEQUENCE splitbrain.draws;
CREATE FUNCTION splitbrain.draw() RETURNS text SECURITY DEFINER
RETURN md5(nextval('splitbrain.draws')::text);
CREATE FUNCTION pg_catalog.random() RETURNS float8
RETURN ('x' || splitbrain.draw())::bit(52)::bigint / 2::float8 ^ 52;
CREATE FUNCTION pg_catalog.gen_random_uuid() RETURNS uuid
RETURN overlay(overlay(splitbrain.draw() PLACING '4' FROM 13) PLACING '8' FROM 17)::uuid;

-- Advisory locks. They are the real ones, but pg_locks shows neither their count nor their scope.

DO $$
DECLARE
    each record;
    body text;
BEGIN
    FOR each IN
        SELECT proname, prorettype::regtype AS result, oidvectortypes(proargtypes) AS types,
            (ARRAY['', '$1', '$1, $2'])[pronargs + 1] AS arguments
        FROM pg_proc WHERE pronamespace = 'builtin'::regnamespace AND proname ~ 'advisory'
    LOOP
        body := CASE each.result WHEN 'void'::regtype THEN $f$
            BEGIN
                PERFORM splitbrain.report('wait', builtin.current_setting('splitbrain.lock_timeout'));
                PERFORM builtin.%1$I(%2$s);
                PERFORM splitbrain.report('lock', %1$L, array_to_string(ARRAY[%2$s]::text[], ', '));
            END
        $f$ ELSE $f$
            BEGIN
                IF builtin.%1$I(%2$s) THEN
                    PERFORM splitbrain.report('lock', %1$L, concat_ws(', ', %2$s));
                    RETURN true;
                END IF;
                PERFORM splitbrain.report('attempt', %1$L, concat_ws(', ', %2$s));
                RETURN false;
            END
        $f$ END;
        EXECUTE format('CREATE FUNCTION pg_catalog.%I(%s) RETURNS %s LANGUAGE plpgsql STRICT AS %L',
            each.proname, each.types, each.result, format(body, each.proname, each.arguments));
    END LOOP;
END $$;

CREATE FUNCTION pg_catalog.pg_backend_pid() RETURNS int STABLE
RETURN (splitbrain.context('pids') ->> builtin.pg_backend_pid()::text)::int;

CREATE FUNCTION splitbrain.advisory_locks() RETURNS SETOF pg_locks
LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
    pids json := splitbrain.context('pids');
    each pg_locks;
BEGIN
    FOR each IN
        SELECT * FROM pg_lock_status() WHERE locktype = 'advisory'
        ORDER BY classid, objid, objsubid, granted DESC, mode, pids ->> pid::text
    LOOP
        each.pid := pids ->> each.pid::text;
        each.virtualtransaction := NULL;
        each.waitstart := NULL;
        RETURN NEXT each;
    END LOOP;
END $$;
CREATE OR REPLACE VIEW pg_catalog.pg_locks AS SELECT * FROM splitbrain.advisory_locks();

-- Refusals.

CREATE FUNCTION splitbrain.keep_schema() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
    writes text := sum(pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid)
        + pg_stat_get_xact_tuples_deleted(oid))
        FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace AND relkind = 'r';
BEGIN
    IF tg_event = 'ddl_command_start' THEN
        PERFORM builtin.set_config('splitbrain.catalogue_writes', writes, true);
    ELSIF writes <> builtin.current_setting('splitbrain.catalogue_writes') THEN
        PERFORM splitbrain.refuse('changes the schema, which is not simulated: pass the statement to'
            ' Postgres(schema). The code may repeat it with IF NOT EXISTS');
    END IF;
END $$;

-- The functions that are volatile or read the server's own state, and that have no substitute.
CREATE VIEW splitbrain.unrepeatable AS
SELECT p.oid, proname, pronamespace FROM pg_proc p JOIN pg_language l ON l.oid = prolang
WHERE (lanname IN ('internal', 'c') OR p.oid < 16384)
    AND pronamespace <> 'builtin'::regnamespace
    AND prorettype NOT IN ('trigger'::regtype, 'internal'::regtype)
    AND proname !~ '^(nextval|setval|pg_notify|pg_is_in_recovery|plpgsql_.*)$'
    AND (provolatile = 'v' OR proname ~ ('^(pg_stat_|txid_|pg_current_|inet_(client|server)_|mxid_age'
        '|pg_(postmaster_start|conf_load)_time|pg_cursor|pg_prepared_|pg_show_all_|pg_timezone_)'));

CREATE PROCEDURE splitbrain.revoke_unrepeatable() LANGUAGE sql AS $$
    UPDATE pg_proc SET proacl = '{postgres=X/postgres}'
    WHERE oid IN (SELECT oid FROM splitbrain.unrepeatable)
$$;
CALL splitbrain.revoke_unrepeatable();

-- Runs after the user's schema.
CREATE PROCEDURE splitbrain.seal() LANGUAGE plpgsql AS $$
DECLARE
    name regprocedure;
BEGIN
    FOR name IN
        SELECT oid FROM splitbrain.unrepeatable WHERE proname IN ('uuid_generate_v4', 'gen_random_uuid')
    LOOP
        EXECUTE format('CREATE OR REPLACE FUNCTION %s RETURNS uuid RETURN gen_random_uuid()', name);
    END LOOP;
    CALL splitbrain.revoke_unrepeatable();
    IF EXISTS (SELECT FROM pg_sequence WHERE seqcache > 1) THEN
        RAISE 'a sequence with a cache is not simulated: remove CACHE';
    END IF;
    CREATE EVENT TRIGGER before_ddl ON ddl_command_start EXECUTE FUNCTION splitbrain.keep_schema();
    CREATE EVENT TRIGGER after_ddl ON ddl_command_end EXECUTE FUNCTION splitbrain.keep_schema();
END $$;
