#include "backup/parts.h"

#include "base/codec.h"
#include "policy/attachments.h"
#include "policy/retry.h"

#include <fnmatch.h>

int parts_fail(const struct err *err)
{
    return cli_fail(err->code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

bool parts_selected(const struct cli *c, const char *topic)
{
    const char *pattern = cli_value_at(c, "topic", 0);
    if (pattern == NULL)
        return true;
    for (size_t i = 0; (pattern = cli_value_at(c, "topic", i)) != NULL; i++)
        if (fnmatch(pattern, topic, 0) == 0)
            return true;
    return false;
}

bool parts_owner_selected(const struct cli *c, const char *topic)
{
    char owner[LADDER_NAME_SIZE];
    struct slice of;
    if (!attachment_store_name(slice_str(topic), &of))
        return false;
    (void)snprintf(owner, sizeof owner, "%.*s", SLICE_FMT(of));
    return parts_selected(c, owner);
}

bool parts_has_id(const struct wire_metadata_response_topic *now, const char *id)
{
    uint8_t bytes[sizeof now->topic_id];
    size_t n = 0;
    return base64url_get(slice_str(id), bytes, sizeof bytes, &n) && n == sizeof bytes &&
           memcmp(bytes, now->topic_id, n) == 0;
}

int parts_offsets(struct place *p, const struct manifest *m, struct offsets *out, struct err *err)
{
    struct bytes text = {0};
    int rc = manifest_get(p, &m->groups, &text, err);
    if (rc == 0)
        rc = offsets_read(out, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

static bool is_withheld(const struct manifest_partition *p, const struct wire_batch *b)
{
    for (size_t i = 0; i < p->withheld_n; i++)
        if (p->withheld[i].producer_id == b->producer_id && p->withheld[i].first <= b->base_offset)
            return true;
    return false;
}

int parts_batches(struct place *place, const struct manifest_partition *p,
                  const struct manifest_chunk *c, struct salvage *salvage, struct bytes *out,
                  struct err *err)
{
    size_t from = out->n, to = from;
    int rc = manifest_get(place, &c->file, out, err);
    if (rc == ERR_CORRUPT && salvage != NULL) {
        struct bytes file = {0};
        if (out->n > from)
            bytes_add_slice(&file, slice_of(out->p + from, out->n - from));
        out->n = from;
        salvage_batches(bytes_slice(&file), c->first, c->end, out, salvage);
        bytes_free(&file);
        rc = 0;
    }
    while (rc == 0 && from < out->n) {
        struct wire_batch b;
        rc = wire_batch_parse(slice_of(out->p + from, out->n - from), &b, err);
        if (rc != 0)
            return err_wrap(err, "%s", c->file.name);
        if (is_withheld(p, &b)) {
            wire_batch_put_empty(out->p + to, b.base_offset, wire_batch_last_offset(&b),
                                 b.partition_leader_epoch);
            to += WIRE_BATCH_HEADER_BYTES;
        } else {
            if (to != from)
                memmove(out->p + to, out->p + from, b.bytes.n);
            if (b.producer_id >= 0)
                wire_batch_forget_producer(out->p + to, b.bytes.n);
            to += b.bytes.n;
        }
        from += b.bytes.n;
    }
    out->n = to;
    return rc;
}
