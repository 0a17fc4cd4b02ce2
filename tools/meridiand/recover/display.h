/* display.h - prints recovery reports and plans on standard output. */
#ifndef MRD_TOOLS_MERIDIAND_RECOVER_DISPLAY_H
#define MRD_TOOLS_MERIDIAND_RECOVER_DISPLAY_H

#include "recovery/salvage/plan.h"
#include "tools/meridiand/recover/survivors.h"

void display_report(const struct recover_report *r);
/* Reads the stores that are here, to count the changes after the cut. */
enum status display_plan(const struct recover_plan *plan, const struct survivors *set,
                         struct err *err) MRD_CHECKED;
/* Prints a word so that a shell reads it back unchanged, after a blank. */
void display_shell_word(const char *word);

#endif
