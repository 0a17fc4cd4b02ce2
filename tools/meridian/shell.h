/*
 * shell.h - the SQL shell's state and its verbs. Thread: the main one; only the interrupt handler is outside.
 */
#ifndef MRD_TOOLS_MERIDIAN_SHELL_H
#define MRD_TOOLS_MERIDIAN_SHELL_H

#include <stdbool.h>
#include <stdio.h>

#include "meridian.h"
#include "tools/meridian/branch.h"
#include "tools/meridian/input.h"
#include "tools/meridian/split.h"
#include "tools/meridian/table.h"

/* Exit codes, as psql's. */
enum { SHELL_OK = 0, SHELL_FAILED = 1, SHELL_NO_CONNECTION = 2, SHELL_SCRIPT_ERROR = 3 };

enum { SHELL_INCLUDE_MAX = 16 }; /* \i inside \i */

/* ON_ERROR_ROLLBACK: when a statement that fails in a block is taken back alone. */
enum shell_undo { UNDO_NEVER, UNDO_INTERACTIVE, UNDO_ALWAYS };

struct shell {
    struct mrd_conn *conn;
    char *where; /* what mrd_connect was given for it; heap */
    struct table_options table;
    bool timing, on_error_stop, quiet, interactive, echo;
    bool manual_commit; /* AUTOCOMMIT is off */
    enum shell_undo undo;
    bool quit;
    bool terminal;       /* a user types the outermost input; `interactive` is off inside \i */
    bool cut_off;        /* the connection failed: whatever was to follow must not run */
    bool output_lost;    /* results could not be written: the same holds */
    bool password_typed; /* PGPASSWORD holds what the user typed for an earlier connection */
    char *restrict_key;  /* of \restrict; heap, NULL if commands are allowed */
    bool failed;         /* a statement failed since the shell began */
    int depth;           /* of \i */
    const char *file;    /* that is read, NULL: none; errors name it */
    int line;            /* of that file, from 1 on */
    bool pager;          /* long results on a terminal go through one */
    FILE *out;           /* stdout, or where \o points */
    char *last;          /* the last statement, for \g and \p; heap */
    int64_t n_rows;      /* that the running statement returned or changed */
    struct var *vars;
    struct input *in;             /* where the lines come from just now; borrowed */
    struct input *script;         /* borrowed: where statements come from; NULL during -c */
    struct input *standard_input; /* borrowed; NULL while the rc file runs */
    struct branches *branches;    /* of that input; borrowed, NULL: there is none */
    FILE *data;                   /* the file of the \copy that runs */
    const char *to_vars;          /* while \gset runs: what its variables' names begin with */
    struct buf *to_values;        /* while the query of \gexec runs: where its values go */
};

void shell_init(struct shell *sh);
void shell_fini(struct shell *sh);
/* Connects and says so on a terminal. False: it has been said why not. */
bool shell_connect(struct shell *sh, const char *where);

/* Stops the running scripts after a connection has failed. Without a terminal the shell exits. */
void shell_cut_off(struct shell *sh);

/* Reads statements and commands until the end of input. Returns an exit code. */
int shell_loop(struct shell *sh, struct input *in);
int shell_file(struct shell *sh, const char *path); /* "-" is standard input */
/* Runs a text and prints its results. False if a statement failed. */
bool shell_run(struct shell *sh, const char *sql);
/* Runs a query, and then each of its values as a statement. */
void shell_run_values(struct shell *sh, const char *sql);
/* Runs all that one line completes. */
void shell_take_line(struct shell *sh, struct split *split, const char *line);
/* Sets a variable, or takes it away (NULL). False: it has been said why not. */
bool shell_set(struct shell *sh, const char *name, const char *value);
/* Ctrl-C has been pressed since the last statement began. */
bool shell_interrupted(void);
/* Ctrl-C has been pressed while a script ran: nothing more of it may run. */
bool shell_script_cancelled(const struct shell *sh);
/* Lists what the shell itself understands. */
void shell_help(void);

/* A command that begins with a backslash; returns behind what it took of the line. */
const char *shell_command(struct shell *sh, const char *text, struct split *split);

#endif
