/* Parses one host rule. The error texts are PostgreSQL's where it has the same error. */
#include <netinet/in.h>
#include <stdlib.h>

#include "base/text.h"
#include "tools/meridiand/login/hba.h"

static const char *const type_names[HBA_TYPES] = {"local",     "host",       "hostssl",
                                                  "hostnossl", "hostgssenc", "hostnogssenc"};
static const char *const method_names[HBA_METHODS] = {
    "reject", "trust", "scram-sha-256", "md5", "password", "peer", "cert", "jwt", "ldap"};

static const struct {
    const char *name;
    const char *methods; /* that take it; NULL: all, in hostssl rules */
} options[HBA_OPTIONS] = {
    [HBA_MAP] = {"map", "peer cert jwt ldap"},
    [HBA_GROUPMAP] = {"groupmap", "jwt ldap"},
    [HBA_CLIENTCERT] = {"clientcert", NULL},
    [HBA_CLIENTNAME] = {"clientname", NULL},
    [HBA_JWKS] = {"jwks", "jwt"},
    [HBA_JWKSCAFILE] = {"jwkscafile", "jwt"},
    [HBA_JWTISSUER] = {"jwtissuer", "jwt"},
    [HBA_JWTAUDIENCE] = {"jwtaudience", "jwt"},
    [HBA_JWTCLAIM] = {"jwtclaim", "jwt"},
    [HBA_JWTGROUPSCLAIM] = {"jwtgroupsclaim", "jwt"},
    [HBA_LDAPURL] = {"ldapurl", "ldap"},
    [HBA_LDAPSERVER] = {"ldapserver", "ldap"},
    [HBA_LDAPPORT] = {"ldapport", "ldap"},
    [HBA_LDAPSCHEME] = {"ldapscheme", "ldap"},
    [HBA_LDAPTLS] = {"ldaptls", "ldap"},
    [HBA_LDAPCAFILE] = {"ldapcafile", "ldap"},
    [HBA_LDAPPREFIX] = {"ldapprefix", "ldap"},
    [HBA_LDAPSUFFIX] = {"ldapsuffix", "ldap"},
    [HBA_LDAPBASEDN] = {"ldapbasedn", "ldap"},
    [HBA_LDAPBINDDN] = {"ldapbinddn", "ldap"},
    [HBA_LDAPBINDPASSWD] = {"ldapbindpasswd", "ldap"},
    [HBA_LDAPSEARCHATTRIBUTE] = {"ldapsearchattribute", "ldap"},
    [HBA_LDAPSEARCHFILTER] = {"ldapsearchfilter", "ldap"},
    [HBA_LDAPGROUPATTRIBUTE] = {"ldapgroupattribute", "ldap"},
};

/* The steps below return an error, or NULL. */
struct parser {
    const struct auth_line *line;
    size_t next_field;
    struct arena *mem;
    struct hba_rule rule;
};

const char *hba_type_name(enum hba_type type)
{
    return type_names[type];
}

const char *hba_method_name(enum hba_method method)
{
    return method_names[method];
}

const char *hba_option_name(enum hba_option option)
{
    return options[option].name;
}

static int find_name(const char *const *names, int n, const char *name)
{
    for (int i = 0; i < n; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return -1;
}

/* A misplaced option may hold a password, so an error shows only its name. */
static const char *without_value(const struct parser *p, const char *text)
{
    return arena_strndup(p->mem, text, strcspn(text, "="));
}

static const char *take_field(struct parser *p, const char *what, struct auth_field *out)
{
    if (p->next_field == p->line->n_fields)
        return arena_printf(p->mem, "end-of-line before %s", what);
    *out = p->line->fields[p->next_field++];
    return NULL;
}

/* Takes a field that has one token. Errors call it `missing` or `several`. */
static const char *take_token(struct parser *p, const char *missing, const char *several,
                              struct auth_token *out)
{
    struct auth_field field = {0};
    const char *error = take_field(p, missing, &field);

    if (error != NULL)
        return error;
    if (field.n != 1)
        return arena_printf(p->mem, "%s specified for %s",
                            field.n == 0 ? "no value" : "multiple values", several);
    *out = field.tokens[0];
    return NULL;
}

static const char *parse_type(struct parser *p)
{
    struct auth_token token = {"", false};
    const char *error = take_token(p, "connection type", "connection type", &token);
    int type = find_name(type_names, HBA_TYPES, token.text);

    if (error != NULL)
        return error;
    if (type < 0)
        return arena_printf(p->mem, "invalid connection type \"%s\"", without_value(p, token.text));
    p->rule.type = (enum hba_type)type;
    return NULL;
}

/* PostgreSQL 16 reads /NAME as a pattern. Taken as a name, it would make a rule reject nobody. */
static const char *parse_names(struct parser *p, const char *what, struct auth_field *out)
{
    const char *error = take_field(p, what, out);

    for (size_t i = 0; error == NULL && i < out->n; i++)
        if (!out->tokens[i].quoted && out->tokens[i].text[0] == '/')
            error = "regular expressions are not supported as database or role names";
    return error;
}

/* Unlike ip_address_of(), it leaves a mapped IPv4 address as it is, so that its mask fits. */
static bool parse_ip(const char *text, struct ip_address *out)
{
    struct addrinfo *found;

    if (getaddrinfo(text, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &found) != 0)
        return false;
    *out = ip_address_of(found->ai_addr);
    if (found->ai_family == AF_INET6) {
        out->len = sizeof(struct in6_addr);
        memcpy(out->bytes, &((const struct sockaddr_in6 *)(void *)found->ai_addr)->sin6_addr,
               out->len);
    }
    freeaddrinfo(found);
    return true;
}

static const char *parse_prefix_length(struct parser *p, const char *digits)
{
    struct hba_rule *rule = &p->rule;
    char *end;
    long bits = strtol(digits, &end, 10);

    if (end == digits || *end != '\0' || bits < 0 || bits > (long)rule->network.len * 8)
        return arena_printf(p->mem, "invalid CIDR mask in address \"%s\"", rule->address);
    rule->mask.len = rule->network.len;
    for (long i = 0; i < bits; i++)
        rule->mask.bytes[i / 8] |= (uint8_t)(0x80 >> i % 8);
    return NULL;
}

static const char *parse_netmask(struct parser *p)
{
    struct auth_token token = {"", false};
    const char *error = take_token(p, "netmask specification", "netmask", &token);

    if (error != NULL)
        return error;
    if (!parse_ip(token.text, &p->rule.mask))
        return arena_printf(p->mem, "invalid IP mask \"%s\": %s", without_value(p, token.text),
                            gai_strerror(EAI_NONAME));
    return p->rule.mask.len == p->rule.network.len ? NULL : "IP address and mask do not match";
}

static const char *parse_address(struct parser *p)
{
    struct hba_rule *rule = &p->rule;
    struct auth_token token = {"", false};
    const char *error = take_token(p, "IP address specification", "host address", &token);
    size_t len = strcspn(token.text, "/");

    if (error != NULL)
        return error;
    rule->address = token.text;
    rule->hosts = auth_token_is(&token, "all")        ? HBA_ALL_HOSTS
                  : auth_token_is(&token, "samehost") ? HBA_SAME_HOST
                  : auth_token_is(&token, "samenet")  ? HBA_SAME_NET
                                                      : HBA_HOST_NAME;
    if (parse_ip(arena_strndup(p->mem, token.text, len), &rule->network)) {
        rule->hosts = HBA_NETWORK;
        return token.text[len] == '/' ? parse_prefix_length(p, token.text + len + 1)
                                      : parse_netmask(p);
    }
    if (token.text[len] == '/')
        return arena_printf(p->mem, "specifying both host name and CIDR mask is invalid: \"%s\"",
                            without_value(p, token.text));
    return NULL;
}

static const char *parse_method(struct parser *p)
{
    struct hba_rule *rule = &p->rule;
    struct auth_token token = {"", false};
    const char *error = take_token(p, "authentication method", "authentication type", &token);
    int method = find_name(method_names, HBA_METHODS, token.text);

    if (error != NULL)
        return error;
    if (rule->type == HBA_LOCAL && strcmp(token.text, "ident") == 0)
        method = HBA_PEER;
    if (method < 0)
        return arena_printf(p->mem, "invalid authentication method \"%s\"%s",
                            without_value(p, token.text),
                            text_in_list(bytes_str(token.text), "ident gss sspi pam bsd radius")
                                ? ": not supported by this build"
                                : "");
    rule->method = (enum hba_method)method;
    if (rule->method == HBA_PEER && rule->type != HBA_LOCAL)
        return "peer authentication is only supported on local sockets";
    if (rule->method == HBA_CERT && rule->type != HBA_HOSTSSL)
        return "cert authentication is only supported on hostssl connections";
    return NULL;
}

static const char *check_value(const struct parser *p, enum hba_option option, const char *value)
{
    if (option == HBA_CLIENTCERT && strcmp(value, "verify-full") != 0) {
        if (strcmp(value, "verify-ca") != 0)
            return arena_printf(p->mem, "invalid value for clientcert: \"%s\"", value);
        if (p->rule.method == HBA_CERT)
            return "clientcert can only be set to \"verify-full\" when using \"cert\" "
                   "authentication";
    }
    if (option == HBA_CLIENTNAME && strcmp(value, "CN") != 0 && strcmp(value, "DN") != 0)
        return arena_printf(p->mem, "invalid value for clientname: \"%s\"", value);
    return NULL;
}

static const char *parse_option(struct parser *p, const char *text)
{
    const char *name = without_value(p, text), *value = text + strlen(name);
    int i = 0;

    while (i < HBA_OPTIONS && strcmp(options[i].name, name) != 0)
        i++;
    /* The token may be the rest of a password that lacks its quotes. */
    if (p->rule.options[HBA_LDAPBINDPASSWD] != NULL && (*value == '\0' || i == HBA_OPTIONS))
        return "invalid authentication option after ldapbindpasswd; quote a value that contains "
               "a blank or a comma";
    /* It may also be a password without its option, as in a file for @. */
    if (p->rule.method == HBA_LDAP && i == HBA_OPTIONS &&
        (*value == '\0' || !bytes_starts(bytes_str(name), bytes_str("ldap")) ||
         name[strspn(name, "abcdefghijklmnopqrstuvwxyz")] != '\0'))
        return "invalid authentication option; a password needs the form ldapbindpasswd=VALUE";
    if (*value++ == '\0')
        return arena_printf(p->mem, "authentication option not in name=value format: %s", name);
    if (i == HBA_OPTIONS)
        return arena_printf(p->mem, "unrecognized authentication option name: \"%s\"", name);
    if (options[i].methods == NULL && p->rule.type != HBA_HOSTSSL)
        return arena_printf(p->mem, "%s can only be configured for \"hostssl\" rows", name);
    if (options[i].methods != NULL &&
        !text_in_list(bytes_str(method_names[p->rule.method]), options[i].methods))
        return arena_printf(p->mem,
                            "authentication option \"%s\" is only valid for authentication "
                            "methods %s",
                            name, options[i].methods);
    p->rule.options[i] = value;
    return check_value(p, (enum hba_option)i, value);
}

static const char *parse_options(struct parser *p)
{
    const char *error = NULL;

    for (; p->next_field < p->line->n_fields; p->next_field++) {
        const struct auth_field *field = &p->line->fields[p->next_field];

        for (size_t i = 0; error == NULL && i < field->n; i++)
            error = parse_option(p, field->tokens[i].text);
    }
    if (p->rule.method == HBA_CERT)
        p->rule.options[HBA_CLIENTCERT] = "verify-full";
    return error;
}

struct hba_rule hba_parse(const struct auth_line *line, struct arena *mem)
{
    struct parser p = {.line = line, .mem = mem, .rule.line = line->number};
    const char *error = line->error;

    if (error == NULL)
        error = parse_type(&p);
    if (error == NULL)
        error = parse_names(&p, "database specification", &p.rule.databases);
    if (error == NULL)
        error = parse_names(&p, "role specification", &p.rule.users);
    if (error == NULL && p.rule.type != HBA_LOCAL)
        error = parse_address(&p);
    if (error == NULL)
        error = parse_method(&p);
    if (error == NULL)
        error = parse_options(&p);
    p.rule.error = error;
    return p.rule;
}
