#include "tools/meridian/split.h"

#include <ctype.h>
#include <strings.h>

void split_init(struct split *s)
{
    *s = (struct split){0};
}

void split_fini(struct split *s)
{
    buf_fini(&s->text);
}

void split_reset(struct split *s)
{
    buf_reset(&s->text);
    s->in = SPLIT_PLAIN;
    s->comment_depth = s->paren_depth = s->body_depth = 0;
    s->behind_begin = false;
}

static bool is_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (unsigned char)c >= 0x80;
}

/* The quote at p follows an E that is a word by itself. */
static bool is_escape_prefix(const struct split *s)
{
    const uint8_t *t = s->text.ptr;
    size_t n = s->text.len;

    return n > 0 && (t[n - 1] == 'E' || t[n - 1] == 'e') && (n == 1 || !is_word((char)t[n - 2]));
}

/* "$$" or "$tag$" at p: its length, 0 if it is none ("$1", or the end of a name). */
static size_t dollar_tag(const struct split *s, const char *p)
{
    size_t n = 1;

    if (s->text.len > 0 && is_word((char)s->text.ptr[s->text.len - 1]))
        return 0;
    if (isdigit((unsigned char)p[1]))
        return 0;
    while (is_word(p[n]))
        n++;
    return p[n] == '$' && n + 1 < sizeof s->tag ? n + 1 : 0;
}

static bool is_keyword(const char *p, size_t n, const char *word)
{
    return n == strlen(word) && strncasecmp(p, word, n) == 0;
}

static size_t step_word(struct split *s, const char *p)
{
    size_t n = 0;

    while (is_word(p[n]))
        n++;
    if (s->paren_depth > 0)
        return n;
    if (s->body_depth > 0 ? is_keyword(p, n, "case")
                          : s->behind_begin && is_keyword(p, n, "atomic"))
        s->body_depth++;
    else if (s->body_depth > 0 && is_keyword(p, n, "end"))
        s->body_depth--;
    s->behind_begin = is_keyword(p, n, "begin");
    return n;
}

/* One step outside quotes; returns how many characters were taken. */
static size_t step_plain(struct split *s, const char *p)
{
    size_t n;

    if (is_word(p[0]))
        return step_word(s, p);
    if (p[0] == ':' && p[1] == ':')
        return 2; /* a cast: no variable follows */
    if (p[0] == '-' && p[1] == '-')
        return strcspn(p, "\r"); /* the server ends a comment there too */
    if (p[0] == '/' && p[1] == '*') {
        s->in = SPLIT_COMMENT;
        s->comment_depth = 1;
        return 2;
    }
    if (p[0] == '\'')
        s->in = is_escape_prefix(s) ? SPLIT_ESCAPE_QUOTE : SPLIT_QUOTE;
    else if (p[0] == '"')
        s->in = SPLIT_IDENT;
    else if (p[0] == '(')
        s->paren_depth++;
    else if (p[0] == ')' && s->paren_depth > 0)
        s->paren_depth--;
    else if (p[0] == '$' && (n = dollar_tag(s, p)) != 0) {
        memcpy(s->tag, p, n);
        s->tag[n] = '\0';
        s->in = SPLIT_DOLLAR;
        return n;
    }
    return 1;
}

static size_t step_comment(struct split *s, const char *p)
{
    if (p[0] == '/' && p[1] == '*') {
        s->comment_depth++;
        return 2;
    }
    if (p[0] == '*' && p[1] == '/') {
        if (--s->comment_depth == 0)
            s->in = SPLIT_PLAIN;
        return 2;
    }
    return 1;
}

static size_t step(struct split *s, const char *p)
{
    switch (s->in) {
    case SPLIT_PLAIN:
        return step_plain(s, p);
    case SPLIT_COMMENT:
        return step_comment(s, p);
    case SPLIT_ESCAPE_QUOTE:
        if (p[0] == '\\' && p[1] != '\0')
            return 2;
        if (p[0] == '\'')
            s->in = SPLIT_PLAIN;
        return 1;
    case SPLIT_QUOTE:
        if (p[0] == '\'')
            s->in = SPLIT_PLAIN; /* a doubled quote opens again at once */
        return 1;
    case SPLIT_IDENT:
        if (p[0] == '"')
            s->in = SPLIT_PLAIN;
        return 1;
    case SPLIT_DOLLAR:
        if (p[0] == '$' && strncmp(p, s->tag, strlen(s->tag)) == 0) {
            s->in = SPLIT_PLAIN;
            return strlen(s->tag);
        }
        return 1;
    }
    return 1;
}

void split_end_line(struct split *s)
{
    if (!split_is_empty(s) || s->in != SPLIT_PLAIN)
        buf_put_u8(&s->text, s->cr_ends_lines && s->in != SPLIT_PLAIN ? '\r' : '\n');
}

static const char *skip_space(const char *p, const char *end);

/* Returns the length of the token at p, in a text that may have several lines. */
static size_t take_token(struct split *s, const char *p)
{
    bool line_comment = s->in == SPLIT_PLAIN && p[0] == '-' && p[1] == '-';
    size_t n = line_comment ? strcspn(p, "\r\n") : step(s, p);

    buf_put(&s->text, p, n);
    return n;
}

/* If a variable's value, from `start` on, ends the statement, removes its last semicolon and the
 * comments after it. */
static bool take_final_semicolon(struct split *s, size_t start)
{
    struct split scan = *s;
    const char *value, *end, *p;

    buf_put_u8(&s->text, '\0');
    value = (const char *)s->text.ptr + start;
    end = (const char *)s->text.ptr + --s->text.len;
    scan.text = (struct buf){0};
    for (p = value; *p != '\0'; p += take_token(&scan, p)) {
        if (*p == ';' && scan.in == SPLIT_PLAIN && scan.paren_depth == 0 && scan.body_depth == 0 &&
            skip_space(p + 1, end) == end)
            break;
    }
    split_fini(&scan);
    s->text.len = start + (size_t)(p - value);
    return *p == ';';
}

enum split_end split_feed(struct split *s, const char **at)
{
    const char *p = *at;

    while (*p != '\0') {
        size_t start = s->text.len, n;

        if (s->in == SPLIT_PLAIN && *p == ';' && s->paren_depth == 0 && s->body_depth == 0) {
            *at = p + 1;
            return SPLIT_STATEMENT;
        }
        if (s->in == SPLIT_PLAIN && *p == '\\' && (p[1] == ';' || p[1] == ':')) {
            buf_put(&s->text, p + 1, 1); /* it ends no statement, and names no variable */
            p += 2;
            continue;
        }
        if (s->in == SPLIT_PLAIN && *p == '\\') {
            *at = p;
            return SPLIT_COMMAND;
        }
        n = s->in == SPLIT_PLAIN && s->vars != NULL ? vars_expand(*s->vars, p, &s->text) : 0;
        if (n == 0) {
            n = step(s, p);
            buf_put(&s->text, p, n);
        } else if (take_final_semicolon(s, start)) {
            *at = p + n;
            return SPLIT_STATEMENT;
        }
        p += n;
    }
    *at = p;
    if (!split_is_empty(s) || s->in != SPLIT_PLAIN)
        split_end_line(s);
    else
        buf_reset(&s->text); /* a comment before a statement is not part of it */
    return SPLIT_MORE;
}

/* Behind blanks and comments. */
static const char *skip_space(const char *p, const char *end)
{
    int depth = 0;

    for (; p < end; p++) {
        if (depth == 0 && p + 1 < end && p[0] == '-' && p[1] == '-') {
            while (p < end && *p != '\n' && *p != '\r')
                p++;
            if (p == end)
                break;
        } else if (p + 1 < end && p[0] == '/' && p[1] == '*') {
            depth++;
            p++;
        } else if (depth > 0 && p + 1 < end && p[0] == '*' && p[1] == '/') {
            depth--;
            p++;
        } else if (depth == 0 && !isspace((unsigned char)*p)) {
            break;
        }
    }
    return p;
}

bool split_begins_with(const char *sql, const char *words)
{
    const char *end = sql + strlen(sql);

    while (*words != '\0') {
        size_t n = strcspn(words, " ");

        sql = skip_space(sql, end);
        if (strncasecmp(sql, words, n) != 0 || is_word(sql[n]))
            return false;
        sql += n;
        words += n + (words[n] == ' ');
    }
    return true;
}

bool split_is_empty(const struct split *s)
{
    const char *p = (const char *)s->text.ptr;

    return s->text.len == 0 || skip_space(p, p + s->text.len) == p + s->text.len;
}
