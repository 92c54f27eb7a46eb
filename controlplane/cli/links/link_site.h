/* The commands and the output for a pair of sites. An int is an exit code. */
#ifndef CLI_LINK_SITE_H
#define CLI_LINK_SITE_H

#include "cli/links/link.h"

/* link_switch.c */
/* Sets the members about transactions, and is_present if they are known. Carries out --save. */
typedef int cli_cut_lister(const struct cli *c, struct body_failover_cuts *result, struct arena *a);
int cli_link_failover(struct cli *c, cli_cut_lister *list_cut);

/* link_cuts.c */
void cli_site_print_cuts(const struct body_failover_cuts *result, bool is_done);

/* link_site.c. `site` is the member of that name in a link's or node's status, and may be absent.
 */
bool cli_role_is(const char *role, const char *name);
/* Has the other site said that it has no Link to this one? */
bool cli_site_lacks_link_back(const struct body_site *site);
void cli_site_print_role(const struct body_site *site);
void cli_site_tell_shared(
    const struct body_site *site); /* its shared addresses, on standard error */
void cli_site_tell_incomplete(const struct body_site *site); /* its incomplete topics, likewise */
void cli_site_print_pair(const struct body_link_status *link_status);
void cli_site_print_loss(const struct body_link_status *link_status);
/* Has the primary lost what this standby has? Only a resync or a failover ends that. */
bool cli_site_has_diverged(const struct body_link_status *link_status);

#endif
