#include "sql/sysviews/builtin_oids.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/oids.h"
#include "sql/types/lookup3.h"

/* Functions and operators are in different catalogs, so their hashes may coincide. */
enum { FIRST_HASHED_FUNC = 9000, FIRST_HASHED_OPER = 14700, SIGNATURE_MAX = 320 };
_Static_assert(BUILTIN_FIRST_IO + 4 * TYPE_ARRAYS <= BUILTIN_FIRST_FUNC,
               "each type has four I/O functions");

static const struct listed {
    uint32_t oid, first_oid;
    const char *signature;
} functions[] = {
#define OID(oid, first_oid, signature) {oid, first_oid, signature},
#include "sql/sysviews/builtin_functions.def"
};
static const struct listed operators[] = {
#include "sql/sysviews/builtin_operators.def"
#undef OID
};

static size_t count_listed(bool oper)
{
    return oper ? sizeof operators / sizeof *operators : sizeof functions / sizeof *functions;
}

static const struct listed *find_listed(int64_t oid, bool oper)
{
    const struct listed *all = oper ? operators : functions;

    for (const struct listed *l = all; oid > 0 && l < all + count_listed(oper); l++) {
        if (l->oid == oid || l->first_oid == oid)
            return l;
    }
    return NULL;
}

int64_t builtin_current_oid(int64_t oid, bool oper)
{
    const struct listed *l = oid >= FIRST_HASHED_FUNC ? find_listed(oid, oper) : NULL;

    return l != NULL ? l->oid : oid;
}

static void write_signature(const struct func *f, char out[SIGNATURE_MAX])
{
    int len = snprintf(out, SIGNATURE_MAX, "%s(%s", f->name, f->n_args == 0 ? ")" : "");

    for (int i = 0; i < f->n_args && len < SIGNATURE_MAX; i++)
        len += snprintf(out + len, (size_t)(SIGNATURE_MAX - len), "%s%c",
                        func_declared(f->args[i]).name, i + 1 < f->n_args ? ',' : ')');
    ASSERT(len < SIGNATURE_MAX);
}

static int by_signature(const void *signature, const void *item)
{
    return strcmp(signature, ((const struct listed *)item)->signature);
}

static uint32_t hashed_oid(const char *signature, bool oper)
{
    uint32_t first = oper ? FIRST_HASHED_OPER : FIRST_HASHED_FUNC, oid;
    uint64_t seed = 0;

    do /* release 0.1.0 had I/O functions in this range */
        oid = first +
              (uint32_t)(lookup3(bytes_str(signature), seed++) % (PG_OID_FIRST_OBJECT - first));
    while (find_listed(oid, oper) != NULL);
    return oid;
}

uint32_t builtin_oid(const struct func *f, bool oper)
{
    char signature[SIGNATURE_MAX];
    const struct listed *l;

    write_signature(f, signature);
    l = bsearch(signature, oper ? operators : functions, count_listed(oper), sizeof *l,
                by_signature);
    return l != NULL ? l->oid : hashed_oid(signature, oper);
}

const struct func *builtin_of_oid(int64_t oid, bool oper)
{
    const struct listed *l = find_listed(oid, oper);
    const struct func *f;

    if (l == NULL && (oid < FIRST_HASHED_FUNC || oid >= PG_OID_FIRST_OBJECT))
        return NULL;
    for (size_t i = 0; (f = oper ? oper_at(i) : func_at(i)) != NULL; i++) {
        if (l != NULL && strncmp(l->signature, f->name, strlen(f->name)) != 0)
            continue;
        if (builtin_oid(f, oper) == (l != NULL ? l->oid : oid))
            return f;
    }
    return NULL;
}
