/* Functions of whole lists, and the search in a constant one. */
#include "cel/decimal.h"
#include "cel/hash.h"
#include "cel/library.h"
#include "cel/program.h"

#include <math.h>
#include <stdlib.h>

enum { UNIQUE_PAIRWISE_MAX = 4, UNIQUE_UNHASHED_MAX = 8, SEARCHED_IN_ORDER_MAX = 8 };

static bool is_sortable(enum cel_kind kind)
{
    return kind >= CEL_INT && kind <= CEL_DURATION;
}

/* Of two sortable values of one kind, other than NaN. Equal values become neighbours. */
static int order_scalars(const void *a, const void *b)
{
    const struct cel_value *x = a, *y = b;
    switch (x->kind) {
    case CEL_STRING:
    case CEL_BYTES:
        return slice_cmp(x->s, y->s);
    case CEL_DOUBLE:
        return (x->d > y->d) - (x->d < y->d);
    case CEL_DECIMAL:
        return cel_decimal_compare(&x->decimal, &y->decimal);
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        if (x->time.seconds == y->time.seconds)
            return x->time.nanos - y->time.nanos;
        return x->time.seconds > y->time.seconds ? 1 : -1;
    default:
        return (x->u > y->u) - (x->u < y->u);
    }
}

static bool is_nan(const struct cel_value *v)
{
    return v->kind == CEL_DOUBLE && isnan(v->d);
}

/* ---- x in a constant list ---- */

bool cel_list_sort(struct cel_run *run, struct cel_value *list, struct arena *a)
{
    const struct cel_value *items = list->object.p;
    size_t n = list->object.n;
    if (list->object.cls != cel_list(NULL, 0).object.cls || n <= SEARCHED_IN_ORDER_MAX ||
        (int64_t)n > run->steps || !is_sortable(items[0].kind))
        return false;
    for (size_t i = 0; i < n; i++)
        if (items[i].kind != items[0].kind || is_nan(&items[i]))
            return false;
    (void)cel_charge(run, n);
    struct cel_value *sorted = memcpy(arena_alloc(a, n * sizeof *items), items, n * sizeof *items);
    qsort(sorted, n, sizeof *sorted, order_scalars);
    list->object.p = sorted;
    return true;
}

bool cel_list_search(struct cel_run *run, const struct cel_value *sorted,
                     const struct cel_value *item)
{
    const struct cel_value *items = sorted->object.p;
    bool is_text = item->kind == CEL_STRING || item->kind == CEL_BYTES;
    for (size_t low = 0, high = is_nan(item) ? 0 : sorted->object.n; low < high;) {
        size_t at = low + (high - low) / 2;
        size_t compared = !is_text ? 0 : item->s.n < items[at].s.n ? item->s.n : items[at].s.n;
        if (!cel_charge(run, 1 + compared / CEL_BYTES_PER_STEP))
            break;
        int order = order_scalars(item, &items[at]);
        if (order == 0)
            return true;
        if (order < 0)
            high = at;
        else
            low = at + 1;
    }
    return false;
}

/* ---- unique() ---- */

/* The price does not depend on the C library's algorithm. */
static struct cel_value unique_by_sorting(struct cel_run *run, struct cel_value *items, size_t n)
{
    size_t steps = n;
    for (size_t i = 0; i < n; i++)
        if (items[i].kind == CEL_STRING || items[i].kind == CEL_BYTES)
            steps += items[i].s.n / CEL_BYTES_PER_STEP;
    for (size_t left = n; left > 1; left /= 2)
        if (!cel_charge(run, steps))
            return cel_null();
    qsort(items, n, sizeof *items, order_scalars);
    for (size_t i = 1; i < n; i++)
        if (order_scalars(&items[i - 1], &items[i]) == 0)
            return cel_bool(false);
    return cel_bool(true);
}

static struct cel_value unique_by_pairs(struct cel_run *run, const struct cel_value *items,
                                        size_t n)
{
    for (size_t i = 1; i < n && cel_charge(run, i); i++)
        for (size_t k = 0; k < i && run->steps >= 0; k++) {
            struct cel_value same = cel_equal(run, &items[k], &items[i]);
            if (same.kind != CEL_BOOL)
                return same;
            if (same.b)
                return cel_bool(false);
        }
    return cel_bool(true);
}

/* Every probe is charged, so colliding items only exhaust the budget of their own record. */
static struct cel_value unique_by_hashes(struct cel_run *run, const struct cel_value *items,
                                         size_t n)
{
    size_t capacity = 1;
    while (capacity < 2 * n)
        capacity *= 2;
    uint32_t *hashes = cel_alloc(run, n * sizeof *hashes);
    uint32_t *table = cel_alloc(run, capacity * sizeof *table); /* of positions, from 1 */
    if (!hashes || !table)
        return cel_null();
    if (!cel_hash_values(run, items, n, hashes))
        return unique_by_pairs(run, items, n); /* a comparison may not reach the error */
    memset(table, 0, capacity * sizeof *table);
    for (size_t i = 0; i < n; i++) {
        size_t at = hashes[i] & (capacity - 1);
        for (; cel_charge(run, 1) && table[at]; at = (at + 1) & (capacity - 1)) {
            size_t k = table[at] - 1;
            struct cel_value same =
                hashes[k] == hashes[i] ? cel_equal(run, &items[k], &items[i]) : cel_bool(false);
            if (same.kind != CEL_BOOL)
                return same;
            if (same.b)
                return cel_bool(false);
        }
        table[at] = (uint32_t)i + 1;
    }
    return cel_bool(true);
}

static struct cel_value call_unique(const struct cel_call *c)
{
    const struct cel_value *list = &c->args[0];
    size_t size = list->object.cls->size(c->run, list), n = 0;
    struct cel_value *items = cel_alloc(c->run, (size + 1) * sizeof *items);
    struct cel_iterator it = {0};
    bool sortable = size > UNIQUE_PAIRWISE_MAX;
    if (!items)
        return cel_null();
    while (n < size && list->object.cls->next(c->run, list, &it, NULL, &items[n])) {
        enum cel_kind kind = items[n].kind;
        if (kind == CEL_ERROR)
            return items[n];
        sortable = sortable && kind == items[0].kind && is_sortable(kind);
        if (!is_nan(&items[n])) /* NaN equals nothing */
            n++;
    }
    if (sortable)
        return unique_by_sorting(c->run, items, n);
    return n > UNIQUE_UNHASHED_MAX ? unique_by_hashes(c->run, items, n)
                                   : unique_by_pairs(c->run, items, n);
}

/* ---- sum() ---- */

/* A double that, like a literal, is exact beside a decimal. */
static struct cel_value literal_of(struct cel_run *run, const struct cel_value *decimal)
{
    struct cel_value v = cel_double(cel_number_to_double(decimal));
    struct cel_decimal *exact = cel_alloc(run, sizeof *exact);
    (void)cel_charge(run, CEL_DECIMAL_STEPS);
    if (exact)
        *exact = decimal->decimal;
    v.exact = exact;
    return v;
}

static struct cel_value add_numbers(struct cel_run *run, struct cel_value a, struct cel_value b)
{
    if (a.kind == b.kind && (a.kind == CEL_INT || a.kind == CEL_UINT)) {
        bool overflows = a.kind == CEL_INT ? __builtin_add_overflow(a.i, b.i, &a.i)
                                           : __builtin_add_overflow(a.u, b.u, &a.u);
        return overflows ? cel_error("integer overflow") : a;
    }
    bool doubles = a.kind == CEL_DOUBLE && b.kind == CEL_DOUBLE;
    bool inexact = (a.kind == CEL_DOUBLE && !a.exact) || (b.kind == CEL_DOUBLE && !b.exact);
    if (doubles && inexact)
        return cel_double(a.d + b.d);
    (void)cel_charge(run, CEL_DECIMAL_STEPS);
    if (inexact && (a.kind == CEL_DECIMAL || b.kind == CEL_DECIMAL))
        return cel_error("sum() cannot add a double and a decimal");
    if (inexact)
        return cel_double(cel_number_to_double(&a) + cel_number_to_double(&b));
    struct cel_value x = cel_decimal_of_number(&a), y = cel_decimal_of_number(&b);
    struct cel_value sum = cel_decimal_add(&x.decimal, &y.decimal);
    if (sum.kind == CEL_ERROR)
        return doubles ? cel_double(a.d + b.d) : sum;
    bool is_literal = (a.kind == CEL_DOUBLE || b.kind == CEL_DOUBLE) && a.kind != CEL_DECIMAL &&
                      b.kind != CEL_DECIMAL;
    return is_literal ? literal_of(run, &sum) : sum;
}

static struct cel_value call_sum(const struct cel_call *c)
{
    const struct cel_value *list = &c->args[0];
    struct cel_value sum = {.kind = c->overload->result->kind}, item;
    struct cel_iterator it = {0};
    if (sum.kind == CEL_DECIMAL)
        cel_set_decimal(&sum, 0, 0, false);
    else if (sum.kind == CEL_DOUBLE)
        sum = cel_double(0);
    else
        sum.u = 0;
    for (bool first = true; sum.kind != CEL_ERROR && cel_charge(c->run, 1) &&
                            list->object.cls->next(c->run, list, &it, NULL, &item);
         first = false) {
        if (!cel_kind_is_number(item.kind))
            return cel_op_mismatch(&item, "sum() needs numbers");
        sum = first ? item : add_numbers(c->run, sum, item);
    }
    return sum;
}

static const struct cel_type numbers[] = {{.kind = CEL_LIST, .element = CEL_T(INT)},
                                          {.kind = CEL_LIST, .element = CEL_T(UINT)},
                                          {.kind = CEL_LIST, .element = CEL_T(DOUBLE)},
                                          {.kind = CEL_LIST, .element = CEL_T(DECIMAL)}};

static const struct cel_overload list_rows[] = {
    CEL_METHOD("unique", call_unique, 0, 0, CEL_T(BOOL), CEL_T(LIST)),
    CEL_METHOD("sum", call_sum, 0, 0, CEL_T(INT), &numbers[0]),
    CEL_METHOD("sum", call_sum, 0, 0, CEL_T(UINT), &numbers[1]),
    CEL_METHOD("sum", call_sum, 0, 0, CEL_T(DOUBLE), &numbers[2]),
    CEL_METHOD("sum", call_sum, 0, 0, CEL_T(DECIMAL), &numbers[3]),
};

const struct cel_overloads cel_list_overloads = CEL_ROWS(list_rows);
