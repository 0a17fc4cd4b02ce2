/*
 * What the log says of who did what. Which statements it are is said with rights: those that need one on a relation that the audit role has. Schema
 * changes all are, and so is whoever was refused. Values and texts of statements never are.
 */
#include <stdio.h>

#include "base/log.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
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

static void note(void *arg, const struct object *o, unsigned rights)
{
    struct audit *a = arg;

    for (unsigned i = 0; rights_name(i) != NULL; i++) {
        const char *one;

        if ((rights & 1u << i) == 0)
            continue;
        one =
            arena_printf(a->mem, " %s=%s ", rights_name(i), names_show_full(a->catalog, o, a->mem));
        if (strstr(a->text, one) == NULL)
            a->text = arena_printf(a->mem, "%s%s", a->text, one + 1);
    }
}

/* What a foreign key does to children where that is done to parents. */
static unsigned rights_of_actions(const struct foreign_key *k, unsigned on_parent)
{
    unsigned rights = 0;

    if ((on_parent & RIGHT_DELETE) != 0 && k->on_delete > FK_RESTRICT)
        rights |= k->on_delete == FK_CASCADE ? RIGHT_DELETE : RIGHT_UPDATE;
    if ((on_parent & RIGHT_UPDATE) != 0 && k->on_update > FK_RESTRICT)
        rights |= RIGHT_UPDATE;
    return rights;
}

/* Tables that it may change by way of foreign keys count as if it named them. */
static void note_children(void *arg, const struct object *o, unsigned rights)
{
    struct audit *a = arg;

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

void session_note_audit(const struct session *s, struct prepared *p)
{
    const struct object *o = roles_find(s->who.by, NULL, s->db->opts.audit);
    struct audit a = {.s = s,
                      .catalog = p->catalog,
                      .role = o == NULL ? 0 : o->id,
                      .mem = &p->plan_mem,
                      .text = " "};

    if (o == NULL)
        return;
    bind_each_right(&p->bound, s->who.by, a.role, note, &a);
    bind_each_access(&p->bound, note_children, &a);
    if (a.text[1] != 0)
        p->audited = arena_strndup(a.mem, a.text + 1, strlen(a.text) - 2);
}

/* Who it was, and what. */
static void say(const struct session *s, enum log_level level, const char *event, const char *what)
{
    char user[CATALOG_NAME_MAX + 1], role[CATALOG_NAME_MAX + 1];

    log_event(s->db->opts.log, level, event, "client=%s user=\"%s\" role=\"%s\" %s", s->client,
              log_value(user, sizeof user, s->who.shown.session),
              log_value(role, sizeof role, s->who.shown.current), what);
}

void session_audit(const struct session *s, const char *what)
{
    say(s, LOG_INFO, "sql.audit", what);
}

static void say_change(const struct session *s, const struct stmt *stmt,
                       const struct qual_name *name, const char *whom)
{
    char full[2 * CATALOG_NAME_MAX + 2], shown[sizeof full], grantee[CATALOG_NAME_MAX + 1],
        what[2 * sizeof full + 64];
    int n;

    (void)snprintf(full, sizeof full, "%s%s%s",
                   name == NULL || name->schema == NULL ? "" : name->schema,
                   name == NULL || name->schema == NULL ? "" : ".",
                   name == NULL ? "" : name->name); /* cut if longer */
    n = snprintf(what, sizeof what, "change=\"%s\" object=\"%s\"", ddl_tag(stmt),
                 log_value(shown, sizeof shown, full));
    if (whom != NULL)
        (void)snprintf(what + n, sizeof what - (size_t)n, " grantee=\"%s\"",
                       log_value(grantee, sizeof grantee, whom));
    session_audit(s, what);
}

/* A line for each role that gets or loses something. */
static void say_grant(const struct session *s, const struct stmt *stmt, const struct grant_stmt *g,
                      const struct qual_name *name)
{
    for (const struct role_name *r = g->roles.items; r < g->roles.items + g->roles.n; r++)
        say_change(s, stmt, name,
                   r->word == ROLE_NAMED     ? r->name
                   : r->word == ROLE_CURRENT ? s->who.shown.current
                   : r->word == ROLE_SESSION ? s->who.shown.session
                                             : "public");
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
        say_change(s, stmt,
                   stmt->role->roles.items[0].name == NULL
                       ? NULL
                       : &(struct qual_name){.name = stmt->role->roles.items[0].name},
                   NULL);
        break;
    case STMT_DATABASE:
        say_change(s, stmt, &(struct qual_name){.name = stmt->database->name.name}, NULL);
        break;
    default:
        say_change(s, stmt, session_subjects(stmt, &(size_t){0}), NULL);
    }
}

void session_log_denied(const struct session *s, const struct err *err)
{
    char shown[sizeof err->msg], what[sizeof err->msg + 16];

    if (err == NULL || strcmp(err->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0)
        return;
    (void)snprintf(what, sizeof what, "error=\"%s\"", log_value(shown, sizeof shown, err->msg));
    say(s, LOG_WARN, "sql.denied", what);
}
