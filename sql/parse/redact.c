#include "sql/parse/redact.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "lemon/parse.h"
#include "sql/parse/lex.h"

static const char keyword[] = "password", mask[] = "'********'";

/* The offset after the first "password" in the text, in any case; 0 if there is none. */
static size_t after_keyword(const char *text)
{
    for (size_t at = 0; text[at] != '\0'; at++) {
        if (strncasecmp(text + at, keyword, strlen(keyword)) == 0)
            return at + strlen(keyword);
    }
    return 0;
}

/* Text that the lexer refuses is shown only up to where a password could begin. */
static void put_unreadable(struct buf *out, const char *rest, bool is_password)
{
    size_t shown = is_password ? 0 : after_keyword(rest);

    if (is_password || shown > 0)
        buf_printf(out, "%.*s %s", (int)shown, rest, mask);
    else
        buf_put(out, rest, strlen(rest));
}

/* Whether a literal looks like SQL or a connection string that goes on with a password. */
static bool introduces_password(const char *literal)
{
    for (size_t at; (at = after_keyword(literal)) > 0;) {
        const char *next = literal + at + strspn(literal + at, " \t\r\n");

        literal += at;
        if (strcmp(literal, "'") == 0) /* the word alone, or at the end of a text */
            return false;
        if ((*next != '\0' && strchr("'=$%\\", *next) != NULL) || strncasecmp(next, "e'", 2) == 0 ||
            strncasecmp(next, "u&", 2) == 0)
            return true;
    }
    return false;
}

static bool is_word(const char *text, const struct token *t, const char *word)
{
    return t->end - t->begin == strlen(word) &&
           strncasecmp(text + t->begin, word, strlen(word)) == 0;
}

const char *sql_redact_passwords(const char *text, struct arena *mem)
{
    struct buf out = {0};
    struct lexer lx;
    struct token t;
    size_t done = 0; /* bytes of the text that `out` stands for */
    bool is_password = false, at_start = true, creates = false;
    bool has_code = false;   /* the statement's code may build a password in any way */
    bool may_follow = false; /* an earlier literal of the statement has led up to a password */
    enum status st;

    if (after_keyword(text) == 0)
        return text;
    lex_init(&lx, bytes_str(text), mem);
    while ((st = lex_next(&lx, &t, NULL)) == ST_OK && t.kind != 0) {
        const char *literal =
            t.kind == TK_SCONST ? arena_strndup(mem, text + done, t.end - done) : NULL;

        if (literal != NULL && (is_password || may_follow)) {
            buf_printf(&out, "%.*s%s", (int)(t.begin - done), text + done, mask);
        } else if (literal != NULL && (has_code || introduces_password(literal))) {
            put_unreadable(&out, literal, false);
            may_follow = after_keyword(literal) > 0;
        } else {
            buf_put(&out, text + done, t.end - done);
        }
        if (at_start) {
            creates = is_word(text, &t, "create") || t.kind == TK_EXPLAIN;
            has_code = t.kind == TK_DO;
        }
        has_code |= creates && (is_word(text, &t, "function") || is_word(text, &t, "procedure"));
        at_start = t.kind == LEX_SEMICOLON;
        may_follow &= !at_start;
        done = t.end;
        is_password = t.kind == TK_ID && strcmp(t.str, keyword) == 0;
    }
    if (st == ST_OK)
        buf_put(&out, text + done, strlen(text + done));
    else
        put_unreadable(&out, text + done, is_password);
    return buf_finish(&out, mem);
}
