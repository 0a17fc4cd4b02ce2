/* SELECT INTO, which becomes CREATE TABLE AS. */
#include "sql/parse/parse_int.h"

struct qual_name *into_new(struct parser *p, struct qual_name name, enum persistence persistence)
{
    struct into_clause *into = arena_alloc(p->mem, sizeof *into);

    *into = (struct into_clause){name, persistence == PERSISTENCE_UNLOGGED};
    if (persistence == PERSISTENCE_TEMPORARY && name.schema == NULL)
        into->name.schema = "pg_temp";
    return &into->name;
}

struct stmt *select_into(struct parser *p, struct stmt *s)
{
    struct select_stmt *q = s->kind == STMT_SELECT ? s->select : NULL;
    const struct into_clause *into = q == NULL ? NULL : (const struct into_clause *)q->into;

    if (into == NULL)
        return s;
    q->into = NULL;
    s = create_as_new(p, into->name, (struct ident_list){NULL, 0}, s);
    s->create_as->unlogged = into->unlogged;
    return s;
}
