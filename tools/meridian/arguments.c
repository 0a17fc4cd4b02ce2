#include "tools/meridian/arguments.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads \n and its like, \101 or \x41; any other character stands for itself. */
static const char *read_escape(const char *p, struct buf *out)
{
    static const char letters[] = "ntbrf", meant[] = "\n\t\b\r\f";
    const char *letter = strchr(letters, p[1]);
    bool hex = p[1] == 'x' && isxdigit((unsigned char)p[2]);
    char digits[4], *end;

    if (!hex && (p[1] < '0' || p[1] > '7')) {
        buf_put(out, letter != NULL ? &meant[letter - letters] : &p[1], 1);
        return p + 2;
    }
    p += hex ? 2 : 1;
    (void)snprintf(digits, sizeof digits, "%.*s", hex ? 2 : 3, p);
    buf_put_u8(out, (uint8_t)strtoul(digits, &end, hex ? 16 : 8));
    return p + (end - digits);
}

static const char *unterminated(struct arguments *args, const char *p)
{
    args->error = "unterminated quoted string";
    return p + strlen(p);
}

/* Like the two functions below, starts at the opening quote and returns what follows the text. */
static const char *read_single_quoted(struct arguments *args, const char *p)
{
    for (p++; *p != '\'' || p[1] == '\'';) {
        if (*p == '\0')
            return unterminated(args, p);
        if (*p == '\\' && p[1] != '\0') {
            p = read_escape(p, &args->words);
        } else {
            buf_put(&args->words, p, 1);
            p += *p == '\'' ? 2 : 1;
        }
    }
    return p + 1;
}

static const char *read_double_quoted(struct arguments *args, const char *p)
{
    const char *close = strchr(p + 1, '"');

    if (close == NULL)
        return unterminated(args, p);
    buf_put(&args->words, p, (size_t)(close + 1 - p));
    return close + 1;
}

static const char *skip_backquoted(struct arguments *args, const char *p)
{
    const char *close = strchr(p + 1, '`');

    args->error = "backquotes are not supported; pass the value with -v NAME=VALUE";
    return close != NULL ? close + 1 : p + strlen(p);
}

/* Semicolons at the end of a command are a habit from SQL, and not part of its last word. */
static bool at_end(const char *p)
{
    p += strspn(p, " \t\r\n\f\v;");
    return *p == '\0' || *p == '\\';
}

static const char *read_word(struct arguments *args, const char *p, const struct var *vars)
{
    size_t start = args->words.len;

    while (!isspace((unsigned char)*p) && !at_end(p)) {
        size_t n = vars_expand(vars, p, &args->words);

        if (n != 0)
            p += n;
        else if (*p == '\'')
            p = read_single_quoted(args, p);
        else if (*p == '"')
            p = read_double_quoted(args, p);
        else if (*p == '`')
            p = skip_backquoted(args, p);
        else
            buf_put(&args->words, p++, 1);
    }
    buf_put_u8(&args->words, '\0');
    if (start + strlen((char *)args->words.ptr + start) + 1 != args->words.len)
        args->error = "an argument contains a zero byte";
    return p;
}

void arguments_read(struct arguments *args, const char *line, const struct var *vars)
{
    *args = (struct arguments){0};
    while (!at_end(line))
        line = isspace((unsigned char)*line) ? line + 1 : read_word(args, line, vars);
    args->end = line + strcspn(line, "\\");
}

void arguments_fini(struct arguments *args)
{
    buf_fini(&args->words);
}

const char *arguments_next(const struct arguments *args, const char *word)
{
    const char *first = (const char *)args->words.ptr;
    size_t at = word == NULL ? 0 : (size_t)(word - first) + strlen(word) + 1;

    return at < args->words.len ? first + at : NULL;
}

void arguments_join(const struct arguments *args, const char *word, const char *separator,
                    struct buf *out)
{
    for (const char *w = word; w != NULL; w = arguments_next(args, w))
        buf_printf(out, "%s%s", w == word ? "" : separator, w);
    buf_put_u8(out, '\0');
}
