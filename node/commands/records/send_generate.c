#include "commands/records/send_generate.h"

#include "base/json_write.h"
#include "base/mem.h"
#include "base/random.h"
#include "cli/development.h"
#include "cli/terminal.h"
#include "commands/records/policy_list.h"
#include "commands/records/send_repair.h"
#include "policy/judge.h"
#include "policy/rules/rule_set.h"
#include "schema/generator.h"
#include "schema/plain.h"

#include <inttypes.h>
#include <sodium.h>

enum {
    GENERATED_MAX = 1000000000,
    CANDIDATES_MAX = 10000, /* for one record */
    MISSES_MAX = 100,       /* candidates in a row that the generator does not find */
    REPAIRED_MAX = 300,     /* candidates for one record */
    REPAIRS_MAX = 24,       /* of one candidate */
    OBSTACLES_MAX = 16,
    ONCE_ID_BYTES = 16,
};

/* A check that candidates for the next record have failed. */
struct obstacle {
    struct judge_step step; /* for the first of them */
    int failed;
};

struct send_generator {
    struct send_writer *writer;
    int64_t wanted, made, seed;
    uint64_t index;        /* of the next candidate */
    struct schema *schema; /* a reference: the contract's type in its schema */
    struct generated_record value, key;
    struct bytes key_text;
    char once_id[2 * ONCE_ID_BYTES + 1]; /* of the current record, in hexadecimal */
    struct json_doc doc;
    struct contract contract; /* a shallow copy that requires no signature */
    struct policy_list policies;
    struct judge_context context;
    struct judge_seen seen;
    struct judge_scratch *scratch;
    struct judge_step step[JUDGE_STEPS_MAX];
    size_t steps_n;
    struct repair_hints *hints[RULE_SET_MAX]; /* of each rule that has failed */
    struct bytes unrepaired;
    struct obstacle obstacle[OBSTACLES_MAX];
    size_t obstacles_n;
};

int send_generator_check_options(const struct cli *c)
{
    const char *count = cli_value(c, "generate"), *seed = cli_value(c, "seed");
    if (!count)
        return seed ? cli_usage(c, "--seed requires --generate") : 0;
    if (c->arguments_n > 1 || cli_value(c, "file") || cli_flag(c, "csv") || cli_flag(c, "whole") ||
        cli_flag(c, "raw") || cli_flag(c, "envelope") || cli_flag(c, "tombstone"))
        return cli_usage(c, "--generate cannot be combined with VALUE, --file, --csv, --whole, "
                            "--raw, --envelope or --tombstone");
    if (slice_to_int(slice_str(count), GENERATED_MAX) < 1)
        return cli_usage(c, "--generate must be a number from 1 to %d, not %s", GENERATED_MAX,
                         count);
    if (seed && slice_to_int(slice_str(seed), INT64_MAX) < 0)
        return cli_usage(c, "--seed must be a number that is not negative, not %s", seed);
    return 0;
}

static int confirm_generating(const struct cli *c, int64_t count)
{
    char said[8] = "";
    bool is_development;
    int rc = cli_is_development(c, &is_development);
    if (rc != 0 || is_development)
        return rc;
    (void)fprintf(stderr,
                  "This is not writ dev, and the consumers of %s cannot tell generated records "
                  "from real ones. Send %" PRId64 "? [y/N] ",
                  c->argument[0], count);
    bool has_said = fgets(said, sizeof said, stdin) != NULL;
    if (!has_said || !terminal_is_input())
        (void)fputc('\n', stderr);
    if (has_said && (said[0] == 'y' || said[0] == 'Y'))
        return 0;
    return cli_fail(CLI_REFUSED, "nothing was sent%s",
                    has_said ? "" : "; a script confirms with: echo y | writ send ...");
}

/* Every candidate names the contract's schema. */
static void find_own_schema(void *arg, bool is_key, const struct frame_name *name,
                            struct judge_named *out)
{
    const struct judge_context *context = arg;
    (void)name;
    out->code = VERDICT_ACCEPTED;
    out->schema = is_key ? context->key_schema : context->schema;
}

static bool find_no_signer(void *arg, struct slice kid, struct judge_key *out)
{
    (void)arg, (void)kid, (void)out;
    return false;
}

/* The ID does not depend on the seed, or a second run would store nothing. */
static void renew_once_id(struct send_generator *g)
{
    uint8_t id[ONCE_ID_BYTES];
    randombytes_buf(id, sizeof id);
    (void)sodium_bin2hex(g->once_id, sizeof g->once_id, id, sizeof id);
}

static int add_once_headers(struct send_generator *g)
{
    struct slice id = slice_of(g->once_id, sizeof g->once_id - 1);
    if (g->contract.once.id == ONCE_HEADER)
        return send_writer_default_header(g->writer, g->contract.once.header, id);
    if (g->contract.once.id != ONCE_CLOUDEVENT)
        return 0;
    int rc = send_writer_default_header(g->writer, SLICE_LIT("ce_source"), SLICE_LIT("writ"));
    return rc != 0 ? rc : send_writer_default_header(g->writer, SLICE_LIT("ce_id"), id);
}

int send_generator_open(struct send_generator **out, struct send_writer *w)
{
    const struct cli *c = w->cli;
    struct send_generator *g = *out = MEM_NEW(struct send_generator);
    struct schema *schema = w->values.value.schema;
    g->writer = w;
    g->scratch = judge_scratch_new();
    g->wanted = slice_to_int(slice_str(cli_value(c, "generate")), GENERATED_MAX);
    if (cli_value(c, "seed"))
        g->seed = slice_to_int(slice_str(cli_value(c, "seed")), INT64_MAX);
    if (!schema || schema_format_of(schema) == SCHEMA_BYTES)
        return cli_fail(CLI_REFUSED, "%s has no contract with a schema to generate records from",
                        c->argument[0]);
    g->contract = w->sources.document->topic;
    g->contract.mode = MODE_ENFORCE;
    g->contract.signing.required = false;
    g->schema = schema_select_type(schema, g->contract.type);
    int rc = policy_list_load(&g->policies, c);
    g->context =
        (struct judge_context){.topic = slice_str(c->argument[0]),
                               .contract = &g->contract,
                               .schema = schema,
                               .key_schema = w->values.key.schema,
                               .principal_granted = true,
                               .find_key = find_no_signer,
                               .find_schema = find_own_schema,
                               .find_schema_arg = &g->context,
                               .seen = &g->seen,
                               .rules = rule_set_new(&g->contract, g->policies.item, g->policies.n),
                               .writer_unknown = true};
    if (rc == 0)
        rc = add_once_headers(g);
    return rc != 0 ? rc : confirm_generating(c, g->wanted);
}

void send_generator_free(struct send_generator *g)
{
    for (size_t i = 0; i < RULE_SET_MAX; i++)
        repair_hints_free(g->hints[i]);
    bytes_free(&g->unrepaired);
    rule_set_unref(g->context.rules);
    policy_list_free(&g->policies);
    judge_scratch_free(g->scratch);
    schema_unref(g->schema);
    generated_record_free(&g->value);
    generated_record_free(&g->key);
    bytes_free(&g->key_text);
    json_free(&g->doc);
    mem_free(g);
}

static void note_obstacle(struct send_generator *g, const struct judge_step *step)
{
    size_t i = 0;
    while (i < g->obstacles_n && strcmp(g->obstacle[i].step.rule, step->rule) != 0)
        i++;
    if (i == OBSTACLES_MAX)
        return;
    if (i == g->obstacles_n)
        g->obstacle[g->obstacles_n++] = (struct obstacle){.step = *step};
    g->obstacle[i].failed++;
}

/* For a candidate that does not get as far as the validator. */
static void set_only_failure(struct send_generator *g, struct judge_step step)
{
    step.outcome = JUDGE_FAIL;
    g->step[0] = step;
    g->steps_n = 1;
}

/* As on the node, a string is the key of a topic without a key schema, without its quotes. */
static bool take_key_from_value(struct send_generator *g, const char *pointer)
{
    struct arena a = {0};
    struct slice path = slice_str(arena_printf(&a, "%s%s", *pointer == '/' ? "" : "/", pointer));
    uint32_t node = json_parse(&g->doc, bytes_slice(&g->value.json), &values_limits, NULL) == 0
                        ? json_at(&g->doc, 0, path)
                        : JSON_NONE;
    enum json_type type = json_type(&g->doc, node);
    if (type == JSON_STRING)
        bytes_add_slice(&g->key_text, json_string(&g->doc, node, &a));
    else if (type != JSON_NULL)
        json_squeeze(json_verbatim(&g->doc, node), &g->key_text);
    else
        set_only_failure(g, (struct judge_step){.rule = "--key-field",
                                                .verdict.detail = "the value lacks this field"});
    arena_free(&a);
    return type != JSON_NULL;
}

/* Sets the writer's key for the candidate. False: there is none that fits. */
static bool choose_key(struct send_generator *g, uint64_t index)
{
    struct send_writer *w = g->writer;
    const char *pointer = cli_value(w->cli, "key-field");
    const struct schema *schema = g->context.key_schema;
    bool is_chosen = true;
    bool is_required = g->contract.key.required || g->contract.retention.cleanup != CLEANUP_DELETE;
    if (cli_value(w->cli, "key") || (!pointer && !schema && !is_required))
        return true;
    bytes_clear(&g->key_text);
    if (pointer) {
        is_chosen = take_key_from_value(g, pointer);
    } else if (!schema) {
        bytes_printf(&g->key_text, "key-%" PRId64, g->made + 1);
    } else if (schema_generate(schema, (uint64_t)g->seed, index, w->values.scratch, &g->key)) {
        bytes_add_slice(&g->key_text, bytes_slice(&g->key.json));
    } else {
        is_chosen = false;
        set_only_failure(g, (struct judge_step){.rule = "key.schema",
                                                .verdict.detail = "no valid key was found"});
    }
    w->record_key = g->key_text.n ? bytes_slice(&g->key_text) : SLICE_LIT("");
    return is_chosen;
}

/* Validates the candidate in the form in which it would be sent. */
static void validate_candidate(struct send_generator *g)
{
    struct send_writer *w = g->writer;
    struct sign_record r = w->given.r;
    struct sign_header header[CLI_HEADERS_MAX + 2];
    struct judge_step conversion = {.rule = "the conversion from JSON"};
    r.value = bytes_slice(&g->value.json);
    if (!send_writer_convert(w, &r, &conversion.verdict)) {
        set_only_failure(g, conversion);
        return;
    }
    struct judge_record record = {.key = r.key,
                                  .value = r.value,
                                  .headers = header,
                                  .timestamp_ms = g->context.now_ms = clock_now_ms(),
                                  .size_bytes = r.key.n + r.value.n};
    for (size_t i = 0; i < r.headers_n; i++)
        header[record.headers_n++] = r.headers[i];
    for (int is_key = 0; is_key < 2; is_key++)
        if (w->converter[is_key].header.n > 0)
            header[record.headers_n++] =
                (struct sign_header){slice_str(is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER),
                                     bytes_slice(&w->converter[is_key].header)};
    for (size_t i = 0; i < record.headers_n; i++)
        record.size_bytes += header[i].name.n + header[i].value.n;
    g->steps_n = judge_explain(&g->context, &record, g->scratch, g->step);
}

static bool step_rejects(const struct judge_step *step)
{
    return step->outcome == JUDGE_FAIL && !step->is_shadow;
}

/* The number of rules that the candidate fails, or SIZE_MAX if it fails another check. */
static size_t count_failed_rules(struct send_generator *g, uint64_t index)
{
    size_t n = 0;
    if (choose_key(g, index))
        validate_candidate(g);
    for (size_t i = 0; i < g->steps_n; i++) {
        if (step_rejects(&g->step[i]) && !g->step[i].is_rule)
            return SIZE_MAX;
        n += step_rejects(&g->step[i]);
    }
    return n;
}

/* Changes the value for one of the failed_n rules that it has just failed. */
static void repair_for_a_rule(struct send_generator *g, size_t failed_n, uint64_t *random)
{
    const struct rule_entry *entry = NULL;
    const struct judge_step *step = g->step;
    char id[RULE_ID_SIZE];
    for (uint64_t skipped = random_below(random, failed_n); !step_rejects(step) || skipped > 0;
         step++)
        skipped -= step_rejects(step);
    for (size_t i = 0, n = rule_set_entries(g->context.rules, &entry); i < n; i++) {
        if (strcmp(rule_entry_id(&entry[i], id), step->rule) != 0)
            continue;
        if (!g->hints[i])
            g->hints[i] = repair_hints_new(entry[i].rule->expression);
        repair_value(g->hints[i], random, &g->value.json);
    }
}

/* A repair is undone if the value fails more with it. */
static bool candidate_passes(struct send_generator *g, uint64_t index, int repairs)
{
    uint64_t random = random_mix(random_mix(index) + (uint64_t)g->seed);
    size_t failed_n = count_failed_rules(g, index);
    for (; repairs > 0 && failed_n > 0 && failed_n != SIZE_MAX; repairs--) {
        bytes_clear(&g->unrepaired);
        bytes_add_slice(&g->unrepaired, bytes_slice(&g->value.json));
        repair_for_a_rule(g, failed_n, &random);
        if (slice_eq(bytes_slice(&g->value.json), bytes_slice(&g->unrepaired)))
            continue;
        size_t before_n = failed_n;
        failed_n = count_failed_rules(g, index);
        if (failed_n <= before_n)
            continue;
        bytes_clear(&g->value.json);
        bytes_add_slice(&g->value.json, bytes_slice(&g->unrepaired));
        failed_n = count_failed_rules(g, index);
    }
    for (size_t i = 0; i < g->steps_n; i++)
        if (step_rejects(&g->step[i]))
            note_obstacle(g, &g->step[i]);
    return failed_n == 0;
}

static int fail_unsatisfied(const struct send_generator *g, int candidates)
{
    if (g->obstacles_n == 0)
        return cli_fail(CLI_REFUSED,
                        "no value was found that is valid under the contract's schema");
    const struct obstacle *worst = g->obstacle;
    for (size_t i = 1; i < g->obstacles_n; i++)
        if (g->obstacle[i].failed > worst->failed)
            worst = &g->obstacle[i];
    return cli_fail(
        CLI_REFUSED, "record %" PRId64 " cannot be generated: %d of %d candidates fail %s: %s%s",
        g->made + 1, worst->failed, candidates, worst->step.rule, worst->step.verdict.detail,
        worst->step.is_rule
            ? "\nIf the rule reads the key or a header, set it with --key, --key-field or "
              "--header. Otherwise, write the records yourself and send them with --file."
            : "");
}

int send_generator_next(struct send_generator *g, struct slice *value)
{
    int candidates = 0;
    *value = SLICE_NULL;
    g->obstacles_n = 0;
    if (g->made == g->wanted)
        return 0;
    renew_once_id(g);
    for (int misses = 0; candidates < CANDIDATES_MAX && misses < MISSES_MAX;) {
        uint64_t index = g->index++;
        if (!schema_generate(g->schema, (uint64_t)g->seed, index, g->writer->values.scratch,
                             &g->value)) {
            misses++;
            continue;
        }
        misses = 0;
        candidates++;
        if (candidate_passes(g, index, candidates <= REPAIRED_MAX ? REPAIRS_MAX : 0)) {
            g->made++;
            *value = bytes_slice(&g->value.json);
            return 0;
        }
    }
    return fail_unsatisfied(g, candidates);
}
