#include "sql/session/called_routines.h"

#include "base/mutant.h"
#include "sql/expr/routine_call.h"
#include "sql/session/session_int.h"

void session_note_called(void *session, const struct object *routine)
{
    struct session *s = session;

    if (s->txn == NULL || txn_isolation_of(s->txn) != TXN_SERIALIZABLE)
        return;
    s->called.lists = true;
    uses_add(&s->called, routine->id);
}

void session_note_planned(struct session *s, const struct routine *first)
{
    for (const struct routine *r = first; r != NULL; r = r->next)
        session_note_called(s, r->object);
}

bool session_has_called(const struct session *s, const struct object *routine)
{
    return uses_has(&s->called, routine->id) && !MUTATED(called_routine_replaced);
}
