#include "catalogue/access/sessions.h"

#include "base/codec.h"
#include "catalogue/internal.h"

enum { ID_BYTES = 8, RANDOM_BITS = 28 };

uint64_t session_id(int64_t now_ms, uint32_t random)
{
    uint64_t seconds = now_ms > 0 ? (uint64_t)now_ms / 1000 : 0;
    return seconds << RANDOM_BITS | (random & ((1U << RANDOM_BITS) - 1)) | 1;
}

/* The byte position of the first ID that is not below `id`. */
static size_t position_of(struct slice ids, uint64_t id)
{
    size_t from = 0, to = ids.n / ID_BYTES;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (be64_get(ids.p + middle * ID_BYTES) < id)
            from = middle + 1;
        else
            to = middle;
    }
    return from * ID_BYTES;
}

bool sessions_have_ended(struct sessions_ended ended, uint64_t id)
{
    size_t at = position_of(ended.ids, id);
    return id <= ended.floor || (at + ID_BYTES <= ended.ids.n && be64_get(ended.ids.p + at) == id);
}

uint64_t sessions_end(struct sessions_ended ended, uint64_t id, int64_t now_ms, struct bytes *ids)
{
    uint64_t floor = ended.floor, expired = session_id(now_ms - SESSION_LIFETIME_MAX_MS - 1000, 0);
    size_t n = ended.ids.n / ID_BYTES, place = position_of(ended.ids, id) / ID_BYTES;
    for (size_t i = 0; i <= n; i++) {
        uint64_t next = i == place ? id : be64_get(ended.ids.p + (i - (i > place)) * ID_BYTES);
        if (next <= expired || n - i >= SESSIONS_ENDED_MAX)
            floor = next > floor ? next : floor;
        else
            bytes_add_be64(ids, next);
    }
    return floor;
}

bool view_session_has_ended(const struct view *v, uint64_t id)
{
    const struct view_full *full = full_of(v);
    return sessions_have_ended(
        (struct sessions_ended){full->sessions_floor, bytes_slice(&full->sessions_ended)}, id);
}
