/*
 * catalog_int.h - objects as bytes: what the files share that write and read them. catalog_desc.c has what all kinds have, and tables;
 * catalog_kinds.c the others.
 */
#ifndef MRD_SQL_CATALOG_INT_H
#define MRD_SQL_CATALOG_INT_H

#include "base/text.h"
#include "sql/catalog/catalog.h"

static inline void put_string(struct buf *out, const char *s)
{
    buf_put_bytes(out, bytes_str(s));
}

/* Small numbers of either sign in few bytes. */
static inline void put_signed(struct buf *out, int64_t v)
{
    buf_put_varint(out, (uint64_t)v << 1 ^ (uint64_t)(v >> 63));
}

static inline int64_t get_signed(struct rd *r)
{
    uint64_t v = rd_varint(r);

    return (int64_t)(v >> 1 ^ -(v & 1));
}

/* A count that cannot exceed `max`; too large marks the input as bad. */
static inline size_t get_count(struct rd *r, size_t max)
{
    uint64_t n = rd_varint(r);

    if (n > max) {
        r->bad = true;
        return 0;
    }
    return (size_t)n;
}

/* Returns the object in `parent` that is stored under the prefix and the name, or NULL. */
static inline const struct object *find_child(const struct catalog *c, uint32_t parent,
                                              const char *prefix, const char *name)
{
    size_t n;
    const struct object *const *all = catalog_children(c, parent, prefix, &n);

    for (size_t i = 0; i < n; i++) {
        if (strcmp(all[i]->name + strlen(prefix), name) == 0)
            return all[i];
    }
    return NULL;
}

/* The type in which a descriptor holds a value. Enums are kept as their codes, which no catalog is
 * needed for. */
static inline enum sql_type stored_value_type(enum sql_type type)
{
    if (type_user_id(type) == 0)
        return type;
    if (type_is_record(type)) /* its own bytes, for the same reason */
        return TYPE_BYTEA;
    return type_is_array(type) ? type_array_of(TYPE_INT8) : TYPE_INT8;
}

/* What an object of its kind has besides. False: damaged, or of an unknown format; likewise of the others. */
void body_encode(struct buf *out, const struct object *o);
bool body_decode(struct rd *r, struct object *o, struct arena *mem);

void table_encode(struct buf *out, const struct table *t);
/* `o` has its id, name and the like. */
bool table_decode(struct rd *r, uint8_t format, const struct object *o, struct arena *mem,
                  struct table *out);
void column_encode(struct buf *out, const struct column *c);
/* For a composite type, whose ids are reused: adds `since`, the version that added the attribute. */
void attribute_encode(struct buf *out, const struct column *c);
void column_decode(struct rd *r, struct arena *mem, struct column *out);

/* A view's definition takes up the rest of the input. */
void view_encode(struct buf *out, const struct view_def *v);
bool view_decode(struct rd *r, struct arena *mem, struct view_def *v);

/* partition.c */
void partitioning_encode(struct buf *out, const struct partitioning *p);
void partitioning_decode(struct rd *r, struct arena *mem, struct table *io);
/* What ties partitions to their parents. Returns false, and writes nothing, for other tables. */
bool table_links_encode(struct buf *out, const struct table *t);
void table_links_decode(struct rd *r, struct table *io);

/* interleaving.c. The encoders return false, and write nothing, if no section is needed. */
bool table_levels_encode(struct buf *out, const struct table *t);
void table_levels_decode(struct rd *r, struct arena *mem, struct table *io);
bool index_levels_encode(struct buf *out, const struct index *ix);
/* The caller has read the index's id. `io` is NULL if that failed. */
void index_levels_decode(struct rd *r, const struct table *t, struct index *io);

/* policy.c */
void row_policy_encode(struct buf *out, const struct row_policy *p);
bool row_policy_decode(struct rd *r, struct arena *mem, struct object *io);

/* trigger.c */
void trigger_encode(struct buf *out, const struct trigger *t);
bool trigger_decode(struct rd *r, struct arena *mem, struct object *io);

/* extension.c */
void installation_encode(struct buf *out, const struct installation *x);
bool installation_decode(struct rd *r, struct arena *mem, struct object *io);

/* publication.c */
void publication_encode(struct buf *out, const struct publication *p);
bool publication_decode(struct rd *r, struct arena *mem, struct object *io);
/* Returns false, and writes nothing, if the table needs no section for replication. */
bool table_replication_encode(struct buf *out, const struct table *t);
void table_replication_decode(struct rd *r, struct table *io);

#endif
