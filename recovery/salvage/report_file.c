/* A report as bytes: a line that names the format, the fields in order, and a checksum. */
#include "recovery/salvage/report.h"

#include <xxhash.h>

#include "base/text.h"
#include "base/version.h"

static const char magic[] = "meridian recovery report 1\n";
enum { MAGIC_BYTES = sizeof magic - 1, CHECKSUM_BYTES = 8 };

static void put_holding(struct buf *out, const struct recover_holding *h)
{
    buf_put_u64(out, h->tablet);
    key_span_put(out, h->span);
    buf_put_u64(out, (uint64_t)h->horizon);
    buf_put_u64(out, (uint64_t)h->safe);
    buf_put_u64(out, (uint64_t)h->applied);
    paxos_config_encode(out, h->members);
}

static void put_table(struct buf *out, const struct recover_table *t)
{
    buf_put_u32(out, t->id);
    buf_put_u32(out, t->root);
    buf_put_bytes(out, bytes_str(t->name));
    key_span_put(out, t->span);
    buf_put_u64(out, (uint64_t)t->from);
    buf_put_u64(out, (uint64_t)t->until);
}

/* Release 0.2.0 refuses a report with this last part, and never writes it. */
static void put_partitions(struct buf *out, const struct recover_report *r)
{
    if (r->cluster_version < feature_version(FEATURE_SELECTIVE_RECOVERY))
        return;
    for (size_t i = 0; i < r->tables.n; i++) {
        buf_put_u32(out, r->tables.items[i].partition_of);
        buf_put_u8(out, r->tables.items[i].is_partitioned);
    }
}

void recover_report_encode(struct buf *out, const struct recover_report *r)
{
    size_t begin = out->len;

    buf_put(out, magic, MAGIC_BYTES);
    buf_put_u32(out, r->node);
    buf_put_bytes(out, bytes_str(r->cluster_name));
    buf_put_bytes(out, bytes_str(r->cluster_id));
    buf_put_u32(out, r->cluster_version);
    buf_put_u8(out, r->barred);
    buf_put_u32(out, r->n_witnesses);
    buf_put_u32(out, r->n_incomplete);
    buf_put_varint(out, r->holdings.n);
    for (size_t i = 0; i < r->holdings.n; i++)
        put_holding(out, &r->holdings.items[i]);
    buf_put_varint(out, r->dead.n);
    for (size_t i = 0; i < r->dead.n; i++) {
        key_span_put(out, r->dead.items[i].span);
        buf_put_u64(out, (uint64_t)r->dead.items[i].ts);
    }
    buf_put_varint(out, r->tables.n);
    for (size_t i = 0; i < r->tables.n; i++)
        put_table(out, &r->tables.items[i]);
    buf_put_varint(out, r->residencies.n);
    for (size_t i = 0; i < r->residencies.n; i++) {
        key_span_put(out, r->residencies.items[i].span);
        buf_put_bytes(out, bytes_str(r->residencies.items[i].object));
        buf_put_bytes(out, bytes_str(r->residencies.items[i].regions));
    }
    put_partitions(out, r);
    buf_put_u64(out, XXH3_64bits(out->ptr + begin, out->len - begin));
}

static struct key_span get_span(struct rd *in, struct arena *mem)
{
    struct key_span span = key_span_copy(mem, key_span_read(in));

    in->bad |= key_span_is_empty(span);
    return span;
}

static tstamp get_time(struct rd *in)
{
    tstamp ts = (tstamp)rd_u64(in);

    in->bad |= ts < 0;
    return ts;
}

static void get_holding(struct rd *in, struct arena *mem, struct recover_holding *out)
{
    struct paxos_config *members = arena_zalloc(mem, sizeof *members);

    out->tablet = rd_u64(in);
    out->span = get_span(in, mem);
    out->horizon = get_time(in);
    out->safe = get_time(in);
    out->applied = get_time(in);
    out->members = members;
    if (!paxos_config_decode(in, members))
        in->bad = true;
}

static void get_table(struct rd *in, struct arena *mem, struct recover_table *out)
{
    *out = (struct recover_table){.id = rd_u32(in)};
    out->root = rd_u32(in);
    out->name = rd_text(in, mem);
    out->span = get_span(in, mem);
    out->from = get_time(in);
    out->until = get_time(in);
}

static void get_partitions(struct rd *in, struct recover_report *r)
{
    for (size_t i = 0; i < r->tables.n; i++) {
        r->tables.items[i].partition_of = rd_u32(in);
        r->tables.items[i].is_partitioned = rd_u8(in) != 0;
    }
}

static void get_fields(struct rd *in, struct recover_report *r)
{
    r->node = rd_u32(in);
    r->cluster_name = rd_text(in, &r->mem);
    r->cluster_id = rd_text(in, &r->mem);
    r->cluster_version = rd_u32(in);
    r->barred = rd_u8(in) != 0;
    r->n_witnesses = rd_u32(in);
    r->n_incomplete = rd_u32(in);
    for (uint64_t n = rd_varint(in); n > 0 && !in->bad; n--)
        get_holding(in, &r->mem, ARRAY_PUSH(&r->holdings));
    for (uint64_t n = rd_varint(in); n > 0 && !in->bad; n--) {
        struct backup_dead_span *dead = ARRAY_PUSH(&r->dead);

        dead->span = get_span(in, &r->mem);
        dead->ts = get_time(in);
    }
    for (uint64_t n = rd_varint(in); n > 0 && !in->bad; n--)
        get_table(in, &r->mem, ARRAY_PUSH(&r->tables));
    for (uint64_t n = rd_varint(in); n > 0 && !in->bad; n--) {
        struct recover_residency *residency = ARRAY_PUSH(&r->residencies);

        residency->span = get_span(in, &r->mem);
        residency->object = rd_text(in, &r->mem);
        residency->regions = rd_text(in, &r->mem);
    }
    if (rd_left(in) > 0)
        get_partitions(in, r);
}

static bool checksum_matches(struct bytes in)
{
    size_t len = in.len - CHECKSUM_BYTES;
    struct rd sum = rd_of(bytes_of(in.ptr + len, CHECKSUM_BYTES));

    return rd_u64(&sum) == XXH3_64bits(in.ptr, len);
}

enum status recover_report_decode(struct recover_report *r, struct bytes in, struct err *err)
{
    if (!bytes_starts(in, bytes_of(magic, MAGIC_BYTES)))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "it is not a recovery report of this release");
    if (in.len >= MAGIC_BYTES + CHECKSUM_BYTES && checksum_matches(in)) {
        struct rd fields =
            rd_of(bytes_of(in.ptr + MAGIC_BYTES, in.len - MAGIC_BYTES - CHECKSUM_BYTES));

        get_fields(&fields, r);
        if (!fields.bad && rd_left(&fields) == 0)
            return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "the report is damaged or incomplete");
}
