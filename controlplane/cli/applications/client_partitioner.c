#include "cli/applications/applications.h"

#include "cli/internal.h"
#include "policy/partitioner.h"

static int fetch_partitioner(const struct cli *c, const char *topic, enum contract_partitioner *out)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    const cJSON *key = cJSON_GetObjectItemCaseSensitive(
        cJSON_GetObjectItemCaseSensitive(a.json, "document"), "key");
    *out = partitioner_parse(slice_str(answer_text(key, "partitioner")));
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int client_partitioner_find(const struct cli *c, bool is_for_jvm, enum contract_partitioner *out)
{
    const char *stating = NULL, *silent = NULL;
    *out = PARTITIONER_UNSET;
    for (size_t i = 0; cli_value_at(c, "topic", i); i++) {
        const char *topic = cli_value_at(c, "topic", i);
        enum contract_partitioner own;
        int rc = fetch_partitioner(c, topic, &own);
        if (rc)
            return rc;
        if (own == PARTITIONER_UNSET) {
            silent = topic;
            continue;
        }
        if (stating && own != *out)
            return cli_fail(CLI_REFUSED,
                            "%s is partitioned by %s and %s by %s, but a producer has only one "
                            "partitioner: write settings for each, and use two producers",
                            stating, partitioner_name(*out), topic, partitioner_name(own));
        stating = topic;
        *out = own;
    }
    if (is_for_jvm && *out == PARTITIONER_CRC32)
        return cli_fail(CLI_REFUSED,
                        "%s is partitioned by crc32, for which Java's client has no setting: omit "
                        "--topic, and give each record the partition CRC32(key) %% partitions, "
                        "with java.util.zip.CRC32",
                        stating);
    if (silent && !is_for_jvm && *out == PARTITIONER_MURMUR2)
        (void)fprintf(stderr,
                      "note: %s has no key.partitioner, but these settings use murmur2 for it too; "
                      "if it was written with librdkafka's default, its keys move\n",
                      silent);
    else if (silent)
        (void)fprintf(stderr,
                      "note: %s has no key.partitioner, so its other producers may put a key into "
                      "another partition\n",
                      silent);
    return 0;
}
