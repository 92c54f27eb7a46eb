/* The effects that a plan reports. */
#ifndef CLI_EFFECTS_H
#define CLI_EFFECTS_H

#include "apiclient/answer.h"

#include <stdio.h>

void cli_print_changes(const struct answer *a); /* change.c */
void cli_print_access(FILE *to, struct answer *a);
/* Prints on standard error what a deletion has done besides removing this document. */
void cli_print_deletion(struct answer *a, const char *kind, const char *name);

#endif
