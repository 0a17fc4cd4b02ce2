/*
 * watch.h - meridian watch: prints the changes of a table as JSON lines.
 */
#ifndef MRD_TOOLS_MERIDIAN_WATCH_H
#define MRD_TOOLS_MERIDIAN_WATCH_H

int cmd_watch(int argc, char **argv);

#endif
