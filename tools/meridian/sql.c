/*
 * meridian sql - the SQL shell: its flags.
 */
#include "tools/meridian/sql.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "tools/meridian/complete.h"
#include "tools/meridian/embedded.h"
#include "tools/meridian/output.h"
#include "tools/meridian/pset.h"
#include "tools/meridian/shell.h"
#include "tools/meridian/where.h"

enum { ACTIONS_MAX = 64 };

/* What -c and -f ask for, in the order given. */
struct action {
    enum { RUN_TEXT, RUN_FILE } kind;
    const char *what;
};

struct sql_flags {
    struct where where;
    const char *directory; /* of an embedded database, or NULL */
    struct action actions[ACTIONS_MAX];
    int n_actions;
    char *sets[ACTIONS_MAX]; /* NAME=VALUE */
    int n_sets;
    const char *psets[ACTIONS_MAX]; /* OPTION=VALUE */
    int n_psets;
    bool csv, expanded, tuples_only, unaligned, quiet, echo, timing, no_rc;
    const char *null_text, *output;
};

static const char usage[] =
    "usage: meridian sql [flags] [URL | DATABASE | DIR]\n"
    "\n"
    "Runs SQL from a terminal, a pipe, files or the command line. In the shell, \\? lists the\n"
    "commands.\n"
    "\n"
    "Connection:\n"
    "  -h, --host HOST[,HOST...]  Hosts of the nodes. The first that answers is used (default\n"
    "                             127.0.0.1).\n"
    "  -p, --port PORT[,PORT...]  SQL ports of the nodes (default 5433).\n"
    "  -U, --user USER            Role to connect as (default $PGUSER, then $USER).\n"
    "  -d, --database NAME        Database to connect to (default meridian).\n"
    "\n"
    "Input:\n"
    "  -c, --command SQL          Run SQL and exit. May be repeated and combined with -f.\n"
    "  -f, --file FILE            Run the script in FILE and exit; - is standard input.\n"
    "  -v, --set NAME=VALUE       Set a variable. ON_ERROR_STOP=1 ends a script at its first\n"
    "                             error.\n"
    "  -X, --no-rc                Do not run ~/.meridianrc first.\n"
    "\n"
    "Output:\n"
    "  -o, --output FILE          Write results to FILE (default: standard output).\n"
    "  --csv                      Print rows as CSV.\n"
    "  -A, --no-align             Print rows unaligned, with | between values.\n"
    "  -x, --expanded             Print each value on a line of its own.\n"
    "  -t, --tuples-only          Print rows without header and footer.\n"
    "  -P, --null TEXT            Print NULL as TEXT (default: empty).\n"
    "  -P OPTION=VALUE            Set an output option of \\pset.\n"
    "  -q, --quiet                Print only results and errors.\n"
    "  -e, --echo                 Print each statement before it runs.\n"
    "  --timing                   Print the duration of each statement, in milliseconds.\n"
    "\n"
    "URL is meridian://[user@]host:port[,host:port...]/database. Without connection flags it\n"
    "defaults to $MERIDIAN_URL.\n"
    "\n"
    "DIR is a path with a slash, such as ./app. The embedded database in it is opened, or "
    "created,\n"
    "and needs no server or configuration. The default role there is postgres.\n"
    "\n"
    "Exit codes: 0 success; 1 a -c statement failed, or a file cannot be read or written; 2 the\n"
    "connection failed or was lost; 3 a script stopped at an error.\n";

/* psql's -P sets an output option, which must not become the text for NULL. */
static bool take_print_option(struct sql_flags *f)
{
    if (!pset_is_assignment(optarg))
        f->null_text = optarg;
    else if (f->n_psets < ACTIONS_MAX)
        f->psets[f->n_psets++] = optarg;
    else
        return false;
    return true;
}

static bool take_flag(struct sql_flags *f, int ch)
{
    switch (ch) {
    case 'c':
    case 'f':
        if (f->n_actions == ACTIONS_MAX)
            return false;
        f->actions[f->n_actions++] =
            (struct action){.kind = ch == 'c' ? RUN_TEXT : RUN_FILE, .what = optarg};
        break;
    case 'o':
        f->output = optarg;
        break;
    case 'v':
        if (f->n_sets == ACTIONS_MAX)
            return false;
        f->sets[f->n_sets++] = optarg;
        break;
    case 'P':
        return take_print_option(f);
    case 'C':
        f->csv = true;
        break;
    case 'A':
        f->unaligned = true;
        break;
    case 'x':
        f->expanded = true;
        break;
    case 't':
        f->tuples_only = true;
        break;
    case 'q':
        f->quiet = true;
        break;
    case 'e':
        f->echo = true;
        break;
    case 'T':
        f->timing = true;
        break;
    case 'X':
        f->no_rc = true;
        break;
    default: /* a character, no enum */
        return where_take_flag(&f->where, ch, optarg);
    }
    return true;
}

static bool parse_flags(struct sql_flags *f, int argc, char **argv)
{
    static const struct option longopts[] = {
        {"host", required_argument, NULL, 'h'},
        {"port", required_argument, NULL, 'p'},
        {"user", required_argument, NULL, 'U'},
        {"database", required_argument, NULL, 'd'},
        {"dbname", required_argument, NULL, 'd'},
        {"command", required_argument, NULL, 'c'},
        {"file", required_argument, NULL, 'f'},
        {"output", required_argument, NULL, 'o'},
        {"set", required_argument, NULL, 'v'},
        {"csv", no_argument, NULL, 'C'},
        {"no-align", no_argument, NULL, 'A'},
        {"expanded", no_argument, NULL, 'x'},
        {"tuples-only", no_argument, NULL, 't'},
        {"null", required_argument, NULL, 'P'},
        {"quiet", no_argument, NULL, 'q'},
        {"echo", no_argument, NULL, 'e'},
        {"timing", no_argument, NULL, 'T'},
        {"no-rc", no_argument, NULL, 'X'},
        {NULL, 0, NULL, 0},
    };
    int ch;

    while ((ch = getopt_long(argc, argv, "h:p:U:d:c:f:o:v:P:AxtqeX", longopts, NULL)) != -1)
        if (!take_flag(f, ch))
            return false;
    if (optind < argc) {
        const char *rest = argv[optind++];

        if (f->where.host == NULL && f->where.port == NULL && embedded_is_path(rest))
            f->directory = rest;
        else if (strstr(rest, "://") != NULL || strchr(rest, '=') != NULL)
            f->where.url = rest;
        else
            f->where.database = rest;
    }
    return optind >= argc;
}

static int run_command(struct shell *sh, const char *text)
{
    struct split split;
    const char *rest;

    split_init(&split);
    rest = shell_command(sh, text, &split);
    split_fini(&split);
    if (rest[strspn(rest, " \t\r\n")] != '\0') {
        (void)fprintf(stderr, "-c takes one backslash command; \"%s\" was not run\n", rest);
        return SHELL_FAILED;
    }
    return sh->failed ? SHELL_FAILED : SHELL_OK;
}

static int run_actions(struct shell *sh, const struct sql_flags *f)
{
    int rc = SHELL_OK;

    sh->in = sh->standard_input = input_stream(stdin); /* for COPY FROM STDIN */
    for (int i = 0; i < f->n_actions && rc == SHELL_OK && !sh->quit; i++) {
        const char *what = f->actions[i].what;

        if (shell_script_cancelled(sh))
            rc = SHELL_SCRIPT_ERROR;
        else if (f->actions[i].kind == RUN_FILE)
            rc = shell_file(sh, what);
        else if (*what == '\\')
            rc = run_command(sh, what);
        else
            rc = shell_run(sh, what) ? SHELL_OK : SHELL_FAILED;
    }
    input_close(sh->in);
    sh->in = sh->standard_input = NULL;
    return rc;
}

static int run_input(struct shell *sh)
{
    struct complete *words = complete_new(&sh->conn);
    struct input *in = sh->interactive ? input_terminal(words) : input_stream(stdin);
    int rc;

    sh->standard_input = in;
    rc = shell_loop(sh, in);
    sh->standard_input = NULL;
    input_close(in);
    complete_free(words);
    return rc;
}

static void apply(struct shell *sh, const struct sql_flags *f)
{
    sh->table.format = f->csv ? TABLE_CSV : f->unaligned ? TABLE_UNALIGNED : TABLE_ALIGNED;
    sh->table.tuples_only = f->tuples_only;
    sh->table.expanded = f->expanded ? TABLE_EXPANDED_ON : TABLE_EXPANDED_OFF;
    (void)snprintf(sh->table.null_text, sizeof sh->table.null_text, "%s",
                   f->null_text != NULL ? f->null_text : "");
    sh->quiet = f->quiet;
    sh->echo = f->echo;
    sh->timing = f->timing;
    sh->interactive = f->n_actions == 0 && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
    sh->terminal = sh->interactive;
}

/* ~/.meridianrc, then -v: the command line has the last word. */
static bool start_up(struct shell *sh, const struct sql_flags *f)
{
    const char *home = getenv("HOME");
    char path[1024];
    bool ok = true;

    (void)snprintf(path, sizeof path, "%s/.meridianrc", home != NULL ? home : "");
    if (!f->no_rc && home != NULL && access(path, F_OK) == 0)
        (void)shell_file(sh, path); /* it has said what went wrong; the work is done all the same */
    sh->failed = false;
    for (int i = 0; i < f->n_sets && ok; i++) {
        char *value = f->sets[i];
        const char *name = strsep(&value, "=");

        ok = shell_set(sh, name, value != NULL ? value : "");
    }
    for (int i = 0; i < f->n_psets && ok; i++)
        ok = pset_assign(sh, f->psets[i]);
    return ok && !sh->output_lost;
}

/* Appends the text for mrd_connect. No variable of the environment may lead elsewhere. */
static void put_embedded(const struct where *given, const struct embedded_dir *d, struct buf *out)
{
    struct where w = {.url = "hostaddr=''",
                      .host = d->socket_dir,
                      .port = EMBEDDED_PORT,
                      .user = given->user != NULL ? given->user : "postgres",
                      .database = given->database != NULL ? given->database : "meridian"};

    where_put(&w, out);
}

int cmd_sql(int argc, char **argv)
{
    struct sql_flags f = {0};
    struct shell sh;
    struct buf where = {0};
    struct embedded_dir *embedded = NULL;
    int rc;

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return SHELL_OK;
    }
    if (!parse_flags(&f, argc, argv)) {
        (void)fputs(usage, stderr);
        return SHELL_FAILED;
    }
    if (f.directory != NULL && (embedded = embedded_attach(f.directory)) == NULL)
        return SHELL_NO_CONNECTION;
    shell_init(&sh);
    apply(&sh, &f);
    if (embedded != NULL)
        put_embedded(&f.where, embedded, &where);
    else
        where_put(&f.where, &where);
    if (!shell_connect(&sh, (char *)where.ptr)) {
        rc = SHELL_NO_CONNECTION;
    } else if ((f.output != NULL && !output_redirect(&sh, f.output)) || !start_up(&sh, &f)) {
        rc = SHELL_FAILED;
    } else {
        rc = f.n_actions > 0 ? run_actions(&sh, &f) : run_input(&sh);
    }
    if (!output_redirect(&sh, "") && rc == SHELL_OK)
        rc = SHELL_FAILED;
    if (sh.cut_off)
        rc = SHELL_NO_CONNECTION;
    buf_fini(&where);
    shell_fini(&sh);
    (void)fflush(stdout); /* before the wait; main checks for errors */
    embedded_detach(embedded);
    return rc;
}

int cmd_sql_statement(char *statement, int argc, char **argv)
{
    char **sql_argv = xcalloc((size_t)argc + 4, sizeof *sql_argv);
    char name[] = "sql", flag[] = "-Xc";
    int n = 0, rc;

    sql_argv[n++] = name;
    sql_argv[n++] = flag;
    sql_argv[n++] = statement;
    for (int i = 0; i < argc; i++)
        sql_argv[n++] = argv[i];
    rc = cmd_sql(n, sql_argv);
    free(sql_argv);
    return rc;
}
