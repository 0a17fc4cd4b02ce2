/*
 * value.h - checks and hashes the text of a value by its column's type. Pure functions.
 *
 * Two spellings of one value, such as a source's and the server's, get the same hash. Text that the
 * server would round, cut or interpret by a setting is refused (invariant I3).
 */
#ifndef MRD_TOOLS_IMPORT_VALUE_H
#define MRD_TOOLS_IMPORT_VALUE_H

#include "base/arena.h"
#include "base/bytes.h"

enum value_kind {
    VALUE_TEXT,
    VALUE_PADDED_TEXT,
    VALUE_NUMBER,
    VALUE_REAL,
    VALUE_DOUBLE,
    VALUE_BOOLEAN,
    VALUE_BYTES,
    VALUE_BITS,
    VALUE_UUID,
    VALUE_DATE,
    VALUE_TIMESTAMP,
    VALUE_TIMESTAMPTZ,
    VALUE_TIME,
    VALUE_OPAQUE /* the server normalizes it in ways not known here; only NULL is told apart */
};

struct value_type {
    enum value_kind kind;
    int limit; /* characters of text, or digits after the point; -1 if unlimited */
};

/* Classifies a type as format_type() prints it. An interval is opaque unless `from_mysql`. */
struct value_type value_type_named(const char *name, bool from_mysql);

/* Mixes a value into the hash of its row. Returns NULL, or why the text cannot be stored. */
const char *value_hash(struct value_type type, struct bytes text, uint64_t *io_hash);
void value_hash_null(uint64_t *io_hash);

/* Copies a value that the server has printed. An interval's days become hours, as MySQL's TIME
 * needs them. */
const char *value_from_server(struct value_type type, const char *text, struct arena *mem);

#endif
