/* The commands and the output for a pair of sites. An int is an exit code. */
#ifndef CLI_LINK_SITE_H
#define CLI_LINK_SITE_H

#include "cli/link.h"

/* link_switch.c */
int cli_link_switchover(struct cli *c);
/* Adds the members about transactions to the result of a failover, and carries out --save. */
typedef int cli_cut_lister(const struct cli *c, cJSON *result);
int cli_link_failover(struct cli *c, cli_cut_lister *list_cut);

/* link_cuts.c */
void cli_site_print_cuts(const cJSON *result, bool is_done);

/* link_site.c. `site` is the member of that name in a link's or node's status, and may be NULL. */
bool cli_site_is(const cJSON *site, const char *role);
void cli_site_print_role(const cJSON *site);
void cli_site_tell_shared(const cJSON *site);     /* its shared addresses, on standard error */
void cli_site_tell_incomplete(const cJSON *site); /* its incomplete topics, likewise */
void cli_site_print_pair(const cJSON *link_status);
void cli_site_print_loss(const cJSON *link_status);
/* Has the primary lost what this standby has? Only a resync or a failover ends that. */
bool cli_site_has_diverged(const cJSON *link_status);

#endif
