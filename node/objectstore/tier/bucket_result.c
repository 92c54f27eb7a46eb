#include "objectstore/tier/bucket_result.h"

#include "objectstore/s3/response.h"
#include "objectstore/tier/names.h"

#include <stdio.h>

static const struct cause {
    const char *code;
    enum tier_status status;
    const char *advice;
} causes[] = {
    {"NoSuchBucket", TIER_UNAVAILABLE, "create the bucket, or correct tier-store"},
    {"RequestTimeTooSkewed", TIER_DENIED, "this node's clock differs from the store's"},
    {"ExpiredToken", TIER_DENIED, "the temporary credentials have expired"},
    {"TokenRefreshRequired", TIER_DENIED, "the temporary credentials have expired"},
    {"InvalidToken", TIER_DENIED, "the session token is not valid"},
    {"InvalidAccessKeyId", TIER_DENIED, "the store does not know the access key"},
    {"SignatureDoesNotMatch", TIER_DENIED, "the secret key is wrong, or a proxy alters requests"},
    {"InvalidObjectState", TIER_DENIED,
     "the object has been archived; restore it, and exclude the tier from such lifecycle rules"},
    {"SlowDown", TIER_SLOW, "the store throttles requests"},
    {"SlowDownRead", TIER_SLOW, "the store throttles requests"},
    {"SlowDownWrite", TIER_SLOW, "the store throttles requests"},
    {"RequestTimeout", TIER_SLOW, "the connection is too slow for the store"},
    {"QuotaExceeded", TIER_FULL, "a quota is exhausted"},                  /* Ceph */
    {"XMinioAdminBucketQuotaExceeded", TIER_FULL, "a quota is exhausted"}, /* MinIO */
    {"XMinioStorageFull", TIER_FULL, "the store is full"},
};

static void fail(const struct s3_address *a, struct tier_op *op, enum tier_status status,
                 const char *why)
{
    tier_op_fail(op, status, "%s in s3://%s: %s", tier_op_kind_name(op->kind), a->name, why);
}

static const char *denial_advice(enum tier_op_kind kind)
{
    static const char *const advice[TIER_OP_KINDS] = {
        [TIER_OP_GET] = ("the permission s3:GetObject is missing, or the object does not exist and "
                         "s3:ListBucket is missing"),
        [TIER_OP_PUT] = "the permission s3:PutObject is missing, or the bucket is read-only",
        [TIER_OP_DELETE] = "the permission s3:DeleteObject is missing",
        [TIER_OP_LIST] = "the permission s3:ListBucket is missing"};
    return advice[kind];
}

/* Only NoSuchKey means that an object is missing. Any server or proxy can respond with 404. */
static struct cause cause_of(const struct s3_error *e, enum tier_op_kind kind)
{
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
        if (s3_error_is(e, causes[i].code))
            return causes[i];
    if (kind == TIER_OP_GET && e->status == 404 && s3_error_is(e, "NoSuchKey"))
        return (struct cause){NULL, TIER_MISSING, "there is no such object"};
    if (kind == TIER_OP_GET && e->status == 416)
        return (struct cause){NULL, TIER_DAMAGED, "the object is shorter than when it was stored"};
    if (e->status == 507)
        return (struct cause){NULL, TIER_FULL, "the store is full"};
    if (e->status == 429 || e->status == 408)
        return (struct cause){NULL, TIER_SLOW, "the store throttles requests"};
    if (e->status == 401 || e->status == 403)
        return (struct cause){NULL, TIER_DENIED, denial_advice(kind)};
    if (e->status == 407)
        return (struct cause){NULL, TIER_DENIED, "the proxy requires a login"};
    if (s3_error_is_transient(e))
        return (struct cause){NULL, TIER_UNAVAILABLE, /* SeaweedFS has no code for a full disk */
                              kind == TIER_OP_PUT && e->status == 500
                                  ? "the store has failed, or is full"
                                  : "the store has failed"};
    return (struct cause){NULL, TIER_UNAVAILABLE,
                          e->code[0] == '\0' ? "this is not a response of S3; check tier-endpoint"
                                             : "the store has rejected the request"};
}

static void region_advice(const struct s3_address *a, const struct outgoing_response *response,
                          char *out, size_t cap)
{
    struct slice region = outgoing_field(response->fields, "x-amz-bucket-region");
    if (region.p == NULL)
        (void)s3_xml_next(&(struct slice){response->body.p, response->body.n}, "Region", &region);
    if (region.n < 64 && object_name_is_valid(region) && !slice_eq_str(region, a->region))
        (void)snprintf(out, cap, "set tier-region to %.*s instead of %.63s", SLICE_FMT(region),
                       a->region);
    else
        (void)snprintf(out, cap, "check tier-region (now %.63s) and tier-endpoint", a->region);
}

static enum bucket_next rejected(const struct s3_address *a,
                                 const struct outgoing_response *response, struct tier_op *op)
{
    struct s3_error e;
    char advice[192], why[2 * TIER_MESSAGE_MAX];
    s3_error_parse(&e, response->status, bytes_slice(&response->body));
    if (op->kind == TIER_OP_DELETE && e.status == 404 && s3_error_is(&e, "NoSuchKey"))
        return BUCKET_DONE;
    if (op->kind == TIER_OP_GET && op->size_bytes == 0 && e.status == 416) /* an empty object */
        return BUCKET_DONE;
    struct cause cause = cause_of(&e, op->kind);
    if (s3_error_is_wrong_region(&e) || e.status / 100 == 3 ||
        s3_error_is(&e, "IllegalLocationConstraintException")) {
        region_advice(a, response, advice, sizeof advice);
        cause = (struct cause){NULL, TIER_UNAVAILABLE, advice};
    }
    (void)snprintf(why, sizeof why, "%d%s%s: %s%s%s%s", e.status, e.code[0] != '\0' ? " " : "",
                   e.code, cause.advice, e.message[0] != '\0' ? " (" : "", e.message,
                   e.message[0] != '\0' ? ")" : "");
    fail(a, op, cause.status, why);
    bool wants_md5 = e.status == 400 &&
                     (strcasestr(e.message, "Content-MD5") || s3_error_is(&e, "MissingContentMD5"));
    return op->kind == TIER_OP_PUT && wants_md5 ? BUCKET_NEEDS_MD5 : BUCKET_DONE;
}

/* Other bytes than those requested must not be reported as a damaged object. */
static void check_range(const struct s3_address *a, const struct outgoing_response *response,
                        struct tier_op *op)
{
    struct slice range = outgoing_field(response->fields, "Content-Range");
    int64_t first = slice_take(&range, "bytes ") ? slice_take_int(&range, INT64_MAX) : 0;
    if (op->size_bytes > 0 && (first < 0 || (uint64_t)first != op->position))
        fail(a, op, TIER_UNAVAILABLE,
             "the server, or a proxy before it, ignores the header Range, which Writ requires");
}

struct listing {
    const struct s3_address *address;
    const struct tier_op *op;
    struct name_list names;
};

static void on_key(void *arg, struct slice key)
{
    struct listing *l = arg;
    if (slice_take(&key, l->address->prefix) && object_name_is_valid(key) &&
        slice_starts(key, slice_str(l->op->name)) && slice_cmp(key, slice_str(l->op->after)) > 0)
        name_list_add(&l->names, key);
}

static enum bucket_next take_listing(const struct s3_address *a, struct slice body,
                                     struct tier_op *op, struct bytes *continuation)
{
    struct listing l = {.address = a, .op = op};
    if (!s3_listing_parse(body, on_key, &l, continuation)) {
        name_list_free(&l.names);
        fail(a, op, TIER_UNAVAILABLE,
             "the response is not one of ListObjectsV2; check tier-endpoint");
        return BUCKET_DONE;
    }
    if (l.names.n == 0 && continuation->n > 0)
        return BUCKET_NEXT_PAGE;
    name_list_finish(&l.names, op);
    op->has_more |= continuation->n > 0;
    return BUCKET_DONE;
}

enum bucket_next bucket_result(const struct s3_address *a, const struct outgoing_response *response,
                               struct tier_op *op, struct bytes *continuation)
{
    enum bucket_next next = BUCKET_DONE;
    if (response->error != 0)
        fail(a, op, response->timed_out ? TIER_SLOW : TIER_UNAVAILABLE, response->message);
    else if (response->status / 100 != 2)
        next = rejected(a, response, op);
    else if (op->kind == TIER_OP_LIST)
        next = take_listing(a, bytes_slice(&response->body), op, continuation);
    else if (op->kind == TIER_OP_GET)
        check_range(a, response, op);
    if (op->kind == TIER_OP_GET && op->size_bytes == 0) {
        buf_unref(op->body);
        op->body = NULL;
    }
    return next;
}
