/*
 * dump_int.h - what the files of sql/recovery/dump share.
 */
#ifndef MRD_SQL_DUMP_INT_H
#define MRD_SQL_DUMP_INT_H

#include "sql/bind/refs.h"
#include "sql/recovery/dump/dump.h"
#include "sql/sysviews/virtual_pg.h"

enum dump_state {
    DUMP_OUTSIDE, /* not printed: it is expected to exist */
    DUMP_WAITING,
    DUMP_VISITING, /* its needs are being printed */
    DUMP_CREATED
};

struct dumper {
    const struct object **current; /* the object whose statements are being printed, or NULL */
    const struct dump_options *o;
    const struct catalog *catalog;
    struct arena *mem;
    struct pg_text_source text;
    /* These have an item for each object of the catalog. */
    enum dump_state *states;
    /* For a table or domain: its defaults, then its checks. True for those that need an object
     * which is created later, and so take a statement of their own. */
    bool **postponed;
    /* True for the columns of a table or composite type whose types cannot be created before it.
     * NULL if it never had any. */
    bool **awaited;
    bool *is_used_early;    /* its row may be in use before its awaited columns get their types */
    bool *stands_in;        /* the function or view has yet to get its definition */
    uint64_t *indexes;      /* bit i: index i of the table has been printed */
    uint64_t *late_indexes; /* those of them that are DUMP_LATE_INDEX */
};

static inline size_t dump_index_of(const struct dumper *d, const struct object *o)
{
    return (size_t)(o - d->catalog->objects);
}

static inline bool dump_awaits_type(const struct dumper *d, const struct object *o, size_t column)
{
    return d->awaited[dump_index_of(d, o)] != NULL && d->awaited[dump_index_of(d, o)][column];
}

/* An awaited column keeps its place as one of type text. Where its type could not be changed, it is
 * added later instead, and so are the columns after it. */
static inline bool dump_appends_columns(const struct dumper *d, const struct object *o)
{
    return o->table == NULL || o->table->n_levels > 0 || o->table->has_inner ||
           d->is_used_early[dump_index_of(d, o)];
}

/* dump.c */
void dump_emit(const struct dumper *d, enum dump_part part, const char *fmt, ...) MRD_PRINTF(3, 4);
/* Emits the buffer as a definition, and frees it. */
void dump_emit_buf(const struct dumper *d, struct buf *sql_take);
bool dump_is_printed(const struct dumper *d, uint32_t id);
/* The qualified name; for a function with its arguments. */
const char *dump_name(const struct dumper *d, const struct object *o);
/* "TABLE", "DOMAIN" ... */
const char *dump_keyword(const struct object *o);
const char *dump_type(const struct dumper *d, const struct column *c);
/* The comment that is stored in object `id` under `key`, as a literal; NULL if there is none. */
const char *dump_comment(const struct dumper *d, uint32_t id, const char *key);

/* dump_order.c */
void dump_create_all(const struct dumper *d);
/* Is it an unused overload that could take calls which are printed after all objects exist? */
bool dump_comes_last(const struct dumper *d, const struct object *o);
/* Does everything exist by now that a default or a check of the table or domain names? */
bool dump_is_ready(const struct dumper *d, const struct object *of, enum ref_part part, size_t at);
/* Lists the table's indexes in the order of their creation, and returns their number. */
size_t dump_order_indexes(const struct dumper *d, const struct table *t,
                          const struct index *out[CATALOG_INDEXES_MAX]);
/* An exclusion constraint may call functions, so it is printed when an index would be. */
static inline bool dump_is_key(const struct table *t, const struct index *ix)
{
    return (ix->constraint && ix->exclusion == NULL) || ix == table_primary_key(t);
}

/* Creates the indexes that the references name; `only_early`: those of a CREATE statement. */
void dump_named_indexes(const struct dumper *d, const struct object *of, struct refs refs,
                        bool only_early);

/* dump_table.c, in the order of the script */
/* Is this default, generation expression or check of a table or domain left out? */
bool dump_is_lost(const struct dumper *d, const struct object *o, enum ref_part part, size_t at);
void dump_create_table(const struct dumper *d, const struct object *o);
void dump_awaited_column(const struct dumper *d, const struct object *o, size_t i);
/* Does nothing if the index exists by now, or its table does not. */
void dump_create_index(const struct dumper *d, const struct object *table, const struct index *ix);
void dump_complete_table(const struct dumper *d, const struct object *o);
void dump_attach(const struct dumper *d, const struct object *o);
void dump_expiry(const struct dumper *d, const struct object *o);
/* Does the script attach the table? It then inherits its parent's foreign keys and triggers. */
bool dump_is_attached(const struct dumper *d, const struct table *t);
bool dump_omits_key(const struct dumper *d, const struct foreign_key *key);
/* Returns a statement, without its text, about a part of `o` that has these references. */
struct dump_statement dump_about(const struct dumper *d, const struct object *o, struct refs needs);
void dump_emit_as(const struct dumper *d, struct dump_statement statement, const char *sql);
void dump_add_constraint(const struct dumper *d, const struct object *o, const struct constraint *k,
                         struct dump_statement statement);
void dump_constraint_comment(const struct dumper *d, const struct object *o, uint32_t id,
                             const char *name, struct dump_statement statement);

/* dump_foreign_keys.c */
void dump_foreign_keys(const struct dumper *d, const struct object *o);

/* dump_object.c */
void dump_create_object(const struct dumper *d, const struct object *o);
/* Creates a function or view with a query that needs nothing; and later gives it its own. */
void dump_create_stand_in(const struct dumper *d, const struct object *o, bool keeps_defaults);
void dump_replace_stand_in(const struct dumper *d, const struct object *o);
/* Adds those of the postponed default and checks whose needs exist by now. */
void dump_ready_domain_parts(const struct dumper *d, const struct object *o);
void dump_complete_object(const struct dumper *d, const struct object *o); /* not of a table */
/* Appends the options that differ from those of a new sequence of type `implied`. */
void dump_sequence_options(struct buf *out, const struct sequence *s, enum sql_type implied);

/* dump_publication.c */
void dump_publications(const struct dumper *d);

/* dump_privileges.c */
const char *dump_role(const struct dumper *d, uint32_t id);
void dump_owner(const struct dumper *d, const struct object *o);
void dump_privileges(const struct dumper *d, const struct object *o);
void dump_default_privileges(const struct dumper *d, const struct object *defaults);
void dump_database_privileges(const struct dumper *d, const char *name);
/* The schema that every new database has. */
bool dump_is_public_schema(const struct object *o);

#endif
