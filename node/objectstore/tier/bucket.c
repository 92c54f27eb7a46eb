#include "objectstore/tier/bucket.h"

#include "base/codec.h"
#include "objectstore/tier/bucket_result.h"
#include "objectstore/tier/job.h"
#include "objectstore/tier/limits.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

static void send_request(struct job *j);

static struct slice upload_of(const struct job *j)
{
    return j->op.kind == TIER_OP_PUT && j->op.body != NULL ? buf_bytes(j->op.body) : SLICE_LIT("");
}

static void hash(struct job *j)
{
    struct slice body = upload_of(j);
    SHA256(body.p, body.n, j->sha256);
    j->has_md5 = j->has_md5 && EVP_Digest(body.p, body.n, j->md5, NULL, EVP_md5(), NULL) == 1;
}

static void verify(struct job *j)
{
    tier_op_verify(&j->op);
}

static void on_response(void *arg, struct outgoing_response *response)
{
    struct job *j = arg;
    struct bucket *b = j->store->bucket;
    j->state = JOB_QUEUED;
    enum bucket_next next = bucket_result(&b->address, response, &j->op, &j->continuation);
    if (next == BUCKET_NEEDS_MD5 && !b->needs_md5) { /* learned once; the digest is expensive */
        b->needs_md5 = true;
        j->op.status = TIER_OK;
        j->op.message[0] = '\0';
        bucket_start(j);
    } else if (next == BUCKET_NEXT_PAGE && ++j->pages == TIERSTORE_LIST_PAGES) {
        tier_job_abort(
            j, TIER_SLOW,
            "the listing has too many pages without an object; if the bucket is versioned, "
            "add a lifecycle rule that removes old versions and delete markers");
    } else if (next == BUCKET_NEXT_PAGE) {
        send_request(j);
    } else if (j->op.kind == TIER_OP_GET && j->op.status == TIER_OK && j->op.size_bytes > 0) {
        tier_job_run(j, verify, tier_job_finish);
    } else {
        tier_job_finish(j);
    }
}

/* HEAD is not used to test for an object, because its errors have no code. */
static void add_fields(const struct job *j, struct bytes *out)
{
    const struct tier_op *op = &j->op;
    if (op->kind == TIER_OP_GET && op->size_bytes == 0)
        bytes_add_str(out, "Range: bytes=0-0\r\n");
    else if (op->kind == TIER_OP_GET)
        bytes_printf(out, "Range: bytes=%" PRIu64 "-%" PRIu64 "\r\n", op->position,
                     op->position + op->size_bytes - 1);
    if (j->has_md5) {
        bytes_add_str(out, "Content-MD5: ");
        base64_add(out, slice_of(j->md5, sizeof j->md5));
        bytes_add_str(out, "\r\n");
    }
}

static int start_transfer(struct job *j, struct err *err)
{
    static const char *const method[TIER_OP_KINDS] = {"GET", "PUT", "DELETE", "GET"};
    struct bucket *b = j->store->bucket;
    struct tier_op *op = &j->op;
    struct bytes url = {0}, fields = {0};
    struct outgoing_s3 signing = s3_keys_for_signing(&b->keys->keys, b->address.region);
    bytes_add_str(&url, b->address.server);
    if (op->kind == TIER_OP_LIST)
        s3_address_add_listing(&b->address, op->name, op->after, bytes_slice(&j->continuation),
                               TIER_LIST_NAMES, &url);
    else
        s3_address_add_object(&b->address, op->name, &url);
    add_fields(j, &fields);
    if (op->kind == TIER_OP_GET)
        op->body = buf_new(op->size_bytes > 0 ? op->size_bytes : 1);
    struct outgoing_request request = {.method = method[op->kind],
                                       .url = bytes_cstr(&url),
                                       .fields = bytes_slice(&fields),
                                       .body = upload_of(j),
                                       .max_bytes = TIERSTORE_RESPONSE_BYTES,
                                       .stall_ms = j->store->stall_ms,
                                       .into = op->kind == TIER_OP_GET ? op->body : NULL,
                                       .s3 = &signing,
                                       .body_sha256 = op->kind == TIER_OP_PUT ? j->sha256 : NULL,
                                       .done = on_response,
                                       .arg = j};
    int rc = outgoing_start(b->client, &request, &j->transfer, err);
    bytes_free(&url);
    bytes_free(&fields);
    return rc;
}

static void send_request(struct job *j)
{
    const struct keys_report *keys = j->store->bucket->keys;
    struct err err;
    j->state = JOB_UNSIGNED;
    j->transferred_bytes = 0;
    (void)progress_note(&j->progress);
    if (keys == NULL)
        return;
    if (keys->failure.code != ERR_OK)
        tier_job_abort(j, keys->failure.code == ERR_UNAVAILABLE ? TIER_UNAVAILABLE : TIER_DENIED,
                       keys->failure.msg);
    else if (start_transfer(j, &err) != 0)
        tier_job_abort(j, TIER_UNAVAILABLE, err.msg);
    else
        j->state = JOB_SENT;
}

void bucket_start(struct job *j)
{
    struct tierstore *s = j->store;
    struct bucket *b = s->bucket;
    struct err err;
    if (b->client == NULL)
        b->client = outgoing_new(
            &(struct outgoing_config){.loop = &s->loop, .max_requests = TIERSTORE_REQUESTS});
    if (b->keys_thread == NULL &&
        keys_thread_start(&b->keys_thread, b->credentials_file, b->address.region, &s->inbox,
                          MESSAGE_KEYS, &err) != 0) {
        tier_job_abort(j, TIER_UNAVAILABLE, err.msg);
    } else if (j->op.kind == TIER_OP_PUT) {
        j->has_md5 = b->needs_md5;
        tier_job_run(j, hash, send_request);
    } else {
        send_request(j);
    }
}

void bucket_take_keys(struct tierstore *s, struct keys_report *report)
{
    keys_report_free(s->bucket->keys);
    s->bucket->keys = report;
    for (struct job *j = TAILQ_FIRST(&s->jobs), *next; j != NULL; j = next) {
        next = TAILQ_NEXT(j, link);
        if (j->state == JOB_UNSIGNED)
            send_request(j);
    }
}
