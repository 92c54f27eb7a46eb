/* describe group: who is in it, and how far it is behind. */
#include "cli/kinds.h"
#include "cli/table.h"
#include "cli/terminal.h"

static void put_line(const cJSON *group, const char *title, const char *path, const char *unit)
{
    struct bytes cell = {0};
    if (terminal_columns() > 0 && strcmp(unit, " s") == 0) {
        table_cell(group, path, &cell);
        unit = "";
    } else {
        output_cell(group, path, &cell);
    }
    (void)printf("%-13s%s%s\n", title, bytes_cstr(&cell),
                 slice_eq_str(bytes_slice(&cell), "-") ? "" : unit);
    bytes_free(&cell);
}

static void print_queues(const cJSON *list)
{
    static const struct column queues[] = {{"TOPIC", "topic"},
                                           {"PARTITION", "partition"},
                                           {"FIRST_UNFINISHED", "committed"},
                                           {"END", "end"},
                                           {"LAG", "lag"},
                                           {"LAG_SECONDS", "lag_seconds"},
                                           {"UNFINISHED_AT_ACK", "unfinished"},
                                           {"WAITING", "waiting"}};
    output_table(list, queues, sizeof queues / sizeof queues[0]);
}

static void warn_of_offsets_out_of_range(const cJSON *offsets)
{
    const cJSON *row;
    size_t before = 0, beyond = 0;
    cJSON_ArrayForEach(row, offsets)
    {
        /* An unknown offset is NaN, which compares as false. */
        double committed = cJSON_GetNumberValue(output_member(row, "committed"));
        before += committed < cJSON_GetNumberValue(output_member(row, "start"));
        beyond += committed > cJSON_GetNumberValue(output_member(row, "end"));
    }
    (void)fflush(stdout);
    if (before > 0)
        (void)fprintf(stderr,
                      "writ: in %zu of the partitions, offsets were deleted before the group "
                      "committed them; they still count as lag\n",
                      before);
    if (beyond > 0)
        (void)fprintf(stderr,
                      "writ: in %zu of the partitions, the committed offset is beyond the end\n",
                      beyond);
}

int group_print(const cJSON *group)
{
    static const struct column members[] = {{"CLIENT", "client_id"},
                                            {"HOST", "host"},
                                            {"INSTANCE", "instance"},
                                            {"ASSIGNED", "assigned"},
                                            {"MEMBER", "id"}};
    static const struct column offsets[] = {{"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"COMMITTED", "committed"},
                                            {"END", "end"},
                                            {"LAG", "lag"},
                                            {"LAG_SECONDS", "lag_seconds"},
                                            {"COMMITTED_AT", "committed_at"},
                                            {"CLIENT", "client_id"}};
    cJSON *list = cJSON_GetObjectItemCaseSensitive(group, "members"), *member;
    bool is_share = cJSON_HasObjectItem(group, "unfinished");
    put_line(group, "Group", "name", "");
    put_line(group, "State", "state", "");
    put_line(group, "Protocol", "protocol_type", "");
    put_line(group, "Speaks", "group_protocol", " protocol");
    put_line(group, "Assignor", "protocol", "");
    put_line(group, "Generation", "generation", "");
    put_line(group, "Coordinator", "coordinator", "");
    put_line(group, "Lag", "lag", " records");
    put_line(group, "Waiting for", "lag_seconds", " s");
    if (is_share) {
        put_line(group, "Unfinished", "unfinished",
                 " records at the last acknowledgement; the lag includes those taken since");
        put_line(group, "Retrying", "waiting", " records");
    }
    /* The value "none" is not shown, because a topic's contract may still ask for ordering. */
    const char *order = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(group, "ordering"));
    if (order != NULL && strcmp(order, "key") == 0)
        put_line(group, "Ordering", "ordering", "");
    (void)printf("\nMembers\n");
    cJSON_ArrayForEach(member, list) output_add_partitions(member, "assignment", "assigned");
    if (cJSON_GetArraySize(list) == 0)
        (void)printf("none\n");
    else
        output_table(list, members, sizeof members / sizeof members[0]);
    (void)printf("\n%s\n", is_share ? "Partitions" : "Committed offsets");
    list = cJSON_GetObjectItemCaseSensitive(group, "offsets");
    if (cJSON_GetArraySize(list) == 0)
        (void)printf("none\n");
    else if (is_share)
        print_queues(list);
    else
        output_table(list, offsets, sizeof offsets / sizeof offsets[0]);
    const cJSON *unknown = cJSON_GetObjectItemCaseSensitive(group, "lag_unknown");
    if (cJSON_IsNumber(unknown) && unknown->valuedouble > 0)
        (void)printf(
            "\n"
            "The end offsets of %.0f partitions are unknown, because no leader reported them.\n",
            unknown->valuedouble);
    const cJSON *uncommitted = cJSON_GetObjectItemCaseSensitive(group, "uncommitted");
    if (cJSON_IsNumber(uncommitted) && uncommitted->valuedouble > 0)
        (void)printf("\n"
                     "Nothing is committed for %.0f partitions that have records, so their lag is "
                     "unknown.\n",
                     uncommitted->valuedouble);
    (void)fflush(stdout);
    if (output_member(group, "offsets_hidden"))
        (void)fprintf(stderr, "writ: the group also has offsets on topics that you may not view\n");
    if (!is_share)
        warn_of_offsets_out_of_range(list);
    return CLI_DONE;
}
