/* Kafka's protocol as an operator speaks it to the nodes of a cluster: each connection begins at
 * the admin port, where the token is shown (POST /v1/kafka), and has the caller's rights. Blocking;
 * one request at a time. */
#ifndef KAFKACLIENT_KAFKA_H
#define KAFKACLIENT_KAFKA_H

#include "base/arena.h"
#include "cli/tool.h"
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
};

struct kafka {
    const struct cli *c;
    char client_id[32];                /* "writ-" and the command, for the nodes' logs */
    bool backs_up;                     /* reads everything, if the caller runs the cluster */
    int64_t trouble_max_ms;            /* how long kafka_again goes on; 2 minutes unless changed */
    const volatile sig_atomic_t *stop; /* not 0: kafka_again does not. May be NULL */
    struct kafka_node node[KAFKA_NODES_MAX];
    size_t nodes_n;
    size_t first;        /* the node that kafka_call_any asks first: one that has answered */
    struct bytes frame;  /* the last answer: what was decoded points into it */
    struct arena arena;  /* of the last answer */
    struct arena places; /* of `metadata` */
    const struct wire_metadata_response *metadata;
    int64_t controller_asked_ms, no_controller_since_ms; /* kafka_lacks_controller */
    int64_t purged_offset; /* by the last records_fetch: tombstones below it may be missing */
};

/* Which nodes there are; c->target is the one that answers first. 0, or an exit code after a
 * message. */
int kafka_open(struct kafka *k, const struct cli *c);
void kafka_close(struct kafka *k);
/* Reconnects with backs_up set. False: the caller may not make a backup, or no node responds. */
bool kafka_read_as_backup(struct kafka *k);
/* ERR_UNSUPPORTED: a node is of a release that lets operators write no records. */
int kafka_know_releases(struct kafka *k, struct err *err);

/* One request, and its decoded answer, valid until the next. ERR_UNAVAILABLE: nobody there, or the
 * connection broke; try again. */
int kafka_call(struct kafka *k, int32_t node, int16_t api, int16_t version, const void *request,
               void **response, struct err *err);
/* What any node can answer: the first one that does. */
int kafka_call_any(struct kafka *k, int16_t api, int16_t version, const void *request,
                   void **response, struct err *err);

/* Topics, leaders and coordinators, asked for anew when `again`. */
int kafka_metadata(struct kafka *k, bool again, struct err *err);
const struct wire_metadata_response_topic *kafka_topic(const struct kafka *k, struct slice name);
/* ERR_UNAVAILABLE while nobody leads it. */
int kafka_leader(struct kafka *k, struct slice topic, int32_t partition, int32_t *node,
                 struct err *err);
/* As ListOffsets has it: the first offset of that time or later, -1 when there is none. */
int kafka_offset(struct kafka *k, struct slice topic, int32_t partition, int64_t time,
                 int64_t *offset, struct err *err);
/* First and next offset of what consumers can read. */
int kafka_offsets(struct kafka *k, struct slice topic, int32_t partition, int64_t *start,
                  int64_t *end, struct err *err);
int kafka_coordinator(struct kafka *k, struct slice group, int32_t *node, struct err *err);

/* An error of one partition or group: ERR_UNAVAILABLE when it is worth a second try, ERR_DENIED
 * when the caller lacks a right. */
int kafka_error(int16_t code, const char *what, struct slice name, int32_t partition,
                struct err *err);
/* The same, where it is known which right it takes: "read". */
int kafka_error_of(const char *right, int16_t code, const char *what, struct slice name,
                   int32_t partition, struct err *err);
/* Whether the node that answers has been without a controller for longer than an election takes.
 * No leader is replaced then, so waiting for one is of no use. To be asked repeatedly. */
bool kafka_lacks_controller(struct kafka *k);
/* After an ERR_UNAVAILABLE: waits a little, looks again who leads what, and says whether to go on:
 * since_ms is when the trouble began (0: now), and is bounded. */
bool kafka_again(struct kafka *k, int rc, int64_t *since_ms);

#endif
