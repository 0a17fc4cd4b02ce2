/*
 * collator.h - the order and the letter case of a locale, by ICU.
 *
 * A collator is a locale, and whether texts that it finds equal must also have equal bytes. It has
 * a number, which means nothing outside this process. Number 0 is the order of bytes.
 *
 * Whatever is to be compared by a collator gets its number as a part of its type: see
 * type_collated(). datum_cmp(), datum_hash() and the key code follow that number, so sorts, joins
 * and spans need not know about collations. docs/internals/collations.md has the design.
 * Thread: any. A collator is opened once, never changes, and lasts as long as the process.
 */
#ifndef MRD_SQL_TYPES_COLLATOR_H
#define MRD_SQL_TYPES_COLLATOR_H

#include "base/keycodec.h"
#include "sql/types/datum.h"
#include "sql/types/env.h"
#include "sql/types/utf8.h"

enum {
    COLLATORS_MAX = 65536,
    COLLATORS_CHARGED_MAX = 49152, /* the rest is kept for built-in collations and for indexes */
    COLLATORS_PER_ROLE = 256,
    COLLATOR_LOCALE_MAX = 150,
    COLLATED_CHARS_MAX = 16 * 1024 * 1024, /* of one value, after decomposition */
    COLLATED_CHARS_PER_BYTE = 6            /* at most: U+FDFA has 3 bytes and decomposes into 18 */
};

#define COLLATOR_UNCHARGED UINT32_MAX

/* A new collator is charged to `role` for the life of the process, so that no role can use up the
 * numbers. Pass COLLATOR_UNCHARGED for a locale that is built in, or that an index has.
 * 22023 if ICU refuses the locale; 54000 at one of the limits above. */
enum status collator_open(const char *locale, bool deterministic, uint32_t role, unsigned *out,
                          struct err *err) MRD_CHECKED;
const char *collator_locale(unsigned collator);
bool collator_is_deterministic(unsigned collator); /* true for 0 */
/* Collators with the same locale and version have the same sort keys. */
const char *collator_version(unsigned collator);

/* Calls fn with the language tag of each locale that ICU has data for, the root locale first. */
void collator_each_locale(void (*fn)(void *arg, const char *tag), void *arg);

/* For the fault point "collation.version", before any collator is opened: they will have other
 * versions and sort keys, as with another release of ICU. */
void collator_pretend_other_release(void);

struct bytes collator_in_case(unsigned collator, struct bytes text, enum text_case to,
                              struct arena *mem);

/* Types */

static inline bool type_is_collatable(enum sql_type type)
{
    type = type_kind(type_is_array(type) ? type_item_of(type) : type);
    return type == TYPE_TEXT || type == TYPE_VARCHAR || type == TYPE_BPCHAR || type == TYPE_NAME ||
           type == TYPE_CITEXT;
}

/* Returns the collatable type with another collator, which may be 0. Only the operands of a
 * comparison have such a type. It never reaches a row, a client or another node. */
static inline enum sql_type type_collated(enum sql_type type, unsigned collator)
{
    return type_user(type_kind(type), collator);
}

static inline unsigned type_collator(enum sql_type type)
{
    return type_user_id(type) != 0 && type_is_collatable(type) ? type_user_id(type) : 0;
}

static inline struct datum datum_collated(struct datum value, unsigned collator)
{
    if (type_is_collatable(value.type))
        value.type = type_collated(value.type, collator);
    return value;
}

/* Returns false if a value of a collatable type is too short to fail collated_check(). */
static inline bool collated_needs_check(const struct datum *d)
{
    return !d->null && d->s.len > COLLATED_CHARS_MAX / COLLATED_CHARS_PER_BYTE;
}

/* A comparison can neither fail nor be stopped, and ICU keeps 8 bytes for each character that it
 * has passed. So a value is checked when it gets a collator: 54000 above COLLATED_CHARS_MAX. */
enum status collated_check(const struct func_env *env, const struct datum *d,
                           struct err *err) MRD_CHECKED;

/* The operations of type_ops for strings whose type has a collator. A key may be cut after 64 kB.
 * It then fits no index, and still compares correctly with every key that does. */
int collated_cmp(const struct datum *a, const struct datum *b);
uint64_t collated_hash(const struct datum *d);
void collated_put_key(struct buf *out, const struct datum *d, enum key_dir dir);

#endif
