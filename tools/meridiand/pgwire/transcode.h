/*
 * transcode.h - converts the text in a client's messages from its client_encoding to UTF-8.
 *
 * The handlers of messages see UTF-8 only. Parameters in binary format and COPY data are not
 * converted here, because that depends on their type or on the statement: see datum_receive() and
 * sql/copy. Thread: the connection's.
 */
#ifndef MRD_TOOLS_MERIDIAND_TRANSCODE_H
#define MRD_TOOLS_MERIDIAND_TRANSCODE_H

#include "base/arena.h"
#include "sql/types/charset.h"
#include "tools/meridiand/pgwire/wire.h"

/* Replaces the message's body with a converted copy in msg_mem. A malformed message stays as it
 * is, for its handler to refuse. 22P05 for a byte that the encoding does not define. */
enum status transcode_message(const struct charset *charset, struct wire_msg *io,
                              struct arena *msg_mem, struct err *err) MRD_CHECKED;

#endif
