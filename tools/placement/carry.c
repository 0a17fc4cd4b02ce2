#include "tools/placement/carry.h"

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "meridian.h"
#include "tools/placement/json.h"
#include "tools/placement/left.h"

enum {
    PATIENCE_S = 10, /* a step that takes longer says what it waits for */
    LOOK_MS = 100,   /* has somebody pressed Ctrl-C? */
    ANSWER_S = 60    /* without any node that answers */
};

enum state { STATE_WAITS, STATE_RUNS, STATE_DONE, STATE_FAILED };

struct carrier;
struct mover {
    struct carrier *c;
    pthread_t thread;
    struct mrd_conn *conn;
    struct mrd_cancel *cancel; /* guarded by the carrier's mu; NULL: nothing runs */
};

struct carrier {
    struct world *w;
    const struct steps *s;
    int64_t begun_mono;
    struct mover movers[CARRY_MOVES_MAX];

    pthread_mutex_t mu; /* guards what follows, and standard output */
    enum state *states; /* of each step */
    size_t first;       /* all before are done */
    size_t n_movers, n_done, n_failed;
    int64_t copied;
    int stops; /* how often somebody has asked for an end */
};

/* What is told */

static int64_t time_left(const struct carrier *c)
{
    const struct work done = {(int64_t)c->n_done, c->copied};
    const struct work rest = {(int64_t)(c->s->n - c->n_done), c->s->copied - c->copied};

    return left_time(mono_now() - c->begun_mono, &done, &rest);
}

static void tell_done(const struct carrier *c, const struct step *s)
{
    struct json j = {0};

    if (c->w->json) {
        json_open(&j, NULL, '{');
        json_number(&j, "done", (int64_t)c->n_done);
        json_number(&j, "of", (int64_t)c->s->n);
        json_number(&j, "copied", c->copied);
        json_number(&j, "to_copy", c->s->copied);
        json_number(&j, "ms_left", time_left(c) / NS_PER_MS);
        json_text(&j, "statement", s->statement);
        json_close(&j, '}');
    } else {
        (void)printf("%zu of %zu, ", c->n_done, c->s->n);
        if (c->s->copied > 0)
            (void)printf("%" PRId64 " of %" PRId64 " bytes, ", c->copied, c->s->copied);
        left_print(time_left(c));
        (void)printf(" left: %s\n", s->statement);
    }
    (void)fflush(stdout);
}

/* The server sends what a step waits for as the error's detail. */
static void tell_waiting(struct carrier *c, const struct step *s, const struct mrd_error *e)
{
    const char *why = e->detail[0] != '\0' ? e->detail : e->message;
    struct json j = {0};

    pthread_mutex_lock(&c->mu);
    if (c->w->json) {
        json_open(&j, NULL, '{');
        json_text(&j, "statement", s->statement);
        json_text(&j, "waits_for", why);
        json_close(&j, '}');
    } else {
        (void)printf("%s waits: %s\n", s->statement, why);
    }
    (void)fflush(stdout);
    pthread_mutex_unlock(&c->mu);
}

/* One step */

static bool is_stopped(struct carrier *c, int stops)
{
    bool is;

    pthread_mutex_lock(&c->mu);
    is = c->stops >= stops;
    pthread_mutex_unlock(&c->mu);
    return is;
}

static void set_cancel(struct mover *m, struct mrd_cancel *cancel)
{
    struct mrd_cancel *was;

    pthread_mutex_lock(&m->c->mu);
    was = m->cancel;
    m->cancel = cancel;
    pthread_mutex_unlock(&m->c->mu);
    mrd_cancel_free(was);
}

static enum mrd_status ask(struct mover *m, const struct step *s)
{
    char patience[64];
    enum mrd_status st;

    (void)snprintf(patience, sizeof patience, "SET statement_timeout = '%ds'", PATIENCE_S);
    st = mrd_run(m->conn, patience, NULL);
    if (st != MRD_OK)
        return st;
    set_cancel(m, mrd_cancel_new(m->conn));
    st = mrd_run(m->conn, s->statement, NULL);
    set_cancel(m, NULL);
    return st;
}

/* The group is not known: its neighbour has taken it in, or it is between two leaders. */
static bool is_gone(struct mover *m, const struct step *s, const struct mrd_error *e)
{
    const struct mrd_value tablet = mrd_int64((int64_t)s->tablet);
    struct mrd_rows *r;
    bool gone;

    if (strcmp(e->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0 ||
        mrd_query_values(m->conn, "SELECT 1 FROM meridian.tablets WHERE tablet_id = $1", &tablet, 1,
                         &r) != MRD_OK)
        return false;
    gone = mrd_next(r) == MRD_DONE;
    mrd_rows_close(r);
    return gone;
}

/* Who is asked again may know more, or be another node. heard: when a step was last known to be under way. */
static bool is_passing(enum mrd_status st, const struct mrd_error *e, int64_t heard)
{
    bool refused = (st == MRD_ERROR && strcmp(e->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0) ||
                   st == MRD_MISUSE;

    return !refused && mono_now() - heard < ANSWER_S * (int64_t)NS_PER_S;
}

/* A step that was begun goes on when it is asked for again, at any node. */
static bool take_step(struct mover *m, const struct step *s)
{
    int64_t heard = mono_now();

    for (;;) {
        enum mrd_status st = ask(m, s);
        const struct mrd_error e = *mrd_error(m->conn);
        bool late = strcmp(e.sqlstate, SQLSTATE_QUERY_CANCELED) == 0;

        if (st == MRD_OK || is_gone(m, s, &e))
            return true;
        if (late) {
            heard = mono_now();
            tell_waiting(m->c, s, &e);
        }
        if (is_stopped(m->c, 2))
            return false;
        if (!late && !is_passing(st, &e, heard)) {
            (void)fprintf(stderr, "meridian placement: %s: %s\n", s->statement, e.message);
            return false;
        }
        if (!late)
            mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
    }
}

/* All of them */

/* The first one that waits, and for none of its tablet. c->s->n: there is none now. */
static size_t next_step(const struct carrier *c)
{
    const struct step *all = c->s->at;

    for (size_t i = c->first; i < c->s->n; i++) {
        bool free = c->states[i] == STATE_WAITS;

        for (size_t k = c->first; k < i && free; k++)
            free = c->states[k] == STATE_DONE || all[k].tablet != all[i].tablet;
        if (free)
            return i;
    }
    return c->s->n;
}

static void end_step(struct carrier *c, size_t i, bool done)
{
    c->states[i] = done ? STATE_DONE : STATE_FAILED;
    if (!done) {
        c->n_failed++;
        return;
    }
    c->n_done++;
    c->copied += c->s->at[i].copied;
    while (c->first < c->s->n && c->states[c->first] == STATE_DONE)
        c->first++;
    tell_done(c, &c->s->at[i]);
}

/* Takes steps until none is left for it, or somebody wants an end. */
static void *run(void *arg)
{
    struct mover *m = arg;
    struct carrier *c = m->c;

    pthread_mutex_lock(&c->mu);
    while (c->stops == 0 && c->n_failed == 0 && c->first < c->s->n) {
        size_t i = next_step(c);
        bool done;

        if (i == c->s->n) { /* until others have done what it builds on */
            pthread_mutex_unlock(&c->mu);
            mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
            pthread_mutex_lock(&c->mu);
            continue;
        }
        c->states[i] = STATE_RUNS;
        pthread_mutex_unlock(&c->mu);
        done = take_step(m, &c->s->at[i]);
        pthread_mutex_lock(&c->mu);
        end_step(c, i, done);
    }
    c->n_movers--;
    pthread_mutex_unlock(&c->mu);
    return NULL;
}

static void on_stop(struct carrier *c)
{
    pthread_mutex_lock(&c->mu);
    if (++c->stops == 1)
        (void)fprintf(
            stderr,
            "Stopping after the steps in progress. Press Ctrl-C again to stop immediately.\n");
    for (size_t i = 0; i < CARRY_MOVES_MAX && c->stops > 1; i++)
        if (c->movers[i].cancel != NULL)
            mrd_cancel_now(c->movers[i].cancel);
    pthread_mutex_unlock(&c->mu);
}

static bool is_over(struct carrier *c)
{
    bool over;

    pthread_mutex_lock(&c->mu);
    over = c->n_movers == 0;
    pthread_mutex_unlock(&c->mu);
    return over;
}

/* Signals that end it come to this thread alone. */
static void watch(struct carrier *c, const sigset_t *ends)
{
    const struct timespec pause = {.tv_nsec = LOOK_MS * NS_PER_MS};

    while (!is_over(c))
        if (sigtimedwait(ends, NULL, &pause) > 0)
            on_stop(c);
}

static enum placement_exit connect_all(struct carrier *c, const char *where)
{
    struct mrd_error error;

    for (size_t i = 0; i < c->n_movers; i++) {
        c->movers[i].c = c;
        if (mrd_connect(where, &c->movers[i].conn, &error) != MRD_OK)
            return world_no_answer(error.message);
    }
    return PLACEMENT_OK;
}

static void run_all(struct carrier *c)
{
    size_t n = c->n_movers, n_started = 0;
    sigset_t ends, was;

    (void)sigemptyset(&ends);
    (void)sigaddset(&ends, SIGINT);
    (void)sigaddset(&ends, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &ends, &was);
    while (n_started < n &&
           pthread_create(&c->movers[n_started].thread, NULL, run, &c->movers[n_started]) == 0)
        n_started++;
    pthread_mutex_lock(&c->mu);
    c->n_movers -= n - n_started; /* fewer do it as well */
    pthread_mutex_unlock(&c->mu);
    watch(c, &ends);
    for (size_t i = 0; i < n_started; i++)
        (void)pthread_join(c->movers[i].thread, NULL);
    (void)pthread_sigmask(SIG_SETMASK, &was, NULL);
}

enum placement_exit carry_out(struct world *w, const struct steps *s)
{
    struct carrier c = {.w = w, .s = s, .begun_mono = mono_now()};
    struct buf where = {0};
    enum placement_exit rc;

    pthread_mutex_init(&c.mu, NULL);
    c.states = arena_zalloc(&w->mem, s->n * sizeof *c.states);
    c.n_movers = s->n < w->moves ? s->n : w->moves;
    where_put(&w->where, &where);
    rc = connect_all(&c, (const char *)where.ptr);
    if (rc == PLACEMENT_OK) {
        run_all(&c);
        rc = c.n_done == s->n ? PLACEMENT_OK : PLACEMENT_UNDONE;
    }
    for (size_t i = 0; i < CARRY_MOVES_MAX; i++)
        mrd_close(c.movers[i].conn);
    buf_fini(&where);
    pthread_mutex_destroy(&c.mu);
    return rc;
}
