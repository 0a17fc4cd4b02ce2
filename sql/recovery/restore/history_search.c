#include "sql/recovery/restore/history_search.h"

#include "base/check.h"
#include "sql/catalog/change.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/snapshot.h"
#include "sql/limits.h"
#include "sql/recovery/restore/source.h"

/* The way back from one loaded version. An object never moves to another database, so that version
 * tells where its objects were earlier too. Objects that it lacks are met first at their drop. */
struct walk {
    struct txn_space *space;
    const struct txn_patience *how;
    const struct catalog *loaded;
    struct history_scope scope;
    struct uses dropped_outside;
    tstamp version; /* within the scope, it equals the loaded one */
    struct arena mem;
};

/* Reads that need not wait look at neither. */
static enum status check_patience(const struct txn_patience *how, struct err *err)
{
    return limit_time(
        &(struct func_env){.cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns}, err);
}

static bool is_outside(const struct walk *w, const struct object *o)
{
    uint32_t home = catalog_home(w->loaded, o);

    for (size_t i = 0; i < w->scope.n_databases; i++) {
        if (w->scope.databases[i] == home)
            return false;
    }
    return home != 0;
}

/* Returns false if its database is not known. */
static bool was_outside(const struct walk *w, const struct object *o)
{
    if (object_has(o, OBJECT_IS_SHARED) || o->kind == OBJECT_DEFAULTS)
        return false;
    if (o->schema == CATALOG_PUBLIC || catalog_object_by_id(w->loaded, o->schema) != NULL)
        return is_outside(w, o);
    return uses_has(&w->dropped_outside, o->schema);
}

static enum status note_drop(struct walk *w, uint32_t id, struct err *err)
{
    struct buf key = {0};
    struct txn *t = NULL;
    struct object o;
    struct bytes row;
    enum status st;

    catalog_object_key(&key, id);
    TRY(restore_begin_at(w->space, w->version - 1, w->how, &t, err));
    TRY(txn_get(t, buf_bytes(&key), TXN_LOCK_NONE, &w->mem, &row, NULL, err));
    TRY(object_decode(row, &w->mem, &o, err));
    if (was_outside(w, &o))
        uses_add(&w->dropped_outside, id);
out:
    txn_free(t);
    buf_fini(&key);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Returns ST_NOTFOUND unless the change has written only outside the scope. Its ids ascend, so a
 * dropped table comes before its parts. */
static enum status pass_change(struct walk *w, struct catalog_journal change, struct err *err)
{
    enum status st = ST_OK;

    ASSERT(change.n > 0);
    if (change.items[0].changed <= w->scope.stop || change.items[0].changed >= w->version)
        return ST_NOTFOUND;
    for (size_t i = 0; i < change.n; i++) {
        uint32_t id = change.items[i].id;
        const struct object *o = catalog_object_by_id(w->loaded, id);

        if (o == NULL && !uses_has(&w->dropped_outside, id))
            TRY(note_drop(w, id, err));
        if (o != NULL ? !is_outside(w, o) : !uses_has(&w->dropped_outside, id))
            return ST_NOTFOUND;
    }
    w->version = change.items[0].changed;
out:
    return st;
}

/* Returns ST_NOTFOUND at a change that the search must see, or that is too large to be listed. */
static enum status pass_journal(struct walk *w, struct err *err)
{
    struct catalog_journal j = {0};
    struct txn *t = NULL;
    enum status st;

    arena_reset(&w->mem);
    TRY(check_patience(w->how, err));
    TRY(restore_begin_at(w->space, w->version, w->how, &t, err));
    TRY(catalog_journal_read(t, &w->mem, &j, err));
    st = j.n > 0 ? ST_OK : ST_NOTFOUND;
    while (st == ST_OK && j.n > 0) {
        size_t first = j.n - 1;

        while (first > 0 && j.items[first - 1].changed == j.items[first].changed)
            first--;
        st = pass_change(w, (struct catalog_journal){j.items + first, j.n - first}, err);
        j.n = first;
    }
out:
    txn_free(t);
    return st;
}

enum status restore_pass_others(struct txn_space *space, const struct txn_patience *how,
                                const struct catalog *loaded, const struct history_scope *scope,
                                tstamp *out_version, struct err *err)
{
    struct walk w = {space, how, loaded, *scope, {.lists = true}, .version = loaded->version};
    enum status st = ST_OK;

    arena_init(&w.mem, 0);
    while (st == ST_OK && w.version > 1)
        st = pass_journal(&w, err);
    arena_fini(&w.mem);
    uses_fini(&w.dropped_outside);
    *out_version = w.version;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status read_last_names(struct txn_space *space, tstamp version,
                                   const struct txn_patience *how, struct arena *mem,
                                   struct last_names *out, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    arena_reset(mem);
    TRY(restore_begin_at(space, version, how, &t, err));
    TRY(last_names_read(t, mem, out, err));
out:
    txn_free(t);
    return st;
}

enum status restore_search_history(struct txn_space *space, const struct txn_patience *how,
                                   const struct history_search *search, tstamp *out_ts,
                                   struct err *err)
{
    struct catalog *c = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(restore_load_catalog(space, 0, how, &c, err));
    for (;;) {
        struct history_scope scope = {{search->database}, 1, 0};
        tstamp version;

        if (search->scope_from != NULL)
            scope = search->scope_from(search->arg, c);
        TRY(restore_pass_others(space, how, c, &scope, &version, err));
        TRY(version > 1 ? ST_OK : ST_NOTFOUND);
        TRY(restore_load_catalog(space, version - 1, how, &c, err));
        if (search->last_names != NULL)
            TRY(read_last_names(space, version, how, &mem, search->last_names, err));
        if (search->matches(search->arg, c)) {
            *out_ts = version - 1;
            break;
        }
    }
out:
    catalog_unref(c);
    arena_fini(&mem);
    return restore_is_too_old(st, err) ? ST_NOTFOUND : st;
}
