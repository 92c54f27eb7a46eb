/* The IDs of a request to erase or export, and their kind. Internal to the module. The functions
 * that return false have responded with a problem, which never quotes an ID. */
#ifndef API_SEARCH_SUBJECTS_H
#define API_SEARCH_SUBJECTS_H

#include "api/bodies.h"
#include "catalogue/erasure/record_search.h"

/* All of it is in x->arena. */
struct search_subjects {
    const struct slice *id;
    size_t n; /* 0: the request has none */
    bool is_list;
    struct slice kind;               /* as given, or the only one that is declared; empty: none */
    bool meets_no_kind;              /* a topic of the search declares no kinds */
    const uint8_t *pseudonym_secret; /* the view's, if copies can have their pseudonyms */
};

/* Reads the members subject, subjects and kind. */
bool search_subjects_read(struct api_ctx *x, const struct body_erase_request *body,
                          struct search_subjects *s);
/* Settles the kind, given the topics with subjects that the request selects. */
bool search_subjects_choose_kind(struct api_ctx *x, struct search_subjects *s,
                                 const struct view_topic *const *topic, size_t n);
/* The places of a topic, which may be derived. */
struct subject_items search_subject_items(const struct view *v, const struct view_topic *t);
/* Sets the digests and the kind of a query that has its salt. */
void search_subjects_digest(const struct search_subjects *s, struct search_query *q);
bool search_subjects_are_in(const struct search_subjects *s, struct slice text);

#endif
