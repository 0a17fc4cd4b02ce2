/*
 * D13: decides whether a call whose answer was lost may have committed something.
 *
 * Inside a transaction, it takes a statement that ends the transaction. Outside one, every
 * statement counts, except a query that calls no function of a user's and has none of the names
 * through which the server says that a query can write (sql/session/hidden_writes.h). It
 * refuses one that would write through another name (sql/session/resend_protocol.h).
 */
#include <stdio.h>

#include "client_int.h"
#include "sql/session/resend_protocol.h"
#include "sql_words.h"

static const char *skip_quoted(const char *p, bool has_escapes)
{
    const char quote = *p++;

    for (; *p != '\0' && (*p != quote || p[1] == quote); p++)
        if (p[1] != '\0' && (*p == quote || (has_escapes && *p == '\\')))
            p++;
    return p + (*p != '\0');
}

/* A string goes on after a line break, and its later parts have escapes too. */
static const char *skip_escape_string(const char *p)
{
    for (;;) {
        size_t n_blanks;

        p = skip_quoted(p, true);
        n_blanks = strspn(p, " \t\n\r\f\v");
        if (p[n_blanks] != '\'' || strcspn(p, "\n\r") >= n_blanks)
            return p;
        p += n_blanks;
    }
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
        p = skip_escape_string(p + 1);
    else if (*p == '$')
        p = skip_dollar_quoted(p);
    else
        p = skip_word(p) > p ? skip_word(p) : p + 1;
    return skip_blanks_and_comments(p);
}

static bool is_listed(const char *name, const char *list)
{
    enum { NAME_BYTES = 63 };
    size_t len = 0;

    if (list == NULL || *list == '\0')
        return false;
    if (*list == '*' || strncasecmp(name, "u&\"", 3) == 0)
        return true;
    name += *name == '"';
    while (len < NAME_BYTES && (unsigned char)name[len] < 0x80 && is_word_char(name[len]))
        len++;
    for (const char *end; (end = strchr(list, ',')) != NULL; list = end + 1)
        if ((size_t)(end - list) == len && strncasecmp(list, name, len) == 0)
            return true;
    return false;
}

/* Returns whether this token of a query may make it write. */
static bool may_write(const char *token, const char *writers)
{
    static const char *const writes[] = {"insert", "update", "delete", "merge", "into", NULL};
    static const char *const harmless[] = {
        "all",  "and",       "any",   "array",   "as",     "avg",    "between", "by",
        "cast", "coalesce",  "count", "else",    "except", "exists", "from",    "having",
        "in",   "intersect", "join",  "lateral", "length", "lower",  "max",     "min",
        "not",  "now",       "on",    "or",      "over",   "row",    "select",  "sum",
        "then", "union",     "upper", "using",   "values", "when",   "where",   NULL};
    bool is_name = *token == '"' || skip_word(token) > token;

    return is_one_of(token, writes) || (is_name && is_listed(token, writers)) ||
           (is_name && *next_token(token) == '(' && !is_one_of(token, harmless));
}

/* If it may not, sets *out_has_query when that rests on the server's list of names. */
static bool may_commit(const struct mrd_conn *c, const char *sql, bool *out_has_query)
{
    static const char *const commits[] = {"commit", "end", NULL}, *const to[] = {"to", NULL};
    static const char *const begins[] = {"begin", "start", NULL};
    static const char *const undoes[] = {"rollback", "abort", NULL};
    static const char *const queries[] = {"select", "with", "table", "values", NULL};
    static const char *const local[] = {"set", "reset", "show", "deallocate", NULL};
    const char *writers = PQparameterStatus(c->pg, "meridian_hidden_writes");
    static const char *const lasting[] = {"rollback", "abort", "deallocate", NULL};
    bool has_written = false, in_txn = c->was_in_txn;
    bool is_repeatable = true; /* otherwise the server does not refuse the text */

    for (const char *p = skip_blanks_and_comments(sql); *p != '\0';) {
        const char *first = p;
        bool has_to = false, writes = !is_one_of(first, queries);

        for (; *p != '\0' && *p != ';'; p = next_token(p)) {
            has_to |= is_one_of(p, to);
            writes = writes || may_write(p, writers);
        }
        if (is_one_of(first, commits))
            return true;
        if (is_one_of(first, begins) || is_one_of(first, undoes)) {
            in_txn = is_one_of(first, begins) || (in_txn && has_to);
        } else if (!in_txn && p > first && !is_one_of(first, local)) {
            has_written |= writes || !is_repeatable;
            *out_has_query = true;
        }
        is_repeatable &= !is_one_of(first, lasting);
        if (*p == ';')
            p = next_token(p);
    }
    return has_written;
}

bool conn_may_commit(const struct mrd_conn *c, const char *sql)
{
    return may_commit(c, sql, &(bool){false});
}

enum mrd_status conn_guard_query(struct mrd_conn *c, const char *sql)
{
    bool has_query = false;
    enum mrd_status st;

    if (c->has_offered || c->was_in_txn || !c->session.reported || may_commit(c, sql, &has_query) ||
        !has_query)
        return MRD_OK;
    st = PQsendQuery(c->pg, RESEND_OFFER) == 1 ? rows_drain(c, NULL) : conn_failed(c, NULL);
    c->has_offered = st == MRD_OK;
    return st;
}

bool conn_must_resend(const struct mrd_conn *c)
{
    return strcmp(c->error.sqlstate, RESEND_SQLSTATE) == 0;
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
    return conn_may_commit(c, sql) ? conn_in_doubt(c) : st;
}
