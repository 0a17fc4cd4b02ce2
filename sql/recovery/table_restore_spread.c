/* The job's side of a table that is loaded in pieces: its tablets, the direction, and the end. */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/ddl/ddl_spread.h"
#include "sql/recovery/restore/rows.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/table_restore_pieces.h"
#include "txn/admin/map.h"
#include "txn/admin/scatter.h"
#include "txn/admin/tablet_list.h"
#include "txn/jobs/job_spread.h"

enum {
    LARGE_TABLE_BYTES = 4 << 20, /* or DDL_LARGE_TABLE_ROWS */
    CUTS_MAX = 255,
    DIRECT_MS = 1000
};

struct spread_load {
    struct restore_run *run;
    struct restore_load_options o;
    const char *status;
    struct arena mem;          /* of one round */
    struct job_spread *spread; /* owned; NULL: none is open */
    uint64_t n_rows;
    bool lacks_source; /* some node does */
};

/* Preparing */

static enum status is_large(const struct spread_load *l, bool *out, struct err *err)
{
    struct bytes key, value;
    size_t n_rows = 0, n_bytes = 0;
    enum status st;

    TRY(restore_rows_seek(l->o.source, l->o.from, (struct bytes){0}, err));
    while (n_rows++ < DDL_LARGE_TABLE_ROWS && n_bytes < LARGE_TABLE_BYTES) {
        TRY(restore_rows_next(l->o.source, l->o.from, &key, &value, err));
        n_bytes += key.len + value.len;
    }
out:
    *out = st == ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Replaces the source's cuts by the staged keys of the rows that follow them, since a tablet must
 * not begin inside a row. */
static enum status cut_at_rows(struct spread_load *l, struct key_span staged,
                               struct restore_cuts *io, struct err *err)
{
    const struct key_span source = restore_rows_span(l->o.from, &l->mem);
    struct restore_source *s = l->o.source;
    enum status st = ST_OK;
    size_t n = 0;

    for (size_t i = 0; i < io->n; i++) {
        struct bytes key, value;

        TRY(s->ops->seek(s, l->o.from, io->keys[i], source.end, err));
        TRY(restore_rows_next(s, l->o.from, &key, &value, err));
        io->keys[n] = restore_rows_rebase(key, source.start, staged, &l->mem);
        n += n == 0 || !bytes_eq(io->keys[n], io->keys[n - 1]);
    }
out:
    io->n = n;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status scatter(struct spread_load *l, struct key_span staged, struct restore_cuts cuts,
                           struct err *err)
{
    const size_t max = l->run->db->opts.tablets_max;
    bool exceeds = false;
    enum status st = ST_OK;

    if (cuts.n > 0 && max != 0)
        TRY(map_exceeds(l->o.space, cuts.n, max, &(struct txn_patience){.cancel = l->o.stop},
                        &exceeds, err));
    if (cuts.n == 0 || exceeds)
        return ST_OK;
    TRY(cut_at_rows(l, staged, &cuts, err));
    txn_scatter(l->o.space, staged, cuts.keys, cuts.n, l->o.stop);
out:
    return st;
}

/* Gives the table its tablets. ST_NOTFOUND: it is not to be loaded in pieces. An interleaved table
 * has those of its root. */
static enum status prepare(struct spread_load *l, struct err *err)
{
    const struct txn_patience how = {.cancel = l->o.stop};
    const struct key_span staged =
        restore_rows_span(catalog_table_by_id(l->o.known, l->o.to), &l->mem);
    struct restore_source *source = l->o.source;
    struct restore_cuts cuts = {0};
    struct txn_tablets tablets = {0};
    bool is_worth = false;
    enum status st;

    if (l->o.after.len > 0 || !job_can_spread(l->run->task))
        return ST_NOTFOUND;
    if (l->o.from->n_levels == 0)
        TRY(source->ops->cut(source, restore_rows_span(l->o.from, &l->mem), CUTS_MAX, &l->mem,
                             &cuts, err));
    else
        TRY(txn_tablets_in(l->o.space, staged, &how, &l->mem, &tablets, err));
    if (cuts.n > 0 || tablets.n > 1)
        TRY(is_large(l, &is_worth, err));
    if (is_worth && !MUTATED(restore_repeats_checked_rows))
        TRY(restore_load_is_repeatable(&l->o, &is_worth, err));
    st = is_worth ? scatter(l, staged, cuts, err) : ST_NOTFOUND;
out:
    return st;
}

/* Directing */

static void take_result(void *arg, struct bytes result)
{
    struct spread_load *l = arg;
    uint8_t flags = result.len > 0 ? result.ptr[0] : 0;

    if ((flags & RESTORE_PIECE_STALE_OIDS) != 0)
        restore_warn_of_oids(l->run, l->o.from);
    l->lacks_source |= (flags & RESTORE_PIECE_NO_SOURCE) != 0;
}

static enum status save(void *run, struct txn *t, struct err *err)
{
    return restore_save(run, t, PHASE_LOAD, err);
}

static enum status save_pieces(struct spread_load *l, struct err *err)
{
    const struct job_spread_state state = job_spread_state(l->spread, &l->mem);
    struct restore_run *run = l->run;

    ASSERT(!l->lacks_source); /* the list has lost a piece that is not done */
    l->n_rows = state.n_done;
    buf_assign(&run->pieces, state.list);
    job_task_progress(run->task, run->n_rows + l->n_rows,
                      state.status[0] != '\0' ? state.status : l->status);
    return job_task_transact(run->task, save, run, err);
}

/* Opens the spread, and again whenever somebody has altered the staged table. */
static enum status follow_table(struct spread_load *l, struct err *err)
{
    static const uint8_t at_end = RESTORE_PIECE_AT_END;
    struct job_spread_order order = {.kind = RESTORE_PIECE_KIND,
                                     .saved = buf_bytes(&l->run->pieces),
                                     .final_at = bytes_of(&at_end, 1),
                                     .take_result = take_result,
                                     .arg = l};
    const struct object *staged;
    struct buf args = {0};
    enum status st;

    TRY(restore_find_staged(l->run, l->o.from->id, &staged, err));
    if (l->spread != NULL && staged->table->version == l->o.version)
        return ST_OK;
    job_spread_free(l->spread);
    l->spread = NULL;
    l->o.version = staged->table->version;
    order.keys = restore_rows_span(staged->table, &l->mem);
    restore_piece_put_args(&args, l->run, &l->o, order.keys);
    order.args = buf_bytes(&args);
    TRY(job_spread_open(l->run->task, &order, &l->spread, err));
    /* RT2: no piece gets the version until a fence has shown that the load had not ended then. */
    st = save_pieces(l, err);
out:
    buf_fini(&args);
    return st;
}

static enum status direct(struct spread_load *l, struct err *err)
{
    enum status st;

    do {
        arena_reset(&l->mem);
        TRY(follow_table(l, err));
        TRY(job_spread_direct(l->spread, mono_now() + DIRECT_MS * (int64_t)NS_PER_MS, err));
        if (l->lacks_source)
            break;
        TRY(save_pieces(l, err));
    } while (!job_spread_is_done(l->spread));
out:
    job_spread_free(l->spread);
    l->spread = NULL;
    return st;
}

/* Ending */

/* RT2: the new version ends the schema leases under which a late piece could commit. */
static enum status end_pieces(void *arg, struct txn *t, struct err *err)
{
    const struct spread_load *l = arg;
    const struct ddl_env env = restore_change_env(l->run);
    enum status st = restore_save(l->run, t, PHASE_LOAD, err);

    ASSERT(l->run->pieces.len == 0);
    if (st != ST_OK || MUTATED(restore_keeps_version))
        return st;
    return staging_renew_version(&env, t, l->o.request, l->run->session->database, l->o.to, err);
}

enum status restore_load_in_pieces(struct restore_run *run, const struct restore_load_options *o,
                                   const char *status, struct restore_loaded *out, struct err *err)
{
    struct spread_load l = {.run = run, .o = *o, .status = status};
    enum status st;

    l.o.save = NULL;
    arena_init(&l.mem, 0);
    if (run->pieces.len == 0)
        TRY(prepare(&l, err));
    ASSERT(o->after.len == 0 && run->table == o->from->id);
    run->after = o->after;
    TRY(direct(&l, err));
    buf_fini(&run->pieces);
    if (!l.lacks_source) {
        run->n_rows += l.n_rows;
        run->table++;
    }
    TRY(job_task_transact(run->task, end_pieces, &l, err));
    *out = (struct restore_loaded){.n_rows = l.n_rows, .at_end = true};
    st = l.lacks_source ? ST_NOTFOUND : ST_OK;
out:
    arena_fini(&l.mem);
    return st;
}
