#include "sql/ddl/ddl_ask.h"

#include "sql/bind/routine.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_int.h"

enum { FOREIGN_ROWS = 1000 }; /* whose parents are looked for at once */

/* They were bound for us alone. */
static void leave_out_not_valid(struct domain_rules *d)
{
    size_t n = 0;

    for (size_t i = 0; i < d->n; i++) {
        if (!d->items[i].not_valid)
            d->items[n++] = d->items[i];
    }
    d->n = n;
    if (d->inner != NULL)
        leave_out_not_valid((struct domain_rules *)(uintptr_t)d->inner);
}

void owner_env_init(struct owner_env *o, const struct catalog *c, const struct table *t,
                    const struct func_env *caller)
{
    const struct func_user *user = caller->user;

    *o = (struct owner_env){.env = *caller};
    if (user == NULL)
        return;
    o->owner = roles_owner_of(c, t, user);
    if (o->owner.role != user->role && roles_has_rights_of(c, user->role, o->owner.role))
        o->env.user = &o->owner;
}

struct acting owner_env_enter(const struct owner_env *o)
{
    return o->env.user == &o->owner ? acting_begin(&o->env, &o->owner) : (struct acting){0};
}

static const struct table *find_changed_table(const void *change, uint32_t id)
{
    const struct change *c = change;

    return ddl_latest(c, catalog_table_by_id(c->catalog, id));
}

struct rules_source ask_source(const struct ask *a)
{
    return (struct rules_source){a->o.catalog, a->o.txn,
                                 a->o.lock == TXN_LOCK_NONE ? TXN_READ_ONLY : TXN_READ_WRITE,
                                 a->guest};
}

enum status ddl_open_guest(const struct change *c, const struct table *t,
                           const struct table_rules *rules, const struct func_env *env,
                           struct guest **io, struct err *err)
{
    const struct guest_request request = {
        c->catalog, t, c->txn, TXN_READ_WRITE, env, {c->env->deadline_mono_ns, c->env->cancel}};

    return rules_run_statements(rules) ? guest_open(&c->env->guests, &request, io, err) : ST_OK;
}

static enum status bind_as_owner(struct ask *a, struct err *err)
{
    struct bind_options opts = {.catalog = a->o.catalog, .env = &a->as_owner.env, .mem = &a->mem};
    const struct acting acting = owner_env_enter(&a->as_owner);
    enum status st = bind_rules(&opts, &a->table, &a->rules, err);

    acting_end(acting);
    return st;
}

/* A job has no session, without which the body of a function may not even bind. */
static enum status bind_with_guest(struct ask *a, struct err *err)
{
    struct func_env *env = &a->as_owner.env;
    const struct guest_request request = {a->o.catalog, &a->table,
                                          a->o.txn,     ask_source(a).mode,
                                          env,          {env->deadline_mono_ns, env->cancel}};
    bool has_session = env->catalog != NULL;
    enum status bound = bind_as_owner(a, err), st = ST_OK;

    if (bound == ST_OK ? !rules_run_statements(&a->rules) : has_session)
        return bound;
    TRY(guest_open(a->o.guests, &request, &a->guest, err));
    if (a->guest == NULL)
        return bound;
    guest_serve(a->guest, env);
    if (!has_session)
        TRY(bind_as_owner(a, err));
out:
    return st;
}

enum status ask_init(struct ask *a, const struct ask_options *o, struct err *err)
{
    const struct table *t = o->table;
    struct constraint *asked;
    bool foreign = false;
    enum status st;

    *a = (struct ask){.o = *o, .table = *t};
    arena_init(&a->mem, o->memory);
    arena_init(&a->note_mem, o->memory);
    arena_init(&a->row_mem, o->memory);
    asked = arena_alloc(&a->mem, (t->n_constraints + 1) * sizeof *asked);
    a->table.constraints = asked;
    a->table.partition_of = o->partition_too ? t->partition_of : 0;
    a->table.n_constraints = a->table.n_references = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].not_valid)
            continue;
        asked[a->table.n_constraints++] = t->constraints[i];
        foreign |= t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY;
    }
    if (foreign)
        a->foreign = foreign_new(
            &(struct foreign_env){.catalog = o->catalog,
                                  .altered = o->altered,
                                  .find_table = o->change != NULL ? find_changed_table : NULL,
                                  .finder = o->change,
                                  .txn = o->txn,
                                  .env = o->env,
                                  .pool = &a->pool,
                                  .lock = o->lock,
                                  .mem = &a->mem,
                                  .note_mem = &a->note_mem,
                                  .row_mem = &a->row_mem,
                                  .orphan = o->broken,
                                  .only_foreign = true,
                                  .arg = o->arg});
    owner_env_init(&a->as_owner, o->catalog, t, o->env);
    if (a->as_owner.owner.superuser && o->env->user->superuser &&
        o->env->user->stored_author == 0) {
        a->as_owner.owner.is_job = true; /* other roles' code runs as they do in a job */
        a->as_owner.env.user = &a->as_owner.owner;
    }
    st = bind_with_guest(a, err);
    for (size_t i = 0; st == ST_OK && i < a->rules.n_domains; i++)
        leave_out_not_valid((struct domain_rules *)(uintptr_t)a->rules.domains[i].domain);
    return st;
}

void ask_fini(struct ask *a)
{
    guest_close(a->guest);
    foreign_free(a->foreign);
    buf_fini(&a->pool.key);
    buf_fini(&a->pool.value);
    arena_fini(&a->mem);
    arena_fini(&a->note_mem);
    arena_fini(&a->row_mem);
}

static enum status tell_broken(struct ask *a, const struct constraint *k, const struct datum *row,
                               struct err *err)
{
    enum status st = ST_OK;

    buf_reset(&a->pool.key);
    TRY(row_key(&a->pool.key, &a->table, &a->table.indexes[0], row, err));
    TRY(a->o.broken(a->o.arg, k, buf_bytes(&a->pool.key), err));
out:
    return st;
}

static enum status has_null(struct ask *a, const struct column *c, const struct datum *row,
                            struct err *err)
{
    const struct table *t = &a->table;

    if (a->o.broken != NULL)
        return tell_broken(a, &(struct constraint){.name = c->name}, row, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_NOT_NULL_VIOLATION,
                  "column \"%s\" of relation \"%s\" contains null values", c->name, t->name);
    return err_table(err, t->schema_name, t->name, c->name, NULL);
}

static enum status breaks_check(struct ask *a, const struct constraint *k, const struct datum *row,
                                struct err *err)
{
    const struct table *t = &a->table;

    if (a->o.broken != NULL)
        return tell_broken(a, k, row, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                  "check constraint \"%s\" of relation \"%s\" is violated by some row", k->name,
                  t->name);
    return err_table(err, t->schema_name, t->name, NULL, k->name);
}

/* An outer join gives a materialized view NULLs of any domain. */
static enum status check_domains(const struct rules_env *e, const struct datum *row,
                                 struct err *err)
{
    enum status st = ST_OK;

    if (e->table->query == NULL)
        return rules_check_domains(e, row, err);
    for (size_t i = 0; st == ST_OK && i < e->rules->n_domains; i++) {
        const struct row_domain *d = &e->rules->domains[i];

        if (!row[d->column].null)
            st = domain_check(d->domain, &row[d->column], e->env, e->mem, err);
    }
    return st;
}

static enum status ask_domains(struct ask *a, const struct rules_env *e, const struct datum *row,
                               struct err *err)
{
    struct err why;
    enum status st;

    if (a->o.broken == NULL)
        return check_domains(e, row, err);
    err_clear(&why);
    st = check_domains(e, row, &why);
    if (st == ST_OK)
        return ST_OK;
    if (strcmp(why.sqlstate, SQLSTATE_CHECK_VIOLATION) == 0 ||
        strcmp(why.sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0)
        return tell_broken(a, &(struct constraint){.name = why.constraint}, row, err);
    if (err != NULL) /* a check that could not be run says nothing about the row */
        *err = why;
    return st;
}

static enum status ask_rules(struct ask *a, const struct datum *row, struct err *err)
{
    const struct table *t = &a->table;
    struct rules_env e = {
        .table = t, .rules = &a->rules, .env = &a->as_owner.env, .mem = &a->row_mem};
    bool holds;
    enum status st = ST_OK;

    TRY(ask_domains(a, &e, row, err));
    for (size_t i = 0; i < t->n_columns; i++) {
        if (row[i].null && t->columns[i].not_null)
            TRY(has_null(a, &t->columns[i], row, err));
    }
    for (size_t i = 0; i < a->rules.n_checks; i++) {
        TRY(rule_holds(&e, a->rules.checks[i].cond, row, &holds, err));
        if (!holds)
            TRY(breaks_check(a, a->rules.checks[i].constraint, row, err));
    }
    if (a->rules.partition == NULL)
        return ST_OK;
    TRY(rules_fit_partition(&e, row, &holds, err));
    if (!holds)
        TRY(tell_broken(a, &(struct constraint){.name = ASK_PARTITION_CONSTRAINT}, row, err));
out:
    return st;
}

enum status ask_row(struct ask *a, const struct datum *row, struct err *err)
{
    const struct acting acting = owner_env_enter(&a->as_owner);
    enum status st = ask_rules(a, row, err);

    acting_end(acting);
    TRY(st);
    arena_reset(&a->row_mem);
    if (a->foreign == NULL)
        return ST_OK;
    TRY(foreign_note(a->foreign, &a->table, NULL, row, err));
    if (++a->n_noted % FOREIGN_ROWS == 0 && a->o.lock == TXN_LOCK_NONE)
        TRY(foreign_settle(a->foreign, err));
out:
    return st;
}

enum status ask_end(struct ask *a, struct err *err)
{
    return a->foreign != NULL ? foreign_settle(a->foreign, err) : ST_OK;
}
