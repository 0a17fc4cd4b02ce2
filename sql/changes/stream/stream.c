#include "sql/changes/stream/stream.h"

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/func/func_json.h"
#include "sql/types/cast.h"
#include "sql/types/json.h"
#include "txn/changes/change_reader.h"
#include "txn/changes/steps.h"

struct followed {
    const struct table *table; /* in stream.catalog */
    struct buf prefix;         /* of the keys of its rows */
    /* What the schema change that made stream.catalog has done to it. */
    const struct table *was; /* in stream.before, until the schema event is returned; or NULL */
    bool replaced;           /* its rows have new keys */
    bool joins;              /* until the schema event that announces it is returned */
    enum { RELOAD_NONE, RELOAD_TRUNCATE, RELOAD_ROWS } reload;
};

struct stream {
    struct stream_options o;
    struct followed *tables;
    /* So many more of `tables` are read only at the timestamp of stream.catalog. */
    size_t n_ended;
    const struct table *recorded;     /* until the schema event of o.find_recorded is returned */
    struct catalog *catalog, *before; /* references */
    struct change_reader *reader;
    tstamp resolved;
    tstamp known; /* `versions` has every later catalog version up to here */
    struct {
        ARRAY_OF(tstamp)
    } versions;         /* the newest first */
    size_t n_announced; /* tables whose events of the schema change were all returned */
    struct {
        ARRAY_OF(const struct table *)
    } leaving; /* in stream.before, until their schema events are returned */
    struct txn *reload_txn;
    struct txn_scan *reload_scan;
    struct stream_event respelled; /* the insert that is to follow its delete, if `table` is set */
    struct step_piece step;        /* of the last event */
};

/* Tables and spans. */

enum status stream_check_mode(const struct catalog *c, tstamp ts, struct err *err)
{
    enum cluster_mode_kind mode = catalog_mode(c).kind;

    if (!cluster_mode_is_loading(mode))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the cluster was %s at timestamp %lld",
                  mode == CLUSTER_MODE_STANDBY ? "a standby" : "being restored", (long long)ts);
    return err_hint(err, "Start from a new snapshot once the cluster accepts writes.");
}

static enum status find_table(const struct catalog *c, const struct table *wanted, tstamp ts,
                              const struct table **out, struct err *err)
{
    const struct table *t = catalog_table_by_id(c, wanted->id);

    if (stream_check_mode(c, ts, err) != ST_OK)
        return ST_REJECT;
    if (t == NULL || (!t->changes && !MUTATED(catalog_ignores_off))) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "table \"%s\" %s at timestamp %lld", wanted->name,
                      t == NULL ? "does not exist" : "has changes off", (long long)ts);
        return err_hint(err, "Run ALTER TABLE ... SET (changes = on) if needed, and start from a "
                             "snapshot taken after that.");
    }
    *out = t;
    return ST_OK;
}

/* A nested array may be a dimension or an element of a jsonb[], and a null SQL's or JSON's. */
static bool is_ambiguous(enum sql_type type, struct bytes json)
{
    if (!type_is_array(type) || type_item_of(type) != TYPE_JSONB || json_kind(json) != JSON_ARRAY)
        return false;
    for (struct json_iter it = json_items(json); json_next(&it);)
        if (json_kind(it.value) == JSON_ARRAY || json_kind(it.value) == JSON_NULL)
            return true;
    return false;
}

/* Reads a value of the prefix, in the form that it has in an event's key. */
static enum status read_key_value(const struct func_env *env, const struct column *c,
                                  struct bytes json, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    bool is_scalar = !type_is_array(c->type) && c->type != TYPE_JSONB;
    enum json_kind kind = json_kind(json);
    enum status st = ST_OK;
    struct err why;

    if (is_ambiguous(c->type, json)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "the prefix has an ambiguous value for column \"%s\": a jsonb[] with a "
                      "nested array or a null",
                      c->name);
        return err_hint(err, "Give the array as a string of its text, such as \"{{1},{2}}\".");
    }
    *out = (struct datum){.type = c->type};
    if (is_scalar && (kind == JSON_ARRAY || kind == JSON_OBJECT))
        st = err_set(&why, ST_REJECT, SQLSTATE_DATA_EXCEPTION, "it is a JSON %s",
                     json_kind_name(kind));
    else if ((st = json_get_datum(env, json, mem, out, &why)) == ST_OK && out->null)
        st = err_set(&why, ST_REJECT, SQLSTATE_DATA_EXCEPTION, "it is null");
    if (st != ST_OK && strncmp(why.sqlstate, "22", 2) == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the prefix has an invalid value for column \"%s\": %s", c->name, why.msg);
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

static enum status encode_prefix(const struct stream *s, struct followed *f, struct err *err)
{
    const struct table *t = f->table;
    const struct index *pk = &t->indexes[0];
    struct func_env env = *s->o.env;
    enum text_rules rules;
    enum status st = ST_OK;
    struct arena mem;

    if (s->o.n_prefix > (table_has_row_id(t) ? 0 : pk->n_parts))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "the prefix has more values than the key by which table \"%s\" is stored",
                       t->name);
    env.enums = &s->catalog->enums;
    rules = catalog_use_text_rules(s->catalog);
    arena_init(&mem, 0);
    buf_reset(&f->prefix);
    row_put_start(&f->prefix, t, pk);
    for (size_t i = 0; i < s->o.n_prefix; i++) {
        struct datum v;

        TRY(read_key_value(&env, &t->columns[pk->parts[i].column], s->o.prefix[i], &mem, &v, err));
        row_put_next(&f->prefix, t, pk, i, &v);
    }
    if (f->prefix.len > TXN_KEY_MAX)
        st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "the prefix is longer than the %d bytes of a key", TXN_KEY_MAX);
out:
    (void)text_rules_use(rules);
    arena_fini(&mem);
    return st;
}

static struct bytes end_of(const struct followed *f, struct buf *out)
{
    buf_assign(out, buf_bytes(&f->prefix));
    (void)key_prefix_end(out); /* it begins with an id, so it has an end */
    return buf_bytes(out);
}

/* Interleaved tables share keys: true if the span of another table contains that of number i. */
static bool is_covered(const struct stream *s, size_t i)
{
    const struct table *t = s->tables[i].table;
    struct bytes own = buf_bytes(&s->tables[i].prefix);

    if (!row_is_mixed(t, &t->indexes[0]))
        return false;
    for (size_t k = 0; k < s->o.n_tables + s->n_ended; k++) {
        struct bytes other = buf_bytes(&s->tables[k].prefix);

        if (bytes_starts(own, other) && (other.len < own.len || k < i))
            return true;
    }
    return false;
}

static enum status open_reader(struct stream *s, struct err *err)
{
    struct buf end = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < s->o.n_tables + s->n_ended; i++)
        TRY(encode_prefix(s, &s->tables[i], err));
    change_reader_close(s->reader);
    s->reader = change_reader_open(s->o.space, s->resolved);
    change_reader_wait_ahead(s->reader, s->o.wait_ahead_ns);
    if (s->o.add_spans != NULL)
        s->o.add_spans(s->o.spans_arg, s->catalog, s->reader);
    for (size_t i = 0; i < s->o.n_tables + s->n_ended && s->o.add_spans == NULL; i++)
        if (!is_covered(s, i))
            change_reader_add(s->reader, buf_bytes(&s->tables[i].prefix),
                              end_of(&s->tables[i], &end));
out:
    buf_fini(&end);
    return st;
}

/* Follows the tables that o.follows selects in s->catalog, in order of id. Returns true if they
 * are not the same as before. */
static bool select_tables(struct stream *s)
{
    const struct catalog *c = s->catalog;
    struct followed *was = s->tables;
    size_t n_was = s->o.n_tables, n_kept = 0, at = 0;
    bool announces = s->o.announces_tables && s->before != NULL;

    s->tables = xcalloc(c->n_tables + 1, sizeof *s->tables);
    s->o.n_tables = 0;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct table *t = c->objects[i].table;
        struct followed *f = &s->tables[s->o.n_tables];

        if (t == NULL || !t->changes || !s->o.follows(s->o.follows_arg, c, t))
            continue;
        s->o.n_tables++;
        f->table = t;
        f->joins = announces;
        while (at < n_was && was[at].table->id < t->id)
            at++;
        if (at < n_was && was[at].table->id == t->id) {
            *f = was[at];
            was[at++] = (struct followed){0};
            n_kept++;
        }
    }
    for (size_t i = 0; i < n_was; i++) {
        if (announces && was[i].table != NULL)
            *ARRAY_PUSH(&s->leaving) = was[i].table;
        buf_fini(&was[i].prefix);
    }
    free(was);
    return n_kept != n_was || n_kept != s->o.n_tables;
}

enum status stream_open(const struct stream_options *o, struct stream **out, struct err *err)
{
    struct stream *s = xcalloc(1, sizeof *s);
    enum status st;

    s->o = *o;
    s->tables = xcalloc(o->n_tables, sizeof *s->tables);
    s->resolved = s->known = o->after;
    TRY(catalog_cache_as_of(o->cache, o->after, &o->how, &s->catalog, err));
    if (o->follows != NULL)
        (void)select_tables(s);
    s->n_announced = s->o.n_tables;
    for (size_t i = 0; i < s->o.n_tables; i++)
        TRY(find_table(s->catalog, o->follows != NULL ? s->tables[i].table : o->tables[i], o->after,
                       &s->tables[i].table, err));
    TRY(open_reader(s, err));
    *out = s;
    s = NULL;
out:
    stream_close(s);
    return st;
}

static void end_reload(struct stream *s)
{
    txn_scan_close(s->reload_scan);
    txn_free(s->reload_txn);
    s->reload_scan = NULL;
    s->reload_txn = NULL;
}

void stream_close(struct stream *s)
{
    if (s == NULL)
        return;
    end_reload(s);
    change_reader_close(s->reader);
    for (size_t i = 0; i < s->o.n_tables + s->n_ended; i++)
        buf_fini(&s->tables[i].prefix);
    catalog_unref(s->catalog);
    catalog_unref(s->before);
    ARRAY_FINI(&s->versions);
    ARRAY_FINI(&s->leaving);
    free(s->tables);
    free(s);
}

/* Schema changes. */

static enum status begin_at(const struct stream *s, tstamp ts, struct txn **out, struct err *err)
{
    const struct txn_options o = {.mode = TXN_READ_ONLY,
                                  .read_ts = ts,
                                  .deadline_mono_ns = s->o.how.deadline_mono_ns,
                                  .cancel = s->o.how.cancel};

    return txn_begin(s->o.space, &o, out, err);
}

static enum status version_at(const struct stream *s, tstamp ts, tstamp *out, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    if (txn_schema_known(s->o.space, ts, out))
        return ST_OK;
    TRY(begin_at(s, ts, &t, err));
    TRY(catalog_version(t, out, err));
    st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

/* CS9: lists the catalog versions up to `through`, going back from there. */
static enum status find_versions(struct stream *s, tstamp through, struct err *err)
{
    enum status st = ST_OK;
    tstamp version;

    for (tstamp ts = through; ts > s->known; ts = version - 1) {
        TRY(version_at(s, ts, &version, err));
        if (version > s->known && (ts == through || !MUTATED(catalog_skips_versions)))
            *ARRAY_PUSH(&s->versions) = version;
    }
    s->known = through;
out:
    return st;
}

/* Returns whether both tables are stored by keys that begin with the same n columns. A column that
 * gets another type may get another id. */
static bool same_key_columns(const struct table *a, const struct table *b, size_t n)
{
    if (n > a->indexes[0].n_parts || n > b->indexes[0].n_parts)
        return false;
    for (size_t i = 0; i < n; i++) {
        const struct column *x = &a->columns[a->indexes[0].parts[i].column];
        const struct column *y = &b->columns[b->indexes[0].parts[i].column];

        if (x->id != y->id &&
            (strcmp(x->name, y->name) != 0 || table_find_column(a, y->id) != NULL))
            return false;
    }
    return true;
}

static bool same_key(const struct table *a, const struct table *b)
{
    size_t n = a->indexes[0].n_parts;

    if (table_has_row_id(a) || table_has_row_id(b))
        return table_has_row_id(a) == table_has_row_id(b);
    return n == b->indexes[0].n_parts && same_key_columns(a, b, n);
}

/* Under another key the same values would select other rows, perhaps another tenant's. */
/* Such a prefix also selects the rows of other spellings. */
static bool begins_to_ignore_case(const struct table *was, const struct table *is, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (is->columns[is->indexes[0].parts[i].column].type == TYPE_CITEXT &&
            was->columns[was->indexes[0].parts[i].column].type != TYPE_CITEXT)
            return true;
    return false;
}

static enum status check_prefix(const struct stream *s, const struct table *was,
                                const struct table *is, struct err *err)
{
    if (same_key_columns(was, is, s->o.n_prefix) && !begins_to_ignore_case(was, is, s->o.n_prefix))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the key columns of table \"%s\" that the prefix names have changed", is->name);
    return err_hint(err, "Start from a new snapshot, with a prefix of the new key.");
}

/* The next call reads the prefix anew, so its labels must not pass to other values of an enum. */
static enum status check_labels(const struct stream *s, const struct followed *f, struct err *err)
{
    const struct index *pk = &f->table->indexes[0];
    struct followed anew = {.table = f->table};
    bool has_enum = false, moved;
    struct err gone;

    for (size_t i = 0; i < s->o.n_prefix; i++)
        has_enum |=
            enum_find(&s->catalog->enums, f->table->columns[pk->parts[i].column].type) != NULL;
    if (!has_enum || catalog_text_rules(s->before) != catalog_text_rules(s->catalog))
        return ST_OK;
    moved = encode_prefix(s, &anew, &gone) == ST_OK &&
            !bytes_eq(buf_bytes(&anew.prefix), buf_bytes(&f->prefix));
    buf_fini(&anew.prefix);
    if (!moved)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "an enum label in the prefix now names another value");
    return err_hint(err, "Start from a new snapshot.");
}

enum relabeling { LABELS_SAME, LABELS_ADDED, LABELS_RENAMED };

static enum relabeling compare_labels(const struct enum_def *was, const struct enum_def *is)
{
    for (size_t i = 0, k = 0; i < was->n_labels; i++) {
        while (k < is->n_labels && is->labels[k].id != was->labels[i].id)
            k++;
        if (k == is->n_labels || strcmp(is->labels[k].name, was->labels[i].name) != 0)
            return LABELS_RENAMED;
    }
    return was->n_labels == is->n_labels ? LABELS_SAME : LABELS_ADDED;
}

struct relabeled {
    const struct stream *stream;
    enum relabeling most;
};

static void note_relabeling(void *arg, const struct column *c)
{
    struct relabeled *r = arg;
    const struct enum_def *was = enum_find(&r->stream->before->enums, c->type);
    const struct enum_def *is = enum_find(&r->stream->catalog->enums, c->type);
    enum relabeling own = was != NULL && is != NULL ? compare_labels(was, is) : LABELS_SAME;

    r->most = own > r->most ? own : r->most;
}

/* Tells what the last schema change has done to the enums in a column. */
static enum relabeling relabeling_of(const struct stream *s, const struct column *c)
{
    struct relabeled r = {s, LABELS_SAME};

    note_relabeling(&r, c);
    row_type_each_field(s->catalog, c->type, note_relabeling, &r);
    return r.most;
}

/* A new label changes keys and values without a write, so the consumer gets all rows again.
 * Returns whether any label is new. */
static bool follow_labels(const struct stream *s, struct followed *f)
{
    bool has_new = false;

    for (size_t i = 0; s->o.find_recorded == NULL && i < f->table->n_columns; i++) {
        const struct column *c = &f->table->columns[i];
        enum relabeling how = c->hidden ? LABELS_SAME : relabeling_of(s, c);

        has_new |= how != LABELS_SAME;
        if (how == LABELS_RENAMED && !f->replaced) {
            f->replaced = true;
            f->reload = RELOAD_TRUNCATE;
        }
    }
    return has_new;
}

/* Compares what a consumer sees of two descriptors. */
static bool same_shape(const struct table *a, const struct table *b)
{
    size_t k = 0;

    for (size_t i = 0;; i++, k++) {
        while (i < a->n_columns && a->columns[i].hidden)
            i++;
        while (k < b->n_columns && b->columns[k].hidden)
            k++;
        if (i == a->n_columns || k == b->n_columns)
            return i == a->n_columns && k == b->n_columns && strcmp(a->name, b->name) == 0 &&
                   strcmp(a->schema_name, b->schema_name) == 0 && same_key(a, b);
        if (a->columns[i].id != b->columns[k].id || a->columns[i].type != b->columns[k].type ||
            a->columns[i].typmod != b->columns[k].typmod ||
            strcmp(a->columns[i].name, b->columns[k].name) != 0)
            return false;
    }
}

/* LR10: follows the tables of o.find_recorded through the schema change. */
static enum status follow_recorded(struct stream *s, struct err *err)
{
    struct stream_recorded r;
    size_t at = 0, n = s->o.n_tables;
    enum status st;

    TRY(s->o.find_recorded(s->o.follows_arg, s->before, s->catalog, &r, err));
    s->tables = xrealloc(s->tables, (n + r.n + 1) * sizeof *s->tables);
    s->recorded = r.n > 0 ? r.tables[0] : NULL;
    for (size_t i = 0; i < r.n; i++) {
        const struct table *t = r.tables[i];

        while (at < n && s->tables[at].table->id < t->id)
            at++;
        if (at < n && s->tables[at].table->id == t->id &&
            s->tables[at].table->indexes[0].id == t->indexes[0].id) {
            s->tables[at].replaced = false;
            s->tables[at].reload = RELOAD_NONE;
        } else {
            s->tables[n + s->n_ended++] = (struct followed){.table = t};
        }
    }
out:
    return st;
}

/* Their spans are about to be erased. */
static enum status forget_ended(struct stream *s, struct err *err)
{
    for (; s->n_ended > 0; s->n_ended--)
        buf_fini(&s->tables[s->o.n_tables + s->n_ended - 1].prefix);
    return open_reader(s, err);
}

/* Moves to the next catalog version, once all events before it were returned. */
static enum status take_version(struct stream *s, struct err *err)
{
    tstamp version = s->versions.items[--s->versions.n];
    bool new_spans;
    struct catalog *next;
    enum status st;

    ASSERT(s->resolved == version - 1);
    TRY(catalog_cache_as_of(s->o.cache, version, &s->o.how, &next, err));
    catalog_unref(s->before);
    s->before = s->catalog;
    s->catalog = next;
    s->n_announced = 0;
    new_spans = s->o.follows != NULL && select_tables(s);
    for (size_t i = 0; i < s->o.n_tables; i++) {
        struct followed *f = &s->tables[i];
        const struct table *was = f->table;

        TRY(check_labels(s, f, err));
        TRY(find_table(next, was, version, &f->table, err));
        TRY(check_prefix(s, was, f->table, err));
        f->was = same_shape(was, f->table) ? NULL : was;
        f->replaced = f->joins || was->indexes[0].id != f->table->indexes[0].id;
        f->reload = f->replaced ? RELOAD_TRUNCATE : RELOAD_NONE;
        if (catalog_table_by_id(s->before, was->id) == NULL) { /* CS10 holds for a new table too */
            f->replaced = true;
            f->reload = RELOAD_ROWS;
        }
        new_spans |= f->replaced && !MUTATED(catalog_keeps_spans);
        if (follow_labels(s, f) && s->o.add_spans != NULL) /* watches check their labels there */
            new_spans = true;
    }
    if (s->o.find_recorded != NULL)
        TRY(follow_recorded(s, err));
    if (new_spans || s->n_ended > 0)
        st = open_reader(s, err);
out:
    return st;
}

/* CS10: returns the next row that the table has right after the schema change. */
static enum status reload_row(struct stream *s, const struct followed *f, struct stream_event *io,
                              struct err *err)
{
    struct buf end = {0};
    enum status st;

    if (s->reload_scan == NULL) {
        struct txn_scan_options o = {.start = buf_bytes(&f->prefix), .end = end_of(f, &end)};

        change_reader_narrow(s->reader, &o.start, &o.end);
        if (bytes_cmp(o.start, o.end) >= 0)
            TRY(ST_NOTFOUND);
        row_leave_out_others(&o, f->table, &f->table->indexes[0]);
        TRY(begin_at(s, io->ts, &s->reload_txn, err));
        TRY(txn_scan_open(s->reload_txn, &o, &s->reload_scan, err));
    }
    io->op = STREAM_INSERT;
    st = txn_scan_next(s->reload_scan, &io->key, &io->new_value, err);
out:
    buf_fini(&end);
    return st;
}

/* Returns the next event of the schema change itself; ST_NOTFOUND after the last. */
static enum status announce(struct stream *s, struct stream_event *out, struct err *err)
{
    if (s->recorded != NULL) {
        *out = (struct stream_event){.op = STREAM_SCHEMA,
                                     .ts = s->catalog->from,
                                     .catalog = s->catalog,
                                     .table = s->recorded};
        s->recorded = NULL;
        return ST_OK;
    }
    if (s->leaving.n > 0) {
        const struct table *t = s->leaving.items[--s->leaving.n];

        *out = (struct stream_event){.op = STREAM_SCHEMA,
                                     .ts = s->catalog->from,
                                     .catalog = s->before,
                                     .table = t,
                                     .was = t,
                                     .leaves = true};
        return ST_OK;
    }
    for (; s->n_announced < s->o.n_tables; s->n_announced++) {
        struct followed *f = &s->tables[s->n_announced];
        enum status st;

        *out = (struct stream_event){.op = f->was != NULL || f->joins ? STREAM_SCHEMA
                                                                      : STREAM_TRUNCATE,
                                     .ts = s->catalog->from,
                                     .catalog = s->catalog,
                                     .table = f->table,
                                     .was = f->was};
        if (out->op == STREAM_SCHEMA) {
            f->was = NULL;
            f->joins = false;
            return ST_OK;
        }
        if (f->reload == RELOAD_TRUNCATE) {
            f->reload = MUTATED(catalog_skips_reload) ? RELOAD_NONE : RELOAD_ROWS;
            return ST_OK;
        }
        st = f->reload == RELOAD_ROWS ? reload_row(s, f, out, err) : ST_NOTFOUND;
        if (st != ST_NOTFOUND)
            return st;
        end_reload(s);
    }
    return ST_NOTFOUND;
}

/* Rows. */

/* Returns the followed table of a change, or NULL if the change is not to be delivered. */
static const struct table *table_of(const struct stream *s, const struct row_change *c)
{
    for (size_t i = 0; i < s->o.n_tables + s->n_ended; i++) {
        const struct followed *f = &s->tables[i];

        if (bytes_starts(c->at.key, buf_bytes(&f->prefix)) &&
            (!row_is_mixed(f->table, &f->table->indexes[0]) || row_is_of(f->table, c->at.key)))
            return f->replaced && c->at.ts == s->catalog->from ? NULL : f->table; /* CS10 */
    }
    return NULL;
}

/* Equal keys may print differently, such as two citext values or 1.0 and 1.00. */
static enum status is_respelled(const struct stream *s, const struct stream_event *e, bool *out,
                                struct err *err)
{
    const struct table *t = e->table;
    const struct index *pk = &t->indexes[0];
    struct func_env env = *s->o.env;
    struct datum *was, *is;
    struct arena mem;
    bool *want;
    enum status st;

    arena_init(&mem, 0);
    env.enums = &e->catalog->enums;
    want = arena_zalloc(&mem, t->n_columns);
    was = arena_zalloc(&mem, 2 * t->n_columns * sizeof *was);
    is = was + t->n_columns;
    for (size_t i = 0; i < pk->n_parts; i++)
        want[pk->parts[i].column] = !row_key_exact(t->columns[pk->parts[i].column].type);
    TRY(row_decode(t, pk, e->key, e->old_value, want, was, &mem, err));
    TRY(row_decode(t, pk, e->key, e->new_value, want, is, &mem, err));
    for (size_t i = 0; i < t->n_columns && !*out; i++)
        *out = want[i] &&
               !bytes_eq(datum_output(&was[i], &env, &mem), datum_output(&is[i], &env, &mem));
out:
    arena_fini(&mem);
    return st;
}

static bool has_inexact_key(const struct table *t)
{
    for (size_t i = 0; i < t->indexes[0].n_parts; i++) {
        if (!row_key_exact(t->columns[t->indexes[0].parts[i].column].type))
            return true;
    }
    return false;
}

/* A consumer knows a row by its printed key, so another spelling makes it another row. */
static enum status split_respelled(struct stream *s, struct stream_event *io, struct err *err)
{
    bool respelled = false;
    enum status st = ST_OK;

    if (io->op == STREAM_UPDATE && !s->o.compares_keys && has_inexact_key(io->table))
        st = is_respelled(s, io, &respelled, err);
    if (!respelled)
        return st;
    s->respelled = *io;
    s->respelled.op = STREAM_INSERT;
    io->op = STREAM_DELETE;
    return ST_OK;
}

static enum status next_row(struct stream *s, tstamp through, struct stream_event *out,
                            struct err *err)
{
    const struct table *t = NULL;
    struct row_change c;
    bool is_step = false;
    enum status st = ST_OK;

    while (t == NULL) {
        TRY(change_reader_next(s->reader, through, &s->o.how, &c, err));
        is_step = change_is_step(&c);
        if (is_step && !s->o.with_steps)
            continue;
        if (is_step) {
            TRY(step_decode(&c, &s->step, err));
            c.at.key = s->step.row_key;
        }
        t = table_of(s, &c);
    }
    *out = (struct stream_event){.op = !c.has_old  ? STREAM_INSERT
                                       : c.has_new ? STREAM_UPDATE
                                                   : STREAM_DELETE,
                                 .ts = c.at.ts,
                                 .catalog = s->catalog,
                                 .table = t,
                                 .key = c.at.key,
                                 .old_value = c.old_value,
                                 .new_value = c.new_value,
                                 .step = is_step ? &s->step : NULL};
    st = split_respelled(s, out, err);
out:
    return st;
}

enum status stream_next(struct stream *s, tstamp through, struct stream_event *out, struct err *err)
{
    enum status st;

    if (s->respelled.table != NULL) {
        *out = s->respelled;
        s->respelled.table = NULL;
        return ST_OK;
    }
    while ((st = announce(s, out, err)) == ST_NOTFOUND) {
        tstamp limit = through;

        if (s->versions.n == 0 && through > s->known)
            TRY(find_versions(s, through, err));
        if (s->versions.n > 0 && s->versions.items[s->versions.n - 1] <= through)
            limit = s->versions.items[s->versions.n - 1] - 1;
        if (s->n_ended > 0)
            limit = s->catalog->from;
        st = next_row(s, limit, out, err);
        if (st != ST_NOTFOUND || change_reader_is_pending(s->reader))
            break;
        s->resolved = limit > s->resolved ? limit : s->resolved;
        if (s->n_ended > 0) {
            TRY(forget_ended(s, err));
            continue;
        }
        if (limit == through)
            break;
        TRY(take_version(s, err));
    }
out:
    return st;
}

bool stream_deserves_retry(enum status st, const struct err *err)
{
    if (err == NULL || (st != ST_RETRY && st != ST_REJECT))
        return false;
    return strcmp(err->sqlstate,
                  st == ST_RETRY ? SQLSTATE_CANNOT_CONNECT_NOW : SQLSTATE_SNAPSHOT_TOO_OLD) == 0;
}

tstamp stream_resolved(const struct stream *s)
{
    return s->resolved;
}

enum status stream_wait(struct stream *s, int64_t wait_ns, tstamp *out_through, struct err *err)
{
    return change_reader_wait(s->reader, wait_ns, &s->o.how, out_through, err);
}
