/* The record of a group: read, checked, written again, read again. */
#include "group/internal.h"

static struct group *load(struct group_shard *s, int16_t version, struct slice in)
{
    struct arena a;
    struct err err;
    void *v;
    arena_init(&a, 0);
    struct group *g = NULL;
    if (wire_decode_data(WIRE_DATA_group_metadata_value, version, in, &a, &v, &err) == 0) {
        g = group_create(s, SLICE_LIT("g"), NULL);
        int rc = members_load(g, v, &err);
        members_check_invariants(g);
        if (rc != 0)
            g = NULL;
    }
    arena_free(&a);
    return g;
}

static void write(const struct group *g, struct bytes *out)
{
    struct arena a;
    struct wire_group_metadata_value v;
    arena_init(&a, 0);
    members_encode(g, &a, &v);
    ASSERT(wire_encode_data(WIRE_DATA_group_metadata_value, 3, &v, out) == 0);
    arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1)
        return 0;
    struct group_config config = group_config_default();
    struct group_shard *s = group_shard_new(&config, 0, 0), *again = group_shard_new(&config, 0, 0);
    struct bytes first = {0}, second = {0};
    struct group *g = load(s, data[0] % 5, slice_of(data + 1, size - 1));
    if (g) {
        write(g, &first);
        struct group *h = load(again, 3, bytes_slice(&first));
        ASSERT(h != NULL);
        write(h, &second);
        ASSERT(slice_eq(bytes_slice(&first), bytes_slice(&second)));
    }
    struct group_out out = {0};
    group_shard_loaded(s, 1000);
    group_shard_check_invariants(s);
    for (int i = 0; i < 50 && group_shard_deadline_ms(s) < INT64_MAX; i++) {
        group_shard_tick(s, group_shard_deadline_ms(s), &out);
        group_shard_check_invariants(s);
    }
    group_out_free(&out);
    bytes_free(&first);
    bytes_free(&second);
    group_shard_free(s);
    group_shard_free(again);
    return 0;
}
