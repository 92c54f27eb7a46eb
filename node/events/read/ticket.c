#include "events/read/ticket.h"

#include "base/codec.h"
#include "events/read/read_query.h"

#include <sodium.h>

/* The plain text is this fixed part, the minter as a string, and then the name and the value of
 * each filter parameter as strings. A string begins with its length in two bytes. If the ticket
 * withholds anything, the first parameter is WITHHOLDS, whose value is one byte. */
#define WITHHOLDS "withholds"
enum {
    VERSION = 1,
    AT_TOPIC = 1,
    AT_EXPIRES = AT_TOPIC + 16,
    AT_DIGEST = AT_EXPIRES + 8,
    AT_REV = AT_DIGEST + 32,
    AT_HASH = AT_REV + 8,
    AT_SESSION = AT_HASH + 1,
    FIXED_BYTES = AT_SESSION + 8,
    SEAL_BYTES = TICKET_NONCE_BYTES + crypto_secretbox_MACBYTES,
};

static void put_string(struct bytes *out, struct slice s)
{
    bytes_add_be16(out, (uint16_t)s.n);
    bytes_add_slice(out, s);
}

static bool get_string(struct slice *in, struct slice *out)
{
    if (in->n < 2 || in->n - 2 < be16_get(in->p))
        return false;
    *out = slice_of(in->p + 2, be16_get(in->p));
    *in = slice_of(in->p + 2 + out->n, in->n - 2 - out->n);
    return true;
}

/* ---- requests ---- */

static int add_includes(struct ticket_request *r, struct slice list, struct err *err)
{
    for (;;) {
        const uint8_t *comma = slice_find(list, ',');
        struct slice part = comma != NULL ? slice_of(list.p, (size_t)(comma - list.p)) : list;
        if (slice_eq_str(part, "keys"))
            r->includes |= TICKET_KEYS;
        else if (slice_eq_str(part, "headers"))
            r->includes |= TICKET_HEADERS;
        else if (slice_eq_str(part, "personal"))
            r->includes |= TICKET_PERSONAL;
        else
            return err_set(err, ERR_INVALID,
                           "include takes keys, headers and personal, not \"%.*s\"",
                           SLICE_FMT(part));
        if (comma == NULL)
            return 0;
        list = slice_from(list, part.n + 1);
    }
}

int ticket_request_add(struct ticket_request *r, struct slice name, struct slice value,
                       struct arena *a, struct err *err)
{
    if (slice_eq_str(name, "ttl"))
        return parameter_parse(PARAM_TICKET_TTL, value, &r->ttl_ms, err);
    if (slice_eq_str(name, "include"))
        return add_includes(r, value, err);
    if (!filter_is_parameter(name))
        return err_set(
            err, ERR_INVALID,
            "a ticket has ttl, include, key, key_base64, header, where and fields, not \"%.*s\"",
            SLICE_FMT(name));
    int rc = filter_add_requested(&r->filter, name, value, a, err);
    if (rc == 0) {
        put_string(&r->terms, name);
        put_string(&r->terms, value);
    }
    return rc;
}

/* Null and an empty list are rejected too: they usually stand for a variable that was not set. */
static int add_member(struct ticket_request *r, const struct json_doc *doc, uint32_t member,
                      struct arena *a, struct err *err)
{
    struct slice name = json_string(doc, member, a);
    uint32_t value = member + 1, end = doc->node[value].next;
    int rc = 0;
    if (json_type(doc, value) == JSON_ARRAY && value + 1 < end)
        value++;
    for (; value < end && rc == 0; value++) {
        enum json_type type = json_type(doc, value);
        if (type != JSON_STRING && type != JSON_NUMBER)
            return err_set(err, ERR_INVALID, "\"%.*s\" must be a string or a list of strings",
                           SLICE_FMT(name));
        rc = ticket_request_add(
            r, name, type == JSON_STRING ? json_string(doc, value, a) : json_raw(doc, value), a,
            err);
    }
    return rc;
}

int ticket_request_parse(struct ticket_request *r, struct slice json, struct arena *a,
                         struct err *err)
{
    struct json_doc doc = {0};
    int rc = json_parse(&doc, json, NULL, err);
    if (rc == 0 && json_type(&doc, 0) != JSON_OBJECT)
        rc = err_set(err, ERR_INVALID, "the body must be a JSON object");
    for (uint32_t at = 1; rc == 0 && at < doc.n; at = doc.node[at + 1].next)
        rc = add_member(r, &doc, at, a, err);
    json_free(&doc);
    return rc;
}

const char *ticket_lacks(const struct ticket *t, const struct filter *f)
{
    for (const struct filter_term *term = f->first; term != NULL; term = term->next) {
        bool tests_all = term->kind == FILTER_CONTAINS;
        if (t->withholds & TICKET_KEYS &&
            (tests_all || term->kind == FILTER_KEY || term->kind == FILTER_KEY_BYTES))
            return "keys";
        if (t->withholds & TICKET_HEADERS && (tests_all || term->kind == FILTER_HEADER))
            return "headers";
    }
    return NULL;
}

/* ---- sealing ---- */

void ticket_seal(const struct ticket *t, struct slice terms, const struct caller *minter,
                 const uint8_t key[TICKET_KEY_BYTES], const uint8_t nonce[TICKET_NONCE_BYTES],
                 struct bytes *out)
{
    uint8_t head[SEAL_BYTES + FIXED_BYTES] = {0}, *fixed = head + SEAL_BYTES;
    char caller[CALLER_TEXT_BYTES];
    struct bytes box = {0};
    memcpy(head, nonce, TICKET_NONCE_BYTES);
    fixed[0] = VERSION;
    memcpy(fixed + AT_TOPIC, t->topic_id, sizeof t->topic_id);
    be64_put(fixed + AT_EXPIRES, (uint64_t)t->expires_ms);
    memcpy(fixed + AT_DIGEST, minter->credential.sha256, sizeof minter->credential.sha256);
    be64_put(fixed + AT_REV, minter->credential.rev);
    fixed[AT_HASH] = (uint8_t)minter->credential.hash;
    be64_put(fixed + AT_SESSION, minter->credential.session);
    caller_write(minter, caller);
    bytes_add(&box, head, sizeof head);
    put_string(&box, slice_str(caller));
    if (t->withholds != 0) {
        put_string(&box, SLICE_LIT(WITHHOLDS));
        put_string(&box, slice_of(&t->withholds, 1));
    }
    bytes_add_slice(&box, terms);
    uint8_t *plain = box.p + SEAL_BYTES;
    crypto_secretbox_detached(plain, box.p + TICKET_NONCE_BYTES, plain, box.n - SEAL_BYTES, nonce,
                              key);
    base64url_add(out, bytes_slice(&box));
    bytes_free(&box);
}

bool ticket_open(struct slice text, const uint8_t key[TICKET_KEY_BYTES], struct arena *a,
                 struct ticket *out, struct caller *minter)
{
    uint8_t box[TICKET_MAX_BYTES / 4 * 3], *plain = box + SEAL_BYTES;
    struct slice name, value;
    size_t n = 0;
    if (!base64url_get(text, box, sizeof box, &n) || n < SEAL_BYTES + FIXED_BYTES ||
        crypto_secretbox_open_detached(plain, plain, box + TICKET_NONCE_BYTES, n - SEAL_BYTES, box,
                                       key) != 0 ||
        plain[0] != VERSION)
        return false;
    struct slice rest = slice_of(plain + FIXED_BYTES, n - SEAL_BYTES - FIXED_BYTES);
    if (!get_string(&rest, &value) || !caller_read(value, minter))
        return false;
    *out = (struct ticket){.expires_ms = (int64_t)be64_get(plain + AT_EXPIRES)};
    memcpy(out->topic_id, plain + AT_TOPIC, sizeof out->topic_id);
    minter->credential = (struct caller_credential){.rev = be64_get(plain + AT_REV),
                                                    .hash = plain[AT_HASH],
                                                    .expires_ms = out->expires_ms,
                                                    .session = be64_get(plain + AT_SESSION)};
    memcpy(minter->credential.sha256, plain + AT_DIGEST, sizeof minter->credential.sha256);
    while (rest.n > 0) {
        if (!get_string(&rest, &name) || !get_string(&rest, &value))
            return false;
        if (slice_eq_str(name, WITHHOLDS) && value.n == 1)
            out->withholds = value.p[0];
        else if (filter_add(&out->filter, name, value, a, NULL) != 0)
            return false;
    }
    return true;
}
