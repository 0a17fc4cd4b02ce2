#include "tools/meridian/shell.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text_file.h"
#include "tools/meridian/escape.h"
#include "tools/meridian/output.h"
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
/* Unlike `interrupted`, this stays set until the user is at the prompt again. */
static volatile sig_atomic_t scripts_cancelled;

static void on_interrupt(int sig)
{
    struct mrd_cancel *cancel = interrupt_cancel;

    (void)sig;
    interrupted = 1;
    scripts_cancelled = 1;
    if (cancel != NULL)
        mrd_cancel_now(cancel);
}

bool shell_interrupted(void)
{
    return interrupted != 0;
}

bool shell_script_cancelled(const struct shell *sh)
{
    return scripts_cancelled != 0 && !sh->interactive;
}

/* A message may quote data. */
static void show_field(const char *label, const char *text)
{
    if (*text == '\0')
        return;
    (void)fprintf(stderr, "%s:  ", label);
    escape_text(stderr, text);
    (void)fputc('\n', stderr);
}

static void on_notice(void *arg, const struct mrd_error *notice)
{
    (void)arg;
    show_field(notice->severity, notice->message);
    show_field("DETAIL", notice->detail);
    show_field("HINT", notice->hint);
}

static void publish(struct shell *sh, const char *name, const char *value)
{
    (void)vars_set(&sh->vars, name, value); /* the name is valid */
}

void shell_init(struct shell *sh)
{
    struct sigaction sa = {.sa_handler = on_interrupt};

    *sh = (struct shell){.table = table_defaults, .out = stdout, .pager = true};
    publish(sh, "LAST_ERROR_SQLSTATE", "00000");
    publish(sh, "LAST_ERROR_MESSAGE", "");
    sigemptyset(&sa.sa_mask);
    (void)sigaction(SIGINT, &sa, NULL); /* no SA_RESTART: editing a line must end */
    (void)signal(SIGPIPE, SIG_IGN);     /* "| head" is seen as a write error */
}

void shell_fini(struct shell *sh)
{
    mrd_close(sh->conn);
    free(sh->last);
    free(sh->where);
    free(sh->restrict_key);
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

/* Variables of psql that change which statements run, so that they must not be ignored. */
static bool is_unsupported(const char *name, const char *value)
{
    bool on = true;

    return (strcmp(name, "SINGLESTEP") == 0 || strcmp(name, "SINGLELINE") == 0) && value != NULL &&
           (!vars_read_boolean(value, &on) || on);
}

/* Sets psql's variables for the outcome of a statement. `e` is NULL if it succeeded. */
static void publish_outcome(struct shell *sh, const struct mrd_error *e)
{
    char count[24];

    (void)snprintf(count, sizeof count, "%" PRId64, e == NULL && sh->n_rows > 0 ? sh->n_rows : 0);
    publish(sh, "ROW_COUNT", count);
    publish(sh, "ERROR", e != NULL ? "true" : "false");
    publish(sh, "SQLSTATE", e != NULL ? e->sqlstate : "00000");
    if (e != NULL) {
        publish(sh, "LAST_ERROR_SQLSTATE", e->sqlstate);
        publish(sh, "LAST_ERROR_MESSAGE", e->message);
    }
}

bool shell_set(struct shell *sh, const char *name, const char *value)
{
    if (is_unsupported(name, value))
        (void)fprintf(stderr, "%s is not supported\n", name);
    else if (!obey(sh, name, value))
        (void)fprintf(stderr, "%s must be on or off, not \"%s\"\n", name, value);
    else if (!vars_set(&sh->vars, name, value))
        (void)fprintf(stderr, "\"%s\" is not a valid variable name\n", name);
    else
        return true;
    sh->failed = true;
    return false;
}

static bool database_is_missing(struct mrd_conn *conn)
{
    const char *name = mrd_database(conn);
    struct mrd_rows *rows = NULL;
    bool missing;

    if (strcmp(name, mrd_user(conn)) != 0 || strcmp(name, "postgres") == 0)
        return false;
    missing = mrd_query(conn, "SELECT pg_catalog.current_database()", &rows) == MRD_OK &&
              mrd_next(rows) == MRD_OK && strcmp(mrd_get_text(rows, 0), name) != 0;
    mrd_rows_close(rows);
    return missing;
}

/* A \connect that names another database must not end up in the initial one. */
static bool misses_database(const struct shell *sh, struct mrd_conn *conn, const char *where)
{
    return sh->conn != NULL && strstr(where, "dbname=") != NULL &&
           strcmp(mrd_database(conn), mrd_database(sh->conn)) != 0 && database_is_missing(conn);
}

bool shell_connect(struct shell *sh, const char *where)
{
    struct mrd_conn *conn = NULL;
    struct mrd_error err = {0};
    enum connect_failure failure = conn_try(where, &conn, &err);

    if ((failure == CONNECT_NO_PASSWORD ||
         (sh->password_typed && failure == CONNECT_WRONG_PASSWORD)) &&
        password_ask()) {
        sh->password_typed = true;
        failure = conn_try(where, &conn, &err);
    }
    if (failure != CONNECT_OK) {
        (void)fprintf(stderr, "meridian: %s\n", err.message);
        if (failure == CONNECT_TIMED_OUT)
            (void)fputs("hint: A node without a majority may need 10 s to say so. Try "
                        "PGCONNECT_TIMEOUT=15.\n",
                        stderr);
        return false;
    }
    if (misses_database(sh, conn, where)) {
        (void)fprintf(stderr, "meridian: database \"%s\" does not exist\n", mrd_database(conn));
        mrd_close(conn);
        return false;
    }
    mrd_close(sh->conn);
    sh->conn = conn;
    free(sh->where);
    sh->where = xstrdup(where);
    mrd_on_notice(conn, on_notice, NULL);
    publish(sh, "DBNAME", mrd_database(conn));
    publish(sh, "USER", mrd_user(conn));
    publish(sh, "HOST", mrd_host(conn));
    publish(sh, "PORT", mrd_port(conn));
    if (sh->interactive && !sh->quiet)
        (void)printf("Connected to %s:%s as \"%s\", database \"%s\". \\? for help.\n",
                     mrd_host(conn), mrd_port(conn), mrd_user(conn), mrd_database(conn));
    return true;
}

void shell_cut_off(struct shell *sh)
{
    sh->failed = sh->cut_off = true;
    sh->quit |= !sh->terminal;
}

static bool must_stop(const struct shell *sh)
{
    return sh->quit || sh->cut_off || sh->output_lost || shell_script_cancelled(sh) ||
           (sh->failed && sh->on_error_stop);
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
    end = at + strcspn(sql + at, "\r\n");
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
    (void)escape_line(stderr, sql + start, end - start);
    (void)fputc('\n', stderr);
    prefix += escape_line(NULL, sql + start, at - start);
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
        (void)fprintf(stderr, "%s:  %s: ", e->severity, e->sqlstate);
    else
        (void)fputs("ERROR:  ", stderr);
    escape_text(stderr, e->message);
    (void)fputc('\n', stderr);
    if (e->position > 0)
        show_place(sql, e->position);
    show_field("DETAIL", e->detail);
    if (mrd_connected(sh->conn) || e->status != MRD_LOST) /* the driver's hint is for programs */
        show_field("HINT", e->hint);
    show_field("CONTEXT", e->context);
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
        sh->n_rows = mrd_affected(rows);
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
    sh->n_rows = (int64_t)mrd_count(rows);
    if (mrd_count(rows) != 1 || mrd_next(rows) != MRD_OK) {
        (void)fprintf(stderr, "\\gset requires exactly one row, not %zu\n", mrd_count(rows));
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

    for (; st == MRD_OK && mrd_next(rows) == MRD_OK; sh->n_rows++) {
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

/* Prints what has arrived for LISTEN and WATCH, in psql's words. */
static void show_notifications(struct shell *sh)
{
    const char *objects = mrd_parameter(sh->conn, "meridian_session_objects");
    const struct mrd_notification *n;

    if (objects == NULL || strstr(objects, "notification channels") == NULL)
        return;
    while (!interrupted && mrd_connected(sh->conn) &&
           mrd_notification_next(sh->conn, 0, &n) == MRD_OK) {
        (void)fputs("Asynchronous notification \"", stdout);
        escape_text(stdout, n->channel);
        if (*n->payload != '\0') {
            (void)fputs("\" with payload \"", stdout);
            escape_text(stdout, n->payload);
        }
        (void)printf("\" received from server process with PID %d.\n", n->pid);
    }
}

static bool run_one(struct shell *sh, const char *sql)
{
    int64_t start = mono_now();
    struct mrd_cancel *cancel = mrd_cancel_new(sh->conn);
    enum mrd_status st;
    bool written;

    if (sh->echo)
        (void)printf("%s\n", sql);
    sh->n_rows = 0;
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
    written = output_flush(sh, sh->out);
    publish_outcome(sh, st != MRD_OK ? mrd_error(sh->conn) : NULL);
    if (st != MRD_OK) {
        show_error(sh, mrd_error(sh->conn), sql);
        sh->failed = true;
    }
    show_notifications(sh);
    if (sh->timing)
        (void)printf("Time: %.3f ms\n", (double)(mono_now() - start) / NS_PER_MS);
    return output_flush(sh, stdout) && written && st == MRD_OK;
}

/* What follows a statement that was lost with its connection may depend on it, or on the state of
 * the session. So only a user at a terminal continues. */
static void after_lost_connection(struct shell *sh)
{
    bool restores = mrd_parameter(sh->conn, "meridian_session_settings") != NULL;

    shell_cut_off(sh);
    if (!sh->terminal) {
        (void)fputs("The connection was lost. The remaining statements were not run.\n", stderr);
        return;
    }
    (void)fputs("The connection was lost. Trying again: ", stderr);
    if (mrd_reconnect(sh->conn) != MRD_OK) {
        escape_text(stderr, mrd_error(sh->conn)->message);
        (void)fputs("\n\\connect starts a new session.\n", stderr);
        return;
    }
    (void)fprintf(stderr,
                  "now on %s:%s.\n%s An open transaction, temporary objects, advisory locks, "
                  "prepared statements and cursors are gone.\n",
                  mrd_host(sh->conn), mrd_port(sh->conn),
                  restores ? "Settings are restored." : "Check your role and settings.");
}

static bool run_guarded(struct shell *sh, const char *sql)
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

bool shell_run(struct shell *sh, const char *sql)
{
    bool ok = run_guarded(sh, sql);

    if (!ok && !mrd_connected(sh->conn))
        after_lost_connection(sh);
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
            ok = !must_stop(sh);
        ok = ok && !shell_interrupted();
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
    for (; *out != '\0'; out++)
        *out = iscntrl((unsigned char)*out) ? '?' : *out;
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

/* A command ends with its line at the latest, also where that ends with a CR. */
static const char *run_command_line(struct shell *sh, struct split *split, char *line)
{
    char *end = line + strcspn(line, "\r"), line_end = *end;
    const char *rest;

    *end = '\0';
    rest = shell_command(sh, line, split);
    *end = line_end;
    return rest == end && line_end != '\0' ? rest + 1 : rest;
}

static void take_line(struct shell *sh, struct input *in, struct split *split, char *text)
{
    const char *line = text;

    while (*line != '\0' && !must_stop(sh)) {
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
            line = run_command_line(sh, split, text + (line - text));
            break;
        }
    }
    if (*line == '\0')
        split_end_line(split); /* an empty line inside a statement */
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

static void show_input_error(const struct shell *sh, const struct err *err)
{
    (void)fflush(stdout);
    (void)fprintf(stderr, "%s:%d: ", sh->file != NULL ? sh->file : "stdin", sh->line + 1);
    show_field("ERROR", err->msg);
    show_field("HINT", err->hint);
}

static enum input_result read_and_run_line(struct shell *sh, struct input *in, struct split *split)
{
    const char *line = NULL;
    char prompt[128];
    enum input_result got;

    make_prompt(sh, split, prompt, sizeof prompt);
    got = input_read(in, prompt, &line);
    switch (got) {
    case INPUT_LINE:
        sh->line++;
        split->cr_ends_lines = input_line_end(in) == '\r';
        if (split->in == SPLIT_PLAIN) /* files that were concatenated have several such marks */
            line = (const char *)text_skip_bom(bytes_str(line)).ptr;
        if (!sh->interactive || !split_is_empty(split) || !take_plain_word(sh, line))
            shell_take_line(sh, split, line);
        break;
    case INPUT_INTERRUPTED:
        (void)fputc('\n', stdout);
        split_reset(split);
        sh->branches->n = 0;
        break;
    case INPUT_FAILED:
        show_input_error(sh, input_error(in));
        sh->failed = true;
        break;
    case INPUT_END:
        break;
    }
    return got;
}

int shell_loop(struct shell *sh, struct input *in)
{
    struct split split;
    struct input *outer = sh->in, *outer_script = sh->script;
    struct branches branches = {0}, *outer_branches = sh->branches;
    enum input_result got = INPUT_LINE;
    bool at_end;

    split_init(&split);
    split.vars = &sh->vars;
    sh->in = sh->script = in;
    sh->branches = &branches;
    while (got != INPUT_END && got != INPUT_FAILED) {
        if (sh->interactive) { /* the user has been told */
            sh->cut_off = sh->output_lost = false;
            scripts_cancelled = 0;
        }
        if (must_stop(sh))
            break;
        got = read_and_run_line(sh, in, &split);
    }
    at_end = got == INPUT_END && !shell_script_cancelled(sh); /* Ctrl-C may cut a pipe short */
    if (at_end && sh->interactive)
        (void)fputs("\\q\n", stdout);
    if (at_end && branches.n > 0) {
        (void)fputs("\\if: the input ends before its \\endif\n", stderr);
        sh->failed = true;
        split_reset(&split);
    }
    /* The last statement of a pipe needs no semicolon. What a script left open swallowed the rest of it: the server says so. */
    if (at_end ? split.in == SPLIT_PLAIN || !sh->interactive
               : sh->quit && !sh->cut_off && !sh->interactive) {
        if (split.text.len > 0 && split.text.ptr[split.text.len - 1] == '\n')
            split.text.len--; /* an error's line is counted from the last one read */
        run_statement(sh, in, &split);
    }
    split_fini(&split);
    sh->in = outer;
    sh->script = outer_script;
    sh->branches = outer_branches;
    if (sh->cut_off || !mrd_connected(sh->conn))
        return SHELL_NO_CONNECTION;
    if (shell_script_cancelled(sh))
        return SHELL_SCRIPT_ERROR;
    if (got == INPUT_FAILED)
        return SHELL_FAILED;
    if (sh->failed && sh->on_error_stop)
        return SHELL_SCRIPT_ERROR;
    return sh->output_lost ? SHELL_FAILED : SHELL_OK;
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
    in = from == stdin && sh->standard_input != NULL ? sh->standard_input : input_stream(from);
    sh->depth++;
    sh->interactive = false;
    sh->file = path;
    sh->line = 0;
    rc = shell_loop(sh, in);
    sh->interactive = outer.interactive;
    sh->file = outer.file;
    sh->line = outer.line;
    sh->depth--;
    sh->quit &= sh->cut_off; /* \q ends only the file that it is in */
    if (in != sh->standard_input)
        input_close(in);
    if (from != stdin)
        (void)fclose(from);
    return rc;
}
