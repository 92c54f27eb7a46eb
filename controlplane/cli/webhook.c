#include "cli/webhook.h"

#include "cli/internal.h"
#include "os/files.h"

#include <stdlib.h>
#include <time.h>

enum { SECRET_LINE_BYTES = 256, STATES_MAX_S = 5 };

static int call(struct cli *c, const char *method, const char *name, const char *what,
                const struct bytes *body, struct answer *out)
{
    struct bytes path = {0};
    kind_path(&path, "webhooks", name);
    bytes_add_str(&path, what);
    int rc = answer_get(c, method, bytes_cstr(&path), body, out);
    bytes_free(&path);
    return rc;
}

/* ---- describe ---- */

static void print_fields(const cJSON *object, const struct column *field, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const cJSON *member = output_member(object, field[i].path);
        struct bytes text = {0};
        output_cell(object, field[i].path, &text);
        if (member != NULL && !cJSON_IsNull(member))
            (void)printf("%-14s%s\n", field[i].title, bytes_cstr(&text));
        bytes_free(&text);
    }
}

static void print_attempts(const char *title, const cJSON *attempts)
{
    static const struct column columns[] = {
        {"TIME", "time"},       {"PARTITION", "partition"},     {"OFFSET", "offset"},
        {"RECORDS", "records"}, {"ATTEMPT", "attempt"},         {"STATUS", "status"},
        {"OUTCOME", "outcome"}, {"DURATION_MS", "duration_ms"}, {"WHY", "error"}};
    if (cJSON_GetArraySize(attempts) == 0)
        return;
    (void)printf("\n%s\n", title);
    output_table(attempts, columns, sizeof columns / sizeof columns[0]);
}

static void print_webhook(const cJSON *webhook)
{
    static const struct column fields[] = {{"Webhook:", "name"},
                                           {"Team:", "document.team"},
                                           {"Topic:", "document.topic"},
                                           {"URL:", "document.url"},
                                           {"Format:", "document.format"},
                                           {"Ordering:", "document.ordering"},
                                           {"Group:", "status.group"},
                                           {"Node:", "status.node"},
                                           {"State:", "status.state"},
                                           {"Reason:", "status.reason"},
                                           {"Next attempt:", "status.next_attempt"},
                                           {"Lag:", "status.lag"},
                                           {"In flight:", "status.in_flight"},
                                           {"Delivered:", "status.delivered"},
                                           {"Failed:", "status.failed"},
                                           {"Filtered:", "status.filtered"}};
    print_fields(webhook, fields, sizeof fields / sizeof fields[0]);
    print_attempts("Last attempts", output_member(webhook, "status.attempts"));
    print_attempts("Last failures", output_member(webhook, "status.failures"));
}

int cli_describe_webhook(struct cli *c, const char *name)
{
    struct answer webhook, status = {0};
    int rc = call(c, "GET", name, "", NULL, &webhook);
    if (rc == 0)
        rc = call(c, "GET", name, "/status", NULL, &status);
    if (rc == 0)
        cJSON_AddItemReferenceToObject(webhook.json, "status", status.json);
    if (rc == 0 && c->format == CLI_TABLE) {
        print_webhook(webhook.json);
    } else if (rc == 0) {
        char *text = cJSON_PrintUnformatted(webhook.json);
        rc = output_value(c, slice_str(text));
        cJSON_free(text);
    }
    answer_free(&webhook);
    answer_free(&status);
    return rc;
}

/* ---- secret, test, resume ---- */

static int write_rotation(struct cli *c, struct bytes *body)
{
    char line[SECRET_LINE_BYTES];
    struct json_writer w;
    json_writer_init(&w, body);
    json_begin_object(&w);
    if (cli_value(c, "keep") != NULL)
        json_member_cstr(&w, "keep", cli_value(c, "keep"));
    if (cli_flag(c, "set")) {
        if (fgets(line, sizeof line, stdin) == NULL)
            return cli_usage(c, "--set reads the secret from standard input, which is empty");
        line[strcspn(line, "\r\n")] = '\0';
        json_member_cstr(&w, "secret", line);
    }
    json_end_object(&w);
    return 0;
}

int cli_webhook_secret(struct cli *c)
{
    struct bytes body = {0};
    struct answer a = {0};
    bool rotates = cli_flag(c, "rotate") || cli_flag(c, "set");
    if (!rotates && cli_value(c, "keep") != NULL)
        return cli_usage(c, "--keep requires --rotate or --set");
    int rc = rotates ? write_rotation(c, &body) : 0;
    if (rc == 0)
        rc = call(c, rotates ? "POST" : "GET", c->argument[0], "/secret", rotates ? &body : NULL,
                  &a);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0) {
        (void)printf("%s\n", answer_text(a.json, cli_flag(c, "public") ? "public_key" : "secret"));
        if (cJSON_IsString(output_member(a.json, "old_until")))
            (void)fprintf(stderr, "Requests are also signed with the previous keys until %s.\n",
                          answer_text(a.json, "old_until"));
    }
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int cli_webhook_test(struct cli *c)
{
    struct answer a;
    int rc = call(c, "POST", c->argument[0], "/test", NULL, &a);
    bool delivered = rc == 0 && cJSON_IsTrue(output_member(a.json, "delivered"));
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (delivered)
        (void)printf("The test was delivered: status %.0f after %.0f ms.\n",
                     cJSON_GetNumberValue(output_member(a.json, "status")),
                     cJSON_GetNumberValue(output_member(a.json, "duration_ms")));
    if (rc == 0 && !delivered)
        rc = cli_fail(CLI_REFUSED, "the test was not delivered: %s", answer_text(a.json, "error"));
    answer_free(&a);
    return rc;
}

int cli_webhook_resume(struct cli *c)
{
    struct answer a;
    int rc = call(c, "POST", c->argument[0], "/resume", NULL, &a);
    if (rc == 0)
        (void)printf("Resumed Webhook %s.\n", c->argument[0]);
    answer_free(&a);
    return rc;
}

int cli_webhook_pause(struct cli *c)
{
    struct answer a;
    int rc = call(c, "POST", c->argument[0], "/pause", NULL, &a);
    if (rc == 0)
        (void)printf("Paused Webhook %s.\n", c->argument[0]);
    answer_free(&a);
    return rc;
}

/* ---- headers ---- */

struct header_list {
    struct json_writer *writer;
    size_t n;
};

static int put_header_line(void *arg, struct slice line, struct err *err)
{
    struct header_list *list = arg;
    (void)err;
    json_put_string(list->writer, line);
    list->n++;
    return 0;
}

static int set_headers(struct cli *c)
{
    struct bytes body = {0};
    struct json_writer w;
    struct answer a = {0};
    struct header_list list = {.writer = &w};
    struct err err = {0};
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_name(&w, "headers");
    json_begin_array(&w);
    int rc = 0;
    if (cli_flag(c, "set") && file_read_lines("-", put_header_line, &list, &err) != 0)
        rc = cli_fail(CLI_USAGE, "%s", err.msg);
    json_end_array(&w);
    json_end_object(&w);
    if (rc == 0)
        rc = (list.n == 0) != cli_flag(c, "clear")
                 ? cli_usage(c, "use either --set with headers on standard input, or --clear")
                 : call(c, "PUT", c->argument[0], "/headers", &body, &a);
    if (rc == 0)
        (void)printf("%s the headers of Webhook %s.\n", list.n ? "Set" : "Removed", c->argument[0]);
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int cli_webhook_headers(struct cli *c)
{
    struct answer a;
    if (cli_flag(c, "set") || cli_flag(c, "clear"))
        return set_headers(c);
    int rc = call(c, "GET", c->argument[0], "/secret", NULL, &a);
    const cJSON *line, *lines = rc == 0 ? output_member(a.json, "headers") : NULL;
    cJSON_ArrayForEach(line, lines)
    {
        if (cJSON_IsString(line))
            (void)printf("%s\n", line->valuestring);
    }
    answer_free(&a);
    return rc;
}

/* ---- Deletion ---- */

void cli_tell_webhook_deleted(const char *name)
{
    (void)fflush(stdout);
    (void)fprintf(
        stderr,
        "The webhook's group keeps its position; writ delete group webhook.%s removes it.\n", name);
}

void cli_tell_pruned_webhooks(const cJSON *changes)
{
    for (const cJSON *x = changes != NULL ? changes->child : NULL; x != NULL; x = x->next)
        if (strcmp(answer_text(x, "action"), "delete") == 0 &&
            strcmp(answer_text(x, "kind"), "Webhook") == 0)
            cli_tell_webhook_deleted(answer_text(x, "name"));
}

/* ---- The states of many ---- */

/* The states only add to another command's output, so they must not delay it for long or make it
 * seem to have failed. */
static bool get_briefly(struct cli *c, const char *path, struct answer *a)
{
    struct err err = {0};
    int64_t timeout_ms = c->target->answer_timeout_ms;
    c->target->answer_timeout_ms = STATES_MAX_S * INT64_C(1000);
    int rc = answer_fetch(c->target, "GET", path, NULL, a, &err);
    c->target->answer_timeout_ms = timeout_ms;
    return rc == 0 && a->status == 200;
}

static void tell_state(struct cli *c, const char *name)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "webhooks", name);
    bytes_add_str(&path, "/status");
    if (!get_briefly(c, bytes_cstr(&path), &a))
        (void)fprintf(stderr, "Webhook %s: its state is unknown\n", name);
    else if (strcmp(answer_text(a.json, "state"), "active") != 0)
        (void)fprintf(stderr, "Webhook %s: %s (%s)\n", name, answer_text(a.json, "state"),
                      answer_text(a.json, "reason"));
    answer_free(&a);
    bytes_free(&path);
}

void cli_tell_webhook_states(struct cli *c, const cJSON *webhooks)
{
    time_t until = time(NULL) + STATES_MAX_S;
    const cJSON *w = webhooks != NULL ? webhooks->child : NULL;
    (void)fflush(stdout);
    for (; w != NULL && time(NULL) < until; w = w->next)
        tell_state(c, answer_text(w, "name"));
    if (w != NULL)
        (void)fprintf(stderr,
                      "The webhooks from %s on were not checked in time; "
                      "use writ get webhooks --prefix.\n",
                      answer_text(w, "name"));
}

void cli_tell_all_webhook_states(struct cli *c)
{
    struct answer a;
    if (get_briefly(c, "/v1/webhooks?limit=1000", &a))
        cli_tell_webhook_states(c, output_member(a.json, "items"));
    answer_free(&a);
}
