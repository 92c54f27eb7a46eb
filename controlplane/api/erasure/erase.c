/* The request to erase, and the search for its records. */
#include "api/erasure/handlers.h"

#include "api/erasure/erase_call.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/erasure/search_people.h"
#include "catalogue/history/skips.h"
#include "catalogue/masks/view_personal.h"

#define ONE_FORM                                                                                   \
    "give exactly one of subject (with any topics) and offsets (with topic and partition)"

enum { OFFSET_DIGITS_MAX = 18, GUARDS_MAX = 16 };

/* ---- offsets ---- */

/* Cuts "17" or "40-42" and the comma after it off *rest. */
static bool take_offset_range(struct slice *rest, struct erased_range *out)
{
    *out = (struct erased_range){0};
    out->first = out->last = slice_take_digits(rest, OFFSET_DIGITS_MAX);
    if (slice_take(rest, "-"))
        out->last = slice_take_digits(rest, OFFSET_DIGITS_MAX);
    return out->first >= 0 && out->first <= out->last &&
           (!rest->n || (slice_take(rest, ",") && rest->n));
}

/* The offsets of `all` that are not in `some`. Both are sorted; only those of `some` may overlap.
 */
static struct search_ranges offsets_without(const struct search_ranges *all,
                                            const struct search_ranges *some)
{
    struct search_ranges rest = {0};
    int64_t next = 0;
    for (size_t i = 0, k = 0; i < all->n; i++) {
        int64_t last = all->item[i].last;
        next = max_i64(next, all->item[i].first);
        for (; k < some->n && some->item[k].first <= last; k++) {
            if (some->item[k].first > next)
                search_ranges_add(
                    &rest, (struct erased_range){.first = next, .last = some->item[k].first - 1});
            next = max_i64(next, some->item[k].last + 1);
        }
        if (next <= last)
            search_ranges_add(&rest, (struct erased_range){.first = next, .last = last});
    }
    return rest;
}

/* The requested offsets at which a copy may have a record that the search could not read. */
static struct search_ranges unread_offsets(const struct view *v, const struct search_place *p)
{
    const struct view_topic *t = view_topic_by_id(v, &p->topic);
    struct search_ranges doubtful = {0};
    struct topic_skip skip;
    int64_t first, end;
    for (struct slice rest = t && !t->deleted ? view_skips(t) : SLICE_NULL;
         skips_take(&rest, &skip);)
        while (skip.partition == p->partition && skips_take_range(&skip.offsets, &first, &end))
            search_ranges_add(&doubtful, (struct erased_range){.first = first, .last = end - 1});
    if (p->found.coverage == SEARCH_TIER_FAILED && p->found.start.offset < p->found.end)
        search_ranges_add(&doubtful, (struct erased_range){.first = p->found.start.offset,
                                                           .last = p->found.end - 1});
    search_ranges_sort(&doubtful);
    struct search_ranges absent = offsets_without(&p->asked, &p->found.ranges);
    struct search_ranges certain = offsets_without(&absent, &doubtful);
    struct search_ranges unread = offsets_without(&absent, &certain);
    search_ranges_free(&doubtful);
    search_ranges_free(&absent);
    search_ranges_free(&certain);
    return unread;
}

/* The epoch and the timestamp of such a record are unknown, so its range matches any that it can
 * have. The catalogue adds the history, which keeps the range from other records in copies. */
static void add_by_offset(struct search_finding *f, const struct search_ranges *offsets,
                          int64_t below, int64_t now_ms)
{
    for (size_t i = 0; i < offsets->n && offsets->item[i].first < below; i++)
        search_ranges_add(&f->ranges,
                          (struct erased_range){.first = offsets->item[i].first,
                                                .last = min_i64(offsets->item[i].last, below - 1),
                                                .leader_epoch = ERASED_EPOCH_UNKNOWN,
                                                .min_timestamp = -1,
                                                .max_timestamp = now_ms});
    search_ranges_sort(&f->ranges);
}

/* Also adds those below the log start, which backups and dead letters can outlive. */
static void add_unread_offsets(struct api_ctx *x, struct erase_call *c, int64_t now_ms,
                               const struct search_ranges *unread)
{
    struct search_place *p = &c->search.place[0];
    const struct view_topic *t = view_topic_by_id(x->view, &p->topic);
    add_by_offset(&p->found, unread, INT64_MAX, now_ms);
    struct search_ranges absent = offsets_without(&p->asked, &p->found.ranges);
    add_by_offset(&p->found, &absent, p->found.start.offset, now_ms);
    search_ranges_free(&absent);
    if (t && unread->n && p->found.coverage != SEARCH_TIER_FAILED)
        search_gaps_add(&c->gaps, x->arena,
                        (struct search_gap){
                            .gap = {view_topic_name(t), p->partition, SLICE_LIT("skipped"), 0}});
}

/* A range may include offsets without a record, as markers and compaction leave them. Below
 * the log start, the disks may still have records that no search sees. */
static bool offsets_exist(struct api_ctx *x, const struct erase_call *c,
                          const struct search_ranges *unread)
{
    const struct search_finding *f = &c->search.place[0].found;
    struct erased_range r;
    if (f->coverage == SEARCH_TIER_FAILED && !erase_call_accepts_gaps(c)) {
        api_problem(x, 503, "unavailable",
                    "the partition cannot be read: see writ status; if the tier store has lost the "
                    "records, add --accept incomplete to erase their copies");
        return false;
    }
    if (f->coverage > SEARCH_TIER_FAILED) {
        api_problem(x, 503, "unavailable", "the partition cannot be read: see writ status");
        return false;
    }
    for (struct slice rest = c->offsets; rest.n && take_offset_range(&rest, &r);) {
        struct bytes text = {0};
        if (r.last < f->end &&
            (f->coverage != SEARCH_COVERED || f->more_records || r.first < f->start.offset ||
             search_ranges_overlap(&f->ranges, r.first, r.last)))
            continue;
        search_ranges_print(&(struct search_ranges){.item = &r, .n = 1}, &text);
        if (r.last >= f->end)
            api_problem(x, 422, "offset.unknown",
                        "there is no offset %lld: the partition ends before %lld",
                        (long long)r.last, (long long)f->end);
        else if (search_ranges_overlap(unread, r.first, r.last))
            api_problem(x, 422, "offset.unknown",
                        "there is no record at %s: it was skipped; to erase its copies, as in "
                        "backups, add --accept incomplete",
                        bytes_cstr(&text));
        else
            api_problem(x, 422, "offset.unknown",
                        "there is no record at %s: it was compacted or erased, or is the "
                        "marker of a transaction",
                        bytes_cstr(&text));
        bytes_free(&text);
        return false;
    }
    return true;
}

static bool conclude_offsets(struct api_ctx *x, struct erase_call *c, int64_t now_ms)
{
    struct search_ranges unread = unread_offsets(x->view, &c->search.place[0]);
    if (erase_call_accepts_gaps(c))
        add_unread_offsets(x, c, now_ms, &unread);
    bool exist = offsets_exist(x, c, &unread);
    search_ranges_free(&unread);
    return exist;
}

/* ---- searching ---- */

/* The last search finds a subject's other records again. */
static void limit_ranges(struct record_search *s)
{
    size_t room = ERASURE_STEP_RANGES_MAX;
    for (size_t i = 0; i < s->places_n; i++)
        search_finding_limit(&s->place[i].found, &room);
}

/* Leaves only the wish for copies. Returns false if there can be none. */
static bool ask_for_copies(const struct view *v, struct record_search *s)
{
    struct map with_records;
    bool any = false;
    map_init(&with_records, 0);
    for (struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++)
        if (p->found.ranges.n)
            map_put(&with_records, slice_of(&p->topic, sizeof p->topic), p);
    for (struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++) {
        const struct view_topic *t = view_topic_by_id(v, &p->topic);
        const struct view_topic *origin =
            t && view_is_ladder(t) ? view_contract_origin(v, t) : NULL;
        bool wants = origin && map_get(&with_records, slice_of(&origin->id, sizeof origin->id));
        p->wants = wants ? SEARCH_COPIES : 0;
        any |= wants;
    }
    map_free(&with_records);
    return any;
}

/* Turns the findings into gaps and ranges, and keeps nothing else. */
static void conclude(struct api_ctx *x, struct erase_call *c)
{
    struct record_search *s = &c->search;
    for (struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++) {
        const struct view_topic *t = view_topic_by_id(x->view, &p->topic);
        if (t && s->query->kind[0] != '\0' && search_lacks_clearance(x, t))
            p->found.unreadable.n = 0; /* they tell which masked records have the person's ID */
        search_gaps_add_place(&c->gaps, x->arena, x->view, p);
        if (t && p->found.contents_n && search_finding_records(&p->found) > SEARCH_CONTENTS_MAX)
            search_gaps_add(&c->gaps, x->arena,
                            (struct search_gap){
                                .gap = {view_topic_name(t), p->partition, SLICE_LIT("copies"), 0}});
        if (t && p->asked.n && p->asked.item[0].first < p->found.start.offset)
            search_gaps_add(&c->gaps, x->arena,
                            (struct search_gap){.gap = {view_topic_name(t), p->partition,
                                                        SLICE_LIT("deleted"), 0}});
        p->wants = 0;
        p->asked.n = p->found.contents_n = p->found.unreadable.n = 0;
    }
    c->token = c->offsets = SLICE_NULL;
}

static bool is_within_limit(struct api_ctx *x, const struct record_search *s)
{
    size_t ranges = 0;
    bool has_more = false;
    for (size_t i = 0; i < s->places_n; i++) {
        ranges += s->place[i].found.ranges.n;
        has_more |= s->place[i].found.more_records > 0;
    }
    if (s->query->has_digest || (!has_more && ranges <= ERASURE_STEP_RANGES_MAX))
        return true;
    if (ranges < ERASURE_STEP_RANGES_MAX) {
        api_problem(x, 409, "erasure.uncommitted",
                    "a record is not replicated yet, or its transaction is open, so it is unknown "
                    "whether it replaces the earlier records of its key: try again later");
        return false;
    }
    api_problem(x, 422, "erasure.too-large",
                "the records form more than %d separate ranges of offsets: erase them in several "
                "requests",
                ERASURE_STEP_RANGES_MAX);
    return false;
}

static void after_search(struct api_ctx *x, struct api_pending *p, struct erase_call *c)
{
    bool is_first = c->stage == ERASE_RECORDS;
    if ((is_first && c->offsets.n && !conclude_offsets(x, c, p->began_ms)) ||
        !is_within_limit(x, &c->search))
        return;
    limit_ranges(&c->search);
    if (is_first && ask_for_copies(x->view, &c->search)) {
        erase_call_continue(p, c, ERASE_COPIES);
        return;
    }
    conclude(x, c);
    erase_call_continue(p, c, ERASE_ENDS);
}

static void on_erase_searched(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                              size_t n)
{
    struct erase_call c;
    struct gathered g;
    erase_call_resume(p, &c);
    record_gather_merge(x->view, &c.search, part, n, &g);
    if (!gathered_respond(x, &g, c.token)) {
        struct search_query *q = c.search.query;
        if (c.stage == ERASE_RECORDS && q->people > 0)
            q->people_not_found = q->people - search_people_count(&g.people);
        gathered_fold(&g, &c.search);
        after_search(x, p, &c);
    }
    gathered_free(&g);
    record_search_free(&c.search);
}

static void search_nodes(struct api_ctx *x, const struct erase_call *c)
{
    struct api_pending *p = erase_call_keep(x, c);
    p->on_gathered = on_erase_searched;
    record_gather(x, p, &c->search);
}

/* ---- the client's request ---- */

static bool reject_value(struct api_ctx *x, const char *why)
{
    api_problem(x, 422, "value.invalid", "%s", why);
    return false;
}

static const struct view_topic *topic_to_erase(struct api_ctx *x, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(x->view, name);
    t = t && !t->deleted ? t : view_topic_kept(x->view, name);
    const char *why = t ? erase_denial(x, t) : NULL;
    if (!t || (why && !api_sees_topic(x, name)))
        api_problem(x, 404, "topic.unknown", "topic %.*s does not exist", SLICE_FMT(name));
    else if (why)
        api_problem(x, 403, "access.denied", "%s", why);
    else if (t->internal || view_is_object_store(t))
        api_problem(x, 422, "erasure.invalid", "%s",
                    t->internal ? "the cluster's own topics cannot be erased"
                                : "attachments are erased with the records that name them");
    else if (view_topic_is_restoring(x->view, t))
        api_problem(x, 503, "unavailable", "the topic is being restored: try again afterwards");
    else
        return t;
    return NULL;
}

/* Covering the quarantine removes the bytes of redriven records, which lie below its start. Returns
 * whether the topic has a retry or dead-letter topic. */
static bool add_derived_places(const struct view *v, const struct view_topic *t,
                               struct record_search *s)
{
    bool has_ladder = false;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *other = view_topic_at(v, i);
        if ((!view_is_ladder(other) && !view_is_quarantine(other)) ||
            view_contract_origin(v, other) != t)
            continue;
        has_ladder |= view_is_ladder(other);
        for (int32_t k = 0; k < other->partitions_n; k++)
            (void)record_search_add_place(s, 0, &other->id, k);
    }
    return has_ladder;
}

static bool take_places_by_offsets(struct api_ctx *x, const struct search_request *r,
                                   struct erase_call *c)
{
    struct slice name;
    int64_t partition = r->body->partition; /* a negative one is reported as unknown */
    bool has_partition =
        partition < 0 || (BODY_HAS(r->body, partition) && !BODY_IS_INVALID(r->body, partition));
    struct erased_range range;
    if (!API_TAKE_SLICE(x, r->body, topic, &name))
        return false;
    if (!name.n || !c->offsets.n || BODY_HAS(r->body, topics) || !has_partition)
        return reject_value(x, ONE_FORM);
    const struct view_topic *t = topic_to_erase(x, name);
    if (!t)
        return false;
    if (partition < 0 || partition >= t->partitions_n) {
        api_problem(x, 404, "partition.unknown", "%.*s has the partitions 0 to %d", SLICE_FMT(name),
                    t->partitions_n - 1);
        return false;
    }
    struct search_place *p = record_search_add_place(&c->search, 0, &t->id, (int32_t)partition);
    for (struct slice rest = c->offsets; rest.n; search_ranges_add(&p->asked, range))
        if (!take_offset_range(&rest, &range))
            return reject_value(x, "offsets must be a list such as 17,40-42");
    search_ranges_sort(&p->asked);
    bool has_ladder = add_derived_places(x->view, t, &c->search);
    c->search.place[0].wants = SEARCH_OFFSETS | SEARCH_KEYS | (has_ladder ? SEARCH_CONTENTS : 0);
    return true;
}

static bool take_places_by_subject(struct api_ctx *x, struct search_request *r,
                                   struct erase_call *c)
{
    if (c->offsets.p || BODY_HAS(r->body, topic) || BODY_HAS(r->body, partition))
        return reject_value(x, ONE_FORM);
    if (!c->reference.n && !c->dry_run)
        return reject_value(x, "reference is required, because the ID itself is not recorded");
    bool is_valid = search_request_conceals(x, r, "the reference", c->reference) &&
                    search_request_conceals(x, r, "the reason", c->reason) &&
                    search_request_conceals(x, r, "the Idempotency-Key", c->idempotency_key) &&
                    search_request_add_topics(x, r, erase_denial,
                                              SEARCH_SUBJECT | SEARCH_KEYS | SEARCH_UNREADABLE,
                                              &c->search, &c->gaps);
    c->all_topics = !BODY_HAS_VALUE(r->body, topics);
    for (size_t i = 0; i < c->gaps.n; i++) /* a restore must not exceed the caller's permissions */
        c->all_topics &= slice_eq_str(c->gaps.item[i].gap.reason, "restoring");
    return is_valid;
}

/* The guards are in guards->arena. */
static bool take_options(struct api_ctx *x, const struct search_request *r, struct request *guards,
                         struct erase_call *c)
{
    if (!API_TAKE_SLICE(x, r->body, reference, &c->reference) ||
        !API_TAKE_SLICE(x, r->body, offsets, &c->offsets) ||
        !api_take_guards(x, &r->doc, json_get(&r->doc, 0, "accept"), guards))
        return false;
    if (BODY_HAS_VALUE(r->body, dry_run) && !API_CHECK(x, r->body, dry_run))
        return false;
    if (guards->accept.n > GUARDS_MAX)
        return reject_value(x, "accept may list loses-records and incomplete");
    if (c->reference.n > ERASURE_REFERENCE_MAX_BYTES)
        return reject_value(x, arena_printf(x->arena, "a reference has at most %d bytes",
                                            ERASURE_REFERENCE_MAX_BYTES));
    c->dry_run = r->body->dry_run;
    c->accept = guards->accept;
    c->token = r->token;
    c->reason = api_header(x->call, "x-writ-reason");
    c->idempotency_key = api_header(x->call, "idempotency-key");
    return true;
}

/* Whether a person has records in a masked topic is otherwise hidden from this caller. */
static bool reveals_masked(const struct api_ctx *x, const struct record_search *s)
{
    for (size_t i = 0; s->query->has_digest && i < s->places_n; i++)
        if (search_lacks_clearance(x, view_topic_by_id(x->view, &s->place[i].topic)))
            return true;
    return false;
}

static void begin_erasure(struct api_ctx *x, struct erase_call *c)
{
    struct search_request r;
    struct request *guards = request_new(REQUEST_ERASE);
    if (search_request_read(x, body_erase_request_type, &r) && take_options(x, &r, guards, c) &&
        (r.subjects.n ? take_places_by_subject(x, &r, c) : take_places_by_offsets(x, &r, c))) {
        search_request_add_query(&r, &c->search);
        if (r.is_new && c->dry_run && reveals_masked(x, &c->search))
            search_request_audit(x, &r, &c->search, "personal.searched");
        else
            search_nodes(x, c);
    }
    request_free(guards);
    json_free(&r.doc);
}

/* A client's own call is passed on only after its body has been read as JSON, so only nodes can
 * choose a stage. */
void api_erase(struct api_ctx *x)
{
    struct erase_call c = {0};
    if (record_gather_serve(x))
        return;
    if (!x->call->passed_on || !erase_call_is_encoded(x->call->body))
        begin_erasure(x, &c);
    else if (!erase_call_decode(x->call->body, x->arena, &c))
        api_problem(x, 400, "body.malformed", "this node cannot read the erasure");
    else if (c.stage == ERASE_LAST)
        last_search_gather(x, &c);
    else if (c.stage == ERASE_COPIES)
        search_nodes(x, &c);
    else
        erase_submit(x, &c);
    record_search_free(&c.search);
}
