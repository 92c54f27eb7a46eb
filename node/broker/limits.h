/* Every limit of the broker in one place. */
#ifndef BROKER_LIMITS_H
#define BROKER_LIMITS_H

enum {
    /* Damage (docs/internals/log.md) */
    BROKER_REPAIR_COPY_BYTES = 1 << 20,    /* that one replica sends to another at a time */
    BROKER_REPAIR_MEMORY_BYTES = 32 << 20, /* of copies that are put in place at a time */
    BROKER_REPAIR_ANSWER_MS = 3000,        /* for another replica's response */
    BROKER_REPAIR_POLL_MS = 20,            /* for a segment to settle, or a survey to finish */
    BROKER_REPAIR_AGAIN_MS = 100,          /* after the first attempt; it doubles, */
    BROKER_REPAIR_AGAIN_MOST_MS = 5000,    /* up to here */
    BROKER_REPAIR_LOST_MS = 10000,         /* between attempts when no replica has a copy */
    BROKER_REPAIR_PAUSE_MS = 30000,        /* consumers wait this long before they get an error */
    BROKER_HAND_OVER_MS = 5000,            /* between two offers of a damaged leadership */
    BROKER_DAMAGE_NOTES = 256,             /* that wait for the audit log */
    BROKER_DAMAGE_LISTED = 1000,           /* ranges in the admin API's list of one node */
    BROKER_SCRUB_FIRST_MS = 60000,         /* from the start to the first background scrub */

    /* Requests of one connection that are not answered yet; beyond it the connection is closed.
     * librdkafka sends as many as it likes (max.in.flight defaults to a million); their frames
     * count against the runtime's byte budget, so this bounds only the rows. */
    BROKER_PIPELINE_MAX = 65536,
    /* A connection beyond max-connections is closed this late, to slow down clients that retry. */
    BROKER_REFUSAL_MS = 100,
    /* Requests to the catalogue under way (topic creation, producer ids, ...). */
    BROKER_CATALOGUE_MAX = 1024,
    /* Refused records of one batch that are described one by one; the rest is counted. */
    BROKER_REFUSALS_MAX = 100,
    /* Entries that the ledger gets of a topic within a minute for records that are not refused:
     * when each record is bad, refusals of other topics stay findable. */
    BROKER_SPARED_A_MINUTE = 60,
    /* Refused records wait so long for the leader of their quarantine; then the batch comes again.
     */
    BROKER_SESSION_REST_MS = 20000,     /* a session examines an unchanged partition this often */
    BROKER_SESSION_SHORT_REST_MS = 400, /* ... or this often, if the result depends on time */
    BROKER_FETCH_PART_BYTES = 512,      /* of a waiting read, for each partition */
    BROKER_QUARANTINE_WAIT_MS = 5000,
    BROKER_QUARANTINE_SENDER_MS = 600000, /* longer than any connection delays a call */
    /* Before a login that the listener needs: how long a client may take, how much it may send. */
    BROKER_LOGIN_MS = 10000,
    BROKER_LOGIN_FRAME_MAX = 64 << 10,
    BROKER_LOGIN_REQUESTS_MAX = 16,
    /* Who has failed is told after so long; then the connection ends. */
    BROKER_LOGIN_FAILURE_MS = 200,
    /* Passwords and tokens that are being checked at one time: the pool has records to judge. */
    BROKER_LOGIN_CHECKS = 2,
    /* Topics named by one CreateTopics, DeleteTopics, Metadata with auto-creation, ... */
    BROKER_ADMIN_TOPICS_MAX = 1000,
    /* Refused topics of one such request that stand in the log. */
    BROKER_REFUSALS_LOGGED = 10,
    BROKER_GROUPS_AUDITED = 500,  /* deleted groups in one record of the audit log */
    BROKER_REFUSALS_AUDITED = 20, /* things of one request that the audit log names */
    /* Topics described by one DescribeConfigs, in a cluster that has so many: 50 to 75 ms. */
    BROKER_DESCRIBE_CONFIGS_MAX = 10000,
    /* Memory for a response in which each item of the request can produce a long list. */
    BROKER_LISTED_BYTES = 64 << 20,
    /* Partitions that one topic may have. */
    BROKER_DEFAULT_REPLICAS_MAX = 3,
    BROKER_TOPIC_PARTITIONS_MAX = 1000, /* as the catalogue's and the policies' */
    /* Partitions in one DescribeTopicPartitions answer (as Kafka's default). */
    BROKER_DESCRIBE_PARTITIONS_MAX = 2000,
    /* Look-ups by time in one ListOffsets: each may read from the disk. */
    BROKER_TIME_LOOKUPS_MAX = 10000,
    /* Longest wait of a Fetch, whatever the client asks. */
    BROKER_FETCH_WAIT_MAX_MS = 300000,
    /* Fetches in gaps (kafka/fetch_gaps.c). */
    BROKER_FETCH_PIECES = 256,             /* of one partition in a response, */
    BROKER_FETCH_PIECES_ALL = 4096,        /* and of all; beyond it each gets one */
    BROKER_FETCH_SEARCH_BYTES = 256 << 10, /* searched at least at a time for the end of a gap */
    BROKER_FETCH_SEARCHES = 8,     /* ranges without a record, before other work gets its turn */
    BROKER_FETCH_SEARCH_MS = 2000, /* beyond its wait, a fetch searches for so long */
    BROKER_FETCH_LINGER_MS = 10,   /* and one that has found only a gap waits for so long */
    /* Partitions in the fetch session of a follower; one that follows more goes without. */
    BROKER_SESSION_PARTITIONS_MAX = 100000,
    /* The same of a consumer, and the memory of all consumers' sessions (some 100,000 partitions).
     */
    BROKER_CONSUMER_SESSION_MAX = 20000,
    BROKER_CONSUMER_SESSIONS_BYTES = 64 << 20,
    /* So long after a consumer's Fetch a follower asks to be told each high watermark at once. */
    BROKER_READERS_MS = 10000,
    /* A consumer that is sent to its rack so often within the first time does not get there: the
     * leader serves it for the second. */
    BROKER_SENT_ON_MAX = 20,
    BROKER_SENT_ON_MS = 10000,
    BROKER_SENT_ON_REST_MS = 60000,
    /* Longest wait for the catalogue's answer. */
    BROKER_CATALOGUE_WAIT_MAX_MS = 30000,
    /* DescribeQuorum waits this long for the controller. */
    BROKER_QUORUM_WAIT_MS = 5000,
    /* Metadata with auto-creation waits this long before it says LEADER_NOT_AVAILABLE. */
    BROKER_AUTO_CREATE_WAIT_MS = 2000,
    /* A client that asks for a topic that is not there goes on asking: the ledger is told of each
     * name so often, and of no more names than that within the time. */
    BROKER_UNKNOWN_EVERY_MS = 60000,
    BROKER_UNKNOWN_TOPICS = 64,
    /* Denied writes enter the ledger once in this time each; so many in all, and for a principal.
     */
    BROKER_DENIAL_EVERY_MS = 60000,
    BROKER_DENIALS = 128,
    BROKER_DENIALS_OF_PRINCIPAL = 16,
    /* Producer state is noted in the journal after so many appended bytes of a partition, so that a
     * restart scans no more than this. */
    BROKER_NOTE_BYTES = 1 << 20,
    /* And when nothing was appended for so long. */
    BROKER_NOTE_QUIET_MS = 2000,
    /* Producer ids asked from the catalogue at a time (as Kafka's block size). */
    BROKER_PRODUCER_IDS_BLOCK = 1000,
    BROKER_PRODUCER_IDS_WAIT_MS = 5000,
    /* So long after this node began to lead, or told a batch to come again, the batches before one
     * that is out of sequence may still be on their way: a client waits so long for an answer on
     * its other connection (Kafka's request.timeout.ms). */
    BROKER_GAP_MS = 30000,
    /* A producer of which nothing is known here may begin with any sequence, once the batch has
     * come again for so long. */
    BROKER_GAP_UNKNOWN_MS = 2000,
    /* So long after the first batch that is out of sequence another node may lead without this one
     * having heard of it: longer than a lease and a fence. */
    BROKER_GAP_DOUBT_MS = 5000,
    BROKER_PRODUCE_TIMEOUT_MS = 30000, /* for a request with acks=1 that has none; Java's default */
    /* Cached bytes that one fetch verifies without waiting for the reader thread. */
    BROKER_VERIFY_AT_ONCE_BYTES = 4 << 20,
    BROKER_POOL_CHECKS_MAX = 1024, /* ranges being verified; the data thread verifies others */
    /* Silent producers are looked for so often. */
    BROKER_PRODUCER_EXPIRY_EVERY_MS = 60000,
    /* Longest client software name and version kept of a connection. */
    BROKER_SOFTWARE_NAME_MAX = 64,
    /* A follower that waits hears of another high watermark after so long at the latest: it may
     * lead soon, and shows consumers no more than it knows. */
    BROKER_TELL_WATERMARK_MS = 50,
    /* Partitions in one request to yield leaderships or to report the start of a history. */
    BROKER_ALTER_MAX = 1000,
    /* Changes of ISRs in one request to the controller, and those of them that are logged. */
    BROKER_ISR_WISHES_MAX = 5000,
    BROKER_ISR_WISHES_LOGGED = 16,
    /* Followers that lag are looked for so often, within replica_lag_ms. */
    BROKER_SWEEP_MIN_MS = 100,
    BROKER_SWEEP_MAX_MS = 1000,
    /* Some clients are still told of a node that stopped serving so long ago (handle_metadata.c).
     */
    BROKER_LEFT_TOLD_MS = 1500,
    BROKER_LEFT_NODES = 16, /* of which that is known */
    /* A leader that has not answered so long after the end of the long poll is given up. */
    BROKER_PEER_GRACE_MS = 1500,
    /* Of a partition of __consumer_offsets, read in one step when this node begins to lead it. */
    BROKER_GROUP_LOAD_BYTES = 1 << 20,
    /* One that could not be loaded is tried again after so long. */
    BROKER_GROUP_AGAIN_MS = 10000,
    /* All that lives in it is written anew when so much, or four times as much as lives, was added.
     */
    BROKER_GROUP_LOG_BYTES = 1 << 20,
    BROKER_GROUP_TRIM_WAIT_MS = 5 * 60000, /* for a standby to fetch what a rewrite has replaced */
    BROKER_GROUPS_PARTITIONS = 16,
    /* __consumer_offsets, made when there were fewer nodes, has three replicas now: the leader of
     * its first partition asks so often that two in sync are required. */
    BROKER_GROUP_REQUIRE_MS = 30000,
    /* A coordinator without a lease shows offsets while its followers were at its end so lately. */
    BROKER_GROUP_FOLLOWED_MS = 2000,
    /* From one step to the next, for a process that stood still: who leads partitions looks at
     * their followers more often. */
    BROKER_STILL_MS = 1500,
    /* FindCoordinator waits this long for the topic to be made. */
    BROKER_GROUP_TOPIC_WAIT_MS = 2000,
    BROKER_TXN_TIMEOUT_MAX_MS = 900000,
    BROKER_TXN_WAIT_MS = 5000, /* of a request for its transaction's coordinator */
    /* A partition asks a coordinator so long, while others wait behind the batch; again when it has
     * heard nothing; and when it was told to. */
    BROKER_TXN_ASK_MS = 1000,
    BROKER_TXN_ASK_AGAIN_MS = 100,
    BROKER_TXN_ASK_SOON_MS = 2,
    BROKER_TXN_POSTS_MAX = 2000,           /* in one frame */
    BROKER_TXN_PATTERN_WORK = 1 << 19,     /* of a pattern in ListTransactions: group/pattern.h */
    BROKER_TXN_ABORTS_MAX = 100,           /* partitions in an operator's WriteTxnMarkers */
    BROKER_CLEAN_MEMORY_BYTES = 128 << 20, /* for the keys of a round of compaction */
    BROKER_CLEAN_STEP_BYTES = 4 << 20,     /* read by it between two looks of the broker */
    BROKER_CLEAN_TELL_BYTES = 16 << 20,    /* a round that has read so much is worth a line */
    BROKER_CLEAN_AGAIN_MS = 30000,         /* after one that failed */
    /* Bytes of a topic name (Kafka's limit: file names). */
    BROKER_TOPIC_NAME_MAX = 249,
};

/* Share sessions, and the requests for records of queues. */
enum {
    BROKER_SHARE_SESSIONS_MAX = 20000,
    BROKER_SHARE_SESSION_PARTITIONS_MAX = 20000,
    BROKER_SHARE_PARTITIONS_MAX = 2000000, /* of all sessions */
    BROKER_SHARE_ACKS_MAX = 200000,        /* ranges of one type in a request */
};

#endif
