/* Kafka's topic settings: what is taken, and how values are read. */
#include "catalogue/config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* The value as it is kept, or "code: message". */
static const char *read_one(struct arena *a, const char *name, const char *value)
{
    struct view_config given = {slice_str(name), slice_str(value)}, out;
    struct err err = {0};
    int code = config_read(&given, a, &out, &err);
    if (code)
        return arena_printf(a, "%s: %s", code == ERR_UNSUPPORTED ? "not here" : "bad", err.msg);
    return arena_strdup(a, out.value);
}

/* Whoever copies a topic from a Kafka cluster, or declares all of it, sends what DescribeConfigs
 * shows there. */
static void test_every_default_is_taken(void **state)
{
    (void)state;
    struct arena a;
    arena_init(&a, 0);
    const char *before = "";
    assert_true(config_settings() < CONFIG_NAMES_MAX);
    for (size_t i = 0; i < config_settings(); i++) {
        struct config_setting s = config_setting(i);
        assert_true(strcmp(before, s.name) < 0); /* sorted, each once */
        before = s.name;
        assert_string_equal(read_one(&a, s.name, s.fallback), s.fallback);
        assert_true(strlen(s.about) > 10);
    }
    arena_free(&a);
}

static void test_values_are_read_as_kafka_does(void **state)
{
    (void)state;
    static const char *const reading[][3] = {
        {"cleanup.policy", "compact, delete", "compact,delete"},
        {"cleanup.policy", " delete ,compact", "delete,compact"},
        {"retention.ms", " 86400000", "86400000"},
        {"retention.ms", "+7", "7"},
        {"retention.ms", "007\n", "7"},
        {"retention.ms", "9223372036854775807", "9223372036854775807"},
        {"retention.bytes", "-5", "-5"},
        {"preallocate", "False", "false"},
        {"preallocate", " TRUE ", "true"},
        {"compression.type", "lz4", "lz4"},
        {"compression.type", " zstd ", "zstd"},
        {"compression.zstd.level", "-7", "-7"},
        {"min.cleanable.dirty.ratio", "0.01", "0.01"},
        {"min.cleanable.dirty.ratio", "1.0E-4", "1.0E-4"},
        {"min.compaction.lag.ms", "86400000", "86400000"},
        {"max.compaction.lag.ms", "86400000", "86400000"},
        {"delete.retention.ms", "0", "0"},
        {"segment.ms", "3600000", "3600000"},
        {"flush.messages", "1", "1"},
        {"max.message.bytes", "104857600", "104857600"},
        {"max.decompressed.message.bytes", "131072", "131072"},
        {"errors.deadletterqueue.group.enable", "False", "false"},
        {"message.format.version", "2.8-IV1", "2.8-IV1"},
        {"message.downconversion.enable", "false", "false"},
        {"leader.replication.throttled.replicas", "0:1,1:2", ""},
        {"remote.storage.enable", "FALSE", "false"},
        {"remote.storage.enable", "True", "true"},
    };
    static const char *const bad[][3] = {
        {"retention.ms", "7d", "bad: retention.ms=7d is not a whole number"},
        {"retention.ms", "", "bad: retention.ms= is not a whole number"},
        {"retention.ms", "9223372036854775808",
         "bad: retention.ms=9223372036854775808 is not a whole number"},
        {"retention.ms", "99999999999999999999",
         "bad: retention.ms=99999999999999999999 is not a whole number"},
        {"segment.ms", "0", "bad: segment.ms=0 is outside 1 to 9223372036854775807"},
        {"index.interval.bytes", "2147483648",
         "bad: index.interval.bytes=2147483648 is outside 0 to 2147483647"},
        {"preallocate", "yes", "bad: preallocate=yes is neither true nor false"},
        {"cleanup.policy", "compact,,delete",
         "bad: cleanup.policy=compact,,delete must consist of delete, compact or both"},
        {"compression.type", "LZ4",
         "bad: compression.type=LZ4 is not one of producer, uncompressed, gzip, snappy, lz4, zstd"},
        {"min.cleanable.dirty.ratio", "1.5",
         "bad: min.cleanable.dirty.ratio=1.5 is outside 0 to 1"},
        {"min.cleanable.dirty.ratio", /* it would be kept as it is */
         "0.0000000000000000000000000000000000000000000000000000000000000001",
         "bad: "
         "min.cleanable.dirty.ratio=0."
         "00000000000000000000000000000000000000000000000000000000000000 is not a number"},
        {"min.cleanable.dirty.ratio", "nan", "bad: min.cleanable.dirty.ratio=nan is not a number"},
        {"message.format.version", "latest", "bad: message.format.version=latest is not a version"},
        {"errors.deadletterqueue.group.enable", "true",
         "not here: errors.deadletterqueue.group.enable=true is not supported: a share group's "
         "dead "
         "letters go to TOPIC.dead.GROUP, as the contract of TOPIC says"},
        {"no.such", "1", "bad: unknown setting no.such"},
        {"Retention.ms", "1", "bad: unknown setting Retention.ms"},
        {"message.timestamp.before.max.ms", "1000",
         "not here: message.timestamp.before.max.ms=1000 is not supported: records are not "
         "rejected for being old"},
    };
    struct arena a;
    arena_init(&a, 0);
    for (size_t i = 0; i < sizeof reading / sizeof reading[0]; i++)
        assert_string_equal(read_one(&a, reading[i][0], reading[i][1]), reading[i][2]);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_string_equal(read_one(&a, bad[i][0], bad[i][1]), bad[i][2]);
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_default_is_taken),
        cmocka_unit_test(test_values_are_read_as_kafka_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
