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

/* ---- conf_keys.c: writ check-config: the key and certificate files that a configuration names. */
/* Loads the files as a starting node does, and fails if the node could not use them. A file that
 * cannot be opened only adds a line to *warnings, because a configuration may be validated on
 * another machine or by another user. */
int conf_keys_check(const struct config *c, struct bytes *warnings, struct err *err);

/* ---- conf_open.c: Whether a node may create a cluster. Unless `open` is set, every listener that
 * is not on a loopback address must require a login. The schema registry, which is on the admin
 * listener, does so only with access control. */
/* ERR_CONFLICT names the first listener that does not. The configuration must be valid. */
int conf_check_closed(const struct config *c, bool has_access_control, struct err *err);

/* ---- conf_production.c: The settings with which nodes create a production cluster. */
int conf_check_production(const struct config *c, struct err *err);
/* Completes conf_discovery. Clears may_form if the cluster could not begin as configured. */
void conf_production(const struct config *c, struct discovery_config *out);
/* Reads first-password-file, and sets the administrator in *out. */
int conf_first_administrator(const struct config *c, struct link_production *out, struct err *err);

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

/* ---- conf_variables.c: Settings from the variables WRIT_KEY. A name that is not that of a key is
 * not read, because Kubernetes and the other commands have variables with this prefix too. */
/* Sets the keys that neither the file nor a flag has set from their variables, and then derives
 * defaults. An invalid value is an error. Call it once, before conf_check. */
int conf_complete(struct config *c, const struct conf_host *host, struct err *err);

/* conf_complete and conf_check for a node that starts. c->outdated is an error too, unless the data
 * directory has a cluster: an unattended upgrade must not stop that node. */
int conf_settle(struct config *c, const struct conf_host *host, struct err *err);

#endif
