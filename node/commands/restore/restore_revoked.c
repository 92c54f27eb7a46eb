/* A recovery can keep an older catalogue than the backup has. A restore only adds, so it stops
 * until the operator has repeated the revocations that lie between the two. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/json_read.h"
#include "base/minmax.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"
#include "catalogue/proofs/retired_keys.h"
#include "cli/internal.h"
#include "commands/restore/steps.h"
#include "policy/name_list.h"

#include <string.h>

struct revoked {
    struct restore *r;
    const struct view *saved, *now;
    int64_t before_ms; /* what the cluster has changed since then is newer than the backup */
    struct bytes commands;
};

static int read_saved_version(struct restore *r, int64_t *version)
{
    struct bytes text = {0};
    struct json_doc d = {0};
    struct err err;
    int rc = manifest_get(r->l.location, &r->m.catalogue, &text, &err);
    if (rc != 0 || json_parse(&d, bytes_slice(&text), NULL, NULL) != 0 ||
        !json_int64(&d, json_get(&d, 0, "version"), version))
        *version = -1;
    json_free(&d);
    bytes_free(&text);
    return rc != 0 ? parts_fail(&err) : 0;
}

/* The time of the last recovery that has kept an older catalogue than the backup's, or 0. */
static int find_stale_recovery(struct restore *r, int64_t *recovered_ms)
{
    struct answer a = {0};
    struct bytes path = {0};
    struct json_doc d = {0};
    int64_t saved_version, version, ms;
    bytes_add_str(&path, "/v1/audit?limit=1000&action=cluster.recover");
    query_add(&path, "since", TIME_TEXT(max_i64(r->m.began_ms - BACKUP_CLOCK_DIFFERS_MS, 0)));
    int exit = read_saved_version(r, &saved_version);
    if (exit == 0)
        exit = answer_get(r->c, "GET", bytes_cstr(&path), NULL, &a);
    *recovered_ms = 0;
    if (exit == 0 && json_parse(&d, bytes_slice(&a.body), NULL, NULL) == 0) {
        JSON_EACH (entry, &d, json_find(&d, 0, "items")) {
            const char *time = json_get_cstr(&d, entry, "time", &r->m.arena);
            /* The recovery has the first version that the survivors lacked. */
            if (json_int64(&d, json_find(&d, entry, "catalogue_version"), &version) &&
                version <= saved_version && time_parse(slice_str(time), &ms))
                *recovered_ms = max_i64(*recovered_ms, ms);
        }
    }
    json_free(&d);
    answer_free(&a);
    bytes_free(&path);
    return exit;
}

static void end_revocation(struct revoked *x)
{
    restore_add_options(&x->commands, x->r->c, restore_is_connection_option);
    bytes_add_u8(&x->commands, '\n');
}

/* `key` may be empty. */
static void add_revocation(struct revoked *x, const char *verb, struct slice name, struct slice key)
{
    bytes_printf(&x->commands, "    writ %s", verb);
    restore_add_word(&x->commands, arena_strdup(&x->r->m.arena, name));
    if (key.n > 0)
        restore_add_word(&x->commands, arena_strdup(&x->r->m.arena, key));
    end_revocation(x);
}

static void add_saved_document(struct revoked *x, const struct document *d)
{
    struct bytes text = {0};
    document_write(d, &text);
    bytes_add_str(&x->commands, "    printf %s");
    restore_add_word(&x->commands, bytes_cstr(&text));
    bytes_add_str(&x->commands, " | writ apply -f -");
    end_revocation(x);
    bytes_free(&text);
}

/* ---- Users, tokens and keys ---- */

static void compare_users(struct revoked *x)
{
    struct slice named = SLICE_NULL; /* a user has a credential for each hash */
    for (size_t i = 0; i < view_credentials_n(x->now); i++) {
        const struct view_credential *c = view_credential_at(x->now, i);
        const struct view_credential *saved = view_credential(x->saved, c->user, c->keys.hash);
        if (c->updated_ms >= x->before_ms || slice_eq(c->user, named) ||
            (saved != NULL && memcmp(saved->keys.stored_key, c->keys.stored_key,
                                     scram_key_bytes(c->keys.hash)) == 0))
            continue;
        bool is_kept = view_credential(x->saved, c->user, SCRAM_SHA_256) != NULL ||
                       view_credential(x->saved, c->user, SCRAM_SHA_512) != NULL;
        add_revocation(x, is_kept ? "user passwd" : "user remove", c->user, SLICE_NULL);
        named = c->user;
    }
}

static void compare_tokens(struct revoked *x)
{
    for (size_t i = 0; i < x->now->tokens_n; i++) {
        const struct view_token *t = &x->now->token[i];
        const struct view_token *saved = view_token_by_name(x->saved, t->name);
        if (t->created_ms < x->before_ms && view_token_is_good(t, clock_now_ms()) &&
            (saved == NULL || view_token_is_revoked(saved) ||
             memcmp(saved->sha256, t->sha256, sizeof t->sha256) != 0))
            add_revocation(x, "token revoke", t->name, SLICE_NULL);
    }
}

static bool has_active_key(const struct producer *p, struct slice id)
{
    for (size_t i = 0; i < p->keys_n; i++)
        if (slice_eq(p->key[i].id, id))
            return p->key[i].state == KEY_ACTIVE;
    return false;
}

/* The backup also has the keys that were retired, so one that it lacks has been added since. */
static void compare_keys(struct revoked *x, const struct producer *p, const struct producer *saved)
{
    for (size_t i = 0; i < p->keys_n; i++) {
        const struct producer_key *k = &p->key[i];
        const char *kid =
            arena_printf(&x->r->m.arena, "%.*s/%.*s", SLICE_FMT(p->name), SLICE_FMT(k->id));
        if (k->state == KEY_ACTIVE && view_key_ever(x->saved, slice_str(kid)) != NULL &&
            !has_active_key(saved, k->id))
            add_revocation(x, "key revoke --reason 'as in the backup'", p->name, k->id);
    }
}

/* ---- Documents ---- */

static bool documents_differ(const struct document *a, const struct document *b)
{
    struct bytes first = {0}, second = {0};
    document_write(a, &first);
    document_write(b, &second);
    bool differ = !slice_eq(bytes_slice(&first), bytes_slice(&second));
    bytes_free(&first);
    bytes_free(&second);
    return differ;
}

/* A Team that the backup lacks can still own topics here, so it only loses its members. */
static void compare_team(struct revoked *x, const struct document *d, const struct document *saved)
{
    struct document wanted = saved != NULL ? *saved : *d;
    bool has_lost = false;
    if (saved == NULL)
        wanted.team.members.n = 0;
    for (size_t i = 0; i < d->team.members.n; i++)
        has_lost |= !name_list_has(wanted.team.members, d->team.members.item[i]);
    if (has_lost)
        add_saved_document(x, &wanted);
}

static void compare_grant(struct revoked *x, const struct document *d, const struct document *saved)
{
    if (saved == NULL && !d->grant.deny)
        add_revocation(x, "delete grant", d->name, SLICE_NULL);
    else if (saved != NULL && documents_differ(d, saved))
        add_saved_document(x, saved);
}

static void compare_producer(struct revoked *x, const struct document *d,
                             const struct document *saved)
{
    if (saved == NULL) {
        add_revocation(x, "delete producer", d->name, SLICE_NULL);
        return;
    }
    struct document wanted = *saved;
    wanted.producer.key = d->producer.key;
    wanted.producer.keys_n = d->producer.keys_n;
    if (documents_differ(d, &wanted))
        add_saved_document(x, &wanted);
}

static void compare_documents(struct revoked *x)
{
    for (size_t i = 0; i < x->now->documents_n; i++) {
        const struct view_document *d = view_document_at(x->now, i);
        const struct view_document *found = view_document_by_name(x->saved, d->kind, d->name);
        const struct document *saved = found != NULL ? found->document : NULL;
        bool is_old = d->updated_ms < x->before_ms;
        if (is_old && d->kind == DOCUMENT_TEAM)
            compare_team(x, d->document, saved);
        if (is_old && d->kind == DOCUMENT_GRANT)
            compare_grant(x, d->document, saved);
        if (is_old && d->kind == DOCUMENT_PRODUCER)
            compare_producer(x, d->document, saved);
        if (saved != NULL && d->kind == DOCUMENT_PRODUCER)
            compare_keys(x, &d->document->producer, &saved->producer);
    }
}

/* Only a restore of all permissions adds them by itself. */
static void compare_denials(struct revoked *x)
{
    size_t from, n = view_documents_of(x->saved, DOCUMENT_GRANT, &from);
    if (x->r->selection.topic == NULL && !x->r->selection.no_permissions)
        return;
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(x->saved, i);
        if (d->document->grant.deny &&
            view_document_by_name(x->now, DOCUMENT_GRANT, d->name) == NULL)
            add_saved_document(x, d->document);
    }
}

int restore_check_revoked(struct restore *r)
{
    struct revoked x = {.r = r};
    if (!r->beside || cli_flag(r->c, "with-removed") ||
        !slice_eq_str(r->l.k.metadata->cluster_id, r->m.cluster_id))
        return 0;
    bool is_held;
    int exit = restore_read_hold(r->c, &is_held);
    if (exit == 0 && is_held)
        exit = find_stale_recovery(r, &x.before_ms);
    if (exit != 0 || x.before_ms == 0)
        return exit;
    x.before_ms = min_i64(x.before_ms, max_i64(r->m.began_ms, r->m.finished_ms));
    exit = restore_try_archive(r->saved.archive, &(struct archive_selection){0}, &x.saved);
    if (exit == 0)
        exit = restore_try_current(r->c, &(struct archive_selection){0}, &x.now);
    if (exit == 0) {
        compare_documents(&x);
        compare_denials(&x);
        compare_tokens(&x);
        compare_users(&x);
    }
    if (x.commands.n > 0) {
        exit = cli_fail(CLI_REFUSED, "the recovery has lost changes of access that the backup "
                                     "has; nothing was changed");
        (void)fprintf(stderr,
                      "  Repeat them with these commands, and then run the restore again:\n%s"
                      "  --with-removed leaves this access as it is, and also restores what was "
                      "removed after the backup\n",
                      bytes_cstr(&x.commands));
    }
    if (x.saved != NULL)
        view_unref(x.saved);
    if (x.now != NULL)
        view_unref(x.now);
    bytes_free(&x.commands);
    return exit;
}
