#include "objectstore/tier/internal.h"

#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "objectstore/s3/encryption.h"
#include "objectstore/tier/bucket_result.h"
#include "objectstore/tier/limits.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdio.h>

static void send_request(struct job *j);

static struct slice upload_of(const struct job *j)
{
    return j->op.kind == TIER_OP_PUT && j->op.body != NULL ? buf_bytes(j->op.body) : SLICE_LIT("");
}

static void hash(struct job *j)
{
    struct slice body = upload_of(j);
    SHA256(body.p, body.n, j->sha256);
    j->has_md5 = EVP_Digest(body.p, body.n, j->md5, NULL, EVP_md5(), NULL) == 1;
}

static void verify(struct job *j)
{
    tier_op_verify(&j->op);
    if (j->op.status == TIER_DAMAGED && !j->op.is_whole && !j->is_object)
        tier_op_fail(&j->op, TIER_UNAVAILABLE,
                     "get in %s: the response does not come from the store; a proxy may be "
                     "responding in its place",
                     j->store->location);
}

/* start-after is useless in a store that does not sort. The job then lists everything, and keeps
 * the smallest names above the original's `after`. */
static void begin_scan(struct job *j)
{
    j->scans = j->op.is_whole = true;
    j->store->bucket->order = ORDER_UNSORTED;
    j->op.after[0] = '\0';
    j->pages = 0;
    bytes_clear(&j->continuation);
}

/* rclone lists by age, and ignores a start-after that is no key. Its page can be in order by
 * chance, so the first request asks for the names above all valid ones, and expects none. */
static void begin_listing(struct job *j)
{
    if (j->store->bucket->order == ORDER_UNSORTED)
        begin_scan(j);
    j->tests_order = j->store->bucket->order == ORDER_UNKNOWN;
    if (j->tests_order)
        (void)snprintf(j->op.after, sizeof j->op.after, "%.*s~", TIER_NAME_MAX - 2, j->op.name);
}

/* Returns whether the listing must begin again. */
static bool learn_order(struct job *j, const struct outgoing_response *response)
{
    bool was_test = j->tests_order;
    j->tests_order = false;
    if (bucket_lists_unsorted(&j->store->bucket->address, response, &j->op)) {
        begin_scan(j);
        return true;
    }
    memcpy(j->op.after, j->original->after, sizeof j->op.after);
    return was_test && response->error == 0;
}

static void take_scanned_page(struct job *j, bool is_last)
{
    struct slice rest = buf_bytes(j->op.body);
    for (const uint8_t *end; (end = slice_find(rest, '\n')) != NULL;) {
        struct slice name = slice_of(rest.p, (size_t)(end - rest.p));
        if (object_name_is_valid(name) && slice_cmp(name, slice_str(j->original->after)) > 0)
            name_list_add(&j->scanned, name);
        rest = slice_from(rest, name.n + 1);
    }
    buf_unref(j->op.body);
    j->op.body = NULL;
    if (is_last)
        name_list_finish(&j->scanned, &j->op);
}

static void continue_listing(struct job *j)
{
    if (++j->pages < (j->op.is_whole ? TIERSTORE_WHOLE_LIST_PAGES : TIERSTORE_LIST_PAGES)) {
        send_request(j);
        return;
    }
    j->original->cause.error = ERR_UNSUPPORTED;
    tier_job_abort(j, TIER_SLOW,
                   "the listing has too many pages without an object; if the bucket is versioned, "
                   "add a lifecycle rule that removes old versions and delete markers");
}

static void take_result(struct job *j, const struct outgoing_response *response)
{
    struct bucket *b = j->store->bucket;
    struct tier_op *op = &j->op;
    if (op->kind == TIER_OP_LIST && !op->is_whole && learn_order(j, response)) {
        send_request(j);
        return;
    }
    enum bucket_next next = bucket_result(&b->address, response, op, &j->continuation);
    if (op->kind == TIER_OP_LIST && b->order == ORDER_UNKNOWN && op->body != NULL &&
        op->body->n > 0)
        b->order = ORDER_SORTED;
    if (j->scans && op->status == TIER_OK)
        take_scanned_page(j, next == BUCKET_DONE);
    if (next == BUCKET_NEEDS_MD5 && !j->sends_md5) {
        b->needs_md5 = true;
        op->status = TIER_OK;
        op->message[0] = '\0';
        op->cause = (struct tier_cause){0};
        bucket_start(j);
    } else if (next == BUCKET_NEXT_PAGE) {
        continue_listing(j);
    } else if (op->status == TIER_OK && op->kind == TIER_OP_GET && op->body != NULL) {
        j->is_object = bucket_sent_object(response, buf_bytes(op->body));
        tier_job_run(j, verify, tier_job_finish);
    } else if (op->status == TIER_OK && (op->kind == TIER_OP_PUT || op->kind == TIER_OP_DELETE) &&
               !bucket_has_confirmed(response, op, j->has_md5 ? j->md5 : NULL)) {
        j->is_checking = true;
        send_request(j);
    } else {
        tier_job_finish(j);
    }
}

static void on_response(void *arg, struct outgoing_response *response)
{
    struct job *j = arg;
    j->state = JOB_QUEUED;
    if (j->is_checking) {
        bucket_check_result(&j->store->bucket->address, response, buf_bytes(j->copy), &j->op);
        tier_job_finish(j);
    } else {
        take_result(j, response);
    }
}

static void add_put_fields(const struct job *j, struct bytes *out)
{
    if (j->sends_md5 && j->has_md5) {
        bytes_add_str(out, "Content-MD5: ");
        base64_add(out, slice_of(j->md5, sizeof j->md5));
        bytes_add_str(out, "\r\n");
    }
    if (j->op.condition == TIER_IF_ABSENT)
        bytes_add_str(out, "If-None-Match: *\r\n");
    else if (j->op.condition == TIER_IF_MATCH)
        bytes_printf(out, "If-Match: %s\r\n", j->op.etag);
    s3_encryption_add_fields(j->store->bucket->encryption, out);
}

/* HEAD is not used to test for an object, because its errors have no code. */
static void add_fields(const struct job *j, struct bytes *out)
{
    const struct tier_op *op = &j->op;
    bool has_range = op->kind == TIER_OP_GET && !op->is_whole;
    if ((has_range && op->size_bytes == 0) || (op->kind == TIER_OP_DELETE && j->is_checking))
        bytes_add_str(out, "Range: bytes=0-0\r\n");
    else if (has_range)
        bytes_printf(out, "Range: bytes=%" PRIu64 "-%" PRIu64 "\r\n", op->position,
                     op->position + op->size_bytes - 1);
    else if (op->kind == TIER_OP_PUT && !j->is_checking)
        add_put_fields(j, out);
}

/* The buffer for the body of a successful response; NULL if its size is not known. */
static struct buf *prepare_buffer(struct job *j)
{
    struct tier_op *op = &j->op;
    if (j->is_checking) {
        buf_unref(j->copy);
        return j->copy = buf_new(upload_of(j).n + TIERSTORE_HEAD_BYTES);
    }
    if (op->kind != TIER_OP_GET || op->is_whole)
        return NULL;
    buf_unref(op->body);
    return op->body = buf_new(op->size_bytes > 0 ? op->size_bytes : TIERSTORE_HEAD_BYTES);
}

static int start_transfer(struct job *j, struct err *err)
{
    static const char *const method[TIER_OP_KINDS] = {"GET", "PUT", "DELETE", "GET"};
    struct bucket *b = j->store->bucket;
    struct tier_op *op = &j->op;
    enum tier_op_kind kind = j->is_checking ? TIER_OP_GET : op->kind;
    struct bytes url = {0}, fields = {0};
    struct outgoing_s3 signing = s3_keys_for_signing(&b->keys->keys, b->address.region);
    bytes_add_str(&url, b->address.server);
    if (kind == TIER_OP_LIST)
        s3_address_add_listing(&b->address, op->name, op->after, bytes_slice(&j->continuation),
                               TIER_LIST_NAMES, &url);
    else
        s3_address_add_object(&b->address, op->name, &url);
    add_fields(j, &fields);
    struct outgoing_request request = {
        .method = method[kind],
        .url = bytes_cstr(&url),
        .fields = bytes_slice(&fields),
        .body = kind == TIER_OP_PUT ? upload_of(j) : SLICE_LIT(""),
        .max_bytes = kind == TIER_OP_GET && op->is_whole
                         ? (size_t)max_i64(op->size_bytes, TIERSTORE_ERROR_BYTES)
                         : TIERSTORE_RESPONSE_BYTES,
        .stall_ms = j->store->stall_ms,
        .into = prepare_buffer(j),
        .s3 = &signing,
        .body_sha256 = kind == TIER_OP_PUT ? j->sha256 : NULL,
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
        tier_job_fail(j, keys->failure.code == ERR_UNAVAILABLE ? TIER_UNAVAILABLE : TIER_DENIED,
                      &keys->failure);
    else if (start_transfer(j, &err) != 0)
        tier_job_fail(j, TIER_UNAVAILABLE, &err);
    else
        j->state = JOB_SENT;
}

void bucket_start(struct job *j)
{
    struct tierstore *s = j->store;
    struct bucket *b = s->bucket;
    const struct keys_source source = {.file = b->credentials_file,
                                       .command = b->credentials_command,
                                       .region = b->address.region,
                                       .for_node = !s->for_backup};
    struct err err;
    if (b->client == NULL)
        b->client = outgoing_new(
            &(struct outgoing_config){.loop = &s->loop, .max_requests = TIERSTORE_REQUESTS});
    if (j->op.source[0] != '\0') {
        tier_job_abort(j, TIER_DENIED, "a bucket has no links");
    } else if (b->keys_thread == NULL &&
               keys_thread_start(&b->keys_thread, &source, &s->inbox, MESSAGE_KEYS, &err) != 0) {
        tier_job_abort(j, TIER_UNAVAILABLE, err.msg);
    } else if (j->op.kind == TIER_OP_PUT) {
        j->sends_md5 = b->needs_md5;
        tier_job_run(j, hash, send_request);
    } else {
        if (j->op.kind == TIER_OP_LIST && !j->op.is_whole)
            begin_listing(j);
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
