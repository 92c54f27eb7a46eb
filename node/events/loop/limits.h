/* The gateway's fixed limits. Those that an operator can set are in main/conf_table.h. */
#ifndef EVENTS_LOOP_LIMITS_H
#define EVENTS_LOOP_LIMITS_H

enum {
    /* Loops */
    GATEWAY_LOOPS_MAX = 8,
    GATEWAY_LOOP_FILL = 8,    /* connections that a loop gets in a row, to share its wake-ups */
    GATEWAY_LOOP_SPILL = 256, /* connections that a topic's loop may have more than another */
    GATEWAY_LOOP_STAY = 16,   /* requests on a loop that an earlier request has chosen */
    GATEWAY_LOOP_POLLS = 2,   /* long polls to each leader that no other loop can take away */

    /* HTTP clients */
    GATEWAY_LISTENERS_MAX = 4,
    GATEWAY_HEAD_TIMEOUT_MS = 10000,
    GATEWAY_BODY_MIN_BYTES_PER_S = 1024,
    GATEWAY_IDLE_TIMEOUT_MS = 75000, /* longer than the 60 s of common load balancers */
    GATEWAY_WRITE_TIMEOUT_MS = 60000,
    GATEWAY_BODIES_MAX_BYTES = 256 << 20, /* request bodies in memory, of all connections */
    GATEWAY_OUTPUT_MAX_BYTES = 512 << 20, /* responses that clients have not read yet */
    GATEWAY_QUERY_MAX = 128,              /* parameters of one request */
    GATEWAY_RESPONSE_FIELDS_MAX = 24,
    GATEWAY_PASSWORD_WAIT_MS = 5000, /* for a turn to have a password checked */
    GATEWAY_PASSWORD_POLL_MS = 20,
    GATEWAY_PREFLIGHT_MAX_AGE_S = 7200,

    /* Brokers */
    GATEWAY_UPSTREAMS_MAX = 512,
    GATEWAY_RELAYS_MAX = 256, /* connections of commands; twice as many for administrators */
    GATEWAY_DIALS_MAX = 16,   /* connections to other nodes that are being established */
    GATEWAY_DIAL_TIMEOUT_MS = 3000,
    GATEWAY_UPSTREAM_IDLE_MS = 30000,
    GATEWAY_BORROWED_IDLE_MS = 1000, /* of a further loop, because the first cannot evict it */
    GATEWAY_LEADER_BUCKETS = 251,    /* leaders whose IDs are equal modulo this share a count */
    GATEWAY_FRAME_MAX_BYTES = 1 << 30,
    GATEWAY_CALLS_MAX_BYTES = 256 << 20, /* encoded requests that await a response */
    GATEWAY_CALL_TIMEOUT_MS = 30000,
    GATEWAY_CUT_OFF_MS = 5000,    /* that a client waits on a node without a controller */
    GATEWAY_VIEW_DELAY_MS = 3000, /* for a confirmed view to learn of a new leader */
    GATEWAY_BACKOFF_MIN_MS = 10,
    GATEWAY_BACKOFF_MAX_MS = 500,
    GATEWAY_PRODUCERS_MAX = 64,            /* batches of one partition in flight */
    GATEWAY_PRODUCERS_PER_PRINCIPAL = 8,   /* of those, so that a throttled one blocks no other */
    GATEWAY_PRODUCER_IDLE_MS = 10 * 60000, /* after this, a broker may have forgotten a sequence */

    GATEWAY_DRAIN_MS = 1000, /* at shutdown, for handlers to finish after their clients are gone */
};

#endif
