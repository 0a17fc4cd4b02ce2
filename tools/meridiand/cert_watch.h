/*
 * cert_watch.h - reports certificates of this node that have expired or soon will.
 *
 * It reads the files when TLS does, at the start and at a reload, so it describes the certificates
 * in use even if the files are replaced later. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_CERT_WATCH_H
#define MRD_TOOLS_MERIDIAND_CERT_WATCH_H

#include "base/metrics.h"
#include "tools/meridiand/options.h"

enum {
    CERT_WARNING_DAYS = 30, /* or the last third of a certificate's lifetime, if that is shorter */
    CERT_PROBLEM_SIZE = 128
};

/* In order of severity. The values are sent to other nodes. */
enum cert_state { CERT_VALID, CERT_EXPIRING, CERT_INVALID };

struct cert_problem {
    enum cert_state state;
    char text[CERT_PROBLEM_SIZE]; /* empty if CERT_VALID */
};

struct cert_watch;

/* Logs the problems that exist now. The logger and the metrics are borrowed. */
struct cert_watch *cert_watch_new(const struct options *o, struct logger *log,
                                  struct metrics *metrics);
void cert_watch_free(struct cert_watch *w); /* NULL is fine */
/* Reads the files that `o` names in place of the earlier ones, and logs their problems. */
void cert_watch_reload(struct cert_watch *w, const struct options *o);
/* Logs a problem when it appears and once a day after that, and updates the metric. */
void cert_watch_round(struct cert_watch *w);
struct cert_problem cert_watch_worst(struct cert_watch *w);

#endif
