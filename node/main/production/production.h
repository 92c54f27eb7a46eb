/* The creation of a production cluster. */
#ifndef MAIN_PRODUCTION_PRODUCTION_H
#define MAIN_PRODUCTION_PRODUCTION_H

#include "main/conf.h"
#include "main/production/certificates.h"
#include "main/production/options.h"

/* ---- command.c: The production profile of `writ init`: a script for each machine of a cluster
 * that is closed from its first start, and the files that its administrator keeps. */
extern const char production_help[];

/* argv[0] is the first argument of `writ init`. Returns the exit status. */
int production_run(int argc, const char *const *argv);

/* ---- script.c: The script that sets up one machine: assignments, followed by the functions of
 * install.sh. */
/* All are borrowed. What the action does not need is empty. */
struct script_contents {
    const struct config *shared;
    const struct key_pair *tls;
    struct slice configuration, trusted, backup_environment, passphrase;
    struct slice secret; /* the bundle or the join token */
};

/* Appends the script for host i. */
void script_write(const struct production_options *o, size_t i, const struct script_contents *s,
                  struct bytes *out);

/* ---- settings.c: The configuration of a production node: its own settings, followed by those that
 * all nodes share. The shared part is kept as a file, from which later nodes get it. */
enum { PRODUCTION_ADMIN_PORT = 9192 };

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
