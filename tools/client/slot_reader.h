/*
 * slot_reader.h - reads pgoutput messages from a temporary replication slot, for `meridian bench`.
 *
 * Hides libpq and the framing of the replication protocol. It is not part of libmeridian.
 * Thread: one at a time.
 */
#ifndef MRD_TOOLS_CLIENT_SLOT_READER_H
#define MRD_TOOLS_CLIENT_SLOT_READER_H

#include "base/bytes.h"
#include "tools/client/meridian.h"

struct slot_reader;

/* Connects to the server of `like`. `url` supplies further options to libpq, and may be NULL.
 * A failure to connect is reported by slot_reader_create(). */
struct slot_reader *slot_reader_open(const struct mrd_conn *like, const char *url);
void slot_reader_close(struct slot_reader *r); /* NULL is fine */
/* Says why the last call returned false. */
const char *slot_reader_error(const struct slot_reader *r);

/* Names go into the commands unquoted. */
bool slot_reader_create(struct slot_reader *r, const char *slot);
bool slot_reader_start(struct slot_reader *r, const char *slot, const char *publication);
/* Waits for at most timeout_ms. *out is empty if there is no message yet; otherwise it is followed
 * by a zero byte, and valid until the next call. */
bool slot_reader_next(struct slot_reader *r, int timeout_ms, struct bytes *out);

#endif
