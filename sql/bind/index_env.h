/*
 * index_env.h - the environment in which the expressions of indexes are bound and computed.
 *
 * A session and a job must find the same entries for a row, whatever a function declares or a
 * domain's check calls. So neither has sequences, and random() starts from one fixed seed.
 */
#ifndef MRD_SQL_BIND_INDEX_ENV_H
#define MRD_SQL_BIND_INDEX_ENV_H

#include "base/rng.h"
#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

/* The default styles. An environment that has this very object passes its zone and styles on to the
 * functions that run statements, which otherwise take those of their session. */
extern const struct text_style index_style;

/* Returns the style for a computed column. One without a zone may have entries from an earlier
 * release, whose statements ran in the writer's styles. */
static inline const struct text_style *index_style_of(const struct table *t, const struct column *c)
{
    return c->zone != NULL && c->id != t->rewrite.converted ? &index_style : NULL;
}

struct index_env {
    struct rng rng;
    struct func_sequences path; /* serves current_schema(), and no sequence */
};

/* Makes *io point into *out. */
static inline void index_env_enter(struct func_env *io, struct index_env *out)
{
    rng_seed(&out->rng, 0);
    io->rng = &out->rng;
    if (io->sequences != NULL && io->sequences != &out->path) {
        out->path =
            (struct func_sequences){.schema = io->sequences->schema, .arg = io->sequences->arg};
        io->sequences = &out->path;
    }
}

#endif
