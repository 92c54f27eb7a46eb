#include "cel/hash.h"

#include "base/json_text.h"
#include "cel/decimal.h"
#include "cel/library.h"

#include <math.h>

enum { DECIMAL_HASH_STEPS = 10 };

struct hasher {
    struct cel_run *run;
    /* From 2^53 on, a double equals several integers. Without such a double, they are told apart.
     */
    bool has_large_double, rounds_integers;
    bool failed;
};

static uint64_t hash_value(struct hasher *h, const struct cel_value *v, int depth);

static uint64_t hash_number(struct hasher *h, const struct cel_value *v)
{
    if (v->kind == CEL_DECIMAL)
        (void)cel_charge(h->run, DECIMAL_HASH_STEPS);
    double d = cel_number_to_double(v);
    uint64_t bits = 0;
    if (d != 0) /* -0 equals 0 */
        memcpy(&bits, &d, sizeof bits);
    if (fabs(d) < 0x1p53 || h->rounds_integers)
        return bits;
    uint64_t magnitude = 0;
    if (v->kind == CEL_DOUBLE)
        h->has_large_double = true;
    else if (v->kind != CEL_DECIMAL)
        magnitude = v->kind == CEL_INT ? cel_int_magnitude(v->i) : v->u;
    else if (!cel_decimal_magnitude(&v->decimal, &magnitude))
        return bits;
    return json_hash_mix(0, bits) + magnitude;
}

/* Members are summed, because their order does not count. In a message, null is like absent. */
static uint64_t hash_member(struct hasher *h, const struct cel_value *key,
                            const struct cel_value *v, int depth)
{
    if (v->kind == CEL_NULL)
        return 0;
    uint64_t of_key = json_hash_mix(1, hash_value(h, key, depth));
    return json_hash_mix(of_key, hash_value(h, v, depth));
}

static uint64_t hash_object(struct hasher *h, const struct cel_value *v, int depth)
{
    const struct cel_class *cls = v->object.cls;
    struct cel_iterator it = {0};
    struct cel_value key, item;
    uint64_t hash = v->kind;
    if (v->kind == CEL_LIST) {
        while (!h->failed && cls->next(h->run, v, &it, NULL, &item))
            hash = json_hash_mix(hash + 1, hash_value(h, &item, depth));
    } else if (cls->next) {
        while (!h->failed && cls->next(h->run, v, &it, &key, &item))
            hash += hash_member(h, &key, &item, depth);
    } else {
        for (uint32_t i = 0; !h->failed && i < cls->type->n_fields && cel_charge(h->run, 1); i++) {
            const struct cel_field *f = &cls->type->fields[i];
            key = cel_int(i);
            if (cel_has(h->run, v, f) && cls->field(h->run, v, f, &item))
                hash += hash_member(h, &key, &item, depth);
        }
    }
    return hash;
}

static uint64_t hash_value(struct hasher *h, const struct cel_value *v, int depth)
{
    h->failed |= !cel_charge(h->run, 1) || v->kind == CEL_ERROR || depth > CEL_VALUE_DEPTH_MAX;
    if (h->failed)
        return 0;
    switch (v->kind) {
    case CEL_NULL:
        return 0;
    case CEL_BOOL:
        return 1U + v->b;
    case CEL_STRING:
    case CEL_BYTES:
    case CEL_TYPE:
        return cel_charge_bytes(h->run, v->s.n) ? json_name_hash(v->s) : 0;
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        return json_hash_mix(0, (uint64_t)v->time.seconds) + (uint64_t)v->time.nanos;
    case CEL_LIST:
    case CEL_MAP:
    case CEL_MESSAGE:
        return hash_object(h, v, depth + 1);
    default:
        return hash_number(h, v);
    }
}

static void hash_items(struct hasher *h, const struct cel_value *items, size_t n, uint32_t *out)
{
    for (size_t i = 0; i < n && !h->failed; i++)
        out[i] = (uint32_t)json_hash_mix(0, json_hash_mix(0, hash_value(h, &items[i], 0)));
}

bool cel_hash_values(struct cel_run *run, const struct cel_value *items, size_t n, uint32_t *out)
{
    struct hasher h = {.run = run};
    hash_items(&h, items, n, out);
    h.rounds_integers = h.has_large_double;
    if (h.rounds_integers)
        hash_items(&h, items, n, out);
    return !h.failed && run->steps >= 0;
}
