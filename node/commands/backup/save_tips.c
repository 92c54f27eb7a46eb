#include "commands/backup/save_tips.h"

#include "base/check.h"

enum { LIST_OFFSETS_VERSION = 7, LATEST = -1 };

static void take_response(const struct wire_list_offsets_response *r, struct save_tip *const *tip,
                          size_t n)
{
    size_t at = 0;
    for (int32_t i = 0; i < r->topics_n; i++) {
        for (int32_t k = 0; k < r->topics[i].partitions_n && at < n; k++) {
            const struct wire_list_offsets_response_partition *got = &r->topics[i].partitions[k];
            struct save_tip *t = tip[at++];
            t->is_confirmed = got->error_code == 0 && got->partition_index == t->bound->partition &&
                              slice_eq(r->topics[i].name, t->bound->topic) &&
                              got->leader_epoch == t->saved.epoch && got->batch_crc == t->saved.crc;
        }
    }
}

static void ask_leader(struct kafka *k, int32_t leader, struct save_tip *const *tip, size_t n)
{
    struct wire_list_offsets_request_topic t[SAVE_TIPS_MAX];
    struct wire_list_offsets_request_partition p[SAVE_TIPS_MAX];
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    struct err ignored;
    void *response = NULL;
    req.topics = t;
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !slice_eq(tip[i]->bound->topic, tip[i - 1]->bound->topic)) {
            t[req.topics_n] = wire_list_offsets_request_topic_default;
            t[req.topics_n].name = tip[i]->bound->topic;
            t[req.topics_n++].partitions = &p[i];
        }
        p[i] = wire_list_offsets_request_partition_default;
        p[i].partition_index = tip[i]->bound->partition;
        p[i].timestamp = LATEST; /* for a node that ignores batch_before */
        p[i].batch_before = tip[i]->saved.end;
        t[req.topics_n - 1].partitions_n++;
    }
    if (kafka_call(k, leader, WIRE_LIST_OFFSETS, LIST_OFFSETS_VERSION, &req, &response, &ignored) ==
        0)
        take_response(response, tip, n);
}

void save_tips_confirm(struct save *s, struct save_tip *const *tip, size_t n)
{
    ASSERT(n <= SAVE_TIPS_MAX);
    struct save_tip *asked[SAVE_TIPS_MAX];
    int32_t leader[SAVE_TIPS_MAX];
    struct err ignored;
    if (n == 0 || kafka_metadata(&s->k, false, &ignored) != 0)
        return;
    for (size_t i = 0; i < n; i++) {
        const struct bound *b = tip[i]->bound;
        if (reach_is_lost(&s->reach, b->topic, b->partition) ||
            kafka_leader(&s->k, b->topic, b->partition, &leader[i], &ignored) != 0)
            leader[i] = -1;
    }
    for (size_t first = 0; first < n; first++) {
        int32_t node = leader[first];
        size_t asked_n = 0;
        for (size_t i = first; i < n && node >= 0; i++) {
            if (leader[i] != node)
                continue;
            leader[i] = -1;
            asked[asked_n++] = tip[i];
        }
        if (asked_n > 0)
            ask_leader(&s->k, node, asked, asked_n);
    }
}

/* The tip of the partition's latest history, if the log may have that batch. Otherwise `end` is 0.
 */
static struct manifest_tip saved_tip(struct save *s, const struct bound *b)
{
    const struct manifest_topic *t = manifest_topic(&s->m, (const char *)b->topic.p);
    if (t == NULL || !t->seen || (size_t)b->partition >= t->partitions_n || b->unreachable != NULL)
        return (struct manifest_tip){0};
    struct manifest_tip tip = kept_latest(&t->partition[b->partition])->tip;
    bool is_in_log = tip.end > b->offset[BOUND_START] && tip.end <= b->offset[BOUND_END];
    return is_in_log ? tip : (struct manifest_tip){0};
}

bool save_tip_holds(struct save *s, const struct bound *b, struct manifest_tip saved)
{
    struct save_tip *asked[SAVE_TIPS_MAX];
    size_t at = (size_t)(b - s->bound), n = 0;
    ASSERT(at < s->bounds_n);
    if (s->tip == NULL)
        s->tip = arena_zalloc(&s->notes, s->bounds_n, sizeof *s->tip);
    for (size_t i = at; i < s->bounds_n && s->tip[i].bound == NULL && n < SAVE_TIPS_MAX; i++) {
        s->tip[i] = (struct save_tip){.bound = &s->bound[i], .saved = saved_tip(s, &s->bound[i])};
        if (s->tip[i].saved.end > 0)
            asked[n++] = &s->tip[i];
    }
    save_tips_confirm(s, asked, n);
    return s->tip[at].is_confirmed && save_tips_are_equal(s->tip[at].saved, saved);
}
