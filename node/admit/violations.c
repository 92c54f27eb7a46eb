/* Tracks invalid records in modes that do not reject them. All are counted, but only the first
 * of each kind is described, because a batch may hold a million with the same violation.
 * Quarantined records with an ID are the exception. */
#include "admit/scratch.h"

#include "base/mem.h"
#include "wire/outcome.h"

#include <stdio.h>

static bool is_kind(const struct admit_spared *s, const struct verdict *v)
{
    return s->first.verdict.code == v->code && strcmp(s->first.verdict.rule, v->rule) == 0 &&
           strcmp(s->first.verdict.path, v->path) == 0;
}

/* These rules are violated at an object's path, and only the detail names the member. */
static bool names_member(const struct verdict *v)
{
    return strstr(v->rule, "#required") || strstr(v->rule, "#depend") ||
           strstr(v->rule, "Properties");
}

/* Returns spared_n for a new kind. Details take at most half of the room, so that they do not
 * displace other rules. */
static size_t find_kind(const struct admit_job *job, const struct verdict *v)
{
    size_t similar = job->spared_n;
    for (size_t i = 0; i < job->spared_n; i++) {
        if (!is_kind(&job->spared[i], v))
            continue;
        if (strcmp(job->spared[i].first.verdict.detail, v->detail) == 0 || !names_member(v))
            return i;
        similar = i;
    }
    return job->spared_n < ADMIT_SPARED_MAX / 2 ? job->spared_n : similar;
}

static void list_violation(struct admit_job *job, int32_t index, const struct verdict *verdict,
                           bool of_shadow_rule)
{
    size_t n = job->violations_n;
    if (n > WIRE_OUTCOME_RECORDS_MAX || (n > 0 && job->violation[n - 1].index == index))
        return;
    if ((n & (n - 1)) == 0) /* 0, 1, 2, 4, ...: full */
        job->violation = mem_realloc(job->violation, (n ? 2 * n : 1) * sizeof *job->violation);
    job->violation[job->violations_n++] = (struct admit_violation){index, *verdict, of_shadow_rule};
}

static size_t read_ids(struct admit_job *job, const struct wire_record *record,
                       const struct record_id **id)
{
    if (!job->ids) {
        job->ids = record_ids_new();
        record_ids_select(job->ids, job->view, job->topic);
    }
    return record_ids_read(job->ids, record, id);
}

static void admit_describe_ids(struct admit_job *job, struct admit_refusal *r,
                               const struct wire_record *record)
{
    const struct record_id *id;
    size_t n = read_ids(job, record, &id);
    const struct contract *c = record_ids_origin(job->view, job->topic)->contract;
    struct sign_envelope e;
    admit_describe(r, record);
    if (c && c->signing.foreign == FOREIGN_IGNORE && !admit_own_signature(c->name, record, &e))
        r->key_id[0] = '\0';
    for (size_t i = 0; i < n && r->id_keys_n < ADMIT_ID_KEYS_MAX; i++)
        if (!slice_eq_str(id[i].text, r->correlation_id) && !slice_eq_str(id[i].text, r->trace_id))
            r->id_key[r->id_keys_n++] = correlation_key(id[i].text, id[i].is_content);
}

void admit_describe_refusal(struct admit_job *job, struct admit_refusal *r,
                            const struct wire_record *record, const struct verdict *verdict)
{
    memset(r, 0, sizeof *r);
    r->batch_index = admit_place(job, record->index);
    r->verdict = *verdict;
    admit_describe_ids(job, r, record);
}

/* A quarantined record with an ID gets its own entry in the ledger, so that it can be found. */
static bool trace(struct admit_job *job, const struct wire_record *record,
                  const struct verdict *verdict)
{
    const struct contract *c = job->topic->contract;
    const struct record_id *id;
    size_t n = job->traced_n;
    if (!c || c->mode != MODE_QUARANTINE || job->redrives || n == ADMIT_TRACED_MAX ||
        !read_ids(job, record, &id))
        return false;
    if ((n & (n - 1)) == 0) /* 0, 1, 2, 4, ...: full */
        job->traced = mem_realloc(job->traced, (n ? 2 * n : 1) * sizeof *job->traced);
    admit_describe_refusal(job, &job->traced[job->traced_n++], record, verdict);
    return true;
}

static void count_by_rule(struct admit_job *job, const struct wire_record *record,
                          const struct verdict *v, bool is_shadow)
{
    size_t n = job->by_rule_n;
    for (size_t i = 0; i < n; i++) {
        const struct verdict *had = &job->by_rule[i].first.verdict;
        if (had->code == v->code && strcmp(had->rule, v->rule) == 0) {
            job->by_rule[i].count++;
            return;
        }
    }
    if (n == ADMIT_RULE_COUNTS_MAX)
        return;
    if ((n & (n - 1)) == 0) /* 0, 1, 2, 4, ...: full */
        job->by_rule = mem_realloc(job->by_rule, (n ? 2 * n : 1) * sizeof *job->by_rule);
    struct admit_rule_count *c = &job->by_rule[job->by_rule_n++];
    *c = (struct admit_rule_count){.first.verdict = *v, .count = 1, .is_shadow = is_shadow};
    if (is_shadow)
        admit_describe_refusal(job, &c->first, record, v);
}

void admit_note_shadowed(struct admit_job *job, const struct wire_record *record,
                         const struct judge_scratch *judge)
{
    const struct verdict *v;
    size_t n = judge_shadowed(judge, &v);
    if (n == 0 || (job->repeats && job->repeats[record->index]))
        return;
    if (job->lists_violations)
        list_violation(job, admit_place(job, record->index), v, true);
    for (size_t i = 0; i < n; i++)
        count_by_rule(job, record, &v[i], true);
}

void admit_spare(struct admit_job *job, const struct wire_record *record,
                 const struct verdict *verdict)
{
    bool traced = trace(job, record, verdict);
    size_t i = find_kind(job, verdict);
    job->spared_code[verdict->code]++;
    if (job->lists_spared) {
        MEM_ROOM(job->spared_index, job->spared_indexes_n, job->spared_indexes_cap, 16);
        job->spared_index[job->spared_indexes_n++] = admit_place(job, record->index);
    }
    if (job->lists_violations)
        list_violation(job, admit_place(job, record->index), verdict, false);
    if (verdict_is_of_rule(verdict->code)) {
        job->spared_by_clock |= verdict->by_clock;
        count_by_rule(job, record, verdict, false);
    }
    if (i == ADMIT_SPARED_MAX)
        return;
    if (!job->spared)
        job->spared = mem_zalloc(ADMIT_SPARED_MAX, sizeof *job->spared);
    struct admit_spared *s = &job->spared[i];
    job->spared_n += i == job->spared_n;
    if (s->count == 0 || (s->count == s->traced && !traced)) /* the first without its own entry */
        admit_describe_refusal(job, &s->first, record, verdict);
    s->count++;
    s->traced += traced;
}

void admit_seen_verdict(enum verdict_code code, struct verdict *out)
{
    *out = (struct verdict){.code = code};
    snprintf(out->rule, sizeof out->rule, "signing.window");
    snprintf(out->path, sizeof out->path, SIGN_HEADER_NAME);
    snprintf(out->detail, sizeof out->detail, "%s",
             code == VERDICT_SIGNATURE_REPLAYED
                 ? "another record with this key id and jti is stored in this partition"
                 : "the window passed before the record could be stored");
}
