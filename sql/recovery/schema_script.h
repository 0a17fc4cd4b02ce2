/*
 * schema_script.h - the form in which a manifest holds the script of a backup's schema.
 *
 * A manifest is UTF-8, but the script of a database in SQL_ASCII may have any bytes. Such a script
 * is stored with one character for each byte, after a line that says so. Pure functions, which may
 * return their input.
 */
#ifndef MRD_SQL_RECOVERY_SCHEMA_SCRIPT_H
#define MRD_SQL_RECOVERY_SCHEMA_SCRIPT_H

#include "base/arena.h"

const char *schema_script_to_text(const char *script, struct arena *mem);
const char *schema_script_from_text(const char *text, struct arena *mem);

#endif
