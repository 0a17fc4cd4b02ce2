-- A table without columns can have a check on tableoid, as its dump then says.
CREATE TABLE ncc (CONSTRAINT c CHECK (tableoid <> 0));
INSERT INTO ncc DEFAULT VALUES;
CREATE TABLE ncc_like (LIKE ncc INCLUDING ALL, CHECK (tableoid = 0));
INSERT INTO ncc_like DEFAULT VALUES;
SELECT count(*) FROM ncc;
CREATE TABLE ncc_bad (PRIMARY KEY (rowid));
CREATE TABLE ncc_bad (UNIQUE (rowid));
CREATE TABLE ncc_bad (CHECK (rowid IS NULL));
DROP TABLE ncc, ncc_like;
