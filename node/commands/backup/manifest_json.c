/* The manifest as JSON. Members that a release does not know are ignored. */
#include "commands/backup/manifest.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "commands/backup/manifest_seal.h"

#include <stdio.h>

/* Only MANIFEST_WORK has these formats. Earlier releases read that file to save, not to restore.
 * A release does not know of a fallback for itself, so it would not erase from that. */
enum { FORMAT_WITH_FALLBACK = 2, FORMAT_WITH_EARLIER_TOPICS = 3, FORMAT_WITH_SEVENTH_FALLBACK = 4 };
static const char *const markers[] = {[FORMAT_WITH_FALLBACK] =
                                          "{\"writ_backup\":2,\"has_fallback\":true}\n",
                                      [FORMAT_WITH_EARLIER_TOPICS] = "{\"writ_backup\":3}\n",
                                      [FORMAT_WITH_SEVENTH_FALLBACK] = "{\"writ_backup\":4}\n"};

static int work_format(const struct manifest *m)
{
    return m->newest_fallback >= VIEW_LEVEL_SEVENTH ? FORMAT_WITH_SEVENTH_FALLBACK
           : m->earlier_n > 0                       ? FORMAT_WITH_EARLIER_TOPICS
           : m->newest_fallback != VIEW_LEVEL_FIRST ? FORMAT_WITH_FALLBACK
                                                    : MANIFEST_FORMAT;
}

static bool is_marker(struct slice text)
{
    for (int format = FORMAT_WITH_FALLBACK; format <= FORMAT_WITH_SEVENTH_FALLBACK; format++)
        if (slice_eq_str(text, markers[format]))
            return true;
    return false;
}

/* ---- writing ---- */

static void put_file(struct json_writer *w, const struct manifest_file *f)
{
    json_member_cstr(w, "file", f->name);
    json_member_int(w, "bytes", (int64_t)f->size_bytes);
    json_member_cstr(w, "sha256", f->sha256);
    if (f->has_code)
        json_member_hex(w, "correction", f->code, sizeof f->code);
    if (f->checked_ms > 0)
        json_member_int(w, "checked_ms", f->checked_ms);
    if (f->is_damaged)
        json_member_bool(w, "damaged", true);
}

static void put_own_file(struct json_writer *w, const char *name, const struct manifest_file *f)
{
    json_name(w, name);
    if (f->name[0] == '\0') {
        json_put_null(w);
        return;
    }
    json_begin_object(w);
    put_file(w, f);
    json_end_object(w);
}

static void put_withheld(struct json_writer *w, const struct manifest_partition *p)
{
    json_name(w, "withheld");
    json_begin_array(w);
    for (size_t i = 0; i < p->withheld_n; i++) {
        json_begin_object(w);
        json_member_int(w, "producer_id", p->withheld[i].producer_id);
        json_member_int(w, "first", p->withheld[i].first);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_texts(struct json_writer *w, const char *name, const char *const *text, size_t n)
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        json_put_cstr(w, text[i]);
    json_end_array(w);
}

static void put_chunks(struct json_writer *w, const struct manifest_partition *p)
{
    json_member_int(w, "start", p->start);
    json_member_int(w, "end", p->end);
    json_name(w, "chunks");
    json_begin_array(w);
    for (size_t i = 0; i < p->chunks_n; i++) {
        json_begin_object(w);
        json_member_int(w, "first", p->chunk[i].first);
        json_member_int(w, "end", p->chunk[i].end);
        if (p->chunk[i].oldest_ms > 0)
            json_member_int(w, "oldest_ms", p->chunk[i].oldest_ms);
        if (p->chunk[i].newest_ms > 0)
            json_member_int(w, "newest_ms", p->chunk[i].newest_ms);
        if (p->chunk[i].lost)
            json_member_bool(w, "lost", true);
        put_file(w, &p->chunk[i].file);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_arrivals(struct json_writer *w, const struct arrivals *a)
{
    json_name(w, "arrivals");
    json_begin_array(w);
    for (uint32_t i = 0; i < a->n; i++) {
        json_begin_object(w);
        json_member_int(w, "first", a->mark[i].offset);
        json_member_int(w, "time_ms", a->mark[i].time_ms);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_history(struct json_writer *w, const struct manifest_partition *p)
{
    put_chunks(w, p);
    if (p->withheld_n > 0)
        put_withheld(w, p);
    if (p->arrivals.n > 0)
        put_arrivals(w, &p->arrivals);
    if (p->tip.end > 0 && p->tip.end == p->end && p->tip.epoch >= 0) {
        json_name(w, "tip");
        json_begin_object(w);
        json_member_int(w, "epoch", p->tip.epoch);
        json_member_int(w, "crc", p->tip.crc);
        json_end_object(w);
    }
    if (p->history != NULL)
        json_member_cstr(w, "history", p->history);
    if (p->cut_before > 0)
        json_member_int(w, "cut_before", p->cut_before);
    if (p->cut_ms > 0)
        json_member_time(w, "cut_at", p->cut_ms);
    if (p->replaced_ms > 0)
        json_member_time(w, "replaced_at", p->replaced_ms);
    if (p->restored)
        json_member_bool(w, "restored", true);
    if (p->cut != NULL) {
        json_name(w, "cut");
        json_begin_object(w);
        put_chunks(w, p->cut);
        json_end_object(w);
    }
    if (p->groups.name[0] != '\0')
        put_own_file(w, "groups", &p->groups);
}

/* The first history comes first, so that earlier releases restore it and ignore the others. */
static void put_partition(struct json_writer *w, const struct manifest_partition *p)
{
    json_begin_object(w);
    put_history(w, p);
    if (p->next != NULL) {
        json_name(w, "later");
        json_begin_array(w);
        for (p = p->next; p != NULL; p = p->next) {
            json_begin_object(w);
            put_history(w, p);
            json_end_object(w);
        }
        json_end_array(w);
    }
    json_end_object(w);
}

static void put_sites(struct json_writer *w, const struct manifest *m)
{
    json_name(w, "sites");
    json_begin_array(w);
    for (size_t i = 0; i < m->sites_n; i++) {
        json_begin_object(w);
        json_member_cstr(w, "name", m->site[i].name);
        json_name(w, "audit");
        put_partition(w, &m->site[i].audit);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_topic(struct json_writer *w, const struct manifest_topic *t)
{
    json_begin_object(w);
    json_member_cstr(w, "name", t->name);
    json_member_cstr(w, "id", t->id);
    json_member_bool(w, "governed", t->governed);
    json_member_int(w, "replicas", t->replicas);
    if (t->deleted) {
        json_member_bool(w, "deleted", true);
        put_own_file(w, "definition", &t->definition);
    }
    if (t->deleted_ms > 0)
        json_member_time(w, "deleted_at", t->deleted_ms);
    if (t->expires_ms > 0)
        json_member_time(w, "expires_at", t->expires_ms);
    if (t->expires_ms == MANIFEST_NEVER)
        json_member_bool(w, "never_expires", true);
    if (t->owner_id != NULL && t->owner_id[0] != '\0')
        json_member_cstr(w, "owner_id", t->owner_id);
    json_name(w, "settings");
    json_begin_object(w);
    for (size_t i = 0; i < t->settings_n; i++)
        json_member_cstr(w, t->setting[i].name, t->setting[i].value);
    json_end_object(w);
    json_name(w, "partitions");
    json_begin_array(w);
    for (size_t i = 0; i < t->partitions_n; i++)
        put_partition(w, &t->partition[i]);
    json_end_array(w);
    json_end_object(w);
}

static void put_topics(struct json_writer *w, const char *name, const struct manifest_topic *list,
                       size_t n)
{
    json_name(w, name);
    json_begin_array(w);
    for (size_t i = 0; i < n; i++)
        put_topic(w, &list[i]);
    json_end_array(w);
}

int manifest_end_work(struct location *p, const struct manifest *m, struct err *err)
{
    if (work_format(m) == MANIFEST_FORMAT)
        return p->remove(p, MANIFEST_WORK, err);
    int rc = p->put(p, MANIFEST_WORK, slice_str(markers[work_format(m)]), err);
    return rc == ERR_CONFLICT ? 0 : rc; /* a later run has begun */
}

int manifest_write(struct location *p, const char *name, const struct manifest *m, struct err *err)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_int(&w, "writ_backup",
                    strcmp(name, MANIFEST_WORK) == 0 ? work_format(m) : MANIFEST_FORMAT);
    if (m->newest_fallback != VIEW_LEVEL_FIRST) {
        json_member_bool(&w, "has_fallback", true);
        json_member_cstr(&w, "newest_fallback", level_release(m->newest_fallback));
    }
    json_member_bool(&w, "is_selective", m->is_selective);
    json_member_cstr(&w, "id", m->id);
    json_member_cstr(&w, "cluster_id", m->cluster_id);
    json_member_cstr(&w, "source", m->source != NULL && m->source[0] != '\0' ? m->source : NULL);
    json_member_cstr(&w, "run", m->run);
    json_member_cstr(&w, "base", m->base);
    if (m->forgets_cuts)
        json_member_cstr(&w, "cut_records", "forget");
    json_member_time_if(&w, "began_at", m->began_ms > 0, m->began_ms);
    json_member_time_if(&w, "finished_at", m->finished_ms > 0, m->finished_ms);
    put_own_file(&w, "catalogue", &m->catalogue);
    put_own_file(&w, "groups", &m->groups);
    put_own_file(&w, "secrets", &m->secrets);
    json_name(&w, "audit");
    put_partition(&w, &m->audit);
    if (m->sites_n > 0)
        put_sites(&w, m);
    put_topics(&w, "topics", m->topic, m->topics_n);
    if (m->earlier_n > 0)
        put_topics(&w, "earlier_topics", m->earlier, m->earlier_n);
    put_texts(&w, "missing", m->missing, m->missing_n);
    if (m->erased_n > 0)
        put_texts(&w, "erased", m->erased, m->erased_n);
    put_texts(&w, "garbage", m->garbage, m->garbage_n);
    json_end_object(&w);
    manifest_seal(&text);
    int rc = p->put(p, name, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

/* ---- reading ---- */

struct reader {
    struct json_doc doc;
    struct manifest *m;
    bool bad;
};

static uint32_t member(const struct reader *r, uint32_t object, const char *name)
{
    return json_type(&r->doc, object) == JSON_OBJECT ? json_get(&r->doc, object, name) : JSON_NONE;
}

static const char *get_text(struct reader *r, uint32_t object, const char *name)
{
    uint32_t i = member(r, object, name);
    r->bad |= json_type(&r->doc, i) != JSON_STRING;
    return json_type(&r->doc, i) == JSON_STRING ? json_cstr(&r->doc, i, &r->m->arena) : "";
}

static const char *get_optional_text(struct reader *r, uint32_t object, const char *name)
{
    return json_type(&r->doc, member(r, object, name)) == JSON_NULL ? ""
                                                                    : get_text(r, object, name);
}

/* The first element of a list that release 0.2.0 did not write. */
static uint32_t optional_first(struct reader *r, uint32_t list)
{
    r->bad |= list != JSON_NONE && json_type(&r->doc, list) != JSON_ARRAY;
    return r->bad || list == JSON_NONE ? JSON_NONE : json_first(&r->doc, list);
}

static int64_t get_int(struct reader *r, uint32_t object, const char *name)
{
    int64_t v = 0;
    uint32_t i = member(r, object, name);
    r->bad |= i == JSON_NONE || !json_int64(&r->doc, i, &v) || v < 0;
    return v;
}

static int64_t get_optional_int(struct reader *r, uint32_t object, const char *name)
{
    return member(r, object, name) != JSON_NONE ? get_int(r, object, name) : 0;
}

static int64_t get_time(struct reader *r, uint32_t object, const char *name)
{
    int64_t ms = 0;
    uint32_t i = member(r, object, name);
    if (json_type(&r->doc, i) == JSON_STRING)
        r->bad |= !time_parse(json_string(&r->doc, i, &r->m->arena), &ms);
    return ms;
}

/* Rejects names that point outside the backup. A topic name such as "a..b" is allowed. */
static bool name_ok(const char *name)
{
    for (const char *at = name; at != NULL; at = strchr(at, '/')) {
        at += *at == '/';
        if (strcspn(at, "/") == 2 && strncmp(at, "..", 2) == 0)
            return false;
    }
    return name[0] != '\0' && name[0] != '/' && strlen(name) < FILE_NAME_BYTES;
}

static void get_file(struct reader *r, uint32_t object, struct manifest_file *f)
{
    if (json_type(&r->doc, object) != JSON_OBJECT)
        return;
    const char *name = get_text(r, object, "file");
    r->bad |= !name_ok(name);
    (void)snprintf(f->name, sizeof f->name, "%s", name);
    (void)snprintf(f->sha256, sizeof f->sha256, "%s", get_text(r, object, "sha256"));
    f->size_bytes = (uint64_t)get_int(r, object, "bytes");
    size_t code_n = 0;
    struct slice code = slice_str(get_optional_text(r, object, "correction"));
    f->has_code = hex_get(code, f->code, sizeof f->code, &code_n) && code_n == sizeof f->code;
    f->checked_ms = get_optional_int(r, object, "checked_ms");
    f->is_damaged = json_type(&r->doc, member(r, object, "damaged")) == JSON_TRUE;
}

static void get_chunks(struct reader *r, uint32_t object, bool adjacent,
                       struct manifest_partition *p)
{
    const struct json_doc *d = &r->doc;
    uint32_t list = member(r, object, "chunks");
    p->start = get_int(r, object, "start");
    p->end = get_int(r, object, "end");
    r->bad |= json_type(d, list) != JSON_ARRAY;
    if (r->bad)
        return;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        struct manifest_chunk *c = manifest_add_chunk(p);
        c->first = get_int(r, i, "first");
        c->end = get_int(r, i, "end");
        c->oldest_ms = get_optional_int(r, i, "oldest_ms");
        c->newest_ms = get_optional_int(r, i, "newest_ms");
        c->lost = json_type(d, member(r, i, "lost")) == JSON_TRUE;
        get_file(r, i, &c->file);
        r->bad |= c->end <= c->first || (adjacent && p->chunks_n > 1 && c[-1].end != c->first);
    }
}

static void get_history(struct reader *r, uint32_t object, struct manifest_partition *p)
{
    const struct json_doc *d = &r->doc;
    uint32_t list = member(r, object, "withheld"), tip = member(r, object, "tip");
    get_chunks(r, object, true, p);
    if (tip != JSON_NONE)
        p->tip = (struct manifest_tip){p->end, (int32_t)get_int(r, tip, "epoch"),
                                       (uint32_t)get_int(r, tip, "crc")};
    if (member(r, object, "history") != JSON_NONE)
        p->history = get_text(r, object, "history");
    p->cut_before = get_optional_int(r, object, "cut_before");
    p->cut_ms = get_time(r, object, "cut_at");
    p->replaced_ms = get_time(r, object, "replaced_at");
    p->restored = json_type(d, member(r, object, "restored")) == JSON_TRUE;
    if (member(r, object, "cut") != JSON_NONE) {
        p->cut = MEM_NEW(struct manifest_partition);
        get_chunks(r, member(r, object, "cut"), false, p->cut);
    }
    get_file(r, member(r, object, "groups"), &p->groups);
    for (uint32_t i = optional_first(r, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        MEM_ROOM(p->withheld, p->withheld_n, p->withheld_cap, 4);
        p->withheld[p->withheld_n++] =
            (struct manifest_withheld){get_int(r, i, "producer_id"), get_int(r, i, "first")};
    }
    list = member(r, object, "arrivals");
    for (uint32_t i = optional_first(r, list); i != JSON_NONE; i = json_sibling(d, list, i))
        (void)arrivals_raise(
            &p->arrivals, (struct arrival_mark){get_int(r, i, "first"), get_int(r, i, "time_ms")});
}

static void get_partition(struct reader *r, uint32_t object, struct manifest_partition *p)
{
    uint32_t list = member(r, object, "later");
    size_t histories = 1;
    get_history(r, object, p);
    for (uint32_t i = optional_first(r, list); i != JSON_NONE && !r->bad;
         i = json_sibling(&r->doc, list, i)) {
        p = p->next = MEM_NEW(struct manifest_partition);
        get_history(r, i, p);
        r->bad |= ++histories > MANIFEST_HISTORIES_MAX;
    }
}

static void get_settings(struct reader *r, uint32_t object, struct manifest_topic *t)
{
    const struct json_doc *d = &r->doc;
    size_t n = 0;
    if (json_type(d, object) != JSON_OBJECT)
        return;
    struct manifest_setting *list =
        arena_zalloc(&r->m->arena, d->node[object].count + 1, sizeof *list);
    for (uint32_t i = json_first(d, object); i != JSON_NONE;) {
        uint32_t value = json_sibling(d, object, i);
        r->bad |= json_type(d, value) != JSON_STRING;
        if (r->bad)
            return;
        list[n++] = (struct manifest_setting){json_cstr(d, i, &r->m->arena),
                                              json_cstr(d, value, &r->m->arena)};
        i = json_sibling(d, object, value);
    }
    t->setting = list;
    t->settings_n = n;
}

static void get_topic(struct reader *r, uint32_t object, struct manifest_topic *t)
{
    const struct json_doc *d = &r->doc;
    uint32_t list = member(r, object, "partitions");
    t->name = get_text(r, object, "name");
    t->id = get_text(r, object, "id");
    t->governed = json_type(d, member(r, object, "governed")) == JSON_TRUE;
    t->replicas = (int32_t)get_int(r, object, "replicas");
    t->deleted = json_type(d, member(r, object, "deleted")) == JSON_TRUE;
    t->deleted_ms = get_time(r, object, "deleted_at");
    t->expires_ms = json_type(d, member(r, object, "never_expires")) == JSON_TRUE
                        ? MANIFEST_NEVER
                        : get_time(r, object, "expires_at");
    if (t->owner_id != NULL)
        t->owner_id = get_optional_text(r, object, "owner_id");
    get_file(r, member(r, object, "definition"), &t->definition);
    get_settings(r, member(r, object, "settings"), t);
    r->bad |= json_type(d, list) != JSON_ARRAY;
    if (r->bad)
        return;
    t->partition = mem_zalloc(d->node[list].count + 1, sizeof *t->partition);
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        get_partition(r, i, &t->partition[t->partitions_n++]);
}

static int read_all(struct reader *r, const char *name, struct err *err)
{
    const struct json_doc *d = &r->doc;
    struct manifest *m = r->m;
    int64_t format = get_int(r, 0, "writ_backup");
    if (r->bad)
        return err_set(err, ERR_CORRUPT, "%s is not the manifest of a backup", name);
    bool has_fallback = json_type(d, member(r, 0, "has_fallback")) == JSON_TRUE;
    if (format < MANIFEST_FORMAT || format > FORMAT_WITH_SEVENTH_FALLBACK ||
        (format == FORMAT_WITH_FALLBACK && !has_fallback))
        return err_set(err, ERR_UNSUPPORTED, "%s was written by a later release", name);
    m->id = get_text(r, 0, "id");
    m->cluster_id = get_text(r, 0, "cluster_id");
    m->source = get_optional_text(r, 0, "source");
    m->run = get_optional_text(r, 0, "run");
    m->base = get_optional_text(r, 0, "base");
    m->newest_fallback = has_fallback ? VIEW_LEVEL_ONCE : VIEW_LEVEL_FIRST;
    (void)level_of_release(slice_str(get_optional_text(r, 0, "newest_fallback")),
                           &m->newest_fallback);
    m->forgets_cuts = strcmp(get_optional_text(r, 0, "cut_records"), "forget") == 0;
    m->is_selective = json_type(d, member(r, 0, "is_selective")) != JSON_FALSE;
    m->began_ms = get_time(r, 0, "began_at");
    m->finished_ms = get_time(r, 0, "finished_at");
    get_file(r, member(r, 0, "catalogue"), &m->catalogue);
    get_file(r, member(r, 0, "groups"), &m->groups);
    get_file(r, member(r, 0, "secrets"), &m->secrets);
    get_partition(r, member(r, 0, "audit"), &m->audit);
    uint32_t sites = member(r, 0, "sites");
    for (uint32_t i = optional_first(r, sites); i != JSON_NONE; i = json_sibling(d, sites, i))
        get_chunks(r, member(r, i, "audit"), true,
                   &manifest_site(m, get_text(r, i, "name"))->audit);
    uint32_t topics = member(r, 0, "topics"), garbage = member(r, 0, "garbage");
    r->bad |= json_type(d, topics) != JSON_ARRAY || json_type(d, garbage) != JSON_ARRAY;
    for (uint32_t i = r->bad ? JSON_NONE : json_first(d, topics); i != JSON_NONE && !r->bad;
         i = json_sibling(d, topics, i))
        get_topic(r, i, manifest_add_topic(m));
    topics = member(r, 0, "earlier_topics");
    for (uint32_t i = optional_first(r, topics); i != JSON_NONE && !r->bad;
         i = json_sibling(d, topics, i))
        get_topic(r, i, manifest_add_earlier(m));
    for (uint32_t i = r->bad ? JSON_NONE : json_first(d, garbage); i != JSON_NONE;
         i = json_sibling(d, garbage, i)) {
        const char *file = json_type(d, i) == JSON_STRING ? json_cstr(d, i, &m->arena) : "";
        r->bad |= !name_ok(file);
        manifest_throw(m, file);
    }
    uint32_t missing = member(r, 0, "missing");
    for (uint32_t i = optional_first(r, missing); i != JSON_NONE; i = json_sibling(d, missing, i))
        manifest_add_missing(m, json_type(d, i) == JSON_STRING ? json_cstr(d, i, &m->arena) : "");
    uint32_t erased = member(r, 0, "erased");
    for (uint32_t i = optional_first(r, erased); i != JSON_NONE; i = json_sibling(d, erased, i))
        manifest_add_erased(m, json_type(d, i) == JSON_STRING ? json_cstr(d, i, &m->arena) : "");
    return r->bad ? err_set(err, ERR_CORRUPT, "%s is damaged", name) : 0;
}

int manifest_read(struct location *p, const char *name, struct manifest *m, struct err *err)
{
    struct bytes text = {0};
    struct reader r = {.m = m};
    int rc = p->get(p, name, MANIFEST_MAX_BYTES, &text, err);
    if (rc == 0 && is_marker(bytes_slice(&text)))
        rc = err_set(err, ERR_NOT_FOUND, "%s describes no run", name);
    enum manifest_condition condition = rc == 0 ? manifest_correct(&text) : MANIFEST_UNCHECKED;
    m->was_corrected = condition == MANIFEST_CORRECTED;
    if (rc == 0 && json_parse(&r.doc, bytes_slice(&text), NULL, err) != 0)
        rc = err_set(err, ERR_CORRUPT, "%s is damaged: %s", name, r.doc.error);
    if (rc == 0)
        rc = read_all(&r, name, err);
    if (rc == 0 && condition == MANIFEST_DAMAGED)
        rc = err_set(err, ERR_CORRUPT, "%s is damaged: it does not match its checksum", name);
    json_free(&r.doc);
    bytes_free(&text);
    return rc;
}
