#include "commands/restore/restore_hold.h"

#include "commands/backup/backup.h"
#include "commands/restore/restore.h"

int restore_hold_open(const struct cli *c)
{
    struct answer a = {0};
    if (c->arguments_n > 0 || cli_flag(c, "hold") || cli_flag(c, "give-up") ||
        cli_flag(c, "dry-run") || cli_flag(c, "beside") || cli_value(c, "topic") != NULL)
        return cli_usage(c, "--open opens everything that is held, and takes no backup or options");
    int exit = answer_get(c, "DELETE", "/v1/restore/hold", NULL, &a);
    if (exit == 0)
        (void)puts(cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "was_held"))
                       ? "Opened: clients are admitted under the current contracts and Grants."
                       : "Nothing was held.");
    answer_free(&a);
    return exit;
}

/* A cluster of an earlier release has neither the route nor holds. */
bool restore_hold_tell(const struct cli *c)
{
    struct answer a = {0};
    bool is_held = answer_any(c, "GET", "/v1/restore/hold", NULL, &a) == 0 &&
                   cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(a.json, "held"));
    const char *scope = answer_text(a.json, "cluster");
    if (is_held)
        (void)fprintf(stderr,
                      "%s. Repeat the changes of contracts and Grants, the revocations and the "
                      "erasures since the backup. Then run writ restore --open.\n",
                      strcmp(scope, "all") == 0 ? "The cluster is held, and clients are kept out"
                      : strcmp(scope, "refusing") == 0
                          ? "Topics with \"stale: refuse\" are held, and cannot be read"
                          : "Restored topics are held, because of --hold or \"stale: refuse\"");
    answer_free(&a);
    return is_held;
}
