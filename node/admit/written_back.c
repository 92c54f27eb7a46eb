/* Records that a reader has received masked, and sends back (docs/internals/validation.md). */
#include "admit/written_back.h"

#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"

bool admit_is_masked_by(const struct view_topic *t, const struct wire_record *record)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    if (!t->contract || record->headers_count == 0)
        return false;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h))
        if (personal_is_masked_by(h.key, h.value, t->name))
            return true;
    return false;
}

void admit_masked_terms(const struct judge_context *of, struct masked_terms *out)
{
    const struct contract *c = of->contract;
    out->contract = *c;
    out->contract.signing.required = false;
    if (personal_drops_key(&c->personal)) {
        out->contract.key.required = false;
        out->contract.retention.cleanup = CLEANUP_DELETE;
    }
    out->contract.record_limit_bytes = INT64_MAX; /* a mask can enlarge it; the batch is limited */
    out->contract.headers_required = (struct name_list){out->header, 0};
    for (size_t i = 0; i < c->headers_required.n; i++)
        if (!personal_marks_header(&c->personal, c->headers_required.item[i]) &&
            !header_confirms_guess(c, c->headers_required.item[i]))
            out->header[out->contract.headers_required.n++] = c->headers_required.item[i];
    out->ctx = *of;
    out->ctx.contract = &out->contract;
    out->ctx.rules = NULL;
}
