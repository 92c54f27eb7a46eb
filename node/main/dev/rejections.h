/* Follows the ledger of the node of writ dev. */
#ifndef MAIN_DEV_REJECTIONS_H
#define MAIN_DEV_REJECTIONS_H

#include "cli/tool.h"

/* Moves the cursor past all entries. Prints them unless `out` is NULL. Start with an empty cursor.
 */
void dev_rejections_follow(const struct cli *c, struct bytes *cursor, FILE *out);

#endif
