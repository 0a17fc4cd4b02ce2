/*
 * follow.c - copies a source's tables, and then applies its log.
 *
 * A snapshot does not outlive its connection. So an interrupted copy takes a new one, first applies
 * the log up to it, and then copies the remaining keys. The log is applied to every row of a table
 * whose copy has begun, copied or not. The destination thus always has a subset of the rows that
 * the source had at the applied position (invariant I7), and no unique key is ever violated.
 */
#include "tools/import/follow/steps.h"

#include <fnmatch.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/follow/replay.h"
#include "tools/import/text.h"

enum { HELD_POLL_MS = 100, CUT_OVER_POLL_MS = 500 };

struct copier {
    struct changes changes;
    struct row row;
    struct convert_scratch scratch;
};

/* Deletes what an earlier copy or a truncated table has left. */
static enum status empty_table(struct shard *s, const struct followed_table *t, struct copier *c,
                               struct err *err)
{
    enum status st;
    size_t n;

    do {
        struct mrd_rows *rows;

        TRY(destination_query(s->destination, &rows, err, "SELECT %s FROM %s WHERE %s LIMIT %d",
                              t->target->column_list, t->target->sql_name, t->owner, CHANGES_MAX));
        for (n = 0; mrd_next(rows) == MRD_OK; n++) {
            const char **record = record_from_destination(t, rows, &c->changes.mem);

            changes_add(&c->changes,
                        (struct change){t, record, .is_deleted = true, .may_exist = true});
        }
        mrd_rows_close(rows);
        TRY(changes_write(&c->changes, s, err));
        if (n > 0)
            TRY(shard_commit(s, err));
    } while (n > 0);
out:
    return st;
}

static enum status commit_batch(struct shard *s, struct followed_table *t, struct copier *c,
                                enum table_phase phase, struct err *err)
{
    size_t n = c->changes.list.n;
    enum status st;

    t->phase = phase;
    t->resume = phase == PHASE_COPYING
                    ? record_source_successors(t, c->changes.list.items[n - 1].record, &s->mem)
                    : NULL;
    s->n_rows_copied += (int64_t)n;
    st = shard_save_table(s, t, err);
    t->resume = NULL; /* The commit frees it. */
    TRY(st);
    TRY(changes_write(&c->changes, s, err));
    TRY(shard_commit(s, err));
out:
    return st;
}

static enum status copy_table(struct shard *s, struct followed_table *t, struct copier *c,
                              struct err *err)
{
    const struct source_table *d = t->definition;
    struct change change = {.table = t, .may_exist = t->phase == PHASE_COPYING};
    enum status st;

    if (t->phase == PHASE_WAITING)
        TRY(empty_table(s, t, c, err));
    st = source_mysql_select(s->server.client, d->name, d, t->resume, err);
    /* The log has the statement that has changed the table since the snapshot. */
    if (st == ST_REJECT && text_in_list(bytes_str(err->sqlstate), "42P01 42703"))
        st = err->st = ST_RETRY;
    while (st == ST_OK &&
           (st = source_mysql_next(s->server.client, d->name, &c->row, err)) == ST_OK) {
        TRY(record_from_source(t, &c->row, &c->scratch, &c->changes.mem, &change.record, err));
        changes_add(&c->changes, change);
        if (changes_are_full(&c->changes))
            TRY(commit_batch(s, t, c, PHASE_COPYING, err));
    }
    TRY(st == ST_NOTFOUND ? commit_batch(s, t, c, PHASE_COPIED, err) : st);
out:
    return st;
}

/* A cascade can only be repeated from a table that is complete. */
static bool awaits_parent(const struct table_set *set, const struct followed_table *t,
                          bool counts_itself)
{
    for (size_t k = 0; k < t->definition->keys.n; k++) {
        const struct source_key *key = &t->definition->keys.items[k];
        const struct followed_table *parent =
            key_cascades(key) ? table_set_find(set, key->parent) : NULL;

        if (parent != NULL && parent->phase != PHASE_COPIED && (counts_itself || parent != t))
            return true;
    }
    return false;
}

static enum status copy_tables(struct shard *s, struct err *err)
{
    struct copier *c = xcalloc(1, sizeof *c);
    enum status st = ST_OK;

    arena_init(&c->changes.mem, 0);
    for (bool progressed = true; progressed;) {
        progressed = false;
        for (size_t i = 0; i < s->tables->n; i++) {
            struct followed_table *t = &s->tables->items[i];

            if (t->phase == PHASE_COPIED || awaits_parent(s->tables, t, false))
                continue;
            TRY(copy_table(s, t, c, err));
            progressed = true;
        }
    }
out:
    changes_fini(&c->changes);
    row_fini(&c->row);
    convert_scratch_fini(&c->scratch);
    free(c);
    return st;
}

/* Makes the tables wait whose rows a cascade may have missed, or would miss. */
static enum status restart_descendants(struct shard *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < s->tables->n;) {
        struct followed_table *t = &s->tables->items[i++];

        if (t->phase != PHASE_WAITING && awaits_parent(s->tables, t, true)) {
            t->phase = PHASE_WAITING;
            st = shard_save_table(s, t, err);
            i = 0;
        }
    }
    return st == ST_OK ? shard_commit(s, err) : st;
}

/* Gives all tables whose copy has not begun their definitions as of the snapshot. */
static enum status define_waiting_tables(struct shard *s, const struct schema *schema,
                                         struct err *err)
{
    struct stored_tables list = {0};
    struct table_set *tables = NULL;
    enum status st;

    table_set_list(s->tables, &list);
    for (size_t i = list.n; i-- > 0;)
        if (list.items[i].phase == PHASE_WAITING)
            ARRAY_REMOVE(&list, i);
    for (size_t i = 0; i < schema->tables.n; i++) {
        const struct source_table *d = schema->tables.items[i];
        const struct followed_table *t = table_set_find(s->tables, d->name);

        if (import_plan_selects(s->options, d->name) &&
            (t == NULL || t->phase == PHASE_WAITING || strcmp(t->definition->name, d->name) != 0))
            *ARRAY_PUSH(&list) = (struct stored_table){.name = d->name, .sql = d->sql};
    }
    TRY(table_set_new(s->source, &list, &tables, err));
    TRY(shard_define(s, tables, err));
out:
    table_set_free(tables);
    ARRAY_FINI(&list);
    return st;
}

/* Compares all but the table options, of which AUTO_INCREMENT changes all the time. */
static bool same_definitions(const struct schema *a, const struct schema *b)
{
    for (size_t i = 0; a->tables.n == b->tables.n && i < a->tables.n; i++) {
        const char *x = (const char *)a->tables.items[i]->sql.ptr, *end = strstr(x, "\n)");
        size_t len = end != NULL ? (size_t)(end - x) + 2 : strlen(x);

        if (!bytes_starts(b->tables.items[i]->sql, bytes_of(x, len)))
            return false;
    }
    return a->tables.n == b->tables.n;
}

static bool has_begun(const struct table_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        if (set->items[i].phase != PHASE_WAITING)
            return true;
    return false;
}

static enum status copy_source(struct shard *s, struct err *err)
{
    struct gtid_set snapshot = {0};
    struct schema before, after;
    enum status st;

    schema_init(&before);
    schema_init(&after);
    TRY(restart_descendants(s, err));
    TRY(source_mysql_describe(s->server.client, &before, err));
    TRY(server_begin_snapshot(&s->server, &snapshot, err));
    TRY(source_mysql_describe(s->server.client, &after, err));
    if (!same_definitions(&before, &after))
        TRY(err_set(err, ST_RETRY, SQLSTATE_DATA_EXCEPTION, "the source's schema has changed"));
    if (has_begun(s->tables)) {
        TRY(shard_describe(s, err));
        TRY(replay_apply(s, &snapshot, err));
        TRY(restart_descendants(s, err));
    }
    gtid_set_assign(&s->position, &snapshot);
    TRY(define_waiting_tables(s, &after, err));
    TRY(table_set_describe(s->tables, PHASE_WAITING, s->destination, err));
    TRY(copy_tables(s, err));
    TRY(mysql_client_run(s->server.client, "ROLLBACK", err));
    s->state = SHARD_FOLLOWING;
    TRY(shard_commit(s, err));
out:
    schema_fini(&before);
    schema_fini(&after);
    ARRAY_FINI(&snapshot);
    return st;
}

static bool is_recopied(const struct shard *s, const char *table)
{
    for (size_t i = 0; i < s->options->recopy.n; i++) {
        const char *pattern = s->options->recopy.items[i];
        char *end;
        long shard = strtol(pattern, &end, 10);
        bool has_shard = end > pattern && *end == '/';

        if ((!has_shard || shard == s->source->shard) &&
            fnmatch(has_shard ? end + 1 : pattern, table, 0) == 0)
            return true;
    }
    return false;
}

static enum status start(struct shard *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->tables->n; i++) {
        struct followed_table *t = &s->tables->items[i];

        if (is_recopied(s, t->definition->name)) {
            t->phase = PHASE_WAITING;
            s->state = SHARD_COPYING;
            TRY(shard_save_table(s, t, err));
        }
    }
    TRY(shard_commit(s, err));
    if (s->server.may_lose_commits)
        shard_report(s, "warning: sync_binlog is not 1, so a crash of its machine can lose "
                        "transactions that are applied in Meridian");
out:
    return st;
}

enum status step_follow(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    enum status st;

    for (;;) {
        TRY(shard_load(s, err));
        if (s->is_held || s->state >= SHARD_CUT_OVER) {
            server_disconnect(&s->server);
            mono_sleep_until(mono_now() +
                             (int64_t)(s->is_held ? HELD_POLL_MS : CUT_OVER_POLL_MS) * NS_PER_MS);
            continue;
        }
        TRY(server_connect(&s->server, err));
        if (!result->has_started)
            TRY(start(s, err));
        result->has_started = true;
        if (s->state == SHARD_COPYING) {
            TRY(copy_source(s, err));
        } else {
            TRY(shard_describe(s, err));
            TRY(replay_apply(s, NULL, err));
        }
    }
out:
    return st;
}
