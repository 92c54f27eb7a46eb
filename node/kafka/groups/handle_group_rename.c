/* GroupRename (10009): the steps of `writ group rename` that Kafka's requests cannot do. Each step
 * checks the permissions for both names, and can be repeated. */
#include "broker/coordinators/queue_offsets.h"
#include "broker/coordinators/queue_shard.h"
#include "group/renames.h"
#include "group/share.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "policy/delivery/dead_letters.h"
#include "wire/group_rename.h"

struct rename_work {
    struct broker *broker;
    struct request_row *row;
    struct coordinator *coordinator; /* valid only until the step waits */
    struct slice group;              /* the one that it coordinates */
    struct wire_group_rename_response response;
    struct queue_wait wait;
    struct queue_offsets queues;
    struct queue_offsets_item item;
};

/* The first error counts. `why` is NULL, or lives as long as the row. */
static void set_error(struct rename_work *w, int16_t error, const char *why)
{
    if (w->response.error_code || !error)
        return;
    w->response.error_code = error;
    w->response.error_message = text_or_null(why);
}

static void respond(struct rename_work *w)
{
    if (w->response.error_code)
        w->response.positions_n = w->response.topics_n = 0;
    row_answer(w->broker, w->row, &w->response);
}

static void replicated(struct broker *b, struct queue_wait *wait, int16_t error)
{
    struct rename_work *w = OWNER_OF(wait, struct rename_work, wait);
    (void)b;
    set_error(w, error, NULL);
    respond(w);
}

/* A response may show entries of the shard only when they can no longer be lost. */
static void respond_when_replicated(struct rename_work *w)
{
    w->wait.done = replicated;
    queue_wait_begin(w->broker, w->coordinator, &w->wait);
}

/* The topic is not named, because the caller may have no permission to know of it. */
static void check_readable(struct rename_work *w, struct slice topic)
{
    set_error(w, access_refused(w->broker, w->row, ACCESS_READ, ACCESS_TOPIC, topic),
              "you need the read permission on all topics that the two groups read");
}

/* ---- describing a group ---- */

static void count_offset(void *n, const struct group_offset_fact *o)
{
    (void)o;
    ++*(size_t *)n;
}

/* Returns NULL if the topic is deleted. */
static struct wire_group_rename_position *add_position(struct rename_work *w, struct slice topic,
                                                       int32_t partition, int64_t offset)
{
    if (groups_check_partition(w->broker, topic, partition))
        return NULL;
    check_readable(w, topic);
    struct wire_group_rename_position *p = &w->response.positions[w->response.positions_n++];
    *p = wire_group_rename_position_default;
    p->topic = arena_copy(&w->row->arena, topic);
    p->partition = partition;
    p->offset = offset;
    return p;
}

static void add_offset(void *arg, const struct group_offset_fact *o)
{
    struct rename_work *w = arg;
    struct wire_group_rename_position *p = add_position(w, o->topic, o->partition, o->offset);
    if (!p)
        return;
    p->leader_epoch = o->leader_epoch;
    if (o->metadata.n > 0)
        p->state = arena_copy(&w->row->arena, o->metadata);
    if (group_offset_is_unstable(w->coordinator->shard, w->group, p->topic, p->partition))
        set_error(w, WIRE_E_UNSTABLE_OFFSET_COMMIT, "an open transaction commits for the group");
}

static bool has_given_up(struct slice stored)
{
    struct queue_state state;
    struct queue_stored_span span;
    struct slice page;
    int64_t number;
    bool is_valid = queue_state_get(stored, &state);
    ASSERT(is_valid);
    while (state.pages.n > 0 && queue_pages_next(&state.pages, &number, &page))
        for (uint16_t next = 0; page.n > 0 && queue_span_get(&page, &next, &span);)
            if (span.given_up && number * QUEUE_PAGE_OFFSETS + span.first < state.head.front)
                return true;
    return false;
}

static void add_queue(struct rename_work *w, size_t at, const struct queue_progress *progress)
{
    struct bytes stored = {0};
    struct wire_group_rename_position *p =
        add_position(w, progress->topic, progress->partition, progress->start);
    if (!p)
        return;
    queue_store_state(w->coordinator->queues, at, &stored);
    p->state = arena_copy(&w->row->arena, bytes_slice(&stored));
    p->unfinished = progress->unfinished;
    bytes_free(&stored);

    /* Both groups would write the dead letter of such a record. */
    if (has_given_up(p->state))
        set_error(w, WIRE_E_UNSTABLE_OFFSET_COMMIT, "the queue is still writing a dead letter");
}

static bool queue_at(const struct rename_work *w, size_t at, struct queue_progress *out)
{
    const struct queue_store *queues = w->coordinator->queues;
    return at < queue_store_count(queues) && queue_store_progress(queues, at, out) &&
           slice_eq(out->group, w->group);
}

static void list_positions(struct rename_work *w)
{
    const struct coordinator *c = w->coordinator;
    struct queue_progress progress;
    size_t first = queue_store_place(c->queues, &(struct queue_name){w->group, SLICE_NULL, 0});
    size_t n = 0;
    while (queue_at(w, first + n, &progress))
        n++;
    group_each_offset(c->shard, w->group, count_offset, &n);
    w->response.positions = arena_zalloc(&w->row->arena, n + 1, sizeof *w->response.positions);
    group_each_offset(c->shard, w->group, add_offset, w);
    for (size_t at = first; queue_at(w, at, &progress); at++)
        add_queue(w, at, &progress);
}

static bool is_topic_of(const struct view_topic *t, struct slice group)
{
    char room[LADDER_NAME_SIZE];
    return !t->deleted && view_is_ladder(t) && slice_eq(ladder_group(&t->parent, room), group);
}

static void list_topics(struct rename_work *w)
{
    const struct view *v = w->broker->view;
    struct wire_group_rename_response *out = &w->response;
    out->topics = arena_zalloc(&w->row->arena, v->topics_n + 1, sizeof *out->topics);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!is_topic_of(t, w->group))
            continue;
        check_readable(w, t->name);
        out->topics[out->topics_n++].name = arena_copy(&w->row->arena, t->name);
    }
}

static void describe(struct rename_work *w)
{
    list_positions(w);
    list_topics(w);
    w->response.workers_ms = queue_offsets_workers_ms(w->coordinator, w->group, SLICE_NULL);
    respond_when_replicated(w);
}

/* ---- the new group's topics and settings ---- */

/* The contract may have lost delays since the old group got its topics. */
static int counterpart_number(const struct view *v, const struct view_topic *old)
{
    const struct view_topic *of = view_parent(v, old);
    int delays = of && of->contract ? (int)of->contract->retry.n : 0;
    if (old->parent.rung <= 1 || old->parent.rung <= delays)
        return old->parent.rung;
    return delays > 1 ? delays : 1;
}

static void catalogue_changed(struct broker *b, struct request_row *row, uint32_t part,
                              const struct result *r)
{
    (void)b;
    (void)part;
    if (!row)
        return;
    struct rename_work *w = row->work;
    if (r->code && strcmp(r->reason, "topic.exists") != 0)
        set_error(w, catalogue_error(r), catalogue_message(r, &row->arena));
    respond(w);
}

static void send_to_catalogue(struct rename_work *w, struct request *r)
{
    if (catalogue_ask(w->broker, r, w->row, 0, catalogue_changed))
        return;
    set_error(w, WIRE_E_REQUEST_TIMED_OUT, NULL);
    respond(w);
}

/* The response has the counterpart if that exists. Otherwise one topic is created, and the client
 * repeats the step. The dead-letter topic comes first, because it takes what a retry topic rejects.
 */
static void create_topic(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    const struct view *v = w->broker->view;
    const struct view_topic *old = view_topic_by_name(v, req->topic);
    char group_room[LADDER_NAME_SIZE], room[LADDER_NAME_SIZE];
    if (old && is_topic_of(old, req->old_group))
        check_readable(w, old->name);
    else
        set_error(w, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, NULL);
    if (w->response.error_code) {
        respond(w);
        return;
    }
    const struct ladder_name l = {.topic = old->parent.topic,
                                  .group = ladder_group_spell(req->new_group, group_room)};
    const struct view_topic *found = view_dead_letters(v, l.topic, req->new_group);
    int rung = found ? counterpart_number(v, old) : LADDER_DEAD;
    struct slice name = l.group.p ? ladder_name_of(&l, rung, room) : SLICE_NULL;
    if (name.p && rung != LADDER_DEAD)
        found = view_ladder_topic(v, &l, rung);
    if (!name.p) {
        set_error(w, WIRE_E_INVALID_GROUP_ID, "the new name is too long for its retry topics");
        respond(w);
    } else if (found) {
        w->response.topics = arena_zalloc(&w->row->arena, 1, sizeof *w->response.topics);
        w->response.topics[w->response.topics_n++].name = arena_copy(&w->row->arena, found->name);
        respond(w);
    } else if (rung == LADDER_DEAD && w->response.is_share) {
        send_to_catalogue(w, dead_letters_request(name, conn_principal(w->row->conn)));
    } else {
        send_to_catalogue(w, topic_request_for_group(w->broker, name));
    }
}

/* A setting that the new name already has stays. */
static void copy_settings(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    const struct view_group from = view_group_of(w->broker->view, req->old_group);
    const struct view_group to = view_group_of(w->broker->view, req->new_group);
    struct request *r = request_new(REQUEST_GROUP_SETTINGS);
    struct view_config *config =
        arena_zalloc(&r->arena, (size_t)GROUP_SETTINGS + SHARE_SETTINGS, sizeof *config);
    size_t n = 0;
    for (enum view_group_setting s = GROUP_SESSION_TIMEOUT; s < GROUP_SETTINGS; s++)
        if (from.ms[s] && !to.ms[s])
            config[n++] =
                (struct view_config){slice_str(view_group_setting_name(s)),
                                     slice_str(arena_printf(&r->arena, "%d", from.ms[s]))};
    for (enum view_share_setting s = SHARE_SESSION_TIMEOUT; s < SHARE_SETTINGS; s++)
        if (from.share.text[s].p && !to.share.text[s].p)
            config[n++] = (struct view_config){slice_str(view_share_setting_name(s)),
                                               arena_copy(&r->arena, from.share.text[s])};
    r->name = arena_copy(&r->arena, req->new_group);
    r->group = (struct request_group){config, n, false};
    if (n > 0) {
        send_to_catalogue(w, r);
        return;
    }
    request_free(r);
    respond(w);
}

/* ---- the new group's queues ---- */

static void queue_stored(struct broker *b, struct queue_offsets *request)
{
    struct rename_work *w = request->owner;
    (void)b;
    set_error(w, request->error, NULL);
    set_error(w, w->item.error, NULL);
    respond(w);
}

/* After an interruption, either group may have run. The one that has finished more records wins. */
static void store_queue(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    struct queue_state state;
    struct queue_progress own;
    if (queue_state_get(req->queue, &state))
        check_readable(w, state.name.topic);
    else
        set_error(w, WIRE_E_INVALID_REQUEST, NULL);
    if (w->response.error_code) {
        respond(w);
        return;
    }
    state.name.group = w->group;
    bool is_behind = !queue_offsets_find(w->coordinator, &state.name, &own) ||
                     own.front - own.unfinished < state.head.front - state.head.unfinished;
    w->item = (struct queue_offsets_item){
        .topic = state.name.topic, .partition = state.name.partition, .saved = req->queue};

    /* Without an item, it only waits until the state of an earlier attempt is replicated. */
    w->queues = (struct queue_offsets){.action = QUEUE_OFFSETS_ALTER,
                                       .group = w->group,
                                       .item = &w->item,
                                       .items_n = is_behind,
                                       .done = queue_stored,
                                       .owner = w};
    queue_offsets_begin(w->broker, &w->queues);
}

/* ---- the beginning and the end ---- */

static void begin(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    const struct view_config name = {SLICE_LIT("new_name"), req->new_group};
    int64_t id = (int64_t)(broker_random(w->broker) >> 1 | 1);
    if (w->response.rename_id <= 0 &&
        group_rename_begin(w->coordinator->shard, w->group, id, req->new_group))
        w->response.rename_id = id;
    if (w->response.rename_id <= 0)
        set_error(w, WIRE_E_COORDINATOR_NOT_AVAILABLE, NULL);
    else
        audit_done(w->broker, w->row, REQUEST_GROUP_RENAMED, "Group", w->group, &name, 1);
    respond_when_replicated(w);
}

static void end(struct rename_work *w)
{
    group_rename_end(w->coordinator->shard, w->group, w->broker->now_ms);
    respond_when_replicated(w);
}

/* ---- what every step checks ---- */

static void check_permission(struct rename_work *w, enum access_operation operation,
                             struct slice group)
{
    set_error(w, access_refused(w->broker, w->row, operation, ACCESS_GROUP, group),
              arena_printf(&w->row->arena, "you need the %s permission on the group %.*s",
                           operation == ACCESS_READ ? "read" : "delete", SLICE_FMT(group)));
}

static void check_names(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    struct broker *b = w->broker;
    if (!audit_by_admin_listener(w->row))
        set_error(w, WIRE_E_GROUP_AUTHORIZATION_FAILED, NULL);
    if (!groups_id_valid(req->old_group, false) || !groups_id_valid(req->new_group, false) ||
        slice_eq(req->old_group, req->new_group))
        set_error(w, WIRE_E_INVALID_GROUP_ID, "a rename needs two different, valid group names");
    check_permission(w, ACCESS_READ, req->old_group);
    check_permission(w, ACCESS_DELETE, req->old_group);
    check_permission(w, ACCESS_READ, req->new_group);
    if (!view_allows(b->view, FEATURE_GROUP_RENAME))
        set_error(w, WIRE_E_POLICY_VIOLATION, WIRE_RENAME_NEEDS_UPGRADE);
    if (groups_webhook(b, req->old_group) || groups_webhook(b, req->new_group))
        set_error(w, WIRE_E_NON_EMPTY_GROUP,
                  "a webhook delivers with one of the groups: delete the webhook first, and "
                  "create it again after the rename");
}

static void check_group(struct rename_work *w)
{
    const struct wire_group_rename_request *req = w->row->request;
    struct arena *a = &w->row->arena;
    struct group_fact fact;
    const struct group_rename rename = group_rename_find(w->coordinator->shard, w->group);
    if (groups_may_be_old(w->broker, w->coordinator))
        set_error(w, WIRE_E_NOT_COORDINATOR, NULL);
    bool is_this_rename = rename.id != 0 && slice_eq(rename.new_name, req->new_group);
    if (!is_this_rename && group_is_being_renamed(w->coordinator->shard, w->group))
        set_error(w, WIRE_E_POLICY_VIOLATION,
                  arena_printf(a, "the rename of %.*s to %.*s was interrupted: repeat it first",
                               SLICE_FMT(w->group), SLICE_FMT(rename.new_name)));
    if (is_this_rename)
        w->response.rename_id = rename.ended_ms > 0 ? WIRE_RENAME_ENDED : rename.id;
    w->response.exists = group_find_fact(w->coordinator->shard, w->group, &fact);
    w->response.is_share = w->response.exists && group_fact_is_share(&fact);
    if (w->response.exists && fact.members_n > 0)
        set_error(w, WIRE_E_NON_EMPTY_GROUP,
                  arena_printf(a,
                               "group %.*s has active members. Stop its consumers and try again; "
                               "writ describe group lists them",
                               SLICE_FMT(w->group)));
}

static void rename_begin(struct broker *b, struct request_row *row)
{
    static void (*const steps[])(struct rename_work *) = {[WIRE_RENAME_DESCRIBE_OLD] = describe,
                                                          [WIRE_RENAME_DESCRIBE_NEW] = describe,
                                                          [WIRE_RENAME_CREATE_TOPIC] = create_topic,
                                                          [WIRE_RENAME_BEGIN] = begin,
                                                          [WIRE_RENAME_COPY_SETTINGS] =
                                                              copy_settings,
                                                          [WIRE_RENAME_STORE_QUEUE] = store_queue,
                                                          [WIRE_RENAME_END] = end};
    const struct wire_group_rename_request *req = row->request;
    struct rename_work *w = row->work = arena_zalloc(&row->arena, 1, sizeof *w);
    w->broker = b;
    w->row = row;
    w->group = wire_rename_is_at_new(req->step) ? req->new_group : req->old_group;
    w->response = wire_group_rename_response_default;
    if (req->step < WIRE_RENAME_DESCRIBE_OLD || req->step > WIRE_RENAME_END)
        set_error(w, WIRE_E_INVALID_REQUEST, NULL);
    check_names(w);
    if (!w->response.error_code)
        set_error(w, groups_find(b, w->group, false, &w->coordinator), NULL);
    if (!w->response.error_code)
        check_group(w);
    if (!w->response.error_code) {
        steps[req->step](w);
        return;
    }
    audit_refused(&(struct audit_refusals){.b = b, .row = row}, "Group", req->old_group,
                  w->response.error_code, NULL);
    respond(w);
}

static bool rename_abandon(struct broker *b, struct request_row *row)
{
    struct rename_work *w = row->work;
    if (w) {
        queue_wait_cancel(b, &w->wait);
        queue_offsets_cancel(b, &w->queues);
    }
    return true;
}

const struct handler handler_group_rename = {.begin = rename_begin, .abandon = rename_abandon};
