#include "commands/records/sample.h"

#include "base/mem.h"
#include "commands/records/accepted_schemas.h"
#include "commands/records/internal.h"
#include "os/clock.h"
#include "policy/foreign_signature.h"
#include "policy/masks/personal.h"
#include "policy/partitioner.h"
#include "policy/record_age.h"

enum { WHO_MAX = 20, WAIT_MS = 2000, TROUBLE_MS = 20000 /* enough for an election */ };

struct who {
    char name[80];
    uint64_t n;
};

struct sample {
    struct judge_context ctx;
    struct judge_seen seen;
    struct judge_scratch *scratch;
    struct sign_header *header; /* headers of the record being validated */
    size_t headers_cap;
    struct judge_step *step; /* JUDGE_STEPS_MAX */
    struct sample_report *report;
    struct shown_sample *shown; /* NULL: the contract has no show or pseudonyms */
    uint64_t judged, refused;
    int32_t partitions_n;              /* before the change */
    uint64_t misplaced_n, fit_fewer_n; /* the latter would fit a lower number of partitions */
    uint64_t old_n;                    /* older by now than timestamp.past allows */
    struct key_tally keys;
    struct who who[WHO_MAX]; /* on overflow, the last entry counts the rest */
    size_t who_n;
    struct bytes first;
    char untried[RULE_ID_SIZE]; /* the first enforced rule that stored records cannot answer */
};

/* The validation rules that depend only on the record and the contract. The others depend on the
 * arrival time, the connection, or the keys valid at that time. */
static const char *const rules[] = {
    "record.size", "tombstone", "key", "headers", "signature.present", "value.schema",
};

/* The fields that these rules read. */
static const char *const fields[] = {
    "/type",
    "/value/format",
    "/value/schema",
    "/value/formats",
    "/value/unknown_fields",
    "/value/framing",
    "/value/accept",
    "/value/fallback",
    "/value/tombstones",
    "/value/protovalidate",
    "/key/format",
    "/key/required",
    "/key/schema",
    "/key/framing",
    "/headers/required",
    "/signing/required",
    "/retention/cleanup",
    "/limits/record",
    "/timestamp/future",
    "/mode",
    "/rules",
};

static bool is_among(const char *name, const char *const *list, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(list[i], name) == 0)
            return true;
    return false;
}

bool sample_depends_on(const char *pointer)
{
    return slice_starts(slice_str(pointer), SLICE_LIT("/rules/")) ||
           slice_starts(slice_str(pointer),
                        SLICE_LIT("/personal")) || /* masks withhold invalid records */
           is_among(pointer, fields, sizeof fields / sizeof fields[0]);
}

/* A signature's key ID is PRODUCER/KEY. The signature is not verified here, because the record
 * was checked on arrival. */
static void producer_of(const struct sample *s, const struct reader_record *r, char out[80])
{
    struct sign_envelope e;
    struct slice signature = SLICE_NULL;
    const uint8_t *slash = NULL;
    const struct sign_record record = {s->ctx.topic, r->wire.key, r->wire.value, s->header,
                                       (size_t)r->wire.headers_count};
    if (!foreign_signature_is_ignored(s->ctx.contract, &record) &&
        wire_record_header_find(&r->wire, SIGN_HEADER_NAME, &signature) && signature.p &&
        sign_decode(signature, &e, NULL) == SIGN_OK)
        slash = memchr(e.kid.p, '/', e.kid.n);
    if (slash)
        (void)snprintf(out, 80, "%.*s", (int)(slash - e.kid.p), (const char *)e.kid.p);
    else
        (void)snprintf(out, 80, "unsigned producers");
}

static void count(struct sample *s, const struct reader_record *r)
{
    char name[80];
    size_t i = 0;
    producer_of(s, r, name);
    while (i < s->who_n && strcmp(s->who[i].name, name) != 0)
        i++;
    if (i == WHO_MAX)
        (void)snprintf(s->who[--i].name, sizeof s->who[i].name, "others");
    else if (i == s->who_n)
        (void)snprintf(s->who[s->who_n++].name, sizeof s->who[i].name, "%s", name);
    s->who[i].n++;
}

static struct judge_record take_record(struct sample *s, const struct reader_record *r)
{
    struct judge_record rec = {.key = r->wire.key,
                               .value = r->wire.value,
                               .timestamp_ms = r->time_ms,
                               .size_bytes = r->wire.key.n + r->wire.value.n};
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, &r->wire);
    while (wire_header_next(&it, &h)) {
        MEM_ROOM(s->header, rec.headers_n, s->headers_cap, 16);
        s->header[rec.headers_n++] = (struct sign_header){h.key, h.value};
        rec.size_bytes += h.key.n + h.value.n;
    }
    rec.headers = s->header;
    return rec;
}

static bool find_no_key(void *arg, struct slice kid, struct judge_key *out)
{
    (void)arg;
    (void)kid;
    (void)out;
    return false;
}

static void put_example(struct bytes *out, const struct reader_record *r, const struct verdict *v)
{
    bytes_clear(out);
    bytes_printf(out, "partition %d, offset %lld: %s%s%s", r->partition, (long long)r->offset,
                 v->path, v->path[0] ? " " : "", v->detail);
}

/* The rules of every record come in the same order, so the search begins at *next. */
static struct sample_rule *rule_of_step(struct sample_report *report, const struct judge_step *step,
                                        size_t *next)
{
    for (size_t left = report->rules_n; left > 0; left--) {
        struct sample_rule *rule = &report->rule[(*next)++ % report->rules_n];
        if (strcmp(rule->id, step->rule) == 0)
            return rule;
    }
    MEM_ROOM(report->rule, report->rules_n, report->rules_cap, 8);
    struct sample_rule *rule = &report->rule[report->rules_n++];
    *rule = (struct sample_rule){.is_shadow = step->is_shadow};
    (void)snprintf(rule->id, sizeof rule->id, "%s", step->rule);
    return rule;
}

static void count_rule(struct sample_rule *rule, const struct judge_step *step,
                       const struct reader_record *r)
{
    rule->tried += step->outcome != JUDGE_SKIP;
    if (step->outcome == JUDGE_SKIP && !rule->example.n)
        bytes_add_str(&rule->example, step->note);
    if (step->outcome == JUDGE_FAIL && rule->failed++ == 0)
        put_example(&rule->example, r, &step->verdict);
}

static bool step_rejects(const struct judge_step *step)
{
    return step->outcome == JUDGE_FAIL && !step->is_shadow &&
           (step->is_rule || is_among(step->rule, rules, sizeof rules / sizeof rules[0]));
}

/* A record that is too far ahead now was even further ahead when it arrived. */
static const struct verdict *future_verdict(const struct contract *k, int64_t time_ms)
{
    static const struct verdict ahead = {
        .code = VERDICT_TIMESTAMP_FUTURE,
        .detail = "the record's time is further ahead than timestamp.future allows, in any mode"};
    int64_t now_ms = clock_now_ms();
    bool is_limited = k->timestamp.source != TIMESTAMP_APPEND && k->timestamp.future_ms >= 0;
    return is_limited && time_ms > now_ms && time_ms - now_ms > k->timestamp.future_ms ? &ahead
                                                                                       : NULL;
}

static bool is_misplaced(struct sample *s, const struct reader_record *r, struct verdict *out)
{
    const struct layout_history none = {0}, fewer = {.has_unknown_counts = true};
    const struct contract *k = s->ctx.contract;
    struct key_layout layout = key_layout_of(k, s->partitions_n);
    if (!contract_rejects_misplaced(k) ||
        !key_is_misplaced(layout, &none, r->wire.key, r->partition))
        return false;
    s->misplaced_n++;
    s->fit_fewer_n += !key_is_misplaced(layout, &fewer, r->wire.key, r->partition);
    key_misplaced_verdict(layout, r->wire.key, r->partition, out);
    return true;
}

static void judge(struct sample *s, const struct reader_record *r)
{
    struct judge_record rec = take_record(s, r);
    const struct verdict *verdict = future_verdict(s->ctx.contract, r->time_ms);
    s->ctx.now_ms = r->time_ms; /* the log does not store the time of arrival */
    size_t n = judge_explain(&s->ctx, &rec, s->scratch, s->step), next = 0;
    int64_t past_ms = contract_past_ms(s->ctx.contract);
    s->judged++;
    key_tally_add(&s->keys, r->wire.key, r->partition);
    s->old_n += past_ms >= 0 && r->time_ms >= 0 && clock_now_ms() - r->time_ms > past_ms;
    for (const struct judge_step *step = s->step; step < s->step + n; step++) {
        if (step->is_rule)
            count_rule(rule_of_step(s->report, step, &next), step, r);
        if (step->is_undecided && !step->is_shadow && !s->untried[0])
            (void)snprintf(s->untried, sizeof s->untried, "%s", step->rule);
        if (!verdict && step_rejects(step))
            verdict = &step->verdict;
    }
    struct verdict misplaced;
    if (!verdict && is_misplaced(s, r, &misplaced))
        verdict = &misplaced;
    if (!verdict)
        return;
    if (s->refused++ == 0)
        put_example(&s->first, r, verdict);
    count(s, r);
}

static void summarize_rule(struct sample_rule *rule)
{
    struct bytes *out = &rule->summary;
    bytes_printf(out, "%s%s", rule->id, rule->is_shadow ? " (shadow)" : "");
    if (rule->tried == 0)
        bytes_printf(out, " was not tried: %s", bytes_cstr(&rule->example));
    else
        bytes_printf(out, " fails for %lld of %lld records", (long long)rule->failed,
                     (long long)rule->tried);
    if (rule->failed > 0)
        bytes_printf(out, "; the first is at %s", bytes_cstr(&rule->example));
}

static void tell(const struct sample *s, bool refuses, struct bytes *out)
{
    if (s->untried[0])
        bytes_printf(out, "the count is incomplete, because %s cannot be tried on stored records; ",
                     s->untried);
    bytes_printf(out, "of the last %llu records %s %llu%s", (unsigned long long)s->judged,
                 s->untried[0] ? "the other checks would reject" : "the new contract would refuse",
                 (unsigned long long)s->refused, refuses ? "" : " with mode: enforce");
    for (size_t i = 0; i < s->who_n; i++)
        bytes_printf(out, "%s%llu of %s", i ? ", " : ": ", (unsigned long long)s->who[i].n,
                     s->who[i].name);
    if (s->refused > 0)
        bytes_printf(out, "; the first is at %.*s", SLICE_FMT(bytes_slice(&s->first)));
    if (s->misplaced_n > 0 && s->fit_fewer_n == s->misplaced_n)
        bytes_add_str(out, "; if partitions were added, the misplaced keys may be older than that");
    if (s->old_n > 0)
        bytes_printf(out,
                     "; %llu are older than timestamp.past allows, and would be rejected if they "
                     "were sent now",
                     (unsigned long long)s->old_n);
    if (s->refused > 0 && contract_masks(s->ctx.contract))
        bytes_add_str(
            out,
            "; a value that no version of the schema accepts cannot be masked, and is withheld");
}

static void report_partitioner(const struct sample *s)
{
    enum contract_partitioner found = key_tally_result(&s->keys);
    if (found != PARTITIONER_UNSET && found != s->ctx.contract->key.partitioner)
        (void)fprintf(
            stderr,
            "note: the sampled keys of %.*s are partitioned by %s; state key.partitioner: "
            "%s, so that a producer that moves them is noticed\n",
            SLICE_FMT(s->ctx.topic), partitioner_name(found), partitioner_name(found));
}

static int judge_last(struct sample *s, struct kafka *k, uint64_t most)
{
    const struct reader_record *rec;
    struct reader r;
    struct progress progress;
    struct err err = {0};
    int rc = reader_open(&r, k, s->ctx.topic, &err);
    if (rc == 0)
        rc = last_find(&r, most, NULL, NULL, &err);
    bool more = rc == 0;
    s->partitions_n = s->keys.partitions_n = r.partitions_n;
    progress_start(&progress, "validating records");
    while (more && (rc = reader_next(&r, WAIT_MS, &rec, &err)) == 1) {
        judge(s, rec);
        if (s->shown)
            shown_sample_add(s->shown, rec);
        progress_step(&progress, s->judged, 0);
    }
    progress_end(&progress);
    reader_close(&r);
    return rc == 0 ? 0
                   : cli_fail(err.code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED,
                              "the records of %.*s: %s", SLICE_FMT(s->ctx.topic), err.msg);
}

int sample_topic(struct cli *c, struct document *now, const struct policy_list *policies,
                 uint64_t most, struct sample_report *out)
{
    struct sample s = {.scratch = judge_scratch_new(),
                       .step = mem_zalloc(JUDGE_STEPS_MAX, sizeof *s.step),
                       .report = out};
    struct takens takens;
    struct kafka k;
    bool refuses = now->topic.mode == MODE_ENFORCE || now->topic.mode == MODE_QUARANTINE;
    now->topic.mode = MODE_ENFORCE;
    int rc = takens_open(&takens, c, now);
    s.ctx = (struct judge_context){.topic = now->name,
                                   .contract = &now->topic,
                                   .schema = takens.part[0].schema,
                                   .key_schema = takens.part[1].schema,
                                   .principal_granted = true,
                                   .find_key = find_no_key,
                                   .find_schema = takens_find,
                                   .older_schema = takens_older,
                                   .find_schema_arg = &takens,
                                   .seen = &s.seen,
                                   .rules = rule_set_new(&now->topic, policies->item, policies->n),
                                   .writer_unknown = true,
                                   .now_is_time = true};
    if (rc == 0) {
        s.shown = shown_sample_new(&now->topic, &takens);
        rc = kafka_open(&k, cli_nodes(c));
        k.trouble_max_ms = TROUBLE_MS;
        if (rc == 0)
            rc = judge_last(&s, &k, most);
        kafka_close(&k);
    }
    if (rc == 0 && takens.named.unanswered)
        rc = cli_fail(CLI_UNREACHABLE, "no sample of %.*s: the registry did not return its schemas",
                      SLICE_FMT(now->name));
    out->refused = (int64_t)s.refused;
    if (rc == 0) {
        tell(&s, refuses, &out->summary);
        report_partitioner(&s);
    }
    if (rc == 0 && s.shown)
        shown_sample_tell(s.shown, &out->shown);
    shown_sample_free(s.shown);
    for (size_t i = 0; i < out->rules_n; i++)
        summarize_rule(&out->rule[i]);
    rule_set_unref(s.ctx.rules);
    takens_close(&takens);
    judge_scratch_free(s.scratch);
    bytes_free(&s.first);
    mem_free(s.step);
    mem_free(s.header);
    return rc;
}

void sample_report_free(struct sample_report *report)
{
    for (size_t i = 0; i < report->rules_n; i++) {
        bytes_free(&report->rule[i].example);
        bytes_free(&report->rule[i].summary);
    }
    mem_free(report->rule);
    bytes_free(&report->summary);
    bytes_free(&report->shown);
}
