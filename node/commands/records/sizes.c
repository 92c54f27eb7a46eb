#include "commands/records/sizes.h"

#include "base/map.h"
#include "base/mem.h"
#include "commands/client/kafka.h"

#include <stdlib.h>
#include <strings.h>

enum { DESCRIBE_LOG_DIRS_VERSION = 4 };

static const struct column columns[] = {
    {"NAME", "name"},       {"TEAM", "document.team"}, {"PARTITIONS", "partitions"},
    {"SIZE", "size_bytes"}, {"ON_DISK", "disk_bytes"},
};

struct sized {
    cJSON *item;
    int64_t *largest; /* size of each partition's largest replica */
    int32_t partitions_n;
    int64_t size, disk;
};

static void add_dir(const struct map *by_name,
                    const struct wire_describe_log_dirs_response_dir *dir)
{
    for (int32_t i = 0; i < dir->topics_n; i++) {
        struct sized *t = map_get(by_name, dir->topics[i].name);
        for (int32_t j = 0; t != NULL && j < dir->topics[i].partitions_n; j++) {
            int32_t at = dir->topics[i].partitions[j].partition_index;
            int64_t size = dir->topics[i].partitions[j].partition_size;
            t->disk += size;
            if (at >= 0 && at < t->partitions_n && size > t->largest[at]) {
                t->size += size - t->largest[at];
                t->largest[at] = size;
            }
        }
    }
}

static int collect(const struct cli *c, const struct map *by_name)
{
    struct wire_describe_log_dirs_request req = wire_describe_log_dirs_request_default;
    struct kafka k;
    int rc = kafka_open(&k, cli_nodes(c));
    req.topics_n = -1;
    for (size_t i = 0; rc == 0 && i < k.nodes_n; i++) {
        struct err err;
        void *response;
        if (kafka_call(&k, k.node[i].id, WIRE_DESCRIBE_LOG_DIRS, DESCRIBE_LOG_DIRS_VERSION, &req,
                       &response, &err) != 0) {
            (void)fprintf(stderr, "writ: the replicas on node %d are not counted: %s\n",
                          k.node[i].id, err.msg);
            continue;
        }
        const struct wire_describe_log_dirs_response *r = response;
        if (kafka_error(r->error_code, "the", SLICE_LIT("cluster"), -1, &err) != 0)
            rc = cli_fail(CLI_REFUSED, "%s", err.msg);
        for (int32_t d = 0; d < r->results_n; d++)
            add_dir(by_name, &r->results[d]);
    }
    kafka_close(&k);
    return rc;
}

static int largest_first(const void *a, const void *b)
{
    const struct sized *x = a, *y = b;
    if (x->size != y->size)
        return x->size < y->size ? 1 : -1;
    return strcmp(answer_text(x->item, "name"), answer_text(y->item, "name"));
}

static int print(const struct cli *c, const struct sized *topic, size_t n)
{
    cJSON *list = cJSON_CreateArray();
    int rc = 0;
    for (size_t i = 0; i < n; i++) {
        cJSON_AddNumberToObject(topic[i].item, "size_bytes", (double)topic[i].size);
        cJSON_AddNumberToObject(topic[i].item, "disk_bytes", (double)topic[i].disk);
        cJSON_AddItemReferenceToArray(list, topic[i].item);
    }
    if (c->format != CLI_TABLE) {
        char *text = cJSON_PrintUnformatted(c->arguments_n == 2 ? topic[0].item : list);
        rc = output_value(c, slice_str(text));
        cJSON_free(text);
    } else if (n == 0) {
        (void)fprintf(stderr, "No topics.\n");
    } else {
        output_table(list, columns, sizeof columns / sizeof *columns);
    }
    cJSON_Delete(list);
    return rc;
}

static int show(const struct cli *c, const cJSON *list, bool by_size)
{
    struct sized *topic = mem_zalloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *topic);
    struct map by_name;
    size_t n = 0;
    cJSON *item;
    map_init(&by_name, 0);
    cJSON_ArrayForEach(item, list)
    {
        const cJSON *partitions = cJSON_GetObjectItemCaseSensitive(item, "partitions");
        struct sized *t = &topic[n++];
        t->item = item;
        t->partitions_n = cJSON_IsNumber(partitions) ? partitions->valueint : 0;
        t->largest = mem_zalloc((size_t)t->partitions_n + 1, sizeof *t->largest);
        map_put(&by_name, slice_str(answer_text(item, "name")), t);
    }
    int rc = collect(c, &by_name);
    map_free(&by_name);
    if (by_size)
        qsort(topic, n, sizeof *topic, largest_first);
    rc = rc != 0 ? rc : print(c, topic, n);
    for (size_t i = 0; i < n; i++)
        mem_free(topic[i].largest);
    mem_free(topic);
    return rc;
}

static int list_topics(const struct cli *c, struct bytes *items)
{
    struct bytes path = {0};
    struct answer a = {0};
    int rc;
    bytes_add_str(&path, "/v1/topics");
    if (c->arguments_n == 2) {
        path_add(&path, c->argument[1]);
        rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
        bytes_printf(items, "[%.*s]", SLICE_FMT(bytes_slice(&a.body)));
    } else {
        query_add(&path, "prefix", cli_value(c, "prefix"));
        query_add(&path, "team", cli_value(c, "team"));
        query_add(&path, "mode", cli_value(c, "mode"));
        rc = answer_list(c, bytes_cstr(&path), items);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int sizes_get_run(struct cli *c)
{
    static const char *const orders[] = {"name", "size"};
    const char *order = cli_value(c, "sort"), *kind = c->argument[0];
    if (order != NULL && cli_known(c, "order", slice_str(order), orders, 2) != 0)
        return CLI_USAGE;
    bool by_size = order != NULL && strcmp(order, "size") == 0;
    if (!by_size && !cli_flag(c, "size"))
        return cli_get(c);
    if (strcasecmp(kind, "topics") != 0 && strcasecmp(kind, "topic") != 0)
        return cli_usage(c, "only topics have a size");
    struct bytes items = {0};
    int rc = list_topics(c, &items);
    cJSON *list = rc == 0 ? cJSON_ParseWithLength((const char *)items.p, items.n) : NULL;
    if (rc == 0)
        rc = list != NULL ? show(c, list, by_size)
                          : cli_fail(CLI_UNREACHABLE, "the server did not return topics");
    cJSON_Delete(list);
    bytes_free(&items);
    return rc;
}
