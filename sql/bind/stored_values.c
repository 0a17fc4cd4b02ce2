#include "sql/bind/stored_values.h"

#include <string.h>
#include <strings.h>

#include "sql/catalog/partition.h"
#include "sql/catalog/row_type.h"
#include "sql/parse/parse.h"

enum status bind_stored_values(const struct bind_options *opts, const struct table *t,
                               struct table_rules *out, struct err *err)
{
    struct column *columns = arena_alloc(opts->mem, t->n_columns * sizeof *columns);
    struct table *bare = arena_alloc(opts->mem, sizeof *bare);

    for (size_t i = 0; i < t->n_columns; i++) {
        columns[i] = t->columns[i];
        columns[i].domain = 0;
    }
    *bare = *t;
    bare->columns = columns;
    bare->n_constraints = 0;
    return bind_rules(opts, bare, out, err);
}

static bool is_text_with_rules(enum sql_type type)
{
    type = type_is_array(type) ? type_item_of(type) : type;
    return type == TYPE_CITEXT || type == TYPE_TSQUERY;
}

static bool field_follows_text_rules(const struct column *field)
{
    return is_text_with_rules(field->type);
}

bool type_follows_text_rules(const struct catalog *c, enum sql_type type)
{
    if (!type_is_record(type))
        return is_text_with_rules(type);
    return catalog_object_by_id(c, type_user_id(type)) == NULL ||
           row_type_contains(c, type, field_follows_text_rules);
}

/* The body of a user's function is not looked at. */
static bool func_follows_text_rules(const struct func *f)
{
    /* The beginnings of names. Those with a tilde are ILIKE and the regular expressions, and
     * "IS N" is IS [NOT] NULL on a row. */
    static const char *const names[] = {"lower",
                                        "upper",
                                        "initcap",
                                        "~",
                                        "!~",
                                        "regexp_",
                                        "substring",
                                        "similar",
                                        "format",
                                        "quote_",
                                        "timezone",
                                        "make_timestamptz",
                                        "date_trunc",
                                        "to_ts",
                                        "ts_",
                                        "plainto_",
                                        "phraseto_",
                                        "websearch_",
                                        "json_to_tsvector",
                                        "jsonb_to_tsvector",
                                        "jsonb_path_",
                                        "@?",
                                        "@@",
                                        "IS N",
                                        "show_trgm",
                                        "word_similarity",
                                        "strict_word_similarity"};

    if (f->id != 0 || oper_is_trigram(f))
        return true;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strncmp(f->name, names[i], strlen(names[i])) == 0)
            return true;
    }
    return false;
}

static enum walk_step stop_at_text_rules(void *arg, const struct bx *e, unsigned level)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : e->kind == BX_ANY ? e->any.op : NULL;

    (void)level;
    return type_follows_text_rules(arg, e->type) || (f != NULL && func_follows_text_rules(f))
               ? WALK_STOP
               : WALK_ON;
}

/* A literal has been read by the time that it is bound, so the text is searched for its zone. */
static bool names_changed_zone(const char *sql)
{
    static const char *const abbreviations[] = {"msk", "sgt", "art", "clt"};

    for (const char *at = sql + 1; *at != '\0'; at++) {
        for (size_t i = 0; i < sizeof abbreviations / sizeof abbreviations[0]; i++) {
            if ((at[-1] == ' ' || at[-1] == '\'' || (at[-1] >= '0' && at[-1] <= '9')) &&
                strncasecmp(at, abbreviations[i], 3) == 0 && strchr(" ',])", at[3]) != NULL)
                return true;
        }
    }
    return false;
}

static bool sql_follows_text_rules(const struct bind_options *opts, const struct table *t,
                                   const char *sql)
{
    struct bind_options unfolded = *opts;
    struct bx *bound;
    struct expr *e;
    struct err why;

    unfolded.as_written = true;
    return sql_parse_kept_expr(sql, opts->mem, &e, &why) != ST_OK ||
           bind_over_row(&unfolded, t, e, TYPE_UNKNOWN, -1, &bound, &why) != ST_OK ||
           names_changed_zone(sql) ||
           bx_visit(bound, stop_at_text_rules, (void *)(uintptr_t)opts->catalog);
}

static bool is_in_a_key(const struct table *t, uint16_t column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (index_has_part(&t->indexes[i], column))
            return true;
    }
    return partition_key_has(t, t->columns[column].id);
}

static bool column_follows_text_rules(const struct bind_options *opts, const struct table *t,
                                      uint16_t i)
{
    const struct column *c = &t->columns[i];
    const char *sql = c->computed_sql != NULL ? c->computed_sql : c->generated_sql;

    return (is_in_a_key(t, i) && type_follows_text_rules(opts->catalog, c->type)) ||
           (sql != NULL && sql_follows_text_rules(opts, t, sql));
}

bool table_follows_text_rules(const struct bind_options *opts, const struct table *t)
{
    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
        if (column_follows_text_rules(opts, t, i))
            return true;
    }
    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        if (memchr(ix->classes, TERMS_TRIGRAM, ix->n_parts) != NULL)
            return true;
    }
    while ((t = partition_parent(opts->catalog, t)) != NULL) {
        for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++) {
            if (partition_key_has(t, t->columns[i].id) && column_follows_text_rules(opts, t, i))
                return true;
        }
    }
    return false;
}
