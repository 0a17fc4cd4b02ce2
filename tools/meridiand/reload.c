#include "tools/meridiand/reload.h"

#include <string.h>

#include "base/log_level.h"
#include "tools/meridiand/login_setup.h"
#include "tools/meridiand/node_store.h"
#include "tools/meridiand/options_int.h"

static bool is_reloadable(const char *name)
{
    static const char *const names[] = {
        "log-level", "tls-cert",          "tls-key", "tls-ca",  "rpc-cert", "rpc-key",   "rpc-ca",
        "store-key", "store-key-command", "tls-crl", "rpc-crl", "hba-file", "ident-file"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

/* Appends all values that the configuration file gives to one setting. */
static void collect_values(const struct options *o, const char *name, struct buf *out)
{
    for (size_t at = 0; at < o->file_settings.len;) {
        const char *key = (const char *)o->file_settings.ptr + at, *value = key + strlen(key) + 1;

        if (strcmp(key, name) == 0)
            buf_put(out, value, strlen(value) + 1);
        at += strlen(key) + strlen(value) + 2;
    }
}

static bool differs(const struct options *a, const struct options *b, const char *name)
{
    struct buf of_a = {0}, of_b = {0};
    bool same;

    collect_values(a, name, &of_a);
    collect_values(b, name, &of_b);
    same = bytes_eq(buf_bytes(&of_a), buf_bytes(&of_b));
    buf_fini(&of_a);
    buf_fini(&of_b);
    return !same;
}

static void warn_of_other_changes(const struct options *running, const struct options *fresh,
                                  struct logger *log)
{
    size_t n = 0;
    const struct option_def *defs = options_table(&n);

    for (size_t i = 0; i < n; i++)
        if (defs[i].name != NULL && !is_reloadable(defs[i].name) &&
            differs(running, fresh, defs[i].name))
            log_event(log, LOG_WARN, "config.restart_needed",
                      "setting=%s message=\"the change takes effect when the node restarts\"",
                      defs[i].name);
}

/* A reload replaces files, but does not change which connections need a certificate or a rule. */
static enum status check_same_use_of_tls(const struct options *running, const struct options *fresh,
                                         struct err *err)
{
    const char *name = (running->tls_cert == NULL) != (fresh->tls_cert == NULL)   ? "tls-cert"
                       : (running->tls_ca == NULL) != (fresh->tls_ca == NULL)     ? "tls-ca"
                       : (running->rpc_cert == NULL) != (fresh->rpc_cert == NULL) ? "rpc-cert"
                       : running->tls_ca_optional != fresh->tls_ca_optional ? "tls-ca-optional"
                       : (running->hba_file == NULL) != (fresh->hba_file == NULL) ? "hba-file"
                                                                                  : NULL;

    if (name == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                   "adding or removing %s requires a restart", name);
}

static void reload_host_rules(struct server *sv, const struct options *fresh, struct logger *log)
{
    const struct login_files files = login_files_of(fresh);
    struct logins *logins = server_logins(sv);
    struct err err;

    if (files.hba != NULL && logins_reload(logins, &files, &err) != ST_OK)
        log_err(log, LOG_ERROR, "config.rules_refused", &err);
}

void reload_configuration(struct server *sv, const struct options *running, int argc, char **argv,
                          struct logger *log)
{
    struct options fresh;
    struct err err;
    bool is_valid;

    options_init(&fresh);
    is_valid = options_parse(&fresh, argc, argv, &err) == OPTIONS_RUN;
    /* A key service that is down must not keep a certificate from being renewed, or the reverse. */
    if (is_valid && node_store_reload_key(server_store(sv), &fresh, &err) != ST_OK)
        log_err(log, LOG_ERROR, "store.key_not_rotated", &err);
    is_valid = is_valid && check_same_use_of_tls(running, &fresh, &err) == ST_OK;
    if (is_valid) /* nor must an expired certificate keep a client from being shut out */
        reload_host_rules(sv, &fresh, log);
    if (is_valid && server_reload_certificates(sv, &fresh, &err) == ST_OK) {
        log_set_level(log, fresh.log_level);
        warn_of_other_changes(running, &fresh, log);
        log_event(log, LOG_INFO, "config.reloaded", "certificates=%d",
                  (fresh.tls_cert != NULL) + (fresh.rpc_cert != NULL));
    } else {
        log_err(log, LOG_ERROR, "config.reload_failed", &err);
    }
    options_fini(&fresh);
}
