/* A reader without a group and without clearance at each site, whatever its role. It reads from
 * arbitrary offsets, and when the sites have converged it reads everything, at each isolation
 * level. Whether a record comes from a log, a tier or a copy of either, it is compared with the
 * tree of histories. */
#include "harness/known_faults.h"
#include "harness/sites.h"
#include "harness/workload.h"

#include "catalogue/erasure/erasures.h"
#include "catalogue/links/links.h"

#include <inttypes.h>

enum { FETCH_VERSION = 12, PAUSE_US = 200000 };

const enum site_place site_read_places[SITES_READ_PLACES] = {PLACE_FIRST, PLACE_SECOND,
                                                             PLACE_TRIMMED};

static void fail_read(struct cluster *c, const struct site_reader *r, int64_t offset,
                      const char *what)
{
    const struct site_address *at = &site_places[site_read_places[r->place]];
    cluster_violation(c, "node %d of site %c (%s), %s/%d at %" PRId64 ": %s", r->node + 1,
                      'A' + c->site, site_role_name(sites->site[c->site].status.role), at->topic,
                      at->partition, offset, what);
}

/* 171. The offsets from the reader's own up to `end` precede `last`, or are in its batch. */
static void check_skipped(struct cluster *c, const struct site_reader *r,
                          const struct site_entry *last, int64_t end)
{
    for (const struct site_entry *e = last; e && e->offset >= r->offset; e = e->parent)
        if (e->offset < end && e->tag && !e->erasure)
            fail_read(c, r, e->offset, "a reader misses a record");
}

static void check_record(struct cluster *c, const struct site_reader *r, const struct site_entry *e,
                         const struct wire_record *record)
{
    bool shows_secret = record->value.n > 0 && memmem(record->value.p, record->value.n,
                                                      SITES_SECRET, strlen(SITES_SECRET));
    if (e->tag != site_tag_in(record)) /* 171 */
        fail_read(c, r, e->offset, "a reader gets another record");
    if (e->erased[c->site] && e->erased[c->site] <= r->known_erasure) /* 172 */
        fail_read(c, r, e->offset, "a reader gets an erased record");
    if (e->append->is_masked && shows_secret) /* 173 */
        fail_read(c, r, e->offset, "a reader without clearance gets a hidden value");
    if (e->append->is_masked)
        workload_took_effect(c, MODE_masks);
    if (e->offset < r->local_start)
        workload_took_effect(c, MODE_tier);
    if (c != sites_primary())
        workload_took_effect(c, MODE_standby);
}

/* As in Kafka's clients, a listed transaction lasts until the next abort marker of its producer. */
static bool is_listed_as_aborted(const struct wire_fetch_response_partition *p,
                                 const struct wire_batch *b)
{
    int64_t marker_offset = -1;
    struct wire_batch earlier;
    for (struct slice rest = p->records;
         wire_batch_parse(rest, &earlier, NULL) == 0 && earlier.base_offset < b->base_offset;
         rest = slice_from(rest, earlier.bytes.n))
        if (earlier.producer_id == b->producer_id && (earlier.attributes & WIRE_BATCH_CONTROL) &&
            !exact_marker_commits(&earlier))
            marker_offset = earlier.base_offset;
    for (int32_t i = 0; i < p->aborted_transactions_n; i++) {
        const struct wire_fetch_response_aborted_transaction *a = &p->aborted_transactions[i];
        if (a->producer_id == b->producer_id && a->first_offset > marker_offset &&
            a->first_offset <= wire_batch_last_offset(b))
            return b->attributes & WIRE_BATCH_TRANSACTIONAL;
    }
    return false;
}

static void read_batch(struct cluster *c, struct site_reader *r, const struct wire_batch *b,
                       bool is_aborted)
{
    int64_t last_offset = wire_batch_last_offset(b);
    const struct site_entry *last = site_entry_in(r->log, b, last_offset);
    struct wire_record_iter it;
    struct wire_record record;
    if (!last) {
        fail_read(c, r, b->base_offset,
                  arena_printf(&c->arena, "no primary has committed up to %" PRId64 " in epoch %d",
                               last_offset, b->partition_leader_epoch));
        return;
    }
    wire_record_iter_init(&it, b->records, b, false);
    while (!last->is_marker && wire_record_next(&it, &record, NULL) == 1) {
        int64_t offset = wire_record_offset(b, &record);
        if (offset < r->offset)
            continue;
        check_skipped(c, r, last, offset);
        struct site_entry *e = site_entry_at(r->log, offset, b->partition_leader_epoch);
        check_record(c, r, e, &record);
        e->is_served_as_committed |= r->reads_committed && !is_aborted;
        e->is_served_as_aborted |= is_aborted;
        r->offset = offset + 1;
    }
    check_skipped(c, r, last, last_offset + 1);
    r->offset = max_i64(r->offset, last_offset + 1);
}

static void reader_heard(struct cluster *c, struct line *l, void *response)
{
    struct site_reader *r = (struct site_reader *)l;
    const struct wire_fetch_response *fetched = response;
    const struct wire_fetch_response_partition *p =
        fetched && fetched->responses_n > 0 ? fetched->responses->partitions : NULL;
    struct wire_batch b;
    bool has_failed = !p || p->error_code;
    l->at.wait_until_us =
        c->now_us + (r->reads_all && !has_failed ? 0 : cluster_between(c, 0, PAUSE_US));
    if (p && p->log_start_offset > r->log->start) /* 171 */
        fail_read(c, r, p->log_start_offset, "the log starts where no primary has started it");
    if (p)
        r->offset = max_i64(r->offset, p->log_start_offset);
    if (has_failed)
        return;
    for (struct slice rest = p->records; wire_batch_parse(rest, &b, NULL) == 0;
         rest = slice_from(rest, b.bytes.n))
        read_batch(c, r, &b, r->reads_committed && is_listed_as_aborted(p, &b));
    if (r->reads_all && r->offset >= p->high_watermark) {
        r->place++;
        r->offset = 0;
    }
}

static void ask_records(struct cluster *c, struct site_reader *r)
{
    enum site_place place = site_read_places[r->place];
    const struct view_topic *t = site_topic(c, place);
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition = site_places[place].partition;
    r->node = site_leader(c, place);
    const struct partition *replica = t ? site_replica(c, r->node + 1, t, p.partition) : NULL;
    if (!replica)
        return;
    r->log = site_log_of(t, p.partition);
    r->local_start = plog_start_offset(replica->log);
    r->known_erasure = view_erasure_sequence(c->node[r->node].broker->view);
    if (!r->reads_all)
        r->offset = cluster_between(c, 0, replica->high_watermark);
    p.fetch_offset = r->offset;
    p.partition_max_bytes = request.max_bytes =
        (int32_t)cluster_between(c, 1, SITES_READ_MOST_BYTES);
    request.isolation_level = r->reads_committed ? 1 : 0;
    request.max_wait_ms = 200;
    request.min_bytes = 1;
    request.topics_n = 1;
    request.topics = &(struct wire_fetch_request_topic){
        .topic = slice_str(site_places[place].topic), .partitions = &p, .partitions_n = 1};
    (void)line_ask(c, &r->line, r->node, WIRE_FETCH, FETCH_VERSION, &request);
}

void sites_play_reader(struct cluster *c)
{
    struct site_reader *r = &sites->site[c->site].reader;
    r->line.heard = reader_heard;
    if (!line_is_free(c, &r->line))
        return;
    if (!r->reads_all) {
        r->reads_all = sites->final_term > 0;
        r->place = r->reads_all ? 0 : (int)cluster_random(c, SITES_READ_PLACES);
        r->offset = 0;
    }
    /* The pieces that it leaves unread would fill a small cache of the tier. */
    if (r->place < SITES_READ_PLACES && (r->reads_all || !c->ending))
        ask_records(c, r);
}

void sites_read_committed(void)
{
    for (int i = 0; i < SITES; i++) {
        struct site_reader *r = &sites->site[i].reader;
        if (!r->reads_committed)
            r->place = 0;
        r->reads_committed = true;
    }
}

bool sites_have_read_all(void)
{
    return sites->site[0].reader.place == SITES_READ_PLACES &&
           sites->site[1].reader.place == SITES_READ_PLACES;
}
