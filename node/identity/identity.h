/* Who this node is: opens the data folder and finds or makes the node's bundle, in this order:
 *
 *   DIR/cluster.json   of an earlier start
 *   --bundle FILE      made by `writ init`: taken into the folder
 *   --join URL         keys are made, the cluster signs them: waits until a node answers
 *   none of them       a cluster of this node alone, with an authority of its own
 */
#ifndef IDENTITY_IDENTITY_H
#define IDENTITY_IDENTITY_H

#include "disk/folder.h"
#include "identity/cluster_file.h"

/* As the configuration has it; texts that are not set are "". */
struct identity_wants {
    const char *data, *bundle, *join, *join_token, *cluster_id;
    const char *peer_listen, *peer_advertise;
    const char *log_name; /* of the log file or its folder, when that lies in the data folder */
    int64_t node;         /* 0: whichever number it has */
    bool new_cluster;
};

/* Fills folder (opened, to be closed by the caller also on error), bundle and peers. stopped(arg)
 * is asked between attempts to join; true ends with ERR_UNAVAILABLE. */
int identity_open(const struct identity_wants *c, struct folder *folder, struct link_bundle *bundle,
                  struct cluster_peers *peers, bool (*stopped)(void *arg), void *arg,
                  struct err *err);

enum { IDENTITY_NOTE_BYTES = 256 };
/* For some time after a node has begun a cluster alone: says so, since it may have lost its folder
 * and belong to another. "": nothing to say. */
void identity_note(const struct link_bundle *b, int64_t now_ms, char out[IDENTITY_NOTE_BYTES]);

#endif
