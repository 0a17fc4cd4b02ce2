/*
 * query.h - reads a range of the history from the journals of all nodes that answer.
 *
 * One thread of a node answers all questions of its peers, so a long range is read in pages of a
 * few milliseconds each. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_QUERY_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_QUERY_H

#include "tools/meridiand/journal/journal.h"
#include "tools/meridiand/peers.h"

enum {
    QUERY_POINTS_MAX = 1000,    /* steps in a range */
    QUERY_BYTES_MAX = 32 << 20, /* of the folded rows */
    QUERY_PAGE_WAIT_S = 3,      /* for one answer of another node */
    QUERY_SECONDS_MAX = 60
};

struct query_source { /* all borrowed */
    struct journal *journal;
    struct peers *peers;
    struct rpc *rpc;
    atomic_bool *turn_is_taken; /* by a query of a role without privileges; initially false */
    struct bytes prefix; /* with which a question begins, so that it reaches query_answer() */
    /* Appends what a node of a release without a journal has in memory, if anything. */
    void (*ask_old_node)(void *arg, node_id node, const struct history_query *query,
                         struct text_rows *out);
    void *arg;
};

/* Whatever is missing from the rows is named by a warning. `how` may be NULL. */
void query_run(const struct query_source *source, const struct history_query *query,
               const struct txn_patience *how, const struct history_sink *sink);
/* Answers a question without its prefix. */
void query_answer(const struct query_source *source, struct bytes question, struct buf *out);

#endif
