/* Tracks invalid records in modes that do not reject them. All are counted, but only the first
 * of each kind is described, because a batch may hold a million with the same violation. */
#include "admit/scratch.h"

#include "base/mem.h"
#include "wire/outcome.h"

#include <stdio.h>

static bool is_kind(const struct admit_spared *s, const struct verdict *v)
{
    return s->first.verdict.code == v->code && strcmp(s->first.verdict.rule, v->rule) == 0 &&
           strcmp(s->first.verdict.path, v->path) == 0;
}

static void list_violation(struct admit_job *job, int32_t index, const struct verdict *verdict)
{
    size_t n = job->violations_n;
    if (n > WIRE_OUTCOME_RECORDS_MAX || (n > 0 && job->violation[n - 1].index == index))
        return;
    if ((n & (n - 1)) == 0) /* 0, 1, 2, 4, ...: full */
        job->violation = mem_realloc(job->violation, (n ? 2 * n : 1) * sizeof *job->violation);
    job->violation[job->violations_n++] = (struct admit_violation){index, *verdict};
}

void admit_spare(struct admit_job *job, const struct wire_record *record,
                 const struct verdict *verdict)
{
    job->spared_code[verdict->code]++;
    if (job->lists_violations)
        list_violation(job, admit_place(job, record->index), verdict);
    for (size_t i = 0; i < job->spared_n; i++) {
        if (is_kind(&job->spared[i], verdict)) {
            job->spared[i].count++;
            return;
        }
    }
    if (job->spared_n == ADMIT_SPARED_MAX)
        return;
    if (!job->spared)
        job->spared = mem_alloc(ADMIT_SPARED_MAX * sizeof *job->spared);
    struct admit_spared *s = &job->spared[job->spared_n++];
    memset(s, 0, sizeof *s);
    s->count = 1;
    s->first.batch_index = admit_place(job, record->index);
    s->first.verdict = *verdict;
    admit_describe(&s->first, record);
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
