#include "catalogue/links/links.h"

#include "catalogue/links/link_rows.h"
#include "catalogue/webhooks/webhooks.h"

#include <inttypes.h>

static const struct {
    const char *code, *text;
} causes[LINK_CAUSES] = {
    [LINK_CAUSE_NONE] = {"", ""},
    [LINK_CAUSE_TRUNCATED] = {"link.truncated",
                              "the source no longer has records that were copied"},
    [LINK_CAUSE_RECREATED] = {"link.recreated",
                              "the topic was deleted and created again at the source"},
    [LINK_CAUSE_EXPIRED] = {"link.expired",
                            "the source has deleted records that were not copied yet"},
    [LINK_CAUSE_TOMBSTONES] = {"link.tombstones",
                               "the source may have removed tombstones that were not copied yet"},
    [LINK_CAUSE_FORMAT] = {"link.format", "the source has records of message format 0 or 1"},
    [LINK_CAUSE_NOT_EMPTY] = {"link.not-empty",
                              "the topic has records here that the link has not copied"},
    [LINK_CAUSE_WRITTEN] = {"link.written", "the source has received records after the promotion"},
};

int32_t view_link_node(const struct view *v, struct slice name)
{
    return view_webhook_node(v, name);
}

bool view_link_skips(const struct view *v, struct slice name, struct slice topic)
{
    if (!link_has_skip_row(v, name, topic))
        return false;
    const struct view_topic *t = view_topic_live(v, topic); /* it was undeleted or restored */
    return !t || !t->link || !slice_eq(t->link->link, name);
}

struct topic_gaps link_topic_gaps(const struct topic_link *l)
{
    struct topic_gaps all = {.partition = -1};
    for (int32_t i = 0; i < l->partitions_n; i++) {
        const struct link_gaps *g = &l->partition[i].gaps;
        all.n += g->n;
        all.offsets_n += g->offsets_n;
        if (g->n > 0 && (all.partition < 0 || g->at_ms > l->partition[all.partition].gaps.at_ms))
            all.partition = i;
    }
    return all;
}

const char *link_state_name(enum link_state state)
{
    static const char *const names[LINK_STATES] = {
        [LINK_FOLLOWING] = "following", [LINK_STOPPED] = "stopped",
        [LINK_PROMOTING] = "promoting", [LINK_SEALED] = "sealed",
        [LINK_PROMOTED] = "promoted",   [LINK_REVERTING] = "reverting",
        [LINK_REVERTED] = "reverted"};
    return names[state];
}

const char *link_cause_code(enum link_cause cause)
{
    return causes[cause].code;
}

const char *link_cause_text(const struct link_status *s, struct arena *a)
{
    const char *text = causes[s->cause].text;
    if (s->state == LINK_REVERTING && s->cause == LINK_CAUSE_WRITTEN)
        return arena_printf(
            a,
            "the source has received other records during the revert (partition %d, offset %" PRId64
            "), so the revert cannot finish; open the topic here again with writ link promote "
            "--accept loses-records",
            s->partition, s->offset);
    if (s->cause == LINK_CAUSE_WRITTEN && s->handover.merges)
        return arena_printf(a,
                            "%s (partition %d, offset %" PRId64 "), and they are not copied; move "
                            "their producer, read them at the source from the offsets in "
                            "promoted_offsets (writ link status -o json) and send them here, or "
                            "revert the topic, which keeps them",
                            text, s->partition, s->offset);
    if (s->cause == LINK_CAUSE_EXPIRED && s->reader[0])
        text = arena_printf(a, "%s, and the group %s, which reads the topic here, would miss them",
                            text, s->reader);
    if (s->partition < 0)
        return text;
    if (s->offset < 0)
        return arena_printf(a, "%s (partition %d)", text, s->partition);
    return arena_printf(a, "%s (partition %d, offset %" PRId64 ")", text, s->partition, s->offset);
}
