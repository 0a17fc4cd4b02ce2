/*
 * convert.h - turns a source's value into the text that its destination column takes.
 *
 * These are the conversion rules of docs/operations/import.md. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_CONVERT_H
#define MRD_TOOLS_IMPORT_CONVERT_H

#include "tools/import/schema.h"
#include "tools/import/value.h"

/* The cases that are counted for the report. */
enum rule {
    RULE_NONE,
    RULE_ZERO_DATE_TO_NULL,
    RULE_ZERO_DATE_TO_INFINITY,
    RULE_LATIN1_READ_AS_UTF8,
    RULE_LATIN1_LOOKS_LIKE_UTF8,
    RULE_GENERATED_VALUE_ABSENT,
    RULE_GENERATED_VALUE_COMPUTED,
    N_RULES
};

enum value_origin { ORIGIN_CSV, ORIGIN_TEXT, ORIGIN_BINARY, ORIGIN_BITS };

struct conversion {
    enum value_origin origin;
    int n_bits; /* for ORIGIN_BITS */
    enum charset column_charset;
    struct value_type type;
    bool not_null, latin1_as_utf8;
};

/* Memory for converted values, reused by each call. */
struct convert_scratch {
    struct buf first, second;
};

struct converted {
    struct bytes text; /* valid until the next call with the same scratch memory */
    bool is_null;
    enum rule rule;
    const char *problem; /* why the value cannot be stored, or NULL */
};

/* Sets origin and n_bits. */
void conversion_set_origin(struct conversion *how, const struct source_column *column);
/* Converts a value, and mixes the result into *io_hash. */
struct converted convert_value(const struct conversion *how, enum field_form form,
                               enum charset row_charset, struct bytes value,
                               struct convert_scratch *scratch, uint64_t *io_hash);
void convert_scratch_fini(struct convert_scratch *scratch);
/* Describes what happened to the values that a rule counted. */
const char *rule_description(enum rule rule);

#endif
