#include "catalogue/config.h"
#include "catalogue/internal.h"
#include "policy/delivery/dead_letters.h"

int64_t view_ladder_delay_ms(const struct view_topic *t)
{
    return config_own_number(t, VIEW_LADDER_DELAY);
}

const struct view_topic *view_ladder_topic(const struct view *v, const struct ladder_name *l,
                                           int rung)
{
    char room[LADDER_NAME_SIZE];
    struct slice name = ladder_name_of(l, rung, room);
    const struct view_topic *t = name.p ? view_topic_live(v, name) : NULL;
    return t && view_is_ladder(t) ? t : NULL;
}

const struct view_topic *view_dead_letters(const struct view *v, struct slice topic,
                                           struct slice group)
{
    char spelled[LADDER_NAME_SIZE], room[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = topic, .group = ladder_group_spell(group, spelled)};
    const struct view_topic *t = l.group.n > 0 ? view_ladder_topic(v, &l, LADDER_DEAD) : NULL;
    struct slice fallback = t ? SLICE_NULL : dead_letters_fallback_name(&l, room);
    if (fallback.p)
        t = view_topic_live(v, fallback);
    return t && view_is_ladder(t) ? t : NULL;
}

bool view_ladder_is_wanted(const struct view *v, struct slice name)
{
    struct view_resolved r = view_resolve(v, name);
    return r.hands_back && !view_topic_live(v, name) &&
           (size_t)r.parent.rung <= r.of->contract->retry.n;
}
