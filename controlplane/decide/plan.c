#include "decide/access/difference.h"
#include "decide/decisions.h"
#include "decide/plan_waiting.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/access/team_names.h"
#include "catalogue/schemas/parsed_schemas.h"
#include "decide/plan_audit.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "policy/limits.h"
#include "policy/trace/index.h"
#include "schema/difference.h"

#include <stdio.h>

enum { DETAIL_SIZE = 320 };

enum { RESOURCE_KEY_SIZE = 1 + POLICY_PRINCIPAL_MAX };

/* Most loops of a plan look a document up, so this counts their work too. */
static struct slice resource_key(struct plan *p, enum document_kind kind, struct slice name,
                                 uint8_t room[RESOURCE_KEY_SIZE])
{
    uint8_t *k = name.n < RESOURCE_KEY_SIZE ? room : arena_alloc(&p->arena, name.n + 1);
    (void)work_spend(p->work, WORK_LOOKUP);
    k[0] = (uint8_t)kind;
    memcpy(k + 1, name.p, name.n);
    return slice_of(k, name.n + 1);
}

struct request_document *plan_document(struct plan *p, enum document_kind kind, struct slice name)
{
    uint8_t room[RESOURCE_KEY_SIZE];
    return map_get(&p->documents, resource_key(p, kind, name, room));
}

bool plan_goes(struct plan *p, enum document_kind kind, struct slice name)
{
    uint8_t room[RESOURCE_KEY_SIZE];
    return map_get(&p->gone, resource_key(p, kind, name, room)) != NULL;
}

void plan_mark_gone(struct plan *p, enum document_kind kind, struct slice name)
{
    uint8_t room[RESOURCE_KEY_SIZE];
    map_put(&p->gone, resource_key(p, kind, name, room), p);
}

bool plan_has(struct plan *p, enum document_kind kind, struct slice name)
{
    if (plan_document(p, kind, name))
        return true;
    if (plan_goes(p, kind, name))
        return false;
    return kind == DOCUMENT_TOPIC ? view_topic_live(p->v, name) != NULL
                                  : view_document_by_name(p->v, kind, name) != NULL;
}

size_t plan_count(struct plan *p, enum document_kind kind)
{
    size_t n = p->created_of[kind];
    return n + (kind == DOCUMENT_TOPIC ? p->v->topics_all_n : view_documents_of(p->v, kind, NULL));
}

/* --- what is in the way --------------------------------------------------------------------------
 */

static void add_violation(struct plan *p, int index, const char *code, const char *pointer,
                          const char *detail)
{
    char full[160];
    (void)work_spend(p->work, WORK_CHECK);
    if (index >= 0)
        snprintf(full, sizeof full, "/documents/%d%.120s", index, pointer);
    else
        snprintf(full, sizeof full, "%.150s", pointer);
    document_errors_copy(&p->out->violations, code, full, detail);
}

void plan_violation(struct plan *p, int index, enum plan_code code, const char *pointer,
                    const char *fmt, ...)
{
    char detail[DETAIL_SIZE];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(detail, sizeof detail, fmt, ap);
    va_end(ap);
    add_violation(p, index, plan_code_name(code), pointer, detail);
}

void plan_violations(struct plan *p, int index, struct document_errors *errors)
{
    for (size_t i = 0; i < errors->n; i++)
        add_violation(p, index, errors->item[i].code, errors->item[i].pointer,
                      errors->item[i].detail);
    p->out->violations.omitted += errors->omitted;
    document_errors_free(errors);
}

void plan_check_stored(struct plan *p, int index, struct slice text, bool cut)
{
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    document_free(document_try_stored(&doc, text, cut, &errors));
    p->has_unreadable |= errors.n > 0;
    plan_violations(p, index, &errors);
    json_free(&doc);
}

void plan_note_accepted(struct plan *p, enum plan_code guard)
{
    const char *quoted = arena_printf(&p->arena, "\"%s\"", plan_code_name(guard));
    if (!strstr(bytes_cstr(&p->accepted), quoted))
        bytes_printf(&p->accepted, "%s%s", p->accepted.n ? "," : "", quoted);
}

bool plan_approves_earlier_change(const struct plan *p)
{
    const struct view_change *c = view_change_by_id(p->v, p->r->consent.change);
    if (!c || !view_change_is_of_earlier_release(c))
        return false;
    size_t from = 0;
    size_t n = view_documents_of(p->v, DOCUMENT_POLICY, &from);
    for (size_t i = from; i < from + n; i++)
        if (view_document_at(p->v, i)->updated_ms > c->created_ms)
            return false;
    return true;
}

/* The requester of an earlier release's change could not accept the guards that are new or stricter
 * since then. It has passed those of its time. */
static bool is_accepted(const struct plan *p, enum plan_code guard)
{
    for (size_t i = 0; i < p->r->accept.n; i++)
        if (slice_eq_str(p->r->accept.item[i], plan_code_name(guard)))
            return true;
    if (guard == GUARD_EXTENDS_SCHEMA) /* it is a special case of the other */
        return is_accepted(p, GUARD_BREAKS_SCHEMA);
    return (guard == GUARD_BREAKS_SCHEMA || guard == GUARD_REVERTS_SCHEMA ||
            guard == GUARD_LOWERS_REPLICAS || guard == GUARD_MOVES_KEYS) &&
           plan_approves_earlier_change(p);
}

bool plan_overrides(struct plan *p, enum plan_code guard)
{
    if (!is_accepted(p, guard))
        return false;
    plan_note_accepted(p, guard);
    return true;
}

bool plan_guard(struct plan *p, int index, enum plan_code guard, const char *pointer,
                const char *fmt, ...)
{
    char detail[DETAIL_SIZE], facts[DETAIL_SIZE - 80];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(facts, sizeof facts, fmt, ap);
    va_end(ap);
    if (plan_overrides(p, guard))
        return true;
    snprintf(detail, sizeof detail, "%s; if this is intended, accept \"%s\"", facts,
             plan_code_name(guard));
    add_violation(p, index, plan_code_name(guard), pointer, detail);
    return false;
}

bool plan_is_member(const struct plan *p, struct slice team, struct slice principal)
{
    (void)work_spend(p->work, WORK_LOOKUP);
    /* A team's token does not act for the other teams of its principal. */
    struct slice only = slice_eq(principal, p->r->principal) ? plan_token_team(p) : SLICE_NULL;
    return (!only.n || slice_eq(only, team)) && view_team_has_member(p->v, team, principal);
}

void plan_set_about(struct plan *p, const char *about)
{
    p->about = about;
}

bool plan_owner(struct plan *p, int index, struct slice team)
{
    if (!p->r->owner_checked)
        return true;
    /* Judged by the teams as they are, not as this very request would have them. */
    if (plan_is_member(p, team, p->r->principal))
        return true;
    if (team.n && plan_token_team(p).n)
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "the token %s does not act for the team %.*s, which owns %s",
                       p->r->caller.token, SLICE_FMT(team), p->about ? p->about : "this");
    else if (team.n)
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "%.*s is not a member of the team %.*s, which owns %s",
                       SLICE_FMT(p->r->principal), SLICE_FMT(team), p->about ? p->about : "this");
    else
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "", "only an administrator may %s%s",
                       p->about ? "delete " : "do this", p->about ? p->about : "");
    return false;
}

bool plan_condition(struct plan *p, uint64_t version)
{
    uint64_t want = p->r->if_resource_version;
    if (want == 0 || want == version)
        return true;
    if (want == UINT64_MAX) {
        if (version == 0)
            return true;
        outcome_set(p->out, ERR_CONFLICT, "if-none-match", "it already exists");
    } else if (version == 0) {
        outcome_set(p->out, ERR_CONFLICT, "if-match", "it does not exist");
    } else {
        outcome_set(p->out, ERR_CONFLICT, "if-match",
                    "it has changed: its version is %llu, not %llu", (unsigned long long)version,
                    (unsigned long long)want);
    }
    return false;
}

/* --- what is told --------------------------------------------------------------------------------
 */

void plan_omit(struct plan *p, enum omission_kind kind, const char *code, struct slice topic,
               size_t count)
{
    if (count > 0 && (topic.n == 0 || plan_shows_topic(p, topic)))
        omissions_add(&p->omitted, kind, code, topic, count);
}

bool plan_lists(struct plan *p, enum plan_code code, struct slice topic, size_t *n, size_t most)
{
    plan_omit(p, OMITTED_EXACTLY, plan_code_name(code), topic, *n >= most);
    return (*n)++ < most;
}

bool plan_examines(struct plan *p, enum plan_code code, bool is_affordable)
{
    plan_omit(p, OMITTED_UNEXAMINED, plan_code_name(code), SLICE_NULL, !is_affordable);
    return is_affordable;
}

static void put_value(struct json_writer *w, struct slice json)
{
    if (json.n <= CATALOGUE_DIFF_VALUE_MAX_BYTES) {
        json_put_raw(w, json);
        return;
    }
    uint8_t digest[DIGEST_BYTES];
    struct bytes hex = {0};
    digest_of(json, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    json_begin_object(w);
    json_name(w, "blake2b");
    json_put_string(w, bytes_slice(&hex));
    json_name(w, "bytes");
    json_put_int(w, (int64_t)json.n);
    json_end_object(w);
    bytes_free(&hex);
}

/* For who plans: what differs in a schema or the rules, as far as there is room. */
static void put_difference(struct plan *p, struct json_writer *w, const struct json_doc *doc,
                           uint32_t i, struct slice name)
{
    enum { LINES_MAX = 40, LINES_COUNTED_MAX = 1000 };
    uint32_t pointer = json_get(doc, i, "pointer");
    uint32_t old = json_get(doc, i, "old"), now = json_get(doc, i, "new");
    bool is_schema = json_string_is(doc, pointer, SLICE_LIT("/value/schema")) ||
                     json_string_is(doc, pointer, SLICE_LIT("/key/schema"));
    bool is_rules = json_string_is(doc, pointer, SLICE_LIT("/rules"));
    bool are_texts = json_type(doc, old) == JSON_STRING && json_type(doc, now) == JSON_STRING;
    if (!(is_rules || (is_schema && are_texts)))
        return;
    if (p->difference_lines > CATALOGUE_DIFFERENCE_LINES_MAX) {
        plan_omit(p, OMITTED_UNEXAMINED, "differences", SLICE_NULL, 1);
        return;
    }
    struct arena a;
    arena_init(&a, 0);
    json_name(w, "difference");
    json_begin_array(w);
    struct slice before = is_rules ? json_raw(doc, old) : json_string(doc, old, &a);
    struct slice after = is_rules ? json_raw(doc, now) : json_string(doc, now, &a);
    const struct protobuf_summary *parsed[] = {
        parsed_find(p->apply->parsed, SCHEMA_PROTOBUF, before),
        parsed_find(p->apply->parsed, SCHEMA_PROTOBUF, after)};
    size_t lines = schema_difference(before, after, parsed, LINES_MAX, w);
    json_end_array(w);
    p->difference_lines += lines;
    if (lines >= LINES_MAX) {
        lines = schema_difference(before, after, parsed, LINES_COUNTED_MAX, NULL);
        omissions_add(&p->omitted, lines < LINES_COUNTED_MAX ? OMITTED_EXACTLY : OMITTED_AT_LEAST,
                      "differences", name, lines - LINES_MAX);
    }
    arena_free(&a);
}

/* The differences, large values as digest and size. */
static void put_fields(struct plan *p, struct json_writer *w, struct slice name, struct slice list,
                       bool is_readable)
{
    /* A value is one level deeper in the list than in its document. */
    static const struct json_limits limits = {.max_depth = JSON_DEPTH_DEFAULT + 1};
    struct json_doc doc = {0};
    int rc = json_parse(&doc, list, &limits, NULL);
    ASSERT(rc == 0);
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i)) {
        json_begin_object(w);
        json_name(w, "pointer");
        json_put_raw(w, json_verbatim(&doc, json_get(&doc, i, "pointer")));
        json_name(w, "old");
        put_value(w, json_verbatim(&doc, json_get(&doc, i, "old")));
        json_name(w, "new");
        put_value(w, json_verbatim(&doc, json_get(&doc, i, "new")));
        if (is_readable)
            put_difference(p, w, &doc, i, name);
        json_end_object(w);
    }
    json_free(&doc);
}

void plan_write_readable_fields(struct plan *p, struct json_writer *w, const struct document *old,
                                const struct document *now)
{
    struct bytes diff = {0};
    struct json_writer list;
    json_writer_init(&list, &diff);
    json_begin_array(&list);
    document_diff(old, now, &list);
    json_end_array(&list);
    json_name(w, "fields");
    json_begin_array(w);
    put_fields(p, w, now->name, bytes_slice(&diff), true);
    json_end_array(w);
    bytes_free(&diff);
}

static void begin_item(struct bytes *list, struct json_writer *w)
{
    if (list->n)
        bytes_add_u8(list, ',');
    json_writer_init(w, list);
    json_begin_object(w);
}

/* false: nothing changes. */
static bool count(struct plan *p, const char *action, enum document_kind kind, struct slice name)
{
    size_t *to = strcmp(action, "create") == 0   ? &p->created
                 : strcmp(action, "update") == 0 ? &p->updated
                 : strcmp(action, "delete") == 0 ? &p->deleted
                                                 : &p->unchanged;
    ++*to;
    if (to == &p->unchanged)
        return false;
    p->created_of[kind] += to == &p->created;
    bool only = p->created + p->updated + p->deleted == 1;
    plan_set_target(p, only ? slice_str(arena_printf(&p->arena, "%s/%.*s", document_kind_name(kind),
                                                     SLICE_FMT(name)))
                            : SLICE_NULL);
    return true;
}

static void put_change(struct plan *p, const char *action, enum document_kind kind,
                       struct slice name, struct slice fields, struct slice defaults)
{
    struct json_writer w;
    bool same = !count(p, action, kind, name);
    begin_item(same ? &p->same : &p->changes, &w);
    json_name(&w, "action");
    json_put_cstr(&w, action);
    json_name(&w, "kind");
    json_put_cstr(&w, document_kind_name(kind));
    json_name(&w, "name");
    json_put_string(&w, name);
    json_name(&w, "fields");
    json_begin_array(&w);
    struct bytes list = {0};
    bytes_add_u8(&list, '[');
    bytes_add_slice(&list, fields);
    bytes_add_u8(&list, ']');
    put_fields(p, &w, name, bytes_slice(&list), p->r->dry_run);
    bytes_free(&list);
    json_end_array(&w);
    enum { DEFAULTS_DOCUMENTS_MAX = 100 };
    /* The changes are part of the audit record, which a large request must not inflate. */
    if (defaults.n && (p->r->dry_run || p->apply->documents_n <= DEFAULTS_DOCUMENTS_MAX)) {
        json_name(&w, "defaults");
        json_put_raw(&w, defaults);
    }
    json_end_object(&w);
}

void plan_change_fields(struct plan *p, const char *action, enum document_kind kind,
                        struct slice name, struct slice fields)
{
    put_change(p, action, kind, name, fields, SLICE_NULL);
}

/* Reports what has no effect. plan_ineffective.c guards the cases that are certainly mistakes. */
static void tell_warnings(struct plan *p, struct slice topic)
{
    const struct request_document *d = plan_document(p, DOCUMENT_TOPIC, topic);
    struct slice path, message;
    for (size_t i = 0; d && d->schema && schema_warning(d->schema, i, &path, &message); i++)
        plan_impact(p, WARNING_SCHEMA_WARNING, DOCUMENT_TOPIC, topic, -1, "schema at %.*s: %.*s",
                    SLICE_FMT(path), SLICE_FMT(message));
    bool is_exact = true;
    size_t more = d && d->schema ? schema_warnings_omitted(d->schema, &is_exact) : 0;
    plan_omit(p, is_exact ? OMITTED_EXACTLY : OMITTED_AT_LEAST,
              plan_code_name(WARNING_SCHEMA_WARNING), topic, more);
    uint64_t unmatched = d ? index_items_unmatched(d->document, d->schema) : 0;
    for (size_t i = 0; i < INDEX_ITEMS_MAX; i++)
        if (unmatched >> i & 1)
            plan_impact(p, WARNING_INDEX_UNMATCHED, DOCUMENT_TOPIC, topic, -1,
                        "index %.*s can match nothing: the schema allows no string or number there",
                        SLICE_FMT(d->document->topic.index.item[i]));
    if (d && plan_shows_topic(p, topic))
        plan_tell_weaknesses(p, d);
}

static void note_written(struct plan *p, enum document_kind kind, struct slice name,
                         const struct document *now)
{
    if (!p->v->access || (p->r->kind != REQUEST_APPLY && p->r->kind != REQUEST_DELETE))
        return;
    struct document *copy = now ? arena_alloc(&p->arena, sizeof *copy) : NULL;
    if (copy)
        *copy = *now;
    MEM_ROOM(p->written, p->written_n, p->written_cap, 8);
    p->written[p->written_n++] =
        (struct document_change){.kind = kind, .name = arena_copy(&p->arena, name), .now = copy};
}

void plan_change(struct plan *p, const char *action, enum document_kind kind, struct slice name,
                 const struct document *old, const struct document *now)
{
    struct bytes diff = {0};
    if (now ? strcmp(action, "unchanged") != 0 : strcmp(action, "delete") == 0)
        note_written(p, kind, name, now);
    /* A plan does not reveal a document by its difference to a guess. */
    if (old && now && old != now &&
        (!p->r->dry_run || viewer_sees_document(plan_viewer(p), old) == VISIBLE_WHOLLY)) {
        struct json_writer w;
        json_writer_init(&w, &diff);
        json_begin_array(&w);
        document_diff(old, now, &w);
        json_end_array(&w);
    }
    struct slice fields = diff.n >= 2 ? slice_of(diff.p + 1, diff.n - 2) : SLICE_NULL;
    put_change(p, action, kind, name, fields,
               now && kind == DOCUMENT_TOPIC ? now->topic.supplied : SLICE_NULL);
    bytes_free(&diff);
    plan_audit_document(p, old, now);
    if (now && kind == DOCUMENT_TOPIC)
        tell_warnings(p, name);
}

void plan_impact(struct plan *p, enum plan_code code, enum document_kind kind, struct slice name,
                 int64_t records, const char *fmt, ...)
{
    char detail[DETAIL_SIZE];
    (void)work_spend(p->work, WORK_LOOKUP);
    if ((kind == DOCUMENT_TOPIC && !plan_shows_topic(p, name)) ||
        !plan_lists(p, code, SLICE_NULL, &p->impacts, CATALOGUE_IMPACTS_MAX))
        return;
    va_list ap;
    va_start(ap, fmt);
    int length = vsnprintf(detail, sizeof detail, fmt, ap);
    va_end(ap);
    if (length >= DETAIL_SIZE)
        omissions_add(&p->omitted, OMITTED_EXACTLY, "detail-bytes", name,
                      (size_t)length + 1 - DETAIL_SIZE);
    struct json_writer w;
    begin_item(&p->impact, &w);
    json_name(&w, "code");
    json_put_cstr(&w, plan_code_name(code));
    json_name(&w, "kind");
    json_put_cstr(&w, document_kind_name(kind));
    json_name(&w, "name");
    json_put_string(&w, name);
    json_name(&w, "detail");
    json_put_cstr(&w, detail);
    if (records >= 0) {
        json_name(&w, "records");
        json_put_int(&w, records);
    }
    json_end_object(&w);
}

void plan_list_deleted_group(struct plan *p, struct slice name)
{
    struct json_writer w;
    begin_item(&p->changes, &w);
    json_member_cstr(&w, "action", "delete");
    json_member_cstr(&w, "kind", "Group");
    json_member_string(&w, "name", name);
    json_name(&w, "fields");
    json_begin_array(&w);
    json_end_array(&w);
    json_end_object(&w);
}

void plan_count_credential(struct plan *p)
{
    p->created++;
}

void plan_count_restored(struct plan *p, enum document_kind kind)
{
    p->created_of[kind]++;
}

void plan_discard_changes(struct plan *p)
{
    bytes_clear(&p->changes);
    bytes_clear(&p->same);
    bytes_clear(&p->impact);
    bytes_clear(&p->accepted);
    omissions_free(&p->omitted);
}
