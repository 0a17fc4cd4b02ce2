/*
 * hba.h - one host rule: a line in the syntax of PostgreSQL 15's pg_hba.conf, and whether it
 * applies to a client. Thread: any; a parsed rule does not change.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_HBA_H
#define MRD_TOOLS_MERIDIAND_LOGIN_HBA_H

#include <netdb.h>
#include <sys/socket.h>

#include "tools/meridiand/login/auth_file.h"

enum hba_type {
    HBA_LOCAL,
    HBA_HOST,
    HBA_HOSTSSL,
    HBA_HOSTNOSSL,
    HBA_HOSTGSSENC,
    HBA_HOSTNOGSSENC,
    HBA_TYPES
};

enum hba_method {
    HBA_REJECT,
    HBA_TRUST,
    HBA_SCRAM,
    HBA_MD5,
    HBA_PASSWORD,
    HBA_PEER,
    HBA_CERT,
    HBA_JWT,
    HBA_LDAP,
    HBA_METHODS
};

enum hba_option {
    HBA_MAP,
    HBA_GROUPMAP,
    HBA_CLIENTCERT,
    HBA_CLIENTNAME,
    HBA_JWKS,
    HBA_JWKSCAFILE,
    HBA_JWTISSUER,
    HBA_JWTAUDIENCE,
    HBA_JWTCLAIM,
    HBA_JWTGROUPSCLAIM,
    HBA_LDAPURL,
    HBA_LDAPSERVER,
    HBA_LDAPPORT,
    HBA_LDAPSCHEME,
    HBA_LDAPTLS,
    HBA_LDAPCAFILE,
    HBA_LDAPPREFIX,
    HBA_LDAPSUFFIX,
    HBA_LDAPBASEDN,
    HBA_LDAPBINDDN,
    HBA_LDAPBINDPASSWD,
    HBA_LDAPSEARCHATTRIBUTE,
    HBA_LDAPSEARCHFILTER,
    HBA_LDAPGROUPATTRIBUTE,
    HBA_OPTIONS
};

enum hba_hosts { HBA_ALL_HOSTS, HBA_SAME_HOST, HBA_SAME_NET, HBA_HOST_NAME, HBA_NETWORK };

struct ip_address {
    size_t len; /* 4 or 16; 0 for a Unix socket */
    uint8_t bytes[16];
};

struct hba_rule {
    size_t line;
    const char *error; /* why the line is invalid, or NULL; the rest is then incomplete */
    enum hba_type type;
    struct auth_field databases, users;
    enum hba_hosts hosts;
    const char *address;             /* as written; NULL in a local rule */
    struct ip_address network, mask; /* of HBA_NETWORK */
    enum hba_method method;
    const char *options[HBA_OPTIONS]; /* NULL where not given */
};

/* The rule points into `line` and `mem`. Its error never quotes a password. */
struct hba_rule hba_parse(const struct auth_line *line, struct arena *mem);
const char *hba_type_name(enum hba_type type);
const char *hba_method_name(enum hba_method method);
const char *hba_option_name(enum hba_option option);

/* An IPv4 address that is mapped into IPv6 is returned as IPv4. */
struct ip_address ip_address_of(const struct sockaddr *address);

struct hba_client {
    struct ip_address address;
    bool uses_tls;
    const char *user;
    const char *database; /* the one that the session would use, not an alias */
    /* Returns the database that a name in a rule stands for. */
    const char *(*resolve_database)(void *arg, const char *name);
    enum status (*is_member)(void *arg, const char *role, bool *out, struct err *err);
    void *arg;
    /* The host name, which is looked up for the first rule that needs it. Zero at first. */
    bool has_looked_up;
    char host_name[NI_MAXHOST]; /* empty if the address has none that resolves back to it */
};

/* Returns ST_OK if the rule applies and ST_NOTFOUND if it does not. Any other result means that it
 * cannot be told, and the login must fail: the rule may be one that rejects. */
enum status hba_match(const struct hba_rule *rule, struct hba_client *client,
                      struct err *err) MRD_CHECKED;

#endif
