/*
 * stream_token.h - the text from which a change stream resumes: "TIMESTAMP@CLUSTER", a resolved
 * timestamp in nanoseconds and the first 12 digits of the cluster id. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_STREAM_STREAM_TOKEN_H
#define MRD_SQL_CHANGES_STREAM_STREAM_TOKEN_H

#include "base/arena.h"
#include "base/cluster_id.h"
#include "base/ids.h"

const char *stream_token_format(tstamp ts, const struct cluster_id *cluster, struct arena *mem);
void stream_token_put(struct buf *out, tstamp ts, const struct cluster_id *cluster);
/* Also accepts a bare timestamp, whose origin cannot be checked. 22023 if the text is malformed,
 * 55000 if the token is of another cluster. */
enum status stream_token_parse(struct bytes text, const struct cluster_id *cluster, tstamp *out,
                               struct err *err) MRD_CHECKED;
/* 22023 if the position is further ahead of `now` than another node's clock can be. */
enum status stream_token_check_past(tstamp ts, tstamp now, struct err *err) MRD_CHECKED;
/* Rewords a 72000 as an error of the token. Returns st. */
enum status stream_token_explain(enum status st, struct err *err) MRD_CHECKED;

#endif
