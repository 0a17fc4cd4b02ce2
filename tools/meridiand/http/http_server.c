#include "tools/meridiand/http/http_server.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <strings.h>
#include <unistd.h>

#include "base/check.h"
#include "base/descriptors.h"
#include "base/text_file.h"
#include "tools/meridiand/http/http_clients.h"
#include "tools/meridiand/http/routes.h"
#include "tools/meridiand/pgwire/listen.h"

enum { PEM_BYTES_MAX = 1 << 20, ADDRESS_SIZE = 96, DAEMON_OPTIONS_MAX = 10, CHAIN_LENGTH_MAX = 16 };

/* One instance of the library's server. A reload replaces it. */
struct daemon {
    struct MHD_Daemon *mhd;
    struct buf cert, key, ca; /* PEM texts with a terminating zero; empty if not configured */
};

struct http_server {
    const struct options *options;
    struct tls_context *client_tls; /* the SQL port's; borrowed; NULL without TLS */
    int listen_fd;                  /* each daemon gets a duplicate */
    char addr[ADDRESS_SIZE];
    struct routes *routes;
    struct http_clients *clients;
    struct daemon daemon;
    struct metric *requests;
};

/* The SQL port's context verifies it, so that both ports apply the same CAs and revocations. */
static bool identify_client(const struct http_server *s, struct MHD_Connection *c,
                            struct tls_identity *out)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    struct bytes chain[CHAIN_LENGTH_MAX];
    const gnutls_datum_t *certs;
    unsigned n = 0;

    if (s->options->tls_ca == NULL || info == NULL)
        return false;
    certs = gnutls_certificate_get_peers(info->tls_session, &n);
    if (certs == NULL || n > CHAIN_LENGTH_MAX)
        return false;
    for (unsigned i = 0; i < n; i++)
        chain[i] = bytes_of(certs[i].data, certs[i].size);
    return tls_context_identify(s->client_tls, chain, n, out);
}

static const char *bearer_token(struct MHD_Connection *c)
{
    static const char scheme[] = "Bearer ";
    const char *value = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Authorization");

    if (value == NULL || strncasecmp(value, scheme, strlen(scheme)) != 0)
        return NULL;
    value += strlen(scheme);
    return value + strspn(value, " ");
}

static void answer(struct http_server *s, struct MHD_Connection *c, const char *path,
                   struct http_response *out)
{
    const struct sockaddr *from =
        MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    socklen_t from_len =
        from->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    struct sockaddr_storage peer = {0};
    struct tls_identity certificate;
    char client[ADDRESS_SIZE], *password = NULL;
    char *user = MHD_basic_auth_get_username_password(c, &password);

    memcpy(&peer, from, from_len);
    listen_print(&peer, from_len, client, sizeof client);
    routes_answer(s->routes,
                  &(struct http_request){
                      .path = path,
                      .host = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Host"),
                      .since = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "since"),
                      .until = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "until"),
                      .step = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "step"),
                      .user = user,
                      .password = password,
                      .client = client,
                      .token = bearer_token(c),
                      .address = &peer,
                      .certificate = identify_client(s, c, &certificate) ? &certificate : NULL},
                  out);
    if (password != NULL)
        explicit_bzero(password, strlen(password));
    MHD_free(password);
    MHD_free(user);
}

/* Takes the body. The charts' library sets inline styles. */
static enum MHD_Result send_response(struct MHD_Connection *c, struct http_response *r)
{
    const char *const headers[][2] = {
        {"Content-Type", r->content_type},
        {"Cache-Control", "no-store"},
        {"X-Content-Type-Options", "nosniff"},
        {"Content-Security-Policy", "default-src 'self'; style-src 'self' 'unsafe-inline'; "
                                    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
        {"Allow", r->status == HTTP_METHOD_NOT_ALLOWED ? "GET, HEAD" : NULL},
        {"WWW-Authenticate",
         r->status == HTTP_UNAUTHORIZED ? "Basic realm=\"Meridian\", charset=\"UTF-8\"" : NULL}};
    struct MHD_Response *response =
        MHD_create_response_from_buffer(r->body.len, r->body.ptr, MHD_RESPMEM_MUST_FREE);
    enum MHD_Result result = MHD_YES;

    if (response == NULL) {
        buf_fini(&r->body);
        return MHD_NO;
    }
    for (size_t i = 0; result == MHD_YES && i < sizeof headers / sizeof *headers; i++)
        if (headers[i][1] != NULL)
            result = MHD_add_response_header(response, headers[i][0], headers[i][1]);
    if (result == MHD_YES)
        result = MHD_queue_response(c, r->status, response);
    MHD_destroy_response(response);
    return result;
}

/* The library reports the end of a connection before it closes the socket. */
static void on_connection(void *arg, struct MHD_Connection *c, void **io_client,
                          enum MHD_ConnectionNotificationCode event)
{
    struct http_server *s = arg;

    if (event == MHD_CONNECTION_NOTIFY_STARTED)
        *io_client = http_clients_add(
            s->clients, MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd);
    else
        http_clients_remove(s->clients, *io_client);
}

/* The library calls this after the headers, for each part of a body, and at the end. A response
 * to the first call would close the connection. */
/* NOLINTNEXTLINE(readability-function-size): the library dictates the parameters */
static enum MHD_Result on_request(void *arg, struct MHD_Connection *c, const char *path,
                                  const char *method, const char *version, const char *body,
                                  size_t *io_body_len, void **io_state)
{
    struct http_response response = {0};
    struct http_server *s = arg;

    (void)version;
    (void)body;
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
        http_reply_text(&response, HTTP_METHOD_NOT_ALLOWED, "only GET and HEAD are supported");
    } else if (*io_state == NULL) {
        *io_state = s;
        return MHD_YES;
    } else if (*io_body_len > 0) {
        return MHD_NO; /* no request has a body */
    } else {
        struct http_client *client =
            MHD_get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

        http_clients_set_busy(s->clients, client, true);
        answer(s, c, path, &response);
        http_clients_set_busy(s->clients, client, false);
    }
    metric_add(s->requests, 1);
    return send_response(c, &response);
}

static enum status read_pem(const char *path, struct buf *out, struct err *err)
{
    enum status st = ST_OK;

    if (path == NULL)
        return ST_OK;
    TRY(text_file_read(path, PEM_BYTES_MAX, out, err));
    buf_put_u8(out, 0);
out:
    return st;
}

static void daemon_stop(struct daemon *d)
{
    if (d->mhd != NULL) {
        /* Otherwise the library would shut down the socket, which the next daemon shares. */
        MHD_socket fd = MHD_quiesce_daemon(d->mhd);

        MHD_stop_daemon(d->mhd);
        if (fd != MHD_INVALID_SOCKET)
            (void)close(fd);
    }
    if (d->key.len > 0)
        explicit_bzero(d->key.ptr, d->key.len);
    buf_fini(&d->cert);
    buf_fini(&d->key);
    buf_fini(&d->ca);
    d->mhd = NULL;
}

static enum MHD_Result may_accept(void *arg, const struct sockaddr *from, socklen_t from_len)
{
    (void)arg;
    (void)from;
    (void)from_len;
    return descriptors_are_short(DESCRIPTOR_CONNECTION) ? MHD_NO : MHD_YES;
}

static struct MHD_Daemon *run_library(struct http_server *s, const struct daemon *d, int fd)
{
    char protocols[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2";
    unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD |
                     MHD_USE_POLL | MHD_USE_ITC;
    struct MHD_OptionItem options[DAEMON_OPTIONS_MAX] = {0}; /* zero is MHD_OPTION_END */
    struct MHD_OptionItem *next = options;

    *next++ = (struct MHD_OptionItem){MHD_OPTION_LISTEN_SOCKET, fd, NULL};
    *next++ = (struct MHD_OptionItem){MHD_OPTION_CONNECTION_LIMIT, HTTP_CONNECTIONS_MAX, NULL};
    *next++ = (struct MHD_OptionItem){MHD_OPTION_PER_IP_CONNECTION_LIMIT,
                                      HTTP_CONNECTIONS_PER_CLIENT_MAX, NULL};
    *next++ = (struct MHD_OptionItem){MHD_OPTION_CONNECTION_TIMEOUT, HTTP_IDLE_S, NULL};
    if (d->cert.len > 0) {
        flags |= MHD_USE_TLS;
        *next++ = (struct MHD_OptionItem){MHD_OPTION_HTTPS_MEM_CERT, 0, d->cert.ptr};
        *next++ = (struct MHD_OptionItem){MHD_OPTION_HTTPS_MEM_KEY, 0, d->key.ptr};
        *next++ = (struct MHD_OptionItem){MHD_OPTION_HTTPS_PRIORITIES, 0, protocols};
    }
    if (d->ca.len > 0)
        *next = (struct MHD_OptionItem){MHD_OPTION_HTTPS_MEM_TRUST, 0, d->ca.ptr};
    return MHD_start_daemon(flags, 0, may_accept, NULL, on_request, s, MHD_OPTION_ARRAY, options,
                            MHD_OPTION_NOTIFY_CONNECTION, on_connection, s, MHD_OPTION_END);
}

/* Whether the library closes its socket after a failed start depends on the cause, so the usual
 * cause is ruled out before. */
static enum status check_key_pair(const struct daemon *d, struct err *err)
{
    const gnutls_datum_t cert = {d->cert.ptr, (unsigned)d->cert.len - 1};
    const gnutls_datum_t key = {d->key.ptr, (unsigned)d->key.len - 1};
    gnutls_certificate_credentials_t credentials;
    int rc = gnutls_certificate_allocate_credentials(&credentials);

    if (rc == 0) {
        rc = gnutls_certificate_set_x509_key_mem(credentials, &cert, &key, GNUTLS_X509_FMT_PEM);
        gnutls_certificate_free_credentials(credentials);
    }
    if (rc >= 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                   "cannot use --tls-cert and --tls-key for the HTTP port: %s",
                   gnutls_strerror(rc));
}

static enum status daemon_start(struct http_server *s, const struct options *o, struct daemon *d,
                                struct err *err)
{
    enum status st;
    int fd;

    *d = (struct daemon){0};
    TRY(read_pem(o->tls_cert, &d->cert, err));
    TRY(read_pem(o->tls_key, &d->key, err));
    TRY(read_pem(o->tls_ca, &d->ca, err));
    if (d->cert.len > 0)
        TRY(check_key_pair(d, err));
    fd = fcntl(s->listen_fd, F_DUPFD_CLOEXEC, 0);
    if (fd >= 0)
        d->mhd = run_library(s, d, fd);
    if (d->mhd == NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "cannot serve HTTP on \"%s\": %s",
                     s->addr, strerror(errno));
out:
    if (st != ST_OK)
        daemon_stop(d);
    return st;
}

enum status http_server_open(const struct http_node *node, struct http_server **out,
                             struct err *err)
{
    struct http_server *s;
    enum status st;
    int fd;

    TRY(listen_tcp(node->info->options->listen_http, &fd, err));
    s = xcalloc(1, sizeof *s);
    s->options = node->info->options;
    s->client_tls = frontend_tls(node->frontend);
    s->listen_fd = fd;
    s->clients = http_clients_new(HTTP_CONNECTIONS_KEPT, node->info->metrics);
    listen_addr(fd, s->addr, sizeof s->addr);
    s->routes = routes_new(node, listen_is_local_fd(fd) ? HTTP_LOOPBACK : HTTP_NETWORK);
    s->requests = metrics_counter(node->info->metrics, "meridian_http_requests_total",
                                  "Requests answered on the HTTP port.");
    *out = s;
out:
    return st;
}

enum status http_server_start(struct http_server *s, struct err *err)
{
    enum status st;

    TRY(routes_start(s->routes, err));
    st = daemon_start(s, s->options, &s->daemon, err);
out:
    return st;
}

const char *http_server_addr(const struct http_server *s)
{
    return s->addr;
}

enum status http_server_reload(struct http_server *s, const struct options *fresh, struct err *err)
{
    struct daemon next;
    enum status st = ST_OK;

    if (s == NULL || s->options->tls_cert == NULL)
        return ST_OK;
    TRY(daemon_start(s, fresh, &next, err));
    daemon_stop(&s->daemon);
    s->daemon = next;
out:
    return st;
}

void http_server_close(struct http_server *s)
{
    if (s == NULL)
        return;
    daemon_stop(&s->daemon);
    routes_free(s->routes);
    http_clients_free(s->clients);
    (void)close(s->listen_fd);
    free(s);
}
