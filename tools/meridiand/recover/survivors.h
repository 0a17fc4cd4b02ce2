/* survivors.h - the stopped stores and report files that a recover command works on. */
#ifndef MRD_TOOLS_MERIDIAND_SURVIVORS_H
#define MRD_TOOLS_MERIDIAND_SURVIVORS_H

#include <sys/stat.h>

#include "base/keyring.h"
#include "recovery/salvage/report.h"

enum { REPORT_FILE_BYTES_MAX = 1 << 30 };

/* Zeroed memory is an empty set. Entry i of each array belongs to the same survivor. */
struct survivors {
    struct recover_report reports[STORE_NODES_MAX];
    struct survivor *stores[STORE_NODES_MAX]; /* NULL if only its report is here */
    struct engine *disks[STORE_NODES_MAX];
    struct stat files[STORE_NODES_MAX]; /* of the engines, to recognize a directory */
    size_t n;
    struct keyring store_keys; /* that open the directories */
};

/* Errors name the directory or file. The directory stays locked until the set is closed. One that
 * is in the set already, under whatever path, is ignored. */
enum status survivors_add_directory(struct survivors *set, const char *dir,
                                    struct err *err) MRD_CHECKED;
enum status survivors_add_report(struct survivors *set, const char *path,
                                 struct err *err) MRD_CHECKED;
void survivors_close(struct survivors *set);

/* Writes a report file, readable by its owner only. Refuses to overwrite another kind of file. */
enum status survivors_save_report(const struct recover_report *r, const char *path,
                                  struct err *err) MRD_CHECKED;

#endif
