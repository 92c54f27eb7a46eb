/* One check here corresponds to each rule in policy/judge.c. */
#include "decide/plan_steps.h"

#include "base/codec.h"
#include "policy/conversion.h"
#include "policy/kept_values.h"
#include "policy/partitioner.h"
#include "policy/record_age.h"

struct tightening {
    struct plan *p;
    const struct contract *was, *now;
};

void plan_tell_rejected(struct plan *p, struct slice topic, enum contract_mode mode,
                        const char *field, const char *which)
{
    plan_impact(p, IMPACT_PRODUCERS_REJECTED, DOCUMENT_TOPIC, topic, -1, "%s: %s will %s", field,
                which,
                mode == MODE_SHADOW       ? "count as contract violations"
                : mode == MODE_QUARANTINE ? "go to the quarantine"
                                          : "be rejected");
}

static void tell(const struct tightening *t, const char *field, const char *which)
{
    plan_tell_rejected(t->p, t->now->name, t->now->mode, field, which);
}

static const char *framed(struct plan *p, const char *what, enum framing framing)
{
    return arena_printf(&p->arena, "%s %s", what,
                        framing == FRAMING_NONE        ? "without a schema id"
                        : framing == FRAMING_CONFLUENT ? "with a schema id in front"
                                                       : "that name their schema only in a header");
}

static bool loses_fallback(const struct tightening *t, bool is_key)
{
    return (is_key ? t->now->key.framing : t->now->value.framing) == FRAMING_NONE &&
           contract_falls_back(t->was, is_key) && !contract_falls_back(t->now, is_key);
}

static void check_values(const struct tightening *t)
{
    const struct contract *was = t->was, *now = t->now;
    if (was->value.framing != now->value.framing)
        tell(t, "value.framing", framed(t->p, "values", was->value.framing));
    if (was->value.accept == ACCEPT_RESOLVABLE && now->value.accept != ACCEPT_RESOLVABLE)
        tell(t, "value.accept", "records whose schema only resolves to the contract's");
    if (was->value.accept != ACCEPT_LATEST && now->value.accept == ACCEPT_LATEST)
        tell(t, "value.accept", "records written with an older version of the schema");
    if (now->value.accept != ACCEPT_LATEST && (loses_fallback(t, false) || loses_fallback(t, true)))
        tell(t, "value.fallback", "records that are valid only for an older version of the schema");
    if (now->value.check_formats && !was->value.check_formats &&
        !contract_has_provisional(was, "value.formats"))
        tell(t, "value.formats", "records with a string that does not match its format");
    if (now->value.format == SCHEMA_PROTOBUF && now->type.n && !slice_eq(was->type, now->type) &&
        now->value.framing != FRAMING_NONE)
        tell(t, "type",
             arena_printf(&t->p->arena, "messages other than %.*s", SLICE_FMT(now->type)));
    if (was->value.unknown_fields == UNKNOWN_ACCEPT && now->value.unknown_fields != UNKNOWN_ACCEPT)
        tell(t, "value.unknown_fields", "records with a field that is not in the schema");
    if (contract_allows_tombstones(was) && !contract_allows_tombstones(now))
        tell(t,
             was->value.tombstones != now->value.tombstones ? "value.tombstones"
                                                            : "retention.cleanup",
             "null values (tombstones)");
}

static bool needs_key(const struct contract *k)
{
    return k->key.required || k->retention.cleanup != CLEANUP_DELETE;
}

static void check_keys(const struct tightening *t)
{
    const struct contract *was = t->was, *now = t->now;
    bool had_schema = contract_key_schema(was) != SCHEMA_BYTES;
    bool has_schema = contract_key_schema(now) != SCHEMA_BYTES;
    if (needs_key(now) && !needs_key(was))
        tell(t, now->key.required ? "key.required" : "retention.cleanup", "records without a key");
    if (now->key.format == KEY_STRING && was->key.format != KEY_STRING)
        tell(t, "key.format", "keys that are not UTF-8 text");
    if (was->key.window != now->key.window &&
        (now->key.window || has_schema || now->key.format == KEY_STRING))
        tell(t, "key.window",
             was->key.window ? "keys with the previous kind of window" : "keys without a window");
    if (contract_rejects_misplaced(now) && now->partitions > 1 &&
        (!contract_rejects_misplaced(was) || was->key.partitioner != now->key.partitioner))
        tell(t, "key.partitioner",
             arena_printf(&t->p->arena, "records in another partition than %s selects",
                          partitioner_name(now->key.partitioner)));
    if (has_schema && !had_schema)
        tell(t, "key.schema", "keys that do not match the schema");
    if (has_schema && had_schema && was->key.framing != now->key.framing)
        tell(t, "key.framing", framed(t->p, "keys", was->key.framing));
}

static void check_names(const struct tightening *t, const char *field, const char *which,
                        const struct name_list *was, const struct name_list *now)
{
    for (size_t i = 0; i < now->n; i++) {
        size_t k = 0;
        while (k < was->n && !slice_eq(was->item[k], now->item[i]))
            k++;
        if (k == was->n)
            tell(t, field, arena_printf(&t->p->arena, "%s %.*s", which, SLICE_FMT(now->item[i])));
    }
}

static void check_headers(const struct tightening *t)
{
    const struct contract *was = t->was, *now = t->now;
    check_names(t, "headers.required", "records without the header", &was->headers_required,
                &now->headers_required);
    if (now->signing.required && !was->signing.required)
        tell(t, "signing.required", "unsigned records");
    if (was->signing.foreign == FOREIGN_IGNORE && now->signing.foreign != FOREIGN_IGNORE)
        tell(t, "signing.foreign", "records with a forwarded signature");
    if (was->signing.groups == GROUPS_ALLOW && now->signing.groups != GROUPS_ALLOW)
        tell(t, "signing.groups", "records with a group signature");
    if (was->signing.groups != GROUPS_ALLOW && now->signing.groups == GROUPS_ALLOW)
        plan_impact(t->p, IMPACT_SIGNING_GROUPS, DOCUMENT_TOPIC, now->name, -1,
                    "consumers that verify signatures need a helper of release 0.3.0 or later "
                    "before a producer sends group signatures");
    check_names(t, "signing.headers", "records whose signature does not cover the header",
                &was->signing.headers, &now->signing.headers);
}

static void check_limits(const struct tightening *t)
{
    const struct contract *was = t->was, *now = t->now;
    struct arena *a = &t->p->arena;
    char limit[TIME_TEXT_SIZE];
    if (now->record_limit_bytes < was->record_limit_bytes) {
        size_text(now->record_limit_bytes, limit);
        tell(t, "limits.record", arena_printf(a, "records larger than %s", limit));
    }
    if (contract_past_ms(now) >= 0 &&
        (contract_past_ms(was) < 0 || contract_past_ms(now) < contract_past_ms(was))) {
        duration_text(contract_past_ms(now), limit);
        tell(t, "timestamp.past", arena_printf(a, "records older than %s", limit));
    }
    duration_text(now->signing.window_ms, limit);
    if (now->signing.window_ms < was->signing.window_ms)
        tell(t, "signing.window",
             arena_printf(a, "records whose signature's time is off by more than %s", limit));
    if (now->signing.required && was->timestamp.source == TIMESTAMP_APPEND &&
        now->timestamp.source != TIMESTAMP_APPEND)
        tell(t, "timestamp.source",
             arena_printf(a, "records whose time is more than %s from their signature's", limit));
}

void plan_future_limit(struct plan *p, const struct view_topic *old, const struct contract *now)
{
    char limit[TIME_TEXT_SIZE];
    if (!old || now->timestamp.source == TIMESTAMP_APPEND || now->timestamp.future_ms < 0 ||
        now->timestamp.future_ms >= old->timestamp_after_max_ms)
        return;
    bool quarantines = now->mode == MODE_QUARANTINE && plan_is_judged(p, now);
    duration_text(now->timestamp.future_ms, limit);
    plan_tell_rejected(p, now->name, quarantines ? MODE_QUARANTINE : MODE_ENFORCE,
                       "timestamp.future",
                       arena_printf(&p->arena, "records dated more than %s ahead", limit));
}

static void check_attachments(const struct tightening *t)
{
    const struct contract *was = t->was, *now = t->now;
    const struct name_list *before = &was->attachments.prefixes,
                           *after = &now->attachments.prefixes;
    if (!attachments_are_allowed(now))
        return;
    if (!attachments_are_allowed(was))
        tell(t, "attachments",
             "records whose header " ATTACHMENT_HEADER " does not name an allowed object");
    if (attachments_are_stored(was) && !attachments_are_stored(now))
        tell(t, "attachments.max_size", "records that name a stored object");
    for (size_t i = 0; i < before->n; i++) {
        size_t k = 0;
        while (k < after->n && !slice_starts(before->item[i], after->item[k]))
            k++;
        if (k == after->n)
            tell(t, "attachments.prefixes",
                 arena_printf(&t->p->arena,
                              "records with URLs under %.*s that match no remaining prefix",
                              SLICE_FMT(before->item[i])));
    }
}

bool plan_is_judged(const struct plan *p, const struct contract *k)
{
    return k->mode != MODE_OFF &&
           policy_governance(p->policy, p->policies_n, k->name, p->v->governance) != GOVERNANCE_OFF;
}

void plan_producers(struct plan *p, const struct contract *was, const struct contract *now)
{
    const struct tightening t = {p, was, now};
    if (!plan_is_judged(p, now))
        return;
    if (now->mode != was->mode &&
        (now->mode == MODE_ENFORCE || (now->mode == MODE_QUARANTINE && was->mode != MODE_ENFORCE)))
        tell(&t, "mode", "records that violate the contract");
    check_values(&t);
    check_keys(&t);
    check_headers(&t);
    check_limits(&t);
    check_attachments(&t);
}

static bool is_set_by_tracing(struct slice name)
{
    static const char *const names[] = {
        "traceparent",   "tracestate",      "baggage",      "b3",
        "uber-trace-id", "x-amzn-trace-id", "sentry-trace", "elasticapmtraceparent",
        "newrelic",      "x-b3-",           "x-datadog-",   "dd-pathway-",
        "uberctx-",      "ot-tracer-"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct slice known = slice_str(names[i]);
        bool by_prefix = known.p[known.n - 1] == '-' && name.n > known.n;
        if (slice_eq_nocase(by_prefix ? slice_of(name.p, known.n) : name, known))
            return true;
    }
    return false;
}

void plan_signed_headers(struct plan *p, const struct contract *now)
{
    for (size_t i = 0; i < now->signing.headers.n; i++)
        if (is_set_by_tracing(now->signing.headers.item[i]))
            plan_impact(
                p, WARNING_SIGNING_TRACE_HEADER, DOCUMENT_TOPIC, now->name, -1,
                "signing.headers has %.*s, which OpenTelemetry and other tracing libraries set "
                "after a record is signed; such records are rejected as signature.context",
                SLICE_FMT(now->signing.headers.item[i]));
}
