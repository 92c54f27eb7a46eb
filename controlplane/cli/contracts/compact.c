/* writ topic compact: enables compaction for topics created before Writ supported it. */
#include "cli/internal.h"

static int say(struct cli *c, const char *topic)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, topic);
    bytes_add_str(&path, "/compact");
    int rc = answer_get(c, "POST", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)printf("Topic %s is compacted from now on.\n", topic);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* Continues with the remaining topics if one is rejected. */
static int say_all(struct cli *c)
{
    struct bytes items = {0};
    const cJSON *t;
    int said = 0, rc = answer_list(c, "/v1/topics", &items);
    cJSON *list = rc == 0 ? cJSON_ParseWithLength((const char *)items.p, items.n) : NULL;
    cJSON_ArrayForEach(t, list)
    {
        if (strcmp(answer_text(t, "compaction"), "held") != 0)
            continue;
        int one = say(c, answer_text(t, "name"));
        rc = rc != 0 ? rc : one;
        said++;
    }
    if (rc == 0 && said == 0 && c->format == CLI_TABLE)
        (void)printf("No topics are waiting for compaction to be enabled.\n");
    cJSON_Delete(list);
    bytes_free(&items);
    return rc;
}

int cli_topic_compact(struct cli *c)
{
    if (cli_flag(c, "all") == (c->arguments_n > 0))
        return cli_usage(c, "specify either one topic or --all");
    return c->arguments_n > 0 ? say(c, c->argument[0]) : say_all(c);
}
