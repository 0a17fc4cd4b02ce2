/* Questions about the columns of an index. */
#include "sql/catalog/catalog.h"

const char *index_order_text(enum key_dir dir)
{
    static const char *const texts[] = {[KEY_ASC] = "",
                                        [KEY_DESC] = " DESC",
                                        [KEY_ASC_NULLS_FIRST] = " NULLS FIRST",
                                        [KEY_DESC_NULLS_LAST] = " DESC NULLS LAST"};

    return texts[dir];
}

bool index_has_part(const struct index *ix, uint16_t column)
{
    for (size_t i = 0; i < ix->n_parts; i++) {
        if (ix->parts[i].column == column)
            return true;
    }
    return false;
}

bool index_includes(const struct index *ix, uint16_t column)
{
    for (size_t i = 0; i < ix->n_included; i++) {
        if (ix->included[i] == column)
            return true;
    }
    return false;
}
