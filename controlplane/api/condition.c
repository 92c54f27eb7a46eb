/* If-Match and If-None-Match: a change is made only if the resource is still as the client saw
 * it. */
#include "api/internal.h"

/* Parses "3", or W/"3" as rewritten by a compressing proxy, to 3. Returns 0 if it is not one of
 * our ETags. */
static uint64_t etag_version(struct slice s)
{
    (void)slice_take(&s, "W/");
    if (s.n < 3 || s.n > 21 || s.p[0] != '"' || s.p[s.n - 1] != '"')
        return 0;
    int64_t v = slice_to_int(slice_of(s.p + 1, s.n - 2), INT64_MAX);
    if (v == SLICE_INT_OVERFLOW)
        return INT64_MAX; /* well-formed, but no resource has it */
    return v < 0 ? 0 : (uint64_t)v;
}

/* The version of the one resource that the request is about; 0: it does not exist, or there are
 * several. */
static uint64_t present_version(const struct view *v, const struct request *r)
{
    const struct request_apply *apply = request_as_apply(r);
    const struct document *only = apply->documents_n == 1 ? apply->documents[0].document : NULL;
    enum document_kind kind = only                        ? only->kind
                              : r->kind == REQUEST_DELETE ? r->deletion.kind
                                                          : DOCUMENT_PRODUCER;
    struct slice name = only ? only->name : r->name;
    if (kind == DOCUMENT_TOPIC) {
        const struct view_topic *t = view_topic_by_name(v, name);
        return t && !t->deleted ? t->version : 0;
    }
    const struct view_document *d = view_document_by_name(v, kind, name);
    return d ? d->version : 0;
}

/* A malformed condition is an error, even if the route has no version to compare. */
bool api_conditions_ok(struct api_ctx *x)
{
    struct slice match = api_header(x->call, "if-match");
    struct slice none = api_header(x->call, "if-none-match");
    if (match.p && !slice_eq_str(match, "*") && !etag_version(match))
        api_problem(x, 400, "if-match.invalid",
                    "If-Match must be one ETag returned by this API, for example \"3\", or *");
    else if (none.p && !slice_eq_str(none, "*"))
        api_problem(x, 400, "if-none-match.invalid", "If-None-Match must be * here");
    else
        return true;
    return false;
}

bool api_condition(struct api_ctx *x, struct request *r)
{
    struct slice match = api_header(x->call, "if-match");
    if (slice_eq_str(match, "*")) {
        /* The resource must exist. Require the version known here; the catalogue reports if it
         * has changed since. */
        r->if_resource_version = present_version(x->view, r);
        if (!r->if_resource_version && request_as_apply(r)->documents_n < 2) {
            api_problem(x, 412, "if-match", "it does not exist");
            return false;
        }
    } else if (match.p) {
        r->if_resource_version = etag_version(match);
    } else if (api_header(x->call, "if-none-match").p) {
        r->if_resource_version = UINT64_MAX;
    }
    return true;
}

bool api_condition_holds(struct api_ctx *x, uint64_t version)
{
    struct slice match = api_header(x->call, "if-match");
    bool holds = match.p ? slice_eq_str(match, "*") || etag_version(match) == version
                         : !api_header(x->call, "if-none-match").p;
    if (!holds)
        api_problem(x, 412, "if-match", "it exists and has version %llu",
                    (unsigned long long)version);
    return holds;
}

bool api_client_has(const struct api_ctx *x, const char *tag)
{
    struct slice known = api_header(x->call, "if-none-match");
    return slice_eq_str(known, "*") ||
           (known.n && memmem(known.p, known.n, tag, strlen(tag)) != NULL);
}
