#include "sql/changes/watch/watch_target.h"

#include "sql/catalog/row.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/types/type_ops.h"

/* Describes a key column well enough to tell whether a value's code still applies to it. */
static void put_column(struct buf *out, const struct table *t, size_t i, enum text_rules rules)
{
    const struct column *c = &t->columns[t->indexes[0].parts[i].column];

    buf_put_u32(out, c->id);
    buf_put_u32(out, (uint32_t)c->type);
    buf_put_u8(out, (uint8_t)t->indexes[0].parts[i].dir);
    if (c->type == TYPE_CITEXT || c->type == TYPE_ARRAY_OF(CITEXT) || type_is_record(c->type))
        buf_put_u8(out, (uint8_t)rules);
}

void watch_target_put_value(struct buf *values, const struct table *t, size_t i,
                            const struct datum *v)
{
    struct buf code = {0};

    row_put_part(&code, v, t->indexes[0].parts[i].dir);
    put_column(values, t, i, text_rules_now());
    buf_put_bytes(values, buf_bytes(&code));
    buf_fini(&code);
}

/* Returns false if the table's key does not begin with the target's columns. */
static bool put_prefix(const struct watch_target *target, const struct table *t,
                       enum text_rules rules, struct buf *out)
{
    const struct index *pk = &t->indexes[0];
    struct rd values = rd_of(target->values);
    bool fits = watch_root_of(t) == target->root;
    struct buf column = {0};

    buf_reset(out);
    row_put_start(out, t, pk);
    for (size_t i = 0; fits && rd_left(&values) > 0; i++) {
        buf_reset(&column);
        if (i < pk->n_parts)
            put_column(&column, t, i, rules);
        fits = column.len > 0 && bytes_eq(rd_raw(&values, column.len), buf_bytes(&column));
        if (fits)
            row_put_next_code(out, t, pk, i, rd_bytes(&values));
    }
    buf_fini(&column);
    return fits;
}

enum status watch_target_prefix(const struct watch_target *target, const struct catalog *c,
                                struct buf *out, struct err *err)
{
    const struct table *t = catalog_table_by_id(c, target->table);

    if (t == NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the watched table does not exist");
    else if (!t->changes)
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "table \"%s\" has changes off", t->name);
    else if (!put_prefix(target, t, catalog_text_rules(c), out))
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the watched key columns of table \"%s\" have changed", t->name);
    else
        return ST_OK;
    return ST_REJECT;
}

enum status watch_check_label(const struct datum *v, const struct catalog *now,
                              const struct catalog *then, struct err *err)
{
    const struct enum_def *is = enum_find(&now->enums, v->type);
    const struct enum_def *was = enum_find(&then->enums, v->type);

    for (size_t i = 0; is != NULL && was != NULL && i < is->n_labels; i++) {
        const struct enum_label *label = &is->labels[i], *old;

        if (type_is_array(v->type) || label->code != v->i)
            continue;
        old = enum_label(was, bytes_str(label->name));
        if (old == NULL || old->code == label->code)
            break;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "enum label \"%s\" named another value at the start of the watch",
                      label->name);
        return err_hint(err, "Start from a new snapshot.");
    }
    return ST_OK;
}

bool watch_target_has(const struct watch_target *target, const struct table *t)
{
    for (size_t i = 0; i < t->n_levels; i++)
        if (t->levels[i].table == target->table)
            return true;
    return t->id == target->table;
}

uint32_t watch_root_of(const struct table *t)
{
    return t->n_levels > 0 ? t->levels[0].table : t->id;
}
