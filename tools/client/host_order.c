/* Lists the hosts of a connection string, and reorders them so that a failed one is tried last. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client_int.h"

static const char *value_of(const PQconninfoOption *options, const char *keyword)
{
    for (; options != NULL && options->keyword != NULL; options++)
        if (strcmp(options->keyword, keyword) == 0 && options->val != NULL)
            return options->val;
    return "";
}

/* Returns item i of a list with commas. A single item stands for all, as a single port does. */
static const char *item_at(const char *list, size_t i)
{
    for (; i > 0 && strchr(list, ',') != NULL; i--)
        list = strchr(list, ',') + 1;
    return list;
}

static size_t count_items(const char *list)
{
    size_t n = 1;

    for (; *list != '\0'; list++)
        n += *list == ',';
    return n;
}

/* An empty item is libpq's default, whatever that is. */
static bool item_is(const char *item, const char *value)
{
    size_t len = strcspn(item, ",");

    return len == 0 || (strlen(value) == len && memcmp(item, value, len) == 0);
}

/* Returns the list from item `first` on and then the items before that, for free(). */
static char *rotate(const char *list, size_t first)
{
    const char *tail = item_at(list, first);
    size_t size = strlen(list) + 1;
    char *out = strdup(list);

    if (out != NULL && tail > list)
        (void)snprintf(out, size, "%s,%.*s", tail, (int)(tail - list - 1), list);
    return out;
}

bool conn_names_other_nodes(const struct mrd_conn *c)
{
    PQconninfoOption *options = PQconninfo(c->pg);
    bool has_others = count_items(value_of(options, "host")) > 1;

    PQconninfoFree(options);
    return has_others;
}

void node_address_of(const struct mrd_conn *c, struct node_address *out)
{
    (void)snprintf(out->host, sizeof out->host, "%s", PQhost(c->pg));
    (void)snprintf(out->port, sizeof out->port, "%s", PQport(c->pg));
}

static void copy_item(char *to, size_t size, const char *list, size_t i)
{
    const char *item = item_at(list, i);

    (void)snprintf(to, size, "%.*s", (int)strcspn(item, ","), item);
}

struct node_address *conn_list_nodes(const struct mrd_conn *c, size_t *out_n, size_t *out_current)
{
    PQconninfoOption *options = PQconninfo(c->pg);
    const char *hosts = value_of(options, "host"), *addresses = value_of(options, "hostaddr");
    const char *ports = value_of(options, "port");
    size_t n = count_items(*addresses != '\0' ? addresses : hosts);
    struct node_address *nodes = options != NULL ? calloc(n, sizeof *nodes) : NULL;

    *out_n = n;
    *out_current = 0;
    for (size_t i = n; nodes != NULL && i-- > 0;) {
        struct node_address *node = &nodes[i];

        copy_item(node->host, sizeof node->host, hosts, i);
        copy_item(node->hostaddr, sizeof node->hostaddr, addresses, i);
        copy_item(node->port, sizeof node->port, ports, i);
        if (node->port[0] == '\0')
            (void)snprintf(node->port, sizeof node->port, "5432");
        if (item_is(node->host, PQhost(c->pg)) && item_is(node->hostaddr, PQhostaddr(c->pg)) &&
            item_is(node->port, PQport(c->pg)))
            *out_current = i;
    }
    PQconninfoFree(options);
    return nodes;
}

void host_order_put_last(const char *where, const struct node_address *node, char **io_hosts,
                         char **io_ports)
{
    PQconninfoOption *options = PQconninfoParse(where, NULL);
    const char *hosts = *io_hosts != NULL ? *io_hosts : value_of(options, "host");
    const char *ports = *io_ports != NULL ? *io_ports : value_of(options, "port");
    size_t n = *value_of(options, "hostaddr") == '\0' ? count_items(hosts) : 0, i = 0;

    while (i < n &&
           !(item_is(item_at(hosts, i), node->host) && item_is(item_at(ports, i), node->port)))
        i++;
    if (i + 1 < n) {
        char *new_hosts = rotate(hosts, i + 1), *new_ports = rotate(ports, i + 1);

        free(*io_hosts);
        free(*io_ports);
        *io_hosts = new_hosts;
        *io_ports = new_ports;
    }
    PQconninfoFree(options);
}
