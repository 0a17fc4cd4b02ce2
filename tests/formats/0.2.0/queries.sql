\ir ../ede7155b/queries.sql
\connect meridian
\ir object_queries.sql

SHOW BACKUP SCHEDULES \gset
\echo :destination :state :every :full_every :keep
SELECT token FROM stream_position \gset
SELECT op, key, old, new FROM meridian.changes('{tracked}', after => :'token')
    WHERE op <> 'resolved';
SELECT string_agg(chr(get_byte(data, 0)), ' ') FROM pg_logical_slot_get_binary_changes(
    'unread', NULL, NULL, 'proto_version', '1', 'publication_names', 'feed');

-- Foreign keys, partition bounds and policies still refuse rows.
INSERT INTO events VALUES ('2024-05-01', 'a', 7, 99);
INSERT INTO events VALUES ('2024-05-01', 'c', 8, NULL);
SELECT * FROM unfilled;
SET ROLE tenant;
INSERT INTO notes VALUES (100, 'tenant', false);
