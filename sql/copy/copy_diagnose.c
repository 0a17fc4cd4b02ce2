/* Names the cause when COPY's input is a file in another encoding or dialect than was specified. */
#include "sql/copy/copy_int.h"

enum { PROBE_LEN = 4 };

static bool begins_with(struct bytes text, const char *mark)
{
    size_t len = strlen(mark);

    return text.len >= len && memcmp(text.ptr, mark, len) == 0;
}

/* Without a byte order mark, ASCII text in UTF-16 has a zero in every second byte. */
static bool is_utf16(struct bytes head)
{
    const uint8_t *p = head.ptr;

    if (begins_with(head, "\xff\xfe") || begins_with(head, "\xfe\xff"))
        return true;
    return head.len >= PROBE_LEN && (p[0] == 0) == (p[2] == 0) && (p[1] == 0) == (p[3] == 0) &&
           (p[0] == 0) != (p[1] == 0);
}

enum status copy_take_byte_order_mark(struct copy_reader *r, struct err *err)
{
    const struct charset *charset = r->format.charset;
    struct bytes head;
    enum status st = copy_fill(r, PROBE_LEN, err);

    if (st != ST_OK || r->in.len == r->at || charset_passes_bytes(charset))
        return st;
    head = bytes_of(r->in.ptr + r->at, r->in.len - r->at);
    if (is_utf16(head)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                      "COPY data is encoded in UTF-16, which is not supported");
        return err_hint(err, "Save the file as UTF-8, or convert it: iconv -f UTF-16 -t UTF-8.");
    }
    if (r->is_dump || !begins_with(head, COPY_BYTE_ORDER_MARK))
        return ST_OK;
    if (charset_converts(charset)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_BAD_COPY_FILE_FORMAT,
                      "COPY data begins with a UTF-8 byte order mark, but is read as %s",
                      charset->encoding->name);
        return err_hint(err, "Specify ENCODING 'UTF8'.");
    }
    r->at += strlen(COPY_BYTE_ORDER_MARK);
    r->skipped_byte_order_mark = true;
    return ST_OK;
}

/* Counts the fields that the line would have with another delimiter. */
static size_t count_fields(const struct copy_reader *r, char delimiter)
{
    bool quoted = false;
    size_t n = 1;

    for (size_t i = 0; i < r->text.len; i++) {
        char c = (char)r->text.ptr[i];

        quoted ^= r->format.form == COPY_CSV && c == r->format.quote;
        n += !quoted && c == delimiter;
    }
    return n;
}

void copy_explain_fields(const struct copy_reader *r, size_t n, struct err *err)
{
    static const struct {
        char delimiter;
        const char *name, *option;
    } others[] = {{';', "semicolons", "';'"},
                  {'\t', "tabs", "E'\\t'"},
                  {',', "commas", "','"},
                  {'|', "vertical bars", "'|'"}};

    if (err == NULL || r->format.form == COPY_BINARY || r->n_fields == n)
        return;
    if (r->text.len == 0) {
        (void)err_detail(err, "The line is empty, but %zu fields are expected.", n);
        (void)err_hint(err, "Remove empty lines, including those at the end of the file.");
        return;
    }
    for (size_t i = 0; n > 1 && i < sizeof others / sizeof others[0]; i++) {
        if (others[i].delimiter == r->format.delimiter || count_fields(r, others[i].delimiter) != n)
            continue;
        (void)err_detail(err, "The fields of the line appear to be separated by %s.",
                         others[i].name);
        (void)err_hint(err, "Specify DELIMITER %s%s.", others[i].option,
                       r->format.form == COPY_CSV ? "" : ", and FORMAT csv for a CSV file");
        return;
    }
}
