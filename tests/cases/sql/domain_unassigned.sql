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
-- Nor does a trigger, a foreign key's action or a cast of the row check the others.
create function du_touch() returns trigger language plpgsql as $$
begin new.v := new.v + 10; if new.id = 6 then new.n := 50; end if; return new; end $$;
create trigger touch before update on du for each row execute function du_touch();
update du set v = 5 where id = 4;
update du set n = n + 1 where id = 5;
update du set v = 5 where id = 6;
insert into du values (5, 1, 'a', 3) on conflict (id) do update set v = excluded.v;
drop trigger touch on du;
create table du_parent as select generate_series(0, 20) as k;
alter table du_parent add primary key (k);
alter table du add foreign key (v) references du_parent on update cascade;
update du_parent set k = 30 where k = 15;
select row(du.*)::du from du where id between 4 and 6 order by id;
select (s.*)::du from (select * from du where id = 4) s;
select row(id, n + 0, s, v)::du from du where id = 4;
drop table du, du_parent;
drop function du_touch;
drop domain du_small, du_short;
