#include "broker/partitions/objects/steps.h"
#include "broker/partitions/objects/store.h"

#include "attachments/format.h"
#include "base/backoff.h"
#include "base/codec.h"

enum { CLAIM_WAIT_MS = 5000, PAUSE_FIRST_MS = 2, PAUSE_MAX_MS = 256 };

struct object_claim {
    struct produce_part *part;
    uint8_t *request; /* in the append's arena */
    struct slice digests;
    struct slice missing;
    bool granted;
    uint64_t sent_at; /* the partition's object_scans when the request was sent */
    int64_t until_ms, pause_ms;
    struct peer_call call;
    struct broker_timer pause;
};

const uint64_t *object_claim_waiting(const struct partition *p)
{
    const struct object_claim *c = p->admission.first ? p->admission.first->claim : NULL;
    return c && (c->granted || peer_call_is_pending(&c->call)) ? &c->sent_at : NULL;
}

bool object_claim_is_pending(const struct produce_part *part)
{
    const struct object_claim *c = part->claim;
    return c && (peer_call_is_pending(&c->call) || broker_timer_is_set(&c->pause));
}

void object_claim_cancel(struct broker *b, struct produce_part *part)
{
    if (!part->claim)
        return;
    peer_call_cancel(b, &part->claim->call);
    broker_timer_stop(b, &part->claim->pause);
}

static void resume(struct broker *b, struct object_claim *c)
{
    ASSERT(c->part->state == PART_ASKING);
    c->part->state = PART_JUDGED;
    partition_note(b, c->part->partition, CHANGED_HEAD);
}

static void paused(struct broker *b, struct broker_timer *timer)
{
    resume(b, OWNER_OF(timer, struct object_claim, pause));
}

static void pause_claim(struct broker *b, struct object_claim *c)
{
    c->pause_ms = backoff_next_ms(c->pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    broker_timer_set(b, &c->pause, c->pause_ms);
}

static void answered(struct broker *b, struct peer_call *call, int16_t error, struct slice response)
{
    struct object_claim *c = call->arg;
    if (error || response.n % OBJECT_DIGEST_BYTES != 0) {
        pause_claim(b, c);
        return;
    }
    c->granted = true;
    c->missing = arena_copy(c->part->append->arena, response);
    resume(b, c);
}

static void send_claim(struct broker *b, struct object_claim *c, const struct view_topic *store)
{
    ASSERT(!c->granted && !object_claim_is_pending(c->part));
    memcpy(c->request, store->id.bytes, sizeof store->id.bytes);
    be64_put(c->request + sizeof store->id.bytes, b->view->version);
    c->sent_at = c->part->partition->object_scans;
    c->call = (struct peer_call){.done = answered, .arg = c};
    peer_call(b, &c->call,
              &(struct peer_request){
                  .kind = PEER_CALL_OBJECT_CLAIM,
                  .node = store->partition[OBJECT_INDEX_PARTITION].leader,
                  .timeout_ms = (int32_t)(c->until_ms - b->now_ms),
                  .payload = slice_of(c->request, OBJECT_CLAIM_HEAD_BYTES + c->digests.n)});
}

static struct object_claim *claim_new(const struct broker *b, struct produce_part *part)
{
    struct slice digests = bytes_slice(&part->job->objects);
    struct object_claim *c = arena_alloc(part->append->arena, sizeof *c);
    uint8_t *request = arena_alloc(part->append->arena, OBJECT_CLAIM_HEAD_BYTES + digests.n);
    memcpy(request + OBJECT_CLAIM_HEAD_BYTES, digests.p, digests.n);
    *c = (struct object_claim){.part = part,
                               .request = request,
                               .digests = slice_of(request + OBJECT_CLAIM_HEAD_BYTES, digests.n),
                               .until_ms = b->now_ms + CLAIM_WAIT_MS,
                               .pause.fire = paused};
    return c;
}

enum object_claimed object_claim(struct broker *b, struct produce_part *part)
{
    ASSERT(part->partition->lead != NULL && part->job != NULL);
    struct admit_job *job = part->job;
    const struct view_topic *t = part->partition->topic->view;
    const struct view_topic *owner = view_attachments_of(b->view, t);
    if (!owner)
        return OBJECT_CLAIMED;
    /* Validating a batch again can only leave records out, so the claim still covers it. */
    struct object_claim *c = part->claim = part->claim ? part->claim : claim_new(b, part);
    if (c->granted) {
        if (!t->governed || job->missing.n == c->missing.n)
            return OBJECT_CLAIMED;
        bytes_add_slice(&job->missing, c->missing);
        return OBJECT_CLAIM_MISSING;
    }
    const struct view_topic *store = view_object_store(b->view, owner);
    if (!store || b->now_ms >= c->until_ms)
        return OBJECT_CLAIM_FAILED;
    part->state = PART_ASKING;
    send_claim(b, c, store);
    return OBJECT_CLAIM_WAITS;
}
