/* Clients that upload objects, name them in records and download them, while an operator cuts the
 * topic. When the faults have ended, every object is looked up. Invariants 81 to 83. */
#include "harness/http_plant.h"
#include "harness/tagged.h"

#include "base/random.h"
#include "broker/partitions/objects/keeper.h"
#include "events/objects/transfer.h"

#include <sodium.h>
#include <stdio.h>

enum {
    UPLOADERS = 3,
    CONTENTS_MAX = 64,
    UNUSED_US = 2900000, /* attachments.unused, less the drift of a clock */
    TRANSFER_PATIENCE_US = 5000000,
};

struct content {
    struct bytes bytes;
    char digest[OBJECT_HEX_BYTES];
    bool was_sent, was_named; /* perhaps in vain */
    int64_t kept_until_us;    /* by its last upload, unless a record names it */
};

struct uploader {
    struct sim_http http; /* the first member */
    struct content *content;
    int32_t tag;     /* of the record that it sends */
    size_t from, to; /* the bytes that it downloads */
    int expected;    /* the status of success */
    /* As of the start of the request. */
    int64_t kept_until_us, told[TAGGED_PARTITIONS];
    int64_t next_us, timeout_us;
};

static struct http_uploads {
    struct tagged_topic topic;
    const struct content *named_by[TAGS_MAX];
    struct content content[CONTENTS_MAX];
    int contents_n, audited_n;
    bool quarantines, has_large, audits;
    struct uploader uploader[UPLOADERS];
    unsigned uploads, references, downloads, removals;
} * uploading;

/* ---- What must exist ---- */

/* Whether a record names the object that was known before the request and is still retained. */
static bool is_named(const struct uploader *u)
{
    for (int i = 0; i < TAGGED_PARTITIONS; i++) {
        const struct tagged_partition *p = &uploading->topic.partition[i];
        for (int64_t offset = p->cut; offset < u->told[i]; offset++)
            if (p->tag[offset] > 0 && uploading->named_by[p->tag[offset]] == u->content)
                return true;
    }
    return false;
}

/* Checks a response that says so. */
static bool is_missing(struct cluster *c, struct uploader *u)
{
    if (strstr(bytes_cstr(&u->http.body), "\"object.missing\"") == NULL)
        return false;
    bool must_exist = is_named(u) || (!u->content->was_named && c->now_us < u->kept_until_us);
    if (must_exist)
        cluster_violation(c, "node %d responds %d for the object %.8s, which %s", u->http.node + 1,
                          u->http.status, u->content->digest,
                          is_named(u) ? "a retained record names" : "was just uploaded");
    return true;
}

/* Also rejects a status that no fault explains. A node's view may lack the topic. */
static bool is_as_expected(struct cluster *c, struct uploader *u, const char *request)
{
    int status = u->http.status;
    if (u->http.is_complete && status != u->expected && status != 503 && status != 404)
        response_unexpected(c, &u->http, request);
    return u->http.is_complete && status == u->expected;
}

/* ---- Responses ---- */

static void on_uploaded(struct cluster *c, struct sim_http *h)
{
    struct uploader *u = (struct uploader *)h;
    if (!is_as_expected(c, u, "an upload") || h->status != 201)
        return;
    if (strstr(bytes_cstr(&h->body), u->content->digest) == NULL)
        response_unexpected(c, h, "an upload with another digest");
    u->content->kept_until_us = h->sent_us + UNUSED_US;
    uploading->uploads++;
}

static void on_named(struct cluster *c, struct sim_http *h)
{
    struct uploader *u = (struct uploader *)h;
    if (is_missing(c, u) || strstr(bytes_cstr(&h->body), "\"timestamp.") != NULL ||
        !is_as_expected(c, u, "a record with an object"))
        return;
    if (!u->content->was_sent)
        cluster_violation(c, "record %d is acknowledged, but its object was never uploaded",
                          u->tag);
    tagged_acknowledged(c, &uploading->topic, h, u->tag);
    uploading->references++;
}

static void on_downloaded(struct cluster *c, struct sim_http *h)
{
    struct uploader *u = (struct uploader *)h;
    bool is_gone = is_missing(c, u), exists = !is_gone && is_as_expected(c, u, "a download");
    size_t n = u->to - u->from;
    if (h->status / 100 == 2 &&
        (h->body.n > n || (exists && h->body.n < n) ||
         (h->body.n > 0 && memcmp(h->body.p, u->content->bytes.p + u->from, h->body.n) != 0)))
        cluster_violation(c, "a download of %.8s has other bytes than its upload",
                          u->content->digest);
    /* Even a stored record may have a copy there, from an attempt at a former leader. */
    bool may_be_quarantined = uploading->quarantines && u->content->was_named;
    uploading->downloads += exists;
    if (uploading->audits && (is_gone || (exists && (is_named(u) || may_be_quarantined)))) {
        uploading->removals += is_gone && u->content->kept_until_us != 0;
        uploading->audited_n++;
        u->next_us = 0;
    }
}

/* ---- Requests ---- */

static void start_transfer(struct cluster *c, struct uploader *u, int expected,
                           void (*done)(struct cluster *c, struct sim_http *h),
                           struct sim_request request)
{
    for (int i = 0; i < TAGGED_PARTITIONS; i++)
        u->told[i] = uploading->topic.partition[i].followed;
    u->kept_until_us = u->content->kept_until_us;
    u->expected = expected;
    u->http.done = done;
    u->next_us = c->now_us + cluster_between(c, 10000, 200000);
    u->timeout_us = c->ending || cluster_random(c, 4) == 0 ? TRANSFER_PATIENCE_US
                    : cluster_random(c, 5)                 ? 500000
                                                           : 3000;
    (void)sim_http_start(c, &u->http, ANY_NODE, request);
}

static void upload_content(struct cluster *c, struct uploader *u)
{
    const struct content *announced = cluster_random(c, 12) ? u->content : uploading->content;
    u->content->was_sent |= announced == u->content;
    start_transfer(
        c, u, announced == u->content ? 201 : 422, on_uploaded,
        (struct sim_request){
            "PUT", quoted(c, "/v1/topics/files/objects?sha256=%s", announced->digest),
            cluster_random(c, 2) ? quoted(c, "content-length: %zu\n", u->content->bytes.n) : NULL,
            bytes_slice(&u->content->bytes)});
}

static void name_content(struct cluster *c, struct uploader *u)
{
    const char *digest = u->content->digest;
    u->tag = tagged_new_tag(&uploading->topic);
    uploading->named_by[u->tag] = u->content;
    u->content->was_named = true;
    start_transfer(
        c, u, 200, on_named,
        (struct sim_request){
            "POST", quoted(c, "/v1/topics/files/records?partition=%d", u->tag % TAGGED_PARTITIONS),
            quoted(c, "content-type: application/json\nwrit-object: sha256:%s%s\n", digest,
                   u->tag % 4 ? "" : quoted(c, ",s3://files/a#sha256=%s,%s", digest, digest)),
            slice_str(tagged_value(c, u->tag, true))});
}

static void download_content(struct cluster *c, struct uploader *u)
{
    const char *digest = u->content->digest, *fields = NULL;
    uint64_t kind = c->ending ? 0 : cluster_random(c, 8);
    int expected = 200;
    u->from = 0;
    u->to = u->content->bytes.n;
    if (kind == 1) {
        expected = 304;
        fields = quoted(c, "if-none-match: '%s'\n", digest);
    } else if (kind == 2 && u->to > 0) {
        expected = 416;
        fields = quoted(c, "range: bytes=%zu-\n", u->to);
    } else if (kind > 4 && u->to > 0) {
        expected = 206;
        u->from = cluster_random(c, u->to);
        u->to -= cluster_random(c, u->to - u->from);
        fields = quoted(c, "range: bytes=%zu-%zu\nif-range: '%s'\n", u->from, u->to - 1, digest);
    }
    start_transfer(c, u, expected, on_downloaded,
                   (struct sim_request){"GET", quoted(c, "/v1/topics/files/objects/%s", digest),
                                        fields, SLICE_NULL});
}

/* The first is empty, and the third may have two chunks. */
static struct content *new_content(struct cluster *c)
{
    int number = uploading->contents_n++;
    struct content *k = &uploading->content[number];
    size_t size = number == 0 ? 0 : (size_t)cluster_between(c, 1, 3000);
    uint8_t sha256[OBJECT_DIGEST_BYTES];
    size += number == 2 && uploading->has_large ? OBJECT_CHUNK_BYTES : 0;
    bytes_reserve(&k->bytes, size + 8);
    for (uint64_t state = cluster_random(c, 0); k->bytes.n < size;)
        bytes_add_be64(&k->bytes, random_next(&state));
    crypto_hash_sha256(sha256, k->bytes.p, k->bytes.n);
    object_hex(sha256, k->digest);
    return k;
}

/* Recent objects are preferred, so that others fall out of use. */
static void draw_transfer(struct cluster *c, struct uploader *u)
{
    uint64_t n = (uint64_t)uploading->contents_n, action = cluster_random(c, 12);
    if (n == 0 || (action < 2 && n < CONTENTS_MAX))
        u->content = new_content(c);
    else
        u->content = &uploading->content[n - 1 - cluster_random(c, 1 + cluster_random(c, n))];
    if (action < 3)
        upload_content(c, u);
    else if (action < 7 && (u->content - uploading->content) % 3 != 1)
        name_content(c, u);
    else
        download_content(c, u);
}

/* ---- The workload ---- */

static void open_uploads(struct cluster *c)
{
    sim_gateway_enable(c);
    uploading = MEM_NEW(struct http_uploads);
    uploading->topic.name = "files";
    uploading->quarantines = cluster_random(c, 3) == 0;
    uploading->has_large = cluster_random(c, 4) == 0;
}

static void make_room_for_chunks(struct cluster *c, struct broker_config *config,
                                 struct store_config *store)
{
    (void)c, (void)config;
    store->journal_file_bytes = uploading->has_large ? 2 << 20 : 512 << 10;
    store->journal_total_bytes = 4 * store->journal_file_bytes;
    store->group_max_bytes = 128 << 10;
}

static const char *upload_documents(struct cluster *c)
{
    const char *more = quoted(
        c,
        ",'mode':'%s','attachments':{'max_size':'1MiB','unused':'3s','prefixes':['s3://files/']}",
        uploading->quarantines ? "quarantine" : "enforce");
    return quoted(c, "[%s]", tagged_documents(c, &uploading->topic, "json", more));
}

static void tick_uploads(struct cluster *c)
{
    struct uploader *first = uploading->uploader;
    bool are_idle = true;
    tagged_cut_sometimes(c, &uploading->topic);
    for (struct uploader *u = first; u < first + UPLOADERS; u++) {
        if (!sim_http_is_idle(c, &u->http, u->timeout_us) || c->now_us < u->next_us)
            are_idle = false;
        else if (!c->ending)
            draw_transfer(c, u);
    }
    if (c->ending && are_idle && uploading->uploads == 0) {
        first->content = uploading->contents_n > 0 ? uploading->content : new_content(c);
        upload_content(c, first);
    } else if (c->ending && are_idle && uploading->audited_n < uploading->contents_n) {
        uploading->audits = true;
        first->content = &uploading->content[uploading->audited_n];
        download_content(c, first);
    }
}

static const struct partition *led_index(const struct sim_node *n)
{
    const struct topic_row *t = topic_by_name(n->broker, SLICE_LIT("files.objects"));
    const struct partition *p = t != NULL ? t->partition[OBJECT_INDEX_PARTITION] : NULL;
    return p != NULL && p->objects != NULL ? p : NULL;
}

static void follow_files(struct cluster *c, struct sim_node *n)
{
    tagged_follow(c, &uploading->topic, n);
}

static bool has_garbage(const struct sim_node *n)
{
    const struct partition *p = led_index(n);
    return p != NULL && object_index_counts(p->objects->index).garbage > 0;
}

static bool all_is_audited(struct cluster *c, char *why, size_t size)
{
    if (uploading->uploads == 0 || uploading->audited_n < uploading->contents_n) {
        (void)snprintf(why, size, "the object %.8s is unavailable, or unused and not removed",
                       uploading->content[uploading->audited_n].digest);
        return false;
    }
    (void)snprintf(why, size, "the replicas of files differ, or chunks are not deleted");
    bool is_done = tagged_is_settled(c, &uploading->topic);
    for (int i = 0; is_done && i < c->nodes; i++)
        is_done = !has_garbage(&c->node[i]);
    return is_done;
}

static void close_uploads(struct cluster *c)
{
    workload_report(c, "objects uploaded %u, named %u, downloaded %u, removed %u",
                    uploading->uploads, uploading->references, uploading->downloads,
                    uploading->removals);
    for (int i = 0; i < UPLOADERS; i++)
        sim_http_free(&uploading->uploader[i].http);
    for (int i = 0; i < uploading->contents_n; i++)
        bytes_free(&uploading->content[i].bytes);
    mem_free(uploading);
}

const struct workload workload_uploads = {
    .option = "--uploads",
    .plants = upload_plants,
    .open = open_uploads,
    .configure = make_room_for_chunks,
    .documents = upload_documents,
    .topic = "files",
    .tick = tick_uploads,
    .stepped = follow_files,
    .is_done = all_is_audited,
    .close = close_uploads,
};
