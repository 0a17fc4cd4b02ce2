/* Calls of the functions of extensions, which compete with the built-in ones and the users'. */
#include <stdlib.h>

#include "sql/bind/bind_int.h"
#include "sql/bind/named.h"
#include "sql/catalog/extension.h"
#include "sql/types/type_name.h"

/* Stored SQL names the extension by its id, and a name without a schema is a built-in one there. */
static bool may_mean(const struct binder *b, const struct expr_func *f, const struct extension *e)
{
    if (f->schema != NULL && strncmp(f->schema, NAMES_FUNCTION, strlen(NAMES_FUNCTION)) == 0)
        return strtoul(f->schema + strlen(NAMES_FUNCTION), NULL, 10) == e->id;
    return !f->builtin && extension_is_visible(b->opts->catalog, b->opts->env->path, e, f->schema);
}

static void add_candidate(struct binder *b, const struct func *f, struct func_choice *io)
{
    const struct func **all = arena_alloc(b->mem, (io->n_users + 1) * sizeof *all);

    for (size_t i = 0; i < io->n_users; i++)
        all[i] = io->users[i];
    all[io->n_users++] = f;
    io->users = all;
    /* It is also built in, but a dump has to name the extension's for PostgreSQL to load it. */
    io->users_only |= strcmp(f->name, "uuid_generate_v4") == 0;
}

enum status bind_extension_candidates(struct binder *b, const struct expr_func *f,
                                      struct func_choice *io, struct err *err)
{
    const struct extension *e;

    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        const struct func *next = extension_next_function(e, f->name, NULL);

        if (io->n_users == 0 && extension_check_function(e, f->name, NULL) != ST_OK &&
            may_mean(b, f, e))
            return extension_check_function(e, f->name, err);
        if (next == NULL || !may_mean(b, f, e))
            continue;
        for (; next != NULL; next = extension_next_function(e, f->name, next)) {
            if ((size_t)next->n_args == f->args.n)
                add_candidate(b, next, io);
        }
    }
    return ST_OK;
}

static void note_use(struct binder *b, const struct expr_func *f, const struct extension *e,
                     const struct func *chosen)
{
    struct bind_type_use *use;

    bind_note_named(b, e->id);
    if (b->opts->uses == NULL)
        return;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_type_use){
        .id = e->id, .next = b->opts->uses->types, .call = f, .chosen = chosen};
    b->opts->uses->types = use;
}

enum status bind_extension_call(struct binder *b, const struct expr_func *f,
                                const struct func *chosen, struct err *err)
{
    const struct extension *e = extension_of_function(chosen);

    if (e == NULL)
        return ST_OK;
    note_use(b, f, e, chosen);
    return names_check_usage(b->opts->catalog, b->opts->env->path, f->schema, err);
}

const struct expr *bind_extension_aggregate(struct binder *b, const struct expr *call)
{
    const struct extension *citext = extension_by_id(CITEXT_MARK_ID);
    const struct expr_func *f = &call->func;
    struct expr *plain;

    if (f->schema == NULL || strcmp(f->schema, "pg_catalog") == 0 ||
        (strcmp(f->name, "min") != 0 && strcmp(f->name, "max") != 0) || !may_mean(b, f, citext))
        return call;
    note_use(b, f, citext, NULL);
    plain = arena_alloc(b->mem, sizeof *plain);
    *plain = *call;
    plain->func.schema = NULL;
    return plain;
}
