/* Producers and their keys. A key id is given once: a key can be added and revoked, and neither
 * altered nor taken away, whatever a document says or leaves out. */
#include "base/check.h"
#include "base/compare.h"
#include "base/mem.h"
#include "catalogue/proofs/retired_keys.h"
#include "decide/access/access.h"
#include "decide/access/approval.h"
#include "decide/access/owners.h"
#include "decide/access/plan_internal.h"
#include "decide/key_retirement.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/replies/relation_state.h"
#include "sign/sign.h"

#include <stdio.h>
#include <stdlib.h>

static struct slice kid_of(struct plan *p, struct slice producer, struct slice id)
{
    return slice_str(arena_printf(&p->arena, "%.*s/%.*s", SLICE_FMT(producer), SLICE_FMT(id)));
}

static const struct producer_key *find_key(const struct producer *p, struct slice id)
{
    for (size_t i = 0; p && i < p->keys_n; i++)
        if (slice_eq(p->key[i].id, id))
            return &p->key[i];
    return NULL;
}

static void key_pointer(size_t i, const char *member, char out[64])
{
    snprintf(out, 64, "/keys/%zu%s", i, member);
}

/* Is the public key anybody's already? A key that was revoked must not come back under a new id,
 * and a key with two ids would make two producers of one signer. */
static void check_public(struct plan *p, int index, const char *pointer, struct slice kid,
                         const struct producer_key *k)
{
    struct slice public = slice_of(k->public_key, sizeof k->public_key);
    const char *other = map_get(&p->publics, public);
    if (other && !slice_eq_str(kid, other)) {
        plan_violation(p, index, VIOLATION_KEY_PUBLIC_KEY_USED, pointer,
                       "this public key also belongs to %s", other);
        return;
    }
    if (plan_by_developer(p))
        return;
    sqlite3_stmt *st =
        rows_query(&p->c->rows, "SELECT * FROM producer_key WHERE public_key=? AND state<>2");
    rows_bind_slice(st, 1, public, false);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_KEY, &r);
        if (slice_eq(r.cell[KEY_KID].b, kid))
            continue;
        bool revoked = r.cell[KEY_STATE].i & KEY_ROW_REVOKED;
        plan_violation(p, index, VIOLATION_KEY_PUBLIC_KEY_USED, pointer,
                       revoked ? "this public key was revoked as %.*s: create a new key"
                               : "this public key already belongs to %.*s",
                       SLICE_FMT(r.cell[KEY_KID].b));
        break;
    }
    sqlite3_finalize(st);
}

/* A key that the producer does not have yet. */
static void check_new_key(struct plan *p, int index, size_t i, struct slice kid,
                          const struct producer_key *k)
{
    char pointer[64];
    key_pointer(i, "/id", pointer);
    struct row r = row_new(TABLE_KEY);
    r.cell[KEY_KID].b = kid;
    if (rows_rev(&p->c->rows, &r) && !plan_by_developer(p))
        plan_violation(p, index, VIOLATION_KEY_ID_USED, pointer,
                       "the key id %.*s was used before; ids cannot be reused: choose another",
                       SLICE_FMT(kid));
    key_pointer(i, "/public_key", pointer);
    if (!sign_public_key_ok(k->public_key))
        plan_violation(p, index, VIOLATION_KEY_WEAK, pointer,
                       "not a usable Ed25519 public key (of small order, or not canonical)");
    check_public(p, index, pointer, kid, k);
    map_put(&p->publics, slice_of(k->public_key, sizeof k->public_key),
            arena_strdup(&p->arena, kid));
}

/* What the document may say of a key that is there: its times, and that it is revoked. */
static struct producer_key merge_key(struct plan *p, int index, size_t i, struct slice name,
                                     const struct producer_key *old, const struct producer_key *now)
{
    struct producer_key k = *now;
    char pointer[64];
    bool is_changed = memcmp(old->public_key, now->public_key, sizeof old->public_key) != 0;
    if (plan_by_developer(p) && (is_changed || now->state == KEY_ACTIVE) &&
        sign_public_key_ok(now->public_key))
        return k;
    if (is_changed) {
        key_pointer(i, "/public_key", pointer);
        plan_violation(p, index, VIOLATION_KEY_CHANGED, pointer,
                       "the key id %.*s has a different public key; add the new one under a new id",
                       SLICE_FMT(old->id));
    }
    if (old->state == KEY_REVOKED) {
        if (now->state == KEY_ACTIVE)
            plan_impact(p, IMPACT_KEY_STAYS_REVOKED, DOCUMENT_PRODUCER, name, -1,
                        "the key %.*s was revoked, and revocation is permanent",
                        SLICE_FMT(old->id));
        k.state = KEY_REVOKED;
        k.revoked_at_ms = old->revoked_at_ms;
        k.reason = old->reason;
    } else if (now->state == KEY_REVOKED && now->revoked_at_ms == 0) {
        k.revoked_at_ms = p->r->now_ms;
    }
    return k;
}

/* A document may go on listing a key that make_room has retired. */
static bool was_displaced(struct plan *p, const struct producer *old, const struct producer_key *k)
{
    if (!old || old->keys_n < CATALOGUE_KEYS_PER_PRODUCER_MAX)
        return false;
    const struct view_key *retired = view_retired_key(p->v, kid_of(p, old->name, k->id));
    return retired && retired->key->state == KEY_REVOKED &&
           memcmp(retired->key->public_key, k->public_key, sizeof k->public_key) == 0;
}

/* Above the limit, removes the oldest keys that were revoked before this request. `to` begins with
 * the keys of `old`. */
static void make_room(struct producer *to, const struct producer *old)
{
    size_t n = to->keys_n;
    for (size_t i = 0, kept = 0; i < n; i++) {
        if (to->keys_n > CATALOGUE_KEYS_PER_PRODUCER_MAX && i < old->keys_n &&
            old->key[i].state == KEY_REVOKED)
            to->keys_n--;
        else
            to->key[kept++] = to->key[i];
    }
}

/* The producer with the keys that it has and those that the document adds. */
static struct document merge(struct plan *p, int index, const struct document *d,
                             const struct producer *old)
{
    struct document merged = *d;
    struct producer *to = &merged.producer;
    size_t old_n = old ? old->keys_n : 0;
    to->key = arena_zalloc(&p->arena, old_n + d->producer.keys_n + 1, sizeof *to->key);
    to->keys_n = old_n;
    for (size_t i = 0; i < old_n; i++)
        to->key[i] = old->key[i];
    for (size_t i = 0; i < d->producer.keys_n; i++) {
        const struct producer_key *k = &d->producer.key[i];
        size_t at = 0;
        while (at < old_n && !slice_eq(old->key[at].id, k->id))
            at++;
        if (at < old_n) {
            to->key[at] = merge_key(p, index, i, d->name, &old->key[at], k);
            continue;
        }
        if (p->r->kind != REQUEST_KEY_ADD && was_displaced(p, old, k))
            continue;
        check_new_key(p, index, i, kid_of(p, d->name, k->id), k);
        struct producer_key *added = &to->key[to->keys_n++];
        *added = *k;
        if (added->state == KEY_REVOKED && added->revoked_at_ms == 0)
            added->revoked_at_ms = p->r->now_ms;
    }
    if (old)
        make_room(to, old);
    if (to->keys_n > CATALOGUE_KEYS_PER_PRODUCER_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_KEYS, "/keys",
                       "%zu keys, more than %d: first revoke those that are no longer used",
                       to->keys_n, CATALOGUE_KEYS_PER_PRODUCER_MAX);
    return merged;
}

static bool same_key(const struct producer_key *a, const struct producer_key *b)
{
    return a->state == b->state && a->not_before_ms == b->not_before_ms &&
           a->not_after_ms == b->not_after_ms && a->revoked_at_ms == b->revoked_at_ms &&
           slice_eq(a->reason, b->reason) &&
           memcmp(a->public_key, b->public_key, sizeof a->public_key) == 0;
}

static struct row key_row(struct plan *p, struct slice producer, size_t position,
                          const struct producer_key *k)
{
    struct row r = row_new(TABLE_KEY);
    r.cell[KEY_KID].b = kid_of(p, producer, k->id);
    r.cell[KEY_PRODUCER].b = producer;
    r.cell[KEY_ID].b = k->id;
    r.cell[KEY_POSITION].i = (int64_t)position;
    r.cell[KEY_PUBLIC].b = slice_of(k->public_key, sizeof k->public_key);
    r.cell[KEY_STATE].i = k->state == KEY_REVOKED ? KEY_ROW_REVOKED : 0;
    r.cell[KEY_NOT_BEFORE].i = k->not_before_ms;
    r.cell[KEY_NOT_AFTER].i = k->not_after_ms;
    r.cell[KEY_REVOKED_AT].i = k->revoked_at_ms;
    r.cell[KEY_REASON].b = k->reason;
    return r;
}

static void put_keys(struct plan *p, const struct producer *now, const struct producer *old)
{
    for (size_t i = 0; i < now->keys_n; i++) {
        const struct producer_key *was = find_key(old, now->key[i].id);
        bool same = was && same_key(was, &now->key[i]);
        if (same && (size_t)(was - old->key) == i)
            continue;
        struct row r = key_row(p, now->name, i, &now->key[i]);
        /* The producer's own row guards the keys that it has; a new id must be nobody's. */
        if (was || plan_by_developer(p))
            facts_put_any(&p->facts, &r);
        else
            facts_put(&p->facts, &r, 0);
        if (!same && now->key[i].state == KEY_REVOKED)
            retirement_revoke_same(p, now->team, &now->key[i], now->key[i].reason);
        /* The list of all keys may be too long to stand in the plan. */
        if (!was)
            plan_impact(p, IMPACT_KEY_ADDED, DOCUMENT_PRODUCER, now->name, -1, "the key %.*s/%.*s",
                        SLICE_FMT(now->name), SLICE_FMT(now->key[i].id));
        if (was && was->state == KEY_ACTIVE && now->key[i].state == KEY_REVOKED)
            plan_impact(p, IMPACT_KEY_REVOKED, DOCUMENT_PRODUCER, now->name, -1,
                        "signatures by %.*s/%.*s are rejected from now on", SLICE_FMT(now->name),
                        SLICE_FMT(now->key[i].id));
    }
}

/* Retires the keys of `was` that `now`, which may be NULL, does not have. */
static void retire_keys(struct plan *p, const struct producer *was, const struct producer *now)
{
    bool any = false;
    for (size_t i = 0; i < was->keys_n; i++) {
        if (find_key(now, was->key[i].id))
            continue;
        struct row r = key_row(p, was->name, i, &was->key[i]);
        r.cell[KEY_STATE].i |= KEY_ROW_RETIRED;
        r.cell[KEY_POSITION].i = p->r->now_ms;
        key_row_end(&r, p->r->now_ms);
        facts_put_any(&p->facts, &r);
        any = true;
    }
    if (any) {
        struct row r = deleted_producer_row(was, p->r->now_ms, &p->arena);
        facts_put_any(&p->facts, &r);
    }
}

static void put_producer(struct plan *p, const struct document *d, uint64_t expected)
{
    struct document bare = *d;
    bare.producer.key = NULL;
    bare.producer.keys_n = 0;
    struct bytes text = {0};
    document_write(&bare, &text);
    struct row row = row_new(TABLE_PRODUCER);
    row.cell[PRODUCER_NAME].b = d->name;
    row.cell[PRODUCER_UPDATED].i = p->r->now_ms;
    row.cell[PRODUCER_TEAM].b = d->producer.team;
    row.cell[PRODUCER_DOCUMENT].b = arena_copy(&p->arena, bytes_slice(&text));
    plan_check_stored(p, -1, bytes_slice(&text), false);
    bytes_free(&text);
    facts_put(&p->facts, &row, expected);
}

static bool keeps_grants(const struct producer *old, const struct producer *now)
{
    for (size_t i = 0; i < old->topics.n; i++)
        if (!view_producer_granted(now, old->topics.item[i]))
            return false;
    return true;
}

/* Topics that the producer could write and cannot any more. */
static void lost_grants(struct plan *p, const struct producer *old, const struct producer *now)
{
    if (now && keeps_grants(old, now))
        return;
    struct slice *topic = NULL;
    size_t n = 0, cap = 0;
    for (size_t i = 0; i < old->topics.n; i++) {
        size_t at = 0;
        for (const struct view_topic *t;
             (t = owners_next_topic(p, p->v, old->topics.item[i], &at));) {
            (void)work_spend(p->work, WORK_LOOKUP + (now ? now->topics.n : 0) * WORK_COMPARISON);
            if (now && view_producer_granted(now, t->name))
                continue;
            MEM_ROOM(topic, n, cap, 16);
            topic[n++] = t->name;
        }
    }
    if (n > 0)
        qsort(topic, n, sizeof *topic, compare_as_slices);
    for (size_t i = 0; i < n; i++)
        if ((i == 0 || !slice_eq(topic[i], topic[i - 1])) && plan_shows_topic(p, topic[i]))
            plan_impact(p, IMPACT_GRANT_LOST, DOCUMENT_PRODUCER, old->name, -1,
                        "may no longer write %.*s", SLICE_FMT(topic[i]));
    mem_free(topic);
}

void plan_check_team(struct plan *p, int index, struct slice team)
{
    if (!plan_has(p, DOCUMENT_TEAM, team)) {
        plan_violation(
            p, index, VIOLATION_REFERENCE_TEAM_UNKNOWN, "/team",
            "there is no team %.*s, neither in the catalogue nor in this set; if that is its "
            "name, add a document with kind: Team and name: %.*s",
            SLICE_FMT(team), SLICE_FMT(team));
        return;
    }
    if (plan_document(p, DOCUMENT_TEAM, team))
        return;
    struct row r = row_new(TABLE_TEAM);
    r.cell[TEAM_NAME].b = team;
    facts_exists(&p->facts, &r);
}

void plan_producer(struct plan *p, int index, const struct document *d)
{
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_PRODUCER, d->name);
    const struct producer *was = old ? &old->document->producer : NULL;
    struct document now = merge(p, index, d, was);
    struct bytes a = {0}, b = {0};
    document_write(&now, &a);
    if (old)
        document_write(old->document, &b);
    bool same = old && slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    if (same) {
        plan_change(p, "unchanged", d->kind, d->name, NULL, NULL);
        return;
    }
    plan_check_team(p, index, d->producer.team);
    if (was)
        owners_check_producer(p, index, old->document, &now);
    if (!was || !slice_eq(was->team, d->producer.team))
        plan_owner(p, index, d->producer.team);
    put_producer(p, &now, old ? old->version : 0);
    put_keys(p, &now.producer, was);
    relations_follow_producer(p, was, &now.producer);
    if (was)
        retire_keys(p, was, &now.producer);
    plan_change(p, old ? "update" : "create", d->kind, d->name, old ? old->document : NULL, &now);
    consent_report_producer(p, was, &now.producer);
    approval_note(p, old ? old->document : NULL, &now);
    former_access_check_document(p, index, d);
    internal_check_producer(p, index, was, &d->producer);
    if (was)
        lost_grants(p, was, &now.producer);
    if (!old && plan_count(p, DOCUMENT_PRODUCER) > CATALOGUE_PRODUCERS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_PRODUCERS, "", "more than %d producers",
                       CATALOGUE_PRODUCERS_MAX);
}

/* The keys are retired: stored records stay verifiable, and no ID and no revoked key comes back. */
void plan_producer_delete(struct plan *p, const struct view_document *d)
{
    const struct producer *was = &d->document->producer;
    retire_keys(p, was, NULL);
    relations_follow_producer(p, was, NULL);
    lost_grants(p, was, NULL);
    internal_check_producer(p, -1, was, NULL);
    if (was->keys_n > 0)
        plan_impact(
            p, IMPACT_KEY_RETIRED, DOCUMENT_PRODUCER, was->name, -1,
            "its keys verify only signatures dated until now, and their IDs cannot be used again; "
            "only a revocation stops a stolen key");
}
