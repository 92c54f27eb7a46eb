/* writ backup: what is new since the last run goes into new files, and a new manifest names them
 * beside the old ones. Nothing that the last finished manifest names is touched before the next one
 * is there, so a run may be killed at any moment. */
#include "backup/backup.h"
#include "backup/parts.h"
#include "backup/undecided.h"

#include "base/codec.h"
#include "base/mem.h"
#include "wire/batch.h"

#include <fnmatch.h>
#include <sodium.h>
#include <string.h>

enum {
    RECORDS_MAX_BYTES = 128 << 20, /* of one batch, uncompressed */
    AGAIN_MAX = 5,
};

struct save {
    struct cli *c;
    struct place *place;
    struct kafka k;
    struct manifest m;
    struct bytes text;    /* the catalogue as JSON */
    struct bytes records; /* of the file being filled */
    struct progress progress;
    uint64_t done, total; /* offsets; some have no record */
    uint64_t saved;       /* records */
    uint64_t bytes;       /* written */
    int64_t saved_ms;
    /* Of the partition being saved: tombstones below this offset were missing when its first
     * records were read (-1: not in this run); how often it has begun anew. */
    int64_t purged;
    int again;
    struct records_aborted aborted;
    int64_t open_since_ms; /* it waits for a transaction; 0: not */
    size_t others;         /* topics that are not the ones that the backup has */
};

/* ---- records ---- */

static int save_work(struct save *s, bool now, struct err *err)
{
    if (!now && clock_monotonic_ms() - s->saved_ms < SAVE_EVERY_MS)
        return 0;
    int rc = manifest_write(s->place, MANIFEST_WORK, &s->m, err);
    s->saved_ms = clock_monotonic_ms();
    return rc;
}

static int write_chunk(struct save *s, const struct manifest_topic *t, size_t number, int64_t first,
                       int64_t end, struct err *err)
{
    struct manifest_chunk c = {.first = first, .end = end};
    char again[48] = ""; /* the same offsets with other records: no file is written over */
    if (s->again)
        (void)snprintf(again, sizeof again, "-%lld-%d", (long long)s->m.began_ms, s->again);
    int n = snprintf(c.file.name, sizeof c.file.name, "topics/%s/%s/%zu/%020lld-%lld%s.batches",
                     t->name, t->id, number, (long long)first, (long long)end, again);
    if (n < 0 || (size_t)n >= sizeof c.file.name)
        return err_set(err, ERR_LIMIT, "%s: its name is too long", t->name);
    int rc = manifest_put(s->place, &c.file, bytes_slice(&s->records), err);
    if (rc != 0)
        return rc;
    *manifest_add_chunk(&t->partition[number]) = c;
    t->partition[number].end = end;
    s->bytes += s->records.n;
    bytes_clear(&s->records);
    return save_work(s, false, err);
}

/* Whole batches of the answer, each checked; *next is the offset behind them. Markers and aborted
 * records leave their offsets empty. */
static int take_batches(struct save *s, const struct manifest_partition *p,
                        const struct wire_fetch_response_partition *got, int64_t *first,
                        int64_t *next, struct err *err)
{
    struct slice records = got->records;
    records_aborted_take(&s->aborted, got);
    while (records.n > 0) {
        struct wire_batch b;
        uint8_t rest[WIRE_BATCH_HEADER_BYTES];
        int rc = wire_batch_parse(records, &b, err);
        if (rc == 0)
            rc = wire_batch_check(&b, err);
        if (rc != 0)
            return err_wrap(err, "offset %lld", (long long)*next);
        records = slice_of(records.p + b.bytes.n, records.n - b.bytes.n);
        bool follows = s->records.n > 0 || p->chunks_n > 0;
        bool is_void = records_are_void(&s->aborted, &b);
        if (is_void)
            wire_batch_put_empty(rest, follows ? *next : b.base_offset, wire_batch_last_offset(&b),
                                 b.partition_leader_epoch);
        /* Or compaction has let it grow over the end of what is saved. */
        if (is_void || (follows && wire_batch_rest(&b, *next, RECORDS_MAX_BYTES, rest)))
            wire_batch_parse(slice_of(rest, sizeof rest), &b, NULL);
        if (s->records.n == 0)
            *first = b.base_offset;
        bytes_add_slice(&s->records, b.bytes);
        *next = wire_batch_last_offset(&b) + 1;
        s->saved += (uint64_t)b.records_count;
    }
    return 0;
}

/* The last file, when it is small, is written anew with what has come since. */
static int take_small(struct save *s, struct manifest_partition *p, int64_t *first, struct err *err)
{
    struct manifest_chunk *last = p->chunks_n > 0 ? &p->chunk[p->chunks_n - 1] : NULL;
    if (last == NULL || last->file.size_bytes >= CHUNK_SMALL_BYTES)
        return 0;
    int rc = manifest_get(s->place, &last->file, &s->records, err);
    if (rc != 0)
        return rc;
    *first = last->first;
    manifest_throw(&s->m, last->file.name);
    p->chunks_n--;
    return 0;
}

/* Files below the log's start are not needed any more. */
static void drop_before(struct save *s, struct manifest_partition *p, int64_t start)
{
    size_t n = 0;
    while (n < p->chunks_n && p->chunk[n].end <= start)
        manifest_throw(&s->m, p->chunk[n++].file.name);
    p->chunks_n -= n;
    memmove(p->chunk, p->chunk + n, p->chunks_n * sizeof *p->chunk);
}

/* Retention has passed the place that was to be read next: all before is gone there, and here. */
static int skip_deleted(struct save *s, const struct manifest_topic *t, size_t number,
                        int64_t *first, int64_t *next, struct err *err)
{
    int64_t start, end;
    int rc = kafka_offsets(&s->k, slice_str(t->name), (int32_t)number, &start, &end, err);
    if (rc != 0 || start <= *next)
        return rc != 0 ? rc : err_set(err, ERR_UNAVAILABLE, "its start moves");
    bytes_clear(&s->records);
    drop_before(s, &t->partition[number], start);
    t->partition[number].start = t->partition[number].end = start;
    s->done += (uint64_t)(start - *next);
    *first = *next = start;
    return 0;
}

/* Compaction has dropped tombstones or markers that were not read yet: what is saved of the
 * partition would bring deleted keys back, so it is saved anew (as a follower: broker/cleaner.c).
 */
static int begin_anew(struct save *s, struct manifest_partition *p, int64_t *first, int64_t *next,
                      struct err *err)
{
    if (++s->again > AGAIN_MAX)
        return err_set(err, ERR_CONFLICT,
                       "its tombstones go sooner than it can be saved: raise delete.retention.ms");
    bytes_clear(&s->records);
    drop_before(s, p, INT64_MAX);
    s->total += (uint64_t)(*next - p->start);
    *first = *next = p->end = p->start;
    return 0;
}

static int read_on(struct save *s, const struct manifest_topic *t, size_t number, int64_t *first,
                   int64_t *next, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    int64_t before = *next;
    int rc = records_fetch_committed(&s->k, slice_str(t->name), (int32_t)number, *next, &got, err);
    if (rc == ERR_LIMIT)
        return skip_deleted(s, t, number, first, next, err);
    if (rc == 0 && records_are_undecided(got, *next))
        return undecided_wait(&s->open_since_ms, t->name, number, *next, err);
    s->open_since_ms = 0;
    struct manifest_partition *p = &t->partition[number];
    if (rc == 0 && s->k.purged_offset != s->purged &&
        (s->k.purged_offset > *next || s->purged > *next)) {
        if (s->records.n > 0 || p->chunks_n > 0)
            return begin_anew(s, p, first, next, err);
        s->purged = s->k.purged_offset;
    }
    if (rc == 0)
        rc = take_batches(s, p, got, first, next, err);
    s->done += (uint64_t)(*next - before);
    return rc == 0 && *next == before
               ? err_set(err, ERR_UNAVAILABLE, "no records come behind offset %lld",
                         (long long)before)
               : rc;
}

static int copy_records(struct save *s, const struct manifest_topic *t, size_t number, int64_t from,
                        int64_t end, struct err *err)
{
    int64_t first = from, next = from, since_ms = 0;
    bytes_clear(&s->records);
    s->purged = -1;
    s->again = 0;
    int rc = take_small(s, &t->partition[number], &first, err);
    while (rc == 0 && next < end) {
        rc = read_on(s, t, number, &first, &next, err);
        if (kafka_again(&s->k, rc, &since_ms)) {
            rc = 0;
            continue;
        }
        since_ms = 0;
        progress_step(&s->progress, s->done, s->total);
        if (rc == 0 && s->records.n >= CHUNK_BYTES)
            rc = write_chunk(s, t, number, first, next, err);
    }
    if (rc == 0 && s->records.n > 0)
        rc = write_chunk(s, t, number, first, next, err);
    return rc != 0 && rc != ERR_NOT_FOUND ? err_wrap(err, "%s/%zu", t->name, number) : rc;
}

/* ---- topics ---- */

static bool wanted(const struct cli *c, const char *name)
{
    const char *pattern = cli_value_at(c, "topic", 0);
    if (pattern == NULL)
        return true;
    for (size_t i = 0; (pattern = cli_value_at(c, "topic", i)) != NULL; i++)
        if (fnmatch(pattern, name, 0) == 0)
            return true;
    return false;
}

/* What was set explicitly on a topic without contract. */
static int take_settings(struct save *s, struct manifest_topic *t, struct err *err)
{
    enum { VERSION = 2, OF_TOPIC = 2, SET_ON_TOPIC = 1 };
    struct wire_describe_configs_request_resource one =
        wire_describe_configs_request_resource_default;
    struct wire_describe_configs_request req = wire_describe_configs_request_default;
    void *response = NULL;
    int64_t since_ms = 0;
    one.resource_type = OF_TOPIC;
    one.resource_name = slice_str(t->name);
    one.configuration_keys_n = -1;
    req.resources = &one;
    req.resources_n = 1;
    int rc;
    do
        rc = kafka_call_any(&s->k, WIRE_DESCRIBE_CONFIGS, VERSION, &req, &response, err);
    while (kafka_again(&s->k, rc, &since_ms));
    const struct wire_describe_configs_response *r = response;
    if (rc != 0 || r->results_n != 1)
        return rc != 0 ? rc : err_set(err, ERR_CORRUPT, "no settings of %s", t->name);
    const struct wire_describe_configs_response_result *got = &r->results[0];
    struct manifest_setting *list =
        arena_zalloc(&s->m.arena, (size_t)got->configs_n + 1, sizeof *list);
    t->settings_n = 0;
    for (int32_t i = 0; i < got->configs_n; i++)
        if (got->configs[i].config_source == SET_ON_TOPIC)
            list[t->settings_n++] =
                (struct manifest_setting){arena_strdup(&s->m.arena, got->configs[i].name),
                                          arena_strdup(&s->m.arena, got->configs[i].value)};
    if (t->compacted)
        list[t->settings_n++] = (struct manifest_setting){MANIFEST_COMPACTION, "on"};
    t->setting = list;
    return kafka_error(got->error_code, "topic", one.resource_name, -1, err);
}

static bool has_contract(const struct json_doc *catalogue, struct slice name)
{
    uint32_t list = json_get(catalogue, 0, "documents");
    for (uint32_t i = json_first(catalogue, list); i != JSON_NONE;
         i = json_sibling(catalogue, list, i))
        if (json_string_is(catalogue, json_get(catalogue, i, "kind"), SLICE_LIT("Topic")) &&
            json_string_is(catalogue, json_get(catalogue, i, "name"), name))
            return true;
    return false;
}

/* Its mark, which Kafka's requests do not show (catalogue/plan_compaction.h). */
static bool is_compacted(const struct json_doc *catalogue, struct slice name)
{
    uint32_t list = json_get(catalogue, 0, "ungoverned_topics");
    for (uint32_t i = json_first(catalogue, list); i != JSON_NONE;
         i = json_sibling(catalogue, list, i))
        if (json_string_is(catalogue, json_get(catalogue, i, "name"), name))
            return json_string_is(
                catalogue,
                json_get(catalogue, json_get(catalogue, i, "configs"), MANIFEST_COMPACTION),
                SLICE_LIT("on"));
    return false;
}

/* The manifest's entry of a topic as it is now. */
static void take_topic(struct save *s, const struct wire_metadata_response_topic *now,
                       const struct json_doc *catalogue)
{
    struct arena *a = &s->m.arena;
    struct bytes id = {0};
    char *name = arena_strdup(a, now->name);
    base64url_add(&id, slice_of(now->topic_id, sizeof now->topic_id));
    struct manifest_topic *t = manifest_topic(&s->m, name);
    const char *now_id = arena_strdup(a, bytes_slice(&id));
    bytes_free(&id);
    if (t != NULL && strcmp(t->id, now_id) != 0 && cli_flag(s->c, "forget-deleted")) {
        manifest_throw_topic(&s->m, t);
        t = NULL;
    }
    if (t == NULL) {
        t = manifest_add_topic(&s->m);
        t->name = name;
        t->id = now_id;
    }
    t->now_id = now_id;
    size_t n = (size_t)now->partitions_n;
    t->seen = true;
    t->governed = has_contract(catalogue, now->name);
    t->compacted = !t->governed && is_compacted(catalogue, now->name);
    t->replicas = n > 0 ? now->partitions[0].replica_nodes_n : 1;
    if (t->partitions_n <= n)
        t->partition = mem_realloc(t->partition, (n + 1) * sizeof *t->partition);
    for (; t->partitions_n < n; t->partitions_n++)
        t->partition[t->partitions_n] = (struct manifest_partition){0};
}

/* One that was deleted and made anew is another topic, and the backup has the only copy of the
 * first one's records; unless these were restored. */
static int know_topic(struct save *s, struct manifest_topic *t, struct err *err)
{
    bool same = true;
    if (!t->seen)
        return 0;
    int rc = strcmp(t->id, t->now_id) != 0 ? records_go_on(&s->k, s->place, t, &same, err) : 0;
    if (rc == 0 && !same) {
        t->seen = false;
        s->others++;
        (void)fprintf(
            stderr,
            "Not saved: %s, which was deleted and made anew. The records of before are kept "
            "here; --forget-deleted takes the new ones in their place.\n",
            t->name);
        return 0;
    }
    t->id = t->now_id;
    return rc != 0 || t->governed ? rc : take_settings(s, t, err);
}

/* Where each log begins and ends now, before anything is read: what comes later is for the next
 * run. */
static int look_at_logs(struct save *s, int64_t **ends, struct err *err)
{
    size_t n = 0, at = 0;
    int rc = 0;
    for (size_t i = 0; i < s->m.topics_n; i++)
        n += s->m.topic[i].partitions_n;
    *ends = mem_zalloc(n + 1, sizeof **ends);
    for (size_t i = 0; i < s->m.topics_n && rc == 0; i++) {
        struct manifest_topic *t = &s->m.topic[i];
        for (size_t k = 0; k < t->partitions_n && rc == 0; k++, at++) {
            struct manifest_partition *p = &t->partition[k];
            int64_t start, since_ms = 0;
            if (!t->seen)
                continue;
            do
                rc =
                    kafka_offsets(&s->k, slice_str(t->name), (int32_t)k, &start, &(*ends)[at], err);
            while (kafka_again(&s->k, rc, &since_ms));
            if (rc == ERR_NOT_FOUND) {
                (*ends)[at] = p->end;
                rc = 0;
                continue;
            }
            if (rc == 0 && p->chunks_n > 0 && p->end > (*ends)[at])
                rc = err_set(
                    err, ERR_CONFLICT,
                    "%s/%zu ends at %lld and in the backup at %lld: acknowledged records were "
                    "lost; keep this backup and begin another one in a new place",
                    t->name, k, (long long)(*ends)[at], (long long)p->end);
            if (rc != 0)
                break;
            drop_before(s, p, start);
            p->start = start;
            int64_t from = p->chunks_n > 0 ? p->end : start;
            p->end = from;
            s->total += (uint64_t)((*ends)[at] - from);
        }
    }
    return rc;
}

static int save_topics(struct save *s, struct err *err)
{
    int64_t *ends = NULL;
    size_t at = 0;
    int rc = look_at_logs(s, &ends, err);
    for (size_t i = 0; i < s->m.topics_n && rc == 0; i++) {
        const struct manifest_topic *t = &s->m.topic[i];
        for (size_t k = 0; k < t->partitions_n && rc == 0; k++, at++) {
            if (t->seen && t->partition[k].end < ends[at])
                rc = copy_records(s, t, k, t->partition[k].end, ends[at], err);
            if (rc == ERR_NOT_FOUND) { /* deleted meanwhile: what has been saved of it stays */
                (void)fprintf(stderr, "%s was deleted while it was saved.\n", t->name);
                rc = 0;
            }
        }
    }
    mem_free(ends);
    return rc;
}

/* ---- the catalogue, groups, the audit log ---- */

/* Entries of the audit log behind the number `next`, one a line, as the node wrote them; 0: none.
 */
static int next_audit(struct save *s, int64_t *first, int64_t *next, size_t *n, struct err *err)
{
    struct bytes items = {0}, path = {0}, cursor = {0};
    struct json_doc doc = {0};
    struct answer a = {0};
    int64_t seq;
    *n = 0;
    bytes_printf(&path, "/v1/audit?order=asc&limit=1000&cursor=%lld",
                 (long long)(*next > 0 ? *next - 1 : 0));
    bytes_add_u8(&items, '[');
    bool ok = answer_get(s->c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
              answer_page(&a, &items, &cursor);
    bytes_add_u8(&items, ']');
    int rc = ok ? json_parse(&doc, bytes_slice(&items), NULL, err)
                : err_set(err, ERR_UNAVAILABLE, "the audit log cannot be read");
    for (uint32_t i = rc == 0 ? json_first(&doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, 0, i)) {
        if (!json_int64(&doc, json_get(&doc, i, "seq"), &seq) || seq < *next)
            continue;
        if (s->records.n == 0)
            *first = seq;
        bytes_add_slice(&s->records, json_raw(&doc, i));
        bytes_add_u8(&s->records, '\n');
        *next = seq + 1;
        ++*n;
    }
    answer_free(&a);
    json_free(&doc);
    bytes_free(&items);
    bytes_free(&cursor);
    bytes_free(&path);
    return rc;
}

static int save_audit(struct save *s, struct err *err)
{
    struct manifest_partition *p = &s->m.audit;
    int64_t first = p->end, next = p->end;
    struct bytes news = {0};
    size_t n;
    bytes_clear(&s->records);
    int rc = next_audit(s, &first, &next, &n, err);
    if (rc != 0 || n == 0)
        return rc;
    news = s->records; /* behind those of the last file, if that is small */
    s->records = (struct bytes){0};
    rc = take_small(s, p, &first, err);
    bytes_add_slice(&s->records, bytes_slice(&news));
    bytes_free(&news);
    do {
        rc = rc == 0 ? next_audit(s, &first, &next, &n, err) : rc;
        if (rc != 0 || s->records.n == 0 || (n > 0 && s->records.n < CHUNK_BYTES))
            continue;
        struct manifest_chunk *c = manifest_add_chunk(p);
        *c = (struct manifest_chunk){.first = first, .end = next};
        (void)snprintf(c->file.name, sizeof c->file.name, "audit/%012lld-%lld.jsonl",
                       (long long)first, (long long)next);
        rc = manifest_put(s->place, &c->file, bytes_slice(&s->records), err);
        bytes_clear(&s->records);
    } while (rc == 0 && n > 0);
    p->start = p->chunks_n > 0 ? p->chunk[0].first : next;
    p->end = next;
    return rc;
}

/* ---- the run ---- */

static int begin(struct save *s, const char *cluster_id, struct err *err)
{
    struct manifest *m = &s->m;
    int rc = manifest_read(s->place, MANIFEST_WORK, m, err);
    if (rc == ERR_NOT_FOUND)
        rc = manifest_read(s->place, MANIFEST_DONE, m, err);
    if (rc != 0 && rc != ERR_NOT_FOUND)
        return rc;
    if (rc == 0 && strcmp(m->cluster_id, cluster_id) != 0)
        return err_set(err, ERR_CONFLICT,
                       "this is the backup of another cluster (%s): keep it, and begin one of this "
                       "cluster in a new place",
                       m->cluster_id);
    if (rc == ERR_NOT_FOUND) {
        uint8_t id[12];
        struct bytes text = {0};
        randombytes_buf(id, sizeof id);
        base64url_add(&text, slice_of(id, sizeof id));
        m->id = arena_strdup(&m->arena, bytes_slice(&text));
        m->cluster_id = arena_strdup(&m->arena, slice_str(cluster_id));
        bytes_free(&text);
    }
    m->began_ms = clock_now_ms();
    m->finished_ms = 0;
    return 0;
}

/* Topics that were deleted since: their records stay until somebody says otherwise. */
static void tell_gone(struct save *s)
{
    bool forget = cli_flag(s->c, "forget-deleted");
    size_t kept = 0;
    for (size_t i = 0; i < s->m.topics_n;) {
        struct manifest_topic *t = &s->m.topic[i];
        if (kafka_topic(&s->k, slice_str(t->name)) != NULL) {
            i++;
        } else if (forget) {
            manifest_throw_topic(&s->m, t);
        } else {
            (void)fprintf(stderr, "%s %s", kept++ == 0 ? "Deleted in the cluster, kept here:" : ",",
                          t->name);
            i++;
        }
    }
    if (kept > 0)
        (void)fprintf(stderr, " (--forget-deleted lets them go)\n");
}

static int take_topics(struct save *s, const struct json_doc *catalogue, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_metadata(&s->k, true, err);
    while (kafka_again(&s->k, rc, &since_ms));
    for (int32_t i = 0; rc == 0 && i < s->k.metadata->topics_n; i++) {
        const struct wire_metadata_response_topic *t = &s->k.metadata->topics[i];
        char *name = arena_strdup(&s->m.arena, t->name);
        if (!t->is_internal && wanted(s->c, name))
            take_topic(s, t, catalogue);
    }
    if (rc == 0)
        tell_gone(s);
    for (size_t i = 0; rc == 0 && i < s->m.topics_n; i++)
        rc = know_topic(s, &s->m.topic[i], err);
    return rc;
}

static int finish(struct save *s, struct err *err)
{
    struct manifest *m = &s->m;
    size_t garbage_n = m->garbage_n;
    m->finished_ms = clock_now_ms();
    int rc = manifest_write(s->place, MANIFEST_DONE, m, err);
    if (rc == 0)
        rc = s->place->remove(s->place, MANIFEST_WORK, err);
    for (size_t i = 0; i < garbage_n && rc == 0; i++)
        rc = s->place->remove(s->place, m->garbage[i], err);
    m->garbage_n = 0;
    return rc == 0 && garbage_n > 0 ? manifest_write(s->place, MANIFEST_DONE, m, err) : rc;
}

/* First what groups have read, then the records: no group is ahead of the records that are saved.
 */
static int save_all(struct save *s, const struct json_doc *catalogue, struct err *err)
{
    struct bytes groups = {0};
    int rc = groups_save(&s->k, &groups, err);
    if (rc == 0)
        rc = take_topics(s, catalogue, err);
    if (rc == 0)
        rc = save_topics(s, err);
    if (rc == 0)
        rc = manifest_put_own(s->place, &s->m, &s->m.groups, "groups", bytes_slice(&groups), err);
    if (rc == 0)
        rc = manifest_put_own(s->place, &s->m, &s->m.catalogue, "catalogue", bytes_slice(&s->text),
                              err);
    if (rc == 0)
        rc = save_audit(s, err);
    bytes_free(&groups);
    return rc;
}

static void tell_done(const struct save *s, const char *where)
{
    double mib = (double)s->bytes / (1 << 20);
    (void)printf("Saved to %s: %zu topics; ", where, s->m.topics_n);
    if (s->saved == 0)
        (void)printf("no new records.\n");
    else
        (void)printf("%llu new records, %.*f MiB written.\n", (unsigned long long)s->saved,
                     mib < 10 ? 1 : 0, mib);
}

/* Users are part of the catalogue in a backup, and in no other export. Older nodes have none. */
static int add_users(struct save *s)
{
    struct answer a = {0};
    int exit = answer_any(s->c, "GET", "/v1/restore/users", NULL, &a);
    if (exit == 0 && a.status == 200 && a.body.n > 2 && s->text.n > 2) {
        s->text.n = (size_t)((const uint8_t *)memrchr(s->text.p, '}', s->text.n) - s->text.p);
        bytes_add_u8(&s->text, ',');
        bytes_add(&s->text, a.body.p + 1, a.body.n - 1);
    } else if (exit == 0 && a.status != 404) {
        exit = answer_tell(&a);
    }
    answer_free(&a);
    return exit;
}

/* Whether rights count: a restored cluster must not be open where this one is not. */
static int add_rights(struct save *s)
{
    struct answer a = {0};
    int exit = answer_any(s->c, "GET", "/v1/access", NULL, &a);
    if (exit == 0 && a.status == 200 && s->text.n > 2) {
        s->text.n = (size_t)((const uint8_t *)memrchr(s->text.p, '}', s->text.n) - s->text.p);
        bytes_add_str(&s->text, ",\"rights\":");
        bytes_add_slice(&s->text, bytes_slice(&a.body));
        bytes_add_u8(&s->text, '}');
    } else if (exit == 0 && a.status != 404) {
        exit = answer_tell(&a);
    }
    answer_free(&a);
    return exit;
}

static int save_run(struct save *s, const char *where)
{
    struct answer catalogue = {0};
    struct json_doc doc = {0};
    struct err err = {0};
    int exit = answer_get(s->c, "GET", "/v1/catalogue", NULL, &catalogue);
    if (exit == 0)
        exit = kafka_open(&s->k, s->c);
    s->k.backs_up = true;
    if (exit == 0) {
        bytes_add_slice(&s->text, bytes_slice(&catalogue.body));
        exit = add_users(s);
    }
    if (exit == 0)
        exit = add_rights(s);
    if (exit == 0) {
        int rc = json_parse(&doc, bytes_slice(&s->text), NULL, &err);
        const char *id =
            cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(catalogue.json, "cluster_id"));
        if (rc == 0)
            rc = begin(s, id != NULL ? id : "", &err);
        if (rc == 0 && cli_flag(s->c, "secrets"))
            exit = secrets_save(s->place, &s->m, s->c);
        progress_start(&s->progress, "saving records");
        if (rc == 0 && exit == 0)
            rc = save_all(s, &doc, &err);
        progress_end(&s->progress);
        if (rc == 0 && exit == 0)
            rc = finish(s, &err);
        exit = rc != 0 ? parts_fail(&err) : exit;
        if (exit == 0)
            tell_done(s, where);
        if (exit == 0 && s->others > 0)
            exit = cli_fail(CLI_REFUSED, "%zu topics were not saved", s->others);
    }
    answer_free(&catalogue);
    json_free(&doc);
    return exit;
}

int backup_run(struct cli *c)
{
    struct save s = {.c = c};
    struct err err;
    const char *where = c->argument[0];
    bool verify = cli_flag(c, "verify");
    if (place_open(where, !verify, &s.place, &err) != 0)
        return cli_fail(err.code == ERR_INVALID ? CLI_USAGE : CLI_REFUSED, "%s", err.msg);
    int exit;
    if (verify) {
        exit = verify_run(s.place, c);
    } else {
        manifest_init(&s.m);
        exit = save_run(&s, where);
        manifest_free(&s.m);
        kafka_close(&s.k);
    }
    s.place->close(s.place);
    bytes_free(&s.text);
    bytes_free(&s.records);
    records_aborted_free(&s.aborted);
    return exit;
}
