/* What a scrub does with one replica, on the node that holds it. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mutant.h"
#include "recovery/scrub/scrub_int.h"
#include "storage/engine/sealed_file.h"
#include "storage/group/members.h"
#include "txn/admin/replica_export.h"

static enum status check_cancel(const bool *cancel, struct err *err)
{
    return __atomic_load_n(cancel, __ATOMIC_RELAXED)
               ? err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "it is stopping")
               : ST_OK;
}

static void digest_version(void *arg, const struct mvcc_exported *v)
{
    struct scrub_answer *a = arg;

    mvcc_digest_add_row(&a->digest, v->key, v->ts, v->value);
    a->n_bytes += v->key.len + v->value.len;
}

static enum status digest(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                          struct scrub_answer *out, struct err *err)
{
    struct mvcc_export what = {.to = rq->ts, .end = rq->end, .version = digest_version, .arg = out};
    struct replica_export *x;
    enum status st;

    if (rq->max_bytes != 0 && rq->max_bytes < SCRUB_SPAN_BYTES / 64)
        what.max_bytes = rq->max_bytes;
    x = replica_export_open(s->o.space, &what, rq->start, cancel);
    do {
        TRY(check_cancel(cancel, err));
        TRY(replica_export_next(x, err));
    } while (!replica_export_done(x) && (rq->max_bytes == 0 || out->n_bytes < rq->max_bytes));
    buf_assign(&out->end, replica_export_done(x) ? rq->end : replica_export_reached(x));
out:
    metric_add(s->m_bytes, (int64_t)out->n_bytes);
    replica_export_close(x);
    return st;
}

/* Saving. A file has a line for each row: key, commit timestamp and value, separated by tabs. */

static void put_escaped(struct buf *out, struct bytes b)
{
    for (size_t i = 0; i < b.len; i++) {
        if (b.ptr[i] >= ' ' && b.ptr[i] <= '~' && b.ptr[i] != '\\')
            buf_put_u8(out, b.ptr[i]);
        else
            buf_printf(out, "\\x%02x", b.ptr[i]);
    }
}

static void put_line(void *arg, const struct mvcc_exported *v)
{
    struct buf *lines = arg;

    put_escaped(lines, v->key);
    buf_printf(lines, "\t%" PRId64 "\t", v->ts);
    put_escaped(lines, v->value);
    buf_put_u8(lines, '\n');
}

static enum status current_time(struct scrub *s, tstamp *out, struct err *err)
{
    struct txn *t;
    enum status st = txn_begin(s->o.space, &(struct txn_options){.mode = TXN_READ_ONLY}, &t, err);

    if (st != ST_OK)
        return st;
    *out = txn_read_ts(t);
    txn_free(t);
    return ST_OK;
}

/* A table's history may be shorter than the export, which then goes on at a new timestamp. */
static enum status write_rows(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                              struct sealed_writer *to, struct err *err)
{
    struct buf lines = {0}, reached = {0};
    struct mvcc_export what = {.end = rq->end, .version = put_line, .arg = &lines};
    struct replica_export *x = NULL;
    enum status st;

    buf_assign(&reached, rq->start);
    do {
        bool fresh = x == NULL;

        TRY(check_cancel(cancel, err));
        if (fresh) {
            TRY(current_time(s, &what.to, err));
            x = replica_export_open(s->o.space, &what, buf_bytes(&reached), cancel);
        }
        buf_reset(&lines);
        st = replica_export_next(x, err);
        if (st == ST_REJECT && !fresh && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0) {
            replica_export_close(x);
            x = NULL;
            continue;
        }
        TRY(st);
        buf_assign(&reached, replica_export_reached(x));
        TRY(sealed_file_write(to, buf_bytes(&lines), err));
    } while (x == NULL || !replica_export_done(x));
out:
    replica_export_close(x);
    buf_fini(&lines);
    buf_fini(&reached);
    return st;
}

/* C4: the majority may be wrong, so the rows are durable elsewhere before they are discarded. */
static enum status save(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                        struct err *err)
{
    struct data_keys *keys = engine_data_keys(store_engine(s->o.store));
    char path[PATH_MAX];
    struct sealed_writer file;
    enum status st;

    if (store_read_only(s->o.store))
        return err_set(err, ST_RETRY, SQLSTATE_DISK_FULL,
                       "it is too low on disk space for a repair");
    (void)snprintf(path, sizeof path, "%s/tablet-%" PRIu64 "-%" PRId64 ".rows", s->save_dir,
                   rq->tablet, rq->ts);
    st = sealed_file_create(path, MUTATED(scrub_saves_plain) ? NULL : keys, &file, err);
    if (st == ST_OK)
        st = sealed_file_close(&file, write_rows(s, rq, cancel, &file, err), err);
    if (st == ST_OK)
        log_event(s->o.log, LOG_WARN, "scrub.saved", "tablet=%" PRIu64 " file=\"%s\"", rq->tablet,
                  path);
    return st;
}

static enum status discard(struct scrub *s, const struct scrub_request *rq, struct err *err)
{
    struct group *g = store_group(s->o.store, rq->tablet);
    const struct tablet_range *range = g != NULL ? tablet_range(group_tablet(g)) : NULL;
    enum status st;

    if (g == NULL || !group_is_member(g) || group_leader(g) == 0)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "its replica knows no leader that could replace it");
    if (!bytes_eq(range->start, rq->start) || !bytes_eq(range->end, rq->end))
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "the tablet was split or merged");
    TRY(members_discard(g, err));
    metric_add(s->m_repairs, 1);
out:
    return st;
}

enum status scrub_serve(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                        struct scrub_answer *out, struct err *err)
{
    switch (rq->verb) {
    case SCRUB_SAVE:
        return save(s, rq, cancel, err);
    case SCRUB_DISCARD:
        return discard(s, rq, err);
    case SCRUB_DIGEST:
    case SCRUB_CLAIM:
        break;
    }
    ASSERT(rq->verb == SCRUB_DIGEST); /* a claim is answered when it arrives */
    return digest(s, rq, cancel, out, err);
}
