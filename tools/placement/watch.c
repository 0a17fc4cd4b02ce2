#include "tools/placement/watch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "meridian.h"
#include "tools/placement/json.h"
#include "tools/placement/left.h"

enum {
    JOBS_MAX = 64, /* that are told of: others when these have ended */
    LOOK_MS = 500,
    QUIET_S = 10, /* then a line comes though nothing is new but the time left */
    ANSWER_S = 60 /* without any node that answers */
};

/* A job as it is, and how it was when it was first seen. */
struct watched {
    int64_t id; /* 0: none */
    struct work done, rest, before;
    int64_t first_mono, told_mono;
    int64_t age_ns; /* since it was made */
    bool planned, there;
    struct buf told; /* the last line, without the time left */
};

struct watcher {
    struct world *w;
    struct watched jobs[JOBS_MAX];
    struct buf told; /* what was last said to be left, while there was no job */
};

static void forget(struct watched *j)
{
    buf_fini(&j->told);
    *j = (struct watched){.id = 0};
}

static struct watched *find(struct watcher *w, int64_t id)
{
    for (size_t i = 0; i < JOBS_MAX; i++)
        if (w->jobs[i].id == id)
            return &w->jobs[i];
    return NULL;
}

/* By what was done since the first look; before there is anything, since the job was made. -1: not known. */
static int64_t time_left(const struct watched *j)
{
    const struct work since = {j->done.steps - j->before.steps, j->done.bytes - j->before.bytes};

    if (!j->planned)
        return -1;
    if (j->rest.steps == 0)
        return 0;
    return since.steps > 0 ? left_time(mono_now() - j->first_mono, &since, &j->rest)
                           : left_time(j->age_ns, &j->done, &j->rest);
}

/* What is told */

enum column { ID, KIND, WHAT, STATE, DONE, WAITS_FOR, STEPS_LEFT, COPIED, TO_COPY, AGE_US, ENDED };

static const char jobs[] =
    "SELECT job_id, kind, what, state, done, waits_for, steps_left, bytes_copied, bytes_to_copy, "
    "(extract(epoch FROM now() - created) * 1000000)::int8, ended IS NOT NULL "
    "FROM meridian.jobs WHERE kind IN ('placement', 'node drain') ORDER BY job_id";

static void tell_json(const struct watched *j, struct mrd_rows *r)
{
    int64_t left = time_left(j);
    struct json out = {0};

    json_open(&out, NULL, '{');
    json_number(&out, "job", j->id);
    json_text(&out, "kind", mrd_get_text(r, KIND));
    json_text(&out, "what", mrd_get_text(r, WHAT));
    json_text(&out, "state", mrd_get_text(r, STATE));
    json_number(&out, "done", j->done.steps);
    json_number(&out, "left", j->rest.steps);
    json_number(&out, "copied", j->done.bytes);
    json_number(&out, "to_copy", j->rest.bytes);
    if (left < 0)
        json_text(&out, "ms_left", NULL);
    else
        json_number(&out, "ms_left", left / NS_PER_MS);
    json_text(&out, "waits_for", mrd_is_null(r, WAITS_FOR) ? NULL : mrd_get_text(r, WAITS_FOR));
    json_close(&out, '}');
}

/* "node drain, node 3: 4 of 12 steps, 300 of 900 bytes" */
static void describe(const struct watched *j, struct mrd_rows *r, struct buf *out)
{
    const char *state = mrd_get_text(r, STATE);

    buf_printf(out, "%s, %s: ", mrd_get_text(r, KIND), mrd_get_text(r, WHAT));
    if (strcmp(state, "running") != 0)
        buf_printf(out, "%s, ", state);
    if (j->planned)
        buf_printf(out, "%" PRId64 " of %" PRId64 " steps", j->done.steps,
                   j->done.steps + j->rest.steps);
    else
        buf_printf(out, "no plan yet");
    if (j->done.bytes + j->rest.bytes > 0)
        buf_printf(out, ", %" PRId64 " of %" PRId64 " bytes", j->done.bytes,
                   j->done.bytes + j->rest.bytes);
    buf_put_u8(out, 0);
}

static void tell(const struct watched *j, struct mrd_rows *r)
{
    int64_t left = time_left(j);
    struct buf text = {0};

    describe(j, r, &text);
    (void)fputs((const char *)text.ptr, stdout);
    if (left > 0) {
        (void)fputs(", ", stdout);
        left_print(left);
        (void)fputs(" left", stdout);
    }
    if (!mrd_is_null(r, WAITS_FOR))
        (void)printf("; %s", mrd_get_text(r, WAITS_FOR));
    (void)putchar('\n');
    buf_fini(&text);
}

/* Looking */

/* Or a line is due. */
static bool is_news(struct watched *j, struct mrd_rows *r)
{
    struct buf text = {0};
    int64_t now = mono_now();
    bool news;

    describe(j, r, &text);
    buf_printf(&text, "%s", mrd_get_text(r, WAITS_FOR));
    news = !bytes_eq(buf_bytes(&text), buf_bytes(&j->told)) ||
           now - j->told_mono >= QUIET_S * (int64_t)NS_PER_S;
    if (news)
        j->told_mono = now;
    buf_fini(&j->told);
    j->told = text;
    return news;
}

static void take_row(struct watcher *w, struct mrd_rows *r)
{
    struct watched *j = find(w, mrd_get_int64(r, ID));
    bool is_new = j == NULL;

    if (is_new && (mrd_get_bool(r, ENDED) || (j = find(w, 0)) == NULL))
        return;
    j->id = mrd_get_int64(r, ID);
    j->there = !mrd_get_bool(r, ENDED);
    j->done = (struct work){mrd_get_int64(r, DONE), mrd_get_int64(r, COPIED)};
    j->rest = (struct work){mrd_get_int64(r, STEPS_LEFT), mrd_get_int64(r, TO_COPY)};
    j->planned = !mrd_is_null(r, STEPS_LEFT);
    j->age_ns = mrd_get_int64(r, AGE_US) * NS_PER_US;
    if (is_new) {
        j->before = j->done;
        j->first_mono = mono_now();
    }
    if (!is_news(j, r))
        return;
    if (w->w->json)
        tell_json(j, r);
    else
        tell(j, r);
}

/* *out_still: no job is under way. */
static enum mrd_status look(struct watcher *w, bool *out_still)
{
    struct mrd_rows *r;
    enum mrd_status st = mrd_query(w->w->conn, jobs, &r);

    *out_still = st == MRD_OK;
    if (st != MRD_OK)
        return st;
    for (size_t i = 0; i < JOBS_MAX; i++)
        w->jobs[i].there = false;
    while (mrd_next(r) == MRD_OK)
        take_row(w, r);
    mrd_rows_close(r);
    (void)fflush(stdout);
    for (size_t i = 0; i < JOBS_MAX; i++) {
        *out_still &= !w->jobs[i].there;
        if (!w->jobs[i].there)
            forget(&w->jobs[i]);
    }
    return MRD_OK;
}

static void tell_no_job(struct watcher *w, const char *left)
{
    struct json out = {0};

    if (bytes_eq(buf_bytes(&w->told), bytes_str(left)))
        return;
    buf_assign(&w->told, bytes_str(left));
    if (w->w->json) {
        json_open(&out, NULL, '{');
        json_text(&out, "job", NULL);
        json_text(&out, "waits_for", left);
        json_close(&out, '}');
    } else {
        (void)printf("no job yet; %s\n", left);
    }
    (void)fflush(stdout);
}

/* That there is no job proves nothing: the driver may not have looked yet. So the node is asked to look. */
static enum mrd_status confirm(struct watcher *w, bool *out_done)
{
    struct mrd_rows *r;
    enum mrd_status st = mrd_query(w->w->conn, "SHOW CLUSTER placement", &r);

    if (st != MRD_OK)
        return st;
    if (mrd_next(r) == MRD_OK) {
        *out_done = strcmp(mrd_get_text(r, 0), "done") == 0;
        if (!*out_done)
            tell_no_job(w, mrd_get_text(r, 1));
    }
    mrd_rows_close(r);
    return MRD_OK;
}

static enum placement_exit watch(struct watcher *w)
{
    int64_t heard = mono_now(), moved = heard;

    for (;;) {
        bool still, done = false;
        enum mrd_status st = look(w, &still);
        int64_t now = mono_now();

        if (!still)
            moved = now;
        else if (now - moved >= WATCH_STILL_S * (int64_t)NS_PER_S)
            st = confirm(w, &done);
        if (done)
            return PLACEMENT_OK;
        if (st == MRD_OK)
            heard = now;
        else if (st == MRD_ERROR || now - heard > ANSWER_S * (int64_t)NS_PER_S)
            return world_no_answer(mrd_error(w->w->conn)->message);
        mono_sleep_until(now + LOOK_MS * (int64_t)NS_PER_MS);
    }
}

enum placement_exit placement_watch(struct world *w)
{
    struct watcher *all = arena_zalloc(&w->mem, sizeof *all);
    enum placement_exit rc;

    all->w = w;
    rc = watch(all);
    for (size_t i = 0; i < JOBS_MAX; i++)
        forget(&all->jobs[i]);
    buf_fini(&all->told);
    if (rc == PLACEMENT_OK && !w->json)
        (void)puts("Nothing is left to move.");
    return rc;
}
