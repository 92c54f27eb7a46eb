/* Computes the ID by which a record is deduplicated. The result is the same for a record from a
 * client and for one read from the log. */
#include "admit/scratch.h"

#include "base/base64.h"
#include "base/codec.h"
#include "policy/attachments.h"
#include "policy/delivery/once_headers.h"
#include "wire/once_checksum.h"
#include "wire/outcome.h"

#include <sodium.h>

static void id_of_bytes(struct slice bytes, struct admit_id *out)
{
    crypto_generichash(out->bytes, sizeof out->bytes, bytes.p, bytes.n, NULL, 0);
    out->present = true;
}

/* Returns the last non-empty value with this name. Kafka clients also use the last header. */
static struct slice header_value(const struct wire_record *record, struct slice name)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    struct slice value = SLICE_NULL;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h))
        if (h.value.n > 0 && slice_eq(h.key, name))
            value = h.value;
    return value;
}

static void id_of_cloudevent(const struct wire_record *record, struct admit_id *out)
{
    struct slice source = header_value(record, SLICE_LIT("ce_source"));
    struct slice id = header_value(record, SLICE_LIT("ce_id"));
    uint8_t both[2][crypto_generichash_BYTES];
    out->present = false;
    if (source.n == 0 || id.n == 0)
        return;
    crypto_generichash(both[0], sizeof both[0], source.p, source.n, NULL, 0);
    crypto_generichash(both[1], sizeof both[1], id.p, id.n, NULL, 0);
    id_of_bytes(slice_of(both, sizeof both), out);
}

static uint32_t checksum_if_numbered(struct slice id, const struct wire_record *record)
{
    size_t at = id.n;
    while (at > 0 && id.p[at - 1] >= '0' && id.p[at - 1] <= '9')
        at--;
    if (at == 0 || at == id.n || id.p[at - 1] != '/')
        return 0;
    int64_t given = slice_to_int(header_value(record, SLICE_LIT(ONCE_CHECKSUM_HEADER)), UINT32_MAX);
    return given > 0 ? (uint32_t)given : wire_once_checksum(record->key, record->value);
}

void admit_id_of(const struct contract *c, const struct wire_record *record, struct admit_id *out)
{
    out->checksum = 0;
    if (c->once.id == ONCE_CLOUDEVENT) {
        id_of_cloudevent(record, out);
        return;
    }
    bool by_header = c->once.id == ONCE_HEADER;
    struct slice value =
        header_value(record, by_header ? c->once.header : SLICE_LIT(SIGN_HEADER_NAME));
    struct sign_envelope e;
    uint8_t text[SIGN_JTI_BYTES + ADMIT_KID_MAX];
    out->present = false;
    if (value.n > 0 && by_header) {
        id_of_bytes(value, out);
        out->checksum = checksum_if_numbered(value, record);
    } else if (value.n > 0 && sign_decode(value, &e, NULL) == SIGN_OK && e.kid.n <= ADMIT_KID_MAX) {
        memcpy(text, e.jti, SIGN_JTI_BYTES);
        memcpy(text + SIGN_JTI_BYTES, e.kid.p, e.kid.n);
        id_of_bytes(slice_of(text, SIGN_JTI_BYTES + e.kid.n), out);
    }
}

/* Makes the record's attachments part of its checksum. The header's checksum leaves them out, so
 * that it is the same at a node of any release, and in the records that such a node has stored. */
static void add_attachments(const struct wire_record *record, struct admit_id *id)
{
    struct wire_header_iter it;
    struct slice list;
    struct attachment a;
    uint8_t *checksum = id->bytes + WIRE_IDEMPOTENCY_ID_BYTES;
    wire_header_iter_init(&it, record);
    while (wire_header_next_named(&it, ATTACHMENT_HEADER, &list))
        while (list.p)
            if (attachment_parse(attachment_next(&list), &a)) /* the last bit is the broker's */
                be32_put(checksum, be32_get(checksum) + (be32_get(a.sha256) & ~1U));
}

void admit_idempotency_id(const struct wire_record *record, struct admit_id *out)
{
    _Static_assert(sizeof out->bytes == WIRE_IDEMPOTENCY_BYTES, "the header holds one ID");
    struct slice value = header_value(record, SLICE_LIT(IDEMPOTENCY_HEADER));
    size_t n = 0;
    out->present = value.n > 0 && base64url_get_public(value, out->bytes, sizeof out->bytes, &n) &&
                   n == sizeof out->bytes;
    if (out->present)
        add_attachments(record, out);
}

int admit_ids(const struct wire_batch *batch, const struct contract *c,
              struct admit_scratch *scratch, admit_id_seen seen, void *arg, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    struct admit_id id;
    if (batch->records_count == 0 || batch->attributes & WIRE_BATCH_CONTROL)
        return 0;
    int code = wire_record_iter_open(&it, batch, ADMIT_RECORDS_MAX_BYTES, scratch->codec,
                                     &scratch->records[0], err);
    while (code >= 0 && (code = wire_record_next(&it, &record, err)) == 1) {
        if (c)
            admit_id_of(c, &record, &id);
        else
            admit_idempotency_id(&record, &id);
        if (id.present)
            seen(arg, record.offset_delta, &id);
    }
    return code;
}
