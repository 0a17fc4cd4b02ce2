/*
 * func_int.h - the tables of functions and operators, for sql/func/func.c alone; and what their files share.
 */
#ifndef MRD_SQL_FUNC_INT_H
#define MRD_SQL_FUNC_INT_H

#include "base/memory_guard.h"
#include "sql/func/func.h"
#include "sql/limits.h"

struct func_table {
    const struct func *items;
    size_t n;
};

extern const struct func_table func_math_table; /* func_math.c */
extern const struct func_table prefix_math_table;
extern const struct func_table func_unicode_table; /* func_unicode.c */
extern const struct func_table func_escape_table;  /* func_escape.c */
extern const struct func_table oper_text_table;    /* func_text.c */
extern const struct func_table func_text_table;    /* func_text.c */
extern const struct func_table func_quote_table;   /* func_quote.c */
extern const struct func_table func_bytes_table;   /* func_bytes.c */
extern const struct func_table func_send_table;    /* func_send.c */
extern const struct func_table func_time_table;    /* func_time.c */
extern const struct func_table func_extract_table; /* func_extract.c */
extern const struct func_table func_uuid_table;    /* func_uuid.c */
extern const struct func_table func_regex_table;   /* func_regex.c */
extern const struct func_table func_catalog_table; /* func_catalog.c */
extern const struct func_table func_rights_table;  /* func_rights.c */
extern const struct func_table func_system_table;  /* func_system.c */
extern const struct func_table func_control_table; /* func_control.c */
extern const struct func_table func_notify_table;  /* func_notify.c */
extern const struct func_table func_changes_table; /* func_changes.c: in the schema meridian */
extern const struct func_table func_cache_table;   /* func_cache.c: in the schema meridian */
extern const struct func_table change_json_table;  /* change_json.c: in the schema meridian */
extern const struct func_table func_address_table; /* func_address.c */
extern const struct func_table func_acl_table;     /* func_acl.c */
extern const struct func_table oper_record_table;  /* func_record.c */
extern const struct func_table oper_regex_table;
extern const struct func_table func_session_table;   /* func_session.c */
extern const struct func_table oper_arith_table;     /* oper_arith.c: two operands */
extern const struct func_table oper_prefix_table;    /* oper_arith.c */
extern const struct func_table oper_time_table;      /* oper_time.c */
extern const struct func_table oper_cmp_table;       /* oper_cmp.c */
extern const struct func_table oper_like_table;      /* oper_like.c */
extern const struct func_table func_sequence_table;  /* func_sequence.c */
extern const struct func_table func_lock_table;      /* func_lock.c */
extern const struct func_table func_to_char_table;   /* func_to_char.c */
extern const struct func_table func_from_char_table; /* func_from_char.c */
extern const struct func_table func_json_table;      /* func_json.c */
extern const struct func_table func_json_make_table;
extern const struct func_table func_json_edit_table;
extern const struct func_table oper_json_table; /* func_json.c */
extern const struct func_table oper_json_edit_table;
extern const struct func_table func_array_table; /* func_array.c */
extern const struct func_table oper_array_table;
extern const struct func_table func_array_text_table; /* func_array_text.c */
extern const struct func_table func_enum_table;       /* func_enum.c */
extern const struct func_table func_bits_table;       /* func_bits.c */
extern const struct func_table oper_bits_table;
extern const struct func_table prefix_bits_table;
extern const struct func_table func_jsonpath_table; /* func_jsonpath.c */
extern const struct func_table oper_jsonpath_table;
extern const struct func_table func_rows_table;        /* func_rows.c */
extern const struct func_table func_json_record_table; /* func_json_record.c */
extern const struct func_table func_trig_table;        /* func_trig.c */
extern const struct func_table func_predicate_table;   /* func_predicate.c */
extern const struct func_table func_to_number_table;   /* func_to_number.c */
extern const struct func_table func_window_table;      /* func_window.c */

extern const struct func_table func_lsn_table; /* func_lsn.c */
extern const struct func_table oper_lsn_table;
extern const struct func_table func_extension_table;   /* func_extension.c */
extern const struct func_table func_replication_table; /* func_replication.c */

extern const struct func_table func_inet_table; /* func_inet.c */
extern const struct func_table oper_inet_table, prefix_inet_table;
extern const struct func_table func_macaddr_table; /* func_macaddr.c */
extern const struct func_table oper_macaddr_table, prefix_macaddr_table;
extern const struct func_table func_range_table; /* func_range.c */
extern const struct func_table oper_range_table;
extern const struct func_table func_multirange_table, oper_multirange_table; /* func_multirange.c */
extern const struct func_table func_hstore_table;                            /* func_hstore.c */
extern const struct func_table oper_hstore_table, prefix_hstore_table;
extern const struct func_table func_views_table;  /* func_views.c */
extern const struct func_table func_info_table;   /* func_info.c */
extern const struct func_table func_admin_table;  /* func_admin.c */
extern const struct func_table func_citext_table; /* func_citext.c */
extern const struct func_table oper_citext_table;
extern const struct func_table func_pgcrypto_table; /* func_pgcrypto.c */
extern const struct func_table func_trgm_table;     /* func_trgm.c */
extern const struct func_table oper_trgm_table;
extern const struct func_table func_uuid_ossp_table; /* func_uuid_ossp.c */

extern const struct func_table func_tsvector_table, oper_tsvector_table; /* func_tsvector.c */
extern const struct func_table func_tsquery_table;                       /* func_tsquery.c */
extern const struct func_table oper_tsquery_table, prefix_tsquery_table;
extern const struct func_table func_text_search_table; /* func_text_search.c */
extern const struct func_table oper_text_search_table;

/* The signature that every function has; unused ones are marked where they are not looked at. */
#define FUNC_ARGS                                                                      \
    const struct func_env *env, const struct datum *args, size_t n, struct arena *mem, \
        struct datum *out, struct err *err
#define FUNC_UNUSED ((void)env, (void)args, (void)n, (void)mem, (void)err)

/* Entries of tables, for immutable functions and operators. */
#define FUNC_UNARY(fname, a, r, fn)                                                        \
    {                                                                                      \
        .name = (fname), .n_args = 1, .args = {TYPE_##a}, .result = TYPE_##r, .call = (fn) \
    }
#define FUNC_BINARY(fname, a, b, r, fn)                                                 \
    {                                                                                   \
        .name = (fname), .n_args = 2, .args = {TYPE_##a, TYPE_##b}, .result = TYPE_##r, \
        .call = (fn)                                                                    \
    }
#define FUNC_TERNARY(fname, a, b, c, r, fn)                                                       \
    {                                                                                             \
        .name = (fname), .n_args = 3, .args = {TYPE_##a, TYPE_##b, TYPE_##c}, .result = TYPE_##r, \
        .call = (fn)                                                                              \
    }

/* A UUID of version 4. (func_uuid.c) */
enum status func_random_uuid(FUNC_ARGS) MRD_CHECKED;
/* Is the name in the list, where each stands between two spaces? (func_later.c) */
bool func_is_among(const char *name, const char *names);

/* A time zone by name or abbreviation; zone_fini() is the caller's. 22023. (func_time.c) */
enum status func_zone(struct bytes name, struct arena *mem, struct zone *out,
                      struct err *err) MRD_CHECKED;

/* Each bit of a with that of b: op is '&', '|' or '#'. 22026 if they are not as long. (func_bits.c) */
enum status func_combine_bits(struct bytes a, struct bytes b, char op, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

/* Does a part of the text match? flags: some of "ismxq" as jsonpath's like_regex has them. 2201B, 54000. (func_regex.c) */
enum status func_regex_like(const struct func_env *env, struct bytes text, struct bytes pattern,
                            const char *flags, struct arena *mem, bool *out,
                            struct err *err) MRD_CHECKED;

/* 0A000 and a hint if PostgreSQL has a function of this name that is left out here on purpose; else ST_OK. (func_later.c) */
enum status func_check_later(const char *name, struct err *err) MRD_CHECKED;
/* The same for an operator of two texts. */
enum status oper_check_later(const char *sign, struct err *err) MRD_CHECKED;

/* A result of several columns, from a value for each. (func_record.c) */
enum status func_put_row(const struct func_columns *columns, const struct datum *values,
                         const struct func_env *env, struct arena *mem, struct datum *out,
                         struct err *err) MRD_CHECKED;
/* A text[] of these. (func_array_text.c) */
enum status func_put_texts(struct func_names texts, const struct func_env *env, struct arena *mem,
                           struct datum *out, struct err *err) MRD_CHECKED;

/* NULL is NULL. */
static inline struct datum func_text(const char *s)
{
    return s == NULL ? datum_null(TYPE_TEXT) : (struct datum){.type = TYPE_TEXT, .s = bytes_str(s)};
}

/* A text about types, with the names that people know. */
static inline const char *func_show_type(const struct func_env *env, const char *text,
                                         struct arena *mem)
{
    if (env->catalog == NULL)
        return text;
    memory_guard_pause();
    text = env->catalog->show_types(env->catalog->arg, text, mem);
    memory_guard_resume();
    return text;
}

/* clock_timestamp() */
static inline int64_t func_clock_us(const struct func_env *env)
{
    return env->clock_us == NULL ? env->stmt_us : env->clock_us(env->clock_arg);
}

static inline enum status func_put_int(enum sql_type t, int64_t v, struct datum *out)
{
    datum_set_null(out, t);
    out->null = false;
    out->i = v;
    return ST_OK;
}

static inline enum status func_put_truth(bool v, struct datum *out)
{
    datum_set_null(out, TYPE_BOOL);
    out->null = false;
    out->b = v;
    return ST_OK;
}

static inline enum status func_put_double(double v, struct datum *out)
{
    *out = (struct datum){.type = TYPE_FLOAT8, .d = v};
    return ST_OK;
}

static inline enum status func_put_real(float v, struct datum *out)
{
    *out = (struct datum){.type = TYPE_FLOAT4, .d = v};
    return ST_OK;
}

static inline enum status func_put_text(struct bytes s, struct datum *out)
{
    *out = (struct datum){.type = TYPE_TEXT, .s = s};
    return ST_OK;
}

#endif
