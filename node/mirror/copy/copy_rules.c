/* Decides how much of a Fetch response a link with `follow` may append: the batches whose ACLs and
 * schemas are here. The rest is cut off and fetched again, so one partition holds up no other. */
#include "mirror/copy/copy.h"

#include "base/mem.h"
#include "mirror/migrate/follow_rules.h"
#include "schema/frame.h"

struct admitting {
    struct copy_lane *lane;
    struct link_rules *rules;
    struct copy_partition *partition;
    int64_t since_ms;          /* the batch existed at the source at this time */
    struct frame_name last[2]; /* the last that passed, of values and of keys */
    struct bytes scratch;
    struct mirror_problem why;
};

/* Records below an end that was seen earlier are at least that old, so one reading of the rules
 * admits a whole backlog. A new leader may have given their offsets to newer records. */
static void note_source_end(struct copy_partition *p, int64_t end, int64_t now_ms)
{
    struct copy_sighting *seen = p->sighting;
    for (int i = 0;
         i < 2 && (seen[0].end <= copy_position(p) || seen[0].source_epoch != p->source_epoch);
         i++) {
        seen[0] = seen[1];
        seen[1] = (struct copy_sighting){0};
    }
    if (seen[0].end == 0)
        seen[0] = (struct copy_sighting){end, now_ms, p->source_epoch};
    else if (seen[1].end == 0 && end > seen[0].end)
        seen[1] = (struct copy_sighting){end, now_ms, p->source_epoch};
}

static int64_t existed_ms(const struct admitting *x, int64_t end)
{
    for (int i = 0; i < 2; i++)
        if (end <= x->partition->sighting[i].end)
            return x->partition->sighting[i].at_ms;
    return x->lane->received_ms;
}

static bool names_schema(const struct wire_record *r, bool is_key, struct frame_name *out)
{
    struct slice header = SLICE_NULL;
    struct frame frame;
    if (r->headers_count > 0)
        (void)wire_record_header_find(r, is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER, &header);
    enum framing framing = frame_choose(FRAMING_HEADER, header, is_key ? r->key : r->value, &frame);
    *out = frame.name;
    return framing != FRAMING_NONE && out->id < INT32_MAX;
}

static enum rules_verdict judge_schemas(struct admitting *x, const struct wire_batch *batch)
{
    enum rules_verdict verdict = RULES_PASS;
    struct wire_record_iter it;
    struct wire_record r;
    struct err err;
    memset(x->last, 0, sizeof x->last);
    (void)wire_record_iter_open(&it, batch, MIRROR_RECORDS_MAX_BYTES, NULL, &x->scratch, &err);
    while (verdict != RULES_FAIL && wire_record_next(&it, &r, &err) == 1) {
        for (int is_key = 0; is_key < 2 && verdict != RULES_FAIL; is_key++) {
            struct frame_name name;
            if (!names_schema(&r, is_key, &name) ||
                memcmp(&name, &x->last[is_key], sizeof name) == 0)
                continue;
            x->last[is_key] = name;
            enum rules_verdict its =
                follow_schemas_judge(x->rules->schemas, x->partition->topic->view->name, is_key,
                                     &name, x->since_ms, &x->why);
            verdict = its > verdict ? its : verdict;
        }
    }
    return verdict;
}

/* The ACLs and the schemas are asked for at the same time. */
static enum rules_verdict judge_batch(struct admitting *x, const struct wire_batch *batch)
{
    int64_t end = wire_batch_last_offset(batch) + 1;
    if (end <= copy_position(x->partition))
        return RULES_PASS;
    if (rules_await_access(x->lane->copier->run, &x->why))
        return RULES_FAIL;
    x->since_ms = existed_ms(x, end);
    enum rules_verdict acls =
        x->rules->acls ? follow_acls_judge(x->rules->acls, x->partition->topic->view->name,
                                           x->since_ms, &x->why)
                       : RULES_PASS;
    if (acls == RULES_FAIL || !x->rules->schemas || batch->attributes & WIRE_BATCH_CONTROL)
        return acls;
    enum rules_verdict schemas = judge_schemas(x, batch);
    return schemas > acls ? schemas : acls;
}

/* What is not a valid batch passes, because the conversion stops there and reports it. Sets
 * *has_news if new records pass. */
static enum rules_verdict judge_records(struct admitting *x, struct slice records, size_t *passed,
                                        bool *has_news)
{
    struct wire_batch batch;
    *has_news = false;
    for (*passed = 0; wire_batch_parse(slice_from(records, *passed), &batch, NULL) == 0;
         *passed += batch.bytes.n) {
        if (batch.base_offset < 0 || batch.base_offset > BATCHES_OFFSET_MAX)
            break;
        enum rules_verdict verdict = judge_batch(x, &batch);
        if (verdict != RULES_PASS)
            return verdict;
        *has_news |= wire_batch_last_offset(&batch) >= copy_position(x->partition);
    }
    *passed = records.n;
    return RULES_PASS;
}

struct response_cut {
    struct slice *records;
    size_t passed;
};

enum copy_admission copy_admit_by_rules(struct copy_lane *l, struct mirror_problem *why)
{
    struct admitting x = {.lane = l, .rules = l->copier->run->rules};
    struct wire_fetch_response *r = l->reply->response;
    struct response_cut *cut = NULL;
    size_t cuts_n = 0, cuts_cap = 0;
    bool has_any_news = false;
    (void)why;
    if (!x.rules || (!x.rules->acls && !x.rules->schemas))
        return COPY_TAKE;
    for (int32_t i = 0; i < r->responses_n; i++) {
        const struct copy_topic *t = copy_find_topic(l, &r->responses[i]);
        for (int32_t k = 0; k < r->responses[i].partitions_n; k++) {
            struct wire_fetch_response_partition *got = &r->responses[i].partitions[k];
            struct response_cut its = {&got->records, 0};
            bool has_news;
            x.partition = copy_find(t, got->partition_index);
            if (!x.partition || x.partition->asked_by != l || got->records.n == 0)
                continue;
            note_source_end(x.partition, got->high_watermark, l->received_ms);
            enum rules_verdict verdict = judge_records(&x, got->records, &its.passed, &has_news);
            has_any_news |= has_news;
            if (verdict == RULES_FAIL && !has_news) {
                lag_observe(&x.partition->lag, got->high_watermark, l->received_ms);
                copy_fail(x.partition, &x.why);
            } else if (verdict != RULES_PASS) {
                MEM_ROOM(cut, cuts_n, cuts_cap, 16);
                cut[cuts_n++] = its;
            }
        }
    }
    bool holds =
        cuts_n > 0 && !has_any_news && copy_now_ms(l->copier) - l->received_ms < RULES_HOLD_MS;
    for (size_t i = 0; !holds && i < cuts_n; i++)
        cut[i].records->n = cut[i].passed;
    mem_free(cut);
    bytes_free(&x.scratch);
    return holds ? COPY_WAIT : COPY_TAKE;
}
