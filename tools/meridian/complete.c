#include "tools/meridian/complete.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"

enum { FRESH_S = 5 }; /* names are asked for again after so long */

struct words {
    ARRAY_OF(char *) /* each heap */
};

struct complete {
    struct mrd_conn *const *conn;
    struct words names; /* of tables and columns */
    int64_t asked_at;   /* mono; 0: never */
    const char **found;
    size_t found_room;
};

static const char *const keywords[] = {
    "ADD",      "ALTER",    "AND",     "AS",      "ASC",      "BEGIN",     "BETWEEN",  "BY",
    "CASE",     "CHECK",    "COLUMNS", "COMMIT",  "CONFLICT", "CREATE",    "CROSS",    "DELETE",
    "DESC",     "DISTINCT", "DROP",    "ELSE",    "END",      "EXISTS",    "EXPLAIN",  "FROM",
    "GROUP",    "HAVING",   "INDEX",   "INDEXES", "INNER",    "INSERT",    "INTO",     "IS",
    "JOIN",     "KEY",      "LEFT",    "LIKE",    "LIMIT",    "NOT",       "NULL",     "OFFSET",
    "ON",       "OR",       "ORDER",   "PRIMARY", "RELEASE",  "RETURNING", "ROLLBACK", "SAVEPOINT",
    "SELECT",   "SET",      "SHOW",    "SYSTEM",  "TABLE",    "TABLES",    "THEN",     "TO",
    "TRUNCATE", "UNION",    "UNIQUE",  "UPDATE",  "USING",    "VALUES",    "WHEN",     "WHERE",
    "WITH"};

struct complete *complete_new(struct mrd_conn *const *conn)
{
    struct complete *c = xcalloc(1, sizeof *c);

    c->conn = conn;
    return c;
}

static void drop_names(struct complete *c)
{
    for (size_t i = 0; i < c->names.n; i++)
        free(c->names.items[i]);
    c->names.n = 0;
}

void complete_free(struct complete *c)
{
    if (c == NULL)
        return;
    drop_names(c);
    free(c->names.items);
    free(c->found);
    free(c);
}

/* Inside a transaction the old names have to do: a question there could change what it sees, or fail it. */
static void refresh(struct complete *c)
{
    struct mrd_rows *rows = NULL;

    if (mrd_txn_state(*c->conn) != MRD_IDLE ||
        (c->asked_at != 0 && mono_now() - c->asked_at < (int64_t)FRESH_S * NS_PER_S))
        return;
    c->asked_at = mono_now();
    if (mrd_query(
            *c->conn,
            "SELECT table_name FROM meridian.tables UNION SELECT column_name FROM meridian.columns",
            &rows) == MRD_OK) {
        drop_names(c);
        while (mrd_next(rows) == MRD_OK)
            *ARRAY_PUSH(&c->names) = xstrdup(mrd_get_text(rows, 0));
    }
    mrd_rows_close(rows);
}

static int by_text(const void *a, const void *b)
{
    return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

size_t complete_find(struct complete *c, const char *begin, size_t len, const char *const **out)
{
    size_t n = 0, kept = 0, all;

    refresh(c);
    all = c->names.n + sizeof keywords / sizeof keywords[0];
    c->found = array_reserve(c->found, &c->found_room, all, sizeof *c->found);
    for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++)
        if (strncasecmp(keywords[i], begin, len) == 0)
            c->found[n++] = keywords[i];
    for (size_t i = 0; i < c->names.n; i++)
        if (strncasecmp(c->names.items[i], begin, len) == 0)
            c->found[n++] = c->names.items[i];
    qsort(c->found, n, sizeof *c->found, by_text);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || strcasecmp(c->found[i], c->found[kept - 1]) != 0)
            c->found[kept++] = c->found[i];
    *out = c->found;
    return kept;
}
