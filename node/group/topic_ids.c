#include "group/topic_ids.h"
#include "group/added_partitions.h"
#include "group/internal.h"

#include "base/log.h"

bool group_has_topic_id(struct group_shard *s, struct slice topic)
{
    return entry_value(s, GROUP_ENTRY_TOPIC, topic).p != NULL;
}

void topic_forget_offsets(struct group_shard *s, struct slice topic)
{
    int64_t offsets = 0;
    waiting_offsets_drop(s, SLICE_NULL, topic, -1);
    waiting_offsets_write(s);
    write_hide_topic(s->store, topic);
    for (struct group *g = s->first; g; g = g->next) {
        struct topic_row *t = topic_row_find(g, topic);
        for (struct offset_row *row = t ? t->first : NULL; row; row = row->topic_next) {
            write_offset_gone(row);
            row_clear_committed(row);
            offsets++;
        }
    }
    if (offsets > 0)
        log_event(LOG_INFO, "groups", "offsets of a deleted topic removed", LOG_S("topic", topic),
                  LOG_I("offsets", offsets));
    if (group_has_topic_id(s, topic))
        group_entry_put(s, GROUP_ENTRY_TOPIC, topic, SLICE_NULL, NULL);
}

void group_record_topic(struct group_shard *s, struct slice topic)
{
    if (!s->config.topic_id)
        return;
    struct slice id = s->config.topic_id(s->config.topics_arg, topic);
    if (id.n > 0 && !slice_eq(id, entry_value(s, GROUP_ENTRY_TOPIC, topic)))
        group_entry_put(s, GROUP_ENTRY_TOPIC, topic, id, NULL);
    added_record_topic(s, topic);
}

struct topic_check {
    struct group_shard *shard;
    group_topic_test *is_deleted;
};

static void drop_if_deleted(void *arg, struct slice topic, struct slice id)
{
    const struct topic_check *check = arg;
    const struct group_config *config = &check->shard->config;
    if (!slice_eq(id, config->topic_id(config->topics_arg, topic)) &&
        check->is_deleted(config->topics_arg, id))
        topic_forget_offsets(check->shard, topic);
}

void group_reconcile_topics(struct group_shard *s, group_topic_test *is_deleted)
{
    group_entry_each(s, GROUP_ENTRY_TOPIC, drop_if_deleted, &(struct topic_check){s, is_deleted});
    for (const struct group *g = s->first; g; g = g->next)
        for (const struct topic_row *t = g->first_topic; t; t = t->next)
            group_record_topic(s, t->name);
}
