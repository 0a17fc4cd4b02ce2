/*
 * Changes beside each other. Each locks the rows of the catalog that it writes, and shares those that it has looked up, until its transaction ends: so it
 * waits only for changes of the same objects, of what they depend on, or of the same names.
 *
 * Which rows these are is known once the change has run, by a catalog that it read without locks. So it locks them afterwards, and counts if the catalog is
 * still the same then. Otherwise it runs again, with the locks that it has; as a rule it needs no others, and then it counts whatever has changed elsewhere.
 */
#include "base/check.h"
#include "sql/ddl/ddl_int.h"

void claims_init(struct claims *k)
{
    *k = (struct claims){.shared.lists = true, .exclusive.lists = true, .seen.lists = true};
}

void claims_fini(struct claims *k)
{
    uses_fini(&k->shared);
    uses_fini(&k->exclusive);
    uses_fini(&k->seen);
}

/* Locks those of `wanted` that are not so yet. *io_fresh: others could change what the run has gone by, for one of them. */
static enum status lock_more(struct change *c, const struct uses *wanted, enum txn_lock lock,
                             bool *io_fresh, struct err *err)
{
    struct claims *k = c->claims;
    struct uses *held = lock == TXN_LOCK_EXCLUSIVE ? &k->exclusive : &k->shared;
    size_t first = held->n;

    for (size_t i = 0; i < wanted->n; i++) {
        catalog_row row = wanted->rows[i];
        bool temp = catalog_is_temp(row_is_name(row) ? row_schema(row) : (uint32_t)row);

        if (row == 0 || temp || uses_has(held, row) || uses_has(&k->exclusive, row))
            continue;
        /* Others who shared an object may have made something depend on it; of a name they have only seen that it is free. */
        *io_fresh |= !row_is_name(row) || !uses_has(&k->shared, row);
        uses_add(held, row);
    }
    return held->n == first ? ST_OK
                            : catalog_lock(c->txn, held->rows + first, held->n - first, lock, err);
}

static enum status claim(struct change *c, const struct uses *writes, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    struct txn_schema_lease lease;
    bool fresh = false;
    enum status st;

    TRY(lock_more(c, writes, TXN_LOCK_EXCLUSIVE, &fresh, err));
    TRY(lock_more(c, &c->claims->seen, TXN_LOCK_SHARED, &fresh, err));
    if (!fresh)
        return ST_OK;
    TRY(txn_schema_latest(c->env->space, &how, &lease, err));
    c->outdated = lease.from != c->catalog->version;
    if (c->outdated)
        st = err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema kept changing while it was being locked");
out:
    return st;
}

static enum status claim_row(struct change *c, catalog_row row, struct err *err)
{
    struct uses one = {.lists = true};
    enum status st;

    if (c->claims == NULL)
        return ST_OK;
    uses_add(&one, row);
    st = claim(c, &one, err);
    uses_fini(&one);
    return st;
}

enum status ddl_claim_table(struct change *c, const struct table *t, struct err *err)
{
    return claim_row(c, t->id, err);
}

enum status ddl_claim_name(struct change *c, uint32_t schema, const char *name, struct err *err)
{
    return claim_row(c, row_of_name(schema, name), err);
}

enum status ddl_claim_all(struct change *c, struct err *err)
{
    struct catalog *all = catalog_of_database(c->catalog, 0);
    struct uses changed = {.lists = true};
    struct catalog_writes w;
    enum status st;

    TRY(catalog_written(c->txn, c->mem, &w, err));
    catalog_writes_since(&w, &c->earlier);
    TRY(catalog_writes_mean(all, &w, &changed, &c->claims->seen, err));
    TRY(claim(c, &changed, err));
out:
    uses_fini(&changed);
    catalog_unref(all);
    return st;
}
