-- Names that are generated from one of 63 bytes must still fit, and differ from it.
CREATE DOMAIN dddddddddddddddddddddddddddddddddddddddddddddddddddddddd_domain AS int
  CHECK (VALUE > 0) CHECK (VALUE < 9);
SELECT conname FROM pg_constraint WHERE conname LIKE 'ddd%' ORDER BY 1;
DROP DOMAIN dddddddddddddddddddddddddddddddddddddddddddddddddddddddd_domain;
CREATE TABLE nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table (
  nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table int, n int);
CREATE INDEX twice ON nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table (
  nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table,
  nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table);
SELECT attname FROM pg_attribute WHERE attrelid = 'twice'::regclass ORDER BY attnum;
INSERT INTO nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table VALUES (1, 2), (2, 3);
-- The text of the view needs a second name for the inner use of the table.
CREATE VIEW nested AS SELECT n FROM nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table
  WHERE EXISTS (SELECT 1 FROM nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table
    WHERE n > 2);
SELECT pg_get_viewdef('nested') ~ 'n_tab_1\M', pg_get_viewdef('nested') ~ 'table_1';
DROP TABLE nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn_table CASCADE;
