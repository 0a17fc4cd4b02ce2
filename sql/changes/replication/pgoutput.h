/*
 * pgoutput.h - the messages of PostgreSQL's logical replication protocol, as bytes.
 *
 * Each function appends one message. Values are written in the styles and the client encoding of
 * `env`. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_PGOUTPUT_H
#define MRD_SQL_CHANGES_REPLICATION_PGOUTPUT_H

#include "sql/changes/replication/apply_order.h"

struct pgoutput {
    const struct func_env *env;
    bool binary;
    struct arena *mem; /* scratch memory; the caller resets it between messages */
};

/* Returns a timestamp as the protocol has it: in microseconds since 2000. */
int64_t pgoutput_time(tstamp ts);

/* `end` is the end of the transaction's tick. */
void pgoutput_begin(struct buf *out, tstamp end);
void pgoutput_commit(struct buf *out, tstamp end);
/* Returns true if the column's type is a user's, which a Type message has to describe. */
bool pgoutput_needs_type(const struct column *column);
void pgoutput_type(const struct pgoutput *p, struct buf *out, const struct catalog *c,
                   const struct column *column);
void pgoutput_relation(const struct pgoutput *p, struct buf *out, const struct table *t);
/* 22P05 if a value has a character that the client encoding lacks. */
enum status pgoutput_change(const struct pgoutput *p, struct buf *out,
                            const struct applied_change *c, struct err *err) MRD_CHECKED;

#endif
