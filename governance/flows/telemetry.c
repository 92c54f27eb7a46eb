#include "flows/telemetry.h"

#include "base/map.h"
#include "base/mem.h"

#include <stdlib.h>

enum { KEY_MAX = TELEMETRY_INSTANCE_BYTES + TELEMETRY_TEXT_MAX, TEXTS = 4 };

struct entry {
    struct telemetry_client client;
    uint8_t *texts; /* owned */
};

struct place {
    struct entry *entry;
    const struct telemetry_client *client;
    bool by_group;
};

struct telemetry {
    struct map by_key;
    struct place *all;
    size_t n, cap, max;
    struct place *sorted; /* by group, or by client ID if there is none; NULL: stale */
    size_t sorted_n;
};

struct telemetry *telemetry_new(uint64_t seed, size_t max)
{
    struct telemetry *t = MEM_NEW(struct telemetry);
    map_init(&t->by_key, seed);
    t->max = max;
    return t;
}

static struct slice truncated(struct slice s, size_t max)
{
    return slice_of(s.p, s.n < max ? s.n : max);
}

static struct slice key_of(struct slice principal, const uint8_t *instance, uint8_t key[KEY_MAX])
{
    principal = truncated(principal, TELEMETRY_TEXT_MAX);
    memcpy(key, instance, TELEMETRY_INSTANCE_BYTES);
    if (principal.n)
        memcpy(key + TELEMETRY_INSTANCE_BYTES, principal.p, principal.n);
    return slice_of(key, TELEMETRY_INSTANCE_BYTES + principal.n);
}

static void invalidate(struct telemetry *t)
{
    mem_free(t->sorted);
    t->sorted = NULL;
}

static void drop(struct telemetry *t, size_t i)
{
    uint8_t key[KEY_MAX];
    struct entry *e = t->all[i].entry;
    map_remove(&t->by_key, key_of(e->client.principal, e->client.instance, key));
    mem_free(e->texts);
    mem_free(e);
    t->all[i] = t->all[--t->n];
    invalidate(t);
}

void telemetry_free(struct telemetry *t)
{
    if (!t)
        return;
    while (t->n > 0)
        drop(t, t->n - 1);
    invalidate(t);
    map_free(&t->by_key);
    mem_free(t->all);
    mem_free(t);
}

static struct entry *add(struct telemetry *t, struct slice key)
{
    if (t->n >= t->max) {
        size_t oldest = 0;
        for (size_t i = 1; i < t->n; i++)
            oldest = t->all[i].client->time_ms < t->all[oldest].client->time_ms ? i : oldest;
        drop(t, oldest);
    }
    struct entry *e = MEM_NEW(struct entry);
    MEM_ROOM(t->all, t->n, t->cap, 16);
    t->all[t->n++] = (struct place){.entry = e, .client = &e->client};
    map_put(&t->by_key, key, e);
    return e;
}

void telemetry_put(struct telemetry *t, const struct telemetry_client *c)
{
    uint8_t room[KEY_MAX];
    struct slice key = key_of(c->principal, c->instance, room);
    struct entry *e = map_get(&t->by_key, key);
    if (e && e->client.time_ms > c->time_ms)
        return;
    e = e ? e : add(t, key);
    e->client = *c;
    e->client.client_id = truncated(c->client_id, FLOW_CLIENT_ID_MAX);
    struct slice *text[TEXTS] = {&e->client.principal, &e->client.client_id, &e->client.software,
                                 &e->client.group};
    size_t size = 1;
    for (size_t i = 0; i < TEXTS; i++) {
        *text[i] = truncated(*text[i], TELEMETRY_TEXT_MAX);
        size += text[i]->n;
    }
    uint8_t *at = e->texts = mem_realloc(e->texts, size);
    for (size_t i = 0; i < TEXTS; i++) {
        if (text[i]->n)
            memcpy(at, text[i]->p, text[i]->n);
        text[i]->p = at;
        at += text[i]->n;
    }
    invalidate(t);
}

const struct telemetry_client *telemetry_find(const struct telemetry *t, struct slice principal,
                                              const uint8_t instance[TELEMETRY_INSTANCE_BYTES])
{
    uint8_t key[KEY_MAX];
    const struct entry *e = map_get(&t->by_key, key_of(principal, instance, key));
    return e ? &e->client : NULL;
}

void telemetry_expire(struct telemetry *t, int64_t now_ms)
{
    for (size_t i = t->n; i-- > 0;)
        if (labs(now_ms - t->all[i].client->time_ms) > TELEMETRY_KEEP_MS)
            drop(t, i);
}

size_t telemetry_size(const struct telemetry *t)
{
    return t->n;
}

const struct telemetry_client *telemetry_at(const struct telemetry *t, size_t i)
{
    return t->all[i].client;
}

static int compare_owners(const struct place *a, const struct place *b)
{
    const struct telemetry_client *x = a->client, *y = b->client;
    int order = (int)a->by_group - (int)b->by_group;
    order = order ? order : (int)x->consumes - (int)y->consumes;
    order = order ? order : slice_cmp(x->principal, y->principal);
    if (order)
        return order;
    return a->by_group ? slice_cmp(x->group, y->group) : slice_cmp(x->client_id, y->client_id);
}

static int compare_places(const void *left, const void *right)
{
    const struct place *a = left, *b = right;
    int order = compare_owners(a, b);
    int64_t x = a->client->time_ms, y = b->client->time_ms;
    return order ? order : (x < y) - (x > y);
}

static void sort(struct telemetry *t)
{
    t->sorted = mem_zalloc(t->n + 1, sizeof *t->sorted);
    t->sorted_n = 0;
    for (size_t i = 0; i < t->n; i++) {
        const struct telemetry_client *c = t->all[i].client;
        t->sorted[t->sorted_n++] = (struct place){.client = c, .by_group = c->group.n > 0};
    }
    qsort(t->sorted, t->sorted_n, sizeof *t->sorted, compare_places);
}

static size_t collect(const struct telemetry *t, const struct place *wanted,
                      const struct telemetry_client **out, size_t max)
{
    size_t low = 0, high = t->sorted_n, n = 0;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_owners(&t->sorted[middle], wanted) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < t->sorted_n && n < max && compare_owners(&t->sorted[low], wanted) == 0; low++)
        out[n++] = t->sorted[low].client;
    return n;
}

size_t telemetry_of(struct telemetry *t, const struct flow_id *id,
                    const struct telemetry_client **out, size_t max)
{
    struct telemetry_client owner = {.principal = truncated(id->principal, TELEMETRY_TEXT_MAX),
                                     .client_id = id->client_id,
                                     .group = truncated(id->name, TELEMETRY_TEXT_MAX),
                                     .consumes = id->kind != FLOW_PRODUCER};
    size_t n = 0;
    if (id->kind == FLOW_HTTP_READER)
        return 0;
    if (!t->sorted)
        sort(t);
    if (id->kind == FLOW_GROUP)
        n = collect(t, &(struct place){.client = &owner, .by_group = true}, out, max);
    return n + collect(t, &(struct place){.client = &owner}, out + n, max - n);
}
