/*
 * CREATE, DROP and ALTER DATABASE, word by word; and what scripts say of things that Meridian has none of: DROP RULE IF EXISTS.
 */
#include <string.h>
#include <strings.h>

#include "lemon/parse.h"
#include "sql/parse/words.h"
#include "sql/types/charset.h"

static struct token take(struct words *w)
{
    struct token t = *words_next(w);

    if (w->at == w->list.n)
        words_refuse(w);
    else
        w->at++;
    return t;
}

static bool is_one_of(const char *value, const char *const *known)
{
    while (*known != NULL && strcasecmp(value, *known) != 0)
        known++;
    return *known != NULL;
}

static void refuse(struct words *w, const struct token *option, const char *value)
{
    parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, option->pos,
                "databases with %s \"%s\" are not supported", option->str, value);
}

/* name = value: what has one meaning here has to be that. */
static void option(struct words *w, struct database_stmt *s)
{
    static const char *const templates[] = {"template0", "template1", "default", NULL};
    static const char *const encodings[] = {"utf8", "utf-8", "unicode", "6", "default", NULL};
    static const char *const spaces[] = {"pg_default", "default", NULL};
    static const char *const providers[] = {"libc", "default", NULL};
    static const char *const locales[] = {"locale", "lc_collate", "lc_ctype", NULL};
    static const char *const our_locales[] = {"c.utf-8", "c.utf8", "default", NULL};
    static const char *const ascii_locales[] = {"c", "posix", NULL};
    struct token name = take(w), value;

    if (w->p->st != ST_OK)
        return;
    if (w->at < w->list.n && words_next(w)->kind == TK_EQ)
        w->at++;
    if (strcasecmp(name.str, "owner") == 0) {
        struct role_name *owner = arena_alloc(w->p->mem, sizeof *owner);

        *owner = words_role(w, false);
        s->owner = owner;
        return;
    }
    value = take(w);
    if (w->p->st != ST_OK)
        return;
    if (strcasecmp(name.str, "encoding") == 0 &&
        (encoding_find(bytes_str(value.str)) == encoding_sql_ascii() ||
         strcmp(value.str, "0") == 0)) {
        s->stores_bytes = true;
        return;
    }
    if (is_one_of(name.str, locales)) {
        bool sorts_alike =
            strcasecmp(name.str, "lc_collate") == 0 && is_one_of(value.str, ascii_locales);

        s->locale = sorts_alike || is_one_of(value.str, our_locales) ? s->locale : value.str;
        return;
    }
    if (strcasecmp(name.str, "template") == 0          ? !is_one_of(value.str, templates)
        : strcasecmp(name.str, "encoding") == 0        ? !is_one_of(value.str, encodings)
        : strcasecmp(name.str, "tablespace") == 0      ? !is_one_of(value.str, spaces)
        : strcasecmp(name.str, "locale_provider") == 0 ? !is_one_of(value.str, providers)
                                                       : true)
        refuse(w, &name, value.str);
}

static struct stmt *say_of(struct parser *p, enum stmt_kind kind, const char *what,
                           struct token name)
{
    struct maintenance_stmt *s = arena_zalloc(p->mem, sizeof *s);

    s->name = what;
    s->tables.items = arena_zalloc(p->mem, sizeof *s->tables.items);
    s->tables.items[0].name = name.str;
    s->tables.n = 1;
    return stmt_new(p, kind, s);
}

/* Kinds of objects that nobody can make, and what it means to DROP one. Longer ones come first. */
static const struct {
    const char *words, *sqlstate;
} absent_kinds[] = {
    {"ACCESS METHOD", SQLSTATE_UNDEFINED_OBJECT},
    {"AGGREGATE", SQLSTATE_UNDEFINED_FUNCTION},
    {"CAST", SQLSTATE_UNDEFINED_OBJECT},
    {"CONVERSION", SQLSTATE_UNDEFINED_OBJECT},
    {"EVENT TRIGGER", SQLSTATE_UNDEFINED_OBJECT},
    {"FOREIGN DATA WRAPPER", SQLSTATE_UNDEFINED_OBJECT},
    {"FOREIGN TABLE", SQLSTATE_UNDEFINED_OBJECT},
    {"LANGUAGE", SQLSTATE_UNDEFINED_OBJECT},
    {"OPERATOR CLASS", SQLSTATE_UNDEFINED_OBJECT},
    {"OPERATOR FAMILY", SQLSTATE_UNDEFINED_OBJECT},
    {"OPERATOR", SQLSTATE_UNDEFINED_FUNCTION},
    {"PROCEDURE", SQLSTATE_UNDEFINED_FUNCTION},
    {"RULE", SQLSTATE_UNDEFINED_OBJECT},
    {"SERVER", SQLSTATE_UNDEFINED_OBJECT},
    {"STATISTICS", SQLSTATE_UNDEFINED_OBJECT},
    {"SUBSCRIPTION", SQLSTATE_UNDEFINED_OBJECT},
    {"TEXT SEARCH CONFIGURATION", SQLSTATE_UNDEFINED_OBJECT},
    {"TEXT SEARCH DICTIONARY", SQLSTATE_UNDEFINED_OBJECT},
    {"TEXT SEARCH PARSER", SQLSTATE_UNDEFINED_OBJECT},
    {"TEXT SEARCH TEMPLATE", SQLSTATE_UNDEFINED_OBJECT},
};

/* Are `first` and the next words these? Then it goes on behind them. */
static bool accept_phrase(struct words *w, const struct token *first, const char *phrase)
{
    const struct token *t = first;

    for (size_t n = 0;; t = &w->list.items[n++]) {
        size_t len = strcspn(phrase, " ");

        if (t->str == NULL || strlen(t->str) != len || strncasecmp(t->str, phrase, len) != 0)
            return false;
        if (phrase[len] == '\0') {
            w->at = n;
            return true;
        }
        if (n == w->list.n)
            return false;
        phrase += len + 1;
    }
}

/* DROP kind [IF EXISTS] name ...; NULL: it is something else. */
static struct stmt *drop_nothing(struct parser *p, const struct token *what, struct words *w)
{
    size_t i = 0, n = sizeof absent_kinds / sizeof absent_kinds[0];
    struct stmt *s;
    bool if_exists;

    while (i < n && !accept_phrase(w, what, absent_kinds[i].words))
        i++;
    if (i == n)
        return NULL;
    if_exists = words_accept_both(w, "if", "exists");
    if (w->at == w->list.n)
        words_refuse(w);
    while (w->at + 2 < w->list.n &&
           (w->list.items[w->at + 1].kind == TK_DOT || words_next(w)->kind == TK_LP))
        w->at += words_next(w)->kind == TK_LP ? 1 : 2;
    s = say_of(p, STMT_DROP_ABSENT, absent_kinds[i].words, *words_next(w));
    s->maintenance->sqlstate = if_exists ? NULL : absent_kinds[i].sqlstate;
    return s;
}

struct stmt *database_new(struct parser *p, struct token what, bool drops, struct token_list words)
{
    struct stmt *other;

    struct database_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p, .list = words};

    other = drops ? drop_nothing(p, &what, &w) : NULL;
    if (other != NULL)
        return other;
    if (strcasecmp(what.str, "database") != 0) {
        parser_syntax_error(p, &what);
        return stmt_new(p, STMT_DATABASE, s);
    }
    s->act = drops ? DATABASE_DROP : DATABASE_CREATE;
    s->if_exists = drops && words_accept_both(&w, "if", "exists");
    s->name = ident_of(take(&w));
    (void)words_accept(&w, "with");
    if (drops && w.at < w.list.n && words_next(&w)->kind == TK_LP) {
        w.at++;
        s->force = true;
        words_expect(&w, "force");
        w.at += w.at < w.list.n && words_next(&w)->kind == TK_RP;
    }
    while (!drops && w.at < w.list.n && p->st == ST_OK)
        option(&w, s);
    words_end(&w);
    return stmt_new(p, STMT_DATABASE, s);
}

struct stmt *database_alter(struct words *w, struct ident name)
{
    struct database_stmt *s = arena_zalloc(w->p->mem, sizeof *s);
    struct role_name *owner = arena_zalloc(w->p->mem, sizeof *owner);

    s->name = name;
    if (words_are(w, "owner", "to")) {
        w->at += 2;
        s->act = DATABASE_OWNER;
        *owner = words_role(w, false);
        s->owner = owner;
    } else if (words_are(w, "rename", "to")) {
        w->at += 2;
        s->act = DATABASE_RENAME;
        s->to = ident_of(take(w));
    } else {
        return NULL;
    }
    words_end(w);
    return stmt_new(w->p, STMT_DATABASE, s);
}
