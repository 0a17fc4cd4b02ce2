#include "sql/bind/bind_system_view.h"

#include "base/clock.h"
#include "sql/bind/kept.h"

/* The text is stored SQL, so its names mean the same on any search path and in any routine. */
enum status bind_derived_view(struct binder *b, struct block *k, const struct virtual_table *v,
                              struct rte **out, struct err *err)
{
    const struct bind_options *opts = b->opts;
    const struct view_def def = {.sql = opts->catalog->views->query(v, b->mem)};
    const struct field_names *outside = b->field_names;
    struct bind_options own = *opts;
    const struct select_stmt *s;
    enum status st;

    TRY(kept_query_parse(&def, b->mem, &s, err));
    own.uses = NULL;
    b->opts = &own;
    b->field_names = NULL;
    st = bind_from_query(b, k, s, false, out, err);
    b->field_names = outside;
    b->opts = opts;
    if (st == ST_OK)
        (*out)->virt = v;
out:
    return st;
}

struct bx *bind_catalog_xmin(struct binder *b, const struct scope_column *c, unsigned level,
                             int pos)
{
    enum { FIRST_XID = 3 }; /* the lower ones have special meanings in PostgreSQL */
    const struct catalog *all = b->opts->catalog;
    uint64_t version =
        (uint64_t)all->version / NS_PER_US - (uint64_t)(all->from < 0 ? all->from : 0);
    struct datum xmin = {.type = TYPE_XID,
                         .i = (int64_t)(FIRST_XID + version % (UINT32_MAX - FIRST_XID))};

    if (c->rte->virt == NULL || c->rte->object != NULL)
        return NULL;
    return b->opts->as_written ? bx_var(b, level, c->rte->slot, xmin.type, -1, c->table, "xmin")
                               : bx_const(b, xmin, pos);
}
