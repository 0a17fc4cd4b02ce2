#include "sql/recovery/restore/digest.h"

#include <inttypes.h>

#include "sql/bind/bind.h"
#include "sql/catalog/marks.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/terms.h"
#include "sql/exec/exec_rules.h"
#include "storage/mvcc/mvcc_export.h"
#include "txn/admin/shown.h"

struct digester {
    const struct restore_comparison *c;
    const struct table *t; /* the restored one */
    struct arena mem, row_mem;
    bool *copied;  /* for each column: its values come from the source. The others count as NULL. */
    bool computes; /* the expressions and conditions of its indexes are evaluated, by `rules` */
    struct table_rules rules;
    struct func_user owner;
    struct func_env env;
    struct datum *row;
    struct buf key, value;
    struct mvcc_digest expected[CATALOG_INDEXES_MAX];
};

/* Of the types and functions that users define, only enums are sure to run none of their code. */
static bool may_run_user_code(const struct catalog *c, const char *sql)
{
    struct mark m;

    while (mark_next(&sql, &m)) {
        const struct object *o = catalog_object_by_id(c, m.id);

        if (o == NULL || o->kind != OBJECT_ENUM)
            return true;
    }
    return false;
}

static void choose_columns(struct digester *d, const struct row_mapping *m)
{
    const struct mapping_options *o = &d->c->tables;
    bool replaces = d->c->replacing != NULL;
    /* Under other text rules, the load computes generated columns again. A replacement always does,
     * and assigns new row ids. */
    bool copies_all =
        !replaces && catalog_text_rules(o->from_catalog) == catalog_text_rules(o->to_catalog);

    d->copied = arena_alloc(&d->mem, d->t->n_columns * sizeof *d->copied);
    d->row = arena_alloc(&d->mem, d->t->n_columns * sizeof *d->row);
    d->computes = copies_all && table_has_computed(d->t);
    for (size_t i = 0; i < d->t->n_columns; i++) {
        const struct column *c = &d->t->columns[i];

        d->copied[i] = m->sources[i] >= 0 && (copies_all || c->generated_sql == NULL) &&
                       !(replaces && c->hidden);
        if (c->computed_sql != NULL ? may_run_user_code(o->to_catalog, c->computed_sql)
                                    : !d->copied[i])
            d->computes = false;
    }
}

/* The environment is that of the load. */
static enum status bind_indexes(struct digester *d, struct err *err)
{
    const struct catalog *c = d->c->tables.to_catalog;
    const struct bind_options opts = {.catalog = c, .env = &d->env, .mem = &d->mem};

    d->owner = roles_owner_of(c, d->t, NULL);
    d->owner.lender = restore_lender(d->c->tables.request);
    d->env = (struct func_env){.enums = &c->enums, .user = &d->owner, .cancel = d->c->stop};
    func_env_set_time(&d->env, txn_now(d->c->space));
    return bind_computed(&opts, d->t, 0, &d->rules.computed, &d->rules.n_computed, err);
}

static bool has_copied_columns(const struct digester *d, const struct index *ix)
{
    for (size_t i = 0; i < ix->n_parts + ix->n_included; i++) {
        if (!d->copied[index_column(ix, i)])
            return false;
    }
    return !ix->partial;
}

static bool is_compared(const struct digester *d, const struct index *ix)
{
    if (ix == d->t->indexes)
        return true;
    return ix->state == INDEX_PUBLIC &&
           (d->computes || (has_copied_columns(d, d->t->indexes) && has_copied_columns(d, ix)));
}

/* A value begins with the version of its table, which is no part of the data. */
static void add_entry(struct mvcc_digest *sum, struct bytes key, struct bytes value)
{
    mvcc_digest_add_row(sum, key, 0, row_value_fields(value));
}

/* Adds the entries that the index has for d->row. */
static enum status add_row(struct digester *d, const struct index *ix, struct mvcc_digest *sum,
                           struct err *err)
{
    bool inverted = index_is_inverted(ix);
    const struct terms terms =
        inverted ? terms_of_row(ix, d->row, &d->row_mem) : (struct terms){.n = 1};
    enum status st = ST_OK;

    buf_reset(&d->value);
    row_value(&d->value, d->t, ix, d->row);
    for (size_t i = 0; i < terms.n; i++) {
        buf_reset(&d->key);
        TRY(inverted ? row_term_key(&d->key, d->t, ix, &terms.items[i], d->row, err)
                     : row_key(&d->key, d->t, ix, d->row, err));
        add_entry(sum, buf_bytes(&d->key), buf_bytes(&d->value));
    }
out:
    return st;
}

static void clear_other_columns(struct digester *d)
{
    for (size_t i = 0; i < d->t->n_columns; i++) {
        if (!d->copied[i])
            datum_set_null(&d->row[i], d->t->columns[i].type);
    }
}

static enum status digest_source(struct digester *d, struct row_mapping *m, struct err *err)
{
    const struct rules_env rules = {d->t, &d->rules, &d->env, &d->row_mem};
    struct bytes key, value;
    enum status st;

    TRY(restore_rows_seek(d->c->source, m->from, (struct bytes){0}, err));
    while ((st = restore_rows_next(d->c->source, m->from, &key, &value, err)) == ST_OK) {
        arena_reset(&d->row_mem);
        TRY(row_mapping_decode(m, key, value, &d->row_mem, err));
        for (size_t i = 0; i < d->t->n_columns; i++)
            TRY(row_mapping_value(m, i, &d->row_mem, &d->row[i], err));
        clear_other_columns(d);
        if (d->computes)
            TRY(rules_compute(&rules, d->row, err));
        for (size_t i = 0; i < d->t->n_indexes; i++) {
            if (is_compared(d, &d->t->indexes[i]) && index_takes(&d->t->indexes[i], d->row))
                TRY(add_row(d, &d->t->indexes[i], &d->expected[i], err));
        }
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

static enum status add_stored_row(struct digester *d, struct bytes key, struct bytes value,
                                  struct mvcc_digest *sum, struct err *err)
{
    enum status st;

    arena_reset(&d->row_mem);
    TRY(row_decode(d->t, d->t->indexes, key, value, d->copied, d->row, &d->row_mem, err));
    clear_other_columns(d);
    TRY(add_row(d, d->t->indexes, sum, err));
out:
    return st;
}

static enum status digest_stored(struct digester *d, const struct index *ix,
                                 struct mvcc_digest *sum, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = d->c->stop};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct txn *own = NULL;
    struct bytes key, value;
    enum status st;

    row_put_range(&start, &end, d->t, ix);
    if (d->c->replacing == NULL) {
        TRY(txn_begin(d->c->space, &opts, &own, err));
        txn_in_background(own);
    }
    TRY(txn_scan_open(
        own != NULL ? own : d->c->replacing,
        &(struct txn_scan_options){.start = buf_bytes(&start),
                                   .end = buf_bytes(&end),
                                   .lock = own != NULL ? TXN_LOCK_NONE : TXN_LOCK_SHARED,
                                   .read_ahead = own != NULL},
        &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        if (row_is_mixed(d->t, ix) && !row_is_in_index(d->t, ix, key))
            continue;
        if (ix != d->t->indexes)
            add_entry(sum, key, value);
        else
            TRY(add_stored_row(d, key, value, sum, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    txn_free(own);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Deletes in a table in use cascade to the staged tables that are interleaved in it. */
static bool may_lose_rows(const struct restore_spec *r, const struct table *from)
{
    return r->kind == RESTORE_TABLES && !r->drop_foreign_keys && from->n_levels > 0 &&
           !restore_spec_has(r, from->levels[0].table);
}

/* The error shows no values, since they may have a residency. */
static enum status compare_index(struct digester *d, size_t i, struct err *err)
{
    const struct table *from = d->c->tables.from;
    const struct mvcc_digest *expected = &d->expected[i];
    struct mvcc_digest found = {0};
    enum status st = digest_stored(d, &d->t->indexes[i], &found, err);

    if (st != ST_OK ||
        (found.n_rows == expected->n_rows && found.lo == expected->lo && found.hi == expected->hi))
        return st;
    if (found.n_rows < expected->n_rows && may_lose_rows(d->c->tables.request, from))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "restored %s \"%s\" differs from its source", i == 0 ? "table" : "index",
                  i == 0 ? from->name : d->t->indexes[i].name);
    (void)err_detail(err, "It has %" PRIu64 " %s%s, and should have %" PRIu64 ".", found.n_rows,
                     i == 0 ? "rows" : "entries",
                     found.n_rows == expected->n_rows ? " with another digest" : "",
                     expected->n_rows);
    return err_hint(err, "Nothing was published. Run the restore again, and report it if it fails "
                         "again.");
}

enum status restore_compare_digests(const struct restore_comparison *c, struct err *err)
{
    struct digester d = {.c = c, .t = c->tables.to};
    struct row_mapping mapping;
    enum status st;

    arena_init(&d.mem, 0);
    arena_init(&d.row_mem, 0);
    (void)catalog_use_text_rules(c->tables.to_catalog); /* as in the load */
    row_mapping_init(&mapping, &c->tables, &d.mem);
    choose_columns(&d, &mapping);
    if (d.computes)
        TRY(bind_indexes(&d, err));
    TRY(digest_source(&d, &mapping, err));
    for (size_t i = 0; i < d.t->n_indexes; i++) {
        if (is_compared(&d, &d.t->indexes[i]))
            TRY(compare_index(&d, i, err));
    }
out:
    buf_fini(&d.key);
    buf_fini(&d.value);
    arena_fini(&d.row_mem);
    arena_fini(&d.mem);
    return st;
}
