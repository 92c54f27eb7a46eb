/* Matches requests with replies. A *request* is a record of a relation's `to` that needs a reply,
 * and it is *open* until it has one. Entries may be added in any order; they take effect in
 * join_match, which must precede each function that looks at open requests. */
#ifndef REPLIES_JOIN_H
#define REPLIES_JOIN_H

#include "replies/spool.h"

enum { JOIN_NEW_ENTRIES_MAX = 256 << 10, REPLY_TIME_BUCKETS = 12 };
extern const int64_t reply_time_bound_ms[REPLY_TIME_BUCKETS - 1];

/* A histogram of the times from a request to its first reply. */
struct reply_times {
    uint64_t count[REPLY_TIME_BUCKETS];
    int64_t sum_ms;
};

struct join_tally;

typedef bool join_test(void *arg, const struct id_entry *e);

struct join {
    int64_t within_ms;
    join_test *is_gone; /* such new requests are ignored; may be NULL */
    void *is_gone_arg;
    struct id_spool transactions; /* the entries of those that are open */
    struct id_entries new_requests, new_replies, new_copies;
    struct entry_table open, replies, copies;
    struct join_tally *tally; /* the open requests of each time, in ascending order */
    size_t tallies_n, tallies_cap;
    /* Replies until these times may have been removed: before anybody had read them, and before
     * this reader had. 0: none. */
    int64_t unseen_ms, unread_ms;
    /* The replies that could not be decoded, and can still concern a request, came in this period.
     * Both are 0 if there is none. */
    int64_t undecoded_from_ms, undecoded_until_ms;
    bool has_new_loss;
    struct reply_times times;
    int rc; /* the first failure, after which entries are dropped; join_match returns it */
    struct err err;
};

/* The rule: a reply answers each request with its ID, unless it certainly came more than `within`
 * before that request. */
static inline bool join_is_in_reach(const struct join *j, const struct id_entry *request,
                                    int64_t reply_ms)
{
    return reply_ms >= request->time_ms - request->slack_ms - j->within_ms;
}

void join_init(struct join *j, const struct scratch_io *io, const struct gateway *g);
void join_free(struct join *j);

/* Replies of this time or earlier are missing. `was_seen`: the writer of the bookmark had read
 * them, so they do not answer the requests that it has held. */
void join_note_loss(struct join *j, int64_t time_ms, bool was_seen);
/* A reply's ID could not be read. A request that was due before it stays overdue. */
void join_note_undecoded(struct join *j, const struct id_entry *reply);
static inline size_t join_count_new(const struct join *j)
{
    return j->new_requests.n + j->new_replies.n + j->new_copies.n;
}
/* Call it after the entries of each record, which keeps their memory bounded however many a
 * response or a transaction has. `transaction` is NULL, or the list that has received them. */
void join_settle(struct join *j, struct id_list *transaction);
/* Moves a transaction's entries to one of the join's new entries, with this time unless it is 0. */
void join_commit(struct join *j, struct id_list *transaction, struct id_entries *to,
                 int64_t time_ms);
/* No request that is added later became readable before `requests_from_ms`. */
int join_match(struct join *j, int64_t requests_from_ms, struct err *err);

/* Removes the open requests, or the copies, for which the function returns true. */
int join_remove_requests(struct join *j, join_test *test, void *arg, struct err *err);
int join_remove_copies(struct join *j, join_test *test, void *arg, struct err *err);

struct join_counts {
    int64_t overdue, unknown, pending;
};
/* Requests that were readable until this time are due. */
struct join_counts join_count(const struct join *j, int64_t until_ms);

int64_t
join_oldest_ms(const struct join *j); /* no open request is older; INT64_MAX: there is none */

/* Orders by time, partition, offset and tag. */
int join_compare_age(const void *a, const void *b);

struct join_selection {
    struct id_entry after; /* only later ones in the order of age */
    int64_t until_ms;
    join_test *test; /* may be NULL */
    void *arg;
    size_t limit;
};
/* Sets *out to the oldest of these open requests, oldest first. */
int join_select(struct join *j, const struct join_selection *s, struct id_entries *out,
                struct err *err);
/* Sets *out to the copies that have the hash of one of the requests: for each hash and topic, the
 * `limit` newest. They are sorted by hash and topic, and then newest first. */
int join_find_copies(struct join *j, const struct id_entries *requests, size_t limit,
                     struct id_entries *out, struct err *err);

#endif
