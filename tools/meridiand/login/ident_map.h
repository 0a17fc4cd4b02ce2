/*
 * ident_map.h - maps from external names to roles, in the syntax of pg_ident.conf.
 *
 * A line has a map's name, an external name and a role. An external name that begins with a slash
 * is a regular expression, and \1 in the role stands for its first group. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_IDENT_MAP_H
#define MRD_TOOLS_MERIDIAND_LOGIN_IDENT_MAP_H

#include "tools/meridiand/login/auth_file.h"

struct ident_line {
    size_t line;
    const char *error; /* why the line is invalid, or NULL; the rest is then incomplete */
    const char *map, *external, *role;
};

struct ident_maps {
    struct ident_line *lines;
    size_t n;
};

/* Zeroed memory is an empty list. */
struct name_list {
    const char **names;
    size_t n;
};
void name_list_add(struct name_list *list, const char *name, struct arena *mem);

/* The result points into `file` and `mem`. */
struct ident_maps ident_maps_parse(const struct auth_file *file, struct arena *mem);

/* Appends the roles to which `map` maps any of the names, in the order of its lines. No line may
 * have an error. */
void ident_maps_apply(const struct ident_maps *maps, const char *map, struct name_list external,
                      struct arena *mem, struct name_list *io_roles);

#endif
