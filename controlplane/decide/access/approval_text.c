/* The member "access" of a plan and of a pending change: the difference in plain words. */
#include "decide/access/approval.h"

#include "base/check.h"
#include "base/json_write.h"
#include "base/name_summary.h"
#include "decide/access/owners.h"
#include "decide/plan_caller.h"

enum { ACCESS_ITEMS_MAX = 100 };

const char *approval_teams_text(struct arena *a, struct name_list teams)
{
    struct name_summary names = {.arena = a, .shown_max = 10};
    for (size_t i = 0; i < teams.n; i++)
        name_summary_add(&names, teams.item[i]);
    return arena_printf(a, "the team%s %s", teams.n > 1 ? "s" : "", name_summary_text(&names));
}

static const char *const direction_words[] = {[DIRECTION_GAINS] = "gains",
                                              [DIRECTION_LOSES] = "loses",
                                              [DIRECTION_KEEPS] = "keeps",
                                              [DIRECTION_LACKS] = "lacks"};

static const char *holder_text(struct arena *a, const struct access_item *s)
{
    static const char *const nouns[] = {[HOLDER_PRINCIPAL] = "",
                                        [HOLDER_ISSUER_GROUP] = "issuer group ",
                                        [HOLDER_KEYS] = "Producer ",
                                        [HOLDER_WEBHOOK] = "Webhook ",
                                        [HOLDER_LINK] = "Link "};
    struct slice who = s->holder;
    if (s->holder_kind == HOLDER_PRINCIPAL && slice_eq_str(who, "*"))
        return "everyone";
    const char *noun = nouns[s->holder_kind];
    if (s->holder_kind == HOLDER_PRINCIPAL && slice_take(&who, "team:"))
        noun = "team ";
    return arena_printf(a, "%s%.*s", noun, SLICE_FMT(who));
}

/* Describing accompanies the other operations, so it is named only where it stands alone. */
static const char *operations_text(struct arena *a, const struct access_item *s)
{
    const uint32_t describes = 1U << ACCESS_DESCRIBE | 1U << ACCESS_DESCRIBE_CONFIGS;
    const uint32_t all = access_role_operations(ACCESS_ROLE_ADMINISTRATOR, s->resource) &
                         ~(1U << ACCESS_IDEMPOTENT_WRITE);
    uint32_t rest = s->operations & ~(uint32_t)OPERATION_UNMASKED;
    const char *text = "";
    if ((s->cause == CAUSE_DELIVERY || s->cause == CAUSE_CLEARANCE) &&
        s->operations & OPERATION_UNMASKED)
        return "unmasked read";
    if ((rest & all) == all) {
        text = "all operations";
        rest = 0;
    } else if (rest & ~describes) {
        rest &= ~describes;
    }
    for (enum access_operation o = ACCESS_READ; o < ACCESS_OPERATIONS_END; o++)
        if (rest & 1U << o)
            text = arena_printf(a, "%s%s%s", text, *text ? ", " : "", access_operation_name(o));
    if (!(s->operations & OPERATION_UNMASKED))
        return text;
    return arena_printf(a, "%s%sclearance", text, *text ? " and " : "");
}

static const char *resource_text(struct arena *a, const struct access_item *s)
{
    switch (s->resource) {
    case ACCESS_CLUSTER:
        return "the cluster";
    case ACCESS_GROUP:
        return arena_printf(a, "groups named %.*s", SLICE_FMT(s->name));
    case ACCESS_TRANSACTIONAL_ID:
        return arena_printf(a, "transactional IDs named %.*s", SLICE_FMT(s->name));
    default:
        return slice_eq_str(s->name, "*") ? "all topics" : arena_strdup(a, s->name);
    }
}

/* The Grants for one's own teams are no secret, because writ can names them. */
static bool names_requester(struct plan *p, const struct document *d)
{
    for (size_t i = 0; d->kind == DOCUMENT_GRANT && i < d->grant.principals.n; i++)
        if (owners_has_principal(p, d->grant.principals.item[i]))
            return true;
    return false;
}

const char *approval_rule_text(struct plan *p, enum document_kind kind, struct slice name)
{
    const struct view_document *d = view_document_by_name(p->v, kind, name);
    bool is_hidden = d && !names_requester(p, d->document) &&
                     viewer_sees_document(plan_viewer(p), d->document) != VISIBLE_WHOLLY;
    if (is_hidden)
        return " through another document";
    return arena_printf(&p->arena, " through the %s %.*s", document_kind_name(kind),
                        SLICE_FMT(name));
}

static const char *reason_text(struct plan *p, const struct access_item *s)
{
    if (s->reason)
        return s->reason;
    struct slice rule = s->cause == CAUSE_OWNERSHIP && s->rule ? s->rule->name : s->other;
    if (rule.n > 0 && s->holder_kind != HOLDER_KEYS)
        return approval_rule_text(p, s->rule->kind, rule);
    if (s->cause == CAUSE_DENY)
        return s->direction == DIRECTION_GAINS ? ", because a deny ends" : ", because of a deny";
    if (s->cause == CAUSE_ALLOW && s->rule->kind == DOCUMENT_GRANT && s->rule->grant.hosts.n > 0)
        return " from some hosts";
    return "";
}

const char *approval_item_text(struct plan *p, const struct access_item *s)
{
    struct arena *a = &p->arena;
    const char *who = holder_text(a, s), *verb = direction_words[s->direction];
    if (s->cause == CAUSE_MEMBERSHIP)
        return arena_printf(
            a, "%s %s the access of team %.*s%s", who, verb, SLICE_FMT(s->name),
            s->operations && s->direction == DIRECTION_GAINS ? ", including its clearance" : "");
    if (s->cause == CAUSE_PSEUDONYMS)
        return arena_printf(a,
                            "%s gains the pseudonyms of the kind %.*s: it and %s can compute each "
                            "other's",
                            who, SLICE_FMT(s->name), approval_teams_text(a, s->sharers));
    return arena_printf(a, "%s %s %s on %s%s", who, verb, operations_text(a, s),
                        resource_text(a, s), reason_text(p, s));
}

static void put_item(struct plan *p, struct json_writer *w, const struct access_item *s, bool waits)
{
    json_begin_object(w);
    json_member_cstr(w, "text", approval_item_text(p, s));
    json_member_cstr(w, "change", direction_words[s->direction]);
    json_member_string(w, "who", s->holder);
    json_name(w, "operations");
    json_begin_array(w);
    for (enum access_operation o = ACCESS_READ; o < ACCESS_OPERATIONS_END; o++)
        if (s->operations & 1U << o)
            json_put_cstr(w, access_operation_name(o));
    if (s->operations & OPERATION_UNMASKED)
        json_put_cstr(w, "unmasked");
    json_end_array(w);
    json_member_cstr(w, "resource",
                     s->cause == CAUSE_PSEUDONYMS ? "pseudonym"
                                                  : access_resource_name(s->resource));
    json_member_string(w, "name", s->name);
    json_member_cstr(w, "document",
                     arena_printf(&p->arena, "%s/%.*s", document_kind_name(s->change->kind),
                                  SLICE_FMT(s->change->name)));
    json_name(w, "needs_approval");
    json_put_bool(w, waits);
    json_end_object(w);
}

/* A plan does not reveal a stored document, beyond what it says about the requester's topics.
 * seen: how much of s->rule the requester may see. */
static bool is_reported(struct plan *p, const struct access_item *s, enum visibility seen)
{
    if (s->cause == CAUSE_DENY && s->direction == DIRECTION_KEEPS)
        return false;
    return seen == VISIBLE_WHOLLY ||
           (seen == VISIBLE_PARTLY && viewer_sees_pattern(plan_viewer(p), s->resource, s->name));
}

/* The requester has written the new version of a rule, so only a stored one can be hidden. */
static enum visibility visibility_of_rule(struct plan *p, const struct access_item *s)
{
    if (!s->rule || s->rule == s->change->now)
        return VISIBLE_WHOLLY;
    return viewer_sees_document(plan_viewer(p), s->rule);
}

bool approval_shows(struct plan *p, const struct access_item *s)
{
    return is_reported(p, s, visibility_of_rule(p, s));
}

/* Writes either the items that wait or the others. Returns n plus their number, including those
 * beyond the limit. */
static size_t put_items(struct plan *p, struct json_writer *w, const struct access_difference *d,
                        const bool *waits, bool those_that_wait, size_t n)
{
    const struct document *rule = NULL;
    enum visibility seen = VISIBLE_WHOLLY;
    for (size_t i = 0; i < d->n; i++) {
        const struct access_item *s = &d->item[i];
        if (waits[i] != those_that_wait)
            continue;
        if (s->rule != rule)
            seen = visibility_of_rule(p, s);
        rule = s->rule;
        if (is_reported(p, s, seen) && n++ < ACCESS_ITEMS_MAX)
            put_item(p, w, s, waits[i]);
    }
    return n;
}

void approval_report(struct plan *p, const struct access_difference *d, const bool *waits)
{
    ASSERT(waits || d->n == 0);
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_name(&w, "access");
    json_begin_array(&w);
    /* The items that need approval come first, so the limit omits the others before them. */
    size_t n = put_items(p, &w, d, waits, true, 0);
    n = put_items(p, &w, d, waits, false, n);
    json_end_array(&w);
    if (n > ACCESS_ITEMS_MAX)
        json_member_int(&w, "access_omitted", (int64_t)(n - ACCESS_ITEMS_MAX));
    json_end_object(&w);
    if (n > 0)
        plan_set_access_report(p, arena_copy(&p->arena, bytes_slice(&text)));
    bytes_free(&text);
}
