/* The field `replies` of a Producer: the records that a service promises to answer. */
#ifndef POLICY_REPLY_H
#define POLICY_REPLY_H

#include "base/slice.h"

/* Both `id` members are items as in a contract's `index` (policy/trace/index.h). */
struct reply_topic {
    struct slice topic;
    struct slice id; /* empty: that of the reply */
};

struct reply_topics {
    struct reply_topic *item;
    size_t n;
};

struct reply {
    struct slice to;
    struct reply_topics with;
    struct slice id;
    int64_t within_ms;
    struct slice when; /* a CEL expression; empty: every record needs a reply */
};

struct producer_replies {
    struct reply *item;
    size_t n;
};

static inline struct slice reply_id_in(const struct reply *r, const struct reply_topic *t)
{
    return t->id.n ? t->id : r->id;
}

/* The topics of a reply, with the place of the ID in each: 0 is `to`, and 1 to with.n are `with`.
 */
static inline struct reply_topic reply_topic_at(const struct reply *r, size_t i)
{
    return i == 0 ? (struct reply_topic){r->to, r->id}
                  : (struct reply_topic){r->with.item[i - 1].topic,
                                         reply_id_in(r, &r->with.item[i - 1])};
}

/* Are they equal apart from `within` and the order of `with`? */
bool reply_is_same(const struct reply *a, const struct reply *b);

#endif
