#include "sql/catalog/exclusion.h"

#include "sql/catalog/catalog_int.h"
#include "sql/types/multirange.h"
#include "sql/types/range.h"

const char *exclusion_method_name(const struct exclusion *x)
{
    return x->method == EXCLUSION_GIST ? "gist" : x->method == EXCLUSION_HASH ? "hash" : "btree";
}

const char *exclusion_operator(const struct exclusion *x, size_t part)
{
    return part < x->n_equal ? "=" : part < x->n_equal + x->n_overlap ? "&&" : "<>";
}

const struct extension *exclusion_extension(const struct table *t, const struct index *ix)
{
    if (ix->exclusion == NULL || ix->exclusion->method != EXCLUSION_GIST)
        return NULL;
    for (size_t i = 0; i < ix->n_parts; i++) {
        const enum sql_type type = t->columns[ix->parts[i].column].type;

        if (!type_is_range(type) && !type_is_multirange(type))
            return extension_named("btree_gist");
    }
    return NULL;
}

void exclusion_encode(struct buf *out, const struct index *ix)
{
    buf_put_u8(out, (uint8_t)ix->exclusion->method);
    buf_put_varint(out, ix->exclusion->n_equal);
    buf_put_varint(out, ix->exclusion->n_overlap);
    buf_put(out, ix->exclusion->declared, ix->n_parts);
}

void exclusion_decode(struct rd *r, struct arena *mem, const struct table *t, struct index *io)
{
    struct exclusion *x;
    uint8_t method = rd_u8(r);

    r->bad |= method < EXCLUSION_BTREE || method > EXCLUSION_HASH;
    if (r->bad)
        return;
    io->exclusion = x = arena_zalloc(mem, sizeof *x);
    x->method = (enum exclusion_method)method;
    x->n_equal = get_count(r, io->n_parts);
    x->n_overlap = get_count(r, io->n_parts - x->n_equal);
    for (size_t i = 0; i < io->n_parts; i++) {
        x->declared[i] = rd_u8(r);
        r->bad |= x->declared[i] >= io->n_parts;
    }
    for (size_t i = x->n_equal; i < x->n_equal + x->n_overlap; i++)
        r->bad |= !type_is_range(t->columns[io->parts[i].column].type);
    r->bad |= io->unique || io->primary;
}
