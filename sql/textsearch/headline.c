/* A cover is a stretch of tokens that satisfies the query. Excerpts are PostgreSQL 15's. */
#include "sql/textsearch/headline.h"

#include "base/arena_array.h"
#include "sql/limits.h"
#include "sql/types/text_rules.h"

enum {
    COVER_TOKENS_MIN = 100,
    COVER_TOKENS_PER_WORD = 10
}; /* of the longest cover that is tried */

struct piece {
    struct ts_token token;
    bool hit;    /* the query has this word */
    bool repeat; /* of the one before it, for another word of the query; it is never shown */
    bool shown;
};

struct headline {
    const struct ts_context *context;
    const struct headline_options *options;
    struct ts_matcher matcher; /* the order of a hit is the index of its piece */
    struct piece *pieces;
    int64_t n;
};

struct excerpt {
    int64_t first, last;
    int64_t n_words, n_hits;
};

/* Its parts follow it. */
static bool is_compound(enum ts_token_kind kind)
{
    return kind == TS_URL || (kind >= TS_NUM_HYPHENATED && kind <= TS_HYPHENATED);
}

static bool is_word(const struct headline *h, int64_t i)
{
    enum ts_token_kind kind = h->pieces[i].token.kind;

    return kind != TS_BLANK && kind != TS_TAG && !is_compound(kind);
}

static bool is_hit(const struct headline *h, int64_t i)
{
    return h->pieces[i].hit && !h->pieces[i].repeat;
}

static bool is_good_end(const struct headline *h, int64_t i)
{
    const struct ts_token *t = &h->pieces[i].token;
    bool number = t->kind == TS_SCIENTIFIC || t->kind == TS_VERSION ||
                  (t->kind >= TS_DECIMAL && t->kind <= TS_UNSIGNED);

    return is_hit(h, i) || (is_word(h, i) && !number && t->kind != TS_PROTOCOL &&
                            t->kind != TS_ENTITY && (int64_t)t->text.len > h->options->short_word);
}

static void count(const struct headline *h, int64_t i, int sign, struct excerpt *io)
{
    io->n_words += is_word(h, i) ? sign : 0;
    io->n_hits += is_hit(h, i) ? sign : 0;
}

static void show(struct headline *h, struct excerpt e)
{
    /* A later fragment may extend over a repeat, though not under the earlier text rules. */
    for (int64_t i = e.first; i <= e.last; i++)
        h->pieces[i].shown = !h->pieces[i].repeat || !text_rules_are_collated();
}

/* Pieces */

static void add_hit(struct ts_hits *h, struct ts_hit hit, struct arena *mem)
{
    ARENA_EXTEND(mem, h->items, h->n);
    h->items[h->n++] = hit;
}

static void put_word(struct headline *h, const struct tsquery **wanted, const struct ts_word *w,
                     struct piece piece, struct buf *out)
{
    int64_t position = w->position < TS_POSITION_MAX ? w->position : TS_POSITION_MAX;

    for (size_t i = 0; i < h->matcher.query->n_words; i++) {
        if (!(wanted[i]->prefix ? bytes_starts : bytes_eq)(w->lexeme, wanted[i]->word))
            continue;
        add_hit(&h->matcher.hits[i], (struct ts_hit){position, out->len / sizeof piece},
                h->context->mem);
        piece.repeat = piece.hit;
        piece.hit = true;
        buf_put(out, &piece, sizeof piece);
    }
    if (!piece.hit)
        buf_put(out, &piece, sizeof piece);
}

static enum status split(struct headline *h, struct bytes text, struct buf *pieces)
{
    const struct ts_context *c = h->context;
    const struct tsquery *q = h->matcher.query, **wanted = NULL;
    struct ts_words words;
    enum status st;

    TRY(ts_words_of(c, text, &words));
    if (q != NULL) {
        wanted = tsquery_words(q, c->mem);
        h->matcher.hits = arena_alloc(c->mem, q->n_words * sizeof *h->matcher.hits);
        for (size_t i = 0; i < q->n_words; i++)
            h->matcher.hits[i] =
                (struct ts_hits){.items = arena_alloc(c->mem, sizeof(struct ts_hit))};
    }
    for (size_t i = 0, k = 0; i < words.tokens.n; i++) {
        struct piece piece = {.token = words.tokens.items[i]};

        if (q != NULL && k < words.n && words.items[k].token == i) {
            put_word(h, wanted, &words.items[k++], piece, pieces);
            TRY(limit_work(c->env, &h->matcher.work, q->n_words, c->err));
        } else if (piece.token.text.len <= TS_WORD_MAX) {
            buf_put(pieces, &piece, sizeof piece);
        }
    }
    h->pieces = (struct piece *)(void *)pieces->ptr;
    h->n = (int64_t)(pieces->len / sizeof *h->pieces);
out:
    return st;
}

/* Finds the shortest of the covers that start first, from io->first on; or ST_NOTFOUND. */
static enum status next_cover(struct headline *h, struct excerpt *io)
{
    const struct headline_options *o = h->options;
    int64_t longest = o->max_words * COVER_TOKENS_PER_WORD;
    bool found = false;
    enum status st = ST_OK;

    longest = longest < COVER_TOKENS_MIN ? COVER_TOKENS_MIN : longest < h->n ? longest : h->n;
    longest *= o->max_fragments > 0 ? o->max_fragments : 1;
    for (; io->first < h->n; io->first++) {
        if (!h->pieces[io->first].hit)
            continue;
        for (io->last = io->first; io->last < h->n && io->last - io->first < longest; io->last++) {
            TRY(limit_work(h->context->env, &h->matcher.work, 1, h->context->err));
            if (h->pieces[io->last].hit)
                TRY(ts_match_stretch(&h->matcher, (size_t)io->first, (size_t)io->last, &found));
            if (found)
                return ST_OK;
        }
    }
    st = ST_NOTFOUND;
out:
    return st;
}

/* The start of the stretch, up to max_words. */
static struct excerpt head_of(const struct headline *h, struct excerpt stretch, int64_t max_words)
{
    struct excerpt e = {.first = stretch.first, .last = stretch.first - 1};

    while (e.last < stretch.last && e.n_words < max_words)
        count(h, ++e.last, 1, &e);
    return e;
}

static void show_start(struct headline *h)
{
    show(h, head_of(h, (struct excerpt){.last = h->n - 1}, h->options->min_words));
}

/* One excerpt */

static bool may_stop(const struct headline *h, const struct excerpt *e, int64_t end)
{
    return e->n_words >= h->options->max_words ||
           (e->n_words >= h->options->min_words && is_good_end(h, end));
}

static struct excerpt excerpt_around(const struct headline *h, struct excerpt cover)
{
    const struct headline_options *o = h->options;
    struct excerpt e = head_of(h, cover, o->max_words);

    if (e.n_words >= o->max_words) {
        for (int64_t i = e.last + (e.last < cover.last);
             e.n_words > o->min_words && !is_good_end(h, i); e.last = --i)
            count(h, i, -1, &e);
        return e;
    }
    while (!may_stop(h, &e, e.last) && e.last + 1 < h->n)
        count(h, ++e.last, 1, &e);
    if (e.n_words >= o->min_words)
        return e;
    while (!may_stop(h, &e, e.first) && e.first > 0)
        count(h, --e.first, 1, &e);
    return e;
}

/* Prefers one that has a whole cover, then one with more hits, then one that ends well. */
static enum status show_best(struct headline *h)
{
    struct excerpt cover = {0}, best = {0};
    int64_t best_score = -1;
    enum status st;

    for (; (st = next_cover(h, &cover)) == ST_OK; cover.first++) {
        struct excerpt e = excerpt_around(h, cover);
        int64_t score =
            2 * ((e.last >= cover.last ? h->n + 1 : 0) + e.n_hits) + is_good_end(h, e.last);

        TRY(limit_work(h->context->env, &h->matcher.work, (uint64_t)(e.last - e.first + 1),
                       h->context->err));
        if (score > best_score) {
            best = e;
            best_score = score;
        }
    }
    if (best_score < 0)
        show_start(h);
    else
        show(h, best);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Fragments */

/* Cuts a cover into fragments of at most max_words, which start and end with hits. */
static void put_fragments(const struct headline *h, struct excerpt cover, struct buf *out)
{
    while (cover.first <= cover.last) {
        struct excerpt e;

        while (cover.first < cover.last && !is_hit(h, cover.first))
            cover.first++;
        e = head_of(h, cover, h->options->max_words);
        if (e.last + 1 >= cover.last)
            e.last = cover.last;
        else
            for (e.last++; e.last > e.first && !is_hit(h, e.last); e.last--)
                e.n_words -= is_word(h, e.last);
        buf_put(out, &e, sizeof e);
        cover.first = e.last + 1;
    }
}

/* Adds words on both sides, up to max_words or another fragment. */
static struct excerpt widen(const struct headline *h, struct excerpt core)
{
    int64_t max_words = h->options->max_words;
    int64_t with_left = core.n_words + (max_words - core.n_words) / 2;
    struct excerpt e = core;

    while (e.first > 0 && e.n_words < with_left && !h->pieces[e.first - 1].shown)
        count(h, --e.first, 1, &e);
    while (e.first < core.first && !is_good_end(h, e.first))
        count(h, e.first++, -1, &e);
    while (e.last + 1 < h->n && e.n_words < max_words && !h->pieces[e.last + 1].shown)
        count(h, ++e.last, 1, &e);
    while (e.last > core.last && !is_good_end(h, e.last))
        e.last--;
    return e;
}

/* Shows the one with the most hits in the fewest words. Returns how many do not overlap it. */
static size_t show_densest(struct headline *h, struct excerpt *all, size_t n)
{
    struct excerpt best = all[0];
    size_t n_left = 0;

    for (size_t i = 1; i < n; i++)
        if (all[i].n_hits > best.n_hits ||
            (all[i].n_hits == best.n_hits && all[i].n_words < best.n_words))
            best = all[i];
    best = widen(h, best);
    show(h, best);
    for (size_t i = 0; i < n; i++)
        if (all[i].last < best.first || all[i].first > best.last)
            all[n_left++] = all[i];
    return n_left;
}

static enum status show_fragments(struct headline *h)
{
    struct excerpt cover = {0};
    struct buf all = {0};
    size_t n;
    enum status st;

    for (; (st = next_cover(h, &cover)) == ST_OK; cover.first++)
        put_fragments(h, cover, &all);
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    n = all.len / sizeof cover;
    if (n == 0)
        show_start(h);
    for (int64_t i = 0; i < h->options->max_fragments && n > 0; i++) {
        TRY(limit_work(h->context->env, &h->matcher.work, n, h->context->err));
        n = show_densest(h, (struct excerpt *)(void *)all.ptr, n);
    }
out:
    buf_fini(&all);
    return st;
}

/* Output */

static void put_piece(const struct headline_options *o, const struct piece *p, struct buf *out)
{
    if (p->token.kind == TS_TAG && !o->whole_text) {
        buf_put_u8(out, ' ');
    } else if (!is_compound(p->token.kind)) {
        buf_put(out, o->start.ptr, p->hit ? o->start.len : 0);
        buf_put(out, p->token.text.ptr, p->token.text.len);
        buf_put(out, o->stop.ptr, p->hit ? o->stop.len : 0);
    }
}

static void put_shown(const struct headline *h, struct buf *out)
{
    bool any = false, gap = false;

    for (int64_t i = 0; i < h->n; i++) {
        const struct piece *p = &h->pieces[i];

        if (p->repeat)
            continue;
        if (p->shown && gap)
            buf_put(out, h->options->delimiter.ptr, h->options->delimiter.len);
        if (p->shown)
            put_piece(h->options, p, out);
        any |= p->shown;
        gap = any && !p->shown;
    }
}

enum status headline_put(const struct ts_context *c, struct bytes text, const struct tsquery *query,
                         const struct headline_options *options, struct buf *out)
{
    struct headline h = {
        .context = c, .options = options, .matcher = {.context = c, .query = query}};
    struct buf pieces = {0};
    enum status st;

    TRY(split(&h, text, &pieces));
    if (options->whole_text)
        show(&h, (struct excerpt){.last = h.n - 1});
    else
        TRY(options->max_fragments > 0 ? show_fragments(&h) : show_best(&h));
    put_shown(&h, out);
out:
    buf_fini(&pieces);
    return st;
}
