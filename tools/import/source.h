/*
 * source.h - what a server, a dump and a CSV file have in common: tables, and readers of rows.
 *
 * A source must deliver the same rows in the same order each time it is read (invariant I2).
 * Thread: a source is constant once it is described; a reader belongs to one thread at a time.
 */
#ifndef MRD_TOOLS_IMPORT_SOURCE_H
#define MRD_TOOLS_IMPORT_SOURCE_H

#include "tools/import/options.h"

struct source;
struct mysql_address;
struct pg_address;

struct source_type {
    /* True for a server, whose tables have a reader each and can change during the import. The
     * reader of a file delivers the rows of all its tables. */
    bool is_live;
    /* Adds the source's tables to `schema`. A file is read and checked to its end. */
    enum status (*describe)(const struct source *source, struct schema *schema, struct err *err);
    /* Starts to read. `name` and `definition` select the table of a live source. Sets *out_reader
     * also on failure. */
    enum status (*open)(const struct source *source, const char *name,
                        const struct source_table *definition, void **out_reader, struct err *err);
    /* Fills `row`, which must be the same in each call. Returns ST_NOTFOUND at the end. */
    enum status (*next)(void *reader, struct row *row, struct err *err);
    void (*close)(void *reader);
};

struct source {
    const struct source_type *type;
    const struct import_options *options;
    /* The absolute path, or the URL without user and password. Stored progress refers to it. */
    const char *name;
    const char *stem;                    /* the name of a file without directory and extensions */
    const struct mysql_address *address; /* of a MySQL server */
    const struct pg_address *postgres;   /* of a PostgreSQL server */
    int shard;                           /* its position on the command line, from 1 */
};

extern const struct source_type source_type_csv, source_type_dump, source_type_mysql;
/* It can only be followed. */
extern const struct source_type source_type_postgres;

/* Interprets the argument at position `shard`. Opens nothing. */
enum status source_init(struct source *source, const struct import_options *options, int shard,
                        struct arena *mem, struct err *err);

#endif
