#include "sql/ddl/ddl_trigger.h"

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/triggers.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/reject.h"
#include "txn/admin/version.h"

static enum status check_right(const struct change *c, const struct object *o, unsigned right,
                               struct err *err)
{
    return ddl_is_free(c) ? ST_OK : rights_check(c->catalog, c->owner, o, right, err);
}

static enum status no_trigger(const char *name, const char *relation, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "trigger \"%s\" for table \"%s\" does not exist", name, relation);
}

static enum status duplicate(const char *name, const char *relation, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                   "trigger \"%s\" for relation \"%s\" already exists", name, relation);
}

/* G1: plans and other schema changes learn of a trigger through its relation. */
static enum status touch_relation(struct change *c, const struct object *relation, struct err *err)
{
    return relation->table != NULL ? put_table(c, table_copy(c, relation->table, 0), err)
                                   : ddl_put_view(c, relation, relation->view, err);
}

/* Partitions have copies of their parent's row triggers, under the same names. */

static enum status refuse_transitions(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "row triggers with transition tables are not supported for partitioned tables "
                  "and partitions");
    return err_hint(err, "Use a statement trigger.");
}

static bool is_row_trigger_with_tables(const struct trigger *t)
{
    return t->for_each_row && (t->old_table != NULL || t->new_table != NULL);
}

/* Copies the trigger `model` of `from` to `t` and the partitions below it. That needs the privilege
 * on each, because a row trigger also runs for those who write to a partition directly. */
static enum status copy_down(struct change *c, const struct object *model, const struct table *from,
                             const struct table *t, bool replaces, struct err *err)
{
    const struct object *old = trigger_find(c->catalog, t->id, trigger_name(model));
    struct trigger copy;
    const struct object o = {
        .kind = OBJECT_TRIGGER, .schema = t->id, .name = model->name, .trigger = &copy};
    enum status st;

    TRY(ddl_check_table(c, t, RIGHT_TRIGGER, err));
    if (old != NULL && !replaces)
        return duplicate(trigger_name(model), t->name, err);
    TRY(trigger_for_partition(model->trigger, from, t, c->mem, &copy, err));
    TRY(ddl_put_in(c, o, true, err));
    TRY(put_table(c, table_copy(c, ddl_latest(c, t), 0), err)); /* G1 */
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        TRY(copy_down(c, model, from, ddl_member(c, t, i), replaces, err));
out:
    return st;
}

enum status ddl_inherit_triggers(struct change *c, const struct table *parent,
                                 const struct table *t, struct err *err)
{
    struct trigger_list own = triggers_of(c->catalog, t->id);
    struct trigger_list all = triggers_of(c->catalog, parent->id);
    enum status st = ST_OK;

    for (size_t i = 0; i < own.n; i++) {
        if (is_row_trigger_with_tables(own.items[i]->trigger))
            return refuse_transitions(err);
    }
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i]->trigger->for_each_row)
            TRY(copy_down(c, all.items[i], parent, t, false, err));
    }
out:
    return st;
}

typedef enum status change_trigger_fn(struct change *c, const struct object *trigger,
                                      const void *arg, struct err *err);

/* Calls fn for the copies of a trigger at all levels below its table. */
static enum status change_copies(struct change *c, const struct object *trigger,
                                 change_trigger_fn *fn, const void *arg, struct err *err)
{
    const struct table *t = catalog_table_by_id(c->catalog, trigger->schema);
    enum status st = ST_OK;

    for (size_t i = 0; t != NULL && t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member = ddl_member(c, t, i);
        const struct object *copy = trigger_find(c->catalog, member->id, trigger_name(trigger));

        if (copy == NULL || !copy->trigger->inherited)
            continue;
        TRY(fn(c, copy, arg, err));
        TRY(put_table(c, table_copy(c, member, 0), err)); /* G1 */
        TRY(change_copies(c, copy, fn, arg, err));
    }
out:
    return st;
}

static enum status drop_trigger(struct change *c, const struct object *o, const void *arg,
                                struct err *err)
{
    (void)arg;
    return ddl_drop_objects(c, &o, 1, false, err);
}

enum status ddl_drop_inherited_triggers(struct change *c, const struct table *t, struct err *err)
{
    struct trigger_list all = triggers_of(c->catalog, t->id);
    enum status st = ST_OK;

    for (size_t i = 0; i < all.n; i++) {
        if (!all.items[i]->trigger->inherited)
            continue;
        TRY(drop_trigger(c, all.items[i], NULL, err));
        TRY(change_copies(c, all.items[i], drop_trigger, NULL, err));
    }
out:
    return st;
}

/* CREATE */

/* Returns why the relation cannot have such a trigger, or NULL. */
static const char *wrong_relation(const struct trigger_stmt *s, const struct object *o)
{
    if (o->view == NULL && (o->table == NULL || object_is_matview(o)))
        return "Only tables and views can have triggers.";
    if (o->table != NULL)
        return s->timing == TRIGGER_INSTEAD ? "Tables cannot have INSTEAD OF triggers." : NULL;
    if (s->timing != TRIGGER_INSTEAD && s->for_each_row)
        return "Views cannot have row-level BEFORE or AFTER triggers.";
    if ((s->events & TRIGGER_TRUNCATE) != 0)
        return "Views cannot have TRUNCATE triggers.";
    return s->n_transitions > 0 ? "Triggers on views cannot have transition tables." : NULL;
}

/* Returns which of its clauses cannot be combined, or NULL. */
static const char *wrong_clauses(const struct trigger_stmt *s)
{
    bool instead = s->timing == TRIGGER_INSTEAD, truncates = (s->events & TRIGGER_TRUNCATE) != 0;

    if (truncates && s->for_each_row)
        return "TRUNCATE FOR EACH ROW triggers are not supported";
    if (instead && !s->for_each_row)
        return "INSTEAD OF triggers must be FOR EACH ROW";
    if (instead && (s->when != NULL || s->columns.n > 0))
        return "INSTEAD OF triggers cannot have WHEN conditions or column lists";
    if (truncates && s->when != NULL)
        return "TRUNCATE triggers cannot have WHEN conditions";
    for (size_t i = 0; i < s->n_transitions; i++) {
        if (!s->transitions[i].is_table)
            return "ROW variable naming in the REFERENCING clause is not supported";
        if (s->timing == TRIGGER_AFTER &&
            (truncates || (s->events & (s->events - 1)) != 0 || s->columns.n > 0))
            return "transition tables require one event other than TRUNCATE, and no column list";
    }
    return NULL;
}

static enum status invalid(const char *message, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION, "%s", message);
}

static enum status set_transitions(const struct trigger_stmt *s, struct trigger *io,
                                   struct err *err)
{
    for (const struct transition_name *t = s->transitions; t != s->transitions + s->n_transitions;
         t++) {
        const char **name = t->is_new ? &io->new_table : &io->old_table;

        if (s->timing != TRIGGER_AFTER)
            return invalid("transition table name can only be specified for an AFTER trigger", err);
        if (s->events == (t->is_new ? TRIGGER_DELETE : TRIGGER_INSERT))
            return invalid(t->is_new ? "a DELETE trigger cannot have a NEW TABLE"
                                     : "an INSERT trigger cannot have an OLD TABLE",
                           err);
        if (*name != NULL)
            return invalid("a transition table cannot be specified multiple times", err);
        *name = t->name;
    }
    if (io->old_table != NULL && io->new_table != NULL && strcmp(io->old_table, io->new_table) == 0)
        return invalid("OLD TABLE name and NEW TABLE name cannot be the same", err);
    return ST_OK;
}

static enum status set_columns(struct change *c, const struct trigger_stmt *s,
                               const struct object *relation, struct trigger *io, struct err *err)
{
    uint32_t *ids = arena_alloc(c->mem, (s->columns.n + 1) * sizeof *ids);
    struct table all = {0};

    all.columns = object_columns(relation, &all.n_columns);
    io->columns.items = ids;
    for (size_t i = 0; i < s->columns.n; i++) {
        const char *name = s->columns.items[i].name;
        int column = table_column(&all, name);

        if (column < 0)
            return reject_no_column_of(name, relation->name, 0, err);
        for (size_t k = 0; k < i; k++) {
            if (ids[k] == all.columns[column].id)
                return reject_repeated_column(name, 0, err);
        }
        ids[io->columns.n++] = all.columns[column].id;
    }
    return ST_OK;
}

static enum status no_function(const char *name, struct err *err)
{
    if (strcmp(name, "suppress_redundant_updates_trigger") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION, "function %s() does not exist",
                       name);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "trigger function %s is not supported", name);
    return err_hint(err, "Write the function in PL/pgSQL.");
}

static enum trigger_builtin builtin_named(const struct qual_name *name)
{
    for (enum trigger_builtin b = TRIGGER_TSVECTOR; b <= TRIGGER_TSVECTOR_COLUMN; b++)
        if (strcmp(name->name, trigger_builtin_name(b)) == 0 &&
            (name->schema == NULL || strcmp(name->schema, "pg_catalog") == 0))
            return b;
    return TRIGGER_USER_FUNCTION;
}

static enum status check_builtin(const struct trigger *t, struct err *err)
{
    if (t->timing == TRIGGER_BEFORE && t->for_each_row && (t->events & TRIGGER_DELETE) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                   "%s must fire BEFORE INSERT or UPDATE, FOR EACH ROW",
                   trigger_builtin_name(t->builtin));
}

static enum status set_function(struct change *c, const struct qual_name *name,
                                const struct object *relation, struct trigger *io, struct err *err)
{
    const struct search_path *path = c->env->env->path;
    const struct object *f = NULL;
    uint32_t schema;
    enum status st;

    io->builtin = builtin_named(name);
    if (io->builtin != TRIGGER_USER_FUNCTION)
        return check_builtin(io, err);
    TRY(names_check_usage(c->catalog, path, name->schema, err));
    for (size_t i = 0; f == NULL; i++) {
        schema = function_schema_at(c->catalog, path, name->schema, i);
        if (schema == 0)
            return no_function(name->name, err);
        f = function_find(c->catalog, schema, name->name, &(struct function_def){0});
    }
    TRY(check_right(c, f, RIGHT_EXECUTE, err));
    if (!f->function->returns_trigger)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "function %s must return type trigger", f->name);
    if (catalog_is_temp(f->id) && !catalog_is_temp(relation->id))
        return no_function(name->name, err);
    io->function = f->id;
out:
    return st;
}

static enum status define(struct change *c, const struct trigger_stmt *s,
                          const struct object *relation, struct trigger *out, struct err *err)
{
    struct bind_options opts = ddl_storing_options(c, c->catalog);
    const char **args = arena_alloc(c->mem, (s->args.n + 1) * sizeof *args);
    const struct object *referenced = NULL;
    enum status st;

    *out = (struct trigger){.timing = s->timing,
                            .events = s->events,
                            .for_each_row = s->for_each_row,
                            .constraint = s->constraint,
                            .deferrable = s->deferrable,
                            .deferred = s->deferred,
                            .args = args,
                            .n_args = s->args.n};
    for (size_t i = 0; i < s->args.n; i++)
        args[i] = s->args.items[i].name;
    if (s->referenced.name != NULL)
        TRY(ddl_find_existing(c, &s->referenced, &referenced, err));
    if (referenced != NULL)
        TRY(check_right(c, referenced, RIGHT_TRIGGER, err));
    out->referenced = referenced != NULL ? referenced->id : 0;
    TRY(set_transitions(s, out, err));
    TRY(set_columns(c, s, relation, out, err));
    if (s->when != NULL)
        TRY(bind_new_trigger_when(&opts, relation, s->when, out, err));
    TRY(set_function(c, &s->function, relation, out, err));
out:
    return st;
}

static enum status check_create(struct change *c, const struct trigger_stmt *s,
                                const struct object *relation, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    enum status st;

    if (wrong_relation(s, relation) != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is a %s", relation->name,
                      object_noun(relation));
        return err_detail(err, "%s", wrong_relation(s, relation));
    }
    TRY(check_right(c, relation, RIGHT_TRIGGER, err));
    if (wrong_clauses(s) != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", wrong_clauses(s));
        return err_hint(err, "See docs/sql/triggers.md for the clauses that can be combined.");
    }
    if (s->args.n > TRIGGER_ARGS_MAX || triggers_of(c->catalog, relation->id).n >= TRIGGERS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a relation can have at most %d triggers, with at most %d arguments each",
                       TRIGGERS_MAX, TRIGGER_ARGS_MAX);
    if (!catalog_is_temp(relation->id))
        TRY(cluster_require(c->env->space, FEATURE_TRIGGERS, &how, err));
out:
    return st;
}

static enum status create(struct change *c, const struct trigger_stmt *s,
                          const struct object *relation, struct err *err)
{
    const struct object *old = trigger_find(c->catalog, relation->id, s->name);
    const struct table *table = relation->table;
    const struct partitioning *p = table != NULL ? table->partitioning : NULL;
    struct trigger t;
    struct object o = {.kind = OBJECT_TRIGGER,
                       .schema = relation->id,
                       .name = arena_printf(c->mem, TRIGGER_PREFIX "%s", s->name),
                       .trigger = &t};
    enum status st;

    TRY(check_create(c, s, relation, err));
    TRY(define(c, s, relation, &t, err));
    if (old != NULL && (!s->replace || old->trigger->constraint || old->trigger->inherited))
        return duplicate(s->name, relation->name, err);
    if (table != NULL && (p != NULL || table->partition_of != 0) && is_row_trigger_with_tables(&t))
        return refuse_transitions(err);
    TRY(ddl_put_in(c, o, true, err));
    TRY(touch_relation(c, relation, err));
    if (old != NULL && !t.for_each_row)
        TRY(change_copies(c, old, drop_trigger, NULL, err));
    for (size_t i = 0; t.for_each_row && p != NULL && i < p->n; i++)
        TRY(copy_down(c, &o, table, ddl_member(c, table, i), s->replace, err));
out:
    return st;
}

/* Existing triggers */

static enum status put_trigger(struct change *c, struct object o, struct err *err)
{
    o.version++;
    c->changed = true;
    return ddl_put_object(c, &o, err);
}

static enum status rename_trigger(struct change *c, const struct object *trigger, const void *arg,
                                  struct err *err)
{
    const char *name = arg;
    struct object o = *trigger;
    const struct object *relation = catalog_object_by_id(c->catalog, o.schema);
    const struct object *other = trigger_find(c->catalog, relation->id, name);

    if (other != NULL && other->id != o.id)
        return duplicate(name, relation->name, err);
    o.name = arena_printf(c->mem, TRIGGER_PREFIX "%s", name);
    return put_trigger(c, o, err);
}

static enum status alter(struct change *c, const struct trigger_stmt *s,
                         const struct object *relation, struct err *err)
{
    const struct object *o = trigger_find(c->catalog, relation->id, s->name);
    change_trigger_fn *change = s->verb == TRIGGER_DROP ? drop_trigger : rename_trigger;
    enum status st = ST_OK;

    if (o == NULL && s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "trigger \"%s\" for relation \"%s\" does not exist, skipping", s->name,
                   relation->name);
        return ST_OK;
    }
    if (o == NULL)
        return no_trigger(s->name, relation->name, err);
    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, relation, err));
    if (s->verb == TRIGGER_COMMENT)
        return ddl_put_text(c, OBJECT_COMMENT, o->id, "",
                            s->text != NULL && s->text[0] != '\0' ? s->text : NULL, err);
    if (o->trigger->inherited) {
        (void)err_set(err, ST_REJECT,
                      s->verb == TRIGGER_DROP ? SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST
                                              : SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "trigger \"%s\" of partition \"%s\" is inherited", s->name, relation->name);
        return err_hint(err, "Drop or rename it on the partitioned table.");
    }
    TRY(change(c, o, s->text, err));
    TRY(change_copies(c, o, change, s->text, err));
    TRY(touch_relation(c, relation, err));
out:
    return st;
}

enum status ddl_trigger(struct change *c, const void *stmt, struct err *err)
{
    const struct trigger_stmt *s = stmt;
    const struct object *relation = NULL;
    enum status st;

    if (s->if_exists && ddl_find(c, &s->relation) == NULL) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->relation.name);
        return ST_OK;
    }
    TRY(ddl_find_existing(c, &s->relation, &relation, err));
    TRY(s->verb == TRIGGER_CREATE ? create(c, s, relation, err) : alter(c, s, relation, err));
out:
    return st;
}

static enum status set_state(struct change *c, const struct object *trigger, const void *state,
                             struct err *err)
{
    struct object o = *trigger;
    struct trigger changed = *o.trigger;

    changed.state = *(const enum trigger_state *)state;
    o.trigger = &changed;
    return put_trigger(c, o, err);
}

static bool has_foreign_keys(const struct table *t)
{
    bool any = t->n_references > 0;

    for (size_t i = 0; i < t->n_constraints; i++)
        any |= t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY;
    return any;
}

static void record_disabled_keys(struct change *c, struct table *t)
{
    struct reference *keys =
        arena_alloc(c->mem, (t->n_references + t->n_constraints) * sizeof *keys);

    t->disabled_keys = keys;
    for (size_t i = 0; i < t->n_references; i++)
        keys[t->n_disabled_keys++] = t->references[i];
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY)
            keys[t->n_disabled_keys++] =
                (struct reference){.child = t->id, .constraint = t->constraints[i].id};
    }
}

/* In PostgreSQL, ALL includes the triggers that implement foreign keys. The caller writes `t`. */
static enum status switch_foreign_keys(struct change *c, struct table *t, bool off, bool only,
                                       struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    enum status st = ST_OK;

    if (has_foreign_keys(t) && !ddl_is_free(c))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "must be superuser to enable or disable the foreign keys of table \"%s\"",
                       t->name);
    t->foreign_keys_off = off && has_foreign_keys(t);
    t->n_disabled_keys = 0;
    if (t->foreign_keys_off &&
        version_allows(txn_cluster_version(c->env->space), FEATURE_DISABLED_KEYS))
        record_disabled_keys(c, t);
    if (t->foreign_keys_off && !catalog_is_temp(t->id))
        TRY(cluster_require(c->env->space, FEATURE_TRIGGERS, &how, err));
    for (size_t i = 0; !only && t->partitioning != NULL && i < t->partitioning->n; i++) {
        struct table *member = table_copy(c, ddl_member(c, t, i), 0);

        TRY(switch_foreign_keys(c, member, off, false, err));
        TRY(put_table(c, member, err));
    }
out:
    return st;
}

enum status ddl_enable_triggers(struct change *c, struct table *t, const struct alter_action *x,
                                bool only, struct err *err)
{
    struct trigger_list all = triggers_of(c->catalog, t->id);
    const char *name = x->name.name;
    enum status st = ST_OK;

    if (name != NULL && trigger_find(c->catalog, t->id, name) == NULL)
        return no_trigger(name, t->name, err);
    if (x->all_triggers)
        st = switch_foreign_keys(c, t, x->trigger_state == TRIGGER_DISABLED, only, err);
    for (size_t i = 0; st == ST_OK && i < all.n; i++) {
        if (name != NULL && strcmp(trigger_name(all.items[i]), name) != 0)
            continue;
        st = set_state(c, all.items[i], &x->trigger_state, err);
        if (st == ST_OK && !only)
            st = change_copies(c, all.items[i], set_state, &x->trigger_state, err);
    }
    return st;
}
