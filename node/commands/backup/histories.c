#include "commands/backup/histories.h"

#include "base/codec.h"
#include "catalogue/view.h"
#include "cli/internal.h"
#include "commands/backup/parts.h"

enum { HISTORIES_MEMBER_MAX_BYTES = 1 << 20 };

/* ---- the cluster's ---- */

static struct slice key_of(struct bytes *key, struct slice topic, int64_t partition)
{
    bytes_clear(key);
    bytes_printf(key, "%.*s/%lld", SLICE_FMT(topic), (long long)partition);
    return bytes_slice(key);
}

static void index_topic(struct histories *h, cJSON *topic)
{
    struct slice name = slice_str(answer_text(topic, "topic"));
    struct bytes key = {0};
    cJSON *partition;
    map_put(&h->by_name, name, topic);
    cJSON_ArrayForEach(partition, cJSON_GetObjectItemCaseSensitive(topic, "partitions"))
    {
        map_put(&h->by_name, key_of(&key, name, parts_number(partition, "partition")), partition);
    }
    bytes_free(&key);
}

void histories_read(struct histories *h, const struct cli *c, bool has_chains)
{
    struct answer a = {0};
    struct bytes items = {0};
    cJSON *topic;
    histories_free(h);
    map_init(&h->by_name, 0);
    if (answer_any(c, "GET", "/v1/histories?limit=1", NULL, &a) == 0 && a.status == 200 &&
        answer_list(c, "/v1/histories", &items) == 0)
        h->items = cJSON_ParseWithLength((const char *)items.p, items.n);
    cJSON_ArrayForEach(topic, h->items)
    {
        index_topic(h, topic);
    }
    h->was_asked = true;
    h->has_chains = has_chains && h->items != NULL;
    answer_free(&a);
    bytes_free(&items);
}

void histories_free(struct histories *h)
{
    cJSON_Delete(h->items);
    map_free(&h->by_name);
    *h = (struct histories){0};
}

static const cJSON *find_topic(const struct histories *h, struct slice name)
{
    return h->items != NULL ? map_get(&h->by_name, name) : NULL;
}

static const cJSON *find_partition(const struct histories *h, struct slice topic, int32_t index)
{
    struct bytes key = {0};
    const cJSON *partition =
        h->items != NULL ? map_get(&h->by_name, key_of(&key, topic, index)) : NULL;
    bytes_free(&key);
    return partition;
}

void histories_changes(const struct histories *h, struct slice topic, int32_t partition,
                       struct history_list *out)
{
    const cJSON *item, *listed = find_partition(h, topic, partition);
    *out = (struct history_list){0};
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(listed, "history"))
    {
        struct history_change change = {.leader_epoch = (int32_t)parts_number(item, "leader_epoch"),
                                        .offset = parts_number(item, "offset")};
        (void)time_parse(slice_str(answer_text(item, "time")), &change.time_ms);
        for (enum history_cause cause = 0; cause < HISTORY_CAUSES; cause++)
            if (strcmp(answer_text(item, "cause"), history_cause_name(cause)) == 0)
                change.cause = cause;
        if (out->n < HISTORY_CHANGES_MAX && change.offset != HISTORY_OFFSET_PENDING)
            out->change[out->n++] = change;
    }
}

static void read_chain(const cJSON *steps, struct history_chain *out)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, steps)
    {
        struct slice id = slice_str(answer_text(item, "id"));
        struct history_step step = {
            .offset = parts_number(item, "offset"),
            .is_exact = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(item, "exact"))};
        if (out->n == HISTORY_STEPS_MAX || !history_id_take(&id, &step.id) || step.offset < 0) {
            out->n = 0;
            return;
        }
        out->step[out->n++] = step;
    }
}

static bool read_topic_id(const char *text, uint64_t *out)
{
    struct topic_id id;
    size_t n = 0;
    if (!base64url_get(slice_str(text), id.bytes, sizeof id.bytes, &n) || n != sizeof id.bytes)
        return false;
    *out = history_topic_id(&id);
    return true;
}

void histories_chain(const struct histories *h, struct slice topic, const char *id,
                     int32_t partition, struct history_chain *out)
{
    const cJSON *item = find_topic(h, topic), *listed = find_partition(h, topic, partition);
    uint64_t own, origin;
    out->n = 0;
    if (!h->has_chains || (item != NULL && id != NULL && strcmp(answer_text(item, "id"), id) != 0))
        return;
    if (listed != NULL) {
        read_chain(cJSON_GetObjectItemCaseSensitive(listed, "chain"), out);
        return;
    }
    if (id == NULL || !read_topic_id(id, &own))
        return;
    /* A partition that was added to a restored topic has no changes, but the topic's origin. */
    history_chain_of((struct partition_history){0}, own,
                     read_topic_id(answer_text(item, "origin"), &origin) ? origin : own, out);
}

/* ---- the manifest's ---- */

void histories_saved(const struct manifest_partition *p, struct history_chain *out)
{
    history_chain_read(p->history != NULL ? slice_str(p->history) : SLICE_NULL, out);
}

void histories_set_saved(struct manifest *m, struct manifest_partition *p,
                         const struct history_chain *chain)
{
    struct bytes text = {0};
    history_chain_write(chain, &text);
    p->history = text.n > 0 ? arena_strdup(&m->arena, bytes_slice(&text)) : NULL;
    bytes_free(&text);
}

void histories_put_member(const struct manifest_topic *t, struct bytes *out)
{
    size_t start = out->n;
    bool is_known = false;
    bytes_add_str(out, "\"histories\":[");
    for (size_t k = 0; k < t->partitions_n; k++) {
        struct history_chain chain;
        histories_saved(&t->partition[k], &chain);
        is_known |= chain.n > 0;
        bytes_add_str(out, k > 0 ? ",\"" : "\"");
        history_chain_write(&chain, out);
        bytes_add_u8(out, '"');
    }
    bytes_add_str(out, "],");
    if (!is_known || out->n - start > HISTORIES_MEMBER_MAX_BYTES)
        out->n = start;
}
