/* Finds the values that differ from the others at a place: in the type, in the format of a date, or
 * in having nothing there. */
#include "survey/comparison.h"
#include "survey/dates.h"

enum {
    UNSET = 1U << JSON_NULL | 1U << TYPE_ABSENT,
    SET = ((1U << TYPE_ABSENT) - 1) & ~(1U << JSON_NULL),
    REQUIRED_ONE_IN = 30, /* a field that is unset in at most so few values seems to be required */
    REQUIRED_VALUES_MIN = 100,
    OPTION_ONE_IN = 10,      /* what at most so few values have, or lack, is a rare option */
    RARE_FIELDS_MAX = 4,     /* if more fields are seldom unset, that is how the topic is */
    OPTIONS_MAX = 2,         /* likewise if more fields than these are rarely set */
    VERY_RARE_ONE_IN = 75,   /* for a field that is unset in at most so few, one of them suffices */
    MESSAGE_TYPE_ONE_IN = 8, /* what so many values of a message type have is usual for it */
    ATTRIBUTE_ONE_IN = 3,    /* likewise for the word of an attribute */
};

enum aspect { ASPECT_PRESENCE, ASPECT_TYPE, ASPECT_DATE };
enum mark { MARK_SKIPPED, MARK_USUAL, MARK_OUTLIER };

/* Which of a place's observations are outliers, if `usual` is the type or the form of a date. */
struct test {
    const struct comparison *c;
    const struct place *p;
    enum aspect aspect;
    unsigned usual;
    uint64_t message_types; /* bits: those that are compared, because they have usual values too */
    struct outliers tally;
};

static enum mark mark_in_any_message(const struct test *t, const struct observation *o)
{
    if (t->aspect == ASPECT_PRESENCE)
        return o->types & UNSET ? MARK_OUTLIER : MARK_USUAL;
    if ((o->types & SET) == 0)
        return MARK_SKIPPED;
    if (t->aspect == ASPECT_TYPE)
        return (o->types & SET) == 1U << t->usual ? MARK_USUAL : MARK_OUTLIER;
    if (o->date == t->usual)
        return MARK_USUAL;
    if (t->usual >= DATE_SECONDS) /* other numbers can mean that there is no time */
        return o->date >= DATE_SECONDS ? MARK_OUTLIER : MARK_SKIPPED;
    bool has_text = json_type(&t->c->doc, o->node) == JSON_STRING && t->c->doc.node[o->node].length;
    return has_text ? MARK_OUTLIER : MARK_SKIPPED;
}

static enum mark mark_of(const struct test *t, const struct observation *o)
{
    return t->message_types >> t->c->message_type[o->value] & 1 ? mark_in_any_message(t, o)
                                                                : MARK_SKIPPED;
}

static struct test run_test(const struct comparison *c, const struct place *p, enum aspect aspect,
                            unsigned usual)
{
    struct test t = {.c = c, .p = p, .aspect = aspect, .usual = usual, .message_types = 1};
    OBSERVATION_EACH (o, p)
        t.message_types |= (uint64_t)(mark_in_any_message(&t, o) == MARK_USUAL)
                           << c->message_type[o->value];
    t.message_types &= ~(UINT64_C(1) << MESSAGE_TYPE_OTHER);
    OBSERVATION_EACH (o, p)
        if (mark_of(&t, o) != MARK_SKIPPED)
            outliers_add(&t.tally, mark_of(&t, o) == MARK_OUTLIER);
    return t;
}

/* ---- Explanations ---- */

/* Do the outliers have labels of their own, such as a status, for which they have always been
 * common? */
static bool is_usual_for_labels(const struct test *t, const uint8_t *label, size_t one_in)
{
    struct outliers among = {0};
    uint64_t labels = 0;
    OBSERVATION_EACH (o, t->p)
        labels |= (uint64_t)(mark_of(t, o) == MARK_OUTLIER) << label[o->value];
    /* A single value can have a rare word by chance. */
    if ((labels & 1) || t->tally.outliers_n < 2 * (size_t)__builtin_popcountll(labels))
        return false;
    OBSERVATION_EACH (o, t->p)
        if (mark_of(t, o) != MARK_SKIPPED && labels >> label[o->value] & 1)
            outliers_add(&among, mark_of(t, o) == MARK_OUTLIER);
    return among.n < t->tally.n && among.outliers_n * one_in >= among.n &&
           !outliers_began_later(&among);
}

/* Are most outliers a message type that nothing names? */
static bool are_other_objects(const struct test *t)
{
    uint32_t usual = JSON_NONE;
    size_t unlike_n = 0;
    OBSERVATION_EACH (o, t->p) {
        enum mark mark = t->p->name.p ? mark_of(t, o) : MARK_SKIPPED;
        if (mark == MARK_USUAL)
            usual = o->parent;
        else if (mark == MARK_OUTLIER && usual != JSON_NONE)
            unlike_n += message_types_differ(&t->c->doc, usual, o->parent);
    }
    return unlike_n * 2 > t->tally.outliers_n;
}

static bool is_explained(const struct test *t)
{
    const struct comparison *c = t->c;
    /* Words with digits can be dates, versions or hosts, which change with a faulty release too. */
    bool began_later = outliers_began_later(&t->tally);
    for (const struct attribute *a = c->attribute; a < c->attribute + c->attributes_n; a++)
        if (a->place != t->p && !(a->has_digits && began_later) &&
            is_usual_for_labels(t, a->label, ATTRIBUTE_ONE_IN))
            return true;
    return is_usual_for_labels(t, c->message_type, MESSAGE_TYPE_ONE_IN) || are_other_objects(t);
}

/* ---- Findings ---- */

/* A registered schema tells fields from the keys of maps with certainty. */
static const char *pointer_of(const struct comparison *c, const struct place *p)
{
    struct analysis *x = c->x;
    struct bytes text = {0};
    if (x->framing == FRAMING_NONE || x->types_n == 0 || p == c->root)
        return p->pointer;
    writer_put_pointer(&x->type[x->types_n - 1], slice_str(p->pointer), &text);
    const char *pointer = arena_strdup(&x->arena, bytes_slice(&text));
    bytes_free(&text);
    return pointer;
}

static const char *describe(const struct test *t, const struct observation *o, const char *pointer)
{
    static const char *const names[] = {[JSON_TRUE] = "a boolean",
                                        [JSON_NUMBER] = "a number",
                                        [JSON_STRING] = "a string",
                                        [JSON_ARRAY] = "an array",
                                        [JSON_OBJECT] = "an object"};
    struct arena *a = &t->c->x->arena;
    if (t->aspect == ASPECT_PRESENCE)
        return arena_printf(a, "%s is %s", pointer,
                            observation_has(o, TYPE_ABSENT) ? "missing" : "null");
    if (t->aspect == ASPECT_DATE)
        return arena_printf(a, "%s is %s instead of %s", pointer, date_form_name(o->date),
                            date_form_name(t->usual));
    int type = __builtin_ctz(o->types & SET & ~(1U << t->usual));
    return arena_printf(a, "%s is %s instead of %s", pointer, names[type], names[t->usual]);
}

static void report(const struct test *t, enum survey_code code)
{
    const char *pointer = pointer_of(t->c, t->p);
    const struct observation *last = NULL;
    OBSERVATION_EACH (o, t->p) {
        if (mark_of(t, o) != MARK_OUTLIER)
            continue;
        analysis_mark(t->c->x, t->c->record[o->value], code);
        if (last == NULL || last->types != o->types || last->date != o->date)
            analysis_detail(t->c->x, code, describe(t, o, pointer));
        last = o;
    }
}

/* What is usual is what the oldest values had if that has changed since, and otherwise what most
 * values have. */
static void compare_forms(const struct comparison *c, const struct place *p, enum aspect aspect)
{
    size_t n[DATE_FORMS] = {0}, set_n = 0;
    unsigned oldest = 0, most = 0; /* 0 is neither a type nor a date */
    OBSERVATION_EACH (o, p) {
        unsigned types = o->types & SET;
        if (types == 0)
            continue;
        unsigned form = aspect == ASPECT_DATE ? o->date : (unsigned)__builtin_ctz(types);
        oldest = set_n++ == 0 ? form : oldest;
        most = ++n[form] > n[most] ? form : most;
    }
    /* Some of a wide range of numbers look like times by chance. */
    bool are_numbers = aspect == ASPECT_DATE && (most >= DATE_SECONDS || oldest >= DATE_SECONDS);
    if (are_numbers && !is_great_majority(set_n - n[DATE_NONE], n[DATE_NONE]))
        return;
    struct test t = {0};
    if (oldest != 0 && oldest != most)
        t = run_test(c, p, aspect, oldest);
    if (most != 0 && !outliers_began_later(&t.tally))
        t = run_test(c, p, aspect, most);
    else if (!outliers_began_later(&t.tally))
        return;
    if (outliers_are_unusual(&t.tally) && !is_explained(&t))
        report(&t, aspect == ASPECT_DATE ? FOUND_UNUSUAL_DATE : FOUND_UNUSUAL_TYPE);
}

static bool is_seldom_unset(const struct outliers *s)
{
    return s->outliers_n > 0 && s->n >= REQUIRED_VALUES_MIN &&
           s->outliers_n * REQUIRED_ONE_IN <= s->n && !outliers_are_oldest(s);
}

/* The fields of a rare message type are no options. */
static size_t count_rare_names(const struct comparison *c)
{
    size_t values_n[MESSAGE_TYPE_OTHER + 1] = {0}, n = 0;
    for (size_t i = 0; i < c->n; i++)
        values_n[c->message_type[i]]++;
    for (size_t i = 0; i < c->rare_names.n; i++)
        n += values_n[c->message_type[c->rare_value[i]]] * OPTION_ONE_IN > c->n;
    return n;
}

/* A field that a few values of every age lack may be optional. Returns the evidence for that: the
 * number of rarely set fields, or SIZE_MAX if other fields are rarely unset too. */
static size_t count_rare_options(const struct comparison *c, const struct test *presence)
{
    size_t seldom_unset_n = 0, options_n = count_rare_names(c);
    for (const struct place *p = c->root; p != NULL; p = p->following) {
        struct outliers s = presence++->tally;
        if (s.outliers_n == 0 || s.outliers_n == s.n || outliers_are_oldest(&s))
            continue;
        if (is_seldom_unset(&s))
            seldom_unset_n++;
        else if (s.outliers_n * OPTION_ONE_IN <= s.n)
            return SIZE_MAX;
        else if ((s.n - s.outliers_n) * OPTION_ONE_IN <= s.n)
            options_n++;
    }
    return seldom_unset_n > RARE_FIELDS_MAX ? SIZE_MAX : options_n;
}

/* One test for each place, in their order. It is empty unless the place is a member. */
static const struct test *test_presence(const struct comparison *c)
{
    size_t n = 0;
    for (const struct place *p = c->root; p != NULL; p = p->following)
        n++;
    struct test *all = arena_zalloc(&c->x->arena, n, sizeof *all), *t = all;
    for (const struct place *p = c->root; p != NULL; p = p->following, t++)
        if (p->name.p != NULL)
            *t = run_test(c, p, ASPECT_PRESENCE, 0);
    return all;
}

static void compare_presence(const struct test *t, size_t options_n, bool is_declared)
{
    bool began_later = outliers_began_later(&t->tally);
    bool is_very_rare = t->tally.outliers_n * VERY_RARE_ONE_IN <= t->tally.n;
    bool has_options = options_n > (is_very_rare ? 0 : OPTIONS_MAX);
    if ((began_later || (!is_declared && is_seldom_unset(&t->tally))) && !is_explained(t))
        report(t, began_later || !has_options ? FOUND_UNUSUAL_MISSING : FOUND_ABSENT);
}

/* A registered schema has the last word on the types of its fields. One that the values name also
 * decides what they may lack. JSON Schema only annotates the formats of dates. */
void deviations_find(struct comparison *c)
{
    struct analysis *x = c->x;
    bool names_schemas = x->framing != FRAMING_NONE && x->types_n > 0;
    const struct test *presence = names_schemas ? NULL : test_presence(c);
    size_t options_n = names_schemas ? 0 : count_rare_options(c, presence), at = 0;
    for (const struct place *p = c->root; p != NULL; p = p->following, at++) {
        if (p->is_map_value)
            continue;
        compare_forms(c, p, ASPECT_DATE);
        if (names_schemas)
            continue;
        bool is_declared = x->follows_subject && subject_declares(x, p->pointer);
        if (!is_declared)
            compare_forms(c, p, ASPECT_TYPE);
        if (p->name.p != NULL)
            compare_presence(&presence[at], options_n, is_declared);
    }
}
