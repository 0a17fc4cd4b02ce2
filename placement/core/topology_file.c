/* A topology as text. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/units.h"
#include "placement/core/topology.h"

enum { WORDS_MAX = 5 };

struct line {
    size_t number; /* from 1 on */
    char *words[WORDS_MAX];
    size_t n;
};

static enum status bad_line(const struct line *l, const char *what, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s", what);
    return err_context(err, "line %zu of the topology", l->number);
}

static enum status in_line(const struct line *l, enum status st, struct err *err)
{
    return st == ST_OK ? st : err_context(err, "line %zu of the topology", l->number);
}

/* The words up to a "#". Text: zero-terminated, changed. */
static enum status split_line(char *text, struct line *out, struct err *err)
{
    char *at = NULL;

    out->n = 0;
    text[strcspn(text, "#")] = '\0';
    for (char *w = strtok_r(text, " \t\r", &at); w != NULL; w = strtok_r(NULL, " \t\r", &at)) {
        if (out->n == WORDS_MAX)
            return bad_line(out, "too many words", err);
        out->words[out->n++] = w;
    }
    return ST_OK;
}

static bool read_node(const char *word, node_id *out)
{
    char *end;
    unsigned long v = strtoul(word, &end, 10);

    if (*word < '0' || *word > '9' || *end != '\0' || v == 0 || v > UINT32_MAX)
        return false;
    *out = (node_id)v;
    return true;
}

static enum status add_node(struct topology *t, const struct line *l, struct err *err)
{
    struct topology_node n = {0};
    enum status st;

    if (l->n < 3 || l->n > 4 || !read_node(l->words[1], &n.node) ||
        (l->n == 4 && strcmp(l->words[3], "down") != 0 && strcmp(l->words[3], "draining") != 0))
        return bad_line(l, "node NUMBER region=NAME,zone=NAME[,rack=NAME] [down | draining]", err);
    if (topology_find(t, n.node) != t->n)
        return bad_line(l, "duplicate node id", err);
    if (t->n == TOPOLOGY_NODES_MAX)
        return bad_line(l, "too many nodes", err);
    st = in_line(l, locality_parse(l->words[2], &n.at, err), err);
    if (st != ST_OK)
        return st;
    n.state = l->n < 4 ? NODE_UP : strcmp(l->words[3], "down") == 0 ? NODE_DOWN : NODE_DRAINING;
    t->nodes[t->n++] = n;
    return ST_OK;
}

/* A number or a region. */
static bool names(const char *word, const struct topology_node *n)
{
    node_id node;

    return read_node(word, &node) ? node == n->node : strcmp(word, n->at.region) == 0;
}

static enum status read_delay(const struct line *l, size_t at, struct delay *out, struct err *err)
{
    enum status st;

    TRY(in_line(l, units_duration(l->words[at], 0, &out->p50_ns, err), err));
    out->p99_ns = out->p50_ns;
    if (at + 1 < l->n)
        TRY(in_line(l, units_duration(l->words[at + 1], 0, &out->p99_ns, err), err));
    if (out->p99_ns < out->p50_ns)
        st = bad_line(l, "the second time is the 99th percentile and cannot be less than the first",
                      err);
out:
    return st;
}

static enum status read_rtt(const struct topology *t, const struct line *l, struct err *err)
{
    struct delay d;
    bool any = false;
    enum status st;

    if (l->n < 4)
        return bad_line(l, "rtt FROM TO TIME [TIME]", err);
    TRY(read_delay(l, 3, &d, err));
    for (size_t i = 0; i < t->n; i++)
        for (size_t k = 0; k < t->n; k++)
            if (i != k && names(l->words[1], &t->nodes[i]) && names(l->words[2], &t->nodes[k])) {
                *topology_rtt(t, i, k) = *topology_rtt(t, k, i) = d;
                any = true;
            }
    if (!any && strcmp(l->words[1], l->words[2]) != 0) /* a region may have one node */
        st = bad_line(l, "no matching nodes are defined", err);
out:
    return st;
}

/* "clock [NODE] TIME", "sync [NODE] TIME [TIME]" */
static enum status read_of_node(const struct topology *t, const struct line *l, struct err *err)
{
    bool clock = strcmp(l->words[0], "clock") == 0, any = false;
    node_id node = 0;
    size_t at = l->n > 1 && read_node(l->words[1], &node) ? 2 : 1;
    struct delay d;
    enum status st;

    if (at >= l->n || l->n > at + (clock ? 1 : 2))
        return bad_line(l, clock ? "clock [NODE] TIME" : "sync [NODE] TIME [TIME]", err);
    TRY(read_delay(l, at, &d, err));
    for (size_t i = 0; i < t->n; i++) {
        if (node != 0 && t->nodes[i].node != node)
            continue;
        any = true;
        if (clock)
            t->nodes[i].clock_ns = d.p50_ns;
        else
            t->nodes[i].sync = d;
    }
    if (!any)
        st = bad_line(l, "the node is not defined", err);
out:
    return st;
}

static enum status read_fact(const struct topology *t, const struct line *l, struct err *err)
{
    if (strcmp(l->words[0], "rtt") == 0)
        return read_rtt(t, l, err);
    if (strcmp(l->words[0], "clock") == 0 || strcmp(l->words[0], "sync") == 0)
        return read_of_node(t, l, err);
    return bad_line(l, "a line must begin with node, rtt, clock or sync", err);
}

/* Nodes first, wherever they stand; then what is said of them. */
static enum status each_line(struct bytes text, bool nodes, struct topology *t, struct err *err)
{
    struct line l = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    while (text.len > 0) {
        const uint8_t *end = memchr(text.ptr, '\n', text.len);
        size_t len = end == NULL ? text.len : (size_t)(end - text.ptr);

        l.number++;
        if (memchr(text.ptr, '\0', len) != NULL) {
            st = bad_line(&l, "the file is not a text file", err);
            goto out;
        }
        arena_reset(&mem);
        TRY(split_line(arena_strndup(&mem, (const char *)text.ptr, len), &l, err));
        if (l.n > 0 && (strcmp(l.words[0], "node") == 0) == nodes)
            TRY(nodes ? add_node(t, &l, err) : read_fact(t, &l, err));
        len += end != NULL;
        text = bytes_of(text.ptr + len, text.len - len);
    }
out:
    arena_fini(&mem);
    return st;
}

static int by_number(const void *a, const void *b)
{
    const struct topology_node *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

enum status topology_parse(struct bytes text, struct arena *mem, struct topology *out,
                           struct err *err)
{
    struct topology found = {.nodes = xcalloc(TOPOLOGY_NODES_MAX, sizeof *found.nodes)};
    enum status st;

    TRY(each_line(text, true, &found, err));
    if (found.n == 0) {
        st = err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "the topology has no nodes");
        goto out;
    }
    qsort(found.nodes, found.n, sizeof *found.nodes, by_number);
    topology_init(out, found.n, mem);
    for (size_t i = 0; i < found.n; i++) {
        out->nodes[i].node = found.nodes[i].node;
        out->nodes[i].at = found.nodes[i].at;
        out->nodes[i].state = found.nodes[i].state;
    }
    TRY(each_line(text, false, out, err));
out:
    free(found.nodes);
    return st;
}

/* Printing */

/* In the largest unit that says it exactly. */
static void put_time(struct buf *out, int64_t ns)
{
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"ms", 1000000}, {"us", 1000}, {"ns", 1}};
    size_t i = 0;

    while (ns % units[i].ns != 0)
        i++;
    buf_printf(out, " %lld%s", (long long)(ns / units[i].ns), units[i].name);
}

static void put_delay(struct buf *out, const struct delay *d)
{
    put_time(out, d->p50_ns);
    put_time(out, d->p99_ns);
    buf_printf(out, "\n");
}

void topology_print(const struct topology *t, struct buf *out)
{
    char at[LOCALITY_TEXT_MAX + 1];

    for (size_t i = 0; i < t->n; i++) {
        const struct topology_node *n = &t->nodes[i];

        locality_print(&n->at, at);
        buf_printf(out, "%snode %u %s%s\n", *at == '\0' ? "# no locality: " : "", n->node, at,
                   n->state == NODE_UP         ? ""
                   : n->state == NODE_DRAINING ? " draining"
                                               : " down");
    }
    for (size_t i = 0; i < t->n; i++) {
        const struct topology_node *n = &t->nodes[i];

        if (*n->at.region == '\0')
            continue;
        if (n->clock_ns >= 0) {
            buf_printf(out, "clock %u", n->node);
            put_time(out, n->clock_ns);
            buf_printf(out, "\n");
        }
        if (n->sync.p50_ns >= 0) {
            buf_printf(out, "sync %u", n->node);
            put_delay(out, &n->sync);
        }
        for (size_t k = i + 1; k < t->n; k++) {
            if (topology_rtt(t, i, k)->p50_ns < 0 || *t->nodes[k].at.region == '\0')
                continue;
            buf_printf(out, "rtt %u %u", n->node, t->nodes[k].node);
            put_delay(out, topology_rtt(t, i, k));
        }
    }
}
