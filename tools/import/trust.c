#include "tools/import/trust.h"

#include "tools/import/text.h"

/* The predefined roles act only through their members. */
#define ORDINARY_ROLES \
    "(SELECT oid, rolname FROM pg_roles WHERE NOT rolsuper AND rolname !~ '^pg_')"

static enum status refuse(const struct import_options *o, const char *role, const char *relation,
                          struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "role %s %s, so a superuser's import could run its code", role, relation);
    if (o->action == ACTION_IMPORT)
        return err_hint(err, "Connect as that role, or choose a new --schema.");
    return err_hint(err, "Connect as a member of that role for which ALTER ROLE has set "
                         "session_replication_role = replica.");
}

/* `objects` is a query for descriptions and owners. A role that is a member of an owner can act as
 * that owner. */
static enum status check_owners(struct mrd_conn *c, const struct import_options *o,
                                const char *objects, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(
        c, &rows, err,
        "SELECT rolname, description FROM (%s) AS o (description, owner) JOIN " ORDINARY_ROLES
        " AS r ON pg_has_role(r.oid, owner, 'MEMBER') WHERE owner NOT IN (SELECT oid FROM pg_roles"
        " WHERE rolsuper) AND (SELECT rolsuper FROM pg_roles WHERE rolname = session_user)"
        " ORDER BY r.oid <> owner, 1, 2 LIMIT 1",
        objects);

    if (st == ST_OK && mrd_next(rows) == MRD_OK)
        st = refuse(o, mrd_get_text(rows, 0), mrd_get_text(rows, 1), err);
    mrd_rows_close(rows);
    return st;
}

/* Checks the schema, and its objects whose names match a regular expression. */
static enum status check_schema(struct mrd_conn *c, const struct import_options *o,
                                const char *name, const char *pattern, struct err *err)
{
    int64_t oid = 0;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(destination_integer(c, &oid, err, "SELECT oid::bigint FROM pg_namespace WHERE nspname = %s",
                            text_quoted(&mem, '\'', name)));
    if (oid == 0)
        TRY(ST_NOTFOUND);
    TRY(check_owners(
        c, o,
        arena_printf(&mem,
                     "WITH n AS (SELECT * FROM pg_namespace WHERE oid = %lld)"
                     " SELECT 'controls schema ' || nspname, nspowner FROM n UNION ALL"
                     " SELECT 'controls schema ' || nspname, r.oid FROM n, " ORDINARY_ROLES
                     " AS r WHERE has_schema_privilege(r.oid, n.oid, 'CREATE')"
                     " UNION ALL SELECT 'owns ' || name, owner FROM n, ("
                     "SELECT relname, relowner, relnamespace FROM pg_class"
                     " UNION ALL SELECT proname, proowner, pronamespace FROM pg_proc"
                     " UNION ALL SELECT typname, typowner, typnamespace FROM pg_type"
                     ") AS x (name, owner, namespace) WHERE namespace = n.oid AND name ~ '%s'",
                     (long long)oid, pattern),
        err));
out:
    arena_fini(&mem);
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
    st = destination_integer(c, &is_refused, err,
                             "SELECT 1 FROM pg_roles WHERE rolname = session_user AND rolsuper AND"
                             " NOT EXISTS (SELECT FROM pg_roles WHERE rolsuper"
                             " AND oid = to_regrole(quote_ident(%s)))",
                             text_quoted(&mem, '\'', owner));
    if (is_refused)
        st = refuse(o, owner, arena_printf(&mem, "owns %s at the source", object), err);
    arena_fini(&mem);
    return st;
}

enum status trust_check_table(struct mrd_conn *c, const struct import_options *o,
                              const char *sql_name, struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = check_owners(
        c, o,
        arena_printf(&mem,
                     "WITH RECURSIVE t (id) AS (SELECT %s::regclass::oid"
                     " UNION ALL SELECT inhrelid FROM pg_inherits JOIN t ON inhparent = id)"
                     " SELECT 'owns ' || relname, relowner FROM t JOIN pg_class c ON c.oid = id"
                     " UNION ALL SELECT 'owns the function of trigger ' || tgname, proowner FROM t"
                     " JOIN pg_trigger ON tgrelid = id JOIN pg_proc p ON p.oid = tgfoid",
                     text_quoted(&mem, '\'', sql_name)),
        err);
    arena_fini(&mem);
    return st;
}
