#include "objectstore/tier/bucket_result.h"

#include "base/ascii_space.h"
#include "base/codec.h"
#include "base/problem.h"
#include "base/text_encoding.h"
#include "objectstore/s3/response.h"
#include "objectstore/tier/names.h"

#include <stdio.h>

enum { MD5_BYTES = 16 };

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

/* For a failure that is not one of the store's error responses. */
static void fail_with(const struct s3_address *a, struct tier_op *op, enum tier_status status,
                      enum err_code error, const char *why)
{
    fail(a, op, status, why);
    op->cause = (struct tier_cause){.error = error};
    (void)snprintf(op->cause.text, sizeof op->cause.text, "s3://%s/%s: %s", a->name, op->name, why);
}

static void fail_unanswered(const struct s3_address *a, const struct outgoing_response *response,
                            struct tier_op *op)
{
    fail(a, op, response->timed_out ? TIER_SLOW : TIER_UNAVAILABLE, response->message);
    op->cause = (struct tier_cause){.error = (enum err_code)response->error};
    (void)snprintf(op->cause.text, sizeof op->cause.text, "%s", response->message);
}

/* HTML or XML. No object that Writ stores begins like this. */
static bool is_markup(struct slice body)
{
    static const char *const starts[] = {"<!doctype", "<!--",  "<html", "<head", "<body", "<title",
                                         "<h1",       "<meta", "<div",  "<p>",   "<?xml", "<error"};
    (void)text_take_mark(&body);
    body = ascii_trim(body);
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        struct slice start = slice_str(starts[i]);
        if (body.n >= start.n && slice_eq_nocase(slice_of(body.p, start.n), start))
            return true;
    }
    return false;
}

static bool is_error_document(struct slice body)
{
    struct slice error, code;
    return is_markup(body) && s3_xml_next(&body, "Error", &error) &&
           s3_xml_next(&error, "Code", &code);
}

/* False: the response has no ETag of that form. */
static bool etag_as_md5(const struct outgoing_response *response, uint8_t out[MD5_BYTES])
{
    struct slice etag = outgoing_field(response->fields, "ETag");
    size_t n = 0;
    (void)slice_take(&etag, "W/");
    if (etag.n >= 2 && etag.p[0] == '"' && etag.p[etag.n - 1] == '"')
        etag = slice_of(etag.p + 1, etag.n - 2);
    return hex_get(etag, out, MD5_BYTES, &n) && n == MD5_BYTES;
}

static const char *denial_advice(enum tier_op_kind kind)
{
    static const char *const advice[TIER_OP_KINDS] = {
        [TIER_OP_GET] = ("the permission s3:GetObject is missing, or the object does not exist and "
                         "s3:ListBucket is missing"),
        [TIER_OP_PUT] =
            ("the permission s3:PutObject is missing, or the bucket is read-only, or its "
             "policy requires another tier-encryption"),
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

static bool tests_existence(const struct tier_op *op)
{
    return op->kind == TIER_OP_GET && op->size_bytes == 0 && !op->is_whole;
}

/* Only backups use the text, and their region comes from the environment. */
static void note_rejection(const struct s3_address *a, const struct s3_error *e, struct tier_op *op)
{
    struct tier_cause *c = &op->cause;
    c->http_status = e->status;
    (void)snprintf(c->code, sizeof c->code, "%s", e->code);
    if (s3_error_is_wrong_region(e))
        (void)snprintf(c->text, sizeof c->text,
                       "set AWS_REGION to the bucket's region, which may not be %s: %s", a->region,
                       e->message);
    else
        (void)snprintf(c->text, sizeof c->text, "%s", e->message);
}

static enum bucket_next rejected(const struct s3_address *a,
                                 const struct outgoing_response *response, struct tier_op *op)
{
    struct s3_error e;
    char advice[192], why[2 * TIER_MESSAGE_MAX];
    s3_error_parse(&e, response->status, bytes_slice(&response->body));
    if (op->kind == TIER_OP_DELETE && e.status == 404 && s3_error_is(&e, "NoSuchKey"))
        return BUCKET_DONE;
    if (tests_existence(op) && e.status == 416) /* an empty object */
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
    note_rejection(a, &e, op);
    bool wants_md5 = e.status == 400 && (phrase_in(PHRASE_S3_NEEDS_MD5, e.message) ||
                                         s3_error_is(&e, "MissingContentMD5"));
    return op->kind == TIER_OP_PUT && wants_md5 ? BUCKET_NEEDS_MD5 : BUCKET_DONE;
}

bool bucket_sent_object(const struct outgoing_response *response, struct slice head)
{
    return outgoing_field(response->fields, "Content-Range").n > 0 ||
           (outgoing_field(response->fields, "ETag").n > 0 && !is_markup(head));
}

#define NOT_THE_STORE "does not come from the store; a proxy may be responding in its place"

/* Other bytes than those requested must not be reported as a damaged object. */
static void check_range(const struct s3_address *a, const struct outgoing_response *response,
                        struct tier_op *op)
{
    struct slice range = outgoing_field(response->fields, "Content-Range");
    int64_t first = slice_take(&range, "bytes ") ? slice_take_int(&range, INT64_MAX) : 0;
    int64_t size_bytes = slice_take(&range, "-0/") ? slice_take_int(&range, INT64_MAX) : 0;
    op->object_bytes = size_bytes > 0 ? (uint64_t)size_bytes : 0;
    if (op->size_bytes > 0 && (first < 0 || (uint64_t)first != op->position))
        fail(a, op, TIER_UNAVAILABLE,
             "the server, or a proxy before it, ignores the header Range, which Writ requires");
    else if (op->size_bytes == 0 &&
             !bucket_sent_object(response, op->body != NULL ? buf_bytes(op->body) : SLICE_NULL))
        fail_with(a, op, TIER_UNAVAILABLE, ERR_UNAVAILABLE, "the response " NOT_THE_STORE);
}

/* A page that has replaced the object in the store has an MD5 as its ETag. That is damage. */
static void take_whole(const struct s3_address *a, const struct outgoing_response *response,
                       struct tier_op *op)
{
    uint8_t md5[MD5_BYTES];
    if (is_markup(bytes_slice(&response->body)) && !etag_as_md5(response, md5))
        fail_with(a, op, TIER_UNAVAILABLE, ERR_UNAVAILABLE,
                  "the response is a web page, which " NOT_THE_STORE);
    else
        op->body = buf_from(response->body.p, response->body.n);
}

struct listing {
    const struct s3_address *address;
    struct tier_op *op;
    struct name_list names;
};

static void on_key(void *arg, struct slice key)
{
    struct listing *l = arg;
    if (!slice_take(&key, l->address->prefix) || !slice_starts(key, slice_str(l->op->name)))
        return;
    if (l->op->is_whole)
        listing_add_name(l->op, key);
    else if (object_name_is_valid(key) && slice_cmp(key, slice_str(l->op->after)) > 0)
        name_list_add(&l->names, key);
}

static enum bucket_next take_listing(const struct s3_address *a, struct slice body,
                                     struct tier_op *op, struct bytes *continuation)
{
    struct listing l = {.address = a, .op = op};
    if (op->is_whole && op->body == NULL)
        op->body = buf_new(0);
    if (!s3_listing_parse(body, on_key, &l, continuation)) {
        name_list_free(&l.names);
        fail_with(a, op, TIER_UNAVAILABLE, ERR_UNSUPPORTED,
                  "the response is not one of ListObjectsV2; check tier-endpoint");
        return BUCKET_DONE;
    }
    if (l.names.n == 0 && continuation->n > 0) /* always with is_whole */
        return BUCKET_NEXT_PAGE;
    if (!op->is_whole)
        name_list_finish(&l.names, op);
    op->has_more |= continuation->n > 0;
    return BUCKET_DONE;
}

struct key_order {
    struct bytes last;
    bool is_broken;
};

static void check_order(void *arg, struct slice key)
{
    struct key_order *o = arg;
    o->is_broken |= slice_cmp(key, bytes_slice(&o->last)) < 0;
    bytes_clear(&o->last);
    bytes_add_slice(&o->last, key);
}

bool bucket_lists_unsorted(const struct s3_address *a, const struct outgoing_response *response,
                           const struct tier_op *op)
{
    struct key_order order = {0};
    struct bytes token = {0};
    if (op->after[0] != '\0')
        bytes_printf(&order.last, "%s%s", a->prefix, op->after);
    bool is_listing = s3_listing_parse(bytes_slice(&response->body), check_order, &order, &token);
    bytes_free(&order.last);
    bytes_free(&token);
    return is_listing && order.is_broken;
}

static void take_etag(const struct outgoing_response *response, struct tier_op *op)
{
    struct slice etag = outgoing_field(response->fields, "ETag");
    op->etag[0] = '\0';
    if (etag.n > 0 && etag.n < sizeof op->etag)
        (void)snprintf(op->etag, sizeof op->etag, "%.*s", SLICE_FMT(etag));
}

enum bucket_next bucket_result(const struct s3_address *a, const struct outgoing_response *response,
                               struct tier_op *op, struct bytes *continuation)
{
    enum bucket_next next = BUCKET_DONE;
    bool changes = op->kind == TIER_OP_PUT || op->kind == TIER_OP_DELETE;
    if (response->error != 0)
        fail_unanswered(a, response, op);
    else if (response->status / 100 != 2 ||
             (changes && is_error_document(bytes_slice(&response->body))))
        next = rejected(a, response, op);
    else if (op->kind == TIER_OP_LIST)
        next = take_listing(a, bytes_slice(&response->body), op, continuation);
    else if (op->kind == TIER_OP_GET && op->is_whole)
        take_whole(a, response, op);
    else if (op->kind == TIER_OP_GET)
        check_range(a, response, op);
    if (op->status == TIER_OK)
        take_etag(response, op);
    if (tests_existence(op)) {
        buf_unref(op->body);
        op->body = NULL;
    }
    return next;
}

/* With a KMS key, Amazon's ETag is no MD5. It then says so in a header, and it has verified the
 * SHA-256 in the request's signature. */
bool bucket_has_confirmed(const struct outgoing_response *response, const struct tier_op *op,
                          const uint8_t *md5)
{
    uint8_t etag[MD5_BYTES];
    if (op->kind == TIER_OP_DELETE)
        return response->status == 204 || response->status == 404;
    if (is_markup(bytes_slice(&response->body)))
        return false;
    if (md5 != NULL && etag_as_md5(response, etag) && memcmp(etag, md5, sizeof etag) == 0)
        return true;
    return op->etag[0] != '\0' && response->body.n == 0 &&
           slice_starts(outgoing_field(response->fields, "x-amz-server-side-encryption"),
                        SLICE_LIT("aws:kms"));
}

void bucket_check_result(const struct s3_address *a, const struct outgoing_response *response,
                         struct slice copy, struct tier_op *op)
{
    char why[TIER_MESSAGE_MAX];
    struct slice sent = op->body != NULL ? buf_bytes(op->body) : SLICE_LIT("");
    bool is_put = op->kind == TIER_OP_PUT, is_found = response->status / 100 == 2;
    bool is_denied = response->status == 403;
    if (response->error != 0) {
        fail_unanswered(a, response, op);
        return;
    }
    op->was_read_back = is_put && is_found && slice_eq(copy, sent);
    if (op->was_read_back || (!is_put && (response->status == 404 || is_denied)))
        return;
    (void)snprintf(why, sizeof why,
                   "the store has not confirmed the %s, and a read of the object returns status "
                   "%d%s",
                   is_put ? "upload" : "deletion", response->status,
                   is_denied            ? "; the permission s3:GetObject may be missing"
                   : is_markup(copy)    ? " and a web page, which " NOT_THE_STORE
                   : is_found && is_put ? " and other contents"
                                        : "");
    fail_with(a, op, is_denied ? TIER_DENIED : TIER_UNAVAILABLE,
              is_denied ? ERR_DENIED : ERR_UNAVAILABLE, why);
}
