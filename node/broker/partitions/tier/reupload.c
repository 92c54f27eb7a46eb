#include "broker/partitions/tier/reupload.h"
#include "broker/partitions/tier/build.h"
#include "broker/partitions/tier/call.h"

#include "base/log.h"

bool tier_reupload_is_possible(const struct tier_leader *l, const struct tier_damage *d)
{
    return d->object.level == TIER_LEVEL_OBJECT && d->object.first >= l->partition->start_wish &&
           d->skip < TIER_SKIP_PROPOSED && !d->differs_locally;
}

void tier_reupload_cancel(struct broker *b, const struct tier_leader *l)
{
    struct tier_reupload *r = &b->partitions.tiering->reupload;
    if (r->leader != l)
        return;
    tier_call_cancel(b, &r->put);
    r->leader = NULL;
}

/* The next probe of the object's ranges ends their damage, if it was stored. */
static void finish(struct broker *b, bool differs)
{
    struct tier_reupload *r = &b->partitions.tiering->reupload;
    struct tier_leader *l = r->leader;
    for (size_t i = 0; i < l->damages_n; i++) {
        struct tier_damage *d = &l->damages[i];
        if (!tier_name_eq(&d->object, &r->object))
            continue;
        d->differs_locally = differs;
        d->reupload_ms = b->now_ms + TIER_IDLE_MS;
        d->look_ms = 0;
    }
    r->leader = NULL;
    tier_wake(b, l);
}

static void stored(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    (void)call;
    log_event(LOG_WARN, "tier", "a damaged or missing object was uploaded again",
              LOG_T("name", op->name));
    finish(b, false);
}

static void put_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    (void)op;
    if (call->failures < TIER_OPTIONAL_FAILURES)
        return;
    tier_call_cancel(b, call);
    finish(b, false);
}

static void built(struct broker *b, struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct tier_reupload *r = &b->partitions.tiering->reupload;
    char name[TIER_NAME_MAX];
    r->is_building = false;
    if (r->leader && job->body && job->entry.position == r->object.position &&
        memcmp(job->entry.digest, r->object.digest, sizeof r->object.digest) == 0) {
        tier_name(r->leader->prefix, &r->object, false, name);
        r->put.done = stored;
        r->put.failed = put_failed;
        tier_call_begin(b, &r->put, tier_put_request(name, job->body));
    } else if (r->leader) {
        finish(b, job->body && job->end == r->object.end);
    }
    tier_build_free(work);
}

void tier_reupload_look(struct broker *b, struct tier_leader *l)
{
    struct tier_reupload *r = &b->partitions.tiering->reupload;
    for (size_t i = 0; i < l->damages_n && !r->leader && !r->is_building; i++) {
        struct tier_damage *d = &l->damages[i];
        if (!tier_is_usable(b) || !tier_reupload_is_possible(l, d) || b->now_ms < d->reupload_ms)
            continue;
        d->reupload_ms = b->now_ms + TIER_RECHECK_MS;
        struct tier_build *job = tier_build_new(b, l->partition, d->object.first, d->object.end,
                                                (uint64_t)d->object.size_bytes + 1);
        if (!job)
            continue;
        r->leader = l;
        r->object = d->object;
        r->is_building = true;
        job->work.done = built;
        broker_effect(b, EFFECT_WORK)->work = &job->work;
    }
}
