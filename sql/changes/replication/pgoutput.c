#include "sql/changes/replication/pgoutput.h"

#include "base/clock.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/row.h"
#include "sql/changes/replication/row_keys.h"
#include "sql/changes/replication/ticks.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"
#include "sql/types/type_ops.h"

enum { SECONDS_TO_2000 = 946684800, COLUMN_IS_KEY = 1 };

int64_t pgoutput_time(tstamp ts)
{
    return (ts - SECONDS_TO_2000 * (int64_t)NS_PER_S) / NS_PER_US;
}

void pgoutput_begin(struct buf *out, tstamp end)
{
    buf_put_u8(out, 'B');
    put_be(out, (uint64_t)tick_commit_lsn(end), 8);
    put_be(out, (uint64_t)pgoutput_time(end), 8);
    put_be(out, tick_xid(end), 4);
}

void pgoutput_commit(struct buf *out, tstamp end)
{
    buf_put_u8(out, 'C');
    buf_put_u8(out, 0); /* flags */
    put_be(out, (uint64_t)tick_commit_lsn(end), 8);
    put_be(out, (uint64_t)end, 8);
    put_be(out, (uint64_t)pgoutput_time(end), 8);
}

static void put_text(const struct pgoutput *p, struct buf *out, struct bytes text)
{
    buf_put(out, text.ptr, text.len);
    if (charset_converts(p->env->style->charset))
        charset_encode_tail(p->env->style->charset, out, out->len - text.len);
}

static void put_name(const struct pgoutput *p, struct buf *out, const char *name)
{
    put_text(p, out, bytes_str(name));
    buf_put_u8(out, 0);
}

/* As in PostgreSQL 15, a subscriber computes generated columns itself. */
static bool is_sent(const struct column *c)
{
    return !c->hidden && c->generated_sql == NULL;
}

static void put_column_count(struct buf *out, const struct table *t)
{
    size_t n = 0;

    for (size_t i = 0; i < t->n_columns; i++)
        n += is_sent(&t->columns[i]);
    put_be(out, n, 2);
}

/* A column of a domain is sent with the domain's base type. */
bool pgoutput_needs_type(const struct column *column)
{
    return is_sent(column) && type_user_id(column->type) != 0;
}

void pgoutput_type(const struct pgoutput *p, struct buf *out, const struct catalog *c,
                   const struct column *column)
{
    const struct object *type = catalog_object_by_id(c, type_user_id(column->type));

    buf_put_u8(out, 'Y');
    put_be(out, type_oid(column->type), 4);
    put_name(p, out, catalog_schema_name(c, type->schema));
    if (type_is_array(column->type))
        buf_put_u8(out, '_');
    put_name(p, out, type->name);
}

void pgoutput_relation(const struct pgoutput *p, struct buf *out, const struct table *t)
{
    const struct index *identity = table_identity_index(t);

    buf_put_u8(out, 'R');
    put_be(out, pg_oid(t->id), 4);
    put_name(p, out, t->schema_name);
    put_name(p, out, t->name);
    buf_put_u8(out, (uint8_t)replica_identity_letter(identity != NULL ? t->replica_identity
                                                                      : REPLICA_FULL));
    put_column_count(out, t);
    for (size_t i = 0; i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];

        if (!is_sent(c))
            continue;
        buf_put_u8(out,
                   identity == NULL || index_has_part(identity, (uint16_t)i) ? COLUMN_IS_KEY : 0);
        put_name(p, out, c->name);
        put_be(out, type_oid(c->type), 4);
        put_be(out, (uint32_t)c->typmod, 4);
    }
}

static enum status put_value(const struct pgoutput *p, struct buf *out, const struct datum *v,
                             struct err *err)
{
    const struct charset *charset = p->env->style->charset;
    struct bytes text = {0};
    size_t at;
    enum status st = ST_OK;

    if (!p->binary || charset_converts(charset))
        text = datum_output(v, p->env, p->mem);
    if (charset_converts(charset))
        TRY(charset_check(charset, text, err));
    buf_put_u8(out, p->binary ? 'b' : 't');
    at = out->len;
    put_be(out, 0, 4);
    if (p->binary)
        datum_send(v, p->env, out);
    else
        put_text(p, out, text);
    for (size_t i = 0, len = out->len - at - 4; i < 4; i++)
        out->ptr[at + i] = (uint8_t)(len >> (24 - 8 * i));
out:
    return st;
}

/* A row, of which only some columns were decoded. The others are sent as NULL. */
struct tuple {
    const struct table *table;
    bool *decoded;
    struct datum *values;
};

/* Decodes the columns of the index, or without one all that are sent. */
static enum status decode(const struct pgoutput *p, const struct applied_change *c,
                          struct bytes key, struct bytes value, const struct index *only,
                          struct tuple *out, struct err *err)
{
    const struct table *t = c->tables[0];

    *out = (struct tuple){t, arena_alloc(p->mem, t->n_columns),
                          arena_zalloc(p->mem, t->n_columns * sizeof *out->values)};
    for (size_t i = 0; i < t->n_columns; i++)
        out->decoded[i] =
            only != NULL ? index_has_part(only, (uint16_t)i) : is_sent(&t->columns[i]);
    return row_decode(t, &t->indexes[0], key, value, out->decoded, out->values, p->mem, err);
}

static enum status put_tuple(const struct pgoutput *p, struct buf *out, char kind,
                             const struct tuple *row, struct err *err)
{
    enum status st = ST_OK;

    buf_put_u8(out, (uint8_t)kind);
    put_column_count(out, row->table);
    for (size_t i = 0; i < row->table->n_columns; i++) {
        if (!is_sent(&row->table->columns[i]))
            continue;
        if (row->decoded[i] && !row->values[i].null)
            TRY(put_value(p, out, &row->values[i], err));
        else
            buf_put_u8(out, 'n');
    }
out:
    return st;
}

/* Keys that are equal, such as 1.0 and 1.00, differ here if they print differently. */
static bool changes_key(const struct pgoutput *p, const struct tuple *old, const struct tuple *new)
{
    const struct table *t = old->table;

    if (row_keys_differ(t, old->decoded, old->values, new->values))
        return true;
    for (size_t i = 0; i < t->n_columns; i++)
        if (old->decoded[i] && !row_key_exact(t->columns[i].type) &&
            !bytes_eq(datum_output(&old->values[i], p->env, p->mem),
                      datum_output(&new->values[i], p->env, p->mem)))
            return true;
    return false;
}

/* An update carries the old key only if it changes it; without a key, always the whole old row. */
static enum status put_row_change(const struct pgoutput *p, struct buf *out,
                                  const struct applied_change *c, struct err *err)
{
    const struct table *t = c->tables[0];
    const struct index *identity = table_identity_index(t);
    bool has_old = c->action != PUBLISH_INSERT, has_new = c->action != PUBLISH_DELETE;
    struct tuple old = {0}, new = {0};
    enum status st = ST_OK;

    if (has_old)
        TRY(decode(p, c, c->old_key, c->old_value, identity, &old, err));
    if (has_new)
        TRY(decode(p, c, c->new_key, c->new_value, NULL, &new, err));
    buf_put_u8(out, !has_old ? 'I' : has_new ? 'U' : 'D');
    put_be(out, pg_oid(t->id), 4);
    if (has_old && (!has_new || identity == NULL || changes_key(p, &old, &new)))
        TRY(put_tuple(p, out, identity != NULL ? 'K' : 'O', &old, err));
    if (has_new)
        TRY(put_tuple(p, out, 'N', &new, err));
out:
    return st;
}

enum status pgoutput_change(const struct pgoutput *p, struct buf *out,
                            const struct applied_change *c, struct err *err)
{
    struct func_env env = *p->env;

    env.enums = &c->catalog->enums;
    if (c->action != PUBLISH_TRUNCATE)
        return put_row_change(&(struct pgoutput){&env, p->binary, p->mem}, out, c, err);
    buf_put_u8(out, 'T');
    put_be(out, c->n_tables, 4);
    buf_put_u8(out, (uint8_t)c->truncate_options);
    for (size_t i = 0; i < c->n_tables; i++)
        put_be(out, pg_oid(c->tables[i]->id), 4);
    return ST_OK;
}
