#include "sql/recovery/cluster_restore/row_source.h"

#include "base/check.h"
#include "sql/catalog/catalog.h"
#include "txn/gateway/large.h"

static struct key_span database_span(unsigned database, struct arena *mem)
{
    struct buf key = {0};
    struct key_span span;

    key_put_id(&key, database);
    span.start = arena_copy(mem, buf_bytes(&key));
    buf_reset(&key);
    key_put_id(&key, database + 1);
    span.end = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return span;
}

struct key_span system_span(struct arena *mem)
{
    return database_span(CATALOG_DATABASE, mem);
}

struct key_span user_span(struct arena *mem)
{
    return database_span(CATALOG_USER_DATABASE, mem);
}

void row_source_open_own(struct row_source *s, const struct own_rows *own, struct key_span span)
{
    ASSERT(span.end.len > 0);
    *s = (struct row_source){.own = *own, .end = span.end};
    buf_assign(&s->position, span.start);
}

void row_source_open_backup(struct row_source *s, struct backup_reader *reader,
                            struct key_span span, enum backup_scan_mode mode)
{
    *s = (struct row_source){.backup = backup_scan_open(reader, span, mode)};
}

static void close_scan(struct row_source *s)
{
    txn_scan_close(s->scan);
    txn_free(s->txn);
    s->scan = NULL;
    s->txn = NULL;
}

static void move_to(struct row_source *s, struct bytes key)
{
    buf_assign(&s->position, key);
    s->returned = false;
}

/* Moves the position out of the dead spans, and finds where the live keys from there on end. */
static void find_live_keys(struct row_source *s)
{
    const struct key_spans *dead = &s->own.dead;
    bool moved = true;

    while (moved) {
        moved = false;
        s->scan_end = s->end;
        for (size_t i = 0; i < dead->n; i++) {
            struct key_span span = dead->items[i];

            if (key_span_contains(span, buf_bytes(&s->position))) {
                move_to(s, span.end);
                moved = true;
            } else if (bytes_cmp(span.start, buf_bytes(&s->position)) > 0 &&
                       bytes_cmp(span.start, s->scan_end) < 0) {
                s->scan_end = span.start;
            }
        }
    }
}

/* ST_NOTFOUND: no keys are left. */
static enum status open_scan(struct row_source *s, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .read_ts = s->own.ts, .cancel = s->own.cancel};
    enum status st;

    find_live_keys(s);
    if (bytes_cmp(buf_bytes(&s->position), s->end) >= 0)
        return ST_NOTFOUND;
    TRY(txn_begin(s->own.space, &opts, &s->txn, err));
    txn_in_background(s->txn);
    txn_read_as_stored(s->txn);
    TRY(txn_scan_open(
        s->txn, &(struct txn_scan_options){.start = buf_bytes(&s->position), .end = s->scan_end},
        &s->scan, err));
out:
    return st;
}

static enum status next_own(struct row_source *s, struct backup_record *out, struct err *err)
{
    enum status st;

    for (;;) {
        if (s->scan == NULL)
            TRY(open_scan(s, err));
        st = txn_scan_next(s->scan, &out->key, &out->value, err);
        if (st == ST_OK && !(s->returned && bytes_eq(out->key, buf_bytes(&s->position))))
            break;
        if (st == ST_NOTFOUND)
            move_to(s, s->scan_end);
        else if (st != ST_OK &&
                 (s->own.ts != 0 || strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) != 0))
            return st;
        if (st != ST_OK)
            close_scan(s);
    }
    buf_assign(&s->position, out->key);
    s->returned = true;
out:
    return st;
}

enum status row_source_next(struct row_source *s, struct backup_record *out, struct err *err)
{
    enum status st;

    *out = (struct backup_record){0};
    st = s->backup != NULL ? backup_scan_next(s->backup, out, err) : next_own(s, out, err);
    if (st != ST_NOTFOUND)
        return st;
    *out = (struct backup_record){0};
    return ST_OK;
}

void row_source_close(struct row_source *s)
{
    if (s->backup != NULL)
        backup_scan_close(s->backup);
    close_scan(s);
    buf_fini(&s->position);
}
