/* All limits of the TLS proxy. */
#ifndef TLSPROXY_LIMITS_H
#define TLSPROXY_LIMITS_H

enum {
    TLSPROXY_DOORS_MAX = 13,
    TLSPROXY_CARRIERS_MAX = 16, /* data transfer threads, one per processor */
    TLSPROXY_BACKLOG = 4096,
    TLSPROXY_ACCEPTS_PER_TURN = 16, /* then pending handshakes get their turn */
    TLSPROXY_ACCEPT_PAUSE_MS = 100, /* after EMFILE, ENFILE, ENOMEM */

    /* Before authentication */
    TLSPROXY_HANDSHAKES_MAX = 512,        /* in progress; accepting pauses at the limit */
    TLSPROXY_HANDSHAKE_PRESSED_MS = 2000, /* timeout while other clients are waiting */
    TLSPROXY_HELLO_PRESSED_MS = 200,      /* the same for a client that has sent nothing */
    TLSPROXY_SILENT_PRESSED_MS = 500,     /* until its first data, while descriptors are lacking */
    TLSPROXY_HANDSHAKE_MS = 10000,        /* timeout until the client's first data */
    TLSPROXY_HANDSHAKE_BYTES = 128 << 10, /* maximum input during a handshake */
    TLSPROXY_CERTIFICATES_BYTES = 64 << 10,
    TLSPROXY_LOG_MS = 1000, /* minimum between logs of failed handshakes */

    /* Per connection */
    TLSPROXY_CHUNK_LEAST_BYTES = 16 << 10,   /* initial read size; grows while all is sent */
    TLSPROXY_CHUNK_MOST_BYTES = 64 << 10,    /* maximum read size; unsent data is buffered */
    TLSPROXY_ADMIN_UNSENT_BYTES = 128 << 10, /* in the kernel, beyond those in flight */
    TLSPROXY_READS_PER_TURN = 4,
    TLSPROXY_KEY_UPDATES_MAX = 32,     /* in one read by the server of a direct listener */
    TLSPROXY_JUDGED_PER_TURN = 8,      /* certificates revalidated */
    TLSPROXY_DISMISSAL_MS = 1000,      /* close a dismissed client after this long without output */
    TLSPROXY_DISMISSAL_MAX_MS = 10000, /* and after this long even if output continues */
    TLSPROXY_LINGER_MS = 2000,         /* time for the client to close after we have */

    /* The server of direct listeners revalidates at most so many certificates in each period. */
    TLSPROXY_REVALIDATIONS_MAX = 256,
    TLSPROXY_REVALIDATION_MS = 100,

    TLSPROXY_DUE_MS = 14 * 86400 * 1000, /* renewal is due this long before expiry */
    TLSPROXY_WARN_EVERY_MS = 86400 * 1000,

    TLSPROXY_SWEEP_MS = 500,
    TLSPROXY_FILES_MS = 10000, /* interval between checks for changed files */
    TLSPROXY_EVENTS = 128,
};

#endif
