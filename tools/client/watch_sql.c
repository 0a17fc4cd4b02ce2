#include "watch_sql.h"

#include <stdlib.h>
#include <string.h>

#include "client_int.h"

const char watch_table_query[] =
    "SELECT t.oid::pg_catalog.regclass::text, coalesce(pg_catalog.quote_ident(a.attname), '')"
    " FROM (SELECT $1::text::pg_catalog.regclass::oid AS oid) t"
    " LEFT JOIN pg_catalog.pg_constraint k ON k.conrelid = t.oid AND k.contype = 'p'"
    " LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = t.oid AND a.attnum = ANY (k.conkey)"
    " ORDER BY pg_catalog.array_position(k.conkey, a.attnum)";

bool watch_table_add_row(struct watch_table *t, const char *name, const char *column)
{
    char **key;

    if (t->name == NULL && (t->name = strdup(name)) == NULL)
        return false;
    if (*column == '\0')
        return true;
    key = realloc(t->key, (t->n_key + 1) * sizeof *key);
    if (key == NULL)
        return false;
    t->key = key;
    key[t->n_key] = strdup(column);
    return key[t->n_key++] != NULL;
}

void watch_table_fini(struct watch_table *t)
{
    for (size_t i = 0; i < t->n_key; i++)
        free(t->key[i]);
    free(t->key);
    free(t->name);
    *t = (struct watch_table){0};
}

/* Errors of `out` are found when it is closed. */
static bool put_literal(FILE *out, struct mrd_conn *c, const struct mrd_value *v)
{
    struct params p;
    char *quoted;

    if (v->type == MRD_NULL)
        return fputs("NULL", out) >= 0;
    if (v->type == MRD_BYTES) {
        (void)fputs("E'\\\\x", out);
        for (size_t i = 0; i < v->as.s.len; i++)
            (void)fprintf(out, "%02x", ((const unsigned char *)v->as.s.ptr)[i]);
        return fputc('\'', out) != EOF;
    }
    if (params_init(&p, c, v, 1) != MRD_OK)
        return false;
    quoted = mrd_quote(c, p.value[0]);
    params_fini(&p);
    if (quoted == NULL)
        return false;
    (void)fputs(quoted, out);
    free(quoted);
    return true;
}

char *watch_literals(struct mrd_conn *c, const struct mrd_value *values, size_t n)
{
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    bool ok = out != NULL;

    for (size_t i = 0; ok && i < n; i++)
        ok = put_literal(out, c, &values[i]) && fputc('\0', out) != EOF;
    if (out != NULL && fclose(out) == 0 && ok)
        return text;
    free(text);
    return NULL;
}

void watch_put_condition(FILE *out, const struct watch_table *t, const char *literals, size_t n)
{
    for (size_t i = 0; i < n; i++, literals += strlen(literals) + 1)
        (void)fprintf(out, " %s %s = %s", i == 0 ? "WHERE" : "AND", t->key[i], literals);
}
