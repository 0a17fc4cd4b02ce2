#include "sql/func/func_ctid.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/hash.h"
#include "sql/func/func_int.h"
#include "sql/types/array.h"

/* Smaller ctids hold their keys. Larger ones are given out, from a start that the seed chooses. */
#define FIRST_NUMBERED (INT64_C(1) << 47)

enum { FIRST_SLOTS = 64, OFFSET_BITS = 16 };

struct numbered_row {
    uint64_t hash;
    size_t n;
    struct datum args[]; /* of func_ctid */
};

/* A ctid that holds its key, and all of the checksum that it has 16 bits of. */
struct short_ctid {
    uint32_t table; /* 0: an empty slot */
    uint32_t key;
    uint64_t checksum;
};

struct short_ctids {
    struct short_ctid *slots; /* a hash table, at most half full */
    size_t n, n_slots;
};

struct row_numbers {
    struct short_ctids shorts;  /* that the transaction has given out */
    struct short_ctids earlier; /* the same of the last one that gave any out */
    int64_t first;              /* the ctid of rows.items[0] */
    struct {
        ARRAY_OF(struct numbered_row *)
    } rows;
    uint32_t *slots; /* a hash table of positions in `rows`, plus 1 */
    size_t n_slots;
    struct arena mem; /* of the rows */
};

struct row_numbers *row_numbers_new(uint64_t seed)
{
    struct row_numbers *r = xcalloc(1, sizeof *r);

    r->first = FIRST_NUMBERED + (int64_t)(seed % (FIRST_NUMBERED / 2));
    return r;
}

static void forget_numbers(struct row_numbers *r)
{
    if (r->n_slots == 0)
        return;
    free(r->slots);
    arena_fini(&r->mem);
    r->first += (int64_t)r->rows.n;
    ARRAY_FINI(&r->rows);
    *r = (struct row_numbers){.shorts = r->shorts, .earlier = r->earlier, .first = r->first};
}

void row_numbers_clear(struct row_numbers *r)
{
    if (r == NULL)
        return;
    forget_numbers(r);
    if (r->shorts.n_slots == 0)
        return;
    free(r->earlier.slots);
    r->earlier = r->shorts;
    r->shorts = (struct short_ctids){0};
    if (r->earlier.n > SHORT_CTIDS_KEPT) {
        free(r->earlier.slots);
        r->earlier = (struct short_ctids){0};
    }
}

void row_numbers_trim(struct row_numbers *r)
{
    if (r != NULL && r->mem.used > ROW_NUMBERS_BYTES_MAX / 2)
        forget_numbers(r);
}

void row_numbers_free(struct row_numbers *r)
{
    if (r == NULL)
        return;
    forget_numbers(r);
    free(r->shorts.slots);
    free(r->earlier.slots);
    free(r);
}

static bool is_integer(enum sql_type type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8;
}

/* A key keeps its ctid when its column changes between types that are stored alike. */
static struct datum widened(struct datum v)
{
    v.type = is_integer(v.type) ? TYPE_INT8 : v.type == TYPE_VARCHAR ? TYPE_TEXT : v.type;
    return v;
}

static bool is_row(const struct numbered_row *row, uint64_t hash, const struct datum *args,
                   size_t n)
{
    bool same = row->hash == hash && row->n == n;

    for (size_t i = 0; same && i < n; i++) {
        struct datum v = widened(args[i]);

        same = row->args[i].type == v.type && datum_cmp(&row->args[i], &v) == 0;
    }
    return same;
}

/* Returns the slot of the key, or the empty one where it belongs. */
static uint32_t *find_slot(const struct row_numbers *r, uint64_t hash, const struct datum *args,
                           size_t n)
{
    size_t at = hash % r->n_slots;

    while (r->slots[at] != 0 && !is_row(r->rows.items[r->slots[at] - 1], hash, args, n))
        at = (at + 1) % r->n_slots;
    return &r->slots[at];
}

static void grow(struct row_numbers *r)
{
    if (r->n_slots == 0)
        arena_init(&r->mem, 0);
    free(r->slots);
    r->n_slots = r->n_slots == 0 ? FIRST_SLOTS : 2 * r->n_slots;
    r->slots = xcalloc(r->n_slots, sizeof *r->slots);
    for (size_t i = 0; i < r->rows.n; i++) {
        const struct numbered_row *row = r->rows.items[i];

        *find_slot(r, row->hash, row->args, row->n) = (uint32_t)i + 1;
    }
}

static enum status number_row(struct row_numbers *r, const struct datum *args, size_t n,
                              int64_t *out, struct err *err)
{
    uint64_t hash = 0;
    uint32_t *slot;

    for (size_t i = 0; i < n; i++) {
        struct datum v = widened(args[i]);

        hash = hash * 31 + datum_hash(&v);
    }
    if (2 * r->rows.n >= r->n_slots)
        grow(r);
    slot = find_slot(r, hash, args, n);
    if (*slot == 0 && r->mem.used > ROW_NUMBERS_BYTES_MAX) {
        (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                      "the transaction has read the ctid of too many rows");
        return err_hint(err, "Identify the rows by their primary key.");
    }
    if (*slot == 0) {
        struct numbered_row *row = arena_alloc(&r->mem, sizeof *row + n * sizeof *args);

        *row = (struct numbered_row){hash, n};
        for (size_t i = 0; i < n; i++)
            row->args[i] = widened(datum_copy(&args[i], &r->mem));
        *ARRAY_PUSH(&r->rows) = row;
        *slot = (uint32_t)r->rows.n;
    }
    *out = r->first + *slot - 1;
    return ST_OK;
}

/* Returns the slot of the row's short ctid, or the empty one where it belongs. */
static struct short_ctid *find_short(const struct short_ctids *s, const struct short_ctid *c)
{
    uint64_t name = (uint64_t)c->key << OFFSET_BITS | (uint16_t)c->checksum;
    size_t at = hash_add(hash_add(0, name), c->table) % s->n_slots;

    while (s->slots[at].table != 0 &&
           (s->slots[at].table != c->table || s->slots[at].key != c->key ||
            (uint16_t)s->slots[at].checksum != (uint16_t)c->checksum))
        at = (at + 1) % s->n_slots;
    return &s->slots[at];
}

static void grow_shorts(struct short_ctids *s)
{
    struct short_ctids old = *s;

    s->n_slots = old.n_slots == 0 ? FIRST_SLOTS : 2 * old.n_slots;
    s->slots = xcalloc(s->n_slots, sizeof *s->slots);
    for (size_t i = 0; i < old.n_slots; i++) {
        if (old.slots[i].table != 0)
            *find_short(s, &old.slots[i]) = old.slots[i];
    }
    free(old.slots);
}

/* Returns false if the row's short ctid has been given out for other contents. */
static bool claim_short(struct row_numbers *r, const struct short_ctid *c)
{
    struct short_ctids *s = &r->shorts;
    struct short_ctid *slot;

    if (2 * s->n >= s->n_slots && s->n < SHORT_CTIDS_MAX)
        grow_shorts(s);
    slot = r->earlier.n > 0 ? find_short(&r->earlier, c) : NULL;
    if (slot != NULL && slot->table != 0 && slot->checksum != c->checksum)
        return false;
    slot = find_short(s, c);
    if (slot->table != 0)
        return slot->checksum == c->checksum;
    if (s->n < SHORT_CTIDS_MAX) {
        *slot = *c;
        s->n++;
    }
    return true;
}

static enum status ctid(FUNC_ARGS)
{
    int64_t number = args[1].i;
    enum status st = ST_OK;

    (void)mem;
    if (env->row_numbers == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "ctid cannot be used here");
    memory_guard_pause(); /* this memory outlives the statement */
    if (n == 3 && is_integer(args[1].type) && number >= 0 &&
        number < FIRST_NUMBERED >> OFFSET_BITS &&
        claim_short(env->row_numbers, &(struct short_ctid){(uint32_t)args[0].i, (uint32_t)number,
                                                           (uint64_t)args[2].i}))
        number = number << OFFSET_BITS | (uint16_t)args[2].i;
    else
        st = number_row(env->row_numbers, args, n, &number, err);
    memory_guard_resume();
    if (st == ST_OK)
        *out = (struct datum){.type = TYPE_TID, .i = number};
    return st;
}

const struct func func_ctid = {.name = "ctid",
                               .n_args = 1,
                               .args = {FUNC_ANY},
                               .variadic = true,
                               .result = TYPE_TID,
                               .volatility = FUNC_STABLE,
                               .call = ctid};

static enum status check_number(const struct row_numbers *r, const struct datum *v, struct err *err)
{
    if (v->null || v->i < FIRST_NUMBERED ||
        (r != NULL && v->i >= r->first && v->i - r->first < (int64_t)r->rows.n))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the ctid was not read in this transaction");
    return err_hint(err, "Read and use a ctid in one transaction, or use the primary key.");
}

static enum status ctid_check(FUNC_ARGS)
{
    struct array_iter it;
    struct datum item;
    enum status st = ST_OK;

    (void)n;
    *out = datum_bool(true);
    if (args[0].null || !type_is_array(args[0].type))
        return check_number(env->row_numbers, &args[0], err);
    for (array_open(&args[0], &it); st == ST_OK && array_next(&it, mem, &item);)
        st = check_number(env->row_numbers, &item, err);
    return st;
}

const struct func func_ctid_check = {.name = "ctid_check",
                                     .n_args = 1,
                                     .args = {FUNC_ANY},
                                     .lax = true,
                                     .result = TYPE_BOOL,
                                     .volatility = FUNC_STABLE,
                                     .call = ctid_check};

static enum status ctid_part(FUNC_ARGS)
{
    enum { CTID, TABLE, PART, TYPED_NULL };
    const struct row_numbers *r = env->row_numbers;
    enum sql_type type = args[TYPED_NULL].type;
    int64_t number = args[CTID].i;
    const struct numbered_row *row;

    (void)n;
    if (args[CTID].null || number < FIRST_NUMBERED) {
        int64_t key = number >> OFFSET_BITS;
        bool fits = is_integer(type) && key >> (8 * type_info(type)->wire_len - 1) == 0;

        *out = args[CTID].null || !fits ? datum_null(type) : (struct datum){.type = type, .i = key};
        return ST_OK;
    }
    if (check_number(r, &args[CTID], err) != ST_OK)
        return ST_REJECT;
    row = r->rows.items[number - r->first];
    if (row->args[0].i != args[TABLE].i) {
        *out = datum_null(type);
        return ST_OK;
    }
    if ((size_t)args[PART].i + 2 >= row->n ||
        row->args[args[PART].i + 1].type != widened(datum_null(type)).type) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the table's primary key has changed since the ctid was read");
        return err_hint(err, "Read the ctid again.");
    }
    *out = datum_copy(&row->args[args[PART].i + 1], mem);
    out->type = type;
    return ST_OK;
}

struct func func_ctid_part(enum sql_type type)
{
    return (struct func){.name = "ctid_part",
                         .n_args = 1,
                         .args = {FUNC_ANY},
                         .variadic = true,
                         .lax = true,
                         .result = type,
                         .volatility = FUNC_STABLE,
                         .call = ctid_part};
}
