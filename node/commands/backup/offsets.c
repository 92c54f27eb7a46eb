#include "commands/backup/offsets.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "queue/format.h"

#include <sodium.h>
#include <stdlib.h>

void offsets_init(struct offsets *o)
{
    *o = (struct offsets){0};
    map_init(&o->by_key, randombytes_random());
    arena_init(&o->arena, 0);
}

void offsets_free(struct offsets *o)
{
    for (size_t i = 0; i < o->n; i++) {
        bytes_free(&o->item[i]->metadata);
        bytes_free(&o->item[i]->queue);
    }
    mem_free(o->item);
    map_free(&o->by_key);
    bytes_free(&o->key);
    arena_free(&o->arena);
}

static struct offset *find(struct offsets *o, struct slice group, struct slice topic,
                           int32_t partition)
{
    bytes_clear(&o->key);
    bytes_add_be32(&o->key, (uint32_t)partition);
    bytes_add_be32(&o->key, (uint32_t)group.n);
    bytes_add_slice(&o->key, group);
    bytes_add_slice(&o->key, topic);
    return map_get(&o->by_key, bytes_slice(&o->key));
}

struct offset *offsets_set(struct offsets *o, struct slice group, struct slice topic,
                           int32_t partition, int64_t offset, struct slice metadata)
{
    struct offset *item = find(o, group, topic, partition);
    if (item == NULL) {
        item = arena_zalloc(&o->arena, 1, sizeof *item);
        item->group = slice_of(arena_strdup(&o->arena, group), group.n);
        item->topic = slice_of(arena_strdup(&o->arena, topic), topic.n);
        item->partition = partition;
        map_put(&o->by_key, bytes_slice(&o->key), item);
        if (o->n == o->cap) {
            o->cap = o->cap > 0 ? 2 * o->cap : 64;
            o->item = mem_realloc(o->item, o->cap * sizeof(struct offset *));
        }
        o->item[o->n++] = item;
    }
    item->offset = offset;
    item->is_copied = false;
    bytes_clear(&item->metadata);
    bytes_add_slice(&item->metadata, metadata);
    bytes_clear(&item->queue);
    return item;
}

void offsets_copy(struct offsets *o, const struct offset *from)
{
    struct offset *to = offsets_set(o, from->group, from->topic, from->partition, from->offset,
                                    bytes_slice(&from->metadata));
    bytes_add_slice(&to->queue, bytes_slice(&from->queue));
    to->is_copied = from->is_copied;
}

const struct offset *offsets_get(struct offsets *o, struct slice group, struct slice topic,
                                 int32_t partition)
{
    const struct offset *item = find(o, group, topic, partition);
    return item != NULL && item->offset >= 0 ? item : NULL;
}

static int compare(const void *a, const void *b)
{
    const struct offset *x = *(const struct offset *const *)a,
                        *y = *(const struct offset *const *)b;
    int order = slice_cmp(x->group, y->group);
    order = order != 0 ? order : slice_cmp(x->topic, y->topic);
    return order != 0 ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

void offsets_sort(struct offsets *o)
{
    if (o->n > 0)
        qsort(o->item, o->n, sizeof(struct offset *), compare);
}

static void end_group(struct json_writer *w)
{
    json_end_array(w);
    json_end_object(w);
}

static void write_base64(struct json_writer *w, const char *name, struct slice value)
{
    struct bytes text = {0};
    base64_add(&text, value);
    json_member_text(w, name, bytes_slice(&text));
    bytes_free(&text);
}

void offsets_write(struct offsets *o, struct bytes *json)
{
    const struct offset *last = NULL;
    struct json_writer w;
    offsets_sort(o);
    json_writer_init(&w, json);
    json_begin_array(&w);
    for (size_t i = 0; i < o->n; i++) {
        const struct offset *item = o->item[i];
        if (item->offset < 0)
            continue;
        if (last == NULL || !slice_eq(last->group, item->group)) {
            if (last != NULL)
                end_group(&w);
            json_begin_object(&w);
            json_member_string(&w, "group", item->group);
            if (!utf8_valid(item->group))
                write_base64(&w, "group_bytes", item->group);
            json_name(&w, "offsets");
            json_begin_array(&w);
        }
        json_begin_object(&w);
        json_member_text(&w, "topic", item->topic);
        json_member_int(&w, "partition", item->partition);
        json_member_int(&w, "offset", item->offset);
        json_member_string(&w, "metadata", bytes_slice(&item->metadata));
        if (!utf8_valid(bytes_slice(&item->metadata)))
            write_base64(&w, "metadata_bytes", bytes_slice(&item->metadata));
        if (item->queue.n > 0)
            write_base64(&w, "queue", bytes_slice(&item->queue));
        if (item->is_copied)
            json_member_bool(&w, "copied", true);
        json_end_object(&w);
        last = item;
    }
    if (last != NULL)
        end_group(&w);
    json_end_array(&w);
}

static bool read_text(const struct json_doc *d, uint32_t object, const char *name, struct arena *a,
                      struct slice *out)
{
    uint32_t i = json_type(d, object) == JSON_OBJECT ? json_get(d, object, name) : JSON_NONE;
    if (json_type(d, i) != JSON_STRING)
        return false;
    *out = json_string(d, i, a);
    return true;
}

/* Clients may send strings that are not UTF-8, which JSON cannot hold. They are also saved in
 * Base64. Leaves *out alone if there is no such member. */
static bool read_exact(const struct json_doc *d, uint32_t object, const char *name, struct arena *a,
                       struct slice *out)
{
    struct slice text;
    struct bytes value = {0};
    if (!read_text(d, object, name, a, &text))
        return true;
    bool is_valid = base64_get(text, &value);
    *out = arena_copy(a, bytes_slice(&value));
    bytes_free(&value);
    return is_valid;
}

static bool read_group(struct offsets *o, const struct json_doc *d, uint32_t object)
{
    struct slice group, topic, metadata, queue;
    struct queue_state state;
    int64_t partition, offset;
    if (!read_text(d, object, "group", &o->arena, &group) ||
        !read_exact(d, object, "group_bytes", &o->arena, &group))
        return false;
    uint32_t list = json_get(d, object, "offsets");
    if (json_type(d, list) != JSON_ARRAY)
        return false;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (!read_text(d, i, "topic", &o->arena, &topic) ||
            !read_text(d, i, "metadata", &o->arena, &metadata) ||
            !read_exact(d, i, "metadata_bytes", &o->arena, &metadata) ||
            !json_int64(d, json_get(d, i, "partition"), &partition) ||
            !json_int64(d, json_get(d, i, "offset"), &offset) || partition < 0 ||
            partition > INT32_MAX)
            return false;
        struct offset *item = offsets_set(o, group, topic, (int32_t)partition, offset, metadata);
        item->is_copied = json_type(d, json_get(d, i, "copied")) == JSON_TRUE;
        if (read_text(d, i, "queue", &o->arena, &queue) &&
            !(base64_get(queue, &item->queue) &&
              queue_state_get(bytes_slice(&item->queue), &state)))
            return false;
    }
    return true;
}

int offsets_read(struct offsets *o, struct slice json, struct err *err)
{
    struct json_doc d = {0};
    bool good = json_parse(&d, json, NULL, NULL) == 0 && json_type(&d, 0) == JSON_ARRAY;
    for (uint32_t i = good ? json_first(&d, 0) : JSON_NONE; i != JSON_NONE && good;
         i = json_sibling(&d, 0, i))
        good = read_group(o, &d, i);
    json_free(&d);
    return good ? 0 : err_set(err, ERR_CORRUPT, "the file of the groups' offsets is damaged");
}
