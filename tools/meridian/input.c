#include "tools/meridian/input.h"

#include <ctype.h>
#include <errno.h>
#include <histedit.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/text_file.h"
#include "tools/meridian/complete.h"
#include "tools/meridian/escape.h"

enum { HISTORY_MAX = 2000 };

struct input {
    struct text_reader stream; /* unused on a terminal */
    struct err error;
    EditLine *el; /* NULL unless it is a terminal */
    History *history;
    char *history_file; /* NULL: there is no home */
    const char *prompt; /* of the read that runs */
    struct buf line;
    struct complete *words; /* borrowed */
};

static char *prompt_of(EditLine *el)
{
    struct input *in = NULL;

    (void)el_get(el, EL_CLIENTDATA, &in); /* set when it was made */
    return (char *)(uintptr_t)in->prompt; /* libedit only reads it */
}

static char *home_file(const char *name)
{
    const char *home = getenv("HOME");
    char *path;
    size_t size;

    if (home == NULL || *home == '\0')
        return NULL;
    size = strlen(home) + strlen(name) + 2;
    path = xmalloc(size);
    (void)snprintf(path, size, "%s/%s", home, name);
    return path;
}

/* How many letters all words have in common, in any case. */
static size_t common_length(const char *const *words, size_t n)
{
    size_t len = strlen(words[0]);

    for (size_t i = 1; i < n; i++)
        while (strncasecmp(words[0], words[i], len) != 0)
            len--;
    return len;
}

static void list_words(const char *const *words, size_t n)
{
    (void)putchar('\n');
    for (size_t i = 0; i < n; i++) {
        escape_text(stdout, words[i]);
        (void)fputs(i + 1 < n ? "  " : "\n", stdout);
    }
    (void)fflush(stdout);
}

/* What was typed in small letters goes on in small letters. */
static void insert_rest(EditLine *el, const char *word, size_t from, size_t to, bool small)
{
    for (size_t i = from; i < to; i++) {
        char letter[2] = {small ? (char)tolower((unsigned char)word[i]) : word[i], '\0'};

        if (el_insertstr(el, letter) != 0)
            return; /* the line is full */
    }
}

/* TAB: as much as is certain; what there is to choose from, if nothing is. */
static unsigned char on_tab(EditLine *el, int ch)
{
    const LineInfo *line = el_line(el);
    const char *begin = line->cursor;
    const char *const *words;
    struct input *in = NULL;
    size_t len, n, common;

    (void)ch;
    (void)el_get(el, EL_CLIENTDATA, &in); /* set when it was made */
    while (begin > line->buffer && (isalnum((unsigned char)begin[-1]) || begin[-1] == '_' ||
                                    (unsigned char)begin[-1] >= 0x80))
        begin--;
    len = (size_t)(line->cursor - begin);
    if (len == 0)
        return CC_ERROR;
    n = complete_find(in->words, begin, len, &words);
    if (n == 0)
        return CC_ERROR;
    common = common_length(words, n);
    if (common == len && n > 1) {
        list_words(words, n);
        return CC_REDISPLAY;
    }
    insert_rest(el, words[0], len, common, islower((unsigned char)begin[len - 1]) != 0);
    if (n == 1)
        (void)el_insertstr(el, " "); /* without room: no blank */
    return CC_REFRESH;
}

struct input *input_terminal(struct complete *words)
{
    struct input *in = xcalloc(1, sizeof *in);
    HistEvent ev;

    text_reader_init(&in->stream, stdin);
    in->el = el_init("meridian", stdin, stdout, stderr);
    if (in->el == NULL) /* a terminal that libedit cannot drive: plain lines */
        return in;
    in->history = history_init();
    in->history_file = home_file(".meridian_history");
    in->prompt = "";
    (void)history(in->history, &ev, H_SETSIZE, HISTORY_MAX);
    (void)history(in->history, &ev, H_SETUNIQUE, 1);
    if (in->history_file != NULL)
        (void)history(in->history, &ev, H_LOAD,
                      in->history_file); /* the first time there is none */
    (void)el_set(in->el, EL_CLIENTDATA, in);
    (void)el_set(in->el, EL_PROMPT, prompt_of);
    (void)el_set(in->el, EL_EDITOR, "emacs");
    (void)el_set(in->el, EL_HIST, history, in->history);
    in->words = words;
    (void)el_set(in->el, EL_ADDFN, "mrd-complete", "complete words, tables and columns", on_tab);
    (void)el_set(in->el, EL_BIND, "^I", "mrd-complete", NULL);
    (void)el_set(in->el, EL_BIND, "^R", "em-inc-search-prev", NULL);
    (void)el_source(in->el, NULL); /* the user's ~/.editrc, if there is one */
    return in;
}

struct input *input_stream(FILE *from)
{
    struct input *in = xcalloc(1, sizeof *in);

    text_reader_init(&in->stream, from);
    return in;
}

void input_close(struct input *in)
{
    HistEvent ev;

    if (in == NULL)
        return;
    if (in->history != NULL) {
        if (in->history_file != NULL)
            (void)history(in->history, &ev, H_SAVE,
                          in->history_file); /* a lost history is no error */
        history_end(in->history);
    }
    if (in->el != NULL)
        el_end(in->el);
    free(in->history_file);
    buf_fini(&in->line);
    text_reader_fini(&in->stream);
    free(in);
}

static enum input_result result_of(enum status st)
{
    return st == ST_OK ? INPUT_LINE : st == ST_NOTFOUND ? INPUT_END : INPUT_FAILED;
}

static enum input_result read_terminal(struct input *in, const char *prompt, struct bytes *out)
{
    const char *got;
    int n = 0;

    in->prompt = prompt;
    errno = 0;
    got = el_gets(in->el, &n);
    if (got == NULL || n <= 0)
        return errno == EINTR ? INPUT_INTERRUPTED : INPUT_END;
    *out = bytes_str(got);
    return INPUT_LINE;
}

enum input_result input_read(struct input *in, const char *prompt, const char **out)
{
    struct bytes line = {0};
    enum input_result got = in->el != NULL
                                ? read_terminal(in, prompt, &line)
                                : result_of(text_reader_line(&in->stream, &line, &in->error));

    if (got != INPUT_LINE)
        return got;
    if (line.len > 0 && line.ptr[line.len - 1] == (uint8_t)input_line_end(in))
        line.len--;
    buf_assign(&in->line, line);
    buf_put_u8(&in->line, '\0');
    *out = (const char *)in->line.ptr;
    return INPUT_LINE;
}

enum input_result input_read_data(struct input *in, const char *prompt, struct bytes *out)
{
    return in->el != NULL ? read_terminal(in, prompt, out)
                          : result_of(text_reader_data(&in->stream, out, &in->error));
}

char input_line_end(const struct input *in)
{
    return in->stream.line_end;
}

const struct err *input_error(const struct input *in)
{
    return &in->error;
}

void input_remember(struct input *in, const char *statement)
{
    HistEvent ev;

    if (in->history != NULL)
        (void)history(in->history, &ev, H_ENTER, statement); /* without memory: not remembered */
}
