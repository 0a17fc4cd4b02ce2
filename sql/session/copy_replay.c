#include "sql/session/copy_replay.h"

#include "sql/exec/exec_spill.h"

/* Up to here the reader can go back by itself. */
enum { HEAD_BYTES = COPY_KEEP_MIN };

void copy_replay_init(struct copy_replay *r, const struct copy_source *from,
                      struct spill_space *space)
{
    *r = (struct copy_replay){.from = *from, .space = space};
    arena_init(&r->piece, 0);
}

static void forget(struct copy_replay *r)
{
    spill_free(r->file);
    buf_fini(&r->head);
    r->file = NULL;
    r->head = (struct buf){0};
    r->space = NULL;
}

void copy_replay_fini(struct copy_replay *r)
{
    forget(r);
    arena_fini(&r->piece);
}

static void keep(struct copy_replay *r, struct bytes piece)
{
    struct datum row = {.type = TYPE_BYTEA, .s = piece};
    struct err why;
    enum status st = ST_OK;

    if (r->file == NULL) {
        buf_put(&r->head, piece.ptr, piece.len);
        if (r->head.len < HEAD_BYTES)
            return;
        row.s = buf_bytes(&r->head);
        st = spill_new_apart(r->space, 1, &r->file, &why);
    }
    if (st != ST_OK || spill_put(r->file, &row, &why) != ST_OK)
        forget(r);
    buf_fini(&r->head);
}

static void take_piece(struct copy_replay *r, struct bytes *out)
{
    r->end = r->from.read(r->from.arg, out, &r->why);
    if (r->end == ST_OK && r->space != NULL)
        keep(r, *out);
}

enum status copy_replay_read(void *arg, struct bytes *out, struct err *err)
{
    struct copy_replay *r = arg;
    struct datum row;
    enum status st;

    if (r->replays && r->end == ST_NOTFOUND) {
        arena_reset(&r->piece);
        st = spill_next(r->file, &r->piece, &row, err);
        if (st == ST_OK)
            *out = row.s;
        return st;
    }
    if (r->end == ST_OK)
        take_piece(r, out);
    if (r->end != ST_OK && r->end != ST_NOTFOUND && err != NULL)
        *err = r->why;
    return r->end;
}

/* If the client fails meanwhile, the next read says so. */
bool copy_replay_rewind(struct copy_replay *r)
{
    struct bytes piece;

    while (r->end == ST_OK && r->file != NULL)
        take_piece(r, &piece);
    if (r->file == NULL)
        return false;
    spill_rewind(r->file);
    r->replays = true;
    return true;
}
