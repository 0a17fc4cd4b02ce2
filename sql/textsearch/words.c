#include "sql/textsearch/words.h"

#include <libstemmer.h>

#include "base/arena_array.h"
#include "base/memory_guard.h"
#include "sql/limits.h"
#include "sql/textsearch/stop_words.h"
#include "sql/types/ts_config.h"
#include "sql/types/tsvector.h"
#include "sql/types/utf8.h"

enum {
    STEMMED_BYTES_MAX = 1000, /* a longer word is only put in lower case */
    STEM_WORK = 100           /* of one word, for limit_work() */
};

struct language {
    const char *name; /* NULL: words stay as they are */
    struct stop_words stop;
    struct sb_stemmer *stemmer; /* made when it is first needed */
};

static struct language language_named(const char *name)
{
    return name == NULL ? (struct language){0}
                        : (struct language){.name = name, .stop = stop_words_of(name)};
}

static bool has_position(const struct ts_token *t)
{
    return t->kind != TS_BLANK && t->kind != TS_TAG && t->kind != TS_PROTOCOL &&
           t->kind != TS_ENTITY && t->text.len <= TS_WORD_MAX;
}

static bool is_ascii_word(enum ts_token_kind kind)
{
    return kind == TS_ASCII_WORD || kind == TS_ASCII_PART || kind == TS_ASCII_HYPHENATED;
}

static bool is_stemmed(const struct ts_token *t)
{
    return t->text.len <= STEMMED_BYTES_MAX && (is_ascii_word(t->kind) || t->kind == TS_WORD ||
                                                t->kind == TS_PART || t->kind == TS_HYPHENATED);
}

static enum status stem(const struct ts_context *c, struct language *l, struct bytes *io)
{
    const sb_symbol *stem;

    if (l->stemmer == NULL)
        l->stemmer = sb_stemmer_new(l->name, "UTF_8");
    stem = l->stemmer == NULL ? NULL : sb_stemmer_stem(l->stemmer, io->ptr, (int)io->len);
    if (stem == NULL)
        return err_set(c->err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                       "libstemmer has no working stemmer for %s", l->name);
    if (sb_stemmer_length(l->stemmer) > 0)
        *io = arena_copy(c->mem, bytes_of(stem, (size_t)sb_stemmer_length(l->stemmer)));
    return ST_OK;
}

/* Stems the words and drops the stop words. A stemmer is raw heap memory, so no guard may run. */
static enum status reduce(const struct ts_context *c, const char *name, struct ts_words *io)
{
    bool other_script = strcmp(name, "russian") == 0 || strcmp(name, "hindi") == 0;
    struct language own = language_named(name),
                    english = language_named(other_script ? "english" : NULL);
    size_t n = 0;
    uint64_t work = 0;
    enum status st = ST_OK;

    memory_guard_pause();
    for (size_t i = 0; i < io->n; i++) {
        struct ts_word w = io->items[i];
        const struct ts_token *t = &io->tokens.items[w.token];
        struct language *l = other_script && is_ascii_word(t->kind) ? &english : &own;

        TRY(limit_work(c->env, &work, STEM_WORK, c->err));
        if (is_stemmed(t) && stop_words_have(l->stop, w.lexeme))
            continue;
        if (is_stemmed(t))
            TRY(stem(c, l, &w.lexeme));
        io->items[n++] = w;
    }
    io->n = n;
out:
    sb_stemmer_delete(own.stemmer);
    sb_stemmer_delete(english.stemmer);
    memory_guard_resume();
    return st;
}

enum status ts_words_of(const struct ts_context *c, struct bytes text, struct ts_words *out)
{
    const char *name = ts_config_name(c->config);
    struct ts_words w = {0};
    enum status st;

    if (name == NULL)
        return err_set(c->err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "text search configuration with OID %u does not exist", c->config);
    TRY(ts_tokenize(text, c->env, c->mem, &w.tokens, c->err));
    w.items = arena_alloc(c->mem, (w.tokens.n + 1) * sizeof *w.items);
    for (uint32_t i = 0; i < w.tokens.n; i++) {
        if (has_position(&w.tokens.items[i]))
            w.items[w.n++] =
                (struct ts_word){utf8_lower(w.tokens.items[i].text, c->mem), ++w.n_positions, i};
    }
    if (c->config != TS_CONFIG_SIMPLE)
        TRY(reduce(c, name, &w));
    *out = w;
out:
    return st;
}

enum status ts_document_add(const struct ts_context *c, struct ts_document *d, struct bytes text)
{
    struct ts_position *positions;
    struct ts_words words;
    enum status st;

    TRY(ts_words_of(c, text, &words));
    if (d->n + words.n > d->cap) {
        d->cap = 2 * d->n + words.n;
        d->items = ARENA_COPY(c->mem, d->items, d->n, d->cap - d->n);
    }
    positions = arena_alloc(c->mem, (words.n + 1) * sizeof *positions);
    for (size_t i = 0; i < words.n; i++) {
        uint64_t at = d->n_positions + words.items[i].position;

        positions[i] =
            (struct ts_position){(uint16_t)(at < TS_POSITION_MAX ? at : TS_POSITION_MAX), 0};
        d->items[d->n++] = (struct lexeme){words.items[i].lexeme, &positions[i], 1};
    }
    d->n_positions += words.n_positions;
out:
    return st;
}

/* PostgreSQL keeps one position fewer here than a tsvector has room for. */
enum status ts_document_finish(const struct ts_context *c, const struct ts_document *d,
                               struct datum *out)
{
    return tsvector_make((struct tsvector){d->items, d->n}, TS_POSITIONS_MAX - 1, c->mem, out,
                         c->err);
}
