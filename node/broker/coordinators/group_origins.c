#include "broker/coordinators/group_origins.h"

#include "broker/coordinators/groups.h"
#include "broker/site.h"
#include "group/share.h"

enum { ORIGINS_RETRY_MS = 1000 };

static int32_t shard_of(const struct view *v, struct slice group)
{
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT(VIEW_GROUPS_TOPIC));
    return t && !t->deleted ? group_shard_of(group, t->partitions_n) : -1;
}

bool group_comes_from_earlier(const struct view *v, struct slice group)
{
    return view_comes_from_earlier(v, ORIGIN_GROUP, group) ||
           view_shard_comes_from_earlier(v, shard_of(v, group));
}

enum behaviour_choice group_behaviour(const struct view *v, struct slice group, enum behaviour b)
{
    return behaviour_resolve(view_group_choice(v, group, b), group_comes_from_earlier(v, group));
}

/* ---- requests ---- */

struct mark_changes {
    const struct view *view;
    struct request *request;
    struct view_config *item;
};

static struct mark_changes changes_begin(const struct broker *b)
{
    struct mark_changes m = {.view = b->view, .request = request_new(REQUEST_GROUP_ORIGINS)};
    m.item = arena_zalloc(&m.request->arena, ORIGIN_REQUEST_MARKS_MAX, sizeof *m.item);
    m.request->audit.value = m.item;
    return m;
}

/* What does not fit is found again after the result. */
static void change_mark(struct mark_changes *m, enum origin_kind kind, struct slice key,
                        bool is_wanted)
{
    struct request *r = m->request;
    if (r->audit.values_n < ORIGIN_REQUEST_MARKS_MAX)
        m->item[r->audit.values_n++] = (struct view_config){
            slice_str(origin_mark_name(kind, key, &r->arena)), slice_str(is_wanted ? "1" : "")};
}

static void on_marks_changed(struct broker *b, struct request_row *row, uint32_t part,
                             const struct result *r)
{
    (void)row;
    (void)part;
    b->coordinators.origin_requests_n--;
    b->coordinators.origins_ms = b->now_ms + (r && !r->code && r->changed ? 0 : ORIGINS_RETRY_MS);
}

static void changes_send(struct broker *b, const struct mark_changes *m)
{
    if (m->request->audit.values_n == 0) {
        request_free(m->request);
        return;
    }
    b->coordinators.origin_requests_n++;
    if (!catalogue_ask(b, m->request, NULL, 0, on_marks_changed))
        on_marks_changed(b, NULL, 0, NULL);
}

/* ---- comparing marks with groups ---- */

static void mark_if_share(void *arg, const struct group_fact *g)
{
    struct mark_changes *m = arg;
    if (group_fact_is_share(g) && !view_comes_from_earlier(m->view, ORIGIN_GROUP, g->id))
        change_mark(m, ORIGIN_GROUP, g->id, true);
}

/* A shard's mark follows those of its groups, so it is deleted only if they all fit. */
static void list_shards(const struct broker *b, struct mark_changes *m)
{
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next) {
        uint8_t key[ORIGIN_SHARD_KEY_BYTES];
        if (c->state != COORDINATOR_SERVES ||
            !view_shard_comes_from_earlier(b->view, c->partition->index))
            continue;
        group_each(c->shard, mark_if_share, m);
        change_mark(m, ORIGIN_SHARD, origin_shard_key(c->partition->index, key), false);
    }
}

/* A node can fail between the deletion of a group and that of its mark. */
static void unmark_missing(struct broker *b, struct mark_changes *m)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (!t || !broker_originates(b))
        return;
    for (struct map_iter it = {0}; map_next(view_origin_marks(b->view, ORIGIN_GROUP), &it);) {
        const struct partition *p = t->partition[group_shard_of(it.key, t->view->partitions_n)];
        const struct coordinator *c = p ? p->coordinator : NULL;
        if (c && c->state == COORDINATOR_SERVES &&
            group_share_idle(c->shard, it.key) == WIRE_E_GROUP_ID_NOT_FOUND)
            change_mark(m, ORIGIN_GROUP, it.key, false);
    }
}

void group_origins_tick(struct broker *b)
{
    if (b->coordinators.origins_ms > b->now_ms)
        return;
    b->coordinators.origins_ms = INT64_MAX;
    if (b->coordinators.origin_requests_n > 0)
        return;
    struct mark_changes m = changes_begin(b);
    list_shards(b, &m);
    if (b->view->restore == RESTORE_NONE) /* a restore adds the marks before the groups */
        unmark_missing(b, &m);
    changes_send(b, &m);
}

/* ---- events ---- */

static void compare_if_marked(struct broker *b, enum origin_kind kind)
{
    if (view_origin_marks(b->view, kind)->n > 0 && b->coordinators.origins_ms == INT64_MAX)
        b->coordinators.origins_ms = b->now_ms;
}

void group_origins_view_moved(struct broker *b)
{
    compare_if_marked(b, ORIGIN_SHARD);
}

void group_origins_loaded(struct broker *b)
{
    compare_if_marked(b, ORIGIN_SHARD);
    compare_if_marked(b, ORIGIN_GROUP);
}

void group_origins_deleted(struct broker *b, struct slice group)
{
    if (view_is_earlier(b->view) || !group_comes_from_earlier(b->view, group))
        return;
    struct mark_changes m = changes_begin(b);
    change_mark(&m, ORIGIN_GROUP, group, false);
    changes_send(b, &m);
}
