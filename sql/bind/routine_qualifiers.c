#include "sql/bind/routine_qualifiers.h"

#include "base/text.h"
#include "sql/catalog/function.h"
#include "sql/catalog/row_type.h"
#include "sql/parse/deparse.h"
#include "sql/parse/find_word.h"

/* Returns the length of the name if the text begins with it as the printer spells it, or 0. */
static size_t leading_name(const char *text, const char *name)
{
    struct buf spelled = {0};
    size_t n;

    deparse_ident(&spelled, name);
    n = strncmp(text, (const char *)spelled.ptr, spelled.len) == 0 ? spelled.len : 0;
    buf_fini(&spelled);
    return n;
}

static bool reads_column_called(const struct catalog *c, const struct view_def *body,
                                const char *name)
{
    for (size_t i = 0; i < body->n_needs; i++) {
        const struct object *o = catalog_object_by_id(c, body->needs[i].object);
        size_t n = 0;
        const struct column *columns = o != NULL ? object_columns(o, &n) : NULL;

        for (size_t k = 0; k < n; k++) {
            if (strcmp(columns[k].name, name) == 0)
                return true;
        }
    }
    return false;
}

/* `sql` begins with function.parameter. Writes the parameter's number if a column could be taken
 * for it, and returns how many bytes that replaces. */
static size_t put_number(struct buf *out, const struct catalog *c, const struct object *o,
                         const char *sql)
{
    size_t n = leading_name(sql, o->name) + 1, longest = 0, at = 0;
    const struct function_arg *a;

    for (size_t i = 0; (a = function_input(o->function, i)) != NULL; i++) {
        if (a->name != NULL && leading_name(sql + n, a->name) > longest) {
            longest = leading_name(sql + n, a->name);
            at = i;
        }
    }
    if (longest == 0 ||
        !reads_column_called(c, &o->function->body, function_input(o->function, at)->name))
        return 0;
    buf_printf(out, "($%zu)", at + 1);
    return n + longest;
}

const char *routine_body_renamed(const struct bind_options *opts, const struct object *o,
                                 const char *name)
{
    const char *sql = o->function->body.sql, *replaced_to = sql;
    bool *qualified = arena_zalloc(opts->mem, strlen(sql) + 2);
    struct buf text = {0};

    if (routine_find_qualifiers(opts, o, qualified, NULL) != ST_OK)
        return sql; /* it names something that an earlier release has dropped */
    for (size_t pos = 0; *sql != '\0'; sql++) {
        bool is_qualifier = (*sql & 0xc0) != 0x80 && qualified[++pos]; /* it counts characters */

        if (is_qualifier && name == NULL) {
            replaced_to = sql + put_number(&text, opts->catalog, o, sql);
        } else if (is_qualifier) {
            deparse_ident(&text, name);
            replaced_to = sql + leading_name(sql, o->name);
        }
        if (sql >= replaced_to)
            buf_put_u8(&text, (uint8_t)*sql);
    }
    return buf_finish(&text, opts->mem);
}

bool routine_has_namesake_table(const struct catalog *c, const struct object *o)
{
    const struct view_def *body = &o->function->body;

    for (size_t i = 0; i < body->n_needs; i++) {
        const struct object *table = catalog_object_by_id(c, body->needs[i].object);

        if (table != NULL && strcmp(table->name, o->name) == 0)
            return true;
    }
    return sql_text_has_word(body->sql, o->name, " ,()");
}
