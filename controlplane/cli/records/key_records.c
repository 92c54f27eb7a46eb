/* writ key signed */
#include "cli/internal.h"
#include "cli/records/trace.h"

enum { KEY_PAGE_ITEMS = 1000, KEY_LIMIT_DEFAULT = 100000 };

struct key_records {
    struct bytes items; /* as the node wrote them, so that large offsets stay exact */
    struct bytes cursor;
    cJSON *gaps;
    uint64_t found, scanned, partitions;
    struct progress progress;
};

static uint64_t count_in(const struct answer *a, const char *name)
{
    double n = cJSON_GetNumberValue(output_member(a->json, name));
    return n > 0 ? (uint64_t)n : 0;
}

static int search_page(const struct cli *c, const char *query, uint64_t most, struct key_records *k)
{
    struct bytes path = {0};
    struct answer a;
    const cJSON *gap;
    char limit[24];
    (void)snprintf(limit, sizeof limit, "%d", most < KEY_PAGE_ITEMS ? (int)most : KEY_PAGE_ITEMS);
    bytes_add_str(&path, query);
    query_add(&path, "limit", limit);
    query_add(&path, "cursor", k->cursor.n > 0 ? bytes_cstr(&k->cursor) : NULL);
    int rc = answer_get(c, "GET", bytes_cstr(&path), NULL, &a);
    int found = cJSON_GetArraySize(output_member(a.json, "items"));
    bytes_add_str(&k->items, rc == 0 && found > 0 && k->found > 0 ? "," : "");
    if (rc == 0 && !answer_page(&a, &k->items, &k->cursor))
        rc = cli_fail(CLI_UNREACHABLE, "the response is not a list of records");
    if (rc == 0) {
        const cJSON *gaps = output_member(a.json, "not_covered");
        cJSON_ArrayForEach(gap, gaps) cJSON_AddItemToArray(k->gaps, cJSON_Duplicate(gap, true));
        k->found += (uint64_t)found;
        k->scanned += count_in(&a, "scanned");
        k->partitions = count_in(&a, "partitions");
        progress_step(&k->progress, count_in(&a, "partitions_done"), k->partitions);
    }
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static void print_found(struct key_records *k, const char *json)
{
    static const struct column columns[] = {{"TOPIC", "topic"},   {"PARTITION", "partition"},
                                            {"OFFSET", "offset"}, {"TIME", "time"},
                                            {"KID", "signed_by"}, {"SIGNATURE", "signature"}};
    cJSON *all = cJSON_Parse(json);
    const cJSON *gap, *item;
    size_t doubtful = 0;
    cJSON_ArrayForEach(item, output_member(all, "items"))
    {
        doubtful += output_member(item, "may_be_backdated") != NULL;
    }
    if (k->found > 0)
        output_table(output_member(all, "items"), columns, sizeof columns / sizeof *columns);
    cJSON_Delete(all);
    (void)fflush(stdout);
    (void)fprintf(stderr, "Records found: %llu, of %llu examined.\n", (unsigned long long)k->found,
                  (unsigned long long)k->scanned);
    if (doubtful > 0)
        (void)fprintf(stderr,
                      "Valid signatures that may be backdated: %zu. Their topics do not reject a "
                      "revoked key. For arrivals after the revocation, run: writ rejections --code "
                      "signature.key-revoked\n",
                      doubtful);
    cJSON_ArrayForEach(gap, k->gaps)
    {
        const cJSON *partition = output_member(gap, "partition");
        const char *topic = answer_text(gap, "topic");
        (void)fprintf(stderr, "Not covered: %s", *topic ? topic : "other topics");
        if (partition != NULL)
            (void)fprintf(stderr, ", partition %d", partition->valueint);
        (void)fprintf(stderr, ": %s.\n", answer_text(gap, "detail"));
    }
}

static int print_search(const struct cli *c, struct key_records *k)
{
    struct bytes text = {0};
    struct json_writer w = {.out = &text, .depth = 1, .need_comma = true};
    char *gaps = cJSON_PrintUnformatted(k->gaps);
    int rc = 0;
    bytes_printf(&text, "{\"items\":[%s],\"not_covered\":%s", bytes_cstr(&k->items), gaps);
    json_member_int(&w, "scanned", (int64_t)k->scanned);
    json_member_cstr(&w, "next", k->cursor.n > 0 ? bytes_cstr(&k->cursor) : NULL);
    json_end_object(&w);
    if (c->format == CLI_TABLE)
        print_found(k, bytes_cstr(&text));
    else
        rc = output_value(c, bytes_slice(&text));
    if (k->cursor.n > 0)
        (void)fprintf(stderr, "The search is not finished. Continue with --cursor %s\n",
                      bytes_cstr(&k->cursor));
    cJSON_free(gaps);
    bytes_free(&text);
    return rc;
}

/* After a failure, what was found so far is still printed. */
static int search_all(const struct cli *c, const char *query, uint64_t limit)
{
    struct key_records k = {.gaps = cJSON_CreateArray()};
    const char *cursor = cli_value(c, "cursor");
    int rc;
    bytes_add_str(&k.cursor, cursor != NULL ? cursor : "");
    progress_start(&k.progress, "searching partitions");
    do
        rc = search_page(c, query, limit - k.found, &k);
    while (rc == 0 && k.cursor.n > 0 && k.found < limit);
    progress_end(&k.progress);
    int printed = rc == 0 || k.partitions > 0 ? print_search(c, &k) : 0;
    cJSON_Delete(k.gaps);
    bytes_free(&k.items);
    bytes_free(&k.cursor);
    return rc != 0 ? rc : printed;
}

int cli_key_records(struct cli *c)
{
    const char *given = cli_value(c, "limit");
    int64_t limit = given != NULL ? slice_to_int(slice_str(given), INT32_MAX) : KEY_LIMIT_DEFAULT;
    struct bytes query = {0};
    if (limit <= 0)
        return cli_usage(c, "--limit must be a positive number, not %s", given);
    kind_path(&query, "producers", c->argument[0]);
    bytes_add_str(&query, "/keys");
    path_add(&query, c->argument[1]);
    bytes_add_str(&query, "/records");
    query_add(&query, "topic", cli_value(c, "topic"));
    int rc = cli_query_time(c, "since", &query);
    if (rc == 0)
        rc = cli_query_time(c, "until", &query);
    if (rc == 0)
        rc = search_all(c, bytes_cstr(&query), (uint64_t)limit);
    bytes_free(&query);
    return rc;
}
