/* The arguments of `writ init` for the production profile. */
#ifndef MAIN_PRODUCTION_OPTIONS_H
#define MAIN_PRODUCTION_OPTIONS_H

#include "main/init_addresses.h"

enum production_action {
    PRODUCTION_CREATE, /* a new cluster */
    PRODUCTION_JOIN,   /* a further node, or one that replaces another */
    PRODUCTION_RENEW,  /* new certificates for existing nodes */
};

struct production_host {
    char name[INIT_HOST_BYTES];    /* ::1 */
    char address[INIT_HOST_BYTES]; /* [::1] */
    char rack[INIT_HOST_BYTES];
};

/* The strings are borrowed from the arguments. Those of absent flags are NULL, unless the flag has
 * a default. */
struct production_options {
    enum production_action action;
    struct production_host host[LINK_VOTERS_MAX];
    size_t hosts_n;
    const char *hosts, *racks, *out, *data, *governance, *administrator, *token_file, *settings;
    const char *certificates, *names, *backup, *backup_environment, *join, *join_token_file;
    bool restore, standby, renew, production;
};

/* ERR_INVALID: wrong usage. Reads no file. */
int production_options_parse(struct production_options *o, int argc, const char *const *argv,
                             struct err *err);
/* Is this argument a flag that no other profile has? */
bool production_has_own_flag(const char *argument);
/* Can a unit file, a shell and a quoted YAML value all take this text as it is? */
bool production_is_plain(const char *text);
/* Parses a list of hosts. Each one's rack is its name. */
int production_hosts(const char *list, struct production_host out[LINK_VOTERS_MAX], size_t *n,
                     struct err *err);

#endif
