/* Subscriptions of a group that uses the new consumer protocol, and their resolution to topics. */
#include "group/modern.h"
#include "group/pieces.h"

#include "base/codec.h"
#include "base/compare.h"

#include <stdlib.h>

enum {
    NAMES_PER_MS = 200, /* limits lookups to a few percent of a thread */
    ENTRY_BYTES = 64,   /* size of a map entry, excluding the key */
    /* Includes the slot's entries in a member's held and target lists. */
    SLOT_BYTES = sizeof(struct slot) + 2 * sizeof(struct part),
};

/* Held partitions must be tracked, or they would be assigned to another member. They may
 * therefore exceed the memory limit, for a log that was written under a larger one. */
static bool has_room(const struct group *g, uint64_t bytes, bool held)
{
    struct group_shard *s = g->shard;
    uint64_t most = (uint64_t)s->group_memory.assured_bytes + 4 * s->config.memory_max_bytes;
    return held ? s->bytes + bytes <= most : group_has_room(s, bytes);
}

/* ---- topics ---- */

static uint64_t topic_bytes(struct slice name)
{
    return sizeof(struct modern_topic) + 2 * (name.n + ENTRY_BYTES);
}

static void topic_grow(struct group *g, struct modern_topic *t, int32_t slots_n)
{
    size_t more = (size_t)(slots_n - t->slots_n);
    t->slot = mem_realloc(t->slot, (size_t)slots_n * sizeof *t->slot);
    memset(t->slot + t->slots_n, 0, more * sizeof *t->slot);
    t->slots_n = slots_n;
    group_account(g, (int64_t)(more * SLOT_BYTES));
}

static void topic_name(struct group *g, struct modern_topic *t)
{
    if (map_get(&g->modern->by_name, t->name) == t)
        return;
    map_put(&g->modern->by_name, t->name, t);
    topic_note_subscribed(g->shard, t->name);
    g->assignments_n++; /* invalidates iterations over that map */
}

struct modern_topic *modern_topic_of(struct group *g, const struct group_topic *fact, bool held)
{
    struct modern *mg = g->modern;
    struct slice id = slice_of(fact->id, sizeof fact->id);
    struct modern_topic *t = map_get(&mg->by_id, id);
    int32_t more = fact->partitions_n - (t ? t->slots_n : 0);
    if (t && more <= 0)
        return t;
    if (more <= 0 || !has_room(g, topic_bytes(fact->name) + (uint64_t)more * SLOT_BYTES, held))
        return NULL;
    if (t == NULL) {
        t = MEM_NEW(struct modern_topic);
        memcpy(t->id, fact->id, sizeof t->id);
        t->name = slice_own(fact->name);
        t->next = mg->first;
        mg->first = t;
        map_put(&mg->by_id, id, t);
        topic_name(g, t);
        group_account(g, (int64_t)topic_bytes(t->name));
    }
    topic_grow(g, t, fact->partitions_n);
    return t;
}

void modern_topics_sweep(struct group *g)
{
    struct modern *mg = g->modern;
    for (struct modern_topic **at = &mg->first, *t; (t = *at) != NULL;) {
        if (t->wanted_n > 0 || t->held_n > 0) {
            at = &t->next;
            continue;
        }
        *at = t->next;
        map_remove(&mg->by_id, slice_of(t->id, sizeof t->id));
        if (map_get(&mg->by_name, t->name) == t)
            map_remove(&mg->by_name, t->name);
        g->assignments_n++;
        group_account(g, -(int64_t)(topic_bytes(t->name) + (uint64_t)t->slots_n * SLOT_BYTES));
        slice_disown(&t->name);
        mem_free(t->slot);
        mem_free(t);
    }
}

/* ---- lists of names ---- */

static void names_add(struct bytes *list, struct slice name)
{
    bytes_add_u8(list, (uint8_t)name.n);
    bytes_add_slice(list, name);
}

static struct slice names_next(const uint8_t *list, size_t *at)
{
    struct slice name = slice_of(list + *at + 1, list[*at]);
    *at += 1 + name.n;
    return name;
}

/* ---- resolving names to topics ---- */

static void subscription_account(struct group *g, struct subscription *sub)
{
    uint64_t bytes = sizeof *sub + 2 * sub->key.n + ENTRY_BYTES +
                     sub->wish.names_n * sizeof(struct slice) + sub->topics_n * sizeof(void *) +
                     sub->matched.cap + sub->found.cap +
                     (sub->pattern ? pattern_bytes(sub->pattern) : 0);
    group_account(g, (int64_t)bytes - (int64_t)sub->bytes);
    sub->bytes = bytes;
}

struct resolution {
    struct modern_topic **topic;
    size_t n, cap;
    bool grown;
};

static void resolve_name(struct group *g, struct slice name, struct resolution *r)
{
    const struct group_config *config = &g->shard->config;
    struct group_topic fact;
    if (!config->topics || !config->topics->find(config->topics_arg, name, &fact))
        return;
    struct modern_topic *t = modern_topic_of(g, &fact, false);
    if (t == NULL) { /* out of memory: use only the existing slots for now */
        g->modern->topics_known = false;
        t = map_get(&g->modern->by_id, slice_of(fact.id, sizeof fact.id));
    }
    if (t == NULL)
        return;
    int32_t partitions_n = fact.partitions_n < t->slots_n ? fact.partitions_n : t->slots_n;
    r->grown = r->grown || t->partitions_n != partitions_n;
    t->partitions_n = partitions_n;
    topic_name(g, t);
    if (r->n == r->cap) {
        r->cap = 2 * r->cap + 4;
        r->topic = mem_realloc(r->topic, r->cap * sizeof(struct modern_topic *));
    }
    r->topic[r->n++] = t;
}

static int by_id(const void *a, const void *b)
{
    const struct modern_topic *const *x = a, *const *y = b;
    return memcmp((*x)->id, (*y)->id, sizeof(*x)->id);
}

static void unwant(struct subscription *sub)
{
    for (size_t i = 0; i < sub->topics_n; i++)
        sub->topic[i]->wanted_n--;
    mem_free(sub->topic);
}

/* Returns true if the subscription now resolves to different partitions. */
static bool resolve(struct group *g, struct subscription *sub)
{
    struct resolution r = {0};
    size_t n = 0;
    for (size_t i = 0; i < sub->wish.names_n; i++)
        resolve_name(g, sub->wish.name[i], &r);
    for (size_t at = 0; at < sub->matched.n;)
        resolve_name(g, names_next(sub->matched.p, &at), &r);
    if (r.n > 1)
        qsort(r.topic, r.n, sizeof(struct modern_topic *), by_id);
    for (size_t i = 0; i < r.n; i++)
        if (n == 0 || r.topic[i] != r.topic[n - 1])
            r.topic[n++] = r.topic[i];
    bool changed = r.grown || n != sub->topics_n;
    for (size_t i = 0; i < n; i++) {
        changed = changed || r.topic[i] != sub->topic[i];
        r.topic[i]->wanted_n++;
    }
    unwant(sub);
    sub->topic = r.topic;
    sub->topics_n = n;
    subscription_account(g, sub);
    return changed;
}

/* ---- subscriptions ---- */

/* Builds the key from the pattern, the principal and the distinct names. Returns the number of
 * names, or SIZE_MAX if one is too long. */
static size_t make_key(struct wish *wish, struct bytes *key)
{
    size_t n = 0;
    if (wish->names_n > 1)
        qsort(wish->name, wish->names_n, sizeof *wish->name, compare_as_slices);
    bytes_add_be32(key, (uint32_t)wish->regex.n);
    bytes_add_slice(key, wish->regex);
    struct slice principal = wish->regex.n ? wish->principal : SLICE_LIT("");
    bytes_add_be32(key, (uint32_t)principal.n);
    bytes_add_slice(key, principal);
    for (size_t i = 0; i < wish->names_n; i++) {
        if (wish->name[i].n > GROUP_TOPIC_MAX_BYTES)
            return SIZE_MAX;
        if (i > 0 && slice_eq(wish->name[i], wish->name[i - 1]))
            continue;
        names_add(key, wish->name[i]);
        n++;
    }
    return n;
}

static struct subscription *subscription_new(struct group *g, struct slice key, size_t names_n,
                                             struct pattern *pattern)
{
    struct subscription *sub = MEM_NEW(struct subscription);
    sub->key = slice_own(key);
    sub->wish.regex = slice_of(sub->key.p + 4, be32_get(key.p));
    size_t at = 4 + sub->wish.regex.n;
    sub->wish.principal = slice_of(sub->key.p + at + 4, be32_get(key.p + at));
    at += 4 + sub->wish.principal.n;
    sub->wish.name = mem_zalloc(names_n + 1, sizeof *sub->wish.name);
    while (at < key.n)
        sub->wish.name[sub->wish.names_n++] = names_next(sub->key.p, &at);
    sub->pattern = pattern;
    sub->scanned = pattern == NULL;
    g->modern->unscanned_n += !sub->scanned;
    map_put(&g->modern->subscriptions, sub->key, sub);
    resolve(g, sub);
    return sub;
}

static int16_t subscription_find(struct group *g, struct wish *wish, bool held, struct bytes *key,
                                 struct subscription **out, const char **why)
{
    struct pattern *pattern = NULL;
    size_t names_n = make_key(wish, key);
    if (names_n == SIZE_MAX ||
        key->n > pieces_limit_bytes(g->shard, GROUP_SUBSCRIPTION_MAX_BYTES)) {
        *why =
            "a topic's name is longer than 249 bytes, or all together are too long (group-memory)";
        return WIRE_E_INVALID_REQUEST;
    }
    *out = map_get(&g->modern->subscriptions, bytes_slice(key));
    if (*out)
        return 0;
    if (wish->regex.n && (pattern = pattern_new(wish->regex, &g->shard->arena, why)) == NULL)
        return WIRE_E_INVALID_REGULAR_EXPRESSION;
    uint64_t bytes = sizeof **out + 2 * key->n + names_n * (sizeof(struct slice) + sizeof(void *));
    if (!has_room(g, bytes + (pattern ? pattern_bytes(pattern) : 0), held)) {
        pattern_free(pattern);
        *why = "the memory for groups is full (group-memory)";
        return WIRE_E_COORDINATOR_NOT_AVAILABLE;
    }
    *out = subscription_new(g, bytes_slice(key), names_n, pattern);
    return 0;
}

int16_t subscription_take(struct group *g, struct wish *wish, bool held, struct subscription **out,
                          const char **why)
{
    struct bytes key = {0};
    int16_t error = subscription_find(g, wish, held, &key, out, why);
    bytes_free(&key);
    if (error == 0)
        (*out)->members_n++;
    return error;
}

void subscription_drop(struct group *g, struct subscription *sub)
{
    if (--sub->members_n > 0)
        return;
    unwant(sub);
    g->modern->unscanned_n -= !sub->scanned;
    map_remove(&g->modern->subscriptions, sub->key);
    group_account(g, -(int64_t)sub->bytes);
    pattern_free(sub->pattern);
    bytes_free(&sub->matched);
    bytes_free(&sub->found);
    bytes_free(&sub->passed);
    mem_free(sub->wish.name);
    slice_disown(&sub->key);
    mem_free(sub);
}

void subscription_presume(struct group *g, struct subscription *sub, const struct parts *held)
{
    const struct modern_topic *last = NULL;
    for (size_t i = 0; i < held->n && !sub->scanned; i++) {
        if (held->at[i].topic == last || slot_of(held->at[i])->revoking)
            continue;
        last = held->at[i].topic;
        names_add(&sub->matched, last->name);
        g->modern->topics_known = false;
    }
    subscription_account(g, sub);
}

/* ---- patterns ---- */

/* Returns the index of the first topic that sorts after `name`. A scan resumes by name because
 * indexes can change between its steps. */
static size_t place_after(const struct group_config *config, struct slice name)
{
    size_t low = 0, high = config->topics->count(config->topics_arg);
    while (low < high) {
        struct group_topic t;
        size_t middle = low + (high - low) / 2;
        config->topics->at(config->topics_arg, middle, &t);
        if (slice_cmp(t.name, name) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns true when the scan is complete. */
static bool scan_step(struct group *g, struct subscription *sub, const struct group_call *call)
{
    const struct group_config *config = &g->shard->config;
    size_t n = config->topics->count(config->topics_arg), work = 0;
    size_t at = place_after(config, bytes_slice(&sub->passed));
    struct group_topic t = {0};
    for (; at < n && work < GROUP_PATTERN_STEP_WORK; at++) {
        config->topics->at(config->topics_arg, at, &t);
        if (pattern_matches(sub->pattern, t.name, &work) &&
            (!call->may_describe || call->may_describe(call->rights, t.name)))
            names_add(&sub->found, t.name);
    }
    bytes_clear(&sub->passed);
    bytes_add_slice(&sub->passed, t.name);
    return at == n;
}

static bool scan(struct group *g, struct subscription *sub, const struct group_call *call,
                 uint64_t version)
{
    int64_t now_ms = g->shard->now_ms;
    if (!sub->scans) {
        if (sub->scanned &&
            (sub->scan_version == version || now_ms - sub->scan_ms < GROUP_PATTERN_EVERY_MS))
            return false;
        sub->scans = true;
        sub->scan_version = version;
        sub->scan_ms = now_ms;
        bytes_clear(&sub->passed);
    }
    if (!scan_step(g, sub, call)) {
        subscription_account(g, sub);
        return false;
    }
    bytes_free(&sub->matched);
    sub->matched = sub->found;
    sub->found = (struct bytes){0};
    g->modern->unscanned_n -= !sub->scanned;
    sub->scanned = true;
    sub->scans = false;
    return resolve(g, sub);
}

bool subscriptions_refresh(struct group *g, struct subscription *sub, const struct group_call *call)
{
    const struct group_config *config = &g->shard->config;
    struct modern *mg = g->modern;
    if (config->topics == NULL)
        return false;
    uint64_t version = config->topics->version(config->topics_arg);
    bool changed = sub && sub->pattern && call && scan(g, sub, call, version);
    if (mg->topics_known &&
        (mg->topics_version == version || g->shard->now_ms < mg->topics_from_ms))
        return changed;
    mg->topics_known = true;
    mg->topics_version = version;
    size_t names_n = 0;
    for (struct map_iter it = {0}; map_next(&mg->subscriptions, &it);) {
        struct subscription *each = it.value;
        changed = resolve(g, each) || changed;
        names_n += each->wish.names_n + each->topics_n;
    }
    mg->topics_from_ms = g->shard->now_ms + (int64_t)(names_n / NAMES_PER_MS);
    return changed;
}
