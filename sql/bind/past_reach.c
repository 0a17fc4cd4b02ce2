/*
 * The search follows the references of each object that it visits, and collects the words of the
 * bodies that are strings. Then it visits the objects that those words may name, until it finds no
 * more. Words in literals count too. A body that hides names, as EXECUTE can, reaches everything.
 */
#include "sql/bind/past_reach.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/lost_rows.h"
#include "sql/catalog/roles.h"
#include "sql/parse/find_word.h"

struct search {
    const struct catalog *then, *now;
    struct uses words; /* their hashes */
    bool has_bodies;   /* it has read a body that is a string */
    bool reaches_all;
    struct arena *mem;
    bool *seen;        /* by position in `then` */
    uint32_t *pending; /* positions too */
    size_t n_pending;
    struct past_changes found;
};

/* Words */

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (c & 0x80) != 0;
}

/* Returns the hash of the next word in lower case, or 0 at the end of the text. Leading underscores
 * are left out, so that the name of an array type spells that of its element. */
static catalog_row next_word(const char **io_text)
{
    char word[CATALOG_NAME_MAX + 1];
    const char *p = *io_text;
    size_t n = 0;

    while (*p != '\0' && (*p == '_' || !is_in_word(*p)))
        p++;
    for (; is_in_word(*p); p++) {
        if (n < CATALOG_NAME_MAX)
            word[n++] = (char)tolower((unsigned char)*p);
    }
    word[n] = '\0';
    *io_text = p;
    return n > 0 ? row_of_name(0, word) : 0;
}

static void add_words(struct search *s, const char *text)
{
    for (catalog_row word; (word = next_word(&text)) != 0;)
        uses_add(&s->words, word);
}

static bool is_spelled(const struct search *s, const char *name)
{
    /* A longer name is cut between characters, so a body may have more of the last word. */
    const bool may_be_cut = strlen(name) > CATALOG_NAME_MAX - 4;

    for (catalog_row word; (word = next_word(&name)) != 0;) {
        if (!uses_has(&s->words, word) && !(may_be_cut && *name == '\0'))
            return false;
    }
    return true;
}

static bool is_searched(const struct object *o)
{
    return (o->function != NULL || o->view != NULL || o->table != NULL || o->domain != NULL ||
            o->composite != NULL || o->labels != NULL || o->collation != NULL) &&
           !catalog_is_temp(o->id);
}

/* A role's own schema is on the path of whatever runs as that role. */
static bool may_be_named(const struct search *s, const struct catalog *c, const struct object *o)
{
    const char *schema;

    if (!is_searched(o) || !is_spelled(s, o->name))
        return false;
    schema = catalog_schema_name(c, o->schema);
    return is_spelled(s, schema) || roles_find(c, NULL, schema) != NULL;
}

/* Comparing */

static bool same_call(struct aggregate_call a, struct aggregate_call b)
{
    return a.id == b.id && same_text(a.builtin, b.builtin);
}

static bool same_aggregate(const struct aggregate_def *a, const struct aggregate_def *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return same_call(a->step, b->step) && same_call(a->final, b->final) &&
           same_text(a->initial, b->initial);
}

static bool same_function(const struct function_def *a, const struct function_def *b)
{
    bool same = same_text(a->body.sql, b->body.sql) && a->options.strict == b->options.strict &&
                a->options.definer == b->options.definer && a->n_args == b->n_args &&
                a->n_settings == b->n_settings && same_aggregate(a->aggregate, b->aggregate);

    for (size_t i = 0; same && i < a->n_args; i++)
        same = same_text(a->args[i].default_sql, b->args[i].default_sql) &&
               same_text(a->args[i].name, b->args[i].name);
    for (size_t i = 0; same && i < a->n_settings; i++)
        same = same_text(a->settings[i].name, b->settings[i].name) &&
               same_text(a->settings[i].value, b->settings[i].value);
    return same;
}

bool view_showed_more(const struct view_def *then, const struct view_def *now)
{
    return strcmp(then->sql, now->sql) != 0 || (now->barrier && !then->barrier);
}

bool sql_may_read_clock(const char *sql)
{
    static const char *const words[] = {"now",
                                        "today",
                                        "yesterday",
                                        "tomorrow",
                                        "age",
                                        "timeofday",
                                        "current_date",
                                        "current_time",
                                        "current_timestamp",
                                        "localtime",
                                        "localtimestamp",
                                        "transaction_timestamp",
                                        "statement_timestamp",
                                        "clock_timestamp"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (sql_text_has_word(sql, words[i], strcmp(words[i], "age") == 0 ? "(" : NULL))
            return true;
    }
    return sql_text_escapes_names(sql);
}

static bool same_code(const struct object *then, const struct object *now)
{
    if (then->function != NULL)
        return same_function(then->function, now->function);
    if (then->view == NULL) /* a type shows nothing, but the functions of its checks may */
        return true;
    for (size_t i = 0; i < then->view->n_columns && i < now->view->n_columns; i++) {
        if (!same_text(then->view->columns[i].name, now->view->columns[i].name))
            return false;
    }
    return !view_showed_more(then->view, now->view);
}

/* A body may take a whole row, and look at its names and labels as text. */
static bool columns_read_alike(const struct search *s, const struct table *then,
                               const struct table *now)
{
    for (const struct column *was = then->columns; was < then->columns + then->n_columns; was++) {
        const struct column *is = was->hidden ? NULL : table_find_column(now, was->id);

        if (is != NULL && (strcmp(was->name, is->name) != 0 || was->collation != is->collation ||
                           !values_read_alike(s->then, s->now, was->type, 0)))
            return false;
    }
    return true;
}

static bool keeps_name(const struct search *s, uint32_t id)
{
    const struct object *a = catalog_object_by_id(s->then, id),
                        *b = catalog_object_by_id(s->now, id);

    return a != NULL && b != NULL && same_text(a->name, b->name) &&
           same_text(catalog_schema_name(s->then, a->schema),
                     catalog_schema_name(s->now, b->schema));
}

/* Searching */

static void reach_object(struct search *s, const struct object *o, bool by_name)
{
    uint32_t at = (uint32_t)(o - s->then->objects);

    s->found.code |= by_name && !keeps_name(s, o->id);
    if (!s->seen[at])
        s->pending[s->n_pending++] = at;
    s->seen[at] = true;
}

static void read_body(struct search *s, const struct object *o)
{
    const struct function_def *f = o->function;

    s->has_bodies = true;
    s->reaches_all |= routine_hides_names(f, s->mem);
    add_words(s, f->body.sql);
    add_words(s, catalog_schema_name(s->then, o->schema));
    for (size_t i = 0; i < f->n_settings; i++)
        add_words(s, f->settings[i].value);
}

static void read_text(struct search *s, const char *sql)
{
    s->found.code |= sql != NULL && !sql_shows_same_names(s->then, s->now, sql);
    s->found.rows |= sql != NULL && sql_may_read_clock(sql);
}

static void read_texts(struct search *s, const struct object *o)
{
    if (o->view != NULL)
        read_text(s, o->view->sql);
    for (size_t i = 0; o->domain != NULL && i < o->domain->n_checks; i++)
        read_text(s, o->domain->checks[i].sql);
    if (o->function == NULL)
        return;
    read_text(s, o->function->body.sql);
    for (size_t i = 0; i < o->function->n_args; i++)
        read_text(s, o->function->args[i].default_sql);
}

static void visit(struct search *s, const struct object *o)
{
    const struct object *now = catalog_object_by_id(s->now, o->id);
    struct refs refs;

    if (o->table != NULL) {
        s->found.rows |= table_has_lost_rows(s->then, o->table, s->now) ||
                         table_showed_more(o->table, now->table) ||
                         table_has_reused_name(o->table, now->table);
        s->found.code |= now != NULL && !columns_read_alike(s, o->table, now->table);
        return;
    }
    s->found.code |= now == NULL || !same_code(o, now);
    if (o->labels != NULL || o->composite != NULL)
        s->found.code |= !values_read_alike(s->then, s->now, object_type(o), 0);
    if (o->domain != NULL)
        s->found.code |= !values_read_alike(s->then, s->now, o->domain->base, o->id);
    read_texts(s, o);
    if (o->function != NULL && o->function->aggregate == NULL && o->function->form == BODY_STRING)
        read_body(s, o);
    refs = refs_of(s->then, o);
    for (const struct ref *r = refs.items; r < refs.items + refs.n; r++) {
        const struct object *to = ref_target(s->then, o, r);

        if (to != NULL && is_searched(to))
            reach_object(s, to, false);
    }
}

static void reach_named(struct search *s)
{
    for (const struct object *o = s->then->objects; o < s->then->objects + s->then->n_objects;
         o++) {
        if (may_be_named(s, s->then, o))
            reach_object(s, o, true);
        else if (s->reaches_all && is_searched(o))
            reach_object(s, o, false);
    }
}

/* A new overload or namesake may have taken over what the words mean. */
static void find_new_names(struct search *s)
{
    for (const struct object *o = s->now->objects; o < s->now->objects + s->now->n_objects; o++)
        s->found.code |= may_be_named(s, s->now, o) && !keeps_name(s, o->id);
}

struct past_changes past_reach_changes(const struct past_reach *reach, struct arena *mem)
{
    struct search s = {.then = reach->then, .now = reach->now, .words.lists = true, .mem = mem};
    struct arena_mark mark = arena_mark(mem);

    s.seen = arena_zalloc(mem, s.then->n_objects * sizeof *s.seen);
    s.pending = arena_alloc(mem, s.then->n_objects * sizeof *s.pending);
    add_words(&s, CATALOG_SCHEMA);
    for (size_t i = 0; reach->path != NULL && i < reach->path->n; i++)
        add_words(&s, reach->path->schemas[i]);
    for (size_t i = 0; i < reach->n_calls; i++) {
        const struct object *o = catalog_object_by_id(s.then, reach->calls[i].function);

        if (o != NULL && !catalog_is_temp(o->id))
            reach_object(&s, o, reach->calls[i].by_name);
    }
    while (s.n_pending > 0 && !s.found.code) {
        visit(&s, &s.then->objects[s.pending[--s.n_pending]]);
        if (s.n_pending == 0 && s.has_bodies)
            reach_named(&s);
    }
    if (s.has_bodies)
        find_new_names(&s);
    uses_fini(&s.words);
    arena_cut(mem, &mark);
    return s.found;
}
