/* What the catalogue stores about a topic that a Link copies or has copied. The numbers of the
 * enumerations are stored. docs/internals/standby.md describes the transitions. */
#ifndef CATALOGUE_TOPIC_LINK_H
#define CATALOGUE_TOPIC_LINK_H

#include "base/slice.h"

enum link_state {
    LINK_FOLLOWING,
    LINK_STOPPED,   /* the copy cannot continue; see `cause` */
    LINK_PROMOTING, /* it is still copied, until the source has stopped growing */
    LINK_SEALED,    /* nobody writes, while the ends are compared and the offsets copied */
    LINK_PROMOTED,  /* the only state in which clients may write */
    LINK_REVERTING, /* the newer records are being produced to the source */
    LINK_REVERTED,
    LINK_STATES
};

enum link_cause {
    LINK_CAUSE_NONE,
    LINK_CAUSE_TRUNCATED,  /* the source no longer has records that were copied */
    LINK_CAUSE_RECREATED,  /* its topic has another ID, or fewer partitions */
    LINK_CAUSE_EXPIRED,    /* it has deleted records that were not copied yet */
    LINK_CAUSE_TOMBSTONES, /* it may have removed tombstones that were not copied yet */
    LINK_CAUSE_FORMAT,     /* it has records of message format 0 or 1 */
    LINK_CAUSE_NOT_EMPTY,  /* the topic here has records of its own */
    LINK_CAUSE_WRITTEN,    /* it has received records after the promotion */
    LINK_CAUSES
};

/* A revert produces the records of [from, to) as one batch, at source_offset. If it merges, the
 * batch arrives later when another producer writes first. */
struct link_return {
    int64_t from, to, source_offset; /* to 0: nothing has been produced */
    int64_t foreign; /* other producers' offsets between the copied records and source_offset */
};

/* Offsets that the source deleted before they were copied, and after which the copy continued. */
struct link_gaps {
    int64_t n, offsets_n; /* of all gaps */
    int64_t from, at_ms;  /* of the latest one, which ends at first_offset */
};

/* All zero until it is first written. */
struct partition_link {
    uint64_t version;      /* rises by one with each change */
    int64_t first_offset;  /* where the copy began, or continued after its latest gap */
    int32_t source_epoch;  /* no copied batch has a higher leader epoch at the source; -1: none */
    int64_t tombstones_ms; /* until this Unix time, the source keeps all uncopied tombstones */
    int64_t end_offset;    /* from LINK_PROMOTED on: the records below it were copied */
    struct link_return returning;
    struct link_gaps gaps;
};

/* The options of the last promotion or revert. Earlier releases have none of them. */
struct link_handover {
    int64_t quiet_ms;      /* of a promotion when idle; 0: it is not one */
    bool awaits_producers; /* it also waits until a producer has tried to write here */
    bool denies_writes;    /* by an ACL at the source */
    bool merges;           /* a revert continues after records that others wrote to the source */
};

/* The ACL by which the link denies writes at the source. */
enum link_denial {
    LINK_DENIAL_ABSENT,
    LINK_DENIAL_POSSIBLE, /* stored before the ACL is created, and until it is known to be gone */
    LINK_DENIAL_IN_FORCE, /* every broker has shown it */
    LINK_DENIALS
};

enum { LINK_READER_BYTES = 64 };

/* The part that changes as a whole. */
struct link_status {
    enum link_state state;
    enum link_cause cause; /* found in this partition and at this offset, or -1 */
    int32_t partition;
    int64_t offset;
    int64_t until_ms;    /* a promotion or revert is given up at this Unix time */
    bool is_forced;      /* it is or was promoted without asking the source */
    int64_t producer_id; /* of a revert, at the source; -1: none */
    struct link_handover handover;
    enum link_denial denial;
    char reader[LINK_READER_BYTES]; /* LINK_CAUSE_EXPIRED: a group that would miss them, or "" */
};

struct topic_link {
    struct slice link;     /* empty if the Link has been deleted */
    uint64_t version;      /* the catalogue version that last changed `status` */
    int64_t changed_ms;    /* and its time */
    uint8_t source_id[16]; /* of the topic at the source; zero: it has none */
    struct link_status status;
    const struct partition_link *partition; /* may be fewer than the topic has */
    int32_t partitions_n;
};

/* These accept NULL, which stands for a topic that was never linked. */

static inline struct partition_link link_partition(const struct topic_link *l, int32_t partition)
{
    return l && partition >= 0 && partition < l->partitions_n ? l->partition[partition]
                                                              : (struct partition_link){0};
}

static inline bool link_copies(const struct topic_link *l)
{
    return l && (l->status.state == LINK_FOLLOWING || l->status.state == LINK_PROMOTING);
}

static inline bool link_forbids_writes(const struct topic_link *l)
{
    return l && l->status.state != LINK_PROMOTED;
}

static inline bool link_suspends_retention(const struct topic_link *l)
{
    return link_forbids_writes(l) && l->status.state != LINK_REVERTED;
}

/* No contract has validated a copied record. */
static inline bool link_has_copied(const struct topic_link *l, int32_t partition, int64_t offset)
{
    return l &&
           (l->status.state < LINK_PROMOTED || offset < link_partition(l, partition).end_offset);
}

#endif
