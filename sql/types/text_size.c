#include "sql/types/text_size.h"

#include "base/memory_guard.h"
#include "sql/types/array.h"
#include "sql/types/numeric.h"
#include "sql/types/record.h"
#include "sql/types/type_ops.h"

enum {
    LABEL_MAX = 63,
    OBJECT_NAME_MAX = 260,                 /* with a schema, and every character a doubled quote */
    SIGNATURE_MAX = 101 * OBJECT_NAME_MAX, /* of a function with all of its parameters */
    SCALAR_MAX = 96,                       /* the text of a type of a fixed size */
    GROWTH_MAX = 32,                       /* characters for each stored byte of the other types */
    DIMENSIONS_MAX = 160,                  /* the text of an array's bounds */
    FIELD_COST = 8,                        /* reading a field takes memory even if it is empty */
    SCRATCH_KEPT = 64 * 1024
};

struct meter {
    const struct datum *value;
    bool is_exact;
    uint64_t size, limit;
    struct arena *mem;
};

static uint64_t plain(uint64_t n, unsigned depth)
{
    return depth > 1 ? n * depth : n;
}

static uint64_t doubled(uint64_t n, unsigned depth)
{
    return n << (depth + 1);
}

static bool is_own_text(enum sql_type t)
{
    return type_info(t)->category == 'S' || t == TYPE_JSON || t == TYPE_JSONB || t == TYPE_JSONPATH;
}

/* Returns the size of a value that is known without its text, or 0. */
static uint64_t known_size(enum sql_type t, uint64_t len, unsigned depth)
{
    if (type_kind(t) == TYPE_ENUM)
        return doubled(LABEL_MAX, depth);
    if (t >= TYPE_REGCLASS && t <= TYPE_REGROLE)
        return doubled(t == TYPE_REGPROCEDURE ? SIGNATURE_MAX : OBJECT_NAME_MAX, depth);
    if (t == TYPE_BYTEA)
        return doubled(1, depth) + plain(2 * len + 1, depth);
    return t == TYPE_BIT || t == TYPE_VARBIT ? plain(8 * len, depth) : 0;
}

/* `len` is the size of the value in memory, or 0 if that is fixed. */
static uint64_t scalar_bound(enum sql_type t, uint64_t len, unsigned depth)
{
    uint64_t known = known_size(t, len, depth);

    if (known != 0)
        return known;
    if (t == TYPE_NUMERIC)
        return plain(3 * len + NUMERIC_SCALE_MAX, depth);
    if (t == TYPE_NUMRANGE || t == TYPE_NUMMULTIRANGE)
        return plain(len * NUMERIC_SCALE_MAX, depth);
    if (type_ops(t)->form != FORM_BYTES)
        return plain(SCALAR_MAX, depth);
    return doubled(is_own_text(t) ? len : GROWTH_MAX * len, depth);
}

static uint64_t scalar_size(const struct meter *m, const struct datum *v, unsigned depth)
{
    enum datum_form form = type_ops(v->type)->form;
    uint64_t len = form == FORM_BYTES ? v->s.len : form == FORM_NUMERIC ? numeric_size(v->n) : 0;
    uint64_t n_doubled = 0, n_escaped = 0;
    struct bytes text;

    if (!m->is_exact || known_size(v->type, len, depth) != 0)
        return scalar_bound(v->type, len, depth);
    text = is_own_text(v->type) ? v->s : datum_text(v, m->mem);
    for (size_t i = 0; i < text.len; i++) {
        n_doubled += text.ptr[i] == '"' || text.ptr[i] == '\\';
        n_escaped += text.ptr[i] >= '\b' && text.ptr[i] <= '\r';
    }
    return doubled(n_doubled, depth) + plain(text.len - n_doubled, depth) + n_escaped;
}

static void measure(struct meter *m, const struct datum *v, unsigned depth);

/* An item or a field has quotes around it, and `n_marks` other characters. */
static uint64_t framing(uint64_t n_marks, unsigned depth)
{
    return doubled(2, depth) + plain(n_marks, depth + 1);
}

static void measure_array(struct meter *m, const struct datum *v, unsigned depth)
{
    const struct arena_mark mark = arena_mark(m->mem);
    struct array_iter it;
    struct datum item;
    uint64_t each;

    array_open(v, &it);
    each = framing(2 * (uint64_t)it.shape.n_dims, depth);
    m->size += plain(DIMENSIONS_MAX, depth + 1);
    if (!m->is_exact && !type_is_record(v->type)) {
        m->size += it.n * (each + scalar_bound(it.item, 1, depth + 1)) +
                   scalar_bound(it.item, v->s.len, depth + 1);
        return;
    }
    while (m->size <= m->limit && array_next(&it, m->mem, &item)) {
        m->size += each;
        measure(m, &item, depth + 1);
        if (m->mem->used - mark.used > SCRATCH_KEPT)
            arena_cut(m->mem, &mark);
    }
}

/* The depth of a value is at most RECORD_DEPTH_MAX, plus one for an array around it. */
static void measure(struct meter *m, const struct datum *v, unsigned depth)
{
    struct record_field field;
    struct record_iter it;

    if (v->null) {
        m->size += plain(2, depth);
    } else if (type_is_array(v->type)) {
        measure_array(m, v, depth);
    } else if (type_is_row(v->type)) {
        for (record_open(v, &it); m->size <= m->limit && record_next(&it, m->mem, &field);) {
            m->size += framing(FIELD_COST, depth);
            measure(m, &field.value, depth + 1);
        }
    } else {
        m->size += scalar_size(m, v, depth);
    }
}

uint64_t text_size_bound(const struct datum *v, struct arena *scratch)
{
    struct meter m = {.limit = ROW_TEXT_MAX, .mem = scratch};

    measure(&m, v, 0);
    return m.size;
}

static enum status run_meter(void *arg)
{
    struct meter *m = arg;

    measure(m, m->value, 0);
    return ST_OK;
}

enum status text_size_add(const struct datum *v, uint64_t limit, uint64_t *io_size, struct err *err)
{
    struct arena mem;
    struct meter m = {v, true, *io_size, limit, &mem};
    enum status st;

    arena_init(&mem, 0);
    st = memory_guard_run(&mem, run_meter, &m, err);
    arena_fini(&mem);
    *io_size = m.size;
    return st;
}
