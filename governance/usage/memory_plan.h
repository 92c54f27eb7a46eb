/* The division of a node's memory-limit.
 *
 * Each kind of passing work has a reserved part of the total, and may also use a part of whatever
 * is free beyond all reserved parts. The state that clients leave behind gets the rest. The input
 * is the process's resident memory, so everything counts that has no budget of its own: the
 * program, the catalogue, partitions, connections and the allocator's overhead. */
#ifndef USAGE_MEMORY_PLAN_H
#define USAGE_MEMORY_PLAN_H

#include <stdbool.h>
#include <stdint.h>

struct memory_setting {
    int64_t bytes;
    bool is_given; /* it is reserved in full; a default is only an upper bound */
};

struct memory_settings {
    struct memory_setting requests, compaction;
    struct memory_setting tier_cache; /* 0 bytes without a tier store */
    int64_t request_max_bytes;
    int64_t connection_bytes; /* what a Kafka connection takes; 0: max-connections is given */
};

struct memory_plan {
    int64_t total_bytes; /* 0: no limit */

    /* These depend only on the total and the settings. */
    int64_t reserved_bytes;      /* for all passing work */
    int64_t requests_bytes;      /* the setting `memory` */
    int64_t batch_bytes;         /* the decompressed records of one batch */
    int64_t replica_fetch_bytes; /* one response of a leader */
    int64_t connections_n;       /* of Kafka clients */

    /* These also depend on what is free. */
    int64_t free_bytes;       /* of the total; negative if it is exceeded */
    int64_t validations_n;    /* large batches that may be validated at once */
    int64_t admin_bytes;      /* request bodies of the admin API */
    int64_t gateway_bytes;    /* those of events over HTTP; its other budgets are in proportion */
    int64_t sessions_bytes;   /* fetch sessions */
    int64_t decoded_bytes;    /* batches that queues keep */
    int64_t compaction_bytes; /* the keys of one round */
    int64_t tier_cache_bytes;
};

/* Without a total, every budget is its setting, or INT64_MAX if it has none. */
struct memory_plan memory_divide(const struct memory_settings *s, int64_t total_bytes,
                                 int64_t resident_bytes);
/* The lowest total with which a node can run, in whole MiB. */
int64_t memory_least_total(const struct memory_settings *s);
/* The default total in a container. It leaves a quarter to the page cache and the kernel. */
int64_t memory_default_total(const struct memory_settings *s, int64_t container_bytes);
/* The most that client state may take with its reserves, if it takes `state_bytes` now. */
int64_t memory_state_ceiling(const struct memory_plan *p, int64_t state_bytes);

#endif
