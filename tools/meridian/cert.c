#include "tools/meridian/cert.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { PATH_SIZE = 4096, NAMES_SIZE = 4096, DAYS = 825, CA_DAYS = 3650, DAY_S = 24 * 3600 };

static const char usage[] =
    "usage: meridian cert [flags] HOST...\n"
    "       meridian cert [flags] --client USER\n"
    "       meridian cert [flags] --revoke FILE\n"
    "\n"
    "Creates DIR/server.crt and DIR/server.key for a node with the given host names and\n"
    "addresses, or DIR/USER.crt and DIR/USER.key for a SQL client. The first run also creates the\n"
    "certificate authority (CA) that signs them: DIR/ca.crt and DIR/ca.key.\n"
    "\n"
    "Flags:\n"
    "  --dir DIR                  Directory of the CA and the new files (default certs).\n"
    "  --days N                   Validity of the new certificate, in days (default 825).\n"
    "  --client USER              Create a client certificate, as meridiand --tls-ca requires.\n"
    "  --force                    Replace an existing certificate and its key. The CA is never\n"
    "                             replaced.\n"
    "  --revoke FILE              Add the certificate in FILE to the revocation list DIR/ca.crl,\n"
    "                             for meridiand --tls-crl and --rpc-crl.\n"
    "\n"
    "Give ca.crt to clients (sslmode=verify-full sslrootcert=ca.crt) and keep ca.key secret.\n"
    "Between nodes, use server.crt, server.key and ca.crt as --rpc-cert, --rpc-key and --rpc-ca.\n";

struct cert_flags {
    const char *dir, *client, *revoke;
    int days;
    bool force;             /* an existing key and certificate may be replaced */
    char names[NAMES_SIZE]; /* "DNS:db1,IP:10.0.0.1" */
};

/* A certificate and its key. */
struct pair {
    X509 *cert;
    EVP_PKEY *key;
};

static void pair_free(struct pair *p)
{
    X509_free(p->cert);
    EVP_PKEY_free(p->key);
}

static bool complain(const char *what, const char *path)
{
    unsigned long e = ERR_peek_last_error();

    (void)fprintf(stderr, "meridian: %s %s: %s\n", what, path,
                  e != 0 ? ERR_reason_error_string(e) : strerror(errno));
    ERR_clear_error();
    return false;
}

/* Files */

static const char *path_of(char room[PATH_SIZE], const char *dir, const char *name, const char *end)
{
    (void)snprintf(room, PATH_SIZE, "%s/%s%s", dir, name,
                   end); /* too long a path cannot be opened */
    return room;
}

/* A new file takes the old one's place whole; nobody else ever reads a key. It gets the one
 * object that is not NULL. */
static bool write_pem(const char *path, EVP_PKEY *key, X509 *cert, X509_CRL *list)
{
    char next[PATH_SIZE + 8];
    FILE *f = NULL;
    int fd;
    bool good;

    (void)snprintf(next, sizeof next, "%s.new", path);
    (void)unlink(next); /* what a run left behind that was cut off */
    fd = open(next, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, key != NULL ? 0600 : 0644);
    f = fd < 0 ? NULL : fdopen(fd, "w");
    if (f == NULL)
        return complain("cannot write", next);
    good = (key != NULL    ? PEM_write_PrivateKey(f, key, NULL, NULL, 0, NULL, NULL)
            : cert != NULL ? PEM_write_X509(f, cert)
                           : PEM_write_X509_CRL(f, list)) == 1;
    good &= fclose(f) == 0;
    return (good && rename(next, path) == 0) || complain("cannot write", path);
}

static bool save(const struct cert_flags *f, const char *name, const struct pair *p)
{
    char crt[PATH_SIZE], key[PATH_SIZE];

    if (!write_pem(path_of(key, f->dir, name, ".key"), p->key, NULL, NULL) ||
        !write_pem(path_of(crt, f->dir, name, ".crt"), NULL, p->cert, NULL))
        return false;
    (void)printf("%s\n%s\n", crt, key);
    return true;
}

static bool load_ca(const struct cert_flags *f, struct pair *out)
{
    char crt[PATH_SIZE], key[PATH_SIZE];
    FILE *c = fopen(path_of(crt, f->dir, "ca", ".crt"), "re");
    FILE *k = fopen(path_of(key, f->dir, "ca", ".key"), "re");

    if (c != NULL)
        out->cert = PEM_read_X509(c, NULL, NULL, NULL);
    if (k != NULL)
        out->key = PEM_read_PrivateKey(k, NULL, NULL, NULL);
    if (c != NULL)
        (void)fclose(c);
    if (k != NULL)
        (void)fclose(k);
    return (out->cert != NULL && out->key != NULL) ||
           complain("cannot read", out->cert == NULL ? crt : key);
}

/* Certificates */

static bool extend(X509 *cert, X509 *issuer, int what, const char *value)
{
    X509V3_CTX ctx;
    X509_EXTENSION *x;
    bool good;

    X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
    x = X509V3_EXT_conf_nid(NULL, &ctx, what, value);
    good = x != NULL && X509_add_ext(cert, x, -1) == 1;
    X509_EXTENSION_free(x);
    return good;
}

static bool set_serial(X509 *cert)
{
    unsigned char random[16];
    BIGNUM *n;
    bool good;

    if (RAND_bytes(random, sizeof random) != 1)
        return false;
    random[0] = (random[0] & 0x7f) | 0x40; /* positive, and of full length */
    n = BN_bin2bn(random, sizeof random, NULL);
    good = n != NULL && BN_to_ASN1_INTEGER(n, X509_get_serialNumber(cert)) != NULL;
    BN_free(n);
    return good;
}

/* A new key, with a certificate that says whose it is and is not signed yet. It is good from yesterday on: clocks differ. */
static bool begin(struct pair *p, const char *name, int days)
{
    X509_NAME *subject;

    p->key = EVP_EC_gen("P-256");
    p->cert = X509_new();
    if (p->key == NULL || p->cert == NULL || X509_set_version(p->cert, X509_VERSION_3) != 1 ||
        !set_serial(p->cert) || X509_set_pubkey(p->cert, p->key) != 1 ||
        X509_gmtime_adj(X509_getm_notBefore(p->cert), -DAY_S) == NULL ||
        X509_gmtime_adj(X509_getm_notAfter(p->cert), (long)days * DAY_S) == NULL)
        return false;
    subject = X509_get_subject_name(p->cert);
    return X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)name, -1,
                                      -1, 0) == 1;
}

static bool sign(struct pair *p, const struct pair *ca)
{
    return X509_set_issuer_name(p->cert, X509_get_subject_name(ca->cert)) == 1 &&
           extend(p->cert, ca->cert, NID_subject_key_identifier, "hash") &&
           extend(p->cert, ca->cert, NID_authority_key_identifier, "keyid") &&
           X509_sign(p->cert, ca->key, EVP_sha256()) > 0;
}

static bool make_ca(struct pair *p)
{
    return begin(p, "Meridian CA", CA_DAYS) &&
           extend(p->cert, p->cert, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           extend(p->cert, p->cert, NID_key_usage, "critical,keyCertSign,cRLSign") && sign(p, p);
}

static bool make_leaf(struct pair *p, const struct pair *ca, const struct cert_flags *f,
                      const char *name)
{
    return begin(p, name, f->days) &&
           extend(p->cert, ca->cert, NID_basic_constraints, "critical,CA:FALSE") &&
           extend(p->cert, ca->cert, NID_key_usage, "critical,digitalSignature") &&
           extend(p->cert, ca->cert, NID_ext_key_usage,
                  f->client != NULL ? "clientAuth" : "serverAuth") &&
           (f->client != NULL || extend(p->cert, ca->cert, NID_subject_alt_name, f->names)) &&
           sign(p, ca);
}

/* The command */

/* A key may be the only copy, and in use. */
static bool is_free(const struct cert_flags *f, const char *name, const char *hint)
{
    static const char *const endings[] = {".key", ".crt"};
    char path[PATH_SIZE];

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++)
        if (access(path_of(path, f->dir, name, endings[i]), F_OK) == 0) {
            (void)fprintf(stderr, "meridian: %s already exists\nhint: %s\n", path, hint);
            return false;
        }
    return true;
}

/* Refuses a CA whose certificates would never verify, and warns if they will stop doing so early. */
static bool is_usable_ca(const struct cert_flags *f, const struct pair *ca)
{
    time_t leaf_end = time(NULL) + (time_t)f->days * DAY_S;
    const ASN1_TIME *ca_end = X509_get0_notAfter(ca->cert);

    if (X509_check_private_key(ca->cert, ca->key) != 1) {
        (void)fprintf(stderr, "meridian: %s/ca.key does not belong to %s/ca.crt\n", f->dir, f->dir);
        return false;
    }
    if (X509_cmp_current_time(ca_end) < 0) {
        (void)fprintf(stderr,
                      "meridian: %s/ca.crt has expired\nhint: Choose another --dir for a new CA.\n",
                      f->dir);
        return false;
    }
    if (X509_cmp_time(ca_end, &leaf_end) < 0)
        (void)fprintf(stderr,
                      "meridian: warning: %s/ca.crt expires in less than %d days, and the new "
                      "certificate with it\n",
                      f->dir, f->days);
    return true;
}

static bool take_ca(const struct cert_flags *f, struct pair *ca)
{
    char path[PATH_SIZE];

    if (mkdir(f->dir, 0755) != 0 && errno != EEXIST)
        return complain("cannot make", f->dir);
    if (access(path_of(path, f->dir, "ca", ".crt"), F_OK) == 0)
        return load_ca(f, ca);
    return is_free(f, "ca", "Put its ca.crt back, or choose another --dir for a new CA.") &&
           (make_ca(ca) || complain("cannot create", "a certificate authority")) &&
           save(f, "ca", ca);
}

static bool run(const struct cert_flags *f, const char *name)
{
    const char *file = f->client != NULL ? name : "server";
    struct pair ca = {0}, leaf = {0};
    bool good =
        (f->force ||
         is_free(f, file, "Move the key and certificate away, or replace them with --force.")) &&
        take_ca(f, &ca) && is_usable_ca(f, &ca) &&
        (make_leaf(&leaf, &ca, f, name) || complain("cannot create a certificate for", name)) &&
        save(f, file, &leaf);

    pair_free(&leaf);
    pair_free(&ca);
    return good;
}

/* Revocation */

static X509_CRL *new_list(const struct pair *ca)
{
    X509_CRL *list = X509_CRL_new();

    if (list != NULL && X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1 &&
        X509_CRL_set_issuer_name(list, X509_get_subject_name(ca->cert)) == 1)
        return list;
    X509_CRL_free(list);
    return NULL;
}

/* A list that cannot be read is not replaced, because that would reinstate its certificates. */
static bool take_list(const char *path, const struct pair *ca, X509_CRL **out)
{
    FILE *f = fopen(path, "re");

    if (f == NULL)
        return (errno == ENOENT && (*out = new_list(ca)) != NULL) || complain("cannot read", path);
    *out = PEM_read_X509_CRL(f, NULL, NULL, NULL);
    (void)fclose(f);
    return (*out != NULL && X509_CRL_verify(*out, ca->key) == 1) || complain("cannot use", path);
}

/* The list is valid as long as its CA, since nothing would renew it. */
static bool add_to_list(X509_CRL *list, X509 *cert, const struct pair *ca)
{
    ASN1_TIME *now = X509_gmtime_adj(NULL, 0);
    X509_REVOKED *entry = X509_REVOKED_new();
    bool good = now != NULL && entry != NULL;

    if (good && X509_CRL_get0_by_cert(list, NULL, cert) != 1) {
        good = X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(cert)) == 1 &&
               X509_REVOKED_set_revocationDate(entry, now) == 1 &&
               X509_CRL_add0_revoked(list, entry) == 1;
        entry = good ? NULL : entry; /* the list has taken it */
    }
    good = good && X509_CRL_set1_lastUpdate(list, now) == 1 &&
           X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(ca->cert)) == 1 &&
           X509_CRL_sort(list) == 1 && X509_CRL_sign(list, ca->key, EVP_sha256()) > 0;
    X509_REVOKED_free(entry);
    ASN1_TIME_free(now);
    return good;
}

static bool load_issued(const char *path, const struct pair *ca, X509 **out)
{
    FILE *f = fopen(path, "re");

    if (f != NULL) {
        *out = PEM_read_X509(f, NULL, NULL, NULL);
        (void)fclose(f);
    }
    if (*out == NULL)
        return complain("cannot read", path);
    if (X509_verify(*out, ca->key) == 1 && X509_cmp(*out, ca->cert) != 0)
        return true;
    (void)fprintf(stderr, "meridian: %s is not a certificate that this CA has issued\n", path);
    return false;
}

static bool revoke_certificate(const struct cert_flags *f)
{
    char path[PATH_SIZE];
    struct pair ca = {0};
    X509_CRL *list = NULL;
    X509 *cert = NULL;
    bool good = load_ca(f, &ca) && load_issued(f->revoke, &ca, &cert) &&
                take_list(path_of(path, f->dir, "ca", ".crl"), &ca, &list) &&
                (add_to_list(list, cert, &ca) || complain("cannot revoke", f->revoke)) &&
                write_pem(path, NULL, NULL, list);

    if (good)
        (void)printf("%s\n", path);
    X509_CRL_free(list);
    X509_free(cert);
    pair_free(&ca);
    return good;
}

static bool add_name(struct cert_flags *f, const char *host)
{
    size_t at = strlen(f->names);
    unsigned char address[sizeof(struct in6_addr)];
    bool ip = inet_pton(AF_INET, host, address) == 1 || inet_pton(AF_INET6, host, address) == 1;
    int n = snprintf(f->names + at, sizeof f->names - at, "%s%s:%s", at > 0 ? "," : "",
                     ip ? "IP" : "DNS", host);

    /* A comma would begin another entry of OpenSSL's own language. */
    if (*host == '\0' || strpbrk(host, ip ? ",/ " : ",/ :") != NULL) {
        (void)fprintf(stderr, "meridian: \"%s\" is not a host name or an address without a port\n",
                      host);
        return false;
    }
    return (size_t)n < sizeof f->names - at;
}

static bool parse(struct cert_flags *f, int argc, char **argv)
{
    static const struct option longopts[] = {
        {"dir", required_argument, NULL, 'd'},    {"days", required_argument, NULL, 'n'},
        {"client", required_argument, NULL, 'c'}, {"force", no_argument, NULL, 'f'},
        {"revoke", required_argument, NULL, 'r'}, {NULL, 0, NULL, 0}};
    int ch;

    while ((ch = getopt_long(argc, argv, "", longopts, NULL)) != -1) {
        if (ch == 'd')
            f->dir = optarg;
        else if (ch == 'n')
            f->days = (int)strtol(optarg, NULL, 10);
        else if (ch == 'c')
            f->client = optarg;
        else if (ch == 'f')
            f->force = true;
        else if (ch == 'r' && f->revoke == NULL)
            f->revoke = optarg;
        else
            return false;
    }
    for (int i = optind; i < argc; i++)
        if (!add_name(f, argv[i]))
            return false;
    if (f->revoke != NULL)
        return f->client == NULL && f->names[0] == '\0';
    return f->days > 0 &&
           (f->client != NULL
                ? *f->client != '\0' && strchr(f->client, '/') == NULL && f->names[0] == '\0'
                : f->names[0] != '\0');
}

int cmd_cert(int argc, char **argv)
{
    struct cert_flags f = {.dir = "certs", .days = DAYS};

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        (void)fputs(usage, stdout);
        return EXIT_SUCCESS;
    }
    if (!parse(&f, argc, argv)) {
        (void)fputs(usage, stderr);
        return EXIT_FAILURE;
    }
    if (f.revoke != NULL)
        return revoke_certificate(&f) ? EXIT_SUCCESS : EXIT_FAILURE;
    if (f.client != NULL && strcmp(f.client, "ca") == 0) {
        (void)fputs("meridian: a client named \"ca\" would overwrite the CA's files\n", stderr);
        return EXIT_FAILURE;
    }
    return run(&f, f.client != NULL ? f.client : argv[optind]) ? EXIT_SUCCESS : EXIT_FAILURE;
}
