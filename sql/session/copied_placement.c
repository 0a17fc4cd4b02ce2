#include "sql/session/copied_placement.h"

#include "placement/core/policy.h"
#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/session/session_hooks.h"

static enum status check_text(struct session *s, const char *text, struct err *err)
{
    struct policy policy;

    if (text == NULL || policy_parse(bytes_str(text), &policy, NULL) != ST_OK)
        return ST_OK;
    return s->db->hooks->check_placement(s, &policy, err);
}

enum status copied_placement_check(struct session *s, const struct catalog *c,
                                   const struct table *t, struct err *err)
{
    const struct placed_rows *rows = place_rows(c, t);
    enum status st;

    TRY(check_text(s, place_own(c, &(struct place){.table = t}), err));
    for (size_t i = 0; i < t->n_indexes; i++)
        TRY(check_text(s, place_own(c, &(struct place){.table = t, .index = &t->indexes[i]}), err));
    for (size_t i = 0; rows != NULL && i < rows->n; i++)
        TRY(check_text(s, rows->values[i].policy, err));
out:
    return st;
}

enum status copied_placement_check_like(struct session *s, const struct stmt *stmt, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; stmt->kind == STMT_CREATE_TABLE && i < stmt->create_table->n_likes; i++) {
        const struct object *model =
            names_find(s->catalog, s->env.path, &stmt->create_table->likes[i].table);

        if (model != NULL && model->table != NULL &&
            (stmt->create_table->likes[i].parts & (LIKE_STORAGE | LIKE_INDEXES)) != 0)
            TRY(copied_placement_check(s, s->catalog, model->table, err));
    }
out:
    return st;
}
