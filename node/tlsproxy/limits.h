/* Every limit of the front in one place. */
#ifndef TLSPROXY_LIMITS_H
#define TLSPROXY_LIMITS_H

enum {
    TLSPROXY_DOORS_MAX = 10,
    TLSPROXY_CARRIERS_MAX = 16, /* threads that carry bytes: one for each processor */
    TLSPROXY_BACKLOG = 4096,
    TLSPROXY_ACCEPTS_PER_TURN = 16, /* before those in the handshake get their turn */
    TLSPROXY_ACCEPT_PAUSE_MS = 100, /* after EMFILE, ENFILE, ENOMEM */

    /* Before anybody is known */
    TLSPROXY_HANDSHAKES_MAX = 512, /* under way; then nobody is accepted until one has ended */
    TLSPROXY_HANDSHAKE_PRESSED_MS = 2000, /* one may take so long while others wait */
    TLSPROXY_HANDSHAKE_MS = 10000,        /* until the client's first word, whoever waits */
    TLSPROXY_HANDSHAKE_BYTES = 128 << 10, /* read of one that is not done */
    TLSPROXY_CERTIFICATES_BYTES = 64 << 10,
    TLSPROXY_LOG_MS = 1000, /* one line about failed ones in that time */

    /* Of one connection */
    TLSPROXY_CHUNK_LEAST_BYTES = 16 << 10, /* of one read: grows while all is taken, to ... */
    TLSPROXY_CHUNK_MOST_BYTES = 64 << 10,  /* ... so much; what is not taken stays in memory */
    TLSPROXY_READS_PER_TURN = 4,
    TLSPROXY_JUDGED_PER_TURN = 8, /* certificates looked at anew */
    TLSPROXY_DISMISSAL_MS =
        1000,                  /* who is to come anew has heard nothing for so long: all is said */
    TLSPROXY_LINGER_MS = 2000, /* who has been sent the end may take so long to close */

    TLSPROXY_DUE_MS = 14 * 86400 * 1000, /* before its end a certificate should have been renewed */
    TLSPROXY_WARN_EVERY_MS = 86400 * 1000,

    TLSPROXY_SWEEP_MS = 500,
    TLSPROXY_FILES_MS = 10000, /* between looks at the files */
    TLSPROXY_EVENTS = 128,
};

#endif
