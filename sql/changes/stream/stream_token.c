#include "sql/changes/stream/stream_token.h"

#include <ctype.h>

#include "base/clock.h"

enum { CLUSTER_DIGITS = 12, AHEAD_MAX_S = 1 };

#define TOKEN_FORMAT "%lld@%.*s"

const char *stream_token_format(tstamp ts, const struct cluster_id *cluster, struct arena *mem)
{
    char id[CLUSTER_ID_TEXT];

    return arena_printf(mem, TOKEN_FORMAT, (long long)ts, CLUSTER_DIGITS,
                        cluster_id_format(cluster, id));
}

void stream_token_put(struct buf *out, tstamp ts, const struct cluster_id *cluster)
{
    char id[CLUSTER_ID_TEXT];

    buf_printf(out, TOKEN_FORMAT, (long long)ts, CLUSTER_DIGITS, cluster_id_format(cluster, id));
}

enum status stream_token_parse(struct bytes text, const struct cluster_id *cluster, tstamp *out,
                               struct err *err)
{
    char id[CLUSTER_ID_TEXT];
    tstamp ts = 0;
    size_t n = 0;

    for (; n < text.len && isdigit(text.ptr[n]) && ts < INT64_MAX / 10; n++)
        ts = ts * 10 + (text.ptr[n] - '0');
    if (ts == 0 || (n < text.len && (text.ptr[n] != '@' || text.len != n + 1 + CLUSTER_DIGITS))) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "malformed change stream token");
        return err_hint(err, "Pass the token of a resolved row, a timestamp in nanoseconds, or "
                             "NULL to start now.");
    }
    if (n < text.len &&
        memcmp(text.ptr + n + 1, cluster_id_format(cluster, id), CLUSTER_DIGITS) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the change stream token was issued by another cluster");
        return err_hint(err, "A restored cluster is a new cluster. Start from a new snapshot.");
    }
    *out = ts;
    return ST_OK;
}

enum status stream_token_check_past(tstamp ts, tstamp now, struct err *err)
{
    if (ts <= now + AHEAD_MAX_S * (int64_t)NS_PER_S)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "the change stream token is in the future");
}

enum status stream_token_explain(enum status st, struct err *err)
{
    if (st == ST_OK || err == NULL || strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) != 0)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                  "the change stream token is older than the retained history");
    return err_hint(err, "Start from a new snapshot. To retain more, use ALTER TABLE ... SET "
                         "(history = '7 days').");
}
