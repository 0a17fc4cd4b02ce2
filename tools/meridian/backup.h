/*
 * backup.h - "meridian backup": the commands that work on backups without their cluster.
 */
#ifndef MRD_TOOLS_MERIDIAN_BACKUP_H
#define MRD_TOOLS_MERIDIAN_BACKUP_H

int cmd_backup(int argc, char **argv);

#endif
