/* Follows every replica of both sites after each step. What a primary commits extends the tree of
 * the partition's histories, and every log must be a path in that tree. */
#include "harness/sites.h"

#include "broker/partitions/tier/state.h"
#include "catalogue/links/links.h"
#include "catalogue/masks/view_personal.h"

#include <inttypes.h>

enum { LATE_MANIFEST_US = 5000000 };

struct site_log *site_log_of(const struct view_topic *t, int32_t partition)
{
    struct site_log *log = sites->log;
    for (; log < sites->log + sites->logs_n; log++)
        if (log->partition == partition && memcmp(&log->topic, &t->id, sizeof t->id) == 0)
            return log;
    ASSERT(sites->logs_n < SITES_LOGS_MAX);
    sites->logs_n++;
    log->topic = t->id;
    log->partition = partition;
    return log;
}

static struct site_entry *newest_up_to(const struct site_log *log, int64_t offset, int32_t epoch)
{
    struct site_entry *found = NULL;
    for (struct site_entry *e = (size_t)offset < log->n ? log->at[offset] : NULL; e; e = e->sibling)
        if (e->append->epoch <= epoch && (!found || e->append->epoch > found->append->epoch))
            found = e;
    return found;
}

struct site_entry *site_entry_at(const struct site_log *log, int64_t offset, int32_t epoch)
{
    struct site_entry *e = newest_up_to(log, offset, epoch);
    return e && e->append->epoch == epoch ? e : NULL;
}

struct site_entry *site_entry_in(const struct site_log *log, const struct wire_batch *b,
                                 int64_t offset)
{
    if (b->records_count > 0 || b->partition_leader_epoch >= 0)
        return site_entry_at(log, offset, b->partition_leader_epoch);
    struct site_entry *e = (size_t)offset < log->n ? log->at[offset] : NULL;
    while (e && e->sibling && e->tag && !e->erasure)
        e = e->sibling;
    return e;
}

/* The log does not know the epochs below its start. */
struct site_entry *site_entry_before(const struct partition *p, int64_t offset)
{
    int32_t epoch = plog_epoch_at(p->log, offset - 1);
    return newest_up_to(site_log_of(p->topic->view, p->index), offset - 1,
                        epoch < 0 ? p->view->leader_epoch : epoch);
}

void site_violation(struct cluster *c, const struct partition *p, int64_t offset, const char *what)
{
    cluster_violation(c, "node %d of site %c (%s), %.*s/%d at %" PRId64 ": %s", c->stepping + 1,
                      'A' + c->site, site_role_name(sites->site[c->site].status.role),
                      SLICE_FMT(p->topic->name), p->index, offset, what);
}

struct site_scan {
    struct cluster *cluster;
    const struct partition *partition;
    struct site_log *log;
    struct site_replica *replica;
};

static void fail_at(const struct site_scan *s, int64_t offset, const char *what)
{
    site_violation(s->cluster, s->partition, offset, what);
}

/* ---- New entries ---- */

/* The tag is in a header, so that tombstones have one too. */
int32_t site_tag_in(const struct wire_record *r)
{
    for (struct slice rest = r->headers; rest.n > 0; rest = slice_from(rest, 1))
        if (slice_take(&rest, "tag#"))
            return (int32_t)slice_take_int(&rest, SITES_TAGS_MAX - 1);
    return 0;
}

static int32_t tag_of(const struct site_scan *s, const struct wire_batch *b,
                      const struct wire_record *r)
{
    return s->partition->topic->view->internal || b->attributes & WIRE_BATCH_CONTROL
               ? 0
               : site_tag_in(r);
}

static void add_record(const struct site_scan *s, struct site_entry *e)
{
    struct site_record *r = &sites->record[e->tag];
    if (e->tag == 0 || view_is_derived(s->partition->topic->view))
        return;
    bool has_relatives = r->entries || r->place == PLACE_COMPACTED;
    for (struct site_entry *old = e->parent; has_relatives && old; old = old->parent) {
        if (old->tag == e->tag) /* 105 */
            fail_at(s, e->offset, "a record is stored twice");
        old->is_superseded |= r->place == PLACE_COMPACTED && sites->record[old->tag].key == r->key;
    }
    e->repeats = r->entries;
    r->entries = e;
}

static void add_entry(const struct site_scan *s, struct site_entry *e)
{
    struct site_log *log = s->log;
    int64_t term = e->append->term;
    while (log->n <= (size_t)e->offset) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        MEM_ROOM(log->at, log->n, log->cap, 256);
        log->at[log->n++] = NULL;
    }
    e->parent = site_entry_before(s->partition, e->offset);
    e->is_parent_guessed = plog_epoch_at(s->partition->log, e->offset - 1) < 0;
    e->sibling = log->at[e->offset];
    log->at[e->offset] = e;
    for (const struct site_entry *other = e->sibling; other; other = other->sibling)
        if (sites_era(other->append->term) == sites_era(term)) /* 105 */
            fail_at(s, e->offset, "an offset is used again without a failover");
    if (sites->term[term + 1].primary && sites_era(term + 1) == sites_era(term)) /* 106 */
        fail_at(s, e->offset, "the former primary commits a record after a switchover");
}

/* Does nothing unless this site has appended the batch as the primary. */
static void add_batch(const struct site_scan *s, const struct wire_batch *b, uint64_t digest)
{
    const struct site_append *a = s->log->appends;
    struct wire_record_iter it;
    struct wire_record r;
    while (a && (a->epoch != b->partition_leader_epoch || a->first > b->base_offset))
        a = a->earlier;
    if (!a || a->site != s->cluster->site || b->base_offset >= a->end)
        return;
    struct site_entry *e = arena_zalloc(&sites->arena, (size_t)wire_batch_offsets(b), sizeof *e);
    for (int32_t i = 0; i <= b->last_offset_delta; i++) {
        e[i] = (struct site_entry){.append = a,
                                   .offset = b->base_offset + i,
                                   .producer_id = b->producer_id,
                                   .digest = digest,
                                   .is_marker = b->attributes & WIRE_BATCH_CONTROL};
        add_entry(s, &e[i]);
    }
    e->commits = e->is_marker && exact_marker_commits(b);
    sites_note_revocations(e, b);
    wire_record_iter_init(&it, b->records, b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        e[r.offset_delta].tag = tag_of(s, b, &r);
        e[r.offset_delta].time_ms = wire_record_timestamp(b, &r);
        add_record(s, &e[r.offset_delta]);
    }
}

/* ---- Copies ---- */

/* Compaction and erasures remove records, and the log of groups may have a gap where it was
 * rewritten. */
static bool is_remainder(const struct site_scan *s, const struct wire_batch *b)
{
    const struct view_topic *t = s->partition->topic->view;
    struct wire_record_iter it;
    struct wire_record r;
    if (t->internal || !(t->compaction.on || t->is_retained || sites->erasures))
        return t->internal && b->records_count == 0;
    wire_record_iter_init(&it, b->records, b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        const struct site_entry *e =
            site_entry_at(s->log, b->base_offset + r.offset_delta, b->partition_leader_epoch);
        if (!e || e->tag != tag_of(s, b, &r))
            return false;
    }
    return true;
}

static bool precedes_catalogue(const struct site_scan *s, const struct site_append *a)
{
    const struct view_site *site = &site_view(s->cluster)->site;
    return a->term > site->status.term ||
           (a->term == site->status.term && site->copied_version > 0 && site_copies(site) &&
            site->copied_version < a->catalogue_version);
}

/* All replicas have the same entry before this one. The first that has seen one corrects a guess.
 */
static void check_parent(const struct site_scan *s, struct site_entry *e, struct site_entry *last)
{
    if (e->is_parent_guessed && last->offset == e->offset - 1) {
        e->parent = last;
        e->is_parent_guessed = false;
    }
    if (e->parent != last) /* 102 */
        fail_at(s, e->offset, "the batch continues another history");
}

static bool check_batch(void *arg, int64_t offset, struct slice bytes)
{
    const struct site_scan *s = arg;
    struct site_replica *r = s->replica;
    struct wire_batch b;
    if (offset >= s->partition->high_watermark || wire_batch_parse(bytes, &b, NULL))
        return false;
    uint64_t digest = hash_bytes(bytes, 1);
    if (!site_entry_at(s->log, offset, b.partition_leader_epoch))
        add_batch(s, &b, digest);
    struct site_entry *e = site_entry_at(s->log, offset, b.partition_leader_epoch);
    bool is_exact = e && e->digest == digest;
    if (!is_exact && !is_remainder(s, &b)) /* 102, 104 */
        fail_at(s, offset, "no primary has committed this batch");
    if (is_exact && r->last && offset >= r->checked)
        check_parent(s, e, r->last);
    if (is_exact && precedes_catalogue(s, e->append)) /* 103 */
        fail_at(s, offset, "the batch is stored before the catalogue under which it was accepted");
    if (s->partition->topic->view->compaction.on && s->partition->lead && r->role == SITE_STANDBY)
        sites_note_compacted(s->log, r->checked,
                             is_exact ? offset : wire_batch_last_offset(&b) + 1);
    r->last = is_exact ? e + b.last_offset_delta : NULL;
    r->checked = wire_batch_last_offset(&b) + 1;
    return true;
}

/* ---- After each step ---- */

static void note_append(const struct site_scan *s, const struct view *v, int64_t end)
{
    struct site_append *a = arena_alloc(&sites->arena, sizeof *a);
    *a = (struct site_append){
        .earlier = s->log->appends,
        .site = s->cluster->site,
        .epoch = plog_epoch_at(s->partition->log, end - 1),
        .first = s->replica->end,
        .end = end,
        .term = site_originates(&v->site) ? v->site.status.term : s->replica->term,
        .catalogue_version = v->version,
        .is_masked = v->access && view_mask_origin(v, s->partition->topic->view)};
    s->log->appends = a;
    for (const struct site_append *old = a->earlier; old; old = old->earlier) {
        if (old->epoch != a->epoch)
            continue;
        if (old->site != a->site) /* 106 */
            fail_at(s, a->first, "both sites write in one leader epoch");
        break;
    }
}

static void check_leader(const struct site_scan *s, const struct view *v)
{
    const struct partition *p = s->partition;
    const struct site_replica *r = s->replica;
    int64_t end = plog_end_offset(p->log);
    if (site_originates(&v->site) || r->role <= SITE_DRAINING) {
        if (p->tier)
            s->log->start = max_i64(s->log->start, p->tier->start_wish);
        if (partition_tier_row(p).version == 0)
            s->log->start =
                max_i64(s->log->start, max_i64(p->start_wish, plog_start_wanted(p->log)));
        if (end > r->end)
            note_append(s, v, end);
    } else if (end > r->end && !site_copies(&v->site) && r->role != SITE_STANDBY) { /* 104 */
        fail_at(s, r->end, "the log grows in a role that writes nothing");
    }
}

/* A replica can follow its leader's local start before its view has the tier's row. */
static int64_t committed_start(const struct cluster *c, const struct partition *p)
{
    const struct view_topic *t = view_topic_by_id(site_view(c), &p->topic->view->id);
    struct partition_tier row =
        t && p->index < t->partitions_n ? view_tier(t, p->index) : (struct partition_tier){0};
    return row.version > 0 && plog_start_offset(p->log) <= row.end ? row.start : partition_start(p);
}

static void check_replica(struct cluster *c, struct sim_node *n, const struct partition *p)
{
    const struct view *v = n->broker->view;
    struct site_log *log = site_log_of(p->topic->view, p->index);
    struct site_replica *r = &log->replica[c->site][n->at];
    struct site_scan s = {c, p, log, r};
    int64_t start = plog_start_offset(p->log);
    if (p->lead && (r->life == 0 || r->life == n->life + 1))
        check_leader(&s, v);
    sites_check_shown(c, v, p);
    r->life = n->life + 1;
    r->end = plog_end_offset(p->log);
    r->role = v->site.status.role;
    r->term = v->site.status.term;
    if (committed_start(c, p) > log->start) /* 104 */
        fail_at(&s, committed_start(c, p), "records are deleted that no primary has deleted");
    if (plog_stable_offset(p->log) < r->checked) /* a reset may leave the high watermark as it is */
        r->last = NULL;
    if (r->checked > p->high_watermark || r->checked < start) {
        r->checked = max_i64(start, min_i64(r->checked, p->high_watermark));
        r->last = NULL;
    }
    if (r->checked < p->high_watermark &&
        plog_scan(n->broker->store, p->log, r->checked, check_batch, &s, NULL))
        fail_at(&s, r->checked, "the log cannot be read");
}

/* A primary moves the start of a tiered log in its catalogue. The manifest that it has prepared may
 * be committed after it has lost the role. */
void sites_note_tiered_start(const struct cluster *c)
{
    const struct view_topic *t = site_topic(c, PLACE_TRIMMED);
    struct site *s = &sites->site[c->site];
    if (site_originates(&site_view(c)->site) || s->status.role <= SITE_DRAINING)
        s->originated_us = c->now_us;
    if (!t || view_tier(t, 0).version == 0 || c->now_us > s->originated_us + LATE_MANIFEST_US)
        return;
    struct site_log *log = site_log_of(t, 0);
    log->start = max_i64(log->start, view_tier(t, 0).start);
}

void sites_check_logs(struct cluster *c, struct sim_node *n)
{
    for (struct map_iter it = {0}; map_next(&n->broker->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                check_replica(c, n, t->partition[i]);
    }
}
