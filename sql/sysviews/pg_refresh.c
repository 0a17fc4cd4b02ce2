#include "sql/sysviews/pg_refresh.h"

#include "sql/bind/kept.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/uses.h"
#include "sql/sysviews/pg_loading.h"

/* Adds the views and functions that the query or body of `o` runs. */
static void add_sources(const struct catalog *c, const struct object *o, struct uses *io)
{
    const struct refs query = refs_of_part(refs_of(c, o), PART_QUERY, 0);

    for (size_t i = 0; i < query.n; i++) {
        const struct ref *r = &query.items[i];
        const struct object *source =
            r->form == REF_OBJECT || r->form == REF_CALL ? ref_target(c, o, r) : NULL;

        if (source != NULL && (source->function != NULL || object_query(source) != NULL))
            uses_add(io, source->id);
    }
}

/* Returns them at all depths. The caller frees the result. */
static struct uses all_sources(const struct catalog *c, const struct object *o)
{
    struct uses all = {.lists = true};

    add_sources(c, o, &all);
    for (size_t at = 0; at < all.n; at++)
        add_sources(c, catalog_object_by_id(c, (uint32_t)all.rows[at]), &all);
    return all;
}

static bool is_refusal(const struct err *why)
{
    return why != NULL && (strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0 ||
                           strcmp(why->sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0);
}

/* The error of a function is kept until it is called. */
static bool query_is_refused(const struct bind_options *opts, const struct select_stmt *select)
{
    const struct stmt query = {.kind = STMT_SELECT,
                               .select = (struct select_stmt *)(uintptr_t)select}; /* it is ours */
    struct bound bound;
    struct err why;

    if (bind_stmt(opts, &query, &bound, &why) != ST_OK)
        return is_refusal(&why);
    for (const struct routine *r = bound.routines; r != NULL; r = r->next) {
        if (is_refusal(r->failure))
            return true;
    }
    return false;
}

/* The query is bound as REFRESH binds it, also with the dump's row_security. */
static bool owner_is_refused(const struct catalog *c, const struct func_env *env,
                             const struct object *o)
{
    const struct func_user owner = roles_owner_of(c, o->table, env->user);
    const struct bind_rights rights = {c, c, owner.role, .all = false};
    struct func_env as_owner = *env;
    struct bind_params params = {0};
    struct arena mem;
    const struct bind_options opts = {
        .rights = &rights, .catalog = c, .env = &as_owner, .mem = &mem, .params = &params};
    const struct select_stmt *select;
    struct err why;
    bool refused;

    if (owner.superuser)
        return false;
    as_owner.user = &owner;
    as_owner.defers_calls = true;
    arena_init(&mem, PG_DUMP_BINDING_BYTES);
    refused = kept_query_parse(o->table->query, &mem, &select, &why) == ST_OK &&
              query_is_refused(&opts, select);
    refused |= mem.used > mem.budget;
    arena_fini(&mem);
    return refused;
}

static bool stays_empty(const struct catalog *c, const struct func_env *env, const struct object *o)
{
    struct uses sources = all_sources(c, o);
    bool reads_itself = uses_has(&sources, o->id);

    uses_fini(&sources);
    return reads_itself || o->table->unpopulated || o->owner == ROLES_UNOWNED_ID ||
           owner_is_refused(c, env, o);
}

/* pg_dump itself leaves a view empty that reads an empty one, but does not look into functions. */
bool pg_dump_cannot_refresh(const struct catalog *c, const struct func_env *env,
                            const struct object *o)
{
    struct uses sources;
    bool fails, calls = false;

    if (!object_is_matview(o) || !dump_is_reading(env))
        return false;
    fails = stays_empty(c, env, o);
    sources = all_sources(c, o);
    for (size_t i = 0; !fails && i < sources.n; i++) {
        const struct object *source = catalog_object_by_id(c, (uint32_t)sources.rows[i]);

        calls |= source->function != NULL; /* it precedes what it reads */
        fails = calls && object_is_matview(source) && stays_empty(c, env, source);
    }
    uses_fini(&sources);
    return fails;
}
