#include "sql/changes/watch/watch_target.h"

#include "sql/catalog/row.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/types/array.h"
#include "sql/types/record.h"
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

/* Appends the type, the code and the label of each enum value in `v`. */
static void put_labels(struct buf *out, const struct datum *v, const struct enum_defs *enums,
                       struct arena *mem)
{
    const struct enum_def *e = enum_find(enums, v->type);
    struct array_iter items;
    struct record_iter fields;
    struct record_field f;

    if (v->null || type_user_id(v->type) == 0)
        return;
    if (type_is_array(v->type)) {
        for (array_open(v, &items); array_next(&items, mem, &f.value);)
            put_labels(out, &f.value, enums, mem);
    } else if (type_is_row(v->type)) {
        for (record_open(v, &fields); record_next(&fields, mem, &f);)
            put_labels(out, &f.value, enums, mem);
    } else {
        for (size_t i = 0; e != NULL && i < e->n_labels; i++) {
            if (e->labels[i].code != v->i)
                continue;
            buf_put_u32(out, (uint32_t)v->type);
            buf_put_u64(out, (uint64_t)v->i);
            buf_put_bytes(out, bytes_str(e->labels[i].name));
        }
    }
}

/* A client resumes by label, and would then get the rows of that other value. */
static bool has_moved_label(struct bytes labels, const struct enum_defs *enums)
{
    for (struct rd r = rd_of(labels); rd_left(&r) > 0;) {
        const struct enum_def *e = enum_find(enums, (enum sql_type)rd_u32(&r));
        int64_t code = (int64_t)rd_u64(&r);
        struct bytes name = rd_bytes(&r);
        const struct enum_label *label = e != NULL ? enum_label(e, name) : NULL;

        if (label != NULL && label->code != code)
            return true;
    }
    return false;
}

void watch_target_put_value(struct buf *values, const struct table *t, size_t i,
                            const struct datum *v, const struct enum_defs *enums)
{
    struct buf code = {0};
    struct arena mem;

    row_put_part(&code, v, t->indexes[0].parts[i].dir);
    put_column(values, t, i, text_rules_now());
    buf_put_bytes(values, buf_bytes(&code));
    if (type_user_id(t->columns[t->indexes[0].parts[i].column].type) != 0) {
        arena_init(&mem, 0);
        buf_reset(&code);
        put_labels(&code, v, enums, &mem);
        buf_put_bytes(values, buf_bytes(&code));
        arena_fini(&mem);
    }
    buf_fini(&code);
}

/* Returns false if the table's key does not begin with the target's columns and labels. */
static bool put_prefix(const struct watch_target *target, const struct table *t,
                       const struct catalog *c, struct buf *out)
{
    enum text_rules rules = catalog_text_rules(c);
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
        if (fits && type_user_id(t->columns[pk->parts[i].column].type) != 0)
            fits = !has_moved_label(rd_bytes(&values), &c->enums);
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
    else if (!put_prefix(target, t, c, out))
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the watched key columns of table \"%s\" have changed", t->name);
    else
        return ST_OK;
    return ST_REJECT;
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
