#include "tests/sqlsim/slot_claim.h"

#include <string.h>

#include "sql/changes/slots.h"

tstamp session_slot_claim(const struct session *s, const char *name)
{
    for (const struct held_slot *h = s->slots; h != NULL; h = h->next)
        if (strcmp(h->row.name, name) == 0)
            return h->row.claim;
    return -1;
}
