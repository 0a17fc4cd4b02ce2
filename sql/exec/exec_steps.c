#include "sql/exec/exec_steps.h"

#include "sql/catalog/pending_changes.h"
#include "sql/types/type_ops.h"
#include "txn/changes/steps.h"

/* LR4: a sender may split such updates if they have no steps. */
static bool may_change_unique_key(const struct table *t, const struct datum *old,
                                  const struct datum *fresh)
{
    for (const struct index *ix = t->indexes + 1; ix < t->indexes + t->n_indexes; ix++) {
        for (size_t i = 0; index_is_unique(ix) && i < ix->n_parts; i++) {
            uint16_t c = ix->parts[i].column;

            if (ix->partial || t->columns[c].computed_sql != NULL || old[c].null != fresh[c].null ||
                (!old[c].null && datum_cmp(&old[c], &fresh[c]) != 0))
                return true;
        }
    }
    return false;
}

static enum status record_images(struct write_env *w, const struct datum *old,
                                 const struct datum *fresh, struct step_change c, struct err *err)
{
    const struct table *t = w->table;
    struct buf old_value = {0}, new_value = {0};
    bool as_images;
    enum status st = pending_admit(w->txn, t, &c, &as_images, err);

    if (st != ST_OK || !as_images)
        return st;
    if (old != NULL)
        row_value(&old_value, t, &t->indexes[0], old);
    if (fresh != NULL)
        row_value(&new_value, t, &t->indexes[0], fresh);
    c.old_value = buf_bytes(&old_value);
    c.new_value = buf_bytes(&new_value);
    st = txn_record_images(w->txn, &c, err);
    if (st == ST_OK)
        pending_note_images(w->txn, t, &c);
    buf_fini(&old_value);
    buf_fini(&new_value);
    return st;
}

enum status steps_record_published(struct write_env *w, const struct datum *old,
                                   const struct datum *fresh, struct err *err)
{
    const struct table *t = w->table;
    struct buf *old_key = &w->pool->key, *new_key = &w->pool->value;
    struct step_change c;
    enum status st = ST_OK;

    if (w->catalog == NULL || !table_is_published(w->catalog, t, 0))
        return ST_OK;
    buf_reset(old_key);
    buf_reset(new_key);
    if (old != NULL)
        TRY(row_key(old_key, t, &t->indexes[0], old, err));
    if (fresh != NULL)
        TRY(row_key(new_key, t, &t->indexes[0], fresh, err));
    c = (struct step_change){.old_key = buf_bytes(old_key), .new_key = buf_bytes(new_key)};
    if (txn_needs_images(w->txn, old != NULL ? c.old_key : c.new_key))
        return record_images(w, old, fresh, c, err);
    c.needs_step = old != NULL && fresh != NULL && may_change_unique_key(t, old, fresh);
    st = txn_record_step(w->txn, &c, err);
out:
    return st;
}
