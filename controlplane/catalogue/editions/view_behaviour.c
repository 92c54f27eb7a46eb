/* Resolves the behaviour options of a view's objects. */
#include "base/check.h"
#include "catalogue/editions/origin.h"
#include "catalogue/groups/group_settings.h"

enum behaviour_choice view_topic_behaviour(const struct view *v, const struct view_topic *t,
                                           enum behaviour b)
{
    ASSERT(behaviour_owner(b) == BEHAVIOUR_OF_TOPIC);
    const struct view_topic *parent = view_parent(v, t), *owner = parent ? parent : t;
    int set = owner->contract ? owner->contract->behaviour[b] : BEHAVIOUR_UNSET;
    return behaviour_resolve((enum behaviour_choice)set, view_topic_comes_from_earlier(v, owner));
}

enum behaviour_choice view_webhook_behaviour(const struct view *v, const struct webhook *w,
                                             enum behaviour b)
{
    ASSERT(behaviour_owner(b) == BEHAVIOUR_OF_WEBHOOK);
    return behaviour_resolve((enum behaviour_choice)w->behaviour[b],
                             view_comes_from_earlier(v, ORIGIN_WEBHOOK, w->name));
}

enum behaviour_choice view_group_choice(const struct view *v, struct slice group, enum behaviour b)
{
    enum view_share_setting setting = share_setting_named(slice_str(behaviour_name(b)));
    ASSERT(setting < SHARE_SETTINGS);
    struct view_group settings = view_group_of(v, group);
    return behaviour_parse(b, settings.share.text[setting]);
}
