/*
 * backup_command.h - "meridiand backup COMMAND", which "meridian backup" runs: lists and verifies
 * backups from their files, without a store or a cluster.
 */
#ifndef MRD_TOOLS_MERIDIAND_BACKUP_COMMAND_H
#define MRD_TOOLS_MERIDIAND_BACKUP_COMMAND_H

/* argv[0] is "backup". Returns the exit code. */
int backup_command(int argc, char **argv);

#endif
