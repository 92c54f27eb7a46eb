#include "audit/lines.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "proof/statement.h"

struct version {
    uint32_t node;
    int64_t catalogue_version;
    uint32_t successor; /* JSON_NONE: it is the current one */
    int64_t time_ms;
    bool selected, restored, is_near;
    int64_t redriven_ms; /* of the first redrive under it since the record's time, or -1 */
};

struct copied_log {
    struct copied_log *next;
    const char *name;
    struct audit_head head;
};

struct kept_entry {
    const struct copied_log *site; /* NULL: the cluster's own log */
    struct kept_entry *next;
    struct slice line;
    int64_t only_for; /* the catalogue version of a contract that may not be selected, or -1 */
};

struct proof_evidence {
    const struct proof_subject *subject;
    struct arena arena;
    struct json_doc catalogue, line;
    struct version version[PROOF_CONTRACTS_MAX];
    size_t versions_n;
    struct slice of_producer, of_topic; /* how entries name them */
    struct audit_head at;
    struct copied_log *sites, *site; /* all of them, and the one that is being read or NULL */
    struct slice producer;
    int64_t key_version, since_ms;
    struct kept_entry *entries, **entries_end;
    struct bytes successors; /* sealed statements, separated by commas */
    size_t others_n, others_bytes, omitted;
};

/* The record may have been stored up to a signing window before or after the subject's time. */
static bool is_near(int64_t from_ms, int64_t until_ms, int64_t time_ms)
{
    return from_ms - PROOF_WINDOW_MAX_MS <= time_ms &&
           (until_ms < 0 || until_ms + PROOF_WINDOW_MAX_MS >= time_ms);
}

/* Lists the versions since the record's time, newest first. A redrive can select more of them. */
static void select_versions(struct proof_evidence *e)
{
    const struct json_doc *doc = &e->catalogue;
    const struct proof_subject *s = e->subject;
    uint32_t list = json_get(doc, 0, "history"), newer = JSON_NONE;
    size_t n = 0;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE && n < PROOF_CONTRACTS_MAX;
         newer = i, i = json_sibling(doc, list, i)) {
        int64_t from_ms = proof_time(doc, i, "time"), until_ms = proof_time(doc, newer, "time");
        struct version *v = &e->version[n++];
        *v = (struct version){.node = i,
                              .catalogue_version = proof_number(doc, i, "catalogue_version"),
                              .successor = newer,
                              .time_ms = from_ms,
                              .redriven_ms = -1};
        /* Only a restore writes two versions at once. The entries of earlier redrives are gone. */
        v->restored = v->catalogue_version ==
                      proof_number(doc, json_sibling(doc, list, i), "catalogue_version");
        v->is_near = is_near(from_ms, until_ms, s->time_ms) ||
                     (s->arrived_ms > 0 && is_near(from_ms, until_ms, s->arrived_ms));
        v->selected = v->restored || v->is_near;
        if (from_ms + PROOF_WINDOW_MAX_MS < e->since_ms)
            break;
    }
    e->versions_n = n;
}

struct proof_evidence *proof_evidence_new(const struct proof_subject *s, struct slice catalogue)
{
    struct proof_evidence *e = MEM_NEW(struct proof_evidence);
    e->subject = s;
    arena_init(&e->arena, 0);
    if (json_parse(&e->catalogue, catalogue, PROOF_JSON_LIMITS, NULL) != 0 ||
        json_type(&e->catalogue, json_get(&e->catalogue, 0, "history")) != JSON_ARRAY) {
        proof_evidence_free(e);
        return NULL;
    }
    uint32_t key = json_get(&e->catalogue, 0, "key");
    e->entries_end = &e->entries;
    e->since_ms = s->arrived_ms > 0 && s->arrived_ms < s->time_ms ? s->arrived_ms : s->time_ms;
    e->key_version = proof_number(&e->catalogue, key, "catalogue_version");
    e->producer = json_get_string(&e->catalogue, key, "producer", &e->arena);
    select_versions(e);
    if (e->producer.n > 0)
        e->of_producer = slice_str(
            arena_printf(&e->arena, AUDIT_PRODUCER_PREFIX "%.*s\"", SLICE_FMT(e->producer)));
    e->of_topic = slice_str(arena_printf(
        &e->arena, "\"action\":\"redrive\",\"target\":\"Topic/%.*s\"", SLICE_FMT(s->topic)));
    return e;
}

void proof_evidence_free(struct proof_evidence *e)
{
    if (e == NULL)
        return;
    json_free(&e->catalogue);
    json_free(&e->line);
    arena_free(&e->arena);
    bytes_free(&e->successors);
    mem_free(e);
}

static bool contains(struct slice text, struct slice part)
{
    return part.n > 0 && memmem(text.p, text.n, part.p, part.n) != NULL;
}

static struct audit_lookup lookup_version(struct proof_evidence *e, int64_t version)
{
    const char *text = arena_printf(&e->arena, "%lld", (long long)version);
    return (struct audit_lookup){audit_term(AUDIT_BY_VERSION, slice_str(text)), 0};
}

static struct audit_lookup lookup_text(enum audit_term_kind kind, const char *text)
{
    return (struct audit_lookup){audit_term(kind, slice_str(text)), 0};
}

size_t proof_evidence_lookups(struct proof_evidence *e, struct audit_lookup out[PROOF_LOOKUPS_MAX])
{
    const char *target = arena_printf(&e->arena, "Topic/%.*s", SLICE_FMT(e->subject->topic));
    size_t n = 0;
    for (; n < e->versions_n; n++)
        out[n] = e->site != NULL ? lookup_text(AUDIT_BY_TIME, TIME_TEXT(e->version[n].time_ms))
                                 : lookup_version(e, e->version[n].catalogue_version);
    out[n++] = (struct audit_lookup){audit_term(AUDIT_BY_REDRIVE, slice_str(target)), e->since_ms};
    out[n++] = lookup_text(AUDIT_BY_ACTION, AUDIT_ACTION_ROTATE);
    out[n++] = lookup_text(AUDIT_BY_ACTION, AUDIT_ACTION_RECOVER);
    out[n++] = lookup_text(AUDIT_BY_ACTION, AUDIT_ACTION_FAILOVER);
    if (e->producer.n == 0)
        return n;
    out[n++] = (struct audit_lookup){audit_term(AUDIT_BY_PRODUCER, e->producer), 0};
    out[n++] = lookup_version(e, e->key_version);
    return n;
}

void proof_evidence_skip(struct proof_evidence *e, const struct audit_head *to, size_t omitted)
{
    e->at = *to;
    e->omitted += omitted;
}

static bool has_version(const struct proof_evidence *e, int64_t catalogue_version, bool selected)
{
    for (size_t i = 0; i < e->versions_n; i++)
        if (e->version[i].catalogue_version == catalogue_version &&
            e->version[i].selected == selected)
            return true;
    return false;
}

static bool has_action(const struct proof_evidence *e, const char *action)
{
    return json_string_is(&e->line, json_get(&e->line, 0, "action"), slice_str(action));
}

static uint32_t detail_member(const struct proof_evidence *e, const char *name)
{
    return json_get(&e->line, json_get(&e->line, 0, "detail"), name);
}

static bool is_later_redrive(const struct proof_evidence *e, struct slice line)
{
    return contains(line, e->of_topic) && proof_time(&e->line, 0, "time") >= e->since_ms;
}

static void select_redriven(struct proof_evidence *e, int64_t catalogue_version)
{
    int64_t time_ms = proof_time(&e->line, 0, "time");
    for (struct version *v = e->version; v < e->version + e->versions_n; v++) {
        if (e->site != NULL ? v->time_ms > time_ms : v->catalogue_version > catalogue_version)
            continue;
        v->selected = true;
        if (v->redriven_ms < 0 || (e->sites != NULL && time_ms < v->redriven_ms))
            v->redriven_ms = time_ms;
        return;
    }
}

/* Each site numbers its changes itself, but a contract keeps the time of the entry that applied
 * it. Returns its local catalogue version, or 0. */
static int64_t find_copied_version(struct proof_evidence *e, struct slice line)
{
    int64_t time_ms = proof_time(&e->line, 0, "time"), found = 0;
    for (struct version *v = e->version; v < e->version + e->versions_n; v++) {
        if (v->time_ms != time_ms || !contains(line, e->subject->topic))
            continue;
        v->restored = false; /* it was only copied together with its predecessor */
        v->selected = v->is_near || v->redriven_ms >= 0;
        found = v->catalogue_version;
    }
    return found;
}

/* A recovery or a failover can lose changes of the key, or of the record's contract. */
static bool is_relevant_loss(const struct proof_evidence *e, int64_t catalogue_version)
{
    return (has_action(e, AUDIT_ACTION_RECOVER) || has_action(e, AUDIT_ACTION_FAILOVER)) &&
           (proof_time(&e->line, 0, "time") >= e->since_ms ||
            (e->producer.n > 0 && (catalogue_version > e->key_version || e->site != NULL)));
}

static bool is_wanted(struct proof_evidence *e, struct slice line, int64_t catalogue_version)
{
    if (has_version(e, catalogue_version, true) || catalogue_version == e->key_version ||
        is_relevant_loss(e, catalogue_version))
        return true;
    if (!contains(line, e->of_producer) && !is_later_redrive(e, line))
        return false;
    if (e->others_n == PROOF_ENTRIES_MAX || e->others_bytes + line.n > PROOF_ENTRIES_MAX_BYTES) {
        e->omitted++;
        return false;
    }
    e->others_n++;
    e->others_bytes += line.n;
    return true;
}

int proof_evidence_add(struct proof_evidence *e, struct slice line, struct err *err)
{
    int rc = audit_check(&e->at, line, err);
    if (rc == 0)
        rc = json_parse(&e->line, line, AUDIT_JSON_LIMITS, err);
    if (rc != 0)
        return rc;
    int64_t catalogue_version = e->site != NULL ? find_copied_version(e, line)
                                                : proof_number(&e->line, 0, "catalogue_version");
    uint32_t successor = detail_member(e, "proof_key");
    if (e->site == NULL && has_action(e, AUDIT_ACTION_ROTATE) &&
        json_type(&e->line, successor) == JSON_OBJECT) {
        bytes_add_str(&e->successors, e->successors.n > 0 ? "," : "");
        bytes_add_slice(&e->successors, json_raw(&e->line, successor));
    }
    if (is_later_redrive(e, line) && detail_member(e, "from") == JSON_NONE) /* not dead letters */
        select_redriven(e, catalogue_version);
    bool wanted = is_wanted(e, line, catalogue_version);
    if (wanted || has_version(e, catalogue_version, false)) {
        struct kept_entry *k = *e->entries_end = arena_alloc(&e->arena, sizeof *k);
        *k = (struct kept_entry){e->site, NULL, arena_copy(&e->arena, line),
                                 wanted ? -1 : catalogue_version};
        e->entries_end = &k->next;
    }
    return 0;
}

static void put_versions(struct proof_evidence *e, struct json_writer *w)
{
    const struct json_doc *doc = &e->catalogue;
    json_name(w, "contracts");
    json_begin_array(w);
    for (size_t i = e->versions_n; i-- > 0;) {
        const struct version *v = &e->version[i];
        if (!v->selected)
            continue;
        json_begin_object(w);
        json_member_int(w, "version", proof_number(doc, v->node, "version"));
        json_member_int(w, "catalogue_version", v->catalogue_version);
        json_member_known(w, "from_ms", proof_time(doc, v->node, "time"));
        json_member_known(w, "until_ms", proof_time(doc, v->successor, "time"));
        json_member_known(w, "redriven_ms", v->redriven_ms);
        json_member_bool(w, "restored", v->restored);
        json_member_known(w, "schema_id", proof_number(doc, v->node, "schema_id"));
        json_member_text(w, "applied_by", json_get_string(doc, v->node, "principal", &e->arena));
        json_name(w, "contract");
        json_put_raw(w, json_raw(doc, json_get(doc, v->node, "contract")));
        json_end_object(w);
    }
    json_end_array(w);
}

/* The versions of Policies with rules from the record's time on, as far as they may have applied.
 */
static void put_policies(struct proof_evidence *e, struct json_writer *w)
{
    const struct json_doc *doc = &e->catalogue;
    const struct proof_subject *s = e->subject;
    uint32_t list = json_get(doc, 0, "policies");
    int64_t last_ms = s->arrived_ms > s->time_ms ? s->arrived_ms : s->time_ms;
    if (json_type(doc, list) != JSON_ARRAY)
        return;
    for (size_t i = 0; i < e->versions_n; i++)
        if (e->version[i].redriven_ms >= 0 || e->version[i].restored)
            last_ms = INT64_MAX;
    json_member_int(w, "policies_from_ms", proof_number(doc, 0, "policies_from_ms"));
    json_name(w, "policies");
    json_begin_array(w);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        int64_t until_ms = proof_number(doc, i, "until_ms");
        if (proof_number(doc, i, "from_ms") - PROOF_WINDOW_MAX_MS <= last_ms &&
            (until_ms < 0 || until_ms + PROOF_WINDOW_MAX_MS >= e->since_ms))
            json_put_raw(w, json_raw(doc, i));
    }
    json_end_array(w);
}

static int check_head(const struct proof_evidence *e, const struct audit_head *head,
                      struct err *err)
{
    if (e->at.seq != head->seq)
        return err_set(err, ERR_UNAVAILABLE,
                       "this node's audit log is not complete yet: try again");
    if (memcmp(e->at.hash, head->hash, sizeof head->hash) != 0)
        return err_set(err, ERR_CORRUPT, "the audit log was rewritten: run writ audit verify");
    return 0;
}

void proof_evidence_begin_site(struct proof_evidence *e, const char *name)
{
    e->site = arena_alloc(&e->arena, sizeof *e->site);
    *e->site = (struct copied_log){.next = e->sites, .name = name};
    e->sites = e->site;
}

int proof_evidence_end_site(struct proof_evidence *e, const struct audit_head *head,
                            struct err *err)
{
    int rc = check_head(e, head, err);
    e->site->head = *head;
    e->site = NULL;
    e->at = (struct audit_head){0};
    return rc;
}

static void put_entries(const struct proof_evidence *e, const struct copied_log *site,
                        struct json_writer *w)
{
    json_name(w, "audit");
    json_begin_array(w);
    for (const struct kept_entry *k = e->entries; k != NULL; k = k->next)
        if (k->site == site && (k->only_for < 0 || has_version(e, k->only_for, true)))
            json_put_string(w, k->line);
    json_end_array(w);
}

static void put_sites(const struct proof_evidence *e, struct json_writer *w)
{
    if (json_get(&e->catalogue, 0, "standby") != JSON_NONE)
        json_member_bool(w, "standby", true);
    if (e->sites == NULL)
        return;
    json_name(w, "sites");
    json_begin_array(w);
    for (const struct copied_log *site = e->sites; site != NULL; site = site->next) {
        json_begin_object(w);
        json_member_cstr(w, "site", site->name);
        put_entries(e, site, w);
        json_member_int(w, "head_seq", (int64_t)site->head.seq);
        audit_put_hash(w, "head_hash", &site->head);
        json_end_object(w);
    }
    json_end_array(w);
}

int proof_evidence_write(struct proof_evidence *e, const struct audit_head *head, struct bytes *out,
                         struct err *err)
{
    struct json_writer w;
    int rc = check_head(e, head, err);
    if (rc != 0)
        return rc;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "time_ms", e->subject->time_ms);
    json_member_text(&w, "kid", e->subject->kid);
    json_name(&w, "key");
    json_put_raw(&w, json_raw(&e->catalogue, json_get(&e->catalogue, 0, "key")));
    put_versions(e, &w);
    put_policies(e, &w);
    put_entries(e, NULL, &w);
    put_sites(e, &w);
    if (json_get(&e->catalogue, 0, "unconfirmed") != JSON_NONE)
        json_member_bool(&w, "unconfirmed", true);
    json_name(&w, "successors");
    json_begin_array(&w);
    if (e->successors.n > 0)
        json_put_raw(&w, bytes_slice(&e->successors));
    json_end_array(&w);
    json_member_int(&w, "audit_omitted", (int64_t)e->omitted);
    json_member_int(&w, "head_seq", (int64_t)head->seq);
    audit_put_hash(&w, "head_hash", head);
    json_end_object(&w);
    return 0;
}
