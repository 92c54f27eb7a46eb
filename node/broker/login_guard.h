/* How often somebody may try to log in. Attempts are counted by address and by user until they
 * succeed; beyond some they go on one after the other, a few in a second. Who has logged in from an
 * address before is not held up there by what others do to that user or from elsewhere; nor is who
 * comes from an address that has nothing against it. Each door of the node has a guard of its own.
 */
#ifndef BROKER_LOGIN_GUARD_H
#define BROKER_LOGIN_GUARD_H

#include "base/slice.h"

enum {
    GUARD_ROWS = 4096,    /* addresses and users remembered; a power of two */
    GUARD_NEW = 5,        /* fewer of an address: it is counted apart from those that guess */
    GUARD_FREE = 50,      /* attempts that have not succeeded; a second takes one of them away */
    GUARD_MOST = 110,     /* no more are counted, so that a minute later all is as it was */
    GUARD_EVERY_MS = 100, /* beyond GUARD_FREE */
};

struct login_guard {
    uint64_t seed; /* nobody outside may know whom a place is shared with */
    struct guard_row {
        uint64_t key;
        int32_t open;
        int64_t at_ms;   /* of the last change */
        int64_t next_ms; /* when one may try, beyond GUARD_FREE */
    } row[GUARD_ROWS];
    struct guard_known {
        uint64_t key; /* of address and user together */
        int32_t failures;
    } known[GUARD_ROWS];
};

/* May this login go on now? Else later. *counted is to be given to guard_ended. */
/* user empty: not known yet, and not counted. */
bool guard_begins(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                  bool *counted);
void guard_ended(struct login_guard *g, struct slice address, struct slice user, int64_t now_ms,
                 bool counted, bool succeeded);

#endif
