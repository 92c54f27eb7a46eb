/* Fetch: sessions (KIP-227). A session keeps what each partition was last asked with, so that a
 * request names only what is new, and what was last answered, so that an answer does too.
 *
 * It belongs to its connection and ends with it: nobody can use or evict another's, and none is
 * left behind. On another connection it is not found, at which clients begin a new one. It keeps no
 * permissions: a request checks each partition that it examines as it would without a session.
 *
 * A request examines only the active partitions. One with nothing to send is parked until it
 * changes, the client names it, the view changes or its rest ends. */
#include "broker/sessions/fetch_session.h"

enum {
    NOT_TOLD = -2,
    KEY_MAX = 4 + BROKER_TOPIC_NAME_MAX,
    MAP_ENTRY_BYTES = 64, /* with its bucket, and what the allocator takes */
};

/* Each list of parked partitions is in the order in which their rests end. */
enum session_list { ACTIVE, PARKED_SHORT, PARKED_LONG, LISTS_N };

struct session_part {
    TAILQ_ENTRY(session_part) link;
    enum session_list list;
    struct fetch_session *session;
    struct partition_watch watch; /* while it is parked */
    int64_t rest_until_ms;
    struct wire_fetch_request_partition asked;
    int64_t told_watermark, told_stable, told_start, told_held; /* in the last answer */
    size_t key_n;
    uint8_t key[]; /* partition, then the topic's id or name */
};

struct fetch_session {
    int32_t id;
    int32_t epoch; /* of the next request */
    bool by_id;    /* how it names topics */
    bool consumer;
    struct holder *holder; /* a reference */
    struct map parts;
    TAILQ_HEAD(, session_part) list[LISTS_N];
    size_t active_n;
    int64_t fetched_ms;           /* of the last request */
    struct fetch_terms terms;     /* under which the partitions were parked */
    struct fetch_listener waiter; /* the request in progress, if any */
};

static struct slice key_of(uint8_t key[KEY_MAX], struct slice topic, int32_t index)
{
    memcpy(key, &index, 4);
    if (topic.n)
        memcpy(key + 4, topic.p, topic.n);
    return slice_of(key, 4 + topic.n);
}

static struct slice topic_key(const struct fetch_session *s, struct slice name, const uint8_t *id)
{
    return s->by_id ? slice_of(id, 16) : name;
}

/* What a partition of a consumer's session costs, the work on it in a Fetch that waits included: a
 * request of a few bytes brings that about. */
static size_t part_bytes(const struct fetch_session *s, size_t key_n)
{
    size_t kept = sizeof(struct session_part) + 2 * key_n + MAP_ENTRY_BYTES;
    return s->consumer ? kept + BROKER_FETCH_PART_BYTES : 0;
}

static void part_link(struct fetch_session *s, struct session_part *sp, enum session_list list)
{
    sp->list = list;
    s->active_n += list == ACTIVE;
    TAILQ_INSERT_TAIL(&s->list[list], sp, link);
}

static void part_unlink(struct fetch_session *s, struct session_part *sp)
{
    TAILQ_REMOVE(&s->list[sp->list], sp, link);
    s->active_n -= sp->list == ACTIVE;
    if (sp->list == ACTIVE)
        return;
    LIST_REMOVE(&sp->watch, link);
    if (sp->watch.lead && *sp->watch.lead)
        replica_leader_idle_end(*sp->watch.lead, &s->fetched_ms);
}

static void part_activate(struct fetch_session *s, struct session_part *sp)
{
    if (sp->list == ACTIVE)
        return;
    part_unlink(s, sp);
    part_link(s, sp, ACTIVE);
}

static void part_wake(struct broker *b, struct partition_watch *watch)
{
    struct session_part *sp = OWNER_OF(watch, struct session_part, watch);
    struct fetch_session *s = sp->session;
    part_activate(s, sp);
    if (s->waiter.invite)
        s->waiter.invite(b, s->waiter.work);
}

void fetch_session_park(const struct broker *b, struct session_part *sp,
                        const struct fetch_parking *where)
{
    struct fetch_session *s = sp->session;
    part_unlink(s, sp);
    part_link(s, sp, where->is_brief ? PARKED_SHORT : PARKED_LONG);
    sp->rest_until_ms =
        b->now_ms + (where->is_brief ? BROKER_SESSION_SHORT_REST_MS : BROKER_SESSION_REST_MS);
    sp->watch = (struct partition_watch){.wake = part_wake, .lead = where->lead};
    LIST_INSERT_HEAD(where->watches, &sp->watch, link);
    if (where->lead)
        replica_leader_idle(*where->lead, where->follower, &s->fetched_ms);
}

static void session_end_rests(struct fetch_session *s, int64_t until_ms)
{
    struct session_part *sp;
    for (int list = PARKED_SHORT; list < LISTS_N; list++)
        while ((sp = TAILQ_FIRST(&s->list[list])) && sp->rest_until_ms <= until_ms)
            part_activate(s, sp);
}

void fetch_session_set_terms(struct fetch_session *s, struct fetch_terms terms)
{
    if (terms.view_version != s->terms.view_version || terms.may_read != s->terms.may_read ||
        terms.is_full != s->terms.is_full || terms.broker_epoch != s->terms.broker_epoch)
        session_end_rests(s, INT64_MAX);
    s->terms = terms;
}

static struct session_part *session_find(const struct fetch_session *s, struct slice topic,
                                         int32_t index)
{
    uint8_t key[KEY_MAX];
    return topic.n > BROKER_TOPIC_NAME_MAX ? NULL : map_get(&s->parts, key_of(key, topic, index));
}

/* NULL: there is no room for it. */
static struct session_part *session_add(struct broker *b, struct fetch_session *s,
                                        struct slice topic, int32_t index)
{
    size_t bytes = part_bytes(s, 4 + topic.n);
    size_t most = s->consumer ? BROKER_CONSUMER_SESSION_MAX : BROKER_SESSION_PARTITIONS_MAX;
    if (topic.n > BROKER_TOPIC_NAME_MAX || s->parts.n == most ||
        (bytes > 0 && share_refuses(b->sessions.fetch_sessions, s->holder, (int64_t)bytes)))
        return NULL;
    uint8_t room[KEY_MAX];
    struct slice key = key_of(room, topic, index);
    struct session_part *sp = mem_zalloc(1, sizeof *sp + key.n);
    memcpy(sp->key, key.p, key.n);
    sp->key_n = key.n;
    sp->told_watermark = NOT_TOLD;
    sp->session = s;
    map_put(&s->parts, key, sp);
    part_link(s, sp, ACTIVE);
    share_add(b->sessions.fetch_sessions, s->holder, (int64_t)bytes);
    return sp;
}

static void session_forget(struct broker *b, struct fetch_session *s, struct session_part *sp)
{
    if (!sp)
        return;
    map_remove(&s->parts, slice_of(sp->key, sp->key_n));
    part_unlink(s, sp);
    share_add(b->sessions.fetch_sessions, s->holder, -(int64_t)part_bytes(s, sp->key_n));
    mem_free(sp);
}

/* False: there is no room. What a follower names is answered, also when nothing has changed since
 * the last answer: it may have dropped that one, because its log had moved on. */
static bool session_take(struct broker *b, struct fetch_session *s,
                         const struct wire_fetch_request *req)
{
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_fetch_request_topic *t = &req->topics[i];
        struct slice topic = topic_key(s, t->topic, t->topic_id);
        for (int32_t j = 0; j < t->partitions_n; j++) {
            int32_t index = t->partitions[j].partition;
            struct session_part *sp = session_find(s, topic, index);
            if (!sp)
                sp = session_add(b, s, topic, index);
            if (!sp)
                return false;
            sp->asked = t->partitions[j];
            part_activate(s, sp);
            if (!s->consumer)
                sp->told_watermark = NOT_TOLD;
        }
    }
    return true;
}

void fetch_session_end(struct broker *b, struct conn *c)
{
    struct fetch_session *s = c->session;
    if (!s)
        return;
    for (int list = 0; list < LISTS_N; list++)
        while (!TAILQ_EMPTY(&s->list[list]))
            session_forget(b, s, TAILQ_FIRST(&s->list[list]));
    b->sessions.fetch_sessions_n -= s->consumer;
    map_free(&s->parts);
    holder_unref(s->holder);
    mem_free(s);
    c->session = NULL;
}

void fetch_session_tell(struct fetch_session *s, const struct wire_fetch_request *req)
{
    for (int32_t i = 0; s && i < req->topics_n; i++) {
        const struct wire_fetch_request_topic *t = &req->topics[i];
        struct slice topic = topic_key(s, t->topic, t->topic_id);
        for (int32_t j = 0; j < t->partitions_n; j++) {
            struct session_part *sp = session_find(s, topic, t->partitions[j].partition);
            if (!sp)
                continue;
            if (sp->asked.fetch_offset != t->partitions[j].fetch_offset)
                sp->told_watermark = NOT_TOLD; /* as in session_take */
            sp->asked = t->partitions[j];
            part_activate(s, sp);
        }
    }
}

static int16_t session_continue(struct broker *b, struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_session *s = row->conn->session;
    if (!s || s->id != req->session_id)
        return WIRE_E_FETCH_SESSION_ID_NOT_FOUND;
    if (s->epoch != req->session_epoch)
        return WIRE_E_INVALID_FETCH_SESSION_EPOCH;
    if (s->by_id != (row->header.api_version >= FETCH_BY_ID))
        return WIRE_E_FETCH_SESSION_TOPIC_ID_ERROR;
    for (int32_t i = 0; i < req->forgotten_topics_data_n; i++) {
        const struct wire_fetch_request_forgotten_topic *t = &req->forgotten_topics_data[i];
        struct slice topic = topic_key(s, t->topic, t->topic_id);
        for (int32_t j = 0; j < t->partitions_n; j++)
            session_forget(b, s, session_find(s, topic, t->partitions[j]));
    }
    if (!session_take(b, s, req)) { /* as if evicted: the client asks for all, and goes without */
        fetch_session_end(b, row->conn);
        return WIRE_E_FETCH_SESSION_ID_NOT_FOUND;
    }
    s->epoch = s->epoch == INT32_MAX ? 1 : s->epoch + 1;
    s->fetched_ms = b->now_ms;
    session_end_rests(s, b->now_ms);
    return 0;
}

int16_t fetch_session_begin(struct broker *b, struct request_row *row, int32_t follower)
{
    const struct wire_fetch_request *req = row->request;
    struct conn *c = row->conn;
    if (req->session_epoch > 0)
        return session_continue(b, row);
    fetch_session_end(b, c);
    if (req->session_epoch < 0)
        return 0; /* it wants none */
    struct fetch_session *s = c->session = MEM_NEW(struct fetch_session);
    s->id = (int32_t)(broker_random(b) >> 34) + 1; /* 30 bits */
    s->epoch = 1;
    s->by_id = row->header.api_version >= FETCH_BY_ID;
    s->consumer = follower < 0;
    s->holder = holder_ref(c->holder);
    b->sessions.fetch_sessions_n += s->consumer;
    map_init(&s->parts, broker_random(b));
    for (int list = 0; list < LISTS_N; list++)
        TAILQ_INIT(&s->list[list]);
    s->fetched_ms = b->now_ms;
    if (!session_take(b, s, req)) {
        fetch_session_end(b, c);
        b->metrics.sessions_declined++;
    }
    return 0;
}

int32_t fetch_session_id(const struct fetch_session *s)
{
    return s ? s->id : 0;
}

void fetch_session_listen(struct fetch_session *s, struct fetch_listener waiter)
{
    s->waiter = waiter;
}

uint32_t fetch_session_size(const struct fetch_session *s)
{
    return (uint32_t)s->parts.n;
}

uint32_t fetch_session_active(const struct fetch_session *s)
{
    return (uint32_t)s->active_n;
}

struct session_part *fetch_session_next(const struct fetch_session *s, struct session_part *after)
{
    return after ? TAILQ_NEXT(after, link) : TAILQ_FIRST(&s->list[ACTIVE]);
}

struct wire_fetch_request_topic fetch_session_asked(struct session_part *sp)
{
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    if (sp->session->by_id)
        memcpy(t.topic_id, sp->key + 4, sizeof t.topic_id);
    else
        t.topic = slice_of(sp->key + 4, sp->key_n - 4);
    t.partitions = &sp->asked;
    t.partitions_n = 1;
    return t;
}

bool fetch_session_news(struct fetch_session *s, struct session_part *sp, bool unusual,
                        bool has_records, const struct wire_fetch_response_partition *out)
{
    bool news = unusual || out->records.n > 0 || sp->told_watermark != out->high_watermark ||
                (s->consumer && sp->told_stable != out->last_stable_offset) ||
                sp->told_start != out->log_start_offset || sp->told_held != out->held_start_offset;
    /* A follower may put a higher start off, and does not remember it (tier/tiering.h). */
    news |= !s->consumer && sp->asked.log_start_offset < out->log_start_offset;
    /* Clients take no offsets from such an answer. */
    sp->told_watermark = unusual && s->consumer ? NOT_TOLD : out->high_watermark;
    sp->told_stable = out->last_stable_offset;
    sp->told_start = out->log_start_offset;
    sp->told_held = out->held_start_offset;
    if (has_records) { /* no partition starves behind a busy one */
        part_unlink(s, sp);
        part_link(s, sp, ACTIVE);
    }
    return news;
}
