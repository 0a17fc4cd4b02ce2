/* The sections of a descriptor that say in whose rows a table and its indexes lie. */
#include "sql/catalog/catalog_int.h"

bool table_levels_encode(struct buf *out, const struct table *t)
{
    if (t->n_levels == 0 && !t->has_inner)
        return false;
    buf_put_u8(out, t->has_inner);
    for (size_t i = 0; i < t->n_levels; i++) {
        buf_put_varint(out, t->levels[i].table);
        buf_put_varint(out, t->levels[i].index);
        buf_put_varint(out, t->levels[i].n_parts);
    }
    return true;
}

void table_levels_decode(struct rd *r, struct arena *mem, struct table *io)
{
    struct key_level *levels = arena_alloc(mem, CATALOG_KEY_PARTS_MAX * sizeof *levels);

    io->has_inner = rd_u8(r) != 0;
    io->levels = levels;
    for (io->n_levels = 0; !r->bad && rd_left(r) > 0; io->n_levels++) {
        struct key_level *level = &levels[io->n_levels];

        if (io->n_levels == CATALOG_KEY_PARTS_MAX) {
            r->bad = true;
            return;
        }
        level->table = (uint32_t)rd_varint(r);
        level->index = (uint32_t)rd_varint(r);
        level->n_parts = rd_varint(r);
        r->bad |= level->n_parts == 0 || level->n_parts > io->indexes[0].n_parts;
    }
}

bool index_levels_encode(struct buf *out, const struct index *ix)
{
    if (ix->n_levels == 0)
        return false;
    buf_put_varint(out, ix->id);
    buf_put_varint(out, ix->n_levels);
    return true;
}

void index_levels_decode(struct rd *r, const struct table *t, struct index *io)
{
    const size_t n = get_count(r, t->n_levels);

    if (io == NULL || n == 0 || io->primary || t->levels[n - 1].n_parts > io->n_parts)
        r->bad = true;
    else
        io->n_levels = n;
}
