/*
 * cascade.c - repeats the actions of foreign keys, which the binary log does not have.
 *
 * The destination's own foreign keys cannot do that, because an update is written as a delete and
 * an insert.
 */
#include "tools/import/follow/changes.h"

#include "tools/import/error.h"
#include "tools/import/text.h"

enum { CASCADE_DEPTH_MAX = 32 }; /* InnoDB stops at 15. */

struct parent_change {
    const struct followed_table *table;
    const char **old, **new;
    int depth;
};

/* Returns the action that a key of `child` takes, or NULL. */
static const char *action_of(const struct parent_change *p, const struct followed_table *child,
                             const struct source_key *key)
{
    const char *action = p->new == NULL ? key->on_delete : key->on_update;
    bool is_changed = p->new == NULL;

    if (!action_cascades(action) || child->phase == PHASE_WAITING ||
        strcasecmp(key->parent, p->table->definition->name) != 0)
        return NULL;
    for (size_t i = 0; i < key->parts.n; i++) {
        size_t column = record_column(p->table, key->parent_columns.items[i]);

        if (p->old[column] == NULL)
            return NULL;
        is_changed = is_changed || !same_text(p->old[column], p->new[column]);
    }
    return is_changed ? action : NULL;
}

bool cascade_is_needed(const struct shard *s, const struct followed_table *t, const char **old,
                       const char **new)
{
    const struct parent_change p = {t, old, new, 0};

    for (size_t i = 0; t->is_cascade_parent && i < s->tables->n; i++) {
        const struct followed_table *child = &s->tables->items[i];

        for (size_t k = 0; k < child->definition->keys.n; k++)
            if (action_of(&p, child, &child->definition->keys.items[k]) != NULL)
                return true;
    }
    return false;
}

bool cascade_awaits_parent(const struct table_set *set, const struct followed_table *t,
                           bool counts_itself)
{
    for (size_t k = 0; k < t->definition->keys.n; k++) {
        const struct source_key *key = &t->definition->keys.items[k];
        const struct followed_table *parent =
            key_cascades(key) ? table_set_find(set, key->parent) : NULL;

        if (parent != NULL && parent->phase != PHASE_COPIED && (counts_itself || parent != t))
            return true;
    }
    return false;
}

bool cascade_may_miss_rows(const struct table_set *set, const struct followed_table *t)
{
    for (size_t k = 0; k < t->definition->keys.n; k++) {
        const struct source_key *key = &t->definition->keys.items[k];
        const struct followed_table *parent =
            key_cascades(key) ? table_set_find(set, key->parent) : NULL;

        for (size_t i = 0; parent != NULL && i < key->parts.n; i++) {
            const char *type = source_table_column(t->definition, key->parts.items[i].column)->type;

            if (text_in_list(bytes_str(type), "char varchar"))
                return true;
        }
        if (parent != NULL && parent != t && cascade_may_miss_rows(set, parent))
            return true;
    }
    return false;
}

static void put_statement(struct buf *sql, const struct parent_change *p,
                          const struct followed_table *child, const struct source_key *key,
                          const char *action, struct arena *mem)
{
    bool sets_null = strcmp(action, "SET NULL") == 0, deletes = p->new == NULL && !sets_null;
    struct buf condition = {0};

    buf_printf(sql, "%s %s", deletes ? "DELETE FROM" : "UPDATE", child->target->sql_name);
    for (size_t i = 0; i < key->parts.n; i++) {
        const struct target_column *c =
            &child->target->columns[record_column(child, key->parts.items[i].column)];
        size_t from = record_column(p->table, key->parent_columns.items[i]);
        const char *name = text_quoted(mem, '"', c->name);
        const char *old = text_quoted(mem, '\'', p->old[from]);

        if (source_column_ignores_case(child->definition, c->source))
            buf_printf(&condition, " AND lower(%s) = lower(%s)", name, old);
        else
            buf_printf(&condition, " AND %s = %s", name, old);
        if (!deletes)
            buf_printf(sql, "%s%s = %s", i > 0 ? ", " : " SET ", name,
                       sets_null || p->new[from] == NULL ? "NULL"
                                                         : text_quoted(mem, '\'', p->new[from]));
    }
    buf_printf(sql, " WHERE %s%s", child->owner, text_of(&condition));
    if (child->is_cascade_parent)
        buf_printf(sql, " RETURNING %s", child->target->column_list);
    buf_fini(&condition);
}

static enum status cascade(struct shard *s, const struct parent_change *p, struct err *err);

static enum status apply_action(struct shard *s, const struct parent_change *p,
                                const struct followed_table *child, const struct source_key *key,
                                const char *action, struct err *err)
{
    bool deletes = p->new == NULL &&strcmp(action, "CASCADE") == 0;
    size_t record_bytes = child->target->n_columns * sizeof(const char *);
    struct records changed = {0};
    struct mrd_rows *rows;
    struct buf sql = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    put_statement(&sql, p, child, key, action, &mem);
    st = destination_query(s->destination, &rows, err, "%s", text_of(&sql));
    while (st == ST_OK && child->is_cascade_parent && mrd_next(rows) == MRD_OK)
        *ARRAY_PUSH(&changed) = record_from_destination(child, rows, &mem);
    mrd_rows_close(rows);
    for (size_t r = 0; st == ST_OK && r < changed.n; r++) {
        const char **old = memcpy(arena_alloc(&mem, record_bytes), changed.items[r], record_bytes);
        struct parent_change next = {child, old, deletes ? NULL : changed.items[r], p->depth + 1};

        for (size_t i = 0; !deletes && i < key->parts.n; i++)
            old[record_column(child, key->parts.items[i].column)] =
                p->old[record_column(p->table, key->parent_columns.items[i])];
        st = cascade(s, &next, err);
    }
    ARRAY_FINI(&changed);
    buf_fini(&sql);
    arena_fini(&mem);
    return st;
}

static enum status cascade(struct shard *s, const struct parent_change *p, struct err *err)
{
    enum status st = ST_OK;

    if (p->depth > CASCADE_DEPTH_MAX)
        return import_error(err, "a cascade is more than %d levels deep", CASCADE_DEPTH_MAX);
    for (size_t i = 0; i < s->tables->n; i++) {
        const struct followed_table *child = &s->tables->items[i];

        for (size_t k = 0; k < child->definition->keys.n; k++) {
            const struct source_key *key = &child->definition->keys.items[k];
            const char *action = action_of(p, child, key);

            if (action != NULL)
                TRY(apply_action(s, p, child, key, action, err));
        }
    }
out:
    return st;
}

enum status cascade_apply(struct shard *s, const struct followed_table *t, const char **old,
                          const char **new, struct err *err)
{
    enum status st = shard_begin(s, err);

    return st == ST_OK ? cascade(s, &(struct parent_change){t, old, new, 0}, err) : st;
}
