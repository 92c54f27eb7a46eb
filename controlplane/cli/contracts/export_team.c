#include "cli/contracts/contracts.h"

#include "base/json_read.h"
#include "base/json_write.h"
#include "cli/contracts/edition_choice.h"
#include "cli/internal.h"

/* In a cluster with an edition, a contract that has none states that, as in a whole export. */
static void put_team_document(const struct json_doc *doc, uint32_t document, bool has_edition,
                              struct json_writer *w)
{
    struct slice text = json_raw(doc, document);
    struct bytes pinned = {0};
    if (has_edition && json_string_is(doc, json_get(doc, document, "kind"), SLICE_LIT("Topic")) &&
        json_get(doc, document, "edition") == JSON_NONE) {
        bytes_add(&pinned, text.p, text.n - 1);
        bytes_add_str(&pinned, ",\"edition\":\"none\"}");
        text = bytes_slice(&pinned);
    }
    json_put_raw(w, text);
    bytes_free(&pinned);
}

/* Gives EDITION_NONE also if the cluster does not show its edition to the caller. */
static int fetch_edition(const struct cli *c, enum edition *edition)
{
    struct answer a;
    int rc = answer_any(c, "GET", "/v1/cluster", NULL, &a);
    *edition = rc == 0 && a.status == 200 ? cli_edition_of(a.json) : EDITION_NONE;
    if (rc == 0 && a.status != 403)
        rc = answer_check(&a);
    answer_free(&a);
    return rc;
}

/* Writes the document of each item that has one. */
static int put_listed_documents(const struct cli *c, const char *path, bool has_edition,
                                struct json_writer *w)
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
                put_team_document(&doc, document, has_edition, w);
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
    enum edition edition = EDITION_NONE;
    if (rc == 0)
        rc = fetch_edition(c, &edition);
    bytes_add_str(&topics, "/v1/topics");
    query_add(&topics, "team", team);
    const char *const lists[] = {"/v1/teams", "/v1/policies", bytes_cstr(&topics), "/v1/producers"};
    json_writer_init(&w, json);
    json_begin_object(&w);
    if (edition != EDITION_NONE)
        json_member_int(&w, "edition", edition);
    json_member_cstr(&w, "team", team);
    json_name(&w, "documents");
    json_begin_array(&w);
    for (size_t i = 0; i < sizeof lists / sizeof *lists && rc == 0; i++)
        rc = put_listed_documents(c, lists[i], edition != EDITION_NONE, &w);
    json_end_array(&w);
    json_end_object(&w);
    bytes_free(&own);
    bytes_free(&topics);
    return rc;
}
