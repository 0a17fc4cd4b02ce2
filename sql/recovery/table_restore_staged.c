/*
 * Restores tables or a database as new objects: runs the source's DDL in the staging area, loads
 * the rows, validates the foreign keys that need it, and publishes everything in one transaction.
 */
#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_write.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/load.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/session_dump.h"
#include "sql/recovery/table_restore.h"
#include "sql/session/guest_session.h"

enum { STATEMENTS_PER_TRANSACTION = 100, RESIDENCY_POLL_MS = 250 };

enum stage { BEFORE_ROWS, AFTER_ROWS, WITH_NAME, NEVER };

struct staged {
    struct restore_run *run;
    struct {
        ARRAY_OF(struct dump_statement)
    } script;
    /* For each object of `run->named`, bit i says that its index i could not be created. */
    uint64_t *omitted_indexes;
    struct catalog *today; /* when the script was printed; a reference */
};

/* The script */

static void add_statement(void *arg, const struct dump_statement *statement)
{
    struct staged *g = arg;

    *ARRAY_PUSH(&g->script) = *statement;
}

/* A foreign key among the restored tables holds at the source, so it is added while they are empty
 * and never validated. */
static enum stage stage_of(const struct staged *g, const struct dump_statement *statement)
{
    const struct restore_run *run = g->run;

    if (statement->part == DUMP_EXPIRY && run->request.inert)
        return NEVER;
    if (statement->part == DUMP_EXPIRY || statement->part == DUMP_DATABASE)
        return WITH_NAME;
    if (statement->part == DUMP_LATE_INDEX || statement->part == DUMP_AFTER_INDEX)
        return AFTER_ROWS;
    if (statement->part == DUMP_FOREIGN_KEY &&
        (statement->constraint->not_valid ||
         restore_must_validate(&run->request, run->then, statement->constraint->foreign)))
        return AFTER_ROWS;
    return BEFORE_ROWS;
}

static void print_database(struct staged *g, const struct dump_options *o)
{
    const struct restore_run *run = g->run;
    struct dump_options of_database = *o;
    const char *name = staging_database(run->job, o->mem);
    const char *owner =
        dump_ident(roles_name(run->named, NULL, rights_database(run->named).owner), o->mem);
    /* Only superusers can connect until the database gets its default privileges back. */
    const struct dump_statement access[] = {
        {.sql = arena_printf(o->mem, "REVOKE ALL ON DATABASE %s FROM PUBLIC, %s", name, owner)},
        {.sql = arena_printf(o->mem, "GRANT CONNECT, TEMP ON DATABASE %s TO PUBLIC", name),
         .part = DUMP_DATABASE},
        {.sql = arena_printf(o->mem, "GRANT ALL ON DATABASE %s TO %s", name, owner),
         .part = DUMP_DATABASE}};

    of_database.omit_privileges = run->request.inert;
    for (size_t i = 0; i < (run->request.inert ? 1 : sizeof access / sizeof access[0]); i++)
        add_statement(g, &access[i]);
    if (run->request.source_database != CATALOG_THE_DATABASE) /* its policy is the cluster's */
        dump_database_placement(o, run->request.source_database, name);
    dump_database_contents(o);
    dump_database_properties(&of_database, run->request.source_database, name);
}

struct dump_options restore_dump_options(struct restore_run *run)
{
    const struct restore_spec *r = &run->request;

    return (struct dump_options){.env = session_env(run->session),
                                 .mem = &run->mem,
                                 .carry_residency = true,
                                 .rows_follow = true,
                                 .distrusts_code = r->skip_check,
                                 .detach_partitions = true,
                                 .omit_privileges = r->inert && r->kind == RESTORE_TABLES,
                                 .omit_placement = r->drop_placement,
                                 .omit_outside_parents = r->drop_foreign_keys || r->n_skipped > 0};
}

const struct object **restore_named_objects(struct restore_run *run, size_t *out_n)
{
    const struct restore_spec *r = &run->request;
    const struct object **all;

    *out_n = r->n_tables + r->n_objects;
    all = arena_alloc(&run->mem, (*out_n + 1) * sizeof *all);
    for (size_t i = 0; i < *out_n; i++)
        all[i] = catalog_object_by_id(run->named, i < r->n_tables ? r->tables[i].source
                                                                  : r->objects[i - r->n_tables]);
    return all;
}

/* The schema stays closed until the transaction that publishes it. RT10: a role does not bring back
 * another's default privileges. */
static void add_schema_statement(void *arg, const struct dump_statement *statement)
{
    const struct staged *g = arg;
    uint32_t role = g->run->request.role;

    if (role == 0 || statement->of == NULL || rights_owns(g->today, role, statement->of))
        add_statement(arg, &(struct dump_statement){.sql = statement->sql, .part = DUMP_DATABASE});
}

/* A function that is not restored has today's privileges. */
static bool may_execute(void *arg, uint32_t role, const struct object *function)
{
    const struct staged *g = arg;
    struct restore_run *run = g->run;
    const struct object *is = restore_namesake(run->named, function, g->today, &run->mem);
    const struct object *same = roles_find(g->today, NULL, roles_name(run->named, NULL, role));

    return (is != NULL && same != NULL
                ? rights_check(g->today, same->id, is, RIGHT_EXECUTE, NULL)
                : rights_check(run->named, role, function, RIGHT_EXECUTE, NULL)) == ST_OK;
}

static enum status print_script(struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct restore_spec *r = &run->request;
    const struct object **objects;
    size_t n;
    struct dump_options o = restore_dump_options(run);
    struct session_names saved;
    enum status st;

    TRY(session_catalog(run->session, err));
    g->today = catalog_ref(run->session->catalog);
    if (r->kind == RESTORE_DATABASE)
        run->named = catalog_ref(run->then);
    else
        TRY(staging_catalog(run->source->all, r, run->job, &run->named, err));
    o.catalog = run->named;
    o.emit = add_statement;
    o.may_execute = may_execute;
    o.skipped = r->skipped;
    o.n_skipped = r->n_skipped;
    o.arg = g;
    run->omitted = arena_zalloc(&run->mem, (run->named->n_objects + 1) * sizeof *run->omitted);
    g->omitted_indexes = arena_zalloc(&run->mem, (run->named->n_objects + 1) * sizeof(uint64_t));
    objects = restore_named_objects(run, &n);
    session_enter_catalog(run->session, run->named, &saved);
    if (r->kind == RESTORE_DATABASE)
        print_database(g, &o);
    else
        dump_objects(&o, objects, n);
    o.emit = add_schema_statement;
    for (size_t i = 0; i < r->n_schemas; i++)
        dump_schema_properties(&o, catalog_object_by_id(run->named, r->schemas[i]));
    session_leave_catalog(run->session, &saved);
out:
    return st;
}

/* These may be left out, since they hold nothing that could not be computed again. */
static bool is_optional(const struct object *o)
{
    return object_query(o) != NULL || o->function != NULL;
}

bool restore_stages_table(const struct restore_run *run, const struct object *o)
{
    return o->table != NULL && restore_includes(&run->request, run->then, o) &&
           !run->omitted[catalog_object_by_id(run->named, o->id) - run->named->objects];
}

/* The checkpoint does not say what an earlier attempt has left out. */
static enum status recall_omitted(struct restore_run *run, struct err *err)
{
    const struct catalog *named = run->named;
    enum status st = session_catalog(run->session, err);

    for (size_t i = 0; st == ST_OK && i < named->n_objects; i++)
        run->omitted[i] =
            is_optional(&named->objects[i]) &&
            restore_namesake(named, &named->objects[i], run->session->catalog, &run->mem) == NULL;
    return st;
}

static uint64_t index_bit(const struct dump_statement *statement)
{
    return statement->index == NULL ? 0
                                    : UINT64_C(1) << (statement->index - statement->table->indexes);
}

static bool is_omitted(const void *arg, const struct dump_statement *statement)
{
    const struct staged *g = arg;
    size_t at;

    if (statement->of == NULL)
        return false;
    at = (size_t)(statement->of - g->run->named->objects);
    return g->run->omitted[at] || (g->omitted_indexes[at] & index_bit(statement)) != 0;
}

/* An index cannot be built if the table's owner may not execute its function, or if that runs
 * statements which fail today. That must not keep the rows from coming back. Nor can one be built
 * yet whose function's body names the schema that is being restored. Returns false for any other
 * error, such as one of the node's resources (classes 5x and XX). */
static bool omit_index(const struct staged *g, const struct dump_statement *statement,
                       const struct err *why)
{
    bool is_retried = restore_retries_indexes(g->run);
    bool lacks_name = strncmp(why->sqlstate, "42", 2) == 0 ||
                      strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0;
    bool statements_fail = statement->part == DUMP_LATE_INDEX &&
                           strchr("5X", why->sqlstate[0]) == NULL &&
                           strcmp(why->sqlstate, SQLSTATE_READ_ONLY_SQL_TRANSACTION) != 0;

    if (statement->index == NULL || strncmp(statement->sql, "CREATE", strlen("CREATE")) != 0 ||
        (strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) != 0 &&
         strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0 && !statements_fail &&
         !(lacks_name && g->run->request.n_schemas > 0)))
        return false;
    g->omitted_indexes[statement->of - g->run->named->objects] |= index_bit(statement);
    if (!is_retried)
        restore_warn(g->run, "index %s is not restored: %s", statement->index->name, why->msg);
    return true;
}

/* PHASE_CREATE. An attempt that finds it unfinished starts it over. */

struct script_part {
    const struct staged *g;
    enum stage stage;
    size_t from, to;
    const struct dump_statement *failed; /* the one that was refused, or NULL */
};

static enum status run_part(struct restore_run *run, void *arg, struct err *err)
{
    struct script_part *part = arg;
    const struct staged *g = part->g;
    enum status st = ST_OK;

    for (size_t i = part->from; i < part->to; i++) {
        const struct dump_statement *statement = &g->script.items[i];

        if (stage_of(g, statement) != part->stage || is_omitted(g, statement))
            continue;
        st = restore_sql(run, statement->sql, err);
        part->failed = st == ST_REJECT ? statement : NULL;
        if (st == ST_REJECT && strstr(statement->sql, " SET PLACEMENT (") != NULL)
            (void)err_hint(err, "To restore without placement policies, add WITH (placement = "
                                "'drop').");
        TRY(st);
    }
out:
    return st;
}

static void omit(struct restore_run *run, const struct object *o, const char *why)
{
    run->omitted[o - run->named->objects] = true;
    restore_warn(run, "%s %s is not restored: %s", object_noun(o),
                 names_show_full(run->then, catalog_object_by_id(run->then, o->id), &run->mem),
                 why);
}

/* One that admits no row takes the policy's place, because leaving out a restrictive one would show
 * more rows. */
static void close_policy(struct restore_run *run, struct dump_statement *statement, const char *why)
{
    const struct object *policy = statement->policy;

    restore_warn(
        run, "policy %s of table %s admits no rows, because %s", row_policy_name(policy),
        names_show_full(run->then, catalog_object_by_id(run->then, statement->of->id), &run->mem),
        why);
    statement->sql = arena_printf(&run->mem, "CREATE POLICY %s ON %s%s USING (false)",
                                  dump_ident(row_policy_name(policy), &run->mem),
                                  names_show_full(run->named, statement->of, &run->mem),
                                  policy->policy->restrictive ? " AS RESTRICTIVE" : "");
    statement->policy = NULL;
}

/* A policy of a copy may not bind, as when it passes the row to a function. */
static bool close_failed_policy(const struct staged *g, const struct dump_statement *failed,
                                const struct err *why)
{
    if (failed->policy == NULL || g->run->request.kind != RESTORE_TABLES ||
        strncmp(why->sqlstate, "42", 2) != 0)
        return false;
    close_policy(g->run, &g->script.items[failed - g->script.items],
                 arena_printf(&g->run->mem, "its condition fails with %s", why->sqlstate));
    return true;
}

static bool has_captured_column(struct restore_run *run, const struct object *o)
{
    return restore_find_capture(&run->request, run->then, catalog_object_by_id(run->then, o->id),
                                run->session->catalog, &run->mem)
        .is_column;
}

/* With another column, a policy or view might show what it hid. */
static enum status close_captured(const struct staged *g, struct err *err)
{
    static const char why[] = "a column that it uses was renamed";
    struct restore_run *run = g->run;
    enum status st = session_catalog(run->session, err);

    for (size_t i = 0; st == ST_OK && run->request.kind == RESTORE_TABLES && i < g->script.n; i++) {
        struct dump_statement *s = &g->script.items[i];

        if (s->policy != NULL && has_captured_column(run, s->policy))
            close_policy(run, s, why);
        else if (s->of != NULL && is_optional(s->of) && !is_omitted(g, s) &&
                 has_captured_column(run, s->of))
            omit(run, s->of, why);
    }
    return st;
}

/* Replacing the definitions that it uses can also make one too deep or too large. */
static bool does_not_bind(const struct err *why)
{
    return strncmp(why->sqlstate, "42", 2) == 0 || strncmp(why->sqlstate, "54", 2) == 0 ||
           strcmp(why->sqlstate, SQLSTATE_INVALID_SCHEMA_NAME) == 0;
}

/* A view or function whose text no longer binds, as after an overload has made a call ambiguous,
 * must not keep the rows from coming back. Returns false if the error is of another kind. */
static bool omit_failed(struct script_part *part, const struct err *why)
{
    const struct staged *g = part->g;
    struct restore_run *run = g->run;
    const struct object *o = part->failed != NULL ? part->failed->of : NULL;

    if (o != NULL &&
        (omit_index(g, part->failed, why) || close_failed_policy(g, part->failed, why))) {
        part->failed = NULL;
        return true;
    }
    if (o == NULL || !is_optional(o) || !does_not_bind(why))
        return false;
    for (const struct dump_statement *s = g->script.items; s < part->failed; s++) {
        if (s->of == o) /* it exists, and must not stay without its owner or privileges */
            return false;
    }
    omit(run, o, why->msg);
    part->failed = NULL;
    return true;
}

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
    st = sequence_get(run->session->txn, was->id, TXN_LOCK_SHARED, &now, err);
    if (st == ST_OK && now.last >= s->min && now.last <= s->max &&
        restore_sequence_is_ahead(s, &now, io))
        *io = now;
    return st;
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

static struct ddl_env change_env(const struct restore_run *run)
{
    struct ddl_env env = {.space = run->db->opts.space,
                          .cache = run->db->cache,
                          .jobs = run->db->opts.jobs,
                          .memory = run->db->opts.statement_memory,
                          .history_ns = run->db->opts.history_ns};

    env.cancel = job_task_stop_flag(run->task);
    return env;
}

static enum status begin_loading(void *arg, struct txn *t, struct err *err)
{
    struct restore_run *run = arg;
    const struct restore_spec *r = &run->request;
    const struct ddl_env env = change_env(run);
    enum status st = restore_save(run, t, PHASE_LOAD, err);

    if (st != ST_OK || !r->same_cluster || r->inert || r->trial)
        return st;
    return staging_record_origins(&env, t, run->named, r, run->session->database, err);
}

static enum status create_objects(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    const struct catalog *then = run->then;
    struct script_part part = {.g = g, .stage = BEFORE_ROWS};
    enum status st = ST_OK;

    run->warnings = bytes_str("");
    TRY(close_captured(g, err));
    for (; part.from < g->script.n; part.from = part.to) {
        part.to = part.from + STATEMENTS_PER_TRANSACTION;
        part.to = part.to < g->script.n ? part.to : g->script.n;
        do
            st = restore_in_transaction(run, run_part, &part, err);
        while (st == ST_REJECT && omit_failed(&part, err));
        if (st == ST_REJECT && does_not_bind(err) && run->warnings.len > 0) /* the likely cause */
            (void)err_hint(err, "Before that, %.*s", (int)run->warnings.len - 1,
                           (const char *)run->warnings.ptr);
        TRY(st);
    }
    run->guard.has_bound = true;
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
                                     .guests = guest_sessions(run->db, run->request.database),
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
    st = restore_load(&o, &loaded, err);
    if (st == ST_REJECT && err->hint[0] == '\0' && err->sqlstate[0] == '2' &&
        table_has_computed(from->table))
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
    TRY(restore_sql(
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
    enum status st = statement->constraint != NULL
                         ? add_constraint(g, statement, err)
                         : restore_in_transaction(g->run, run_one,
                                                  arena_strdup(&g->run->mem, statement->sql), err);

    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_CHECK_VIOLATION) == 0 ? ST_OK : st;
}

/* If the index is left out, its other statements are skipped. */
static enum status add_index(const struct staged *g, const struct dump_statement *statement,
                             struct err *err)
{
    struct restore_run *run = g->run;
    bool creates = strncmp(statement->sql, "CREATE", strlen("CREATE")) == 0;
    const struct object *o;
    enum status st = restore_find_staged(run, statement->table->id, &o, err);

    if (st != ST_OK || creates == (table_index(o->table, statement->index->name) != NULL))
        return st;
    st = restore_in_transaction(run, run_one, arena_strdup(&run->mem, statement->sql), err);
    return st == ST_REJECT && omit_index(g, statement, err) ? ST_OK : st;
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
            if (depth == level && !run->omitted[s->of - run->named->objects])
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

    TRY(run_part(run, part, err));
    if (run->request.inert)
        TRY(restore_make_inert(run, err));
    if (run->request.kind == RESTORE_TABLES)
        TRY(restore_publish_tables(run, err));
    if (!run->request.trial)
        TRY(restore_warn_of_waiting_expiry(run, part->g->today, err));
out:
    return st;
}

/* A role's setting is left out if the role is gone, or if the cluster's version does not allow it.
 * Returns false for any other error. */
static bool omit_role_setting(struct script_part *part, const struct err *why)
{
    struct restore_run *run = part->g->run;
    const struct object *o = part->failed != NULL ? part->failed->of : NULL;

    if (o == NULL || o->kind != OBJECT_SETTING ||
        strcmp(why->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        return false;
    run->omitted[o - run->named->objects] = true;
    part->failed = NULL;
    restore_warn(run, "setting %s of role %s is not restored: %s", strchr(o->name, ':') + 1,
                 roles_name(run->named, NULL, o->schema), why->msg);
    return true;
}

static enum status publish_tables(struct restore_run *run, void *part, struct err *err)
{
    enum status st;

    TRY(run_last_part(run, part, err));
    TRY(restore_save(run, run->session->txn, PHASE_DONE, err));
out:
    return st;
}

static enum status publish_database(void *arg, struct txn *t, struct err *err)
{
    struct restore_run *run = arg;
    const struct ddl_env env = change_env(run);
    enum status st = restore_save(run, t, PHASE_DONE, err);

    if (st != ST_OK)
        return st;
    return run->request.trial ? staging_drop(&env, t, &run->request, run->job, err)
                              : staging_publish_database(&env, t, &run->request, run->job, err);
}

static enum status finish(const struct staged *g, struct err *err)
{
    struct restore_run *run = g->run;
    struct script_part last = {.g = g, .stage = WITH_NAME, .to = g->script.n};
    enum status st;

    TRY(add_indexes(g, err));
    for (size_t i = 0; i < g->script.n; i++) {
        if (g->script.items[i].part != DUMP_LATE_INDEX &&
            stage_of(g, &g->script.items[i]) == AFTER_ROWS)
            TRY(add_late_part(g, &g->script.items[i], err));
    }
    TRY(restore_verify_definitions(run, is_omitted, g, err));
    if (run->request.skip_check)
        restore_warn(run, "the restored tables were not checked; run CHECK TABLE");
    else if (!run->request.trial)
        TRY(restore_verify_constraints(run, err));
    if (run->request.kind == RESTORE_TABLES)
        return restore_in_transaction(run, publish_tables, &last, err);
    do
        st = restore_in_transaction(run, run_last_part, &last, err);
    while (st == ST_REJECT && omit_role_setting(&last, err));
    TRY(st);
    restore_close_session(run); /* a database that is in use cannot be dropped */
    TRY(job_task_transact(run->task, publish_database, run, err));
out:
    return st;
}

static enum status create_staging(void *arg, struct txn *t, struct err *err)
{
    const struct restore_run *run = arg;
    const struct ddl_env env = change_env(run);

    return staging_create(&env, t, run->source->all, &run->request, run->job, err);
}

enum status restore_staged(struct restore_run *run, struct err *err)
{
    struct staged g = {.run = run};
    enum status st;

    if (run->phase == PHASE_CREATE) {
        job_task_progress(run->task, 0, "the creation of the schema");
        TRY(job_task_transact(run->task, create_staging, run, err));
    }
    TRY(restore_open_session(run, err));
    TRY(print_script(&g, err));
    TRY(run->phase == PHASE_CREATE ? create_objects(&g, err) : recall_omitted(run, err));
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
