#include "base/audit_record.h"

#include <inttypes.h>

#include "base/text.h"
#include "base/utf8_valid.h"

static void put_string(struct buf *out, struct bytes text)
{
    buf_put_u8(out, '"');
    for (size_t at = 0; at < text.len;) {
        const uint8_t *p = text.ptr + at;
        size_t len = utf8_valid_step(p, text.len - at);

        if (len == 0)
            buf_printf(out, "\\\\x%02x", *p);
        else if (*p < ' ' || *p == 0x7f || (*p == 0xc2 && p[1] < 0xa0))
            buf_printf(out, "\\u%04x", p[len - 1]);
        else if (*p == '"' || *p == '\\')
            buf_printf(out, "\\%c", *p);
        else
            buf_put(out, p, len);
        at += len > 0 ? len : 1;
    }
    buf_put_u8(out, '"');
}

static void put_key(struct audit_record *r, const char *key)
{
    buf_printf(&r->fields, ",\"%s\":", key);
    r->list = NULL;
}

void audit_put_clipped(struct audit_record *r, const char *key, const char *value, size_t max)
{
    if (value == NULL)
        return;
    put_key(r, key);
    put_string(&r->fields, bytes_of(value, strnlen(value, max)));
}

void audit_put_text(struct audit_record *r, const char *key, const char *value)
{
    if (value != NULL)
        audit_put_clipped(r, key, value, strlen(value));
}

void audit_put_number(struct audit_record *r, const char *key, int64_t value)
{
    put_key(r, key);
    buf_printf(&r->fields, "%" PRId64, value);
}

void audit_put_bool(struct audit_record *r, const char *key, bool value)
{
    put_key(r, key);
    buf_put_str(&r->fields, value ? "true" : "false");
}

void audit_put_item(struct audit_record *r, const char *key, const char *value)
{
    if (value == NULL)
        return;
    if (same_text(r->list, key)) {
        r->fields.ptr[r->fields.len - 1] = ','; /* replaces the closing bracket */
    } else {
        put_key(r, key);
        buf_put_u8(&r->fields, '[');
    }
    put_string(&r->fields, bytes_str(value));
    buf_put_u8(&r->fields, ']');
    r->list = key;
}
