/* The functions of strings, including CEL's string extension. An index counts code points, and an
 * offset counts bytes. */
#include "base/codec.h"
#include "cel/library.h"

#define NO_OFFSET SIZE_MAX

static bool has_argument(const struct cel_call *c, int i)
{
    return c->overload->args[i] != NULL;
}

static struct cel_value index_out_of_range(void)
{
    return cel_error("the index is outside the string");
}

static struct slice between_offsets(struct slice s, size_t start, size_t end)
{
    return slice_from(slice_of(s.p, end), start);
}

/* The code point at the offset, or nothing at the end. */
static struct slice code_point_at(struct slice s, size_t offset)
{
    size_t end = offset + (offset < s.n);
    while (end < s.n && (s.p[end] & 0xc0) == 0x80)
        end++;
    return between_offsets(s, offset, end);
}

/* The end of the string has an index too. */
static size_t offset_of_index(struct cel_run *run, struct slice s, int64_t index)
{
    size_t offset = 0;
    for (; index > 0 && offset < s.n; index--)
        offset += code_point_at(s, offset).n;
    return cel_charge_bytes(run, offset) && index == 0 ? offset : NO_OFFSET;
}

static size_t search_forward(struct cel_run *run, struct slice s, struct slice part, size_t from)
{
    if (part.n == 0 || part.n > s.n - from)
        return part.n == 0 ? from : NO_OFFSET;
    const uint8_t *p = memmem(s.p + from, s.n - from, part.p, part.n);
    size_t offset = p != NULL ? (size_t)(p - s.p) : s.n;
    return cel_charge_bytes(run, offset - from + part.n) && p != NULL ? offset : NO_OFFSET;
}

static size_t search_backward(struct cel_run *run, struct slice s, struct slice part, size_t from)
{
    if (part.n == 0 || part.n > s.n)
        return part.n == 0 ? from : NO_OFFSET;
    for (size_t at = (from < s.n - part.n ? from : s.n - part.n) + 1; at-- > 0;) {
        if (s.p[at] != part.p[0])
            continue;
        if (!cel_charge(run, 1 + part.n / CEL_BYTES_PER_STEP))
            break;
        if (memcmp(s.p + at, part.p, part.n) == 0)
            return at;
    }
    return NO_OFFSET;
}

static struct cel_value string_contains(const struct cel_call *c)
{
    return cel_bool(search_forward(c->run, c->args[0].s, c->args[1].s, 0) != NO_OFFSET);
}

enum { FROM_START, FROM_END };

static struct cel_value string_has_affix(const struct cel_call *c)
{
    struct slice s = c->args[0].s, part = c->args[1].s;
    if (part.n > s.n || !cel_charge_bytes(c->run, part.n))
        return cel_bool(false);
    size_t offset = c->overload->variant == FROM_END ? s.n - part.n : 0;
    return cel_bool(slice_starts(slice_from(s, offset), part));
}

static struct cel_value string_index_of(const struct cel_call *c)
{
    struct slice s = c->args[0].s, part = c->args[1].s;
    bool backward = c->overload->variant == FROM_END;
    size_t at = backward ? s.n : 0;
    if (has_argument(c, 2))
        at = offset_of_index(c->run, s, c->args[2].i);
    if (at == NO_OFFSET)
        return index_out_of_range();
    if (!cel_charge_bytes(c->run, at))
        return cel_over_budget();
    at = backward ? search_backward(c->run, s, part, at) : search_forward(c->run, s, part, at);
    return cel_int(at == NO_OFFSET ? -1 : (int64_t)utf8_length(slice_of(s.p, at)));
}

static struct cel_value string_char_at(const struct cel_call *c)
{
    size_t at = offset_of_index(c->run, c->args[0].s, c->args[1].i);
    return at == NO_OFFSET ? index_out_of_range() : cel_string(code_point_at(c->args[0].s, at));
}

static struct cel_value string_substring(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    size_t start = offset_of_index(c->run, s, c->args[1].i);
    size_t end = has_argument(c, 2) ? offset_of_index(c->run, s, c->args[2].i) : s.n;
    if (start == NO_OFFSET || end == NO_OFFSET)
        return index_out_of_range();
    if (start > end)
        return cel_error("the substring ends before it starts");
    return cel_string(between_offsets(s, start, end));
}

/* The variant is the first of the letters that change. */
static struct cel_value string_change_case(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    int first = c->overload->variant;
    uint8_t *p = cel_alloc(c->run, s.n);
    if (p == NULL)
        return cel_over_budget();
    for (size_t i = 0; i < s.n; i++)
        p[i] = s.p[i] >= first && s.p[i] < first + 26 ? s.p[i] ^ 0x20 : s.p[i];
    return cel_string(slice_of(p, s.n));
}

static struct cel_value string_reverse(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    uint8_t *p = cel_alloc(c->run, s.n);
    if (p == NULL)
        return cel_over_budget();
    for (size_t at = 0; at < s.n;) {
        struct slice point = code_point_at(s, at);
        at += point.n;
        memcpy(p + s.n - at, point.p, point.n);
    }
    return cel_string(slice_of(p, s.n));
}

/* Unicode's property White_Space. */
static bool is_white_space(struct slice point)
{
    static const char wide[] = "\xc2\x85\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006"
                               "\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000";
    if (point.n == 1)
        return point.p[0] == ' ' || (point.p[0] >= '\t' && point.p[0] <= '\r');
    return memmem(wide, sizeof wide - 1, point.p, point.n) != NULL;
}

static struct cel_value string_trim(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    while (s.n > 0) {
        struct slice first = code_point_at(s, 0);
        if (!is_white_space(first) || !cel_charge(c->run, first.n))
            break;
        s = slice_from(s, first.n);
    }
    while (s.n > 0) {
        size_t last = s.n - 1;
        while (last > 0 && (s.p[last] & 0xc0) == 0x80)
            last--;
        if (!is_white_space(slice_from(s, last)) || !cel_charge(c->run, s.n - last))
            break;
        s.n = last;
    }
    return cel_string(s);
}

/* An absent or negative limit is no limit. */
static uint64_t limit_argument(const struct cel_call *c, int i)
{
    return has_argument(c, i) && c->args[i].i >= 0 ? (uint64_t)c->args[i].i : UINT64_MAX;
}

static struct cel_value string_replace(const struct cel_call *c)
{
    struct slice s = c->args[0].s, old = c->args[1].s;
    struct cel_builder out = {.run = c->run};
    size_t copied = 0, from = 0;
    for (uint64_t left = limit_argument(c, 3); left > 0; left--) {
        size_t at = search_forward(c->run, s, old, from);
        if (at == NO_OFFSET || !cel_builder_add(&out, between_offsets(s, copied, at)) ||
            !cel_builder_add(&out, c->args[2].s))
            break;
        copied = at + old.n;
        if (at == s.n)
            break;
        from = old.n > 0 ? copied : at + code_point_at(s, at).n;
    }
    cel_builder_add(&out, slice_from(s, copied));
    return cel_builder_string(&out);
}

/* Returns the number of parts, and stores them unless `parts` is NULL. */
static size_t split_into(const struct cel_call *c, struct cel_value *parts)
{
    struct slice s = c->args[0].s, separator = c->args[1].s;
    uint64_t limit = limit_argument(c, 2);
    size_t n = 0, from = 0;
    bool more = limit > 0 && (s.n > 0 || separator.n > 0);
    for (; more && cel_charge(c->run, 1); n++) {
        size_t at = separator.n > 0 ? search_forward(c->run, s, separator, from)
                                    : from + code_point_at(s, from).n;
        more = at < s.n && n + 1 < limit;
        if (parts != NULL)
            parts[n] = cel_string(between_offsets(s, from, more ? at : s.n));
        from = more ? at + separator.n : s.n;
    }
    return n;
}

static struct cel_value string_split(const struct cel_call *c)
{
    struct cel_value *parts = cel_alloc_values(c->run, split_into(c, NULL));
    return parts != NULL ? cel_list(parts, split_into(c, parts)) : cel_over_budget();
}

static struct cel_value string_join(const struct cel_call *c)
{
    const struct cel_value *list = &c->args[0];
    struct cel_builder out = {.run = c->run};
    struct cel_iterator it = {0};
    struct cel_value item;
    for (size_t i = 0; list->object.cls->next(c->run, list, &it, NULL, &item); i++) {
        if (item.kind != CEL_STRING)
            return item.kind == CEL_ERROR ? item : cel_error("join() needs a list of strings");
        if (i > 0 && has_argument(c, 1))
            cel_builder_add(&out, c->args[1].s);
        if (!cel_builder_add(&out, item.s))
            break;
    }
    return cel_builder_string(&out);
}

static struct cel_value string_quote(const struct cel_call *c)
{
    struct slice s = c->args[0].s;
    uint8_t *p = cel_alloc(c->run, 2 * s.n + 2);
    if (p == NULL)
        return cel_over_budget();
    size_t n = 0;
    p[n++] = '"';
    for (size_t i = 0; i < s.n; i++) {
        bool control = s.p[i] >= '\a' && s.p[i] <= '\r';
        if (control || s.p[i] == '\\' || s.p[i] == '"')
            p[n++] = '\\';
        p[n++] = control ? (uint8_t) "abtnvfr"[s.p[i] - '\a'] : s.p[i];
    }
    p[n++] = '"';
    return cel_string(slice_of(p, n));
}

static const struct cel_type list_of_strings = {.kind = CEL_LIST, .element = CEL_T(STRING)};

#define STR CEL_T(STRING)

static const struct cel_overload string_rows[] = {
    CEL_METHOD("contains", string_contains, 0, 2, CEL_T(BOOL), STR, STR),
    CEL_METHOD("startsWith", string_has_affix, FROM_START, 0, CEL_T(BOOL), STR, STR),
    CEL_METHOD("endsWith", string_has_affix, FROM_END, 0, CEL_T(BOOL), STR, STR),
    CEL_METHOD("indexOf", string_index_of, FROM_START, 2, CEL_T(INT), STR, STR),
    CEL_METHOD("indexOf", string_index_of, FROM_START, 2, CEL_T(INT), STR, STR, CEL_T(INT)),
    CEL_METHOD("lastIndexOf", string_index_of, FROM_END, 2, CEL_T(INT), STR, STR),
    CEL_METHOD("lastIndexOf", string_index_of, FROM_END, 2, CEL_T(INT), STR, STR, CEL_T(INT)),
    CEL_METHOD("charAt", string_char_at, 0, 1, STR, STR, CEL_T(INT)),
    CEL_METHOD("substring", string_substring, 0, 1, STR, STR, CEL_T(INT)),
    CEL_METHOD("substring", string_substring, 0, 1, STR, STR, CEL_T(INT), CEL_T(INT)),
    CEL_METHOD("lowerAscii", string_change_case, 'A', 1, STR, STR),
    CEL_METHOD("upperAscii", string_change_case, 'a', 1, STR, STR),
    CEL_METHOD("reverse", string_reverse, 0, 1, STR, STR),
    CEL_METHOD("trim", string_trim, 0, 1, STR, STR),
    CEL_METHOD("replace", string_replace, 0, 2, STR, STR, STR, STR),
    CEL_METHOD("replace", string_replace, 0, 2, STR, STR, STR, STR, CEL_T(INT)),
    CEL_METHOD("split", string_split, 0, 2, &list_of_strings, STR, STR),
    CEL_METHOD("split", string_split, 0, 2, &list_of_strings, STR, STR, CEL_T(INT)),
    CEL_METHOD("join", string_join, 0, 1, STR, &list_of_strings),
    CEL_METHOD("join", string_join, 0, 1, STR, &list_of_strings, STR),
    CEL_FUNCTION("strings.quote", string_quote, 0, 1, STR, STR),
};

const struct cel_overloads cel_string_overloads = CEL_ROWS(string_rows);
