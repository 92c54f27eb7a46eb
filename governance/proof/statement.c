#include "proof/statement.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

#include <sodium.h>

#define SIGNED_PREFIX "writ proof 1\n"

void proof_key_derive(const uint8_t cluster_secret[32], struct proof_key *out)
{
    uint8_t seed[crypto_sign_ed25519_SEEDBYTES];
    ASSERT(crypto_kdf_derive_from_key(seed, sizeof seed, 1, "proofkey", cluster_secret) == 0);
    crypto_sign_ed25519_seed_keypair(out->public_key, out->secret, seed);
    sodium_memzero(seed, sizeof seed);
}

static struct bytes message_of(struct slice statement)
{
    struct bytes message = {0};
    bytes_add_str(&message, SIGNED_PREFIX);
    bytes_add_slice(&message, statement);
    return message;
}

void proof_seal(const uint8_t cluster_secret[32], struct slice statement, struct bytes *out)
{
    struct bytes message = message_of(statement);
    struct proof_key key;
    uint8_t sig[64];
    proof_key_derive(cluster_secret, &key);
    ASSERT(crypto_sign_ed25519_detached(sig, NULL, message.p, message.n, key.secret) == 0);
    sodium_memzero(&key, sizeof key);
    bytes_add_str(out, "{\"statement\":");
    bytes_add_slice(out, statement);
    bytes_add_str(out, ",\"signature\":\"");
    base64url_add(out, slice_of(sig, sizeof sig));
    bytes_add_str(out, "\"}");
    bytes_free(&message);
}

/* Returns the statement, or JSON_NONE if the signature does not match. */
static uint32_t unseal(const struct json_doc *doc, uint32_t sealed, const uint8_t public_key[32])
{
    uint32_t statement = json_get(doc, sealed, "statement");
    uint32_t text = json_get(doc, sealed, "signature");
    uint8_t sig[64];
    size_t n;
    if (json_type(doc, statement) != JSON_OBJECT || json_type(doc, text) != JSON_STRING ||
        doc->node[sealed].count != 2 || !base64url_get(json_raw(doc, text), sig, sizeof sig, &n) ||
        n != sizeof sig)
        return JSON_NONE;
    struct bytes message = message_of(json_raw(doc, statement));
    int rc = crypto_sign_ed25519_verify_detached(sig, message.p, message.n, public_key);
    bytes_free(&message);
    return rc == 0 ? statement : JSON_NONE;
}

void proof_vouch(const uint8_t old_secret[32], const uint8_t new_secret[32], struct bytes *out)
{
    struct bytes statement = {0};
    struct proof_key next;
    proof_key_derive(new_secret, &next);
    bytes_add_str(&statement, "{\"kind\":\"successor\",\"public_key\":\"");
    base64url_add(&statement, slice_of(next.public_key, sizeof next.public_key));
    bytes_add_str(&statement, "\"}");
    sodium_memzero(&next, sizeof next);
    proof_seal(old_secret, bytes_slice(&statement), out);
    bytes_free(&statement);
}

/* Replaces the key with the last one that it vouches for. The list need not be verified first,
 * because each step has its own signature. Returns the number of steps. */
static size_t follow_successors(const struct json_doc *doc, uint8_t key[32])
{
    uint32_t list =
        json_get(doc, json_get(doc, json_get(doc, 0, "evidence"), "statement"), "successors");
    size_t steps = 0, n;
    if (json_type(doc, list) != JSON_ARRAY)
        return 0;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t statement = unseal(doc, i, key), text = json_get(doc, statement, "public_key");
        uint8_t next[32];
        if (json_type(doc, text) == JSON_STRING &&
            json_string_is(doc, json_get(doc, statement, "kind"), SLICE_LIT("successor")) &&
            base64url_get(json_raw(doc, text), next, sizeof next, &n) && n == sizeof next) {
            memcpy(key, next, sizeof next);
            steps++;
        }
    }
    return steps;
}

static struct slice trimmed(struct slice s)
{
    while (s.n > 0 && s.p[s.n - 1] == '\n')
        s.n--;
    return s;
}

void proof_join(struct slice sealed_record, struct slice sealed_evidence, struct bytes *out)
{
    bytes_add_str(out, "{\"writ_proof\":1,\n\"record\":");
    bytes_add_slice(out, trimmed(sealed_record));
    bytes_add_str(out, ",\n\"evidence\":");
    bytes_add_slice(out, trimmed(sealed_evidence));
    bytes_add_str(out, "}\n");
}

int proof_open(struct slice file, const uint8_t public_key[32], struct json_doc *doc,
               uint32_t *record, uint32_t *evidence, size_t *rotations, struct err *err)
{
    const char *const kind[] = {"record", "evidence"};
    uint32_t *const out[] = {record, evidence};
    if (json_parse(doc, file, PROOF_JSON_LIMITS, NULL) != 0 || json_type(doc, 0) != JSON_OBJECT ||
        proof_number(doc, 0, "writ_proof") != 1 || doc->node[0].count != 3)
        return err_set(err, ERR_INVALID,
                       "it is damaged, or is not a proof that this release of Writ can read");
    uint8_t key[32];
    memcpy(key, public_key, sizeof key);
    *rotations = follow_successors(doc, key);
    for (size_t i = 0; i < 2; i++) {
        uint32_t sealed = json_get(doc, 0, kind[i]);
        *out[i] = json_type(doc, sealed) == JSON_OBJECT ? unseal(doc, sealed, key) : JSON_NONE;
        if (*out[i] == JSON_NONE ||
            !json_string_is(doc, json_get(doc, *out[i], "kind"), slice_str(kind[i])))
            return err_set(
                err, ERR_CORRUPT,
                "the cluster's signature over the %s is not valid: the file was altered, "
                "or it was made with another key",
                kind[i]);
    }
    return 0;
}

int64_t proof_number(const struct json_doc *doc, uint32_t object, const char *name)
{
    uint32_t i = json_get(doc, object, name);
    int64_t n;
    return json_type(doc, i) == JSON_NUMBER && json_int64(doc, i, &n) ? n : -1;
}

int64_t proof_time(const struct json_doc *doc, uint32_t object, const char *name)
{
    uint32_t i = json_get(doc, object, name);
    int64_t ms;
    return json_type(doc, i) == JSON_STRING && time_parse(json_raw(doc, i), &ms) ? ms : -1;
}

/* ---- the record ---- */

/* Text is a string, other bytes are {"base64":"..."}, and null is null. */
static void put_bytes(struct json_writer *w, const char *name, struct slice s)
{
    struct bytes text = {0};
    bool binary = s.p != NULL && !utf8_valid(s);
    for (size_t i = 0; s.p != NULL && i < s.n && !binary; i++)
        binary = s.p[i] < 0x20 && s.p[i] != '\n' && s.p[i] != '\r' && s.p[i] != '\t';
    json_name(w, name);
    if (s.p == NULL) {
        json_put_null(w);
    } else if (!binary) {
        json_put_string(w, s);
    } else {
        base64_add(&text, s);
        json_begin_object(w);
        json_member_text(w, "base64", bytes_slice(&text));
        json_end_object(w);
        bytes_free(&text);
    }
}

static struct slice get_bytes(const struct json_doc *doc, uint32_t object, const char *name,
                              struct arena *a)
{
    uint32_t i = json_get(doc, object, name);
    struct bytes plain = {0};
    if (json_type(doc, i) != JSON_OBJECT)
        return json_get_string(doc, object, name, a);
    struct slice s = base64_get(json_get_string(doc, i, "base64", a), &plain)
                         ? arena_copy(a, bytes_slice(&plain))
                         : SLICE_NULL;
    bytes_free(&plain);
    return s;
}

void proof_put_record(struct json_writer *w, const struct sign_record *r, int64_t timestamp_ms)
{
    json_member_int(w, "timestamp_ms", timestamp_ms);
    put_bytes(w, "key", r->key);
    put_bytes(w, "value", r->value);
    json_name(w, "headers");
    json_begin_array(w);
    for (size_t i = 0; i < r->headers_n; i++) {
        json_begin_object(w);
        put_bytes(w, "name", r->headers[i].name);
        put_bytes(w, "value", r->headers[i].value);
        json_end_object(w);
    }
    json_end_array(w);
}

const char *proof_schema_member(enum framing framing)
{
    return framing == FRAMING_NONE ? "none" : framing == FRAMING_HEADER ? "header" : "confluent";
}

/* Removes the broker's headers. They come last, so a sender cannot imitate them. */
static void take_quarantine_headers(struct proof_record *r)
{
    size_t n = r->r.headers_n;
    int64_t ms;
    if (n > 0 && slice_eq_str(r->r.headers[n - 1].name, QUARANTINE_OFFSET_HEADER))
        n--;
    if (n < QUARANTINE_HEADERS)
        return;
    const struct sign_header *h = r->r.headers + n - QUARANTINE_HEADERS;
    for (size_t i = 0; i < QUARANTINE_HEADERS; i++)
        if (!slice_eq_str(h[i].name, quarantine_header_name[i]))
            return;
    struct slice version = h[QUARANTINE_CONTRACT].value;
    r->r.headers_n = n - QUARANTINE_HEADERS;
    r->verdict = h[QUARANTINE_CODE].value;
    r->rejected_by = slice_take_int(&version, INT64_MAX);
    r->arrived_ms = time_parse(h[QUARANTINE_TIME].value, &ms) ? ms : -1;
}

/* The code at the start of a dead letter's reason for its rejection. */
static struct slice dead_letter_verdict(const struct sign_record *r)
{
    for (size_t i = r->headers_n; i-- > 0;) {
        struct slice text = r->headers[i].value;
        size_t n = 0;
        if (!slice_eq_str(r->headers[i].name, ladder_header_name[LADDER_REFUSED]))
            continue;
        while (n < text.n && text.p[n] != ':' && text.p[n] != ' ')
            n++;
        return slice_of(text.p, n);
    }
    return SLICE_NULL;
}

static void read_arrival(const struct json_doc *doc, uint32_t statement, struct arena *a,
                         struct proof_record *r)
{
    struct slice topic = json_get_string(doc, statement, "topic", a), of;
    r->arrived_ms = r->rejected_by = -1;
    if (slice_eq(topic, r->r.topic)) { /* an ordinary topic, whatever its name */
        r->place = PROOF_IN_TOPIC;
        r->redriven = json_type(doc, json_get(doc, statement, "redriven")) == JSON_TRUE;
        r->copied = json_type(doc, json_get(doc, statement, "copied")) == JSON_TRUE;
        if (json_type(doc, json_get(doc, statement, "append_time")) == JSON_TRUE)
            r->arrived_ms = r->timestamp_ms;
    } else if (quarantine_name(topic, &of) && slice_eq(of, r->r.topic)) {
        r->place = PROOF_IN_QUARANTINE;
        take_quarantine_headers(r);
    } else {
        r->place = PROOF_IN_RETRY;
        r->verdict = dead_letter_verdict(&r->r);
    }
}

bool proof_record_read(const struct json_doc *doc, uint32_t statement, struct arena *a,
                       struct proof_record *out)
{
    uint32_t list = json_get(doc, statement, "headers");
    struct slice signature = SLICE_NULL;
    if (json_type(doc, list) != JSON_ARRAY)
        return false;
    struct sign_header *h = arena_zalloc(a, doc->node[list].count + 1, sizeof *h);
    out->r = (struct sign_record){.topic = json_get_string(doc, statement, "origin", a),
                                  .key = get_bytes(doc, statement, "key", a),
                                  .value = get_bytes(doc, statement, "value", a),
                                  .headers = h};
    out->timestamp_ms = proof_number(doc, statement, "timestamp_ms");
    out->signatures_n = 0;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i), h++) {
        *h = (struct sign_header){get_bytes(doc, i, "name", a), get_bytes(doc, i, "value", a)};
        out->r.headers_n++;
        if (slice_eq_str(h->name, SIGN_HEADER_NAME)) {
            signature = h->value;
            out->signatures_n++;
        }
    }
    if (json_get(doc, statement, "signature_ignored") != JSON_NONE)
        out->signatures_n = 0;
    out->decoded =
        out->signatures_n == 1 && sign_decode(signature, &out->envelope, NULL) == SIGN_OK;
    read_arrival(doc, statement, a, out);
    return out->r.topic.n > 0;
}

struct proof_subject proof_record_subject(const struct proof_record *r)
{
    struct proof_subject s = {r->r.topic, SLICE_LIT(""), r->timestamp_ms > 0 ? r->timestamp_ms : 0,
                              0};
    if (r->decoded) {
        s.kid = r->envelope.kid;
        s.time_ms = r->envelope.iat_ms;
    }
    if (r->arrived_ms > 0 && (r->arrived_ms - PROOF_WINDOW_MAX_MS > s.time_ms ||
                              s.time_ms - PROOF_WINDOW_MAX_MS > r->arrived_ms))
        s.arrived_ms = r->arrived_ms;
    return s;
}

bool proof_subject_of(struct slice sealed_record, struct arena *a, struct proof_subject *out)
{
    struct json_doc doc = {0};
    struct proof_record *r = arena_zalloc(a, 1, sizeof *r);
    bool ok = json_parse(&doc, arena_copy(a, sealed_record), PROOF_JSON_LIMITS, NULL) == 0 &&
              proof_record_read(&doc, json_get(&doc, 0, "statement"), a, r);
    if (ok)
        *out = proof_record_subject(r);
    json_free(&doc);
    return ok;
}
