/*
 * hstore.h - the values of hstore: text keys, each with a text value or NULL.
 *
 * A datum's bytes, which are also stored, are PostgreSQL's binary form: the number of pairs, and
 * each key and value after its length. Keys are distinct, and sorted by length and then by bytes.
 * Pure functions.
 */
#ifndef MRD_SQL_TYPES_HSTORE_H
#define MRD_SQL_TYPES_HSTORE_H

#include "sql/types/type_ops.h"

struct charset;

struct hstore_pair {
    struct bytes key, value;
    bool is_null;
    uint32_t rank; /* for hstore_make() */
};

struct hstore {
    struct hstore_pair *pairs;
    size_t n;
};

/* `value` is a text, or NULL. */
static inline struct hstore_pair hstore_pair_of(struct bytes key, const struct datum *value)
{
    return (struct hstore_pair){key, value->null ? bytes_str("") : value->s, value->null, 0};
}

/* Returns a reader for hstore_next(). */
struct rd hstore_open(struct bytes code);
/* Returns false after the last pair. The pair points into the value. */
bool hstore_next(struct rd *r, struct hstore_pair *out);
/* Decodes all pairs, with room for `n_more`. */
struct hstore hstore_of(struct bytes code, size_t n_more, struct arena *mem);
/* Searches what hstore_of() has returned. Returns NULL if the key is missing. */
struct hstore_pair *hstore_find(struct hstore h, struct bytes key);
/* Encodes any pairs, which it reorders. Of those with one key, the first counts. 54000, 53200. */
enum status hstore_make(struct hstore h, const struct func_env *env, struct arena *mem,
                        struct datum *out, struct err *err) MRD_CHECKED;

/* Appends a JSON object. With `loose`, values that look like numbers or booleans become such. */
void hstore_put_json(struct bytes code, bool loose, struct buf *out);

/* The casts from text[], and to json or jsonb; out->type is set. */
enum status cast_to_hstore(const struct func_env *env, const struct datum *in, struct arena *mem,
                           struct datum *out, struct err *err) MRD_CHECKED;
enum status cast_hstore_to_json(const struct func_env *env, const struct datum *in,
                                struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

/* Convert the strings of the binary form from and to a client's encoding. */
enum status hstore_wire_decode(const struct charset *c, struct bytes wire, struct buf *out,
                               struct err *err) MRD_CHECKED;
void hstore_wire_encode(const struct charset *c, struct bytes code, struct buf *out);

#endif
