#include "commands/backup/parts.h"

#include "base/codec.h"
#include "policy/attachments.h"
#include "policy/delivery/retry.h"

#include <fnmatch.h>

int parts_fail(const struct err *err)
{
    return cli_fail(err->code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

int64_t parts_number(const cJSON *object, const char *name)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(object, name);
    return cJSON_IsNumber(value) ? (int64_t)value->valuedouble : -1;
}

bool parts_accepts(const struct cli *c, const char *guard)
{
    const char *given;
    for (size_t i = 0; (given = cli_value_at(c, "accept", i)) != NULL; i++)
        if (strcmp(given, guard) == 0)
            return true;
    return false;
}

bool parts_matches(const char *pattern, const char *topic)
{
    const char *at = strchr(pattern, '@');
    return at != NULL ? slice_eq_str(slice_of(pattern, (size_t)(at - pattern)), topic)
                      : fnmatch(pattern, topic, 0) == 0;
}

bool parts_selected(const struct cli *c, const char *topic)
{
    const char *pattern = cli_value_at(c, "topic", 0);
    if (pattern == NULL)
        return true;
    for (size_t i = 0; (pattern = cli_value_at(c, "topic", i)) != NULL; i++)
        if (parts_matches(pattern, topic))
            return true;
    return false;
}

static bool is_owner_selected(const struct cli *c, struct slice name)
{
    char owner[LADDER_NAME_SIZE];
    (void)snprintf(owner, sizeof owner, "%.*s", SLICE_FMT(name));
    return parts_selected(c, owner);
}

bool parts_owner_selected(const struct cli *c, const char *topic)
{
    struct ladder_name ladder;
    struct slice of;
    return (attachment_store_name(slice_str(topic), &of) && is_owner_selected(c, of)) ||
           (ladder_name_parse(slice_str(topic), &ladder) && is_owner_selected(c, ladder.topic));
}

bool parts_has_id(const struct wire_metadata_response_topic *now, const char *id)
{
    uint8_t bytes[sizeof now->topic_id];
    size_t n = 0;
    return base64url_get(slice_str(id), bytes, sizeof bytes, &n) && n == sizeof bytes &&
           memcmp(bytes, now->topic_id, n) == 0;
}

static void expect_file(void *p, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    (void)chunk;
    location_expect(p, f->name, f->size_bytes);
}

void parts_expect_all(struct location *p, const struct manifest *m)
{
    location_expect_none(p);
    manifest_each_file(m, expect_file, p);
}

void parts_expect_records(struct location *p, const struct manifest *m,
                          bool (*is_wanted)(const void *arg, size_t topic), const void *arg)
{
    location_expect_none(p);
    for (size_t i = 0; i < m->topics_n; i++)
        for (size_t k = 0; k < m->topic[i].partitions_n && is_wanted(arg, i); k++)
            for (size_t c = 0; c < m->topic[i].partition[k].chunks_n; c++)
                expect_file(p, &m->topic[i].partition[k].chunk[c].file, NULL);
}

void parts_expect_small(struct location *p, const struct manifest_partition *saved, int64_t log_end)
{
    const struct manifest_chunk *last =
        saved->chunks_n > 0 ? &saved->chunk[saved->chunks_n - 1] : NULL;
    if (last != NULL && !last->lost && last->file.size_bytes < CHUNK_SMALL_BYTES &&
        saved->end < log_end)
        expect_file(p, &last->file, last);
}

int parts_offsets_in(struct location *p, const struct manifest_file *f, struct offsets *out,
                     struct err *err)
{
    struct bytes text = {0};
    int rc = manifest_get(p, f, &text, err);
    if (rc == 0)
        rc = offsets_read(out, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

/* Replaces the partition's offsets in *out with those in *from. */
static void replace_offsets(struct offsets *out, const struct offsets *from, const char *topic,
                            int32_t partition)
{
    for (size_t i = 0; i < out->n; i++)
        if (out->item[i]->partition == partition && slice_eq_str(out->item[i]->topic, topic))
            out->item[i]->offset = -1;
    for (size_t i = 0; i < from->n; i++)
        if (from->item[i]->partition == partition && slice_eq_str(from->item[i]->topic, topic))
            offsets_copy(out, from->item[i]);
}

int parts_offsets(struct location *p, const struct manifest *m, struct offsets *out,
                  struct err *err)
{
    struct offsets earlier;
    const char *loaded = "";
    offsets_init(&earlier);
    int rc = parts_offsets_in(p, &m->groups, out, err);
    for (size_t i = 0; i < m->topics_n; i++) {
        for (size_t k = 0; k < m->topic[i].partitions_n && rc == 0; k++) {
            const struct manifest_file *f = &m->topic[i].partition[k].groups;
            if (f->name[0] == '\0')
                continue;
            if (strcmp(f->name, loaded) != 0) {
                offsets_free(&earlier);
                offsets_init(&earlier);
                rc = parts_offsets_in(p, f, &earlier, err);
                loaded = f->name;
            }
            replace_offsets(out, &earlier, m->topic[i].name, (int32_t)k);
        }
    }
    offsets_free(&earlier);
    return rc;
}

static bool is_withheld(const struct manifest_partition *p, const struct wire_batch *b)
{
    for (size_t i = 0; i < p->withheld_n; i++)
        if (p->withheld[i].producer_id == b->producer_id && p->withheld[i].first <= b->base_offset)
            return true;
    return false;
}

/* Collects the batches that intact files have for the offsets of a damaged one. */
static int read_spare(struct location *location, const struct manifest_partition *sources,
                      const struct manifest_chunk *damaged, struct bytes *out, struct err *err)
{
    struct bytes file = {0};
    struct wire_batch b;
    int64_t next = damaged->first;
    int rc = 0;
    for (size_t i = 0; sources != NULL && i < sources->chunks_n && rc == 0; i++) {
        const struct manifest_chunk *c = &sources->chunk[i];
        if (next >= damaged->end || c->first >= damaged->end || c->end <= next || c->lost)
            continue;
        bytes_clear(&file);
        rc = manifest_get(location, &c->file, &file, err);
        for (struct slice left = rc == 0 ? bytes_slice(&file) : SLICE_NULL;
             left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
             left = slice_from(left, b.bytes.n)) {
            if (b.base_offset < next || b.records_count == 0)
                continue;
            bytes_add_slice(out, b.bytes);
            next = wire_batch_last_offset(&b) + 1;
        }
        rc = rc == ERR_CORRUPT ? 0 : rc;
    }
    bytes_free(&file);
    return rc;
}

int parts_batches(struct location *location, const struct manifest_partition *p,
                  const struct manifest_chunk *c, struct salvage *salvage, struct bytes *out,
                  struct err *err)
{
    size_t from = out->n, to = from;
    if (c->file.name[0] == '\0') {
        salvage_add_empty(c->first, c->end, out);
        return 0;
    }
    int rc = manifest_get(location, &c->file, out, err);
    if (rc == ERR_CORRUPT && salvage != NULL) {
        struct bytes file = {0}, spare = {0};
        if (out->n > from)
            bytes_add_slice(&file, slice_of(out->p + from, out->n - from));
        out->n = from;
        rc = read_spare(location, p->sources, c, &spare, err);
        if (rc == 0)
            salvage_batches(bytes_slice(&file), bytes_slice(&spare), c->first, c->end, out,
                            salvage);
        bytes_free(&spare);
        bytes_free(&file);
    }
    while (rc == 0 && from < out->n) {
        struct wire_batch b;
        rc = wire_batch_parse(slice_of(out->p + from, out->n - from), &b, err);
        if (rc != 0)
            return err_wrap(err, "%s", c->file.name);
        /* The previous file has the records of a batch that begins before the chunk. */
        bool wanted = wire_batch_last_offset(&b) >= c->first;
        if (wanted && (b.base_offset < c->first || is_withheld(p, &b))) {
            wire_batch_put_empty(out->p + to, b.base_offset < c->first ? c->first : b.base_offset,
                                 wire_batch_last_offset(&b), b.partition_leader_epoch);
            to += WIRE_BATCH_HEADER_BYTES;
        } else if (wanted) {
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
