#include "sql/ddl/ddl_protection.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/parse/option_value.h"

static enum status require_version(const struct change *c, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);

    return cluster_require(c->env->space, FEATURE_DROP_PROTECTION, &how, err);
}

enum status ddl_protect_table(struct change *c, struct table *io, const struct table_option *o,
                              bool resets, struct err *err)
{
    bool protects = false;
    enum status st = ST_OK;

    if (!resets)
        TRY(option_truth(o, c->mem, &protects, err));
    if (protects && (catalog_is_temp(io->id) || io->query != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s cannot be protected",
                       io->query != NULL ? "materialized views" : "temporary tables");
    if (protects)
        TRY(require_version(c, err));
    if (protects != table_is_protected(io))
        ddl_record_option(c, OPTION_PROTECTED, protects ? PROTECTED_VALUE : NULL, &io->declared);
out:
    return st;
}

enum status ddl_protect_database(struct change *c, uint32_t database, const struct set_stmt *set,
                                 struct err *err)
{
    bool protects = false;
    enum status st;

    TRY(setting_truth(set, c->mem, &protects, err));
    if (protects)
        TRY(require_version(c, err));
    /* Other settings are written without waiting for their readers. This one must wait for an open
     * transaction that has dropped a table. */
    TRY(ddl_claim_name(c, database, PROTECTION_SETTING, err));
    TRY(ddl_put_text(c, OBJECT_SETTING, database, PROTECTION_SETTING,
                     protects ? PROTECTED_VALUE : NULL, err));
out:
    return st;
}

enum status ddl_check_protection(struct change *c, const struct table *t, uint32_t index_id,
                                 struct err *err)
{
    enum status st;

    if (index_id != 0 && !c->truncates) /* the rows live on under another index */
        return ST_OK;
    st = protection_check_table(c->catalog, t, index_id == 0 ? "drop" : "truncate", err);
    if (st != ST_OK) /* "drop cascades to" would read as if the table were gone */
        buf_reset(&c->notices);
    return st;
}

/* Only the session of a restore job has a guard. */
bool ddl_may_load_protected(const struct change *c, const struct table *t)
{
    return c->env->guard == NULL && t->partitioning == NULL &&
           protection_check_table(c->catalog, t, "truncate", NULL) != ST_OK;
}
