#include "tools/import/statement.h"

#include <inttypes.h>
#include <strings.h>

#include "tools/import/error.h"
#include "tools/import/text.h"

enum { STATEMENT_BYTES_MAX = 64 << 20 };

void statement_init(struct statement *s)
{
    *s = (struct statement){0};
    arena_init(&s->mem, 0);
}

void statement_fini(struct statement *s)
{
    arena_fini(&s->mem);
    ARRAY_FINI(&s->tokens);
}

enum status statement_read(struct statement *s, struct lexer *lx, struct err *err)
{
    arena_reset(&s->mem);
    s->tokens.n = s->at = 0;
    s->expected = NULL;
    for (;;) {
        struct token *copy = ARRAY_PUSH(&s->tokens);

        *copy = lx->token;
        copy->text = (const char *)arena_copy(&s->mem, bytes_of(copy->text, copy->len + 1)).ptr;
        if (copy->kind == TOKEN_DELIMITER || copy->kind == TOKEN_END_OF_INPUT)
            return ST_OK;
        if (s->mem.used + s->tokens.n * sizeof *copy > STATEMENT_BYTES_MAX)
            return import_error(err, "line %" PRId64 ": the statement needs more than %d MiB",
                                s->tokens.items[0].line, STATEMENT_BYTES_MAX >> 20);
        if (lexer_next(lx, err) != ST_OK)
            return err->st;
    }
}

enum status statement_status(const struct statement *s, struct err *err)
{
    if (s->expected == NULL)
        return ST_OK;
    return import_error(err, "line %" PRId64 ": syntax error: expected %s", s->error_line,
                        s->expected);
}

const struct token *statement_peek(const struct statement *s, size_t ahead)
{
    return &s->tokens.items[s->at + ahead < s->tokens.n ? s->at + ahead : s->tokens.n - 1];
}

bool statement_ended(const struct statement *s)
{
    return s->at + 1 >= s->tokens.n;
}

const struct token *statement_take(struct statement *s)
{
    const struct token *t = statement_peek(s, 0);

    s->at += !statement_ended(s);
    return t;
}

void statement_fail(struct statement *s, const char *expected)
{
    if (s->expected == NULL) {
        s->expected = expected;
        s->error_line = statement_peek(s, 0)->line;
    }
    s->at = s->tokens.n - 1;
}

bool statement_accept(struct statement *s, const char *phrase)
{
    size_t n = 0;

    while (*phrase != '\0') {
        const struct token *t = statement_peek(s, n++);
        size_t len = strcspn(phrase, " ");

        if ((t->kind != TOKEN_WORD && t->kind != TOKEN_SYMBOL) || t->len != len ||
            strncasecmp(t->text, phrase, len) != 0)
            return false;
        phrase += len + (phrase[len] == ' ');
    }
    s->at += n;
    return true;
}

void statement_expect(struct statement *s, const char *phrase)
{
    if (!statement_accept(s, phrase))
        statement_fail(s, text_quoted(&s->mem, '"', phrase));
}

bool statement_at_any(const struct statement *s, const char *list)
{
    const struct token *t = statement_peek(s, 0);

    return t->kind == TOKEN_WORD && text_in_list(bytes_of(t->text, t->len), list);
}

void statement_skip(struct statement *s)
{
    size_t depth = 0;

    do {
        const struct token *t = statement_take(s);

        depth += token_is_symbol(t, '(');
        depth -= depth > 0 && token_is_symbol(t, ')');
    } while (depth > 0 && !statement_ended(s));
    if (depth > 0)
        statement_fail(s, "\")\"");
}

const char *statement_name(struct statement *s, struct arena *mem)
{
    const struct token *t = statement_peek(s, 0);

    if (t->kind != TOKEN_WORD && t->kind != TOKEN_QUOTED_NAME && t->kind != TOKEN_STRING)
        statement_fail(s, "a name or a string");
    else if (text_valid_length(bytes_of(t->text, t->len)) != t->len)
        statement_fail(s, "text in UTF-8");
    else
        return arena_strdup(mem, statement_take(s)->text);
    return "";
}

const char *statement_object_name(struct statement *s, struct arena *mem)
{
    const char *name = statement_name(s, mem);

    return statement_accept(s, ".") ? statement_name(s, mem) : name;
}

int64_t statement_number(struct statement *s, int64_t max)
{
    const struct token *t = statement_peek(s, 0);
    uint64_t value;

    if (t->kind != TOKEN_NUMBER || strspn(t->text, "0123456789") != t->len) {
        statement_fail(s, "an integer");
        return 0;
    }
    value = strtoull(statement_take(s)->text, NULL, 10);
    return value > (uint64_t)max ? max : (int64_t)value;
}
