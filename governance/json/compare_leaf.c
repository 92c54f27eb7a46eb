/* Compares the keywords for numbers and strings. It suffices that one fact is at least as strict
 * as the keyword. */
#include "json/compare.h"

/* Is the bound w at least as tight as r? sign is 1 for lower and -1 for upper bounds. For
 * integers, an exclusive bound equals the next inclusive one. */
static bool is_tighter(const struct bound *w, bool w_open, const struct bound *r, bool r_open,
                       int sign, bool whole)
{
    if (!w->present)
        return false;
    int order = sign * decimal_cmp(&w->value, &r->value);
    if (order > 0 || (order == 0 && (w_open || !r_open)))
        return true;
    return whole && w_open && !r_open && w->small && r->small &&
           r->small_value - w->small_value == sign;
}

static bool bound_meets(struct compare *v, const struct facts *f, const struct bound *b, bool open,
                        bool lower)
{
    bool whole = !(f->types & TYPE_NUMBER);
    int sign = lower ? 1 : -1;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_number *n = rule_at(v, f->is[i])->number;
        if (n && (is_tighter(lower ? &n->minimum : &n->maximum, false, b, open, sign, whole) ||
                  is_tighter(lower ? &n->exclusive_minimum : &n->exclusive_maximum, true, b, open,
                             sign, whole)))
            return true;
    }
    return !b->present;
}

static bool divisor_meets(struct compare *v, const struct facts *f, const struct rule_number *r)
{
    struct decimal one = decimal_of(SLICE_LIT("1"));
    if (!r->has_divisor || (!(f->types & TYPE_NUMBER) && number_is_multiple(&one, r)))
        return true;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_number *n = rule_at(v, f->is[i])->number;
        if (n && n->has_divisor && number_is_multiple(&n->divisor, r))
            return true;
    }
    return false;
}

static bool number_meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_number *n = rule_at(v, r)->number;
    const struct {
        const char *keyword;
        const struct bound *bound;
        bool open, lower;
    } list[] = {{"minimum", &n->minimum, false, true},
                {"maximum", &n->maximum, false, false},
                {"exclusiveMinimum", &n->exclusive_minimum, true, true},
                {"exclusiveMaximum", &n->exclusive_maximum, true, false}};
    bool ok = true;
    for (size_t i = 0; i < sizeof list / sizeof *list; i++)
        if (!bound_meets(v, f, list[i].bound, list[i].open, list[i].lower))
            ok = conflict(v, f, r, list[i].keyword,
                          "rejects numbers %s %.*s, which the writer allows",
                          list[i].lower ? "below" : "above", SLICE_FMT(list[i].bound->value.text));
    if (!divisor_meets(v, f, n))
        ok = conflict(v, f, r, "multipleOf",
                      "accepts only multiples of %.*s; the writer allows others",
                      SLICE_FMT(n->divisor.text));
    return ok;
}

static bool lengths_meet(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_string *s = rule_at(v, r)->string;
    uint64_t least = 0, most = UINT64_MAX;
    bool ok = true;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_string *w = rule_at(v, f->is[i])->string;
        least = w && w->min_length > least ? w->min_length : least;
        most = w && w->max_length < most ? w->max_length : most;
    }
    if (least < s->min_length)
        ok = conflict(v, f, r, "minLength",
                      "rejects strings of fewer than %llu characters, which the writer allows",
                      (unsigned long long)s->min_length);
    if (most > s->max_length)
        ok = conflict(v, f, r, "maxLength",
                      "rejects strings of more than %llu characters, which the writer allows",
                      (unsigned long long)s->max_length);
    return ok;
}

static bool string_meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule_string *s = rule_at(v, r)->string;
    bool pattern = !s->pattern || pattern_matches_all(s->pattern);
    bool other = false, format = !s->format;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule_string *w = rule_at(v, f->is[i])->string;
        if (!w)
            continue;
        other |= w->pattern != NULL;
        pattern |= w->pattern && s->pattern && pattern_includes(v, s->pattern, w->pattern);
        format |= w->format == s->format;
    }
    pattern = pattern || strings_are_excluded(v, f, s->pattern);
    bool ok = lengths_meet(v, f, r);
    if (!pattern)
        ok =
            conflict(v, f, r, "pattern",
                     other ? "is a different pattern, which cannot be shown to accept everything "
                             "that the writer allows"
                           : "accepts only strings that match a pattern; the writer allows others");
    if (!format)
        ok = conflict(v, f, r, "format",
                      "accepts only strings of the format %s; the writer allows others",
                      s->format_name);
    return ok;
}

bool leaf_meets(struct compare *v, const struct facts *f, struct part r)
{
    const struct rule *rule = rule_at(v, r);
    bool ok = true;
    if (rule->number && f->types & (TYPE_NUMBER | TYPE_INTEGER))
        ok = number_meets(v, f, r);
    if (rule->string && f->types & TYPE_STRING)
        ok = string_meets(v, f, r) && ok;
    return ok;
}
