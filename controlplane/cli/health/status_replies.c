#include "cli/health/health.h"

#include "base/json_read.h"

enum { UNANSWERED_NAMED_MAX = 5 };

static void print_unanswered(const struct json_doc *doc, uint32_t item, struct arena *a)
{
    const char *service = json_get_cstr(doc, item, "service", a);
    bool is_overdue = strcmp(json_get_cstr(doc, item, "state", a), "overdue") == 0;
    int64_t n = 0;
    (void)json_int64(doc, json_get(doc, item, "replies"), &n);
    table_note("%s %s sent %lld %s to %s in time (writ overdue %s)", service,
               is_overdue ? "has not" : "may not have", (long long)n, n == 1 ? "reply" : "replies",
               json_get_cstr(doc, item, "topic", a), service);
}

void status_print_unanswered(struct slice status)
{
    struct json_doc doc = {0};
    struct arena arena = {0};
    size_t n = 0;
    if (json_parse(&doc, status, NULL, NULL) == 0)
        JSON_EACH (node, &doc, json_find(&doc, 0, "nodes"))
            JSON_EACH (item, &doc, json_find(&doc, node, "unanswered"))
                if (n++ < UNANSWERED_NAMED_MAX)
                    print_unanswered(&doc, item, &arena);
    if (n > UNANSWERED_NAMED_MAX)
        table_note("Further records have no reply: writ overdue lists them");
    arena_free(&arena);
    json_free(&doc);
}
