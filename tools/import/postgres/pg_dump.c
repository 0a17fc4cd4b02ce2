#include "tools/import/postgres/pg_dump.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/command_output.h"
#include "tools/import/error.h"
#include "tools/import/text.h"
#include "tools/meridian/split.h"

enum { DUMP_BYTES_MAX = 64 << 20, DUMP_TIMEOUT_S = 600 };

static void add_entry(struct dump *out, struct dump_entry entry, const char *identity)
{
    entry.hash = (int64_t)(XXH3_64bits(identity, strlen(identity)) >> 1 | 1);
    *ARRAY_PUSH(out) = entry;
}

/* Returns the first of `characters` outside quotes and parentheses, or the end of the text. */
static const char *find_outside(const char *text, const char *characters)
{
    char quote = '\0';

    for (int depth = 0; *text != '\0'; text++) {
        if (quote != '\0')
            quote = *text == quote ? '\0' : quote;
        else if (depth == 0 && strchr(characters, *text) != NULL)
            break;
        else if (*text == '\'' || *text == '"')
            quote = *text;
        else
            depth += (*text == '(') - (*text == ')');
    }
    return text;
}

static const char *copy_range(const char *start, const char *end, struct arena *mem)
{
    struct bytes text = bytes_of(start, (size_t)(end - start));

    while (text.len > 0 && text.ptr[text.len - 1] == '\n')
        text.len--;
    return arena_strndup(mem, (const char *)text.ptr, text.len);
}

static void add_table(struct dump *out, const char *sql, const char *name, struct arena *mem)
{
    const char *name_end = find_outside(name, " "), *table = copy_range(name, name_end, mem);
    const char *item = name_end + 2, *body_end = find_outside(item, ")");

    add_entry(out, (struct dump_entry){.sql = sql}, arena_printf(mem, "%s%s", table, body_end));
    while ((item += strspn(item, ", \n")) < body_end) {
        const char *end = find_outside(item, ",)");
        bool is_check = bytes_starts(bytes_str(item), bytes_str("CONSTRAINT "));
        struct dump_entry entry = {
            .sql = arena_printf(mem, "ALTER TABLE %s ADD %s", table, copy_range(item, end, mem)),
            .table = table,
            .column = is_check ? NULL : copy_range(item, find_outside(item, " ,)"), mem)};

        add_entry(out, entry, entry.sql);
        item = end;
    }
}

static void add_statement(struct dump *out, const char *sql, struct arena *mem)
{
    static const char create_table[] = "CREATE TABLE ";

    if (split_begins_with(sql, "set") ||
        bytes_starts(bytes_str(sql), bytes_str("SELECT pg_catalog.set_config(")) ||
        bytes_starts(bytes_str(sql), bytes_str("CREATE TRIGGER " SLOT_PREFIX)))
        return;
    if (bytes_starts(bytes_str(sql), bytes_str(create_table)) &&
        strncmp(find_outside(sql + strlen(create_table), " "), " (", 2) == 0)
        add_table(out, sql, sql + strlen(create_table), mem);
    else
        add_entry(out, (struct dump_entry){.sql = sql}, sql);
}

void pg_dump_parse(const char *script, struct arena *mem, struct dump *out)
{
    char *rest = arena_strdup(mem, script);
    struct split split;

    split_init(&split);
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
        while (split_feed(&split, &line) == SPLIT_STATEMENT) {
            add_statement(out, arena_strdup(mem, text_of(&split.text)), mem);
            split_reset(&split);
        }
    }
    split_fini(&split);
}

static void put_argument(struct buf *out, const char *flag, const char *value)
{
    buf_printf(out, " %s='", flag);
    for (; *value != '\0'; value++) {
        if (*value == '\'')
            buf_put_str(out, "'\\''");
        else
            buf_put_u8(out, (uint8_t)*value);
    }
    buf_put_u8(out, '\'');
}

/* Other users can see a command's arguments. So the password is passed in a file that exists only
 * in memory, and only as long as this process has it open. */
static enum status open_password_file(const char *password, int *out, struct err *err)
{
    struct buf line = {0};
    bool is_written;

    buf_put_str(&line, "*:*:*:*:");
    for (; *password != '\0'; password++) {
        if (*password == ':' || *password == '\\')
            buf_put_u8(&line, '\\');
        buf_put_u8(&line, (uint8_t)*password);
    }
    *out = memfd_create("password", MFD_CLOEXEC);
    is_written = *out >= 0 && fchmod(*out, S_IRUSR | S_IWUSR) == 0 &&
                 write(*out, line.ptr, line.len) == (ssize_t)line.len;
    buf_fini(&line);
    return is_written
               ? ST_OK
               : import_error(err, "could not pass the password to pg_dump: %s", strerror(errno));
}

enum status pg_dump_run(const struct pg_address *address, const struct pg_tables *tables,
                        const char *snapshot, struct arena *mem, struct dump *out, struct err *err)
{
    const struct command_limits limits = {DUMP_BYTES_MAX, DUMP_TIMEOUT_S};
    const char *conninfo = address->conninfo;
    struct buf command = {0}, script = {0};
    enum status st = ST_OK;
    int password_fd = -1;

    if (address->password != NULL) {
        TRY(open_password_file(address->password, &password_fd, err));
        conninfo = arena_printf(mem, "%s passfile=/proc/%d/fd/%d", conninfo, getpid(), password_fd);
        buf_put_str(&command, "unset PGPASSWORD; ");
    }
    buf_put_str(&command,
                "PGOPTIONS='-c standard_conforming_strings=on -c TimeZone=UTC' exec pg_dump"
                " --no-password --schema-only --encoding=UTF8 --no-publications --no-subscriptions"
                " --no-security-labels --no-tablespaces --exclude-schema='" SLOT_PREFIX "*'");
    put_argument(&command, "--dbname", conninfo);
    if (snapshot != NULL)
        put_argument(&command, "--snapshot", snapshot);
    for (size_t i = 0; i < tables->n_excluded; i++)
        put_argument(&command, "--exclude-table", tables->excluded[i]);
    if (command_output("pg_dump", text_of(&command), limits, &script, err) != ST_OK)
        TRY(err_hint(err, "The PATH must have a pg_dump that is not older than the source."));
    pg_dump_parse(text_of(&script), mem, out);
out:
    if (password_fd >= 0)
        (void)close(password_fd); /* Nothing is lost if this fails. */
    buf_fini(&command);
    buf_fini(&script);
    return st;
}
