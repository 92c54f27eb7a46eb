#include "group/topic_ids.h"
#include "group/internal.h"

void topic_forget_offsets(struct group_shard *s, struct slice topic)
{
    waiting_offsets_drop(s, SLICE_NULL, topic, -1);
    waiting_offsets_write(s);
    write_hide_topic(s->store, topic);
    for (struct group *g = s->first; g; g = g->next) {
        struct topic_row *t = topic_row_find(g, topic);
        for (struct offset_row *row = t ? t->first : NULL; row; row = row->topic_next) {
            write_offset_gone(row);
            row_clear_committed(row);
        }
    }
    if (entry_value(s, GROUP_ENTRY_TOPIC, topic).p)
        group_entry_put(s, GROUP_ENTRY_TOPIC, topic, SLICE_NULL, NULL);
}

void group_record_topic(struct group_shard *s, struct slice topic)
{
    if (!s->config.topic_id || entry_value(s, GROUP_ENTRY_TOPIC, topic).p)
        return;
    struct slice id = s->config.topic_id(s->config.topics_arg, topic);
    if (id.n > 0)
        group_entry_put(s, GROUP_ENTRY_TOPIC, topic, id, NULL);
}

static void drop_if_replaced(void *arg, struct slice topic, struct slice id)
{
    struct group_shard *s = arg;
    if (!slice_eq(id, s->config.topic_id(s->config.topics_arg, topic)))
        topic_forget_offsets(s, topic);
}

void group_reconcile_topics(struct group_shard *s)
{
    group_entry_each(s, GROUP_ENTRY_TOPIC, drop_if_replaced, s);
    for (const struct group *g = s->first; g; g = g->next)
        for (const struct topic_row *t = g->first_topic; t; t = t->next)
            group_record_topic(s, t->name);
}
