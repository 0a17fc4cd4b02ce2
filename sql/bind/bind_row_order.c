/*
 * Finds the statements whose results would show that rows are evaluated in batches. They count as
 * calling a volatile function, and so take each row through all stages before the next (Q3).
 */
#include "sql/bind/bind_int.h"
#include "sql/bind/triggers.h"

/* The first call of nextval() for a sequence. */
struct sequence_call {
    int64_t oid; /* 0: it is computed, and may be any */
    unsigned stage, level;
    bool is_default;
    struct sequence_call *next;
};

void bind_next_stage(struct binder *b)
{
    binder_shared(b)->stage++;
}

/* Two stages that take values from one sequence must take turns. */
static void note_nextval(struct binder *b, const struct bx *sequence)
{
    struct bind_shared *shared = binder_shared(b);
    bool is_named = sequence->kind == BX_CONST && sequence->type == TYPE_REGCLASS;
    struct sequence_call call = {.oid = is_named && !sequence->konst.null ? sequence->konst.i : 0,
                                 .stage = shared->stage,
                                 .level = b->levels,
                                 .is_default = b->out == NULL,
                                 .next = shared->sequences};
    bool known = false;

    for (const struct sequence_call *c = shared->sequences; c != NULL; c = c->next) {
        known |= c->oid == call.oid;
        if ((c->oid == call.oid || c->oid == 0 || call.oid == 0) &&
            (c->stage != call.stage || c->level != call.level || c->is_default != call.is_default))
            shared->calls = FUNC_VOLATILE;
    }
    if (known)
        return;
    shared->sequences = arena_alloc(b->mem, sizeof call);
    *shared->sequences = call;
}

void bind_note_volatile(struct binder *b, const struct func *f, struct bx *const *args)
{
    if (f->routine != NULL)
        return;
    if (strcmp(f->name, "nextval") == 0)
        note_nextval(b, args[0]);
    else if (strcmp(f->name, "pg_logical_slot_get_binary_changes") == 0)
        binder_shared(b)->consumes = true;
    /* These show or change what other calls see. */
    else if (strcmp(f->name, "currval") == 0 || strcmp(f->name, "lastval") == 0 ||
             strcmp(f->name, "set_config") == 0)
        binder_shared(b)->calls = FUNC_VOLATILE;
}

static bool fires_before_row(const struct dml *d, unsigned events)
{
    return d != NULL && (d->partition_triggers ||
                         (d->triggers != NULL && (d->triggers->before_row & events) != 0));
}

bool bind_triggers_see_order(struct binder *b)
{
    const unsigned any = TRIGGER_INSERT | TRIGGER_UPDATE | TRIGGER_DELETE;
    const struct bound *s = b->out;
    const struct dml *d = s->dml;
    bool takes_values = binder_shared(b)->sequences != NULL, chained = false, fires = false;

    for (unsigned i = 0; i < s->n_withs; i++) {
        chained |= s->withs[i]->dml != NULL && s->withs[i]->n_mentions > 0;
        fires |= fires_before_row(s->withs[i]->dml, any);
    }
    if (fires && (chained || takes_values))
        return true;
    if (!fires_before_row(d, any))
        return false;
    if (chained || (d->kind == DML_UPDATE && takes_values))
        return true;
    return (d->kind == DML_MERGE || (d->kind == DML_INSERT && b->impure)) &&
           fires_before_row(d, TRIGGER_INSERT);
}
