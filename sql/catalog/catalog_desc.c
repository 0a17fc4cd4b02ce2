/* Objects as bytes: what all kinds have, and tables. The others are in catalog_kinds.c. */
#include <string.h>

#include "base/check.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/roles.h"
#include "sql/types/type_ops.h"
#include "sql/types/zone_image.h"

/* FORMAT_TABLE: earlier versions knew tables only, and wrote neither kind nor schema. FORMAT_OWNED: with owner and rights, where they are
 * not the default. */
enum { FORMAT_TABLE = 1, FORMAT_OBJECT = 2, FORMAT_OWNED = 3 };
enum { FORMAT_AFTER_BUILTIN = 4 }; /* laid out as FORMAT_OWNED */
/*
 * The first format of a table ends with the indexes. The second goes on with sections, each a tag and its bytes, so that what is
 * new comes without a new format; it is written only where there are any. An unknown tag is an error: what it says must be obeyed.
 */
enum { TABLE_PLAIN = 1, TABLE_SECTIONS = 2 };
enum { CONSTRAINT_TENTATIVE = 0x40, CONSTRAINT_NOT_VALID = 0x80 }; /* beside its kind */
enum {                                                             /* beside how it matches */
       FOREIGN_INTERLEAVED = 0x20,
       FOREIGN_DEFERRABLE = 0x40,
       FOREIGN_DEFERRED = 0x80
};
enum section {
    SECTION_CONSTRAINT = 1,
    SECTION_MISSING = 2,
    SECTION_REFERENCE = 3,
    SECTION_GENERATED = 4,
    SECTION_DOMAIN = 5,
    SECTION_COMPUTED = 6,
    SECTION_INDEX = 7, /* what else there is to an index */
    SECTION_HISTORY = 8,
    SECTION_TTL = 9,
    SECTION_DEFERRABLE = 10, /* an index */
    SECTION_INTERLEAVED = 11,
    SECTION_NULLS_SAME = 12, /* an index */
    SECTION_REWRITE = 13,
    SECTION_CONVERSIONS = 14,
    SECTION_MATVIEW = 30,
    SECTION_PARTITIONING = 35,
    SECTION_PARTITION_LINKS = 36, /* after the constraints */
    SECTION_INHERITED_REFERENCE = 37,
    SECTION_FOREIGN_KEYS_OFF = 38, /* empty */
    SECTION_DISABLED_KEY = 39,
    SECTION_ROW_SECURITY = 44,
    SECTION_INVERTED = 50,          /* an index, and the class of each part */
    SECTION_COLLATIONS = 52,        /* an index, and its index_collations */
    SECTION_EXCLUSION = 55,         /* an index, and its struct exclusion */
    SECTION_INTERLEAVED_INDEX = 57, /* an index, and its n_levels */
    SECTION_DECLARED = 60,
    SECTION_CHANGES = 15, /* empty */
    SECTION_REPLICATION = 16,
    SECTION_CACHE_LEASE = 18
};

static void encode_index(struct buf *out, const struct index *ix)
{
    buf_put_varint(out, ix->id);
    put_string(out, ix->name);
    buf_put_u8(out, (uint8_t)((ix->unique ? 1 : 0) | (ix->primary ? 2 : 0) |
                              (ix->constraint ? 4 : 0) | (ix->declared_primary ? 8 : 0)));
    buf_put_u8(out, (uint8_t)ix->state);
    buf_put_varint(out, ix->n_parts);
    for (size_t i = 0; i < ix->n_parts; i++) {
        buf_put_varint(out, ix->parts[i].column);
        buf_put_u8(out, (uint8_t)ix->parts[i].dir);
    }
}

static void put_ids(struct buf *out, const uint32_t *ids, size_t n)
{
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++)
        buf_put_varint(out, ids[i]);
}

static void encode_foreign(struct buf *out, const struct foreign_key *f)
{
    buf_put_varint(out, f->parent);
    put_ids(out, f->columns, f->n);
    put_ids(out, f->parent_columns, f->n);
    buf_put_u8(out, (uint8_t)(f->match | (f->deferrable ? FOREIGN_DEFERRABLE : 0) |
                              (f->deferred ? FOREIGN_DEFERRED : 0) |
                              (f->interleaved ? FOREIGN_INTERLEAVED : 0)));
    buf_put_u8(out, (uint8_t)f->on_delete);
    buf_put_u8(out, (uint8_t)f->on_update);
    put_ids(out, f->set_columns, f->n_set);
}

static void encode_constraint(struct buf *out, const struct constraint *k)
{
    buf_put_varint(out, k->id);
    put_string(out, k->name);
    buf_put_u8(out, (uint8_t)(k->kind | (k->not_valid ? CONSTRAINT_NOT_VALID : 0) |
                              (k->not_valid && k->is_tentative ? CONSTRAINT_TENTATIVE : 0)));
    if (k->kind == CONSTRAINT_CHECK)
        put_string(out, k->check_sql);
    else
        encode_foreign(out, k->foreign);
}

static void encode_missing(struct buf *out, const struct column *c)
{
    struct datum v = *c->missing;
    struct buf value = {0};

    v.type = stored_value_type(c->type);
    buf_put_varint(out, c->id);
    buf_put_varint(out, c->since);
    datum_to_binary(&v, &value);
    buf_put_bytes(out, buf_bytes(&value));
    buf_fini(&value);
}

static void put_section(struct buf *out, enum section tag, struct buf *content)
{
    buf_put_varint(out, tag);
    buf_put_bytes(out, buf_bytes(content));
    buf_reset(content);
}

static void encode_index_sections(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].computed_sql == NULL)
            continue;
        buf_put_varint(&content, t->columns[i].id);
        put_string(&content, t->columns[i].computed_sql);
        if (t->columns[i].zone != NULL)
            zone_encode(&content, t->columns[i].zone);
        put_section(out, SECTION_COMPUTED, &content);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (!index_is_inverted(&t->indexes[i]))
            continue;
        buf_put_varint(&content, t->indexes[i].id);
        buf_put(&content, t->indexes[i].classes, t->indexes[i].n_parts);
        put_section(out, SECTION_INVERTED, &content);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].collations != NULL) {
            index_collations_encode(&content, &t->indexes[i]);
            put_section(out, SECTION_COLLATIONS, &content);
        }
        if (index_levels_encode(&content, &t->indexes[i]))
            put_section(out, SECTION_INTERLEAVED_INDEX, &content);
        if (t->indexes[i].declared == NULL)
            continue;
        declared_options_encode(&content, t->indexes[i].id, t->indexes[i].declared);
        put_section(out, SECTION_DECLARED, &content);
    }
    if (t->declared != NULL) {
        declared_options_encode(&content, 0, t->declared);
        put_section(out, SECTION_DECLARED, &content);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (!t->indexes[i].nulls_same)
            continue;
        buf_put_varint(&content, t->indexes[i].id);
        put_section(out, SECTION_NULLS_SAME, &content);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].deferrable) {
            buf_put_varint(&content, t->indexes[i].id);
            buf_put_u8(&content, t->indexes[i].deferred);
            put_section(out, SECTION_DEFERRABLE, &content);
        }
        if (t->indexes[i].exclusion != NULL) {
            buf_put_varint(&content, t->indexes[i].id);
            exclusion_encode(&content, &t->indexes[i]);
            put_section(out, SECTION_EXCLUSION, &content);
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (!ix->partial && ix->n_included == 0)
            continue;
        buf_put_varint(&content, ix->id);
        buf_put_varint(&content, ix->partial ? ix->where + 1u : 0);
        buf_put_varint(&content, ix->n_included);
        for (size_t k = 0; k < ix->n_included; k++)
            buf_put_varint(&content, ix->included[k]);
        put_section(out, SECTION_INDEX, &content);
    }
    buf_fini(&content);
}

static void encode_conversions(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].n_conversions == 0)
            continue;
        buf_put_varint(&content, t->columns[i].id);
        buf_put_varint(&content, t->columns[i].n_conversions);
        put_section(out, SECTION_CONVERSIONS, &content);
    }
    buf_fini(&content);
}

static void encode_matview(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    if (t->query == NULL)
        return;
    buf_put_u8(&content, t->unpopulated);
    view_encode(&content, t->query);
    put_section(out, SECTION_MATVIEW, &content);
    buf_fini(&content);
}

static void encode_partitions(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    if (t->partitioning != NULL) {
        partitioning_encode(&content, t->partitioning);
        put_section(out, SECTION_PARTITIONING, &content);
    }
    if (table_links_encode(&content, t))
        put_section(out, SECTION_PARTITION_LINKS, &content);
    buf_fini(&content);
}

static void encode_row_security(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    if (!t->row_security && !t->force_row_security)
        return;
    buf_put_u8(&content, t->row_security);
    buf_put_u8(&content, t->force_row_security);
    put_section(out, SECTION_ROW_SECURITY, &content);
    buf_fini(&content);
}

static void decode_row_security(struct rd *r, struct table *t)
{
    t->row_security = rd_u8(r) != 0;
    t->force_row_security = rd_u8(r) != 0;
}

static void encode_references(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    for (size_t i = 0; i < t->n_references; i++) {
        buf_put_varint(&content, t->references[i].child);
        buf_put_varint(&content, t->references[i].constraint);
        put_section(out,
                    t->references[i].inherited ? SECTION_INHERITED_REFERENCE : SECTION_REFERENCE,
                    &content);
    }
    for (size_t i = 0; i < t->n_disabled_keys; i++) {
        buf_put_varint(&content, t->disabled_keys[i].child);
        buf_put_varint(&content, t->disabled_keys[i].constraint);
        put_section(out, SECTION_DISABLED_KEY, &content);
    }
    buf_fini(&content);
}

static void encode_sections(struct buf *out, const struct table *t)
{
    struct buf content = {0};

    for (size_t i = 0; i < t->n_constraints; i++) {
        encode_constraint(&content, &t->constraints[i]);
        put_section(out, SECTION_CONSTRAINT, &content);
    }
    encode_references(out, t);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].generated_sql == NULL)
            continue;
        buf_put_varint(&content, t->columns[i].id);
        put_string(&content, t->columns[i].generated_sql);
        put_section(out, SECTION_GENERATED, &content);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].missing == NULL)
            continue;
        encode_missing(&content, &t->columns[i]);
        put_section(out, SECTION_MISSING, &content);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].domain == 0)
            continue;
        buf_put_varint(&content, t->columns[i].id);
        buf_put_varint(&content, t->columns[i].domain);
        buf_put_u8(&content, t->columns[i].domain_items);
        put_section(out, SECTION_DOMAIN, &content);
    }
    if (t->history_ns != 0) {
        buf_put_varint(&content, (uint64_t)t->history_ns);
        put_section(out, SECTION_HISTORY, &content);
    }
    if (t->ttl_column != 0) {
        buf_put_varint(&content, t->ttl_column);
        buf_put_varint(&content, (uint64_t)t->ttl_us);
        put_section(out, SECTION_TTL, &content);
    }
    if (table_levels_encode(&content, t))
        put_section(out, SECTION_INTERLEAVED, &content);
    if (t->rewrite.column != 0) {
        buf_put_varint(&content, t->rewrite.column);
        buf_put_varint(&content, t->rewrite.converted);
        buf_put_varint(&content, t->rewrite.first_index);
        put_section(out, SECTION_REWRITE, &content);
    }
    if (t->cache_lease_ns != 0) {
        buf_put_varint(&content, (uint64_t)t->cache_lease_ns);
        put_section(out, SECTION_CACHE_LEASE, &content);
    }
    encode_matview(out, t);
    encode_row_security(out, t);
    if (t->foreign_keys_off)
        put_section(out, SECTION_FOREIGN_KEYS_OFF, &content);
    if (t->changes)
        put_section(out, SECTION_CHANGES, &content);
    if (table_replication_encode(&content, t))
        put_section(out, SECTION_REPLICATION, &content);
    encode_index_sections(out, t);
    encode_conversions(out, t);
    buf_fini(&content);
}

void table_encode(struct buf *out, const struct table *t)
{
    struct buf sections = {0};

    encode_sections(&sections, t);
    encode_partitions(&sections, t);
    buf_put_u8(out, sections.len > 0 ? TABLE_SECTIONS : TABLE_PLAIN);
    buf_put_varint(out, t->next_column_id);
    buf_put_varint(out, t->next_index_id);
    buf_put_varint(out, t->n_columns);
    for (size_t i = 0; i < t->n_columns; i++)
        column_encode(out, &t->columns[i]);
    buf_put_varint(out, t->n_indexes);
    for (size_t i = 0; i < t->n_indexes; i++)
        encode_index(out, &t->indexes[i]);
    buf_put(out, sections.ptr, sections.len);
    buf_fini(&sections);
}

struct object object_of_table(const struct table *t)
{
    return (struct object){.kind = OBJECT_TABLE,
                           .id = t->id,
                           .version = t->version,
                           .schema = t->schema,
                           .owner = t->owner,
                           .acl = t->acl,
                           .name = t->name,
                           .table = t};
}

/* To whom it belongs if nobody has said anything. */
static uint32_t first_owner(const struct object *o)
{
    return o->id == CATALOG_PUBLIC ? ROLES_DATABASE_OWNER_ID : CATALOG_SUPERUSER;
}

static void encode_owned(struct buf *out, const struct object *o)
{
    buf_put_varint(out, o->owner == 0 ? first_owner(o) : o->owner);
    buf_put_varint(out, o->acl == NULL ? 0 : o->acl->n + 1);
    for (size_t i = 0; o->acl != NULL && i < o->acl->n; i++) {
        const struct acl_item *a = &o->acl->items[i];

        buf_put_varint(out, a->grantee);
        buf_put_varint(out, a->grantor);
        buf_put_varint(out, a->rights);
        buf_put_varint(out, a->options);
    }
}

void object_encode(struct buf *out, const struct object *o)
{
    bool owned =
        o->after_builtin || o->acl != NULL || (o->owner != 0 && o->owner != first_owner(o));

    buf_put_u8(out, o->after_builtin ? FORMAT_AFTER_BUILTIN : owned ? FORMAT_OWNED : FORMAT_OBJECT);
    buf_put_u8(out, (uint8_t)o->kind);
    buf_put_varint(out, o->id);
    buf_put_varint(out, o->version);
    buf_put_varint(out, o->schema);
    put_string(out, o->name);
    if (owned)
        encode_owned(out, o);
    body_encode(out, o);
}

static void decode_index(struct rd *r, struct arena *mem, size_t n_columns, struct index *out)
{
    struct index_part *parts;
    uint8_t flags, state;

    out->id = (uint32_t)rd_varint(r);
    out->name = rd_text(r, mem);
    flags = rd_u8(r);
    out->unique = (flags & 1) != 0;
    out->primary = (flags & 2) != 0;
    out->constraint = (flags & 4) != 0;
    out->declared_primary = (flags & 8) != 0;
    state = rd_u8(r);
    out->state = state == INDEX_PUBLIC ? INDEX_PUBLIC : INDEX_WRITE_ONLY;
    out->n_parts = get_count(r, CATALOG_KEY_PARTS_MAX);
    parts = arena_zalloc(mem, sizeof *parts * (out->n_parts + 1));
    for (size_t i = 0; i < out->n_parts; i++) {
        uint64_t column = rd_varint(r);
        uint8_t dir = rd_u8(r);

        if (column >= n_columns || dir > KEY_DESC_NULLS_LAST)
            r->bad = true;
        parts[i].column = (uint16_t)column;
        parts[i].dir = (enum key_dir)dir;
    }
    out->parts = parts;
    if (state != INDEX_PUBLIC && state != INDEX_WRITE_ONLY)
        r->bad = true;
}

static const uint32_t *get_ids(struct rd *r, struct arena *mem, size_t *out_n)
{
    uint32_t *ids;

    *out_n = get_count(r, CATALOG_KEY_PARTS_MAX);
    ids = arena_alloc(mem, (*out_n + 1) * sizeof *ids);
    for (size_t i = 0; i < *out_n; i++)
        ids[i] = (uint32_t)rd_varint(r);
    return ids;
}

static const struct foreign_key *decode_foreign(struct rd *r, struct arena *mem)
{
    struct foreign_key *f = arena_zalloc(mem, sizeof *f);
    size_t n;
    uint8_t match, on_delete, on_update;

    f->parent = (uint32_t)rd_varint(r);
    f->columns = get_ids(r, mem, &f->n);
    f->parent_columns = get_ids(r, mem, &n);
    match = rd_u8(r);
    f->deferrable = (match & FOREIGN_DEFERRABLE) != 0;
    f->deferred = (match & FOREIGN_DEFERRED) != 0;
    f->interleaved = (match & FOREIGN_INTERLEAVED) != 0;
    match = (uint8_t)(match & ~(FOREIGN_DEFERRABLE | FOREIGN_DEFERRED | FOREIGN_INTERLEAVED));
    on_delete = rd_u8(r);
    on_update = rd_u8(r);
    f->set_columns = get_ids(r, mem, &f->n_set);
    r->bad |= n != f->n || match > MATCH_PARTIAL || on_delete > FK_SET_DEFAULT ||
              on_update > FK_SET_DEFAULT;
    f->match = (enum fk_match)match;
    f->on_delete = (enum fk_action)on_delete;
    f->on_update = (enum fk_action)on_update;
    return f;
}

static void decode_constraint(struct rd *r, struct arena *mem, struct table *t)
{
    struct constraint *k = (struct constraint *)(uintptr_t)&t->constraints[t->n_constraints];
    uint8_t kind;

    if (t->n_constraints == CATALOG_CONSTRAINTS_MAX) {
        r->bad = true;
        return;
    }
    k->id = (uint32_t)rd_varint(r);
    k->name = rd_text(r, mem);
    kind = rd_u8(r);
    k->not_valid = (kind & CONSTRAINT_NOT_VALID) != 0;
    k->is_tentative = (kind & CONSTRAINT_TENTATIVE) != 0;
    kind = (uint8_t)(kind & ~(CONSTRAINT_NOT_VALID | CONSTRAINT_TENTATIVE));
    r->bad |= kind != CONSTRAINT_CHECK && kind != CONSTRAINT_FOREIGN_KEY;
    k->kind = kind == CONSTRAINT_FOREIGN_KEY ? CONSTRAINT_FOREIGN_KEY : CONSTRAINT_CHECK;
    if (k->kind == CONSTRAINT_CHECK)
        k->check_sql = rd_text(r, mem);
    else
        k->foreign = decode_foreign(r, mem);
    t->n_constraints++;
}

/* The one whose id stands here; NULL: there is none, and the bytes are bad. */
static struct column *get_column(struct rd *r, const struct table *t)
{
    uint64_t id = rd_varint(r);

    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].id == id)
            return (struct column *)(uintptr_t)&t->columns[i]; /* still ours */
    }
    r->bad = true;
    return NULL;
}

static void decode_missing(struct rd *r, struct arena *mem, struct table *t)
{
    struct column *c = get_column(r, t);
    uint32_t since = (uint32_t)rd_varint(r);
    struct bytes wire = rd_bytes(r);
    struct datum *v = arena_alloc(mem, sizeof *v);

    if (r->bad || datum_from_binary(stored_value_type(c->type), arena_copy(mem, wire), mem, v,
                                    NULL) != ST_OK) {
        r->bad = true;
        return;
    }
    v->type = c->type;
    r->bad |= type_is_record(v->type) && type_ops(v->type)->unpack(v->s, mem, v, NULL) != ST_OK;
    c->missing = v;
    c->since = since;
    if (since > t->missing_until)
        t->missing_until = since;
}

static void decode_generated(struct rd *r, struct arena *mem, struct table *t)
{
    struct column *c = get_column(r, t);

    if (c != NULL)
        c->generated_sql = rd_text(r, mem);
}

static void decode_domain_of(struct rd *r, const struct table *t)
{
    struct column *c = get_column(r, t);

    if (c == NULL)
        return;
    c->domain = (uint32_t)rd_varint(r);
    c->domain_items = rd_u8(r) != 0;
}

static void decode_conversions(struct rd *r, const struct table *t)
{
    struct column *c = get_column(r, t);

    if (c != NULL)
        c->n_conversions = (uint32_t)rd_varint(r);
}

static void decode_computed(struct rd *r, struct arena *mem, const struct table *t)
{
    struct column *c = get_column(r, t);

    if (c == NULL)
        return;
    c->computed_sql = rd_text(r, mem);
    c->zone = rd_left(r) > 0 ? zone_decode(r, mem) : NULL;
    r->bad |= !c->hidden;
}

/* The one whose id stands here; NULL: there is none, and the bytes are bad. */
static struct index *get_index(struct rd *r, const struct table *t)
{
    uint64_t id = rd_varint(r);

    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].id == id)
            return (struct index *)(uintptr_t)&t->indexes[i]; /* still ours */
    }
    r->bad = true;
    return NULL;
}

static void decode_nulls_same(struct rd *r, const struct table *t)
{
    struct index *ix = get_index(r, t);

    if (ix != NULL)
        ix->nulls_same = true;
}

static void decode_inverted(struct rd *r, const struct table *t)
{
    struct index *ix = get_index(r, t);

    for (size_t i = 0; ix != NULL && i < ix->n_parts; i++) {
        ix->classes[i] = rd_u8(r);
        r->bad |= ix->classes[i] == TERMS_NONE || ix->classes[i] > TERMS_HSTORE || ix->primary ||
                  ix->unique || (ix->classes[i] == TERMS_HASH && ix->n_parts > 1);
    }
}

static void decode_deferrable(struct rd *r, const struct table *t)
{
    struct index *ix = get_index(r, t);

    if (ix == NULL)
        return;
    ix->deferrable = true;
    ix->deferred = rd_u8(r) != 0;
    r->bad |= ix->primary || ix->unique;
}

static void decode_index_more(struct rd *r, struct arena *mem, const struct table *t)
{
    struct index *ix = get_index(r, t);
    uint64_t where = rd_varint(r);
    size_t n = get_count(r, CATALOG_KEY_PARTS_MAX);
    uint16_t *included = arena_alloc(mem, (n + 1) * sizeof *included);

    for (size_t i = 0; i < n; i++) {
        uint64_t column = rd_varint(r);

        r->bad |= column >= t->n_columns;
        included[i] = (uint16_t)column;
    }
    r->bad |= where > t->n_columns || (where > 0 && ix == &t->indexes[0]);
    if (r->bad)
        return;
    ix->included = included;
    ix->n_included = n;
    ix->partial = where > 0;
    ix->where = where > 0 ? (uint16_t)(where - 1) : 0;
    r->bad |= ix->partial && t->columns[ix->where].type != TYPE_BOOL;
}

static void decode_ttl(struct rd *r, struct table *t)
{
    t->ttl_column = (uint32_t)rd_varint(r);
    t->ttl_us = (int64_t)rd_varint(r);
}

static void decode_rewrite(struct rd *r, struct table *t)
{
    const struct column *column = get_column(r, t), *converted = get_column(r, t);

    if (!r->bad)
        t->rewrite = (struct table_rewrite){column->id, converted->id, (uint32_t)rd_varint(r)};
}

static void decode_matview(struct rd *r, struct arena *mem, struct table *t)
{
    struct view_def *query = arena_zalloc(mem, sizeof *query);

    t->unpopulated = rd_u8(r) != 0;
    if (!view_decode(r, mem, query) || query->n_columns >= t->n_columns)
        r->bad = true;
    t->query = query;
}

static void decode_reference(struct rd *r, uint64_t tag, struct table *t)
{
    const struct reference *next = tag == SECTION_DISABLED_KEY
                                       ? &t->disabled_keys[t->n_disabled_keys++]
                                       : &t->references[t->n_references++];
    struct reference *out = (struct reference *)(uintptr_t)next;

    out->child = (uint32_t)rd_varint(r);
    out->constraint = (uint32_t)rd_varint(r);
    out->inherited = tag == SECTION_INHERITED_REFERENCE;
}

static void decode_of_index(struct rd *r, uint64_t tag, struct arena *mem, struct table *t)
{
    struct index *ix = get_index(r, t);

    if (tag == SECTION_COLLATIONS)
        index_collations_decode(r, mem, ix);
    else if (tag == SECTION_INTERLEAVED_INDEX)
        index_levels_decode(r, t, ix);
    else
        exclusion_decode(r, mem, t, ix);
}

static void decode_sections(struct rd *r, struct arena *mem, struct table *t)
{
    struct rd count = *r;
    size_t n = 0;

    for (; !count.bad && rd_left(&count) > 0; n++) {
        (void)rd_varint(&count);
        (void)rd_bytes(&count);
    }
    t->constraints = arena_zalloc(mem, (n + 1) * sizeof *t->constraints);
    t->references = arena_alloc(mem, (n + 1) * sizeof *t->references);
    t->disabled_keys = arena_alloc(mem, (n + 1) * sizeof *t->disabled_keys);
    while (!r->bad && rd_left(r) > 0) {
        uint64_t tag = rd_varint(r);
        struct rd content = rd_of(rd_bytes(r));

        if (tag == SECTION_CONSTRAINT)
            decode_constraint(&content, mem, t);
        else if (tag == SECTION_MISSING)
            decode_missing(&content, mem, t);
        else if (tag == SECTION_GENERATED)
            decode_generated(&content, mem, t);
        else if (tag == SECTION_DOMAIN)
            decode_domain_of(&content, t);
        else if (tag == SECTION_COMPUTED)
            decode_computed(&content, mem, t);
        else if (tag == SECTION_INDEX)
            decode_index_more(&content, mem, t);
        else if (tag == SECTION_REFERENCE || tag == SECTION_INHERITED_REFERENCE ||
                 tag == SECTION_DISABLED_KEY)
            decode_reference(&content, tag, t);
        else if (tag == SECTION_HISTORY)
            t->history_ns = (int64_t)rd_varint(&content);
        else if (tag == SECTION_MATVIEW)
            decode_matview(&content, mem, t);
        else if (tag == SECTION_PARTITIONING)
            partitioning_decode(&content, mem, t);
        else if (tag == SECTION_PARTITION_LINKS)
            table_links_decode(&content, t);
        else if (tag == SECTION_TTL)
            decode_ttl(&content, t);
        else if (tag == SECTION_DEFERRABLE)
            decode_deferrable(&content, t);
        else if (tag == SECTION_INVERTED)
            decode_inverted(&content, t);
        else if (tag == SECTION_COLLATIONS || tag == SECTION_EXCLUSION ||
                 tag == SECTION_INTERLEAVED_INDEX)
            decode_of_index(&content, tag, mem, t);
        else if (tag == SECTION_DECLARED)
            declared_options_decode(&content, mem, t);
        else if (tag == SECTION_NULLS_SAME)
            decode_nulls_same(&content, t);
        else if (tag == SECTION_INTERLEAVED)
            table_levels_decode(&content, mem, t);
        else if (tag == SECTION_REWRITE)
            decode_rewrite(&content, t);
        else if (tag == SECTION_CONVERSIONS)
            decode_conversions(&content, t);
        else if (tag == SECTION_CACHE_LEASE)
            t->cache_lease_ns = (int64_t)rd_varint(&content);
        else if (tag == SECTION_ROW_SECURITY)
            decode_row_security(&content, t);
        else if (tag == SECTION_FOREIGN_KEYS_OFF)
            t->foreign_keys_off = true;
        else if (tag == SECTION_CHANGES)
            t->changes = true;
        else if (tag == SECTION_REPLICATION)
            table_replication_decode(&content, t);
        else
            r->bad = true;
        r->bad |= content.bad || rd_left(&content) > 0;
    }
}

/* The body; what o says is there already. False: damaged, or of an unknown format. */
bool table_decode(struct rd *r, uint8_t format, const struct object *o, struct arena *mem,
                  struct table *out)
{
    struct table t = {.id = o->id,
                      .version = o->version,
                      .schema = o->schema,
                      .owner = o->owner,
                      .acl = o->acl,
                      .name = o->name};
    bool known = format == TABLE_PLAIN || format == TABLE_SECTIONS;
    struct column *columns;
    struct index *indexes;

    t.next_column_id = (uint32_t)rd_varint(r);
    t.next_index_id = (uint32_t)rd_varint(r);
    t.n_columns = known ? get_count(r, CATALOG_COLUMNS_MAX) : 0;
    columns = arena_zalloc(mem, sizeof *columns * (t.n_columns + 1));
    for (size_t i = 0; i < t.n_columns && !r->bad; i++)
        column_decode(r, mem, &columns[i]);
    t.n_indexes = get_count(r, CATALOG_INDEXES_MAX);
    indexes = arena_zalloc(mem, sizeof *indexes * (t.n_indexes + 1));
    for (size_t i = 0; i < t.n_indexes && !r->bad; i++)
        decode_index(r, mem, t.n_columns, &indexes[i]);
    t.columns = columns;
    t.indexes = indexes;
    if (format == TABLE_SECTIONS)
        decode_sections(r, mem, &t);
    *out = t;
    return !r->bad && known && rd_left(r) == 0 && t.n_indexes > 0 && indexes[0].primary;
}

static void decode_owned(struct rd *r, struct arena *mem, struct object *o)
{
    struct acl_item *items;
    struct acl *acl;
    size_t n;

    o->owner = (uint32_t)rd_varint(r);
    n = get_count(r, ACL_ITEMS_MAX + 1);
    if (n == 0)
        return;
    o->acl = acl = arena_alloc(mem, sizeof *acl);
    items = arena_zalloc(mem, n * sizeof *items);
    *acl = (struct acl){items, n - 1};
    for (size_t i = 0; i + 1 < n; i++) {
        items[i].grantee = (uint32_t)rd_varint(r);
        items[i].grantor = (uint32_t)rd_varint(r);
        items[i].rights = (unsigned)rd_varint(r);
        items[i].options = (unsigned)rd_varint(r);
    }
}

enum status object_decode(struct bytes in, struct arena *mem, struct object *out, struct err *err)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r);
    struct object o = {.kind = OBJECT_TABLE, .schema = CATALOG_PUBLIC};
    struct table *table;
    bool good;

    if (format != FORMAT_TABLE)
        o.kind = (enum object_kind)rd_u8(&r);
    o.id = (uint32_t)rd_varint(&r);
    o.version = (uint32_t)rd_varint(&r);
    if (format != FORMAT_TABLE)
        o.schema = (uint32_t)rd_varint(&r);
    o.name = rd_text(&r, mem);
    o.owner = first_owner(&o);
    o.after_builtin = format == FORMAT_AFTER_BUILTIN;
    if (o.after_builtin)
        format = FORMAT_OWNED;
    if (format == FORMAT_OWNED)
        decode_owned(&r, mem, &o);
    if (format == FORMAT_TABLE) {
        o.table = table = arena_zalloc(mem, sizeof *table);
        good = table_decode(&r, TABLE_PLAIN, &o, mem, table);
    } else {
        good = (format == FORMAT_OBJECT || format == FORMAT_OWNED) && body_decode(&r, &o, mem);
    }
    if (!good)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a catalog object is damaged or has an unknown format");
    *out = o;
    return ST_OK;
}
