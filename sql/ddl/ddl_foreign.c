/* Foreign keys: both tables know of them. */
#include "base/check.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/temp_guard.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/exec/exec_foreign.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"
#include "txn/gateway/key_fence.h"

static enum status invalid(struct err *err, const char *why)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_FOREIGN_KEY, "%s", why);
}

/* A foreign key on its way. */
struct making {
    struct building *b;
    const struct foreign_def *def;
    const struct table *parent;
    struct foreign_key *k;
    struct constraint c;
};

/* Does the name mean the table itself, which the catalog need not have yet? o: what it means there. */
static bool names_itself(const struct making *m, const struct qual_name *name,
                         const struct object *o)
{
    const struct catalog *catalog = m->b->c->catalog;
    const struct table *t = m->b->t;
    const char *schema;

    if (strcmp(name->name, t->name) != 0)
        return false;
    if (name->schema != NULL)
        return strcmp(name->schema, t->schema_name) == 0;
    if (catalog_is_temp(t->id))
        return true;
    for (size_t i = 0; (schema = names_path_schema(catalog, m->b->c->env->env->path, i)) != NULL;
         i++) {
        if (strcmp(schema, t->schema_name) == 0)
            return true;
        if (o != NULL && strcmp(schema, catalog_schema_name(catalog, o->schema)) == 0)
            return false;
    }
    return false;
}

static enum status find_parent(struct making *m, struct err *err)
{
    const struct qual_name *name = &m->def->references->table;
    struct change *c = m->b->c;
    const struct object *o = ddl_find(c, name);
    enum status st = ddl_check_schema(c->catalog, name, err);
    const struct index *ix;

    if (st != ST_OK)
        return st;
    if (names_itself(m, name, o))
        m->parent = m->b->t;
    else if (o != NULL && o->table != NULL && o->table->query == NULL)
        m->parent = ddl_latest(c, o->table);
    else if (o != NULL || names_find_index(c->catalog, c->env->env->path, name, &ix) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "referenced relation \"%s\" is not a table", name->name);
    else
        return names_missing(name, err);
    return ST_OK;
}

static enum status column_ids(struct making *m, const struct table *t,
                              const struct ident_list *names, const uint32_t **out, struct err *err)
{
    uint32_t *ids = arena_alloc(m->b->c->mem, (names->n + 1) * sizeof *ids);

    if (names->n > CATALOG_KEY_PARTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "cannot have more than %d keys in a foreign key", CATALOG_KEY_PARTS_MAX);
    for (size_t i = 0; i < names->n; i++) {
        int c = table_column(t, names->items[i].name);

        if (c < 0)
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                           "column \"%s\" referenced in foreign key constraint does not exist",
                           names->items[i].name);
        ids[i] = t->columns[c].id;
    }
    *out = ids;
    return ST_OK;
}

/* The search for the rows that refer to a key compares bytes. */
static enum status check_deterministic(const struct making *m, const uint32_t *ids, size_t n,
                                       struct err *err)
{
    struct named_collation k;

    for (size_t i = 0; i < n; i++) {
        const struct column *c = &m->parent->columns[table_column_of_id(m->parent, ids[i])];

        if (collation_by_id(m->b->c->catalog, c->collation, &k) && !k.def.deterministic)
            return ddl_refuse_referenced_collation(c->name, err);
    }
    return ST_OK;
}

/* REFERENCES p: its primary key. */
static enum status primary_key_ids(struct making *m, size_t *out_n, struct err *err)
{
    const struct table *p = m->parent;
    const struct index *pk = table_primary_key(p);
    uint32_t *ids;

    if (pk == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "there is no primary key for referenced table \"%s\"", p->name);
    if (pk->deferrable)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "cannot use a deferrable primary key for referenced table \"%s\"", p->name);
    ids = arena_alloc(m->b->c->mem, pk->n_parts * sizeof *ids);
    for (size_t i = 0; i < pk->n_parts; i++)
        ids[i] = p->columns[pk->parts[i].column].id;
    m->k->parent_columns = ids;
    *out_n = pk->n_parts;
    return check_deterministic(m, ids, pk->n_parts, err);
}

static enum status parent_ids(struct making *m, size_t *out_n, struct err *err)
{
    const struct ident_list *names = &m->def->references->columns;
    const uint32_t *ids;
    enum status st = ST_OK;

    if (names->n == 0)
        return primary_key_ids(m, out_n, err);
    TRY(column_ids(m, m->parent, names, &ids, err));
    m->k->parent_columns = ids;
    if (names->n != m->k->n)
        return invalid(err,
                       "number of referencing and referenced columns for foreign key disagree");
    for (size_t i = 0; i < names->n; i++) {
        for (size_t j = 0; j < i; j++) {
            if (ids[i] == ids[j])
                return invalid(err,
                               "foreign key referenced-columns list must not contain duplicates");
        }
    }
    TRY(check_deterministic(m, ids, names->n, err));
    if (table_key_of(m->parent, ids, names->n) == NULL &&
        table_has_deferrable_key(m->parent, ids, names->n))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "cannot use a deferrable unique constraint for referenced table \"%s\"",
                       m->parent->name);
    if (table_key_of(m->parent, ids, names->n) == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_FOREIGN_KEY,
                       "there is no unique constraint matching given keys for referenced table "
                       "\"%s\"",
                       m->parent->name);
    *out_n = names->n;
out:
    return st;
}

enum status ddl_check_foreign_types(const struct constraint *k, const struct table *child,
                                    const struct table *parent, struct arena *mem, struct err *err)
{
    for (size_t i = 0; i < k->foreign->n; i++) {
        const struct column *c = &child->columns[table_column_of_id(child, k->foreign->columns[i])];
        const struct column *p =
            &parent->columns[table_column_of_id(parent, k->foreign->parent_columns[i])];

        if (foreign_types_match(c->type, p->type))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                      "foreign key constraint \"%s\" cannot be implemented", k->name);
        return err != NULL ? err_detail(err,
                                        "Key columns \"%s\" and \"%s\" are of incompatible types: "
                                        "%s and %s.",
                                        c->name, p->name, type_name_format(c->type, -1, mem),
                                        type_name_format(p->type, -1, mem))
                           : ST_REJECT;
    }
    return ST_OK;
}

/* ON DELETE SET NULL (columns) */
static enum status set_columns(struct making *m, struct err *err)
{
    const struct references *r = m->def->references;
    enum status st = ST_OK;

    TRY(column_ids(m, m->b->t, &r->set_columns, &m->k->set_columns, err));
    m->k->n_set = r->set_columns.n;
    for (size_t i = 0; i < m->k->n_set; i++) {
        bool part = false;

        for (size_t k = 0; k < m->k->n; k++)
            part |= m->k->columns[k] == m->k->set_columns[i];
        if (!part)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                           "column \"%s\" referenced in ON DELETE SET action must be part of "
                           "foreign key",
                           r->set_columns.items[i].name);
    }
out:
    return st;
}

/* A DISABLE TRIGGER ALL from before FEATURE_DISABLED_KEYS also reaches keys that are added later. */
static void warn_if_off(const struct making *m)
{
    const struct table *off = m->b->t->foreign_keys_off ? m->b->t : m->parent;

    if (off->foreign_keys_off && off->n_disabled_keys == 0)
        ddl_notice(m->b->c->env, SQLSTATE_WARNING, "WARNING",
                   "foreign key \"%s\" is not enforced on \"%s\" until ENABLE TRIGGER ALL",
                   m->c.name, off->name);
}

/* An action that would have to write a generated column. */
static enum status check_actions(const struct making *m, struct err *err)
{
    const struct foreign_key *k = m->k;
    bool on_delete = k->on_delete == FK_SET_NULL || k->on_delete == FK_SET_DEFAULT;
    bool on_update = k->on_update != FK_NO_ACTION && k->on_update != FK_RESTRICT;

    for (size_t i = 0; (on_delete || on_update) && i < k->n; i++) {
        if (m->b->t->columns[table_column_of_id(m->b->t, k->columns[i])].generated_sql != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "invalid ON %s action for foreign key constraint containing generated "
                           "column",
                           on_update ? "UPDATE" : "DELETE");
    }
    return ST_OK;
}

static enum status check_partitions(const struct making *m, struct err *err)
{
    if (m->parent->partitioning == NULL || ddl_has_referenced_key(m->b->c, m->parent, m->k))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_FOREIGN_KEY,
                  "not all partitions of referenced table \"%s\" have its unique key",
                  m->parent->name);
    return err_hint(err, "Add the key to all of them in an earlier statement.");
}

/* A dump does not list the foreign keys that partitions inherit. One of them may have come first,
 * and taken the name that a partition's own key had. */
static void rename_inherited(struct building *b, const char *name)
{
    struct constraint *k = (struct constraint *)(uintptr_t)table_constraint(b->t, name); /* ours */

    if (k != NULL && k->foreign != NULL && k->parent_id != 0 && !ddl_checks_bodies(b->c))
        k->name = free_constraint_name(b->c, b->t, NULL, "fkey");
}

enum status ddl_add_foreign_key(struct building *b, const struct foreign_def *def, struct err *err)
{
    const struct references *r = def->references;
    struct making m = {.b = b, .def = def, .k = arena_zalloc(b->c->mem, sizeof *m.k)};
    size_t n_parent = 0;
    enum status st = ST_OK;

    if (r->match == MATCH_PARTIAL)
        return reject_at(err, def->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "MATCH PARTIAL not yet implemented");
    if (def->name != NULL) {
        rename_inherited(b, def->name);
        TRY(ddl_constraint_name_free(b->t, def->name, err));
    }
    TRY(names_check_usage(b->c->catalog, b->c->env->env->path, r->table.schema, err));
    if (temp_guard_covers(b->c->env->env->path, &r->table))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "constraints on permanent tables may reference only permanent tables");
    TRY(find_parent(&m, err));
    if (catalog_is_temp(b->t->id) && !catalog_is_temp(m.parent->id))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "constraints on temporary tables may reference only temporary tables");
    TRY(column_ids(&m, b->t, &def->columns, &m.k->columns, err));
    m.k->n = def->columns.n;
    m.k->parent = m.parent->id;
    m.k->match = r->match;
    m.k->deferrable = def->options->deferrable;
    m.k->deferred = def->options->deferred;
    m.k->on_delete = r->on_delete;
    m.k->on_update = r->on_update;
    TRY(set_columns(&m, err));
    TRY(parent_ids(&m, &n_parent, err));
    if (m.parent != b->t)
        TRY(ddl_check_columns(b->c, m.parent, RIGHT_REFERENCES, m.k->parent_columns, n_parent,
                              err));
    TRY(check_actions(&m, err));
    if (n_parent != m.k->n)
        return invalid(err,
                       "number of referencing and referenced columns for foreign key disagree");
    TRY(check_partitions(&m, err));
    m.c = (struct constraint){.kind = CONSTRAINT_FOREIGN_KEY, .name = def->name, .foreign = m.k};
    m.c.not_valid = def->options->not_valid && b->t->version > 0;
    if (def->name == NULL)
        m.c.name = free_constraint_name(b->c, b->t, joined_names(b->c->mem, &def->columns), "fkey");
    TRY(ddl_check_foreign_types(&m.c, b->t, m.parent, b->c->mem, err));
    TRY(ddl_append_constraint(b->t, &m.c, err));
    warn_if_off(&m);
    if (!catalog_is_temp(m.parent->id)) /* its writers learn of the key only at the commit */
        txn_fence_refer_early(b->c->txn);
out:
    return st;
}

/* What parents know */

/* The parent's row in the catalog follows its child's. */
static enum status change_references(struct change *c, uint32_t parent, uint32_t child,
                                     const struct table *was, const struct table *is,
                                     struct table *self, struct err *err)
{
    const struct table *t = parent == child && self != NULL
                                ? self
                                : ddl_latest(c, catalog_table_by_id(c->catalog, parent));
    struct table *copy = t == self ? self : NULL;
    struct reference *refs;
    bool inner;
    size_t n = 0;

    if (t == NULL) /* it is dropped, too */
        return ST_OK;
    inner = t->has_inner;
    refs = arena_alloc(c->mem,
                       (t->n_references + (is != NULL ? is->n_constraints : 0) + 1) * sizeof *refs);
    for (size_t i = 0; i < t->n_references; i++) {
        uint32_t id = t->references[i].constraint;

        if (t->references[i].child != child || t->references[i].inherited ||
            (is != NULL && was != NULL && table_constraint_by_id(is, id) != NULL &&
             table_constraint_by_id(was, id) != NULL))
            refs[n++] = t->references[i];
    }
    for (size_t i = 0; is != NULL && i < is->n_constraints; i++) {
        const struct constraint *k = &is->constraints[i];

        if (k->kind == CONSTRAINT_FOREIGN_KEY && k->foreign->parent == parent &&
            (was == NULL || table_constraint_by_id(was, k->id) == NULL))
            refs[n++] = (struct reference){.child = child, .constraint = k->id};
        inner |= k->kind == CONSTRAINT_FOREIGN_KEY && k->foreign->interleaved &&
                 k->foreign->parent == parent;
    }
    if (copy == NULL)
        copy = table_copy(c, t, 0);
    copy->references = refs;
    copy->n_references = n;
    copy->has_inner = inner;
    return copy == self ? ST_OK : put_table(c, copy, err);
}

/* Foreign keys of `t` that `other` has not. */
static enum status tell_parents(struct change *c, const struct table *t, const struct table *other,
                                const struct table *was, struct table *is, struct err *err)
{
    for (size_t i = 0; t != NULL && i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];
        enum status st = ST_OK;

        if (k->kind == CONSTRAINT_FOREIGN_KEY &&
            (other == NULL || table_constraint_by_id(other, k->id) == NULL))
            st = change_references(c, k->foreign->parent, t->id, was, is, is, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

enum status ddl_tell_parents(struct change *c, const struct table *was, struct table *is,
                             struct err *err)
{
    enum status st = ST_OK;

    TRY(tell_parents(c, was, is, was, is, err));
    TRY(tell_parents(c, is, was, was, is, err));
out:
    return st;
}

/* What depends on a parent */

/* `self` is the parent as it is being changed, and may be its own child. */
static const struct table *child_of(struct change *c, const struct table *self,
                                    const struct reference *r)
{
    return self != NULL && self->id == r->child
               ? self
               : ddl_latest(c, catalog_table_by_id(c->catalog, r->child));
}

enum status ddl_drop_reference(struct change *c, struct table *self, const struct reference *r,
                               struct err *err)
{
    const struct table *child = child_of(c, self, r);
    struct table *copy = child == self ? self : table_copy(c, child, 0);
    struct constraint *rest = arena_alloc(c->mem, (child->n_constraints + 1) * sizeof *rest);
    const struct foreign_key *f = table_constraint_by_id(child, r->constraint)->foreign;
    size_t n = 0;
    enum status st = ST_OK;

    if (f->interleaved) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "table \"%s\" is interleaved in its parent", child->name);
        return err_hint(err, "Drop table \"%s\" first, or in the same statement.", child->name);
    }
    for (size_t i = 0; i < child->n_constraints; i++) {
        if (child->constraints[i].id != r->constraint)
            rest[n++] = child->constraints[i];
    }
    copy->constraints = rest;
    copy->n_constraints = n;
    if (r->inherited) /* only a partition goes: the table that is referred to stays */
        st = ddl_tell_parents(c, child, copy, err);
    return st != ST_OK || copy == self ? st : put_table(c, copy, err);
}

enum status ddl_refuse_drop(const char *what, const char *list, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                  "cannot drop %s because other objects depend on it", what);
    if (err == NULL)
        return ST_REJECT;
    (void)err_detail(err, "%s", list);
    return err_hint(err, "Use DROP ... CASCADE to drop the dependent objects too.");
}

enum status ddl_drop_references(struct change *c, const struct dropping *d, struct table *self,
                                const struct reference *refs, size_t n, struct err *err)
{
    const char *list = "", *last = "";
    enum status st = ST_OK;

    if (n == 0)
        return ST_OK;
    for (size_t i = 0; i < n; i++) {
        const struct table *child = child_of(c, self, &refs[i]);

        last = arena_printf(c->mem, "constraint %s on table %s",
                            table_constraint_by_id(child, refs[i].constraint)->name, child->name);
        list =
            arena_printf(c->mem, "%s%s%s depends on %s", list, i > 0 ? "\n" : "", last, d->needs);
    }
    if (!d->cascade)
        return ddl_refuse_drop(d->what, list, err);
    if (n == 1)
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "drop cascades to %s", last);
    else
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "drop cascades to %zu other objects", n);
    for (size_t i = 0; i < n; i++)
        TRY(ddl_drop_reference(c, self, &refs[i], err));
out:
    return st;
}

/* Does the parent still have what the foreign key refers to? */
static bool is_founded(struct change *c, const struct table *t, const struct reference *r)
{
    const struct constraint *k = table_constraint_by_id(child_of(c, t, r), r->constraint);

    return k == NULL || r->inherited || ddl_has_referenced_key(c, t, k->foreign);
}

enum status ddl_drop_unfounded(struct change *c, const struct dropping *d, struct table *t,
                               struct err *err)
{
    struct reference *gone = arena_alloc(c->mem, (t->n_references + 1) * sizeof *gone);
    struct reference *rest = arena_alloc(c->mem, (t->n_references + 1) * sizeof *rest);
    size_t n_gone = 0, n_rest = 0;

    for (size_t i = 0; i < t->n_references; i++) {
        if (is_founded(c, t, &t->references[i]))
            rest[n_rest++] = t->references[i];
        else
            gone[n_gone++] = t->references[i];
    }
    t->references = rest;
    t->n_references = n_rest;
    return ddl_drop_references(c, d, t, gone, n_gone, err);
}

enum status ddl_truncated_too(struct change *c, const struct table *t, const struct table **list,
                              size_t *io_n, bool cascade, struct err *err)
{
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(c->catalog, t->references[i].child);
        bool listed = false;

        for (size_t k = 0; k < *io_n; k++)
            listed |= list[k] == child;
        if (listed)
            continue;
        if (!cascade) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "cannot truncate a table referenced in a foreign key constraint");
            if (err == NULL)
                return ST_REJECT;
            (void)err_detail(err, "Table \"%s\" references \"%s\".", child->name, t->name);
            return err_hint(err,
                            "Truncate table \"%s\" at the same time, or use TRUNCATE ... CASCADE.",
                            child->name);
        }
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "truncate cascades to table \"%s\"", child->name);
        list[(*io_n)++] = child;
    }
    return ST_OK;
}
