#include "commands/records/operation.h"

#include "apiclient/request_id.h"
#include "cli/terminal.h"
#include "commands/records/admin.h"
#include "commands/records/read.h"
#include "commands/records/sample.h"

#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { PROGRESS_FD = 3 };

static const struct cli_option sample_options[] = {{"records", 0, "N", "records to validate"}, {0}};
static const struct cli_command sample_command = {
    .path = "sample", .arguments = "TOPIC", .least = 1, .most = 1, .options = sample_options};

static void put_sampled_rules(const struct sample_report *report, struct json_writer *w)
{
    json_name(w, "rules");
    json_begin_array(w);
    for (size_t i = 0; i < report->rules_n; i++) {
        const struct sample_rule *rule = &report->rule[i];
        json_begin_object(w);
        json_member_cstr(w, "rule", rule->id);
        json_member_known(w, "failed", rule->tried ? rule->failed : -1);
        json_member_text(w, "detail", bytes_slice(&rule->summary));
        json_end_object(w);
    }
    json_end_array(w);
}

static int print_sample(struct cli *c, struct document *contract)
{
    struct bytes text = {0};
    struct json_writer w;
    const char *records = cli_value(c, "records");
    struct policy_list policies = {0};
    struct sample_report report = {0};
    int rc = policy_list_load(&policies, c);
    if (rc == 0)
        rc =
            sample_topic(c, contract, &policies, records ? strtoul(records, NULL, 10) : 1, &report);
    if (rc == 0) {
        json_writer_init(&w, &text);
        json_begin_object(&w);
        json_member_cstr(&w, "topic", c->argument[0]);
        json_member_int(&w, "refused", report.refused);
        json_member_text(&w, "detail", bytes_slice(&report.summary));
        if (report.shown.n)
            json_member_text(&w, "personal", slice_of(report.shown.p, report.shown.n - 1));
        if (report.rules_n)
            put_sampled_rules(&report, &w);
        json_end_object(&w);
        rc = output_value(c, bytes_slice(&text));
    }
    sample_report_free(&report);
    policy_list_free(&policies);
    bytes_free(&text);
    return rc;
}

/* The document does not pass through the loader of `writ plan`, which would open the files that it
 * names. */
static int run_sample(struct cli *c, struct slice document)
{
    struct document_errors errors = {0};
    struct json_doc doc = {0};
    struct document *contract =
        json_parse(&doc, document, NULL, NULL) == 0 ? document_parse(&doc, 0, &errors) : NULL;
    int rc = contract && contract->kind == DOCUMENT_TOPIC
                 ? print_sample(c, contract)
                 : cli_fail(CLI_USAGE, "the input is not a contract");
    document_free(contract);
    document_errors_free(&errors);
    json_free(&doc);
    return rc;
}

static const struct cli_command *command_of(const char *kind)
{
    size_t n;
    const struct cli_command *list = cli_commands(&n);
    const char *path = strcmp(kind, "redrive") == 0   ? "redrive"
                       : strcmp(kind, "reset") == 0   ? "group reset"
                       : strcmp(kind, "records") == 0 ? "group records"
                                                      : "";
    for (size_t i = 0; i < n; i++)
        if (strcmp(list[i].path, path) == 0)
            return &list[i];
    return strcmp(kind, "sample") == 0 ? &sample_command : NULL;
}

static void read_input(struct bytes *out)
{
    uint8_t piece[4096];
    for (ssize_t n; (n = read(STDIN_FILENO, piece, sizeof piece)) > 0;)
        bytes_add(out, piece, (size_t)n);
}

/* When memory runs out, the kernel must end this process and not the node. */
static void yield_memory(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    (void)file_write_all(fd, SLICE_LIT("1000"));
    (void)close(fd);
}

static int run(struct cli *c, const char *directory, struct slice input)
{
    const uint8_t *end = slice_find(input, '\n');
    if (!end)
        return cli_fail(CLI_USAGE, "the input has no token");
    size_t n = (size_t)(end - input.p);
    const uint8_t *space = slice_find(slice_of(input.p, n), ' ');
    size_t token_n = space ? (size_t)(space - input.p) : n;
    if (space)
        client_set_request_id(slice_of(space + 1, n - token_n - 1));
    int rc = context_delegate(c->target, directory, slice_of(input.p, token_n));
    if (rc != 0)
        return rc;
    c->format = CLI_JSON;
    if (c->command == &sample_command)
        return run_sample(c, slice_of(end + 1, input.n - n - 1));
    if (strcmp(c->command->path, "group records") == 0)
        return group_records_run(c);
    return strcmp(c->command->path, "redrive") == 0 ? redrive_run_operation(c) : group_reset_run(c);
}

int operation_main(int argc, char **argv)
{
    struct client_target target = {0};
    struct cli c = {.target = &target, .command = argc > 3 ? command_of(argv[3]) : NULL};
    struct bytes input = {0};
    closefrom(PROGRESS_FD + 1); /* the node's sockets must close when the node does */
    if (!c.command || sodium_init() < 0)
        return cli_fail(CLI_USAGE, "run-operation is started only by a node");
    yield_memory();
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    progress_report_to(PROGRESS_FD);
    read_input(&input);
    int rc = cli_parse(&c, argc - 4, argv + 4);
    if (rc == 0)
        rc = run(&c, argv[2], bytes_slice(&input));
    bytes_free(&input);
    return rc;
}
