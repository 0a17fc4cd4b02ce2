/* SHOW CREATE, and the schema of a whole cluster as a script. */
#include "sql/recovery/session_dump.h"

#include "sql/catalog/definition_size.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/rights.h"
#include "sql/limits.h"
#include "sql/session/session_int.h"
#include "sql/types/charset.h"

void session_enter_catalog(struct session *s, struct catalog *c, struct session_names *out_saved)
{
    static const struct search_path empty_path;

    *out_saved = (struct session_names){s->catalog, s->env};
    s->catalog = c;
    s->env.enums = &c->enums;
    s->env.path = &empty_path;
    s->env.zone = NULL;
    s->env.style = NULL;
}

void session_leave_catalog(struct session *s, const struct session_names *saved)
{
    s->catalog = saved->catalog;
    s->env = saved->env;
}

static void append_statement(void *arg, const struct dump_statement *statement)
{
    buf_printf(arg, "%s;%c", statement->sql, '\0');
}

static void dump_database(const struct dump_options *o, uint32_t id, const char *name)
{
    dump_database_properties(o, id, name);
    dump_database_placement(o, id, name);
    dump_database_contents(o);
}

/* SHOW CREATE */

struct selection {
    const struct object *const *objects;
    size_t n;
};

static enum status select_functions(const struct session *s, const struct qual_name *name,
                                    struct selection *out, struct err *err)
{
    uint32_t schema;

    for (size_t i = 0; out->n == 0; i++) {
        schema = function_schema_at(s->catalog, s->env.path, name->schema, i);
        if (schema == 0)
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                           "function \"%s\" does not exist", name->name);
        out->objects = catalog_functions(s->catalog, schema, name->name, &out->n);
    }
    return ST_OK;
}

static enum status find_object(const struct session *s, const struct show_stmt *t,
                               const struct object **out, struct err *err)
{
    bool is_domain = strcmp(t->arg, "domain") == 0;
    bool is_type = is_domain || strcmp(t->arg, "type") == 0;
    const struct object *o =
        (is_type ? names_find_type : names_find)(s->catalog, s->env.path, &t->of);

    if (o == NULL && !is_type)
        return names_missing(&t->of, err);
    if (o == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "user-defined type \"%s\" does not exist", t->of.name);
    if (is_domain ? o->domain == NULL : strcmp(object_kind_name(o->kind), t->arg) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a %s", o->name,
                      t->arg);
        return err_hint(err, "Use SHOW CREATE %s.",
                        o->table != NULL  ? "TABLE"
                        : o->view != NULL ? "VIEW"
                        : is_type         ? "TYPE"
                                          : "SEQUENCE");
    }
    /* An identity sequence has no statement of its own. */
    *out = o->sequence != NULL && o->sequence->identity
               ? catalog_object_by_id(s->catalog, o->sequence->owner)
               : o;
    return ST_OK;
}

static enum status select_schema(const struct session *s, const char *name, struct arena *mem,
                                 struct selection *out, struct err *err)
{
    const struct catalog *c = s->catalog;
    const struct object **objects = arena_alloc(mem, (c->n_objects + 1) * sizeof *objects);
    uint32_t id = catalog_schema(c, name);
    enum status st;

    TRY(ddl_check_schema(c, &(struct qual_name){.schema = name}, err));
    TRY(names_check_usage(c, s->env.path, name, err));
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        if (o->id == id || (o->schema == id && o->kind != OBJECT_COMMENT))
            objects[out->n++] = o;
    }
    out->objects = objects;
out:
    return st;
}

static enum status select_objects(const struct session *s, const struct show_stmt *t,
                                  struct arena *mem, struct selection *out, struct err *err)
{
    const struct object **one = arena_alloc(mem, sizeof *one);
    enum status st;

    if (strcmp(t->arg, "schema") == 0)
        return select_schema(s, t->of.name, mem, out, err);
    TRY(ddl_check_schema(s->catalog, &t->of, err));
    TRY(names_check_usage(s->catalog, s->env.path, t->of.schema, err));
    if (strcmp(t->arg, "function") == 0)
        return select_functions(s, &t->of, out, err);
    TRY(find_object(s, t, one, err));
    *out = (struct selection){one, 1};
out:
    return st;
}

static enum status print_objects(struct session *s, const struct show_stmt *t,
                                 struct dump_options *o, struct err *err)
{
    struct selection selection = {0};
    struct session_names saved;
    enum status st = select_objects(s, t, o->mem, &selection, err);

    if (st != ST_OK)
        return st;
    o->catalog = s->catalog;
    session_enter_catalog(s, s->catalog, &saved);
    dump_objects(o, selection.objects, selection.n);
    session_leave_catalog(s, &saved);
    return ST_OK;
}

static enum status check_all_schemas(const struct session *s, struct err *err)
{
    const struct catalog *c = s->catalog;
    enum status st;

    TRY(names_check_usage(c, s->env.path, CATALOG_SCHEMA, err));
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->kind == OBJECT_SCHEMA && dump_is_content(c, o))
            TRY(names_check_usage(c, s->env.path, o->name, err));
    }
out:
    return st;
}

static enum status print_database(struct session *s, const char *name, struct dump_options *o,
                                  struct err *err)
{
    struct catalog *all = catalog_of_database(s->catalog, 0), *c;
    struct session_names saved;
    uint32_t id;
    enum status st = ST_OK;

    name = strcmp(name, "postgres") == 0 ? CATALOG_DATABASE_NAME : name;
    id = catalog_database(all, name);
    if (id == 0)
        TRY(err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist",
                    name));
    TRY(id == s->database ? check_all_schemas(s, err)
                          : session_check_superuser(s, "show another database", err));
    o->catalog = c = catalog_of_database(all, id);
    session_enter_catalog(s, c, &saved);
    if (id != CATALOG_THE_DATABASE)
        dump_create_database(o, name);
    dump_database(o, id, name);
    session_leave_catalog(s, &saved);
    catalog_unref(c);
out:
    catalog_unref(all);
    return st;
}

enum status session_show_create(struct session *s, const struct show_stmt *t,
                                const struct row_out *out, struct err *err)
{
    struct buf statements = {0}; /* each one terminated */
    struct arena mem;
    struct dump_options o = {.env = &s->env,
                             .mem = &mem,
                             .emit = append_statement,
                             .arg = &statements,
                             .names_index_parents = true};
    enum status st;

    arena_init(&mem, 0);
    TRY(session_catalog(s, err));
    TRY(strcmp(t->arg, "database") == 0 ? print_database(s, t->of.name, &o, err)
                                        : print_objects(s, t, &o, err));
    TRY(limit_time(&s->env, err)); /* after a cancellation, views are printed as they are stored */
    for (size_t at = 0; at < statements.len;) {
        const struct datum row = {.type = TYPE_TEXT,
                                  .s = bytes_str((const char *)statements.ptr + at)};

        if (!out->row(out->arg, &row, 1))
            break;
        at += row.s.len + 1;
    }
out:
    buf_fini(&statements);
    arena_fini(&mem);
    return st;
}

void session_show_create_columns(const struct show_stmt *t, struct arena *mem,
                                 struct column_desc **out, size_t *out_n)
{
    (void)t;
    *out = arena_alloc(mem, sizeof **out);
    **out = (struct column_desc){.name = "statement", .type = TYPE_TEXT, .typmod = -1};
    *out_n = 1;
}

/* The whole cluster */

/* The script becomes a part of a manifest, whose size is limited. No owner may exceed that. */
enum { DATABASE_SCRIPT_MAX = 16 << 20, SCRIPT_MAX = 128 << 20 };

struct script {
    struct buf *out;
    size_t end; /* of the room for the current database */
    bool is_full;
};

static void append_line(void *arg, const struct dump_statement *statement)
{
    struct script *script = arg;

    script->is_full |= script->out->len + strlen(statement->sql) > script->end;
    if (!script->is_full)
        buf_printf(script->out, "%s;\n", statement->sql);
}

static void print_script(struct session *s, struct catalog *all, uint32_t id, const char *name,
                         struct script *script)
{
    struct buf *out = script->out;
    struct catalog *c = catalog_of_database(all, id);
    struct session_names saved;
    struct arena mem;
    const struct dump_options o = {
        .catalog = c, .env = &s->env, .mem = &mem, .emit = append_line, .arg = script};
    size_t start;

    arena_init(&mem, 0);
    session_enter_catalog(s, c, &saved);
    if (id != CATALOG_THE_DATABASE) {
        dump_create_database(&o, name);
        buf_printf(out, "\\connect %s\n", dump_ident(name, &mem));
    }
    buf_printf(out, "SET check_function_bodies = off;\n");
    start = out->len;
    dump_database(&o, id, name);
    if (c->stores_bytes)
        charset_encode_tail(charset_of_bytes(), out, start);
    session_leave_catalog(s, &saved);
    arena_fini(&mem);
    catalog_unref(c);
}

static void append_database(struct session *s, struct catalog *all, uint32_t id, const char *name,
                            struct buf *out)
{
    const size_t start = out->len, end = start + DATABASE_SCRIPT_MAX;
    struct script script = {out, end < SCRIPT_MAX ? end : SCRIPT_MAX, false};

    script.is_full = start + definitions_size(all, id) > script.end;
    if (!script.is_full)
        print_script(s, all, id, name, &script);
    if (!script.is_full)
        return;
    out->len = start;
    buf_printf(out, "-- The schema of database ");
    for (const char *c = name; *c != '\0'; c++) /* a line break would end the comment */
        buf_put_u8(out, (uint8_t)*c < ' ' ? ' ' : (uint8_t)*c);
    buf_printf(out, " is too large for this script.\n");
}

enum status sql_database_dump_schema(struct sql_database *db, struct catalog *all, struct buf *out,
                                     struct err *err)
{
    struct session *s;
    enum status st =
        session_open(db, &(struct session_options){.application_name = "backup"}, &s, err);

    if (st != ST_OK)
        return st;
    append_database(s, all, CATALOG_THE_DATABASE, CATALOG_DATABASE_NAME, out);
    for (size_t i = 0; i < all->n_objects; i++) {
        const struct object *o = &all->objects[i];

        if (o->kind == OBJECT_DATABASE && o->id != CATALOG_THE_DATABASE &&
            !is_staging_name(o->name))
            append_database(s, all, o->id, o->name, out);
    }
    session_close(s);
    return ST_OK;
}
