/* Text in other encodings (the C library's iconv) and in Unicode's normal forms (libunistring). */
#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <uninorm.h>

#include "base/check.h"
#include "sql/func/func_int.h"
#include "sql/limits.h"
#include "sql/parse/lex.h"
#include "sql/types/charset.h"
#include "sql/types/utf8.h"

/* Encodings. */

enum {
    CONVERSION_GROWTH_MAX = 4, /* bytes that one byte may become */
    NORMAL_GROWTH_MAX = 11     /* likewise, by NFKC and NFKD of U+FDFA */
};

static enum status find_encoding(struct bytes name, const struct encoding **out, struct err *err)
{
    *out = encoding_find(name);
    if (*out != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid encoding name \"%.*s\"", (int)utf8_clip(name, IDENT_MAX),
                   (const char *)name.ptr);
}

/* ST_NOTFOUND: there is a character that cannot be converted, or one that is cut short. */
static enum status run_iconv(const struct encoding *from, const struct encoding *to,
                             const struct func_env *env, struct bytes *io, struct arena *mem,
                             struct err *err)
{
    size_t in_left = io->len, size = io->len * CONVERSION_GROWTH_MAX, out_left = size;
    char *in = (char *)(uintptr_t)io->ptr, *made, *at; /* iconv only reads it */
    enum status st = limit_value(env, mem, size, err);
    iconv_t cd;

    if (st != ST_OK || io->len == 0)
        return st;
    made = at = arena_alloc(mem, size); /* a memory guard must not find `cd` open */
    cd = iconv_open(to->iconv, from->iconv);
    if ((intptr_t)cd == -1)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this system cannot convert from %s to %s", from->name, to->name);
    st = iconv(cd, &in, &in_left, &at, &out_left) == 0 ? ST_OK : ST_NOTFOUND;
    (void)iconv_close(cd); /* it only frees */
    *io = bytes_of(made, size - out_left);
    return st;
}

/* By way of UTF-8, which tells bytes that mean nothing from characters that have no equivalent. */
static enum status recode(const struct encoding *from, const struct encoding *to,
                          const struct func_env *env, struct bytes *io, struct arena *mem,
                          struct err *err)
{
    const struct encoding *utf8 = encoding_utf8();
    enum status st = ST_OK;

    if (from->iconv == NULL)
        return to == utf8 ? utf8_check(*io, err) : ST_OK;
    if (from != utf8)
        st = run_iconv(from, utf8, env, io, mem, err);
    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                       "invalid byte sequence for encoding \"%s\"", from->name);
    TRY(st);
    TRY(utf8_check(*io, err));
    if (to != utf8 && to->iconv != NULL)
        st = run_iconv(utf8, to, env, io, mem, err);
    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_UNTRANSLATABLE_CHARACTER,
                       "a character has no equivalent in encoding \"%s\"", to->name);
out:
    return st;
}

/* convert(bytes, from, to), convert_from(bytes, from), convert_to(text, to) */
static enum status convert(FUNC_ARGS)
{
    const struct encoding *from = encoding_utf8(), *to = from;
    bool of_text = args[0].type != TYPE_BYTEA;
    struct bytes s = args[0].s;
    enum status st = ST_OK;

    TRY(find_encoding(args[1].s, of_text ? &to : &from, err));
    if (n == 3)
        TRY(find_encoding(args[2].s, &to, err));
    TRY(recode(from, to, env, &s, mem, err));
    *out = (struct datum){.type = of_text || n == 3 ? TYPE_BYTEA : TYPE_TEXT, .s = s};
out:
    return st;
}

/* length(bytes, encoding), in characters */
static enum status encoded_length(FUNC_ARGS)
{
    const struct encoding *from;
    struct bytes s = args[0].s;
    enum status st = ST_OK;

    (void)n;
    TRY(find_encoding(args[1].s, &from, err));
    if (from->iconv != NULL)
        TRY(recode(from, encoding_utf8(), env, &s, mem, err));
    st = func_put_int(TYPE_INT4, (int64_t)(from->iconv != NULL ? utf8_count(s) : s.len), out);
out:
    return st;
}

/* It is for databases whose texts are in one of four encodings of one byte; PostgreSQL says this in one in UTF8. */
static enum status to_ascii(FUNC_ARGS)
{
    FUNC_UNUSED;
    (void)out;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "encoding conversion from UTF8 to ASCII not supported");
    return err_hint(err, "Use normalize(text, NFD) to separate accents from their letters.");
}

/* Normal forms. */

static uninorm_t find_form(struct bytes name)
{
    return bytes_eq(name, bytes_str("NFC"))    ? UNINORM_NFC
           : bytes_eq(name, bytes_str("NFD"))  ? UNINORM_NFD
           : bytes_eq(name, bytes_str("NFKC")) ? UNINORM_NFKC
           : bytes_eq(name, bytes_str("NFKD")) ? UNINORM_NFKD
                                               : NULL;
}

static enum status normalize(FUNC_ARGS)
{
    uninorm_t form = n == 1 ? UNINORM_NFC : find_form(utf8_upper(args[1].s, mem));
    struct bytes s = args[0].s;
    enum status st = ST_OK;
    uint8_t *made;
    size_t len = 0;

    if (form == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid normalization form: %.*s", (int)utf8_clip(args[1].s, IDENT_MAX),
                       (const char *)args[1].s.ptr);
    if (utf8_count(s) == s.len) /* ASCII is in every form */
        return func_put_text(s, out);
    TRY(limit_value(env, mem, (uint64_t)s.len * NORMAL_GROWTH_MAX, err));
    made = u8_normalize(form, s.ptr, s.len, NULL, &len);
    if (made == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY, "could not normalize a text: %s",
                       strerror(errno));
    memory_guard_pause(); /* `made` is the library's */
    st = func_put_text(arena_copy(mem, bytes_of(made, len)), out);
    free(made);
    memory_guard_resume();
out:
    return st;
}

static enum status is_normalized(FUNC_ARGS)
{
    struct datum normal;
    enum status st = normalize(env, args, n, mem, &normal, err);

    if (st == ST_OK)
        *out = datum_bool(bytes_eq(normal.s, args[0].s));
    return st;
}

#define F(fname, r, fn, ...)                                                                     \
    {                                                                                            \
        .name = fname, .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = TYPE_##r, .call = fn                                    \
    }

static const struct func table[] = {
    F("convert", BYTEA, convert, TYPE_BYTEA, TYPE_TEXT, TYPE_TEXT),
    F("convert_from", TEXT, convert, TYPE_BYTEA, TYPE_TEXT),
    F("convert_to", BYTEA, convert, TYPE_TEXT, TYPE_TEXT),
    F("length", INT4, encoded_length, TYPE_BYTEA, TYPE_TEXT),
    F("to_ascii", TEXT, to_ascii, TYPE_TEXT),
    F("to_ascii", TEXT, to_ascii, TYPE_TEXT, TYPE_TEXT),
    F("to_ascii", TEXT, to_ascii, TYPE_TEXT, TYPE_INT4),
    F("normalize", TEXT, normalize, TYPE_TEXT),
    F("normalize", TEXT, normalize, TYPE_TEXT, TYPE_TEXT),
    F("is_normalized", BOOL, is_normalized, TYPE_TEXT),
    F("is_normalized", BOOL, is_normalized, TYPE_TEXT, TYPE_TEXT),
};

const struct func_table func_unicode_table = {table, sizeof table / sizeof table[0]};
