/* A restored table gets the policies of then, which must not take its rows out of a residency that
 * they were given later. Rows that go into an existing table get its policies instead. */
#include "base/text.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/left.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/successors.h"

struct residency_check {
    const struct restore_check *c;
    struct catalog *all; /* of today, with every database */
    struct txn *txn;     /* reads the notes of dropped tables */
    bool has_notes;
    struct catalog *before_drop; /* the last one that was needed; NULL if it is no longer kept */
    tstamp before_drop_ts;
};

static bool same_policies(const struct catalog *a, const struct table *of_a,
                          const struct catalog *b, const struct table *of_b)
{
    const struct placed_rows *rows_a = place_rows(a, of_a), *rows_b = place_rows(b, of_b);
    size_t n = rows_a == NULL ? 0 : rows_a->n;
    struct place whose;
    bool same = same_text(place_policy(a, &(struct place){.table = of_a}, &whose),
                          place_policy(b, &(struct place){.table = of_b}, &whose)) &&
                n == (rows_b == NULL ? 0 : rows_b->n);

    for (size_t i = 0; same && i < n; i++)
        same = bytes_eq(rows_a->values[i].value, rows_b->values[i].value) &&
               same_text(rows_a->values[i].policy, rows_b->values[i].policy);
    return same;
}

/* `t` is what became of `then` in the catalog `later`. The cluster's policy covers any table. */
static bool could_leave(const struct residency_check *r, const struct table *then,
                        const struct catalog *later, const struct table *t)
{
    struct place whose;

    if (t == NULL || !place_has_residency(later, t))
        return false;
    (void)place_policy(later, &(struct place){.table = t}, &whose);
    return (!place_is_top(&whose) || place_rows(later, t) != NULL) &&
           !same_policies(later, t, r->c->then->catalog, then);
}

static enum status refuse_copy(const struct table *now, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "table \"%s\" has a residency, and had another placement at the source",
                  now->name);
    (void)err_detail(err, "The restored copy could leave today's residency.");
    return err_hint(err, "Use WITH (replace), which keeps today's placement, or WITH (placement "
                         "= 'drop') for a copy without any.");
}

/* A dropped table that had a residency leaves a note, which lasts as long as its rows. Loads
 * r->before_drop, or returns ST_NOTFOUND if there is no note, or the source is as new. */
static enum status load_before_drop(struct residency_check *r, const struct table *then,
                                    struct err *err)
{
    struct buf start = {0};
    tstamp dropped;
    enum status st;

    row_put_table(&start, then->id);
    TRY(r->has_notes ? left_since(r->txn, buf_bytes(&start), r->c->then->mem, &dropped, err)
                     : ST_NOTFOUND);
    TRY(dropped - 1 > r->c->request->ts ? ST_OK : ST_NOTFOUND);
    if (r->before_drop_ts != dropped - 1)
        st = restore_load_catalog(r->c->space, dropped - 1, r->c->how, &r->before_drop, err);
    if (st != ST_OK && !restore_is_too_old(st, err))
        goto out;
    r->before_drop_ts = dropped - 1;
    st = ST_OK;
out:
    buf_fini(&start);
    return st;
}

static enum status check_dropped(struct residency_check *r, const struct table *then,
                                 struct err *err)
{
    enum status st;

    TRY(load_before_drop(r, then, err));
    if (r->before_drop != NULL
            ? !could_leave(r, then, r->before_drop, catalog_table_by_id(r->before_drop, then->id))
            : place_has_residency(r->c->then->catalog, then))
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "table \"%s\" had a residency when it was dropped, and another placement at the "
                  "source",
                  then->name);
    st = err_hint(err, "Restore it without a time and then WITH (replace), or add WITH (placement "
                       "= 'drop') to restore it without any placement.");
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static bool parse_policy(const struct catalog *c, const struct table *t, struct policy *out)
{
    struct place whose;
    const char *text = place_policy(c, &(struct place){.table = t}, &whose);

    return text != NULL && place_rows(c, t) == NULL &&
           policy_parse(bytes_str(text), out, NULL) == ST_OK && out->residency.n > 0;
}

/* Does the column by which `host` places rows get the values of the one by which `t` did? Those of
 * a table that was created anew are matched by their names at the source. */
static bool places_by_same_column(const struct table *at_source, const struct table *t,
                                  const struct table *host)
{
    const struct column *was =
        table_find_column(at_source, t->columns[t->indexes[0].parts[0].column].id);
    const struct column *is = &host->columns[host->indexes[0].parts[0].column];

    return was != NULL && same_text(was->name, is->name) &&
           same_text(was->generated_sql, is->generated_sql);
}

static bool stays_inside(const struct restore_check *c, const struct table *at_source,
                         const struct catalog *last, const struct table *host)
{
    const struct table *t = catalog_table_by_id(last, at_source->id);
    struct policy own, of_host;

    if (!place_has_residency(last, t))
        return true;
    if (same_policies(last, t, c->now, host))
        return place_rows(last, t) == NULL || places_by_same_column(at_source, t, host);
    return parse_policy(last, t, &own) && parse_policy(c->now, host, &of_host) &&
           policy_list_within(&of_host.residency, &own.residency);
}

/* The rows of `t` go among the keys of today's `host`. If that is not the table in whose keys they
 * were, it must keep them inside the last residency that this one is known to have had. */
static enum status check_host(struct residency_check *r, const struct table *t,
                              const struct table *host, struct err *err)
{
    const struct restore_check *c = r->c;
    const struct catalog *last = c->then->catalog;
    const struct table *root = place_root(last, t);
    enum status st = ST_NOTFOUND;

    host = place_root(c->now, host);
    if (c->request->same_cluster) {
        if (restore_origin(c->now, host->id) == restore_origin(last, root->id))
            return ST_OK;
        if (catalog_table_by_id(r->all, root->id) != NULL)
            last = r->all;
        else
            st = load_before_drop(r, root, err);
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    if (st == ST_OK && r->before_drop != NULL &&
        catalog_table_by_id(r->before_drop, root->id) != NULL)
        last = r->before_drop;
    if (stays_inside(c, root, last, host))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the rows of table \"%s\" could leave their residency", t->name);
    (void)err_detail(err, "They would get the placement of today's table \"%s\".", host->name);
    return err_hint(err, "Give that table the residency first, or restore a copy with AS.");
}

/* Returns the existing table in which the restored one will be interleaved, or NULL. */
static const struct table *outside_parent(const struct restore_check *c, const struct table *t)
{
    if (c->request->inert || c->request->drop_foreign_keys)
        return NULL;
    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        const struct object *parent =
            k->foreign != NULL && k->foreign->interleaved
                ? catalog_object_by_id(c->then->catalog, k->foreign->parent)
                : NULL;

        if (parent == NULL || restore_includes(c->request, c->then->catalog, parent) ||
            restore_skips(c->request, parent->id))
            continue;
        parent = check_counterpart(c, parent);
        return parent != NULL ? parent->table : NULL;
    }
    return NULL;
}

static enum status check_table(struct residency_check *r, const struct object *o, struct err *err)
{
    const struct catalog *then = r->c->then->catalog;
    const struct table *now = catalog_table_by_id(r->all, o->id);
    const struct table *host = outside_parent(r->c, o->table);
    const struct object *successor;
    enum status st = host != NULL ? check_host(r, o->table, host, err) : ST_OK;
    size_t at = 0;

    if (st != ST_OK || !r->c->request->same_cluster)
        return st;
    if (now != NULL)
        return could_leave(r, o->table, r->all, now) ? refuse_copy(now, err) : ST_OK;
    /* The tables of a restored database have no successors in the session's own. */
    while (r->c->request->kind == RESTORE_TABLES &&
           (successor = restore_next_successor(then, o, r->c->now, &at)) != NULL) {
        if (restore_origin(r->c->now, successor->id) == restore_origin(then, o->id) &&
            !place_has_residency(then, o->table) &&
            could_leave(r, o->table, r->c->now, successor->table))
            return refuse_copy(successor->table, err);
    }
    return check_dropped(r, o->table, err);
}

static void found_note(void *has_notes, const struct wanted_range *part)
{
    (void)part;
    *(bool *)has_notes = true;
}

enum status check_residencies(const struct restore_check *c, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct txn_options opts = {.mode = TXN_READ_ONLY,
                                     .deadline_mono_ns = c->how->deadline_mono_ns,
                                     .cancel = c->how->cancel};
    const bool replaces = c->request->kind == RESTORE_REPLACE;
    struct residency_check r = {.c = c};
    enum status st;

    if (c->request->drop_placement)
        return ST_OK;
    r.all = catalog_of_database((struct catalog *)(uintptr_t)c->now, 0);
    TRY(txn_begin(c->space, &opts, &r.txn, err));
    TRY(left_each(r.txn, c->then->mem, found_note, &r.has_notes, err));
    for (size_t i = 0; replaces && i < c->request->n_tables; i++) {
        const struct restore_table *t = &c->request->tables[i];

        TRY(check_host(&r, catalog_table_by_id(then, t->source),
                       catalog_table_by_id(c->now, t->current), err));
    }
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (!replaces && o->table != NULL && restore_includes(c->request, then, o))
            TRY(check_table(&r, o, err));
    }
out:
    txn_free(r.txn);
    catalog_unref(r.before_drop);
    catalog_unref(r.all);
    return st;
}
