#include "sql/recovery/restore/spec.h"

#include "base/text.h"
#include "sql/catalog/partition.h"
#include "sql/recovery/dump/dump.h"

enum { REQUEST_FORMAT = 1 };
enum {
    FLAG_SAME_CLUSTER = 1,
    FLAG_LATEST = 2,
    FLAG_DROP_PLACEMENT = 4,
    FLAG_DROP_FOREIGN_KEYS = 8,
    FLAG_PARTIAL = 16,
    FLAGS_ALL = 31
};
/* These follow the tables. Release 0.2.0 neither writes nor reads them. */
enum {
    LATER_INERT = 1,
    LATER_TRIAL = 2,
    LATER_DEPENDENTS = 4,
    LATER_SKIP_CHECK = 8,
    LATER_ALL = 15
};

/* No node of release 0.2.0 takes a job with these regions. The real ones then come last. */
#define REGIONS_NONE "-"

static void put_ids(struct buf *out, const uint32_t *ids, size_t n)
{
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++)
        buf_put_varint(out, ids[i]);
}

/* A list that an earlier release did not write is empty. */
static uint32_t *read_ids(struct rd *rd, struct arena *mem, size_t *out_n)
{
    uint32_t *ids;

    *out_n = rd_left(rd) > 0 ? (size_t)rd_varint(rd) : 0;
    rd->bad |= *out_n > rd_left(rd);
    ids = arena_alloc(mem, (rd->bad ? 1 : *out_n + 1) * sizeof *ids);
    for (size_t i = 0; !rd->bad && i < *out_n; i++)
        ids[i] = (uint32_t)rd_varint(rd);
    return ids;
}

void restore_spec_encode(struct buf *out, const struct restore_spec *r)
{
    buf_put_u8(out, REQUEST_FORMAT);
    buf_put_u8(out, (uint8_t)r->kind);
    buf_put_varint(out, (r->same_cluster ? FLAG_SAME_CLUSTER : 0) | (r->latest ? FLAG_LATEST : 0) |
                            (r->partial ? FLAG_PARTIAL : 0) |
                            (r->drop_placement ? FLAG_DROP_PLACEMENT : 0) |
                            (r->drop_foreign_keys ? FLAG_DROP_FOREIGN_KEYS : 0));
    buf_put_bytes(out, bytes_str(r->destination));
    buf_put_bytes(out, bytes_str(r->cluster_id));
    buf_put_u64(out, (uint64_t)r->ts);
    buf_put_varint(out, r->source_database);
    buf_put_varint(out, r->database);
    buf_put_bytes(out, bytes_str(r->new_schema));
    buf_put_bytes(out, bytes_str(r->new_name));
    buf_put_bytes(out, bytes_str(r->excludes_old_nodes ? REGIONS_NONE : r->regions));
    buf_put_varint(out, r->n_tables);
    for (size_t i = 0; i < r->n_tables; i++) {
        buf_put_varint(out, r->tables[i].source);
        buf_put_varint(out, r->tables[i].current);
    }
    buf_put_varint(out, (r->inert ? LATER_INERT : 0) | (r->trial ? LATER_TRIAL : 0) |
                            (r->dependents ? LATER_DEPENDENTS : 0) |
                            (r->skip_check ? LATER_SKIP_CHECK : 0));
    put_ids(out, r->skipped, r->n_skipped);
    put_ids(out, r->objects, r->n_objects);
    put_ids(out, r->schemas, r->n_schemas);
    buf_put_varint(out, r->role);
    buf_put_bytes(out, bytes_str(r->time_zone));
    buf_put_bytes(out, bytes_str(r->requester));
    buf_put_bytes(out, r->warnings);
    if (r->excludes_old_nodes)
        buf_put_bytes(out, bytes_str(r->regions));
    if (r->n_skipped_index_ids > 0)
        put_ids(out, r->skipped_indexes, r->n_skipped_index_ids);
}

enum status restore_spec_decode(struct bytes in, struct arena *mem, struct restore_spec *out,
                                struct err *err)
{
    struct rd rd = rd_of(in);
    uint8_t format = rd_u8(&rd);
    struct restore_spec r = {.kind = (enum restore_kind)rd_u8(&rd)};
    uint64_t flags = rd_varint(&rd), later;

    r.same_cluster = (flags & FLAG_SAME_CLUSTER) != 0;
    r.latest = (flags & FLAG_LATEST) != 0;
    r.partial = (flags & FLAG_PARTIAL) != 0;
    r.drop_placement = (flags & FLAG_DROP_PLACEMENT) != 0;
    r.drop_foreign_keys = (flags & FLAG_DROP_FOREIGN_KEYS) != 0;
    r.destination = rd_text(&rd, mem);
    r.cluster_id = rd_text(&rd, mem);
    r.ts = (tstamp)rd_u64(&rd);
    r.source_database = (uint32_t)rd_varint(&rd);
    r.database = (uint32_t)rd_varint(&rd);
    r.new_schema = rd_text(&rd, mem);
    r.new_name = rd_text(&rd, mem);
    r.regions = rd_text(&rd, mem);
    r.n_tables = (size_t)rd_varint(&rd);
    rd.bad |= r.n_tables > rd_left(&rd);
    r.tables = arena_alloc(mem, (rd.bad ? 1 : r.n_tables + 1) * sizeof *r.tables);
    for (size_t i = 0; !rd.bad && i < r.n_tables; i++) {
        r.tables[i].source = (uint32_t)rd_varint(&rd);
        r.tables[i].current = (uint32_t)rd_varint(&rd);
    }
    later = rd_left(&rd) > 0 ? rd_varint(&rd) : 0;
    r.inert = (later & LATER_INERT) != 0;
    r.trial = (later & LATER_TRIAL) != 0;
    r.dependents = (later & LATER_DEPENDENTS) != 0;
    r.skip_check = (later & LATER_SKIP_CHECK) != 0;
    r.skipped = read_ids(&rd, mem, &r.n_skipped);
    r.objects = read_ids(&rd, mem, &r.n_objects);
    r.schemas = read_ids(&rd, mem, &r.n_schemas);
    r.role = rd_left(&rd) > 0 ? (uint32_t)rd_varint(&rd) : 0;
    r.time_zone = rd_left(&rd) > 0 ? rd_text(&rd, mem) : "";
    r.requester = rd_left(&rd) > 0 ? rd_text(&rd, mem) : "";
    if (rd_left(&rd) > 0)
        r.warnings = arena_copy(mem, rd_bytes(&rd));
    r.excludes_old_nodes = !rd.bad && strcmp(r.regions, REGIONS_NONE) == 0;
    if (r.excludes_old_nodes)
        r.regions = rd_text(&rd, mem);
    r.skipped_indexes = read_ids(&rd, mem, &r.n_skipped_index_ids);
    if (rd.bad || format != REQUEST_FORMAT || flags > FLAGS_ALL || later > LATER_ALL ||
        r.kind < RESTORE_DATABASE || r.kind > RESTORE_REPLACE)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the description of a restore job is damaged or has an unknown format");
    *out = r;
    return ST_OK;
}

static bool is_among(uint32_t id, const uint32_t *ids, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (ids[i] == id)
            return true;
    }
    return false;
}

bool restore_skips(const struct restore_spec *r, uint32_t id)
{
    return is_among(id, r->skipped, r->n_skipped);
}

uint64_t restore_skipped_indexes(const struct restore_spec *r, const struct table *t)
{
    uint64_t skipped = 0;

    for (size_t i = 0; t != NULL && i < t->n_indexes; i++)
        skipped |= (uint64_t)restore_skips_index(r, t, &t->indexes[i]) << i;
    return skipped;
}

bool restore_skips_index(const struct restore_spec *r, const struct table *t,
                         const struct index *ix)
{
    for (size_t i = 0; i + 1 < r->n_skipped_index_ids; i += 2) {
        if (r->skipped_indexes[i] == t->id && r->skipped_indexes[i + 1] == ix->id)
            return true;
    }
    return false;
}

bool restore_has_schema(const struct restore_spec *r, uint32_t schema)
{
    return is_among(schema, r->schemas, r->n_schemas);
}

const char *restore_schema_name(const struct restore_spec *r, const struct catalog *c,
                                uint32_t schema)
{
    return r->new_schema[0] != '\0' ? r->new_schema : catalog_schema_name(c, schema);
}

bool restore_spec_has(const struct restore_spec *r, uint32_t table)
{
    for (size_t i = 0; i < r->n_tables; i++) {
        if (r->tables[i].source == table)
            return true;
    }
    return is_among(table, r->objects, r->n_objects) ||
           (r->kind == RESTORE_DATABASE && !restore_skips(r, table));
}

bool restore_replaces(const struct restore_spec *r, uint32_t current)
{
    for (size_t i = 0; i < r->n_tables; i++) {
        if (r->tables[i].current == current)
            return true;
    }
    return false;
}

bool restore_includes(const struct restore_spec *r, const struct catalog *c, const struct object *o)
{
    if (o->table == NULL && o->sequence == NULL)
        return false;
    if (r->kind == RESTORE_DATABASE)
        return dump_is_content(c, o) && !restore_skips(r, o->id);
    return restore_spec_has(r, o->table != NULL || o->sequence->owner == 0 ? o->id
                                                                           : o->sequence->owner);
}

bool restore_creates(const struct restore_spec *r, const struct catalog *c, const struct object *o)
{
    return restore_includes(r, c, o) || restore_spec_has(r, o->id);
}

static bool is_copied(const void *spec, uint32_t id)
{
    const struct restore_spec *r = spec;

    return r->kind == RESTORE_DATABASE || restore_spec_has(r, id);
}

struct copied_objects restore_copied_objects(const struct restore_spec *r, const struct catalog *c)
{
    return (struct copied_objects){c, is_copied, r};
}

void restore_spec_add(struct restore_spec *r, const struct object *o)
{
    if (o->table != NULL)
        r->tables[r->n_tables++] = (struct restore_table){.source = o->id};
    else if (o->sequence == NULL || o->sequence->owner == 0)
        r->objects[r->n_objects++] = o->id;
}

void restore_spec_add_partitions(struct restore_spec *r, const struct catalog *c)
{
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct partitioning *p = catalog_table_by_id(c, r->tables[i].source)->partitioning;

        for (size_t k = 0; p != NULL && k < p->n; k++) {
            if (!restore_spec_has(r, p->items[k].table))
                restore_spec_add(r, catalog_object_by_id(c, p->items[k].table));
        }
    }
}
