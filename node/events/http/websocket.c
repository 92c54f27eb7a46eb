#include "events/http/websocket.h"

#include "base/codec.h"
#include "events/http/field_list.h"
#include "events/send/broken_text.h"

bool websocket_list_has(struct slice list, const char *element)
{
    while (list.n)
        if (slice_eq_nocase(field_list_take(&list, ','), slice_str(element)))
            return true;
    return false;
}

struct slice websocket_bearer(struct slice protocols)
{
    struct slice prefix = SLICE_LIT(WEBSOCKET_PROTOCOL ".bearer.");
    while (protocols.n) {
        struct slice e = field_list_take(&protocols, ',');
        if (slice_starts(e, prefix))
            return slice_of(e.p + prefix.n, e.n - prefix.n);
    }
    return SLICE_NULL;
}

bool websocket_key_is_valid(struct slice key)
{
    enum { NONCE_BYTES = 16 };
    struct bytes nonce = {0};
    bool valid = base64_get(key, &nonce) && nonce.n == NONCE_BYTES;
    bytes_free(&nonce);
    return valid;
}

/* ---- Messages ---- */

static int read_id(const struct json_doc *doc, struct websocket_message *out, struct err *err)
{
    uint32_t id = json_get(doc, 0, "id");
    if (json_type(doc, id) == JSON_NULL)
        return 0;
    struct slice raw = json_raw(doc, id);
    bool is_string = json_type(doc, id) == JSON_STRING;
    if ((!is_string && json_type(doc, id) != JSON_NUMBER) || raw.n > WEBSOCKET_ID_MAX_BYTES)
        return err_set(err, ERR_INVALID, "\"id\" must be a number or a string of at most %d bytes",
                       WEBSOCKET_ID_MAX_BYTES);
    out->id = is_string ? slice_of(raw.p - 1, raw.n + 2) : raw;
    return 0;
}

static int read_member(const struct json_doc *doc, struct slice name, uint32_t value,
                       struct arena *a, struct websocket_message *out, struct err *err)
{
    enum json_type type = json_type(doc, value);
    bool is_credit = slice_eq_str(name, "credit"), is_send = slice_eq_str(name, "send");
    if (slice_eq_str(name, "id") || (type == JSON_NULL && (is_credit || is_send)))
        return 0;
    if (is_credit)
        return json_int64(doc, value, &out->credit) && out->credit > 0 &&
                       out->credit <= WEBSOCKET_CREDIT_MAX
                   ? 0
                   : err_set(err, ERR_INVALID, "\"credit\" must be a number from 1 to %d",
                             WEBSOCKET_CREDIT_MAX);
    if (is_send) {
        if (out->send.p || (type != JSON_OBJECT && type != JSON_ARRAY))
            return err_set(err, ERR_INVALID,
                           "\"send\" must occur once, with a record such as {\"value\":1} or an "
                           "array of records");
        out->send = json_raw(doc, value);
        return 0;
    }
    struct slice *text = slice_eq_str(name, "topic")             ? &out->topic
                         : slice_eq_str(name, "idempotency_key") ? &out->idempotency_key
                                                                 : NULL;
    if (!text)
        return err_set(err, ERR_INVALID,
                       "unknown member \"%.*s\"; the members are credit, send, id, topic and "
                       "idempotency_key",
                       SLICE_FMT(name));
    if (type == JSON_NULL)
        return 0;
    if (type != JSON_STRING)
        return err_set(err, ERR_INVALID, "\"%.*s\" must be a string", SLICE_FMT(name));
    *text = json_string(doc, value, a);
    return 0;
}

static int read_message(const struct json_doc *doc, struct arena *a, struct websocket_message *out,
                        struct err *err)
{
    if (json_type(doc, 0) != JSON_OBJECT)
        return err_set(err, ERR_INVALID, "a message must be a JSON object");
    int rc = read_id(doc, out, err);
    for (uint32_t name = json_first(doc, 0); name != JSON_NONE && !rc;) {
        uint32_t value = json_sibling(doc, 0, name);
        rc = read_member(doc, json_string(doc, name, a), value, a, out, err);
        name = json_sibling(doc, 0, value);
    }
    if (!rc && !out->send.p && !out->credit)
        return err_set(err, ERR_INVALID, "a message must have \"send\" or \"credit\"");
    return rc;
}

int websocket_parse(struct slice text, struct arena *a, struct websocket_message *out,
                    struct err *err)
{
    /* The contract decides about duplicate names in a record. */
    static const struct json_limits limits = {.max_depth = WEBSOCKET_DEPTH_MAX,
                                              .allow_duplicates = true};
    struct json_doc doc = {0};
    *out = (struct websocket_message){0};
    struct broken_text broken = {0};
    int rc = json_parse(&doc, text, &limits, NULL);
    if (rc == ERR_INVALID) /* a broken string makes only its own record invalid */
        broken = broken_text_mask(text, a);
    if (broken.masked.p)
        rc = json_parse(&doc, broken.masked, &limits, NULL);
    rc = rc ? err_set(err, ERR_INVALID, "the message is not valid JSON: %s at byte %u", doc.error,
                      doc.error_offset)
            : read_message(&doc, a, out, err);
    if (!rc && broken_text_count(&broken, broken.masked) > broken_text_count(&broken, out->send))
        rc = err_set(err, ERR_INVALID, "the message has a string that is not valid in JSON");
    if (broken_text_count(&broken, out->id))
        out->id = SLICE_NULL;
    out->send = broken_text_restore(&broken, out->send);
    json_free(&doc);
    return rc;
}
