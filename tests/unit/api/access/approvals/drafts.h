/* Random documents. Most are small changes of existing ones, as people make them. */
#ifndef TEST_APPROVALS_DRAFTS_H
#define TEST_APPROVALS_DRAFTS_H

#include "observation.h"

/* The documents of one request concern mostly the same team and topic, so that they interact. */
struct drafting {
    uint64_t *random;
    struct arena *arena; /* owns the results */
    const struct observation *now;
    enum company_team team;
    size_t topic;
    bool is_administrator;
};

struct draft {
    const char *path; /* of the document in the API */
    const char *json;
};

struct draft draft_grant(const struct drafting *d);
struct draft draft_webhook(const struct drafting *d);
struct draft draft_topic(const struct drafting *d);
struct draft draft_any(const struct drafting *d);

#endif
