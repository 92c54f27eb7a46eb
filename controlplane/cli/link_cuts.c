/* The part of the output of writ link failover that is about transactions. */
#include "cli/link_site.h"

#include "cli/table.h"

void cli_site_print_cuts(const cJSON *result, bool is_done)
{
    static const struct column columns[] = {{"PRODUCER_ID", "producer_id"},
                                            {"TRANSACTIONAL_ID", "transactional_id"},
                                            {"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"FIRST_OFFSET", "first_offset"}};
    const cJSON *cuts = output_member(result, "cut_transactions");
    const cJSON *saved = output_member(result, "saved_records");
    bool is_whole = cJSON_IsTrue(output_member(result, "whole_transactions"));
    const cJSON *item;
    bool has_split = false;
    cJSON_ArrayForEach(item, cuts) has_split |=
        !cJSON_IsNumber(output_member(item, "first_offset"));
    if (cJSON_GetArraySize(cuts) == 0) {
        table_note("No cut transactions were found.");
    } else {
        table_note("These transactions %s aborted in these partitions. The old primary may have "
                   "committed them%s.",
                   is_done ? "were" : "would be",
                   is_whole ? "" : ", and other partitions may have that commit");
        output_table(cuts, columns, sizeof columns / sizeof *columns);
    }
    if (has_split)
        table_note(
            "Without an offset, the transaction has ended in another partition, and whatever "
            "it wrote to this one has not arrived.");
    if (!is_whole)
        table_note("Parts of a transaction that have not arrived cannot always be detected.");
    if (cJSON_IsNumber(saved))
        table_note("Records saved to %s: %.0f", answer_text(result, "saved_to"),
                   cJSON_GetNumberValue(saved));
    (void)fflush(stdout);
    if (is_done && is_whole && cJSON_GetArraySize(cuts) > 0)
        (void)fprintf(stderr, "Each was left out as a whole, with its offsets and the later "
                              "transactions of its producer.\n");
    if (is_done && !cJSON_IsNumber(saved) && cJSON_GetArraySize(cuts) > 0)
        (void)fprintf(stderr, "Their records are still in the logs. To save them, repeat this "
                              "command with --save DIRECTORY within a day.\n");
}
