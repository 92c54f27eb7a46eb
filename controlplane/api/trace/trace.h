/* GET /v1/trace/{id}. The node that receives the request gathers twice: first a page of items from
 * all nodes, and then the groups' commits past the records of that page. Internal to the module. */
#ifndef API_TRACE_H
#define API_TRACE_H

#include "api/internal.h"

/* What a node reports in the second round: each list has an array of groups for each record. */
enum trace_list { TRACE_COMMITS, TRACE_UNFINISHED, TRACE_ATTEMPTS, TRACE_LISTS };

static inline const char *trace_list_name(enum trace_list list)
{
    return list == TRACE_COMMITS      ? "places"
           : list == TRACE_UNFINISHED ? "unfinished"
                                      : "failed_attempts";
}

/* trace_merge.c. Both append a whole response to *out. */
/* Merges the nodes' pages. Returns whether the result has a record. */
bool trace_merge_pages(struct api_ctx *x, struct slice id, const struct api_trace *q,
                       int64_t now_ms, const struct api_part *part, size_t n, struct bytes *out);
/* Adds the lists to the records of a merged page. */
void trace_merge_groups(struct api_ctx *x, const struct json_doc *page, const struct api_part *part,
                        size_t n, struct bytes *out);

/* trace_coverage.c: writes "not_covered", "since" and "earlier_gaps". doc[i]
 * is the parsed response of part[i], or empty if there was none. */
void trace_put_not_covered(struct api_ctx *x, struct json_writer *w, const struct api_part *part,
                           const struct json_doc *doc, size_t n, int64_t since_ms, int64_t now_ms);
/* Writes one element without a topic. `node` is 0 if it concerns no particular node. */
void trace_put_gap(struct json_writer *w, const char *reason, int32_t node, const char *detail);
bool trace_may_read(const struct api_ctx *x, struct slice topic);

/* Iterates over an array, which may be JSON_NONE. */
#define TRACE_EACH(i, doc, array)                                                                  \
    for (uint32_t i = json_type(doc, array) == JSON_ARRAY ? json_first(doc, array) : JSON_NONE;    \
         (i) != JSON_NONE; (i) = json_sibling(doc, array, i))

/* A string member as it is written, or SLICE_NULL. */
static inline struct slice trace_text(const struct json_doc *doc, uint32_t object, const char *name)
{
    uint32_t i = json_get(doc, object, name);
    return json_type(doc, i) == JSON_STRING ? json_raw(doc, i) : SLICE_NULL;
}

/* An integer member, or -1. */
static inline int64_t trace_number(const struct json_doc *doc, uint32_t object, const char *name)
{
    uint32_t i = json_get(doc, object, name);
    int64_t v;
    return json_type(doc, i) == JSON_NUMBER && json_int64(doc, i, &v) ? v : -1;
}

static inline bool trace_is_true(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, json_get(doc, object, name)) == JSON_TRUE;
}

#endif
