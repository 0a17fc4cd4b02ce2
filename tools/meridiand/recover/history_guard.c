#include "tools/meridiand/recover/history_guard.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "txn/admin/protection.h"

enum { RENEW_S = 3600, OWNER_BYTES = 48 };

static enum status write_protection(const struct history_guard *g, bool wanted, bool *out_changed,
                                    struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_WRITE,
                                     .deadline_mono_ns = mono_now() + NS_PER_S};
    char owner[OWNER_BYTES];
    struct protection p;
    struct txn *t = NULL;
    enum status st;

    (void)snprintf(owner, sizeof owner, "lost majority, seen by node %" PRIu32, g->node);
    TRY(txn_begin(g->space, &opts, &t, err));
    st = protection_get(t, owner, TXN_LOCK_EXCLUSIVE, &p, err);
    *out_changed = wanted != (st == ST_OK);
    if (st != ST_NOTFOUND)
        TRY(st);
    p = (struct protection){.owner = owner,
                            .ts = 1, /* below every horizon, so none rises */
                            .expires =
                                txn_id_of(t).start + PROTECTION_LIFETIME_S * (int64_t)NS_PER_S};
    if (wanted)
        TRY(protection_set(t, &p, err));
    else if (*out_changed)
        TRY(protection_release(t, owner, err));
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

void history_guard_update(struct history_guard *g, bool wanted)
{
    enum history_guard_state goal = wanted ? HISTORY_GUARD_ON : HISTORY_GUARD_OFF;
    bool changed = false;
    struct err err;

    if (g->state == goal && (!wanted || mono_now() - g->set_mono < RENEW_S * (int64_t)NS_PER_S))
        return;
    if (write_protection(g, wanted, &changed, &err) != ST_OK) {
        g->state = HISTORY_GUARD_UNKNOWN;
        return;
    }
    g->state = goal;
    g->set_mono = mono_now();
    if (changed && wanted)
        log_event(g->log, LOG_WARN, "history.protected", "reason=\"a tablet has no majority\"");
    else if (changed)
        log_event(g->log, LOG_INFO, "history.released", "reason=\"the majority is back\"");
}
