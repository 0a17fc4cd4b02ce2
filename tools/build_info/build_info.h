/*
 * build_info.h - identifies this build, for --version and SHOW CLUSTER version.
 */
#ifndef MRD_TOOLS_BUILD_INFO_H
#define MRD_TOOLS_BUILD_INFO_H

/* The abbreviated commit, followed by "-dirty" if tracked files were modified; or "unknown". */
extern const char build_commit[];

/* Prints the program's name and release on the first line, then the commit and cluster versions. */
void build_info_print(const char *program);

#endif
