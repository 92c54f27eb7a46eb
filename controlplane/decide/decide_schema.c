/* Decides a change to a contract's schema: which producers and consumers it breaks, and whether
 * the contract and the policies allow it. */
#include "catalogue/schemas/parsed_schemas.h"
#include "decide/decisions.h"
#include "decide/plan_keys.h"
#include "decide/plan_steps.h"
#include "decide/schemas/constant_headers.h"
#include "decide/schemas/incompatibility.h"
#include "decide/schemas/schema_change.h"
#include "schema/from_json.h"
#include "schema/meaning.h"
#include "schema/numbers.h"

#include <stdio.h>

/* Reports the conflicts of the new schema at this level. Returns false unless there are none, or
 * they are only additions, which are reported for one version. */
static bool is_kept(const struct change *of, enum schema_level level, const struct beside *b)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    if (schema_compatible(level, of->now, &b->schema, 1, &found, NULL))
        return true;
    bool stops_producers =
        schema_level_is_backward(level) && !schema_reads(of->now, b->schema, NULL);
    enum plan_code guard =
        stops_producers ? GUARD_BREAKS_SCHEMA : change_consumer_guard(of, b->schema);
    if (guard == GUARD_BREAKS_SCHEMA ||
        !plan_has_violation_since(of->p, of->at.first_violation, guard))
        change_report_conflicts(of, guard, level, b, &found);
    return guard == GUARD_EXTENDS_SCHEMA;
}

static struct beside version_beside(const struct change *of, const struct view_version *v)
{
    struct beside b = {.schema = version_compiled(of->p, v, of->at.contract)};
    snprintf(b.name, sizeof b.name, "schema version %d", v->version);
    return b;
}

/* Are all conflicts with a legacy version inherited from a step that release 0.2.0 allowed? */
static bool is_excused(const struct change *of, enum schema_level level,
                       const struct view_version *v, const struct schema *older)
{
    const struct legacy_comparison back = {.version = v, .older = older, .newer = of->now};
    const struct legacy_comparison forth = {
        .version = v, .older = older, .newer = of->now, .forward = true};
    return view_version_is_legacy(of->p->v, v) &&
           !schema_compatible(level, of->now, &older, 1, NULL, NULL) &&
           (!schema_level_is_backward(level) || legacy_excuses(of->p->v, &back)) &&
           (!schema_level_is_forward(level) || legacy_excuses(of->p->v, &forth));
}

/* Checks against the previous schema and, for transitive levels, against all earlier ones. */
static void check_level(const struct change *of, enum schema_level level)
{
    const struct view_subject *s = of->subject;
    size_t bytes = 0;
    if (!is_kept(of, level, &of->was) || !schema_level_is_transitive(level))
        return;
    if (!s)
        plan_impact(of->p, IMPACT_SCHEMA_UNCHECKED, DOCUMENT_TOPIC, of->at.contract->name, -1,
                    "%s is checked only against the previous %sschema, because the older versions "
                    "are not known here and may still reject the change; writ check --against "
                    "finds them in the output of writ export",
                    schema_level_name(level), of->at.is_key ? "key " : "");
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct view_version *v = &s->version[i];
        if (v->deleted || v->schema->id == of->was_id)
            continue;
        bytes += ((const struct leaf_schema *)v->schema)->text.n;
        if (bytes > CATALOGUE_COMPARED_MAX_BYTES) {
            change_report_conflicts(of, GUARD_BREAKS_SCHEMA, level,
                                    &(struct beside){.name = "all versions before"},
                                    &(struct schema_conflicts){.unknown = true});
            return;
        }
        struct beside b = version_beside(of, v);
        if (b.schema && !is_excused(of, level, v, b.schema) && !is_kept(of, level, &b))
            return;
    }
}

/* A Protobuf value that does not name its message type is read as the schema's first message. */
static void check_root(const struct change *of, enum schema_level level)
{
    struct schema_conflict first = {0};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    if (schema_format_of(of->now) != SCHEMA_PROTOBUF || framing_of(of) != FRAMING_NONE ||
        schema_takes(of->now, of->was.schema, &found) || strcmp(first.rule, SCHEMA_RULE_ROOT) != 0)
        return;
    found.n = 1;
    change_report_conflicts(of, GUARD_BREAKS_SCHEMA, level, &of->was, &found);
}

static enum schema_format format_of(const struct contract *k, bool is_key)
{
    return is_key ? contract_key_schema(k) : k->value.format;
}

static bool keeps_layout(const struct change *of, const struct contract *was)
{
    return format_of(was, of->at.is_key) != SCHEMA_BYTES &&
           format_of(was, of->at.is_key) == format_of(of->at.contract, of->at.is_key);
}

/* Avro's schema resolution needs the writer's schema. Without a framing, readers decode by position
 * with their own. */
static void check_layout(const struct change *of, enum schema_level level,
                         const struct contract *was)
{
    struct schema_conflict first = {0};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    const struct schema *older = of->was.schema;
    const char *why = NULL;
    struct incompatibility c = incompatibility_with(of, level, &of->was);
    if (framing_of(of) != FRAMING_NONE || schema_format_of(older) != SCHEMA_AVRO ||
        !keeps_layout(of, was))
        return;
    if (schema_level_is_backward(level) && !schema_takes(of->now, older, &found))
        why = first.message;
    else if (schema_level_is_forward(level) && !schema_takes(older, of->now, &found) &&
             schema_reads(older, of->now, NULL)) /* otherwise check_level reports it */
        why = "older consumers cannot decode it";
    if (!why)
        return;
    if (found.n == 0) {
        change_report_conflicts(of, GUARD_BREAKS_SCHEMA, level, &of->was, &found);
        return;
    }
    first.forward = why != first.message;
    if (first.forward && change_consumer_guard(of, older) == GUARD_EXTENDS_SCHEMA)
        plan_guard(of->p, of->at.index, GUARD_EXTENDS_SCHEMA, pointer_of(of),
                   "at %.40s: %s, because Avro without a framing is read by position",
                   place_of(&first), why);
    else
        plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA, pointer_of(of),
                   "at %.40s: %.70s; Avro without a framing is read by position: keep the layout, "
                   "or create a new topic with %s.framing: confluent",
                   place_of(&first), why, of->at.is_key ? "key" : "value");
    c.by_position = true;
    c.conflict = &first;
    c.conflicts_n = 1;
    plan_note_incompatibility(of->p, of->at.contract->name, c);
}

static void check_framing(const struct change *of, const struct contract *was)
{
    enum framing before = of->at.is_key ? was->key.framing : was->value.framing;
    if (before != framing_of(of) && keeps_layout(of, was) &&
        plan_schema_level(of->p, of->at.contract) != LEVEL_NONE)
        plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA,
                   of->at.is_key ? "/key/framing" : "/value/framing",
                   "with another framing, consumers cannot read both the stored and the new "
                   "records: create a new topic, unless this one has no records and no clients");
}

/* Consumers identify a message by its constant headers. */
static void check_headers(const struct change *of, const struct view_topic *old)
{
    if (of->at.is_key || !keeps_layout(of, old->contract))
        return;
    struct constant_header changed =
        constant_header_changed(of->unpacked, of->at.contract, &of->p->arena);
    if (changed.name.p)
        plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA, pointer_of(of),
                   "the constant header %.*s of %.*s changes, so consumers cannot identify both "
                   "the stored and the new records: keep it, and add a message",
                   SLICE_FMT(changed.name), SLICE_FMT(changed.message));
}

/* Returns true on a conflict, with the first one in *first and the count of the others in
 * `more`. A comparison that exceeds the work limit reports no conflict. */
static bool breaks(schema_comparison fits, const struct schema *a, const struct schema *b,
                   struct schema_conflict *first, char more[32])
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    more[0] = '\0';
    if (fits(a, b, &found) || found.unknown || found.n == 0)
        return false;
    *first = item[0];
    if (found.n > 1)
        snprintf(more, 32, " (and %zu more)", found.n - 1);
    return true;
}

static bool is_by_types(const struct change *of)
{
    return !of->at.is_key && contract_lists_types(of->at.contract);
}

/* "the schema of version 3" */
static const char *old_name(const struct change *of)
{
    if (is_by_types(of))
        return arena_printf(&of->p->arena, "the whole list of types of %s", of->was.name);
    return arena_printf(&of->p->arena, "the %sschema of %s", of->at.is_key ? "key " : "",
                        of->was.name);
}

/* Is the older schema accepted regardless of its version? Mirrors view_topic_takes. */
static bool is_still_accepted(const struct change *of, const struct schema *older)
{
    return schema_interchangeable(older, of->now) ||
           (of->at.contract->value.accept == ACCEPT_RESOLVABLE && schema_resolves(of->now, older));
}

/* A value that names its schema is validated against that schema, or rejected if it is not
 * accepted. */
static void tell_senders(const struct change *of)
{
    struct schema_conflict c = {0};
    char more[32];
    if (is_still_accepted(of, of->was.schema))
        return;
    if (of->at.contract->value.accept == ACCEPT_LATEST)
        plan_tell_broken_clients(
            of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
            "producers that still send %s will be rejected; value.accept: compatible "
            "accepts them as long as the new schema can read it",
            old_name(of));
    else if (breaks(schema_reads, of->now, of->was.schema, &c, more))
        plan_tell_broken_clients(
            of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
            "producers that still send %s will be rejected, because the new schema cannot "
            "read it: at %s: %s%s",
            old_name(of), place_of(&c), c.message, more);
    else if (!schema_reads(of->now, of->was.schema, NULL))
        plan_tell_broken_clients(
            of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
            "producers that still send %s will be rejected, because comparing it exceeds "
            "the work limit",
            old_name(of));
}

/* Does the comparison fail only because it needs too much work? */
static bool exceeds_work_limit(const struct schema *reader, const struct schema *writer)
{
    struct schema_conflict item[CONFLICTS_MAX];
    struct schema_conflicts found = {.item = item, .cap = CONFLICTS_MAX};
    return !schema_reads(reader, writer, &found) && found.n == 0;
}

/* JSON that names no version is validated against the latest one, unless it may fall back. */
static bool accepts_older_versions(const struct change *of)
{
    enum schema_format format = format_of(of->at.contract, of->at.is_key);
    return of->at.contract->value.accept != ACCEPT_LATEST &&
           (framing_of(of) != FRAMING_NONE || of->at.contract->value.fallback == FALLBACK_OLDER ||
            (format != SCHEMA_JSON && format != SCHEMA_MSGPACK));
}

/* A version is retired only for a conflict, or if the request overrides this guard. */
static void guard_retirement(const struct change *of, const char *versions)
{
    const struct plan *p = of->p;
    if (accepts_older_versions(of) && p->r->kind == REQUEST_APPLY && !p->apply->keeps_versions)
        plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA, pointer_of(of),
                   "the change could not be proved safe for %s, because the comparison exceeds the "
                   "work limit; producers that still send %s would be rejected",
                   versions, of->at.is_key ? "such keys" : "such values");
}

/* Reports that the versions from `oldest` through `v` are no longer accepted. `with_next`: the
 * next version is retired, which retires these in any case. */
static void tell_retired(const struct change *of, int32_t oldest, const struct view_version *v,
                         bool with_next)
{
    struct schema_conflict c = {0};
    struct arena *a = &of->p->arena;
    const struct schema *older = version_compiled(of->p, v, of->at.contract);
    const char *why = "which is too far back to be compared";
    const char *versions = oldest < v->version
                               ? arena_printf(a, "versions %d to %d", oldest, v->version)
                               : arena_printf(a, "version %d", v->version);
    char more[32];
    if (of->at.contract->value.accept == ACCEPT_LATEST)
        why = "which value.accept: latest does not accept";
    else if (older && breaks(schema_reads, of->now, older, &c, more))
        why = arena_printf(a, "because the new schema cannot read version %d: at %s: %s%s",
                           v->version, place_of(&c), c.message, more);
    else if (with_next)
        why = "because a later version is no longer accepted";
    else if (older && schema_format_of(older) == schema_format_of(of->now))
        guard_retirement(of, versions);
    size_t first_violation = of->p->out->violations.n;
    plan_tell_broken_clients(
        of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
        "producers that still send %s of the subject %.*s will be rejected, %s", versions,
        SLICE_FMT(v->subject->name), why);
    if (c.rule[0] != '\0') {
        struct beside b = version_beside(of, v);
        change_note_conflict(of, &b, first_violation, c);
    }
}

/* Reports the impact on older versions that were accepted along with the contract's version,
 * `before`. */
static void tell_older(const struct change *of, const struct view_version *before)
{
    const struct view_version *v = NULL;
    bool reads_previous = schema_reads(of->now, of->was.schema, NULL);
    if (reads_previous)
        v = version_unreadable(of->p, before, of->now, of->at.contract);
    else if (before > before->subject->version && before[-1].version >= before->since)
        v = before - 1;
    if (v)
        tell_retired(of, before->since, v, !reads_previous);
}

/* Reports the impact on versions that applications registered before the topic's first contract,
 * except the latest. */
static void tell_registered(const struct change *of)
{
    const struct view_subject *s = of->subject;
    bool reads = of->at.contract->value.accept != ACCEPT_LATEST;
    if (framing_of(of) == FRAMING_NONE || !of->now || !registered_latest(s))
        return;
    for (size_t i = s->versions_n - 1, n = 1; i-- > 0; n++) {
        const struct view_version *v = &s->version[i];
        const struct schema *older =
            n < TAKEN_OVER_MAX && !v->deleted ? version_compiled(of->p, v, of->at.contract) : NULL;
        bool with_next = !reads;
        reads = reads && older && version_is_adoptable(of->p, v, of->now, of->at.contract);
        if (!reads && !v->deleted && !(older && is_still_accepted(of, older))) {
            tell_retired(of, s->version[0].version, v, with_next);
            return;
        }
    }
}

static void tell_writers(const struct change *of, const struct view_topic *old)
{
    const struct view_subject *s = view_topic_writers(of->p->v, old, of->at.is_key);
    size_t bytes = 0;
    for (size_t i = s ? s->versions_n : 0; i-- > 0 && bytes <= CATALOGUE_COMPARED_MAX_BYTES;) {
        const struct view_version *v = &s->version[i];
        const struct schema *writer =
            v->deleted ? NULL : version_compiled(of->p, v, of->at.contract);
        bytes += ((const struct leaf_schema *)v->schema)->text.n;
        if (writer && schema_resolves(of->was.schema, writer) && !schema_resolves(of->now, writer))
            plan_tell_broken_clients(
                of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
                "producers that send the schema %d (version %d of the subject %.*s) will "
                "be rejected, because it does not resolve to the new schema without loss",
                v->schema->id, v->version, SLICE_FMT(s->name));
    }
}

/* For a change that producers of bytes survive. JSON is converted by the new schema if it fits, and
 * otherwise by the old one if that is still accepted. */
static void tell_json_senders(const struct change *of)
{
    struct conversion_difference d = schema_compare_json(of->now, of->was.schema);
    if (d.change == CONVERSION_SAME)
        return;
    bool readable = schema_reads(of->now, of->was.schema, NULL);
    bool accepted = (readable && of->at.contract->value.accept != ACCEPT_LATEST) ||
                    is_still_accepted(of, of->was.schema);
    bool misread = d.change == CONVERSION_MISREAD;
    if (accepted ? !misread : framing_of(of) != FRAMING_NONE) /* see tell_senders */
        return;
    plan_tell_broken_clients(of->p, &of->at, IMPACT_SCHEMA_SENDERS,
                             "JSON that is sent over HTTP for %s may be rejected%s: %.*s %s; %s",
                             old_name(of), misread ? " or misread" : "", SLICE_FMT(d.name), d.why,
                             readable && !misread
                                 ? "value.accept: compatible converts it by the older version"
                                 : "change the senders at the same time");
}

/* For data that names no schema. What the new schema rejects is tried against the old one, if that
 * stays accepted. Returns true if it has reported the conflict *c. */
static bool report_unframed_senders(const struct change *of, struct schema_conflict *c)
{
    char more[32];
    if (!breaks(schema_takes, of->now, of->was.schema, c, more))
        return false;
    bool stays_accepted = accepts_older_versions(of) && schema_reads(of->now, of->was.schema, NULL);
    bool is_by_position =
        schema_format_of(of->now) == SCHEMA_AVRO || strcmp(c->rule, SCHEMA_RULE_ROOT) == 0;
    if (stays_accepted && !is_by_position)
        return false;
    size_t first_violation = of->p->out->violations.n;
    plan_tell_broken_clients(
        of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
        "%s written with %s will be %s: at %s: %s%s; change the producers at the same "
        "time, or create a new topic",
        of->at.is_key ? "keys" : "values", old_name(of),
        stays_accepted ? "accepted, but may be misread" : "rejected or misread", place_of(c),
        c->message, more);
    if (schema_format_of(of->now) == SCHEMA_PROTOBUF)
        change_note_conflict(of, &of->was, first_violation, *c);
    return true;
}

/* Protobuf's own rules, and so the levels, allow a change of type that loses values. `whose` names
 * the reader. */
static void report_lost_values(const struct change *of, enum plan_code code, const char *whose)
{
    bool is_forward = code == IMPACT_SCHEMA_FORWARD;
    const struct schema *reader = is_forward ? of->was.schema : of->now;
    const struct schema *writer = is_forward ? of->now : of->was.schema;
    struct schema_conflict c = {0};
    char more[32];
    size_t first_violation = of->p->out->violations.n;
    if (breaks(schema_keeps_values, reader, writer, &c, more) && schema_reads(reader, writer, NULL))
        plan_tell_broken_clients(
            of->p, &of->at, code,
            "consumers that use %s may read wrong values from %s records: at %s: %s%s; %s", whose,
            is_forward ? "new" : "existing", place_of(&c), c.message, more,
            is_forward ? "upgrade the consumers first, or add a new field instead"
                       : "add a new field instead");
    c.forward = is_forward;
    change_note_conflict(of, &of->was, first_violation, c);
}

static void tell_users(const struct change *of)
{
    struct schema_conflict c = {0}, other = {0};
    struct plan *p = of->p;
    const struct contract *k = of->at.contract;
    const struct schema *now = of->now, *known = of->was.schema;
    char more[32];
    bool framed = framing_of(of) != FRAMING_NONE;
    bool kept = p->apply->keeps_versions;
    bool producers = !framed && !kept && report_unframed_senders(of, &c);
    if (framed && !kept)
        tell_senders(of);
    if (!producers && !kept)
        tell_json_senders(of);
    if (breaks(schema_reads, now, known, &other, more) &&
        !(producers && strcmp(c.message, other.message) == 0))
        plan_tell_broken_clients(p, &of->at, IMPACT_SCHEMA_BACKWARD,
                                 "the new %sschema cannot read the existing records: at %s: %s%s",
                                 of->at.is_key ? "key " : "", place_of(&other), other.message,
                                 more);
    if (breaks(schema_reads_newer, known, now, &c, more)) /* check_level has raised its guard */
        plan_impact(p, IMPACT_SCHEMA_FORWARD, DOCUMENT_TOPIC, k->name, -1,
                    "consumers that use %s cannot read new records: at %s: %s%s", old_name(of),
                    place_of(&c), c.message, more);
    report_lost_values(of, IMPACT_SCHEMA_BACKWARD, "the new schema");
    report_lost_values(of, IMPACT_SCHEMA_FORWARD, old_name(of));
    if (breaks(schema_keeps_numbers, now, known, &c, more))
        plan_impact(p, IMPACT_SCHEMA_NUMBERS, DOCUMENT_TOPIC, k->name, -1, "at %s: %s%s; %s",
                    place_of(&c), c.message, more, c.remedy);
}

static void tell_other_format(const struct change *of, enum schema_level level)
{
    const char *was = schema_format_name(schema_format_of(of->was.schema));
    if (level != LEVEL_NONE)
        plan_guard(of->p, of->at.index, GUARD_BREAKS_SCHEMA, pointer_of(of),
                   "%s: %s is %s, which this format does not read", schema_level_name(level),
                   old_name(of), was);
    plan_tell_broken_clients(of->p, &of->at, IMPACT_SCHEMA_PRODUCERS,
                             "producers that still send %s will be rejected: it is %s",
                             old_name(of), was);
}

/* old: the topic, if its contract had such a schema. Otherwise the comparison is with the latest
 * version that applications have registered. */
static void plan_change_of(struct change *of, const struct view_topic *old)
{
    const struct view_version *v =
        old ? view_contract_version(of->subject) : registered_latest(of->subject);
    struct schema *known = NULL;
    if (old &&
        (of->at.is_key ? view_topic_key_schema(old, &known) : view_topic_schema(old, &known))) {
        of->was.schema = known;
        /* Use the version number that the registry and rejections show. */
        snprintf(of->was.name, sizeof of->was.name, "version %llu",
                 (unsigned long long)(v ? (uint64_t)v->version : old->version));
    } else if (!old && v) {
        of->was.schema = version_compiled(of->p, v, of->at.contract);
        snprintf(of->was.name, sizeof of->was.name, "the registry's version %d", v->version);
    }
    of->was_id = v ? v->schema->id : 0;
    if (!of->now || !of->was.schema)
        return;
    enum schema_level level = plan_schema_level(of->p, of->at.contract);
    if (schema_format_of(of->now) != schema_format_of(of->was.schema)) {
        tell_other_format(of, level);
        return;
    }
    if (level != LEVEL_NONE) {
        if (old) {
            check_layout(of, level, old->contract);
            check_headers(of, old);
        }
        check_level(of, level);
        check_root(of, level);
    }
    change_check_meaning(of, level);
    if (!schema_level_is_backward(level) && exceeds_work_limit(of->now, of->was.schema) &&
        !is_still_accepted(of, of->was.schema))
        guard_retirement(of, of->was.name);
    past_versions_check_schema(of, level != LEVEL_NONE);
    tell_users(of);
    if (old && v && !of->p->apply->keeps_versions && old->contract->value.accept != ACCEPT_LATEST &&
        of->at.contract->value.accept != ACCEPT_LATEST)
        tell_older(of, v);
    if (old && of->at.contract->value.accept == ACCEPT_RESOLVABLE && !is_by_types(of))
        tell_writers(of, old);
    change_name_readers(of);
}

static bool is_same(const struct contract *was, const struct contract *now)
{
    return slice_eq(was->value.schema_text, now->value.schema_text) &&
           was->value.check_formats == now->value.check_formats && slice_eq(was->type, now->type);
}

static void plan_values(struct change of, int32_t id, const struct view_topic *old)
{
    const struct view_version *latest = registered_latest(of.subject);
    of.unpacked = old ? &parsed_document(of.p->apply->parsed, old, &of.p->arena)->topic : NULL;
    if (old ? !is_same(of.unpacked, of.at.contract) : latest && latest->schema->id != id)
        plan_change_of(&of, old);
    if (!old)
        tell_registered(&of);
}

static void plan_keys(struct change of, const struct view_topic *old)
{
    const struct view_version *latest = registered_latest(of.subject);
    if (old && contract_key_schema(old->contract) == SCHEMA_BYTES)
        old = NULL;
    bool has_id = of.at.contract->key.framing == FRAMING_CONFLUENT;
    /* Partitioning and compaction use the bytes of a key, including a schema ID in front. */
    bool reframed = old && has_id != (old->contract->key.framing == FRAMING_CONFLUENT);
    if (reframed)
        keys_report_other_bytes(of.p, of.at.index, of.at.contract, "/key/framing",
                                "key.framing changes");
    if (old ? !contract_key_changes(old->contract, of.at.contract) : !latest)
        return;
    struct schema *now = parsed_key_schema(of.p->apply->parsed, of.at.contract);
    of.now = now;
    if (old || latest->schema->id != contract_key_id(of.p, of.subject, of.at.contract, now))
        plan_change_of(&of, old);
    if (now && of.was.schema && !reframed && (has_id || !schema_takes(now, of.was.schema, NULL)))
        keys_report_other_bytes(of.p, of.at.index, of.at.contract, "/key/schema",
                                has_id ? "the key's schema gets a new id"
                                       : "the key's schema changes");
    if (!old)
        tell_registered(&of);
    schema_unref(now);
}

void plan_schemas(struct plan *p, int index, const struct document *d, const struct schema *now,
                  int32_t id, const struct view_topic *old)
{
    const struct view_topic named = {.name = d->name};
    struct change values = {
        .p = p,
        .at = {.index = index, .contract = &d->topic, .first_violation = p->out->violations.n},
        .now = now};
    struct change keys = values;
    values.subject = view_topic_subject(p->v, &named, false);
    keys.subject = view_topic_subject(p->v, &named, true);
    keys.at.is_key = true;
    keys_check_contract(p, index, &d->topic, old);
    if (old && !old->contract)
        old = NULL;
    plan_signed_headers(p, &d->topic);
    if (old) {
        plan_producers(p, old->contract, &d->topic);
        past_versions_check_accept(p, index, &d->topic, old);
        check_framing(&values, old->contract);
        check_framing(&keys, old->contract);
    }
    if (now)
        plan_values(values, id, old);
    record_types_plan(p, &values.at, now, old);
    if (contract_key_schema(&d->topic) != SCHEMA_BYTES)
        plan_keys(keys, old);
}
