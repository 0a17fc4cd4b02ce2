#include "stored_rows.h"

#include <stdlib.h>
#include <string.h>

static size_t text_bytes(const PGresult *res, size_t limit)
{
    size_t bytes = strlen(PQcmdStatus((PGresult *)res)) + 1;

    for (int column = 0; column < PQnfields(res); column++)
        bytes += strlen(PQfname(res, column)) + 1;
    for (int row = 0; row < PQntuples(res) && bytes <= limit; row++)
        for (int column = 0; column < PQnfields(res); column++)
            if (!PQgetisnull(res, row, column))
                bytes += (size_t)PQgetlength(res, row, column) + 1;
    return bytes;
}

/* Appends a text, or nothing for NULL, and the offset of the next one. */
static void put_text(struct stored_rows *s, uint32_t **io_offset, const char *text)
{
    uint32_t at = **io_offset;
    size_t len = text == NULL ? 0 : strlen(text) + 1;

    if (text != NULL)
        memcpy((char *)s + at, text, len);
    *++*io_offset = at + (uint32_t)len;
}

struct stored_rows *stored_rows_new(const PGresult *res, size_t bytes_max)
{
    size_t n_rows = (size_t)PQntuples(res), n_columns = (size_t)PQnfields(res);
    size_t head = sizeof(struct stored_rows) + ((2 + n_rows) * n_columns + 2) * sizeof(uint32_t);
    size_t bytes = head + text_bytes(res, bytes_max);
    struct stored_rows *s = bytes > bytes_max || bytes > UINT32_MAX ? NULL : malloc(bytes);
    uint32_t *offset;

    if (s == NULL)
        return NULL;
    atomic_init(&s->refs, 1);
    s->bytes = (uint32_t)bytes;
    s->n_rows = (uint32_t)n_rows;
    s->n_columns = (uint32_t)n_columns;
    offset = &s->words[n_columns];
    *offset = (uint32_t)head;
    for (int column = 0; column < PQnfields(res); column++) {
        s->words[column] = PQftype(res, column);
        put_text(s, &offset, PQfname(res, column));
    }
    put_text(s, &offset, PQcmdStatus((PGresult *)res));
    for (int row = 0; row < PQntuples(res); row++)
        for (int column = 0; column < PQnfields(res); column++)
            put_text(s, &offset,
                     PQgetisnull(res, row, column) ? NULL : PQgetvalue(res, row, column));
    return s;
}

void stored_rows_unref(struct stored_rows *s)
{
    if (s != NULL && atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) == 1)
        free(s);
}
