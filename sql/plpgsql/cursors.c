/* Executes OPEN, FETCH, MOVE and CLOSE. A cursor variable holds the name of a portal. */
#include "sql/plpgsql/interpreter.h"

static enum status check_cursor(const struct pl_frame *f, unsigned slot, struct err *err)
{
    if (f->values[slot].type == TYPE_REFCURSOR)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "variable \"%s\" must be of type cursor or refcursor",
                   f->program->variables[slot]->name);
}

enum status frame_cursor_name(struct pl_frame *f, unsigned slot, const char **out, struct err *err)
{
    const struct datum *name = &f->values[slot];

    if (check_cursor(f, slot, err) != ST_OK)
        return ST_REJECT;
    if (name->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "cursor variable \"%s\" is null", f->program->variables[slot]->name);
    /* The unnamed portal belongs to the client. */
    if (name->s.len == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_NAME,
                       "invalid cursor name: must not be empty");
    *out = arena_strndup(f->scratch, (const char *)name->s.ptr, name->s.len);
    return ST_OK;
}

enum status frame_open_cursor(struct pl_frame *f, const struct pl_stmt *s, struct arena *mem,
                              struct pl_cursor *out, struct err *err)
{
    const struct pl_variable *v = f->program->variables[s->slot];
    struct pl_cursor_options options = {NULL, v->query != NULL ? v->scroll : s->scroll,
                                        s->kind == PL_FOR_CURSOR};
    struct pl_query query = v->query != NULL ? (struct pl_query){.sql = v->query} : s->query;
    struct datum value;
    enum status st = ST_OK;

    TRY(check_cursor(f, s->slot, err));
    if (!f->values[s->slot].null)
        TRY(frame_cursor_name(f, s->slot, &options.name, err));
    else if (v->constant)
        return err_set(err, ST_REJECT, SQLSTATE_ERROR_IN_ASSIGNMENT,
                       "variable \"%s\" is declared CONSTANT", v->name);
    for (unsigned i = 0; i < s->args.n; i++) {
        TRY(frame_eval(f, s->args.items[i], &value, err));
        TRY(frame_assign(f, (struct pl_target){s->slot + 1 + i, NULL}, value, (struct type_decl){0},
                         err));
    }
    TRY(frame_open_query(f, &query, &options, mem, out, err));
    value = (struct datum){.type = TYPE_REFCURSOR, .s = bytes_str(out->name)};
    st = frame_store(f, s->slot, &value, err);
    if (st != ST_OK)
        f->host->close(f->host->arg, out->portal);
out:
    return st;
}

enum status exec_open(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct pl_cursor cursor;

    return frame_open_cursor(f, s, f->scratch, &cursor, err);
}

enum status exec_fetch(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct first_row first = first_row_of(f, 0);
    struct fetch_stmt fetch = s->fetch;
    struct datum count;
    enum status st = ST_OK;

    TRY(frame_cursor_name(f, s->slot, &fetch.name, err));
    if (s->expr != NULL) {
        TRY(frame_eval_as(f, s->expr, TYPE_INT4, &count, err));
        if (count.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "relative or absolute cursor position is null");
        fetch.count = count.i;
    }
    TRY(f->host->fetch(f->host->arg, &fetch, f->scratch, &first.sink, err));
    if (!fetch.move)
        TRY(frame_assign_row(f, &s->into, first.columns, first.values, first.n_columns, err));
    f->row_count = first.sink.count;
    frame_set_found(f, first.sink.count > 0);
out:
    return st;
}

enum status exec_close(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    const char *name = NULL;
    enum status st = frame_cursor_name(f, s->slot, &name, err);

    return st == ST_OK ? f->host->close_named(f->host->arg, name, err) : st;
}
