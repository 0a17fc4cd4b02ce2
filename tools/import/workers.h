/*
 * workers.h - runs one function on several threads, each with its own connection, and shows their
 * progress on standard error.
 */
#ifndef MRD_TOOLS_IMPORT_WORKERS_H
#define MRD_TOOLS_IMPORT_WORKERS_H

#include <stdatomic.h>

#include "tools/import/destination.h"
#include "tools/import/options.h"

struct workers {
    const char *activity; /* "loading", for the progress line */
    int64_t n_rows_expected;
    _Atomic int64_t n_rows_done; /* may start above 0; the time left goes by its growth */
    _Atomic bool stop;           /* a worker has failed, so the others should return */
    destination_work work;
    void *arg;
};

/* Returns when all threads have ended, with the first failure. */
enum status workers_run(struct workers *w, const struct import_options *options, struct err *err);

#endif
