/* Decides whether a host rule applies to a client. */
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <strings.h>

#include "tools/meridiand/login/hba.h"

enum { IPV4_BYTES = 4, IPV6_BYTES = 16 };

struct ip_address ip_address_of(const struct sockaddr *address)
{
    struct ip_address ip = {0};

    if (address != NULL && address->sa_family == AF_INET) {
        ip.len = IPV4_BYTES;
        memcpy(ip.bytes, &((const struct sockaddr_in *)(const void *)address)->sin_addr, ip.len);
    } else if (address != NULL && address->sa_family == AF_INET6) {
        const struct in6_addr *v6 =
            &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;

        ip.len = IN6_IS_ADDR_V4MAPPED(v6) ? IPV4_BYTES : IPV6_BYTES;
        memcpy(ip.bytes, v6->s6_addr + IPV6_BYTES - ip.len, ip.len);
    }
    return ip;
}

static enum status found_if(bool condition)
{
    return condition ? ST_OK : ST_NOTFOUND;
}

static bool is_same_address(struct ip_address a, struct ip_address b)
{
    return bytes_eq(bytes_of(a.bytes, a.len), bytes_of(b.bytes, b.len));
}

static bool is_in_network(struct ip_address ip, struct ip_address network, struct ip_address mask)
{
    bool is_in = ip.len == network.len && ip.len == mask.len;

    for (size_t i = 0; is_in && i < ip.len; i++)
        is_in = ((ip.bytes[i] ^ network.bytes[i]) & mask.bytes[i]) == 0;
    return is_in;
}

static enum status match_interfaces(const struct hba_rule *rule, struct ip_address client,
                                    struct err *err)
{
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "cannot check the login: cannot list the network interfaces: %s",
                       strerror(errno));
    for (const struct ifaddrs *i = all; i != NULL && !found; i = i->ifa_next) {
        struct ip_address own = ip_address_of(i->ifa_addr);

        found = is_same_address(client, own) ||
                (rule->hosts == HBA_SAME_NET &&
                 is_in_network(client, own, ip_address_of(i->ifa_netmask)));
    }
    freeifaddrs(all);
    return found_if(found);
}

static int reverse_lookup(struct ip_address ip, char out[static NI_MAXHOST])
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};

    memcpy(&v4.sin_addr, ip.bytes, IPV4_BYTES);
    memcpy(&v6.sin6_addr, ip.bytes, IPV6_BYTES);
    return getnameinfo(ip.len == IPV4_BYTES ? (struct sockaddr *)&v4 : (struct sockaddr *)&v6,
                       ip.len == IPV4_BYTES ? sizeof v4 : sizeof v6, out, NI_MAXHOST, NULL, 0,
                       NI_NAMEREQD);
}

/* The owner of an address chooses its reverse entry, so the name must resolve back to it. */
static enum status look_up_name(struct hba_client *client, struct err *err)
{
    struct addrinfo *found = NULL;
    bool is_confirmed = false;
    int rc = reverse_lookup(client->address, client->host_name);

    if (rc == 0)
        rc = getaddrinfo(client->host_name, NULL, NULL, &found);
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        is_confirmed |= is_same_address(client->address, ip_address_of(a->ai_addr));
    if (found != NULL)
        freeaddrinfo(found);
    if (!is_confirmed)
        client->host_name[0] = '\0';
    if (rc != 0 && rc != EAI_NONAME && rc != EAI_NODATA)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "cannot check the login: cannot look up the client's host name: %s",
                       gai_strerror(rc));
    client->has_looked_up = true;
    return ST_OK;
}

/* A pattern that begins with a dot matches the end of a name. */
static enum status match_host_name(const char *pattern, struct hba_client *client, struct err *err)
{
    enum status st = client->has_looked_up ? ST_OK : look_up_name(client, err);
    const char *name = client->host_name;

    if (st != ST_OK)
        return st;
    if (pattern[0] == '.' && strlen(name) > strlen(pattern))
        name += strlen(name) - strlen(pattern);
    return found_if(name[0] != '\0' && strcasecmp(name, pattern) == 0);
}

static enum status match_address(const struct hba_rule *rule, struct hba_client *client,
                                 struct err *err)
{
    switch (rule->hosts) {
    case HBA_ALL_HOSTS:
        return ST_OK;
    case HBA_SAME_HOST:
    case HBA_SAME_NET:
        return match_interfaces(rule, client->address, err);
    case HBA_HOST_NAME:
        return match_host_name(rule->address, client, err);
    case HBA_NETWORK:
        break;
    }
    return found_if(is_in_network(client->address, rule->network, rule->mask));
}

static bool matches_type(enum hba_type type, const struct hba_client *client)
{
    if (client->address.len == 0)
        return type == HBA_LOCAL;
    return type == HBA_HOST || type == HBA_HOSTNOGSSENC ||
           type == (client->uses_tls ? HBA_HOSTSSL : HBA_HOSTNOSSL);
}

static enum status match_member(const struct hba_client *client, const char *role, struct err *err)
{
    bool is_member = false;
    enum status st = client->is_member(client->arg, role, &is_member, err);

    return st != ST_OK ? st : found_if(is_member);
}

static enum status match_database(const struct auth_token *token, const struct hba_client *client,
                                  struct err *err)
{
    const char *name = auth_token_is(token, "sameuser") ? client->user : token->text;

    if (auth_token_is(token, "all"))
        return ST_OK;
    if (auth_token_is(token, "replication"))
        return ST_NOTFOUND; /* it stands for physical replication, which does not exist here */
    if (auth_token_is(token, "samerole") || auth_token_is(token, "samegroup"))
        return match_member(client, client->database, err);
    return found_if(strcmp(client->resolve_database(client->arg, name), client->database) == 0);
}

static enum status match_user(const struct auth_token *token, const struct hba_client *client,
                              struct err *err)
{
    if (!token->quoted && token->text[0] == '+')
        return match_member(client, token->text + 1, err);
    return found_if(auth_token_is(token, "all") || strcmp(token->text, client->user) == 0);
}

enum status hba_match(const struct hba_rule *rule, struct hba_client *client, struct err *err)
{
    enum status st = ST_NOTFOUND;

    if (!matches_type(rule->type, client))
        return ST_NOTFOUND;
    /* A host name comes last, so that only the clients that it concerns wait for its lookup. */
    if (rule->hosts != HBA_HOST_NAME)
        TRY(match_address(rule, client, err));
    st = ST_NOTFOUND;
    for (size_t i = 0; st == ST_NOTFOUND && i < rule->databases.n; i++)
        st = match_database(&rule->databases.tokens[i], client, err);
    if (st != ST_OK)
        return st;
    st = ST_NOTFOUND;
    for (size_t i = 0; st == ST_NOTFOUND && i < rule->users.n; i++)
        st = match_user(&rule->users.tokens[i], client, err);
    if (st == ST_OK && rule->hosts == HBA_HOST_NAME)
        st = match_address(rule, client, err);
out:
    return st;
}
