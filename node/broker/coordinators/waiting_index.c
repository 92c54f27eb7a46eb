#include "broker/coordinators/waiting_groups.h"

struct waiting_index {
    uint64_t definitions_version;
    struct map groups; /* ID -> struct waiting_topic */
    struct arena arena;
};

void waiting_index_free(struct broker *b)
{
    struct waiting_index *index = b->coordinators.waiting.index;
    if (!index)
        return;
    map_free(&index->groups);
    arena_free(&index->arena);
    mem_free(index);
    b->coordinators.waiting.index = NULL;
}

static struct waiting_index *index_new(struct broker *b)
{
    struct waiting_index *index = MEM_NEW(struct waiting_index);
    index->definitions_version = view_definitions_version(b->view);
    map_init(&index->groups, 0);
    arena_init(&index->arena, 0);
    for (size_t i = 0; i < b->view->topics_n; i++) {
        char room[LADDER_NAME_SIZE];
        const struct view_topic *t = view_topic_at(b->view, i);
        if (!view_is_ladder(t))
            continue;
        if (index->groups.n == 0) /* clients choose the keys */
            map_init(&index->groups, broker_random(b));
        struct waiting_topic *item = arena_zalloc(&index->arena, 1, sizeof *item);
        item->id = t->id;
        item->next = map_put(&index->groups, ladder_group(&t->parent, room), item);
    }
    return index;
}

const struct waiting_topic *waiting_topics_of(struct broker *b, struct slice group)
{
    struct waiting_index **index = &b->coordinators.waiting.index;
    if (*index && (*index)->definitions_version != view_definitions_version(b->view))
        waiting_index_free(b);
    if (!*index)
        *index = index_new(b);
    return map_get(&(*index)->groups, group);
}

bool waiting_group_may_have_records(struct broker *b, struct slice group)
{
    for (const struct waiting_topic *item = waiting_topics_of(b, group); item; item = item->next) {
        const struct topic_row *t = topic_by_id(b, item->id.bytes);
        if (!t || b->now_ms >= t->surveyed.empty_until_ms)
            return true;
    }
    return false;
}
