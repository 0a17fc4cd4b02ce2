#include "sql/recovery/restore/sequences.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/row.h"
#include "sql/recovery/restore/column_sequences.h"
#include "sql/recovery/restore/rows.h"
#include "sql/types/cast.h"

enum status restore_sequence_read(struct restore_source *s, const struct object *sequence,
                                  struct sequence_state *out, struct err *err)
{
    struct buf start = {0}, end = {0};
    struct bytes key, value;
    enum status st;

    sequence_key(&start, sequence->id);
    sequence_key(&end, sequence->id + 1);
    if (s->ops->sequence != NULL) {
        st = s->ops->sequence(s, buf_bytes(&start), &value, err);
    } else {
        TRY(s->ops->seek(s, NULL, buf_bytes(&start), buf_bytes(&end), err));
        st = s->ops->next(s, &key, &value, err);
    }
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "sequence \"%s\" has no position at the source", sequence->name);
    TRY(st);
    TRY(sequence_decode(value, out, err));
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status restore_sequence_today(struct txn_space *space, uint32_t id, const bool *cancel,
                                   struct sequence_state *out, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(space, &(struct txn_options){.mode = TXN_READ_ONLY, .cancel = cancel}, &t, err));
    st = sequence_get(t, id, TXN_LOCK_NONE, out, err);
out:
    txn_free(t);
    return st;
}

bool restore_sequence_is_behind(struct txn_space *space, const struct catalog *now, uint32_t role,
                                const struct object *today, const struct sequence_state *position)
{
    struct sequence_state state;
    struct err why;

    if (role != 0 && (rights_held(now, role, today, false) & (RIGHT_SELECT | RIGHT_USAGE)) == 0)
        return false;
    return restore_sequence_today(space, today->id, NULL, &state, &why) == ST_OK &&
           sequence_is_ahead(today->sequence, position, &state);
}

static void advance_to_value(const struct sequence *s, int64_t value, struct sequence_state *io)
{
    /* Reversing the bits of a value gives its counter back. */
    const struct sequence_state used = {.last = sequence_value(s, value), .called = true};

    if (used.last >= s->min && used.last <= s->max && sequence_is_ahead(s, &used, io))
        *io = used;
}

enum status restore_sequence_pass_column(struct restore_source *s, const struct table *t,
                                         size_t column, const struct sequence *sequence,
                                         struct sequence_state *io, struct err *err)
{
    enum sql_type type = t->columns[column].type;
    const struct cast *cast = cast_find(type, TYPE_INT8, CAST_ASSIGNMENT);
    bool *wanted;
    struct datum *row;
    struct bytes key, value;
    struct arena mem;
    enum status st;

    if (type != TYPE_INT2 && type != TYPE_INT4 && type != TYPE_INT8 && type != TYPE_NUMERIC)
        return ST_OK;
    wanted = xcalloc(t->n_columns, sizeof *wanted);
    row = xcalloc(t->n_columns, sizeof *row);
    arena_init(&mem, 0);
    wanted[column] = true;
    TRY(restore_rows_seek(s, t, (struct bytes){0}, err));
    while ((st = restore_rows_next(s, t, &key, &value, err)) == ST_OK) {
        struct datum id;

        arena_reset(&mem);
        TRY(row_decode(t, &t->indexes[0], key, value, wanted, row, &mem, err));
        id = row[column];
        if (!id.null &&
            (type != TYPE_NUMERIC || cast_run_to(TYPE_INT8, cast, &(struct func_env){0},
                                                 &row[column], &mem, &id, NULL) == ST_OK))
            advance_to_value(sequence, id.i, io);
    }
out:
    arena_fini(&mem);
    free(row);
    free(wanted);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status advance_past_table(struct restore_source *s, const struct catalog *c,
                                      const struct table *t, const struct object *sequence,
                                      struct sequence_state *io, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_columns; i++) {
        if (default_names_sequence(c, t, i, sequence))
            TRY(restore_sequence_pass_column(s, t, i, sequence->sequence, io, err));
    }
out:
    return restore_is_too_old(st, err) ? ST_OK
                                       : st; /* then the table cannot be among the restored */
}

enum status restore_sequence_position(struct restore_source *s, const struct catalog *c,
                                      const struct object *sequence, struct sequence_state *out,
                                      struct err *err)
{
    enum status st = restore_sequence_read(s, sequence, out, err);

    if (!restore_is_too_old(st, err))
        return st;
    st = ST_OK;
    *out = (struct sequence_state){.last = sequence->sequence->start};
    for (size_t i = 0; i < c->n_tables; i++)
        TRY(advance_past_table(s, c, c->tables[i], sequence, out, err));
out:
    return st;
}
