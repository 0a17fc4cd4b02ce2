#include <stdlib.h>

#include "base/check.h"
#include "sql/copy/copy.h"
#include "sql/copy/copy_int.h"

enum {
    MOVE_AT = 64 * 1024, /* so much that was read is worth moving the rest to the front */
    NULL_LEN = -1
};

enum status copy_bad(struct err *err, const char *what)
{
    return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT, "%s", what);
}

void copy_reader_init(struct copy_reader *r, const struct copy_format *f,
                      const struct copy_source *source)
{
    *r = (struct copy_reader){.format = *f, .source = *source};
    r->stops['\n'] = r->stops['\r'] = r->stops['\\'] = true;
    if (f->form == COPY_CSV)
        r->stops[(uint8_t)f->quote] = r->stops[(uint8_t)f->escape] = true;
}

void copy_reader_fini(struct copy_reader *r)
{
    buf_fini(&r->in);
    buf_fini(&r->row);
    buf_fini(&r->decoded);
    free(r->fields);
    memory_charge_set(&r->charge, 0);
    *r = (struct copy_reader){0};
}

void copy_reader_mark(struct copy_reader *r)
{
    r->marked = true;
    r->mark = r->at;
    r->mark_line = r->line;
    r->mark_begun = r->begun;
}

bool copy_reader_back(struct copy_reader *r)
{
    if (!r->marked)
        return false;
    r->at = r->mark;
    r->line = r->mark_line;
    r->begun = r->mark_begun;
    r->ended = false;
    return true;
}

static void charge_buffers(struct copy_reader *r)
{
    memory_charge_set(&r->charge, r->in.cap + r->row.cap + r->decoded.cap);
}

/* Keeping input for a retry is optional, so the buffer must be able to double without taking memory
 * that statements need. */
static bool may_keep(const struct copy_reader *r, size_t kept)
{
    if (kept <= COPY_KEEP_MIN)
        return true;
    return kept <= COPY_KEEP_MAX && !r->source_replays &&
           memory_pool_spill_room() >= (int64_t)r->in.cap;
}

/* Frees the part of the buffer that only kept input or an earlier long row needed. */
static void shrink(struct copy_reader *r)
{
    if (r->marked || r->in.cap <= COPY_KEEP_MIN || r->in.len > r->in.cap / 8)
        return;
    r->in.cap = 2 * r->in.len + MOVE_AT;
    r->in.ptr = xrealloc(r->in.ptr, r->in.cap);
    charge_buffers(r);
}

/* Before a row: gives room back that no one will look at again. */
static void forget_read(struct copy_reader *r)
{
    const size_t kept = r->marked ? r->in.len - r->mark : 0;
    size_t from;

    if (!may_keep(r, kept))
        r->marked = false;
    from = r->marked ? r->mark : r->at;
    if (from < MOVE_AT || from < r->in.len - from)
        return;
    memmove(r->in.ptr, r->in.ptr + from, r->in.len - from);
    r->in.len -= from;
    r->at -= from;
    r->mark = 0;
    shrink(r);
}

static enum status append_input(struct copy_reader *r, struct bytes more, struct err *err)
{
    const bool grows = more.len > r->in.cap - r->in.len; /* by doubling */

    if (grows && !memory_pool_admits(r->charge.bytes, r->in.cap + more.len))
        return memory_pool_refuse(err);
    buf_put(&r->in, more.ptr, more.len);
    charge_buffers(r);
    return ST_OK;
}

enum status copy_fill(struct copy_reader *r, size_t len, struct err *err)
{
    size_t limit = r->is_dump ? COPY_DUMP_ROW_MAX : COPY_ROW_MAX;

    if (len > limit)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "row longer than %zu bytes in COPY data", limit);
    while (r->in.len - r->at < len && !r->dry) {
        struct bytes more;
        enum status st = r->source.read(r->source.arg, &more, err);

        if (st == ST_OK)
            st = append_input(r, more, err);
        if (st == ST_NOTFOUND)
            r->dry = true;
        else if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

enum status copy_peek(struct copy_reader *r, size_t i, int *out, struct err *err)
{
    enum status st = r->in.len - r->at > i ? ST_OK : copy_fill(r, i + 1, err);

    if (st == ST_OK)
        *out = r->in.len - r->at > i ? r->in.ptr[r->at + i] : -1;
    return st;
}

struct copy_field *copy_next_field(struct copy_reader *r, size_t n)
{
    struct copy_field *f = &r->fields[r->n_fields < n ? r->n_fields : n];

    r->n_fields++;
    return f;
}

/* What stands behind the end of the data is nobody's. */
static enum status drain(struct copy_reader *r, struct err *err)
{
    while (!r->dry) {
        struct bytes more;
        enum status st = r->source.read(r->source.arg, &more, err);

        if (st == ST_NOTFOUND)
            r->dry = true;
        else if (st != ST_OK)
            return st;
    }
    return ST_NOTFOUND;
}

static enum status split(struct copy_reader *r, size_t n, struct err *err)
{
    return r->format.form == COPY_CSV ? copy_split_csv(r, n, err) : copy_split_text(r, n, err);
}

/* ST_NOTFOUND: there is none. */
static enum status next_line(struct copy_reader *r, struct err *err)
{
    size_t next = 0;
    enum status st = ST_NOTFOUND;

    if (!r->ended) {
        r->line++;
        st = copy_find_line(r, &next, err);
        r->ended |= st == ST_NOTFOUND;
    }
    if (st == ST_OK)
        r->at += next;
    return st == ST_NOTFOUND ? drain(r, err) : st;
}

/* The first line names the columns. */
static enum status check_header(struct copy_reader *r, const char *const *names, size_t n,
                                struct err *err)
{
    if (r->n_fields != n)
        return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                       "wrong number of fields in header line: got %zu, expected %zu", r->n_fields,
                       n);
    for (size_t i = 0; i < n; i++) {
        const struct copy_field *f = &r->fields[i];

        if (f->null)
            return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                           "column name mismatch in header line field %zu: got null value "
                           "(\"%.*s\"), expected \"%s\"",
                           i + 1, (int)r->format.null.len, (const char *)r->format.null.ptr,
                           names[i]);
        if (!bytes_eq(f->value, bytes_str(names[i])))
            return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                           "column name mismatch in header line field %zu: got \"%.*s\", "
                           "expected \"%s\"",
                           i + 1, (int)(f->value.len < 100 ? f->value.len : 100),
                           (const char *)f->value.ptr, names[i]);
    }
    return ST_OK;
}

static enum status read_header(struct copy_reader *r, const char *const *names, size_t n,
                               struct err *err)
{
    enum status st = next_line(r, err);

    if (r->format.header != COPY_HEADER_MATCH || (st != ST_OK && st != ST_NOTFOUND))
        return st;
    if (st == ST_NOTFOUND)
        r->text = bytes_str(""); /* no line names nothing */
    TRY(split(r, n, err));
    st = check_header(r, names, n, err);
    if (st != ST_OK)
        copy_explain_fields(r, n, err);
out:
    return st;
}

/* Binary */

/* The next n bytes, which must be there. */
static enum status take(struct copy_reader *r, size_t n, struct bytes *out, const char *missing,
                        struct err *err)
{
    enum status st = ST_OK;

    TRY(copy_fill(r, n, err));
    if (r->in.len - r->at < n)
        return copy_bad(err, missing);
    *out = bytes_of(r->in.ptr + r->at, n);
    r->at += n;
out:
    return st;
}

static uint32_t be(struct bytes b)
{
    uint32_t v = 0;

    for (size_t i = 0; i < b.len; i++)
        v = v << 8 | b.ptr[i];
    return v;
}

static enum status read_binary_header(struct copy_reader *r, struct err *err)
{
    static const char no_length[] = "invalid COPY file header (missing length)";
    struct bytes b = {0};
    enum status st = ST_OK;

    TRY(take(r, COPY_SIGNATURE_LEN, &b, "COPY file signature not recognized", err));
    if (!bytes_eq(b, bytes_of(copy_signature, COPY_SIGNATURE_LEN)))
        return copy_bad(err, "COPY file signature not recognized");
    TRY(take(r, 4, &b, "invalid COPY file header (missing flags)", err));
    if ((be(b) & 1u << 16) != 0)
        return copy_bad(err, "invalid COPY file header (WITH OIDS)");
    if (be(b) >> 16 != 0)
        return copy_bad(err, "unrecognized critical flags in COPY file header");
    TRY(take(r, 4, &b, no_length, err));
    if (be(b) > INT32_MAX)
        return copy_bad(err, no_length);
    TRY(take(r, be(b), &b, "invalid COPY file header (wrong length)", err));
out:
    return st;
}

static enum status end_binary(struct copy_reader *r, struct err *err)
{
    int c;
    enum status st = copy_peek(r, 0, &c, err);

    if (st == ST_OK && c != -1)
        st = copy_bad(err, "received copy data after EOF marker");
    return st == ST_OK ? ST_NOTFOUND : st;
}

/* A row is measured before it is shown: bytes that come later may move those that are there. */
static enum status next_binary(struct copy_reader *r, size_t n, struct err *err)
{
    static const char cut[] = "unexpected EOF in COPY data";
    size_t start, len = 2;
    struct bytes b = {0};
    enum status st = ST_OK;

    r->line++;
    TRY(copy_fill(r, 2, err));
    if (r->in.len - r->at < 2)
        return ST_NOTFOUND; /* the mark of the end may be missing, as with PostgreSQL */
    TRY(take(r, 2, &b, cut, err));
    if (be(b) == UINT16_MAX)
        return end_binary(r, err);
    if (be(b) != n)
        return err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                       "row field count is %d, expected %zu", (int16_t)be(b), n);
    start = r->at - 2;
    for (size_t i = 0; i < n; i++) {
        int32_t size;

        TRY(take(r, 4, &b, cut, err));
        size = (int32_t)be(b);
        if (size < NULL_LEN)
            return copy_bad(err, "invalid field size");
        len += 4 + (size_t)(size == NULL_LEN ? 0 : size);
        if (len > COPY_ROW_MAX)
            return copy_fill(r, len, err);
        TRY(take(r, size == NULL_LEN ? 0 : (size_t)size, &b, cut, err));
    }
    for (size_t i = 0, at = start + 2; i < n; i++) {
        uint32_t size = be(bytes_of(r->in.ptr + at, 4));

        *copy_next_field(r, n) = (struct copy_field){
            .null = size == (uint32_t)NULL_LEN,
            .value = bytes_of(r->in.ptr + at + 4, size == (uint32_t)NULL_LEN ? 0 : size)};
        at += 4 + r->fields[i].value.len;
    }
out:
    return st;
}

static enum status begin(struct copy_reader *r, const char *const *names, size_t n, struct err *err)
{
    enum status st;

    r->begun = true;
    if (r->format.form == COPY_BINARY)
        return read_binary_header(r, err);
    st = copy_take_byte_order_mark(r, err);
    return st != ST_OK || r->format.header == COPY_HEADER_NONE ? st : read_header(r, names, n, err);
}

enum status copy_read(struct copy_reader *r, const char *const *names, size_t n, struct err *err)
{
    enum status st = ST_OK;

    if (r->cap_fields < n + 1) {
        r->cap_fields = n + 1;
        r->fields = xrealloc(r->fields, r->cap_fields * sizeof *r->fields);
    }
    if (!r->begun)
        st = begin(r, names, n, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    r->n_fields = 0;
    r->text = (struct bytes){0};
    forget_read(r);
    if (r->format.form == COPY_BINARY)
        return next_binary(r, n, err);
    TRY(next_line(r, err));
    TRY(split(r, n, err));
out:
    return st;
}
