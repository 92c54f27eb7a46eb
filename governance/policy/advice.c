/* Frameworks create topics for their own state, in formats of their own. These need no
 * contract, and most can be recognized by name. */
#include "policy/delivery/quarantine.h"
#include "policy/policy.h"

#include <string.h>

#define OWN_TOPIC(framework)                                                                       \
    "this looks like an internal topic of " framework ", which needs no contract: list it in "     \
    "\"internal\" of the application's Producer, or apply a Policy with the prefix of these "      \
    "topics and governance: off (writ apply -f FILE)"

static const struct {
    const char *contains, *ends, *advice;
} known[] = {
    {"", QUARANTINE_SUFFIX,
     "names that end in " QUARANTINE_SUFFIX
     " are reserved for quarantines, so no policy adopts them: " QUARANTINE_RENAME_ADVICE
     ", or write its contract yourself (writ apply -f FILE)"},
    {"", "-changelog", OWN_TOPIC("Kafka Streams")},
    {"", "-repartition", OWN_TOPIC("Kafka Streams")},
    {"-subscription-", "-topic", OWN_TOPIC("Kafka Streams")},
    {"-SUBSCRIPTION-", "-topic", OWN_TOPIC("Kafka Streams")},
    {"mm2-", ".internal", OWN_TOPIC("MirrorMaker")},
    {"", ".checkpoints.internal", OWN_TOPIC("MirrorMaker")},
    {"connect", "offset", OWN_TOPIC("Kafka Connect")},
    {"connect", "offsets", OWN_TOPIC("Kafka Connect")},
    {"connect", "config", OWN_TOPIC("Kafka Connect")},
    {"connect", "configs", OWN_TOPIC("Kafka Connect")},
    {"connect", "status", OWN_TOPIC("Kafka Connect")},
    {"connect", "statuses", OWN_TOPIC("Kafka Connect")},
    {"__debezium-heartbeat", "", OWN_TOPIC("Debezium")},
    {"schema-changes", "", OWN_TOPIC("Debezium")},
    {"schema-history", "", OWN_TOPIC("Debezium")},
    {"schemahistory", "", OWN_TOPIC("Debezium")},
};

const char *policy_advice(struct slice topic)
{
    for (size_t i = 0; topic.n && i < sizeof known / sizeof *known; i++) {
        struct slice end = slice_str(known[i].ends);
        if (topic.n >= end.n && memcmp(topic.p + topic.n - end.n, end.p, end.n) == 0 &&
            memmem(topic.p, topic.n, known[i].contains, strlen(known[i].contains)))
            return known[i].advice;
    }
    return "write a file of kind Topic and run: writ apply -f FILE; if an application creates its "
           "own topics, list those for its state in \"internal\" of its Producer, or apply a "
           "Policy "
           "for their prefix with adopt.team or with governance: off";
}
