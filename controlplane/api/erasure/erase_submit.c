/* From the result of a search to the catalogue's request and the response. */
#include "api/erasure/erase_call.h"
#include "api/erasure/handlers.h"
#include "api/handlers.h"
#include "base/codec.h"
#include "catalogue/access/team_names.h"
#include "policy/plan_code.h"

enum { SHOWN_RANGES_MAX = 100 }; /* of one partition */

/* A permission on a topic extends to the copies of its records. */
const char *erase_denial(struct api_ctx *x, const struct view_topic *t)
{
    const struct access_need need = {ACCESS_DELETE, ACCESS_TOPIC};
    const struct view_topic *origin = search_origin(x->view, t);
    struct slice name = view_topic_name(origin);
    struct slice team = origin->contract ? origin->contract->team : SLICE_NULL;
    if (!api_sees(x, need, name) && !api_sees(x, need, view_topic_name(t)))
        return api_lacks(x, need, name);
    if (!api_checks_owner(x) || view_team_has_member(x->view, team, x->principal))
        return NULL;
    return arena_printf(x->arena, "%.*s is not an administrator or in the team that owns %.*s",
                        SLICE_FMT(x->principal), SLICE_FMT(name));
}

/* The requester may have lost a permission while the erasure waited for approval. */
static bool may_still_erase(struct api_ctx *x, const struct record_search *s)
{
    for (size_t i = 0; i < s->places_n; i++) {
        const struct view_topic *t = view_topic_by_id(x->view, &s->place[i].topic);
        const char *why = t && !t->deleted ? erase_denial(x, t) : NULL;
        if (why) {
            api_problem(x, 403, "access.denied", "%s", why);
            return false;
        }
    }
    return true;
}

/* The catalogue has this guard too, but could not list the gaps with their offsets. */
static bool accepts_gaps(struct api_ctx *x, const struct erase_call *c)
{
    struct document_errors errors = {0};
    if (!c->gaps.n || c->dry_run || erase_call_accepts_gaps(c))
        return true;
    for (size_t i = 0; i < c->gaps.n; i++)
        document_errors_add(&errors, GUARD_INCOMPLETE, "", "%s",
                            search_gap_detail(&c->gaps.item[i], x->arena));
    api_problem_list(x, 422, plan_code_name(GUARD_INCOMPLETE),
                     "nothing was erased, because the search did not cover everything; to erase "
                     "what it found, add --accept incomplete",
                     &errors);
    document_errors_free(&errors);
    return false;
}

/* ---- the ends of the logs: the last search takes the subject's records below them ---- */

/* Adds the partitions and derived topics that have been created since the search. */
static void add_new_places(struct api_ctx *x, struct record_search *s)
{
    struct map listed; /* topic ID -> the number of its partitions in the search */
    map_init(&listed, 0);
    for (size_t i = 0; i < s->places_n; i++) {
        int32_t *n = arena_alloc(x->arena, sizeof *n);
        *n = s->place[i].partition + 1;
        map_put(&listed, slice_of(&s->place[i].topic, sizeof(struct topic_id)), n);
    }
    for (size_t i = 0; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        const struct view_topic *origin = search_origin(x->view, t);
        const int32_t *n = map_get(&listed, slice_of(&t->id, sizeof t->id));
        if (view_is_object_store(t) ||
            (!n && !map_get(&listed, slice_of(&origin->id, sizeof origin->id))))
            continue;
        for (int32_t k = n ? *n : 0; k < t->partitions_n; k++)
            (void)record_search_add_place(s, 0, &t->id, k);
    }
    map_free(&listed);
}

/* The same places without their ranges. */
static struct record_search ends_search(const struct record_search *s)
{
    struct record_search ends = {0};
    memcpy(ends.key, s->key, sizeof ends.key);
    record_search_add_query(&ends, &(struct search_query){0});
    for (const struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++)
        (void)record_search_add_place(&ends, 0, &p->topic, p->partition);
    return ends;
}

static void on_ends(struct api_ctx *x, struct api_pending *p, const struct api_part *part, size_t n)
{
    struct erase_call c;
    struct gathered g;
    erase_call_resume(p, &c);
    record_gather_merge(x->view, &c.search, part, n, &g);
    bool is_known = g.state == GATHERED_FINISHED;
    for (size_t i = 0; i < g.n; i++)
        is_known &= g.found[i].coverage != SEARCH_UNAVAILABLE ||
                    c.search.place[i].found.coverage != SEARCH_COVERED;
    gathered_fold(&g, &c.search);
    if (is_known)
        erase_call_continue(p, &c, ERASE_SUBMIT);
    else
        api_problem(x, 503, "search.unavailable",
                    "a partition of the erasure is not available: try again");
    gathered_free(&g);
    record_search_free(&c.search);
}

static void read_ends(struct api_ctx *x, struct erase_call *c)
{
    add_new_places(x, &c->search);
    struct record_search ends = ends_search(&c->search);
    struct api_pending *p = erase_call_keep(x, c);
    memcpy(ends.key, x->call->random, sizeof ends.key); /* an earlier result would not do */
    p->on_gathered = on_ends;
    record_gather(x, p, &ends);
    record_search_free(&ends);
}

/* ---- the response ---- */

static void add_found(struct api_ctx *x, struct body_erase_result *out,
                      const struct record_search *s)
{
    for (const struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++) {
        const struct view_topic *t = view_topic_by_id(x->view, &p->topic);
        struct search_ranges shown = p->found.ranges;
        struct bytes offsets = {0};
        if (!t || !search_finding_records(&p->found))
            continue;
        out->records += search_finding_records(&p->found);
        shown.n = shown.n < SHOWN_RANGES_MAX ? shown.n : SHOWN_RANGES_MAX;
        if (s->query->has_digest && search_lacks_clearance(x, t))
            shown.n = 0; /* offsets would tell whose masked records these are */
        search_ranges_print(&shown, &offsets);
        *BODY_ADD(&out->partitions, x->arena) = (struct body_erased_partition){
            .topic = view_topic_name(t),
            .topic_deleted = t->kept_until_ms || t->deleted,
            .partition = p->partition,
            .records = search_finding_records(&p->found),
            .offsets = arena_copy(x->arena, bytes_slice(&offsets)),
            .more_offsets = shown.n < p->found.ranges.n || p->found.more_records};
        bytes_free(&offsets);
    }
}

/* The IDs in a topic without kinds may be of another kind, which a dry run should reveal. */
static void add_kind(struct api_ctx *x, struct body_erase_result *out,
                     const struct record_search *s)
{
    out->has_subjects = s->query->people > 0;
    out->subjects = s->query->people;
    out->subjects_without_records = s->query->people_not_found;
    if (!s->query->kind[0])
        return;
    out->has_kind = true;
    out->kind = s->query->kind;
    for (const struct search_place *p = s->place; p != NULL && p < s->place + s->places_n; p++) {
        const struct view_topic *t =
            p->partition == 0 ? view_topic_by_id(x->view, &p->topic) : NULL;
        if (t && t->contract && t->contract->personal.subject.n > 0)
            *BODY_ADD(&out->topics_without_kind, x->arena) = view_topic_name(t);
    }
}

static bool impacts_need_approval(const struct json_doc *plan)
{
    uint32_t list = json_get(plan, 0, "impact");
    uint32_t i = json_first_item(plan, list);
    for (; i != JSON_NONE; i = json_sibling(plan, list, i))
        if (json_string_is(plan, json_get(plan, i, "code"), plan_code_slice(IMPACT_NEEDS_CONSENT)))
            return true;
    return false;
}

static void on_erase_decided(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct erase_call c;
    struct json_doc result = {0};
    int64_t id = -1;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    erase_call_resume(p, &c);
    bool is_parsed = json_parse(&result, bytes_slice(&r->body), NULL, NULL) == 0;
    if (is_parsed && !c.dry_run)
        (void)json_int64(&result, json_get(&result, json_get(&result, 0, "erasure"), "id"), &id);
    struct body_erase_result body = {.state = c.dry_run ? "planned" : "begun",
                                     .id = id,
                                     .not_covered = search_gaps_describe(&c.gaps, x->arena),
                                     .has_out_of_reach = c.dry_run && c.search.query->has_digest,
                                     .is_dry_run = c.dry_run,
                                     .needs_approval =
                                         c.dry_run && is_parsed && impacts_need_approval(&result)};
    add_found(x, &body, &c.search);
    add_kind(x, &body, &c.search);
    if (body.has_out_of_reach)
        api_add_unsearchable(x, &body.out_of_reach);
    api_respond(x, 200, BODY_VALUE(erase_result, &body));
    if (id > 0)
        api_field(x, "Location", ERASURES_PATH "/%lld", (long long)id);
    json_free(&result);
    record_search_free(&c.search);
}

/* ---- the request ---- */

static void fill_erasure(const struct erase_call *c, struct request *r)
{
    const struct record_search *s = &c->search;
    struct request_erasure *e = &r->erasure;
    const struct search_place **place =
        (const struct search_place **)arena_zalloc(&r->arena, s->places_n + 1, sizeof(void *));
    struct erasure_gap *gap = arena_zalloc(&r->arena, c->gaps.n + 1, sizeof *gap);
    e->reference = arena_copy(&r->arena, c->reference);
    e->all_topics = c->all_topics;
    e->has_digest = s->query->has_digest;
    memcpy(e->salt, s->query->salt, sizeof e->salt);
    memcpy(e->digest, s->query->digest, sizeof e->digest);
    e->more_digests = arena_copy(&r->arena, bytes_slice(&s->query->more_digests));
    e->people = s->query->people;
    e->kind = arena_copy(&r->arena, slice_str(s->query->kind));
    for (size_t i = 0; i < s->places_n; i++) {
        place[i] = &s->place[i];
        e->more_records += s->place[i].found.more_records;
    }
    record_gather_topics(place, s->places_n, r);
    for (size_t i = 0; i < c->gaps.n; i++) {
        gap[i] = c->gaps.item[i].gap;
        gap[i].topic = arena_copy(&r->arena, gap[i].topic);
        gap[i].reason = arena_copy(&r->arena, gap[i].reason);
    }
    e->gap = gap;
    e->gaps_n = c->gaps.n;
}

/* A client that repeats its last request must not start a second erasure. */
static struct slice idempotency_key_of(const struct erase_call *c, struct arena *a)
{
    struct bytes text = {0};
    if (c->consent.change || c->dry_run)
        return SLICE_NULL;
    if (c->idempotency_key.n)
        return arena_copy(a, c->idempotency_key);
    bytes_add_str(&text, "erase-");
    hex_add(&text, slice_of(c->search.key, sizeof c->search.key));
    struct slice key = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return key;
}

static void submit_erasure(struct api_ctx *x, const struct erase_call *c)
{
    x->consent = c->consent;
    struct request *r = api_request_new(x, REQUEST_ERASE);
    struct api_pending *p = erase_call_keep(x, c);
    r->dry_run = c->dry_run;
    r->reason = arena_copy(&r->arena, c->reason);
    r->reason.n = r->reason.n < API_REASON_MAX ? r->reason.n : API_REASON_MAX;
    r->idempotency_key = idempotency_key_of(c, &r->arena);
    r->accept.item = arena_zalloc(&r->arena, c->accept.n + 2, sizeof *r->accept.item);
    for (size_t i = 0; i < c->accept.n; i++)
        r->accept.item[r->accept.n++] = arena_copy(&r->arena, c->accept.item[i]);
    if (c->dry_run) {
        r->accept.item[r->accept.n++] = plan_code_slice(GUARD_LOSES_RECORDS);
        r->accept.item[r->accept.n++] = plan_code_slice(GUARD_INCOMPLETE);
    }
    fill_erasure(c, r);
    p->on_result = on_erase_decided;
    api_ask_catalogue(x, r, p);
}

/* An approval repeats the stored call of ERASE_SUBMIT, whose ends are outdated by then. */
void erase_submit(struct api_ctx *x, struct erase_call *c)
{
    if (x->consent.change) {
        c->consent = x->consent;
        c->consent.reason = SLICE_NULL; /* nothing can check that it lacks the person's ID */
        c->stage = ERASE_ENDS;
    }
    if (!may_still_erase(x, &c->search) || !accepts_gaps(x, c))
        return;
    if (!api_is_controller(x))
        api_pass_on(x);
    else if (c->stage == ERASE_ENDS && c->search.query->has_digest && !c->dry_run)
        read_ends(x, c);
    else
        submit_erasure(x, c);
}
