#include "main/dev/overdue.h"

#include "base/codec.h"
#include "cli/bodies.h"

enum {
    CHECK_EVERY_MS = 300,
    IDLE_EVERY_MS = 2000, /* without relations, which a test may declare through the API */
    PAGE_ITEMS = 100,
    /* Relations report independently, so a record can appear before others that are printed. */
    OVERLAP_ITEMS = 30,
};

static void print_item(const struct body_overdue_item *item, struct arena *a, FILE *out)
{
    (void)fprintf(out, "%s overdue %.*s/%lld@%lld: %s%s%s (%.*s, ID %s)\n", item->due,
                  SLICE_FMT(item->topic), (long long)item->partition, (long long)item->offset,
                  item->cause, item->reason.n > 0 ? ": " : "",
                  item->reason.n > 0 ? output_escaped(a, item->reason) : "",
                  SLICE_FMT(item->service), output_escaped(a, item->id));
}

static void print_new(struct dev_overdue *d, const struct body_overdue_list *list, struct arena *a,
                      FILE *out)
{
    struct map listed = {0};
    BODY_EACH (item, list->items) {
        struct slice key = slice_str(arena_printf(
            a, "%.*s/%.*s/%lld/%lld/%.*s", SLICE_FMT(item->service), SLICE_FMT(item->topic),
            (long long)item->partition, (long long)item->offset, SLICE_FMT(item->id)));
        if (!map_put(&d->printed, key, d))
            print_item(item, a, out);
        map_put(&listed, key, d);
    }
    if (list->complete) { /* the others have been answered, or are before after_ms */
        map_free(&d->printed);
        d->printed = listed;
    } else {
        map_free(&listed);
    }
    if (*list->next != '\0' && list->items.n == PAGE_ITEMS) {
        d->after_ms = clock_now_ms();
        (void)fprintf(out,
                      "%s overdue: %lld records in all, of which writ overdue lists the rest\n",
                      TIME_TEXT(d->after_ms), (long long)list->overdue);
    } else if (list->items.n > OVERLAP_ITEMS) {
        (void)time_parse(slice_str(list->items.item[list->items.n - OVERLAP_ITEMS - 1].due),
                         &d->after_ms);
    }
}

void dev_overdue_follow(const struct cli *c, struct dev_overdue *d, FILE *out)
{
    if (clock_monotonic_ms() < d->due_ms)
        return;
    struct bytes path = {0};
    struct answer a = {0};
    struct err err;
    bool has_relations = true; /* the next call repeats a request that fails */
    bytes_printf(&path, "/v1/overdue?limit=%d", PAGE_ITEMS);
    query_add(&path, "after", TIME_TEXT(d->after_ms));
    if (!answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &a, &err) && a.status == 200) {
        const struct body_overdue_list *list = ANSWER_READ(&a, overdue_list);
        has_relations = list->relations.n > 0;
        print_new(d, list, &a.arena, out);
    }
    answer_free(&a);
    bytes_free(&path);
    d->due_ms = clock_monotonic_ms() + (has_relations ? CHECK_EVERY_MS : IDLE_EVERY_MS);
}

void dev_overdue_free(struct dev_overdue *d)
{
    map_free(&d->printed);
}
