#include "sql/ddl/ddl_spread.h"

#include "sql/catalog/row.h"
#include "sql/ddl/ddl_int.h"
#include "txn/admin/admin.h"
#include "txn/admin/distance.h"
#include "txn/admin/shown.h"
#include "txn/admin/tablet_list.h"

enum { MANY_TABLETS = 16 }; /* from one node, each would cost a round trip, however small it is */

/* The checks of an exclusion constraint lock wide spans of its index, so pieces that fill one would
 * only wait for each other. */
static bool fills_exclusion(const struct table *t)
{
    for (size_t i = 0; i < t->n_indexes; i++)
        if (t->indexes[i].exclusion != NULL &&
            (t->indexes[i].state != INDEX_PUBLIC || t->rewrite.column != 0))
            return true;
    return false;
}

/* From here, each transaction of the job would take several round trips more than at the leader. */
static bool is_led_far_away(const struct txn_space *space, const struct txn_tablet *tablet)
{
    return txn_farthest_rtt_ns(space) >= TXN_DISTANT_NS && tablet->leader != txn_node(space);
}

static enum status is_worth_spreading(const struct ddl_env *env, struct job_slice *s,
                                      const struct table *t, struct key_span keys, bool *out,
                                      struct err *err)
{
    const struct txn_patience how = {s->deadline_mono_ns, s->stop};
    const struct ddl_env limited = {
        .space = env->space, .cancel = s->stop, .deadline_mono_ns = s->deadline_mono_ns};
    struct txn_tablet first;
    struct txn_tablets all;
    enum status st;

    TRY(txn_tablet_at(env->space, keys.start, &how, s->mem, &first, err));
    if (key_end_below(first.end, keys.end) || is_led_far_away(env->space, &first))
        TRY(ddl_has_rows(&limited, t, DDL_LARGE_TABLE_ROWS, out, err));
    if (!*out && key_end_below(first.end, keys.end)) {
        TRY(txn_tablets_in(env->space, keys, &how, s->mem, &all, err));
        *out = all.n >= MANY_TABLETS;
    }
out:
    return st;
}

enum status ddl_spread_slice(const struct ddl_env *env, struct job_slice *s, uint32_t table_id,
                             uint8_t final_phase, bool *out_spread, struct err *err)
{
    const struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct buf start = {0}, end = {0};
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    const struct table *t;
    struct key_span keys;
    enum status st;

    *out_spread = job_is_spread(s);
    if (!*out_spread && (!job_may_spread(s) || s->pace != 0)) /* a slice has set the pace */
        return ST_OK;
    TRY(catalog_cache_current(env->cache, &how, &lease, &catalog, err));
    t = catalog_table_by_id(catalog, table_id);
    if (t == NULL) { /* the kind's own slice reports that */
        *out_spread = false;
        goto out;
    }
    row_put_range(&start, &end, t, &t->indexes[0]);
    keys = (struct key_span){buf_bytes(&start), buf_bytes(&end)};
    if (!*out_spread && !fills_exclusion(t))
        TRY(is_worth_spreading(env, s, t, keys, out_spread, err));
    if (*out_spread)
        st = job_spread_step(s, keys, bytes_of(&final_phase, 1), err);
out:
    catalog_unref(catalog);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status ddl_slice_keys(const struct job_slice *s, const struct table *t, struct buf *out_start,
                           struct buf *out_end, struct err *err)
{
    const struct key_span *piece = job_piece_span(s);

    row_put_range(out_start, out_end, t, &t->indexes[0]);
    if (piece == NULL)
        return ST_OK;
    if (bytes_cmp(piece->start, buf_bytes(out_start)) < 0 ||
        key_end_below(buf_bytes(out_end), piece->end))
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: table \"%s\" was rewritten or truncated",
                       t->name);
    buf_assign(out_start, piece->start);
    buf_assign(out_end, piece->end);
    return ST_OK;
}
