/* Finds a node's cluster from a list of names and a shared secret. The decisions are made in
 * formation/formation.h. A thread serves the formation listener for the life of the process: it
 * reports the node's state and, on a member, admits nodes by way of the local admin API. */
#ifndef IDENTITY_DISCOVERY_H
#define IDENTITY_DISCOVERY_H

#include "formation/message.h"
#include "identity/cluster_file.h"
#include "identity/formed.h"

struct discovery;

struct discovery_address {
    char host[256];
    int port;
};

/* The strings are borrowed until discovery_stop. */
struct discovery_config {
    struct discovery_address named[FORMATION_NODES_MAX], listen; /* named[i] is node i + 1 */
    size_t named_n, voters_n;
    int32_t node;
    const char *data, *secret_file, *peer_address;
    const char *cluster_id;             /* "": any */
    const struct formed_record *formed; /* borrowed */
    bool may_form, await_restore, is_standby;
    struct link_production production;
    struct err refusal; /* if its code is set, the only reason why may_form is false */
};

/* Reads the secret and starts to listen. The node does not report until discovery_find or
 * discovery_entered is called. */
int discovery_start(struct discovery **out, const struct discovery_config *config, struct err *err);
void discovery_stop(struct discovery *d); /* frees it; NULL is allowed */

struct discovery_search {
    int dir_fd; /* of the data directory, which has no cluster file */
    uint64_t incarnation;
    const char *admin_token_file; /* for a new cluster; "": generate a token */
    bool (*stopped)(void *arg);
    void *arg;
};
/* Blocks until the node has formed or joined a cluster, and fills in its bundle and, after a join,
 * its peers. The caller stores both and calls discovery_entered. ERR_UNAVAILABLE: stopped. */
int discovery_find(struct discovery *d, const struct discovery_search *search,
                   struct link_bundle *bundle, struct cluster_peers *peers, struct err *err);
/* The data directory belongs to this cluster. */
void discovery_entered(struct discovery *d, int dir_fd, const char *cluster_id);

#endif
