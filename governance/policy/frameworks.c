#include "policy/frameworks.h"

#include "policy/name_list.h"

#include <string.h>

enum { WINDOW_TIME_BYTES = 8 }; /* milliseconds since 1970, big-endian */

bool frameworks_strip_window(enum contract_window window, struct slice key, struct slice *inner)
{
    static const int times[] = {[KEY_WINDOW_TIME] = 1, [KEY_WINDOW_SESSION] = 2};
    for (int i = 0; i < times[window]; i++) {
        /* The first byte of a time is zero for two million years, which tells it from text. */
        if (key.n < WINDOW_TIME_BYTES || key.p[key.n - WINDOW_TIME_BYTES] != 0)
            return false;
        key.n -= WINDOW_TIME_BYTES;
    }
    *inner = key;
    return true;
}

/* The first two bytes of a time are zero until the year 10889. */
bool frameworks_ends_in_window(struct slice key, size_t least_bytes)
{
    return key.n >= least_bytes + WINDOW_TIME_BYTES && key.p[key.n - WINDOW_TIME_BYTES] == 0 &&
           key.p[key.n - WINDOW_TIME_BYTES + 1] == 0;
}

bool frameworks_is_streams_internal(struct slice topic)
{
    static const char *const suffixes[] = {"-changelog", "-repartition",
                                           "-subscription-registration-topic",
                                           "-subscription-response-topic"};
    static const char unnamed_join[] = "-KTABLE-FK-JOIN-SUBSCRIPTION-";
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        size_t n = strlen(suffixes[i]);
        if (topic.n > n && slice_eq_str(slice_from(topic, topic.n - n), suffixes[i]))
            return true;
    }
    return topic.n > 0 && memmem(topic.p, topic.n, unnamed_join, sizeof unnamed_join - 1);
}

bool frameworks_trims_topic(struct slice topic, enum contract_cleanup cleanup, int64_t retention_ms)
{
    const struct slice changelog = SLICE_LIT("-changelog");
    return cleanup == CLEANUP_DELETE && retention_ms < 0 && frameworks_is_streams_internal(topic) &&
           !(topic.n > changelog.n &&
             slice_eq(slice_from(topic, topic.n - changelog.n), changelog));
}

bool frameworks_is_debezium(struct slice schema_text)
{
    static const char source[] = "io.debezium.connector."; /* the type of the field "source" */
    return schema_text.n > 0 && memmem(schema_text.p, schema_text.n, source, sizeof source - 1);
}

bool contract_is_adopted(const struct contract *c)
{
    return name_list_has_str(c->tag_names, ADOPTION_TAG);
}
