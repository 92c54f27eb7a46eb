/* Builds the Fetch response. Records are sent as segment file ranges between the encoded fields. */
#include "broker/partitions/cleaner.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/visible.h"
#include "broker/sessions/fetch_session.h"
#include "broker/sessions/nodes.h"
#include "broker/sessions/off_primary.h"
#include "broker/sessions/quotas.h"
#include "kafka/fetch.h"
#include "kafka/reader_flows.h"
#include "log/arrival.h"
#include "log/clean.h"

#include "base/minmax.h"

/* Used in two passes: first to count the aborted transactions, then to store them. */
static void aborted_add(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    struct fetch_part *part = arg;
    (void)last_offset;
    if (part->aborted)
        part->aborted[part->aborted_n] =
            (struct wire_fetch_response_aborted_transaction){producer_id, first_offset};
    part->aborted_n++;
}

void fetch_find_aborted(struct request_row *row)
{
    const struct fetch_work *work = row->work;
    for (uint32_t i = 0; i < work->parts_n && work->committed; i++) {
        struct fetch_part *part = &work->part[i];
        if (part->tiered) /* it has the list of its object */
            continue;
        part->aborted = NULL; /* discard the result of an earlier pass */
        part->aborted_n = 0;
        if (part->range.size_bytes == 0)
            continue;
        int64_t from = part->range.first_offset, to = part->range.next_offset;
        partition_aborted(part->partition, from, to, aborted_add, part);
        if (part->aborted_n == 0)
            continue;
        part->aborted = arena_alloc(&row->arena, (size_t)part->aborted_n * sizeof *part->aborted);
        part->aborted_n = 0;
        partition_aborted(part->partition, from, to, aborted_add, part);
    }
}

/* Adds the current leader and its address (KIP-951). Used only for versions that include the
 * address, because kafka-python 3 permanently treats a leader without one as a nonexistent node. */
static void fetch_tell_leaders(const struct broker *b, struct request_row *row,
                               struct wire_fetch_response *resp)
{
    struct node_address *node;
    size_t n = nodes_told(b, row, false, &node);
    resp->node_endpoints = arena_alloc(&row->arena, n * sizeof *resp->node_endpoints);
    for (int32_t i = 0; i < resp->responses_n; i++) {
        const struct topic_row *t = topic_by_id_live(b, resp->responses[i].topic_id);
        for (int32_t j = 0; t && j < resp->responses[i].partitions_n; j++) {
            struct wire_fetch_response_partition *o = &resp->responses[i].partitions[j];
            bool fenced = o->error_code == WIRE_E_FENCED_LEADER_EPOCH;
            if ((!fenced && o->error_code != WIRE_E_NOT_LEADER_OR_FOLLOWER) ||
                o->partition_index < 0 || o->partition_index >= t->view->partitions_n)
                continue;
            const struct view_partition *v = &t->view->partition[o->partition_index];
            const struct node_address *leader = nodes_find(node, n, v->leader);
            /* A leader without a lease must not name itself, or the client would retry at once. */
            if (!leader || conn_is_off_primary(b, row->conn) ||
                (leader->id == b->config.node_id && !fenced))
                continue;
            o->current_leader.leader_id = v->leader;
            o->current_leader.leader_epoch = v->leader_epoch;
            int32_t known = 0;
            while (known < resp->node_endpoints_n &&
                   resp->node_endpoints[known].node_id != leader->id)
                known++;
            if (known == resp->node_endpoints_n)
                resp->node_endpoints[resp->node_endpoints_n++] = (struct wire_fetch_response_node){
                    leader->id, leader->host, leader->port, leader->rack};
        }
    }
}

/* Whoever copies the records needs their arrival times. A copy that begins at the local start also
 * needs those of the tiered records below it, because it may come to lead the partition. */
static struct slice fetch_arrivals(const struct fetch_part *part)
{
    const struct partition *p = part->partition;
    struct request_row *row = fetch_row(part);
    const struct wire_fetch_request *req = row->request;
    bool copies =
        part->work->follower >= 0 || req->needs_real || (row->conn && row->conn->backs_up);
    if (!copies || plog_arrivals(p->log)->n == 0)
        return SLICE_NULL;

    int64_t start = max_i64(p->start_wish, plog_start_wanted(p->log));
    int64_t first = part->offset > start ? part->offset : 0;
    int64_t end = part->range.size_bytes > 0 ? part->range.next_offset : start;
    if (first >= end)
        return SLICE_NULL;

    struct bytes encoded = {0};
    arrivals_encode(plog_arrivals(p->log), first, end, &encoded);
    struct slice copy = encoded.n > 0 ? arena_copy(&row->arena, bytes_slice(&encoded)) : SLICE_NULL;
    bytes_free(&encoded);
    return copy;
}

static void fetch_fill(const struct broker *b, const struct fetch_part *part,
                       struct wire_fetch_response_partition *o, int32_t index)
{
    *o = wire_fetch_response_partition_default;
    o->partition_index = index;
    o->error_code = part->error;
    o->lacks_clearance = part->lacks_clearance;
    o->high_watermark = -1;
    o->records = slice_of("", 0); /* clients expect an empty set, not null */
    if (part->diverges) {
        o->diverging_epoch.epoch = part->diverging_epoch;
        o->diverging_epoch.end_offset = part->diverging_end;
    }
    if (part->sent_on && !part->error)
        o->preferred_read_replica = part->replica;
    if (!part->partition)
        return;
    const struct partition *p = part->partition;
    const struct fetch_work *work = part->work;
    o->high_watermark = o->last_stable_offset = p->high_watermark;
    if (work->follower < 0) {
        o->high_watermark = visible_offset(b, work->audience, part->partition, false);
        o->last_stable_offset = visible_offset(b, work->audience, part->partition, true);
    }
    o->log_start_offset = p->lead || work->has_rack ? start_for_clients(p) : -1;
    if (work->follower >= 0 && p->lead) {
        o->held_start_offset = start_told(p);
        o->log_start_offset = p->start_wish;
    }
    bool needs_producers = work->follower >= 0 ? p->tier || standby_holds_copies(b)
                                               : fetch_is_by_standby(fetch_row(part));
    if (needs_producers && p->lead && part->error == WIRE_E_OFFSET_OUT_OF_RANGE)
        o->producers = fetch_producers_at_start(part, o->log_start_offset);
    const struct conn *c = fetch_row(part)->conn;
    if (work->follower >= 0 || (c && (c->backs_up || c->administers)))
        o->purged_offset = plog_purged_offset(p->log);
    const struct wire_fetch_request *req = fetch_row(part)->request;
    if (p->lead && fetch_is_by_standby(fetch_row(part)))
        o->compacted_end = cleaner_compacted_end(p);
    else if (p->lead && req->reports_state)
        o->compacted_end = cleaner_intact_from(p);
    if (req->reports_state && p->lead) {
        int64_t begun = replica_leader_epoch_start(p->lead);
        o->unconfirmed_end = p->high_watermark < begun ? begun : 0;
        o->log_generation = plog_generation(p->log);
        o->schemas_revision = view_schemas_revision(b->view, p->topic->view);
    }
    if (!part->error || part->error == WIRE_E_OFFSET_OUT_OF_RANGE)
        o->arrivals = fetch_arrivals(part);
    uint64_t size_bytes = fetch_size_bytes(part);
    if (size_bytes == 0)
        return;
    o->records = slice_of(part, (size_t)size_bytes); /* fetch_send recovers the part from the cut */
    if (work->follower >= 0 && p->lead)
        o->unsigned_from = p->unsigned_from;
    if (work->withheld) {
        o->withheld = work->withheld[part - work->part].range;
        o->withheld_n = work->withheld[part - work->part].n;
    }
    if (work->committed && part->range.size_bytes > 0) {
        o->aborted_transactions = part->aborted;
        o->aborted_transactions_n = part->aborted_n;
    }
}

static size_t fetch_ranges_max(const struct fetch_part *from)
{
    return from->sifted.pieces_n > 0 ? from->sifted.pieces_n : 1;
}

/* Stores the ranges that a part sends in `out` and returns their number. */
static size_t fetch_put_ranges(const struct fetch_part *from, struct send_part *out)
{
    if (from->range.size_bytes == 0)
        return 0;
    out->range = from->range;
    for (uint32_t i = 0; i < from->sifted.pieces_n; i++) {
        out[i].range = from->range;
        out[i].range.position = from->sifted.piece[i].position;
        out[i].range.size_bytes = from->sifted.piece[i].size_bytes;
    }
    size_t n = fetch_ranges_max(from);
    for (size_t i = 0; i < n && from->tiered; i++)
        out[i] = (struct send_part){
            .buf = buf_ref(from->tiered),
            .bytes = slice_of(from->tiered->data + out[i].range.position, out[i].range.size_bytes)};
    return n;
}

static struct send_part fetch_text(struct buf *text, size_t from, size_t to)
{
    return (struct send_part){.buf = buf_ref(text),
                              .bytes = slice_of(text->data + from, to - from)};
}

/* Interleaves the encoded response with the file ranges and the filler batches. The fillers are
 * stored after the response in the same buffer. */
static void fetch_send(struct broker *b, struct request_row *row, const struct wire_cut *cut,
                       size_t cuts_n)
{
    size_t n = 0, at = 0, most = 1, text_n = b->out.n, filler_at = text_n;
    uint64_t in_records = 0;
    for (size_t i = 0; i < cuts_n; i++)
        in_records += cut[i].records.n;
    wire_end_frame(&b->out, 0, (size_t)in_records);
    for (size_t i = 0; i < cuts_n; i++) {
        const struct fetch_part *from = (const void *)cut[i].records.p;
        most += 2 + fetch_ranges_max(from); /* with the text before them and a filler */
        if (fetch_has_filler(from))
            fetch_put_filler(from, &b->out);
    }
    struct send_part *part = arena_zalloc(&row->arena, most, sizeof *part);
    struct buf *text = buf_from(b->out.p, b->out.n);
    for (size_t i = 0; i < cuts_n; i++) {
        const struct fetch_part *from = (const void *)cut[i].records.p;
        part[n++] = fetch_text(text, at, cut[i].at);
        n += fetch_put_ranges(from, &part[n]);
        if (fetch_has_filler(from)) {
            part[n++] = fetch_text(text, filler_at, filler_at + fetch_filler_bytes(from->work));
            filler_at += fetch_filler_bytes(from->work);
        }
        at = cut[i].at;
    }
    if (at < text_n)
        part[n++] = fetch_text(text, at, text_n);
    ASSERT(n <= most);
    buf_unref(text);
    row_answer_parts(b, row, part, n, text_n + in_records);
}

static void fetch_count(struct broker *b, const struct fetch_work *work, struct conn *c)
{
    uint64_t bytes = 0;
    bool sent_on = false;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        const struct fetch_part *part = &work->part[i];
        if (work->follower >= 0) {
            if (part->partition && part->partition->lead)
                replica_leader_told(part->partition->lead, work->follower);
            b->metrics.replica_bytes_out += part->range.size_bytes;
            continue;
        }
        if (part->error < METRIC_ERRORS)
            b->metrics.fetch_error[part->error]++;
        uint64_t size_bytes = fetch_size_bytes(part);
        if (part->partition)
            part->partition->topic->counters.fetched_bytes += size_bytes;
        if (part->partition && size_bytes)
            usage_note(b, part->partition, 0, size_bytes);
        if (part->partition && !part->partition->lead)
            b->metrics.follower_bytes_out += size_bytes;
        b->metrics.sent_on += part->sent_on;
        sent_on |= part->sent_on && part->partition && part->partition->lead;
        bytes += size_bytes;
    }
    if (sent_on)
        fetch_count_sent_on(b, c);
    if (bytes)
        quotas_charge(b, c, QUOTA_FETCH, bytes);
}

struct topic_row *fetch_topic(const struct broker *b, const struct request_row *row,
                              const struct wire_fetch_request_topic *in)
{
    const struct fetch_work *work = row->work;
    if (row->header.api_version < FETCH_BY_ID)
        return topic_by_name(b, in->topic);
    return work->follower >= 0 || fetch_is_by_standby(row) ? topic_by_id(b, in->topic_id)
                                                           : topic_by_id_live(b, in->topic_id);
}

void fetch_stop_listening(const struct fetch_work *work)
{
    if (work->session)
        fetch_session_listen(work->session, (struct fetch_listener){0});
}

/* Parks a partition if the client has all of it. */
static void fetch_park(const struct broker *b, const struct fetch_part *part,
                       const struct wire_fetch_request_partition *asked)
{
    const struct fetch_work *work = part->work;
    struct partition *p = part->partition;
    if (!p || part->offset != plog_end_offset(p->log) || part->offset != p->high_watermark)
        return;
    struct fetch_parking where = {.watches = &p->watches, .is_brief = work->has_rack};
    if (work->follower >= 0) {
        /* Its last report may be newer than the part. */
        if (!p->lead || asked->fetch_offset != part->offset ||
            asked->synced_offset != part->offset || part->start < p->start_wish)
            return;
        where.lead = lead_address(p);
        where.follower = work->follower;
        where.is_brief = !view_ids_have(p->view->isr, p->view->isr_n, work->follower);
    }
    fetch_session_park(b, part->session_part, &where);
}

/* Lists the partitions about which the session's client has something to learn. */
static void fetch_fill_news(const struct broker *b, struct request_row *row,
                            struct wire_fetch_response *resp)
{
    const struct fetch_work *work = row->work;
    struct wire_fetch_response_partition *o = arena_alloc(&row->arena, work->parts_n * sizeof *o);
    struct wire_fetch_response_topic *out = NULL;
    resp->responses = arena_alloc(&row->arena, work->parts_n * sizeof *resp->responses);
    for (const struct fetch_part *part = work->part; part < work->part + work->parts_n; part++) {
        struct wire_fetch_request_topic in = fetch_session_asked(part->session_part);
        bool is_unusual = part->error || part->diverges || part->sent_on;
        fetch_fill(b, part, o, in.partitions->partition);
        bool is_news = fetch_session_news(work->session, part->session_part, is_unusual,
                                          part->range.size_bytes > 0, o);
        if (!is_unusual)
            fetch_park(b, part, in.partitions);
        if (!is_news)
            continue;
        if (!out || !slice_eq(out->topic, in.topic) ||
            memcmp(out->topic_id, in.topic_id, sizeof in.topic_id) != 0) {
            out = &resp->responses[resp->responses_n++];
            *out = wire_fetch_response_topic_default;
            out->topic = in.topic;
            memcpy(out->topic_id, in.topic_id, sizeof out->topic_id);
            out->partitions = o;
        }
        out->partitions_n++;
        o++;
    }
}

static void fetch_fill_all(const struct broker *b, struct request_row *row,
                           struct wire_fetch_response *resp)
{
    const struct wire_fetch_request *req = row->request;
    const struct fetch_part *part = ((const struct fetch_work *)row->work)->part;
    resp->responses = arena_alloc(&row->arena, (size_t)req->topics_n * sizeof *resp->responses);
    for (; resp->responses_n < req->topics_n; resp->responses_n++) {
        const struct wire_fetch_request_topic *in = &req->topics[resp->responses_n];
        struct wire_fetch_response_topic *out = &resp->responses[resp->responses_n];
        *out = wire_fetch_response_topic_default;
        out->topic = in->topic;
        memcpy(out->topic_id, in->topic_id, sizeof out->topic_id);
        out->partitions_n = in->partitions_n;
        out->partitions =
            arena_alloc(&row->arena, (size_t)in->partitions_n * sizeof *out->partitions);
        for (int32_t j = 0; j < in->partitions_n; j++)
            fetch_fill(b, part++, &out->partitions[j], in->partitions[j].partition);
    }
}

void fetch_answer(struct broker *b, struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_work *work = row->work;
    struct wire_fetch_response resp = wire_fetch_response_default;
    fetch_unlink_all(work);
    fetch_stop_listening(work);
    fetch_count(b, work, row->conn);
    reader_flows_fetched(b, row);
    resp.throttle_time_ms = row->conn ? quotas_pause_ms(b, row->conn, WIRE_FETCH) : 0;
    if (fetch_is_by_standby(row) && b->view->site.status.role <= SITE_FROZEN) {
        resp.catalogue_version = (int64_t)b->view->version;
        resp.primary_term = b->view->site.status.term;
    }
    if (work->follower >= 0)
        resp.held_ms = (int32_t)(b->now_ms - row->received_ms);
    if (req->reports_state)
        resp.catalogue_version = (int64_t)b->view->version;
    resp.session_id = fetch_session_id(work->session);
    if (work->session)
        fetch_fill_news(b, row, &resp);
    else
        fetch_fill_all(b, row, &resp);
    bool any_error = false;
    for (uint32_t i = 0; i < work->parts_n; i++)
        any_error |= work->part[i].error != 0;
    b->metrics.fetch_partitions += work->parts_n;
    if (any_error && work->follower < 0 && row->header.api_version >= FETCH_WITH_LEADERS)
        fetch_tell_leaders(b, row, &resp);
    struct wire_cut *cut = arena_alloc(&row->arena, work->parts_n * sizeof *cut);
    size_t cuts_n = 0;
    row_begin_answer(b, row);
    int code = wire_encode_response_cut(WIRE_FETCH, row->header.api_version, &resp, &b->out, cut,
                                        work->parts_n, &cuts_n);
    ASSERT(code == 0);
    fetch_send(b, row, cut, cuts_n);
}

void fetch_refuse(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_fetch_request *req = row->request;
    struct wire_fetch_response resp = wire_fetch_response_default;
    resp.error_code = error;
    if (row->header.api_version < FETCH_TOP_ERROR) { /* report the error per partition */
        resp.responses_n = req->topics_n;
        resp.responses = arena_zalloc(&row->arena, (size_t)req->topics_n, sizeof *resp.responses);
        for (int32_t i = 0; i < req->topics_n; i++) {
            struct wire_fetch_response_topic *t = &resp.responses[i];
            t->topic = req->topics[i].topic;
            t->partitions_n = req->topics[i].partitions_n;
            t->partitions =
                arena_alloc(&row->arena, (size_t)t->partitions_n * sizeof *t->partitions);
            for (int32_t j = 0; j < t->partitions_n; j++) {
                t->partitions[j] = wire_fetch_response_partition_default;
                t->partitions[j].partition_index = req->topics[i].partitions[j].partition;
                t->partitions[j].error_code = error;
                t->partitions[j].high_watermark = -1;
                t->partitions[j].records = slice_of("", 0);
            }
        }
    }
    row_answer(b, row, &resp);
}
