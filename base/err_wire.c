#include "base/err_wire.h"

#include "base/err_text.h"

static const enum err_part sent_parts[] = {ERR_MESSAGE, ERR_DETAIL, ERR_HINT};

void err_put_texts(struct buf *out, const struct err *err)
{
    buf_put_bytes(out, bytes_str(err->msg));
    buf_put_bytes(out, bytes_str(err->detail));
    buf_put_bytes(out, bytes_str(err->hint));
}

void err_put_whole_texts(struct buf *out, const struct err *err)
{
    for (size_t i = 0; i < sizeof sent_parts / sizeof *sent_parts; i++) {
        struct bytes text = bytes_str(err_text(err, sent_parts[i]));

        if (text.len > ERR_SENT_TEXT_MAX) {
            text.len = ERR_SENT_TEXT_MAX;
            while (text.len > 0 && (text.ptr[text.len] & 0xc0) == 0x80) /* inside a character */
                text.len--;
        }
        buf_put_bytes(out, text);
    }
}

void err_read_text(struct rd *in, char *out, size_t size)
{
    struct bytes text = rd_bytes(in);
    size_t n = text.len < size ? text.len : size - 1;

    if (n > 0)
        memcpy(out, text.ptr, n);
    out[n] = '\0';
}

void err_read_texts(struct rd *in, struct err *io)
{
    for (size_t i = 0; i < sizeof sent_parts / sizeof *sent_parts; i++) {
        struct bytes text = rd_bytes(in);
        int len = text.len < ERR_SENT_TEXT_MAX ? (int)text.len : ERR_SENT_TEXT_MAX;

        err_put_text(io, sent_parts[i], "%.*s", len, len > 0 ? (const char *)text.ptr : "");
    }
}

void err_put_reason(struct buf *out, const struct err *err)
{
    buf_put_u16(out, err->reason);
}

void err_read_reason(struct rd *in, struct err *io)
{
    if (rd_left(in) > 0)
        io->reason = rd_u16(in);
    else
        io->reason = (uint16_t)err_released_reason(io);
}

enum reason err_released_reason(const struct err *err)
{
    /* These are the phrases that release 0.2.0 looks for. The first match decides. */
    static const struct {
        const char *sqlstate, *phrase;
        enum reason reason;
    } released[] = {
        {SQLSTATE_SERIALIZATION_FAILURE, "the schema has changed", REASON_SCHEMA_CHANGED},
        {SQLSTATE_SERIALIZATION_FAILURE, "the commit waited too long", REASON_COMMIT_TOO_LATE},
        {SQLSTATE_SERIALIZATION_FAILURE, "was split meanwhile", REASON_LOCKS_CARRIED},
        {SQLSTATE_SERIALIZATION_FAILURE, "was split", REASON_BOUNDARY_CHANGED},
        {SQLSTATE_SERIALIZATION_FAILURE, "lock conflict", REASON_NONE},
        {SQLSTATE_SERIALIZATION_FAILURE, "was aborted before it committed", REASON_ID_ABORTED},
        {SQLSTATE_SERIALIZATION_FAILURE, "was aborted", REASON_ATTEMPT_ABORTED},
        {SQLSTATE_SERIALIZATION_FAILURE, "leader change", REASON_LEADER_CHANGED},
        {SQLSTATE_OBJECT_IN_USE, "hold locks", REASON_MERGE_BLOCKED},
        {SQLSTATE_OBJECT_IN_USE, "read leases", REASON_MERGE_BLOCKED},
        {SQLSTATE_OBJECT_IN_USE, "did not persist", REASON_MERGE_BLOCKED},
        {SQLSTATE_CANNOT_CONNECT_NOW, "that the job needs", REASON_PARKED_AT_DEADLINE},
        /* This release's wording, for answers that have no reason code yet. */
        {SQLSTATE_CANNOT_CONNECT_NOW, "passed during a wait", REASON_PARKED_AT_DEADLINE},
    };

    for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
        if (strcmp(err->sqlstate, released[i].sqlstate) == 0 &&
            strstr(err->msg, released[i].phrase) != NULL)
            return released[i].reason;
    }
    return REASON_NONE;
}
