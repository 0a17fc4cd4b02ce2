#include "sql/ddl/ddl_index_layout.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_pending.h"
#include "sql/ddl/ddl_reindex.h"
#include "sql/ddl/ddl_spread.h"
#include "sql/parse/index_options.h"
#include "sql/reject.h"

enum wish { WISH_NONE, WISH_ON, WISH_OFF };

static enum wish wish_of(const struct change *c, const struct index *ix)
{
    for (size_t i = 0; ix->declared != NULL && i < ix->declared->n; i++) {
        const struct declared_option *o = &ix->declared->items[i];
        struct datum on;

        if (strcmp(o->name, OPTION_INTERLEAVE) == 0 &&
            datum_from_text(TYPE_BOOL, bytes_str(o->value), c->mem, &on, NULL) == ST_OK)
            return on.b ? WISH_ON : WISH_OFF;
    }
    return WISH_NONE;
}

/* An exclusion constraint locks and scans its index as a whole. */
static bool has_suitable_kind(const struct index *ix)
{
    return !ix->primary && !index_is_inverted(ix) && ix->exclusion == NULL;
}

/* Returns the number of ancestors with whose keys the index begins. */
static size_t possible_levels(const struct table *t, const struct index *ix)
{
    const struct index *pk = &t->indexes[0];
    size_t n_parts = 0, n = 0;

    if (t->n_levels == 0 || !has_suitable_kind(ix))
        return 0;
    while (n_parts < ix->n_parts && n_parts < pk->n_parts &&
           ix->parts[n_parts].column == pk->parts[n_parts].column &&
           ix->parts[n_parts].dir == pk->parts[n_parts].dir && index_collator(ix, n_parts) == 0)
        n_parts++;
    while (n < t->n_levels && t->levels[n].n_parts <= n_parts)
        n++;
    return n;
}

static enum status require_version(const struct change *c, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);

    return cluster_require(c->env->space, FEATURE_INTERLEAVED_INDEXES, &how, err);
}

static enum status choose_default(const struct change *c, const struct table *t, struct index *io,
                                  struct err *err)
{
    const size_t n = wish_of(c, io) == WISH_OFF ? 0 : possible_levels(t, io);
    struct err why;
    const enum status st = n > 0 ? require_version(c, &why) : ST_OK;

    io->n_levels = st == ST_OK ? n : 0;
    if (st == ST_OK ||
        (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0))
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

enum status ddl_lay_out_indexes(struct building *b, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 1; i < b->t->n_indexes; i++) {
        if ((b->placed_indexes >> i & 1) == 0)
            TRY(choose_default(b->c, b->t, &b->indexes[i], err));
    }
out:
    return st;
}

static enum status check_possible(const struct table *t, const struct index *ix, int pos,
                                  struct err *err)
{
    if (!has_suitable_kind(ix))
        return reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "only ordered secondary indexes without exclusions can be interleaved");
    if (t->n_levels == 0)
        return reject_at(err, pos, SQLSTATE_INVALID_OBJECT_DEFINITION,
                         "cannot interleave an index of table \"%s\", which is not interleaved",
                         t->name);
    if (possible_levels(t, ix) == 0)
        return reject_at(err, pos, SQLSTATE_INVALID_OBJECT_DEFINITION,
                         "an interleaved index must begin with the parent's key columns, in "
                         "ascending order");
    return ST_OK;
}

static enum status choose_named(const struct change *c, const struct qual_name *name,
                                const struct table *t, struct index *io, struct err *err)
{
    const struct object *parent = ddl_find(c, name);
    size_t level = 0;
    enum status st;

    TRY(ddl_check_schema(c->catalog, name, err));
    if (parent == NULL)
        return reject_at(err, name->pos, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                         name->name);
    TRY(check_possible(t, io, name->pos, err));
    while (level < t->n_levels && t->levels[level].table != parent->id)
        level++;
    io->n_levels = possible_levels(t, io);
    if (level >= io->n_levels)
        return reject_at(
            err, name->pos, SQLSTATE_INVALID_OBJECT_DEFINITION,
            level == t->n_levels
                ? "table \"%s\" is not interleaved in table \"%s\""
                : "the index of table \"%s\" does not begin with the key of table \"%s\"",
            t->name, parent->name);
    if (level + 1 < io->n_levels) {
        (void)reject_at(
            err, name->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "an index can be interleaved only in the nearest table whose key it begins with");
        return err_hint(err, "Interleave it in table \"%s\".",
                        catalog_table_by_id(c->catalog, t->levels[io->n_levels - 1].table)->name);
    }
    if (wish_of(c, io) == WISH_OFF)
        return reject_at(err, name->pos, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
    TRY(require_version(c, err));
out:
    return st;
}

/* Entries in a range of their own are bulk-loaded, but interleaved ones count against the limit on
 * a transaction's writes. So the default must not put those of a large table into one. */
static enum status fills_large_table_at_once(const struct change *c, const struct table *t,
                                             const struct index *ix, bool *out, struct err *err)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};

    *out = false;
    if (!ddl_rows_may_refuse(t, ix) || ddl_rows_are_own(c, t) ||
        (c->env->txn == NULL && !stored_differs_in_zone(&opts, t, ix)))
        return ST_OK;
    return ddl_has_rows(c->env, t, DDL_LARGE_TABLE_ROWS, out, err);
}

enum status ddl_lay_out_index(struct change *c, const struct create_index_stmt *s,
                              const struct table *t, struct index *io, struct err *err)
{
    bool is_too_large = false;
    enum status st;

    if (s->interleave.name != NULL)
        return choose_named(c, &s->interleave, t, io, err);
    TRY(choose_default(c, t, io, err));
    if (io->n_levels > 0 && wish_of(c, io) == WISH_NONE)
        TRY(fills_large_table_at_once(c, t, io, &is_too_large, err));
    if (is_too_large) {
        io->n_levels = 0;
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "index \"%s\" is not interleaved, because one transaction has to build it",
                   io->name);
    }
out:
    return st;
}

enum status ddl_check_unplaced(const struct change *c, const struct table *t,
                               const struct index *ix, struct err *err)
{
    if (place_own(c->catalog, &(struct place){.table = t, .index = ix}) == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "index \"%s\" has a placement policy and cannot be interleaved", ix->name);
    return err_hint(err, "Use ALTER INDEX ... RESET PLACEMENT first.");
}

static enum status refuse_unfinished(const struct change *c, const struct table *t,
                                     const struct index *ix, struct err *err)
{
    ddl_note_busy(c->env, t->id);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "index \"%s\" of table \"%s\" is being built", ix->name, t->name);
    return err_hint(err, "Try again when its job has ended. Use SHOW JOBS to follow it.");
}

enum status ddl_follow_layout_option(struct change *c, const struct table *t,
                                     const struct index *ix, struct err *err)
{
    const enum wish wish = wish_of(c, ix);
    struct index_move_order move = {.n_levels = wish == WISH_ON ? possible_levels(t, ix) : 0};
    enum status st = ST_OK;

    if (wish == WISH_NONE) {
        /* The version that could record a wish is not in force. */
        return require_version(c, err);
    }
    if (wish == WISH_ON) {
        TRY(check_possible(t, ix, 0, err));
        TRY(ddl_check_unplaced(c, t, ix, err));
    }
    if (move.n_levels == ix->n_levels)
        return ST_OK;
    if (ix->state != INDEX_PUBLIC)
        return refuse_unfinished(c, t, ix, err);
    TRY(ddl_move_index(c, t, ix, move, err));
out:
    return st;
}

enum status ddl_separate_index(struct change *c, const struct table *t, const struct index *ix,
                               struct err *err)
{
    struct table *copy;
    enum status st;

    if (ix->state == INDEX_PUBLIC)
        return ddl_move_index(c, t, ix, (struct index_move_order){.at_once = c->env->txn != NULL},
                              err);
    if (c->env->txn == NULL || !pending_builds_has_new(c->env->pending_builds, t->id, ix->id))
        return refuse_unfinished(c, t, ix, err);
    /* Its backfill begins at COMMIT, so only this transaction can have written entries. */
    TRY(ddl_clear_rows(c, t, ix, err));
    copy = table_copy(c, t, 0);
    ((struct index *)(uintptr_t)&copy->indexes[ix - t->indexes])->n_levels = 0; /* our own copy */
    TRY(put_table(c, copy, err));
out:
    return st;
}
