#include "harness/moving.h"
#include "harness/tiered.h"

#include "broker/coordinators/groups.h"

#include <inttypes.h>

static struct model_topic *source_of(struct moving *m, const struct moving_topic *t)
{
    return &m->source.now.topic[t->index];
}

static int linked_generation(const struct moving_topic *t)
{
    return t->view->link->source_id[0];
}

static int64_t copied_end(const struct moving_topic *t, int32_t partition)
{
    return t->copy.status.state < LINK_PROMOTED
               ? t->copy.partition[partition].end
               : link_partition(t->view->link, partition).end_offset;
}

/* A promotion cannot be exact if the source changes while the topic is sealed, or later. */
static bool is_orderly(const struct moving_topic *t)
{
    return !t->copy.status.is_forced && t->changed_us < t->copy.entered_us[LINK_SEALED];
}

/* ---- The copy (95, 97) ---- */

static bool was_replaced(const struct model_log *now, int64_t offset, int32_t tag)
{
    for (struct model_log *l = now->older; l && l->generation == now->generation; l = l->older)
        if (offset < l->end && model_at(l, offset)->tag == tag)
            return true;
    return false;
}

bool moving_is_prefix(const struct moving_topic *t, int32_t partition, struct model_log *l)
{
    const struct moving_partition *p = &t->copy.partition[partition];
    int64_t first = link_partition(t->view->link, partition).first_offset,
            end = copied_end(t, partition);
    if (l->generation != linked_generation(t) || end > l->end || first > l->start)
        return false;
    for (int64_t at = l->base; at < end; at++) {
        const struct model_record *r = model_at(l, at);
        int32_t tag = p->record[at - p->base].tag;
        int32_t wanted = at >= first && r->fate == MODEL_COMMITTED ? r->tag : 0;
        if (at < first && (tag == 0 || tag == r->tag)) /* it may have been copied before a gap */
            continue;
        if (at < first && was_replaced(l, at, tag)) /* the gap stands for the other record */
            continue;
        if (r->fate == MODEL_OPEN || (tag != wanted && (tag != 0 || !r->is_removed)))
            return false;
    }
    return true;
}

struct moving_scan {
    struct moving *moving;
    struct moving_topic *topic;
    const struct partition *replica;
};

static void note_records(const struct moving_scan *s, const struct wire_batch *b)
{
    struct moving_topic *t = s->topic;
    struct moving_partition *p = &t->copy.partition[s->replica->index];
    enum link_state state = t->copy.status.state;
    bool was_promoted = state == LINK_PROMOTED || state == LINK_REVERTING;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    (void)wire_record_iter_open(&it, b, INT32_MAX, NULL, &scratch, NULL);
    while (wire_record_next(&it, &r, NULL) == 1) {
        int64_t at = wire_record_offset(b, &r) - p->base;
        int32_t tag = model_tag_of(b, &r);
        if (at < 0 || at >= MODEL_OFFSETS_MAX || was_promoted != (tag >= MOVING_LOCAL_TAG) ||
            state == LINK_REVERTED || (!was_promoted && b->producer_id >= 0)) {
            cluster_violation(s->moving->source.cluster,
                              "%s is %s, and gets record %d of producer %" PRId64, t->name,
                              link_state_name(state), tag, b->producer_id);
            break;
        }
        p->record[at].tag = tag;
        rules_check_record(t, tag);
        p->record[at].fate =
            b->attributes & WIRE_BATCH_TRANSACTIONAL ? MODEL_OPEN : MODEL_COMMITTED;
        s->moving->copied += !was_promoted;
    }
    bytes_free(&scratch);
}

static bool note_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct moving_scan *s = arg;
    struct moving_partition *p = &s->topic->copy.partition[s->replica->index];
    struct wire_batch b;
    if (base_offset >= s->replica->high_watermark || wire_batch_parse(bytes, &b, NULL))
        return false;
    b.base_offset = base_offset;
    p->end = wire_batch_last_offset(&b) + 1;
    if (!(b.attributes & WIRE_BATCH_CONTROL)) {
        note_records(s, &b);
        return true;
    }
    if (s->topic->copy.status.state < LINK_PROMOTED)
        cluster_violation(s->moving->source.cluster, "%s gets a marker before its promotion",
                          s->topic->name);
    for (int i = 0; i < MODEL_OFFSETS_MAX; i++) /* there is one transactional producer */
        if (p->record[i].fate == MODEL_OPEN)
            p->record[i].fate = exact_marker_commits(&b) ? MODEL_COMMITTED : MODEL_ABORTED;
    return true;
}

/* The last log of the topic that was linked. */
static struct model_log *linked_log(struct moving *m, const struct moving_topic *t,
                                    int32_t partition)
{
    struct model_log *l = source_of(m, t)->log[partition];
    while (l && l->generation != linked_generation(t))
        l = l->older;
    return l;
}

static void check_replica(struct moving *m, struct moving_topic *t, const struct sim_node *n,
                          const struct partition *replica)
{
    struct cluster *c = m->source.cluster;
    struct moving_partition *p = &t->copy.partition[replica->index];
    struct model_log *l = linked_log(m, t, replica->index);
    if (tiered_log_start(c, replica->log) > (l ? l->start : 0))
        cluster_violation(c, "node %d has deleted records of %s/%d that the source has not",
                          n->at + 1, t->name, replica->index);
    if (replica->high_watermark <= p->end)
        return;
    if (l && t->copy.status.state < LINK_PROMOTED)
        p->base = l->base;
    (void)tiered_scan(c, n, replica->log, p->end, note_batch, &(struct moving_scan){m, t, replica});
    while (l && !moving_is_prefix(t, replica->index, l))
        l = l->older;
    if (!l && t->copy.status.state < LINK_PROMOTED)
        cluster_violation(c, "%s/%d up to %" PRId64 " is no prefix of a history of the source",
                          t->name, replica->index, p->end);
}

const struct topic_row *moving_row_at(const struct sim_node *n, const struct moving_topic *t)
{
    const struct topic_row *row =
        n->serving && t->view ? topic_by_name(n->broker, t->view->name) : NULL;
    return row && memcmp(&row->view->id, &t->copy.id, sizeof t->copy.id) == 0 ? row : NULL;
}

void moving_check_logs(struct moving *m, const struct sim_node *n)
{
    for (struct moving_topic *t = m->topic; t < m->topic + MODEL_TOPICS; t++) {
        const struct topic_row *row = moving_row_at(n, t);
        for (int32_t i = 0; row && i < row->view->partitions_n; i++)
            if (row->partition[i])
                check_replica(m, t, n, row->partition[i]);
    }
}

/* ---- Groups (99) ---- */

/* Returns false if the group has no coordinator that is up to date. A missing offset is -1. */
static bool find_offset(struct moving *m, const struct moving_topic *t, int32_t partition,
                        int group, struct group_offset_fact *out)
{
    struct cluster *c = m->source.cluster;
    struct slice id = slice_str(model_group_names[group]);
    int node = true_coordinator(c, model_group_names[group]);
    struct coordinator *found;
    if (node < 0 || !c->node[node].serving ||
        c->node[node].broker->view->version != m->view->version ||
        groups_find(c->node[node].broker, id, false, &found))
        return false;
    if (!group_offset_find(found->shard, id, t->view->name, partition, out))
        *out = (struct group_offset_fact){.offset = -1, .is_copied = true};
    return true;
}

static void check_offset(struct moving *m, struct moving_topic *t, int32_t partition, int group)
{
    struct cluster *c = m->source.cluster;
    struct moving_position *known = &t->copy.partition[partition].position[group];
    const struct model_offset *theirs = &m->source.offset[group][t->index][partition];
    int64_t end = copied_end(t, partition);
    struct group_offset_fact o;
    const char *wrong = NULL;
    if (!find_offset(m, t, partition, group, &o))
        return;
    if (o.metadata.n == 1 && o.metadata.p[0] < m->source.offset_metadata[t->index]) {
        wrong = "is that of a deleted topic";
    } else if (!o.is_copied) {
        if (!known->is_own || known->offset != o.offset)
            *known = (struct moving_position){true, o.offset, c->now_us,
                                              known->is_own ? known->first_us : c->now_us};
    } else if (known->is_own) {
        wrong = "replaces its own commit";
    } else if (o.offset > end) {
        wrong = "is beyond the end";
    } else if (t->copy.status.state >= LINK_PROMOTED && is_orderly(t) && theirs->committed_us &&
               theirs->committed_us < t->copy.entered_us[LINK_SEALED] &&
               o.offset != min_i64(theirs->offset, end)) {
        wrong = "is not the source's after the promotion";
    }
    if (wrong)
        cluster_violation(c, "the offset %" PRId64 " of the group %s in %s/%d %s", o.offset,
                          model_group_names[group], t->name, partition, wrong);
}

void moving_check_offsets(struct moving *m, struct moving_topic *t)
{
    for (int32_t i = 0; i < t->view->partitions_n; i++)
        for (int g = 0; g < MODEL_GROUPS; g++)
            check_offset(m, t, i, g);
}

/* ---- Reverts (100) ---- */

void moving_reset_source(struct moving *m, const struct moving_topic *t)
{
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        for (int g = 0; g < MODEL_GROUPS; g++) {
            struct model_offset *theirs = &m->source.offset[g][t->index][i];
            struct group_offset_fact o;
            if (find_offset(m, t, i, g, &o) && !o.is_copied && o.offset < copied_end(t, i))
                theirs->offset = theirs->previous = min_i64(theirs->offset, o.offset);
        }
    }
}

static bool is_committed(const struct moving_record *r)
{
    return r->tag != 0 && r->fate == MODEL_COMMITTED;
}

static bool must_return(const struct moving_topic *t, const struct moving_partition *p,
                        const struct moving_record *r)
{
    for (const struct moving_record *newer = r + 1;
         t->index == MODEL_COMPACTED && newer < p->record + (p->end - p->base); newer++)
        if (is_committed(newer) && newer->tag % MODEL_KEYS == r->tag % MODEL_KEYS)
            return false;
    return r->tag != 0 && r->fate != MODEL_ABORTED;
}

/* Passes the records that may be left out, up to the one with this tag. NULL: none is left. */
static struct moving_record *next_returned(struct moving_topic *t, int32_t partition, int32_t tag)
{
    struct moving_partition *p = &t->copy.partition[partition];
    for (p->returned = max_i64(p->returned, copied_end(t, partition)); p->returned < p->end;) {
        struct moving_record *r = &p->record[p->returned++ - p->base];
        if (r->tag == tag || must_return(t, p, r))
            return r;
    }
    return NULL;
}

void moving_check_produced(struct kafka_model *source, int topic, int32_t partition, int32_t tag)
{
    struct moving *m = (struct moving *)source;
    struct moving_topic *t = &m->topic[topic];
    moving_check_states(m);
    struct moving_record *r = next_returned(t, partition, tag);
    m->returned++;
    if (t->copy.status.state == LINK_REVERTING && r && r->tag == tag && is_committed(r))
        r->is_returned = true;
    else
        cluster_violation(
            source->cluster,
            "%s/%d is %s, and the source gets record %d, which is not the next committed one",
            t->name, partition, link_state_name(t->copy.status.state), tag);
}

static void check_translated(struct moving *m, const struct moving_topic *t, int32_t partition,
                             int group)
{
    const struct moving_partition *p = &t->copy.partition[partition];
    const struct moving_position *own = &p->position[group];
    int64_t wanted = min_i64(own->offset, copied_end(t, partition));
    int64_t found = m->source.offset[group][t->index][partition].offset;
    if (!own->is_own || own->seen_us >= t->copy.entered_us[LINK_REVERTING])
        return;
    if (t->copy.status.handover.merges)
        handover_check_position(m, t, partition, group);
    if (!is_orderly(t))
        return;
    for (int64_t at = wanted; at < own->offset; at++)
        wanted += p->record[at - p->base].is_returned;
    if (found != wanted)
        cluster_violation(m->source.cluster,
                          "the revert of %s/%d leaves the group %s at %" PRId64 ", not at %" PRId64,
                          t->name, partition, model_group_names[group], found, wanted);
}

void moving_check_committed(struct kafka_model *source, int topic, int32_t partition, int group)
{
    struct moving *m = (struct moving *)source;
    const struct moving_topic *t = &m->topic[topic];
    cluster_trace(source->cluster, "source: the link commits %" PRId64 " for %s in %s/%d",
                  source->offset[group][topic][partition].offset, model_group_names[group], t->name,
                  partition);
    if (!t->copy.entered_us[LINK_REVERTING])
        cluster_violation(source->cluster, "the source gets an offset for %s without a revert",
                          t->name);
    else if (t->copy.status.state == LINK_REVERTED)
        check_translated(m, t, partition, group);
}

static void check_reverted(struct moving *m, struct moving_topic *t)
{
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        const struct moving_record *r = next_returned(t, i, -1);
        if (r)
            cluster_violation(m->source.cluster, "%s/%d is reverted without record %d", t->name, i,
                              r->tag);
        for (int g = 0; g < MODEL_GROUPS; g++)
            check_translated(m, t, i, g);
    }
}

/* ---- States (96, 98) ---- */

static bool has_lost_served(const struct model_log *l)
{
    for (int64_t kept = INT64_MAX; l; l = l->older) {
        kept = min_i64(kept, l->kept);
        if (l->served > kept)
            return true;
    }
    return false;
}

static bool has_reason(struct moving *m, const struct moving_topic *t)
{
    const struct link_status *s = &t->copy.status;
    const struct model_topic *source = source_of(m, t);
    if (source->generation != linked_generation(t))
        return true;
    if (s->cause == LINK_CAUSE_TRUNCATED)
        return has_lost_served(source->log[s->partition]);
    if (s->cause == LINK_CAUSE_EXPIRED) {
        const struct model_log *l = source->log[s->partition];
        struct partition_link row = link_partition(t->view->link, s->partition);
        int64_t position = max_i64(copied_end(t, s->partition), row.first_offset);
        bool may_have_replaced = l->start == position && l->epoch > row.source_epoch;
        return t->has_reader && (l->start > position || may_have_replaced);
    }
    return s->cause == LINK_CAUSE_WRITTEN && !is_orderly(t);
}

static bool has_everything(struct moving *m, const struct moving_topic *t)
{
    const struct model_topic *source = source_of(m, t);
    for (int32_t i = 0; i < source->partitions_n; i++)
        if (copied_end(t, i) != source->log[i]->end || !moving_is_prefix(t, i, source->log[i]))
            return false;
    return source->partitions_n == t->view->partitions_n;
}

static void check_promoted(struct moving *m, const struct moving_topic *t)
{
    for (int32_t i = 0; i < t->view->partitions_n; i++)
        if (copied_end(t, i) != t->copy.partition[i].end)
            cluster_violation(m->source.cluster, "%s/%d is promoted with a wrong end", t->name, i);
    if (is_orderly(t) && !has_everything(m, t))
        cluster_violation(m->source.cluster, "%s is promoted, but differs from the source",
                          t->name);
}

/* The link has looked at the groups only after the source's start had passed the copy. */
static void check_gaps(struct moving *m, struct moving_topic *t)
{
    for (int32_t i = 0; i < t->view->partitions_n; i++) {
        struct moving_partition *p = &t->copy.partition[i];
        int64_t n = link_partition(t->view->link, i).gaps.n;
        for (int g = 0; n > p->gaps_n && g < MODEL_GROUPS; g++)
            if (p->position[g].is_own && p->position[g].first_us < p->overtaken_us)
                cluster_violation(m->source.cluster, "%s/%d skips records that the group %s reads",
                                  t->name, i, model_group_names[g]);
        if (n > p->gaps_n)
            cluster_trace(m->source.cluster, "link: %s/%d has a gap", t->name, i);
        p->gaps_n = n;
    }
}

static void check_state(struct moving *m, struct moving_topic *t)
{
    struct cluster *c = m->source.cluster;
    if (memcmp(&t->view->id, &t->copy.id, sizeof t->copy.id) != 0) {
        memset(&t->copy, 0, sizeof t->copy);
        t->copy.id = t->view->id;
        m->source.offset_metadata[t->index]++; /* tells the offsets of the copies apart */
        t->copy.status.state = LINK_STATES;
    }
    check_gaps(m, t);
    struct link_status old = t->copy.status, now = t->view->link->status;
    t->copy.status = now;
    if (old.state == now.state && old.cause == now.cause)
        return;
    const char *cause = now.cause ? link_cause_text(&now, &c->arena) : "";
    cluster_trace(c, "link: %s is %s %s", t->name, link_state_name(now.state), cause);
    t->copy.entered_us[now.state] = c->now_us;
    m->entered[now.state]++;
    handover_check_state(m, t, &old);
    if (now.cause && !has_reason(m, t))
        cluster_violation(c, "%s is %s for a false reason: %s", t->name, link_state_name(now.state),
                          cause);
    if (now.state == LINK_PROMOTED && old.state < LINK_PROMOTED)
        check_promoted(m, t);
    if (now.state == LINK_REVERTED)
        check_reverted(m, t);
}

void moving_check_states(struct moving *m)
{
    const struct view *old = m->view;
    m->view = catalogue_view(m->source.cluster->truth);
    for (struct moving_topic *t = m->topic; m->view != old && t < m->topic + MODEL_TOPICS; t++) {
        t->view = view_topic_by_name(m->view, slice_str(t->name));
        if (t->view)
            check_state(m, t);
    }
    view_unref(old);
}

/* ---- Progress (101) ---- */

static const char *left_to_follow(struct moving *m, const struct moving_topic *t, int32_t partition)
{
    struct cluster *c = m->source.cluster;
    const struct model_log *l = source_of(m, t)->log[partition];
    struct group_offset_fact o;
    for (int i = 0; i < c->nodes; i++) {
        const struct topic_row *row = moving_row_at(&c->node[i], t);
        const struct partition *p =
            row && partition < row->view->partitions_n ? row->partition[partition] : NULL;
        if (p && (plog_end_offset(p->log) != l->end || tiered_log_start(c, p->log) != l->start))
            return "a replica has another start or end than the source";
    }
    for (int g = 0; g < MODEL_GROUPS; g++) {
        const struct model_offset *theirs = &m->source.offset[g][t->index][partition];
        if (theirs->committed_us && (!find_offset(m, t, partition, g, &o) ||
                                     (o.is_copied && o.offset != min_i64(theirs->offset, l->end))))
            return "a group's offset is not copied";
    }
    return NULL;
}

static bool has_settings(const struct view_topic *v, const struct model_topic *source)
{
    for (size_t i = 0; i < v->config_n; i++)
        if (slice_eq_str(v->config[i].name, "max.message.bytes"))
            return slice_to_int(v->config[i].value, INT32_MAX) == source->max_message_bytes;
    return false;
}

const char *moving_left_over(struct moving *m, struct moving_topic *t)
{
    const struct link_status *s = &t->copy.status;
    const struct model_topic *source = source_of(m, t);
    const char *left = handover_left_over(m, t);
    if (left || s->cause || s->state == LINK_REVERTED)
        return left;
    if (s->state == LINK_PROMOTED) {
        for (int32_t i = 0; !s->is_forced && i < source->partitions_n; i++)
            if (source->log[i]->end > copied_end(t, i))
                return "a late write is not reported";
        return NULL;
    }
    if (s->state != LINK_FOLLOWING)
        return "that does not end";
    if (!has_everything(m, t) || !has_settings(t->view, source))
        return "it differs from the source";
    for (int32_t i = 0; !left && i < source->partitions_n; i++)
        left = left_to_follow(m, t, i);
    return left;
}
