#include "sql/ddl/ddl_operator_class.h"

#include <stdio.h>
#include <string.h>

#include "sql/types/multirange.h"

enum { STEM_BYTES = 64 };

enum fit { UNKNOWN_CLASS, OTHER_TYPE, OTHER_EQUALITY, SAME_EQUALITY };

static bool cut_suffix(char *text, const char *suffix)
{
    size_t len = strlen(text), n = strlen(suffix);

    if (len <= n || strcmp(text + len - n, suffix) != 0)
        return false;
    text[len - n] = '\0';
    return true;
}

static bool is_string(enum sql_type t)
{
    return t == TYPE_CITEXT || (!type_is_array(t) && type_info(t)->category == 'S');
}

static enum fit fit_of_strings(enum sql_type class, enum sql_type type)
{
    if (!is_string(type) || (class == TYPE_CITEXT && type != class))
        return OTHER_TYPE;
    return (class == TYPE_CITEXT) == (type == TYPE_CITEXT) &&
                   (class == TYPE_BPCHAR) == (type == TYPE_BPCHAR)
               ? SAME_EQUALITY
               : OTHER_EQUALITY;
}

static enum fit same_if(bool fits)
{
    return fits ? SAME_EQUALITY : OTHER_TYPE;
}

/* A class is named after a type, or after a kind of types. */
static enum fit fit_of(const char *name, enum sql_type type)
{
    char stem[STEM_BYTES];
    enum sql_type class;

    if (snprintf(stem, sizeof stem, "%s", name) >= STEM_BYTES || !cut_suffix(stem, "_ops"))
        return UNKNOWN_CLASS;
    if (strcmp(stem, "array") == 0)
        return same_if(type_is_array(type));
    if (strcmp(stem, "enum") == 0)
        return same_if(type_has_labels(type) && !type_is_array(type));
    if (strcmp(stem, "range") == 0)
        return same_if(type_is_range(type));
    if (strcmp(stem, "multirange") == 0)
        return same_if(type_is_multirange(type));
    if (strcmp(stem, "btree_hstore") == 0 || strcmp(stem, "hash_hstore") == 0)
        return same_if(type == TYPE_HSTORE);
    if (strcmp(stem, "record") == 0)
        return same_if(type_is_row(type));
    if (strcmp(stem, "record_image") == 0)
        return type_is_row(type) ? OTHER_EQUALITY : OTHER_TYPE;
    if (strcmp(stem, "char") == 0)
        return same_if(type == TYPE_CHAR);
    if (cut_suffix(stem, "_pattern") && strcmp(stem, "text") != 0 && strcmp(stem, "varchar") != 0 &&
        strcmp(stem, "bpchar") != 0 && strcmp(stem, "citext") != 0)
        return UNKNOWN_CLASS;
    if (strcmp(stem, "citext") == 0)
        class = TYPE_CITEXT;
    else if (!type_by_name(stem, &class))
        return UNKNOWN_CLASS;
    if (is_string(class))
        return fit_of_strings(class, type);
    return same_if(type_info(class)->category == type_info(type)->category);
}

enum status ddl_check_operator_class(const char *name, enum sql_type type, bool decides_equality,
                                     struct err *err)
{
    enum fit fit = name == NULL ? SAME_EQUALITY : fit_of(name, type);

    if (fit == UNKNOWN_CLASS)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "operator class \"%s\" does not exist", name);
    if (fit == OTHER_TYPE)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "operator class \"%s\" does not accept data type %s", name,
                       type_called(type).s);
    if (fit == SAME_EQUALITY || !decides_equality)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "operator class \"%s\" is not supported for a unique key or a partition key of "
                  "type %s",
                  name, type_called(type).s);
    return err_hint(err, "Cast the column to the type of the class instead.");
}
