#include "formation/message.h"

#include "base/ascii_space.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"

#include <sodium.h>

enum { OVERHEAD_BYTES = FORMATION_NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES };

int formation_key(struct slice secret, uint8_t key[FORMATION_KEY_BYTES], struct err *err)
{
    static const uint8_t context[] = "writ formation key 1";
    secret = ascii_trim(secret);
    if (secret.n < FORMATION_SECRET_MIN_BYTES)
        return err_set(err, ERR_INVALID,
                       "the secret must have at least %d characters; create one with: openssl rand "
                       "-base64 32",
                       FORMATION_SECRET_MIN_BYTES);
    crypto_generichash(key, FORMATION_KEY_BYTES, secret.p, secret.n, context, sizeof context - 1);
    return 0;
}

static void wipe(struct bytes *b)
{
    if (b->cap > 0)
        sodium_memzero(b->p, b->cap);
    bytes_free(b);
}

void formation_message_free(struct formation_message *m)
{
    wipe(&m->text);
}

static size_t bound_bytes(struct slice request)
{
    return request.n < FORMATION_NONCE_BYTES ? request.n : FORMATION_NONCE_BYTES;
}

static void write_fields(const struct formation_message *m, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "request", m->request);
    json_member_int(&w, "state", m->sender.state);
    json_member_int(&w, "node", m->sender.node);
    json_member_int(&w, "run", (int64_t)m->sender.run);
    json_member_int(&w, "may_form", m->sender.may_form);
    json_member_int(&w, "offers", m->sender.offers);
    json_member_cstr(&w, "cluster_id", m->sender.cluster_id);
    json_member_cstr(&w, "peer_address", m->peer_address);
    json_member_int(&w, "port", m->port);
    json_member_int(&w, "challenge", (int64_t)m->challenge);
    json_member_int(&w, "status", m->status);
    json_member_string(&w, "text", m->text.n > 0 ? bytes_slice(&m->text) : SLICE_LIT(""));
    json_end_object(&w);
}

void formation_seal(const uint8_t key[FORMATION_KEY_BYTES],
                    const uint8_t nonce[FORMATION_NONCE_BYTES], struct slice request,
                    const struct formation_message *m, struct bytes *out)
{
    struct bytes plain = {0};
    unsigned long long n = 0;
    write_fields(m, &plain);
    bytes_add(out, nonce, FORMATION_NONCE_BYTES);
    bytes_reserve(out, plain.n + OVERHEAD_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(out->p + out->n, &n, plain.p, plain.n, request.p,
                                               bound_bytes(request), NULL, nonce, key);
    out->n += (size_t)n;
    wipe(&plain);
}

struct reader {
    struct json_doc doc;
    struct arena arena;
    bool failed;
};

static int64_t read_number(struct reader *r, const char *name, int64_t least, int64_t most)
{
    int64_t n = 0;
    if (json_int64(&r->doc, json_get(&r->doc, 0, name), &n) && n >= least && n <= most)
        return n;
    r->failed = true;
    return least;
}

static struct slice read_text(struct reader *r, const char *name)
{
    uint32_t i = json_get(&r->doc, 0, name);
    if (i != JSON_NONE && json_type(&r->doc, i) == JSON_STRING)
        return json_string(&r->doc, i, &r->arena);
    r->failed = true;
    return SLICE_LIT("");
}

static void copy_text(struct reader *r, const char *name, char *out, size_t size)
{
    struct slice text = read_text(r, name);
    r->failed = r->failed || text.n >= size;
    if (!r->failed && text.n > 0)
        memcpy(out, text.p, text.n);
}

/* Unknown members are ignored, so that later releases can add some. */
static void read_fields(struct reader *r, struct formation_message *m)
{
    m->request = (enum formation_request)read_number(r, "request", 0, FORMATION_REQUESTS - 1);
    m->sender.state =
        (enum formation_state)read_number(r, "state", FORMATION_EMPTY, FORMATION_MEMBER);
    m->sender.node = (int32_t)read_number(r, "node", 1, INT32_MAX);
    m->sender.run = (uint64_t)read_number(r, "run", INT64_MIN, INT64_MAX);
    m->sender.may_form = read_number(r, "may_form", 0, 1) == 1;
    m->sender.offers = read_number(r, "offers", 0, 1) == 1;
    copy_text(r, "cluster_id", m->sender.cluster_id, sizeof m->sender.cluster_id);
    copy_text(r, "peer_address", m->peer_address, sizeof m->peer_address);
    m->port = (int)read_number(r, "port", 0, UINT16_MAX);
    m->challenge = (uint64_t)read_number(r, "challenge", INT64_MIN, INT64_MAX);
    m->status = (int)read_number(r, "status", 0, 999);
    bytes_add_slice(&m->text, read_text(r, "text"));
}

bool formation_unseal(const uint8_t key[FORMATION_KEY_BYTES], struct slice request,
                      struct slice sealed, struct formation_message *out)
{
    struct bytes plain = {0};
    struct reader r = {0};
    *out = (struct formation_message){0};
    if (sealed.n <= OVERHEAD_BYTES || sealed.n > FORMATION_MESSAGE_MAX_BYTES)
        return false;
    arena_init(&r.arena, 0);
    bytes_reserve(&plain, sealed.n);
    plain.n = sealed.n - OVERHEAD_BYTES;
    r.failed =
        crypto_aead_xchacha20poly1305_ietf_decrypt(
            plain.p, NULL, NULL, sealed.p + FORMATION_NONCE_BYTES, sealed.n - FORMATION_NONCE_BYTES,
            request.p, bound_bytes(request), sealed.p, key) != 0 ||
        json_parse(&r.doc, bytes_slice(&plain), NULL, NULL) != 0 ||
        json_type(&r.doc, 0) != JSON_OBJECT;
    if (!r.failed)
        read_fields(&r, out);
    json_free(&r.doc);
    arena_free(&r.arena);
    wipe(&plain);
    return !r.failed;
}
