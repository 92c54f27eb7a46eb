/* Limits of the catalogue, all in one place. */
#ifndef CATALOGUE_LIMITS_H
#define CATALOGUE_LIMITS_H

enum {
    /* The SQLite image. From three quarters on, each entry logs a warning. decide/plan_size.c says
     * what is accepted beyond it. */
    CATALOGUE_STATE_MAX_BYTES = 160 << 20,
    /* Up to which anybody may register schemas, not counting erasures: the rest is for contracts
       and topics. */
    CATALOGUE_REGISTRY_MAX_BYTES = 80 << 20,
    CATALOGUE_UPKEEP_RESERVE_BYTES = 16 << 20, /* for erasures, links and the tier */
    /* Once for the erasures that have begun, and once more for changes of permissions. */
    CATALOGUE_FURTHER_RESERVE_BYTES = 8 << 20,
    CATALOGUE_ENTRY_MAX_BYTES = 4 << 20, /* one Raft entry, compressed */
    CATALOGUE_PART_BYTES = 1 << 20, /* of writes in a part of a staged change, before compression */
    CATALOGUE_ENTRY_RAW_MAX_BYTES = 64 << 20, /* and decompressed */
    CATALOGUE_ENTRY_COMPRESS_BYTES = 1024,    /* smaller entries stay as they are */
    CATALOGUE_DOCUMENTS_MAX = 30000,          /* in one request */
    CATALOGUE_TOPICS_MAX = 20000,
    CATALOGUE_TOPIC_PARTITIONS_MAX = 1000,
    CATALOGUE_PARTITIONS_MAX = 100000,
    CATALOGUE_TEAMS_MAX = 2000,
    CATALOGUE_PRODUCERS_MAX = 5000,
    CATALOGUE_POLICIES_MAX = 1000,
    CATALOGUE_GRANTS_MAX = 20000, /* and as many quotas */
    CATALOGUE_KEYS_PER_PRODUCER_MAX = 64,
    CATALOGUE_NODES_MAX = 100,
    CATALOGUE_REPLICAS_MAX = 32, /* of one partition, when no reassignment is under way */
    CATALOGUE_REQUEST_PARTITIONS_MAX = 5000, /* in one PARTITION_ALTER, ELECT or REASSIGN */
    CATALOGUE_JOIN_TOKENS_MAX = 100,         /* neither used nor expired */
    CATALOGUE_ACCESS_TOKENS_MAX = 1000,      /* named tokens of the admin API */
    CATALOGUE_JOIN_TOKEN_MAX_MS = 7 * 24 * 3600 * 1000,
    CATALOGUE_ADDRESS_MAX_BYTES = 255,
    CATALOGUE_AUDIT_PARTITIONS_MAX = 16,             /* told one by one in an audit record */
    CATALOGUE_HISTORY_MAX = 64,                      /* contracts kept of one topic */
    CATALOGUE_TOMBSTONES_MAX = 1000,                 /* deleted topics remembered by name and id */
    CATALOGUE_IDEMPOTENCY_MAX = 1024,                /* results remembered */
    CATALOGUE_IDEMPOTENCY_BODY_MAX_BYTES = 64 << 10, /* larger bodies are summed up */
    CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES = 128,
    CATALOGUE_PRODUCER_IDS_MAX = 1000000,  /* in one block */
    CATALOGUE_TEXT_COMPRESS_BYTES = 256,   /* smaller texts are stored as they are */
    CATALOGUE_DIFFERENCE_LINES_MAX = 2000, /* of schemas in one plan */
    CATALOGUE_DIFF_VALUE_MAX_BYTES = 1024, /* larger values stand as digest and size in a plan */
    CATALOGUE_VIOLATIONS_MAX = 200,
    CATALOGUE_IMPACTS_MAX = 500, /* told one by one; how many more there are is told as a number */
    CATALOGUE_SUBJECTS_MAX = 30000,         /* beside those of contracts */
    CATALOGUE_SUBJECT_VERSIONS_MAX = 1000,  /* of one of these */
    CATALOGUE_COMPARED_MAX_BYTES = 2 << 20, /* of older versions, for a transitive level */
    CATALOGUE_SUBJECT_NAME_MAX_BYTES = 300,
    CATALOGUE_REFERENCES_MAX = 200, /* that one schema needs, those of the others included */
    CATALOGUE_PROPOSALS_MAX = 1000,
    CATALOGUE_CHANGES_MAX = 100,         /* that wait for somebody's consent */
    CATALOGUE_ACCESS_REQUESTS_MAX = 500, /* that wait besides those */
    CATALOGUE_PENDING_MAX = CATALOGUE_CHANGES_MAX + CATALOGUE_ACCESS_REQUESTS_MAX,
    CATALOGUE_OWN_ACCESS_REQUESTS_MAX = 20,       /* of one principal */
    CATALOGUE_ACCESS_REQUEST_MAX_BYTES = 8 << 10, /* of one's call */
    CATALOGUE_TEAM_TOKENS_MAX = 10,               /* of one team */
    CATALOGUE_ALL_TEAM_TOKENS_MAX = 800,          /* the rest is left to administrators */
    CATALOGUE_TEAM_LOGINS_MAX = 100,              /* of one team */
    CATALOGUE_CHANGE_MAX_BYTES = 256 << 10,       /* of one's call */
    CATALOGUE_ERASURE_CHANGE_MAX_BYTES = 3 << 20, /* an erasure keeps its digests and ranges */
    CATALOGUE_TOPIC_PROPOSALS_MAX = 20,
    CATALOGUE_PROPOSALS_MAX_BYTES = 8 << 20, /* of all their texts */
    CATALOGUE_CREDENTIALS_MAX = 20000,
    CATALOGUE_CREDENTIALS_ASKED_MAX = 1000, /* in one request */
    CATALOGUE_ROW_CELLS_MAX = 20,
};

#endif
