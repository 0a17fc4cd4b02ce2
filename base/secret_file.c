#include "base/secret_file.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/command_output.h"
#include "base/text_file.h"

static const char no_break_space[] = "\xc2\xa0";

char *secret_trim(char *text)
{
    size_t len;

    while (*text == ' ' || *text == '\t' || strncmp(text, no_break_space, 2) == 0)
        text += *text == no_break_space[0] ? 2 : 1;
    for (len = strlen(text); len > 0; len--) {
        if (len > 1 && strncmp(text + len - 2, no_break_space, 2) == 0)
            len--;
        else if (text[len - 1] != ' ' && text[len - 1] != '\t')
            break;
    }
    text[len] = '\0';
    return text;
}

/* A secret that was written where the name of its file belongs must not be echoed. */
static bool may_be_secret(const char *path)
{
    return path[0] != '/' && strchr(path, '.') == NULL && strlen(path) >= 20;
}

static enum status check_access(const char *kind, const char *path, struct err *err)
{
    struct stat info;

    if (stat(path, &info) != 0) {
        const char *reason = strerror(errno);

        if (!may_be_secret(path))
            return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "cannot read %s \"%s\": %s",
                           kind, path, reason);
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "cannot read the %s: %s", kind,
                      reason);
        return err_hint(err, "The setting takes the name of a file, not the secret itself.");
    }
    if (!S_ISREG(info.st_mode))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "%s \"%s\" is not a regular file", kind, path);
    if ((info.st_mode & (S_IWGRP | S_IRWXO)) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "%s \"%s\" is accessible to other users (mode %04o)", kind, path,
                      (unsigned)info.st_mode & 07777);
        return err_hint(err, "Restrict it with \"chmod 600\", or 640 if its group must read it.");
    }
    return ST_OK;
}

static void cut_comment(char *line)
{
    for (char *p = line; *p != '\0'; p++)
        if ((*p == '#' || *p == ';') && (p == line || p[-1] == ' ' || p[-1] == '\t')) {
            *p = '\0';
            return;
        }
}

/* Returns what is wrong with the first line that fn refuses, or NULL. */
static const char *take_lines(char *text, secret_line_fn fn, void *arg, size_t *out_line)
{
    const char *problem = NULL;

    for (*out_line = 0; text != NULL && problem == NULL; ++*out_line) {
        char *line = strsep(&text, "\n");

        cut_comment(line);
        line = secret_trim(line);
        problem = *line == '\0' ? NULL : fn(arg, line);
    }
    return problem;
}

static void erase(struct buf *text)
{
    if (text->ptr != NULL)
        explicit_bzero(text->ptr, text->cap);
    buf_fini(text);
}

enum status secret_file_read(const char *kind, const char *path, secret_line_fn fn, void *arg,
                             struct err *err)
{
    enum status st;
    struct buf text = {0};
    struct err cause;
    const char *problem;
    size_t line;

    TRY(check_access(kind, path, err));
    if (text_file_read(path, SECRET_FILE_BYTES_MAX, &text, &cause) != ST_OK) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "unusable %s: %s", kind,
                      cause.msg);
        TRY(err_hint(err, "%s", cause.hint));
    }
    problem = take_lines((char *)text.ptr, fn, arg, &line);
    if (problem != NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s \"%s\", line %zu: %s", kind,
                     path, line, problem);
out:
    erase(&text);
    return st;
}

enum status secret_command_read(const char *command, secret_line_fn fn, void *arg, struct err *err)
{
    const struct command_limits limits = {SECRET_FILE_BYTES_MAX, SECRET_COMMAND_TIMEOUT_S};
    struct buf text = {0};
    const char *problem;
    enum status st;
    size_t line;

    TRY(command_output("the key command", command, limits, &text, err));
    TRY(text_normalize("output of the key command", &text, err));
    problem = take_lines((char *)text.ptr, fn, arg, &line);
    if (problem != NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                     "output of the key command, line %zu: %s", line, problem);
out:
    erase(&text);
    return st;
}
