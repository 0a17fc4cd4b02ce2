#include "sql/recovery/restore/column_sequences.h"

#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/trigger.h"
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

/* Reads SQL or PL/pgSQL that has not been bound. */
struct text_search {
    const struct catalog *catalog;
    struct search_path path;
    const char *column;  /* of NEW, which the statement must assign; NULL: any statement counts */
    const char *last[3]; /* the tokens before the current one, the nearest first */
    bool assigns;
    const struct object *sequence; /* that the current statement draws from */
};

static bool is_any(const char *word, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(word, words[i]) == 0)
            return true;
    }
    return false;
}

/* NEW.column is a target after INTO, and at the start of a statement. */
static bool is_assigned(const struct text_search *s, const char *name)
{
    static const char *const before[] = {"into", "strict", "begin", "then", "else", "loop", ""};

    return strcmp(name, s->column) == 0 && strcmp(s->last[0], ".") == 0 &&
           strcmp(s->last[1], "new") == 0 &&
           is_any(s->last[2], before, sizeof before / sizeof before[0]);
}

static void take_token(struct text_search *s, const struct token *t, bool is_literal)
{
    const struct object *o;
    struct err why;

    if (t->kind == LEX_SEMICOLON) {
        s->assigns = s->column == NULL;
        s->sequence = NULL;
    } else if (!is_literal) {
        s->assigns = s->assigns || is_assigned(s, t->str);
    } else if (strcmp(s->last[1], "nextval") == 0 &&
               names_find_text(s->catalog, &s->path, bytes_str(t->str), 0, &o, &why) == ST_OK &&
               o->sequence != NULL) {
        s->sequence = o;
    }
    s->last[2] = s->last[1];
    s->last[1] = s->last[0];
    s->last[0] = t->kind == LEX_SEMICOLON ? "" : t->str;
}

/* The callers' search path is unknown, so the schema of the text's object is tried first. */
static const struct object *sequence_in_text(const struct catalog *c, uint32_t schema,
                                             const char *text, const char *column)
{
    const char *schemas[] = {catalog_schema_name(c, schema), CATALOG_SCHEMA};
    struct text_search s = {.catalog = c,
                            .path = {.schemas = schemas, .n = 2},
                            .column = column,
                            .last = {"", "", ""},
                            .assigns = column == NULL};
    struct arena mem;
    struct lexer lx;
    struct token t;
    struct err why;

    if (strcasestr(text, "nextval") == NULL)
        return NULL;
    arena_init(&mem, 0);
    lex_init(&lx, bytes_str(text), &mem);
    lx.ranges = lx.stored = true;
    while ((!s.assigns || s.sequence == NULL) && lex_next(&lx, &t, &why) == ST_OK && t.kind != 0)
        take_token(&s, &t, text[t.begin] == '\'');
    arena_fini(&mem);
    return s.assigns ? s.sequence : NULL;
}

static const struct object *sequence_of_trigger(const struct catalog *c, const struct table *t,
                                                size_t at)
{
    const struct trigger_list all = triggers_of(c, t->id);
    const struct object *found = NULL;

    for (size_t i = 0; found == NULL && i < all.n; i++) {
        const struct trigger *trigger = all.items[i]->trigger;
        const struct object *f = catalog_object_by_id(c, trigger->function);

        if (f != NULL && trigger->timing == TRIGGER_BEFORE && trigger->for_each_row &&
            (trigger->events & TRIGGER_INSERT) != 0)
            found = sequence_in_text(c, f->schema, f->function->body.sql, t->columns[at].name);
    }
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

const struct object *sequence_in_code(const struct catalog *c, const struct table *t, size_t at)
{
    const char *own = column_default_sql(c, &t->columns[at]);
    struct uses functions = {.lists = true};
    const struct object *found =
        own != NULL ? sequence_in_text(c, catalog_object_by_id(c, t->id)->schema, own, NULL) : NULL;

    add_functions(c, refs_of_default(c, t, at), &functions);
    for (size_t i = 0; found == NULL && i < functions.n; i++) {
        const struct object *f = catalog_object_by_id(c, (uint32_t)functions.rows[i]);

        found = f->function->form == BODY_STRING
                    ? sequence_in_text(c, f->schema, f->function->body.sql, NULL)
                    : sequence_among(c, refs_of(c, f));
        add_functions(c, refs_of(c, f), &functions);
    }
    uses_fini(&functions);
    return found != NULL ? found : sequence_of_trigger(c, t, at);
}
