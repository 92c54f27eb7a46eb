/* Restores what a link has stored about a topic. The unit's member "link" lists the values of its
 * rows: the topic's, and then one for each partition. */
#include "catalogue/document_row.h"
#include "decide/links/plan_link.h"
#include "decide/restore/restoring.h"

static bool is_selected(struct restoring *x, struct slice link, struct slice topic)
{
    const struct view_document *d = view_document_by_name(x->p->v, DOCUMENT_LINK, link);
    struct row r = document_row(DOCUMENT_LINK, link);
    return d ? link_selects_topic(&d->document->link, topic) : link.n && restoring_has(x, &r);
}

/* A command that was under way is not continued, because the saved cluster may have finished it.
 * Returns a note, or NULL. */
static const char *settle_status(struct topic_link *l, bool has_link)
{
    enum link_state saved = l->status.state;
    if (!has_link)
        l->link = SLICE_LIT("");
    if (saved == LINK_REVERTING || (!has_link && saved != LINK_PROMOTED)) {
        l->status = link_status_of(LINK_PROMOTED);
        l->status.is_forced = true;
        return has_link ? "it was being reverted and is promoted again; the source may have its "
                          "newer records too"
                        : "its Link is not restored with it, so it is an ordinary topic now";
    }
    if (saved < LINK_PROMOTED) { /* a denial at the source may be the saved cluster's by now */
        l->status.handover = (struct link_handover){0};
        l->status.denial = LINK_DENIAL_ABSENT;
    }
    if (saved != LINK_PROMOTING && saved != LINK_SEALED)
        return NULL;
    l->status = link_status_of(LINK_FOLLOWING);
    return "it was being promoted, and follows its source again";
}

bool restore_link(struct restoring *x, const struct view_topic *t, const char **note)
{
    const struct json_doc *d = x->doc;
    uint32_t list = json_get(d, x->unit, "link"), ends = json_get(d, x->unit, "ends");
    uint32_t i = json_first_item(d, list);
    uint32_t end_at = json_first_item(d, ends);
    struct topic_link l = {0};
    if (i == JSON_NONE || !link_topic_read(json_raw(d, i), &x->p->arena, &l))
        return list == JSON_NONE;
    bool was_promoted = l.status.state >= LINK_PROMOTED;
    /* A dry run has not added the Link of an earlier request. */
    *note = settle_status(&l, x->p->r->dry_run || is_selected(x, l.link, t->name));
    for (int32_t k = 0; k < t->partitions_n; k++) {
        struct partition_link row = {0};
        int64_t end = restoring_take_offset(d, ends, &end_at);
        end = end == INT64_MAX ? 0 : end;
        i = i != JSON_NONE ? json_sibling(d, list, i) : JSON_NONE;
        if (i != JSON_NONE && !link_partition_read(json_raw(d, i), &row))
            return false;
        if (l.status.state >= LINK_PROMOTED && (!was_promoted || end < row.end_offset)) {
            row.version++;
            row.end_offset = end;
            l.status.is_forced = true; /* the source has other records from there on */
        } else if (end == 0 && l.status.state < LINK_PROMOTED) {
            continue; /* the copy begins again */
        }
        struct row r = link_partition_row(&t->id, k, &row, plan_level(x->p), &x->p->arena);
        if (row.version)
            facts_put_any(&x->p->facts, &r);
    }
    link_put(x->p, &t->id, &l);
    return true;
}
