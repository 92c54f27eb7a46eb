/* Which partitions a relation's reader follows, and where it begins in them. */
#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "policy/delivery/retry.h"
#include "policy/policy.h"
#include "replies/bookmark.h"
#include "replies/progress.h"

#include <stdio.h>

static bool is_same_topic(const struct topic_id *a, const struct topic_id *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static size_t checked_topics_n(const struct progress *p)
{
    return 1 + p->relation->reply->with.n;
}

/* ---- Sources ---- */

/* Returns false if the topic was not known. */
static bool follow_topic(struct progress *p, const struct view_topic *t, enum lane_role role,
                         struct slice place)
{
    size_t i = 0;
    while (i < p->sources_n && !is_same_topic(&p->source[i].id, &t->id))
        i++;
    bool is_known = i < p->sources_n;
    if (!is_known && i > ID_ENTRY_TAG_MAX)
        return false;
    if (!is_known) {
        MEM_ROOM(p->source, p->sources_n, p->sources_cap, 4);
        p->source[p->sources_n++] = (struct source){.id = t->id, .role = role};
    }
    p->source[i].topic = t;
    p->source[i].place = place;
    return is_known;
}

static bool is_group_of(const struct producer *service, const struct ladder_name *ladder)
{
    char room[LADDER_NAME_SIZE];
    struct slice group = ladder_group(ladder, room);
    for (size_t i = 0; i < service->groups.n; i++)
        if (policy_grant_covers(service->groups.item[i], group))
            return true;
    return false;
}

static void follow_group_topics(struct progress *p, const char *mark)
{
    const struct reply *reply = p->relation->reply;
    char prefix[2 * LADDER_NAME_SIZE];
    (void)snprintf(prefix, sizeof prefix, "%.*s%s", SLICE_FMT(reply->to), mark);
    for (size_t i = view_topic_find(p->view, slice_str(prefix)); i < p->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->view, i);
        if (!slice_starts(t->name, slice_str(prefix)))
            break;
        if (view_is_ladder(t) && slice_eq(t->parent.topic, reply->to) &&
            is_group_of(p->relation->service, &t->parent))
            follow_topic(p, t, LANE_COPIES, reply->id);
    }
}

/* Returns false if `to` or a topic of `with` is not the one that it was. */
static bool follow_topics(struct progress *p)
{
    const struct reply *reply = p->relation->reply;
    for (size_t i = 0; i < p->sources_n; i++)
        p->source[i].topic = NULL;
    bool are_known =
        follow_topic(p, view_topic_by_name(p->view, reply->to), LANE_REQUESTS, reply->id);
    for (const struct reply_topic *w = reply->with.item; w < reply->with.item + reply->with.n; w++)
        are_known &= follow_topic(p, view_topic_by_name(p->view, w->topic), LANE_REPLIES,
                                  reply_id_in(reply, w));
    for (const struct reply_topic *w = reply->with.item; w < reply->with.item + reply->with.n;
         w++) {
        const struct view_topic *quarantine =
            view_quarantine(p->view, view_topic_by_name(p->view, w->topic));
        if (quarantine)
            follow_topic(p, quarantine, LANE_COPIES, reply_id_in(reply, w));
    }
    follow_group_topics(p, LADDER_DEAD_MARK);
    follow_group_topics(p, LADDER_RUNG_MARK);
    return are_known;
}

/* ---- Lanes ---- */

static void clear_lane(const struct source *s, int32_t partition)
{
    s->lane[partition] = (struct lane){.role = s->role,
                                       .partition = partition,
                                       .leader_epoch = s->topic->partition[partition].leader_epoch};
}

/* Adds the lanes that are missing. Those of a new partition or of copies read it from its start. */
static void add_lanes(struct progress *p, struct source *s, bool from_start)
{
    if (!s->topic || s->lanes_n >= s->topic->partitions_n)
        return;
    s->lane = mem_realloc(s->lane, (size_t)s->topic->partitions_n * sizeof *s->lane);
    for (; s->lanes_n < s->topic->partitions_n; s->lanes_n++) {
        clear_lane(s, s->lanes_n);
        if (from_start)
            lane_begin_at(&s->lane[s->lanes_n], 0, max_i64(p->since_ms, p->checked_ms));
    }
}

static bool has_new_history(const struct view_topic *t, int32_t partition, int32_t leader_epoch)
{
    return history_changed_since(view_history(t, partition), leader_epoch);
}

static bool follow_histories(struct progress *p, struct source *s)
{
    for (int32_t i = 0; s->topic && i < s->lanes_n; i++) {
        if (!has_new_history(s->topic, i, s->lane[i].leader_epoch))
            continue;
        if (s->role != LANE_COPIES)
            return false;
        lane_free(&s->lane[i]); /* a list checks each copy against its record */
        clear_lane(s, i);
        lane_begin_at(&s->lane[i], 0, p->since_ms);
    }
    return true;
}

static void drop_dismissed(struct progress *p)
{
    for (size_t i = 0; i < p->relation->dismissed_n; i++) {
        const struct relation_place *d = &p->relation->dismissed[i];
        if (is_same_topic(&d->topic, &p->source->id))
            progress_drop(p, d->partition, d->offset);
    }
}

/* ---- Beginning ---- */

static size_t count_saved_lanes(const struct bookmark *c, const struct source *s, size_t *first)
{
    size_t n = 0;
    for (*first = 0; *first < c->n && !is_same_topic(&c->lane[*first].topic, &s->id);)
        ++*first;
    while (*first + n < c->n && c->lane[*first + n].partition == (int32_t)n)
        n++;
    return n;
}

static bool can_resume(const struct progress *p, const struct bookmark *c)
{
    for (const struct source *s = p->source; s < p->source + checked_topics_n(p); s++) {
        size_t first, n = count_saved_lanes(c, s, &first);
        if (n == 0 || n > (size_t)s->topic->partitions_n)
            return false;
        for (size_t i = 0; i < n; i++)
            if (has_new_history(s->topic, (int32_t)i, c->lane[first + i].leader_epoch))
                return false;
    }
    return true;
}

static void resume_lane(struct lane *l, struct saved_lane *saved)
{
    l->phase = LANE_READS;
    l->position = saved->resume;
    l->seen = saved->seen;
    l->marks = saved->marks;
    saved->marks = (struct time_marks){0};
    if (l->role == LANE_REQUESTS && saved->held.n > 0) {
        l->resume = saved->resume;
        l->position = saved->held.item[0].offset;
        l->held = saved->held;
        saved->held = (struct id_entries){0};
    }
}

static void resume(struct progress *p, struct bookmark *c)
{
    p->origin = c->origin;
    p->since_ms = c->since_ms;
    p->without_id = c->without_id;
    for (struct source *s = p->source; s < p->source + checked_topics_n(p); s++) {
        size_t first, n = count_saved_lanes(c, s, &first);
        add_lanes(p, s, false);
        for (size_t i = 0; i < (size_t)s->lanes_n; i++) {
            if (i < n)
                resume_lane(&s->lane[i], &c->lane[first + i]);
            else
                lane_begin_at(&s->lane[i], 0, c->saved_ms);
        }
    }
}

/* A topic that was created at `new_ms` or later is read from its start, and the others from their
 * end. */
static void begin(struct progress *p, enum relation_origin origin, int64_t since_ms, int64_t new_ms)
{
    p->origin = origin;
    p->since_ms = since_ms;
    p->is_unsaved = true;
    for (struct source *s = p->source; s < p->source + checked_topics_n(p); s++) {
        add_lanes(p, s, s->topic->created_ms >= new_ms);
        for (int32_t i = 0; i < s->lanes_n; i++)
            s->lane[i].takes_log_start = origin == RELATION_RESET;
    }
}

static bool has_new_history_since(const struct progress *p, int64_t time_ms)
{
    for (const struct source *s = p->source; s < p->source + checked_topics_n(p); s++) {
        for (int32_t i = 0; i < s->topic->partitions_n; i++) {
            struct partition_history h = view_history(s->topic, i);
            if (h.n > 0 && h.change[h.n - 1].time_ms >= time_ms)
                return true;
        }
    }
    return false;
}

static void begin_as_declared(struct progress *p)
{
    const struct view_relation *r = p->relation;
    begin(p, RELATION_DECLARED, min_i64(r->declared_ms, p->started_ms), r->declared_ms);
    for (size_t i = 0; i < r->starts_n; i++) {
        const struct relation_place *at = &r->start[i];
        for (struct source *s = p->source; s < p->source + checked_topics_n(p); s++) {
            if (!is_same_topic(&s->id, &at->topic) || at->partition >= s->lanes_n)
                continue;
            struct lane *l = &s->lane[at->partition];
            time_marks_free(&l->marks);
            l->position = at->offset;
            l->phase = LANE_FINDS_EARLY;
            if (s->role == LANE_REQUESTS)
                lane_begin_at(l, at->offset, p->since_ms);
        }
    }
    for (int32_t i = 0, n = progress_seeks_replies(p) ? p->source->lanes_n : 0; i < n; i++) {
        lane_free(&p->source->lane[i]);
        clear_lane(p->source, i);
    }
}

/* A new topic of `to` is read from its start, so the replies since then are needed too. */
static void begin_after(struct progress *p, const struct bookmark *c)
{
    int64_t created_ms = p->source->topic->created_ms;
    begin(p, RELATION_HISTORY,
          created_ms >= c->saved_ms ? min_i64(created_ms, p->started_ms) : p->started_ms,
          c->saved_ms);
}

static void choose_beginning(struct progress *p, bool is_reset)
{
    const struct view_relation *r = p->relation;
    struct bookmark c;
    bool is_saved = bookmark_decode(r->bookmark, p->started_ms, &c);
    if (is_reset)
        begin(p, RELATION_RESET, p->started_ms, INT64_MIN);
    else if (is_saved && can_resume(p, &c))
        resume(p, &c);
    else if (is_saved)
        begin_after(p, &c);
    else if (r->declared_ms == 0 || r->bookmark.n > 0)
        begin(p, RELATION_RESTORED, p->started_ms, INT64_MAX);
    else if (has_new_history_since(p, r->declared_ms))
        begin(p, RELATION_HISTORY, p->started_ms, INT64_MAX);
    else
        begin_as_declared(p);
    bookmark_free(&c);
}

static void release_view(struct progress *p)
{
    id_reader_free(&p->reader);
    record_condition_free(p->condition);
    if (p->view)
        view_unref(p->view);
}

static bool adopt_view(struct progress *p, const struct view *v, const struct view_relation *r)
{
    view_ref(v);
    release_view(p);
    p->view = v;
    p->relation = r;
    p->join.within_ms = r->reply->within_ms;
    p->condition =
        r->reply->when.n > 0
            ? record_condition_new(v, view_topic_by_name(v, r->reply->to), r->reply->when)
            : NULL;
    return follow_topics(p);
}

struct progress *progress_new(const struct progress_start *start)
{
    struct progress *p = MEM_NEW(struct progress);
    *p = (struct progress){.seed = start->seed, .started_ms = start->now_ms};
    join_init(&p->join, start->io, start->gateway);
    p->join.is_gone = progress_is_gone;
    p->join.is_gone_arg = p;
    adopt_view(p, start->view, start->relation);
    choose_beginning(p, start->is_reset);
    for (size_t i = 0; i < p->sources_n; i++)
        add_lanes(p, &p->source[i], true);
    drop_dismissed(p);
    return p;
}

bool progress_follow(struct progress *p, const struct view *v, const struct view_relation *r)
{
    if (v == p->view)
        return true;
    if (!adopt_view(p, v, r))
        return false;
    for (struct source *s = p->source; s < p->source + p->sources_n; s++) {
        if (!follow_histories(p, s))
            return false;
        add_lanes(p, s, true);
    }
    drop_dismissed(p);
    return true;
}

void progress_free(struct progress *p)
{
    if (!p)
        return;
    for (struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (int32_t i = 0; i < s->lanes_n; i++)
            lane_free(&s->lane[i]);
        mem_free(s->lane);
    }
    mem_free(p->source);
    join_free(&p->join);
    id_entries_free(&p->dropped);
    release_view(p);
    mem_free(p);
}
