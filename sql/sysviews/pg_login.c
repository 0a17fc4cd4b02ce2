/* pg_hba_file_rules and pg_ident_file_mappings, whose rows the server supplies. */
#include "base/check.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/status_server.h"
#include "sql/types/type_ops.h"

static const struct virtual_column hba_file_rules_columns[] = {{"line_number", TYPE_INT4},
                                                               {"type", TYPE_TEXT},
                                                               {"database", TYPE_ARRAY_OF(TEXT)},
                                                               {"user_name", TYPE_ARRAY_OF(TEXT)},
                                                               {"address", TYPE_TEXT},
                                                               {"netmask", TYPE_TEXT},
                                                               {"auth_method", TYPE_TEXT},
                                                               {"options", TYPE_ARRAY_OF(TEXT)},
                                                               {"error", TYPE_TEXT}};

static const struct virtual_column ident_file_mappings_columns[] = {{"line_number", TYPE_INT4},
                                                                    {"map_name", TYPE_TEXT},
                                                                    {"sys_name", TYPE_TEXT},
                                                                    {"pg_username", TYPE_TEXT},
                                                                    {"error", TYPE_TEXT}};

struct filling {
    struct virtual_rows *out;
    enum status st; /* of the first value that could not be read */
    struct err *err;
};

static void put_row(void *arg, const char *const *values, size_t n)
{
    struct filling *f = arg;
    struct arena *mem = f->out->mem;
    struct datum *row = virtual_row(f->out);

    ASSERT(n == f->out->n_columns);
    for (size_t i = 0; i < n; i++) {
        enum sql_type type = f->out->table->columns[i].type;

        row[i] = datum_null(type);
        if (values[i] != NULL && f->st == ST_OK)
            f->st =
                datum_from_text(type, arena_copy(mem, bytes_str(values[i])), mem, &row[i], f->err);
    }
}

static enum status fill(const struct virtual_source *from, struct virtual_rows *out,
                        struct err *err)
{
    const struct status_server *server = from->env->status;
    const struct txn_patience how = {from->env->deadline_mono_ns, from->env->cancel};
    struct filling f = {.out = out, .err = err};
    enum status st;

    if (from->env->user != NULL && !from->env->user->superuser)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for view %s", out->table->name);
    if (server == NULL || server->topic_rows == NULL)
        return ST_OK;
    st = server->topic_rows(server->arg, out->table->name, &how, put_row, &f, err);
    return st != ST_OK ? st : f.st;
}

static const struct pg_table tables[] = {
    PG_ENTRY(12937, 'v', hba_file_rules, fill),
    PG_ENTRY(12938, 'v', ident_file_mappings, fill),
};
const struct pg_tables pg_login_files = {tables, sizeof tables / sizeof tables[0]};
