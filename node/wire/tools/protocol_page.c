/* Prints docs/reference/kafka-protocol.md from the table of requests. */
#include "wire/api.h"

#include <stdio.h>

static void print_range(int first, int last)
{
    if (first == last)
        printf("%d", first);
    else
        printf("%d-%d", first, last);
}

static void print_apis(void)
{
    printf("| key | API | versions |\n|---|---|---|\n");
    for (size_t i = 0; i < wire_apis_n; i++) {
        const struct wire_api *api = &wire_api[i];
        printf("| %d | %s | ", api->key, api->name);
        print_range(api->served_first, api->last);
        if (api->first != api->served_first)
            printf(", advertised from %d", api->first);
        printf(" |\n");
    }
}

/* tests/clients/temporary/run returns each of these errors to real clients. */
static const char TEMPORARY_ERRORS[] =
    "\n## Temporary errors\n"
    "A node returns these errors for conditions that end by themselves. librdkafka, Java, franz-go "
    "and aiokafka repeat the request, within their own limits on retries and time.\n\n"
    "| Error | Requests | Condition |\n|---|---|---|\n"
    "| UNKNOWN_TOPIC_OR_PARTITION | Produce, Fetch, ListOffsets, AddPartitionsToTxn | The node has "
    "not learned of a new topic or partition yet. |\n"
    "| UNKNOWN_TOPIC_ID | Produce, Fetch | The same, from version 13 on. |\n"
    "| NOT_LEADER_OR_FOLLOWER | Produce, Fetch, ListOffsets | The leader has changed, the node is "
    "cut off, or a restore is refilling the partition. |\n"
    "| FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH | Fetch, ListOffsets | The client or the node has "
    "not learned of an election yet. |\n"
    "| OFFSET_NOT_AVAILABLE, LEADER_NOT_AVAILABLE | ListOffsets | A new leader does not know the "
    "offset yet. Versions before 5 get the second error. |\n"
    "| KAFKA_STORAGE_ERROR | Fetch, ListOffsets | Records await repair, or the tier does not "
    "respond. |\n"
    "| FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR | "
    "Fetch | The fetch session has ended. |\n"
    "| NOT_ENOUGH_REPLICAS | Produce | Too few replicas are in sync, the node has no lease or no "
    "disk space, or an earlier batch is outstanding. |\n"
    "| NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT | Produce | The batch is stored, but "
    "cannot be acknowledged yet. |\n"
    "| COORDINATOR_NOT_AVAILABLE | FindCoordinator | There is no coordinator. |\n"
    "| NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE | JoinGroup, SyncGroup, Heartbeat, "
    "ConsumerGroupHeartbeat, OffsetCommit, OffsetFetch, InitProducerId, AddPartitionsToTxn, "
    "AddOffsetsToTxn, TxnOffsetCommit, EndTxn | The coordinator has changed, or cannot store its "
    "state. |\n"
    "| COORDINATOR_LOAD_IN_PROGRESS | JoinGroup, ConsumerGroupHeartbeat, OffsetCommit, "
    "OffsetFetch, "
    "InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, TxnOffsetCommit, EndTxn | The "
    "coordinator is loading, or waits for a follower, the controller or a switchover. |\n"
    "| REBALANCE_IN_PROGRESS | SyncGroup | The coordinator is loading, or a rebalance has begun. "
    "|\n"
    "| UNSTABLE_OFFSET_COMMIT | OffsetFetch | A transaction or a restore may still change the "
    "offset. |\n"
    "| CONCURRENT_TRANSACTIONS | InitProducerId | Another producer has initialized the ID "
    "meanwhile. |\n\n"
    "librdkafka repeats a commit only a few times, so an application must repeat a synchronous "
    "commit that fails with one of these errors.\n\n"
    "Some responses are adapted to clients that would otherwise not recover:\n\n"
    "- A failed OffsetFetch also lists the partitions. They have the error before version 7, and "
    "UNSTABLE_OFFSET_COMMIT for librdkafka.\n"
    "- For an unknown partition, librdkafka gets NOT_LEADER_OR_FOLLOWER from ListOffsets. In "
    "AddPartitionsToTxn, the other partitions get COORDINATOR_LOAD_IN_PROGRESS.\n"
    "- A node without a lease answers a commit for an unknown partition with "
    "COORDINATOR_LOAD_IN_PROGRESS.\n"
    "- A commit of librdkafka waits up to 2 s for a coordinator that is loading.\n";

int main(void)
{
    printf("<!-- Generated from node/wire by wire_protocol_page. Do not edit. -->\n"
           "# The Kafka protocol in Writ\n"
           "This page lists the supported requests and their versions. Error codes have Kafka's "
           "numbers and meanings. The fields of each message, including Writ's own tagged fields, "
           "are declared in `node/wire/def`.\n\n"
           "A version that ApiVersions only advertises returns UNSUPPORTED_VERSION. Any node "
           "handles metadata and admin requests. A client that claims to be a replica gets "
           "CLUSTER_AUTHORIZATION_FAILED. Keys above 10000 are Writ's own, and only the command "
           "line and the HTTP gateway can use them.\n\n"
           "## APIs\n");
    print_apis();
    fputs(TEMPORARY_ERRORS, stdout);
    return 0;
}
