#include "catalogue/decide_once.h"

#include "base/codec.h"
#include "catalogue/decide_level.h"

static void tell_asked(struct plan *p, const struct contract *k)
{
    char window[TIME_TEXT_SIZE];
    bool header = k->once.id == ONCE_HEADER, wide = k->once.replay == REPLAY_TOPIC;
    duration_text(k->once.window_ms, window);
    plan_impact(p, "once.asked", DOCUMENT_TOPIC, k->name, -1,
                "a record whose %s%.*s the %s has stored within %s is acknowledged and not stored; "
                "%s%s",
                header ? "header " : "key id and jti", SLICE_FMT(k->once.header),
                wide ? "topic" : "partition", window,
                header                ? "a record without it violates the contract"
                : k->signing.required ? "producers choose the jti"
                                      : "an unsigned record is stored each time",
                wide ? "; each write waits for the leaders of all partitions" : "");
}

void plan_once(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    const struct contract *was =
        old && old->contract && old->contract->once.id != ONCE_NONE ? old->contract : NULL;
    if (k->once.id == ONCE_NONE) {
        if (was)
            plan_impact(p, "once.ended", DOCUMENT_TOPIC, k->name, -1,
                        "a record that is sent again is stored again");
        return;
    }
    bool same = was && was->once.id == k->once.id && slice_eq(was->once.header, k->once.header) &&
                was->once.window_ms == k->once.window_ms && was->once.replay == k->once.replay;
    if (plan_needs_level(p, VIEW_LEVEL_ONCE, "a contract with once") && !same)
        tell_asked(p, k);
}
