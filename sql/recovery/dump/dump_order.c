/*
 * Creates objects after what they need.
 *
 * Later changes can form cycles: a function's body or default calls that function, or a table gets
 * a column of the row type of something that needs the table. So some references can wait. Their
 * object is created as a stand-in, and is completed as soon as their targets exist.
 */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "sql/bind/body_needs.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/dump/dump_int.h"

/* What statements name */

/* Returns the type, function or relation that the reference needs, or NULL. */
static const struct object *needed_by(const struct catalog *c, const struct object *of,
                                      const struct ref *r)
{
    const struct object *o = ref_target(c, of, r);
    bool foreign_key = r->part == PART_CONSTRAINT && of->table != NULL &&
                       of->table->constraints[r->at].foreign != NULL;

    if (o == NULL || o->kind == OBJECT_SCHEMA || o->extension != NULL || foreign_key ||
        r->part == PART_CONVERSION || (r->strength == REF_OWNER && of->trigger == NULL))
        return NULL;
    return o;
}

void dump_each_need(const struct dump_options *o, const struct object *of, dump_need_fn fn,
                    void *arg)
{
    dump_each_need_but(o, of, 0, fn, arg);
}

void dump_each_need_but(const struct dump_options *o, const struct object *of,
                        uint64_t omitted_indexes, dump_need_fn fn, void *arg)
{
    const struct refs all = refs_of(o->catalog, of);
    const struct trigger_list triggers = triggers_of(o->catalog, of->id);
    const struct row_policies policies = row_policies_of(o->catalog, of->id);

    for (size_t i = 0; i < policies.n; i++)
        dump_each_need(o, policies.items[i], fn, arg);
    for (size_t i = 0; i < triggers.n; i++)
        dump_each_need(o, triggers.items[i], fn, arg);
    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *needed = needed_by(o->catalog, of, r);

        if (needed != NULL && !(r->part == PART_INDEX && (omitted_indexes >> r->at & 1) != 0))
            fn(arg, needed);
    }
}

/* The sequence of an identity column is created by its table. */
static const struct object *creator_of(const struct catalog *c, const struct object *o)
{
    return o != NULL && o->sequence != NULL && o->sequence->identity
               ? catalog_object_by_id(c, o->sequence->owner)
               : o;
}

static bool is_missing(const struct dumper *d, const struct object *o)
{
    enum dump_state state = o != NULL ? d->states[dump_index_of(d, o)] : DUMP_OUTSIDE;

    return state == DUMP_WAITING || state == DUMP_VISITING;
}

/* Returns what the index needs that `r` names, if any. The caller frees the result. */
static struct uses index_needs(const struct dumper *d, const struct object *of, const struct ref *r)
{
    const struct catalog *c = d->catalog;
    const struct index *ix = ref_index(c, of, r);
    const struct object *table = ref_target(c, of, r);
    struct uses needs = {.lists = true};
    struct refs some;

    if (ix == NULL || table == NULL || !dump_is_printed(d, table->id))
        return needs;
    some = refs_of_part(refs_of(c, table), PART_INDEX, (size_t)(ix - table->table->indexes));
    for (size_t i = 0; i < some.n; i++) {
        if (needed_by(c, table, &some.items[i]) != NULL)
            uses_add(&needs, needed_by(c, table, &some.items[i])->id);
    }
    body_needs_of_index(c, d->o->env, table->table, ix, &needs);
    return needs;
}

/* Returns one of those needs that passes the test, or NULL. */
static const struct object *
find_index_need(const struct dumper *d, const struct object *of, const struct ref *r,
                bool (*test)(const struct dumper *, const struct object *))
{
    struct uses needs = index_needs(d, of, r);
    const struct object *found = NULL;

    for (size_t i = 0; found == NULL && i < needs.n; i++) {
        const struct object *o = catalog_object_by_id(d->catalog, (uint32_t)needs.rows[i]);

        found = test(d, o) ? o : NULL;
    }
    uses_fini(&needs);
    return found;
}

/* A function cannot be replaced once an index calls it. */
static bool is_function_stand_in(const struct dumper *d, const struct object *o)
{
    return o->function != NULL && d->stands_in[dump_index_of(d, o)];
}

/* Do the values of `of` contain values of the target? */
static bool contains(const struct object *of, const struct ref *r)
{
    return r->part == PART_COLUMN || (of->domain != NULL && r->part == PART_OBJECT);
}

static const struct object *type_of(const struct catalog *c, const struct column *column)
{
    return catalog_object_by_id(c,
                                column->domain != 0 ? column->domain : type_user_id(column->type));
}

/* Returns an object that must be created before the reference can be made, or NULL. A column
 * cannot get its type once it, or its whole row, is in use. */
static const struct object *missing_for(const struct dumper *d, const struct object *of,
                                        const struct ref *r)
{
    const struct object *o = creator_of(d->catalog, needed_by(d->catalog, of, r));
    const struct column *columns;
    size_t n;

    if (o == NULL || is_missing(d, o))
        return o;
    if (ref_index(d->catalog, of, r) != NULL)
        return creator_of(d->catalog, find_index_need(d, of, r, is_missing));
    if (d->awaited[dump_index_of(d, o)] == NULL)
        return NULL;
    columns = object_columns(o, &n);
    for (size_t i = 0; i < n; i++) {
        if (dump_awaits_type(d, o, i) && is_missing(d, type_of(d->catalog, &columns[i])) &&
            (r->column == columns[i].id ||
             (dump_appends_columns(d, o) && r->column > columns[i].id &&
              r->column <= columns[n - 1].id) ||
             r->form == REF_CAST || contains(of, r)))
            return type_of(d->catalog, &columns[i]);
    }
    return NULL;
}

bool dump_is_ready(const struct dumper *d, const struct object *of, enum ref_part part, size_t at)
{
    const struct refs some = refs_of_part(refs_of(d->catalog, of), part, at);

    if (d->awaited[dump_index_of(d, of)] != NULL)
        return false;
    for (size_t i = 0; i < some.n; i++) {
        const struct object *o = needed_by(d->catalog, of, &some.items[i]);
        enum dump_state state = o != NULL ? d->states[dump_index_of(d, o)] : DUMP_OUTSIDE;

        if (state != DUMP_OUTSIDE &&
            (state != DUMP_CREATED || some.items[i].form == REF_INDEX_NAME ||
             missing_for(d, of, &some.items[i]) != NULL))
            return false;
    }
    return true;
}

/* Creation, depth first. The stack is explicit because views can be nested to any depth. */

struct pending {
    const struct object *object;
    struct pending *below;
    size_t n_blocked; /* how many of those directly below cannot be created without it */
};

struct walk {
    const struct dumper *d;
    struct pending *top;
    struct pending *stand_ins; /* functions and views that have yet to get their definitions */
    struct pending *untyped;   /* tables and composite types with columns that await their types */
};

static void add_pending(const struct dumper *d, struct pending **list, const struct object *o)
{
    struct pending *p = arena_alloc(d->mem, sizeof *p);

    *p = (struct pending){.object = o, .below = *list};
    *list = p;
}

static void push(struct walk *w, const struct object *o)
{
    o = creator_of(w->d->catalog, o);
    if (o != NULL && w->d->states[dump_index_of(w->d, o)] == DUMP_WAITING)
        add_pending(w->d, &w->top, o);
}

static const struct object *parent_of(const struct catalog *c, const struct object *o)
{
    const struct table *t = o->table;

    return t != NULL && t->n_levels > 0 ? catalog_object_by_id(c, t->levels[t->n_levels - 1].table)
                                        : NULL;
}

/* Is the part in the object's CREATE statement, whatever is postponed? */
static bool is_early(const struct ref *r)
{
    return r->part != PART_DEFAULT && r->part != PART_CONSTRAINT && r->part != PART_INDEX;
}

static void push_all(struct walk *w, struct uses ids_take)
{
    for (size_t i = 0; i < ids_take.n; i++)
        push(w, catalog_object_by_id(w->d->catalog, (uint32_t)ids_take.rows[i]));
    uses_fini(&ids_take);
}

/* An index that a literal names is created early too, so what it needs comes first. */
static void push_needs(struct walk *w, const struct object *o)
{
    const struct catalog *c = w->d->catalog;
    const struct refs all = refs_of(c, o);
    struct uses in_bodies = {.lists = true};

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *needed = is_early(r) ? needed_by(c, o, r) : NULL;

        push(w, needed);
        if (needed != NULL)
            push_all(w, index_needs(w->d, o, r));
    }
    if (o->table != NULL)
        body_needs_of_table(c, w->d->o->env, o->table, &in_bodies);
    push_all(w, in_bodies);
    push(w, parent_of(c, o));
}

void dump_named_indexes(const struct dumper *d, const struct object *of, struct refs refs,
                        bool only_early)
{
    for (size_t i = 0; i < refs.n; i++) {
        const struct index *ix = ref_index(d->catalog, of, &refs.items[i]);

        if (ix != NULL && (is_early(&refs.items[i]) || !only_early))
            dump_create_index(d, ref_target(d->catalog, of, &refs.items[i]), ix);
    }
}

/* Overloads */

static bool has_optional_arguments(const struct function_def *f)
{
    for (size_t i = 0; i < f->n_args; i++) {
        if (f->args[i].default_sql != NULL || f->args[i].mode == MODE_VARIADIC)
            return true;
    }
    return false;
}

/* A printed call has casts to its function's parameter types, which otherwise make it unique. */
static bool may_take_calls(const struct function_def *later, const struct function_def *earlier)
{
    for (size_t i = 0; i < earlier->n_args; i++) {
        if (function_type_is_polymorphic(earlier->args[i].type.type))
            return true;
    }
    return has_optional_arguments(later) || has_optional_arguments(earlier);
}

/* Visits the references of objects whose calls may find `o`, or be ambiguous, once it exists. */
static void each_earlier_call(struct walk *w, const struct object *o,
                              void (*visit)(struct walk *w, const struct object *caller,
                                            const struct ref *r))
{
    const struct catalog *c = w->d->catalog;
    size_t n = 0;
    const struct object *const *all =
        o->function != NULL ? catalog_functions(c, o->schema, o->name, &n) : NULL;

    for (size_t i = 0; i < n; i++) {
        if (all[i]->id >= o->id || !may_take_calls(o->function, all[i]->function))
            continue;
        for (const struct ref_link *l = refs_to(c, all[i]->id); l != NULL; l = l->next) {
            if (l->from->id != o->id && dump_is_printed(w->d, l->from->id))
                visit(w, catalog_object_by_id(c, l->from->id), l->ref);
        }
    }
}

static bool is_late_call(const struct dumper *d, const struct ref_link *l)
{
    if (l->from->trigger != NULL || l->from->policy != NULL)
        return dump_is_printed(d, l->from->schema);
    return l->ref->part == PART_CONSTRAINT && l->from->table != NULL &&
           l->from->table->constraints[l->ref->at].not_valid && dump_is_printed(d, l->from->id);
}

bool dump_comes_last(const struct dumper *d, const struct object *o)
{
    size_t n = 0;
    const struct object *const *all =
        o->function != NULL ? catalog_functions(d->catalog, o->schema, o->name, &n) : NULL;

    for (size_t i = 0; i < n; i++) {
        if (all[i]->id >= o->id || !may_take_calls(o->function, all[i]->function))
            continue;
        for (const struct ref_link *l = refs_to(d->catalog, all[i]->id); l != NULL; l = l->next) {
            if (is_late_call(d, l))
                return refs_to(d->catalog, o->id) == NULL;
        }
    }
    return false;
}

static void push_need(void *walk, const struct object *needed)
{
    push(walk, needed);
}

static void push_caller(struct walk *w, const struct object *caller, const struct ref *r)
{
    const struct refs some = refs_of_part(refs_of(w->d->catalog, caller), r->part, r->at);

    push(w, caller);
    if (caller->domain != NULL)
        dump_each_need(w->d->o, caller, push_need, w);
    for (size_t i = 0; caller->table != NULL && i < some.n; i++)
        push(w, needed_by(w->d->catalog, caller, &some.items[i]));
}

static void complete_caller(struct walk *w, const struct object *caller, const struct ref *r)
{
    *w->d->current = caller;
    if (is_missing(w->d, caller))
        return;
    if (caller->domain != NULL)
        dump_ready_domain_parts(w->d, caller);
    else if (r->part == PART_INDEX && dump_is_ready(w->d, caller, PART_INDEX, r->at))
        dump_create_index(w->d, caller, &caller->table->indexes[r->at]);
}

/* Cycles */

/* Is the reference in a view's query, or in a function's body or defaults? */
static bool is_replaceable(const struct object *o, const struct ref *r)
{
    if (o->function != NULL && o->function->aggregate == NULL)
        return r->part == PART_QUERY || r->form != REF_TYPE;
    return o->view != NULL && r->part == PART_QUERY;
}

static bool part_must_wait(const struct dumper *d, const struct object *o, enum ref_part part)
{
    const struct refs all = refs_of(d->catalog, o);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];

        if (r->part == part && is_replaceable(o, r) &&
            (o->function != NULL && r->id == o->id
                 ? is_missing(d, o)
                 : missing_for(d, o, r) != NULL ||
                       find_index_need(d, o, r, is_function_stand_in) != NULL))
            return true;
    }
    return false;
}

static bool must_wait(const struct dumper *d, const struct object *o)
{
    return part_must_wait(d, o, PART_QUERY) || part_must_wait(d, o, PART_OBJECT);
}

/* Does even a stand-in for `type` need `o`, other than as the type of a field? That is the one
 * place in a cycle where a column can still change. */
static bool is_built_on(const struct catalog *c, const struct object *type, const struct object *o)
{
    bool *seen = xcalloc(c->n_objects, sizeof *seen), found = false;
    struct {
        ARRAY_OF(const struct object *)
    } stack = {0};

    *ARRAY_PUSH(&stack) = type;
    while (stack.n > 0 && !found) {
        const struct object *from = stack.items[--stack.n];
        struct refs all;

        if (from == NULL || from == o || seen[from - c->objects])
            continue;
        seen[from - c->objects] = true;
        found = parent_of(c, from) == o;
        *ARRAY_PUSH(&stack) = parent_of(c, from);
        all = refs_of(c, from);
        for (size_t i = 0; i < all.n; i++) {
            const struct ref *r = &all.items[i];
            const struct object *needed = creator_of(c, needed_by(c, from, r));

            if (!is_early(r) || is_replaceable(from, r))
                continue;
            found |= needed == o && !contains(from, r);
            *ARRAY_PUSH(&stack) = needed;
        }
    }
    ARRAY_FINI(&stack);
    free(seen);
    return found;
}

/* The search visits an object twice at most: before and after it has passed an index. */
#define PAST_INDEX (UINT64_C(1) << 32)

static void add_early_needs(const struct dumper *d, const struct object *from,
                            const struct object *sought, uint64_t passed, struct uses *io)
{
    const struct refs all = refs_of(d->catalog, from);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const struct object *needed = creator_of(d->catalog, needed_by(d->catalog, from, r));
        struct uses of_index;

        /* A function that an index calls cannot have a stand-in, but a column can wait. */
        if (needed == NULL || !is_early(r) || (needed == sought && r->part == PART_COLUMN) ||
            (is_replaceable(from, r) && (passed == 0 || from->function == NULL)))
            continue;
        uses_add(io, passed | needed->id);
        of_index = index_needs(d, from, r);
        for (size_t i = 0; i < of_index.n; i++) {
            if (of_index.rows[i] != needed->id)
                uses_add(io, PAST_INDEX | of_index.rows[i]);
        }
        uses_fini(&of_index);
    }
}

/* Does even a stand-in for `type` name an index whose expressions need `o`, at any depth? */
static bool index_is_built_on(const struct dumper *d, const struct object *type,
                              const struct object *o)
{
    struct uses found = {.lists = true};
    bool is_needed;

    uses_add(&found, type->id);
    for (size_t at = 0; at < found.n; at++) {
        const struct object *from = catalog_object_by_id(d->catalog, (uint32_t)found.rows[at]);

        if (from != NULL && from != o)
            add_early_needs(d, from, o, found.rows[at] & PAST_INDEX, &found);
    }
    is_needed = uses_has(&found, PAST_INDEX | o->id);
    uses_fini(&found);
    return is_needed;
}

/* Does `type` need a column of `o` that follows column `at`? */
static bool needs_later_column(const struct dumper *d, const struct object *type,
                               const struct object *o, size_t at)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (const struct ref_link *l = refs_to(d->catalog, o->id); l != NULL; l = l->next) {
        const struct object *user = catalog_object_by_id(d->catalog, l->from->id);
        bool is_later = false;

        for (size_t i = at + 1; i < n; i++)
            is_later |= l->ref->column == columns[i].id;
        if (is_later && user != NULL && user != o &&
            (user == type || is_built_on(d->catalog, type, user) ||
             index_is_built_on(d, type, user)))
            return true;
    }
    return false;
}

/* An index's function may use the whole row, after which no column can change its type. So in such
 * a cycle the column is added later, as it first was. */
static void choose_awaited_columns(const struct dumper *d, const struct object *o)
{
    bool **awaited = &d->awaited[dump_index_of(d, o)];
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; object_query(o) == NULL && i < n; i++) {
        const struct object *type = type_of(d->catalog, &columns[i]);
        bool is_behind_index;

        if (columns[i].hidden || !type_is_record(columns[i].type) || !is_missing(d, type))
            continue;
        is_behind_index = index_is_built_on(d, type, o);
        if (!is_behind_index && !is_built_on(d->catalog, type, o))
            continue;
        if (*awaited == NULL)
            *awaited = arena_zalloc(d->mem, n * sizeof **awaited);
        (*awaited)[i] = true;
        d->is_used_early[dump_index_of(d, o)] |=
            is_behind_index && !needs_later_column(d, type, o, i);
    }
    for (size_t i = 1; *awaited != NULL && dump_appends_columns(d, o) && i < n; i++)
        (*awaited)[i] |= (*awaited)[i - 1];
}

/* Returns an object for which a function of the index that `r` names still stands in, or NULL. */
static const struct object *missing_for_calls(const struct dumper *d, const struct object *of,
                                              const struct ref *r)
{
    struct uses needs = index_needs(d, of, r);
    const struct object *missing = NULL;

    for (size_t i = 0; missing == NULL && i < needs.n; i++) {
        const struct object *f = catalog_object_by_id(d->catalog, (uint32_t)needs.rows[i]);
        const struct refs all =
            is_function_stand_in(d, f) ? refs_of(d->catalog, f) : (struct refs){0};

        for (size_t k = 0; missing == NULL && k < all.n; k++)
            missing = missing_for(d, f, &all.items[k]);
    }
    uses_fini(&needs);
    return missing;
}

/* Returns an object without which not even a stand-in for `o` can be created, or NULL. */
static const struct object *blocker_of(const struct dumper *d, const struct object *o)
{
    const struct refs all = refs_of(d->catalog, o);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *missing = missing_for(d, o, r);

        if (missing == NULL && is_early(r) && !is_replaceable(o, r))
            missing = missing_for_calls(d, o, r);
        if (missing != NULL && missing != o && is_early(r) && !is_replaceable(o, r) &&
            !(r->part == PART_COLUMN && dump_awaits_type(d, o, r->at)))
            return missing;
    }
    return is_missing(d, parent_of(d->catalog, o)) ? parent_of(d->catalog, o) : NULL;
}

static void give_types(const struct dumper *d, const struct object *o)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    *d->current = o;
    for (size_t i = 0; i < n; i++) {
        if (!dump_awaits_type(d, o, i) || is_missing(d, type_of(d->catalog, &columns[i])) ||
            (dump_appends_columns(d, o) && i > 0 && dump_awaits_type(d, o, i - 1)))
            continue;
        d->awaited[dump_index_of(d, o)][i] = false;
        if (o->composite != NULL)
            dump_emit(d, DUMP_DEFINITION, "ALTER TYPE %s ADD ATTRIBUTE %s %s", dump_name(d, o),
                      dump_ident(columns[i].name, d->mem), dump_type(d, &columns[i]));
        else if (!columns[i].hidden)
            dump_awaited_column(d, o, i);
    }
}

static void complete_stand_ins(struct walk *w)
{
    const struct dumper *d = w->d;

    for (const struct pending *p = w->untyped; p != NULL; p = p->below)
        give_types(d, p->object);
    for (struct pending **at = &w->stand_ins; *at != NULL;) {
        if (must_wait(d, (*at)->object)) {
            at = &(*at)->below;
            continue;
        }
        *d->current = (*at)->object;
        dump_named_indexes(d, (*at)->object, refs_of(d->catalog, (*at)->object), true);
        dump_replace_stand_in(d, (*at)->object);
        d->stands_in[dump_index_of(d, (*at)->object)] = false;
        *at = (*at)->below;
        at = &w->stand_ins; /* others may have waited for it */
    }
}

static void create(struct walk *w, const struct object *o)
{
    const struct dumper *d = w->d;
    const struct refs all = refs_of(d->catalog, o);

    each_earlier_call(w, o, complete_caller);
    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        if (ref_index(d->catalog, o, r) != NULL && !part_must_wait(d, o, r->part))
            dump_named_indexes(d, o, (struct refs){r, 1}, true);
    }
    *d->current = o;
    if (must_wait(d, o)) {
        add_pending(d, &w->stand_ins, o);
        d->stands_in[dump_index_of(d, o)] = true;
        dump_create_stand_in(d, o, !part_must_wait(d, o, PART_OBJECT));
    } else {
        dump_create_object(d, o);
    }
    if (d->awaited[dump_index_of(d, o)] != NULL)
        add_pending(d, &w->untyped, o);
    d->states[dump_index_of(d, o)] = DUMP_CREATED;
    complete_stand_ins(w);
}

static void create_with_needs(const struct dumper *d, const struct object *first)
{
    struct walk w = {.d = d};

    push(&w, first);
    while (w.top != NULL) {
        const struct object *o = w.top->object, *blocker;
        enum dump_state *state = &d->states[dump_index_of(d, o)];

        if (*state == DUMP_WAITING) {
            *state = DUMP_VISITING;
            choose_awaited_columns(d, o);
            push_needs(&w, o);
            each_earlier_call(&w, o, push_caller);
        } else if (*state == DUMP_CREATED) {
            w.top = w.top->below;
        } else if ((blocker = blocker_of(d, o)) != NULL &&
                   w.top->n_blocked < d->catalog->n_objects) {
            /* The walk goes round a cycle until it meets an object that can stand in. The bound
             * ends it if there is none. */
            add_pending(d, &w.top, blocker);
            w.top->n_blocked = w.top->below->n_blocked + 1;
        } else {
            create(&w, o);
        }
    }
}

void dump_create_all(const struct dumper *d)
{
    static const enum object_kind order[] = {
#define OBJECT_KIND(kind, ...) kind,
#include "sql/catalog/object_kinds.def"
    };

    for (size_t k = 0; k < sizeof order / sizeof order[0]; k++) {
        for (size_t i = 0; i < d->catalog->n_objects; i++) {
            const struct object *o = &d->catalog->objects[i];

            if (o->kind == order[k] && d->states[i] == DUMP_WAITING &&
                (o->sequence == NULL || !o->sequence->identity))
                create_with_needs(d, o);
        }
    }
}

/* Does nothing if `ix` is NULL or listed already. */
static void append_index(const struct index **list, size_t *io_n, const struct index *ix)
{
    for (size_t i = 0; i < *io_n; i++) {
        if (list[i] == ix)
            return;
    }
    if (ix != NULL)
        list[(*io_n)++] = ix;
}

/* ATTACH gives each index of the parent the first equal one of the partition. So a partition's
 * attached indexes come first, in the order in which the parent's are created: the keys, and then
 * the others. A partition that is printed alone may be attached later. */
size_t dump_order_indexes(const struct dumper *d, const struct table *t,
                          const struct index *out[CATALOG_INDEXES_MAX])
{
    const struct table *parent = partition_parent(d->catalog, t);
    const struct index *above[CATALOG_INDEXES_MAX];
    size_t n_above = parent != NULL ? dump_order_indexes(d, parent, above) : 0, n_early = 0, n = 0;

    append_index(out, &n, table_primary_key(t)); /* it becomes the first, even if it is not now */
    append_index(out, &n, table_has_row_id(t) ? NULL : &t->indexes[0]);
    for (size_t i = 0; !d->o->states_attached_indexes && i < n_above; i++) {
        if (partition_index_is_valid(d->catalog, parent, above[i])) /* others go by name */
            above[n_early++] = above[i];
    }
    n_above = d->o->states_attached_indexes ? n_above : n_early;
    for (size_t i = 0; i < n_above; i++)
        append_index(out, &n, dump_is_key(parent, above[i]) ? partition_index(t, above[i]) : NULL);
    for (size_t i = 0; i < n_above; i++)
        append_index(out, &n, partition_index(t, above[i]));
    for (size_t i = table_has_row_id(t); i < t->n_indexes; i++)
        append_index(out, &n, &t->indexes[i]);
    return n;
}
