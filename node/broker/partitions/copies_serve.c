/* The retry topic's side of PEER_CALL_COPIES (copies_call.h). */
#include "broker/copies_call.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/start.h"

#include "base/codec.h"
#include "base/minmax.h"

struct copies_read {
    int64_t next, end;
    struct bytes response;
    bool is_damaged;
};

static bool copies_read_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct copies_read *r = arg;
    struct wire_batch batch;
    if (base_offset >= r->end)
        return false;
    r->is_damaged = wire_batch_parse(bytes, &batch, NULL) != 0 || !wire_batch_crc_ok(&batch);
    if (r->is_damaged)
        return false;
    bytes_add_slice(&r->response, bytes);
    be64_put(r->response.p + r->response.n - bytes.n, (uint64_t)base_offset);
    r->next = base_offset + wire_batch_offsets(&batch);
    return r->response.n < COPIES_READ_BYTES;
}

static void copies_read(struct broker *b, struct peer_incoming *in, struct partition *p,
                        int64_t offset)
{
    static const uint8_t head[COPIES_RESPONSE_HEAD_BYTES];
    struct copies_read r = {.next = max_i64(offset, plog_start_offset(p->log)),
                            .end = p->high_watermark};
    bytes_add(&r.response, head, sizeof head);
    int code = 0;
    if (r.next < r.end)
        code = plog_scan(b->store, p->log, r.next, copies_read_batch, &r, NULL);
    be64_put(r.response.p, (uint64_t)r.next);
    r.response.p[8] = r.next >= r.end;
    if (code || r.is_damaged)
        peer_reply(b, in, WIRE_E_KAFKA_STORAGE_ERROR, SLICE_NULL);
    else
        peer_reply(b, in, 0, bytes_slice(&r.response));
    bytes_free(&r.response);
}

/* A queue gives up a record whose copy it does not find, so only a leader that has all acknowledged
 * records below its high watermark may respond. */
static bool is_complete(const struct broker *b, const struct partition *p, int32_t leader_epoch)
{
    return p->leader_epoch == leader_epoch &&
           p->high_watermark >= replica_leader_epoch_start(p->lead) &&
           !view_topic_is_restoring(b->view, p->topic->view) && site_originates(&b->view->site);
}

void kept_records_serve_copies(struct broker *b, struct peer_incoming *in)
{
    const uint8_t *request = in->payload.p;
    int16_t error = WIRE_E_INVALID_REQUEST;
    struct partition *p = NULL;
    if (b->view && in->payload.n == COPIES_REQUEST_BYTES && request[0] <= COPIES_DELETE)
        p = partition_find(b, topic_by_id(b, request + 1), (int32_t)be32_get(request + 17), &error);
    if (!p) {
        peer_reply(b, in, error, SLICE_NULL);
        return;
    }
    int64_t offset = (int64_t)be64_get(request + 25);
    if (!view_is_rung(p->topic->view) || !is_complete(b, p, (int32_t)be32_get(request + 21))) {
        peer_reply(b, in, WIRE_E_NOT_LEADER_OR_FOLLOWER, SLICE_NULL);
    } else if (request[0] == COPIES_READ) {
        copies_read(b, in, p, offset);
    } else {
        start_wish(b, p, min_i64(offset, p->high_watermark));
        peer_reply(b, in, 0, SLICE_NULL);
    }
}
