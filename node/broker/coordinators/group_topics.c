/* Gives group coordinators access to the view's topics and group settings. */
#include "base/minmax.h"
#include "broker/coordinators/groups.h"
#include "broker/coordinators/waiting_groups.h"
#include "catalogue/kept_records.h"

static const struct view *view_of(const void *arg)
{
    return ((const struct broker *)arg)->view;
}

static void tell(const struct view_topic *t, struct group_topic *out)
{
    *out = (struct group_topic){.name = t->name, .partitions_n = t->partitions_n};
    memcpy(out->id, t->id.bytes, sizeof out->id);
}

static uint64_t topics_version(const void *arg)
{
    return view_definitions_version(view_of(arg));
}

static uint64_t leaders_version(const void *arg)
{
    return view_of(arg)->version;
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    const struct view_topic *t = view_topic_by_name(view_of(arg), name);
    if (!t || t->deleted)
        return false;
    tell(t, out);
    return true;
}

static struct slice topics_id(const void *arg, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(view_of(arg), name);
    if (!t || t->deleted)
        t = view_topic_kept(view_of(arg), name);
    return t ? slice_of(t->id.bytes, sizeof t->id.bytes) : SLICE_LIT("");
}

static size_t topics_count(const void *arg)
{
    return view_of(arg)->topics_n;
}

static void topics_at(const void *arg, size_t i, struct group_topic *out)
{
    tell(view_topic_at(view_of(arg), i), out);
}

static void set_timing(const void *arg, struct slice group_id, struct group_timing *timing)
{
    struct view_group g = view_group_of(view_of(arg), group_id);
    if (timing->share) {
        g.ms[GROUP_SESSION_TIMEOUT] = g.share.value[SHARE_SESSION_TIMEOUT];
        g.ms[GROUP_HEARTBEAT_INTERVAL] = g.share.value[SHARE_HEARTBEAT_INTERVAL];
    }
    if (g.ms[GROUP_SESSION_TIMEOUT])
        timing->session_timeout_ms = g.ms[GROUP_SESSION_TIMEOUT];
    if (g.ms[GROUP_HEARTBEAT_INTERVAL])
        timing->heartbeat_interval_ms = g.ms[GROUP_HEARTBEAT_INTERVAL];
}

static bool share_divides(const void *arg, struct slice group_id)
{
    return !view_group_of(view_of(arg), group_id).share.value[SHARE_ASSIGN_ALL];
}

static int32_t topics_leader(const void *arg, struct slice topic, int32_t partition)
{
    const struct view_partition *p = &view_topic_by_name(view_of(arg), topic)->partition[partition];
    return p->leader < 0 && p->replicas_n > 0 ? p->replicas[0] : p->leader;
}

/* The commit's time tells its history, because many clients commit no leader epoch, or always 0. An
 * epoch can only show that the commit is newer. A change far in the future is ignored, so that a
 * wrong clock cannot send a group back again and again. A fact without an offset and a time gets
 * the earliest time that a commit of the present history can have. */
static void adjust_offset(const void *arg, struct group_offset_fact *o)
{
    const struct broker *b = arg;
    const struct view_topic *t = view_topic_by_name(b->view, o->topic);
    struct partition_history h = t ? view_history(t, o->partition) : (struct partition_history){0};
    while (h.n > 0 && h.change[h.n - 1].time_ms > b->time_ms + GROUP_TIME_SET_MS)
        h.n--;
    if (o->offset < 0 && o->committed_ms == 0)
        for (int32_t i = 0; i < h.n; i++)
            o->committed_ms = max_i64(o->committed_ms, h.change[i].time_ms);
    int32_t epoch = history_epoch_at(h, o->committed_ms);
    epoch = o->leader_epoch > epoch ? o->leader_epoch : epoch;
    if (history_changed_since(h, epoch) &&
        history_locate(h, o->offset, epoch, &o->offset) != HISTORY_PENDING)
        o->leader_epoch = -1; /* the log may no longer have it, even if it has the records */
}

/* A deleted topic may be brought back. */
static bool keeps_offsets(const void *arg, struct slice topic)
{
    return view_topic_kept(view_of(arg), topic) != NULL;
}

/* The newest record of a key in a compacted topic has no limit on its age. */
static int64_t retention_ms(const void *arg, struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(view_of(arg), topic);
    if (!t || t->deleted)
        return 0;
    return t->cleanup == CLEANUP_DELETE ? view_longest_retention_ms(view_of(arg), t) : -1;
}

/* The broker is not const for this, because its index is made when it is first needed. */
static bool may_have_records(const void *arg, struct slice group_id)
{
    return waiting_group_may_have_records((struct broker *)(uintptr_t)arg, group_id);
}

static bool counts_partitions(const void *arg)
{
    return view_allows(view_of(arg), FEATURE_ADDED_PARTITIONS);
}

static int64_t node_held_bytes(const void *arg, const struct holder *holder)
{
    const struct broker *b = arg;
    int64_t bytes = 0;
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->shard)
            bytes += group_held_bytes(c->shard, holder);
    return bytes;
}

void groups_show_topics(const struct broker *b, struct group_config *config)
{
    static const struct group_topics topics = {topics_version, topics_find, topics_count,
                                               topics_at};
    config->topics = &topics;
    config->set_timing = set_timing;
    config->share_divides = share_divides;
    config->leader_of = topics_leader;
    config->leaders_version = leaders_version;
    config->adjust_offset = adjust_offset;
    config->topic_id = topics_id;
    config->retention_ms = retention_ms;
    config->may_have_records = may_have_records;
    config->counts_partitions = counts_partitions;
    config->node_held_bytes = node_held_bytes;
    config->topics_arg = b;
    config->keeps = keeps_offsets;
    config->keeps_arg = b;
}
