/* Searches for a value that a schema accepts: a whole replacement, or a masked value whose visible
 * parts are given and whose hidden parts may be anything. It tries the alternatives of the schema
 * in order, and validates what it builds. It never sees hidden data, so it cannot disclose any. */
#include "base/map.h"
#include "json/mask_internal.h"

/* A container that is being invented. */
struct invention {
    uint64_t digest; /* of its subschemas */
    size_t pointer_n;
};

struct filler {
    struct value_trial *t;
    const struct json_doc *doc;       /* the masked value, if one is being completed */
    const struct mask_target *target; /* if a replacement is being made */
    struct bytes pointer;             /* from the target to the goal */
    struct arena arena;
    struct invention open[MASK_DEEP_ZERO_DEPTH_MAX];
    int open_n, frames;
    bool tries_conditions; /* it also chooses hidden values by which `if` holds or fails */
};

struct goal {
    const struct applied *rules;
    uint32_t node;                  /* what the masked value has here, or JSON_NONE */
    const struct mask_place *place; /* if the node is a container that must stay; else NULL */
    uint32_t variant;
    uint32_t extra; /* so many unlisted members are added, to tell it from another item */
};

/* Subschemas that have yet to be applied, beginning with one of their operators. */
struct pending {
    uint32_t rule, op;
    const struct pending *next;
};

/* The subschemas of the alternatives that have been chosen. */
struct choice {
    const struct applied *rules;
    uint8_t types;
};

static bool fill_part(struct filler *f, struct goal g, const struct mask_edge *e);
static bool choose_rules(struct filler *f, const struct goal *g, struct choice c,
                         const struct pending *todo);

static const struct rule *rule_at(const struct filler *f, uint32_t rule)
{
    return &f->t->program.rules[rule];
}

static const struct applied *with_rule(struct filler *f, const struct applied *rules, uint32_t rule)
{
    if (rule == RULE_NONE)
        return rules;
    struct applied *a = arena_alloc(&f->arena, sizeof *a);
    *a = (struct applied){rule, rules};
    f->t->steps--;
    return a;
}

static bool has_rule(const struct applied *rules, uint32_t rule)
{
    while (rules && rules->rule != rule)
        rules = rules->next;
    return rules != NULL;
}

static bool is_container_node(const struct filler *f, uint32_t node)
{
    return json_type(f->doc, node) >= JSON_ARRAY;
}

/* May the search put anything in place of the node? Without an edge, everything is invented. */
static bool is_free(const struct filler *f, const struct mask_edge *e, uint32_t node)
{
    if (!e || (e->is_hidden && !e->kind.p))
        return true;
    if (node == JSON_NONE)
        return false;
    return is_container_node(f, node) ? e->is_hidden || e->hides_container
                                      : e->hides_scalar && !e->kind.p;
}

/* ---- objects ---- */

struct object_fill {
    struct filler *f;
    const struct goal *g;
    const struct applied *rules;
    struct map names; /* of the members so far */
    size_t start;
};

static const struct applied *rules_of_member(struct object_fill *o, struct slice name)
{
    struct value_trial *t = o->f->t;
    const struct applied *found = NULL;
    for (const struct applied *a = o->rules; a; a = a->next) {
        const struct rule_object *r = rule_at(o->f, a->rule)->object;
        const struct property *p = r ? object_property(r, name) : NULL;
        bool is_described = p && p->rule != RULE_NONE;
        found = with_rule(o->f, found, p ? p->rule : RULE_NONE);
        for (uint32_t i = 0; r && i < r->patterns_n; i++, t->steps--) {
            if (regex_match(r->patterns[i].pattern->code, name, JSON_PATTERN_STEPS_TRY, t->match,
                            t->match_context) != REGEX_YES)
                continue;
            found = with_rule(o->f, found, r->patterns[i].rule);
            is_described = true;
        }
        if (r && !is_described)
            found = with_rule(o->f, found, r->additional);
    }
    return found;
}

/* Returns whether the object now has the member. */
static bool put_member(struct object_fill *o, struct slice name)
{
    struct filler *f = o->f;
    struct bytes *out = f->t->out;
    const struct mask_place *place = o->g->place;
    size_t start = out->n, pointer_n = f->pointer.n;
    struct json_writer w;
    if (map_get(&o->names, name))
        return true;
    struct goal member = {.rules = rules_of_member(o, name),
                          .node = place ? json_get_slice(f->doc, o->g->node, name) : JSON_NONE,
                          .variant = o->g->variant,
                          .extra = place ? o->g->extra : 0};
    if (out->n > o->start + 1)
        bytes_add_u8(out, ',');
    json_writer_init(&w, out);
    json_put_string(&w, name);
    bytes_add_u8(out, ':');
    bytes_add_u8(&f->pointer, '/');
    json_pointer_escape(name, &f->pointer);
    bool is_filled = fill_part(f, member, place ? mask_edge_named(place, name) : NULL);
    f->pointer.n = pointer_n;
    if (is_filled)
        map_put(&o->names, name, o);
    else
        out->n = start;
    return is_filled;
}

static bool put_visible_members(struct object_fill *o)
{
    const struct json_doc *d = o->f->doc;
    uint32_t object = o->g->node;
    for (uint32_t i = json_first(d, object); i != JSON_NONE; i = json_sibling(d, object, i + 1)) {
        struct slice name = json_string(d, i, &o->f->arena);
        const struct mask_edge *e = mask_edge_named(o->g->place, name);
        bool is_needed = !is_free(o->f, e, i + 1);
        o->f->t->steps -= d->node[object].count / 16;
        if ((is_needed || e->replacement == MASK_GIVEN) && !put_member(o, name) && is_needed)
            return false;
    }
    return true;
}

static bool put_required_members(struct object_fill *o, const struct rule_object *r)
{
    for (uint32_t i = 0; i < r->properties_n; i++)
        if (r->properties[i].required && !put_member(o, r->properties[i].name))
            return false;
    for (uint32_t i = 0; i < r->dependents_n; i++)
        for (uint32_t k = 0; k < r->dependents[i].n; k++)
            if (map_get(&o->names, r->dependents[i].name) &&
                !put_member(o, r->dependents[i].required[k]))
                return false;
    return true;
}

/* A name for the i-th member that the schema does not list. */
static struct slice invent_name(struct object_fill *o, const struct rule_object *r, uint32_t i)
{
    struct value_trial *t = o->f->t;
    struct bytes text = {0}, *out = t->out;
    struct slice name = SLICE_NULL;
    if (r->patterns_n > 0) {
        t->steps -=
            regex_sample(r->patterns[0].pattern->source, (struct sample_options){0, i, 1, 0},
                         t->match, t->match_context, &text);
        name = slice_str(bytes_cstr(&text));
    } else if (r->names != RULE_NONE) {
        struct applied names = {r->names, NULL};
        struct choice strings = {NULL, TYPE_STRING};
        t->out = &text;
        if (choose_rules(o->f, &(struct goal){.rules = &names, .node = JSON_NONE, .variant = i},
                         strings, &(struct pending){r->names, 0, NULL}) &&
            text.p[0] == '"')
            name = slice_of(text.p + 1, text.n - 2);
        t->out = out;
    }
    name = name.p ? slice_str(arena_strdup(&o->f->arena, name))
                  : slice_str(arena_printf(&o->f->arena, "masked%u", i));
    bytes_free(&text);
    return name;
}

static void put_further_members(struct object_fill *o, const struct rule_object *r)
{
    for (uint32_t i = 0; i < r->properties_n && o->names.n < r->min; i++)
        (void)put_member(o, r->properties[i].name);
    for (uint32_t i = 0; o->names.n < r->min && i < (uint64_t)r->min + FILL_ATTEMPTS; i++)
        if (--o->f->t->steps < 0 || !put_member(o, invent_name(o, r, i)))
            return;
}

/* Returns whether it has added the member. */
static bool put_unlisted_member(struct object_fill *o, struct slice name)
{
    return mask_edge_named(o->g->place, name)->is_unlisted && !map_get(&o->names, name) &&
           put_member(o, name);
}

/* Under uniqueItems, items that differed only in members that were removed need others. */
static void put_extra_members(struct object_fill *o)
{
    uint32_t added = 0;
    for (const struct applied *a = o->rules; a; a = a->next) {
        const struct rule_object *r = rule_at(o->f, a->rule)->object;
        for (uint32_t i = 0; r && i < r->properties_n && added < o->g->extra; i++)
            added += put_unlisted_member(o, r->properties[i].name);
    }
    if (added < o->g->extra)
        (void)put_unlisted_member(o, SLICE_LIT("masked"));
}

/* `if` usually holds for an object that lacks the members which it tests. */
static void put_tested_members(struct object_fill *o)
{
    for (const struct applied *a = o->rules; a; a = a->next) {
        const struct rule *r = rule_at(o->f, a->rule);
        for (uint32_t i = 0; i < r->ops_n; i++) {
            const struct rule_object *tested =
                r->ops[i].kind == OP_IF ? rule_at(o->f, r->ops[i].rule)->object : NULL;
            for (uint32_t k = 0; tested && k < tested->properties_n; k++)
                (void)put_unlisted_member(o, tested->properties[k].name);
        }
    }
}

static bool build_object(struct filler *f, const struct goal *g, const struct applied *rules)
{
    struct object_fill o = {.f = f, .g = g, .rules = rules, .start = f->t->out->n};
    bytes_add_u8(f->t->out, '{');
    bool is_built = !g->place || put_visible_members(&o);
    if (is_built && g->place && g->extra > 0)
        put_extra_members(&o);
    if (is_built && g->place && f->tries_conditions)
        put_tested_members(&o);
    for (size_t known = SIZE_MAX; is_built && known != o.names.n;) { /* members need others */
        known = o.names.n;
        for (const struct applied *a = rules; a && is_built; a = a->next) {
            const struct rule_object *r = rule_at(f, a->rule)->object;
            is_built = !r || put_required_members(&o, r);
            if (r && is_built && known == o.names.n)
                put_further_members(&o, r);
        }
    }
    bytes_add_u8(f->t->out, '}');
    map_free(&o.names);
    return is_built;
}

/* ---- arrays ---- */

struct array_fill {
    struct filler *f;
    const struct applied *rules;
    struct map items; /* their digests, if they must differ */
    bool is_unique;
    uint32_t n, variant;
    const struct goal *g;
};

static const struct applied *rules_of_item(struct array_fill *a, bool is_invented)
{
    const struct applied *found = NULL;
    for (const struct applied *at = a->rules; at; at = at->next) {
        const struct rule_array *r = rule_at(a->f, at->rule)->array;
        if (!r)
            continue;
        found = with_rule(a->f, found, a->n < r->prefix_n ? r->prefix[a->n] : r->items);
        if (is_invented && a->n >= r->prefix_n && a->n - r->prefix_n < r->min_contains)
            found = with_rule(a->f, found, r->contains);
    }
    return found;
}

/* Equal values have equal digests, however they are written. */
static uint64_t digest_of_item(struct slice json)
{
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    struct bytes canonical = {0};
    json_text_canonical(json, &limits, &canonical);
    uint64_t digest = hash_bytes(bytes_slice(&canonical), 0);
    bytes_free(&canonical);
    return digest;
}

/* An item of the masked value is kept as it is if possible. Then its hidden parts are varied, and
 * then it gets further ones. */
static bool put_item(struct array_fill *a, uint32_t node, const struct mask_edge *e)
{
    struct filler *f = a->f;
    struct bytes *out = f->t->out;
    struct goal item = {.rules = rules_of_item(a, !e), .node = node};
    if (a->n++ > 0)
        bytes_add_u8(out, ',');
    size_t start = out->n;
    for (int attempt = 0; attempt < FILL_ATTEMPTS; attempt++, a->variant++) {
        item.variant = e && attempt == 0 ? a->g->variant : a->variant;
        item.extra = a->g->extra + (e && attempt > 1 ? (uint32_t)attempt - 1 : 0);
        if (!fill_part(f, item, e))
            return false;
        if (!a->is_unique)
            return true;
        uint64_t digest = digest_of_item(slice_from(bytes_slice(out), start));
        if (!map_put(&a->items, slice_of(&digest, sizeof digest), a))
            return true;
        out->n = start;
    }
    return false;
}

static bool build_array(struct filler *f, const struct goal *g, const struct applied *rules)
{
    struct array_fill a = {.f = f, .rules = rules, .variant = g->variant, .g = g};
    const struct mask_edge *e = g->place ? &g->place->item : NULL;
    size_t pointer_n = f->pointer.n;
    uint32_t least = 0;
    bool is_built = true;
    for (const struct applied *at = rules; at; at = at->next) {
        const struct rule_array *r = rule_at(f, at->rule)->array;
        if (r && r->min > least)
            least = r->min;
        if (r && r->contains != RULE_NONE && r->min_contains > 0 && is_free(f, e, JSON_NONE) &&
            r->prefix_n + r->min_contains > least)
            least = r->prefix_n + r->min_contains;
        a.is_unique |= r && r->unique;
    }
    bytes_add_u8(f->t->out, '[');
    bytes_add_str(&f->pointer, "/*");
    for (uint32_t i = is_free(f, e, JSON_NONE) ? JSON_NONE : json_first(f->doc, g->node);
         i != JSON_NONE && is_built; i = json_sibling(f->doc, g->node, i))
        is_built = put_item(&a, i, e);
    while (is_built && a.n < least)
        is_built = put_item(&a, JSON_NONE, NULL);
    f->pointer.n = pointer_n;
    bytes_add_u8(f->t->out, ']');
    map_free(&a.items);
    return is_built;
}

/* ---- alternatives ---- */

static bool has_member_named(struct filler *f, struct slice json, struct slice name)
{
    struct json_doc d = {0};
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    bool has = json_parse(&d, json, &limits, NULL) == 0 && json_type(&d, 0) == JSON_OBJECT &&
               json_get_slice(&d, 0, name) != JSON_NONE;
    f->t->steps -= 1 + (int64_t)d.n / 16;
    json_free(&d);
    return has;
}

/* The subschemas that `if` and `dependentSchemas` apply to this value, beyond the chosen ones. */
static const struct pending *consequences_of(struct filler *f, const struct applied *rules,
                                             struct slice json)
{
    const struct pending *todo = NULL;
    for (const struct applied *a = rules; a; a = a->next) {
        const struct rule *r = rule_at(f, a->rule);
        for (const struct rule_op *op = r->ops; r->ops_n > 0 && op < r->ops + r->ops_n; op++) {
            uint32_t rule = RULE_NONE;
            if (op->kind == OP_IF)
                rule = trial_accepts(f->t, op->rule, json) ? op->then_rule : op->else_rule;
            else if (op->kind == OP_DEPENDENT && has_member_named(f, json, op->name))
                rule = op->rule;
            if (rule == RULE_NONE || has_rule(rules, rule))
                continue;
            struct pending *more = arena_alloc(&f->arena, sizeof *more);
            *more = (struct pending){rule, 0, todo};
            todo = more;
        }
    }
    return todo;
}

/* Chooses the hidden parts so that one more `if` holds. */
static bool put_meeting_condition(struct filler *f, const struct goal *g, struct choice c)
{
    for (const struct applied *a = c.rules; a; a = a->next) {
        const struct rule *r = rule_at(f, a->rule);
        for (uint32_t i = 0; i < r->ops_n; i++) {
            const struct rule_op *op = &r->ops[i];
            struct pending then = {op->then_rule, 0, NULL};
            if (op->kind == OP_IF && !has_rule(c.rules, op->rule) &&
                choose_rules(f, g, c, &(struct pending){op->rule, 0, &then}))
                return true;
        }
    }
    return false;
}

/* If the container is invalid as a whole, conditions may demand more of it, or other hidden values
 * may satisfy `not` and `oneOf`. */
static bool put_container(struct filler *f, struct goal g, struct choice c, uint8_t type)
{
    struct bytes *out = f->t->out;
    size_t start = out->n;
    for (int attempt = 0; attempt < FILL_ATTEMPTS / 2; attempt++, g.variant++) {
        if (!(type == TYPE_OBJECT ? build_object : build_array)(f, &g, c.rules) ||
            out->n - start > MASK_ZERO_MAX_BYTES + (f->doc ? f->doc->text.n : 0))
            break;
        const struct pending *todo =
            consequences_of(f, c.rules, slice_from(bytes_slice(out), start));
        if (trial_keep(f->t, g.rules, start) ||
            (todo && choose_rules(f, &g, (struct choice){c.rules, type}, todo)) ||
            (attempt == 0 && g.place && f->tries_conditions &&
             put_meeting_condition(f, &g, (struct choice){c.rules, type})))
            return true;
    }
    out->n = start;
    return false;
}

/* A container is not invented within one that has the same subschemas, because the inner one alone
 * would do. That ends the recursion of recursive schemas. */
static bool invent_container(struct filler *f, const struct goal *g, struct choice c)
{
    uint64_t digest = 0;
    for (const struct applied *a = c.rules; a; a = a->next)
        if (rule_at(f, a->rule)->object || rule_at(f, a->rule)->array)
            digest += json_hash_mix(1, a->rule);
    for (int i = 0; i < f->open_n; i++)
        if (f->open[i].digest == digest && f->open[i].pointer_n < f->pointer.n)
            return false;
    if (f->open_n == MASK_DEEP_ZERO_DEPTH_MAX)
        return false;
    f->open[f->open_n++] = (struct invention){digest, f->pointer.n};
    bool is_put = (c.types & TYPE_ARRAY && put_container(f, *g, c, TYPE_ARRAY)) ||
                  (c.types & TYPE_OBJECT && put_container(f, *g, c, TYPE_OBJECT));
    f->open_n--;
    return is_put;
}

/* For a scalar whose keywords stand under `then` or `else`. */
static bool put_under_conditions(struct filler *f, const struct goal *g, struct choice c)
{
    c.types &= (uint8_t) ~(TYPE_ARRAY | TYPE_OBJECT);
    for (const struct applied *a = c.rules; a && c.types; a = a->next) {
        const struct rule *r = rule_at(f, a->rule);
        for (uint32_t i = 0; i < r->ops_n; i++) {
            const struct rule_op *op = &r->ops[i];
            if (op->kind != OP_IF || has_rule(c.rules, op->rule) ||
                has_rule(c.rules, op->else_rule))
                continue;
            struct pending then = {op->then_rule, 0, NULL};
            return choose_rules(f, g, c, &(struct pending){op->rule, 0, &then}) ||
                   (op->else_rule != RULE_NONE &&
                    choose_rules(f, g, c, &(struct pending){op->else_rule, 0, NULL}));
        }
    }
    return false;
}

static bool put_chosen(struct filler *f, const struct goal *g, struct choice c)
{
    if (g->place)
        return put_container(f, *g, c, c.types);
    return trial_put_scalar(f->t, c.rules, c.types, g->variant) ||
           (c.types & (TYPE_ARRAY | TYPE_OBJECT) && invent_container(f, g, c)) ||
           put_under_conditions(f, g, c);
}

/* Rules out most alternatives early, by the visible scalars that tell them apart. */
static bool contradicts_visible(struct filler *f, const struct goal *g, const struct rule_object *r)
{
    for (uint32_t i = 0; r && g->place && i < r->properties_n; i++) {
        const struct property *p = &r->properties[i];
        uint32_t node = json_get_slice(f->doc, g->node, p->name);
        if (json_type(f->doc, g->node) != JSON_OBJECT ||
            is_free(f, mask_edge_named(g->place, p->name), node))
            continue;
        if (node == JSON_NONE ? p->required
                              : p->rule != RULE_NONE && !is_container_node(f, node) &&
                                    !trial_accepts(f->t, p->rule, json_verbatim(f->doc, node)))
            return true;
    }
    return false;
}

/* Applies the first pending subschema, from its operator `todo->op` on. */
static bool choose_in_rule(struct filler *f, const struct goal *g, struct choice c,
                           const struct pending *todo)
{
    const struct rule *r = rule_at(f, todo->rule);
    struct applied entered = {todo->rule, c.rules};
    if (todo->op == 0) {
        c.types &= r->never ? 0 : r->types | (r->types & TYPE_NUMBER ? TYPE_INTEGER : 0);
        c.rules = &entered;
        if (!c.types || contradicts_visible(f, g, r->object))
            return false;
    }
    for (uint32_t i = todo->op; i < r->ops_n; i++) {
        const struct rule_op *op = &r->ops[i];
        struct pending rest = {todo->rule, i + 1, todo->next};
        if (op->kind == OP_MUST || op->kind == OP_DYNAMIC)
            return choose_rules(f, g, c, &(struct pending){op->rule, 0, &rest});
        if (op->kind != OP_ANY && op->kind != OP_ONE)
            continue;
        for (uint32_t k = 0; k < op->branches_n; k++) {
            uint32_t branch = op->branches[(k + (g->place ? 0 : g->variant)) % op->branches_n];
            if (choose_rules(f, g, c, &(struct pending){branch, 0, &rest}))
                return true;
        }
        return false;
    }
    return choose_rules(f, g, c, todo->next);
}

static bool choose_rules(struct filler *f, const struct goal *g, struct choice c,
                         const struct pending *todo)
{
    while (todo && todo->op == 0 && (todo->rule == RULE_NONE || has_rule(c.rules, todo->rule)))
        todo = todo->next;
    if (--f->t->steps < 0 || f->frames == FILL_FRAMES_MAX)
        return false;
    f->frames++;
    bool is_put = todo ? choose_in_rule(f, g, c, todo) : put_chosen(f, g, c);
    f->frames--;
    return is_put;
}

/* ---- parts ---- */

static bool put_inner_value(struct filler *f, const struct goal *g)
{
    const struct mask_given *given =
        f->target ? mask_given_at(f->target, bytes_slice(&f->pointer)) : NULL;
    if (!given || !trial_put(f->t, g->rules, given->json))
        return false;
    mask_given_use(f->target, given);
    return true;
}

/* `e` is NULL within a part that is invented. Appends nothing if it fails. */
static bool fill_part(struct filler *f, struct goal g, const struct mask_edge *e)
{
    struct choice c = {NULL, TYPE_ANY};
    const struct pending *todo = NULL;
    if (!is_free(f, e, g.node)) {
        if (g.node == JSON_NONE)
            return false; /* a visible part is never invented */
        if (g.variant == 0 && trial_put(f->t, g.rules, json_verbatim(f->doc, g.node)))
            return true;
        if (!e->into || !is_container_node(f, g.node))
            return g.variant > 0 && trial_put(f->t, g.rules, json_verbatim(f->doc, g.node));
        g.place = e->into;
        c.types = node_type_bit(&f->doc->node[g.node]);
    } else if (put_inner_value(f, &g) ||
               (g.node != JSON_NONE && g.variant == 0 &&
                trial_put(f->t, g.rules, json_verbatim(f->doc, g.node)))) {
        return true;
    }
    for (const struct applied *a = g.rules; a; a = a->next) {
        struct pending *more = arena_alloc(&f->arena, sizeof *more);
        *more = (struct pending){a->rule, 0, todo};
        todo = more;
    }
    return choose_rules(f, &g, c, todo);
}

static void filler_free(struct filler *f)
{
    bytes_free(&f->pointer);
    arena_free(&f->arena);
}

bool fill_value(struct value_trial *t, const struct applied *rules,
                const struct mask_target *target)
{
    struct filler f = {.t = t, .target = target};
    bool is_filled = fill_part(&f, (struct goal){.rules = rules, .node = JSON_NONE}, NULL);
    filler_free(&f);
    return is_filled;
}

bool json_mask_complete(const void *context, const struct mask_edge *root, struct slice masked,
                        struct bytes *out)
{
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    const struct json_mask_context *c = context;
    struct applied whole = {c->program->root, NULL};
    struct json_doc doc = {0};
    struct value_trial t;
    struct filler f = {.t = &t, .doc = &doc};
    int64_t steps = FILL_RECORD_STEPS + FILL_RECORD_STEPS_PER_BYTE * (int64_t)masked.n;
    trial_open(&t, c, out, steps);
    bool is_parsed = json_parse(&doc, masked, &limits, NULL) == 0, is_filled = false;
    for (int pass = 0; pass < 2 && is_parsed && !is_filled; pass++) {
        t.steps = steps;
        f.tries_conditions = pass > 0;
        is_filled = fill_part(&f, (struct goal){.rules = &whole}, root);
    }
    trial_close(&t);
    filler_free(&f);
    json_free(&doc);
    return is_filled;
}
