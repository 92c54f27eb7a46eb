/* Fetch (1). A fetch is processed when it reaches the head of its connection's queue. It
 * responds immediately if min_bytes are available, on an error, or if max_wait_ms is 0.
 * Otherwise it joins the wait list of each of its partitions. Records are sent as ranges of
 * segment files. A range whose CRCs were not checked recently is loaded by a reader thread
 * (EFFECT_READ) and verified here before it is served. A session's request (KIP-227) examines
 * the session's active partitions, and adds those that become active while it waits. Ranges that
 * are masked or have erased records are rebuilt in the pool and sent from memory.
 *
 * Consumers see the records below visible_offset. Followers (on the replica listener only) get
 * everything whose write has begun, and report their own progress in the request. */
#include "broker/lease.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/retry_delay.h"
#include "broker/sessions/fetch_session.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/login.h"
#include "broker/sessions/off_primary.h"
#include "broker/sessions/quotas.h"
#include "kafka/access/checks.h"
#include "kafka/fetch.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "kafka/software.h"

/* ---- permissions ---- */

/* `topic` is "" for an unknown topic ID. */
static int16_t fetch_refused(const struct broker *b, const struct request_row *row,
                             struct slice topic)
{
    int16_t refused =
        topic.n ? access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, topic) : (int16_t)0;
    if (!refused && login_has_expired(b, row->conn))
        return WIRE_E_NOT_LEADER_OR_FOLLOWER; /* the client refreshes metadata and retries */
    /* What applies to all topics; fetch_check_clearance decides about each. */
    return refused ? refused : clearance_error(clearance_of(b, row, NULL, PURPOSE_READ, false));
}

/* Rechecks permissions. While the fetch waited, its permission may have been revoked, its token
 * may have expired, or the node may have lost the lease that keeps its view current. */
static void fetch_ask_again(const struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    bool expired = login_has_expired(b, row->conn);
    if (!b->view->access && !expired)
        return;
    bool same = work->view_version == b->view->version && !expired && lease_confirmed(b);
    if (same || work->follower >= 0 || work->reads) /* rechecked when the reads finish */
        return;
    work->view_version = b->view->version;
    fetch_unlink_all(work); /* before parts lose their partitions; relinked if it waits again */
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct fetch_part *part = &work->part[i];
        int16_t refused = 0;
        if (part->partition)
            refused = fetch_refused(b, row, part->partition->topic->name);
        if (!refused)
            continue;
        part->error = refused;
        part->partition = NULL; /* also hides the log's end offset */
        part->range.size_bytes = 0;
    }
}

/* The last decision, which serves the further partitions of a topic. */
struct last_clearance {
    const struct topic_row *topic;
    bool as_uncleared;
    enum disclosure result;
};

struct last_topic {
    const struct topic_row *topic;
    int16_t refused;
    struct last_clearance clearance;
};

/* On a backup's connection, masked records are blank (fetch_redact.c). It must ask for them. */
static enum disclosure_purpose fetch_purpose(const struct fetch_part *part)
{
    const struct wire_fetch_request *req = fetch_row(part)->request;
    if (req->needs_real)
        return PURPOSE_COPY;
    bool wants_blank = part->as_uncleared && part->work->audience == AUDIENCE_BACKUP;
    return wants_blank ? PURPOSE_RESTORE : PURPOSE_READ;
}

static void fetch_check_clearance(const struct broker *b, struct fetch_part *part,
                                  const struct topic_row *t, struct last_clearance *last)
{
    const struct request_row *row = fetch_row(part);
    enum disclosure_purpose purpose = fetch_purpose(part);
    if (last->topic != t || last->as_uncleared != part->as_uncleared)
        *last = (struct last_clearance){t, part->as_uncleared,
                                        clearance_of(b, row, t->view, purpose, part->as_uncleared)};
    part->is_masked = last->result == DISCLOSURE_MASKED;
    if (!clearance_error(last->result))
        return;
    part->lacks_clearance = last->result == DISCLOSURE_DENIED;
    part->error = clearance_error(last->result);
    part->partition = NULL;
    part->range.size_bytes = 0;
}

/* While the fetch waited, a mask may have been added, a Grant revoked, or a lease lost. */
static void fetch_recheck_clearance(const struct broker *b, struct fetch_work *work)
{
    bool same = work->clearance_version == b->view->version && lease_is_whole(b);
    if (same || work->follower >= 0 || work->reads)
        return;
    struct last_clearance last = {0};
    work->clearance_version = b->view->version;
    fetch_unlink_all(work);
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].partition)
            fetch_check_clearance(b, &work->part[i], work->part[i].partition->topic, &last);
}

/* ---- deciding ---- */

static bool fetch_is_served(struct broker *b, struct fetch_part *part)
{
    const struct fetch_work *work = part->work;
    bool parted = fetch_has_parted(b, part);
    return !(work->has_rack && fetch_send_on(b, part)) && !parted;
}

static uint64_t fetch_look_all(struct broker *b, struct request_row *row, bool *wrong)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_work *work = row->work;
    uint64_t room = req->max_bytes < 0 ? 0 : (uint64_t)req->max_bytes;
    uint64_t found = 0, used = 0, to_mask = 0;
    int64_t most =
        work->follower >= 0 ? b->config.replica_fetch_max_bytes : b->config.fetch_max_bytes;
    if (room > (uint64_t)most)
        room = (uint64_t)most;
    uint64_t quota = row->conn ? quotas_fetch_most(b, row->conn) : UINT64_MAX;
    room = room < quota ? room : quota;
    bool wants_batch = work->follower < 0 || room > 0; /* even if it exceeds the limits */
    work->room = room;
    work->pieces = work->searches = work->tiered_n = work->tier_waits = 0;
    work->is_full = false;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct fetch_part *part = &work->part[i];
        uint64_t left = room > used ? room - used : 0;
        if (part->is_masked && left + to_mask > REDACT_STORED_BYTES)
            left = to_mask < REDACT_STORED_BYTES ? REDACT_STORED_BYTES - to_mask : 0;
        bool wants_only_state = req->reports_state && part->max_bytes == 0;
        if (part->partition && !part->error && fetch_is_served(b, part))
            fetch_look(b, part, left, found == 0 && wants_batch && !wants_only_state);
        if (part->error || part->diverges || part->sent_on) {
            part->range.size_bytes = 0; /* discard the result of an earlier pass */
            *wrong = true;
        }
        found += part->range.size_bytes; /* includes skipped bytes, so gaps add no wait */
        used += fetch_size_bytes(part);
        to_mask += part->is_masked ? fetch_size_bytes(part) : 0;
        work->is_full |= part->tiered && part->range.size_bytes > 0;
    }
    work->is_full |= to_mask >= REDACT_STORED_BYTES / 2;
    return found;
}

/* Are consumers at the requesting follower waiting for a high watermark that it has not been
 * sent? */
static bool fetch_is_owed(const struct fetch_work *work)
{
    for (uint32_t i = 0; i < work->parts_n && work->follower >= 0; i++) {
        const struct partition *p = work->part[i].partition;
        if (work->part[i].has_readers && p && p->lead &&
            replica_leader_owes(p->lead, work->follower))
            return true;
    }
    return false;
}

/* Maximum wait for a fetch. It is shortened if the follower is owed a new high watermark. */
static int64_t fetch_wait_ms(const struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    const struct fetch_work *work = row->work;
    int64_t wait =
        req->max_wait_ms < BROKER_FETCH_WAIT_MAX_MS ? req->max_wait_ms : BROKER_FETCH_WAIT_MAX_MS;
    for (uint32_t i = 0; i < work->parts_n && wait > BROKER_TELL_WATERMARK_MS; i++) {
        const struct partition *p = work->part[i].partition;
        if (work->follower >= 0 && p && p->lead &&
            (work->part[i].start < p->start_wish || replica_leader_owes(p->lead, work->follower)))
            wait = BROKER_TELL_WATERMARK_MS;
    }
    return wait;
}

static void fetch_finish(struct broker *b, struct request_row *row)
{
    if (!fetch_redact_first(b, row->work))
        fetch_answer(b, row);
}

/* If the redaction has left no record, the fetch goes on after them for the rest of its wait. */
static bool fetch_serve_redacted(struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    int64_t left_ms = row->received_ms + fetch_wait_ms(row) - b->now_ms;
    if (fetch_use_redacted(b, work) || left_ms + BROKER_FETCH_SEARCH_MS <= 0) {
        fetch_answer(b, row);
        return true;
    }
    work->expired |= left_ms <= 0;
    if (!work->expired)
        broker_timer_set(b, &work->timer, left_ms);
    return false;
}

/* Responds once the ranges are in memory. Returns false instead if a range had no record and the
 * search must continue after it. */
static bool fetch_serve(struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    bool again = false;
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct fetch_part *part = &work->part[i];
        bool had_range = part->range.size_bytes > 0;
        fetch_verify(b, part);
        if (!had_range || !part->partition || part->error || part->is_in_job)
            continue;
        fetch_sift(b, part, fetch_limit(b, part));
        again |= part->range.size_bytes == 0 && part->from > part->offset;
    }
    work->reading = false;
    if (work->redaction.item)
        return fetch_serve_redacted(b, row);
    if (again && b->now_ms - row->received_ms < fetch_wait_ms(row) + BROKER_FETCH_SEARCH_MS)
        return false;
    fetch_finish(b, row);
    return true;
}

/* When kafka-go receives nothing but an empty batch, it goes back to offset 1, unless its own
 * max_wait_ms has passed. Such a response is therefore never early, and a little late. */
static void fetch_linger(struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    int64_t left_ms = row->received_ms + fetch_wait_ms(row) + BROKER_FETCH_LINGER_MS - b->now_ms;
    for (uint32_t i = 0; i < work->parts_n && work->expired && left_ms > 0; i++) {
        if (fetch_has_filler(&work->part[i])) {
            work->expired = false;
            broker_timer_set(b, &work->timer, left_ms);
        }
    }
}

static bool fetch_may_be_diverted(const struct broker *b, const struct request_row *row)
{
    return conn_should_leave(b, row->conn) && software_is_librdkafka(row->conn);
}

static bool part_may_be_replicated(const struct fetch_part *part)
{
    return !part->partition || part->partition->view->replicas_n > 1;
}

/* Returns true if the client has waited in vain, and gets errors that make it ask for metadata. */
static bool fetch_divert(struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    bool is_replicated = false;
    for (uint32_t i = 0; i < work->parts_n; i++)
        is_replicated |= part_may_be_replicated(&work->part[i]);
    isolation_note_fetch(b, row->conn, is_replicated);
    if (!is_replicated || !conn_is_diverted(b, row->conn))
        return false;
    for (struct fetch_part *part = work->part; part != work->part + work->parts_n; part++)
        if (!part->error && part_may_be_replicated(part))
            part->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    return true;
}

static void fetch_decide(struct broker *b, struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_work *work = row->work;
    bool wrong = false;
    if (work->reads)
        return; /* decide when the reads finish */
    fetch_recheck_clearance(b, work);
    uint64_t found = fetch_look_all(b, row, &wrong);
    isolation_note_result(b, row->conn, found > 0 || work->tier_waits > 0);
    if (fetch_may_be_diverted(b, row))
        wrong |= fetch_divert(b, row);
    bool enough = work->is_full || found >= (uint64_t)(req->min_bytes > 0 ? req->min_bytes : 0);
    /* A consumer that closes its session requests no partitions, and waits for the response. */
    bool idle = work->parts_n == 0 && work->follower < 0 && !work->session;
    if (work->expired && found == 0 && !wrong && work->hides_gaps)
        fetch_linger(b, row);
    if (enough || wrong || idle || work->expired || req->max_wait_ms <= 0 || fetch_is_owed(work)) {
        fetch_find_aborted(row);
        fetch_unlink_all(work);
        broker_timer_stop(b, &work->timer);
        if (!fetch_read_first(b, work))
            fetch_finish(b, row);
        return;
    }
    work->known_bytes = found;
    for (uint32_t i = 0; i < work->parts_n; i++)
        fetch_link(&work->part[i]);
    if (!broker_timer_is_set(&work->timer)) {
        b->metrics.long_polls++;
        broker_timer_set(b, &work->timer, fetch_wait_ms(row));
    } else if (work->follower >= 0 && work->timer.due.at_ms > b->now_ms + fetch_wait_ms(row)) {
        broker_timer_set(b, &work->timer, fetch_wait_ms(row)); /* for a part that was added */
    }
    for (uint32_t i = 0; i < work->parts_n && work->follower < 0; i++) {
        const struct partition *p = work->part[i].partition;
        int64_t due_ms = p ? ladder_due_in_ms(b, p) : INT64_MAX;
        if (due_ms < work->timer.due.at_ms - b->now_ms)
            broker_timer_set(b, &work->timer, due_ms);
    }
}

/* ---- the handler ---- */

static void fetch_begin_part(struct broker *b, struct fetch_part *part, struct topic_row *t,
                             const struct wire_fetch_request_partition *in)
{
    const struct fetch_work *work = part->work;
    part->offset = part->from = in->fetch_offset;
    part->max_bytes = in->partition_max_bytes;
    part->epoch = conn_leader_epoch(b, fetch_row(part)->conn, in->current_leader_epoch);
    part->last_epoch = in->last_fetched_epoch;
    part->has_readers = in->has_readers && work->follower >= 0;
    /* A restore hides nothing from a follower, whose progress report has no row->conn. */
    part->partition = work->follower >= 0 ? partition_find(b, t, in->partition, &part->error)
                                          : restore_find_partition(b, fetch_row(part), t,
                                                                   in->partition, &part->error);
    if (part->partition)
        part->error = partition_check_epoch(part->partition, part->epoch);
    else if (!t && fetch_row(part)->header.api_version >= FETCH_BY_ID)
        part->error = WIRE_E_UNKNOWN_TOPIC_ID;
    else if (work->has_rack && part->error == WIRE_E_NOT_LEADER_OR_FOLLOWER)
        fetch_begin_following(b, part, t, in->partition);
    if (part->partition && !part->error && work->follower >= 0)
        part->error = fetch_progress(b, part, in);
    else if (part->partition && !part->error && fetch_is_by_standby(fetch_row(part)) &&
             !fetch_has_parted(b, part))
        cleaner_standby_fetched(b, part->partition, part->offset);
}

static bool fetch_unanswered(const struct conn *c, const struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    return peer_is_node(c->node) && req->only_tells;
}

/* Handles a follower's one-way progress report. Errors are not returned, because its next Fetch
 * repeats the information and gets a response. */
static void fetch_tell(struct broker *b, struct request_row *row, const struct conn *c)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_work work = {.owner = row,
                              .broker_epoch = (uint64_t)req->replica_state.replica_epoch};
    if (fetch_who(row, c->node, &work.follower))
        return;
    fetch_session_tell(c->session, req);
    row->work = &work;
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_fetch_request_topic *in = &req->topics[i];
        struct topic_row *t = fetch_topic(b, row, in);
        for (int32_t j = 0; j < in->partitions_n; j++) {
            struct fetch_part part = {.work = &work};
            fetch_begin_part(b, &part, t, &in->partitions[j]);
        }
    }
    row->work = NULL;
}

/* Adds a part for each partition of a requested topic. */
static void fetch_add_topic(struct broker *b, struct fetch_work *work,
                            const struct wire_fetch_request_topic *in, uint32_t parts_max,
                            struct last_topic *last)
{
    struct request_row *row = work->owner;
    struct topic_row *t = fetch_topic(b, row, in);
    if (!t || t != last->topic)
        last->refused = fetch_refused(b, row, t ? t->name : in->topic);
    last->topic = t;
    for (int32_t j = 0; j < in->partitions_n; j++) {
        struct fetch_part *part = fetch_add_part(work, parts_max);
        part->error = last->refused;
        part->as_uncleared = in->partitions[j].as_uncleared;
        if (!part->error && t && work->follower < 0)
            fetch_check_clearance(b, part, t, &last->clearance);
        if (!part->error)
            fetch_begin_part(b, part, t, &in->partitions[j]);
    }
}

/* Adds the session's partitions that have become active, unless the response is being prepared. */
static void fetch_add_active(struct broker *b, struct fetch_work *work)
{
    const struct request_row *row = work->owner;
    const struct wire_fetch_request *req = row->request;
    struct fetch_session *s = work->session;
    if (!s || work->reading || work->reads)
        return;
    fetch_session_set_terms(s,
                            (struct fetch_terms){.view_version = view_definitions_version(b->view),
                                                 .broker_epoch = work->broker_epoch,
                                                 .may_read = !fetch_refused(b, row, SLICE_NULL),
                                                 .is_full = req->full});
    struct last_topic last = {0};
    struct session_part *sp = work->parts_n ? work->part[work->parts_n - 1].session_part : NULL;
    while ((sp = fetch_session_next(s, sp))) {
        struct wire_fetch_request_topic in = fetch_session_asked(sp);
        fetch_add_topic(b, work, &in, fetch_session_size(s), &last);
        struct fetch_part *part = &work->part[work->parts_n - 1];
        part->session_part = sp;
        /* As in fetch_start_moved: a follower that waits learns of a new log start at once. */
        work->expired |= work->follower >= 0 && broker_timer_is_set(&work->timer) &&
                         part->partition && part->start < part->partition->start_wish;
    }
}

static void fetch_begin_parts(struct broker *b, struct request_row *row)
{
    const struct wire_fetch_request *req = row->request;
    struct fetch_work *work = row->work;
    struct last_topic last = {0};
    for (int32_t i = 0; i < req->topics_n && !work->session; i++)
        work->parts_cap += (uint32_t)req->topics[i].partitions_n;
    if (work->session) {
        work->parts_cap = fetch_session_active(work->session);
        fetch_session_listen(work->session, (struct fetch_listener){fetch_invite, work});
    }
    work->part = arena_zalloc(&row->arena, work->parts_cap, sizeof *work->part);
    for (int32_t i = 0; i < req->topics_n && !work->session; i++)
        fetch_add_topic(b, work, &req->topics[i], work->parts_cap, &last);
    fetch_add_active(b, work);
}

/* Examines only the parts from `first` on. Returns true if the fetch still has too few bytes, so
 * that a long wait for many partitions does not examine all of them for each. */
static bool fetch_keeps_waiting(struct broker *b, struct fetch_work *work, uint32_t first)
{
    if (work->min_bytes <= 1 || work->reading || work->expired)
        return false;
    for (struct fetch_part *part = work->part + first; part < work->part + work->parts_n; part++) {
        if (!part->partition || part->error || part->is_masked ||
            view_is_rung(part->partition->topic->view) || !fetch_is_served(b, part))
            return false;
        fetch_look(b, part, work->room, true);
        work->known_bytes += part->range.size_bytes;
        if (part->error || part->tiered || work->known_bytes >= (uint64_t)work->min_bytes)
            return false;
        fetch_link(part);
    }
    return true;
}

static void fetch_resume(struct broker *b, struct fetch_work *work)
{
    struct request_row *row = work->owner;
    uint32_t known_n = work->parts_n;
    bool is_only_invited = work->is_only_invited && work->clearance_version == b->view->version &&
                           (work->follower >= 0 ? lease_confirmed(b) : lease_is_whole(b)) &&
                           !login_has_expired(b, row->conn);
    work->is_only_invited = false;
    fetch_ask_again(b, row);
    fetch_recheck_clearance(b, work);
    if (work->reading && work->reads == 0 && fetch_serve(b, row))
        return;
    fetch_add_active(b, work);
    if (!is_only_invited || !fetch_keeps_waiting(b, work, known_n))
        fetch_decide(b, row);
}

/* Is a record unreadable only because its leader is new and does not yet know the previous high
 * watermark? An empty response would suggest that the log ends there, and a client that reads to
 * the end (kcat -e) would miss records acknowledged long ago. */
static bool fetch_is_early(const struct broker *b, const struct fetch_work *work)
{
    for (uint32_t i = 0; i < work->parts_n; i++) {
        const struct partition *p = work->part[i].partition;
        if (!p || !p->lead || work->part[i].error)
            continue;
        int64_t begun = replica_leader_epoch_start(p->lead), offset = work->part[i].offset;
        if (p->high_watermark < begun && offset < begun && offset >= fetch_limit(b, &work->part[i]))
            return true;
    }
    return false;
}

/* The same follower has sent a later request, so respond to this one with what is available. */
static void fetch_hurry(struct broker *b, struct request_row *row)
{
    struct fetch_work *work = row->work;
    if (!peer_is_node(row->conn->node) && !fetch_may_be_diverted(b, row))
        return;
    work->expired = true;
    if (!work->dirty) /* otherwise it is processed before the step ends */
        fetch_decide(b, row);
}

static void fetch_expire(struct broker *b, struct broker_timer *timer)
{
    enum { EARLY_MS = 3000, AGAIN_MS = 50 };
    struct fetch_work *work = OWNER_OF(timer, struct fetch_work, timer);
    struct request_row *row = work->owner;
    const struct wire_fetch_request *req = row->request;
    if (work->follower < 0 && !req->reports_state && !work->known_bytes &&
        b->now_ms - row->received_ms < EARLY_MS && fetch_is_early(b, work)) {
        broker_timer_set(b, &work->timer, AGAIN_MS);
        return;
    }
    work->expired = true;
    if (work->dirty) /* it is processed before the step ends */
        return;
    fetch_ask_again(b, row);
    fetch_add_active(b, work);
    fetch_decide(b, row);
}

static void fetch_begin(struct broker *b, struct request_row *row)
{
    int32_t follower;
    if (row->no_answer) {
        fetch_tell(b, row, idmap_get(&b->sessions.conns, row->conn_id));
        row_drop(b, row);
        return;
    }
    int16_t refused = fetch_who(row, row->conn ? row->conn->node : PEER_CLIENT, &follower);
    if (refused) {
        fetch_refuse(b, row, refused);
        return;
    }
    refused = fetch_session_begin(b, row, follower);
    if (refused) {
        struct wire_fetch_response resp = wire_fetch_response_default;
        resp.error_code = refused;
        row_answer(b, row, &resp);
        return;
    }
    const struct wire_fetch_request *req = row->request;
    struct fetch_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    work->resume = fetch_resume;
    work->timer.fire = fetch_expire;
    work->owner = row;
    work->arena = &row->arena;
    work->min_bytes = req->min_bytes;
    work->never_waits = req->max_wait_ms <= 0;
    work->follower = follower;
    work->reader = row->conn->id;
    work->committed = follower < 0 && req->isolation_level != 0;
    work->hides_gaps = conn_is_application(row->conn);
    work->marks_gaps = work->hides_gaps && software_is_librdkafka(row->conn);
    work->reports_withheld = conn_has_private_apis(row->conn);
    /* Only the search for a key's records (events/keys) fetches like this. */
    bool searches = row->conn->by_gateway && req->reports_state && !work->committed;
    work->audience = fetch_audience(row->conn, searches);
    work->copies_log = work->audience == AUDIENCE_BACKUP || fetch_is_by_standby(row);
    work->has_rack = follower < 0 && req->rack_id.n > 0;
    work->broker_epoch = (uint64_t)req->replica_state.replica_epoch;
    work->view_version = work->clearance_version = b->view->version;
    work->session = row->conn->session;
    row->work = work;
    fetch_begin_parts(b, row);
    if (follower < 0)
        fetch_decide(b, row);
    else /* first respond to requests that waited for its progress */
        fetch_mark(b, work);
}

static bool fetch_abandon(struct broker *b, struct request_row *row)
{
    fetch_leave(b, row->work);
    fetch_stop_listening(row->work);
    return true;
}

const struct handler handler_fetch = {
    .when_head = true,
    .begin = fetch_begin,
    .unanswered = fetch_unanswered,
    .hurry = fetch_hurry,
    .abandon = fetch_abandon,
};
