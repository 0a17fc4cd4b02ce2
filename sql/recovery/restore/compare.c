#include "sql/recovery/restore/compare.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/text.h"

/* Returns the position after the character, literal or quoted name at `at`. */
static const char *step(const char *at)
{
    const char *close = *at == '\'' || *at == '"' ? strchr(at + 1, *at) : NULL;

    return (close != NULL ? close : at) + 1;
}

/* Returns the comma or bracket that ends the item of an ARRAY[...], or the end of the text. */
static const char *item_end(const char *at)
{
    for (int depth = 0; *at != '\0' && (depth > 0 || (*at != ',' && *at != ']')); at = step(at))
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
    return at;
}

/* Appends (ARRAY[a, b])::t[] as ARRAY[(a)::t, (b)::t], and returns the position after it. NULL: the
 * text begins with something else. */
static const char *put_array_cast(struct buf *out, const char *at)
{
    const char *end, *type;
    int len;

    if (strncmp(at, "(ARRAY[", strlen("(ARRAY[")) != 0)
        return NULL;
    at += strlen("(ARRAY[");
    for (end = item_end(at); *end == ',';)
        end = item_end(end + 1);
    if (strncmp(end, "])::", strlen("])::")) != 0)
        return NULL;
    type = end + strlen("])::");
    len = (int)strspn(type, "abcdefghijklmnopqrstuvwxyz ");
    if (strncmp(type + len, "[]", strlen("[]")) != 0)
        return NULL;
    buf_printf(out, "ARRAY[");
    for (; at < end; at = item_end(at) + 1) {
        at += strspn(at, " ");
        buf_printf(out, "(%.*s)::%.*s%s", (int)(item_end(at) - at), at, len, type,
                   item_end(at) < end ? ", " : "");
    }
    buf_printf(out, "]");
    return type + len + strlen("[]");
}

/* Appends (- 1) as '-1'::integer, and returns the position after it. NULL: the text begins with
 * something else. */
static const char *put_negative(struct buf *out, const char *at)
{
    size_t len;

    if (strncmp(at, "(- ", strlen("(- ")) != 0)
        return NULL;
    at += strlen("(- ");
    len = strspn(at, "0123456789.");
    if (len == 0 || at[len] != ')')
        return NULL;
    buf_printf(out, "'-%.*s'::%s", (int)len, at,
               memchr(at, '.', len) != NULL ? "numeric" : "integer");
    return at + len + strlen(")");
}

/* Replaces what `put` recognizes outside of literals and quoted names. */
static const char *respelled(const char *sql, const char *(*put)(struct buf *, const char *),
                             struct arena *mem)
{
    struct buf out = {0};

    for (const char *next; *sql != '\0'; sql = next) {
        next = put(&out, sql);
        if (next != NULL)
            continue;
        next = step(sql);
        buf_put(&out, sql, (size_t)(next - sql));
    }
    return buf_finish(&out, mem);
}

static const char *name_end(const char *at)
{
    while (isalnum((unsigned char)*at) || *at == '_' || *at == '"')
        at = step(at);
    return at;
}

/* Keywords are printed in upper case, and the words of a type in lower case. */
static const char *type_end(const char *at)
{
    for (at = name_end(at);; at = name_end(at)) {
        size_t n_modifier = *at == '(' ? strspn(at + 1, "0123456789,") : 0;

        if (*at == '.' || (*at == ' ' && islower((unsigned char)at[1])))
            at++;
        else if (*at == '[' && at[1] == ']')
            at += strlen("[]");
        else if (n_modifier > 0 && at[1 + n_modifier] == ')')
            at += n_modifier + strlen("()");
        else
            return at;
    }
}

/* As in PostgreSQL, a bare literal in a subquery is printed with a cast, which names its column
 * once that text is bound. The names of a view's own columns are compared separately. */
static const char *without_names_of_casts(const char *sql, struct arena *mem)
{
    struct buf out = {0};

    for (const char *next; *sql != '\0'; sql = next) {
        bool is_cast = strncmp(sql, "::", strlen("::")) == 0;

        next = is_cast ? type_end(sql + strlen("::")) : step(sql);
        buf_put(&out, sql, (size_t)(next - sql));
        if (is_cast && strncmp(next, " AS ", strlen(" AS ")) == 0)
            next = name_end(next + strlen(" AS "));
    }
    return buf_finish(&out, mem);
}

/* A view is printed as its query alone, which hides the columns that it was created with. */
static void add_columns(struct definitions *d, const struct object *o, struct arena *mem)
{
    size_t n, place = 0;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        if (!columns[i].hidden)
            *ARRAY_PUSH(d) = arena_printf(mem, "column %zu of \"%s\" is \"%s\"", ++place, o->name,
                                          columns[i].name);
    }
}

void definitions_add(struct definitions *d, const struct dump_statement *statement,
                     struct arena *mem)
{
    static const char *const views[] = {"CREATE VIEW ", "CREATE MATERIALIZED VIEW "};
    const char *sql = statement->sql;

    if (statement->part == DUMP_EXPIRY || statement->part == DUMP_DATABASE)
        return;
    /* As in PostgreSQL, IN over varchar is printed with a cast of the array, and that text is bound
     * with a cast of each item. And -1::int is printed as a negation, but bound as a constant. */
    if (strstr(sql, "(ARRAY[") != NULL)
        sql = respelled(sql, put_array_cast, mem);
    if (strstr(sql, "(- ") != NULL)
        sql = respelled(sql, put_negative, mem);
    /* This comes last, because both sides have the same casts only now. */
    if (strstr(sql, "SELECT ") != NULL)
        sql = without_names_of_casts(sql, mem);
    *ARRAY_PUSH(d) = sql;
    for (size_t i = 0; i < sizeof views / sizeof views[0]; i++) {
        if (strncmp(statement->sql, views[i], strlen(views[i])) == 0)
            add_columns(d, statement->of, mem);
    }
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void sort(struct definitions *d)
{
    if (d->n > 0)
        qsort(d->items, d->n, sizeof *d->items, by_text);
}

/* The order of the statements follows the ids of their objects, which a restore does not keep. */
void definitions_compare(struct definitions *source, struct definitions *restored,
                         void (*differs)(void *arg, const char *text, bool is_restored), void *arg)
{
    size_t i = 0, k = 0;

    sort(source);
    sort(restored);
    while (i < source->n || k < restored->n) {
        int order = i == source->n     ? 1
                    : k == restored->n ? -1
                                       : strcmp(source->items[i], restored->items[k]);

        if (order != 0)
            differs(arg, order < 0 ? source->items[i] : restored->items[k], order > 0);
        i += order <= 0;
        k += order >= 0;
    }
}
