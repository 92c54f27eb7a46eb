/* The table is written to two files in turn, without a sync, so that a write that a crash tears
 * leaves the previous table intact. */
#include "broker/state.h"

#include "catalogue/access/view_permits.h"
#include "flows/encoding.h"

enum {
    SAVE_CHANGES_MS = 60000,
    SAVE_ADDITIONS_MS = 2000, /* plus a millisecond for each flow in the table */
};

static const char *const paths[2] = {"flows.0", "flows.1"};

static uint64_t read_file(struct broker *b, const char *path, struct bytes *out)
{
    int64_t n = b->disk->size(b->disk, path);
    if (n <= 0 || n > FLOWS_ENCODED_MAX_BYTES)
        return 0;
    bytes_reserve(out, (size_t)n);
    if (b->disk->read(b->disk, path, 0, out->p, (size_t)n) == n)
        out->n = (size_t)n;
    return flows_generation(bytes_slice(out));
}

static void load(struct broker *b)
{
    struct bytes file[2] = {{0}, {0}};
    uint64_t generation[2] = {read_file(b, paths[0], &file[0]), read_file(b, paths[1], &file[1])};
    size_t newer = generation[1] > generation[0];
    (void)flows_decode(bytes_slice(&file[newer]), b->flows.table, NULL);
    flows_end_round(b->flows.table, 0); /* groups may have moved or ended since they were saved */
    b->flows.generation = generation[newer];
    bytes_free(&file[0]);
    bytes_free(&file[1]);
}

void broker_flows_init(struct broker *b)
{
    struct broker_flows *f = &b->flows;
    uint64_t seed = hash_bytes(SLICE_LIT("flows"), b->config.seed);
    f->table = flows_new(seed, FLOWS_MAX, b->time_ms);
    f->telemetry = telemetry_new(seed, TELEMETRY_CLIENTS_MAX);
    map_init(&f->key_ids, seed);
    if (b->config.saves_flows)
        load(b);
    f->saved = flows_summary(f->table);
    f->saved_ms = b->now_ms;
}

static void forget_key_ids(struct broker_flows *f)
{
    uint64_t seed = f->key_ids.seed;
    for (struct map_iter it = {0}; map_next(&f->key_ids, &it);)
        mem_free(it.value);
    map_free(&f->key_ids);
    map_init(&f->key_ids, seed);
}

void broker_flows_free(struct broker *b)
{
    forget_key_ids(&b->flows);
    flows_free(b->flows.table);
    telemetry_free(b->flows.telemetry);
}

struct flows *broker_flows(struct broker *b)
{
    return b->flows.table;
}

struct telemetry *broker_telemetry(struct broker *b)
{
    return b->flows.telemetry;
}

static void note_use(const struct broker *b, const struct view_topic *t, struct slice principal,
                     bool writes)
{
    struct permission_use use = view_permission_use(b->view, t, writes);
    if (!use.topic)
        return;
    struct flow_id id = {.kind = use.writes ? FLOW_WRITE_PERMISSION : FLOW_READ_PERMISSION,
                         .topic = use.topic->name,
                         .topic_id = use.topic->id.bytes,
                         .principal = principal};
    flows_count(b->flows.table, &id, (struct flow_counts){0}, b->time_ms);
}

void broker_flows_note_use(const struct broker *b, struct slice topic, struct slice principal,
                           bool writes)
{
    if (b->view && topic.n > 0)
        note_use(b, view_topic_by_name(b->view, topic), principal, writes);
}

void broker_flows_count(struct broker *b, const struct view_topic *t, struct flow_id id,
                        struct flow_counts counts)
{
    id.topic = t->name;
    id.topic_id = t->id.bytes;
    if (!t->internal)
        flows_count(b->flows.table, &id, counts, b->time_ms);
    if (t->parent.topic.n > 0 && id.principal.n > 0)
        note_use(b, t, id.principal, id.kind == FLOW_PRODUCER);
}

static void collect_key_ids(struct broker_flows *f, const struct view *v)
{
    struct bytes id = {0};
    size_t from = 0, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    forget_key_ids(f);
    f->key_ids_version = v->version;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        for (size_t k = 0; k < d->document->producer.keys_n; k++) {
            bytes_clear(&id);
            bytes_printf(&id, "%.*s/%.*s", SLICE_FMT(d->name),
                         SLICE_FMT(d->document->producer.key[k].id));
            uint64_t hash = judge_kid_hash(bytes_slice(&id));
            mem_free(
                map_put(&f->key_ids, slice_of(&hash, sizeof hash), mem_strdup(bytes_cstr(&id))));
        }
    }
    bytes_free(&id);
}

struct slice broker_flows_key_id(struct broker *b, uint64_t kid_hash)
{
    struct broker_flows *f = &b->flows;
    struct slice key = slice_of(&kid_hash, sizeof kid_hash);
    if (!map_get(&f->key_ids, key) && f->key_ids_version != b->view->version)
        collect_key_ids(f, b->view);
    return slice_str(map_get(&f->key_ids, key));
}

/* Returns the path of the file to write. */
static const char *encode(struct broker *b, unsigned minutes, struct bytes *out)
{
    struct broker_flows *f = &b->flows;
    flows_expire(f->table, b->early_ms);
    flows_encode(f->table,
                 &(struct flows_selection){.minutes = minutes, .generation = ++f->generation}, out);
    f->saved = flows_summary(f->table);
    f->saved_ms = b->now_ms;
    return paths[f->generation % 2];
}

int64_t broker_flows_deadline_ms(const struct broker *b)
{
    const struct broker_flows *f = &b->flows;
    /* An empty table is written too, because it says since when there has been no traffic. */
    bool is_saved = f->generation > 0 && flows_summary(f->table).changes == f->saved.changes;
    if (!b->config.saves_flows || b->failed || is_saved)
        return INT64_MAX;
    if (flows_summary(f->table).additions != f->saved.additions)
        return f->saved_ms + SAVE_ADDITIONS_MS + (int64_t)flows_size(f->table);
    return f->saved_ms + SAVE_CHANGES_MS;
}

void broker_flows_tick(struct broker *b)
{
    enum { HISTORY_FLOWS_MAX = 1000 }; /* a larger table's histories take too long to encode */
    struct bytes file = {0};
    if (b->now_ms < broker_flows_deadline_ms(b))
        return;
    if (store_is_full(b->store)) {
        b->flows.saved_ms = b->now_ms;
        return;
    }
    const char *path =
        encode(b, flows_size(b->flows.table) <= HISTORY_FLOWS_MAX ? FLOW_MINUTES : 0, &file);
    struct buf *buf = buf_from(file.p, file.n);
    disk_op_add_part(disk_ops_add(&b->ops, DISK_BACKGROUND, DISK_WRITE, path), buf, buf_bytes(buf));
    buf_unref(buf);
    bytes_free(&file);
}

void broker_save_flows(struct broker *b)
{
    struct bytes file = {0};
    if (!b->config.saves_flows)
        return;
    const char *path = encode(b, FLOW_MINUTES, &file);
    b->disk->write(b->disk, path, 0, file.p, file.n);
    bytes_free(&file);
}
