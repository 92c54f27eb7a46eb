/* Restores the units of a backup, except topics. */
#include "decide/restore/restoring.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/access/tokens.h"
#include "catalogue/document_row.h"
#include "catalogue/groups/group_settings.h"
#include "catalogue/links/links.h"
#include "catalogue/proofs/evidence.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/restore/archive.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/decisions.h"
#include "decide/plan_rules.h"
#include "policy/access/caller.h"

#include <string.h>

enum { KEY_STATES = 4, TOPIC_ID_BYTES = 16 };
/* More IDs than a cluster can have assigned since its last backup. */
#define PRODUCER_IDS_MARGIN (1LL << 32)
#define PRODUCER_IDS_SANE   (1LL << 60)

/* --- shared --- */

void restoring_tell(struct restoring *x, const char *kind, struct slice name, const char *outcome,
                    const char *note)
{
    struct json_writer w;
    if (x->items.n)
        bytes_add_u8(&x->items, ',');
    json_writer_init(&w, &x->items);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", kind);
    json_name(&w, "name");
    json_put_string(&w, name);
    json_member_cstr(&w, "outcome", outcome);
    if (note)
        json_member_cstr(&w, "note", note);
    json_end_object(&w);
}

static struct slice key_of(struct restoring *x, const struct row *r)
{
    struct bytes key = {0};
    bytes_add_u8(&key, (uint8_t)r->table->id);
    row_write_cells(r, 0, r->table->keys_n, &key);
    struct slice out = arena_copy(&x->p->arena, bytes_slice(&key));
    bytes_free(&key);
    return out;
}

bool restoring_has(struct restoring *x, const struct row *r)
{
    struct row key = *r;
    return rows_rev(&x->p->c->rows, &key) || map_get(&x->written, key_of(x, r));
}

void restoring_put(struct restoring *x, const struct row *r)
{
    struct row key = *r;
    facts_put(&x->p->facts, r, rows_rev(&x->p->c->rows, &key));
    map_put(&x->written, key_of(x, r), x);
    x->added[r->table->id]++;
}

bool restoring_has_team(struct restoring *x, struct slice team)
{
    struct row r = document_row(DOCUMENT_TEAM, team);
    if (rows_rev(&x->p->c->rows, &r))
        facts_exists(&x->p->facts, &r);
    return x->p->r->dry_run || restoring_has(x, &r);
}

/* --- single values --- */

void restoring_raise_producer_ids(struct plan *p, int64_t first)
{
    struct row now, next = meta_row(META_KEY_NEXT_PRODUCER_ID, first, SLICE_LIT(""));
    struct row from = meta_row(META_KEY_PRODUCER_IDS_FROM, first, SLICE_LIT(""));
    bool found = meta_get(p->c, meta_name(META_KEY_NEXT_PRODUCER_ID), &now);
    if (found && now.cell[META_NUMBER].i >= first)
        return;
    facts_put(&p->facts, &next, found ? now.rev : 0);
    facts_put_any(&p->facts, &from);
}

static void advance_schema_counter(struct plan *p, struct row r, int64_t count)
{
    int64_t next = r.cell[META_NUMBER].i;
    if (next > 0 && next < INT32_MAX) /* imported IDs may have left little room */
        r.cell[META_NUMBER].i += min_i64(count, (INT32_MAX - next) / 2);
    facts_put_any(&p->facts, &r);
}

void restoring_skip_schema_ids(struct plan *p, int64_t count)
{
    int64_t next = meta_number(p->c, meta_name(META_KEY_NEXT_SCHEMA_ID), 1);
    advance_schema_counter(p, meta_row(META_KEY_NEXT_SCHEMA_ID, next, SLICE_LIT("")), count);
    sqlite3_stmt *st =
        rows_query(&p->c->rows, "SELECT * FROM meta WHERE name GLOB 'next_schema_id:*'");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        advance_schema_counter(p, r, count);
    }
    (void)sqlite3_finalize(st);
}

static bool restore_counter(struct restoring *x, enum meta_key key, const struct row *r)
{
    struct row now = *r;
    int64_t n = r->cell[META_NUMBER].i;
    int64_t most = key == META_KEY_NEXT_PRODUCER_ID ? PRODUCER_IDS_SANE : INT32_MAX;
    if (n < 0 || (n > most && key != META_KEY_LEGACY)) /* that one is a time */
        return false;
    if (key == META_KEY_NEXT_PRODUCER_ID) {
        /* The random part keeps the IDs of two clusters restored from the same backup apart. */
        restoring_raise_producer_ids(x->p,
                                     n + PRODUCER_IDS_MARGIN + be32_get(x->p->r->random + 24));
        map_put(&x->written, key_of(x, r), x);
    } else if (!rows_get(&x->p->c->rows, &now, &x->p->arena) || now.cell[META_NUMBER].i < n) {
        restoring_put(x, r);
    }
    return true;
}

/* A link must not come to own a document that the cluster already has. */
static bool may_restore_owner(struct restoring *x, enum meta_key key, struct slice row_name)
{
    struct slice name = slice_from(row_name, strlen(meta_name(key)));
    enum document_kind kind = slice_take(&name, "Grant/") ? DOCUMENT_GRANT : DOCUMENT_QUOTA;
    (void)slice_take(&name, "Quota/");
    return key == META_KEY_SUBJECT_OWNER || !view_document_by_name(x->p->v, kind, name);
}

/* A deny or Policy that the cluster already has must not become a team's. */
static bool may_restore_author(struct restoring *x, struct slice row_name)
{
    struct slice name = slice_from(row_name, strlen(meta_name(META_KEY_TEAM_AUTHOR)));
    enum document_kind kind = slice_take(&name, "Grant/")    ? DOCUMENT_GRANT
                              : slice_take(&name, "Policy/") ? DOCUMENT_POLICY
                                                             : DOCUMENT_WEBHOOK;
    (void)slice_take(&name, kind == DOCUMENT_WEBHOOK ? "Webhook/" : "");
    return !view_document_by_name(x->p->v, kind, name);
}

/* Replaces the time that the restore has recorded at its beginning. */
static bool restore_upgrade_time(struct restoring *x, const struct row *r)
{
    int64_t upgraded_ms = slice_to_int(r->cell[META_CONTENT].b, INT64_MAX / 16);
    if (upgraded_ms < 0)
        return false;
    plan_put_upgraded(x->p, upgraded_ms);
    map_put(&x->written, key_of(x, r), x);
    return true;
}

bool restore_meta(struct restoring *x, struct row *r)
{
    struct slice name = r->cell[META_NAME].b;
    enum meta_key key = meta_key_of(name);
    struct row now = *r;
    if (key == META_KEY_RESTORED_KEY && x->added[TABLE_KEY]) /* put_restored_key may have set it */
        return false;
    /* A plan assigns schema IDs from the current counter, so it cannot also change that counter. */
    if (slice_find(name, '\0') || map_get(&x->written, key_of(x, r)) || x->added[TABLE_TOPIC])
        return false;
    bool found = rows_get(&x->p->c->rows, &now, &x->p->arena);
    switch (state_of_meta(key)->backup) {
    case STATE_OMITTED:
    case STATE_CONVERTED:
        return false;
    case STATE_COUNTER:
        return restore_counter(x, key, r);
    case STATE_SAVED:
        if (found || (key == META_KEY_POLICY_RULES && !x->fresh)) /* it has its own history */
            return true;
        if (key == META_KEY_LINK_SOURCE && !x->fresh &&
            view_document_by_name(x->p->v, DOCUMENT_LINK, slice_from(name, strlen(meta_name(key)))))
            return true; /* the cluster's own Link may have another source */
        if (key == META_KEY_BACKUP_LOCATION && !x->fresh)
            return true; /* it may be a backup of another cluster */
        if (key == META_KEY_ACCEPTED && !x->fresh)
            return true; /* in a cluster that is in use, it would hide another object's finding */
        if ((key == META_KEY_LINK_OWNER || key == META_KEY_SUBJECT_OWNER) &&
            !may_restore_owner(x, key, name))
            return true;
        if (key == META_KEY_TEAM_AUTHOR && !may_restore_author(x, name))
            return true;
        if (r->cell[META_NUMBER].i < 0)
            return false;
        restoring_put(x, r);
        /* Not reported: part of a user, token, team, key, Grant, Policy, Link or finding. */
        if (key == META_KEY_ACCEPTED || key == META_KEY_SPONSORS || key == META_KEY_RESTORED_KEY ||
            key == META_KEY_DELETED_PRODUCER || key == META_KEY_POLICY_RULES ||
            key == META_KEY_LINK_SOURCE || key == META_KEY_LINK_SKIP ||
            key == META_KEY_LINK_OWNER || key == META_KEY_SUBJECT_OWNER ||
            key == META_KEY_TEAM_AUTHOR || key == META_KEY_FORMER_ACCESS)
            return true;
        size_t skip = strlen(meta_name(key));
        restoring_tell(x, key == META_KEY_GROUP ? ARCHIVE_GROUP : ARCHIVE_SETTING,
                       slice_of(name.p + skip, name.n - skip), ARCHIVE_ADDED, NULL);
        return true;
    case STATE_FRESH:
        break;
    }
    if (key == META_KEY_EDITION && x->fresh)
        return restore_upgrade_time(x, r);
    /* A backup never turns off access control in a cluster that already enforces it. */
    if (!x->fresh || (found ? now.cell[META_NUMBER].i : 0) == r->cell[META_NUMBER].i ||
        (key == META_KEY_ACCESS && r->cell[META_NUMBER].i == 0))
        return true;
    restoring_put(x, r);
    restoring_tell(x, ARCHIVE_SETTING, key == META_KEY_GOVERNANCE ? SLICE_LIT("governance") : name,
                   ARCHIVE_ADDED, NULL);
    return true;
}

/* --- documents and keys --- */

static bool key_is_sound(struct restoring *x, const struct row *k)
{
    const char *kid = arena_printf(&x->p->arena, "%.*s/%.*s", SLICE_FMT(k->cell[KEY_PRODUCER].b),
                                   SLICE_FMT(k->cell[KEY_ID].b));
    return slice_eq_str(k->cell[KEY_KID].b, kid) && k->cell[KEY_ID].b.n > 0 &&
           k->cell[KEY_PUBLIC].b.n == sizeof((struct producer_key *)0)->public_key &&
           k->cell[KEY_STATE].i >= 0 && k->cell[KEY_STATE].i < KEY_STATES;
}

/* A public key that was revoked, or that another producer has, must not be restored under any
 * ID. */
static bool public_key_is_taken(struct restoring *x, const struct row *k)
{
    sqlite3_stmt *st =
        rows_query(&x->p->c->rows, "SELECT 1 FROM producer_key WHERE public_key=? AND state<>2");
    rows_bind_slice(st, 1, k->cell[KEY_PUBLIC].b, false);
    bool taken = rows_step(st);
    sqlite3_finalize(st);
    return taken;
}

/* Revocations after the backup are lost, so proofs need its time. */
static void put_restored_key(struct restoring *x, const struct row *k)
{
    struct row saved = evidence_restored_key_row(k->cell[KEY_KID].b, &x->p->arena);
    int64_t *ms = &saved.cell[META_NUMBER].i;
    restoring_put(x, k);
    if (k->cell[KEY_REVOKED_AT].i == 0 &&
        json_int64(x->doc, json_get(x->doc, x->unit, "saved_ms"), ms) && *ms > 0 &&
        !restoring_has(x, &saved))
        facts_put(&x->p->facts, &saved, 0); /* not counted: topics cannot follow units of meta */
}

static bool restore_keys(struct restoring *x, struct slice producer)
{
    const struct json_doc *d = x->doc;
    uint32_t list = json_get(d, x->unit, table_of(TABLE_KEY)->name);
    if (json_type(d, list) != JSON_ARRAY || d->node[list].count > CATALOGUE_KEYS_PER_PRODUCER_MAX)
        return false;
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        struct row k;
        if (!saved_row_read(d, i, TABLE_KEY, &x->p->arena, &k) || !key_is_sound(x, &k) ||
            k.cell[KEY_STATE].i > KEY_ROW_REVOKED || !slice_eq(k.cell[KEY_PRODUCER].b, producer))
            return false;
        if (!restoring_has(x, &k) && (x->fresh || !public_key_is_taken(x, &k)))
            put_restored_key(x, &k);
        else
            restoring_tell(x, ARCHIVE_KEY, k.cell[KEY_KID].b, ARCHIVE_WITHHELD,
                           "it was retired or revoked in this cluster, and a key is never used "
                           "again; give the producer a new one");
    }
    return true;
}

bool restore_retired_key(struct restoring *x, struct row *r)
{
    if (!key_is_sound(x, r) || r->cell[KEY_STATE].i < KEY_ROW_RETIRED)
        return false;
    if (r->cell[KEY_POSITION].i < CATALOGUE_KEYS_PER_PRODUCER_MAX) /* by an earlier release */
        key_row_end(r, x->p->r->now_ms);
    if (!restoring_has(x, r))
        put_restored_key(x, r);
    return true;
}

static bool is_full(struct restoring *x, enum document_kind kind)
{
    size_t most = kind == DOCUMENT_TEAM       ? CATALOGUE_TEAMS_MAX
                  : kind == DOCUMENT_POLICY   ? CATALOGUE_POLICIES_MAX
                  : kind == DOCUMENT_PRODUCER ? CATALOGUE_PRODUCERS_MAX
                  : kind == DOCUMENT_WEBHOOK  ? WEBHOOKS_MAX
                  : kind == DOCUMENT_LINK     ? LINKS_MAX
                                              : CATALOGUE_GRANTS_MAX;
    return plan_count(x->p, kind) >= most;
}

/* Writes the document in the current canonical form. A producer's keys are separate rows. */
static void put_document(struct restoring *x, struct row *r, struct document *d)
{
    struct bytes text = {0};
    if (d->kind == DOCUMENT_PRODUCER) {
        d->producer.key = NULL;
        d->producer.keys_n = 0;
        r->cell[PRODUCER_TEAM].b = d->producer.team;
    }
    if (d->kind == DOCUMENT_POLICY && d->policy.rules.n > 0 && !x->fresh)
        document_row_updated(r)->i = x->p->r->now_ms; /* proofs show since when they apply here */
    document_write_stored(d, &text);
    document_row_text(r)->b = bytes_slice(&text);
    restoring_put(x, r);
    bytes_free(&text);
    if (d->kind == DOCUMENT_POLICY)
        plan_note_policies_moved(x->p);
    plan_count_restored(x->p, d->kind);
}

/* Grants outlive the teams that they name. Returns NULL unless the team revives one. */
static const char *team_note(struct restoring *x, const struct team *team)
{
    const char *principal = arena_printf(&x->p->arena, "team:%.*s", SLICE_FMT(team->name));
    size_t from, n = view_documents_of(x->p->v, DOCUMENT_GRANT, &from);
    const struct grant *found = NULL;
    for (size_t i = from; i < from + n && team->members.n > 0; i++) {
        const struct grant *g = &view_document_at(x->p->v, i)->document->grant;
        for (size_t k = 0; !g->deny && k < g->principals.n; k++)
            if (slice_eq_str(g->principals.item[k], principal) && (!found || g->personal))
                found = g;
    }
    return found ? arena_printf(&x->p->arena,
                                "its saved members get %s from Grants that name the team, such as "
                                "%.*s; remove those who should not",
                                found->personal ? "clearance for personal data" : "permissions",
                                SLICE_FMT(found->name))
                 : NULL;
}

bool restore_document(struct restoring *x, struct row *r)
{
    enum document_kind kind;
    struct slice name;
    const char *why;
    if (!document_row_of(r, &kind, &name) || kind == DOCUMENT_TOPIC ||
        document_row(kind, name).table != r->table)
        return false;
    if (restoring_has(x, r))
        return true;
    struct document *d = restoring_parse(x, document_row_text(r)->b, kind, name, &why);
    if (d)
        why = is_full(x, kind) ? "the cluster has the maximum number of such documents"
              : (kind == DOCUMENT_PRODUCER && !restoring_has_team(x, d->producer.team)) ||
                      (kind == DOCUMENT_WEBHOOK && !restoring_has_team(x, d->webhook.team))
                  ? "its team does not exist"
                  : NULL;
    if (d && !why && kind == DOCUMENT_POLICY)
        why = plan_rules_obstacle(x->p, &d->policy);
    if (d && !why)
        put_document(x, r, d);
    const char *note = d && kind == DOCUMENT_LINK && link_needs_secret(&d->link.source)
                           ? "unless --secrets restores its secret, set it with writ link secret"
                           : NULL;
    if (d && kind == DOCUMENT_TEAM)
        note = team_note(x, &d->team);
    restoring_tell(x, document_kind_name(kind), name, why ? ARCHIVE_FAILED : ARCHIVE_ADDED,
                   why ? why : note);
    document_free(d);
    return why || kind != DOCUMENT_PRODUCER || restore_keys(x, name);
}

/* --- users and tokens --- */

bool restore_credential(struct restoring *x, struct row *r)
{
    const struct cell *c = r->cell;
    const struct view *v = x->p->v;
    int64_t hash = c[CREDENTIAL_MECHANISM].i;
    struct slice user = c[CREDENTIAL_USER].b;
    if ((hash != SCRAM_SHA_256 && hash != SCRAM_SHA_512) || user.n == 0 ||
        c[CREDENTIAL_ITERATIONS].i < SCRAM_ITERATIONS_MIN ||
        c[CREDENTIAL_ITERATIONS].i > SCRAM_ITERATIONS_MAX ||
        c[CREDENTIAL_SALT].b.n > SCRAM_SALT_MAX ||
        c[CREDENTIAL_STORED_KEY].b.n != scram_key_bytes((enum scram_hash)hash) ||
        c[CREDENTIAL_SERVER_KEY].b.n != c[CREDENTIAL_STORED_KEY].b.n)
        return false;
    /* An existing user keeps the current password, and gains no saved one for another mechanism. */
    if (view_credential(v, user, SCRAM_SHA_256) || view_credential(v, user, SCRAM_SHA_512) ||
        restoring_has(x, r))
        return true;
    struct row other = *r;
    other.cell[CREDENTIAL_MECHANISM].i = hash == SCRAM_SHA_256 ? SCRAM_SHA_512 : SCRAM_SHA_256;
    if (view_credentials_n(v) + x->added[TABLE_CREDENTIAL] >= CATALOGUE_CREDENTIALS_MAX) {
        restoring_tell(x, ARCHIVE_USER, user, ARCHIVE_FAILED,
                       "the cluster has the maximum number of users");
        return true;
    }
    if (!restoring_has(x, &other))
        restoring_tell(x, ARCHIVE_USER, user, ARCHIVE_ADDED, NULL);
    restoring_put(x, r);
    return true;
}

/* A revoked token is restored as revoked, so that no older backup can make it valid again. */
bool restore_token(struct restoring *x, struct row *r)
{
    const struct cell *c = r->cell;
    const struct view *v = x->p->v;
    struct slice name = c[ACCESS_TOKEN_NAME].b;
    enum access_role role;
    bool revoked = c[ACCESS_TOKEN_ROLE].b.n == 0;
    if (name.n == 0 || name.n > CALLER_TOKEN_MAX || !caller_name_ok(c[ACCESS_TOKEN_PRINCIPAL].b) ||
        c[ACCESS_TOKEN_SHA256].b.n != VIEW_TOKEN_DIGEST_BYTES ||
        (!revoked && !access_role_parse(c[ACCESS_TOKEN_ROLE].b, &role)))
        return false;
    const struct view_token *same = view_token_by_digest(v, c[ACCESS_TOKEN_SHA256].b.p);
    bool expired = c[ACCESS_TOKEN_EXPIRES].i && c[ACCESS_TOKEN_EXPIRES].i <= x->p->r->now_ms;
    const char *why = same && view_token_is_revoked(same) ? "it was revoked in this cluster"
                      : restoring_has(x, r) || same       ? "another token has its name"
                      : expired && !revoked               ? "it has expired"
                      : v->tokens_n + x->added[TABLE_ACCESS_TOKEN] >= CATALOGUE_ACCESS_TOKENS_MAX
                          ? "the cluster has the maximum number of tokens"
                          : NULL;
    if (!why)
        restoring_put(x, r);
    if (!revoked && (!same || view_token_is_revoked(same)))
        restoring_tell(x, ARCHIVE_TOKEN, name, why ? ARCHIVE_WITHHELD : ARCHIVE_ADDED, why);
    return true;
}

/* --- restored only into an empty cluster, since one in use has newer state --- */

bool restore_change(struct restoring *x, struct row *r)
{
    if (r->cell[CHANGE_ID].i < 1 || r->cell[CHANGE_ID].i > INT32_MAX ||
        r->cell[CHANGE_REQUEST].b.n > CATALOGUE_ERASURE_CHANGE_MAX_BYTES)
        return false;
    if (x->fresh && !restoring_has(x, r) &&
        view_changes_n(x->p->v) + x->added[TABLE_CHANGE] < CATALOGUE_PENDING_MAX)
        restoring_put(x, r);
    return true;
}

bool restore_tombstone(struct restoring *x, struct row *r)
{
    struct topic_id id;
    char why[128];
    if (r->cell[DELETED_ID].b.n != TOPIC_ID_BYTES || r->cell[DELETED_VERSION].i < 0 ||
        r->cell[DELETED_VERSION].i > INT32_MAX || !plan_name_ok(r->cell[DELETED_NAME].b, why))
        return false;
    memcpy(id.bytes, r->cell[DELETED_ID].b.p, sizeof id.bytes);
    if (x->fresh && !restoring_has(x, r) && !view_topic_by_id(x->p->v, &id))
        restoring_put(x, r);
    return true;
}
