/* The two texts of a join, written and read. */
#include "identity/join.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

enum { FORMAT = 1, MAC_BYTES = 32 };

/* ---- Pieces ---- */

static void put_id(struct json_writer *w, const char *name, uint64_t id)
{
    char text[20];
    snprintf(text, sizeof text, "%016llx", (unsigned long long)id);
    json_member_cstr(w, name, text);
}

/* A reader of one object; `bad` is set by whatever is missing or of another form. */
struct form {
    struct json_doc doc;
    struct arena arena;
    bool bad;
};

static void form_open(struct form *f, struct slice text)
{
    *f = (struct form){0};
    arena_init(&f->arena, 0);
    f->bad = text.n > JOIN_TEXT_MAX_BYTES || json_parse(&f->doc, text, NULL, NULL) ||
             json_type(&f->doc, 0) != JSON_OBJECT;
}

static void form_close(struct form *f)
{
    json_free(&f->doc);
    arena_free(&f->arena);
}

static struct slice form_text(struct form *f, const char *name)
{
    uint32_t i = f->bad ? JSON_NONE : json_get(&f->doc, 0, name);
    if (json_type(&f->doc, i) == JSON_STRING && i != JSON_NONE)
        return json_string(&f->doc, i, &f->arena);
    f->bad = true;
    return SLICE_LIT("");
}

static void form_copy(struct form *f, const char *name, char *out, size_t cap)
{
    struct slice s = form_text(f, name);
    if (s.n >= cap || (s.n && memchr(s.p, 0, s.n))) {
        f->bad = true;
        s.n = 0;
    }
    if (s.n)
        memcpy(out, s.p, s.n);
    out[s.n] = 0;
}

static void form_bytes(struct form *f, const char *name, uint8_t *out, size_t n)
{
    size_t got = 0;
    f->bad |= !base64url_get(form_text(f, name), out, n, &got) || got != n;
}

static uint64_t form_id(struct form *f, const char *name)
{
    uint8_t raw[8];
    size_t got = 0;
    f->bad |= !hex_get(form_text(f, name), raw, sizeof raw, &got) || got != sizeof raw;
    return f->bad ? 0 : be64_get(raw);
}

/* The inner text in the arena; its MAC still to be judged. */
static struct slice form_inner(struct form *f, uint8_t mac[MAC_BYTES])
{
    struct slice text = form_text(f, "body");
    uint8_t *out = arena_alloc(&f->arena, text.n + 1);
    size_t n = 0;
    form_bytes(f, "mac", mac, MAC_BYTES);
    f->bad |= !base64url_get(text, out, text.n + 1, &n);
    return slice_of(out, f->bad ? 0 : n);
}

static void seal_key(const struct link_token *t, uint8_t key[crypto_secretbox_KEYBYTES])
{
    static const char context[] = "writ join: the cluster's secret";
    crypto_generichash(key, crypto_secretbox_KEYBYTES, (const uint8_t *)context, sizeof context - 1,
                       t->secret, sizeof t->secret);
}

static void put_outer(const struct link_token *t, int who, struct json_writer *w,
                      const struct bytes *inner)
{
    uint8_t mac[MAC_BYTES];
    link_token_mac(t, who, bytes_slice(inner), mac);
    json_member_base64url(w, "body", inner->p, inner->n);
    json_member_base64url(w, "mac", mac, sizeof mac);
    json_end_object(w);
}

/* ---- The question ---- */

/* Turns the token's secret into the proof, and back. */
static void apply_proof_mask(const uint8_t sha256[32], const uint8_t nonce[JOIN_NONCE_BYTES],
                             uint8_t value[32])
{
    uint8_t mask[32];
    crypto_auth_hmacsha256(mask, nonce, JOIN_NONCE_BYTES, sha256);
    for (size_t i = 0; i < sizeof mask; i++)
        value[i] ^= mask[i];
}

static void put_proof(struct json_writer *w, const struct link_token *t,
                      const struct join_question *q)
{
    uint8_t sha256[32], proof[32];
    crypto_hash_sha256(sha256, t->secret, sizeof t->secret);
    memcpy(proof, t->secret, sizeof proof);
    apply_proof_mask(sha256, q->nonce, proof);
    json_member_base64url(w, "proof", proof, sizeof proof);
}

void join_question_write(const struct link_token *t, const struct join_question *q,
                         struct bytes *out)
{
    struct bytes inner = {0};
    struct json_writer w;
    json_writer_init(&w, &inner);
    json_begin_object(&w);
    json_name(&w, "format");
    json_put_int(&w, FORMAT);
    json_member_cstr(&w, "csr", q->csr_pem);
    json_member_base64url(&w, "link_key", q->link_public, sizeof q->link_public);
    put_id(&w, "incarnation", q->incarnation);
    put_id(&w, "raft_id", q->raft_id);
    json_name(&w, "node");
    json_put_int(&w, q->node_id);
    json_member_cstr(&w, "peer_address", q->peer_address);
    json_member_base64url(&w, "nonce", q->nonce, sizeof q->nonce);
    put_proof(&w, t, q);
    json_end_object(&w);
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "token", t->id);
    put_outer(t, 0, &w, &inner);
    bytes_free(&inner);
}

int join_question_token(struct slice text, char id[24], struct err *err)
{
    struct form f;
    form_open(&f, text);
    form_copy(&f, "token", id, 24);
    bool bad = f.bad;
    form_close(&f);
    return bad ? err_set(err, ERR_INVALID, "a join request must be {\"token\", \"body\", \"mac\"}")
               : 0;
}

int join_question_secret(struct slice text, const uint8_t sha256[32], uint8_t secret[32],
                         struct err *err)
{
    struct form outer, inner;
    uint8_t mac[MAC_BYTES], nonce[JOIN_NONCE_BYTES] = {0}, digest[32];
    memset(secret, 0, 32);
    form_open(&outer, text);
    form_open(&inner, form_inner(&outer, mac));
    form_bytes(&inner, "nonce", nonce, sizeof nonce);
    form_bytes(&inner, "proof", secret, 32);
    bool has_proof = !inner.bad;
    form_close(&inner);
    form_close(&outer);
    if (!has_proof)
        return err_set(err, ERR_DENIED,
                       "the join request has no proof of its token: a node must run release 0.8.0 "
                       "or a later one to join this cluster");
    apply_proof_mask(sha256, nonce, secret);
    crypto_hash_sha256(digest, secret, 32);
    if (sodium_memcmp(digest, sha256, sizeof digest) != 0)
        return err_set(err, ERR_DENIED, "the join was not made with this token");
    return 0;
}

static bool question_fields(struct slice text, struct join_question *out)
{
    struct form f;
    int64_t format = 0, node = 0;
    form_open(&f, text);
    f.bad |= f.bad || !json_int64(&f.doc, json_get(&f.doc, 0, "format"), &format) ||
             format != FORMAT || !json_int64(&f.doc, json_get(&f.doc, 0, "node"), &node) ||
             node < 0 || node > INT32_MAX;
    out->node_id = (int32_t)node;
    form_copy(&f, "csr", out->csr_pem, sizeof out->csr_pem);
    form_bytes(&f, "link_key", out->link_public, sizeof out->link_public);
    out->incarnation = form_id(&f, "incarnation");
    out->raft_id = form_id(&f, "raft_id");
    form_copy(&f, "peer_address", out->peer_address, sizeof out->peer_address);
    form_bytes(&f, "nonce", out->nonce, sizeof out->nonce);
    bool ok = !f.bad && out->incarnation && out->raft_id;
    form_close(&f);
    return ok;
}

int join_question_read(const struct link_token *t, struct slice text, struct join_question *out,
                       struct err *err)
{
    struct form f;
    uint8_t mac[MAC_BYTES], right[MAC_BYTES];
    int rc = 0;
    form_open(&f, text);
    struct slice inner = form_inner(&f, mac);
    link_token_mac(t, 0, inner, right);
    if (f.bad)
        rc = err_set(err, ERR_INVALID, "a join request must be {\"token\", \"body\", \"mac\"}");
    else if (sodium_memcmp(mac, right, sizeof mac) != 0)
        rc = err_set(err, ERR_DENIED, "the join was not made with this token");
    else if (!question_fields(inner, out))
        rc = err_set(err, ERR_INVALID,
                     "the join request has a format that this version does not support");
    form_close(&f);
    return rc;
}

/* ---- The answer ---- */

static void put_secret(struct json_writer *w, const struct link_token *t, const uint8_t secret[32])
{
    uint8_t key[crypto_secretbox_KEYBYTES];
    uint8_t box[crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES + 32];
    seal_key(t, key);
    randombytes_buf(box, crypto_secretbox_NONCEBYTES);
    crypto_secretbox_easy(box + crypto_secretbox_NONCEBYTES, secret, 32, box, key);
    sodium_memzero(key, sizeof key);
    json_member_base64url(w, "secret", box, sizeof box);
}

void join_answer_write(const struct link_token *t, const struct join_answer *a, struct bytes *out)
{
    struct bytes inner = {0}, peers = {0};
    struct json_writer w;
    peers_write(&a->peers, &peers);
    json_writer_init(&w, &inner);
    json_begin_object(&w);
    json_name(&w, "format");
    json_put_int(&w, FORMAT);
    json_member_cstr(&w, "cluster_id", a->cluster_id);
    json_name(&w, "node");
    json_put_int(&w, a->node_id);
    json_member_cstr(&w, "ca", a->ca_cert_pem);
    json_member_cstr(&w, "cert", a->cert_pem);
    if (a->has_secret)
        put_secret(&w, t, a->secret);
    else
        json_member_base64url(&w, "admin_token_sha256", a->admin_sha256, sizeof a->admin_sha256);
    json_name(&w, "peers");
    json_put_raw(&w, bytes_slice(&peers));
    json_member_base64url(&w, "nonce", a->nonce, sizeof a->nonce);
    json_end_object(&w);
    json_writer_init(&w, out);
    json_begin_object(&w);
    put_outer(t, 1, &w, &inner);
    bytes_free(&inner);
    bytes_free(&peers);
}

static bool open_secret(const struct link_token *t, struct form *f, uint8_t secret[32])
{
    uint8_t key[crypto_secretbox_KEYBYTES];
    uint8_t box[crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES + 32];
    form_bytes(f, "secret", box, sizeof box);
    seal_key(t, key);
    bool ok = !f->bad &&
              crypto_secretbox_open_easy(secret, box + crypto_secretbox_NONCEBYTES,
                                         sizeof box - crypto_secretbox_NONCEBYTES, box, key) == 0;
    sodium_memzero(key, sizeof key);
    return ok;
}

static bool answer_fields(const struct link_token *t, struct slice text, struct join_answer *out)
{
    struct form f;
    int64_t format = 0, node = 0;
    struct err err;
    form_open(&f, text);
    f.bad |= f.bad || !json_int64(&f.doc, json_get(&f.doc, 0, "format"), &format) ||
             format != FORMAT || !json_int64(&f.doc, json_get(&f.doc, 0, "node"), &node) ||
             node < 1 || node > INT32_MAX;
    out->node_id = (int32_t)node;
    form_copy(&f, "cluster_id", out->cluster_id, sizeof out->cluster_id);
    form_copy(&f, "ca", out->ca_cert_pem, sizeof out->ca_cert_pem);
    form_copy(&f, "cert", out->cert_pem, sizeof out->cert_pem);
    form_bytes(&f, "nonce", out->nonce, sizeof out->nonce);
    out->has_secret = !f.bad && json_get(&f.doc, 0, "secret") != JSON_NONE;
    if (!out->has_secret)
        form_bytes(&f, "admin_token_sha256", out->admin_sha256, sizeof out->admin_sha256);
    bool ok = !f.bad && (!out->has_secret || open_secret(t, &f, out->secret));
    uint32_t peers = f.bad ? JSON_NONE : json_get(&f.doc, 0, "peers");
    ok = ok && peers != JSON_NONE && !peers_read(json_raw(&f.doc, peers), &out->peers, &err);
    form_close(&f);
    return ok;
}

int join_answer_read(const struct link_token *t, struct slice text, struct join_answer *out,
                     struct err *err)
{
    struct form f;
    uint8_t mac[MAC_BYTES], right[MAC_BYTES], digest[sizeof t->ca_digest];
    int rc = 0;
    form_open(&f, text);
    struct slice inner = form_inner(&f, mac);
    link_token_mac(t, 1, inner, right);
    if (f.bad || sodium_memcmp(mac, right, sizeof mac) != 0)
        rc = err_set(err, ERR_DENIED,
                     "the server that responded to the join request does not know the token");
    else if (!answer_fields(t, inner, out))
        rc = err_set(err, ERR_INVALID,
                     "the response has a format that this version does not support");
    if (!rc) {
        link_token_ca_digest(out->ca_cert_pem, digest);
        if (memcmp(digest, t->ca_digest, sizeof digest) != 0)
            rc = err_set(err, ERR_DENIED, "the token belongs to another cluster");
    }
    form_close(&f);
    return rc;
}
