#include "main/dev/dead_letters.h"

#include "base/codec.h"
#include "base/mem.h"
#include "cli/dead_letters.h"

enum {
    LETTERS_EVERY_MS = 300,
    LETTER_TOPICS_MAX = 1000,
    LETTERS_PER_PAGE = 500, /* one page of each topic in a call, so that a flood delays little */
};

struct letter_position {
    struct bytes cursor;
    struct bytes revision; /* of the topic when all its records had been printed */
};

static void print_letter(const struct body_dead_letters *of, struct body_dead_letter letter,
                         struct arena *a, FILE *out)
{
    bool is_webhook = of->webhook.n > 0;
    (void)fprintf(out, "%s dead letter %s: %s (%s %s)\n", letter.time,
                  output_escaped(a, letter.origin.n ? letter.origin : slice_str(of->topic)),
                  output_escaped(a, letter.reason), is_webhook ? "webhook" : "group",
                  output_escaped(a, is_webhook ? of->webhook : of->group));
}

static void replace_text(struct bytes *text, const char *with)
{
    bytes_clear(text);
    bytes_add_str(text, with);
}

/* A revision begins with the topic's ID. A cursor of an earlier topic of the name is of no use. */
static bool is_same_topic(struct slice revision, const char *now)
{
    return slice_starts(revision, slice_of(now, strcspn(now, "-")));
}

/* Only an empty page shows that nothing is left. The next call repeats a request that fails. */
static void follow_topic(const struct cli *c, const struct body_dead_letters *of, int64_t since_ms,
                         struct letter_position *at, FILE *out)
{
    struct bytes path = {0};
    struct answer a = {0};
    struct err err;
    if (at->revision.n > 0 && !is_same_topic(bytes_slice(&at->revision), of->revision))
        bytes_clear(&at->cursor);
    dead_letters_records_path(&path, of->name, LETTERS_PER_PAGE);
    query_add(&path, at->cursor.n ? "cursor" : "from",
              at->cursor.n ? bytes_cstr(&at->cursor) : TIME_TEXT(since_ms));
    if (!answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &a, &err) && a.status == 200) {
        const struct body_stored_record_page *page = ANSWER_READ(&a, stored_record_page);
        BODY_EACH (record, page->items)
            print_letter(of, dead_letter_of(record), &a.arena, out);
        replace_text(&at->cursor, page->next ? page->next : "");
        replace_text(&at->revision, of->revision);
        if (page->items.n > 0)
            bytes_add_str(&at->revision, "+");
    }
    answer_free(&a);
    bytes_free(&path);
}

void dev_dead_letters_follow(const struct cli *c, struct dev_dead_letters *d, FILE *out)
{
    if (clock_monotonic_ms() < d->due_ms)
        return;
    struct bytes path = {0};
    struct answer a = {0};
    struct err err;
    bytes_printf(&path, "/v1/activity/dead-letters?limit=%d", LETTER_TOPICS_MAX);
    if (!answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &a, &err) && a.status == 200) {
        const struct body_dead_letters_list *list = ANSWER_READ(&a, dead_letters_list);
        BODY_EACH (of, list->items) {
            struct letter_position *at = map_get(&d->topics, slice_str(of->name));
            if (!at) {
                at = MEM_NEW(struct letter_position);
                map_put(&d->topics, slice_str(of->name), at);
            }
            if (of->records > 0 && !slice_eq_str(bytes_slice(&at->revision), of->revision))
                follow_topic(c, of, d->since_ms, at, out);
        }
    }
    answer_free(&a);
    bytes_free(&path);
    d->due_ms = clock_monotonic_ms() + LETTERS_EVERY_MS;
}

void dev_dead_letters_free(struct dev_dead_letters *d)
{
    for (struct map_iter it = {0}; map_next(&d->topics, &it);) {
        struct letter_position *at = it.value;
        bytes_free(&at->cursor);
        bytes_free(&at->revision);
        mem_free(at);
    }
    map_free(&d->topics);
}
