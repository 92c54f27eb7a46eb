/* Verifies a proof, and says in sentences what follows from it and what does not. */
#include "base/codec.h"
#include "policy/judge.h"
#include "policy/quarantine.h"
#include "proof/statement.h"

#include <sodium.h>
#include <stdio.h>

enum { SHOWN_MAX_BYTES = 200, SENTENCE_MAX_BYTES = 2048 };

struct reading {
    struct proof_report *report;
    struct arena *arena;
    struct json_doc doc, entry;
    uint32_t record, evidence;
    uint32_t contract; /* the version in force; JSON_NONE: none is known */
    struct proof_record stored;
    struct proof_subject subject;
    bool has_digest; /* the audit entry of that version confirms its text */
    bool redriven;
};

/* Records and audit entries contain text from anyone, which must not control a terminal. */
__attribute__((format(printf, 2, 3))) static void say(struct bytes *to, const char *fmt, ...)
{
    char text[SENTENCE_MAX_BYTES];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        if (*c >= 0x20 && *c < 0x7f)
            bytes_add_u8(to, *c);
        else
            bytes_printf(to, "\\x%02x", *c);
    }
    bytes_add_u8(to, '\n');
}

static const char *text_in(struct reading *x, const struct json_doc *doc, uint32_t object,
                           const char *name)
{
    struct slice s = proof_text(doc, object, name, x->arena);
    return s.n > 0 ? arena_strdup(x->arena, s) : "";
}

static const char *text_of(struct reading *x, uint32_t object, const char *name)
{
    return text_in(x, &x->doc, object, name);
}

static const char *when(struct reading *x, int64_t ms)
{
    char *text = arena_alloc(x->arena, TIME_TEXT_SIZE);
    time_text(ms, text);
    return text;
}

/* A writer's text must not pass for a part of the sentence. */
static const char *quoted(struct reading *x, struct slice s)
{
    char *text = arena_alloc(x->arena, 2 * s.n + 3), *to = text;
    *to++ = '\'';
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\'' || s.p[i] == '\\')
            *to++ = '\\';
        *to++ = (char)s.p[i];
    }
    memcpy(to, "'", 2);
    return text;
}

static const char *shown(struct reading *x, struct slice s)
{
    if (s.p == NULL || s.n == 0)
        return s.p == NULL ? "null" : "empty";
    if (!utf8_valid(s) || memchr(s.p, 0, s.n) != NULL)
        return arena_printf(x->arena, "%zu bytes of binary data", s.n);
    if (s.n <= SHOWN_MAX_BYTES)
        return quoted(x, s);
    return arena_printf(x->arena, "%s... (%zu bytes)", quoted(x, slice_of(s.p, SHOWN_MAX_BYTES)),
                        s.n);
}

static bool same_text(struct reading *x, const char *name)
{
    return strcmp(text_of(x, x->record, name), text_of(x, x->evidence, name)) == 0;
}

/* Both statements are authentic, but they could have been taken from different proofs. */
static bool belong_together(struct reading *x)
{
    return same_text(x, "cluster_id") && same_text(x, "origin") && same_text(x, "origin_id") &&
           slice_eq_str(x->subject.kid, text_of(x, x->evidence, "kid")) &&
           proof_number(&x->doc, x->evidence, "time_ms") == x->subject.time_ms;
}

static void explain_record(struct reading *x)
{
    struct proof_report *r = x->report;
    struct slice of;
    r->topic = arena_copy(x->arena, slice_str(text_of(x, x->record, "topic")));
    r->partition = proof_number(&x->doc, x->record, "partition");
    r->offset = proof_number(&x->doc, x->record, "offset");
    say(&r->proven,
        "On %s, cluster %s had this record in topic %.*s, partition %lld, at offset %lld.",
        text_of(x, x->record, "made"), text_of(x, x->record, "cluster_id"), SLICE_FMT(r->topic),
        (long long)r->partition, (long long)r->offset);
    say(&r->proven, "Its key is %s, and its value is %s.", shown(x, x->stored.r.key),
        shown(x, x->stored.r.value));
    if (slice_eq(r->topic, x->subject.topic)) /* an ordinary topic, whatever its name */
        return;
    if (quarantine_name(r->topic, &of))
        say(&r->proven, "It is in the quarantine, so %.*s did not accept it when it arrived.",
            SLICE_FMT(of));
    else
        say(&r->proven,
            "It is a consumer's copy of a record for %.*s, kept for a retry or as a dead letter.",
            SLICE_FMT(x->subject.topic));
}

/* Returns why the signature does not identify the writer, or NULL. */
static const char *signature_fault(struct reading *x, uint32_t key)
{
    const struct sign_envelope *e = &x->stored.envelope;
    int64_t revoked_ms = proof_time(&x->doc, key, "revoked_at");
    int64_t last_ms = proof_time(&x->doc, key, "not_after");
    uint8_t public_key[32];
    size_t n;
    if (!x->stored.decoded)
        return "its signature is malformed or occurs more than once";
    if (!base64url_get(slice_str(text_of(x, key, "public_key")), public_key, sizeof public_key,
                       &n) ||
        n != sizeof public_key)
        return "the cluster does not know the key that its signature names";
    if (sign_check_context(e, &x->stored.r) != SIGN_OK)
        return "its signature was made for another topic, key or header value";
    if (sign_verify(e, x->stored.r.value, public_key) != SIGN_OK)
        return "its signature does not match the value and the key";
    if (revoked_ms >= 0 && e->iat_ms >= revoked_ms)
        return "by the signer's clock, it was signed after the key had been revoked";
    if (e->iat_ms < proof_time(&x->doc, key, "not_before") || (last_ms >= 0 && e->iat_ms > last_ms))
        return "it was signed outside the key's period of validity";
    return NULL;
}

static void explain_coverage(struct reading *x)
{
    const struct sign_envelope *e = &x->stored.envelope;
    for (size_t i = 0; i < x->stored.r.headers_n; i++) {
        const struct sign_header *h = &x->stored.r.headers[i];
        bool covered = false;
        for (size_t k = 0; k < e->sh_n; k++)
            covered |= slice_eq(e->sh[k], h->name);
        if (covered)
            say(&x->report->proven, "The signature also covers the header %s, which is %s.",
                shown(x, h->name), shown(x, h->value));
        else if (!slice_eq_str(h->name, SIGN_HEADER_NAME))
            say(&x->report->unproven, "Who set the header %s: the signature does not cover it.",
                shown(x, h->name));
    }
}

static void explain_writer(struct reading *x)
{
    struct proof_report *r = x->report;
    const struct sign_envelope *e = &x->stored.envelope;
    uint32_t key = json_get(&x->doc, x->evidence, "key");
    r->is_signed = x->stored.signatures_n > 0;
    const char *fault = r->is_signed ? signature_fault(x, key) : "it is not signed";
    r->holds = !r->is_signed || fault == NULL;
    if (fault != NULL) {
        say(&r->unproven, "Who wrote the record: %s.", fault);
        say(&r->unproven,
            "When it was written: the time that selects the contract is only the writer's claim.");
        return;
    }
    r->kid = arena_copy(x->arena, e->kid);
    say(&r->proven,
        "The producer %s wrote it: the key %.*s signed its topic, key and value at %s by the "
        "producer's clock%s.",
        text_of(x, key, "producer"), SLICE_FMT(e->kid), when(x, e->iat_ms),
        e->path.leaves > 0 ? arena_printf(x->arena, ", in a group of %u", (unsigned)e->path.leaves)
                           : "");
    explain_coverage(x);
    if (proof_time(&x->doc, key, "revoked_at") < 0) {
        say(&r->proven,
            "That time is in the key's period of validity, and the key had not been revoked by %s.",
            text_of(x, x->evidence, "made"));
        return;
    }
    say(&r->proven,
        "That time is in the key's period of validity. The key was revoked later, at %s, with the "
        "reason \"%s\".",
        text_of(x, key, "revoked_at"), text_of(x, key, "reason"));
    say(&r->unproven, "That only the producer had the key before it was revoked.");
}

/* Does the version's period overlap this one? */
static bool overlaps(struct reading *x, uint32_t version, int64_t first_ms, int64_t last_ms)
{
    int64_t until_ms = proof_number(&x->doc, version, "until_ms");
    return proof_number(&x->doc, version, "from_ms") <= last_ms &&
           (until_ms < 0 || until_ms > first_ms);
}

static void explain_schema(struct reading *x, const struct document *d)
{
    const struct sign_record *r = &x->stored.r;
    const struct judge_record headers = {.headers = r->headers, .headers_n = r->headers_n};
    enum framing framing = d->topic.value.framing;
    struct document_errors errors = {0};
    struct schema_problem problem = {0};
    struct frame frame = {.payload = r->value};
    struct schema *schema = NULL;
    if (d->topic.value.format == SCHEMA_BYTES || r->value.p == NULL)
        return;
    struct schema_scratch *scratch = schema_scratch_new();
    if (document_compile(d, &schema, &errors) != 0)
        say(&x->report->unproven,
            "That the value is valid: this program cannot compile the schema.");
    else if ((framing == FRAMING_NONE ||
              frame_read(framing, false, judge_frame_header(&headers, false), r->value, &frame,
                         problem.message, sizeof problem.message)) &&
             schema_validate_indexed(schema, SLICE_NULL,
                                     framing == FRAMING_NONE ? NULL : frame_index(&frame),
                                     &frame.payload, scratch, &problem) == SCHEMA_VALID)
        say(&x->report->proven,
            "The value is valid under the schema of that contract, which is in the file.");
    else
        say(&x->report->unproven,
            "That the value was valid: it does not match the schema of that contract (%s%s%s).%s",
            problem.path, problem.path[0] ? " " : "", problem.message,
            d->topic.value.accept != ACCEPT_LATEST
                ? " The contract also accepts other versions of the schema."
                : "");
    schema_scratch_free(scratch);
    schema_unref(schema);
    document_errors_free(&errors);
}

/* The log does not store the contract's version or the time of arrival. The broker has only checked
 * that the record arrived within the signing window. */
static void explain_neighbours(struct reading *x, int64_t window_ms)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    int64_t time_ms = x->subject.time_ms;
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        if (i != x->contract && overlaps(x, i, time_ms - window_ms, time_ms + window_ms))
            say(&x->report->unproven,
                "That it was not validated under version %lld instead, which applied from %s, "
                "close "
                "enough in time for the signing window. That version is also in the file.",
                (long long)proof_number(&x->doc, i, "version"),
                when(x, proof_number(&x->doc, i, "from_ms")));
}

static void explain_contract(struct reading *x)
{
    struct proof_report *r = x->report;
    struct document_errors errors = {0};
    if (x->contract == JSON_NONE) {
        say(&r->unproven,
            "Which contract applied: %.*s had none at %s, or the cluster no longer keeps that "
            "version.",
            SLICE_FMT(x->subject.topic), when(x, x->subject.time_ms));
        explain_neighbours(x, PROOF_WINDOW_MAX_MS);
        return;
    }
    uint32_t text = json_get(&x->doc, x->contract, "contract");
    r->contract_version = proof_number(&x->doc, x->contract, "version");
    say(&r->proven,
        "At %s, version %lld of the contract of %.*s was in force, in the mode %s. %s applied it "
        "at %s.",
        when(x, x->subject.time_ms), (long long)r->contract_version, SLICE_FMT(x->subject.topic),
        text_of(x, text, "mode"), text_of(x, x->contract, "applied_by"),
        when(x, proof_number(&x->doc, x->contract, "from_ms")));
    struct document *d =
        json_type(&x->doc, text) == JSON_OBJECT ? document_parse(&x->doc, text, &errors) : NULL;
    document_errors_free(&errors);
    if (d == NULL) {
        say(&r->unproven, "That the value is valid: this program cannot read the contract.");
        return;
    }
    if (d->topic.signing.required)
        say(&r->proven, "That contract requires a signature.");
    if (d->topic.mode == MODE_SHADOW || d->topic.mode == MODE_OFF)
        say(&r->unproven,
            "That the broker enforced the contract: its mode lets invalid records pass.");
    explain_schema(x, d);
    explain_neighbours(x, d->topic.signing.window_ms);
    document_free(d);
}

/* Compares the contract with the digest in the entry that applied it, if there is one. */
static int check_digest(struct reading *x, uint32_t version, struct err *err)
{
    uint32_t digests = json_get(&x->entry, json_get(&x->entry, 0, "detail"), "contracts");
    const char *said = text_in(x, &x->entry, digests, arena_strdup(x->arena, x->subject.topic));
    uint32_t contract = json_get(&x->doc, version, "contract");
    uint8_t digest[32];
    char hex[2 * sizeof digest + 1];
    if (said[0] == '\0' || contract == JSON_NONE)
        return 0;
    struct slice text = json_raw(&x->doc, contract);
    crypto_generichash(digest, sizeof digest, text.p, text.n, NULL, 0);
    if (strcmp(said, sodium_bin2hex(hex, sizeof hex, digest, sizeof digest)) != 0)
        return err_set(err, ERR_CORRUPT,
                       "version %lld of the contract differs from its audit entry",
                       (long long)proof_number(&x->doc, version, "version"));
    x->has_digest |= version == x->contract;
    return 0;
}

static int explain_entry(struct reading *x, struct slice line, struct err *err)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    const char *what = NULL;
    struct audit_head before = {0};
    size_t n;
    if (json_parse(&x->entry, line, AUDIT_JSON_LIMITS, NULL) != 0 ||
        !hex_get(slice_str(text_in(x, &x->entry, 0, "prev")), before.hash, sizeof before.hash, &n))
        return err_set(err, ERR_CORRUPT, "an audit entry cannot be read");
    int64_t seq = proof_number(&x->entry, 0, "seq");
    if (seq < 1 || seq > proof_number(&x->doc, x->evidence, "head_seq"))
        return err_set(err, ERR_CORRUPT, "an audit entry is not below the signed head");
    before.seq = (uint64_t)seq - 1;
    int rc = audit_check(&before, line, err);
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE && rc == 0;
         i = json_sibling(&x->doc, list, i)) {
        if (proof_number(&x->doc, i, "catalogue_version") !=
            proof_number(&x->entry, 0, "catalogue_version"))
            continue;
        rc = check_digest(x, i, err);
        what = arena_printf(x->arena, "contract version %lld",
                            (long long)proof_number(&x->doc, i, "version"));
    }
    const char *action = text_in(x, &x->entry, 0, "action"),
               *target = text_in(x, &x->entry, 0, "target");
    x->redriven |= strcmp(action, "redrive") == 0;
    if (what == NULL)
        what = target[0] != '\0' ? target : "several documents";
    say(&x->report->proven, "Audit entry %lld: %s (%s) by %s at %s.", (long long)seq, action, what,
        text_in(x, &x->entry, 0, "principal"), text_in(x, &x->entry, 0, "time"));
    return rc;
}

static int explain_audit(struct reading *x, struct err *err)
{
    struct proof_report *r = x->report;
    uint32_t list = json_get(&x->doc, x->evidence, "audit");
    int64_t omitted = proof_number(&x->doc, x->evidence, "audit_omitted");
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE;
         i = json_sibling(&x->doc, list, i)) {
        int rc = explain_entry(x, json_string(&x->doc, i, x->arena), err);
        if (rc != 0)
            return rc;
    }
    say(&r->proven,
        "The cluster has verified its audit log up to entry %lld, and signed that head: %s.",
        (long long)proof_number(&x->doc, x->evidence, "head_seq"),
        text_of(x, x->evidence, "head_hash"));
    if (x->has_digest)
        say(&r->proven,
            "The contract in the file has the digest that was audited when it was applied.");
    else if (x->contract != JSON_NONE)
        say(&r->unproven,
            "That the contract's text is unchanged since it was applied, except by the cluster's "
            "word. "
            "The audit log has no digest of a contract that was applied before release 0.3.0, was "
            "restored from a backup, or was part of a very large change.");
    if (x->redriven)
        say(&r->unproven,
            "That it was accepted at once: the topic was redriven later, and a redrive "
            "validates records under the contract of its own time.");
    if (omitted > 0)
        say(&r->unproven, "The whole history of the producer: %lld audit entries were left out.",
            (long long)omitted);
    return 0;
}

static int explain(struct reading *x, struct err *err)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    if (!proof_record_read(&x->doc, x->record, x->arena, &x->stored) ||
        json_type(&x->doc, list) != JSON_ARRAY ||
        json_type(&x->doc, json_get(&x->doc, x->evidence, "audit")) != JSON_ARRAY)
        return err_set(err, ERR_INVALID, "a statement is incomplete");
    x->subject = proof_record_subject(&x->stored);
    if (!belong_together(x))
        return err_set(err, ERR_CORRUPT, "the evidence belongs to another record");
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        if (overlaps(x, i, x->subject.time_ms, x->subject.time_ms))
            x->contract = i;
    explain_record(x);
    explain_writer(x);
    explain_contract(x);
    return explain_audit(x, err);
}

int proof_verify(struct slice file, const uint8_t public_key[32], struct proof_report *out,
                 struct err *err)
{
    struct reading x = {.report = out, .arena = &out->arena, .contract = JSON_NONE};
    *out = (struct proof_report){.contract_version = -1};
    arena_init(&out->arena, 0);
    int rc = proof_open(file, public_key, &x.doc, &x.record, &x.evidence, err);
    if (rc == 0)
        rc = explain(&x, err);
    json_free(&x.doc);
    json_free(&x.entry);
    return rc;
}

void proof_report_free(struct proof_report *r)
{
    arena_free(&r->arena);
    bytes_free(&r->proven);
    bytes_free(&r->unproven);
}
