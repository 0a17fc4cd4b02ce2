/*
 * err_wire.h - the texts and the reason of an error in a message between nodes, or in a row.
 *
 * Releases 0.1.0 and 0.2.0 send no reason, and 0.2.0 looks for phrases in the messages that it
 * receives. So the reason is optional and ends the message, and an error that is sent without it
 * must have a text that err_released_reason() translates to it. Thread: pure functions.
 */
#ifndef MRD_BASE_ERR_WIRE_H
#define MRD_BASE_ERR_WIRE_H

#include "base/bytes.h"
#include "base/reason.h"

/* The texts are the message, the detail and the hint. */
void err_put_texts(struct buf *out, const struct err *err);
/* The same with the whole texts (err_text.h), each cut to ERR_SENT_TEXT_MAX. Earlier releases may
 * cut those inside a character, so it needs FEATURE_LONG_ERRORS. */
enum { ERR_SENT_TEXT_MAX = 64 * 1024 };
void err_put_whole_texts(struct buf *out, const struct err *err);
/* Reads either form. */
void err_read_texts(struct rd *in, struct err *io);
/* Reads one text, and cuts it to the size. */
void err_read_text(struct rd *in, char *out, size_t size);

void err_put_reason(struct buf *out, const struct err *err);
/* At the end of the input, the reason is derived from the SQLSTATE and the message in *io. */
void err_read_reason(struct rd *in, struct err *io);

/* Returns what release 0.1.0 or 0.2.0 means by the error's SQLSTATE and message. */
enum reason err_released_reason(const struct err *err);

#endif
