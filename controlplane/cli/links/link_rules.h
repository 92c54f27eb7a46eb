/* The ACLs, quotas and schemas that a link follows. */
#ifndef CLI_LINK_RULES_H
#define CLI_LINK_RULES_H

#include "cli/links/link.h"

/* Does the Link document list the rule, such as "acls", in `follow`? */
bool cli_link_follows(const struct body_link_document *document, const char *rule);
/* Prints a line for each item of the member "rules" of a link's status. */
void cli_link_print_rules(const struct body_link_status *status);

#endif
