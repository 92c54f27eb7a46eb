/* The settings of tiered storage. */
#ifndef MAIN_CONF_TIER_H
#define MAIN_CONF_TIER_H

#include "broker/broker.h"
#include "main/conf.h"
#include "objectstore/tier/tierstore.h"

struct tier_config conf_tier(const struct config *c);
struct tierstore_config conf_tier_store(const struct config *c,
                                        unsigned cores); /* borrows from c */

int conf_check_tier(const struct config *c, struct err *err);
void conf_tier_warnings(const struct config *c, struct bytes *out);
/* Only for writ check-config: a node's start must not wait for a mount that hangs. */
void conf_tier_file_warnings(const struct config *c, struct bytes *out);

#endif
