/* Validates a first contract as a plan would, and turns what is wrong with it into todos. */
#include "draft/draft.h"

#include "base/json_read.h"
#include "csv/cell.h"
#include "policy/defaults.h"
#include "policy/policy.h"
#include "policy/rules/rule_set.h"
#include "policy/weakness.h"

#define STAND_IN_TEAM "\"unknown\""

static const struct json_limits contract_limits = {.max_depth = 300};

const char *draft_quote(struct draft *d, struct slice text)
{
    struct bytes json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    json_put_string(&w, text);
    const char *copy = arena_strdup(&d->arena, bytes_slice(&json));
    bytes_free(&json);
    return copy;
}

void draft_set(struct draft *d, const char *path, const char *json, const char *comment)
{
    size_t at = d->fields_n;
    /* A field joins its group. The schema is long, so it stays last. */
    for (size_t i = 0; i < d->fields_n; i++) {
        const char *other = d->field[i].path;
        if (strcmp(other, path) == 0)
            return;
        if (draft_same_group(other, path))
            at = strcmp(other, "value.schema") == 0 ? i : i + 1;
        else if (draft_same_group(other, "value") && i < at)
            at = i;
    }
    if (d->fields_n == DRAFT_FIELDS_MAX)
        return;
    memmove(&d->field[at + 1], &d->field[at], (d->fields_n++ - at) * sizeof *d->field);
    d->field[at] = (struct draft_field){path, json, comment};
}

void draft_add_todo(struct draft *d, const char *path, const char *code, const char *text)
{
    if (d->todos_n < DRAFT_TODOS_MAX)
        d->todo[d->todos_n++] = (struct draft_todo){path, code, text};
}

/* "/tags/a~1b" becomes "tags.a/b". Deeper steps are dropped. */
static const char *path_of_pointer(struct draft *d, const char *pointer)
{
    char *path = arena_alloc(&d->arena, strlen(pointer) + 1);
    size_t n = 0, steps = 0;
    for (const char *p = pointer; *p && (*p != '/' || ++steps <= 2); p++) {
        if (*p == '~' && p[1])
            path[n++] = *++p == '1' ? '/' : '~';
        else if (*p != '/' || n > 0)
            path[n++] = (char)(*p == '/' ? '.' : *p);
    }
    path[n] = '\0';
    return path;
}

void draft_add_violation(struct draft *d, const char *code, const char *pointer, const char *detail)
{
    const char *path = path_of_pointer(d, pointer);
    for (size_t i = 0; i < d->todos_n; i++)
        if (strcmp(d->todo[i].path, path) == 0 &&
            (strcmp(d->todo[i].code, code) == 0 || strcmp(path, "team") == 0))
            return;
    if (plan_code_is(code, VIOLATION_POLICY_REQUIRED) &&
        (strcmp(path, "type") == 0 || strncmp(path, "tags.", strlen("tags.")) == 0))
        draft_set(d, path, "\"\"", NULL);
    draft_add_todo(d, path, arena_strdup(&d->arena, slice_str(code)),
                   arena_printf(&d->arena, "%s%s%s (%s)", path, path[0] ? " " : "", detail, code));
}

static void add_violations(struct draft *d, struct document_errors *errors)
{
    for (size_t i = 0; i < errors->n; i++) {
        const struct document_error *e = &errors->item[i];
        struct slice sample = slice_str(e->pointer);
        /* The detail could quote a value. */
        if (d->source->samples.n > 0 && slice_take(&sample, "/value/examples/"))
            draft_add_violation(d, e->code, "",
                                arena_printf(&d->arena,
                                             "sample %lld would be rejected by the "
                                             "schema or by a rule of a Policy",
                                             (long long)slice_to_int(sample, INT32_MAX) + 1));
        else
            draft_add_violation(d, e->code, e->pointer, e->detail);
    }
    document_errors_free(errors);
    *errors = (struct document_errors){0};
}

static void write_contract(struct draft *d)
{
    struct json_writer w;
    bytes_clear(&d->json);
    json_writer_init(&w, &d->json);
    json_begin_object(&w);
    for (size_t i = 0; i < d->fields_n; i++) {
        const char *path = d->field[i].path;
        size_t n = draft_group_length(path);
        if (path[n] && (i == 0 || !draft_same_group(d->field[i - 1].path, path))) {
            json_name_slice(&w, slice_of(path, n));
            json_begin_object(&w);
        }
        json_name(&w, path[n] ? path + n + 1 : path);
        json_put_raw(&w, slice_str(!d->team && strcmp(path, "team") == 0 ? STAND_IN_TEAM
                                                                         : d->field[i].json));
        if (path[n] && (i + 1 == d->fields_n || !draft_same_group(d->field[i + 1].path, path)))
            json_end_object(&w);
    }
    json_end_object(&w);
}

static struct document *parse_contract(struct draft *d, struct document_errors *errors)
{
    const struct defaults_source defaults = {.policies = d->cluster.policy,
                                             .policies_n = d->cluster.policies_n,
                                             .nodes_n = (int32_t)d->cluster.nodes_n};
    struct json_doc doc = {0};
    struct document *parsed = NULL;
    if (json_parse(&doc, bytes_slice(&d->json), &contract_limits, NULL) == 0)
        parsed = document_parse_with_defaults(&doc, 0, &defaults, errors);
    else
        document_errors_add(errors, VIOLATION_SCHEMA_REFUSED, "/value/schema", "%s", doc.error);
    json_free(&doc);
    return parsed;
}

static void check_limits(struct draft *d, const struct document *parsed,
                         struct document_errors *errors)
{
    struct policy limits = policy_resolve(d->cluster.policy, d->cluster.policies_n, parsed->name);
    struct bytes text = {0};
    struct json_doc doc = {0};
    document_write(parsed, &text);
    if (json_parse(&doc, bytes_slice(&text), &contract_limits, NULL) == 0)
        policy_check(&limits, &parsed->topic, &doc, errors);
    json_free(&doc);
    bytes_free(&text);
}

static void check_weaknesses(struct draft *d, const struct contract *c, const struct schema *schema)
{
    struct weakness found[WEAKNESSES_MAX];
    size_t n = contract_weaknesses(c, schema, NULL, found);
    for (size_t i = 0; i < n; i++) {
        if (found[i].code == WEAKNESS_OPTIONS)
            draft_set(d, "value.protovalidate", "\"enforce\"",
                      "The buf.validate options are checked.");
        else
            draft_add_todo(d, "value.schema", plan_code_name(found[i].code),
                           arena_printf(&d->arena, "%s; %s (%s)", found[i].detail, found[i].remedy,
                                        plan_code_name(found[i].code)));
    }
}

/* The samples stand in for examples here, and are not printed. */
static void check_schema(struct draft *d, struct document *parsed, struct document_errors *errors)
{
    const struct json_doc *samples = &d->source->doc;
    struct name_list *examples = &parsed->topic.value.examples;
    struct schema *schema = NULL;
    if (d->source->samples.n > 0) {
        *examples = (struct name_list){
            arena_zalloc(&d->arena, samples->node[0].count, sizeof *examples->item), 0};
        JSON_EACH (sample, samples, 0)
            examples->item[examples->n++] = json_verbatim(samples, sample);
    }
    if (document_compile_new(parsed, NULL, &schema, errors) == 0) {
        struct rule_set *rules =
            rule_set_new(&parsed->topic, d->cluster.policy, d->cluster.policies_n);
        if (contract_key_schema(&parsed->topic) == SCHEMA_BYTES)
            (void)rule_set_check(rules, schema, NULL, errors, NULL);
        rule_set_unref(rules);
        check_weaknesses(d, &parsed->topic, schema);
    }
    schema_unref(schema);
}

static void note_defaults(struct draft *d, struct slice supplied)
{
    struct json_doc doc = {0};
    struct bytes list = {0};
    if (supplied.n == 0 || json_parse(&doc, supplied, &contract_limits, NULL) != 0) {
        json_free(&doc);
        return;
    }
    JSON_EACH (item, &doc, 0)
        bytes_printf(&list, "%s%s", list.n ? ", " : "",
                     path_of_pointer(d, json_get_cstr(&doc, item, "pointer", &d->arena)));
    d->supplied = arena_strdup(&d->arena, bytes_slice(&list));
    bytes_free(&list);
    json_free(&doc);
}

void draft_check_json(struct draft *d)
{
    struct document_errors errors = {0};
    struct document *parsed = parse_contract(d, &errors);
    if (parsed) {
        d->needs_signatures = parsed->topic.signing.required;
        d->team_may_write = parsed->topic.access == CONTRACT_ACCESS_TEAM;
        note_defaults(d, parsed->topic.supplied);
        check_limits(d, parsed, &errors);
        check_schema(d, parsed, &errors);
    }
    add_violations(d, &errors);
    for (size_t i = 0; i < PYDANTIC_TODOS; i++)
        if (d->source->pydantic.todo[i].n > 0)
            draft_add_todo(d, "value.schema", "",
                           arena_strdup(&d->arena, bytes_slice(&d->source->pydantic.todo[i])));
    if (d->source->doubts & (1U << CELL_SHORTENED))
        draft_add_todo(d, "value.schema", "",
                       "a column has numbers such as 4.00638E+12, whose digits a spreadsheet has "
                       "dropped; if they are IDs, save them as text and start again");
    document_free(parsed);
}

void draft_check(struct draft *d)
{
    write_contract(d);
    draft_check_json(d);
    write_contract(d); /* the checks may add fields */
}
