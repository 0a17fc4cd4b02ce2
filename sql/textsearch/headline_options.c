/* The options of ts_headline(). */
#include <ctype.h>
#include <strings.h>

#include "base/text.h"
#include "sql/textsearch/headline.h"

enum { DEFAULT_MIN_WORDS = 15, DEFAULT_MAX_WORDS = 35, DEFAULT_SHORT_WORD = 3 };

static void skip_space(struct rd *r, const char *also)
{
    while (rd_left(r) > 0 && (isspace(*r->ptr) || strchr(also, *r->ptr) != NULL))
        r->ptr++;
}

/* A name or a value, which ends before `end` unless it is in quotes. A doubled quote is one. */
static const char *take_item(struct rd *r, uint8_t end, struct arena *mem)
{
    uint8_t quote = rd_left(r) > 0 && (*r->ptr == '"' || *r->ptr == '\'') ? *r->ptr++ : 0;
    struct buf item = {0};

    r->bad |= quote == 0 && rd_left(r) == 0;
    while (quote == 0 && rd_left(r) > 0 && (item.len == 0 || *r->ptr != end) && !isspace(*r->ptr))
        buf_put_u8(&item, *r->ptr++);
    while (quote != 0 && !r->bad) {
        uint8_t c = rd_u8(r);

        if (c == quote && (rd_left(r) == 0 || *r->ptr != quote))
            break;
        r->ptr += c == quote;
        buf_put_u8(&item, c);
    }
    return buf_finish(&item, mem);
}

static bool is_true(const char *value)
{
    static const char *const words[] = {"1", "on", "true", "t", "y", "yes"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
        if (strcasecmp(value, words[i]) == 0)
            return true;
    return false;
}

static enum status set_option(struct headline_options *o, const char *name, const char *value,
                              struct arena *mem, struct err *err)
{
    const struct {
        const char *name;
        int64_t *number;
        struct bytes *text;
    } all[] = {{"MinWords", &o->min_words, NULL},   {"MaxWords", &o->max_words, NULL},
               {"ShortWord", &o->short_word, NULL}, {"MaxFragments", &o->max_fragments, NULL},
               {"StartSel", NULL, &o->start},       {"StopSel", NULL, &o->stop},
               {"HighlightAll", NULL, NULL},        {"FragmentDelimiter", NULL, &o->delimiter}};
    struct datum number;
    enum status st = ST_OK;

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (strcasecmp(name, all[i].name) != 0)
            continue;
        if (all[i].number != NULL) {
            TRY(datum_from_text(TYPE_INT4, bytes_str(value), mem, &number, err));
            *all[i].number = number.i;
        } else if (all[i].text != NULL) {
            *all[i].text = bytes_str(value);
        } else {
            o->whole_text = is_true(value);
        }
        return ST_OK;
    }
    st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "unrecognized headline parameter: \"%s\"", name);
out:
    return st;
}

enum status headline_options_read(struct bytes text, struct arena *mem,
                                  struct headline_options *out, struct err *err)
{
    struct rd r = rd_of(text);
    enum status st = ST_OK;

    *out = (struct headline_options){.min_words = DEFAULT_MIN_WORDS,
                                     .max_words = DEFAULT_MAX_WORDS,
                                     .short_word = DEFAULT_SHORT_WORD,
                                     .start = bytes_str("<b>"),
                                     .stop = bytes_str("</b>"),
                                     .delimiter = bytes_str(" ... ")};
    for (skip_space(&r, ","); rd_left(&r) > 0; skip_space(&r, ",")) {
        const char *name = take_item(&r, '=', mem), *value;

        skip_space(&r, "");
        if (rd_u8(&r) != '=')
            r.bad = true;
        skip_space(&r, "");
        value = take_item(&r, ',', mem);
        if (r.bad)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "invalid parameter list format: \"%.*s\"", (int)text.len,
                           (const char *)text.ptr);
        TRY(set_option(out, name, value, mem, err));
    }
    if (!out->whole_text && (out->min_words <= 0 || out->min_words >= out->max_words ||
                             out->short_word < 0 || out->max_fragments < 0))
        st = err_set(
            err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
            "a headline needs 0 < MinWords < MaxWords, ShortWord >= 0 and MaxFragments >= 0");
out:
    return st;
}
