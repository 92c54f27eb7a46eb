/* The encoding of a link's state, in rows and in requests. */
#include "catalogue/links/link_rows.h"

void link_status_pack(struct bytes *out, const struct link_status *s)
{
    pack_u64(out, s->state);
    pack_u64(out, s->cause);
    pack_i64(out, s->partition);
    pack_i64(out, s->offset);
    pack_i64(out, s->until_ms);
    pack_u64(out, s->is_forced);
    pack_i64(out, s->producer_id);
}

static unsigned unpack_below(struct unpack *u, unsigned end)
{
    uint64_t v = unpack_u64(u);
    u->failed |= v >= end;
    return u->failed ? 0 : (unsigned)v;
}

struct link_status link_status_unpack(struct unpack *u)
{
    struct link_status s = {0};
    s.state = (enum link_state)unpack_below(u, LINK_STATES);
    s.cause = (enum link_cause)unpack_below(u, LINK_CAUSES);
    s.partition = unpack_i32(u);
    s.offset = unpack_i64(u);
    s.until_ms = unpack_i64(u);
    s.is_forced = unpack_bool(u);
    s.producer_id = unpack_i64(u);
    return s;
}

void link_partition_pack(struct bytes *out, const struct partition_link *row)
{
    pack_u64(out, row->version);
    pack_i64(out, row->first_offset);
    pack_i64(out, row->source_epoch);
    pack_i64(out, row->tombstones_ms);
    pack_i64(out, row->end_offset);
    pack_i64(out, row->returning.from);
    pack_i64(out, row->returning.to);
    pack_i64(out, row->returning.source_offset);
}

struct partition_link link_partition_unpack(struct unpack *u)
{
    struct partition_link row = {0};
    row.version = unpack_u64(u);
    row.first_offset = unpack_i64(u);
    row.source_epoch = unpack_i32(u);
    row.tombstones_ms = unpack_i64(u);
    row.end_offset = unpack_i64(u);
    row.returning.from = unpack_i64(u);
    row.returning.to = unpack_i64(u);
    row.returning.source_offset = unpack_i64(u);
    return row;
}

static void pack_item(struct bytes *out, const struct request_link_item *item)
{
    pack_slice(out, slice_of(item->topic.bytes, sizeof item->topic.bytes));
    pack_u64(out, item->version);
    pack_u64(out, item->has_status);
    if (item->has_status)
        link_status_pack(out, &item->status);
    pack_u64(out, item->rows_n);
    for (size_t i = 0; i < item->rows_n; i++) {
        pack_i64(out, item->row[i].partition);
        pack_i64(out, item->row[i].leader_epoch);
        link_partition_pack(out, &item->row[i].row);
    }
}

static void unpack_item(struct unpack *u, struct arena *a, struct request_link_item *item)
{
    unpack_exactly(u, item->topic.bytes, sizeof item->topic.bytes);
    item->version = unpack_u64(u);
    item->has_status = unpack_bool(u);
    if (item->has_status)
        item->status = link_status_unpack(u);
    item->rows_n = unpack_count(u, CATALOGUE_TOPIC_PARTITIONS_MAX);
    struct request_link_row *row = arena_zalloc(a, item->rows_n + 1, sizeof *row);
    item->row = row;
    for (size_t i = 0; i < item->rows_n; i++, row++) {
        row->partition = unpack_i32(u);
        row->leader_epoch = unpack_i32(u);
        row->row = link_partition_unpack(u);
    }
}

void link_request_pack(struct bytes *out, const struct request_link *l)
{
    pack_u64(out, l->action);
    pack_u64(out, l->version);
    pack_i64(out, l->timeout_ms);
    pack_slice(out, slice_of(l->source_id, sizeof l->source_id));
    pack_u64(out, l->patterns.n);
    for (size_t i = 0; i < l->patterns.n; i++)
        pack_slice(out, l->patterns.item[i]);
    pack_u64(out, l->items_n);
    for (size_t i = 0; i < l->items_n; i++)
        pack_item(out, &l->item[i]);
}

void link_request_unpack(struct unpack *u, struct arena *a, struct request_link *l)
{
    l->action = (enum link_action)unpack_below(u, LINK_ACTIONS);
    l->version = unpack_u64(u);
    l->timeout_ms = unpack_i64(u);
    unpack_exactly(u, l->source_id, sizeof l->source_id);
    l->patterns.n = unpack_count(u, REQUEST_LINK_ITEMS_MAX);
    l->patterns.item = arena_zalloc(a, l->patterns.n + 1, sizeof *l->patterns.item);
    for (size_t i = 0; i < l->patterns.n; i++)
        l->patterns.item[i] = unpack_copy(u, a);
    l->items_n = unpack_count(u, REQUEST_LINK_ITEMS_MAX);
    struct request_link_item *item = arena_zalloc(a, l->items_n + 1, sizeof *item);
    l->item = item;
    for (size_t i = 0; i < l->items_n && !u->failed; i++)
        unpack_item(u, a, &item[i]);
}
