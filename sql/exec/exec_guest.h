/*
 * exec_guest.h - runs the functions of a table's stored expressions where no statement does.
 *
 * Index builds, validations and CHECK TABLE evaluate expressions row by row. A function that is
 * more than one expression needs a session, for PL/pgSQL and for system views. A guest is a session
 * that is opened for that. It reads in its host's transaction and with its host's catalog, and it
 * cannot write. Thread: the host's.
 */
#ifndef MRD_SQL_EXEC_GUEST_H
#define MRD_SQL_EXEC_GUEST_H

#include "sql/catalog/catalog.h"
#include "sql/func/func.h"

struct guest;
struct run_options;

/* What the statements of functions read. */
struct rules_source {
    const struct catalog *catalog;
    struct txn *txn;
    enum txn_mode mode;
    struct guest *guest; /* runs them; NULL: only SQL functions on plain tables can run */
};

struct guest_request {
    const struct catalog *catalog;
    const struct table *table; /* whose expressions are evaluated */
    struct txn *txn;           /* must outlive the guest */
    enum txn_mode mode;
    const struct func_env *env; /* gives the role and the time */
    struct txn_patience limits;
};

/* The session layer fills this in. Without `open` there are no guests. */
struct guest_factory {
    /* *out is how the new session runs a statement; out->pool->session is that session. */
    enum status (*open)(const struct guest_factory *f, const struct guest_request *request,
                        struct run_options *out, struct err *err);
    void (*close)(void *session);
    void *db;
    uint32_t database; /* of the hosts' catalogs; 0 if they hold all databases */
};

/* Sets *out to NULL if the factory has no guests. */
enum status guest_open(const struct guest_factory *f, const struct guest_request *request,
                       struct guest **out, struct err *err) MRD_CHECKED;
/* Makes expressions that are bound and evaluated in *io call their functions through the guest. */
void guest_serve(const struct guest *g, struct func_env *io);
void guest_close(struct guest *g);

#endif
