/*
 * cutover.c - hands the rows of one source to the application.
 *
 * The first round compares all rows while the source still takes writes. Each later one compares
 * only the rows that have changed since, so the round during the pause is short.
 */
#include "tools/import/follow/steps.h"

#include <inttypes.h>

#include "base/clock.h"
#include "tools/import/follow/compare.h"
#include "tools/import/follow/guard.h"
#include "tools/import/text.h"

/* setval() can take a second, so sequences get a lead that lasts until the pause. */
enum { POLL_MS = 20, ROUND_INTERVAL_S = 5, SEQUENCE_LEAD = 100000 };

struct cutover {
    struct shard *shard;
    struct gtid_set compared, current;
    int64_t as_of_ns, n_differences;
    struct {
        ARRAY_OF(int64_t)
    } advanced_to; /* by table: no lower value will come from its sequence */
};

/* Reads the highest id that the source has assigned, also to a row that is gone. */
static enum status read_counter(struct shard *s, const struct followed_table *t, int64_t *out_used,
                                struct err *err)
{
    static const char option[] = " AUTO_INCREMENT=";
    const char *sql = arena_printf(&s->mem, "SHOW CREATE TABLE %s",
                                   text_quoted(&s->mem, '`', t->definition->name));
    const char *at = NULL;
    struct bytes shown[2];
    enum status st = mysql_client_values(s->server.client, sql, &s->mem, shown, 2, err);

    if (st == ST_OK && shown[1].ptr != NULL)
        at = strstr((const char *)shown[1].ptr, "\n) ENGINE=");
    at = at != NULL ? strstr(at, option) : NULL;
    *out_used = at != NULL ? strtoll(at + strlen(option), NULL, 10) - 1 : 0;
    return st;
}

static enum status advance_sequence(struct shard *s, const struct followed_table *t,
                                    const struct target_column *c, int64_t *io_advanced_to,
                                    struct err *err)
{
    int64_t used;
    enum status st;

    TRY(read_counter(s, t, &used, err));
    if (used < *io_advanced_to)
        return ST_OK;
    /* The lead also covers the values that other sessions take between the read and the write. */
    TRY(destination_integer(
        s->destination, io_advanced_to, err,
        "SELECT setval(seqrelid, last + least(%d, (seqmax - last) / 16)) FROM pg_sequence, LATERAL"
        " (SELECT least(seqmax, greatest(nextval(seqrelid), %" PRId64 ")) AS last) AS used"
        " WHERE seqrelid = pg_get_serial_sequence(%s, %s)::regclass",
        SEQUENCE_LEAD, used, text_quoted(&s->mem, '\'', t->target->sql_name),
        text_quoted(&s->mem, '\'', c->name)));
out:
    return st;
}

static enum status advance_sequences(struct cutover *c, struct err *err)
{
    struct shard *s = c->shard;
    enum status st = ST_OK;

    while (c->advanced_to.n < s->tables->n)
        *ARRAY_PUSH(&c->advanced_to) = 0;
    for (size_t i = 0; i < s->tables->n; i++) {
        const struct followed_table *t = &s->tables->items[i];

        for (size_t k = t->shard != NULL; k < t->target->n_columns; k++) {
            const struct target_column *column = &t->target->columns[k];

            if (column->has_sequence && column->source->auto_increment)
                TRY(advance_sequence(s, t, column, &c->advanced_to.items[i], err));
        }
    }
out:
    return st;
}

static enum status run_round(struct cutover *c, struct err *err)
{
    struct shard *s = c->shard;
    uint64_t tables_hash = s->tables_hash;
    bool is_first = c->as_of_ns == 0;
    enum status st;

    TRY(compare_align(s, &c->as_of_ns, err));
    if (is_first || s->tables_hash != tables_hash) {
        c->advanced_to.n = 0;
        TRY(compare_rows(s, c->as_of_ns, NULL, &c->n_differences, err));
        gtid_set_assign(&c->compared, &s->position);
    } else {
        TRY(compare_rows(s, c->as_of_ns, &c->compared, &c->n_differences, err));
    }
    if (c->n_differences == 0)
        TRY(advance_sequences(c, err));
out:
    return st;
}

/* Cuts over if the source is read-only and has committed nothing since the last round. */
static enum status try_to_open(struct cutover *c, struct err *err)
{
    struct shard *s = c->shard;
    bool is_read_only;
    enum status st;

    TRY(shard_hold(s, err));
    TRY(server_position(&s->server, &c->current, &is_read_only, err));
    if (s->state == SHARD_FOLLOWING && is_read_only &&
        gtid_set_includes(&c->compared, &c->current)) {
        TRY(shard_begin(s, err));
        TRY(destination_run(s->destination, err,
                            "INSERT INTO %s." GUARD_OPEN_SOURCES " VALUES (%d)", s->sql_schema,
                            s->source->shard));
        s->state = SHARD_CUT_OVER;
        s->cutover_ns = c->as_of_ns;
    }
    s->holds = false;
    TRY(shard_commit(s, err));
out:
    return st;
}

/* The second round follows the first at once, because it catches up with a long comparison. */
static enum status await_round(struct cutover *c, int64_t n_rounds, bool *out_is_read_only,
                               struct err *err)
{
    int64_t due_ns = n_rounds < 2 ? 0 : mono_now() + (int64_t)ROUND_INTERVAL_S * NS_PER_S;
    enum status st;

    while ((st = server_position(&c->shard->server, &c->current, out_is_read_only, err)) == ST_OK &&
           !*out_is_read_only && mono_now() < due_ns)
        mono_sleep_until(mono_now() + (int64_t)POLL_MS * NS_PER_MS);
    return st;
}

enum status step_cutover(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    struct cutover c = {.shard = s};
    int64_t paused_ns = 0, n_rounds = 0;
    bool is_read_only;
    enum status st;

    TRY(shard_load(s, err));
    TRY(server_connect(&s->server, err));
    while (s->state != SHARD_CUT_OVER && c.n_differences == 0) {
        TRY(await_round(&c, n_rounds, &is_read_only, err));
        paused_ns = !is_read_only ? 0 : paused_ns != 0 ? paused_ns : mono_now();
        TRY(run_round(&c, err));
        if (c.n_differences == 0 && is_read_only)
            TRY(try_to_open(&c, err));
        else if (c.n_differences == 0 && ++n_rounds == 2)
            shard_report(s, "ready: make the source read-only");
    }
    result->is_incomplete = c.n_differences > 0;
    if (result->is_incomplete)
        shard_report(s, "not cut over");
    else if (paused_ns == 0)
        shard_report(s, "cut over");
    else
        shard_report(s, "cut over after a pause of %" PRId64 " ms",
                     (mono_now() - paused_ns) / NS_PER_MS);
out:
    ARRAY_FINI(&c.compared);
    ARRAY_FINI(&c.current);
    ARRAY_FINI(&c.advanced_to);
    return st;
}
