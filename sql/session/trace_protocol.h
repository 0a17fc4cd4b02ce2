/*
 * trace_protocol.h - how a client names the trace that its statement belongs to.
 *
 * It sends a W3C traceparent in a comment before or after the text. A prepared statement's text is
 * fixed, so there the Bind message may carry one more parameter than the statement has: in text
 * format, TRACE_KEY, "=" and the traceparent. Only servers that report TRACE_BIND_PARAMETER at
 * start-up accept that. libmeridian includes this header too, so it depends on nothing.
 */
#ifndef MRD_SQL_SESSION_TRACE_PROTOCOL_H
#define MRD_SQL_SESSION_TRACE_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TRACE_KEY            "traceparent"
#define TRACE_BIND_PARAMETER "meridian_bind_traceparent"

enum { TRACEPARENT_LEN = 55, TRACE_ID_BYTES = 16 };

struct traceparent {
    uint8_t trace_id[TRACE_ID_BYTES];
    uint64_t span_id; /* 0: there is no traceparent */
    bool is_sampled;
};

/* Reads up to 16 lower-case hexadecimal digits. Stops at anything else, also at a zero byte. */
static inline bool traceparent_digits(const char *text, size_t n, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < n; i++) {
        bool is_digit = text[i] >= '0' && text[i] <= '9';

        if (!is_digit && (text[i] < 'a' || text[i] > 'f'))
            return false;
        *out = *out << 4 | (uint64_t)(is_digit ? text[i] - '0' : text[i] - 'a' + 10);
    }
    return true;
}

/* Parses "00-TRACE_ID-SPAN_ID-FLAGS". A later version may have more fields, which are ignored. */
static inline bool traceparent_parse(const char *text, size_t len, struct traceparent *out)
{
    uint64_t version, id[2], span_id, flags;

    if (len < TRACEPARENT_LEN || text[2] != '-' || text[35] != '-' || text[52] != '-' ||
        !traceparent_digits(text, 2, &version) || !traceparent_digits(text + 3, 16, &id[0]) ||
        !traceparent_digits(text + 19, 16, &id[1]) ||
        !traceparent_digits(text + 36, 16, &span_id) || !traceparent_digits(text + 53, 2, &flags))
        return false;
    if (version == 0xff || (id[0] | id[1]) == 0 || span_id == 0 ||
        (len > TRACEPARENT_LEN && (version == 0 || text[TRACEPARENT_LEN] != '-')))
        return false;
    for (int i = 0; i < TRACE_ID_BYTES; i++)
        out->trace_id[i] = (uint8_t)(id[i / 8] >> (56 - 8 * (i % 8)));
    out->span_id = span_id;
    out->is_sampled = (flags & 1) != 0;
    return true;
}

#endif
