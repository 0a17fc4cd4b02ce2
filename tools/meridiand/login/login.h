/*
 * login.h - decides who may log in, for the SQL port and the HTTP port alike, and logs it.
 *
 * A port describes its client in a struct login_attempt and supplies the exchanges that depend on
 * its protocol. With host rules, login_by_rules() does the rest. Without them the port follows
 * --auth, and uses the single steps below. Every refusal is logged here.
 *
 * Thread: any. A check runs on its client's thread and holds no lock while it waits.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_H

#include <sys/socket.h>

#include "base/arena.h"
#include "base/log.h"
#include "base/tls.h"
#include "sql/session/session.h"
#include "tools/meridiand/login/login_files.h"
#include "tools/meridiand/login/login_wait.h"

enum {
    LOGIN_SECRET_BYTES_MAX = 16 * 1024, /* of a token or a password in clear text */
    /* A trusted client waits no longer for the catalog: it may have come because there is none. */
    LOGIN_TRUSTED_WAIT_MS = 200
};

struct database_aliases;
struct logins;

struct login_options {
    struct login_files files;               /* copied */
    int64_t delay_ns;                       /* after a failure; 0: none */
    bool audits;                            /* all logins are logged, whatever the log level */
    const struct database_aliases *aliases; /* borrowed; may be NULL */
    struct logger *log;                     /* borrowed; may be NULL */
    /* The calls of sql/session/login.h. Only host rules need them. */
    struct sql_database *db;
    bool (*is_member)(struct sql_database *db, const char *user, const char *role);
    bool (*has_database)(struct sql_database *db, const char *name);
};

/* F0000, with the file and the line, if the rules are invalid. */
enum status logins_open(const struct login_options *opts, struct logins **out,
                        struct err *err) MRD_CHECKED;
void logins_close(struct logins *l); /* NULL is fine */
bool logins_have_rules(const struct logins *l);
/* Replaces the rules of a node that has some. After an error the old ones stay in force. */
enum status logins_reload(struct logins *l, const struct login_files *files,
                          struct err *err) MRD_CHECKED;

/* Reports the files as they are now, so that they can be checked before a reload. */
enum login_view { LOGIN_VIEW_RULES, LOGIN_VIEW_MAPS };
enum status logins_view(struct logins *l, enum login_view view, status_row_fn row, void *row_arg,
                        struct err *err) MRD_CHECKED;

/* The exchanges of one protocol. ST_NOTFOUND: the client has left, or has sent no secret. */
struct login_port {
    const char *name;  /* "pg" or "http" */
    const char *event; /* under which refusals are logged */
    enum status (*find_role)(void *arg, const char *name, int64_t deadline_mono_ns,
                             struct sql_login *out, struct err *err);
    /* Checks the password without having it sent. NULL: the protocol has no such exchange. */
    enum status (*exchange_scram)(void *arg, const struct scram_verifier *verifier,
                                  bool *out_matches, struct err *err);
    /* Returns the password or token in clear text; it is valid until the attempt ends. */
    enum status (*get_secret)(void *arg, const char **out, struct err *err);
    bool (*password_matches)(void *arg, const struct scram_verifier *verifier,
                             const char *password);
};

struct login_attempt {
    const struct login_port *port;
    void *port_arg;
    const char *client; /* the address, for the log */
    struct sockaddr_storage address;
    int fd; /* of a Unix socket, for the method peer */
    bool uses_tls;
    const struct tls_identity *certificate; /* verified; NULL if the client has none */
    bool may_be_web_page;                   /* so it must not be trusted for its address */
    bool is_anonymous;                      /* it sent no credentials, so no refusal is logged */
    const char *user, *database;            /* as the client names them */
    struct login_wait wait;
    struct arena *mem; /* for the results */

    /* The results. A step that decides one sets it. */
    const char *role;           /* of the session; a map can make it differ from `user` */
    struct sql_login login;     /* of `role`; zeroed for a trusted client without one */
    const char *ruled_database; /* that the rule was chosen for; NULL without rules */
    const char *method;
    const char *identity; /* the name that a certificate, a token or the system gave, or NULL */
    size_t line;          /* of the rule, or 0 */
};

/* These return ST_OK if the client may proceed. Otherwise err is its answer: 28000 or 28P01, 53300
 * after too many failures, or 57P03 if the login cannot be checked now. */
enum status login_by_rules(struct logins *l, struct login_attempt *a, struct err *err) MRD_CHECKED;
/* Refuses a client from another machine that does not use TLS. */
enum status login_require_tls(struct logins *l, struct login_attempt *a,
                              struct err *err) MRD_CHECKED;
/* Checks the password of a->login. */
enum status login_check_password(struct logins *l, struct login_attempt *a,
                                 struct err *err) MRD_CHECKED;
/* Refuses a role that exists and lacks LOGIN. */
enum status login_check_role(struct logins *l, struct login_attempt *a,
                             struct err *err) MRD_CHECKED;

/* Returns the name, not yet verified, in a token of an issuer that a rule names. Else NULL. Rules
 * may read different claims, so the first one that applies to its name and this client wins. */
const char *login_name_in_token(struct logins *l, const struct login_attempt *a, const char *token);

/* `reason` is one word. `detail` may be NULL. */
void login_log_refused(const struct logins *l, const struct login_attempt *a, const char *reason,
                       const char *detail);
bool logins_are_audited(const struct logins *l);
void login_log_accepted(const struct logins *l, const struct login_attempt *a);

#endif
