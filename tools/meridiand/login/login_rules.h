/*
 * login_rules.h - the host rules and name maps that a node has read from its files, with the key
 * sets and directories that they name.
 *
 * A set of rules never changes. A login holds a reference, so a reload need not wait for it.
 * Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_RULES_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_RULES_H

#include "sql/sysviews/status_server.h"
#include "tools/meridiand/login/directory.h"
#include "tools/meridiand/login/jwt.h"
#include "tools/meridiand/login/login_files.h"

struct login_rule {
    struct hba_rule hba;
    const char *warning;         /* why a valid rule cannot work as it is, or NULL */
    struct jwt_policy jwt;       /* of the method jwt */
    bool owns_keys;              /* rules with the same key set share it */
    struct directory *directory; /* of the method ldap */
};

struct login_rules {
    struct login_files files;
    struct login_rule *rules;
    size_t n;
    struct ident_maps maps;
    struct arena mem; /* holds all of the above */
    _Atomic int n_refs;
};

/* Reads the files. It fails only if one cannot be read; invalid lines are kept with their errors.
 * `log` is borrowed, for later failures of key sets. */
enum status login_rules_read(const struct login_files *files, struct logger *log,
                             struct login_rules **out, struct err *err) MRD_CHECKED;
/* Returns F0000 with the file and line of the first error. Only valid rules may be used. */
enum status login_rules_validate(const struct login_rules *r, struct err *err) MRD_CHECKED;
struct login_rules *login_rules_ref(struct login_rules *r);
void login_rules_unref(struct login_rules *r); /* NULL is fine */

/* login_views.c: the rows of pg_hba_file_rules and pg_ident_file_mappings. Passwords are masked. */
void login_rules_hba_rows(const struct login_rules *r, status_row_fn row, void *row_arg);
void login_rules_ident_rows(const struct login_rules *r, status_row_fn row, void *row_arg);

#endif
