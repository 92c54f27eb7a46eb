/* Who did what lately: what a dry run judges by the rules as they are now. A bounded table, kept by
 * each thread that asks for rights. */
#ifndef ACCESS_SEEN_H
#define ACCESS_SEEN_H

#include "base/bytes.h"
#include "policy/access.h"

enum {
    ACCESS_SEEN_MAX = 10000, /* rows; when there are more, those that are oldest go */
    ACCESS_SEEN_MS = 24 * 3600 * 1000,
    ACCESS_SEEN_NAME_MAX = 255, /* bytes; what has a longer name is not kept */
};

struct access_seen_row {
    struct slice principal, name, host;
    struct access_need need;
    uint64_t times;
    int64_t last_ms;
};

struct access_seen;
struct access_seen *access_seen_new(uint64_t seed);
void access_seen_free(struct access_seen *s);
void access_seen_add(struct access_seen *s, const struct access_question *q, uint64_t times,
                     int64_t now_ms);
void access_seen_forget_old(struct access_seen *s, int64_t now_ms);
uint64_t access_seen_moves(const struct access_seen *s); /* rises when something is added */
/* In no particular order; *at is 0 to begin with. Borrowed until the next call that adds. */
bool access_seen_next(const struct access_seen *s, size_t *at, struct access_seen_row *out);

/* All of it as bytes that outlive the process, in a file that may have older ones behind them. What
 * is read is added; false: it is damaged or of another program, and nothing was added. */
void access_seen_write(const struct access_seen *s, struct bytes *out);
bool access_seen_read(struct access_seen *s, struct slice in);

#endif
