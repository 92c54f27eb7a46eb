/* Builds the responses that carry records of queues. The records are not copied: they are sent as
 * file ranges and buffers between the encoded fields. */
#include "broker/sessions/nodes.h"
#include "broker/sessions/off_primary.h"
#include "kafka/queues/share.h"

struct wire_share_leader share_leader_of(const struct broker *b, struct request_row *row,
                                         const struct share_part *part, int16_t error,
                                         struct share_leaders *leaders)
{
    int32_t index = part->place.partition;
    if (error != WIRE_E_NOT_LEADER_OR_FOLLOWER)
        return wire_share_leader_default;
    const struct topic_row *t = topic_by_id_live(b, part->place.topic.bytes);
    if (!t || index < 0 || index >= t->view->partitions_n)
        return wire_share_leader_default;
    if (!leaders->node) {
        leaders->known_n = nodes_told(b, row, false, &leaders->known);
        leaders->node = arena_zalloc(&row->arena, leaders->known_n + 1, sizeof *leaders->node);
    }
    const struct view_partition *v = &t->view->partition[index];
    const struct node_address *at = nodes_find(leaders->known, leaders->known_n, v->leader);
    /* A leader without a lease must not name itself, or the client would retry at once. */
    if (!at || at->id == b->config.node_id || conn_is_off_primary(b, row->conn))
        return wire_share_leader_default;
    int32_t i = 0;
    while (i < leaders->nodes_n && leaders->node[i].node_id != at->id)
        i++;
    if (i == leaders->nodes_n)
        leaders->node[leaders->nodes_n++] =
            (struct wire_share_node){at->id, at->host, at->port, at->rack};
    return (struct wire_share_leader){v->leader, v->leader_epoch};
}

const char *share_error_message(int16_t error)
{
    if (access_is_refusal(error))
        return ACCESS_REFUSED;
    if (error == WIRE_E_GROUP_ID_NOT_FOUND)
        return "a consumer group has this name; a share group needs its own";
    if (error == WIRE_E_INVALID_RECORD_STATE)
        return "the member does not hold these records: their lock has expired, they were "
               "acknowledged before, or the partition has a new leader";
    return NULL;
}

struct wire_share_fetch_response_partition share_fetched(struct request_row *row,
                                                         const struct share_part *part)
{
    struct wire_share_fetch_response_partition out = wire_share_fetch_response_partition_default;
    const struct queue_take_part *taken = part->taken;
    out.partition_index = part->place.partition;
    out.error_code = part->is_read ? part->error : (int16_t)0;
    out.error_message = text_or_null(share_error_message(out.error_code));
    out.records = SLICE_LIT("");
    if (!share_has_records(part))
        return out;
    out.records = slice_of(taken, (size_t)taken->size_bytes); /* share_send recovers the pieces */
    out.acquired_records_n = taken->acquired_n;
    out.acquired_records =
        arena_alloc(&row->arena, (size_t)taken->acquired_n * sizeof *out.acquired_records);
    for (int32_t i = 0; i < taken->acquired_n; i++)
        out.acquired_records[i] = (struct wire_share_acquired){
            taken->acquired[i].first, taken->acquired[i].last, taken->acquired[i].deliveries};
    return out;
}

static struct send_part text_part(struct buf *text, size_t from, size_t to)
{
    return (struct send_part){.buf = buf_ref(text),
                              .bytes = slice_of(text->data + from, to - from)};
}

void share_send(struct broker *b, struct share_work *work, const void *response)
{
    struct request_row *row = work->row;
    struct wire_cut *cut = arena_alloc(&row->arena, (work->parts_n + 1) * sizeof *cut);
    size_t cuts_n = 0, most = 1, in_records = 0, n = 0, at = 0;
    row_begin_answer(b, row);
    int code = wire_encode_response_cut(row->header.api_key, row->header.api_version, response,
                                        &b->out, cut, work->parts_n, &cuts_n);
    ASSERT(code == 0);
    for (size_t i = 0; i < cuts_n; i++) {
        in_records += cut[i].records.n;
        most +=
            1 + (size_t)((const struct queue_take_part *)(const void *)cut[i].records.p)->pieces_n;
    }
    wire_end_frame(&b->out, 0, in_records);
    struct send_part *part = arena_zalloc(&row->arena, most, sizeof *part);
    struct buf *text = buf_from(b->out.p, b->out.n);
    size_t text_n = text->n;
    for (size_t i = 0; i < cuts_n; i++) {
        const struct queue_take_part *taken = (const void *)cut[i].records.p;
        part[n++] = text_part(text, at, cut[i].at);
        for (uint32_t k = 0; k < taken->pieces_n; k++)
            part[n++] = taken->piece[k];
        at = cut[i].at;
    }
    part[n++] = text_part(text, at, text_n);
    buf_unref(text);
    row_answer_parts(b, row, part, n, text_n + in_records);
}
