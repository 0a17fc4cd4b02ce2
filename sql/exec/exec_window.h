/*
 * exec_window.h - what exec_window.c and exec_frame.c share: rows in the order of a window, and the frames in them.
 */
#ifndef MRD_SQL_EXEC_WINDOW_H
#define MRD_SQL_EXEC_WINDOW_H

#include "sql/exec/exec_int.h"

/* Some rows that follow each other, by their places in window_run.rows. */
struct stretch {
    size_t from, to;
};

/* A frame: EXCLUDE may tear it. */
struct framed {
    struct stretch parts[3]; /* none is empty */
    size_t n;
};

/* One call of a window function in a run. */
struct over_run {
    const struct bx_over *call;
    struct datum start, end; /* offsets of the frame */
    struct arena *mem;       /* aggregates: of the state; reset where it begins anew */
    struct arena *value_mem;
    void *state;
    struct framed seen; /* rows that the state knows */
    bool known;         /* value is of these rows */
    struct datum value;
    /* An aggregate of agg_fold.h whose frame moves. Unless `split` is 0, the state has only the
     * rows from there on. Each suffix is a row's number and the result for the rows from it up to
     * `split`. They are in descending order, and the first `n_suffixes` are still in the frame. */
    size_t split;
    struct row_buffer suffixes;
    size_t n_suffixes;
    int64_t buckets; /* ntile; 0: not asked yet in this partition */
    size_t first;    /* row that was asked for them */
    size_t edges[2]; /* RANGE: where the frame of the row before began and ended */
};

/* A row that is kept: keys of the partition, keys of the order, then the slots. */
struct window_run {
    struct sorter sorter;
    struct row_buffer rows;
    size_t at;                /* the row to be shown */
    size_t begin, end;        /* its partition */
    struct stretch ordered;   /* of that, the rows whose first key of the order is not NULL */
    size_t n_peer_keys;       /* those of the order; 0 where no call looks at peers */
    struct row_buffer groups; /* where each group of peers but the first begins */
    size_t group;             /* that of the row, */
    struct stretch peers;     /* and its rows */
    struct arena *offset_mem; /* of the frames */
    struct arena *scratch;
    struct datum *incoming; /* the row that the child shows */
    /* Where rows come in order: the first one of the next partition, which has come already, or NULL; its arena; and that of the one before. */
    struct datum *first;
    struct arena *first_mem, *spare;
    bool incomplete; /* the child may have more rows of the partition */
    struct over_run *calls;
};

/* The first row of group i of the partition; behind the last group, its end. */
enum status frame_group_start(struct node *n, size_t i, size_t *out, struct err *err) MRD_CHECKED;
/* Evaluates the offsets of a call's frame. 22004, 22013 */
enum status frame_open(struct node *n, struct over_run *c, struct err *err) MRD_CHECKED;
/* The rows of the frame of the row at hand. */
enum status frame_rows(struct node *n, struct over_run *c, struct framed *out,
                       struct err *err) MRD_CHECKED;

#endif
