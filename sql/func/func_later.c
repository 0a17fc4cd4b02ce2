/* Functions that PostgreSQL's users know, and that are left out on purpose: to call one is no mistake in writing. */
#include <string.h>

#include "sql/func/func_int.h"

struct left_out {
    const char *names; /* each between two blanks */
    const char *hint;
};

static const struct left_out groups[] = {
    {" ts_debug ts_lexize ts_rewrite ts_stat ",
     "See docs/sql/types-and-objects.md for the functions of full-text search."},
    {" point line lseg box path polygon circle ",
     "Geometric types are not supported. Store the coordinates in arrays of numbers."},
    {" xpath xpath_exists xmlagg xmlcomment xmlconcat xml_is_well_formed query_to_xml "
     "table_to_xml ",
     "XML is not supported. Store documents as text or jsonb."},
    {" txid_current_snapshot txid_snapshot_xip txid_snapshot_xmax txid_snapshot_xmin"
     " txid_visible_in_snapshot pg_current_snapshot pg_snapshot_xip pg_snapshot_xmax"
     " pg_snapshot_xmin pg_visible_in_snapshot ",
     "A snapshot is a timestamp, not a list of transactions: see AS OF SYSTEM TIME."},
    {" lo_close lo_creat lo_create lo_export lo_from_bytea lo_get lo_import lo_lseek lo_lseek64"
     " lo_open lo_put lo_tell lo_tell64 lo_truncate lo_truncate64 lo_unlink loread lowrite ",
     "Large objects are not supported. Store the contents in a bytea column."},
};

bool func_is_among(const char *name, const char *names)
{
    size_t len = strlen(name);

    for (const char *at = names + 1; *at != '\0'; at += strcspn(at, " ") + 1) {
        if (strcspn(at, " ") == len && memcmp(at, name, len) == 0)
            return true;
    }
    return false;
}

enum status func_check_later(const char *name, struct err *err)
{
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        if (!func_is_among(name, groups[i].names))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "function %s is not supported", name);
        return err_hint(err, "%s", groups[i].hint);
    }
    return ST_OK;
}

enum status oper_check_later(const char *sign, struct err *err)
{
    if (!func_is_among(sign, " <% %> <<% %>> <<-> <->> <<<-> <->>> "))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "operator %s of extension pg_trgm is not supported", sign);
    return err_hint(err, "Use %% or <->, which compare whole texts.");
}
