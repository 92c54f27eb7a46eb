/* writ doctor --bundle: one JSON file for a bug report, without secrets and records.
 *
 * Messages can quote a record, a credential or another server's response. The texts of log lines
 * and of the status are therefore copied only if they are on a list here. */
#include "cli/findings/doctor.h"

#include "base/uri_secrets.h"
#include "base/version.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BUNDLE_LOG_PAGES = 5, BUNDLE_DEPTH_MAX = 32 }; /* a page has 1,000 lines of one node */

/* Each list has a '|' before and after every item. */

/* The members of a log line that hold constants, addresses, or the names of objects and files. */
static const char log_texts[] =
    "|time|level|room|event|topic|largest_topic|group|webhook|policy|site|limit|peer|remote|"
    "address|"
    "host|kafka|admin|cluster_id|incarnation|version|build|signal|method|mechanism|operation|"
    "request|"
    "route|status|state|role|kind|code|action|error|what|do|so|then|to_keep_it|raise|remedy|file|"
    "directory|data|end|at|";
/* The modules and events whose "why" and "path" describe only disks, peers or limits. */
static const char explained_rooms[] = "|log|trace|link|groups|queues|";
static const char explained_events[] =
    "|rejected at a limit|the node ends at once|journal failed|read failed|ISR not changed|"
    "no answer of a leader|records of a leader refused|the log could not be truncated|"
    "damaged records are not served|compaction has failed, and is tried again later|"
    "a repair has failed, and is tried again later|connection to node lost|leaving node|"
    "connection of a node refused|no descriptor is free for a file: waiting|membership not changed|"
    "raft message refused|the disk cannot be probed|the catalogue image cannot be written|"
    "the node's certificate was not renewed|ledger cannot be written|audit log is damaged|";
/* The members of the status that hold messages. Alarms keep their names and subjects. */
static const char status_messages[] = "|alarms|cluster_alarms|message|health|waiting_topics|";

static bool is_listed_in(const char *list, const char *item)
{
    size_t n = strlen(item);
    for (const char *at = list; n > 0 && (at = strstr(at + 1, item));)
        if (at[-1] == '|' && at[n] == '|')
            return true;
    return false;
}

static void withhold_log_texts(cJSON *line)
{
    bool is_explained = is_listed_in(explained_rooms, answer_text(line, "room")) ||
                        is_listed_in(explained_events, answer_text(line, "event"));
    for (cJSON *m = line->child, *next; m; m = next) {
        next = m->next;
        if (cJSON_IsNumber(m) || cJSON_IsNull(m) || is_listed_in(log_texts, m->string) ||
            (is_explained && is_listed_in("|why|path|", m->string)))
            continue;
        cJSON_ReplaceItemInObjectCaseSensitive(line, m->string, cJSON_CreateString("(withheld)"));
    }
}

/* Removes the members that `removed` lists, and the secrets of all URLs. */
static void clean_json(cJSON *root, const char *removed)
{
    cJSON *parent[BUNDLE_DEPTH_MAX] = {root}, *at[BUNDLE_DEPTH_MAX] = {root ? root->child : NULL};
    for (int depth = 0; depth >= 0;) {
        cJSON *m = at[depth];
        if (!m) {
            depth--;
            continue;
        }
        at[depth] = m->next;
        if ((m->string && is_listed_in(removed, m->string)) || depth + 1 == BUNDLE_DEPTH_MAX) {
            cJSON_Delete(cJSON_DetachItemViaPointer(parent[depth], m));
        } else if (cJSON_IsString(m) && strstr(m->valuestring, "://")) {
            struct bytes text = {0};
            uri_add_without_secrets(&text, slice_str(m->valuestring));
            (void)cJSON_SetValuestring(m, bytes_cstr(&text));
            bytes_free(&text);
        } else if (m->child) {
            parent[++depth] = m;
            at[depth] = m->child;
        }
    }
}

struct bundle {
    const struct cli *cli;
    cJSON *root, *missing;
};

static void note_missing(const struct bundle *b, const char *what, const char *why)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s: %s", what, why);
    cJSON_AddItemToArray(b->missing, cJSON_CreateString(bytes_cstr(&text)));
    (void)cli_fail(CLI_DONE, "the bundle lacks %s", bytes_cstr(&text));
    bytes_free(&text);
}

/* Returns the response, which the caller owns, or NULL after noting that it is missing. */
static cJSON *fetch_for_bundle(const struct bundle *b, const char *path)
{
    struct answer a = {0};
    cJSON *json = NULL;
    if (answer_any(b->cli, "GET", path, NULL, &a) == 0 && a.status == 200) {
        json = a.json;
        a.json = NULL;
    }
    if (!json)
        note_missing(b, path,
                     *answer_text(a.json, "code") ? answer_text(a.json, "code") : "no response");
    answer_free(&a);
    return json;
}

/* The node's last lines, the oldest first. Its peers have some of them if it is down. */
static cJSON *fetch_log(const struct bundle *b, int node)
{
    cJSON *lines = cJSON_CreateArray();
    struct bytes path = {0}, cursor = {0};
    for (int page = 0; page < BUNDLE_LOG_PAGES && (page == 0 || cursor.n > 0); page++) {
        bytes_clear(&path);
        bytes_printf(&path, "/v1/logs?node=%d&limit=1000", node);
        query_add(&path, "cursor", cursor.n > 0 ? bytes_cstr(&cursor) : NULL);
        cJSON *response = fetch_for_bundle(b, bytes_cstr(&path));
        cJSON *items = cJSON_GetObjectItemCaseSensitive(response, "items");
        for (cJSON *line; (line = cJSON_DetachItemFromArray(items, 0));) {
            withhold_log_texts(line);
            if (!lines->child)
                cJSON_AddItemToArray(lines, line);
            else
                cJSON_InsertItemInArray(lines, 0, line);
        }
        bytes_clear(&cursor);
        bytes_add_str(&cursor, answer_text(response, "next"));
        cJSON_Delete(response);
    }
    bytes_free(&path);
    bytes_free(&cursor);
    return lines;
}

/* As an object. A setting's first item has its whole value. */
static void flatten_settings(cJSON *node)
{
    const cJSON *item;
    cJSON *settings = cJSON_CreateObject();
    cJSON_ArrayForEach(item, output_member(node, "settings"))
    {
        if (!cJSON_GetObjectItemCaseSensitive(settings, answer_text(item, "name")))
            cJSON_AddStringToObject(settings, answer_text(item, "name"),
                                    answer_text(item, "value"));
    }
    cJSON_DeleteItemFromObjectCaseSensitive(node, "settings");
    cJSON_AddItemToObject(node, "settings", settings);
}

static cJSON *fetch_node(const struct bundle *b, int id)
{
    char path[64], what[64];
    (void)snprintf(path, sizeof path, "/v1/nodes/%d/diagnostics", id);
    cJSON *node = fetch_for_bundle(b, path);
    if (node && !cJSON_IsArray(output_member(node, "settings"))) {
        (void)snprintf(what, sizeof what, "the settings and metrics of node %d", id);
        note_missing(b, what, "it does not respond");
    }
    if (!node) {
        node = cJSON_CreateObject();
        cJSON_AddNumberToObject(node, "node", id);
    }
    flatten_settings(node);
    cJSON_AddItemToObject(node, "log", fetch_log(b, id));
    return node;
}

static void add_response(const struct bundle *b, const char *name, cJSON *json)
{
    cJSON_AddItemToObject(b->root, name, json ? json : cJSON_CreateNull());
}

static void fill_bundle(const struct bundle *b, const cJSON *findings)
{
    const cJSON *member;
    cJSON *copy = cJSON_Duplicate(findings, true), *nodes = cJSON_CreateArray();
    cJSON *status = fetch_for_bundle(b, "/v1/status"), *members = fetch_for_bundle(b, "/v1/nodes");
    if (!findings)
        note_missing(b, "the findings", "they could not be evaluated");
    clean_json(cJSON_GetObjectItemCaseSensitive(copy, "accepted"), "|reason|"); /* free text */
    clean_json(status, status_messages);
    cJSON_ArrayForEach(member, output_member(members, "items"))
    {
        const cJSON *id = output_member(member, "id");
        if (cJSON_IsNumber(id) && strcmp(answer_text(member, "state"), "gone") != 0)
            cJSON_AddItemToArray(nodes, fetch_node(b, id->valueint));
    }
    cJSON_AddStringToObject(b->root, "version", writ_version);
    add_response(b, "missing", b->missing);
    add_response(b, "findings", copy);
    add_response(b, "status", status);
    add_response(b, "members", members);
    add_response(b, "nodes", nodes);
    clean_json(b->root, "|");
}

int doctor_write_bundle(const struct cli *c, const char *path, const struct answer *findings)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return cli_fail(CLI_REFUSED, "%s cannot be created: %s", path, strerror(errno));
    struct bundle b = {c, cJSON_CreateObject(), cJSON_CreateArray()};
    fill_bundle(&b, findings->status == 200 ? findings->json : NULL);
    char *text = cJSON_Print(b.root);
    int error = text && file_write_all(fd, slice_str(text)) && file_write_all(fd, SLICE_LIT("\n"))
                    ? 0
                    : errno;
    if (close(fd) != 0 && error == 0)
        error = errno;
    cJSON_free(text);
    cJSON_Delete(b.root);
    if (error != 0) {
        (void)unlink(path);
        return cli_fail(CLI_REFUSED, "%s cannot be written: %s", path, strerror(error));
    }
    if (c->format == CLI_TABLE)
        (void)printf(
            "Wrote %s. It has no secrets or records, but it names hosts, topics, groups and "
            "principals.\n",
            path);
    return 0;
}
