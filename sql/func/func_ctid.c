#include "sql/func/func_ctid.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/frame.h"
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

struct row_numbers {
    int64_t first; /* the ctid of rows.items[0] */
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

void row_numbers_clear(struct row_numbers *r)
{
    if (r == NULL || r->n_slots == 0)
        return;
    free(r->slots);
    arena_fini(&r->mem);
    r->first += (int64_t)r->rows.n;
    ARRAY_FINI(&r->rows);
    *r = (struct row_numbers){.first = r->first};
}

void row_numbers_trim(struct row_numbers *r)
{
    if (r != NULL && r->mem.used > ROW_NUMBERS_BYTES_MAX / 2)
        row_numbers_clear(r);
}

void row_numbers_free(struct row_numbers *r)
{
    row_numbers_clear(r);
    free(r);
}

static bool is_row(const struct numbered_row *row, uint64_t hash, const struct datum *args,
                   size_t n)
{
    bool same = row->hash == hash && row->n == n;

    for (size_t i = 0; same && i < n; i++)
        same = row->args[i].type == args[i].type && datum_cmp(&row->args[i], &args[i]) == 0;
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

    for (size_t i = 0; i < n; i++)
        hash = hash * 31 + datum_hash(&args[i]);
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
            row->args[i] = datum_copy(&args[i], &r->mem);
        *ARRAY_PUSH(&r->rows) = row;
        *slot = (uint32_t)r->rows.n;
    }
    *out = r->first + *slot - 1;
    return ST_OK;
}

static bool is_integer(enum sql_type type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8;
}

/* Integers count as the same after a change of their type. */
static void put_value(struct buf *out, const struct datum *v)
{
    buf_reset(out);
    buf_put_u8(out, v->null);
    if (!v->null && is_integer(v->type))
        buf_put_u64(out, (uint64_t)v->i);
    else if (!v->null)
        datum_to_binary(v, out);
}

static enum status ctid_checksum(FUNC_ARGS)
{
    struct buf value = {0}, initial = {0};
    uint32_t sum = 0;

    (void)env, (void)mem, (void)err;
    for (size_t i = 0; i < n; i += 2) {
        put_value(&value, &args[i]);
        put_value(&initial, &args[i + 1]);
        if (bytes_eq(buf_bytes(&value), buf_bytes(&initial))) /* a new column changes nothing */
            continue;
        buf_put_u32(&value, (uint32_t)value.len);
        buf_put_u32(&value, (uint32_t)i);
        sum = crc32c(sum, value.ptr, value.len);
    }
    buf_fini(&value);
    buf_fini(&initial);
    *out = (struct datum){.type = TYPE_INT8, .i = sum};
    return ST_OK;
}

const struct func func_ctid_checksum = {.name = "ctid_checksum",
                                        .n_args = 1,
                                        .args = {FUNC_ANY},
                                        .variadic = true,
                                        .lax = true,
                                        .result = TYPE_INT8,
                                        .volatility = FUNC_STABLE,
                                        .call = ctid_checksum};

static enum status ctid(FUNC_ARGS)
{
    int64_t number = args[1].i;
    enum status st = ST_OK;

    (void)mem;
    if (env->row_numbers == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "ctid cannot be used here");
    if (n == 3 && is_integer(args[1].type) && number >= 0 &&
        number < FIRST_NUMBERED >> OFFSET_BITS) {
        number = number << OFFSET_BITS | (uint16_t)args[2].i;
    } else {
        memory_guard_pause(); /* this memory outlives the statement */
        st = number_row(env->row_numbers, args, n, &number, err);
        memory_guard_resume();
    }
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
    if (row->args[0].i == args[TABLE].i && (size_t)args[PART].i + 2 < row->n &&
        row->args[args[PART].i + 1].type == type)
        *out = datum_copy(&row->args[args[PART].i + 1], mem);
    else
        *out = datum_null(type);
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
