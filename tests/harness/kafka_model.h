/* A model of a Kafka cluster, as the source of a link. An election copies the partition's log, so
 * every history remains available to the checks, and to a broker whose metadata is stale. */
#ifndef HARNESS_KAFKA_MODEL_H
#define HARNESS_KAFKA_MODEL_H

#include "harness/sim_gateway.h"

#include "base/minmax.h"

enum {
    MODEL_BROKERS = 3, /* their IDs begin at 0 */
    MODEL_PORT = 9000, /* plus the ID */
    MODEL_PARTITIONS_MAX = 3,
    MODEL_GROUPS = 3,
    MODEL_OFFSETS_MAX = 2048,
    MODEL_EPOCHS_MAX = 64,
    MODEL_KEYS = 11,
};

enum { MODEL_PLAIN, MODEL_COMPACTED, MODEL_RECREATED, MODEL_TOPICS };

enum model_fate { MODEL_COMMITTED, MODEL_OPEN, MODEL_ABORTED };

struct model_record {
    int32_t tag; /* determines the key, value and time; 0: a marker */
    int32_t epoch, sequence;
    enum model_fate fate;
    int64_t batch;       /* its first offset */
    int64_t transaction; /* likewise; -1: none */
    int64_t producer_id;
    bool is_removed; /* by compaction */
    bool may_be_cut; /* it begins a batch, and no transaction was open before it */
};

/* A partition in one leader epoch. */
struct model_log {
    struct model_log *older; /* also of an earlier topic of this name */
    bool is_replaced;
    int generation;
    int32_t leader, epoch;
    int64_t base, start, end;        /* base: the offset of record[0] */
    int64_t open;                    /* the first offset of the open transaction; -1: none */
    int64_t kept;                    /* the next leader lacks the records from here on */
    int64_t served;                  /* the end of the batches that were sent to the link */
    int64_t behind_until_us, behind; /* a new leader's high watermark is at first this one */
    struct model_epoch {
        int32_t epoch;
        int64_t start;
        bool is_clean;
    } epochs[MODEL_EPOCHS_MAX];
    int epochs_n;
    struct model_record record[MODEL_OFFSETS_MAX];
};

struct model_topic {
    int generation; /* determines the ID */
    int32_t partitions_n, max_message_bytes;
    bool has_retention; /* a short one, which the model does not apply */
    struct model_log *log[MODEL_PARTITIONS_MAX];
};

struct model_metadata {
    struct model_topic topic[MODEL_TOPICS];
    int32_t coordinator[MODEL_GROUPS];
    struct model_acls {
        bool has_denial, has_marker; /* mirror/migrate/denial_acls.c */
    } acls[MODEL_TOPICS];
};

struct model_offset {
    int64_t offset;
    int64_t committed_us;      /* 0: there is none */
    int64_t previous, ends_us; /* until its transaction ends, the previous one is shown */
};

struct kafka_model {
    struct cluster *cluster;
    struct arena arena; /* has the logs */
    bool is_old;        /* it has the versions of Kafka 2.8 */
    struct model_metadata now;
    struct model_broker {
        struct model_metadata stale;
        int64_t stale_until_us, down_until_us;
    } broker[MODEL_BROKERS];
    int64_t cut_until_us[CLUSTER_NODES_MAX];
    int64_t loads_until_us[MODEL_GROUPS];
    struct model_offset offset[MODEL_GROUPS][MODEL_TOPICS][MODEL_PARTITIONS_MAX];
    uint8_t offset_metadata[MODEL_TOPICS]; /* of all offsets in the topic */
    int32_t tags_n, producers_n;
    struct foreign_request late; /* a Produce that is still to arrive on a closed connection */
    int64_t late_us;
    unsigned duplicates;

    /* Called when a request changes something. */
    void (*produced)(struct kafka_model *m, int topic, int32_t partition, int32_t tag);
    void (*committed)(struct kafka_model *m, int topic, int32_t partition, int group);
};

extern const char *const model_topic_names[MODEL_TOPICS], *const model_group_names[MODEL_GROUPS];

/* ---- kafka_model.c: the state, and what happens to it ---- */

void model_open(struct kafka_model *m, struct cluster *c);
struct model_record *model_at(struct model_log *l, int64_t offset);
void model_add_tag(struct wire_batch_builder *b, int32_t tag);
/* -1: model_add_tag has not made this record. */
int32_t model_tag_of(const struct wire_batch *b, const struct wire_record *r);
/* Appends the batch that contains the offset, unless it is all removed, and returns its end. */
int64_t model_encode_batch(struct model_log *l, int64_t offset, struct bytes *out);
void model_append(struct model_log *l, struct model_record r);
void model_write(struct kafka_model *m, struct model_log *l, bool is_transactional);
void model_end_transaction(struct kafka_model *m, struct model_log *l);
int64_t model_stable_offset(const struct model_log *l);
void model_compact(struct model_log *l);
void model_delete_before(struct model_log *l, int64_t offset);
void model_elect(struct kafka_model *m, int topic, int32_t partition, bool is_clean);
void model_add_partition(struct kafka_model *m, int topic);
void model_recreate(struct kafka_model *m, int topic);
void model_move_group(struct kafka_model *m);  /* to a broker that learns of it late */
void model_faults_tick(struct kafka_model *m); /* those that lose nothing */

/* ---- moving_rules.c ---- */

int32_t rules_schema_of_tag(int32_t tag); /* 0: its record names none */
/* The response must have room for one more resource. */
void rules_add_acl(struct wire_describe_acls_response *r, struct arena *a);

/* ---- kafka_model_wire.c: requests ---- */

enum foreign_action model_serve(struct kafka_model *m, const struct foreign_request *request,
                                struct buf **response);
void model_serve_late(struct kafka_model *m);

#endif
