/* Decides whether a reader can tell two JSON payloads apart. It looks only at what identifies a
 * message in practice: types, constants, discriminators and required members. */
#include "asyncapi/import.h"

enum { CONJUNCTS_MAX = 32, DISTINCT_DEPTH_MAX = 4 };
enum { DISTINCT_STEPS_MAX = 2000 }; /* for one pair of messages */

/* Schemas that all apply to a value. */
struct conjuncts {
    uint32_t node[CONJUNCTS_MAX];
    size_t n;
};

struct comparison {
    struct taking *t;
    const struct json_doc *doc;
    unsigned steps;
};

static void add_conjunct(struct taking *t, uint32_t node, struct conjuncts *c)
{
    node = taking_peek(t, node);
    if (taking_wrapped(t, node) != JSON_NONE)
        node = taking_peek(t, taking_wrapped(t, node));
    for (size_t i = 0; i < c->n; i++)
        if (c->node[i] == node)
            return;
    if (json_type(t->doc, node) != JSON_OBJECT || c->n == CONJUNCTS_MAX)
        return;
    c->node[c->n++] = node;
    uint32_t list = json_get(t->doc, node, "allOf");
    for (uint32_t i = json_first_item(t->doc, list); i != JSON_NONE;
         i = json_sibling(t->doc, list, i))
        add_conjunct(t, i, c);
}

static uint32_t keyword_of(const struct json_doc *doc, const struct conjuncts *c, const char *name)
{
    uint32_t found = JSON_NONE;
    for (size_t i = 0; i < c->n && found == JSON_NONE; i++)
        found = json_get(doc, c->node[i], name);
    return found;
}

static struct conjuncts member_of(struct taking *t, const struct conjuncts *c, uint32_t name)
{
    struct conjuncts member = {.n = 0};
    struct slice text = json_string(t->doc, name, &t->out->arena);
    for (size_t i = 0; i < c->n; i++)
        add_conjunct(t, json_get_slice(t->doc, json_get(t->doc, c->node[i], "properties"), text),
                     &member);
    return member;
}

static bool allows_value(const struct json_doc *doc, const struct conjuncts *c, uint32_t value)
{
    for (size_t k = 0; k < c->n; k++) {
        uint32_t one = json_get(doc, c->node[k], "const"), list = json_get(doc, c->node[k], "enum");
        uint32_t i = json_first_item(doc, list);
        while (i != JSON_NONE && !json_equal(doc, i, doc, value))
            i = json_sibling(doc, list, i);
        if ((one != JSON_NONE && !json_equal(doc, one, doc, value)) ||
            (list != JSON_NONE && i == JSON_NONE))
            return false;
    }
    return true;
}

/* Does `a` list its values, and `b` allow none of them? */
static bool excludes_values(const struct json_doc *doc, const struct conjuncts *a,
                            const struct conjuncts *b)
{
    uint32_t one = keyword_of(doc, a, "const"), list = keyword_of(doc, a, "enum");
    if (one != JSON_NONE)
        return !allows_value(doc, b, one);
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (allows_value(doc, a, i) && allows_value(doc, b, i))
            return false;
    return list != JSON_NONE;
}

static bool has_other_type(const struct json_doc *doc, const struct conjuncts *a,
                           const struct conjuncts *b)
{
    uint32_t one = keyword_of(doc, a, "type"), other = keyword_of(doc, b, "type");
    bool is_numeric = json_string_is(doc, one, SLICE_LIT("number")) ||
                      json_string_is(doc, one, SLICE_LIT("integer"));
    return json_type(doc, one) == JSON_STRING && json_type(doc, other) == JSON_STRING &&
           !json_equal(doc, one, doc, other) && !is_numeric;
}

/* Does `a` require a member that `b` does not describe? */
static bool requires_more(struct taking *t, const struct conjuncts *a, const struct conjuncts *b)
{
    for (size_t k = 0; k < a->n; k++) {
        uint32_t list = json_get(t->doc, a->node[k], "required");
        for (uint32_t i = json_first_item(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            if (json_type(t->doc, i) == JSON_STRING && member_of(t, b, i).n == 0 &&
                member_of(t, a, i).n > 0)
                return true;
    }
    return false;
}

static bool are_distinct(struct comparison *x, const struct conjuncts *a, const struct conjuncts *b,
                         unsigned depth);

static bool has_distinct_member(struct comparison *x, const struct conjuncts *a,
                                const struct conjuncts *b, unsigned depth)
{
    for (size_t k = 0; k < a->n; k++) {
        uint32_t all = json_get(x->doc, a->node[k], "properties");
        all = json_type(x->doc, all) == JSON_OBJECT ? all : JSON_NONE;
        for (uint32_t i = json_first(x->doc, all); i != JSON_NONE && x->steps < DISTINCT_STEPS_MAX;
             i = json_sibling(x->doc, all, i + 1)) {
            struct conjuncts own = member_of(x->t, a, i), other = member_of(x->t, b, i);
            if (are_distinct(x, &own, &other, depth + 1))
                return true;
        }
    }
    return false;
}

static bool has_distinct_branches(struct comparison *x, const struct conjuncts *a,
                                  const struct conjuncts *b, unsigned depth)
{
    uint32_t list = keyword_of(x->doc, a, "oneOf");
    list = list != JSON_NONE ? list : keyword_of(x->doc, a, "anyOf");
    uint32_t first = json_first_item(x->doc, list);
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(x->doc, list, i)) {
        struct conjuncts branch = {.n = 0};
        add_conjunct(x->t, i, &branch);
        if (!are_distinct(x, &branch, b, depth + 1))
            return false;
    }
    return first != JSON_NONE;
}

static bool are_distinct(struct comparison *x, const struct conjuncts *a, const struct conjuncts *b,
                         unsigned depth)
{
    if (++x->steps > DISTINCT_STEPS_MAX || depth > DISTINCT_DEPTH_MAX || !a->n || !b->n ||
        (a->n == b->n && memcmp(a->node, b->node, a->n * sizeof *a->node) == 0))
        return false;
    return excludes_values(x->doc, a, b) || excludes_values(x->doc, b, a) ||
           has_other_type(x->doc, a, b) || has_other_type(x->doc, b, a) ||
           requires_more(x->t, a, b) || requires_more(x->t, b, a) ||
           has_distinct_member(x, a, b, depth) || has_distinct_branches(x, a, b, depth) ||
           has_distinct_branches(x, b, a, depth);
}

/* A discriminator's values are the names of schemas, which an inline payload lacks. */
static bool is_named_subtype(struct taking *t, const struct conjuncts *c)
{
    return keyword_of(t->doc, c, "discriminator") != JSON_NONE &&
           !slice_eq_str(taking_key(t, c->node[0]), "payload");
}

bool taking_are_distinct(struct taking *t, uint32_t one, uint32_t other)
{
    struct comparison x = {.t = t, .doc = t->doc};
    struct conjuncts a = {.n = 0}, b = {.n = 0};
    add_conjunct(t, one, &a);
    add_conjunct(t, other, &b);
    return (is_named_subtype(t, &a) && is_named_subtype(t, &b) && a.node[0] != b.node[0]) ||
           are_distinct(&x, &a, &b, 0);
}

bool taking_lists_member(struct taking *t, uint32_t schema, uint32_t name)
{
    struct conjuncts c = {.n = 0};
    add_conjunct(t, schema, &c);
    struct conjuncts member = member_of(t, &c, name);
    return keyword_of(t->doc, &member, "const") != JSON_NONE ||
           keyword_of(t->doc, &member, "enum") != JSON_NONE;
}

uint32_t taking_constant(struct taking *t, uint32_t schema)
{
    struct conjuncts c = {.n = 0};
    add_conjunct(t, schema, &c);
    uint32_t found = keyword_of(t->doc, &c, "const");
    for (size_t i = 0; i < c.n && found == JSON_NONE; i++) {
        uint32_t list = json_get(t->doc, c.node[i], "enum");
        if (json_type(t->doc, list) == JSON_ARRAY && t->doc->node[list].count == 1)
            found = list + 1;
    }
    return found;
}
