/*
 * Keeps a copy under the audit log. The privileges of the role of --audit select what is logged, so
 * a copy that lacks them would let its owner read an audited table's rows without a record.
 */
#include "base/text.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/recovery/restore/successors.h"
#include "sql/recovery/table_restore.h"

struct selection {
    const char *role;
    const struct object *was; /* the relation at the source */
    const struct column *columns;
    size_t n_columns;
    unsigned on_all;     /* the privileges that the role needs on the whole copy */
    unsigned *on_column; /* and on each of `columns` */
};

/* Columns keep their ids across a rename, but other tables have them under other ids. */
static const struct column *counterpart(const struct selection *s, const struct object *o, size_t i)
{
    size_t n;
    const struct column *all = object_columns(o, &n);

    for (const struct column *c = all; c < all + n; c++) {
        if (strcmp(c->name, s->columns[i].name) == 0 && o->id != s->was->id)
            return c;
        if (c->id == s->columns[i].id && o->id == s->was->id)
            return c;
    }
    return NULL;
}

/* Adds what is audited on `o`. A partition's rows are also those of the tables above it. */
static void select_as_on(struct selection *s, const struct catalog *c, const struct object *o)
{
    const struct object *role = roles_find(c, NULL, s->role);

    while (role != NULL && o != NULL) {
        const struct table *parent = o->table != NULL ? partition_parent(c, o->table) : NULL;

        s->on_all |= rights_held(c, role->id, o, false);
        for (size_t i = 0; i < s->n_columns; i++) {
            const struct column *k = s->columns[i].hidden ? NULL : counterpart(s, o, i);

            s->on_column[i] |= k != NULL ? rights_on_column(c, role->id, o, k->id) : 0;
        }
        o = parent != NULL ? catalog_object_by_id(c, parent->id) : NULL;
    }
}

/* The copy is audited as the original was at the source, and as it or its successors are today. */
static void select_all(struct selection *s, const struct restore_run *run)
{
    const struct restore_spec *r = &run->request;
    struct catalog *all = catalog_of_database(run->session->catalog, 0);
    const struct object *successor;
    size_t at = 0;

    select_as_on(s, run->then, s->was);
    if (r->same_cluster)
        select_as_on(s, all, catalog_object_by_id(all, s->was->id));
    while (r->same_cluster && r->kind != RESTORE_DATABASE &&
           (successor = restore_next_successor(run->then, s->was, run->session->catalog, &at)))
        select_as_on(s, run->session->catalog, successor);
    catalog_unref(all);
}

static void put_rights(struct buf *out, unsigned rights, const char *column)
{
    for (unsigned i = 0; rights_name(i) != NULL; i++) {
        if ((rights & 1u << i) == 0)
            continue;
        buf_printf(out, "%s%s", out->len > 0 ? ", " : "", rights_name(i));
        if (column != NULL)
            buf_printf(out, " (%s)", column);
    }
}

/* Returns the list of privileges for GRANT that the role lacks on the copy, or "". */
static const char *missing_rights(const struct selection *s, const struct catalog *now,
                                  uint32_t role, const struct object *copy, struct arena *mem)
{
    const unsigned held = rights_held(now, role, copy, false);
    struct buf list = {0};

    put_rights(&list, s->on_all & ~held, NULL);
    for (size_t i = 0; i < s->n_columns; i++) {
        const struct column *k = s->on_column[i] != 0 ? counterpart(s, copy, i) : NULL;

        if (k != NULL)
            put_rights(&list,
                       s->on_column[i] &
                           ~(s->on_all | held | rights_on_column(now, role, copy, k->id)),
                       dump_ident(k->name, mem));
    }
    return buf_finish(&list, mem);
}

/* Returns whether a client could use the role's privileges. */
static bool is_usable(const struct catalog *c, const struct object *role)
{
    const struct object *other;
    size_t at = 0;

    while ((other = roles_next(c, &at)) != NULL) {
        if (other->id != role->id && !role_has(other, ROLE_SUPERUSER) &&
            roles_is_member(c, other->id, role->id))
            return true;
    }
    return role_has(role, ROLE_LOGIN);
}

enum status restore_keep_audited(struct restore_run *run, const struct object *was, struct err *err)
{
    struct selection s = {.role = run->db->opts.audit, .was = was};
    const struct object *copy, *role;
    const struct catalog *now;
    const char *rights, *shown;
    enum status st;

    if (s.role == NULL)
        return ST_OK;
    TRY(restore_find_staged(run, was->id, &copy, err));
    now = run->session->catalog;
    role = roles_find(now, NULL, s.role);
    if (role == NULL)
        return ST_OK;
    s.columns = object_columns(was, &s.n_columns);
    s.on_column = arena_zalloc(&run->mem, (s.n_columns + 1) * sizeof *s.on_column);
    select_all(&s, run);
    rights = missing_rights(&s, now, role->id, copy, &run->mem);
    if (rights[0] == '\0')
        return ST_OK;
    shown = names_show_full(run->then, was, &run->mem);
    /* RT8. A copy of a database is closed as a whole, so privileges in it open nothing. */
    if (run->request.kind != RESTORE_DATABASE && is_usable(now, role)) {
        restore_warn(run,
                     "the copy of %s %s is not audited, because role %s has members or may log in; "
                     "to audit it, grant that role %s",
                     object_noun(was), shown, s.role, rights);
        return ST_OK;
    }
    TRY(restore_sql(run,
                    arena_printf(&run->mem, "GRANT %s ON %s TO %s", rights,
                                 names_show_full(now, copy, &run->mem),
                                 dump_ident(s.role, &run->mem)),
                    err));
out:
    return st;
}
