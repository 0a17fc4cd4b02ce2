#include "txn/changes/steps.h"

#include "base/array.h"
#include "base/check.h"
#include "base/keycodec.h"
#include "txn/admin/version.h"
#include "txn/changes/tracked.h"
#include "txn/gateway/large.h"
#include "txn/space_int.h"

enum { STEP_FORMAT = 1 };
enum { REWRITES_BIT = 1, HAS_ROW_BIT = 2, CONTINUES_BIT = 4, IMAGE_SHIFT = 3 };
enum {
    /* Stands where an interleaved row has its table's id, so a step precedes the row's children. */
    NO_TABLE = 0,
    SUFFIX_MAX = 16,                /* of a step's key, behind that of its row */
    PIECE_BYTES = TXN_KEY_MAX - 32, /* a note is no longer than a key */
    FIRST_NEW_PIECE = 1 << 16       /* the pieces of a new image follow those of the old one */
};

/* The order in which changes without steps are replayed. Those of one kind ascend by key. */
enum change_kind { CHANGE_DELETE, CHANGE_UPDATE, CHANGE_INSERT };

struct step_log {
    struct step_id last; /* counts the changes without steps too */
    bool has_steps;      /* a change has needed one, so all later ones do */
    enum change_kind last_kind;
    struct buf last_key;
    bool has_events;
    struct buf last_event;                /* empty if it may have been rolled back */
    size_t image_bytes, more_image_bytes; /* recorded; allowed beyond STEP_IMAGES_MAX */
    struct {
        ARRAY_OF(struct step_mark)
    } marks;                     /* in order */
    struct buf key, note, value; /* scratch */
};

void step_log_go_back(struct step_log *log, uint64_t seq)
{
    size_t n = 0;

    for (size_t i = 0; i < log->marks.n; i++)
        if (log->marks.items[i].seq <= seq)
            log->marks.items[n++] = log->marks.items[i];
    log->marks.n = n;
    buf_reset(&log->last_event);
}

void step_log_free(struct step_log *log)
{
    ARRAY_FINI(&log->marks);
    buf_fini(&log->last_event);
    buf_fini(&log->last_key);
    buf_fini(&log->key);
    buf_fini(&log->note);
    buf_fini(&log->value);
    free(log);
}

static enum status find_own(struct txn *t, struct bytes key, const struct wbuf_value **out,
                            struct err *err)
{
    *out = NULL;
    return t->has_writes ? wbuf_get(&t->writes, key, out, err) : ST_OK;
}

/* A row's first step always has the same key, so that a hot row does not collect dead keys, which
 * every scan would have to pass. */
static enum status write_piece(struct txn *t, const struct step_piece *p, size_t i, struct err *err)
{
    struct buf *key = &t->steps->key, *note = &t->steps->note;

    buf_assign(key, p->row_key);
    key_put_id(key, NO_TABLE);
    key_put_id(key, p->rewrites ? p->id.number : 0);
    key_put_id(key, p->image == IMAGE_NEW ? FIRST_NEW_PIECE + i : i);
    buf_reset(note);
    buf_put_u8(note, MVCC_STEP_MARK);
    buf_put_u8(note, STEP_FORMAT);
    buf_put_u8(note, (uint8_t)((p->rewrites ? REWRITES_BIT : 0) | (p->has_row ? HAS_ROW_BIT : 0) |
                               (p->continues ? CONTINUES_BIT : 0) | p->image << IMAGE_SHIFT));
    buf_put_u8(note, (uint8_t)(key->len - p->row_key.len));
    buf_put_varint(note, p->id.writer);
    buf_put_varint(note, p->id.number);
    buf_put(note, p->value.ptr, p->value.len);
    return txn_move_tracked(t, buf_bytes(key), buf_bytes(note), err);
}

static enum status write_pieces(struct txn *t, struct step_piece p, struct bytes value,
                                struct err *err)
{
    enum status st;
    size_t i = 0;

    do {
        size_t at = i * PIECE_BYTES;

        p.continues = value.len - at > PIECE_BYTES;
        if (value.len > 0)
            p.value = bytes_of(value.ptr + at, p.continues ? PIECE_BYTES : value.len - at);
        TRY(write_piece(t, &p, i++, err));
    } while (p.continues);
out:
    return st;
}

static bool is_too_long(struct bytes key)
{
    return key.len > TXN_KEY_MAX - SUFFIX_MAX;
}

static enum status refuse_long_key(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "cannot publish this change of a row whose key takes more than %d bytes",
                  TXN_KEY_MAX - SUFFIX_MAX);
    return err_hint(err, "Make the change in a transaction of its own.");
}

static enum status write_step(struct txn *t, struct bytes key, struct err *err)
{
    struct step_piece p = {.id = t->steps->last, .row_key = key};
    struct buf *value = &t->steps->value;
    const struct wbuf_value *own;
    struct bytes whole;
    struct arena mem;
    enum status st;

    TRY(find_own(t, key, &own, err));
    if (is_too_long(key)) /* without a step, it would hide the row's earlier change */
        return own != NULL ? refuse_long_key(err) : ST_OK;
    p.rewrites = own != NULL;
    p.has_row = own != NULL && !own->tombstone;
    buf_assign(value, p.has_row ? own->value : bytes_of(NULL, 0)); /* the next write may move it */
    whole = buf_bytes(value);
    arena_init(&mem, 0);
    st = large_join_own(t, key, &whole, &mem, err);
    if (st == ST_OK)
        st = write_pieces(t, p, whole, err);
    arena_fini(&mem);
out:
    return st;
}

static enum status write_image(struct txn *t, enum step_image image, struct bytes key,
                               struct bytes value, struct err *err)
{
    const struct step_piece p = {
        .id = t->steps->last, .row_key = key, .rewrites = true, .has_row = true, .image = image};

    return key.len == 0 ? ST_OK : write_pieces(t, p, value, err);
}

/* Gives the next number to a change or an event. */
static struct step_log *take_number(struct txn *t)
{
    if (t->steps == NULL) {
        t->steps = xcalloc(1, sizeof *t->steps);
        t->steps->last.writer = (uint64_t)t->ref.id.gateway << 32 | t->ref.id.counter;
    }
    t->steps->last.number++;
    return t->steps;
}

/* LR4: only the first change may be an update without a step, because a sender takes several for
 * those of a transaction that recorded nothing. */
static bool keeps_default_order(const struct step_log *log, enum change_kind kind, struct bytes key)
{
    if (log->last.number == 1)
        return true;
    if (kind == CHANGE_UPDATE || kind < log->last_kind)
        return false;
    return kind > log->last_kind || bytes_cmp(key, buf_bytes(&log->last_key)) > 0;
}

enum status txn_record_step(struct txn *t, const struct step_change *c, struct err *err)
{
    struct bytes old_key = c->old_key, new_key = c->new_key;
    enum change_kind kind = old_key.len == 0   ? CHANGE_INSERT
                            : new_key.len == 0 ? CHANGE_DELETE
                                               : CHANGE_UPDATE;
    struct bytes key = kind == CHANGE_INSERT ? new_key : old_key;
    bool moves = kind == CHANGE_UPDATE && !bytes_eq(old_key, new_key);
    const struct wbuf_value *own = NULL;
    struct step_log *log;
    enum status st = ST_OK;

    if (!version_allows(txn_cluster_version(t->s), FEATURE_STEPS) || txn_is_private(t, key))
        return ST_OK;
    log = take_number(t);
    log->has_steps |= moves || c->needs_step;
    if (!log->has_steps)
        TRY(find_own(t, key, &own, err));
    log->has_steps = log->has_steps || own != NULL || !keeps_default_order(log, kind, key);
    if (!log->has_steps) {
        log->last_kind = kind;
        buf_assign(&log->last_key, key);
        return ST_OK;
    }
    TRY(write_step(t, key, err));
    if (moves)
        st = write_step(t, new_key, err);
out:
    return st;
}

bool txn_has_steps(const struct txn *t)
{
    return t->steps != NULL;
}

enum status txn_record_event(struct txn *t, struct bytes prefix, struct bytes value,
                             struct err *err)
{
    struct step_log *log;
    enum status st;

    if (!version_allows(txn_cluster_version(t->s), FEATURE_STEPS) ||
        (t->steps != NULL && bytes_eq(value, buf_bytes(&t->steps->last_event))))
        return ST_OK;
    log = take_number(t);
    log->has_steps = log->has_events = true;
    buf_assign(&log->value, prefix);
    key_put_id(&log->value, log->last.writer); /* so that writers never conflict */
    TRY(write_image(t, IMAGE_OLD, buf_bytes(&log->value), value, err));
    buf_assign(&log->last_event, value);
out:
    return st;
}

bool txn_needs_images(const struct txn *t, struct bytes key)
{
    return t->steps != NULL && t->steps->has_events && txn_is_private(t, key);
}

bool txn_has_room_for_images(const struct txn *t, const struct step_change *c)
{
    return t->steps->image_bytes < STEP_IMAGES_MAX + t->steps->more_image_bytes &&
           !is_too_long(c->old_key) && !is_too_long(c->new_key);
}

void txn_extend_images(struct txn *t)
{
    enum { EXTENSION_BYTES = 1024 * 1024 };

    if (t->steps->more_image_bytes < STEP_IMAGES_MAX)
        t->steps->more_image_bytes += EXTENSION_BYTES;
}

enum status txn_record_images(struct txn *t, const struct step_change *c, struct err *err)
{
    enum status st;

    if (is_too_long(c->old_key) || is_too_long(c->new_key))
        return refuse_long_key(err);
    take_number(t)->image_bytes +=
        2 * SUFFIX_MAX + c->old_key.len + c->old_value.len + c->new_key.len + c->new_value.len;
    TRY(write_image(t, IMAGE_OLD, c->old_key, c->old_value, err));
    TRY(write_image(t, IMAGE_NEW, c->new_key, c->new_value, err));
out:
    return st;
}

enum status txn_has_tracked_span(struct txn *t, struct bytes start, struct bytes end, bool *out,
                                 struct err *err)
{
    struct record_write *first = NULL;
    struct arena mem;
    size_t n = 0;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (t->has_writes && !txn_is_private(t, start))
        TRY(wbuf_slice(&t->writes, start, 1, 1, &mem, &first, &n, err));
    *out = n > 0 && bytes_cmp(first->key, end) < 0;
out:
    arena_fini(&mem);
    return st;
}

static size_t marks_before(const struct step_log *log, uint32_t kind, uint32_t id, uint32_t detail)
{
    size_t low = 0, high = log->marks.n;

    while (low < high) {
        size_t middle = (low + high) / 2;
        const struct step_mark *m = &log->marks.items[middle];

        if (m->kind != kind ? m->kind < kind : m->id != id ? m->id < id : m->detail < detail)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct step_mark *txn_seek_mark(const struct txn *t, uint32_t kind, uint32_t id,
                                      uint32_t detail)
{
    const struct step_log *log = t->steps;
    size_t at = log != NULL ? marks_before(log, kind, id, detail) : 0;

    return log != NULL && at < log->marks.n && log->marks.items[at].kind == kind
               ? &log->marks.items[at]
               : NULL;
}

void txn_add_mark(struct txn *t, uint32_t kind, uint32_t id, uint32_t detail)
{
    const struct step_mark *next = txn_seek_mark(t, kind, id, detail);
    struct step_log *log = t->steps;
    size_t at;

    if (log == NULL || (next != NULL && next->id == id && next->detail == detail))
        return;
    at = marks_before(log, kind, id, detail);
    (void)ARRAY_PUSH(&log->marks);
    memmove(&log->marks.items[at + 1], &log->marks.items[at],
            (log->marks.n - 1 - at) * sizeof *log->marks.items);
    log->marks.items[at] = (struct step_mark){kind, id, detail, t->writes.seq};
}

enum status step_decode(const struct row_change *c, struct step_piece *out, struct err *err)
{
    struct rd r = rd_of(c->new_value);
    uint8_t mark = rd_u8(&r), format = rd_u8(&r), flags = rd_u8(&r), suffix_len = rd_u8(&r);
    uint64_t writer = rd_varint(&r), number = rd_varint(&r);

    if (r.bad || mark != MVCC_STEP_MARK || format != STEP_FORMAT || number == 0 ||
        flags >> IMAGE_SHIFT > IMAGE_NEW || suffix_len >= c->at.key.len)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a step of the transaction at %lld is damaged or has an unknown format",
                       (long long)c->at.ts);
    *out = (struct step_piece){.id = {writer, number},
                               .row_key = bytes_of(c->at.key.ptr, c->at.key.len - suffix_len),
                               .rewrites = (flags & REWRITES_BIT) != 0,
                               .has_row = (flags & HAS_ROW_BIT) != 0,
                               .value = rd_raw(&r, rd_left(&r)),
                               .continues = (flags & CONTINUES_BIT) != 0,
                               .image = (enum step_image)(flags >> IMAGE_SHIFT)};
    return ST_OK;
}
