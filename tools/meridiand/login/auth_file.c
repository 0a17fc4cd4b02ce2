#include "tools/meridiand/login/auth_file.h"

#include <sys/stat.h>

#include "base/arena_array.h"
#include "base/text_file.h"
#include "sql/types/utf8.h"

/* Each file counts as at least this long, which bounds the number of inclusions. */
enum { FILE_COST_BYTES = 1024 };

struct reader {
    struct arena *mem;
    size_t bytes_read;
    int depth;
};

static enum status read_file(struct reader *r, const char *path, struct auth_file *out,
                             struct err *err);

const char *auth_file_path(const char *containing_file, const char *name, struct arena *mem)
{
    const char *slash = strrchr(containing_file, '/');

    if (name[0] == '/' || slash == NULL)
        return name;
    return arena_printf(mem, "%.*s/%s", (int)(slash - containing_file), containing_file, name);
}

/* Reads the next token into `text`. Returns false at the end of the line. *out_continues is set if
 * a comma follows the token directly. */
static bool next_token(const char **io_at, struct buf *text, bool *out_quoted, bool *out_continues)
{
    const char *p = *io_at + strspn(*io_at, " \t,");
    const char *start = p;
    bool in_quotes = false;

    buf_reset(text);
    *out_quoted = *p == '"';
    for (; *p != '\0' && (in_quotes || strchr(" \t,#", *p) == NULL); p++) {
        if (*p != '"')
            buf_put_u8(text, (uint8_t)*p);
        else if (in_quotes && p[1] == '"')
            buf_put_u8(text, (uint8_t)*p++);
        else
            in_quotes = !in_quotes;
    }
    buf_put_u8(text, 0);
    *out_continues = *p == ',';
    *io_at = p;
    return p != start;
}

static void add_token(struct arena *mem, struct auth_field *field, struct auth_token token)
{
    ARENA_EXTEND(mem, field->tokens, field->n);
    field->tokens[field->n++] = token;
}

/* Appends all tokens of a file to the field. Returns an error, or NULL. */
static const char *include(struct reader *r, const char *path, struct auth_field *field)
{
    struct auth_file file;
    struct err err;
    enum status st;

    if (r->depth == AUTH_FILE_DEPTH_MAX)
        return arena_printf(r->mem, "files are nested more than %d deep", AUTH_FILE_DEPTH_MAX);
    r->depth++;
    st = read_file(r, path, &file, &err);
    r->depth--;
    if (st != ST_OK)
        return arena_strdup(r->mem, err.msg);
    for (size_t i = 0; i < file.n; i++) {
        const struct auth_line *line = &file.lines[i];

        if (line->error != NULL)
            return line->error;
        for (size_t f = 0; f < line->n_fields; f++)
            for (size_t t = 0; t < line->fields[f].n; t++)
                add_token(r->mem, field, line->fields[f].tokens[t]);
    }
    return NULL;
}

static void split_line(struct reader *r, const char *path, const char *at, struct auth_line *line)
{
    struct buf text = {0};
    bool quoted, continues, begins_field = true;

    while (line->error == NULL && next_token(&at, &text, &quoted, &continues)) {
        const char *word = arena_strdup(r->mem, (const char *)text.ptr);
        struct auth_field *field;

        if (begins_field) {
            ARENA_EXTEND(r->mem, line->fields, line->n_fields);
            line->fields[line->n_fields++] = (struct auth_field){0};
        }
        begins_field = !continues;
        field = &line->fields[line->n_fields - 1];
        if (utf8_check(bytes_str(word), NULL) != ST_OK)
            line->error = "the line is not valid UTF-8";
        else if (!quoted && word[0] == '@' && word[1] != '\0')
            line->error = include(r, auth_file_path(path, word + 1, r->mem), field);
        else
            add_token(r->mem, field, (struct auth_token){word, quoted});
    }
    buf_fini(&text);
}

/* Copies the next line with its continuations, and returns how many lines that were. */
static size_t join_line(const char **io_at, struct buf *out)
{
    bool continues = true;
    size_t n = 0;

    buf_reset(out);
    while (continues && **io_at != '\0') {
        size_t len = strcspn(*io_at, "\n");

        continues = len > 0 && (*io_at)[len - 1] == '\\';
        buf_put(out, *io_at, len - continues);
        *io_at += len + ((*io_at)[len] == '\n');
        n++;
    }
    buf_put_u8(out, 0);
    return n;
}

static enum status read_text(struct reader *r, const char *path, struct buf *out, struct err *err)
{
    struct stat info;
    enum status st = ST_OK;

    /* Reading a pipe or standard input could block the node's main thread. */
    if (strcmp(path, "-") == 0 || (stat(path, &info) == 0 && !S_ISREG(info.st_mode)))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "\"%s\" is not a regular file",
                       path);
    if (r->bytes_read <= AUTH_FILE_BYTES_MAX)
        TRY(text_file_read(path, AUTH_FILE_BYTES_MAX, out, err));
    r->bytes_read += out->len > FILE_COST_BYTES ? out->len : FILE_COST_BYTES;
    if (r->bytes_read > AUTH_FILE_BYTES_MAX)
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                     "the included files are too many, or longer than %d bytes together",
                     AUTH_FILE_BYTES_MAX);
out:
    return st;
}

static enum status read_file(struct reader *r, const char *path, struct auth_file *out,
                             struct err *err)
{
    struct buf text = {0}, joined = {0};
    struct auth_file file = {0};
    size_t number = 1;
    enum status st;

    TRY(read_text(r, path, &text, err));
    for (const char *at = (const char *)text.ptr; *at != '\0';) {
        struct auth_line line = {.number = number};

        number += join_line(&at, &joined);
        split_line(r, path, (const char *)joined.ptr, &line);
        if (line.n_fields == 0)
            continue;
        ARENA_EXTEND(r->mem, file.lines, file.n);
        file.lines[file.n++] = line;
    }
    *out = file;
out:
    buf_fini(&text);
    buf_fini(&joined);
    return st;
}

enum status auth_file_read(const char *path, struct arena *mem, struct auth_file *out,
                           struct err *err)
{
    return read_file(&(struct reader){.mem = mem}, path, out, err);
}
