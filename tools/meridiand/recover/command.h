/* command.h - `meridiand recover`, which `meridian recover` runs. It starts no node. */
#ifndef MRD_TOOLS_MERIDIAND_RECOVER_COMMAND_H
#define MRD_TOOLS_MERIDIAND_RECOVER_COMMAND_H

/* argv[0] is "recover". Returns the exit code. */
int recover_command(int argc, char **argv);

#endif
