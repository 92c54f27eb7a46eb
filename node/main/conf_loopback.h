/* Names of listeners that resolve to loopback addresses, as Debian's /etc/hosts has it. */
#ifndef MAIN_CONF_LOOPBACK_H
#define MAIN_CONF_LOOPBACK_H

#include "main/conf.h"

/* Appends a line for each such name, except for localhost. It waits briefly for the resolver. */
void conf_loopback_warnings(const struct config *c, struct bytes *out);

#endif
