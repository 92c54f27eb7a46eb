/* A bounded table of recent accesses, which a dry run evaluates against the current rules. Each
 * thread that checks permissions keeps its own. */
#ifndef ACCESS_SEEN_H
#define ACCESS_SEEN_H

#include "base/bytes.h"
#include "policy/access/access.h"

enum {
    ACCESS_SEEN_MAX = 10000, /* rows; beyond this, the oldest are dropped */
    /* Of these. A monitor that describes everything must not displace reads and writes. */
    ACCESS_SEEN_DESCRIBES_MAX = 4000,
    ACCESS_SEEN_MS = 24 * 3600 * 1000,
    ACCESS_SEEN_NAME_MAX = 255, /* bytes; longer names are not recorded */
};

struct access_seen_row {
    struct slice issuer_groups;
    struct slice principal, name, host;
    struct access_need need;
    uint64_t times;
    int64_t last_ms;
};

static inline bool access_only_describes(struct access_need need)
{
    return need.operation == ACCESS_DESCRIBE || need.operation == ACCESS_DESCRIBE_CONFIGS;
}

struct access_seen;
struct access_seen *access_seen_new(uint64_t seed);
void access_seen_free(struct access_seen *s);
void access_seen_add(struct access_seen *s, const struct access_question *q, uint64_t times,
                     int64_t now_ms);
void access_seen_forget_old(struct access_seen *s, int64_t now_ms);
uint64_t access_seen_moves(const struct access_seen *s); /* increases with each addition */
/* Iterates in no particular order; start with *at = 0. Rows are borrowed until the next
 * addition. */
bool access_seen_next(const struct access_seen *s, size_t *at, struct access_seen_row *out);
/* Appends the rows as items of a JSON array. continues: the array already has items. */
void access_seen_write_json(const struct access_seen *s, bool continues, struct bytes *out);

/* Serialize the table for a file, in which stale bytes may follow it. access_seen_read adds the
 * rows to the table. It returns false and adds nothing if the input is corrupt or in another
 * format. */
void access_seen_write(const struct access_seen *s, struct bytes *out);
bool access_seen_read(struct access_seen *s, struct slice in);

#endif
