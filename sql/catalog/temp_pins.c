#include "sql/catalog/temp_pins.h"

#include <stdlib.h>

#include "base/text.h"
#include "sql/catalog/names.h"
#include "sql/parse/deparse.h"
#include "sql/types/lookup3.h"

/* Users cannot create a schema with such a name. */
#define INDEX_PIN "pg_index_"
/* A query's own text never ends with a comment. */
#define FIELD_PIN_BEGIN " /*field "
#define FIELD_PIN_END   "*/"

const char *index_pin(const struct table *t, const struct index *ix, struct arena *mem)
{
    struct buf out = {0};

    buf_printf(&out, INDEX_PIN "%u_%u.", t->id, ix->id);
    deparse_ident(&out, ix->name);
    return buf_finish(&out, mem);
}

bool index_pin_is_name(const struct qual_name *name)
{
    return name->schema != NULL && strncmp(name->schema, INDEX_PIN, strlen(INDEX_PIN)) == 0;
}

const struct table *index_pin_find(const struct catalog *c, const struct qual_name *name,
                                   const struct index **out)
{
    char *end;
    const struct table *t =
        catalog_table_by_id(c, (uint32_t)strtoul(name->schema + strlen(INDEX_PIN), &end, 10));
    unsigned long id = *end == '_' ? strtoul(end + 1, NULL, 10) : 0;

    *out = t != NULL ? table_index(t, name->name) : NULL;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (t->indexes[i].id == id)
            *out = &t->indexes[i];
    }
    return *out != NULL ? t : NULL;
}

static unsigned long name_hash(const struct column *c)
{
    return (uint32_t)lookup3(bytes_str(c->name), 0);
}

const char *field_pin_add(const char *sql, const struct object *type, size_t field,
                          struct arena *mem)
{
    size_t n;
    const struct column *c = object_columns(type, &n);
    const char *pin;

    for (; c->hidden || field > 0; c++)
        field -= !c->hidden;
    pin =
        arena_printf(mem, FIELD_PIN_BEGIN "%u %u %lu" FIELD_PIN_END, type->id, c->id, name_hash(c));
    return field_pins_exist(sql) && strstr(sql, pin) != NULL ? sql
                                                             : arena_printf(mem, "%s%s", sql, pin);
}

/* Returns the pin that ends at `end`, or NULL. */
static const char *pin_before(const char *sql, const char *end)
{
    const char *at = end;

    if ((size_t)(end - sql) < strlen(FIELD_PIN_END) ||
        strncmp(end - strlen(FIELD_PIN_END), FIELD_PIN_END, strlen(FIELD_PIN_END)) != 0)
        return NULL;
    do /* another pin may begin at `end` */
        at--;
    while (at > sql && strncmp(at, FIELD_PIN_BEGIN, strlen(FIELD_PIN_BEGIN)) != 0);
    return at > sql ? at : NULL;
}

bool field_pins_exist(const char *sql)
{
    return pin_before(sql, sql + strlen(sql)) != NULL;
}

static bool pin_holds(const struct catalog *c, const char *pin)
{
    char *at;
    const struct object *type =
        catalog_object_by_id(c, (uint32_t)strtoul(pin + strlen(FIELD_PIN_BEGIN), &at, 10));
    unsigned long id = strtoul(at, &at, 10), hash = strtoul(at, NULL, 10);
    size_t n = 0;
    const struct column *columns = type != NULL ? object_columns(type, &n) : NULL;

    for (size_t i = 0; i < n; i++) {
        if (columns[i].id == id)
            return name_hash(&columns[i]) == hash;
    }
    return false;
}

enum status field_pins_check(const struct catalog *c, const struct object *view, struct err *err)
{
    const char *sql = view->view->sql, *pin;

    if (!catalog_is_temp(view->id))
        return ST_OK;
    for (pin = sql + strlen(sql); (pin = pin_before(sql, pin)) != NULL;) {
        if (pin_holds(c, pin))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                      "a field that temporary view \"%s\" selects has been renamed or dropped",
                      view->name);
        return err != NULL ? err_hint(err, "Create the view again.") : ST_REJECT;
    }
    return ST_OK;
}
