/*
 * audit_record.h - the fields of one audit record, as the members of a JSON object.
 *
 * Any bytes give valid JSON on one line: control characters are escaped, and a byte that is not
 * UTF-8 becomes the text \xNN. Keys are literals that need no escapes. Pure functions.
 */
#ifndef MRD_BASE_AUDIT_RECORD_H
#define MRD_BASE_AUDIT_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

struct audit_record {
    const char *event; /* a literal */
    struct buf fields; /* each begins with a comma */
    const char *list;  /* the key of the list that `fields` ends with, or NULL */
};

/* A NULL value leaves the field out. */
void audit_put_text(struct audit_record *r, const char *key, const char *value);
/* The same for the first `max` bytes of a text that an unauthenticated client has chosen. */
void audit_put_clipped(struct audit_record *r, const char *key, const char *value, size_t max);
void audit_put_number(struct audit_record *r, const char *key, int64_t value);
void audit_put_bool(struct audit_record *r, const char *key, bool value);
/* Consecutive calls with one key make one list. A NULL value adds nothing. */
void audit_put_item(struct audit_record *r, const char *key, const char *value);

#endif
