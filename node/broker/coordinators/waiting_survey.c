/* The coordinator's side of the calls of waiting_call.h. */
#include "broker/coordinators/waiting_groups.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "base/saturate.h"
#include "broker/coordinators/coordinators.h"

struct survey_topic {
    struct survey_topic *next;
    struct topic_id id;
    int32_t unknown_n; /* partitions */
    int64_t waiting;
    bool has_records, is_retry;
};

struct survey_call {
    struct survey_call *next;
    struct peer_call call;
    int32_t node;
    struct bytes payload;
    struct survey_topic **topic; /* owned; one for each entry */
    size_t entries_n, entries_cap;
};

struct survey_work {
    struct waiting_survey *survey;
    struct arena arena; /* of the topics and the calls */
    enum waiting_step step;
    uint64_t number; /* rises with each survey and notice */
    struct survey_topic *topics;
    struct survey_call *calls; /* the newest first */
    size_t pending_n;
    struct broker_timer timer; /* ends a survey without calls */
};

/* ---- results ---- */

static void create_group_of(struct broker *b, const struct view_topic *t)
{
    char room[LADDER_NAME_SIZE];
    struct slice group = ladder_group(&t->parent, room);
    struct coordinator *c;
    if (!b->reset.is_running && groups_find(b, group, false, &c) == 0 &&
        group_create_empty(c->shard, group, b->now_ms))
        groups_called(b, c);
}

/* An older survey can end after a newer one, and must not undo what that has found or deleted. */
static void apply_result(struct broker *b, const struct survey_work *w,
                         const struct survey_topic *found)
{
    struct topic_row *t = topic_by_id_live(b, found->id.bytes);
    if (!t || t->surveyed.number > w->number)
        return;
    bool is_empty = found->unknown_n == 0 && !found->has_records;
    t->surveyed.number = w->number;
    t->surveyed.empty_until_ms = is_empty ? b->now_ms + WAITING_VALID_MS : 0;
    if (found->waiting > 0)
        create_group_of(b, t->view);
}

void waiting_serve_notice(struct broker *b, struct peer_incoming *in)
{
    bool is_valid = b->view && in->payload.n == sizeof(struct topic_id);
    struct topic_row *t = is_valid ? topic_by_id_live(b, in->payload.p) : NULL;
    if (t && view_is_ladder(t->view)) {
        t->surveyed.number = ++b->coordinators.waiting.surveys_n;
        t->surveyed.empty_until_ms = 0;
        create_group_of(b, t->view);
    }
    peer_reply(b, in, 0, SLICE_NULL);
}

void waiting_survey_cancel(struct broker *b, struct waiting_survey *s)
{
    struct survey_work *w = s->work;
    if (!w)
        return;
    for (struct survey_call *c = w->calls; c; c = c->next) {
        peer_call_cancel(b, &c->call);
        bytes_free(&c->payload);
        mem_free((void *)c->topic);
    }
    broker_timer_stop(b, &w->timer);
    arena_free(&w->arena);
    mem_free(w);
    s->work = NULL;
}

static void survey_end(struct broker *b, struct broker_timer *timer)
{
    const struct survey_work *w = OWNER_OF(timer, struct survey_work, timer);
    struct waiting_survey *s = w->survey;
    for (const struct survey_topic *t = w->topics; t; t = t->next) {
        int64_t *sum = t->is_retry ? &s->sums.retries : &s->sums.dead_letters;
        *sum = saturated_sum(*sum, t->waiting);
        s->sums.has_records |= t->has_records;
        s->sums.is_incomplete |= t->unknown_n > 0;
        apply_result(b, w, t);
    }
    waiting_survey_cancel(b, s);
    s->done(b, s);
}

static void leader_responded(struct broker *b, struct peer_call *call, int16_t error,
                             struct slice response)
{
    const struct survey_call *c = OWNER_OF(call, struct survey_call, call);
    struct survey_work *w = call->arg;
    bool is_valid = !error && response.n == c->entries_n * WAITING_RESULT_BYTES;
    for (size_t i = 0; is_valid && i < c->entries_n; i++) {
        const uint8_t *result = response.p + i * WAITING_RESULT_BYTES;
        struct survey_topic *t = c->topic[i];
        if (result[0] == WAITING_UNKNOWN)
            continue;
        t->unknown_n--;
        t->has_records |= result[0] != WAITING_EMPTY;
        t->waiting = saturated_sum(t->waiting, max_i64((int64_t)be64_get(result + 1), 0));
    }
    if (--w->pending_n == 0)
        broker_timer_set(b, &w->timer, 0);
}

/* ---- requests ---- */

static struct survey_call *call_with_room(struct survey_work *w, int32_t node)
{
    struct survey_call *c = w->calls;
    while (c && c->node != node)
        c = c->next;
    if (c && c->entries_n < WAITING_ENTRIES_MAX)
        return c;
    c = arena_zalloc(&w->arena, 1, sizeof *c);
    *c = (struct survey_call){
        .next = w->calls, .call = {.done = leader_responded, .arg = w}, .node = node};
    bytes_add_u8(&c->payload, (uint8_t)w->step);
    w->calls = c;
    return c;
}

/* `c` is NULL if the group's offsets are not known here. Its partitions then stay unknown. */
static void add_topic(struct survey_work *w, const struct coordinator *c,
                      const struct view_topic *t, struct slice group)
{
    struct survey_topic *found = arena_zalloc(&w->arena, 1, sizeof *found);
    *found = (struct survey_topic){
        .next = w->topics, .id = t->id, .unknown_n = t->partitions_n, .is_retry = view_is_rung(t)};
    w->topics = found;
    for (int32_t i = 0; c && i < t->partitions_n; i++) {
        /* Until a change of history is settled, an offset may refer to other records. */
        struct partition_history history = view_history(t, i);
        if (t->partition[i].leader < 0 || history_is_pending(history) || history.refilling)
            continue;
        struct survey_call *call = call_with_room(w, t->partition[i].leader);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers */
        MEM_ROOM(call->topic, call->entries_n, call->entries_cap, 16);
        call->topic[call->entries_n++] = found;
        bytes_add(&call->payload, t->id.bytes, sizeof t->id.bytes);
        bytes_add_be32(&call->payload, (uint32_t)i);
        bytes_add_be32(&call->payload, (uint32_t)t->partition[i].leader_epoch);
        bytes_add_be64(&call->payload, (uint64_t)committed_offset(c, group, t->name, i));
    }
}

static const struct coordinator *current_coordinator(struct broker *b, struct slice group)
{
    struct coordinator *c;
    return groups_find(b, group, false, &c) == 0 && !groups_may_be_old(b, c) ? c : NULL;
}

static void add_group(struct broker *b, struct survey_work *w, struct slice group)
{
    const struct coordinator *c = current_coordinator(b, group);
    for (const struct waiting_topic *item = waiting_topics_of(b, group); item; item = item->next)
        add_topic(w, c, view_topic_by_id(b->view, &item->id), group);
}

static void add_all_groups(struct broker *b, struct survey_work *w)
{
    for (size_t i = 0; i < b->view->topics_n; i++) {
        char room[LADDER_NAME_SIZE];
        const struct view_topic *t = view_topic_at(b->view, i);
        struct slice group = view_is_ladder(t) ? ladder_group(&t->parent, room) : SLICE_NULL;
        const struct coordinator *c = group.p ? current_coordinator(b, group) : NULL;
        if (c)
            add_topic(w, c, t, group);
    }
}

void waiting_survey_begin(struct broker *b, struct waiting_survey *s, struct slice group,
                          enum waiting_step step)
{
    ASSERT(s->done && !s->work && (group.p || step == WAITING_COUNT));
    ASSERT(view_allows(b->view, FEATURE_WAITING_GROUPS));
    struct survey_work *w = s->work = MEM_NEW(struct survey_work);
    *w = (struct survey_work){.survey = s,
                              .step = step,
                              .number = ++b->coordinators.waiting.surveys_n,
                              .timer.fire = survey_end};
    arena_init(&w->arena, 0);
    s->sums = (struct waiting_sums){0};
    if (group.p)
        add_group(b, w, group);
    else
        add_all_groups(b, w);
    for (struct survey_call *c = w->calls; c; c = c->next) {
        w->pending_n++;
        peer_call(b, &c->call,
                  &(struct peer_request){.kind = PEER_CALL_WAITING,
                                         .node = c->node,
                                         .timeout_ms = WAITING_CALL_MS,
                                         .payload = bytes_slice(&c->payload)});
    }
    if (w->pending_n == 0)
        broker_timer_set(b, &w->timer, 0);
}
