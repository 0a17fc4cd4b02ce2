#include "tools/import/lexer.h"

#include <inttypes.h>
#include <strings.h>

#include "tools/import/error.h"
#include "tools/import/row.h"
#include "tools/import/text.h"

/* A truncated hexadecimal literal must still exceed ROW_BYTES_MAX when it is decoded. */
enum { TOKEN_BYTES_MAX = 2 * ROW_BYTES_MAX + 16 };

void lexer_init(struct lexer *lx, const struct scanner *in)
{
    *lx = (struct lexer){.in = *in, .delimiter = ";"};
}

void lexer_fini(struct lexer *lx)
{
    scanner_close(&lx->in);
    buf_fini(&lx->text);
}

bool token_is(const struct token *t, const char *text)
{
    return (t->kind == TOKEN_WORD || t->kind == TOKEN_SYMBOL) && strcasecmp(t->text, text) == 0;
}

static bool is_word_byte(int c)
{
    return text_is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || c == '$' ||
           c >= 0x80;
}

static void append(struct lexer *lx, const uint8_t *bytes, size_t len)
{
    size_t space = TOKEN_BYTES_MAX - lx->text.len;

    buf_put(&lx->text, bytes, len < space ? len : space);
}

static void take_byte(struct lexer *lx)
{
    append(lx, lx->in.at++, 1);
}

/* Consumes the next byte, which was peeked, and counts lines. */
static void skip_byte(struct scanner *in)
{
    int c = *in->at++;

    in->line += c == '\n' || (c == '\r' && scanner_peek(in, 0) != '\n');
}

static enum status unterminated(struct lexer *lx, const char *what, struct err *err)
{
    if (scanner_status(&lx->in, err) != ST_OK)
        return err->st;
    (void)import_error(err, "the file ends inside the %s that begins on line %" PRId64, what,
                       lx->token.line);
    return err_hint(err, "The dump is probably truncated. Create it again.");
}

static void skip_line_comment(struct lexer *lx)
{
    struct scanner *in = &lx->in;
    int c;

    if (scanner_starts_with(in, "-- MySQL dump") || scanner_starts_with(in, "-- MariaDB dump"))
        lx->awaits_trailer = true;
    else if (scanner_starts_with(in, "-- Dump completed"))
        lx->awaits_trailer = false;
    else if (scanner_starts_with(in, "-- PostgreSQL database"))
        lx->is_postgres_dump = true;
    while ((c = scanner_peek(in, 0)) != EOF && c != '\n' && c != '\r')
        in->at++;
}

/* Skips a comment, or only the opening of a versioned one. No server has version 999999. */
static enum status skip_block_comment(struct lexer *lx, struct err *err)
{
    struct scanner *in = &lx->in;

    in->at += 2;
    if (scanner_starts_with(in, "!") ||
        (scanner_starts_with(in, "M!") && !scanner_starts_with(in, "M!999999"))) {
        in->at += *in->at == 'M' ? 2 : 1;
        while (text_is_digit(scanner_peek(in, 0)))
            in->at++;
        lx->in_versioned_comment = true;
        return ST_OK;
    }
    while (!scanner_starts_with(in, "*/")) {
        if (scanner_peek(in, 0) == EOF)
            return unterminated(lx, "comment", err);
        skip_byte(in);
    }
    in->at += 2;
    return ST_OK;
}

static enum status skip_blanks(struct lexer *lx, struct err *err)
{
    struct scanner *in = &lx->in;

    for (;;) {
        int c = scanner_peek(in, 0);

        lx->token.line = in->line;
        if (c == ' ' || (c >= '\t' && c <= '\r')) {
            skip_byte(in);
        } else if (c == '#' ||
                   (c == '-' && scanner_peek(in, 1) == '-' && scanner_peek(in, 2) <= ' ')) {
            skip_line_comment(lx);
        } else if (c == '/' && scanner_peek(in, 1) == '*') {
            if (skip_block_comment(lx, err) != ST_OK)
                return err->st;
        } else if (c == '*' && lx->in_versioned_comment && scanner_peek(in, 1) == '/') {
            in->at += 2;
            lx->in_versioned_comment = false;
        } else {
            return ST_OK;
        }
    }
}

/* Reads a backslash and the character after it. */
static void read_escape(struct lexer *lx)
{
    static const char letters[] = "0bnrtZ", meanings[] = "\0\b\n\r\t\032";
    const uint8_t *escape = lx->in.at;
    const char *known = memchr(letters, escape[1], sizeof letters - 1);

    if (known != NULL)
        append(lx, (const uint8_t *)&meanings[known - letters], 1);
    else if (escape[1] == '%' || escape[1] == '_')
        append(lx, escape, 2);
    else
        append(lx, escape + 1, 1);
    lx->in.line += escape[1] == '\n';
    lx->in.at += 2;
}

static enum status read_quoted(struct lexer *lx, struct err *err)
{
    struct scanner *in = &lx->in;
    int c, quote = *in->at++;

    while ((c = scanner_peek(in, 0)) != EOF) {
        const uint8_t *p = in->at;

        if (c == quote) {
            in->at++;
            if (scanner_peek(in, 0) != quote)
                return ST_OK;
            take_byte(lx);
        } else if (c == '\\' && quote != '`' && scanner_peek(in, 1) != EOF) {
            read_escape(lx);
        } else {
            p = in->at + 1;
            in->line += c == '\n';
            while (p < in->end && *p != quote && *p != '\\' && *p != '\n')
                p++;
            append(lx, in->at, (size_t)(p - in->at));
            in->at = p;
        }
    }
    return unterminated(lx, quote == '`' ? "name" : "string", err);
}

/* Replaces the digits from `skip` on, of 1 or 4 bits each, by the big-endian bytes they denote. */
static enum status decode_digits(struct lexer *lx, size_t skip, unsigned bits, struct err *err)
{
    size_t len = 0, n_digits = lx->text.len - skip;
    unsigned byte = 0;

    for (size_t i = 0; i < n_digits; i++) {
        int digit = hex_value(lx->text.ptr[skip + i]);

        if (digit < 0 || digit >= 1 << bits)
            return import_error(err, "line %" PRId64 ": invalid %s literal", lx->token.line,
                                bits == 1 ? "bit" : "hexadecimal");
        byte = byte << bits | (unsigned)digit;
        if ((n_digits - 1 - i) * bits % 8 == 0) {
            lx->text.ptr[len++] = (uint8_t)byte;
            byte = 0;
        }
    }
    lx->text.len = len;
    lx->token.kind = TOKEN_BINARY;
    return ST_OK;
}

static void read_word(struct lexer *lx)
{
    struct scanner *in = &lx->in;

    while (is_word_byte(scanner_peek(in, 0)) && !scanner_starts_with(in, lx->delimiter)) {
        const uint8_t *p = in->at + 1;

        while (p < in->end && is_word_byte(*p) && *p != (uint8_t)lx->delimiter[0])
            p++;
        append(lx, in->at, (size_t)(p - in->at));
        in->at = p;
    }
}

/* The conversion of a value checks the syntax of a number; this only finds its end. */
static enum status read_number(struct lexer *lx, struct err *err)
{
    int c;

    lx->token.kind = TOKEN_NUMBER;
    take_byte(lx);
    read_word(lx);
    if (lx->text.len > 2 && lx->text.ptr[0] == '0' && (c = lx->text.ptr[1], c == 'x' || c == 'b'))
        return decode_digits(lx, 2, c == 'x' ? 4 : 1, err);
    while ((c = scanner_peek(&lx->in, 0)) == '.' ||
           ((c == '-' || c == '+') && (lx->text.ptr[lx->text.len - 1] | 0x20) == 'e')) {
        take_byte(lx);
        read_word(lx);
    }
    return ST_OK;
}

static bool at_number(struct scanner *in)
{
    size_t n = scanner_peek(in, 0) == '-';

    return text_is_digit(scanner_peek(in, n + (scanner_peek(in, n) == '.')));
}

static enum status read_token(struct lexer *lx, struct err *err)
{
    struct scanner *in = &lx->in;
    int c = scanner_peek(in, 0);

    lx->token.has_double_quotes = c == '"';
    if (c == EOF) {
        lx->token.kind = TOKEN_END_OF_INPUT;
        return scanner_status(in, err);
    }
    if (scanner_starts_with(in, lx->delimiter)) {
        lx->token.kind = TOKEN_DELIMITER;
        in->at += strlen(lx->delimiter);
        return ST_OK;
    }
    if (c == '\'' || c == '"' || c == '`') {
        lx->token.kind = c == '`' ? TOKEN_QUOTED_NAME : TOKEN_STRING;
        return read_quoted(lx, err);
    }
    if (at_number(in))
        return read_number(lx, err);
    if (((c | 0x20) == 'x' || (c | 0x20) == 'b') && scanner_peek(in, 1) == '\'') {
        in->at++;
        if (read_quoted(lx, err) != ST_OK)
            return err->st;
        return decode_digits(lx, 0, (c | 0x20) == 'x' ? 4 : 1, err);
    }
    lx->token.kind = is_word_byte(c) ? TOKEN_WORD : TOKEN_SYMBOL;
    if (lx->token.kind == TOKEN_WORD)
        read_word(lx);
    else
        take_byte(lx);
    return ST_OK;
}

enum status lexer_next(struct lexer *lx, struct err *err)
{
    enum status st = skip_blanks(lx, err);

    buf_reset(&lx->text);
    if (st == ST_OK)
        st = read_token(lx, err);
    *buf_reserve(&lx->text, 1) = '\0';
    lx->token.text = (const char *)lx->text.ptr;
    lx->token.len = lx->text.len;
    return st;
}

enum status lexer_read_delimiter(struct lexer *lx, struct err *err)
{
    struct scanner *in = &lx->in;
    size_t len = 0;

    while (scanner_peek(in, 0) == ' ' || scanner_peek(in, 0) == '\t')
        in->at++;
    while (scanner_peek(in, len) > ' ' && len < sizeof lx->delimiter)
        len++;
    if (len == 0 || len == sizeof lx->delimiter)
        return import_error(err, "line %" PRId64 ": DELIMITER requires 1 to %zu characters",
                            in->line, sizeof lx->delimiter - 1);
    memcpy(lx->delimiter, in->at, len);
    lx->delimiter[len] = '\0';
    in->at += len;
    return ST_OK;
}
