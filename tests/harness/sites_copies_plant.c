/* The planted bugs of the invariants that hold over all copies, at a pair of sites. */
#include "harness/cluster_plant.h"
#include "harness/sites.h"

#include "admit/mask.h"
#include "broker/partitions/erasure/erasure.h"
#include "tier/piece.h"

static bool is_planted(enum sites_copies_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(bool, tier_piece_range, struct slice piece, int64_t offset, int64_t limit,
        uint64_t max_bytes, struct tier_batches *out)
{
    bool is_valid = __real_tier_piece_range(piece, offset, limit, max_bytes, out);
    /* A standby reads more at a time, and would notice the gap. */
    if (is_planted(PLANT_TIERED_BATCH_SKIPPED) && is_valid && max_bytes > 1 &&
        max_bytes <= SITES_READ_MOST_BYTES && out->bytes.n > out->first_batch_bytes)
        out->bytes = slice_from(out->bytes, out->first_batch_bytes);
    return is_valid;
}

WRAPPED(struct erase_rule, erase_rule_of, const struct partition_erasures *e, int64_t below)
{
    static const struct partition_erasures none;
    return __real_erase_rule_of(is_planted(PLANT_ERASED_RECORDS_STAY) ? &none : e, below);
}

WRAPPED(int, admit_mask_batches, struct admit_masking *m, struct slice batches,
        struct admit_scratch *scratch, struct bytes *out, struct err *err)
{
    if (is_planted(PLANT_STANDBY_DOES_NOT_MASK) && m->view->site.status.role == SITE_STANDBY)
        m->origin = NULL;
    return __real_admit_mask_batches(m, batches, scratch, out, err);
}
