/* Node identity. Opens the data directory and finds or creates the node's bundle, in this order:
 *
 *   DIR/cluster.json   stored by an earlier start
 *   --bundle FILE      created by `writ init`; copied into the data directory
 *   --join URL         generates keys for the cluster to sign; waits until a node responds
 *   --cluster-nodes    forms a cluster with the named nodes, or joins theirs (discovery.h)
 *   none of them       starts a single-node cluster with its own certificate authority */
#ifndef IDENTITY_IDENTITY_H
#define IDENTITY_IDENTITY_H

#include "disk/folder.h"
#include "identity/cluster_file.h"

struct discovery;

/* Settings from the configuration. Unset strings are "". */
struct identity_wants {
    const char *data, *bundle, *join, *join_token, *cluster_id;
    const char *peer_listen, *peer_advertise;
    const char *log_name; /* name of the log file or its directory, if in the data directory */
    int64_t node;         /* 0: accept any node ID */
    bool new_cluster;
    const char *join_token_file, *join_ca, *admin_token_file; /* may be NULL */
    struct discovery *discovery;                              /* NULL: there are no named nodes */
    /* Called only if the node creates a cluster, alone or from a bundle, and an error prevents
     * that. choose_production is for a node alone; a bundle has made that choice. */
    const void *settings;
    int (*check_closed)(const void *settings, bool has_access_control, struct err *err);
    int (*choose_production)(const void *settings, struct link_production *out, struct err *err);
};

/* Fills in folder, bundle and peers. The caller must close folder, even on error. stopped(arg)
 * is called between join attempts; if it returns true, the result is ERR_UNAVAILABLE. */
int identity_open(const struct identity_wants *c, struct folder *folder, struct link_bundle *bundle,
                  struct cluster_peers *peers, bool (*stopped)(void *arg), void *arg,
                  struct err *err);

enum { IDENTITY_NOTE_BYTES = 256 };
/* Writes a warning to `out` for some time after the node has started a new single-node cluster,
 * because it may belong to another cluster and have lost its data directory. Otherwise writes
 * "". */
void identity_note(const struct link_bundle *b, int64_t now_ms, char out[IDENTITY_NOTE_BYTES]);

#endif
