#include "tools/meridian/transfer.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/clock.h"
#include "tools/meridian/home.h"
#include "tools/meridian/output.h"

enum { PROGRESS_EVERY_MS = 200 };

struct transfer {
    struct shell *sh;
    struct bytes unsent; /* the rest of a line of the shell's input */
    bool input_ended;    /* the end marker or the end of the input has been read */
    bool shows, shown;
    uint64_t bytes, lines;
    int64_t began, next_report;
};

static void count(struct transfer *t, const char *data, size_t len)
{
    int64_t now;

    if (!t->shows)
        return;
    t->bytes += len;
    for (size_t i = 0; i < len; i++)
        t->lines += data[i] == '\n';
    now = mono_now();
    if (now < t->next_report)
        return;
    t->next_report = now + PROGRESS_EVERY_MS * NS_PER_MS;
    t->shown = true;
    (void)fprintf(stderr, "\r%" PRIu64 " lines, %.1f MB, %.1f s", t->lines, (double)t->bytes / 1e6,
                  (double)(now - t->began) / NS_PER_MS / 1000);
}

static long read_file(void *arg, char *into, size_t size)
{
    struct transfer *t = arg;
    size_t n = fread(into, 1, size, t->sh->data);

    count(t, into, n);
    return ferror(t->sh->data) || shell_interrupted() ? -1 : (long)n;
}

static bool is_end_marker(struct bytes line)
{
    while (line.len > 2 && (line.ptr[line.len - 1] == '\n' || line.ptr[line.len - 1] == '\r'))
        line.len--;
    return bytes_eq(line, bytes_str("\\."));
}

static long read_input(void *arg, char *into, size_t size)
{
    struct transfer *t = arg;

    if (t->unsent.len == 0) {
        enum input_result got = input_read_data(t->sh->in, ">> ", &t->unsent);

        t->input_ended = got != INPUT_LINE || is_end_marker(t->unsent);
        if (got != INPUT_LINE)
            return got == INPUT_END ? 0 : -1;
        t->sh->line++;
        if (t->input_ended)
            return 0;
    }
    if (size > t->unsent.len)
        size = t->unsent.len;
    memcpy(into, t->unsent.ptr, size);
    t->unsent = bytes_of(t->unsent.ptr + size, t->unsent.len - size);
    return (long)size;
}

static bool write_data(void *arg, const char *data, size_t len)
{
    struct transfer *t = arg;

    count(t, data, len);
    return fwrite(data, 1, len, t->sh->data != NULL ? t->sh->data : t->sh->out) == len;
}

static const char *skip_blanks(const char *p)
{
    while (isspace((unsigned char)*p))
        p++;
    return p;
}

static bool is_word_at(const char *p, const char *word)
{
    size_t n = strlen(word);

    return strncasecmp(p, word, n) == 0 && !isalnum((unsigned char)p[n]) && p[n] != '_';
}

/* The FROM or TO that stands outside quotes and parentheses; NULL if there is none. */
static const char *find_direction(const char *text)
{
    char quote = '\0';
    int depth = 0;

    for (const char *p = text; *p != '\0'; p++) {
        if (quote != '\0')
            quote = *p == quote ? '\0' : quote;
        else if (*p == '\'' || *p == '"')
            quote = *p;
        else if (*p == '(' || *p == ')')
            depth += *p == '(' ? 1 : -1;
        else if (depth == 0 && p > text && strchr(" \t\r\n)\"", p[-1]) != NULL &&
                 (is_word_at(p, "from") || is_word_at(p, "to")))
            return p;
    }
    return NULL;
}

/* The data of a failed COPY FROM STDIN follows it in a script, and must not be run as SQL. */
static void skip_input(struct transfer *t)
{
    char discarded[4096];

    while (!t->input_ended && !shell_interrupted())
        (void)read_input(t, discarded, sizeof discarded);
}

bool transfer_is_copy(const char *sql)
{
    return split_begins_with(sql, "copy");
}

enum mrd_status transfer_run(struct shell *sh, const char *sql)
{
    const char *direction = find_direction(sql);
    bool to_output = sh->data == NULL && direction != NULL && is_word_at(direction, "to");
    bool from_script = sh->data == NULL && sh->in == sh->script && !sh->interactive &&
                       direction != NULL && is_word_at(direction, "from") &&
                       is_word_at(skip_blanks(direction + strlen("from")), "stdin");
    struct transfer t = {.sh = sh, .began = mono_now()};
    const struct mrd_copy io = {
        .read = sh->data != NULL ? read_file : read_input, .write = write_data, .arg = &t};
    int64_t rows = 0;
    enum mrd_status st;

    t.shows = sh->data != NULL && !sh->quiet && isatty(STDERR_FILENO) == 1;
    t.next_report = t.began + PROGRESS_EVERY_MS * NS_PER_MS;
    st = mrd_copy(sh->conn, sql, &io, &rows);
    sh->n_rows = rows;
    if (st != MRD_OK && from_script)
        skip_input(&t);
    if (t.shown)
        (void)fputs("\r\033[K", stderr);
    if (st == MRD_OK && !sh->quiet && !to_output)
        (void)fprintf(sh->out, "COPY %" PRId64 "\n", rows);
    return st;
}

/* A word, or a text in single quotes; returns what follows it. */
static const char *take_path(const char *p, struct buf *out)
{
    if (*p != '\'') {
        for (; *p != '\0' && *p != ';' && !isspace((unsigned char)*p); p++)
            buf_put(out, p, 1);
    } else {
        for (p++; *p != '\0' && (*p != '\'' || *++p == '\''); p++)
            buf_put(out, p, 1);
    }
    buf_put_u8(out, '\0');
    return p;
}

static bool run_with_file(struct shell *sh, const char *sql, const char *path, const char *mode)
{
    bool ok;

    sh->data = fopen(path, mode);
    if (sh->data == NULL) {
        perror(path);
        return false;
    }
    ok = shell_run(sh, sql);
    if (*mode == 'r')
        (void)fclose(sh->data); /* read_file has seen any error */
    else if (!output_close(sh, sh->data))
        ok = false;
    sh->data = NULL;
    return ok;
}

/* pstdin and pstdout are the process's own streams, whichever script runs and whatever \o says. */
static bool run_with_standard_streams(struct shell *sh, const char *sql)
{
    const struct shell before = *sh;
    bool ok;

    if (sh->standard_input == NULL) {
        (void)fputs("\\copy: pstdin and pstdout are not available in the rc file\n", stderr);
        return false;
    }
    sh->in = sh->standard_input;
    sh->out = stdout;
    ok = shell_run(sh, sql);
    if (sh->in != before.in)
        sh->line = before.line;
    sh->in = before.in;
    sh->out = before.out;
    return ok;
}

static bool names_stream(const char *word, const char *input, const char *output)
{
    return strcasecmp(word, input) == 0 || strcasecmp(word, output) == 0;
}

bool transfer_command(struct shell *sh, const char *text)
{
    const char *direction = find_direction(text), *place, *options;
    struct buf path = {0}, sql = {0};
    bool in, ok;

    in = direction != NULL && is_word_at(direction, "from");
    place = direction == NULL ? "" : skip_blanks(direction + strlen(in ? "from" : "to"));
    if (*place == '\0' || is_word_at(place, "program")) {
        (void)fputs(
            "\\copy TABLE [(COLUMNS)] | (QUERY)  from | to  FILE | stdin | stdout  [OPTIONS]\n",
            stderr);
        return false;
    }
    options = take_path(place, &path);
    home_expand(&path);
    buf_printf(&sql, "COPY %.*s%s%s%c", (int)(direction - text), text,
               in ? "FROM STDIN" : "TO STDOUT", options, '\0');
    if (*place != '\'' && names_stream((char *)path.ptr, "stdin", "stdout"))
        ok = shell_run(sh, (char *)sql.ptr);
    else if (*place != '\'' && names_stream((char *)path.ptr, "pstdin", "pstdout"))
        ok = run_with_standard_streams(sh, (char *)sql.ptr);
    else
        ok = run_with_file(sh, (char *)sql.ptr, (char *)path.ptr, in ? "re" : "we");
    buf_fini(&path);
    buf_fini(&sql);
    return ok;
}
