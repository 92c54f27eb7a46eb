/* Kafka protocol client for the command line. Each connection starts on a node's admin listener,
 * where it presents the token (POST /v1/kafka), and has the caller's permissions. Calls block
 * until their responses have arrived. kafka_open_foreign uses the Kafka listeners of any cluster
 * instead. */
#ifndef KAFKACLIENT_KAFKA_H
#define KAFKACLIENT_KAFKA_H

#include "apiclient/client.h"
#include "base/arena.h"
#include "wire/api.h"
#include "wire/error.h"
#include "wire/message.h"

#include <signal.h>

enum { KAFKA_NODES_MAX = 128 };

struct kafka_node {
    int32_t id;
    struct client_target target; /* its admin address */
    struct stream *stream;       /* NULL: not connected */
    int32_t correlation_id;
    bool is_given;                          /* `target` is a server that the command was given */
    char no_route[512];                     /* see kafka_no_route */
    int16_t newest_version[WIRE_API_SLOTS]; /* that a foreign broker offers; -1: none */
};

/* How the client reaches a cluster that need not be Writ. */
struct kafka_foreign {
    /* Connects to the host and port of n->target and logs in. Sets n->stream and newest_version. */
    int (*connect)(void *arg, struct kafka_node *n, struct err *err);
    void *arg;
    int64_t timeout_ms; /* of each request */
};

struct kafka {
    struct client_cluster cluster;
    struct kafka_foreign foreign; /* all zero after kafka_open */
    char client_id[32];           /* "writ-" and the command, for the nodes' logs */
    bool backs_up;                /* read everything; for cluster administrators */
    bool accepts_masked;          /* else reading a masked topic needs clearance */
    bool accepts_blank;           /* with backs_up: without clearance, get only offsets and times */
    bool explains_refusal;        /* a reader calls kafka_is_unconfirmed */
    bool prefers_given;           /* try the given servers before a node's own address */
    int64_t trouble_max_ms;       /* retry limit of kafka_again; default 2 minutes */
    const volatile sig_atomic_t *stop; /* nonzero stops kafka_again; may be NULL */
    struct kafka_node node[KAFKA_NODES_MAX];
    size_t nodes_n;
    size_t first;        /* kafka_call_any starts here: it last responded */
    struct bytes frame;  /* last response; decoded data points into it */
    struct arena arena;  /* for the last response */
    struct arena places; /* for `metadata` */
    const struct wire_metadata_response *metadata;
    int64_t controller_asked_ms, no_controller_since_ms; /* kafka_lacks_controller */
    int64_t purged_offset; /* from the last records_fetch: tombstones below may be missing */
    bool is_blank;         /* the last records_fetch got only offsets and times */
    int32_t throttle_ms;   /* from the last Fetch: how long a quota makes the client wait */
    bool timed_out;        /* the last request was sent, and got no response in time */
};

/* Discovers the cluster's nodes. Its target is tried first. Returns 0, or the result of the
 * cluster's function that has reported the failure. */
int kafka_open(struct kafka *k, struct client_cluster cluster);
/* Prepares a client that learns the brokers from Metadata, and lowers the version of a request to
 * what its broker offers. The functions that ask the admin API must not be used with it. */
void kafka_open_foreign(struct kafka *k, const char *caller, struct kafka_foreign foreign);
/* Adds an address to ask for Metadata. Returns false if there are too many. */
bool kafka_add_bootstrap(struct kafka *k, const char *host, const char *port);
void kafka_close(struct kafka *k);
void kafka_hang_up(struct kafka_node *n); /* the next request connects again */
/* Reconnects with backs_up set. False: the caller may not make a backup, or no node responds. */
bool kafka_read_as_backup(struct kafka *k);
/* Connects to a node of a cluster from kafka_open, unless it is connected. */
int kafka_connect(struct kafka *k, int32_t node, struct err *err);

/* Sends one request and returns the decoded response, valid until the next call. ERR_UNAVAILABLE
 * means that the node is unreachable or the connection broke, and the caller may retry. */
int kafka_call(struct kafka *k, int32_t node, int16_t api, int16_t version, const void *request,
               void **response, struct err *err);
/* Why the command has no way to a node that may well be running, or NULL. Valid until kafka_close;
 * the text can change with the next attempt. */
const char *kafka_no_route(struct kafka *k, int32_t node);
/* Sends a request that any node can serve, trying the nodes in turn until one responds. */
int kafka_call_any(struct kafka *k, int16_t api, int16_t version, const void *request,
                   void **response, struct err *err);

/* Loads the metadata of topics and leaders, or reloads it if `again` is set. */
int kafka_metadata(struct kafka *k, bool again, struct err *err);
const struct wire_metadata_response_topic *kafka_topic(const struct kafka *k, struct slice name);
/* Returns ERR_UNAVAILABLE while the partition has no leader. */
int kafka_leader(struct kafka *k, struct slice topic, int32_t partition, int32_t *node,
                 struct err *err);
/* As in ListOffsets: the first offset at or after that time, or -1 if there is none. */
int kafka_offset(struct kafka *k, struct slice topic, int32_t partition, int64_t time,
                 int64_t *offset, struct err *err);
/* Returns the start and end offsets of what consumers can read. */
int kafka_offsets(struct kafka *k, struct slice topic, int32_t partition, int64_t *start,
                  int64_t *end, struct err *err);
int kafka_coordinator(struct kafka *k, struct slice group, int32_t *node, struct err *err);

/* Converts the Kafka error of a partition or group: ERR_UNAVAILABLE if it is retriable,
 * ERR_DENIED if the caller lacks a permission. */
int kafka_error(int16_t code, const char *what, struct slice name, int32_t partition,
                struct err *err);
/* Like kafka_error, but names the required permission, e.g. "read". */
int kafka_error_of(const char *right, int16_t code, const char *what, struct slice name,
                   int32_t partition, struct err *err);
/* Is the target's site a standby or deposed? If so, its retriable errors of writes do not end. */
bool kafka_has_other_primary(const struct kafka *k);
/* Does the target refuse the topic's records because of a hold or a missing lease? Kafka's error
 * for that is the same as for a new leader. If so, `err` has the reason and the given code. */
bool kafka_is_unconfirmed(const struct kafka *k, const char *topic, int code, struct err *err);
/* Has the target node been without a controller for longer than an election takes? If so, no
 * leader can be replaced and waiting for one is pointless. Must be called repeatedly. */
bool kafka_lacks_controller(struct kafka *k);
/* After ERR_UNAVAILABLE, pauses, refreshes the metadata and returns whether to retry. *since_ms
 * is when the failures began (0: now), and limits the total time. */
bool kafka_again(struct kafka *k, int rc, int64_t *since_ms);

#endif
