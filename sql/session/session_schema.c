/* CREATE SCHEMA with objects in it: several schema changes in one transaction. */
#include <stdio.h>

#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/session/explain_change.h"
#include "sql/session/session_int.h"

/* Names in them are looked for in the new schema first. With `dry`, they are only tried. */
static enum status create_elements(struct session *s, const struct schema_stmt *schema,
                                   struct dry_run *dry, struct err *err)
{
    /* So a table may stand behind a view of it, and a sequence behind a default. */
    static const enum stmt_kind order[] = {STMT_CREATE_SEQUENCE, STMT_CREATE_TABLE,
                                           STMT_CREATE_VIEW, STMT_CREATE_INDEX};
    const struct search_path *own = s->env.path;
    struct search_path path;
    const char **schemas;
    struct arena mem;
    char tag[64];
    enum status st = ST_OK;

    arena_init(&mem, 0);
    schemas = arena_alloc(&mem, (own->n + 1) * sizeof *schemas);
    schemas[0] = schema->name.name;
    for (size_t i = 0; i < own->n; i++)
        schemas[i + 1] = arena_strdup(&mem, own->schemas[i]);
    path = *own;
    path.schemas = schemas;
    path.n = own->n + 1;
    s->env.path = &path;
    for (size_t k = 0; k < sizeof order / sizeof order[0]; k++)
        for (size_t i = 0; i < schema->n_elements; i++)
            if (schema->elements[i]->kind == order[k])
                TRY(dry != NULL ? session_dry_run(s, schema->elements[i], dry, err)
                                : session_ddl(s, schema->elements[i], tag, sizeof tag, err));
out:
    s->env.path = own;
    arena_fini(&mem);
    return st;
}

enum status session_atomic_ddl(struct session *s,
                               enum status (*fn)(struct session *s, const void *arg,
                                                 struct err *err),
                               const void *arg, struct err *err)
{
    const struct batch around = s->batch;
    enum status st;

    if (s->state != SESSION_IDLE || (around.several && !around.apart))
        return fn(s, arg, err);
    s->batch.several = true; /* as if they were the statements of one text */
    s->batch.apart = false;
    for (int attempt = 1;; attempt++) {
        const struct batch fresh = s->batch;

        st = fn(s, arg, err);
        s->batch = around;
        s->batch.kept = true;
        if (st == ST_OK)
            st = session_commit(s, err);
        else if (s->txn != NULL)
            session_rollback_own(s);
        if (st != ST_ABORT || attempt == AUTOCOMMIT_TRIES)
            return st;
        session_back_off(s, attempt);
        s->batch = fresh;
    }
}

static enum status create_with_elements(struct session *s, const void *arg, struct err *err)
{
    const struct stmt *stmt = arg;
    char tag[64];
    enum status st = session_ddl(s, stmt, tag, sizeof tag, err);

    return st == ST_OK ? create_elements(s, stmt->schema, NULL, err) : st;
}

enum status session_create_schema(struct session *s, const struct stmt *stmt, char *tag,
                                  size_t size, struct err *err)
{
    if (stmt->schema->n_elements == 0)
        return session_ddl(s, stmt, tag, size, err);
    (void)snprintf(tag, size, "%s", stmt_tag(stmt));
    return session_atomic_ddl(s, create_with_elements, stmt, err);
}

enum status session_dry_run_schema(struct session *s, const struct stmt *stmt, struct dry_run *dry,
                                   struct err *err)
{
    const struct batch around = s->batch;
    enum status st;

    if (stmt->schema->n_elements > 0) { /* as in session_atomic_ddl() */
        s->batch.several = true;
        s->batch.apart = false;
    }
    st = session_dry_run(s, stmt, dry, err);
    if (st == ST_OK)
        st = create_elements(s, stmt->schema, dry, err);
    s->batch = around;
    return st;
}
