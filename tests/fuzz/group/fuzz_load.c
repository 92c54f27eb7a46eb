/* Hostile batches into a shard: the input is a list of records (each: length of the key, the key,
 * length of the value, the value), made into a good batch; or, with an odd first byte, the batch
 * itself. What was loaded is written once more and loaded again, and must be the same. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "group/group.h"
#include "wire/batch.h"

static void visit_group(void *arg, const struct group_fact *g)
{
    struct bytes *out = arg;
    bytes_add_slice(out, g->id);
    bytes_add_be32(out, (uint32_t)g->members_n);
    if (strcmp(g->type, "classic") == 0) /* the others begin an epoch with each coordinator */
        bytes_add_be32(out, (uint32_t)g->generation);
    bytes_add_slice(out, g->protocol_type);
    bytes_add_slice(out, g->protocol);
}

static void visit_offset(void *arg, const struct group_offset_fact *o)
{
    struct bytes *out = arg;
    bytes_add_slice(out, o->group);
    bytes_add_slice(out, o->topic);
    bytes_add_be32(out, (uint32_t)o->partition);
    bytes_add_be64(out, (uint64_t)o->offset);
    bytes_add_be64(out, (uint64_t)o->committed_ms);
    bytes_add_slice(out, o->metadata);
}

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

/* Rewrites s into `to`. */
static void copy(struct group_shard *s, struct group_shard *to)
{
    struct group_out out = {0};
    struct bytes batch = {0};
    int32_t n;
    int64_t time_ms, end = INT64_C(1) << 40;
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct group_config config = group_config_default();
    config.members_max = INT32_MAX;
    config.memory_max_bytes = 8 << 20;
    struct group_shard *a = group_shard_new(&config, 0, 1000);
    struct group_shard *b = group_shard_new(&config, 0, 1000);
    struct bytes batch = {0}, facts[2] = {{0}, {0}};
    struct err err;
    if (size == 0)
        goto done;
    if (data[0] & 1)
        bytes_add(&batch, data + 1, size - 1);
    else if (!build(slice_of(data + 1, size - 1), &batch))
        goto done;
    int rv = group_shard_load(a, bytes_slice(&batch), &err);
    group_shard_check_invariants(a);
    if (rv != 0)
        goto done;
    group_shard_loaded(a, 1000);
    group_shard_check_invariants(a);
    copy(a, b);
    group_shard_loaded(b, 1000);
    group_shard_check_invariants(b);
    struct group_stats x, y;
    group_shard_stats(a, &x);
    group_shard_stats(b, &y);
    ASSERT(x.groups == y.groups && x.members == y.members && x.offsets == y.offsets);
    group_each(a, visit_group, &facts[0]);
    group_each_offset(a, SLICE_NULL, visit_offset, &facts[0]);
    group_each(b, visit_group, &facts[1]);
    group_each_offset(b, SLICE_NULL, visit_offset, &facts[1]);
    ASSERT(slice_eq(bytes_slice(&facts[0]), bytes_slice(&facts[1])));
done:
    bytes_free(&batch);
    bytes_free(&facts[0]);
    bytes_free(&facts[1]);
    group_shard_free(a);
    group_shard_free(b);
    return 0;
}
