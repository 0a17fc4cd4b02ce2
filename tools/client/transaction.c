#include "client_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    PAUSE_MIN_US = 500,
    PAUSE_MAX_US = 200000,
    TIMEOUT_MS = 30000,
    ID_FRESH_S =
        5 /* an older id is asked for again before the commit: outcomes are kept for a while only */
};

struct attempt {
    struct mrd_conn *c;
    const struct mrd_txn_options *options;
    char id[64];         /* the server's name of the transaction; "" a read-only one */
    char home[48];       /* names the tablet that has its outcome; "" if the server has not */
    int64_t id_ns;       /* monotonic, when it was told */
    int64_t age_ns;      /* start of the first attempt, as its id says; 0 not yet known */
    bool aged;           /* the session was told to keep an age */
    int64_t deadline_ns; /* monotonic */
    int64_t pause_us;
};

/* xorshift64: which client waits how long does not matter, only that not all wait alike. */
static uint64_t chance(struct mrd_conn *c)
{
    c->chance = c->chance == 0 ? 1 : c->chance;
    c->chance ^= c->chance << 13;
    c->chance ^= c->chance >> 7;
    c->chance ^= c->chance << 17;
    return c->chance;
}

static void wait_a_little(struct attempt *a)
{
    int64_t us = a->pause_us / 2 + (int64_t)(chance(a->c) % (uint64_t)(a->pause_us / 2 + 1));
    struct timespec ts = {.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * 1000};

    (void)nanosleep(&ts, NULL); /* cut short by a signal: then the next attempt comes sooner */
    a->pause_us = a->pause_us * 2 > PAUSE_MAX_US ? PAUSE_MAX_US : a->pause_us * 2;
}

/* Runs the text, and takes the one value that its SHOW gives. */
static enum mrd_status show(struct mrd_conn *c, const char *sql, char *out, size_t size)
{
    struct mrd_rows *r = NULL;
    enum mrd_status st = mrd_query(c, sql, &r);

    if (st != MRD_OK)
        return st;
    out[0] = '\0';
    while (st == MRD_OK) {
        if (mrd_next(r) == MRD_OK)
            (void)snprintf(out, size, "%s", mrd_get_text(r, 0)); /* ids and numbers are shorter */
        st = mrd_next_result(r);
    }
    mrd_rows_close(r);
    return st == MRD_DONE ? MRD_OK : st;
}

static void begin_text(struct attempt *a, char *sql, size_t size)
{
    const struct mrd_txn_options *o = a->options;

    a->aged = !o->read_only && a->age_ns != 0;
    if (a->aged)
        (void)snprintf(sql, size, "SET transaction_age = %" PRId64 "; BEGIN; SHOW transaction_id",
                       a->age_ns);
    else if (!o->read_only)
        (void)snprintf(sql, size, "BEGIN; SHOW transaction_id");
    else if (o->as_of_ns != 0)
        (void)snprintf(sql, size, "BEGIN READ ONLY AS OF SYSTEM TIME %" PRId64, o->as_of_ns);
    else if (o->staleness_us != 0)
        (void)snprintf(sql, size, "BEGIN READ ONLY AS OF SYSTEM TIME '-%" PRId64 "us'",
                       o->staleness_us);
    else if (a->c->after_ns != 0)
        (void)snprintf(sql, size,
                       "BEGIN READ ONLY AS OF SYSTEM TIME with_min_timestamp(%" PRId64 ")",
                       a->c->after_ns);
    else
        (void)snprintf(sql, size, "BEGIN READ ONLY");
}

/* The next transaction of the session is a young one again. */
static void forget_age(struct attempt *a)
{
    struct mrd_error why = a->c->error;

    if (a->aged && mrd_connected(a->c) && mrd_txn_state(a->c) == MRD_IDLE)
        (void)mrd_run(a->c, "SET transaction_age = 0",
                      NULL); /* if it fails it goes with the session */
    a->c->error = why;
}

static void roll_back(struct mrd_conn *c)
{
    struct mrd_error why = c->error;

    if (mrd_connected(c) && mrd_txn_state(c) != MRD_IDLE)
        (void)mrd_run(c, "ROLLBACK",
                      NULL); /* if it fails the connection is gone, and with it all */
    c->error = why;
}

static enum mrd_status learn_id(struct attempt *a, const char *sql)
{
    enum mrd_status st = show(a->c, sql, a->id, sizeof a->id);

    a->id_ns = monotonic_ns();
    if (st == MRD_OK && a->age_ns == 0)
        a->age_ns = strtoll(a->id, NULL, 10); /* it begins with the start */
    return st;
}

/* The server ignores a token that is left over from an earlier transaction. */
static void learn_home(struct attempt *a)
{
    const char *home = PQparameterStatus(a->c->pg, "meridian_transaction_home");

    (void)snprintf(a->home, sizeof a->home, "%s", home != NULL ? home : "");
}

/* One of: committed, surely not and never to be, not known yet. Any node can say. */
static enum mrd_status ask_outcome(struct attempt *a)
{
    struct mrd_conn *c = a->c;
    char sql[160], ts[32];
    enum mrd_status st = mrd_connected(c) ? MRD_OK : conn_redial(c);

    (void)snprintf(sql, sizeof sql, "SHOW transaction_outcome \"%s%s%s\"", a->id,
                   a->home[0] != '\0' ? "/" : "", a->home);
    if (st == MRD_OK)
        st = show(c, sql, ts, sizeof ts);
    if (st != MRD_OK)
        return st == MRD_ERROR ? MRD_ERROR : MRD_UNKNOWN;
    c->settled_ns = strtoll(ts, NULL, 10);
    c->settled_in = c->generation;
    return c->settled_ns != 0 ? MRD_OK : MRD_RETRY;
}

/* The answer to COMMIT was lost. */
static enum mrd_status settle(struct attempt *a)
{
    struct mrd_error why = a->c->error;
    enum mrd_status st = MRD_UNKNOWN;

    if (a->options->read_only)
        return MRD_OK; /* all that it read was good when it was read */
    a->c->settling = true;
    while (a->id[0] != '\0' && (st = ask_outcome(a)) == MRD_UNKNOWN &&
           monotonic_ns() < a->deadline_ns)
        wait_a_little(a);
    a->c->settling = false;
    a->c->error = why;
    return a->c->error.status = st == MRD_ERROR ? MRD_UNKNOWN : st;
}

static enum mrd_status commit(struct attempt *a, bool is_own)
{
    bool changes_session = session_state_is_pending(a->c);
    enum mrd_status st = MRD_OK;
    uint64_t generation;

    /* After a rollback, the work may have begun another transaction, which has another id. */
    if (!a->options->read_only &&
        (a->c->has_rolled_back || monotonic_ns() - a->id_ns > ID_FRESH_S * (int64_t)1000000000))
        st = learn_id(a, "SHOW transaction_id");
    if (st != MRD_OK)
        return st;
    learn_home(a);
    st = mrd_run(a->c, "COMMIT", NULL);
    if (st != MRD_LOST && st != MRD_UNKNOWN)
        return st;
    if (!is_own) /* the outcome of another transaction would be asked for */
        return conn_in_doubt(a->c);
    generation = mrd_connected(a->c) ? a->c->generation : 0;
    st = settle(a);
    if (changes_session && st != MRD_RETRY && generation != a->c->generation)
        session_state_lose_pending(a->c);
    return st;
}

static enum mrd_status once(struct attempt *a, mrd_work work, void *arg)
{
    struct mrd_conn *c = a->c;
    char sql[160];
    bool is_partial; /* the work has committed something itself, so it must not run again */
    enum mrd_status st;

    begin_text(a, sql, sizeof sql);
    st = a->options->read_only ? mrd_run(c, sql, NULL) : learn_id(a, sql);
    c->has_left_txn = c->has_rolled_back = false;
    if (st == MRD_OK)
        st = work(c, arg);
    if (c->open != NULL)
        mrd_rows_close(c->open);
    is_partial = c->has_left_txn && !a->options->read_only;
    if (st == MRD_OK && mrd_txn_state(c) == MRD_FAILED_TRANSACTION)
        st = c->error.status != MRD_OK ? c->error.status : MRD_ERROR; /* work overlooked an error */
    if (st == MRD_OK && !a->options->read_only && !is_partial && mrd_connected(c) &&
        mrd_txn_state(c) == MRD_IDLE)
        st = conn_misuse(c, "the work has rolled its transaction back, so nothing was committed");
    if (st == MRD_OK)
        st = commit(a, !is_partial);
    if (st != MRD_OK)
        roll_back(c);
    return is_partial && (st == MRD_RETRY || st == MRD_LOST) ? conn_in_doubt(c) : st;
}

enum mrd_status mrd_transaction(struct mrd_conn *c, const struct mrd_txn_options *options,
                                mrd_work work, void *arg)
{
    static const struct mrd_txn_options plain = {0};
    struct attempt a = {.c = c, .options = options != NULL ? options : &plain};
    int64_t timeout_ms = a.options->timeout_ms > 0 ? a.options->timeout_ms : TIMEOUT_MS;
    enum mrd_status st;

    if (mrd_txn_state(c) != MRD_IDLE)
        return conn_misuse(c, "a transaction is already open");
    a.deadline_ns = monotonic_ns() + timeout_ms * 1000000;
    a.pause_us = PAUSE_MIN_US;
    for (;;) {
        st = once(&a, work, arg);
        if ((st != MRD_RETRY && st != MRD_LOST) || monotonic_ns() > a.deadline_ns)
            break;
        if (c->session.lost[0] != '\0') {
            st = session_state_refuse(c);
            break;
        }
        wait_a_little(&a);
        if (st == MRD_LOST)
            (void)conn_redial(c); /* if no node answers, the next attempt says MRD_LOST again */
    }
    forget_age(&a);
    return st;
}

/* *out_is_lost: an earlier session of this connection may have made the last commit. */
static enum mrd_status last_commit(struct mrd_conn *c, int64_t *out_ns, bool *out_is_lost)
{
    char text[32];
    enum mrd_status st = show(c, "SHOW commit_timestamp", text, sizeof text);

    if (st != MRD_OK)
        return st;
    *out_ns = strtoll(text, NULL, 10);
    if (*out_ns < c->settled_ns && c->settled_in == c->generation)
        *out_ns = c->settled_ns; /* another session made that commit */
    *out_is_lost = *out_ns == 0 && c->generation > 1;
    return MRD_OK;
}

enum mrd_status mrd_commit_timestamp(struct mrd_conn *c, int64_t *out_ns)
{
    bool is_lost = false;
    enum mrd_status st = last_commit(c, out_ns, &is_lost);

    if (!is_lost)
        return st;
    c->error = (struct mrd_error){
        .status = MRD_ERROR,
        .sqlstate = "55000",
        .severity = "ERROR",
        .message = "the timestamp of the last commit was lost with the connection",
        .hint = "mrd_commit_token() still gives a token that covers that commit."};
    return MRD_ERROR;
}

/* Returns a timestamp after all commits that have been acknowledged. */
static enum mrd_status present(struct mrd_conn *c, int64_t *out_ns)
{
    char us[32];
    enum mrd_status st =
        show(c, "SELECT (extract(epoch FROM pg_catalog.now()) * 1000000)::bigint", us, sizeof us);

    if (st == MRD_OK)
        *out_ns = (strtoll(us, NULL, 10) + 1) * 1000;
    return st;
}

static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyz";

enum mrd_status mrd_commit_token(struct mrd_conn *c, char out[MRD_TOKEN_SIZE])
{
    char back[MRD_TOKEN_SIZE];
    int64_t ts = 0;
    size_t n = 0;
    bool is_lost = false;
    enum mrd_status st = last_commit(c, &ts, &is_lost);

    if (is_lost)
        st = present(c, &ts);
    if (st != MRD_OK)
        return st;
    for (; ts > 0; ts /= 36) /* 13 digits at most */
        back[n++] = digits[ts % 36];
    for (size_t i = 0; i < n; i++)
        out[i] = back[n - 1 - i];
    out[n] = '\0';
    return MRD_OK;
}

enum mrd_status mrd_read_after(struct mrd_conn *c, const char *token)
{
    int64_t ts = 0;
    const char *digit = "";

    if (token == NULL) {
        c->after_ns = 0;
        return MRD_OK;
    }
    for (size_t i = 0; token[i] != '\0' && digit != NULL; i++) {
        digit = strchr(digits, token[i]);
        if (digit != NULL && ts > (INT64_MAX - (digit - digits)) / 36)
            digit = NULL;
        if (digit != NULL)
            ts = ts * 36 + (digit - digits);
    }
    if (digit == NULL)
        return conn_misuse(c, "invalid commit token");
    if (ts > c->after_ns)
        c->after_ns = ts;
    return MRD_OK;
}
