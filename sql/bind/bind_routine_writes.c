/*
 * Decides whether an interpreted routine needs a read-write transaction. Its statements are not
 * bound until they run, so the answer comes from the words of its body, and errs towards yes.
 */
#include "sql/bind/bind_int.h"
#include "sql/catalog/names.h"
#include "sql/parse/lex.h"

/* Every statement that writes, locks or runs other statements has one of these words. */
static bool is_writing_word(const char *word)
{
    static const char *const words[] = {
        "alter", "analyze", "call",     "comment", "create",  "delete", "discard",  "do",
        "drop",  "execute", "grant",    "insert",  "lock",    "merge",  "notify",   "pg_notify",
        "share", "revoke",  "reassign", "reindex", "refresh", "update", "truncate", "security"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(word, words[i]) == 0)
            return true;
    }
    return false;
}

static bool is_query_word(const char *word)
{
    return is_writing_word(word) || strcmp(word, "select") == 0 || strcmp(word, "perform") == 0 ||
           strcmp(word, "table") == 0 || strcmp(word, "from") == 0 ||
           strcmp(word, "currval") == 0 || strcmp(word, "lastval") == 0 ||
           strcmp(word, "nextval") == 0;
}

static bool has_word(const char *body, bool (*is_wanted)(const char *word), struct arena *mem)
{
    struct arena_mark mark = arena_mark(mem);
    struct lexer lx;
    struct token t = {.kind = LEX_SEMICOLON};
    bool found = false;

    lex_init(&lx, bytes_str(body), mem);
    lx.ranges = true;
    while (!found && t.kind != 0)
        found = lex_next(&lx, &t, NULL) != ST_OK ||
                (body[t.begin] != '\'' && body[t.begin] != '"' && is_wanted(t.str));
    arena_cut(mem, &mark);
    return found;
}

static bool has_view_with_calls(const struct catalog *c)
{
    for (size_t i = 0; i < c->n_objects; i++) {
        if (c->objects[i].view != NULL && strstr(c->objects[i].view->sql, NAMES_FUNCTION) != NULL)
            return true;
    }
    return false;
}

bool routine_may_write(const struct catalog *c, const struct object *o, struct arena *mem)
{
    const struct function_def *f = o->function;
    bool views_call;

    if (f->options.volatility == 'v' && has_word(f->body.sql, is_writing_word, mem))
        return true;
    views_call = has_view_with_calls(c);
    for (const struct object *other = c->objects; other < c->objects + c->n_objects; other++) {
        bool may_write = other->function != NULL ? other->function->options.volatility == 'v' ||
                                                       other->function->aggregate != NULL
                                                 : other->view != NULL && views_call;

        if (may_write && other->id != o->id && strcasestr(f->body.sql, other->name) != NULL)
            return true;
    }
    return false;
}

bool routine_may_query(const struct catalog *c, const struct object *o, struct arena *mem)
{
    return has_word(o->function->body.sql, is_query_word, mem) || routine_may_write(c, o, mem);
}
