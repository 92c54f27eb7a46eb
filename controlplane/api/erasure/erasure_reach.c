/* The copies of an erasure's records that the cluster does not control. The list is made from the
 * current view, so it changes when a node is removed. */
#include "api/erasure/handlers.h"

#include "api/visible.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/history/lost_history.h"
#include "policy/attachments.h"
#include "policy/masks/personal.h"

enum { NAMES_MAX = 20 };

/* A list of names for a sentence. */
struct names {
    const char *text;
    size_t n, hidden;
};

static void add_name(struct api_ctx *x, struct names *names, struct slice name, bool is_visible)
{
    if (!is_visible || names->n == NAMES_MAX) {
        names->hidden++;
        return;
    }
    names->text = arena_printf(x->arena, "%s%s%.*s", names->n ? names->text : "",
                               names->n ? ", " : "", SLICE_FMT(name));
    names->n++;
}

static void add_item(struct api_ctx *x, body_out_of_reach_t *out, const char *code,
                     const char *detail)
{
    *BODY_ADD(out, x->arena) = (struct body_unreached_copy){.code = code, .detail = detail};
}

static void add_named(struct api_ctx *x, body_out_of_reach_t *out, const char *code,
                      const char *what, const struct names *names)
{
    if (names->n + names->hidden == 0)
        return;
    const char *others = names->hidden ? arena_printf(x->arena, "%s%zu not named here",
                                                      names->n ? ", and " : "", names->hidden)
                                       : "";
    add_item(x, out, code,
             arena_printf(x->arena, "%s: %s%s", what, names->n ? names->text : "", others));
}

static void add_webhooks(struct api_ctx *x, body_out_of_reach_t *out, const struct view_erasure *e)
{
    struct viewer viewer = api_viewer(x);
    struct names names = {0};
    size_t from = 0, n = view_documents_of(x->view, DOCUMENT_WEBHOOK, &from);
    bool sees = api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_WEBHOOK}, SLICE_NULL);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        const struct view_topic *t = view_topic_by_name(x->view, d->webhook.topic);
        if (t && erasure_topic_by_id(e, &t->id))
            add_name(x, &names, d->name, sees && viewer_sees_document(&viewer, d) != VISIBLE_NOT);
    }
    add_named(x, out, "webhooks", "What the endpoints of these webhooks have received", &names);
}

static void add_topics(struct api_ctx *x, body_out_of_reach_t *out, const struct view_erasure *e)
{
    struct names linked = {0}, tiered = {0}, uploading = {0}, deduplicated = {0};
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(x->view, &e->topic[i].id);
        if (t && t->link)
            add_name(x, &linked, e->topic[i].name, true);
        if (t && (t->tier || t->tiering.on))
            add_name(x, &tiered, e->topic[i].name, true);
        if (t && e->has_digest && attachments_are_stored(t->contract))
            add_name(x, &uploading, e->topic[i].name, true);
        if (t && t->governed && t->contract->once.id != ONCE_NONE)
            add_name(x, &deduplicated, e->topic[i].name, true);
    }
    add_named(x, out, "link-source", "The source cluster of these linked topics", &linked);
    add_named(x, out, "object-versions",
              "Earlier objects that a versioned or locked bucket keeps of these tiered topics",
              &tiered);
    add_named(x, out, "unused-uploads",
              "Until attachments.unused has passed, uploads to these topics that no stored record "
              "has named",
              &uploading);
    add_named(x, out, "once-ids",
              "Until they expire, the hashes of IDs and the checksums of records that once keeps "
              "for these topics",
              &deduplicated);
}

bool api_erasure_has_unread_records(const struct view_erasure *e)
{
    for (size_t i = 0; i < e->gaps_n; i++)
        if (slice_eq_str(e->gap[i].reason, "skipped") ||
            slice_eq_str(e->gap[i].reason, "damaged") ||
            slice_eq_str(e->gap[i].reason, "tier-store") ||
            slice_eq_str(e->gap[i].reason, "more")) /* it stands for gaps of any kind */
            return true;
    return false;
}

/* Only the primary searches, and a standby may have copied records before they were damaged. */
static void add_standby(struct api_ctx *x, body_out_of_reach_t *out, const struct view_erasure *e)
{
    bool is_paired = erasure_needs_standby(x->view) || !site_role_leads(x->view->site.status.role);
    if (is_paired && api_erasure_has_unread_records(e))
        add_item(x, out, "standby-copies",
                 "The standby's copies of records that the primary has skipped or could not read, "
                 "unless their topics were since replaced from a backup of the standby");
}

/* The erasure waits for the backups that the cluster knows of. */
static void add_backups(struct api_ctx *x, body_out_of_reach_t *out)
{
    add_item(x, out, "backups",
             "Backups that were given up or made without a majority, copies of backups, and their "
             "earlier objects in a versioned or locked bucket");
}

static void add_nodes(struct api_ctx *x, body_out_of_reach_t *out)
{
    const struct view *v = x->view;
    struct names gone = {0};
    for (size_t i = 0; i < v->nodes_n; i++)
        if (view_node_is_gone(&v->node[i]))
            add_name(x, &gone, slice_str(arena_printf(x->arena, "%d", v->node[i].id)), true);
    add_named(x, out, "removed-nodes", "The disks of removed nodes", &gone);
    struct lost_history lost = view_lost_history(v);
    if (lost.time_ms && lost.cause != LOST_BY_REMOVAL)
        add_item(x, out, "former-disks",
                 arena_printf(x->arena, "Data directories that are no longer in use: %s",
                              lost_history_text(lost, x->arena)));
    add_item(x, out, "disk-blocks", "Freed disk blocks, and snapshots of disks");
}

void api_add_unsearchable(struct api_ctx *x, body_out_of_reach_t *out)
{
    struct names names = {0};
    for (size_t i = 0; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (!t->deleted && contract_has_personal_data(t->contract) &&
            !contract_has_subjects(t->contract))
            add_name(x, &names, view_topic_name(t), api_sees_topic(x, view_topic_name(t)));
    }
    add_named(x, out, "no-subject",
              "These topics, which have personal data but no personal.subject to search by",
              &names);
}

/* Only a request without a list of topics can have a gap for a permission. */
static bool was_for_all_topics(const struct view_erasure *e)
{
    for (size_t i = 0; i < e->gaps_n; i++)
        if (slice_eq_str(e->gap[i].reason, "permission"))
            return true;
    return e->all_topics;
}

static bool has_kind(const struct contract *c, struct slice kind)
{
    const struct subject_items items =
        c ? personal_subjects(&c->personal) : (struct subject_items){0};
    return subject_items_of_kind(&items, kind).n > 0;
}

/* A topic may have got its subject after the search, as while the erasure awaited approval. */
static void add_unsearched(struct api_ctx *x, body_out_of_reach_t *out,
                           const struct view_erasure *e)
{
    struct names names = {0};
    for (size_t i = 0; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (!t->deleted && has_kind(t->contract, e->kind) && t->created_ms <= e->created_ms &&
            !erasure_topic_by_id(e, &t->id))
            add_name(x, &names, view_topic_name(t), api_sees_topic(x, view_topic_name(t)));
    }
    add_named(x, out, "not-searched",
              "These topics, which have personal.subject now but were not searched", &names);
}

void api_add_out_of_reach(struct api_ctx *x, body_out_of_reach_t *out, const struct view_erasure *e)
{
    add_item(x, out, "consumers", "What consumers have read, and what they wrote to other topics");
    if (e->has_digest)
        api_add_unsearchable(x, out);
    if (was_for_all_topics(e))
        add_unsearched(x, out, e);
    add_webhooks(x, out, e);
    add_topics(x, out, e);
    add_standby(x, out, e);
    add_backups(x, out);
    add_nodes(x, out);
    add_item(x, out, "names",
             "IDs that clients put into client IDs, group names or log lines, and the 64-bit "
             "hashes of keys in the state of ordered queues");
}
