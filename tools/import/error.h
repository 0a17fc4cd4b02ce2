/*
 * error.h - raising the errors of `meridian import`.
 *
 * err->context names the source or table, and is printed in front of the message. Messages never
 * contain row values or passwords.
 */
#ifndef MRD_TOOLS_IMPORT_ERROR_H
#define MRD_TOOLS_IMPORT_ERROR_H

#include "base/status.h"

#define import_error(err, ...) err_set((err), ST_REJECT, SQLSTATE_DATA_EXCEPTION, __VA_ARGS__)

#endif
