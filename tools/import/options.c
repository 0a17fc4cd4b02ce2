#include "tools/import/options.h"

#include <getopt.h>
#include <stdio.h>

#include "base/units.h"
#include "tools/import/error.h"
#include "tools/import/text.h"

enum { JOBS_DEFAULT = 4, JOBS_MAX = 64, MAX_REJECTS_DEFAULT = 1000, RATE_DEFAULT = 50000 };
enum { SLOT_WARNING_DEFAULT = 1 << 30 };

static const char usage[] =
    "usage: meridian import [flags] SOURCE...\n"
    "\n"
    "Copies tables from MySQL or MariaDB servers, mysqldump files and CSV files. Tables of the\n"
    "same name in several sources go into one table, which is created unless it exists. At the\n"
    "end, row counts and checksums are compared with the sources. If an import is interrupted,\n"
    "the same command continues it.\n"
    "\n"
    "Flags:\n"
    "  --to URL             Destination, as meridian://[user@]host:port[,host:port...]/database\n"
    "                       (default $MERIDIAN_URL, then 127.0.0.1:5433).\n"
    "  --schema NAME        Schema of the tables, created if necessary (default public).\n"
    "  --dry-run            Print the translated schema and what cannot be translated, without\n"
    "                       connecting to the destination.\n"
    "  --table PATTERN      Import only the source tables that match this shell pattern; may be\n"
    "                       repeated (default: all).\n"
    "  --into NAME          Put all selected tables or files into this one table.\n"
    "  --shard-column NAME  Add this column to every table and key. It holds the position of the\n"
    "                       row's source on the command line, from 1.\n"
    "  -j, --jobs N         Batches to load at a time, from 1 to 64 (default 4). With --follow,\n"
    "                       batches of each source's log to apply at a time.\n"
    "  --max-rejects N      Stop when more rows than this are rejected (default 1000).\n"
    "  --format FORMAT      Format of the files: mysqldump or csv (default: by their names).\n"
    "\n"
    "MySQL:\n"
    "  --mysql-config FILE  Read user, password and TLS settings from the [client] section of\n"
    "                       this option file.\n"
    "  --latin1-as-utf8     Read values of latin1 columns as UTF-8 if they are valid as such.\n"
    "\n"
    "Moving from running MySQL or PostgreSQL servers (give each step the same sources and flags):\n"
    "  --follow             Copy the sources, then apply their logs until interrupted.\n"
    "  --shard-by EXPR      SQL expression that gives the position of a row's source, from 1.\n"
    "                       Several sources require this or --shard-column.\n"
    "  --skip N/GTID        With --follow, pass over this statement of source N, and read the\n"
    "                       definitions of its tables again; may be repeated. For PostgreSQL,\n"
    "                       accept the schema that an error has named with this flag.\n"
    "  --recopy PATTERN     With --follow, copy the source tables that match this shell pattern\n"
    "                       again, or with N/PATTERN those of source N; may be repeated.\n"
    "  --slot-warning SIZE  With --follow, warn while PostgreSQL's replication slot retains more\n"
    "                       log than this (default 1GB).\n"
    "  --compare            Compare each source with Meridian, and name the rows that differ.\n"
    "  --rate N             Rows per second that a comparison reads from a source, or 0 for no\n"
    "                       limit (default 50000).\n"
    "  --cutover N          Compare source N, wait until it is read-only and applied, and let\n"
    "                       the application write its rows in Meridian.\n"
    "  --reverse            Write Meridian's changes to the sources that are cut over, until\n"
    "                       interrupted.\n"
    "  --revert N           Stop writes to the rows of source N in Meridian, write the last\n"
    "                       changes to it, and compare.\n"
    "  --finish             Remove the write guards, the stored progress and a replication slot.\n"
    "\n"
    "CSV:\n"
    "  --columns NAME,...   Names of the fields, for files without a header line.\n"
    "  --delimiter CHAR     Field separator, or the word tab (default: the most frequent of\n"
    "                       comma, tab, semicolon and bar in the first line).\n"
    "  --null TEXT          Unquoted text that means NULL (default: the empty field).\n"
    "  --encoding NAME      Encoding of files without a byte order mark (default UTF-8).\n"
    "\n"
    "SOURCE is mysql://[user[:password]@]host[:port]/database[?socket=PATH], or a file named\n"
    "*.sql, *.csv or *.tsv, which may be compressed with gzip. The password defaults to\n"
    "$MYSQL_PWD. A move can instead have one postgresql://[user[:password]@]host[:port]/database,\n"
    "whose tables keep their schemas; --schema then holds only the stored progress.\n"
    "\n"
    "Exit codes: 0 all rows are imported and verified; 1 the import failed; 2 no connection; 3 it\n"
    "is verified, but rows were rejected or a default or constraint is not in force, or a\n"
    "comparison has found differences; 64 invalid flags.\n";

enum flag {
    FLAG_JOBS = 'j',
    FLAG_TO = 256,
    FLAG_SCHEMA,
    FLAG_DRY_RUN,
    FLAG_TABLE,
    FLAG_INTO,
    FLAG_SHARD_COLUMN,
    FLAG_MAX_REJECTS,
    FLAG_FORMAT,
    FLAG_MYSQL_CONFIG,
    FLAG_LATIN1_AS_UTF8,
    FLAG_COLUMNS,
    FLAG_DELIMITER,
    FLAG_NULL,
    FLAG_ENCODING,
    FLAG_SHARD_BY,
    FLAG_SKIP,
    FLAG_RECOPY,
    FLAG_RATE,
    FLAG_SLOT_WARNING,
    FLAG_FOLLOW, /* this and the next five are in the order of enum import_action */
    FLAG_COMPARE,
    FLAG_CUTOVER,
    FLAG_REVERSE,
    FLAG_REVERT,
    FLAG_FINISH,
    FLAG_HELP
};

static const struct option flags[] = {
    {"to", required_argument, NULL, FLAG_TO},
    {"schema", required_argument, NULL, FLAG_SCHEMA},
    {"dry-run", no_argument, NULL, FLAG_DRY_RUN},
    {"table", required_argument, NULL, FLAG_TABLE},
    {"into", required_argument, NULL, FLAG_INTO},
    {"shard-column", required_argument, NULL, FLAG_SHARD_COLUMN},
    {"jobs", required_argument, NULL, FLAG_JOBS},
    {"max-rejects", required_argument, NULL, FLAG_MAX_REJECTS},
    {"format", required_argument, NULL, FLAG_FORMAT},
    {"mysql-config", required_argument, NULL, FLAG_MYSQL_CONFIG},
    {"latin1-as-utf8", no_argument, NULL, FLAG_LATIN1_AS_UTF8},
    {"columns", required_argument, NULL, FLAG_COLUMNS},
    {"delimiter", required_argument, NULL, FLAG_DELIMITER},
    {"null", required_argument, NULL, FLAG_NULL},
    {"encoding", required_argument, NULL, FLAG_ENCODING},
    {"follow", no_argument, NULL, FLAG_FOLLOW},
    {"shard-by", required_argument, NULL, FLAG_SHARD_BY},
    {"skip", required_argument, NULL, FLAG_SKIP},
    {"recopy", required_argument, NULL, FLAG_RECOPY},
    {"compare", no_argument, NULL, FLAG_COMPARE},
    {"rate", required_argument, NULL, FLAG_RATE},
    {"slot-warning", required_argument, NULL, FLAG_SLOT_WARNING},
    {"cutover", required_argument, NULL, FLAG_CUTOVER},
    {"reverse", no_argument, NULL, FLAG_REVERSE},
    {"revert", required_argument, NULL, FLAG_REVERT},
    {"finish", no_argument, NULL, FLAG_FINISH},
    {"help", no_argument, NULL, FLAG_HELP},
    {0},
};

/* Returns a copy of an argument that may be a URL, and overwrites its user and password. */
static const char *take_url(struct import_options *o, char *argument)
{
    const char *copy = arena_strdup(&o->mem, argument);
    char *start = strstr(argument, "://"), *end = strrchr(argument, '@');

    if (start != NULL && end != NULL && end > start)
        memset(start + 3, 'x', (size_t)(end - start - 3));
    for (char *at = start; at != NULL && (at = strstr(at, "password=")) != NULL;) {
        at += strlen("password=");
        memset(at, 'x', strcspn(at, "&"));
    }
    return copy;
}

static enum status set_name(const char **out, const char *flag, const char *name, struct err *err)
{
    size_t len = strlen(name);

    if (len == 0 || len > NAME_BYTES_MAX || text_valid_length(bytes_str(name)) != len)
        return import_error(err, "%s requires a name of 1 to %d bytes", flag, NAME_BYTES_MAX);
    *out = name;
    return ST_OK;
}

static enum status set_delimiter(struct import_options *o, const char *text, struct err *err)
{
    if (text_in_list(bytes_str(text), "tab \\t"))
        text = "\t";
    if (strlen(text) != 1 || strchr("\"\r\n", text[0]) != NULL || !text_is_ascii(bytes_str(text)))
        return import_error(err, "--delimiter requires one ASCII character other than a quote");
    o->delimiter = text[0];
    return ST_OK;
}

static enum status set_action(struct import_options *o, enum import_action action,
                              const char *shard, struct err *err)
{
    if (o->action != ACTION_IMPORT)
        return import_error(err, "only one of --follow, --compare, --cutover, --reverse, --revert "
                                 "and --finish can be given");
    o->action = action;
    return shard != NULL ? units_number("the source", shard, 1, INT32_MAX, &o->shard, err) : ST_OK;
}

static enum status set_flag(struct import_options *o, enum flag flag, char *value, struct err *err)
{
    switch (flag) {
    case FLAG_TO:
        o->to = take_url(o, value);
        break;
    case FLAG_SCHEMA:
        return set_name(&o->schema, "--schema", value, err);
    case FLAG_DRY_RUN:
        o->dry_run = true;
        break;
    case FLAG_FOLLOW:
    case FLAG_COMPARE:
    case FLAG_CUTOVER:
    case FLAG_REVERSE:
    case FLAG_REVERT:
    case FLAG_FINISH:
        return set_action(o, (enum import_action)(ACTION_FOLLOW + flag - FLAG_FOLLOW), value, err);
    case FLAG_SHARD_BY:
        o->shard_by = value;
        break;
    case FLAG_SKIP:
    case FLAG_RECOPY:
        *ARRAY_PUSH(flag == FLAG_SKIP ? &o->skip : &o->recopy) = value;
        break;
    case FLAG_RATE:
        return units_number("--rate", value, 0, INT32_MAX, &o->rate, err);
    case FLAG_SLOT_WARNING:
        return units_size(value, &o->slot_warning, err);
    case FLAG_TABLE:
        *ARRAY_PUSH(&o->tables) = value;
        break;
    case FLAG_INTO:
        if (strchr(value, '.') != NULL)
            return import_error(err, "--into requires a name without a schema; use --schema");
        return set_name(&o->into, "--into", value, err);
    case FLAG_SHARD_COLUMN:
        return set_name(&o->shard_column, "--shard-column", value, err);
    case FLAG_JOBS:
        return units_number("--jobs", value, 1, JOBS_MAX, &o->jobs, err);
    case FLAG_MAX_REJECTS:
        return units_number("--max-rejects", value, 0, INT64_MAX, &o->max_rejects, err);
    case FLAG_FORMAT:
        if (strcmp(value, "mysqldump") != 0 && strcmp(value, "csv") != 0)
            return import_error(err, "--format must be mysqldump or csv");
        o->format = value;
        break;
    case FLAG_MYSQL_CONFIG:
        return mysql_config_read(&o->mysql_config, value, &o->mem, err);
    case FLAG_LATIN1_AS_UTF8:
        o->latin1_as_utf8 = true;
        break;
    case FLAG_COLUMNS:
        o->columns = value;
        break;
    case FLAG_DELIMITER:
        return set_delimiter(o, value, err);
    case FLAG_NULL:
        o->null_text = value;
        break;
    case FLAG_ENCODING:
        o->encoding = value;
        break;
    case FLAG_HELP:
        (void)fputs(usage, stdout);
        return ST_NOTFOUND;
    }
    return ST_OK;
}

/* getopt's own message would repeat the value of --password=... */
static enum status refuse_flag(int result, const char *argument, struct err *err)
{
    if (result == ':')
        (void)import_error(err, "%s requires a value", argument);
    else if (optopt > 0 && optopt < FLAG_TO)
        (void)import_error(err, "unknown flag -%c", optopt);
    else
        (void)import_error(err, "invalid flag %.*s", (int)strcspn(argument, "="), argument);
    return err_hint(err, "See meridian import --help.");
}

static enum status check_action(const struct import_options *o, struct err *err)
{
    if (o->action != ACTION_FOLLOW && o->skip.n + o->recopy.n > 0)
        return import_error(err, "--skip and --recopy require --follow");
    if (o->action == ACTION_IMPORT)
        return o->shard_by == NULL ? ST_OK : import_error(err, "--shard-by requires --follow");
    if (o->into != NULL || o->latin1_as_utf8)
        return import_error(err, "--into and --latin1-as-utf8 cannot be used with --follow");
    if (o->dry_run && o->action != ACTION_FOLLOW)
        return import_error(err, "of the steps of a move, only --follow has a --dry-run");
    if (o->shard_by != NULL && o->shard_column != NULL)
        return import_error(err, "only one of --shard-by and --shard-column can be given");
    if (o->sources.n > 1 && o->shard_by == NULL && o->shard_column == NULL)
        return import_error(err, "following several sources requires --shard-column or --shard-by");
    if ((size_t)o->shard > o->sources.n)
        return import_error(err, "there is no source %d", (int)o->shard);
    return ST_OK;
}

enum status import_options_parse(struct import_options *o, int argc, char **argv, struct err *err)
{
    enum status st = ST_OK;
    int flag;

    *o = (struct import_options){.schema = "public",
                                 .null_text = "",
                                 .jobs = JOBS_DEFAULT,
                                 .rate = RATE_DEFAULT,
                                 .slot_warning = SLOT_WARNING_DEFAULT,
                                 .max_rejects = MAX_REJECTS_DEFAULT};
    arena_init(&o->mem, 0);
    while ((flag = getopt_long(argc, argv, ":j:", flags, NULL)) != -1) {
        if (flag == '?' || flag == ':')
            return refuse_flag(flag, argv[optind - 1], err);
        TRY(set_flag(o, (enum flag)flag, optarg, err));
    }
    for (int i = optind; i < argc; i++)
        *ARRAY_PUSH(&o->sources) = take_url(o, argv[i]);
    if (o->sources.n == 0) {
        (void)import_error(err, "no source is given");
        return err_hint(err, "See meridian import --help.");
    }
    TRY(check_action(o, err));
out:
    return st;
}

void import_options_fini(struct import_options *o)
{
    ARRAY_FINI(&o->sources);
    ARRAY_FINI(&o->tables);
    ARRAY_FINI(&o->recopy);
    ARRAY_FINI(&o->skip);
    arena_fini(&o->mem);
}
