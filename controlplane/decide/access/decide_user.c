/* Sets and removes passwords. Neither the response nor the audit log reveals anything about
 * them. */
#include "decide/plan_waiting.h"

#include "access/rules.h"
#include "decide/access/access.h"
#include "decide/sponsors.h"
#include "policy/access/caller.h"

static bool refuse(struct plan *p, const char *reason, const char *why)
{
    outcome_set(p->out, ERR_INVALID, reason, "%s", why);
    return false;
}

static bool set_ok(struct plan *p, const struct request_credential *k)
{
    const struct scram_keys *keys = &k->keys;
    if (!caller_name_ok(k->user))
        return refuse(p, "user.invalid",
                      "a user name must have 1 to 127 bytes of UTF-8 without control characters, "
                      "and must not be * or begin with team:");
    if (!scram_key_bytes(keys->hash))
        return refuse(p, "mechanism.unknown",
                      "the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
    if (keys->iterations < SCRAM_ITERATIONS_MIN || keys->iterations > SCRAM_ITERATIONS_MAX)
        return refuse(p, "iterations.invalid",
                      "the number of iterations must be from 4096 to 16384");
    if (keys->salt_n == 0 || keys->salt_n > SCRAM_SALT_MAX)
        return refuse(p, "salt.invalid", "a salt has 1 to 128 bytes");
    return true;
}

static bool have_room(struct plan *p)
{
    size_t added = 0, removed = 0, n = view_credentials_n(p->v);
    for (size_t i = 0; i < p->r->credentials.n; i++) {
        const struct request_credential *k = &p->r->credentials.item[i];
        bool exists = view_credential(p->v, k->user, k->keys.hash) != NULL;
        added += !k->remove && !exists;
        removed += k->remove && exists;
    }
    if (added <= removed || n + added - removed <= CATALOGUE_CREDENTIALS_MAX)
        return true;
    outcome_set(p->out, ERR_LIMIT, "limit.credentials",
                "there are %zu credentials already: remove users first", n);
    return false;
}

/* A change of several users has no target, so each item names its user. */
static void note(struct plan *p, const char *action, struct slice user, enum scram_hash hash)
{
    struct json_writer w;
    plan_add_detail(p, "%s{\"%s\":\"SCRAM-SHA-%s\"", p->created ? "," : "", action,
                    hash == SCRAM_SHA_512 ? "512" : "256");
    plan_count_credential(p);
    if (p->target.n == 0) {
        plan_add_detail(p, ",\"user\":");
        plan_detail_writer(p, &w);
        json_put_string(&w, user);
    }
    plan_add_detail(p, "}");
}

/* Whoever has set a password while access control was off must not hide that by changing it. */
static struct slice unchecked_of(struct plan *p, struct slice user)
{
    if (p->r->kind != REQUEST_CREDENTIALS || p->r->credentials.authority != CREDENTIALS_BY_USER)
        return plan_unchecked(p);
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *old = view_credential(p->v, user, (enum scram_hash)hash);
        if (old && old->unchecked.n && old->rev > p->v->access_version)
            return old->unchecked;
    }
    return SLICE_LIT("");
}

void plan_put_credential(struct plan *p, const struct request_credential *k)
{
    const struct scram_keys *keys = &k->keys;
    size_t n = scram_key_bytes(keys->hash);
    struct row r = row_new(TABLE_CREDENTIAL);
    r.cell[CREDENTIAL_USER].b = k->user;
    r.cell[CREDENTIAL_MECHANISM].i = keys->hash;
    r.cell[CREDENTIAL_ITERATIONS].i = keys->iterations;
    r.cell[CREDENTIAL_SALT].b = slice_of(keys->salt, keys->salt_n);
    r.cell[CREDENTIAL_STORED_KEY].b = slice_of(keys->stored_key, n);
    r.cell[CREDENTIAL_SERVER_KEY].b = slice_of(keys->server_key, n);
    r.cell[CREDENTIAL_UPDATED].i = p->r->now_ms;
    r.cell[CREDENTIAL_UNCHECKED].b = unchecked_of(p, k->user);
    facts_put_any(&p->facts, &r);
}

static void set(struct plan *p, const struct request_credential *k)
{
    plan_put_credential(p, k);
    note(p, "set", k->user, k->keys.hash);
    if (p->r->credentials.authority != CREDENTIALS_BY_USER)
        sponsors_note_password(p, k->user);
}

static void drop(struct plan *p, const struct request_credential *k)
{
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        struct row r = row_new(TABLE_CREDENTIAL);
        if ((k->keys.hash && (int)k->keys.hash != hash) ||
            !view_credential(p->v, k->user, (enum scram_hash)hash))
            continue;
        r.cell[CREDENTIAL_USER].b = k->user;
        r.cell[CREDENTIAL_MECHANISM].i = hash;
        facts_delete_any(&p->facts, &r);
        note(p, "removed", k->user, (enum scram_hash)hash);
    }
}

/* The revision of the user's last password change; 0 if there is no such user. */
static uint64_t version_of(const struct view *v, struct slice user)
{
    const struct view_credential *a = view_credential(v, user, SCRAM_SHA_256);
    const struct view_credential *z = view_credential(v, user, SCRAM_SHA_512);
    uint64_t old = a ? a->rev : 0, other = z ? z->rev : 0;
    return old > other ? old : other;
}

static bool is_removed(const struct request *r, const struct view_credential *k)
{
    bool removed = false;
    for (size_t i = 0; i < r->credentials.n; i++) {
        const struct request_credential *c = &r->credentials.item[i];
        if (!slice_eq(c->user, k->user))
            continue;
        if (!c->remove)
            return false; /* the user gets a new password */
        removed |= !c->keys.hash || c->keys.hash == k->keys.hash;
    }
    return removed;
}

/* Forgets a user's sponsors when the user's last password is removed. */
static void end_user(struct plan *p, struct slice user)
{
    const struct view_credential *a = view_credential(p->v, user, SCRAM_SHA_256);
    const struct view_credential *z = view_credential(p->v, user, SCRAM_SHA_512);
    if ((!a && !z) || (a && !is_removed(p->r, a)) || (z && !is_removed(p->r, z)))
        return;
    sponsors_forget_user(p, user);
}

/* Does this change the credentials of an existing user? A pending change does not record its
 * mechanism, so a change to either one counts. */
static bool changes_password(const struct view *v, const struct request_credential *k)
{
    return k->remove && k->keys.hash ? view_credential(v, k->user, k->keys.hash) != NULL
                                     : version_of(v, k->user) != 0;
}

static bool removes_administrator(const struct plan *p)
{
    for (size_t i = 0; p->v->access && i < p->r->credentials.n; i++)
        if (p->r->credentials.item[i].remove &&
            access_administers(p->v->access, p->r->credentials.item[i].user))
            return true;
    return false;
}

/* It is not known here whether an administrator can log in with a certificate or an issuer's
 * token. */
static void guard_last_administrator(struct plan *p)
{
    struct slice last = SLICE_NULL;
    for (size_t i = 0; i < view_credentials_n(p->v); i++) {
        const struct view_credential *k = view_credential_at(p->v, i);
        if (!access_administers(p->v->access, k->user))
            continue;
        if (!is_removed(p->r, k))
            return;
        last = k->user;
    }
    if (last.p)
        plan_guard(p, -1, GUARD_NO_ADMINISTRATOR, "",
                   "%.*s is the last administrator with a password: unless an administrator logs "
                   "in another way, only the admin token could change permissions",
                   SLICE_FMT(last));
}

void decide_credentials(struct plan *p)
{
    const struct request *r = p->r;
    bool removes = true, one = r->credentials.n > 0;
    for (size_t i = 0; i < r->credentials.n; i++) {
        removes &= r->credentials.item[i].remove;
        one &= slice_eq(r->credentials.item[i].user, r->credentials.item[0].user);
        if (!r->credentials.item[i].remove && !set_ok(p, &r->credentials.item[i]))
            return;
        if (r->credentials.authority == CREDENTIALS_BY_TEAM &&
            !logins_allow_change(p, &r->credentials.item[i]))
            return;
    }
    if (!have_room(p) || (one && !plan_condition(p, version_of(p->v, r->credentials.item[0].user))))
        return;
    if (removes_administrator(p))
        guard_last_administrator(p);
    plan_set_action(p, removes ? "user.remove" : "user.password");
    plan_set_target(p, one ? slice_str(arena_printf(&p->arena, "User/%.*s",
                                                    SLICE_FMT(r->credentials.item[0].user)))
                           : SLICE_LIT(""));
    plan_add_detail(p, ",\"credentials\":[");
    for (size_t i = 0; i < r->credentials.n; i++)
        (r->credentials.item[i].remove ? drop : set)(p, &r->credentials.item[i]);
    plan_add_detail(p, "]");
    for (size_t i = 0; i < r->credentials.n; i++) {
        if (changes_password(p->v, &r->credentials.item[i]))
            waiting_withdraw(p, r->credentials.item[i].user);
        if (r->credentials.item[i].remove)
            end_user(p, r->credentials.item[i].user);
    }
    /* Kafka's request names a mechanism, and its users expect the ACLs to stay. A team's login has
     * no more permissions than the team, which alone can create it again. */
    if (removes && one && !r->credentials.item[0].keys.hash &&
        r->credentials.authority != CREDENTIALS_BY_TEAM)
        departures_note_user(p, r->credentials.item[0].user);
}
