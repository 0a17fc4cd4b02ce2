/* One piece of a table's load, on the leader of its tablet. Each slice writes one batch. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "sql/recovery/restore/regions.h"
#include "sql/recovery/restore/rows.h"
#include "sql/recovery/table_restore_pieces.h"
#include "sql/session/guest_session.h"
#include "txn/admin/shown.h"
#include "txn/jobs/job_pieces.h"
#include "txn/jobs/job_scratch.h"

enum { OPEN_TRIES = 10 };

/* The task's scratch memory. A slice that fails closes it, and the next one opens it again. */
struct piece_load {
    struct arena mem;
    struct restore_spec request;
    struct restore_load_options o; /* owns its source */
    struct restore_loader *loader; /* owned; NULL: it is closed */
    uint64_t n_rows_before;
    unsigned n_failed_opens; /* in a row */
};

void restore_piece_put_args(struct buf *out, const struct restore_run *run,
                            const struct restore_load_options *o, struct key_span staged)
{
    ASSERT(o->version != 0); /* RT2 */
    buf_put_bytes(out, job_task_job(run->task)->args);
    buf_put_varint(out, run->session->database);
    buf_put_varint(out, o->from->id);
    buf_put_varint(out, o->to);
    buf_put_varint(out, o->version);
    buf_put_bytes(out, staged.start);
}

static void close_load(struct piece_load *k)
{
    restore_loader_free(k->loader);
    restore_source_close(k->o.source);
    k->loader = NULL;
    k->o.source = NULL;
    arena_reset(&k->mem);
}

static void free_load(void *arg)
{
    struct piece_load *k = arg;

    close_load(k);
    arena_fini(&k->mem);
    free(k);
}

static struct piece_load *load_of(struct job_slice *s)
{
    struct piece_load *k = job_scratch(s);

    if (k == NULL) {
        k = xcalloc(1, sizeof *k);
        arena_init(&k->mem, 0);
        job_set_scratch(s, k, free_load);
    }
    return k;
}

/* A node may lack the destination, or have another directory under its name. ST_NOTFOUND then. */
static enum status open_source(struct sql_database *db, struct piece_load *k, const bool *stop,
                               struct err *err)
{
    enum status st = table_restore_open_source(
        db, &k->request, &(struct txn_patience){.cancel = stop}, &k->o.source, err);

    if (st == ST_OK) {
        k->n_failed_opens = 0;
        return k->o.source->ts == k->request.ts ? ST_OK : ST_NOTFOUND;
    }
    if (k->request.destination[0] == '\0' || __atomic_load_n(stop, __ATOMIC_RELAXED))
        return st;
    return st == ST_RETRY && ++k->n_failed_opens < OPEN_TRIES ? st : ST_NOTFOUND;
}

static enum status open_load(struct sql_database *db, struct job_slice *s, struct piece_load *k,
                             struct err *err)
{
    const struct key_span *piece = job_piece_span(s);
    struct rd args = rd_of(s->job.args);
    struct restore_load_options *o = &k->o;
    struct bytes staged_start;
    struct key_span source;
    uint32_t from;
    enum status st;

    ASSERT(piece != NULL); /* no job has this kind */
    TRY(restore_spec_decode(arena_copy(&k->mem, rd_bytes(&args)), &k->mem, &k->request, err));
    *o = (struct restore_load_options){.space = db->opts.space,
                                       .cache = db->cache,
                                       .faults = db->opts.faults,
                                       .guests = guest_sessions(db, (uint32_t)rd_varint(&args)),
                                       .stop = s->stop,
                                       .request = &k->request};
    from = (uint32_t)rd_varint(&args);
    o->to = (uint32_t)rd_varint(&args);
    o->version = (uint32_t)rd_varint(&args);
    staged_start = rd_bytes(&args);
    if (!restore_may_run_on(&k->request, db->opts.topology, txn_node(db->opts.space)) &&
        !MUTATED(restore_pieces_leave_residency))
        return ST_NOTFOUND; /* RT7: the source is not for this node */
    TRY(open_source(db, k, s->stop, err));
    o->from = catalog_table_by_id(o->source->all, from);
    if (args.bad || o->from == NULL || o->version == 0 || !bytes_starts(piece->start, staged_start))
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed piece of a restore");
    source = restore_rows_span(o->from, &k->mem);
    o->keys = (struct key_span){restore_rows_rebase(piece->start, staged_start, source, &k->mem),
                                restore_rows_rebase(piece->end, staged_start, source, &k->mem)};
    if (s->job.at.len > 2)
        o->after = arena_copy(&k->mem, bytes_of(s->job.at.ptr + 2, s->job.at.len - 2));
    k->n_rows_before = s->job.n_done;
    st = restore_loader_new(o, &k->loader, err);
out:
    return st;
}

static void set_position(struct job_slice *s, const struct restore_loaded *now, uint8_t flags)
{
    struct buf at = {0};

    buf_put_u8(&at, now->at_end ? RESTORE_PIECE_AT_END : RESTORE_PIECE_AT_ROWS);
    buf_put_u8(&at, (uint8_t)(flags | (s->job.at.len >= 2 ? s->job.at.ptr[1] : 0)));
    if (!now->at_end)
        buf_put(&at, now->last_key.ptr, now->last_key.len);
    s->job.at = arena_copy(s->mem, buf_bytes(&at));
    buf_fini(&at);
}

static enum status step_piece(void *db, struct job_slice *s, struct err *err)
{
    struct piece_load *k = load_of(s);
    struct restore_loaded now = {.at_end = true};
    enum status st = k->loader == NULL ? open_load(db, s, k, err) : ST_OK;

    if (st == ST_NOTFOUND) {
        set_position(s, &now, RESTORE_PIECE_NO_SOURCE);
    } else {
        TRY(st);
        TRY(restore_loader_step(k->loader, &now, err));
        set_position(s, &now, now.has_stale_oids ? RESTORE_PIECE_STALE_OIDS : 0);
        s->job.n_done = k->n_rows_before + now.n_rows;
    }
    st = job_save(s, NULL, err);
out:
    if (st != ST_OK || now.at_end)
        close_load(k);
    return table_restore_classify(st, err);
}

void restore_piece_register(struct sql_database *db)
{
    jobs_register(db->opts.jobs, &(struct job_kind){.name = RESTORE_PIECE_KIND,
                                                    .arg = db,
                                                    .step = step_piece,
                                                    .changes_data = true});
}
