/* ALTER TABLE t SPLIT AT VALUES (...), UNSPLIT AT, MERGE: where a tablet ends and the next one begins. No part of the schema, so no transaction either. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/reason.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/func/func.h"
#include "sql/limits.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_int.h"
#include "txn/admin/map.h"
#include "txn/admin/tablet_list.h"

enum { MERGE_WAIT_S = 10, MERGE_PAUSE_MS = 200, MERGE_ATTEMPTS_MIN = 16 };

struct border {
    const struct table *table;
    const struct index *index;
};

static enum status find(struct session *s, const struct split_stmt *t, struct border *out,
                        struct err *err)
{
    const struct object *o;

    if (t->index) {
        out->table = names_find_index(s->catalog, s->env.path, &t->of, &out->index);
        if (out->table != NULL && out->table->partitioning != NULL)
            return partitioned_refuse(out->table, "splitting", err);
        return out->table != NULL && !catalog_is_temp(out->table->id) ? ST_OK
                                                                      : names_missing(&t->of, err);
    }
    o = names_find(s->catalog, s->env.path, &t->of);
    if (o == NULL)
        return names_missing(&t->of, err);
    if (o->table == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a table",
                       o->name);
    if (o->table->partitioning != NULL)
        return partitioned_refuse(o->table, "splitting", err);
    if (t->at != NULL && o->table->columns[o->table->indexes[0].parts[0].column].hidden)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "cannot split table \"%s\" because it has no primary key", o->name);
    if (catalog_is_temp(o->id))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "table \"%s\" is temporary and is not stored in a tablet", o->name);
    *out = (struct border){o->table, &o->table->indexes[0]};
    return ST_OK;
}

/* The first parts of the index, as many as there are values. */
static enum status put_key(struct session *s, const struct border *at,
                           const struct expr_list *values, struct arena *mem, struct buf *out,
                           struct err *err)
{
    struct bind_options opts = {
        .catalog = s->catalog, .env = &s->env, .mem = mem, .place = PLACE_SPLIT};
    struct eval ev = {.env = &s->env, .mem = mem};
    const struct index *ix = at->index;
    enum status st = ST_OK;

    if (index_is_inverted(ix))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "inverted index \"%s\" cannot be split at a value", ix->name);
    if (values->n > ix->n_parts)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "%zu values were specified for an index of %zu columns", values->n,
                       ix->n_parts);
    row_put_start(out, at->table, ix);
    for (size_t i = 0; i < values->n; i++) {
        const struct column *c = &at->table->columns[ix->parts[i].column];
        struct datum v;
        struct bx *bound;

        TRY(bind_value(&opts, values->items[i], c->type, c->typmod, &bound, err));
        TRY(bx_eval(bound, &ev, &v, err));
        /* An index must not be split off from the rows that it is interleaved with. */
        if (i + 1 == values->n && i < index_n_shared_parts(at->table, ix) && !ix->primary)
            row_put_part(out, &v, ix->parts[i].dir);
        else
            row_put_next(out, at->table, ix, i, &v);
    }
out:
    return st;
}

/* A merge waits for the right tablet's lock holders and read leases, for a checkpoint, and for
 * replicas that are slow to answer. It pauses between its attempts, because each keeps new
 * transactions out for a moment. The checkpoint that an attempt has started goes on, so the next
 * one has less to wait for. Between distant nodes an attempt takes seconds, so the time limit
 * alone would allow too few. */
static enum status merge_when_free(struct session *s, struct bytes at,
                                   const struct txn_patience *how, struct err *err)
{
    int64_t until = mono_now() + MERGE_WAIT_S * (int64_t)NS_PER_S;

    for (int attempt = 1;; attempt++) {
        enum status st = txn_merge(s->db->opts.space, at, how, err);
        int64_t next = mono_now() + MERGE_PAUSE_MS * (int64_t)NS_PER_MS;

        if (st == ST_OK || err->reason != REASON_MERGE_BLOCKED ||
            (next >= until && attempt >= MERGE_ATTEMPTS_MIN) ||
            (how->deadline_mono_ns != 0 && next >= how->deadline_mono_ns))
            return st;
        mono_sleep_until(next);
    }
}

/* The transaction layer does not know what the wait that reached its deadline was for. */
static enum status split_at(struct session *s, struct bytes at, const struct txn_patience *how,
                            struct err *err)
{
    enum status st = txn_split(s->db->opts.space, at, true, how, err);

    if (st != ST_RETRY || err->reason != REASON_PARKED_AT_DEADLINE ||
        (how->deadline_mono_ns != 0 && mono_now() >= how->deadline_mono_ns))
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "could not split the tablet in time: it waited for concurrent transactions or "
                  "for another split or merge");
    return err_hint(err, "Run the statement again. SHOW LOCKS lists the open transactions' locks.");
}

/* A border that is there already is fine, and so is one that is gone. */
static enum status move_border(struct session *s, const struct split_stmt *t, struct bytes at,
                               struct err *err)
{
    struct txn_patience how = {.cancel = &s->cancel, .deadline_mono_ns = session_deadline(s)};
    enum status st;

    const char *done = t->unsplit ? SQLSTATE_UNDEFINED_OBJECT : SQLSTATE_DUPLICATE_OBJECT;

    st = t->unsplit ? merge_when_free(s, at, &how, err) : split_at(s, at, &how, err);
    return st != ST_OK && memcmp(err->sqlstate, done, 5) == 0 ? ST_OK : st;
}

/* No border is left between the keys of the table with its indexes, or of the one index. */
static enum status merge(struct session *s, const struct split_stmt *t, const struct border *of,
                         struct arena *mem, struct err *err)
{
    struct txn_patience how = {.cancel = &s->cancel, .deadline_mono_ns = session_deadline(s)};
    struct buf start = {0}, end = {0};
    struct txn_tablet first;
    enum status st;

    if (t->index)
        row_put_prefix(&start, of->table->id, of->index->id);
    else
        row_put_table(&start, of->table->id);
    buf_put(&end, start.ptr, start.len);
    ASSERT(key_prefix_end(&end));
    for (;;) {
        TRY(txn_tablet_at(s->db->opts.space, buf_bytes(&start), &how, mem, &first, err));
        if (first.end.len == 0 || bytes_cmp(first.end, buf_bytes(&end)) >= 0)
            break;
        TRY(move_border(s, t, first.end, err));
    }
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Fails if splits at these keys, which descend, would take an ordinary role past --max-tablets. */
static enum status check_room(struct session *s, const struct bytes *keys, size_t n,
                              struct arena *mem, struct err *err)
{
    struct txn_patience how = {.cancel = &s->cancel, .deadline_mono_ns = session_deadline(s)};
    size_t max = session_tablets_for_owners(s), n_new = 0;
    struct key_span *spans;
    struct txn_tablets tablets;
    size_t n_spans = 0;
    enum status st = ST_OK;
    bool exceeds = false;

    if (max == 0 || s->env.user->superuser)
        return ST_OK;
    spans = arena_alloc(mem, (n + 1) * sizeof *spans);
    for (size_t i = n; i-- > 0;)
        if (i == 0 || !bytes_eq(keys[i], keys[i - 1]))
            spans[n_spans++] = key_span_single(mem, keys[i]);
    TRY(txn_tablets_of_spans(s->db->opts.space, spans, n_spans, &how, mem, &tablets, err));
    for (size_t i = 0; i < n_spans; i++)
        n_new += !bytes_eq(tablets.items[txn_tablets_find(&tablets, spans[i].start)].start,
                           spans[i].start);
    if (n_new > 0)
        TRY(map_exceeds(s->db->opts.space, n_new, max, &how, &exceeds, err));
    if (!exceeds)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "cannot split: the cluster would have more than %zu tablets", max);
    st = err_hint(err, "Remove split points with UNSPLIT AT or MERGE, or raise --max-tablets. "
                       "A superuser may exceed this limit.");
out:
    return st;
}

static int descending(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)b, *(const struct bytes *)a);
}

/*
 * Splits go from the last border to the first: then all of one tablet stand in its own log. The other way round each would stand in the log of the
 * tablet that the one before has made, wait for its election, and leave a follower that is late once a snapshot to fetch for each of the rest.
 */
static enum status move_borders(struct session *s, const struct split_stmt *t,
                                const struct border *at, struct arena *mem, struct err *err)
{
    struct bytes *keys = arena_alloc(mem, t->at->n_rows * sizeof *keys);
    struct buf key = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < t->at->n_rows; i++) {
        buf_reset(&key);
        TRY(put_key(s, at, &t->at->rows[i], mem, &key, err));
        keys[i] = arena_copy(mem, buf_bytes(&key));
    }
    if (!t->unsplit) {
        qsort(keys, t->at->n_rows, sizeof *keys, descending);
        TRY(check_room(s, keys, t->at->n_rows, mem, err));
    }
    for (size_t i = 0; i < t->at->n_rows; i++) {
        TRY(limit_time(&s->env, err));
        if (i > 0 && bytes_eq(keys[i], keys[i - 1]))
            continue;
        if (!t->unsplit && i > 0) /* other sessions may be splitting too */
            TRY(check_room(s, &keys[i], 1, mem, err));
        TRY(move_border(s, t, keys[i], err));
    }
out:
    buf_fini(&key);
    return st;
}

enum status session_split(struct session *s, const struct split_stmt *t, struct err *err)
{
    struct border at = {NULL, NULL};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(session_check_alone(s, t->index ? "ALTER INDEX ... SPLIT" : "ALTER TABLE ... SPLIT", err));
    TRY(session_catalog(s, err));
    TRY(names_check_usage(s->catalog, s->env.path, t->of.schema, err));
    st = find(s, t, &at, err);
    if (st != ST_OK && t->if_exists && at.table == NULL)
        st = ST_OK;
    if (st != ST_OK || at.table == NULL)
        goto out;
    TRY(session_check_owner(s, catalog_object_by_id(s->catalog, at.table->id), err));
    session_audit_object(s, t->index ? "ALTER INDEX" : "ALTER TABLE", &t->of);
    st = t->at == NULL ? merge(s, t, &at, &mem, err) : move_borders(s, t, &at, &mem, err);
out:
    arena_fini(&mem);
    return st;
}
