#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

enum { PROBE_DAMAGE_FAILURES = 2, PROBE_FAILURES = 6 }; /* the first tries both copies of a page */

struct tier_leader *tier_leader_by_id(struct broker *b, const struct plog_id *id)
{
    const struct partition *p = tier_partition_by_id(b, id);
    return p ? p->tier : NULL;
}

static void probe_done(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_probe *probe = OWNER_OF(call, struct tier_probe, call);
    const struct tier_leader *l = tier_leader_by_id(b, &probe->partition);
    if (l)
        tier_damage_heal(b, l->partition, &probe->entry);
    b->partitions.tiering->is_due = true;
    probe->done(b, probe, op);
}

static void probe_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_probe *probe = OWNER_OF(call, struct tier_probe, call);
    const struct tier_leader *l = tier_leader_by_id(b, &probe->partition);
    bool is_lost = op->status == TIER_MISSING || op->status == TIER_DAMAGED;
    probe->lost_n = is_lost ? probe->lost_n + 1 : 0;
    probe->missing_n = op->status == TIER_MISSING ? probe->missing_n + 1 : 0;
    if (l && probe->lost_n < PROBE_DAMAGE_FAILURES && call->failures < PROBE_FAILURES) {
        tier_name(l->prefix, &probe->object,
                  probe->object.level != TIER_LEVEL_OBJECT && call->failures % 2,
                  call->request->name);
        return;
    }
    probe->is_lost =
        l && probe->lost_n >= PROBE_DAMAGE_FAILURES && b->partitions.tiering->marker.is_found;
    tier_call_cancel(b, call);
    if (probe->is_lost && !tier_cache_is_replaced(b, l->partition, &probe->object))
        tier_damage_note(b, l->partition, &probe->entry, &probe->object, op, probe->missing_n >= 2);
    b->partitions.tiering->is_due = true;
    probe->done(b, probe, op);
}

void tier_probe_begin(struct broker *b, struct tier_probe *probe, const struct tier_leader *l,
                      const struct tier_entry *entry, const struct tier_entry *object)
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, "");
    *probe = (struct tier_probe){.call = {.done = probe_done, .failed = probe_failed},
                                 .done = probe->done,
                                 .partition = *plog_id(l->partition->log),
                                 .entry = *entry,
                                 .object = *object};
    tier_name(l->prefix, object, false, op->name);
    tier_op_select_block(op, entry);
    tier_call_begin(b, &probe->call, op);
}
