#include "tools/meridiand/preflight.h"
#include "recovery/destination/destination.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/descriptors.h"
#include "base/tls.h"
#include "tools/meridiand/login_setup.h"

static enum status check_directory(const char *what, const char *path, struct err *err)
{
    struct stat info;
    int error = stat(path, &info) != 0 ? errno : S_ISDIR(info.st_mode) ? 0 : ENOTDIR;

    if (error == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s \"%s\" cannot be used: %s", what,
                  path, strerror(error));
    return err_hint(err, *path == '~' ? "Write the full path: \"~\" is not expanded."
                                      : "Create or mount the directory, or correct the path.");
}

/* The parent is not created: it may be a disk that is not mounted. */
static enum status check_data(const char *data, struct err *err)
{
    struct stat info;
    enum status st;
    char *copy;

    if (stat(data, &info) == 0)
        return check_directory("the data directory", data, err);
    copy = xstrdup(data);
    st = check_directory("the data directory's parent", dirname(copy), err);
    free(copy);
    return st;
}

/* Root could open any store, and would leave files in it that its owner cannot open. */
static enum status check_owner(const char *data, struct err *err)
{
    char path[PATH_MAX];
    struct stat info;
    int len = snprintf(path, sizeof path, "%s/WiredTiger", data);

    if (geteuid() != 0 || len >= (int)sizeof path || stat(path, &info) != 0 || info.st_uid == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "the store in \"%s\" belongs to another user (uid %u)", data, info.st_uid);
    return err_hint(err, "Start meridiand as that user, or give the store to root with chown -R.");
}

enum status preflight_certificates(const struct options *o, struct logger *log,
                                   struct tls_context **out_clients, struct tls_context **out_peers,
                                   struct err *err)
{
    struct tls_context *clients = NULL, *peers = NULL;
    const char *problem = NULL;
    enum status st = ST_OK;

    if (o->tls_cert != NULL) {
        TRY(tls_context_open(o->tls_cert, o->tls_key, o->tls_ca, &clients, err));
        TRY(tls_context_read_revocations(clients, o->tls_crl, err));
        if (o->tls_ca_optional)
            tls_context_make_certificate_optional(clients);
    }
    if (o->rpc_cert != NULL) {
        TRY(tls_context_open_peers(o->rpc_cert, o->rpc_key, o->rpc_ca, &peers, err));
        TRY(tls_context_read_revocations(peers, o->rpc_crl, err));
        problem = tls_context_verify_own(peers);
    }
    /* No error, because other nodes may trust other CAs than this one does. */
    if (problem != NULL)
        log_event(
            log, LOG_ERROR, "tls.certificate_untrusted",
            "file=\"%s\" message=\"nodes with this --rpc-ca will refuse the certificate: %s\" "
            "hint=\"Use a server certificate from the cluster's CA.\"",
            o->rpc_cert, problem);
    *out_clients = clients;
    *out_peers = peers;
    return ST_OK;
out:
    tls_context_close(clients);
    tls_context_close(peers);
    return st;
}

static enum status check_dates(const char *path, struct err *err)
{
    struct tls_validity valid;
    int64_t now_s = time(NULL);

    if (path == NULL || !tls_file_validity(path, TLS_FILE_CHAIN, &valid) ||
        (valid.from_s <= now_s && now_s <= valid.until_s))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "the certificate \"%s\" %s", path,
                   now_s < valid.from_s ? "is not valid yet" : "has expired");
}

enum status preflight_replacements(const struct options *o, const struct tls_context *peers,
                                   struct err *err)
{
    const char *problem = peers != NULL ? tls_context_verify_own(peers) : NULL;
    enum status st;

    if (problem != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "rpc-ca does not accept the certificate \"%s\": %s", o->rpc_cert, problem);
    TRY(check_dates(o->rpc_cert, err));
    TRY(check_dates(o->tls_cert, err));
out:
    return st;
}

static bool has_files(const char *path)
{
    DIR *dir = opendir(path);
    bool found = false;

    if (dir == NULL)
        return false;
    for (const struct dirent *entry; !found && (entry = readdir(dir)) != NULL;)
        found = entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0;
    (void)closedir(dir); /* it was only read */
    return found;
}

/* A session that writes has two descriptors. The rest is for the store, peers and the HTTP port. */
static void warn_of_few_descriptors(const struct options *o, struct logger *log)
{
    enum { OTHER_DESCRIPTORS = 500 };
    long long limit = descriptors_limit(), wanted = 2LL * o->max_connections + OTHER_DESCRIPTORS;

    if (limit < wanted)
        log_event(log, LOG_WARN, "node.descriptors",
                  "limit=%lld wanted=%lld message=\"clients may be refused below "
                  "--max-connections\" hint=\"Raise ulimit -Hn, or LimitNOFILE under systemd.\"",
                  limit, wanted);
}

static enum status check_host_rules(const struct options *o, struct err *err)
{
    const struct login_options opts = login_options_of(o, NULL, NULL);
    struct logins *logins = NULL;
    enum status st = logins_open(&opts, &logins, err);

    logins_close(logins);
    return st;
}

enum status preflight_check(const struct options *o, struct logger *log, struct err *err)
{
    struct tls_context *clients = NULL, *peers = NULL;
    enum status st;

    TRY(check_data(o->data, err));
    TRY(check_owner(o->data, err));
    if (o->socket_dir != NULL)
        TRY(check_directory("the socket directory", o->socket_dir, err));
    TRY(preflight_certificates(o, log, &clients, &peers, err));
    tls_context_close(clients);
    tls_context_close(peers);
    TRY(check_host_rules(o, err));
    TRY(destinations_check(o->destinations, err));
    warn_of_few_descriptors(o, log);
    if (o->join && o->n_peers == 0 && !has_files(o->data))
        log_event(log, LOG_WARN, "node.no_peers",
                  "message=\"--join without --peer: the node waits until a member connects to it\" "
                  "hint=\"Restart it with a --peer of the cluster.\"");
out:
    return st;
}
