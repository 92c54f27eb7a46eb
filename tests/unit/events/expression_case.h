/* A topic with one or two versions of a schema, whose IDs are 1 and 2, for tests of expressions. */
#ifndef TESTS_EXPRESSION_CASE_H
#define TESTS_EXPRESSION_CASE_H

#include "events/expression/correction.h"

struct expression_case {
    struct contract contract;
    struct schema *version[2]; /* as a registry compiles them; the second may be NULL */
    int32_t current_id;
    struct schema_period period[2];
    struct values values;
    struct expression_topic topic;
};

static inline struct schema *case_version(void *arg, int32_t id)
{
    const struct expression_case *c = arg;
    return id == 1 || id == 2 ? c->version[id - 1] : NULL;
}

/* A GUID begins with the ID. */
static inline struct schema *case_named(void *arg, const struct frame_name *name)
{
    return case_version(arg, name->id ? name->id : name->guid[0]);
}

static inline void case_close(struct expression_case *c)
{
    schema_unref(c->values.value.schema);
    schema_unref(c->version[0]);
    schema_unref(c->version[1]);
    values_free(&c->values);
}

/* Set the contract's format, framing and `accept` first. `earlier` may be empty. Without a framing,
 * it is in force below the offset 10. False: a schema does not compile. Close it in either case. */
static inline bool case_open(struct expression_case *c, struct slice earlier, struct slice current,
                             const struct schema_options *options)
{
    static struct schema_start tenth = {10, 10};
    enum schema_format format = c->contract.value.format;
    struct values *v = &c->values;
    values_init(v, case_named, c);
    c->contract.name = SLICE_LIT("t");
    c->contract.value.schema_text = current;
    c->current_id = earlier.n > 0 ? 2 : 1;
    c->topic = (struct expression_topic){v, &c->contract, c->contract.name, TOPIC_PLAIN};
    v->value.framing = c->contract.value.framing;
    if (format == SCHEMA_BYTES)
        return true;
    if ((earlier.n > 0 &&
         schema_compile(format, earlier, NULL, 0, options, &c->version[0], NULL, NULL) != 0) ||
        schema_compile(format, current, NULL, 0, options, &c->version[c->current_id - 1], NULL,
                       NULL) != 0 ||
        schema_compile(format, current, NULL, 0, options, &v->value.schema, NULL, NULL) != 0)
        return false;
    c->period[0] = (struct schema_period){.version = 1, .schema_id = 1, .oldest_accepted = 1};
    c->period[1] = (struct schema_period){
        .version = 2, .schema_id = 2, .oldest_accepted = 2, .start = &tenth, .starts_n = 1};
    if (earlier.n > 0 && schema_is_needed_to_decode(format))
        v->versions[0] = (struct versions){
            .history = {c->period, 2}, .current = v->value.schema, .find = case_version, .arg = c};
    return true;
}

static inline struct correction *case_correction(struct expression_case *c,
                                                 const struct slice *assignment, size_t n,
                                                 struct err *err)
{
    const struct frame_name current = {c->current_id, {(uint8_t)c->current_id}};
    return correction_new(&c->topic, &current, assignment, n, err);
}

#endif
