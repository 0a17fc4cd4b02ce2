/*
 * plan.h - which rows of which sources go into which tables.
 *
 * Thread: the main thread builds it. Workers change only the fields that say so.
 */
#ifndef MRD_TOOLS_IMPORT_PLAN_H
#define MRD_TOOLS_IMPORT_PLAN_H

#include <stdatomic.h>

#include "tools/import/convert.h"
#include "tools/import/source.h"

/* The table in which --reverse keeps its position at a source. It is never imported. */
#define REVERSE_POSITION_TABLE "meridian_import_position"

struct target_column {
    const char *name;
    const struct source_column *source; /* NULL for the shard column */
    /* Its type and not_null come from the destination's catalog. */
    struct conversion conversion;
    const char *sql;         /* its definition in CREATE TABLE */
    const char *default_sql; /* the literal of its default in that definition, or NULL */
    const char *type_name;   /* in the destination */
    bool loses_default;      /* the translation has left it out */
    bool has_sequence;
    bool is_generated; /* the destination computes it */
    _Atomic int64_t n_converted[N_RULES];
};

struct foreign_key {
    const char *name;
    const char *add_sql; /* ALTER TABLE ... ADD CONSTRAINT */
    const char *parent;  /* the name of the referenced table */
};

struct target_table {
    const char *name;
    const char *sql_name; /* qualified and quoted */
    const struct source_table *definition;
    const struct source *defined_by;
    int64_t next_id; /* the highest AUTO_INCREMENT option of its sources */
    struct target_column *columns;
    size_t n_columns;
    const char *column_list; /* quoted */
    const char *copy_sql;    /* COPY FROM for the columns that are not generated */
    const char *create_sql;  /* the table, its indexes and its comments */
    struct strings indexes;  /* the CREATE INDEX statements of create_sql */
    struct strings rules;    /* its statements that add checks and triggers */
    struct {
        ARRAY_OF(struct foreign_key)
    } foreign_keys;
    /* The totals of the stored progress, as of the last time they were read. */
    int64_t n_loaded, n_rejected;
    uint64_t checksum;
    /* What the verification found in the table. */
    int64_t n_found;
    uint64_t found_checksum;
};

struct stream_column {
    size_t position; /* in a row that does not name its fields */
    enum charset charset;
};

/* The rows of one table of one source. */
struct stream {
    const struct source *source;
    const char *name; /* of the table in the source */
    struct target_table *table;
    /* One for each column of table->definition. NULL if a dump has only the table's rows. */
    struct stream_column *columns;
    int64_t n_rows_expected;
    /* Read so far in this pass; owned by the stream's reader. */
    int64_t n_rows, n_batches;
};

struct import_plan {
    const struct import_options *options;
    struct arena mem;
    const char *sql_schema; /* quoted */
    struct source *sources;
    struct {
        ARRAY_OF(struct schema *)
    } schemas; /* those that hold a table's definition */
    struct {
        ARRAY_OF(struct target_table *)
    } tables;
    struct {
        ARRAY_OF(struct stream)
    } streams; /* those of one source are adjacent */
    struct strings notes;
    bool loses_meaning; /* a default or a constraint is not translated */
    bool is_exposed;    /* an ordinary role could add code to what a superuser imports into */
};

/* Reads and merges the definitions of all sources. Needs import_plan_fini() even if it fails. */
enum status import_plan_init(struct import_plan *p, const struct import_options *options,
                             struct err *err);
/* The same for the tables that `describe` defines for one source, of which there may be none. */
enum status import_plan_init_source(struct import_plan *p, const struct source *source,
                                    enum status (*describe)(void *, struct schema *, struct err *),
                                    void *arg, struct err *err);
/* Initializes a plan without sources and tables. */
void import_plan_init_empty(struct import_plan *p, const struct import_options *options);
void import_plan_fini(struct import_plan *p);
/* Returns the name of the table that a source's table of this name goes into. */
const char *import_plan_target_name(struct import_plan *p, const char *source_name);
/* Returns whether --table selects a source's table of this name. */
bool import_plan_selects(const struct import_options *o, const char *name);

#define import_plan_note(p, ...) strings_add_once(&(p)->notes, &(p)->mem, __VA_ARGS__)
/* Adds a note about a default or a constraint that is not translated. */
#define import_plan_loss(p, ...) ((p)->loses_meaning = true, import_plan_note(p, __VA_ARGS__))

#endif
