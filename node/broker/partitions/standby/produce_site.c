#include "broker/partitions/standby/produce_site.h"
#include "broker/partitions/sequence.h"
#include "broker/site.h"

#include "catalogue/links/links.h"

bool produce_site_rejects(struct broker *b, struct produce_part *part)
{
    enum append_origin origin = part->append->origin;
    if (broker_accepts_writes(b) || origin == APPEND_STANDBY || origin == APPEND_REDRIVE_DRY_RUN)
        return false;
    bool finishes_work =
        !append_is_validated(origin) || (part->batch.attributes & WIRE_BATCH_TRANSACTIONAL) != 0;
    if (finishes_work && broker_originates(b))
        return false;
    if (append_is_validated(origin))
        sequence_put_off(b, part->partition, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
    produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                   b->site.holds_writes
                       ? "this node is asking whether the other site has taken over"
                       : view_site_rejection(b->view, part->append->arena));
    return true;
}
