#include "tools/import/source.h"

#include <errno.h>
#include <limits.h>

#include "tools/import/error.h"
#include "tools/import/mysql_address.h"
#include "tools/import/postgres/pg_client.h"
#include "tools/import/text.h"

/* Cuts the extension off `name` if it is in `list`. */
static bool cut_extension(char *name, const char *list)
{
    char *dot = strrchr(name, '.');

    if (dot == NULL || dot == name || !text_in_list(bytes_str(dot + 1), list))
        return false;
    *dot = '\0';
    return true;
}

static enum status init_file(struct source *source, const char *path, struct arena *mem,
                             struct err *err)
{
    const char *format = source->options->format, *slash = strrchr(path, '/');
    char *stem = arena_strdup(mem, slash != NULL ? slash + 1 : path);
    char absolute[PATH_MAX];

    if (realpath(path, absolute) == NULL) {
        /* The argument may be a mistyped URL with a password. */
        if (strchr(path, '@') != NULL)
            return import_error(err, "source %d is neither a file nor a mysql:// URL",
                                source->shard);
        (void)import_error(err, "could not open the file: %s", strerror(errno));
        return err_context(err, "%s", path);
    }
    if (text_valid_length(bytes_str(absolute)) != strlen(absolute))
        return import_error(err, "the path of source %d is not valid UTF-8", source->shard);
    source->name = arena_strdup(mem, absolute);
    source->stem = stem;
    (void)cut_extension(stem, "gz zst xz bz2 zip");
    if (cut_extension(stem, "csv tsv"))
        source->type = &source_type_csv;
    else if (cut_extension(stem, "sql"))
        source->type = &source_type_dump;
    else
        (void)cut_extension(stem, "txt dat");
    if (format != NULL)
        source->type = strcmp(format, "csv") == 0 ? &source_type_csv : &source_type_dump;
    if (source->type != NULL)
        return ST_OK;
    (void)import_error(err, "the name does not end in .sql, .csv or .tsv");
    (void)err_hint(err, "Specify --format mysqldump or --format csv.");
    return err_context(err, "%s", path);
}

static enum status init_postgres(struct source *source, const char *url, struct arena *mem,
                                 struct err *err)
{
    struct pg_address *address = arena_zalloc(mem, sizeof *address);
    const char *problem = pg_address_parse(address, url, mem);

    if (problem != NULL) {
        (void)import_error(err, "the URL of source %d %s", source->shard, problem);
        return err_hint(err, "Write postgresql://[user[:password]@]host[:port]/database. "
                             "The destination is given with --to.");
    }
    source->type = &source_type_postgres;
    source->postgres = address;
    source->name = address->name;
    return ST_OK;
}

enum status source_init(struct source *source, const struct import_options *options, int shard,
                        struct arena *mem, struct err *err)
{
    const char *argument = options->sources.items[shard - 1];
    struct mysql_address *address;
    const char *problem;

    *source = (struct source){.options = options, .shard = shard};
    if (strstr(argument, "://") == NULL)
        return init_file(source, argument, mem, err);
    if (bytes_starts(bytes_str(argument), bytes_str("postgresql://")) ||
        bytes_starts(bytes_str(argument), bytes_str("postgres://")))
        return init_postgres(source, argument, mem, err);
    address = arena_zalloc(mem, sizeof *address);
    problem = mysql_address_parse(address, argument, mem);
    if (problem != NULL) {
        (void)import_error(err, "the URL of source %d %s", shard, problem);
        return err_hint(err, "Write mysql://[user[:password]@]host[:port]/database[?socket=PATH]. "
                             "The destination is given with --to.");
    }
    source->type = &source_type_mysql;
    source->address = address;
    source->name = mysql_address_name(address, mem);
    return ST_OK;
}
