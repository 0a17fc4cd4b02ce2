/*
 * watch_message.h - reads the JSON messages of WATCH, in place. Members that a later server adds
 * are skipped. Pure functions.
 */
#ifndef MRD_TOOLS_CLIENT_WATCH_MESSAGE_H
#define MRD_TOOLS_CLIENT_WATCH_MESSAGE_H

#include "client_int.h"

/* The strings point into the payload. Each is NULL if the message lacks it. */
struct watch_message {
    int64_t commit_ns;
    const char *token; /* set in the last message of a transaction */
    char *changes;     /* the rest of the array of changes */
    const char *sqlstate, *error;
};

/* Both write zero bytes into the text, and return false if it is malformed. */
MRD_HIDDEN bool watch_message_parse(char *payload, struct watch_message *out);
/* Reads the next change into io->op, table, key, old_row and new_row. *out_found is false at the
 * end. */
MRD_HIDDEN bool watch_message_next(struct watch_message *m, struct mrd_change *io, bool *out_found);

#endif
