#include "tools/meridiand/login/ident_map.h"

#include "base/arena_array.h"
#include "sql/func/regex_match.h"
#include "sql/types/utf8.h"

enum { IDENT_FIELDS = 3 };

static const struct func_env no_session;

void name_list_add(struct name_list *list, const char *name, struct arena *mem)
{
    ARENA_EXTEND(mem, list->names, list->n);
    list->names[list->n++] = name;
}

static enum status open_pattern(const struct ident_line *line, struct arena *mem, struct regex *out,
                                struct err *err)
{
    return regex_open(out, &no_session, bytes_str(line->external + 1), REGEX_ASCII, mem, err);
}

static const char *check_pattern(const struct ident_line *line, struct arena *mem)
{
    const char *error = NULL;
    struct regex re;
    struct err err;

    if (open_pattern(line, mem, &re, &err) != ST_OK)
        error = arena_strdup(mem, err.msg);
    else if (strstr(line->role, "\\1") != NULL && re.traits.n_groups == 0)
        error = "the role refers to \\1, but the regular expression has no group";
    regex_close(&re);
    return error;
}

static const char *parse_line(const struct auth_line *line, struct arena *mem,
                              struct ident_line *out)
{
    const char **const fields[IDENT_FIELDS] = {&out->map, &out->external, &out->role};

    if (line->error != NULL)
        return line->error;
    for (size_t i = 0; i < IDENT_FIELDS; i++) {
        if (i == line->n_fields || line->fields[i].n == 0)
            return "missing entry at end of line";
        if (line->fields[i].n > 1)
            return "multiple values in ident field";
        *fields[i] = line->fields[i].tokens[0].text;
    }
    /* PostgreSQL ignores it, and so would map "Ann Lee analyst" from Ann to the role Lee. */
    if (line->n_fields > IDENT_FIELDS)
        return "extra entry at end of line; quote a name that contains a blank";
    return out->external[0] == '/' ? check_pattern(out, mem) : NULL;
}

struct ident_maps ident_maps_parse(const struct auth_file *file, struct arena *mem)
{
    struct ident_maps maps = {0};

    for (size_t i = 0; i < file->n; i++) {
        struct ident_line line = {.line = file->lines[i].number};

        line.error = parse_line(&file->lines[i], mem, &line);
        ARENA_EXTEND(mem, maps.lines, maps.n);
        maps.lines[maps.n++] = line;
    }
    return maps;
}

/* Returns NULL if the pattern does not match, or if matching fails. */
static const char *role_by_pattern(struct regex *re, const char *role, const char *name,
                                   struct arena *mem)
{
    const char *reference = strstr(role, "\\1");
    size_t at[2 * REGEX_GROUPS_MAX];

    if (utf8_check(bytes_str(name), NULL) != ST_OK ||
        regex_find(re, bytes_str(name), 0, at) != ST_OK)
        return NULL;
    if (reference == NULL)
        return role;
    if (regex_find_groups(re, bytes_str(name), at) != ST_OK || at[2] == REGEX_UNSET)
        return NULL;
    return arena_printf(mem, "%.*s%.*s%s", (int)(reference - role), role, (int)(at[3] - at[2]),
                        name + at[2], reference + 2);
}

static void apply_line(const struct ident_line *line, struct name_list external, struct arena *mem,
                       struct name_list *io_roles)
{
    bool is_pattern = line->external[0] == '/';
    struct regex re = {0};
    struct err err;

    if (is_pattern && open_pattern(line, mem, &re, &err) != ST_OK)
        external.n = 0;
    for (size_t i = 0; i < external.n; i++) {
        const char *name = external.names[i];
        const char *role = is_pattern ? role_by_pattern(&re, line->role, name, mem)
                           : strcmp(line->external, name) == 0 ? line->role
                                                               : NULL;

        if (role != NULL)
            name_list_add(io_roles, arena_strdup(mem, role), mem);
    }
    regex_close(&re);
}

void ident_maps_apply(const struct ident_maps *maps, const char *map, struct name_list external,
                      struct arena *mem, struct name_list *io_roles)
{
    for (size_t i = 0; i < maps->n; i++)
        if (strcmp(maps->lines[i].map, map) == 0)
            apply_line(&maps->lines[i], external, mem, io_roles);
}
