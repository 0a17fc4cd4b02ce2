#include "sql/catalog/terms.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/arena_array.h"
#include "sql/catalog/row.h"
#include "sql/textsearch/trigram.h"
#include "sql/types/array.h"
#include "sql/types/hstore.h"
#include "sql/types/json.h"
#include "sql/types/tsquery.h"
#include "sql/types/tsvector.h"

/* What a term says about a value. These numbers seed the stored hashes. */
enum term_kind {
    TERM_PRESENT = 1, /* it is not NULL */
    TERM_EMPTY = 2,   /* it is an array without items */
    TERM_ITEM = 3,
    TERM_KEY = 4,  /* the operator ? is true of this string */
    TERM_PATH = 5, /* it has this scalar below these keys, with any arrays between them */
    TERM_TRIGRAM = 6
};
enum { TERM_KIND_BITS = 8 };

struct collector {
    struct terms terms;
    size_t part;
    struct buf code;
    struct arena *mem;
};

static int by_value(const void *a, const void *b)
{
    const struct term *x = a, *y = b;

    return x->code != y->code ? (x->code > y->code) - (x->code < y->code)
                              : bytes_cmp(x->word, y->word);
}

static void make_distinct(struct terms *t)
{
    size_t n = t->n;

    if (n == 0)
        return;
    qsort(t->items, n, sizeof *t->items, by_value);
    t->n = 1;
    for (size_t i = 1; i < n; i++)
        if (by_value(&t->items[i], &t->items[t->n - 1]) != 0)
            t->items[t->n++] = t->items[i];
}

/* Memory grows with the number of distinct terms only. */
static void add_term(struct collector *c, struct term term)
{
    struct terms *t = &c->terms;

    if (t->n == t->cap) {
        make_distinct(t);
        if (t->n >= t->cap / 2) {
            t->cap = 2 * t->cap + TERMS_ALL_MAX;
            t->items = ARENA_COPY(c->mem, t->items, t->n, t->cap - t->n);
        }
    }
    t->items[t->n++] = term;
}

static uint64_t seed_of(size_t part, enum term_kind kind)
{
    return (uint64_t)part << TERM_KIND_BITS | kind;
}

static struct term hashed(uint64_t seed, struct bytes b)
{
    uint64_t hash = XXH3_64bits_withSeed(b.ptr, b.len, seed);

    return (struct term){.code = TERM_HASH_MIN | (int64_t)(hash % (uint64_t)TERM_HASH_MIN)};
}

struct term term_of_presence(size_t part)
{
    return hashed(seed_of(part, TERM_PRESENT), bytes_str(""));
}

static struct term term_of_lexeme(size_t part, struct bytes word)
{
    return (struct term){(int64_t)part,
                         bytes_of(word.ptr, word.len < TERM_WORD_MAX ? word.len : TERM_WORD_MAX)};
}

static void add(struct collector *c, enum term_kind kind, struct bytes b)
{
    add_term(c, hashed(seed_of(c->part, kind), b));
}

static void add_scalar(struct collector *c, const struct datum *v)
{
    buf_reset(&c->code);
    row_put_part(&c->code, v, KEY_ASC);
    add(c, TERM_ITEM, buf_bytes(&c->code));
}

struct term term_of_hashed_value(const struct datum *v)
{
    struct buf code = {0};
    struct term term;

    row_put_part(&code, v, KEY_ASC);
    term = hashed(seed_of(0, TERM_ITEM), buf_bytes(&code));
    buf_fini(&code);
    return term;
}

/* Skips NULL items. Returns the number of all items. */
static size_t add_items(struct collector *c, enum term_kind kind, const struct datum *array)
{
    struct array_iter it;
    struct datum item;

    array_open(array, &it);
    while (array_next(&it, c->mem, &item)) {
        if (!item.null && kind == TERM_ITEM)
            add_scalar(c, &item);
        else if (!item.null)
            add(c, kind, item.s);
    }
    return it.n;
}

/* Adds a term for each pair, and with `keys` also one for each key. */
static void add_pairs(struct collector *c, struct bytes hstore, bool keys)
{
    struct hstore_pair pair;

    for (struct rd r = hstore_open(hstore); hstore_next(&r, &pair);) {
        buf_reset(&c->code);
        buf_put_bytes(&c->code, pair.key);
        buf_put_u8(&c->code, pair.is_null);
        buf_put(&c->code, pair.value.ptr, pair.value.len);
        add(c, TERM_PATH, buf_bytes(&c->code));
        if (keys)
            add(c, TERM_KEY, pair.key);
    }
}

/* Skips blanks and separators, and returns the next byte, or 0 at the end. */
static uint8_t peek_json(struct json_iter *it)
{
    while (it->rest.len > 0 && strchr(" \t\r\n,:", it->rest.ptr[0]) != NULL)
        it->rest = bytes_of(it->rest.ptr + 1, it->rest.len - 1);
    return it->rest.len > 0 ? it->rest.ptr[0] : 0;
}

/* Consumes one value. json_next() reads only keys and scalars here: to find the end of a container,
 * it would read each byte once for every level above it. Recurses at most JSON_DEPTH_MAX deep. */
static void add_paths_at(struct collector *c, uint64_t path, struct json_iter *it)
{
    uint8_t first = peek_json(it);

    if (first != '[' && first != '{') {
        (void)json_next(it);
        buf_reset(&c->code);
        json_order(it->value, &c->code);
        add_term(c, hashed(path, buf_bytes(&c->code)));
        return;
    }
    it->rest = bytes_of(it->rest.ptr + 1, it->rest.len - 1);
    while (strchr("]}", peek_json(it)) == NULL) {
        bool has_key = first == '{' && json_next(it);

        add_paths_at(c, has_key ? XXH3_64bits_withSeed(it->value.ptr, it->value.len, path) : path,
                     it);
    }
    if (it->rest.len > 0)
        it->rest = bytes_of(it->rest.ptr + 1, it->rest.len - 1);
}

static void add_paths(struct collector *c, uint64_t path, struct bytes v)
{
    add_paths_at(c, path, &(struct json_iter){.rest = v});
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

static void add_trigrams(struct collector *c, struct trigrams t)
{
    uint8_t room[TRIGRAM_BYTES_MAX];

    for (size_t i = 0; i < t.n; i++)
        add(c, TERM_TRIGRAM, trigram_text(t.items[i], room));
}

static void add_lexemes(struct collector *c, struct tsvector v)
{
    for (size_t i = 0; i < v.n; i++)
        add_term(c, term_of_lexeme(c->part, v.items[i].word));
}

static void add_value(struct collector *c, enum term_class class, const struct datum *v)
{
    switch (class) {
    case TERMS_NONE:
    case TERMS_SCALAR:
        add_scalar(c, v);
        return;
    case TERMS_HASH:
        add_term(c, term_of_hashed_value(v));
        return;
    case TERMS_ARRAY:
        if (add_items(c, TERM_ITEM, v) == 0)
            add(c, TERM_EMPTY, bytes_str(""));
        break;
    case TERMS_JSONB:
    case TERMS_JSONB_PATH:
        add_paths(c, seed_of(c->part, TERM_PATH), v->s);
        if (class == TERMS_JSONB)
            add_keys(c, v->s);
        break;
    case TERMS_HSTORE:
        add_pairs(c, v->s, true);
        break;
    case TERMS_TSVECTOR:
        add_lexemes(c, tsvector_open(v->s, c->mem));
        break;
    case TERMS_TRIGRAM:
        add_trigrams(c, trigrams_of_text(v->s, c->mem));
        break;
    }
    add_term(c, term_of_presence(c->part));
}

static struct terms finish(struct collector *c)
{
    buf_fini(&c->code);
    make_distinct(&c->terms);
    return c->terms;
}

struct terms terms_of_row(const struct index *ix, const struct datum *row, struct arena *mem)
{
    struct collector c = {.mem = mem};

    for (; row != NULL && index_takes(ix, row) && c.part < ix->n_parts; c.part++) {
        if (!row[ix->parts[c.part].column].null)
            add_value(&c, ix->classes[c.part], &row[ix->parts[c.part].column]);
    }
    return finish(&c);
}

bool terms_have(const struct terms *terms, const struct term *term)
{
    return terms->n > 0 && bsearch(term, terms->items, terms->n, sizeof *term, by_value) != NULL;
}

/* Searches */

static struct term_query *new_query(struct term_query q, struct arena *mem)
{
    return memcpy(arena_alloc(mem, sizeof q), &q, sizeof q);
}

static struct term_query *new_group(size_t n, size_t least, struct arena *mem)
{
    return new_query((struct term_query){.kind = TERM_QUERY_GROUP,
                                         .members = arena_alloc(mem, (n + 1) * sizeof(void *)),
                                         .n = n,
                                         .least = least},
                     mem);
}

static const struct term_query *at_least(size_t least, struct terms terms, struct arena *mem)
{
    struct term_query *group;

    /* Terms are in the order of their hashes, so these come from all over the value. */
    if (least == terms.n && terms.n > TERMS_ALL_MAX)
        least = terms.n = TERMS_ALL_MAX;
    if (least == 0 || terms.n > TERMS_ANY_MAX)
        return NULL;
    group = new_group(terms.n, least, mem);
    for (size_t i = 0; i < terms.n; i++)
        group->members[i] = new_query((struct term_query){.term = terms.items[i]}, mem);
    return group;
}

/* *io_room: how many more terms may be used. The caller tests positions and weights. */
static const struct term_query *of_tsquery(const struct tsquery *q, size_t part, size_t *io_room,
                                           struct arena *mem)
{
    const struct term_query *left, *right;
    struct term_query *group;

    if (q->kind == TSQUERY_NOT || *io_room == 0)
        return NULL;
    if (q->kind == TSQUERY_WORD) {
        --*io_room;
        return new_query(
            (struct term_query){.kind = q->prefix ? TERM_QUERY_PREFIX : TERM_QUERY_EXACT,
                                .term = term_of_lexeme(part, q->word)},
            mem);
    }
    left = of_tsquery(q->left, part, io_room, mem);
    right = of_tsquery(q->right, part, io_room, mem);
    if (left == NULL || right == NULL)
        return q->kind == TSQUERY_OR ? NULL : left != NULL ? left : right;
    group = new_group(2, q->kind == TSQUERY_OR ? 1 : 2, mem);
    group->members[0] = left;
    group->members[1] = right;
    return group;
}

static void add_wanted(struct collector *c, enum term_class class, enum term_op op,
                       const struct datum *value)
{
    if (class == TERMS_ARRAY) {
        size_t n_items = add_items(c, TERM_ITEM, value);

        if (op == TERM_CONTAINED || (op == TERM_EQUALS && n_items == 0))
            add(c, TERM_EMPTY, bytes_str(""));
    } else if (class == TERMS_TRIGRAM) {
        add_trigrams(c, op == TERM_LIKE ? trigrams_of_pattern(value->s, c->mem)
                                        : trigrams_of_text(value->s, c->mem));
    } else if (class == TERMS_SCALAR) {
        add_scalar(c, value);
    } else if (op == TERM_CONTAINS && class == TERMS_HSTORE) {
        add_pairs(c, value->s, false);
    } else if (op == TERM_CONTAINS) {
        add_paths(c, seed_of(c->part, TERM_PATH), value->s);
    } else if (op == TERM_HAS_KEY) {
        add(c, TERM_KEY, value->s);
    } else {
        (void)add_items(c, TERM_KEY, value);
    }
}

const struct term_query *terms_of_search(const struct index *ix, size_t part, enum term_op op,
                                         const struct datum *value, const struct func_env *env,
                                         struct arena *mem)
{
    struct collector c = {.part = part, .mem = mem};
    struct terms terms;

    if (value->null)
        return new_group(0, 1, mem);
    if (op == TERM_MATCHES) {
        const struct tsquery *q = tsquery_open(value->s, mem);
        size_t room = TERMS_ANY_MAX;

        return q == NULL ? new_group(0, 1, mem) : of_tsquery(q, part, &room, mem);
    }
    add_wanted(&c, ix->classes[part], op, value);
    terms = finish(&c);
    if (op == TERM_SIMILAR)
        return at_least(trigrams_needed(terms.n, func_search_settings(env).similarity), terms, mem);
    return at_least(op == TERM_CONTAINED || op == TERM_OVERLAPS || op == TERM_HAS_ANY_KEY ? 1
                                                                                          : terms.n,
                    terms, mem);
}
