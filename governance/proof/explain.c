/* Verifies a proof, and says in sentences what follows from it and what does not. */
#include "base/codec.h"
#include "proof/reading.h"

#include <sodium.h>

static bool same_text(struct reading *x, const char *name)
{
    return strcmp(reading_text(x, x->record, name), reading_text(x, x->evidence, name)) == 0;
}

/* Both statements are authentic, but they could have been taken from different proofs. */
static bool belong_together(struct reading *x)
{
    return same_text(x, "cluster_id") && same_text(x, "origin") && same_text(x, "origin_id") &&
           slice_eq_str(x->subject.kid, reading_text(x, x->evidence, "kid")) &&
           proof_number(&x->doc, x->evidence, "time_ms") == x->subject.time_ms;
}

static void explain_record(struct reading *x)
{
    struct proof_report *r = x->report;
    r->topic = arena_copy(x->arena, slice_str(reading_text(x, x->record, "topic")));
    r->partition = proof_number(&x->doc, x->record, "partition");
    r->offset = proof_number(&x->doc, x->record, "offset");
    proof_say(&r->proven,
              "On %s, cluster %s had this record in topic %.*s, partition %lld, at offset %lld.",
              reading_text(x, x->record, "made"), reading_text(x, x->record, "cluster_id"),
              SLICE_FMT(r->topic), (long long)r->partition, (long long)r->offset);
    proof_say(&r->proven, "Its key is %s, and its value is %s.", reading_quote(x, x->stored.r.key),
              reading_quote(x, x->stored.r.value));
}

static void explain_arrival(struct reading *x)
{
    struct proof_report *r = x->report;
    const struct proof_record *s = &x->stored;
    r->verdict = s->verdict.n > 0 ? arena_copy(x->arena, s->verdict) : SLICE_NULL;
    r->arrived_ms = s->arrived_ms;
    if (s->place == PROOF_IN_QUARANTINE)
        proof_say(&r->proven, "It is in the quarantine, so %.*s did not accept it when it arrived.",
                  SLICE_FMT(x->subject.topic));
    if (s->place == PROOF_IN_RETRY)
        proof_say(&r->proven,
                  "That topic holds the retries or dead letters of a consumer group of %.*s.",
                  SLICE_FMT(x->subject.topic));
    if (s->copied)
        proof_say(&r->proven, "A link copied it from another cluster.");
    if (s->redriven)
        proof_say(&r->proven, "It is marked as redriven from the quarantine.");
    if (s->arrived_ms >= 0)
        proof_say(&r->proven, "It arrived at %s by the cluster's clock.",
                  reading_time(x, s->arrived_ms));
    if (s->rejected_by >= 0)
        proof_say(&r->proven, "The broker's verdict was %.*s, under version %lld of the contract.",
                  SLICE_FMT(s->verdict), (long long)s->rejected_by);
    else if (s->verdict.n > 0)
        proof_say(&r->proven, "It is marked with the verdict %s.", reading_quote(x, s->verdict));
}

/* For a restore that did not record the time of its backup, as in release 0.3.0. */
static bool is_key_restored(struct reading *x)
{
    uint32_t list = json_get(&x->doc, x->evidence, "audit");
    int64_t version =
        proof_number(&x->doc, json_get(&x->doc, x->evidence, "key"), "catalogue_version");
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        if (json_parse(&x->entry, json_string(&x->doc, i, x->arena), AUDIT_JSON_LIMITS, NULL) ==
                0 &&
            proof_number(&x->entry, 0, "catalogue_version") == version)
            return strcmp(reading_entry_text(x, 0, "action"), "restore.catalogue") == 0;
    return false;
}

/* Compares the contract with the digest in the entry that applied it, if there is one. */
static int check_digest(struct reading *x, uint32_t version, struct err *err)
{
    uint32_t digests = json_get(&x->entry, json_get(&x->entry, 0, "detail"), "contracts");
    const char *said = reading_entry_text(x, digests, arena_strdup(x->arena, x->subject.topic));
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

/* In the log of another site, only the time identifies the entry, unless versions share it. */
static bool has_applied(struct reading *x, uint32_t log, uint32_t version)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    if (log == x->evidence)
        return proof_number(&x->doc, version, "catalogue_version") ==
               proof_number(&x->entry, 0, "catalogue_version");
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE; i = json_sibling(&x->doc, list, i))
        if ((proof_number(&x->doc, i, "from_ms") == proof_time(&x->entry, 0, "time")) !=
            (i == version))
            return false;
    return true;
}

/* The current entry is a recovery or a failover. It can lose the last changes of the catalogue, and
 * keep records that were written after them. */
static void explain_loss(struct reading *x, const char *occasion)
{
    const char *time = reading_entry_text(x, 0, "time");
    int64_t loss_ms = proof_time(&x->entry, 0, "time");
    int64_t record_ms = x->stored.arrived_ms >= 0 ? x->stored.arrived_ms : x->subject.time_ms;
    int64_t until_ms = proof_number(&x->doc, x->contract, "until_ms");
    if (x->subject.kid.n > 0)
        proof_say(&x->report->unproven, "That no revocation was lost %s at %s.", occasion, time);
    if (!x->stored.copied && record_ms <= loss_ms && (until_ms < 0 || until_ms > loss_ms))
        proof_say(&x->report->unproven,
                  "That no change of the contract was lost %s at %s: a lost version may have "
                  "applied to the record.",
                  occasion, time);
}

/* `log` is the evidence, or one of its sites. */
static int explain_entry(struct reading *x, uint32_t log, struct slice line, struct err *err)
{
    uint32_t list = json_get(&x->doc, x->evidence, "contracts");
    const char *what = NULL;
    struct audit_head before = {0};
    size_t n;
    if (json_parse(&x->entry, line, AUDIT_JSON_LIMITS, NULL) != 0 ||
        !hex_get(slice_str(reading_entry_text(x, 0, "prev")), before.hash, sizeof before.hash, &n))
        return err_set(err, ERR_CORRUPT, "an audit entry cannot be read");
    int64_t seq = proof_number(&x->entry, 0, "seq");
    if (seq < 1 || seq > proof_number(&x->doc, log, "head_seq"))
        return err_set(err, ERR_CORRUPT, "an audit entry is not below the signed head");
    before.seq = (uint64_t)seq - 1;
    int rc = audit_check(&before, line, err);
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE && rc == 0;
         i = json_sibling(&x->doc, list, i)) {
        if (!has_applied(x, log, i))
            continue;
        rc = check_digest(x, i, err);
        what = arena_printf(x->arena, "contract version %lld",
                            (long long)proof_number(&x->doc, i, "version"));
    }
    const char *action = reading_entry_text(x, 0, "action"),
               *target = reading_entry_text(x, 0, "target");
    x->topic_redriven |= strcmp(action, "redrive") == 0;
    if (strcmp(action, AUDIT_ACTION_RECOVER) == 0)
        explain_loss(x, "when the catalogue was recovered");
    if (strcmp(action, AUDIT_ACTION_FAILOVER) == 0)
        explain_loss(x, "in the failover");
    if (what == NULL)
        what = target[0] != '\0' ? target : "several documents";
    proof_say(&x->report->proven, "Audit entry %lld%s%s: %s (%s) by %s at %s.", (long long)seq,
              log == x->evidence ? "" : " of site ", reading_text(x, log, "site"), action, what,
              reading_entry_text(x, 0, "principal"), reading_entry_text(x, 0, "time"));
    return rc;
}

static int explain_entries(struct reading *x, uint32_t log, struct err *err)
{
    uint32_t list = json_get(&x->doc, log, "audit");
    int rc = json_type(&x->doc, list) == JSON_ARRAY
                 ? 0
                 : err_set(err, ERR_INVALID, "a statement is incomplete");
    for (uint32_t i = rc == 0 ? json_first(&x->doc, list) : JSON_NONE; i != JSON_NONE && rc == 0;
         i = json_sibling(&x->doc, list, i))
        rc = explain_entry(x, log, json_string(&x->doc, i, x->arena), err);
    return rc;
}

static int explain_sites(struct reading *x, struct err *err)
{
    uint32_t list = json_get(&x->doc, x->evidence, "sites");
    int rc = 0;
    if (json_type(&x->doc, list) != JSON_ARRAY)
        return 0;
    for (uint32_t i = json_first(&x->doc, list); i != JSON_NONE && rc == 0;
         i = json_sibling(&x->doc, list, i)) {
        rc = explain_entries(x, i, err);
        proof_say(&x->report->proven,
                  "The cluster has verified its copy of the audit log of site %s up to entry %lld, "
                  "and signed that head: %s.",
                  reading_text(x, i, "site"), (long long)proof_number(&x->doc, i, "head_seq"),
                  reading_text(x, i, "head_hash"));
    }
    return rc;
}

static int explain_audit(struct reading *x, struct err *err)
{
    struct proof_report *r = x->report;
    int64_t omitted = proof_number(&x->doc, x->evidence, "audit_omitted");
    int rc = explain_sites(x, err);
    if (rc != 0 || (rc = explain_entries(x, x->evidence, err)) != 0)
        return rc;
    proof_say(&r->proven,
              "The cluster has verified its audit log up to entry %lld, and signed that head: %s.",
              (long long)proof_number(&x->doc, x->evidence, "head_seq"),
              reading_text(x, x->evidence, "head_hash"));
    if (x->has_digest)
        proof_say(&r->proven,
                  "The contract in the file has the digest that was audited when it was applied.");
    else if (x->contract != JSON_NONE)
        proof_say(
            &r->unproven,
            "That the contract's text is unchanged since it was applied, except by the cluster's "
            "word. "
            "The audit log has no digest of a contract that was applied before release 0.3.0, was "
            "restored from a backup, or was part of a very large change.");
    if (x->topic_redriven && !x->stored.copied && !x->stored.redriven && x->stored.arrived_ms < 0)
        proof_say(&r->unproven,
                  "That it was accepted at once: the topic was redriven later, and a redrive "
                  "validates records under the contract of its own time.");
    if (omitted > 0)
        proof_say(&r->unproven,
                  "The whole history of the producer: %lld audit entries were left out.",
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
    x->key_restored = is_key_restored(x);
    explain_record(x);
    explain_arrival(x);
    proof_explain_writer(x);
    if (x->stored.copied)
        proof_say(&x->report->unproven,
                  "That it is valid: no contract applies to a copied record.");
    else
        proof_explain_contract(x);
    if (x->report->kid.n > 0 && x->stored.arrived_ms < 0 && !x->key_checked &&
        proof_time(&x->doc, json_get(&x->doc, x->evidence, "key"), "revoked_at") >= 0)
        proof_say(&x->report->unproven,
                  "That it arrived before the revocation: the broker may not have checked the key, "
                  "and a signer can choose an earlier time.");
    if (json_get(&x->doc, x->evidence, "unconfirmed") != JSON_NONE)
        proof_say(&x->report->unproven,
                  "That the file has every revocation and contract version: no majority had "
                  "confirmed the catalogue of the node that made it. Ask for a new proof.");
    return explain_audit(x, err);
}

int proof_verify(struct slice file, const uint8_t public_key[32], struct proof_report *out,
                 struct err *err)
{
    struct reading x = {
        .report = out, .arena = &out->arena, .contract = JSON_NONE, .ruled_out = JSON_NONE};
    size_t rotations = 0;
    *out = (struct proof_report){.contract_version = -1, .arrived_ms = -1};
    arena_init(&out->arena, 0);
    int rc = proof_open(file, public_key, &x.doc, &x.record, &x.evidence, &rotations, err);
    if (rc == 0)
        rc = explain(&x, err);
    if (rc == 0 && rotations > 0)
        proof_say(
            &out->proven,
            "The cluster signed with a later key, for which the given key vouches through %zu %s.",
            rotations, rotations == 1 ? "rotation" : "rotations");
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
