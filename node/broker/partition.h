/* Topics and partitions as the broker works with them, and how they are found. */
#ifndef BROKER_PARTITION_H
#define BROKER_PARTITION_H

#include "broker/state.h"

struct topic_row {
    const struct view_topic *view; /* of the current view */
    struct topic_id id;
    struct slice name;            /* owned copy */
    bool closed;                  /* no contract, in a governed name space: no writes */
    struct partition **partition; /* owned array of owned rows, by partition number */
    int32_t partitions_n;
    struct topic_counters counters;
    int64_t spared_from_ms; /* the minute for which spared_told counts (BROKER_SPARED_A_MINUTE) */
    uint32_t spared_told;
    int64_t record_limit_bytes; /* of its contract, when that was last compared with the node's */
    uint64_t once_bytes;        /* of once-memory, for its replicas here */
    int64_t once_full_ms, once_logged_ms; /* when it last found no room there; 0: never */
    uint64_t described_in; /* row that describes it already: named twice, answered once */
};

struct produce_queue {
    struct produce_part *first, *last;
};

/* What has changed of a partition. Whoever changes it notes it, and goes on; waiters.c tells those
 * who wait, when the event has run its course. */
enum partition_change {
    CHANGED_LOG = 1 << 0,       /* what is written, what is stable, where it starts */
    CHANGED_WATERMARK = 1 << 1, /* the high watermark has risen */
    CHANGED_START = 1 << 2,     /* the log start that others are told: clients, or the leader */
    CHANGED_WISH = 1 << 3,      /* followers are to raise their log start */
    CHANGED_ROLE = 1 << 4,      /* another leader epoch */
    CHANGED_ISR = 1 << 5,
    CHANGED_PERMIT = 1 << 6, /* which transactions may write (txn_gate.h) */
};

enum partition_role {
    ROLE_NONE, /* nobody leads it that this node could follow */
    ROLE_LEADER,
    ROLE_FOLLOWER,
};

/* Of a retry ladder's rung: the first record that was not due when the log was asked last. */
struct partition_waiting {
    int64_t offset, appended_ms; /* appended_ms 0: none is known */
    int64_t found_ms;            /* all before it were appended until then */
    int32_t epoch;
};

/* How far the repair of a replica's damage is (repair.c). */
struct partition_repair {
    int64_t found_ms; /* when damage was last found, or an intact replica was known to have it */
    int64_t again_ms; /* no attempt before */
    int64_t at;       /* the attempt continues with the damage above this offset */
    int64_t hand_over_ms; /* the leadership is not offered to another replica before */
    /* Not 0: the log is replaced by another replica's up to adopt_until, as far as adopt_at so far,
     * because that has compacted away what this one still needs. */
    int64_t adopt_until, adopt_at, adopt_cleaned;
    int64_t recheck_next; /* the end of the range that was examined again last; 0: none */
    const char *why;      /* static: what it waits for */
    uint32_t attempts;
    bool rechecked;    /* in this attempt */
    bool no_overwrite; /* writing over the damage has failed */
};

/* Offsets [from, to) in which unread.c has found no record for consumers. */
struct partition_gap {
    int64_t from, to;
    int32_t epoch;
};

struct partition {
    struct topic_row *topic;
    int32_t index;
    const struct view_partition *view;
    struct plog *log;
    enum partition_role role;
    int32_t leader_epoch;   /* of the role */
    int64_t high_watermark; /* as this node knows it; never above the stable offset */
    /* The log start (start.c). Leading: what followers are told to raise theirs to; this node goes
     * there last. Following: as last told to the leader. */
    int64_t start_wish;
    int64_t start_noted; /* start_told, when it was looked at last */
    int64_t start_held;  /* every replica that may lead is known to have it, -1: none is known */
    struct replica_leader *lead; /* owned; when it leads */
    bool replicated;             /* it leads, and others follow */
    /* When it follows: */
    struct fetcher *fetcher; /* of the leader's node; its list: */
    struct partition *fetch_prev, *fetch_next;
    int64_t leader_high_watermark; /* as last told by the leader; -1: not yet */
    int64_t readers_until_ms;      /* consumers may read it here until then */
    bool barred;      /* not fetched until the log is stable to its end: it may have to be cut */
    bool unsynced;    /* fetched records are not stable yet */
    bool asked;       /* the leader's session has it, or the Fetch that begins one */
    int32_t asked_in; /* the first Fetch (correlation id) whose answer is about told_end */
    int64_t told_end, told_synced; /* end and stable offset as the leader was told last */
    bool stale;                    /* on the fetcher's list of those with something new to tell */
    struct partition *stale_next;
    int64_t fetch_again_ms;     /* no fetch before; 0: no pause */
    uint32_t fetch_failures;    /* in a row */
    int64_t copy_from, copy_to; /* fetcher_copy.c: this round; -1: none yet */
    bool copy_free;             /* ... and it is held no more */
    struct partition_repair repair;
    /* Damage has kept the producers and transactions from being read back. Until that is done the
     * replica does not lead, and writes no note. */
    bool incomplete;
    /* Not 0: they were read back without lost records, when so many offsets were damaged. No note
     * is written, and they are read again when fewer are. */
    int64_t gapped;
    struct txn_producers *producers;
    struct txn_outcomes *outcomes; /* owned; NULL: it has seen no transaction */
    int64_t put_off_ms;            /* a batch was told to come again last; so are those behind it */
    int16_t put_off_error;         /* ... and so they are told */
    uint64_t replay_id;            /* its name in the replay memory */
    int64_t replay_window_ms;      /* 0: not governed */
    int64_t replay_blind_until_ms; /* the memory could not be rebuilt in full: refuse until then */
    struct once_memory *once;      /* owned; when its contract has `once` */
    int64_t signed_until_ms;       /* the last of its signatures is remembered until then */
    int64_t noted_offset;          /* producer state is noted up to here */
    uint64_t since_note_bytes, note_after_bytes;
    int64_t clean_again_ms; /* its last round of compaction has failed; 0: it has not */
    int64_t appended_ms;    /* last append */
    bool unnoted;           /* on the broker's list of partitions with bytes since the note */
    struct partition *unnoted_next;
    struct produce_queue admission; /* first in, first out */
    struct produce_queue ack;       /* acks=all: appended, or duplicates of what is */
    struct produce_queue ack_local; /* acks=1: the same */
    struct partition_waiting waiting;
    struct partition_gap gap;
    struct fetch_part *waiters;
    struct delete_part *deletes;     /* DeleteRecords that wait for the journal */
    struct coordinator *coordinator; /* of groups: of the internal topic, when it leads */
    unsigned changed;                /* partition_change; not 0: on the broker's list of these */
    struct partition *changed_next;
    bool waits_room; /* on the broker's list of partitions that wait for the store */
    struct partition *room_next;
};

static inline void partition_note(struct broker *b, struct partition *p,
                                  enum partition_change change)
{
    if (!p->changed) {
        p->changed_next = b->changed;
        b->changed = p;
    }
    p->changed |= change;
}

static inline void partition_signed(struct partition *p, int64_t until_ms)
{
    p->signed_until_ms = until_ms > p->signed_until_ms ? until_ms : p->signed_until_ms;
}

struct topic_row *topic_by_name(const struct broker *b, struct slice name);
struct topic_row *topic_by_id(const struct broker *b, const uint8_t id[16]);
/* As clients may find it: not when it is deleted, and only kept. */
struct topic_row *topic_by_id_live(const struct broker *b, const uint8_t id[16]);
/* The partition if this node leads it; NULL with the Kafka error in *error. */
struct partition *partition_find(const struct broker *b, struct topic_row *t, int32_t index,
                                 int16_t *error);
/* Kafka's fencing rules (KIP-320): 0, 74 or 75. -1: the client does not ask. */
int16_t partition_check_epoch(const struct partition *p, int32_t epoch);

#endif
