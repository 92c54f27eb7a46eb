/* What writ audit adds to its table: who has approved a change, and whose access it has changed.
 */
#ifndef CLI_ACCESS_AUDIT_NOTES_H
#define CLI_ACCESS_AUDIT_NOTES_H

#include "cli/internal.h"

/* Writes the entries, which are separated by commas, as an array. On a terminal, their "principal"
 * also names the token and the approvers. */
void audit_notes_name_people(struct slice entries, struct bytes *out);
/* Prints the tokens and approvers that such an array does not name, on standard error. */
void audit_notes_print_people(struct slice entries);
/* Does the same, and also explains the results of a search. */
void audit_notes_print(const struct cli *c, struct slice entries);

#endif
