#include "tools/placement/plan.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "tools/placement/carry.h"
#include "tools/placement/json.h"
#include "tools/placement/left.h"
#include "tools/placement/saved.h"
#include "tools/placement/steps.h"

/* What would be done */

static int64_t time_needed(const struct steps *s)
{
    return left_guess(&(struct work){(int64_t)s->n, s->copied});
}

static void print_summary(const struct world *w, const struct steps *s)
{
    (void)printf("-- %zu step%s, %" PRId64 " bytes to copy.", s->n, s->n == 1 ? "" : "s",
                 s->copied);
    if (s->n == 0) {
        (void)putchar('\n');
        return;
    }
    (void)printf(" About ");
    left_print(time_needed(s));
    (void)printf(", one at a time and at the default --snapshot-rate.\n");
    if (s->n_risks == 0)
        (void)printf("-- No step reduces the fault tolerance of a tablet.");
    else
        (void)printf("-- After %zu of them a tablet tolerates fewer failures than now, as the "
                     "policy specifies.",
                     s->n_risks);
    (void)printf(" To apply them:\n"
                 "-- meridian placement apply %s --plan %s\n",
                 w->file_path, s->hash);
}

static void print(const struct world *w, const struct steps *s)
{
    print_summary(w, s);
    for (size_t i = 0; i < s->n; i++) {
        (void)printf("%s; -- %s", s->at[i].statement, s->at[i].reason);
        if (s->at[i].copied > 0)
            (void)printf(", %" PRId64 " bytes", s->at[i].copied);
        if (s->at[i].risk != NULL)
            (void)printf("; then it %s", s->at[i].risk);
        if (s->at[i].new_witness)
            (void)printf("; a witness: the node must never have held rows of this tablet");
        (void)putchar('\n');
    }
    if (s->n_residents > 0)
        (void)printf(
            "-- Not moved, because the policy would violate their residency: %zu tablet%s.\n",
            s->n_residents, s->n_residents == 1 ? "" : "s");
    if (s->n_stuck > 0)
        (void)printf("-- No eligible nodes are available for %zu tablet%s. (A node that has held "
                     "rows of a tablet cannot be its witness.)\n",
                     s->n_stuck, s->n_stuck == 1 ? "" : "s");
}

static void json(const struct steps *s)
{
    struct json j = {0};

    json_open(&j, NULL, '{');
    json_text(&j, "plan", s->hash);
    json_number(&j, "bytes", s->copied);
    json_number(&j, "ms", time_needed(s) / NS_PER_MS);
    json_number(&j, "steps_with_lower_safety", (int64_t)s->n_risks);
    json_number(&j, "tablets_without_room", (int64_t)s->n_stuck);
    json_number(&j, "tablets_kept_by_residency", (int64_t)s->n_residents);
    json_open(&j, "steps", '[');
    for (size_t i = 0; i < s->n; i++) {
        json_open(&j, NULL, '{');
        json_number(&j, "tablet", (int64_t)s->at[i].tablet);
        json_text(&j, "reason", s->at[i].reason);
        json_number(&j, "bytes", s->at[i].copied);
        json_text(&j, "statement", s->at[i].statement);
        if (s->at[i].risk != NULL)
            json_text(&j, "lower_safety", s->at[i].risk);
        json_close(&j, '}');
    }
    json_close(&j, ']');
    json_close(&j, '}');
}

enum placement_exit placement_plan(struct world *w)
{
    struct steps s;
    enum placement_exit rc = steps_find(w, &s);

    if (rc != PLACEMENT_OK)
        return rc;
    if (w->json)
        json(&s);
    else
        print(w, &s);
    return PLACEMENT_OK;
}

/* Doing it */

/* The way back, in a file, before anything moves. */
static enum placement_exit save(const struct world *w, const struct steps *s, char *path,
                                size_t size)
{
    FILE *f;
    bool good;

    (void)snprintf(path, size, "placement-%s.before", s->hash);
    f = fopen(path, "w");
    good = f != NULL && fwrite(s->before.ptr, 1, s->before.len, f) == s->before.len;
    if (f != NULL && fclose(f) != 0)
        good = false;
    if (!good)
        (void)fprintf(stderr, "meridian placement: cannot write \"%s\": %s\n", path,
                      strerror(errno));
    else if (!w->json)
        (void)printf("To undo: meridian placement rollback %s\n", path);
    return good ? PLACEMENT_OK : PLACEMENT_BAD_FILE;
}

enum placement_exit placement_apply(struct world *w)
{
    char path[64];
    struct steps s;
    enum placement_exit rc = steps_find(w, &s);

    if (rc != PLACEMENT_OK)
        return rc;
    if (strcmp(s.hash, w->hash) != 0) {
        (void)fprintf(stderr,
                      "meridian placement: the plan has changed and is now %s: nodes, tablets, "
                      "their sizes or the policy have changed. Nothing was done.\n"
                      "meridian placement plan %s\n",
                      s.hash, w->file_path);
        return PLACEMENT_CHANGED;
    }
    if (s.n == 0)
        return PLACEMENT_OK;
    rc = save(w, &s, path, sizeof path);
    if (rc == PLACEMENT_OK)
        rc = carry_out(w, &s);
    if (rc == PLACEMENT_UNDONE)
        (void)fprintf(stderr, "Steps remain. To plan them, run: meridian placement plan %s\n",
                      w->file_path);
    return rc;
}

enum placement_exit placement_rollback(struct world *w)
{
    struct steps s;
    enum placement_exit rc = saved_steps(w, &s);

    if (rc == PLACEMENT_OK && s.n > 0)
        rc = carry_out(w, &s);
    if (rc == PLACEMENT_UNDONE)
        (void)fprintf(stderr, "Steps remain. Run the same command again to continue.\n");
    return rc;
}
