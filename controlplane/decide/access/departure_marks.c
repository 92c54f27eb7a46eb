#include "decide/access/access.h"

#include "catalogue/access/team_names.h"
#include "decide/plan_waiting.h"
#include "decide/soft_delete.h"
#include "policy/attachments.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"

bool departure_is_noted(struct plan *p, enum departure what, struct slice name)
{
    return map_get(&p->departed[what], name) != NULL;
}

struct slice departure_parent_name(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_live(v, name);
    struct ladder_name ladder;
    struct slice parent;
    if (pattern_is_prefix(name))
        return SLICE_NULL;
    if (t || (t = view_topic_kept(v, name)))
        return view_is_derived(t) ? t->parent.topic : SLICE_NULL;
    if (quarantine_name(name, &parent) || attachment_store_name(name, &parent))
        return parent;
    return ladder_name_parse(name, &ladder) ? ladder.topic : SLICE_NULL;
}

const struct view_topic *departure_of_name(struct plan *p, enum departure what, struct slice name)
{
    struct slice parent = departure_parent_name(p->v, name);
    return map_get(&p->departed[what], parent.n ? parent : name);
}

static void note(struct plan *p, enum departure what, struct slice name, const void *value)
{
    map_put(&p->departed[what], name, (void *)(uintptr_t)value);
    p->has_departures = true;
}

static void note_principal(struct plan *p, struct slice name)
{
    note(p, DEPARTURE_PRINCIPAL, name, p);
    waiting_withdraw_naming(p, name);
}

void departures_note_user(struct plan *p, struct slice user)
{
    note_principal(p, user);
}

void departures_note_team(struct plan *p, struct slice team)
{
    note_principal(p, slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(team))));
}

void departures_note_topic(struct plan *p, const struct view_topic *t, bool is_kept)
{
    struct slice name = view_topic_name(t);
    if (!is_kept)
        note(p, DEPARTURE_TOPIC, name, p);
    if (!view_is_derived(t) && !soft_delete_is_reset(p))
        note(p, is_kept ? DEPARTURE_NAME_KEPT : DEPARTURE_NAME, name, t);
}
