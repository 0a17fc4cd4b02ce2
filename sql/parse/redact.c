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

const char *sql_redact_passwords(const char *text, struct arena *mem)
{
    struct buf out = {0};
    struct lexer lx;
    struct token t;
    size_t done = 0; /* bytes of the text that `out` stands for */
    bool is_password = false, at_start = true, in_do = false;
    enum status st;

    if (after_keyword(text) == 0)
        return text;
    lex_init(&lx, bytes_str(text), mem);
    while ((st = lex_next(&lx, &t, NULL)) == ST_OK && t.kind != 0) {
        if (is_password && t.kind == TK_SCONST)
            buf_printf(&out, "%.*s%s", (int)(t.begin - done), text + done, mask);
        else if (in_do && t.kind == TK_SCONST) /* its code may build the password in any way */
            put_unreadable(&out, arena_strndup(mem, text + done, t.end - done), false);
        else
            buf_put(&out, text + done, t.end - done);
        in_do = at_start ? t.kind == TK_DO : in_do;
        at_start = t.kind == LEX_SEMICOLON;
        done = t.end;
        is_password = t.kind == TK_ID && strcmp(t.str, keyword) == 0;
    }
    if (st == ST_OK)
        buf_put(&out, text + done, strlen(text + done));
    else
        put_unreadable(&out, text + done, is_password);
    return buf_finish(&out, mem);
}
