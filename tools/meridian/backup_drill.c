#include "tools/meridian/backup_drill.h"

#include <dirent.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "meridian.h"
#include "sql/catalog/dump_options.h"
#include "tools/local/local_cluster.h"
#include "tools/meridiand/config_file.h"

enum { EXIT_DAMAGED = 1, EXIT_USAGE = 64, EXIT_FAILED = 70 };
enum { SPECS_MAX = 24, SPECS_BYTES_MAX = 2000, LOG_PATH_MAX = 512 };
enum { CHECK_TIMEOUT_S = 60, CHECK_MS_PER_ROW = 10 };

/* A backup also holds what a running restore has built so far, which is no data to check. */
#define IS_STAGED(column) "pg_catalog.starts_with(" column "::text, '" RESTORE_STAGING_PREFIX "')"

struct drill {
    struct arena mem;
    const char *flags[SPECS_MAX + 2]; /* of the scratch nodes */
    size_t n_specs, specs_bytes;
    const char *name; /* of the destination */
    bool several_names;
    const char *cluster_id, *as_of, *dir;
    int64_t n_nodes, check_timeout_ns;
    bool help;

    struct local_cluster *cluster;
    int64_t n_databases, n_tables, n_rows, n_faults;
    bool is_fenced; /* another cluster has taken over from the source */
};

/* A signal kills the scratch nodes. The statement then fails, and their data is removed. */
static volatile sig_atomic_t scratch_pids[LOCAL_NODES_MAX], interrupted;

static void on_signal(int signal_number)
{
    (void)signal_number;
    interrupted = 1;
    for (int i = 0; i < LOCAL_NODES_MAX; i++) {
        if (scratch_pids[i] > 0)
            (void)kill(scratch_pids[i], SIGKILL);
    }
}

/* No ordinary way of ending the drill may leave the decrypted rows behind. */
static void catch_signals(void)
{
    static const int ending[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    const struct sigaction action = {.sa_handler = on_signal};
    struct sigaction before;

    for (size_t i = 0; i < sizeof ending / sizeof ending[0]; i++) {
        (void)sigaction(ending[i], &action, &before);
        if (ending[i] == SIGHUP && before.sa_handler == SIG_IGN) /* under nohup */
            (void)sigaction(SIGHUP, &before, NULL);
    }
    (void)signal(SIGPIPE, SIG_IGN);
}

static void print_help(void)
{
    (void)puts(
        "usage: meridian backup drill [flags] [NAME]\n\n"
        "Restores the backups in destination NAME into a scratch cluster on this machine, runs\n"
        "CHECK TABLE on every table, tries the restore of each database's schema, and reports the\n"
        "time taken and the data that would be lost.\n"
        "It writes nothing to the destination. Placement policies are dropped.\n\n"
        "  --config FILE       Take the destinations from a node's configuration file.\n"
        "  --destination SPEC  A destination, as for meridiand; may be repeated.\n"
        "  --cluster-id ID     The cluster, or the beginning of its id, if there are several.\n"
        "  --as-of TIME        The time to restore to, such as \"2026-01-31 12:00:00+00\"\n"
        "                      (default: the newest one).\n"
        "  --check-timeout D   Give up the check of a table after this time and 10 ms for each\n"
        "                      of its rows (default 60s).\n"
        "  --nodes N           Nodes of the scratch cluster, 1 to 9 (default 1).\n"
        "  --dir DIRECTORY     Keep the stores and logs in this new or empty directory (default:\n"
        "                      a directory under $TMPDIR or /var/tmp that is removed).\n\n"
        "Exit codes: 0 success; 1 a backup is damaged, a table is inconsistent, a schema cannot "
        "be\n"
        "restored or, without --as-of, another cluster has taken over from the source;\n"
        "64 invalid flags; 70 any other failure.");
}

static enum status add_destination(struct drill *d, const char *spec, struct err *err)
{
    const char *name;

    spec += strspn(spec, " \t");
    name = arena_strndup(&d->mem, spec, strcspn(spec, " \t"));
    d->specs_bytes += strlen(spec);
    if (d->n_specs == SPECS_MAX || d->specs_bytes > SPECS_BYTES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a drill takes at most %d destination entries of %d bytes together",
                       SPECS_MAX, SPECS_BYTES_MAX);
    d->flags[d->n_specs++] = arena_printf(&d->mem, "--destination=%s", spec);
    d->several_names |= d->name != NULL && strcmp(d->name, name) != 0;
    d->name = name;
    return ST_OK;
}

static enum status take_config_line(void *arg, const struct config_line *line, struct err *err)
{
    if (strcmp(line->name, "destination") != 0)
        return ST_OK;
    return add_destination(arg, line->value != NULL ? line->value : "", err);
}

static enum status take_flag(struct drill *d, int flag, const char *word, struct err *err)
{
    switch (flag) {
    case 'c':
        return config_file_read(optarg, take_config_line, d, err);
    case 'd':
        return add_destination(d, optarg, err);
    case 'n':
        return units_number("--nodes", optarg, 1, LOCAL_NODES_MAX, &d->n_nodes, err);
    case 'T':
        return units_duration(optarg, 0, &d->check_timeout_ns, err);
    case 'i':
        d->cluster_id = optarg;
        return ST_OK;
    case 't':
        d->as_of = optarg;
        return ST_OK;
    case 'D':
        d->dir = optarg;
        return ST_OK;
    case 'h':
        d->help = true;
        return ST_OK;
    default:
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       flag == ':' ? "flag \"%.*s\" requires a value" : "unknown flag \"%.*s\"",
                       (int)strcspn(word, "="), word);
    }
}

static bool has_files(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;
    bool has = false;

    if (dir == NULL) /* it is created later, or the reason why not is reported */
        return false;
    while (!has && (entry = readdir(dir)) != NULL)
        has = strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
              strcmp(entry->d_name, "lost+found") != 0;
    (void)closedir(dir);
    return has;
}

static enum status parse(struct drill *d, int argc, char **argv, struct err *err)
{
    static const struct option flags[] = {{"config", required_argument, NULL, 'c'},
                                          {"destination", required_argument, NULL, 'd'},
                                          {"cluster-id", required_argument, NULL, 'i'},
                                          {"as-of", required_argument, NULL, 't'},
                                          {"check-timeout", required_argument, NULL, 'T'},
                                          {"nodes", required_argument, NULL, 'n'},
                                          {"dir", required_argument, NULL, 'D'},
                                          {"help", no_argument, NULL, 'h'},
                                          {0}};
    const char *problem;
    enum status st = ST_OK;
    int flag;

    opterr = 0;
    while (!d->help && (flag = getopt_long(argc, argv, ":", flags, NULL)) != -1)
        TRY(take_flag(d, flag, argv[optind - 1], err));
    problem = argc - optind > 1 ? "too many arguments"
              : d->n_specs == 0 ? "no destination is configured; use --destination \"NAME "
                                  "LOCATION\", or --config with a file that has one"
              : optind == argc && d->several_names
                  ? "several destinations are configured; name one of them"
                  : NULL;
    if (problem != NULL && !d->help)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", problem);
    if (d->dir != NULL && !d->help && has_files(d->dir))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "--dir \"%s\" is not empty; empty it, or set TMPDIR instead for a directory "
                       "that is removed after the drill",
                       d->dir);
    if (optind < argc)
        d->name = argv[optind];
out:
    return st;
}

/* The scratch cluster */

static void print_log_end(const struct drill *d, int node)
{
    char path[LOG_PATH_MAX], line[1024], last[sizeof line] = "";
    FILE *log;

    (void)snprintf(path, sizeof path, "%s/n%d.log", local_cluster_dir(d->cluster), node);
    log = fopen(path, "r");
    while (log != NULL && fgets(line, sizeof line, log) != NULL) {
        if (last[0] == '\0' || strncmp(line, "hint:", 5) != 0)
            memcpy(last, line, sizeof last);
    }
    if (log != NULL)
        (void)fclose(log);
    (void)fprintf(stderr, "meridian backup: scratch node %d did not start\n%s", node, last);
}

static bool start_cluster(struct drill *d)
{
    const struct local_options opts = {.n_nodes = (int)d->n_nodes,
                                       .dir = d->dir,
                                       .time = "fixed:200us",
                                       .lease = "2s",
                                       .more = d->flags};
    struct err err;

    d->flags[d->n_specs] = "--cluster=backup-drill";
    catch_signals();
    if (local_cluster_new(&opts, &d->cluster, &err) != ST_OK) {
        (void)fprintf(stderr, "meridian backup: %s\n", err.msg);
        return false;
    }
    for (int node = 1; node <= opts.n_nodes && !interrupted; node++) {
        if (local_cluster_start(d->cluster, node, &err) != ST_OK) {
            print_log_end(d, node);
            return false;
        }
        scratch_pids[node - 1] = local_cluster_pid(d->cluster, node);
    }
    return !interrupted;
}

static int complain(const struct drill *d, const struct mrd_error *e)
{
    if (interrupted)
        return EXIT_FAILED;
    /* The server's text would be taken for a report on the real cluster, and advises DROP. */
    if (strcmp(e->sqlstate, SQLSTATE_DISK_FULL) == 0) {
        (void)fprintf(stderr,
                      "meridian backup: the scratch directory \"%s\" is out of disk space\n"
                      "hint: Each scratch node needs room for all the data and for its disk "
                      "reserve. Choose another directory with TMPDIR or --dir.\n",
                      local_cluster_dir(d->cluster));
        return EXIT_FAILED;
    }
    (void)fprintf(stderr, "meridian backup: %s\n", e->message);
    if (e->detail[0] != '\0')
        (void)fprintf(stderr, "detail: %s\n", e->detail);
    if (e->hint[0] != '\0')
        (void)fprintf(stderr, "hint: %s\n", e->hint);
    return strcmp(e->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0 ? EXIT_DAMAGED : EXIT_FAILED;
}

/* Encloses the text in `quote`, which is doubled inside it, or escaped by a backslash. */
static const char *quoted(struct drill *d, const char *text, char quote, bool by_backslash)
{
    char *out = arena_alloc(&d->mem, 2 * strlen(text) + 3), *at = out;

    *at++ = quote;
    for (; *text != '\0'; text++) {
        if (*text == quote || (by_backslash && *text == '\\'))
            *at++ = (char)(by_backslash ? '\\' : quote);
        *at++ = *text;
    }
    *at++ = quote;
    *at = '\0';
    return out;
}

/* A node on loopback takes a user that is no role for the superuser, whatever roles it restores.
 * For this application it applies only those defaults of a database that affect values. */
static int connect_to(struct drill *d, const char *database, struct mrd_conn **out)
{
    const char *where = arena_printf(
        &d->mem,
        "host=127.0.0.1 port=%d user='meridian backup drill' sslmode=disable dbname=%s "
        "application_name='meridian backup drill'",
        local_cluster_port(d->cluster, 1), quoted(d, database, '\'', true));
    struct mrd_error e;

    if (mrd_connect(where, out, &e) != MRD_OK)
        return complain(d, &e);
    if (mrd_run(*out, "SET statement_timeout = 0", NULL) != MRD_OK)
        return complain(d, mrd_error(*out));
    return EXIT_SUCCESS;
}

static double seconds_since(int64_t mono_ns)
{
    return (double)(mono_now() - mono_ns) / NS_PER_S;
}

/* `database` points to the name of the one whose schema is tried, or is NULL. */
static void print_warning(void *database, const struct mrd_error *notice)
{
    if (strcmp(notice->severity, "WARNING") != 0)
        return;
    if (database != NULL)
        (void)printf("warning: in a restore of database %s: %s\n", *(const char **)database,
                     notice->message);
    else
        (void)printf("warning: %s\n", notice->message);
}

static void note_restore_warning(void *drill, const struct mrd_error *notice)
{
    struct drill *d = drill;

    d->is_fenced |= strcmp(notice->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0;
    print_warning(NULL, notice);
}

static int restore(struct drill *d, struct mrd_conn *c, int64_t *out_restored_ns)
{
    const char *as_of = "", *cluster = "";
    int64_t began = mono_now();
    struct mrd_rows *rows = NULL;

    if (d->as_of != NULL)
        as_of = arena_printf(&d->mem, " AS OF SYSTEM TIME %s", quoted(d, d->as_of, '\'', false));
    if (d->cluster_id != NULL)
        cluster = arena_printf(&d->mem, ", cluster = %s", quoted(d, d->cluster_id, '\'', false));
    mrd_on_notice(c, note_restore_warning, d);
    if (mrd_query(c,
                  arena_printf(&d->mem, "RESTORE CLUSTER FROM %s%s WITH (placement = 'drop'%s)",
                               quoted(d, d->name, '"', false), as_of, cluster),
                  &rows) != MRD_OK ||
        mrd_next(rows) != MRD_OK) {
        mrd_rows_close(rows);
        return complain(d, mrd_error(c));
    }
    (void)printf("restored cluster %s as of %s\n", mrd_get_text(rows, 0), mrd_get_text(rows, 1));
    (void)printf("restore time: %.1f s on %d node%s, digests equal\n", seconds_since(began),
                 (int)d->n_nodes, d->n_nodes == 1 ? "" : "s");
    (void)fflush(stdout);
    *out_restored_ns = mrd_get_int64(rows, 2);
    mrd_rows_close(rows);
    return EXIT_SUCCESS;
}

struct names {
    ARRAY_OF(const char *)
};

/* Appends the first column of a query's rows, in the drill's arena. */
static int query_names(struct drill *d, struct mrd_conn *c, const char *query, struct names *io)
{
    struct mrd_rows *rows;

    if (mrd_query(c, query, &rows) != MRD_OK)
        return complain(d, mrd_error(c));
    while (mrd_next(rows) == MRD_OK)
        *ARRAY_PUSH(io) = arena_strdup(&d->mem, mrd_get_text(rows, 0));
    mrd_rows_close(rows);
    return EXIT_SUCCESS;
}

/* A foreign key between a column with a time zone and one without holds in its writers' zones. */
#define KEY_NEEDS_ZONE                                                              \
    "EXISTS (SELECT FROM pg_catalog.pg_attribute a, pg_catalog.pg_type at, "        \
    "pg_catalog.pg_attribute b, pg_catalog.pg_type bt, "                            \
    "pg_catalog.generate_subscripts(conkey, 1) i "                                  \
    "WHERE a.attrelid = conrelid AND a.attnum = conkey[i] AND at.oid = a.atttypid " \
    "AND b.attrelid = confrelid AND b.attnum = confkey[i] AND bt.oid = b.atttypid " \
    "AND (at.typoutput::text IN ('timestamptz_out', 'timetz_out')) <> "             \
    "(bt.typoutput::text IN ('timestamptz_out', 'timetz_out')))"

/* Is it a check or partition bound, an index on a user's function, or such a foreign key? */
static bool depends_on_writers(struct drill *d, struct mrd_conn *c, const char *table,
                               const char *name, bool is_index)
{
    const char *query =
        is_index ? "SELECT relname FROM pg_catalog.pg_index JOIN pg_catalog.pg_class i ON i.oid = "
                   "indexrelid JOIN pg_catalog.pg_depend ON objid = i.oid AND refclassid = "
                   "'pg_catalog.pg_proc'::pg_catalog.regclass WHERE indrelid"
                 : "SELECT conname FROM pg_catalog.pg_constraint WHERE contype = 'f' AND "
                   "NOT " KEY_NEEDS_ZONE " AND conrelid";
    struct names found = {0};
    bool is_found;

    query = arena_printf(&d->mem, "%s = %s::pg_catalog.regclass AND %s = %s", query,
                         quoted(d, table, '\'', false), is_index ? "relname" : "conname",
                         quoted(d, name, '\'', false));
    is_found = query_names(d, c, query, &found) == EXIT_SUCCESS && found.n > 0;
    ARRAY_FINI(&found);
    return is_found == is_index;
}

/* Neighbouring faults of one index or constraint. */
struct faults {
    const char *name, *kind;
    size_t n;
};

/* Prints only the index and the kind of a fault: the other columns hold row values. The digests
 * were equal, so an outdated generated value or index entry, or a check or partition bound that has
 * ceased to hold, as one on now() does, is the source's own and says nothing about the backup. */
static void print_faults(struct drill *d, struct mrd_conn *c, const char *table,
                         struct mrd_rows *rows_take)
{
    struct {
        ARRAY_OF(struct faults)
    } all = {0};
    const char *first = NULL;
    size_t n = 0;

    while (mrd_next(rows_take) == MRD_OK) {
        const char *name = mrd_get_text(rows_take, 0), *kind = mrd_get_text(rows_take, 1);

        if (strcmp(kind, "outdated") == 0)
            continue;
        if (all.n == 0 || strcmp(all.items[all.n - 1].name, name) != 0)
            *ARRAY_PUSH(&all) =
                (struct faults){arena_strdup(&d->mem, name), arena_strdup(&d->mem, kind), 0};
        all.items[all.n - 1].n++;
    }
    mrd_rows_close(rows_take);
    for (size_t i = 0; i < all.n; i++) {
        const struct faults *f = &all.items[i];
        bool is_index = strcmp(f->kind, "violated") != 0;

        if (depends_on_writers(d, c, table, f->name, is_index)) {
            (void)printf("warning: rows of table %s in database %s %s %s\n", table, mrd_database(c),
                         is_index ? "disagree with index" : "violate", f->name);
            continue;
        }
        first = n == 0 ? arena_printf(&d->mem, "%s: %s", f->name, f->kind) : first;
        n += f->n;
    }
    ARRAY_FINI(&all);
    d->n_faults += (int64_t)n;
    if (n > 0)
        (void)printf("inconsistent: table %s in database %s, faults: %zu, the first in %s\n", table,
                     mrd_database(c), n, first);
}

/* Any owner's function can fail or take for ever, which says nothing about the backup. */
static bool is_owners_failure(const struct mrd_error *e)
{
    return !interrupted && strncmp(e->sqlstate, "08", 2) != 0 &&
           strncmp(e->sqlstate, "57P", 3) != 0 && strncmp(e->sqlstate, "XX", 2) != 0 &&
           strcmp(e->sqlstate, SQLSTATE_DISK_FULL) != 0;
}

static int check_table(struct drill *d, struct mrd_conn *c, const char *table)
{
    struct mrd_rows *rows;
    int64_t n_rows = 0, timeout_ms;

    if (mrd_query(c, arena_printf(&d->mem, "SELECT pg_catalog.count(*) FROM %s", table), &rows) !=
        MRD_OK)
        return complain(d, mrd_error(c));
    if (mrd_next(rows) == MRD_OK)
        n_rows = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    timeout_ms = d->check_timeout_ns / NS_PER_MS + n_rows * CHECK_MS_PER_ROW;
    if (mrd_run(c,
                arena_printf(&d->mem, "SET statement_timeout = %" PRId64,
                             timeout_ms < INT32_MAX ? timeout_ms : 0),
                NULL) != MRD_OK)
        return complain(d, mrd_error(c));
    if (mrd_query(c, arena_printf(&d->mem, "CHECK TABLE %s", table), &rows) == MRD_OK) {
        print_faults(d, c, table, rows);
    } else {
        /* The message may hold a row's values. */
        (void)printf("not checked: table %s in database %s: CHECK TABLE fails with %s\n", table,
                     mrd_database(c), mrd_error(c)->sqlstate);
        if (!is_owners_failure(mrd_error(c)))
            return complain(d, mrd_error(c));
    }
    d->n_rows += n_rows;
    d->n_tables++;
    return mrd_run(c, "SET statement_timeout = 0", NULL) == MRD_OK ? EXIT_SUCCESS
                                                                   : complain(d, mrd_error(c));
}

static int check_database(struct drill *d, const char *database)
{
    struct mrd_conn *c = NULL;
    struct names tables = {0};
    int code = connect_to(d, database, &c);

    if (code == EXIT_SUCCESS)
        code = query_names(
            d, c,
            "SELECT pg_catalog.quote_ident(schema_name) || '.' || "
            "pg_catalog.quote_ident(table_name) FROM meridian.tables "
            "WHERE NOT " IS_STAGED(
                "schema_name") " AND "
                               "(schema_name::text, table_name::text) NOT IN (SELECT "
                               "schemaname::text, matviewname::text "
                               "FROM pg_catalog.pg_matviews WHERE NOT ispopulated UNION ALL "
                               "SELECT nspname::text, relname::text FROM pg_catalog.pg_class c "
                               "JOIN "
                               "pg_catalog.pg_namespace n ON n.oid = relnamespace WHERE relkind = "
                               "'p')",
            &tables);
    for (size_t i = 0; code == EXIT_SUCCESS && i < tables.n; i++)
        code = check_table(d, c, tables.items[i]);
    d->n_databases++;
    ARRAY_FINI(&tables);
    mrd_close(c);
    return code;
}

/* The cluster was restored key by key. A single database is restored by running its schema. */
static void try_schema(struct drill *d, struct mrd_conn *c, const char *database)
{
    const char *statement = arena_printf(
        &d->mem, "RESTORE DATABASE %s FROM HISTORY AS OF SYSTEM TIME '-1us' WITH (trial)",
        quoted(d, database, '"', false));

    mrd_on_notice(c, print_warning, &database);
    if (mrd_run(c, statement, NULL) != MRD_OK && !interrupted) {
        (void)printf("not restorable by itself: database %s: %s\n", database,
                     mrd_error(c)->message);
        d->n_faults++;
    }
    mrd_on_notice(c, NULL, NULL);
}

static int check_all(struct drill *d, struct mrd_conn *c)
{
    int64_t began = mono_now();
    struct names databases = {0};
    int code = query_names(d, c,
                           "SELECT datname FROM pg_catalog.pg_database WHERE NOT (" IS_STAGED(
                               "datname") " AND datacl::text IS NOT DISTINCT FROM '{}')",
                           &databases);

    for (size_t i = 0; code == EXIT_SUCCESS && i < databases.n; i++) {
        code = check_database(d, databases.items[i]);
        if (code == EXIT_SUCCESS)
            try_schema(d, c, databases.items[i]);
    }
    ARRAY_FINI(&databases);
    if (code != EXIT_SUCCESS)
        return code;
    (void)printf("check time: %.1f s; databases: %" PRId64 ", tables: %" PRId64 ", rows: %" PRId64
                 ", faults: %" PRId64 "\n",
                 seconds_since(began), d->n_databases, d->n_tables, d->n_rows, d->n_faults);
    return d->n_faults == 0 ? EXIT_SUCCESS : EXIT_DAMAGED;
}

static int run(struct drill *d)
{
    struct mrd_conn *c = NULL;
    struct timespec began;
    int64_t restored_ns = 0;
    double age_s;
    int code;

    if (!start_cluster(d))
        return EXIT_FAILED;
    code = connect_to(d, "meridian", &c);
    (void)clock_gettime(CLOCK_REALTIME, &began); /* cannot fail for this clock */
    if (code == EXIT_SUCCESS)
        code = restore(d, c, &restored_ns);
    if (code == EXIT_SUCCESS)
        code = check_all(d, c);
    mrd_close(c);
    /* A drill of the newest state stands for the cluster in use, which these backups miss. */
    if (code == EXIT_SUCCESS && d->is_fenced && d->as_of == NULL) {
        (void)puts("fenced: these backups lack the commits of the cluster that took over; choose "
                   "that one with --cluster-id");
        code = EXIT_DAMAGED;
    }
    age_s = (double)(began.tv_sec * (int64_t)NS_PER_S + began.tv_nsec - restored_ns) / NS_PER_S;
    if (restored_ns != 0)
        (void)printf("data loss: the commits of the last %.0f s before the drill\n",
                     age_s > 0 ? age_s : 0);
    return code;
}

int cmd_backup_drill(int argc, char **argv)
{
    struct drill d = {.n_nodes = 1, .check_timeout_ns = CHECK_TIMEOUT_S * (int64_t)NS_PER_S};
    struct err err;
    int code = EXIT_SUCCESS;

    arena_init(&d.mem, 0);
    if (parse(&d, argc, argv, &err) != ST_OK) {
        (void)fprintf(stderr,
                      "meridian backup: %s\nhint: meridian backup drill --help lists the flags\n",
                      err.msg);
        code = EXIT_USAGE;
    } else if (d.help) {
        print_help();
    } else {
        code = run(&d);
        for (int i = 0; i < LOCAL_NODES_MAX; i++)
            scratch_pids[i] = 0;
        local_cluster_free(d.cluster, false);
        if (interrupted)
            (void)fputs("meridian backup: the drill was interrupted\n", stderr);
        else
            (void)puts(code == EXIT_SUCCESS ? "drill passed" : "drill FAILED");
    }
    arena_fini(&d.mem);
    return code;
}
