#include "policy/policy.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "policy/access/ownership.h"
#include "policy/masks/personal.h"
#include "policy/name_list.h"
#include "policy/parse.h"
#include "policy/pattern.h"
#include "policy/plan_code.h"

#include <stdio.h>

/* Is a's prefix the better (longer) one for `topic`? Prefixes of one topic are prefixes of each
 * other, so length decides; equal ones by name, so that the order of storage does not matter. */
bool policy_precedes(const struct policy *a, const struct policy *b)
{
    if (b == NULL)
        return true;
    if (a->prefix.n != b->prefix.n)
        return a->prefix.n > b->prefix.n;
    return slice_cmp(a->name, b->name) < 0;
}

size_t policies_add_others(const struct policy **list, size_t n, const struct policy *const *others,
                           size_t others_n)
{
    size_t end = n;
    for (size_t i = 0; i < others_n; i++) {
        size_t k = 0;
        while (k < n && !slice_eq(list[k]->name, others[i]->name))
            k++;
        if (k == n)
            list[end++] = others[i];
    }
    return end;
}

struct policy policy_resolve(const struct policy *const *policies, size_t n, struct slice topic)
{
    struct policy r = {.discoverable = -1,
                       .team_logins = -1,
                       .retention_min_ms = -1,
                       .retention_max_ms = -1,
                       .replicas_min = -1,
                       .min_insync_min = -1,
                       .signing_required = -1,
                       .record_limit_max_bytes = -1,
                       .deletion_grace_ms = -1,
                       .deletion_approval = -1,
                       .personal_closed = -1};
    /* Per field, the policy that set it. */
    const struct policy *of[23] = {NULL};
#define LAY(slot, is_set, assign)                                                                  \
    do {                                                                                           \
        if ((is_set) && policy_precedes(p, of[slot])) {                                            \
            of[slot] = p;                                                                          \
            assign;                                                                                \
        }                                                                                          \
    } while (0)
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if (!slice_starts(topic, p->prefix))
            continue;
        LAY(0, p->governance != GOVERNANCE_UNSET, r.governance = p->governance);
        LAY(1, p->naming_pattern.n > 0, r.naming_pattern = p->naming_pattern);
        LAY(2, p->required_fields.n > 0, r.required_fields = p->required_fields);
        LAY(3, p->allowed_formats.n > 0, r.allowed_formats = p->allowed_formats);
        LAY(4, p->retention_min_ms >= 0, r.retention_min_ms = p->retention_min_ms);
        LAY(5, p->retention_max_ms >= 0, r.retention_max_ms = p->retention_max_ms);
        LAY(6, p->replicas_min >= 0, r.replicas_min = p->replicas_min);
        LAY(7, p->signing_required >= 0, r.signing_required = p->signing_required);
        LAY(8, p->modes_allowed.n > 0, r.modes_allowed = p->modes_allowed);
        LAY(9, p->record_limit_max_bytes >= 0,
            r.record_limit_max_bytes = p->record_limit_max_bytes);
        LAY(10, p->min_insync_min >= 0, r.min_insync_min = p->min_insync_min);
        LAY(11, p->compatibility.n > 0, r.compatibility = p->compatibility);
        LAY(12, p->proposals != PROPOSALS_UNSET, r.proposals = p->proposals);
        LAY(13, p->deletion_grace_ms >= 0, r.deletion_grace_ms = p->deletion_grace_ms);
        LAY(14, p->deletion_approval >= 0, r.deletion_approval = p->deletion_approval);
        LAY(15, p->webhooks.networks.n > 0, r.webhooks.networks = p->webhooks.networks);
        LAY(16, p->webhooks.hosts.n > 0, r.webhooks.hosts = p->webhooks.hosts);
        LAY(17, p->personal_modes.n > 0, r.personal_modes = p->personal_modes);
        LAY(18, p->flush_allowed.n > 0, r.flush_allowed = p->flush_allowed);
        LAY(19, p->personal_closed >= 0, r.personal_closed = p->personal_closed);
        LAY(20, p->owner.n > 0, r.owner = p->owner);
        LAY(21, p->discoverable >= 0, r.discoverable = p->discoverable);
        LAY(22, p->team_logins >= 0, r.team_logins = p->team_logins);
    }
#undef LAY
    return r;
}

int64_t policy_deletion_grace_ms(const struct policy *resolved, bool has_contract)
{
    const int64_t week_ms = INT64_C(7) * 86400000;
    if (resolved->deletion_grace_ms >= 0)
        return resolved->deletion_grace_ms;
    return has_contract ? week_ms : 0;
}

enum governance policy_governance(const struct policy *const *policies, size_t n,
                                  struct slice topic, enum governance cluster)
{
    const struct policy *of = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if (p->governance != GOVERNANCE_UNSET && slice_starts(topic, p->prefix) &&
            policy_precedes(p, of))
            of = p;
    }
    return of != NULL ? of->governance : cluster;
}

const struct policy *policy_adopting(const struct policy *const *policies, size_t n,
                                     struct slice topic, enum governance cluster)
{
    const struct policy *of = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct policy *p = policies[i];
        if ((!p->adopt.team.n && p->governance == GOVERNANCE_UNSET) ||
            !slice_starts(topic, p->prefix))
            continue;
        /* A team's Policy can add `adopt` to an administrator's with the same prefix. */
        bool is_pair = of != NULL && of->prefix.n == p->prefix.n &&
                       (of->adopt.team.n > 0) != (p->adopt.team.n > 0);
        if (is_pair ? p->adopt.team.n > 0 : policy_precedes(p, of))
            of = p;
    }
    bool adopts = of != NULL && of->adopt.team.n > 0 &&
                  policy_governance(policies, n, topic, cluster) != GOVERNANCE_OFF;
    const struct policy *owning = adopts ? policy_owning(policies, n, topic) : NULL;
    return adopts && (owning == NULL || slice_eq(owning->owner, of->adopt.team)) ? of : NULL;
}

static void list_text(struct name_list list, char *out, size_t size)
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < list.n && n < size; i++)
        n += (size_t)snprintf(out + n, size - n, "%s%.*s", i > 0 ? ", " : "",
                              SLICE_FMT(list.item[i]));
}

/* A Policy of an earlier release can require one, which no contract can have. */
static bool names_removed_field(struct slice pointer)
{
    struct slice name = slice_from(pointer, 1);
    const uint8_t *end = slice_find(name, '/');
    if (end != NULL)
        name.n = (size_t)(end - name.p);
    return removed_field_is(field_table_of(DOCUMENT_TOPIC), name);
}

static void check_names(const struct policy *r, const struct contract *c,
                        const struct json_doc *document, struct document_errors *out)
{
    if (r->naming_pattern.n > 0) {
        enum pattern_result m = pattern_match(r->naming_pattern, c->name);
        if (m != PATTERN_MATCHES)
            document_errors_add(out, VIOLATION_POLICY_NAMING, "/name", "does not match %.*s%s",
                                (int)(r->naming_pattern.n < 200 ? r->naming_pattern.n : 200),
                                (const char *)r->naming_pattern.p,
                                m == PATTERN_LIMIT ? " within the step limit" : "");
    }
    for (size_t i = 0; i < r->required_fields.n; i++) {
        struct slice pointer = r->required_fields.item[i];
        uint32_t at = json_at(document, 0, pointer);
        if (!json_is_empty(document, at) || names_removed_field(pointer))
            continue;
        char where[sizeof out->item->pointer];
        (void)snprintf(where, sizeof where, "%.*s", SLICE_FMT(pointer));
        document_errors_add(out, VIOLATION_POLICY_REQUIRED, where,
                            "must not be empty: a policy requires it");
    }
}

static void check_values(const struct policy *r, const struct contract *c,
                         struct document_errors *out)
{
    static const char *const mode_names[] = {[MODE_ENFORCE] = "enforce",
                                             [MODE_QUARANTINE] = "quarantine",
                                             [MODE_SHADOW] = "shadow",
                                             [MODE_OFF] = "off"};
    char allowed[160];
    const char *format = schema_format_name(c->value.format);
    if (r->allowed_formats.n > 0 && !name_list_has_str(r->allowed_formats, format)) {
        list_text(r->allowed_formats, allowed, sizeof allowed);
        document_errors_add(out, VIOLATION_POLICY_FORMAT, "/value/format", "is %s; allowed: %s",
                            format, allowed);
    }
    if (r->modes_allowed.n > 0 && !name_list_has_str(r->modes_allowed, mode_names[c->mode])) {
        list_text(r->modes_allowed, allowed, sizeof allowed);
        document_errors_add(out, VIOLATION_POLICY_MODE, "/mode", "is %s; allowed: %s",
                            mode_names[c->mode], allowed);
    }
    const char *flush = c->flush == FLUSH_SYNC ? "sync" : "replicated";
    if (r->flush_allowed.n > 0 && !name_list_has_str(r->flush_allowed, flush)) {
        list_text(r->flush_allowed, allowed, sizeof allowed);
        document_errors_add(out, VIOLATION_POLICY_FLUSH, "/flush", "is %s; allowed: %s", flush,
                            allowed);
    }
    const char *personal = personal_mode_name(c->personal.mode);
    if (r->personal_modes.n > 0 && !(personal && name_list_has_str(r->personal_modes, personal))) {
        list_text(r->personal_modes, allowed, sizeof allowed);
        document_errors_add(out, VIOLATION_POLICY_PERSONAL, "/personal/mode", "is %s; allowed: %s",
                            personal ? personal : "not stated", allowed);
    }
    if (r->personal_closed == 1 && c->personal.mode != PERSONAL_NONE &&
        !personal_is_closed(&c->personal))
        document_errors_add(out, VIOLATION_POLICY_PERSONAL, "/personal/show",
                            "is required by personal.closed: list what readers without clearance "
                            "may see, with mode: mask, or state mode: none");
    if (r->signing_required == 1 && !c->signing.required)
        document_errors_add(out, VIOLATION_POLICY_SIGNING, "/signing/required",
                            "must be true: a policy requires signatures");
    if (r->replicas_min >= 0 && c->replicas < r->replicas_min)
        document_errors_add(out, VIOLATION_POLICY_REPLICAS, "/replicas", "is %d; at least %d",
                            c->replicas, r->replicas_min);
    if (r->min_insync_min >= 0 && c->min_insync_replicas < r->min_insync_min)
        document_errors_add(out, VIOLATION_POLICY_MIN_INSYNC, "/min_insync_replicas",
                            "is %d; at least %d", c->min_insync_replicas, r->min_insync_min);
}

static void check_amounts(const struct policy *r, const struct contract *c,
                          struct document_errors *out)
{
    char have[TIME_TEXT_SIZE], limit[TIME_TEXT_SIZE];
    int64_t time = c->retention.cleanup == CLEANUP_COMPACT ? -1 : c->retention.time_ms;
    duration_text(time, have);
    if (r->retention_min_ms >= 0 && time >= 0 && time < r->retention_min_ms) {
        duration_text(r->retention_min_ms, limit);
        document_errors_add(out, VIOLATION_POLICY_RETENTION_MIN, "/retention/time",
                            "is %s; at least %s", have, limit);
    }
    int64_t lag = c->compaction.min_lag_ms > 0 ? c->compaction.min_lag_ms : 0;
    if (c->retention.cleanup != CLEANUP_DELETE && lag < r->retention_min_ms) {
        duration_text(r->retention_min_ms, limit);
        document_errors_add(out, VIOLATION_POLICY_RETENTION_MIN, "/compaction/min_lag",
                            "must be at least %s: compaction deletes records older than that",
                            limit);
    }
    if (r->retention_max_ms >= 0 && (time < 0 || time > r->retention_max_ms)) {
        duration_text(r->retention_max_ms, limit);
        document_errors_add(out, VIOLATION_POLICY_RETENTION_MAX, "/retention/time",
                            "is %s%s; at most %s", have,
                            time == c->retention.time_ms ? "" : " with cleanup compact", limit);
    }
    if (r->record_limit_max_bytes >= 0 && c->record_limit_bytes > r->record_limit_max_bytes) {
        size_text(c->record_limit_bytes, have);
        size_text(r->record_limit_max_bytes, limit);
        document_errors_add(out, VIOLATION_POLICY_RECORD_LIMIT, "/limits/record",
                            "is %s; at most %s", have, limit);
    }
}

void policy_check(const struct policy *resolved, const struct contract *c,
                  const struct json_doc *document, struct document_errors *out)
{
    check_names(resolved, c, document, out);
    check_values(resolved, c, out);
    check_amounts(resolved, c, out);
}

bool policy_grant_covers(struct slice grant, struct slice topic)
{
    if (grant.n > 0 && grant.p[grant.n - 1] == '*')
        return slice_starts(topic, slice_of(grant.p, grant.n - 1));
    return slice_eq(grant, topic);
}
