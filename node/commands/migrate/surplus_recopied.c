#include "commands/migrate/surplus_recopied.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "cli/internal.h"
#include "wire/site.h"

void recopied_init(struct recopied *r, const struct body_link_histories *sites)
{
    *r = (struct recopied){0};
    arena_init(&r->arena, 0);
    map_init(&r->primary_starts, 0);
    map_init(&r->emptied_below, 0);
    map_init(&r->chosen, 0);
    struct body_entries starts = body_read_entries(sites->partner.starts, &r->arena);
    BODY_EACH (start, starts)
        map_put(&r->primary_starts, slice_str(start->name),
                BODY_READ(integer, start->json, &r->arena));
}

void recopied_free(struct recopied *r)
{
    map_free(&r->primary_starts);
    map_free(&r->emptied_below);
    map_free(&r->chosen);
    arena_free(&r->arena);
}

static struct slice recopied_key(struct recopied *r, const char *topic_id, int32_t partition)
{
    return slice_str(arena_printf(&r->arena, "%s/%d", topic_id, partition));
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
            if (e->emptied_below == 0) /* release 0.5.0 does not report it */
                continue;
            int64_t *below = arena_alloc(&r->arena, sizeof *below);
            *below = e->emptied_below;
            bytes_clear(&id);
            base64url_add(&id, slice_of(e->topic_id, sizeof e->topic_id));
            map_put(&r->emptied_below, recopied_key(r, bytes_cstr(&id), e->partition), below);
        }
    }
    bytes_free(&id);
}

/* What a site has not reported counts in favour of saving the log. */
void recopied_consider(struct recopied *r, const struct save_topic *t, const struct bound *b,
                       int64_t shared_end, int64_t first_cut)
{
    struct slice key = recopied_key(r, t->id, b->partition);
    const int64_t *below = map_get(&r->emptied_below, key);
    const int64_t *primary_start = map_get(&r->primary_starts, key);
    int64_t start = b->offset[BOUND_START], end = b->offset[BOUND_END];
    bool starts_higher = start > (primary_start != NULL ? *primary_start : 0);
    /* A revoked commit changes shared records too (checkpoint_takes_batch). */
    int64_t changed_from = min_i64(shared_end, max_i64(first_cut, start));
    bool diverges_too_low = changed_from < min_i64(end, below != NULL ? *below : INT64_MAX);
    if (start < min_i64(shared_end, end) && (starts_higher || diverges_too_low))
        r->chosen_n += map_put(&r->chosen, key, r) == NULL;
}

bool recopied_is_chosen(struct recopied *r, const struct save_topic *t, const struct bound *b)
{
    return map_get(&r->chosen, recopied_key(r, t->id, b->partition)) != NULL;
}
