/* What is read of transactions: a partition's note, a marker, a coordinator's record. What is taken
 * must keep its invariants through what follows. */
#include "txn/coordinator.h"
#include "txn/outcomes.h"

#include "base/check.h"
#include "usage/share.h"

static struct slice no_list(void *arg, int64_t offset)
{
    (void)arg, (void)offset;
    return SLICE_NULL;
}

static void read_note(struct slice in)
{
    struct txn_outcomes *o = txn_outcomes_new(1), *again = txn_outcomes_new(2);
    struct bytes note = {0};
    if (txn_outcomes_decode(o, in, no_list, NULL, 0)) {
        txn_outcomes_check_invariants(o);
        txn_outcomes_encode(o, &note);
        ASSERT(txn_outcomes_decode(again, bytes_slice(&note), no_list, NULL, 0));
        txn_outcomes_settle(o, INT64_MAX);
        txn_outcomes_check_invariants(o);
    }
    bytes_free(&note);
    txn_outcomes_free(o);
    txn_outcomes_free(again);
}

static uint64_t put(void *arg, struct slice id, struct slice value, struct holder *holder)
{
    (void)id, (void)value, (void)holder;
    return ++*(uint64_t *)arg;
}

static bool has_room(void *arg, struct holder *holder, size_t more_bytes)
{
    (void)arg, (void)holder, (void)more_bytes;
    return true;
}

static int32_t leader_epoch(void *arg, const uint8_t topic[16], int32_t partition)
{
    (void)arg, (void)topic;
    return partition % 2 ? -1 : 0;
}

static void read_record(struct slice in)
{
    struct txn_out out = {0};
    uint64_t written = 0;
    struct txn_time now = {0, 1000000};
    struct account *account = account_new(1, NULL, NULL);
    struct share *memory = share_new(account, "memory", INT64_MAX);
    struct txn_coordinator *c =
        txn_coordinator_new(&(struct txn_coordinator_config){.out = &out,
                                                             .arg = &written,
                                                             .account = account,
                                                             .memory = memory,
                                                             .put = put,
                                                             .has_room = has_room,
                                                             .leader_epoch = leader_epoch});
    txn_coordinator_load(c, SLICE_LIT("a"), in, SLICE_LIT("h"), now);
    txn_coordinator_loaded(c, now);
    for (int i = 0; i < 6 && txn_coordinator_deadline_ms(c) != INT64_MAX; i++) {
        now.now_ms = txn_coordinator_deadline_ms(c);
        txn_coordinator_tick(c, now);
        txn_coordinator_stored(c, written, now);
        txn_coordinator_check_invariants(c);
    }
    txn_coordinator_free(c);
    ASSERT(share_used(memory) == 0);
    share_free(memory);
    account_free(account);
    txn_out_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wire_batch batch;
    struct txn_marker marker;
    read_note(slice_of(data, size));
    read_record(slice_of(data, size));
    if (wire_batch_parse(slice_of(data, size), &batch, NULL) == 0)
        txn_marker_read(&batch, &marker);
    return 0;
}
