/* What the requests to erase and to export have in common: the subject, the topics, the token that
 * continues a search, and what it does not cover. Internal to the module. The functions that return
 * false have responded with a problem, which never quotes the subject's ID. */
#ifndef API_SEARCH_REQUEST_H
#define API_SEARCH_REQUEST_H

#include "api/bodies.h"
#include "api/erasure/record_gather.h"
#include "api/erasure/search_subjects.h"

#define SEARCH_ANY_TOPIC "*" /* in a gap: topics that are not named */

struct search_request {
    struct json_doc doc;
    const struct body_erase_request *body; /* of an export: the members that both requests have */
    struct search_subjects subjects;
    struct slice token;     /* the member "search", or a new one */
    struct slice reference; /* of an export, for the audit log */
    bool is_new;
    uint8_t key[SEARCH_KEY_BYTES];
    uint8_t salt[ERASURE_SALT_BYTES]; /* the cluster's, or else a random one */
};
/* Free r->doc in any case. */
bool search_request_read(struct api_ctx *x, body_type *type, struct search_request *r);
/* Rejects a text that will be stored if it contains the subject. */
bool search_request_conceals(struct api_ctx *x, const struct search_request *r, const char *what,
                             struct slice text);
/* After search_request_add_topics, if the request has subjects. */
void search_request_add_query(const struct search_request *r, struct record_search *s);

struct search_gaps {
    struct search_gap {
        struct erasure_gap gap;
        struct slice offsets; /* of the first records that cannot be decoded */
    } * item;
    size_t n; /* at most ERASURE_STEP_GAPS_MAX, the last of which may stand for more */
};
void search_gaps_add(struct search_gaps *gaps, struct arena *a, struct search_gap gap);
/* Adds what the finding of this place lacks. */
void search_gaps_add_place(struct search_gaps *gaps, struct arena *a, const struct view *v,
                           const struct search_place *p);
const char *search_gap_detail(const struct search_gap *gap, struct arena *a);
struct body_search_gap_array search_gaps_describe(const struct search_gaps *gaps, struct arena *a);

/* Why the caller may not search the topic, or NULL. */
typedef const char *search_denial(struct api_ctx *x, const struct view_topic *t);
/* Settles the kind of the IDs. Adds a place for each partition of the topics that can have such
 * IDs, as far as the member "topics" selects them, and a gap for each topic that cannot be
 * searched. */
bool search_request_add_topics(struct api_ctx *x, struct search_request *r, search_denial *denial,
                               unsigned wants, struct record_search *s, struct search_gaps *gaps);
/* The topic whose contract describes the records of `t`, or else `t`. */
const struct view_topic *search_origin(const struct view *v, const struct view_topic *t);
/* Is the topic masked for the caller? `t` may be NULL. */
bool search_lacks_clearance(const struct api_ctx *x, const struct view_topic *t);

/* Records the search in the audit log, and then responds with the token that starts it. */
void search_request_audit(struct api_ctx *x, const struct search_request *r,
                          const struct record_search *s, const char *action);

#endif
