#include "sql/bind/portable.h"

#include <ctype.h>
#include <string.h>

#include "base/mutant.h"

_Thread_local unsigned n_unportable;

/* These use only the clock, chance, the catalog and what a proxy is told: the settings, the roles,
 * the client's address and the values of currval(). Blanks surround each name. */
static const char listed[] =
    " age array_to_json array_to_string clock_timestamp concat concat_ws cume_dist "
    "current_catalog current_database current_date current_role current_schema current_schemas "
    "current_setting current_time current_timestamp current_user currval date_part date_trunc "
    "dense_rank enum_first enum_last enum_range extract first_value format gen_random_bytes "
    "gen_random_uuid gen_salt has_column_privilege has_table_privilege inet_client_addr "
    "json_build_array json_build_object json_populate_record json_populate_recordset "
    "json_to_record json_to_recordset json_to_tsvector jsonb_build_array jsonb_build_object "
    "jsonb_populate_record jsonb_populate_recordset jsonb_to_record jsonb_to_recordset "
    "jsonb_to_tsvector lag last_value lastval lead localtime localtimestamp make_timestamptz "
    "nextval now nth_value ntile overlaps percent_rank pg_backend_pid pg_has_role pg_sleep "
    "pg_trigger_depth phraseto_tsquery plainto_tsquery quote_ident quote_literal quote_nullable "
    "random rank row_number row_to_json session_user statement_timestamp timestamptz timezone "
    "to_char to_json to_jsonb to_number to_timestamp to_tsquery to_tsvector "
    "transaction_timestamp ts_headline user uuid_generate_v4 websearch_to_tsquery ";

bool func_is_portable(const struct func *f)
{
    const size_t len = strlen(f->name);

    if (f->volatility == FUNC_IMMUTABLE || f->routine != NULL || MUTATED(any_function_portable))
        return true;
    if (!isalpha((unsigned char)f->name[0])) /* operators depend on settings at most */
        return true;
    for (const char *at = listed; (at = strstr(at + 1, f->name)) != NULL;)
        if (at[-1] == ' ' && at[len] == ' ')
            return true;
    return false;
}
