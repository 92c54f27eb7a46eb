/* Decides changes to the settings of one consumer group. */
#include "catalogue/groups/group_settings.h"
#include "catalogue/internal.h"
#include "decide/decisions.h"

enum { ID_MAX_BYTES = 1024, MS_MAX = 3600000 };

static bool change_share(struct plan *p, enum view_share_setting s, struct slice value,
                         struct view_group *g)
{
    if (share_setting_set(&g->share, s, value))
        return true;
    outcome_set(p->out, ERR_INVALID, "config.invalid", "%s must be %s", view_share_setting_name(s),
                share_setting_values(s, &p->arena));
    return false;
}

static void reject_name(struct plan *p)
{
    const char *names =
        arena_printf(&p->arena, "%s, %s", view_group_setting_name(GROUP_SESSION_TIMEOUT),
                     view_group_setting_name(GROUP_HEARTBEAT_INTERVAL));
    for (enum view_share_setting s = SHARE_SESSION_TIMEOUT; s < SHARE_SETTINGS; s++)
        names = arena_printf(&p->arena, "%s, %s", names, view_share_setting_name(s));
    outcome_set(p->out, ERR_INVALID, "config.invalid", "a group supports only the settings %s",
                names);
}

static bool change(struct plan *p, const struct view_config *config, struct view_group *g)
{
    static const int32_t least_ms[GROUP_SETTINGS] = {100, 10};
    enum view_group_setting s = GROUP_SESSION_TIMEOUT;
    while (s < GROUP_SETTINGS && !slice_eq_str(config->name, view_group_setting_name(s)))
        s++;
    if (s == GROUP_SETTINGS) {
        enum view_share_setting share = share_setting_named(config->name);
        if (share < SHARE_SETTINGS)
            return change_share(p, share, config->value, g);
        reject_name(p);
        return false;
    }
    g->ms[s] = config->value.p ? (int32_t)slice_to_int(config->value, MS_MAX) : 0;
    if (config->value.p == NULL || g->ms[s] >= least_ms[s])
        return true;
    outcome_set(p->out, ERR_INVALID, "config.invalid", "%s must be a number from %d to %d",
                view_group_setting_name(s), least_ms[s], MS_MAX);
    return false;
}

static bool settings_ok(struct plan *p, const struct view_group *g, bool is_new)
{
    int32_t session_ms = g->ms[GROUP_SESSION_TIMEOUT];
    int32_t share_ms = g->share.value[SHARE_SESSION_TIMEOUT];
    if (g->id.n == 0 || g->id.n > ID_MAX_BYTES || slice_find(g->id, '\0'))
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "a group with settings must have an id of 1 to %d bytes without NUL",
                    ID_MAX_BYTES);
    else if ((session_ms && g->ms[GROUP_HEARTBEAT_INTERVAL] >= session_ms) ||
             (share_ms && g->share.value[SHARE_HEARTBEAT_INTERVAL] >= share_ms))
        outcome_set(p->out, ERR_INVALID, "config.invalid",
                    "a group's session timeout must be longer than its heartbeat interval");
    else if (is_new && p->v->groups_n >= GROUPS_MAX)
        outcome_set(p->out, ERR_LIMIT, "groups.too-many",
                    "%d groups have settings of their own, which is the limit", GROUPS_MAX);
    else
        return true;
    return false;
}

static int64_t number_of(const struct view_group *g)
{
    return (int64_t)g->ms[GROUP_SESSION_TIMEOUT] << 32 | g->ms[GROUP_HEARTBEAT_INTERVAL];
}

void decide_group_settings(struct plan *p)
{
    const struct request *r = p->r;
    struct view_group was = view_group_of(p->v, r->name), g = was;
    plan_set_action(p, "group.configure");
    if (r->group.replace_configs)
        g = (struct view_group){.id = was.id};
    for (size_t i = 0; i < r->group.config_n; i++)
        if (!change(p, &r->group.config[i], &g))
            return;
    struct slice share = share_settings_encode(&g.share, &p->arena);
    struct slice share_was = share_settings_encode(&was.share, &p->arena);
    if ((number_of(&g) == number_of(&was) && slice_eq(share, share_was)) ||
        !settings_ok(p, &g, number_of(&was) == 0 && share_was.n == 0))
        return;
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Group/%.*s", SLICE_FMT(r->name))));
    for (enum view_group_setting s = GROUP_SESSION_TIMEOUT; s < GROUP_SETTINGS; s++)
        if (g.ms[s])
            plan_add_detail(p, ",\"%s\":%d", view_group_setting_name(s), g.ms[s]);
    for (enum view_share_setting s = SHARE_SESSION_TIMEOUT; s < SHARE_SETTINGS; s++)
        if (g.share.text[s].p) /* a valid value needs no escaping */
            plan_add_detail(p, ",\"%s\":\"%.*s\"", view_share_setting_name(s),
                            SLICE_FMT(g.share.text[s]));
    struct row row = meta_row_named(arena_printf(&p->arena, META_GROUP "%.*s", SLICE_FMT(r->name)),
                                    number_of(&g), share);
    if (number_of(&g) || share.n)
        facts_put_any(&p->facts, &row);
    else
        facts_delete_any(&p->facts, &row);
}
