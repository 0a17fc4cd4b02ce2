#include "sql/settings/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/memory_pool.h"
#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/func/func.h"
#include "sql/settings/setting_kinds.h"
#include "sql/settings/setting_text.h"
#include "sql/settings/settings_int.h"
#include "sql/settings/unheeded.h"
#include "sql/types/charset.h"
#include "sql/types/ts_config.h"
#include "sql/types/zone.h"

static const setting_defs defs = {
#include "sql/settings/settings.def"
};
enum {
    BUDGET_PARTS = 4,       /* all settings together may take one of so many parts of a budget */
    CUSTOM_NAME_USUAL = 256 /* bytes */
};
enum { APPLICATION_NAME = 0 };

/* Some settings are looked up for every statement, and the first letter rules out most names. */
static bool is_same_name(const char *a, const char *b)
{
    return (a[0] | 0x20) == (b[0] | 0x20) && strcasecmp(a, b) == 0;
}

static int find(const char *name)
{
    for (int i = 0; i < N_DEFS; i++) {
        if (is_same_name(defs[i].name, name))
            return i;
    }
    return -1;
}

static const char *name_of(const struct settings *s, int i)
{
    return i < N_DEFS ? defs[i].name : s->custom_names[i - N_DEFS];
}

/* Like find(), and among the custom settings too. */
int settings_find(const struct settings *s, const char *name)
{
    int found = find(name);

    for (int i = N_DEFS; found < 0 && i < count_values(s); i++) {
        if (is_same_name(name_of(s, i), name))
            found = i;
    }
    return found;
}

/* Whether RESET ALL applies to it. */
static bool is_ordinary(int i)
{
    return i >= N_DEFS || (defs[i].kind != SET_FIXED && defs[i].kind != SET_ROLE);
}

static const char *first_value(const char *custom)
{
    return inert_named(custom) != NULL ? inert_named(custom)->value : "";
}

static const char *default_of(const struct settings *s, int i)
{
    if (s->values[i].at_start != NULL)
        return s->values[i].at_start;
    if (i >= N_DEFS)
        return first_value(name_of(s, i));
    return strcmp(defs[i].name, "session_authorization") == 0 ? s->user : defs[i].value;
}

size_t settings_bytes(const struct settings *s)
{
    size_t bytes = s->saved_bytes + s->overridden_bytes;

    for (int i = 0; i < count_values(s); i++)
        bytes += value_bytes(&s->values[i]);
    for (size_t c = 0; c < s->n_custom; c++)
        bytes += length(s->custom_names[c]);
    return bytes;
}

/* 53200 unless the session's settings have room for this one more. RESET always has. */
static enum status admit(struct settings *s, const char *name, const char *value, struct err *err)
{
    size_t held = settings_bytes(s), more = length(name) + length(value);
    size_t limit = memory_statement_limit() / BUDGET_PARTS;

    if (length(value) > 0 || strlen(name) > CUSTOM_NAME_USUAL) {
        if (held + more > limit)
            return err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                           "the session's settings would exceed the limit of %zu bytes", limit);
        if (!memory_pool_admits(held, more))
            return memory_pool_refuse(err);
    }
    memory_charge_set(&s->charge, held + more);
    return ST_OK;
}

/* The schemas that a path names; $user is the current role's own. */
static void set_path(struct settings *s, const char *text)
{
    const char *role = s->acting_role != NULL ? s->acting_role : s->values[find("role")].now;
    char name[64];

    if (role == NULL || strcmp(role, "none") == 0)
        role = s->values[find("session_authorization")].now;

    for (size_t i = 0; i < s->path.n; i++)
        free(s->path_names[i]);
    s->path.n = 0;
    while (s->path.n < PATH_MAX_SCHEMAS && setting_next_schema(&text, name, sizeof name))
        s->path_names[s->path.n++] =
            xstrdup(strcmp(name, "$user") == 0 && role != NULL ? role : name);
    s->path.schemas = (const char *const *)s->path_names;
}

void settings_name_program(struct settings *s, const char *name)
{
    put(&s->values[APPLICATION_NAME].now, name);
    setting_make_printable(s->values[APPLICATION_NAME].now);
    put(&s->values[APPLICATION_NAME].at_start, s->values[APPLICATION_NAME].now);
}

static bool affects_plans(const struct setting_def *d)
{
    return d->kind == SET_ZONE || d->kind == SET_BYTEA || d->kind == SET_DATES ||
           d->kind == SET_INTERVALS || d->kind == SET_PATH || d->kind == SET_ROLE ||
           d->kind == SET_TEXT_SEARCH || d->kind == SET_SIMILARITY ||
           (d->kind == SET_BOOL && strcmp(d->name, "row_security") == 0);
}

/* Gives the current values the number that they had recently, or a new one. */
static void update_plan_version(struct settings *s)
{
    struct buf values = {0};
    struct plan_values *slot;

    for (int i = 0; i < N_DEFS; i++) {
        if (affects_plans(&defs[i]))
            buf_put(&values, s->values[i].now, strlen(s->values[i].now) + 1);
    }
    buf_put(&values, (uint8_t[]){(uint8_t)s->style.float_cut, s->style.no_array_nulls}, 2);
    if (s->acting_role != NULL)
        buf_put(&values, s->acting_role, strlen(s->acting_role));
    for (slot = s->plan_values; slot < s->plan_values + PLAN_VERSIONS_KEPT; slot++) {
        if (slot->version != 0 && bytes_eq(buf_bytes(&slot->values), buf_bytes(&values))) {
            s->plan_version = slot->version;
            buf_fini(&values);
            return;
        }
    }
    s->plan_version = ++s->n_plan_versions;
    slot = &s->plan_values[s->plan_version % PLAN_VERSIONS_KEPT];
    buf_fini(&slot->values);
    *slot = (struct plan_values){values, s->plan_version};
}

struct settings *settings_new(const char *user, const char *application_name)
{
    struct settings *s = xcalloc(1, sizeof *s);

    s->user = xstrdup(user != NULL ? user : "");
    for (int i = 0; i < N_DEFS; i++)
        s->values[i].now = xstrdup(default_of(s, i));
    if (application_name != NULL)
        settings_name_program(s, application_name);
    set_path(s, s->values[find("search_path")].now);
    update_plan_version(s);
    s->style.charset = &s->charset;
    s->search = func_search_settings(NULL);
    s->isolation = ISOLATION_SERIALIZABLE;
    s->delegation = setting_delegation_mode(s->values[find("delegation")].now);
    s->log.min_duration_ns = s->temp_file_limit_kb = -1;
    s->log.trace_min_duration_ns = setting_limit_ns(s->values[find("trace_min_duration")].now);
    s->idle_in_txn_ms =
        setting_parse_ms(s->values[find("idle_in_transaction_session_timeout")].now);
    return s;
}

void settings_free(struct settings *s)
{
    if (s == NULL)
        return;
    settings_forget_saved(s);
    free(s->saved);
    memory_charge_set(&s->charge, 0);
    set_path(s, "");
    for (int i = 0; i < count_values(s); i++) {
        free(s->values[i].now);
        free(s->values[i].at_start);
        free(s->values[i].after_commit);
        free(s->values[i].after_rollback);
    }
    for (size_t i = 0; i < s->n_custom; i++)
        free(s->custom_names[i]);
    for (size_t i = 0; i < PLAN_VERSIONS_KEPT; i++)
        buf_fini(&s->plan_values[i].values);
    free(s->acting_role);
    zone_fini(&s->zone);
    free(s->user);
    free(s);
}

const char *settings_get(struct settings *s, const char *name, const char **out_spelling)
{
    int i = settings_find(s, name);
    const struct inert_setting *inert = i < 0 ? inert_named(name) : NULL;

    if (i < 0 && inert == NULL)
        return NULL;
    if (out_spelling != NULL)
        *out_spelling = i < 0 ? inert->name : name_of(s, i);
    return i < 0 ? inert->value : s->values[i].now;
}

bool settings_is_restricted(const char *name)
{
    static const char *const names[] = {"lc_messages",
                                        "log_min_duration_statement",
                                        "log_statement",
                                        "session_replication_role",
                                        "passwordcheck.min_password_length",
                                        "temp_file_limit",
                                        "trace_min_duration"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(names[i], name) == 0)
            return true;
    }
    return find(name) < 0 && inert_named(name) != NULL &&
           inert_named(name)->access == INERT_SUPERUSER;
}

struct setting_facts settings_describe(const char *name)
{
    static const char *const types[SET_FIXED + 1] = {
        [SET_BOOL] = "bool",       [SET_INT] = "integer",        [SET_FLOAT_DIGITS] = "integer",
        [SET_TIME] = "integer",    [SET_BYTEA] = "enum",         [SET_INTERVALS] = "enum",
        [SET_LEVEL] = "enum",      [SET_LOG_STATEMENT] = "enum", [SET_ISOLATION] = "enum",
        [SET_SIMILARITY] = "real", [SET_FRACTION] = "real",      [SET_DELEGATION] = "enum"};
    const struct setting_def *d = find(name) >= 0 ? &defs[find(name)] : NULL;
    struct setting_facts facts = {"string", NULL,
                                  settings_is_restricted(name) ? "superuser" : "user", ""};

    if (d != NULL)
        facts = (struct setting_facts){types[d->kind] != NULL ? types[d->kind] : facts.type,
                                       d->kind == SET_TIME ? "ms" : NULL,
                                       d->kind == SET_FIXED ? "internal" : facts.context, d->value};
    inert_describe(name, &facts);
    return facts;
}

enum status settings_deny(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied to set parameter \"%s\"", name);
}

/* Values */

static enum status invalid(const char *name, const char *value, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "invalid value for parameter \"%s\": \"%s\"", name, value);
}

struct search_path *settings_path(struct settings *s)
{
    return &s->path;
}

const struct log_settings *settings_log(const struct settings *s)
{
    return &s->log;
}

/* What the hot path reads is kept ready. */
void settings_refresh(struct settings *s, int i)
{
    s->version++;
    if (i >= N_DEFS)
        return;
    if (defs[i].kind == SET_ZONE) {
        struct zone zone;

        if (zone_load(s->values[i].now, &zone)) {
            zone_fini(&s->zone);
            s->zone = zone;
        }
    } else if (defs[i].kind == SET_ENCODING) {
        if (charset_switch(&s->charset, encoding_find(bytes_str(s->values[i].now)), NULL) != ST_OK)
            return; /* it has been checked, so this system has lost the conversion */
    } else if (defs[i].kind == SET_BYTEA) {
        s->style.bytea_escape = strcmp(s->values[i].now, "escape") == 0;
    } else if (defs[i].kind == SET_DATES) {
        (void)setting_read_date_style(s->values[i].now, &s->style); /* it has been checked */
    } else if (defs[i].kind == SET_INTERVALS) {
        s->style.interval = (enum interval_style)setting_interval_style(s->values[i].now);
    } else if (defs[i].kind == SET_FLOAT_DIGITS) {
        int extra = (int)strtol(s->values[i].now, NULL, 10);

        s->style.float_cut = extra > 0 ? 0 : 1 - extra;
    } else if (defs[i].kind == SET_TEXT_SEARCH) {
        s->search.config = ts_config_named(bytes_str(s->values[i].now));
    } else if (defs[i].kind == SET_SIMILARITY) {
        s->search.similarity = strtod(s->values[i].now, NULL);
    } else if (defs[i].kind == SET_PATH) {
        set_path(s, s->values[i].now);
    } else if (defs[i].kind == SET_ROLE) {
        set_path(s, s->values[find("search_path")].now);
        s->role_version++;
    } else if (strcmp(defs[i].name, "default_transaction_read_only") == 0) {
        s->read_only = strcmp(s->values[i].now, "on") == 0;
    } else if (strcmp(defs[i].name, "default_transaction_isolation") == 0) {
        s->isolation = isolation_of_name(s->values[i].now);
    } else if (strcmp(defs[i].name, "statement_timeout") == 0) {
        s->timeout_ns = setting_parse_ms(s->values[i].now) * 1000000;
    } else if (strcmp(defs[i].name, "session_replication_role") == 0) {
        s->replica = strcasecmp(s->values[i].now, "replica") == 0;
    } else if (defs[i].kind == SET_DELEGATION) {
        s->delegation = setting_delegation_mode(s->values[i].now);
    } else if (defs[i].kind == SET_LOG_STATEMENT) {
        s->log.statements = (enum log_statements)setting_log_class(s->values[i].now);
    } else if (strcmp(defs[i].name, "log_min_duration_statement") == 0) {
        s->log.min_duration_ns = setting_parse_ms(s->values[i].now) * 1000000;
    } else if (strcmp(defs[i].name, "trace_min_duration") == 0) {
        s->log.trace_min_duration_ns = setting_limit_ns(s->values[i].now);
    } else if (strcmp(defs[i].name, "trace_sample_rate") == 0) {
        s->log.trace_sample_rate = strtod(s->values[i].now, NULL);
    } else if (strcmp(defs[i].name, "temp_file_limit") == 0) {
        long long kb;

        s->temp_file_limit_kb = setting_in_unit(s->values[i].now, "kB", &kb) ? kb : -1;
    } else if (strcmp(defs[i].name, "lock_timeout") == 0) {
        s->lock_timeout_ns = setting_parse_ms(s->values[i].now) * 1000000;
    } else if (strcmp(defs[i].name, "transaction_age") == 0) {
        s->transaction_age = strtoll(s->values[i].now, NULL, 10);
    } else if (strcmp(defs[i].name, "idle_session_timeout") == 0) {
        s->idle_ms = setting_parse_ms(s->values[i].now);
    } else if (strcmp(defs[i].name, "idle_in_transaction_session_timeout") == 0) {
        s->idle_in_txn_ms = setting_parse_ms(s->values[i].now);
    }
    s->values[i].changed = defs[i].report;
    s->any_changed |= defs[i].report;
    if (setting_note_in_style(defs[i].name, s->values[i].now, &s->style) ||
        affects_plans(&defs[i]) || defs[i].kind == SET_FLOAT_DIGITS)
        update_plan_version(s);
}

static void change(struct settings *s, int i, const char *value, bool local, bool in_txn)
{
    struct value *v = &s->values[i];

    if (in_txn && s->marked)
        settings_save(s, i);
    s->any_in_txn |= in_txn;
    if (in_txn && v->after_rollback == NULL)
        put(&v->after_rollback, v->now);
    if (local && v->after_commit == NULL)
        put(&v->after_commit, v->now);
    else if (!local)
        put(&v->after_commit, NULL);
    put(&v->now, value);
    settings_refresh(s, i);
}

static enum status set_custom(struct settings *s, const char *name, const char *value, bool local,
                              bool in_txn, struct err *err)
{
    int i = settings_find(s, name);

    if (i < 0 && s->n_custom == CUSTOM_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "a session may set at most %d custom parameters", CUSTOM_MAX);
    if (i < 0) {
        i = count_values(s);
        s->custom_names[s->n_custom++] = xstrdup(name);
        s->values[i].now = xstrdup(first_value(name));
    }
    if (!local || in_txn)
        change(s, i, value != NULL ? value : default_of(s, i), local, in_txn);
    return ST_OK;
}

enum status settings_set(struct settings *s, const char *name, const char *value, bool local,
                         bool in_txn, struct err *err)
{
    int i = find(name);
    char room[ZONE_NAME_MAX];
    const struct inert_setting *inert = i < 0 ? inert_named(name) : NULL;
    const char *kept;
    struct value *v;

    if (admit(s, name, value, err) != ST_OK)
        return ST_REJECT;
    if (inert != NULL)
        return inert_check(inert, &value, err) == ST_OK
                   ? set_custom(s, inert->name, value, local, in_txn, err)
                   : ST_REJECT;
    if (i < 0 && strchr(name, '.') != NULL)
        return set_custom(s, name, value, local, in_txn, err);
    if (i < 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "unrecognized configuration parameter \"%s\"", name);
    v = &s->values[i];
    kept = setting_normalize(&defs[i], value != NULL ? value : default_of(s, i), &s->style, room);
    if (kept == NULL)
        return invalid(defs[i].name, value, err);
    if (setting_check_supported(&defs[i], kept, err) != ST_OK)
        return ST_REJECT;
    if (defs[i].kind == SET_FIXED) {
        if (strcmp(v->now, kept) == 0)
            return ST_OK;
        return err_set(err, ST_REJECT, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM,
                       "parameter \"%s\" cannot be changed", defs[i].name);
    }
    if (!local || in_txn)
        change(s, i, kept, local, in_txn);
    if (i == APPLICATION_NAME)
        setting_make_printable(v->now);
    return ST_OK;
}

enum status settings_start(struct settings *s, const char *name, const char *value, struct err *err)
{
    enum status st = settings_set(s, name, value, false, false, err);
    int i = settings_find(s, name);

    if (st == ST_OK && i >= 0)
        put(&s->values[i].at_start, s->values[i].now);
    return st;
}

void settings_reset_all(struct settings *s, bool in_txn)
{
    for (int i = 0; i < count_values(s); i++) {
        if (is_ordinary(i) && strcmp(s->values[i].now, default_of(s, i)) != 0)
            change(s, i, default_of(s, i), false, in_txn);
    }
}

bool settings_outlasts_reset(const char *name)
{
    return find(name) >= 0 && defs[find(name)].kind == SET_ROLE;
}

static void tell_fact(struct settings *s, const char *name, bool on)
{
    int i = find(name);
    const char *value = on ? "on" : "off";

    if (strcmp(s->values[i].now, value) == 0)
        return;
    put(&s->values[i].now, value);
    settings_refresh(s, i);
}

void settings_tell_superuser(struct settings *s, bool superuser)
{
    tell_fact(s, "is_superuser", superuser);
}

void settings_tell_max_connections(struct settings *s, unsigned n)
{
    char text[16];

    (void)snprintf(text, sizeof text, "%u", n);
    put(&s->values[find("max_connections")].now, text);
}

void settings_tell_byte_database(struct settings *s)
{
    static const char *const facts[][2] = {{"server_encoding", "SQL_ASCII"},
                                           {"client_encoding", "SQL_ASCII"}};

    s->charset = *charset_of_bytes();
    for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
        put(&s->values[find(facts[i][0])].now, facts[i][1]);
        put(&s->values[find(facts[i][0])].at_start, facts[i][1]);
    }
}

void settings_tell_connection(struct settings *s, const char *address, bool offers_tls,
                              bool uses_tls)
{
    if (strrchr(address, ':') != NULL)
        put(&s->values[find("port")].now, strrchr(address, ':') + 1);
    tell_fact(s, "ssl", offers_tls);
    tell_fact(s, "connection ssl", uses_tls);
}

void settings_tell_hot_standby(struct settings *s, bool read_only)
{
    tell_fact(s, "in_hot_standby", read_only);
}

void settings_act_as(struct settings *s, const char *role)
{
    if (role == NULL ? s->acting_role == NULL
                     : s->acting_role != NULL && strcmp(role, s->acting_role) == 0)
        return;
    put(&s->acting_role, role);
    set_path(s, s->values[find("search_path")].now);
    update_plan_version(s);
}

bool settings_unsettled(const struct settings *s)
{
    return s->any_in_txn || s->any_changed;
}

void settings_report(struct settings *s, void (*fn)(void *arg, const char *name, const char *value),
                     void *arg)
{
    for (int i = 0; s->any_changed && i < N_DEFS; i++) {
        if (s->values[i].changed)
            fn(arg, defs[i].name, s->values[i].now);
        s->values[i].changed = false;
    }
    s->any_changed = false;
}

void settings_each(struct settings *s,
                   void (*fn)(void *arg, const char *name, const char *value, const char *what),
                   void *arg)
{
    const struct inert_setting *inert;

    for (int i = 0; i < N_DEFS; i++)
        if (defs[i].what != NULL)
            fn(arg, defs[i].name, s->values[i].now, defs[i].what);
    for (size_t i = 0; (inert = inert_at(i)) != NULL; i++)
        if (inert->value != NULL)
            fn(arg, inert->name, settings_get(s, inert->name, NULL), "For compatibility.");
}

static const char *committed_value(const struct settings *s, int i)
{
    return s->values[i].after_commit != NULL ? s->values[i].after_commit : s->values[i].now;
}

static bool is_changed(const struct settings *s, int i)
{
    if (i >= N_DEFS && s->values[i].at_start == NULL)
        return true; /* a custom setting exists only once it is set, even to '' */
    return strcmp(committed_value(s, i), default_of(s, i)) != 0;
}

void settings_each_changed(const struct settings *s,
                           void (*fn)(void *arg, const char *name, const char *value), void *arg)
{
    static const char of_one_transaction[] = "transaction_";
    int user = find("session_authorization"), role = find("role");

    for (int i = 0; i < count_values(s); i++)
        if (is_ordinary(i) && is_changed(s, i) &&
            (i >= N_DEFS ||
             strncmp(defs[i].name, of_one_transaction, sizeof of_one_transaction - 1) != 0))
            fn(arg, name_of(s, i), committed_value(s, i));
    /* These come last because they may give up privileges. The first one resets the second. */
    if (is_changed(s, user))
        fn(arg, defs[user].name, committed_value(s, user));
    if (is_changed(s, user) || is_changed(s, role))
        fn(arg, defs[role].name, committed_value(s, role));
}

void settings_export(const struct settings *s, struct buf *out)
{
    buf_put_u8(out, strcmp(s->values[find("server_encoding")].now, "SQL_ASCII") == 0);
    for (int i = 0; i < count_values(s); i++) {
        if (i < N_DEFS && defs[i].kind != SET_ENCODING &&
            strcmp(s->values[i].now, defs[i].value) == 0)
            continue;
        buf_put_bytes(out, bytes_str(name_of(s, i)));
        buf_put_bytes(out, bytes_str(s->values[i].now));
    }
}

bool settings_import(struct settings *s, struct bytes exported, struct arena *mem)
{
    struct rd in = rd_of(exported);
    char room[ZONE_NAME_MAX];

    if (rd_u8(&in) != 0)
        settings_tell_byte_database(s);
    while (!in.bad && rd_left(&in) > 0) {
        const char *name = rd_text(&in, mem), *value = rd_text(&in, mem);
        int i = find(name);

        if (i >= 0 && setting_normalize(&defs[i], value, &s->style, room) != NULL)
            change(s, i, value, false, false);
        else if (i >= 0 || set_custom(s, name, value, false, false, NULL) != ST_OK)
            return false;
    }
    memory_charge_set(&s->charge, settings_bytes(s));
    return !in.bad;
}

const enum delegation_mode *settings_delegation(const struct settings *s)
{
    return &s->delegation;
}

const int64_t *settings_temp_file_limit(const struct settings *s)
{
    return &s->temp_file_limit_kb;
}

uint64_t settings_version(const struct settings *s)
{
    return s->version;
}

enum isolation settings_isolation(const struct settings *s)
{
    return s->isolation;
}

bool settings_read_only(const struct settings *s)
{
    return s->read_only;
}

bool settings_sends(struct settings *s, const char *severity)
{
    return strcmp(severity, "INFO") == 0 ||
           setting_level_of(strcmp(severity, "DEBUG") == 0 ? "debug1" : severity) >=
               setting_level_of(settings_get(s, "client_min_messages", NULL));
}

int64_t settings_timeout_ns(struct settings *s)
{
    return s->timeout_ns;
}

const char *settings_application_name(const struct settings *s)
{
    return s->values[APPLICATION_NAME].now;
}

int64_t settings_lock_timeout_ns(const struct settings *s)
{
    return s->lock_timeout_ns;
}

int64_t settings_transaction_age(const struct settings *s)
{
    return s->transaction_age;
}

int64_t settings_idle_limit_ms(const struct settings *s, bool in_txn)
{
    return in_txn ? s->idle_in_txn_ms : s->idle_ms;
}

int64_t settings_sender_timeout_ms(const struct settings *s)
{
    return setting_parse_ms(s->values[find("wal_sender_timeout")].now);
}

const struct text_style *settings_text_style(const struct settings *s)
{
    return &s->style;
}

const struct search_settings *settings_search(const struct settings *s)
{
    return &s->search;
}

const struct zone *settings_zone(const struct settings *s)
{
    return &s->zone;
}

uint64_t settings_role_version(const struct settings *s)
{
    return s->role_version;
}

bool settings_is_replica(const struct settings *s)
{
    return s->replica;
}

uint64_t settings_plan_version(const struct settings *s)
{
    return s->plan_version;
}
