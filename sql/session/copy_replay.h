/*
 * copy_replay.h - what a client has sent for a COPY, kept in a file so that the statement can be run again however long it is.
 *
 * A source (sql/copy/copy.h) that passes on another one. Keeping is best effort: where the disk has no room the COPY goes on, and cannot be
 * run again. Thread: the session's.
 */
#ifndef MRD_SQL_COPY_REPLAY_H
#define MRD_SQL_COPY_REPLAY_H

#include "sql/copy/copy.h"

struct spill_space;

struct copy_replay {
    struct copy_source from;
    struct spill_space *space; /* of the file; NULL: nothing is kept */
    struct buf head;           /* what has come while it was too little for a file */
    struct spill *file;        /* owned: all that has come, piece by piece; NULL: there is none */
    bool replays;              /* pieces come from the file, which has all */
    struct arena piece;        /* the last one of these */
    enum status end; /* what `from` has said behind its last piece, and why; ST_OK: it has more */
    struct err why;
};

void copy_replay_init(struct copy_replay *r, const struct copy_source *from,
                      struct spill_space *space);
void copy_replay_fini(struct copy_replay *r);
/* copy_source.read; arg is the replay. */
enum status copy_replay_read(void *arg, struct bytes *out, struct err *err) MRD_CHECKED;
/* Takes all that is still to come, and begins again with the first byte. False: it cannot. */
bool copy_replay_rewind(struct copy_replay *r);

#endif
