/* Why batches are appended. The origin decides which checks they pass (append.h). */
#ifndef BROKER_APPEND_ORIGIN_H
#define BROKER_APPEND_ORIGIN_H

#include <stdbool.h>

enum append_origin {
    APPEND_CLIENT,          /* a client's write */
    APPEND_REDRIVE,         /* an operator returns records from the quarantine */
    APPEND_REDRIVE_DRY_RUN, /* the same records are validated, but not stored */
    APPEND_RESTORE,         /* batches of a backup, at their original offsets (restore.c) */
    APPEND_QUARANTINE,      /* records that another topic has rejected (quarantine.c) */
    APPEND_OBJECT,          /* chunks, their tombstones and index entries (objects/store.h) */
    APPEND_LINK,            /* batches of another cluster, at their offsets there (linked.c) */
    APPEND_STANDBY,         /* batches of the primary, exactly as it stores them (standby.h) */
};

static inline bool append_is_redrive(enum append_origin origin)
{
    return origin == APPEND_REDRIVE || origin == APPEND_REDRIVE_DRY_RUN;
}

/* Batches of the other origins were validated before, and are stored as they are. */
static inline bool append_is_validated(enum append_origin origin)
{
    return origin == APPEND_CLIENT || append_is_redrive(origin);
}

#endif
