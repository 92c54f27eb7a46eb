/* A topic of the HTTP workloads. Each value contains a unique tag, such as "#17#", which can be
 * found in every format. What the committed logs hold and what clients are told must agree: a tag
 * has one offset, and an offset has one tag. */
#ifndef HARNESS_TAGGED_H
#define HARNESS_TAGGED_H

#include "harness/sim_gateway.h"
#include "harness/workload.h"

enum { TAGGED_PARTITIONS = 2, TAGS_MAX = 8192, NO_RECORD = -1, TAGGED_PRODUCE_VERSION = 9 };

struct tagged_topic {
    const char *name;
    int32_t tags_n; /* the tags from 1 to this are in use */
    struct tag_place {
        bool is_known;
        int32_t partition;
        int64_t offset;
    } place[TAGS_MAX];
    struct tagged_partition {
        int32_t tag[TAGS_MAX]; /* by offset; 0: unknown */
        int64_t followed;      /* the log has been read up to here */
        int64_t committed;     /* above `followed` while the log is damaged */
        int64_t appended;      /* the highest end that a replica has had */
        int64_t told;          /* after the last offset that a client has been told */
        int64_t cut;           /* records below it may have been deleted */
    } partition[TAGGED_PARTITIONS];
};

/* Two documents: the topic, with a format that the seed chooses unless it is given, and a Producer.
 * `more` has further members, each after a comma. */
const char *tagged_documents(struct cluster *c, const struct tagged_topic *t, const char *format,
                             const char *more);
int32_t tagged_new_tag(struct tagged_topic *t);
const char *tagged_value(struct cluster *c, int32_t tag,
                         bool is_valid); /* `n` is the tag modulo 3 */
int32_t tag_in(struct slice text);       /* or NO_RECORD */

/* For Kafka producers. Asks a random node for the partition's leader, and returns its index, or -1.
 * Like a real client, it ignores metadata that is older than *leader_epoch, which it updates. */
int tagged_find_leader(struct cluster *c, const struct tagged_topic *t, int32_t partition,
                       int32_t *leader_epoch);
/* Connects the caller to the node, unless it is connected to it. True: the connection is new. */
bool tagged_connect(struct cluster *c, struct sim_caller *at, int node);
/* Sends the builder's batch with acks=all, and frees the builder. */
void tagged_produce(struct cluster *c, const struct tagged_topic *t, struct sim_caller *at,
                    int32_t partition, struct wire_batch_builder *builder, int32_t timeout_ms);

/* A client has been told where the record is. */
void tagged_told(struct cluster *c, struct tagged_topic *t, int64_t partition, int64_t offset,
                 int32_t tag);
/* The same for the response 200 to a request whose records have the tags from `first` on. */
void tagged_acknowledged(struct cluster *c, struct tagged_topic *t, const struct sim_http *h,
                         int32_t first);
void tagged_cut_sometimes(struct cluster *c, struct tagged_topic *t); /* call it in each tick */
void tagged_follow(struct cluster *c, struct tagged_topic *t, const struct sim_node *n);
/* Whether all that any replica holds is committed and has been read, and all cuts are done. */
bool tagged_is_settled(struct cluster *c, const struct tagged_topic *t);

/* Whether the node's view has the current leader epoch of the partition. */
bool node_knows_leader(const struct cluster *c, int node, const char *topic, int32_t partition);

/* As printf, in c->arena, with double quotes in place of single ones. */
const char *quoted(struct cluster *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool response_parse(struct cluster *c, struct json_doc *doc,
                    struct slice text); /* or a violation */
int64_t response_int(const struct json_doc *doc, uint32_t object, const char *name); /* or -1 */
bool response_flag(const struct json_doc *doc, uint32_t object, const char *name);
void response_unexpected(struct cluster *c, struct sim_http *h, const char *request);

#endif
