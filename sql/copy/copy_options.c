/* COPY's options: in PostgreSQL's order, with its errors. */
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "sql/copy/copy.h"

/* What has been said, option by option; NULL: nothing. */
struct said {
    const struct copy_option *delimiter, *null, *quote, *escape;
    const struct copy_option *force_quote, *force_not_null, *force_null;
    const struct copy_option *format, *header, *encoding, *freeze, *batch;
};

static enum status refuse(struct err *err, const char *sqlstate, const char *what)
{
    return err_set(err, ST_REJECT, sqlstate, "%s", what);
}

static enum status at(const struct copy_option *o, struct err *err)
{
    return err != NULL ? err_position(err, o->pos) : ST_REJECT;
}

static bool is_one_of(const char *value, const char *const *words)
{
    for (; *words != NULL; words++) {
        if (strcasecmp(value, *words) == 0)
            return true;
    }
    return false;
}

static enum status take_text(const struct copy_stmt *t, const struct copy_option *o,
                             struct copy_options *out, struct err *err)
{
    (void)t;
    (void)out;
    if (o->value != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s requires a parameter", o->name);
}

/* No value is "on". */
static bool is_switch(const struct copy_option *o, bool *out)
{
    static const char *const on[] = {"on", "true", "1", NULL};
    static const char *const off[] = {"off", "false", "0", NULL};

    *out = o->value == NULL || is_one_of(o->value, on);
    return *out || is_one_of(o->value, off);
}

/* Rows are never frozen, nor need they be. */
static enum status take_freeze(const struct copy_stmt *t, const struct copy_option *o,
                               struct copy_options *out, struct err *err)
{
    bool on;

    (void)t;
    (void)out;
    if (is_switch(o, &on))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s requires a Boolean value", o->name);
}

static enum status take_header(const struct copy_stmt *t, const struct copy_option *o,
                               struct copy_options *out, struct err *err)
{
    bool on = false;

    if (o->value != NULL && strcasecmp(o->value, "match") == 0) {
        out->format.header = COPY_HEADER_MATCH;
        return t->from ? ST_OK
                       : refuse(err, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "cannot use \"match\" with HEADER in COPY TO");
    }
    if (!is_switch(o, &on))
        return refuse(err, SQLSTATE_SYNTAX_ERROR, "header requires a Boolean value or \"match\"");
    out->format.header = on ? COPY_HEADER_SKIP : COPY_HEADER_NONE;
    return ST_OK;
}

static enum status take_format(const struct copy_stmt *t, const struct copy_option *o,
                               struct copy_options *out, struct err *err)
{
    static const char *const names[] = {"text", "csv", "binary"};
    enum status st = take_text(t, o, out, err);

    if (st != ST_OK)
        return st;
    for (int i = 0; i < 3; i++) {
        if (strcmp(o->value, names[i]) == 0) {
            out->format.form = (enum copy_form)i;
            return ST_OK;
        }
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "COPY format \"%s\" not recognized", o->value);
    return at(o, err);
}

static enum status take_columns(const struct copy_stmt *t, const struct copy_option *o,
                                struct copy_options *out, struct err *err)
{
    bool quote = strcmp(o->name, "force_quote") == 0;

    (void)t;
    if (quote)
        out->force_quote = (struct copy_columns){o->all, o->columns};
    if (o->columns.n > 0 || (o->all && quote))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "argument to option \"%s\" must be a list of column names", o->name);
    return at(o, err);
}

static enum status take_encoding(const struct copy_stmt *t, const struct copy_option *o,
                                 struct copy_options *out, struct err *err)
{
    enum status st = take_text(t, o, out, err);

    if (st != ST_OK)
        return st;
    out->encoding = encoding_find(bytes_str(o->value));
    if (out->encoding != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "argument to option \"%s\" must be a valid encoding name", o->name);
    if (err != NULL)
        (void)err_hint(err, "Use UTF8, or a single-byte encoding such as LATIN1 or WIN1252. "
                            "Convert a UTF-16 file first: iconv -f UTF-16 -t UTF-8.");
    return at(o, err);
}

static enum status take_batch(const struct copy_stmt *t, const struct copy_option *o,
                              struct copy_options *out, struct err *err)
{
    char *end;
    enum status st = take_text(t, o, out, err);

    if (st != ST_OK)
        return st;
    if (!t->from)
        return refuse(err, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "COPY batch only available using COPY FROM");
    errno = 0;
    out->batch = strtoull(o->value, &end, 10);
    if (errno != 0 || *end != 0 || o->value[0] < '0' || o->value[0] > '9' || out->batch == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "COPY batch must be a positive number of rows, not \"%s\"", o->value);
    return ST_OK;
}

/* One option after the other, as they are written. */
static enum status take_all(const struct copy_stmt *t, struct said *s, struct copy_options *out,
                            struct err *err)
{
    const struct {
        const char *name;
        const struct copy_option **place;
        enum status (*take)(const struct copy_stmt *t, const struct copy_option *o,
                            struct copy_options *out, struct err *err);
    } known[] = {{"format", &s->format, take_format},
                 {"delimiter", &s->delimiter, take_text},
                 {"null", &s->null, take_text},
                 {"header", &s->header, take_header},
                 {"quote", &s->quote, take_text},
                 {"escape", &s->escape, take_text},
                 {"encoding", &s->encoding, take_encoding},
                 {"force_quote", &s->force_quote, take_columns},
                 {"force_not_null", &s->force_not_null, take_columns},
                 {"force_null", &s->force_null, take_columns},
                 {"freeze", &s->freeze, take_freeze},
                 {"batch", &s->batch, take_batch}};
    const size_t n_known = sizeof known / sizeof *known;

    for (size_t i = 0; i < t->n_options; i++) {
        const struct copy_option *o = &t->options[i];
        size_t k = 0;
        enum status st;

        while (k < n_known && strcmp(o->name, known[k].name) != 0)
            k++;
        if (k == n_known) {
            (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "option \"%s\" not recognized",
                          o->name);
            return at(o, err);
        }
        if (*known[k].place != NULL) {
            (void)refuse(err, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
            return at(o, err);
        }
        *known[k].place = o;
        st = known[k].take(t, o, out, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status one_byte(const struct copy_option *o, const char *what, char *io,
                            struct err *err)
{
    if (o == NULL)
        return ST_OK;
    *io = o->value[0];
    if (strlen(o->value) == 1)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "COPY %s must be a single one-byte character", what);
}

struct rule {
    bool broken;
    const char *sqlstate, *what;
};

static enum status check_rules(const struct rule *rules, size_t n, struct err *err)
{
    for (size_t i = 0; i < n; i++) {
        if (rules[i].broken)
            return refuse(err, rules[i].sqlstate, rules[i].what);
    }
    return ST_OK;
}

static enum status delimiter_and_null(const struct said *s, struct copy_format *f, struct err *err)
{
    static const char reserved[] = "\\.abcdefghijklmnopqrstuvwxyz0123456789";
    bool binary = f->form == COPY_BINARY;
    const struct rule rules[] = {
        {binary && s->delimiter != NULL, SQLSTATE_SYNTAX_ERROR,
         "cannot specify DELIMITER in BINARY mode"},
        {binary && s->null != NULL, SQLSTATE_SYNTAX_ERROR, "cannot specify NULL in BINARY mode"}};
    const char *null = s->null != NULL ? s->null->value : f->form == COPY_CSV ? "" : "\\N";
    enum status st = ST_OK;

    TRY(check_rules(rules, 2, err));
    f->delimiter = f->form == COPY_CSV ? ',' : '\t';
    f->null = bytes_str(null);
    TRY(one_byte(s->delimiter, "delimiter", &f->delimiter, err));
    if (f->delimiter == '\n' || f->delimiter == '\r')
        return refuse(err, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "COPY delimiter cannot be newline or carriage return");
    if (strpbrk(null, "\r\n") != NULL)
        return refuse(err, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "COPY null representation cannot use newline or carriage return");
    if (f->form != COPY_CSV && strchr(reserved, f->delimiter) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "COPY delimiter cannot be \"%c\"", f->delimiter);
out:
    return st;
}

static enum status quote_and_escape(const struct said *s, struct copy_format *f, struct err *err)
{
    bool csv = f->form == COPY_CSV;
    enum status st = ST_OK;

    f->quote = '"';
    if (!csv && s->quote != NULL)
        return refuse(err, SQLSTATE_FEATURE_NOT_SUPPORTED, "COPY quote available only in CSV mode");
    TRY(one_byte(s->quote, "quote", &f->quote, err));
    if (csv && f->delimiter == f->quote)
        return refuse(err, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "COPY delimiter and quote must be different");
    if (!csv && s->escape != NULL)
        return refuse(err, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "COPY escape available only in CSV mode");
    f->escape = f->quote;
    TRY(one_byte(s->escape, "escape", &f->escape, err));
out:
    return st;
}

/* What remains, once the signs are known. */
static enum status check_rest(const struct copy_stmt *t, const struct said *s,
                              const struct copy_format *f, struct err *err)
{
    const char *null = (const char *)f->null.ptr;
    bool csv = f->form == COPY_CSV;
    const struct rule rules[] = {
        {!csv && s->force_quote != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force quote available only in CSV mode"},
        {t->from && s->force_quote != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force quote only available using COPY TO"},
        {!csv && s->force_not_null != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force not null available only in CSV mode"},
        {!t->from && s->force_not_null != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force not null only available using COPY FROM"},
        {!csv && s->force_null != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force null available only in CSV mode"},
        {!t->from && s->force_null != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY force null only available using COPY FROM"},
        {strchr(null, f->delimiter) != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "COPY delimiter must not appear in the NULL specification"},
        {csv && strchr(null, f->quote) != NULL, SQLSTATE_FEATURE_NOT_SUPPORTED,
         "CSV quote character must not appear in the NULL specification"}};

    return check_rules(rules, sizeof rules / sizeof *rules, err);
}

enum status copy_options_of(const struct copy_stmt *t, struct copy_options *out, struct err *err)
{
    struct copy_format *f = &out->format;
    struct said s = {0};
    enum status st = ST_OK;

    *out = (struct copy_options){0};
    TRY(take_all(t, &s, out, err));
    TRY(delimiter_and_null(&s, f, err));
    if (f->form == COPY_BINARY && f->header != COPY_HEADER_NONE)
        return refuse(err, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot specify HEADER in BINARY mode");
    TRY(quote_and_escape(&s, f, err));
    TRY(check_rest(t, &s, f, err));
out:
    return st;
}
