#include "trace/thread/search.h"

#include "base/check.h"
#include "base/mem.h"
#include "broker/lag.h"
#include "policy/trace/correlation.h"
#include "threads/thread.h"
#include "trace/record_item.h"
#include "trace/thread/broker_call.h"

#define COMMITS_PATH     INDEX_DIRECTORY "/commits"
#define COMMITS_NEW_PATH INDEX_DIRECTORY "/commits.new"

enum {
    SEARCH_MS = 2000, /* from submission; the node that gathers the results waits for 3 s */
    SMALL_BACKLOG_BYTES = 1 << 20,
    COMMITS_STEP_BYTES = 1 << 20, /* per replica */
    COMMITS_FILE_MAX_BYTES = 256 << 20,
    TIER_MAX_BYTES = 512 << 20, /* of blocks that one search reads */
    GROUPS_MAX = 20000,         /* in one response */
};

/* ---- state ---- */

void search_state_init(struct search_state *s, const struct tracer_config *config)
{
    *s = (struct search_state){.runtime = config->runtime};
    plain_disk_init(&s->disk, config->dir_fd);
    arena_init(&s->arena, 0);
    tier_thread_init(&s->tier, config->runtime);
}

void search_state_free(struct search_state *s)
{
    tier_thread_free(&s->tier);
    if (s->list.view)
        view_unref(s->list.view);
    if (s->index) {
        index_free(s->index);
        commits_free(s->commits);
    }
    plain_disk_close(&s->disk);
    arena_free(&s->arena);
}

static struct commits *load_commits(struct disk *d, uint64_t seed)
{
    struct commits *c = NULL;
    int64_t size = d->size(d, COMMITS_PATH);
    if (size > 0 && size <= COMMITS_FILE_MAX_BYTES) {
        uint8_t *p = mem_alloc((size_t)size);
        if (d->read(d, COMMITS_PATH, 0, p, (size_t)size) == size)
            c = commits_decode(slice_of(p, (size_t)size), seed);
        mem_free(p);
    }
    return c ? c : commits_new(seed);
}

void search_state_save_commits(struct search_state *s)
{
    struct disk *d = &s->disk.disk;
    struct bytes out = {0};
    if (!s->commits_changed)
        return;
    commits_encode(s->commits, &out);
    s->commits_changed =
        d->make_dir(d, INDEX_DIRECTORY) || d->write(d, COMMITS_NEW_PATH, 0, out.p, out.n) ||
        d->truncate(d, COMMITS_NEW_PATH, out.n) || d->rename(d, COMMITS_NEW_PATH, COMMITS_PATH);
    bytes_free(&out);
}

static void list_replicas(void *arg, struct broker *b)
{
    struct search_state *s = arg;
    s->list = broker_list_replicas(b, &s->arena);
}

bool search_state_refresh(struct search_state *s)
{
    if (s->list.view)
        view_unref(s->list.view);
    s->list = (struct replica_list){0};
    arena_reset(&s->arena);
    if (runtime_runs(s->runtime))
        call_broker(s->runtime, list_replicas, s);
    if (s->list.view && !s->index) {
        s->index = index_new(&s->disk.disk, s->list.store_id);
        s->commits = load_commits(&s->disk.disk, s->list.store_id);
    }
    if (s->commits)
        commits_set_view(s->commits, s->list.view);
    return s->list.view != NULL;
}

struct index_replica search_state_replica(const struct search_state *s, size_t i)
{
    ASSERT(s->list.view && i < s->list.n);
    const struct listed_replica *r = &s->list.replica[i];
    return (struct index_replica){.log = &r->log,
                                  .view = s->list.view,
                                  .topic = r->topic,
                                  .headerless_from = r->headerless_from,
                                  .headerless_to = r->headerless_to,
                                  .digest =
                                      r->log.n ? record_ids_digest(s->list.view, r->topic) : 0};
}

bool search_state_read_commits(struct search_state *s)
{
    ASSERT(s->commits);
    bool all = true;
    for (size_t i = 0; i < s->list.n; i++) {
        const struct listed_replica *r = &s->list.replica[i];
        if (!slice_eq_str(r->topic->name, VIEW_GROUPS_TOPIC))
            continue;
        uint64_t n =
            commits_read(s->commits, &s->disk.disk, &r->log, r->high_watermark, COMMITS_STEP_BYTES);
        s->commits_changed |= n > 0;
        all &= n < COMMITS_STEP_BYTES;
    }
    commits_sweep(s->commits);
    return all;
}

/* ---- records ---- */

struct search {
    struct search_state *state;
    struct tracer_job *job;
    struct map topics;
    const struct listed_replica *replica;
    enum index_outcome *outcome; /* for each replica, as is: */
    bool *has_large;             /* it has a large backlog */
    bool *undecodable;
};

static bool job_is_late(const struct tracer_job *job)
{
    return thread_steady_ms() - job->submitted_ms > SEARCH_MS;
}

static bool is_late(void *arg)
{
    return job_is_late(((struct search *)arg)->job);
}

static void found(void *arg, const struct wire_batch *b, const struct wire_record *record,
                  const struct record_id *id)
{
    struct search *q = arg;
    struct timeline *t = q->job->timeline;
    int64_t counted = t->count[TIMELINE_RECORD];
    record_item_add(t, &(struct record_hit){.view = q->state->list.view,
                                            .topic = q->replica->topic,
                                            .partition = &q->replica->log.id,
                                            .batch = b,
                                            .record = record,
                                            .id = id});
    if (!q->replica->leads) /* every replica reports a record, but only one counts it */
        t->count[TIMELINE_RECORD] = counted;
}

static bool is_searched(const struct search *q, const struct view_topic *t)
{
    return !t->internal && !view_is_object_store(t) && !t->kept_until_ms &&
           !view_topic_is_restoring(q->state->list.view, t) &&
           (!q->job->topics.p || map_get(&q->topics, t->name));
}

/* The cheap work comes first, so that a large backlog cannot use up its time. */
enum pass { LOOK_UP, SCAN_SMALL, SCAN_LARGE, PASSES };

static void search_replica(struct search *q, size_t i, enum pass pass)
{
    ASSERT(q->state->index && pass < PASSES);
    struct index *x = q->state->index;
    struct index_replica r = search_state_replica(q->state, i);
    q->replica = &q->state->list.replica[i];
    struct index_search query = {.id = correlation_canonical(q->job->id),
                                 .below = q->replica->high_watermark,
                                 .found = found,
                                 .is_late = is_late,
                                 .undecodable = &q->undecodable[i],
                                 .arg = q};
    for (size_t k = r.log->n; k-- > 0;) {
        enum index_outcome outcome = INDEX_COMPLETE;
        if (is_late(q)) {
            outcome = INDEX_LATE;
        } else if (pass == LOOK_UP) {
            outcome = index_look_up(x, &r, k, &query);
        } else {
            uint32_t backlog = index_backlog_bytes(x, &r, k);
            q->has_large[i] |= backlog > SMALL_BACKLOG_BYTES;
            if (backlog && (backlog > SMALL_BACKLOG_BYTES) == (pass == SCAN_LARGE))
                outcome = index_scan(x, &r, k, &query);
        }
        q->outcome[i] = outcome > q->outcome[i] ? outcome : q->outcome[i];
    }
}

/* Returns whether a batch was unreadable. */
static bool search_replicas(struct search *q)
{
    const struct replica_list *list = &q->state->list;
    bool damaged = false;
    q->outcome = mem_zalloc(list->n + 1, sizeof *q->outcome);
    q->has_large = mem_zalloc(list->n + 1, sizeof *q->has_large);
    q->undecodable = mem_zalloc(list->n + 1, sizeof *q->undecodable);
    for (enum pass pass = LOOK_UP; pass < PASSES; pass++)
        for (size_t i = 0; i < list->n; i++)
            if (list->replica[i].log.n && (pass != SCAN_LARGE || q->has_large[i]) &&
                is_searched(q, list->replica[i].topic))
                search_replica(q, i, pass);
    for (size_t i = 0; i < list->n; i++) {
        damaged |= q->outcome[i] == INDEX_DAMAGED;
        if (q->outcome[i] != INDEX_COMPLETE)
            timeline_add_gap(q->job->timeline, q->outcome[i] == INDEX_LATE ? "timeout" : "damaged",
                             list->replica[i].topic->name, list->replica[i].log.id.partition);
        else if (q->undecodable[i])
            timeline_add_gap(q->job->timeline, "undecodable", list->replica[i].topic->name,
                             list->replica[i].log.id.partition);
    }
    mem_free(q->outcome);
    mem_free(q->undecodable);
    mem_free(q->has_large);
    return damaged;
}

static void read_transactions(void *arg, struct broker *b)
{
    const struct timeline *t = arg;
    for (size_t i = 0; i < t->n; i++) {
        struct timeline_item *item = t->item[i];
        if (item->is_transactional)
            item->transaction =
                broker_transaction_state(b, &item->partition, item->producer_id, item->offset);
    }
}

/* Cuts the text up to the next separator off *rest. */
static struct slice next_field(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice field = slice_of(rest->p, end ? (size_t)(end - rest->p) : rest->n);
    *rest = end ? slice_of(end + 1, rest->n - field.n - 1) : SLICE_NULL;
    return field;
}

/* The leader's local start, as it was listed for the search of its segments, divides the records
 * exactly, wherever it moves meanwhile. Returns NULL if no tiered record has to be searched. */
static struct tiered *plan_tier(const struct search *q)
{
    const struct replica_list *list = &q->state->list;
    struct timeline *t = q->job->timeline;
    struct tiered *tiered = NULL;
    for (const struct listed_replica *r = list->replica; r < list->replica + list->n; r++) {
        if (!r->has_tiered || !is_searched(q, r->topic))
            continue;
        struct partition_tier row = view_tier(r->topic, r->log.id.partition);
        if (row.end >= r->log.start && row.newest_ms < t->since_ms)
            continue;
        if (!r->leads) {
            timeline_add_gap(t, "tier-leader", r->topic->name, r->log.id.partition);
            continue;
        }
        if (!tiered)
            tiered = tiered_new(&(struct tiered_query){.id = correlation_canonical(q->job->id),
                                                       .view = list->view,
                                                       .timeline = t,
                                                       .max_bytes = TIER_MAX_BYTES});
        tiered_add(tiered, r->topic, &r->log.id, r->log.start);
    }
    return tiered;
}

static struct tiered *search_records(struct search_state *s, struct tracer_job *job)
{
    ASSERT(s->list.view && job->timeline);
    struct search q = {.state = s, .job = job};
    map_init(&q.topics, s->list.store_id);
    for (struct slice rest = job->topics; rest.n;)
        map_put(&q.topics, next_field(&rest, '\n'), job);
    /* Retention or compaction may have removed a file since it was listed. */
    if (search_replicas(&q) && thread_steady_ms() - job->submitted_ms < SEARCH_MS / 2 &&
        search_state_refresh(s)) {
        timeline_clear(job->timeline);
        (void)search_replicas(&q);
    }
    struct tiered *tiered = plan_tier(&q);
    map_free(&q.topics);
    timeline_trim(job->timeline);
    if (job->timeline->n)
        call_broker(s->runtime, read_transactions, job->timeline);
    return tiered;
}

/* ---- commits ---- */

static void add_place(struct tracer_job *job, const struct view_topic *t, int32_t partition,
                      int64_t offset)
{
    struct tracer_place place = {0};
    if (t) {
        struct partition_history h = view_history(t, partition);
        place = (struct tracer_place){.topic = t->id, .partition = partition, .offset = offset};
        for (int32_t i = 0; i < h.n; i++)
            if (h.change[i].offset != HISTORY_OFFSET_PENDING && h.change[i].offset <= offset)
                place.since_ms = h.change[i].time_ms;
    }
    MEM_ROOM(job->place, job->places_n, job->places_cap, 16);
    job->place[job->places_n++] = place;
}

struct unfinished_search {
    struct tracer_job *job;
    bool all;
};

static void read_unfinished(void *arg, struct broker *b)
{
    struct unfinished_search *q = arg;
    struct json_writer *w = q->job->out;
    size_t room = GROUPS_MAX;
    json_name(w, "unfinished");
    json_begin_array(w);
    for (size_t i = 0; i < q->job->places_n; i++) {
        const struct tracer_place *p = &q->job->place[i];
        json_begin_array(w);
        q->all &= broker_put_unfinished(b, &p->topic, p->partition, p->offset, &room, w);
        json_end_array(w);
    }
    json_end_array(w);
}

struct assigned_group {
    struct slice id;
    int32_t partition;
    const struct assigned_group *next;
};

/* The groups that read a partition without having committed in it, so that no history has them. */
struct assigned_groups {
    struct arena arena;
    struct map topics; /* of the places: name -> head of a list of struct assigned_group */
    bool all;
};

static void note_assigned(void *arg, struct slice group, struct slice topic, int32_t partition)
{
    struct assigned_groups *q = arg;
    struct assigned_group *head = map_get(&q->topics, topic);
    if (!head)
        return;
    struct assigned_group *g = arena_zalloc(&q->arena, 1, sizeof *g);
    *g = (struct assigned_group){arena_copy(&q->arena, group), partition, head->next};
    head->next = g;
}

static void read_assigned(void *arg, struct broker *b)
{
    struct assigned_groups *q = arg;
    q->all = broker_each_uncommitted(b, COMMITS_SERIES_MAX, note_assigned, q);
}

static void find_assigned(struct search_state *s, struct slice places, struct assigned_groups *q)
{
    arena_init(&q->arena, 0);
    map_init(&q->topics, s->list.store_id);
    while (places.n) {
        struct slice place = next_field(&places, ',');
        map_put(&q->topics, next_field(&place, ':'),
                arena_zalloc(&q->arena, 1, sizeof(struct assigned_group)));
    }
    call_broker(s->runtime, read_assigned, q);
}

/* A group that commits_put has written too is listed twice. The merge keeps one of them. */
static bool put_assigned(const struct assigned_groups *q, struct slice topic, int32_t partition,
                         size_t *room, struct json_writer *w)
{
    const struct assigned_group *head = map_get(&q->topics, topic);
    for (const struct assigned_group *g = head->next; g; g = g->next) {
        if (g->partition != partition)
            continue;
        if (*room == 0)
            return false;
        --*room;
        commits_put_none(g->id, w);
    }
    return true;
}

static void search_commits(struct search_state *s, struct tracer_job *job)
{
    ASSERT(s->list.view && job->out);
    struct json_writer *w = job->out;
    size_t room = GROUPS_MAX;
    bool all = search_state_read_commits(s);
    while (!all && !job_is_late(job))
        all = search_state_read_commits(s);
    struct assigned_groups assigned = {0};
    find_assigned(s, job->places, &assigned);
    json_name(w, "places");
    json_begin_array(w);
    for (struct slice rest = job->places; rest.n;) {
        struct slice place = next_field(&rest, ','), topic = next_field(&place, ':');
        int32_t partition = (int32_t)slice_to_int(next_field(&place, ':'), INT32_MAX);
        int64_t offset = slice_to_int(place, INT64_MAX);
        bool is_valid = partition >= 0 && offset >= 0;
        json_begin_array(w);
        if (is_valid)
            all &= commits_put(s->commits, topic, partition, offset, &room, w) &&
                   put_assigned(&assigned, topic, partition, &room, w);
        json_end_array(w);
        add_place(job, is_valid ? view_topic_by_name(s->list.view, topic) : NULL, partition,
                  offset);
    }
    json_end_array(w);
    map_free(&assigned.topics);
    arena_free(&assigned.arena);
    struct unfinished_search unfinished = {job, all && assigned.all};
    call_broker(s->runtime, read_unfinished, &unfinished);
    json_member_bool(w, "partial", !unfinished.all || commits_are_partial(s->commits));
}

void search_run(struct search_state *s, struct tracer_job *job)
{
    struct err err;
    if (!search_state_refresh(s)) {
        err_set(&err, ERR_UNAVAILABLE, "the node is not in service: try again");
        job->done(job, &err);
        return;
    }
    struct tiered *tiered = NULL;
    if (job->places.p)
        search_commits(s, job);
    else
        tiered = search_records(s, job);
    if (tiered)
        tier_thread_submit(&s->tier, job, tiered, view_ref(s->list.view));
    else
        job->done(job, NULL);
}
