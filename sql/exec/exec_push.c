#include "sql/exec/exec_push.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/row.h"
#include "sql/types/type_ops.h"

enum { INDEX_IS_UNIQUE = 1, INDEX_IS_PRIMARY = 2, INDEX_HAS_LEVELS = 4 };
enum { COLUMN_WANTED = 1, COLUMN_HAS_MISSING = 2 };
enum { NO_NAME = UINT16_MAX };

bool push_meets_others(const struct plan *p)
{
    const struct table *t = p->scan.rte->table;
    const struct index *ix = p->scan.index;

    if (ix->n_levels == 0)
        return row_is_mixed(t, ix);
    for (size_t i = 0; i < p->scan.sets[0].n; i++) {
        if (p->scan.sets[0].bounds[i].n_parts < index_n_shared_parts(t, ix))
            return true;
    }
    return false;
}

/* Writing. Columns that nobody needs are left out; the others are called by their place among those that go. */

/* The reader needs the columns in the order of their ids. */
static uint16_t stored_column(const struct table *t, uint16_t i)
{
    return t->places != NULL ? t->places[i] : i;
}

static bool put_columns(struct buf *out, const struct plan *p, const bool *want, uint16_t *names)
{
    const struct table *t = p->scan.rte->table;
    const struct index *ix = p->scan.index, *primary = &t->indexes[0];
    uint16_t n = 0;

    for (uint16_t i = 0; i < t->n_columns; i++) {
        uint16_t c = stored_column(t, i);
        bool needed = want[c] || index_has_part(ix, c) || index_has_part(primary, c);

        names[c] = needed ? n++ : NO_NAME;
    }
    buf_put_varint(out, n);
    for (uint16_t i = 0; i < t->n_columns; i++) {
        uint16_t c = stored_column(t, i);
        const struct column *column = &t->columns[c];

        if (names[c] == NO_NAME)
            continue;
        buf_put_varint(out, column->id);
        expr_put_type(out, column->type);
        buf_put_u8(out, (uint8_t)((want[c] ? COLUMN_WANTED : 0) |
                                  (column->missing != NULL ? COLUMN_HAS_MISSING : 0)));
        if (column->missing != NULL) {
            buf_put_varint(out, column->since);
            expr_put_value(out, column->missing);
        }
    }
    return n <= PUSH_COLUMNS_MAX;
}

static void put_index(struct buf *out, const struct index *ix, const uint16_t *names)
{
    buf_put_varint(out, ix->id);
    buf_put_u8(out,
               (uint8_t)((ix->unique ? INDEX_IS_UNIQUE : 0) | (ix->primary ? INDEX_IS_PRIMARY : 0) |
                         (ix->n_levels > 0 ? INDEX_HAS_LEVELS : 0)));
    if (ix->n_levels > 0)
        buf_put_varint(out, ix->n_levels);
    buf_put_varint(out, ix->n_parts);
    for (size_t i = 0; i < ix->n_parts; i++) {
        buf_put_varint(out, names[ix->parts[i].column]);
        buf_put_u8(out, (uint8_t)ix->parts[i].dir);
    }
}

/* A condition must not be asked of a row that one before it has sorted out: behind the first that stays, all stay. */
static size_t put_filters(struct expr_writer *w, const struct plan *p)
{
    struct buf *out = w->out;
    size_t n = 0;

    while (n < p->scan.n_early) {
        size_t len = out->len;

        buf_put_u8(out, 1);
        if (!expr_put(w, p->filter[n])) {
            out->len = len;
            break;
        }
        n++;
    }
    buf_put_u8(out, 0);
    return n;
}

/* What immutable functions may look at after all: how the session writes floats and the like. */
static bool writes_plainly(const struct func_env *env)
{
    static const struct text_style plain = {0};
    const struct text_style *s = env->style != NULL ? env->style : &plain;

    return !s->bytea_escape && s->interval == INTERVAL_POSTGRES && s->float_cut == 0;
}

static void put_levels(struct buf *out, const struct table *t)
{
    buf_put_varint(out, t->n_levels);
    for (size_t i = 0; i < t->n_levels; i++) {
        buf_put_varint(out, t->levels[i].table);
        buf_put_varint(out, t->levels[i].index);
        buf_put_varint(out, t->levels[i].n_parts);
    }
}

/* Writes how to decode the columns in `want`. Returns false if they are too many. */
static bool put_layout(struct buf *out, const struct plan *p, const bool *want,
                       const struct eval *ev, struct expr_writer *out_writer)
{
    const struct table *t = p->scan.rte->table;
    uint16_t *names = arena_alloc(ev->mem, (t->n_columns + 1) * sizeof *names);

    if (text_rules_are_corrected())
        buf_put_u8(out, text_rules_are_dissected()  ? PUSH_DISSECTED_FORMAT
                        : text_rules_are_collated() ? PUSH_COLLATED_FORMAT
                                                    : PUSH_CORRECTED_FORMAT);
    buf_put_u8(out, row_is_mixed(t, p->scan.index) ? PUSH_INTERLEAVED : PUSH_FORMAT);
    if (row_is_mixed(t, p->scan.index))
        put_levels(out, t);
    buf_put_varint(out, t->id);
    if (!put_columns(out, p, want, names))
        return false;
    put_index(out, &t->indexes[0], names);
    put_index(out, p->scan.index, names);
    *out_writer = (struct expr_writer){
        .out = out, .ev = ev, .slot = p->scan.rte->slot, .n = t->n_columns, .names = names};
    return true;
}

bool push_put_scan(struct buf *out, const struct plan *p, const bool *want, const struct eval *ev,
                   struct expr_writer *out_writer, size_t *out_n)
{
    if (!writes_plainly(ev->env) || !put_layout(out, p, want, ev, out_writer))
        return false;
    *out_n = put_filters(out_writer, p);
    return true;
}

/* Writes a filter that only tells the rows of an interleaved table from those of the others. Its
 * condition is TRUE, because the format requires one. */
static bool put_table_filter(struct buf *out, const struct plan *p, const struct eval *ev)
{
    const struct bx always = {.kind = BX_CONST, .type = TYPE_BOOL, .konst = datum_bool(true)};
    const bool *none = arena_zalloc(ev->mem, p->scan.rte->table->n_columns + 1);
    struct expr_writer w;

    buf_reset(out);
    if (!put_layout(out, p, none, ev, &w))
        return false;
    buf_put_u8(out, 1);
    if (!expr_put(&w, &always))
        return false;
    buf_put_u8(out, 0);
    return out->len <= TXN_FILTER_MAX;
}

struct bytes push_pack(const struct plan *p, const struct eval *ev, struct arena *mem,
                       size_t *out_n)
{
    struct expr_writer w;
    struct bytes packed = {0};
    struct buf out = {0};

    if (p->scan.n_early == 0 || !push_put_scan(&out, p, p->scan.early_want, ev, &w, out_n) ||
        out.len > TXN_FILTER_MAX)
        *out_n = 0;
    if (*out_n > 0 ||
        (row_is_mixed(p->scan.rte->table, p->scan.index) && put_table_filter(&out, p, ev)))
        packed = arena_copy(mem, buf_bytes(&out));
    buf_fini(&out);
    return packed;
}

/* Reading. */

static bool get_column(struct rd *in, struct pushed *p, uint32_t after, struct column *out,
                       bool *out_want)
{
    struct datum *missing;
    uint64_t id = rd_varint(in), since;
    uint8_t flags;

    if (!expr_get_type(in, &out->type) || id <= after || id > UINT32_MAX)
        return false;
    out->id = (uint32_t)id;
    out->name = "";
    out->typmod = -1;
    flags = rd_u8(in);
    *out_want = (flags & COLUMN_WANTED) != 0;
    if ((flags & COLUMN_HAS_MISSING) == 0)
        return !in->bad;
    since = rd_varint(in);
    missing = arena_alloc(&p->mem, sizeof *missing);
    if (in->bad || since > UINT32_MAX || !expr_get_value(in, &p->mem, missing) ||
        missing->type != out->type)
        return false;
    out->missing = missing;
    out->since = (uint32_t)since;
    if (out->since > p->table.missing_until)
        p->table.missing_until = out->since;
    return true;
}

static bool get_columns(struct rd *in, struct pushed *p)
{
    uint64_t n = rd_varint(in);
    struct column *columns;

    if (in->bad || n > PUSH_COLUMNS_MAX)
        return false;
    columns = arena_zalloc(&p->mem, ((size_t)n + 1) * sizeof *columns);
    p->want = arena_zalloc(&p->mem, (size_t)n + 1);
    p->frame.slots = arena_zalloc(&p->mem, ((size_t)n + 1) * sizeof *p->frame.slots);
    p->table.columns = columns;
    for (; p->table.n_columns < n; p->table.n_columns++) {
        size_t i = p->table.n_columns;

        if (!get_column(in, p, i > 0 ? columns[i - 1].id : 0, &columns[i], &p->want[i]))
            return false;
        p->frame.slots[i] = datum_null(columns[i].type); /* and stays so, unless it is wanted */
    }
    return true;
}

static bool get_index(struct rd *in, struct pushed *p, struct index *out)
{
    uint64_t id = rd_varint(in), n, column;
    uint8_t flags = rd_u8(in), dir;
    const uint64_t n_levels = (flags & INDEX_HAS_LEVELS) != 0 ? rd_varint(in) : 0;
    struct index_part *parts;

    n = rd_varint(in);
    if (in->bad || id > UINT32_MAX || n > CATALOG_KEY_PARTS_MAX || n_levels > p->table.n_levels ||
        (n_levels > 0 && p->table.levels[n_levels - 1].n_parts > n))
        return false;
    parts = arena_zalloc(&p->mem, ((size_t)n + 1) * sizeof *parts);
    for (size_t i = 0; i < n; i++) {
        column = rd_varint(in);
        if (column >= p->table.n_columns ||
            type_ops(p->table.columns[column].type)->get_key == NULL)
            return false;
        parts[i].column = (uint16_t)column;
        dir = rd_u8(in);
        if (dir > KEY_DESC_NULLS_LAST)
            return false;
        parts[i].dir = (enum key_dir)dir;
    }
    *out = (struct index){.id = (uint32_t)id,
                          .name = "",
                          .unique = (flags & INDEX_IS_UNIQUE) != 0,
                          .primary = (flags & INDEX_IS_PRIMARY) != 0,
                          .state = INDEX_PUBLIC,
                          .parts = parts,
                          .n_parts = (size_t)n,
                          .n_levels = (size_t)n_levels};
    return !in->bad;
}

static bool get_filters(struct rd *in, struct pushed *p)
{
    enum sql_type *types = arena_alloc(&p->mem, (p->table.n_columns + 1) * sizeof *types);
    size_t max = rd_left(in) / 2; /* each takes more than that */

    for (size_t i = 0; i < p->table.n_columns; i++)
        types[i] = p->table.columns[i].type;
    p->reader =
        (struct expr_reader){.in = in, .mem = &p->mem, .types = types, .n = p->table.n_columns};
    p->filters = arena_alloc(&p->mem, (max + 1) * sizeof *p->filters);
    while (rd_u8(in) == 1 && p->n_filters < max) {
        struct bx *e = expr_get(&p->reader);

        if (e == NULL || e->type != TYPE_BOOL)
            return false;
        p->filters[p->n_filters++] = e;
    }
    return !in->bad;
}

static bool get_levels(struct rd *in, struct pushed *p)
{
    uint64_t n = rd_varint(in);
    struct key_level *levels;

    if (in->bad || n > CATALOG_KEY_PARTS_MAX)
        return false;
    levels = arena_alloc(&p->mem, ((size_t)n + 1) * sizeof *levels);
    for (size_t i = 0; i < n; i++) {
        levels[i].table = (uint32_t)rd_varint(in);
        levels[i].index = (uint32_t)rd_varint(in);
        levels[i].n_parts = rd_varint(in);
    }
    p->table.levels = levels;
    p->table.n_levels = (size_t)n;
    p->table.has_inner = true;
    return !in->bad;
}

static bool get_pushed(struct rd *in, struct pushed *p)
{
    uint8_t format = rd_u8(in);
    uint64_t id;

    p->rules = format == PUSH_DISSECTED_FORMAT   ? TEXT_RULES_DISSECTED
               : format == PUSH_COLLATED_FORMAT  ? TEXT_RULES_COLLATED
               : format == PUSH_CORRECTED_FORMAT ? TEXT_RULES_CORRECTED
                                                 : TEXT_RULES_ORIGINAL;
    (void)text_rules_use(p->rules); /* long lists are sorted as they are read */
    if (p->rules != TEXT_RULES_ORIGINAL)
        format = rd_u8(in);
    if (format != PUSH_FORMAT && (format != PUSH_INTERLEAVED || !get_levels(in, p)))
        return false;
    id = rd_varint(in);
    if (in->bad || id > UINT32_MAX)
        return false;
    p->table.id = (uint32_t)id;
    p->table.name = "";
    p->table.indexes = p->indexes;
    p->table.n_indexes = 2;
    return get_columns(in, p) && get_index(in, p, &p->indexes[0]) &&
           get_index(in, p, &p->indexes[1]) && get_filters(in, p);
}

bool pushed_init(struct pushed *p, struct rd *in)
{
    arena_init(&p->mem, 0);
    arena_init(&p->row_mem, PUSH_MEMORY_MAX);
    p->env.regex = func_regex_new();
    p->ev = (struct eval){.frame = &p->frame, .env = &p->env, .mem = &p->row_mem};
    return get_pushed(in, p);
}

void pushed_fini(struct pushed *p)
{
    func_regex_free(p->env.regex);
    arena_fini(&p->row_mem);
    arena_fini(&p->mem);
}

enum pushed_verdict pushed_ask(struct pushed *p, struct bytes key, struct bytes value)
{
    struct err err;
    bool pass;

    if (p->row_mem.used > 0)
        arena_reset(&p->row_mem);
    if (p->table.has_inner && !row_is_in_index(&p->table, &p->indexes[1], key))
        return PUSHED_FAILS;
    if (row_decode(&p->table, &p->indexes[1], key, value, p->want, p->frame.slots, &p->row_mem,
                   &err) != ST_OK ||
        bx_all_true(p->filters, p->n_filters, &p->ev, &pass, &err) != ST_OK)
        return PUSHED_UNKNOWN;
    return pass ? PUSHED_PASSES : PUSHED_FAILS;
}

static void close_pushed(void *filter)
{
    pushed_fini(filter);
    free(filter);
}

static void *open_pushed(struct bytes packed)
{
    struct pushed *p = xcalloc(1, sizeof *p);
    struct rd in = rd_of(packed);
    enum text_rules own = text_rules_now();
    bool good = pushed_init(p, &in) && rd_left(&in) == 0 && p->n_filters > 0;

    (void)text_rules_use(own);
    if (good)
        return p;
    close_pushed(p);
    return NULL;
}

/* Time is counted from the first row on: the scan may have waited before. */
static bool has_time(struct pushed *p, int64_t now)
{
    if (p->env.deadline_mono_ns == 0)
        p->env.deadline_mono_ns = now + (int64_t)PUSH_MS * NS_PER_MS;
    return now <= p->env.deadline_mono_ns;
}

static bool wants(void *filter, struct bytes key, struct bytes value)
{
    struct pushed *p = filter;
    enum text_rules own = text_rules_use(p->rules);
    bool passes = !has_time(p, mono_now()) || pushed_ask(p, key, value) != PUSHED_FAILS;

    (void)text_rules_use(own);
    return passes;
}

static bool skip_other_tables(void *filter, struct bytes key, struct buf *out_start,
                              struct buf *out_end)
{
    const struct pushed *p = filter;

    return row_foreign_span(&p->table, &p->indexes[1], key, out_start, out_end);
}

static mvcc_skip_fn *skip_of(void *filter)
{
    const struct pushed *p = filter;

    return p->table.has_inner ? skip_other_tables : NULL;
}

const struct txn_filters *push_filters(void)
{
    static const struct txn_filters filters = {open_pushed, wants, close_pushed, skip_of};

    return &filters;
}
