/* Lets a cluster that has lost the majority of its voters continue with the surviving nodes. The
 * decision is made on a stopped node, against its own copy of the catalogue, and bypasses Raft. */
#ifndef DECIDE_RECOVER_H
#define DECIDE_RECOVER_H

#include "catalogue/catalogue.h"

/* The log of one replica, as found in a data directory. */
struct recover_replica {
    struct topic_id topic;
    int32_t partition;
    int32_t epoch;      /* leader epoch of its last record; -1: none */
    int32_t last_epoch; /* highest known epoch, with or without records */
    int64_t start, end;
    int64_t unconfirmed; /* the number of offsets above its high watermark */
};

struct recover_node {
    int32_t id;
    const struct recover_replica *replica; /* sorted by recover_replica_compare */
    size_t replicas_n;
};

/* A partition's row as the tier store has it, which is newer than the catalogue's. */
struct recover_tier {
    struct recover_replica key; /* only the topic and the partition */
    struct partition_tier row;
};

struct salvaged_name {
    struct topic_id id;
    struct slice name;
};

/* What is known besides a catalogue that has lost its newest entries. */
struct catalogue_salvage {
    struct view_node node;            /* whose catalogue it is */
    struct request_bootstrap cluster; /* used if the first entry is lost too */
    const struct salvaged_name *name; /* of topics; the last one for an ID counts */
    size_t names_n;
    int64_t now_ms;
};

struct recovery {
    const struct catalogue_salvage *salvage; /* set only by recover_salvage */
    const struct recover_node *survivor;
    size_t survivors_n;
    int32_t first_voter; /* the survivor whose catalogue this is */
    /* For a temporary copy that is only read: the replica lists stay as they are, and a partition
     * without a surviving replica gets no leader. */
    bool read_only;
    bool awaits_restore; /* partitions that may lose records are held for a refill */
    bool has_damage; /* a survivor's journal or catalogue is damaged, so its logs may end early */
    const struct recover_tier *tier; /* sorted by recover_replica_compare */
    size_t tiers_n;
};

enum recover_state {
    RECOVER_IN_SYNC, /* a survivor is in the ISR or eligible to lead */
    RECOVER_BEHIND,  /* only replicas that were out of sync survive */
    RECOVER_LOST,    /* no replica survives */
};

struct recover_partition {
    enum recover_state state;
    int32_t leader;                    /* the survivor with the longest log; -1: none */
    const struct recover_replica *log; /* that node's log; NULL: none */
    int32_t last_epoch;                /* the highest in the catalogue and in all surviving logs */
    struct partition_tier tier;        /* its row after the recovery */
    int64_t end; /* of the log if it continues the tier, or else of the tier */
};

int recover_replica_compare(const void *a, const void *b);
bool recover_survives(const struct recovery *r, int32_t node);
bool recover_uses_tier(const struct view_topic *t); /* now or earlier */
/* Does the log reach the row's end, with the same records? `log` may be NULL. */
bool recover_continues_tier(const struct recover_replica *log, const struct partition_tier *row);
struct recover_partition recover_partition(const struct recovery *r, const struct view_topic *t,
                                           int32_t number);

/* Decides and applies the recovery, as entries that follow the last one applied. `request`
 * supplies the principal, reason and time. The audit record is appended to *audit_line.
 * Afterwards the catalogue may be used only to write a snapshot. */
int recover_catalogue(struct catalogue *c, const struct recovery *r, struct request *request,
                      struct bytes *audit_line, struct err *err);

/* Adds the node, and topics and partitions for its replicas, where the catalogue lacks them. Such a
 * topic has no contract and unlimited retention. */
int recover_salvage(struct catalogue *c, const struct catalogue_salvage *s,
                    const struct recover_node *own, struct bytes *audit_lines, struct err *err);
/* Lists the topics that an entry writes, without applying it. */
void recover_entry_topics(struct slice entry, catalogue_topic_visit *visit, void *arg);

#endif
