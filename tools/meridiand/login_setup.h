/*
 * login_setup.h - derives the settings of logins from the node's options. Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_SETUP_H
#define MRD_TOOLS_MERIDIAND_LOGIN_SETUP_H

#include "tools/meridiand/login/login.h"
#include "tools/meridiand/options.h"

/* The results point into `o`. */
struct login_files login_files_of(const struct options *o);
struct login_options login_options_of(const struct options *o, struct sql_database *db,
                                      struct logger *log);

#endif
