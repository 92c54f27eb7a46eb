/* The peer call with which a part's quarantined records and forwarded dead letters leave. */
#include "broker/partitions/produce_steps.h"

bool quarantine_call(struct broker *b, struct produce_part *part, const struct topic_row *to,
                     struct slice batch, int32_t from_epoch,
                     void (*done)(struct broker *, struct peer_call *, int16_t, struct slice))
{
    int32_t index = part->partition->index % to->view->partitions_n;
    int32_t leader = to->view->partition[index].leader;
    if (!peer_is_reachable(b, leader))
        return false;
    struct wire_peer_quarantine message = {.topic = to->name,
                                           .partition = index,
                                           .leader_epoch = to->view->partition[index].leader_epoch,
                                           .acks = part->acks == 1 ? 1 : -1,
                                           .from_partition = part->partition->index,
                                           .from_epoch = from_epoch,
                                           .queue_epoch = -1,
                                           .transactional_id = part->gate.id,
                                           .transaction = part->gate.id.p ? part->gate.number : -1,
                                           .records = batch};
    struct bytes payload = {0};
    int code = wire_encode_data(WIRE_DATA_peer_quarantine, 0, &message, &payload);
    ASSERT(code == 0);
    if (!part->away)
        part->away = arena_alloc(part->append->arena, sizeof *part->away);
    *part->away = (struct peer_call){.done = done, .arg = part};
    part->state = PART_QUARANTINING;
    peer_call(b, part->away,
              &(struct peer_request){.kind = PEER_CALL_QUARANTINE,
                                     .node = leader,
                                     .principal = part->append->principal,
                                     .timeout_ms = BROKER_QUARANTINE_WAIT_MS,
                                     .payload = bytes_slice(&payload)});
    bytes_free(&payload);
    return true;
}
