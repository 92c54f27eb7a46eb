/* The records that a copy holds: a cluster's logs and tier, a backup, or what a consumer reads. */
#include "harness/backups.h"

#include "base/minmax.h"
#include "broker/partitions/transactions/stable.h"
#include "commands/backup/parts.h"
#include "harness/damage.h"
#include "harness/tiered.h"
#include "txn/marker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { READ_VERSION = 12, READ_BYTES = 1 << 20, READ_WAIT_MS = 200, READ_AGAIN_US = 100000 };

/* ---- Topics ---- */

struct known_topic *known_topic(struct slice name)
{
    for (size_t i = 0; i < backups->topics_n; i++)
        if (slice_eq_str(name, backups->topic[i].name))
            return &backups->topic[i];
    ASSERT(backups->topics_n < BACKUPS_TOPICS_MAX);
    backups->topic[backups->topics_n].name = arena_strdup(&backups->arena, name);
    return &backups->topic[backups->topics_n++];
}

const struct view_topic *backups_topic(const struct cluster *c, const char *name)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    view_unref(v);
    return t && !t->deleted ? t : NULL;
}

struct partition *backups_replica(const struct sim_node *n, const struct view_topic *t,
                                  int32_t index)
{
    const struct topic_row *row = n->serving ? topic_by_id(n->broker, t->id.bytes) : NULL;
    return row && index < row->partitions_n ? row->partition[index] : NULL;
}

struct partition *backups_leader(struct cluster *c, const struct view_topic *t, int32_t index)
{
    const struct view_partition *v = &t->partition[index];
    struct partition *p = v->leader > 0 ? backups_replica(&c->node[v->leader - 1], t, index) : NULL;
    return p && p->role == ROLE_LEADER && p->leader_epoch == v->leader_epoch ? p : NULL;
}

/* ---- Sets ---- */

void records_free(struct record_set *s)
{
    mem_free(s->record);
    *s = (struct record_set){0};
}

void records_add(struct record_set *s, const struct copied_record *r)
{
    MEM_ROOM(s->record, s->n, s->cap, 256);
    s->record[s->n++] = *r;
}

static int by_position(const void *left, const void *right)
{
    const struct copied_record *a = left, *b = right;
    if (a->topic != b->topic)
        return a->topic < b->topic ? -1 : 1;
    if (a->partition != b->partition)
        return a->partition < b->partition ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

static int by_position_and_digest(const void *left, const void *right)
{
    const struct copied_record *a = left, *b = right;
    int order = by_position(a, b);
    return order ? order : (a->digest > b->digest) - (a->digest < b->digest);
}

void records_sort(struct record_set *s)
{
    if (s->n > 0)
        qsort(s->record, s->n, sizeof *s->record, by_position_and_digest);
}

const struct copied_record *records_find(const struct record_set *s, const struct copied_record *r)
{
    return s->n ? bsearch(r, s->record, s->n, sizeof *r, by_position_and_digest) : NULL;
}

const struct copied_record *records_at_offset(const struct record_set *s,
                                              const struct copied_record *r)
{
    return s->n ? bsearch(r, s->record, s->n, sizeof *r, by_position) : NULL;
}

bool records_supersede(const struct record_set *s, const struct copied_record *r)
{
    EACH_RECORD(later, s)
    {
        if (later->topic == r->topic && later->partition == r->partition &&
            later->offset > r->offset && later->key == r->key && !later->is_aborted)
            return true;
    }
    return false;
}

void records_violation(struct cluster *c, const struct copied_record *r, const char *what)
{
    cluster_violation(c, "%s/%d, offset %" PRId64 " of epoch %d: %s", r->topic->name, r->partition,
                      r->offset, r->epoch, what);
}

/* ---- Batches ---- */

struct collector {
    struct record_set *out;
    struct copied_record common; /* all but what a batch or a record says */
    int64_t from, below;
    const struct partition *replica;     /* that knows the outcomes of transactions; or NULL */
    const struct tiered_partition *tier; /* whose archive also has lost records; or NULL */
    size_t first;                        /* of its records in `out` */
    int64_t next;                        /* after the last batch */
};

static void collect_records(struct collector *k, const struct wire_batch *b)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    struct copied_record one = k->common;
    one.epoch = b->partition_leader_epoch;
    one.producer_id = b->producer_id;
    one.is_transactional = b->attributes & WIRE_BATCH_TRANSACTIONAL;
    one.is_aborted = one.is_transactional && k->replica &&
                     partition_is_aborted(k->replica, b->producer_id, b->base_offset);
    (void)wire_record_iter_open(&it, b, READ_BYTES, NULL, &scratch, NULL);
    while (wire_record_next(&it, &r, NULL) == 1) {
        one.offset = b->base_offset + r.offset_delta;
        one.time_ms = wire_record_timestamp(b, &r);
        one.key = hash_bytes(r.key, 0);
        one.digest = hash_bytes(r.headers, hash_bytes(r.value, one.key ^ (uint64_t)one.time_ms));
        one.is_tombstone = r.value.p == NULL;
        bool is_lost = k->tier && tiered_is_doomed(k->tier, one.offset);
        if (one.offset >= k->from && one.offset < k->below && !is_lost)
            records_add(k->out, &one);
    }
    bytes_free(&scratch);
}

/* A replica forgets the outcomes of transactions that only the tier has. */
static void collect_marker(struct collector *k, const struct txn_marker *m)
{
    for (size_t i = k->out->n; i-- > k->first;) {
        struct copied_record *r = &k->out->record[i];
        if (!r->is_transactional || r->producer_id != m->producer_id)
            continue;
        if (r->has_marker)
            return;
        r->has_marker = true;
        if (r->offset < plog_start_offset(k->replica->log))
            r->is_aborted = !m->commit;
    }
}

static bool collect_batches(void *collector, int64_t base_offset, struct slice bytes)
{
    struct collector *k = collector;
    struct wire_batch b;
    struct txn_marker marker;
    (void)base_offset;
    for (; bytes.n > 0 && !wire_batch_parse(bytes, &b, NULL);
         bytes = slice_from(bytes, b.bytes.n)) {
        if (!(b.attributes & WIRE_BATCH_CONTROL))
            collect_records(k, &b);
        else if (k->replica && txn_marker_read(&b, &marker))
            collect_marker(k, &marker);
        k->next = wire_batch_last_offset(&b) + 1;
    }
    return true;
}

/* ---- A cluster ---- */

static void collect_replica(struct cluster *c, struct sim_node *n, const struct partition *p,
                            struct record_set *out)
{
    struct collector k = {.out = out,
                          .common = {.topic = known_topic(p->topic->name), .partition = p->index},
                          .from = max_i64(tiered_log_start(c, p->log), partition_start(p)),
                          .below = partition_stable_offset(p),
                          .replica = p,
                          .tier = tiered_find(c, plog_id(p->log)),
                          .first = out->n};
    if (!c->tiered) /* a cluster that is played after the history has no archive of its tier */
        k.from = max_i64(k.from, plog_start_offset(p->log));
    damage_hide(c, n, true);
    (void)tiered_scan(c, n, p->log, k.from, collect_batches, &k);
    damage_hide(c, n, false);
}

void records_of_replica(struct cluster *c, struct sim_node *n, const struct partition *p,
                        struct record_set *out)
{
    collect_replica(c, n, p, out);
    records_sort(out);
}

void records_of_cluster(struct cluster *c, struct record_set *out)
{
    const struct view *v = catalogue_view(c->truth);
    for (size_t i = 0; i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n && !t->internal; k++) {
            const struct partition *p = backups_leader(c, t, k);
            if (p)
                collect_replica(c, &c->node[t->partition[k].leader - 1], p, out);
        }
    }
    view_unref(v);
    records_sort(out);
}

/* ---- A backup ---- */

static void collect_files(struct location *location, const struct manifest_partition *p,
                          struct collector k)
{
    struct bytes batches = {0};
    struct err err;
    for (size_t i = 0; i < p->chunks_n; i++) {
        bytes_clear(&batches);
        if (parts_batches(location, p, &p->chunk[i], NULL, &batches, &err) == 0)
            (void)collect_batches(&k, 0, bytes_slice(&batches));
    }
    bytes_free(&batches);
}

static void collect_histories(struct location *location, const struct manifest_topic *t,
                              size_t index, struct record_set *out)
{
    struct collector k = {
        .out = out,
        .common = {.topic = known_topic(slice_str(t->name)), .partition = (int32_t)index}};
    for (const struct manifest_partition *p = &t->partition[index]; p; p = p->next) {
        k.common.is_in_first_history = !t->owner_id && p == &t->partition[index];
        k.common.is_in_last_history = !t->owner_id && !p->next;
        k.common.was_cut = false;
        k.from = p->start;
        k.below = INT64_MAX;
        collect_files(location, p, k);
        k.common.was_cut = true;
        k.from = p->cut ? p->cut->start : 0; /* its first file may begin with expired records */
        k.below = p->start;
        if (p->cut)
            collect_files(location, p->cut, k);
    }
}

/* Nothing can be restored without the catalogue. */
static void collect_location(struct backup_store *store, const char *address,
                             struct record_set *out)
{
    struct location *location = backup_store_peek(store, address);
    struct bytes catalogue = {0};
    struct manifest m;
    struct err err;
    manifest_init(&m);
    bool is_usable = manifest_read(location, MANIFEST_DONE, &m, &err) == 0 &&
                     manifest_get(location, &m.catalogue, &catalogue, &err) == 0;
    for (size_t i = 0; is_usable && i < manifest_all_topics_n(&m); i++)
        for (size_t k = 0; k < manifest_topic_at(&m, i)->partitions_n; k++)
            collect_histories(location, manifest_topic_at(&m, i), k, out);
    manifest_free(&m);
    bytes_free(&catalogue);
    location->close(location);
}

void records_of_backup(struct backup_store *store, const char *address, struct record_set *out)
{
    char found[BACKUPS_LOCATION_BYTES];
    for (size_t i = 0; i < store->objects.n; i++) {
        const char *name = store->objects.object[i]->name, *last = strrchr(name, '/');
        if (strcmp(last + 1, MANIFEST_DONE) != 0)
            continue;
        (void)snprintf(found, sizeof found, "%.*s", (int)(last - name), name);
        if (!address || strcmp(found, address) == 0)
            collect_location(store, found, out);
    }
    records_sort(out);
}

struct file_search {
    const struct backup_store *store;
    const char *address;
    bool has_all;
};

static void search_file(void *arg, const struct manifest_file *f, const struct manifest_chunk *c)
{
    struct file_search *s = arg;
    char name[BACKUPS_LOCATION_BYTES + FILE_NAME_BYTES];
    (void)c;
    (void)snprintf(name, sizeof name, "%s/%s", s->address, f->name);
    const struct sim_object *o = sim_store_find(&s->store->objects, name);
    s->has_all &= f->name[0] == '\0' || (o && !o->is_lost);
}

bool backup_is_whole(struct backup_store *store, const char *address)
{
    struct location *location = backup_store_peek(store, address);
    struct file_search search = {.store = store, .address = address};
    struct manifest m;
    struct err err;
    manifest_init(&m);
    search.has_all = manifest_read(location, MANIFEST_DONE, &m, &err) == 0;
    manifest_each_file(&m, search_file, &search);
    manifest_free(&m);
    location->close(location);
    return search.has_all;
}

/* A file of records is named TOPIC/ID/PARTITION/OFFSETS.batches below that directory. */
static void collect_file(struct slice name, const struct buf *body, struct record_set *out)
{
    if (!slice_take(&name, MANIFEST_TOPICS))
        return;
    const uint8_t *id = slice_find(name, '/');
    struct slice rest = slice_from(name, (size_t)(id + 1 - name.p));
    rest = slice_from(rest, (size_t)(slice_find(rest, '/') + 1 - rest.p));
    struct collector k = {
        .out = out,
        .common = {.topic = known_topic(slice_of(name.p, (size_t)(id - name.p))),
                   .partition = (int32_t)slice_take_int(&rest, BACKUPS_PARTITIONS_MAX)},
        .below = INT64_MAX};
    (void)collect_batches(&k, 0, buf_bytes(body));
}

void records_of_files(const struct sim_store *store, const char *address, struct record_set *out)
{
    for (size_t i = 0; i < store->n; i++) {
        const struct sim_object *o = store->object[i];
        struct slice name = slice_str(o->name);
        if (!o->is_lost && slice_take(&name, address) && slice_take(&name, "/"))
            collect_file(name, o->body, out);
    }
    records_sort(out);
}

/* ---- A consumer ---- */

static const struct wire_fetch_response_partition *
fetch_from_leader(const struct collector *k, struct broker_visitor visitor, struct arena *arena)
{
    const struct view_topic *t = backups_topic(process_self()->c, k->common.topic->name);
    int32_t index = k->common.partition;
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic topic = {
        .topic = slice_str(k->common.topic->name), .partitions = &p, .partitions_n = 1};
    if (!t || index >= t->partitions_n || t->partition[index].leader < 1)
        return NULL;
    p.partition = index;
    p.fetch_offset = k->from;
    p.partition_max_bytes = request.max_bytes = READ_BYTES;
    request.min_bytes = 1;
    request.max_wait_ms = t->tier ? READ_WAIT_MS : 0;
    request.topics = &topic;
    request.topics_n = 1;
    arena_reset(arena);
    const struct wire_fetch_response *r = process_kafka_call(
        t->partition[index].leader - 1, visitor, WIRE_FETCH, READ_VERSION, &request, arena);
    return r && r->responses_n == 1 ? r->responses->partitions : NULL;
}

/* A new leader's high watermark may lag behind its log. */
static bool is_at_log_end(const struct collector *k)
{
    struct cluster *c = process_self()->c;
    const struct view_topic *t = backups_topic(c, k->common.topic->name);
    const struct partition *p = t ? backups_leader(c, t, k->common.partition) : NULL;
    return p && k->from >= plog_end_offset(p->log);
}

enum read_outcome records_read(struct known_topic *topic, int32_t index,
                               struct broker_visitor visitor, int retries, struct record_set *out)
{
    struct collector k = {
        .out = out, .common = {.topic = topic, .partition = index}, .below = INT64_MAX};
    enum read_outcome outcome = READ_FAILED;
    struct arena arena;
    arena_init(&arena, 0);
    while (outcome == READ_FAILED && retries >= 0) {
        const struct wire_fetch_response_partition *p = fetch_from_leader(&k, visitor, &arena);
        int64_t from = k.from;
        if (p && p->error_code == WIRE_E_OFFSET_OUT_OF_RANGE)
            k.next = p->log_start_offset;
        else if (p && p->error_code && !wire_error_is_retriable(p->error_code))
            outcome = READ_DENIED;
        else if (p && !p->error_code)
            (void)collect_batches(&k, 0, p->records);
        k.from = max_i64(from, k.next);
        if (p && !p->error_code && is_at_log_end(&k))
            outcome = READ_WHOLE;
        else if (k.from == from && outcome == READ_FAILED && retries-- > 0)
            process_sleep(READ_AGAIN_US, READ_AGAIN_US);
    }
    arena_free(&arena);
    records_sort(out);
    return outcome;
}
