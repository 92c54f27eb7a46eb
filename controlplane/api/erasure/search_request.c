#include "api/erasure/search_request.h"

#include "api/access/seal.h"
#include "base/codec.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/masks/view_personal.h"

#include <sodium.h>

#define TOKEN_LIFETIME_MS INT64_C(86400000)

enum { SECRET_BYTES = 16 };

/* ---- the body and the token ---- */

/* The key differs for another caller or another request. It confirms no guess, because the secret
 * is only in the token. */
static void derive_key(struct api_ctx *x, struct search_request *r,
                       const uint8_t secret[SECRET_BYTES])
{
    static const char *const bound[] = {"topics",  "topic",     "partition",
                                        "offsets", "reference", "dry_run"};
    struct bytes text = {0};
    pack_slice(&text, slice_str(x->route->operation));
    pack_slice(&text, x->principal);
    pack_slice(&text, r->subjects.n > 0 ? r->subjects.id[0] : SLICE_NULL);
    for (size_t i = 0; i < sizeof bound / sizeof *bound; i++) {
        uint32_t at = json_get(&r->doc, 0, bound[i]);
        pack_slice(&text, at == JSON_NONE ? SLICE_NULL : json_raw(&r->doc, at));
    }
    for (size_t i = 1; i < r->subjects.n; i++)
        pack_slice(&text, r->subjects.id[i]);
    if (r->subjects.n > 1 || r->subjects.kind.n > 0) /* otherwise as release 0.4.0 derives it */
        pack_slice(&text, r->subjects.kind);
    crypto_generichash(r->key, sizeof r->key, text.p, text.n, secret, SECRET_BYTES);
    if (!view_erasure_salt(x->view, r->salt))
        crypto_generichash(r->salt, sizeof r->salt, (const uint8_t *)"salt", strlen("salt"), secret,
                           SECRET_BYTES);
    bytes_free(&text);
}

static bool make_token(struct api_ctx *x, struct search_request *r)
{
    const uint8_t *secret = x->call->random + SEAL_NONCE_BYTES;
    struct sealed value = {.credential.expires_ms = x->call->now_ms + TOKEN_LIFETIME_MS};
    struct bytes text = {0};
    derive_key(x, r, secret);
    hex_add(&text, slice_of(secret, SECRET_BYTES));
    hex_add(&text, slice_of(r->key, sizeof r->key));
    memcpy(value.text, text.p, text.n);
    bytes_clear(&text);
    r->is_new = seal(x->view, SEAL_SEARCH, &value, x->call->random, &text);
    r->token = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
    if (!r->is_new)
        api_problem(x, 503, "unavailable", "the cluster has no key yet: try again");
    return r->is_new;
}

static bool open_token(struct api_ctx *x, struct search_request *r)
{
    uint8_t held[SECRET_BYTES + SEARCH_KEY_BYTES];
    struct sealed value;
    size_t n = 0;
    if (seal_open(x->view, SEAL_SEARCH, r->token, x->call->now_ms, &value) &&
        hex_get(slice_str(value.text), held, sizeof held, &n) && n == sizeof held) {
        derive_key(x, r, held);
        if (memcmp(r->key, held + SECRET_BYTES, sizeof r->key) == 0)
            return true;
    }
    api_problem(x, 422, "search.invalid",
                "\"search\" has expired or is from another request: send the request without it");
    return false;
}

bool search_request_read(struct api_ctx *x, body_type *type, struct search_request *r)
{
    *r = (struct search_request){0};
    if (!api_body(x, &r->doc) || !api_has_known_members(x, &r->doc, type))
        return false;
    r->body = body_read_doc(body_erase_request_type, &r->doc, x->arena);
    if (!search_subjects_read(x, r->body, &r->subjects) ||
        !API_TAKE_SLICE(x, r->body, search, &r->token))
        return false;
    return r->token.p ? open_token(x, r) : make_token(x, r);
}

void search_request_add_query(const struct search_request *r, struct record_search *s)
{
    struct search_query q = {.has_digest = r->subjects.n > 0};
    if (q.has_digest) {
        memcpy(q.salt, r->salt, sizeof q.salt);
        search_subjects_digest(&r->subjects, &q);
    }
    memcpy(s->key, r->key, sizeof s->key);
    record_search_add_query(s, &q);
}

/* ---- gaps ---- */

static const struct {
    const char *reason, *detail;
} gap_reasons[] = {
    [SEARCH_DAMAGED] = {"damaged", "some records are damaged on all replicas that responded"},
    [SEARCH_TIER_FAILED] = {"tier-store",
                            "the tier store did not return some records: see writ status"},
    [SEARCH_TIER_ELSEWHERE] = {"tier-leader",
                               "only the leader searches tiered records, and there is none"},
    [SEARCH_UNAVAILABLE] = {"unavailable", "no replica that has all records responded"},
    {"undecodable", "some records cannot be decoded, so their subject is unknown, or "
                    "they have the ID at a place that the contract does not declare"},
    {"permission", "the caller lacks a permission or the membership of its team"},
    {"restoring", "it is being restored"},
    {"copies", "there are too many records to find their copies by content"},
    {"deleted", "some offsets were cut or have expired; the erasure removes their bytes from the "
                "nodes, but not their copies in backups, retry or dead-letter topics"},
    {"skipped",
     "some offsets were skipped, so their records are erased from copies by offset alone"},
    {"unread-tombstones",
     "a consumer group has not read a tombstone that would be erased, so it would keep the deleted "
     "value: wait until it has caught up (see writ get groups)"},
    {"more", "there are more gaps than can be listed"},
};

void search_gaps_add(struct search_gaps *gaps, struct arena *a, struct search_gap gap)
{
    if (!gaps->item)
        gaps->item = arena_zalloc(a, ERASURE_STEP_GAPS_MAX, sizeof *gaps->item);
    if (gaps->n == ERASURE_STEP_GAPS_MAX) {
        gaps->n--;
        gap = (struct search_gap){.gap = {SLICE_LIT(SEARCH_ANY_TOPIC), -1, SLICE_LIT("more"), 0}};
    }
    gap.gap.topic = arena_copy(a, gap.gap.topic);
    gap.gap.reason = arena_copy(a, gap.gap.reason);
    gap.offsets = arena_copy(a, gap.offsets);
    gaps->item[gaps->n++] = gap;
}

void search_gaps_add_place(struct search_gaps *gaps, struct arena *a, const struct view *v,
                           const struct search_place *p)
{
    const struct view_topic *t = view_topic_by_id(v, &p->topic);
    const struct search_finding *f = &p->found;
    struct bytes offsets = {0};
    if (!t)
        return;
    struct erasure_gap gap = {.topic = view_topic_name(t), .partition = p->partition};
    if (f->coverage != SEARCH_COVERED) {
        gap.reason = slice_str(gap_reasons[f->coverage].reason);
        search_gaps_add(gaps, a, (struct search_gap){.gap = gap});
    }
    if (f->has_unread_tombstones) {
        gap.reason = SLICE_LIT("unread-tombstones");
        search_gaps_add(gaps, a, (struct search_gap){.gap = gap});
    }
    if (!f->unreadable_records)
        return;
    gap.reason = SLICE_LIT("undecodable");
    gap.records = f->unreadable_records;
    search_ranges_print(&f->unreadable, &offsets);
    search_gaps_add(gaps, a, (struct search_gap){gap, bytes_slice(&offsets)});
    bytes_free(&offsets);
}

const char *search_gap_detail(const struct search_gap *gap, struct arena *a)
{
    const struct erasure_gap *g = &gap->gap;
    const char *detail = "";
    for (size_t i = SEARCH_DAMAGED; i < sizeof gap_reasons / sizeof *gap_reasons; i++)
        if (slice_eq_str(g->reason, gap_reasons[i].reason))
            detail = gap_reasons[i].detail;
    return arena_printf(
        a, "%s%s: %s%s",
        slice_eq_str(g->topic, SEARCH_ANY_TOPIC) ? "other topics" : arena_strdup(a, g->topic),
        g->partition < 0 ? "" : arena_printf(a, " partition %d", g->partition), detail,
        !gap->offsets.n ? ""
                        : arena_printf(a, " (%lld, beginning with the offsets %.*s)",
                                       (long long)g->records, SLICE_FMT(gap->offsets)));
}

struct body_search_gap_array search_gaps_describe(const struct search_gaps *gaps, struct arena *a)
{
    struct body_search_gap_array out = {0};
    for (size_t i = 0; i < gaps->n; i++) {
        const struct search_gap *g = &gaps->item[i];
        *BODY_ADD(&out, a) = (struct body_search_gap){.topic = g->gap.topic,
                                                      .partition = g->gap.partition,
                                                      .reason = g->gap.reason,
                                                      .records = g->gap.records,
                                                      .offsets = g->offsets,
                                                      .detail = search_gap_detail(g, a)};
    }
    return out;
}

/* ---- topics ---- */

const struct view_topic *search_origin(const struct view *v, const struct view_topic *t)
{
    const struct view_topic *origin = view_contract_origin(v, t);
    return origin ? origin : t;
}

bool search_lacks_clearance(const struct api_ctx *x, const struct view_topic *t)
{
    return view_lacks_clearance(x->view, &x->caller, t);
}

static bool has_subject(const struct view *v, const struct view_topic *t)
{
    return search_subject_items(v, t).n > 0;
}

/* A name stands for the topic that has it, and for a deleted one that is kept. */
static bool select_named(struct api_ctx *x, struct slice name, search_denial *denial,
                         struct map *named)
{
    const struct view_topic *both[] = {view_topic_by_name(x->view, name),
                                       view_topic_kept(x->view, name)};
    const struct view_topic *seen = NULL;
    for (size_t i = 0; i < 2 && api_sees_topic(x, name); i++) {
        if (!both[i] || both[i]->deleted)
            continue;
        seen = both[i];
        if (!has_subject(x->view, seen))
            continue;
        const char *why = denial(x, seen);
        if (why) {
            api_problem(x, 403, "access.denied", "%s", why);
            return false;
        }
        map_put(named, name, named);
    }
    if (!seen)
        api_problem(x, 404, "topic.unknown", "topic %.*s does not exist", SLICE_FMT(name));
    else if (!map_get(named, name))
        api_problem(x, 422, "personal.no-subject", "the contract of %.*s has no personal.subjects",
                    SLICE_FMT(name));
    return map_get(named, name) != NULL;
}

static bool select_all_named(struct api_ctx *x, const struct body_erase_request *body,
                             search_denial *denial, struct map *named)
{
    if (!BODY_HAS_VALUE(body, topics))
        return true;
    for (size_t i = 0; i < body->topics.valid_n; i++)
        if (!select_named(x, body->topics.item[i], denial, named))
            return false;
    if (!BODY_IS_INVALID(body, topics) && named->n)
        return true;
    api_problem(x, 422, "value.invalid", "topics must be a list of at least one name");
    return false;
}

static void add_topic_gap(struct api_ctx *x, struct search_gaps *gaps, struct slice name,
                          const char *reason)
{
    search_gaps_add(gaps, x->arena, (struct search_gap){.gap = {name, -1, slice_str(reason), 0}});
}

/* The topics with subjects that the member "topics" selects, in the order of the view. */
static bool select_topics(struct api_ctx *x, const struct search_request *r, search_denial *denial,
                          const struct view_topic **topic, size_t *n)
{
    struct map named;
    map_init(&named, 0);
    bool is_valid = select_all_named(x, r->body, denial, &named);
    for (size_t i = 0; is_valid && i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (has_subject(x->view, t) &&
            (!named.n || map_get(&named, view_topic_name(t)) ||
             map_get(&named, view_topic_name(search_origin(x->view, t)))))
            topic[(*n)++] = t;
    }
    map_free(&named);
    return is_valid;
}

bool search_request_add_topics(struct api_ctx *x, struct search_request *r, search_denial *denial,
                               unsigned wants, struct record_search *s, struct search_gaps *gaps)
{
    const struct view_topic **topic = (const struct view_topic **)arena_zalloc(
        x->arena, x->view->topics_all_n + 1, sizeof(void *));
    size_t n = 0;
    bool has_unseen = false, has_allowed = false;
    if (!select_topics(x, r, denial, topic, &n) ||
        !search_subjects_choose_kind(x, &r->subjects, topic, n))
        return false;
    for (size_t i = 0; i < n; i++) {
        const struct view_topic *t = topic[i];
        const struct subject_items items = search_subject_items(x->view, t);
        struct slice name = view_topic_name(t);
        if (subject_items_of_kind(&items, r->subjects.kind).n == 0)
            continue;
        bool is_denied = denial(x, t) != NULL;
        has_allowed |= !is_denied;
        if (is_denied && !api_sees_topic(x, name))
            has_unseen = true;
        else if (is_denied || view_topic_is_restoring(x->view, t))
            add_topic_gap(x, gaps, name, is_denied ? "permission" : "restoring");
        else
            for (int32_t k = 0; k < t->partitions_n; k++)
                record_search_add_place(s, 0, &t->id, k)->wants = wants;
    }
    if (has_unseen)
        add_topic_gap(x, gaps, SLICE_LIT(SEARCH_ANY_TOPIC), "permission");
    if (s->places_n)
        return true;
    if (has_allowed)
        api_problem(x, 503, "unavailable", "the topics are being restored: try again afterwards");
    else if (gaps->n)
        api_problem(x, 403, "access.denied",
                    "%.*s may not do this in any topic that has personal.subjects; name one to see "
                    "what is missing",
                    SLICE_FMT(x->principal));
    else
        api_problem(x, 422, "personal.no-subject",
                    "no contract has personal.subjects, which names the ID of a person");
    return false;
}

/* ---- the audit log ---- */

static void on_audited(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code)
        api_problem_result(x, r);
    else
        (void)gathered_respond(x, &(struct gathered){.state = GATHERED_RUNNING}, p->item);
}

void search_request_audit(struct api_ctx *x, const struct search_request *r,
                          const struct record_search *s, const char *action)
{
    struct request *told = api_request_new(x, REQUEST_PERSONAL_READ);
    struct view_config *topic =
        arena_zalloc(&told->arena, x->view->topics_all_n + 2, sizeof *topic);
    told->call = told->idempotency_key = SLICE_NULL;
    told->name = slice_str(action);
    told->audit.value = topic;
    for (size_t i = 0; i < s->places_n; i++)
        if (s->place[i].partition == 0)
            topic[told->audit.values_n++].name = arena_copy(
                &told->arena, view_topic_name(view_topic_by_id(x->view, &s->place[i].topic)));
    const struct view_config detail[] = {
        {.name = SLICE_LIT("reference"), .value = arena_copy(&told->arena, r->reference)},
        {.name = SLICE_LIT("id_kind"), .value = arena_copy(&told->arena, r->subjects.kind)}};
    for (size_t i = 0; i < sizeof detail / sizeof *detail; i++)
        if (detail[i].value.n > 0)
            topic[told->audit.values_n++] = detail[i];
    struct api_pending *p = api_pending_new(x);
    p->item = arena_copy(&p->arena, r->token);
    p->on_result = on_audited;
    api_ask_catalogue(x, told, p);
}

bool search_request_conceals(struct api_ctx *x, const struct search_request *r, const char *what,
                             struct slice text)
{
    if (!search_subjects_are_in(&r->subjects, text))
        return true;
    api_problem(x, 422, "erasure.reveals-subject",
                "%s contains the person's ID, but is kept in the audit log: use another one", what);
    return false;
}
