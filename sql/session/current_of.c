#include "sql/session/current_of.h"

#include "sql/catalog/names.h"
#include "sql/exec/exec_current_of.h"
#include "sql/limits.h"

static enum status not_updatable(const char *cursor, const char *table, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                   "cursor \"%s\" is not a simply updatable scan of table \"%s\"", cursor, table);
}

static const char *key_column_name(const struct table *t, const struct index_part *part)
{
    return part->column == table_row_id(t) ? BIND_ROW_ID : t->columns[part->column].name;
}

/* "key = value AND ...". */
static struct expr *find_row(const struct datum *row, const struct table *t, const char *alias,
                             struct arena *mem)
{
    const struct index *key = &t->indexes[0];
    struct expr *all = arena_zalloc(mem, sizeof *all);

    *all = (struct expr){.kind = EXPR_AND, .depth = 3};
    all->list.items = arena_alloc(mem, key->n_parts * sizeof *all->list.items);
    for (size_t i = 0; i < key->n_parts; i++) {
        struct expr *e = arena_zalloc(mem, 3 * sizeof *e);

        e[0] = (struct expr){.kind = EXPR_OP, .depth = 2};
        e[0].op = (struct expr_op){.name = "=", .left = &e[1], .right = &e[2]};
        e[1] = (struct expr){.kind = EXPR_COLUMN, .depth = 1, .column.stored = true};
        e[1].column.n_names = 2;
        e[1].column.names[0] = alias;
        e[1].column.names[1] = key_column_name(t, &key->parts[i]);
        e[2] = (struct expr){.kind = EXPR_CONST, .depth = 1};
        e[2].konst.value = datum_copy(&row[key->parts[i].column], mem);
        all->list.items[all->list.n++] = e;
    }
    return all->list.n == 1 ? all->list.items[0] : all;
}

/* Returns whether other transactions can change the cursor's row without failing this one. */
static bool is_unprotected(const struct session *s, const struct portal *p, const struct table *t)
{
    return p->prepared->bound.query->rtes[0]->lock == TXN_LOCK_NONE && !catalog_is_temp(t->id) &&
           s->txn != NULL && txn_isolation_of(s->txn) != TXN_SERIALIZABLE && p->snapshot != 0;
}

static enum status describe_row(const struct portal *p, const struct table *t,
                                const struct datum *row, struct arena *mem,
                                const struct cursor_row **out, struct err *err)
{
    struct cursor_row *c = arena_alloc(mem, sizeof *c);
    struct buf key = {0};
    enum status st;

    TRY(row_key(&key, t, &t->indexes[0], row, err));
    *c = (struct cursor_row){arena_copy(mem, buf_bytes(&key)), p->snapshot, p->view, p->n_moved};
    *out = c;
out:
    buf_fini(&key);
    return st;
}

/* Makes a condition for the key of the row at hand, or one that no row meets. An unprotected row is
 * followed when the statement runs, and the condition only shapes its plan. */
static enum status where_now(const struct session *s, struct portal *p, const struct table *t,
                             const char *alias, struct arena *mem, struct at_cursor *out,
                             struct err *err)
{
    const struct datum *hand = p->hand;
    const struct index *key = &t->indexes[0];
    struct datum *row = arena_zalloc(mem, t->n_columns * sizeof *row);
    bool gone = false;
    enum status st = ST_OK;

    if (p->at > p->n_lost)
        TRY(portal_kept_row(p, p->at, &hand, err));
    for (size_t i = 0; i < key->n_parts; i++)
        row[key->parts[i].column] = hand[p->row_width + i];
    out->row = NULL;
    if (is_unprotected(s, p, t))
        TRY(describe_row(p, t, row, mem, &out->row, err));
    else if (key == table_finding_key(t))
        TRY(moved_follow(&s->moved, p->n_moved, t, row, &gone, err));
    if (gone) {
        out->where = arena_zalloc(mem, sizeof *out->where);
        *out->where = (struct expr){.kind = EXPR_CONST, .depth = 1};
        out->where->konst.value = (struct datum){.type = TYPE_BOOL};
    } else {
        out->where = find_row(row, t, alias, mem);
    }
out:
    return st;
}

/* PostgreSQL makes such a change wait for the cursor. */
static enum status rows_replaced(const char *cursor, const char *table, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "table \"%s\" was truncated or rewritten after cursor \"%s\" was opened", table,
                  cursor);
    return err_hint(err, "Open the cursor again. With FOR UPDATE, such changes wait for it.");
}

enum status session_at_cursor(struct session *s, const struct stmt *stmt,
                              const struct catalog *catalog, struct arena *mem,
                              struct at_cursor *out, struct err *err)
{
    const char *cursor = stmt_cursor(stmt);
    bool update = stmt->kind == STMT_UPDATE;
    const struct qual_name *name = update ? &stmt->update->table : &stmt->delete->table;
    const char *alias = update ? stmt->update->alias : stmt->delete->alias;
    const struct object *o = names_find(catalog, s->env.path, name);
    struct portal *p = portal_find(s, cursor);
    enum status st = ST_OK;

    if (o == NULL)
        return names_missing(name, err);
    if (p == NULL)
        return portal_missing(cursor, err);
    if (p->made == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                       "cursor \"%s\" is held from a previous transaction", cursor);
    if (o->table != NULL && o->table->partitioning != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "WHERE CURRENT OF is not supported for a partitioned table");
        return err_hint(err, "Find the row by its key, or open the cursor on a partition.");
    }
    if (p->prepared->n_hidden == 0 || p->prepared->bound.query->rtes[0]->table->id != o->id)
        return not_updatable(cursor, o->name, err);
    if (p->failed || p->at == 0 || p->at > p->n_read)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                       "cursor \"%s\" is not positioned on a row", cursor);
    if (p->prepared->bound.query->rtes[0]->table->indexes[0].id != o->table->indexes[0].id)
        return rows_replaced(cursor, o->name, err);
    TRY(where_now(s, p, o->table, alias != NULL ? alias : o->name, mem, out, err));
    out->stmt = *stmt;
    if (update) {
        out->stmt.update = arena_alloc(mem, sizeof *out->stmt.update);
        *out->stmt.update = *stmt->update;
        out->stmt.update->where = out->where;
    } else {
        out->stmt.delete = arena_alloc(mem, sizeof *out->stmt.delete);
        *out->stmt.delete = *stmt->delete;
        out->stmt.delete->where = out->where;
    }
out:
    return st;
}

/* The query of one table returns the row's key too, behind the columns that it was asked for. */
enum status prepared_add_key(struct session *s, struct prepared *q, struct err *err)
{
    const struct query *b = q->bound.query;
    const struct rte *r = query_n_shown(b) == 1 ? b->rtes[0] : NULL;
    bool has_rows = r != NULL && r->table != NULL && r->table->partitioning == NULL;
    const struct index *key = has_rows ? &r->table->indexes[0] : NULL;
    struct select_stmt *select = q->stmt->select;
    struct target *items;
    size_t n = select->targets.n;

    if (key == NULL || b->kind != QUERY_SELECT || b->grouped || b->distinct ||
        b->n_distinct_on > 0 || b->n_visible + key->n_parts > RESULT_COLUMNS_MAX)
        return ST_OK;
    items = arena_zalloc(&q->ast_mem, (n + key->n_parts) * sizeof *items);
    if (n > 0)
        memcpy(items, select->targets.items, n * sizeof *items);
    for (size_t i = 0; i < key->n_parts; i++) {
        struct expr *e = arena_zalloc(&q->ast_mem, sizeof *e);

        *e = (struct expr){.kind = EXPR_COLUMN, .depth = 1, .column.stored = true};
        e->column.n_names = 2;
        e->column.names[0] = arena_strdup(&q->ast_mem, r->alias);
        e->column.names[1] = arena_strdup(&q->ast_mem, key_column_name(r->table, &key->parts[i]));
        items[n + i].expr = e;
    }
    select->targets.items = items;
    select->targets.n = n + key->n_parts;
    q->n_hidden = key->n_parts;
    q->planned = false;
    return prepared_plan(s, q, s->catalog, err);
}
