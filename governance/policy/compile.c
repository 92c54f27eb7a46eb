/* A contract's schemas compiled, and its examples judged by them. */
#include "policy/contract.h"
#include "policy/plan_code.h"
#include "policy/rules/rule_set.h"

#include <stdio.h>

/* A value or a key: what its document says, and where. */
struct schema_part {
    enum schema_format format;
    struct slice text;
    const struct name_list *examples;
    const char *pointer; /* "/value" */
};

static bool judge_examples(const struct schema_part *part, const struct schema *schema,
                           struct document_errors *errors)
{
    size_t before = errors->n;
    struct schema_scratch *scratch = part->examples->n ? schema_scratch_new() : NULL;
    for (size_t i = 0; i < part->examples->n; i++) {
        struct schema_problem problem = {0};
        enum schema_verdict v =
            schema_judge_example(schema, part->examples->item[i], scratch, &problem);
        char pointer[64];
        (void)snprintf(pointer, sizeof pointer, "%s/examples/%zu", part->pointer, i);
        if (v == SCHEMA_MALFORMED)
            document_errors_add(errors, VIOLATION_EXAMPLE_INVALID, pointer,
                                "the example is not JSON: %s", problem.message);
        else if (v != SCHEMA_VALID)
            document_errors_add(errors, VIOLATION_EXAMPLE_INVALID, pointer,
                                "the example is not valid under the schema: %s%s%s", problem.path,
                                problem.path[0] ? " " : "", problem.message);
    }
    schema_scratch_free(scratch);
    return errors->n == before;
}

static int compile_part(const struct schema_part *part, const struct contract *c, bool bounded,
                        struct schema **out, struct document_errors *errors)
{
    bool is_key = part->examples == &c->key.examples;
    struct schema_options options = contract_schema_options(c, is_key);
    struct schema_problem problem = {0};
    struct err err = {0};
    struct schema *schema = NULL;
    options.bounded = bounded;
    *out = NULL;
    if (part->format == SCHEMA_BYTES)
        return 0;
    if (schema_compile(part->format, part->text, NULL, 0, &options, &schema, &problem, &err) != 0) {
        char pointer[64];
        (void)snprintf(pointer, sizeof pointer, "%s/schema", part->pointer);
        document_errors_add(errors, VIOLATION_SCHEMA_REFUSED, pointer, "%s", err.msg);
        return ERR_INVALID;
    }
    if (!judge_examples(part, schema, errors)) {
        schema_unref(schema);
        return ERR_INVALID;
    }
    *out = schema;
    return 0;
}

static int compile_value(const struct document *d, bool bounded, struct schema **out,
                         struct document_errors *errors)
{
    const struct contract *c = &d->topic;
    *out = NULL;
    if (d->kind != DOCUMENT_TOPIC)
        return 0;
    struct schema_part part = {c->value.format, c->value.schema_text, &c->value.examples, "/value"};
    return compile_part(&part, c, bounded, out, errors);
}

enum schema_format contract_key_schema(const struct contract *c)
{
    switch (c->key.format) {
    case KEY_JSON:
        return SCHEMA_JSON;
    case KEY_AVRO:
        return SCHEMA_AVRO;
    case KEY_PROTOBUF:
        return SCHEMA_PROTOBUF;
    case KEY_MSGPACK:
        return SCHEMA_MSGPACK;
    default:
        return SCHEMA_BYTES;
    }
}

static int compile_key(const struct document *d, bool bounded, struct schema **out,
                       struct document_errors *errors)
{
    const struct contract *c = &d->topic;
    *out = NULL;
    if (d->kind != DOCUMENT_TOPIC)
        return 0;
    struct schema_part part = {contract_key_schema(c), c->key.schema_text, &c->key.examples,
                               "/key"};
    return compile_part(&part, c, bounded, out, errors);
}

int document_compile(const struct document *d, struct schema **out, struct document_errors *errors)
{
    return compile_value(d, false, out, errors);
}

int document_compile_key(const struct document *d, struct schema **out,
                         struct document_errors *errors)
{
    return compile_key(d, false, out, errors);
}

static bool own_rules_fit(const struct document *d, struct schema *value, struct schema *key,
                          struct document_errors *errors)
{
    if (d->kind != DOCUMENT_TOPIC)
        return d->kind != DOCUMENT_POLICY || rules_check_policy(&d->policy, errors);
    struct rule_set *own = rule_set_new(&d->topic, NULL, 0);
    bool fit = rule_set_check(own, value, key, errors, NULL);
    rule_set_unref(own);
    return fit;
}

int document_compile_new(const struct document *d, const struct document *stored,
                         struct schema **out, struct document_errors *errors)
{
    const struct contract *k = &d->topic, *was = stored ? &stored->topic : NULL;
    bool same_value = was && was->value.format == k->value.format &&
                      slice_eq(was->value.schema_text, k->value.schema_text);
    bool same_key = was && contract_key_schema(was) == contract_key_schema(k) &&
                    slice_eq(was->key.schema_text, k->key.schema_text);
    struct schema *key = NULL;
    int rc = compile_value(d, !same_value, out, errors);
    int key_rc = compile_key(d, !same_key, &key, errors);
    if (rc == 0 && key_rc == 0 && !own_rules_fit(d, *out, key, errors))
        rc = ERR_INVALID;
    schema_unref(key);
    return rc != 0 ? rc : key_rc;
}
