/*
 * schema.h - the tables of one source, as that source defines them.
 *
 * All strings live in the schema's arena. Thread: the main thread writes; workers only read.
 */
#ifndef MRD_TOOLS_IMPORT_SCHEMA_H
#define MRD_TOOLS_IMPORT_SCHEMA_H

#include "base/arena.h"
#include "tools/import/row.h"

struct strings {
    ARRAY_OF(const char *)
};

struct token;

/* The tokens of an expression, which is translated once all columns are known. */
struct expression {
    const struct token *tokens;
    size_t n_tokens; /* 0 if there is none */
};

struct source_check {
    const char *name;
    struct expression condition;
};

enum default_kind { DEFAULT_NONE, DEFAULT_LITERAL, DEFAULT_NOW, DEFAULT_EXPRESSION };

struct source_column {
    const char *name;
    const char *type;                /* the first word, in lower case; NULL for CSV */
    int length, scale;               /* the numbers after the type; -1 if absent */
    struct strings labels;           /* of an ENUM or SET */
    const char *charset, *collation; /* NULL if the table's apply */
    const char *comment;
    bool is_unsigned, not_null, auto_increment, generated, is_compressed;
    bool holds_json;            /* MariaDB's JSON: text with a json_valid() check */
    bool holds_serial_id;       /* it is AUTO_INCREMENT, or references such a column */
    bool has_intricate_default; /* the literal has several parts, or names a character set */
    bool has_exact_text; /* the labels and the default were read as values, not from metadata */
    enum default_kind default_kind;
    enum field_form default_form;
    struct bytes default_value;
    struct expression expression; /* of a generated column, or of DEFAULT_EXPRESSION */
    bool updates_time;            /* ON UPDATE CURRENT_TIMESTAMP */
};

struct key_part {
    const char *column;
    int prefix; /* indexed characters or bytes; 0 for all */
    bool descending;
    struct expression expression; /* in place of the column, in an index */
};

enum key_kind { KEY_PRIMARY, KEY_UNIQUE, KEY_INDEX, KEY_FOREIGN };

struct source_key {
    enum key_kind kind;
    const char *name;
    struct {
        ARRAY_OF(struct key_part)
    } parts;
    /* For a foreign key. The actions are SQL keywords, or NULL. */
    const char *parent, *on_delete, *on_update;
    struct strings parent_columns;
};

struct source_table {
    const char *name;
    struct {
        ARRAY_OF(struct source_column)
    } columns; /* empty if a dump has only the table's rows */
    struct {
        ARRAY_OF(struct source_key)
    } keys;
    struct {
        ARRAY_OF(struct source_check)
    } checks;
    bool has_ansi_quotes;  /* its definition has names in double quotes */
    bool loses_constraint; /* one of its notes is about a constraint */
    const char *charset, *collation, *comment, *engine;
    /* A server's CREATE TABLE, followed by the statements of its log that have extended it. */
    struct bytes sql;
    bool has_unlogged_changes; /* its rows can change in ways that cannot be followed */
    size_t n_hidden_columns;   /* the most that its indexes can have added */
    int64_t next_id;           /* the AUTO_INCREMENT option */
    int64_t n_rows;            /* exact for a file, an estimate for a server */
    struct strings notes;      /* parts of the definition that are not translated */
};

struct schema {
    struct arena mem;
    struct {
        ARRAY_OF(struct source_table *)
    } tables;
    struct strings notes; /* objects that are not translated, and warnings */
};

void schema_init(struct schema *s);
void schema_fini(struct schema *s);
struct source_table *schema_find(const struct schema *s, const char *name);
/* Returns the table of this name, which is added without columns if it is new. */
struct source_table *schema_table(struct schema *s, const char *name);
void schema_remove(struct schema *s, const char *name);
/* Lists a view, trigger or similar object as not translated. */
void schema_note_object(struct schema *s, const char *kind, const char *name);
/* Sets holds_serial_id, once all tables are known. */
void schema_trace_serial_ids(struct schema *s);

void source_key_fini(struct source_key *key);
/* Return whether the source changes rows for this key or action without logging them. */
bool key_cascades(const struct source_key *key);
bool action_cascades(const char *action);
/* Column names are compared in any case. Returns NULL if there is no such column. */
struct source_column *source_table_column(const struct source_table *t, const char *name);
/* Returns NULL if the table has none. */
const struct source_key *source_table_primary_key(const struct source_table *t);
enum charset source_column_charset(const struct source_table *t, const struct source_column *c);
/* Returns whether the column can hold bytes that have no equivalent in Unicode. */
bool source_column_may_lose_text(const struct source_table *t, const struct source_column *c);
/* `names` are separated by blanks. */
bool source_column_has_type(const struct source_column *c, const char *names);
/* Return whether the default or a label has a question mark. The server's metadata shows one in
 * place of each character outside the Basic Multilingual Plane. */
bool source_column_default_is_suspect(const struct source_column *c);
bool source_column_labels_are_suspect(const struct source_column *c);
bool source_column_ignores_case(const struct source_table *t, const struct source_column *c);
/* Classifies the name of a MySQL character set or collation. */
enum charset charset_named(const char *name);

bool strings_contain(const struct strings *list, const char *text);
/* Appends a formatted string, allocated in `mem`, unless the list has it already. */
void strings_add_once(struct strings *list, struct arena *mem, const char *fmt, ...)
    MRD_PRINTF(3, 4);

#endif
