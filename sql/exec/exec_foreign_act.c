/* A key that others may refer to has gone: no child must be left, or what its constraint says is done with them. */
#include "base/check.h"
#include "sql/catalog/partition_image.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/table_job.h"
#include "sql/exec/exec_foreign_batch.h"
#include "sql/exec/exec_foreign_find.h"
#include "sql/exec/exec_route.h"
#include "sql/exec/exec_trigger.h"
#include "sql/expr/author.h"
#include "sql/limits.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"
#include "txn/gateway/prefetch.h"

/* NO ACTION and RESTRICT */

enum status gone_key(struct foreign *f, const struct event *e, struct bytes *out, struct err *err)
{
    const struct link *l = e->link;
    struct datum *row = arena_zalloc(f->e.row_mem, l->parent->n_columns * sizeof *row);
    enum status st = ST_OK;

    for (size_t i = 0; i < l->foreign->n; i++)
        row[l->parent_columns[i]] = e->values[i];
    buf_reset(&f->key);
    TRY(row_key(&f->key, l->parent, l->key, row, err));
    *out = arena_copy(f->e.row_mem, buf_bytes(&f->key));
out:
    return st;
}

static enum status key_is_back(struct foreign *f, const struct event *e, bool *out, struct err *err)
{
    struct bytes key, value;
    enum status st = ST_OK;

    TRY(gone_key(f, e, &key, err));
    st = txn_get_newest(f->e.txn, key, TXN_LOCK_SHARED, f->e.row_mem, &value, err);
    *out = st == ST_OK;
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    return st;
}

static __attribute__((noinline)) enum status
still_referenced(const struct foreign *f, const struct event *e, struct err *err)
{
    const struct link *l = e->link;
    char key[SHOWN_KEY_MAX] = "";

    (void)err_set(
        err, ST_REJECT, SQLSTATE_FOREIGN_KEY_VIOLATION,
        "update or delete on table \"%s\" violates foreign key constraint \"%s\" on table "
        "\"%s\"",
        l->parent->name, l->constraint->name, l->child->name);
    (void)err_table(err, l->child->schema_name, l->child->name, NULL, l->constraint->name);
    shown_key(key, sizeof key, f->e.env, l->parent, l->parent_columns, e->values, l->foreign->n);
    return err != NULL &&
                   rights_error_shows_key(f->e.env, l->parent, l->parent_columns, l->foreign->n)
               ? err_detail(err, "Key %s is still referenced from table \"%s\".", key,
                            l->child->name)
               : ST_REJECT;
}

static enum status refuse_children(struct foreign *f, const struct event *e, bool if_gone,
                                   struct err *err)
{
    bool back = false, referenced;
    enum status st = ST_OK;

    if (if_gone)
        TRY(key_is_back(f, e, &back, err));
    if (back)
        return ST_OK;
    TRY(children_exist(f, e, &referenced, err));
    if (referenced)
        st = still_referenced(f, e, err);
out:
    return st;
}

/* CASCADE, SET NULL, SET DEFAULT */

/* Switches to the owner of the child table, whose record is stored in `owner`. */
static struct acting act_as_owner(struct foreign *f, const struct table *child,
                                  struct func_user *owner)
{
    const struct func_env *env = f->e.env;

    *owner = roles_owner_of(f->e.catalog, child, env->user);
    if (env->user == NULL || env->user->role == owner->role)
        return (struct acting){0};
    owner->is_job = true; /* a superuser lends its rights to no other role's code (expr/author.h) */
    return acting_begin(env, owner);
}

static enum status rules_of(struct foreign *f, const struct table *t,
                            const struct table_rules **out, struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.mem};
    struct child_rules *r = f->rules;
    enum status st = ST_OK;

    while (r != NULL && r->table != t)
        r = r->next;
    if (r == NULL) {
        struct func_user owner;
        const struct acting acting = act_as_owner(f, t, &owner);

        r = arena_alloc(f->e.mem, sizeof *r);
        r->table = t;
        r->next = f->rules;
        st = bind_rules(&opts, t, &r->rules, err);
        acting_end(acting);
        TRY(st);
        f->rules = r;
    }
    *out = &r->rules;
out:
    return st;
}

static enum status default_value(struct foreign *f, const struct column *c, struct datum *out,
                                 struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.row_mem};
    struct eval ev = {.env = f->e.env, .mem = f->e.row_mem};
    struct bx *value;
    enum status st = ST_OK;

    TRY(bind_column_default(&opts, c, &value, err));
    TRY(bx_eval(value, &ev, out, err));
out:
    return st;
}

/* The parent's new key, as the child's type has it. */
static enum status converted(struct foreign *f, const struct datum *v, const struct column *c,
                             struct datum *out, struct err *err)
{
    enum status st = ST_OK;

    *out = *v;
    if (v->type != c->type && !v->null)
        TRY(cast_run(cast_find(v->type, c->type, CAST_ASSIGNMENT), f->e.env, v, f->e.row_mem, out,
                     err));
    out->type = c->type;
    TRY(typmod_apply(c->type, c->typmod, CAST_ASSIGNMENT, f->e.row_mem, out, err));
out:
    return st;
}

static bool is_set(const struct foreign_key *k, bool deleted, size_t i)
{
    if (!deleted || k->n_set == 0)
        return true;
    for (size_t j = 0; j < k->n_set; j++) {
        if (k->set_columns[j] == k->columns[i])
            return true;
    }
    return false;
}

/* What the action makes of a child's row. */
static enum status changed_child(struct foreign *f, const struct event *e, enum fk_action action,
                                 struct datum *row, struct err *err)
{
    const struct link *l = e->link;
    enum status st = ST_OK;

    for (size_t i = 0; i < l->foreign->n; i++) {
        const struct column *c = &l->child->columns[l->columns[i]];
        struct datum *v = &row[l->columns[i]];

        if (!is_set(l->foreign, e->fresh == NULL, i))
            continue;
        if (action == FK_CASCADE)
            TRY(converted(f, &e->fresh[i], c, v, err));
        else if (action == FK_SET_DEFAULT)
            TRY(default_value(f, c, v, err));
        else
            *v = datum_null(c->type);
    }
out:
    return st;
}

bool cascade_changes_keys(const struct event *e)
{
    const struct link *l = e->link;

    if (e->fresh == NULL || event_action(e) != FK_CASCADE || table_has_computed(l->child))
        return false;
    for (size_t i = 0; i < l->child->n_indexes; i++) {
        const struct index *ix = &l->child->indexes[i];

        for (size_t k = 0; ix->unique && k < ix->n_parts * l->n; k++) {
            if (ix->parts[k / l->n].column == l->columns[k % l->n])
                return true;
        }
    }
    return false;
}

void cascade_prefetch(struct foreign *f, const struct event *e, const struct datum *old)
{
    const struct table *t = e->link->child;
    struct write_env w = {.txn = f->e.txn, .pool = f->e.pool, .table = t};
    struct datum *fresh = arena_alloc(f->e.row_mem, t->n_columns * sizeof *fresh);
    struct err ignored; /* the action raises it */

    memcpy(fresh, old, t->n_columns * sizeof *fresh);
    if (changed_child(f, e, FK_CASCADE, fresh, &ignored) == ST_OK)
        write_prefetch_keys(&w, old, fresh);
}

/* Prefetches the new keys of the next children, from number `first` on. */
static enum status prefetch_children(struct foreign *f, const struct event *e,
                                     struct row_buffer *children, size_t first, struct err *err)
{
    enum status st = ST_OK;

    txn_prefetch_begin(f->e.txn);
    for (size_t i = first; i < children->n && i < first + TXN_GETS_MAX; i++) {
        const struct datum *row;

        arena_reset(f->e.row_mem);
        TRY(buffer_read(children, i, f->e.row_mem, &row, err));
        cascade_prefetch(f, e, row);
    }
    st = txn_prefetch_fetch(f->e.txn, NULL, err);
out:
    return st;
}

/* As in PostgreSQL, an action is a statement on the table that declares the constraint. Either set
 * is NULL if none of it can fire. */
struct link_triggers {
    const struct bound_triggers *row;       /* of the child */
    const struct bound_triggers *statement; /* of that table */
    const struct table *image; /* of the child, if that table is another one and has triggers */
    struct child_router *moves;
};

/* Routes children that leave their partition. It is filled in when the first one does. */
struct child_router {
    struct dml update;         /* of the table that declares the constraint */
    const struct table *image; /* of the child */
    struct router *router;
};

/* The triggers of the children, while an action changes them. */
struct action_triggers {
    struct trigger_target target, statement; /* their `triggers` are as in link_triggers */
    const struct table *image;
    enum trigger_event event;
    uint64_t view; /* of the time when the children were found */
    bool skipped;  /* a trigger has kept a child as it was */
};

static enum status fire_before_statement(struct foreign *f, const struct event *e,
                                         struct action_triggers *a, struct err *err)
{
    struct func_user owner;
    const struct acting acting = act_as_owner(f, e->link->child, &owner);
    enum status st = triggers_begin_statement(&a->statement, a->event, err);

    acting_end(acting);
    return st;
}

static enum status bind_link_triggers(struct foreign *f, struct link *l, struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.mem};
    struct link_triggers *all = arena_zalloc(f->e.mem, sizeof *all);
    const struct table *declaring = declaring_table(f->e.catalog, l);
    enum status st;

    TRY(bind_triggers(&opts, catalog_object_by_id(f->e.catalog, l->child->id),
                      TRIGGER_UPDATE | TRIGGER_DELETE, &all->row, err));
    all->statement = all->row;
    if (declaring != l->child)
        TRY(bind_triggers(&opts, catalog_object_by_id(f->e.catalog, declaring->id),
                          TRIGGER_UPDATE | TRIGGER_DELETE, &all->statement, err));
    if (declaring != l->child && all->statement != NULL)
        TRY(partition_image(f->e.catalog, partition_layout(f->e.catalog, declaring, f->e.mem),
                            l->child->id, f->e.mem, &all->image, err));
    all->moves = arena_zalloc(f->e.mem, sizeof *all->moves);
    l->triggers = all;
out:
    return st;
}

/* `places` leads from the child's columns to those of the triggers' table; NULL if that is it. */
static enum status make_target(struct foreign *f, const struct event *e,
                               const struct bound_triggers *triggers, const uint16_t *places,
                               struct trigger_target *out, struct err *err)
{
    const struct link *l = e->link;
    const struct table_rules *rules;
    bool *assigned;
    enum status st;

    if (triggers == NULL)
        return ST_OK;
    assigned = arena_zalloc(&f->event_mem, triggers->table->n_columns);
    for (size_t i = 0; i < l->n; i++)
        assigned[places != NULL ? places[l->columns[i]] : l->columns[i]] =
            is_set(l->foreign, e->fresh == NULL, i);
    TRY(rules_of(f, triggers->table, &rules, err));
    triggers_add_generated(triggers, rules, assigned);
    *out = (struct trigger_target){.run = f->e.run,
                                   .triggers = triggers,
                                   .rules = rules,
                                   .assigned = assigned,
                                   .mem = f->e.row_mem};
out:
    return st;
}

static enum status begin_triggers(struct foreign *f, const struct event *e,
                                  struct action_triggers *out, struct err *err)
{
    struct link *l = (struct link *)(uintptr_t)e->link; /* ours, of f->links */
    enum status st = ST_OK;

    if (f->e.run == NULL)
        return ST_OK;
    if (l->triggers == NULL) {
        struct func_user owner;
        const struct acting acting = act_as_owner(f, e->link->child, &owner);

        st = bind_link_triggers(f, l, err);
        acting_end(acting);
        TRY(st);
    }
    if (l->triggers->row == NULL && l->triggers->statement == NULL)
        return ST_OK;
    f->fired = true;
    out->image = l->triggers->image;
    out->event =
        event_action(e) == FK_CASCADE && e->fresh == NULL ? TRIGGER_DELETE : TRIGGER_UPDATE;
    TRY(make_target(f, e, l->triggers->row, NULL, &out->target, err));
    TRY(make_target(f, e, l->triggers->statement, out->image != NULL ? out->image->places : NULL,
                    &out->statement, err));
    if (out->statement.triggers != NULL)
        TRY(fire_before_statement(f, e, out, err));
    out->view = txn_view_open(f->e.txn);
out:
    return st;
}

static enum status before_child(struct action_triggers *a, struct write_env *w,
                                const struct datum *old, struct datum *fresh, bool *out_proceed,
                                struct err *err)
{
    enum status st;

    *out_proceed = true;
    if (a->target.triggers == NULL ||
        (a->target.triggers->before_row & (fresh == NULL ? TRIGGER_DELETE : TRIGGER_UPDATE)) == 0)
        return ST_OK;
    TRY(triggers_before_row(&a->target, old, fresh, out_proceed, err));
    a->skipped |= !*out_proceed;
    if (*out_proceed)
        TRY(triggers_check_unchanged(w, a->view, old, fresh == NULL, err));
out:
    return st;
}

/* Resets row_mem. */
static enum status after_child(struct foreign *f, const struct action_triggers *a,
                               const struct table *t, const struct datum *old,
                               const struct datum *fresh, struct err *err)
{
    enum status st = ST_OK;

    if (a->target.triggers != NULL)
        TRY(triggers_after_row(&a->target, old, fresh, err));
    if (a->image != NULL) /* for the transition tables of the partitioned table */
        TRY(triggers_after_row(&a->statement, image_row(a->image, old, f->e.row_mem),
                               image_row(a->image, fresh, f->e.row_mem), err));
    TRY(foreign_note(f, t, old, fresh, err));
out:
    return st;
}

static enum status open_router(struct foreign *f, const struct link *l, struct err *err)
{
    struct bind_options opts = {.catalog = f->e.catalog, .env = f->e.env, .mem = f->e.mem};
    const struct table *layout =
        partition_layout(f->e.catalog, declaring_table(f->e.catalog, l), f->e.mem);
    struct child_router *r = l->triggers->moves;
    enum status st;

    r->update = (struct dml){
        .kind = DML_UPDATE, .table = layout, .assigned = arena_zalloc(f->e.mem, layout->n_columns)};
    TRY(bind_rules(&opts, layout, &r->update.rules, err));
    TRY(partition_image(f->e.catalog, layout, l->child->id, f->e.mem, &r->image, err));
    r->router = router_new(f->e.run, &r->update);
out:
    return st;
}

/* The second half of a move. *out_done is false if a trigger has discarded the row. */
static enum status insert_moved(struct foreign *f, const struct dml *to, struct write_env w,
                                struct datum *row, bool *out_done, struct err *err)
{
    struct trigger_target target = {.run = f->e.run, .triggers = to->triggers, .mem = w.mem};
    struct rules_env rules = {.table = to->table->original, .env = w.env, .mem = w.mem};
    struct write_conflict conflict;
    enum status st;

    w.table = rules.table;
    *out_done = true;
    TRY(residency_await(f->e.run, w.table, err));
    if (to->triggers != NULL)
        TRY(triggers_before_row(&target, NULL, row, out_done, err));
    if (!*out_done)
        return ST_OK;
    TRY(rules_of(f, w.table, &rules.rules, err));
    TRY(rules_complete(&rules, row, err));
    TRY(rules_check(&rules, row, err));
    TRY(write_find_conflict(&w, row, 0, false, &conflict, err));
    if (conflict.index != NULL)
        return write_duplicate(&w, conflict.index, row, err);
    TRY(write_insert(&w, row, err));
    if (to->triggers != NULL)
        TRY(triggers_after_row(&target, NULL, row, err));
out:
    return st;
}

/* As with an UPDATE, the partitions see a DELETE and an INSERT, and their parent an UPDATE. */
static enum status move_child(struct foreign *f, const struct link *l, struct action_triggers *a,
                              struct write_env *w, const struct datum *old,
                              const struct datum *fresh, struct err *err)
{
    const struct child_router *r = l->triggers->moves;
    const struct func_catalog *session = f->e.env->catalog;
    const struct dml *to = NULL;
    struct datum *row;
    bool done = true;
    enum status st = ST_OK;

    if (r->router == NULL)
        TRY(open_router(f, l, err));
    row = image_row(r->image, fresh, w->mem);
    TRY(router_by_key(r->router, row, w->mem, &to, err));
    if (session != NULL && to->table->original->owner != l->child->owner)
        TRY(session->check_storage(session->arg, to->table->id, err));
    TRY(before_child(a, w, old, NULL, &done, err));
    if (!done)
        return ST_OK;
    f->fired = true; /* the children that a batch has listed are no longer complete */
    TRY(write_move_out(w, old, to->table, err));
    if (a->target.triggers != NULL)
        TRY(triggers_after_row(&a->target, old, NULL, err));
    router_place(r->router, to, row, w->mem);
    row = image_to_original(to->table, row, w->mem);
    TRY(insert_moved(f, to, *w, row, &done, err));
    if (done && a->image != NULL)
        TRY(triggers_after_row(&a->statement, image_row(a->image, old, w->mem),
                               image_row(to->table, row, w->mem), err));
    TRY(foreign_note_move(f, l->child, old, to->table->original, done ? row : NULL, err));
out:
    return st;
}

static bool action_assigns(const void *event, uint16_t column)
{
    const struct event *e = event;

    for (size_t i = 0; i < e->link->foreign->n; i++)
        if (e->link->columns[i] == column && is_set(e->link->foreign, e->fresh == NULL, i))
            return true;
    return false;
}

/* Values of a fixed size count as one byte, so replacing one by another is no growth. */
static size_t row_weight(const struct table *t, const struct datum *row)
{
    size_t bytes = 0;

    for (const struct datum *d = row; d < row + t->n_columns; d++) {
        if (d->null)
            continue;
        bytes += type_ops(d->type)->form == FORM_BYTES     ? d->s.len
                 : type_ops(d->type)->form == FORM_NUMERIC ? numeric_size(d->n)
                                                           : 1;
    }
    return bytes;
}

/* A DELETE must work above a storage quota, so only an action that enlarges a row is refused. */
static enum status check_growth(const struct foreign *f, const struct table *t,
                                const struct datum *old, const struct datum *fresh, struct err *err)
{
    const struct func_catalog *session = f->e.env->catalog;

    return session != NULL && row_weight(t, fresh) > row_weight(t, old)
               ? session->check_storage(session->arg, t->id, err)
               : ST_OK;
}

static enum status change_child(struct foreign *f, const struct event *e, struct action_triggers *a,
                                struct datum *old, struct err *err)
{
    enum fk_action action = event_action(e);
    const struct table *t = e->link->child;
    struct write_env w = {.txn = f->e.txn,
                          .pool = f->e.pool,
                          .mem = f->e.row_mem,
                          .table = t,
                          .catalog = f->e.catalog,
                          .env = f->e.env,
                          .moved = f->e.moved,
                          .freed = f->e.freed};
    struct rules_env rules = {.table = t, .env = f->e.env, .mem = f->e.row_mem};
    struct datum *fresh = NULL;
    bool proceed, stays = true;
    enum status st = ST_OK;

    if (table_has_computed(t)) {
        TRY(rules_of(f, t, &rules.rules, err));
        TRY(rules_compute(&rules, old, err));
    }
    if (action != FK_CASCADE || e->fresh != NULL) {
        fresh = arena_alloc(f->e.row_mem, t->n_columns * sizeof *fresh);
        memcpy(fresh, old, t->n_columns * sizeof *fresh);
        TRY(changed_child(f, e, action, fresh, err));
    }
    TRY(before_child(a, &w, old, fresh, &proceed, err));
    if (!proceed)
        return ST_OK;
    if (fresh == NULL) {
        TRY(write_delete(&w, old, err));
        return after_child(f, a, t, old, NULL, err);
    }
    TRY(rules_of(f, t, &rules.rules, err));
    if (a->target.triggers != NULL && (a->target.triggers->before_row & TRIGGER_UPDATE) != 0)
        TRY(rules_complete(&rules, fresh, err));
    else
        TRY(rules_complete_update(&rules, action_assigns, e, fresh, err));
    TRY(check_growth(f, t, old, fresh, err));
    if (e->link->constraint->parent_id != 0 && f->e.run != NULL)
        TRY(rules_fit_partition(&rules, fresh, &stays, err));
    if (!stays)
        return move_child(f, e->link, a, &w, old, fresh, err);
    TRY(rules_check_update(&rules, NULL, old, fresh, err));
    TRY(write_update(&w, old, fresh, err));
    TRY(batch_note_update(f, t, old, fresh, err));
    /* The child's type may round the new key back to the old one. foreign_note() checks only keys
     * that change. */
    if ((action == FK_CASCADE || a->target.triggers != NULL) &&
        !columns_differ(old, fresh, e->link->columns, e->link->n))
        TRY(note_child(f, e->link, fresh, err));
    TRY(after_child(f, a, t, old, fresh, err));
out:
    return st;
}

/* As the owner of the children's table, like PostgreSQL: its defaults and checks must not get the rights of whoever changes a parent. */
static enum status change_children(struct foreign *f, const struct event *e,
                                   struct row_buffer *children, struct action_triggers *a,
                                   struct err *err)
{
    const struct func_env *env = f->e.env;
    struct func_user owner;
    const struct acting acting = act_as_owner(f, e->link->child, &owner);
    enum status st = ST_OK;

    for (size_t i = 0; i < children->n; i++) {
        const struct datum *row;

        if (i % TXN_GETS_MAX == 0 && cascade_changes_keys(e))
            TRY(prefetch_children(f, e, children, i, err));
        arena_reset(f->e.row_mem);
        TRY(buffer_read(children, i, f->e.row_mem, &row, err));
        TRY(change_child(f, e, a, copy_row(row, children->width, f->e.row_mem), err));
        TRY(limit_time(env, err));
    }
out:
    acting_end(acting);
    return st;
}

/* PostgreSQL runs an action as a trigger, so all that it evaluates is one level deeper. */
static void add_trigger_depth(const struct foreign *f, int levels)
{
    if (f->e.run != NULL) /* then the environment is the session's, which keeps the count */
        ((struct func_env *)(uintptr_t)f->e.env)->trigger_depth += levels;
}

static enum status check_not_tentative(const struct link *l, struct err *err)
{
    if (!constraint_is_tentative(l->constraint))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "foreign key \"%s\" cannot change rows of table \"%s\" while it is being added",
                  l->constraint->name, l->child->name);
    return err_hint(err, "Retry when the job that validates it has ended. A key that is added NOT "
                         "VALID and then validated acts at once.");
}

enum status settle_parent(struct foreign *f, const struct event *e, struct err *err)
{
    enum fk_action action = event_action(e);
    unsigned published = action == FK_CASCADE && e->fresh == NULL ? PUBLISH_DELETE : PUBLISH_UPDATE;
    struct row_buffer children;
    struct action_triggers a = {0};
    enum status st = ST_OK;

    if (action == FK_NO_ACTION || action == FK_RESTRICT)
        return refuse_children(f, e, action == FK_NO_ACTION, err);
    buffer_init_apart(&children, f->e.spill, &f->found_mem, e->link->child->n_columns);
    add_trigger_depth(f, 1);
    TRY(begin_triggers(f, e, &a, err));
    TRY(children_find(f, e, &children, err));
    if (children.n > 0) {
        TRY(check_not_tentative(e->link, err));
        TRY(publication_check_identity(f->e.catalog, e->link->child, published, err));
        TRY(change_children(f, e, &children, &a, err));
    }
    /* The default may be the key that has gone, and a trigger must not leave an orphan. */
    if (action == FK_SET_DEFAULT || a.skipped)
        TRY(refuse_children(f, e, true, err));
    if (a.statement.triggers != NULL)
        TRY(triggers_end_statement(&a.statement, a.event, err));
out:
    add_trigger_depth(f, -1);
    if (a.view != 0)
        txn_view_close(f->e.txn, a.view);
    buffer_clear(&children);
    return st;
}
