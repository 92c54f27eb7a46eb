#include "events/read/topic.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/history/skips.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/proofs/retired_keys.h"
#include "events/topic_schema.h"

enum { SCHEMAS_MAX = 1000 }; /* values that name further ones are shown as bytes */

struct read_schema {
    int32_t id;
    uint8_t guid[16];
    struct schema *compiled; /* a reference; NULL: it does not compile */
};

static struct schema *compiled(struct read_topic *t, const struct view_schema *s)
{
    for (size_t i = 0; i < t->schemas_n; i++)
        if (t->schema[i].id == s->id && memcmp(t->schema[i].guid, s->guid, sizeof s->guid) == 0)
            return t->schema[i].compiled;
    if (t->schemas_n == SCHEMAS_MAX)
        return NULL;
    MEM_ROOM(t->schema, t->schemas_n, t->schemas_cap, 4);
    struct read_schema *known = &t->schema[t->schemas_n++];
    *known = (struct read_schema){.id = s->id, .compiled = view_schema_compile(t->view, s)};
    memcpy(known->guid, s->guid, sizeof s->guid);
    return known->compiled;
}

static struct schema *find_schema(void *arg, const struct frame_name *name)
{
    struct read_topic *t = arg;
    const struct view_schema *s = topic_find_schema(t->view, t->origin, name);
    return s != NULL ? compiled(t, s) : NULL;
}

static const struct producer_key *find_key(void *arg, const char *kid)
{
    const struct read_topic *t = arg;
    const struct view_key *k = view_key_ever(t->view, slice_str(kid));
    return k != NULL ? k->key : NULL;
}

/* The records of a quarantine or a retry topic have the format and the signatures of its source. */
static void take_contract(struct read_topic *t)
{
    struct slice name = view_is_derived(t->topic) ? t->topic->parent.topic : t->topic->name;
    t->decoder.topic = t->topic->name;
    t->decoder.origin = name;
    t->origin = view_topic_by_name(t->view, name);
    t->decoder.kind = t->topic->kind;
    values_use_topic(&t->decoder.values, t->view, t->origin);
}

/* Returns whether the mask has changed. */
static bool take_mask(struct read_topic *t, const struct view *v, const struct view_topic *now)
{
    const struct view_topic *origin = t->is_masked ? view_mask_origin(v, now) : NULL;
    int64_t revision = origin != NULL ? view_schemas_revision(v, now) : 0;
    bool has_changed = origin != t->mask_origin || revision != t->mask_revision;
    t->mask_origin = origin;
    t->mask_revision = revision;
    return has_changed;
}

void read_topic_mask(struct read_topic *t)
{
    ASSERT(t->readers == 0 && !t->is_masked);
    t->is_masked = true;
    t->least_version = t->view->version;
    (void)take_mask(t, t->view, t->topic);
}

void read_topic_update(struct read_topic *t, struct feeds *all, const struct view *v)
{
    const struct view *old = t->view;
    const struct view_topic *now = view_topic_by_id(v, &t->id);
    bool has_changed = take_mask(t, v, now) || now != t->topic;
    for (int32_t i = 0; i < t->feeds_n && has_changed; i++)
        feed_clear(t->feed[i]);
    if (has_changed && (t->is_masked || (now != NULL && now->erasures != NULL)))
        t->least_version = v->version;
    t->view = view_ref(v);
    t->topic = now != NULL && !now->deleted && now->kept_until_ms == 0 ? now : NULL;
    if (old != NULL)
        view_unref(old);
    for (int32_t i = 0; i < t->feeds_n; i++)
        t->feed[i]->skips = SLICE_NULL; /* they were part of the old view */
    if (t->topic == NULL)
        return;
    take_contract(t);
    if (all == NULL)
        return;
    if (t->feeds_n < now->partitions_n)
        t->feed = mem_realloc(t->feed, (size_t)now->partitions_n * sizeof(struct feed *));
    for (; t->feeds_n < now->partitions_n; t->feeds_n++) {
        t->feed[t->feeds_n] = MEM_NEW(struct feed);
        feed_init(t->feed[t->feeds_n], all, t->feeds_n, t);
    }
    for (int32_t i = 0; i < t->feeds_n; i++) {
        t->feed[i]->tiered_end = view_tier(now, i).end;
        t->feed[i]->skips = view_skips(now);
    }
}

struct read_topic *read_topic_new(struct feeds *all, const struct view *v,
                                  const struct topic_id *id)
{
    struct read_topic *t = MEM_NEW(struct read_topic);
    t->id = *id;
    values_init(&t->decoder.values, find_schema, t);
    t->decoder.values.plain = true;
    t->decoder.find_key = find_key;
    read_topic_update(t, all, v);
    return t;
}

bool read_topic_has_demands(const struct read_topic *t)
{
    for (int32_t i = 0; i < t->feeds_n; i++)
        if (!LIST_EMPTY(&t->feed[i]->demands))
            return true;
    return false;
}

void read_topic_free(struct read_topic *t)
{
    for (int32_t i = 0; i < t->feeds_n; i++) {
        feed_close(t->feed[i]);
        mem_free(t->feed[i]);
    }
    for (size_t i = 0; i < t->schemas_n; i++)
        schema_unref(t->schema[i].compiled);
    item_decoder_free(&t->decoder);
    view_unref(t->view);
    mem_free(t->schema);
    mem_free(t->feed);
    mem_free(t);
}
