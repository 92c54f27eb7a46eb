#include "codecs.h"

#include "api/erasure/erase_call.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/replies/relation_rows.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/standby/audit_copies.h"
#include "catalogue/standby/site_page.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/tier/tier_rows.h"
#include "catalogue/webhooks/webhooks.h"

/* clang-format off */
#define TEXT(s) {(const uint8_t *)(s), sizeof(s) - 1}
/* clang-format on */
#define LEVEL VIEW_LEVEL_FOURTH

static const struct topic_id topic = {{1, 2}};
static const struct partition_tier tier = {
    .version = 1,
    .start = 2,
    .end = 300,
    .last_epoch = -1,
    .size_bytes = 5,
    .objects = 6,
    .newest_ms = 1700000000000,
    .oldest_end = 8,
    .oldest_bytes = 9,
    .oldest_ms = 10,
    .root = {.size_bytes = UINT32_MAX, .leader_epoch = INT32_MAX, .version = 13, .digest = {14}},
    .erased = 15,
    .swept = 16};
static const struct link_status link_status = {.state = LINK_SEALED,
                                               .cause = LINK_CAUSE_FORMAT,
                                               .partition = 7,
                                               .offset = 8,
                                               .until_ms = 9,
                                               .is_forced = true,
                                               .producer_id = -1};
static const struct partition_link link_state = {.version = 1,
                                                 .first_offset = 2,
                                                 .source_epoch = 3,
                                                 .tombstones_ms = 4,
                                                 .end_offset = 5,
                                                 .returning = {6, 7, 8, 0}};
static const struct site_status site_status = {
    .role = SITE_STANDBY, .term = 5, .until_ms = 6, .has_yielded = true, .resynced_ms = 7};
static const struct site_cursor cursor = {.base_version = 1,
                                          .pages = 2,
                                          .version = 3,
                                          .lineage = UINT64_MAX,
                                          .scanned = TEXT("k"),
                                          .after_version = 5,
                                          .notes = 6};
static struct erased_range ranges[] = {{10, 12, 3, 100, 105, 0, 0, 0, 0},
                                       {20, 29, INT32_MAX, 90, 97, 0, 0, 0, 0}};
static const struct erasure_partition erased = {
    .partition = 1, .end = 40, .records = 13, .range = ranges, .range_n = 2, .start = {2, 3, 4}};
static const struct erasure_topic erased_topics[] = {{.id = {{1}},
                                                      .origin = {{2}},
                                                      .created_ms = 5,
                                                      .name = TEXT("t"),
                                                      .subject = TEXT("/id"),
                                                      .partition = &erased,
                                                      .partitions_n = 1},
                                                     {.id = {{3}}, .origin = {{3}}}};
static const struct erasure_gap gap = {
    .topic = TEXT("u"), .partition = -1, .reason = TEXT("damaged"), .records = 4};

/* --- rows. `in` and `out` are without base64url. --- */

static struct slice to_text(struct codec_run *run, struct slice in)
{
    struct bytes text = {0};
    base64url_add(&text, in);
    struct slice copy = arena_copy(&run->arena, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

/* For a row of meta or config. */
static void put_row(struct codec_run *run, struct row r)
{
    struct slice text = r.cell[r.table->cells_n - 1].b;
    uint8_t *packed = arena_alloc(&run->arena, text.n);
    size_t n = 0;
    if (base64url_get(text, packed, text.n, &n))
        bytes_add(&run->out, packed, n);
}

static struct catalogue *with_row(struct codec_run *run, const char *name, struct slice content)
{
    struct row r = meta_row_named(name, 1, content);
    arena_reset(&run->catalogue->scratch);
    rows_put(&run->catalogue->rows, &r);
    return run->catalogue;
}

static void recode_tier(struct codec_run *run, struct slice in)
{
    struct partition_tier v = tier;
    struct leaf_topic leaf = {.v.partitions_n = 1, .tier = &v};
    if (in.p)
        tier_set(&leaf, 0, to_text(run, in));
    put_row(run, tier_row(&leaf.v, 0, &v, LEVEL, &run->arena));
}

static void recode_topic_link(struct codec_run *run, struct slice in)
{
    struct topic_link v = {
        .link = TEXT("old"), .changed_ms = 1, .source_id = {2}, .status = link_status};
    if (!in.p || link_topic_read(to_text(run, in), &run->arena, &v))
        put_row(run, link_topic_row(&topic, &v, LEVEL, &run->arena));
}

static void recode_partition_link(struct codec_run *run, struct slice in)
{
    struct partition_link v = link_state;
    if (!in.p || link_partition_read(to_text(run, in), &v))
        put_row(run, link_partition_row(&topic, 0, &v, LEVEL, &run->arena));
}

static void recode_history(struct codec_run *run, struct slice in)
{
    struct history_list v = {
        .change =
            {{.leader_epoch = 4, .cause = HISTORY_BY_RESTORE, .offset = INT64_MAX, .time_ms = 1000},
             {.leader_epoch = INT32_MAX, .offset = HISTORY_OFFSET_PENDING, .time_ms = INT64_MAX}},
        .n = 2,
        .refilling = true};
    if (in.p)
        history_read(in, &v);
    history_write(history_of(&v), LEVEL, &run->out);
}

static void recode_lost_history(struct codec_run *run, struct slice in)
{
    struct lost_history v = {.node = 300, .cause = LOST_BY_REMOVAL};
    if (in.p)
        v = lost_history_read(with_row(run, "lost_history", in));
    bytes_add_slice(&run->out, lost_history_row(v, LEVEL, &run->arena).cell[META_CONTENT].b);
}

static void recode_site(struct codec_run *run, struct slice in)
{
    struct view_site v = {.status = site_status,
                          .changed_ms = 1,
                          .copied_version = 20,
                          .copied_from = 30,
                          .copied_lineage = UINT64_MAX};
    if (in.p)
        v = site_read(with_row(run, "site", to_text(run, in)));
    put_row(run, site_row(&v, LEVEL, &run->arena));
}

static void recode_audit_copies(struct codec_run *run, struct slice in)
{
    struct audit_copies v = {
        .n = 2,
        .copy = {{.cluster_id = "a", .head = {.seq = 1, .hash = {2}}, .time_ms = 3, .version = 4},
                 {.cluster_id = "a"}}};
    struct slice asker = TEXT("b");
    if (in.p && !audit_cursor_unpack(in, &asker, &v))
        return;
    pack_slice(&run->out, asker);
    audit_copies_pack(&v, LEVEL, &run->out);
}

static struct row erasure_row(struct codec_run *run, struct slice in)
{
    return meta_row_named("erasure/00000000000000000000000000000000", 1, to_text(run, in));
}

static void recode_erasure_head(struct codec_run *run, struct slice in)
{
    struct erasure_head v = {.e = {.reference = TEXT("r"),
                                   .requester = TEXT("ann"),
                                   .created_ms = 1,
                                   .done_ms = 2,
                                   .has_digest = true,
                                   .salt = {3},
                                   .digest = {4}},
                             .checked_steps = 5,
                             .done_steps = 6};
    struct row r = erasure_row(run, in);
    if (!in.p || erasure_head_read(&r, &run->arena, &v))
        put_row(run, erasure_head_row(&v, LEVEL, &run->arena));
}

static void recode_erasure_step(struct codec_run *run, struct slice in)
{
    struct erasure_step v = {
        .time_ms = 9, .topic = erased_topics, .topics_n = 2, .gap = &gap, .gaps_n = 1};
    struct row r = erasure_row(run, in);
    if (!in.p || erasure_step_read(&r, &run->arena, &v))
        put_row(run, erasure_step_row(topic.bytes, &v, LEVEL, &run->arena));
}

static void recode_confirmation(struct codec_run *run, struct slice in)
{
    struct erasure_confirmation v = {.node = -1, .sequence = {1, 2, 3, 4, 5}};
    struct row r = erasure_row(run, in);
    if (!in.p || erasure_confirmation_read(&r, &v))
        put_row(run, erasure_confirmation_row(&v, LEVEL, &run->arena));
}

static void recode_webhook(struct codec_run *run, struct slice in)
{
    static const struct view_webhook example = {
        .keys = {{1}, 64, {2}},
        .old_keys = {{3}, 24, {4}},
        .old_until_ms = 5,
        .disabled_version = 6,
        .older = {{{{7}, 32, {8}}, 9}},
        .older_n = 1,
        .is_paused = true,
        .resumed_ms = 10,
        .headers = TEXT("a: b\r\n"),
        .start = {.time_ms = 11, .topic = {{12}}, .offsets = TEXT("12345678")},
        .held_until_ms = 13,
        .held_version = 14};
    struct view_full full = {.parts.meta.webhooks =
                                 part_webhooks_make(with_row(run, "webhook/w", in))};
    const struct view_webhook *v = in.p ? view_webhook_by_name(&full.v, SLICE_LIT("w")) : &example;
    if (v)
        bytes_add_slice(&run->out, webhook_state_encode(v, LEVEL, &run->arena));
    part_webhooks_free(full.parts.meta.webhooks);
}

static void recode_references(struct codec_run *run, struct slice in)
{
    struct view_reference v[CATALOGUE_REFERENCES_MAX] = {{TEXT("a"), TEXT("b"), 3},
                                                         {TEXT("c"), TEXT(""), -1}};
    size_t n = in.p ? references_count(in) : 2;
    if (!in.p || references_unpack(in, v, n))
        references_pack(v, n, &run->out);
}

/* --- between sites --- */

static void recode_site_cursor(struct codec_run *run, struct slice in)
{
    struct site_cursor v = cursor;
    if (!in.p || site_cursor_read(in, &v))
        site_cursor_write(&v, &run->out);
}

/* Without the digest, which would hide every other fault. */
static void recode_site_page(struct codec_run *run, struct slice in)
{
    struct site_page v = {.level = 2,
                          .cluster_id = TEXT("c"),
                          .term = INT32_MAX,
                          .is_from_primary = true,
                          .is_last = true,
                          .follows = 9,
                          .next = cursor,
                          .rows = TEXT("rows")};
    struct bytes page = {0}, again = {0};
    uint8_t digest[DIGEST_BYTES];
    digest_of(in, digest);
    bytes_add(&page, digest, sizeof digest);
    bytes_add_slice(&page, in);
    const char *code =
        in.p ? site_page_read(&(struct view){.level = LEVEL}, bytes_slice(&page), &v, NULL) : NULL;
    /* The age of the primary is the last thing that is checked, and no matter of the format. */
    if (!code || (strcmp(code, "link.level") == 0 && v.level <= LEVEL)) {
        site_page_write(&v, &again);
        bytes_add_slice(&run->out, slice_from(bytes_slice(&again), sizeof digest));
    }
    bytes_free(&page);
    bytes_free(&again);
}

static void recode_audit_page(struct codec_run *run, struct slice in)
{
    struct audit_page v = {
        .copy = 1, .cluster_id = TEXT("c"), .first_seq = 2, .lines = TEXT("x\n")};
    if (!in.p || audit_page_unpack(in, &v))
        audit_page_pack(&v, &run->out);
}

/* --- searches --- */

static struct search_finding finding(void)
{
    static uint64_t contents[] = {UINT64_MAX, 2};
    static struct search_text text = {.offset = 3, .json = {.p = (uint8_t *)"{}", .n = 2}};
    return (struct search_finding){.coverage = SEARCH_DAMAGED,
                                   .start = {2, 3, 4},
                                   .end = 50,
                                   .ranges = {ranges, 2, 0},
                                   .more_records = 6,
                                   .unreadable = {ranges, 1, 0},
                                   .unreadable_records = 7,
                                   .content = contents,
                                   .contents_n = 2,
                                   .text = &text,
                                   .texts_n = 1};
}

static void recode_erase_call(struct codec_run *run, struct slice in)
{
    struct slice accept = TEXT("loses-records");
    struct search_query query[] = {
        {.has_digest = true, .salt = {1}, .digest = {2}, .erasure = 3, .sequence = 4}, {0}};
    struct search_place place[] = {{.query = 1,
                                    .topic = topic,
                                    .partition = 2,
                                    .wants = 65,
                                    .from = 3,
                                    .below = INT64_MAX,
                                    .asked = {ranges, 1, 0},
                                    .found = finding()},
                                   {.topic = topic, .below = 9}};
    struct erase_call v = {
        .stage = ERASE_SUBMIT,
        .dry_run = true,
        .token = TEXT("a"),
        .reference = TEXT("b"),
        .offsets = TEXT("c"),
        .reason = TEXT("d"),
        .accept = {&accept, 1},
        .consent = {.change = 5, .principal = TEXT("e"), .root = true, .token = TEXT("f")},
        .gaps = {&(struct search_gap){gap, TEXT("1-2")}, 1},
        .search = {.key = {6},
                   .sequence = 7,
                   .query = query,
                   .queries_n = 2,
                   .place = place,
                   .places_n = 2}};
    if (!in.p || erase_call_decode(in, &run->arena, &v))
        erase_call_encode(&v, &run->out);
    if (in.p)
        record_search_free(&v.search);
}

static void recode_search_report(struct codec_run *run, struct slice in)
{
    struct search_reported item[] = {{.place = 1, .found = finding()}, {.place = 3}};
    struct search_report v = {
        .is_finished = true, .done = 2, .total = 3, .stop = {SIZE_MAX, 4}, .item = item, .n = 2};
    struct unpack u = unpack_of(in);
    if (in.p)
        search_report_decode(&u, 4, &v);
    if (!u.failed)
        search_report_encode(&v, &run->out);
    if (in.p)
        search_report_free(&v);
}

/* --- requests and results. test_code.c has examples of the fields that release 0.2.0 had. --- */

/* Later releases have more kinds, so another kind counts as rejected. */
static void recode_request(struct codec_run *run, struct slice in, struct request example)
{
    struct request *r;
    if (!in.p) {
        request_encode(&example, &run->out);
    } else if (request_decode(in, &r, NULL) == 0) {
        if (r->kind == example.kind)
            request_encode(r, &run->out);
        request_free(r);
    }
}

static void recode_request_partitions(struct codec_run *run, struct slice in)
{
    const struct request_partition item[] = {{.topic = topic,
                                              .replica = (int32_t[]){1, 2},
                                              .replicas_n = 2,
                                              .broker_epoch = (uint64_t[]){3, 4},
                                              .end_offset = 5},
                                             {.unclean = true, .last_epoch = 6}};
    recode_request(run, in,
                   (struct request){.kind = REQUEST_YIELD, .partitions = {.item = item, .n = 2}});
}

static void recode_request_credentials(struct codec_run *run, struct slice in)
{
    const struct request_credential item = {.user = TEXT("ann"),
                                            .keys = {.hash = SCRAM_SHA_512,
                                                     .salt = {1},
                                                     .salt_n = SCRAM_SALT_MAX,
                                                     .stored_key = {2},
                                                     .server_key = {3}}};
    recode_request(
        run, in,
        (struct request){.kind = REQUEST_CREDENTIALS, .credentials = {.item = &item, .n = 1}});
}

static void recode_request_node(struct codec_run *run, struct slice in)
{
    const struct view_node node = {.replica_port = 1,
                                   .admin_url = TEXT("a"),
                                   .rack = TEXT("b"),
                                   .state = TEXT("c"),
                                   .peer_address = TEXT("d"),
                                   .replica_host = TEXT("e"),
                                   .draining = true};
    recode_request(run, in, (struct request){.kind = REQUEST_NODE_JOIN, .join.node = node});
}

static void recode_request_tier(struct codec_run *run, struct slice in)
{
    const struct request_tier_item item = {.topic = topic,
                                           .partition = 1,
                                           .leader_epoch = 2,
                                           .topic_version = 3,
                                           .removes = true,
                                           .row = tier};
    const struct request_tier v = {.item = &item,
                                   .n = 1,
                                   .sender_id = 4,
                                   .sender_epoch = 5,
                                   .store_id = 6,
                                   .purged = &topic,
                                   .purged_n = 1};
    recode_request(run, in, (struct request){.kind = REQUEST_TIER, .tier = v});
}

static void recode_request_link(struct codec_run *run, struct slice in)
{
    struct slice pattern = TEXT("a*");
    const struct request_link_row row = {.partition = 1, .leader_epoch = 2, .row = link_state};
    const struct request_link_item item[] = {
        {.topic = topic, .version = 3, .has_status = true, .status = link_status},
        {.row = &row, .rows_n = 1}};
    const struct request_link v = {.action = LINK_UPDATE,
                                   .version = 4,
                                   .patterns = {&pattern, 1},
                                   .timeout_ms = 5,
                                   .source_id = {6},
                                   .item = item,
                                   .items_n = 2};
    recode_request(run, in, (struct request){.kind = REQUEST_LINK, .link = v});
}

static void recode_request_site(struct codec_run *run, struct slice in)
{
    const struct request_site_end end = {
        .topic = topic, .partition = 1, .last_epoch = 2, .offset = 3};
    const struct request_site v = {.action = SITE_TAKE_OVER,
                                   .version = 5,
                                   .status = site_status,
                                   .timeout_ms = 6,
                                   .saved_ms = 7,
                                   .end = &end,
                                   .ends_n = 1,
                                   .data = TEXT("{}")};
    recode_request(run, in, (struct request){.kind = REQUEST_SITE, .site = v});
}

static void recode_request_erasure(struct codec_run *run, struct slice in)
{
    const struct request_erasure v = {.reference = TEXT("r"),
                                      .has_digest = true,
                                      .salt = {1},
                                      .digest = {2},
                                      .more_records = 3,
                                      .topic = erased_topics,
                                      .topics_n = 2,
                                      .gap = &gap,
                                      .gaps_n = 1,
                                      .id = 4,
                                      .if_sequence = 5,
                                      .sequence = 6,
                                      .node_id = 7,
                                      .broker_epoch = 9,
                                      .part = ERASURE_INDEX,
                                      .list = TEXT("[]")};
    recode_request(run, in, (struct request){.kind = REQUEST_ERASURE_EXTEND, .erasure = v});
}

static void recode_result(struct codec_run *run, struct slice in)
{
    struct document_error violation = {.code = "value.invalid", .pointer = "/a", .detail = "b"};
    struct result_partition item = {
        .code = ERR_CONFLICT, .reason = "c", .leader = 1, .leader_epoch = 2, .partition_epoch = 3};
    struct result *r, example = {.request_id = 4,
                                 .code = ERR_INVALID,
                                 .reason = "d",
                                 .message = "e",
                                 .version = 5,
                                 .body = {.p = (uint8_t *)"{}", .n = 2},
                                 .violations = {.item = &violation, .n = 1},
                                 .type = RESULT_PARTITIONS,
                                 .partitions = {&item, 1}};
    if (!in.p) {
        result_encode(&example, &run->out);
    } else if (result_decode(REQUEST_ELECT, in, &r, NULL) == 0) {
        result_encode(r, &run->out);
        result_free(r);
        mem_free(r);
    }
}

static void recode_relation(struct codec_run *run, struct slice in)
{
    static const struct relation_place places[] = {{{{1}}, 2, 3}, {{{1}}, 4, 5}, {{{6}}, 7, 8}};
    struct view_relation v = {.declared_ms = 9,
                              .start = places,
                              .starts_n = 3,
                              .bookmark = TEXT("bookmark"),
                              .dismissed = places,
                              .dismissed_n = 1};
    if (!in.p || relation_read_content(in, &run->arena, &v))
        bytes_add_slice(&run->out, relation_row(&v, &run->arena).cell[META_CONTENT].b);
}

const struct codec codecs[] = {
    {"tier", recode_tier},
    {"topic_link", recode_topic_link},
    {"partition_link", recode_partition_link},
    {"history", recode_history},
    {"lost_history", recode_lost_history},
    {"site", recode_site},
    {"audit_copies", recode_audit_copies},
    {"erasure_head", recode_erasure_head},
    {"erasure_step", recode_erasure_step},
    {"confirmation", recode_confirmation},
    {"webhook", recode_webhook},
    {"references", recode_references},
    {"site_cursor", recode_site_cursor},
    {"site_page", recode_site_page},
    {"audit_page", recode_audit_page},
    {"erase_call", recode_erase_call},
    {"search_report", recode_search_report},
    {"request_partitions", recode_request_partitions},
    {"request_credentials", recode_request_credentials},
    {"request_node", recode_request_node},
    {"request_tier", recode_request_tier},
    {"request_link", recode_request_link},
    {"request_site", recode_request_site},
    {"request_erasure", recode_request_erasure},
    {"result", recode_result},
    {"relation", recode_relation},
    {0},
};
