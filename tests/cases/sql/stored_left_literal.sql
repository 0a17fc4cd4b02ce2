-- A stored literal on the left of BETWEEN or IN means to each comparison what it does in a query.
create type sl_mood as enum ('sad', 'ok');
create table sl_t (starts date, ends timestamp, label text, m sl_mood);
insert into sl_t values ('2020-01-01', '2020-01-05 08:00', '2020-1-5', 'sad');
create view sl_v as select
    '2020-01-05 12:00' between starts and ends as a,
    '2020-01-05 12:00' not between starts and ends as b,
    '2020-01-05 12:00' between symmetric starts and ends as c,
    '2020-01-05 12:00' not between symmetric ends and starts as d,
    '2020-1-5' in (starts, label) as e,
    '2020-1-5' not in (starts, label) as f,
    '2020-1-5' in (starts, '2020-1-5') as g,
    '2020-01-05 08:00' in (date '2020-01-02', date '2020-01-03', ends) as h,
    '2020-1-5' not in (date '2020-01-05', '2020-01-03') as i,
    'ok' in (m, label) as j,
    'sad' between m and m as k
from sl_t;
table sl_v;
alter table sl_t add check ('2020-01-05 12:00' not between starts and ends);
insert into sl_t (starts, ends) values ('2020-01-01', '2020-01-05 13:00');
drop view sl_v;
drop table sl_t;
drop type sl_mood;
