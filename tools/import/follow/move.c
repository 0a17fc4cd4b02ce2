#include "tools/import/follow/move.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/follow/guard.h"
#include "tools/import/follow/steps.h"
#include "tools/import/report.h"
#include "tools/import/tables.h"
#include "tools/import/text.h"

enum { STOPPED_POLL_MS = 500 };

struct runner {
    struct shard shard;
    shard_work step;
    struct step_result result;
    pthread_t thread;
    atomic_size_t *n_working; /* the runners that have neither ended nor stopped */
    bool has_failed;
};

static enum status create_guard(struct mrd_conn *c, void *plan, struct err *err)
{
    return guard_create(c, plan, err);
}

static enum status create_state(struct mrd_conn *c, void *plan, struct err *err)
{
    return shards_create(c, plan, err);
}

/* The stored state comes last, so that an interrupted start is repeated. */
static enum status begin_move(struct mrd_conn *c, const struct adapter *adapter,
                              const struct import_options *options, struct err *err)
{
    size_t n_notes_printed = 0, n_failed_keys = 0;
    struct import_plan plan;
    enum status st;

    TRY(adapter->plan(&plan, c, options, err));
    if (c == NULL) {
        report_schema(&plan);
        goto out;
    }
    TRY(tables_prepare(c, &plan, err));
    TRY(destination_transaction(c, create_guard, &plan, err));
    for (size_t i = 0; i < plan.tables.n; i++)
        TRY(guard_table(c, &plan, plan.tables.items[i], err));
    for (size_t i = 0; i < plan.tables.n; i++)
        TRY(tables_add_foreign_keys(c, &plan, plan.tables.items[i], &n_failed_keys, err));
    report_notes(&plan, &n_notes_printed);
    TRY(destination_transaction(c, create_state, &plan, err));
out:
    import_plan_fini(&plan);
    return st;
}

static enum status drop_state(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct shard *s = arg;
    enum status st = guard_drop(c, s->sql_schema, err);

    if (st != ST_OK)
        return st;
    return destination_run(c, err,
                           "DROP TABLE IF EXISTS %s." SHARD_STATUS ", %s." SHARD_TABLES
                           ", %s." UNIQUE_INDEXES ", %s." SHARD_SCHEMA,
                           s->sql_schema, s->sql_schema, s->sql_schema, s->sql_schema);
}

static enum status load(struct shard *s, void *arg, struct err *err)
{
    (void)arg;
    return shard_load(s, err);
}

static bool has_more_than(const struct table_set *set, const struct table_set *first)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct followed_table *t = table_set_find(first, set->items[i].definition->name);

        if (t == NULL || t->definition->keys.n != set->items[i].definition->keys.n)
            return true;
    }
    return false;
}

static enum status finish_tables(struct shard *s, bool *io_complete, struct err *err)
{
    struct import_plan *p = &s->tables->plan;
    size_t n_failed_keys = 0, n_notes_printed = p->loses_meaning ? 0 : p->notes.n;
    enum status st = tables_finish(s->destination, p, &n_failed_keys, err);

    report_notes(p, &n_notes_printed);
    *io_complete &= n_failed_keys == 0 && !p->loses_meaning;
    return st;
}

static enum status report_waiting_indexes(const struct shard *s, bool *io_complete, struct err *err)
{
    struct mrd_rows *rows;
    enum status st = destination_query(s->destination, &rows, err,
                                       "SELECT statement FROM %s." UNIQUE_INDEXES " GROUP BY 1"
                                       " HAVING bool_or(is_added) AND count(*) < %zu ORDER BY 1",
                                       s->sql_schema, s->options->sources.n);

    while (st == ST_OK && mrd_next(rows) == MRD_OK) {
        report_line(stdout, "note: only some sources have run: %s", mrd_get_text(rows, 0));
        *io_complete = false;
    }
    mrd_rows_close(rows);
    return st;
}

/* The hold makes a follower let go of the source. */
static enum status hold_and_clean_up(struct shard *s, void *arg, struct err *err)
{
    enum status st = shard_hold(s, err);

    (void)arg;
    return st == ST_OK && !s->is_copy ? s->adapter->clean_up(s, err) : st;
}

/* A source that is gone for good must not keep the guards in place. */
static void clean_up_source(struct shard *s, bool *io_complete)
{
    struct err err;

    if (s->is_copy) {
        shard_report(s, "note: left unchanged, because this database is a copy of the move's");
        return;
    }
    if (s->adapter->clean_up == NULL || shard_retry(s, hold_and_clean_up, NULL, &err) != ST_REJECT)
        return;
    (void)shard_name_source(s->source, &err);
    report_error(&err);
    *io_complete = false;
}

/* Ends a move in which all sources are cut over, or abandons one in which none is. */
static enum status finish_move(struct runner *runners, size_t n, bool *io_complete, struct err *err)
{
    struct shard *first = &runners[0].shard;
    size_t n_cut_over = 0, n_followed = 0;
    enum status st;

    for (size_t i = 0; i < n; i++) {
        TRY(shard_retry(&runners[i].shard, load, NULL, err));
        n_cut_over += runners[i].shard.state == SHARD_CUT_OVER;
        n_followed += runners[i].shard.state < SHARD_CUT_OVER;
    }
    if (n_cut_over < n && n_followed < n && !first->is_copy) {
        (void)import_error(err, "%zu of %zu sources are cut over", n_cut_over, n);
        return err_hint(err, "Cut over all sources, or revert all.");
    }
    for (size_t i = 0; n_cut_over == n && i < n; i++)
        if (i == 0 || has_more_than(runners[i].shard.tables, first->tables))
            TRY(finish_tables(&runners[i].shard, io_complete, err));
    if (n_cut_over == n)
        TRY(report_waiting_indexes(first, io_complete, err));
    if (n_cut_over == n && !first->is_copy && first->adapter->report_losses != NULL)
        TRY(first->adapter->report_losses(first, io_complete, err));
    for (size_t i = 0; i < n; i++)
        clean_up_source(&runners[i].shard, io_complete);
    TRY(destination_transaction(first->destination, drop_state, first, err));
    report_line(stdout, "the move is %s", n_cut_over == n ? "finished" : "abandoned");
out:
    return st;
}

/* A follower may have created its slot while the move was being abandoned. */
static void clean_up_after_finish(struct shard *s)
{
    struct err ignored; /* --finish reports a source that cannot be cleaned up. */

    s->adapter->disconnect(s);
    if (s->slot[0] != '\0' && shard_load(s, &ignored) == ST_NOTFOUND)
        (void)s->adapter->clean_up(s, &ignored);
}

/* A source that stops reports that at once, and the others go on. */
static void run_step(struct runner *r)
{
    struct err err;
    enum status st = shard_retry(&r->shard, r->step, &r->result, &err);

    r->has_failed = st != ST_OK && st != ST_NOTFOUND;
    if (r->has_failed) {
        if (r->step == step_follow || r->step == step_reverse)
            shard_record_error(&r->shard, &err);
        (void)shard_name_source(r->shard.source, &err);
        report_error(&err);
        if (r->step == step_follow && r->shard.retained_bytes >= 0)
            shard_report(&r->shard,
                         "warning: the replication slot %s goes on retaining the "
                         "source's log; follow again, or abandon the move with --finish",
                         r->shard.slot);
    } else if (r->step == step_follow) {
        clean_up_after_finish(&r->shard);
    }
}

/* A revert clears the error of a stopped way back, so nothing would show that the source receives
 * no changes after its next cutover. Returns false once no other source keeps the command alive. */
static bool await_revert(struct runner *r)
{
    struct shard *s = &r->shard;
    const int64_t cutover_ns = s->cutover_ns;
    struct err ignored; /* The stop is reported already. */

    if (s->state < SHARD_CUT_OVER)
        return false;
    while (atomic_load(r->n_working) > 0 && shard_retry(s, load, NULL, &ignored) == ST_OK) {
        if (s->state < SHARD_CUT_OVER || s->cutover_ns != cutover_ns)
            return true;
        mono_sleep_until(mono_now() + (int64_t)STOPPED_POLL_MS * NS_PER_MS);
    }
    return false;
}

static void *run_source(void *arg)
{
    struct runner *r = arg;

    for (;;) {
        run_step(r);
        atomic_fetch_sub(r->n_working, 1);
        if (!r->has_failed || r->step != step_reverse || !await_revert(r))
            return NULL;
        atomic_fetch_add(r->n_working, 1);
    }
}

static enum status run_steps(struct runner *runners, size_t n, bool *io_complete, struct err *err)
{
    static const shard_work steps[] = {
        [ACTION_FOLLOW] = step_follow,   [ACTION_COMPARE] = step_compare,
        [ACTION_CUTOVER] = step_cutover, [ACTION_REVERSE] = step_reverse,
        [ACTION_REVERT] = step_revert,
    };
    atomic_size_t n_working = n;
    size_t n_failed = 0;

    for (size_t i = 0; i < n; i++) {
        int code;

        runners[i].step = steps[runners[i].shard.options->action];
        runners[i].n_working = &n_working;
        code = pthread_create(&runners[i].thread, NULL, run_source, &runners[i]);
        ASSERT(code == 0);
    }
    for (size_t i = 0; i < n; i++) {
        (void)pthread_join(runners[i].thread, NULL); /* It is joinable. */
        n_failed += runners[i].has_failed;
        *io_complete &= !runners[i].result.is_incomplete;
    }
    return n_failed == 0 ? ST_OK : import_error(err, "%zu of %zu sources failed", n_failed, n);
}

static enum status check_state(struct mrd_conn *c, void *sources, struct err *err)
{
    return shards_check(c, sources, err);
}

static enum status choose_adapter(const struct source *source, const struct adapter **out,
                                  struct err *err)
{
    const struct import_options *o = source->options;

    if (!source->type->is_live)
        return import_error(err, "source %d is a file, which cannot be followed", source->shard);
    if (source->postgres != NULL &&
        (o->sources.n > 1 || o->shard_by != NULL || o->shard_column != NULL))
        return import_error(err, "a move from PostgreSQL has one source, and neither --shard-by "
                                 "nor --shard-column");
    *out = source->postgres != NULL ? &adapter_postgres : &adapter_mysql;
    return ST_OK;
}

enum status move_run(struct mrd_conn *c, const struct import_options *options, bool *io_complete,
                     struct err *err)
{
    size_t n = options->sources.n, n_open = 0;
    struct source *sources = xcalloc(n, sizeof *sources);
    struct runner *runners = xcalloc(n, sizeof *runners);
    const struct adapter *adapter = NULL;
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < n; i++) {
        TRY(source_init(&sources[i], options, (int)i + 1, &mem, err));
        TRY(choose_adapter(&sources[i], &adapter, err));
        if (c != NULL && (options->shard == 0 || options->shard == sources[i].shard))
            TRY(shard_open(&runners[n_open++].shard, adapter, &sources[i], err));
    }
    st = c != NULL ? destination_retry(c, check_state, sources, err) : ST_NOTFOUND;
    if (st == ST_NOTFOUND && options->action != ACTION_FOLLOW) {
        (void)import_error(err, "no move is in progress in schema %s", options->schema);
        TRY(err_hint(err, "Begin one with --follow."));
    }
    TRY(st == ST_NOTFOUND ? begin_move(c, adapter, options, err) : st);
    if (options->action == ACTION_FINISH)
        TRY(finish_move(runners, n_open, io_complete, err));
    else
        TRY(run_steps(runners, n_open, io_complete, err));
out:
    for (size_t i = 0; i < n_open; i++)
        shard_close(&runners[i].shard);
    free(runners);
    free(sources);
    arena_fini(&mem);
    return st;
}
