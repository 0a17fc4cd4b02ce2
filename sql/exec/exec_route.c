#include "sql/exec/exec_route.h"

#include "sql/bind/partition_key.h"
#include "sql/bind/triggers.h"
#include "sql/catalog/partition_image.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_partitions.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"

enum { CHAINS = 64, SHOWN_MAX = 120 };

struct destination {
    struct dml dml;           /* first: callers know only this part */
    struct partition_key key; /* if its table is partitioned */
    uint64_t n_written, n_inserted;
    struct destination *next;
};

struct router {
    struct run *run;
    const struct dml *statement;
    struct partition_key key; /* without values until a row has been routed */
    struct destination *chains[CHAINS];
    struct router *next; /* of the run */
};

struct router *router_new(struct run *r, const struct dml *statement)
{
    struct router *x = arena_zalloc(r->mem, sizeof *x);

    x->run = r;
    x->statement = statement;
    x->next = r->routers;
    return r->routers = x;
}

/* Targets */

static struct bind_options options_of(const struct router *x)
{
    return (struct bind_options){
        .catalog = x->run->o.catalog, .env = x->run->o.env, .mem = x->run->mem};
}

static enum status map_arbiters(const struct dml *parent, struct dml *io, struct err *err)
{
    const struct table *t = io->table;

    io->arbiters = 0;
    for (uint64_t rest = parent->arbiters; rest != 0; rest &= rest - 1) {
        const struct index *ix = partition_index(t, &parent->table->indexes[__builtin_ctzll(rest)]);

        if (ix == NULL || ix->state != INDEX_PUBLIC)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                           "partition \"%s\" has no unique index matching the ON CONFLICT "
                           "specification",
                           t->name);
        io->arbiters |= UINT64_C(1) << (ix - t->indexes);
    }
    io->late_arbiter = io->conflict != CONFLICT_NONE ? dml_late_arbiter(io) : NULL;
    return ST_OK;
}

/* Triggers see rows as the partition itself has them. */
static enum status add_triggers(const struct router *x, struct bind_options opts, struct dml *io,
                                struct err *err)
{
    const struct table *t = io->table;
    bool *assigned, *own;
    enum status st;

    st = bind_triggers(&opts, catalog_object_by_id(opts.catalog, t->id),
                       TRIGGER_INSERT | TRIGGER_UPDATE | TRIGGER_DELETE, &io->triggers, err);
    if (st != ST_OK || io->triggers == NULL)
        return st;
    assigned = memcpy(arena_alloc(opts.mem, t->n_columns), x->statement->assigned, t->n_columns);
    triggers_add_generated(io->triggers, &io->rules, assigned);
    io->assigned = own = arena_alloc(opts.mem, t->original->n_columns);
    for (size_t i = 0; i < t->original->n_columns; i++)
        own[i] = assigned[t->places[i]];
    return ST_OK;
}

/* The statement was checked against the parent's owner, but rows count for the partition's. A
 * foreign key's action, which has no query, checks only the rows that it enlarges. */
static enum status check_quota(const struct router *x, uint32_t partition, struct err *err)
{
    const struct func_catalog *session = x->run->o.env->catalog;
    const struct dml *d = x->statement;
    bool stores = d->kind == DML_INSERT || d->kind == DML_UPDATE;

    for (size_t i = 0; i < d->n_actions; i++)
        stores |= d->actions[i].act == MERGE_INSERT || d->actions[i].act == MERGE_UPDATE;
    return stores && d->query != NULL && session != NULL
               ? session->check_storage(session->arg, partition, err)
               : ST_OK;
}

static enum status new_target(struct router *x, const struct dml *parent, uint32_t id,
                              struct destination *out, struct err *err)
{
    struct bind_options opts = options_of(x);
    const struct table *layout = x->statement->table;
    struct dml *d = &out->dml;
    enum status st;

    *d = *x->statement;
    TRY(limit_memory(opts.mem, err));
    TRY(partitions_use(x->run, id, TXN_LOCK_NONE, &opts.catalog, err));
    TRY(partition_image(opts.catalog, layout, id, opts.mem, &d->table, err));
    TRY(map_arbiters(parent, d, err));
    if (d->table->partitioning != NULL)
        return bind_partition_key(&opts, d->table->original, layout, &out->key, err);
    TRY(check_quota(x, id, err));
    d->foreign = table_has_late_checks(d->table);
    if (d->kind != DML_DELETE)
        TRY(bind_rules(&opts, d->table, &d->rules, err));
    TRY(add_triggers(x, opts, d, err));
out:
    return st;
}

/* `parent` matters only for ON CONFLICT, which always routes by key first. */
static enum status find_target(struct router *x, const struct dml *parent, uint32_t id,
                               struct destination **out, struct err *err)
{
    struct destination **chain = &x->chains[id % CHAINS], *t = *chain;
    enum status st = ST_OK;

    while (t != NULL && t->dml.table->id != id)
        t = t->next;
    if (t == NULL) {
        t = arena_zalloc(x->run->mem, sizeof *t);
        TRY(new_target(x, parent, id, t, err));
        t->next = *chain;
        *chain = t;
    }
    *out = t;
out:
    return st;
}

enum status router_by_tableoid(struct router *x, const struct datum *row, const struct dml **out,
                               struct err *err)
{
    uint32_t id = image_partition_of_row(x->statement->table, row);
    struct destination *t;
    enum status st = find_target(x, x->statement, id, &t, err);

    if (st == ST_OK)
        *out = &t->dml;
    return st;
}

/* Routing */

static enum status no_partition(const struct rules_env *e, const struct table *t,
                                const struct datum *key, struct err *err)
{
    char names[SHOWN_MAX] = "", values[SHOWN_MAX] = "";

    (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                  "no partition of relation \"%s\" found for row", t->name);
    (void)err_table(err, t->schema_name, t->name, NULL, NULL);
    if (err == NULL || !rights_error_shows_rows(e->env, t))
        return ST_REJECT;
    for (size_t i = 0; i < t->partitioning->n_columns; i++) {
        shown_text(names, sizeof names, i > 0 ? ", " : "");
        shown_text(names, sizeof names,
                   t->columns[table_column_of_id(t, t->partitioning->columns[i])].name);
        shown_text(values, sizeof values, i > 0 ? ", " : "");
        shown_datum(values, sizeof values, e->env, &key[i], SIZE_MAX);
    }
    return err_detail(err, "Partition key of the failing row contains (%s) = (%s).", names, values);
}

enum status router_by_key(struct router *x, const struct datum *row, struct arena *mem,
                          const struct dml **out, struct err *err)
{
    const struct dml *d = x->statement;
    const struct rules_env e = {d->table, &d->rules, x->run->o.env, mem};
    const struct bind_options opts = options_of(x);
    const struct partition_key *key = &x->key;
    struct datum values[CATALOG_KEY_PARTS_MAX];
    enum status st = ST_OK;

    if (x->key.values == NULL)
        TRY(bind_partition_key(&opts, d->table, d->table, &x->key, err));
    TRY(rules_check_partition(&e, row, err));
    while (d->table->partitioning != NULL) {
        const struct partition *member;
        struct destination *t;

        TRY(rules_route(&e, key, row, values, &member, err));
        if (member == NULL)
            return no_partition(&e, key->table, values, err);
        TRY(find_target(x, d, member->table, &t, err));
        d = &t->dml;
        key = &t->key;
    }
    *out = d;
out:
    return st;
}

enum status router_find(struct router *x, const struct datum *row, struct arena *mem,
                        const struct dml **out, struct err *err)
{
    struct err why;
    enum status st = router_by_key(x, row, mem, out, &why);

    if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_CHECK_VIOLATION) == 0) {
        *out = NULL;
        return ST_OK;
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

void router_place(struct router *x, const struct dml *partition, struct datum *row,
                  struct arena *mem)
{
    const struct table *t = partition->table;

    for (size_t c = 0; c < t->n_columns; c++) {
        if (t->columns[c].hidden)
            row[c] = datum_null(t->columns[c].type);
    }
    row[image_tableoid(t)] = *t->columns[image_tableoid(t)].missing;
    if (table_row_id(t) >= 0)
        row[table_row_id(t)] = write_row_id(x->run->o.txn, (*x->run->o.row_seq)++, mem);
}

/* Statistics */

void router_count(const struct dml *partition, bool inserted)
{
    struct destination *t = (struct destination *)(uintptr_t)partition; /* ours */

    t->n_written++;
    t->n_inserted += inserted;
}

void run_count_writes(const struct run *r, struct stats_cache *stats)
{
    const struct dml *d = r->o.bound->dml;

    if (d->table->partitioning == NULL) {
        stats_cache_wrote(stats, d->table->id, r->affected);
        if (d->kind == DML_INSERT)
            stats_cache_inserted(stats, d->table->id, r->affected);
    }
    for (const struct router *x = r->routers; x != NULL; x = x->next) {
        for (size_t i = 0; i < CHAINS; i++) {
            for (const struct destination *t = x->chains[i]; t != NULL; t = t->next) {
                stats_cache_wrote(stats, t->dml.table->id, t->n_written);
                stats_cache_inserted(stats, t->dml.table->id, t->n_inserted);
            }
        }
    }
}
