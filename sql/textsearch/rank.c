/* Steps are rounded to float where PostgreSQL rounds them, so that equal ranks stay equal. */
#include "sql/textsearch/rank.h"

#include <math.h>
#include <stdlib.h>

#include "sql/limits.h"
#include "sql/textsearch/word_order.h"

enum {
    BY_LOG_LENGTH = 1,
    BY_LENGTH = 2,
    BY_COVER_DISTANCE = 4,
    BY_LEXEMES = 8,
    BY_LOG_LEXEMES = 16,
    BELOW_ONE = 32
};
enum { NEAR_MAX = 100 }; /* words that are further apart count next to nothing */

#define SUM_OF_INVERSE_SQUARES 1.64493406685

/* A lexeme without positions occurs once, after all others, with the lowest weight. */
static size_t count_positions(const struct lexeme *l)
{
    return l->n > 0 ? l->n : 1;
}

static struct ts_position position_of(const struct lexeme *l, size_t i)
{
    return l->n > 0 ? l->positions[i] : (struct ts_position){TS_POSITION_MAX, 0};
}

static double length_of(struct tsvector v)
{
    size_t n = 0;

    for (size_t i = 0; i < v.n; i++)
        n += count_positions(&v.items[i]);
    return (double)n;
}

/* By frequency and proximity */

/* Returns the lexemes of each distinct word of the query. */
static struct tsvector *find_words(const struct ts_ranking *r, struct arena *mem, size_t *out_n)
{
    const struct tsquery **words = tsquery_words(r->query, mem);
    struct tsvector *found = arena_alloc(mem, r->query->n_words * sizeof *found);

    *out_n = 0;
    ts_sort_words(words, r->query->n_words);
    for (size_t i = 0; i < r->query->n_words; i++)
        if (i == 0 || !bytes_eq(words[i]->word, words[i - 1]->word))
            found[(*out_n)++] = tsvector_find(r->document, words[i]->word, words[i]->prefix);
    return found;
}

/* Occurrence k counts 1/k^2, except that the weightiest counts in full. */
static double frequency_of(const struct ts_ranking *r, const struct lexeme *l)
{
    float sum = 0, highest = -1, its_square = 1;

    for (size_t i = 0; i < count_positions(l); i++) {
        float weight = r->weights[position_of(l, i).weight], square = (float)((i + 1) * (i + 1));

        sum += weight / square;
        if (weight > highest) {
            highest = weight;
            its_square = square;
        }
    }
    return (highest + sum - highest / its_square) / SUM_OF_INVERSE_SQUARES;
}

static float nearness(int distance)
{
    return distance > NEAR_MAX ? 1e-30F : (float)(1 / (1.005 + 0.05 * exp(distance / 1.5 - 2)));
}

/* Each pair of occurrences is evidence of its own. A rank below 0 says that there is none yet. */
static float add_pairs(const struct ts_ranking *r, const struct lexeme *a, const struct lexeme *b,
                       float rank)
{
    for (size_t i = 0; i < count_positions(a); i++) {
        for (size_t k = 0; k < count_positions(b); k++) {
            struct ts_position x = position_of(a, i), y = position_of(b, k);
            int distance = x.at != y.at ? abs(x.at - y.at) : TS_POSITION_MAX;
            float pair;

            if (x.at == y.at && a->n > 0 && b->n > 0)
                continue;
            pair = (float)sqrt(r->weights[x.weight] * r->weights[y.weight] * nearness(distance));
            rank = rank < 0 ? pair : (float)(1 - (1.0 - rank) * (1.0 - pair));
        }
    }
    return rank;
}

/* Pairs `a` with n earlier words. Of the lexemes of an earlier prefix, only the last counts. */
static enum status add_lexeme(const struct ts_context *c, const struct ts_ranking *r,
                              const struct lexeme *a, const struct tsvector *earlier, size_t n,
                              float *io)
{
    enum status st = ST_OK;

    for (const struct tsvector *v = earlier; v < earlier + n; v++) {
        TRY(limit_count(c->env, 1 + a->n * TS_POSITIONS_MAX, c->err));
        if (v->n > 0)
            *io = add_pairs(r, a, &v->items[v->n - 1], *io);
    }
out:
    return st;
}

static enum status rank_pairs(const struct ts_context *c, const struct ts_ranking *r,
                              const struct tsvector *found, size_t n, float *out)
{
    enum status st = ST_OK;

    *out = -1;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < found[i].n; k++)
            TRY(add_lexeme(c, r, &found[i].items[k], found, i, out));
    *out = *out < 0 ? 1e-20F : *out;
out:
    return st;
}

static float normalize(const struct ts_ranking *r, float rank)
{
    if ((r->normalization & BY_LOG_LENGTH) != 0)
        rank = (float)(rank / (log(length_of(r->document) + 1) / log(2)));
    if ((r->normalization & BY_LENGTH) != 0)
        rank /= (float)length_of(r->document);
    if ((r->normalization & BY_LEXEMES) != 0)
        rank /= (float)r->document.n;
    if ((r->normalization & BY_LOG_LEXEMES) != 0)
        rank = (float)(rank / (log((double)r->document.n + 1) / log(2)));
    return (r->normalization & BELOW_ONE) != 0 ? rank / (rank + 1) : rank;
}

enum status ts_rank(const struct ts_context *c, const struct ts_ranking *r, float *out)
{
    const struct tsvector *found;
    float rank = 0;
    size_t n;
    enum status st = ST_OK;

    *out = 0;
    if (r->query == NULL || r->document.n == 0)
        return ST_OK;
    found = find_words(r, c->mem, &n);
    if (n > 1 && (r->query->kind == TSQUERY_AND || r->query->kind == TSQUERY_PHRASE)) {
        TRY(rank_pairs(c, r, found, n, &rank));
    } else {
        for (size_t i = 0; i < n; i++)
            for (size_t k = 0; k < found[i].n; k++)
                rank = (float)(rank + frequency_of(r, &found[i].items[k]));
        rank /= (float)n;
    }
    *out = normalize(r, rank);
out:
    return st;
}

/* By cover density (Clarke, Cormack and Tudhope, 1999) */

struct occurrence {
    struct ts_position position;
    const struct lexeme *lexeme;
    size_t word; /* of the query */
};

struct covers {
    struct ts_matcher matcher; /* the order of a hit is its index in `items` */
    struct ts_position *items; /* of the document's words that the query has */
    size_t n;
};

static int by_place(const void *a, const void *b)
{
    const struct occurrence *x = a, *y = b;

    if (x->position.at != y->position.at)
        return x->position.at - y->position.at;
    if (x->position.weight != y->position.weight)
        return x->position.weight - y->position.weight;
    return (x->lexeme > y->lexeme) - (x->lexeme < y->lexeme);
}

/* Returns how many it has appended. */
static size_t put_occurrences(struct buf *out, struct tsvector found, const struct tsquery *word,
                              size_t number)
{
    size_t before = out->len;

    for (const struct lexeme *l = found.items; l < found.items + found.n; l++)
        for (size_t i = 0; i < l->n; i++)
            if (ts_takes_weight(word, l->positions[i].weight))
                buf_put(out, &(struct occurrence){l->positions[i], l, number},
                        sizeof(struct occurrence));
    return (out->len - before) / sizeof(struct occurrence);
}

static enum status covers_of(const struct ts_context *c, const struct ts_ranking *r,
                             struct covers *out)
{
    const struct tsquery **words = tsquery_words(r->query, c->mem);
    struct ts_hits *hits = arena_zalloc(c->mem, r->query->n_words * sizeof *hits);
    struct buf list = {0};
    struct occurrence *all;
    size_t n;
    enum status st = ST_OK;

    *out = (struct covers){.matcher = {.context = c, .query = r->query, .hits = hits}};
    for (size_t i = 0; i < r->query->n_words; i++) {
        struct tsvector found = tsvector_find(r->document, words[i]->word, words[i]->prefix);

        n = put_occurrences(&list, found, words[i], i);
        hits[i].items = arena_alloc(c->mem, (n + 1) * sizeof *hits[i].items);
        TRY(limit_count(c->env, found.n + n, c->err));
    }
    all = (struct occurrence *)(void *)list.ptr;
    n = list.len / sizeof *all;
    if (n > 0)
        qsort(all, n, sizeof *all, by_place);
    out->items = arena_alloc(c->mem, (n + 1) * sizeof *out->items);
    for (size_t i = 0; i < n; i++) {
        struct ts_hits *h = &hits[all[i].word];

        if (i == 0 || by_place(&all[i], &all[i - 1]) != 0)
            out->items[out->n++] = all[i].position;
        h->items[h->n++] = (struct ts_hit){all[i].position.at, out->n - 1};
    }
out:
    buf_fini(&list);
    return st;
}

/* Finds the first cover that starts at *io_first or later. ST_NOTFOUND if there is none. */
static enum status next_cover(struct covers *v, size_t *io_first, size_t *out_last)
{
    size_t first, last = *io_first;
    bool found = false;
    enum status st = ST_OK;

    for (; !found && last < v->n; last += !found)
        TRY(ts_match_stretch(&v->matcher, *io_first, last, &found));
    if (!found)
        return ST_NOTFOUND;
    for (first = last; first > *io_first; first--) {
        TRY(ts_match_stretch(&v->matcher, first, last, &found));
        if (found)
            break;
    }
    *io_first = first;
    *out_last = last;
out:
    return st;
}

/* The harmonic mean of its weights, divided by 1 + the number of other words in it. */
static double score_of(const struct ts_ranking *r, const struct ts_position *first,
                       const struct ts_position *last)
{
    ptrdiff_t steps = last - first, others = last->at - first->at - steps;
    double inverses = 0;

    for (const struct ts_position *p = first; p <= last; p++)
        inverses += 1.0 / r->weights[p->weight];
    return (double)(steps + 1) / inverses / (double)(1 + (others >= 0 ? others : steps / 2));
}

/* `crowding` is the harmonic mean of the distances between covers, or 0. */
static double normalize_covers(const struct ts_ranking *r, double rank, double crowding)
{
    if ((r->normalization & BY_LOG_LENGTH) != 0)
        rank /= log(length_of(r->document) + 1);
    if ((r->normalization & BY_LENGTH) != 0)
        rank /= length_of(r->document);
    if ((r->normalization & BY_COVER_DISTANCE) != 0 && crowding > 0)
        rank /= crowding;
    if ((r->normalization & BY_LEXEMES) != 0)
        rank /= (double)r->document.n;
    if ((r->normalization & BY_LOG_LEXEMES) != 0)
        rank /= log((double)r->document.n + 1) / log(2);
    return (r->normalization & BELOW_ONE) != 0 ? rank / (rank + 1) : rank;
}

enum status ts_rank_covers(const struct ts_context *c, const struct ts_ranking *r, float *out)
{
    double rank = 0, previous = 0, inverse_distances = 0, n_covers = 0;
    struct covers v;
    size_t last;
    enum status st;

    *out = 0;
    if (r->query == NULL || r->document.n == 0)
        return ST_OK;
    TRY(covers_of(c, r, &v));
    for (size_t first = 0; (st = next_cover(&v, &first, &last)) == ST_OK; first++) {
        double middle = (v.items[first].at + v.items[last].at) / 2.0;

        rank += score_of(r, &v.items[first], &v.items[last]);
        if (n_covers++ > 0 && middle > previous)
            inverse_distances += 1 / (middle - previous);
        previous = middle;
    }
    *out =
        (float)normalize_covers(r, rank, inverse_distances > 0 ? n_covers / inverse_distances : 0);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}
