-- Every way in which a table gets a placement. Its nodes are in the regions eu and us.
CREATE TYPE home AS ENUM ('eu', 'us', 'it''s');
CREATE TABLE person (id int PRIMARY KEY, name text UNIQUE, secret text);
ALTER TABLE person SET PLACEMENT (voters (eu 1), residency (eu));
CREATE TABLE mail (id int, n int, body text, PRIMARY KEY (id, n))
    INTERLEAVE IN PARENT person ON DELETE CASCADE;

CREATE FUNCTION folded(text) RETURNS text IMMUTABLE RETURN lower($1);
CREATE TABLE "Note; s" (home home, id int, body text, secret text,
                        PRIMARY KEY (home, id), UNIQUE (home, body));
CREATE INDEX "by; body" ON "Note; s" (home, folded(body) DESC) WHERE body <> 'it''s \';
ALTER TABLE "Note; s" SET PLACEMENT (voters (eu 1), residency (eu)) WHERE home = 'eu';
ALTER TABLE "Note; s" SET PLACEMENT (voters (us 1), residency (us)) WHERE home = 'it''s';

CREATE TABLE item (id int PRIMARY KEY, label text);
CREATE INDEX item_label ON item (label);
ALTER INDEX item_label SET PLACEMENT (voters (us 1));
