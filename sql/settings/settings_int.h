/* settings_int.h - the state that settings.c and settings_undo.c share. */
#ifndef MRD_SQL_SETTINGS_SETTINGS_INT_H
#define MRD_SQL_SETTINGS_SETTINGS_INT_H

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/memory_pool.h"
#include "sql/catalog/names.h"
#include "sql/func/func.h"
#include "sql/settings/setting_kinds.h"
#include "sql/settings/settings.h"
#include "sql/types/charset.h"
#include "sql/types/zone.h"

enum { CUSTOM_MAX = 64, PATH_MAX_SCHEMAS = 64 };
typedef typeof((struct setting_def[]){
#include "sql/settings/settings.def"
}) setting_defs;
enum { N_DEFS = sizeof(setting_defs) / sizeof(struct setting_def) };

struct value {
    char *now;
    char *at_start;       /* from the start-up packet: what RESET goes back to; NULL: the default */
    char *after_commit;   /* SET LOCAL: what comes back at the end; NULL none */
    char *after_rollback; /* what was before the transaction; NULL unchanged in it */
    bool changed;         /* to be reported */
};

/* What a setting was before it was set, since a mark. */
struct saved {
    int i;            /* -1: the setting has been removed */
    struct value was; /* its three texts of the transaction */
};

enum { PLAN_VERSIONS_KEPT = 8 };

struct settings {
    struct value values[N_DEFS + CUSTOM_MAX]; /* those of defs, then those of custom_names */
    char *user;
    char *custom_names[CUSTOM_MAX]; /* "a.b": any value */
    size_t n_custom;
    struct zone zone;
    struct text_style style;
    struct search_settings search;
    struct charset charset;
    struct search_path path;
    char *path_names[PATH_MAX_SCHEMAS];
    int64_t timeout_ns, lock_timeout_ns, transaction_age;
    bool replica;
    int64_t idle_ms, idle_in_txn_ms, temp_file_limit_kb;
    struct log_settings log;
    enum delegation_mode delegation;
    bool read_only;           /* default_transaction_read_only */
    enum isolation isolation; /* default_transaction_isolation */
    uint64_t version;
    uint64_t plan_version, n_plan_versions;
    /* The values behind the newest plan versions: those of v are at v % PLAN_VERSIONS_KEPT. */
    struct plan_values {
        struct buf values;
        uint64_t version;
    } plan_values[PLAN_VERSIONS_KEPT];
    char *acting_role; /* see settings_act_as() */
    uint64_t role_version;
    bool any_changed; /* a reported one waits */
    bool any_in_txn;  /* one has an `after_` value */
    bool marked;      /* the transaction has marks: what is set is saved */
    size_t last_mark;
    struct saved *saved; /* the last one last */
    size_t n_saved, cap_saved;
    size_t saved_bytes;          /* of the texts in `saved` */
    size_t overridden_bytes;     /* of the texts that overrides will put back */
    struct memory_charge charge; /* for all texts, as of the last change */
};

static inline int count_values(const struct settings *s)
{
    return N_DEFS + (int)s->n_custom;
}

static inline size_t length(const char *text)
{
    return text == NULL ? 0 : strlen(text);
}

static inline size_t value_bytes(const struct value *v)
{
    return sizeof *v + length(v->now) + length(v->after_commit) + length(v->after_rollback);
}

static inline void put(char **at, const char *value)
{
    char *copy = value == NULL ? NULL : xstrdup(value);

    free(*at);
    *at = copy;
}

/* settings.c */
/* Returns the position in `values`, or -1. */
int settings_find(const struct settings *s, const char *name);
size_t settings_bytes(const struct settings *s);
/* Call it after the value at `i` has changed. */
void settings_refresh(struct settings *s, int i);

/* settings_undo.c */
/* Call it before the value at `i` changes in a transaction that has marks. */
void settings_save(struct settings *s, int i);
void settings_forget_saved(struct settings *s);

#endif
