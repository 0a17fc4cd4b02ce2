#include "placement/core/drill.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/units.h"

static const char *const measure_names[DRILL_MEASURES] = {[DRILL_P50] = "p50",
                                                          [DRILL_P99] = "p99",
                                                          [DRILL_PAUSE] = "pause",
                                                          [DRILL_ERRORS] = "errors",
                                                          [DRILL_FAILOVER] = "failover"};

/* Reading */

static const char blanks[] = " \t\n";

/* The next word, or the next sign that is part of none. Empty at the end. */
static void next_word(const char **io_at, char out[static DRILL_TEXT_MAX + 1])
{
    const char *at = *io_at + strspn(*io_at, blanks);
    size_t len = strcspn(at, " \t\n,=<>");

    len += len == 0 && *at != '\0';
    memcpy(out, at, len);
    out[len] = '\0';
    *io_at = at + len;
}

static bool next_is(const char **io_at, const char *expected)
{
    char word[DRILL_TEXT_MAX + 1];

    next_word(io_at, word);
    return strcasecmp(word, expected) == 0;
}

static bool at_end(const char *at)
{
    return at[strspn(at, blanks)] == '\0';
}

/* Each is given once. */
static bool take_name(const char *value, char out[static LOCALITY_NAME_MAX + 1])
{
    size_t len = strlen(value);

    if (*out != '\0' || len == 0 || locality_name_len(bytes_str(value)) != len)
        return false;
    memcpy(out, value, len + 1);
    return true;
}

static bool parse_nodes(const char *at, struct drill *d)
{
    char key[DRILL_TEXT_MAX + 1], value[DRILL_TEXT_MAX + 1];
    int64_t node;

    do {
        next_word(&at, key);
        if (!next_is(&at, "="))
            return false;
        next_word(&at, value);
        if (strcmp(key, "node") == 0) {
            if (units_number("a node", value, 1, UINT32_MAX, &node, NULL) != ST_OK)
                return false;
            d->node = (node_id)node;
            return at_end(at) && *d->at.region == '\0' && *d->at.zone == '\0';
        }
        if (!(strcmp(key, "region") == 0 && take_name(value, d->at.region)) &&
            !(strcmp(key, "zone") == 0 && take_name(value, d->at.zone)))
            return false;
        if (at_end(at))
            return true;
    } while (next_is(&at, ","));
    return false;
}

static bool parse_limit(const char **io_at, struct drill *d)
{
    char word[DRILL_TEXT_MAX + 1];
    size_t m = 0;

    next_word(io_at, word);
    while (m < DRILL_MEASURES && strcasecmp(word, measure_names[m]) != 0)
        m++;
    if (m == DRILL_MEASURES || d->limit[m] >= 0 || !next_is(io_at, ">"))
        return false;
    next_word(io_at, word);
    if (m == DRILL_ERRORS)
        return units_number("errors", word, 0, INT64_MAX, &d->limit[m], NULL) == ST_OK;
    return units_duration(word, 0, &d->limit[m], NULL) == ST_OK && d->limit[m] >= 0;
}

static bool parse_rule(const char *at, struct drill *d)
{
    do {
        if (!parse_limit(&at, d))
            return false;
        if (at_end(at))
            return true;
    } while (next_is(&at, "or"));
    return false;
}

static enum status refuse(const char *what, const char *text, const char *hint, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid %s \"%.100s\"", what,
                  text);
    return err_hint(err, "%s", hint);
}

enum status drill_parse(const char *kill, const char *for_how_long, const char *abort_if,
                        struct drill *out, struct err *err)
{
    struct drill d = {.node = 0};

    for (size_t m = 0; m < DRILL_MEASURES; m++)
        d.limit[m] = -1;
    if (strlen(kill) > DRILL_TEXT_MAX || !parse_nodes(kill, &d))
        return refuse("node selector", kill,
                      "Specify region=NAME, zone=NAME, both separated by a comma, or node=NUMBER.",
                      err);
    if (units_duration(for_how_long, 0, &d.for_ns, NULL) != ST_OK || d.for_ns < NS_PER_S ||
        d.for_ns > DRILL_LONGEST_S * (int64_t)NS_PER_S)
        return refuse("drill duration", for_how_long, "The duration must be between 1s and 1h.",
                      err);
    if (abort_if != NULL && (strlen(abort_if) > DRILL_TEXT_MAX || !parse_rule(abort_if, &d)))
        return refuse("abort rule", abort_if,
                      "Combine any of these with \"or\", each at most once: p50 > TIME, p99 > "
                      "TIME, pause > TIME, errors > NUMBER, failover > TIME.",
                      err);
    if (d.limit[DRILL_FAILOVER] < 0)
        d.limit[DRILL_FAILOVER] = DRILL_FAILOVER_S * (int64_t)NS_PER_S;
    *out = d;
    return ST_OK;
}

/* The rule */

void drill_print_time(int64_t ns, struct buf *out)
{
    const double ms = (double)ns / NS_PER_MS;

    if (ms < 999.5)
        buf_printf(out, "%.3gms", ms);
    else if (ms < 999500)
        buf_printf(out, "%.3gs", ms / 1000);
    else
        buf_printf(out, "%.0fs", ms / 1000);
}

static void print_value(size_t measure, int64_t value, struct buf *out)
{
    if (measure == DRILL_ERRORS)
        buf_printf(out, "%" PRId64, value);
    else
        drill_print_time(value, out);
}

void drill_print_rule(const struct drill *d, struct buf *out)
{
    const char *between = "";

    for (size_t m = 0; m < DRILL_MEASURES; m++) {
        if (d->limit[m] < 0)
            continue;
        buf_printf(out, "%s%s > ", between, measure_names[m]);
        print_value(m, d->limit[m], out);
        between = " or ";
    }
}

bool drill_exceeded(const struct drill *d, const int64_t seen[static DRILL_MEASURES],
                    struct buf *out)
{
    for (size_t m = 0; m < DRILL_MEASURES; m++) {
        if (d->limit[m] < 0 || seen[m] <= d->limit[m])
            continue;
        buf_printf(out, "%s reached ", measure_names[m]);
        print_value(m, seen[m], out);
        buf_printf(out, ", above ");
        print_value(m, d->limit[m], out);
        return true;
    }
    return false;
}

/* The proof */

bool drill_cuts(const struct drill *d, const struct topology_node *n)
{
    if (d->node != 0)
        return n->node == d->node;
    return (*d->at.region == '\0' || strcmp(d->at.region, n->at.region) == 0) &&
           (*d->at.zone == '\0' || strcmp(d->at.zone, n->at.zone) == 0);
}

static enum status check_nodes(const struct drill *d, const struct topology *t, struct err *err)
{
    size_t n_cut = 0;

    for (size_t i = 0; i < t->n; i++)
        n_cut += drill_cuts(d, &t->nodes[i]);
    if (n_cut == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "the drill would not isolate any node");
        return err_hint(err, "SHOW NODES lists the locality of each node.");
    }
    for (size_t i = 0; i < t->n; i++)
        if (t->nodes[i].state != NODE_UP)
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                           "a drill requires a healthy cluster, but node %u is %s",
                           t->nodes[i].node, node_state_name(t->nodes[i].state));
    if (t->partial)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "a drill requires a healthy cluster, but some tablets have no leader");
    return ST_OK;
}

/* r: the n replicas of one tablet. A voter that lags or is about to change cannot be counted on. */
static enum status check_tablet(const struct drill *d, const struct topology *t,
                                const struct topology_replica *r, size_t n, struct err *err)
{
    size_t votes = 0, votes_left = 0, rows_left = 0;

    for (size_t i = 0; i < n; i++) {
        size_t at = topology_find(t, r[i].node);
        bool stays = at < t->n && !drill_cuts(d, &t->nodes[at]);

        if (r[i].comes || r[i].problem != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                           "a drill requires a healthy cluster, but the replica of tablet %" PRIu64
                           " on node %u %s",
                           r->group, r[i].node, r[i].comes ? "is still being added" : r[i].problem);
        votes += r[i].kind != REPLICA_READ;
        votes_left += stays && r[i].kind != REPLICA_READ;
        rows_left += stays && r[i].kind == REPLICA_VOTER;
    }
    if (2 * votes_left > votes && rows_left > 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "tablet %" PRIu64 " would not survive the drill", r->group);
    if (2 * votes_left > votes)
        return err_detail(err, "Only witnesses would remain, and a witness cannot become leader.");
    return err_detail(err, "%zu of %zu votes would be left, and %zu are needed.", votes_left, votes,
                      votes / 2 + 1);
}

static enum status check_self(const struct drill *d, const struct topology *t, struct err *err)
{
    size_t self = topology_find(t, t->self), other = 0;

    if (self == t->n || !drill_cuts(d, &t->nodes[self]))
        return ST_OK;
    while (other + 1 < t->n && drill_cuts(d, &t->nodes[other]))
        other++;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "node %u cannot run a drill that isolates it", t->self);
    return err_hint(err, "Connect to a node that the drill does not isolate, such as node %u.",
                    t->nodes[other].node);
}

enum status drill_prove(const struct drill *d, const struct topology *t, struct err *err)
{
    enum status st;

    TRY(check_nodes(d, t, err));
    for (size_t i = 0, end = 0; i < t->n_replicas; i = end) { /* a tablet's stand together */
        while (end < t->n_replicas && t->replicas[end].group == t->replicas[i].group)
            end++;
        TRY(check_tablet(d, t, &t->replicas[i], end - i, err));
    }
    st = check_self(d, t, err);
out:
    return st;
}
