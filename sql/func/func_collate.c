#include "sql/func/func_collate.h"

#include "sql/types/text_rules.h"
#include "sql/types/type_decl.h"

static bool takes_text(const struct func *f)
{
    return f->routine == NULL && f->n_args > 0 && f->args[0] < TYPE_COUNT &&
           type_info(f->args[0])->category == 'S';
}

static bool is_among(const struct func *f, const char *const *names)
{
    while (*names != NULL && strcmp(f->name, *names) != 0)
        names++;
    return *names != NULL;
}

const char *func_search_kind(const struct func *f)
{
    static const char *const likes[] = {"~~", "!~~", NULL}, *const ilikes[] = {"~~*", "!~~*", NULL};
    static const char *const matches[] = {"~", "~*", "!~", "!~*", NULL};
    static const char *const searches[] = {"strpos",          "position",        "replace",
                                           "split_part",      "starts_with",     "^@",
                                           "string_to_array", "string_to_table", NULL};

    if (!takes_text(f))
        return NULL;
    if (is_among(f, matches) || strncmp(f->name, "regexp_", strlen("regexp_")) == 0 ||
        (strcmp(f->name, "substring") == 0 && f->args[1] == TYPE_TEXT))
        return "regular expressions";
    return is_among(f, likes)      ? "LIKE"
           : is_among(f, ilikes)   ? "ILIKE"
           : is_among(f, searches) ? "substring searches"
                                   : NULL;
}

bool func_compares_items(const struct func *f)
{
    static const char *const names[] = {"array_position",
                                        "array_positions",
                                        "array_remove",
                                        "array_replace",
                                        "width_bucket",
                                        "@>",
                                        "<@",
                                        "&&",
                                        NULL};

    return f->routine == NULL && f->args[0] >= TYPE_COUNT && is_among(f, names);
}

bool func_follows_case(const struct func *f)
{
    static const char *const names[] = {"lower", "upper", "initcap", "~~*", "!~~*",
                                        "~",     "~*",    "!~",      "!~*"};
    static const char *const of_citext[] = {"~~",      "!~~",        "strpos",
                                            "replace", "split_part", "translate"};

    if (f->id != 0 || f->n_args == 0 || f->args[0] >= TYPE_COUNT ||
        type_info(f->args[0])->category != 'S')
        return false;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(f->name, names[i]) == 0)
            return true;
    }
    for (size_t i = 0; f->args[0] == TYPE_CITEXT && i < sizeof of_citext / sizeof of_citext[0];
         i++) {
        if (strcmp(f->name, of_citext[i]) == 0)
            return true;
    }
    return strncmp(f->name, "regexp_", strlen("regexp_")) == 0 ||
           (strcmp(f->name, "substring") == 0 && f->args[1] == TYPE_TEXT);
}

const struct func *func_collated(const struct func *f, uint32_t collation, struct arena *mem)
{
    struct func *copy;

    if (collation_is_default(collation) || f->original != NULL || !text_rules_are_collated() ||
        !func_follows_case(f))
        return f;
    copy = arena_alloc(mem, sizeof *copy);
    *copy = *f;
    copy->original = f;
    copy->collation = collation;
    return copy;
}
