/*
 * Roles, word by word: PostgreSQL has no keywords for most of what a role can be.
 *
 *     CREATE {ROLE | USER | GROUP} name [WITH] option ...
 *     ALTER {ROLE | USER | GROUP} name {[WITH] option ... | RENAME TO name}
 *     ALTER GROUP name {ADD | DROP} USER name, ...
 *     DROP {ROLE | USER | GROUP} [IF EXISTS] name, ...
 *     GRANT name, ... TO name, ... [WITH ADMIN OPTION] [GRANTED BY name]
 *     REVOKE [ADMIN OPTION FOR] name, ... FROM name, ... [GRANTED BY name] [CASCADE | RESTRICT]
 */
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "lemon/parse.h"
#include "sql/parse/keyword.h"
#include "sql/parse/words.h"

/* Names */

static void reserved(struct words *w, const struct token *t)
{
    parser_fail(w->p, SQLSTATE_RESERVED_NAME, t->pos, "role name \"%s\" is reserved", t->str);
}

/* A keyword that is not reserved is one as well; a name in quotes is no keyword. */
static bool is_name(const struct token *t)
{
    const struct keyword *k = t->str == NULL ? NULL : keyword_find(t->str, strlen(t->str));

    if (t->kind == TK_ID || t->kind == TK_CURRENT_USER || t->kind == TK_CURRENT_ROLE ||
        t->kind == TK_SESSION_USER)
        return true;
    return k != NULL && k->token == t->kind && k->class != KEYWORD_RESERVED;
}

struct role_name words_role(struct words *w, bool may_be_public)
{
    const struct token *t = words_next(w);
    struct role_name n = {ROLE_NAMED, t->str, t->pos};

    if (!is_name(t)) {
        words_refuse(w);
        return n;
    }
    if (t->kind == TK_CURRENT_USER || t->kind == TK_CURRENT_ROLE)
        n.word = ROLE_CURRENT;
    else if (t->kind == TK_SESSION_USER)
        n.word = ROLE_SESSION;
    else if (strcmp(t->str, "public") == 0 && may_be_public)
        n.word = ROLE_PUBLIC;
    else if (strcmp(t->str, "public") == 0 || strcmp(t->str, "none") == 0)
        reserved(w, t);
    w->at++;
    return n;
}

static struct role_names one_name(struct words *w)
{
    struct role_names l = {arena_alloc(w->p->mem, sizeof *l.items), 1};

    l.items[0] = words_role(w, false);
    return l;
}

struct role_names words_roles(struct words *w, struct role_names l, bool may_be_public)
{
    do {
        l.items = vec_grow(w->p, l.items, l.n, sizeof *l.items);
        l.items[l.n++] = words_role(w, may_be_public);
    } while (w->p->st == ST_OK && words_accept(w, ","));
    return l;
}

static struct role_names add_names(struct words *w, struct role_names l)
{
    return words_roles(w, l, false);
}

const struct role_name *role_copy(struct parser *p, struct role_name name)
{
    struct role_name *copy = arena_alloc(p->mem, sizeof *copy);

    *copy = name;
    return copy;
}

/* Options */

static const struct {
    const char *yes, *no;
    enum role_attribute attribute;
} attributes[] = {{"superuser", "nosuperuser", ROLE_SUPERUSER},
                  {"inherit", "noinherit", ROLE_INHERIT},
                  {"createrole", "nocreaterole", ROLE_CREATEROLE},
                  {"createdb", "nocreatedb", ROLE_CREATEDB},
                  {"login", "nologin", ROLE_LOGIN},
                  {"replication", "noreplication", ROLE_REPLICATION},
                  {"bypassrls", "nobypassrls", ROLE_BYPASSRLS}};

static void said_twice(struct words *w, const struct token *t)
{
    parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, t->pos, "conflicting or redundant options");
}

static bool take_attribute(struct words *w, struct role_stmt *s, unsigned *io_seen)
{
    const struct token *t = words_next(w);

    for (size_t i = 0; i < sizeof attributes / sizeof attributes[0]; i++) {
        bool yes = words_accept(w, attributes[i].yes);

        if (!yes && !words_accept(w, attributes[i].no))
            continue;
        if ((*io_seen & attributes[i].attribute) != 0)
            said_twice(w, t);
        *io_seen |= attributes[i].attribute;
        s->set |= attributes[i].attribute;
        s->on = yes ? s->on | attributes[i].attribute : s->on & ~(unsigned)attributes[i].attribute;
        return true;
    }
    return false;
}

static const char *take_string(struct words *w)
{
    const struct token *t = words_next(w);

    if (t->kind != TK_SCONST)
        words_refuse(w);
    else
        w->at++;
    return t->str;
}

static void take_connections(struct words *w, struct role_stmt *s)
{
    bool minus = words_accept(w, "-");
    const struct token *t = words_next(w);
    long long n;

    if (t->kind != TK_ICONST) {
        words_refuse(w);
        return;
    }
    errno = 0;
    n = strtoll(t->str, NULL, 10);
    n = minus ? -n : n;
    if (errno != 0 || n < -1 || n > INT32_MAX)
        parser_fail(w->p, SQLSTATE_INVALID_PARAMETER_VALUE, 0, "invalid connection limit: %s%s",
                    minus ? "-" : "", t->str);
    s->has_connections = true;
    s->connections = (int32_t)n;
    w->at++;
}

static void take_password(struct words *w, struct role_stmt *s)
{
    s->has_password = true;
    if (!words_accept(w, "null"))
        s->password = take_string(w);
}

/* Of CREATE alone. */
static bool take_membership(struct words *w, struct role_stmt *s)
{
    if (words_accept(w, "in")) {
        if (!words_accept(w, "group"))
            words_expect(w, "role");
        s->in = add_names(w, s->in);
    } else if (words_accept(w, "role") || words_accept(w, "user")) {
        s->members = add_names(w, s->members);
    } else if (words_accept(w, "admin")) {
        s->admins = add_names(w, s->admins);
    } else if (words_accept(w, "sysid")) {
        w->at++; /* as in PostgreSQL: a number that says nothing */
    } else {
        return false;
    }
    return true;
}

/* What is no attribute. */
static void take_option(struct words *w, struct role_stmt *s)
{
    const struct token *t = words_next(w);
    bool again = false;

    if (words_accept(w, "password")) {
        again = s->has_password;
        take_password(w, s);
    } else if (words_accept(w, "encrypted")) {
        again = s->has_password;
        words_expect(w, "password");
        take_password(w, s);
    } else if (words_accept(w, "unencrypted")) {
        parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, t->pos,
                    "UNENCRYPTED PASSWORD is no longer supported");
    } else if (words_accept(w, "connection")) {
        again = s->has_connections;
        words_expect(w, "limit");
        take_connections(w, s);
    } else if (words_accept(w, "valid")) {
        again = s->valid_until != NULL;
        words_expect(w, "until");
        s->valid_until = take_string(w);
    } else if (s->act != ROLE_CREATE || !take_membership(w, s)) {
        if (is_name(t))
            parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, t->pos, "unrecognized role option \"%s\"",
                        t->str);
        else
            words_refuse(w);
    }
    if (again)
        said_twice(w, t);
}

static void take_options(struct words *w, struct role_stmt *s)
{
    unsigned seen = 0;

    (void)words_accept(w, "with");
    while (w->p->st == ST_OK && w->at < w->list.n)
        if (!take_attribute(w, s, &seen))
            take_option(w, s);
}

/* Statements */

static void alter(struct words *w, struct role_stmt *s, bool group)
{
    if (words_accept(w, "rename")) {
        s->act = ROLE_RENAME;
        words_expect(w, "to");
        s->to = words_role(w, false).name;
    } else if (group && words_are(w, "add", "user")) {
        s->act = ROLE_GRANT;
    } else if (group && words_are(w, "drop", "user")) {
        s->act = ROLE_REVOKE;
    } else if (setting_begins(w)) {
        role_setting(w, s);
    } else {
        take_options(w, s);
    }
    if (s->act == ROLE_GRANT || s->act == ROLE_REVOKE) {
        w->at += 2;
        s->altered = true;
        s->members = add_names(w, s->members);
    }
}

struct stmt *role_stmt_new(struct parser *p, enum role_act act, struct token what,
                           struct token_list words)
{
    struct role_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    s->act = act;
    if (what.kind == TK_USER && words_are(&w, "mapping", "for"))
        words_refuse_later(&w, "USER MAPPING");
    s->if_exists = act == ROLE_DROP && words_accept_both(&w, "if", "exists");
    if (act == ROLE_ALTER && words_are(&w, "all", NULL)) {
        s->of = SETTING_OF_ALL;
        s->roles = (struct role_names){arena_zalloc(p->mem, sizeof *s->roles.items), 1};
        s->roles.items[0].name = "all";
        w.at++;
        role_setting(&w, s);
        return stmt_new(p, STMT_ROLE, s);
    }
    s->roles = act == ROLE_DROP ? add_names(&w, s->roles) : one_name(&w);
    if (act == ROLE_CREATE) {
        s->set = s->on = ROLE_INHERIT | (what.kind == TK_USER ? ROLE_LOGIN : 0);
        take_options(&w, s);
    } else if (act == ROLE_ALTER) {
        alter(&w, s, what.kind == TK_GROUP);
    }
    words_end(&w);
    return stmt_new(p, STMT_ROLE, s);
}

struct stmt *grant_new(struct parser *p, bool revoke, struct token_list words)
{
    struct role_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    s->act = revoke ? ROLE_REVOKE : ROLE_GRANT;
    for (size_t i = 0; i < words.n; i++)
        if (words.items[i].kind == TK_ON)
            return grant_on_new(p, revoke, words);
    if (revoke && words_are(&w, "admin", "option")) {
        w.at += 2;
        words_expect(&w, "for");
        s->admin = true;
    }
    s->roles = add_names(&w, s->roles);
    words_expect(&w, revoke ? "from" : "to");
    s->members = add_names(&w, s->members);
    if (!revoke && words_accept(&w, "with")) {
        words_expect(&w, "admin");
        words_expect(&w, "option");
        s->admin = true;
    }
    if (words_accept(&w, "granted")) {
        words_expect(&w, "by");
        s->grantor = arena_alloc(p->mem, sizeof *s->grantor);
        *s->grantor = words_role(&w, false);
    }
    if (revoke && !words_accept(&w, "cascade"))
        (void)words_accept(&w, "restrict");
    words_end(&w);
    return stmt_new(p, STMT_ROLE, s);
}
