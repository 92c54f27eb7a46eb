#include "decide/links/links.h"

enum { CLUSTER_ID_MAX_BYTES = 255 };

/* --- LINK_UPDATE --- */

static bool node_may_change(const struct link_status *old, const struct link_status *status)
{
    static const bool allowed[LINK_STATES][LINK_STATES] = {
        [LINK_FOLLOWING] = {[LINK_STOPPED] = true},
        [LINK_PROMOTING] = {[LINK_STOPPED] = true, [LINK_SEALED] = true, [LINK_FOLLOWING] = true},
        [LINK_SEALED] = {[LINK_STOPPED] = true,
                         [LINK_PROMOTED] = true,
                         [LINK_PROMOTING] = true,
                         [LINK_FOLLOWING] = true},
        [LINK_PROMOTED] = {[LINK_PROMOTED] = true},
        [LINK_REVERTING] =
            {[LINK_REVERTING] = true, [LINK_REVERTED] = true, [LINK_PROMOTED] = true},
    };
    enum link_state now = status->state;
    bool changes_denial = now == old->state && status->denial != old->denial;
    return now < LINK_STATES && (allowed[old->state][now] || changes_denial) &&
           (!old->is_forced || now == LINK_PROMOTED || now == LINK_STOPPED);
}

/* Partition -1 stands for the status. */
static bool is_first_mention(struct plan *p, const struct view_topic *t, int32_t partition)
{
    const char *key = arena_printf(&p->arena, "%.*s/%d", SLICE_FMT(t->name), partition);
    return marks_add(&p->marks, MARK_LINK_ITEM, slice_str(key));
}

static bool item_fits(struct plan *p, const struct view_topic *t,
                      const struct request_link_item *item)
{
    if (!link_has_topic(p->r->name, t) || t->kept_until_ms || item->version != t->link->version ||
        view_topic_is_restoring(p->v, t) ||
        (item->has_status && !node_may_change(&t->link->status, &item->status)))
        return false;
    for (size_t i = 0; i < item->rows_n; i++) {
        const struct request_link_row *r = &item->row[i];
        if (r->partition < 0 || r->partition >= t->partitions_n ||
            (r->leader_epoch != -1 && r->leader_epoch != t->partition[r->partition].leader_epoch) ||
            r->row.version != link_partition(t->link, r->partition).version + 1 ||
            !is_first_mention(p, t, r->partition))
            return false;
    }
    return !item->has_status || is_first_mention(p, t, -1);
}

/* Writes the item on the condition that everything item_fits has read is unchanged. */
static void put_item(struct plan *p, const struct view_topic *t,
                     const struct request_link_item *item)
{
    for (size_t i = 0; i < item->rows_n; i++) {
        int32_t number = item->row[i].partition;
        struct row r =
            link_partition_row(&t->id, number, &item->row[i].row, plan_level(p), &p->arena);
        struct row partition = row_new(TABLE_PARTITION);
        partition.cell[PARTITION_TOPIC].b = r.cell[CONFIG_TOPIC].b;
        partition.cell[PARTITION_NUMBER].i = number;
        facts_check(&p->facts, &partition, leaf_of(t)->partition_rev[number]);
        facts_put(&p->facts, &r, rows_rev(&p->c->rows, &r));
    }
    if (item->has_status) {
        struct link_status status = item->status;
        status.is_forced = t->link->status.is_forced && status.state != LINK_STOPPED;
        link_put_status(p, t, status);
    } else if (item->rows_n) {
        struct row status = link_topic_row(&t->id, t->link, plan_level(p), &p->arena);
        facts_check(&p->facts, &status, t->link->version);
    }
}

static void update(struct plan *p)
{
    const struct request_link *asked = &p->r->link;
    size_t rows_n = 0;
    for (size_t i = 0; i < asked->items_n; i++) {
        const struct view_topic *t = view_topic_by_id(p->v, &asked->item[i].topic);
        if (!item_fits(p, t, &asked->item[i]))
            continue;
        put_item(p, t, &asked->item[i]);
        rows_n += asked->item[i].rows_n;
    }
    plan_set_action(p, p->updated ? "link.state" : "link.commit");
    plan_add_detail(p, ",\"partitions\":%zu", rows_n);
}

/* --- the whole link --- */

static void set_secret(struct plan *p, const struct link_document *l)
{
    struct slice secret = p->r->link.text;
    struct row r = link_meta_row(META_KEY_LINK_SECRET, l->name, secret, &p->arena);
    plan_set_action(p, "link.set-secret");
    if (!link_needs_secret(&l->source))
        outcome_set(p->out, ERR_CONFLICT, "link.no-login",
                    "the link needs no secret: it has neither source.login nor "
                    "source.tls.certificate");
    else if (secret.n == 0 || secret.n > LINK_SECRET_MAX_BYTES || slice_find(secret, 0))
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "a secret must have 1 to %d bytes, and no NUL character",
                    LINK_SECRET_MAX_BYTES);
    else
        facts_put_any(&p->facts, &r);
}

static void pin(struct plan *p)
{
    struct slice id = p->r->link.text;
    struct row r = link_meta_row(link_pin_key(p->v, p->r->name), p->r->name, id, &p->arena);
    struct json_writer w;
    plan_set_action(p, "link.pin");
    if (id.n == 0 || id.n > CLUSTER_ID_MAX_BYTES) {
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "the source's cluster ID must have 1 to %d bytes", CLUSTER_ID_MAX_BYTES);
    } else if (!view_link_of(p->v, p->r->name).cluster_id.n) {
        facts_put(&p->facts, &r, rows_rev(&p->c->rows, &r));
        plan_add_detail(p, ",\"source_cluster\":");
        plan_detail_writer(p, &w);
        json_put_string(&w, id);
    }
}

static bool may_proceed(struct plan *p, const struct view_document *d)
{
    const struct request_link *asked = &p->r->link;
    bool follows = asked->action == LINK_PIN || asked->action == LINK_FOLLOW;
    if (follows && asked->version != d->version)
        outcome_set(p->out, ERR_CONFLICT, "link.changed", "the Link has changed: try again");
    else if (d == view_site_link(p->v) && asked->action != LINK_PIN &&
             asked->action != LINK_SET_SECRET)
        outcome_set(
            p->out, ERR_CONFLICT, "link.kind",
            "this Link joins two sites, which change roles as a whole: see writ link switchover");
    else if (asked->items_n > REQUEST_LINK_ITEMS_MAX || asked->patterns.n > REQUEST_LINK_ITEMS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.topics", "at most %d topics can be in one request",
                    REQUEST_LINK_ITEMS_MAX);
    /* The link must not create a topic that the backup is about to bring. */
    else if (follows ? p->v->restore != RESTORE_NONE
                     : p->v->restore == RESTORE_ALONE && asked->action != LINK_SET_SECRET)
        outcome_set(p->out, ERR_CONFLICT, "link.restoring",
                    "a backup is being restored; the link continues when that has ended");
    return p->out->code == ERR_OK && plan_owner(p, -1, SLICE_NULL);
}

void decide_link(struct plan *p)
{
    const struct request *r = p->r;
    const struct view_document *d = view_document_by_name(p->v, DOCUMENT_LINK, r->name);
    if (!d)
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no Link %.*s",
                    SLICE_FMT(r->name));
    if (!d || !may_proceed(p, d))
        return;
    if (r->link.action != LINK_UPDATE)
        plan_require_same_version(p);
    if (r->link.action == LINK_UPDATE)
        update(p);
    else if (r->link.action == LINK_FOLLOW)
        decide_link_follow(p, &d->document->link);
    else if (r->link.action == LINK_PIN)
        pin(p);
    else if (r->link.action == LINK_SET_SECRET)
        set_secret(p, &d->document->link);
    else
        decide_link_command(p);
    if (!p->target.n)
        plan_set_target(p, slice_str(arena_printf(&p->arena, "Link/%.*s", SLICE_FMT(r->name))));
}
