-- An update checks the domains of the columns that it assigns, and no others.
create domain du_small as int;
create domain du_short as text;
create table du (id int primary key, n du_small, s du_short, v int);
insert into du select i, 100, 'too long', 0 from generate_series(1, 3000) i;
alter domain du_small add constraint small check (value < 10) not valid;
alter domain du_short add constraint short check (length(value) < 3) not valid;
update du set v = 1;
update du set v = 2 where id = 1;
update du set n = n + 1 where id = 1;
update du set s = 'longer' where id = 1;
update du set n = 5 where id = 1;
insert into du values (2, 1, 'a', 3) on conflict (id) do update set v = excluded.v;
merge into du using (values (3)) m (id) on du.id = m.id when matched then update set v = 4;
select * from du where id < 4 order by id;
drop table du;
drop domain du_small, du_short;
