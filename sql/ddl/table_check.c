#include "sql/ddl/table_check.h"

#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/names.h"

#include <xxhash.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/bind/routine.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/terms.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/index_settings.h"
#include "sql/exec/exec_exclusion.h"
#include "sql/expr/author.h"
#include "sql/reject.h"
#include "sql/types/array.h"
#include "sql/types/datum_same.h"

const char *const table_check_columns[TABLE_CHECK_COLUMNS] = {"index_name", "problem", "entry",
                                                              "row", "detail"};

enum { ROWS_PER_CLOCK = 256 };

/* Of a set of entries, whatever their order. */
struct digest {
    uint64_t n, sum;
    uint64_t copies; /* the sum over the copies of rows, which an entry may lack */
};

struct checker {
    const struct table_check_options *o;
    struct txn *txn;
    const struct table *t;
    struct func_env env;    /* the session's, with the types of this catalog */
    struct func_user owner; /* of the table: its user */
    struct ask ask;
    /* Its rules, with only the generated columns that are compared. */
    struct table_rules repeatable;
    bool *all;             /* every column is wanted */
    struct datum *row;     /* at hand */
    struct arena *mem;     /* of the row at hand */
    struct buf key, value; /* an entry as the row says it should be */
    uint32_t ticks;
};

static enum status go_on(struct checker *c, struct err *err)
{
    if (c->o->cancel != NULL && __atomic_load_n(c->o->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (c->o->deadline_mono_ns != 0 && c->ticks++ % ROWS_PER_CLOCK == 0 &&
        mono_now() > c->o->deadline_mono_ns)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to statement timeout");
    return ST_OK;
}

/* What the row's entry in ix must be, into c->key and c->value. */
static enum status expected_entry(struct checker *c, const struct index *ix,
                                  const struct datum *row, struct err *err)
{
    buf_reset(&c->key);
    buf_reset(&c->value);
    row_value(&c->value, c->t, ix, row);
    return row_key(&c->key, c->t, ix, row, err);
}

/* The row under a key, with what indexes are over. */
static enum status decode_row(struct checker *c, struct bytes key, struct bytes value,
                              struct err *err)
{
    struct rules_env rules = {c->t, &c->ask.rules, &c->env, c->mem};
    enum status st = ST_OK;

    TRY(row_decode(c->t, &c->t->indexes[0], key, value, c->all, c->row, c->mem, err));
    TRY(rules_apply_alone(rules_compute, &rules, ask_source(&c->ask), c->row, err));
out:
    return st;
}

static void digest_add(struct digest *d, struct bytes key, struct bytes value)
{
    struct bytes fields = row_value_fields(value);

    d->n++;
    d->sum += XXH3_64bits_withSeed(fields.ptr, fields.len, XXH3_64bits(key.ptr, key.len));
}

/* Every entry of an index, in order. */
typedef enum status (*visit_fn)(struct checker *c, const struct index *ix, struct bytes key,
                                struct bytes value, void *arg, struct err *err);

static enum status visit(struct checker *c, const struct index *ix, visit_fn fn, void *arg,
                         struct err *err)
{
    struct txn_scan *scan = NULL;
    struct txn_scan_options o = {.lock = TXN_LOCK_NONE, .read_ahead = true};
    struct scanned_index scanned = {c->t, ix};
    struct buf start = {0}, end = {0};
    struct bytes key, value;
    enum status st = ST_OK;

    row_put_range(&start, &end, c->t, ix);
    row_keep_to_index(&o, &scanned);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(c->txn, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        arena_reset(c->mem);
        TRY(go_on(c, err));
        TRY(fn(c, ix, key, value, arg, err));
    }
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* What is said of a fault */

/* "(a, b)=(1, x)" */
static struct datum key_text(struct checker *c, const struct index *ix, const struct datum *row)
{
    struct buf out = {0};
    struct datum text = {.type = TYPE_TEXT};

    buf_put_u8(&out, '(');
    for (size_t i = 0; i < 2 * ix->n_parts; i++) {
        uint16_t column = ix->parts[i % ix->n_parts].column;
        struct bytes s = bytes_str(c->t->columns[column].name);

        if (i == ix->n_parts)
            buf_put(&out, ")=(", 3);
        else if (i > 0)
            buf_put(&out, ", ", 2);
        if (i >= ix->n_parts)
            s = row[column].null ? bytes_str("null") : datum_output(&row[column], &c->env, c->mem);
        buf_put(&out, s.ptr, s.len);
    }
    buf_put_u8(&out, ')');
    text.s = arena_copy(c->mem, buf_bytes(&out));
    buf_fini(&out);
    return text;
}

/* `entry` may be NULL. */
static enum status report_row(struct checker *c, const char *name, const char *problem,
                              const struct datum *entry, const struct datum *row,
                              const char *detail, struct err *err)
{
    struct datum out[TABLE_CHECK_COLUMNS] = {{.type = TYPE_TEXT, .s = bytes_str(name)},
                                             {.type = TYPE_TEXT, .s = bytes_str(problem)},
                                             entry != NULL ? *entry : datum_null(TYPE_TEXT),
                                             row != NULL ? key_text(c, &c->t->indexes[0], row)
                                                         : datum_null(TYPE_TEXT),
                                             {.type = TYPE_TEXT, .s = bytes_str(detail)}};
    enum status st = txn_answer(c->txn, err);

    if (st != ST_OK)
        return st;
    return c->o->row(c->o->arg, out, TABLE_CHECK_COLUMNS)
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                         "the client has disconnected");
}

static enum status report(struct checker *c, const struct index *ix, const char *problem,
                          const struct datum *row, const char *detail, struct err *err)
{
    struct datum entry = row != NULL ? key_text(c, ix, row) : datum_null(TYPE_TEXT);

    return report_row(c, ix->name, problem, &entry, row, detail, err);
}

/* Pass 1 */

static enum status report_broken(void *arg, const struct constraint *k, struct bytes row_key,
                                 struct err *err)
{
    struct checker *c = arg;
    struct datum *row = arena_alloc(c->mem, c->t->n_columns * sizeof *row);
    struct bytes value;
    enum status st = ST_OK;

    TRY(txn_get(c->txn, row_key, TXN_LOCK_NONE, c->mem, &value, NULL, err));
    TRY(row_decode(c->t, &c->t->indexes[0], row_key, value, c->all, row, c->mem, err));
    TRY(report_row(c, k->name, "violated", NULL, row,
                   k->kind == CONSTRAINT_FOREIGN_KEY ? "the row has no parent"
                                                     : "the row violates the constraint",
                   err));
out:
    return st;
}

static bool is_label(const struct enum_def *e, const struct datum *v)
{
    bool found = v->null;

    for (size_t i = 0; !found && i < e->n_labels; i++)
        found = e->labels[i].code == v->i;
    return found;
}

static bool has_only_labels(struct checker *c, const struct enum_def *e, const struct datum *v)
{
    struct array_iter items;
    struct datum item;

    if (v->null || !type_is_array(v->type))
        return is_label(e, v);
    array_open(v, &items);
    while (array_next(&items, c->mem, &item)) {
        if (!is_label(e, &item))
            return false;
    }
    return true;
}

/* A code without a label is written as a number by a dump, which then cannot be restored. */
static enum status check_enums(struct checker *c, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < c->t->n_columns; i++) {
        const struct column *column = &c->t->columns[i];
        const struct enum_def *e = column->hidden ? NULL : enum_find(c->env.enums, column->type);

        if (e != NULL && !has_only_labels(c, e, &c->row[i]))
            st = report_row(c, column->name, "invalid", NULL, c->row,
                            "the column's value is not a label of its enum", err);
    }
    return st;
}

/* A function that is declared immutable may still depend on the settings of each row's writer. */
static void choose_generated(struct checker *c, struct arena *mem)
{
    const struct table_rules *all = &c->ask.rules;
    struct row_value *chosen = arena_alloc(mem, (all->n_generated + 1) * sizeof *chosen);

    c->repeatable = *all;
    c->repeatable.generated = chosen;
    c->repeatable.n_generated = 0;
    for (size_t i = 0; i < all->n_generated; i++) {
        if (!stored_may_depend_on_writer(all->generated[i].value))
            chosen[c->repeatable.n_generated++] = all->generated[i];
    }
}

/* A restore keeps the stored values, although a function or type may have changed since. */
static enum status check_generated(struct checker *c, struct err *err)
{
    const struct rules_env rules = {c->t, &c->repeatable, &c->env, c->mem};
    size_t size = c->t->n_columns * sizeof *c->row;
    struct datum *fresh;
    enum status st;

    if (c->repeatable.n_generated == 0)
        return ST_OK;
    fresh = memcpy(arena_alloc(c->mem, size), c->row, size);
    TRY(rules_apply_alone(rules_generate, &rules, ask_source(&c->ask), fresh, err));
    for (size_t i = 0; i < c->repeatable.n_generated; i++) {
        uint16_t at = c->repeatable.generated[i].column;

        if (!datum_is_same(&c->row[at], &fresh[at]))
            TRY(report_row(c, c->t->columns[at].name, "outdated", NULL, c->row,
                           "the column's expression gives another value today", err));
    }
out:
    return st;
}

static enum status expected_term(struct checker *c, const struct index *ix, const struct term *term,
                                 struct err *err)
{
    buf_reset(&c->key);
    buf_reset(&c->value);
    row_value(&c->value, c->t, ix, c->row);
    return row_term_key(&c->key, c->t, ix, term, c->row, err);
}

static enum status digest_terms(struct checker *c, const struct index *ix, struct digest *d,
                                struct err *err)
{
    struct terms terms = terms_of_row(ix, c->row, c->mem);
    enum status st = ST_OK;

    for (size_t i = 0; i < terms.n; i++) {
        TRY(expected_term(c, ix, &terms.items[i], err));
        digest_add(d, buf_bytes(&c->key), buf_bytes(&c->value));
    }
out:
    return st;
}

/* Adds c->row as the copy in the entry with that key, if it is small enough for one. */
static void digest_copy(struct checker *c, struct bytes key, struct digest *d)
{
    struct digest one = {0};

    buf_reset(&c->value);
    if (row_copy_put(&c->value, c->t, c->row))
        digest_add(&one, key, buf_bytes(&c->value));
    d->copies += one.sum;
}

/* Decodes the copy of a row, which may be older than the table's columns. */
static enum status decode_copy(struct checker *c, struct bytes copy, struct datum *out,
                               struct err *err)
{
    bool *want = memcpy(arena_alloc(c->mem, c->t->n_columns), c->all, c->t->n_columns);
    int row_id = table_row_id(c->t);

    want[row_id] = false;
    out[row_id] = datum_null(c->t->columns[row_id].type);
    return row_decode(c->t, &c->t->indexes[0], bytes_of(NULL, 0), copy, want, out, c->mem, err);
}

static enum status digest_row(struct checker *c, const struct index *pk, struct bytes key,
                              struct bytes value, void *arg, struct err *err)
{
    struct digest *wanted = arg;
    enum status st = ST_OK;

    (void)pk;
    TRY(decode_row(c, key, value, err));
    if (c->o->row != NULL) { /* else only entries are compared */
        TRY(check_enums(c, err));
        TRY(check_generated(c, err));
        TRY(ask_row(&c->ask, c->row, err));
    }
    for (size_t i = 1; i < c->t->n_indexes; i++) {
        if (index_is_stale(&c->t->indexes[i]))
            continue;
        if (index_is_inverted(&c->t->indexes[i]))
            TRY(digest_terms(c, &c->t->indexes[i], &wanted[i], err));
        if (index_is_inverted(&c->t->indexes[i]) || !index_takes(&c->t->indexes[i], c->row))
            continue;
        TRY(expected_entry(c, &c->t->indexes[i], c->row, err));
        digest_add(&wanted[i], buf_bytes(&c->key), buf_bytes(&c->value));
        if (index_copies_rows(c->t, &c->t->indexes[i]))
            digest_copy(c, buf_bytes(&c->key), &wanted[i]);
    }
out:
    return st;
}

static enum status digest_entry(struct checker *c, const struct index *ix, struct bytes key,
                                struct bytes value, void *arg, struct err *err)
{
    struct bytes copy = index_copies_rows(c->t, ix) ? row_copy_of(value) : bytes_of(NULL, 0);
    struct digest *found = arg;

    (void)err;
    digest_add(found, key, value);
    if (copy.len == 0)
        return ST_OK;
    if (decode_copy(c, copy, c->row, NULL) == ST_OK)
        digest_copy(c, key, found);
    else
        found->copies++; /* pass 2 reports it */
    return ST_OK;
}

/* Pass 2: what exactly differs */

static const char *text_of(struct checker *c, const char *before, struct datum text)
{
    return arena_printf(c->mem, "%s%.*s", before, (int)text.s.len, (const char *)text.s.ptr);
}

static bool same_row(const struct checker *c, const struct datum *a, const struct datum *b)
{
    const struct index *pk = &c->t->indexes[0];

    for (size_t i = 0; i < pk->n_parts; i++) {
        if (datum_cmp(&a[pk->parts[i].column], &b[pk->parts[i].column]) != 0)
            return false;
    }
    return true;
}

/* What an entry says of its row: its key columns and the primary key; the rest is NULL. */
static enum status decode_entry(struct checker *c, const struct index *ix, struct bytes key,
                                struct bytes value, struct datum **out, struct err *err)
{
    struct datum *said = arena_alloc(c->mem, c->t->n_columns * sizeof *said);
    bool *want = arena_zalloc(c->mem, c->t->n_columns);

    for (uint16_t i = 0; i < c->t->n_columns; i++) {
        said[i] = datum_null(c->t->columns[i].type);
        want[i] = row_index_covers(c->t, ix, i);
    }
    *out = said;
    return row_decode(c->t, ix, key, value, want, said, c->mem, err);
}

/* *out_named: the row of the entry under c->key, NULL if there is none. */
static enum status entry_at_key(struct checker *c, const struct index *ix, struct datum **out_named,
                                struct err *err)
{
    struct bytes value;
    enum status st = txn_get(c->txn, buf_bytes(&c->key), TXN_LOCK_NONE, c->mem, &value, NULL, err);

    *out_named = NULL;
    if (st == ST_NOTFOUND)
        return ST_OK;
    if (st != ST_OK)
        return st;
    return decode_entry(c, ix, arena_copy(c->mem, buf_bytes(&c->key)), value, out_named, err);
}

static enum status find_missing_term(struct checker *c, const struct index *ix, struct err *err)
{
    struct terms terms = terms_of_row(ix, c->row, c->mem);
    struct datum *named;
    enum status st = ST_OK;

    for (size_t i = 0; i < terms.n; i++) {
        TRY(expected_term(c, ix, &terms.items[i], err));
        TRY(entry_at_key(c, ix, &named, err));
        if (named == NULL)
            return report(c, ix, "missing", c->row, "a term of the row has no entry", err);
    }
out:
    return st;
}

static enum status judge_term(struct checker *c, const struct index *ix, struct bytes key,
                              struct err *err)
{
    struct terms terms = terms_of_row(ix, c->row, c->mem);
    enum status st = ST_OK;

    for (size_t i = 0; i < terms.n; i++) {
        TRY(expected_term(c, ix, &terms.items[i], err));
        if (bytes_eq(buf_bytes(&c->key), key))
            return ST_OK;
    }
    st = report(c, ix, "stale", c->row, "the row does not have the term of an entry", err);
out:
    return st;
}

static enum status find_missing(struct checker *c, const struct index *pk, struct bytes key,
                                struct bytes value, void *arg, struct err *err)
{
    const struct index *ix = arg;
    struct datum *named;
    enum status st = ST_OK;

    TRY(decode_row(c, key, value, err));
    if (!index_takes(ix, c->row))
        return ST_OK;
    if (index_is_inverted(ix))
        return find_missing_term(c, ix, err);
    TRY(expected_entry(c, ix, c->row, err));
    TRY(entry_at_key(c, ix, &named, err));
    if (named == NULL)
        return report(c, ix, "missing", c->row, "the row has no entry", err);
    if (!same_row(c, named, c->row))
        return report(c, ix, "missing", c->row,
                      text_of(c, "the entry is that of the row ", key_text(c, pk, named)), err);
out:
    return st;
}

/* L5: returns whether the entry has a copy that differs from c->row. */
static bool has_stale_copy(struct checker *c, const struct index *ix, struct bytes value)
{
    struct bytes copy = index_copies_rows(c->t, ix) ? row_copy_of(value) : bytes_of(NULL, 0);
    struct datum *copied = arena_alloc(c->mem, c->t->n_columns * sizeof *copied);
    struct buf is = {0}, was = {0};
    bool differs;

    if (copy.len == 0)
        return false;
    if (decode_copy(c, copy, copied, NULL) != ST_OK)
        return true;
    row_value(&is, c->t, &c->t->indexes[0], c->row);
    row_value(&was, c->t, &c->t->indexes[0], copied);
    differs = !bytes_eq(buf_bytes(&is), buf_bytes(&was));
    buf_fini(&is);
    buf_fini(&was);
    return differs;
}

/* The row that an entry names has other values, or there is none. */
static enum status judge_entry(struct checker *c, const struct index *ix, const struct datum *said,
                               struct bytes key, struct bytes value, struct err *err)
{
    const struct index *pk = &c->t->indexes[0];
    struct bytes row;
    struct datum *named;
    enum status st = ST_OK;

    TRY(expected_entry(c, pk, said, err));
    st = txn_get(c->txn, buf_bytes(&c->key), TXN_LOCK_NONE, c->mem, &row, NULL, err);
    if (st == ST_NOTFOUND)
        return report(c, ix, "stale", said, "there is no such row", err);
    if (st != ST_OK)
        return st;
    TRY(decode_row(c, arena_copy(c->mem, buf_bytes(&c->key)), row, err));
    if (!index_takes(ix, c->row))
        return report(c, ix, "stale", said, "the index leaves the row out", err);
    if (index_is_inverted(ix))
        return judge_term(c, ix, key, err);
    TRY(expected_entry(c, ix, c->row, err));
    if (bytes_eq(buf_bytes(&c->key), key)) {
        if (!bytes_eq(row_value_fields(buf_bytes(&c->value)), row_value_fields(value)) ||
            has_stale_copy(c, ix, value))
            st = report(c, ix, "stale", said, "the row has other values", err);
        return st;
    }
    TRY(entry_at_key(c, ix, &named, err));
    st = report(c, ix, named != NULL && same_row(c, named, c->row) ? "doubled" : "stale", said,
                text_of(c, "the row has ", key_text(c, ix, c->row)), err);
out:
    return st;
}

static enum status find_stale(struct checker *c, const struct index *ix, struct bytes key,
                              struct bytes value, void *arg, struct err *err)
{
    struct datum *said;
    struct err why;

    (void)arg;
    err_clear(&why);
    if (decode_entry(c, ix, key, value, &said, &why) != ST_OK)
        return report(c, ix, "damaged", NULL, why.msg, err);
    return judge_entry(c, ix, said, key, value, err);
}

/* Pass 3: exclusion constraints and deferrable keys, whose entries may conflict although each
 * matches its row. Only entries with the same values in the = parts can, and they form a group. */

struct group {
    struct buf first_key;
    struct buf key, value; /* of the last entry that can conflict; empty at first */
};

static bool can_conflict(struct checker *c, const struct index *ix, const struct datum *row)
{
    if (ix->exclusion != NULL)
        return exclusion_can_conflict(ix, row, c->mem);
    for (size_t i = 0; !ix->nulls_same && i < ix->n_parts; i++) {
        if (row[ix->parts[i].column].null)
            return false;
    }
    return true;
}

static bool same_group(const struct index *ix, const struct datum *a, const struct datum *b)
{
    for (size_t i = 0; i < (ix->exclusion != NULL ? ix->exclusion->n_equal : ix->n_parts); i++) {
        const struct datum *u = &a[ix->parts[i].column], *v = &b[ix->parts[i].column];

        if (u->null || v->null ? u->null != v->null : index_part_cmp(ix, i, u, v) != 0)
            return false;
    }
    return true;
}

static enum status report_conflict(struct checker *c, const struct index *ix,
                                   const struct datum *row, const struct datum *other,
                                   struct err *err)
{
    return report(c, ix, "violated", row,
                  text_of(c, "the row conflicts with the row ", key_text(c, c->t->indexes, other)),
                  err);
}

/* Compares a row with the earlier entries of its group, which `o` covers. */
static enum status search_group(struct checker *c, const struct index *ix, const struct datum *row,
                                struct txn_scan_options o, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    TRY(txn_scan_open(c->txn, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        const struct arena_mark mark = arena_mark(c->mem);
        struct datum *other;

        TRY(go_on(c, err));
        TRY(decode_entry(c, ix, key, value, &other, err));
        if (exclusion_rows_conflict(ix, row, other, c->mem)) {
            st = report_conflict(c, ix, row, other, err);
            break;
        }
        arena_cut(c->mem, &mark);
    }
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status find_conflict(struct checker *c, const struct index *ix, struct bytes key,
                                 struct bytes value, void *arg, struct err *err)
{
    struct group *g = arg;
    struct datum *row, *last = NULL;
    enum status st;

    key = arena_copy(c->mem, key); /* a second scan may be opened */
    value = arena_copy(c->mem, value);
    TRY(decode_entry(c, ix, key, value, &row, err));
    if (!can_conflict(c, ix, row))
        return ST_OK;
    if (g->key.len > 0)
        TRY(decode_entry(c, ix, buf_bytes(&g->key), buf_bytes(&g->value), &last, err));
    if (last == NULL || !same_group(ix, row, last))
        buf_assign(&g->first_key, key);
    else if (ix->exclusion == NULL || exclusion_rows_conflict(ix, row, last, c->mem))
        TRY(report_conflict(c, ix, row, last, err));
    else if (!exclusion_is_sorted(ix))
        TRY(search_group(c, ix, row,
                         (struct txn_scan_options){
                             .start = buf_bytes(&g->first_key), .end = key, .lock = TXN_LOCK_NONE},
                         err));
    buf_assign(&g->key, key);
    buf_assign(&g->value, value);
out:
    return st;
}

static enum status check_conflicts(struct checker *c, const struct index *ix, struct err *err)
{
    struct group g = {0};
    enum status st = ST_OK;

    if (ix->state == INDEX_PUBLIC && (ix->exclusion != NULL || ix->deferrable))
        st = visit(c, ix, find_conflict, &g, err);
    buf_fini(&g.first_key);
    buf_fini(&g.key);
    buf_fini(&g.value);
    return st;
}

static enum status check_indexes(struct checker *c, struct err *err)
{
    const struct table *t = c->t;
    struct digest wanted[CATALOG_INDEXES_MAX] = {0}, found;
    enum status st = ST_OK;

    TRY(visit(c, &t->indexes[0], digest_row, wanted, err));
    TRY(ask_end(&c->ask, err));
    for (size_t i = 1; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (index_is_stale(ix)) {
            TRY(report(c, ix, "outdated", NULL,
                       "the index has another version of its collation, and needs REINDEX", err));
            continue;
        }
        found = (struct digest){0};
        TRY(visit(c, ix, digest_entry, &found, err));
        if (found.n == wanted[i].n && found.sum == wanted[i].sum) {
            if (found.copies != wanted[i].copies)
                TRY(visit(c, ix, find_stale, NULL, err));
            TRY(check_conflicts(c, ix, err));
            continue;
        }
        if (ix->state == INDEX_PUBLIC)
            TRY(visit(c, &t->indexes[0], find_missing, (void *)(uintptr_t)ix, err));
        TRY(visit(c, ix, find_stale, NULL, err));
    }
out:
    return st;
}

enum status table_check(const struct table_check_options *opts, const struct search_path *path,
                        const struct qual_name *table, struct err *err)
{
    const struct object *o;
    struct catalog *all = NULL, *catalog = NULL;
    struct arena mem, row_mem;
    struct checker c = {.o = opts, .mem = &row_mem};
    struct ask_options ask = {.env = &c.env,
                              .guests = &opts->guests,
                              .partition_too = true,
                              .broken = report_broken,
                              .arg = &c};
    struct acting acting = {0};
    enum status st = ST_OK;

    arena_init(&mem, 0);
    arena_init(&row_mem, 0);
    TRY(catalog_cache_consistent(opts->cache, opts->space,
                                 &(struct txn_patience){opts->deadline_mono_ns, opts->cancel},
                                 &c.txn, &all, err));
    catalog = opts->known != NULL && opts->known->from == all->from
                  ? catalog_ref(opts->known)
                  : catalog_of_database(all, opts->database);
    o = names_find(catalog, path, table);
    if (o == NULL || o->table == NULL) {
        st = o == NULL ? names_missing(
                             &(struct qual_name){.schema = table->schema, .name = table->name}, err)
                       : reject_not_a_table(o->name, 0, err);
        goto out;
    }
    TRY(partitioned_refuse(o->table, "CHECK TABLE", err));
    c.t = o->table;
    c.owner = roles_owner_of(catalog, c.t, opts->env->user);
    c.owner.stored_author = c.owner.superuser ? ROLES_NO_AUTHOR : 0;
    c.env = *opts->env;
    c.env.enums = &catalog->enums;
    c.env.defers_calls = true; /* a computed call would hide the settings that it reads */
    (void)catalog_use_text_rules(catalog);
    c.env.user = &c.owner;
    acting = acting_begin(&c.env, &c.owner);
    c.row = arena_zalloc(&mem, c.t->n_columns * sizeof *c.row);
    c.all = arena_alloc(&mem, c.t->n_columns);
    memset(c.all, true, c.t->n_columns);
    ask.catalog = catalog;
    ask.txn = c.txn;
    ask.table = c.t;
    TRY(ask_init(&c.ask, &ask, err));
    index_settings_apply(index_settings_of_table(catalog, c.t, "", &mem), c.ask.guest);
    choose_generated(&c, &mem);
    TRY(check_indexes(&c, err));
    TRY(txn_answer(c.txn, err));
out:
    acting_end(acting);
    ask_fini(&c.ask);
    txn_free(c.txn);
    catalog_unref(catalog);
    catalog_unref(all);
    buf_fini(&c.key);
    buf_fini(&c.value);
    arena_fini(&row_mem);
    arena_fini(&mem);
    return st;
}

enum status table_check_entries(const struct table_check_options *opts, struct txn *t,
                                const struct table *table, uint32_t lender, uint64_t *io_indexes,
                                struct err *err)
{
    struct digest wanted[CATALOG_INDEXES_MAX] = {0};
    struct arena mem, row_mem;
    struct checker c = {.o = opts, .t = table, .env = *opts->env, .mem = &row_mem};
    const struct bind_options bind = {.catalog = opts->known, .env = &c.env, .mem = &mem};
    const struct guest_request request = {opts->known,    table,  t,
                                          TXN_READ_WRITE, &c.env, {0, opts->cancel}};
    struct table_rules *rules = &c.ask.rules;
    enum status st;

    arena_init(&mem, 0);
    arena_init(&row_mem, 0);
    c.owner = roles_owner_of(opts->known, table, NULL);
    c.owner.lender = lender;
    c.env.user = &c.owner;
    c.ask.o = (struct ask_options){.catalog = opts->known, .txn = t, .lock = TXN_LOCK_SHARED};
    c.row = arena_zalloc(&mem, table->n_columns * sizeof *c.row);
    c.all = memset(arena_alloc(&mem, table->n_columns), true, table->n_columns);
    st = bind_computed(&bind, table, 0, &rules->computed, &rules->n_computed, err);
    if (st != ST_OK || rules_run_statements(rules)) {
        TRY(guest_open(&opts->guests, &request, &c.ask.guest, err));
        guest_serve(c.ask.guest, &c.env);
        index_settings_apply(index_settings_of_table(opts->known, table, "", &mem), c.ask.guest);
        TRY(bind_computed(&bind, table, 0, &rules->computed, &rules->n_computed, err));
    }
    TRY(txn_begin(opts->space, &(struct txn_options){.mode = TXN_READ_ONLY, .cancel = opts->cancel},
                  &c.txn, err));
    TRY(visit(&c, &table->indexes[0], digest_row, wanted, err));
    for (size_t i = 1; i < table->n_indexes; i++) {
        struct digest found = {0};

        if ((*io_indexes >> i & 1) != 0)
            TRY(visit(&c, &table->indexes[i], digest_entry, &found, err));
        if (found.n == wanted[i].n && found.sum == wanted[i].sum)
            *io_indexes &= ~(UINT64_C(1) << i);
    }
out:
    guest_close(c.ask.guest);
    txn_free(c.txn);
    buf_fini(&c.key);
    buf_fini(&c.value);
    arena_fini(&row_mem);
    arena_fini(&mem);
    return st;
}
