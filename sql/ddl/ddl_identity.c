/* ALTER TABLE ... ALTER COLUMN ... ADD GENERATED AS IDENTITY, SET GENERATED and the like, DROP IDENTITY. */
#include "sql/ddl/ddl_alter.h"

static enum status refuse(const struct alter *a, const struct column *c, const char *why,
                          struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "column \"%s\" of relation \"%s\" %s", c->name, a->b.t->name, why);
}

static const struct sequence_option *generated(const struct alter_action *x)
{
    for (size_t i = 0; i < x->identity.n; i++) {
        if (x->identity.items[i].kind == SEQUENCE_GENERATED)
            return &x->identity.items[i];
    }
    return NULL;
}

/* Other sequences may be owned by the column as well. NULL: this statement has made it. */
static const struct object *sequence_of(const struct alter *a, const struct column *c)
{
    const struct catalog *catalog = a->b.c->catalog;

    for (size_t i = 0; i < catalog->n_objects; i++) {
        const struct sequence *s = catalog->objects[i].sequence;

        if (s != NULL && s->identity && s->owner == a->b.t->id && s->owner_column == c->id)
            return &catalog->objects[i];
    }
    return NULL;
}

/* With the type that the column has by now: the catalog shows the sequence as it was before the statement. */
static enum status change_sequence(struct alter *a, const struct column *c,
                                   const struct object *sequence,
                                   const struct sequence_options *said, struct err *err)
{
    struct type_name type = {.name = c->type == TYPE_INT2   ? "int2"
                                     : c->type == TYPE_INT4 ? "int4"
                                                            : "int8"};
    struct sequence_options all = {arena_alloc(a->b.c->mem, (said->n + 1) * sizeof *all.items), 0};

    for (; all.n < said->n; all.n++)
        all.items[all.n] = said->items[all.n];
    if (c->type != a->old->columns[table_column_of_id(a->old, c->id)].type)
        all.items[all.n++] = (struct sequence_option){.kind = SEQUENCE_AS, .type = &type};
    return all.n == 0 ? ST_OK : ddl_restart_sequence(a->b.c, sequence, &all, err);
}

enum status alter_retype_identity(struct alter *a, const struct column *c, struct err *err)
{
    enum status st = ddl_check_identity_type(c, err);

    return st != ST_OK
               ? st
               : change_sequence(a, c, sequence_of(a, c), &(struct sequence_options){0}, err);
}

enum status alter_add_identity(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    TRY(ddl_check_identity_type(c, err));
    if (!c->not_null)
        return refuse(a, c, "must be declared NOT NULL before identity can be added", err);
    if (c->identity != IDENTITY_NONE)
        return refuse(a, c, "is already an identity column", err);
    if (c->default_sql != NULL || c->generated_sql != NULL)
        return refuse(a, c, "already has a default value", err);
    c->identity = generated(x)->on ? IDENTITY_ALWAYS : IDENTITY_BY_DEFAULT;
    TRY(ddl_own_sequence(a->b.c, a->b.t, c, &x->identity, err));
out:
    return st;
}

enum status alter_set_identity(struct alter *a, const struct alter_action *x, struct err *err)
{
    const struct sequence_option *k = generated(x);
    const struct object *sequence;
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    if (c->identity == IDENTITY_NONE)
        return refuse(a, c, "is not an identity column", err);
    if (k != NULL)
        c->identity = k->on ? IDENTITY_ALWAYS : IDENTITY_BY_DEFAULT;
    if (x->identity.n == (k != NULL))
        return ST_OK;
    sequence = sequence_of(a, c);
    if (sequence == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "options of an identity column cannot be set in the statement that adds it");
    TRY(change_sequence(a, c, sequence, &x->identity, err));
out:
    return st;
}

enum status alter_drop_identity(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct column *c;
    enum status st = ST_OK;

    TRY(alter_find_column(a, x->name.name, &c, err));
    if (c->identity == IDENTITY_NONE) {
        if (!x->if_exists)
            return refuse(a, c, "is not an identity column", err);
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" of relation \"%s\" is not an identity column, skipping", c->name,
                   a->b.t->name);
        return ST_OK;
    }
    TRY(ddl_drop_identity_sequence(a->b.c, sequence_of(a, c), err));
    c->identity = IDENTITY_NONE;
    c->default_sql = NULL;
out:
    return st;
}
