/* pg_inherits, pg_partitioned_table, and the texts of partition keys and bounds. */
#include "sql/sysviews/pg_partition.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/text.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/cast.h"
#include "sql/types/type_catalog.h"

/* Keys and bounds */

static const char *key_text(const struct pg_text_source *from, const struct table *t, size_t i)
{
    return pg_column_text(from, t, table_column_of_id(t, t->partitioning->columns[i]));
}

const char *pg_partition_key_text(const struct pg_text_source *from, const struct table *t)
{
    const struct partitioning *p = t->partitioning;
    struct buf out = {0};

    if (p == NULL)
        return NULL;
    buf_printf(&out, "%s",
               p->strategy == PARTITION_RANGE  ? "RANGE"
               : p->strategy == PARTITION_LIST ? "LIST"
                                               : "HASH");
    for (size_t i = 0; i < p->n_columns; i++)
        buf_printf(&out, "%s%s", i == 0 ? " (" : ", ", key_text(from, t, i));
    buf_put_u8(&out, ')');
    return buf_finish(&out, from->mem);
}

static void put_value(const struct pg_text_source *from, struct buf *out,
                      const struct bound_value *v)
{
    enum sql_type type = v->value.type;
    struct bytes text;

    if (v->kind != BOUND_VALUE || v->value.null || type == TYPE_BOOL) {
        buf_printf(out, "%s",
                   v->kind == BOUND_MINVALUE   ? "MINVALUE"
                   : v->kind == BOUND_MAXVALUE ? "MAXVALUE"
                   : v->value.null             ? "NULL"
                   : v->value.b                ? "true"
                                               : "false");
        return;
    }
    text = datum_output_exact(&v->value, from->env, from->mem);
    /* PostgreSQL leaves the quotes out where the number would be read with the same type. */
    if ((type == TYPE_INT4 || (type == TYPE_NUMERIC && memchr(text.ptr, '.', text.len) != NULL)) &&
        isdigit(text.ptr[0]))
        buf_put(out, text.ptr, text.len);
    else
        deparse_literal(out, &(struct datum){.type = TYPE_UNKNOWN, .s = text});
}

static void put_values(const struct pg_text_source *from, struct buf *out, const char *before,
                       const struct bound_value *values, size_t n)
{
    buf_printf(out, "%s (", before);
    for (size_t i = 0; i < n; i++) {
        buf_printf(out, "%s", i > 0 ? ", " : "");
        put_value(from, out, &values[i]);
    }
    buf_put_u8(out, ')');
}

const char *pg_partition_bound_text(const struct pg_text_source *from, const struct table *t)
{
    const struct table *parent = partition_parent(from->catalog, t);
    const struct partitioning *p = parent == NULL ? NULL : parent->partitioning;
    const struct partition *m = p == NULL ? NULL : partitioning_member(p, t->id);
    struct buf out = {0};

    if (m == NULL || m->is_default)
        return m == NULL ? NULL : "DEFAULT";
    if (p->strategy == PARTITION_HASH) {
        buf_printf(&out, "FOR VALUES WITH (modulus %u, remainder %u)", m->modulus, m->remainder);
    } else if (p->strategy == PARTITION_LIST) {
        put_values(from, &out, "FOR VALUES IN", m->values, m->n_values);
    } else {
        put_values(from, &out, "FOR VALUES FROM", m->values, p->n_columns);
        put_values(from, &out, " TO", m->values + p->n_columns, p->n_columns);
    }
    return buf_finish(&out, from->mem);
}

/* Partition constraints. They are only shown; rows are checked by routing them. */

struct conditions {
    const struct pg_text_source *from;
    const struct table *parent;
    struct buf text;
    size_t n;
};

/* Adds a condition in the form that pg_get_expr() gives it, and frees the buffer. */
static void add_condition(struct conditions *c, struct buf *sql_take)
{
    struct bytes text =
        pg_expr_text_again(c->from, c->parent, bytes_str(buf_finish(sql_take, c->from->mem)));

    buf_printf(&c->text, "%s%.*s", c->n++ > 0 ? " AND " : "", (int)text.len,
               (const char *)text.ptr);
}

static void put_comparison(const struct conditions *c, struct buf *out, size_t column,
                           const char *op, const struct bound_value *v)
{
    buf_printf(out, "%s %s ", key_text(c->from, c->parent, column), op);
    put_value(c->from, out, v);
}

/* `first` is the first column in which the two ends of the range differ. */
static void put_range_end(const struct conditions *c, struct buf *out,
                          const struct bound_value *end, size_t first, bool upper)
{
    size_t n = c->parent->partitioning->n_columns;

    for (size_t k = first; k < n && end[k].kind == BOUND_VALUE; k++) {
        enum bound_kind next = k + 1 < n ? end[k + 1].kind : BOUND_MINVALUE;

        buf_printf(out, "%s", k > first ? " OR " : "");
        for (size_t i = first; i < k; i++) {
            put_comparison(c, out, i, "=", &end[i]);
            buf_printf(out, " AND ");
        }
        put_comparison(c, out, k,
                       upper ? (next == BOUND_MAXVALUE ? "<=" : "<")
                             : (next == BOUND_MINVALUE ? ">=" : ">"),
                       &end[k]);
    }
}

static void add_range(struct conditions *c, const struct partition *m)
{
    size_t n = c->parent->partitioning->n_columns, first = 0;
    const struct bound_value *low = m->values, *high = low + n;

    for (; low[first].kind == BOUND_VALUE && high[first].kind == BOUND_VALUE && first + 1 < n &&
           datum_cmp(&low[first].value, &high[first].value) == 0;
         first++) {
        struct buf sql = {0};

        put_comparison(c, &sql, first, "=", &low[first]);
        add_condition(c, &sql);
    }
    for (int upper = 0; upper < 2; upper++) {
        struct buf sql = {0};

        put_range_end(c, &sql, upper ? high : low, first, upper);
        if (sql.len > 0)
            add_condition(c, &sql);
    }
}

static void add_not_null(struct conditions *c)
{
    for (size_t i = 0; i < c->parent->partitioning->n_columns; i++) {
        struct buf sql = {0};

        buf_printf(&sql, "%s IS NOT NULL", key_text(c->from, c->parent, i));
        add_condition(c, &sql);
    }
}

static void add_lists(struct conditions *c, const struct partition *lists, size_t n_lists)
{
    const char *key = key_text(c->from, c->parent, 0);
    struct buf sql = {0};
    bool has_null = false;

    for (const struct partition *m = lists; m < lists + n_lists; m++) {
        for (const struct bound_value *v = m->values; v < m->values + m->n_values; v++) {
            has_null |= v->value.null;
            if (v->value.null)
                continue;
            buf_printf(&sql, "%s%s", sql.len == 0 ? key : "", sql.len == 0 ? " IN (" : ", ");
            put_value(c->from, &sql, v);
        }
    }
    if (sql.len > 0)
        buf_put_u8(&sql, ')');
    if (has_null) {
        const char *list = buf_finish(&sql, c->from->mem);

        sql = (struct buf){0};
        buf_printf(&sql, "%s IS NULL%s%s", key, list[0] != '\0' ? " OR " : "", list);
    } else {
        add_not_null(c);
    }
    add_condition(c, &sql);
}

static const char *all_of(struct conditions *c)
{
    const char *text = buf_finish(&c->text, c->from->mem);

    return c->n == 0 ? NULL : c->n == 1 ? text : arena_printf(c->from->mem, "(%s)", text);
}

static void add_default(struct conditions *c)
{
    const struct partitioning *p = c->parent->partitioning;
    struct conditions others = {.from = c->from, .parent = c->parent};
    struct buf any = {0};

    if (p->strategy == PARTITION_LIST) {
        add_lists(&others, p->items, p->n - 1);
    } else {
        add_not_null(&others);
        for (size_t i = 0; i + 1 < p->n; i++) {
            struct conditions one = {.from = c->from, .parent = c->parent};
            const char *text;

            add_range(&one, &p->items[i]);
            text = all_of(&one);
            buf_printf(&any, "%s%s", i > 0 ? " OR " : "", text != NULL ? text : "true");
        }
        add_condition(&others, &any);
    }
    buf_printf(&c->text, "%s(NOT %s)", c->n++ > 0 ? " AND " : "", all_of(&others));
}

static void add_level(struct conditions *c, const struct table *t)
{
    const struct table *parent = partition_parent(c->from->catalog, t);
    const struct partitioning *p;
    const struct partition *m;

    if (parent == NULL)
        return;
    add_level(c, parent);
    c->parent = parent;
    p = parent->partitioning;
    m = partitioning_member(p, t->id);
    if (m->is_default) {
        if (p->n > 1)
            add_default(c);
    } else if (p->strategy == PARTITION_LIST) {
        add_lists(c, m, 1);
    } else if (p->strategy == PARTITION_RANGE) {
        add_not_null(c);
        add_range(c, m);
    } else {
        buf_printf(&c->text, "%ssatisfies_hash_partition('%u'::oid, %u, %u",
                   c->n++ > 0 ? " AND " : "", pg_oid(parent->id), m->modulus, m->remainder);
        for (size_t i = 0; i < p->n_columns; i++)
            buf_printf(&c->text, ", %s", key_text(c->from, parent, i));
        buf_put_u8(&c->text, ')');
    }
}

const char *pg_partition_constraint_text(const struct pg_text_source *from, const struct table *t)
{
    struct conditions c = {.from = from};

    add_level(&c, t);
    return all_of(&c);
}

/* Trees of tables and of indexes */

struct node {
    const struct table *table; /* NULL: there is no such node */
    const struct index *index; /* NULL in a tree of tables */
};

static uint32_t node_oid(const struct catalog *c, struct node x)
{
    return x.table == NULL   ? 0
           : x.index == NULL ? pg_oid(x.table->id)
                             : pg_part_oid(c, x.table, x.index->id);
}

static struct node node_above(const struct catalog *c, struct node x)
{
    struct node up = {.table = partition_parent(c, x.table)};

    if (up.table != NULL && x.index != NULL)
        up.index = partition_parent_index(up.table, x.index);
    return x.index != NULL && up.index == NULL ? (struct node){0} : up;
}

static struct node node_below(const struct catalog *c, struct node x, size_t i)
{
    struct node down = {.table = catalog_table_by_id(c, x.table->partitioning->items[i].table)};

    if (x.index != NULL)
        down.index = partition_index(down.table, x.index);
    return x.index != NULL && down.index == NULL ? (struct node){0} : down;
}

uint32_t pg_parent_index_oid(const struct catalog *c, const struct table *t, const struct index *ix)
{
    return node_oid(c, node_above(c, (struct node){t, ix}));
}

uint32_t pg_parent_trigger_oid(const struct catalog *c, const struct object *trigger)
{
    uint32_t parent = catalog_table_by_id(c, trigger->schema)->partition_of;
    const struct object *o = trigger_find(c, parent, trigger_name(trigger));

    return o == NULL ? 0 : pg_oid(o->id);
}

bool pg_index_has_partitions(const struct catalog *c, const struct table *t, const struct index *ix)
{
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        if (node_below(c, (struct node){t, ix}, i).table != NULL)
            return true;
    }
    return false;
}

static struct node node_of(const struct catalog *c, int64_t oid)
{
    struct node x = {.table = catalog_table_by_id(c, pg_id(oid))};

    if (x.table == NULL && (x.index = pg_index(c, oid, &x.table)) == NULL)
        return (struct node){0};
    return x.table->partitioning != NULL || node_above(c, x).table != NULL ? x : (struct node){0};
}

struct func_partitions pg_partitions(const struct catalog *c, int64_t oid, bool below,
                                     struct arena *mem)
{
    struct {
        ARRAY_OF(struct node)
    } nodes = {0};
    struct func_partition *rows;
    size_t n;

    if (node_of(c, oid).table != NULL)
        *ARRAY_PUSH(&nodes) = node_of(c, oid);
    for (size_t k = 0; k < nodes.n; k++) {
        const struct node x = nodes.items[k];
        const struct partitioning *p = x.table->partitioning;

        for (size_t i = 0; i < (!below ? 1 : p == NULL ? 0 : p->n); i++) {
            const struct node next = below ? node_below(c, x, i) : node_above(c, x);

            if (next.table != NULL)
                *ARRAY_PUSH(&nodes) = next;
        }
    }
    n = nodes.n;
    rows = arena_alloc(mem, (n + 1) * sizeof *rows);
    for (size_t k = 0; k < n; k++) {
        const struct node x = nodes.items[k];

        rows[k] = (struct func_partition){.oid = node_oid(c, x),
                                          .parent = node_oid(c, node_above(c, x)),
                                          .is_leaf = x.table->partitioning == NULL};
        for (struct node up = x; below && node_oid(c, up) != oid; up = node_above(c, up))
            rows[k].level++;
    }
    ARRAY_FINI(&nodes);
    return (struct func_partitions){rows, n};
}

/* pg_inherits */

PG_TABLE(inherits, PG_INHERITS);

static void put_inherits(struct virtual_rows *out, const struct catalog *c, struct node x)
{
    uint32_t parent = node_oid(c, node_above(c, x));
    struct datum *row;

    if (parent == 0)
        return;
    row = PG_ROW(out, inherits);
    row[pg_inherits_inhrelid].i = node_oid(c, x);
    row[pg_inherits_inhparent].i = parent;
    row[pg_inherits_inhseqno].i = 1;
}

static enum status fill_inherits(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);

        if (t->partition_of == 0)
            continue;
        put_inherits(out, from->catalog, (struct node){.table = t});
        for (size_t k = 0; k < t->n_indexes; k++)
            put_inherits(out, from->catalog, (struct node){t, &t->indexes[k]});
    }
    return ST_OK;
}

/* pg_partitioned_table */

PG_TABLE(partitioned_table, PG_PARTITIONED_TABLE);

static void put_partitioned(const struct pg_text_source *from, struct virtual_rows *out,
                            const struct table *t)
{
    const struct partitioning *p = t->partitioning;
    const struct partition *rest = partitioning_default(p);
    struct datum *row = PG_ROW(out, partitioned_table);
    int64_t columns[CATALOG_KEY_PARTS_MAX], classes[CATALOG_KEY_PARTS_MAX],
        collations[CATALOG_KEY_PARTS_MAX];
    struct buf expressions = {0};

    for (size_t i = 0; i < p->n_columns; i++) {
        uint16_t at = table_column_of_id(t, p->columns[i]);
        const struct column *c = &t->columns[at];

        columns[i] = c->computed_sql != NULL ? 0 : pg_position(t, at);
        classes[i] = pg_opclass_of(c->type);
        collations[i] = pg_column_collation(c);
        if (c->computed_sql != NULL)
            buf_printf(&expressions, "%s%s", expressions.len > 0 ? ", " : "",
                       pg_expr_text(from, t, c->computed_sql));
    }
    row[pg_partitioned_table_partrelid].i = pg_oid(t->id);
    row[pg_partitioned_table_partstrat].s = pg_letter(out->mem, (char)p->strategy);
    row[pg_partitioned_table_partnatts].i = (int64_t)p->n_columns;
    row[pg_partitioned_table_partdefid].i = rest == NULL ? 0 : pg_oid(rest->table);
    pg_put_numbers(&row[pg_partitioned_table_partattrs], columns, p->n_columns, out->mem);
    pg_put_numbers(&row[pg_partitioned_table_partclass], classes, p->n_columns, out->mem);
    pg_put_numbers(&row[pg_partitioned_table_partcollation], collations, p->n_columns, out->mem);
    if (expressions.len > 0)
        pg_put_text(&row[pg_partitioned_table_partexprs], buf_finish(&expressions, out->mem));
}

static enum status fill_partitioned_table(const struct virtual_source *from,
                                          struct virtual_rows *out, struct err *err)
{
    const struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        if (scope_table(from, i)->partitioning != NULL)
            put_partitioned(&source, out, scope_table(from, i));
    }
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(2611, 'r', inherits, fill_inherits),
    PG_ENTRY(3350, 'r', partitioned_table, fill_partitioned_table),
};
const struct pg_tables pg_partitioning = {tables, sizeof tables / sizeof tables[0]};
