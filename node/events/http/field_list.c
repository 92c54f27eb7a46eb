#include "events/http/field_list.h"

#include "base/decimal.h"

struct slice field_list_take(struct slice *list, char separator)
{
    struct slice e = slice_of(list->p, 0);
    for (bool quoted = false; e.n < list->n && (quoted || e.p[e.n] != (uint8_t)separator); e.n++) {
        quoted ^= e.p[e.n] == '"';
        e.n += quoted && e.p[e.n] == '\\' && e.n + 1 < list->n;
    }
    *list = slice_from(*list, e.n + (e.n < list->n));
    while (e.n && (e.p[0] == ' ' || e.p[0] == '\t'))
        e = slice_from(e, 1);
    while (e.n && (e.p[e.n - 1] == ' ' || e.p[e.n - 1] == '\t'))
        e.n--;
    return e;
}

/* A weight that cannot be read counts as 1. */
static struct decimal weight_of(struct slice parameters)
{
    struct decimal weight;
    while (parameters.n) {
        struct slice value = field_list_take(&parameters, ';');
        if (slice_eq_nocase(field_list_take(&value, '='), SLICE_LIT("q")) &&
            decimal_parse(field_list_take(&value, ';'), &weight))
            return weight;
    }
    return decimal_of(SLICE_LIT("1"));
}

/* Returns 0 for an element that is not listed. */
static struct decimal highest_weight(const struct http_field *field, size_t n,
                                     const char *lower_name, const char *element)
{
    struct decimal highest = decimal_of(SLICE_LIT("0"));
    for (size_t i = 0; i < n; i++) {
        struct slice list = slice_eq_str(field[i].name, lower_name) ? field[i].value : SLICE_NULL;
        while (list.n) {
            struct slice rest = field_list_take(&list, ',');
            if (!slice_eq_nocase(field_list_take(&rest, ';'), slice_str(element)))
                continue;
            struct decimal weight = weight_of(rest);
            if (decimal_cmp(&weight, &highest) > 0)
                highest = weight;
        }
    }
    return highest;
}

bool field_list_wants(const struct http_field *field, size_t n, const char *lower_name,
                      const char *element)
{
    return highest_weight(field, n, lower_name, element).n > 0;
}

bool field_list_prefers(const struct http_field *field, size_t n, const char *lower_name,
                        const char *element, const char *other)
{
    struct decimal weight = highest_weight(field, n, lower_name, element);
    struct decimal other_weight = highest_weight(field, n, lower_name, other);
    return weight.n > 0 && decimal_cmp(&weight, &other_weight) >= 0;
}
