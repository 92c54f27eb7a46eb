#include "commands/records/redrive/parts.h"

#include "base/mem.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>
#include <stdlib.h>

struct routed_record {
    int32_t partition;
    struct wire_record record;
};

struct routed_records {
    struct routed_record *item;
    size_t n, cap;
    int32_t left;
};

int redrive_read_layout(const struct cli *c, const char *topic, struct key_layout *out)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status >= 500) /* the redrive itself reports a missing topic or permission */
        rc = answer_tell(&a);
    const cJSON *key = cJSON_GetObjectItemCaseSensitive(
        cJSON_GetObjectItemCaseSensitive(a.json, "document"), "key");
    const char *window = answer_text(key, "window");
    out->partitioner = partitioner_parse(slice_str(answer_text(key, "partitioner")));
    out->window = strcmp(window, "time") == 0 ? KEY_WINDOW_TIME : KEY_WINDOW_NONE;
    if (strcmp(window, "session") == 0)
        out->window = KEY_WINDOW_SESSION;
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int32_t redrive_partition_of(struct key_layout layout, struct slice key, int32_t origin)
{
    const struct layout_history none = {0};
    return layout.partitions_n > 0 && key_is_misplaced(layout, &none, key, origin)
               ? key_partition(layout, key)
               : origin;
}

bool redrive_find_origin(const struct wire_record *record, int32_t *out)
{
    struct slice text = SLICE_NULL;
    char number[16];
    (void)wire_record_header_find(record, quarantine_header_name[QUARANTINE_PARTITION], &text);
    (void)snprintf(number, sizeof number, "%.*s", SLICE_FMT(text));
    *out = (int32_t)strtol(number, NULL, 10);
    return cli_is_number(number);
}

static int route_records(const struct wire_batch *b, struct key_layout layout, struct bytes *plain,
                         struct routed_records *out, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record record;
    int rc = wire_record_iter_open(&it, b, REDRIVE_RECORDS_MAX_BYTES, NULL, plain, err);
    while (rc >= 0 && (rc = wire_record_next(&it, &record, err)) == 1) {
        int32_t origin;
        if (!redrive_find_origin(&record, &origin))
            return err_set(err, ERR_CORRUPT,
                           "offset %" PRId64
                           " of the quarantine does not name its source partition",
                           b->base_offset);
        int32_t partition = redrive_partition_of(layout, record.key, origin);
        out->left = partition != origin ? origin : out->left;
        MEM_ROOM(out->item, out->n, out->cap, 16);
        out->item[out->n++] = (struct routed_record){partition, record};
    }
    return rc;
}

static int compare_routed(const void *a, const void *b)
{
    const struct routed_record *x = a, *y = b;
    return x->partition != y->partition ? x->partition - y->partition
                                        : x->record.index - y->record.index;
}

/* The part keeps the batch's position and producer ID, by which the redrive recognizes it. */
static int build_part(const struct wire_batch *b, const struct routed_record *item, size_t n,
                      struct redrive_part *out, struct err *err)
{
    struct wire_batch_builder builder;
    wire_batch_builder_init(&builder, wire_batch_codec(b));
    for (size_t i = 0; i < n; i++)
        wire_batch_builder_copy(&builder, b, &item[i].record, NULL, 0);
    int rc = wire_batch_builder_finish(&builder, &out->bytes, err);
    wire_batch_builder_free(&builder);
    if (rc == 0)
        rc = wire_batch_parse(bytes_slice(&out->bytes), &out->batch, err);
    out->batch.base_offset = b->base_offset;
    out->batch.producer_id = b->producer_id;
    return rc;
}

int redrive_parts_of(const struct wire_batch *b, struct key_layout layout,
                     struct redrive_parts *out, struct err *err)
{
    struct bytes plain = {0};
    struct routed_records all = {.left = -1};
    int rc = route_records(b, layout, &plain, &all, err);
    out->left = all.left;
    if (all.n > 1)
        qsort(all.item, all.n, sizeof *all.item, compare_routed);
    for (size_t first = 0, end = 0; rc == 0 && first < all.n; first = end) {
        while (end < all.n && all.item[end].partition == all.item[first].partition)
            end++;
        MEM_ROOM(out->part, out->n, out->cap, 4);
        struct redrive_part *part = &out->part[out->n++];
        *part = (struct redrive_part){.partition = all.item[first].partition, .batch = *b};
        if (end - first < all.n)
            rc = build_part(b, &all.item[first], end - first, part, err);
    }
    mem_free(all.item);
    bytes_free(&plain);
    return rc;
}

void redrive_parts_free(struct redrive_parts *parts)
{
    for (size_t i = 0; i < parts->n; i++)
        bytes_free(&parts->part[i].bytes);
    mem_free(parts->part);
    *parts = (struct redrive_parts){0};
}

int redrive_drop_deleted(struct wire_batch *b, int64_t start, const struct offset_set *resolved,
                         struct bytes *room, struct err *err)
{
    struct wire_batch whole = *b, rest = {0};
    struct bytes plain = {0};
    struct wire_record_iter it;
    struct wire_record record;
    struct wire_batch_builder builder;
    if (b->base_offset >= start && b->records_count == wire_batch_offsets(b) &&
        offset_set_count(resolved, b->base_offset, wire_batch_last_offset(b) + 1) == 0)
        return 0;
    whole.attributes &= ~WIRE_BATCH_LOG_APPEND_TIME; /* so that the records keep their own times */
    int rc = wire_record_iter_open(&it, &whole, REDRIVE_RECORDS_MAX_BYTES, NULL, &plain, err);
    wire_batch_builder_init(&builder, wire_batch_codec(b));
    while (rc >= 0 && (rc = wire_record_next(&it, &record, err)) == 1)
        if (wire_record_offset(&whole, &record) >= start &&
            !offset_set_has(resolved, wire_record_offset(&whole, &record)))
            wire_batch_builder_copy(&builder, &whole, &record, NULL, 0);
    bytes_clear(room);
    if (rc == 0 && builder.records_count > 0)
        rc = wire_batch_builder_finish(&builder, room, err);
    if (rc == 0 && room->n > 0)
        rc = wire_batch_parse(bytes_slice(room), &rest, err);
    b->base_timestamp = rest.base_timestamp;
    b->records_count = rest.records_count;
    b->records = rest.records;
    b->bytes = rest.bytes;
    wire_batch_builder_free(&builder);
    bytes_free(&plain);
    return rc;
}
