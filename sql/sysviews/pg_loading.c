#include "sql/sysviews/pg_loading.h"

#include "base/text.h"
#include "sql/bind/body_needs.h"
#include "sql/bind/named.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/uses.h"
#include "sql/parse/find_word.h"
#include "sql/parse/lex.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/pg_int.h"

/* Checks */

static const char *check_sql(const struct object *o, size_t at)
{
    return o->table != NULL ? o->table->constraints[at].check_sql : o->domain->checks[at].sql;
}

/* A check may be large by itself, as with a long list of values. */
static size_t binding_budget(const struct object *o, size_t at)
{
    const size_t limit = memory_statement_limit();
    const size_t share = PG_DUMP_BINDING_BYTES + 1024 * strlen(check_sql(o, at));

    return share > limit ? limit : share;
}

static enum status bind_stored_check(const struct bind_options *opts, const struct object *o,
                                     size_t at, struct err *err)
{
    struct expr *e;
    struct bx *bound;
    enum status st;

    TRY(sql_parse_kept_expr(check_sql(o, at), opts->mem, &e, err));
    TRY(o->table != NULL ? bind_check(opts, o->table, e, NULL, &bound, err)
                         : bind_value_check(opts, o->domain->base, e, &bound, err));
out:
    return st;
}

static bool is_valid_check(const struct object *o, size_t at)
{
    if (o->table == NULL)
        return !o->domain->checks[at].not_valid;
    return o->table->constraints[at].kind == CONSTRAINT_CHECK &&
           !o->table->constraints[at].not_valid;
}

static bool exceeds_limits(const struct bind_options *opts, const struct object *o, size_t at)
{
    struct err why;

    /* Memory that only other sessions have taken says nothing about the check. */
    return bind_stored_check(opts, o, at, &why) != ST_OK &&
           (opts->mem->used > opts->mem->budget ||
            strcmp(why.sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0);
}

/* Adds the functions that are called and the views that are read. Returns whether a query reads a
 * table. */
static bool follow_refs(const struct catalog *c, const struct object *from, struct refs all,
                        struct uses *io_reached)
{
    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const struct object *o = ref_target(c, from, r);
        const bool is_read = o != NULL && r->part == PART_QUERY && r->form == REF_OBJECT;

        if (is_read && o->table != NULL)
            return true;
        if (is_read ? o->view != NULL : o != NULL && r->form == REF_CALL)
            uses_add(io_reached, o->id);
    }
    return false;
}

static bool sets_path(const struct function_def *f)
{
    for (size_t i = 0; i < f->n_settings; i++) {
        if (strcmp(f->settings[i].name, "search_path") == 0)
            return true;
    }
    return false;
}

/* The same for a body in quotes, by its words. An interpreted one cannot be bound, so it also
 * counts if it calls a function that only the caller's search path finds. */
static bool follow_words(const struct bind_options *opts, const struct function_def *f,
                         struct uses *io_reached)
{
    const struct catalog *c = opts->catalog;
    const bool needs_schemas = function_is_interpreted(f) && !sets_path(f);
    const char *name = "", *before = ""; /* the last word, and what precedes it or its schema */
    bool is_qualified = false;
    struct lexer lx;
    struct token t = {.kind = LEX_SEMICOLON};

    lex_init(&lx, bytes_str(f->body.sql), opts->mem);
    lx.ranges = true;
    while (t.kind != 0 && lex_next(&lx, &t, NULL) == ST_OK) {
        const char next = f->body.sql[t.begin];
        const bool is_read =
            same_text(before, "from") || same_text(before, "join") || same_text(before, "table");

        if (next == '.' && lex_next(&lx, &t, NULL) == ST_OK) {
            name = t.str;
            is_qualified = true;
            continue;
        }
        for (size_t i = 0; (is_read || next == '(') && i < c->n_objects; i++) {
            const struct object *o = &c->objects[i];

            if (is_read && (o->table != NULL || o->view != NULL) && strcmp(o->name, name) == 0)
                return true;
            if (next != '(' || o->function == NULL || strcmp(o->name, name) != 0)
                continue;
            if (needs_schemas && !is_qualified)
                return true;
            uses_add(io_reached, o->id);
        }
        before = name;
        name = t.str;
        is_qualified = false;
    }
    return false;
}

static bool is_missing_name(const struct err *why)
{
    return why != NULL && (strcmp(why->sqlstate, SQLSTATE_UNDEFINED_FUNCTION) == 0 ||
                           strcmp(why->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0);
}

/* Binding a body binds all that it calls, so `io_bound` saves doing that again for each callee. */
static bool misses_name(const struct bind_options *opts, const struct object *o,
                        struct uses *io_bound)
{
    const struct routine *r = NULL;
    struct err why;

    if (function_is_interpreted(o->function) || uses_has(io_bound, o->id))
        return false;
    if (bind_body_routines(opts, o, &r, &why) != ST_OK)
        return is_missing_name(&why);
    for (; r != NULL && !is_missing_name(r->failure); r = r->next)
        uses_add(io_bound, r->object->id);
    return r != NULL;
}

/* A dump loads rows with an empty search path, and in the order of their tables' names. */
static bool needs_path_or_rows(const struct bind_options *opts, const struct object *o, size_t at)
{
    const struct catalog *c = opts->catalog;
    struct uses reached = {.lists = true}, bound = {.lists = true};
    bool needs = follow_refs(c, o, refs_of_part(refs_of(c, o), PART_CONSTRAINT, at), &reached);

    for (size_t i = 0; !needs && i < reached.n; i++) {
        const struct object *f = catalog_object_by_id(c, (uint32_t)reached.rows[i]);

        arena_reset(opts->mem);
        needs = follow_refs(c, f, refs_of(c, f), &reached) ||
                (f->function != NULL && f->function->form == BODY_STRING &&
                 f->function->aggregate == NULL &&
                 (follow_words(opts, f->function, &reached) || misses_name(opts, f, &bound)));
    }
    uses_fini(&bound);
    uses_fini(&reached);
    return needs;
}

enum pg_check_time pg_dump_check_time(const struct catalog *c, const struct func_env *env,
                                      const struct object *o, size_t at)
{
    struct func_env own = *env;
    struct arena mem;
    const struct bind_options opts = {.catalog = c, .env = &own, .mem = &mem};
    enum pg_check_time time = CHECK_AS_USUAL;

    if (!dump_is_reading(env) || !is_valid_check(o, at) ||
        !refs_run_code(c, refs_of_part(refs_of(c, o), PART_CONSTRAINT, at)))
        return CHECK_AS_USUAL;
    own.defers_calls = true;
    arena_init(&mem, binding_budget(o, at));
    if (exceeds_limits(&opts, o, at))
        time = CHECK_NEVER;
    else if (needs_path_or_rows(&opts, o, at)) /* A domain in an array cannot be validated. */
        time = o->table != NULL ? CHECK_AFTER_ROWS : CHECK_NEVER;
    arena_fini(&mem);
    return time;
}

/* Indexes */

static void add_named_functions(const struct catalog *c, const char *body, struct uses *io)
{
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->function != NULL && sql_text_may_name(body, o->name))
            uses_add(io, o->id);
    }
}

/* Searches these functions, and adds those that they name. */
static bool any_changes_sequence(const struct catalog *c, struct uses *functions)
{
    for (size_t i = 0; i < functions->n; i++) {
        const struct function_def *f =
            catalog_object_by_id(c, (uint32_t)functions->rows[i])->function;

        if (f->aggregate != NULL)
            continue;
        if (strcasestr(f->body.sql, "nextval") != NULL || strcasestr(f->body.sql, "setval") != NULL)
            return true;
        add_named_functions(c, f->body.sql, functions);
    }
    return false;
}

/* Adds the functions with statements that the index calls, which only a domain's check can do. */
static void add_statement_functions(const struct catalog *c, const struct func_env *env,
                                    const struct table *t, size_t at, struct uses *io)
{
    const struct refs all = refs_of(c, catalog_object_by_id(c, t->id));
    struct func_env own = *env;
    struct arena mem;
    const struct bind_options opts = {.catalog = c, .env = &own, .mem = &mem};

    if (!refs_run_code(c, refs_of_part(all, PART_INDEX, at)))
        return;
    own.defers_calls = true;
    arena_init(&mem, memory_statement_limit());
    for (const struct routine *r = bind_index_routines(&opts, t, &t->indexes[at]); r != NULL;
         r = r->next) {
        if (r->value == NULL && r->failure == NULL)
            uses_add(io, r->object->id);
    }
    arena_fini(&mem);
}

bool pg_dump_cannot_backfill(const struct catalog *c, const struct func_env *env,
                             const struct table *t, size_t at)
{
    struct uses functions = {.lists = true};
    bool changes;

    if (t->partitioning != NULL || !dump_is_reading(env))
        return false;
    add_statement_functions(c, env, t, at, &functions);
    changes = any_changes_sequence(c, &functions);
    uses_fini(&functions);
    return changes;
}

static void add_targets(const struct catalog *c, const struct object *from, struct refs all,
                        struct uses *io)
{
    for (size_t i = 0; i < all.n; i++) {
        const struct object *target = ref_target(c, from, &all.items[i]);

        if (target != NULL && target != from)
            uses_add(io, target->id);
    }
}

bool pg_index_leads_back(const struct catalog *c, const struct table *t, size_t at)
{
    const struct object *table = catalog_object_by_id(c, t->id);
    struct uses needed = {.lists = true};
    bool leads_back;

    if (at == 0) /* It holds the rows, and has no expressions. */
        return false;
    add_targets(c, table, refs_of_part(refs_of(c, table), PART_INDEX, at), &needed);
    for (size_t i = 0; i < needed.n; i++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)needed.rows[i]);

        add_targets(c, o, refs_of(c, o), &needed);
    }
    leads_back = uses_has(&needed, t->id);
    uses_fini(&needed);
    return leads_back;
}

/* pg_dump can add defaults and constraints later, so those do not count. */
static bool needs_table(const struct catalog *c, const struct func_env *env, uint32_t first,
                        uint32_t table)
{
    struct uses needed = {.lists = true};
    bool needs;

    uses_add(&needed, first);
    for (size_t i = 0; i < needed.n && !uses_has(&needed, table); i++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)needed.rows[i]);
        const struct refs all = refs_of(c, o);

        for (const struct ref *r = all.items; r < all.items + all.n; r++) {
            if (o->sequence == NULL &&
                (o->table == NULL || (r->part != PART_DEFAULT && r->part != PART_CONSTRAINT)))
                add_targets(c, o, (struct refs){r, 1}, &needed);
        }
        for (size_t k = 0; o->table != NULL && k < o->table->n_columns; k++)
            body_needs_of_column(c, env, o->table, &o->table->columns[k], &needed);
    }
    needs = uses_has(&needed, table);
    uses_fini(&needed);
    return needs;
}

struct uses pg_index_awaits(const struct catalog *c, const struct func_env *env,
                            const struct table *t, const struct index *ix)
{
    const struct object *table = catalog_object_by_id(c, t->id);
    struct uses used = {.lists = true}, awaited = {.lists = true};

    if (ix == t->indexes || ix->state != INDEX_PUBLIC || !dump_is_reading(env))
        return awaited;
    add_targets(c, table, refs_of_part(refs_of(c, table), PART_INDEX, (size_t)(ix - t->indexes)),
                &used);
    if (used.n > 0 && pg_creates_index(c, env, t, ix)) {
        body_needs_of_index(c, env, t, ix, &used);
        for (size_t i = 0; i < used.n; i++) {
            if (needs_table(c, env, (uint32_t)used.rows[i], t->id))
                uses_add(&awaited, used.rows[i]);
        }
    }
    uses_fini(&used);
    return awaited;
}

struct uses pg_table_body_needs(const struct catalog *c, const struct func_env *env,
                                const struct table *t)
{
    struct uses used = {.lists = true}, needed = {.lists = true};

    body_needs_of_table(c, env, t, &used);
    for (size_t i = 0; table_has_computed(t) && i < t->n_indexes; i++) {
        if (pg_creates_index(c, env, t, &t->indexes[i]))
            body_needs_of_index(c, env, t, &t->indexes[i], &used);
    }
    for (size_t i = 0; i < used.n; i++) {
        if (!needs_table(c, env, (uint32_t)used.rows[i], t->id))
            uses_add(&needed, used.rows[i]);
    }
    uses_fini(&used);
    return needed;
}

/* Keys */

/* pg_dump can create these parts last, and their object without them. */
static bool moves_alone(const struct ref_link *l)
{
    return l->ref->part == PART_INDEX || l->ref->part == PART_CONSTRAINT ||
           (l->ref->part == PART_QUERY && l->from->view != NULL) ||
           object_has(l->from, OBJECT_IS_TABLE_RULE);
}

bool pg_dump_cannot_postpone(const struct catalog *c, const struct object *o)
{
    struct uses moved = {.lists = true};
    bool is_held = false;

    if (o->function != NULL || object_is_matview(o)) /* A view's query can be set last. */
        uses_add(&moved, o->id);
    for (size_t i = 0; !is_held && i < moved.n; i++) {
        for (const struct ref_link *l = refs_to(c, (uint32_t)moved.rows[i]); l != NULL;
             l = l->next) {
            if (moves_alone(l))
                continue;
            is_held |= l->from->table != NULL && !object_is_matview(l->from);
            uses_add(&moved, l->from->id);
        }
    }
    uses_fini(&moved);
    return is_held;
}
