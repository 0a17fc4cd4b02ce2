/* The rows of pg_hba_file_rules and pg_ident_file_mappings, as text. */
#include <arpa/inet.h>

#include "base/text.h"
#include "tools/meridiand/login/login_rules.h"

enum { LINE, TYPE, DATABASES, USERS, ADDRESS, NETMASK, METHOD, OPTIONS, RULE_ERROR, RULE_COLUMNS };

/* Appends an element to the text of an array. */
static void put_element(struct buf *array, const char *text)
{
    buf_put_str(array, array->len > 0 ? ",\"" : "\"");
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            buf_put_u8(array, '\\');
        buf_put_u8(array, (uint8_t)*text);
    }
    buf_put_u8(array, '"');
}

/* An array without elements is NULL, as in PostgreSQL's view. */
static const char *finish_array(struct buf *array, struct arena *mem)
{
    return array->len > 0 ? arena_printf(mem, "{%s}", buf_finish(array, mem)) : NULL;
}

static const char *names_text(struct auth_field field, struct arena *mem)
{
    struct buf array = {0};

    for (size_t i = 0; i < field.n; i++)
        put_element(&array, field.tokens[i].text);
    return finish_array(&array, mem);
}

static const char *options_text(const struct hba_rule *rule, struct arena *mem)
{
    struct buf array = {0};

    for (int i = 0; i < HBA_OPTIONS; i++)
        if (rule->options[i] != NULL)
            put_element(&array,
                        arena_printf(mem, "%s=%s", hba_option_name((enum hba_option)i),
                                     i == HBA_LDAPBINDPASSWD ? "********" : rule->options[i]));
    return finish_array(&array, mem);
}

static const char *ip_text(const struct ip_address *ip, struct arena *mem)
{
    return inet_ntop(ip->len == sizeof(struct in_addr) ? AF_INET : AF_INET6, ip->bytes,
                     arena_alloc(mem, INET6_ADDRSTRLEN), INET6_ADDRSTRLEN);
}

void login_rules_hba_rows(const struct login_rules *r, status_row_fn row, void *row_arg)
{
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < r->n; i++) {
        const struct hba_rule *rule = &r->rules[i].hba;
        const char *values[RULE_COLUMNS] = {
            [LINE] = arena_printf(&mem, "%zu", rule->line), [RULE_ERROR] = rule->error};

        if (rule->error == NULL) {
            bool is_network = rule->hosts == HBA_NETWORK;

            values[TYPE] = hba_type_name(rule->type);
            values[DATABASES] = names_text(rule->databases, &mem);
            values[USERS] = names_text(rule->users, &mem);
            values[ADDRESS] = is_network ? ip_text(&rule->network, &mem) : rule->address;
            values[NETMASK] = is_network ? ip_text(&rule->mask, &mem) : NULL;
            values[METHOD] = hba_method_name(rule->method);
            values[OPTIONS] = options_text(rule, &mem);
            values[RULE_ERROR] = r->rules[i].warning;
        }
        row(row_arg, values, RULE_COLUMNS);
        arena_reset(&mem);
    }
    arena_fini(&mem);
}

void login_rules_ident_rows(const struct login_rules *r, status_row_fn row, void *row_arg)
{
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < r->maps.n; i++) {
        const struct ident_line *line = &r->maps.lines[i];
        bool is_valid = line->error == NULL;
        const char *const values[] = {arena_printf(&mem, "%zu", line->line),
                                      is_valid ? line->map : NULL, is_valid ? line->external : NULL,
                                      is_valid ? line->role : NULL, line->error};

        row(row_arg, values, sizeof values / sizeof *values);
    }
    arena_fini(&mem);
}
