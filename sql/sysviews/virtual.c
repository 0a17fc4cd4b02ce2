#include "sql/sysviews/virtual.h"

#include <stdlib.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "placement/driver.h"
#include "sql/bind/kept.h"
#include "sql/catalog/names.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/table_job.h"
#include "sql/limits.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/status_tables.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/type_name.h"

enum status virtual_fill(const struct virtual_table *t, const struct virtual_source *from,
                         struct virtual_rows *out, struct err *err)
{
    enum status st;

    out->table = t;
    st = t->fill(from, out, err);
    return st == ST_OK ? limit_time(from->env, err) : st;
}

struct datum *virtual_row(struct virtual_rows *out)
{
    ARENA_RESERVE(out->mem, out->rows, out->n, out->cap, 32);
    out->rows[out->n] = arena_zalloc(out->mem, (out->n_columns + 1) * sizeof **out->rows);
    return out->rows[out->n++];
}

static void put_parts(struct buf *out, const struct table *t, const struct index *ix)
{
    buf_put_str(out, "(");
    for (size_t i = 0; i < ix->n_parts; i++) {
        buf_put_str(out, i > 0 ? ", " : "");
        if (t->columns[ix->parts[i].column].computed_sql != NULL)
            buf_put_str(out, t->columns[ix->parts[i].column].name);
        else
            deparse_ident(out, t->columns[ix->parts[i].column].name);
        buf_put_str(out, index_order_text(ix->parts[i].dir));
    }
    buf_put_str(out, ")");
}

static void put_rest(struct buf *out, const struct table *t, const struct index *ix)
{
    pg_put_included(out, t, ix);
    buf_put_str(out, ix->partial ? " WHERE " : "");
    buf_put_str(out, ix->partial ? t->columns[ix->where].name : "");
}

const char *index_definition(const struct table *t, const struct index *ix, struct arena *mem)
{
    struct buf out = {0};

    buf_put_str(&out, index_is_unique(ix) ? "CREATE UNIQUE INDEX " : "CREATE INDEX ");
    deparse_ident(&out, ix->name);
    buf_put_str(&out, " ON ");
    deparse_ident(&out, t->name);
    buf_put_str(&out, " ");
    put_parts(&out, t, ix);
    put_rest(&out, t, ix);
    return buf_finish(&out, mem);
}

const char *index_column_list(const struct table *t, const struct index *ix, struct arena *mem)
{
    struct buf out = {0};
    const char *copy;

    put_parts(&out, t, ix);
    copy = arena_strndup(mem, (const char *)out.ptr + 1, out.len - 2);
    buf_fini(&out);
    return copy;
}

/* meridian.tables */

static const struct virtual_column tables_columns[] = {
    {"table_id", TYPE_INT8}, {"schema_name", TYPE_TEXT}, {"table_name", TYPE_TEXT},
    {"version", TYPE_INT8},  {"primary_key", TYPE_TEXT},
};

static enum status fill_tables(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];
        const struct index *pk = table_primary_key(t);
        struct datum *row = virtual_row(out);

        row[0] = virtual_number(t->id);
        row[1] = virtual_text(t->schema_name);
        row[2] = virtual_text(t->name);
        row[3] = virtual_number(t->version);
        row[4] = virtual_text(pk == NULL ? NULL : index_column_list(t, pk, out->mem));
    }
    return ST_OK;
}

/* meridian.columns */

static const struct virtual_column columns_columns[] = {
    {"table_name", TYPE_TEXT},  {"position", TYPE_INT8},       {"column_name", TYPE_TEXT},
    {"data_type", TYPE_TEXT},   {"not_null", TYPE_BOOL},       {"column_default", TYPE_TEXT},
    {"column_id", TYPE_INT8},   {"in_primary_key", TYPE_BOOL}, {"identity", TYPE_TEXT},
    {"schema_name", TYPE_TEXT},
};

static const char *const identity_words[] = {
    [IDENTITY_ALWAYS] = "always", [IDENTITY_BY_DEFAULT] = "by default"};

/* Of a table or a view; position counts those that can be seen. */
static void put_column(const struct virtual_source *from, const struct object *o,
                       const struct column *col, bool in_key, int64_t position,
                       struct virtual_rows *out)
{
    const struct search_path *path = from->env->path;
    const struct catalog *c = from->catalog;
    struct datum *row = virtual_row(out);

    row[0] = virtual_text(o->name);
    row[1] = virtual_number(position);
    row[2] = virtual_text(col->name);
    row[3] = virtual_text(names_show_types(
        c, path, type_name_format(column_declared_type(col), col->typmod, out->mem), out->mem));
    row[4] = virtual_flag(col->not_null);
    if (col->generated_sql != NULL)
        row[5] =
            virtual_text(arena_printf(out->mem, "generated always as (%s) stored",
                                      names_show_types(c, path, col->generated_sql, out->mem)));
    else if (col->identity == IDENTITY_NONE)
        row[5] = virtual_text(kept_value_show(c, from->env, col->default_sql, out->mem));
    else
        row[5] = virtual_text(NULL);
    row[6] = virtual_number(col->id);
    row[7] = virtual_flag(in_key);
    row[8] = virtual_text(identity_words[col->identity]);
    row[9] = virtual_text(catalog_schema_name(c, o->schema));
}

static enum status fill_columns(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = c->by_name[i];
        const struct index *pk = o->table == NULL ? NULL : table_primary_key(o->table);
        int64_t position = 0;

        for (uint16_t k = 0; o->table != NULL && k < o->table->n_columns; k++) {
            if (!o->table->columns[k].hidden)
                put_column(from, o, &o->table->columns[k], pk != NULL && index_has_part(pk, k),
                           ++position, out);
        }
        for (size_t k = 0; o->view != NULL && k < o->view->n_columns; k++)
            put_column(from, o, &o->view->columns[k], false, ++position, out);
    }
    return ST_OK;
}

/* meridian.indexes */

static const struct virtual_column indexes_columns[] = {
    {"table_name", TYPE_TEXT}, {"index_name", TYPE_TEXT}, {"is_unique", TYPE_BOOL},
    {"is_primary", TYPE_BOOL}, {"state", TYPE_TEXT},      {"columns", TYPE_TEXT},
    {"definition", TYPE_TEXT}, {"index_id", TYPE_INT8},   {"schema_name", TYPE_TEXT},
};

static enum status fill_indexes(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        for (size_t k = table_has_row_id(t) ? 1 : 0; k < t->n_indexes; k++) {
            const struct index *ix = &t->indexes[k];
            struct datum *row = virtual_row(out);

            row[0] = virtual_text(t->name);
            row[1] = virtual_text(ix->name);
            row[2] = virtual_flag(index_is_unique(ix));
            row[3] = virtual_flag(ix == table_primary_key(t));
            row[4] = virtual_text(ix->state == INDEX_PUBLIC ? "public" : "write only");
            row[5] = virtual_text(index_column_list(t, ix, out->mem));
            row[6] = virtual_text(index_definition(t, ix, out->mem));
            row[7] = virtual_number(ix->id);
            row[8] = virtual_text(t->schema_name);
        }
    }
    return ST_OK;
}

/* meridian.constraints: those that are no indexes */

static const struct virtual_column constraints_columns[] = {
    {"table_name", TYPE_TEXT},
    {"constraint_name", TYPE_TEXT},
    {"definition", TYPE_TEXT},
};

const char *constraint_definition(const struct catalog *c, const struct table *t,
                                  const struct constraint *k, struct arena *mem)
{
    struct buf out = {0};

    if (k->kind == CONSTRAINT_FOREIGN_KEY) {
        const struct table *parent = catalog_table_by_id(c, k->foreign->parent);
        struct buf name = {0};

        deparse_ident(&name, parent->name);
        buf_put_u8(&name, 0);
        if (k->foreign->interleaved)
            buf_printf(&out, "INTERLEAVE IN PARENT %s%s", (const char *)name.ptr,
                       k->foreign->on_delete == FK_CASCADE ? " ON DELETE CASCADE" : "");
        else
            pg_put_foreign_key(&out, t, k->foreign, parent, (const char *)name.ptr);
        buf_fini(&name);
    } else {
        buf_put_str(&out, "CHECK (");
        buf_put_str(&out, names_show_types(c, NULL, k->check_sql, mem));
        buf_put_str(&out, ")");
    }
    buf_put_str(&out, k->not_valid ? " NOT VALID" : "");
    return buf_finish(&out, mem);
}

static enum status fill_constraints(const struct virtual_source *from, struct virtual_rows *out,
                                    struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        for (size_t k = 0; k < t->n_constraints; k++) {
            struct datum *row = virtual_row(out);

            row[0] = virtual_text(t->name);
            row[1] = virtual_text(t->constraints[k].name);
            row[2] = virtual_text(constraint_definition(c, t, &t->constraints[k], out->mem));
        }
    }
    return ST_OK;
}

/* meridian.jobs */

static const struct virtual_column jobs_columns[] = {
    {"job_id", TYPE_INT8},        {"kind", TYPE_TEXT},           {"what", TYPE_TEXT},
    {"state", TYPE_TEXT},         {"done", TYPE_INT8},           {"waits_for", TYPE_TEXT},
    {"node", TYPE_INT8},          {"created", TYPE_TIMESTAMPTZ}, {"ended", TYPE_TIMESTAMPTZ},
    {"error", TYPE_TEXT},         {"steps_left", TYPE_INT8},     {"bytes_copied", TYPE_INT8},
    {"bytes_to_copy", TYPE_INT8}, {"warnings", TYPE_TEXT},
};

static struct datum moment(tstamp t)
{
    return t == 0 ? datum_null(TYPE_TIMESTAMPTZ)
                  : (struct datum){.type = TYPE_TIMESTAMPTZ, .i = t / 1000};
}

static const char *not_empty(const char *s)
{
    return s[0] != 0 ? s : NULL;
}

/* A job's texts name tables, so other roles see only the jobs on tables of their database. */
static bool sees_all_jobs(const struct virtual_source *from)
{
    const struct catalog *c = from->catalog;

    for (size_t i = 0; i < c->n_objects; i++)
        if (c->objects[i].kind == OBJECT_DATABASE && c->objects[i].id != CATALOG_THE_DATABASE)
            return virtual_shows_session(from, 0);
    return true;
}

static bool is_job_of_database(const struct virtual_source *from, const struct job *j)
{
    const struct func_catalog *session = from->env->catalog;

    return catalog_table_by_id(from->catalog, table_job_table(j)) != NULL ||
           (session != NULL && session->is_own_job != NULL &&
            session->is_own_job(session->arg, j->kind, j->args));
}

static const char *warnings_of(const struct virtual_source *from, const struct job *j,
                               struct arena *mem)
{
    const struct func_catalog *session = from->env->catalog;

    return session == NULL || session->job_warnings == NULL
               ? NULL
               : session->job_warnings(session->arg, j, mem);
}

/* The message may quote a row. The session that has started the job gets it in any case. */
static const char *shown_error(const struct virtual_source *from, const struct job *j,
                               struct arena *mem)
{
    const struct func_user *user = from->env->user;
    bool is_shown = job_error_may_quote_row(j) ? user == NULL || user->superuser
                                               : virtual_shows_session(from, 0);

    if (j->error.msg[0] == '\0')
        return NULL;
    return is_shown ? job_error_message(j, mem)
                    : arena_printf(mem, "SQLSTATE %s", j->error.sqlstate);
}

/* In a transaction of its own: locks on these rows would stop the jobs. */
static enum status fill_jobs(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    const struct txn_options options = {.mode = TXN_READ_ONLY,
                                        .deadline_mono_ns = from->env->deadline_mono_ns,
                                        .cancel = from->env->cancel};
    struct txn *t = NULL;
    struct course_progress p;
    struct job *jobs;
    bool sees_all = sees_all_jobs(from);
    size_t n;
    enum status st;

    TRY(txn_begin(from->space, &options, &t, err));
    TRY(jobs_list(t, TXN_LOCK_NONE, out->mem, &jobs, &n, err));
    TRY(txn_answer(t, err));
    for (size_t i = 0; i < n; i++) {
        const struct job *j = &jobs[i];
        struct datum *row;

        if (!sees_all && !is_job_of_database(from, j))
            continue;
        row = virtual_row(out);
        row[0] = virtual_number((int64_t)j->id);
        row[1] = virtual_text(j->kind);
        row[2] = virtual_text(j->what);
        row[3] = virtual_text(job_state_name(j->state));
        row[4] = virtual_number((int64_t)j->n_done);
        row[5] = virtual_text(not_empty(j->waits_for));
        row[6] = j->node == 0 ? datum_null(TYPE_INT8) : virtual_number(j->node);
        row[7] = moment(j->created);
        row[8] = moment(j->ended);
        row[9] = virtual_text(shown_error(from, j, out->mem));
        row[10] = row[11] = row[12] = datum_null(TYPE_INT8);
        row[13] = virtual_text(warnings_of(from, j, out->mem));
        if (!driver_progress(j, &p))
            continue;
        row[10] = virtual_number((int64_t)p.n_left);
        row[11] = virtual_number(p.copied);
        row[12] = virtual_number(p.to_copy);
    }
out:
    txn_free(t);
    return st;
}

/* meridian.sequences */

static const struct virtual_column sequences_columns[] = {
    {"sequence_id", TYPE_INT8}, {"schema_name", TYPE_TEXT},  {"sequence_name", TYPE_TEXT},
    {"data_type", TYPE_TEXT},   {"start_value", TYPE_INT8},  {"min_value", TYPE_INT8},
    {"max_value", TYPE_INT8},   {"increment_by", TYPE_INT8}, {"cycle", TYPE_BOOL},
    {"cache_size", TYPE_INT8},  {"bit_reversed", TYPE_BOOL}, {"owned_by", TYPE_TEXT},
};

static const char *owner_of(const struct catalog *c, const struct sequence *s, struct arena *mem)
{
    const struct table *t = s->owner == 0 ? NULL : catalog_table_by_id(c, s->owner);
    struct buf out = {0};
    const char *copy = NULL;

    for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
        if (t->columns[i].id != s->owner_column)
            continue;
        deparse_ident(&out, t->name);
        buf_put_str(&out, ".");
        deparse_ident(&out, t->columns[i].name);
        copy = buf_finish(&out, mem);
        break;
    }
    return copy;
}

static enum status fill_sequences(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = c->by_name[i];
        const struct sequence *s = o->sequence;
        struct datum *row;

        if (s == NULL)
            continue;
        row = virtual_row(out);
        row[0] = virtual_number(o->id);
        row[1] = virtual_text(catalog_schema_name(c, o->schema));
        row[2] = virtual_text(o->name);
        row[3] = virtual_text(type_info(s->type)->name);
        row[4] = virtual_number(s->start);
        row[5] = virtual_number(s->min);
        row[6] = virtual_number(s->max);
        row[7] = virtual_number(s->increment);
        row[8] = virtual_flag(s->cycle);
        row[9] = virtual_number(s->cache);
        row[10] = virtual_flag(s->reversed);
        row[11] = virtual_text(owner_of(c, s, out->mem));
    }
    return ST_OK;
}

/* meridian.views */

static const struct virtual_column views_columns[] = {{"view_name", TYPE_TEXT},
                                                      {"schema_name", TYPE_TEXT},
                                                      {"definition", TYPE_TEXT},
                                                      {"view_id", TYPE_INT8}};

static enum status fill_views(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = c->by_name[i];
        struct datum *row;

        if (o->view == NULL)
            continue;
        row = virtual_row(out);
        row[0] = virtual_text(o->name);
        row[1] = virtual_text(catalog_schema_name(c, o->schema));
        row[2] = virtual_text(kept_query_show(c, from->env, o->view, out->mem));
        row[3] = virtual_number(o->id);
    }
    return ST_OK;
}

/* meridian.schemas */

static const struct virtual_column schemas_columns[] = {{"schema_name", TYPE_TEXT},
                                                        {"schema_id", TYPE_INT8}};

static void put_schema(struct virtual_rows *out, const char *name, uint32_t id)
{
    struct datum *row = virtual_row(out);

    row[0] = virtual_text(name);
    row[1] = virtual_number(id);
}

static enum status fill_schemas(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    if (catalog_object_by_id(c, CATALOG_PUBLIC) == NULL)
        put_schema(out, CATALOG_SCHEMA, CATALOG_PUBLIC);
    for (size_t i = 0; i < c->n_objects; i++) {
        if (c->by_name[i]->kind == OBJECT_SCHEMA && c->by_name[i]->name[0] != 0)
            put_schema(out, c->by_name[i]->name, c->by_name[i]->id);
    }
    return ST_OK;
}

/* meridian.comments */

static const struct virtual_column comments_columns[] = {{"object_name", TYPE_TEXT},
                                                         {"schema_name", TYPE_TEXT},
                                                         {"kind", TYPE_TEXT},
                                                         {"part", TYPE_TEXT},
                                                         {"comment", TYPE_TEXT}};

/* The column or index that a comment of this name is about; NULL: the whole object, or one that has gone. */
static const char *part_of(const struct object *o, const char *key)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);
    uint32_t id = (uint32_t)strtoul(key + (key[0] == 'i'), NULL, 10);

    if (key[0] == 'i') {
        const struct index *ix = table_index_by_id(o->table, id);

        return ix == NULL ? NULL : ix->name;
    }
    for (size_t i = 0; i < n; i++) {
        if (columns[i].id == id)
            return columns[i].name;
    }
    return NULL;
}

static enum status fill_comments(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *k = c->by_name[i];
        const struct object *o =
            k->kind == OBJECT_COMMENT ? catalog_object_by_id(c, k->schema) : NULL;
        const char *part = o == NULL ? NULL : part_of(o, k->name);
        struct datum *row;

        if (k->kind != OBJECT_COMMENT || (part == NULL && k->name[0] != 0) ||
            (o != NULL && object_has(o, OBJECT_IS_TABLE_RULE)))
            continue;
        row = virtual_row(out);
        row[0] = virtual_text(o == NULL ? CATALOG_SCHEMA : o->name);
        row[1] =
            virtual_text(o == NULL || o->schema == 0 ? NULL : catalog_schema_name(c, o->schema));
        row[2] = virtual_text(k->name[0] == 'i' ? "index"
                              : k->name[0] != 0 ? "column"
                              : o == NULL       ? "schema"
                                                : object_kind_name(o->kind));
        row[3] = virtual_text(part);
        row[4] = virtual_text(k->comment);
    }
    return ST_OK;
}

/* A sequence */

static const struct virtual_column sequence_columns[] = {
    {"last_value", TYPE_INT8}, {"log_cnt", TYPE_INT8}, {"is_called", TYPE_BOOL}};

static enum status fill_sequence(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct func_sequences *calls = from->env->sequences;
    struct datum *row = virtual_row(out);
    bool called = false;
    int64_t last = 0;
    enum status st = calls->read(calls->arg, pg_oid(from->object->id), &last, &called, err);

    row[0] = virtual_number(last);
    row[1] = virtual_number(0);
    row[2] = virtual_flag(called);
    return st;
}

#define COLUMNS(c) c, sizeof(c) / sizeof((c)[0])
const struct virtual_table virtual_sequence = {NULL, "sequence", COLUMNS(sequence_columns),
                                               fill_sequence, 0};
const struct virtual_table virtual_tables_view = {"meridian", "tables", COLUMNS(tables_columns),
                                                  fill_tables, 0};
const struct virtual_table virtual_columns_view = {"meridian", "columns", COLUMNS(columns_columns),
                                                   fill_columns, 0};
const struct virtual_table virtual_indexes_view = {"meridian", "indexes", COLUMNS(indexes_columns),
                                                   fill_indexes, 0};
const struct virtual_table virtual_sequences_view = {"meridian", "sequences",
                                                     COLUMNS(sequences_columns), fill_sequences, 0};
const struct virtual_table virtual_views_view = {"meridian", "views", COLUMNS(views_columns),
                                                 fill_views, 0};
const struct virtual_table virtual_schemas_view = {"meridian", "schemas", COLUMNS(schemas_columns),
                                                   fill_schemas, 0};
const struct virtual_table virtual_comments_view = {"meridian", "comments",
                                                    COLUMNS(comments_columns), fill_comments, 0};
const struct virtual_table virtual_constraints_view = {
    "meridian", "constraints", COLUMNS(constraints_columns), fill_constraints, 0};
const struct virtual_table virtual_jobs_view = {"meridian", "jobs", COLUMNS(jobs_columns),
                                                fill_jobs, 0};

const struct virtual_table *virtual_table_find(const char *schema, const char *name)
{
    const struct virtual_table *pg = virtual_pg_find(schema, name);
    const struct status_table *t;

    if (pg != NULL || schema == NULL)
        return pg;
    t = strcmp(schema, "meridian") == 0 ? status_table_by_name(name) : NULL;
    return t == NULL ? NULL : t->view;
}

static uint32_t oid_of(const struct virtual_table *v)
{
    return virtual_pg_oid(v->schema, v->name);
}

const struct system_views system_views = {virtual_table_find, oid_of, &virtual_sequence,
                                          virtual_pg_query};
