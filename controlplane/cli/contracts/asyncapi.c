/* The catalogue as an AsyncAPI document. */
#include "cli/internal.h"

int cli_export_asyncapi(struct cli *c)
{
    struct answer a;
    struct bytes path = {0};
    bool json = c->format == CLI_JSON;
    if (cli_flag(c, "services") && cli_flag(c, "no-observed"))
        return cli_usage(c, "--services cannot be combined with --no-observed");
    bytes_add_str(&path, json ? "/v1/asyncapi.json" : "/v1/asyncapi.yaml");
    query_add(&path, "team", cli_value(c, "team"));
    query_add(&path, "topic", cli_value(c, "topic"));
    query_add(&path, "observed", cli_flag(c, "no-observed") ? "false" : NULL);
    query_add(&path, "services", cli_flag(c, "services") ? "true" : NULL);
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && a.status != 200)
        rc = answer_tell(&a);
    else if (rc == 0 && json)
        rc = output_value(c, bytes_slice(&a.body));
    else if (rc == 0)
        (void)fwrite(a.body.p, 1, a.body.n, stdout);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}
