#include "admin/overdue_clues.h"

#include "admin/ask.h"
#include "auditstore/ledger_notes.h"
#include "auditstore/ledger_replies.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "broker/progress.h"
#include "catalogue/history/lost_history.h"
#include "catalogue/masks/view_redact.h"
#include "catalogue/replies/relations.h"
#include "events/hidden_ids.h"
#include "threads/thread.h"

struct clue_search {
    struct ask *ask;
    const struct view *view;
    struct arena arena;
    struct body_overdue_record_array records;
    struct body_overdue_page found;
};

static const struct view_relation *relation_of(const struct clue_search *s, size_t i)
{
    return view_relation_by_key(s->view, (uint64_t)s->records.item[i].at.relation);
}

static void finish(struct clue_search *s, const struct err *err)
{
    struct ask *a = s->ask;
    if (!err)
        body_append(&a->reply->body, BODY_VALUE(overdue_page, &s->found));
    arena_free(&s->arena);
    mem_free(s);
    ask_done(a, err);
}

/* ---- on the ledger's thread ---- */

static void add_rejection(struct clue_search *s, struct ledger_replies *replies, size_t i,
                          struct slice topic, struct slice place)
{
    const struct body_overdue_record *record = &s->records.item[i];
    struct body_overdue_record *found = &s->found.records.item[i];
    const struct view_topic *t = view_topic_by_name(s->view, topic);
    struct rejected_reply r;
    if (!t)
        return;
    if (!ledger_replies_find(replies, t, place, (uint64_t)record->id_key, record->from_ms, &r))
        found->doubts |= DOUBT_LEDGER;
    found->doubts |= r.has_unidentified ? DOUBT_NO_ID : 0;
    if (r.time_ms == 0)
        return;
    const struct view_topic *masked = view_mask_origin(s->view, t);
    if (r.verdict.code < VERDICT_CODE_COUNT) /* the mask may be newer than the entry */
        view_redact_verdict(masked, &r.verdict);
    else if (masked && strcmp(r.code, LEDGER_BATCH_CODE) != 0) /* the gateway's own words */
        r.verdict =
            (struct verdict){.detail = "the details are withheld, because the topic is masked"};
    *BODY_ADD(&found->clues, &s->arena) = (struct body_overdue_clue){
        .kind = CLUE_REJECTED,
        .topic = topic,
        .time_ms = r.time_ms,
        .code = arena_copy(&s->arena, slice_str(r.code)),
        .path = arena_copy(&s->arena, slice_str(r.verdict.path)),
        .reason = arena_copy(&s->arena, slice_str(r.verdict.detail)),
        .is_id_masked = masked && hidden_ids_contain_item(s->view, masked, place)};
}

static void add_attempt(struct clue_search *s, struct ledger_notes *notes, size_t i,
                        const struct view_relation *r)
{
    const struct body_overdue_record *record = &s->records.item[i];
    const struct view_topic *t = view_topic_by_name(s->view, r->reply->to);
    struct trace_note attempt = {.topic = t,
                                 .partition = (int32_t)record->at.partition,
                                 .first = record->at.offset,
                                 .time_ms = record->from_ms};
    if (t && ledger_notes_last_attempt(notes, &r->service->groups, &s->arena, &attempt))
        *BODY_ADD(&s->found.records.item[i].clues, &s->arena) =
            (struct body_overdue_clue){.kind = CLUE_ATTEMPT,
                                       .group = attempt.group,
                                       .time_ms = attempt.time_ms,
                                       .reason = attempt.detail};
}

/* Writes that were not read are noted for each topic instead (ledger_replies.h). */
static int64_t lacks_until_ms(const struct view *v, const struct ledger_gaps *gaps)
{
    int64_t until_ms =
        max_i64(view_lost_history(v).time_ms, view_other_site_until_ms(v, thread_time_ms()));
    for (size_t i = 0; i < LEDGER_GAP_CAUSES; i++)
        if (i != LEDGER_UNREAD)
            until_ms = max_i64(until_ms, gaps->until_ms[i]);
    return until_ms;
}

static void on_ledger(void *arg, struct ledger *l)
{
    struct clue_search *s = arg;
    struct ledger_notes *notes = ledger_notes(l);
    int64_t until_ms = notes ? lacks_until_ms(s->view, ledger_gaps(l)) : INT64_MAX;
    if (notes)
        ledger_replies_begin_reading(ledger_notes_replies(notes));
    for (size_t i = 0; i < s->records.n; i++) {
        const struct view_relation *r = relation_of(s, i);
        if (!r || until_ms >= s->records.item[i].from_ms)
            s->found.records.item[i].doubts |= DOUBT_LEDGER;
        if (!r || !notes)
            continue;
        add_attempt(s, notes, i, r);
        for (size_t k = 0; k < r->reply->with.n; k++)
            add_rejection(s, ledger_notes_replies(notes), i, r->reply->with.item[k].topic,
                          reply_id_in(r->reply, &r->reply->with.item[k]));
    }
    if (notes)
        ledger_replies_end_reading(ledger_notes_replies(notes));
    finish(s, NULL);
}

/* ---- on the data thread ---- */

struct progress_visit {
    struct clue_search *search;
    struct body_overdue_record *found;
    const struct body_overdue_clue *copy; /* NULL: the record itself */
};

static void add_progress(void *arg, struct slice group, enum record_progress progress)
{
    static const enum overdue_clue_kind kinds[] = {[PROGRESS_PASSED] = CLUE_PASSED,
                                                   [PROGRESS_QUEUED] = CLUE_QUEUED,
                                                   [PROGRESS_FAILED] = CLUE_FAILED,
                                                   [PROGRESS_UNDECIDED] = CLUE_UNDECIDED};
    const struct progress_visit *v = arg;
    struct arena *a = &v->search->arena;
    if (v->copy && progress != PROGRESS_PASSED)
        return;
    struct body_overdue_clue clue = v->copy ? *v->copy : (struct body_overdue_clue){0};
    clue.parsed = (struct body_source){0};
    clue.kind = v->copy ? CLUE_RETRY_DONE : kinds[progress];
    clue.group = arena_copy(a, group);
    *BODY_ADD(&v->found->clues, a) = clue;
}

static void find_progress(struct clue_search *s, struct broker *b, size_t i, size_t *budget)
{
    const struct body_overdue_record *record = &s->records.item[i];
    const struct view_relation *r = relation_of(s, i);
    struct progress_visit v = {.search = s, .found = &s->found.records.item[i]};
    struct progress_query q = {.budget = budget, .visit = add_progress, .arg = &v};
    bool is_complete =
        r && broker_find_progress(b, &r->service->groups, r->reply->to,
                                  (int32_t)record->at.partition, record->at.offset, &q);
    BODY_EACH (copy, record->clues) {
        const struct view_topic *t = view_topic_by_name(s->view, copy->topic);
        char room[LADDER_NAME_SIZE];
        struct slice group = t && view_is_rung(t) ? ladder_group(&t->parent, room) : SLICE_NULL;
        v.copy = copy;
        is_complete &=
            group.n > 0 && broker_find_progress(b, &(struct name_list){&group, 1}, copy->topic,
                                                (int32_t)copy->partition, copy->offset, &q);
    }
    v.found->doubts |= is_complete ? 0 : DOUBT_GROUPS;
}

static void on_broker(void *arg, struct broker *b)
{
    struct clue_search *s = arg;
    size_t budget = PROGRESS_CHECKS_MAX;
    struct err err;
    if (!b) { /* the admin API has been freed */
        flight_drop(s->ask->flight);
        arena_free(&s->arena);
        mem_free(s);
        return;
    }
    for (size_t i = 0; i < s->records.n; i++)
        find_progress(s, b, i, &budget);
    s->found.shards = broker_count_coordinators(b);
    if (ledger_run(s->ask->config->ledger, on_ledger, s))
        return;
    err_set(&err, ERR_UNAVAILABLE, "the node is stopping or busy: try again");
    finish(s, &err);
}

void overdue_clues_find(struct ask *a, struct body_overdue_record_array records, struct arena arena)
{
    struct clue_search *s = MEM_NEW(struct clue_search);
    *s = (struct clue_search){
        .ask = a, .view = a->question->view, .arena = arena, .records = records};
    for (size_t i = 0; i < records.n; i++)
        (void)BODY_ADD(&s->found.records, &s->arena);
    runtime_ask_broker(a->config->runtime, on_broker, s);
}
