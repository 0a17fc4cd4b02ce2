/*
 * Restores tables or a database as new objects: runs the source's DDL in the staging area, loads
 * the rows, validates the foreign keys that need it, and publishes everything in one transaction.
 */
#include "base/arena_array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/memory_pool.h"
#include "base/mutant.h"
#include "sql/bind/routine.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/exec/exec_write.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/table_restore_late.h"
#include "sql/recovery/table_restore_names.h"
#include "sql/recovery/table_restore_pieces.h"
#include "sql/recovery/table_restore_script.h"
#include "sql/session/guest_session.h"

enum { STATEMENTS_PER_TRANSACTION = 100, TRANSACTION_BYTES = 128 * 1024, RESIDENCY_POLL_MS = 250 };

/* PHASE_CREATE. An attempt that finds it unfinished starts it over. */

struct position {
    const struct staged *g;
    uint32_t sequence; /* of the source */
    struct sequence_state state;
};

/* Clients may hold the values that the original has issued since. */
static enum status follow_original(struct restore_run *run, const struct object *was,
                                   struct sequence_state *io, struct err *err)
{
    struct catalog *all = catalog_of_database(run->session->catalog, 0);
    bool exists = run->request.same_cluster && catalog_object_by_id(all, was->id) != NULL;
    const struct sequence *s = was->sequence;
    struct sequence_state now;
    enum status st;

    catalog_unref(all);
    if (!exists)
        return ST_OK;
    st = restore_sequence_today(run->db->opts.space, was->id, job_task_stop_flag(run->task), &now,
                                err);
    if (st == ST_OK && now.last >= s->min && now.last <= s->max && sequence_is_ahead(s, &now, io))
        *io = now;
    return st == ST_NOTFOUND ? ST_OK : st; /* it has just been dropped */
}

static enum status set_position(struct restore_run *run, void *arg, struct err *err)
{
    const struct position *p = arg;
    const struct object *staged;
    struct sequence_state state, newest = p->state;
    enum status st;

    TRY(restore_find_staged(run, p->sequence, &staged, err));
    TRY(follow_original(run, catalog_object_by_id(run->then, p->sequence), &newest, err));
    TRY(sequence_get(run->session->txn, staged->id, TXN_LOCK_EXCLUSIVE, &state, err));
    state.last = newest.last;
    state.called = newest.called;
    state.generation++;
    TRY(sequence_put(run->session->txn, staged->id, &state, err));
out:
    return st;
}

static enum status begin_loading(void *arg, struct txn *t, struct err *err)
{
    struct restore_run *run = arg;
    const struct restore_spec *r = &run->request;
    const struct ddl_env env = restore_change_env(run);
    enum status st = restore_save(run, t, PHASE_LOAD, err);

    if (st != ST_OK || r->trial)
        return st;
    return staging_record_origins(&env, t, run->named, r, run->session->database, err);
}

/* The schema changes of a transaction share one memory budget, so a large one runs alone. */
static size_t end_of_transaction(const struct staged *g, size_t from)
{
    size_t to = from + 1, bytes = strlen(g->script.items[from].sql);

    for (; to < g->script.n && to - from < STATEMENTS_PER_TRANSACTION; to++) {
        bytes += strlen(g->script.items[to].sql);
        if (bytes > TRANSACTION_BYTES)
            break;
    }
    return to;
}

/* Only the steps after the rows are repeated by a later attempt. */
static bool was_run_before(const struct script_part *part, const struct err *why)
{
    return part->stage == AFTER_ROWS && strcmp(why->sqlstate, SQLSTATE_DUPLICATE_OBJECT) == 0;
}

/* Runs the statements, apart from those that fail and can be left out. */
static enum status run_part(struct script_part *part, struct err *err)
{
    enum status st;

    do
        st = restore_in_transaction(part->g->run, script_run_part, part, err);
    while (st == ST_REJECT && !was_run_before(part, err) && script_omit_failed(part, err));
    return st;
}

static bool has_late_index(const struct restore_run *run)
{
    for (size_t i = 0; i < run->named->n_objects; i++) {
        if (((run->late_indexes[i] | run->omitted_indexes[i]) &
             ~restore_skipped_indexes(&run->request, run->named->objects[i].table)) != 0)
            return true;
    }
    return false;
}

/* A bound stores the number of an index, so no reference tells which one it names. */
static bool may_partition_by_late_index(const struct restore_run *run, const struct table *t,
                                        const struct err *why)
{
    return strcmp(why->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0 &&
           (t->partition_of != 0 || t->partitioning != NULL) && has_late_index(run);
}

/* A type that contains a late one has been left out. */
static bool has_late_type(struct restore_run *run, const struct object *table)
{
    const struct catalog *named = run->named;
    bool *is_late = ARENA_COPY(&run->mem, run->is_late, named->n_objects, 1);

    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < named->n_objects; i++) {
            const struct object *o = &named->objects[i];

            if (!is_late[i] && run->omitted[i] &&
                restore_needs_late(named, o, refs_of(named, o), is_late))
                is_late[i] = has_grown = true;
        }
    }
    return restore_needs_late(named, table, refs_of(named, table), is_late);
}

static void advise(struct restore_run *run, const struct dump_statement *failed, struct err *err)
{
    const struct restore_spec *r = &run->request;
    const bool is_table = failed != NULL && failed->of != NULL && failed->of->table != NULL;

    if (is_table && strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) == 0 &&
        has_late_type(run, failed->of))
        (void)err_hint(err, "A column's type names an index that is built after the rows. Restore "
                            "the database AS another name, or the rest WITH (skip = ...).");
    else if (is_table && r->kind != RESTORE_DATABASE &&
             may_partition_by_late_index(run, failed->of->table, err))
        (void)err_hint(
            err,
            "If a partition's bound or key names an index that is built after the rows, restore "
            "the database AS another name, or the rest WITH (skip = ...).");
    else if (run->warnings.len > 0) /* the likely cause */
        (void)err_hint(err, "Before that, %.*s", (int)run->warnings.len - 1,
                       (const char *)run->warnings.ptr);
    else if (err->hint[0] == '\0' && is_table)
        (void)err_hint(err, "Change what the definition uses back to how it was, or %s.",
                       failed->index != NULL ? "leave the index out WITH (skip = ...)"
                       : r->kind == RESTORE_DATABASE || !restore_keeps_names(run)
                           ? "restore the rest of its schema WITH (skip = ...)"
                           : "restore a copy AS another name, which can do without a check, "
                             "default or trigger");
}

/* A type may have changed since the statement checked it. From now on the staged objects use it,
 * which keeps it as it is. */
static enum status recheck_types(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    const struct dump_options then = {
        .catalog = run->then, .env = session_env(run->session), .mem = &run->mem};
    const struct restore_check c = {.request = r, .then = &then, .now = run->session->catalog};

    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_tables + r->n_objects; i++) {
        const struct object *o = catalog_object_by_id(
            run->then, i < r->n_tables ? r->tables[i].source : r->objects[i - r->n_tables]);
        struct err why;

        if (object_query(o) == NULL && o->function == NULL &&
            restore_check_needs(&c, o, &why) == ST_REJECT &&
            strcmp(why.sqlstate, SQLSTATE_DATATYPE_MISMATCH) == 0) {
            *err = why;
            return ST_REJECT;
        }
    }
    return ST_OK;
}

static bool script_mentions(const struct staged *g, const char *name)
{
    for (size_t i = 0; i < g->script.n; i++) {
        if (strstr(g->script.items[i].sql, name) != NULL)
            return true;
    }
    return false;
}

/* The script and the statement's warnings go by the names of roles. A role that has taken such a
 * name since the job began must not get the other's objects and privileges. */
static enum status recheck_roles(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct catalog *before = run->guard.before;
    enum status st = session_catalog(run->session, err);

    for (size_t i = 0; st == ST_OK && i < before->n_objects; i++) {
        const struct object *was = &before->objects[i];
        const struct object *is =
            was->role != NULL ? roles_find(run->session->catalog, NULL, was->name) : NULL;

        if (is == NULL || is->id == was->id ||
            (!run->request.dependents && /* other tables' policies are not in the script */
             !script_mentions(g, dump_role_name(before, was->id, &run->mem))))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "another role took the name \"%s\" while the restore ran", was->name);
        st = err_hint(err, "Run the statement again.");
    }
    return st;
}

static enum status create_objects(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct catalog *then = run->then;
    struct script_part part = {.g = g, .stage = BEFORE_ROWS};
    enum status st = ST_OK;

    TRY(script_close_captured(g, err));
    for (; part.from < g->script.n; part.from = part.to) {
        part.to = end_of_transaction(g, part.from);
        st = run_part(&part, err);
        if (st == ST_REJECT && script_does_not_bind(err))
            advise(run, part.failed, err);
        TRY(st);
    }
    run->guard.has_bound = true;
    TRY(session_catalog(run->session, err));
    TRY(recheck_types(run, err));
    TRY(recheck_roles(g, err));
    if (!run->request.trial)
        TRY(restore_find_later_positions(run, err));
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        struct position p = {.g = g, .sequence = o->id};

        if (o->sequence == NULL || run->request.trial || !restore_includes(&run->request, then, o))
            continue;
        TRY(restore_find_position(run, o, o->sequence, &p.state, err));
        TRY(restore_in_transaction(run, set_position, &p, err));
    }
    TRY(job_task_transact(run->task, begin_loading, run, err));
out:
    return st;
}

/* PHASE_LOAD. Tables are loaded in the order of their ids, which puts parents first. */

struct table_load {
    struct restore_run *run;
    uint64_t n_rows_before;
    const char *status;
};

static enum status save_position(void *arg, struct txn *t, struct bytes last_key, uint64_t n_rows,
                                 struct err *err)
{
    const struct table_load *load = arg;
    struct restore_run next = *load->run;
    enum status st;

    job_task_progress(next.task, next.n_rows, load->status);
    next.after = last_key;
    next.n_rows = load->run->n_rows = load->n_rows_before + n_rows;
    if (!MUTATED(table_restore_unfenced))
        TRY(job_task_fence(t, next.job, job_task_attempt(next.task), err)); /* RT2 */
    TRY(restore_save(&next, t, PHASE_LOAD, err));
out:
    return st;
}

/* RT5: no row is written until the table's tablets are inside its residency. */
static enum status await_residency(const struct staged *g, uint32_t source_id, uint32_t *out_id,
                                   struct err *err)
{
    struct restore_run *run = g->run;
    struct session *s = run->session;
    const struct object *o;
    enum status st;

    for (;;) {
        TRY(restore_find_staged(run, source_id, &o, err));
        st = residency_check_new(run->db->opts.space, s->catalog, &s->env, o->table, err);
        if (st != ST_REJECT ||
            strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) != 0)
            break;
        job_task_progress(run->task, run->n_rows, err->msg);
        TRY(job_task_sleep(run->task, RESIDENCY_POLL_MS * (int64_t)NS_PER_MS, err));
    }
    *out_id = o->id;
out:
    return st;
}

static enum status load_table(const struct staged *g, const struct object *from, struct err *err)
{
    struct restore_run *run = g->run;
    struct table_load load = {
        run, run->n_rows,
        arena_printf(&run->mem, "rows of %s", names_show_full(run->then, from, &run->mem))};
    struct restore_load_options o = {.space = run->db->opts.space,
                                     .cache = run->db->cache,
                                     .faults = run->db->opts.faults,
                                     .guests = guest_sessions(run->db, run->session->database),
                                     .stop = job_task_stop_flag(run->task),
                                     .request = &run->request,
                                     .source = run->source,
                                     .from = from->table,
                                     .after =
                                         from->id == run->table ? run->after : (struct bytes){0},
                                     .save = save_position,
                                     .arg = &load};
    struct restore_loaded loaded;
    enum status st;

    ASSERT(from->id >= run->table); /* the checkpoint never goes back */
    run->table = from->id;
    TRY(await_residency(g, from->id, &o.to, err));
    o.known = run->session->catalog;
    st = restore_load_in_pieces(run, &o, load.status, &loaded, err);
    o.known = run->session->catalog; /* the session may have taken a newer one */
    if (st == ST_NOTFOUND)
        st = restore_load(&o, &loaded, err);
    if (st == ST_REJECT && table_has_computed(from->table) &&
        (err->sqlstate[0] == '2' ? err->hint[0] == '\0' : strncmp(err->sqlstate, "42", 2) == 0))
        (void)err_hint(
            err, "If an index of table %s fails on its rows, WITH (skip_check) leaves it out.",
            from->name);
    TRY(st);
    stats_cache_wrote(run->db->stats, o.to, loaded.n_rows);
    if (loaded.has_stale_oids)
        restore_warn_of_oids(run, from->table);
out:
    return st;
}

static enum status end_loading(void *arg, struct txn *t, struct err *err)
{
    return restore_save(arg, t, PHASE_FOREIGN_KEYS, err);
}

static enum status load_tables(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct catalog *then = run->then;
    enum status st;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->id >= run->table && !run->request.trial && restore_stages_table(run, o))
            TRY(load_table(g, o, err));
    }
    /* Later, foreign keys let the tables in use change the staged rows. */
    if (!run->request.trial)
        TRY(restore_verify_digests(run, err));
    TRY(job_task_transact(run->task, end_loading, run, err));
out:
    return st;
}

/* PHASE_FOREIGN_KEYS. Each step can be repeated. */

static enum status run_one(struct restore_run *run, void *sql, struct err *err)
{
    return restore_sql(run, sql, err);
}

static enum status validate(struct restore_run *run, const char *sql, struct err *err)
{
    enum status st = session_set(run->session, "TimeZone", restore_zone_of_checks(run), err);

    if (st == ST_OK)
        st = restore_sql(run, sql, err);
    return session_set(run->session, "TimeZone", "UTC", err) == ST_OK ? st : err->st;
}

static enum status add_constraint(const struct staged *g, const struct dump_statement *statement,
                                  struct err *err)
{
    struct restore_run *run = g->run;
    const struct constraint *k = statement->constraint;
    bool validates_later =
        !k->not_valid && (k->foreign == NULL || statement->table->partitioning == NULL);
    const struct object *o;
    enum status st;

    TRY(restore_find_staged(run, statement->table->id, &o, err));
    /* If it is there, this is the statement for its comment, or an earlier attempt has added it. */
    if (table_constraint(o->table, k->name) == NULL)
        TRY(restore_in_transaction(
            run, run_one,
            arena_printf(&run->mem, "%s%s", statement->sql, validates_later ? " NOT VALID" : ""),
            err));
    else if (strncmp(statement->sql, "COMMENT", strlen("COMMENT")) == 0)
        return restore_in_transaction(run, run_one, arena_strdup(&run->mem, statement->sql), err);
    if (!validates_later)
        return ST_OK;
    job_task_progress(run->task, run->n_rows,
                      arena_printf(&run->mem, "the validation of %s %s",
                                   k->foreign != NULL ? "foreign key" : "check", k->name));
    /* It needs no fence: it names a staged table, and changes no row. */
    TRY(validate(
        run,
        arena_printf(&run->mem, "ALTER TABLE %s VALIDATE CONSTRAINT %s",
                     names_show_full(run->named,
                                     catalog_object_by_id(run->named, statement->table->id),
                                     &run->mem),
                     dump_ident(k->name, &run->mem)),
        err));
out:
    return st;
}

/* The rows were loaded before the index that a check names, so they may still have its old OID.
 * The check then stays NOT VALID, and the comparison of the definitions says so. */
static enum status add_late_part(const struct staged *g, const struct dump_statement *statement,
                                 struct err *err)
{
    size_t at = (size_t)(statement - g->script.items);
    struct script_part part = {.g = g, .stage = AFTER_ROWS, .from = at, .to = at + 1};
    enum status st;

    if (statement->part == DUMP_AFTER_INDEX && script_is_omitted(g, statement))
        return ST_OK;
    st = statement->constraint != NULL ? add_constraint(g, statement, err) : run_part(&part, err);
    if (st == ST_REJECT && statement->constraint == NULL && was_run_before(&part, err))
        return ST_OK;
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_CHECK_VIOLATION) == 0 ? ST_OK : st;
}

static enum status run_index_statement(struct restore_run *run, void *arg, struct err *err)
{
    const struct dump_statement *s = arg;
    const struct object *staged;
    enum status st = restore_find_staged(run, s->table->id, &staged, err);

    if (st != ST_OK)
        return st;
    return restore_build_index(run, s->sql, run->named, s->table, s->index, staged->id, err);
}

/* A trial has no rows, so building the index has called none of its functions. */
static enum status warn_of_forbidden_call(struct restore_run *run,
                                          const struct dump_statement *statement, struct err *err)
{
    struct arena mem;
    struct bind_options opts = {.env = &run->session->env, .mem = &mem};
    const struct object *o;
    const struct index *ix;
    struct err why;
    enum status st;

    arena_init(&mem, memory_statement_limit());
    TRY(restore_find_staged(run, statement->table->id, &o, err));
    opts.catalog = run->session->catalog;
    ix = table_index(o->table, statement->index->name);
    for (const struct routine *called = ix != NULL ? bind_index_routines(&opts, o->table, ix)
                                                   : NULL;
         called != NULL; called = called->next) {
        if (rights_check(opts.catalog, roles_owner_of(opts.catalog, o->table, NULL).role,
                         called->object, RIGHT_EXECUTE, &why) != ST_OK) {
            restore_warn(run, "index %s is not restored if its table has rows: %s", ix->name,
                         why.msg);
            break;
        }
    }
out:
    arena_fini(&mem);
    return st;
}

/* If the index is left out, its other statements are skipped. */
static enum status add_index(const struct staged *g, const struct dump_statement *statement,
                             struct err *err)
{
    struct restore_run *run = g->run;
    bool creates = dump_creates_index(statement);
    const struct object *o;
    enum status st = restore_find_staged(run, statement->table->id, &o, err);

    if (st != ST_OK || creates == (table_index(o->table, statement->index->name) != NULL))
        return st;
    st = restore_in_transaction(run, run_index_statement, ARENA_COPY(&run->mem, statement, 1, 0),
                                err);
    if (st == ST_OK && creates && run->request.trial)
        return warn_of_forbidden_call(run, statement, err);
    if (st != ST_REJECT || run->guard.is_outdated) /* then the index was not even tried */
        return st;
    return script_omit_index(g, statement, err) ? ST_OK : st;
}

/* Partitions come before their parents, which then attach the indexes under their own names. */
static enum status add_indexes(const struct staged *g, struct err *err)
{
    const struct restore_run *run = g->run;
    enum status st = ST_OK;

    for (int level = PARTITION_LEVELS_MAX; level >= 0; level--) {
        for (const struct dump_statement *s = g->script.items; s < g->script.items + g->script.n;
             s++) {
            const struct table *t = s->part == DUMP_LATE_INDEX ? s->table : NULL;
            int depth = -1;

            for (; t != NULL; t = partition_parent(run->named, t))
                depth++;
            if (depth == level && !script_is_omitted(g, s))
                TRY(add_index(g, s, err));
        }
    }
out:
    return st;
}

/* Publishing */

static enum status run_last_part(struct restore_run *run, void *arg, struct err *err)
{
    struct script_part *part = arg;
    enum status st;

    TRY(script_run_part(run, part, err));
    if (!restore_keeps_names(run) && run->request.n_schemas > 0)
        TRY(restore_add_late_views(run, err));
    if (!restore_keeps_names(run))
        TRY(restore_give_up_parts(run, err));
    if (run->request.inert)
        TRY(restore_make_inert(run, err));
    if (run->request.kind == RESTORE_TABLES)
        TRY(restore_publish_tables(run, err));
    if (!run->request.trial)
        TRY(restore_warn_of_waiting_expiry(run, part->g->today, err));
    TRY(recheck_roles(part->g, err));
out:
    return st;
}

static enum status publish_tables(struct restore_run *run, void *part, struct err *err)
{
    const uint64_t n_rows = run->n_rows;
    enum status st;

    TRY(run_last_part(run, part, err));
    TRY(restore_save(run, run->session->txn, PHASE_DONE, err));
out:
    run->n_rows = n_rows; /* another try loads the late materialized views again */
    return st;
}

static enum status publish_database(void *arg, struct txn *t, struct err *err)
{
    struct restore_run *run = arg;
    const struct ddl_env env = restore_change_env(run);
    enum status st = restore_save(run, t, PHASE_DONE, err);

    if (st != ST_OK)
        return st;
    return run->request.trial ? staging_drop(&env, t, &run->request, run->job, err)
                              : staging_publish_database(&env, t, &run->request, run->job, err);
}

struct body_request {
    const struct staged *g;
    enum body_version version;
};

static enum status put_bodies(void *arg, struct txn *t, struct err *err)
{
    const struct body_request *b = arg;
    const struct ddl_env env = restore_change_env(b->g->run);

    return staged_bodies_put(&env, t, &b->g->run->request, b->g->bodies, b->version, err);
}

static enum status use_bodies(const struct staged *g, enum body_version version, struct err *err)
{
    if (g->bodies.n == 0)
        return ST_OK;
    return job_task_transact(g->run->task, put_bodies, &(struct body_request){g, version}, err);
}

static enum status finish(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    struct script_part last = {.g = g, .stage = WITH_NAME, .to = g->script.n};
    enum status st;

    if (run->request.kind == RESTORE_DATABASE && !run->request.trial)
        run->session->env.database = run->request.new_name; /* see table_restore_names.h */
    TRY(use_bodies(g, BODY_STAGED, err)); /* an earlier attempt may have been about to publish */
    TRY(add_indexes(g, err));
    for (size_t i = 0; i < g->script.n; i++) {
        if (g->script.items[i].part != DUMP_LATE_INDEX &&
            script_stage_of(g, &g->script.items[i]) == AFTER_ROWS)
            TRY(add_late_part(g, &g->script.items[i], err));
    }
    TRY(restore_verify_definitions(run, script_is_omitted, g, err));
    if (run->request.skip_check)
        restore_warn(run, "the restored tables were not checked; run CHECK TABLE");
    else if (!run->request.trial)
        TRY(restore_verify_constraints(run, err));
    if (run->request.inert)
        TRY(restore_prepare_inert(run, err));
    TRY(use_bodies(g, BODY_AS_WRITTEN, err));
    if (run->request.kind == RESTORE_TABLES)
        return restore_in_transaction(run, publish_tables, &last, err);
    do
        st = restore_in_transaction(run, run_last_part, &last, err);
    while (st == ST_REJECT && script_omit_role_setting(&last, err));
    TRY(st);
    restore_close_session(run); /* a database that is in use cannot be dropped */
    TRY(job_task_transact(run->task, publish_database, run, err));
out:
    return st;
}

static enum status create_staging(void *arg, struct txn *t, struct err *err)
{
    const struct restore_run *run = arg;
    const struct ddl_env env = restore_change_env(run);

    return staging_create(&env, t, run->source->all, &run->request, run->job, err);
}

enum status restore_staged(struct restore_run *run, struct err *err)
{
    struct staged g = {.run = run};
    enum status st;

    if (run->phase == PHASE_CREATE) {
        run->warnings = bytes_str("");
        job_task_progress(run->task, 0, "the creation of the schema");
        TRY(job_task_transact(run->task, create_staging, run, err));
    }
    TRY(restore_open_session(run, err));
    TRY(restore_announce_schemas(run, err));
    TRY(script_print(&g, err));
    TRY(run->phase == PHASE_CREATE ? create_objects(&g, err) : script_recall_omitted(run, err));
    if (run->phase <= PHASE_LOAD)
        TRY(load_tables(&g, err));
    TRY(finish(&g, err));
out:
    if (st == ST_REJECT && run->request.kind == RESTORE_TABLES &&
        strcmp(err->sqlstate, SQLSTATE_FOREIGN_KEY_VIOLATION) == 0)
        (void)err_hint(err, "Restore the referenced rows first, or add WITH (foreign_keys = "
                            "'drop') to restore the table without this constraint.");
    ARRAY_FINI(&g.script);
    catalog_unref(g.today);
    return st;
}
