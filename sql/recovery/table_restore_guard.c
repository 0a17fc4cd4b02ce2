/*
 * Keeps RT10 while the job runs.
 *
 * The job's statements run as a superuser and find objects by name. Any of them may wait for a
 * transaction that gives those names to other objects, and then binds by the new catalog. So the
 * checks of RESTORE are repeated by the very catalog that each statement binds by. If they no
 * longer hold, the transaction starts again, and fails with their error before it has run anything.
 */
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/rights.h"
#include "sql/recovery/table_restore.h"

/* The statement has given the warnings. */
static void ignore_warning(void *arg, const char *text)
{
    (void)arg;
    (void)text;
}

static enum status check_request(const struct restore_check *c, struct err *err)
{
    enum status st = c->request->role != 0 ? restore_check_rights(c, err) : ST_OK;

    return st == ST_OK ? restore_check_trust(c, err) : st;
}

/* `own` is NULL between statements. */
static enum status admit(void *arg, const struct catalog *committed, const struct catalog *own,
                         struct err *err)
{
    struct restore_run *run = arg;
    struct restore_guard *g = &run->guard;
    struct arena mem;
    const struct dump_options then = {
        .catalog = run->then, .env = session_env(run->session), .mem = &mem};
    const struct restore_check c = {.request = &run->request,
                                    .then = &then,
                                    .now = committed,
                                    .before = g->before,
                                    .only_keys_remain = g->has_bound,
                                    .warn = ignore_warning};
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (committed->from != g->checked_from)
        st = check_request(&c, err);
    if (st == ST_OK && g->part != NULL &&
        !dependent_holds(g->part, c.request, run->then, own, &mem))
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "%s was changed while it was being restored", g->part->shown);
    g->is_outdated = st != ST_OK;
    TRY(st);
    g->checked_from = committed->from;
    if (g->part != NULL)
        TRY(restore_check_trust_of_part(&c, g->part, err));
out:
    arena_fini(&mem);
    return st;
}

/* Names may also change while the job is queued or paused, or its node is down. If the history no
 * longer reaches the job's creation, the attempt goes by today's catalog. */
enum status restore_guard_init(struct restore_run *run, const struct txn_patience *how,
                               struct err *err)
{
    const tstamp created = job_task_job(run->task)->created;
    struct txn_schema_lease lease;
    struct catalog *all = NULL, *first = NULL;
    enum status st;

    run->guard.has_bound = run->phase != PHASE_CREATE;
    TRY(catalog_cache_current(run->db->cache, how, &lease, &all, err));
    if (all->version > created) {
        first = catalog_ref(all);
        st = restore_load_catalog(run->db->opts.space, created, how, &first, err);
        if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
            st = ST_OK;
        TRY(st);
    }
    run->guard.before = catalog_of_database(first != NULL ? first : all, run->request.database);
out:
    catalog_unref(first);
    catalog_unref(all);
    return st;
}

enum status restore_guard_begin(struct restore_run *run, struct err *err)
{
    struct session *s = run->session;
    enum status st;

    if (run->request.kind == RESTORE_DATABASE) /* nobody else can connect to it */
        return ST_OK;
    run->guard.of_changes = (struct ddl_guard){admit, run};
    s->routines.ddl_guard = &run->guard.of_changes;
    TRY(session_catalog(s, err));
    TRY(admit(run, s->catalog, NULL, err));
out:
    return st;
}

enum status restore_guard_outcome(struct restore_run *run, enum status st, struct err *err)
{
    if (st != ST_REJECT || !run->guard.is_outdated)
        return st;
    run->guard.is_outdated = false;
    memcpy(err->sqlstate, SQLSTATE_SERIALIZATION_FAILURE, sizeof err->sqlstate);
    return err->st = ST_ABORT;
}
