#include "sql/bind/kept_edit.h"

#include "base/text.h"
#include "sql/parse/deparse.h"
#include "sql/parse/field_list.h"
#include "sql/types/array.h"
#include "sql/types/utf8.h"

struct edit {
    size_t at, len; /* the bytes that it replaces */
    const char *text;
    struct edit *next; /* further on in the text */
};

static size_t offset_of(const char *sql, int pos)
{
    return utf8_offset(bytes_str(sql), (size_t)pos - 1);
}

/* What is bound twice is noted twice, and must be changed once. */
static void add_edit(struct edit **link, struct edit e, struct arena *mem)
{
    while (*link != NULL && (*link)->at < e.at)
        link = &(*link)->next;
    if (*link != NULL && (*link)->at == e.at)
        return;
    e.next = *link;
    *link = memcpy(arena_alloc(mem, sizeof e), &e, sizeof e);
}

static const char *apply(const char *sql, const struct edit *e, struct arena *mem)
{
    struct buf out = {0};
    size_t done = 0;

    if (e == NULL)
        return sql;
    for (; e != NULL; done = e->at + e->len, e = e->next) {
        buf_put(&out, sql + done, e->at - done);
        buf_put(&out, e->text, strlen(e->text));
    }
    buf_put(&out, sql + done, strlen(sql + done));
    return buf_finish(&out, mem);
}

/* Field lists */

void kept_settle_aliases(const struct bind_calls_use *u)
{
    const struct rte *r = u->rte;
    struct ident_list *aliases = &((struct from_item *)(uintptr_t)u->item)->alias.columns;
    bool has_row_type = false;

    for (size_t i = 0; i < r->n_calls; i++)
        has_row_type |= type_is_composite(r->calls[i]->type);
    while (has_row_type && !r->as_whole_row && aliases->n > 0 &&
           strcmp(aliases->items[aliases->n - 1].name, u->own_names[aliases->n - 1]) == 0)
        aliases->n--;
    for (size_t i = 0; i < aliases->n; i++)
        r->want[i] = true;
}

/* Aliases go by position, so the fields that have one count as used. */
static const char *list_of(const struct bind_calls_use *u, struct arena *mem)
{
    const struct rte *r = u->rte;
    struct buf out = {0};
    size_t at = 0;

    field_list_begin(&out);
    for (size_t call = 0; call < r->n_calls; call++) {
        for (size_t i = 0; i < r->widths[call]; i++, at++) {
            if (r->want[at] || at < u->item->alias.columns.n)
                field_list_add(&out, call, u->own_names[at]);
        }
        at += r->widths[call] == 0;
    }
    field_list_end(&out);
    return buf_finish(&out, mem);
}

const char *kept_list_fields(const char *sql, const struct bind_uses *uses, struct arena *mem)
{
    struct edit *edits = NULL;

    for (const struct bind_calls_use *u = uses->calls; u != NULL; u = u->next) {
        if (u->item->func.fields == NULL)
            add_edit(&edits, (struct edit){offset_of(sql, u->item->pos), 0, list_of(u, mem), NULL},
                     mem);
    }
    return apply(sql, edits, mem);
}

/* Literals */

/* Returns the length of the string literal at `at`. Deparsed SQL doubles every quote inside one. */
static size_t literal_length(const char *at)
{
    const char *end = strchr(at, '\'');

    while (*end == '\'')
        end = strchr(end + 1, '\'') + 1;
    return (size_t)(end - at);
}

static const char *rename_items(struct bytes text, kept_rename_fn rename, void *arg,
                                struct arena *mem)
{
    struct array_iter it;
    struct datum array, item;
    struct buf items = {0};
    bool changed = false;

    if (datum_from_text(TYPE_ARRAY_OF(TEXT), text, mem, &array, NULL) != ST_OK)
        return NULL;
    for (array_open(&array, &it); array_next(&it, mem, &item);) {
        const char *name = item.null ? NULL : rename(arg, item.s);

        changed |= name != NULL;
        item.s = name != NULL ? bytes_str(name) : item.s;
        array_put(&items, &item);
    }
    if (array_make(TYPE_ARRAY_OF(TEXT), &it.shape, &items, NULL, mem, &array, NULL) != ST_OK ||
        !changed)
        return NULL;
    text = datum_text(&array, mem);
    return arena_strndup(mem, (const char *)text.ptr, text.len);
}

const char *kept_rename_literals(const char *sql, const struct bind_uses *uses,
                                 kept_rename_fn rename, void *arg, struct arena *mem)
{
    struct edit *edits = NULL;

    for (const struct bind_literal *l = uses->literals; l != NULL; l = l->next) {
        const char *value = l->type == TYPE_REGCLASS ? rename(arg, l->at->konst.value.s)
                            : l->type == TYPE_ARRAY_OF(REGCLASS)
                                ? rename_items(l->at->konst.value.s, rename, arg, mem)
                                : NULL;
        struct buf text = {0};
        size_t at;

        if (value == NULL)
            continue;
        at = offset_of(sql, l->at->pos);
        deparse_literal(&text, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(value)});
        add_edit(&edits, (struct edit){at, literal_length(sql + at), buf_finish(&text, mem), NULL},
                 mem);
    }
    return apply(sql, edits, mem);
}
