/*
 * job_piece_list.h - the work that remains of a spread job, and its form in the job's row.
 *
 * The pieces of the list and those that have ended tile the job's keys (J10). Pure; one thread.
 */
#ifndef MRD_TXN_JOBS_JOB_PIECE_LIST_H
#define MRD_TXN_JOBS_JOB_PIECE_LIST_H

#include "base/ids.h"
#include "base/key_span.h"

struct piece {
    struct piece *next;
    struct buf start, end;
    struct buf at; /* the kind's position; empty: no slice has committed */
    uint64_t n_done;

    /* These are not saved. */
    node_id node;         /* that it is assigned to; 0: none */
    uint64_t id;          /* of that assignment */
    int64_t located_mono; /* when its leader was found; 0: it must be found */
    bool is_started;      /* its node has reported it */
};

struct piece_list {
    struct buf start, end; /* the job's keys */
    struct piece *first;   /* owned; in the order of their keys */
    uint64_t n_ended;      /* the sum of n_done over the pieces that have ended */
};

static inline struct key_span piece_span(const struct piece *p)
{
    return (struct key_span){buf_bytes(&p->start), buf_bytes(&p->end)};
}

/* Makes a list with one piece, which has all the keys. */
void piece_list_init(struct piece_list *l, struct key_span keys);
void piece_list_fini(struct piece_list *l); /* zeroed memory is fine */
bool piece_list_has_keys(const struct piece_list *l, struct key_span keys);
uint64_t piece_list_count_done(const struct piece_list *l);

/* Cuts a piece that has not begun at a key inside it. The rest becomes the next piece. */
void piece_cut(struct piece *p, struct bytes key);
/* Removes the piece to which *place points, because it has ended. */
void piece_list_end(struct piece_list *l, struct piece **place);

/* Neighbors that have not begun are joined, so the size depends only on the pieces in progress. */
void piece_list_encode(const struct piece_list *l, struct buf *out);
/* Returns false if the bytes are malformed. piece_list_fini() must follow in any case. */
bool piece_list_decode(struct bytes in, struct piece_list *out);

#endif
