#include "broker/partitions/waiting.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "broker/catalogue_wait.h"
#include "broker/partitions/deletes.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/unread.h"
#include "broker/site.h"
#include "broker/waiting_call.h"

/* ---- counting ---- */

/* Reading a dead letter does not resolve it: a redrive would still deliver it. */
static int64_t first_waiting(const struct broker *b, const struct partition *p, int64_t committed)
{
    int64_t start = plog_start_offset(p->log);
    if (!view_is_rung(p->topic->view))
        return start;

    /* A tool can commit any offset, but nobody has processed records that do not exist. */
    if (committed > plog_end_offset(p->log))
        committed = -1;
    int64_t first = max_i64(committed, kept_records_committed_for_group(b, p));
    return max_i64(min_i64(first, p->high_watermark), start);
}

static int64_t count_from(const struct broker *b, struct partition *p, int64_t from)
{
    int64_t end = p->high_watermark;
    return from < end ? unread_count(b, p, unread_first(b, p, from, end).offset, end) : 0;
}

/* A new leader's high watermark may be below acknowledged records. */
static bool can_count(const struct broker *b, const struct partition *p)
{
    return view_is_ladder(p->topic->view) && broker_originates(b) &&
           p->high_watermark >= replica_leader_epoch_start(p->lead) &&
           b->view->restore != RESTORE_ALONE && !view_topic_is_restoring(b->view, p->topic->view);
}

static void note_reported(struct partition *p, bool is_waiting)
{
    p->reported =
        (struct partition_reported){is_waiting ? p->high_watermark : 0, partition_version(p)};
}

/* ---- WAITING ---- */

/* Lives in the call's arena. */
struct waiting_served {
    struct peer_incoming *in;
    struct delete_part *part; /* one for each entry */
    size_t entries_n, pending_n;
};

static const uint8_t *entry_at(const struct waiting_served *s, size_t i)
{
    return s->in->payload.p + 1 + i * WAITING_ENTRY_BYTES;
}

/* Returns NULL if this node cannot count there. A coordinator with another epoch may not know of a
 * change of the partition's history. */
static struct partition *entry_partition(const struct broker *b, const uint8_t *entry)
{
    int16_t error;
    struct partition *p =
        partition_find(b, topic_by_id(b, entry), (int32_t)be32_get(entry + 16), &error);
    return p && p->leader_epoch == (int32_t)be32_get(entry + 20) && can_count(b, p) ? p : NULL;
}

static int64_t entry_first_waiting(const struct broker *b, const struct partition *p,
                                   const uint8_t *entry)
{
    return first_waiting(b, p, (int64_t)be64_get(entry + 24));
}

static void add_result(struct broker *b, const struct waiting_served *s, size_t i,
                       struct bytes *out)
{
    struct partition *p = s->part[i].error ? NULL : entry_partition(b, entry_at(s, i));
    enum waiting_state state = WAITING_UNKNOWN;
    int64_t waiting = 0;
    if (p) {
        waiting = count_from(b, p, entry_first_waiting(b, p, entry_at(s, i)));
        bool has_records = waiting > 0 || count_from(b, p, plog_start_offset(p->log)) > 0;
        state = has_records ? WAITING_HAS_RECORDS : WAITING_EMPTY;
        note_reported(p, waiting > 0);
    }
    bytes_add_u8(out, (uint8_t)state);
    bytes_add_be64(out, (uint64_t)waiting);
}

static void respond_if_settled(struct broker *b, struct waiting_served *s)
{
    ASSERT(s->pending_n > 0);
    if (--s->pending_n > 0)
        return;

    /* A deletion fails while its partition is being closed, and then nothing may be read. */
    int16_t error = 0;
    struct bytes response = {0};
    for (size_t i = 0; i < s->entries_n && !error; i++)
        error = s->part[i].error;
    for (size_t i = 0; i < s->entries_n && !error; i++)
        add_result(b, s, i, &response);
    peer_reply(b, s->in, error, bytes_slice(&response));
    bytes_free(&response);
}

static void records_dropped(struct broker *b, struct delete_part *part)
{
    respond_if_settled(b, part->owner);
}

static void drop_records(struct broker *b, struct waiting_served *s, size_t i,
                         enum waiting_step step)
{
    struct partition *p = entry_partition(b, entry_at(s, i));
    if (!p)
        return;
    int64_t end =
        step == WAITING_DROP_ALL ? p->high_watermark : entry_first_waiting(b, p, entry_at(s, i));
    s->part[i] = (struct delete_part){.done = records_dropped, .owner = s};
    s->pending_n++;
    deletes_begin(b, &s->part[i], p, end);
}

void waiting_serve(struct broker *b, struct peer_incoming *in)
{
    size_t n = in->payload.n / WAITING_ENTRY_BYTES;
    if (!b->view || in->payload.n != 1 + n * WAITING_ENTRY_BYTES || n > WAITING_ENTRIES_MAX ||
        in->payload.p[0] > WAITING_DROP_ALL) {
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
        return;
    }
    enum waiting_step step = (enum waiting_step)in->payload.p[0];
    if (step != WAITING_COUNT && !site_accepts_writes(&b->view->site)) {
        peer_reply(b, in, WIRE_E_NOT_LEADER_OR_FOLLOWER, SLICE_NULL);
        return;
    }
    struct waiting_served *s = arena_zalloc(&in->arena, 1, sizeof *s);
    *s = (struct waiting_served){.in = in,
                                 .part = arena_zalloc(&in->arena, n + 1, sizeof *s->part),
                                 .entries_n = n,
                                 .pending_n = 1};
    for (size_t i = 0; i < n && step != WAITING_COUNT; i++)
        drop_records(b, s, i, step);
    respond_if_settled(b, s);
}

/* ---- WAITING_NOTICE ---- */

static void groups_topic_created(struct broker *b, struct request_row *row, uint32_t part,
                                 const struct result *r)
{
    (void)b;
    (void)row;
    (void)part;
    if (r->code)
        log_event(LOG_WARN, "groups", "the topic of the groups cannot be created",
                  LOG_T("why", r->message));
}

/* The first group of a cluster may be one that has never had a member. */
static void create_groups_topic(struct broker *b)
{
    if (b->now_ms < b->partitions.groups_topic_ms)
        return;
    b->partitions.groups_topic_ms = b->now_ms + WAITING_EVERY_MS;
    struct request *r = request_new(REQUEST_GROUPS_TOPIC);
    r->topic.partitions = b->config.groups_partitions;
    (void)catalogue_ask(b, r, NULL, 0, groups_topic_created);
}

void waiting_notify(struct broker *b, struct partition *p)
{
    ASSERT(p->lead);
    if (!view_allows(b->view, FEATURE_WAITING_GROUPS) || !can_count(b, p) || b->config.borrowed)
        return;
    int64_t first = first_waiting(b, p, kept_records_estimate_first(b, p));
    bool is_reported = partition_has_version(p, p->reported.version) && p->reported.end > first;
    if (is_reported || count_from(b, p, first) == 0)
        return;
    const struct topic_row *groups = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (!groups) {
        create_groups_topic(b);
        return;
    }
    char room[LADDER_NAME_SIZE];
    int32_t shard =
        group_shard_of(ladder_group(&p->topic->view->parent, room), groups->view->partitions_n);
    int32_t coordinator = groups->view->partition[shard].leader;
    note_reported(p, true);
    if (coordinator >= 0)
        peer_send(b, &(struct peer_request){
                         .kind = PEER_CALL_WAITING_NOTICE,
                         .node = coordinator,
                         .payload = slice_of(p->topic->id.bytes, sizeof p->topic->id.bytes)});
}

void waiting_tick(struct broker *b)
{
    if (!b->view || topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC)))
        return;
    for (size_t i = 0; i < b->view->topics_n; i++) {
        const struct view_topic *v = view_topic_at(b->view, i);
        const struct topic_row *t = view_is_ladder(v) ? topic_by_id(b, v->id.bytes) : NULL;
        for (int32_t k = 0; t && k < t->partitions_n; k++)
            if (t->partition[k] && t->partition[k]->lead)
                waiting_notify(b, t->partition[k]);
    }
}
