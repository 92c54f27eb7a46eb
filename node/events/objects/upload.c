/* PUT /v1/topics/{topic}/objects. An upload opens an index entry, writes its chunks one at a time
 * while it receives the next, and completes the entry. If it fails, it outlives its exchange to
 * abort the entry. */
#include "events/objects/transfer.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/links/links.h"
#include "wire/append.h"
#include "wire/batch.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

enum { BROKER_TIMEOUT_MS = 10000 };

enum upload_step { OPENING, WRITING, COMPLETING, ABORTING };

struct upload {
    struct object_transfer transfer;
    struct exchange *x; /* NULL once it is finished */
    enum upload_step step;
    struct object_entry entry;
    int64_t max_bytes, until_ms;
    bool has_expected;
    struct attachment expected;
    EVP_MD_CTX *digest;
    struct bytes received; /* not sent yet */
    bool ended;            /* the whole body has been received */
    struct bytes table;    /* a row for each chunk that was sent */
    uint32_t sent;         /* chunks, including the table */
    /* A chunk without a response may yet be stored, after its tombstone. Such an upload is not
     * aborted but left to expire. */
    bool in_doubt;
};

static void on_response(void *arg, const struct call_result *result);

static void upload_free(struct upload *u)
{
    object_transfer_end(&u->transfer);
    EVP_MD_CTX_free(u->digest);
    bytes_free(&u->received);
    bytes_free(&u->table);
    mem_free(u);
}

/* ---- requests ---- */

static bool is_overtaken(const struct upload *u)
{
    return site_role_has_other_primary(gateway_view(u->transfer.gateway)->site.status.role);
}

static bool should_send_again(void *arg, const void *response)
{
    const struct wire_append_response *p = response;
    return p && call_error_is_temporary(p->error_code) && !is_overtaken(arg);
}

/* Chunks count against the caller's quota. Writes to the index are the gateway's own, so that an
 * upload can be aborted after its permission has ended. */
static void produce(struct upload *u, int32_t partition, struct slice payload)
{
    ASSERT(u->transfer.call == NULL);
    struct object_transfer *t = &u->transfer;
    struct wire_append_request request = wire_append_request_default;
    request.purpose = WIRE_PURPOSE_OBJECT;
    request.timeout_ms = BROKER_TIMEOUT_MS;
    memcpy(request.topic_id, t->store.bytes, sizeof request.topic_id);
    request.partition = partition;
    request.records = payload;
    bool is_chunk = partition != OBJECT_INDEX_PARTITION;
    t->call = gateway_call(
        t->gateway,
        &(struct call_request){.caller = is_chunk ? &t->caller : gateway_own_caller(t->gateway),
                               .topic = &t->store,
                               .partition = partition,
                               .api_key = WIRE_APPEND,
                               .version = WIRE_APPEND_VERSION,
                               .body = &request,
                               .should_retry = should_send_again},
        on_response, u);
}

static void write_entry(struct upload *u, enum upload_step step, enum object_state state)
{
    uint8_t text[OBJECT_ENTRY_BYTES];
    u->step = step;
    u->entry.state = state;
    u->entry.chunks = state == OBJECT_OPEN ? object_chunks(u->max_bytes) : u->sent;
    object_entry_write(&u->entry, text);
    produce(u, OBJECT_INDEX_PARTITION, slice_of(text, sizeof text));
}

/* A retry may store a chunk twice. Compaction then keeps the later copy. */
static void write_chunk(struct upload *u, struct slice data)
{
    ASSERT(u->x != NULL && data.n <= OBJECT_CHUNK_BYTES);
    uint8_t key[OBJECT_CHUNK_KEY_BYTES];
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    data.p = data.p ? data.p : key; /* a null value would be a tombstone */
    object_chunk_key(u->entry.upload, u->sent++, key);
    SHA256(data.p, data.n, u->entry.root_sha256);
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, gateway_time_ms(u->transfer.gateway),
                           slice_of(key, sizeof key), data, NULL, 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    u->step = WRITING;
    produce(u, u->entry.partition, bytes_slice(&batch));
    bytes_free(&batch);
}

static void write_received(struct upload *u)
{
    size_t n = u->received.n < OBJECT_CHUNK_BYTES ? u->received.n : OBJECT_CHUNK_BYTES;
    write_chunk(u, slice_of(u->received.p, n));
    u->received.n -= n;
    if (u->received.n > 0)
        memmove(u->received.p, u->received.p + n, u->received.n);
}

/* Takes the next step, unless a request is pending. It may free the upload. */
static void advance(struct upload *u)
{
    if (u->transfer.call)
        return;
    if (!u->x && u->in_doubt)
        upload_free(u);
    else if (!u->x)
        write_entry(u, ABORTING, OBJECT_GARBAGE);
    else if (u->received.n >= OBJECT_CHUNK_BYTES ||
             (u->ended && u->sent < object_data_chunks(u->entry.size_bytes)))
        write_received(u);
    else if (u->ended && u->sent < object_chunks(u->entry.size_bytes))
        write_chunk(u, bytes_slice(&u->table));
    else if (u->ended)
        write_entry(u, COMPLETING, OBJECT_STORED);
}

/* The exchange has been finished with a problem. */
static void give_up(struct upload *u)
{
    u->x = NULL;
    bytes_free(&u->received);
    advance(u);
}

/* ---- the body ---- */

static void reject_size(struct exchange *x, int64_t max_bytes)
{
    char text[TIME_TEXT_SIZE];
    size_text(max_bytes, text);
    exchange_problem(x, 413, "object.too-large",
                     "the object is larger than %s, the contract's attachments.max_size", text);
}

/* Returns false if it has finished the exchange. */
static bool take_piece(struct upload *u, struct slice piece, bool last)
{
    ASSERT(!u->ended && u->entry.size_bytes <= u->max_bytes);
    char hex[OBJECT_HEX_BYTES];
    if ((uint64_t)(u->max_bytes - u->entry.size_bytes) < piece.n) {
        reject_size(u->x, u->max_bytes);
        return false;
    }
    if (gateway_now_ms(u->transfer.gateway) > u->until_ms) {
        exchange_problem(u->x, 408, "object.too-slow", "an upload may take at most 6 hours");
        return false;
    }
    u->entry.size_bytes += (int64_t)piece.n;
    gateway_count(u->transfer.gateway, GATEWAY_OBJECT_BYTES_IN, (int64_t)piece.n);
    bytes_add_slice(&u->received, piece);
    EVP_DigestUpdate(u->digest, piece.p, piece.n);
    u->ended = last;
    if (!last)
        return true;
    EVP_DigestFinal_ex(u->digest, u->entry.sha256, NULL);
    if (!u->has_expected || attachment_compare(u->entry.sha256, u->expected.sha256) == 0)
        return true;
    object_hex(u->entry.sha256, hex);
    exchange_problem(u->x, 422, "object.digest",
                     "the body has the SHA-256 %s, which is not the one in the query", hex);
    return false;
}

static void regulate(struct upload *u)
{
    if (!u->ended)
        exchange_pause_body(u->x, u->received.n >= OBJECT_CHUNK_BYTES);
}

static void on_body(struct exchange *x, struct slice piece, bool last)
{
    struct upload *u = x->state;
    if (!take_piece(u, piece, last)) {
        give_up(u);
        return;
    }
    advance(u);
    regulate(u);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct upload *u = x->state;
    if (why == EXCHANGE_REVOKED)
        exchange_problem(x, 401, "token.revoked", "the credential is no longer valid");
    else if (why == EXCHANGE_STOPPING)
        exchange_problem(x, 503, "stopping", "the node is shutting down");
    else
        exchange_cut(x);
    give_up(u);
}

/* ---- responses ---- */

static void respond(struct upload *u)
{
    ASSERT(u->step == COMPLETING);
    const char *topic = u->transfer.topic;
    char hex[OBJECT_HEX_BYTES];
    struct bytes body = {0};
    object_hex(u->entry.sha256, hex);
    bytes_printf(&body,
                 "{\"sha256\":\"%s\",\"size\":%" PRId64 ",\"reference\":\"sha256:%s\","
                 "\"path\":\"/v1/topics/%s/objects/%s\"}\n",
                 hex, u->entry.size_bytes, hex, topic, hex);
    exchange_add_field(u->x, "Location", "/v1/topics/%s/objects/%s", topic, hex);
    exchange_add_field(u->x, "ETag", "\"%s\"", hex);
    exchange_respond(u->x, 201, "application/json", &body);
}

static void fail(struct upload *u, const struct call_result *result)
{
    const struct wire_append_response *p = result->response;
    if (is_overtaken(u))
        exchange_problem(u->x, 503, "site.standby", "%s",
                         view_site_rejection(gateway_view(u->transfer.gateway), &u->x->arena));
    else if (p)
        object_problem(u->x, p->error_code, p->error_message);
    else if (result->status == CALL_OK)
        object_problem(u->x, WIRE_E_UNKNOWN_SERVER_ERROR, SLICE_NULL);
    else
        exchange_call_failed(u->x, result);
    give_up(u);
}

static void on_response(void *arg, const struct call_result *result)
{
    struct upload *u = arg;
    ASSERT(u->transfer.call != NULL);
    const struct wire_append_response *p = result->response;
    bool succeeded = p && p->error_code == 0;
    u->transfer.call = NULL;
    u->in_doubt |= u->step == WRITING && result->in_doubt;
    if (u->step == ABORTING || (u->step == COMPLETING && succeeded)) {
        if (u->x)
            respond(u);
        upload_free(u);
    } else if (!u->x) {
        advance(u);
    } else if (!succeeded) {
        fail(u, result);
    } else if (u->step == OPENING) {
        exchange_read_body(u->x, on_body);
    } else {
        u->entry.root_offset = p->base_offset; /* the last chunk is the root */
        bytes_add_be64(&u->table, (uint64_t)p->base_offset);
        bytes_add(&u->table, u->entry.root_sha256, OBJECT_DIGEST_BYTES);
        advance(u);
        regulate(u);
    }
}

/* ---- the request ---- */

/* The size that the client has announced, or -1. */
static int64_t announced_size(const struct exchange *x)
{
    struct slice text = exchange_field(x, "content-length");
    int64_t size = -1;
    return text.p && size_parse(text, &size) ? size : -1;
}

/* Returns false if it has finished the exchange. */
/* Storing a form would put its boundaries into the object. */
static bool is_form(struct slice type)
{
    struct slice form = SLICE_LIT("multipart/form-data");
    return type.n >= form.n && slice_eq_nocase(slice_of(type.p, form.n), form);
}

static bool is_encoded(const struct exchange *x)
{
    for (size_t i = 0; i < x->fields_n; i++)
        if (slice_eq_str(x->field[i].name, "content-encoding") && x->field[i].value.n > 0 &&
            !slice_eq_nocase(x->field[i].value, SLICE_LIT("identity")))
            return true;
    return false;
}

static bool check_request(struct exchange *x, const struct view_topic *t, struct upload *u)
{
    struct slice expected = exchange_query(x, "sha256");
    u->has_expected = expected.p != NULL;
    if (!attachments_are_stored(t->contract) || !view_object_store(gateway_view(x->gateway), t))
        exchange_problem(x, 409, "attachments.off",
                         "%.*s accepts no uploads; set attachments.max_size in its contract",
                         SLICE_FMT(t->name));
    else if (expected.p && (!attachment_parse(expected, &u->expected) || u->expected.url.p))
        exchange_problem(x, 400, "query.invalid", "sha256 must have 64 hexadecimal digits");
    else if (is_encoded(x))
        exchange_problem(x, 415, "encoding.unsupported",
                         "an object is stored as it is sent; omit Content-Encoding");
    else if (is_form(exchange_field(x, "content-type")))
        exchange_problem(x, 415, "media-type.unsupported",
                         "the body must be the file itself, not a form: use curl -T FILE, or pass "
                         "the File to fetch as the body");
    else if (exchange_field(x, "content-range").p) /* RFC 9110, section 14.5 */
        exchange_problem(x, 400, "object.partial", "an object is uploaded with one request");
    else if (announced_size(x) > t->contract->attachments.max_bytes)
        reject_size(x, t->contract->attachments.max_bytes);
    else
        return true;
    return false;
}

/* Prefers a partition that has a leader. */
static int32_t choose_partition(const struct view_topic *store, uint32_t random)
{
    uint32_t n = (uint32_t)store->partitions_n - 1, i = 0;
    while (i < n && store->partition[1 + (random + i) % n].leader < 0)
        i++;
    return (int32_t)(1 + (random + i) % n);
}

static void handle_put(struct exchange *x)
{
    const struct view_topic *t = exchange_topic(x, x->param[0], ACCESS_WRITE);
    if (!t)
        return;
    const struct view_topic *store = view_object_store(gateway_view(x->gateway), t);
    struct upload *u = MEM_NEW(struct upload);
    if (!check_request(x, t, u) || !object_transfer_begin(&u->transfer, x, t, store)) {
        mem_free(u);
        return;
    }
    u->digest = EVP_MD_CTX_new();
    bool ready = u->digest && EVP_DigestInit_ex(u->digest, EVP_sha256(), NULL) == 1;
    ASSERT(ready);
    gateway_random(x->gateway, u->entry.upload, sizeof u->entry.upload);
    u->x = x;
    u->max_bytes = announced_size(x) >= 0 ? announced_size(x) : t->contract->attachments.max_bytes;
    u->until_ms = gateway_now_ms(x->gateway) + OBJECT_UPLOAD_MAX_MS;
    u->entry.partition = choose_partition(store, be16_get(u->entry.upload));
    x->state = u;
    x->on_interrupt = on_interrupt;
    write_entry(u, OPENING, OBJECT_OPEN);
}

/* The contract's limit, which is at most half of this, gives the better message. */
const struct gateway_route gateway_objects_upload_routes[] = {
    {&event_routes[ROUTE_UPLOAD], .handle = handle_put, .max_body_bytes = 2 * ATTACHMENT_MAX_BYTES,
     .streams_body = true},
    {0},
};
