/* Refuses flags that are missing, contradict each other, or would expose data. */
#include "base/clock.h"
#include "base/version.h"
#include "tools/meridiand/login/login_delay.h"
#include "tools/meridiand/options_int.h"
#include "tools/meridiand/pgwire/frontend.h"
#include "tools/meridiand/pgwire/listen.h"

/* A port without TLS must be provably local, so that a forgotten flag exposes no data. */
static bool is_open(const struct options *o, const char *flag, const char *address, struct err *err)
{
    struct err why;

    if (address == NULL || o->inspect != NULL || o->auth == AUTH_TRUST || o->tls_cert != NULL ||
        listen_check_local(address, &why) == ST_OK)
        return false;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "--%s %s accepts connections from other machines, which requires "
                  "--tls-cert and --tls-key, and roles with passwords",
                  flag, address);
    (void)err_detail(err, "%s", why.msg);
    (void)err_hint(
        err, "Create certificates with \"meridian cert HOST\", and set the first password locally: "
             "ALTER ROLE postgres PASSWORD '...'. --auth trust turns all passwords off.");
    return true;
}

static enum status check_store_key(const struct options *o, struct err *err)
{
    uint32_t needed = feature_version(FEATURE_ENCRYPTED_STORE);

    if (o->store_key != NULL && o->store_key_command != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "--store-key and --store-key-command exclude each other");
    if ((o->store_key != NULL || o->store_key_command != NULL) && o->cluster_version < needed)
        return err_set(
            err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
            "an encrypted store requires cluster version %u, but --cluster-version is %u", needed,
            o->cluster_version);
    return ST_OK;
}

static enum status check_login(const struct options *o, struct err *err)
{
    const char *problem =
        o->hba_file != NULL && o->auth != AUTH_AUTO    ? "--hba-file and --auth exclude each other"
        : o->ident_file != NULL && o->hba_file == NULL ? "--ident-file requires --hba-file"
        : o->tls_ca_optional && (o->hba_file == NULL || o->tls_ca == NULL)
            ? "--tls-ca-optional requires --tls-ca and --hba-file"
        : o->tls_crl != NULL && o->tls_ca == NULL ? "--tls-crl requires --tls-ca"
        : o->rpc_crl != NULL && o->rpc_ca == NULL ? "--rpc-crl requires --rpc-ca"
                                                  : NULL;

    if (problem != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", problem);
    if (o->login_delay_ns > LOGIN_DELAY_MAX_S * (int64_t)NS_PER_S)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "--login-delay must be at most %ds", LOGIN_DELAY_MAX_S);
    return ST_OK;
}

/* Whoever reaches that port in the clear can read and write all data. */
static bool is_open_to_nodes(const struct options *o, struct err *err)
{
    struct err why;

    if (o->inspect != NULL || o->auth == AUTH_TRUST || o->rpc_cert != NULL || o->rpc_insecure ||
        o->embedded || listen_check_local(o->listen_rpc, &why) == ST_OK)
        return false;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "--listen-rpc %s accepts connections from other machines, which requires "
                  "--rpc-cert, --rpc-key and --rpc-ca",
                  o->listen_rpc);
    (void)err_detail(err, "%s", why.msg);
    (void)err_hint(err, "Create server.crt, server.key and ca.crt with \"meridian cert HOST\". All "
                        "nodes need the same ca.crt. On a private network, use --rpc-insecure.");
    return true;
}

/* Returns the missing one of the three flags that go together, or NULL. */
static const char *missing_for_nodes(const struct options *o)
{
    if (o->rpc_cert == NULL && o->rpc_key == NULL && o->rpc_ca == NULL)
        return NULL;
    return o->rpc_cert == NULL  ? "rpc-cert"
           : o->rpc_key == NULL ? "rpc-key"
           : o->rpc_ca == NULL  ? "rpc-ca"
                                : NULL;
}

enum options_result options_check(const struct options *o, struct err *err)
{
    const char *missing =
        o->node == 0                                                       ? "node"
        : o->data == NULL                                                  ? "data"
        : o->tls_cert != NULL && o->tls_key == NULL                        ? "tls-key"
        : o->tls_cert == NULL && (o->tls_key != NULL || o->tls_ca != NULL) ? "tls-cert"
        : o->otlp_endpoint == NULL && (o->otlp_headers != NULL || o->otlp_ca != NULL)
            ? "otlp-endpoint"
            : missing_for_nodes(o);

    if (missing != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "--%s is required",
                      missing);
        return OPTIONS_BAD;
    }
    if (is_open(o, "listen-pg", o->listen_pg, err) ||
        is_open(o, "listen-http", o->listen_http, err) || is_open_to_nodes(o, err) ||
        check_store_key(o, err) != ST_OK || check_login(o, err) != ST_OK)
        return OPTIONS_BAD;
    return OPTIONS_RUN;
}
