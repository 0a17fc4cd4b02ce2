#include "sql/recovery/session_backup.h"

#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "recovery/backup/backups.h"
#include "sql/catalog/rights.h"
#include "sql/parse/parse.h"
#include "sql/recovery/session_cluster_restore.h"
#include "sql/recovery/session_scrub.h"
#include "sql/recovery/session_take_backup.h"
#include "sql/recovery/table_restore.h"
#include "sql/reject.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_text_rules.h"
#include "txn/jobs/jobs.h"

enum { OPTIONS_MAX = 11 };

struct handler {
    const char *tag;
    enum status (*run)(struct session *s, const struct backup_stmt *t, const struct row_out *out,
                       struct err *err);
    const char *options[OPTIONS_MAX + 1]; /* the names that WITH accepts */
    const struct backup_column *columns;  /* NULL: it returns no rows */
    bool read_only;                       /* it may run in a transaction block */
    uint32_t role;                        /* that may run it besides superusers; or 0 */
};

static enum status reindex_cluster(struct session *s, const struct backup_stmt *t,
                                   const struct row_out *out, struct err *err)
{
    (void)t, (void)out;
    return session_reindex_cluster(s, err);
}

static const struct handler handlers[] = {
    [BACKUP_STMT_BACKUP] = {.tag = "BACKUP",
                            .run = session_take_backup,
                            .options = {"detached", "digests"},
                            .role = ROLES_BACKUP_CLUSTER_ID,
                            .columns = take_backup_columns},
    [BACKUP_STMT_CREATE_SCHEDULE] = {.tag = "CREATE BACKUP SCHEDULE",
                                     .run = session_create_schedule,
                                     .options = {"every", "full_every", "keep"}},
    [BACKUP_STMT_DROP_SCHEDULE] = {.tag = "DROP BACKUP SCHEDULE", .run = session_drop_schedule},
    [BACKUP_STMT_SHOW_BACKUPS] = {.tag = "SHOW",
                                  .run = session_show_backups,
                                  .options = {"cluster"},
                                  .role = ROLES_BACKUP_CLUSTER_ID,
                                  .columns = show_backups_columns,
                                  .read_only = true},
    [BACKUP_STMT_SHOW_SCHEDULES] = {.tag = "SHOW",
                                    .run = session_show_schedules,
                                    .role = ROLES_BACKUP_CLUSTER_ID,
                                    .columns = show_schedules_columns,
                                    .read_only = true},
    [BACKUP_STMT_VERIFY] = {.tag = "VERIFY BACKUP",
                            .run = session_verify_backup,
                            .options = {"cluster", "detached", "schemas"},
                            .role = ROLES_BACKUP_CLUSTER_ID,
                            .columns = verify_backup_columns},

    [BACKUP_STMT_RESTORE_DATABASE] = {.tag = "RESTORE",
                                      .run = table_restore_statement,
                                      .options = {"cluster", "placement", "latest", "partial",
                                                  "allow_transit", "live", "trial", "skip",
                                                  "skip_check"},
                                      .columns = table_restore_columns},
    [BACKUP_STMT_RESTORE_SCHEMA] = {.tag = "RESTORE",
                                    .run = table_restore_statement,
                                    .options = {"foreign_keys", "cluster", "placement", "latest",
                                                "partial", "allow_transit", "live", "dependents",
                                                "skip", "skip_check"},
                                    .role = ROLES_RESTORE_OWN_DATA_ID,
                                    .columns = table_restore_columns},
    [BACKUP_STMT_RESTORE_TABLE] = {.tag = "RESTORE",
                                   .run = table_restore_statement,
                                   .options = {"replace", "foreign_keys", "cluster", "placement",
                                               "latest", "partial", "allow_transit", "live",
                                               "dependents", "skip", "skip_check"},
                                   .role = ROLES_RESTORE_OWN_DATA_ID,
                                   .columns = table_restore_columns},

    [BACKUP_STMT_RESTORE_CLUSTER] = {.tag = "RESTORE",
                                     .run = session_restore_cluster,
                                     .options = {"cluster", "placement", "skip_sequences",
                                                 "standby", "keep_dropped", "rejoin"},
                                     .columns = session_restored_columns},
    [BACKUP_STMT_PROMOTE] = {.tag = "ALTER CLUSTER",
                             .run = session_promote,
                             .options = {"skip_sequences"},
                             .columns = session_restored_columns},
    [BACKUP_STMT_READ_ONLY] = {.tag = "ALTER CLUSTER", .run = session_set_cluster_mode},
    [BACKUP_STMT_READ_WRITE] = {.tag = "ALTER CLUSTER", .run = session_set_cluster_mode},

    [BACKUP_STMT_SCRUB] = {.tag = "ALTER CLUSTER",
                           .run = session_scrub,
                           .columns = session_scrub_columns},
    [BACKUP_STMT_REINDEX] = {.tag = "ALTER CLUSTER", .run = reindex_cluster},
};

static enum status check_option(const struct handler *h, const struct backup_option *option,
                                struct err *err)
{
    char known[sizeof err->hint] = "";
    size_t len = 0;

    for (const char *const *name = h->options; *name != NULL; name++) {
        if (strcmp(*name, option->name) == 0)
            return ST_OK;
        if (len < sizeof known)
            len += (size_t)snprintf(known + len, sizeof known - len, "%s%s", len > 0 ? ", " : "",
                                    *name);
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "option \"%s\" not recognized",
                  option->name);
    (void)err_position(err, option->pos);
    return len == 0 ? err_hint(err, "This statement takes no options.")
                    : err_hint(err, "The options of this statement are: %s.", known);
}

/* A transaction may read an earlier catalog. That of the roles is not renewed for a superuser. */
static struct catalog *todays_catalog(const struct session *s)
{
    return s->env.user->superuser ? s->catalog : s->who.by;
}

const char *backup_stmt_database(const struct session *s, const struct backup_stmt *t,
                                 uint32_t *out_id)
{
    const char *name =
        strcmp(t->database.name, "postgres") == 0 ? CATALOG_DATABASE_NAME : t->database.name;
    struct catalog *all = catalog_of_database(todays_catalog(s), 0);

    *out_id = catalog_database(all, name);
    catalog_unref(all);
    return name;
}

const char *backup_stmt_ancestry(const struct session *s, const struct backup_stmt *t,
                                 struct ancestry *out)
{
    uint32_t id;
    const char *name = backup_stmt_database(s, t, &id);

    *out = database_ancestry(todays_catalog(s), id);
    return name;
}

bool session_has_role(const struct session *s, uint32_t role)
{
    return s->env.user->superuser || roles_has_rights_of(s->who.by, s->env.user->role, role);
}

static bool owns_database(const struct session *s, const struct backup_stmt *t)
{
    struct catalog *c;
    uint32_t id;
    bool owns;

    (void)backup_stmt_database(s, t, &id);
    if (id == 0)
        return false;
    c = catalog_of_database(todays_catalog(s), id);
    owns = session_has_role(s, rights_database(c).owner);
    catalog_unref(c);
    return owns;
}

/* A restore checks each of its objects later. */
static enum status check_role(struct session *s, const struct handler *h,
                              const struct backup_stmt *t, struct err *err)
{
    enum status st = session_check_superuser(s, "back up, restore or recover the cluster", err);

    if (st != ST_REJECT || h->role == 0 ||
        strcmp(err->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0)
        return st;
    if (session_has_role(s, h->role) ||
        (t->database.name != NULL && session_has_role(s, ROLES_BACKUP_OWN_DATA_ID) &&
         owns_database(s, t)))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "must be superuser to back up, restore or recover the cluster");
    return err_hint(err, "Members of %s may run this statement too%s.",
                    roles_name(s->who.by, NULL, h->role),
                    t->database.name != NULL
                        ? ", and so may the owner of the database as a member of pg_backup_own_data"
                        : "");
}

static void audit(const struct session *s, const struct handler *h, const struct backup_stmt *t)
{
    const struct qual_name whole = {.name = t->database.name};

    for (size_t i = 0; i < t->tables.n; i++)
        session_audit_object(s, h->tag, &t->tables.items[i]);
    for (size_t i = 0; i < t->schemas.n; i++)
        session_audit_object(s, h->tag, &(struct qual_name){.name = t->schemas.items[i].name});
    if (t->tables.n + t->schemas.n == 0)
        session_audit_object(s, h->tag, whole.name != NULL ? &whole : NULL);
}

enum status session_backup_stmt(struct session *s, const struct backup_stmt *t,
                                const struct row_out *out, char *tag, size_t tag_size,
                                struct err *err)
{
    const struct handler *h = &handlers[t->verb];
    enum status st = ST_OK;

    (void)snprintf(tag, tag_size, "%s", h->tag);
    TRY(check_role(s, h, t, err));
    if (!h->read_only)
        TRY(session_check_alone(s, h->tag, err));
    for (size_t i = 0; i < t->n_options; i++)
        TRY(check_option(h, &t->options[i], err));
    if (h->run == NULL || s->db->opts.jobs == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this server does not support this statement");
    if (!h->read_only)
        audit(s, h, t);
    st = h->run(s, t, out, err);
out:
    return st;
}

void session_backup_columns(const struct backup_stmt *t, struct arena *mem,
                            struct column_desc **out, size_t *out_n)
{
    const struct backup_column *columns = handlers[t->verb].columns;
    size_t n = 0;

    while (columns != NULL && columns[n].name != NULL)
        n++;
    *out = n == 0 ? NULL : arena_zalloc(mem, n * sizeof **out);
    *out_n = n;
    for (size_t i = 0; i < n; i++)
        (*out)[i] =
            (struct column_desc){.name = columns[i].name, .type = columns[i].type, .typmod = -1};
}

const struct backup_option *backup_stmt_option(const struct backup_stmt *t, const char *name)
{
    for (size_t i = 0; i < t->n_options; i++) {
        if (strcmp(t->options[i].name, name) == 0)
            return &t->options[i];
    }
    return NULL;
}

enum status backup_stmt_boolean(const struct backup_stmt *t, const char *name, bool *io,
                                struct err *err)
{
    const struct backup_option *o = backup_stmt_option(t, name);

    if (o != NULL && units_boolean(name, o->value == NULL ? "true" : o->value, io, err) != ST_OK)
        return err_position(err, o->pos);
    return ST_OK;
}

enum status backup_stmt_text(const struct backup_stmt *t, const char *name, const char **io,
                             struct err *err)
{
    const struct backup_option *o = backup_stmt_option(t, name);

    if (o == NULL)
        return ST_OK;
    if (o->value == NULL)
        return reject_at(err, o->pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "option \"%s\" requires a value", name);
    *io = o->value;
    return ST_OK;
}

enum status backup_stmt_duration(const struct backup_stmt *t, const char *name, int64_t *io_ns,
                                 struct err *err)
{
    const char *text = NULL;
    enum status st = backup_stmt_text(t, name, &text, err);

    if (st == ST_OK && text != NULL && units_duration(text, 0, io_ns, err) != ST_OK)
        return err_position(err, backup_stmt_option(t, name)->pos);
    return st;
}

enum status backup_stmt_as_of(struct session *s, const struct backup_stmt *t, tstamp *out,
                              struct err *err)
{
    *out = 0;
    if (t->as_of == NULL)
        return ST_OK;
    if (as_of_is_bound(t->as_of))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this statement requires an exact time, not a staleness bound");
    return session_as_of(s, t->as_of, NULL, out, err);
}

enum status backup_stmt_wait(struct session *s, uint64_t job, struct err *err)
{
    const struct job_wait how = {
        .cancel = &s->cancel, .leave = &s->left, .deadline_mono_ns = session_deadline(s)};

    return job_wait(s->db->opts.jobs, job, &how, err);
}

bool session_is_own_job(void *session, const char *kind, struct bytes args)
{
    const struct session *s = session;
    struct restore_spec r;
    struct arena mem;
    bool is_own;

    if (strcmp(kind, TABLE_RESTORE_JOB_KIND) != 0)
        return backup_job_database(kind, args) == s->database;
    arena_init(&mem, 0);
    is_own = restore_spec_decode(args, &mem, &r, NULL) == ST_OK && r.kind != RESTORE_DATABASE &&
             r.database == s->database;
    arena_fini(&mem);
    return is_own;
}

static char *copy_text(struct bytes text, struct arena *mem)
{
    return arena_strndup(mem, text.len > 0 ? (const char *)text.ptr : "", text.len);
}

const char *session_job_warnings(void *session, const struct job *job, struct arena *mem)
{
    const struct session *s = session;
    struct restore_spec r;
    const char *all;
    char *later;
    size_t n = 0;

    if (strcmp(job->kind, TABLE_RESTORE_JOB_KIND) != 0 || job->state != JOB_DONE ||
        restore_spec_decode(job->args, mem, &r, NULL) != ST_OK)
        return NULL;
    /* With a newline on both sides of each line, a search finds only whole ones. */
    all = arena_printf(mem, "\n%s", copy_text(r.warnings, mem));
    later = copy_text(table_restore_result_of(job).warnings, mem);
    while (later != NULL && *later != '\0') {
        const char *line = arena_printf(mem, "\n%s\n", strsep(&later, "\n"));

        if (strstr(all, line) == NULL)
            all = arena_printf(mem, "%s%s", all, line + 1);
    }
    for (const char *at = all + 1; *at != '\0'; at++)
        n += *at == '\n';
    if (n == 0)
        return NULL;
    return s->env.user->superuser || r.role == s->env.user->role
               ? arena_strndup(mem, all + 1, strlen(all) - 2)
               : arena_printf(mem, "%zu not shown", n);
}
