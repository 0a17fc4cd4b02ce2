/*
 * What the log says of who did what. Which statements it are is said with rights: those that need one on a relation that the audit role has. Schema
 * changes all are, and so is whoever was refused. Values and texts of statements never are.
 */
#include "sql/session/session_audit.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "base/reason.h"
#include "sql/bind/routine.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/session/audit_content.h"
#include "sql/session/audit_stream.h"
#include "sql/session/delegation_int.h"
#include "sql/session/session_int.h"

struct audit {
    const struct session *s;
    const struct catalog *catalog; /* that the plan is bound to */
    uint32_t role;
    struct arena *mem;
    const char *text; /* " SELECT=public.t", one behind the other, and a blank */
    struct reached {
        uint32_t table;
        unsigned rights;
        const struct reached *next;
    } const *reached; /* by the actions of foreign keys */
};

/* The qualified name as one unquoted field: blanks, = and backslashes in it are written as \xNN. */
static const char *name_field(const struct catalog *c, const struct object *o, struct arena *mem)
{
    const char *name = names_show_full(c, o, mem);
    size_t size = 4 * strlen(name) + 1, n = 0;
    char *field = arena_alloc(mem, size);

    for (const unsigned char *p = (const unsigned char *)name; *p != '\0'; p++)
        n += (size_t)snprintf(field + n, size - n,
                              *p <= ' ' || *p == '=' || *p == '\\' ? "\\x%02x" : "%c", *p);
    return field;
}

static void note(void *arg, const struct object *o, unsigned rights)
{
    struct audit *a = arg;

    for (unsigned i = 0; rights_name(i) != NULL; i++) {
        const char *one;

        if ((rights & 1u << i) == 0)
            continue;
        one = arena_printf(a->mem, " %s=%s ", rights_name(i), name_field(a->catalog, o, a->mem));
        if (strstr(a->text, one) == NULL)
            a->text = arena_printf(a->mem, "%s%s", a->text, one + 1);
    }
}

/* Returns what the role has on the table or on the column; on any column if that is NULL. */
static unsigned audited_rights(const struct catalog *c, uint32_t role, uint32_t table,
                               const char *column)
{
    const struct object *o = catalog_object_by_id(c, table);
    unsigned held;

    if (o == NULL || o->table == NULL)
        return 0;
    held = rights_held(c, role, o, false);
    for (size_t i = 0; i < o->table->n_columns; i++) {
        if (column == NULL || strcmp(o->table->columns[i].name, column) == 0)
            held |= rights_on_column(c, role, o, o->table->columns[i].id);
    }
    return held;
}

struct relatives {
    struct audit *audit;
    unsigned rights;
    const char *column; /* a name, because its id differs among them; NULL: any */
};

static void note_relative(void *arg, const struct object *o)
{
    const struct relatives *r = arg;

    note(r->audit, o,
         r->rights & audited_rights(r->audit->s->who.by, r->audit->role, o->id, r->column));
}

/* A table shares its rows with its partitions and with the tables that it is a partition of. They
 * are named only for privileges that are not audited on the table itself. */
static void note_relatives(struct audit *a, const struct table *t, unsigned rights,
                           const char *column)
{
    const struct object *now = catalog_object_by_id(a->s->who.by, t->id);
    struct relatives r = {a, rights, column};

    if (now != NULL)
        r.rights &= ~rights_held(a->s->who.by, a->role, now, false);
    if (r.rights == 0)
        return;
    partition_each(a->catalog, t, note_relative, &r);
    while ((t = partition_parent(a->catalog, t)) != NULL)
        note_relative(&r, catalog_object_by_id(a->catalog, t->id));
}

/* What a foreign key does to children where that is done to parents. */
static unsigned rights_of_actions(const struct foreign_key *k, unsigned on_parent)
{
    unsigned rights = on_parent & RIGHT_TRUNCATE;

    if ((on_parent & RIGHT_DELETE) != 0 && k->on_delete > FK_RESTRICT)
        rights |= k->on_delete == FK_CASCADE ? RIGHT_DELETE : RIGHT_UPDATE;
    if ((on_parent & RIGHT_UPDATE) != 0 && k->on_update > FK_RESTRICT)
        rights |= RIGHT_UPDATE;
    return rights;
}

/* Tables that it may reach by way of partitions or foreign keys count as if it named them. */
static void note_children(void *arg, const struct object *o, unsigned rights)
{
    struct audit *a = arg;

    if (o->table != NULL && (o->table->partitioning != NULL || o->table->partition_of != 0))
        note_relatives(a, o->table, rights, NULL);
    for (size_t i = 0; o->table != NULL && i < o->table->n_references; i++) {
        const struct reference *r = &o->table->references[i];
        const struct object *child = catalog_object_by_id(a->catalog, r->child);
        unsigned fresh =
            rights_of_actions(table_constraint_by_id(child->table, r->constraint)->foreign, rights);
        struct reached *more;

        for (const struct reached *k = a->reached; k != NULL; k = k->next)
            fresh &= k->table == r->child ? ~k->rights : ~0u;
        if (fresh == 0)
            continue;
        more = arena_alloc(a->mem, sizeof *more);
        *more = (struct reached){r->child, fresh, a->reached};
        a->reached = more;
        note(a, child, fresh & rights_held(a->s->who.by, a->role, child, false));
        note_children(a, child, fresh);
    }
}

/* A misspelled role would silently audit no table. Logs once each time the role goes missing. */
static void track_audit_role(struct sql_database *db, bool missing)
{
    if (__atomic_load_n(&db->lacks_audit_role, __ATOMIC_RELAXED) != missing &&
        !__atomic_exchange_n(&db->lacks_audit_role, missing, __ATOMIC_RELAXED) && missing)
        log_audit(db->opts.log, LOG_WARN, "audit.role_missing",
                  "role=\"%s\" message=\"no table is audited until this role exists\"",
                  db->opts.audit);
}

void session_note_audit(const struct session *s, struct prepared *p)
{
    const struct object *o = roles_find(s->who.by, NULL, s->db->opts.audit);
    struct audit a = {.s = s,
                      .catalog = p->catalog,
                      .role = o == NULL ? 0 : o->id,
                      .mem = &p->plan_mem,
                      .text = " "};

    track_audit_role(s->db, o == NULL);
    if (o == NULL)
        return;
    bind_each_right(&p->bound, s->who.by, a.role, note, &a);
    bind_each_access(&p->bound, note_children, &a);
    if (a.text[1] != 0)
        p->audited = arena_strndup(a.mem, a.text + 1, strlen(a.text) - 2);
}

static const char *user_of(const struct session *s)
{
    return s->routines.requester != NULL ? s->routines.requester : s->who.shown.session;
}

/* How every line begins: who it was. */
#define WHO_FORMAT  "client=%s user=\"%s\" role=\"%s\" "
#define WHO_ARGS(s) (s)->client, user_of(s), audit_role_of_session(s)
/* How every line ends. */
#define WHERE_FORMAT " database=\"%s\""

void session_log_audit(const struct session *s, const char *what)
{
    log_audit(s->db->opts.log, LOG_INFO, "sql.audit", WHO_FORMAT "%s" WHERE_FORMAT, WHO_ARGS(s),
              what, s->env.database);
}

void session_audit(const struct session *s, const char *what)
{
    const struct audit_actor who = audit_actor_of(s);

    session_log_audit(s, what);
    audit_table_access(s->db->opts.log, &who, what);
}

/* It runs for each row, and is logged once. */
static bool is_first_call(struct session *s, uint32_t function)
{
    if (s->routines.audited.stmt_us != s->env.stmt_us)
        s->routines.audited.n = 0;
    s->routines.audited.stmt_us = s->env.stmt_us;
    for (size_t i = 0; i < s->routines.audited.n; i++) {
        if (s->routines.audited.items[i] == function)
            return false;
    }
    *ARRAY_PUSH(&s->routines.audited) = function;
    return true;
}

void session_audit_routine(void *session, const struct routine *r)
{
    struct session *s = session;
    const struct object *role;
    struct arena mem;
    struct audit a = {.s = s, .catalog = s->catalog, .mem = &mem, .text = " "};

    if ((!r->stored && !s->routines.is_guest) || !is_first_call(s, r->object->id))
        return;
    role = roles_find(s->who.by, NULL, s->db->opts.audit);
    if (role == NULL)
        return;
    arena_init(&mem, 0);
    a.role = role->id;
    for (size_t i = 0; i < r->n_steps; i++) {
        bind_each_right(&r->steps[i].bound, s->who.by, a.role, note, &a);
        bind_each_access(&r->steps[i].bound, note_children, &a);
    }
    if (a.text[1] != '\0' && delegation_keep_here(s, NULL) == ST_OK)
        session_audit(s, arena_printf(&mem, "%svia=function", a.text + 1));
    arena_fini(&mem);
}

static const char *column_name(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].id == id)
            return t->columns[i].name;
    }
    return NULL;
}

void session_audit_statistics(void *session, uint32_t table, uint32_t column)
{
    const struct session *s = session;
    const struct catalog *c = s->who.by;
    const char *audit = s->db->opts.audit, *name;
    const struct object *role = audit == NULL ? NULL : roles_find(c, NULL, audit);
    const struct object *o = role == NULL ? NULL : catalog_object_by_id(c, table);
    struct arena mem;
    struct audit a = {.s = s, .catalog = c, .mem = &mem, .text = " "};

    if (o == NULL || o->table == NULL)
        return;
    arena_init(&mem, 0);
    a.role = role->id;
    name = column_name(o->table, column);
    note(&a, o, RIGHT_SELECT & audited_rights(c, a.role, table, name));
    if (o->table->partitioning != NULL || o->table->partition_of != 0)
        note_relatives(&a, o->table, RIGHT_SELECT, name);
    if (a.text[1] != '\0')
        session_audit(s, arena_printf(&mem, "%svia=pg_stats", a.text + 1));
    arena_fini(&mem);
}

/* Returns the table if reads of it are audited, else the nearest parent whose are, else NULL. */
static const struct object *read_audited_as(const struct catalog *c, const char *audit_role,
                                            uint32_t table)
{
    const struct object *role = roles_find(c, NULL, audit_role);
    const struct object *o = role == NULL ? NULL : catalog_object_by_id(c, table);

    while (o != NULL && o->table != NULL) {
        if ((audited_rights(c, role->id, o->id, NULL) & RIGHT_SELECT) != 0)
            return o;
        o = o->table->partition_of != 0 ? catalog_object_by_id(c, o->table->partition_of) : NULL;
    }
    return NULL;
}

void session_audit_restored(const struct session *s, const struct catalog *then,
                            const struct object *table)
{
    const char *audit = s->db->opts.audit;
    struct arena mem;

    if (audit == NULL || (read_audited_as(then, audit, table->id) == NULL &&
                          read_audited_as(s->who.by, audit, table->id) == NULL))
        return;
    arena_init(&mem, 0);
    session_audit(s, arena_printf(&mem, "SELECT=%s via=restore", name_field(then, table, &mem)));
    arena_fini(&mem);
}

void session_audit_explained(const struct session *s, uint32_t table)
{
    const struct catalog *c = s->who.by;
    const char *audit = s->db->opts.audit;
    const struct object *o = audit == NULL ? NULL : read_audited_as(c, audit, table);
    struct arena mem;

    if (o == NULL)
        return;
    arena_init(&mem, 0);
    session_audit(s, arena_printf(&mem, "SELECT=%s via=explain", name_field(c, o, &mem)));
    arena_fini(&mem);
}

struct audit_trail {
    const struct sql_database *db;
    int64_t session;
    char *client, *login, *user, *role, *database;
    struct {
        ARRAY_OF(uint32_t)
    } logged;
};

struct audit_trail *audit_trail_new(const struct session *s)
{
    struct audit_trail *t;

    if (s->db->opts.audit == NULL)
        return NULL;
    t = xcalloc(1, sizeof *t);
    t->db = s->db;
    t->session = s->env.pid;
    t->client = xstrdup(s->client);
    t->login = xstrdup(s->user);
    t->user = xstrdup(s->who.shown.session);
    t->role = xstrdup(s->who.shown.current);
    t->database = xstrdup(s->env.database);
    return t;
}

void audit_trail_note(void *trail, const struct catalog *c, uint32_t table)
{
    struct audit_trail *t = trail;
    const struct object *o;
    struct arena mem;
    const char *what;

    if (t == NULL)
        return;
    for (size_t i = 0; i < t->logged.n; i++) {
        if (t->logged.items[i] == table)
            return;
    }
    /* A change shows the whole row, so one audited column is enough. */
    o = read_audited_as(c, t->db->opts.audit, table);
    if (o == NULL)
        return;
    *ARRAY_PUSH(&t->logged) = table;
    arena_init(&mem, 0);
    what = arena_printf(&mem, "SELECT=%s via=changes", name_field(c, o, &mem));
    log_audit(t->db->opts.log, LOG_INFO, "sql.audit", WHO_FORMAT "%s" WHERE_FORMAT, t->client,
              t->user, t->role, what, t->database);
    audit_table_access(
        t->db->opts.log,
        &(struct audit_actor){t->session, t->client, t->login, t->user, t->role, t->database},
        what);
    arena_fini(&mem);
}

void audit_trail_free(void *trail)
{
    struct audit_trail *t = trail;

    if (t == NULL)
        return;
    free(t->client);
    free(t->login);
    free(t->user);
    free(t->role);
    free(t->database);
    ARRAY_FINI(&t->logged);
    free(t);
}

bool session_audit_slot(void *session, const struct catalog *then, uint32_t table)
{
    const struct session *s = session;
    const struct catalog *c = catalog_object_by_id(s->who.by, table) != NULL ? s->who.by : then;
    struct audit_trail *t;

    if (s->db->opts.audit == NULL)
        return true;
    if (read_audited_as(c, s->db->opts.audit, table) == NULL)
        return false;
    t = audit_trail_new(s);
    audit_trail_note(t, c, table);
    audit_trail_free(t);
    return true;
}

void session_audit_changes(void *session, uint32_t table)
{
    (void)session_audit_slot(session, ((const struct session *)session)->who.by, table);
}

static void say_tagged(const struct session *s, const char *tag, const struct qual_name *name,
                       const char *whom)
{
    char full[2 * CATALOG_NAME_MAX + 2];

    (void)snprintf(full, sizeof full, "%s%s%s",
                   name == NULL || name->schema == NULL ? "" : name->schema,
                   name == NULL || name->schema == NULL ? "" : ".",
                   name == NULL ? "" : name->name); /* two identifiers fit */
    if (whom == NULL)
        log_audit(s->db->opts.log, LOG_INFO, "sql.audit",
                  WHO_FORMAT "change=\"%s\" object=\"%s\"" WHERE_FORMAT, WHO_ARGS(s), tag, full,
                  s->env.database);
    else
        log_audit(s->db->opts.log, LOG_INFO, "sql.audit",
                  WHO_FORMAT "change=\"%s\" object=\"%s\" grantee=\"%s\"" WHERE_FORMAT, WHO_ARGS(s),
                  tag, full, whom, s->env.database);
}

static void say_change(const struct session *s, const struct stmt *stmt,
                       const struct qual_name *name, const char *whom)
{
    say_tagged(s, stmt_tag(stmt), name, whom);
}

void session_audit_object(const struct session *s, const char *tag, const struct qual_name *name)
{
    if (s->db->opts.audit != NULL)
        say_tagged(s, tag, name, NULL);
}

static const char *role_text(const struct session *s, const struct role_name *r)
{
    return audit_role_text(r, &s->who.shown);
}

/* A line for each role, and for each member that GRANT or REVOKE names. */
static void say_roles(const struct session *s, const struct stmt *stmt)
{
    const struct role_stmt *t = stmt->role;
    bool members = t->act == ROLE_GRANT || t->act == ROLE_REVOKE;

    if (t->act == ROLE_SETTING && t->of != SETTING_OF_ROLE) {
        say_change(s, stmt, t->database == NULL ? NULL : &(struct qual_name){.name = t->database},
                   NULL);
        return;
    }
    for (size_t i = 0; i < t->roles.n; i++) {
        struct qual_name name = {.name = role_text(s, &t->roles.items[i])};

        if (!members)
            say_change(s, stmt, &name, NULL);
        for (size_t k = 0; members && k < t->members.n; k++)
            say_change(s, stmt, &name, role_text(s, &t->members.items[k]));
    }
}

static void say_subjects(const struct session *s, const struct stmt *stmt)
{
    struct stmt_subjects subjects = stmt_subjects(stmt);

    for (size_t i = 0; i < subjects.n; i++) {
        if (subjects.names != NULL)
            say_change(s, stmt, &subjects.names[i], NULL);
        else
            say_change(s, stmt, &(struct qual_name){.name = subjects.plain_names[i].name}, NULL);
    }
    if (subjects.n == 0)
        say_change(s, stmt, NULL, NULL);
}

/* A line for each role that gets or loses something. */
static void say_grant(const struct session *s, const struct stmt *stmt, const struct grant_stmt *g,
                      const struct qual_name *name)
{
    for (const struct role_name *r = g->roles.items; r < g->roles.items + g->roles.n; r++)
        say_change(s, stmt, name, role_text(s, r));
}

static void audit_truncated(const struct session *s, const struct stmt *stmt)
{
    const struct object *role = roles_find(s->who.by, NULL, s->db->opts.audit);
    const struct stmt_subjects subjects = stmt_subjects(stmt);
    struct arena mem;
    struct audit a = {.s = s, .catalog = s->who.by, .mem = &mem, .text = " "};

    if (role == NULL)
        return;
    arena_init(&mem, 0);
    a.role = role->id;
    for (size_t i = 0; i < subjects.n; i++) {
        const struct object *o = names_find(a.catalog, s->env.path, &subjects.names[i]);

        if (o == NULL)
            continue;
        note(&a, o, RIGHT_TRUNCATE & audited_rights(a.catalog, a.role, o->id, NULL));
        note_children(&a, o, RIGHT_TRUNCATE);
    }
    if (a.text[1] != '\0')
        session_audit(s, arena_strndup(&mem, a.text + 1, strlen(a.text) - 2));
    arena_fini(&mem);
}

void session_audit_change(const struct session *s, const struct stmt *stmt)
{
    if (s->db->opts.audit == NULL)
        return;
    switch ((int)stmt->kind) {
    case STMT_GRANT:
        if (stmt->grant->objects.n == 0)
            say_grant(s, stmt, stmt->grant, NULL);
        for (size_t i = 0; i < stmt->grant->objects.n; i++)
            say_grant(s, stmt, stmt->grant, &stmt->grant->objects.items[i]);
        break;
    case STMT_FUNCTION:
        for (size_t i = 0; i < stmt->function->n_names; i++) {
            if (stmt->function->grant != NULL)
                say_grant(s, stmt, stmt->function->grant, &stmt->function->names[i].name);
            else
                say_change(s, stmt, &stmt->function->names[i].name, NULL);
        }
        break;
    case STMT_ROLE:
        say_roles(s, stmt);
        break;
    case STMT_CREATE_SCHEMA:
        if (schema_is_named_by_role(stmt->schema))
            say_change(s, stmt, &(struct qual_name){.name = role_text(s, stmt->schema->owner)},
                       NULL);
        else
            say_subjects(s, stmt);
        break;
    case STMT_TRUNCATE:
        say_subjects(s, stmt);
        audit_truncated(s, stmt);
        break;
    default:
        say_subjects(s, stmt);
    }
}

void session_log_denied(const struct session *s, const struct err *err)
{
    const char *message;

    if (err == NULL || strcmp(err->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0)
        return;
    message = err->reason == REASON_RAISED_BY_ROUTINE ? "raised by a routine" : err->msg;
    audit_denied(s, message);
    (s->db->opts.audit != NULL ? log_audit : log_event)(s->db->opts.log, LOG_WARN, "sql.denied",
                                                        WHO_FORMAT "error=\"%s\"" WHERE_FORMAT,
                                                        WHO_ARGS(s), message, s->env.database);
}
