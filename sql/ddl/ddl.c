#include "sql/ddl/ddl.h"
#include "sql/catalog/row_type.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/later_builtins.h"
#include "sql/catalog/names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/temp_guard.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_composite.h"
#include "sql/ddl/ddl_computed.h"
#include "sql/ddl/ddl_cycles.h"
#include "sql/ddl/ddl_extension.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_interleave.h"
#include "sql/ddl/ddl_matview.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/ddl/ddl_row_users.h"
#include "sql/ddl/ddl_trigger.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/ddl/index_settings.h"
#include "sql/reject.h"
#include "txn/admin/version.h"
#include "txn/run.h"
#include "txn/tables/table_locks.h"

enum { CHANGE_TRIES = 50 };

void ddl_notice(const struct ddl_env *env, const char *sqlstate, const char *severity,
                const char *fmt, ...)
{
    char text[256];
    struct err note;
    va_list args;

    if (env->notice == NULL)
        return;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    err_clear(&note);
    (void)err_set(&note, ST_OK, sqlstate, "%s", text);
    env->notice(env->notice_arg, &note, severity);
}

/* Temporary objects among the others: they are asked, refuse and go as those do. */
static enum status add_temp(struct change *c, const struct ddl_env *env, struct err *err)
{
    struct catalog *all;
    enum status st = catalog_with_temp(c->catalog, env->local, c->catalog->from, &all, err);

    if (st != ST_OK)
        return st;
    catalog_unref(c->catalog); /* the new one holds what it needs of it */
    c->catalog = all;
    return ST_OK;
}

struct notice {
    struct err note;
    const char *severity;
};

static void keep_notice(void *arg, const struct err *note, const char *severity)
{
    struct change *c = arg;

    buf_put(&c->notices, &(struct notice){*note, severity}, sizeof(struct notice));
}

static void tell_notices(const struct change *c, const struct ddl_env *env)
{
    for (size_t at = 0; at < c->notices.len; at += sizeof(struct notice)) {
        struct notice n;

        memcpy(&n, c->notices.ptr + at, sizeof n);
        env->notice(env->notice_arg, &n.note, n.severity);
    }
}

static enum status ask_guard(const struct ddl_env *env, struct catalog *all_committed,
                             const struct catalog *own, struct err *err)
{
    struct catalog *committed;
    enum status st;

    if (env->guard == NULL)
        return ST_OK;
    committed = catalog_of_database(all_committed, env->database);
    st = env->guard->admit(env->guard->arg, committed, own, err);
    catalog_unref(committed);
    return st;
}

/* The catalog of now, which may be newer than that of the caller's environment, with what the transaction has made of it. */
static enum status read_catalog(struct change *c, const struct ddl_env *env,
                                struct catalog_writes *out_written, struct err *err)
{
    struct txn_patience how = ddl_patience(env);
    struct catalog *now = NULL, *all = NULL, *own = NULL;
    struct txn_schema_lease lease;
    enum status st;

    if (env->dry_run != NULL)
        now = catalog_ref(env->dry_run->catalog);
    else
        TRY(catalog_cache_current(env->cache, &how, &lease, &now, err));
    (void)text_rules_use(catalog_expected_text_rules(now, env->space));
    if (env->database >= CATALOG_FIRST_ID && catalog_object_by_id(now, env->database) == NULL)
        TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                    "the database of this session has been dropped"));
    TRY(catalog_written(c->txn, c->mem, out_written, err));
    if (out_written->n > 0)
        TRY(catalog_with_writes(now, out_written, &all, err));
    own = catalog_of_database(all != NULL ? all : now, env->database);
    TRY(ask_guard(env, now, own, err));
    c->catalog = catalog_watched(catalog_ref(own), c->watch);
out:
    catalog_unref(own);
    catalog_unref(all);
    catalog_unref(now);
    return st;
}

static enum status open_change(struct change *c, const struct ddl_env *env,
                               struct catalog_writes *out_written, struct err *err)
{
    enum status st = ST_OK;

    if (env->temp_id != NULL)
        c->catalog = catalog_ref(env->temp_catalog);
    else
        TRY(read_catalog(c, env, out_written, err));
    c->named = catalog_ref(c->catalog);
    if (env->temp_id == NULL && env->local != NULL)
        TRY(add_temp(c, env, err));
    c->own_env = *env;
    if (env->env != NULL)
        c->func_env = *env->env;
    c->func_env.enums = &c->catalog->enums;
    c->own_env.env = &c->func_env;
    if (env->notice != NULL) {
        c->own_env.notice = keep_notice;
        c->own_env.notice_arg = c;
    }
    c->env = &c->own_env;
    c->owner =
        env->env == NULL || env->env->user == NULL ? CATALOG_SUPERUSER : env->env->user->role;
out:
    return st;
}

/* One change, in all its runs. */
struct order {
    const struct ddl_env *env;
    change_fn fn;
    const void *arg;
    struct txn *txn;
    bool unchanged; /* as the last run has it */
    uint64_t job;
    int n_attempts; /* of a change in a transaction of its own */
};

struct touched {
    uint32_t id;
    const struct table *now; /* NULL: dropped */
    struct touched *next;
    struct touched *below[2]; /* in the tree, whose level n branches on bit n of an id */
};

static enum status follow_logging(struct change *c, struct err *err)
{
    enum status st = ST_OK;

    for (const struct touched *x = c->touched; st == ST_OK && x != NULL; x = x->next)
        if (x->now != NULL && x->now == ddl_latest(c, x->now))
            st = ddl_follow_logging(c, x->now, err);
    return st;
}

enum status ddl_check_written_tables(struct change *c, struct err *err)
{
    struct catalog *after = NULL;
    bool compared = false;
    enum status st = ST_OK;

    for (const struct touched *x = c->touched; x != NULL; x = x->next) {
        const struct object *was = catalog_object_by_id(c->named, x->id);
        struct object now = {.kind = OBJECT_TABLE, .id = x->id, .table = x->now};

        if (x->now == NULL || x->now != ddl_latest(c, x->now))
            continue;
        now.schema = x->now->schema;
        now.name = x->now->name;
        TRY(ddl_check_relation_name(c, &now, err));
        TRY(ddl_check_hidden_type(c, &now, err));
        if (was == NULL || !row_type_fields_differ(was, &now))
            continue;
        if (!compared)
            TRY(ddl_check_meanings(c, was, err));
        compared = true; /* that compares the whole change */
        TRY(ddl_check_row_users(c, was, &after, err));
    }
out:
    catalog_unref(after);
    return st;
}

/* Each index of such a table is cut at each value that has a policy. */
static bool has_placed_rows(const struct change *c)
{
    struct uses *watching = watch_into(c->watch, NULL);
    bool any = false;

    for (const struct touched *x = c->touched; x != NULL && !any; x = x->next)
        any = x->now != NULL && place_rows(c->catalog, x->now) != NULL;
    watch_into(c->watch, watching);
    return any;
}

static enum status run_watched(struct change *c, const struct order *o, struct err *err)
{
    struct uses *watching = watch_into(c->watch, c->claims != NULL ? &c->claims->seen : NULL);
    bool checked = o->env->stmt != NULL && !ddl_is_free(c);
    enum status st = ST_OK;

    if (checked)
        TRY(ddl_check_rights(c, o->env->stmt, err));
    TRY(o->fn(c, o->arg, err));
    if (checked)
        TRY(ddl_check_authorized(c, o->env->stmt, err));
    if (checked && (c->places || has_placed_rows(c)))
        TRY(ddl_check_tablets(c, err));
    if (o->env->stmt != NULL &&
        (o->env->stmt->kind == STMT_CREATE_TABLE || o->env->stmt->kind == STMT_ALTER_TABLE))
        TRY(follow_logging(c, err));
    if (o->env->stmt != NULL)
        TRY(ddl_check_written_tables(c, err));
    if (c->touched != NULL && c->claims != NULL) /* a trigger's change writes its table too */
        TRY(ddl_follow_expiry_waits(c, err));
out:
    watch_into(c->watch, watching);
    return st;
}

/* A change of permanent objects must not take a name that means a temporary one for another's. */
static enum status run_guarded(struct change *c, const struct order *o, struct err *err)
{
    struct temp_guard guard;
    enum status st;

    if (o->env->temp_id != NULL || o->env->temp_catalog == NULL)
        return run_watched(c, o, err);
    temp_guard_init(&guard, c->func_env.path, o->env->temp_catalog);
    c->func_env.path = &guard.path;
    st = run_watched(c, o, err);
    c->func_env.path = guard.original;
    return c->outdated ? st : temp_guard_check(&guard, st, err);
}

static enum status run_once(struct order *o, struct claims *claims, bool *out_outdated,
                            struct err *err)
{
    struct arena mem;
    struct watch own_watch = {0};
    struct change c = {.mem = &mem, .txn = o->txn, .claims = claims};
    enum status st;

    arena_init(&mem, o->env->memory);
    c.watch = o->env->watch != NULL ? o->env->watch : &own_watch;
    TRY(open_change(&c, o->env, &c.earlier, err));
    st = run_guarded(&c, o, err);
    if (st == ST_OK && c.changed && claims != NULL)
        st = ddl_lock_changed(&c, err);
    o->unchanged = !c.changed;
    o->job = c.job;
out:
    *out_outdated = c.outdated;
    if (st != ST_ABORT)
        tell_notices(&c, o->env);
    buf_fini(&c.notices);
    uses_fini(&c.index_names);
    catalog_unref(c.named);
    catalog_unref(c.catalog);
    arena_fini(&mem);
    return st;
}

/* Q5: a transaction that has lost its locks may have seen a violation that never existed. */
static enum status confirm_row_error(struct txn *txn, enum status st, struct err *err)
{
    struct err why;

    if (st != ST_REJECT || err == NULL ||
        (memcmp(err->sqlstate, "22", 2) != 0 && memcmp(err->sqlstate, "23", 2) != 0) ||
        txn_answer(txn, &why) == ST_OK)
        return st;
    *err = why;
    return why.st;
}

/* Until it has run by a catalog that its locks keep as it is: ddl_claim.c. */
static enum status run_claimed(struct order *o, struct err *err)
{
    struct claims claims;
    size_t start;
    bool outdated;
    enum status st;

    if (o->env->temp_id != NULL)
        return run_once(o, NULL, &outdated, err);
    claims_init(&claims);
    start = txn_savepoint(o->txn);
    for (int i = 0;; i++) {
        st = run_once(o, &claims, &outdated, err);
        if (!outdated || i == CHANGE_TRIES)
            break;
        TRY(txn_rollback_to(o->txn, start, err));
        claims_restart(&claims);
        if (o->env->catch_up == NULL || o->txn != o->env->txn)
            continue;
        txn_release(o->txn, start); /* another run must not undo the work */
        st = o->env->catch_up(o->env->session, err);
        start = txn_savepoint(o->txn);
        TRY(st);
    }
    st = confirm_row_error(o->txn, st, err);
out:
    txn_release(o->txn, start);
    claims_fini(&claims);
    return st;
}

static enum status change_alone(struct txn *t, void *arg, struct err *err)
{
    struct order *o = arg;
    struct txn_patience how = ddl_patience(o->env);
    enum status st;

    o->txn = t;
    if (o->env->show_txn != NULL)
        o->env->show_txn(o->env->session, t);
    txn_set_lock_timeout(t, o->env->lock_timeout_ns);
    /* A publication locks out all new tables, unlike in PostgreSQL. So a retry must lose a deadlock
     * with a block that has begun since the first attempt. */
    if (o->n_attempts < TABLE_REPEATS_MAX && o->env->stmt != NULL &&
        o->env->stmt->kind == STMT_PUBLICATION)
        txn_forget_age(t);
    txn_set_repeatable(t, o->n_attempts++ < TABLE_REPEATS_MAX);
    TRY(run_claimed(o, err));
    if (!o->unchanged)
        TRY(catalog_seal_within(o->env->cache, o->env->space, t, &how, o->env->definitions_max,
                                err));
out:
    return st;
}

static enum status try_alone(struct order *o, tstamp *out_ts, struct err *err)
{
    const struct txn_work work = {change_alone, o, .rollback = &o->unchanged,
                                  .local = o->env->local, .out_ts = out_ts};
    const struct txn_patience how = ddl_patience(o->env);
    enum status st = txn_run(o->env->space, work, &how, err);

    if (o->env->show_txn != NULL)
        o->env->show_txn(o->env->session, NULL);
    return st;
}

static enum status run_alone(struct order *o, tstamp *out_ts, struct err *err)
{
    enum status st = try_alone(o, out_ts, err);

    for (int i = 0; st == ST_REJECT && ddl_is_busy(o->env); i++) {
        TRY(ddl_await_job(o->env, i, err));
        st = try_alone(o, out_ts, err);
    }
out:
    return st;
}

static enum status run_dry(struct order *o, struct err *err)
{
    size_t start = dry_run_begin_change(o->env);
    enum status st;

    o->txn = o->env->dry_run->draft;
    st = run_claimed(o, err);
    dry_run_end_change(o->env, start, st != ST_OK);
    return st;
}

enum status ddl_change(const struct ddl_env *env, change_fn fn, const void *arg, uint64_t *out_job,
                       tstamp *out_ts, struct err *err)
{
    struct order o = {.env = env, .fn = fn, .arg = arg, .txn = env->txn};
    enum status st;

    *out_ts = 0;
    /* In a block conflicts are the block's: it has read and written other things, too. */
    TRY(env->dry_run != NULL ? run_dry(&o, err)
        : env->txn != NULL   ? run_claimed(&o, err)
                             : run_alone(&o, out_ts, err));
    if (out_job != NULL)
        *out_job = o.job;
    if (env->changed != NULL)
        *env->changed |= !o.unchanged;
out:
    return st;
}

struct job_change {
    uint32_t table_id;
    change_fn fn;
    const void *arg;
};

static enum status change_hiding_values(struct change *c, const void *arg, struct err *err)
{
    const struct job_change *j = arg;
    enum status st = j->fn(c, j->arg, err);

    place_hide_values(c->catalog, j->table_id, st, err);
    return st;
}

enum status ddl_change_in_job(const struct ddl_env *env, const struct job_slice *slice,
                              uint32_t table_id, change_fn fn, const void *arg, struct err *err)
{
    const struct job_change j = {table_id, fn, arg};
    struct ddl_env own = *env;
    tstamp ts;

    own.cancel = slice->stop;
    own.lock_timeout_ns = slice->lock_timeout_ns;
    return ddl_change(&own, change_hiding_values, &j, NULL, &ts, err);
}

/* A change of temporary objects takes no locks and makes no new version of the catalog. */
static enum status check_scope(const struct change *c, uint32_t id, const char *name,
                               struct err *err)
{
    if (c->env->temp_id == NULL || catalog_is_temp(id))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "a statement on temporary objects cannot change \"%s\", which is not temporary",
                   name);
}

static bool comes_after_builtin(const struct change *c, const struct object *o)
{
    const struct object *was;

    if (!has_later_builtin_name(o))
        return false;
    was = catalog_object_by_id(c->catalog, o->id);
    if (was != NULL && strcmp(was->name, o->name) == 0)
        return was->after_builtin;
    return version_allows(txn_cluster_version(c->env->space), FEATURE_LATER_BUILTINS);
}

enum status ddl_put_object(struct change *c, const struct object *o, struct err *err)
{
    uint32_t database = c->env->database;
    struct object own = *o;
    enum status st = check_scope(c, o->id, o->name, err);

    if (st == ST_OK)
        st = ddl_require_types(c, o, err);
    if (st == ST_OK)
        st = ddl_check_row_types(c, o, err);
    if (st == ST_OK)
        st = ddl_check_default_cycle(c, o, err);
    if (st == ST_OK)
        st = ddl_check_generated_cycle(c, o, err);
    if (st == ST_OK)
        st = ddl_check_hidden_type(c, o, err);
    if (st == ST_OK && o->kind == OBJECT_SCHEMA)
        st = ddl_record_schema_event(c, o, err);
    if (st != ST_OK)
        return st;
    c->places |= object_has(o, OBJECT_IS_PLACEMENT);
    own.after_builtin = comes_after_builtin(c, o);
    if (catalog_is_temp(o->id))
        ddl_pin_temp_object(c, &own);
    if (database != 0 && database != CATALOG_THE_DATABASE) {
        if (o->kind == OBJECT_SCHEMA)
            own.schema = database;
        if (o->kind == OBJECT_DATABASE && o->id == CATALOG_THE_DATABASE)
            own.id = database;
    }
    st = catalog_put_object(c->txn, &own, err);
    return st == ST_OK && object_has(o, OBJECT_IS_RELATION) ? ddl_check_relation_name(c, o, err)
                                                            : st;
}

struct datum ddl_row_id(struct change *c, struct arena *mem)
{
    uint64_t *seq = c->env->row_seq != NULL ? c->env->row_seq : &c->n_row_ids;

    return write_row_id(c->txn, (*seq)++, mem);
}

struct table *table_copy(struct change *c, const struct table *t, size_t more_indexes)
{
    struct table *copy = arena_alloc(c->mem, sizeof *copy);
    struct index *indexes = arena_zalloc(c->mem, (t->n_indexes + more_indexes) * sizeof *indexes);

    *copy = *t;
    memcpy(indexes, t->indexes, t->n_indexes * sizeof *indexes);
    copy->indexes = indexes;
    return copy;
}

enum status ddl_take_id(struct change *c, uint32_t *out, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    enum status st;

    if (c->env->temp_id != NULL) {
        *out = (*c->env->temp_id)++;
        return ST_OK;
    }
    if (c->env->dry_run != NULL) {
        *out = c->env->dry_run->next_id++;
        return ST_OK;
    }
    st = catalog_take_id(c->env->space, c->catalog, &how, out, err);
    if (st == ST_OK && c->claims != NULL)
        uses_add(&c->claims->new_ids, *out);
    return st;
}

static void remember(struct change *c, uint32_t id, const struct table *now)
{
    struct touched *t = arena_alloc(c->mem, sizeof *t), **at = &c->latest;

    *t = (struct touched){id, now, .next = c->touched};
    c->touched = t;
    for (uint32_t bits = id; *at != NULL && (*at)->id != id; bits >>= 1)
        at = &(*at)->below[bits & 1];
    if (*at != NULL)
        memcpy(t->below, (*at)->below, sizeof t->below);
    *at = t;
    c->index_names.lists = true;
    for (size_t i = 0; now != NULL && i < now->n_indexes; i++)
        uses_add(&c->index_names, row_of_name(now->schema, now->indexes[i].name));
}

static const struct touched *find_touched(const struct change *c, uint32_t id)
{
    const struct touched *x = c->latest;

    for (uint32_t bits = id; x != NULL && x->id != id; bits >>= 1)
        x = x->below[bits & 1];
    return x;
}

const struct table *ddl_latest(const struct change *c, const struct table *t)
{
    const struct touched *x = t == NULL ? NULL : find_touched(c, t->id);

    return x != NULL ? x->now : t;
}

const struct table *ddl_latest_by_id(const struct change *c, uint32_t id)
{
    const struct touched *x = find_touched(c, id);

    return x != NULL ? x->now : catalog_table_by_id(c->catalog, id);
}

bool ddl_made_index(const struct change *c, const struct table *self, const char *name)
{
    if (!uses_has(&c->index_names, row_of_name(c->schema, name)))
        return false;
    for (const struct touched *x = c->touched; x != NULL; x = x->next) {
        if (x->now != NULL && x->now->schema == c->schema && (self == NULL || x->id != self->id) &&
            table_index(x->now, name) != NULL)
            return true;
    }
    return false;
}

/* Does the table keep what a rewrite that is under way relies on? Names, rights and references may change. */
static bool keeps_shape(const struct table *was, const struct table *t)
{
    return t->n_columns == was->n_columns && t->n_indexes == was->n_indexes &&
           t->next_index_id == was->next_index_id && t->has_inner == was->has_inner;
}

enum status put_table(struct change *c, struct table *t, struct err *err)
{
    const struct table *was = ddl_latest(c, catalog_table_by_id(c->catalog, t->id));
    const struct object object = object_of_table(t);
    enum status st = ST_OK;

    TRY(check_scope(c, t->id, t->name, err));
    if (t->query != NULL)
        TRY(ddl_follow_matview(c, t, err));
    if (t->partitioning != NULL || t->partition_of != 0)
        TRY(ddl_follow_partitioning(c, t, err));
    TRY(ddl_follow_ttl(c, was, t, err));
    /* This comes first, because such a table may have lost the column of its conversion. */
    if (was != NULL && t->rewrite.column != 0 && !keeps_shape(was, t))
        TRY(ddl_check_not_rewritten(c, was, err));
    TRY(ddl_check_collations(c, t, err));
    TRY(ddl_require_types(c, &(struct object){.table = t}, err));
    TRY(ddl_check_row_types(c, &object, err));
    TRY(ddl_check_default_cycle(c, &object, err));
    ddl_follow_publications(c, was, t);
    TRY(ddl_note_rewrite(c, was, t, err));
    TRY(ddl_record_table_event(c, was, t, err));
    TRY(ddl_follow_changes(c, was, t, err));
    c->changed = true;
    TRY(ddl_check_region(c, was, t, err));
    if (was != NULL)
        TRY(ddl_follow_indexes(c, was, t, err));
    TRY(index_settings_follow(c, was, t, err));
    TRY(ddl_cut_new(c, was, t, err));
    t->version++;
    TRY(catalog_put_table(c->txn, catalog_is_temp(t->id) ? ddl_pin_temp_table(c, t) : t, err));
    remember(c, t->id, t);
    if (t->partitioning != NULL && (t->n_references > 0 || (was != NULL && was->n_references > 0)))
        TRY(ddl_pass_references_down(c, t, err));
out:
    return st;
}

enum status delete_table(struct change *c, const struct table *t, struct err *err)
{
    enum status st = ST_OK;

    TRY(check_scope(c, t->id, t->name, err));
    TRY(ddl_check_no_events(c, t, "DROP TABLE", err));
    c->changed = true;
    TRY(ddl_record_table_event(c, t, NULL, err));
    TRY(catalog_delete(c->txn, t->id, err));
    TRY(ddl_forget(c, t, 0, err));
    remember(c, t->id, NULL);
out:
    return st;
}

enum status ddl_check_schema(const struct catalog *c, const struct qual_name *name, struct err *err)
{
    if (name->schema == NULL || catalog_schema(c, name->schema) != 0)
        return ST_OK;
    return reject_no_schema(name->schema, 0, err);
}

const struct object *ddl_find(const struct change *c, const struct qual_name *name)
{
    const struct object *o = names_find(c->named, c->env->env->path, name);

    return o == NULL ? NULL : catalog_object_by_id(c->catalog, o->id);
}

enum status ddl_find_existing(const struct change *c, const struct qual_name *name,
                              const struct object **out, struct err *err)
{
    enum status st;

    TRY(ddl_check_schema(c->catalog, name, err));
    TRY(names_check_usage(c->catalog, c->env->env->path, name->schema, err));
    *out = ddl_find(c, name);
    if (*out == NULL)
        return names_missing(&(struct qual_name){.schema = name->schema, .name = name->name}, err);
out:
    return st;
}

const struct object *ddl_find_relation_or_index(const struct catalog *c,
                                                const struct search_path *path,
                                                const struct qual_name *name, bool *out_is_index)
{
    const struct object *o = names_find(c, path, name);
    const struct index *ix;
    const struct table *t = o == NULL ? names_find_index(c, path, name, &ix) : NULL;

    *out_is_index = t != NULL;
    return t != NULL ? catalog_object_by_id(c, t->id) : o;
}

uint32_t ddl_creation_schema(const struct change *c, const struct qual_name *name)
{
    if (name->schema != NULL)
        return catalog_schema(c->catalog, name->schema);
    return c->env->temp_id != NULL ? CATALOG_TEMP
                                   : names_creation_schema(c->catalog, c->env->env->path);
}

enum status ddl_check_new(struct change *c, const struct qual_name *name, bool if_not_exists,
                          bool *out_skip, struct err *err)
{
    enum status st = ddl_check_schema(c->catalog, name, err);
    const struct object *other;

    *out_skip = false;
    if (st != ST_OK)
        return st;
    c->schema = ddl_creation_schema(c, name);
    if (c->env->temp_id != NULL && c->schema != CATALOG_TEMP)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "cannot create temporary relation in non-temporary schema");
    if (c->schema == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                       "no schema has been selected to create in");
    if (!name_taken(c, NULL, name->name))
        return ST_OK;
    other = catalog_object(c->catalog, c->schema, name->name);
    if (other != NULL && object_is_type(other) && other->composite == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "type \"%s\" already exists",
                      name->name);
        return err_hint(err, "A relation has an associated type of the same name, so you must use "
                             "a name that doesn't conflict with any existing type.");
    }
    if (!if_not_exists)
        return reject_relation_exists(name->name, 0, err);
    ddl_notice(c->env, SQLSTATE_DUPLICATE_TABLE, "NOTICE",
               "relation \"%s\" already exists, skipping", name->name);
    *out_skip = true;
    return ST_OK;
}

static enum status create_index(const struct ddl_env *env, const struct create_index_stmt *s,
                                tstamp *out_ts, struct err *err)
{
    return ddl_create_index(env, s, INDEX_PLAIN, out_ts, err);
}

enum status ddl_run(const struct ddl_env *env, const struct stmt *stmt, tstamp *out_ts,
                    struct err *err)
{
    struct ddl_env own = *env;

    *out_ts = 0;
    own.stmt = stmt;
    switch ((int)stmt->kind) {
#define CHANGE(function)                                               ddl_change(&own, function, n, NULL, out_ts, err)
#define STEPS(function)                                                function(&own, n, out_ts, err)
#define SCHEMA_CHANGE(kind, node, tag, has, subjects, privileges, run) STMT_CASE(kind, node, run)
#include "sql/parse/stmt_kinds.def"
    default:
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "%s is not a schema change",
                       stmt_tag(stmt));
    }
}

void ddl_register_jobs(struct ddl_env *env)
{
    ddl_register_build(env);
    ddl_register_delete(env);
    ddl_register_abandoned(env);
    ddl_register_clear(env);
    ddl_register_verify(env);
    ddl_register_rewrite(env);
}
