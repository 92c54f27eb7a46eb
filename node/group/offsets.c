/* Committed offsets: commit, fetch, delete, and whole groups deleted. */
#include "group/at_limit.h"
#include "group/cursor_commits.h"
#include "group/deleted_offsets.h"
#include "group/internal.h"
#include "group/kinds.h"
#include "group/topic_ids.h"

/* ---- commit ---- */

/* The refusal of the whole commit; *group is NULL when it is to be created. */
static int16_t commit_refusal(struct group_shard *s, int16_t version, const struct group_commit *c,
                              struct group **group)
{
    struct group *g = *group = group_find(s, c->group_id);
    if (c->group_id.n > GROUP_ID_MAX_BYTES)
        return WIRE_E_INVALID_GROUP_ID;
    if (c->items_n > GROUP_ITEMS_MAX)
        return group_at_limit(WIRE_E_INVALID_COMMIT_OFFSET_SIZE, c->group_id,
                              "size of an offset commit", "the commit has too many partitions",
                              GROUP_ITEMS_MAX);
    if (g && g->share.is)
        return WIRE_E_GROUP_ID_NOT_FOUND;
    if (g == NULL && c->generation >= 0) /* KIP-848: as old clients know it, or as it is */
        return version < 9 ? WIRE_E_ILLEGAL_GENERATION : WIRE_E_GROUP_ID_NOT_FOUND;
    if (g == NULL) /* as Kafka does: without a generation a client keeps its offsets here */
        return 0;
    if (c->generation < 0 && (g->state == GROUP_EMPTY || c->restores || c->is_copy))
        return 0;
    if (c->generation < 0 && c->member_id.n == 0 && c->group_instance_id.p == NULL)
        return c->transactional ? 0 : WIRE_E_UNKNOWN_MEMBER_ID; /* a producer from before KIP-447 */
    int16_t error = members_may_commit(g, c);
    /* Who gets its partitions next waits for the transaction, by require_stable. */
    if (c->transactional && error == WIRE_E_REBALANCE_IN_PROGRESS)
        return 0;
    return c->transactional && error == WIRE_E_STALE_MEMBER_EPOCH ? WIRE_E_ILLEGAL_GENERATION
                                                                  : error;
}

static int16_t item_refusal(const struct group_commit_item *item)
{
    if (item->error != 0)
        return item->error;
    if (item->topic.n > GROUP_TOPIC_MAX_BYTES)
        return WIRE_E_INVALID_TOPIC_EXCEPTION;
    if (item->partition < 0)
        return WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    return item->metadata.n > GROUP_METADATA_MAX_BYTES ? WIRE_E_OFFSET_METADATA_TOO_LARGE : 0;
}

static bool is_copied(const struct offset_row *row)
{
    return row->committed.leader_epoch == GROUP_EPOCH_COPIED;
}

static int16_t copy_refusal(const struct offset_row *row, const struct group_commit_item *item)
{
    if (row->has_committed && !is_copied(row))
        return WIRE_E_OPERATION_NOT_ATTEMPTED;
    if (row->pending_n > 0)
        return WIRE_E_UNSTABLE_OFFSET_COMMIT;
    bool is_same = row->has_committed && row->committed.offset == item->offset &&
                   slice_eq(row->committed.metadata, item->metadata);
    return is_same ? WIRE_E_OPERATION_NOT_ATTEMPTED : 0;
}

struct commit_need {
    size_t items_n; /* that are good */
    uint64_t record_bytes, memory_bytes;
};

/* Refuses items, and adds up what the others take. */
static struct commit_need commit_weigh(const struct group *g, struct group_commit *c)
{
    struct commit_need need = {0};
    for (size_t i = 0; i < c->items_n; i++) {
        struct group_commit_item *item = &c->item[i];
        item->error = item_refusal(item);
        if (item->error != 0)
            continue;
        const struct offset_row *row = g ? row_find(g, item->topic, item->partition) : NULL;
        if (c->is_copy && row && (item->error = copy_refusal(row, item)) != 0)
            continue;
        need.items_n++;
        need.record_bytes += record_offset_bytes(c->group_id, item->topic, item->metadata.n);
        if (row == NULL)
            need.memory_bytes += row_cost_bytes(item->topic) + item->metadata.n;
        else if (item->metadata.n > row->committed.metadata.n)
            need.memory_bytes += item->metadata.n - row->committed.metadata.n;
    }
    if (g == NULL && need.items_n > 0)
        need.memory_bytes += group_cost_bytes(c->group_id);
    return need;
}

static void commit_write(struct group *g, const struct group_commit *c)
{
    struct group_shard *s = g->shard;
    for (size_t i = 0; i < c->items_n; i++) {
        const struct group_commit_item *item = &c->item[i];
        if (item->error != 0)
            continue;
        struct offset_row *row = row_find(g, item->topic, item->partition);
        if (row == NULL)
            row = row_create(g, item->topic, item->partition);
        int64_t time_ms = group_commit_time(s, item->topic, item->partition);
        bool expires = c->retention_ms > 0 && c->retention_ms <= INT64_MAX - time_ms;
        struct committed value = {.offset = item->offset,
                                  .leader_epoch =
                                      c->is_copy ? GROUP_EPOCH_COPIED : item->leader_epoch,
                                  .time_ms = time_ms,
                                  .metadata = item->metadata,
                                  .is_reset = c->is_reset,
                                  .expires_ms = expires ? time_ms + c->retention_ms : -1};
        write_offset(row, &value);
        row->is_of_cursor = c->is_of_cursor;
        if (!c->is_copy)
            waiting_offsets_drop(s, g->id, item->topic, item->partition);
        s->stats.commits++;
    }
    waiting_offsets_write(s);
}

/* Offsets outlive their members, so the largest holder must not fill the reserves with them. */
static bool commit_has_room(struct group_shard *s, const struct group *g, struct holder *holder,
                            const struct commit_need *need)
{
    struct holder *creator = g ? NULL : holder;
    uint64_t reserved_bytes = s->store->waiting_offsets.reserved_bytes;
    if (g && need->memory_bytes > 0 && table_is_crowded(&s->group_memory, reserved_bytes) &&
        share_largest(s->group_memory.share) == g->holder)
        creator = g->holder;
    return write_has_room(s->store, need->record_bytes, GROUP_PENDING_COMMITS_MAX_BYTES) &&
           (need->memory_bytes == 0 ||
            table_has_room(s, &s->group_memory, creator, need->memory_bytes + reserved_bytes));
}

void group_offset_commit(struct group_shard *s, const struct group_call *call,
                         struct group_commit *c, int64_t now_ms, struct group_out *out)
{
    ASSERT(s->loaded); /* the caller refuses until then */
    struct group *g;
    s->now_ms = now_ms;
    int16_t error = commit_refusal(s, call->version, c, &g);
    if (error == 0 && c->is_of_cursor)
        error = cursor_commit_check(s, g, c);
    if (error != 0) {
        group_answer(out, call, error, NULL);
        return;
    }
    /* A restore or a link commits for somebody else, who becomes the holder later. */
    struct holder *holder = holder_or_nobody(s, c->restores || c->is_copy ? NULL : call->holder);
    struct commit_need need = commit_weigh(g, c);
    if (g && need.items_n > 0)
        group_note_user(g, holder, false);
    if (need.record_bytes > GROUP_PENDING_COMMITS_MAX_BYTES)
        error = group_at_limit(WIRE_E_INVALID_COMMIT_OFFSET_SIZE, c->group_id,
                               "size of an offset commit", "the commit has too many bytes",
                               GROUP_PENDING_COMMITS_MAX_BYTES);
    else if (!commit_has_room(s, g, holder, &need))
        error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
    if (error != 0) /* the group must not expire to make room for its own commit */
        group_touch(s, c->group_id);
    for (size_t i = 0; error == 0 && i < c->items_n; i++)
        if (c->item[i].error == 0)
            group_record_topic(s, c->item[i].topic);
    if (error == 0 && c->transactional && need.items_n > 0)
        error = waiting_offsets_add(s, c, holder);
    if (error != 0 || need.items_n == 0) {
        group_answer(out, call, error, NULL);
        return;
    }
    if (!c->transactional)
        commit_write(g ? g : group_add(s, c->group_id, holder), c);
    write_await(s, call);
}

/* ---- fetch ---- */

static void fetch_partition(const struct offset_row *row, int32_t partition, struct arena *a,
                            struct wire_offset_fetch_response_group_partition *p)
{
    *p = wire_offset_fetch_response_group_partition_default;
    p->partition_index = partition;
    p->metadata = SLICE_LIT("");
    if (row == NULL || !row->has_committed) {
        p->committed_offset = -1;
        return;
    }
    p->committed_offset = row->committed.offset;
    p->committed_leader_epoch = is_copied(row) ? -1 : row->committed.leader_epoch;
    if (row->committed.metadata.n > 0)
        p->metadata = arena_copy(a, row->committed.metadata);
}

static size_t metadata_bytes(const struct offset_row *row)
{
    return row && row->has_committed ? row->committed.metadata.n : 0;
}

/* A request can name a partition again and again, and each time gets its metadata. One without
 * repetitions is never too large, because it asks for no more than the group has. */
static bool fetch_is_too_large(const struct group *g,
                               const struct wire_offset_fetch_request_group *req, size_t used_bytes)
{
    size_t asked_bytes = 0, stored_bytes = 0;
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_offset_fetch_request_group_topic *t = &req->topics[i];
        for (int32_t k = 0; k < t->partition_indexes_n; k++)
            asked_bytes += metadata_bytes(row_find(g, t->name, t->partition_indexes[k]));
    }
    if (used_bytes + asked_bytes <= GROUP_FETCH_MAX_BYTES)
        return false;
    for (const struct offset_row *row = g->first_row; row; row = row->next)
        stored_bytes += metadata_bytes(row);
    return asked_bytes > stored_bytes;
}

static void fetch_named(const struct group *g, const struct wire_offset_fetch_request_group *req,
                        struct arena *a, struct wire_offset_fetch_response_group *resp)
{
    resp->topics_n = req->topics_n;
    resp->topics = arena_zalloc(a, (size_t)req->topics_n, sizeof *resp->topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_offset_fetch_request_group_topic *asked = &req->topics[i];
        struct wire_offset_fetch_response_group_topic *t = &resp->topics[i];
        size_t n = asked->partition_indexes_n > 0 ? (size_t)asked->partition_indexes_n : 0;
        *t = wire_offset_fetch_response_group_topic_default;
        t->name = asked->name;
        t->partitions_n = (int32_t)n;
        t->partitions = arena_zalloc(a, n, sizeof *t->partitions);
        for (size_t j = 0; j < n; j++) {
            int32_t partition = asked->partition_indexes[j];
            fetch_partition(g ? row_find(g, asked->name, partition) : NULL, partition, a,
                            &t->partitions[j]);
        }
    }
}

static size_t topic_committed_n(const struct topic_row *t)
{
    size_t n = 0;
    for (const struct offset_row *row = t->first; row; row = row->topic_next)
        n += row->has_committed;
    return n;
}

static void fetch_all(const struct group *g, struct arena *a,
                      struct wire_offset_fetch_response_group *resp)
{
    resp->topics = arena_zalloc(a, g->topic_rows.n, sizeof *resp->topics);
    resp->topics_n = 0;
    for (const struct topic_row *row = g->first_topic; row; row = row->next) {
        size_t n = topic_committed_n(row);
        if (n == 0)
            continue;
        struct wire_offset_fetch_response_group_topic *t = &resp->topics[resp->topics_n++];
        *t = wire_offset_fetch_response_group_topic_default;
        t->name = arena_copy(a, row->name);
        t->partitions = arena_zalloc(a, n, sizeof *t->partitions);
        t->partitions_n = 0;
        for (const struct offset_row *o = row->first; o; o = o->topic_next)
            if (o->has_committed)
                fetch_partition(o, o->partition, a, &t->partitions[t->partitions_n++]);
    }
}

void group_offset_fetch(const struct group_shard *s,
                        const struct wire_offset_fetch_request_group *req, struct arena *a,
                        struct wire_offset_fetch_response_group *resp)
{
    ASSERT(s->loaded); /* the caller refuses until then */
    const struct group *g = group_find(s, req->group_id);
    *resp = wire_offset_fetch_response_group_default;
    resp->group_id = req->group_id;
    if (g && fetch_is_too_large(g, req, a->used_bytes))
        resp->error_code = WIRE_E_INVALID_REQUEST;
    else if (req->topics_n >= 0)
        fetch_named(g, req, a, resp);
    else if (g)
        fetch_all(g, a, resp);
}

/* ---- delete ---- */

static bool is_read(const struct group *g, struct slice topic)
{
    return g->members_n > 0 && members_subscribe(g, topic);
}

void group_offset_delete(struct group_shard *s, const struct group_call *call,
                         struct slice group_id, struct group_commit_item *item, size_t n,
                         int64_t now_ms, struct group_out *out)
{
    ASSERT(s->loaded); /* the caller refuses until then */
    s->now_ms = now_ms;
    struct group *g = group_find_consumers(s, group_id);
    int16_t error = 0;
    if (g == NULL)
        error = WIRE_E_GROUP_ID_NOT_FOUND;
    else if (g->members_n > 0 && !slice_eq_str(g->protocol_type, "consumer"))
        error = WIRE_E_NON_EMPTY_GROUP;
    uint64_t before = s->store->next_seq;
    for (size_t i = 0; error == 0 && i < n; i++) {
        if (item[i].error == 0 && is_read(g, item[i].topic))
            item[i].error = WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC;
        struct offset_row *row =
            item[i].error == 0 ? row_find(g, item[i].topic, item[i].partition) : NULL;
        if (row) {
            deleted_offsets_note(row);
            write_offset_gone(row);
        }
        if (item[i].error == 0 && item[i].partition >= 0)
            waiting_offsets_drop(s, g->id, item[i].topic, item[i].partition);
    }
    waiting_offsets_write(s);
    if (s->store->next_seq != before)
        write_await(s, call);
    else
        group_answer(out, call, error, NULL);
}

void group_topic_gone(struct group_shard *s, struct slice topic, int64_t now_ms)
{
    s->now_ms = now_ms;
    if (s->loaded) {
        topic_forget_offsets(s, topic);
        return;
    }
    /* All that the log holds of it was committed before: it goes when all is read. */
    struct topic_gone *gone = MEM_NEW(struct topic_gone);
    gone->name = slice_own(topic);
    gone->next = s->store->gone;
    s->store->gone = gone;
}

void topics_gone_loaded(struct group_shard *s)
{
    for (const struct topic_gone *gone = s->store->gone; gone; gone = gone->next)
        topic_forget_offsets(s, gone->name);
    topics_gone_free(s->store);
}

void topics_gone_free(struct store *st)
{
    for (struct topic_gone *gone = st->gone, *next; gone; gone = next) {
        next = gone->next;
        slice_disown(&gone->name);
        mem_free(gone);
    }
    st->gone = NULL;
}

void group_write_deletion(struct group *g)
{
    for (struct offset_row *row = g->first_row; row; row = row->next)
        write_offset_gone(row);
    waiting_offsets_drop(g->shard, g->id, SLICE_NULL, -1);
    waiting_offsets_write(g->shard);
    write_group_gone(g);
    if (g->share.is) { /* the name is free for a group of any kind */
        members_free(g);
        members_init(g);
    }
}

void group_delete(struct group_shard *s, const struct group_call *call, struct slice group_id,
                  int64_t now_ms, struct group_out *out)
{
    ASSERT(s->loaded); /* the caller refuses until then */
    s->now_ms = now_ms;
    struct group *g = group_find(s, group_id);
    if (g && g->state != GROUP_EMPTY) { /* also in its first rebalance, before any record of it */
        group_answer(out, call, WIRE_E_NON_EMPTY_GROUP, NULL);
        return;
    }
    if (g == NULL || (!g->in_log && g->live_n == 0)) {
        /* Unknown; or its deletion is on its way; or it is no more than ids given out. */
        group_answer(out, call, WIRE_E_GROUP_ID_NOT_FOUND, NULL);
        return;
    }
    for (const struct offset_row *row = g->first_row; row; row = row->next)
        deleted_offsets_note(row);
    group_write_deletion(g);
    write_await(s, call);
}

/* ---- facts ---- */

static struct group_offset_fact fact_of(const struct offset_row *row)
{
    const struct group_config *config = &row->group->shard->config;
    struct group_offset_fact fact = {.group = row->group->id,
                                     .topic = row->topic->name,
                                     .partition = row->partition,
                                     .offset = row->committed.offset,
                                     .leader_epoch =
                                         is_copied(row) ? -1 : row->committed.leader_epoch,
                                     .is_copied = is_copied(row),
                                     .committed_ms = row->committed.time_ms,
                                     .is_reset = row->committed.is_reset,
                                     .moved = row->moved,
                                     .metadata = row->committed.metadata};
    if (config->adjust_offset)
        config->adjust_offset(config->topics_arg, &fact);
    return fact;
}

bool group_offset_find(const struct group_shard *s, struct slice group_id, struct slice topic,
                       int32_t partition, struct group_offset_fact *out)
{
    const struct group *g = group_find(s, group_id);
    const struct offset_row *row = g ? row_find(g, topic, partition) : NULL;
    if (!row || !row->has_committed)
        return false;
    *out = fact_of(row);
    return true;
}

/* Where a member stands that has not committed: the group alone knows of it. */
static void tell_assigned(const struct group *g, const struct assigned_place *p,
                          void (*visit)(void *arg, const struct group_offset_fact *o), void *arg)
{
    const struct offset_row *row = row_find(g, p->topic.key, p->partition);
    if (row && row->has_committed)
        return;
    visit(arg, &(struct group_offset_fact){.group = g->id,
                                           .topic = p->topic.key,
                                           .partition = p->partition,
                                           .offset = -1,
                                           .leader_epoch = -1,
                                           .member_id = p->member->id,
                                           .client_id = p->member->client_id,
                                           .client_host = p->member->client_host});
}

void group_each_uncommitted(const struct group_shard *s, struct slice group_id,
                            void (*visit)(void *arg, const struct group_offset_fact *o), void *arg)
{
    const struct group *g = group_find(s, group_id);
    struct assigned_place p = {0};
    while (g && members_next_assigned(g, &p))
        tell_assigned(g, &p, visit, arg);
}

static void each_of_group(const struct group *g,
                          void (*visit)(void *arg, const struct group_offset_fact *o), void *arg)
{
    for (const struct offset_row *row = g->first_row; row; row = row->next) {
        if (!row->has_committed)
            continue;
        const struct member *m = members_assigned(g, row->topic->name, row->partition);
        struct group_offset_fact fact = fact_of(row);
        if (m) {
            fact.member_id = m->id;
            fact.client_id = m->client_id;
            fact.client_host = m->client_host;
        }
        visit(arg, &fact);
    }
}

bool group_walk(struct group_shard *s, bool from_start, size_t rows,
                void (*group)(void *arg, const struct group_fact *g),
                void (*offset)(void *arg, const struct group_offset_fact *o), void *arg)
{
    struct cursor *c = &s->store->walk;
    if (from_start)
        cursor_start(c, s);
    for (size_t n = 0; n < rows && c->group; n++) {
        if (!c->in_rows) {
            struct group_fact fact = group_fact_of(c->group);
            group(arg, &fact);
        } else if (c->row && c->row->has_committed) {
            struct group_offset_fact fact = fact_of(c->row);
            offset(arg, &fact);
        } else if (!c->row && members_next_assigned(c->group, &c->assigned)) {
            tell_assigned(c->group, &c->assigned, offset, arg);
            continue;
        }
        cursor_next(c);
    }
    return c->group != NULL;
}

void group_each_offset(const struct group_shard *s, struct slice group_id,
                       void (*visit)(void *arg, const struct group_offset_fact *o), void *arg)
{
    if (group_id.p) {
        const struct group *g = group_find(s, group_id);
        if (g)
            each_of_group(g, visit, arg);
        return;
    }
    for (const struct group *g = s->first; g; g = g->next)
        each_of_group(g, visit, arg);
}
