/* The built-in functions whose results depend on a collation. */
#include "sql/func/func.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_decl.h"

/* All collations order alike, so these are the ones that map case or classify characters. */
static bool follows_collation(const struct func *f)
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

    if (!collation_is_ascii(collation) || f->original != NULL || !text_rules_are_collated() ||
        !follows_collation(f))
        return f;
    copy = arena_alloc(mem, sizeof *copy);
    *copy = *f;
    copy->original = f;
    copy->collation = collation;
    return copy;
}
