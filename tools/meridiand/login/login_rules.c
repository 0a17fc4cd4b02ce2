#include "tools/meridiand/login/login_rules.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"

/* Makes the file name of an option relative to the rules, and checks that it can be read. */
static enum status locate_file(struct login_rules *r, struct hba_rule *rule, enum hba_option option,
                               struct err *err)
{
    const char **path = &rule->options[option];

    if (*path == NULL || (option == HBA_JWKS && jwks_is_url(*path)))
        return ST_OK;
    *path = auth_file_path(r->files.hba, *path, &r->mem);
    if (access(*path, R_OK) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "cannot read %s \"%s\": %s",
                   hba_option_name(option), *path, strerror(errno));
}

static struct jwks *find_same_keys(const struct login_rules *r, const struct login_rule *rule)
{
    const char *const *o = rule->hba.options;

    for (const struct login_rule *other = r->rules; other < rule; other++)
        if (other->owns_keys && same_text(other->hba.options[HBA_JWKS], o[HBA_JWKS]) &&
            same_text(other->hba.options[HBA_JWKSCAFILE], o[HBA_JWKSCAFILE]))
            return other->jwt.keys;
    return NULL;
}

static enum status prepare_jwt(struct login_rules *r, struct login_rule *rule, struct logger *log,
                               struct err *err)
{
    static const enum hba_option required[] = {HBA_JWKS, HBA_JWTISSUER, HBA_JWTAUDIENCE};
    const char *const *o = rule->hba.options;
    enum status st;

    for (size_t i = 0; i < sizeof required / sizeof *required; i++)
        if (o[required[i]] == NULL || o[required[i]][0] == '\0')
            return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                           "authentication method \"jwt\" requires argument \"%s\" to be set",
                           hba_option_name(required[i]));
    TRY(locate_file(r, &rule->hba, HBA_JWKS, err));
    TRY(locate_file(r, &rule->hba, HBA_JWKSCAFILE, err));
    rule->jwt = (struct jwt_policy){
        .issuer = o[HBA_JWTISSUER],
        .audience = o[HBA_JWTAUDIENCE],
        .name_claim = o[HBA_JWTCLAIM] != NULL ? o[HBA_JWTCLAIM] : "sub",
        .groups_claim = o[HBA_JWTGROUPSCLAIM] != NULL ? o[HBA_JWTGROUPSCLAIM] : "groups",
        .keys = find_same_keys(r, rule)};
    if (rule->jwt.keys != NULL)
        return ST_OK;
    TRY(jwks_open(o[HBA_JWKS], o[HBA_JWKSCAFILE], log, &rule->jwt.keys, err));
    rule->owns_keys = true;
out:
    return st;
}

static enum status prepare(struct login_rules *r, struct login_rule *rule, struct logger *log,
                           struct err *err)
{
    enum status st = ST_OK;

    if (rule->hba.options[HBA_CLIENTCERT] != NULL && !r->files.has_client_ca)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "client certificates can only be checked if --tls-ca is set");
    if (rule->hba.method == HBA_JWT)
        TRY(prepare_jwt(r, rule, log, err));
    if (rule->hba.method == HBA_LDAP) {
        TRY(locate_file(r, &rule->hba, HBA_LDAPCAFILE, err));
        TRY(directory_of_rule(&rule->hba, &r->mem, &rule->directory, err));
    }
out:
    return st;
}

static bool lacks_map(const struct login_rules *r, const char *name)
{
    for (size_t i = 0; name != NULL && i < r->maps.n; i++)
        if (same_text(r->maps.lines[i].map, name))
            return false;
    return name != NULL;
}

/* An empty map is no error, or the removal of its last line would leave the old rules in force. */
static const char *warning_for(const struct login_rules *r, const struct hba_rule *rule)
{
    if (rule->type == HBA_HOSTSSL && !r->files.has_tls)
        return "hostssl record cannot match because SSL is disabled";
    if (rule->type == HBA_HOSTGSSENC)
        return "hostgssenc record cannot match because GSSAPI is not supported by this build";
    if (rule->databases.n == 0 || rule->users.n == 0)
        return "the rule cannot match because a file of names is empty";
    if (lacks_map(r, rule->options[HBA_MAP]) || lacks_map(r, rule->options[HBA_GROUPMAP]))
        return "the rule names a map that has no line in --ident-file";
    return NULL;
}

static void add_rules(struct login_rules *r, const struct auth_file *file, struct logger *log)
{
    r->n = file->n;
    r->rules = arena_zalloc(&r->mem, (r->n + 1) * sizeof *r->rules);
    for (size_t i = 0; i < r->n; i++) {
        struct login_rule *rule = &r->rules[i];
        struct err err;

        rule->hba = hba_parse(&file->lines[i], &r->mem);
        if (rule->hba.error == NULL && prepare(r, rule, log, &err) != ST_OK)
            rule->hba.error = arena_strdup(&r->mem, err.msg);
        if (rule->hba.error == NULL)
            rule->warning = warning_for(r, &rule->hba);
    }
}

enum status login_rules_read(const struct login_files *files, struct logger *log,
                             struct login_rules **out, struct err *err)
{
    struct login_rules *r = xcalloc(1, sizeof *r);
    struct auth_file file;
    enum status st = ST_OK;

    r->n_refs = 1;
    arena_init(&r->mem, 0);
    r->files = *files;
    r->files.hba = arena_strdup(&r->mem, files->hba);
    if (files->ident != NULL) {
        r->files.ident = arena_strdup(&r->mem, files->ident);
        TRY(auth_file_read(files->ident, &r->mem, &file, err));
        r->maps = ident_maps_parse(&file, &r->mem);
    }
    TRY(auth_file_read(files->hba, &r->mem, &file, err));
    add_rules(r, &file, log);
    *out = r;
out:
    if (st != ST_OK)
        login_rules_unref(r);
    return st;
}

enum status login_rules_validate(const struct login_rules *r, struct err *err)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->rules[i].hba.error != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s:%zu: %s", r->files.hba,
                           r->rules[i].hba.line, r->rules[i].hba.error);
    for (size_t i = 0; i < r->maps.n; i++)
        if (r->maps.lines[i].error != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s:%zu: %s", r->files.ident,
                           r->maps.lines[i].line, r->maps.lines[i].error);
    if (r->n > 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                  "configuration file \"%s\" contains no entries", r->files.hba);
    return err_hint(err, "To refuse all clients, write a rule with the method reject.");
}

struct login_rules *login_rules_ref(struct login_rules *r)
{
    atomic_fetch_add(&r->n_refs, 1);
    return r;
}

void login_rules_unref(struct login_rules *r)
{
    if (r == NULL || atomic_fetch_sub(&r->n_refs, 1) > 1)
        return;
    for (size_t i = 0; i < r->n; i++)
        if (r->rules[i].owns_keys)
            jwks_close(r->rules[i].jwt.keys);
    arena_fini(&r->mem);
    free(r);
}
