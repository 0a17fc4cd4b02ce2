#include "tools/import/follow/copy.h"

#include "base/check.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/text.h"

/* Deletes what an earlier copy or a truncated table has left. */
static enum status empty_table(struct shard *s, const struct followed_table *t, struct changes *c,
                               struct err *err)
{
    enum status st;
    size_t n;

    do {
        struct mrd_rows *rows;

        TRY(destination_query(s->destination, &rows, err, "SELECT %s FROM %s WHERE %s LIMIT %d",
                              t->target->column_list, t->target->sql_name, t->owner, CHANGES_MAX));
        for (n = 0; mrd_next(rows) == MRD_OK; n++) {
            const char **record = record_from_destination(t, rows, &c->mem);

            changes_add(c, (struct change){t, record, .is_deleted = true, .may_exist = true});
        }
        mrd_rows_close(rows);
        TRY(changes_write(c, s, err));
        if (n > 0)
            TRY(shard_commit(s, err));
    } while (n > 0);
out:
    return st;
}

static enum status commit_batch(struct shard *s, struct followed_table *t, struct changes *c,
                                enum table_phase phase, struct err *err)
{
    size_t n = c->list.n;
    enum status st;

    t->phase = phase;
    t->resume = phase == PHASE_COPYING
                    ? s->adapter->successors(t, c->list.items[n - 1].record, &s->mem)
                    : NULL;
    s->n_rows_copied += (int64_t)n;
    st = shard_save_table(s, t, err);
    t->resume = NULL; /* The commit frees it. */
    TRY(st);
    TRY(changes_write(c, s, err));
    TRY(shard_commit(s, err));
out:
    return st;
}

static enum status copy_table(struct shard *s, struct followed_table *t, struct changes *c,
                              struct err *err)
{
    struct change change = {.table = t, .may_exist = t->phase == PHASE_COPYING};
    enum status st;

    if (t->phase == PHASE_WAITING)
        TRY(empty_table(s, t, c, err));
    st = s->adapter->select(s, t, t->resume, err);
    /* The log has the statement that has changed the table since the snapshot. */
    if (st == ST_REJECT && text_in_list(bytes_str(err->sqlstate), "42P01 42703"))
        st = err->st = ST_RETRY;
    while (st == ST_OK && (st = s->adapter->next(s, t, &c->mem, &change.record, err)) == ST_OK) {
        changes_add(c, change);
        if (changes_are_full(c))
            TRY(commit_batch(s, t, c, PHASE_COPYING, err));
    }
    TRY(st == ST_NOTFOUND ? commit_batch(s, t, c, PHASE_COPIED, err) : st);
out:
    return st;
}

enum status copy_tables(struct shard *s, struct err *err)
{
    struct changes *c = xcalloc(1, sizeof *c);
    enum status st = ST_OK;

    arena_init(&c->mem, 0);
    for (bool progressed = true; progressed;) {
        progressed = false;
        for (size_t i = 0; i < s->tables->n; i++) {
            struct followed_table *t = &s->tables->items[i];

            if (t->phase == PHASE_COPIED || cascade_awaits_parent(s->tables, t, false))
                continue;
            TRY(copy_table(s, t, c, err));
            progressed = true;
        }
    }
out:
    changes_fini(c);
    free(c);
    return st;
}
