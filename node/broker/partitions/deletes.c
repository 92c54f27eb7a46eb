/* DeleteRecords requests wait until all in-sync replicas have reached the new log start, because
 * only then may it be reported. */
#include "broker/partitions/deletes.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/tiering.h"

void deletes_settle(struct broker *b, struct delete_part *part, int16_t error, int64_t low)
{
    part->partition = NULL;
    part->error = error;
    part->low = low;
    part->done(b, part);
}

void deletes_moved(struct broker *b, struct partition *p)
{
    int64_t start = p->lead ? start_for_clients(p) : -1; /* -1 settles no request */
    struct delete_part **at = &p->deletes;
    while (*at) {
        struct delete_part *part = *at;
        if (part->wanted > start) {
            at = &part->next;
            continue;
        }
        *at = part->next;
        deletes_settle(b, part, 0, start);
    }
}

void deletes_fail_all(struct broker *b, struct partition *p, int16_t error)
{
    while (p->deletes) {
        struct delete_part *part = p->deletes;
        p->deletes = part->next;
        deletes_settle(b, part, error, -1);
    }
}

void deletes_begin(struct broker *b, struct delete_part *part, struct partition *p, int64_t offset)
{
    /* Only replicated records can be deleted (invariant 14). Open transactions are no obstacle. */
    part->wanted = offset == -1 ? p->high_watermark : offset;
    if (part->wanted < 0 || part->wanted > p->high_watermark) {
        deletes_settle(b, part, WIRE_E_OFFSET_OUT_OF_RANGE, -1);
        return;
    }
    part->partition = p;
    part->next = p->deletes;
    p->deletes = part;
    /* A tiered partition has its log start in the catalogue, and its local start follows that. */
    if (p->tier)
        tiering_delete_before(b, p, part->wanted);
    else
        start_wish(b, p, part->wanted);
    deletes_moved(b, p); /* the start may already be there */
}

void deletes_expire(struct broker *b, struct delete_part *part)
{
    ASSERT(part->partition);
    struct delete_part **at = &part->partition->deletes;
    while (*at != part) {
        ASSERT(*at);
        at = &(*at)->next;
    }
    *at = part->next;
    deletes_settle(b, part, WIRE_E_REQUEST_TIMED_OUT, -1);
}
