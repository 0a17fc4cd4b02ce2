/*
 * conninfo.h - takes a libpq connection string or URL apart, for the shell and the import. It is
 * not part of libmeridian's interface; it lives here because this directory wraps libpq.
 */
#ifndef MRD_TOOLS_CLIENT_CONNINFO_H
#define MRD_TOOLS_CLIENT_CONNINFO_H

#include "base/arena.h"
#include "base/status.h"

struct conninfo_option {
    const char *keyword;
    const char *value; /* NULL if the text does not set it */
};

/* Returns every keyword that libpq knows, always in the same order, and a NULL keyword at the end.
 * 42601 with libpq's message if the text is malformed. */
enum status conninfo_parse(const char *text, struct arena *mem, struct conninfo_option **out,
                           struct err *err) MRD_CHECKED;

#endif
