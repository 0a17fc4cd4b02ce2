/*
 * Each table that may depend on the text rules is read once, under a lock that keeps its writers
 * out, and the entries of each row are computed under both editions. Mostly few rows differ. These
 * are deleted under the original rules, and then inserted under the corrected ones, which also
 * works in interleaved tables. A table with many such rows is rewritten instead, in private ranges.
 */
#include "sql/ddl/ddl_text_rules.h"

#include "base/array.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/routine.h"
#include "sql/bind/stored_values.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/terms.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "sql/types/utf8.h"
#include "txn/admin/shown.h"
#include "txn/run.h"

enum {
    IN_PLACE_BYTES_MAX = 8 * 1024 * 1024, /* of the rows that differ, before a rewrite is chosen */
    COLLISIONS_SHOWN_MAX = 100
};

/* One attempt at the statement. */
struct correction {
    struct ddl_env env;
    uint64_t rows_max, n_rows;
    tstamp version; /* of the catalog whose tables were rebuilt */
    bool is_needless;
    uint64_t n_collisions;
    struct err first_collision;
};

/* A table under one edition of the rules. Each has its own binding, because constants are
 * folded. */
struct edition {
    enum text_rules id;
    struct table_rules rules;
    struct guest *guest; /* NULL if the rules need none */
    struct datum *row;
    struct buf entries; /* of `row` in all indexes; the primary key comes first */
    size_t key_len;
};

struct stored_row {
    struct bytes key, value;
};

struct rebuild {
    struct correction *all;
    struct change *c;
    const struct table *t;
    struct func_user owner;
    struct func_env env;
    struct edition was, is;
    bool *all_columns;
    struct {
        ARRAY_OF(struct stored_row)
    } differing;
    bool needs_rewrite;
    struct arena mem, differing_mem, row_mem;
    struct run_pool pool; /* only its buffers */
};

/* Finding the rows that differ */

static enum status put_entries(struct rebuild *r, const struct index *ix, struct edition *e,
                               struct err *err)
{
    struct terms terms;
    enum status st = ST_OK;

    if (index_is_inverted(ix)) {
        terms = terms_of_row(ix, e->row, &r->row_mem);
        for (size_t i = 0; i < terms.n; i++)
            row_put_term(&e->entries, r->t, ix, &terms.items[i]);
    } else if (index_takes(ix, e->row)) {
        buf_reset(&r->pool.key);
        buf_reset(&r->pool.value);
        TRY(row_key(&r->pool.key, r->t, ix, e->row, err));
        row_value(&r->pool.value, r->t, ix, e->row);
        buf_put_bytes(&e->entries, buf_bytes(&r->pool.key));
        e->key_len = ix->primary ? e->entries.len : e->key_len;
        buf_put_bytes(&e->entries, buf_bytes(&r->pool.value));
    }
out:
    return st;
}

/* Sets e->row, and leaves the thread with that edition. */
static enum status compute_row(struct rebuild *r, struct edition *e, struct stored_row stored,
                               struct err *err)
{
    const struct rules_env rules = {r->t, &e->rules, &r->env, &r->row_mem};
    const struct rules_source source = {r->c->catalog, r->c->txn, TXN_READ_WRITE, e->guest};
    enum status st;

    (void)text_rules_use(e->id);
    TRY(row_decode(r->t, &r->t->indexes[0], stored.key, stored.value, r->all_columns, e->row,
                   &r->row_mem, err));
    TRY(rules_apply_alone(e == &r->was ? rules_compute : rules_redo, &rules, source, e->row, err));
out:
    return st;
}

static enum status compute_entries(struct rebuild *r, struct edition *e, struct stored_row stored,
                                   struct err *err)
{
    enum status st = compute_row(r, e, stored, err);

    buf_reset(&e->entries);
    for (size_t i = 0; st == ST_OK && i < r->t->n_indexes; i++)
        st = put_entries(r, &r->t->indexes[i], e, err);
    return st;
}

/* In place, a row whose key changes would reach a change stream as an insert and a delete of the
 * same row, in either order. */
static void note_differing(struct rebuild *r, struct stored_row stored)
{
    bool can_rewrite = r->t->n_levels == 0 && !r->t->has_inner;
    bool moves = !bytes_eq(bytes_of(r->was.entries.ptr, r->was.key_len),
                           bytes_of(r->is.entries.ptr, r->is.key_len));

    r->needs_rewrite |=
        (moves && r->t->changes) || (can_rewrite && r->differing_mem.used > IN_PLACE_BYTES_MAX);
    if (!r->needs_rewrite)
        *ARRAY_PUSH(&r->differing) = (struct stored_row){
            arena_copy(&r->differing_mem, stored.key), arena_copy(&r->differing_mem, stored.value)};
}

static enum status find_differing(struct rebuild *r, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct stored_row stored;
    enum status st;

    TRY(ddl_open_rows(r->c, r->t, TABLE_EXCLUSIVE, &scan, err));
    while ((st = txn_scan_next(scan, &stored.key, &stored.value, err)) == ST_OK) {
        if (++r->all->n_rows > r->all->rows_max)
            TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "the tables that depend on them have more than %llu rows",
                        (unsigned long long)r->all->rows_max));
        arena_reset(&r->row_mem);
        TRY(compute_entries(r, &r->was, stored, err));
        TRY(compute_entries(r, &r->is, stored, err));
        if (!bytes_eq(buf_bytes(&r->was.entries), buf_bytes(&r->is.entries)))
            note_differing(r, stored);
        TRY(limit_room(&r->differing_mem, 0, err));
    }
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Replacing them */

static void report_collision(struct rebuild *r, struct write_env *w, const struct index *ix)
{
    const struct ddl_env *env = r->c->env;
    const struct catalog *c = r->c->catalog;
    uint32_t home = catalog_home(c, catalog_object_by_id(c, r->t->id));
    const struct object *database = catalog_object_by_id(c, home);
    struct err note;

    (void)err_set(&note, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION,
                  "keys collide in index \"%s\" of table \"%s.%s\" in database \"%s\"", ix->name,
                  r->t->schema_name, r->t->name,
                  database != NULL ? database->name : CATALOG_DATABASE_NAME);
    (void)write_show_key(w, ix, r->is.row, "is duplicated", &note);
    place_hide_values(c, r->t->id, ST_REJECT, &note);
    if (r->all->n_collisions++ == 0)
        r->all->first_collision = note;
    if (r->all->n_collisions <= COLLISIONS_SHOWN_MAX && env->notice != NULL)
        env->notice(env->notice_arg, &note, "WARNING");
}

static enum status insert_corrected(struct rebuild *r, struct write_env *w, struct err *err)
{
    struct write_conflict conflict;
    enum status st;

    TRY(write_find_conflict(w, r->is.row, 0, false, &conflict, err));
    if (conflict.index != NULL) {
        report_collision(r, w, conflict.index); /* so the transaction will not commit */
        return ST_OK;
    }
    TRY(write_insert(w, r->is.row, err));
    for (size_t i = 0; i < r->t->n_indexes; i++)
        TRY(ddl_check_key(w, &r->t->indexes[i], r->is.row, err));
out:
    return st;
}

/* All are deleted first, because the new key of one row may be the old key of another. */
static enum status replace_differing(struct rebuild *r, struct err *err)
{
    struct write_env w = {
        .txn = r->c->txn, .pool = &r->pool, .mem = &r->row_mem, .table = r->t, .env = &r->env};
    enum status st = ST_OK;

    w.was_stored = true;
    for (size_t i = 0; i < r->differing.n; i++) {
        arena_reset(&r->row_mem);
        TRY(compute_row(r, &r->was, r->differing.items[i], err));
        TRY(write_delete(&w, r->was.row, err));
    }
    for (size_t i = 0; i < r->differing.n; i++) {
        arena_reset(&r->row_mem);
        TRY(compute_row(r, &r->is, r->differing.items[i], err));
        TRY(insert_corrected(r, &w, err));
    }
out:
    return st;
}

/* What the catalog itself holds of keys */

static enum status check_bounds(struct rebuild *r, struct err *err)
{
    const struct partitioning *p = r->t->partitioning;

    (void)text_rules_use(TEXT_RULES_LATEST);
    p = partitioning_with(p, p->items, p->n, &r->mem);
    for (size_t i = 1; i < p->n_slices; i++) {
        if (p->slices[i - 1].partition != p->slices[i].partition &&
            bytes_cmp(p->slices[i - 1].high, p->slices[i].low) > 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                           "partitions of table \"%s\" would overlap", r->t->name);
    }
    return ST_OK;
}

/* The key of a citext value holds it in lower case, so encoding that again gives the new key. */
static enum status check_placed_values(struct rebuild *r, struct err *err)
{
    const struct placed_rows *placed = place_rows(r->c->catalog, r->t);

    if (placed == NULL ||
        r->t->columns[table_column_of_id(r->t, placed->column)].type != TYPE_CITEXT)
        return ST_OK;
    (void)text_rules_use(TEXT_RULES_LATEST);
    for (size_t i = 0; i < placed->n; i++) {
        struct rd code = rd_of(placed->values[i].value);
        struct datum value;

        row_get_part(&code, TYPE_TEXT, KEY_ASC, &value, &r->mem);
        if (value.null || bytes_eq(value.s, utf8_lower(value.s, &r->mem)))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "table \"%s\" has a placement policy for a key that would change",
                      r->t->name);
        return err_hint(err, "Set the policy for the value in lower case instead.");
    }
    return ST_OK;
}

/* A job goes by the keys that it has passed. */
static enum status check_no_job(const struct change *c, const struct table *t, struct err *err)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].state == INDEX_PUBLIC || t->partitioning != NULL)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE, "index \"%s\" is being built",
                      t->indexes[i].name);
        return err_hint(err, "Use SHOW JOBS to follow its progress.");
    }
    return ddl_check_not_rewritten(c, t, err);
}

/* One table */

static enum status bind_edition(struct rebuild *r, struct edition *e, struct err *err)
{
    const struct bind_options opts = {.catalog = r->c->catalog, .env = &r->env, .mem = &r->mem};
    enum status st;

    (void)text_rules_use(e->id);
    e->row = arena_alloc(&r->mem, r->t->n_columns * sizeof *e->row);
    st = bind_stored_values(&opts, r->t, &e->rules, err);
    return st != ST_OK ? st : ddl_open_guest(r->c, r->t, &e->rules, &r->env, &e->guest, err);
}

/* The catalog has encoded the bounds under the original rules. The depth of the rule is bounded. */
static const struct partition_rule *with_new_bounds(const struct partition_rule *rule,
                                                    struct arena *mem)
{
    const struct partitioning *p;
    struct partition_rule *copy;
    struct table *parent;

    if (rule == NULL)
        return NULL;
    copy = memcpy(arena_alloc(mem, sizeof *copy), rule, sizeof *copy);
    parent = memcpy(arena_alloc(mem, sizeof *parent), rule->key.table, sizeof *parent);
    p = parent->partitioning;
    parent->partitioning = partitioning_with(p, p->items, p->n, mem);
    copy->key.table = parent;
    copy->above = with_new_bounds(rule->above, mem);
    return copy;
}

static enum status rebuild_rows(struct rebuild *r, struct err *err)
{
    enum status st;

    r->all_columns = memset(arena_alloc(&r->mem, r->t->n_columns), true, r->t->n_columns);
    TRY(check_placed_values(r, err));
    TRY(bind_edition(r, &r->was, err));
    TRY(bind_edition(r, &r->is, err));
    r->is.rules.partition = with_new_bounds(r->is.rules.partition, &r->mem);
    TRY(find_differing(r, err));
    if (!r->needs_rewrite)
        TRY(replace_differing(r, err));
out:
    return st;
}

/* *out_changed: some row has other keys or values now. */
static enum status rebuild_table(struct correction *all, struct change *c, const struct table *t,
                                 bool *out_changed, struct err *err)
{
    struct rebuild r = {.all = all,
                        .c = c,
                        .t = t,
                        .owner = roles_owner_of(c->catalog, t, NULL),
                        .env = *c->env->env,
                        .was.id = catalog_text_rules(c->catalog),
                        .is.id = TEXT_RULES_LATEST};
    enum status st;

    r.env.user = &r.owner;
    arena_init(&r.mem, c->env->memory);
    arena_init(&r.differing_mem, c->env->memory);
    arena_init(&r.row_mem, c->env->memory);
    TRY(check_no_job(c, t, err));
    TRY(t->partitioning != NULL ? check_bounds(&r, err) : rebuild_rows(&r, err));
    *out_changed = r.needs_rewrite || r.differing.n > 0;
    (void)text_rules_use(TEXT_RULES_LATEST);
    c->schema = t->schema;
    t = ddl_latest(c, t);
    TRY(r.needs_rewrite ? ddl_rewrite_rows(c, t, err) : put_table(c, table_copy(c, t, 0), err));
out:
    place_hide_values(c->catalog, t->id, st, err);
    if (st == ST_REJECT)
        (void)err_context(err, "rebuilding table \"%s.%s\"", t->schema_name, t->name);
    guest_close(r.was.guest);
    guest_close(r.is.guest);
    ARRAY_FINI(&r.differing);
    buf_fini(&r.was.entries);
    buf_fini(&r.is.entries);
    buf_fini(&r.pool.key);
    buf_fini(&r.pool.value);
    arena_fini(&r.row_mem);
    arena_fini(&r.differing_mem);
    arena_fini(&r.mem);
    return st;
}

/* All tables */

static enum status refuse_collisions(const struct correction *all, struct err *err)
{
    if (err == NULL)
        return ST_REJECT;
    *err = all->first_collision;
    return err_hint(err,
                    "Under the corrected text rules %llu %s the key of another row. Nothing was "
                    "changed. Update or delete them, and run ALTER CLUSTER REINDEX again.",
                    (unsigned long long)all->n_collisions,
                    all->n_collisions == 1 ? "row has" : "rows have");
}

static bool has_generated(const struct table *t, const uint32_t *columns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (t->columns[table_column_of_id(t, columns[i])].generated_sql != NULL)
            return true;
    }
    return false;
}

/* Values that were equal stay so, but a generated column may have another value now. */
static enum status check_foreign_keys(struct change *c, const struct table *child, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && child->partitioning == NULL && i < child->n_constraints;
         i++) {
        const struct constraint *k = &child->constraints[i];
        const struct foreign_key *fk = k->foreign;
        const struct table *parent;

        if (fk == NULL || k->not_valid)
            continue;
        parent = ddl_latest(c, catalog_table_by_id(c->catalog, fk->parent));
        if (has_generated(child, fk->columns, fk->n) ||
            has_generated(parent, fk->parent_columns, fk->n))
            st = ddl_ask_children(c, child, k, (struct ask_options){.change = c}, err);
    }
    return st;
}

static bool depends_on_rules(struct change *c, const struct table *t)
{
    struct arena mem;
    bool depends;

    arena_init(&mem, c->env->memory);
    depends = table_follows_text_rules(
        &(struct bind_options){.catalog = c->catalog, .env = c->env->env, .mem = &mem}, t);
    arena_fini(&mem);
    return depends;
}

static enum status rebuild_all(struct change *c, const void *arg, struct err *err)
{
    struct correction *all = *(struct correction *const *)arg;
    const struct catalog *catalog = c->catalog;
    enum cluster_mode_kind mode = catalog_mode(catalog).kind;
    bool any_changed = false, changed = false;
    enum status st = ST_OK;

    all->n_rows = all->n_collisions = 0;
    all->version = catalog->version;
    all->is_needless = catalog_text_rules(catalog) == TEXT_RULES_NONE ||
                       catalog_text_rules(catalog) == TEXT_RULES_LATEST;
    if (all->is_needless)
        return ST_OK;
    if (mode != CLUSTER_MODE_READ_WRITE) {
        (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                      "cannot reindex a cluster that accepts no writes");
        return cluster_mode_explain(mode, err);
    }
    c->own_env.txn = NULL; /* the transaction does nothing else, so this is no part of a block */
    for (size_t i = 0; i < catalog->n_tables; i++) {
        if (depends_on_rules(c, catalog->tables[i]))
            TRY(rebuild_table(all, c, catalog->tables[i], &changed, err));
        any_changed |= changed;
    }
    if (all->n_collisions > 0)
        return refuse_collisions(all, err);
    for (size_t i = 0; any_changed && i < catalog->n_tables; i++)
        TRY(check_foreign_keys(c, ddl_latest(c, catalog->tables[i]), err));
out:
    return st;
}

static enum status correct_in(struct txn *t, void *arg, struct err *err)
{
    struct correction *all = arg;
    const struct txn_patience how = ddl_patience(&all->env);
    tstamp ts;
    enum status st;

    all->env.txn = t;
    txn_set_lock_timeout(t, all->env.lock_timeout_ns);
    TRY(ddl_change(&all->env, rebuild_all, &all, NULL, &ts, err));
    if (!all->is_needless)
        TRY(catalog_seal_text_rules(all->env.cache, all->env.space, t, &how, all->version, err));
out:
    return st;
}

enum status ddl_correct_text_rules(const struct ddl_env *env, uint64_t rows_max, struct err *err)
{
    const struct txn_patience how = ddl_patience(env);
    struct func_env as_job = {
        .executor = &executor, .cancel = env->cancel, .deadline_mono_ns = env->deadline_mono_ns};
    struct correction all = {.env = *env, .rows_max = rows_max};
    enum status st;

    func_env_set_time(&as_job, txn_now(env->space));
    all.env.env = &as_job;
    all.env.database = 0;
    TRY(cluster_require(env->space, FEATURE_TEXT_RULES, &how, err));
    TRY(txn_run(env->space, (struct txn_work){correct_in, &all, .rollback = &all.is_needless}, &how,
                err));
out:
    return st;
}
