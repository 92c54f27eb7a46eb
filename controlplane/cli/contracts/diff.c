/* Finds documents that the cluster has but the input lacks. A directory is responsible for the
 * teams that it names: their topics and producers are compared, and all policies if it contains
 * any. Other teams' documents are not differences. A single file is responsible for the teams
 * that it defines, or otherwise only for its own documents. */
#include "base/arena.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/map.h"
#include "cli/contracts/load.h"
#include "cli/internal.h"

#include <sys/stat.h>

/* Indexes the input documents by kind and name, and by kind alone. There may be thousands. */
struct index {
    struct map names;
    struct arena arena;
};

static struct slice key_of(struct index *x, const char *kind, const char *name)
{
    return slice_str(arena_printf(&x->arena, "%s/%s", kind, name));
}

static void index_open(struct index *x, const cJSON *documents)
{
    const cJSON *d;
    map_init(&x->names, 0);
    arena_init(&x->arena, 0);
    cJSON_ArrayForEach(d, documents)
    {
        map_put(&x->names, key_of(x, answer_text(d, "kind"), answer_text(d, "name")), x);
        map_put(&x->names, key_of(x, answer_text(d, "kind"), ""), x);
    }
}

static void index_close(struct index *x)
{
    map_free(&x->names);
    arena_free(&x->arena);
}

static bool has(struct index *x, const char *kind, const char *name)
{
    return map_get(&x->names, key_of(x, kind, name)) != NULL;
}

static bool is_folder(const struct cli *c)
{
    struct stat st;
    const char *path;
    for (size_t i = 0; (path = cli_value_at(c, "file", i)) != NULL; i++) {
        if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
            return true;
    }
    return false;
}

/* The set of teams for which the input is responsible. */
static cJSON *teams_of(const cJSON *documents, bool folder)
{
    cJSON *teams = cJSON_CreateObject();
    const cJSON *d;
    cJSON_ArrayForEach(d, documents)
    {
        bool described = strcmp(answer_text(d, "kind"), "Team") == 0;
        const char *team = described ? answer_text(d, "name")
                           : folder  ? answer_text(d, "team")
                                     : "";
        if (team[0] != '\0' && cJSON_GetObjectItemCaseSensitive(teams, team) == NULL)
            cJSON_AddTrueToObject(teams, team);
    }
    return teams;
}

/* Appends {"kind","name"} for each listed document that the input lacks. */
static int compare(const struct cli *c, const char *path, const char *kind, struct index *x,
                   const cJSON *teams, struct bytes *out)
{
    struct bytes list = {0};
    int rc = answer_list(c, path, &list);
    cJSON *items = rc == 0 ? cJSON_ParseWithLength((const char *)list.p, list.n) : NULL;
    const cJSON *item;
    cJSON_ArrayForEach(item, items)
    {
        const cJSON *document = cJSON_GetObjectItemCaseSensitive(item, "document");
        const char *name = answer_text(item, "name"), *team = answer_text(document, "team");
        if (team[0] == '\0') /* a team's own Policy */
            team = answer_text(item, "author_team");
        bool ours = teams == NULL || cJSON_GetObjectItemCaseSensitive(teams, team) != NULL;
        if (!cJSON_IsObject(document) || !ours || has(x, kind, name))
            continue;
        struct json_writer w;
        if (out->n > 0)
            bytes_add_u8(out, ',');
        json_writer_init(&w, out);
        json_begin_object(&w);
        json_member_cstr(&w, "kind", kind);
        json_member_cstr(&w, "name", name);
        json_end_object(&w);
    }
    cJSON_Delete(items);
    bytes_free(&list);
    return rc;
}

/* A directory that has Policies of teams, and none of the administrators', is responsible only for
 * those of its teams. */
static int compare_policies(const struct cli *c, struct index *x, const cJSON *teams,
                            struct bytes *out)
{
    static const struct json_limits limits = {.max_depth = 128};
    struct bytes list = {0};
    struct json_doc doc = {0};
    bool has_teams = false, has_administrators = false;
    int rc = answer_list(c, "/v1/policies", &list);
    if (rc == 0 && json_parse(&doc, bytes_slice(&list), &limits, NULL) == 0) {
        JSON_EACH (i, &doc, 0) {
            struct slice team =
                json_string_or_null(&doc, json_get(&doc, i, "author_team"), &x->arena);
            bool is_in_input =
                has(x, "Policy", json_cstr(&doc, json_get(&doc, i, "name"), &x->arena));
            has_teams |= is_in_input && team.n > 0;
            has_administrators |= is_in_input && team.n == 0;
        }
    }
    if (rc == 0)
        rc = compare(c, "/v1/policies", "Policy", x,
                     has_teams && !has_administrators ? teams : NULL, out);
    json_free(&doc);
    bytes_free(&list);
    return rc;
}

int diff_lacking(const struct cli *c, const struct documents *d, struct bytes *out)
{
    struct bytes text = {0};
    bytes_printf(&text, "[%.*s]", SLICE_FMT(bytes_slice(&d->json)));
    cJSON *documents = cJSON_ParseWithLength((const char *)text.p, text.n);
    struct index x;
    bool folder = is_folder(c);
    index_open(&x, documents);
    cJSON *teams = teams_of(documents, folder);
    const cJSON *team;
    int rc = 0;
    cJSON_ArrayForEach(team, teams)
    {
        struct bytes path = {0};
        bytes_add_str(&path, "/v1/topics");
        query_add(&path, "team", team->string);
        if (rc == 0)
            rc = compare(c, bytes_cstr(&path), "Topic", &x, teams, out);
        bytes_free(&path);
    }
    if (rc == 0 && teams->child != NULL)
        rc = compare(c, "/v1/producers", "Producer", &x, teams, out);
    if (rc == 0 && folder && has(&x, "Policy", ""))
        rc = compare_policies(c, &x, teams, out);
    if (rc == 0 && folder && has(&x, "Grant", ""))
        rc = compare(c, "/v1/grants", "Grant", &x, NULL, out);
    if (rc == 0 && folder && has(&x, "Quota", ""))
        rc = compare(c, "/v1/quotas", "Quota", &x, NULL, out);
    if (rc == 0 && folder && has(&x, "Link", ""))
        rc = compare(c, "/v1/links", "Link", &x, NULL, out);
    if (rc == 0 && has(&x, "Webhook", ""))
        rc = compare(c, "/v1/webhooks", "Webhook", &x, teams, out);
    index_close(&x);
    cJSON_Delete(teams);
    cJSON_Delete(documents);
    bytes_free(&text);
    return rc;
}
