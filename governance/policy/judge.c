/* The rules over one record, in their order. Each is a function that says pass, fail or skip; the
 * judge stops at the first that fails, explain runs them all. A rule that needs what an earlier one
 * found (the decoded signature, its key) skips when that is not there. */
#include "policy/judge.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "policy/attachments.h"
#include "policy/conversion.h"
#include "policy/foreign_signature.h"
#include "policy/frameworks.h"
#include "policy/judge_seen.h"
#include "policy/masks/personal.h"
#include "policy/policy.h"
#include "policy/record_age.h"
#include "policy/rules/internal.h"
#include "policy/schema_header.h"
#include "policy/scratch.h"
#include "sign/cache.h"
#include "sign/decoder.h"

#include <stdio.h>

struct judge {
    const struct judge_context *ctx;
    const struct judge_record *rec;
    struct judge_scratch *scratch;
    struct verdict *verdict; /* filled by a rule that fails */
    char *note;              /* NULL unless explaining; NOTE_SIZE bytes */
    struct slice header;     /* the signature header's value */
    bool decoded;            /* scratch->decoder.envelope holds */
    bool has_key;
    struct judge_key key;
};

enum { NOTE_SIZE = sizeof((struct judge_step *)0)->note };
enum outcome { PASS, FAIL, SKIP };

static struct sign_record signed_record(const struct judge *j)
{
    return (struct sign_record){j->ctx->topic, j->rec->key, j->rec->value, j->rec->headers,
                                j->rec->headers_n};
}

static enum outcome skip(struct judge *j, const char *why)
{
    if (j->note != NULL)
        (void)snprintf(j->note, NOTE_SIZE, "%s", why);
    return SKIP;
}

static enum outcome fail(struct judge *j, enum verdict_code code, const char *rule,
                         struct slice path, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

static enum outcome fail(struct judge *j, enum verdict_code code, const char *rule,
                         struct slice path, const char *fmt, ...)
{
    struct verdict *v = j->verdict;
    va_list ap;
    v->code = code;
    (void)snprintf(v->rule, sizeof v->rule, "%s", rule);
    (void)snprintf(v->path, sizeof v->path, "%.*s", SLICE_FMT(path));
    va_start(ap, fmt);
    (void)vsnprintf(v->detail, sizeof v->detail, fmt, ap);
    va_end(ap);
    const struct sign_record r = signed_record(j);
    if (j->decoded)
        foreign_signature_advise(j->ctx->contract, &j->scratch->decoder.envelope, &r, v);
    return FAIL;
}

static enum outcome rule_size(struct judge *j)
{
    int64_t limit = j->ctx->contract->record_limit_bytes;
    if ((uint64_t)j->rec->size_bytes <= (uint64_t)limit)
        return PASS;
    char most[TIME_TEXT_SIZE];
    size_text(limit, most);
    return fail(j, VERDICT_RECORD_TOO_LARGE, "limits.record", SLICE_NULL,
                "is %zu bytes; at most %s", j->rec->size_bytes, most);
}

/* Seconds where milliseconds are meant lie in January 1970. */
static bool looks_like_seconds(int64_t time_ms, int64_t now_ms)
{
    int64_t day_s = 86400, now_s = now_ms / 1000;
    return time_ms > now_s - 3650 * day_s && time_ms < now_s + day_s;
}

static enum outcome rule_time(struct judge *j)
{
    const struct contract *c = j->ctx->contract;
    if (c->timestamp.source == TIMESTAMP_APPEND || j->ctx->handed_back)
        return skip(j, "the broker sets the timestamp");
    int64_t past_ms = contract_past_ms(c), time = j->rec->timestamp_ms;
    int64_t now = judge_came_ms(j->ctx);
    if (j->ctx->expires_by_timestamp && contract_rejected_as_expired(c, time, j->ctx->now_ms))
        return fail(j, VERDICT_TIMESTAMP_PAST, "timestamp.past", SLICE_NULL,
                    "the record is older than retention.time, and would be deleted; such records "
                    "are accepted once every node runs release 0.8.0 or a later one");
    if (past_ms < 0 || (time >= 0 && now - time <= past_ms))
        return PASS;
    if (time < 0)
        return fail(j, VERDICT_TIMESTAMP_PAST, "timestamp.past", SLICE_NULL,
                    "the record has no timestamp");
    char when[TIME_TEXT_SIZE], most[TIME_TEXT_SIZE];
    time_text(time, when);
    duration_text(past_ms, most);
    return fail(j, VERDICT_TIMESTAMP_PAST, "timestamp.past", SLICE_NULL,
                "the record's time is %s; at most %s ago is allowed%s", when, most,
                looks_like_seconds(time, now)
                    ? "; this looks like seconds, but Kafka uses milliseconds"
                    : "");
}

static enum outcome rule_tombstone(struct judge *j)
{
    const struct contract *c = j->ctx->contract;
    if (j->rec->value.p != NULL || contract_allows_tombstones(c))
        return PASS;
    if (c->value.tombstones == TOMBSTONES_REFUSE)
        return fail(j, VERDICT_TOMBSTONE_FORBIDDEN, "value.tombstones", SLICE_NULL,
                    "null values (tombstones) are allowed only with value.tombstones: allow");
    return fail(j, VERDICT_TOMBSTONE_FORBIDDEN, "retention.cleanup", SLICE_NULL,
                "null values (tombstones) are allowed only if cleanup is compact, or with "
                "value.tombstones: allow");
}

/* ---- a value or key under a schema ---- */

/* The schema that it names. */
static enum outcome named_schema(struct judge *j, bool is_key, enum framing framing,
                                 struct slice data, struct frame *frame, struct schema **schema)
{
    const struct judge_context *ctx = j->ctx;
    const char *rule = is_key ? "key.framing" : "value.framing";
    struct judge_named named;
    struct slice header = schema_header_choose(ctx, j->rec, is_key, data, j->scratch->schema);
    if (!frame_read(framing, is_key, header, data, frame, named.detail, sizeof named.detail))
        return fail(j, VERDICT_SCHEMA_MISSING, rule, SLICE_NULL, "%s", named.detail);
    named.index = *frame_index(frame);
    if (!judge_has_seen(ctx, is_key, &frame->name, named.index)) {
        ctx->find_schema(ctx->find_schema_arg, is_key, &frame->name, &named);
        if (named.code != VERDICT_ACCEPTED)
            return fail(j, named.code, rule, SLICE_NULL, "%s", named.detail);
        judge_note_seen(ctx, is_key, &frame->name, &named);
    }
    *schema = ctx->seen->schema[is_key];
    if (framing == FRAMING_CONFLUENT && header.p != NULL &&
        schema_header_contradicts(ctx, is_key, header, frame, *schema))
        return fail(j, VERDICT_SCHEMA_WRONG_SUBJECT, rule, SLICE_NULL,
                    "the header %s names another schema than the prefix (%d), and deserializers "
                    "prefer the header: remove it, as it may have been copied from another record",
                    is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER, frame->name.id);
    return PASS;
}

/* Older versions are compiled as the registry has them, for whatever contract. */
static struct slice type_beside(const struct judge *j, bool is_key, const struct schema *schema)
{
    return is_key || schema == j->ctx->schema ? SLICE_NULL : j->ctx->contract->type;
}

/* Where `accept` lets older versions count, one of these may take a value without a name. */
static struct schema *older_takes(struct judge *j, bool is_key, struct slice payload)
{
    const struct judge_context *ctx = j->ctx;
    if (!contract_falls_back(ctx->contract, is_key) || ctx->older_schema == NULL)
        return NULL;
    struct schema *older;
    for (size_t i = 0; (older = ctx->older_schema(ctx->find_schema_arg, is_key, i)) != NULL; i++)
        if (schema_validate_indexed(older, type_beside(j, is_key, older), NULL, &payload,
                                    j->scratch->schema, NULL) == SCHEMA_VALID)
            break;
    return older;
}

/* A serializer for schema registries has written what the contract takes for the bare payload. */
static bool is_framed(struct judge *j, const struct schema *schema, struct slice data, int32_t *id)
{
    struct slice rest = data;
    if (data.n > FRAME_PREFIX_BYTES)
        rest = slice_of(data.p + FRAME_PREFIX_BYTES, data.n - FRAME_PREFIX_BYTES);
    return frame_has_prefix(data, id) &&
           schema_validate_indexed(schema, SLICE_NULL, &rest, &rest, j->scratch->schema, NULL) ==
               SCHEMA_VALID;
}

static enum schema_verdict validate(struct judge *j, bool is_key, const struct schema *schema,
                                    struct frame *frame, bool bare, struct schema_problem *problem)
{
    return schema_validate_indexed(schema, type_beside(j, is_key, schema),
                                   bare ? NULL : frame_index(frame), &frame->payload,
                                   j->scratch->schema, problem);
}

/* It broke its schema: where, and why that may be. */
static enum outcome tell_invalid(struct judge *j, bool is_key, const struct schema *schema,
                                 struct frame *frame, bool bare)
{
    struct schema_problem problem = {0};
    const char *what = is_key ? "key" : "value";
    char rule[sizeof j->verdict->rule];
    int32_t id;
    struct slice payload = frame->payload;
    enum schema_verdict v = validate(j, is_key, schema, frame, bare, &problem);
    bool malformed = v == SCHEMA_MALFORMED;
    enum verdict_code code = malformed ? VERDICT_PAYLOAD_MALFORMED : VERDICT_PAYLOAD_INVALID;
    if (is_key)
        code = VERDICT_KEY_INVALID;
    if (bare && is_framed(j, schema, payload, &id))
        return fail(j, code, is_key ? "key.framing" : "value.framing", SLICE_NULL,
                    "the %s begins with a schema's id (%d), as serializers for schema registries "
                    "write it: set %s.framing: confluent in the contract, or use a plain "
                    "serializer",
                    what, id, what);
    (void)snprintf(rule, sizeof rule, "%s.%s%s", what, malformed ? "format" : "schema#",
                   malformed ? "" : problem.rule);
    return fail(j, code, rule, slice_str(problem.path), "%s%s", is_key ? "the key: " : "",
                problem.message);
}

static enum outcome by_schema(struct judge *j, bool is_key, struct slice data)
{
    const struct contract *c = j->ctx->contract;
    enum framing framing = is_key ? c->key.framing : c->value.framing;
    struct schema *schema = is_key ? j->ctx->key_schema : j->ctx->schema;
    bool bare = framing == FRAMING_NONE;
    struct frame frame = {.payload = data};
    if (!bare && named_schema(j, is_key, framing, data, &frame, &schema) != PASS)
        return FAIL;
    struct rule_payload *taken = &j->scratch->rules.payload[is_key];
    *taken = (struct rule_payload){schema, frame, !bare};
    if (validate(j, is_key, schema, &frame, bare, NULL) == SCHEMA_VALID ||
        (bare && (taken->schema = older_takes(j, is_key, data)) != NULL))
        return PASS;
    return tell_invalid(j, is_key, schema, &taken->frame, bare);
}

/* ---- the rules ---- */

static enum outcome check_key_with(struct judge *j, enum contract_window window)
{
    struct slice key;
    if (!frameworks_strip_window(window, j->rec->key, &key))
        return fail(j, VERDICT_KEY_INVALID, "key.window", SLICE_NULL,
                    "the key does not end in the window that key.window declares");
    if (j->ctx->contract->key.format == KEY_STRING && !utf8_valid(key))
        return fail(j, VERDICT_KEY_INVALID, "key.format", SLICE_NULL, "the key is not UTF-8 text");
    return j->ctx->key_schema ? by_schema(j, true, key) : PASS;
}

/* A binary key, such as a long, can also end in what looks like a window. What precedes that is
 * empty or has zeros, and so passes for text. */
static bool has_window(struct judge *j, enum contract_window window)
{
    struct slice key;
    return frameworks_strip_window(window, j->rec->key, &key) && key.n > 0 &&
           (j->ctx->contract->key.format != KEY_STRING || !slice_find(key, '\0')) &&
           check_key_with(j, window) == PASS;
}

/* The key.window that would accept the key, or NULL. */
static const char *find_window(const struct judge *j)
{
    struct verdict unused;
    struct judge trial = *j;
    trial.verdict = &unused;
    return has_window(&trial, KEY_WINDOW_SESSION) ? "session"
           : has_window(&trial, KEY_WINDOW_TIME)  ? "time"
                                                  : NULL;
}

static enum outcome rule_key(struct judge *j)
{
    const struct contract *c = j->ctx->contract;
    if (j->rec->key.p == NULL) {
        if (c->key.required)
            return fail(j, VERDICT_KEY_REQUIRED, "key.required", SLICE_NULL,
                        "the contract requires a key");
        if (c->retention.cleanup != CLEANUP_DELETE)
            return fail(j, VERDICT_KEY_REQUIRED, "retention.cleanup", SLICE_NULL,
                        "a compacted topic requires a key");
        return PASS;
    }
    if ((frameworks_infers_window(c, j->rec->key) && find_window(j) != NULL) ||
        check_key_with(j, c->key.window) == PASS)
        return PASS;
    const char *window = find_window(j);
    if (window == NULL)
        return FAIL;
    return fail(j, VERDICT_KEY_INVALID, "key.window", SLICE_NULL,
                "the key ends in a window, as Kafka Streams writes it for a windowed aggregation: "
                "set key.window: %s in the contract",
                window);
}

static enum outcome rule_headers(struct judge *j)
{
    const struct name_list *names = &j->ctx->contract->headers_required;
    /* The broker tests this first and in every mode, so it is only explained here. */
    if (j->note != NULL && !j->ctx->handed_back &&
        personal_rejects(j->ctx->topic, j->rec->headers, j->rec->headers_n, j->verdict))
        return FAIL;
    for (size_t i = 0; i < names->n; i++) {
        bool found = false;
        for (size_t k = 0; k < j->rec->headers_n && !found; k++)
            found = j->rec->headers[k].value.p != NULL &&
                    slice_eq(j->rec->headers[k].name, names->item[i]);
        if (!found)
            return fail(j, VERDICT_HEADER_MISSING, "headers.required", names->item[i],
                        "the contract requires this header, with a value");
    }
    return PASS;
}

static bool has_header_value(const struct judge *j, struct slice name)
{
    for (size_t k = 0; k < j->rec->headers_n; k++)
        if (j->rec->headers[k].value.n > 0 && slice_eq(j->rec->headers[k].name, name))
            return true;
    return false;
}

/* Whether the id was stored before is the broker's question: here only that there is one. */
static enum outcome rule_once(struct judge *j)
{
    const struct contract *c = j->ctx->contract;
    struct slice name = c->once.id == ONCE_HEADER ? c->once.header : SLICE_LIT(SIGN_HEADER_NAME);
    char window[TIME_TEXT_SIZE];
    if (c->once.id == ONCE_CLOUDEVENT)
        name = slice_str(has_header_value(j, SLICE_LIT("ce_source")) ? "ce_id" : "ce_source");
    bool found = c->once.id == ONCE_NONE || has_header_value(j, name);
    if (!found && c->once.id != ONCE_SIGNATURE)
        return fail(j, VERDICT_HEADER_MISSING,
                    c->once.id == ONCE_HEADER ? "once.header" : "once.id", name,
                    "the contract deduplicates by this header, so it must have a value");
    if (!found)
        return skip(j, "the record is not signed, so it has no id and is stored each time");
    if (j->note != NULL && c->once.id != ONCE_NONE) {
        duration_text(c->once.window_ms, window);
        (void)snprintf(j->note, NOTE_SIZE,
                       "it has an id; if the %s has stored that within %s, the record is "
                       "acknowledged and not stored again",
                       c->once.replay == REPLAY_TOPIC ? "topic" : "partition", window);
    }
    return PASS;
}

/* Only the broker knows which stored objects exist. It validates again if one is missing. */
static enum outcome rule_attachments(struct judge *j)
{
    size_t count = 0;
    if (!attachments_are_allowed(j->ctx->contract))
        return PASS;
    for (size_t k = 0; k < j->rec->headers_n; k++)
        if (slice_eq_nocase(j->rec->headers[k].name, SLICE_LIT(ATTACHMENT_HEADER)) &&
            !attachments_validate(j->ctx->contract, j->rec->headers[k].value,
                                  j->ctx->missing_objects, &count, j->verdict))
            return FAIL;
    if (count > 0 && j->note != NULL)
        (void)snprintf(j->note, NOTE_SIZE,
                       "whether a stored object exists is checked when the record is sent");
    return PASS;
}

static struct slice signature_name(void)
{
    return slice_str(SIGN_HEADER_NAME);
}

/* Present when it must be, once. Without one, the connection's principal must be granted. */
static enum outcome rule_present(struct judge *j)
{
    const struct sign_record r = signed_record(j);
    if (foreign_signature_is_ignored(j->ctx->contract, &r))
        return skip(j, "the signature is foreign, so the record counts as unsigned");
    size_t found = 0;
    for (size_t i = 0; i < j->rec->headers_n; i++) {
        if (slice_eq_str(j->rec->headers[i].name, SIGN_HEADER_NAME)) {
            j->header = j->rec->headers[i].value;
            found++;
        }
    }
    if (found > 1) {
        j->header = SLICE_NULL;
        return fail(j, VERDICT_SIGNATURE_DUPLICATE, "signing", signature_name(), "occurs %zu times",
                    found);
    }
    if (found == 1 && j->header.p == NULL)
        return fail(j, VERDICT_SIGNATURE_MALFORMED, "signing", signature_name(),
                    "the signature header is null");
    if (found == 0 && j->ctx->contract->signing.required)
        return fail(j, VERDICT_SIGNATURE_MISSING, "signing.required", SLICE_NULL,
                    "the contract requires a signature in the header " SIGN_HEADER_NAME);
    return found == 0 ? skip(j, "the record is not signed and need not be") : PASS;
}

static enum outcome rule_principal(struct judge *j)
{
    if (j->header.p != NULL)
        return skip(j, "the record is signed, so the key's producer is checked");
    if (j->ctx->contract->signing.required)
        return skip(j, "the contract requires a signature, so the key's producer is checked");
    if (j->ctx->principal_granted)
        return PASS;
    return fail(j, VERDICT_WRITE_NOT_GRANTED, "producer.principals", SLICE_NULL,
                "no producer with the principal %.*s is granted this topic",
                (int)(j->ctx->principal.n < 100 ? j->ctx->principal.n : 100),
                (const char *)j->ctx->principal.p);
}

static enum outcome rule_decode(struct judge *j)
{
    char detail[128];
    if (j->header.p == NULL)
        return skip(j, "no signature");
    switch (sign_decoder_next(&j->scratch->decoder, j->header, detail)) {
    case SIGN_OK:
        j->decoded = true;
        if (j->scratch->decoder.envelope.path.leaves == 0 ||
            j->ctx->contract->signing.groups == GROUPS_ALLOW)
            return PASS;
        return fail(j, VERDICT_SIGNATURE_ALGORITHM, "signing.groups", signature_name(),
                    "a group signature is accepted only with signing.groups: allow");
    case SIGN_ALGORITHM:
        return fail(j, VERDICT_SIGNATURE_ALGORITHM, "signing", signature_name(), "%s", detail);
    default:
        return fail(j, VERDICT_SIGNATURE_MALFORMED, "signing", signature_name(), "%s", detail);
    }
}

/* The kid in messages, cut to what a key id may be. */
#define KID(e) (int)((e)->kid.n < 96 ? (e)->kid.n : 96), (const char *)(e)->kid.p

static enum outcome rule_signing_key(struct judge *j)
{
    const struct sign_envelope *e = &j->scratch->decoder.envelope;
    if (!j->decoded)
        return skip(j, "no readable signature");
    if (!j->ctx->find_key(j->ctx->find_key_arg, e->kid, &j->key))
        return fail(j, VERDICT_SIGNATURE_KEY_UNKNOWN, "producer.keys", signature_name(),
                    "no producer has the key %.*s", KID(e));
    if (j->key.producer->deleted && !j->ctx->handed_back)
        return fail(j, VERDICT_SIGNATURE_KEY_UNKNOWN, "producer.keys", signature_name(),
                    "no producer has the key %.*s: it was retired when its Producer was deleted",
                    KID(e));
    const struct producer_key *key = j->key.key;
    j->has_key = true;
    if (key->state == KEY_REVOKED)
        return fail(j, VERDICT_SIGNATURE_KEY_REVOKED, "producer.keys", signature_name(),
                    "the key %.*s was revoked", KID(e));
    char when[TIME_TEXT_SIZE];
    int64_t used_ms = j->ctx->handed_back ? e->iat_ms : j->ctx->now_ms;
    if (key->not_before_ms != 0 && used_ms < key->not_before_ms) {
        time_text(key->not_before_ms, when);
        return fail(j, VERDICT_SIGNATURE_KEY_INACTIVE, "producer.keys", signature_name(),
                    "the key %.*s is not valid before %s", KID(e), when);
    }
    if (key->not_after_ms != 0 && used_ms > key->not_after_ms) {
        time_text(key->not_after_ms, when);
        return fail(j, VERDICT_SIGNATURE_KEY_INACTIVE, "producer.keys", signature_name(),
                    "the key %.*s is not valid after %s", KID(e), when);
    }
    return PASS;
}

static enum outcome rule_grant(struct judge *j)
{
    if (!j->has_key)
        return skip(j, "no known key");
    const struct name_list *grants = &j->key.producer->topics;
    for (size_t i = 0; i < grants->n; i++)
        if (policy_grant_covers(grants->item[i], j->ctx->topic))
            return PASS;
    return fail(j, VERDICT_SIGNATURE_NOT_GRANTED, "producer.topics", signature_name(),
                "the producer %.*s is not granted this topic", SLICE_FMT(j->key.producer->name));
}

/* Is iat within the window around `other`? */
static enum outcome compare_times(struct judge *j, int64_t other_ms, const char *whose)
{
    int64_t iat = j->scratch->decoder.envelope.iat_ms;
    int64_t window = j->ctx->contract->signing.window_ms;
    char apart[TIME_TEXT_SIZE], most[TIME_TEXT_SIZE];
    /* iat is 0 to 2^53, other whatever a batch says: bounded below, no subtraction overflows. */
    int64_t other = other_ms < -1 ? -1 : other_ms;
    bool late = other > iat;
    int64_t distance = late ? other - iat : iat - other;
    if (distance <= window)
        return PASS;
    duration_text(distance, apart);
    duration_text(window, most);
    return fail(j, late ? VERDICT_SIGNATURE_EXPIRED : VERDICT_SIGNATURE_FUTURE, "signing.window",
                signature_name(), "the signature's time is %s %s %s; at most %s", apart,
                late ? "before" : "after", whose, most);
}

static enum outcome rule_window(struct judge *j)
{
    if (!j->decoded)
        return skip(j, "no readable signature");
    if (j->ctx->handed_back)
        return skip(j, "it was within the window when it was stored");
    enum outcome o = compare_times(j, judge_came_ms(j->ctx), "the broker's");
    if (o != PASS || j->ctx->contract->timestamp.source == TIMESTAMP_APPEND)
        return o; /* the record's own time is not kept */
    return compare_times(j, j->rec->timestamp_ms, "the record's");
}

static enum outcome rule_context(struct judge *j)
{
    if (!j->decoded)
        return skip(j, "no readable signature");
    const struct name_list *must = &j->ctx->contract->signing.headers;
    const struct sign_envelope *e = &j->scratch->decoder.envelope;
    for (size_t i = 0; i < must->n; i++) {
        bool found = false;
        for (size_t k = 0; k < e->sh_n && !found; k++)
            found = slice_eq(e->sh[k], must->item[i]);
        if (!found)
            return fail(j, VERDICT_SIGNATURE_CONTEXT, "signing.headers", must->item[i],
                        "the signature does not cover this header");
    }
    struct sign_record r = signed_record(j);
    if (sign_check_context(e, &r) == SIGN_OK)
        return PASS;
    char names[160] = "";
    for (size_t k = 0, n = 0; k < e->sh_n && n < sizeof names; k++)
        n += (size_t)snprintf(names + n, sizeof names - n, "%s%.*s",
                              k ? ", " : "; covered headers: ", SLICE_FMT(e->sh[k]));
    return fail(j, VERDICT_SIGNATURE_CONTEXT, "signing", signature_name(),
                "the signature was made for another topic, key or header value%s%s", names,
                strlen(names) == sizeof names - 1 ? "..." : "");
}

static enum outcome rule_schema(struct judge *j)
{
    if (j->ctx->schema == NULL)
        return skip(j, "the format is bytes");
    if (j->rec->value.p == NULL)
        return skip(j, "the value is null");
    return by_schema(j, false, j->rec->value);
}

/* rule_signing_key runs for every record, so the cache cannot delay a revocation. */
static enum sign_status verify(struct judge_scratch *s, struct slice value, const uint8_t *key)
{
    if (s->decoder.envelope.path.leaves == 0)
        return sign_verify_with(&s->decoder.envelope, value, key, &s->message);
    if (s->cache == NULL)
        s->cache = sign_cache_new(s->roots);
    return sign_cache_verify(s->cache, &s->decoder.envelope, value, key);
}

static enum outcome rule_verify(struct judge *j)
{
    const struct sign_envelope *e = &j->scratch->decoder.envelope;
    if (!j->decoded || !j->has_key)
        return skip(j, j->decoded ? "no known key" : "no readable signature");
    if (verify(j->scratch, j->rec->value, j->key.key->public_key) == SIGN_OK)
        return PASS;
    return fail(j, VERDICT_SIGNATURE_INVALID, "signing", signature_name(),
                "the value%s was altered after signing, or signed with another key than %.*s",
                e->path.leaves > 0 ? " or its proof" : "", KID(e));
}

static const struct {
    const char *name;
    enum outcome (*run)(struct judge *j);
} rules[] = {
    {"record.size", rule_size},
    {"timestamp", rule_time},
    {"tombstone", rule_tombstone},
    {"key", rule_key},
    {"headers", rule_headers},
    {"signature.present", rule_present},
    {"write.grant", rule_principal},
    {"signature.format", rule_decode},
    {"signature.key", rule_signing_key},
    {"signature.grant", rule_grant},
    {"signature.window", rule_window},
    {"signature.context", rule_context},
    {"value.schema", rule_schema},
    {"signature.verify", rule_verify},
    {"attachments", rule_attachments}, /* explain shows these two only if the contract has them */
    {"once", rule_once},
};

enum { RULES = sizeof rules / sizeof rules[0] };
_Static_assert(RULES + (int)RULE_SET_MAX < JUDGE_STEPS_MAX, "explain has a step for every rule");

static struct rule_input input_of(const struct judge *j, uint32_t invalid)
{
    return (struct rule_input){j->ctx, j->rec, j->scratch->rules.payload,
                               j->has_key ? j->key.producer : NULL, invalid};
}

enum verdict_code judge_record(const struct judge_context *ctx, const struct judge_record *rec,
                               struct judge_scratch *scratch, struct verdict *verdict,
                               struct judge_signature *signature)
{
    struct judge j = {.ctx = ctx, .rec = rec, .scratch = scratch, .verdict = verdict};
    signature->present = false;
    scratch->rules.shadowed_n = 0;
    verdict->code = VERDICT_ACCEPTED;
    verdict->rule[0] = verdict->path[0] = verdict->detail[0] = '\0';
    if (ctx->contract->mode == MODE_OFF)
        return VERDICT_ACCEPTED;
    for (size_t i = 0; i < RULES; i++) {
        if (rules[i].run(&j) == FAIL) {
            ASSERT(verdict->code != VERDICT_ACCEPTED);
            return verdict->code;
        }
    }
    if (ctx->rules) {
        struct rule_input in = input_of(&j, 0);
        if (!judge_rules(&in, &scratch->rules, verdict))
            return verdict->code;
    }
    if (j.decoded) {
        const struct sign_envelope *e = &scratch->decoder.envelope;
        signature->present = true;
        signature->kid_hash = judge_kid_hash(e->kid);
        memcpy(signature->jti, e->jti, sizeof signature->jti);
        signature->iat_ms = e->iat_ms;
    }
    return VERDICT_ACCEPTED;
}

size_t judge_shadowed(const struct judge_scratch *scratch, const struct verdict **out)
{
    *out = scratch->rules.shadowed;
    return scratch->rules.shadowed_n;
}

size_t judge_explain(const struct judge_context *ctx, const struct judge_record *rec,
                     struct judge_scratch *scratch, struct judge_step steps[JUDGE_STEPS_MAX])
{
    struct judge j = {.ctx = ctx, .rec = rec, .scratch = scratch};
    uint32_t invalid = 0;
    size_t n = 0;
    for (size_t i = 0; i < RULES; i++) {
        if ((rules[i].run == rule_attachments && !attachments_are_allowed(ctx->contract)) ||
            (rules[i].run == rule_once && ctx->contract->once.id == ONCE_NONE))
            continue;
        struct judge_step *step = &steps[n++];
        memset(step, 0, sizeof *step);
        (void)snprintf(step->rule, sizeof step->rule, "%s", rules[i].name);
        j.verdict = &step->verdict;
        j.note = step->note;
        enum outcome o = ctx->contract->mode == MODE_OFF ? skip(&j, "the contract's mode is off")
                                                         : rules[i].run(&j);
        if (o == PASS)
            step->outcome = JUDGE_PASS;
        else
            step->outcome = o == FAIL ? JUDGE_FAIL : JUDGE_SKIP;
        if (o == FAIL && (rules[i].run == rule_key || rules[i].run == rule_schema))
            invalid |= 1u << (rules[i].run == rule_key ? RULE_KEY : RULE_VALUE);
    }
    if (ctx->rules)
        n += judge_rules_explain(input_of(&j, invalid), &scratch->rules, steps + n);
    return n;
}
