/*
 * backup_drill.h - meridian backup drill: a trial restore into a scratch cluster on this machine.
 */
#ifndef MRD_TOOLS_MERIDIAN_BACKUP_DRILL_H
#define MRD_TOOLS_MERIDIAN_BACKUP_DRILL_H

/* argv[0] is the command's name. Returns an exit code. */
int cmd_backup_drill(int argc, char **argv);

#endif
