#include "broker/partitions/objects/store.h"
#include "broker/lease.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/lead_check.h"
#include "broker/partitions/objects/steps.h"

#include "base/codec.h"
#include "base/log.h"

static bool is_loaded(const struct object_keeper *k)
{
    return k && k->loaded == plog_end_offset(k->partition->log);
}

/* ---- loading ---- */

struct loading {
    struct object_keeper *keeper;
    size_t bytes;
    bool unreadable;
};

static bool load_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct loading *l = arg;
    struct object_keeper *k = l->keeper;
    struct object_host host = object_keeper_host(k);
    struct wire_record_iter it;
    struct wire_record r;
    struct wire_batch batch;
    int more = wire_batch_parse(bytes, &batch, NULL);
    if (more == 0) {
        wire_record_iter_init(&it, batch.records, &batch, false);
        while ((more = wire_record_next(&it, &r, NULL)) == 1) {
            int64_t offset = base_offset + r.offset_delta;
            struct slice unused;
            bool is_unnamed = wire_record_header_find(&r, OBJECT_UNNAMED_HEADER, &unused);
            if (offset >= k->loaded &&
                !object_index_load(k->index, &host, offset, r.key, r.value, is_unnamed))
                break;
        }
    }
    l->unreadable = more != 0;
    if (!l->unreadable)
        k->loaded = base_offset + wire_batch_offsets(&batch);
    l->bytes += bytes.n;
    return !l->unreadable && l->bytes < OBJECT_READ_BYTES;
}

/* Also picks up what a restore appends. Returns the time until the next step. */
static int64_t load(struct broker *b, struct object_keeper *k)
{
    const struct partition *p = k->partition;
    struct loading l = {.keeper = k};
    struct err err = {0};
    if (k->loaded < plog_start_offset(p->log))
        k->loaded = plog_start_offset(p->log);
    if (plog_scan(b->store, p->log, k->loaded, load_batch, &l, &err) == 0 && !l.unreadable)
        return OBJECT_STEP_MS;
    log_limit("broker", "loading an object index",
              l.unreadable ? "a record cannot be read" : err.msg, LOG_S("topic", p->topic->name),
              LOG_I("offset", k->loaded));
    return OBJECT_RETRY_MS;
}

static void keeper_step(struct broker *b, struct broker_timer *timer)
{
    struct object_keeper *k = OWNER_OF(timer, struct object_keeper, timer);
    broker_timer_set(b, timer, is_loaded(k) ? object_removal_step(b, k) : load(b, k));
}

void object_store_lead(struct broker *b, struct partition *p)
{
    ASSERT(p->objects == NULL);
    if (!view_is_object_store(p->topic->view) || p->index != OBJECT_INDEX_PARTITION)
        return;
    struct object_keeper *k = p->objects = MEM_NEW(struct object_keeper);
    k->broker = b;
    k->partition = p;
    k->index = object_index_new(broker_random(b));
    k->began_ms = k->swept_ms = b->now_ms;
    k->timer.fire = keeper_step;
    broker_timer_set(b, &k->timer, OBJECT_STEP_MS);
}

void object_store_forget(struct partition *p)
{
    if (!p->objects)
        return;
    object_index_free(p->objects->index);
    object_erase_free(&p->objects->erasing);
    mem_free(p->objects->dropping);
    mem_free(p->objects);
    p->objects = NULL;
}

void object_store_resign(struct broker *b, struct partition *p)
{
    if (!p->objects)
        return;
    broker_timer_stop(b, &p->objects->timer);
    peer_call_cancel(b, &p->objects->scan);
    peer_call_cancel(b, &p->objects->drop);
    peer_call_cancel(b, &p->objects->erasing.locate);
    object_store_forget(p);
}

/* ---- the gateway's requests ---- */

int16_t object_store_find(struct partition *p, struct slice sha256, struct arena *arena,
                          struct slice *entry)
{
    struct object_entry e;
    if (!p->objects || sha256.n != OBJECT_DIGEST_BYTES)
        return WIRE_E_INVALID_REQUEST;
    if (!is_loaded(p->objects))
        return WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
    struct object_host host = object_keeper_host(p->objects);
    enum object_presence presence = object_index_find(p->objects->index, &host, sha256.p, &e);
    /* Another node may lead the index by now, and have the object. */
    if (presence == OBJECT_ABSENT && !lease_confirmed(p->objects->broker))
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    if (presence == OBJECT_PRESENT) {
        uint8_t *text = arena_alloc(arena, OBJECT_ENTRY_BYTES);
        object_entry_write(&e, text);
        *entry = slice_of(text, OBJECT_ENTRY_BYTES);
    }
    return presence == OBJECT_UNCOMMITTED ? WIRE_E_NOT_ENOUGH_REPLICAS : 0;
}

/* The root is an object's last chunk. */
static bool may_be_lost(void *arg, const struct object_entry *e)
{
    const struct object_keeper *k = arg;
    return e->root_offset >=
           history_reused_from(view_history(k->partition->topic->view, e->partition));
}

static void write_entry(struct broker *b, struct produce_part *part, struct object_entry *e)
{
    ASSERT(is_loaded(part->partition->objects));
    struct partition *p = part->partition;
    struct object_host host = object_keeper_host(p->objects);
    host.may_be_lost = may_be_lost;
    e->is_unnamed = e->state == OBJECT_STORED;
    switch (object_index_write(p->objects->index, &host, e)) {
    case OBJECT_WRITTEN:
        part->needed_offset = plog_end_offset(p->log);
        produce_wait(b, part);
        break;
    case OBJECT_WRITE_FULL:
        produce_refuse(b, part, WIRE_E_POLICY_VIOLATION,
                       "the topic has 1,000,000 objects, which is the maximum");
        break;
    case OBJECT_WRITE_ABANDONED:
        produce_refuse(b, part, WIRE_E_INVALID_RECORD, "the upload is no longer open");
        break;
    }
}

bool object_store_decide(struct broker *b, struct produce_part *part)
{
    ASSERT(part->partition->lead != NULL);
    struct partition *p = part->partition;
    struct object_entry e;
    if (!is_loaded(p->objects))
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, "the object index is being loaded");
    else if (!object_entry_read(part->batch.bytes, &e))
        produce_refuse(b, part, WIRE_E_INVALID_REQUEST, "not an entry of an object index");
    else if (store_is_full(b->store))
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, "the disk is full");
    else if (!replica_leader_accepts(p->lead))
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                       "fewer replicas are in sync than min_insync_replicas");
    else if (store_room(b->store) < OBJECT_APPEND_ROOM_BYTES)
        return false;
    else
        write_entry(b, part, &e);
    return true;
}

/* ---- claims ---- */

enum { CLAIM_PENDING = -2 }; /* in place of a Kafka error */
enum { CLAIM_HOLD_MS = 1000 };

struct served_claim {
    struct peer_incoming *in;
    struct lead_check check;
    int64_t began_ms;
};

/* Holds the call until its entries are committed. Polling adds about an eighth to the wait. */
static int16_t claim_hold(struct broker *b, struct served_claim *c)
{
    int64_t waited_ms = b->now_ms - c->began_ms;
    if (waited_ms >= CLAIM_HOLD_MS)
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    broker_timer_set(b, &c->check.timer, 1 + waited_ms / 8);
    return CLAIM_PENDING;
}

/* The sweeps that follow must know every source and leader that the sender knows, so this node's
 * view must be at least as new. */
static int16_t claim(struct broker *b, struct served_claim *c, struct bytes *missing)
{
    struct slice request = c->in->payload;
    int16_t error = 0;
    if (request.n < OBJECT_CLAIM_HEAD_BYTES ||
        (request.n - OBJECT_CLAIM_HEAD_BYTES) % OBJECT_DIGEST_BYTES != 0)
        return WIRE_E_INVALID_REQUEST;
    const struct partition *p =
        partition_find(b, topic_by_id(b, request.p), OBJECT_INDEX_PARTITION, &error);
    if (!p)
        return error;
    if (!is_loaded(p->objects) || b->view->version < be64_get(request.p + 16) ||
        !lease_confirmed(b) || !lead_is_settled(p))
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    struct object_host host = object_keeper_host(p->objects);
    bool saves = object_keeper_is_writable(b, p->objects); /* otherwise the next sweep does */
    bool is_saved = true;
    for (size_t at = OBJECT_CLAIM_HEAD_BYTES; at < request.n; at += OBJECT_DIGEST_BYTES) {
        enum object_presence is = object_index_claim(p->objects->index, &host, request.p + at);
        if (is == OBJECT_UNCOMMITTED)
            return WIRE_E_NOT_ENOUGH_REPLICAS;
        if (is == OBJECT_ABSENT)
            bytes_add(missing, request.p + at, OBJECT_DIGEST_BYTES);
        else if (saves)
            is_saved &= object_index_save_claim(p->objects->index, &host, request.p + at,
                                                store_room(b->store) >= OBJECT_APPEND_ROOM_BYTES);
    }
    if (!is_saved)
        return claim_hold(b, c);
    /* Another node may lead the index by now, and have the missing objects. */
    enum lead_status status = missing->n > 0 ? lead_check_poll(b, &c->check, p) : LEAD_CONFIRMED;
    if (status == LEAD_PENDING)
        return CLAIM_PENDING;
    return status == LEAD_CONFIRMED ? 0 : WIRE_E_NOT_LEADER_OR_FOLLOWER;
}

static void claim_poll(struct broker *b, struct broker_timer *timer)
{
    struct served_claim *c = OWNER_OF(timer, struct served_claim, check.timer);
    struct bytes missing = {0};
    int16_t error = claim(b, c, &missing);
    if (error != CLAIM_PENDING) {
        lead_check_end(b, &c->check);
        peer_reply(b, c->in, error, bytes_slice(&missing));
    }
    bytes_free(&missing);
}

void object_store_serve_claim(struct broker *b, struct peer_incoming *in)
{
    struct served_claim *c = arena_alloc(&in->arena, sizeof *c);
    *c = (struct served_claim){in, {.arena = &in->arena, .timer.fire = claim_poll}, b->now_ms};
    claim_poll(b, &c->check.timer);
}

/* ---- metrics ---- */

enum figure {
    FIGURE_OBJECTS,
    FIGURE_BYTES,
    FIGURE_UPLOADS,
    FIGURE_GARBAGE,
    FIGURE_REMOVED,
    FIGURE_SWEEP_AGE
};

static void add_stores(const struct broker *b, enum figure figure, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        const struct partition *p = t->partitions_n ? t->partition[0] : NULL;
        if (!p || !p->objects || t->view->kept_until_ms)
            continue;
        struct object_counts n = object_index_counts(p->objects->index);
        const uint64_t value[] = {n.objects, n.bytes,
                                  n.uploads, n.garbage,
                                  n.removed, (uint64_t)(b->now_ms - p->objects->swept_ms)};
        METRIC_ADD(out, value[figure], t->view->parent.topic);
    }
}

void object_store_metrics(const struct broker *b, struct metric_set *out)
{
#include "broker/partitions/objects/metrics.def"
}
