/* CREATE SCHEMA with objects in it: several schema changes in one transaction. */
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/session/session_int.h"

/* Names in them are looked for in the new schema first. */
static enum status create_elements(struct session *s, const struct schema_stmt *schema,
                                   struct err *err)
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
    path = (struct search_path){schemas, own->n + 1, own->usable, own->usable_arg};
    s->env.path = &path;
    for (size_t k = 0; k < sizeof order / sizeof order[0]; k++)
        for (size_t i = 0; i < schema->n_elements; i++)
            if (schema->elements[i]->kind == order[k])
                TRY(session_ddl(s, schema->elements[i], tag, sizeof tag, err));
out:
    s->env.path = own;
    arena_fini(&mem);
    return st;
}

enum status session_create_schema(struct session *s, const struct stmt *stmt, char *tag,
                                  size_t size, struct err *err)
{
    const struct batch around = s->batch;
    bool alone = s->state == SESSION_IDLE && (!around.several || around.apart);
    enum status st;

    if (stmt->schema->n_elements == 0)
        return session_ddl(s, stmt, tag, size, err);
    if (alone) { /* as if they were the statements of one text */
        s->batch.several = true;
        s->batch.apart = false;
    }
    st = session_ddl(s, stmt, tag, size, err);
    if (st == ST_OK)
        st = create_elements(s, stmt->schema, err);
    if (!alone)
        return st;
    s->batch = around;
    s->batch.kept = true;
    if (st == ST_OK)
        return session_commit(s, err);
    if (s->txn != NULL)
        session_rollback_own(s);
    return st;
}
