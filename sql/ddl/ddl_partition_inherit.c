/* The indexes and constraints that a partition has because its parent has them. */
#include "base/text.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/later_indexes.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/parse/parse.h"

bool ddl_same_expr(const struct change *c, const struct table *t, const char *a, const char *b,
                   enum sql_type type, int32_t typmod)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    const char *texts[] = {a, b};
    struct bx *bound[2];

    if (a == NULL || b == NULL || strcmp(a, b) == 0)
        return same_text(a, b);
    for (size_t i = 0; i < 2; i++) {
        struct expr *e;

        if (sql_parse_kept_expr(texts[i], c->mem, &e, NULL) != ST_OK ||
            bind_over_row(&opts, t, e, type, typmod, &bound[i], NULL) != ST_OK)
            return false;
    }
    return bx_equal(bound[0], bound[1]);
}

/* Indexes */

static bool same_column(const struct change *c, const struct table *t, size_t at,
                        const struct column *b)
{
    const struct column *a = &t->columns[at];

    if (a->computed_sql != NULL && b->computed_sql != NULL)
        return ddl_same_expr(c, t, a->computed_sql, b->computed_sql, TYPE_UNKNOWN, -1);
    return !a->hidden && !b->hidden && strcmp(a->name, b->name) == 0;
}

bool ddl_index_matches(const struct change *c, const struct table *t, const struct index *ix,
                       const struct table *parent, const struct index *of_parent)
{
    const struct index *want = of_parent;
    bool same = ix->n_parts == want->n_parts && ix->n_included == want->n_included &&
                ix->exclusion == NULL && ix->unique == want->unique &&
                ix->deferrable == want->deferrable && ix->deferred == want->deferred &&
                ix->nulls_same == want->nulls_same && ix->partial == want->partial &&
                (!want->constraint || ix->constraint) &&
                (want != table_primary_key(parent) || ix == table_primary_key(t));

    for (size_t i = 0; same && i < ix->n_parts + ix->n_included; i++)
        same = (i >= ix->n_parts ||
                (ix->parts[i].dir == want->parts[i].dir && ix->classes[i] == want->classes[i] &&
                 index_collator(ix, i) == index_collator(want, i))) &&
               same_column(c, t, index_column(ix, i), &parent->columns[index_column(want, i)]);
    return same && (!ix->partial || same_column(c, t, ix->where, &parent->columns[want->where]));
}

static bool is_same_kind(const struct table *t, const struct index *ix, const struct table *parent,
                         const struct index *wanted)
{
    return ix->constraint == wanted->constraint &&
           (ix == table_primary_key(t)) == (wanted == table_primary_key(parent));
}

/* As in PostgreSQL, a key of the partition serves a unique index of its parent. An index of the
 * same kind is preferred, since dropping the parent's index takes the adopted one along. */
static struct index *index_to_adopt(struct building *b, const struct table *parent,
                                    const struct index *wanted)
{
    struct index *other_kind = NULL;

    for (struct index *ix = b->indexes; ix < b->indexes + b->t->n_indexes; ix++) {
        if (ix->parent_link != 0 || ix->state != INDEX_PUBLIC ||
            !ddl_index_matches(b->c, b->t, ix, parent, wanted))
            continue;
        if (is_same_kind(b->t, ix, parent, wanted))
            return ix;
        if (other_kind == NULL)
            other_kind = ix;
    }
    return other_kind;
}

static enum status inherit_index(struct building *b, const struct table *parent,
                                 const struct index *wanted, struct err *err)
{
    struct index *own = index_to_adopt(b, parent, wanted);
    enum status st = ST_OK;

    if (own == NULL)
        TRY(ddl_copy_index(b, parent, wanted, &own, err));
    own->parent_link = wanted->link;
out:
    return st;
}

/* Constraints */

static struct constraint *own_constraint(const struct constraint *k)
{
    return (struct constraint *)(uintptr_t)k; /* of the table that is being built */
}

static enum status merge_check(const struct building *b, const struct constraint *own,
                               const struct constraint *wanted, struct err *err)
{
    if (own->kind != CONSTRAINT_CHECK ||
        !ddl_same_expr(b->c, b->t, own->check_sql, wanted->check_sql, TYPE_BOOL, -1))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "table \"%s\" has a different definition for check constraint \"%s\"",
                       b->t->name, own->name);
    if (own->not_valid && !wanted->not_valid)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "constraint \"%s\" conflicts with NOT VALID constraint on table \"%s\"",
                       own->name, b->t->name);
    own_constraint(own)->parent_id = wanted->id;
    return ST_OK;
}

static enum status inherit_check(struct building *b, const struct constraint *wanted,
                                 struct err *err)
{
    const struct constraint *own = table_constraint(b->t, wanted->name);
    struct constraint k = *wanted;
    enum status st;

    if (own != NULL)
        return merge_check(b, own, wanted, err);
    k.parent_id = wanted->id;
    k.not_valid &= b->t->version > 0;
    TRY(ddl_constraint_name_free(b->t, k.name, err));
    TRY(ddl_append_constraint(b->t, &k, err));
out:
    return st;
}

static bool same_ids(const uint32_t *a, const uint32_t *b, size_t n)
{
    return n == 0 || memcmp(a, b, n * sizeof *a) == 0;
}

static bool same_foreign_key(const struct foreign_key *a, const struct foreign_key *b)
{
    return a->parent == b->parent && a->n == b->n && a->n_set == b->n_set && a->match == b->match &&
           a->deferrable == b->deferrable && a->deferred == b->deferred &&
           a->on_delete == b->on_delete && a->on_update == b->on_update &&
           same_ids(a->columns, b->columns, a->n) &&
           same_ids(a->parent_columns, b->parent_columns, a->n) &&
           same_ids(a->set_columns, b->set_columns, a->n_set);
}

static enum status inherit_foreign_key(struct building *b, const struct table *parent,
                                       const struct constraint *wanted, struct err *err)
{
    struct foreign_key *f = arena_alloc(b->c->mem, sizeof *f);
    struct constraint k = *wanted;

    *f = *wanted->foreign;
    f->columns = partition_column_ids(parent, f->columns, f->n, b->t, b->c->mem);
    f->set_columns = partition_column_ids(parent, f->set_columns, f->n_set, b->t, b->c->mem);
    for (size_t i = 0; i < b->t->n_constraints; i++) {
        const struct constraint *own = &b->t->constraints[i];

        if (own->foreign != NULL && own->parent_id == 0 && !own->not_valid &&
            same_foreign_key(own->foreign, f)) {
            own_constraint(own)->parent_id = wanted->id;
            return ST_OK;
        }
    }
    k.foreign = f;
    k.parent_id = wanted->id;
    if (ddl_constraint_name_free(b->t, k.name, NULL) != ST_OK)
        k.name = free_constraint_name(b->c, b->t, NULL, "fkey");
    return ddl_append_constraint(b->t, &k, err);
}

bool ddl_has_not_nulls_of(const struct table *t, const struct table *parent)
{
    for (const struct column *c = parent->columns; c < parent->columns + parent->n_columns; c++) {
        if (!c->hidden && c->not_null && !t->columns[table_column(t, c->name)].not_null)
            return false;
    }
    return true;
}

enum status ddl_inherit(struct building *b, const struct table *parent, uint32_t first,
                        struct err *err)
{
    /* A restore attaches each index by its name, since a partition may lack one. */
    bool takes_indexes = first != 0 || !schema_is_staged(b->c->catalog, parent->schema);
    const char *later = later_indexes_of(b->t);
    enum status st = ST_OK;

    if (later != NULL)
        ddl_record_option(b->c, OPTION_LATER_INDEXES, NULL, &b->t->declared);
    for (const struct column *c = parent->columns; c < parent->columns + parent->n_columns; c++) {
        if (!c->hidden && c->not_null)
            b->columns[table_column(b->t, c->name)].not_null = true;
    }
    for (size_t i = table_has_row_id(parent); takes_indexes && i < parent->n_indexes; i++) {
        if (parent->indexes[i].link >= first &&
            !later_indexes_have(later, &parent->indexes[i], b->c->mem))
            TRY(inherit_index(b, parent, &parent->indexes[i], err));
    }
    for (size_t i = 0; i < parent->n_constraints; i++) {
        const struct constraint *k = &parent->constraints[i];

        if (k->id >= first)
            TRY(k->kind == CONSTRAINT_CHECK ? inherit_check(b, k, err)
                                            : inherit_foreign_key(b, parent, k, err));
    }
out:
    return st;
}
