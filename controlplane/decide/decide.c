/* How a decision is made: who decides on which kind of request, and in which steps. A folder may
 * hold thousands of documents, and the thread that decides has heartbeats to answer. */
#include "decide/decide.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "decide/access/access_request.h"
#include "decide/access/decide_sessions.h"
#include "decide/access/departures.h"
#include "decide/access/plan_logins.h"
#include "decide/decide_acceptance.h"
#include "decide/decide_cut.h"
#include "decide/decide_edition.h"
#include "decide/decide_groups.h"
#include "decide/decide_level.h"
#include "decide/decide_origin.h"
#include "decide/erasure/decide_erasure.h"
#include "decide/links/decide_link.h"
#include "decide/links/link_rules.h"
#include "decide/masks/decide_personal_read.h"
#include "decide/masks/decide_pseudonyms.h"
#include "decide/plan_consent.h"
#include "decide/plan_quarantine.h"
#include "decide/plan_team_quotas.h"
#include "decide/plan_waiting.h"
#include "decide/readers/plan_readers.h"
#include "decide/recovery/decide_damage.h"
#include "decide/recovery/decide_recover.h"
#include "decide/restore/decide_hold.h"
#include "decide/restore/decide_restore.h"
#include "decide/soft_delete.h"
#include "decide/standby/decide_audit_copy.h"
#include "decide/standby/decide_checkpoint.h"
#include "decide/standby/decide_site.h"
#include "decide/standby/site_import.h"
#include "decide/tier/decide_tier.h"
#include "decide/webhooks/decide_webhook.h"

/* Nodes, partitions and tokens move the catalogue's version too, all the time: who names a version
 * has read documents, and means those. */
static bool version_holds(struct catalogue *c, const struct request *r, struct result *out)
{
    struct row documents = meta_row(META_KEY_DOCUMENTS, 0, SLICE_NULL);
    uint64_t changed = rows_rev(&c->rows, &documents);
    if (!r->if_version || (r->if_version >= changed && r->if_version <= c->version))
        return true;
    if (r->if_version > c->version)
        outcome_set(out, ERR_CONFLICT, "if-version",
                    "the catalogue is at version %llu and has never been at %llu: plan again",
                    (unsigned long long)c->version, (unsigned long long)r->if_version);
    else
        outcome_set(out, ERR_CONFLICT, "if-version",
                    "documents have changed at version %llu, after %llu: plan again",
                    (unsigned long long)changed, (unsigned long long)r->if_version);
    return false;
}

/* Answers at once what needs no look at the request's content: true. */
static bool decide_answered(struct catalogue *c, const struct request *r, struct result *out)
{
    if (r->kind == REQUEST_SITE_READ) {
        if (!catalogue_export_page(c, r->site.data, SITE_PAGE_BYTES, &out->body))
            outcome_set(out, ERR_INVALID, "value.invalid", "the cursor is malformed");
        return true;
    }
    if (r->idempotency_key.n > CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES) {
        outcome_set(out, ERR_INVALID, "idempotency.too-long",
                    "an Idempotency-Key has at most %d bytes", CATALOGUE_IDEMPOTENCY_KEY_MAX_BYTES);
        return true;
    }
    if (r->idempotency_key.n) {
        uint8_t digest[DIGEST_BYTES];
        outcome_request_digest(r, digest);
        if (outcome_recorded(c, r->kind, r->principal, r->idempotency_key,
                             slice_of(digest, sizeof digest), out))
            return true;
    }
    return !version_holds(c, r, out);
}

typedef void kind_decider(struct plan *p);

static kind_decider *const deciders[] = {
    [REQUEST_DELETE] = decide_delete,
    [REQUEST_KEY_ADD] = decide_key_add,
    [REQUEST_KEY_REVOKE] = decide_key_revoke,
    [REQUEST_TOPIC_CREATE] = decide_topic_create,
    [REQUEST_TOPIC_DELETE] = decide_topic_delete,
    [REQUEST_PARTITIONS_ADD] = decide_partitions_add,
    [REQUEST_CONFIG_SET] = decide_config_set,
    [REQUEST_PRODUCER_IDS] = decide_producer_ids,
    [REQUEST_NODE_REGISTER] = decide_node_register,
    [REQUEST_BOOTSTRAP] = decide_bootstrap,
    [REQUEST_NODE_FENCE] = decide_node_fence,
    [REQUEST_NODE_UNFENCE] = decide_node_unfence,
    [REQUEST_NODE_DEMOTE] = decide_node_demote,
    [REQUEST_NODE_DRAIN] = decide_node_drain,
    [REQUEST_NODE_REMOVE] = decide_node_remove,
    [REQUEST_NODE_ROLE] = decide_node_role,
    [REQUEST_JOIN_TOKEN] = decide_join_token,
    [REQUEST_NODE_JOIN] = decide_node_join,
    [REQUEST_PARTITION_ALTER] = decide_partitions,
    [REQUEST_ELECT] = decide_partitions,
    [REQUEST_REASSIGN] = decide_partitions,
    [REQUEST_GROUPS_TOPIC] = decide_groups_topic,
    [REQUEST_RESTORE] = decide_restore,
    [REQUEST_NODE_TURN] = decide_node_turn,
    [REQUEST_SUBJECT] = decide_subject,
    [REQUEST_REDRIVE] = decide_redrive,
    [REQUEST_ACCESS] = decide_access,
    [REQUEST_GRANTS] = decide_grants,
    [REQUEST_UNDELETE] = decide_undelete,
    [REQUEST_EXPIRE] = decide_expired,
    [REQUEST_CHANGE_REFUSE] = decide_change_refuse,
    [REQUEST_CREDENTIALS] = decide_credentials,
    [REQUEST_TOKEN_ADD] = decide_token_add,
    [REQUEST_TOKEN_REVOKE] = decide_token_revoke,
    [REQUEST_ADMIN_TOKEN] = decide_admin_token,
    [REQUEST_AUTHORITY] = decide_authority,
    [REQUEST_WEBHOOK] = decide_webhook,
    [REQUEST_GROUP_SETTINGS] = decide_group_settings,
    [REQUEST_GROUPS_DELETED] = decide_groups_deleted,
    [REQUEST_GROUP_RESET] = decide_audited,
    [REQUEST_TRANSACTION_ABORTED] = decide_audited,
    [REQUEST_UNUSED_DELETED] = decide_audited,
    [REQUEST_LEVEL] = decide_level,
    [REQUEST_DAMAGE] = decide_damage,
    [REQUEST_RECOVER] = decide_recover,
    [REQUEST_CUT] = decide_cut,
    [REQUEST_SESSION_END] = decide_session_end,
    [REQUEST_LINK_USE] = decide_session_end,
    [REQUEST_RECORDS_READ] = decide_records_read,
    [REQUEST_HISTORY_START] = decide_history_start,
    [REQUEST_YIELD] = decide_yield,
    [REQUEST_AUDIT_READ] = decide_audit_read,
    [REQUEST_AUDIT_COPY] = decide_audit_copy,
    [REQUEST_TIER] = decide_tier,
    [REQUEST_LINK] = decide_link,
    [REQUEST_LINK_COMMAND] = decide_link,
    [REQUEST_LINK_RULES] = decide_link_rules,
    [REQUEST_SITE_COMMAND] = decide_site,
    [REQUEST_SITE] = decide_site,
    [REQUEST_SITE_CHECKPOINT] = decide_checkpoint,
    [REQUEST_SITE_COPY] = NULL, /* in steps, like REQUEST_APPLY */
    [REQUEST_ERASE] = decide_erase,
    [REQUEST_ERASURE_EXTEND] = decide_erasure_extend,
    [REQUEST_ERASURE_CONFIRM] = decide_erasure_confirm,
    [REQUEST_ERASURE_IMPORT] = decide_erasure_import,
    [REQUEST_ERASURE_FINISH] = decide_erasure_finish,
    [REQUEST_PSEUDONYM_SECRET] = decide_pseudonym_secret,
    [REQUEST_PERSONAL_READ] = decide_personal_read,
    [REQUEST_GROUP_ORIGINS] = decide_group_origins,
    [REQUEST_DEFERRAL] = decide_deferral,
    [REQUEST_FINDING_ACCEPT] = decide_finding_accept,
    [REQUEST_FINDING_REVOKE] = decide_finding_revoke,
    [REQUEST_SITE_LEASE] = NULL, /* the member responds */
    [REQUEST_EDITION] = decide_edition,
};
_Static_assert(sizeof deciders / sizeof *deciders == REQUEST_KINDS, "a new kind needs a function");

static void decide_kind(struct plan *p)
{
    kind_decider *decide = deciders[p->r->kind];
    if (decide)
        decide(p);
    else
        outcome_set(p->out, ERR_UNSUPPORTED, "request.unknown",
                    "this version does not support the request");
}

struct decision {
    struct plan p;
    bool decided; /* only the entries are left */
    struct bytes last;
    size_t part;
};

struct decision *decision_begin(struct catalogue *c, const struct request *r, size_t part_bytes,
                                struct result *out)
{
    struct decision *d = MEM_NEW(struct decision);
    *out = (struct result){
        .request_id = r->id, .version = c->version, .type = request_result_type(r->kind)};
    d->decided = decide_answered(c, r, out);
    plan_open(&d->p, c, r, out);
    d->p.facts.part_bytes = part_bytes;
    arena_reset(&c->scratch);
    return d;
}

bool decision_more(struct decision *d, size_t work)
{
    struct plan *p = &d->p;
    if (d->decided)
        return false;
    if ((p->r->kind == REQUEST_APPLY && decide_documents(p, work)) ||
        (p->r->kind == REQUEST_SITE_COPY && decide_site_copy(p, work))) {
        arena_reset(&p->c->scratch);
        return p->paused = true;
    }
    if (p->r->kind == REQUEST_APPLY)
        proposal_accepted(p);
    else if (p->r->kind != REQUEST_SITE_COPY)
        decide_kind(p);
    grants_settle(p);
    team_quotas_settle(p);
    readers_settle(p);
    logins_check_policies(p);
    consent_ask_policies(p);
    access_request_settle(p);
    plan_tell_blocked_webhooks(p);
    plan_tell_denied_webhooks(p);
    plan_tell_production_values(p);
    departures_settle(p);
    acceptances_follow_deletions(p);
    hold_guard(p);
    site_guard(p);
    site_note_restart(p);
    plan_finish(p, &d->last);
    d->decided = true;
    arena_reset(&p->c->scratch);
    p->out->request_id = p->r->id;
    return false;
}

bool decision_staged(const struct decision *d)
{
    return d->p.staged && d->last.n;
}

bool decision_entry(struct decision *d, struct bytes *entry)
{
    struct plan *p = &d->p;
    bytes_clear(entry);
    if (decision_staged(d) && d->part < p->facts.cuts_n) {
        facts_encode_part(p->staged, d->part++, &p->facts, entry);
        return true;
    }
    bytes_free(entry);
    *entry = d->last;
    d->last = (struct bytes){0};
    return false;
}

void decision_end(struct decision *d)
{
    if (!d)
        return;
    bytes_free(&d->last);
    site_import_end(&d->p);
    plan_close(&d->p);
    mem_free(d);
}

void decide_drop_staged(uint64_t staged, struct bytes *entry)
{
    facts_encode_drop(staged, entry);
}

void decide_request(struct catalogue *c, const struct request *r, struct bytes *facts,
                    struct result *out)
{
    struct decision *d = decision_begin(c, r, 0, out);
    while (decision_more(d, SIZE_MAX))
        ;
    decision_entry(d, facts);
    decision_end(d);
}
