-- The columns of a replaced view keep their domains and collations.
create domain pos as int check (value > 0);
create view v as select 1::pos a, 'x'::text collate "C" b, 1 c;
create or replace view v as select -1 a, 'x'::text collate "C" b, 1 c;
create or replace view v as select 1::pos a, 'x'::text b, 1 c;
create or replace view v as select 1::pos a, 'x'::text collate "C" b, 1::pos c;
create or replace view v as select 2::pos a, 'y'::name::text b, 1 c, 3::pos d;
table v;
drop view v;
drop domain pos;
