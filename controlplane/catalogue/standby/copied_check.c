/* Validates a row from another site. Views assert what is checked here, and an entry that fails an
 * assertion would stop every node at each start. */
#include "base/mem.h"
#include "catalogue/document_row.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/standby/copied.h"

#include <zstd.h>

enum { GUID_BYTES = 16, PUBLIC_KEY_BYTES = 32, EPOCH_MAX = INT32_MAX - (1 << 20) };

static bool is_within(struct cell c, int64_t least, int64_t most)
{
    return c.i >= least && c.i <= most;
}

static bool is_id(struct cell c)
{
    return c.b.n == sizeof(struct topic_id);
}

static bool is_name(struct slice name, size_t most)
{
    return name.n > 0 && name.n <= most && !slice_find(name, 0);
}

/* `name` may be NULL. */
static bool is_document(struct slice text, enum document_kind kind, struct slice name)
{
    struct json_doc json = {0};
    struct document_errors errors = {0};
    struct document *d = document_try_stored(&json, text, kind == DOCUMENT_TOPIC, &errors);
    bool is_valid = d && d->kind == kind && (!name.p || slice_eq(d->name, name));
    document_free(d);
    document_errors_free(&errors);
    json_free(&json);
    return is_valid;
}

static bool is_topic(const struct cell *c)
{
    struct slice name = c[TOPIC_NAME].b;
    name = slice_from(name, name.n > 0 && name.p[0] == TOPIC_KEPT_MARK);
    if (!is_name(name, TOPIC_NAME_MAX_BYTES) || name.p[0] >= TOPIC_KEPT_MARK ||
        !is_id(c[TOPIC_ID]) ||
        !is_within(c[TOPIC_SCHEMA_ID], VIEW_OBJECT_STORE_SCHEMA_ID, INT32_MAX))
        return false;
    if (c[TOPIC_DOCUMENT].b.n == 0)
        return c[TOPIC_SCHEMA].b.n + c[TOPIC_EXAMPLES].b.n == 0;
    return c[TOPIC_CONTENT].b.n == DIGEST_BYTES &&
           is_document(c[TOPIC_DOCUMENT].b, DOCUMENT_TOPIC, name);
}

static bool is_text(const struct cell *c)
{
    struct slice text = c[TEXT_CONTENT].b;
    uint8_t digest[DIGEST_BYTES];
    if (!is_within(c[TEXT_SIZE], 1, CATALOGUE_ENTRY_RAW_MAX_BYTES) ||
        !is_within(c[TEXT_CODEC], 0, 1))
        return false;
    size_t size_bytes = (size_t)c[TEXT_SIZE].i;
    uint8_t *unpacked = c[TEXT_CODEC].i ? mem_alloc(size_bytes) : NULL;
    if (unpacked)
        text = slice_of(unpacked, ZSTD_decompress(unpacked, size_bytes, text.p, text.n));
    if (text.n == size_bytes)
        digest_of(text, digest);
    mem_free(unpacked);
    return text.n == size_bytes && slice_eq(c[TEXT_DIGEST].b, slice_of(digest, sizeof digest));
}

static bool is_subject(struct slice key)
{
    return key.n <= SUBJECT_KEY_MAX - sizeof(int32_t) && slice_take(&key, ":") &&
           slice_find(key, ':');
}

static bool is_schema(struct cell id, struct cell identity, struct cell format,
                      struct cell references)
{
    struct view_reference list[CATALOGUE_REFERENCES_MAX];
    return is_within(id, 0, INT32_MAX) && identity.b.n == DIGEST_BYTES &&
           is_within(format, SCHEMA_BYTES, SCHEMA_MSGPACK) &&
           references_unpack(references.b, list, references_count(references.b));
}

static bool is_credential(const struct cell *c)
{
    if (!is_within(c[CREDENTIAL_MECHANISM], SCRAM_SHA_256, SCRAM_SHA_512))
        return false;
    size_t n = scram_key_bytes((enum scram_hash)c[CREDENTIAL_MECHANISM].i);
    return c[CREDENTIAL_USER].b.n > 0 && c[CREDENTIAL_SALT].b.n <= SCRAM_SALT_MAX &&
           c[CREDENTIAL_STORED_KEY].b.n == n && c[CREDENTIAL_SERVER_KEY].b.n == n;
}

bool copied_row_is_valid(const struct row *r)
{
    const struct cell *c = r->cell;
    enum document_kind kind;
    struct slice name;
    if (document_row_of(r, &kind, &name))
        return kind != DOCUMENT_TOPIC && kind != DOCUMENT_LINK &&
               document_row(kind, name).table == r->table &&
               slice_eq(document_row(kind, name).cell[0].b, c[0].b) &&
               is_document(c[r->table->cells_n - 1].b, kind, name);
    switch (r->table->id) {
    case TABLE_KEY:
        return c[KEY_PUBLIC].b.n == PUBLIC_KEY_BYTES && is_within(c[KEY_STATE], 0, 3);
    case TABLE_TOPIC:
        return is_topic(c);
    case TABLE_HISTORY:
    case TABLE_CONFIG:
        return is_id(c[0]);
    case TABLE_DELETED:
        return is_id(c[DELETED_ID]) && is_name(c[DELETED_NAME].b, TOPIC_NAME_MAX_BYTES);
    case TABLE_PARTITION:
        return is_id(c[SHAPE_TOPIC]) &&
               is_within(c[SHAPE_PARTITIONS], 1, CATALOGUE_TOPIC_PARTITIONS_MAX) &&
               is_within(c[SHAPE_REPLICAS], 1, CATALOGUE_REPLICAS_MAX) &&
               is_within(c[SHAPE_EPOCH], 0, EPOCH_MAX);
    case TABLE_TEXT:
        return is_text(c);
    case TABLE_SUBJECT:
        return is_subject(c[SUBJECT_KEY].b) &&
               is_within(c[SUBJECT_MODE_CELL], SUBJECT_UNSET, SUBJECT_FORWARD);
    case TABLE_VERSION:
        return is_subject(c[VERSION_SUBJECT].b) && is_within(c[VERSION_NUMBER], 0, INT32_MAX);
    case TABLE_SCHEMA:
        return c[SCHEMA_CONTEXT].b.n <= CATALOGUE_SUBJECT_NAME_MAX_BYTES &&
               c[SCHEMA_GUID].b.n == GUID_BYTES &&
               is_schema(c[SCHEMA_ID], c[SCHEMA_IDENTITY], c[SCHEMA_FORMAT], c[SCHEMA_REFERENCES]);
    case TABLE_PROPOSAL:
        return is_schema(c[PROPOSAL_ID], c[PROPOSAL_IDENTITY], c[PROPOSAL_FORMAT],
                         c[PROPOSAL_REFERENCES]);
    case TABLE_CREDENTIAL:
        return is_credential(c);
    case TABLE_ACCESS_TOKEN:
        return c[ACCESS_TOKEN_SHA256].b.n == DIGEST_BYTES;
    case TABLE_META:
        return (meta_key_of(c[META_NAME].b) != META_KEY_ERASURE &&
                meta_key_of(c[META_NAME].b) != META_KEY_ERASURE_PACK) ||
               erasure_row_is_valid(r);
    case TABLE_SCHEMA_ID:
    case TABLE_CHANGE:
        return true;
    default:
        return false;
    }
}
