/* What each node tells the controller, and what it hears back: the carrier of liveness, leases, and
 * of the knowledge which version is enforced where. Encoded in a fixed form, version first. */
#ifndef PLACEMENT_HEARTBEAT_H
#define PLACEMENT_HEARTBEAT_H

#include "base/bytes.h"
#include "base/slice.h"
#include "placement/probation.h"
#include "placement/symptoms.h"

/* The controller's exclusions. Every node holds them, so that its broker can respect them and so
 * that the next controller can start from them. */
struct diagnoses {
    bool wants_probes; /* some disk is suspected, so all nodes measure theirs */
    size_t n;
    struct diagnosis {
        int32_t node;
        enum fitness_rank rank;
        struct symptom evidence;
        uint32_t ban_ms, left_ms; /* how long it must be without symptoms, and the rest of that */
    } item[CATALOGUE_NODES_MAX];

    /* Voters get the records of all nodes, and
     * observers those of the nodes that are on probation. */
    uint32_t move_slowdown; /* move_pace.slowdown */
    size_t records_n;
    struct node_record {
        int32_t node;
        uint32_t address, lateness_ms;
        struct probation probation; /* its times count from the response, so none is positive */
    } record[CATALOGUE_NODES_MAX];
};
void diagnoses_exclusions(const struct diagnoses *v, struct exclusions *out);
bool diagnoses_want_probes(const struct diagnoses *v, int32_t node); /* of that node's disk */

struct heartbeat {
    int32_t node_id;
    uint64_t incarnation; /* of its data folder */
    uint64_t raft_id;
    uint64_t broker_epoch; /* 0: not registered yet */
    int64_t sent_boot_ms;  /* the sender's CLOCK_BOOTTIME: leases count from here */
    uint64_t applied_version;
    uint64_t enforced_version;
    uint64_t applied_index; /* of Raft, with which the catalogue is at applied_version */
    uint8_t digest[32];     /* of the catalogue there */
    uint32_t data_age_ms;   /* since the data thread last answered the control thread */
    uint32_t disk_age_ms;   /* age of the oldest write or probe under way, 0: none */
    bool full;              /* its disk takes no records: too little space, or writes fail */
    bool ready;             /* may serve: wants to be unfenced */
    bool stopping;          /* orderly stop: move its leaderships, do not fence it for silence */
    uint32_t leaderships;   /* it still leads so many partitions */
    uint32_t level;         /* the highest cluster level that it supports (enum view_level) */
    bool has_vitals;        /* the following members; only while the data thread runs */
    struct vitals_report vitals;
    uint32_t address;        /* a digest of its IP address; 0: unknown */
    uint32_t write_delay_ms; /* vitals.write_delay_ms */
};

struct heartbeat_answer {
    int32_t controller;
    uint64_t term;
    uint64_t version;     /* the controller's catalogue */
    int64_t sent_boot_ms; /* of the heartbeat, echoed */
    int64_t wall_ms;      /* the controller's clock of the day; 0: not from the controller */
    bool granted;         /* the lease runs from sent_boot_ms */
    bool fenced;          /* as the controller sees the node now */
    bool has_diagnoses;   /* only in response to a heartbeat with vitals */
    uint32_t lease_ms;    /* the controller's setting; sent only with has_diagnoses */
    struct diagnoses diagnoses;
};

void heartbeat_encode(const struct heartbeat *h, struct bytes *out);
bool heartbeat_decode(struct slice in, struct heartbeat *out);
/* The level in a heartbeat of any release, even if heartbeat_decode rejects it. */
uint32_t heartbeat_level(struct slice in);
void heartbeat_answer_encode(const struct heartbeat_answer *a, struct bytes *out);
bool heartbeat_answer_decode(struct slice in, struct heartbeat_answer *out);
/* How far the asking node's clock of the day is ahead of the controller's. ahead_ms stays as it was
 * when the answer does not tell: a leader that is not ready yet has none, or it was too long on its
 * way. */
void heartbeat_clock_ahead(const struct heartbeat_answer *a, int64_t boot_ms, int64_t wall_ms,
                           int64_t *ahead_ms);

#endif
