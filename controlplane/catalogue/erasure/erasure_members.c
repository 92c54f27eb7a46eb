#include "catalogue/erasure/erasure_members.h"

#include "base/codec.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/internal.h"
#include "policy/masks/subjects.h"

/* --- members --- */

size_t erasure_members_n(const struct view_erasure *e)
{
    return erasure_is_summary(e) ? e->members.keys.n / ERASURE_KEY_BYTES : 1;
}

bool erasure_next_member(const struct view_erasure *e, struct erasure_member *m)
{
    size_t index = m->key ? m->index + 1 : 0;
    if (index >= erasure_members_n(e))
        return false;
    if (!erasure_is_summary(e)) {
        *m = (struct erasure_member){.id = e->id, .key = e->key, .digests_n = erasure_digests_n(e)};
        return true;
    }
    struct unpack u = unpack_of(slice_from(e->members.index, m->next_at));
    m->index = index;
    m->key = e->members.keys.p + index * ERASURE_KEY_BYTES;
    m->id = (int64_t)((uint64_t)m->id + (uint64_t)unpack_i64(&u));
    m->first_digest += m->digests_n;
    m->digests_n = (size_t)unpack_u64(&u);
    m->next_at = (size_t)(u.p - e->members.index.p);
    return !u.failed;
}

int64_t erasure_last_id(const struct view_erasure *e)
{
    return erasure_is_summary(e) ? e->members.last_id : e->id;
}

void erasure_index_add(struct bytes *index, int64_t previous_id, int64_t id, size_t digests_n)
{
    pack_i64(index, id - previous_id);
    pack_u64(index, digests_n);
}

void erasure_key_extend(uint8_t key[ERASURE_KEY_BYTES], const uint8_t member[ERASURE_KEY_BYTES])
{
    uint8_t both[2 * ERASURE_KEY_BYTES], digest[DIGEST_BYTES];
    memcpy(both, key, ERASURE_KEY_BYTES);
    memcpy(both + ERASURE_KEY_BYTES, member, ERASURE_KEY_BYTES);
    digest_of(slice_of(both, sizeof both), digest);
    memcpy(key, digest, ERASURE_KEY_BYTES);
}

/* --- validation --- */

static bool members_are_valid(const struct view_erasure *e)
{
    struct erasure_member m = {0};
    size_t n = 0;
    if (e->members.keys.n % ERASURE_KEY_BYTES != 0 || e->members.index.n == 0 ||
        e->members.last_id > ERASURE_ID_MAX)
        return false;
    for (; erasure_next_member(e, &m); n++)
        if (m.id < e->id || m.id > e->members.last_id || m.digests_n > erasure_digests_n(e))
            return false;
    return n == erasure_members_n(e) && m.first_digest + m.digests_n == erasure_digests_n(e);
}

bool erasure_head_is_valid(const struct view_erasure *e)
{
    bool has_subjects = e->kind.n > 0 || e->more_digests.n > 0 || e->spared.n > 0;
    return e->id > 0 && e->id <= ERASURE_ID_MAX && erasure_reference_is_valid(e->reference) &&
           (e->has_digest || !has_subjects) && (e->kind.n == 0 || subject_kind_is_valid(e->kind)) &&
           e->more_digests.n % sizeof e->digest == 0 && e->people >= 0 && utf8_valid(e->spared) &&
           (!erasure_is_summary(e) || members_are_valid(e));
}

bool erasure_needs_kinds(const struct view_erasure *e)
{
    return e->kind.n > 0 || e->more_digests.n > 0 || erasure_is_summary(e);
}

/* --- inclusion --- */

static bool has_range(const struct erasure_partition *p, const struct erased_range *r)
{
    size_t low = 0, high = p->range_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (p->range[middle].first <= r->first)
            low = middle + 1;
        else
            high = middle;
    }
    for (size_t i = low; i > 0; i--) {
        const struct erased_range *own = &p->range[i - 1];
        bool is_cover = erased_range_is_cover(p, own) && own->last >= r->last &&
                        own->leader_epoch == r->leader_epoch;
        if (is_cover || erased_ranges_equal(own, r))
            return true;
    }
    return false;
}

bool erasure_includes(const struct view_erasure *e, const struct erasure_topic *topic, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct erasure_topic *own = erasure_topic_by_id(e, &topic[i].id);
        for (size_t k = 0; k < topic[i].partitions_n; k++) {
            const struct erasure_partition *wanted = &topic[i].partition[k];
            const struct erasure_partition *p = erasure_partition_of(own, wanted->partition);
            if (!p)
                return false;
            for (size_t r = 0; r < wanted->range_n; r++)
                if (!has_range(p, &wanted->range[r]))
                    return false;
        }
    }
    return true;
}

/* A summary grows at its end, so the keys of one that it has absorbed are its first ones. */
static bool has_members(const struct view_erasure *summary, const struct view_erasure *e)
{
    struct slice keys = summary->members.keys;
    if (erasure_is_summary(e))
        return e->members.keys.n < keys.n && slice_starts(keys, e->members.keys);
    for (size_t at = 0; at < keys.n; at += ERASURE_KEY_BYTES)
        if (memcmp(keys.p + at, e->key, ERASURE_KEY_BYTES) == 0)
            return true;
    return false;
}

bool erasure_supersedes(const struct view_erasure *summary, const struct view_erasure *e)
{
    return erasure_is_summary(summary) && e->created_ms >= summary->members.first_created_ms &&
           e->created_ms <= summary->created_ms && has_members(summary, e) &&
           erasure_includes(summary, e->topic, e->topics_n);
}
