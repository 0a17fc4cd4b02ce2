/*
 * D13: decides whether a call whose answer was lost may have committed something.
 *
 * Only the text can tell. Inside a transaction, it takes a statement that ends the transaction.
 * Outside one, every statement counts, except a query that names no function of a user's.
 */
#include <stdio.h>

#include "client_int.h"
#include "sql_words.h"

static const char *skip_quoted(const char *p, bool has_escapes)
{
    const char quote = *p++;

    for (; *p != '\0' && (*p != quote || p[1] == quote); p++)
        if (p[1] != '\0' && (*p == quote || (has_escapes && *p == '\\')))
            p++;
    return p + (*p != '\0');
}

static const char *skip_word(const char *p)
{
    while (is_word_char(*p) || *p == '$' || (unsigned char)*p >= 0x80)
        p++;
    return p;
}

static const char *skip_dollar_quoted(const char *p)
{
    const char *end = p + 1;
    size_t len;

    while (is_word_char(*end) || (unsigned char)*end >= 0x80)
        end++;
    if (*end != '$' || isdigit((unsigned char)p[1]))
        return end; /* a parameter */
    len = (size_t)(++end - p);
    while (*end != '\0' && strncmp(end, p, len) != 0)
        end++;
    return *end == '\0' ? end : end + len;
}

static const char *next_token(const char *p)
{
    if (*p == '\'' || *p == '"')
        p = skip_quoted(p, false);
    else if ((*p == 'e' || *p == 'E') && p[1] == '\'')
        p = skip_quoted(p + 1, true);
    else if (*p == '$')
        p = skip_dollar_quoted(p);
    else
        p = skip_word(p) > p ? skip_word(p) : p + 1;
    return skip_blanks_and_comments(p);
}

/* Returns whether this token of a query may make it write. */
static bool may_write(const char *token)
{
    static const char *const writes[] = {"insert", "update", "delete", "merge", "into", NULL};
    static const char *const harmless[] = {
        "all",  "and",       "any",   "array",   "as",     "avg",    "between", "by",
        "cast", "coalesce",  "count", "else",    "except", "exists", "from",    "having",
        "in",   "intersect", "join",  "lateral", "length", "lower",  "max",     "min",
        "not",  "now",       "on",    "or",      "over",   "row",    "select",  "sum",
        "then", "union",     "upper", "using",   "values", "when",   "where",   NULL};
    bool is_name = *token == '"' || skip_word(token) > token;

    return is_one_of(token, writes) ||
           (is_name && *next_token(token) == '(' && !is_one_of(token, harmless));
}

bool sql_may_commit(const char *sql, bool in_txn)
{
    static const char *const commits[] = {"commit", "end", NULL}, *const to[] = {"to", NULL};
    static const char *const begins[] = {"begin", "start", NULL};
    static const char *const undoes[] = {"rollback", "abort", NULL};
    static const char *const queries[] = {"select", "with", "table", "values", NULL};
    static const char *const local[] = {"set", "reset", "show", "deallocate", NULL};
    bool has_written = false;

    for (const char *p = skip_blanks_and_comments(sql); *p != '\0';) {
        const char *first = p;
        bool has_to = false, writes = !is_one_of(first, queries);

        for (; *p != '\0' && *p != ';'; p = next_token(p)) {
            has_to |= is_one_of(p, to);
            writes = writes || may_write(p);
        }
        if (is_one_of(first, commits))
            return true;
        if (is_one_of(first, begins) || is_one_of(first, undoes))
            in_txn = is_one_of(first, begins) || (in_txn && has_to);
        else if (!in_txn && p > first && !is_one_of(first, local))
            has_written |= writes;
        if (*p == ';')
            p = next_token(p);
    }
    return has_written;
}

enum mrd_status conn_in_doubt(struct mrd_conn *c)
{
    (void)snprintf(c->error.sqlstate, sizeof c->error.sqlstate, "08007");
    return c->error.status = MRD_UNKNOWN;
}

enum mrd_status conn_judge_loss(struct mrd_conn *c, enum mrd_status st, const char *sql)
{
    if (st != MRD_LOST || strcmp(c->error.sqlstate, "57P01") == 0)
        return st;
    return sql_may_commit(sql, c->was_in_txn) ? conn_in_doubt(c) : st;
}
