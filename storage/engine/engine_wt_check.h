/*
 * engine_wt_check.h - finds the damage that WiredTiger's recovery would silently accept.
 *
 * Recovery truncates the log at the first invalid record, which is right only for a write that a
 * power loss has torn. It also trusts the turtle file, which has no checksum and holds the position
 * where recovery starts. The check runs before recovery and writes nothing, so a refused store is
 * refused again at every start. storage/engine/README.md (E8) has the rules and their limits.
 */
#ifndef MRD_STORAGE_ENGINE_WT_CHECK_H
#define MRD_STORAGE_ENGINE_WT_CHECK_H

#include <stdint.h>

#include "base/log.h"
#include "base/status.h"
#include "storage/engine/engine_wt_damage.h"
#include "storage/engine/engine_wt_mark.h"

#define TURTLE_FILE "WiredTiger.turtle"
/* A key and value that the turtle file of an encrypted store has before its checksum. They tell a
 * plain store from one that has lost its data keys. */
#define TURTLE_ENCRYPTED "Meridian encryption\naes-256-gcm\n"

struct store_check {
    const struct damage *damage; /* has the directory */
    struct log_position mark;
    uint64_t log_file_bytes; /* size to which log files are filled before use */
    struct logger *log;
};

/* Returns ST_FATAL if the store is damaged. The caller holds the lock of the directory. */
enum status engine_wt_check(const struct store_check *c, struct err *err) MRD_CHECKED;

enum store_kind { STORE_ABSENT, STORE_PLAIN, STORE_ENCRYPTED };

/* Reads only the turtle file. Returns ST_FATAL if that is damaged. `node` is for the hint. */
enum status engine_wt_store_kind(const char *dir, uint32_t node, enum store_kind *out,
                                 struct err *err) MRD_CHECKED;

/* Sets `out` to the lines that give a turtle file with this content a checksum when appended.
 * They are one more key and value, which WiredTiger ignores and drops when it rewrites the file. */
void turtle_trailer(struct bytes content, struct buf *out);

/* Replaces the content of `out` with that of the file. Returns 0 or an errno. */
int read_whole_file(int fd, struct buf *out);

#endif
