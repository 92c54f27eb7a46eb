/* Browser sessions and sign-in links are sealed values that no node stores (api/access/seal.h). The
 * catalogue lists only those that have ended early, in one row: their IDs in ascending order, and a
 * floor at or below which every ID counts as ended. An ID begins with the time of its creation, so
 * the list is bounded by raising the floor, which can end a session early but never revives one. */
#ifndef CATALOGUE_SESSIONS_H
#define CATALOGUE_SESSIONS_H

#include "base/bytes.h"

enum {
    SESSIONS_ENDED_MAX = 2048,
    SESSION_LIFETIME_MAX_MS = 24 * 3600 * 1000, /* of anything that has an ID */
};

struct sessions_ended {
    uint64_t floor;
    struct slice ids; /* 8 bytes each, big-endian */
};

uint64_t session_id(int64_t now_ms, uint32_t random);
bool sessions_have_ended(struct sessions_ended ended, uint64_t id);
/* Appends the list with `id` added to *ids, and returns the new floor. */
uint64_t sessions_end(struct sessions_ended ended, uint64_t id, int64_t now_ms, struct bytes *ids);

struct view;
bool view_session_has_ended(const struct view *v, uint64_t id);

#endif
