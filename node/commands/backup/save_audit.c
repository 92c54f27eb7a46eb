/* The audit log in a backup: the entries as the node wrote them, one on each line. */
#include "commands/backup/save.h"

#include "audit/terms.h"
#include "commands/backup/steps.h"

struct page {
    const char *site; /* NULL: the cluster's own log */
    struct bytes items;
    struct json_doc doc; /* an array of entries */
};

/* `query` ends in the name of the parameter that takes `seq`. Call page_free in any case. */
static bool page_read(struct save *s, const char *site, const char *query, int64_t seq,
                      struct page *p)
{
    struct bytes path = {0}, cursor = {0};
    struct answer a = {0};
    *p = (struct page){.site = site};
    bytes_printf(&path, "/v1/audit?%s=%lld", query, (long long)seq);
    if (site != NULL)
        bytes_printf(&path, "&site=%s", site);
    bytes_add_u8(&p->items, '[');
    bool ok = answer_get(s->c, "GET", bytes_cstr(&path), NULL, &a) == 0 &&
              answer_page(&a, &p->items, &cursor);
    bytes_add_u8(&p->items, ']');
    answer_free(&a);
    bytes_free(&cursor);
    bytes_free(&path);
    struct json_limits limits = {.allow_duplicates = true}; /* see AUDIT_JSON_LIMITS */
    return ok && json_parse(&p->doc, bytes_slice(&p->items), &limits, NULL) == 0;
}

static void page_free(struct page *p)
{
    json_free(&p->doc);
    bytes_free(&p->items);
}

/* The sequence number of an entry; 0 if there is none, or if only a temporary node has it. */
static int64_t seq_of(const struct save *s, const struct page *p, uint32_t entry)
{
    int64_t seq = 0;
    if (entry == JSON_NONE || !json_int64(&p->doc, json_get(&p->doc, entry, "seq"), &seq))
        return 0;
    return p->site == NULL && s->c->audit_end && seq >= s->c->audit_end ? 0 : seq;
}

bool save_has_audit_entry(struct save *s, const char *site, int64_t seq)
{
    struct page p;
    bool has = page_read(s, site, "order=asc&limit=1&cursor", seq > 0 ? seq - 1 : 0, &p) &&
               seq_of(s, &p, json_first(&p.doc, 0)) == seq;
    page_free(&p);
    return has;
}

static struct manifest_partition *saved_log(struct save *s, const char *site)
{
    return site != NULL ? &manifest_site(&s->m, site)->audit : &s->m.audit;
}

/* Appends a page of the entries from *end on, and returns how many there were. */
static size_t add_page(struct save *s, const char *site, int64_t *end, struct bytes *lines)
{
    struct page p;
    size_t n = 0;
    bool ok = page_read(s, site, "order=asc&limit=1000&cursor", *end > 0 ? *end - 1 : 0, &p);
    s->audit_incomplete |= !ok;
    if (!ok)
        save_missing(s, "the audit log%s%s from entry %lld on: it cannot be read",
                     site != NULL ? " of site " : "", site != NULL ? site : "", (long long)*end);
    for (uint32_t i = ok ? json_first(&p.doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&p.doc, 0, i)) {
        int64_t seq = seq_of(s, &p, i);
        if (seq == 0 || seq < *end)
            continue;
        if (*end == 0)
            saved_log(s, site)->start = saved_log(s, site)->end = seq;
        save_note_cut(s, &p.doc, i);
        bytes_add_slice(lines, json_raw(&p.doc, i));
        bytes_add_u8(lines, '\n');
        *end = seq + 1;
        n++;
    }
    page_free(&p);
    return n;
}

/* A file begins where the previous one ends, even if the node's log has a gap there. */
static int write_lines(struct save *s, const char *site, int64_t first, int64_t end,
                       struct bytes *lines, struct err *err)
{
    struct manifest_partition *p = saved_log(s, site);
    struct manifest_chunk c = {.first = first, .end = end};
    const char *directory = site != NULL ? site : s->m.sites_n > 0 ? s->m.cluster_id : "";
    (void)snprintf(c.file.name, sizeof c.file.name, "audit/%s%s%012lld-%lld.jsonl", directory,
                   *directory != '\0' ? "/" : "", (long long)first, (long long)end);
    int rc = manifest_put(s->location, &c.file, bytes_slice(lines), err);
    bytes_clear(lines);
    if (rc == 0) {
        *manifest_add_chunk(p) = c;
        p->end = end;
    }
    return rc;
}

static int save_log(struct save *s, const char *site, struct err *err)
{
    struct manifest_partition *p = saved_log(s, site);
    struct manifest_chunk small = {0};
    struct bytes lines = {0};
    bool damaged;
    int rc = save_take_small(s, p, &lines, &small, &damaged, err);
    if (damaged)
        save_repair_audit_file(s, site, p, p->chunks_n - 1);
    int64_t end = p->end;
    if (lines.n > 0)
        p->end = small.first;
    for (size_t n = 1; rc == 0 && n > 0;) {
        n = add_page(s, site, &end, &lines);
        if (lines.n > 0 && end == small.end) { /* nothing is new: the file stays as it is */
            *manifest_add_chunk(p) = small;
            p->end = end;
        } else if (lines.n >= CHUNK_BYTES || (n == 0 && lines.n > 0)) {
            rc = write_lines(s, site, p->end, end, &lines, err);
        }
    }
    bytes_free(&lines);
    return rc;
}

/* The names of the logs that the cluster has copied, or NULL. They belong to *a. */
static const cJSON *read_sites(struct save *s, struct answer *a)
{
    (void)answer_any(s->c, "GET", "/v1/audit?order=asc&limit=1", NULL, a);
    return cJSON_GetObjectItemCaseSensitive(a->json, "sites");
}

/* A standby's copy may lack the entry of a cut whose records are already gone. */
static bool copy_lags(struct save *s)
{
    struct answer a = {0};
    (void)answer_any(s->c, "GET", "/v1/audit?action=site.copy&limit=1", NULL, &a);
    const cJSON *entry = cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(a.json, "items"), 0);
    const cJSON *detail = cJSON_GetObjectItemCaseSensitive(entry, "detail");
    bool lags = true;
    for (size_t i = 0; i < s->m.sites_n; i++)
        if (slice_starts(slice_str(s->m.site[i].name),
                         slice_str(answer_text(detail, "source_cluster"))))
            lags = s->m.site[i].audit.end <= parts_number(detail, "to_version");
    answer_free(&a);
    return lags;
}

int save_audit(struct save *s, struct err *err)
{
    struct answer a = {0};
    const cJSON *sites = read_sites(s, &a), *site;
    int rc = 0;
    cJSON_ArrayForEach(site, sites)
    {
        const char *name = cJSON_GetStringValue(site);
        if (rc == 0 && name != NULL && *name != '.' && strchr(name, '/') == NULL)
            rc = save_log(s, name, err);
    }
    s->audit_incomplete |= sites != NULL && save_site_is(s, "standby") && copy_lags(s);
    answer_free(&a);
    rc = rc != 0 ? rc : save_log(s, NULL, err);
    /* A node's log lags behind its catalogue while its disk is full, or after it has joined. */
    int64_t version = 0;
    (void)json_int64(&s->doc, json_get(&s->doc, 0, "version"), &version);
    s->audit_incomplete |= s->m.audit.end < (s->c->audit_end ? s->c->audit_end : version + 1);
    return rc;
}

/* ---- whether the cluster continues the history that the backup has ---- */

/* Whether the backup has an entry with this number, but with another hash. */
static bool has_other_entry(struct save *s, int64_t seq, struct slice hash)
{
    const struct manifest_partition *p = &s->m.audit;
    struct bytes lines = {0}, start = {0};
    struct err ignored; /* a damaged file proves nothing */
    bool other = false;
    size_t i = 0;
    while (i < p->chunks_n && p->chunk[i].end <= seq)
        i++;
    bytes_printf(&start, "{\"seq\":%lld,", (long long)seq);
    bool read =
        i < p->chunks_n && manifest_get(s->location, &p->chunk[i].file, &lines, &ignored) == 0;
    for (const char *line = read ? bytes_cstr(&lines) : ""; *line != '\0';) {
        size_t n = strcspn(line, "\n");
        if (n > start.n && memcmp(line, start.p, start.n) == 0)
            other = memmem(line, n, hash.p, hash.n) == NULL;
        line += n + (line[n] != '\0');
    }
    bytes_free(&lines);
    bytes_free(&start);
    return other;
}

/* Compares the newest entry that both have. A node that only lags behind has the same one. */
static bool has_diverged(struct save *s)
{
    struct page p;
    bool ok = page_read(s, NULL, "limit=1&cursor", s->m.audit.end, &p);
    uint32_t entry = ok ? json_first(&p.doc, 0) : JSON_NONE;
    int64_t seq = seq_of(s, &p, entry);
    uint32_t hash = seq > 0 ? json_get(&p.doc, entry, "hash") : JSON_NONE;
    bool diverged = hash != JSON_NONE && has_other_entry(s, seq, json_raw(&p.doc, hash));
    page_free(&p);
    return diverged;
}

/* Whether the cluster's own log has this action after the saved entries. */
static bool has_happened(struct save *s, const char *action)
{
    const char *query = arena_printf(&s->notes, "action=%s&order=asc&limit=1&cursor", action);
    struct page p;
    bool found = page_read(s, NULL, query, s->m.audit.end > 0 ? s->m.audit.end - 1 : 0, &p) &&
                 seq_of(s, &p, json_first(&p.doc, 0)) > 0;
    page_free(&p);
    return found;
}

bool save_was_resynced(struct save *s)
{
    return s->m.audit.end > 0 && has_happened(s, "site.resync");
}

/* A standby's logs may be shorter than the saved ones, so it continues only its own backups. */
bool save_take_from_partner(struct save *s, const char *cluster_id)
{
    struct manifest *m = &s->m;
    struct answer a = {0};
    const cJSON *sites = read_sites(s, &a), *name;
    bool is_partner = false;
    cJSON_ArrayForEach(name, sites)
    {
        /* Not if that site's log went back, and has a second copy. */
        if (cJSON_IsString(name) &&
            slice_starts(slice_str(name->valuestring), slice_str(m->cluster_id)))
            is_partner = strcmp(name->valuestring, m->cluster_id) == 0;
    }
    answer_free(&a);
    if (!is_partner || !save_site_is(s, "primary"))
        return false;
    struct manifest_site *slot = manifest_site(m, cluster_id), own = *slot;
    *slot = (struct manifest_site){m->cluster_id, m->audit};
    m->cluster_id = own.name;
    m->audit = own.audit;
    return !has_happened(s, AUDIT_ACTION_FAILOVER) && !has_happened(s, AUDIT_ACTION_RECOVER);
}

bool save_was_rolled_back(struct save *s)
{
    /* An audit log that cannot be read is reported by save_audit. */
    return s->m.audit.end > 0 && (has_happened(s, AUDIT_ACTION_RECOVER) || has_diverged(s));
}

bool save_was_ever_complete(struct save *s)
{
    struct page p;
    bool never = page_read(s, NULL, "action=backup.complete&order=asc&limit=1&cursor", 0, &p) &&
                 json_first(&p.doc, 0) == JSON_NONE;
    page_free(&p);
    return !never;
}
