-- has_table_privilege() tells which system tables a role can read.
create role cr_plain;
set role cr_plain;
do $$
declare t regclass; is_read bool;
begin
    for t in select oid from pg_class where relnamespace = 'pg_catalog'::regnamespace and relkind in ('r', 'v') loop
        begin
            execute format('select count(*) from %s', t);
            is_read = true;
        exception when insufficient_privilege then
            is_read = false;
        end;
        assert is_read or not has_table_privilege(t, 'select'), t;
    end loop;
end $$;
select has_table_privilege('pg_authid', 'select'), has_column_privilege('pg_shadow', 'passwd', 'select'),
       has_any_column_privilege('pg_hba_file_rules', 'select'), has_table_privilege('pg_roles', 'select');
reset role;
select has_table_privilege('pg_authid', 'select'), has_table_privilege('cr_plain', 'pg_authid', 'select');
drop role cr_plain;
