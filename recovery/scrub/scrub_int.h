/* scrub_int.h - what the files of recovery/scrub share. */
#ifndef MRD_PLACEMENT_SCRUB_INT_H
#define MRD_PLACEMENT_SCRUB_INT_H

#include <limits.h>

#include "recovery/scrub/scrub.h"
#include "storage/store.h"
#include "txn/jobs/job_task.h"

struct scrub_service;

struct scrub {
    struct scrub_options o;
    struct scrub_service *service; /* owned */
    char save_dir[PATH_MAX - 64];  /* leaves room for the name of a file */
    int64_t opened_mono, next_look_mono;
    struct metric *m_bytes, *m_mismatches, *m_repairs, *m_completed, *m_failed;
};

/* What the job asks of one replica. The numbers are sent between nodes. */
enum scrub_verb {
    SCRUB_DIGEST = 1, /* of the live rows in [start, end) at ts */
    SCRUB_SAVE = 2,   /* write the tablet's rows to a local file */
    SCRUB_DISCARD = 3 /* replace the replica with a snapshot */
};

struct scrub_request {
    enum scrub_verb verb;
    group_id tablet;
    struct bytes start, end;
    tstamp ts;
    uint64_t max_bytes; /* a digest may end early after so many; 0: it must not */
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

/* scrub_replica.c: serves a request on this node. */
enum status scrub_serve(struct scrub *s, const struct scrub_request *rq, const bool *cancel,
                        struct scrub_answer *out, struct err *err) MRD_CHECKED;

/* scrub_job.c: the task, and its checkpoint, which is also its result. */
enum status scrub_run(void *arg, struct job_task *task, struct err *err) MRD_CHECKED;
bool scrub_decode_checkpoint(struct bytes in, struct scrub_summary *out, struct bytes *out_next);

#endif
