/*
 * What routines leave behind in an attempt that is retried (L4). Notices are held back for a short
 * while, so that the client sees only those of the last attempt. Settings, cursors and
 * session-level advisory locks are undone.
 */
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/session/routine_frame.h"

enum { HELD_NOTICES_MAX = 64, HOLD_MS = 1000 };

void routine_mark_attempt(struct session *s)
{
    struct session_routines *r = &s->routines;

    if (r->marked || !r->may_retry)
        return;
    r->marked = true;
    r->settings_mark = settings_mark(s->settings);
    r->n_made_portals = s->n_made_portals;
}

static bool has_run_long(const struct session *s)
{
    return mono_now() - s->stats.start_mono > HOLD_MS * (int64_t)NS_PER_MS;
}

static void send_held(struct session *s)
{
    for (size_t i = 0; s->sink != NULL && i < s->routines.notices.n; i++) {
        const struct held_notice *held = &s->routines.notices.items[i];

        s->sink->notice(s->sink->arg, &held->note, held->severity);
    }
    ARRAY_FINI(&s->routines.notices);
}

bool session_hold_notice(struct session *s, const struct err *note, const char *severity)
{
    if (!s->routines.marked)
        return false;
    /* A copy of the notice would not keep a long text. */
    if (s->routines.notices.n == HELD_NOTICES_MAX || note->whole != 0 || has_run_long(s)) {
        send_held(s);
        return false;
    }
    *ARRAY_PUSH(&s->routines.notices) = (struct held_notice){*note, severity};
    return true;
}

void routine_flush_notices(struct session *s)
{
    if (!has_run_long(s))
        return;
    send_held(s);
    if (s->sink != NULL && s->sink->flush != NULL)
        s->sink->flush(s->sink->arg);
}

enum status routine_notice(void *session, const struct err *note, const char *severity,
                           struct err *err)
{
    struct session *s = session;
    enum status st = ST_OK;

    if (!settings_sends(s->settings, severity))
        return ST_OK;
    TRY(txn_answer(s->txn, err)); /* Q5: it may reveal what was read */
    session_pass_notice(s, note, severity);
    routine_flush_notices(s);
out:
    return st;
}

void session_keep_attempt(struct session *s)
{
    s->routines.marked = s->routines.may_retry = false;
    session_settle_locks(s, false);
    send_held(s);
}

void session_forbid_retry(struct session *s)
{
    if (MUTATED(routine_retried_after_effect))
        return;
    s->routines.may_retry = false;
    s->batch.kept |= s->routines.frame != NULL;
    for (struct routine_frame *f = s->routines.frame; f != NULL; f = f->outer)
        f->attempt = NULL;
}

void session_undo_attempt(struct session *s)
{
    struct session_routines *r = &s->routines;

    if (r->frame != NULL) /* only a statement inside the routine is repeated */
        return;
    session_settle_locks(s, true);
    if (!r->marked)
        return;
    r->marked = false;
    r->notices.n = 0;
    settings_go_back(s->settings, r->settings_mark);
    session_follow_roles(s);
    session_end_portals(s, r->n_made_portals);
}
