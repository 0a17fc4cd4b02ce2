/*
 * auth_file.h - splits a file in the syntax of pg_hba.conf and pg_ident.conf into fields.
 *
 * Blanks separate the fields of a line, and commas the tokens of a field. Double quotes protect
 * both, as well as "#", which starts a comment. A final backslash continues the line. An unquoted
 * @NAME stands for all tokens of that file. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_AUTH_FILE_H
#define MRD_TOOLS_MERIDIAND_LOGIN_AUTH_FILE_H

#include "base/arena.h"

enum {
    AUTH_FILE_BYTES_MAX = 4 * 1024 * 1024, /* together with the files that it includes */
    AUTH_FILE_DEPTH_MAX = 10
};

struct auth_token {
    const char *text; /* valid UTF-8 */
    bool quoted;      /* it began with a quote, so it is not a keyword */
};

struct auth_field {
    struct auth_token *tokens;
    size_t n; /* 0 if the field consists of empty files */
};

struct auth_line {
    size_t number; /* of its first line in the file, from 1 */
    struct auth_field *fields;
    size_t n_fields;
    const char *error; /* why the line could not be split, or NULL */
};

struct auth_file {
    struct auth_line *lines; /* those that have a field or an error */
    size_t n;
};

/* Fails only if `path` itself cannot be read. The result lives in `mem`. */
enum status auth_file_read(const char *path, struct arena *mem, struct auth_file *out,
                           struct err *err) MRD_CHECKED;

/* Resolves a relative file name against the directory of the file that contains it. */
const char *auth_file_path(const char *containing_file, const char *name, struct arena *mem);

static inline bool auth_token_is(const struct auth_token *token, const char *keyword)
{
    return !token->quoted && strcmp(token->text, keyword) == 0;
}

#endif
