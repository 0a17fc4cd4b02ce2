#include "tools/meridian/debug.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/redact.h"
#include "base/units.h"
#include "tools/build_info/build_info.h"
#include "tools/client/conninfo.h"
#include "tools/client/meridian.h"
#include "tools/embedded/directory.h"
#include "tools/meridian/archive.h"
#include "tools/meridian/incident/command.h"
#include "tools/meridian/password.h"
#include "tools/meridian/where.h"
#include "tools/meridiand/config_file.h"

#define DEFAULT_CONFIG "/etc/meridian/meridiand.conf"
#define READ_JOURNAL   "journalctl --quiet --unit=meridiand --output=cat --lines=100000"

enum { EXIT_NO_NODE = 2, EXIT_USAGE = 64 };
enum { LOG_TAIL_BYTES = 16 * 1024 * 1024, TIMEOUT_S = 3 };

static const char usage[] =
    "usage: meridian debug bundle [flags] [URL | DIR]\n"
    "       meridian debug incident [flags] FROM TO [URL | DIR]\n"
    "\n"
    "A bundle is an archive for a bug report: the status tables as each listed node shows them,\n"
    "and the log and configuration on this machine. It works without a majority. Keys, statement\n"
    "texts, private keys and dumps of pages are left out; names and addresses are not.\n"
    "\n"
    "An incident page is one HTML file about a range of the last seven days: the likely cause,\n"
    "what changed, who was affected, and a timeline of all nodes. FROM and TO are times such as\n"
    "2026-03-01T14:05 or 14:05 (UTC unless they end in a zone), 30m (that long ago) or now.\n"
    "\n"
    "Commands:\n"
    "  bundle                     Write the archive, and print its name.\n"
    "  incident                   Write the page, and print its name. Of the flags below, it "
    "takes\n"
    "                             --output and those of the connection.\n"
    "\n"
    "Flags:\n"
    "  -o, --output FILE          Name of the file, which must not exist (default\n"
    "                             meridian-debug-TIME.tar.gz or meridian-incident-TIME.html).\n"
    "  --log FILE                 Include the last 16MB of this log; may be repeated (default:\n"
    "                             the journal of meridiand.service).\n"
    "  --config FILE              Include the settings of this file; may be repeated (default\n"
    "                             " DEFAULT_CONFIG ").\n"
    "  --timeout TIME             Time limit of each query, from 1ms to 1h (default 3s).\n"
    "\n"
    "Connection:\n"
    "  -h, --host HOST[,HOST...]  Hosts of the nodes. A bundle queries each (default 127.0.0.1).\n"
    "  -p, --port PORT[,PORT...]  SQL ports of the nodes (default 5433).\n"
    "  -U, --user USER            Role to connect as (default $PGUSER, then $USER).\n"
    "\n"
    "URL is meridian://[user@]host:port[,host:port...]/database. Without connection flags it\n"
    "defaults to $MERIDIAN_URL. DIR is an embedded database; its log is included.\n"
    "\n"
    "Exit codes: 0 the file is written, and it or its summary.txt lists what is missing; 1 it\n"
    "cannot be written; 2 no node answered, and only a bundle is written; 64 invalid flags.\n";

/* Each node is asked, because their answers differ when something is wrong. */
static const struct table {
    const char *name, *query;
} tables[] = {
    {"nodes", "SHOW NODES"},
    {"regions", "SHOW REGIONS"},
    {"replicas", "SHOW REPLICAS"},
    {"problems", "SHOW PROBLEMS"},
    {"objectives", "SHOW OBJECTIVES"},
    {"events", "SHOW EVENTS"},
    {"cluster_version", "SHOW CLUSTER version"},
    {"cluster_metrics", "SHOW CLUSTER metrics"},
    {"cluster_time", "SHOW CLUSTER time"},
    {"cluster_clocks", "SHOW CLUSTER clocks"},
    {"cluster_clock_pairs", "SHOW CLUSTER clock_pairs"},
    {"cluster_nodes", "SHOW CLUSTER nodes"},
    {"cluster_groups", "SHOW CLUSTER groups"},
    {"cluster_members", "SHOW CLUSTER members"},
    {"sessions", "SHOW SESSIONS"},
    {"transactions", "SHOW TRANSACTIONS"},
    {"locks", "SHOW LOCKS"},
    {"statements", "SHOW STATEMENTS"},
};

/* These need the catalog's leader. The first needs nothing else, so if it times out, the others
 * would only take as long or longer to fail. */
static const struct table catalog_tables[] = {
    {"jobs", "SHOW JOBS"},
    {"cluster_mode", "SHOW CLUSTER mode"},
    {"cluster_placement", "SHOW CLUSTER placement"},
    {"tablets", "SHOW TABLETS"},
    {"placement", "SHOW PLACEMENT"},
    {"quotas", "SHOW QUOTAS"},
    {"latencies", "SELECT * FROM meridian.latencies"},
};

struct paths {
    ARRAY_OF(const char *)
};

struct bundle {
    struct where where;
    const char *output;
    bool is_incident;
    const char *from, *to; /* of an incident */
    int64_t timeout_ns;
    struct paths logs, configs;
    struct arena mem;
    struct buf tar, summary;
    size_t n_answered;
    bool password_asked;
};

static void note(struct bundle *b, const char *subject, const char *text)
{
    buf_printf(&b->summary, "%s: %s\n", subject, text);
}

static void warn(struct bundle *b, const char *subject, const char *text)
{
    note(b, subject, text);
    (void)fprintf(stderr, "meridian debug: %s: %s\n", subject, text);
}

static void add_file(struct bundle *b, const char *name, struct buf *content_take)
{
    archive_add(&b->tar, arena_printf(&b->mem, "meridian-debug/%s", name), buf_bytes(content_take));
    buf_fini(content_take);
}

static void put_csv_value(struct mrd_rows *rows, size_t column, struct buf *out)
{
    const char *name = mrd_column_name(rows, column), *value = mrd_get_text(rows, column);
    struct buf shown = {0};
    bool quoted;

    if (column > 0 && strcmp(name, "fields") == 0) /* of SHOW EVENTS, after the event's name */
        redact_event(mrd_get_text(rows, column - 1), value, &shown);
    else
        redact_value(name, value, &shown);
    buf_put_u8(&shown, '\0');
    quoted = strpbrk((const char *)shown.ptr, ",\"\r\n") != NULL;
    buf_printf(out, "%s", quoted ? "\"" : "");
    for (const uint8_t *p = shown.ptr; *p != '\0'; p++)
        buf_printf(out, *p == '"' ? "\"%c" : "%c", *p);
    buf_printf(out, "%s", quoted ? "\"" : "");
    buf_fini(&shown);
}

static void put_csv(struct mrd_rows *rows, struct buf *out)
{
    size_t n = mrd_columns(rows);

    for (size_t i = 0; i < n; i++)
        buf_printf(out, "%s%c", mrd_column_name(rows, i), i + 1 < n ? ',' : '\n');
    while (mrd_next(rows) == MRD_OK)
        for (size_t i = 0; i < n; i++) {
            if (!mrd_is_null(rows, i))
                put_csv_value(rows, i, out);
            buf_put_u8(out, i + 1 < n ? ',' : '\n');
        }
}

/* Returns false if the query has timed out. */
static bool add_table(struct bundle *b, struct mrd_conn *conn, const char *dir,
                      const struct table *table)
{
    const char *name = arena_printf(&b->mem, "%s/%s.csv", dir, table->name);
    struct mrd_rows *rows = NULL;
    struct buf csv = {0};
    bool is_in_time = true;

    if (mrd_query(conn, table->query, &rows) == MRD_OK) {
        put_csv(rows, &csv);
        add_file(b, name, &csv);
    } else {
        const struct mrd_error *e = mrd_error(conn);

        warn(b, name, e->message);
        is_in_time = strcmp(e->sqlstate, SQLSTATE_QUERY_CANCELED) != 0 &&
                     strcmp(e->sqlstate, SQLSTATE_CANNOT_CONNECT_NOW) != 0;
    }
    mrd_rows_close(rows);
    return is_in_time;
}

static void add_catalog_tables(struct bundle *b, struct mrd_conn *conn, const char *dir)
{
    bool has_leader = mrd_connected(conn) && add_table(b, conn, dir, &catalog_tables[0]);

    for (size_t i = 1; i < sizeof catalog_tables / sizeof catalog_tables[0] && mrd_connected(conn);
         i++) {
        if (has_leader)
            (void)add_table(b, conn, dir, &catalog_tables[i]); /* the summary has its failure */
        else
            warn(b, arena_printf(&b->mem, "%s/%s.csv", dir, catalog_tables[i].name),
                 "skipped, because the catalog's leader does not answer");
    }
}

static struct mrd_conn *connect_node(struct bundle *b, const char *where, const char *dir)
{
    struct mrd_conn *conn = NULL;
    struct mrd_error err = {0};

    if (password_connect(where, &b->password_asked, &conn, &err) != CONNECT_OK)
        warn(b, dir, err.message);
    return conn;
}

static void add_node(struct bundle *b, const struct where *node, size_t position)
{
    const char *dir = arena_printf(&b->mem, "host%zu", position);
    const char *set_timeout = arena_printf(&b->mem, "SET statement_timeout = %lld",
                                           (long long)(b->timeout_ns / NS_PER_MS));
    struct buf where = {0};
    struct mrd_conn *conn;

    where_put(node, &where);
    conn = connect_node(b, (const char *)where.ptr, dir);
    buf_fini(&where);
    if (conn == NULL)
        return;
    b->n_answered++;
    note(b, dir, arena_printf(&b->mem, "%s:%s", mrd_host(conn), mrd_port(conn)));
    if (mrd_run(conn, set_timeout, NULL) != MRD_OK)
        warn(b, dir, mrd_error(conn)->message);
    for (size_t i = 0; i < sizeof tables / sizeof tables[0] && mrd_connected(conn); i++)
        (void)add_table(b, conn, dir, &tables[i]); /* the summary has its failure */
    add_catalog_tables(b, conn, dir);
    mrd_close(conn);
}

/* Returns a copy of the value of a keyword in a URL or connection string, or NULL. */
static char *option_of(struct bundle *b, const char *where, const char *keyword)
{
    static const char scheme[] = "meridian://";
    struct conninfo_option *options = NULL;
    struct err err;

    if (strncmp(where, scheme, strlen(scheme)) == 0)
        where = arena_printf(&b->mem, "postgresql://%s", where + strlen(scheme));
    if (conninfo_parse(where, &b->mem, &options, &err) != ST_OK)
        return NULL; /* the driver takes it as it is, or says what is wrong */
    for (; options->keyword != NULL; options++)
        if (strcmp(options->keyword, keyword) == 0 && options->value != NULL)
            return arena_strdup(&b->mem, options->value);
    return NULL;
}

static void add_nodes(struct bundle *b)
{
    struct buf all = {0};
    struct where node = {0};
    char *hosts, *ports;
    size_t position = 0;

    where_put(&b->where, &all);
    node.url = all.ptr[0] != '\0' ? (const char *)all.ptr : getenv("MERIDIAN_URL");
    hosts = option_of(b, node.url, "hostaddr") == NULL ? option_of(b, node.url, "host") : NULL;
    ports = hosts != NULL ? option_of(b, node.url, "port") : NULL;
    do {
        node.host = strsep(&hosts, ",");
        if (ports != NULL) /* a single port is that of all hosts */
            node.port = strsep(&ports, ",");
        add_node(b, &node, ++position);
    } while (hosts != NULL);
    buf_fini(&all);
}

static void add_log_text(struct bundle *b, const char *name, struct buf *text)
{
    struct buf shown = {0};
    char *rest;

    for (size_t i = 0; i < text->len; i++) /* a power failure can leave zeros */
        text->ptr[i] = text->ptr[i] != '\0' ? text->ptr[i] : ' ';
    buf_put_u8(text, '\0');
    rest = (char *)text->ptr;
    while (rest != NULL && *rest != '\0') {
        const char *line = strsep(&rest, "\n");

        redact_event(line, line, &shown);
        buf_put_u8(&shown, '\n');
    }
    add_file(b, name, &shown);
}

/* Reads the whole lines among the last LOG_TAIL_BYTES. */
static bool read_tail(const char *path, struct buf *out)
{
    FILE *file = fopen(path, "re");
    bool ok;

    if (file == NULL)
        return false;
    if (fseeko(file, -LOG_TAIL_BYTES, SEEK_END) == 0)
        (void)!fscanf(file, "%*[^\n]"); /* the rest of a line could evade the redaction */
    out->len += fread(buf_reserve(out, LOG_TAIL_BYTES), 1, LOG_TAIL_BYTES, file);
    ok = ferror(file) == 0;
    (void)fclose(file); /* it was only read */
    return ok;
}

static void add_logs(struct bundle *b)
{
    struct buf text = {0};
    struct err err;

    for (size_t i = 0; i < b->logs.n; i++) {
        const char *name = arena_printf(&b->mem, "log%zu.txt", i + 1);

        text.len = 0;
        note(b, name, b->logs.items[i]);
        if (read_tail(b->logs.items[i], &text))
            add_log_text(b, name, &text);
        else
            warn(b, b->logs.items[i], strerror(errno));
    }
    if (b->logs.n == 0 && access("/run/systemd/system", F_OK) == 0 &&
        archive_filter(READ_JOURNAL, bytes_str(""), &text, &err) == ST_OK && text.len > 0)
        add_log_text(b, "journal.txt", &text);
    else if (b->logs.n == 0)
        warn(b, "log", "no journal of meridiand.service is readable; name a file with --log");
    buf_fini(&text);
}

/* Comments might hold secrets, and are dropped. */
static enum status put_setting(void *arg, const struct config_line *line, struct err *err)
{
    if (strstr(line->text, "-----BEGIN") != NULL || strstr(line->name, "secret") != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "this is a key or credentials, not the configuration of a node");
    redact_setting(line->text, arg);
    buf_put_u8(arg, '\n');
    return ST_OK;
}

static void add_configs(struct bundle *b)
{
    if (b->configs.n == 0 && access(DEFAULT_CONFIG, F_OK) == 0)
        *ARRAY_PUSH(&b->configs) = DEFAULT_CONFIG;
    for (size_t i = 0; i < b->configs.n; i++) {
        const char *name = arena_printf(&b->mem, "config%zu.conf", i + 1);
        struct buf text = {0};
        struct err err;

        note(b, name, b->configs.items[i]);
        if (config_file_read(b->configs.items[i], put_setting, &text, &err) == ST_OK)
            add_file(b, name, &text);
        else
            warn(b, name, err.msg);
        buf_fini(&text);
    }
}

static enum status write_archive(struct bundle *b, struct err *err)
{
    struct buf packed = {0};
    enum status st;
    bool written;
    int fd;

    add_file(b, "summary.txt", &b->summary);
    TRY(archive_compress(&b->tar, &packed, err));
    fd = open(b->output, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    errno = fd >= 0 ? ENOSPC : errno; /* of a short write */
    written = fd >= 0 && write(fd, packed.ptr, packed.len) == (ssize_t)packed.len;
    if ((fd >= 0 && close(fd) != 0) || !written)
        st = err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot write \"%s\": %s", b->output,
                     strerror(errno));
    if (st != ST_OK && fd >= 0)
        (void)unlink(b->output); /* the error has been noted */
out:
    buf_fini(&packed);
    return st;
}

static int make_bundle(struct bundle *b)
{
    time_t now = time(NULL);
    struct tm parts = {0};
    char stamp[32] = "";
    struct err err;

    (void)strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts)); /* it fits */
    if (b->output == NULL)
        b->output = arena_printf(&b->mem, "meridian-debug-%s.tar.gz", stamp);
    note(b, "created", stamp);
    note(b, "meridian", arena_printf(&b->mem, "%s (%s)", MRD_VERSION, build_commit));
    add_nodes(b);
    add_logs(b);
    add_configs(b);
    if (write_archive(b, &err) != ST_OK) {
        (void)fprintf(stderr, "meridian debug: %s\n", err.msg);
        return EXIT_FAILURE;
    }
    (void)puts(b->output);
    return b->n_answered > 0 ? 0 : EXIT_NO_NODE;
}

static int run(struct bundle *b)
{
    if (b->is_incident)
        return incident_write(&(struct incident_request){&b->where, b->from, b->to, b->output});
    return make_bundle(b);
}

/* The database is not started: if it does not run, the bundle has only its log. */
static int run_on_directory(struct bundle *b, const char *path)
{
    struct embedded_dir *d = NULL;
    struct err err;
    int rc;

    if (embedded_dir_open(path, &d, &err) != ST_OK) {
        (void)fprintf(stderr, "meridian debug: %s\n", err.msg);
        return EXIT_FAILURE;
    }
    b->where = (struct where){.url = "hostaddr=''",
                              .host = d->socket_dir,
                              .port = EMBEDDED_PORT,
                              .user = b->where.user != NULL ? b->where.user : "postgres",
                              .database = "meridian"};
    *ARRAY_PUSH(&b->logs) = arena_printf(&b->mem, "%s/" EMBEDDED_SUBDIR "/" EMBEDDED_LOG, d->path);
    rc = run(b);
    embedded_dir_close(d);
    return rc;
}

static bool parse_flags(struct bundle *b, int argc, char **argv)
{
    static const struct option flags[] = {
        {"host", required_argument, NULL, 'h'},    {"port", required_argument, NULL, 'p'},
        {"user", required_argument, NULL, 'U'},    {"output", required_argument, NULL, 'o'},
        {"log", required_argument, NULL, 'L'},     {"config", required_argument, NULL, 'C'},
        {"timeout", required_argument, NULL, 'T'}, {NULL, 0, NULL, 0}};
    struct err err;
    int ch;

    while ((ch = getopt_long(argc, argv, "h:p:U:o:", flags, NULL)) != -1) {
        if (where_take_flag(&b->where, ch, optarg))
            continue;
        if (b->is_incident && ch != 'o')
            return false;
        if (ch == 'o')
            b->output = optarg;
        else if (ch == 'L')
            *ARRAY_PUSH(&b->logs) = optarg;
        else if (ch == 'C')
            *ARRAY_PUSH(&b->configs) = optarg;
        else if (ch != 'T' || units_duration(optarg, 0, &b->timeout_ns, &err) != ST_OK)
            return false;
    }
    if (b->is_incident && argc - optind < 2)
        return false;
    if (b->is_incident) {
        b->from = argv[optind++];
        b->to = argv[optind++];
    }
    if (optind < argc)
        b->where.url = argv[optind++];
    return optind == argc && b->timeout_ns >= NS_PER_MS &&
           b->timeout_ns <= 3600 * (int64_t)NS_PER_S;
}

int cmd_debug(int argc, char **argv)
{
    struct bundle b = {.timeout_ns = TIMEOUT_S * (int64_t)NS_PER_S};
    int rc = EXIT_USAGE;

    if (argc > 1 && strcmp(argv[argc - 1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return 0;
    }
    arena_init(&b.mem, 0);
    b.is_incident = argc > 1 && strcmp(argv[1], "incident") == 0;
    if (argc > 1 && (b.is_incident || strcmp(argv[1], "bundle") == 0) &&
        parse_flags(&b, argc - 1, argv + 1))
        rc = b.where.url != NULL && embedded_dir_exists(b.where.url)
                 ? run_on_directory(&b, b.where.url)
                 : run(&b);
    else
        (void)fputs(usage, stderr);
    ARRAY_FINI(&b.logs);
    ARRAY_FINI(&b.configs);
    buf_fini(&b.tar);
    arena_fini(&b.mem);
    return rc;
}
