/* Fetch: sessions (KIP-227). A session keeps what each partition was last asked with, so that a
 * request names only what is new, and what was last answered, so that an answer does too.
 *
 * It belongs to its connection and ends with it: nobody can use or evict another's, and none is
 * left behind. On another connection it is not found, at which clients begin a new one. It keeps no
 * right and no partition, only names: each request is made whole, and then treated as any other. */
#include "broker/sessions/fetch_session.h"

enum {
    NOT_TOLD = -2,
    KEY_MAX = 4 + BROKER_TOPIC_NAME_MAX,
    MAP_ENTRY_BYTES = 64, /* with its bucket, and what the allocator takes */
};

struct session_part {
    struct session_part *prev, *next; /* in the order in which they are looked at */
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
    struct map parts;
    struct session_part *first, *last;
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
    size_t work = BROKER_FETCH_PART_BYTES + sizeof(struct wire_fetch_request_topic) +
                  sizeof(struct wire_fetch_request_partition);
    return s->consumer ? kept + work : 0;
}

static void part_link(struct fetch_session *s, struct session_part *sp)
{
    sp->next = NULL;
    sp->prev = s->last;
    if (s->last)
        s->last->next = sp;
    else
        s->first = sp;
    s->last = sp;
}

static void part_unlink(struct fetch_session *s, struct session_part *sp)
{
    if (sp->prev)
        sp->prev->next = sp->next;
    else
        s->first = sp->next;
    if (sp->next)
        sp->next->prev = sp->prev;
    else
        s->last = sp->prev;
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
        b->sessions.fetch_sessions_bytes + bytes > BROKER_CONSUMER_SESSIONS_BYTES)
        return NULL;
    uint8_t room[KEY_MAX];
    struct slice key = key_of(room, topic, index);
    struct session_part *sp = mem_zalloc(1, sizeof *sp + key.n);
    memcpy(sp->key, key.p, key.n);
    sp->key_n = key.n;
    sp->told_watermark = NOT_TOLD;
    map_put(&s->parts, key, sp);
    part_link(s, sp);
    b->sessions.fetch_sessions_bytes += bytes;
    return sp;
}

static void session_forget(struct broker *b, struct fetch_session *s, struct session_part *sp)
{
    if (!sp)
        return;
    map_remove(&s->parts, slice_of(sp->key, sp->key_n));
    part_unlink(s, sp);
    b->sessions.fetch_sessions_bytes -= part_bytes(s, sp->key_n);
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
    while (s->first)
        session_forget(b, s, s->first);
    b->sessions.fetch_sessions_n -= s->consumer;
    map_free(&s->parts);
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
            if (sp)
                sp->asked = t->partitions[j];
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
    return 0;
}

/* The request as it would be without a session, in the row's arena. Names are the session's: it
 * does not change before the row is answered. */
static struct wire_fetch_request *session_expand(const struct fetch_session *s,
                                                 struct request_row *row)
{
    struct wire_fetch_request *all = arena_alloc(&row->arena, sizeof *all);
    *all = *(const struct wire_fetch_request *)row->request;
    all->topics = arena_alloc(&row->arena, s->parts.n * sizeof *all->topics);
    all->topics_n = 0;
    struct wire_fetch_request_partition *part = arena_alloc(&row->arena, s->parts.n * sizeof *part);
    struct wire_fetch_request_topic *t = NULL;
    for (const struct session_part *sp = s->first; sp; sp = sp->next, part++) {
        struct slice topic = slice_of(sp->key + 4, sp->key_n - 4);
        if (!t || !slice_eq(topic_key(s, t->topic, t->topic_id), topic)) {
            t = &all->topics[all->topics_n++];
            *t = wire_fetch_request_topic_default;
            if (s->by_id)
                memcpy(t->topic_id, topic.p, 16);
            else
                t->topic = topic;
            t->partitions = part;
        }
        *part = sp->asked;
        t->partitions_n++;
    }
    return all;
}

int16_t fetch_session_begin(struct broker *b, struct request_row *row, int32_t follower)
{
    const struct wire_fetch_request *req = row->request;
    struct conn *c = row->conn;
    if (req->session_epoch > 0) {
        int16_t error = session_continue(b, row);
        if (error)
            return error;
        row->request = session_expand(c->session, row);
        return 0;
    }
    fetch_session_end(b, c);
    if (req->session_epoch < 0)
        return 0; /* it wants none */
    struct fetch_session *s = c->session = MEM_NEW(struct fetch_session);
    s->id = (int32_t)(broker_random(b) >> 34) + 1; /* 30 bits */
    s->epoch = 1;
    s->by_id = row->header.api_version >= FETCH_BY_ID;
    s->consumer = follower < 0;
    b->sessions.fetch_sessions_n += s->consumer;
    map_init(&s->parts, broker_random(b));
    if (session_take(b, s, req)) {
        row->request = session_expand(s, row); /* what is named twice is meant once */
    } else {
        fetch_session_end(b, c);
        b->metrics.sessions_declined++;
    }
    return 0;
}

int32_t fetch_session_id(const struct fetch_session *s)
{
    return s ? s->id : 0;
}

struct session_part *fetch_session_next(const struct fetch_session *s, struct session_part *after)
{
    return after ? after->next : s->first;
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
        part_link(s, sp);
    }
    return news;
}
