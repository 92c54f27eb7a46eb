/* The part of the output of writ link failover that is about transactions. */
#include "cli/links/link_site.h"

#include "cli/table.h"

void cli_site_print_cuts(const struct body_failover_cuts *result, bool is_done)
{
    static const struct column columns[] = {{"PRODUCER_ID", "producer_id"},
                                            {"TRANSACTIONAL_ID", "transactional_id"},
                                            {"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"FIRST_OFFSET", "first_offset"}};
    const struct body_cut_transaction_array *cuts = &result->cut_transactions;
    bool is_whole = result->whole_transactions;
    bool has_split = false;
    BODY_EACH (cut, *cuts)
        has_split |= cut->first_offset < 0;
    if (cuts->n == 0) {
        table_note("No cut transactions were found.");
    } else {
        table_note("These transactions %s aborted in these partitions. The old primary may have "
                   "committed them%s.",
                   is_done ? "were" : "would be",
                   is_whole ? "" : ", and other partitions may have that commit");
        output_body_table(BODY_VALUE(cut_transaction_array, cuts), columns,
                          sizeof columns / sizeof *columns);
    }
    if (has_split)
        table_note(
            "Without an offset, the transaction has ended in another partition, and whatever "
            "it wrote to this one has not arrived.");
    if (!is_whole)
        table_note("Parts of a transaction that have not arrived cannot always be detected.");
    if (result->is_saved)
        table_note("Records saved to %s: %lld", result->saved_to, (long long)result->saved_records);
    (void)fflush(stdout);
    if (is_done && is_whole && cuts->n > 0)
        (void)fprintf(stderr, "Each was left out as a whole, with its offsets and the later "
                              "transactions of its producer.\n");
    if (is_done && !result->is_saved && cuts->n > 0)
        (void)fprintf(stderr, "Their records are still in the logs. To save them, repeat this "
                              "command with --save DIRECTORY within a day.\n");
}
