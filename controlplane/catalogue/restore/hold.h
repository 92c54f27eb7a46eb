/* After a restore, a recovery or a failover, the catalogue may lack later masks, revocations and
 * erasures. A hold keeps records from clients until an administrator confirms it with `writ restore
 * --open`. See docs/internals/erasure.md. */
#ifndef CATALOGUE_HOLD_H
#define CATALOGUE_HOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { HOLD_RESTORES_MAX = 16, RESTORE_MARK_BYTES = 6 };

/* The numbers are stored. A higher one includes the lower ones. */
enum hold_scope {
    HOLD_NOTHING,
    HOLD_REFUSING, /* clients cannot read */
    HOLD_ALL,      /* clients can neither read nor write */
    HOLD_SCOPES
};

/* The topics that one restore has added to a cluster in use. Their IDs end in the mark. */
struct held_restore {
    uint8_t mark[RESTORE_MARK_BYTES];
    enum hold_scope scope;
};

struct view_hold {
    enum hold_scope cluster; /* for all topics */
    bool is_after_recovery;  /* or a failover */
    int64_t since_ms;
    uint64_t rev; /* of its row; not stored */
    size_t restores_n;
    struct held_restore restore[HOLD_RESTORES_MAX];
};

static inline bool hold_exists(const struct view_hold *h)
{
    return h->cluster != HOLD_NOTHING || h->restores_n > 0;
}

#endif
