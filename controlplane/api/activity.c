/* What the routes under /v1/activity have in common. */
#include "api/activity.h"

#include "base/codec.h"
#include "base/compare.h"
#include "base/saturate.h"

#include <stdlib.h>

enum { SEARCH_MAX_BYTES = 256, CURSOR_MAX_DIGITS = 9 };

static bool read_sort(struct api_ctx *x, enum parameter_id sorts, size_t *out)
{
    struct slice given = api_query(x, "sort");
    int64_t index = given.n ? parameter_choice(sorts, given) : 0;
    *out = (size_t)index;
    if (index < 0)
        api_problem(x, 400, "query.invalid", "sort must be one of: %s",
                    parameter_choices(sorts, ", ", x->arena));
    return index >= 0;
}

bool listing_read_page(struct api_ctx *x, struct listing *out)
{
    struct slice cursor;
    int32_t limit;
    if (!api_page(x, &limit, &cursor))
        return false;
    out->limit = (size_t)limit;
    out->skip = cursor.n ? (size_t)slice_take_digits(&cursor, CURSOR_MAX_DIGITS) : 0;
    return cursor.n == 0 || api_reject_cursor(x);
}

bool listing_read(struct api_ctx *x, enum parameter_id sorts, size_t texts_n, struct arena *a,
                  struct listing *out)
{
    struct slice order = api_query(x, "order");
    *out = (struct listing){.search = arena_copy(a, api_query(x, "search"))};
    if (!listing_read_page(x, out) || !read_sort(x, sorts, &out->sort))
        return false;
    out->descending = order.n ? slice_eq_str(order, "desc") : out->sort >= texts_n;
    if (out->search.n > SEARCH_MAX_BYTES)
        api_problem(x, 400, "query.invalid", "search must have at most %d bytes", SEARCH_MAX_BYTES);
    return out->search.n <= SEARCH_MAX_BYTES;
}

bool listing_finds(const struct listing *l, struct slice text)
{
    struct slice wanted = l->search;
    for (size_t i = 0; wanted.n && i + wanted.n <= text.n; i++)
        if ((text.p[i] | 0x20) == (wanted.p[0] | 0x20) &&
            slice_eq_nocase(slice_of(text.p + i, wanted.n), wanted))
            return true;
    return wanted.n == 0;
}

void listing_end(const struct listing *l, struct json_writer *w, size_t total,
                 const struct api_part *part, size_t parts_n)
{
    struct bytes next = {0};
    if (l->skip + l->limit < total)
        bytes_printf(&next, "%zu", l->skip + l->limit);
    json_end_array(w);
    json_member_text(w, "next", bytes_slice(&next));
    json_member_int(w, "total", (int64_t)total);
    api_put_missing(w, part, parts_n);
    json_end_object(w);
    bytes_free(&next);
}

bool activity_read_names(struct api_ctx *x, struct arena *a, struct activity_names *out)
{
    struct slice text = x->call->query;
    const struct slice topic = SLICE_LIT("topic="), group = SLICE_LIT("group=");
    size_t n = 0;
    for (size_t from = 0, to; from < text.n; from = to + 1) {
        for (to = from; to < text.n && text.p[to] != '&';)
            to++;
        struct slice pair = slice_of(text.p + from, to - from);
        bool is_group = slice_starts(pair, group);
        if (!is_group && !slice_starts(pair, topic))
            continue;
        if (n == ACTIVITY_NAMES_MAX || (n > 0 && is_group != out->of_groups)) {
            api_problem(x, 400, "query.invalid", "name at most %d topics, or at most %d groups",
                        ACTIVITY_NAMES_MAX, ACTIVITY_NAMES_MAX);
            return false;
        }
        size_t skip = is_group ? group.n : topic.n;
        out->of_groups = is_group;
        out->name[n++] = percent_decode(slice_of(pair.p + skip, pair.n - skip), true, a);
    }
    qsort(out->name, n, sizeof *out->name, compare_as_slices);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || !slice_eq(out->name[i], out->name[out->n - 1]))
            out->name[out->n++] = out->name[i];
    return true;
}

bool activity_is_part(struct api_ctx *x)
{
    return x->call->passed_on && api_scope_node(x);
}

void activity_ask_scan(struct api_ctx *x, struct api_pending *p)
{
    p->question.operation = "getActivity";
    p->takes_body = true;
    api_ask(x, p);
}

void activity_add_rates(const struct flow *f, int64_t now_ms, int64_t rate[ACTIVITY_COUNTS])
{
    struct flow_rates r = flow_rates(f, now_ms);
    const double value[ACTIVITY_COUNTS] = {r.records, r.bytes, r.rejected};
    for (size_t i = 0; i < ACTIVITY_COUNTS; i++)
        rate[i] = saturated_sum(rate[i], value[i] < 1e15 ? (int64_t)(value[i] * 1000) : INT64_MAX);
}

void activity_put_thousandths(struct json_writer *w, int64_t value)
{
    if (value < 0)
        json_put_null(w);
    else
        json_put_double(w, (double)value / 1000);
}

void activity_put_rates(struct json_writer *w, const int64_t rate[ACTIVITY_COUNTS])
{
    static const char *const names[ACTIVITY_COUNTS] = {"records_per_second", "bytes_per_second",
                                                       "rejected_per_second"};
    for (size_t i = 0; i < ACTIVITY_COUNTS; i++) {
        json_name(w, names[i]);
        activity_put_thousandths(w, rate[i]);
    }
}
