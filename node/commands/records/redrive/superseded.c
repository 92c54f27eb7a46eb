#include "commands/records/redrive/superseded.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "commands/client/records.h"
#include "commands/records/redrive/parts.h"
#include "events/versions.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/frameworks.h"

#include <poll.h>
#include <stdlib.h>

enum { DELETE_RETENTION_MS = 24 * 60 * 60 * 1000 }; /* default if the contract sets none */
enum { OPEN_PAUSE_MS = 100, OPEN_WAIT_MS = 3000 };  /* for a transaction to end */
enum { ANY_PARTITION = -1 };

/* A record's origin, according to its quarantine headers. */
struct origin {
    int32_t partition;
    int64_t offset; /* -1: not known */
    int64_t came_ms;
};

struct write {
    bool present;
    bool stamped; /* time_ms is the broker's append time */
    bool early;   /* written before this redrive began */
    int32_t partition;
    int64_t offset, time_ms;
    uint64_t value_digest; /* only for a consumer group's dead letters */
    bool is_selected;      /* by a redrive, which may have left older records of its key behind */
    struct origin arrival; /* of such a record, without the partition */
};

/* Under ANY_PARTITION, `produced` is the write with the latest timestamp. */
struct writes {
    struct write produced, redriven; /* the last of each */
    uint64_t old;                    /* quarantined records whose successors may be gone */
    struct origin submitted, stored; /* the last such record of this redrive; zero: none */
};

static int64_t duration_at(const cJSON *document, const char *group, const char *name,
                           int64_t otherwise)
{
    const char *text = answer_text(cJSON_GetObjectItemCaseSensitive(document, group), name);
    int64_t ms;
    return duration_parse(slice_str(text), &ms) && ms >= 0 ? ms : otherwise;
}

static void take_history(const cJSON *changes, struct history_list *out)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, changes)
    {
        const cJSON *epoch = cJSON_GetObjectItemCaseSensitive(change, "leader_epoch");
        const cJSON *offset = cJSON_GetObjectItemCaseSensitive(change, "offset");
        int64_t time_ms;
        if (out->n < HISTORY_CHANGES_MAX && cJSON_IsNumber(epoch) && cJSON_IsNumber(offset) &&
            time_parse(slice_str(answer_text(change, "time")), &time_ms))
            out->change[out->n++] = (struct history_change){.leader_epoch = epoch->valueint,
                                                            .offset = (int64_t)offset->valuedouble,
                                                            .time_ms = time_ms};
    }
}

static int read_histories(struct superseded *s, const struct cli *c, struct bytes *topic_path)
{
    struct answer a = {0};
    const cJSON *partition;
    bytes_add_str(topic_path, "/partitions");
    int rc = answer_any(c, "GET", bytes_cstr(topic_path), NULL, &a);
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(a.json, "items");
    mem_free(s->history); /* a redrive that is denied starts again as a backup */
    s->histories_n = 0;
    s->history = mem_zalloc((size_t)cJSON_GetArraySize(items) + 1, sizeof *s->history);
    cJSON_ArrayForEach(partition, items)
    {
        take_history(cJSON_GetObjectItemCaseSensitive(partition, "history"),
                     &s->history[s->histories_n++]);
    }
    if (rc == 0 && a.status != 200)
        rc = answer_tell(&a);
    answer_free(&a);
    return rc;
}

/* Release 0.3.0 adopted Debezium's topics without event: change. */
static bool has_changes(const cJSON *document)
{
    char *schema = cJSON_PrintUnformatted(cJSON_GetObjectItemCaseSensitive(
        cJSON_GetObjectItemCaseSensitive(document, "value"), "schema"));
    bool is_debezium = schema != NULL && frameworks_is_debezium(slice_str(schema));
    cJSON_free(schema);
    return is_debezium || strcmp(answer_text(document, "event"), "change") == 0;
}

static struct slice text_at(const struct json_doc *doc, const char *pointer, struct arena *a)
{
    return json_string_or_null(doc, json_at(doc, 0, slice_str(pointer)), a);
}

/* A record with a windowed key replaces the window's earlier result. An adopted contract accepts
 * such keys without declaring them. */
static void note_windows(struct superseded *s, struct answer *a)
{
    static const struct json_limits limits = {.max_depth = 128};
    struct json_doc doc = {0};
    bool is_declared = false, is_adopted = false, is_framed = false;
    if (json_parse(&doc, bytes_slice(&a->body), &limits, NULL) == 0) {
        struct slice window = text_at(&doc, "/document/key/window", &a->arena);
        is_declared = window.n > 0 && !slice_eq_str(window, "none");
        is_adopted = text_at(&doc, "/document/tags/" ADOPTION_TAG, &a->arena).p != NULL;
        is_framed = slice_eq_str(text_at(&doc, "/document/key/framing", &a->arena), "confluent");
    }
    json_free(&doc);
    if (superseded_applies(s) || (!is_declared && !is_adopted))
        return;
    s->of_changes = true;
    if (!is_declared)
        s->windowed_from_bytes = is_framed ? FRAMEWORKS_FRAMED_KEY_MIN_BYTES : 1;
}

static bool is_compared(const struct superseded *s, struct slice key)
{
    return key.p != NULL &&
           (s->windowed_from_bytes == 0 || frameworks_ends_in_window(key, s->windowed_from_bytes));
}

int superseded_init(struct superseded *s, const struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status != 200 && a.status != 404)
        rc = answer_tell(&a);
    const cJSON *document = cJSON_GetObjectItemCaseSensitive(a.json, "document");
    const char *cleanup =
        answer_text(cJSON_GetObjectItemCaseSensitive(document, "retention"), "cleanup");
    int64_t kept_ms = strstr(cleanup, "delete")
                          ? duration_at(document, "retention", "time", INT64_MAX)
                          : INT64_MAX;
    s->compacted = rc == 0 && strstr(cleanup, "compact") != NULL;
    s->of_changes = rc == 0 && has_changes(document);
    if (rc == 0)
        note_windows(s, &a);
    s->keeps = s->of_changes || cJSON_HasObjectItem(a.json, "keeps_superseded");
    s->memory_ms = duration_at(document, "compaction", "delete_retention", DELETE_RETENTION_MS);
    s->memory_ms = !s->compacted || kept_ms < s->memory_ms ? kept_ms : s->memory_ms;
    if (superseded_applies(s))
        rc = read_histories(s, c, &path);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int64_t number_of(struct slice text)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%.*s", (int)text.n,
                   text.n > 0 ? (const char *)text.p : "");
    return text.n > 0 ? strtoll(number, NULL, 10) : -1;
}

static struct origin letter_origin_of(const struct wire_record *record)
{
    struct slice partition = SLICE_NULL, offset = SLICE_NULL;
    (void)wire_record_header_find(record, DEAD_LETTER_PREFIX "partition", &partition);
    (void)wire_record_header_find(record, DEAD_LETTER_OFFSET, &offset);
    return (struct origin){.partition = (int32_t)number_of(partition), .offset = number_of(offset)};
}

static struct origin origin_of(const struct superseded *s, const struct wire_record *record)
{
    if (s->of_queue)
        return letter_origin_of(record);
    struct slice partition = SLICE_NULL, time = SLICE_NULL;
    struct origin o = {0};
    (void)wire_record_header_find(record, quarantine_header_name[QUARANTINE_PARTITION], &partition);
    (void)wire_record_header_find(record, quarantine_header_name[QUARANTINE_TIME], &time);
    (void)time_parse(time, &o.came_ms);
    o.partition = (int32_t)number_of(partition);
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h)) /* the offset header must be last */
        o.offset = slice_eq_str(h.key, QUARANTINE_OFFSET_HEADER) ? number_of(h.value) : -1;
    /* After a change of history, a later write can have a lower offset. */
    if (o.partition >= 0 && o.partition < s->histories_n)
        o.offset = history_resume_since(history_of(&s->history[o.partition]), o.offset, o.came_ms);
    return o;
}

static struct slice key_of(struct superseded *s, int32_t partition, struct slice key)
{
    bytes_clear(&s->key);
    bytes_add_be32(&s->key, (uint32_t)partition);
    bytes_add_slice(&s->key, key);
    return bytes_slice(&s->key);
}

static int32_t destination_of(const struct superseded *s, const struct wire_record *record,
                              const struct origin *o)
{
    return redrive_partition_of(s->layout, record->key, o->partition);
}

static struct writes *track_key(struct superseded *s, int32_t partition, struct slice key)
{
    struct writes *w = map_get(&s->keys, key_of(s, partition, key));
    if (w == NULL) {
        w = arena_zalloc(&s->arena, 1, sizeof *w);
        map_put(&s->keys, bytes_slice(&s->key), w);
    }
    return w;
}

/* Keys move when partitions are added. Only changes are compared across partitions, because they
 * are kept if superseded, whereas a compacted topic's records would be discarded. */
static bool compares_partitions(const struct superseded *s)
{
    return s->of_changes && !s->of_queue && s->topic.partitions_n > 1;
}

/* Only a selection uses a producer epoch above 0. */
static void note_arrival(const struct wire_batch *b, const struct wire_record *record,
                         struct write *w)
{
    struct slice time = SLICE_NULL, offset = SLICE_NULL;
    w->is_selected =
        b->producer_epoch > 0 &&
        wire_record_header_find(record, quarantine_header_name[QUARANTINE_TIME], &time) &&
        time_parse(time, &w->arrival.came_ms);
    if (!w->is_selected)
        return;
    (void)wire_record_header_find(record, QUARANTINE_OFFSET_HEADER, &offset);
    w->arrival.offset = number_of(offset);
    w->time_ms = w->arrival.came_ms; /* a correction may have given it a later one */
    w->stamped = false;
}

static uint64_t digest_of(struct slice value)
{
    return value.p != NULL ? hash_bytes(value, 0) : 0;
}

/* To a consumer group, a redriven record is a write like any other. */
static void note_write_for_consumers(struct superseded *s, const struct reader_record *r)
{
    struct writes *anywhere = map_get(&s->keys, key_of(s, ANY_PARTITION, r->wire.key));
    if (anywhere == NULL)
        return;
    const struct write write = {.present = true,
                                .partition = r->partition,
                                .offset = r->offset,
                                .time_ms = r->time_ms,
                                .value_digest = digest_of(r->wire.value)};
    struct write *last = &anywhere->produced;
    if (!last->present || last->partition == r->partition || r->time_ms >= last->time_ms)
        *last = write;
    struct writes *here = map_get(&s->keys, key_of(s, r->partition, r->wire.key));
    if (here != NULL)
        here->produced = write;
}

static void note_write(struct superseded *s, const struct reader_record *r, bool early)
{
    const struct wire_batch *b = &s->topic.partition[r->partition].batch;
    bool redriven = b->producer_id >= QUARANTINE_PRODUCER_ID;
    struct write write = {.present = true,
                          .stamped = (b->attributes & WIRE_BATCH_LOG_APPEND_TIME) != 0,
                          .early = early,
                          .partition = r->partition,
                          .offset = r->offset,
                          .time_ms = r->time_ms};
    if (redriven)
        note_arrival(b, &r->wire, &write);
    struct writes *w = map_get(&s->keys, key_of(s, r->partition, r->wire.key));
    if (w != NULL)
        *(redriven ? &w->redriven : &w->produced) = write;
    if (w != NULL && redriven && !early)
        w->stored = w->submitted;
    /* The time of a redrive does not tell when its record was sent. */
    if (!compares_partitions(s) || (redriven && write.stamped))
        return;
    w = map_get(&s->keys, key_of(s, ANY_PARTITION, r->wire.key));
    if (w != NULL && (!w->produced.present || write.time_ms >= w->produced.time_ms))
        w->produced = write;
}

/* Reads up to the reader's end offsets. `progress` is NULL after the first scan. */
static int read_topic(struct superseded *s, struct progress *progress, struct err *err)
{
    const struct reader_record *r;
    uint64_t seen = 0;
    int rc;
    while ((rc = reader_next(&s->topic, 0, &r, err)) == 1) {
        if (r->wire.key.p != NULL && s->of_consumers)
            note_write_for_consumers(s, r);
        else if (r->wire.key.p != NULL)
            note_write(s, r, progress != NULL);
        if (progress != NULL)
            progress_step(progress, ++seen, 0);
    }
    return rc;
}

/* May the topic have lost a write that followed the record? Call it before the topic is read. */
static bool may_be_forgotten(const struct superseded *s, const struct origin *o, int64_t now_ms)
{
    if (s->compacted || o->offset < 0)
        return now_ms - o->came_ms > s->memory_ms;
    return s->topic.partition[o->partition].next > o->offset + 1;
}

/* Lowers each from[i] to the partition's first offset at or after that time. */
static int lower_to_time(struct superseded *s, int64_t time_ms, int64_t *from, struct err *err)
{
    int rc = 0;
    for (int32_t i = 0; i < s->topic.partitions_n && rc == 0; i++) {
        int64_t offset = 0, since_ms = 0;
        do
            rc = records_offset_at(s->topic.k, slice_str(s->topic.topic), i, time_ms, &offset, err);
        while (kafka_again(s->topic.k, rc, &since_ms));
        if (rc == 0 && offset < from[i])
            from[i] = offset;
    }
    return rc;
}

/* The position that the consumer has noted in its dead letter. `came_ms` is the letter's time. */
static struct origin consumed_origin_of(const struct superseded *s,
                                        const struct wire_record *letter, int64_t time_ms)
{
    const struct record_place place =
        record_place_of(TOPIC_DEAD_LETTERS, slice_str(s->topic.topic), letter, -1, -1, time_ms);
    struct origin o = {.partition = place.partition, .offset = place.offset, .came_ms = time_ms};
    bool is_known = o.offset >= 0 && o.partition < s->topic.partitions_n;
    if (is_known && o.partition < s->histories_n) /* otherwise the offset has another record now */
        is_known = o.offset <
                   history_resume_since(history_of(&s->history[o.partition]), INT64_MAX, time_ms);
    return is_known ? o : (struct origin){ANY_PARTITION, -1, time_ms};
}

/* Without an offset, only the whole topic shows the key's present value. */
static void track_letter(struct superseded *s, const struct reader_record *r, int64_t now_ms,
                         int64_t *from)
{
    const struct origin o = consumed_origin_of(s, &r->wire, r->time_ms);
    /* Compaction removes a key's last value only together with a later tombstone. */
    bool must_have_key = s->compacted && r->wire.value.p != NULL && o.offset >= 0 &&
                         o.offset >= s->start[o.partition];
    (void)track_key(s, ANY_PARTITION, r->wire.key);
    track_key(s, o.partition, r->wire.key)->old += must_have_key || may_be_forgotten(s, &o, now_ms);
    if (o.offset < 0)
        memset(from, 0, (size_t)s->topic.partitions_n * sizeof *from);
    else if (o.offset < from[o.partition])
        from[o.partition] = o.offset;
}

/* Lowers from[i] to the offset from which partition i of the topic must be read. */
static int read_quarantine(struct superseded *s, struct slice quarantine, int64_t *from,
                           struct err *err)
{
    const struct reader_record *r;
    struct reader reader = {0};
    int64_t now_ms = clock_now_ms(), oldest_ms = INT64_MAX;
    int rc = reader_open(&reader, s->topic.k, quarantine, err);
    while (rc >= 0 && (rc = reader_next(&reader, 0, &r, err)) == 1) {
        if (s->of_consumers && is_compared(s, r->wire.key)) {
            track_letter(s, r, now_ms, from);
            if (compares_partitions(s) && r->time_ms < oldest_ms)
                oldest_ms = r->time_ms;
            continue;
        }
        struct origin o = origin_of(s, &r->wire);
        if (!is_compared(s, r->wire.key) || o.partition < 0 || o.partition >= s->topic.partitions_n)
            continue;
        int32_t to = destination_of(s, &r->wire, &o);
        (void)track_key(s, o.partition, r->wire.key);
        track_key(s, to, r->wire.key)->old += may_be_forgotten(s, &o, now_ms);
        if (s->compacted && to < s->topic.partitions_n)
            from[to] = 0;
        if (compares_partitions(s)) {
            int64_t time_ms = r->time_ms < o.came_ms ? r->time_ms : o.came_ms;
            oldest_ms = time_ms < oldest_ms ? time_ms : oldest_ms;
            (void)track_key(s, ANY_PARTITION, r->wire.key);
        }
        if (s->compacted || o.offset < from[o.partition])
            from[o.partition] = s->compacted ? 0 : o.offset;
    }
    reader_close(&reader);
    return rc == 0 && oldest_ms < INT64_MAX ? lower_to_time(s, oldest_ms, from, err) : rc;
}

int superseded_scan(struct superseded *s, struct kafka *k, struct slice topic,
                    struct slice quarantine, struct err *err)
{
    struct progress progress;
    struct map_iter it = {0};
    struct superseded fresh = {.compacted = s->compacted,
                               .of_changes = s->of_changes,
                               .windowed_from_bytes = s->windowed_from_bytes,
                               .keeps = s->keeps,
                               .of_queue = s->of_queue,
                               .of_consumers = s->of_consumers,
                               .memory_ms = s->memory_ms,
                               .layout = s->layout,
                               .history = s->history,
                               .histories_n = s->histories_n};
    s->history = NULL;
    superseded_free(s);
    *s = fresh;
    int rc = reader_open(&s->topic, k, topic, err);
    if (rc != 0)
        return rc;
    int64_t *from = arena_zalloc(&s->arena, (size_t)s->topic.partitions_n + 1, sizeof *from);
    s->start = arena_zalloc(&s->arena, (size_t)s->topic.partitions_n + 1, sizeof *s->start);
    for (int32_t i = 0; i < s->topic.partitions_n; i++) {
        from[i] = s->topic.partition[i].end;
        s->start[i] = s->topic.partition[i].next;
    }
    progress_start(&progress, "looking for newer values");
    rc = read_quarantine(s, quarantine, from, err);
    if (s->windowed_from_bytes > 0) /* otherwise the redrive would wait for transactions in vain */
        s->of_changes = s->keys.n > 0;
    for (struct reader_partition *p = s->topic.partition;
         p < s->topic.partition + s->topic.partitions_n; p++)
        if (from[p->index] > p->next)
            reader_seek(p, from[p->index], p->end);
    if (rc == 0)
        rc = read_topic(s, &progress, err);
    progress_end(&progress);
    while (map_next(&s->keys, &it)) {
        const struct writes *w = it.value;
        s->doubtful += w->produced.present || w->redriven.present ? 0 : w->old;
    }
    return rc;
}

int superseded_catch_up(struct superseded *s, int32_t partition, bool *undecided, struct err *err)
{
    int64_t start, end = 0, since_ms = 0;
    int rc;
    *undecided = false;
    if (partition < 0 || partition >= s->topic.partitions_n)
        return 0;
    struct reader_partition *p = &s->topic.partition[partition];
    do
        rc = kafka_offsets(s->topic.k, slice_str(s->topic.topic), partition, &start, &end, err);
    while (kafka_again(s->topic.k, rc, &since_ms));
    for (int64_t until_ms = clock_monotonic_ms() + OPEN_WAIT_MS; rc == 0 && p->next < end;) {
        p->undecided = false;
        reader_seek(p, p->next, end);
        rc = read_topic(s, NULL, err);
        *undecided = p->undecided;
        if (!p->undecided || clock_monotonic_ms() >= until_ms || poll(NULL, 0, OPEN_PAUSE_MS) != 0)
            break;
    }
    return rc;
}

/* Records quarantined by release 0.2.0 have no offset, so compare times instead. In a tie, the
 * topic's record wins. */
static bool is_later(const struct write *w, const struct origin *o, int64_t time_ms)
{
    if (o->offset >= 0)
        return w->offset >= o->offset;
    return w->time_ms >= o->came_ms || (!w->stamped && w->time_ms >= time_ms);
}

/* A redrive of all records preserves their order, so a redriven record can only overtake one that a
 * redrive rejected again. Such a record carries the offset that it would have had. */
static bool has_overtaken(const struct write *w, const struct origin *o, int64_t time_ms)
{
    if (w->offset < o->offset)
        return false;
    return w->stamped || w->time_ms == time_ms ? w->early : w->time_ms > time_ms;
}

/* A selection can overtake any record. Of two that arrived together, the offsets decide. */
static bool arrived_later(const struct write *w, const struct origin *o)
{
    if (w->arrival.came_ms != o->came_ms)
        return w->arrival.came_ms > o->came_ms;
    return w->arrival.offset != o->offset ? w->arrival.offset > o->offset : w->early;
}

static bool is_overtaken_by_redrive(const struct write *w, const struct origin *o,
                                    bool was_rejected_again, int64_t time_ms)
{
    if (w->is_selected)
        return arrived_later(w, o);
    return w->present && was_rejected_again && has_overtaken(w, o, time_ms);
}

/* The offsets of two partitions cannot be compared. */
static bool is_later_elsewhere(struct superseded *s, const struct wire_record *record,
                               struct origin o, int64_t time_ms)
{
    const struct writes *w = map_get(&s->keys, key_of(s, ANY_PARTITION, record->key));
    o.offset = -1;
    return w != NULL && w->produced.present && w->produced.partition != o.partition &&
           w->produced.partition != destination_of(s, record, &o) &&
           is_later(&w->produced, &o, time_ms);
}

/* With a partitioner, records that several partitions have rejected meet in that of their key, and
 * the redrive does not submit them in the order in which they arrived. */
static bool is_later_at_destination(struct superseded *s, const struct wire_record *record,
                                    struct origin o, int64_t time_ms)
{
    int32_t to = destination_of(s, record, &o);
    const struct writes *w = map_get(&s->keys, key_of(s, to, record->key));
    o.offset = -1;
    if (w == NULL || s->layout.partitioner == PARTITIONER_UNSET)
        return false;
    if (to != o.partition && w->produced.present && is_later(&w->produced, &o, time_ms))
        return true;
    return (w->stored.partition != o.partition && w->stored.came_ms > o.came_ms) ||
           (w->redriven.early && !w->redriven.stamped && w->redriven.time_ms > o.came_ms &&
            w->redriven.time_ms > time_ms);
}

static void note_submitted(struct superseded *s, const struct wire_record *record)
{
    struct origin o = origin_of(s, record);
    struct writes *w = map_get(&s->keys, key_of(s, destination_of(s, record, &o), record->key));
    if (w != NULL)
        w->submitted = o;
}

bool superseded_has(struct superseded *s, const struct wire_batch *b,
                    const struct wire_record *record)
{
    struct origin o = origin_of(s, record);
    const struct writes *w =
        record->key.p ? map_get(&s->keys, key_of(s, o.partition, record->key)) : NULL;
    if (s->of_queue)
        return w != NULL && (w->produced.offset > o.offset || w->redriven.offset > o.offset);
    int64_t time_ms = wire_record_timestamp(b, record);
    bool rejected_again = b->producer_id >= QUARANTINE_PRODUCER_ID;
    return w != NULL && ((w->produced.present && is_later(&w->produced, &o, time_ms)) ||
                         is_overtaken_by_redrive(&w->redriven, &o, rejected_again, time_ms) ||
                         is_later_elsewhere(s, record, o, time_ms) ||
                         is_later_at_destination(s, record, o, time_ms));
}

struct stored_letter superseded_describe_letter(const struct wire_batch *b,
                                                const struct wire_record *letter)
{
    return (struct stored_letter){wire_record_timestamp(b, letter), digest_of(letter->value)};
}

enum letter_status superseded_compare_letter(struct superseded *s, const struct wire_record *letter,
                                             struct stored_letter stored)
{
    ASSERT(s->of_consumers);
    const struct origin o = consumed_origin_of(s, letter, stored.time_ms);
    const struct writes *here =
        letter->key.p ? map_get(&s->keys, key_of(s, o.partition, letter->key)) : NULL;
    if (here == NULL)
        return LETTER_IS_CURRENT;
    const struct write *own = &here->produced;
    const struct write *last = &track_key(s, ANY_PARTITION, letter->key)->produced;
    if (o.offset < 0)
        return own->present && own->value_digest != stored.value_digest ? LETTER_MAY_BE_SUPERSEDED
                                                                        : LETTER_IS_CURRENT;
    if (own->present && own->offset > o.offset)
        return LETTER_IS_SUPERSEDED;
    bool has_moved = compares_partitions(s) && last->present && last->partition != o.partition &&
                     last->time_ms > (own->present ? own->time_ms : o.came_ms);
    return has_moved ? LETTER_IS_SUPERSEDED : LETTER_IS_CURRENT;
}

bool superseded_is_forgotten(struct superseded *s, const struct wire_record *letter)
{
    struct origin o = letter_origin_of(letter);
    if (!s->compacted || !s->start || !letter->key.p || !letter->value.p || o.partition < 0 ||
        o.partition >= s->topic.partitions_n || o.offset < s->start[o.partition])
        return false;
    const struct writes *w = map_get(&s->keys, key_of(s, o.partition, letter->key));
    return w != NULL && !w->produced.present && !w->redriven.present;
}

bool superseded_is_doubtful(struct superseded *s, const struct wire_record *record, int64_t time_ms)
{
    struct origin o =
        s->of_consumers ? consumed_origin_of(s, record, time_ms) : origin_of(s, record);
    if (record->key.p == NULL)
        return false;
    int32_t partition = s->of_consumers ? o.partition : destination_of(s, record, &o);
    const struct writes *w = map_get(&s->keys, key_of(s, partition, record->key));
    return w != NULL && w->old > 0 && !w->produced.present && !w->redriven.present;
}

int64_t superseded_compared_end(const struct superseded *s, int32_t partition)
{
    bool is_read = superseded_applies(s) && partition >= 0 && partition < s->topic.partitions_n;
    /* A consumer group's letters go to another log than the one that has been read. */
    return is_read && !s->of_consumers ? s->topic.partition[partition].next : -1;
}

void superseded_add_with_arrival(struct wire_batch_builder *to, int64_t time_ms,
                                 const struct wire_record *record)
{
    size_t n = (size_t)record->headers_count;
    struct wire_record_header *header = mem_zalloc(n + 2, sizeof *header);
    struct wire_header_iter it;
    wire_header_iter_init(&it, record);
    for (size_t i = 0; i < n; i++)
        (void)wire_header_next(&it, &header[i]);
    bool has_offset = n > 0 && slice_eq_str(header[n - 1].key, QUARANTINE_OFFSET_HEADER);
    size_t theirs_n = (size_t)QUARANTINE_HEADERS + has_offset, added_n = 1 + (size_t)has_offset;
    if (n >= theirs_n) { /* otherwise the node rejects it */
        struct wire_record_header *added = &header[n - theirs_n], *theirs = added + added_n;
        memmove(theirs, added, theirs_n * sizeof *header);
        added[0] = theirs[QUARANTINE_TIME];
        if (has_offset)
            added[1] = theirs[QUARANTINE_HEADERS];
        n += added_n;
    }
    wire_batch_builder_add(to, time_ms, record->key, record->value, header, n);
    mem_free(header);
}

int superseded_filter(struct superseded *s, const struct wire_batch *b, bool marks,
                      struct bytes *out, int32_t *left_out, struct err *err)
{
    struct bytes plain = {0};
    struct wire_record_iter it;
    struct wire_record record;
    struct wire_batch_builder rest;
    struct wire_record_header keep = {SLICE_LIT(QUARANTINE_KEEP_HEADER), SLICE_NULL};
    *left_out = 0;
    int rc = wire_record_iter_open(&it, b, 64 << 20, s->topic.codec, &plain, err);
    wire_batch_builder_init(&rest, wire_batch_codec(b));
    while (rc >= 0 && (rc = wire_record_next(&it, &record, err)) == 1) {
        bool superseded = superseded_has(s, b, &record);
        *left_out += superseded;
        if (!superseded && record.key.p != NULL)
            note_submitted(s, &record);
        if (!superseded || marks)
            wire_batch_builder_copy(&rest, b, &record, &keep, superseded ? 1 : 0);
    }
    if (rc == 0 && *left_out == 0)
        bytes_add_slice(out, b->bytes);
    else if (rc == 0 && rest.records_count > 0)
        rc = wire_batch_builder_finish(&rest, out, err);
    wire_batch_builder_free(&rest);
    bytes_free(&plain);
    return rc;
}

void superseded_free(struct superseded *s)
{
    reader_close(&s->topic);
    map_free(&s->keys);
    arena_free(&s->arena);
    bytes_free(&s->key);
    mem_free(s->history);
}
