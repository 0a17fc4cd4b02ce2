/* Ids for new indexes (sql/catalog/new_ids.h). Temporary tables need nothing of this: their rows are the session's, and go back with their ids. */
#include "sql/catalog/new_ids.h"
#include "sql/catalog/row.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/dry_run_hooks.h"

enum status ddl_take_index_ids(struct change *c, struct table *t, size_t n, uint32_t *out_first,
                               struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    uint32_t first = t->next_index_id;
    enum status st = ST_OK;

    if (!catalog_is_temp(t->id)) {
        const struct table *was = catalog_table_by_id(c->catalog, t->id);

        TRY(ddl_check_new_keys(c, t, err));
        if (c->env->dry_run == NULL)
            TRY(new_ids_take(c->env->space, &how, t->id, first, (uint32_t)n, &first, err));
        for (uint32_t i = 0; i < n && c->env->dry_run == NULL; i++) {
            new_ids_own(c->txn, t->id, first + i);
            if (was != NULL)
                TRY(catalog_note_residency(c->txn, c->catalog, was, first + i, c->mem, err));
        }
    }
    t->next_index_id = first + (uint32_t)n;
    *out_first = first;
out:
    return st;
}

void ddl_own_indexes(struct change *c, const struct table *t)
{
    if (c->env->dry_run != NULL)
        return;
    for (size_t i = 0; !catalog_is_temp(t->id) && i < t->n_indexes; i++)
        new_ids_own(c->txn, t->id, t->indexes[i].id);
}

bool ddl_rows_are_own(const struct change *c, const struct table *t)
{
    const struct dry_run *dry = c->env->dry_run;
    struct buf start = {0};
    bool own;

    if (dry != NULL && dry_run_has_created(dry, t->id))
        return true;
    row_put_prefix(&start, t->id, t->indexes[0].id);
    own = txn_is_private(dry != NULL ? dry->reader : c->txn, buf_bytes(&start));
    buf_fini(&start);
    return own;
}
