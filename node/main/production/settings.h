/* The configuration of a production node: its own settings, followed by those that all nodes share.
 * The shared part is kept as a file, from which later nodes get it. */
#ifndef MAIN_PRODUCTION_SETTINGS_H
#define MAIN_PRODUCTION_SETTINGS_H

#include "main/conf.h"
#include "main/production/options.h"

enum { PRODUCTION_ADMIN_PORT = 9192, PRODUCTION_PEER_PORT = 9292 };

/* Loads a file of shared settings into *c, and appends its text to *text. It rejects the settings
 * of a single node, and those that would open a listener. Only the file that an earlier run wrote,
 * `is_saved`, may name the cluster. */
int settings_load(const char *path, bool is_saved, struct config *c, struct bytes *text,
                  struct err *err);
/* Appends the shared settings of a new cluster, except for those that *c was given, and sets
 * c->data and c->cluster_id. */
int settings_begin(const struct production_options *o, const char *cluster_id, struct config *c,
                   struct bytes *out, struct err *err);
/* The settings of host i. Those that a join needs are added by the script. */
void settings_write_node(const struct production_options *o, size_t i, const struct config *shared,
                         struct bytes *out);

#endif
