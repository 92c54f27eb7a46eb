/* The part of writ plan that has a node connect to the source of each Link. */
#ifndef CLI_LINK_CHECK_H
#define CLI_LINK_CHECK_H

#include "cli/internal.h"

/* Appends the findings to `impact`, as items of a plan separated by commas. Sets *fails if a Link
 * that changes, or whose secret was given, would not work. Returns an exit code. */
int cli_check_links(struct cli *c, const struct json_doc *request, struct answer *plan,
                    struct bytes *impact, bool *fails);

#endif
