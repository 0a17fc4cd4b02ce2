#include "tools/import/postgres/pgoutput.h"

#include <string.h>

#include "tools/import/error.h"

/* PostgreSQL counts microseconds from the year 2000. */
enum { EPOCH_S = 946684800, US_PER_SECOND = 1000000 };

const char pgoutput_unchanged[] = "(unchanged)";

static uint64_t read_integer(struct rd *r, size_t n_bytes)
{
    uint64_t value = 0;

    while (n_bytes-- > 0)
        value = value << 8 | rd_u8(r);
    return value;
}

/* Reads the number of items that follow, each of which has at least one byte. */
static size_t read_count(struct rd *r, size_t n_bytes)
{
    size_t n = read_integer(r, n_bytes);

    r->bad |= n > rd_left(r);
    return r->bad ? 0 : n;
}

static const char *read_text(struct rd *r, size_t len, struct arena *mem)
{
    const uint8_t *text = rd_take(r, len);

    r->bad |= text == NULL || memchr(text, 0, len) != NULL;
    return r->bad ? NULL : arena_strndup(mem, (const char *)text, len);
}

static const char *read_name(struct rd *r, struct arena *mem)
{
    const char *name = read_text(r, strnlen((const char *)r->ptr, rd_left(r)), mem);

    (void)rd_u8(r); /* This is its terminator. */
    return name;
}

static void read_tuple(struct rd *r, struct arena *mem, struct pgoutput_tuple *out)
{
    out->n = read_count(r, 2);
    out->values = arena_zalloc(mem, (out->n + 1) * sizeof *out->values);
    for (size_t i = 0; i < out->n; i++) {
        uint8_t form = rd_u8(r);

        if (form == 't')
            out->values[i] = read_text(r, read_integer(r, 4), mem);
        else if (form == 'u')
            out->values[i] = pgoutput_unchanged;
        else
            r->bad |= form != 'n';
    }
}

static void read_change(struct rd *r, uint8_t type, struct arena *mem, struct pgoutput_message *m)
{
    uint8_t tuple;

    m->kind = PGOUTPUT_CHANGE;
    m->is_insert = type == 'I';
    m->relation = (uint32_t)read_integer(r, 4);
    tuple = rd_u8(r);
    if (type != 'I' && (tuple == 'K' || tuple == 'O')) {
        m->is_old_whole = tuple == 'O';
        read_tuple(r, mem, &m->old);
        if (type == 'D')
            return;
        tuple = rd_u8(r);
    }
    r->bad |= type == 'D' || tuple != 'N';
    read_tuple(r, mem, &m->new);
}

static void read_relation(struct rd *r, struct arena *mem, struct pgoutput_message *m)
{
    m->kind = PGOUTPUT_RELATION;
    m->relation = (uint32_t)read_integer(r, 4);
    m->schema = read_name(r, mem);
    m->name = read_name(r, mem);
    m->has_full_identity = rd_u8(r) == 'f';
    m->n_columns = read_count(r, 2);
    m->columns = arena_alloc(mem, (m->n_columns + 1) * sizeof *m->columns);
    for (size_t i = 0; i < m->n_columns; i++) {
        struct pgoutput_column *c = &m->columns[i];

        c->is_identity = (rd_u8(r) & 1) != 0;
        c->name = read_name(r, mem);
        c->type = (uint32_t)read_integer(r, 4);
        c->modifier = (uint32_t)read_integer(r, 4);
    }
}

static void read_truncate(struct rd *r, struct arena *mem, struct pgoutput_message *m)
{
    m->kind = PGOUTPUT_TRUNCATE;
    m->n_relations = read_count(r, 4);
    (void)rd_u8(r); /* Its options have no effect on the rows of the listed tables. */
    m->relations = arena_alloc(mem, (m->n_relations + 1) * sizeof *m->relations);
    for (size_t i = 0; i < m->n_relations; i++)
        m->relations[i] = (uint32_t)read_integer(r, 4);
}

static void read_payload(struct rd *r, struct arena *mem, struct pgoutput_message *m)
{
    uint8_t type = rd_u8(r);

    if (type == 'B') {
        m->kind = PGOUTPUT_BEGIN;
        m->lsn = read_integer(r, 8);
        (void)rd_take(r, 8 + 4); /* the time and the transaction's id */
    } else if (type == 'C') {
        m->kind = PGOUTPUT_COMMIT;
        (void)rd_take(r, 1 + 8); /* flags, and the position that BEGIN had */
        m->lsn = read_integer(r, 8);
        m->time_s = (int64_t)read_integer(r, 8) / US_PER_SECOND + EPOCH_S;
    } else if (type == 'R') {
        read_relation(r, mem, m);
    } else if (type == 'I' || type == 'U' || type == 'D') {
        read_change(r, type, mem, m);
    } else if (type == 'T') {
        read_truncate(r, mem, m);
    } else { /* The names of origins and types do not matter. */
        r->bad |= type != 'O' && type != 'Y';
        (void)rd_take(r, rd_left(r));
    }
}

enum status pgoutput_parse(struct bytes data, struct arena *mem, struct pgoutput_message *out,
                           struct err *err)
{
    struct rd r = rd_of(data);
    uint8_t type = rd_u8(&r);

    *out = (struct pgoutput_message){0};
    if (type == 'k') {
        out->kind = PGOUTPUT_KEEPALIVE;
        out->lsn = read_integer(&r, 8);
        (void)rd_take(&r, 8); /* the server's time */
        out->expects_reply = rd_u8(&r) != 0;
    } else {
        r.bad |= type != 'w';
        (void)rd_take(&r, 8 + 8 + 8); /* two positions and the server's time */
        read_payload(&r, mem, out);
    }
    if (r.bad || rd_left(&r) > 0)
        return import_error(err, "the replication stream has a malformed message");
    return ST_OK;
}

void pgoutput_put_status(struct buf *out, uint64_t received, uint64_t stored, bool expects_reply)
{
    buf_put_u8(out, 'r');
    be64_put(buf_extend(out, 8), received);
    be64_put(buf_extend(out, 8), stored); /* flushed */
    be64_put(buf_extend(out, 8), stored); /* applied */
    be64_put(buf_extend(out, 8), 0);      /* the client's time, which is optional */
    buf_put_u8(out, expects_reply);
}
