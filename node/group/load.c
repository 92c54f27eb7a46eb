/* A shard is read back from the records of its log. */
#include "group/modern.h"
#include "group/pieces.h"

#include "base/codec.h"

static bool group_id_fits(struct slice id)
{
    return id.n <= GROUP_ID_MAX_BYTES;
}

/* Finds or adds the group. Only some of its records name its holder (write.c). */
static struct group *group_of_record(struct group_shard *s, struct slice id,
                                     const struct wire_record *r)
{
    struct holder *holder = record_holder(s, r);
    struct group *g = group_find(s, id);
    if (g)
        group_set_holder(g, holder);
    else
        g = group_add(s, id, holder);
    holder_unref(holder);
    return g;
}

static int load_offset_gone(struct group_shard *s, const struct wire_offset_commit_key *key)
{
    struct group *g = group_find(s, key->group);
    struct offset_row *row = g ? row_find(g, key->topic, key->partition) : NULL;
    if (row)
        row_free(row);
    if (g)
        group_drop_if_unused(g);
    return 0;
}

/* As long after time_ms as it was after the commit. What does not fit never comes: -1. */
static int64_t expiry(int64_t time_ms, int64_t commit_ms, int64_t expire_ms)
{
    int64_t span, end;
    return __builtin_sub_overflow(expire_ms, commit_ms, &span) ||
                   __builtin_add_overflow(time_ms, span, &end)
               ? -1
               : end;
}

static int load_offset(struct group_shard *s, const struct wire_offset_commit_key *key,
                       int16_t version, const struct wire_offset_commit_value *v,
                       const struct wire_record *r)
{
    struct group *g = group_of_record(s, key->group, r);
    struct offset_row *row = row_find(g, key->topic, key->partition);
    if (row == NULL)
        row = row_create(g, key->topic, key->partition);
    bool expires = version == OFFSET_VERSION_EXPIRES && v->expire_timestamp >= v->commit_timestamp;
    int64_t time_ms = group_load_time(s, v->commit_timestamp);
    if (v->commit_timestamp > time_ms) {
        int64_t latest_ms = group_commit_time(s, key->topic, key->partition);
        time_ms = v->commit_timestamp < latest_ms ? v->commit_timestamp : latest_ms;
    }
    struct committed value = {
        .offset = v->offset,
        .leader_epoch = v->leader_epoch,
        .time_ms = time_ms,
        .metadata = v->metadata.n ? slice_own(v->metadata) : SLICE_NULL,
        .expires_ms = expires ? expiry(time_ms, v->commit_timestamp, v->expire_timestamp) : -1};
    row_set_committed(row, &value);
    row_set_last(row, 0, false, r->bytes.n);
    return 0;
}

static int load_group_gone(struct group_shard *s, const struct wire_group_metadata_key *key)
{
    struct group *g = group_find(s, key->group);
    if (g == NULL)
        return 0;
    members_free(g);
    members_init(g);
    group_set_record(g, SLICE_NULL, 0, 0);
    group_drop_if_unused(g);
    return 0;
}

static int load_group(struct group_shard *s, const struct wire_group_metadata_key *key,
                      const struct wire_group_metadata_value *v, const struct wire_record *r,
                      struct err *err)
{
    struct group *g = group_of_record(s, key->group, r);
    int rv = members_load(g, v, err);
    if (rv == 0)
        group_set_record(g, r->value, r->bytes.n, 0);
    if (g->share.is) /* the log does not show when workers last asked for records */
        g->used_ms = group_time_ms(s);
    group_drop_if_unused(g);
    return rv;
}

/* The message behind an int16. 1: *out is it; 0: its version is not known here. */
static int read_versioned(struct arena *a, enum wire_data kind, int16_t last, struct slice in,
                          int16_t *version, void **out, struct err *err)
{
    if (in.n < 2)
        return err_set(err, ERR_INVALID, "a value without a version");
    *version = (int16_t)be16_get(in.p);
    if (*version < 0 || *version > last)
        return 0;
    int rv = wire_decode_data(kind, *version, slice_of(in.p + 2, in.n - 2), a, out, err);
    return rv == 0 ? 1 : rv;
}

static int load_offset_record(struct group_shard *s, const struct wire_record *r, struct err *err)
{
    struct arena *a = &s->store->arena;
    struct slice body = slice_of(r->key.p + 2, r->key.n - 2);
    void *key, *value;
    int16_t version;
    int rv = wire_decode_data(WIRE_DATA_offset_commit_key, RECORD_OFFSET, body, a, &key, err);
    if (rv != 0)
        return rv;
    const struct wire_offset_commit_key *k = key;
    if (!group_id_fits(k->group) || k->topic.n > GROUP_TOPIC_MAX_BYTES)
        return err_set(err, ERR_INVALID, "a committed offset with a name that is too long");
    if (r->value.p == NULL)
        return load_offset_gone(s, k);
    rv = read_versioned(a, WIRE_DATA_offset_commit_value, OFFSET_VERSION_LAST, r->value, &version,
                        &value, err);
    if (rv <= 0) {
        s->stats.records_skipped += rv == 0;
        return rv;
    }
    const struct wire_offset_commit_value *v = value;
    if (v->metadata.n > INT16_MAX)
        return err_set(err, ERR_INVALID, "metadata of %zu bytes", v->metadata.n);
    return load_offset(s, k, version, v, r);
}

static int load_group_record(struct group_shard *s, const struct wire_record *r, struct err *err)
{
    struct arena *a = &s->store->arena;
    struct slice body = slice_of(r->key.p + 2, r->key.n - 2);
    void *key, *value;
    int16_t version;
    int rv = wire_decode_data(WIRE_DATA_group_metadata_key, RECORD_GROUP, body, a, &key, err);
    if (rv != 0)
        return rv;
    const struct wire_group_metadata_key *k = key;
    if (!group_id_fits(k->group))
        return err_set(err, ERR_INVALID, "a group id of %zu bytes", k->group.n);
    if (r->value.p == NULL)
        return load_group_gone(s, k);
    rv = read_versioned(a, WIRE_DATA_group_metadata_value, GROUP_VERSION_LAST, r->value, &version,
                        &value, err);
    if (rv <= 0) {
        s->stats.records_skipped += rv == 0;
        return rv;
    }
    return load_group(s, k, value, r, err);
}

static int load_record(struct group_shard *s, const struct wire_record *r, struct err *err)
{
    int kind = r->key.n >= 2 ? (int16_t)be16_get(r->key.p) : -1;
    arena_reset(&s->store->arena);
    if (kind == RECORD_OFFSET_FIRST || kind == RECORD_OFFSET)
        return load_offset_record(s, r, err);
    if (kind == RECORD_GROUP)
        return load_group_record(s, r, err);
    if (kind == RECORD_MEMBER)
        return modern_load_record(s, r, err);
    if (kind == GROUP_ENTRY_TRANSACTION || kind == GROUP_ENTRY_OFFSETS ||
        kind == GROUP_ENTRY_QUEUE || kind == GROUP_ENTRY_TOPIC || kind == GROUP_ENTRY_PARTITIONS ||
        kind == GROUP_ENTRY_RENAME || kind == GROUP_ENTRY_DELETED)
        entry_load(s, r);
    else
        s->stats.records_skipped++;
    return 0;
}

static int load_piece_or_record(struct group_shard *s, const struct wire_record *r, struct err *err)
{
    struct wire_record whole;
    if (r->key.n < 2 || be16_get(r->key.p) != RECORD_PIECE)
        return load_record(s, r, err);
    int rv = pieces_load(s->store, r, &whole, err);
    return rv == 1 ? load_record(s, &whole, err) : rv;
}

static int load_records(struct group_shard *s, const struct wire_batch *b, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record r;
    int rv, broken = 0;
    wire_record_iter_open(&it, b, GROUP_LOAD_MAX_BYTES, NULL, &s->store->unpacked, err);
    while ((rv = wire_record_next(&it, &r, err)) == 1) {
        rv = load_piece_or_record(s, &r, err);
        if (rv == 0)
            continue;
        err_wrap(err, "offset %lld", (long long)wire_record_offset(b, &r));
        broken = rv;
    }
    return rv != 0 ? rv : broken;
}

static int batch_check(const struct wire_batch *b, struct err *err)
{
    if (!wire_batch_crc_ok(b))
        return err_set(err, ERR_INVALID, "the batch's CRC does not match its bytes");
    if (wire_batch_codec(b) >= WIRE_CODECS_N || b->base_offset < 0 || b->records_count < 0 ||
        b->last_offset_delta < 0 || b->base_offset > INT64_MAX - INT32_MAX - 1)
        return err_set(err, ERR_INVALID, "the batch's header is invalid");
    return 0;
}

int group_shard_load(struct group_shard *s, struct slice batch, struct err *err)
{
    struct wire_batch b;
    ASSERT(!s->loaded);
    int rv = wire_batch_parse(batch, &b, err);
    if (rv == 0)
        rv = batch_check(&b, err);
    if (rv != 0)
        return ERR_INVALID;
    s->store->end_offset = wire_batch_last_offset(&b) + 1;
    if (b.attributes &
        WIRE_BATCH_CONTROL) /* what a marker does to offsets has records of its own */
        return 0;
    if (b.attributes & WIRE_BATCH_TRANSACTIONAL) {
        s->stats.records_skipped += (uint64_t)b.records_count;
        return 0;
    }
    clock_read_batch(s, b.max_timestamp);
    rv = load_records(s, &b, err);
    arena_reset(&s->store->arena);
    return rv == 0 || rv == ERR_LIMIT ? rv : ERR_INVALID;
}
