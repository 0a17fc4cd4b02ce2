#include "sql/textsearch/match.h"

#include <stdlib.h>

#include "sql/limits.h"

/* Where a part of a phrase matches. */
struct places {
    const struct ts_hit *items; /* the positions of its last word */
    size_t n;
    int64_t width; /* from its first word to its last */
    bool inverted; /* it matches everywhere else */
    bool unknown;  /* it depends on a word without positions */
};

struct stretch {
    struct ts_matcher *m;
    size_t first, last;
    enum status st;
};

/* Which positions of two lists to keep. */
enum { LEFT_ONLY = 1, RIGHT_ONLY = 2, IN_BOTH = 4 };

static size_t count_before(const struct ts_hits *h, size_t order)
{
    size_t low = 0, high = h->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (h->items[middle].order < order)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void count_work(struct stretch *s, size_t work)
{
    if (s->st == ST_OK)
        s->st = limit_work(s->m->context->env, &s->m->work, work, s->m->context->err);
}

static struct places of_word(struct stretch *s, const struct ts_hits *h)
{
    size_t first = count_before(h, s->first), end = count_before(h, s->last + 1);

    count_work(s, 16);
    return (struct places){.items = h->items + first, .n = end - first, .unknown = h->unplaced};
}

static bool is_nowhere(const struct places *p)
{
    return p->n == 0 && !p->inverted && !p->unknown;
}

/* The lists are compared after moving each to the right by its shift. */
static void merge(struct stretch *s, const struct places sides[2], const int64_t shifts[2],
                  unsigned keep, struct places *io)
{
    struct ts_hit *items =
        arena_alloc(s->m->context->mem, (sides[0].n + sides[1].n + 1) * sizeof *items);
    size_t i = 0, k = 0;

    count_work(s, sides[0].n + sides[1].n);
    while (i < sides[0].n || k < sides[1].n) {
        int64_t left = i < sides[0].n ? sides[0].items[i].position + shifts[0] : INT64_MAX;
        int64_t right = k < sides[1].n ? sides[1].items[k].position + shifts[1] : INT64_MAX;

        if ((keep & (left < right ? LEFT_ONLY : left > right ? RIGHT_ONLY : IN_BOTH)) != 0)
            items[io->n++] = (struct ts_hit){.position = left < right ? left : right};
        i += left <= right;
        k += left >= right;
    }
    io->items = items;
}

static struct places combine(struct stretch *s, const struct tsquery *q, struct places sides[2])
{
    /* For AND, by whether the left and the right side are inverted. */
    static const unsigned keep[2][2] = {{IN_BOTH, LEFT_ONLY},
                                        {RIGHT_ONLY, LEFT_ONLY | RIGHT_ONLY | IN_BOTH}};
    bool either = q->kind == TSQUERY_OR; /* a | b is !(!a & !b) */
    bool left = sides[0].inverted != either, right = sides[1].inverted != either;
    struct places out = {.inverted = (left && right) != either};
    int64_t shifts[2];

    if (either ? is_nowhere(&sides[0]) && is_nowhere(&sides[1])
               : is_nowhere(&sides[0]) || is_nowhere(&sides[1]))
        return (struct places){0};
    if (sides[0].unknown || sides[1].unknown)
        return (struct places){.unknown = true};
    for (int i = 0; i < 2; i++) {
        sides[i].width = is_nowhere(&sides[i]) ? 0 : sides[i].width;
        out.width = sides[i].width > out.width ? sides[i].width : out.width;
    }
    if (q->kind == TSQUERY_PHRASE)
        out.width = sides[0].width + q->distance + sides[1].width;
    shifts[0] = out.width - sides[0].width;
    shifts[1] = q->kind == TSQUERY_PHRASE ? 0 : out.width - sides[1].width;
    merge(s, sides, shifts, keep[left][right], &out);
    return out;
}

/* `hits` are those of the words of q. */
static void find_places(struct stretch *s, const struct tsquery *q, const struct ts_hits *hits,
                        struct places *out)
{
    struct places sides[2];

    if (q->kind == TSQUERY_WORD) {
        *out = of_word(s, hits);
        return;
    }
    if (q->kind == TSQUERY_NOT) {
        find_places(s, q->right, hits, out);
        out->inverted = !out->inverted;
        return;
    }
    find_places(s, q->left, hits + q->right->n_words, &sides[0]);
    find_places(s, q->right, hits, &sides[1]);
    *out = s->st == ST_OK ? combine(s, q, sides) : (struct places){0};
}

static bool holds(struct stretch *s, const struct tsquery *q, const struct ts_hits *hits)
{
    struct places places;

    switch (q->kind) {
    case TSQUERY_WORD:
        return hits->unplaced || of_word(s, hits).n > 0;
    case TSQUERY_NOT:
        return !holds(s, q->right, hits);
    case TSQUERY_AND:
        return holds(s, q->right, hits) && holds(s, q->left, hits + q->right->n_words);
    case TSQUERY_OR:
        return holds(s, q->right, hits) || holds(s, q->left, hits + q->right->n_words);
    case TSQUERY_PHRASE:
        break;
    }
    find_places(s, q, hits, &places);
    return !places.unknown && !is_nowhere(&places);
}

enum status ts_match_stretch(struct ts_matcher *m, size_t first, size_t last, bool *out)
{
    struct arena_mark mark = arena_mark(m->context->mem);
    struct stretch s = {m, first, last, ST_OK};

    *out = holds(&s, m->query, m->hits);
    arena_cut(m->context->mem, &mark);
    return s.st;
}

static int by_position(const void *a, const void *b)
{
    return (int)(((const struct ts_hit *)a)->position - ((const struct ts_hit *)b)->position);
}

static struct ts_hits hits_in(struct tsvector found, const struct tsquery *word, struct arena *mem)
{
    struct ts_hits h = {0};
    size_t n = 0;

    for (size_t i = 0; i < found.n; i++)
        n += found.items[i].n;
    h.items = arena_alloc(mem, (n + 1) * sizeof *h.items);
    n = 0;
    for (const struct lexeme *l = found.items; l < found.items + found.n; l++) {
        h.unplaced |= l->n == 0;
        for (size_t i = 0; i < l->n; i++)
            if (ts_takes_weight(word, l->positions[i].weight))
                h.items[n++] = (struct ts_hit){.position = l->positions[i].at};
    }
    if (found.n > 1)
        qsort(h.items, n, sizeof *h.items, by_position);
    for (size_t i = 0; i < n; i++)
        if (h.n == 0 || h.items[i].position != h.items[h.n - 1].position)
            h.items[h.n++] = h.items[i];
    return h;
}

enum status ts_match(const struct ts_context *c, struct tsvector v, const struct tsquery *q,
                     bool *out)
{
    struct ts_matcher m = {.context = c, .query = q};
    const struct tsquery **words;
    enum status st = ST_OK;

    *out = false;
    if (q == NULL)
        return ST_OK;
    words = tsquery_words(q, c->mem);
    m.hits = arena_alloc(c->mem, q->n_words * sizeof *m.hits);
    for (size_t i = 0; i < q->n_words; i++) {
        struct tsvector found = tsvector_find(v, words[i]->word, words[i]->prefix);

        m.hits[i] = hits_in(found, words[i], c->mem);
        TRY(limit_work(c->env, &m.work, found.n + m.hits[i].n, c->err));
    }
    st = ts_match_stretch(&m, 0, 0, out);
out:
    return st;
}
