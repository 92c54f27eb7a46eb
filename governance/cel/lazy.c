#include "cel/lazy.h"

#include "base/ascii.h"
#include "base/codec.h"
#include "base/json_text.h"
#include "cel/cel.h"
#include "cel/decimal.h"
#include "cel/double.h"
#include "cel/times.h"

#include <math.h>

enum {
    FIRST_ELEMENTS = 4, /* of a list, which are decoded without counting the rest */
    /* Counting takes a pass over the list, so a record's first lists get room for this many. The
     * additional memory is not charged, and is below a mebibyte. */
    EARLY_ELEMENTS = 128,
    EARLY_MEMORY_BYTES = 16 << 10,
    CACHED_PER_STEP = 4,
    FLOAT_WIDEN_STEPS = 8,
};

struct collection {
    struct cel_source from;
    struct cel_iterator it;  /* after the decoded elements of a list */
    struct cel_value *items; /* of a map, each key before its value */
    uint32_t *table;         /* of a map: `capacity` entry numbers from 1, by hash */
    uint32_t decoded, capacity;
    uint32_t size;
    bool has_size;
};

struct cel_cached {
    struct cel_cached *next;
    const struct cel_field *field;
    struct cel_value value;
};

static struct collection *collection_of(const struct cel_value *self)
{
    return (struct collection *)(uintptr_t)self->object.p;
}

static bool read_next(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                      struct cel_value *key, struct cel_value *out)
{
    const struct cel_lazy_class *cls = (const struct cel_lazy_class *)self->object.cls;
    return cls->next(run, cls, &collection_of(self)->from, it, key, out) && run->steps >= 0;
}

static size_t count_stored(struct cel_run *run, const struct cel_value *self)
{
    struct collection *c = collection_of(self);
    if (!c->has_size) {
        struct cel_iterator it = c->it;
        c->size = c->decoded;
        while (read_next(run, self, &it, NULL, NULL))
            c->size++;
        c->has_size = true;
    }
    return c->size;
}

/* ---- lists ---- */

static bool grow_elements(struct cel_run *run, const struct cel_value *self)
{
    struct collection *c = collection_of(self);
    size_t capacity = c->capacity ? count_stored(run, self) : FIRST_ELEMENTS;
    struct cel_value *items =
        capacity > c->capacity ? cel_alloc(run, capacity * sizeof *items) : NULL;
    if (!items)
        return false;
    if (c->capacity == 0 && run->memory_bytes > CEL_MEMORY_BYTES_MAX - EARLY_MEMORY_BYTES) {
        capacity = EARLY_ELEMENTS;
        items = arena_alloc(run->scratch, capacity * sizeof *items);
    }
    if (c->decoded)
        memcpy(items, c->items, c->decoded * sizeof *items);
    c->items = items;
    c->capacity = (uint32_t)capacity;
    return true;
}

static bool element_at(struct cel_run *run, const struct cel_value *self, uint64_t i,
                       struct cel_value *out)
{
    struct collection *c = collection_of(self);
    for (; c->decoded <= i; c->decoded++) {
        if ((c->has_size && i >= c->size) ||
            (c->decoded == c->capacity && !grow_elements(run, self)))
            return false;
        if (!read_next(run, self, &c->it, NULL, &c->items[c->decoded])) {
            c->size = c->decoded;
            c->has_size = true;
            return false;
        }
    }
    *out = c->items[i];
    return true;
}

static bool next_element(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                         struct cel_value *key, struct cel_value *out)
{
    (void)key;
    return element_at(run, self, it->at[0]++, out);
}

static bool find_element(struct cel_run *run, const struct cel_value *self,
                         const struct cel_value *key, struct cel_value *out)
{
    return element_at(run, self, key->u, out);
}

static bool may_be_object(enum cel_kind kind)
{
    return kind == CEL_LIST || kind == CEL_MAP || kind == CEL_MESSAGE || kind == CEL_DYN;
}

/* Iterating over scalars needs no memory. */
struct cel_lazy_class cel_lazy_list_class(cel_lazy_next *next, enum cel_kind element,
                                          const void *host)
{
    const struct cel_class cls = {.size = count_stored,
                                  .next = may_be_object(element) ? next_element : read_next,
                                  .find = find_element};
    return (struct cel_lazy_class){cls, next, CEL_LIST, host};
}

/* ---- maps ---- */

/* Equal numbers of different kinds have the same hash. */
static uint64_t hash_of_key(struct cel_run *run, const struct cel_value *key)
{
    uint64_t magnitude = 0;
    if (key->kind == CEL_STRING)
        return cel_charge_bytes(run, key->s.n) ? json_name_hash(key->s) : 0;
    if (key->kind == CEL_INT || key->kind == CEL_UINT)
        magnitude = key->kind == CEL_INT && key->i < 0 ? 0 - key->u : key->u;
    else if (key->kind == CEL_DOUBLE && fabs(key->d) < 0x1p64)
        magnitude = (uint64_t)fabs(key->d);
    else if (key->kind == CEL_DECIMAL && !cel_decimal_magnitude(&key->decimal, &magnitude))
        return 0;
    return json_hash_mix(0, magnitude);
}

/* The key's slot, or the free one where it belongs. Every probe is charged, so colliding keys only
 * exhaust the budget of their own record. */
static uint32_t *slot_of_key(struct cel_run *run, const struct collection *c,
                             const struct cel_value *key)
{
    for (uint64_t i = json_hash_mix(0, hash_of_key(run, key));; i++) {
        uint32_t *slot = &c->table[i & (c->capacity - 1)];
        if (!cel_charge(run, 1) || *slot == 0)
            return slot;
        struct cel_value same = cel_equal(run, &c->items[2 * (size_t)*slot - 2], key);
        if (same.kind == CEL_BOOL && same.b)
            return slot;
    }
}

/* Returns the number of distinct keys. */
static size_t decode_entries(struct cel_run *run, const struct cel_value *self)
{
    struct collection *c = collection_of(self);
    if (c->has_size || count_stored(run, self) == 0)
        return c->decoded;
    for (c->capacity = 4; c->capacity < 2 * c->size;)
        c->capacity *= 2;
    c->items = cel_alloc(run, 2 * sizeof *c->items * c->size);
    c->table = cel_alloc(run, c->capacity * sizeof *c->table);
    if (!c->items || !c->table)
        return 0;
    memset(c->table, 0, c->capacity * sizeof *c->table);
    struct cel_value key, value;
    for (uint32_t i = 0; i < c->size && read_next(run, self, &c->it, &key, &value); i++) {
        uint32_t *slot = slot_of_key(run, c, &key);
        if (*slot == 0)
            *slot = ++c->decoded;
        c->items[2 * (size_t)*slot - 2] = key;
        c->items[2 * (size_t)*slot - 1] = value;
    }
    return c->decoded;
}

static bool next_entry(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                       struct cel_value *key, struct cel_value *out)
{
    if (it->at[0] >= decode_entries(run, self))
        return false;
    const struct cel_value *entry = &collection_of(self)->items[2 * it->at[0]++];
    *key = entry[0];
    if (out)
        *out = entry[1];
    return true;
}

static bool find_entry(struct cel_run *run, const struct cel_value *self,
                       const struct cel_value *key, struct cel_value *out)
{
    const struct collection *c = collection_of(self);
    size_t entry = decode_entries(run, self) ? *slot_of_key(run, c, key) : 0;
    if (entry)
        *out = c->items[2 * entry - 1];
    return entry != 0;
}

struct cel_lazy_class cel_lazy_map_class(cel_lazy_next *next, const void *host)
{
    const struct cel_class cls = {.size = decode_entries, .next = next_entry, .find = find_entry};
    return (struct cel_lazy_class){cls, next, CEL_MAP, host};
}

void cel_lazy_collection(struct cel_run *run, const struct cel_lazy_class *cls,
                         struct cel_source from, struct cel_value *out)
{
    struct collection *c = cel_alloc(run, sizeof *c);
    if (!c) {
        *out = cel_unreadable();
        return;
    }
    *c = (struct collection){.from = from};
    *out = (struct cel_value){.kind = cls->kind, .object = {.cls = &cls->cls, .p = c}};
}

/* ---- messages ---- */

void cel_lazy_message(struct cel_run *run, const struct cel_class *cls, struct slice data,
                      const void *context, struct cel_value *out)
{
    struct cel_lazy_message *m = cel_alloc(run, sizeof *m);
    if (!m) {
        *out = cel_unreadable();
        return;
    }
    *m = (struct cel_lazy_message){.from = {data, context}};
    out->kind = CEL_MESSAGE;
    out->object = (struct cel_object){.cls = cls, .p = m};
}

bool cel_lazy_cache_get(struct cel_run *run, const struct cel_lazy_message *m,
                        const struct cel_field *f, struct cel_value *out)
{
    const struct cel_cached *c = m->cached;
    size_t passed = 0;
    for (; c && c->field != f; c = c->next)
        passed++;
    (void)cel_charge(run, passed / CACHED_PER_STEP);
    if (c)
        *out = c->value;
    return c != NULL;
}

void cel_lazy_cache_put(struct cel_run *run, struct cel_lazy_message *m, const struct cel_field *f,
                        const struct cel_value *value)
{
    struct cel_cached *c = cel_alloc(run, sizeof *c);
    if (c) {
        *c = (struct cel_cached){m->cached, f, *value};
        m->cached = c;
    }
}

/* ---- scalars ---- */

void cel_lazy_text(struct cel_run *run, struct slice bytes, struct cel_value *out)
{
    cel_set_string(out, bytes);
    if (!cel_charge_bytes(run, bytes.n) || !(is_ascii(bytes) || utf8_valid(bytes)))
        *out = cel_error("a string is not UTF-8");
}

struct cel_value cel_lazy_copy(struct cel_run *run, struct slice text)
{
    void *copy = cel_alloc(run, text.n);
    return copy ? cel_string(slice_of(memcpy(copy, text.p, text.n), text.n)) : cel_unreadable();
}

struct cel_value cel_lazy_float(struct cel_run *run, uint32_t bits, bool standard)
{
    float single;
    memcpy(&single, &bits, sizeof single);
    bool widen = !standard && isfinite(single) && cel_charge(run, FLOAT_WIDEN_STEPS);
    return cel_double(widen ? cel_float_widen(single) : (double)single);
}

struct cel_value cel_lazy_date(struct slice text)
{
    char whole[] = "YYYY-MM-DDT00:00:00Z";
    if (text.n == sizeof "YYYY-MM-DD" - 1)
        memcpy(whole, text.p, text.n);
    return cel_timestamp_parse(slice_str(whole), false);
}
