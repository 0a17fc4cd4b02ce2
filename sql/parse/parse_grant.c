/*
 * Rights, word by word:
 *
 *     GRANT {ALL [PRIVILEGES] | right, ...} [(column, ...)] ON objects TO role, ... [WITH GRANT OPTION] [GRANTED BY role]
 *     REVOKE [GRANT OPTION FOR] {ALL [PRIVILEGES] | right, ...} ON objects FROM role, ... [GRANTED BY role] [CASCADE | RESTRICT]
 *     ALTER DEFAULT PRIVILEGES [FOR ROLE role, ...] [IN SCHEMA name, ...] {GRANT ... | REVOKE ...}, ON {TABLES | SEQUENCES | FUNCTIONS | TYPES | SCHEMAS}
 *     REASSIGN OWNED BY role, ... TO role
 *     DROP OWNED BY role, ... [CASCADE | RESTRICT]
 *
 * where objects are [TABLE] name, ... | SEQUENCE name, ... | SCHEMA name, ... | DATABASE name, ... | {TYPE | DOMAIN} name, ... | ALL {TABLES | SEQUENCES | FUNCTIONS | ROUTINES} IN SCHEMA name, ...
 */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/words.h"

/* SELECT, or SELECT (a, b) */
static void add_right(struct words *w, struct grant_stmt *s, struct ident right)
{
    struct ident_list columns = {NULL, 0};

    if (words_accept(w, "(")) {
        do {
            columns = ident_add(w->p, columns, ident_of(*words_next(w)));
            w->at++;
        } while (w->p->st == ST_OK && words_accept(w, ","));
        words_expect(w, ")");
    }
    s->columns = vec_grow(w->p, s->columns, s->rights.n, sizeof *s->columns);
    s->columns[s->rights.n] = columns;
    s->rights = ident_add(w->p, s->rights, right);
}

static void take_rights(struct words *w, struct grant_stmt *s)
{
    if (words_accept(w, "all")) {
        (void)words_accept(w, "privileges");
        if (words_are(w, "(", NULL))
            add_right(w, s, (struct ident){"all", words_next(w)->pos});
    } else {
        do {
            const struct token *t = words_next(w);

            if (t->kind == 0 || t->kind == TK_ON || t->kind == TK_COMMA)
                words_refuse(w);
            w->at++;
            add_right(w, s, ident_of(*t));
        } while (w->p->st == ST_OK && words_accept(w, ","));
    }
}

static struct qual_name take_object(struct words *w)
{
    struct ident_list parts = {NULL, 0};

    do {
        const struct token *t = words_next(w);

        if (t->kind == 0 || t->kind == TK_SCONST || t->kind == TK_COMMA || t->kind == TK_LP)
            words_refuse(w);
        parts = ident_add(w->p, parts, ident_of(*t));
        w->at++;
    } while (w->p->st == ST_OK && words_accept(w, "."));
    return qual_of(w->p, parts);
}

/* Accepts a word for a kind of object, unless it is itself the name of a table. */
static bool accept_kind(struct words *w, const char *kind)
{
    static const char *const after_name[] = {"to", "from", ",", "."};

    for (size_t i = 0; i < sizeof after_name / sizeof after_name[0]; i++)
        if (words_are(w, kind, after_name[i]))
            return false;
    return words_accept(w, kind);
}

static void take_objects(struct words *w, struct grant_stmt *s)
{
    static const char *const later[] = {"function", "procedure",  "routine", "language",
                                        "foreign",  "tablespace", "large",   "parameter"};

    words_expect(w, "on");
    if (words_accept(w, "all")) {
        s->in_schema = true;
        s->no_functions = words_are(w, "procedures", NULL);
        s->no_procedures = words_are(w, "functions", NULL);
        if (words_accept(w, "tables"))
            s->on = GRANT_ON_TABLE;
        else if (words_accept(w, "sequences"))
            s->on = GRANT_ON_SEQUENCE;
        else if (words_accept(w, "functions") || words_accept(w, "routines") ||
                 words_accept(w, "procedures"))
            s->on = GRANT_ON_FUNCTION;
        else
            words_refuse(w);
        words_expect(w, "in");
        words_expect(w, "schema");
    } else if (words_accept(w, "sequence")) {
        s->on = GRANT_ON_SEQUENCE;
    } else if (words_accept(w, "schema")) {
        s->on = GRANT_ON_SCHEMA;
    } else if (words_accept(w, "database")) {
        s->on = GRANT_ON_DATABASE;
    } else if (accept_kind(w, "type")) {
        s->on = GRANT_ON_TYPE;
    } else if (accept_kind(w, "domain")) {
        s->on = GRANT_ON_DOMAIN;
    } else {
        (void)words_accept(w, "table");
        /* Two words side by side: the first is no name. */
        for (size_t i = 0; i < sizeof later / sizeof later[0]; i++)
            if (words_are(w, later[i], NULL) && w->at + 1 < w->list.n &&
                w->list.items[w->at + 1].kind == TK_ID)
                words_refuse_later(w, "GRANT on this kind of object");
    }
    do
        s->objects = qual_add(w->p, s->objects, take_object(w));
    while (w->p->st == ST_OK && words_accept(w, ","));
}

/* ALTER DEFAULT PRIVILEGES ... ON TABLES */
static void take_kind(struct words *w, struct grant_stmt *s)
{
    words_expect(w, "on");
    if (words_accept(w, "tables"))
        s->on = GRANT_ON_TABLE;
    else if (words_accept(w, "sequences"))
        s->on = GRANT_ON_SEQUENCE;
    else if (words_accept(w, "schemas"))
        s->on = GRANT_ON_SCHEMA;
    else if (words_accept(w, "functions") || words_accept(w, "routines"))
        s->on = GRANT_ON_FUNCTION;
    else if (words_accept(w, "types"))
        s->on = GRANT_ON_TYPE;
    else
        words_refuse(w);
}

/* What stands before ON. */
static void take_what(struct words *w, struct grant_stmt *s, bool revoke)
{
    s->act = revoke ? GRANT_TAKE : GRANT_GIVE;
    if (revoke && words_are(w, "grant", "option")) {
        w->at += 2;
        words_expect(w, "for");
        s->option = true;
    }
    take_rights(w, s);
}

/* What stands behind the objects. */
static struct stmt *take_whom(struct words *w, struct grant_stmt *s, bool revoke)
{
    words_expect(w, revoke ? "from" : "to");
    (void)words_accept(w, "group");
    s->roles = words_roles(w, s->roles, true);
    if (!revoke && words_accept(w, "with")) {
        words_expect(w, "grant");
        words_expect(w, "option");
        s->option = true;
    }
    if (words_accept(w, "granted")) {
        struct role_name *grantor = arena_alloc(w->p->mem, sizeof *grantor);

        words_expect(w, "by");
        *grantor = words_role(w, false);
        s->grantor = grantor;
    }
    if (revoke)
        s->cascade = words_cascade(w);
    words_end(w);
    return stmt_new(w->p, STMT_GRANT, s);
}

/* All that follows GRANT or REVOKE. */
static struct stmt *take_grant(struct words *w, struct grant_stmt *s, bool revoke)
{
    take_what(w, s, revoke);
    if (w->p->st == ST_OK && s->defaults)
        take_kind(w, s);
    else if (w->p->st == ST_OK)
        take_objects(w, s);
    return take_whom(w, s, revoke);
}

const struct grant_stmt *grant_on_functions(struct words *w, bool revoke, struct function_stmt *of)
{
    struct grant_stmt *s = arena_zalloc(w->p->mem, sizeof *s);

    take_what(w, s, revoke);
    words_expect(w, "on");
    of->routine = words_are(w, "routine", NULL);
    of->procedure = words_are(w, "procedure", NULL);
    w->at += w->at < w->list.n; /* FUNCTION, PROCEDURE, ROUTINE */
    function_names(w, of);
    return take_whom(w, s, revoke)->grant;
}

struct stmt *grant_on_new(struct parser *p, bool revoke, struct token_list words)
{
    struct words w = {.p = p, .list = words};

    return take_grant(&w, arena_zalloc(p->mem, sizeof(struct grant_stmt)), revoke);
}

struct stmt *default_rights_new(struct parser *p, struct token what, struct token_list words)
{
    struct grant_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    if (strcmp(what.str, "privileges") != 0)
        parser_syntax_error(p, &what);
    s->defaults = true;
    if (words_accept(&w, "for")) {
        if (!words_accept(&w, "user"))
            words_expect(&w, "role");
        s->of = words_roles(&w, s->of, false);
    }
    if (words_accept(&w, "in")) {
        words_expect(&w, "schema");
        do
            s->objects = qual_add(p, s->objects, take_object(&w));
        while (p->st == ST_OK && words_accept(&w, ","));
    }
    if (words_accept(&w, "grant"))
        return take_grant(&w, s, false);
    words_expect(&w, "revoke");
    return take_grant(&w, s, true);
}

struct stmt *owned_new(struct parser *p, enum grant_act act, struct token_list words)
{
    struct grant_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    s->act = act;
    s->roles = words_roles(&w, s->roles, false);
    if (act == OWNED_REASSIGN) {
        words_expect(&w, "to");
        s->heir = words_role(&w, false);
    } else {
        s->cascade = words_cascade(&w);
    }
    words_end(&w);
    return stmt_new(p, STMT_GRANT, s);
}
