/* The row former_access/TOPIC of `meta` has one line for each document, the newest first:
 * "KIND NAME TEAM". TEAM is empty if the topic had no contract. */
#include "decide/access/access.h"

/* Each limit applies to one team, so that its deletions do not displace those of others. */
enum {
    FORMER_TEAM_TOPICS_MAX = 1000,
    FORMER_TEAM_LINES_MAX_BYTES = 16 << 10,
    FORMER_TOPICS_MAX = 20 * FORMER_TEAM_TOPICS_MAX, /* of all teams */
    FORMER_ROW_MAX_BYTES = 4 * FORMER_TEAM_LINES_MAX_BYTES,
};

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
    struct slice topic, team;
    struct bytes lines;
    struct map documents; /* "KIND NAME" -> anything */
};

static void add_line(struct plan *p, struct recording *r, const struct former *f)
{
    const char *title =
        arena_printf(&p->arena, "%s %.*s", document_kind_name(f->kind), SLICE_FMT(f->name));
    size_t most = slice_eq(f->team, r->team) ? FORMER_TEAM_LINES_MAX_BYTES : FORMER_ROW_MAX_BYTES;
    if (r->lines.n < most && !map_put(&r->documents, slice_str(title), r))
        bytes_printf(&r->lines, "%s %.*s\n", title, SLICE_FMT(f->team));
}

/* A row that is stored, or that the request writes. */
struct remembered {
    struct remembered *next;
    const char *name;
    struct slice lines; /* empty if it is stored and stays as it is */
    size_t rank;        /* how many newer rows its team has; the least, if it has several teams */
};

struct team_rows {
    size_t n;
    const struct remembered *last;
};

struct ranking {
    struct remembered *rows;
    struct map teams;                       /* name -> struct team_rows */
    size_t of_rank[FORMER_TEAM_TOPICS_MAX]; /* numbers of rows */
};

/* Call it for the newest row first. */
static struct remembered *rank_row(struct plan *p, struct ranking *all, const char *name,
                                   struct slice lines)
{
    struct remembered *row = arena_alloc(&p->arena, sizeof *row);
    *row = (struct remembered){.next = all->rows, .name = name, .rank = FORMER_TEAM_TOPICS_MAX};
    for (struct former f; take_former(&lines, &f);) {
        struct team_rows *team = map_get(&all->teams, f.team);
        if (!team) {
            team = arena_zalloc(&p->arena, 1, sizeof *team);
            map_put(&all->teams, f.team, team);
        }
        if (team->last == row)
            continue;
        row->rank = team->n < row->rank ? team->n : row->rank;
        *team = (struct team_rows){team->n + 1, row};
    }
    if (row->rank < FORMER_TEAM_TOPICS_MAX)
        all->of_rank[row->rank]++;
    return all->rows = row;
}

static void rank_recording(struct plan *p, struct ranking *all, struct recording *r)
{
    struct slice earlier = stored_lines(p, r->topic);
    for (struct former f; take_former(&earlier, &f);)
        add_line(p, r, &f);
    struct slice lines = arena_copy(&p->arena, bytes_slice(&r->lines));
    rank_row(p, all, row_name(p, r->topic), lines)->lines = lines;
    bytes_free(&r->lines);
    map_free(&r->documents);
}

static void rank_stored(struct plan *p, struct ranking *all, const struct map *recordings)
{
    size_t prefix_n = strlen(meta_name(META_KEY_FORMER_ACCESS));
    sqlite3_stmt *st =
        rows_query(&p->c->rows, "SELECT * FROM meta WHERE name GLOB ? ORDER BY rev DESC, name");
    rows_bind_slice(st, 1, slice_str(row_name(p, SLICE_LIT("*"))), true);
    while (rows_step(st)) {
        struct row row;
        rows_column_row(st, TABLE_META, &row);
        struct slice name = row.cell[META_NAME].b;
        if (!map_get(recordings, slice_from(name, prefix_n)))
            (void)rank_row(p, all, arena_strdup(&p->arena, name), row.cell[META_CONTENT].b);
    }
    (void)sqlite3_finalize(st);
}

/* Every team may keep the same number of its newest rows: as many as the total allows. */
static void store_newest(struct plan *p, const struct ranking *all)
{
    size_t kept = 0, total = 0;
    while (kept < FORMER_TEAM_TOPICS_MAX && total + all->of_rank[kept] <= FORMER_TOPICS_MAX)
        total += all->of_rank[kept++];
    for (const struct remembered *r = all->rows; r; r = r->next) {
        struct row row = meta_row_named(r->name, 0, r->lines);
        if (r->rank < kept && r->lines.n > 0)
            facts_put_any(&p->facts, &row);
        else if (r->rank >= kept && r->lines.n == 0)
            facts_delete_any(&p->facts, &row);
    }
}

void former_access_record(struct plan *p)
{
    struct recording *first = NULL;
    struct map by_topic = {0};
    for (size_t i = 0; i < p->v->documents_n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        const struct name_list topics = topics_of(d);
        for (size_t k = 0; k < topics.n; k++) {
            const struct view_topic *t = departure_of_name(p, DEPARTURE_NAME, topics.item[k]);
            if (!t)
                continue;
            struct slice name = view_topic_name(t), team = view_topic_team(p->v, t);
            struct recording *r = map_get(&by_topic, name);
            if (!r) {
                r = arena_alloc(&p->arena, sizeof *r);
                *r = (struct recording){.next = first, .topic = name, .team = team};
                map_put(&by_topic, name, first = r);
            }
            add_line(p, r, &(struct former){d->kind, d->name, team});
        }
    }
    if (first) {
        struct ranking *all = arena_zalloc(&p->arena, 1, sizeof *all);
        for (struct recording *r = first; r; r = r->next)
            rank_recording(p, all, r);
        rank_stored(p, all, &by_topic);
        store_newest(p, all);
        map_free(&all->teams);
    }
    map_free(&by_topic);
}

/* ---- the guard ---- */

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
    struct slice lines = stored_lines(p, k->name);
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
        if (gets_contract || names(p, stored_document(p, d->kind, d->name), topic))
            continue;
        struct slice lines = stored_lines(p, topic);
        for (struct former f; take_former(&lines, &f);)
            if (f.kind == d->kind && slice_eq(f.name, d->name))
                guard(p, index, "/topics", d, &f, topic, view_topic_team(p->v, t));
    }
}
