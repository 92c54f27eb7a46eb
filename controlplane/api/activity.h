/* The routes under /v1/activity: searchable and sortable lists of topics and groups with their
 * traffic and lag, and curves of the last hour. All are computed on request from the nodes' tables
 * of flows and groups, so they keep no state. */
#ifndef API_ACTIVITY_H
#define API_ACTIVITY_H

#include "api/internal.h"
#include "flows/flows.h"

/* The query of a list. The cursor is the number of items to skip. */
struct listing {
    struct slice search;
    size_t sort; /* an index into the list's words; 0 is the name */
    bool descending;
    size_t skip, limit;
};
/* The first `texts_n` choices of `sorts` are ascending by default. Texts are copied into the
 * arena. Returns false after responding with a problem. */
bool listing_read(struct api_ctx *x, enum parameter_id sorts, size_t texts_n, struct arena *a,
                  struct listing *out);
/* The same for a list that has only one order. */
bool listing_read_page(struct api_ctx *x, struct listing *out);
bool listing_finds(const struct listing *l, struct slice text);
/* Closes the array of api_begin_list, and writes the remaining members. */
void listing_end(const struct listing *l, struct json_writer *w, size_t total,
                 const struct api_part *part, size_t parts_n);

/* The repeated parameter `topic` or `group`: sorted, and each name once. */
enum { ACTIVITY_NAMES_MAX = 100 };
struct activity_names {
    struct slice name[ACTIVITY_NAMES_MAX];
    size_t n;
    bool of_groups;
};
/* *out must be zeroed. Returns false after responding with a problem. */
bool activity_read_names(struct api_ctx *x, struct arena *a, struct activity_names *out);

/* Is this the part of a request that a node sends to every node? */
bool activity_is_part(struct api_ctx *x);
/* Responds with the bytes that p->question.scan writes. */
void activity_ask_scan(struct api_ctx *x, struct api_pending *p);

/* Rates travel between nodes as whole thousandths. */
enum activity_count { ACTIVITY_RECORDS, ACTIVITY_BYTES, ACTIVITY_REJECTED, ACTIVITY_COUNTS };
void activity_add_rates(const struct flow *f, int64_t now_ms, int64_t rate[ACTIVITY_COUNTS]);
void activity_put_rates(struct json_writer *w, const int64_t rate[ACTIVITY_COUNTS]);
void activity_put_thousandths(struct json_writer *w, int64_t value); /* negative: null */

#endif
