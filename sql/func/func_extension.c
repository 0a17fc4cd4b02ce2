#include "sql/func/func_extension.h"

#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/type_name.h"

enum {
    UUID_OSSP_MARK_ID = 20,
    PGCRYPTO_MARK_ID = 21,
    STATEMENTS_MARK_ID = 23,
    BTREE_GIN_MARK_ID = 25,
    BTREE_GIST_MARK_ID = 26
}; /* stored */

/* The view and the function of pg_stat_statements work whether or not it is installed. */
static const struct func_table no_functions = {NULL, 0};

static const struct extension all[] = {
    {BTREE_GIN_MARK_ID, "btree_gin", "1.3", "scalar columns in inverted indexes", &no_functions,
     TYPE_UNKNOWN, NULL},
    {BTREE_GIST_MARK_ID, "btree_gist", "1.7", "scalar columns in indexes USING gist", &no_functions,
     TYPE_UNKNOWN, NULL},
    {CITEXT_MARK_ID, "citext", "1.6", "text that is compared without regard to case",
     &func_citext_table, TYPE_CITEXT, NULL},
    {HSTORE_MARK_ID, "hstore", "1.8", "sets of pairs of a key and a value", &func_hstore_table,
     TYPE_HSTORE, NULL},
    {STATEMENTS_MARK_ID, "pg_stat_statements", "1.10", "statistics of the statements of all nodes",
     &no_functions, TYPE_UNKNOWN, NULL},
    {TRGM_MARK_ID, "pg_trgm", "1.6", "trigram indexes and the similarity of texts",
     &func_trgm_table, TYPE_UNKNOWN, " set_limit strict_word_similarity word_similarity "},
    {PGCRYPTO_MARK_ID, "pgcrypto", "1.3", "digests, password hashes and random bytes",
     &func_pgcrypto_table, TYPE_UNKNOWN,
     " armor dearmor decrypt decrypt_iv encrypt encrypt_iv pgp_armor_headers pgp_key_id"
     " pgp_pub_decrypt pgp_pub_decrypt_bytea pgp_pub_encrypt pgp_pub_encrypt_bytea"
     " pgp_sym_decrypt pgp_sym_decrypt_bytea pgp_sym_encrypt pgp_sym_encrypt_bytea "},
    {12951, "plpgsql", "1.0", "PL/pgSQL procedural language", NULL, TYPE_UNKNOWN, NULL},
    {UUID_OSSP_MARK_ID, "uuid-ossp", "1.1", "UUIDs of versions 1, 3, 4 and 5",
     &func_uuid_ossp_table, TYPE_UNKNOWN, NULL},
};
enum { N_EXTENSIONS = sizeof all / sizeof all[0] };

const struct extension *extension_at(size_t i)
{
    return i < N_EXTENSIONS ? &all[i] : NULL;
}

const struct extension *extension_named(const char *name)
{
    for (const struct extension *e = all; e < all + N_EXTENSIONS; e++) {
        if (strcmp(e->name, name) == 0)
            return e;
    }
    return NULL;
}

const struct extension *extension_by_id(uint32_t id)
{
    for (const struct extension *e = all; e < all + N_EXTENSIONS; e++) {
        if (!extension_is_built_in(e) && e->id == id)
            return e;
    }
    return NULL;
}

const struct extension *extension_of_function(const struct func *f)
{
    for (const struct extension *e = all; e < all + N_EXTENSIONS; e++) {
        if (!extension_is_built_in(e) &&
            (uintptr_t)f - (uintptr_t)e->functions->items < e->functions->n * sizeof *f)
            return e;
    }
    return NULL;
}

const struct func *extension_next_function(const struct extension *e, const char *name,
                                           const struct func *previous)
{
    const struct func_table *t = e->functions;

    if (t == NULL || t->n == 0)
        return NULL;
    for (const struct func *f = previous == NULL ? t->items : previous + 1; f < t->items + t->n;
         f++) {
        if (strcmp(f->name, name) == 0)
            return f;
    }
    return NULL;
}

enum status extension_check_function(const struct extension *e, const char *name, struct err *err)
{
    if (e->missing == NULL || !func_is_among(name, e->missing))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "function %s of extension %s is not supported", name, e->name);
    return err_hint(err, "%s",
                    e->id == TRGM_MARK_ID
                        ? "Use similarity(), or % with pg_trgm.similarity_threshold."
                        : "Encrypt and decrypt in the application.");
}

static const struct func_columns columns = {
    3, {"name", "default_version", "comment"}, {TYPE_NAME, TYPE_TEXT, TYPE_TEXT}};

static enum status next_available(ROWS_ARGS)
{
    const struct extension *e = extension_at((size_t)s->n_rows);

    if (e == NULL)
        return ST_NOTFOUND;
    return func_put_row(&columns,
                        (struct datum[]){{.type = TYPE_NAME, .s = bytes_str(e->name)},
                                         {.type = TYPE_TEXT, .s = bytes_str(e->version)},
                                         {.type = TYPE_TEXT, .s = bytes_str(e->comment)}},
                        s->env, mem, out, err);
}

static const struct func table[] = {{.name = "pg_available_extensions",
                                     .result = TYPE_RECORD,
                                     .columns = &columns,
                                     .gives_rows = true,
                                     .volatility = FUNC_STABLE,
                                     .next = next_available}};

const struct func_table func_extension_table = {table, sizeof table / sizeof table[0]};
