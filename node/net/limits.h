/* Limits of connections. Those that an operator can set are in main/conf_table.h. */
#ifndef NET_LIMITS_H
#define NET_LIMITS_H

#include "disk/limits.h"

enum {
    /* Connections */
    NET_CONNECTIONS_MAX = 1 << 20,                /* bits of a connection id that name its slot */
    NET_CLIENTS_MAX = NET_CONNECTIONS_MAX - 4096, /* the other slots are for nodes */
    NET_ACCEPT_PAUSE_MS = 100,                    /* after EMFILE, ENFILE, ENOMEM */
    NET_LOOP_BUFFER_BYTES = 256 * 1024,           /* shared by all connections of a loop */
    NET_CHUNK_LEAST_BYTES = 16 * 1024,  /* of one read: grows with what is taken, to the whole */
    NET_FRAME_FIRST_BYTES = 4096,       /* a frame's buffer grows by what came, from here */
    NET_FRAME_RECENT_MS = 1000,         /* a frame this recent predicts the size of the next */
    NET_FRAME_DIRECT_BYTES = 64 * 1024, /* rests larger than this are read without surplus */
    NET_READS_PER_TURN = 4,             /* of one connection, before others get their turn */
    NET_OUT_COPY_BYTES = 16384,         /* of small file ranges that one sendmsg takes along */
    NET_OUT_IOV = 64,                   /* memory parts of one sendmsg */
    NET_OUT_PER_TURN_BYTES = 4 << 20,   /* of one connection, before others get their turn */
    NET_OUT_QUEUE_BYTES = 1 << 20,      /* answers queued in memory: reading stops above */
    NET_OUT_SMALL_BYTES = 64 * 1024,    /* of an answer whose records are sent from files */
    NET_FRAMES_PER_TURN = 64,   /* of one connection: its answers are counted after each turn */
    NET_FOLLOW_BYTES = 2 << 20, /* the reader thread hears that often where a cold file is sent */
    NET_WARM_STRIDE_BYTES = 256 * 1024,     /* one byte looked at in each */
    NET_SEND_BUFFER_BYTES = 1 << 20,        /* SO_SNDBUF; the kernel caps it at wmem_max */
    NET_LEAST_RATE_BYTES_PER_S = 16 * 1024, /* of a frame that is being sent, after its grace */
    NET_PRESSED_MS = 2000, /* a request may stand still while others wait for memory */
    NET_BACKLOG = 4096,
    NET_LISTENERS_MAX = 8,     /* beside the first one */
    NET_REFUSED_LOG_MS = 1000, /* one line about refused frames in that time */

    /* Clients with TLS */
    NET_FILTER_BYTES = 64 * 1024,                   /* of plaintext in one read or write */
    NET_FILTER_UNSENT_BYTES = 2 * NET_FILTER_BYTES, /* with the alerts that a client provokes */
    NET_FILTER_SMALL_BYTES = 512,                   /* of a read whose records are not charged */
    NET_FILTER_EXCESS_BYTE_NS = 50, /* a record adds 22 bytes, and takes about 1 us */
    NET_CERTIFICATES_SLICE_MS = 2,  /* of checks, and of the pause that follows */
    NET_DISMISSAL_MS = 1000,        /* an expired client is closed after this long without output */
    NET_DISMISSAL_MAX_MS = 10000,   /* and after this long even if output continues */

    /* Network threads */
    NET_TRANSIT_FRAMES = 64,        /* of one connection that the data thread has not taken */
    NET_TRANSIT_BYTES = 512 * 1024, /* of those frames: reading stops above */
    NET_AHEAD_SHARE = 4,      /* clients are read ahead only within this fraction of the budget */
    NET_THROTTLED_MS = 10000, /* and not for this long after a quota has held them */
    NET_ROUND_NS = 2000000,   /* of clients' frames, before nodes and the disk are served again */
    NET_HANGUP_MS = 500,      /* a limit may hold back the requests of a client that has left */
    NET_TAIL_MS = 1000,       /* the first sweep after this releases a buffer of the log's tail */
    NET_MAIL_KEPT = 4096,     /* messages for which a list keeps its memory */
    NET_THREAD_RETRY_MS = 10000, /* after a thread could not be started */

    /* Between nodes */
    REPLICA_REQUEST_BYTES = 16 << 20,      /* a Fetch of a hundred thousand partitions */
    REPLICA_MEMORY_BYTES = 64 << 20,       /* of requests from nodes; answers come on top */
    REPLICA_ANSWER_EXTRA_BYTES = 16 << 20, /* what an answer has besides its records */
    NET_PROOFS_MAX = 64,                   /* of them in the handshake: the oldest goes */
    NET_PROOF_MS = 2000,                   /* for the handshake, each side */
    NET_PROOF_DOUBLINGS = 3,               /* of that time, after handshakes that exceeded it */
    NET_PROOF_LOG_MS = 1000,               /* one line about failed ones in that time */
    NET_TLS_READ_BYTES = 256 * 1024,       /* of one connection at a time */
    NET_TLS_PER_TURN_BYTES = 1 << 20, /* sent of one connection, before others get their turn */
    REPLICA_SILENCE_MS = 2500,        /* sent bytes without any sign of the other kernel */
    PEERS_MAX = 1024,                 /* nodes that were ever dialled */
    PEER_HOST_BYTES = 256,
    PEER_WAITING_PARTS = 64, /* until the connection stands */
    PEER_LOG_MS = 5000,      /* of losing one node again and again, one line in that time */
    PEER_CONNECT_MS = 1000,  /* for each address of its name, and for the first answer to that */
    PEER_SEARCH_MS = 1000,   /* between look-ups of a name, while it is dialled */
    /* The time left for connecting to an address once its name resolves to others. */
    PEER_FORMER_ADDRESS_MS = 50,
    PEER_RECEIVING_MS = 100, /* between reports that more of one response has arrived */
    PEER_DIAL_CHECK_MS = 50,
};

#endif
