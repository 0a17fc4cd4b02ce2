#include "sql/recovery/restore/column_sequences.h"

#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/uses.h"
#include "sql/parse/lex.h"

static struct refs refs_of_default(const struct catalog *c, const struct table *t, size_t at)
{
    const struct column *column = &t->columns[at];
    bool is_own = column->default_sql != NULL || column->domain == 0;

    if (column_default_sql(c, column) == NULL)
        return (struct refs){0};
    return refs_of_part(refs_of(c, catalog_object_by_id(c, is_own ? t->id : column->domain)),
                        PART_DEFAULT, is_own ? at : 0);
}

static const struct object *sequence_among(const struct catalog *c, struct refs named)
{
    for (size_t i = 0; i < named.n; i++) {
        const struct object *o = catalog_object_by_id(c, named.items[i].id);

        if (o != NULL && o->sequence != NULL)
            return o;
    }
    return NULL;
}

const struct object *sequence_of_default(const struct catalog *c, const struct table *t, size_t at)
{
    return sequence_among(c, refs_of_default(c, t, at));
}

bool default_names_sequence(const struct catalog *c, const struct table *t, size_t at,
                            const struct object *sequence)
{
    const struct refs named = refs_of_default(c, t, at);

    for (size_t i = 0; i < named.n; i++) {
        if (named.items[i].id == sequence->id)
            return true;
    }
    return false;
}

const struct object *sequence_of_column(const struct catalog *c, const struct table *t, size_t at)
{
    const struct object *o = sequence_of_default(c, t, at);
    const struct table *parent = partition_parent(c, t);
    int above = parent != NULL ? table_column(parent, t->columns[at].name) : -1;

    if (o == NULL)
        o = catalog_sequence_of(c, t->id, t->columns[at].id);
    /* A partition does not inherit an identity, but its rows get their values from it. */
    return o != NULL || above < 0 ? o : sequence_of_column(c, parent, (size_t)above);
}

/* The callers' search path is unknown, so the function's own schema is tried first. */
static const struct object *sequence_in_string(const struct catalog *c, const struct object *f)
{
    const char *schemas[] = {catalog_schema_name(c, f->schema), CATALOG_SCHEMA};
    const struct search_path path = {.schemas = schemas, .n = 2};
    const char *body = f->function->body.sql;
    const struct object *found = NULL, *o;
    struct token t, last = {.str = ""}, before = last;
    struct arena mem;
    struct lexer lx;
    struct err why;

    arena_init(&mem, 0);
    lex_init(&lx, bytes_str(body), &mem);
    lx.ranges = true;
    while (found == NULL && lex_next(&lx, &t, &why) == ST_OK && t.kind != 0) {
        if (strcmp(before.str, "nextval") == 0 && body[t.begin] == '\'' &&
            names_find_text(c, &path, bytes_str(t.str), 0, &o, &why) == ST_OK &&
            o->sequence != NULL)
            found = o;
        before = last;
        last = t;
    }
    arena_fini(&mem);
    return found;
}

static void add_functions(const struct catalog *c, struct refs named, struct uses *io)
{
    for (size_t i = 0; i < named.n; i++) {
        const struct object *o = catalog_object_by_id(c, named.items[i].id);

        if (o != NULL && o->function != NULL)
            uses_add(io, o->id);
    }
}

const struct object *sequence_below_default(const struct catalog *c, const struct table *t,
                                            size_t at)
{
    struct uses functions = {.lists = true};
    const struct object *found = NULL;

    add_functions(c, refs_of_default(c, t, at), &functions);
    for (size_t i = 0; found == NULL && i < functions.n; i++) {
        const struct object *f = catalog_object_by_id(c, (uint32_t)functions.rows[i]);

        found = f->function->form == BODY_STRING ? sequence_in_string(c, f)
                                                 : sequence_among(c, refs_of(c, f));
        add_functions(c, refs_of(c, f), &functions);
    }
    uses_fini(&functions);
    return found;
}
