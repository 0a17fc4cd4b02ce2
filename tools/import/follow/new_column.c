#include "tools/import/follow/new_column.h"

#include "tools/import/text.h"

const char *new_column_implicit_value(const struct source_column *c, struct arena *mem)
{
    struct bytes type = bytes_str(c->type);

    if (!c->not_null || c->default_kind != DEFAULT_NONE || c->auto_increment || c->generated)
        return NULL;
    if (text_in_list(type, "tinyint bool boolean smallint mediumint int integer bigint decimal "
                           "numeric float double real"))
        return "'0'";
    if (text_in_list(type, "char varchar tinytext text mediumtext longtext set varbinary tinyblob "
                           "blob mediumblob longblob"))
        return "''";
    return text_in_list(type, "enum") && c->labels.n > 0
               ? text_quoted(mem, '\'', c->labels.items[0])
               : NULL;
}

/* In `shape`, 9 stands for a digit. */
static bool has_shape(const char *text, const char *shape)
{
    for (; *shape != '\0'; text++, shape++)
        if (*shape == '9' ? *text < '0' || *text > '9' : *text != *shape)
            return false;
    return *text == '\0';
}

static bool is_plain_integer(const char *text)
{
    const char *digits = text + (text[0] == '-');

    return strcmp(text, "0") == 0 || (text_consists_of(digits, "0123456789") && digits[0] != '0');
}

/* The source pads, rounds, trims or reorders other literals, or reads them in a time zone. */
static bool is_stored_as_written(const struct source_column *c)
{
    const char *text = (const char *)c->default_value.ptr;
    bool is_string = c->default_form == FIELD_STRING;

    if (c->has_intricate_default)
        return false;
    if (source_column_has_type(c, "bit"))
        return !is_string;
    if (source_column_has_type(c, "varbinary tinyblob blob mediumblob longblob"))
        return c->default_form != FIELD_NUMBER || is_plain_integer(text);
    if (c->default_form == FIELD_BINARY)
        return false;
    if (source_column_has_type(c, "char varchar tinytext text mediumtext longtext"))
        return is_string ? c->default_value.len == 0 || text[c->default_value.len - 1] != ' '
                         : is_plain_integer(text);
    if (source_column_has_type(c, "tinyint bool boolean smallint mediumint int integer bigint"))
        return is_plain_integer(text);
    if (source_column_has_type(c, "decimal numeric") ||
        (source_column_has_type(c, "float double real") && c->scale < 0))
        return text_consists_of(text, "-0123456789.");
    if (source_column_has_type(c, "float double real"))
        return is_plain_integer(text);
    if (source_column_has_type(c, "enum set"))
        return is_string &&
               (strings_contain(&c->labels, text) || (source_column_has_type(c, "set") && !*text));
    if (source_column_has_type(c, "date datetime"))
        return has_shape(text, "9999-99-99") ||
               (source_column_has_type(c, "datetime") && has_shape(text, "9999-99-99 99:99:99"));
    if (source_column_has_type(c, "uuid"))
        return is_string;
    return source_column_has_type(c, "time") && has_shape(text, "99:99:99");
}

const char *new_column_value(const struct target_column *column, struct arena *mem)
{
    const struct source_column *c = column->source;

    if (c->auto_increment || c->generated || c->updates_time)
        return NULL;
    if (c->default_kind == DEFAULT_NONE)
        return c->not_null ? new_column_implicit_value(c, mem) : "NULL";
    if (c->default_kind != DEFAULT_LITERAL || column->loses_default || !is_stored_as_written(c))
        return NULL;
    return column->default_sql != NULL ? column->default_sql : "NULL";
}
