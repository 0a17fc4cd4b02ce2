/*
 * The queue of what is to be settled. It lies in a row_buffer, so it may be larger than memory. Each row is one value, and an event is several of
 * them: a head, two keys, then its values and the fresh ones.
 */
#include "sql/exec/exec_foreign_int.h"

/* As it lies in memory, for this process alone reads it. */
struct event_head {
    const struct link *link;
    enum event_kind kind;
    bool mixed, has_values, has_fresh;
};

enum fk_action event_action(const struct event *e)
{
    if (e->link->no_actions)
        return FK_NO_ACTION;
    if (e->is_detached) /* PostgreSQL would leave orphans */
        return FK_RESTRICT;
    return e->fresh == NULL ? e->link->foreign->on_delete : e->link->foreign->on_update;
}

static enum status put_bytes(struct foreign *f, struct bytes b, struct err *err)
{
    return buffer_add(&f->events, &(struct datum){.type = TYPE_BYTEA, .s = b}, err);
}

static enum status put_event(struct foreign *f, const struct event *e, struct err *err)
{
    struct event_head head = {e->link, e->kind, e->mixed, e->values != NULL, e->fresh != NULL};
    enum status st = ST_OK;

    TRY(put_bytes(f, bytes_of(&head, sizeof head), err));
    TRY(put_bytes(f, e->parent_key, err));
    TRY(put_bytes(f, e->row_key, err));
    for (size_t i = 0; e->values != NULL && i < e->link->n; i++)
        TRY(buffer_add(&f->events, &e->values[i], err));
    for (size_t i = 0; e->fresh != NULL && i < e->link->n; i++)
        TRY(buffer_add(&f->events, &e->fresh[i], err));
out:
    return st;
}

/* Checks that are deferred outlive a statement that fails, and none of them must be skipped. */
enum status events_check_whole(const struct foreign *f, struct err *err)
{
    if (!f->torn)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "deferred constraints cannot be checked because an earlier statement ran out of "
                   "space to record them");
}

enum status event_add(struct foreign *f, const struct event *e, struct err *err)
{
    enum status st = events_check_whole(f, err);

    if (st == ST_OK)
        st = put_event(f, e, err);
    f->torn = st != ST_OK;
    return st;
}

static enum status get_values(struct foreign *f, size_t *io_at, size_t n, struct arena *mem,
                              struct datum **out, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    *out = arena_alloc(mem, n * sizeof **out);
    for (size_t i = 0; i < n; i++) {
        TRY(buffer_read(&f->events, (*io_at)++, mem, &row, err));
        (*out)[i] = *row;
    }
out:
    return st;
}

enum status event_read_as_noted(struct foreign *f, size_t *io_at, struct arena *mem,
                                struct event *out, struct err *err)
{
    struct event_head head;
    struct datum *fixed;
    enum status st = ST_OK;

    TRY(events_check_whole(f, err));
    TRY(get_values(f, io_at, 3, mem, &fixed, err));
    memcpy(&head, fixed[0].s.ptr, sizeof head);
    *out = (struct event){.link = head.link,
                          .kind = head.kind,
                          .mixed = head.mixed,
                          .parent_key = fixed[1].s,
                          .row_key = fixed[2].s};
    if (head.has_values)
        TRY(get_values(f, io_at, head.link->n, mem, &out->values, err));
    if (head.has_fresh)
        TRY(get_values(f, io_at, head.link->n, mem, &out->fresh, err));
out:
    return st;
}

enum status event_read(struct foreign *f, size_t *io_at, struct arena *mem, struct event *out,
                       struct err *err)
{
    enum status st = event_read_as_noted(f, io_at, mem, out, err);

    return st == ST_OK && out->link->outdated != NULL ? event_renew(f, mem, out, err) : st;
}
