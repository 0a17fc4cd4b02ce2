#include "tools/meridian/watch.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "tools/client/watch_sql.h"
#include "tools/meridian/where.h"

enum { EXIT_NO_CONNECTION = 2, EXIT_USAGE = 64, PREFIX_MAX = 32, WAIT_MS = 1000 };

static const char usage[] =
    "usage: meridian watch [flags] TABLE [URL]\n"
    "\n"
    "Prints the changes of a table with changes = on, as one JSON object per line. A line with\n"
    "\"op\":\"resolved\" ends each transaction, and has the token from which to resume. If its\n"
    "node is lost, the command continues on another one without a gap or a duplicate.\n"
    "\n"
    "Flags:\n"
    "  --prefix VALUE             Watch only rows whose primary key begins with VALUE. Repeat\n"
    "                             it for further key columns.\n"
    "  --after TOKEN              Start after this token (default: now).\n"
    "  --snapshot                 First print the existing rows as inserts, also those of\n"
    "                             interleaved children.\n"
    "  --heartbeats               Also print a resolved line every second.\n"
    "  --count N                  Exit after N transactions (default: never).\n"
    "  -h, --host HOST[,HOST...]  Hosts of the nodes (default 127.0.0.1).\n"
    "  -p, --port PORT[,PORT...]  SQL ports of the nodes (default 5433).\n"
    "  -U, --user USER            Role to connect as (default $PGUSER, then $USER).\n"
    "  -d, --database NAME        Database to connect to (default meridian).\n"
    "\n"
    "Exit codes: 0 success; 1 the watch failed; 2 no connection; 64 invalid flags.\n";

struct flags {
    struct where where;
    const char *table, *after;
    struct mrd_value prefix[PREFIX_MAX];
    size_t n_prefix;
    bool snapshot, heartbeats, help;
    int64_t count; /* -1: no limit */
};

static bool complain(const char *text)
{
    (void)fprintf(stderr, "meridian watch: %s\n", text);
    return false;
}

static bool take_flag(struct flags *f, int flag)
{
    const char **texts[] = {&f->where.host, &f->where.port, &f->where.user, &f->where.database,
                            &f->after};
    static const char text_flags[] = "hpUda";
    const char *text_flag = strchr(text_flags, flag);
    char *end;

    f->snapshot |= flag == 's';
    f->heartbeats |= flag == 'b';
    f->help |= flag == 'H';
    if (text_flag != NULL)
        *texts[text_flag - text_flags] = optarg;
    if (flag == 'x' && f->n_prefix == PREFIX_MAX)
        return complain("--prefix is given more often than a key has columns");
    if (flag == 'x')
        f->prefix[f->n_prefix++] = mrd_text(optarg);
    if (flag == 'n' && ((f->count = strtoll(optarg, &end, 10)) < 0 || end == optarg || *end != 0))
        return complain("--count must be a number that is not negative");
    return flag != '?';
}

static bool read_flags(int argc, char **argv, struct flags *f)
{
    static const struct option options[] = {{"host", required_argument, NULL, 'h'},
                                            {"port", required_argument, NULL, 'p'},
                                            {"user", required_argument, NULL, 'U'},
                                            {"database", required_argument, NULL, 'd'},
                                            {"prefix", required_argument, NULL, 'x'},
                                            {"after", required_argument, NULL, 'a'},
                                            {"snapshot", no_argument, NULL, 's'},
                                            {"heartbeats", no_argument, NULL, 'b'},
                                            {"count", required_argument, NULL, 'n'},
                                            {"help", no_argument, NULL, 'H'},
                                            {0}};
    int flag;

    while ((flag = getopt_long(argc, argv, "h:p:U:d:", options, NULL)) != -1)
        if (!take_flag(f, flag))
            return false;
    if (f->help)
        return true;
    if (argc - optind < 1 || argc - optind > 2)
        return complain("expected a table, and at most a URL after it");
    f->table = argv[optind];
    f->where.url = argv[optind + 1];
    return !f->snapshot || f->after == NULL ||
           complain("--snapshot and --after exclude each other");
}

static int report(const struct mrd_error *e)
{
    (void)fprintf(stderr, "meridian watch: %s%s%s\n", e->sqlstate, *e->sqlstate != '\0' ? ": " : "",
                  e->message);
    if (*e->hint != '\0')
        (void)fprintf(stderr, "HINT:  %s\n", e->hint);
    return e->status == MRD_LOST ? EXIT_NO_CONNECTION : EXIT_FAILURE;
}

/* Output. Its errors are found when it is flushed. */

static void print_string(const char *text)
{
    (void)putchar('"');
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++)
        (void)printf(*at < ' ' ? "\\u%04x" : *at == '"' || *at == '\\' ? "\\%c" : "%c", *at);
    (void)putchar('"');
}

static const char *json_or_null(const char *json)
{
    return json != NULL ? json : "null";
}

static void print_change(const struct mrd_change *c)
{
    static const char *const names[] = {[MRD_CHANGE_INSERT] = "insert",
                                        [MRD_CHANGE_UPDATE] = "update",
                                        [MRD_CHANGE_DELETE] = "delete",
                                        [MRD_CHANGE_TRUNCATE] = "truncate",
                                        [MRD_CHANGE_SCHEMA] = "schema"};

    (void)printf("{\"commit_ts\":\"%" PRId64 "\",\"op\":\"%s\",\"table_name\":", c->commit_ns,
                 names[c->op]);
    print_string(c->table);
    (void)printf(",\"key\":%s,\"old\":%s,\"new\":%s}\n", json_or_null(c->key),
                 json_or_null(c->old_row), json_or_null(c->new_row));
}

static bool print_resolved(const char *token)
{
    (void)printf("{\"commit_ts\":\"%lld\",\"op\":\"resolved\",\"token\":\"%s\"}\n",
                 strtoll(token, NULL, 10), token);
    return fflush(stdout) == 0;
}

/* The snapshot. */

static enum mrd_status read_table(struct mrd_conn *c, const char *name, struct watch_table *out)
{
    struct mrd_value value = mrd_text(name);
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_query_values(c, watch_table_query, &value, 1, &rows);

    while (st == MRD_OK && mrd_next(rows) == MRD_OK)
        if (!watch_table_add_row(out, mrd_get_text(rows, 0), mrd_get_text(rows, 1)))
            st = MRD_ERROR;
    mrd_rows_close(rows);
    return st;
}

/* A server of release 0.2.0 has no column for a row's key, and cannot show a hidden row id. */
static void put_key(FILE *out, struct mrd_conn *c, const struct watch_table *t)
{
    static const char column[] = "watched.\"meridian.key\"";
    struct mrd_rows *rows = NULL;
    bool has_column;
    char *probe;

    ASSERT(asprintf(&probe, "SELECT %s FROM %s watched LIMIT 0", column, t->name) >= 0);
    has_column = mrd_query_values(c, probe, NULL, 0, &rows) != MRD_ERROR ||
                 strcmp(mrd_error(c)->sqlstate, "42703") != 0;
    mrd_rows_close(rows);
    free(probe);
    (void)fputs(has_column ? column : "pg_catalog.jsonb_build_array(", out);
    for (size_t i = 0; !has_column && i < t->n_key; i++)
        (void)fprintf(out, "%smeridian.to_watch_json(%s)", i > 0 ? ", " : "", t->key[i]);
    (void)fputs(has_column ? "" : ")", out);
}

/* Returns the query, for free(). Its columns are those of a change. */
static char *snapshot_query(struct mrd_conn *c, const struct flags *f, const struct watch_table *t,
                            int64_t at_ns)
{
    char *literals = watch_literals(c, f->prefix, f->n_prefix), *name = mrd_quote(c, t->name), *sql;
    size_t size;
    FILE *out = open_memstream(&sql, &size);

    ASSERT(out != NULL && literals != NULL && name != NULL); /* memory is not short */
    (void)fprintf(out,
                  "SELECT (pg_catalog.pg_identify_object('pg_catalog.pg_class'::regclass, "
                  "%s::regclass, 0)).identity, ",
                  name);
    put_key(out, c, t);
    (void)fprintf(out,
                  ", meridian.to_watch_json(watched.*) FROM %s watched AS OF SYSTEM TIME %" PRId64,
                  t->name, at_ns);
    watch_put_condition(out, t, literals, f->n_prefix);
    (void)fclose(out);
    free(literals);
    free(name);
    return sql;
}

static enum mrd_status print_rows(struct mrd_conn *c, const struct flags *f, const char *name,
                                  int64_t at_ns)
{
    struct mrd_change row = {.op = MRD_CHANGE_INSERT, .commit_ns = at_ns};
    struct watch_table table = {0};
    struct mrd_rows *rows = NULL;
    enum mrd_status st = read_table(c, name, &table);
    char *sql = NULL;

    if (st == MRD_OK && table.n_key >= f->n_prefix)
        st = mrd_stream(c, sql = snapshot_query(c, f, &table, at_ns), &rows);
    while (rows != NULL && (st = mrd_next(rows)) == MRD_OK) {
        row.table = mrd_get_text(rows, 0);
        row.key = mrd_get_text(rows, 1);
        row.new_row = mrd_get_text(rows, 2);
        print_change(&row);
    }
    mrd_rows_close(rows);
    free(sql);
    watch_table_fini(&table);
    return st;
}

/* Prints a child's rows if the watch includes it: if the role could start a stream of it. */
static enum mrd_status print_child(struct mrd_conn *c, const struct flags *f, const char *name,
                                   int64_t at_ns)
{
    const struct mrd_value values[] = {mrd_text(name), mrd_int64(at_ns)};
    enum mrd_status st = mrd_run_values(
        c, "SELECT FROM meridian.changes(ARRAY[$1::text], after => $2::int8) LIMIT 1", values, 2,
        NULL);
    const char *sqlstate = mrd_error(c)->sqlstate;

    if (st == MRD_OK)
        return print_rows(c, f, name, at_ns);
    return strcmp(sqlstate, "55000") == 0 || strcmp(sqlstate, "42501") == 0 ? MRD_DONE : st;
}

/* Prints the table and its interleaved children, each after its parent. MRD_DONE on success. */
static enum mrd_status print_family(struct mrd_conn *c, const struct flags *f, int64_t at_ns)
{
    static const char children_query[] =
        "WITH RECURSIVE family (oid, depth) AS (SELECT $1::text::regclass::oid, 0 UNION ALL"
        " SELECT k.conrelid, f.depth + 1 FROM family f"
        " JOIN pg_catalog.pg_constraint k ON k.confrelid = f.oid AND k.conrelid <> f.oid"
        " JOIN pg_catalog.pg_class t ON t.oid = k.conrelid"
        " WHERE (t.relname::text, k.conname::text) IN (SELECT table_name, constraint_name"
        " FROM meridian.constraints WHERE definition LIKE 'INTERLEAVE %'))"
        " SELECT oid::regclass::text FROM family WHERE depth > 0 ORDER BY depth, oid";
    const struct mrd_value parent = mrd_text(f->table);
    struct mrd_rows *rows = NULL;
    struct {
        ARRAY_OF(char *)
    } children = {0};
    enum mrd_status st = mrd_query_values(c, children_query, &parent, 1, &rows);

    while (st == MRD_OK && mrd_next(rows) == MRD_OK)
        *ARRAY_PUSH(&children) = xstrdup(mrd_get_text(rows, 0));
    mrd_rows_close(rows);
    if (st == MRD_OK)
        st = print_rows(c, f, f->table, at_ns);
    for (size_t i = 0; i < children.n; i++) {
        if (st == MRD_DONE)
            st = print_child(c, f, children.items[i], at_ns);
        free(children.items[i]);
    }
    ARRAY_FINI(&children);
    return st;
}

static int print_snapshot(const struct flags *f, const char *where, const char *token)
{
    struct mrd_error err;
    struct mrd_conn *c;
    enum mrd_status st;
    int code;

    if (mrd_connect(where, &c, &err) != MRD_OK)
        return report(&err);
    /* The other settings stay those of the watch's connection, which has read the same prefix. */
    st = mrd_run(c, "SET client_encoding = 'SQL_ASCII'", NULL); /* that of the database */
    if (st == MRD_OK)
        st = print_family(c, f, strtoll(token, NULL, 10));
    code = st == MRD_DONE ? EXIT_SUCCESS : report(mrd_error(c));
    mrd_close(c);
    return code;
}

static int follow(const struct flags *f, struct mrd_watch *w)
{
    bool is_lost = false;

    for (int64_t n = 0; n != f->count;) {
        const struct mrd_change *c = NULL;
        enum mrd_status st = mrd_watch_next(w, WAIT_MS, &c);

        if (st == MRD_LOST && !is_lost)
            (void)fprintf(stderr, "meridian watch: reconnecting: %s\n",
                          mrd_watch_error(w)->message);
        is_lost = st == MRD_LOST;
        if (st == MRD_LOST || st == MRD_DONE)
            continue;
        if (st != MRD_OK || c->op == MRD_CHANGE_FAILED)
            return report(mrd_watch_error(w));
        n += c->op == MRD_CHANGE_COMMIT;
        if (c->token == NULL)
            print_change(c);
        else if ((c->op == MRD_CHANGE_COMMIT || f->heartbeats) && !print_resolved(c->token))
            return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}

static int run(const struct flags *f, const char *where)
{
    int code = EXIT_SUCCESS;
    struct mrd_error err;
    struct mrd_watch *w;
    int64_t id;

    if (mrd_watch_open(where, &w, &err) != MRD_OK)
        return report(&err);
    if (mrd_watch_add(w, f->table, f->prefix, f->n_prefix, f->after, &id) != MRD_OK)
        code = report(mrd_watch_error(w));
    else if (f->snapshot)
        code = print_snapshot(f, where, mrd_watch_token(w, id));
    if (code == EXIT_SUCCESS)
        code = print_resolved(mrd_watch_token(w, id)) ? follow(f, w) : EXIT_FAILURE;
    mrd_watch_close(w);
    return code;
}

int cmd_watch(int argc, char **argv)
{
    struct flags f = {.count = -1};
    struct buf where = {0};
    int code;

    if (!read_flags(argc, argv, &f)) {
        (void)fputs("Run \"meridian watch --help\" for the flags.\n", stderr);
        return EXIT_USAGE;
    }
    if (f.help) {
        (void)fputs(usage, stdout);
        return EXIT_SUCCESS;
    }
    where_put(&f.where, &where);
    code = run(&f, (const char *)where.ptr);
    buf_fini(&where);
    return code;
}
