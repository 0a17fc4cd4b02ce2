/* GRANT SELECT (a, b) ON t: a column that rights are given on has an object of its own, which stands in its table. */
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"

static enum status read_right(const char *name, unsigned *out, struct err *err)
{
    unsigned all = rights_of_kind(OBJECT_COLUMN);

    *out = strcmp(name, "all") == 0 ? all : rights_named(name, strlen(name));
    if (*out == 0)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "unrecognized privilege type \"%s\"",
                       name);
    for (unsigned k = 0; (*out & ~all) != 0 && rights_name(k) != NULL; k++)
        if (*out == 1u << k)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                           "invalid privilege type %s for column", rights_name(k));
    return ST_OK;
}

static int find_column(const struct object *o, const char *name, uint32_t *out_id)
{
    const struct column *columns = o->table != NULL ? o->table->columns : o->view->columns;
    size_t n = o->table != NULL ? o->table->n_columns : o->view->n_columns;

    for (size_t i = 0; i < n; i++) {
        if (columns[i].hidden || strcmp(columns[i].name, name) != 0)
            continue;
        *out_id = o->table != NULL ? columns[i].id : (uint32_t)i + 1;
        return (int)i;
    }
    return -1;
}

/* The object of a column, which may be made for it. */
static enum status change_column(struct change *c, const struct grant_stmt *s,
                                 const struct object *o, uint32_t column, unsigned rights,
                                 struct err *err)
{
    static const struct acl nobody;
    const char *name = arena_printf(c->mem, COLUMN_OBJECT, column);
    const struct object *old = catalog_object(c->catalog, o->id, name);
    struct object fresh = {
        .kind = OBJECT_COLUMN, .schema = o->id, .name = name, .owner = o->owner, .acl = &nobody};
    enum status st = ST_OK;

    if (old == NULL && s->act == GRANT_TAKE)
        return ST_OK;
    if (old == NULL)
        TRY(ddl_take_id(c, &fresh.id, err));
    TRY(ddl_change_rights(c, s, old != NULL ? old : &fresh, rights, err));
out:
    return st;
}

enum status ddl_grant_columns(struct change *c, const struct grant_stmt *s, const struct object *o,
                              struct err *err)
{
    size_t n = o->table != NULL ? o->table->n_columns : o->view != NULL ? o->view->n_columns : 0;
    unsigned *rights = arena_zalloc(c->mem, (n + 1) * sizeof *rights);
    uint32_t *ids = arena_zalloc(c->mem, (n + 1) * sizeof *ids);
    enum status st = ST_OK;

    for (size_t i = 0; i < s->rights.n; i++) {
        unsigned right;

        if (s->columns[i].n > 0)
            TRY(read_right(s->rights.items[i].name, &right, err));
        for (size_t k = 0; k < s->columns[i].n; k++) {
            const char *name = s->columns[i].items[k].name;
            uint32_t id;
            int at = n == 0 ? -1 : find_column(o, name, &id);

            if (at < 0)
                return reject_no_column_of(name, o->name, 0, err);
            rights[at] |= right;
            ids[at] = id;
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (rights[i] != 0)
            TRY(change_column(c, s, o, ids[i], rights[i], err));
    }
out:
    return st;
}

/* What is taken on the table is taken on its columns, too. */
enum status ddl_revoke_columns(struct change *c, const struct grant_stmt *s, const struct object *o,
                               unsigned rights, struct err *err)
{
    rights &= rights_of_kind(OBJECT_COLUMN);
    for (size_t i = 0; rights != 0 && i < c->catalog->n_objects; i++) {
        const struct object *k = &c->catalog->objects[i];
        enum status st = ST_OK;

        if (k->kind == OBJECT_COLUMN && k->schema == o->id)
            st = ddl_change_rights(c, s, k, rights, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}
