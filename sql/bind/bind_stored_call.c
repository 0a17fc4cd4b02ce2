/*
 * Calls of SQL functions in indexes, partition keys and generated columns.
 *
 * There a body resolves its names by a fixed search path, and in a query by the session's. So one
 * call can have two meanings, which func.resolution tells apart.
 */
#include "base/arena_array.h"
#include "base/array.h"
#include "base/hash.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/partition_key.h"
#include "sql/bind/routine.h"
#include "sql/bind/session_calls.h"
#include "sql/bind/stored_names.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row_type.h"
#include "sql/reject.h"

static void add_node(void *arg, const struct bx *e, unsigned level)
{
    uint64_t *sum = arg;

    (void)level;
    *sum = hash_add(*sum, e->type);
    if (e->kind == BX_FUNC && e->func.func->id == 0)
        *sum = hash_add(*sum, e->func.func->original != NULL
                                  ? (uintptr_t)e->func.func->original + e->func.func->collation
                                  : (uintptr_t)e->func.func);
    if (e->kind == BX_TYPMOD && e->typmodded.domain != NULL)
        *sum = hash_add(*sum, e->typmodded.domain->id);
}

uint64_t resolution_of(const struct bx *value, uint64_t calls)
{
    bx_walk(value, add_node, &calls);
    return calls;
}

/* The functions that a search for statements has found, each once. */
struct called {
    const struct routine *items[ROUTINES_MAX];
    size_t n;
    bool enters_domains; /* a cast to one runs its checks */
    struct {
        ARRAY_OF(const struct domain_rules *)
    } entered; /* nested row types share their rules */
};

static void add_calls_of_domain(struct called *all, const struct domain_rules *d);

static bool add_called(void *arg, struct bx **e)
{
    struct called *all = arg;
    const struct routine *r = (*e)->kind == BX_FUNC ? (*e)->func.func->routine : NULL;
    size_t i = 0;

    while (r != NULL && i < all->n && all->items[i] != r)
        i++;
    if (r != NULL && i == all->n && i < ROUTINES_MAX)
        all->items[all->n++] = r;
    if (all->enters_domains && (*e)->kind == BX_TYPMOD)
        add_calls_of_domain(all, (*e)->typmodded.domain);
    return bx_each(*e, add_called, all);
}

/* Returns r if it is not one expression, or an interpreted function that it calls; or NULL. */
static const struct routine *callee_with_statements(struct binder *b, const struct routine *r)
{
    struct called *all = arena_alloc(b->mem, sizeof *all);

    all->items[0] = r;
    all->n = 1;
    all->enters_domains = false;
    for (size_t i = 0; i < all->n; i++) {
        struct bx *value = all->items[i]->value;

        /* Release 0.1.0 let an expression call any SQL function, and indexed empty tables so. */
        if (value == NULL && all->items[i]->ready && (i == 0 || all->items[i]->interpreted))
            return all->items[i];
        if (value != NULL)
            (void)add_called(all, &value); /* it never stops the walk */
    }
    return NULL;
}

static void add_calls_of(struct called *all, struct bx *e)
{
    (void)add_called(all, &e); /* it never stops the walk */
}

static void add_calls_of_domain(struct called *all, const struct domain_rules *d)
{
    for (; d != NULL; d = d->inner) {
        for (size_t i = 0; i < all->entered.n; i++) {
            if (all->entered.items[i] == d)
                return;
        }
        *ARRAY_PUSH(&all->entered) = d;
        for (size_t k = 0; k < d->n; k++)
            add_calls_of(all, d->items[k].cond);
    }
}

/* Ends the search. An IMMUTABLE function may read settings or the catalog all the same. */
static bool any_needs_session(struct called *all, bool or_statements)
{
    bool needs = false;

    for (size_t i = 0; i < all->n && !needs; i++) {
        struct bx *value = all->items[i]->value;

        needs = value == NULL ? or_statements : bind_needs_session(value);
        if (value != NULL)
            add_calls_of(all, value);
    }
    ARRAY_FINI(&all->entered);
    return needs;
}

bool calls_need_session(struct bx *e)
{
    struct called all = {.enters_domains = true};

    add_calls_of(&all, e);
    return any_needs_session(&all, false);
}

static uint64_t resolution_of_calls(struct bx *e)
{
    struct called all = {.enters_domains = true};
    uint64_t sum = 0;

    add_calls_of(&all, e);
    for (size_t i = 0; i < all.n; i++)
        sum = hash_add(sum, all.items[i]->func.resolution);
    ARRAY_FINI(&all.entered);
    return sum;
}

bool calls_resolve_alike(struct bx *a, struct bx *b)
{
    return resolution_of_calls(a) == resolution_of_calls(b);
}

bool rules_run_statements(const struct table_rules *rules)
{
    struct called all = {.enters_domains = true};

    for (size_t i = 0; i < rules->n_domains; i++)
        add_calls_of_domain(&all, rules->domains[i].domain);
    for (size_t i = 0; i < rules->n_checks; i++)
        add_calls_of(&all, rules->checks[i].cond);
    for (size_t i = 0; i < rules->n_generated; i++)
        add_calls_of(&all, rules->generated[i].value);
    for (size_t i = 0; i < rules->n_computed; i++)
        add_calls_of(&all, rules->computed[i].value);
    for (const struct partition_rule *r = rules->partition; r != NULL; r = r->above) {
        for (size_t i = 0; i < r->key.table->partitioning->n_columns; i++)
            add_calls_of(&all, r->key.values[i]);
    }
    return any_needs_session(&all, true);
}

/* The session that defines the object would compute other values than the object will have. */
static enum status check_meaning(struct binder *b, const struct expr *e,
                                 const struct routine_use *use, const struct routine *r,
                                 struct err *err)
{
    struct routine_use in_query = *use;
    struct routine *other;
    enum status st;

    if (r->value == NULL || !routine_bodies_are_checked(b->opts->env))
        return ST_OK;
    in_query.stored = false;
    st = routine_for(b, &in_query, &other, err);
    if (st != ST_OK || other->value == NULL || other->func.resolution == r->func.resolution)
        return st;
    (void)reject_at(err, e->pos, SQLSTATE_INVALID_OBJECT_DEFINITION,
                    "function %s would mean something else here than in a query", r->func.name);
    return err_hint(err, "In an index or a generated column, a function resolves names in its own "
                         "schema and in public. Add schemas to the names in its body.");
}

static bool creates_staged_table(const struct catalog *c, const struct block *k)
{
    const struct table *t = k->query->n_rtes > 0 ? k->query->rtes[0]->table : NULL;

    return t != NULL && schema_is_staged(c, t->schema) && catalog_table_by_id(c, t->id) == NULL;
}

/* In a dump or a restore, a body may name what comes later, or what was renamed since the column
 * was made. A restore copies generated values, and routes no rows by their partition keys. */
static bool may_lack_names(const struct binder *b, const struct block *k, const struct routine *r)
{
    return r->failure != NULL &&
           strcmp(r->failure->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0 &&
           (schema_is_staged(b->opts->catalog, r->object->schema) ||
            creates_staged_table(b->opts->catalog, k) ||
            (k->clause == CLAUSE_GENERATED && !routine_bodies_are_checked(b->opts->env)));
}

/* An index is filled, and a generated column computed, also where no statement runs. */
enum status check_stored_call(struct binder *b, const struct block *k, const struct expr *e,
                              const struct routine_use *use, const struct routine *r,
                              struct err *err)
{
    const struct routine *callee;

    if (r->func.volatility != FUNC_IMMUTABLE || may_lack_names(b, k, r))
        return ST_OK;
    if (r->failure != NULL && err != NULL)
        *err = *r->failure;
    if (r->failure != NULL)
        return err_hint(err, "In an index or a generated column, a function resolves names in its "
                             "own schema and in public.");
    /* A restore copies generated values, so there only the outermost function is restricted. */
    if (k->clause == CLAUSE_GENERATED)
        callee = r->ready && r->value == NULL ? r : NULL;
    else
        callee = callee_with_statements(b, r);
    if (callee == NULL)
        return check_meaning(b, e, use, r, err);
    (void)bind_unsupported(
        err, e->pos,
        "in an index, a partition key or a generated column, a function that is more than one "
        "expression");
    return err_hint(err, "Write function %s in SQL, as one expression.", callee->func.name);
}

static uint32_t owner_of(const struct object *o)
{
    return o->owner != 0 ? o->owner : CATALOG_SUPERUSER;
}

/* The authors of the bodies that lead to the name could run any code anyway. */
static bool is_trusted(struct binder *b, uint32_t role, uint32_t table_owner)
{
    for (const struct routine *r = binder_shared(b)->routines; r != NULL; r = r->next) {
        if (!r->ready && r->failure == NULL && owner_of(r->object) == role)
            return true;
    }
    return role == b->opts->env->user->stored_author ||
           roles_is_superuser(b->opts->catalog, role) ||
           roles_is_member(b->opts->catalog, role, table_owner);
}

static bool acts_for_weaker_role(const struct func_user *user)
{
    return user->on_behalf != NULL && !user->on_behalf->superuser &&
           user->on_behalf->role != user->role;
}

/* A superuser that calls another role's function trusts that role with everything. */
static bool runs_only_superusers_code(struct binder *b)
{
    const struct func_user *user = b->opts->env->user;

    for (const struct routine *r = binder_shared(b)->routines; r != NULL; r = r->next) {
        if (!r->ready && r->failure == NULL &&
            !roles_is_superuser(b->opts->catalog, owner_of(r->object)))
            return false;
    }
    return user->superuser && user->stored_author != 0 &&
           (user->stored_author == ROLES_NO_AUTHOR ||
            roles_is_superuser(b->opts->catalog, user->stored_author));
}

/* A writer that can replace one of the calling functions gains nothing by redirecting a name. */
static bool is_in_body_of_writer(struct binder *b, uint32_t writer)
{
    const struct catalog *c = b->opts->catalog;
    uint32_t author = b->opts->env->user->author;

    for (const struct routine *r = binder_shared(b)->routines; r != NULL; r = r->next) {
        if (!r->ready && r->failure == NULL && roles_is_member(c, writer, owner_of(r->object)))
            return true;
    }
    return author != 0 && roles_is_member(c, writer, author);
}

/* Reports whether an untrusted role could have put `found` on the writer's path without the help
 * of a trusted one. */
static bool is_in_strangers_schema(struct binder *b, const struct object *found)
{
    const struct func_user *user = b->opts->env->user;
    const struct object *schema = catalog_object_by_id(b->opts->catalog, found->schema);

    return schema != NULL && schema->owner != 0 && schema->owner != ROLES_DATABASE_OWNER_ID &&
           owner_of(found) != user->author && schema->owner != user->author &&
           !is_trusted(b, owner_of(found), user->role) && !is_trusted(b, schema->owner, user->role);
}

/* A foreign key's action runs as its table's owner, but with the search path of the writer, who
 * could lead a name to its own code or to an accomplice's. */
static enum status check_not_writers(struct binder *b, const struct object *found, struct err *err)
{
    const struct func_user *user = b->opts->env != NULL ? b->opts->env->user : NULL;
    const struct catalog *c = b->opts->catalog;

    if (user == NULL || user->on_behalf == NULL || (user->author == 0 && !b->opts->by_names) ||
        roles_is_superuser(c, owner_of(found)))
        return ST_OK;
    for (const struct func_user *writer = user->on_behalf; writer != NULL;
         writer = writer->on_behalf) {
        if (writer->superuser || roles_is_member(c, writer->role, user->role) ||
            !(roles_is_member(c, writer->role, owner_of(found)) ||
              is_in_strangers_schema(b, found)) ||
            is_in_body_of_writer(b, writer->role))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "code that runs as a table's owner cannot find another role's %s %s through "
                      "the writer's search path",
                      object_noun(found), found->name);
        return err_hint(err, "Qualify the name with its schema, or give the object to the owner "
                             "of the table.");
    }
    return ST_OK;
}

/* PostgreSQL computes these values as the writer, with its path. Here a writer, or the owner of the
 * database, could otherwise put its own code under a name, as by a temporary view or by renaming a
 * schema. A superuser is kept from that code in its own statements and jobs too. */
static enum status check_name(struct binder *b, const char *schema, const struct object *found,
                              bool has_code, struct err *err)
{
    const struct func_user *user = b->opts->env != NULL ? b->opts->env->user : NULL;
    bool is_stored = b->opts->stored && b->opts->by_names;

    if (schema == NULL && has_code && check_not_writers(b, found, err) != ST_OK)
        return ST_REJECT;
    if (user == NULL || (!is_stored && user->stored_author == 0) ||
        (user->stored_author == ROLES_NO_AUTHOR && !b->opts->by_names))
        return ST_OK;
    if (is_stored && catalog_is_temp(found->id) && found->function == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "an index or generated column cannot use temporary %s %s",
                       object_noun(found), found->name);
    if (!(acts_for_weaker_role(user) || (has_code && runs_only_superusers_code(b))) ||
        is_trusted(b, owner_of(found), user->role))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "code that runs as a table's owner cannot find another role's %s %s by name",
                  object_noun(found), found->name);
    return err_hint(err, "Give it to the owner of the table or of the function that names it, or "
                         "write that function with RETURN or BEGIN ATOMIC.");
}

enum status check_stored_name(struct binder *b, const char *schema, const struct object *found,
                              struct err *err)
{
    const struct func_user *user = b->opts->env != NULL ? b->opts->env->user : NULL;

    /* Reading a table runs its policies, except for a superuser. */
    return check_name(b, schema, found,
                      found->table == NULL ||
                          (found->table->row_security && user != NULL && !user->superuser),
                      err);
}

enum status check_stored_row_type(struct binder *b, const char *schema, const struct object *found,
                                  struct err *err)
{
    const struct table *t = found->table;

    for (size_t i = 0; schema == NULL && t != NULL && i < t->n_columns; i++) {
        if (t->columns[i].domain != 0 || row_type_has_domain(b->opts->catalog, t->columns[i].type))
            return check_not_writers(b, found, err);
    }
    return t != NULL || schema != NULL ? ST_OK : check_not_writers(b, found, err);
}

/* Reports whether a superuser acts unasked in an ordinary role's statement. Functions and domains
 * then run as their owners (author.h), which views and the rules of a written table cannot. */
static bool is_lent_superuser(const struct func_user *user)
{
    if (user == NULL || !user->superuser || !user->is_job)
        return false;
    while (user != NULL && user->superuser)
        user = user->on_behalf;
    return user != NULL;
}

static bool would_run_as_superuser(struct binder *b, const struct object *o)
{
    return b->opts->env != NULL && is_lent_superuser(b->opts->env->user) && !b->opts->as_written &&
           !roles_is_superuser(b->opts->catalog, owner_of(o));
}

static enum status refuse_use(const char *verb, const struct object *o, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "code that runs as a table's owner cannot %s another role's %s %s", verb,
                  object_noun(o), o->name);
    return err_hint(err, "Give it to a superuser, or the table whose code uses it to its owner.");
}

enum status check_stored_target(struct binder *b, const char *schema, const struct object *table,
                                struct err *err)
{
    if (would_run_as_superuser(b, table))
        return refuse_use("write", table, err);
    return check_name(b, schema, table, true, err);
}

enum status check_stored_view(struct binder *b, const struct object *view, struct err *err)
{
    const struct func_user *user = b->opts->env != NULL ? b->opts->env->user : NULL;

    if (would_run_as_superuser(b, view) ||
        (user != NULL && !b->opts->as_written && runs_only_superusers_code(b) &&
         !is_trusted(b, owner_of(view), user->role)))
        return refuse_use("read", view, err);
    return ST_OK;
}

enum status check_stored_domain(const struct bind_options *opts, const struct object *domain,
                                struct err *err)
{
    struct binder b = {.opts = opts, .mem = opts->mem};

    if (opts->env == NULL || opts->env->user == NULL || opts->env->user->stored_author == 0 ||
        opts->env->user->stored_author == ROLES_NO_AUTHOR)
        return ST_OK;
    /* The domain may be a column's, so it does not count as found through the search path. */
    return check_stored_name(&b, NAMES_BY_ID, domain, err);
}

enum status bind_check_variable_domain(const struct bind_options *opts, uint32_t domain,
                                       struct err *err)
{
    struct binder b = {.opts = opts, .mem = opts->mem};

    return check_not_writers(&b, catalog_object_by_id(opts->catalog, domain), err);
}

void stored_guard_superuser(struct func_env *env, struct arena *mem)
{
    struct func_user *user;

    if (env->user == NULL || !env->user->superuser || env->user->stored_author != 0)
        return;
    env->user = user = ARENA_COPY(mem, env->user, 1, 0);
    user->stored_author = ROLES_NO_AUTHOR;
}
