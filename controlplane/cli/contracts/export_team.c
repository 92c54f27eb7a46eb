#include "cli/contracts/contracts.h"

#include "base/json_read.h"
#include "base/json_write.h"
#include "cli/internal.h"

/* Writes the document of each item that has one. */
static int put_listed_documents(const struct cli *c, const char *path, struct json_writer *w)
{
    static const struct json_limits limits = {.max_depth = 128};
    struct bytes items = {0};
    struct json_doc doc = {0};
    int rc = answer_list(c, path, &items);
    if (rc == 0 && json_parse(&doc, bytes_slice(&items), &limits, NULL) != 0)
        rc = cli_fail(CLI_UNREACHABLE, "the response to %s is not a list of documents", path);
    if (rc == 0) {
        JSON_EACH (i, &doc, 0) {
            uint32_t document = json_get(&doc, i, "document");
            if (json_type(&doc, document) == JSON_OBJECT)
                json_put_raw(w, json_raw(&doc, document));
        }
    }
    json_free(&doc);
    bytes_free(&items);
    return rc;
}

int export_team_fetch(const struct cli *c, const char *team, struct bytes *json)
{
    struct bytes own = {0}, topics = {0};
    struct answer a;
    struct json_writer w;
    /* A misspelt team would give a baseline without contracts, against which everything passes. */
    bytes_add_str(&own, "/v1/teams");
    path_add(&own, team);
    int rc = answer_get(c, "GET", bytes_cstr(&own), NULL, &a);
    answer_free(&a);
    bytes_add_str(&topics, "/v1/topics");
    query_add(&topics, "team", team);
    query_add(&topics, "stated", "true");
    const char *const lists[] = {"/v1/teams", "/v1/policies", bytes_cstr(&topics), "/v1/producers"};
    json_writer_init(&w, json);
    json_begin_object(&w);
    json_member_cstr(&w, "team", team);
    json_name(&w, "documents");
    json_begin_array(&w);
    for (size_t i = 0; i < sizeof lists / sizeof *lists && rc == 0; i++)
        rc = put_listed_documents(c, lists[i], &w);
    json_end_array(&w);
    json_end_object(&w);
    bytes_free(&own);
    bytes_free(&topics);
    return rc;
}
