#include "sql/ddl/ddl_restate.h"

#include "base/arena_array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/temp_pins.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_row_users.h"

/* The texts of one object that change. They are known by their addresses. */
struct restatement {
    struct change *c;
    const struct object *object;
    const struct index_move *move;
    struct new_text {
        const char *old, *text;
    } * items;
    size_t n;
};

static void note_text(struct restatement *r, const char *old, const char *text)
{
    if (text == old)
        return;
    ARENA_EXTEND(r->c->mem, r->items, r->n);
    r->items[r->n++] = (struct new_text){old, text};
}

/* Copies of descriptors with the new texts */

static void *copy_of(const struct restatement *r, const void *from, size_t size)
{
    return size == 0 ? NULL : memcpy(arena_alloc(r->c->mem, size), from, size);
}

static void swap(const struct restatement *r, const char **io_sql)
{
    for (size_t i = 0; i < r->n; i++) {
        if (*io_sql == r->items[i].old)
            *io_sql = r->items[i].text;
    }
}

static const struct column *restate_columns(const struct restatement *r, const struct column *old,
                                            size_t n)
{
    struct column *columns = copy_of(r, old, n * sizeof *old);

    for (size_t i = 0; i < n; i++) {
        swap(r, &columns[i].default_sql);
        swap(r, &columns[i].generated_sql);
        swap(r, &columns[i].computed_sql);
    }
    return n > 0 ? columns : old;
}

static const struct view_def *restate_query(const struct restatement *r, const struct view_def *old)
{
    struct view_def *v = old != NULL ? copy_of(r, old, sizeof *old) : NULL;

    if (v == NULL)
        return NULL;
    swap(r, &v->sql);
    v->columns = restate_columns(r, v->columns, v->n_columns);
    return v;
}

static struct table *restate_table(const struct restatement *r, const struct table *old)
{
    struct table *t = table_copy(r->c, old, 0);
    struct constraint *all = copy_of(r, t->constraints, t->n_constraints * sizeof *all);

    for (size_t i = 0; i < t->n_constraints; i++)
        swap(r, &all[i].check_sql);
    t->constraints = t->n_constraints > 0 ? all : t->constraints;
    t->columns = restate_columns(r, t->columns, t->n_columns);
    t->query = restate_query(r, t->query);
    return t;
}

static const struct domain *restate_domain(const struct restatement *r, const struct domain *old)
{
    struct domain *d = copy_of(r, old, sizeof *old);
    struct domain_check *checks = copy_of(r, d->checks, d->n_checks * sizeof *checks);

    for (size_t i = 0; i < d->n_checks; i++)
        swap(r, &checks[i].sql);
    d->checks = checks;
    swap(r, &d->default_sql);
    return d;
}

static const struct function_def *restate_function(const struct restatement *r,
                                                   const struct function_def *old)
{
    struct function_def *f = copy_of(r, old, sizeof *old);
    struct function_arg *args = copy_of(r, f->args, f->n_args * sizeof *args);

    for (size_t i = 0; i < f->n_args; i++)
        swap(r, &args[i].default_sql);
    f->args = args;
    swap(r, &f->body.sql);
    return f;
}

/* The object is not a table. */
static struct object restate_object(const struct restatement *r)
{
    struct object o = *r->object;

    o.view = restate_query(r, o.view);
    if (o.domain != NULL)
        o.domain = restate_domain(r, o.domain);
    if (o.function != NULL)
        o.function = restate_function(r, o.function);
    if (o.trigger != NULL) {
        struct trigger *t = copy_of(r, o.trigger, sizeof *t);

        swap(r, &t->when_sql);
        o.trigger = t;
    }
    if (o.policy != NULL) {
        struct row_policy *p = copy_of(r, o.policy, sizeof *p);

        p->using = restate_query(r, p->using);
        p->check = restate_query(r, p->check);
        o.policy = p;
    }
    return o;
}

static enum status put_restated(const struct restatement *r, struct err *err)
{
    struct object o;

    if (r->object->table != NULL)
        return put_table(r->c, restate_table(r, ddl_latest(r->c, r->object->table)), err);
    o = restate_object(r);
    o.version++;
    return ddl_put_object(r->c, &o, err);
}

/* A change writes either the cluster's objects or the session's temporary ones, as `of` is. */
static enum status restate(struct restatement r, uint32_t of, refs_text_fn edit, struct err *err)
{
    struct uses *watching = ddl_begin_search(r.c);

    if (catalog_is_temp(r.object->id) == catalog_is_temp(of))
        refs_each_text(r.c->catalog, r.object, edit, &r);
    ddl_end_search(r.c, watching);
    return r.n > 0 ? put_restated(&r, err) : ST_OK;
}

/* Field lists */

static void list_fields(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct restatement *r = arg;

    note_text(r, sql, kept_list_fields(sql, uses, r->c->mem));
}

enum status ddl_list_known_fields(struct change *c, const struct object *o, struct err *err)
{
    size_t n;
    const struct object **users = ddl_users_of(c, o, &n);
    enum status st = ST_OK;

    for (size_t i = 1; st == ST_OK && i < n; i++) {
        const struct object *u = users[i];

        if (u->id != o->id && (object_query(u) != NULL || u->function != NULL || u->policy != NULL))
            st = restate((struct restatement){c, .object = u}, o->id, list_fields, err);
    }
    return st;
}

/* Names of indexes */

/* Returns the new name of the index that the literal names, or NULL if it has none. */
static const char *moved_name(const struct restatement *r, const struct ref *literal)
{
    const struct index_move *m = r->move;
    const struct index *ix = ref_index(r->c->catalog, r->object, literal);
    const struct object *o = ix != NULL ? ref_target(r->c->catalog, r->object, literal) : NULL;
    const struct table *t = o != NULL ? o->table : NULL;

    if (t == NULL || t->schema != m->schema || (m->table != 0 && t->id != m->table) ||
        (m->name != NULL && strcmp(ix->name, m->name) != 0))
        return NULL;
    return names_show_index(
        &(struct table){.schema_name = m->to_schema != NULL ? m->to_schema : t->schema_name},
        &(struct index){.name = m->to_name != NULL ? m->to_name : ix->name}, r->c->mem);
}

static const char *rename_literal(void *arg, struct bytes text)
{
    const struct restatement *r = arg;
    const char *name = arena_strndup(r->c->mem, (const char *)text.ptr, text.len);

    return moved_name(r, &(struct ref){.form = REF_INDEX_NAME, .name = name});
}

static void rename_literals(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct restatement *r = arg;

    note_text(r, sql, kept_rename_literals(sql, uses, rename_literal, r, r->c->mem));
}

/* A name with other characters may be escaped in a literal. */
static bool may_spell(const char *sql, const char *name)
{
    return sql != NULL && (name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] != '\0' ||
                           strcasestr(sql, name) != NULL);
}

/* A transaction that moves many partitions would otherwise bind the expressions of all tables
 * again for each. */
static bool may_name_index_of(const struct table *t, const struct table *indexed)
{
    for (const struct index *ix = indexed->indexes; ix < indexed->indexes + indexed->n_indexes;
         ix++) {
        for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
            if (may_spell(c->default_sql, ix->name) || may_spell(c->generated_sql, ix->name) ||
                may_spell(c->computed_sql, ix->name))
                return true;
        }
        for (size_t i = 0; i < t->n_constraints; i++) {
            if (may_spell(t->constraints[i].check_sql, ix->name))
                return true;
        }
    }
    return t->query != NULL || t->partitioning != NULL;
}

static bool names_moved_index(const struct restatement *r)
{
    struct uses *watching = ddl_begin_search(r->c);
    const struct table *t = r->object->table;
    const struct table *indexed = catalog_table_by_id(r->c->catalog, r->move->table);
    struct refs all = t == NULL || indexed == NULL || may_name_index_of(t, indexed)
                          ? refs_of(r->c->catalog, r->object)
                          : (struct refs){0};
    bool found = false;

    for (size_t i = 0; !found && i < all.n; i++)
        found = moved_name(r, &all.items[i]) != NULL;
    ddl_end_search(r->c, watching);
    return found;
}

enum status ddl_follow_index_names(struct change *c, struct index_move move, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < c->catalog->n_objects; i++) {
        const struct restatement r = {c, &c->catalog->objects[i], .move = &move};

        if (names_moved_index(&r))
            st = restate(r, move.table != 0 ? move.table : move.schema, rename_literals, err);
    }
    return st;
}

struct renaming {
    struct restatement r;
    kept_rename_fn rename;
    void *arg;
};

static void rename_by_caller(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct renaming *n = arg;

    note_text(&n->r, sql, kept_rename_literals(sql, uses, n->rename, n->arg, n->r.c->mem));
}

bool ddl_rename_literals(const struct catalog *c, const struct object *o, kept_rename_fn rename,
                         void *arg, struct arena *mem, struct object *out)
{
    struct change only_memory = {.mem = mem};
    struct renaming n = {{&only_memory, .object = o}, rename, arg};

    refs_each_text(c, o, rename_by_caller, &n);
    if (n.r.n == 0)
        return false;
    *out = restate_object(&n.r);
    if (o->table != NULL)
        out->table = restate_table(&n.r, o->table);
    return true;
}

/* Pins of temporary objects */

static const char *pin_literal(void *arg, struct bytes text)
{
    const struct restatement *r = arg;
    const struct ref literal = {.form = REF_INDEX_NAME,
                                .name = arena_strndup(r->c->mem, (const char *)text.ptr, text.len)};
    const struct index *ix = ref_index(r->c->catalog, r->object, &literal);
    const struct object *o = ix != NULL ? ref_target(r->c->catalog, r->object, &literal) : NULL;

    return o != NULL && !catalog_is_temp(o->id) ? index_pin(o->table, ix, r->c->mem) : NULL;
}

static void pin_names(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct restatement *r = arg;
    const char *text = kept_rename_literals(sql, uses, pin_literal, r, r->c->mem);
    bool needs_fields = r->object->view != NULL && !field_pins_exist(sql);

    for (const struct bind_field_use *u = uses->fields; needs_fields && u != NULL; u = u->next) {
        if (u->wanted == NULL || *u->wanted)
            text = field_pin_add(text, u->relation, u->field, r->c->mem);
    }
    note_text(r, sql, text);
}

void ddl_pin_temp_object(struct change *c, struct object *io)
{
    struct restatement r = {c, .object = io};

    refs_each_text(c->catalog, io, pin_names, &r);
    if (r.n > 0)
        *io = restate_object(&r);
}

const struct table *ddl_pin_temp_table(struct change *c, const struct table *t)
{
    const struct object o = {
        .kind = OBJECT_TABLE, .id = t->id, .schema = t->schema, .name = t->name, .table = t};
    struct restatement r = {c, .object = &o};

    refs_each_text(c->catalog, &o, pin_names, &r);
    return r.n > 0 ? restate_table(&r, t) : t;
}
