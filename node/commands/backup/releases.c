/* Releases before 0.5.0 wrote no version into a backup, so theirs is inferred from its content. */
#include "commands/backup/steps.h"

#include "catalogue/features_used.h"

#define LEVEL_ACTION "cluster.level"

static bool read_release(const struct json_doc *d, const char *pointer, enum view_level *out)
{
    uint32_t i = json_at(d, 0, slice_str(pointer));
    return json_type(d, i) == JSON_STRING && level_of_release(json_raw(d, i), out);
}

bool releases_of_catalogue(const struct json_doc *catalogue, struct saved_releases *out)
{
    return read_release(catalogue, "/releases/cluster", &out->cluster) &&
           read_release(catalogue, "/releases/command", &out->command) &&
           read_release(catalogue, "/releases/needed", &out->needed);
}

void releases_note_entry(const struct json_doc *d, uint32_t entry, enum view_level *level)
{
    uint32_t action = json_at(d, entry, SLICE_LIT("/action"));
    uint32_t value = json_at(d, entry, SLICE_LIT("/detail/level"));
    int64_t n;
    if (json_type(d, action) == JSON_STRING && json_string_is(d, action, SLICE_LIT(LEVEL_ACTION)) &&
        value != JSON_NONE && json_int64(d, value, &n) && n > VIEW_LEVEL_FIRST)
        *level = n < VIEW_LEVEL_LAST ? (enum view_level)n : VIEW_LEVEL_LAST;
}

static void note_lines(struct slice lines, enum view_level *level)
{
    struct json_doc d = {0};
    for (const uint8_t *end; lines.n > 0 && (end = slice_find(lines, '\n')) != NULL;) {
        struct slice line = slice_of(lines.p, (size_t)(end - lines.p));
        lines = slice_of(end + 1, lines.n - line.n - 1);
        if (memmem(line.p, line.n, LEVEL_ACTION, strlen(LEVEL_ACTION)) != NULL &&
            json_parse(&d, line, NULL, NULL) == 0)
            releases_note_entry(&d, 0, level);
    }
    json_free(&d);
}

/* Sets *level to the last one in the saved audit log, or to VIEW_LEVEL_FIRST if that is unknown. */
static int find_level(struct location *p, const struct manifest *m, enum view_level *level,
                      struct err *err)
{
    struct bytes lines = {0};
    int rc = 0;
    *level = VIEW_LEVEL_FIRST;
    for (size_t i = m->audit.chunks_n; rc == 0 && *level == VIEW_LEVEL_FIRST && i-- > 0;) {
        bytes_clear(&lines);
        rc = manifest_get(p, &m->audit.chunk[i].file, &lines, err);
        if (rc == 0)
            note_lines(bytes_slice(&lines), level);
    }
    bytes_free(&lines);
    return rc == ERR_CORRUPT ? 0 : rc;
}

static bool has_fields_of_fourth(const struct manifest_partition *p)
{
    return p->tip.end > 0 || p->cut_before > 0 || p->cut != NULL || p->next != NULL ||
           (p->chunks_n > 0 && p->chunk[p->chunks_n - 1].newest_ms > 0);
}

/* Without records, the manifests of 0.3.0 and 0.4.0 are alike, and the cluster's level decides. */
static enum view_level infer_command(const struct manifest *m, enum view_level cluster)
{
    bool is_third = cluster == VIEW_LEVEL_ONCE || cluster == VIEW_LEVEL_THIRD;
    if (m->origin != VIEW_LEVEL_FIRST)
        return VIEW_LEVEL_FIFTH;
    if (m->run[0] == '\0')
        return VIEW_LEVEL_ONCE;
    for (size_t i = 0; i < m->topics_n; i++)
        for (size_t k = 0; k < m->topic[i].partitions_n; k++) {
            if (has_fields_of_fourth(&m->topic[i].partition[k]))
                return VIEW_LEVEL_FOURTH;
            is_third |= m->topic[i].partition[k].chunks_n > 0;
        }
    return is_third ? VIEW_LEVEL_THIRD : VIEW_LEVEL_FOURTH;
}

int releases_of_backup(struct location *p, const struct manifest *m, struct saved_releases *out,
                       struct err *err)
{
    struct bytes text = {0};
    struct json_doc d = {0};
    int rc =
        m->catalogue.name[0] != '\0' ? manifest_get(p, &m->catalogue, &text, err) : ERR_CORRUPT;
    bool is_stated = rc == 0 && json_parse(&d, bytes_slice(&text), NULL, NULL) == 0 &&
                     releases_of_catalogue(&d, out);
    json_free(&d);
    bytes_free(&text);
    if (is_stated || (rc != 0 && rc != ERR_CORRUPT))
        return rc;
    rc = find_level(p, m, &out->cluster, err);
    out->command = infer_command(m, out->cluster);
    if (out->cluster == VIEW_LEVEL_FIRST)
        out->cluster = out->command < VIEW_LEVEL_FOURTH ? out->command : VIEW_LEVEL_FOURTH;
    /* Since release 0.5.0, nodes reject a command that could not restore their catalogue. */
    out->needed = out->cluster < VIEW_LEVEL_FIFTH ? out->cluster : out->command;
    return rc;
}
