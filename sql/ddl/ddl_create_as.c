/* CREATE TABLE AS: the table and its rows in one transaction, so that nobody sees a part of them. */
#include "sql/bind/declared.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_matview.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_spill.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/types/array.h"
#include "sql/types/current_value.h"
#include "sql/types/type_name.h"

enum { ROWS_PER_LOOK = 256 }; /* at whether the statement is cancelled */

static enum status make_columns(const struct catalog *c, const struct create_as_stmt *s,
                                const struct ddl_rows *r, struct column *out, struct err *err)
{
    if (s->columns.n > r->n_columns)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "too many column names were specified");
    for (size_t i = 0; i < r->n_columns; i++) {
        out[i] = (struct column){
            .id = (uint32_t)i + 1,
            .name = i < s->columns.n ? s->columns.items[i].name : r->columns[i].name,
            .type = r->columns[i].type,
            .typmod = type_is_record(r->columns[i].type) ? -1 : r->columns[i].typmod};
        column_declare(&out[i], r->columns[i].decl);
        if (domain_of(c, out[i].domain) != NULL)
            out[i].typmod = domain_of(c, out[i].domain)->typmod;
        if (names_check_column_type(out[i].name, out[i].type, err) != ST_OK)
            return ST_REJECT;
        for (size_t k = 0; k < i; k++) {
            if (strcmp(out[k].name, out[i].name) == 0)
                return reject_repeated_column(out[i].name, 0, err);
        }
    }
    out[r->n_columns] = (struct column){.id = (uint32_t)r->n_columns + 1,
                                        .name = "rowid",
                                        .type = TYPE_BYTEA,
                                        .typmod = -1,
                                        .not_null = true,
                                        .hidden = true};
    return ST_OK;
}

/* Number i of the query's rows, which are asked for in their order. ST_NOTFOUND: it had no more. */
static enum status next_row(const struct ddl_rows *r, size_t i, struct arena *mem,
                            struct datum *out, struct err *err)
{
    if (i < r->n) {
        memcpy(out, r->rows[i], r->n_columns * sizeof *out);
        return ST_OK;
    }
    if (r->more == NULL)
        return ST_NOTFOUND;
    if (i == r->n) /* an earlier attempt may have read some */
        spill_rewind(r->more);
    return spill_next(r->more, mem, out, err);
}

static bool has_null(const struct column *column, const struct datum *v, struct arena *mem)
{
    struct array_iter items;
    struct datum item;

    if (!column->domain_items || v->null)
        return !column->domain_items && v->null;
    for (array_open(v, &items); array_next(&items, mem, &item);) {
        if (item.null)
            return true;
    }
    return false;
}

/* Sets out[k] if column k has a domain, and a NULL where a value of that domain belongs. */
static enum status find_nulls(const struct change *c, const struct column *columns, bool *out,
                              struct err *err)
{
    const struct ddl_rows *r = c->env->rows;
    struct datum *row = arena_alloc(c->mem, (r->n_columns + 1) * sizeof *row);
    struct arena row_mem;
    size_t n_left = 0;
    enum status st = ST_OK;

    for (size_t k = 0; k < r->n_columns; k++)
        n_left += columns[k].domain != 0;
    arena_init(&row_mem, 0);
    for (size_t i = 0; n_left > 0 && (st = next_row(r, i, &row_mem, row, err)) == ST_OK; i++) {
        if (i % ROWS_PER_LOOK == 0)
            TRY(limit_time(c->env->env, err));
        for (size_t k = 0; k < r->n_columns; k++) {
            if (columns[k].domain == 0 || out[k] || !has_null(&columns[k], &row[k], &row_mem))
                continue;
            out[k] = true;
            n_left--;
        }
        arena_reset(&row_mem);
    }
out:
    arena_fini(&row_mem);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status check_null(struct change *c, const struct table *t, struct column column,
                              struct err *err)
{
    const struct table alone = {.id = t->id,
                                .schema = t->schema,
                                .owner = t->owner,
                                .name = t->name,
                                .columns = &column,
                                .n_columns = 1};
    struct datum null;
    struct ask ask;
    enum status st;

    if (column.domain_items)
        column.type = domain_of(c->catalog, column.domain)->base;
    column.domain_items = false;
    null = datum_null(column.type);
    st = ask_init(&ask,
                  &(struct ask_options){.catalog = c->catalog,
                                        .table = &alone,
                                        .txn = c->txn,
                                        .env = c->env->env,
                                        .guests = &c->env->guests,
                                        .lock = TXN_LOCK_SHARED,
                                        .memory = c->env->memory},
                  err);
    if (st == ST_OK)
        st = ask_row(&ask, &null, err);
    ask_fini(&ask);
    return st;
}

/* An outer join or an aggregate returns NULL whatever the domain of its input allows. Stored under
 * that domain, the row could not be loaded from a dump. */
static enum status drop_violated_domains(struct change *c, const struct table *t,
                                         struct column *columns, struct err *err)
{
    bool *nulls = arena_zalloc(c->mem, t->n_columns * sizeof *nulls);
    struct err why;
    enum status st;

    TRY(find_nulls(c, columns, nulls, err));
    for (size_t k = 0; k < t->n_columns; k++) {
        if (!nulls[k] || (st = check_null(c, t, columns[k], &why)) == ST_OK)
            continue;
        if (st != ST_REJECT || (why.sqlstate[0] != '2' && why.sqlstate[0] != 'P')) {
            if (err != NULL)
                *err = why;
            return st;
        }
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" gets the base type of domain %s, which does not allow its nulls",
                   columns[k].name, catalog_object_by_id(c->catalog, columns[k].domain)->name);
        columns[k].domain = 0;
        columns[k].domain_items = false;
        st = ST_OK;
    }
out:
    return st;
}

/* For a table with secondary indexes: computes their expressions, and checks the unique ones. */
static enum status check_keys(struct write_env *w, struct ask *indexes, struct datum *row,
                              struct err *err)
{
    const struct rules_env env = {w->table, &indexes->rules, &indexes->as_owner.env, w->mem};
    struct write_conflict conflict;
    const struct acting acting = owner_env_enter(&indexes->as_owner);
    enum status st = rules_apply_alone(rules_complete, &env, ask_source(indexes), row, err);

    acting_end(acting);
    TRY(st);
    TRY(write_find_conflict(w, row, 0, false, &conflict, err));
    if (conflict.index != NULL)
        return ddl_duplicated(w, conflict.index, row, err);
out:
    return st;
}

/* A variable, a prepared statement or a temporary table can outlive a type. */
static bool has_type(const struct catalog *c, enum sql_type type)
{
    uint32_t id = type_mark_id(type);

    if (id != type_user_id(type))
        return extension_installed(c, extension_by_id(id)) != NULL;
    return id == 0 || catalog_is_temp(id) || catalog_object_by_id(c, id) != NULL;
}

enum status ddl_check_query_types(const struct change *c, struct err *err)
{
    const struct ddl_rows *r = c->env->rows;

    for (size_t i = 0; i < r->n_columns; i++) {
        const struct column_desc *column = &r->columns[i];
        struct named_collation collation;

        if (r->catalog != NULL &&
            !values_are_compatible(r->catalog, c->catalog, column->type, column->decl.domain))
            return err_set(
                err, ST_REJECT, SQLSTATE_SERIALIZATION_FAILURE,
                "could not serialize access: the type of column \"%s\" has changed since "
                "the query began",
                column->name);
        if (!has_type(c->catalog, column->type))
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "the type of column \"%s\" has been dropped", column->name);
        if (collation_object_id(column->decl.collation) != 0 &&
            !collation_by_id(c->catalog, column->decl.collation, &collation)) {
            (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                          "the collation of column \"%s\" has been dropped", column->name);
            return err_hint(err, "Give it another with COLLATE in the query.");
        }
    }
    return ST_OK;
}

enum status ddl_put_query_rows(struct change *c, const struct table *t, struct err *err)
{
    const struct ddl_rows *r = c->env->rows;
    const struct ask_options how = {.catalog = c->catalog,
                                    .table = t,
                                    .txn = c->txn,
                                    .env = c->env->env,
                                    .guests = &c->env->guests,
                                    .lock = TXN_LOCK_SHARED,
                                    .memory = c->env->memory};
    struct ask indexes;   /* computes their expressions as the view's owner */
    struct run_pool pool; /* its buffers alone */
    struct arena row_mem;
    struct write_env w = {.txn = c->txn,
                          .pool = &pool,
                          .mem = &row_mem,
                          .table = t,
                          .env = c->env->env,
                          .catalog = c->catalog};
    struct datum *row = arena_alloc(c->mem, t->n_columns * sizeof *row);
    enum status st;

    if (c->env->dry_run != NULL)
        return dry_run_query(c, t, err);
    run_pool_init(&pool, c->env->memory);
    arena_init(&row_mem, 0);
    if (t->n_indexes > 1)
        TRY(ask_init(&indexes, &how, err));
    for (size_t i = 0; (st = next_row(r, i, &row_mem, row, err)) == ST_OK; i++) {
        if (i == 0) {
            TRY(residency_check_new(c->env->space, c->catalog, w.env, t, err));
            TRY(catalog_note_residency(c->txn, c->catalog, t, t->indexes[0].id, c->mem, err));
        }
        if (i % ROWS_PER_LOOK == 0)
            TRY(limit_time(w.env, err));
        for (size_t k = 0; k < r->n_columns; k++)
            TRY(value_check_current(&row[k], t->columns[k].name, w.env, &row_mem, err));
        row[r->n_columns] = ddl_row_id(c, &row_mem);
        if (t->n_indexes > 1)
            TRY(check_keys(&w, &indexes, row, err));
        TRY(write_insert(&w, row, err));
        arena_reset(&row_mem);
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    if (t->n_indexes > 1)
        ask_fini(&indexes);
    arena_fini(&row_mem);
    run_pool_fini(&pool);
    return st;
}

enum status ddl_create_as(struct change *c, const void *stmt, struct err *err)
{
    const struct create_as_stmt *s = stmt;
    const struct ddl_rows *r = c->env->rows;
    struct column *columns = arena_zalloc(c->mem, (r->n_columns + 1) * sizeof *columns);
    /* The change remembers the table, so it must outlast this call. */
    struct index_part *part = arena_alloc(c->mem, sizeof *part);
    struct index *rowid = arena_alloc(c->mem, sizeof *rowid);
    struct table *t = arena_alloc(c->mem, sizeof *t);
    bool skip;
    enum status st = ST_OK;

    *part = (struct index_part){(uint16_t)r->n_columns, KEY_ASC};
    *rowid = (struct index){.id = 1,
                            .unique = true,
                            .primary = true,
                            .constraint = true,
                            .state = INDEX_PUBLIC,
                            .parts = part,
                            .n_parts = 1};
    *t = (struct table){.name = s->name.name,
                        .columns = columns,
                        .n_columns = r->n_columns + 1,
                        .indexes = rowid,
                        .n_indexes = 1,
                        .next_column_id = (uint32_t)r->n_columns + 2,
                        .next_index_id = 2};
    TRY(ddl_check_new(c, &s->name, s->if_not_exists, &skip, err));
    if (skip)
        return ST_OK;
    if (r->n_columns > CATALOG_COLUMNS_MAX - 1)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "tables can have at most %d columns", CATALOG_COLUMNS_MAX - 1);
    TRY(ddl_check_query_types(c, err));
    TRY(make_columns(c->catalog, s, r, columns, err));
    TRY(ddl_check_column_types(c, columns, r->n_columns, err));
    t->schema = c->schema;
    t->owner = c->owner;
    t->acl = ddl_new_acl(c, OBJECT_TABLE, c->schema);
    rowid->name = free_index_name(c, NULL, t->name, NULL, "rowid");
    TRY(ddl_take_id(c, &t->id, err));
    if (s->kind == CREATE_AS_MATVIEW)
        TRY(ddl_define_matview(c, s, t, err));
    else
        TRY(drop_violated_domains(c, t, columns, err));
    c->changed = true;
    ddl_own_indexes(c, t);
    ddl_set_unlogged(c, t, s->unlogged);
    TRY(ddl_set_options(c, t, &s->options, false, err));
    TRY(ddl_set_ttl(t, &s->options, false, err));
    TRY(put_table(c, t, err));
    if (c->claims != NULL)
        TRY(ddl_claim_all(c, err));
    TRY(ddl_put_query_rows(c, t, err));
out:
    return st;
}
