/* Writes a resource from the view as JSON. */
#include "api/links/links.h"
#include "api/visible.h"

#include "api/access/self_service.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "catalogue/access/team_policies.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/links/links.h"
#include "catalogue/schemas/schema_history.h"
#include "catalogue/view_defaults.h"
#include "policy/delivery/dead_letters.h"

void api_put_topic_id(struct json_writer *w, const struct topic_id *id)
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(id->bytes, sizeof id->bytes));
    json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}

const char *api_topic_mode(const struct view_topic *t)
{
    if (t->internal || view_is_object_store(t))
        return "internal";
    if (!t->contract)
        return "off";
    static const char *const names[] = {"enforce", "quarantine", "shadow", "off"};
    return names[t->contract->mode];
}

/* Writes the members that every resource begins with. */
static void put_head(struct json_writer *w, const char *kind, struct slice name, uint64_t version,
                     int64_t updated_ms)
{
    json_member_cstr(w, "kind", kind);
    json_member_string(w, "name", name);
    json_member_int(w, "version", (int64_t)version);
    json_member_time(w, "updated_at", updated_ms);
}

/* For a retry or dead-letter topic, writes the topic and group that it belongs to. */
static void put_ladder(struct json_writer *w, const struct view_topic *t)
{
    char room[LADDER_NAME_SIZE];
    if (!view_is_ladder(t))
        return;
    json_name(w, "ladder");
    json_begin_object(w);
    json_member_text(w, "topic", t->parent.topic);
    json_member_text(w, "group", derived_name_group(&t->parent, room));
    json_member_int(w, "rung", t->parent.rung);
    json_member_int(w, "delay_ms", view_ladder_delay_ms(t));
    json_end_object(w);
}

static void put_link(struct json_writer *w, const struct topic_link *l)
{
    struct arena a;
    arena_init(&a, 0);
    json_name(w, "link");
    json_begin_object(w);
    json_member_text(w, "name", l->link);
    json_member_cstr(w, "state", link_state_name(l->status.state));
    json_member_cstr(w, "reason", l->status.cause ? link_cause_text(&l->status, &a) : NULL);
    json_end_object(w);
    arena_free(&a);
}

/* With `export_of`, the contract is as an export of that view has it. */
static void put_topic_members(struct json_writer *w, const struct view_topic *t,
                              const struct view *export_of)
{
    put_head(w, "Topic", t->name, t->version, t->updated_ms);
    json_name(w, "topic_id");
    api_put_topic_id(w, &t->id);
    json_member_bool(w, "governed", t->governed);
    if (t->compaction.on || t->compaction.held)
        json_member_cstr(w, "compaction", t->compaction.on ? "on" : "held");
    json_member_cstr(w, "mode", api_topic_mode(t));
    json_name(w, "schema_id");
    if (t->schema_id > 0)
        json_put_int(w, t->schema_id);
    else
        json_put_null(w);
    json_member_int(w, "partitions", t->partitions_n);
    put_ladder(w, t);
    if (t->link)
        put_link(w, t->link);
    json_name(w, "document");
    if (t->contract) {
        struct bytes text = {0};
        struct arena whole;
        arena_init(&whole, 0);
        if (export_of)
            view_topic_export(export_of, t, &text);
        else
            document_write(view_topic_document(t, &whole), &text);
        json_put_raw(w, bytes_slice(&text));
        arena_free(&whole);
        bytes_free(&text);
    } else {
        json_put_null(w);
    }
}

void api_write_topic(struct api_ctx *x, struct json_writer *w, const struct view_topic *t)
{
    json_begin_object(w);
    put_topic_members(w, t, slice_eq_str(api_query(x, "stated"), "true") ? x->view : NULL);
    json_end_object(w);
}

void api_write_visible(struct json_writer *w, struct viewer *s, const struct view_document *d)
{
    bool partial = viewer_sees_document(s, d->document) == VISIBLE_PARTLY;
    struct document shown = partial ? viewer_visible_part(s, d->document) : *d->document;
    struct bytes text = {0};
    document_write(&shown, &text);
    json_begin_object(w);
    put_head(w, document_kind_name(d->kind), d->name, d->version, d->updated_ms);
    if (partial)
        json_member_bool(w, "partial", true);
    struct slice team = d->kind == DOCUMENT_POLICY
                            ? team_policy_team(s->caller.view, &d->document->policy)
                            : SLICE_NULL;
    if (team.n)
        json_member_string(w, "author_team", team);
    json_name(w, "document");
    json_put_raw(w, bytes_slice(&text));
    json_end_object(w);
    bytes_free(&text);
}

bool api_write_resource(struct api_ctx *x, enum document_kind kind, struct slice name,
                        struct json_writer *w)
{
    if (kind == DOCUMENT_TOPIC) {
        const struct view_topic *t = view_topic_by_name(x->view, name);
        if (!t || t->deleted)
            return false;
        json_begin_object(w);
        put_topic_members(w, t, NULL);
        if (view_redrive_keeps(x->view, t))
            json_member_bool(w, "keeps_superseded", true);
        if (x->call && api_only_discovers(x, name))
            json_member_bool(w, "discovered", true);
        schema_history_write(w, x->view, t);
        json_end_object(w);
        return true;
    }
    const struct view_document *d = view_document_by_name(x->view, kind, name);
    /* The caller of a change has just written the document. */
    struct viewer viewer =
        x->call ? api_viewer(x) : (struct viewer){.caller.view = x->view, .all_documents = true};
    if (!d || viewer_sees_document(&viewer, d->document) == VISIBLE_NOT)
        return false;
    api_write_visible(w, &viewer, d);
    return true;
}

void api_answer_resource(struct api_ctx *x, enum document_kind kind, struct slice name, int status)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    if (api_write_resource(x, kind, name, &w)) {
        uint64_t version = kind == DOCUMENT_TOPIC
                               ? view_topic_by_name(x->view, name)->version
                               : view_document_by_name(x->view, kind, name)->version;
        api_json(x, status, &w);
        json_put_raw(&w, bytes_slice(&text));
        api_field(x, "ETag", "\"%llu\"", (unsigned long long)version);
    } else if (kind != DOCUMENT_LINK || !api_link_is_closed(x, name)) {
        api_problem(x, 404, "resource.unknown", "there is no %s named %.*s",
                    document_kind_name(kind), (int)(name.n > 250 ? 250 : name.n),
                    (const char *)name.p);
    }
    bytes_free(&text);
}
