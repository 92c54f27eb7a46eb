/* Builds the example from the inside out: the smallest value of each enclosing object or array gets
 * the value that has been built so far as its member or item. */
#include "json/misreading.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "json/solver.h"

struct example_builder {
    struct object_pairs *pairs;
    struct solver solver;
    struct bytes value;   /* so far */
    struct bytes pointer; /* to the pair's object, from the value so far */
};

static const struct demand *demands_of_facts(struct solver *s, const struct facts *f)
{
    const struct demand *list = demands_empty();
    for (uint32_t i = 0; i < f->is_n; i++)
        list = demands_valid(s, list, f->is[i]);
    return list;
}

static const struct demand *demand_member(struct solver *s, const struct demand *list,
                                          enum demand_kind kind, struct slice name)
{
    return demands_add(s, demands_types(s, list, TYPE_OBJECT),
                       (struct demand){.kind = kind, .name = name});
}

static bool solve_into(struct solver *s, const struct demand *list, struct bytes *out)
{
    s->out = out;
    bool is_solved = solve_value(s, list);
    s->out = NULL;
    return is_solved;
}

/* Replaces the value with a container that meets the demands and has it at the step. */
static bool enclose_value(struct example_builder *b, const struct demand *list,
                          struct value_step step)
{
    struct solver *s = &b->solver;
    struct bytes outer = {0};
    struct bytes pointer = {0};
    struct json_doc doc = {0};
    if (step.kind == STEP_ITEM) {
        list = demands_add(s, demands_types(s, list, TYPE_ARRAY),
                           (struct demand){.kind = DEMAND_AT_LEAST, .number = step.index + 1});
        bytes_printf(&pointer, "/%u", step.index);
    } else {
        list = demand_member(s, list, DEMAND_PRESENT, step.name);
        bytes_add_u8(&pointer, '/');
        json_pointer_escape(step.name, &pointer);
    }
    uint32_t at = JSON_NONE;
    if (solve_into(s, list, &outer) && json_parse(&doc, bytes_slice(&outer), NULL, NULL) == 0)
        at = json_at(&doc, 0, bytes_slice(&pointer));
    if (at != JSON_NONE) {
        struct slice replaced = json_verbatim(&doc, at);
        size_t start = (size_t)(replaced.p - outer.p);
        struct bytes whole = {0};
        bytes_add(&whole, outer.p, start);
        bytes_add_slice(&whole, bytes_slice(&b->value));
        bytes_add_slice(&whole, slice_from(bytes_slice(&outer), start + replaced.n));
        bytes_free(&b->value);
        b->value = whole;
        bytes_add_slice(&pointer, bytes_slice(&b->pointer));
    }
    bytes_free(&b->pointer);
    b->pointer = pointer;
    json_free(&doc);
    bytes_free(&outer);
    return at != JSON_NONE;
}

/* Gives a step to an unlisted member a name. */
static struct value_step named_step(struct solver *s, const struct demand *list,
                                    struct value_step step)
{
    struct bytes text = {0};
    struct slice name[SOLVER_NAMES_MAX];
    if (step.kind != STEP_OTHER_MEMBER)
        return step;
    s->out = &text;
    if (step.pattern) {
        solver_sample(s, step.pattern, 0, 1, &text);
        step.name = arena_copy(&s->arena, bytes_slice(&text));
    } else {
        step.name = invent_names(s, list, NULL, name) > 0 ? name[0] : SLICE_LIT("x");
    }
    s->out = NULL;
    bytes_free(&text);
    return step;
}

/* Builds the pair's object, and stores what the writer means by the member in *meant. */
static bool build_misread_object(struct example_builder *b, const struct misreading *m,
                                 struct slice *meant)
{
    struct solver *s = &b->solver;
    const struct member_path path = m->member[WRITER];
    const struct demand *object = demands_of_facts(s, b->pairs->item[m->pair].facts[WRITER]);
    *meant = m->absent[WRITER];
    if (!m->is_renamed)
        return solve_into(s, demand_member(s, object, DEMAND_ABSENT, path.name), &b->value);
    const struct demand *holder = object;
    if (path.holder.p) {
        struct facts *inner = facts_new(&b->pairs->v, NULL);
        (void)facts_member(&b->pairs->v, b->pairs->item[m->pair].facts[WRITER], path.holder, inner);
        struct value_cases objects = value_alternatives(&b->pairs->v, inner, TYPE_OBJECT);
        holder = demands_of_facts(s, objects.n > 0 ? &objects.item[0].facts : inner);
        value_cases_free(&objects);
        facts_done(&b->pairs->v, inner);
    }
    /* The readings differ only if the value is not the reader's default. */
    const struct demand *member =
        demands_types(s, demands_of_member(s, holder, path.name), TYPE_ANY & ~TYPE_NULL);
    bool is_solved = false;
    for (uint64_t turn = 0; turn < GENERATION_EDGE_CASES && !is_solved; turn++) {
        bytes_clear(&b->value);
        s->g->style = turn == 0 ? GENERATION_SMALLEST : GENERATION_RANDOM;
        is_solved = solve_into(s, member, &b->value) &&
                    !json_texts_equal(bytes_slice(&b->value), m->absent[READER], NULL);
    }
    s->g->style = GENERATION_SMALLEST;
    *meant = arena_copy(&s->arena, bytes_slice(&b->value));
    return is_solved && enclose_value(b, holder, (struct value_step){.name = path.name}) &&
           (!path.holder.p || enclose_value(b, object, (struct value_step){.name = path.holder}));
}

/* Appends an object that has only this member. */
static void put_reading(struct member_path path, struct slice json, struct bytes *out)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    if (path.holder.p) {
        json_name_slice(&w, path.holder);
        json_begin_object(&w);
    }
    json_name_slice(&w, path.name);
    json_put_raw(&w, json);
    if (path.holder.p)
        json_end_object(&w);
    json_end_object(&w);
    json_squeeze(bytes_slice(&text), out);
    bytes_free(&text);
}

static void describe_readings(const struct misreading *m, struct slice meant, struct slice pointer,
                              struct counterexample *out)
{
    struct bytes written = {0};
    struct bytes read = {0};
    put_reading(m->member[WRITER], meant, &written);
    put_reading(m->member[READER], m->absent[READER], &read);
    counterexample_set_readings(out, bytes_slice(&written), bytes_slice(&read));
    if (pointer.n > 0 && pointer.n < sizeof out->rejection.path)
        memcpy(out->rejection.path, pointer.p, pointer.n);
    bytes_free(&written);
    bytes_free(&read);
}

void misreading_example(struct object_pairs *pairs, const struct misreading *m,
                        struct generation *g, struct counterexample *out)
{
    const struct json_program *writer = pairs->v.side[WRITER].program;
    struct example_builder b = {.pairs = pairs};
    struct solver *s = &b.solver;
    struct slice meant = SLICE_NULL;
    solver_open(s, writer, writer, g);
    bool is_built = build_misread_object(&b, m, &meant);
    bytes_clear(&b.pointer);
    for (const struct object_pair *at = &pairs->item[m->pair]; is_built && at->parent != PAIR_NONE;
         at = &pairs->item[at->parent]) {
        const struct demand *list = demands_of_facts(s, pairs->item[at->parent].facts[WRITER]);
        is_built = enclose_value(&b, list, named_step(s, list, at->step));
    }
    if (is_built && json_program_run(writer, bytes_slice(&b.value), s->scratch, NULL, 0, NULL) ==
                        SCHEMA_VALID) {
        out->result = COUNTEREXAMPLE_FOUND;
        json_squeeze(bytes_slice(&b.value), &out->json);
        describe_readings(m, meant, bytes_slice(&b.pointer), out);
    } else if (g->steps < 0) {
        out->result = COUNTEREXAMPLE_WORK_LIMIT;
    }
    bytes_free(&b.value);
    bytes_free(&b.pointer);
    solver_close(s);
}
