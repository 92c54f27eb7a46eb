#include "main/check.h"

#include "cli/contracts/export_history.h"
#include "cli/tool.h"

#include <sys/stat.h>

enum { EXPORT_MAX_BYTES = 1 << 30, PIECE_VERSIONS = 1000 };

bool check_history_open(struct check_history *h, const char *path)
{
    static const struct json_limits limits = {.max_depth = 1024};
    struct err err = {0};
    struct bytes of_yaml = {0};
    struct stat st;
    *h = (struct check_history){.list = JSON_NONE, .next = JSON_NONE};
    if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) ||
        file_read_text(path, EXPORT_MAX_BYTES, &h->text, &err) != 0)
        return false;
    h->is_for_team = slice_starts(bytes_slice(&h->text), SLICE_LIT(EXPORT_TEAM_MARK));
    if (export_history_read(bytes_slice(&h->text), &of_yaml)) {
        bytes_clear(&h->text);
        bytes_add_slice(&h->text, bytes_slice(&of_yaml));
    }
    bytes_free(&of_yaml);
    if (json_parse(&h->doc, bytes_slice(&h->text), &limits, NULL) != 0 ||
        json_type(&h->doc, 0) != JSON_OBJECT)
        return false;
    h->is_for_team |= json_get(&h->doc, 0, "team") != JSON_NONE;
    h->list = json_get(&h->doc, 0, "subjects");
    if (json_type(&h->doc, h->list) != JSON_ARRAY)
        return false;
    h->next = json_first(&h->doc, h->list);
    return true;
}

bool check_history_next(struct check_history *h, struct bytes *body)
{
    const struct json_doc *doc = &h->doc;
    size_t work = 0;
    bytes_clear(body);
    bytes_add_str(body, "{\"subjects\":[");
    for (; h->next != JSON_NONE; h->next = json_sibling(doc, h->list, h->next)) {
        if (json_type(doc, h->next) != JSON_OBJECT)
            continue;
        uint32_t versions = json_get(doc, h->next, "versions");
        size_t more = 1 + (json_type(doc, versions) == JSON_ARRAY ? doc->node[versions].count : 0);
        if (work > 0 && work + more > PIECE_VERSIONS)
            break;
        bytes_add_str(body, work > 0 ? "," : "");
        bytes_add_slice(body, json_raw(doc, h->next));
        work += more;
    }
    bytes_add_str(body, "]}");
    return work > 0;
}

void check_history_close(struct check_history *h)
{
    json_free(&h->doc);
    bytes_free(&h->text);
}
