/* CREATE TABLE (LIKE other INCLUDING ...): parts of another table's descriptor, under ids of the new one's own. */
#include "base/check.h"
#include "sql/bind/declared.h"
#include "sql/bind/refs.h"
#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/temp_guard.h"
#include "sql/catalog/temp_pins.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_exclusion.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"

static enum status find_model(const struct change *c, const struct table_like *like,
                              const struct object **out, struct err *err)
{
    const struct object *o =
        names_find(c->catalog, temp_guard_lift(c->env->env->path), &like->table);
    enum status st = ST_OK;

    TRY(ddl_check_schema(c->catalog, &like->table, err));
    if (o == NULL) {
        st = names_missing(&like->table, err);
    } else if (o->table == NULL && o->view == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "relation \"%s\" is invalid in LIKE clause", o->name);
        (void)err_detail(err, "This operation is not supported for %ss.",
                         object_kind_name(o->kind));
        st = ST_REJECT;
    }
    *out = o;
out:
    return st != ST_OK && err != NULL ? err_position(err, like->table.pos) : st;
}

enum status ddl_count_like(const struct change *c, const struct create_table_stmt *s,
                           size_t *out_columns, size_t *out_constraints, struct err *err)
{
    const struct object *o;
    enum status st = ST_OK;

    *out_columns = *out_constraints = 0;
    for (size_t i = 0; i < s->n_likes; i++) {
        TRY(find_model(c, &s->likes[i], &o, err));
        *out_columns += o->table != NULL ? o->table->n_columns : o->view->n_columns;
        *out_constraints += o->table != NULL ? o->table->n_constraints : 0;
    }
out:
    return st;
}

enum status ddl_like_columns(struct building *b, const struct table_like *like, struct err *err)
{
    const struct bind_options opts = {
        .catalog = b->c->catalog, .env = b->c->env->env, .mem = b->c->mem};
    const struct object *o;
    const struct column *from;
    size_t n;
    enum status st = ST_OK;

    TRY(find_model(b->c, like, &o, err));
    from = o->table != NULL ? o->table->columns : view_declared_columns(&opts, o);
    n = o->table != NULL ? o->table->n_columns : o->view->n_columns;
    for (size_t i = 0; i < n; i++) {
        struct column *c = &b->columns[b->t->n_columns];

        if (from[i].hidden)
            continue;
        if (table_column(b->t, from[i].name) >= 0)
            return reject_repeated_column(from[i].name, 0, err);
        *c = (struct column){.id = b->t->next_column_id++,
                             .name = from[i].name,
                             .type = from[i].type,
                             .typmod = from[i].typmod,
                             .domain = from[i].domain,
                             .domain_items = from[i].domain_items,
                             .collation = from[i].collation,
                             .not_null = from[i].not_null};
        if ((like->parts & LIKE_DEFAULTS) != 0 && from[i].identity == IDENTITY_NONE)
            c->default_sql = from[i].default_sql;
        if ((like->parts & LIKE_GENERATED) != 0)
            c->generated_sql = from[i].generated_sql;
        b->t->n_columns++;
    }
out:
    return st;
}

static struct sequence_option number(struct arena *mem, enum sequence_option_kind kind, int64_t v)
{
    struct expr *e = arena_zalloc(mem, sizeof *e);

    e->konst.value = (struct datum){.type = TYPE_INT8, .i = v};
    return (struct sequence_option){.kind = kind, .value = e};
}

/* A sequence of its own, with the options of the other. */
static enum status copy_identity(struct building *b, const struct object *model,
                                 const struct column *from, struct err *err)
{
    struct column *c = &b->columns[table_column(b->t, from->name)];
    const struct object *o = catalog_sequence_of(b->c->catalog, model->id, from->id);
    struct sequence_option items[7];
    struct sequence_options options = {items, 0};

    if (from->identity == IDENTITY_NONE || o == NULL)
        return ST_OK;
    items[options.n++] = number(b->c->mem, SEQUENCE_INCREMENT, o->sequence->increment);
    items[options.n++] = number(b->c->mem, SEQUENCE_MIN, o->sequence->min);
    items[options.n++] = number(b->c->mem, SEQUENCE_MAX, o->sequence->max);
    items[options.n++] = number(b->c->mem, SEQUENCE_START, o->sequence->start);
    if (o->sequence->cache > 1)
        items[options.n++] = number(b->c->mem, SEQUENCE_CACHE, o->sequence->cache);
    items[options.n++] = (struct sequence_option){.kind = SEQUENCE_CYCLE, .on = o->sequence->cycle};
    if (o->sequence->reversed)
        items[options.n++] = (struct sequence_option){.kind = SEQUENCE_REVERSED, .on = true};
    c->identity = from->identity;
    return ddl_own_sequence(b->c, b->t, c, &options, err);
}

/* Where the other table's column stands here. A hidden one, which an index is over, is made. */
static uint16_t place_of(struct building *b, const struct table *from, uint16_t column)
{
    const struct column *was = &from->columns[column];
    struct column *c;

    if (!was->hidden)
        return (uint16_t)table_column(b->t, was->name);
    for (size_t i = 0; i < b->t->n_columns; i++) {
        if (b->columns[i].computed_sql != NULL &&
            strcmp(b->columns[i].computed_sql, was->computed_sql) == 0)
            return (uint16_t)i;
    }
    c = &b->columns[b->t->n_columns];
    *c = *was;
    c->id = b->t->next_column_id++;
    return (uint16_t)b->t->n_columns++;
}

static const char *index_name(struct building *b, const struct index *ix)
{
    const char **columns = pg_index_columns(b->t, ix, b->c->mem);
    struct ident names[CATALOG_KEY_PARTS_MAX];
    struct ident_list list = {names, ix->n_parts + ix->n_included};

    for (size_t i = 0; i < list.n; i++)
        names[i].name = columns[i];
    if (ix->exclusion != NULL)
        return ddl_exclusion_name(b->c, b->t, b->t, ix);
    if (ix->primary || ix->declared_primary)
        return free_index_name(b->c, b->t, b->t->name, NULL, "pkey");
    return free_index_name(b->c, b->t, b->t->name, joined_names(b->c->mem, &list),
                           ix->constraint ? "key" : "idx");
}

enum status ddl_copy_index(struct building *b, const struct table *from, const struct index *ix,
                           struct index **out, struct err *err)
{
    struct index_part *parts = arena_alloc(b->c->mem, (ix->n_parts + 1) * sizeof *parts);
    uint16_t *included = arena_alloc(b->c->mem, (ix->n_included + 1) * sizeof *included);
    bool primary =
        ix->primary || (ix->declared_primary && !ix->deferrable && ix->collations == NULL);
    struct index *to;

    *out = NULL;
    /* Rows without a key go by a hidden column. */
    if (!ddl_index_counts(b->c, from, ix) ||
        (ix->primary && from->columns[ix->parts[0].column].hidden))
        return ST_OK;
    if ((primary || ix->declared_primary) && (b->has_pk || table_primary_key(b->t) != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "multiple primary keys for table \"%s\" are not allowed", b->t->name);
    if (!primary && ddl_check_room(b->t, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; i < ix->n_parts; i++)
        parts[i] = (struct index_part){place_of(b, from, ix->parts[i].column), ix->parts[i].dir};
    for (size_t i = 0; i < ix->n_included; i++)
        included[i] = place_of(b, from, ix->included[i]);
    to = primary ? &b->indexes[0] : &b->indexes[b->t->n_indexes];
    *to = *ix;
    to->state = INDEX_PUBLIC;
    to->replica_identity = false;
    to->id = to->link = to->parent_link = 0;
    to->n_levels = 0;
    if (!primary && place_own(b->c->catalog, &(struct place){.table = from, .index = ix}) != NULL)
        b->placed_indexes |= UINT64_C(1) << b->t->n_indexes;
    to->primary = primary;
    to->declared_primary = ix->declared_primary && !primary;
    to->parts = parts;
    to->included = included;
    if (ix->partial)
        to->where = place_of(b, from, ix->where);
    to->name = index_name(b, to);
    if (ix->collations != NULL && ddl_collate_index(b->c, b->t, to, err) != ST_OK)
        return ST_REJECT;
    b->t->n_indexes += !primary;
    b->has_pk |= primary;
    *out = to;
    return ST_OK;
}

enum status ddl_like_rest(struct building *b, const struct table_like *like, struct err *err)
{
    const struct object *o;
    const struct table *t;
    struct index *copy;
    enum status st = ST_OK;

    TRY(find_model(b->c, like, &o, err));
    t = o->table;
    for (size_t i = 0; t != NULL && (like->parts & LIKE_IDENTITY) != 0 && i < t->n_columns; i++)
        TRY(copy_identity(b, o, &t->columns[i], err));
    for (size_t i = 0; t != NULL && (like->parts & LIKE_CONSTRAINTS) != 0 && i < t->n_constraints;
         i++) {
        struct constraint k = t->constraints[i];

        if (k.kind != CONSTRAINT_CHECK || constraint_is_tentative(&k))
            continue;
        k.not_valid = false; /* there are no rows yet */
        k.parent_id = 0;
        TRY(ddl_append_constraint(b->t, &k, err));
    }
    for (size_t i = 0; t != NULL && (like->parts & LIKE_INDEXES) != 0 && i < t->n_indexes; i++)
        TRY(ddl_copy_index(b, t, &t->indexes[i], &copy, err));
out:
    return st;
}

/* What is said of part `from` of the other table is said of part `to` of the new one. */
static enum status copy_text(struct change *c, uint32_t model, const char *from,
                             const struct table *t, const char *to, struct err *err)
{
    const struct object *was = catalog_object(c->catalog, model, from);

    return was == NULL ? ST_OK : ddl_put_text(c, was->kind, t->id, to, was->comment, err);
}

static bool is_copy(const struct table *t, const struct index *ix, const struct table *of,
                    const struct index *model)
{
    bool same = ix->n_parts == model->n_parts && ix->unique == model->unique &&
                ix->exclusion == model->exclusion && ix->deferrable == model->deferrable &&
                ix->nulls_same == model->nulls_same && ix->partial == model->partial &&
                ix->n_included == model->n_included;

    for (size_t i = 0; same && i < ix->n_parts; i++)
        same = ix->parts[i].dir == model->parts[i].dir &&
               index_collator(ix, i) == index_collator(model, i) &&
               strcmp(t->columns[ix->parts[i].column].name,
                      of->columns[model->parts[i].column].name) == 0;
    return same;
}

static enum status copy_column_comments(struct change *c, const struct table *of,
                                        const struct table *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < of->n_columns; i++) {
        if (of->columns[i].hidden)
            continue;
        TRY(copy_text(
            c, of->id, arena_printf(c->mem, "%u", of->columns[i].id), t,
            arena_printf(c->mem, "%u", t->columns[table_column(t, of->columns[i].name)].id), err));
    }
out:
    return st;
}

/* Comments of indexes, or their policies, as PostgreSQL copies their tablespaces. */
static enum status copy_index_texts(struct change *c, const struct table *of, const struct table *t,
                                    enum object_kind kind, struct err *err)
{
    bool is_taken[CATALOG_INDEXES_MAX] = {}; /* equal indexes are copied in their order */
    enum status st = ST_OK;

    for (size_t i = 0; i < of->n_indexes; i++) {
        size_t k = 0;

        while (k < t->n_indexes &&
               (is_taken[k] || !is_copy(t, &t->indexes[k], of, &of->indexes[i])))
            k++;
        if (k == t->n_indexes)
            continue;
        is_taken[k] = true;
        TRY(copy_text(c, of->id, ddl_index_key(c, kind, of->indexes[i].id), t,
                      ddl_index_key(c, kind, t->indexes[k].id), err));
    }
out:
    return st;
}

/* A permanent table must not copy a reference that only this session can follow. The lookups also
 * keep others from dropping the targets, which a temporary model does not. */
static enum status check_copied_refs(struct change *c, const struct object *model,
                                     const struct table *t, struct err *err)
{
    const struct object made = {
        .kind = OBJECT_TABLE, .id = t->id, .schema = t->schema, .name = t->name, .table = t};
    struct refs all = refs_derive(c->catalog, &made, c->mem);
    struct refs of_model = refs_derive(c->catalog, model, c->mem);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *target = ref_target(c->catalog, model, r);
        struct qual_name name;
        bool is_pin = r->form == REF_INDEX_NAME &&
                      names_split(bytes_str(r->name), c->mem, &name, NULL) == ST_OK &&
                      index_pin_is_name(&name);

        if (target == NULL && r->form != REF_INDEX_NAME && r->id != CATALOG_PUBLIC &&
            r->strength == REF_NORMAL && refs_include(of_model, r->id, r->column))
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "temporary table \"%s\" uses an object that has been dropped",
                           model->name);
        if (!is_pin && (target == NULL || !catalog_is_temp(target->id)))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot copy an expression of temporary table \"%s\" that names %s",
                      model->name, is_pin ? "an index" : "a temporary relation");
        return err_hint(err, "Leave it out with EXCLUDING DEFAULTS or EXCLUDING CONSTRAINTS.");
    }
    return ST_OK;
}

enum status ddl_like_texts(struct change *c, const struct create_table_stmt *s,
                           const struct table *t, struct err *err)
{
    bool placed = catalog_is_temp(t->id); /* which lies nowhere */
    const struct object *o;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_likes; i++) {
        unsigned parts = s->likes[i].parts;

        TRY(find_model(c, &s->likes[i], &o, err));
        if (catalog_is_temp(o->id) && !catalog_is_temp(t->id))
            TRY(check_copied_refs(c, o, t, err));
        if (o->table == NULL)
            continue;
        if ((parts & LIKE_COMMENTS) != 0) {
            TRY(copy_column_comments(c, o->table, t, err));
            TRY(copy_index_texts(c, o->table, t, OBJECT_COMMENT, err));
        }
        if ((parts & LIKE_INDEXES) != 0 && !catalog_is_temp(t->id))
            TRY(copy_index_texts(c, o->table, t, OBJECT_PLACEMENT, err));
        if ((parts & LIKE_STORAGE) != 0 && !placed) {
            TRY(copy_text(c, o->id, PLACEMENT_OF_WHOLE, t, PLACEMENT_OF_WHOLE, err));
            TRY(ddl_copy_placed_rows(c, o->table, t, err));
            TRY(ddl_keep_history(c, t, NULL,
                                 place_own(c->catalog, &(struct place){.table = o->table}), err));
            placed = catalog_object(c->catalog, o->id, PLACEMENT_OF_WHOLE) != NULL ||
                     catalog_object(c->catalog, o->id, PLACEMENT_OF_ROWS) != NULL;
        }
    }
out:
    return st;
}
