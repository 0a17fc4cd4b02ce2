/*
 * pg_dump.h - the schema of a PostgreSQL source, as the statements that pg_dump prints.
 *
 * Two dumps are compared as sets of entries. So that an added column is an added entry, each column
 * and check of a CREATE TABLE is an entry of its own. Thread: any; it blocks.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_DUMP_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_DUMP_H

#include "tools/import/postgres/pg_tables.h"

struct dump_entry {
    const char *sql;    /* creates it, or adds it to its table */
    const char *table;  /* of a column or check; otherwise NULL. It follows the table's entry. */
    const char *column; /* of a column; otherwise NULL. Both names are quoted where necessary. */
    int64_t hash;       /* never 0; that of a table leaves out its columns and checks */
};

struct dump {
    ARRAY_OF(struct dump_entry)
};

/* Runs pg_dump, at an exported snapshot unless that is NULL, and parses its output. */
enum status pg_dump_run(const struct pg_address *address, const struct pg_tables *tables,
                        const char *snapshot, struct arena *mem, struct dump *out, struct err *err);
/* Appends the entries of a script, without session settings and psql's commands. */
void pg_dump_parse(const char *script, struct arena *mem, struct dump *out);

#endif
