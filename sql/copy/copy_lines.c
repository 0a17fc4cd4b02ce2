/* Where the lines of text and CSV end. */
#include "sql/copy/copy_int.h"
#include "sql/types/utf8.h"

static enum status bad_end(const struct copy_reader *r, bool newline, struct err *err)
{
    const char *what = newline ? "newline" : "carriage return";
    bool csv = r->format.form == COPY_CSV;

    (void)err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT, "%s %s found in data",
                  csv ? "unquoted" : "literal", what);
    if (csv)
        return err_hint(err, "Use quoted CSV field to represent %s.", what);
    return err_hint(err, "Use \"\\%c\" to represent %s.", newline ? 'n' : 'r', what);
}

/* A line end stands at i. All of them must be as the first one is. */
static enum status end_line(struct copy_reader *r, size_t i, size_t *out_next, struct err *err)
{
    enum copy_line_end found = LINE_END_NL;
    int next = -1;
    enum status st = ST_OK;

    if (r->in.ptr[r->at + i] == '\r') {
        TRY(copy_peek(r, i + 1, &next, err));
        found = next == '\n' ? LINE_END_CRNL : LINE_END_CR;
    }
    if (found == LINE_END_CRNL && r->line_end == LINE_END_CR)
        found = LINE_END_CR; /* the newline begins the next line, and is wrong there */
    if (r->line_end != LINE_END_UNKNOWN && r->line_end != found)
        return bad_end(r, found == LINE_END_NL, err);
    r->line_end = found;
    *out_next = i + (found == LINE_END_CRNL ? 2 : 1);
out:
    return st;
}

static enum status bad_marker(bool corrupt, struct err *err)
{
    return copy_bad(err, corrupt ? "end-of-copy marker corrupt"
                                 : "end-of-copy marker does not match previous newline style");
}

/* Is the backslash at i the data's end, as a dot and a line end follow it? In a text nothing else may begin so. The end of what the
 * source has is no line end here. */
static enum status end_marker(struct copy_reader *r, size_t i, bool *out, struct err *err)
{
    bool csv = r->format.form == COPY_CSV;
    int c;
    enum status st = ST_OK;

    *out = false;
    TRY(copy_peek(r, i + 1, &c, err));
    if (c != '.')
        return ST_OK;
    TRY(copy_peek(r, i + 2, &c, err));
    if (r->line_end == LINE_END_CRNL) {
        if (c != '\r')
            return csv ? ST_OK : bad_marker(c != '\n', err);
        TRY(copy_peek(r, i + 3, &c, err));
    }
    if (c != '\n' && c != '\r')
        return csv ? ST_OK : bad_marker(true, err);
    if (r->line_end != LINE_END_UNKNOWN && c != (r->line_end == LINE_END_CR ? '\r' : '\n'))
        return bad_marker(false, err);
    *out = true;
out:
    return st;
}

/* The next byte from *io_i on that means something; -1 at the end of the data. */
static enum status next_stop(struct copy_reader *r, size_t *io_i, int *out, struct err *err)
{
    for (;;) {
        const uint8_t *at = r->in.ptr + r->at, *end = r->in.ptr + r->in.len, *p = at + *io_i;
        enum status st;

        while (p < end && !r->stops[*p])
            p++;
        *io_i = (size_t)(p - at);
        *out = p < end ? *p : -1;
        if (p < end || r->dry)
            return ST_OK;
        st = copy_fill(r, *io_i + 1, err);
        if (st != ST_OK)
            return st;
    }
}

/* Inside quotes a line goes on. */
struct quoting {
    bool open;
    bool escaped; /* the byte before was an escape that counts */
};

static void pass_csv(struct copy_reader *r, struct quoting *q, int c)
{
    const struct copy_format *f = &r->format;
    bool toggles = c == (uint8_t)f->quote && !q->escaped;

    q->escaped = f->escape != f->quote && q->open && c == (uint8_t)f->escape && !q->escaped;
    if (toggles)
        q->open = !q->open;
    else if (q->open && c == (r->line_end == LINE_END_NL ? '\n' : '\r'))
        r->line++;
}

static enum status finish(struct copy_reader *r, size_t len, size_t next, size_t *out_next,
                          struct err *err)
{
    struct bytes line = bytes_of(r->in.ptr + r->at, len);
    enum status st;

    if (charset_converts(r->format.charset) && len > 0) {
        buf_reset(&r->decoded);
        st = charset_decode(r->format.charset, line, &r->decoded, err);
        line = buf_bytes(&r->decoded);
        if (st == ST_OK)
            st = utf8_check(line, err); /* refuses zero bytes */
    } else {
        st = utf8_check(bytes_of(line.ptr, next), err);
        if (st != ST_OK && err != NULL && memchr(line.ptr, 0, len) == NULL)
            (void)err_hint(err, "If the file is not UTF-8, specify its encoding, such as "
                                "ENCODING 'WIN1252' or 'LATIN1'.");
    }
    if (st != ST_OK)
        return st;
    r->text = line;
    *out_next = next;
    return ST_OK;
}

enum status copy_find_line(struct copy_reader *r, size_t *out_next, struct err *err)
{
    bool csv = r->format.form == COPY_CSV;
    struct quoting q = {0};
    size_t i = 0, last = 0;
    enum status st = ST_OK;

    for (;; i++) {
        size_t next = 0;
        bool ends;
        int c;

        TRY(next_stop(r, &i, &c, err));
        q.escaped &= i == last; /* only what stands right behind an escape is escaped */
        last = i + 1;
        if (c == -1) {
            size_t left = r->in.len - r->at; /* a backslash at the very end has nothing to take */

            return left == 0 ? ST_NOTFOUND : finish(r, left, left, out_next, err);
        }
        if (c == '\\' && (csv ? i == 0 : true)) {
            TRY(end_marker(r, i, &ends, err));
            r->ended = ends;
            if (ends)
                return i == 0 ? ST_NOTFOUND : finish(r, i, i, out_next, err);
        }
        if (csv)
            pass_csv(r, &q, c);
        else if (c == '\\')
            i++; /* whatever it is: it belongs to the line */
        if ((c == '\n' || c == '\r') && !q.open) {
            TRY(end_line(r, i, &next, err));
            return finish(r, i, next, out_next, err);
        }
    }
out:
    return st;
}
