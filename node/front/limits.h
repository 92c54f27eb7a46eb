/* Every limit of the front in one place. */
#ifndef FRONT_LIMITS_H
#define FRONT_LIMITS_H

enum {
    FRONT_DOORS_MAX = 10,
    FRONT_CARRIERS_MAX = 16, /* threads that carry bytes: one for each processor */
    FRONT_BACKLOG = 4096,
    FRONT_ACCEPTS_PER_TURN = 16, /* before those in the handshake get their turn */
    FRONT_ACCEPT_PAUSE_MS = 100, /* after EMFILE, ENFILE, ENOMEM */

    /* Before anybody is known */
    FRONT_HANDSHAKES_MAX = 512,        /* under way; then nobody is accepted until one has ended */
    FRONT_HANDSHAKE_PRESSED_MS = 2000, /* one may take so long while others wait */
    FRONT_HANDSHAKE_MS = 10000,        /* until the client's first word, whoever waits */
    FRONT_HANDSHAKE_BYTES = 128 << 10, /* read of one that is not done */
    FRONT_CERTIFICATES_BYTES = 64 << 10,
    FRONT_LOG_MS = 1000, /* one line about failed ones in that time */

    /* Of one connection */
    FRONT_CHUNK_LEAST_BYTES = 16 << 10, /* of one read: grows while all is taken, to ... */
    FRONT_CHUNK_MOST_BYTES = 64 << 10,  /* ... so much; what is not taken stays in memory */
    FRONT_READS_PER_TURN = 4,
    FRONT_JUDGED_PER_TURN = 8, /* certificates looked at anew */
    FRONT_DISMISSAL_MS = 1000, /* who is to come anew has heard nothing for so long: all is said */
    FRONT_LINGER_MS = 2000,    /* who has been sent the end may take so long to close */

    FRONT_DUE_MS = 14 * 86400 * 1000, /* before its end a certificate should have been renewed */
    FRONT_WARN_EVERY_MS = 86400 * 1000,

    FRONT_SWEEP_MS = 500,
    FRONT_FILES_MS = 10000, /* between looks at the files */
    FRONT_EVENTS = 128,
};

#endif
