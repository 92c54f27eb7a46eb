/* Sends the demands of all feeds to the partitions' leaders. Demands for one leader share a Fetch
 * request, whatever their topic. The requests are the gateway's own, so each reader's permission
 * and quota are checked where records are delivered (subscription.c). */
#ifndef EVENTS_READ_FETCH_H
#define EVENTS_READ_FETCH_H

#include "events/client/client.h"
#include "events/read/topic.h"

struct read_fetch;

struct read_fetcher {
    struct gateway *gateway;
    struct feeds feeds;
    size_t shared_cache_bytes; /* these members of `feeds`, when they were last shared */
    uint64_t shared_clock_bytes;
    LIST_HEAD(, read_topic) topics;
    struct map by_id[2]; /* by is_masked */
    LIST_HEAD(, read_fetch) fetches;
    /* A fetch has ended. Let the readers run, and then call read_fetcher_work. */
    void (*fetched)(struct read_fetcher *f);
    char why[200]; /* the last failure */
};

void read_fetcher_init(struct read_fetcher *f, struct gateway *g,
                       void (*fetched)(struct read_fetcher *f));
void read_fetcher_free(struct read_fetcher *f); /* it must have no readers */
void read_fetcher_view_changed(struct read_fetcher *f);
/* Sends what is due and frees what is no longer used. Returns the time after which it should be
 * called again, or -1 if there is nothing to wait for. */
int64_t read_fetcher_work(struct read_fetcher *f);

/* Counts one more reader of a topic of the current view. */
struct read_topic *read_fetcher_enter(struct read_fetcher *f, const struct topic_id *id,
                                      bool is_masked);
void read_fetcher_leave(struct read_fetcher *f, struct read_topic *t);

#endif
