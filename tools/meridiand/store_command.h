/*
 * store_command.h - `meridian store`: store keys, and the files of one node's store.
 */
#ifndef MRD_TOOLS_MERIDIAND_STORE_COMMAND_H
#define MRD_TOOLS_MERIDIAND_STORE_COMMAND_H

/* argv[0] is "store". Returns the exit code. */
int store_command(int argc, char **argv);

#endif
