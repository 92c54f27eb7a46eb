/* Stores the copier's findings in the catalogue. A row that was skipped needs no retry, because the
 * next response of the source leads to it again. */
#include "mirror/copy/copy.h"

#include "base/log.h"

static void log_gap(const struct copy_partition *p)
{
    struct partition_link row = copy_row(p);
    if (!p->has_new_gap || row.version != p->row.version)
        return;
    log_event(LOG_WARN, "mirror", "the source deleted records before the link copied them",
              LOG_S("link", p->topic->copier->run->name), LOG_S("topic", p->topic->view->name),
              LOG_I("partition", p->index), LOG_I("first_offset", row.gaps.from),
              LOG_I("last_offset", row.first_offset - 1));
}

static void end_storing(void *arg)
{
    struct copier *c = arg;
    const struct mirror_problem *problem = c->rows_reply->problem;
    if (!problem && c->run->view->version < c->rows_reply->catalogue_version) {
        task_pause(&c->rows, MIRROR_LINGER_MS, end_storing);
        return;
    }
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        if (p->row_state != ROW_SENT)
            continue;
        p->row_state = ROW_STORED;
        log_gap(p);
        if (problem)
            copy_fail(p, problem);
    }
    task_reset(&c->rows);
    c->rows_reply = NULL;
    copy_wake(c);
}

static void on_rows_result(void *arg)
{
    struct copier *c = arg;
    task_pause(&c->rows, c->rows_reply->problem ? MIRROR_RETRY_MS : 0, end_storing);
}

/* Adds an item for the topic to *r, which is created if it is NULL. */
static struct request_link_item *add_item(const struct copy_topic *t, struct request **r)
{
    if (!*r) {
        *r = run_request(t->copier->run, LINK_UPDATE);
        (*r)->link.item = arena_zalloc(&(*r)->arena, MIRROR_ROWS_MAX, sizeof *(*r)->link.item);
    }
    struct request_link_item *item =
        (struct request_link_item *)&(*r)->link.item[(*r)->link.items_n++];
    item->topic = t->view->id;
    item->version = t->view->link->version;
    return item;
}

static bool has_room(const struct request *r)
{
    return !r || r->link.items_n < MIRROR_ROWS_MAX;
}

/* The item is skipped unless this node still leads the partition. */
static void add_row(struct request *r, struct request_link_item *item,
                    const struct copy_partition *p, struct partition_link next)
{
    struct request_link_row *row = arena_alloc(&r->arena, sizeof *row);
    *row = (struct request_link_row){p->index, p->leader_epoch, next};
    item->row = row;
    item->rows_n = 1;
}

static void add_findings(struct copy_topic *t, struct request **r)
{
    if (t->stop.cause != LINK_CAUSE_NONE) {
        struct request_link_item *item = add_item(t, r);
        item->has_status = true;
        item->status = t->stop;
        const struct copy_partition *p = copy_find(t, t->stop.partition);
        if (p) /* a replaced leader has compared the source with an outdated log */
            add_row(*r, item, p, run_next_row(t->view, p->index).row);
        return;
    }
    for (int32_t i = 0; i < t->partitions_n && has_room(*r); i++) {
        struct copy_partition *p = t->partition[i];
        if (!p || p->row_state != ROW_WANTED)
            continue;
        struct request_link_item *item = add_item(t, r);
        add_row(*r, item, p, p->row);
        p->row_state = ROW_SENT;
    }
}

void copy_store_rows(struct copier *c)
{
    struct request *r = NULL;
    for (struct map_iter it = {0}; !c->rows_reply && has_room(r) && map_next(&c->by_name, &it);)
        add_findings(it.value, &r);
    if (!r)
        return;
    c->rows_reply = task_ask_catalogue(&c->rows, r);
    task_then(&c->rows, on_rows_result);
}
