-- The schedule comes first, because its destination has no entry for the later residency.
BACKUP TO main;
CREATE BACKUP SCHEDULE TO main WITH (every = '1 hour', full_every = '2 days', keep = '9 days');
SHOW BACKUP SCHEDULES \gset
PAUSE JOB :job_id;

\ir ../ede7155b/setup.sql
\connect meridian
\ir objects.sql

-- Changes that a stream and a replication slot have yet to read, years later.
ALTER TABLE tracked RESET (history);
CREATE TABLE stream_position AS SELECT token FROM meridian.changes('{tracked}');
SELECT slot_name FROM pg_create_logical_replication_slot('unread', 'pgoutput');
UPDATE tracked SET v = 'second' WHERE k = 1;
DELETE FROM tracked WHERE k = 2;

-- A notification, and the row of the last scrub.
LISTEN channel;
NOTIFY channel, 'payload';
ALTER CLUSTER SCRUB;
