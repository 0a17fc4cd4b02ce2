#include "sql/session/guest_session.h"

#include "sql/catalog/dump_options.h"
#include "sql/catalog/roles.h"
#include "sql/expr/author.h"
#include "sql/session/session_int.h"

void guest_adjust_run(const struct session *s, struct run_options *io)
{
    io->mode = s->routines.host_mode;
    io->cancel = s->env.cancel;
    io->row_seq = NULL; /* without it, not even temporary tables can be written */
}

enum status guest_guard_path(struct session *s, const struct catalog *c, struct func_user *owner,
                             struct err *err)
{
    const struct object *database = catalog_object_by_id(c, s->database);
    bool is_guarded = database != NULL && database->owner != 0 && owner->superuser &&
                      !roles_is_superuser(c, database->owner);

    owner->stored_author = s->who.shown.stored_author = is_guarded ? ROLES_NO_AUTHOR : 0;
    return is_guarded ? settings_start(s->settings, "search_path", CATALOG_SCHEMA, err) : ST_OK;
}

static void close_guest(void *session)
{
    struct session *s = session;

    session_free_portals(s); /* their scans and views are the transaction's */
    s->txn = NULL;
    session_close(s);
}

static void enter_transaction(struct session *s, const struct guest_request *request)
{
    s->routines.is_guest = true;
    s->routines.host_mode = request->mode;
    s->txn = request->txn;
    s->mode = TXN_READ_ONLY;
    s->state = SESSION_IN_TXN;
    s->no_writes = s->never_writes = true;
    s->lease = (struct txn_schema_lease){.from = s->catalog->from, .until = TSTAMP_MAX};
    s->deadline_mono_ns = s->env.deadline_mono_ns = request->limits.deadline_mono_ns;
    if (request->limits.cancel != NULL)
        s->env.cancel = request->limits.cancel;
    session_adopt_times(s, request->env);
}

/* It logs in as the role that the host acts as, so its functions can become no other one. */
static enum status open_guest(const struct guest_factory *f, const struct guest_request *request,
                              struct run_options *out, struct err *err)
{
    struct catalog *c = (struct catalog *)(uintptr_t)request->catalog; /* to count a reference */
    const struct func_user *user = request->env->user;
    const struct object *table = catalog_object_by_id(c, request->table->id);
    uint32_t id = f->database != 0 ? f->database : catalog_home(c, table);
    const struct object *database = catalog_object_by_id(c, id);
    uint32_t role = user != NULL ? user->role : roles_owner_of(c, request->table, NULL).role;
    const struct session_options opts = {.user = roles_name(c, NULL, role),
                                         .database = database != NULL ? database->name : "",
                                         .application_name = "stored expressions"};
    enum text_rules hosts = text_rules_use(TEXT_RULES_NONE);
    struct session *s = NULL;
    enum status st;

    TRY(session_open_inside(f->db, &opts, id, &s, err));
    s->who.login = role;
    if (is_staging_database_name(opts.database) && request->env->database != NULL)
        s->env.database = request->env->database; /* a restore knows the name that it will get */
    catalog_unref(s->catalog);
    session_use_catalog(s, f->database != 0 ? catalog_ref(c) : catalog_of_database(c, id));
    TRY(settings_set(s->settings, "role", "none", false, false, err));
    session_know_roles(s);
    TRY(guest_guard_path(s, c, &s->who.shown, err));
    if (s->who.shown.superuser) /* a copy of a tenant's database belongs to a superuser */
        s->who.shown.stored_author = ROLES_NO_AUTHOR;
    s->who.shown.lender = acting_lender(request->env);
    enter_transaction(s, request);
    *out = (struct run_options){.catalog = s->catalog,
                                .txn = s->txn,
                                .space = s->db->opts.space,
                                .statistics = s->db->stats,
                                .env = &s->env,
                                .pool = &s->pool,
                                .spill = spill_space_usable(&s->spill),
                                .deadline_mono_ns = s->deadline_mono_ns,
                                .read_only = true};
    guest_adjust_run(s, out);
out:
    if (st != ST_OK)
        session_close(s);
    (void)text_rules_use(hosts);
    return st;
}

struct guest_factory guest_sessions(struct sql_database *db, uint32_t database)
{
    return (struct guest_factory){open_guest, close_guest, db, database};
}

static enum status open_restoring_guest(const struct guest_factory *f,
                                        const struct guest_request *request,
                                        struct run_options *out, struct err *err)
{
    enum status st = open_guest(f, request, out, err);

    if (st == ST_OK)
        session_feign_sequences(out->pool->session);
    return st;
}

struct guest_factory guests_of_session(const struct session *s)
{
    return (struct guest_factory){s->routines.no_triggers ? open_restoring_guest : open_guest,
                                  close_guest, s->db, s->database};
}

bool session_awaits_name(const struct session *s, const char *name)
{
    return s->env.database != s->database_today && strcmp(name, s->env.database) == 0;
}
