#include "tools/meridian/shell.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/meridian/pager.h"
#include "tools/meridian/password.h"
#include "tools/meridian/transfer.h"

#define SAVEPOINT "meridian_shell_savepoint"

enum {
    LINE_SHOWN_MAX = 120, /* characters of a long line in an error */
    TABLE_FRAME = 5       /* lines of a table beside its rows, and the prompt */
};

/* What Ctrl-C must reach, from a signal handler: the statement that runs, or the line that is edited. */
static struct mrd_cancel *volatile interrupt_cancel;
static volatile sig_atomic_t interrupted;

static void on_interrupt(int sig)
{
    struct mrd_cancel *cancel = interrupt_cancel;

    (void)sig;
    interrupted = 1;
    if (cancel != NULL)
        mrd_cancel_now(cancel);
}

bool shell_interrupted(void)
{
    return interrupted != 0;
}

static void on_notice(void *arg, const struct mrd_error *notice)
{
    (void)arg;
    (void)fprintf(stderr, "%s:  %s\n", notice->severity, notice->message);
    if (notice->detail[0] != '\0')
        (void)fprintf(stderr, "DETAIL:  %s\n", notice->detail);
    if (notice->hint[0] != '\0')
        (void)fprintf(stderr, "HINT:  %s\n", notice->hint);
}

void shell_init(struct shell *sh)
{
    struct sigaction sa = {.sa_handler = on_interrupt};

    *sh = (struct shell){.table = table_defaults, .out = stdout, .pager = true};
    sigemptyset(&sa.sa_mask);
    (void)sigaction(SIGINT, &sa, NULL); /* no SA_RESTART: editing a line must end */
    (void)signal(SIGPIPE, SIG_IGN);     /* "| head" is seen as a write error */
}

void shell_fini(struct shell *sh)
{
    mrd_close(sh->conn);
    if (sh->out != stdout)
        (void)fclose(sh->out);
    free(sh->last);
    vars_free(sh->vars);
}

/* Variables that the shell itself obeys. False: the value is none for this one. */
static bool obey(struct shell *sh, const char *name, const char *value)
{
    bool on = value != NULL; /* \set NAME alone turns it on */
    bool boolean = value == NULL || *value == '\0' || vars_read_boolean(value, &on);

    if (strcmp(name, "ON_ERROR_ROLLBACK") == 0 && !boolean &&
        strcasecmp(value, "interactive") == 0) {
        sh->undo = UNDO_INTERACTIVE;
        return true;
    }
    if (strcmp(name, "ON_ERROR_ROLLBACK") == 0) {
        sh->undo = !boolean ? sh->undo : on ? UNDO_ALWAYS : UNDO_NEVER;
    } else if (strcmp(name, "AUTOCOMMIT") == 0) {
        sh->manual_commit = boolean ? !on : sh->manual_commit;
    } else if (strcmp(name, "ON_ERROR_STOP") == 0) {
        sh->on_error_stop = boolean ? on : sh->on_error_stop;
        sh->failed = false; /* what failed before does not stop the script now */
    } else {
        return true;
    }
    return boolean;
}

bool shell_set(struct shell *sh, const char *name, const char *value)
{
    if (!obey(sh, name, value))
        (void)fprintf(stderr, "%s is on or off, not \"%s\"\n", name, value);
    else if (!vars_set(&sh->vars, name, value))
        (void)fprintf(stderr, "\"%s\" is no name for a variable\n", name);
    else
        return true;
    sh->failed = true;
    return false;
}

bool shell_connect(struct shell *sh, const char *where)
{
    struct mrd_conn *conn = NULL;
    struct mrd_error err = {0};

    enum mrd_status st = mrd_connect(where, &conn, &err);

    if (st != MRD_OK && strstr(err.message, "no password supplied") != NULL && password_ask())
        st = mrd_connect(where, &conn, &err);
    if (st != MRD_OK) {
        (void)fprintf(stderr, "meridian: %s\n", err.message);
        return false;
    }
    mrd_close(sh->conn);
    sh->conn = conn;
    mrd_on_notice(conn, on_notice, NULL);
    if (sh->interactive && !sh->quiet)
        (void)printf("Connected to %s:%s as \"%s\", database \"%s\". \\? for help.\n",
                     mrd_host(conn), mrd_port(conn), mrd_user(conn), mrd_database(conn));
    return true;
}

/* Bytes that make up the first n characters of UTF-8. */
static size_t bytes_of_chars(const char *s, int n)
{
    size_t i = 0;

    while (n > 0 && s[i] != '\0') {
        i++;
        while (((unsigned char)s[i] & 0xc0) == 0x80)
            i++;
        n--;
    }
    return i;
}

/* "LINE 2: ..." and a caret under the character that the server names. */
static void show_place(const char *sql, int position)
{
    size_t at = bytes_of_chars(sql, position - 1), start = at, end = at, cut = 0;
    int line = 1, prefix;

    for (size_t i = 0; i < at; i++)
        line += sql[i] == '\n';
    while (start > 0 && sql[start - 1] != '\n')
        start--;
    end = at + strcspn(sql + at, "\n");
    if (at - start > LINE_SHOWN_MAX / 2)
        cut = at - LINE_SHOWN_MAX / 2;
    while (cut != 0 && ((unsigned char)sql[cut] & 0xc0) == 0x80)
        cut++;
    if (cut != 0)
        start = cut;
    if (end - start > LINE_SHOWN_MAX)
        end = start + LINE_SHOWN_MAX;
    while (end > at && ((unsigned char)sql[end] & 0xc0) == 0x80)
        end--;
    prefix = fprintf(stderr, "LINE %d: %s", line, cut != 0 ? "..." : "");
    (void)fprintf(stderr, "%.*s\n", (int)(end - start), sql + start);
    for (size_t i = start; i < at; i++)
        prefix += ((unsigned char)sql[i] & 0xc0) != 0x80;
    (void)fprintf(stderr, "%*s^\n", prefix, "");
}

/* FILE:LINE: of the place that the error names, or of the statement's first line. Its last line was read just now. */
static void show_file(const struct shell *sh, const struct mrd_error *e, const char *sql)
{
    size_t at = e->position > 0 ? bytes_of_chars(sql, e->position - 1) : 0;
    int line = sh->line;

    for (const char *p = strchr(sql + at, '\n'); p != NULL; p = strchr(p + 1, '\n'))
        line--;
    (void)fprintf(stderr, "%s:%d: ", sh->file, line);
}

/* An error with the place in the text that it names. */
static void show_error(const struct shell *sh, const struct mrd_error *e, const char *sql)
{
    (void)fflush(stdout); /* what came before the error stands before it */
    if (sh->file != NULL)
        show_file(sh, e, sql);
    if (e->sqlstate[0] != '\0')
        (void)fprintf(stderr, "%s:  %s: %s\n", e->severity, e->sqlstate, e->message);
    else
        (void)fprintf(stderr, "ERROR:  %s\n", e->message);
    if (e->position > 0)
        show_place(sql, e->position);
    if (e->detail[0] != '\0')
        (void)fprintf(stderr, "DETAIL:  %s\n", e->detail);
    if (e->hint[0] != '\0')
        (void)fprintf(stderr, "HINT:  %s\n", e->hint);
    if (e->context[0] != '\0')
        (void)fprintf(stderr, "CONTEXT:  %s\n", e->context);
}

/* Through a pager, if it is for somebody at a terminal and longer than that. */
static enum mrd_status print_table(struct shell *sh, struct mrd_rows *rows)
{
    bool long_one = sh->interactive && sh->pager && sh->out == stdout &&
                    mrd_count(rows) + TABLE_FRAME > pager_lines();
    FILE *pager = long_one ? pager_open() : NULL;
    enum mrd_status st;

    sh->table.screen_width = sh->out == stdout ? pager_columns() : SIZE_MAX;
    st = table_print(pager != NULL ? pager : sh->out, rows, &sh->table);
    pager_close(pager);
    return st;
}

static enum mrd_status print_results(struct shell *sh, struct mrd_rows *rows)
{
    enum mrd_status st;

    do {
        if (mrd_columns(rows) != 0 || mrd_count(rows) != 0) {
            st = print_table(sh, rows);
            if (st != MRD_DONE)
                return st;
        } else if (!sh->quiet && *mrd_command(rows) != '\0') {
            (void)fprintf(sh->out, "%s\n", mrd_command(rows));
        }
        st = mrd_next_result(rows);
    } while (st == MRD_OK);
    return st;
}

/* \gset: a variable for each column of the one row. */
static enum mrd_status run_into_vars(struct shell *sh, const char *sql)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_query(sh->conn, sql, &rows);

    if (st != MRD_OK)
        return st;
    if (mrd_count(rows) != 1 || mrd_next(rows) != MRD_OK) {
        (void)fprintf(stderr, "\\gset needs one row, not %zu\n", mrd_count(rows));
        sh->failed = true;
    }
    for (size_t i = 0; mrd_count(rows) == 1 && i < mrd_columns(rows); i++) {
        struct buf name = {0};

        buf_printf(&name, "%s%s%c", sh->to_vars, mrd_column_name(rows, i), '\0');
        (void)shell_set(sh, (char *)name.ptr, /* sh->failed knows */
                        mrd_is_null(rows, i) ? NULL : mrd_get_text(rows, i));
        buf_fini(&name);
    }
    mrd_rows_close(rows);
    return MRD_OK;
}

/* \gexec: all values but NULLs, row by row. */
static enum mrd_status run_into_values(struct shell *sh, const char *sql)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_query(sh->conn, sql, &rows);

    while (st == MRD_OK && mrd_next(rows) == MRD_OK) {
        for (size_t i = 0; i < mrd_columns(rows); i++)
            if (!mrd_is_null(rows, i))
                buf_printf(sh->to_values, "%s%c", mrd_get_text(rows, i), '\0');
    }
    mrd_rows_close(rows);
    return st;
}

static enum mrd_status run_and_print(struct shell *sh, const char *sql)
{
    struct mrd_rows *rows = NULL;
    bool streams = sh->table.format == TABLE_CSV || sh->table.format == TABLE_UNALIGNED;
    enum mrd_status st =
        streams ? mrd_stream(sh->conn, sql, &rows) : mrd_query(sh->conn, sql, &rows);

    if (st == MRD_OK)
        st = print_results(sh, rows);
    mrd_rows_close(rows);
    return st == MRD_DONE ? MRD_OK : st;
}

/* A statement of the shell's own, which says nothing unless it fails. */
static bool run_unseen(struct shell *sh, const char *sql)
{
    struct mrd_rows *rows = NULL;
    bool ok = mrd_query(sh->conn, sql, &rows) == MRD_OK;

    mrd_rows_close(rows);
    if (!ok) {
        show_error(sh, mrd_error(sh->conn), sql);
        sh->failed = true;
    }
    return ok;
}

static bool begins_with_any(const char *sql, const char *const *phrases)
{
    for (; *phrases != NULL; phrases++)
        if (split_begins_with(sql, *phrases))
            return true;
    return false;
}

/* With AUTOCOMMIT off a block begins before any statement that can stand in one. */
static bool needs_begin(const struct shell *sh, const char *sql)
{
    static const char *const outside[] = {"abort",
                                          "begin",
                                          "start",
                                          "commit",
                                          "end",
                                          "rollback",
                                          "vacuum",
                                          "discard all",
                                          "create database",
                                          "drop database",
                                          "alter cluster",
                                          "create index concurrently",
                                          "create unique index concurrently",
                                          "drop index concurrently",
                                          NULL};

    return sh->manual_commit && mrd_txn_state(sh->conn) == MRD_IDLE &&
           !begins_with_any(sql, outside);
}

/* ON_ERROR_ROLLBACK. Those that set or end savepoints themselves would get in the way of the shell's, or take it along. */
static bool needs_savepoint(const struct shell *sh, const char *sql)
{
    static const char *const own[] = {"savepoint", "release", "rollback",        "commit",
                                      "end",       "abort",   "set transaction", NULL};

    return (sh->undo == UNDO_ALWAYS || (sh->undo == UNDO_INTERACTIVE && sh->interactive)) &&
           mrd_txn_state(sh->conn) == MRD_IN_TRANSACTION && !begins_with_any(sql, own);
}

static void end_savepoint(struct shell *sh)
{
    if (mrd_connected(sh->conn) && mrd_txn_state(sh->conn) != MRD_IDLE)
        (void)run_unseen(sh, /* sh->failed knows */
                         mrd_txn_state(sh->conn) == MRD_FAILED_TRANSACTION
                             ? "ROLLBACK TO " SAVEPOINT "; RELEASE " SAVEPOINT
                             : "RELEASE " SAVEPOINT);
}

/* The statement is run; a lost connection is made again, for the statements that follow. */
static bool run_one(struct shell *sh, const char *sql)
{
    int64_t start = mono_now();
    struct mrd_cancel *cancel = mrd_cancel_new(sh->conn);
    enum mrd_status st;

    if (sh->echo)
        (void)fprintf(sh->out, "%s\n", sql);
    interrupt_cancel = cancel;
    interrupted = 0;
    if (transfer_is_copy(sql))
        st = transfer_run(sh, sql);
    else if (sh->to_values != NULL)
        st = run_into_values(sh, sql);
    else
        st = sh->to_vars != NULL ? run_into_vars(sh, sql) : run_and_print(sh, sql);
    interrupt_cancel = NULL;
    mrd_cancel_free(cancel);
    if (st != MRD_OK) {
        show_error(sh, mrd_error(sh->conn), sql);
        sh->failed = true;
    }
    if (sh->timing)
        (void)fprintf(sh->out, "Time: %.3f ms\n", (double)(mono_now() - start) / NS_PER_MS);
    (void)fflush(sh->out);
    if (!mrd_connected(sh->conn)) {
        (void)fprintf(stderr, "The connection was lost. Trying again: ");
        if (mrd_reconnect(sh->conn) != MRD_OK) {
            (void)fprintf(stderr, "%s\n", mrd_error(sh->conn)->message);
            sh->quit = !sh->interactive;
        } else {
            (void)fprintf(stderr, "now on %s:%s.\n", mrd_host(sh->conn), mrd_port(sh->conn));
        }
    }
    return st == MRD_OK;
}

bool shell_run(struct shell *sh, const char *sql)
{
    bool guarded, ok;

    if (needs_begin(sh, sql) && !run_unseen(sh, "BEGIN"))
        return false;
    guarded = needs_savepoint(sh, sql);
    if (guarded && !run_unseen(sh, "SAVEPOINT " SAVEPOINT))
        return false;
    ok = run_one(sh, sql);
    if (guarded)
        end_savepoint(sh);
    return ok;
}

void shell_run_values(struct shell *sh, const char *sql)
{
    struct buf values = {0}; /* each with its zero */
    bool ok;

    sh->to_values = &values;
    ok = shell_run(sh, sql);
    sh->to_values = NULL;
    for (size_t at = 0; ok && at < values.len; at += strlen((char *)values.ptr + at) + 1) {
        if (!shell_run(sh, (char *)values.ptr + at))
            ok = !sh->on_error_stop && !shell_interrupted();
    }
    buf_fini(&values);
}

static void make_prompt(const struct shell *sh, const struct split *split, char *out, size_t size)
{
    static const char inside[] = {
        [SPLIT_PLAIN] = '-', [SPLIT_QUOTE] = '\'', [SPLIT_ESCAPE_QUOTE] = '\'',
        [SPLIT_IDENT] = '"', [SPLIT_DOLLAR] = '$', [SPLIT_COMMENT] = '*'};
    static const char *const state[] = {
        [MRD_IDLE] = "", [MRD_IN_TRANSACTION] = "*", [MRD_FAILED_TRANSACTION] = "!"};
    char sign = '=';

    if (!branch_is_active(sh->branches))
        sign = '@';
    else if (split->paren_depth > 0 && split->in == SPLIT_PLAIN)
        sign = '(';
    else if (!split_is_empty(split) || split->in != SPLIT_PLAIN)
        sign = inside[split->in];
    (void)snprintf(out, size, "%s%c%s> ", mrd_database(sh->conn), sign,
                   state[mrd_txn_state(sh->conn)]);
}

static void run_statement(struct shell *sh, struct input *in, struct split *split)
{
    if (!split_is_empty(split) || split->in != SPLIT_PLAIN) {
        buf_put_u8(&split->text, '\0');
        free(sh->last);
        sh->last = xstrdup((char *)split->text.ptr);
        split->text.ptr[split->text.len - 1] = ';';
        buf_put_u8(&split->text, '\0');
        if (sh->interactive)
            input_remember(in, (char *)split->text.ptr);
        (void)shell_run(sh, sh->last);
    }
    split_reset(split);
}

static void take_line(struct shell *sh, struct input *in, struct split *split, const char *line)
{
    while (*line != '\0' && !sh->quit && !(sh->failed && sh->on_error_stop)) {
        switch (split_feed(split, &line)) {
        case SPLIT_MORE:
            return;
        case SPLIT_STATEMENT:
            if (sh->branches == NULL || branch_is_active(sh->branches))
                run_statement(sh, in, split);
            else
                branch_discard(sh->branches, split);
            break;
        case SPLIT_COMMAND:
            if (sh->interactive && split_is_empty(split))
                input_remember(in, line);
            line = shell_command(sh, line, split);
            break;
        }
    }
    if (*line == '\0' && (!split_is_empty(split) || split->in != SPLIT_PLAIN))
        buf_put_u8(&split->text, '\n'); /* an empty line inside a statement */
}

void shell_take_line(struct shell *sh, struct split *split, const char *line)
{
    char *own = xstrdup(line); /* a COPY in it reads on, over the input's line */

    take_line(sh, sh->in, split, own);
    free(own);
}

/* What people type who do not know the backslash yet; as in psql, alone on a line of a terminal. */
static bool take_plain_word(struct shell *sh, const char *line)
{
    size_t len = strcspn(line, " \t;");

    if (line[len + strspn(line + len, " \t;")] != '\0')
        return false;
    if (len == 4 && strncasecmp(line, "help", len) == 0)
        shell_help();
    else if (len == 4 &&
             (strncasecmp(line, "exit", len) == 0 || strncasecmp(line, "quit", len) == 0))
        sh->quit = true;
    else
        return false;
    return true;
}

int shell_loop(struct shell *sh, struct input *in)
{
    struct split split;
    struct input *outer = sh->in;
    struct branches branches = {0}, *outer_branches = sh->branches;
    bool at_end = false;

    split_init(&split);
    split.vars = &sh->vars;
    sh->in = in;
    sh->branches = &branches;
    while (!sh->quit && !at_end && !(sh->failed && sh->on_error_stop)) {
        const char *line = NULL;
        char prompt[128];

        make_prompt(sh, &split, prompt, sizeof prompt);
        switch (input_read(in, prompt, &line)) {
        case INPUT_LINE:
            sh->line++;
            if (!sh->interactive || !split_is_empty(&split) || !take_plain_word(sh, line))
                shell_take_line(sh, &split, line);
            break;
        case INPUT_INTERRUPTED:
            (void)fputc('\n', stdout);
            split_reset(&split);
            branches.n = 0;
            break;
        case INPUT_END:
            at_end = true;
            break;
        }
    }
    if (at_end && sh->interactive)
        (void)fputs("\\q\n", stdout);
    if (at_end && branches.n > 0) {
        (void)fputs("\\if: the input ends before its \\endif\n", stderr);
        sh->failed = true;
        split_reset(&split);
    }
    /* The last statement of a pipe needs no semicolon. What a script left open swallowed the rest of it: the server says so. */
    if (at_end && (split.in == SPLIT_PLAIN || !sh->interactive)) {
        if (split.text.len > 0 && split.text.ptr[split.text.len - 1] == '\n')
            split.text.len--; /* an error's line is counted from the last one read */
        run_statement(sh, in, &split);
    }
    split_fini(&split);
    sh->in = outer;
    sh->branches = outer_branches;
    if (!mrd_connected(sh->conn))
        return SHELL_NO_CONNECTION;
    return sh->failed && sh->on_error_stop ? SHELL_SCRIPT_ERROR : SHELL_OK;
}

int shell_file(struct shell *sh, const char *path)
{
    FILE *from = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    const struct shell outer = *sh;
    struct input *in;
    int rc;

    if (from == NULL) {
        (void)fprintf(stderr, "%s: %s\n", path, strerror(errno));
        sh->failed = true;
        return SHELL_FAILED;
    }
    if (sh->depth == SHELL_INCLUDE_MAX) {
        (void)fprintf(stderr, "%s: files include each other more than %d deep\n", path,
                      SHELL_INCLUDE_MAX);
        sh->failed = true;
        (void)fclose(from);
        return SHELL_FAILED;
    }
    in = input_stream(from);
    sh->depth++;
    sh->interactive = false;
    sh->file = path;
    sh->line = 0;
    rc = shell_loop(sh, in);
    sh->interactive = outer.interactive;
    sh->file = outer.file;
    sh->line = outer.line;
    sh->depth--;
    input_close(in);
    if (from != stdin)
        (void)fclose(from);
    return rc;
}
