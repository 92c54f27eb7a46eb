/* This node's part of a trace: records from the tracer thread, then rejections, audit records and
 * log lines on the ledger thread. */
#include "admin/ask.h"

#include "admin/masked_entries.h"
#include "audit/lines.h"
#include "auditstore/audit_index.h"
#include "auditstore/ledger_notes.h"
#include "auditstore/refusals.h"
#include "base/codec.h"
#include "base/mem.h"
#include "diagnostics/logstore.h"
#include "policy/trace/correlation.h"
#include "policy/trace/trace_id.h"
#include "trace/thread/tracer.h"

enum { PAGE_ENTRIES = 1000, PAGES_MAX = 20 /* of each kind of entry */ };
enum { ATTEMPTS_MAX = 5000 }; /* in one response */

struct trace_ask {
    struct tracer_job job; /* must be the first member */
    struct ask *ask;
    struct timeline timeline;
    struct json_writer groups; /* the response of the second round */
};

struct entry_source {
    enum timeline_kind kind;
    const struct audit_copies *copies;
    size_t copy;         /* as in struct auditlog_query */
    struct slice topics; /* as in struct ledger_query */
    bool by_content;
    enum { ENTRIES_ALL, ENTRIES_CURRENT, ENTRIES_OUTDATED } keeps; /* masked_entry_is_outdated */
    struct slice request_id; /* of audit entries and denials */
};

/* Appends a page of entries to *out, separated by commas. *next is the cursor, before and after. */
static int find_page(struct ask *a, struct ledger *l, struct entry_source from, int64_t *next,
                     struct bytes *out)
{
    enum timeline_kind kind = from.kind;
    const struct api_trace *q = &a->question->trace;
    struct err err;
    if (kind == TIMELINE_REJECTION || kind == TIMELINE_UNSTORED) {
        struct ledger_query query = {.topics = from.topics,
                                     .creations = q->creations,
                                     .correlation_id = correlation_canonical(q->id),
                                     .by_content = from.by_content,
                                     .since_ms = q->since_ms,
                                     .until_ms = q->until_ms,
                                     .after = *next,
                                     .ascending = true,
                                     .limit = PAGE_ENTRIES};
        struct bytes entries = {0};
        bool ok =
            kind == TIMELINE_REJECTION
                ? ledger_find(l, &query, &entries, next, &err) == 0
                : ledger_notes(l) && ledger_notes_find(ledger_notes(l), &query, &entries, next);
        ok = ok && masked_entries_redact(a->question->view, a->question->caller, &entries);
        bytes_add_slice(out, bytes_slice(&entries));
        bytes_free(&entries);
        return ok ? 0 : ERR_IO;
    }
    if (kind == TIMELINE_DENIAL) {
        struct refusals_query query = {.correlation_id = from.request_id,
                                       .after = *next,
                                       .ascending = true,
                                       .limit = PAGE_ENTRIES};
        return refusals_find(ledger_refusals(l), &query, out, next, &err);
    }
    struct trace_id_spellings ids;
    trace_id_spell(from.request_id, &ids);
    struct auditlog_query query = {
        .correlation_ids = &ids, .after = *next, .limit = PAGE_ENTRIES, .copy = from.copy};
    return audit_index_find_copied(l, a->config->folder->dir_fd, from.copies, &query, out, next,
                                   &err);
}

static bool read_time(const struct json_doc *doc, uint32_t entry, int64_t *ms)
{
    uint32_t time = json_get(doc, entry, "time");
    return json_type(doc, time) == JSON_STRING && time_parse(json_raw(doc, time), ms);
}

static bool add_page(const struct ask *a, struct timeline *t, struct entry_source from,
                     int32_t node, struct slice array)
{
    enum timeline_kind kind = from.kind;
    struct bytes copied = {0};
    struct json_doc doc = {0};
    bool parsed = json_parse(&doc, array, AUDIT_JSON_LIMITS, NULL) == 0;
    for (uint32_t i = parsed ? json_first(&doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, 0, i)) {
        int64_t time_ms, number;
        if (from.keeps != ENTRIES_ALL &&
            masked_entry_is_outdated(a->question->view, a->question->caller, &doc, i) !=
                (from.keeps == ENTRIES_OUTDATED))
            continue;
        bytes_clear(&copied);
        if (from.copy > 0)
            audit_add_with_site(&copied, from.copies->copy[from.copy - 1].name, json_raw(&doc, i));
        if (read_time(&doc, i, &time_ms) &&
            json_int64(&doc, json_get(&doc, i, kind == TIMELINE_AUDIT ? "seq" : "id"), &number))
            timeline_add_entry(t, kind, time_ms, node, number,
                               from.copy > 0 ? bytes_slice(&copied) : json_raw(&doc, i));
    }
    bytes_free(&copied);
    json_free(&doc);
    return parsed;
}

static void add_entries(struct ask *a, struct ledger *l, struct timeline *t,
                        struct entry_source from)
{
    enum timeline_kind kind = from.kind;
    int32_t node = kind == TIMELINE_AUDIT ? (int32_t)from.copy : a->config->folder->node_id;
    struct bytes page = {0};
    int64_t next = -1;
    bool ok = true;
    for (int i = 0; ok && i < PAGES_MAX && (i == 0 || next >= 0); i++) {
        bytes_clear(&page);
        bytes_add_u8(&page, '[');
        ok = find_page(a, l, from, &next, &page) == 0;
        bytes_add_u8(&page, ']');
        ok = ok && add_page(a, t, from, node, bytes_slice(&page));
    }
    if (!ok || next >= 0)
        timeline_add_gap(t, kind == TIMELINE_AUDIT || kind == TIMELINE_DENIAL ? "audit" : "ledger",
                         SLICE_NULL, -1);
    bytes_free(&page);
}

/* Adds a page of the log store's response. Returns whether more lines follow after *last. */
static bool add_log_page(struct timeline *t, struct slice page, struct logstore_position *last)
{
    struct json_doc doc = {0};
    uint32_t root = json_parse(&doc, page, NULL, NULL) == 0 ? 0 : JSON_NONE;
    uint32_t items = json_get(&doc, root, "items");
    for (uint32_t i = items == JSON_NONE ? JSON_NONE : json_first(&doc, items); i != JSON_NONE;
         i = json_sibling(&doc, items, i)) {
        int64_t time_ms, node;
        if (!read_time(&doc, i, &time_ms) || !json_int64(&doc, json_get(&doc, i, "node"), &node) ||
            !json_int64(&doc, json_get(&doc, i, "seq"), &last->seq))
            continue;
        last->node = (int32_t)node;
        timeline_add_entry(t, TIMELINE_LOG, time_ms, last->node, last->seq, json_raw(&doc, i));
    }
    bool more = json_type(&doc, json_get(&doc, root, "more")) == JSON_TRUE;
    json_free(&doc);
    return more;
}

/* The store also has the recent lines of other nodes, including those that are down. */
static void add_log_lines(struct ask *a, struct timeline *t, struct slice id)
{
    struct logstore_position last = {0};
    struct logstore_query q = {
        .least = LOG_DEBUG, .correlation_id = id, .after = &last, .limit = PAGE_ENTRIES};
    struct bytes page = {0};
    bool more = true;
    for (int i = 0; more && i < PAGES_MAX; i++, q.after_n = 1) {
        bytes_clear(&page);
        logstore_find(a->config->logs, &q, &page);
        more = add_log_page(t, bytes_slice(&page), &last);
    }
    if (more)
        timeline_add_gap(t, "logs", SLICE_NULL, -1);
    bytes_free(&page);
}

static void finish(struct trace_ask *x, const struct err *err)
{
    struct ask *a = x->ask;
    timeline_clear(&x->timeline);
    mem_free(x->job.place);
    mem_free(x);
    ask_done(a, err);
}

static void add_ledger_gaps(struct timeline *t, struct ledger *l)
{
    const struct ledger_gaps *gaps = ledger_gaps(l);
    static const char *const reasons[LEDGER_GAP_CAUSES] = {[LEDGER_EXPIRED] = "ledger-expired",
                                                           [LEDGER_DROPPED] = "ledger-dropped",
                                                           [LEDGER_LOST] = "ledger-lost",
                                                           [LEDGER_UNREAD] = "unread"};
    struct ledger_facts facts;
    ledger_facts(l, &facts);
    if (facts.dropped || facts.failed) /* since the start, which not_covered reports too */
        timeline_add_gap(t, "ledger-dropped", SLICE_NULL, -1);
    /* What would have expired anyway is a gap only for a caller who asks about that time. */
    int64_t from_ms = t->since_ms || t->until_ms ? 1 : ledger_kept_from_ms(l);
    if (from_ms > 1) /* not listed: it lets the responding node do the same with its own gaps */
        timeline_add_period_gap(t, "ledger-time", 0, from_ms - 1);
    for (size_t i = 0; i < LEDGER_GAP_CAUSES; i++)
        if (gaps->until_ms[i] >= from_ms)
            timeline_add_period_gap(t, reasons[i], gaps->from_ms[i], gaps->until_ms[i]);
}

static void on_ledger_for_attempts(void *arg, struct ledger *l)
{
    struct trace_ask *x = arg;
    struct ledger_notes *notes = ledger_notes(l);
    struct json_writer *w = &x->groups;
    size_t room = ATTEMPTS_MAX;
    bool all = notes != NULL;
    json_name(w, "failed_attempts");
    json_begin_array(w);
    for (size_t i = 0; notes && i < x->job.places_n; i++) {
        const struct tracer_place *p = &x->job.place[i];
        json_begin_array(w);
        all &= ledger_notes_put_attempts(notes, &p->topic, p->partition, p->offset, p->since_ms,
                                         &room, w);
        json_end_array(w);
    }
    json_end_array(w);
    json_member_bool(w, "more_attempts", !all);
    json_end_object(w);
    finish(x, NULL);
}

/* The ledger does not know which field an ID came from. If the caller must not search for some IDs
 * of a topic, its entries are found only by well-known headers, unless those are marked too.
 * The same applies to the entries of its earlier contracts. */
static void add_rejections(struct ask *a, struct ledger *l, struct timeline *t)
{
    struct entry_source from = {.topics = a->question->trace.topics, .by_content = true};
    struct masked_search masked;
    masked_search_init(&masked, a->question->view, a->question->caller, from.topics);
    if (masked.hides_some)
        from.topics = bytes_slice(&masked.by_any_id);
    from.keeps = masked.changed.n > 0 ? ENTRIES_CURRENT : ENTRIES_ALL;
    from.kind = TIMELINE_REJECTION;
    add_entries(a, l, t, from);
    from.kind = TIMELINE_UNSTORED;
    add_entries(a, l, t, from);
    if (masked.by_header.n > 0)
        add_entries(a, l, t,
                    (struct entry_source){.kind = TIMELINE_REJECTION,
                                          .topics = bytes_slice(&masked.by_header)});
    if (masked.changed.n > 0)
        add_entries(a, l, t,
                    (struct entry_source){.kind = TIMELINE_REJECTION,
                                          .topics = bytes_slice(&masked.changed),
                                          .keeps = ENTRIES_OUTDATED});
    if (masked.hides_some || masked.changed.n > 0 || masked.hides_a_quarantine)
        timeline_add_gap(t, "clearance", SLICE_NULL, -1);
    masked_search_free(&masked);
}

static void add_audited(struct ask *a, struct ledger *l, struct timeline *t, struct slice id)
{
    struct audit_copies copies;
    view_audit_copies(a->question->view, &copies);
    struct entry_source from = {.kind = TIMELINE_AUDIT, .copies = &copies, .request_id = id};
    for (; a->question->trace.audit_log && from.copy <= copies.n; from.copy++)
        add_entries(a, l, t, from);
    if (a->question->trace.sees_audit)
        add_entries(a, l, t, (struct entry_source){.kind = TIMELINE_DENIAL, .request_id = id});
}

static void on_ledger(void *arg, struct ledger *l)
{
    struct trace_ask *x = arg;
    struct ask *a = x->ask;
    add_rejections(a, l, &x->timeline);
    add_ledger_gaps(&x->timeline, l);
    if (a->question->trace.id.n > 0) /* an empty ID would be no filter */
        add_audited(a, l, &x->timeline, a->question->trace.id);
    if (a->question->trace.sees_audit)
        add_log_lines(a, &x->timeline, a->question->trace.id);
    timeline_write(&x->timeline, &a->reply->body);
    finish(x, NULL);
}

static void on_searched(struct tracer_job *job, const struct err *err)
{
    struct trace_ask *x = (struct trace_ask *)job;
    struct err busy;
    if (err) {
        finish(x, err);
    } else if (!ledger_run(x->ask->config->ledger,
                           job->places.p ? on_ledger_for_attempts : on_ledger, x)) {
        err_set(&busy, ERR_UNAVAILABLE, "too many searches are pending: try again");
        finish(x, &busy);
    }
}

void answer_trace(struct ask *a)
{
    const struct api_trace *q = &a->question->trace;
    struct trace_ask *x = MEM_NEW(struct trace_ask);
    x->ask = a;
    x->timeline = (struct timeline){.after = q->cursor,
                                    .since_ms = q->since_ms,
                                    .until_ms = q->until_ms,
                                    .limit = (size_t)q->limit,
                                    .caller = a->question->caller};
    x->job = (struct tracer_job){.id = q->id,
                                 .topics = q->topics,
                                 .timeline = &x->timeline,
                                 .places = q->places,
                                 .out = &x->groups,
                                 .done = on_searched};
    json_writer_init(&x->groups, &a->reply->body);
    if (q->places.p)
        json_begin_object(&x->groups);
    tracer_submit(a->config->tracer, &x->job);
}
