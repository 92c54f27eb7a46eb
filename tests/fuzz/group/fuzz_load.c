/* Hostile batches into a shard: the input is a list of records (each: length of the key, the key,
 * length of the value, the value), made into a good batch; or, with an odd first byte, the batch
 * itself, which gets its length and CRC if that byte's next bit is set. What was loaded, also
 * beside broken records, is written once more and loaded again, and must be the same. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "group/group.h"
#include "wire/batch.h"

#include <stdlib.h>

enum { NOW_MS = 1000, LENGTH_AT = 8, LENGTH_FROM = 12, TICKS_MAX = 4 };

/* Where the rewrite's batches stand. */
static const int64_t REWRITE_OFFSET = INT64_C(1) << 40;

/* ---- the cluster has one topic ---- */

static uint64_t topics_version(const void *arg)
{
    (void)arg;
    return 1;
}

static size_t topics_count(const void *arg)
{
    (void)arg;
    return 1;
}

static void topics_at(const void *arg, size_t i, struct group_topic *out)
{
    (void)arg;
    (void)i;
    *out = (struct group_topic){.name = SLICE_LIT("t"), .partitions_n = 4};
    memset(out->id, 1, sizeof out->id);
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    topics_at(arg, 0, out);
    return slice_eq(name, out->name);
}

static bool counts_partitions(const void *arg)
{
    (void)arg;
    return true;
}

static const struct group_topics TOPICS = {
    .version = topics_version, .count = topics_count, .at = topics_at, .find = topics_find};

/* ---- what a shard holds ---- */

/* Groups and offsets are in no order: a group that is written at the end of loading stands before
 * those that the rewrite repeats. */
struct facts {
    struct bytes *fact;
    size_t n, cap;
};

static struct bytes *fact_add(struct facts *all, uint8_t kind)
{
    MEM_ROOM(all->fact, all->n, all->cap, 8);
    struct bytes *out = &all->fact[all->n++];
    *out = (struct bytes){0};
    bytes_add_u8(out, kind);
    return out;
}

static void visit_group(void *arg, const struct group_fact *g)
{
    struct bytes *out = fact_add(arg, 'g');
    bytes_add_slice(out, g->id);
    bytes_add_be32(out, (uint32_t)g->members_n);
    if (strcmp(g->type, "classic") == 0) /* the others begin an epoch with each coordinator */
        bytes_add_be32(out, (uint32_t)g->generation);
    bytes_add_slice(out, g->protocol_type);
    bytes_add_slice(out, g->protocol);
}

static void visit_offset(void *arg, const struct group_offset_fact *o)
{
    struct bytes *out = fact_add(arg, 'o');
    bytes_add_slice(out, o->group);
    bytes_add_slice(out, o->topic);
    bytes_add_be32(out, (uint32_t)o->partition);
    bytes_add_be64(out, (uint64_t)o->offset);
    bytes_add_be64(out, (uint64_t)o->committed_ms);
    bytes_add_slice(out, o->metadata);
}

static int by_bytes(const void *a, const void *b)
{
    return slice_cmp(bytes_slice(a), bytes_slice(b));
}

static struct facts facts_of(const struct group_shard *s)
{
    struct facts all = {0};
    group_each(s, visit_group, &all);
    group_each_offset(s, SLICE_NULL, visit_offset, &all);
    if (all.n > 1)
        qsort(all.fact, all.n, sizeof *all.fact, by_bytes);
    return all;
}

static void compare(const struct group_shard *a, const struct group_shard *b)
{
    struct group_stats x, y;
    group_shard_stats(a, &x);
    group_shard_stats(b, &y);
    ASSERT(x.groups == y.groups && x.members == y.members && x.offsets == y.offsets);
    struct facts first = facts_of(a), second = facts_of(b);
    ASSERT(first.n == second.n);
    for (size_t i = 0; i < first.n; i++) {
        ASSERT(by_bytes(&first.fact[i], &second.fact[i]) == 0);
        bytes_free(&first.fact[i]);
        bytes_free(&second.fact[i]);
    }
    mem_free(first.fact);
    mem_free(second.fact);
}

/* ---- the input ---- */

static bool next_slice(struct slice *in, struct slice *out)
{
    if (in->n < 2)
        return false;
    size_t n = be16_get(in->p);
    *in = slice_of(in->p + 2, in->n - 2);
    if (n == 0xffff) {
        *out = SLICE_NULL;
        return true;
    }
    n = n < in->n ? n : in->n;
    *out = slice_of(in->p, n);
    *in = slice_of(in->p + n, in->n - n);
    return true;
}

static bool build(struct slice in, struct bytes *batch)
{
    struct wire_batch_builder bb;
    struct slice key, value;
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    while (next_slice(&in, &key) && next_slice(&in, &value))
        wire_batch_builder_add(&bb, 1000, key, value, NULL, 0);
    bool any = bb.records_count > 0;
    if (any)
        ASSERT(wire_batch_builder_finish(&bb, batch, NULL) == 0);
    wire_batch_builder_free(&bb);
    return any;
}

static bool batch_of(struct slice in, struct bytes *batch)
{
    if (in.n < 2)
        return false;
    if (!(in.p[0] & 1))
        return build(slice_of(in.p + 1, in.n - 1), batch);
    bytes_add(batch, in.p + 1, in.n - 1);
    if (in.p[0] & 2 && batch->n >= WIRE_BATCH_HEADER_BYTES) {
        be32_put(batch->p + LENGTH_AT, (uint32_t)(batch->n - LENGTH_FROM));
        wire_batch_set_crc(batch->p, batch->n);
    }
    return true;
}

/* ---- a shard's life ---- */

/* Rewrites s into `to`. */
static void copy(struct group_shard *s, struct group_shard *to)
{
    struct group_out out = {0};
    struct bytes batch = {0};
    int32_t n;
    int64_t time_ms, end = REWRITE_OFFSET;
    struct err err;
    group_shard_rewrite(s);
    while (group_shard_take(s, 5000, &batch, &n, &time_ms)) {
        wire_batch_set_base_offset(batch.p, end);
        ASSERT(group_shard_load(to, bytes_slice(&batch), &err) == 0);
        group_shard_appended(s, end);
        end += n;
        group_shard_committed(s, end, 5000, &out);
        bytes_clear(&batch);
    }
    ASSERT(group_shard_rewritten(s) >= 0);
    bytes_free(&batch);
    group_out_free(&out);
}

/* Nobody comes: sessions end, and offsets expire. */
static void pass_time(struct group_shard *s)
{
    struct group_out out = {0};
    for (int i = 0; i < TICKS_MAX; i++) {
        group_shard_tick(s, group_shard_deadline_ms(s), &out);
        group_shard_check_invariants(s);
    }
    group_out_free(&out);
}

static bool ends_before_rewrite(struct slice batch)
{
    struct wire_batch b;
    return wire_batch_parse(batch, &b, NULL) == 0 && b.base_offset < REWRITE_OFFSET - INT32_MAX;
}

static void play(struct slice batch, struct group_shard *a, struct group_shard *b)
{
    struct err err;
    int rv = group_shard_load(a, batch, &err);
    group_shard_check_invariants(a);
    if (rv == ERR_LIMIT || !ends_before_rewrite(batch)) /* after any other the broker goes on */
        return;
    group_shard_loaded(a, NOW_MS);
    group_shard_check_invariants(a);
    copy(a, b);
    group_shard_loaded(b, NOW_MS);
    group_shard_check_invariants(b);
    compare(a, b);
    pass_time(b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct group_config config = group_config_default();
    config.members_max = INT32_MAX;
    config.memory_max_bytes = 8 << 20;
    config.topics = &TOPICS;
    config.counts_partitions = counts_partitions;
    struct group_shard *a = group_shard_new(&config, 0, NOW_MS);
    struct group_shard *b = group_shard_new(&config, 0, NOW_MS);
    struct bytes batch = {0};
    if (batch_of(slice_of(data, size), &batch))
        play(bytes_slice(&batch), a, b);
    bytes_free(&batch);
    group_shard_free(a);
    group_shard_free(b);
    return 0;
}
