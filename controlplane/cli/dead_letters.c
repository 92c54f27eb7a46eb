#include "cli/dead_letters.h"

#include "cli/table.h"
#include "policy/delivery/retry.h"

#include <inttypes.h>

enum {
    DEAD_TOPICS_MAX = 1000,     /* of one group or topic */
    DEAD_TOPICS_READ_MAX = 10,  /* the fullest ones, whose reasons are shown */
    DEAD_LETTERS_SHOWN_MAX = 5, /* of each */
};

void dead_letters_records_path(struct bytes *path, const char *topic, int limit)
{
    bytes_add_str(path, "/v1/topics");
    path_add(path, topic);
    bytes_printf(path, "/records?fields=/-&limit=%d", limit);
}

/* The cluster has written both headers, also for a record that came with those of a framework. */
struct body_dead_letter dead_letter_of(const struct body_stored_record *record)
{
    struct body_dead_letter letter = {
        .time = record->time, .origin = SLICE_LIT(""), .reason = SLICE_LIT("")};
    BODY_EACH (header, record->headers) {
        if (strcmp(header->name, ladder_header_name[LADDER_REASON]) == 0)
            letter.reason = header->value;
        if (strcmp(header->name, ladder_header_name[LADDER_ORIGIN]) == 0)
            letter.origin = header->value;
    }
    return letter;
}

static void read_newest(const struct cli *c, struct body_described_dead_letters *d, struct arena *a)
{
    struct bytes path = {0};
    struct answer page = {0};
    struct err err;
    dead_letters_records_path(&path, d->name, DEAD_LETTERS_SHOWN_MAX);
    query_add(&path, "order", "newest");
    if (!answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, &page, &err) &&
        page.status == 200) {
        const struct body_stored_record_page *records =
            BODY_READ(stored_record_page, arena_copy(a, bytes_slice(&page.body)), a);
        BODY_EACH (record, records->items)
            *BODY_ADD(&d->newest, a) = dead_letter_of(record);
    }
    answer_free(&page);
    bytes_free(&path);
}

/* The result is in the arena of *list, which the caller frees. */
static struct body_described_dead_letters_array
describe_dead_letters(const struct cli *c, const char *kind, const char *name, struct answer *list)
{
    struct body_described_dead_letters_array all = {0};
    struct bytes path = {0};
    struct err err;
    bytes_printf(&path, "/v1/activity/dead-letters?limit=%d", DEAD_TOPICS_MAX);
    query_add(&path, kind, name);
    bool is_listed =
        !answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, list, &err) && list->status == 200;
    bytes_free(&path);
    if (!is_listed)
        return all;
    const struct body_dead_letters_list *page = ANSWER_READ(list, dead_letters_list);
    BODY_EACH (item, page->items) {
        struct body_described_dead_letters *d = BODY_ADD(&all, &list->arena);
        *d = (struct body_described_dead_letters){.name = item->name,
                                                  .topic = item->topic,
                                                  .group = item->group,
                                                  .records = item->records,
                                                  .accuracy = item->accuracy,
                                                  .reasons = item->reasons};
        if (all.n <= DEAD_TOPICS_READ_MAX && d->records > 0 && strcmp(d->reasons, "denied") != 0)
            read_newest(c, d, &list->arena);
    }
    return all;
}

void dead_letters_add_member(const struct cli *c, const char *kind, const char *name,
                             struct bytes *object)
{
    struct answer list = {0};
    struct body_described_dead_letters_array all = describe_dead_letters(c, kind, name, &list);
    size_t end = object->n;
    while (end > 0 && object->p[end - 1] != '}')
        end--;
    if (all.n > 0 && end > 0) {
        struct slice closing = arena_copy(&list.arena, slice_from(bytes_slice(object), end - 1));
        object->n = end - 1;
        bytes_add_str(object, ",\"dead_letters\":");
        body_append(object, BODY_VALUE(described_dead_letters_array, &all));
        bytes_add_slice(object, closing);
    }
    answer_free(&list);
}

static const char *count_text(const struct body_described_dead_letters *d, struct arena *a)
{
    const char *count =
        arena_printf(a, "%" PRId64 " dead letter%s", d->records, d->records == 1 ? "" : "s");
    if (strcmp(d->accuracy, "exact") == 0)
        return count;
    if (strcmp(d->accuracy, "at-most") == 0)
        return arena_printf(a, "At most %s", count);
    if (d->records == 0)
        return "An unknown number of dead letters";
    return arena_printf(a, "%s %s", strcmp(d->accuracy, "at-least") == 0 ? "At least" : "About",
                        count);
}

static void print_dead_topic(const struct body_described_dead_letters *d, struct arena *a)
{
    static const struct column columns[] = {
        {"TIME", "time"}, {"ORIGIN", "origin"}, {"REASON", "reason"}};
    table_note("\n%s of the group %s from %s (writ read %s)", count_text(d, a),
               output_escaped(a, d->group), d->topic, d->name);
    if (strcmp(d->accuracy, "at-least") == 0 || strcmp(d->accuracy, "estimate") == 0)
        table_note("Some partitions were not counted, because their leader is "
                   "unavailable.");
    if (d->newest.n > 0)
        output_body_table(BODY_VALUE(dead_letter_array, &d->newest), columns,
                          sizeof columns / sizeof *columns);
    if (strcmp(d->reasons, "masked") == 0)
        table_note(
            "The reasons can quote personal data, so they need a Grant with personal: true.");
    if (strcmp(d->reasons, "denied") == 0)
        table_note("The reasons need the permission to read these records.");
}

void dead_letters_print(const struct cli *c, const char *kind, const char *name)
{
    struct answer list = {0};
    struct body_described_dead_letters_array all = describe_dead_letters(c, kind, name, &list);
    BODY_EACH (d, all)
        print_dead_topic(d, &list.arena);
    answer_free(&list);
}
