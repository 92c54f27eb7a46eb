#include "doctor/node_report.h"

#include "base/json_write.h"
#include "flows/encoding.h"
#include "policy/deprecation.h"
#include "policy/partitioner.h"

bool flow_is_current_group(const struct flow *f, int64_t now_ms)
{
    return f->id.kind == FLOW_GROUP &&
           now_ms - f->last_ms <= (f->lag.measured_ms ? FLOW_GROUP_WITH_OFFSETS_MS : FLOW_GROUP_MS);
}

static bool flow_is_current_writer(const struct flow *f, int64_t now_ms)
{
    return f->id.kind == FLOW_PRODUCER && f->total.records > 0 &&
           now_ms - f->last_ms <= FLOW_WRITES_MS;
}

bool flow_is_anonymous_writer(const struct flow *f, int64_t now_ms)
{
    return flow_is_current_writer(f, now_ms) && f->id.name.n == 0 &&
           slice_eq_str(f->id.principal, "anonymous");
}

bool flow_is_current_signer(const struct flow *f, int64_t now_ms)
{
    return flow_is_current_writer(f, now_ms) && f->id.name.n > 0;
}

bool flow_loses_records(const struct flow *f, int64_t now_ms)
{
    return f->total.neighbours > 0 && now_ms - f->neighbours_ms <= FLOW_LOSSES_MS;
}

bool flow_misplaces_keys(const struct flow *f, const struct view *v, int64_t now_ms)
{
    if (f->total.misplaced == 0 || now_ms - f->misplaced_ms > FLOW_LOSSES_MS)
        return false;
    const struct view_topic *t = view_topic_by_name(v, f->id.topic);
    return t && t->contract && t->contract->key.partitioner != PARTITIONER_UNSET &&
           f->total.layout == key_layout_id(key_layout_of(t->contract, t->partitions_n));
}

bool flow_uses_deprecated_topic(const struct flow *f, const struct view *v, int64_t now_ms)
{
    if (!flow_is_traffic(f->id.kind) || now_ms - f->last_ms > FLOWS_KEEP_MS)
        return false;
    const struct view_topic *t = view_topic_by_name(v, f->id.topic);
    return t && !t->deleted && contract_is_deprecated(t->contract) &&
           memcmp(t->id.bytes, f->id.topic_id, sizeof t->id.bytes) == 0;
}

const struct flow *flow_of_parent(struct flows *table, const struct view *v, const struct flow *f,
                                  const struct view_topic *derived, int64_t now_ms)
{
    const struct view_topic *parent = view_topic_by_name(v, derived->parent.topic);
    if (!parent || parent->deleted)
        return NULL;
    struct flow_id id = {.kind = FLOW_GROUP,
                         .topic = parent->name,
                         .topic_id = parent->id.bytes,
                         .name = f->id.name};
    const struct flow *found = flows_find(table, &id);
    return found && flow_is_current_group(found, now_ms) ? found : NULL;
}

void node_report_setting(struct json_writer *w, const char *name, struct slice value,
                         bool is_common)
{
    json_begin_object(w);
    json_member_cstr(w, "name", name);
    json_member_string(w, "value", value);
    json_member_bool(w, "is_common", is_common);
    json_end_object(w);
}

void node_report_listener(struct json_writer *w, const struct reported_listener *l)
{
    json_begin_object(w);
    json_member_cstr(w, "name", l->name);
    json_member_cstr(w, "address", l->address);
    json_member_bool(w, "is_plaintext", l->is_plaintext);
    json_member_bool(w, "is_anonymous", l->is_anonymous);
    json_end_object(w);
}

void node_report_expiry(void *writer, const struct expiry *e)
{
    struct json_writer *w = writer;
    json_begin_object(w);
    json_member_cstr(w, "kind", expiry_kind_name(e->kind));
    json_member_string(w, "name", e->name);
    json_member_int(w, "end_ms", e->end_ms);
    json_end_object(w);
}

void node_report_limit(struct json_writer *w, enum usage_limit limit, struct usage u,
                       struct trend_estimate e)
{
    json_begin_object(w);
    json_member_cstr(w, "name", usage_row(limit)->name);
    json_member_int(w, "used", u.used);
    json_member_int(w, "most", u.most);
    json_member_bool(w, "is_near", usage_is_near(u));
    json_member_bool(w, "is_soon", e.is_soon);
    json_member_int(w, "left_ms", e.left_ms);
    json_member_int(w, "observed_ms", e.observed_ms);
    json_end_object(w);
}

/* Returns false if there is no room for it. */
static bool select_flow(struct flows *selected, const struct flow *f)
{
    struct flow bare = *f;
    bare.history = NULL;
    bare.transaction = NULL;
    if (flows_find(selected, &f->id))
        return true;
    if (flows_size(selected) >= NODE_REPORT_FLOWS_MAX)
        return false;
    flows_merge(selected, &bare);
    return true;
}

static bool signs_with_expiring_key(const struct flow *f, const struct view *v, int64_t now_ms)
{
    const struct view_key *k =
        flow_is_current_signer(f, now_ms) ? view_key_by_id(v, f->id.name) : NULL;
    return k && k->key->not_after_ms != 0 && k->key->not_after_ms - now_ms <= EXPIRY_NOTICE_MS;
}

void node_report_flows(struct json_writer *w, struct flows *table, const struct view *v,
                       int64_t now_ms)
{
    struct flows *selected = flows_new((uint64_t)now_ms, SIZE_MAX, now_ms);
    struct bytes encoded = {0};
    bool has_room = true;
    for (size_t i = 0; table && has_room && i < flows_size(table); i++) {
        const struct flow *f = flows_at(table, i);
        const struct view_topic *t =
            flow_is_current_group(f, now_ms) ? view_topic_by_name(v, f->id.topic) : NULL;
        if (t && view_is_derived(t)) {
            const struct flow *of_parent = flow_of_parent(table, v, f, t, now_ms);
            has_room = select_flow(selected, f) && (!of_parent || select_flow(selected, of_parent));
        } else if (flow_is_anonymous_writer(f, now_ms) || flow_loses_records(f, now_ms) ||
                   flow_misplaces_keys(f, v, now_ms) || signs_with_expiring_key(f, v, now_ms)) {
            has_room = select_flow(selected, f);
        }
    }
    /* These come last, because they can be many and old. */
    for (size_t i = 0; table && has_room && i < flows_size(table); i++)
        if (flow_uses_deprecated_topic(flows_at(table, i), v, now_ms))
            has_room = select_flow(selected, flows_at(table, i));
    flows_encode(selected, &(struct flows_selection){.generation = 1}, &encoded);
    json_member_base64url(w, "flows", encoded.p, encoded.n);
    json_member_bool(w, "has_more_flows", !has_room);
    bytes_free(&encoded);
    flows_free(selected);
}
