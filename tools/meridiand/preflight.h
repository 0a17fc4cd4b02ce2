/*
 * preflight.h - checks the files and directories that the options name, before a store is created.
 *
 * A new store records its initial members, so a start that is bound to fail must not leave one.
 * Thread: the main one, before there are others.
 */
#ifndef MRD_TOOLS_MERIDIAND_PREFLIGHT_H
#define MRD_TOOLS_MERIDIAND_PREFLIGHT_H

#include "tools/meridiand/options.h"

/* An error is a fault of the configuration. What is only doubtful is logged. */
enum status preflight_check(const struct options *o, struct logger *log,
                            struct err *err) MRD_CHECKED;

struct tls_context;
/* Loads the certificates of the SQL port and of the port between nodes. A port without TLS gets
 * NULL. The caller closes both. */
enum status preflight_certificates(const struct options *o, struct logger *log,
                                   struct tls_context **out_clients, struct tls_context **out_peers,
                                   struct err *err) MRD_CHECKED;
/* Refuses to replace the certificates of a running node by ones that are out of date, or that its
 * own rpc-ca does not accept. Open connections would hide the mistake. `peers` may be NULL. */
enum status preflight_replacements(const struct options *o, const struct tls_context *peers,
                                   struct err *err) MRD_CHECKED;

#endif
