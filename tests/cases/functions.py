#!/usr/bin/env python3
"""functions.py POSTGRES_PORT MERIDIAN_PORT

Which functions and operators of the chapters of PostgreSQL 15's manual that Meridian means to have does
it lack? The names are the manual's; their overloads, and all operators, come from the PostgreSQL's own
catalog. Each is called with NULLs of its types on both servers, which must agree on the type of the
result. Overloads with a type that Meridian refuses are counted apart. So are those of LEFT_OUT, which must be
refused with 0A000. Exits with 1 if any other differs, or is unknown.
"""
import collections
import re
import sys

import psycopg2

CHAPTERS = {
    "9.2 comparison": "num_nonnulls num_nulls",
    "9.3 mathematics": """abs cbrt ceil ceiling degrees div exp factorial floor gcd lcm ln log log10 min_scale mod pi
        power radians round scale sign sqrt trim_scale trunc width_bucket random setseed acos acosd asin asind atan
        atand atan2 atan2d cos cosd cot cotd sin sind tan tand sinh cosh tanh asinh acosh atanh""",
    "9.4 strings": """bit_length char_length character_length lower normalize is_normalized octet_length overlay position
        substring upper ascii btrim chr concat concat_ws format initcap left length lpad ltrim md5 hashtext hashtextextended parse_ident
        pg_client_encoding quote_ident quote_literal quote_nullable regexp_count regexp_instr regexp_like regexp_match
        regexp_matches regexp_replace regexp_split_to_array regexp_split_to_table regexp_substr repeat replace reverse
        right rpad rtrim split_part starts_with string_to_array string_to_table strpos substr to_ascii to_hex
        translate unistr""",
    "9.5, 9.6 bytes and bits": """bit_count get_bit get_byte set_bit set_byte sha224 sha256 sha384 sha512 convert
        convert_from convert_to encode decode""",
    "9.8 formatting": "to_char to_date to_number to_timestamp",
    "9.9 dates and times": """age clock_timestamp date_bin date_part date_trunc extract isfinite justify_days
        justify_hours justify_interval make_date make_interval make_time make_timestamp make_timestamptz now overlaps
        statement_timestamp timeofday timezone transaction_timestamp pg_sleep pg_sleep_for pg_sleep_until""",
    "9.10 enums": "enum_first enum_last enum_range",
    "9.14 uuid": "gen_random_uuid",
    "9.16 json": """to_json to_jsonb array_to_json row_to_json json_build_array jsonb_build_array json_build_object
        jsonb_build_object json_object jsonb_object json_array_elements jsonb_array_elements json_array_elements_text
        jsonb_array_elements_text json_array_length jsonb_array_length json_each jsonb_each json_each_text
        jsonb_each_text json_extract_path jsonb_extract_path json_extract_path_text jsonb_extract_path_text
        json_object_keys jsonb_object_keys json_populate_record jsonb_populate_record json_populate_recordset
        jsonb_populate_recordset json_to_record jsonb_to_record json_to_recordset jsonb_to_recordset jsonb_set
        jsonb_set_lax jsonb_insert json_strip_nulls jsonb_strip_nulls jsonb_path_exists jsonb_path_match
        jsonb_path_query jsonb_path_query_array jsonb_path_query_first jsonb_path_exists_tz jsonb_path_match_tz
        jsonb_path_query_tz jsonb_path_query_array_tz jsonb_path_query_first_tz jsonb_pretty json_typeof
        jsonb_typeof""",
    "9.17 sequences": "nextval setval currval lastval",
    "9.19 arrays": """array_append array_cat array_dims array_fill array_length array_lower array_ndims array_position
        array_positions array_prepend array_remove array_replace array_to_string array_upper cardinality trim_array
        unnest""",
    "9.26 system information": """current_database current_query current_schema current_schemas current_user
        inet_client_addr inet_client_port inet_server_addr inet_server_port pg_backend_pid pg_blocking_pids
        pg_conf_load_time pg_current_logfile pg_my_temp_schema pg_is_other_temp_schema pg_jit_available
        pg_listening_channels pg_notification_queue_usage pg_postmaster_start_time pg_safe_snapshot_blocking_pids
        pg_trigger_depth session_user version has_any_column_privilege has_column_privilege has_database_privilege
        has_foreign_data_wrapper_privilege has_function_privilege has_language_privilege has_parameter_privilege
        has_schema_privilege has_sequence_privilege has_server_privilege has_table_privilege has_tablespace_privilege
        has_type_privilege pg_has_role row_security_active acldefault aclexplode makeaclitem pg_collation_is_visible
        pg_conversion_is_visible pg_function_is_visible pg_opclass_is_visible pg_operator_is_visible
        pg_opfamily_is_visible pg_statistics_obj_is_visible pg_table_is_visible pg_ts_config_is_visible
        pg_ts_dict_is_visible pg_ts_parser_is_visible pg_ts_template_is_visible pg_type_is_visible format_type
        pg_char_to_encoding pg_encoding_to_char pg_get_catalog_foreign_keys pg_get_constraintdef pg_get_expr
        pg_get_functiondef pg_get_function_arguments pg_get_function_identity_arguments pg_get_function_result
        pg_get_indexdef pg_get_keywords pg_get_ruledef pg_get_serial_sequence pg_get_statisticsobjdef
        pg_get_triggerdef pg_get_userbyid pg_get_viewdef pg_index_column_has_property pg_index_has_property
        pg_indexam_has_property pg_options_to_table pg_settings_get_flags pg_tablespace_databases
        pg_tablespace_location pg_typeof pg_collation_for to_regclass to_regcollation to_regnamespace to_regoper
        to_regoperator to_regproc to_regprocedure to_regrole to_regtype pg_describe_object pg_identify_object
        pg_identify_object_as_address pg_get_object_address col_description obj_description shobj_description
        pg_current_xact_id pg_current_xact_id_if_assigned pg_xact_status pg_current_snapshot pg_snapshot_xip
        pg_snapshot_xmax pg_snapshot_xmin pg_visible_in_snapshot txid_current txid_current_if_assigned
        txid_current_snapshot txid_snapshot_xip txid_snapshot_xmax txid_snapshot_xmin txid_visible_in_snapshot
        txid_status pg_xact_commit_timestamp pg_xact_commit_timestamp_origin pg_last_committed_xact
        pg_control_checkpoint pg_control_system pg_control_init pg_control_recovery""",
}
# As docs/sql/compatibility.md lists them.
LEFT_OUT = re.compile(r"text @@|\(NULL::xid\)$")
# Released with the result types of docs/reference/functions.md: text and bigint.
OWN_RESULTS = {'pg_catalog."inet_client_addr"()': 25, 'pg_catalog."inet_server_addr"()': 25,
               'pg_catalog."pg_current_xact_id"()': 20, 'pg_catalog."pg_current_xact_id_if_assigned"()': 20}
# What stands for a polymorphic type.
STAND_INS = {'"any"': "integer", "anyelement": "integer", "anynonarray": "integer", "anycompatible": "integer",
             "anyarray": "integer[]", "anycompatiblearray": "integer[]", "anyenum": "some_enum"}
RECORD = 2249
SAME_FOR_CLIENTS = {2278: 25, 19: 25}  # void and name come as text
FUNCTIONS = """SELECT proname, ARRAY(SELECT format_type(t, NULL) FROM unnest(proargtypes) t), provariadic <> 0,
    format_type(prorettype, NULL) FROM pg_proc WHERE proname = ANY (%s) AND prokind = 'f' ORDER BY 1, 2"""
OPERATORS = """SELECT oprname, ARRAY(SELECT format_type(t, NULL) FROM unnest(ARRAY[oprleft, oprright]) t WHERE t <> 0),
    format_type(oprresult, NULL) FROM pg_operator ORDER BY 1, 2"""


def connect(port):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname="postgres")
    connection.autocommit = True
    return connection.cursor()


def result_type(cursor, expression):
    """An oid, or a SQLSTATE. Nothing is run."""
    try:
        cursor.execute(f"SELECT {expression} LIMIT 0")
    except psycopg2.Error as e:
        return e.pgcode
    oid = cursor.description[0].type_code
    return "made by the user" if oid >= 16384 or oid == RECORD else SAME_FOR_CLIENTS.get(oid, oid)


def nulls(types):
    return [f"NULL::{STAND_INS.get(t, t)}" for t in types]


def calls(postgres):
    """(chapter, expression, the types that it involves)"""
    for chapter, names in CHAPTERS.items():
        postgres.execute(FUNCTIONS, (names.split(),))
        for name, types, variadic, result in postgres.fetchall():
            if variadic:
                types[-1] = types[-1].removesuffix("[]")
            if "populate_record" in name:
                types = ["some_row", types[1]]  # json's have a third argument that the manual does not
            call = f'pg_catalog."{name}"({", ".join(nulls(types))})'
            if "_to_record" in name:
                call = f"a FROM {call} AS r(a int)"
            elif name == "array_fill":  # which refuses NULLs
                call = call.replace("NULL::integer[]", "ARRAY[1]")
            yield chapter, call, types + [result]
    postgres.execute(OPERATORS)
    for name, types, result in postgres.fetchall():
        *left, right = nulls(types)
        yield "operators", f"{''.join(left)} {name} {right}", types + [result]


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    postgres, meridian = servers = [connect(port) for port in sys.argv[1:]]
    for cursor in servers:
        cursor.execute("CREATE TYPE some_enum AS ENUM ('a'); CREATE TABLE some_row (a int)")
    counts, refused = collections.defaultdict(collections.Counter), set()
    for chapter, call, types in calls(postgres):
        want, got = (result_type(cursor, call) for cursor in servers)
        want = OWN_RESULTS.get(call, want)
        lacking = {t for t in types if t not in ("void", "record")
                   and result_type(meridian, nulls([t])[0]) in ("0A000", "42704")} if want != got else set()
        refused |= lacking
        verdict = "alike" if want == got else "of other types" if lacking and got != "42883" else "differ"
        if got == "0A000" and LEFT_OUT.search(call) and not lacking:
            verdict = "left out"
        counts[chapter][verdict] += 1
        if verdict == "differ":
            print(f"{call}: {got}, PostgreSQL {want}")
    for cursor in servers:
        cursor.execute("DROP TYPE some_enum; DROP TABLE some_row")
    print("types that Meridian refuses:", ", ".join(sorted(refused)))
    for chapter, n in counts.items():
        print(f"{chapter}: {n['alike']} alike, {n['differ']} differ, {n['left out']} left out, {n['of other types']} of other types")
    sys.exit(not counts or any(n["differ"] or not n["alike"] for n in counts.values()))


main()
