/* A request to erase, between its stages. Each stage is a call that a node makes to itself or to
 * the controller, with this structure as its body. A change that waits for approval stores such a
 * call, so it has the subject's digest but not the ID. Internal to the module. */
#ifndef API_ERASE_CALL_H
#define API_ERASE_CALL_H

#include "api/erasure/search_request.h"

/* These numbers are stored. */
enum erase_stage {
    ERASE_RECORDS, /* the records are searched */
    ERASE_COPIES,  /* their copies are searched */
    ERASE_ENDS,    /* on the controller: the ends of the logs are read */
    ERASE_SUBMIT,
    ERASE_LAST, /* not of a request: `search` is a last search */
    ERASE_STAGES
};

/* The slices and arrays are in an arena, except for those of `search`. */
struct erase_call {
    enum erase_stage stage;
    bool dry_run, all_topics;
    struct slice token, reference, offsets;
    struct slice reason, idempotency_key;
    struct name_list accept;
    struct consent consent;
    struct search_gaps gaps;
    struct record_search search;
};

void erase_call_encode(const struct erase_call *c, struct bytes *out);
bool erase_call_is_encoded(struct slice body); /* rather than JSON */
/* Free out->search in any case. */
bool erase_call_decode(struct slice in, struct arena *a, struct erase_call *out);

/* Keeps a copy in the pending call, and gets it back. */
struct api_pending *erase_call_keep(struct api_ctx *x, const struct erase_call *c);
void erase_call_resume(struct api_pending *p, struct erase_call *out);
/* When the nodes have responded: makes the call start again in this stage. */
void erase_call_continue(struct api_pending *p, struct erase_call *c, enum erase_stage stage);
/* Has the requester given --accept incomplete? */
bool erase_call_accepts_gaps(const struct erase_call *c);

#endif
