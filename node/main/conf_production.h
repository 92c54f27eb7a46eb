/* The settings with which named nodes form a production cluster. */
#ifndef MAIN_CONF_PRODUCTION_H
#define MAIN_CONF_PRODUCTION_H

#include "identity/discovery.h"
#include "main/conf.h"

int conf_check_production(const struct config *c, struct err *err);
/* Completes conf_discovery. Clears may_form if the cluster could not begin as configured. */
void conf_production(const struct config *c, struct discovery_config *out);

/* ERR_INVALID, with `what` at the start of the message, unless a first administrator can have this
 * name. */
int conf_check_administrator(const char *what, const char *name, struct err *err);
/* The name must have passed that check. */
void conf_set_administrator(struct link_production *p, const char *name, const char *password);

#endif
