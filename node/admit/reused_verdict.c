/* The verdict once.id-reused (reused.h). */
#include "admit/scratch.h"

#include "base/check.h"
#include "base/codec.h"

#include <inttypes.h>
#include <stdio.h>

/* A verdict in the quarantine ends with the beginning of its ID's hash, so that a correction can be
 * compared with it when the topic has forgotten the ID. */
#define ID_MARK_FORMAT " [ID hash %016" PRIx64 "]"

void admit_reused_verdict(const struct contract *c, struct verdict *out)
{
    *out = (struct verdict){.code = VERDICT_ONCE_ID_REUSED,
                            .detail = "the record differs from the one that is stored under its "
                                      "ID; a correction needs a new ID"};
    (void)snprintf(out->rule, sizeof out->rule, "%s",
                   c->once.id == ONCE_HEADER ? "once.header" : "once.id");
}

void admit_mark_reused(const struct contract *c, const struct wire_record *record,
                       struct verdict *v)
{
    struct admit_id id = {0};
    size_t n = strlen(v->detail);
    if (c->once.id != ONCE_NONE)
        admit_id_of(c, record, &id);
    if (id.present)
        (void)snprintf(v->detail + n, sizeof v->detail - n, ID_MARK_FORMAT, be64_get(id.bytes));
}

/* Does a corrected record still have the ID for which it was quarantined? */
static bool has_marked_id(const struct contract *c, const struct admit_returned *was)
{
    struct verdict own = {0};
    admit_mark_reused(c, &was->record, &own);
    const struct slice mark = slice_str(own.detail), detail = was->said[QUARANTINE_DETAIL];
    return mark.n > 0 && detail.n >= mark.n &&
           slice_eq(slice_from(detail, detail.n - mark.n), mark);
}

bool admit_stays_reused(const struct admit_job *job, const struct admit_returned *was)
{
    ASSERT(job->redrives);
    return slice_eq_str(was->said[QUARANTINE_CODE], verdict_code_name(VERDICT_ONCE_ID_REUSED)) &&
           (!job->corrects || has_marked_id(job->topic->contract, was));
}
