#include "admit/selection.h"

#include "base/mem.h"
#include "catalogue/groups/view_groups.h"
#include "events/read/topic.h"
#include "events/webhook_filter.h"

struct admit_selection {
    struct read_topic *topic;
    int32_t partition;
    struct filter filter;
    bool is_valid;
    struct arena arena; /* the filter's */
};

struct admit_selection *admit_selection_new(const struct view *v, struct slice group,
                                            const struct view_topic *t, int32_t partition)
{
    const struct view_document *d = view_group_webhook(v, group, t->name);
    if (!d)
        return NULL;
    struct admit_selection *s = MEM_NEW(struct admit_selection);
    struct err err = {0};
    s->topic = read_topic_new(NULL, v, &t->id);
    s->partition = partition;
    arena_init(&s->arena, 0);
    s->is_valid = webhook_filter(&d->document->webhook, &s->arena, &s->filter, &err) == 0;
    return s;
}

bool admit_selection_has(struct admit_selection *s, const struct wire_batch *batch,
                         const struct wire_record *record, int64_t offset)
{
    if (!s)
        return true;
    struct chunk chunk = {.partition = s->partition};
    struct chunk_record r = {.offset = offset, .wire = *record};
    r.stamped = (batch->attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0;
    r.time_ms = r.stamped ? batch->max_timestamp : wire_record_timestamp(batch, record);
    arena_init(&chunk.arena, 0);
    bool has = s->is_valid &&
               filter_matches(&s->filter, (struct item_ref){&s->topic->decoder, &chunk, &r});
    arena_free(&chunk.arena);
    return has;
}

void admit_selection_free(struct admit_selection *s)
{
    if (!s)
        return;
    read_topic_free(s->topic);
    arena_free(&s->arena);
    mem_free(s);
}
