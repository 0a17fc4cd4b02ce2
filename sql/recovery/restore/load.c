#include "sql/recovery/restore/load.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/routine.h"
#include "sql/bind/stored_values.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/marks.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/index_settings.h"
#include "sql/exec/exec_write.h"
#include "sql/recovery/restore/owner_path.h"
#include "sql/recovery/restore/rows.h"
#include "txn/run.h"

enum {
    /* Other commits of a node wait while a batch is applied there. A batch also stays below the
     * size at which a transaction's writes go to the disk of a node that may be outside a
     * residency. */
    BATCH_KEYS = 4000,
    BATCH_BYTES = 512 * 1024,
    BATCH_INVERTED_BYTES = 16 * 1024 /* nearly every byte of a row can be a term */
};

struct record {
    struct bytes key, value;
};

struct restore_loader {
    const struct restore_load_options *o;
    const bool *stop; /* o->stop, except after a stall */
    struct {
        ARRAY_OF(struct record)
    } batch;
    struct arena batch_mem; /* of the records */
    struct arena rows_mem;  /* of one attempt at the batch */
    struct run_pool pool;   /* only its buffers */
    uint64_t n_rows;        /* before the batch */
    bool at_end, has_stale_oids;

    /* These follow the catalog. */
    struct catalog *catalog; /* a reference, or NULL */
    struct arena table_mem;
    const struct table *to;
    struct row_mapping mapping;
    struct func_user owner;
    struct func_env env;
    struct table_rules rules;
    struct table checked; /* `to`, with only the constraints and domains that are checked */
    bool *checks_domains; /* of each column, and of the fields in it */
    bool checks_rows, checks_keys, has_stricter_fields;
    uint64_t checked_late; /* bit i: index i is an exclusion or a deferrable key, and is checked */
    bool has_other_rules;  /* the table depends on the text rules, and the source had others */
};

bool restore_must_validate(const struct restore_spec *r, const struct catalog *c,
                           const struct foreign_key *key)
{
    const struct table *parent = catalog_table_by_id(c, key->parent);

    if (r->latest || !restore_spec_has(r, parent->id))
        return true;
    /* Deletes in a table that is in use cascade to the staged tables that are interleaved in it. */
    for (size_t i = 0; !r->drop_foreign_keys && i < parent->n_levels; i++) {
        if (!restore_spec_has(r, parent->levels[i].table))
            return true;
    }
    return false;
}

static const struct constraint *interleaving_of(const struct table *t)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].foreign != NULL && t->constraints[i].foreign->interleaved)
            return &t->constraints[i];
    }
    return NULL;
}

static bool has_computed_part(const struct table *t, const struct index *ix)
{
    bool computed = ix->partial;

    for (size_t i = 0; i < ix->n_parts; i++)
        computed |= t->columns[ix->parts[i].column].computed_sql != NULL;
    return computed;
}

static bool names_object(const struct table *t, uint16_t column)
{
    const char *sql = t->columns[column].computed_sql;
    struct mark m;

    return mark_next(&sql, &m);
}

/* Does the index compute anything with a user's function, type or collation? */
static bool computes_with_objects(const struct table *t, const struct index *ix)
{
    bool does = ix->partial && names_object(t, ix->where);

    for (size_t i = 0; i < ix->n_parts; i++)
        does |= names_object(t, ix->parts[i].column);
    return does;
}

/* Could rows that did not conflict in the index at the source conflict in it today? A restored
 * database brings its own functions and collations, but not its version of ICU. */
static bool may_conflict_today(const struct restore_loader *l, const struct index *ix)
{
    const struct index *was = table_index(l->o->from, ix->name);

    if (l->o->request->latest || l->has_other_rules) /* `latest` mixes tablets of several times */
        return true;
    if (was != NULL && index_is_stale(was))
        return true;
    if (l->o->request->kind == RESTORE_DATABASE)
        return false;
    if (index_merges_spellings(ix) || (was != NULL && index_merges_spellings(was)))
        return true;
    if (ix->unique || ix->collations != NULL || (was != NULL && was->collations != NULL))
        return has_computed_part(l->to, ix);
    return computes_with_objects(l->to, ix);
}

/* Does the source's domain, or one below it, have a valid check with this text? */
static bool source_has_check(const struct catalog *c, uint32_t domain, const char *sql)
{
    for (const struct domain *d = domain_of(c, domain); d != NULL; d = domain_of(c, d->over)) {
        for (size_t i = 0; i < d->n_checks; i++) {
            if (!d->checks[i].not_valid && strcmp(d->checks[i].sql, sql) == 0)
                return true;
        }
    }
    return false;
}

static bool refuses_null(const struct catalog *c, uint32_t domain)
{
    const struct domain *d = domain_of(c, domain);

    while (d != NULL && !d->not_null)
        d = domain_of(c, d->over);
    return d != NULL;
}

bool restore_domain_is_stricter(const struct catalog *then, uint32_t was, const struct catalog *now,
                                uint32_t is)
{
    for (uint32_t id = is; domain_of(now, id) != NULL; id = domain_of(now, id)->over) {
        const struct domain *d = domain_of(now, id);

        if (is_staging_name(catalog_schema_name(now, catalog_object_by_id(now, id)->schema)))
            continue; /* it is restored too */
        for (size_t i = 0; i < d->n_checks; i++) {
            if (!d->checks[i].not_valid && !source_has_check(then, was, d->checks[i].sql))
                return true;
        }
    }
    return refuses_null(now, is) && !refuses_null(then, was);
}

static bool has_stricter_domain(const struct restore_loader *l, size_t column)
{
    int source = l->mapping.sources[column];
    uint32_t was = source < 0 ? 0 : l->o->from->columns[source].domain;

    return restore_domain_is_stricter(l->o->source->all, was, l->catalog,
                                      l->to->columns[column].domain);
}

/* The same for the fields of a row type, at any depth. `seen` has a flag for each of today's
 * objects, since very many paths can lead to one type. */
static bool any_field_is_stricter(const struct restore_loader *l, enum sql_type was,
                                  enum sql_type is, bool *seen)
{
    const struct catalog *then = l->o->source->all, *now = l->catalog;
    const struct object *from = catalog_object_by_id(then, type_user_id(was));
    const struct object *to = catalog_object_by_id(now, type_user_id(is));
    size_t n_from, n_to;

    if (!type_is_record(is) || from == NULL || to == NULL || seen[to - now->objects])
        return false;
    seen[to - now->objects] = true;
    const struct column *a = object_columns(from, &n_from), *b = object_columns(to, &n_to);

    for (size_t i = 0, k = 0;; i++, k++) {
        while (i < n_from && a[i].hidden)
            i++;
        while (k < n_to && b[k].hidden)
            k++;
        if (i == n_from || k == n_to)
            return false;
        if (restore_domain_is_stricter(then, a[i].domain, now, b[k].domain) ||
            any_field_is_stricter(l, a[i].type, b[k].type, seen))
            return true;
    }
}

static bool has_stricter_field(struct restore_loader *l, size_t column)
{
    const int source = l->mapping.sources[column];
    const enum sql_type is = l->to->columns[column].type;

    return source >= 0 && row_type_has_domain(l->catalog, is) &&
           any_field_is_stricter(l, l->o->from->columns[source].type, is,
                                 arena_zalloc(&l->table_mem, l->catalog->n_objects * sizeof(bool)));
}

/* Restored tables use the domains, functions and parents of today. */
static void choose_checks(struct restore_loader *l)
{
    const struct restore_load_options *o = l->o;
    const struct table *t = l->to;
    const struct constraint *parent_key = interleaving_of(t), *was = interleaving_of(o->from);
    struct column *columns = arena_alloc(&l->table_mem, t->n_columns * sizeof *columns);

    l->checked = *t;
    l->checked.constraints = parent_key;
    l->checked.n_constraints = parent_key != NULL && was != NULL &&
                               restore_must_validate(o->request, o->source->all, was->foreign);
    l->checks_rows = l->checked.n_constraints > 0;
    l->checked.columns = memcpy(columns, t->columns, t->n_columns * sizeof *columns);
    l->checks_domains = arena_alloc(&l->table_mem, t->n_columns * sizeof *l->checks_domains);
    l->has_stricter_fields = false;
    for (size_t i = 0; i < t->n_columns; i++) {
        /* A materialized view must not keep its tables from coming back. CHECK TABLE reports it. */
        const bool is_exempt = o->request->kind == RESTORE_DATABASE || t->query != NULL;
        const bool in_field = !is_exempt && has_stricter_field(l, i);

        if (is_exempt || !has_stricter_domain(l, i))
            columns[i].domain = 0;
        l->checks_domains[i] = in_field || columns[i].domain != 0;
        l->checks_rows |= l->checks_domains[i];
        l->has_stricter_fields |= in_field;
    }
    l->checks_keys = false;
    l->checked_late = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->unique)
            l->checks_keys |= may_conflict_today(l, ix);
        else if (ix->exclusion != NULL || ix->deferrable)
            l->checked_late |= (uint64_t)may_conflict_today(l, ix) << i;
    }
}

static uint32_t database_of_load(const struct restore_loader *l)
{
    struct catalog *all = catalog_of_database(l->catalog, 0);
    uint32_t database = catalog_home(all, catalog_object_by_id(all, l->to->id));

    catalog_unref(all);
    return database;
}

static const char *final_database_name(struct restore_loader *l)
{
    struct catalog *all;
    const char *name;

    if (l->o->request->kind == RESTORE_DATABASE)
        return l->o->request->new_name;
    all = catalog_of_database(l->catalog, 0);
    name = arena_strdup(&l->table_mem, table_job_database(all, l->to));
    catalog_unref(all);
    return name;
}

static enum status use_catalog(struct restore_loader *l, struct catalog *c_take, struct err *err)
{
    const struct restore_load_options *o = l->o;
    struct catalog *c =
        o->known != NULL && o->known->from == c_take->from
            ? catalog_ref(o->known)
            : catalog_of_database(c_take,
                                  catalog_table_by_id(c_take, o->to) == NULL
                                      ? 0
                                      : catalog_home(c_take, catalog_object_by_id(c_take, o->to)));
    const struct bind_options opts = {.catalog = c, .env = &l->env, .mem = &l->table_mem};

    catalog_unref(c_take);
    catalog_unref(l->catalog);
    arena_reset(&l->table_mem);
    l->catalog = c;
    (void)catalog_use_text_rules(c);
    l->to = catalog_table_by_id(c, o->to);
    if (l->to == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "table \"%s\" was dropped while it was being restored", o->from->name);
    l->owner = roles_owner_of(c, l->to, NULL);
    l->owner.lender = restore_lender(o->request);
    l->env = (struct func_env){.enums = &c->enums, .user = &l->owner, .cancel = l->stop};
    l->env.database = final_database_name(l);
    if (!l->owner.superuser)
        l->env.path = owner_path(c, database_of_load(l), l->owner.role, &l->table_mem);
    l->has_other_rules = catalog_text_rules(c) != catalog_text_rules(o->source->all) &&
                         table_follows_text_rules(&opts, l->to);
    if (l->has_other_rules)
        l->env.executor = &executor;
    row_mapping_init(&l->mapping,
                     &(struct mapping_options){o->source->all, c, o->from, l->to, o->request},
                     &l->table_mem);
    choose_checks(l);
    l->rules = (struct table_rules){0};
    if (l->has_other_rules)
        return bind_stored_values(&opts, l->to, &l->rules, err);
    return bind_computed(&opts, l->to, 0, &l->rules.computed, &l->rules.n_computed, err);
}

static enum status follow_catalog(struct restore_loader *l, struct txn_schema_lease *out_lease,
                                  struct err *err)
{
    const struct txn_patience how = {.cancel = l->stop};
    struct catalog *c;
    enum status st = catalog_cache_current(l->o->cache, &how, out_lease, &c, err);

    if (st != ST_OK)
        return st;
    if (catalog_mode(c).kind != CLUSTER_MODE_READ_WRITE)
        st = err_set_for(err, REASON_CLUSTER_MODE, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                         "cannot restore rows into a cluster that accepts no writes");
    else if (l->catalog == NULL || l->catalog->from != c->from)
        return use_catalog(l, c, err);
    catalog_unref(c);
    return st;
}

static enum status read_batch(struct restore_loader *l, struct err *err)
{
    const struct table *from = l->o->from;
    struct bytes key, value;
    size_t bytes_max = BATCH_BYTES;
    enum status st = ST_OK;

    for (size_t i = 0; i < from->n_indexes; i++)
        bytes_max = index_is_inverted(&from->indexes[i]) ? BATCH_INVERTED_BYTES : bytes_max;
    arena_reset(&l->batch_mem);
    l->batch.n = 0;
    /* A decoded row takes a datum for each column, even if most of them are NULL. */
    while (l->batch.n * from->n_indexes < BATCH_KEYS && l->batch_mem.used < bytes_max &&
           l->batch.n * from->n_columns < BATCH_BYTES) {
        TRY(restore_rows_next(l->o->source, from, &key, &value, err));
        *ARRAY_PUSH(&l->batch) =
            (struct record){arena_copy(&l->batch_mem, key), arena_copy(&l->batch_mem, value)};
    }
out:
    l->at_end = st == ST_NOTFOUND;
    return l->at_end ? ST_OK : st;
}

static enum status make_row(struct restore_loader *l, const struct rules_env *rules,
                            struct rules_source source, size_t i, struct datum **out,
                            struct err *err)
{
    struct datum *row = arena_alloc(&l->rows_mem, l->to->n_columns * sizeof *row);
    int row_id = table_row_id(l->to);
    enum status st;

    TRY(row_mapping_decode(&l->mapping, l->batch.items[i].key, l->batch.items[i].value,
                           &l->rows_mem, err));
    for (size_t c = 0; c < l->to->n_columns; c++)
        TRY(row_mapping_value(&l->mapping, c, &l->rows_mem, &row[c], err));
    if (row_id >= 0 && row[row_id].null)
        row[row_id] = write_row_id(source.txn, i, &l->rows_mem);
    TRY(l->has_other_rules     ? rules_apply_alone(rules_redo, rules, source, row, err)
        : source.guest != NULL ? rules_apply_alone(rules_compute, rules, source, row, err)
                               : rules_compute(rules, row, err));
    *out = row;
out:
    return st;
}

/* A function in an index may read settings or run statements, which takes a session. */
static enum status make_rows(struct restore_loader *l, struct txn *t, struct datum **out,
                             struct err *err)
{
    struct func_env env = l->env;
    struct table_rules bound = l->rules;
    const struct rules_env rules = {l->to, &bound, &env, &l->rows_mem};
    const struct bind_options opts = {.catalog = l->catalog, .env = &env, .mem = &l->rows_mem};
    const struct guest_request request = {l->catalog, l->to, t, TXN_READ_WRITE, &env, {0, l->stop}};
    struct rules_source source = {l->catalog, t, TXN_READ_WRITE, NULL};
    enum status st = ST_OK;

    if (rules_run_statements(&bound))
        TRY(guest_open(&l->o->guests, &request, &source.guest, err));
    if (source.guest != NULL) {
        guest_serve(source.guest, &env);
        index_settings_apply(index_settings_of_table(l->catalog, l->to, "", &l->rows_mem),
                             source.guest);
        TRY(bind_computed(&opts, l->to, 0, &bound.computed, &bound.n_computed, err));
    }
    for (size_t i = 0; i < l->batch.n; i++)
        TRY(make_row(l, &rules, source, i, &out[i], err));
out:
    guest_close(source.guest);
    return st;
}

/* The fault points do the damage that the comparison of digests must find. */
static enum status insert_row(const struct restore_loader *l, struct write_env *w,
                              struct datum *row, struct err *err)
{
    size_t last = l->to->n_columns - 1;

    if (FAULT(l->o->faults, "restore.lose_row"))
        return ST_OK;
    if (FAULT(l->o->faults, "restore.lose_value"))
        datum_set_null(&row[last], l->to->columns[last].type);
    else if (FAULT(l->o->faults, "restore.lose_entries"))
        return write_entry(w, &l->to->indexes[0], row, err);
    return write_insert(w, row, err);
}

static enum status insert_rows(struct restore_loader *l, struct txn *t, struct datum *const *rows,
                               struct err *err)
{
    struct write_env w = {
        .txn = t, .pool = &l->pool, .mem = &l->rows_mem, .table = l->to, .env = &l->env};
    struct write_conflict conflict = {0};
    struct known_keys known;
    enum status st = ST_OK;

    w.skips_exclusions = w.was_stored = true;
    if (l->checks_keys) {
        TRY(write_look_ahead(&w, rows, l->batch.n, 0, &l->rows_mem, &known, err));
        w.known = &known;
    }
    for (size_t i = 0; i < l->batch.n; i++) {
        if (l->checks_keys)
            TRY(write_find_conflict(&w, rows[i], 0, false, &conflict, err));
        if (conflict.index != NULL)
            return write_duplicate(&w, conflict.index, rows[i], err);
        TRY(insert_row(l, &w, rows[i], err));
        for (size_t k = 0; l->checked_late != 0 && k < l->to->n_indexes; k++) {
            if ((l->checked_late >> k & 1) != 0)
                TRY(ddl_check_key(&w, &l->to->indexes[k], rows[i], err));
        }
    }
out:
    return st;
}

/* The binder has rules for every column with a field of a domain, whether it is stricter or not. */
static void keep_chosen_domains(const struct restore_loader *l, struct table_rules *io)
{
    size_t n = 0;

    for (size_t i = 0; i < io->n_domains; i++) {
        if (!l->checks_domains[io->domains[i].column])
            continue;
        bind_omit_not_valid(io->domains[i].domain);
        io->domains[n++] = io->domains[i];
    }
    io->n_domains = n;
}

static enum status check_rows(struct restore_loader *l, struct txn *t, struct datum *const *rows,
                              struct err *err)
{
    const struct ask_options o = {.catalog = l->catalog,
                                  .env = &l->env,
                                  .guests = &l->o->guests,
                                  .txn = t,
                                  .lock = TXN_LOCK_SHARED,
                                  .table = &l->checked};
    struct ask ask;
    enum status st;

    TRY(ask_init(&ask, &o, err));
    keep_chosen_domains(l, &ask.rules);
    for (size_t i = 0; i < l->batch.n; i++)
        TRY(ask_row(&ask, rows[i], err));
    TRY(ask_end(&ask, err));
out:
    if (st == ST_REJECT && (strcmp(err->sqlstate, SQLSTATE_CHECK_VIOLATION) == 0 ||
                            strcmp(err->sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0)) {
        (void)err_detail(err, "A row of table %s.%s breaks a rule that the domain has got since.",
                         l->o->from->schema_name, l->o->from->name);
        if (l->has_stricter_fields) /* skip_check cannot change a field's type */
            (void)err_hint(err, "Drop that rule first, or restore the database AS another name. A "
                                "check can be added again as NOT VALID.");
        else
            (void)err_hint(err,
                           "Drop that rule meanwhile, or restore the table AS another name WITH "
                           "(skip_check). A copy of a schema also has its domains as they were.");
    }
    ask_fini(&ask);
    return st;
}

static enum status write_rows(struct restore_loader *l, struct txn *t, struct err *err)
{
    struct datum **rows;
    enum status st;

    arena_reset(&l->rows_mem);
    rows = arena_alloc(&l->rows_mem, l->batch.n * sizeof *rows);
    func_env_set_time(&l->env, txn_id_of(t).start);
    TRY(make_rows(l, t, rows, err));
    l->has_stale_oids |= l->mapping.oids.has_missed;
    TRY(insert_rows(l, t, rows, err));
    if (l->checks_rows)
        TRY(check_rows(l, t, rows, err));
out:
    return st;
}

static enum status insert_batch(struct txn *t, void *arg, struct err *err)
{
    struct restore_loader *l = arg;
    const struct restore_load_options *o = l->o;
    struct txn_schema_lease lease;
    enum status st;

    ASSERT(l->batch.n > 0); /* RT2: the fence is part of saving its last key */
    ASSERT((o->save != NULL) != (o->version != 0));
    TRY(follow_catalog(l, &lease, err));
    if (o->version != 0 && l->to->version != o->version && !MUTATED(restore_piece_unbounded))
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: table \"%s\" has changed", o->from->name);
    (void)txn_set_schema(t, &lease); /* it refuses only read-only transactions */
    txn_in_background(t);
    txn_allow_slack(t);
    TRY(write_rows(l, t, err));
    if (o->save != NULL)
        TRY(o->save(o->arg, t, l->batch.items[l->batch.n - 1].key, l->n_rows + l->batch.n, err));
out:
    return st;
}

static enum status write_batch(struct restore_loader *l, struct err *err)
{
    enum status st = txn_run(l->o->space, (struct txn_work){insert_batch, .arg = l},
                             &(struct txn_patience){.cancel = l->stop}, err);

    if (st == ST_OK)
        l->n_rows += l->batch.n;
    else if (l->catalog != NULL)
        place_hide_values(l->catalog, l->o->to, st, err);
    return st;
}

/* The fault point restore.stall pauses for ARG ms. The batch then misses the order to stop, as it
 * may on a node that was stalled, and only RT2 keeps it from committing. */
static void stall_if_armed(struct restore_loader *l)
{
    int64_t ms;

    if (!faults_hit(l->o->faults, "restore.stall", &ms))
        return;
    mono_sleep_until(mono_now() + ms * NS_PER_MS);
    l->stop = NULL;
}

static struct restore_loader *loader_alloc(const struct restore_load_options *o)
{
    struct restore_loader *l = xcalloc(1, sizeof *l);

    l->o = o;
    l->stop = o->stop;
    arena_init(&l->batch_mem, 0);
    arena_init(&l->rows_mem, 0);
    arena_init(&l->table_mem, 0);
    return l;
}

void restore_loader_free(struct restore_loader *l)
{
    if (l == NULL)
        return;
    catalog_unref(l->catalog);
    ARRAY_FINI(&l->batch);
    buf_fini(&l->pool.key);
    buf_fini(&l->pool.key2);
    buf_fini(&l->pool.value);
    arena_fini(&l->table_mem);
    arena_fini(&l->rows_mem);
    arena_fini(&l->batch_mem);
    free(l);
}

enum status restore_loader_new(const struct restore_load_options *o, struct restore_loader **out,
                               struct err *err)
{
    enum status st = o->keys.end.len > 0
                         ? restore_rows_seek_in(o->source, o->from, o->keys, o->after, err)
                         : restore_rows_seek(o->source, o->from, o->after, err);

    if (st == ST_OK)
        *out = loader_alloc(o);
    return st;
}

enum status restore_loader_step(struct restore_loader *l, struct restore_loaded *out,
                                struct err *err)
{
    enum status st;

    ASSERT(!l->at_end);
    TRY(read_batch(l, err));
    stall_if_armed(l);
    if (l->batch.n > 0)
        TRY(write_batch(l, err));
    *out = (struct restore_loaded){
        .n_rows = l->n_rows, .has_stale_oids = l->has_stale_oids, .at_end = l->at_end};
    if (!l->at_end)
        out->last_key = l->batch.items[l->batch.n - 1].key;
out:
    return st;
}

enum status restore_load(const struct restore_load_options *o, struct restore_loaded *out,
                         struct err *err)
{
    struct restore_loader *l = NULL;
    enum status st = restore_loader_new(o, &l, err);

    while (st == ST_OK && !l->at_end)
        st = restore_loader_step(l, out, err);
    restore_loader_free(l);
    return st;
}

enum status restore_load_in(const struct restore_load_options *o, struct txn *t,
                            struct restore_loaded *out, struct err *err)
{
    struct restore_loader *l = NULL;
    enum status st;

    TRY(restore_loader_new(o, &l, err));
    TRY(use_catalog(l, catalog_ref(o->known), err));
    for (; !l->at_end; l->n_rows += l->batch.n) {
        TRY(read_batch(l, err));
        if (l->batch.n > 0)
            TRY(write_rows(l, t, err));
    }
    *out = (struct restore_loaded){l->n_rows, l->has_stale_oids, .at_end = true};
out:
    if (l != NULL)
        place_hide_values(o->known, o->to, st, err);
    restore_loader_free(l);
    return st;
}

enum status restore_load_is_repeatable(const struct restore_load_options *o, bool *out,
                                       struct err *err)
{
    struct restore_loader *l = loader_alloc(o);
    struct txn_schema_lease lease;
    enum status st = follow_catalog(l, &lease, err);

    if (st == ST_OK)
        *out = !l->checks_keys && l->checked_late == 0 && l->checked.n_constraints == 0 &&
               (table_row_id(l->to) < 0 || table_row_id(o->from) >= 0);
    restore_loader_free(l);
    return st;
}
