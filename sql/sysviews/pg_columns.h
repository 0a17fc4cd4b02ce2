/*
 * pg_columns.h - the columns of the tables in pg_catalog and information_schema: PG_CLASS(C) is C(class, oid, OID) C(class, relname, NAME) ..., in their order.
 *
 * Left out are those of types that are not here (pg_lsn, xid but for those that are read). Access lists and trees of expressions are text.
 */
#ifndef MRD_SQL_PG_COLUMNS_H
#define MRD_SQL_PG_COLUMNS_H

#include "sql/sysviews/virtual.h"

/* From such a list: names for the places in a row, and the columns themselves. */
#define PG_PLACE(table, name, T)  pg_##table##_##name,
#define PG_COLUMN(table, name, T) {#name, TYPE_##T},
#define PG_TABLE(table, COLUMNS) \
    enum { COLUMNS(PG_PLACE) };  \
    static const struct virtual_column table##_columns[] = {COLUMNS(PG_COLUMN)}

/* clang-format off */
#define PG_CLASS(C)                                                                               \
    C(class, oid, OID) C(class, relname, NAME) C(class, relnamespace, OID) C(class, reltype, OID) \
    C(class, reloftype, OID) C(class, relowner, OID) C(class, relam, OID)                         \
    C(class, relfilenode, OID) C(class, reltablespace, OID) C(class, relpages, INT4)              \
    C(class, reltuples, FLOAT4) C(class, relallvisible, INT4) C(class, reltoastrelid, OID)        \
    C(class, relhasindex, BOOL) C(class, relisshared, BOOL) C(class, relpersistence, CHAR)        \
    C(class, relkind, CHAR) C(class, relnatts, INT2) C(class, relchecks, INT2)                    \
    C(class, relhasrules, BOOL) C(class, relhastriggers, BOOL) C(class, relhassubclass, BOOL)     \
    C(class, relrowsecurity, BOOL) C(class, relforcerowsecurity, BOOL)                            \
    C(class, relispopulated, BOOL) C(class, relreplident, CHAR) C(class, relispartition, BOOL)    \
    C(class, relrewrite, OID) C(class, relfrozenxid, OID) C(class, relminmxid, OID) C(class, relacl, ARRAY_OF(TEXT))                                    \
    C(class, reloptions, ARRAY_OF(TEXT)) C(class, relpartbound, TEXT)

#define PG_NAMESPACE(C)                                                                           \
    C(namespace, oid, OID) C(namespace, nspname, NAME) C(namespace, nspowner, OID)                \
    C(namespace, nspacl, ARRAY_OF(TEXT))

#define PG_ATTRIBUTE(C)                                                                           \
    C(attribute, attrelid, OID) C(attribute, attname, NAME) C(attribute, atttypid, OID)           \
    C(attribute, attstattarget, INT4) C(attribute, attlen, INT2) C(attribute, attnum, INT2)       \
    C(attribute, attndims, INT4) C(attribute, attcacheoff, INT4) C(attribute, atttypmod, INT4)    \
    C(attribute, attbyval, BOOL) C(attribute, attalign, CHAR) C(attribute, attstorage, CHAR)      \
    C(attribute, attcompression, CHAR) C(attribute, attnotnull, BOOL)                             \
    C(attribute, atthasdef, BOOL) C(attribute, atthasmissing, BOOL)                               \
    C(attribute, attidentity, CHAR) C(attribute, attgenerated, CHAR)                              \
    C(attribute, attisdropped, BOOL) C(attribute, attislocal, BOOL)                               \
    C(attribute, attinhcount, INT4) C(attribute, attcollation, OID)                               \
    C(attribute, attacl, ARRAY_OF(TEXT)) C(attribute, attoptions, ARRAY_OF(TEXT))                 \
    C(attribute, attfdwoptions, ARRAY_OF(TEXT)) C(attribute, attmissingval, TEXT)

#define PG_ATTRDEF(C)                                                                             \
    C(attrdef, oid, OID) C(attrdef, adrelid, OID) C(attrdef, adnum, INT2) C(attrdef, adbin, TEXT)

#define PG_INDEX(C)                                                                               \
    C(index, indexrelid, OID) C(index, indrelid, OID) C(index, indnatts, INT2)                    \
    C(index, indnkeyatts, INT2) C(index, indisunique, BOOL) C(index, indnullsnotdistinct, BOOL)   \
    C(index, indisprimary, BOOL) C(index, indisexclusion, BOOL) C(index, indimmediate, BOOL)      \
    C(index, indisclustered, BOOL) C(index, indisvalid, BOOL) C(index, indcheckxmin, BOOL)        \
    C(index, indisready, BOOL) C(index, indislive, BOOL) C(index, indisreplident, BOOL)           \
    C(index, indkey, INT2VECTOR) C(index, indcollation, OIDVECTOR) C(index, indclass, OIDVECTOR)  \
    C(index, indoption, INT2VECTOR) C(index, indexprs, TEXT) C(index, indpred, TEXT)

#define PG_CONSTRAINT(C)                                                                          \
    C(constraint, oid, OID) C(constraint, conname, NAME) C(constraint, connamespace, OID)         \
    C(constraint, contype, CHAR) C(constraint, condeferrable, BOOL)                               \
    C(constraint, condeferred, BOOL) C(constraint, convalidated, BOOL)                            \
    C(constraint, conrelid, OID) C(constraint, contypid, OID) C(constraint, conindid, OID)        \
    C(constraint, conparentid, OID) C(constraint, confrelid, OID)                                 \
    C(constraint, confupdtype, CHAR) C(constraint, confdeltype, CHAR)                             \
    C(constraint, confmatchtype, CHAR) C(constraint, conislocal, BOOL)                            \
    C(constraint, coninhcount, INT4) C(constraint, connoinherit, BOOL)                            \
    C(constraint, conkey, ARRAY_OF(INT2)) C(constraint, confkey, ARRAY_OF(INT2))                  \
    C(constraint, conpfeqop, ARRAY_OF(OID)) C(constraint, conppeqop, ARRAY_OF(OID))               \
    C(constraint, conffeqop, ARRAY_OF(OID)) C(constraint, confdelsetcols, ARRAY_OF(INT2))         \
    C(constraint, conexclop, ARRAY_OF(OID)) C(constraint, conbin, TEXT)

#define PG_TYPE(C)                                                                                \
    C(type, oid, OID) C(type, typname, NAME) C(type, typnamespace, OID) C(type, typowner, OID)    \
    C(type, typlen, INT2) C(type, typbyval, BOOL) C(type, typtype, CHAR)                          \
    C(type, typcategory, CHAR) C(type, typispreferred, BOOL) C(type, typisdefined, BOOL)          \
    C(type, typdelim, CHAR) C(type, typrelid, OID) C(type, typsubscript, REGPROC)                 \
    C(type, typelem, OID) C(type, typarray, OID) C(type, typinput, REGPROC)                       \
    C(type, typoutput, REGPROC) C(type, typreceive, REGPROC) C(type, typsend, REGPROC)            \
    C(type, typmodin, REGPROC) C(type, typmodout, REGPROC) C(type, typanalyze, REGPROC)           \
    C(type, typalign, CHAR) C(type, typstorage, CHAR) C(type, typnotnull, BOOL)                   \
    C(type, typbasetype, OID) C(type, typtypmod, INT4) C(type, typndims, INT4)                    \
    C(type, typcollation, OID) C(type, typdefaultbin, TEXT) C(type, typdefault, TEXT)             \
    C(type, typacl, ARRAY_OF(TEXT))

#define PG_AM(C)                                                                                  \
    C(am, oid, OID) C(am, amname, NAME) C(am, amhandler, REGPROC) C(am, amtype, CHAR)

#define PG_DATABASE(C)                                                                            \
    C(database, oid, OID) C(database, datname, NAME) C(database, datdba, OID)                     \
    C(database, encoding, INT4) C(database, datlocprovider, CHAR)                                 \
    C(database, datistemplate, BOOL) C(database, datallowconn, BOOL)                              \
    C(database, datconnlimit, INT4) C(database, dattablespace, OID) C(database, datcollate, TEXT) \
    C(database, datctype, TEXT) C(database, daticulocale, TEXT) C(database, datcollversion, TEXT) \
    C(database, datfrozenxid, OID) C(database, datminmxid, OID) C(database, datacl, ARRAY_OF(TEXT))

#define PG_ROLES(C)                                                                               \
    C(roles, rolname, NAME) C(roles, rolsuper, BOOL) C(roles, rolinherit, BOOL)                   \
    C(roles, rolcreaterole, BOOL) C(roles, rolcreatedb, BOOL) C(roles, rolcanlogin, BOOL)         \
    C(roles, rolreplication, BOOL) C(roles, rolconnlimit, INT4) C(roles, rolpassword, TEXT)       \
    C(roles, rolvaliduntil, TIMESTAMPTZ) C(roles, rolbypassrls, BOOL)                             \
    C(roles, rolconfig, ARRAY_OF(TEXT)) C(roles, oid, OID)

#define PG_AUTHID(C)                                                                              \
    C(authid, oid, OID) C(authid, rolname, NAME) C(authid, rolsuper, BOOL)                        \
    C(authid, rolinherit, BOOL) C(authid, rolcreaterole, BOOL) C(authid, rolcreatedb, BOOL)       \
    C(authid, rolcanlogin, BOOL) C(authid, rolreplication, BOOL) C(authid, rolbypassrls, BOOL)    \
    C(authid, rolconnlimit, INT4) C(authid, rolpassword, TEXT)                                    \
    C(authid, rolvaliduntil, TIMESTAMPTZ)

#define PG_GROUP(C)                                                                               \
    C(group, groname, NAME) C(group, grosysid, OID) C(group, grolist, ARRAY_OF(OID))

#define PG_AUTH_MEMBERS(C)                                                                        \
    C(auth_members, roleid, OID) C(auth_members, member, OID) C(auth_members, grantor, OID)       \
    C(auth_members, admin_option, BOOL)

#define PG_COLLATION(C)                                                                           \
    C(collation, oid, OID) C(collation, collname, NAME) C(collation, collnamespace, OID)          \
    C(collation, collowner, OID) C(collation, collprovider, CHAR)                                 \
    C(collation, collisdeterministic, BOOL) C(collation, collencoding, INT4)                      \
    C(collation, collcollate, TEXT) C(collation, collctype, TEXT)                                 \
    C(collation, colliculocale, TEXT) C(collation, collversion, TEXT)

#define PG_SEQUENCE(C)                                                                            \
    C(sequence, seqrelid, OID) C(sequence, seqtypid, OID) C(sequence, seqstart, INT8)             \
    C(sequence, seqincrement, INT8) C(sequence, seqmax, INT8) C(sequence, seqmin, INT8)           \
    C(sequence, seqcache, INT8) C(sequence, seqcycle, BOOL)

#define PG_DEPEND(C)                                                                              \
    C(depend, classid, OID) C(depend, objid, OID) C(depend, objsubid, INT4)                       \
    C(depend, refclassid, OID) C(depend, refobjid, OID) C(depend, refobjsubid, INT4)              \
    C(depend, deptype, CHAR)

#define PG_PROC(C)                                                                                \
    C(proc, oid, OID) C(proc, proname, NAME) C(proc, pronamespace, OID) C(proc, proowner, OID)    \
    C(proc, prolang, OID) C(proc, procost, FLOAT4) C(proc, prorows, FLOAT4)                       \
    C(proc, provariadic, OID) C(proc, prosupport, REGPROC) C(proc, prokind, CHAR)                 \
    C(proc, prosecdef, BOOL) C(proc, proleakproof, BOOL) C(proc, proisstrict, BOOL)               \
    C(proc, proretset, BOOL) C(proc, provolatile, CHAR) C(proc, proparallel, CHAR)                \
    C(proc, pronargs, INT2) C(proc, pronargdefaults, INT2) C(proc, prorettype, OID)               \
    C(proc, proargtypes, OIDVECTOR) C(proc, proallargtypes, ARRAY_OF(OID))                        \
    C(proc, proargmodes, ARRAY_OF(CHAR)) C(proc, proargnames, ARRAY_OF(TEXT))                     \
    C(proc, proargdefaults, TEXT) C(proc, protrftypes, ARRAY_OF(OID)) C(proc, prosrc, TEXT)       \
    C(proc, probin, TEXT) C(proc, prosqlbody, TEXT) C(proc, proconfig, ARRAY_OF(TEXT))            \
    C(proc, proacl, ARRAY_OF(TEXT))

#define PG_DESCRIPTION(C)                                                                         \
    C(description, objoid, OID) C(description, classoid, OID) C(description, objsubid, INT4)      \
    C(description, description, TEXT)

#define PG_TABLESPACE(C)                                                                          \
    C(tablespace, oid, OID) C(tablespace, spcname, NAME) C(tablespace, spcowner, OID)             \
    C(tablespace, spcacl, ARRAY_OF(TEXT)) C(tablespace, spcoptions, ARRAY_OF(TEXT))

#define PG_LANGUAGE(C)                                                                            \
    C(language, oid, OID) C(language, lanname, NAME) C(language, lanowner, OID)                   \
    C(language, lanispl, BOOL) C(language, lanpltrusted, BOOL) C(language, lanplcallfoid, OID)    \
    C(language, laninline, OID) C(language, lanvalidator, OID)                                    \
    C(language, lanacl, ARRAY_OF(TEXT))

#define PG_TABLES(C)                                                                              \
    C(tables, schemaname, NAME) C(tables, tablename, NAME) C(tables, tableowner, NAME)            \
    C(tables, tablespace, NAME) C(tables, hasindexes, BOOL) C(tables, hasrules, BOOL)             \
    C(tables, hastriggers, BOOL) C(tables, rowsecurity, BOOL)

#define PG_VIEWS(C)                                                                               \
    C(views, schemaname, NAME) C(views, viewname, NAME) C(views, viewowner, NAME)                 \
    C(views, definition, TEXT)

#define PG_INDEXES(C)                                                                             \
    C(indexes, schemaname, NAME) C(indexes, tablename, NAME) C(indexes, indexname, NAME)          \
    C(indexes, tablespace, NAME) C(indexes, indexdef, TEXT)

#define PG_STATS(C)                                                                               \
    C(stats, schemaname, NAME) C(stats, tablename, NAME) C(stats, attname, NAME)                  \
    C(stats, inherited, BOOL) C(stats, null_frac, FLOAT4) C(stats, avg_width, INT4)               \
    C(stats, n_distinct, FLOAT4) C(stats, most_common_vals, TEXT)                                 \
    C(stats, most_common_freqs, ARRAY_OF(FLOAT4)) C(stats, histogram_bounds, TEXT)                \
    C(stats, correlation, FLOAT4) C(stats, most_common_elems, TEXT)                               \
    C(stats, most_common_elem_freqs, ARRAY_OF(FLOAT4))                                            \
    C(stats, elem_count_histogram, ARRAY_OF(FLOAT4))

#define PG_SEQUENCES(C)                                                                           \
    C(sequences, schemaname, NAME) C(sequences, sequencename, NAME)                               \
    C(sequences, sequenceowner, NAME) C(sequences, data_type, REGTYPE)                            \
    C(sequences, start_value, INT8) C(sequences, min_value, INT8) C(sequences, max_value, INT8)   \
    C(sequences, increment_by, INT8) C(sequences, cycle, BOOL) C(sequences, cache_size, INT8)     \
    C(sequences, last_value, INT8)

#define PG_SETTINGS(C)                                                                            \
    C(settings, name, TEXT) C(settings, setting, TEXT) C(settings, unit, TEXT)                    \
    C(settings, category, TEXT) C(settings, short_desc, TEXT) C(settings, extra_desc, TEXT)       \
    C(settings, context, TEXT) C(settings, vartype, TEXT) C(settings, source, TEXT)               \
    C(settings, min_val, TEXT) C(settings, max_val, TEXT) C(settings, enumvals, ARRAY_OF(TEXT))   \
    C(settings, boot_val, TEXT) C(settings, reset_val, TEXT) C(settings, sourcefile, TEXT)        \
    C(settings, sourceline, INT4) C(settings, pending_restart, BOOL)

#define PG_CURSORS(C)                                                                             \
    C(cursors, name, TEXT) C(cursors, statement, TEXT) C(cursors, is_holdable, BOOL)              \
    C(cursors, is_binary, BOOL) C(cursors, is_scrollable, BOOL)                                   \
    C(cursors, creation_time, TIMESTAMPTZ)

#define PG_PREPARED_STATEMENTS(C)                                                                 \
    C(prepared_statements, name, TEXT) C(prepared_statements, statement, TEXT)                    \
    C(prepared_statements, prepare_time, TIMESTAMPTZ)                                             \
    C(prepared_statements, parameter_types, ARRAY_OF(REGTYPE))                                    \
    C(prepared_statements, from_sql, BOOL) C(prepared_statements, generic_plans, INT8)            \
    C(prepared_statements, custom_plans, INT8)

#define PG_STAT_ACTIVITY(C)                                                                       \
    C(stat_activity, datid, OID) C(stat_activity, datname, NAME) C(stat_activity, pid, INT4)      \
    C(stat_activity, leader_pid, INT4) C(stat_activity, usesysid, OID)                            \
    C(stat_activity, usename, NAME) C(stat_activity, application_name, TEXT)                      \
    C(stat_activity, client_addr, TEXT) C(stat_activity, client_hostname, TEXT)                   \
    C(stat_activity, client_port, INT4) C(stat_activity, backend_start, TIMESTAMPTZ)              \
    C(stat_activity, xact_start, TIMESTAMPTZ) C(stat_activity, query_start, TIMESTAMPTZ)          \
    C(stat_activity, state_change, TIMESTAMPTZ) C(stat_activity, wait_event_type, TEXT)           \
    C(stat_activity, wait_event, TEXT) C(stat_activity, state, TEXT)                              \
    C(stat_activity, backend_xid, OID) C(stat_activity, backend_xmin, OID)                        \
    C(stat_activity, query_id, INT8) C(stat_activity, query, TEXT)                                \
    C(stat_activity, backend_type, TEXT)

#define PG_LOCKS(C)                                                                               \
    C(locks, locktype, TEXT) C(locks, database, OID) C(locks, relation, OID) C(locks, page, INT4) \
    C(locks, tuple, INT2) C(locks, virtualxid, TEXT) C(locks, transactionid, OID)                 \
    C(locks, classid, OID) C(locks, objid, OID) C(locks, objsubid, INT2)                          \
    C(locks, virtualtransaction, TEXT) C(locks, pid, INT4) C(locks, mode, TEXT)                   \
    C(locks, granted, BOOL) C(locks, fastpath, BOOL) C(locks, waitstart, TIMESTAMPTZ)

#define PG_USER(C)                                                                                \
    C(user, usename, NAME) C(user, usesysid, OID) C(user, usecreatedb, BOOL)                      \
    C(user, usesuper, BOOL) C(user, userepl, BOOL) C(user, usebypassrls, BOOL)                    \
    C(user, passwd, TEXT) C(user, valuntil, TIMESTAMPTZ) C(user, useconfig, ARRAY_OF(TEXT))

#define PG_ENUM(C)                                                                                \
    C(enum, oid, OID) C(enum, enumtypid, OID) C(enum, enumsortorder, FLOAT4)                      \
    C(enum, enumlabel, NAME)

#define PG_RANGE(C)                                                                               \
    C(range, rngtypid, OID) C(range, rngsubtype, OID) C(range, rngmultitypid, OID)                \
    C(range, rngcollation, OID) C(range, rngsubopc, OID) C(range, rngcanonical, REGPROC)          \
    C(range, rngsubdiff, REGPROC)

#define PG_POLICY(C)                                                                              \
    C(policy, oid, OID) C(policy, polname, NAME) C(policy, polrelid, OID) C(policy, polcmd, CHAR) \
    C(policy, polpermissive, BOOL) C(policy, polroles, ARRAY_OF(OID)) C(policy, polqual, TEXT)    \
    C(policy, polwithcheck, TEXT)

#define PG_STATISTIC_EXT(C)                                                                       \
    C(statistic_ext, oid, OID) C(statistic_ext, stxrelid, OID) C(statistic_ext, stxname, NAME)    \
    C(statistic_ext, stxnamespace, OID) C(statistic_ext, stxowner, OID)                           \
    C(statistic_ext, stxstattarget, INT4) C(statistic_ext, stxkeys, INT2VECTOR)                   \
    C(statistic_ext, stxkind, ARRAY_OF(CHAR)) C(statistic_ext, stxexprs, TEXT)

#define PG_PUBLICATION(C)                                                                         \
    C(publication, oid, OID) C(publication, pubname, NAME) C(publication, pubowner, OID)          \
    C(publication, puballtables, BOOL) C(publication, pubinsert, BOOL)                            \
    C(publication, pubupdate, BOOL) C(publication, pubdelete, BOOL)                               \
    C(publication, pubtruncate, BOOL) C(publication, pubviaroot, BOOL)

#define PG_PUBLICATION_REL(C)                                                                     \
    C(publication_rel, oid, OID) C(publication_rel, prpubid, OID)                                 \
    C(publication_rel, prrelid, OID) C(publication_rel, prqual, TEXT)                             \
    C(publication_rel, prattrs, INT2VECTOR)

#define PG_PUBLICATION_NAMESPACE(C)                                                               \
    C(publication_namespace, oid, OID) C(publication_namespace, pnpubid, OID)                     \
    C(publication_namespace, pnnspid, OID)

#define PG_TRIGGER(C)                                                                             \
    C(trigger, oid, OID) C(trigger, tgrelid, OID) C(trigger, tgparentid, OID)                     \
    C(trigger, tgname, NAME) C(trigger, tgfoid, OID) C(trigger, tgtype, INT2)                     \
    C(trigger, tgenabled, CHAR) C(trigger, tgisinternal, BOOL) C(trigger, tgconstrrelid, OID)     \
    C(trigger, tgconstrindid, OID) C(trigger, tgconstraint, OID) C(trigger, tgdeferrable, BOOL)   \
    C(trigger, tginitdeferred, BOOL) C(trigger, tgnargs, INT2) C(trigger, tgattr, INT2VECTOR)     \
    C(trigger, tgargs, BYTEA) C(trigger, tgqual, TEXT) C(trigger, tgoldtable, NAME)               \
    C(trigger, tgnewtable, NAME)

#define PG_INHERITS(C)                                                                            \
    C(inherits, inhrelid, OID) C(inherits, inhparent, OID) C(inherits, inhseqno, INT4)            \
    C(inherits, inhdetachpending, BOOL)

#define PG_PARTITIONED_TABLE(C)                                                                   \
    C(partitioned_table, partrelid, OID) C(partitioned_table, partstrat, CHAR)                    \
    C(partitioned_table, partnatts, INT2) C(partitioned_table, partdefid, OID)                    \
    C(partitioned_table, partattrs, INT2VECTOR) C(partitioned_table, partclass, OIDVECTOR)        \
    C(partitioned_table, partcollation, OIDVECTOR) C(partitioned_table, partexprs, TEXT)

#define PG_EXTENSION(C)                                                                           \
    C(extension, oid, OID) C(extension, extname, NAME) C(extension, extowner, OID)                \
    C(extension, extnamespace, OID) C(extension, extrelocatable, BOOL)                            \
    C(extension, extversion, TEXT) C(extension, extconfig, ARRAY_OF(OID))                         \
    C(extension, extcondition, ARRAY_OF(TEXT))

#define PG_AVAILABLE_EXTENSIONS(C)                                                                \
    C(available, name, NAME) C(available, default_version, TEXT)                                  \
    C(available, installed_version, TEXT) C(available, comment, TEXT)

#define PG_AVAILABLE_EXTENSION_VERSIONS(C)                                                        \
    C(versions, name, NAME) C(versions, version, TEXT) C(versions, installed, BOOL)               \
    C(versions, superuser, BOOL) C(versions, trusted, BOOL) C(versions, relocatable, BOOL)        \
    C(versions, schema, NAME) C(versions, requires, ARRAY_OF(NAME)) C(versions, comment, TEXT)

#define PG_PREPARED_XACTS(C)                                                                      \
    C(prepared_xacts, transaction, INT8) C(prepared_xacts, gid, TEXT)                             \
    C(prepared_xacts, prepared, TIMESTAMPTZ) C(prepared_xacts, owner, NAME)                       \
    C(prepared_xacts, database, NAME)

#define PG_STAT_USER_FUNCTIONS(C)                                                                 \
    C(user_functions, funcid, OID) C(user_functions, schemaname, NAME)                            \
    C(user_functions, funcname, NAME) C(user_functions, calls, INT8)                              \
    C(user_functions, total_time, FLOAT8) C(user_functions, self_time, FLOAT8)

#define PG_REWRITE(C)                                                                             \
    C(rewrite, oid, OID) C(rewrite, rulename, NAME) C(rewrite, ev_class, OID)                     \
    C(rewrite, ev_type, CHAR) C(rewrite, ev_enabled, CHAR) C(rewrite, is_instead, BOOL)           \
    C(rewrite, ev_qual, TEXT) C(rewrite, ev_action, TEXT)

#define PG_FOREIGN_TABLE(C)                                                                       \
    C(foreign_table, ftrelid, OID) C(foreign_table, ftserver, OID)                                \
    C(foreign_table, ftoptions, ARRAY_OF(TEXT))

#define PG_FOREIGN_SERVER(C)                                                                      \
    C(foreign_server, oid, OID) C(foreign_server, srvname, NAME) C(foreign_server, srvowner, OID) \
    C(foreign_server, srvfdw, OID) C(foreign_server, srvtype, TEXT)                               \
    C(foreign_server, srvversion, TEXT) C(foreign_server, srvacl, ARRAY_OF(TEXT))                 \
    C(foreign_server, srvoptions, ARRAY_OF(TEXT))

#define PG_FOREIGN_DATA_WRAPPER(C)                                                                \
    C(foreign_data_wrapper, oid, OID) C(foreign_data_wrapper, fdwname, NAME)                      \
    C(foreign_data_wrapper, fdwowner, OID) C(foreign_data_wrapper, fdwhandler, OID)               \
    C(foreign_data_wrapper, fdwvalidator, OID) C(foreign_data_wrapper, fdwacl, ARRAY_OF(TEXT))    \
    C(foreign_data_wrapper, fdwoptions, ARRAY_OF(TEXT))

#define PG_SHDESCRIPTION(C)                                                                       \
    C(shdescription, objoid, OID) C(shdescription, classoid, OID)                                 \
    C(shdescription, description, TEXT)

#define PG_OPERATOR(C)                                                                            \
    C(operator, oid, OID) C(operator, oprname, NAME) C(operator, oprnamespace, OID)               \
    C(operator, oprowner, OID) C(operator, oprkind, CHAR) C(operator, oprcanmerge, BOOL)          \
    C(operator, oprcanhash, BOOL) C(operator, oprleft, OID) C(operator, oprright, OID)            \
    C(operator, oprresult, OID) C(operator, oprcom, OID) C(operator, oprnegate, OID)              \
    C(operator, oprcode, REGPROC) C(operator, oprrest, REGPROC) C(operator, oprjoin, REGPROC)

#define PG_POLICIES(C)                                                                            \
    C(policies, schemaname, NAME) C(policies, tablename, NAME) C(policies, policyname, NAME)      \
    C(policies, permissive, TEXT) C(policies, roles, ARRAY_OF(NAME)) C(policies, cmd, TEXT)       \
    C(policies, qual, TEXT) C(policies, with_check, TEXT)

#define PG_RULES(C)                                                                               \
    C(rules, schemaname, NAME) C(rules, tablename, NAME) C(rules, rulename, NAME)                 \
    C(rules, definition, TEXT)

#define PG_OPCLASS(C)                                                                             \
    C(opclass, oid, OID) C(opclass, opcmethod, OID) C(opclass, opcname, NAME)                     \
    C(opclass, opcnamespace, OID) C(opclass, opcowner, OID) C(opclass, opcfamily, OID)            \
    C(opclass, opcintype, OID) C(opclass, opcdefault, BOOL) C(opclass, opckeytype, OID)

#define PG_OPFAMILY(C)                                                                            \
    C(opfamily, oid, OID) C(opfamily, opfmethod, OID) C(opfamily, opfname, NAME)                  \
    C(opfamily, opfnamespace, OID) C(opfamily, opfowner, OID)

#define PG_CAST(C)                                                                                \
    C(cast, oid, OID) C(cast, castsource, OID) C(cast, casttarget, OID) C(cast, castfunc, OID)    \
    C(cast, castcontext, CHAR) C(cast, castmethod, CHAR)

#define PG_CONVERSION(C)                                                                          \
    C(conversion, oid, OID) C(conversion, conname, NAME) C(conversion, connamespace, OID)         \
    C(conversion, conowner, OID) C(conversion, conforencoding, INT4)                              \
    C(conversion, contoencoding, INT4) C(conversion, conproc, REGPROC)                            \
    C(conversion, condefault, BOOL)

#define PG_EVENT_TRIGGER(C)                                                                       \
    C(event_trigger, oid, OID) C(event_trigger, evtname, NAME) C(event_trigger, evtevent, NAME)   \
    C(event_trigger, evtowner, OID) C(event_trigger, evtfoid, OID)                                \
    C(event_trigger, evtenabled, CHAR) C(event_trigger, evttags, ARRAY_OF(TEXT))

#define PG_SUBSCRIPTION(C)                                                                        \
    C(subscription, oid, OID) C(subscription, subdbid, OID) C(subscription, subname, NAME)        \
    C(subscription, subowner, OID) C(subscription, subenabled, BOOL)                              \
    C(subscription, subbinary, BOOL) C(subscription, substream, BOOL)                             \
    C(subscription, subtwophasestate, CHAR) C(subscription, subdisableonerr, BOOL)                \
    C(subscription, subconninfo, TEXT) C(subscription, subslotname, NAME)                         \
    C(subscription, subsynccommit, TEXT) C(subscription, subpublications, ARRAY_OF(TEXT)) C(subscription, subskiplsn, LSN)

#define PG_DEFAULT_ACL(C)                                                                         \
    C(default_acl, oid, OID) C(default_acl, defaclrole, OID) C(default_acl, defaclnamespace, OID) \
    C(default_acl, defaclobjtype, CHAR) C(default_acl, defaclacl, ARRAY_OF(TEXT))

#define PG_DB_ROLE_SETTING(C)                                                                     \
    C(db_role_setting, setdatabase, OID) C(db_role_setting, setrole, OID)                         \
    C(db_role_setting, setconfig, ARRAY_OF(TEXT))

#define PG_USER_MAPPING(C)                                                                        \
    C(user_mapping, oid, OID) C(user_mapping, umuser, OID) C(user_mapping, umserver, OID)         \
    C(user_mapping, umoptions, ARRAY_OF(TEXT))

#define PG_LARGEOBJECT_METADATA(C)                                                                \
    C(largeobject_metadata, oid, OID) C(largeobject_metadata, lomowner, OID)                      \
    C(largeobject_metadata, lomacl, ARRAY_OF(TEXT))

#define PG_MATVIEWS(C)                                                                            \
    C(matviews, schemaname, NAME) C(matviews, matviewname, NAME) C(matviews, matviewowner, NAME)  \
    C(matviews, tablespace, NAME) C(matviews, hasindexes, BOOL) C(matviews, ispopulated, BOOL)    \
    C(matviews, definition, TEXT)

#define PG_INIT_PRIVS(C)                                                                          \
    C(init_privs, objoid, OID) C(init_privs, classoid, OID) C(init_privs, objsubid, INT4)         \
    C(init_privs, privtype, CHAR) C(init_privs, initprivs, ARRAY_OF(TEXT))

#define PG_TS_PARSER(C)                                                                           \
    C(ts_parser, oid, OID) C(ts_parser, prsname, NAME) C(ts_parser, prsnamespace, OID)            \
    C(ts_parser, prsstart, REGPROC) C(ts_parser, prstoken, REGPROC) C(ts_parser, prsend, REGPROC) \
    C(ts_parser, prsheadline, REGPROC) C(ts_parser, prslextype, REGPROC)

#define PG_TS_TEMPLATE(C)                                                                         \
    C(ts_template, oid, OID) C(ts_template, tmplname, NAME) C(ts_template, tmplnamespace, OID)    \
    C(ts_template, tmplinit, REGPROC) C(ts_template, tmpllexize, REGPROC)

#define PG_TS_DICT(C)                                                                             \
    C(ts_dict, oid, OID) C(ts_dict, dictname, NAME) C(ts_dict, dictnamespace, OID)                \
    C(ts_dict, dictowner, OID) C(ts_dict, dicttemplate, OID) C(ts_dict, dictinitoption, TEXT)

#define PG_TS_CONFIG(C)                                                                           \
    C(ts_config, oid, OID) C(ts_config, cfgname, NAME) C(ts_config, cfgnamespace, OID)            \
    C(ts_config, cfgowner, OID) C(ts_config, cfgparser, OID)

#define PG_TS_CONFIG_MAP(C)                                                                       \
    C(ts_config_map, mapcfg, OID) C(ts_config_map, maptokentype, INT4)                            \
    C(ts_config_map, mapseqno, INT4) C(ts_config_map, mapdict, OID)

#define PG_TRANSFORM(C)                                                                           \
    C(transform, oid, OID) C(transform, trftype, OID) C(transform, trflang, OID)                  \
    C(transform, trffromsql, REGPROC) C(transform, trftosql, REGPROC)

#define PG_AMPROC(C)                                                                              \
    C(amproc, oid, OID) C(amproc, amprocfamily, OID) C(amproc, amproclefttype, OID)               \
    C(amproc, amprocrighttype, OID) C(amproc, amprocnum, INT2) C(amproc, amproc, REGPROC)

#define PG_PARAMETER_ACL(C)                                                                   \
    C(parameter_acl, oid, OID) C(parameter_acl, parname, TEXT)                                \
    C(parameter_acl, paracl, ARRAY_OF(TEXT))

#define PG_SHSECLABEL(C)                                                                      \
    C(shseclabel, objoid, OID) C(shseclabel, classoid, OID) C(shseclabel, provider, TEXT)     \
    C(shseclabel, label, TEXT)

#define PG_SECLABELS(C)                                                                           \
    C(seclabels, objoid, OID) C(seclabels, classoid, OID) C(seclabels, objsubid, INT4)            \
    C(seclabels, objtype, TEXT) C(seclabels, objnamespace, OID) C(seclabels, objname, TEXT)       \
    C(seclabels, provider, TEXT) C(seclabels, label, TEXT)

#define PG_USER_MAPPINGS(C)                                                                       \
    C(user_mappings, umid, OID) C(user_mappings, srvid, OID) C(user_mappings, srvname, NAME)      \
    C(user_mappings, umuser, OID) C(user_mappings, usename, NAME)                                 \
    C(user_mappings, umoptions, ARRAY_OF(TEXT))

#define PG_AGGREGATE(C)                                                                           \
    C(aggregate, aggfnoid, REGPROC) C(aggregate, aggkind, CHAR)                                   \
    C(aggregate, aggnumdirectargs, INT2) C(aggregate, aggtransfn, REGPROC)                        \
    C(aggregate, aggfinalfn, REGPROC) C(aggregate, aggcombinefn, REGPROC)                         \
    C(aggregate, aggserialfn, REGPROC) C(aggregate, aggdeserialfn, REGPROC)                       \
    C(aggregate, aggmtransfn, REGPROC) C(aggregate, aggminvtransfn, REGPROC)                      \
    C(aggregate, aggmfinalfn, REGPROC) C(aggregate, aggfinalextra, BOOL)                          \
    C(aggregate, aggmfinalextra, BOOL) C(aggregate, aggfinalmodify, CHAR)                         \
    C(aggregate, aggmfinalmodify, CHAR) C(aggregate, aggsortop, OID)                              \
    C(aggregate, aggtranstype, OID) C(aggregate, aggtransspace, INT4)                             \
    C(aggregate, aggmtranstype, OID) C(aggregate, aggmtransspace, INT4)                           \
    C(aggregate, agginitval, TEXT) C(aggregate, aggminitval, TEXT)

#define PG_SUBSCRIPTION_REL(C)                                                                    \
    C(subscription_rel, srsubid, OID) C(subscription_rel, srrelid, OID)                           \
    C(subscription_rel, srsubstate, CHAR) C(subscription_rel, srsublsn, LSN)

#define PG_STAT_ALL_TABLES(C)                                                                     \
    C(stat_all_tables, relid, OID) C(stat_all_tables, schemaname, NAME)                           \
    C(stat_all_tables, relname, NAME) C(stat_all_tables, seq_scan, INT8)                          \
    C(stat_all_tables, seq_tup_read, INT8) C(stat_all_tables, idx_scan, INT8)                     \
    C(stat_all_tables, idx_tup_fetch, INT8) C(stat_all_tables, n_tup_ins, INT8)                   \
    C(stat_all_tables, n_tup_upd, INT8) C(stat_all_tables, n_tup_del, INT8)                       \
    C(stat_all_tables, n_tup_hot_upd, INT8) C(stat_all_tables, n_live_tup, INT8)                  \
    C(stat_all_tables, n_dead_tup, INT8) C(stat_all_tables, n_mod_since_analyze, INT8)            \
    C(stat_all_tables, n_ins_since_vacuum, INT8) C(stat_all_tables, last_vacuum, TIMESTAMPTZ)     \
    C(stat_all_tables, last_autovacuum, TIMESTAMPTZ)                                              \
    C(stat_all_tables, last_analyze, TIMESTAMPTZ)                                                 \
    C(stat_all_tables, last_autoanalyze, TIMESTAMPTZ) C(stat_all_tables, vacuum_count, INT8)      \
    C(stat_all_tables, autovacuum_count, INT8) C(stat_all_tables, analyze_count, INT8)            \
    C(stat_all_tables, autoanalyze_count, INT8)

#define PG_STATIO_ALL_TABLES(C)                                                                   \
    C(statio_all_tables, relid, OID) C(statio_all_tables, schemaname, NAME)                       \
    C(statio_all_tables, relname, NAME) C(statio_all_tables, heap_blks_read, INT8)                \
    C(statio_all_tables, heap_blks_hit, INT8) C(statio_all_tables, idx_blks_read, INT8)           \
    C(statio_all_tables, idx_blks_hit, INT8) C(statio_all_tables, toast_blks_read, INT8)          \
    C(statio_all_tables, toast_blks_hit, INT8) C(statio_all_tables, tidx_blks_read, INT8)         \
    C(statio_all_tables, tidx_blks_hit, INT8)

#define PG_STAT_ALL_INDEXES(C)                                                                    \
    C(stat_all_indexes, relid, OID) C(stat_all_indexes, indexrelid, OID)                          \
    C(stat_all_indexes, schemaname, NAME) C(stat_all_indexes, relname, NAME)                      \
    C(stat_all_indexes, indexrelname, NAME) C(stat_all_indexes, idx_scan, INT8)                   \
    C(stat_all_indexes, idx_tup_read, INT8) C(stat_all_indexes, idx_tup_fetch, INT8)

#define PG_STATIO_ALL_INDEXES(C)                                                                  \
    C(statio_all_indexes, relid, OID) C(statio_all_indexes, indexrelid, OID)                      \
    C(statio_all_indexes, schemaname, NAME) C(statio_all_indexes, relname, NAME)                  \
    C(statio_all_indexes, indexrelname, NAME) C(statio_all_indexes, idx_blks_read, INT8)          \
    C(statio_all_indexes, idx_blks_hit, INT8)

#define PG_STAT_DATABASE(C)                                                                       \
    C(db, datid, OID) C(db, datname, NAME) C(db, numbackends, INT4) C(db, xact_commit, INT8)      \
    C(db, xact_rollback, INT8) C(db, blks_read, INT8) C(db, blks_hit, INT8)                       \
    C(db, tup_returned, INT8) C(db, tup_fetched, INT8) C(db, tup_inserted, INT8)                  \
    C(db, tup_updated, INT8) C(db, tup_deleted, INT8) C(db, conflicts, INT8)                      \
    C(db, temp_files, INT8) C(db, temp_bytes, INT8) C(db, deadlocks, INT8)                        \
    C(db, checksum_failures, INT8) C(db, checksum_last_failure, TIMESTAMPTZ)                      \
    C(db, blk_read_time, FLOAT8) C(db, blk_write_time, FLOAT8) C(db, session_time, FLOAT8)        \
    C(db, active_time, FLOAT8) C(db, idle_in_transaction_time, FLOAT8) C(db, sessions, INT8)      \
    C(db, sessions_abandoned, INT8) C(db, sessions_fatal, INT8) C(db, sessions_killed, INT8)      \
    C(db, stats_reset, TIMESTAMPTZ)

#define PG_STAT_DATABASE_CONFLICTS(C)                                                             \
    C(confl, datid, OID) C(confl, datname, NAME) C(confl, confl_tablespace, INT8)                 \
    C(confl, confl_lock, INT8) C(confl, confl_snapshot, INT8) C(confl, confl_bufferpin, INT8)     \
    C(confl, confl_deadlock, INT8)

/* information_schema */

#define INFO_SCHEMATA(C)                                                                          \
    C(info_schemata, catalog_name, NAME) C(info_schemata, schema_name, NAME)                      \
    C(info_schemata, schema_owner, NAME) C(info_schemata, default_character_set_catalog, NAME)    \
    C(info_schemata, default_character_set_schema, NAME)                                          \
    C(info_schemata, default_character_set_name, NAME) C(info_schemata, sql_path, VARCHAR)

#define INFO_TABLES(C)                                                                            \
    C(info_tables, table_catalog, NAME) C(info_tables, table_schema, NAME)                        \
    C(info_tables, table_name, NAME) C(info_tables, table_type, VARCHAR)                          \
    C(info_tables, self_referencing_column_name, NAME)                                            \
    C(info_tables, reference_generation, VARCHAR) C(info_tables, user_defined_type_catalog, NAME) \
    C(info_tables, user_defined_type_schema, NAME) C(info_tables, user_defined_type_name, NAME)   \
    C(info_tables, is_insertable_into, VARCHAR) C(info_tables, is_typed, VARCHAR)                 \
    C(info_tables, commit_action, VARCHAR)

#define INFO_COLUMNS(C)                                                                           \
    C(info_columns, table_catalog, NAME) C(info_columns, table_schema, NAME)                      \
    C(info_columns, table_name, NAME) C(info_columns, column_name, NAME)                          \
    C(info_columns, ordinal_position, INT4) C(info_columns, column_default, VARCHAR)              \
    C(info_columns, is_nullable, VARCHAR) C(info_columns, data_type, VARCHAR)                     \
    C(info_columns, character_maximum_length, INT4) C(info_columns, character_octet_length, INT4) \
    C(info_columns, numeric_precision, INT4) C(info_columns, numeric_precision_radix, INT4)       \
    C(info_columns, numeric_scale, INT4) C(info_columns, datetime_precision, INT4)                \
    C(info_columns, interval_type, VARCHAR) C(info_columns, interval_precision, INT4)             \
    C(info_columns, character_set_catalog, NAME) C(info_columns, character_set_schema, NAME)      \
    C(info_columns, character_set_name, NAME) C(info_columns, collation_catalog, NAME)            \
    C(info_columns, collation_schema, NAME) C(info_columns, collation_name, NAME)                 \
    C(info_columns, domain_catalog, NAME) C(info_columns, domain_schema, NAME)                    \
    C(info_columns, domain_name, NAME) C(info_columns, udt_catalog, NAME)                         \
    C(info_columns, udt_schema, NAME) C(info_columns, udt_name, NAME)                             \
    C(info_columns, scope_catalog, NAME) C(info_columns, scope_schema, NAME)                      \
    C(info_columns, scope_name, NAME) C(info_columns, maximum_cardinality, INT4)                  \
    C(info_columns, dtd_identifier, NAME) C(info_columns, is_self_referencing, VARCHAR)           \
    C(info_columns, is_identity, VARCHAR) C(info_columns, identity_generation, VARCHAR)           \
    C(info_columns, identity_start, VARCHAR) C(info_columns, identity_increment, VARCHAR)         \
    C(info_columns, identity_maximum, VARCHAR) C(info_columns, identity_minimum, VARCHAR)         \
    C(info_columns, identity_cycle, VARCHAR) C(info_columns, is_generated, VARCHAR)               \
    C(info_columns, generation_expression, VARCHAR) C(info_columns, is_updatable, VARCHAR)

#define INFO_VIEWS(C)                                                                             \
    C(info_views, table_catalog, NAME) C(info_views, table_schema, NAME)                          \
    C(info_views, table_name, NAME) C(info_views, view_definition, VARCHAR)                       \
    C(info_views, check_option, VARCHAR) C(info_views, is_updatable, VARCHAR)                     \
    C(info_views, is_insertable_into, VARCHAR) C(info_views, is_trigger_updatable, VARCHAR)       \
    C(info_views, is_trigger_deletable, VARCHAR)                                                  \
    C(info_views, is_trigger_insertable_into, VARCHAR)

#define INFO_TABLE_PRIVILEGES(C)                                                                  \
    C(info_table_privileges, grantor, NAME) C(info_table_privileges, grantee, NAME)               \
    C(info_table_privileges, table_catalog, NAME) C(info_table_privileges, table_schema, NAME)    \
    C(info_table_privileges, table_name, NAME) C(info_table_privileges, privilege_type, VARCHAR)  \
    C(info_table_privileges, is_grantable, VARCHAR)                                               \
    C(info_table_privileges, with_hierarchy, VARCHAR)

#define INFO_COLUMN_PRIVILEGES(C)                                                                 \
    C(info_column_privileges, grantor, NAME) C(info_column_privileges, grantee, NAME)             \
    C(info_column_privileges, table_catalog, NAME) C(info_column_privileges, table_schema, NAME)  \
    C(info_column_privileges, table_name, NAME) C(info_column_privileges, column_name, NAME)      \
    C(info_column_privileges, privilege_type, VARCHAR)                                            \
    C(info_column_privileges, is_grantable, VARCHAR)

#define INFO_ROUTINES(C)                                                                          \
    C(info_routines, specific_catalog, NAME) C(info_routines, specific_schema, NAME)              \
    C(info_routines, specific_name, NAME) C(info_routines, routine_catalog, NAME)                 \
    C(info_routines, routine_schema, NAME) C(info_routines, routine_name, NAME)                   \
    C(info_routines, routine_type, VARCHAR) C(info_routines, module_catalog, NAME)                \
    C(info_routines, module_schema, NAME) C(info_routines, module_name, NAME)                     \
    C(info_routines, udt_catalog, NAME) C(info_routines, udt_schema, NAME)                        \
    C(info_routines, udt_name, NAME) C(info_routines, data_type, VARCHAR)                         \
    C(info_routines, character_maximum_length, INT4)                                              \
    C(info_routines, character_octet_length, INT4) C(info_routines, character_set_catalog, NAME)  \
    C(info_routines, character_set_schema, NAME) C(info_routines, character_set_name, NAME)       \
    C(info_routines, collation_catalog, NAME) C(info_routines, collation_schema, NAME)            \
    C(info_routines, collation_name, NAME) C(info_routines, numeric_precision, INT4)              \
    C(info_routines, numeric_precision_radix, INT4) C(info_routines, numeric_scale, INT4)         \
    C(info_routines, datetime_precision, INT4) C(info_routines, interval_type, VARCHAR)           \
    C(info_routines, interval_precision, INT4) C(info_routines, type_udt_catalog, NAME)           \
    C(info_routines, type_udt_schema, NAME) C(info_routines, type_udt_name, NAME)                 \
    C(info_routines, scope_catalog, NAME) C(info_routines, scope_schema, NAME)                    \
    C(info_routines, scope_name, NAME) C(info_routines, maximum_cardinality, INT4)                \
    C(info_routines, dtd_identifier, NAME) C(info_routines, routine_body, VARCHAR)                \
    C(info_routines, routine_definition, VARCHAR) C(info_routines, external_name, VARCHAR)        \
    C(info_routines, external_language, VARCHAR) C(info_routines, parameter_style, VARCHAR)       \
    C(info_routines, is_deterministic, VARCHAR) C(info_routines, sql_data_access, VARCHAR)        \
    C(info_routines, is_null_call, VARCHAR) C(info_routines, sql_path, VARCHAR)                   \
    C(info_routines, schema_level_routine, VARCHAR)                                               \
    C(info_routines, max_dynamic_result_sets, INT4)                                               \
    C(info_routines, is_user_defined_cast, VARCHAR)                                               \
    C(info_routines, is_implicitly_invocable, VARCHAR) C(info_routines, security_type, VARCHAR)   \
    C(info_routines, to_sql_specific_catalog, NAME)                                               \
    C(info_routines, to_sql_specific_schema, NAME) C(info_routines, to_sql_specific_name, NAME)   \
    C(info_routines, as_locator, VARCHAR) C(info_routines, created, TIMESTAMPTZ)                  \
    C(info_routines, last_altered, TIMESTAMPTZ) C(info_routines, new_savepoint_level, VARCHAR)    \
    C(info_routines, is_udt_dependent, VARCHAR)                                                   \
    C(info_routines, result_cast_from_data_type, VARCHAR)                                         \
    C(info_routines, result_cast_as_locator, VARCHAR)                                             \
    C(info_routines, result_cast_char_max_length, INT4)                                           \
    C(info_routines, result_cast_char_octet_length, INT4)                                         \
    C(info_routines, result_cast_char_set_catalog, NAME)                                          \
    C(info_routines, result_cast_char_set_schema, NAME)                                           \
    C(info_routines, result_cast_char_set_name, NAME)                                             \
    C(info_routines, result_cast_collation_catalog, NAME)                                         \
    C(info_routines, result_cast_collation_schema, NAME)                                          \
    C(info_routines, result_cast_collation_name, NAME)                                            \
    C(info_routines, result_cast_numeric_precision, INT4)                                         \
    C(info_routines, result_cast_numeric_precision_radix, INT4)                                   \
    C(info_routines, result_cast_numeric_scale, INT4)                                             \
    C(info_routines, result_cast_datetime_precision, INT4)                                        \
    C(info_routines, result_cast_interval_type, VARCHAR)                                          \
    C(info_routines, result_cast_interval_precision, INT4)                                        \
    C(info_routines, result_cast_type_udt_catalog, NAME)                                          \
    C(info_routines, result_cast_type_udt_schema, NAME)                                           \
    C(info_routines, result_cast_type_udt_name, NAME)                                             \
    C(info_routines, result_cast_scope_catalog, NAME)                                             \
    C(info_routines, result_cast_scope_schema, NAME)                                              \
    C(info_routines, result_cast_scope_name, NAME)                                                \
    C(info_routines, result_cast_maximum_cardinality, INT4)                                       \
    C(info_routines, result_cast_dtd_identifier, NAME)

#define INFO_PARAMETERS(C)                                                                        \
    C(info_parameters, specific_catalog, NAME) C(info_parameters, specific_schema, NAME)          \
    C(info_parameters, specific_name, NAME) C(info_parameters, ordinal_position, INT4)            \
    C(info_parameters, parameter_mode, VARCHAR) C(info_parameters, is_result, VARCHAR)            \
    C(info_parameters, as_locator, VARCHAR) C(info_parameters, parameter_name, NAME)              \
    C(info_parameters, data_type, VARCHAR) C(info_parameters, character_maximum_length, INT4)     \
    C(info_parameters, character_octet_length, INT4)                                              \
    C(info_parameters, character_set_catalog, NAME)                                               \
    C(info_parameters, character_set_schema, NAME) C(info_parameters, character_set_name, NAME)   \
    C(info_parameters, collation_catalog, NAME) C(info_parameters, collation_schema, NAME)        \
    C(info_parameters, collation_name, NAME) C(info_parameters, numeric_precision, INT4)          \
    C(info_parameters, numeric_precision_radix, INT4) C(info_parameters, numeric_scale, INT4)     \
    C(info_parameters, datetime_precision, INT4) C(info_parameters, interval_type, VARCHAR)       \
    C(info_parameters, interval_precision, INT4) C(info_parameters, udt_catalog, NAME)            \
    C(info_parameters, udt_schema, NAME) C(info_parameters, udt_name, NAME)                       \
    C(info_parameters, scope_catalog, NAME) C(info_parameters, scope_schema, NAME)                \
    C(info_parameters, scope_name, NAME) C(info_parameters, maximum_cardinality, INT4)            \
    C(info_parameters, dtd_identifier, NAME) C(info_parameters, parameter_default, VARCHAR)

#define INFO_DOMAINS(C)                                                                           \
    C(info_domains, domain_catalog, NAME) C(info_domains, domain_schema, NAME)                    \
    C(info_domains, domain_name, NAME) C(info_domains, data_type, VARCHAR)                        \
    C(info_domains, character_maximum_length, INT4) C(info_domains, character_octet_length, INT4) \
    C(info_domains, character_set_catalog, NAME) C(info_domains, character_set_schema, NAME)      \
    C(info_domains, character_set_name, NAME) C(info_domains, collation_catalog, NAME)            \
    C(info_domains, collation_schema, NAME) C(info_domains, collation_name, NAME)                 \
    C(info_domains, numeric_precision, INT4) C(info_domains, numeric_precision_radix, INT4)       \
    C(info_domains, numeric_scale, INT4) C(info_domains, datetime_precision, INT4)                \
    C(info_domains, interval_type, VARCHAR) C(info_domains, interval_precision, INT4)             \
    C(info_domains, domain_default, VARCHAR) C(info_domains, udt_catalog, NAME)                   \
    C(info_domains, udt_schema, NAME) C(info_domains, udt_name, NAME)                             \
    C(info_domains, scope_catalog, NAME) C(info_domains, scope_schema, NAME)                      \
    C(info_domains, scope_name, NAME) C(info_domains, maximum_cardinality, INT4)                  \
    C(info_domains, dtd_identifier, NAME)

#define INFO_ENABLED_ROLES(C)                                                                     \
    C(info_enabled_roles, role_name, NAME)

#define INFO_VIEW_TABLE_USAGE(C)                                                                  \
    C(info_view_table_usage, view_catalog, NAME) C(info_view_table_usage, view_schema, NAME)      \
    C(info_view_table_usage, view_name, NAME) C(info_view_table_usage, table_catalog, NAME)       \
    C(info_view_table_usage, table_schema, NAME) C(info_view_table_usage, table_name, NAME)

#define INFO_TRIGGERS(C)                                                                          \
    C(info_triggers, trigger_catalog, NAME) C(info_triggers, trigger_schema, NAME)                \
    C(info_triggers, trigger_name, NAME) C(info_triggers, event_manipulation, VARCHAR)            \
    C(info_triggers, event_object_catalog, NAME) C(info_triggers, event_object_schema, NAME)      \
    C(info_triggers, event_object_table, NAME) C(info_triggers, action_order, INT4)               \
    C(info_triggers, action_condition, VARCHAR) C(info_triggers, action_statement, VARCHAR)       \
    C(info_triggers, action_orientation, VARCHAR) C(info_triggers, action_timing, VARCHAR)        \
    C(info_triggers, action_reference_old_table, NAME)                                            \
    C(info_triggers, action_reference_new_table, NAME)                                            \
    C(info_triggers, action_reference_old_row, NAME)                                              \
    C(info_triggers, action_reference_new_row, NAME) C(info_triggers, created, TIMESTAMPTZ)

#define INFO_TABLE_CONSTRAINTS(C)                                                                 \
    C(info_table_constraints, constraint_catalog, NAME)                                           \
    C(info_table_constraints, constraint_schema, NAME)                                            \
    C(info_table_constraints, constraint_name, NAME)                                              \
    C(info_table_constraints, table_catalog, NAME) C(info_table_constraints, table_schema, NAME)  \
    C(info_table_constraints, table_name, NAME)                                                   \
    C(info_table_constraints, constraint_type, VARCHAR)                                           \
    C(info_table_constraints, is_deferrable, VARCHAR)                                             \
    C(info_table_constraints, initially_deferred, VARCHAR)                                        \
    C(info_table_constraints, enforced, VARCHAR)                                                  \
    C(info_table_constraints, nulls_distinct, VARCHAR)

#define INFO_CONSTRAINT_COLUMN_USAGE(C)                                                           \
    C(info_constraint_column_usage, table_catalog, NAME)                                          \
    C(info_constraint_column_usage, table_schema, NAME)                                           \
    C(info_constraint_column_usage, table_name, NAME)                                             \
    C(info_constraint_column_usage, column_name, NAME)                                            \
    C(info_constraint_column_usage, constraint_catalog, NAME)                                     \
    C(info_constraint_column_usage, constraint_schema, NAME)                                      \
    C(info_constraint_column_usage, constraint_name, NAME)

#define INFO_KEY_COLUMN_USAGE(C)                                                                  \
    C(info_key_column_usage, constraint_catalog, NAME)                                            \
    C(info_key_column_usage, constraint_schema, NAME)                                             \
    C(info_key_column_usage, constraint_name, NAME) C(info_key_column_usage, table_catalog, NAME) \
    C(info_key_column_usage, table_schema, NAME) C(info_key_column_usage, table_name, NAME)       \
    C(info_key_column_usage, column_name, NAME) C(info_key_column_usage, ordinal_position, INT4)  \
    C(info_key_column_usage, position_in_unique_constraint, INT4)

#define INFO_REFERENTIAL_CONSTRAINTS(C)                                                           \
    C(info_referential_constraints, constraint_catalog, NAME)                                     \
    C(info_referential_constraints, constraint_schema, NAME)                                      \
    C(info_referential_constraints, constraint_name, NAME)                                        \
    C(info_referential_constraints, unique_constraint_catalog, NAME)                              \
    C(info_referential_constraints, unique_constraint_schema, NAME)                               \
    C(info_referential_constraints, unique_constraint_name, NAME)                                 \
    C(info_referential_constraints, match_option, VARCHAR)                                        \
    C(info_referential_constraints, update_rule, VARCHAR)                                         \
    C(info_referential_constraints, delete_rule, VARCHAR)

#define INFO_CHECK_CONSTRAINTS(C)                                                                 \
    C(info_check_constraints, constraint_catalog, NAME)                                           \
    C(info_check_constraints, constraint_schema, NAME)                                            \
    C(info_check_constraints, constraint_name, NAME)                                              \
    C(info_check_constraints, check_clause, VARCHAR)

#define INFO_SEQUENCES(C)                                                                         \
    C(info_sequences, sequence_catalog, NAME) C(info_sequences, sequence_schema, NAME)            \
    C(info_sequences, sequence_name, NAME) C(info_sequences, data_type, VARCHAR)                  \
    C(info_sequences, numeric_precision, INT4) C(info_sequences, numeric_precision_radix, INT4)   \
    C(info_sequences, numeric_scale, INT4) C(info_sequences, start_value, VARCHAR)                \
    C(info_sequences, minimum_value, VARCHAR) C(info_sequences, maximum_value, VARCHAR)           \
    C(info_sequences, increment, VARCHAR) C(info_sequences, cycle_option, VARCHAR)

/* clang-format on */

#endif
