/*
 * Decides whether an interpreted routine needs a read-write transaction. Its statements are not
 * bound until they run, so the answer comes from the words of its body, and errs towards yes.
 */
#include "sql/bind/bind_int.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/catalog/policy.h"
#include "sql/parse/find_word.h"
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

static bool is_volatile(const struct function_def *f)
{
    return f->options.volatility == 'v' || f->aggregate != NULL;
}

static bool spells_write(const struct catalog *c, const struct object *o, struct arena *mem)
{
    const struct function_def *f = o->function;

    if (f->aggregate != NULL ||
        (f->options.volatility == 'v' && has_word(f->body.sql, is_writing_word, mem)))
        return true;
    for (const struct object *other = c->objects; other < c->objects + c->n_objects; other++) {
        if (other->function != NULL && is_volatile(other->function) && other->id != o->id &&
            sql_text_may_name(f->body.sql, other->name))
            return true;
    }
    return false;
}

/* A search for the calls that a body does not spell out: those in views, policies, default
 * arguments and the checks of domains. */
struct search {
    const struct catalog *catalog;
    struct arena *mem;
    bool *seen;        /* by position in the catalog */
    uint32_t *pending; /* positions too */
    size_t n_pending;
};

static void add_pending(struct search *s, const struct object *o)
{
    uint32_t at = (uint32_t)(o - s->catalog->objects);

    if (!s->seen[at])
        s->pending[s->n_pending++] = at;
    s->seen[at] = true;
}

static bool may_hide_calls(const struct object *o)
{
    return o->view != NULL || o->function != NULL || o->domain != NULL ||
           (o->table != NULL && o->table->row_security);
}

/* Queues what a use of `o` reaches. Returns whether `o` itself has a call that may write. */
static bool follow(struct search *s, const struct object *o)
{
    struct row_policies policies = {0};
    struct refs refs = {0};

    if (o->table != NULL)
        policies = row_policies_of(s->catalog, o->id);
    else
        refs = refs_of(s->catalog, o);
    for (size_t i = 0; i < policies.n; i++)
        add_pending(s, policies.items[i]);
    for (size_t i = 0; i < refs.n; i++) {
        const struct object *to = ref_target(s->catalog, o, &refs.items[i]);

        if (to == NULL || !may_hide_calls(to))
            continue;
        if (to->function != NULL && (o->view != NULL || spells_write(s->catalog, to, s->mem)))
            return true;
        add_pending(s, to);
    }
    return false;
}

bool routine_may_write(const struct catalog *c, const struct object *o, struct arena *mem)
{
    struct arena_mark mark = arena_mark(mem);
    struct search s = {.catalog = c, .mem = mem};
    bool found = false;

    if (spells_write(c, o, mem))
        return true;
    s.seen = arena_zalloc(mem, c->n_objects * sizeof *s.seen);
    s.pending = arena_alloc(mem, c->n_objects * sizeof *s.pending);
    for (const struct object *other = c->objects; other < c->objects + c->n_objects; other++) {
        if (may_hide_calls(other) && sql_text_may_name(o->function->body.sql, other->name))
            add_pending(&s, other);
    }
    while (!found && s.n_pending > 0)
        found = follow(&s, &c->objects[s.pending[--s.n_pending]]);
    arena_cut(mem, &mark);
    return found;
}

bool routine_may_query(const struct catalog *c, const struct object *o, struct arena *mem)
{
    return has_word(o->function->body.sql, is_query_word, mem) || routine_may_write(c, o, mem);
}

static bool is_execute(const char *word)
{
    return strcmp(word, "execute") == 0;
}

bool routine_hides_names(const struct function_def *f, struct arena *mem)
{
    return has_word(f->body.sql, is_execute, mem) || sql_text_escapes_names(f->body.sql);
}
