/* The one binary: the node and its own tools here, everything that speaks the admin API in the room
 * cli. */
#include "admin/sock.h"
#include "base/json.h"
#include "base/version.h"
#include "commands/backup/backup.h"
#include "commands/records/admin.h"
#include "commands/records/cut.h"
#include "commands/records/operation.h"
#include "commands/records/plan.h"
#include "commands/records/read.h"
#include "commands/records/send.h"
#include "commands/records/sizes.h"
#include "commands/recover/recover.h"
#include "commands/survey/command.h"
#include "disk/folder.h"
#include "main/check.h"
#include "main/conf.h"
#include "main/conf_parts.h"
#include "main/dev/command.h"
#include "main/dev/directory.h"
#include "main/init.h"
#include "main/offline.h"
#include "main/serve.h"
#include "os/owner.h"

#include <stdio.h>
#include <string.h>

enum { EXIT_REFUSED = 1, EXIT_USAGE = 2, EXIT_UNREACHABLE = 3 };

static int complain(const char *command, const struct err *err, int status)
{
    fprintf(stderr, "writ %s: %s\n", command, err->msg);
    return status;
}

static int print(struct bytes *text)
{
    bool ok = fwrite(text->p, 1, text->n, stdout) == text->n && fflush(stdout) == 0;
    bytes_free(text);
    return ok ? 0 : EXIT_REFUSED;
}

static bool wants_help(int argc, char **argv)
{
    for (int i = 0; i < argc; i++)
        if (!strcmp(argv[i], "--help") || !strcmp(argv[i], "-h"))
            return true;
    return false;
}

static int run_serve(int argc, char **argv)
{
    struct config config;
    struct err err;
    if (wants_help(argc, argv)) {
        struct bytes text = {0};
        conf_help(&text);
        return print(&text);
    }
    conf_defaults(&config);
    struct conf_host host = conf_this_host();
    if (conf_args(&config, argc, argv, &err) || conf_settle(&config, &host, &err))
        return complain("serve", &err, EXIT_USAGE);
    if (dev_directory_refuse(config.data, &err))
        return complain("serve", &err, EXIT_REFUSED);
    owner_adopt(config.data, "node.json");
    return serve(&config);
}

static int print_config(const char *what)
{
    struct bytes text = {0};
    if (!strcmp(what, "markdown")) {
        conf_markdown(CONF_PAGE_ALL, &text);
    } else if (!strcmp(what, "markdown-node")) {
        conf_markdown(CONF_PAGE_NODE, &text);
    } else if (!strcmp(what, "markdown-tuning")) {
        conf_markdown(CONF_PAGE_TUNING, &text);
    } else if (!strcmp(what, "sample")) {
        conf_sample(&text);
    } else {
        fprintf(stderr, "writ check-config: --print takes markdown or sample\n");
        return EXIT_USAGE;
    }
    return print(&text);
}

static int check_directory(const struct config *c, struct err *err)
{
    char cluster_id[FOLDER_CLUSTER_ID_MAX + 1];
    int64_t node;
    folder_peek(c->data, &node, cluster_id);
    if ((node && c->node && c->node != node) ||
        (*cluster_id && *c->cluster_id && strcmp(c->cluster_id, cluster_id) != 0))
        return err_set(
            err, ERR_CONFLICT,
            "%s belongs to node %lld of cluster %s, but node or cluster-id names another", c->data,
            (long long)node, cluster_id);
    return 0;
}

/* Prints the data directory of a node with these flags, and fails if it could not start. */
static int print_data(int argc, char **argv)
{
    struct config config;
    struct err err;
    conf_defaults(&config);
    struct conf_host host = conf_this_host();
    if (conf_args(&config, argc, argv, &err) || conf_settle(&config, &host, &err) ||
        check_directory(&config, &err))
        return complain("check-config", &err, EXIT_REFUSED);
    printf("%s\n", config.data);
    return 0;
}

/* As the node would see it; a configuration that cannot start a node still has this path. */
static int print_data_of_file(const char *path)
{
    struct config config;
    struct bytes text = {0};
    struct err err;
    conf_defaults(&config);
    struct conf_host host = conf_this_host();
    if (conf_load(&config, path, &err) || conf_complete(&config, &host, &err))
        return complain("check-config", &err, EXIT_REFUSED);
    if (*config.data)
        bytes_printf(&text, "%s\n", config.data);
    return text.n ? print(&text) : 0;
}

static int run_check_config(int argc, char **argv)
{
    struct bytes problems = {0}, warnings = {0};
    if (argc == 2 && !strcmp(argv[0], "--print"))
        return print_config(argv[1]);
    if (argc >= 2 && !strcmp(argv[0], "--print-data") && !strcmp(argv[1], "--"))
        return print_data(argc - 2, argv + 2);
    if (argc == 2 && !strcmp(argv[0], "--print-data"))
        return print_data_of_file(argv[1]);
    if (argc != 1 || wants_help(argc, argv)) {
        fprintf(stderr,
                "usage: writ check-config FILE\n"
                "       writ check-config --print sample|markdown\n"
                "       writ check-config --print-data FILE\n"
                "       writ check-config --print-data -- FLAG...\n"
                "Lists all errors in a configuration file and the WRIT_ variables; the exit\n"
                "code is 1 if there are any.\n"
                "--print-data prints the setting data. With the flags of writ serve, it fails if\n"
                "the node would reject them.\n");
        return argc == 1 ? 0 : EXIT_USAGE;
    }
    size_t n = conf_examine(argv[0], &problems, &warnings);
    for (const char *line = bytes_cstr(&warnings); *line; line += strcspn(line, "\n") + 1)
        fprintf(stderr, "writ check-config: %s: warning: %.*s\n", argv[0], (int)strcspn(line, "\n"),
                line);
    bytes_free(&warnings);
    for (const char *line = bytes_cstr(&problems); *line; line += strcspn(line, "\n") + 1)
        fprintf(stderr, "writ check-config: %.*s\n", (int)strcspn(line, "\n"), line);
    bytes_free(&problems);
    if (n > 1)
        fprintf(stderr, "writ check-config: %zu errors\n", n);
    if (!n)
        printf("%s is valid\n", argv[0]);
    return n ? EXIT_REFUSED : 0;
}

static int run_local_status(const char *data)
{
    struct bytes text = {0};
    struct err err;
    int rc = sock_ask(data, &text, &err);
    if (!rc && !cli_status_local(bytes_slice(&text)))
        return print(&text);
    bytes_free(&text);
    return !rc ? 0 : complain("status", &err, EXIT_UNREACHABLE);
}

static int run_read(struct cli *c)
{
    const char *from = cli_value(c, "from");
    bool follows = cli_flag(c, "follow") || (from && !strcmp(from, "end"));
    if (cli_flag(c, "discarded"))
        return follows ? cli_usage(c, "--discarded has no new records to follow")
                       : alone_run_discarded(c, read_run);
    return follows ? read_run(c) : alone_run(c, read_run, c->argument[0]);
}

static int run_backup(struct cli *c)
{
    bool needs_no_node = cli_flag(c, "verify") || cli_value(c, "erasures");
    return needs_no_node ? backup_run(c) : alone_run(c, backup_run, NULL);
}

/* These commands parse their own arguments and print their own help. */
static bool is_node_command(const char *name)
{
    return !strcmp(name, "serve") || !strcmp(name, "init") || !strcmp(name, "check-config");
}

int main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";
    char help[] = "--help", *asks_help[] = {argv[0], argc == 3 ? argv[2] : NULL, help, NULL};
    serve_keep_cores_empty();
    if (argc == 3 && !strcmp(command, "help") && is_node_command(argv[2])) {
        command = argv[2];
        argv = asks_help;
    }
    if (!strcmp(command, "serve"))
        return run_serve(argc - 2, argv + 2);
    if (!strcmp(command, "run-operation"))
        return operation_main(argc, argv);
    if (!strcmp(command, "init"))
        return init_run(argc - 2, argv + 2);
    if (!strcmp(command, "check-config"))
        return run_check_config(argc - 2, argv + 2);
    if (!strcmp(command, "status") && argc == 4 && !strcmp(argv[2], "--data"))
        return run_local_status(argv[3]);
    if (!strcmp(command, "version") || !strcmp(command, "--version")) {
        printf("writ %s\nbuild %s\n", writ_version, writ_build);
        return 0;
    }
    static const struct cli_tool tools[] = {{"plan", plan_run},
                                            {"check", check_run},
                                            {"dev", dev_run},
                                            {"delete", delete_run},
                                            {"backup", run_backup},
                                            {"restore", restore_run},
                                            {"topic repair", repair_run},
                                            {"registry import", registry_import_run},
                                            {"link import", link_import_run},
                                            {"redrive", redrive_run},
                                            {"read", run_read},
                                            {"send", send_run},
                                            {"recover", recover_run},
                                            {"survey", survey_run},
                                            {"link failover", link_failover_run},
                                            {"link promote", link_promote_run},
                                            {"link resync", link_resync_run},
                                            {"topic cut", cut_run},
                                            {"get", sizes_get_run},
                                            {"group records", group_records_run},
                                            {"group rename", group_rename_run},
                                            {"group reset", group_reset_run},
                                            {"transaction list", transaction_list_run},
                                            {"transaction abort", transaction_abort_run}};
    return cli_main_with(argc, argv, tools, sizeof tools / sizeof *tools);
}
