#include "sql/changes/replication/commit_reader.h"

#include "base/mutant.h"

enum status commit_reader_begin(struct commit_reader *r, struct stream *s, tstamp through,
                                struct err *err)
{
    enum status st = stream_next(s, through, &r->ahead, err);

    if (st != ST_OK)
        return st;
    r->stream = s;
    r->ahead_is = AHEAD_UNUSED;
    r->ts = r->ahead.ts;
    r->catalog = r->ahead.catalog;
    r->table = NULL;
    return ST_OK;
}

void commit_reader_fini(struct commit_reader *r)
{
    buf_fini(&r->key);
    buf_fini(&r->previous.value);
    buf_fini(&r->current.value);
    buf_fini(&r->last.value);
}

static enum status look_ahead(struct commit_reader *r, struct err *err)
{
    enum status st;

    if (r->ahead_is != AHEAD_USED)
        return ST_OK;
    st = stream_next(r->stream, r->ts, &r->ahead, err);
    r->ahead_is = st == ST_OK ? AHEAD_UNUSED : AHEAD_END;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static bool is_at_step(const struct commit_reader *r)
{
    return r->ahead_is == AHEAD_UNUSED && r->ahead.step != NULL &&
           bytes_eq(r->ahead.key, buf_bytes(&r->key));
}

static void set_state(struct row_state *s, bool exists, struct bytes value)
{
    s->exists = exists;
    buf_assign(&s->value, exists ? value : bytes_of(NULL, 0));
}

static void swap_states(struct row_state *a, struct row_state *b)
{
    struct row_state was = *a;

    *a = *b;
    *b = was;
}

/* A row that the commit has both inserted and deleted has only its steps. */
static void begin_row(struct commit_reader *r)
{
    const struct stream_event *e = &r->ahead;

    r->table = e->table;
    buf_assign(&r->key, e->key);
    r->step = (struct step_id){0};
    set_state(&r->current, e->step == NULL && e->op != STREAM_INSERT, e->old_value);
    set_state(&r->last, e->step == NULL && e->op != STREAM_DELETE, e->new_value);
    if (e->step == NULL)
        r->ahead_is = AHEAD_USED;
}

/* Reads the value that the step has overwritten into r->current. */
static enum status read_overwritten(struct commit_reader *r, struct err *err)
{
    enum status st = ST_OK;

    set_state(&r->current, r->ahead.step->has_row, r->ahead.step->value);
    while (r->ahead.step->continues) {
        r->ahead_is = AHEAD_USED;
        TRY(look_ahead(r, err));
        if (!is_at_step(r) || r->ahead.step->id.number != r->step.number)
            return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                           "a step of the transaction at %lld is incomplete", (long long)r->ts);
        buf_put(&r->current.value, r->ahead.step->value.ptr, r->ahead.step->value.len);
    }
out:
    return st;
}

/* An update has two images, which come as a delete and an insert with the same step. */
static enum status next_image(struct commit_reader *r, struct stream_event *out,
                              struct step_id *out_step, struct err *err)
{
    enum status st;

    buf_assign(&r->key, r->ahead.key);
    *out_step = r->step = r->ahead.step->id;
    *out = (struct stream_event){.op = r->ahead.step->image == IMAGE_OLD ? STREAM_DELETE
                                                                         : STREAM_INSERT,
                                 .ts = r->ts,
                                 .catalog = r->catalog,
                                 .table = r->ahead.table,
                                 .key = buf_bytes(&r->key)};
    TRY(read_overwritten(r, err));
    r->ahead_is = AHEAD_USED;
    *(out->op == STREAM_DELETE ? &out->old_value : &out->new_value) = buf_bytes(&r->current.value);
out:
    return st;
}

/* Moves to the row's next state. ST_NOTFOUND: no change leads there. */
static enum status next_link(struct commit_reader *r, struct stream_event *out, struct err *err)
{
    enum status st = ST_OK;

    *out = (struct stream_event){
        .ts = r->ts, .catalog = r->catalog, .table = r->table, .key = buf_bytes(&r->key)};
    if (is_at_step(r)) {
        r->step = r->ahead.step->id;
        if (!r->ahead.step->rewrites || MUTATED(steps_forget_own_rows)) {
            r->ahead_is = AHEAD_USED;
            return ST_NOTFOUND;
        }
        swap_states(&r->previous, &r->current);
        TRY(read_overwritten(r, err));
        r->ahead_is = AHEAD_USED;
    } else {
        swap_states(&r->previous, &r->current);
        swap_states(&r->current, &r->last);
        r->table = NULL;
    }
    if (!r->previous.exists && !r->current.exists)
        return ST_NOTFOUND;
    out->op = !r->previous.exists ? STREAM_INSERT
              : r->current.exists ? STREAM_UPDATE
                                  : STREAM_DELETE;
    out->old_value = buf_bytes(&r->previous.value);
    out->new_value = buf_bytes(&r->current.value);
out:
    return st;
}

enum status commit_reader_next(struct commit_reader *r, struct stream_event *out,
                               struct step_id *out_step, struct err *err)
{
    enum status st;

    for (;;) {
        TRY(look_ahead(r, err));
        *out_step = r->table != NULL ? r->step : (struct step_id){0};
        if (r->table != NULL) {
            st = next_link(r, out, err);
            if (st != ST_NOTFOUND)
                return st;
        } else if (r->ahead_is == AHEAD_END) {
            return ST_NOTFOUND;
        } else if (r->ahead.op == STREAM_TRUNCATE || r->ahead.op == STREAM_SCHEMA) {
            *out = r->ahead;
            r->ahead_is = AHEAD_USED;
            return ST_OK;
        } else if (r->ahead.step != NULL && r->ahead.step->image != IMAGE_NONE) {
            return next_image(r, out, out_step, err);
        } else {
            begin_row(r);
        }
    }
out:
    return st;
}
