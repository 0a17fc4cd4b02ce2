/*
 * where.h - which nodes a command talks to, from its flags and the environment.
 */
#ifndef MRD_TOOLS_MERIDIAN_WHERE_H
#define MRD_TOOLS_MERIDIAN_WHERE_H

#include "base/bytes.h"

/* As given on the command line; NULL: not given. */
struct where {
    const char *host, *port, *user, *database;
    const char *url;
};

/* Takes the value of the flag -h, -p, -U or -d. Returns false for any other flag. */
bool where_take_flag(struct where *w, int flag, const char *value);
/* A zero-terminated text for mrd_connect: the flags over the URL, or else over our own defaults.
 * Without any of them MERIDIAN_URL decides. Warns of variables that name another target. */
void where_put(const struct where *w, struct buf *out);
/* Appends an option to a URL that already has its "?". */
void where_put_url_option(struct buf *url, const char *keyword, const char *value);

#endif
