#include "sql/recovery/restore/staged_bodies.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_int.h"
#include "sql/parse/lex.h"
#include "sql/recovery/restore/body_users.h"
#include "sql/recovery/restore/staging.h"

static enum sql_type item_type(const struct column *k)
{
    return type_is_array(k->type) ? type_item_of(k->type) : k->type;
}

static bool is_regclass(const struct column *k)
{
    return item_type(k) == TYPE_REGCLASS;
}

/* The row type of a view needs what the query names. */
static bool may_name_index(const struct catalog *c, const struct object *o)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; o->view == NULL && i < n; i++) {
        const struct column *k = &columns[i];
        const struct object *type = catalog_object_by_id(c, type_user_id(item_type(k)));

        if (is_regclass(k) || row_type_contains(c, k->type, is_regclass) ||
            (type != NULL && object_query(type) != NULL))
            return true;
    }
    return false;
}

/* The name of the function or of a parameter can precede a dot too. */
static bool is_local_name(const struct object *f, const char *name)
{
    bool is_local = strcmp(f->name, name) == 0;

    for (size_t i = 0; i < f->function->n_args; i++)
        is_local |= same_text(f->function->args[i].name, name);
    return is_local;
}

/* Returns NULL if the body names no restored schema. */
static const char *staged_text(const struct catalog *then, const struct restore_spec *r,
                               uint64_t job, const struct object *f, struct arena *mem)
{
    const char *body = f->function->body.sql;
    struct token before = {.str = ""}, word = before, next;
    struct buf text = {0};
    struct lexer lx;
    uint32_t copied = 0;

    lex_init(&lx, bytes_str(body), mem);
    while (lex_next(&lx, &next, NULL) == ST_OK && next.kind != 0) {
        const bool qualifies = body[next.begin] == '.' && body[before.begin] != '.';
        const uint32_t schema = qualifies ? catalog_schema(then, word.str) : 0;

        if (schema != 0 && restore_has_schema(r, schema) && !is_local_name(f, word.str)) {
            buf_printf(&text, "%.*s %s", (int)(word.begin - copied), body + copied,
                       staging_schema(job, schema, mem));
            copied = word.end;
        }
        before = word;
        word = next;
    }
    if (copied == 0)
        return NULL;
    buf_printf(&text, "%s", body + copied);
    return buf_finish(&text, mem);
}

struct staged_bodies staged_bodies_find(const struct catalog *then, const struct restore_spec *r,
                                        uint64_t job, struct arena *mem)
{
    const struct object *const end = then->objects + then->n_objects;
    struct staged_bodies all = {0};
    struct uses needed = {.lists = true};
    bool are_needed = false;

    for (const struct object *o = then->objects; o < end; o++)
        are_needed |= may_name_index(then, o) && restore_creates(r, then, o);
    for (const struct object *o = then->objects; are_needed && o < end; o++) {
        size_t n = o->table != NULL && restore_creates(r, then, o) ? o->table->n_indexes : 0;

        for (size_t i = 1; i < n; i++)
            body_needs_of_part(then, o->table, PART_INDEX, i, &needed);
    }
    for (size_t i = 0; i < needed.n; i++) {
        const struct object *f = catalog_object_by_id(then, (uint32_t)needed.rows[i]);
        const char *text = NULL;

        if (f->function != NULL && f->function->form == BODY_STRING &&
            !function_is_interpreted(f->function) && restore_creates(r, then, f))
            text = staged_text(then, r, job, f, mem);
        if (text == NULL)
            continue;
        ARENA_EXTEND(mem, all.items, all.n);
        all.items[all.n++] =
            (struct staged_body){f->id,
                                 staging_schema(job, f->schema, mem),
                                 f->name,
                                 {[BODY_AS_WRITTEN] = f->function->body.sql, [BODY_STAGED] = text}};
    }
    uses_fini(&needed);
    return all;
}

enum status staged_bodies_edit(struct staged_bodies all, const struct restore_spec *r,
                               struct catalog **io_named, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < all.n; i++) {
        struct catalog *whole = catalog_of_database(*io_named, 0);
        struct object o = *catalog_object_by_id(whole, all.items[i].id);
        struct function_def f = *o.function;

        f.body.sql = all.items[i].text[BODY_STAGED];
        o.function = &f;
        st = staging_edit(io_named, r, &o, err);
        catalog_unref(whole);
    }
    return st;
}

struct body_change {
    struct staged_bodies all;
    enum body_version to;
};

/* Overloads are told apart by their bodies, since the types of their parameters may be renamed. */
static enum status put_body(struct change *c, const struct staged_body *body, enum body_version to,
                            struct uses *io_done, struct err *err)
{
    const char *from = body->text[to == BODY_STAGED ? BODY_AS_WRITTEN : BODY_STAGED];
    size_t n;
    const struct object *const *overloads =
        catalog_functions(c->catalog, catalog_schema(c->catalog, body->schema), body->name, &n);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        struct object *o = ARENA_COPY(c->mem, overloads[i], 1, 0);
        struct function_def *f = ARENA_COPY(c->mem, o->function, 1, 0);

        if (f->form != BODY_STRING || !same_text(f->body.sql, from) || uses_has(io_done, o->id))
            continue;
        uses_add(io_done, o->id);
        f->body.sql = body->text[to];
        o->function = f;
        o->version++;
        c->changed = true;
        TRY(ddl_put_object(c, o, err));
    }
out:
    return st;
}

static enum status put_bodies(struct change *c, const void *arg, struct err *err)
{
    const struct body_change *change = arg;
    struct uses done = {.lists = true};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < change->all.n; i++)
        st = put_body(c, &change->all.items[i], change->to, &done, err);
    uses_fini(&done);
    return st;
}

enum status staged_bodies_put(const struct ddl_env *env, struct txn *t,
                              const struct restore_spec *r, struct staged_bodies all,
                              enum body_version version, struct err *err)
{
    return staging_change(env, t, r, r->database, put_bodies, &(struct body_change){all, version},
                          err);
}
