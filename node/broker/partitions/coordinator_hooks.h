/* All that partitions know of coordinators. A coordinator keeps its state in a partition of the
 * internal topic, whose leader reports events to it through these functions. */
#ifndef BROKER_PARTITIONS_COORDINATOR_HOOKS_H
#define BROKER_PARTITIONS_COORDINATOR_HOOKS_H

#include "broker/partitions/partition.h"

struct coordinator_hooks {
    void (*lead)(struct broker *b, struct partition *p);   /* sets p->coordinator */
    void (*resign)(struct broker *b, struct partition *p); /* clears it, if it is set */
    void (*moved)(struct broker *b, struct partition *p);  /* offsets or the ISR have changed */
    void (*topic_gone)(struct broker *b, struct slice topic);
    void (*topic_back)(struct broker *b, struct slice topic);

    /* For transaction markers, which also commit or discard a group's pending offsets. */
    bool (*serves)(const struct coordinator *c);
    bool (*has_offsets)(const struct coordinator *c, const struct txn_marker *m);
    void (*appended)(struct coordinator *c, size_t size_bytes); /* a marker, to its log */
    void (*end_transaction)(struct broker *b, struct coordinator *c, const struct txn_marker *m);
    /* The number of the last record that it has written, and of the last that is replicated. */
    uint64_t (*written)(const struct coordinator *c);
    uint64_t (*stored)(const struct coordinator *c);
};

#endif
