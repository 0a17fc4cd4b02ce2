#include "tools/meridian/output.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/meridian/home.h"
#include "tools/meridian/pset.h"

FILE *output_open(struct shell *sh, const char *path)
{
    FILE *to = *path == '|' ? NULL : fopen(path, "we");

    if (to != NULL)
        return to;
    (void)fprintf(stderr, "%s: %s\n", path,
                  *path == '|' ? "output to a program is not supported" : strerror(errno));
    sh->failed = true;
    return NULL;
}

static bool lost(struct shell *sh, int error)
{
    bool in_script = sh->branches != NULL;

    if (error != EPIPE || in_script) /* "-c ... | head" needs no message */
        (void)fprintf(stderr, "meridian: could not write the output: %s\n", strerror(error));
    sh->failed = sh->output_lost = true;
    return false;
}

bool output_flush(struct shell *sh, FILE *to)
{
    int error = fflush(to) != 0 ? errno : ferror(to) ? EIO : 0;

    clearerr(to); /* an error is reported once */
    return error == 0 || lost(sh, error);
}

bool output_close(struct shell *sh, FILE *to)
{
    bool flushed = output_flush(sh, to);

    if (to != stdout && fclose(to) != 0 && flushed)
        return lost(sh, errno);
    return flushed;
}

bool output_redirect(struct shell *sh, const char *path)
{
    FILE *to = *path == '\0' ? stdout : output_open(sh, path), *previous = sh->out;

    if (to == NULL)
        return false;
    sh->out = to;
    return output_close(sh, previous);
}

/* Applies the words from "(NAME=VALUE" to "NAME=VALUE)", and moves *io_word past them. */
static bool apply_options(struct shell *sh, const struct arguments *args, const char **io_word)
{
    const char *first = *io_word;
    bool ok = true, closed = false;

    for (; ok && !closed && *io_word != NULL; *io_word = arguments_next(args, *io_word)) {
        char *option = xstrdup(*io_word + (*io_word == first));
        size_t len = strlen(option);

        closed = len > 0 && option[len - 1] == ')';
        option[len - closed] = '\0';
        ok = *option == '\0' || pset_assign(sh, option);
        free(option);
    }
    if (ok && !closed)
        (void)fputs("\\g: missing right parenthesis\n", stderr);
    return ok && closed;
}

static void run_into_file(struct shell *sh, const char *sql, const char *path)
{
    FILE *to = output_open(sh, path), *previous = sh->out;

    if (to == NULL)
        return;
    sh->out = to;
    (void)shell_run(sh, sql); /* sets sh->failed */
    sh->out = previous;
    (void)output_close(sh, to); /* sets sh->failed */
}

void output_run(struct shell *sh, const char *sql, const struct arguments *args)
{
    const struct table_options table = sh->table;
    const bool pager = sh->pager;
    const char *word = arguments_next(args, NULL);
    struct buf path = {0};

    if (word != NULL && *word == '(' && !apply_options(sh, args, &word)) {
        sh->failed = true;
    } else if (word == NULL) {
        (void)shell_run(sh, sql); /* sets sh->failed */
    } else {
        arguments_join(args, word, " ", &path);
        home_expand(&path);
        run_into_file(sh, sql, (char *)path.ptr);
    }
    buf_fini(&path);
    sh->table = table;
    sh->pager = pager;
}
