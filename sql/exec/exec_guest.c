#include "sql/exec/exec_guest.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_int.h"

struct guest {
    struct run caller;          /* stands for the statement that calls the functions */
    struct func_sequences path; /* serves current_schema(), and no sequence */
    void (*close)(void *session);
};

enum status guest_open(const struct guest_factory *f, const struct guest_request *request,
                       struct guest **out, struct err *err)
{
    static const struct bound no_statement;
    struct run_options o;
    struct guest *g;
    enum status st = ST_OK;

    *out = NULL;
    if (f == NULL || f->open == NULL)
        return ST_OK;
    TRY(f->open(f, request, &o, err));
    g = xcalloc(1, sizeof *g);
    g->caller.o = o;
    g->caller.o.bound = &no_statement;
    if (o.env->sequences != NULL)
        g->path = (struct func_sequences){.schema = o.env->sequences->schema,
                                          .arg = o.env->sequences->arg};
    g->close = f->close;
    o.pool->running = &g->caller;
    *out = g;
out:
    return st;
}

void guest_serve(const struct guest *g, struct func_env *io)
{
    const struct func_env *own = g->caller.o.env;

    io->runs = g->caller.o.pool;
    io->executor = &executor;
    if (io->catalog != NULL)
        return;
    /* A job computes with the settings that the database gives its sessions. */
    io->catalog = own->catalog;
    io->style = own->style;
    io->search = own->search;
    io->database = own->database;
    io->sequences = g->path.schema != NULL ? &g->path : NULL;
}

void guest_close(struct guest *g)
{
    if (g == NULL)
        return;
    g->caller.o.pool->running = NULL;
    g->close(g->caller.o.pool->session);
    free(g);
}
