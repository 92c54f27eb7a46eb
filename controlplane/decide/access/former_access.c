/* The row former_access/TOPIC of `meta` has one line for each document, the newest first:
 * "KIND NAME TEAM". TEAM is empty if the topic had no contract. */
#include "decide/access/access.h"

#include "catalogue/editions/view_edition.h"

enum { FORMER_TOPICS_MAX = 1000, FORMER_ROW_MAX_BYTES = 16 << 10 };

struct former {
    enum document_kind kind;
    struct slice name, team;
};

static const char *row_name(struct plan *p, struct slice topic)
{
    return arena_printf(&p->arena, "%s%.*s", meta_name(META_KEY_FORMER_ACCESS), SLICE_FMT(topic));
}

static struct slice stored_lines(struct plan *p, struct slice topic)
{
    struct row row;
    return meta_get(p->c, row_name(p, topic), &row)
               ? arena_copy(&p->arena, row.cell[META_CONTENT].b)
               : SLICE_NULL;
}

static struct slice take_until(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice part = end ? slice_of(rest->p, (size_t)(end - rest->p)) : *rest;
    *rest = end ? slice_from(*rest, part.n + 1) : SLICE_NULL;
    return part;
}

static bool take_former(struct slice *lines, struct former *out)
{
    if (lines->n == 0)
        return false;
    struct slice line = take_until(lines, '\n');
    out->kind = slice_eq_str(take_until(&line, ' '), document_kind_name(DOCUMENT_PRODUCER))
                    ? DOCUMENT_PRODUCER
                    : DOCUMENT_GRANT;
    out->name = take_until(&line, ' ');
    out->team = line;
    return true;
}

/* The patterns of the topics on which the document gives permissions. `d` may be NULL. */
static struct name_list topics_of(const struct document *d)
{
    if (d && d->kind == DOCUMENT_PRODUCER)
        return d->producer.topics;
    return d && d->kind == DOCUMENT_GRANT && !d->grant.deny ? d->grant.topics
                                                            : (struct name_list){0};
}

/* ---- recording ---- */

struct recording {
    struct recording *next;
    const struct view_topic *topic;
    struct bytes lines;
    struct map documents; /* "KIND NAME" -> anything */
};

static void add_line(struct plan *p, struct recording *r, const struct former *f)
{
    const char *title =
        arena_printf(&p->arena, "%s %.*s", document_kind_name(f->kind), SLICE_FMT(f->name));
    if (r->lines.n < FORMER_ROW_MAX_BYTES && !map_put(&r->documents, slice_str(title), r))
        bytes_printf(&r->lines, "%s %.*s\n", title, SLICE_FMT(f->team));
}

static void put_recording(struct plan *p, struct recording *r)
{
    struct slice topic = view_topic_name(r->topic), earlier = stored_lines(p, topic);
    for (struct former f; take_former(&earlier, &f);)
        add_line(p, r, &f);
    struct row row =
        meta_row_named(row_name(p, topic), 0, arena_copy(&p->arena, bytes_slice(&r->lines)));
    facts_put_any(&p->facts, &row);
    bytes_free(&r->lines);
    map_free(&r->documents);
}

static void forget_oldest(struct plan *p, size_t kept)
{
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM meta WHERE name GLOB ?"
                                               " ORDER BY rev DESC, name LIMIT -1 OFFSET ?");
    rows_bind_slice(st, 1, slice_str(row_name(p, SLICE_LIT("*"))), true);
    (void)sqlite3_bind_int64(st, 2, (int64_t)kept);
    while (rows_step(st)) {
        struct row row;
        rows_column_row(st, TABLE_META, &row);
        facts_delete_any(&p->facts, &row);
    }
    (void)sqlite3_finalize(st);
}

void former_access_record(struct plan *p)
{
    struct recording *first = NULL;
    struct map by_topic = {0};
    size_t n = 0;
    if (!edition_has(p->v->edition, EDITION_PERMISSIONS_END_WITH_TOPIC))
        return;
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        const struct name_list topics = topics_of(d);
        for (size_t k = 0; k < topics.n; k++) {
            const struct view_topic *t = departure_of_name(p, DEPARTURE_NAME, topics.item[k]);
            struct recording *r = t ? map_get(&by_topic, t->name) : NULL;
            if (t && !r && n < FORMER_TOPICS_MAX) {
                r = arena_alloc(&p->arena, sizeof *r);
                *r = (struct recording){.next = first, .topic = t};
                map_put(&by_topic, t->name, first = r);
                n++;
            }
            if (r)
                add_line(p, r, &(struct former){d->kind, d->name, view_topic_team(p->v, t)});
        }
    }
    if (n > 0)
        forget_oldest(p, FORMER_TOPICS_MAX - n);
    for (struct recording *r = first; r; r = r->next)
        put_recording(p, r);
    map_free(&by_topic);
}

/* ---- the guard ---- */

static bool is_guarded(struct plan *p, struct slice topic)
{
    return edition_has(p->v->edition, EDITION_PERMISSIONS_END_WITH_TOPIC) &&
           view_policy(p->v, topic).safeguards.permissions == 1;
}

static struct slice topic_of(const struct plan *p, struct slice name)
{
    struct slice parent = departure_parent_name(p->v, name);
    return parent.n ? parent : name;
}

static bool names(const struct plan *p, const struct document *d, struct slice topic)
{
    const struct name_list topics = topics_of(d);
    for (size_t i = 0; i < topics.n; i++)
        if (slice_starts(topics.item[i], topic) && slice_eq(topic_of(p, topics.item[i]), topic))
            return true;
    return false;
}

/* team: that of the topic that has the name now. */
static void guard(struct plan *p, int index, const char *pointer, const struct document *d,
                  const struct former *f, struct slice topic, struct slice team)
{
    if (slice_eq(f->team, team) ||
        (d->kind == DOCUMENT_PRODUCER && slice_eq(d->producer.team, team)))
        return;
    plan_guard(p, index, GUARD_INHERITS_ACCESS, pointer,
               "the %s %.*s was written for the deleted topic %.*s%s%.*s, and would cover the new "
               "one%s: remove that name from its topics",
               document_kind_name(d->kind), SLICE_FMT(d->name), SLICE_FMT(topic),
               f->team.n ? " of the team " : "", SLICE_FMT(f->team),
               d->kind == DOCUMENT_GRANT && d->grant.personal ? ", with clearance" : "");
}

static const struct document *stored_document(const struct plan *p, enum document_kind kind,
                                              struct slice name)
{
    const struct view_document *d = view_document_by_name(p->v, kind, name);
    return d ? d->document : NULL;
}

void former_access_check_contract(struct plan *p, int index, const struct contract *k,
                                  const struct view_topic *old)
{
    struct slice lines = is_guarded(p, k->name) ? stored_lines(p, k->name) : SLICE_NULL;
    for (struct former f; take_former(&lines, &f);) {
        const struct request_document *stated = plan_document(p, f.kind, f.name);
        const struct document *d = stated ? stated->document
                                   : plan_goes(p, f.kind, f.name)
                                       ? NULL
                                       : stored_document(p, f.kind, f.name);
        /* An application has created its topic again, as it would in Kafka. */
        bool is_own = f.team.n == 0 && (old || p->r->kind != REQUEST_APPLY);
        if (!is_own && names(p, d, k->name))
            guard(p, index, "/name", d, &f, k->name, k->team);
    }
}

/* Neither Kafka's requests for ACLs nor an access request can override a guard. */
void former_access_check_document(struct plan *p, int index, const struct document *d)
{
    const struct name_list topics = topics_of(d);
    if (p->r->kind != REQUEST_APPLY || p->apply->requests_access)
        return;
    for (size_t i = 0; i < topics.n; i++) {
        struct slice topic = topic_of(p, topics.item[i]);
        const struct view_topic *t = view_topic_live(p->v, topic);
        if (!t && !(t = view_topic_kept(p->v, topic)))
            continue;
        bool gets_contract = !t->contract && plan_document(p, DOCUMENT_TOPIC, topic);
        if (gets_contract || !is_guarded(p, topic) ||
            names(p, stored_document(p, d->kind, d->name), topic))
            continue;
        struct slice lines = stored_lines(p, topic);
        for (struct former f; take_former(&lines, &f);)
            if (f.kind == d->kind && slice_eq(f.name, d->name))
                guard(p, index, "/topics", d, &f, topic, view_topic_team(p->v, t));
    }
}
