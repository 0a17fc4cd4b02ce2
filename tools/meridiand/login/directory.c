#include "tools/meridiand/login/directory.h"

#include <dlfcn.h>
#include <ldap.h>
#include <openldap.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/text.h"
#include "base/units.h"
#include "sql/types/utf8.h"
#include "tools/meridiand/login/timed_socket.h"

#define LIBLDAP_FUNCTIONS(F) \
    F(ldap_init_fd)          \
    F(ldap_unbind_ext)       \
    F(ldap_get_option)       \
    F(ldap_set_option)       \
    F(ldap_install_tls)      \
    F(ldap_start_tls_s)      \
    F(ldap_sasl_bind_s)      \
    F(ldap_search_ext_s)     \
    F(ldap_count_entries)    \
    F(ldap_first_entry)      \
    F(ldap_get_dn)           \
    F(ldap_get_values_len)   \
    F(ldap_value_free_len)   \
    F(ldap_msgfree)          \
    F(ldap_memfree)          \
    F(ldap_err2string)       \
    F(ldap_url_parse)        \
    F(ldap_free_urldesc)

/* The library stays loaded until the process ends. This is constant after load_library(). */
static struct {
#define DECLARE(name) __typeof__(name) *(name);
    LIBLDAP_FUNCTIONS(DECLARE)
    bool is_loaded;
    char *ca_file, *ca_directory; /* those of ldap.conf, or NULL */
} lib;

struct directory {
    struct name_list servers;
    int64_t port;
    bool is_ldaps, starts_tls;
    const char *ca_file;
    const char *prefix, *suffix; /* of the name for a simple bind; NULL if the user is searched */
    const char *base, *bind_name, *bind_password, *filter;
    int scope;
    char *group_attribute; /* NULL if groups are not needed */
    _Atomic int n_checks;
};

/* One conversation with one server. */
struct check {
    const struct directory *d;
    const char *user, *password;
    struct arena *mem;
    LDAP *ldap;
    const char *step; /* for errors */
    struct login_proof proof;
};

static void load_library(void)
{
    void *library = dlopen("libldap-2.5.so.0", RTLD_NOW | RTLD_LOCAL);

    if (library == NULL)
        library = dlopen("libldap.so.2", RTLD_NOW | RTLD_LOCAL); /* OpenLDAP 2.6 */
    if (library == NULL)
        return;
    lib.is_loaded = true;
#define FIND(name)                    \
    lib.name = dlsym(library, #name); \
    lib.is_loaded &= lib.name != NULL;
    LIBLDAP_FUNCTIONS(FIND)
    if (!lib.is_loaded)
        return;
    /* The first call also initializes the library. A failure leaves NULL, which trusts no CA. */
    (void)lib.ldap_get_option(NULL, LDAP_OPT_X_TLS_CACERTFILE, &lib.ca_file);
    (void)lib.ldap_get_option(NULL, LDAP_OPT_X_TLS_CACERTDIR, &lib.ca_directory);
}

static enum status invalid(struct err *err, const char *message)
{
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s", message);
}

static void fill_in(const char **option, const char *value, struct arena *mem)
{
    if (*option == NULL && value != NULL && *value != '\0')
        *option = arena_strdup(mem, value);
}

/* Takes from ldapurl what the other options leave open. */
static enum status apply_url(const char *o[static HBA_OPTIONS], struct arena *mem,
                             struct directory *d, struct err *err)
{
    LDAPURLDesc *url;

    if (lib.ldap_url_parse(o[HBA_LDAPURL], &url) != LDAP_URL_SUCCESS)
        return invalid(err, "could not parse LDAP URL");
    fill_in(&o[HBA_LDAPSCHEME], url->lud_scheme, mem);
    fill_in(&o[HBA_LDAPSERVER], url->lud_host, mem);
    fill_in(&o[HBA_LDAPPORT], arena_printf(mem, "%d", url->lud_port), mem);
    fill_in(&o[HBA_LDAPBASEDN], url->lud_dn, mem);
    fill_in(&o[HBA_LDAPSEARCHATTRIBUTE], url->lud_attrs != NULL ? url->lud_attrs[0] : NULL, mem);
    fill_in(&o[HBA_LDAPSEARCHFILTER], url->lud_filter, mem);
    d->scope = url->lud_scope;
    lib.ldap_free_urldesc(url);
    return ST_OK;
}

static enum status set_servers(const char *const o[static HBA_OPTIONS], struct arena *mem,
                               struct directory *d, struct err *err)
{
    char *rest = o[HBA_LDAPSERVER] != NULL ? arena_strdup(mem, o[HBA_LDAPSERVER]) : NULL;
    enum status st = ST_OK;

    for (const char *name; (name = strsep(&rest, " ")) != NULL;)
        if (*name != '\0')
            name_list_add(&d->servers, name, mem);
    for (size_t i = 0; i < d->servers.n; i++) {
        const char *colon = strchr(d->servers.names[i], ':');

        if (colon != NULL && strchr(colon + 1, ':') == NULL) /* an IPv6 address has several */
            return invalid(err, "ldapserver cannot have a port; use ldapport");
    }
    if (d->servers.n == 0)
        return invalid(err, "authentication method \"ldap\" requires argument \"ldapserver\" to "
                            "be set");
    d->is_ldaps = same_text(o[HBA_LDAPSCHEME], "ldaps");
    if (!d->is_ldaps && o[HBA_LDAPSCHEME] != NULL && strcmp(o[HBA_LDAPSCHEME], "ldap") != 0)
        return invalid(err, "the LDAP scheme must be ldap or ldaps");
    d->port = d->is_ldaps ? LDAPS_PORT : LDAP_PORT;
    if (o[HBA_LDAPPORT] != NULL)
        TRY(units_number("ldapport", o[HBA_LDAPPORT], 1, UINT16_MAX, &d->port, err));
    if (o[HBA_LDAPTLS] != NULL)
        TRY(units_boolean("ldaptls", o[HBA_LDAPTLS], &d->starts_tls, err));
    if (d->is_ldaps && d->starts_tls)
        return invalid(err, "cannot use ldaptls together with the scheme ldaps");
    d->ca_file = o[HBA_LDAPCAFILE];
    if (d->ca_file != NULL && !d->is_ldaps && !d->starts_tls)
        return invalid(err, "ldapcafile requires ldaptls=1 or the scheme ldaps");
out:
    return st;
}

static enum status set_simple_bind(const char *const o[static HBA_OPTIONS], struct directory *d,
                                   struct err *err)
{
    if (o[HBA_LDAPBASEDN] != NULL || o[HBA_LDAPBINDDN] != NULL || o[HBA_LDAPBINDPASSWD] != NULL ||
        o[HBA_LDAPSEARCHATTRIBUTE] != NULL || o[HBA_LDAPSEARCHFILTER] != NULL)
        return invalid(err, "cannot use ldapbasedn, ldapbinddn, ldapbindpasswd, "
                            "ldapsearchattribute, ldapsearchfilter, or ldapurl together with "
                            "ldapprefix");
    if (o[HBA_GROUPMAP] != NULL)
        return invalid(err, "groupmap requires ldapbasedn, because the search reads the groups");
    d->prefix = o[HBA_LDAPPREFIX] != NULL ? o[HBA_LDAPPREFIX] : "";
    d->suffix = o[HBA_LDAPSUFFIX] != NULL ? o[HBA_LDAPSUFFIX] : "";
    return ST_OK;
}

static enum status set_search(const char *const o[static HBA_OPTIONS], struct arena *mem,
                              struct directory *d, struct err *err)
{
    const char *attribute = o[HBA_LDAPSEARCHATTRIBUTE], *groups = o[HBA_LDAPGROUPATTRIBUTE];

    if (o[HBA_LDAPBASEDN] == NULL)
        return invalid(err, "authentication method \"ldap\" requires argument \"ldapbasedn\", "
                            "\"ldapprefix\", or \"ldapsuffix\" to be set");
    if (attribute != NULL && o[HBA_LDAPSEARCHFILTER] != NULL)
        return invalid(err, "cannot use ldapsearchattribute together with ldapsearchfilter");
    d->base = o[HBA_LDAPBASEDN];
    d->bind_name = o[HBA_LDAPBINDDN];
    d->bind_password = o[HBA_LDAPBINDPASSWD] != NULL ? o[HBA_LDAPBINDPASSWD] : "";
    d->filter = o[HBA_LDAPSEARCHFILTER];
    if (d->filter == NULL)
        d->filter = arena_printf(mem, "(%s=$username)", attribute != NULL ? attribute : "uid");
    /* Otherwise the password of the one entry that it finds would be good for every role. */
    if (strstr(d->filter, "$username") == NULL)
        return invalid(err, "ldapsearchfilter must contain $username");
    if (o[HBA_GROUPMAP] != NULL)
        d->group_attribute = arena_strdup(mem, groups != NULL ? groups : "memberOf");
    return ST_OK;
}

enum status directory_of_rule(const struct hba_rule *rule, struct arena *mem,
                              struct directory **out, struct err *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct directory *d = arena_zalloc(mem, sizeof *d);
    const char *o[HBA_OPTIONS];
    enum status st = ST_OK;

    pthread_once(&once, load_library);
    if (!lib.is_loaded)
        return invalid(err, "libldap cannot be loaded; install the package libldap-2.5-0 and "
                            "restart the node");
    memcpy(o, rule->options, sizeof o);
    d->scope = LDAP_SCOPE_SUBTREE;
    if (o[HBA_LDAPURL] != NULL)
        TRY(apply_url(o, mem, d, err));
    TRY(set_servers(o, mem, d, err));
    if (o[HBA_LDAPPREFIX] != NULL || o[HBA_LDAPSUFFIX] != NULL)
        TRY(set_simple_bind(o, d, err));
    else
        TRY(set_search(o, mem, d, err));
    *out = d;
out:
    return st;
}

/* The functions below that return an int return a result code of LDAP. */

/* The server's certificate is always verified, whatever ldap.conf says. */
static int start_tls(struct check *c)
{
    const struct directory *d = c->d;
    const char *ca_file = d->ca_file != NULL ? d->ca_file : lib.ca_file;
    const char *ca_directory = d->ca_file != NULL ? NULL : lib.ca_directory;
    const int demand = LDAP_OPT_X_TLS_DEMAND, as_client = 0;

    c->step = "starting TLS";
    if (lib.ldap_set_option(c->ldap, LDAP_OPT_X_TLS_REQUIRE_CERT, &demand) != LDAP_OPT_SUCCESS ||
        lib.ldap_set_option(c->ldap, LDAP_OPT_X_TLS_CACERTFILE, ca_file) != LDAP_OPT_SUCCESS ||
        lib.ldap_set_option(c->ldap, LDAP_OPT_X_TLS_CACERTDIR, ca_directory) != LDAP_OPT_SUCCESS ||
        lib.ldap_set_option(c->ldap, LDAP_OPT_X_TLS_NEWCTX, &as_client) != LDAP_OPT_SUCCESS)
        return LDAP_LOCAL_ERROR;
    return d->is_ldaps ? lib.ldap_install_tls(c->ldap) : lib.ldap_start_tls_s(c->ldap, NULL, NULL);
}

static int bind_as(const struct check *c, const char *name, const char *password)
{
    /* The library only reads it. */
    struct berval secret = {strlen(password), (char *)(uintptr_t)password};

    return lib.ldap_sasl_bind_s(c->ldap, name, LDAP_SASL_SIMPLE, &secret, NULL, NULL, NULL);
}

static const char *filter_for_user(const struct check *c)
{
    static const char placeholder[] = "$username";
    const char *rest = c->d->filter;
    struct buf filter = {0};

    for (const char *at; (at = strstr(rest, placeholder)) != NULL; rest = at + strlen(placeholder))
        buf_printf(&filter, "%.*s%s", (int)(at - rest), rest, c->user);
    buf_put_str(&filter, rest);
    return buf_finish(&filter, c->mem);
}

static void read_groups(struct check *c, LDAPMessage *entry)
{
    struct berval **values = lib.ldap_get_values_len(c->ldap, entry, c->d->group_attribute);

    for (size_t i = 0; values != NULL && values[i] != NULL; i++) {
        const struct berval *v = values[i];

        if (v->bv_len > 0 && memchr(v->bv_val, 0, v->bv_len) == NULL)
            name_list_add(&c->proof.groups, arena_strndup(c->mem, v->bv_val, v->bv_len), c->mem);
    }
    lib.ldap_value_free_len(values);
}

/* Sets *out_name to the name of the user's entry if there is exactly one, and else the fault. */
static int search_user(struct check *c, const char **out_name)
{
    const struct directory *d = c->d;
    char no_attributes[] = LDAP_NO_ATTRS, *name = NULL;
    char *attributes[] = {d->group_attribute != NULL ? d->group_attribute : no_attributes, NULL};
    LDAPMessage *result = NULL;
    int rc, n_entries;

    c->step = "binding for the search";
    rc = bind_as(c, d->bind_name, d->bind_password);
    if (rc != LDAP_SUCCESS)
        return rc;
    c->step = "searching";
    rc = lib.ldap_search_ext_s(c->ldap, d->base, d->scope, filter_for_user(c), attributes, 0, NULL,
                               NULL, NULL, 2, &result);
    n_entries = rc == LDAP_SUCCESS ? lib.ldap_count_entries(c->ldap, result) : 2;
    c->proof.fault = n_entries > 1 ? "ambiguous_user" : "unknown_user";
    if (n_entries == 1)
        name = lib.ldap_get_dn(c->ldap, lib.ldap_first_entry(c->ldap, result));
    if (name != NULL && *name != '\0') {
        *out_name = arena_strdup(c->mem, name);
        if (d->group_attribute != NULL)
            read_groups(c, lib.ldap_first_entry(c->ldap, result));
    }
    lib.ldap_memfree(name);
    lib.ldap_msgfree(result);
    return rc == LDAP_SIZELIMIT_EXCEEDED ? LDAP_SUCCESS : rc;
}

/* Returns LDAP_SUCCESS if c->proof has a verdict. */
static int converse(struct check *c)
{
    const struct directory *d = c->d;
    const int version = LDAP_VERSION3;
    const char *name = NULL;
    int rc = LDAP_SUCCESS;

    /* A referral would send the password to a server that the rule does not name. */
    if (lib.ldap_set_option(c->ldap, LDAP_OPT_PROTOCOL_VERSION, &version) != LDAP_OPT_SUCCESS ||
        lib.ldap_set_option(c->ldap, LDAP_OPT_REFERRALS, LDAP_OPT_OFF) != LDAP_OPT_SUCCESS)
        return LDAP_LOCAL_ERROR;
    if (d->is_ldaps || d->starts_tls)
        rc = start_tls(c);
    if (rc == LDAP_SUCCESS && d->prefix != NULL)
        name = arena_printf(c->mem, "%s%s%s", d->prefix, c->user, d->suffix);
    else if (rc == LDAP_SUCCESS)
        rc = search_user(c, &name);
    if (name == NULL)
        return rc;
    c->step = "binding as the user";
    rc = bind_as(c, name, c->password);
    if (rc == LDAP_SUCCESS)
        c->proof.identity = c->user;
    else
        c->proof.fault = rc == LDAP_INVALID_CREDENTIALS ? "wrong_password" : "bind_refused";
    return LDAP_API_ERROR(rc) || rc == LDAP_BUSY || rc == LDAP_UNAVAILABLE ? rc : LDAP_SUCCESS;
}

/* The library's own timeouts cover neither the TLS handshake nor a reply that stops halfway. So it
 * gets a socket that is shut down when the time is up. */
static enum status ask_server(struct check *c, const char *host, struct login_wait wait,
                              struct err *err)
{
    bool is_ipv6 = strchr(host, ':') != NULL;
    const char *url = arena_printf(c->mem, "%s://%s%s%s:%d", c->d->is_ldaps ? "ldaps" : "ldap",
                                   is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", (int)c->d->port);
    struct timed_socket *s;
    int rc;
    enum status st = timed_socket_open(host, (uint16_t)c->d->port, wait, &s, err);

    if (st != ST_OK)
        return st;
    c->step = "starting";
    c->proof = (struct login_proof){0};
    rc = lib.ldap_init_fd(timed_socket_fd(s), LDAP_PROTO_TCP, url, &c->ldap);
    if (rc == LDAP_SUCCESS) {
        timed_socket_disown_fd(s);
        rc = converse(c);
        (void)lib.ldap_unbind_ext(c->ldap, NULL, NULL); /* it frees the handle in any case */
    }
    timed_socket_close(s);
    if (rc == LDAP_SUCCESS)
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE, "%s, while %s: %s", url, c->step,
                   login_wait_is_over(wait) ? "no answer in time" : lib.ldap_err2string(rc));
}

/* The name becomes part of a filter or of a distinguished name, where these have a meaning. */
static bool is_plain_name(const char *name)
{
    for (const char *p = name; *p != '\0'; p++)
        if ((unsigned char)*p < ' ' || strchr("*()\\/,+\"<>;=#", *p) != NULL)
            return false;
    return name[0] != '\0' && utf8_check(bytes_str(name), NULL) == ST_OK;
}

/* The limit keeps a directory that hangs from occupying the threads that other clients need. */
static bool take_turn(struct directory *d, struct login_wait wait)
{
    while (atomic_fetch_add(&d->n_checks, 1) >= DIRECTORY_CHECKS_MAX) {
        atomic_fetch_sub(&d->n_checks, 1);
        if (wait.evicted == NULL || !login_wait_pause(wait))
            return false;
    }
    return true;
}

enum status directory_check(struct directory *d, const char *user, const char *password,
                            struct login_wait wait, struct arena *mem, struct login_proof *out,
                            struct err *err)
{
    struct check c = {.d = d, .user = user, .password = password, .mem = mem};
    enum status st = ST_RETRY;

    /* A bind with an empty password is anonymous, and many servers let it succeed. */
    if (password[0] == '\0' || !is_plain_name(user)) {
        *out = (struct login_proof){.fault = password[0] == '\0' ? "empty_password" : "bad_name"};
        return ST_OK;
    }
    wait = login_wait_within(wait, DIRECTORY_TIMEOUT_MS);
    if (!take_turn(d, wait))
        return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE,
                       "%d logins are waiting for the directory already", DIRECTORY_CHECKS_MAX);
    for (size_t i = 0; st != ST_OK && i < d->servers.n; i++) {
        int64_t left_ms = (wait.deadline_mono_ns - mono_now()) / NS_PER_MS;

        st = ask_server(&c, d->servers.names[i],
                        login_wait_within(wait, left_ms / (int64_t)(d->servers.n - i)), err);
    }
    atomic_fetch_sub(&d->n_checks, 1);
    if (st == ST_OK)
        *out = c.proof;
    return st;
}
