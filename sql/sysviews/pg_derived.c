/* The tables and views of pg_catalog that follow from others. */
#include "sql/sysviews/pg_derived.h"

/* clang-format off */

/* Roles that exist from the start cannot be dropped, so nothing is recorded about them. Indexes,
 * and the types of arrays and rows, have the owner of what they belong to. */
#define SHDEPEND(C) \
    C(dbid, OID, "CASE WHEN d.classid = 1262 THEN 0 ELSE (SELECT oid FROM pg_catalog.pg_database" \
                 " WHERE datname = current_database()) END") \
    C(classid, OID, NULL) C(objid, OID, NULL) C(objsubid, INT4, NULL) C(refclassid, OID, "1260") \
    C(refobjid, OID, NULL) C(deptype, CHAR, NULL)
DERIVED(shdepend, SHDEPEND,
    "FROM (SELECT DISTINCT o.classid, o.objid, o.objsubid, r.refobjid, r.deptype FROM ("
    " SELECT 1259, oid, 0, relowner, relacl FROM pg_catalog.pg_class"
    "  WHERE relkind NOT IN ('i', 'I', 'c') AND oid >= 16384"
    " UNION ALL SELECT 1259, c.oid, a.attnum, c.relowner, a.attacl FROM pg_catalog.pg_attribute a"
    "  JOIN pg_catalog.pg_class c ON c.oid = a.attrelid WHERE a.attacl IS NOT NULL"
    " UNION ALL SELECT 1247, t.oid, 0, t.typowner, t.typacl FROM pg_catalog.pg_type t"
    "  LEFT JOIN pg_catalog.pg_class c ON c.oid = t.typrelid"
    "  WHERE t.oid >= 16384 AND (t.typtype IN ('d', 'e') OR c.relkind = 'c')"
    " UNION ALL SELECT 1255, oid, 0, proowner, proacl FROM pg_catalog.pg_proc WHERE oid >= 16384"
    " UNION ALL SELECT 2615, oid, 0, nspowner, nspacl FROM pg_catalog.pg_namespace"
    " UNION ALL SELECT 1262, oid, 0, datdba, datacl FROM pg_catalog.pg_database"
    " UNION ALL SELECT 826, oid, 0, defaclrole, defaclacl FROM pg_catalog.pg_default_acl"
    " UNION ALL SELECT 3079, oid, 0, extowner, NULL FROM pg_catalog.pg_extension"
    " UNION ALL SELECT 3456, oid, 0, collowner, NULL FROM pg_catalog.pg_collation"
    " UNION ALL SELECT 6104, oid, 0, pubowner, NULL FROM pg_catalog.pg_publication"
    ") o (classid, objid, objsubid, owner, acl),"
    " LATERAL (SELECT o.owner, 'o' WHERE o.objsubid = 0"
    "  UNION ALL SELECT unnest(ARRAY[grantee, grantor]), 'a' FROM aclexplode(o.acl)"
    ") r (refobjid, deptype) WHERE r.deptype = 'o' OR r.refobjid <> o.owner"
    " UNION ALL SELECT 3256, oid, 0, unnest(polroles), 'r' FROM pg_catalog.pg_policy"
    ") d WHERE d.refobjid >= 16384");

#define SECLABEL(C) \
    C(objoid, OID, NULL) C(classoid, OID, NULL) C(objsubid, INT4, NULL) C(provider, TEXT, NULL) \
    C(label, TEXT, NULL)
DERIVED(seclabel, SECLABEL, "FROM pg_catalog.pg_seclabels");

/* A family has the comparisons of the types of its classes. A hash family has only equality. */
#define AMOP(C) \
    C(oid, OID, "10000 + row_number() OVER (ORDER BY f.oid, o.oid)") C(amopfamily, OID, "f.oid") \
    C(amoplefttype, OID, "o.oprleft") C(amoprighttype, OID, "o.oprright") \
    C(amopstrategy, INT2, "CASE f.opfmethod WHEN 405 THEN 1 ELSE s.strategy END") \
    C(amoppurpose, CHAR, "'s'") C(amopopr, OID, "o.oid") C(amopmethod, OID, "f.opfmethod") \
    C(amopsortfamily, OID, "0")
DERIVED(amop, AMOP,
    "FROM pg_catalog.pg_opfamily f"
    " JOIN (SELECT DISTINCT opcfamily, opcintype FROM pg_catalog.pg_opclass) c"
    " ON c.opcfamily = f.oid"
    " JOIN pg_catalog.pg_operator o ON o.oprright = o.oprleft AND o.oprleft = c.opcintype"
    " JOIN unnest(ARRAY['<', '<=', '=', '>=', '>']) WITH ORDINALITY s (sign, strategy)"
    "  ON s.sign = o.oprname::text"
    " WHERE f.opfmethod = 403 OR (f.opfmethod = 405 AND s.sign = '=')");

#define GSSAPI(C) \
    C(pid, INT4, NULL) C(gss_authenticated, BOOL, "false") C(principal, TEXT, "NULL") \
    C(encrypted, BOOL, "false")
DERIVED(stat_gssapi, GSSAPI, "FROM pg_catalog.pg_stat_activity");

/* A session knows only of its own connection whether it is encrypted. */
#define SSL(C) \
    C(pid, INT4, NULL) \
    C(ssl, BOOL, "CASE pid WHEN pg_backend_pid() THEN current_setting('connection ssl') END") \
    C(version, TEXT, "NULL") C(cipher, TEXT, "NULL") C(bits, INT4, "NULL") \
    C(client_dn, TEXT, "NULL") C(client_serial, NUMERIC, "NULL") C(issuer_dn, TEXT, "NULL")
DERIVED(stat_ssl, SSL, "FROM pg_catalog.pg_stat_activity");

/* What Meridian does not count is NULL. */
#define UNCOUNTED(C, name) C(name, INT8, "NULL")

#define SLOTS(C) \
    C(slot_name, TEXT, NULL) UNCOUNTED(C, spill_txns) UNCOUNTED(C, spill_count) \
    UNCOUNTED(C, spill_bytes) UNCOUNTED(C, stream_txns) UNCOUNTED(C, stream_count) \
    UNCOUNTED(C, stream_bytes) UNCOUNTED(C, total_txns) UNCOUNTED(C, total_bytes) \
    C(stats_reset, TIMESTAMPTZ, "NULL")
DERIVED(stat_replication_slots, SLOTS, "FROM pg_catalog.pg_replication_slots");

#define WAL(C) \
    UNCOUNTED(C, wal_records) UNCOUNTED(C, wal_fpi) C(wal_bytes, NUMERIC, "NULL") \
    UNCOUNTED(C, wal_buffers_full) UNCOUNTED(C, wal_write) UNCOUNTED(C, wal_sync) \
    C(wal_write_time, FLOAT8, "NULL") C(wal_sync_time, FLOAT8, "NULL") \
    C(stats_reset, TIMESTAMPTZ, "pg_postmaster_start_time()")
DERIVED(stat_wal, WAL, "");

#define PREFETCH(C) \
    C(stats_reset, TIMESTAMPTZ, "pg_postmaster_start_time()") UNCOUNTED(C, prefetch) \
    UNCOUNTED(C, hit) UNCOUNTED(C, skip_init) UNCOUNTED(C, skip_new) UNCOUNTED(C, skip_fpw) \
    UNCOUNTED(C, skip_rep) C(wal_distance, INT4, "NULL") C(block_distance, INT4, "NULL") \
    C(io_depth, INT4, "NULL")
DERIVED(stat_recovery_prefetch, PREFETCH, "");

#define RELATION(C) \
    C(relid, OID, "c.oid") C(schemaname, NAME, "n.nspname") C(relname, NAME, "c.relname")
#define RELATIONS(kinds) \
    "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace" \
    " WHERE c.oid >= 16384 AND c.relkind IN (" kinds ")"

#define XACT_TABLES(C) \
    RELATION(C) UNCOUNTED(C, seq_scan) UNCOUNTED(C, seq_tup_read) UNCOUNTED(C, idx_scan) \
    UNCOUNTED(C, idx_tup_fetch) UNCOUNTED(C, n_tup_ins) UNCOUNTED(C, n_tup_upd) \
    UNCOUNTED(C, n_tup_del) UNCOUNTED(C, n_tup_hot_upd)
DERIVED(xact_tables, XACT_TABLES, RELATIONS("'r', 'm', 'p'"));

#define SEQUENCE_IO(C) RELATION(C) UNCOUNTED(C, blks_read) UNCOUNTED(C, blks_hit)
DERIVED(sequence_io, SEQUENCE_IO, RELATIONS("'S'"));

/* clang-format on */

#define TABLE(number, name)      DERIVED_ENTRY(number, 'r', "pg_catalog", "pg_" #name, name)
#define VIEW(number, name, view) DERIVED_ENTRY(number, 'v', "pg_catalog", "pg_" #name, view)
#define EMPTY(number, name, view) \
    PG_ENTRY_IN(number, 'v', "pg_catalog", "pg_" #name, view##_columns, pg_fill_nothing, 0)

static const struct pg_table tables[] = {
    TABLE(1214, shdepend),
    TABLE(3596, seclabel),
    TABLE(2602, amop),
    VIEW(12910, stat_gssapi, stat_gssapi),
    VIEW(12911, stat_ssl, stat_ssl),
    VIEW(12912, stat_replication_slots, stat_replication_slots),
    VIEW(12913, stat_wal, stat_wal),
    VIEW(12914, stat_recovery_prefetch, stat_recovery_prefetch),
    VIEW(12915, stat_xact_all_tables, xact_tables),
    VIEW(12916, stat_xact_user_tables, xact_tables),
    EMPTY(12917, stat_xact_sys_tables, xact_tables),
    VIEW(12918, statio_all_sequences, sequence_io),
    VIEW(12919, statio_user_sequences, sequence_io),
    EMPTY(12920, statio_sys_sequences, sequence_io),
};
const struct pg_tables pg_derived = {tables, sizeof tables / sizeof tables[0]};
