-- A keyword that cannot name a column can still name a function, as is() does in pgTAP.
create schema kf;
set search_path = kf;
do $$
declare word text; result int;
begin
    for word in select k.word from pg_get_keywords() k where catcode = 'T' and k.word <> 'current_schema' loop
        execute format('create function %s(a int, b int) returns int language sql as ''select a + b''', word);
        execute format('create view v as select %1$s(1, 2) + %1$s(b => 3, a => f) as n from %1$s(4, 5) f where not %1$s(0, 0) = 1', word);
        execute pg_get_viewdef('v') into result;
        assert result = 15, word;
        execute format('do $b$ begin perform %1$s(1, 2); if %1$s(1, 2) <> 3 then raise ''wrong''; end if; end $b$', word);
        execute format('comment on function %s(int, int) is ''sum''', word);
        execute format('grant execute on function %s(int, int) to public', word);
        execute format('alter function %s(int, int) stable', word);
        drop view v;
        execute format('drop function %s(int, int)', word);
    end loop;
end $$;
create function is(int, int) returns boolean language sql as 'select $1 = $2';
create function differs(a int, b int) returns boolean language plpgsql as 'begin return not is(a, b); end';
select is(1, 1), is(1, 2) is false, kf.is(2, 2), differs(1, 2), 'a' like ('a') from (values (1)) a join (values (1)) b on is(1, 1);
select is;
reset search_path;
drop schema kf cascade;
