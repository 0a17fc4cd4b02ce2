/*
 * options_embedded.h - what --embedded means for the other flags.
 */
#ifndef MRD_MERIDIAND_OPTIONS_EMBEDDED_H
#define MRD_MERIDIAND_OPTIONS_EMBEDDED_H

#include "tools/meridiand/options.h"

/* Refuses the flags of a cluster, and sets the defaults that need no access to the directory. */
enum status embedded_check_options(struct options *o, struct err *err) MRD_CHECKED;

#endif
