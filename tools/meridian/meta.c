/*
 * The shell's own commands: a table of names and functions.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/meridian/connect_target.h"
#include "tools/meridian/editor.h"
#include "tools/meridian/home.h"
#include "tools/meridian/output.h"
#include "tools/meridian/password.h"
#include "tools/meridian/pset.h"
#include "tools/meridian/shell.h"
#include "tools/meridian/transfer.h"

/* Properties of a command. */
enum {
    META_SENDS = 1,      /* it runs the current statement */
    META_PATH = 2,       /* its argument is a file name, in which ~ is expanded */
    META_WHOLE_LINE = 4, /* its argument is the rest of the line as typed */
    META_OWN_QUOTES = 8, /* its argument is the text up to the next command as typed */
    META_NO_VARIABLES = 16
};

struct meta {
    const char *name, *args, *help; /* help is NULL for an alias; args is "" if it takes none */
    /* One of run, run_words, query and option is set, or none if run_command does the work. */
    void (*run)(struct shell *sh, const char *arg); /* the words, joined by blanks */
    unsigned flags;
    void (*run_words)(struct shell *sh, const struct arguments *args);
    const char *title, *query; /* of a command that only shows the rows of this query */
    const char *option;        /* an option of \pset that has a command of its own */
};

static void fail(struct shell *sh, const char *command, const char *reason)
{
    (void)fprintf(stderr, "\\%s: %s\n", command, reason);
    sh->failed = true;
}

/* Without an argument the switch is toggled. */
static void set_switch(struct shell *sh, const char *label, const char *arg, bool *io_on)
{
    if (*arg == '\0') {
        *io_on = !*io_on;
    } else if (!vars_read_boolean(arg, io_on)) {
        (void)fprintf(stderr, "%s must be on or off, not \"%s\"\n", label, arg);
        sh->failed = true;
        return;
    }
    if (!sh->quiet)
        (void)printf("%s is %s.\n", label, *io_on ? "on" : "off");
}

static void do_timing(struct shell *sh, const char *arg)
{
    set_switch(sh, "Timing", arg, &sh->timing);
}

static void do_pset(struct shell *sh, const char *arg)
{
    char *value = xstrdup(arg), *name = strsep(&value, " ");

    if (*name == '\0')
        pset_list(sh);
    else if (!pset_change(sh, name, value))
        sh->failed = true;
    free(name);
}

static void set_option(struct shell *sh, const char *name, const char *arg)
{
    if (!pset_change(sh, name, *arg != '\0' ? arg : NULL))
        sh->failed = true;
}

static void do_csv(struct shell *sh, const char *arg)
{
    bool on = sh->table.format == TABLE_CSV;

    set_switch(sh, "CSV", arg, &on);
    if (!sh->failed)
        sh->table.format = on ? TABLE_CSV : TABLE_ALIGNED;
}

static void do_quit(struct shell *sh, const char *arg)
{
    (void)arg;
    sh->quit = true;
}

static void do_include(struct shell *sh, const char *arg)
{
    if (*arg == '\0') {
        (void)fputs("\\i: missing file name\n", stderr);
        sh->failed = true;
        return;
    }
    (void)shell_file(sh, arg); /* it has said what went wrong, and sh->failed knows */
}

static void do_include_relative(struct shell *sh, const char *arg)
{
    const char *slash = sh->file != NULL ? strrchr(sh->file, '/') : NULL;
    struct buf path = {0};

    if (slash != NULL && *arg != '\0' && *arg != '/')
        buf_put(&path, sh->file, (size_t)(slash + 1 - sh->file));
    buf_printf(&path, "%s%c", arg, '\0');
    do_include(sh, (char *)path.ptr);
    buf_fini(&path);
}

static void do_output(struct shell *sh, const char *arg)
{
    (void)output_redirect(sh, arg); /* sets sh->failed */
}

static void echo(struct shell *sh, const struct arguments *args, FILE *to)
{
    const char *word = arguments_next(args, NULL);
    bool newline = word == NULL || strcmp(word, "-n") != 0;
    struct buf text = {0};

    arguments_join(args, newline ? word : arguments_next(args, word), " ", &text);
    (void)fprintf(to, "%s%s", (char *)text.ptr, newline ? "\n" : "");
    (void)output_flush(sh, to); /* sets sh->failed */
    buf_fini(&text);
}

static void do_echo(struct shell *sh, const struct arguments *args)
{
    echo(sh, args, stdout);
}

static void do_echo_result(struct shell *sh, const struct arguments *args)
{
    echo(sh, args, sh->out);
}

static void do_warn(struct shell *sh, const struct arguments *args)
{
    echo(sh, args, stderr);
}

static void do_connect(struct shell *sh, const char *arg)
{
    struct buf where = {0};
    struct err err;
    enum status st = connect_target(sh->where, arg, sh->vars, &where, &err);

    if (st != ST_OK)
        (void)fprintf(stderr, "\\connect: %s\n", err.msg);
    if (st != ST_OK || !shell_connect(sh, (char *)where.ptr)) {
        shell_cut_off(sh); /* the rest of a script is meant for another database */
        if (sh->terminal)
            (void)fputs("The previous connection is kept.\n", stderr);
    }
    buf_fini(&where);
}

/* pg_dump brackets its output with \restrict and \unrestrict, so that text from a hostile server
 * cannot run commands of the shell. */
static void do_restrict(struct shell *sh, const char *arg)
{
    if (*arg == '\0')
        fail(sh, "restrict", "a key is missing");
    else
        sh->restrict_key = xstrdup(arg);
}

static void do_unrestrict(struct shell *sh, const char *arg)
{
    if (sh->restrict_key == NULL) {
        fail(sh, "unrestrict", "not currently in restricted mode");
    } else if (strcmp(arg, sh->restrict_key) != 0) {
        fail(sh, "unrestrict", "wrong key");
    } else {
        free(sh->restrict_key);
        sh->restrict_key = NULL;
    }
}

/* Runs a statement on behalf of a command: it is not echoed, timed or acknowledged. */
static void run_quietly(struct shell *sh, struct buf *sql_take)
{
    const struct shell before = *sh;

    buf_put_u8(sql_take, '\0');
    sh->quiet = true;
    sh->echo = sh->timing = sh->manual_commit = false;
    (void)shell_run(sh, (char *)sql_take->ptr); /* sh->failed knows */
    sh->quiet = before.quiet;
    sh->echo = before.echo;
    sh->timing = before.timing;
    sh->manual_commit = before.manual_commit;
    buf_fini(sql_take);
}

static void do_encoding(struct shell *sh, const char *arg)
{
    const char *now = mrd_parameter(sh->conn, "client_encoding");
    struct buf sql = {0};
    char *name;

    if (*arg == '\0') {
        (void)fprintf(sh->out, "%s\n", now != NULL ? now : "UTF8");
        return;
    }
    name = mrd_quote(sh->conn, arg);
    buf_printf(&sql, "SET client_encoding = %s", name != NULL ? name : "''");
    run_quietly(sh, &sql);
    free(name);
}

static void do_conninfo(struct shell *sh, const char *arg)
{
    const char *version = mrd_parameter(sh->conn, "server_version");

    (void)arg;
    (void)printf("Node %s:%s, user \"%s\", database \"%s\", server %s.\n", mrd_host(sh->conn),
                 mrd_port(sh->conn), mrd_user(sh->conn), mrd_database(sh->conn),
                 version == NULL ? "?" : version);
}

/* The value is the concatenation of the words after the name. NAME=VALUE is accepted too. */
static void do_set(struct shell *sh, const struct arguments *args)
{
    const char *first = arguments_next(args, NULL);
    struct buf value = {0};
    char *rest, *name;

    if (first == NULL) {
        for (const struct var *v = sh->vars; v != NULL; v = v->next)
            (void)printf("%s = '%s'\n", v->name, v->value);
        return;
    }
    rest = xstrdup(first);
    name = strsep(&rest, "=");
    buf_printf(&value, "%s", rest != NULL ? rest : "");
    arguments_join(args, arguments_next(args, first), "", &value);
    (void)shell_set(sh, name, (char *)value.ptr); /* sets sh->failed */
    buf_fini(&value);
    free(name);
}

static void do_unset(struct shell *sh, const char *arg)
{
    (void)shell_set(sh, arg, NULL); /* sh->failed knows */
}

static void do_copy(struct shell *sh, const char *arg)
{
    if (!transfer_command(sh, arg))
        sh->failed = true;
}

/* A query of the shell's own, with a title. */
static bool describe(struct shell *sh, const char *title, const char *sql)
{
    struct table_options before = sh->table;
    bool ok;

    if (sh->table.format == TABLE_ALIGNED)
        (void)snprintf(sh->table.title, sizeof sh->table.title, "%s", title);
    ok = shell_run(sh, sql);
    sh->table = before;
    return ok;
}

static void do_tables(struct shell *sh, const char *arg)
{
    (void)arg;
    describe(sh, "Tables", "SHOW TABLES");
}

/* A pattern for names, as a regular expression: outside double quotes * and ? stand for anything, and letters are folded. */
static void put_name_regex(struct buf *out, const char *pattern)
{
    bool quoted = false;

    buf_printf(out, "^(%s", *pattern == '\0' ? ".*" : "");
    for (const char *p = pattern; *p != '\0'; p++) {
        int c = (unsigned char)*p;

        if (c == '"' && !(quoted && p[1] == '"')) {
            quoted = !quoted;
        } else if (!quoted && (c == '*' || c == '?')) {
            buf_printf(out, "%s", c == '*' ? ".*" : ".");
        } else {
            if (ispunct(c) && (quoted || c == '.' || c == '$'))
                buf_put_u8(out, '\\');
            buf_put_u8(out, (uint8_t)(quoted || c >= 0x80 ? c : tolower(c)));
            p += c == '"';
        }
    }
    buf_printf(out, ")$%c", '\0');
}

/* `query` ends with the operator ~; the pattern comes next, and then `rest`. */
static void describe_matching(struct shell *sh, const char *title, const char *query,
                              const char *pattern, const char *rest)
{
    struct buf regex = {0}, sql = {0};
    char *literal;

    put_name_regex(&regex, pattern);
    literal = mrd_quote(sh->conn, (char *)regex.ptr);
    buf_printf(&sql, "%s %s %s%c", query, literal != NULL ? literal : "NULL", rest, '\0');
    describe(sh, title, (char *)sql.ptr);
    free(literal);
    buf_fini(&sql);
    buf_fini(&regex);
}

static void do_roles(struct shell *sh, const char *arg)
{
    describe_matching(
        sh, "Roles",
        "SELECT rolname AS name, pg_catalog.concat_ws(', ', CASE WHEN rolsuper THEN 'superuser' "
        "END, "
        "CASE WHEN rolcreaterole THEN 'create role' END, "
        "CASE WHEN rolcreatedb THEN 'create database' END, "
        "CASE WHEN NOT rolcanlogin THEN 'cannot log in' END) AS attributes, "
        "(SELECT pg_catalog.string_agg(g.rolname, ', ' ORDER BY g.rolname) "
        "FROM pg_catalog.pg_auth_members m JOIN pg_catalog.pg_roles g ON g.oid = m.roleid "
        "WHERE m.member = r.oid) AS member_of FROM pg_catalog.pg_roles r WHERE rolname ~",
        arg, "ORDER BY 1");
}

static void do_indexes(struct shell *sh, const char *arg)
{
    describe_matching(sh, "Indexes",
                      "SELECT schemaname AS schema, indexname AS name, tablename AS \"table\" "
                      "FROM pg_catalog.pg_indexes WHERE schemaname <> 'pg_catalog' AND indexname ~",
                      arg, "ORDER BY 1, 2");
}

static void do_privileges(struct shell *sh, const char *arg)
{
    describe_matching(
        sh, "Access privileges",
        "SELECT nspname AS schema, relname AS name, "
        "CASE relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view' "
        "WHEN 'm' THEN 'materialized view' ELSE 'sequence' END AS type, "
        "pg_catalog.array_to_string(relacl, pg_catalog.chr(10)) AS privileges, "
        "(SELECT pg_catalog.string_agg(attname || ': ' || pg_catalog.array_to_string(attacl, ', "
        "'), pg_catalog.chr(10) "
        "ORDER BY attnum) FROM pg_catalog.pg_attribute WHERE attrelid = c.oid "
        "AND attacl IS NOT NULL) AS column_privileges "
        "FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace "
        "WHERE relkind IN ('r', 'v', 'm', 'S') "
        "AND nspname NOT IN ('pg_catalog', 'information_schema', 'meridian') AND relname ~",
        arg, "ORDER BY 1, 2");
}

static void do_functions(struct shell *sh, const char *arg)
{
    describe_matching(
        sh, "Functions",
        "SELECT nspname AS schema, proname AS name, "
        "pg_catalog.pg_get_function_arguments(p.oid) AS arguments, "
        "pg_catalog.pg_get_function_result(p.oid) AS result FROM pg_catalog.pg_proc p "
        "JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace "
        "WHERE nspname <> 'pg_catalog' AND proname ~",
        arg, "ORDER BY 1, 2, 3");
}

static void do_definition(struct shell *sh, const char *arg)
{
    struct table_options before = sh->table;
    char *name = mrd_quote(sh->conn, arg);
    struct buf sql = {0};

    buf_printf(
        &sql,
        "SELECT pg_catalog.rtrim(pg_catalog.pg_get_functiondef(%s::%s), pg_catalog.chr(10))%c",
        name != NULL ? name : "NULL", strchr(arg, '(') != NULL ? "regprocedure" : "regproc", '\0');
    sh->table = (struct table_options){.format = TABLE_UNALIGNED, .tuples_only = true};
    (void)shell_run(sh, (char *)sql.ptr); /* sh->failed knows */
    sh->table = before;
    buf_fini(&sql);
    free(name);
}

static bool is_plain_name(const char *name)
{
    for (const char *p = name; *p != '\0'; p++)
        if (!(islower((unsigned char)*p) || *p == '_' || *p == '.' ||
              (p > name && isdigit((unsigned char)*p)) || (unsigned char)*p >= 0x80))
            return false;
    return true;
}

/* A name as it must stand in SQL: what was not quoted and is plain stays, all else is quoted. */
static void quote_name(const char *name, char *out, size_t size)
{
    size_t n = 0;

    if (*name == '"' || is_plain_name(name)) {
        (void)snprintf(out, size, "%s", name); /* a longer name does not exist */
        return;
    }
    out[n++] = '"';
    for (; *name != '\0' && n + 4 < size; name++) {
        if (*name == '"')
            out[n++] = '"';
        out[n++] = *name;
    }
    out[n++] = '"';
    out[n] = '\0';
}

static void do_password(struct shell *sh, const char *arg)
{
    char verifier[SCRAM_VERIFIER_MAX], role[160] = "CURRENT_USER";
    const char *failure = password_ask_new(verifier);
    struct buf sql = {0};

    if (failure != NULL) {
        fail(sh, "password", failure);
        return;
    }
    if (*arg != '\0')
        quote_name(arg, role, sizeof role);
    buf_printf(&sql, "ALTER ROLE %s PASSWORD '%s'", role, verifier);
    run_quietly(sh, &sql);
}

static bool is_view(struct shell *sh, const char *name)
{
    struct mrd_rows *rows = NULL;
    char sql[256];
    bool found;

    (void)snprintf(sql, sizeof sql, "SHOW VIEWS FROM %s", name);
    found = mrd_query(sh->conn, sql, &rows) == MRD_OK && mrd_next(rows) == MRD_OK;
    mrd_rows_close(rows);
    return found;
}

static void do_describe(struct shell *sh, const char *arg)
{
    static const char *const of_table[] = {"Indexes", "Constraints", NULL};
    static const char *const of_view[] = {"Views", NULL};
    const char *const *more;
    char name[160], sql[256], title[256];

    if (*arg == '\0') {
        do_tables(sh, arg);
        return;
    }
    quote_name(arg, name, sizeof name);
    (void)snprintf(title, sizeof title, "Columns of %s", name);
    (void)snprintf(sql, sizeof sql, "SHOW COLUMNS FROM %s", name);
    for (more = is_view(sh, name) ? of_view : of_table; describe(sh, title, sql) && *more != NULL;
         more++) {
        (void)snprintf(title, sizeof title, "%s of %s", *more, name);
        (void)snprintf(sql, sizeof sql, "SHOW %s FROM %s", *more, name);
    }
}

static void do_again(struct shell *sh, const struct arguments *args)
{
    if (sh->last != NULL)
        output_run(sh, sh->last, args);
}

static void do_again_expanded(struct shell *sh, const struct arguments *args)
{
    enum table_expanded before = sh->table.expanded;

    sh->table.expanded = TABLE_EXPANDED_ON;
    do_again(sh, args);
    sh->table.expanded = before;
}

static void do_into_vars(struct shell *sh, const char *arg)
{
    sh->to_vars = arg;
    if (sh->last != NULL)
        (void)shell_run(sh, sh->last); /* sets sh->failed */
    sh->to_vars = NULL;
}

static void do_values(struct shell *sh, const char *arg)
{
    (void)arg;
    if (sh->last != NULL)
        shell_run_values(sh, sh->last);
}

static void do_watch(struct shell *sh, const char *arg)
{
    char *rest = NULL;
    double seconds = *arg == '\0' ? 2 : strtod(arg, &rest);
    long times = rest == NULL || *rest == '\0' ? -1 : strtol(rest, &rest, 10);

    if (sh->last == NULL || (rest != NULL && *rest != '\0') || !(seconds >= 0 && seconds < 1e6)) {
        (void)fputs("\\watch [SECONDS [TIMES]] requires a preceding statement\n", stderr);
        sh->failed = true;
        return;
    }
    while (times != 0) {
        struct timespec pause = {.tv_sec = (time_t)seconds};
        char title[64];

        pause.tv_nsec = (long)((seconds - (double)pause.tv_sec) * 1e9);
        (void)snprintf(title, sizeof title, "Every %g s", seconds);
        if (!describe(sh, title, sh->last) || shell_interrupted())
            return;
        if (times > 0)
            times--;
        if (times != 0 && nanosleep(&pause, NULL) != 0)
            return; /* Ctrl-C */
    }
}

/* What comes back is taken as if it were typed. */
static void edit(struct shell *sh, const char *path, struct split *split)
{
    struct buf text = {0};

    if (!split_is_empty(split))
        buf_assign(&text, buf_bytes(&split->text));
    else if (sh->last != NULL)
        buf_printf(&text, "%s;\n", sh->last);
    if (editor_run(path, &text)) {
        split_reset(split);
        buf_put_u8(&text, '\0');
        for (char *rest = (char *)text.ptr; rest != NULL && *rest != '\0';)
            shell_take_line(sh, split, strsep(&rest, "\n"));
    } else {
        sh->failed = true;
    }
    buf_fini(&text);
}

static void do_help(struct shell *sh, const char *arg);

static const struct meta metas[] = {
    {"q", "", "Quit.", .run = do_quit},
    {"d", "[TABLE]", "List tables, or a table's columns, indexes and constraints.",
     .run = do_describe},
    {"dt", "", "List tables.", .run = do_tables},
    {"di", "[PATTERN]", "List indexes. In a pattern, * matches anything.", .run = do_indexes},
    {"ds", "", "List sequences.", .title = "Sequences", .query = "SHOW SEQUENCES"},
    {"dv", "", "List views.", .title = "Views", .query = "SHOW VIEWS"},
    {"dn", "", "List schemas.", .title = "Schemas", .query = "SHOW SCHEMAS"},
    {"df", "[PATTERN]", "List functions written in SQL.", .run = do_functions},
    {"sf", "NAME[(TYPES)]", "Show the definition of a function.", .run = do_definition},
    {"du", "[PATTERN]", "List roles.", .run = do_roles},
    {"dp", "[PATTERN]", "List privileges on tables, views and sequences.", .run = do_privileges},
    {"l", "", "List databases.", .title = "Databases",
     .query = "SELECT datname AS name, pg_catalog.pg_get_userbyid(datdba) AS owner "
              "FROM pg_catalog.pg_database ORDER BY 1"},
    {"c", "[DB [USER [HOST [PORT]]]]", "Connect; also takes a URL or host=... port=...",
     .run = do_connect, .flags = META_OWN_QUOTES},
    {"connect", NULL, NULL, .run = do_connect, .flags = META_OWN_QUOTES},
    {"conninfo", "", "Show the node, user and database of the connection.", .run = do_conninfo},
    {"encoding", "[NAME]", "Show or set the client encoding.", .run = do_encoding},
    {"password", "[ROLE]", "Change a password without sending it in clear text.",
     .run = do_password},
    {"nodes", "", "List the nodes of the cluster.", .title = "Nodes", .query = "SHOW NODES"},
    {"time", "", "Show the node's time source and clock error bound.", .title = "Time",
     .query = "SHOW CLUSTER TIME"},
    {"timing", "[on|off]", "Print the duration of each statement.", .run = do_timing},
    {"pset", "[OPTION [VALUE]]", "Set or list output options: format, null, border and others.",
     .run = do_pset},
    {"x", "[on|off|auto]", "Print each value on a line of its own.", .option = "expanded"},
    {"t", "[on|off]", "Print rows without header and footer.", .option = "tuples_only"},
    {"f", "[TEXT]", "Set the field separator of unaligned output.", .option = "fieldsep"},
    {"csv", "[on|off]", "Print rows as CSV.", .run = do_csv},
    {"pager", "[on|off]", "Show long results with $PAGER, or less.", .option = "pager"},
    {"g", "[(OPTION=VALUE ...)] [FILE]", "Run the current statement, or the last one again.",
     .run_words = do_again, .flags = META_SENDS},
    {"gx", "[(OPTION=VALUE ...)] [FILE]", "Like \\g, with each value on a line of its own.",
     .run_words = do_again_expanded, .flags = META_SENDS},
    {"gset", "[PREFIX]", "Run the query and store its one row in variables.", .run = do_into_vars,
     .flags = META_SENDS},
    {"gexec", "", "Run the query, then run each of its values as a statement.", .run = do_values,
     .flags = META_SENDS},
    {"watch", "[SECONDS [TIMES]]", "Run the statement repeatedly until Ctrl-C.", .run = do_watch,
     .flags = META_SENDS},
    {"e", "[FILE]", "Edit the current or last statement in $EDITOR.", .flags = META_PATH},
    {"r", "", "Discard the current statement.", .run = NULL},
    {"copy", "TABLE from|to FILE ...", "Run COPY with a local file.", .run = do_copy,
     .flags = META_WHOLE_LINE},
    {"i", "FILE", "Run a script.", .run = do_include, .flags = META_PATH},
    {"ir", "FILE", "Run a script, relative to the directory of the current one.",
     .run = do_include_relative, .flags = META_PATH},
    {"o", "[FILE]", "Send results to a file, or back to standard output.", .run = do_output,
     .flags = META_PATH},
    {"echo", "[-n] TEXT", "Print TEXT; with -n, without a newline.", .run_words = do_echo},
    {"qecho", "[-n] TEXT", "Print TEXT where results go.", .run_words = do_echo_result},
    {"warn", "[-n] TEXT", "Print TEXT to standard error.", .run_words = do_warn},
    {"set", "[NAME [VALUE]]", "Set or list variables, for :NAME, :'NAME' and :\"NAME\".",
     .run_words = do_set},
    {"set", "ON_ERROR_STOP [on|off]", "End a script at its first error.", .run_words = do_set},
    {"set", "ON_ERROR_ROLLBACK [on|off]", "In a transaction, roll back only a failed statement.",
     .run_words = do_set},
    {"set", "AUTOCOMMIT [on|off]", "When off, statements begin a transaction that COMMIT ends.",
     .run_words = do_set},
    {"if", "BOOLEAN", "Run lines conditionally, with \\elif, \\else and \\endif.", .run = NULL},
    {"unset", "NAME", "Remove a variable.", .run = do_unset},
    {"restrict", "KEY", "Refuse all commands but \\unrestrict; pg_dump writes this.",
     .run = do_restrict, .flags = META_NO_VARIABLES},
    {"unrestrict", "KEY", "Allow commands again.", .run = do_unrestrict,
     .flags = META_NO_VARIABLES},
    {"?", "", "Show this list.", .run = do_help},
};

void shell_help(void)
{
    (void)puts("Statements end with a semicolon and may span lines. Ctrl-C cancels a running one. "
               "TAB completes keywords, tables and columns.\n");
    for (size_t i = 0; i < sizeof metas / sizeof metas[0]; i++) {
        char left[64];

        if (metas[i].help == NULL)
            continue;
        (void)snprintf(left, sizeof left, "\\%s %s", metas[i].name, metas[i].args);
        (void)printf("  %-31s  %s\n", left, metas[i].help);
    }
}

static void do_help(struct shell *sh, const char *arg)
{
    (void)sh;
    (void)arg;
    shell_help();
}

static const struct meta *find_command(const char *name)
{
    for (size_t i = 0; i < sizeof metas / sizeof metas[0]; i++)
        if (strcmp(name, metas[i].name) == 0)
            return &metas[i];
    return NULL;
}

/* `typed` is the text that `args` were read from. */
static void run_command(struct shell *sh, const struct meta *m, const char *typed,
                        const struct arguments *args, struct split *split)
{
    struct buf arg = {0};

    typed += strspn(typed, " \t");
    if ((m->flags & (META_WHOLE_LINE | META_OWN_QUOTES)) != 0)
        buf_printf(&arg, "%.*s%c", (int)(args->end - typed), typed, '\0');
    else
        arguments_join(args, arguments_next(args, NULL), " ", &arg);
    if ((m->flags & META_PATH) != 0)
        home_expand(&arg);
    if (m->args != NULL && *m->args == '\0' && *arg.ptr != '\0')
        (void)fprintf(stderr, "\\%s: extra argument \"%s\" ignored\n", m->name, (char *)arg.ptr);
    if (m->run != NULL)
        m->run(sh, (char *)arg.ptr);
    else if (m->run_words != NULL)
        m->run_words(sh, args);
    else if (m->query != NULL)
        describe(sh, m->title, m->query);
    else if (m->option != NULL)
        set_option(sh, m->option, (char *)arg.ptr);
    else if (strcmp(m->name, "e") == 0)
        edit(sh, (char *)arg.ptr, split);
    else
        split_reset(split);
    buf_fini(&arg);
}

static void run_branch(struct shell *sh, const char *name, const struct arguments *args,
                       struct split *split)
{
    struct buf condition = {0};
    const char *wrong = "it needs a script";

    arguments_join(args, args->error == NULL ? arguments_next(args, NULL) : NULL, " ", &condition);
    if (sh->branches != NULL)
        wrong = branch_command(sh->branches, name, (char *)condition.ptr, split);
    if (wrong != NULL)
        fail(sh, name, args->error != NULL ? args->error : wrong);
    buf_fini(&condition);
}

/* Returns false if the command was refused or failed, so that the rest of its line must not run. */
static bool try_command(struct shell *sh, const struct meta *m, const char *typed,
                        const struct arguments *args, struct split *split)
{
    bool sends = (m->flags & META_SENDS) != 0;

    if (sends && !split_is_empty(split)) {
        buf_put_u8(&split->text, '\0');
        free(sh->last);
        sh->last = xstrdup((char *)split->text.ptr);
        split_reset(split);
    }
    if (args->error != NULL) {
        fail(sh, m->name, args->error);
        return false;
    }
    run_command(sh, m, typed, args, split);
    /* The error of a statement is not that of the command that ran it. */
    return !sh->failed || sends || m->run == do_include || m->run == do_include_relative;
}

const char *shell_command(struct shell *sh, const char *text, struct split *split)
{
    size_t n = strcspn(text + 1, " \t\\;(");
    const char *typed = text + 1 + n, *line_end = text + strlen(text);
    struct arguments args = {.end = line_end};
    const struct meta *m;
    bool failed_before = sh->failed;
    char name[32];

    (void)snprintf(name, sizeof name, "%.*s", (int)n, text + 1);
    if (sh->restrict_key != NULL && strcmp(name, "unrestrict") != 0) {
        (void)fputs("Backslash commands are restricted; only \\unrestrict is allowed.\n", stderr);
        sh->failed = true;
        return line_end;
    }
    sh->failed = false;
    m = find_command(name);
    if (m == NULL || (m->flags & META_WHOLE_LINE) == 0)
        arguments_read(&args, typed,
                       m != NULL && (m->flags & META_NO_VARIABLES) != 0 ? NULL : sh->vars);
    if (branch_is_command(name)) {
        run_branch(sh, name, &args, split);
    } else if (sh->branches == NULL || branch_is_active(sh->branches)) {
        if (m == NULL) {
            (void)fprintf(stderr, "Unknown command \\%s. Try \\? for help.\n", name);
            sh->failed = true;
        }
        if (m == NULL || !try_command(sh, m, typed, &args, split))
            args.end = line_end;
    }
    sh->failed |= failed_before && !sh->on_error_stop;
    arguments_fini(&args);
    return strncmp(args.end, "\\\\", 2) == 0 ? args.end + 2 : args.end; /* SQL may follow */
}
