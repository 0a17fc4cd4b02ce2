/* CREATE SEQUENCE, ALTER SEQUENCE, and the sequences of SERIAL and IDENTITY columns. */
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/catalog/sequence_blocks.h"
#include "sql/catalog/sequence_own.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/numeric.h"
#include "sql/types/type_name.h"

/* Options */

static const struct sequence_option *option(const struct sequence_options *o,
                                            enum sequence_option_kind kind)
{
    for (size_t i = 0; i < o->n; i++) {
        if (o->items[i].kind == kind)
            return &o->items[i];
    }
    return NULL;
}

static enum status number(const struct sequence_option *o, int64_t *out, struct err *err)
{
    const struct datum *v = &o->value->konst.value;
    struct arena mem;
    struct bytes text;
    enum status st;

    if (v->type != TYPE_NUMERIC) {
        *out = v->i;
        return ST_OK;
    }
    arena_init(&mem, 0);
    text = datum_text(v, &mem);
    if (memchr(text.ptr, '.', text.len) != NULL)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                     "invalid input syntax for type bigint: \"%.*s\"", (int)text.len,
                     (const char *)text.ptr);
    else
        st = err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                     "value \"%.*s\" is out of range for type bigint", (int)text.len,
                     (const char *)text.ptr);
    arena_fini(&mem);
    return st;
}

static void type_bounds(enum sql_type type, int64_t *out_min, int64_t *out_max)
{
    int bits = type == TYPE_INT2 ? 16 : type == TYPE_INT4 ? 32 : 64;

    *out_max = (int64_t)(UINT64_MAX >> (65 - bits));
    *out_min = -*out_max - 1;
}

/* AS: a bound that was the old type's becomes the new one's. */
static enum status set_type(const struct sequence_options *o, struct sequence *s,
                            bool *out_reset_min, bool *out_reset_max, struct err *err)
{
    const struct sequence_option *as = option(o, SEQUENCE_AS);
    enum sql_type type;
    int64_t min, max;
    int32_t typmod;
    enum status st = ST_OK;

    if (as == NULL)
        return ST_OK;
    TRY(type_name_resolve(as->type, &type, &typmod, err));
    if (type != TYPE_INT2 && type != TYPE_INT4 && type != TYPE_INT8)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "sequence type must be smallint, integer, or bigint");
    type_bounds(s->type, &min, &max);
    *out_reset_min = s->min == min;
    *out_reset_max = s->max == max;
    s->type = type;
out:
    return st;
}

static enum status set_bounds(const struct sequence_options *o, bool init, bool reset_min,
                              bool reset_max, struct sequence *s, struct err *err)
{
    const struct sequence_option *min = option(o, SEQUENCE_MIN), *max = option(o, SEQUENCE_MAX);
    int64_t type_min, type_max;
    enum status st = ST_OK;

    type_bounds(s->type, &type_min, &type_max);
    if (max != NULL && max->value != NULL)
        TRY(number(max, &s->max, err));
    else if (init || max != NULL || reset_max)
        s->max = s->increment > 0 || reset_max ? type_max : -1;
    if (s->max < type_min || s->max > type_max)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "MAXVALUE (%lld) is out of range for sequence data type %s",
                       (long long)s->max, type_info(s->type)->name);
    if (min != NULL && min->value != NULL)
        TRY(number(min, &s->min, err));
    else if (init || min != NULL || reset_min)
        s->min = s->increment < 0 || reset_min ? type_min : 1;
    if (s->min < type_min || s->min > type_max)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "MINVALUE (%lld) is out of range for sequence data type %s",
                       (long long)s->min, type_info(s->type)->name);
    if (s->min >= s->max)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "MINVALUE (%lld) must be less than MAXVALUE (%lld)", (long long)s->min,
                       (long long)s->max);
out:
    return st;
}

/* START and the value that comes next must lie within the bounds. */
static enum status check_value(const char *what, int64_t v, const struct sequence *s,
                               struct err *err)
{
    if (v < s->min)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%s value (%lld) cannot be less than MINVALUE (%lld)", what, (long long)v,
                       (long long)s->min);
    if (v > s->max)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%s value (%lld) cannot be greater than MAXVALUE (%lld)", what, (long long)v,
                       (long long)s->max);
    return ST_OK;
}

/* The counter runs upwards from 1, or its bits in reverse order could meet. */
static enum status check_reversed(const struct sequence *s, struct err *err)
{
    if (!s->reversed || (s->type == TYPE_INT8 && s->increment > 0 && s->min > 0))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "a BIT_REVERSED_POSITIVE sequence must be a bigint and count upwards from a "
                   "positive value");
}

static enum status refuse_name(const struct sequence_options *o, struct err *err)
{
    const struct sequence_option *name = option(o, SEQUENCE_NAME);

    if (name == NULL)
        return ST_OK;
    return reject_at(err, name->pos, SQLSTATE_SYNTAX_ERROR,
                     "invalid sequence option SEQUENCE NAME");
}

/* In PostgreSQL's order, so that of several mistakes the same one is told. */
static enum status apply(const struct sequence_options *o, bool init, struct sequence *s,
                         struct sequence_state *state, struct err *err)
{
    const struct sequence_option *k;
    bool reset_min = false, reset_max = false;
    enum status st = ST_OK;

    TRY(set_type(o, s, &reset_min, &reset_max, err));
    if ((k = option(o, SEQUENCE_INCREMENT)) != NULL)
        TRY(number(k, &s->increment, err));
    if (s->increment == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "INCREMENT must not be zero");
    if ((k = option(o, SEQUENCE_CYCLE)) != NULL)
        s->cycle = k->on;
    if (option(o, SEQUENCE_REVERSED) != NULL)
        s->reversed = true;
    TRY(set_bounds(o, init, reset_min, reset_max, s, err));
    if ((k = option(o, SEQUENCE_START)) != NULL)
        TRY(number(k, &s->start, err));
    else if (init)
        s->start = s->increment > 0 ? s->min : s->max;
    TRY(check_value("START", s->start, s, err));
    if ((k = option(o, SEQUENCE_RESTART)) != NULL || init) {
        state->last = s->start;
        state->called = false;
        if (k != NULL && k->value != NULL)
            TRY(number(k, &state->last, err));
    }
    TRY(check_value("RESTART", state->last, s, err));
    if ((k = option(o, SEQUENCE_CACHE)) != NULL)
        TRY(number(k, &s->cache, err));
    if (s->cache <= 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "CACHE (%lld) must be greater than zero", (long long)s->cache);
    TRY(check_reversed(s, err));
out:
    return st;
}

/* OWNED BY */

static enum status find_owner(struct change *c, const struct ident_list *names,
                              const struct object *sequence, uint32_t *out_table,
                              uint32_t *out_column, struct err *err)
{
    struct qual_name table = {0};
    const struct ident *column = &names->items[names->n - 1];
    const struct index *ix;
    const struct object *o;
    int i;
    enum status st = ST_OK;

    *out_table = *out_column = 0;
    if (names->n == 1 && strcmp(names->items[0].name, "none") == 0)
        return ST_OK;
    if (names->n < 2 || names->n > 3) {
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "invalid OWNED BY option");
        return err_hint(err, "Specify OWNED BY table.column or OWNED BY NONE.");
    }
    table.name = names->items[names->n - 2].name;
    table.schema = names->n == 3 ? names->items[0].name : NULL;
    TRY(names_check_usage(c->catalog, c->env->env->path, table.schema, err));
    o = ddl_find(c, &table);
    if (o == NULL && names_find_index(c->catalog, c->env->env->path, &table, &ix) != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "sequence cannot be owned by relation \"%s\"", table.name);
        return err_detail(err, "This operation is not supported for indexes.");
    }
    TRY(ddl_check_schema(c->catalog, &table, err));
    if (o == NULL)
        return names_missing(&table, err);
    if (o->table == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "sequence cannot be owned by relation \"%s\"", o->name);
    i = table_column(o->table, column->name);
    if (i < 0)
        return reject_no_column_of(column->name, o->name, 0, err);
    if (o->owner != sequence->owner)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "sequence must have same owner as table it is linked to");
    if (o->schema != sequence->schema)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "sequence must be in same schema as table it is linked to");
    *out_table = o->id;
    *out_column = o->table->columns[i].id;
out:
    return st;
}

/* CREATE SEQUENCE */

/* One that the change has made, with its state as it will be. */
struct new_sequence {
    struct object object;
    struct sequence_state state;
    struct new_sequence *next;
};

static void remember(struct change *c, const struct object *o, const struct sequence_state *state)
{
    struct new_sequence *n = arena_alloc(c->mem, sizeof *n);

    *n = (struct new_sequence){*o, *state, c->sequences};
    n->object.sequence =
        (const struct sequence *)arena_copy(c->mem, bytes_of(o->sequence, sizeof *o->sequence)).ptr;
    c->sequences = n;
}

static enum status next_of_new(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    struct change *c = arg;

    for (struct new_sequence *n = c->sequences; n != NULL; n = n->next) {
        if (pg_oid(n->object.id) == oid)
            return sequence_advance(&n->object, &n->state, out, err);
    }
    return c->env->env->sequences->next(c->env->env->sequences->next_arg, oid, out, err);
}

const struct func_env *ddl_env_with_sequences(struct change *c)
{
    struct func_env *env = arena_alloc(c->mem, sizeof *env);
    struct func_sequences *calls = arena_alloc(c->mem, sizeof *calls);

    if (c->sequences == NULL || c->env->env->sequences == NULL)
        return c->env->env;
    *env = *c->env->env;
    *calls = *env->sequences;
    calls->next = next_of_new;
    calls->next_arg = c;
    env->sequences = calls;
    return env;
}

const char *ddl_new_default(const struct change *c, const struct column *column)
{
    for (const struct new_sequence *n = c->sequences; n != NULL; n = n->next) {
        if (n->object.sequence->owner_column == column->id)
            return arena_printf(c->mem, "nextval(%u)", pg_oid(n->object.id));
    }
    return NULL;
}

bool ddl_made_sequence(const struct change *c, const char *name)
{
    const struct new_sequence *n = c->sequences;

    while (n != NULL && strcmp(n->object.name, name) != 0)
        n = n->next;
    return n != NULL;
}

enum status ddl_put_sequences(struct change *c, struct err *err)
{
    enum status st = ST_OK;

    for (const struct new_sequence *n = c->sequences; st == ST_OK && n != NULL; n = n->next)
        st = sequence_put(c->txn, n->object.id, &n->state, err);
    return st;
}

static enum status put_sequence(struct change *c, const char *name, struct sequence *s,
                                const struct sequence_state *state, uint32_t *out_id,
                                struct err *err)
{
    struct object o = {
        .kind = OBJECT_SEQUENCE, .version = 1, .schema = c->schema, .name = name, .sequence = s};
    enum status st = ST_OK;

    o.owner = c->owner;
    o.acl = ddl_new_acl(c, OBJECT_SEQUENCE, c->schema);
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
    TRY(sequence_put(c->txn, o.id, state, err));
    remember(c, &o, state);
    *out_id = o.id;
out:
    return st;
}

enum status ddl_create_sequence(struct change *c, const void *stmt, struct err *err)
{
    const struct sequence_stmt *s = stmt;
    const struct sequence_option *owned = option(&s->options, SEQUENCE_OWNED);
    struct sequence seq = {.type = TYPE_INT8, .increment = 1, .cache = 1};
    struct sequence_state state = {0};
    uint32_t id;
    bool skip;
    enum status st = ST_OK;

    TRY(refuse_name(&s->options, err));
    TRY(apply(&s->options, true, &seq, &state, err));
    TRY(ddl_check_new(c, &s->name, s->if_exists, &skip, err));
    if (skip)
        return ST_OK;
    if (owned != NULL)
        TRY(find_owner(c, &owned->owner, &(struct object){.schema = c->schema, .owner = c->owner},
                       &seq.owner, &seq.owner_column, err));
    TRY(put_sequence(c, s->name.name, &seq, &state, &id, err));
out:
    return st;
}

/* ALTER SEQUENCE */

static enum status change_owner(struct change *c, const struct object *o,
                                const struct sequence_option *owned, struct sequence *io,
                                struct err *err)
{
    if (io->identity) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot change ownership of identity sequence");
        return err_detail(err, "Sequence \"%s\" is linked to table \"%s\".", o->name,
                          catalog_object_by_id(c->catalog, io->owner)->name);
    }
    return find_owner(c, &owned->owner, o, &io->owner, &io->owner_column, err);
}

/* Locks the row, and reads it with what the session's rollbacks have left standing. */
static enum status lock_state(struct change *c, const struct object *o, struct sequence_state *out,
                              struct err *err)
{
    struct own_sequences *own = c->env->txn != NULL ? c->env->own_sequences : NULL;
    const struct txn_patience how = ddl_patience(c->env);
    enum status st = ddl_await_users(c, o->id, err);

    if (st != ST_OK)
        return st;
    st = c->env->dry_run != NULL ? dry_run_read_sequence(c, o->id, out, err)
         : own != NULL           ? own_sequences_lock(own, c->txn, o->id, &how, out, err)
                                 : sequence_get(c->txn, o->id, TXN_LOCK_EXCLUSIVE, out, err);
    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "sequence \"%s\" has no state",
                       o->name);
    return st;
}

enum status ddl_delete_sequence_state(struct change *c, const struct object *o, struct err *err)
{
    struct sequence_state state;
    enum status st = lock_state(c, o, &state, err);

    /* A sequence whose row is damaged can still be dropped. */
    if (st == ST_REJECT && err != NULL && strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0)
        st = ST_OK;
    return st == ST_OK ? sequence_delete(c->txn, o->id, err) : st;
}

/* All options but OWNED BY. */
static enum status change_options(struct change *c, const struct object *o,
                                  const struct sequence_options *how, struct sequence *io,
                                  struct err *err)
{
    struct sequence_state state;
    enum status st = ST_OK;

    TRY(lock_state(c, o, &state, err));
    if (!catalog_is_temp(o->id) && c->env->dry_run == NULL)
        sequence_suspend(c->env->sequences, o, &state);
    TRY(apply(how, false, io, &state, err));
    state.generation++; /* what nodes have taken before is void */
    TRY(sequence_put(c->txn, o->id, &state, err));
out:
    return st;
}

/* A sequence as earlier actions of one ALTER TABLE have left it. The catalog does not show that. */
struct altered_sequence {
    struct object object;
    struct sequence options;
    struct altered_sequence *next;
};

static struct altered_sequence *open_altered(struct change *c, const struct object *o)
{
    struct altered_sequence *a = c->altered_sequences;

    while (a != NULL && a->object.id != o->id)
        a = a->next;
    if (a != NULL)
        return a;
    a = arena_alloc(c->mem, sizeof *a);
    *a = (struct altered_sequence){*o, *o->sequence, c->altered_sequences};
    a->object.sequence = &a->options;
    a->object.version++;
    c->altered_sequences = a;
    return a;
}

enum status ddl_restart_sequence(struct change *c, const struct object *o,
                                 const struct sequence_options *how, struct err *err)
{
    const struct sequence_option *owned = option(how, SEQUENCE_OWNED);
    struct altered_sequence *a = open_altered(c, o);
    enum status st = ST_OK;

    TRY(refuse_name(how, err));
    if (owned == NULL || how->n > 1)
        TRY(change_options(c, o, how, &a->options, err));
    if (owned != NULL)
        TRY(change_owner(c, o, owned, &a->options, err));
    c->changed = true;
    TRY(ddl_put_object(c, &a->object, err));
out:
    return st;
}

enum status ddl_alter_sequence(struct change *c, const void *stmt, struct err *err)
{
    const struct sequence_stmt *s = stmt;
    const struct object *o = ddl_find(c, &s->name);
    enum status st = ddl_check_schema(c->catalog, &s->name, err);

    if (o == NULL && s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->name.name);
        return ST_OK;
    }
    if (st != ST_OK)
        return st;
    if (o == NULL)
        return names_missing(&(struct qual_name){.schema = s->name.schema, .name = s->name.name},
                             err);
    if (o->kind != OBJECT_SEQUENCE)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    return ddl_restart_sequence(c, o, &s->options, err);
}

/* SERIAL, IDENTITY */

bool ddl_serial_type(const struct type_name *name, enum sql_type *out)
{
    static const struct {
        const char *name;
        enum sql_type type;
    } names[] = {{"serial", TYPE_INT4},  {"serial4", TYPE_INT4},     {"bigserial", TYPE_INT8},
                 {"serial8", TYPE_INT8}, {"smallserial", TYPE_INT2}, {"serial2", TYPE_INT2}};

    for (size_t i = 0; name->schema == NULL && i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(names[i].name, name->name) == 0) {
            *out = names[i].type;
            return true;
        }
    }
    return false;
}

enum status ddl_check_identity_type(const struct column *column, struct err *err)
{
    if (column->domain == 0 &&
        (column->type == TYPE_INT2 || column->type == TYPE_INT4 || column->type == TYPE_INT8))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "identity column type must be smallint, integer, or bigint");
}

/* What SEQUENCE NAME says, or else one that is free. */
static enum status own_name(struct change *c, const struct table *t, const struct column *column,
                            const struct sequence_options *options, const char **out,
                            struct err *err)
{
    const struct sequence_option *k = option(options, SEQUENCE_NAME);
    enum status st = ST_OK;

    *out = k == NULL ? free_index_name(c, NULL, t->name, column->name, "seq") : k->name.name;
    if (k == NULL)
        return ST_OK;
    TRY(ddl_check_schema(c->catalog, &k->name, err));
    if (k->name.schema != NULL && catalog_schema(c->catalog, k->name.schema) != t->schema)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "sequence must be in same schema as table it is linked to");
    if (strcmp(*out, t->name) == 0 || name_taken(c, t, *out))
        return reject_relation_exists(*out, 0, err);
out:
    return st;
}

static bool fits_type(const struct sequence_options *options, struct sequence s)
{
    struct sequence_state state = {0};
    struct err ignored; /* The caller applies the options again. */

    return apply(options, true, &s, &state, &ignored) == ST_OK;
}

enum status ddl_own_sequence(struct change *c, const struct table *t, struct column *column,
                             const struct sequence_options *options, struct err *err)
{
    struct sequence seq = {.type = column->type,
                           .increment = 1,
                           .cache = 1,
                           .identity = column->identity != IDENTITY_NONE,
                           .owner = t->id,
                           .owner_column = column->id};
    struct sequence_state state = {0};
    const char *name;
    uint32_t id, creator = c->owner;
    enum status st = ST_OK;

    if (catalog_object_by_id(c->catalog, t->id) != NULL) /* whoever alters the table */
        c->owner = t->owner != 0 ? t->owner : CATALOG_SUPERUSER;
    TRY(ddl_check_identity_type(column, err));
    /* A dump has the bounds of an identity's sequence, but not its type. */
    if (seq.identity && !ddl_checks_bodies(c) && !fits_type(options, seq))
        seq.type = TYPE_INT8;
    TRY(apply(options, true, &seq, &state, err));
    TRY(own_name(c, t, column, options, &name, err));
    TRY(put_sequence(c, name, &seq, &state, &id, err));
    column->default_sql = arena_printf(c->mem, "nextval('%u')", id);
    column->not_null = true;
out:
    c->owner = creator;
    return st;
}
