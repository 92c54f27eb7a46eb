/* plan, apply, diff, export, delete. */
#include "cli/bodies.h"
#include "cli/contracts/contracts.h"
#include "cli/contracts/export_history.h"
#include "cli/contracts/load.h"
#include "cli/contracts/outdated_readers.h"
#include "cli/effects.h"
#include "cli/internal.h"
#include "cli/omitted.h"
#include "cli/terminal.h"
#include "cli/tool.h"
#include "cli/webhook.h"
#include "policy/plan_code.h"

#include <stdio.h>
#include <stdlib.h>

enum { ERRORS_TOLD = 100 }; /* by the node, at most */

static void print_incompatibility(const cJSON *violation)
{
    enum { EXAMPLE_SHOWN_BYTES = 600 };
    const cJSON *about = output_member(violation, "incompatibility");
    if (!about)
        return;
    const char *example = answer_text(about, "example"), *advice = answer_text(about, "advice");
    example = example[0] ? example : answer_text(about, "undeclared_example");
    size_t n = strlen(example), shown = n < EXAMPLE_SHOWN_BYTES ? n : EXAMPLE_SHOWN_BYTES;
    while (shown > 0 && ((uint8_t)example[shown] & 0xc0) == 0x80)
        shown--;
    (void)fprintf(stderr, "    %s\n", answer_text(about, "message"));
    if (shown < n)
        (void)fprintf(stderr, "      %.*s... (%zu bytes)\n", (int)shown, example, n);
    else if (n > 0)
        (void)fprintf(stderr, "      %s\n", example);
    if (advice[0])
        (void)fprintf(stderr, "    %s\n", advice);
}

static void print_older_release(const cJSON *violation)
{
    if (plan_code_is(answer_text(violation, "code"), VIOLATION_FIELD_UNKNOWN) &&
        document_knows_field(slice_str(answer_text(violation, "detail")),
                             slice_str(answer_text(violation, "pointer"))))
        (void)fprintf(stderr, "    a node runs an older release than this command; the field can "
                              "be used once all nodes are upgraded\n");
}

static void tell_errors(const struct documents *d, const cJSON *errors)
{
    struct bytes place = {0}, detail = {0};
    const cJSON *e;
    cJSON_ArrayForEach(e, errors)
    {
        bytes_clear(&place);
        bytes_clear(&detail);
        documents_put_place(d, answer_text(e, "pointer"), &place);
        documents_put_detail(d, answer_text(e, "pointer"), answer_text(e, "detail"), &detail);
        (void)fprintf(stderr, "  %s%s%s (%s)\n", bytes_cstr(&place), place.n > 0 ? ": " : "",
                      bytes_cstr(&detail), answer_text(e, "code"));
        print_incompatibility(e);
        print_older_release(e);
    }
    bytes_free(&detail);
    if (cJSON_GetArraySize(errors) >= ERRORS_TOLD)
        (void)fprintf(stderr, "  These are the first %d; there may be more.\n",
                      cJSON_GetArraySize(errors));
    bytes_free(&place);
}

static void put_side(const cJSON *value)
{
    const cJSON *size = cJSON_GetObjectItemCaseSensitive(value, "bytes");
    char *text = NULL;
    if (cJSON_IsObject(value) && cJSON_GetObjectItemCaseSensitive(value, "blake2b") != NULL)
        (void)printf("(%.0f bytes)", cJSON_GetNumberValue(size));
    else if ((text = cJSON_PrintUnformatted(value)) != NULL)
        (void)printf("%.200s%s", text, strlen(text) > 200 ? "..." : "");
    cJSON_free(text);
}

/* "+ /properties/giftWrap", where the node says it so; false: it does not. */
static bool print_difference(const cJSON *field)
{
    const cJSON *lines = cJSON_GetObjectItemCaseSensitive(field, "difference"), *line;
    if (cJSON_GetArraySize(lines) == 0)
        return false;
    (void)printf("  %s:\n", answer_text(field, "pointer"));
    cJSON_ArrayForEach(line, lines)(void) printf("    %s\n", cJSON_GetStringValue(line));
    return true;
}

void cli_print_changes(const struct answer *a)
{
    const cJSON *plan = a->json, *change, *field;
    cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(plan, "changes"))
    {
        if (strcmp(answer_text(change, "action"), "unchanged") == 0)
            continue; /* counted in the summary */
        (void)printf("%s %s %s\n", answer_text(change, "action"), answer_text(change, "kind"),
                     answer_text(change, "name"));
        cJSON_ArrayForEach(field, cJSON_GetObjectItemCaseSensitive(change, "fields"))
        {
            if (print_difference(field))
                continue;
            (void)printf("  %s: ", answer_text(field, "pointer"));
            put_side(cJSON_GetObjectItemCaseSensitive(field, "old"));
            (void)printf(" -> ");
            put_side(cJSON_GetObjectItemCaseSensitive(field, "new"));
            (void)putchar('\n');
        }
        cJSON_ArrayForEach(field, cJSON_GetObjectItemCaseSensitive(change, "defaults"))
        {
            (void)printf("  %s: ", answer_text(field, "pointer"));
            put_side(cJSON_GetObjectItemCaseSensitive(field, "value"));
            (void)printf(" (default of the Policy %s)\n", answer_text(field, "policy"));
        }
    }
    cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(plan, "impact"))
    {
        bool warning = plan_code_is_warning(slice_str(answer_text(change, "code")));
        const char *severity = answer_text(change, "severity"); /* link_check.c */
        if (severity[0] == '\0')
            severity = warning ? "warning" : "impact";
        (void)printf("%s: %s %s: %s\n", severity, answer_text(change, "kind"),
                     answer_text(change, "name"), answer_text(change, "detail"));
    }
}

static double number_of(const cJSON *object, const char *name)
{
    const cJSON *v = cJSON_GetObjectItemCaseSensitive(object, name);
    return cJSON_IsNumber(v) ? v->valuedouble : 0;
}

static void print_summary(const struct cli *c, const cJSON *plan, bool applied)
{
    const cJSON *s = cJSON_GetObjectItemCaseSensitive(plan, "summary");
    double version = number_of(plan, "version");
    if (c->instead != NULL) /* writ check: there is no catalogue that has a version */
        (void)printf("%.0f to create, %.0f to update, %.0f unchanged: no problems found.\n",
                     number_of(s, "created"), number_of(s, "updated"), number_of(s, "unchanged"));
    else if (!cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(plan, "changed")))
        (void)printf("Nothing to change: the catalogue already matches (version %.0f).\n", version);
    else if (applied && !s) /* the next controller knows no more than that it is made */
        (void)printf("Applied: all documents; the catalogue's version is %.0f.\n", version);
    else if (applied)
        (void)printf("Applied: %.0f created, %.0f updated, %.0f deleted; the catalogue's version "
                     "is %.0f.\n",
                     number_of(s, "created"), number_of(s, "updated"), number_of(s, "deleted"),
                     version);
    else
        (void)printf("%.0f to create, %.0f to update, %.0f to delete, %.0f unchanged (catalogue "
                     "version %.0f).\n",
                     number_of(s, "created"), number_of(s, "updated"), number_of(s, "deleted"),
                     number_of(s, "unchanged"), version);
}

static int load_files(const struct cli *c, struct documents *d)
{
    struct cli direct = *c;
    bool is_offline = strcmp(c->command->path, "check") == 0;
    struct import_producers producers = {.c = is_offline ? c : &direct};
    const char *path;
    int rc = 0;
    direct.instead = NULL;
    d->asyncapi.producer_of = import_producer_of;
    d->asyncapi.context = &producers;
    for (size_t i = 0; rc == 0 && (path = cli_value_at(c, "file", i)) != NULL; i++)
        rc = cli_load(c, d, path) != 0 ? CLI_USAGE : producers.status;
    d->asyncapi = (struct asyncapi_options){0};
    arena_free(&producers.arena);
    return rc;
}

static int make_request(struct cli *c, struct documents *d, struct bytes *body)
{
    const char *name, *version = cli_value(c, "if-version");
    struct json_writer w;
    if (cli_value(c, "file") == NULL)
        return cli_usage(c, "specify a directory or a file with -f");
    if (cli_flag(c, "prune") != (cli_value(c, "scope") != NULL))
        return cli_usage(c, "--prune and --scope PREFIX must be used together; they delete the "
                            "documents with that prefix that are not in the input");
    if (version != NULL && (version[0] == '\0' || strspn(version, "0123456789") != strlen(version)))
        return cli_usage(c, "--if-version must be a number, not %s", version);
    int rc = load_files(c, d);
    if (rc != 0)
        return rc;
    json_writer_init(&w, body);
    json_begin_object(&w);
    json_name(&w, "documents");
    json_begin_array(&w);
    json_put_raw(&w, bytes_slice(&d->json));
    json_end_array(&w);
    json_name(&w, "prune");
    json_put_bool(&w, cli_flag(c, "prune"));
    if (cli_flag(c, "prune")) {
        json_name(&w, "scope");
        json_put_cstr(&w, cli_value(c, "scope"));
    }
    json_name(&w, "accept");
    json_begin_array(&w);
    for (size_t i = 0; (name = cli_value_at(c, "accept", i)) != NULL; i++)
        json_put_cstr(&w, name);
    json_end_array(&w);
    if (version != NULL) {
        json_name(&w, "if_version");
        json_put_raw(&w, slice_str(version));
    }
    json_end_object(&w);
    return 0;
}

static int tell_problem(const struct cli *c, const struct documents *d, const struct answer *a)
{
    const char *detail = answer_text(a->json, "detail");
    const cJSON *errors = cJSON_GetObjectItemCaseSensitive(a->json, "errors");
    if (!cJSON_IsArray(errors))
        return answer_tell(a);
    (void)fprintf(stderr, "writ: %s (%s)\n", detail, answer_text(a->json, "code"));
    tell_errors(d, errors);
    outdated_readers_print(c, bytes_slice(&a->body));
    omitted_print_of_plan(bytes_slice(&a->body));
    return CLI_REFUSED;
}

/* Documents that only the cluster has: {"kind","name"}, comma-separated. */
static void print_lacking(const struct bytes *lacking)
{
    struct bytes text = {0}, name = {0};
    bytes_printf(&text, "[%.*s]", SLICE_FMT(bytes_slice(lacking)));
    cJSON *list = cJSON_ParseWithLength((const char *)text.p, text.n);
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        bytes_clear(&name);
        output_cell(item, "name", &name);
        (void)printf("only in the cluster: %s %s\n", answer_text(item, "kind"), bytes_cstr(&name));
    }
    cJSON_Delete(list);
    bytes_free(&text);
    bytes_free(&name);
}

static int tell_plan(struct cli *c, const struct documents *d, struct answer *a, bool applied,
                     const struct bytes *lacking)
{
    const cJSON *violations = cJSON_GetObjectItemCaseSensitive(a->json, "violations");
    int rc = cJSON_GetArraySize(violations) > 0 ? CLI_REFUSED : CLI_DONE;
    if (c->format != CLI_TABLE) {
        if (lacking != NULL && a->body.n > 0 && a->body.p[a->body.n - 1] == '}') {
            a->body.n--;
            bytes_printf(&a->body, ",\"only_in_cluster\":[%.*s]}", SLICE_FMT(bytes_slice(lacking)));
        }
        (void)output_value(c, bytes_slice(&a->body));
        cli_tell_notices(a->json);
        return rc;
    }
    if (lacking != NULL && lacking->n > 0)
        print_lacking(lacking);
    cli_print_changes(a);
    cli_print_access(stdout, a);
    cli_tell_weaknesses(a->json);
    cli_tell_notices(a->json);
    if (rc == CLI_DONE) {
        print_summary(c, a->json, applied);
        if (applied)
            cli_tell_pruned_webhooks(output_member(a->json, "changes"));
    } else {
        (void)fflush(stdout);
        (void)fprintf(stderr, "writ: this would be refused:\n");
        tell_errors(d, violations);
        outdated_readers_print(c, bytes_slice(&a->body));
    }
    omitted_print_of_plan(bytes_slice(&a->body));
    return rc;
}

int cli_tell_change(struct cli *c, struct answer *a, bool applied)
{
    struct documents none = {0};
    bool good = a->status >= 200 && a->status <= 299;
    return good ? tell_plan(c, &none, a, applied, NULL) : tell_problem(c, &none, a);
}

static bool has_same(const cJSON *a, const cJSON *b, const char *name)
{
    return cJSON_Compare(cJSON_GetObjectItemCaseSensitive(a, name),
                         cJSON_GetObjectItemCaseSensitive(b, name), true);
}

/* Both lists are in the same order, unless the catalogue has changed in between. */
static void take_differences(cJSON *plan, cJSON *result)
{
    cJSON *planned = cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(plan, "changes"), 0),
          *change, *field, *seen;
    cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(result, "changes"))
    {
        if (planned == NULL)
            return;
        cJSON_ArrayForEach(field, cJSON_GetObjectItemCaseSensitive(change, "fields"))
        {
            cJSON_ArrayForEach(seen, cJSON_GetObjectItemCaseSensitive(planned, "fields"))
            {
                if (cJSON_HasObjectItem(seen, "difference") && has_same(seen, field, "old") &&
                    has_same(seen, field, "new"))
                    cJSON_AddItemToObject(
                        field, "difference",
                        cJSON_DetachItemFromObjectCaseSensitive(seen, "difference"));
            }
        }
        planned = planned->next;
    }
}

int cli_post_change(struct cli *c, const char *path, const struct bytes *body,
                    const char *preview_path, const struct bytes *preview, struct answer *a)
{
    struct answer plan = {0};
    bool previews = preview != NULL && c->format == CLI_TABLE;
    *a = (struct answer){0};
    int rc = previews ? answer_any(c, "POST", preview_path, preview, &plan) : 0;
    if (rc == 0)
        rc = answer_any(c, "POST", path, body, a);
    take_differences(plan.json, a->json);
    answer_free(&plan);
    return rc;
}

/* Only schemas and rules are described line by line. */
static bool may_have_differences(struct bytes *request)
{
    const char *text = bytes_cstr(request);
    return strstr(text, "\"schema\"") != NULL || strstr(text, "\"rules\"") != NULL;
}

/* lacking: filled with what only the cluster has; NULL: not asked. */
static int change(struct cli *c, const char *path, bool applied, struct answer *a,
                  struct bytes *lacking)
{
    struct documents d = {0};
    struct bytes body = {0};
    *a = (struct answer){0};
    if (c->format != CLI_TABLE || terminal_columns() == 0)
        progress_silence();
    int rc = make_request(c, &d, &body);
    if (rc == 0)
        rc = cli_post_change(c, path, &body, "/v1/plan",
                             applied && may_have_differences(&body) ? &body : NULL, a);
    if (rc == 0 && (a->status < 200 || a->status > 299))
        rc = tell_problem(c, &d, a);
    else if (rc == 0 && (lacking == NULL || (rc = diff_lacking(c, &d, lacking)) == 0))
        rc = tell_plan(c, &d, a, applied, lacking);
    documents_free(&d);
    bytes_free(&body);
    return rc;
}

int cli_plan(struct cli *c)
{
    struct answer a;
    int rc = change(c, "/v1/plan", false, &a, NULL);
    answer_free(&a);
    return rc;
}

int cli_apply(struct cli *c)
{
    struct answer a;
    int rc = change(c, "/v1/apply", true, &a, NULL);
    answer_free(&a);
    return rc;
}

int cli_diff(struct cli *c)
{
    struct answer a;
    struct bytes lacking = {0};
    int rc = change(c, "/v1/plan", false, &a, &lacking);
    bool differs =
        lacking.n > 0 || cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "changed"));
    if (rc == CLI_REFUSED)
        rc = CLI_DIFF_REFUSED; /* 1 says that it differs */
    else if (rc == CLI_DONE && differs)
        rc = CLI_REFUSED;
    bytes_free(&lacking);
    answer_free(&a);
    return rc;
}

/* The documents as a YAML stream, each with its own "---". */
static int print_documents(struct slice json)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    struct bytes out = {0};
    bool ok = json_parse(&doc, json, &limits, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    uint32_t list = ok ? json_get(&doc, 0, "documents") : JSON_NONE;
    ok = ok && json_type(&doc, list) == JSON_ARRAY;
    for (uint32_t i = ok ? json_first(&doc, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, list, i)) {
        if (out.n > 0)
            bytes_add_str(&out, "---\n");
        yaml_write(&doc, i, &out);
    }
    if (ok && !export_history_write(&doc, &out))
        (void)fprintf(
            stderr,
            "writ: warning: the older versions of schemas are left out, because the file would be "
            "too large for writ apply; "
            "writ check cannot validate transitive compatibility levels against this export\n");
    (void)fwrite(out.p, 1, out.n, stdout);
    bytes_free(&out);
    json_free(&doc);
    return ok ? CLI_DONE
              : cli_fail(CLI_UNREACHABLE, "the response is not a catalogue; check that this is the "
                                          "admin address of a Writ node");
}

static int export_for_team(struct cli *c)
{
    struct bytes json = {0};
    int rc = export_team_fetch(c, cli_value(c, "team"), &json);
    if (rc == 0 && c->format != CLI_JSON)
        (void)puts(EXPORT_TEAM_MARK
                   " Do not apply it: it may have only parts of other teams' documents.");
    if (rc == 0)
        rc = c->format == CLI_JSON ? output_value(c, bytes_slice(&json))
                                   : print_documents(bytes_slice(&json));
    bytes_free(&json);
    return rc;
}

int cli_export(struct cli *c)
{
    struct answer a;
    if (cli_value(c, "schemas"))
        return export_schemas(c);
    if (cli_value(c, "file") || cli_value(c, "parameter"))
        return cli_usage(c, "-f and --parameter require --schemas");
    if (cli_flag(c, "asyncapi"))
        return cli_export_asyncapi(c);
    if (cli_flag(c, "no-observed"))
        return cli_usage(c, "--no-observed requires --asyncapi");
    if (cli_flag(c, "services"))
        return cli_usage(c, "--services requires --asyncapi");
    if (cli_value(c, "topic"))
        return cli_usage(c, "--topic requires --asyncapi or --schemas; to print part of the "
                            "catalogue, use --team, or writ get topic NAME -o yaml");
    if (cli_value(c, "team"))
        return export_for_team(c);
    int rc = answer_get(c, "GET", "/v1/catalogue", NULL, &a);
    if (rc == 0)
        rc = c->format == CLI_JSON ? output_value(c, bytes_slice(&a.body))
                                   : print_documents(bytes_slice(&a.body));
    else if (a.status == 403)
        (void)fprintf(stderr, "writ: a team's member or token can run writ export --team TEAM\n");
    answer_free(&a);
    return rc;
}
