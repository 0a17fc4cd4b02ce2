#include "tools/meridiand/monitor/rows.h"

#include <inttypes.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"

void text_rows_init(struct text_rows *rows, size_t width)
{
    ASSERT(width > 0);
    *rows = (struct text_rows){.width = width};
    arena_init(&rows->mem, 0);
}

void text_rows_fini(struct text_rows *rows)
{
    ARRAY_FINI(rows);
    arena_fini(&rows->mem);
}

void text_rows_put_text(struct text_rows *rows, const char *text)
{
    *ARRAY_PUSH(rows) = text != NULL ? arena_strdup(&rows->mem, text) : NULL;
}

void text_rows_put_bytes(struct text_rows *rows, struct bytes text)
{
    *ARRAY_PUSH(rows) =
        text.len > 0 ? arena_strndup(&rows->mem, (const char *)text.ptr, text.len) : "";
}

void text_rows_put_number(struct text_rows *rows, int64_t number)
{
    *ARRAY_PUSH(rows) = number >= 0 ? arena_printf(&rows->mem, "%" PRId64, number) : NULL;
}

size_t text_rows_count(const struct text_rows *rows)
{
    ASSERT(rows->n % rows->width == 0);
    return rows->n / rows->width;
}

const char *const *text_rows_at(const struct text_rows *rows, size_t i)
{
    return rows->items + i * rows->width;
}

void text_rows_sort(struct text_rows *rows, int (*compare)(const void *a, const void *b))
{
    if (rows->n > 0)
        qsort(rows->items, text_rows_count(rows), rows->width * sizeof *rows->items, compare);
}

int text_rows_by_time(const void *a, const void *b)
{
    const char *const *x = a, *const *y = b;
    int order = 0;

    for (size_t i = 0; i < 2 && order == 0; i++)
        order = strverscmp(x[i] != NULL ? x[i] : "", y[i] != NULL ? y[i] : "");
    return order;
}

/* The width, then each value: 0 for null, or 1 and its bytes. */
void text_rows_encode(const struct text_rows *rows, struct buf *out)
{
    buf_put_varint(out, rows->width);
    for (size_t i = 0; i < rows->n; i++) {
        buf_put_u8(out, rows->items[i] != NULL);
        if (rows->items[i] != NULL)
            buf_put_bytes(out, bytes_str(rows->items[i]));
    }
}

static const char *decode_value(struct rd *r, struct arena *mem)
{
    return rd_u8(r) == 0 ? NULL : rd_text(r, mem);
}

bool text_rows_decode(struct bytes in, struct text_rows *rows)
{
    struct rd r = rd_of(in);
    uint64_t width = rd_varint(&r);
    size_t before = rows->n;

    while (!r.bad && width > 0 && rd_left(&r) > 0) {
        for (size_t i = 0; !r.bad && (i < width || i < rows->width); i++) {
            const char *value = i < width ? decode_value(&r, &rows->mem) : NULL;

            if (i < rows->width)
                *ARRAY_PUSH(rows) = value;
        }
    }
    if (r.bad)
        rows->n = before;
    return !r.bad;
}

int64_t wall_clock_us(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    return now.tv_sec * (int64_t)(NS_PER_S / NS_PER_US) + now.tv_nsec / NS_PER_US;
}
