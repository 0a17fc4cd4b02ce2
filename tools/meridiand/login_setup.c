#include "tools/meridiand/login_setup.h"

#include "sql/session/login.h"

struct login_files login_files_of(const struct options *o)
{
    return (struct login_files){.hba = o->hba_file,
                                .ident = o->ident_file,
                                .has_tls = o->tls_cert != NULL,
                                .has_client_ca = o->tls_ca != NULL};
}

struct login_options login_options_of(const struct options *o, struct sql_database *db,
                                      struct logger *log)
{
    return (struct login_options){.files = login_files_of(o),
                                  .delay_ns = o->login_delay_ns,
                                  .audits = o->audit != NULL,
                                  .aliases = &o->database_aliases,
                                  .log = log,
                                  .db = db,
                                  .is_member = sql_login_is_member,
                                  .has_database = sql_login_has_database};
}
