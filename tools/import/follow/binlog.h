/*
 * binlog.h - parses the events of MySQL's and MariaDB's binary log. No I/O.
 *
 * Every input is checked. An event that could change rows and is not understood is an error.
 * Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_BINLOG_H
#define MRD_TOOLS_IMPORT_FOLLOW_BINLOG_H

#include "tools/import/follow/binlog_value.h"
#include "tools/import/follow/gtid.h"

struct binlog_table {
    uint64_t id;
    const char *database, *name;
    struct bytes description; /* the rest of the table map event */
    size_t n_columns;
    struct binlog_column *columns; /* NULL until a row is read */
};

/* Zeroed memory with an initialized arena is a new reader. */
struct binlog {
    bool has_checksums;
    struct arena mem; /* the tables of the current statement */
    struct {
        ARRAY_OF(struct binlog_table)
    } tables;
    bool statement_ended;
    struct buf value;
};

enum binlog_kind {
    BINLOG_OTHER, /* changes nothing */
    BINLOG_HEARTBEAT,
    BINLOG_GTID,
    BINLOG_STATEMENT,
    BINLOG_INSERT,
    BINLOG_UPDATE,
    BINLOG_DELETE,
    BINLOG_COMMIT,
    BINLOG_XA_PREPARE
};

/* It points into the input and the reader, and is valid until the next event is parsed. */
struct binlog_event {
    enum binlog_kind kind;
    uint32_t time_s; /* on the source's clock */
    struct gtid gtid;
    bool begins_transaction; /* MariaDB's GTID takes the place of BEGIN */
    struct bytes database, sql;
    const char *unusual_setting; /* of the session, which gives `sql` another meaning; or NULL */
    bool has_other_charset;      /* that setting is a character set other than UTF-8 */
    struct binlog_table *table;
    bool hides_cascades;  /* the source has run the actions of foreign keys without logging them */
    const char *obstacle; /* why the rows cannot be read, or NULL */
    size_t n_columns;
    struct rd rows; /* those not read yet; an update has the old and the new one in turn */
};

void binlog_fini(struct binlog *log);
enum status binlog_parse(struct binlog *log, struct bytes data, struct binlog_event *out,
                         struct err *err);
/* Reads the next row of an event in the form that a query for it would have. */
enum status binlog_read_row(struct binlog *log, struct binlog_event *event,
                            const struct source_table *definition, struct row *row,
                            struct err *err);

#endif
