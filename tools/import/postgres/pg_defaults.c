#include "tools/import/postgres/pg_defaults.h"

#include "base/bytes.h"
#include "tools/import/text.h"

/* Step 1 replaces each entry by the built-in one, and step 2 replaces that by the entry. */
static const char steps_sql[] =
    "SELECT step, format('ALTER DEFAULT PRIVILEGES %s %s %s ON %s %s %s %s;',"
    "  'IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace, verb, privilege_type, kind,"
    "  CASE verb WHEN 'GRANT' THEN 'TO' ELSE 'FROM' END,"
    "  coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'),"
    "  CASE WHEN verb = 'GRANT' AND is_grantable THEN 'WITH GRANT OPTION' END)"
    " FROM pg_default_acl JOIN (VALUES ('r', 'r', 'TABLES'), ('S', 's', 'SEQUENCES'),"
    "  ('f', 'f', 'FUNCTIONS'), ('T', 'T', 'TYPES'), ('n', 'n', 'SCHEMAS')) AS k (code, base, kind)"
    "  ON code = defaclobjtype::text,"
    " (VALUES (1, 'REVOKE', true), (1, 'GRANT', false), (2, 'REVOKE', false), (2, 'GRANT', true))"
    "  AS s (step, verb, is_entry),"
    " aclexplode(CASE WHEN is_entry THEN defaclacl WHEN defaclnamespace = 0"
    "  THEN acldefault(base::\"char\", defaclrole) END)"
    " WHERE pg_get_userbyid(defaclrole) = current_user ORDER BY step, verb DESC";

enum status pg_defaults_run_without(struct mrd_conn *c, const char *sql, struct err *err)
{
    struct buf before = {0}, after = {0};
    struct mrd_rows *rows;
    enum status st = destination_query(c, &rows, err, "%s", steps_sql);

    while (st == ST_OK && mrd_next(rows) == MRD_OK)
        buf_put_str(mrd_get_int64(rows, 0) == 1 ? &before : &after, mrd_get_text(rows, 1));
    mrd_rows_close(rows);
    if (st == ST_OK)
        st = destination_run(c, err, "%s%s\n;%s", text_of(&before), sql, text_of(&after));
    buf_fini(&before);
    buf_fini(&after);
    return st;
}
