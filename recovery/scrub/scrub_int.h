/* scrub_int.h - what the files of recovery/scrub share. */
#ifndef MRD_PLACEMENT_SCRUB_INT_H
#define MRD_PLACEMENT_SCRUB_INT_H

#include <limits.h>

#include "base/clock.h"
#include "recovery/scrub/scrub.h"
#include "storage/store.h"
#include "txn/jobs/job_task.h"

struct scrub_peers;
struct scrub_service;

struct scrub {
    struct scrub_options o;
    struct scrub_service *service; /* owned */
    struct scrub_peers *peers;     /* owned */
    char save_dir[PATH_MAX - 64];  /* leaves room for the name of a file */
    int64_t opened_mono, next_look_mono;
    struct metric *m_bytes, *m_mismatches, *m_repairs, *m_completed, *m_failed;
};

/* Returns the pause that follows the reading of so many bytes. */
static inline int64_t scrub_pause_ns(const struct scrub *s, uint64_t n_bytes)
{
    return (int64_t)(n_bytes * 1000000 / s->o.bytes_per_s) * NS_PER_US;
}

/* What the job asks of one replica. The numbers are sent between nodes. */
enum scrub_verb {
    SCRUB_DIGEST = 1,  /* of the live rows in [start, end) at ts */
    SCRUB_SAVE = 2,    /* write the tablet's rows to a local file */
    SCRUB_DISCARD = 3, /* replace the replica with a snapshot */
    SCRUB_CLAIM = 4    /* from a peer: may it read, for a request with this ts? */
};

struct scrub_request {
    enum scrub_verb verb;
    group_id tablet;
    struct bytes start, end;
    tstamp ts;
    uint64_t max_bytes; /* a digest may end early after so many; 0: it must not */
    bool takes_turn;    /* the node queues it, keeps the pace, and asks its peers first (C7) */
};

/* Zeroed memory is empty. */
struct scrub_answer {
    struct mvcc_digest digest;
    uint64_t n_bytes;
    struct buf end; /* owned; of the keys in the digest */
};

/* scrub_rpc.c: carries requests to a node, where one thread serves them one at a time. */
enum status scrub_service_open(struct scrub *s, struct scrub_service **out,
                               struct err *err) MRD_CHECKED;
void scrub_service_stop(struct scrub_service *sv);
void scrub_service_close(struct scrub_service *sv);
enum status scrub_ask(struct scrub *s, node_id node, const struct scrub_request *rq,
                      const bool *cancel, struct scrub_answer *out, struct err *err) MRD_CHECKED;
/* The parts of that, for requests that are in flight together and have no answer but success. */
struct scrub_call *scrub_call_start(struct scrub *s, node_id node, const struct scrub_request *rq);
bool scrub_call_succeeds(struct scrub_call *c, const bool *cancel); /* waits for it */
void scrub_call_unref(struct scrub_call *c);

/* scrub_peers.c. One thread takes and ends turns; the other calls do not block. */
struct scrub_peers *scrub_peers_new(struct scrub *s);
void scrub_peers_free(struct scrub_peers *p);
enum status scrub_peers_take_turn(struct scrub_peers *p, tstamp age, const bool *cancel,
                                  struct err *err) MRD_CHECKED;
void scrub_peers_end_turn(struct scrub_peers *p);
/* Replies to a SCRUB_CLAIM, now or when this node's turn ends. */
void scrub_peers_answer(struct scrub_peers *p, struct rpc_token token, tstamp age);
size_t scrub_peers_count_waiting(struct scrub_peers *p);

/* scrub_replica.c: serves a request on this node. */
enum status scrub_serve(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                        struct scrub_answer *out, struct err *err) MRD_CHECKED;

/* A walk over the keys from `next` to `limit`, by the job's task or by a piece. */
struct scrub_walk {
    struct scrub *scrub;
    struct job_task *task;
    const bool *stop;
    struct arena mem; /* of one span */
    struct scrub_summary summary;
    struct buf next;  /* the first key that is still to be compared */
    struct buf limit; /* empty: above all keys */
    bool done;
    size_t span_bytes;
    unsigned n_repairs; /* at `next` */
    int64_t saved_mono;

    /* For a scrub in pieces. */
    bool is_spread;
    struct buf pieces;   /* the list of those that remain */
    struct buf suspects; /* the spans to walk after this one, by key_span_put() */
};

/* scrub_job.c: walks. */
void scrub_walk_init(struct scrub_walk *r, struct scrub *s, struct job_task *task);
void scrub_walk_fini(struct scrub_walk *r);
/* Compares the next span once, and advances unless its replicas differ. */
enum status scrub_walk_compare(struct scrub_walk *r, bool *out_differs,
                               struct err *err) MRD_CHECKED;
/* Compares, repairs or waits. These two are only for the job's own task. */
enum status scrub_walk_step(struct scrub_walk *r, struct err *err) MRD_CHECKED;
/* Saves a checkpoint if one is due. */
enum status scrub_walk_save(struct scrub_walk *r, struct err *err) MRD_CHECKED;
/* ST_RETRY while a node is down (C5). */
enum status scrub_check_nodes(const struct scrub *s, struct err *err) MRD_CHECKED;

/* scrub_pieces.c */
void scrub_register_pieces(struct scrub *s);
enum status scrub_in_pieces(struct scrub_walk *r, struct err *err) MRD_CHECKED;

/* scrub_job.c: the task, and its checkpoint, which is also its result. */
enum status scrub_run(void *arg, struct job_task *task, struct err *err) MRD_CHECKED;
bool scrub_decode_checkpoint(struct bytes in, struct scrub_summary *out, struct bytes *out_next);

#endif
