/* `<topic>.objects`: a compacted topic without a contract that holds the objects of another topic
 * (docs/internals/gateway.md). */
#include "decide/plan_steps.h"

#include "base/codec.h"
#include "catalogue/config.h"
#include "decide/placing.h"
#include "decide/soft_delete.h"

#include <inttypes.h>

enum {
    NAME_MAX_BYTES = 249,
    CHUNK_PARTITIONS_MAX = 16,
    COMPACTION_LAG_MAX_MS = 6 * 3600000,
};

static const char lag_setting[] = "max.compaction.lag.ms";

static struct slice store_name(struct plan *p, struct slice topic)
{
    return slice_str(arena_printf(&p->arena, "%.*s" ATTACHMENT_STORE_SUFFIX, SLICE_FMT(topic)));
}

const char *object_store_obstacle(struct plan *p, struct slice topic)
{
    struct slice name = store_name(p, topic);
    const struct view_topic *t = view_topic_live(p->v, name);
    struct slice other = t ? SLICE_NULL : topic_collision(p, name);
    struct ladder_name l;
    if (name.n > NAME_MAX_BYTES)
        return arena_printf(&p->arena, "a topic with attachments has a name of at most %zu bytes",
                            NAME_MAX_BYTES - (sizeof ATTACHMENT_STORE_SUFFIX - 1));
    if (ladder_name_parse(name, &l))
        return "the name of the topic's object store would be that of a retry topic";
    if (soft_delete_says(p, other))
        return soft_delete_says(p, other);
    if ((t && !view_is_object_store(t)) || other.p || plan_document(p, DOCUMENT_TOPIC, name))
        return arena_printf(&p->arena, "attachments need the name %.*s, but the topic %.*s uses it",
                            SLICE_FMT(name), SLICE_FMT(other.p ? other : name));
    return NULL;
}

/* One for the index, and one for the chunks of each of the topic's partitions. */
static int32_t partitions_for(const struct contract *k)
{
    return 1 + (k->partitions < CHUNK_PARTITIONS_MAX ? k->partitions : CHUNK_PARTITIONS_MAX);
}

/* How soon the space of a removed object returns. Each round of compaction reads the partition, so
 * rounds are frequent only where data is short-lived. */
static int64_t lag_for(const struct contract *k)
{
    int64_t ms = attachments_unused_ms(k);
    if (k->retention.time_ms > 0 && k->retention.time_ms < ms)
        ms = k->retention.time_ms;
    return ms < COMPACTION_LAG_MAX_MS ? ms : COMPACTION_LAG_MAX_MS;
}

static void put_setting(struct plan *p, struct slice id, const char *name, int64_t value)
{
    struct row r =
        config_row(id, slice_str(name), slice_str(arena_printf(&p->arena, "%" PRId64, value)));
    facts_put_any(&p->facts, &r);
}

static void put_settings(struct plan *p, struct slice id, const struct contract *k)
{
    put_setting(p, id, "min.insync.replicas", k->min_insync_replicas);
    put_setting(p, id, lag_setting, lag_for(k));
}

static void create_store(struct plan *p, const struct contract *k)
{
    struct slice name = store_name(p, k->name);
    struct topic_id id = topic_new_id(p, name);
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = name;
    r.cell[TOPIC_ID].b = arena_copy(&p->arena, slice_of(id.bytes, sizeof id.bytes));
    r.cell[TOPIC_VERSION].i = topic_first_version(p, name);
    r.cell[TOPIC_SCHEMA_ID].i = VIEW_OBJECT_STORE_SCHEMA_ID;
    r.cell[TOPIC_CREATED].i = r.cell[TOPIC_UPDATED].i = p->r->now_ms;
    facts_put(&p->facts, &r, 0);
    topic_put_claim(p, name);
    topic_put_partitions(p, r.cell[TOPIC_ID].b, NULL, partitions_for(k), k->replicas);
    put_settings(p, r.cell[TOPIC_ID].b, k);
    plan_change_fields(
        p, "create", DOCUMENT_TOPIC, name,
        slice_str(arena_printf(&p->arena, "{\"pointer\":\"/partitions\",\"old\":null,\"new\":%d}",
                               partitions_for(k))));
}

static void add_field(struct bytes *fields, const char *pointer, int64_t old, int64_t now)
{
    if (old != now)
        bytes_printf(fields, "%s{\"pointer\":\"%s\",\"old\":%" PRId64 ",\"new\":%" PRId64 "}",
                     fields->n ? "," : "", pointer, old, now);
}

/* Keeps the store as durable as its topic, also after uploads were switched off. */
static void adjust_store(struct plan *p, const struct contract *k, const struct view_topic *store)
{
    struct slice id = slice_of(store->id.bytes, sizeof store->id.bytes);
    int32_t replicas = placing_replicas_of(p, store);
    bool grows = partitions_for(k) > store->partitions_n, resized = k->replicas != replicas;
    struct bytes fields = {0};
    if (grows)
        add_field(&fields, "/partitions", store->partitions_n, partitions_for(k));
    add_field(&fields, "/replicas", replicas, k->replicas);
    add_field(&fields, "/min_insync_replicas", store->min_insync_wanted, k->min_insync_replicas);
    add_field(&fields, "/configs/max.compaction.lag.ms", config_own_number(store, lag_setting),
              lag_for(k));
    if (fields.n == 0)
        return;
    struct row row = topic_row_of(p, store);
    facts_put(&p->facts, &row, leaf_of(store)->rev);
    if (grows)
        topic_put_partitions(p, id, store, partitions_for(k), k->replicas);
    put_settings(p, id, k);
    if (resized || k->min_insync_replicas != store->min_insync_wanted)
        placing_topic(p, store, k->min_insync_replicas, resized ? k->replicas : 0);
    plan_change_fields(p, "update", DOCUMENT_TOPIC, store->name,
                       arena_copy(&p->arena, bytes_slice(&fields)));
    bytes_free(&fields);
}

/* Records that a change rejects are reported with the other rules, in plan_producers.c. */
static void report_impacts(struct plan *p, const struct contract *was, const struct contract *now)
{
    char text[TIME_TEXT_SIZE];
    if (attachments_are_stored(was) && !attachments_are_stored(now))
        plan_impact(p, IMPACT_ATTACHMENTS_OFF, DOCUMENT_TOPIC, now->name, -1,
                    "uploads will be rejected; stored objects stay readable until their records "
                    "are gone");
    if (attachments_are_allowed(was) && !attachments_are_allowed(now))
        plan_impact(p, IMPACT_ATTACHMENTS_UNCHECKED, DOCUMENT_TOPIC, now->name, -1,
                    "the header " ATTACHMENT_HEADER " will no longer be validated, so consumers "
                    "may receive references to missing objects or to any URL");
    if (!attachments_are_stored(was) || !attachments_are_stored(now))
        return;
    size_text(now->attachments.max_bytes, text);
    if (now->attachments.max_bytes < was->attachments.max_bytes)
        plan_impact(p, IMPACT_ATTACHMENTS_SMALLER, DOCUMENT_TOPIC, now->name, -1,
                    "attachments.max_size: uploads larger than %s will be rejected", text);
    duration_text(attachments_unused_ms(now), text);
    if (attachments_unused_ms(now) < attachments_unused_ms(was))
        plan_impact(p, IMPACT_ATTACHMENTS_SHORTER, DOCUMENT_TOPIC, now->name, -1,
                    "attachments.unused: objects that no record names will be removed %s after "
                    "their upload",
                    text);
}

void plan_objects(struct plan *p, int index, const struct contract *k)
{
    const struct view_topic *old = view_topic_live(p->v, k->name);
    const struct view_topic *store = old ? view_object_store(p->v, old) : NULL;
    if (old && old->contract)
        report_impacts(p, old->contract, k);
    if (store)
        adjust_store(p, k, store);
    if (store || !attachments_are_stored(k))
        return;
    const char *obstacle = object_store_obstacle(p, k->name);
    if (obstacle)
        plan_violation(p, index, VIOLATION_ATTACHMENTS_NAME, "/attachments", "%s", obstacle);
    else
        create_store(p, k);
}

bool object_store_is_named(struct plan *p, int index, struct slice name)
{
    const struct view_topic *t = view_topic_live(p->v, name);
    if (!t || !view_is_object_store(t))
        return false;
    plan_violation(p, index, VIOLATION_ATTACHMENTS_NAME, "/name",
                   "%.*s holds the objects of another topic and cannot have a contract",
                   SLICE_FMT(name));
    return true;
}

bool object_store_is_not(struct plan *p, const struct view_topic *t)
{
    if (!view_is_object_store(t))
        return true;
    outcome_set(p->out, ERR_DENIED, "attachments.in-use",
                "%.*s holds the objects of %.*s, and is changed, deleted and undeleted only with "
                "that topic",
                SLICE_FMT(view_topic_name(t)), SLICE_FMT(t->parent.topic));
    return false;
}
