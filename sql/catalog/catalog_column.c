/* A column of a table, a view or a composite type as bytes. */
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/collations.h"
#include "sql/types/type_ops.h"

/* Bits of a column. */
enum {
    COLUMN_NOT_NULL_BIT = 1,
    COLUMN_HIDDEN_BIT = 2,
    COLUMN_DEFAULT_BIT = 4,
    COLUMN_NO_NEW_NULL_BIT = 8,
    COLUMN_IDENTITY_SHIFT = 4,
    COLUMN_COLLATION_BIT = 128 /* its number follows the default */
};

static void encode_after_id(struct buf *out, const struct column *c)
{
    put_string(out, c->name);
    buf_put_varint(out, type_oid(c->type));
    buf_put_u32(out, (uint32_t)c->typmod);
    buf_put_u8(out, (uint8_t)((c->not_null ? COLUMN_NOT_NULL_BIT : 0) |
                              (c->hidden ? COLUMN_HIDDEN_BIT : 0) |
                              (c->default_sql != NULL ? COLUMN_DEFAULT_BIT : 0) |
                              (c->no_new_null ? COLUMN_NO_NEW_NULL_BIT : 0) |
                              (c->collation != COLLATION_NONE ? COLUMN_COLLATION_BIT : 0) |
                              c->identity << COLUMN_IDENTITY_SHIFT));
    if (c->default_sql != NULL)
        put_string(out, c->default_sql);
    if (c->collation != COLLATION_NONE)
        buf_put_varint(out, c->collation);
}

void column_encode(struct buf *out, const struct column *c)
{
    buf_put_varint(out, c->id);
    encode_after_id(out, c);
}

/* `since` is 0 before cluster version 3. */
void attribute_encode(struct buf *out, const struct column *c)
{
    buf_put_varint(out, (uint64_t)c->since << 32 | c->id);
    encode_after_id(out, c);
}

void column_decode(struct rd *r, struct arena *mem, struct column *out)
{
    uint64_t id = rd_varint(r);
    uint8_t flags;

    out->id = (uint32_t)id;
    out->since = (uint32_t)(id >> 32);
    out->name = rd_text(r, mem);
    out->type = type_by_oid((uint32_t)rd_varint(r));
    out->typmod = (int32_t)rd_u32(r);
    flags = rd_u8(r);
    out->not_null = (flags & COLUMN_NOT_NULL_BIT) != 0;
    out->hidden = (flags & COLUMN_HIDDEN_BIT) != 0;
    out->default_sql = (flags & COLUMN_DEFAULT_BIT) != 0 ? rd_text(r, mem) : NULL;
    out->collation = (flags & COLUMN_COLLATION_BIT) != 0 ? (uint32_t)rd_varint(r) : COLLATION_NONE;
    flags &= (uint8_t)~COLUMN_COLLATION_BIT;
    out->no_new_null = (flags & COLUMN_NO_NEW_NULL_BIT) != 0;
    out->identity = (enum column_identity)(flags >> COLUMN_IDENTITY_SHIFT);
    if (out->type == TYPE_UNKNOWN || flags >> COLUMN_IDENTITY_SHIFT > IDENTITY_BY_DEFAULT ||
        !collation_id_is_valid(out->collation))
        r->bad = true;
}
