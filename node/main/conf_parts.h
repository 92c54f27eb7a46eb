/* The parts of the configuration that have files of their own. */
#ifndef MAIN_CONF_PARTS_H
#define MAIN_CONF_PARTS_H

#include "base/json.h"
#include "broker/broker.h"
#include "identity/discovery.h"
#include "main/conf.h"
#include "main/conf_host.h"
#include "objectstore/tier/tierstore.h"

/* ---- conf_parts.c: The settings of the log store and the group coordinators, in the forms that
 * they take. */
struct store_config store_config_of(const struct config *c, uint64_t seed);
struct group_config groups_config_of(const struct config *c);

/* ---- conf_edition.c: Choosing the edition of a new cluster: the setting `edition`, and the flag
 * of writ init. The choice goes into the bundles, so all first voters agree on it. */
/* Gives the year, or 0 for "none" and for a text that is NULL. ERR_INVALID, with `what` at the
 * start of the message, for anything else. `out` may be NULL. */
int conf_parse_edition(const char *what, const char *text, int32_t *out, struct err *err);
int conf_check_edition(const struct config *c, struct err *err);
int32_t conf_edition(const struct config *c);

/* What writ init prints on standard error if no edition was chosen: a format for EDITION_LAST. */
#define CONF_EDITION_WARNING                                                                       \
    "warning: without --edition %d, the cluster keeps unsafe defaults. For example, queues drop "  \
    "the jobs that they give up, records that have already expired are acknowledged, and one key " \
    "can land in two partitions (docs/reference/editions.md)\n"

/* ---- conf_keys.c: writ check-config: the key and certificate files that a configuration names. */
/* Loads the files as a starting node does, and fails if the node could not use them. A file that
 * cannot be opened only adds a line to *warnings, because a configuration may be validated on
 * another machine or by another user. */
int conf_keys_check(const struct config *c, struct bytes *warnings, struct err *err);

/* ---- conf_production.c: The settings with which named nodes form a production cluster. */
int conf_check_production(const struct config *c, struct err *err);
/* Completes conf_discovery. Clears may_form if the cluster could not begin as configured. */
void conf_production(const struct config *c, struct discovery_config *out);

/* ERR_INVALID, with `what` at the start of the message, unless a first administrator can have this
 * name. */
int conf_check_administrator(const char *what, const char *name, struct err *err);
/* The name must have passed that check. */
void conf_set_administrator(struct link_production *p, const char *name, const char *password);

/* ---- conf_report.c: The settings as a node reports them to writ doctor and in a bundle. */
/* Writes an item for each key (doctor/node_report.h). A text that may hold a secret is withheld. */
void conf_report(const struct config *c, struct json_writer *w);

/* ---- conf_tier.c: The settings of tiered storage. */
struct tier_config conf_tier(const struct config *c);
struct tierstore_config conf_tier_store(const struct config *c,
                                        unsigned cores); /* borrows from c */

int conf_check_tier(const struct config *c, struct err *err);
void conf_tier_warnings(const struct config *c, struct bytes *out);
/* Only for writ check-config: a node's start must not wait for a mount that hangs. */
void conf_tier_file_warnings(const struct config *c, struct bytes *out);

/* ---- conf_variables.c: Settings from the variables WRIT_KEY. Release 0.2.0 read none, so start
 * scripts have variables of their own under these names, and a node must start in spite of them. */
/* Sets the keys that neither the file nor a flag has set from their variables, and then derives
 * defaults. Any unusable variable is an error. Call it once, before conf_check. */
int conf_complete(struct config *c, const struct conf_host *host, struct err *err);

/* conf_complete and conf_check for a node that starts. If a flag or the file names the data
 * directory, unusable variables are ignored and noted in c->ignored, except for the guards of
 * conf_table.h. Reads the identity in the data directory. On failure, *c is unchanged. */
int conf_settle(struct config *c, const struct conf_host *host, struct err *err);

/* Did a variable set this key? */
bool conf_is_from_variable(const struct config *c, const char *key);
/* For a key that turns out to be unusable after conf_settle, and is not a guard. If its variable
 * may be ignored, notes why and returns true; the caller then resets the key. */
bool conf_ignore_late(struct config *c, const char *key, const char *why);

#endif
