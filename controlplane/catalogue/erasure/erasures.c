/* Looking up erasures, their ranges and their progress. */
#include "catalogue/erasure/erasure_progress.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasure_limits.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/features.h"
#include "catalogue/links/links.h"
#include "catalogue/restore/backup_locations.h"

/* --- ranges --- */

size_t erasures_find(const struct partition_erasures *e, int64_t offset)
{
    size_t low = 0, high = e ? e->range_n : 0;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (e->reach[middle] < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

int64_t erasures_count(const struct partition_erasures *e, int64_t from, int64_t end)
{
    int64_t n = 0;
    for (size_t i = erasures_find(e, from); e && i < e->range_n && e->range[i].first < end; i++) {
        int64_t first = e->range[i].first > from ? e->range[i].first : from;
        int64_t after = e->range[i].last < end ? e->range[i].last + 1 : end;
        if (first < after) {
            n += after - first;
            from = after;
        }
    }
    return n;
}

bool erasures_contain(const struct partition_erasures *e, const struct record_identity *r)
{
    for (size_t i = erasures_find(e, r->offset);
         e && i < e->range_n && e->range[i].first <= r->offset; i++)
        if (erased_range_has(&e->range[i], r, false))
            return true;
    return false;
}

bool erasures_overlap(const struct partition_erasures *e, int64_t first, int64_t last,
                      int32_t leader_epoch)
{
    for (size_t i = erasures_find(e, first); e && i < e->range_n; i++) {
        const struct erased_range *r = &e->range[i];
        if (r->first > last)
            break;
        if (r->last >= first &&
            (r->leader_epoch == ERASED_EPOCH_UNKNOWN || r->leader_epoch == leader_epoch))
            return true;
    }
    return false;
}

/* --- erasures --- */

static const struct part_erasures *part_of(const struct view *v)
{
    static const struct part_erasures none;
    return full_of(v)->parts.erasures ? full_of(v)->parts.erasures : &none;
}

size_t view_erasures_n(const struct view *v)
{
    return part_of(v)->by_id.n;
}

const struct view_erasure *view_erasure_at(const struct view *v, size_t i)
{
    ASSERT(i < view_erasures_n(v));
    return sorted_at(&part_of(v)->by_id, i);
}

static bool is_searched_sooner(const struct view_erasure *a, const struct view_erasure *b)
{
    bool a_waits = !a->done_ms && !a->is_checked, b_waits = !b->done_ms && !b->is_checked;
    return a_waits != b_waits ? a_waits : a->sequence < b->sequence;
}

/* An imported summary has the ID of its first member, which the cluster may also have in another
 * form. The ID then means the one whose last search is due first. */
const struct view_erasure *view_erasure_by_id(const struct view *v, int64_t id)
{
    const struct view_erasure *found = NULL;
    for (size_t i = view_erasure_find(v, id);
         i < view_erasures_n(v) && view_erasure_at(v, i)->id == id; i++)
        if (!found || is_searched_sooner(view_erasure_at(v, i), found))
            found = view_erasure_at(v, i);
    return found;
}

const struct view_erasure *view_pending_erasure(const struct view *v, size_t i)
{
    return i < part_of(v)->pending.n ? sorted_at(&part_of(v)->pending, i) : NULL;
}

size_t view_pending_erasures_n(const struct view *v)
{
    return part_of(v)->pending.n;
}

int64_t view_erasure_sequence(const struct view *v)
{
    return part_of(v)->sequence;
}

bool view_erasure_salt(const struct view *v, uint8_t salt[16])
{
    const struct part_erasures *p = part_of(v);
    if (p->has_salt)
        memcpy(salt, p->salt, sizeof p->salt);
    return p->has_salt;
}

size_t view_erasures_bytes(const struct view *v)
{
    return part_of(v)->totals.size_bytes;
}

bool view_erasures_need_summaries(const struct view *v)
{
    return part_of(v)->totals.recent_weight > erasure_recent_weight_max();
}

bool view_erasures_need_archiving(const struct view *v)
{
    return (part_of(v)->totals.unpacked_n > 0 || view_erasures_need_summaries(v)) &&
           site_accepts_writes(&v->site);
}

bool erasure_spares(const struct view_erasure *e, struct slice topic)
{
    for (struct slice rest = e->spared; rest.n > 0;) {
        const uint8_t *end = slice_find(rest, '\n');
        size_t n = end ? (size_t)(end - rest.p) : rest.n;
        if (slice_eq(slice_of(rest.p, n), topic))
            return true;
        rest = slice_from(rest, end ? n + 1 : n);
    }
    return false;
}

/* Copies the ranges to `out` unless that is NULL. Returns their number. */
static size_t ranges_by_name(const struct view *v, struct slice name, int32_t partition,
                             struct erased_range *out)
{
    size_t n = 0;
    for (size_t i = 0; i < view_erasures_n(v); i++) {
        const struct view_erasure *e = view_erasure_at(v, i);
        for (const struct erasure_topic *t = e->topic; t != NULL && t < e->topic + e->topics_n;
             t++) {
            const struct erasure_partition *p =
                slice_eq(t->name, name) ? erasure_partition_of(t, partition) : NULL;
            for (size_t k = 0; p && k < p->range_n; k++) {
                if (out && !erased_range_is_cover(p, &p->range[k]))
                    out[n] = p->range[k];
                n += !erased_range_is_cover(p, &p->range[k]);
            }
        }
    }
    return n;
}

struct partition_erasures *view_erased_by_name(const struct view *v, struct slice name,
                                               int32_t partition)
{
    size_t n = ranges_by_name(v, name, partition, NULL);
    struct partition_erasures *e = mem_alloc(sizeof *e + n * (sizeof *e->range + sizeof *e->reach));
    struct erased_range *range = (struct erased_range *)(e + 1);
    int64_t *reach = (int64_t *)(range + n);
    ranges_by_name(v, name, partition, range);
    erased_ranges_sort(range, n);
    erased_ranges_index(range, n, reach);
    *e = (struct partition_erasures){view_erasure_sequence(v), range, n, reach, {0}};
    return e;
}

/* --- progress --- */

int64_t view_erasure_confirmed(const struct view *v, int32_t node, enum erasure_part part)
{
    const struct view_node *n = view_node_by_id(v, node);
    const struct erasure_confirmation c = view_erasure_confirmation(v, node);
    ASSERT(part < ERASURE_PARTS);
    return n && n->broker_epoch == c.broker_epoch ? c.sequence[part] : 0;
}

bool erasure_needs_node(const struct view_node *n)
{
    return !view_node_is_gone(n) && !view_node_is_awaited(n);
}

bool erasure_needs_standby(const struct view *v)
{
    return site_role_leads(v->site.status.role) && (view_has_standby_token(v) || view_site_link(v));
}

int64_t view_erasure_nodes_confirmed(const struct view *v)
{
    int64_t all = view_erasure_sequence(v);
    for (size_t i = 0; i < v->nodes_n && all > 0; i++)
        for (int part = 0; part < ERASURE_PARTS && erasure_needs_node(&v->node[i]); part++)
            all = min_i64(all, view_erasure_confirmed(v, v->node[i].id, (enum erasure_part)part));
    return all;
}

int64_t view_erasure_standby_confirmed(const struct view *v)
{
    return view_erasure_confirmation(v, ERASURE_STANDBY).sequence[ERASURE_LOGS];
}

enum erasure_state view_erasure_state(const struct view *v, const struct view_erasure *e)
{
    if (e->done_ms && view_backup_lacks_erasure(v, e))
        return ERASURE_AWAITING_BACKUPS;
    if (e->done_ms)
        return ERASURE_DONE;
    /* Only a site that accepts writes makes the last search, once all its nodes have confirmed. */
    bool awaits_search = !e->is_checked && site_accepts_writes(&v->site);
    if (awaits_search && view_erasure_nodes_confirmed(v) >= e->sequence)
        return ERASURE_CHECKING;
    return ERASURE_REMOVING;
}

struct awaiting_erasures view_erasures_awaiting_backups(const struct view *v)
{
    struct awaiting_erasures found = {0};
    for (size_t i = 0; view_backup_locations_n(v) > 0 && i < view_erasures_n(v); i++) {
        const struct view_erasure *e = view_erasure_at(v, i);
        if (!e->done_ms || !view_backup_lacks_erasure(v, e))
            continue;
        found.n += erasure_members_n(e);
        if (!found.oldest || e->sequence < found.oldest->sequence)
            found.oldest = e;
    }
    return found;
}

/* An erasure is finished when its last search was clean, and its newest step is confirmed by every
 * node for every part, and by the standby if there is one. A node that is down is waited for. */
const struct view_erasure *view_finished_erasure(const struct view *v)
{
    const struct view_erasure *e = view_pending_erasure(v, 0);
    if (!e || !site_accepts_writes(&v->site))
        return NULL;
    int64_t confirmed = view_erasure_nodes_confirmed(v);
    if (erasure_needs_standby(v))
        confirmed = min_i64(confirmed, view_erasure_standby_confirmed(v));
    for (size_t i = 0; (e = view_pending_erasure(v, i)); i++)
        if (e->is_checked && e->sequence <= confirmed)
            return e;
    return NULL;
}

/* No search can look into a removed topic, so any of them may have the person's records. */
bool erasure_awaits_purge(const struct view *v, const struct view_erasure *e)
{
    for (size_t i = 0; i < v->tier_purges_n; i++)
        if (erasure_topic_by_id(e, &v->tier_purge[i].topic) ||
            (e->has_digest && v->tier_purge[i].removed_ms <= e->created_ms))
            return true;
    return false;
}

static void describe_node(const struct view *v, const struct view_erasure *e,
                          const struct view_node *n, struct bytes *out)
{
    size_t missing = 0;
    for (enum erasure_part part = ERASURE_LOGS; part < ERASURE_PARTS; part++) {
        if (view_erasure_confirmed(v, n->id, part) >= e->sequence)
            continue;
        if (missing++ == 0)
            bytes_printf(out, "%snode %d (", out->n ? ", " : "", n->id);
        if (!n->fenced)
            bytes_printf(out, "%s%s", missing > 1 ? ", " : "", erasure_part_name(part));
        if (!n->fenced && part == ERASURE_TIER && erasure_awaits_purge(v, e))
            bytes_add_str(out, ": a deleted topic's objects are purged after 15 minutes");
    }
    if (missing && n->fenced)
        bytes_add_str(out, slice_eq_str(n->state, "joining") ? "joining" : "down");
    bytes_add_str(out, missing ? ")" : "");
}

static const char *standby_text(const struct view *v)
{
    const struct view_document *link = view_site_link(v);
    if (!link)
        return "the standby (this site has a token for one but no Link to it: apply the Link, or "
               "revoke the token)";
    return view_link_of(v, link->name).cluster_id.n
               ? "the standby"
               : "the standby (its Link has not reached it yet)";
}

static void describe_backups(const struct view *v, const struct view_erasure *e, struct bytes *out)
{
    enum { NAMED_MAX = 3 };
    size_t n, awaited = 0;
    const struct backup_location *all = view_backup_locations(v, &n);
    for (size_t i = 0; i < n; i++) {
        if (!backup_lacks_erasure(v, &all[i], e) || ++awaited > NAMED_MAX)
            continue;
        bytes_add_str(out, awaited > 1 ? ", the backup " : "the backup ");
        backup_location_name(&all[i], out);
    }
    if (awaited > NAMED_MAX)
        bytes_printf(out, " and %zu more", awaited - NAMED_MAX);
}

void erasure_describe_waiting(const struct view *v, const struct view_erasure *e, struct bytes *out)
{
    struct bytes text = {0};
    if (e->done_ms) {
        describe_backups(v, e, out);
        return;
    }
    for (size_t i = 0; i < v->nodes_n; i++)
        if (erasure_needs_node(&v->node[i]))
            describe_node(v, e, &v->node[i], &text);
    if (text.n == 0 && !site_accepts_writes(&v->site))
        bytes_add_str(&text, "the primary");
    else if (text.n == 0 && !e->is_checked)
        bytes_add_str(&text, "the last search");
    if (erasure_needs_standby(v) && view_erasure_standby_confirmed(v) < e->sequence)
        bytes_printf(&text, "%s%s", text.n ? " and " : "", standby_text(v));
    bytes_add_slice(out, text.n ? bytes_slice(&text) : SLICE_LIT("the controller"));
    bytes_free(&text);
}

const char *erasure_part_name(enum erasure_part part)
{
    static const char *const names[ERASURE_PARTS] = {"logs", "tier", "attachments", "ledger",
                                                     "index"};
    ASSERT(part < ERASURE_PARTS);
    return names[part];
}

const char *erasure_state_name(enum erasure_state state)
{
    static const char *const names[] = {"removing", "checking", "awaiting-backups", "done"};
    ASSERT(state <= ERASURE_DONE);
    return names[state];
}
