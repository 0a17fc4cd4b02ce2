#include "sql/catalog/sequence_own.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"

/*
 * The latest state of a sequence since it was created or altered. ALTER SEQUENCE and setval() both
 * increment the generation, and only ALTER begins a new entry. So an entry applies to the rows
 * with a generation from first_generation to state.generation.
 */
struct own_state {
    uint32_t id;
    uint64_t first_generation;
    struct sequence_state state;
};

void own_sequences_fini(struct own_sequences *own)
{
    buf_fini(&own->locked);
    free(own->states);
    *own = (struct own_sequences){0};
}

void own_sequences_note_lock(struct own_sequences *own, uint32_t id)
{
    if (!own_sequences_has_lock(own, id))
        buf_put(&own->locked, &id, sizeof id);
}

bool own_sequences_has_lock(const struct own_sequences *own, uint32_t id)
{
    for (size_t at = 0; at < own->locked.len; at += sizeof id) {
        if (memcmp(own->locked.ptr + at, &id, sizeof id) == 0)
            return true;
    }
    return false;
}

static bool applies_to(const struct own_state *s, const struct sequence_state *row)
{
    return s->first_generation <= row->generation && row->generation <= s->state.generation;
}

/* Returns the entry for the row, or NULL. Removes those that follow a rolled-back ALTER. */
static struct own_state *find_state(struct own_sequences *own, uint32_t id,
                                    const struct sequence_state *row)
{
    struct own_state *found = NULL;
    size_t n = 0;

    for (size_t i = 0; i < own->n_states; i++) {
        struct own_state s = own->states[i];

        if (s.id == id && s.first_generation > row->generation)
            continue;
        if (s.id == id && applies_to(&s, row))
            found = &own->states[n];
        own->states[n++] = s;
    }
    own->n_states = n;
    return found;
}

/* Locks the row and returns its entry, which is created if there is none. */
static enum status open_state(struct own_sequences *own, struct txn *t, uint32_t id,
                              struct own_state **out, struct err *err)
{
    struct sequence_state row;
    enum status st = sequence_get(t, id, TXN_LOCK_EXCLUSIVE, &row, err);

    if (st != ST_OK)
        return st;
    *out = find_state(own, id, &row);
    if (*out != NULL)
        return ST_OK;
    own->states =
        array_reserve(own->states, &own->cap_states, own->n_states + 1, sizeof *own->states);
    *out = &own->states[own->n_states++];
    **out = (struct own_state){id, row.generation, row};
    return ST_OK;
}

enum status own_sequences_get(struct own_sequences *own, struct txn *t, uint32_t id,
                              struct sequence_state *out, struct err *err)
{
    enum status st = sequence_get(t, id, TXN_LOCK_EXCLUSIVE, out, err);
    const struct own_state *s = st == ST_OK ? find_state(own, id, out) : NULL;

    if (s != NULL)
        *out = s->state;
    return st;
}

enum status own_sequences_next(struct own_sequences *own, struct txn *t, const struct object *seq,
                               int64_t *out, struct err *err)
{
    struct own_state *s;
    enum status st = ST_OK;

    TRY(open_state(own, t, seq->id, &s, err));
    TRY(sequence_advance(seq, &s->state, out, err));
    TRY(sequence_put(t, seq->id, &s->state, err));
out:
    return st;
}

enum status own_sequences_set(struct own_sequences *own, struct txn *t, const struct object *seq,
                              int64_t value, bool called, struct err *err)
{
    struct own_state *s;
    enum status st = ST_OK;

    TRY(open_state(own, t, seq->id, &s, err));
    TRY(sequence_reset(seq, &s->state, value, called, err));
    TRY(sequence_put(t, seq->id, &s->state, err));
out:
    return st;
}

enum status own_sequences_restore(struct own_sequences *own, struct txn *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < own->n_states; i++) {
        const struct own_state *s = &own->states[i];
        struct sequence_state row;

        if (catalog_is_temp(s->id)) /* its entry is kept, and overrides the row */
            continue;
        st = sequence_get(t, s->id, TXN_LOCK_EXCLUSIVE, &row, err);
        if (st == ST_NOTFOUND)
            st = ST_OK;
        else if (st == ST_OK && applies_to(s, &row))
            st = sequence_put(t, s->id, &s->state, err);
    }
    return st;
}

void own_sequences_end_txn(struct own_sequences *own)
{
    size_t n = 0;

    for (size_t i = 0; i < own->n_states; i++) {
        if (catalog_is_temp(own->states[i].id))
            own->states[n++] = own->states[i];
    }
    own->n_states = n;
    buf_reset(&own->locked);
}
