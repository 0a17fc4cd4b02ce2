#include "sql/catalog/terms.h"

#include <stdlib.h>
#include <xxhash.h>

#include "sql/catalog/row.h"
#include "sql/parse/deparse.h"
#include "sql/types/array.h"
#include "sql/types/json.h"
#include "sql/types/utf8.h"

/* What a term says about a value. These numbers seed the stored hashes. */
enum term_kind {
    TERM_PRESENT = 1, /* it is not NULL */
    TERM_EMPTY = 2,   /* it is an array without items */
    TERM_ITEM = 3,
    TERM_KEY = 4,    /* the operator ? is true of this string */
    TERM_PATH = 5,   /* it has this scalar below these keys, with any arrays between them */
    TERM_TRIGRAM = 6 /* its lower case has these three characters in a row */
};
enum { TERM_KIND_BITS = 8 };

static const struct {
    const char *name;
    uint32_t oid;
} classes[] = {[TERMS_ARRAY] = {"array_ops", 10064},
               [TERMS_JSONB] = {"jsonb_ops", 10090},
               [TERMS_JSONB_PATH] = {"jsonb_path_ops", 10091},
               [TERMS_TRIGRAM] = {"gin_trgm_ops", 12970},
               [TERMS_SCALAR] = {"btree_gin", 0}}; /* it has a name and an oid for each type */

const char *term_class_name(enum term_class class)
{
    return classes[class].name;
}

uint32_t term_class_oid(enum term_class class)
{
    return classes[class].oid;
}

enum term_class term_class_named(const char *name)
{
    for (enum term_class c = TERMS_ARRAY; c <= TERMS_TRIGRAM; c++)
        if (strcmp(classes[c].name, name) == 0)
            return c;
    return TERMS_NONE;
}

enum term_class term_class_default(enum sql_type type)
{
    if (type_is_array(type) &&
        row_check_key_type(&(struct column){.type = type_item_of(type)}, NULL) == ST_OK)
        return TERMS_ARRAY;
    if (type == TYPE_JSONB)
        return TERMS_JSONB;
    return !type_is_array(type) && row_check_key_type(&(struct column){.type = type}, NULL) == ST_OK
               ? TERMS_SCALAR
               : TERMS_NONE;
}

const struct extension *term_class_extension(enum term_class class)
{
    if (class == TERMS_TRIGRAM)
        return extension_named("pg_trgm");
    return class == TERMS_SCALAR ? extension_named("btree_gin") : NULL;
}

const char *term_class_text(const struct catalog *c, const struct search_path *path,
                            enum term_class class, struct arena *mem)
{
    const struct extension *e = term_class_extension(class);
    const struct object *installed = extension_installed(c, e);
    struct buf schema = {0};
    const char *text;

    if (class != TERMS_JSONB_PATH && class != TERMS_TRIGRAM)
        return "";
    if (installed == NULL || (path != NULL && extension_is_visible(c, path, e, NULL)))
        return arena_printf(mem, " %s", classes[class].name);
    deparse_ident(&schema, extension_schema_name(c, installed));
    text = arena_printf(mem, " %.*s.%s", (int)schema.len, (const char *)schema.ptr,
                        classes[class].name);
    buf_fini(&schema);
    return text;
}

bool term_class_supports(enum term_class class, enum term_op op)
{
    if (class == TERMS_TRIGRAM || class == TERMS_SCALAR)
        return op == (class == TERMS_TRIGRAM ? TERM_LIKE : TERM_EQUALS);
    if (class == TERMS_ARRAY)
        return op <= TERM_EQUALS;
    return op == TERM_CONTAINS || (class == TERMS_JSONB && op >= TERM_HAS_KEY);
}

enum status term_class_check(enum term_class class, enum sql_type type, struct err *err)
{
    if (class == TERMS_NONE)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "data type %s has no default operator class for access method \"gin\"",
                       type_info(type)->name);
    if (class == TERMS_TRIGRAM && (type == TYPE_TEXT || type == TYPE_VARCHAR))
        return ST_OK;
    if (term_class_default(type) == (class == TERMS_JSONB_PATH ? TERMS_JSONB : class))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "operator class \"%s\" does not accept data type %s", classes[class].name,
                   type_info(type)->name);
}

enum status terms_check_column(const struct table *t, uint16_t column, const struct column *c,
                               struct err *err)
{
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++)
        for (size_t i = 0; index_is_inverted(ix) && i < ix->n_parts; i++)
            if (ix->parts[i].column == column)
                TRY(term_class_check(ix->classes[i], c->type, err));
out:
    return st;
}

struct collector {
    struct terms terms;
    size_t part;
    struct buf code;
    struct arena *mem;
};

static uint64_t seed_of(const struct collector *c, enum term_kind kind)
{
    return (uint64_t)c->part << TERM_KIND_BITS | kind;
}

static void add_hashed(struct collector *c, uint64_t seed, struct bytes b)
{
    struct terms *t = &c->terms;
    uint64_t hash = XXH3_64bits_withSeed(b.ptr, b.len, seed);

    if (t->n == t->cap) {
        int64_t *old = t->items;

        t->cap = 2 * t->cap + TERMS_ALL_MAX;
        t->items = arena_alloc(c->mem, t->cap * sizeof *old);
        if (t->n > 0)
            memcpy(t->items, old, t->n * sizeof *old);
    }
    t->items[t->n++] = TERM_MIN | (int64_t)(hash % (uint64_t)TERM_MIN);
}

static void add(struct collector *c, enum term_kind kind, struct bytes b)
{
    add_hashed(c, seed_of(c, kind), b);
}

/* Skips NULL items. Returns the number of all items. */
static size_t add_items(struct collector *c, enum term_kind kind, const struct datum *array)
{
    struct array_iter it;
    struct datum item;

    array_open(array, &it);
    while (array_next(&it, c->mem, &item)) {
        if (item.null)
            continue;
        buf_reset(&c->code);
        if (kind == TERM_ITEM)
            row_put_part(&c->code, &item, KEY_ASC);
        add(c, kind, kind == TERM_ITEM ? buf_bytes(&c->code) : item.s);
    }
    return it.n;
}

static void add_paths(struct collector *c, uint64_t path, struct bytes v)
{
    struct json_iter it = json_items(v);

    if (json_kind(v) < JSON_ARRAY) {
        buf_reset(&c->code);
        json_order(v, &c->code);
        add_hashed(c, path, buf_bytes(&c->code));
        return;
    }
    while (json_next(&it))
        add_paths(c, it.object ? XXH3_64bits_withSeed(it.key.ptr, it.key.len, path) : path,
                  it.value);
}

static void add_if_string(struct collector *c, struct bytes v)
{
    struct bytes s;

    if (json_kind(v) == JSON_STRING && json_unquote(v, c->mem, &s, NULL) == ST_OK)
        add(c, TERM_KEY, s);
}

static void add_keys(struct collector *c, struct bytes v)
{
    struct json_iter it = json_items(v);

    add_if_string(c, v);
    while (json_next(&it))
        add_if_string(c, it.object ? it.key : it.value);
}

static void add_scalar(struct collector *c, const struct datum *v)
{
    buf_reset(&c->code);
    row_put_part(&c->code, v, KEY_ASC);
    add(c, TERM_ITEM, buf_bytes(&c->code));
}

/* In a LIKE pattern, wildcards end a run of characters and a backslash escapes the next one. */
static void add_trigrams(struct collector *c, struct bytes text, bool is_pattern)
{
    struct bytes s = utf8_lower(text, c->mem), run[3] = {0};
    bool escaped = false;

    for (size_t at = 0; at < s.len; at += utf8_step(s, at)) {
        bool special = is_pattern && !escaped;

        escaped = special && s.ptr[at] == '\\';
        if (escaped)
            continue;
        run[0] = run[1];
        run[1] = run[2];
        run[2] = bytes_of(s.ptr + at, utf8_step(s, at));
        if (special && (s.ptr[at] == '%' || s.ptr[at] == '_'))
            memset(run, 0, sizeof run);
        if (run[0].len == 0)
            continue;
        buf_reset(&c->code);
        for (int i = 0; i < 3; i++)
            buf_put(&c->code, run[i].ptr, run[i].len);
        add(c, TERM_TRIGRAM, buf_bytes(&c->code));
    }
}

static int by_value(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

static struct terms finish(struct collector *c)
{
    struct terms t = c->terms;

    buf_fini(&c->code);
    if (t.n == 0)
        return t;
    qsort(t.items, t.n, sizeof *t.items, by_value);
    t.n = 1;
    for (size_t i = 1; i < c->terms.n; i++)
        if (t.items[i] != t.items[t.n - 1])
            t.items[t.n++] = t.items[i];
    return t;
}

struct terms terms_of_row(const struct index *ix, const struct datum *row, struct arena *mem)
{
    struct collector c = {.mem = mem};

    for (; row != NULL && index_takes(ix, row) && c.part < ix->n_parts; c.part++) {
        const struct datum *v = &row[ix->parts[c.part].column];

        if (v->null)
            continue;
        if (ix->classes[c.part] == TERMS_SCALAR) {
            add_scalar(&c, v);
            continue;
        }
        add(&c, TERM_PRESENT, bytes_str(""));
        if (ix->classes[c.part] == TERMS_TRIGRAM)
            add_trigrams(&c, v->s, false);
        else if (ix->classes[c.part] != TERMS_ARRAY)
            add_paths(&c, seed_of(&c, TERM_PATH), v->s);
        else if (add_items(&c, TERM_ITEM, v) == 0)
            add(&c, TERM_EMPTY, bytes_str(""));
        if (ix->classes[c.part] == TERMS_JSONB)
            add_keys(&c, v->s);
    }
    return finish(&c);
}

bool terms_have(const struct terms *terms, int64_t term)
{
    return terms->n > 0 && bsearch(&term, terms->items, terms->n, sizeof term, by_value) != NULL;
}

struct terms terms_of_search(const struct index *ix, size_t part, enum term_op op,
                             const struct datum *value, struct arena *mem, bool *out_all)
{
    struct collector c = {.part = part, .mem = mem};
    bool all =
        op == TERM_CONTAINS || op == TERM_EQUALS || op == TERM_LIKE || op == TERM_HAS_ALL_KEYS;

    *out_all = all && !value->null;
    if (value->null)
        return c.terms;
    if (ix->classes[part] == TERMS_ARRAY) {
        size_t n_items = add_items(&c, TERM_ITEM, value);

        if (op == TERM_CONTAINED || (op == TERM_EQUALS && n_items == 0))
            add(&c, TERM_EMPTY, bytes_str(""));
    } else if (op == TERM_EQUALS) {
        add_scalar(&c, value);
    } else if (op == TERM_LIKE) {
        add_trigrams(&c, value->s, true);
    } else if (op == TERM_CONTAINS) {
        add_paths(&c, seed_of(&c, TERM_PATH), value->s);
    } else if (op == TERM_HAS_KEY) {
        add(&c, TERM_KEY, value->s);
    } else {
        (void)add_items(&c, TERM_KEY, value);
    }
    if (all ? c.terms.n == 0 : c.terms.n > TERMS_ANY_MAX) {
        c.terms.n = 0;
        add(&c, TERM_PRESENT, bytes_str(""));
    }
    if (all && c.terms.n > TERMS_ALL_MAX)
        c.terms.n = TERMS_ALL_MAX;
    return finish(&c);
}
