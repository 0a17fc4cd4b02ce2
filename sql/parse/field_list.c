#include "sql/parse/field_list.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "sql/types/utf8.h"

static const char opening[] = "/*fields,", closing[] = "*/";

void field_list_begin(struct buf *out)
{
    buf_put(out, opening, strlen(opening));
}

/* Nothing in the list may end the comment, or look like a quote to those who scan stored SQL. */
void field_list_add(struct buf *out, size_t call, const char *name)
{
    buf_printf(out, "%zu.", call);
    for (const uint8_t *c = (const uint8_t *)name; *c != 0; c++) {
        if (*c == '_' || (*c < 0x80 && isalnum(*c)))
            buf_put_u8(out, *c);
        else
            buf_printf(out, "%%%02x", *c);
    }
    buf_put_u8(out, ',');
}

void field_list_end(struct buf *out)
{
    buf_put(out, closing, strlen(closing));
}

const char *field_list_before(struct bytes sql, int pos, struct arena *mem)
{
    size_t end = utf8_offset(sql, (size_t)pos - 1), n = strlen(closing), begin;

    if (end <= n || memcmp(sql.ptr + end - n, closing, n) != 0)
        return NULL;
    for (begin = end - n; begin > 0 && sql.ptr[begin] != '/';)
        begin--;
    if (!bytes_starts(bytes_of(sql.ptr + begin, end - begin), bytes_str(opening)))
        return NULL;
    return arena_strndup(mem, (const char *)sql.ptr + begin, end - begin);
}

bool field_list_has(const char *list, size_t call, const char *name)
{
    struct buf entry = {0};
    bool found;

    buf_put_u8(&entry, ',');
    field_list_add(&entry, call, name);
    buf_put_u8(&entry, 0);
    found = strstr(list, (const char *)entry.ptr) != NULL;
    buf_fini(&entry);
    return found;
}
