/* What the clients of each kind do. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/clock.h"
#include "tests/chaos/workload.h"

enum {
    REGISTERS = 5,
    ACCOUNTS = 6,
    BALANCE = 1000,
    LISTS = 3,       /* that are appended to at a time */
    LIST_MAX = 25,   /* values of one, about; then it is another's turn */
    SET_MAX = 200,   /* the same of sets */
    ROWS = 6,        /* of skew, in pairs */
    MATCHES_MAX = 2, /* rows that a predicate may have before nobody adds one */
    GROUP = 4        /* keys of fork that are read together */
};

#define ROWS_TABLE(name) "CREATE TABLE " name " (k BIGINT PRIMARY KEY, v BIGINT NOT NULL)"
#define SET_TABLE(name)  "CREATE TABLE " name " (k BIGINT, v BIGINT, PRIMARY KEY (k, v))"
#define UPSERT           "INSERT INTO %s VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v"

/* -------- statements -------- */

static enum mrd_status query(struct client *c, struct mrd_rows **out, int64_t a, int64_t b,
                             size_t n, const char *fmt, ...) __attribute__((format(printf, 6, 7)));

static enum mrd_status query(struct client *c, struct mrd_rows **out, int64_t a, int64_t b,
                             size_t n, const char *fmt, ...)
{
    struct mrd_value values[] = {mrd_int64(a), mrd_int64(b)};
    char sql[256];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(sql, sizeof sql, fmt, ap); /* statements here are short */
    va_end(ap);
    return mrd_query_values(c->link.conn, sql, values, n, out);
}

/* Reads keys `lo` to `hi` at one moment, which may be `old_ms` ago; *sum (may be NULL) gets what they hold. */
static enum mrd_status read_rows(struct client *c, const char *table, int64_t lo, int64_t hi,
                                 int64_t old_ms, int64_t *sum)
{
    struct mrd_rows *rows = NULL;
    char as_of[64] = "";
    enum mrd_status st;
    bool more;

    if (old_ms > 0)
        (void)snprintf(as_of, sizeof as_of, "AS OF SYSTEM TIME '-%" PRId64 "ms'", old_ms);
    st = query(c, &rows, lo, hi, 2, "SELECT k, v FROM %s%s %s WHERE k >= $1 AND k <= $2 ORDER BY k",
               table, c->load->cascades ? "_copy" : "", as_of);
    if (st != MRD_OK)
        return st;
    more = mrd_next(rows) == MRD_OK;
    for (int64_t k = lo; k <= hi; k++) {
        if (!more || mrd_get_int64(rows, 0) != k) {
            say(c, " r:%" PRId64 "=", k);
            continue;
        }
        say(c, " r:%" PRId64 "=%" PRId64, k, mrd_get_int64(rows, 1));
        if (sum != NULL)
            *sum += mrd_get_int64(rows, 1);
        more = mrd_next(rows) == MRD_OK;
    }
    mrd_rows_close(rows);
    return MRD_OK;
}

static enum mrd_status write_row(struct client *c, const char *table, int64_t k, int64_t v)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    c->writes = true;
    say(c, " w:%" PRId64 "=%" PRId64, k, v);
    if (c->load->cascades)
        st = query(c, &rows, k, v, 2,
                   "WITH w AS (" UPSERT " RETURNING k, v) "
                   "INSERT INTO %s_copy SELECT * FROM w ON CONFLICT DO NOTHING",
                   table, table);
    else
        st = query(c, &rows, k, v, 2, UPSERT, table);
    mrd_rows_close(rows);
    return st;
}

static enum mrd_status read_set(struct client *c, const char *table, const char *name, int64_t k,
                                size_t *out_n)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = query(c, &rows, k, 0, 1, "SELECT v FROM %s WHERE k = $1", table);

    if (st != MRD_OK)
        return st;
    *out_n = mrd_count(rows);
    say(c, " l:%s%" PRId64 "=", name, k);
    for (bool first = true; mrd_next(rows) == MRD_OK; first = false)
        say(c, "%s%" PRId64, first ? "" : ",", mrd_get_int64(rows, 0));
    mrd_rows_close(rows);
    return MRD_OK;
}

static enum mrd_status add_to_set(struct client *c, const char *table, const char *name, int64_t k)
{
    int64_t v = fresh_value(c);
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    say(c, " a:%s%" PRId64 "=%" PRId64, name, k, v);
    st = query(c, &rows, k, v, 2, "INSERT INTO %s VALUES ($1, $2)", table);
    mrd_rows_close(rows);
    return st;
}

/* -------- registers: read, written, read and written; also as they were a while ago -------- */

static enum mrd_status use_register(struct client *c, const char *table, int64_t old_ms)
{
    int64_t k = (int64_t)rng_below(&c->rng, REGISTERS);
    double what = rng_unit(&c->rng);
    enum mrd_status st;

    if (what < 0.5) {
        if (old_ms > 0) /* the server counts microseconds */
            say(c, " old:%" PRId64, old_ms * NS_PER_MS + NS_PER_US);
        return read_rows(c, table, k, k, old_ms, NULL);
    }
    if (what < 0.7)
        return write_row(c, table, k, fresh_value(c));
    st = begin(c);
    if (st == MRD_OK)
        st = read_rows(c, table, k, k, 0, NULL);
    return st == MRD_OK ? write_row(c, table, k, fresh_value(c)) : st;
}

static enum mrd_status use_registers(struct client *c)
{
    return use_register(c, "wl_register", 0);
}

static enum mrd_status use_old_registers(struct client *c)
{
    int64_t there_ms = (mono_now() - c->load->begun_ns) / NS_PER_MS; /* no table, no read */

    return use_register(c, "wl_fresh",
                        rng_between(&c->rng, 1, there_ms < 2000 ? there_ms + 1 : 2000));
}

static enum mrd_status look_at_register(struct client *c, int64_t i)
{
    return i < REGISTERS ? read_rows(c, "wl_register", i, i, 0, NULL) : MRD_DONE;
}

static enum mrd_status look_at_old_register(struct client *c, int64_t i)
{
    return i < REGISTERS ? read_rows(c, "wl_fresh", i, i, 0, NULL) : MRD_DONE;
}

/* -------- counters: their values and timestamps rise -------- */

static enum mrd_status count_up(struct client *c)
{
    int64_t k = (int64_t)rng_below(&c->rng, REGISTERS), n = 0;
    enum mrd_status st;

    if (rng_chance(&c->rng, 0.5))
        return read_rows(c, "wl_monotonic", k, k, 0, NULL);
    st = begin(c);
    if (st == MRD_OK)
        st = read_rows(c, "wl_monotonic", k, k, 0, &n);
    return st == MRD_OK ? write_row(c, "wl_monotonic", k, n + 1) : st;
}

static enum mrd_status look_at_counter(struct client *c, int64_t i)
{
    return i < REGISTERS ? read_rows(c, "wl_monotonic", i, i, 0, NULL) : MRD_DONE;
}

/* -------- lists -------- */

static enum mrd_status read_list(struct client *c, int64_t k)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = query(c, &rows, k, 0, 1, "SELECT v FROM wl_append WHERE k = $1");

    if (st != MRD_OK)
        return st;
    say(c, " l:%" PRId64 "=%s", k, mrd_next(rows) == MRD_OK ? mrd_get_text(rows, 0) : "");
    mrd_rows_close(rows);
    return MRD_OK;
}

static enum mrd_status append(struct client *c, int64_t k)
{
    int64_t v = fresh_value(c);
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    say(c, " a:%" PRId64 "=%" PRId64, k, v);
    st = query(c, &rows, k, v, 2,
               "INSERT INTO wl_append VALUES ($1, CAST($2 AS BIGINT)::TEXT) ON CONFLICT (k) "
               "DO UPDATE SET v = wl_append.v || ',' || excluded.v");
    mrd_rows_close(rows);
    return st;
}

/* Up to four steps, each a read of a list or an append to one. */
static enum mrd_status use_lists(struct client *c)
{
    int64_t first = c->load->next_value / (LISTS * LIST_MAX) * LISTS;
    int64_t n = rng_between(&c->rng, 1, 4);
    enum mrd_status st = n > 1 ? begin(c) : MRD_OK;

    for (int64_t i = 0; i < n && st == MRD_OK; i++) {
        int64_t k = first + (int64_t)rng_below(&c->rng, LISTS);

        st = rng_chance(&c->rng, 0.5) ? append(c, k) : read_list(c, k);
    }
    return st;
}

static enum mrd_status look_at_list(struct client *c, int64_t i)
{
    return i / LISTS <= c->load->next_value / (LISTS * LIST_MAX) ? read_list(c, i) : MRD_DONE;
}

/* -------- a bank -------- */

static enum mrd_status open_accounts(struct client *c)
{
    enum mrd_status st = begin(c);

    for (int64_t k = 0; k < ACCOUNTS && st == MRD_OK; k++)
        st = write_row(c, "wl_bank", k, BALANCE);
    return st;
}

static enum mrd_status transfer(struct client *c)
{
    int64_t from = (int64_t)rng_below(&c->rng, ACCOUNTS), left = 0, right = 0;
    int64_t to = (from + rng_between(&c->rng, 1, ACCOUNTS - 1)) % ACCOUNTS;
    int64_t amount = rng_between(&c->rng, 1, 100);
    enum mrd_status st;

    if (rng_chance(&c->rng, 0.5))
        return read_rows(c, "wl_bank", 0, ACCOUNTS - 1, 0, NULL);
    st = begin(c);
    if (st == MRD_OK)
        st = read_rows(c, "wl_bank", from, from, 0, &left);
    if (st == MRD_OK)
        st = read_rows(c, "wl_bank", to, to, 0, &right);
    if (st == MRD_OK)
        st = write_row(c, "wl_bank", from, left - amount);
    return st == MRD_OK ? write_row(c, "wl_bank", to, right + amount) : st;
}

static enum mrd_status look_at_accounts(struct client *c, int64_t i)
{
    return i == 0 ? read_rows(c, "wl_bank", 0, ACCOUNTS - 1, 0, NULL) : MRD_DONE;
}

/* -------- sets -------- */

static enum mrd_status use_set(struct client *c)
{
    int64_t k = c->load->next_value / SET_MAX;
    size_t n;

    return rng_chance(&c->rng, 0.8) ? add_to_set(c, "wl_set", "", k)
                                    : read_set(c, "wl_set", "", k, &n);
}

static enum mrd_status look_at_set(struct client *c, int64_t i)
{
    size_t n;

    return i <= c->load->next_value / SET_MAX ? read_set(c, "wl_set", "", i, &n) : MRD_DONE;
}

/* -------- keys that are written once, and read together -------- */

static enum mrd_status use_group(struct client *c)
{
    int64_t next = c->load->next_key, group;

    if (rng_chance(&c->rng, 0.3))
        return write_row(c, "wl_fork", c->load->next_key++, fresh_value(c));
    group = next / GROUP * GROUP;
    return read_rows(c, "wl_fork", group, group + GROUP - 1, 0, NULL);
}

static enum mrd_status look_at_group(struct client *c, int64_t i)
{
    return i * GROUP < c->load->next_key
               ? read_rows(c, "wl_fork", i * GROUP, i * GROUP + GROUP - 1, 0, NULL)
               : MRD_DONE;
}

/* -------- write skew: each reads what the other is about to change -------- */

static enum mrd_status use_pair(struct client *c)
{
    int64_t pair = (int64_t)rng_below(&c->rng, ROWS / 2) * 2;
    enum mrd_status st = begin(c);

    if (st == MRD_OK)
        st = read_rows(c, "wl_skew", pair, pair + 1, 0, NULL);
    return st == MRD_OK
               ? write_row(c, "wl_skew", pair + (int64_t)rng_below(&c->rng, 2), fresh_value(c))
               : st;
}

/* A row only where there are not enough: who relies on that, and is not alone, is one too many. */
static enum mrd_status use_predicate(struct client *c)
{
    int64_t k = c->load->next_key;
    enum mrd_status st = begin(c);
    size_t n = 0;

    if (st == MRD_OK)
        st = read_set(c, "wl_match", "p", k, &n);
    if (st != MRD_OK)
        return st;
    if (n < MATCHES_MAX)
        return add_to_set(c, "wl_match", "p", k);
    (void)atomic_compare_exchange_strong(&c->load->next_key, &k,
                                         k + 1); /* or another has done it */
    return MRD_OK;
}

static enum mrd_status use_skew(struct client *c)
{
    return rng_chance(&c->rng, 0.5) ? use_pair(c) : use_predicate(c);
}

static enum mrd_status look_at_skew(struct client *c, int64_t i)
{
    size_t n;

    if (i == 0)
        return read_rows(c, "wl_skew", 0, ROWS - 1, 0, NULL);
    return i <= c->load->next_key + 1 ? read_set(c, "wl_match", "p", i - 1, &n) : MRD_DONE;
}

const struct kind kinds[] = {
    {.name = "register",
     .tables = {"DROP TABLE IF EXISTS wl_register", ROWS_TABLE("wl_register")},
     .copied = "wl_register",
     .operate = use_registers,
     .look = look_at_register},
    {.name = "fresh",
     .tables = {"DROP TABLE IF EXISTS wl_fresh", ROWS_TABLE("wl_fresh")},
     .operate = use_old_registers,
     .look = look_at_old_register},
    {.name = "append",
     .tables = {"DROP TABLE IF EXISTS wl_append",
                "CREATE TABLE wl_append (k BIGINT PRIMARY KEY, v TEXT NOT NULL)"},
     .operate = use_lists,
     .look = look_at_list},
    {.name = "bank",
     .tables = {"DROP TABLE IF EXISTS wl_bank", ROWS_TABLE("wl_bank")},
     .copied = "wl_bank",
     .open = open_accounts,
     .operate = transfer,
     .look = look_at_accounts},
    {.name = "set",
     .tables = {"DROP TABLE IF EXISTS wl_set", SET_TABLE("wl_set")},
     .operate = use_set,
     .look = look_at_set},
    {.name = "monotonic",
     .tables = {"DROP TABLE IF EXISTS wl_monotonic", ROWS_TABLE("wl_monotonic")},
     .operate = count_up,
     .look = look_at_counter,
     .timestamps = true},
    {.name = "fork",
     .tables = {"DROP TABLE IF EXISTS wl_fork", ROWS_TABLE("wl_fork")},
     .operate = use_group,
     .look = look_at_group},
    {.name = "skew",
     .tables = {"DROP TABLE IF EXISTS wl_skew", "DROP TABLE IF EXISTS wl_match",
                ROWS_TABLE("wl_skew"), SET_TABLE("wl_match")},
     .operate = use_skew,
     .look = look_at_skew},
    {0},
};
