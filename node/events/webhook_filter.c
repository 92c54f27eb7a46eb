#include "events/webhook_filter.h"

#include "events/hidden_headers.h"

static int add_conditions(struct filter *f, const char *name, const struct name_list *list,
                          struct arena *a, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < list->n && rc == 0; i++)
        rc = filter_add(f, slice_str(name), list->item[i], a, err);
    return rc;
}

int webhook_filter(const struct webhook *w, struct arena *a, struct filter *out, struct err *err)
{
    *out = (struct filter){0};
    int rc = add_conditions(out, "key", &w->filter.keys, a, err);
    if (rc == 0)
        rc = add_conditions(out, "header", &w->filter.headers, a, err);
    return rc ? rc : add_conditions(out, "where", &w->filter.values, a, err);
}

bool webhook_filter_tests_hidden_header(const struct webhook *w, const struct contract *k)
{
    for (size_t i = 0; i < w->filter.headers.n; i++) {
        struct slice condition = w->filter.headers.item[i], name = slice_of(condition.p, 0);
        while (name.n < condition.n && condition.p[name.n] != '=' && condition.p[name.n] != ':')
            name.n++;
        if (header_confirms_guess(k, name) ||
            (name.n < condition.n && header_may_quote_record(name)))
            return true;
    }
    return false;
}
