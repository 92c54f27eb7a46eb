#include "main/dev/rejections.h"

enum { PAGE_ITEMS = 500, PAGES_MAX = 20 }; /* of one call, so that a flood delays nothing else */

static void print_entry(const cJSON *entry, FILE *out)
{
    const char *time = answer_text(entry, "time"), *path = answer_text(entry, "path");
    const char *outcome = answer_text(entry, "outcome"), *topic = answer_text(entry, "topic");
    const cJSON *count = output_member(entry, "count");
    (void)fprintf(out, "%s %s %s%s%s%s%s: %s (from %s", time,
                  strcmp(outcome, "refused") == 0 ? "rejected" : outcome, topic, *topic ? ": " : "",
                  answer_text(entry, "code"), *path ? " at " : "", path,
                  answer_text(entry, "detail"), answer_text(entry, "principal"));
    if (cJSON_IsNumber(count) && count->valueint > 1)
        (void)fprintf(out, ", %d records", count->valueint);
    (void)fputs(")\n", out);
}

void dev_rejections_follow(const struct cli *c, struct bytes *cursor, FILE *out)
{
    bool has_more = true;
    for (int page = 0; page < PAGES_MAX && has_more; page++) {
        struct bytes path = {0};
        struct answer a = {0};
        struct err err;
        bytes_printf(&path, "/v1/rejections?limit=%d", out ? PAGE_ITEMS : 1);
        query_add(&path, "order", out ? "asc" : NULL);
        query_add(&path, "cursor", cursor->n ? bytes_cstr(cursor) : NULL);
        /* The next call repeats a request that fails. */
        (void)answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &a, &err);
        const cJSON *items = out ? output_member(a.json, "items") : NULL, *entry;
        cJSON_ArrayForEach(entry, items) print_entry(entry, out);
        has_more = cJSON_GetArraySize(items) == PAGE_ITEMS;
        if (*answer_text(a.json, "follow")) {
            bytes_clear(cursor);
            bytes_add_str(cursor, answer_text(a.json, "follow"));
        }
        answer_free(&a);
        bytes_free(&path);
    }
}
