#include "commands/migrate/surplus_recopied.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "cli/internal.h"
#include "wire/site.h"

static void index_offsets(struct slice json, struct arena *a, struct map *out)
{
    struct body_entries entries = body_read_entries(json, a);
    map_init(out, 0);
    BODY_EACH (entry, entries)
        map_put(out, slice_str(entry->name), BODY_READ(integer, entry->json, a));
}

void recopied_init(struct recopied *r, const struct body_link_histories *sites)
{
    *r = (struct recopied){0};
    arena_init(&r->arena, 0);
    map_init(&r->emptied_below, 0);
    map_init(&r->held_tier_ends, 0);
    map_init(&r->chosen, 0);
    index_offsets(sites->partner.starts, &r->arena, &r->primary_starts);
    index_offsets(sites->partner.ends, &r->arena, &r->primary_ends);
    index_offsets(sites->partner.emptied_below, &r->arena, &r->primary_emptied_below);
    index_offsets(sites->partner.unchanged_below, &r->arena, &r->primary_unchanged_below);
}

void recopied_free(struct recopied *r)
{
    map_free(&r->primary_starts);
    map_free(&r->primary_ends);
    map_free(&r->primary_emptied_below);
    map_free(&r->primary_unchanged_below);
    map_free(&r->emptied_below);
    map_free(&r->held_tier_ends);
    map_free(&r->chosen);
    arena_free(&r->arena);
}

static struct slice recopied_key(struct recopied *r, const char *topic_id, int32_t partition)
{
    return slice_str(arena_printf(&r->arena, "%s/%d", topic_id, partition));
}

/* A leader that does not know the offset reports 0. */
static void note_reported(struct recopied *r, struct map *offsets, struct slice key, int64_t offset)
{
    if (offset != 0)
        map_put(offsets, key,
                memcpy(arena_alloc(&r->arena, sizeof offset), &offset, sizeof offset));
}

void recopied_ask_leaders(struct recopied *r, struct save *s)
{
    struct wire_site_request request = wire_site_request_default;
    struct bytes id = {0};
    struct err ignored;
    request.subject = WIRE_SITE_CUTS;
    for (int32_t i = 0; s->k.metadata != NULL && i < s->k.metadata->brokers_n; i++) {
        void *response = NULL;
        int rc = kafka_call(&s->k, s->k.metadata->brokers[i].node_id, WIRE_SITE, 0, &request,
                            &response, &ignored);
        const struct wire_site_response *got = response;
        for (int32_t k = 0; rc == 0 && k < got->ends_n; k++) {
            const struct wire_site_response_end *e = &got->ends[k];
            bytes_clear(&id);
            base64url_add(&id, slice_of(e->topic_id, sizeof e->topic_id));
            struct slice key = recopied_key(r, bytes_cstr(&id), e->partition);
            note_reported(r, &r->emptied_below, key, e->emptied_below);
            note_reported(r, &r->held_tier_ends, key, e->held_tier_end);
        }
    }
    bytes_free(&id);
}

static int64_t offset_or(const struct map *offsets, struct slice key, int64_t absent)
{
    const int64_t *offset = map_get(offsets, key);
    return offset != NULL ? *offset : absent;
}

void recopied_consider(struct recopied *r, const struct save_topic *t, const struct bound *b,
                       int64_t shared_end, bool is_one_failover)
{
    struct slice key = recopied_key(r, t->id, b->partition);
    int64_t start = b->offset[BOUND_START], end = b->offset[BOUND_END];
    bool starts_higher = start > offset_or(&r->primary_starts, key, 0);
    /* The log gets the primary's settings before it is aligned. */
    int64_t below = max_i64(offset_or(&r->emptied_below, key, INT64_MAX),
                            offset_or(&r->primary_emptied_below, key, 0));
    /* Whatever the primary has appended may revoke shared commits (checkpoint_takes_batch). Its
     * list of cuts does not rule that out, because it lacks markers that are tiered or compacted.
     */
    int64_t changed_from = offset_or(&r->primary_ends, key, 0) > shared_end ? start : shared_end;
    bool keeps_tier = is_one_failover && offset_or(&r->held_tier_ends, key, INT64_MAX) <=
                                             offset_or(&r->primary_unchanged_below, key, 0);
    bool diverges_too_low = !keeps_tier && changed_from < min_i64(end, below);
    if (start < min_i64(shared_end, end) && (starts_higher || diverges_too_low))
        r->chosen_n += map_put(&r->chosen, key, r) == NULL;
}

bool recopied_is_chosen(struct recopied *r, const struct save_topic *t, const struct bound *b)
{
    return map_get(&r->chosen, recopied_key(r, t->id, b->partition)) != NULL;
}
