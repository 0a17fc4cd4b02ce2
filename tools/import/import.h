/*
 * import.h - `meridian import`: loads MySQL databases, their dumps and CSV files.
 */
#ifndef MRD_TOOLS_IMPORT_IMPORT_H
#define MRD_TOOLS_IMPORT_IMPORT_H

int cmd_import(int argc, char **argv);

#endif
