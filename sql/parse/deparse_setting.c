#include <strings.h>

#include "base/text.h"
#include "sql/parse/deparse.h"

const char *deparse_setting(const char *name, const struct expr_list *values, struct arena *mem)
{
    bool names = strcasecmp(name, "search_path") == 0;
    struct buf out = {0};

    for (size_t i = 0; i < values->n; i++) {
        const struct expr *e = values->items[i];

        if (i > 0)
            buf_put(&out, ", ", 2);
        if (names && e->kind == EXPR_CONST && e->konst.value.type == TYPE_UNKNOWN) {
            deparse_ident(
                &out, arena_strndup(mem, (const char *)e->konst.value.s.ptr, e->konst.value.s.len));
        } else if (e->kind == EXPR_CONST && e->konst.value.type == TYPE_UNKNOWN) {
            buf_put(&out, e->konst.value.s.ptr, e->konst.value.s.len);
        } else if (e->kind == EXPR_CONST) {
            struct bytes t = datum_text(&e->konst.value, mem);

            if (e->konst.value.type == TYPE_BOOL)
                t = bytes_str(e->konst.value.b ? "on" : "off");
            buf_put(&out, t.ptr, t.len);
        } else {
            const char *t = deparse_expr(e, mem);

            buf_put(&out, t, strlen(t));
        }
    }
    return buf_finish(&out, mem);
}
