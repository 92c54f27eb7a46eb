/* The script that sets up one machine: assignments, followed by the functions of install.sh. */
#ifndef MAIN_PRODUCTION_SCRIPT_H
#define MAIN_PRODUCTION_SCRIPT_H

#include "main/conf.h"
#include "main/production/certificates.h"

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

#endif
