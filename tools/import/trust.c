#include "tools/import/trust.h"

#include "tools/import/report.h"
#include "tools/import/text.h"

/* The predefined roles act only through their members. */
#define ORDINARY_ROLES \
    "(SELECT oid, rolname FROM pg_roles WHERE NOT rolsuper AND rolname !~ '^pg_')"
#define SUPERUSERS "(SELECT oid FROM pg_roles WHERE rolsuper)"

/* The queries below return descriptions and owners. Each takes the oid of a schema or table. */

#define SCHEMA_CONTROL                                                             \
    "SELECT 'controls schema ' || nspname, unnest(array_append(ARRAY(SELECT r.oid" \
    " FROM " ORDINARY_ROLES                                                        \
    " AS r WHERE has_schema_privilege(r.oid, n.oid, 'CREATE')), nspowner))"        \
    " FROM pg_namespace n WHERE oid = %lld"

#define SCHEMA_OBJECTS                                                                         \
    "SELECT 'owns ' || name, owner FROM (SELECT relname, relowner, relnamespace FROM pg_class" \
    " UNION ALL SELECT proname, proowner, pronamespace FROM pg_proc"                           \
    " UNION ALL SELECT typname, typowner, typnamespace FROM pg_type"                           \
    ") AS x (name, owner, namespace) WHERE namespace = %lld AND name ~ '%s'"

/* The import makes no triggers on its own tables, but default privileges may let other roles. */
#define JOURNAL_TRIGGERS                                                                \
    "SELECT 'can create the trigger of ' || relname, r.oid FROM pg_trigger"             \
    " JOIN pg_class c ON c.oid = tgrelid, " ORDINARY_ROLES " AS r"                      \
    " WHERE relnamespace = %lld AND relname ~ '^meridian_import_' AND NOT tgisinternal" \
    " AND has_table_privilege(r.oid, c.oid, 'TRIGGER')"

#define WITH_PARTITIONS                          \
    "WITH RECURSIVE t (id) AS (SELECT %lld::oid" \
    " UNION ALL SELECT inhrelid FROM pg_inherits JOIN t ON inhparent = id)"

/* Whoever may create a trigger chooses its condition, and the catalog does not name its author. */
#define TABLE_TRIGGERS                                                                        \
    WITH_PARTITIONS                                                                           \
    " SELECT 'can create the trigger of ' || relname, r.oid FROM t"                           \
    " JOIN pg_trigger ON tgrelid = id JOIN pg_class c ON c.oid = id, " ORDINARY_ROLES " AS r" \
    " WHERE NOT tgisinternal AND has_table_privilege(r.oid, c.oid, 'TRIGGER')"

#define TABLE_CONTROL \
    WITH_PARTITIONS " SELECT 'owns ' || relname, relowner FROM t JOIN pg_class c ON c.oid = id"

/* A constant, the time, or the next id. */
#define PLAIN_DEFAULT                                                        \
    "^([-0-9.]+|[a-zA-Z_]+|'([^']|'')*'|nextval[(]'([^']|'')*'::regclass[)]" \
    "|(now|gen_random_uuid|CURRENT_TIMESTAMP|LOCALTIMESTAMP)[(][0-6]?[)])"   \
    "(::[a-zA-Z0-9_. ]+([(][0-9,]+[)][a-z ]*)?([[][]])?)?$"

/* Built-in functions can do harm too, so any expression of the owner counts. */
#define TABLE_CODE                                                                                \
    WITH_PARTITIONS                                                                               \
    " SELECT 'owns ' || relname || ', which ' || code, relowner FROM t JOIN pg_class c ON c.oid " \
    "= id"                                                                                        \
    " JOIN (SELECT oid, 'is not a table' FROM pg_class WHERE relkind NOT IN ('r', 'p')"           \
    " UNION ALL SELECT conrelid, 'has a check' FROM pg_constraint WHERE contype = 'c'"            \
    " UNION ALL SELECT tgrelid, 'has a trigger' FROM pg_trigger WHERE NOT tgisinternal"           \
    " UNION ALL SELECT polrelid, 'has a policy' FROM pg_policy"                                   \
    " UNION ALL SELECT indrelid, 'has an index with an expression' FROM pg_index"                 \
    "  WHERE indexprs IS NOT NULL OR indpred IS NOT NULL"                                         \
    " UNION ALL SELECT partrelid, 'is partitioned by an expression' FROM pg_partitioned_table"    \
    "  WHERE partexprs IS NOT NULL"                                                               \
    " UNION ALL SELECT adrelid, 'has a computed column or default' FROM pg_attrdef"               \
    "  WHERE adrelid IN (TABLE t) AND pg_get_expr(adbin, adrelid) !~ $re$" PLAIN_DEFAULT "$re$"   \
    ") AS x (relation, code) ON relation = id"

#define ROUTINES                                                                                   \
    "(SELECT 'pg_proc'::regclass::oid, oid, 'function ' || proname, proowner FROM pg_proc"         \
    " UNION ALL SELECT 'pg_type'::regclass::oid, oid, 'domain ' || typname, typowner FROM pg_type" \
    " WHERE typtype = 'd') AS x (class, id, name, owner)"

/* An object uses what it depends on, and what its parts use. A foreign key runs no code of the
 * table that it references. */
#define TABLE_USES                                                                       \
    "WITH RECURSIVE d AS MATERIALIZED (SELECT * FROM pg_depend"                          \
    "  WHERE classid <> 'pg_constraint'::regclass"                                       \
    "  OR objid NOT IN (SELECT oid FROM pg_constraint WHERE contype = 'f')),"            \
    " edge (class, id, next_class, next_id) AS MATERIALIZED"                             \
    "  (SELECT classid, objid, refclassid, refobjid FROM d UNION ALL"                    \
    "  SELECT refclassid, refobjid, classid, objid FROM d WHERE deptype IN ('a', 'i'))," \
    " used (class, id) AS (SELECT 'pg_class'::regclass::oid, %lld::oid"                  \
    "  UNION SELECT next_class, next_id FROM used JOIN edge USING (class, id))"          \
    " SELECT 'owns ' || name || ', which the table uses', owner"                         \
    " FROM used JOIN " ROUTINES " USING (class, id)"

/* A database's owner could replace the whole database. The owner of a table holds all privileges
 * on it, or can grant them to itself. */
#define EXPOSURE                                                                    \
    WITH_PARTITIONS                                                                 \
    ", n AS (SELECT n.oid, nspowner FROM pg_namespace n"                            \
    "  JOIN pg_class c ON relnamespace = n.oid WHERE c.oid = %lld),"                \
    " used AS (SELECT oid, relowner FROM pg_class WHERE oid IN (TABLE t)"           \
    "  OR (relnamespace = (SELECT oid FROM n) AND relname ~ '^meridian_import_'))," \
    " owners (owner) AS (SELECT relowner FROM used UNION SELECT nspowner FROM n"    \
    "  UNION SELECT datdba FROM pg_database WHERE datname = current_database())"    \
    " SELECT 1 FROM " ORDINARY_ROLES " AS r"                                        \
    " WHERE has_schema_privilege(r.oid, (SELECT oid FROM n), 'CREATE')"             \
    " OR EXISTS (SELECT FROM owners WHERE pg_has_role(r.oid, owner, 'MEMBER'))"     \
    " OR EXISTS (SELECT FROM used WHERE has_table_privilege(r.oid, used.oid, 'TRIGGER')) LIMIT 1"

#define GUARD_SETTING "'abort_on_untrusted_ddl'"

struct audit {
    struct mrd_conn *conn;
    const struct import_options *options;
    struct arena mem;
    long long oid; /* of the schema or table */
    bool is_superuser;
};

static enum status refuse(const struct import_options *o, const char *role, const char *relation,
                          struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "role %s %s, so a superuser's import could run its code", role, relation);
    if (o->action == ACTION_IMPORT)
        return err_hint(err, "Connect as that role, or choose a new --schema.");
    return err_hint(err, "Connect as a new login for the move alone: a member of that role, with "
                         "session_replication_role = replica set by ALTER ROLE.");
}

/* `lookup` is an expression for the oid. Returns ST_NOTFOUND if it is NULL. */
static enum status begin_audit(struct audit *a, const char *lookup, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(
        a->conn, &rows, err,
        "SELECT (%s)::bigint, (SELECT rolsuper FROM pg_roles WHERE rolname = session_user)",
        lookup);

    if (st == ST_OK && (mrd_next(rows) != MRD_OK || mrd_is_null(rows, 0)))
        st = ST_NOTFOUND;
    if (st == ST_OK) {
        a->oid = mrd_get_int64(rows, 0);
        a->is_superuser = mrd_get_bool(rows, 1);
    }
    mrd_rows_close(rows);
    return st;
}

static enum status begin_table_audit(struct audit *a, const char *sql_name, struct err *err)
{
    return begin_audit(
        a, arena_printf(&a->mem, "%s::regclass::oid", text_quoted(&a->mem, '\'', sql_name)), err);
}

/* A role that is a member of an owner can act as that owner. */
static enum status check_owners(struct audit *a, const char *objects, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(
        a->conn, &rows, err,
        "SELECT rolname, description FROM (%s) AS o (description, owner) JOIN " ORDINARY_ROLES
        " AS r ON pg_has_role(r.oid, owner, 'MEMBER') WHERE owner NOT IN " SUPERUSERS
        " ORDER BY r.oid <> owner, 1, 2 LIMIT 1",
        objects);

    if (st == ST_OK && mrd_next(rows) == MRD_OK)
        st = refuse(a->options, mrd_get_text(rows, 0), mrd_get_text(rows, 1), err);
    mrd_rows_close(rows);
    return st;
}

/* Checks the schema, and its objects whose names match a regular expression. */
static enum status check_schema(struct mrd_conn *c, const struct import_options *o,
                                const char *name, const char *pattern, struct err *err)
{
    struct audit a = {.conn = c, .options = o};
    enum status st;

    arena_init(&a.mem, 0);
    TRY(begin_audit(&a,
                    arena_printf(&a.mem, "SELECT oid FROM pg_namespace WHERE nspname = %s",
                                 text_quoted(&a.mem, '\'', name)),
                    err));
    if (!a.is_superuser)
        goto out;
    if (o->action == ACTION_IMPORT)
        TRY(check_owners(&a, arena_printf(&a.mem, JOURNAL_TRIGGERS, a.oid), err));
    else
        TRY(check_owners(&a, arena_printf(&a.mem, SCHEMA_CONTROL, a.oid), err));
    TRY(check_owners(&a, arena_printf(&a.mem, SCHEMA_OBJECTS, a.oid, pattern), err));
out:
    arena_fini(&a.mem);
    return st;
}

enum status trust_check_schema(struct mrd_conn *c, const struct import_options *o, struct err *err)
{
    return check_schema(c, o, o->schema, "^meridian_import_", err);
}

enum status trust_check_whole_schema(struct mrd_conn *c, const struct import_options *o,
                                     const char *name, struct err *err)
{
    return check_schema(c, o, name, ".", err);
}

enum status trust_check_source_owner(struct mrd_conn *c, const struct import_options *o,
                                     const char *owner, const char *object, struct err *err)
{
    int64_t is_refused = 0;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st =
        destination_integer(c, &is_refused, err,
                            "SELECT 1 FROM pg_roles WHERE rolname = session_user AND rolsuper"
                            " AND coalesce(to_regrole(quote_ident(%s))::oid, 0) NOT IN " SUPERUSERS,
                            text_quoted(&mem, '\'', owner));
    if (is_refused)
        st = refuse(o, owner, arena_printf(&mem, "owns %s at the source", object), err);
    arena_fini(&mem);
    return st;
}

enum status trust_check_table(struct mrd_conn *c, const struct import_options *o,
                              const char *sql_name, struct err *err)
{
    struct audit a = {.conn = c, .options = o};
    int64_t has_routines = 0;
    enum status st;

    arena_init(&a.mem, 0);
    TRY(begin_table_audit(&a, sql_name, err));
    if (!a.is_superuser)
        goto out;
    if (o->action == ACTION_IMPORT)
        TRY(check_owners(&a, arena_printf(&a.mem, TABLE_CODE, a.oid), err));
    else
        TRY(check_owners(&a, arena_printf(&a.mem, TABLE_CONTROL, a.oid), err));
    if (o->action == ACTION_IMPORT)
        TRY(check_owners(&a, arena_printf(&a.mem, TABLE_TRIGGERS, a.oid), err));
    /* Reading pg_depend is expensive. */
    TRY(destination_integer(c, &has_routines, err,
                            "SELECT 1 FROM " ROUTINES " WHERE owner NOT IN " SUPERUSERS
                            " LIMIT 1"));
    if (has_routines)
        TRY(check_owners(&a, arena_printf(&a.mem, TABLE_USES, a.oid), err));
out:
    arena_fini(&a.mem);
    return st;
}

enum status trust_note_exposure(struct mrd_conn *c, struct import_plan *p,
                                const struct target_table *t, struct err *err)
{
    struct audit a = {.conn = c, .options = p->options};
    int64_t is_exposed = 0, can_guard = 0;
    enum status st;

    if (p->is_exposed || p->options->action != ACTION_IMPORT)
        return ST_OK;
    arena_init(&a.mem, 0);
    TRY(begin_table_audit(&a, t->sql_name, err));
    if (a.is_superuser)
        TRY(destination_integer(c, &is_exposed, err, EXPOSURE, a.oid, a.oid));
    if (!is_exposed)
        goto out;
    TRY(destination_integer(c, &can_guard, err,
                            "SELECT 1 FROM pg_settings WHERE name = " GUARD_SETTING));
    if (!can_guard)
        report_line(stderr,
                    "warning: an ordinary role could add code to table %s, and this "
                    "release of the server cannot keep a superuser's import from running it",
                    t->name);
    p->is_exposed = true;
out:
    arena_fini(&a.mem);
    return st;
}

struct guarded {
    const struct import_plan *plan;
    const struct target_table *table;
    destination_work work;
    void *arg;
};

/* A transaction follows the schema changes of others, so the checks alone would leave a gap. */
static enum status run_guarded(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct guarded *g = arg;
    const struct import_options *o = g->plan->options;
    enum status st;

    TRY(destination_run(
        c, err,
        "SELECT set_config(name, 'on', true) FROM pg_settings WHERE name = " GUARD_SETTING));
    TRY(trust_check_table(c, o, g->table->sql_name, err)); /* it fails if the schema is gone */
    TRY(trust_check_schema(c, o, err));
    TRY(g->work(c, g->arg, err));
out:
    return st;
}

enum status trust_transaction(struct mrd_conn *c, const struct import_plan *p,
                              const struct target_table *t, destination_work work, void *arg,
                              struct err *err)
{
    if (!p->is_exposed)
        return destination_transaction(c, work, arg, err);
    return destination_transaction(c, run_guarded, &(struct guarded){p, t, work, arg}, err);
}

enum status trust_read(struct mrd_conn *c, const struct import_plan *p,
                       const struct target_table *t, destination_work work, void *arg,
                       struct err *err)
{
    if (!p->is_exposed)
        return destination_retry(c, work, arg, err);
    return destination_snapshot(c, run_guarded, &(struct guarded){p, t, work, arg}, err);
}
