#include "sql/changes/slots.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/roles.h"
#include "sql/changes/replication/ticks.h"
#include "sql/session/audit_stream.h"
#include "txn/changes/change_waiter.h"

enum { RELEASE_WAIT_S = 1, HANDOVER_WAIT_S = 2, HANDOVER_POLL_MS = 5 };

static struct slot_table table_of(const struct session *s)
{
    return (struct slot_table){s->db->opts.space, session_patience(s)};
}

enum status session_check_replication(struct session *s, const char *to, struct err *err)
{
    const struct object *role;
    enum status st;

    TRY(session_refresh_roles(s, err));
    role = roles_by_id(s->who.by, s->who.shown.role);
    if (!s->who.shown.superuser && (role == NULL || !role_has(role, ROLE_REPLICATION)))
        st = err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                     "must be superuser or replication role to %s", to);
out:
    return st;
}

enum status session_current_lsn(struct session *s, tstamp *out, struct err *err)
{
    enum status st = change_clock_now(s->db->opts.space, out, err);

    if (st == ST_OK)
        *out = tick_complete_at(*out);
    return st;
}

/* Locks. */

static struct held_slot *find_held(const struct session *s, const char *name)
{
    struct held_slot *h = s->slots;

    while (h != NULL && strcmp(h->row.name, name) != 0)
        h = h->next;
    return h;
}

static struct txn_patience brief_patience(void)
{
    return (struct txn_patience){mono_now() + RELEASE_WAIT_S * (int64_t)NS_PER_S, NULL};
}

static void unlock(struct session *s, struct held_slot *h)
{
    struct txn_patience how = brief_patience();
    struct func_lock lock = slot_lock(h->row.name);
    struct held_slot **at = &s->slots;

    while (*at != h)
        at = &(*at)->next;
    *at = h->next;
    if (h->holder.lease.start != 0)
        advisory_let_go(s->db->advisory, &lock, &h->holder, &how);
    advisory_leave(s->db->advisory, &h->holder);
    arena_fini(&h->mem);
    free(h);
}

/* Returns 0 if the row names no session: the lock is taken before the row is claimed, and released
 * after the row is given up. */
static uint32_t active_pid(struct session *s, const char *name)
{
    struct slot_row *rows;
    struct arena mem;
    uint32_t pid = 0;
    size_t n;

    arena_init(&mem, 0);
    if (slot_rows_list(table_of(s), &mem, &rows, &n, NULL) == ST_OK)
        for (size_t i = 0; i < n; i++)
            pid = strcmp(rows[i].name, name) == 0 ? rows[i].pid : pid;
    arena_fini(&mem);
    return pid;
}

static enum status refuse_in_use(const char *name, uint32_t pid, struct err *err)
{
    if (pid != 0)
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                      "replication slot \"%s\" is active for PID %u", name, pid);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                      "replication slot \"%s\" is being acquired or released by another session",
                      name);
    return err_hint(err, "If that session's node has failed, the slot is free within %d seconds.",
                    ADVISORY_LEASE_S);
}

/* The node's lease may lapse while a slot is taken. Its holder is new, so nothing else is lost. */
static enum status explain_lapse(const char *name, enum status st, struct err *err)
{
    if (st != ST_REJECT || err == NULL ||
        strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) != 0)
        return st;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "this node was unreachable while it locked replication slot \"%s\"", name);
}

/* *out is NULL if another session has the lock. */
static enum status try_lock(struct session *s, const char *name, bool wait, struct held_slot **out,
                            struct err *err)
{
    const struct advisory_wait how = {.patience = session_patience(s),
                                      .lock_timeout_ns = session_lock_timeout(s),
                                      .never = !wait};
    struct func_lock lock = slot_lock(name);
    struct held_slot *h;
    bool got = false;
    enum status st = overlap_await(s, err);

    *out = NULL;
    if (st != ST_OK)
        return st;
    h = xcalloc(1, sizeof *h);
    arena_init(&h->mem, 0);
    h->row.name = arena_strdup(&h->mem, name);
    h->next = s->slots;
    s->slots = h;
    s->batch.kept = true; /* the statement must not be run again */
    session_forbid_retry(s);
    st = advisory_hold(s->db->advisory, &lock, &h->holder, false, &how, &got, err);
    *out = st == ST_OK && (got || MUTATED(slot_shared)) ? h : NULL;
    if (*out == NULL)
        unlock(s, h);
    return explain_lapse(name, st, err);
}

/* Locks the name, whether or not such a slot exists. It briefly waits for a session that is between
 * the lock and the row, so that a slot which shows as inactive can be used. */
static enum status lock_name(struct session *s, const char *name, bool wait, struct held_slot **out,
                             struct err *err)
{
    int64_t until = mono_now() + HANDOVER_WAIT_S * (int64_t)NS_PER_S;
    enum status st;

    while ((st = try_lock(s, name, wait, out, err)) == ST_OK && *out == NULL) {
        uint32_t pid = active_pid(s, name);

        if (pid != 0 || mono_now() >= until)
            return refuse_in_use(name, pid, err);
        mono_sleep_until(mono_now() + HANDOVER_POLL_MS * (int64_t)NS_PER_MS);
    }
    return st;
}

struct taking {
    struct session *s;
    const struct held_slot *slot;
};

/* LR6: a session that stood still after it got the lock must not displace its successor. */
static enum status check_lock(void *arg, struct err *err)
{
    const struct taking *t = arg;
    const struct txn_patience how = session_patience(t->s);
    tstamp until;

    return advisory_lease(t->s->db->advisory, &t->slot->holder, txn_now(t->s->db->opts.space), &how,
                          &until, err);
}

/* Claims the row of a name that was just locked. ST_NOTFOUND if there is none, or if it was
 * abandoned: a temporary slot whose lock was free has lost its session. */
static enum status claim(struct session *s, struct held_slot *h, struct err *err)
{
    struct slot_table table = table_of(s);
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    st = slot_row_claim(
        table, h->row.name,
        (struct slot_claimant){(uint32_t)s->env.pid, check_lock, &(struct taking){s, h}}, &h->mem,
        &h->row, err);
    TRY(explain_lapse(h->row.name, st, err));
    TRY(catalog_cache_current(s->db->cache, &table.how, &lease, &all, err));
    if (h->row.temporary || !slot_has_database(all, &h->row)) {
        TRY(slot_row_delete(table, &h->row, err));
        st = ST_NOTFOUND;
    }
out:
    catalog_unref(all);
    return st;
}

/* ST_NOTFOUND, without an error, if the slot does not exist. */
static enum status take(struct session *s, const char *name, bool wait, struct held_slot **out,
                        struct err *err)
{
    struct held_slot *h = find_held(s, name);
    enum status st = ST_OK;

    if (h != NULL && h->in_use)
        return refuse_in_use(name, (uint32_t)s->env.pid, err);
    if (h == NULL) {
        TRY(lock_name(s, name, wait, &h, err));
        st = claim(s, h, err);
    }
    if (st != ST_OK) {
        unlock(s, h);
        return st;
    }
    h->in_use = true;
    *out = h;
out:
    return st;
}

static enum status take_existing(struct session *s, const char *name, bool wait,
                                 struct held_slot **out, struct err *err)
{
    struct txn_patience how = session_patience(s);
    enum status st;

    TRY(session_check_replication(s, "use replication slots", err));
    TRY(cluster_require(s->db->opts.space, FEATURE_LOGICAL_REPLICATION, &how, err));
    st = take(s, name, wait, out, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                     "replication slot \"%s\" does not exist", name);
out:
    return st;
}

enum status slots_acquire(struct session *s, const char *name, struct held_slot **out,
                          struct err *err)
{
    int64_t audited = audit_begin_slot(s, "slot.use", name);
    struct held_slot *h = NULL;
    enum status st;

    TRY(take_existing(s, name, false, &h, err));
    if (h->row.publications.database != s->database) {
        slots_release(s, h);
        TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                    "replication slot \"%s\" was not created in this database", name));
    }
    *out = h;
out:
    audit_end_action(s, audited, st, err);
    return st;
}

enum status slots_store(struct session *s, const struct held_slot *h, struct txn_patience how,
                        struct err *err)
{
    return slot_row_update((struct slot_table){s->db->opts.space, how}, &h->row, err);
}

void slots_release(struct session *s, struct held_slot *h)
{
    struct err why;

    if (h == NULL)
        return;
    h->in_use = h->row.streaming = false;
    if (h->consumed != 0)
        return;
    if (!h->row.temporary)
        h->row.pid = 0;
    if (slots_store(s, h, brief_patience(), &why) != ST_OK) /* the next stream repeats changes */
        log_event(s->db->opts.log, LOG_WARN, "replication.slot_not_stored", "slot=%s error=\"%s\"",
                  h->row.name, why.msg);
    if (!h->row.temporary)
        unlock(s, h);
}

void slots_end_txn(struct session *s, bool committed)
{
    for (struct held_slot *h = s->slots, *next; h != NULL; h = next) {
        const tstamp consumed = h->consumed;
        struct err why;

        next = h->next;
        h->consumed = 0;
        if (consumed == 0)
            continue;
        if (committed && consumed > h->row.confirmed) {
            h->row.confirmed = consumed;
            if (slots_store(s, h, session_patience(s), &why) != ST_OK) {
                (void)err_hint(&why, "Replication slot \"%s\" may return these changes again.",
                               h->row.name);
                session_pass_notice(s, &why, "WARNING");
            }
        }
        if (!h->in_use) /* otherwise a query that is still open releases it */
            slots_release(s, h);
    }
}

void slots_close(struct session *s)
{
    while (s->slots != NULL) {
        const struct slot_table table = {s->db->opts.space, brief_patience()};

        ASSERT(s->slots->row.temporary);
        audit_end_action(s, audit_begin_slot(s, "slot.drop", s->slots->row.name), ST_OK, NULL);
        if (slot_row_delete(table, &s->slots->row, NULL) != ST_OK) /* it no longer counts */
            log_event(s->db->opts.log, LOG_DEBUG, "replication.slot_abandoned", "slot=%s",
                      s->slots->row.name);
        unlock(s, s->slots);
    }
}

/* Creating and dropping. */

static enum status check_request(const struct command *c, struct err *err)
{
    size_t len = strlen(c->slot);

    if (len > CATALOG_NAME_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_NAME_TOO_LONG,
                       "replication slot name \"%s\" is too long", c->slot);
    if (len == 0 || strspn(c->slot, "abcdefghijklmnopqrstuvwxyz0123456789_") != len) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_NAME, "replication slot name \"%s\" %s",
                      c->slot, len == 0 ? "is too short" : "contains invalid character");
        return err_hint(err, "Replication slot names may only contain lower case letters, numbers, "
                             "and the underscore character.");
    }
    if (strcmp(c->plugin, "pgoutput") != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "output plugin \"%s\" is not supported", c->plugin);
        return err_hint(err, "Use pgoutput.");
    }
    return c->two_phase ? err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                  "two-phase decoding is not supported")
                        : ST_OK;
}

static enum status already_exists(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                   "replication slot \"%s\" already exists", name);
}

/* Taking a slot removes it if it is abandoned. */
static void remove_abandoned(struct session *s, const char *name)
{
    struct held_slot *h = NULL;

    if (take(s, name, false, &h, NULL) == ST_OK)
        slots_release(s, h);
}

static enum status check_room(struct session *s, const char *name, struct arena *mem,
                              struct err *err)
{
    struct slot_table table = table_of(s);
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    struct slot_row *rows;
    size_t n, n_live = 0;
    bool abandoned;
    enum status st;

    TRY(slot_rows_list(table, mem, &rows, &n, err));
    TRY(catalog_cache_current(s->db->cache, &table.how, &lease, &all, err));
    if (cluster_mode_is_loading(catalog_mode(all).kind))
        TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                    "logical decoding cannot be used on a standby or during a restore"));
    for (size_t i = 0; i < n; i++) {
        TRY(slot_is_abandoned(s->db, all, &rows[i], table.how, &abandoned, err));
        if (abandoned)
            remove_abandoned(s, rows[i].name);
        else if (strcmp(rows[i].name, name) == 0)
            TRY(already_exists(name, err));
        n_live += !abandoned;
    }
    if (n_live >= SLOTS_MAX) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                      "all replication slots are in use");
        st = err_hint(err, "A cluster has at most %d. Drop one that is unused.", SLOTS_MAX);
    }
out:
    catalog_unref(all);
    return st;
}

/* LR8: every earlier commit is at or below the slot's LSN, and every later one above it. */
static enum status write_new(struct session *s, struct held_slot *h, bool temporary,
                             struct err *err)
{
    tstamp lsn = 0;
    enum status st;

    TRY(session_current_lsn(s, &lsn, err));
    lsn += MUTATED(slot_starts_early) ? -1024 * TICK_NS : TICK_NS;
    h->row = (struct slot_row){.name = h->row.name,
                               .publications.database = s->database,
                               .temporary = temporary,
                               .pid = temporary ? (uint32_t)s->env.pid : 0,
                               .claim = lsn,
                               .confirmed = lsn,
                               .sent = lsn};
    TRY(change_clock_wait(s->db->opts.space, lsn, err));
    st = slot_row_create(table_of(s), &h->row, err);
out:
    return st;
}

enum status slots_create(struct session *s, const struct command *c, tstamp *out, struct err *err)
{
    int64_t audited = audit_begin_slot(s, "slot.create", c->slot);
    struct txn_patience how = session_patience(s);
    struct held_slot *h = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(session_check_replication(s, "use replication slots", err));
    TRY(cluster_require(s->db->opts.space, FEATURE_LOGICAL_REPLICATION, &how, err));
    TRY(check_request(c, err));
    TRY(check_room(s, c->slot, &mem, err));
    TRY(lock_name(s, c->slot, false, &h, err));
    st = claim(s, h, err);
    if (st != ST_NOTFOUND) {
        st = st == ST_OK ? already_exists(c->slot, err) : st;
        goto out;
    }
    TRY(write_new(s, h, c->temporary, err));
    log_event(s->db->opts.log, LOG_INFO, "replication.slot_created", "slot=%s user=\"%s\"", c->slot,
              s->user);
    *out = h->row.confirmed;
out:
    if (h != NULL && (st != ST_OK || !c->temporary))
        unlock(s, h);
    arena_fini(&mem);
    audit_end_action(s, audited, st, err);
    return st;
}

enum status slots_drop(struct session *s, const struct command *c, struct err *err)
{
    int64_t audited = audit_begin_slot(s, "slot.drop", c->slot);
    struct held_slot *h = NULL;
    enum status st;

    TRY(take_existing(s, c->slot, c->wait, &h, err));
    st = slot_row_delete(table_of(s), &h->row, err);
    unlock(s, h);
    if (st == ST_OK)
        log_event(s->db->opts.log, LOG_INFO, "replication.slot_dropped", "slot=%s user=\"%s\"",
                  c->slot, s->user);
out:
    audit_end_action(s, audited, st, err);
    return st;
}
