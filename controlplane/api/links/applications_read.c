#include "api/links/applications.h"

#include "base/json_read.h"
#include "base/json_value.h"

#include <stdlib.h>

static size_t census_list_size(const struct json_doc *d, uint32_t list)
{
    return json_type(d, list) == JSON_ARRAY ? d->node[list].count : 0;
}

static bool census_says(const struct json_doc *d, uint32_t object, const char *name)
{
    return json_type(d, json_get(d, object, name)) == JSON_TRUE;
}

static int64_t census_number(const struct json_doc *d, uint32_t object, const char *name)
{
    uint32_t at = json_get(d, object, name);
    int64_t value;
    return json_type(d, at) == JSON_NUMBER && json_int64(d, at, &value) ? value : -1;
}

static struct moving_problem census_problem(const struct json_doc *d, uint32_t object,
                                            struct arena *a)
{
    return (struct moving_problem){json_get_cstr(d, object, "problem", a),
                                   json_get_cstr(d, object, "cause", a)};
}

/* Topics and groups both begin with their name. */
static int compare_moving_names(const void *a, const void *b)
{
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

static int compare_moving_topics(const void *a, const void *b)
{
    return compare_moving_names(*(struct moving_topic *const *)a, *(struct moving_topic *const *)b);
}

static void read_census_topics(struct applications *a, const struct json_doc *d, uint32_t list)
{
    a->topic = arena_zalloc(a->arena, census_list_size(d, list) + 1, sizeof *a->topic);
    JSON_EACH (item, d, list) {
        a->topic[a->topics_n++] =
            (struct moving_topic){.name = json_get_text(d, item, "name", a->arena),
                                  .has_grown = census_says(d, item, "grown"),
                                  .is_behind = census_says(d, item, "behind"),
                                  .newest_age_ms = census_number(d, item, "newest_age_ms"),
                                  .problem = census_problem(d, item, a->arena)};
    }
    qsort(a->topic, a->topics_n, sizeof *a->topic, compare_moving_names);
}

static void read_group_topics(const struct applications *a, const struct json_doc *d, uint32_t list,
                              struct moving_group *g)
{
    g->topic = (struct moving_topic **)arena_zalloc(a->arena, census_list_size(d, list) + 1,
                                                    sizeof(struct moving_topic *));
    JSON_EACH (item, d, list) {
        struct slice name = json_string_or_null(d, item, a->arena);
        struct moving_topic *t =
            bsearch(&name, a->topic, a->topics_n, sizeof *t, compare_moving_names);
        if (t)
            g->topic[g->topics_n++] = t;
    }
    qsort((void *)g->topic, g->topics_n, sizeof(struct moving_topic *), compare_moving_topics);
}

static void read_census_groups(struct applications *a, const struct json_doc *d, uint32_t list)
{
    a->group = arena_zalloc(a->arena, census_list_size(d, list) + 1, sizeof *a->group);
    JSON_EACH (item, d, list) {
        struct moving_group *g = &a->group[a->groups_n++];
        *g = (struct moving_group){.name = json_get_text(d, item, "name", a->arena),
                                   .other_topics = census_number(d, item, "other_topics"),
                                   .is_selected = census_says(d, item, "selected"),
                                   .runs_at_source = census_says(d, item, "runs_at_source"),
                                   .runs_here = census_says(d, item, "runs_here"),
                                   .is_self_assigned = census_says(d, item, "self_assigned"),
                                   .has_committed_here = census_says(d, item, "committed_here"),
                                   .has_other_offsets = census_says(d, item, "committed_others"),
                                   .is_source_ahead = census_says(d, item, "source_ahead"),
                                   .is_pending = census_says(d, item, "pending"),
                                   .is_abandoned = census_says(d, item, "abandoned"),
                                   .problem = census_problem(d, item, a->arena)};
        read_group_topics(a, d, json_get(d, item, "topics"), g);
    }
    qsort(a->group, a->groups_n, sizeof *a->group, compare_moving_names);
}

void applications_read(struct applications *a, const struct json_doc *census)
{
    uint32_t gaps = json_get(census, 0, "gaps");
    read_census_topics(a, census, json_get(census, 0, "topics"));
    read_census_groups(a, census, json_get(census, 0, "groups"));
    a->gap = arena_zalloc(a->arena, census_list_size(census, gaps) + 1, sizeof *a->gap);
    JSON_EACH (item, census, gaps) {
        a->gap[a->gaps_n++] = (struct moving_gap){json_get_cstr(census, item, "name", a->arena),
                                                  census_problem(census, item, a->arena)};
    }
}
