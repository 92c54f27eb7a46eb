/* Settings that earlier releases had, and wrote into configuration files. The reader of files and
 * that of variables drop them. As flags they are unknown. */
#ifndef MAIN_CONF_REMOVED_H
#define MAIN_CONF_REMOVED_H

#include "main/conf.h"

/* The key of the i-th removed setting, or NULL after the last. */
const char *conf_removed_key(size_t i);
/* Returns false unless the key is that of a removed setting. If the value asks for something that
 * Writ no longer does, c->outdated gets the step to take, after `place`. */
bool conf_drop_removed(struct config *c, const char *place, const char *key, struct slice value);

#endif
