#include "decide/decisions.h"

#include "base/codec.h"

static void tell_asked(struct plan *p, const struct contract *k)
{
    char window[TIME_TEXT_SIZE];
    bool header = k->once.id == ONCE_HEADER, wide = k->once.replay == REPLAY_TOPIC;
    duration_text(k->once.window_ms, window);
    plan_impact(p, IMPACT_ONCE_ASKED, DOCUMENT_TOPIC, k->name, -1,
                "a record whose %s%.*s the %s has stored within %s is acknowledged and not stored; "
                "%s%s",
                header                          ? "header "
                : k->once.id == ONCE_CLOUDEVENT ? "CloudEvent source and id"
                                                : "key id and jti",
                SLICE_FMT(k->once.header), wide ? "topic" : "partition", window,
                k->once.id != ONCE_SIGNATURE ? "a record without it violates the contract"
                : k->signing.required        ? "producers choose the jti"
                                             : "an unsigned record is stored each time",
                k->retention.size_bytes >= 0 ? "; retention.bytes deletes IDs with their records"
                                             : "");
}

/* Producers choose a partition by the key's hash and the number of partitions. */
static void tell_partitions(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    char window[TIME_TEXT_SIZE];
    if (!old || k->once.id == ONCE_NONE || k->once.replay == REPLAY_TOPIC ||
        k->partitions <= old->partitions_n)
        return;
    duration_text(k->once.window_ms, window);
    plan_impact(
        p, IMPACT_ONCE_PARTITIONS, DOCUMENT_TOPIC, k->name, -1,
        "with %d partitions instead of %d, keys move to other partitions, and once compares "
        "IDs within a partition: for %s, a repeat of a record from before the change can be "
        "stored again; once.replay: topic prevents this",
        k->partitions, old->partitions_n, window);
}

/* How long compaction must keep records if that exceeds compaction.max_lag; otherwise 0. */
static int64_t lag_override_ms(const struct contract *k)
{
    bool remembers = k && (k->once.id == ONCE_SIGNATURE || k->signing.required);
    return remembers && k->compaction.max_lag_ms >= 0 &&
                   contract_remembers_ms(k) > k->compaction.max_lag_ms
               ? contract_remembers_ms(k)
               : 0;
}

static void tell_max_lag(struct plan *p, const struct contract *k, const struct contract *was)
{
    char kept[TIME_TEXT_SIZE], limit[TIME_TEXT_SIZE];
    int64_t kept_ms = lag_override_ms(k);
    if (!kept_ms ||
        (kept_ms == lag_override_ms(was) && k->compaction.max_lag_ms == was->compaction.max_lag_ms))
        return;
    duration_text(kept_ms, kept);
    duration_text(k->compaction.max_lag_ms, limit);
    plan_impact(p, IMPACT_SIGNING_MAX_LAG, DOCUMENT_TOPIC, k->name, -1,
                "signing.window overrides compaction.max_lag: replaced and deleted values are kept "
                "for at least %s, not at most %s",
                kept, limit);
}

void plan_once(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    const struct contract *was =
        old && old->contract && old->contract->once.id != ONCE_NONE ? old->contract : NULL;
    tell_partitions(p, k, old);
    tell_max_lag(p, k, old ? old->contract : NULL);
    if (k->once.id == ONCE_NONE) {
        if (was)
            plan_impact(p, IMPACT_ONCE_ENDED, DOCUMENT_TOPIC, k->name, -1,
                        "a record that is sent again is stored again");
        return;
    }
    bool same = was && was->once.id == k->once.id && slice_eq(was->once.header, k->once.header) &&
                was->once.window_ms == k->once.window_ms && was->once.replay == k->once.replay;
    bool has_size = k->retention.size_bytes >= 0;
    if (has_size && !plan_needs(p, FEATURE_IDS_ON_DISK))
        return;
    if (!same || has_size != (was->retention.size_bytes >= 0))
        tell_asked(p, k);
}
