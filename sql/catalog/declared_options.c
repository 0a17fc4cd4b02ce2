#include "sql/catalog/declared_options.h"

#include <string.h>

#include "base/text.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/term_class.h"
#include "sql/parse/deparse.h"
#include "sql/types/multirange.h"

const char *index_method_name(const struct index *ix)
{
    if (ix->exclusion != NULL)
        return exclusion_method_name(ix->exclusion);
    if (ix->declared != NULL && ix->declared->method != NULL)
        return ix->declared->method;
    return index_is_hash(ix) ? "hash" : index_is_inverted(ix) ? "gin" : "btree";
}

const struct extension *declared_class_extension(const char *name)
{
    if (strcmp(name, "gist_trgm_ops") == 0)
        return term_class_extension(TERMS_TRIGRAM);
    return strncmp(name, "citext_", strlen("citext_")) == 0 ? extension_named("citext") : NULL;
}

const struct extension *declared_method_extension(const struct index *ix, size_t part,
                                                  enum sql_type type)
{
    bool is_ordered_gist = strcmp(index_method_name(ix), "gist") == 0 && !index_is_inverted(ix);

    return is_ordered_gist && index_declared_class(ix, part) == NULL && !type_is_range(type) &&
                   !type_is_multirange(type)
               ? extension_named("btree_gist")
               : NULL;
}

const char *index_class_text(const struct catalog *c, const struct search_path *path,
                             const struct index *ix, size_t part, struct arena *mem)
{
    const char *name = index_declared_class(ix, part);
    const struct extension *e = name != NULL ? declared_class_extension(name) : NULL;
    const struct object *installed;
    struct buf out = {0};

    if (name == NULL && ix->classes[part] != TERMS_JSONB_PATH && ix->classes[part] != TERMS_TRIGRAM)
        return "";
    if (name == NULL) {
        name = term_class_name(ix->classes[part]);
        e = term_class_extension(ix->classes[part]);
    }
    installed = extension_installed(c, e);
    buf_put_u8(&out, ' ');
    if (installed != NULL && (path == NULL || !extension_is_visible(c, path, e, NULL))) {
        deparse_ident(&out, extension_schema_name(c, installed));
        buf_put_u8(&out, '.');
    }
    deparse_ident(&out, name);
    return buf_finish(&out, mem);
}

/* As in PostgreSQL, a value is quoted unless it could be a name. */
static void put_value(struct buf *out, const char *value)
{
    size_t start = out->len;

    deparse_ident(out, value);
    if (out->ptr[start] != '"')
        return;
    out->len = start;
    deparse_literal(out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(value)});
}

const char *declared_options_text(const struct declared_options *d, struct arena *mem)
{
    struct buf out = {0};

    if (d == NULL || d->n == 0)
        return NULL;
    for (size_t i = 0; i < d->n; i++) {
        buf_printf(&out, "%s%s=", i > 0 ? ", " : "", d->items[i].name);
        put_value(&out, d->items[i].value);
    }
    return buf_finish(&out, mem);
}

static void put_optional(struct buf *out, const char *s)
{
    buf_put_bytes(out, bytes_str(s != NULL ? s : ""));
}

static const char *get_optional(struct rd *r, struct arena *mem)
{
    const char *s = rd_text(r, mem);

    return s[0] != 0 ? s : NULL;
}

void declared_options_encode(struct buf *out, uint32_t index, const struct declared_options *d)
{
    size_t n_classes = CATALOG_KEY_PARTS_MAX;

    while (n_classes > 0 && d->classes[n_classes - 1] == NULL)
        n_classes--;
    buf_put_varint(out, index);
    put_optional(out, d->method);
    buf_put_varint(out, n_classes);
    for (size_t i = 0; i < n_classes; i++)
        put_optional(out, d->classes[i]);
    buf_put_varint(out, d->n);
    for (size_t i = 0; i < d->n; i++) {
        buf_put_bytes(out, bytes_str(d->items[i].name));
        buf_put_bytes(out, bytes_str(d->items[i].value));
    }
}

void declared_options_decode(struct rd *r, struct arena *mem, struct table *io)
{
    struct declared_options *d = arena_zalloc(mem, sizeof *d);
    uint64_t id = rd_varint(r), n;
    const struct index *ix = table_index_by_id(io, (uint32_t)id);

    if (ix != NULL)
        ((struct index *)(uintptr_t)ix)->declared = d; /* the table is still being decoded */
    else
        io->declared = d;
    d->method = get_optional(r, mem);
    n = rd_varint(r);
    r->bad |= (ix == NULL && id != 0) || n > CATALOG_KEY_PARTS_MAX;
    for (size_t i = 0; !r->bad && i < n; i++)
        d->classes[i] = get_optional(r, mem);
    n = rd_varint(r);
    r->bad |= n > DECLARED_OPTIONS_MAX;
    d->items = r->bad ? NULL : arena_alloc(mem, (n + 1) * sizeof *d->items);
    for (; !r->bad && d->n < n; d->n++) {
        d->items[d->n].name = rd_text(r, mem);
        d->items[d->n].value = rd_text(r, mem);
    }
}
