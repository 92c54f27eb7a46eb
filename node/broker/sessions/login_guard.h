/* Rate limiting of logins. Attempts count against the address and the user until they succeed.
 * Above a threshold, they proceed one at a time, a few per second. A user who has logged in from
 * an address before is not delayed there by other clients' attempts, and neither is a client
 * whose address has few failures. Kafka logins and the admin API each have their own guard. */
#ifndef BROKER_SESSIONS_LOGIN_GUARD_H
#define BROKER_SESSIONS_LOGIN_GUARD_H

#include "base/slice.h"

enum {
    GUARD_ROWS = 4096,    /* addresses and users remembered; a power of two */
    GUARD_NEW = 5,        /* an address with fewer attempts is counted apart from guessers */
    GUARD_FREE = 50,      /* unsuccessful attempts without delay; decays by 1 per second */
    GUARD_MOST = 110,     /* cap on the count, so throttling ends within a minute */
    GUARD_EVERY_MS = 100, /* interval of attempts beyond GUARD_FREE */
};

struct login_guard {
    uint64_t seed; /* secret, so that collisions are unpredictable */
    struct guard_row {
        uint64_t key;
        int32_t open;
        int64_t at_ms;   /* of the last change */
        int64_t next_ms; /* earliest next attempt, beyond GUARD_FREE */
    } row[GUARD_ROWS];
    struct guard_known {
        uint64_t key; /* of address and user together */
        int32_t failures;
    } known[GUARD_ROWS];
};

/* May this login proceed now? If not, try again later. Pass *counted to guard_ended. */
/* An empty user is not known yet, and is not counted. */
bool guard_begins(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                  bool *counted);
void guard_ended(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                 bool counted, bool succeeded);

#endif
