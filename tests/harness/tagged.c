#include "harness/tagged.h"

#include "harness/damage.h"
#include "harness/tiered.h"

#include <inttypes.h>

/* ---- JSON ---- */

const char *quoted(struct cluster *c, const char *format, ...)
{
    struct bytes text = {0};
    va_list args;
    va_start(args, format);
    bytes_vprintf(&text, format, args);
    va_end(args);
    char *out = arena_strdup(&c->arena, bytes_slice(&text));
    bytes_free(&text);
    for (char *quote = strchr(out, '\''); quote != NULL; quote = strchr(quote, '\''))
        *quote = '"';
    return out;
}

bool response_parse(struct cluster *c, struct json_doc *doc, struct slice text)
{
    bool is_object = json_parse(doc, text, NULL, NULL) == 0 && json_type(doc, 0) == JSON_OBJECT;
    if (!is_object)
        cluster_violation(c, "a response is no JSON object: %.*s", SLICE_FMT(text));
    return is_object;
}

int64_t response_int(const struct json_doc *doc, uint32_t object, const char *name)
{
    uint32_t at = json_get(doc, object, name);
    int64_t n;
    return json_type(doc, at) == JSON_NUMBER && json_int64(doc, at, &n) ? n : -1;
}

bool response_flag(const struct json_doc *doc, uint32_t object, const char *name)
{
    return json_type(doc, json_get(doc, object, name)) == JSON_TRUE;
}

void response_unexpected(struct cluster *c, struct sim_http *h, const char *request)
{
    const char *body = bytes_cstr(&h->body), *detail = strstr(body, "\"detail\"");
    cluster_violation(c, "%s gets %d from node %d: %s", request, h->status, h->node + 1,
                      detail ? detail : body);
}

/* ---- Topics and values ---- */

const char *tagged_documents(struct cluster *c, const struct tagged_topic *t, const char *format,
                             const char *more)
{
    static const char *const formats[] = {"json", "avro", "msgpack"};
    static const char avro[] =
        "'framing':'confluent','schema':{'type':'record','name':'R','fields':"
        "[{'name':'tag','type':'string'},{'name':'n','type':'int'}]}";
    static const char json[] =
        "'schema':{'type':'object','properties':{'tag':{'type':'string'},'n':{'type':'integer'}}}";
    format = format ? format : formats[c->options.seed % 3];
    return quoted(
        c,
        "{'kind':'Producer','name':'%s','team':'ops','topics':['%s'],'principals':['"
        "anonymous','alice']},"
        "{'kind':'Topic','name':'%s','team':'ops','partitions':%d,'replicas':3,"
        "'min_insync_replicas':2,'retention':{'time':'forever'},'value':{'format':'%s',%s}%s}",
        t->name, t->name, t->name, TAGGED_PARTITIONS, format,
        strcmp(format, "avro") == 0 ? avro : json, more);
}

int32_t tagged_new_tag(struct tagged_topic *t)
{
    ASSERT(t->tags_n + 1 < TAGS_MAX);
    return ++t->tags_n;
}

const char *tagged_value(struct cluster *c, int32_t tag, bool is_valid)
{
    return is_valid ? quoted(c, "{'tag':'#%d#','n':%d}", tag, tag % 3)
                    : quoted(c, "{'tag':'#%d#','n':'many'}", tag);
}

int32_t tag_in(struct slice text)
{
    for (size_t i = 0; i < text.n; i++) {
        struct slice rest = slice_from(text, i + 1);
        int64_t tag = text.p[i] == '#' ? slice_take_int(&rest, TAGS_MAX - 1) : 0;
        if (tag > 0 && slice_take(&rest, "#"))
            return (int32_t)tag;
    }
    return NO_RECORD;
}

/* ---- What is stored (invariant 75) ---- */

static void note_place(struct cluster *c, struct tagged_topic *t, int32_t partition, int64_t offset,
                       int32_t tag)
{
    ASSERT(offset < TAGS_MAX);
    int32_t *known = &t->partition[partition].tag[offset];
    if (*known != 0 && *known != tag)
        cluster_violation(c, "%s/%d has both record %d and record %d at %" PRId64, t->name,
                          partition, *known, tag, offset);
    *known = tag;
    if (tag == NO_RECORD)
        return;
    struct tag_place *p = &t->place[tag];
    if (p->is_known && (p->partition != partition || p->offset != offset))
        cluster_violation(c, "%s has record %d twice: at %d/%" PRId64 " and %d/%" PRId64, t->name,
                          tag, p->partition, p->offset, partition, offset);
    *p = (struct tag_place){true, partition, offset};
}

int tagged_find_leader(struct cluster *c, const struct tagged_topic *t, int32_t partition,
                       int32_t *leader_epoch)
{
    const struct sim_node *asked = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *topic =
        asked->serving ? view_topic_by_name(asked->broker->view, slice_str(t->name)) : NULL;
    const struct view_partition *known = topic ? &topic->partition[partition] : NULL;
    if (!known || known->leader <= 0 || known->leader_epoch < *leader_epoch)
        return -1;
    *leader_epoch = known->leader_epoch;
    return known->leader - 1;
}

bool tagged_connect(struct cluster *c, struct sim_caller *at, int node)
{
    struct sim_conn *k = at->conn ? net_find(c, at->conn) : NULL;
    if (k && k->server == node)
        return false;
    caller_again(c, at, 0);
    k = net_open(c, node, -1);
    k->caller = at;
    at->conn = k->id;
    return true;
}

void tagged_produce(struct cluster *c, const struct tagged_topic *t, struct sim_caller *at,
                    int32_t partition, struct wire_batch_builder *builder, int32_t timeout_ms)
{
    struct wire_produce_request request = wire_produce_request_default;
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct bytes batch = {0};
    int code = wire_batch_builder_finish(builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(builder);
    struct wire_produce_request_partition data = {.index = partition,
                                                  .records = bytes_slice(&batch)};
    topic.name = slice_str(t->name);
    topic.partition_data = &data;
    topic.partition_data_n = 1;
    request.acks = -1;
    request.timeout_ms = timeout_ms;
    request.topic_data = &topic;
    request.topic_data_n = 1;
    caller_ask(c, at, ASKED_FETCH, WIRE_PRODUCE, TAGGED_PRODUCE_VERSION, &request);
    bytes_free(&batch);
}

void tagged_told(struct cluster *c, struct tagged_topic *t, int64_t partition, int64_t offset,
                 int32_t tag)
{
    if (partition < 0 || partition >= TAGGED_PARTITIONS || offset < 0 ||
        offset >= t->partition[partition].committed) {
        cluster_violation(
            c, "record %d is reported at %s/%" PRId64 "/%" PRId64 ", which is not committed", tag,
            t->name, partition, offset);
        return;
    }
    note_place(c, t, (int32_t)partition, offset, tag);
    if (offset >= t->partition[partition].told)
        t->partition[partition].told = offset + 1;
}

void tagged_acknowledged(struct cluster *c, struct tagged_topic *t, const struct sim_http *h,
                         int32_t first)
{
    struct json_doc doc = {0};
    if (response_parse(c, &doc, bytes_slice(&h->body))) {
        uint32_t list = json_get(&doc, 0, "records");
        for (uint32_t at = json_first(&doc, list); at != JSON_NONE;
             at = json_sibling(&doc, list, at))
            tagged_told(c, t, response_int(&doc, at, "partition"), response_int(&doc, at, "offset"),
                        first++);
    }
    json_free(&doc);
}

struct tagged_scan {
    struct cluster *cluster;
    struct tagged_topic *topic;
    const struct partition *replica;
};

static bool note_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct tagged_scan *s = arg;
    int32_t index = s->replica->index;
    int64_t *next = &s->topic->partition[index].followed;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record r;
    if (base_offset != *next || base_offset >= s->replica->high_watermark ||
        wire_batch_parse(bytes, &batch, NULL))
        return false;
    wire_record_iter_init(&it, batch.records, &batch, false);
    bool has_record = wire_record_next(&it, &r, NULL) == 1;
    for (; *next < base_offset + wire_batch_offsets(&batch); ++*next) {
        bool is_here = has_record && base_offset + r.offset_delta == *next;
        note_place(s->cluster, s->topic, index, *next, is_here ? tag_in(r.value) : NO_RECORD);
        if (is_here)
            has_record = wire_record_next(&it, &r, NULL) == 1;
    }
    return true;
}

void tagged_follow(struct cluster *c, struct tagged_topic *t, const struct sim_node *n)
{
    const struct topic_row *row = topic_by_name(n->broker, slice_str(t->name));
    for (int i = 0; row != NULL && i < TAGGED_PARTITIONS; i++) {
        const struct partition *p = row->partition[i];
        struct tagged_partition *known = &t->partition[i];
        if (p != NULL && plog_end_offset(p->log) > known->appended)
            known->appended = plog_end_offset(p->log);
        if (p == NULL || p->high_watermark <= known->followed)
            continue;
        if (p->high_watermark > known->committed)
            known->committed = p->high_watermark;
        if (tiered_scan(c, n, p->log, known->followed, note_batch,
                        &(struct tagged_scan){c, t, p}) &&
            !damage_is_in(c, n, p->log))
            cluster_violation(c, "node %d cannot read its log of %s", n->at + 1, t->name);
    }
}

bool tagged_is_settled(struct cluster *c, const struct tagged_topic *t)
{
    for (int k = 0; k < c->nodes; k++) {
        const struct topic_row *row =
            c->node[k].serving ? topic_by_name(c->node[k].broker, slice_str(t->name)) : NULL;
        if (row == NULL)
            return false;
        for (int i = 0; i < TAGGED_PARTITIONS; i++)
            if (row->partition[i] &&
                (plog_end_offset(row->partition[i]->log) != t->partition[i].followed ||
                 tiered_log_start(c, row->partition[i]->log) != t->partition[i].cut))
                return false;
    }
    return true;
}

/* After the faults, it repeats the last cut, which may have been lost. */
void tagged_cut_sometimes(struct cluster *c, struct tagged_topic *t)
{
    static struct slice guard = {(const uint8_t *)"loses-records", sizeof "loses-records" - 1};
    struct sim_node *n = c->leader < 0 ? NULL : &c->node[c->leader];
    if (cluster_random(c, c->ending ? 40 : 300) > 0 || n == NULL || !n->serving ||
        !node_runs(c, n) || (c->ending && tagged_is_settled(c, t)))
        return;
    struct request *r = request_new(REQUEST_CUT);
    int64_t *offset = arena_zalloc(&r->arena, TAGGED_PARTITIONS, sizeof *offset);
    for (int i = 0; i < TAGGED_PARTITIONS; i++) {
        struct tagged_partition *p = &t->partition[i];
        if (!c->ending)
            p->cut = cluster_random(c, 3) ? cluster_between(c, p->cut, p->followed) : p->followed;
        offset[i] = p->cut;
        cluster_trace(c, "%s/%d is to be cut at %" PRId64, t->name, i, p->cut);
    }
    r->name = slice_str(t->name);
    r->accept = (struct name_list){&guard, 1};
    r->cut = (struct request_cut){offset, TAGGED_PARTITIONS};
    control_ask(c, n, r, ASK_UNHEARD);
}

bool node_knows_leader(const struct cluster *c, int node, const char *topic, int32_t partition)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *known =
        view_topic_by_name(member_view(c->node[node].core), slice_str(topic));
    int32_t epoch = view_topic_by_name(v, slice_str(topic))->partition[partition].leader_epoch;
    view_unref(v);
    return known != NULL && known->partition[partition].leader_epoch == epoch;
}
