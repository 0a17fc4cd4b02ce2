#include "sql/recovery/table_restore_late.h"

#include "base/text.h"
#include "sql/recovery/restore/captures.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/session_dump.h"

/* A drop of the restored objects takes the index along if it uses one, or names such an index. */
static bool is_dependent_index(const struct restore_spec *r, const struct catalog *then,
                               const struct object *table, const struct index *ix)
{
    const struct refs some =
        refs_of_part(refs_of(then, table), PART_INDEX, (size_t)(ix - table->table->indexes));

    if (restore_creates(r, then, table))
        return false;
    for (const struct ref *k = some.items; k < some.items + some.n; k++) {
        const struct object *needed = ref_target(then, table, k);

        if (needed != NULL && (k->form == REF_INDEX_NAME || restore_creates(r, then, needed)))
            return true;
    }
    return false;
}

static bool names_dependent_index(struct restore_run *run, const struct catalog *then,
                                  const struct object *o, const struct catalog *today)
{
    const struct refs all = refs_of(then, o);

    for (const struct ref *k = all.items; k < all.items + all.n; k++) {
        const struct index *ix = ref_index(then, o, k);

        if (ix != NULL && is_dependent_index(&run->request, then, ref_target(then, o, k), ix) &&
            (today == NULL || ref_index(today, o, k) == NULL))
            return true;
    }
    return false;
}

bool restore_needs_late(const struct catalog *then, const struct object *o, struct refs some,
                        const bool *is_late)
{
    for (const struct ref *k = some.items; k < some.items + some.n; k++) {
        const struct object *needed = ref_target(then, o, k);

        if (needed != NULL && needed != o && is_late[needed - then->objects])
            return true;
    }
    return false;
}

bool *restore_late_objects(struct restore_run *run, const struct catalog *then,
                           const struct catalog *today)
{
    const struct restore_spec *r = &run->request;
    bool *is_late = arena_zalloc(&run->mem, then->n_objects + 1);

    for (bool has_grown = r->dependents; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < r->n_objects; i++) {
            const struct object *o = catalog_object_by_id(then, r->objects[i]);

            if ((o->view != NULL || o->function != NULL || o->domain != NULL) &&
                !is_late[o - then->objects] &&
                (names_dependent_index(run, then, o, today) ||
                 restore_needs_late(then, o, refs_of(then, o), is_late)))
                is_late[o - then->objects] = has_grown = true;
        }
    }
    return is_late;
}

static void append_statement(void *sql, const struct dump_statement *statement)
{
    buf_printf(sql, "%s;", statement->sql);
}

/* RT10: the guard takes the restored definitions for bound, but this one finds its names now. */
static enum status run_guarded(struct restore_run *run, const char *sql, struct err *err)
{
    enum status st;

    run->guard.has_bound = false;
    run->guard.checked_from = 0;
    st = restore_index_sql(run, sql, NULL, NULL, NULL, err);
    run->guard.has_bound = true;
    return st;
}

enum status restore_create_late(struct restore_run *run, struct catalog *then,
                                const struct object *o, struct err *err)
{
    struct dump_options options = restore_dump_options(run);
    struct session_names saved;
    const struct object *is;
    struct buf sql = {0};
    enum status st;

    TRY(session_catalog(run->session, err));
    if (restore_find_capture(&run->request, run->then, catalog_object_by_id(run->then, o->id),
                             run->session->catalog, &run->mem)
            .is_column)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "a column that it uses was renamed");
    options.catalog = then;
    options.emit = append_statement;
    options.arg = &sql;
    session_enter_catalog(run->session, then, &saved);
    dump_objects(&options, &o, 1);
    session_leave_catalog(run->session, &saved);
    TRY(run_guarded(run, buf_finish(&sql, &run->mem), err));
    TRY(session_catalog(run->session, err));
    is = restore_namesake(then, o, run->session->catalog, &run->mem);
    if (is != NULL && o->domain == NULL)
        st = restore_check_columns(then, o, run->session->catalog, is, &run->mem, err);
out:
    return st;
}
