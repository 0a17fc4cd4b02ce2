#include "sql/sysviews/pg_loading.h"

#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/uses.h"
#include "sql/parse/parse.h"

/* Checks */

static enum status bind_stored_check(const struct bind_options *opts, const struct object *o,
                                     size_t at, struct err *err)
{
    const char *sql =
        o->table != NULL ? o->table->constraints[at].check_sql : o->domain->checks[at].sql;
    struct expr *e;
    struct bx *bound;
    enum status st;

    TRY(sql_parse_kept_expr(sql, opts->mem, &e, err));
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

bool pg_dump_cannot_check(const struct catalog *c, const struct func_env *env,
                          const struct object *o, size_t at)
{
    struct func_env own = *env;
    struct arena mem;
    const struct bind_options opts = {.catalog = c, .env = &own, .mem = &mem};
    struct err why;
    bool exceeds;

    if (!dump_is_reading(env) || !is_valid_check(o, at) ||
        !refs_run_code(c, refs_of_part(refs_of(c, o), PART_CONSTRAINT, at)))
        return false;
    own.defers_calls = true;
    arena_init(&mem, memory_statement_limit());
    /* Memory that only other sessions have taken says nothing about the check. */
    exceeds = bind_stored_check(&opts, o, at, &why) != ST_OK &&
              (mem.used > mem.budget || strcmp(why.sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0);
    arena_fini(&mem);
    return exceeds;
}

/* Indexes */

static void add_named_functions(const struct catalog *c, const char *body, struct uses *io)
{
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->function != NULL && strcasestr(body, o->name) != NULL)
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
