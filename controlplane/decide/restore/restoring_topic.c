/* Restores a topic with its contract, history and settings, under a new ID and on the nodes of
 * this cluster. It keeps its creation time, by which a later request recognizes it. */
#include "base/codec.h"
#include "catalogue/config.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/redrive/resolved.h"
#include "catalogue/restore/archive.h"
#include "catalogue/schemas/schema_history.h"
#include "decide/assign.h"
#include "decide/decide_history.h"
#include "decide/decisions.h"
#include "decide/placing.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/restore/restore.h"
#include "decide/restore/restoring.h"
#include "decide/schemas/subject_plan.h"
#include "decide/soft_delete.h"
#include "policy/delivery/quarantine.h"
#include "policy/masks/personal.h"
#include "policy/stated.h"

#include <string.h>
#include <zstd.h>

enum { TEXT_MAX_BYTES = 64 << 20, SETTING_MAX_BYTES = 256 };

struct returning {
    struct restoring *x;
    struct row *row;
    struct slice name;
    struct document *document; /* owned; NULL: it has no contract */
    struct slice text;         /* of the saved contract */
    int64_t partitions, replicas;
    int64_t replicas_wanted; /* 0 unless it gets fewer for now */
    bool hold;               /* keep its records regardless of their age */
    bool deleted;            /* deleted before the backup saved the registry */
    bool is_changed;         /* the restore has changed its contract */
    bool registered;         /* its subjects have been restored exactly as they were */
    const char *note;
};

/* --- contracts --- */

bool restore_text(struct restoring *x, struct row *r)
{
    struct slice *text = arena_alloc(&x->p->arena, sizeof *text);
    uint8_t digest[DIGEST_BYTES];
    int64_t size = r->cell[TEXT_SIZE].i;
    if (size < 0 || size > TEXT_MAX_BYTES)
        return false;
    *text = r->cell[TEXT_CONTENT].b;
    if (r->cell[TEXT_CODEC].i) {
        if (ZSTD_getFrameContentSize(text->p, text->n) != (unsigned long long)size)
            return false;
        uint8_t *plain = arena_alloc(&x->p->arena, (size_t)size + 1);
        if (ZSTD_decompress(plain, (size_t)size, text->p, text->n) != (size_t)size)
            return false;
        *text = slice_of(plain, (size_t)size);
    }
    digest_of(*text, digest);
    map_put(&x->texts, slice_of(digest, sizeof digest), text);
    return slice_eq(r->cell[TEXT_DIGEST].b, slice_of(digest, sizeof digest));
}

static struct slice digest_cell(const struct text_part *part)
{
    return part->text.p ? slice_of(part->digest, DIGEST_BYTES) : SLICE_LIT("");
}

static struct request_prepared *prepare_current(struct returning *t)
{
    if (!t->is_changed)
        return prepared_of_stored(t->text);
    if (!document_fits_release_0_7(t->document))
        (void)plan_needs(t->x->p, FEATURE_TOPIC_ACCESS); /* or the whole plan fails */
    return prepared_new(t->document);
}

/* Writes a history row with its texts. */
static void put_version(struct returning *t, struct row *r, struct request_prepared *pre)
{
    prepared_compress(pre);
    plan_text(t->x->p, &pre->schema);
    plan_text(t->x->p, &pre->examples);
    r->cell[HISTORY_TOPIC].b = t->row->cell[TOPIC_ID].b;
    r->cell[HISTORY_DOCUMENT].b = pre->skeleton;
    r->cell[HISTORY_SCHEMA].b = digest_cell(&pre->schema);
    r->cell[HISTORY_EXAMPLES].b = digest_cell(&pre->examples);
    facts_put_any(&t->x->p->facts, r);
}

static void put_earlier(struct returning *t, struct row *r)
{
    const char *why;
    struct slice text;
    struct document *d = restoring_read_contract(t->x, t->name, r->cell[HISTORY_DOCUMENT].b,
                                                 r->cell[HISTORY_SCHEMA].b,
                                                 r->cell[HISTORY_EXAMPLES].b, &text, &why);
    if (!d) {
        t->note = "an earlier version of its contract cannot be read, and was omitted";
        return;
    }
    struct request_prepared *pre = prepared_of_stored(text);
    put_version(t, r, pre);
    prepared_free(pre);
    document_free(d);
}

/* Writes the earlier contracts. *now is set to the saved row of the current contract, if there
 * is one. */
static bool put_history(struct returning *t, struct row *now)
{
    const struct json_doc *d = t->x->doc;
    uint32_t list = json_get(d, t->x->unit, table_of(TABLE_HISTORY)->name);
    int64_t version = t->row->cell[TOPIC_VERSION].i;
    if (json_type(d, list) != JSON_ARRAY || d->node[list].count > CATALOGUE_HISTORY_MAX)
        return false;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        struct row r;
        if (!saved_row_read(d, i, TABLE_HISTORY, &t->x->p->arena, &r) ||
            r.cell[HISTORY_VERSION].i < 1 || r.cell[HISTORY_VERSION].i > version)
            return false;
        if (r.cell[HISTORY_VERSION].i == version)
            *now = r;
        else if (version - r.cell[HISTORY_VERSION].i < CATALOGUE_HISTORY_MAX)
            put_earlier(t, &r);
    }
    return true;
}

/* The schema's ID in the registry. In an empty cluster, this is the saved ID. */
static int32_t schema_number(struct returning *t, const struct request_document *d)
{
    struct plan *p = t->x->p;
    int64_t saved = t->row->cell[TOPIC_SCHEMA_ID].i;
    if (d->document->topic.value.format == SCHEMA_BYTES)
        return 0;
    const char *subject = arena_printf(&p->arena, "%.*s-value", SLICE_FMT(t->name));
    const struct view_subject *s = subject_open(p, SLICE_NULL, slice_str(subject)).is;
    for (size_t i = 0; t->x->fresh && s && i < s->versions_n; i++)
        if (s->version[i].schema->id == saved) {
            t->registered = !t->deleted;
            return (int32_t)saved;
        }
    /* The subject of an unenforced contract may have been deleted, but the schema keeps its ID. */
    int32_t id = contract_value_id(p, d);
    t->registered = t->x->fresh && !t->deleted && id == saved && schema_leaf(p->v, SLICE_NULL, id);
    return id;
}

static void put_saved_state(struct returning *t, enum topic_state key, size_t most_bytes)
{
    const struct json_doc *d = t->x->doc;
    uint32_t list = json_get(d, t->x->unit, table_of(TABLE_CONFIG)->name);
    uint32_t i = json_first_item(d, list);
    for (struct row r; i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (!saved_row_read(d, i, TABLE_CONFIG, &t->x->p->arena, &r) ||
            topic_state_of(r.cell[CONFIG_NAME].b) != key || !r.cell[CONFIG_VALUE].b.n ||
            r.cell[CONFIG_VALUE].b.n > most_bytes)
            continue;
        r.cell[CONFIG_TOPIC].b = t->row->cell[TOPIC_ID].b;
        facts_put_any(&t->x->p->facts, &r);
        return;
    }
}

static bool put_contract(struct returning *t)
{
    struct plan *p = t->x->p;
    struct cell *c = t->row->cell;
    struct request_document d = {.document = t->document};
    struct row now = row_new(TABLE_HISTORY);
    now.cell[HISTORY_VERSION].i = c[TOPIC_VERSION].i;
    now.cell[HISTORY_PRINCIPAL].b = p->r->principal;
    now.cell[HISTORY_TIME].i = c[TOPIC_UPDATED].i;
    if (!put_history(t, &now))
        return false;
    struct request_prepared *pre = prepare_current(t);
    int32_t id = schema_number(t, &d);
    c[TOPIC_SCHEMA_ID].i = now.cell[HISTORY_SCHEMA_ID].i = id;
    c[TOPIC_TEAM].b = t->document->topic.team;
    c[TOPIC_DOCUMENT].b = pre->skeleton;
    c[TOPIC_CONTENT].b = slice_of(pre->content, DIGEST_BYTES);
    c[TOPIC_SCHEMA].b = digest_cell(&pre->schema);
    c[TOPIC_EXAMPLES].b = digest_cell(&pre->examples);
    put_version(t, &now, pre);
    put_saved_state(t, TOPIC_STATE_SCHEMA_STARTS, SCHEMA_STARTS_MAX_BYTES);
    if (view_allows(p->v, FEATURE_STATED_FIELDS))
        put_saved_state(t, TOPIC_STATE_STATED, STATED_TEXT_MAX_BYTES);
    if (!t->registered)
        contract_version_restore(p, &d, &pre->schema, id);
    restoring_put(t->x, t->row);
    prepared_free(pre);
    map_put(&t->x->parents, t->name, t->x);
    if (!t->x->fresh && t->document->topic.mode != MODE_OFF &&
        view_governance(p->v, t->name) == GOVERNANCE_OFF)
        t->note =
            "governance is off for this name in this cluster, so its contract is not enforced";
    return true;
}

/* --- topics without a contract --- */

static void put_setting(struct returning *t, struct row *r)
{
    struct plan *p = t->x->p;
    struct view_config given = {.name = r->cell[CONFIG_NAME].b}, read;
    struct err err;
    bool known = config_read(&given, &p->arena, &read, NULL) == 0;
    given.value = r->cell[CONFIG_VALUE].b;
    if (known && config_read(&given, &p->arena, &read, &err) == ERR_INVALID) {
        t->note = arena_printf(&p->arena, "a setting was omitted: %s", err.msg);
        return;
    }
    r->cell[CONFIG_TOPIC].b = t->row->cell[TOPIC_ID].b;
    facts_put_any(&p->facts, r);
}

/* Without this row, records that were redriven or discarded would return. */
static bool put_resolved(struct returning *t, struct row *r)
{
    struct partition_resolved state;
    int32_t partition = topic_state_partition(TOPIC_STATE_RESOLVED, r->cell[CONFIG_NAME].b);
    if (partition < 0 || r->cell[CONFIG_VALUE].b.n > RESOLVED_TEXT_MAX_BYTES ||
        !resolved_read(r->cell[CONFIG_VALUE].b, &state))
        return false;
    resolved_free(&state);
    r->cell[CONFIG_TOPIC].b = t->row->cell[TOPIC_ID].b;
    if (plan_needs(t->x->p, FEATURE_RESOLVED_RECORDS)) /* or the whole plan fails */
        facts_put_any(&t->x->p->facts, r);
    return true;
}

static bool put_settings(struct returning *t)
{
    const struct json_doc *d = t->x->doc;
    uint32_t list = json_get(d, t->x->unit, table_of(TABLE_CONFIG)->name);
    struct row r;
    int settings_n = 0;
    if (json_type(d, list) != JSON_ARRAY)
        return false;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (!saved_row_read(d, i, TABLE_CONFIG, &t->x->p->arena, &r))
            return false;
        if (topic_state_of(r.cell[CONFIG_NAME].b) == TOPIC_STATE_RESOLVED) {
            if (!put_resolved(t, &r))
                return false;
            continue;
        }
        if (++settings_n >= CONFIG_NAMES_MAX)
            return false;
        if (topic_state_of(r.cell[CONFIG_NAME].b) == TOPIC_STATE_CUT)
            continue; /* release 0.2.0 exports it as a setting */
        if (r.cell[CONFIG_NAME].b.n > SETTING_MAX_BYTES ||
            r.cell[CONFIG_VALUE].b.n > SETTING_MAX_BYTES)
            return false;
        if (!t->hold || !slice_eq_str(r.cell[CONFIG_NAME].b, "retention.ms"))
            put_setting(t, &r);
    }
    r = config_row(SLICE_NULL, SLICE_LIT("retention.ms"), SLICE_LIT("-1"));
    if (t->hold)
        put_setting(t, &r);
    return true;
}

/* A quarantine or retry topic has a marker in place of a schema ID (view.h). */
static bool parent_of(struct slice name, int64_t mark, struct slice *parent)
{
    struct ladder_name l;
    (void)topic_kind_parse(name, mark, &l);
    *parent = l.topic;
    return l.topic.p != NULL;
}

static bool put_plain(struct returning *t)
{
    struct cell *c = t->row->cell;
    struct slice parent;
    if (c[TOPIC_SCHEMA_ID].i != 0) {
        if (!parent_of(t->name, c[TOPIC_SCHEMA_ID].i, &parent))
            return false;
        const struct view_topic *of = view_topic_live(t->x->p->v, parent);
        if (of ? !of->contract : !map_get(&t->x->parents, parent) && !t->x->p->r->dry_run) {
            t->note = "the contract that it belonged to is missing, so it is an ordinary topic now";
            c[TOPIC_SCHEMA_ID].i = 0;
        }
    }
    c[TOPIC_TEAM].b = c[TOPIC_CONTENT].b = SLICE_LIT("");
    c[TOPIC_SCHEMA].b = c[TOPIC_EXAMPLES].b = SLICE_LIT("");
    restoring_put(t->x, t->row);
    if (view_allows(t->x->p->v, FEATURE_REPLICA_GROWTH))
        put_saved_state(t, TOPIC_STATE_STATED, STATED_TEXT_MAX_BYTES);
    return put_settings(t);
}

/* --- all topics --- */

static const char *quarantine_obstacle(struct returning *t)
{
    struct plan *p = t->x->p;
    struct slice name =
        slice_str(arena_printf(&p->arena, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(t->name)));
    const struct view_topic *q = view_topic_live(p->v, name);
    struct slice other = q && !view_is_quarantine(q) ? name : topic_collision(p, name);
    return other.p ? arena_printf(&p->arena, "the topic %.*s has the name of its quarantine",
                                  SLICE_FMT(other))
                   : NULL;
}

/* Returns why this cluster cannot hold the topic, or NULL if it can. */
static const char *obstacle(struct returning *t)
{
    struct plan *p = t->x->p;
    struct slice other = topic_collision(p, t->name);
    char why[160];
    if (other.p && soft_delete_says(p, other))
        return soft_delete_says(p, other);
    if (other.p)
        return arena_printf(&p->arena, "its name collides with that of the topic %.*s",
                            SLICE_FMT(other));
    if (p->v->topics_all_n + t->x->added[TABLE_TOPIC] >= CATALOGUE_TOPICS_MAX ||
        p->v->partitions_n + (int64_t)p->partitions_added + t->partitions >
            CATALOGUE_PARTITIONS_MAX + CATALOGUE_TOPIC_PARTITIONS_MAX)
        return "the cluster has the maximum number of topics or partitions";
    if (!topic_replicas_ok(p, (int32_t)t->replicas, why))
        return arena_printf(&p->arena, "%s", why);
    if (t->document && !restoring_has_team(t->x, t->document->topic.team))
        return "its team does not exist";
    if (t->document && attachments_are_stored(&t->document->topic) &&
        object_store_obstacle(p, t->name))
        return object_store_obstacle(p, t->name);
    return t->document && t->document->topic.mode == MODE_QUARANTINE ? quarantine_obstacle(t)
                                                                     : NULL;
}

/* Applies the adjustments that the restore requested. A changed contract gets a new version. */
static void adjust(struct returning *t, int64_t least_partitions)
{
    struct cell *c = t->row->cell;
    if (t->document) {
        struct contract *k = &t->document->topic;
        t->partitions = k->partitions;
        t->replicas = k->replicas;
        t->is_changed = (t->hold && k->retention.time_ms >= 0) || k->partitions < least_partitions;
        if (t->hold)
            k->retention.time_ms = -1;
        if (k->partitions < least_partitions)
            k->partitions = (int32_t)least_partitions;
    }
    if (t->partitions < least_partitions)
        t->partitions = least_partitions;
    c[TOPIC_VERSION].i += t->is_changed;
    if (t->is_changed)
        c[TOPIC_UPDATED].i = t->x->p->r->now_ms;
    /* The version is the topic's ETag, which must not repeat one of a deleted topic. */
    int64_t first = topic_first_version(t->x->p, t->name);
    if (!t->x->fresh && c[TOPIC_VERSION].i < first)
        c[TOPIC_VERSION].i = first;
}

/* A cluster in use that has lost nodes, as in a recovery, takes the topic with the replicas that it
 * can have. If it rejected the topic, a client could create another one under that name. */
static void fit_replicas(struct returning *t)
{
    const struct view *v = t->x->p->v;
    int32_t serving, nodes = assign_eligible(plan_assign(t->x->p), &serving);
    bool has_lost = false;
    for (size_t i = 0; i < v->nodes_n; i++)
        has_lost |= view_node_is_gone(&v->node[i]);
    if (t->x->fresh || !has_lost || nodes == 0 || t->replicas <= nodes)
        return;
    t->replicas_wanted = t->replicas;
    t->replicas = nodes;
}

static const char *replicas_note(const struct returning *t)
{
    return arena_printf(&t->x->p->arena,
                        "%s%sit has %lld of its %lld replicas until nodes are added",
                        t->note ? t->note : "", t->note ? "; " : "", (long long)t->replicas,
                        (long long)t->replicas_wanted);
}

void restoring_put_origin(struct plan *p, struct slice id, const struct topic_id *origin)
{
    struct bytes text = {0};
    hex_add(&text, slice_of(origin->bytes, sizeof origin->bytes));
    struct row r = topic_state_row(id, TOPIC_STATE_ORIGIN, bytes_slice(&text));
    facts_put_any(&p->facts, &r);
    bytes_free(&text);
}

bool restoring_read_id(const struct restoring *x, const char *name, struct topic_id *out)
{
    uint32_t i = json_get(x->doc, x->unit, name);
    size_t n = 0;
    return json_type(x->doc, i) == JSON_STRING &&
           hex_get(json_raw(x->doc, i), out->bytes, sizeof out->bytes, &n) &&
           n == sizeof out->bytes;
}

int64_t restoring_take_offset(const struct json_doc *d, uint32_t list, uint32_t *i)
{
    int64_t offset = -1;
    bool valid = *i != JSON_NONE && json_int64(d, *i, &offset) && offset >= 0;
    *i = *i != JSON_NONE ? json_sibling(d, list, *i) : JSON_NONE;
    return valid ? offset : INT64_MAX;
}

/* The saved cluster may have used the offsets behind the saved records. */
static void put_identity(struct returning *t, struct slice saved_id)
{
    const struct json_doc *d = t->x->doc;
    struct slice id = t->row->cell[TOPIC_ID].b;
    struct topic_id origin;
    bool known = restoring_read_id(t->x, "origin", &origin);
    if (!known && saved_id.n == sizeof origin.bytes) /* release 0.2.0 did not save it */
        memcpy(origin.bytes, saved_id.p, sizeof origin.bytes);
    if (known || saved_id.n == sizeof origin.bytes)
        restoring_put_origin(t->x->p, id, &origin);
    uint32_t ends = json_get(d, t->x->unit, "ends"),
             reused = json_get(d, t->x->unit, "reused_from");
    uint32_t end_at = json_first_item(d, ends);
    uint32_t reused_at = json_first_item(d, reused);
    struct saved_histories histories = restoring_histories(t->x);
    for (int32_t k = 0; k < t->partitions; k++) {
        int64_t end = restoring_take_offset(d, ends, &end_at);
        history_restored(t->x->p, id, k, restoring_take_offset(d, reused, &reused_at),
                         end == INT64_MAX ? 0 : end, restoring_take_history(t->x, &histories, id));
    }
}

static bool put_topic(struct returning *t)
{
    struct plan *p = t->x->p;
    struct slice saved_id = t->row->cell[TOPIC_ID].b;
    struct topic_id *id = arena_alloc(&p->arena, sizeof *id);
    *id = topic_new_id(p, t->name);
    view_mark_restoring(p->v, id);
    t->row->cell[TOPIC_ID].b = slice_of(id->bytes, sizeof id->bytes);
    put_identity(t, saved_id);
    topic_put_claim(p, t->name);
    plan_set_first_epoch(p, history_unused_epoch(p));
    topic_put_partitions(p, t->row->cell[TOPIC_ID].b, NULL, (int32_t)t->partitions,
                         (int32_t)t->replicas);
    if (t->replicas_wanted)
        placing_want(p, &(struct view_topic){.id = *id}, (int32_t)t->replicas_wanted);
    const struct view_topic now = {
        .name = t->name, .id = *id, .partitions_n = (int32_t)t->partitions};
    const char *note = NULL;
    bool sound = (t->document ? put_contract(t) : put_plain(t)) && restore_link(t->x, &now, &note);
    if (note)
        t->note = t->note ? arena_printf(&p->arena, "%s; %s", t->note, note) : note;
    return sound;
}

static bool read_count(const struct restoring *x, const char *name, int64_t most, int64_t *out)
{
    uint32_t i = json_get(x->doc, x->unit, name);
    return i != JSON_NONE && json_int64(x->doc, i, out) && *out >= 1 && *out <= most;
}

bool restore_topic(struct restoring *x, struct row *r)
{
    struct returning t = {.x = x, .row = r, .name = r->cell[TOPIC_NAME].b};
    const char *kind = r->cell[TOPIC_DOCUMENT].b.n ? "Topic" : ARCHIVE_PLAIN_TOPIC, *why = NULL;
    struct row now = *r;
    int64_t least = 0;
    char invalid[128];
    if (!plan_name_ok(t.name, invalid) || x->added[TABLE_META] || r->cell[TOPIC_VERSION].i < 1 ||
        r->cell[TOPIC_VERSION].i > INT32_MAX ||
        !read_count(x, "partitions", CATALOGUE_TOPIC_PARTITIONS_MAX, &t.partitions) ||
        !read_count(x, "replicas", CATALOGUE_REPLICAS_MAX, &t.replicas))
        return false;
    if (rows_get(&x->p->c->rows, &now, &x->p->arena)) {
        bool related = now.cell[TOPIC_CREATED].i == r->cell[TOPIC_CREATED].i;
        why = restoring_mask_existing(x, t.name);
        if (why) {
            restoring_tell(x, kind, t.name, ARCHIVE_FAILED, why);
            return true;
        }
        restoring_continue_histories(x, view_topic_live(x->p->v, t.name));
        restoring_tell(x, kind, t.name, related ? ARCHIVE_RELATED : ARCHIVE_FOREIGN,
                       !related && r->cell[TOPIC_DOCUMENT].b.n && !now.cell[TOPIC_DOCUMENT].b.n
                           ? "it has no contract in this cluster, and the saved one is not applied"
                           : NULL);
        return true;
    }
    t.deleted = json_type(x->doc, json_get(x->doc, x->unit, "deleted")) == JSON_TRUE;
    t.hold = json_type(x->doc, json_get(x->doc, x->unit, "hold")) == JSON_TRUE;
    if (r->cell[TOPIC_DOCUMENT].b.n)
        t.document =
            restoring_read_contract(x, t.name, r->cell[TOPIC_DOCUMENT].b, r->cell[TOPIC_SCHEMA].b,
                                    r->cell[TOPIC_EXAMPLES].b, &t.text, &why);
    if (t.document || !why) {
        const char *reveals = restoring_mask_new(x, r, t.document);
        adjust(&t, read_count(x, "at_least", CATALOGUE_TOPIC_PARTITIONS_MAX, &least) ? least : 0);
        fit_replicas(&t);
        why = obstacle(&t);
        why = why ? why : reveals;
    }
    bool sound = why || put_topic(&t);
    const char *misfit = !why && t.document ? plan_rules_returning(x->p, t.document) : NULL;
    if (misfit)
        t.note = t.note ? arena_printf(&x->p->arena, "%s; %s", t.note, misfit) : misfit;
    if (!why && t.document && !x->fresh && view_would_not_mask(x->p->v, &t.document->topic))
        t.note = arena_printf(&x->p->arena, "%s%sit is not masked until access control is on",
                              t.note ? t.note : "", t.note ? "; " : "");
    if (t.replicas_wanted)
        t.note = replicas_note(&t);
    restoring_tell(x, kind, t.name, why ? ARCHIVE_FAILED : ARCHIVE_ADDED, why ? why : t.note);
    document_free(t.document);
    return sound;
}
