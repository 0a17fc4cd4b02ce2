/* CREATE SCHEMA with objects in it. */
#include <string.h>

#include "sql/parse/parse_int.h"

static struct qual_name *name_in(struct stmt *element)
{
    return element->kind == STMT_CREATE_TABLE   ? &element->create_table->table
           : element->kind == STMT_CREATE_INDEX ? &element->create_index->table
           : element->kind == STMT_CREATE_VIEW  ? &element->view->name
                                                : &element->sequence->name;
}

void schema_add(struct parser *p, struct schema_stmt *s, struct stmt *element)
{
    struct qual_name *name = name_in(element);

    if (s->if_not_exists || s->owner != NULL)
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, name->pos,
                    "CREATE SCHEMA %s cannot include schema elements",
                    s->if_not_exists ? "IF NOT EXISTS" : "AUTHORIZATION");
    else if (name->schema != NULL && strcmp(name->schema, s->name.name) != 0)
        parser_fail(p, SQLSTATE_INVALID_SCHEMA_DEFINITION, name->pos,
                    "CREATE specifies a schema (%s) different from the one being created (%s)",
                    name->schema, s->name.name);
    name->schema = s->name.name;
    s->elements = vec_grow(p, s->elements, s->n_elements, sizeof *s->elements);
    s->elements[s->n_elements++] = element;
}

bool schema_is_named_by_role(const struct schema_stmt *s)
{
    return s->owner != NULL && s->owner->word != ROLE_NAMED && s->owner->pos == s->name.pos;
}
