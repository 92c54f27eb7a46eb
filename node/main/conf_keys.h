/* writ check-config: the key and certificate files that a configuration names. */
#ifndef MAIN_CONF_KEYS_H
#define MAIN_CONF_KEYS_H

#include "main/conf.h"

/* Loads the files as a starting node does, and fails if the node could not use them. A file that
 * cannot be opened only adds a line to *warnings, because a configuration may be validated on
 * another machine or by another user. */
int conf_keys_check(const struct config *c, struct bytes *warnings, struct err *err);

#endif
