/* Checks of voters and settings. */
#include "doctor/checks.h"

enum { VOTERS_ADVISED = 3, SETTING_VALUES_SHOWN = 8 };

static bool is_present_voter(const struct view_node *n)
{
    return !view_node_is_gone(n) && slice_eq_str(n->role, "voter");
}

/* SLICE_NULL counts the voters of all racks. */
static size_t count_voters(const struct view *v, struct slice rack)
{
    size_t n = 0;
    for (size_t i = 0; i < v->nodes_n; i++)
        n += is_present_voter(&v->node[i]) && (!rack.p || slice_eq(v->node[i].rack, rack));
    return n;
}

void check_voters(struct examination *e)
{
    size_t voters = count_voters(e->view, SLICE_NULL);
    if (voters < VOTERS_ADVISED)
        entry_add(e, THE_CLUSTER, SLICE_NULL, "it has %zu voter%s", voters, voters == 1 ? "" : "s");
}

/* As in the placement of replicas, a node without a rack is a rack of its own. */
void check_voter_racks(struct examination *e)
{
    const struct view *v = e->view;
    size_t voters = count_voters(v, SLICE_NULL);
    for (size_t i = 0; i < v->nodes_n; i++) {
        struct slice rack = v->node[i].rack;
        size_t in_rack = rack.n > 0 ? count_voters(v, rack) : 0;
        if (in_rack > 1 && voters - in_rack <= voters / 2)
            entry_add(e, THE_CLUSTER, rack, "%zu of %zu voters are in the rack %.*s", in_rack,
                      voters, SLICE_FMT(rack));
    }
}

/* The values of one setting, each with the nodes that have it. */
struct setting_values {
    struct {
        const char *value, *nodes;
        size_t nodes_n;
    } variant[SETTING_VALUES_SHOWN];
    size_t n;
    bool has_more;
};

static void add_setting_value(struct examination *e, struct setting_values *s, const char *value,
                              int32_t node)
{
    size_t i = 0;
    while (i < s->n && strcmp(s->variant[i].value, value) != 0)
        i++;
    s->has_more |= i == SETTING_VALUES_SHOWN;
    if (i == SETTING_VALUES_SHOWN)
        return;
    s->n += i == s->n;
    s->variant[i].value = value;
    s->variant[i].nodes = s->variant[i].nodes_n++ > 0
                              ? arena_printf(e->arena, "%s, %d", s->variant[i].nodes, node)
                              : arena_printf(e->arena, "%d", node);
}

static void add_differing_setting(struct examination *e, struct slice name,
                                  const struct setting_values *s)
{
    const char *text = "";
    for (size_t i = 0; i < s->n; i++)
        text = arena_printf(e->arena, "%s%s%s on node%s %s", text, i > 0 ? "; " : "",
                            *s->variant[i].value ? s->variant[i].value : "not set",
                            s->variant[i].nodes_n > 1 ? "s" : "", s->variant[i].nodes);
    entry_add(e, arena_copy(e->arena, name), SLICE_NULL, "%s%s", text,
              s->has_more ? "; and other values" : "");
}

void check_settings(struct examination *e)
{
    struct map settings;
    map_init(&settings, (uint64_t)e->now_ms);
    for (struct reported r = {.list = "settings"}; reported_next(e, &r);) {
        if (!reported_is(&r, "is_common"))
            continue;
        struct slice name = slice_str(reported_text(e, &r, "name"));
        struct setting_values *s = map_get(&settings, name);
        if (!s) {
            s = arena_zalloc(e->arena, 1, sizeof *s);
            map_put(&settings, name, s);
        }
        add_setting_value(e, s, reported_text(e, &r, "value"), r.node);
    }
    for (struct map_iter it = {0}; map_next(&settings, &it);)
        if (((const struct setting_values *)it.value)->n > 1)
            add_differing_setting(e, it.key, it.value);
    map_free(&settings);
}
