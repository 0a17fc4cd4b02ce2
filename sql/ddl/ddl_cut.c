/* For tests: every new index, the primary one included, lies in several tablets before it has its first row. */
#include "base/clock.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/row.h"
#include "sql/catalog/terms.h"
#include "sql/ddl/ddl_int.h"
#include "sql/exec/exec_write.h"
#include "sql/types/cast.h"
#include "txn/admin/admin.h"

enum { BORDERS = SQL_TABLETS_MAX - 1, TRIES_MAX = 20 };

/* Values among those that tests write. A type goes by the first row that it can read. */
static const char *const samples[][BORDERS] = {
    {"B", "b", "c", "f", "k", "r", "x"},
    {"2", "3", "5", "10", "30", "100", "1000"},
    {"1990-01-01", "2001-01-01", "2012-01-01", "2020-01-01", "2023-01-01", "2024-02-01",
     "2025-01-01"},
    {"01:00", "04:00", "08:00", "10:30", "12:00", "15:00", "20:00"},
    {"10000000-0000-0000-0000-000000000000", "20000000-0000-0000-0000-000000000000",
     "40000000-0000-0000-0000-000000000000", "60000000-0000-0000-0000-000000000000",
     "80000000-0000-0000-0000-000000000000", "a0000000-0000-0000-0000-000000000000",
     "d0000000-0000-0000-0000-000000000000"},
    {"{2}", "{3}", "{5}", "{10}", "{30}", "{100}", "{1000}"},
};

/* Hidden row ids rise with the time at which a row is written: from the table's creation on. */
static const int row_id_ms[BORDERS] = {120, 150, 200, 300, 500, 1000, 3000};

static struct datum row_id_at(const struct change *c, size_t border)
{
    uint8_t *p = arena_alloc(c->mem, sizeof(uint64_t));

    be64_put(p, (uint64_t)(txn_id_of(c->txn).start + row_id_ms[border] * (tstamp)NS_PER_MS));
    return (struct datum){.type = TYPE_BYTEA, .s = bytes_of(p, sizeof(uint64_t))};
}

/* False: no value of the type is known here. */
static bool sample(const struct change *c, const struct column *column, size_t border,
                   struct datum *out)
{
    if (column->hidden && column->computed_sql == NULL) {
        *out = row_id_at(c, border);
        return true;
    }
    for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++)
        if (datum_input(column->type, bytes_str(samples[i][border]), &c->func_env, c->mem, out,
                        NULL) == ST_OK)
            return true;
    return false;
}

static enum status cut_at(const struct change *c, const struct buf *key, struct err *err)
{
    struct txn_patience how = {.cancel = c->env->cancel,
                               .deadline_mono_ns = c->env->deadline_mono_ns};
    enum status st = ST_RETRY;

    for (int i = 0; st == ST_RETRY && i < TRIES_MAX; i++)
        st = txn_split(c->env->space, buf_bytes(key), true, &how, err);
    return st == ST_REJECT && memcmp(err->sqlstate, SQLSTATE_DUPLICATE_OBJECT, 5) == 0 ? ST_OK : st;
}

static enum status cut_index(const struct change *c, const struct table *t, const struct index *ix,
                             struct err *err)
{
    const struct index_part *first = &ix->parts[0];
    struct buf key = {0};
    struct datum v;
    enum status st;

    row_put_start(&key, t, ix);
    TRY(cut_at(c, &key, err));
    if (index_is_inverted(ix)) {
        for (int64_t i = 1, n = (int64_t)c->env->tablets; i < n; i++) {
            buf_reset(&key);
            row_put_term(&key, t, ix,
                         &(struct term){.code = TERM_HASH_MIN + TERM_HASH_MIN / n * i});
            TRY(cut_at(c, &key, err));
        }
        goto out;
    }
    for (size_t i = 0; i + 1 < c->env->tablets && sample(c, &t->columns[first->column], i, &v);
         i++) {
        buf_reset(&key);
        row_put_start(&key, t, ix);
        v = datum_collated(v, index_collator(ix, 0));
        row_put_part(&key, &v, first->dir);
        TRY(cut_at(c, &key, err));
    }
out:
    buf_fini(&key);
    return st;
}

enum status ddl_cut_new(const struct change *c, const struct table *was, const struct table *t,
                        struct err *err)
{
    enum status st = ST_OK;

    if (c->env->tablets <= 1 || catalog_is_temp(t->id) || c->env->dry_run != NULL)
        return ST_OK;
    for (size_t i = 0; i < t->n_indexes; i++)
        if (t->indexes[i].n_parts > 0 && table_index_by_id(was, t->indexes[i].id) == NULL)
            TRY(cut_index(c, t, &t->indexes[i], err));
out:
    return st;
}
