/* This node's part of GET /v1/overdue (api/overdue/overdue.h): the pages of the relations that it
 * checks. */
#include "admin/ask.h"

#include "admin/overdue_clues.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/masks/view_personal.h"
#include "events/hidden_ids.h"
#include "events/versions.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "replies/query.h"

#include <stdatomic.h>

enum {
    RECORDS_MAX = 20000, /* that all relations together read for one page, */
    RECORDS_LEAST = 50,  /* but each may read so many */
};

/* The gateway can respond to several queries at the same time, so each has its own memory. */
struct relation_page {
    struct pages *all;
    const struct view_relation *relation;
    struct arena arena;
    struct body_overdue_page page;
};

struct pages {
    struct ask *ask;
    struct arena arena;
    struct relation_page *of;
    size_t n, limit;
    atomic_size_t waiting_n;
};

static struct slice copy_text(struct arena *a, struct slice text)
{
    return arena_copy(a, slice_of(text.p, min_u64(text.n, OVERDUE_TEXT_MAX_BYTES)));
}

static struct slice copy_header(struct arena *a, const struct overdue_copy *c, const char *name)
{
    struct slice value;
    return wire_record_header_find(&c->record, name, &value) ? copy_text(a, value) : SLICE_NULL;
}

/* A copy that names the offset of its origin belongs to that record. Any other belongs to each
 * record with its ID, unless it is from long before. */
static void add_copy(struct relation_page *p, struct body_overdue_record *record,
                     const struct overdue_copy *c)
{
    struct arena *a = &p->arena;
    struct record_place origin = record_place_of(c->topic->kind, p->relation->reply->to, &c->record,
                                                 c->partition, c->offset, c->time_ms);
    char room[LADDER_NAME_SIZE];
    if (origin.offset >= 0
            ? origin.partition != record->at.partition || origin.offset != record->at.offset
            : origin.time_ms < record->from_ms)
        return;
    struct body_overdue_clue *clue = BODY_ADD(&record->clues, a);
    *clue = (struct body_overdue_clue){.topic = arena_copy(a, c->topic->name),
                                       .partition = c->partition,
                                       .offset = c->offset,
                                       .time_ms = origin.time_ms};
    if (view_is_quarantine(c->topic)) {
        clue->kind = CLUE_REJECTED;
        clue->code = copy_header(a, c, quarantine_header_name[QUARANTINE_CODE]);
        clue->path = copy_header(a, c, quarantine_header_name[QUARANTINE_PATH]);
        clue->reason = copy_header(a, c, quarantine_header_name[QUARANTINE_DETAIL]);
        return;
    }
    clue->kind = view_is_rung(c->topic) ? CLUE_RETRY : CLUE_DEAD_LETTER;
    clue->group = arena_copy(a, ladder_group(&c->topic->parent, room));
    clue->reason = copy_header(a, c, ladder_header_name[LADDER_REASON]);
    clue->attempts =
        slice_to_int(copy_header(a, c, ladder_header_name[LADDER_ATTEMPTS]), INT32_MAX);
    struct slice redrives = copy_header(a, c, ladder_header_name[LADDER_REDRIVES]);
    clue->redrives = redrives.n > 0 ? slice_to_int(redrives, INT32_MAX) : 0;
}

static struct body_overdue_position position_of(const struct view_relation *r,
                                                struct overdue_place place)
{
    return (struct body_overdue_position){.is_present = true,
                                          .due_ms = place.due_ms,
                                          .relation = (int64_t)r->key,
                                          .partition = place.partition,
                                          .offset = place.offset};
}

static void add_records(struct relation_page *p, const struct overdue_page *page)
{
    const struct view *v = p->all->ask->question->view;
    const struct reply *reply = p->relation->reply;
    const struct view_topic *masked = view_mask_origin(v, view_topic_by_name(v, reply->to));
    bool is_id_masked = masked && hidden_ids_contain_item(v, masked, reply->id);
    bool has_masked_ids = masked && hidden_ids_kinds(v, masked) != 0;
    for (size_t i = 0; i < page->n; i++) {
        const struct overdue_record *r = &page->record[i];
        struct body_overdue_record *record = BODY_ADD(&p->page.records, &p->arena);
        *record = (struct body_overdue_record){
            .at = position_of(p->relation, r->place),
            /* A reply counts if it comes up to `within` earlier, and so does its rejection. */
            .from_ms = max_i64(r->readable_ms, page->status.since_ms) - reply->within_ms,
            .id = copy_text(&p->arena, r->id),
            .id_key = (int64_t)r->id_key,
            .trace_id = copy_text(&p->arena, r->trace_id),
            .is_id_masked = is_id_masked,
            .is_trace_id_masked = r->is_trace_id ? is_id_masked : has_masked_ids,
            .doubts = page->lacks_copies ? DOUBT_COPIES : 0};
        if (page->unidentified_ms >= record->from_ms)
            record->doubts |= DOUBT_NO_ID;
        for (size_t k = 0; k < r->copies_n; k++)
            add_copy(p, record, &r->copy[k]);
    }
    if (page->more)
        p->page.end = position_of(p->relation, page->last);
}

static void add_status(struct relation_page *p, const struct overdue_page *page)
{
    static const char *const states[] = {[RELATION_CHECKING] = "checking",
                                         [RELATION_STARTING] = "starting",
                                         [RELATION_WAITING] = "waiting",
                                         [RELATION_STOPPED] = "stopped"};
    static const char *const origins[] = {[RELATION_DECLARED] = "declared",
                                          [RELATION_RESTORED] = "restored",
                                          [RELATION_HISTORY] = "history",
                                          [RELATION_RESET] = "reset"};
    const struct relation_status *s = &page->status;
    struct arena *a = &p->arena;
    bool is_known = s->checked_ms > 0 && s->state != RELATION_STARTING;
    const char *lacks = page->lacks_records ? "some overdue records could not be read" : NULL;
    *BODY_ADD(&p->page.statuses, a) = (struct body_overdue_status){
        .relation = (int64_t)p->relation->key,
        .lacks_records = page->lacks_records,
        .status = {.state = states[s->state],
                   .why = s->state == RELATION_CHECKING ? lacks : arena_printf(a, "%s", s->why),
                   .since = body_time_if(a, s->since_ms > 0, s->since_ms),
                   .began = s->since_ms > 0 ? origins[s->origin] : NULL,
                   .checked = body_time_if(a, is_known, s->checked_ms),
                   .overdue = is_known ? s->overdue : -1,
                   .unknown = is_known ? s->unknown : -1,
                   .pending = is_known ? s->pending : -1,
                   .without_id = is_known ? s->without_id : -1}};
}

static void finish_one(struct pages *x)
{
    if (atomic_fetch_sub(&x->waiting_n, 1) > 1)
        return;
    struct ask *a = x->ask;
    struct body_overdue_page all = {0};
    for (size_t i = 0; i < x->n; i++) {
        BODY_EACH (status, x->of[i].page.statuses)
            *BODY_ADD(&all.statuses, &x->arena) = *status;
        BODY_EACH (record, x->of[i].page.records)
            *BODY_ADD(&all.records, &x->arena) = *record;
        overdue_page_end_at(&all, x->of[i].page.end);
    }
    overdue_page_cut(&all, x->limit);
    body_append(&a->reply->body, BODY_VALUE(overdue_page, &all));
    for (size_t i = 0; i < x->n; i++)
        arena_free(&x->of[i].arena);
    arena_free(&x->arena);
    mem_free(x);
    ask_done(a, NULL);
}

/* After an error, the relation is left out, and so is reported as unavailable. */
static void on_page(void *arg, const struct overdue_page *page, const struct err *err)
{
    struct relation_page *p = arg;
    if (!err) {
        add_status(p, page);
        add_records(p, page);
    }
    finish_one(p->all);
}

void query_overdue(struct ask *a)
{
    struct arena arena = {0};
    const struct body_overdue_node_request *request =
        BODY_READ(overdue_node_request, a->question->name, &arena);
    if (request->queries.n == 0) {
        overdue_clues_find(a, request->records, arena);
        return;
    }
    struct pages *x = MEM_NEW(struct pages);
    *x = (struct pages){.ask = a, .arena = arena, .n = request->queries.n};
    x->of = arena_zalloc(&x->arena, x->n, sizeof *x->of);
    x->waiting_n = x->n + 1;
    int64_t share = max_i64(RECORDS_MAX / (int64_t)x->n, RECORDS_LEAST);
    for (size_t i = 0; i < x->n; i++) {
        const struct body_overdue_query *q = &request->queries.item[i];
        int64_t limit = max_i64(min_i64(q->limit, OVERDUE_PAGE_MAX), 0);
        struct overdue_query query = {
            .key = (uint64_t)q->after.relation,
            .limit = (size_t)min_i64(limit, share),
            .after = {q->after.due_ms, (int32_t)q->after.partition, q->after.offset},
            .at_once = request->at_once,
            .is_for_one = request->is_for_one,
            .done = on_page,
            .arg = &x->of[i]};
        x->limit = (size_t)max_i64((int64_t)x->limit, limit);
        x->of[i].all = x;
        x->of[i].relation = view_relation_by_key(a->question->view, query.key);
        if (x->of[i].relation)
            a->config->hooks.query_overdue(a->config->hooks.arg, &query);
        else
            finish_one(x);
    }
    finish_one(x);
}
