#include "catalogue/config.h"
#include "catalogue/internal.h"
#include "policy/dead_letters.h"

bool view_ladder_name(const struct view_topic *t, struct ladder_name *out)
{
    return view_is_ladder(t) && derived_name_parse(view_topic_name(t), out);
}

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

static const struct view_topic *with_contract(const struct view *v, struct slice name,
                                              struct ladder_name *l)
{
    bool is_named = ladder_name_parse(name, l);
    if (!is_named && derived_name_parse(name, l)) { /* a fallback name is not reserved */
        const struct view_topic *t = view_topic_live(v, name);
        is_named = t && view_is_ladder(t);
    }
    const struct view_topic *of = is_named ? view_topic_live(v, l->topic) : NULL;
    return of && of->contract ? of : NULL;
}

const struct view_topic *view_ladder_origin(const struct view *v, struct slice name,
                                            struct ladder_name *out)
{
    const struct view_topic *of = with_contract(v, name, out);
    if (!of)
        return NULL;
    const struct view_topic *t = view_topic_live(v, name);
    return (t ? view_is_ladder(t) : of->contract->retry.n > 0) ? of : NULL;
}

bool view_ladder_is_wanted(const struct view *v, struct slice name)
{
    struct ladder_name l;
    const struct view_topic *of = view_ladder_origin(v, name, &l);
    return of && !view_topic_live(v, name) && (size_t)l.rung <= of->contract->retry.n;
}

bool view_ladder_allows(const struct ladder_name *l, struct access_need need, struct slice name,
                        view_ladder_asks *may, void *arg)
{
    char room[LADDER_NAME_SIZE];
    bool writes = need.operation == ACCESS_WRITE;
    bool of_records = writes || need.operation == ACCESS_READ;
    if (!of_records && need.operation != ACCESS_DESCRIBE)
        return may(arg, need, name);
    if (!may(arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, l->topic))
        return !of_records && may(arg, need, name);
    return may(arg, (struct access_need){ACCESS_READ, ACCESS_GROUP}, ladder_group(l, room)) ||
           (!writes && may(arg, need, name));
}

bool view_may_hand_back(const struct view *v, view_ladder_asks *may, void *arg)
{
    if (!may(arg, (struct access_need){ACCESS_READ, ACCESS_GROUP}, SLICE_NULL))
        return false;
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!t->deleted && t->contract && t->contract->retry.n &&
            may(arg, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, t->name))
            return true;
    }
    return false;
}

bool view_ladder_returns(const struct view *v, struct slice name)
{
    struct ladder_name l;
    return v->restore != RESTORE_NONE && with_contract(v, name, &l) && !view_topic_live(v, name);
}
