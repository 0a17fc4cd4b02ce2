/*
 * lexer.h - the tokens of MySQL's dialect, read from a stream in bounded memory.
 *
 * Hides comments, escapes and the DELIMITER command. The contents of versioned comments are code.
 * Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_LEXER_H
#define MRD_TOOLS_IMPORT_LEXER_H

#include "tools/import/scanner.h"

enum token_kind {
    TOKEN_END_OF_INPUT,
    TOKEN_DELIMITER,
    TOKEN_WORD,
    TOKEN_QUOTED_NAME,
    TOKEN_STRING,
    TOKEN_NUMBER, /* with its minus sign */
    TOKEN_BINARY, /* a hexadecimal or bit literal, decoded */
    TOKEN_SYMBOL  /* any other single character */
};

struct token {
    enum token_kind kind;
    const char *text; /* has a terminating zero, and may contain others */
    size_t len;       /* a token longer than twice ROW_BYTES_MAX is truncated */
    int64_t line;
    bool has_double_quotes; /* a string, or a name under the sql_mode ANSI_QUOTES */
};

struct lexer {
    struct scanner in;
    struct token token; /* the current one; its text is valid until the next call */
    struct buf text;
    char delimiter[16];
    bool in_versioned_comment;
    bool awaits_trailer;   /* mysqldump's opening comment was seen, but not its closing one */
    bool is_postgres_dump; /* pg_dump's opening comment was seen */
};

/* Takes over `in`. */
void lexer_init(struct lexer *lx, const struct scanner *in);
void lexer_fini(struct lexer *lx);
enum status lexer_next(struct lexer *lx, struct err *err);
/* Reads the argument of a DELIMITER command, whose keyword is the current token. */
enum status lexer_read_delimiter(struct lexer *lx, struct err *err);

/* Whether the token is this keyword, in any case, or this symbol. */
bool token_is(const struct token *t, const char *text);

static inline bool token_is_symbol(const struct token *t, char symbol)
{
    return t->kind == TOKEN_SYMBOL && t->text[0] == symbol;
}

#endif
