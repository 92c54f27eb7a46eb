/* A cursor is a reader's position in each partition of its topics. The client holds it as text, so
 * any node can continue from it. It grants nothing and is therefore not signed; a checksum detects
 * damage.
 *
 * The text is base64url of a bit string. A stream sends it with every record, so it is compact:
 * offsets and epochs are differences from the previous partition's, in Exp-Golomb code. */
#ifndef EVENTS_CURSOR_H
#define EVENTS_CURSOR_H

#include "base/bytes.h"
#include "base/err.h"

enum {
    POSITION_START = -1,   /* the first record that the partition still has */
    POSITION_UNKNOWN = -2, /* to be looked up; never part of a cursor's text */
    /* To be looked up when the partition is available: the end of the position's epoch, or without
     * an epoch the first record at or after the topic's deferred_ms. */
    POSITION_DEFERRED = -3,
};
#define POSITION_MAX (INT64_C(1) << 60)

/* A position lies between two records. */
struct position {
    int64_t offset; /* of the record after it */
    /* To detect a change of history: the leader epoch of the record before it, or else one in which
     * the position was valid; -1: unknown. */
    int32_t epoch;
};

struct cursor_topic {
    uint32_t name_hash;
    uint32_t id_hash; /* differs for a topic that was deleted and created again */
    int32_t n;
    struct position *position; /* owned */
    int64_t deferred_ms;       /* Unix time, from 0 to POSITION_MAX */
};

struct cursor {
    bool backward; /* of a reader that goes from newer to older records */
    int64_t stamp; /* of the group from which the reader has started (wire/cursor_commit.h) */
    size_t n;
    struct cursor_topic *topic; /* owned */
};

/* Appends a topic without partitions. The result is valid until the next call. */
struct cursor_topic *cursor_add(struct cursor *c, struct slice name, const uint8_t id[16]);
/* Adds partitions with this offset until there are n. */
void cursor_grow(struct cursor_topic *t, int32_t n, int64_t offset);
const struct cursor_topic *cursor_find(const struct cursor *c, struct slice name); /* or NULL */
bool cursor_has_id(const struct cursor_topic *t, const uint8_t id[16]);
size_t cursor_count(const struct cursor *c, int64_t offset); /* positions with this offset */
void cursor_free(struct cursor *c);

void cursor_write(const struct cursor *c, struct bytes *scratch, struct bytes *out);
/* 0, or ERR_INVALID with *out empty. */
int cursor_read(struct slice text, struct cursor *out, struct err *err);

/* Precedes the cursors of a plain listing, which ends like the other lists of the API. */
enum { CURSOR_LISTING_MARK = '~' };

#endif
