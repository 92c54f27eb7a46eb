#include "admit/earlier.h"

#include "admit/written_back.h"
#include "base/check.h"
#include "catalogue/earlier_contracts.h"

static enum verdict_code validate_by(const struct view_judging *current, size_t i,
                                     const struct judge_record *rec, bool is_masked,
                                     struct judge_scratch *scratch)
{
    struct view_judging earlier;
    struct judge_signature unused;
    struct verdict verdict;
    if (!view_earlier_judging_begin(&earlier, current->view, current->topic, i,
                                    current->ctx.principal, current->ctx.now_ms))
        return VERDICT_SCHEMA_UNKNOWN;
    earlier.ctx.handed_back = true;
    earlier.ctx.principal_granted = current->ctx.principal_granted;
    if (!is_masked)
        return judge_record(&earlier.ctx, rec, scratch, &verdict, &unused);

    /* A record is masked as the contract says when it is read, whichever version has stored it. */
    struct masked_terms masked;
    struct contract contract = *earlier.ctx.contract;
    contract.personal = current->ctx.contract->personal;
    earlier.ctx.contract = &contract;
    admit_masked_terms(&earlier.ctx, &masked);
    return judge_record(&masked.ctx, rec, scratch, &verdict, &unused);
}

/* Clients write the origin's header, so nothing shows which version has accepted the record. Every
 * version checks signatures with the current keys, so a revocation applies to all of them. */
bool admit_earlier_accepts(const struct view_judging *current, const struct judge_record *rec,
                           bool is_masked, struct judge_scratch *scratch)
{
    ASSERT(current->ctx.handed_back);
    for (size_t i = 0; i < view_earlier_contracts_n(current->topic); i++) {
        enum verdict_code code = validate_by(current, i, rec, is_masked, scratch);
        if (code == VERDICT_ACCEPTED)
            return true;
        if (code == VERDICT_SIGNATURE_KEY_REVOKED || code == VERDICT_SIGNATURE_INVALID)
            return false;
    }
    return false;
}
