#include "catalogue/request_wire.h"

#include <stddef.h>

/* A field of a payload, and the field of struct request_wire that carries it. */
struct field {
    size_t payload_at, wire_at, size;
};

#define SIZE_OF(type, member) sizeof(__typeof__(((struct type *)NULL)->member))
/* Fields of different sizes give an array of negative length, which does not compile. */
#define FIELD(payload, wire)                                                                       \
    {                                                                                              \
        offsetof(struct request, payload), offsetof(struct request_wire, wire),                    \
            sizeof(char[SIZE_OF(request, payload) == SIZE_OF(request_wire, wire)                   \
                            ? (int)SIZE_OF(request, payload)                                       \
                            : -1])                                                                 \
    }
#define LAYOUT(payload, ...) static const struct field layout_##payload[] = {__VA_ARGS__, {0}}

/* clang-format off */
LAYOUT(apply, FIELD(apply.prune, prune));
LAYOUT(deletion, FIELD(deletion.kind, target_kind));
LAYOUT(grants,
       FIELD(grants.kind, target_kind),
       FIELD(grants.item, config),
       FIELD(grants.n, config_n));
LAYOUT(change, FIELD(change.id, count));
LAYOUT(key, FIELD(key, key));
LAYOUT(topic,
       FIELD(topic.partitions, partitions),
       FIELD(topic.replicas, replicas),
       FIELD(topic.leaves_replicas, enable),
       FIELD(topic.config, config),
       FIELD(topic.config_n, config_n),
       FIELD(topic.replace_configs, replace_configs),
       FIELD(topic.assignment, partition),
       FIELD(topic.assignments_n, partitions_n));
LAYOUT(partitions,
       FIELD(partitions.item, partition),
       FIELD(partitions.n, partitions_n),
       FIELD(partitions.sender_id, node.id),
       FIELD(partitions.sender_epoch, node.broker_epoch),
       FIELD(partitions.cause, count));
LAYOUT(tier, FIELD(tier, tier));
LAYOUT(cut, FIELD(cut.n, count));
LAYOUT(redrive, FIELD(redrive.n, count));
LAYOUT(damage,
       FIELD(damage.event, count),
       FIELD(damage.node_id, node.id),
       FIELD(damage.partition, partition),
       FIELD(damage.partitions_n, partitions_n),
       FIELD(damage.value, config),
       FIELD(damage.values_n, config_n));
LAYOUT(producer_ids, FIELD(producer_ids.count, count));
LAYOUT(group,
       FIELD(group.config, config),
       FIELD(group.config_n, config_n),
       FIELD(group.replace_configs, replace_configs));
LAYOUT(audit,
       FIELD(audit.value, config),
       FIELD(audit.values_n, config_n));
LAYOUT(bootstrap,
       FIELD(bootstrap.cluster_id, name),
       FIELD(bootstrap.governance_off, governance_off),
       FIELD(bootstrap.await_restore, enable),
       FIELD(bootstrap.is_standby, clean),
       FIELD(bootstrap.ca_cert_pem, ca_cert_pem),
       FIELD(bootstrap.ca_key_pem, ca_key_pem),
       FIELD(bootstrap.voter, voter),
       FIELD(bootstrap.voters_n, voters_n));
LAYOUT(registration,
       FIELD(registration.node, node),
       FIELD(registration.node.listeners, name),
       FIELD(registration.node.keys, token),
       FIELD(registration.clean, clean),
       FIELD(registration.lost_unsynced, enable));
LAYOUT(node,
       FIELD(node.id, node.id),
       FIELD(node.broker_epoch, node.broker_epoch),
       FIELD(node.drain, enable),
       FIELD(node.role, node.role),
       FIELD(node.raft_id, node.raft_id));
LAYOUT(join_token,
       FIELD(join_token.node_id, node.id),
       FIELD(join_token.token, token),
       FIELD(join_token.lifetime_ms, lifetime_ms),
       FIELD(join_token.revoke, name));
LAYOUT(join,
       FIELD(join.node, node),
       FIELD(join.token, token));
LAYOUT(restore,
       FIELD(restore.step, count),
       FIELD(restore.backup_id, name),
       FIELD(restore.exclusive, enable),
       FIELD(restore.holds, clean));
LAYOUT(access, FIELD(access.enforce, enable));
LAYOUT(credentials,
       FIELD(credentials.item, credential),
       FIELD(credentials.n, credentials_n));
LAYOUT(token,
       FIELD(token.digest, token),
       FIELD(token.lifetime_ms, lifetime_ms),
       FIELD(token.config, config),
       FIELD(token.config_n, config_n));
LAYOUT(admin_token,
       FIELD(admin_token.secrets, token),
       FIELD(admin_token.keep_ms, lifetime_ms));
LAYOUT(authority,
       FIELD(authority.step, count),
       FIELD(authority.cert_pem, ca_cert_pem),
       FIELD(authority.key_pem, ca_key_pem),
       FIELD(authority.digest, name));
LAYOUT(webhook,
       FIELD(webhook.action, count),
       FIELD(webhook.secret, token),
       FIELD(webhook.keep_ms, lifetime_ms),
       FIELD(webhook.version, node.broker_epoch));
LAYOUT(relation,
       FIELD(relation.key, node.incarnation),
       FIELD(relation.serial, node.broker_epoch),
       FIELD(relation.data, token));
LAYOUT(dismissal,
       FIELD(dismissal.topic, token),
       FIELD(dismissal.partition, partitions),
       FIELD(dismissal.offset, lifetime_ms));
LAYOUT(link,
       FIELD(link, link), /* first: the next ones replace parts of it */
       FIELD(link.text, token),
       FIELD(link.partitions, partitions),
       FIELD(link.replicas, replicas),
       FIELD(link.config, config),
       FIELD(link.config_n, config_n));
LAYOUT(link_rules,
       FIELD(link_rules.sets_secret, enable),
       FIELD(link_rules.rule, count),
       FIELD(link_rules.version, node.broker_epoch),
       FIELD(link_rules.text, token));
LAYOUT(site, FIELD(site, site));
LAYOUT(erasure, FIELD(erasure, erasure));
/* clang-format on */

static const struct field layout_none[] = {{0}};
static const struct field layout_subject[] = {{0}};
static const struct field layout_recovery[] = {{0}};

static const struct field *const layouts[REQUEST_KINDS] = {
#define REQUEST(kind, payload, result, wait) layout_##payload,
#include "catalogue/requests.def"
#undef REQUEST
};

struct request_wire request_to_wire(const struct request *r)
{
    struct request_wire w = {.name = r->name};
    for (const struct field *f = layouts[r->kind]; f->size; f++)
        memcpy((char *)&w + f->wire_at, (const char *)r + f->payload_at, f->size);
    return w;
}

void request_from_wire(struct request *r, struct request_wire w)
{
    for (const struct field *f = layouts[r->kind]; f->size; f++) {
        memcpy((char *)r + f->payload_at, (char *)&w + f->wire_at, f->size);
        memset((char *)&w + f->wire_at, 0, f->size);
    }
    r->name = w.name; /* empty if the payload has taken it */
}

bool request_can_be_forwarded(const struct request *r)
{
    switch (r->kind) {
    case REQUEST_APPLY:
        return !r->apply.documents_n && !r->apply.prune_scope.n;
    case REQUEST_RESTORE:
        return r->restore.step != RESTORE_STEP_UNITS;
    case REQUEST_CREDENTIALS:
        return r->credentials.authority == CREDENTIALS_BY_PERMISSION;
    case REQUEST_SUBJECT:
    case REQUEST_RECOVER:
    case REQUEST_CUT:
    case REQUEST_REDRIVE_STEP:
    case REQUEST_REDRIVE_END:
    case REQUEST_DISCARD:
        return false;
    default:
        return true;
    }
}

struct result_wire result_to_wire(const struct result *r)
{
    struct result_wire w = {.number = r->waiting_change};
    if (r->type == RESULT_PRODUCER_IDS) {
        w.number = r->first_producer_id;
    } else if (r->type == RESULT_TOPIC) {
        w.topic_id = r->topic_id;
    } else if (r->type == RESULT_NODE) {
        w.node_id = r->node.id;
        w.broker_epoch = r->node.broker_epoch;
    }
    return w;
}

void result_from_wire(struct result *r, enum request_kind kind, const struct result_wire *w)
{
    r->type = request_result_type(kind);
    r->waiting_change = r->type == RESULT_PRODUCER_IDS ? 0 : w->number;
    if (r->type == RESULT_PRODUCER_IDS) {
        r->first_producer_id = w->number;
    } else if (r->type == RESULT_TOPIC) {
        r->topic_id = w->topic_id;
    } else if (r->type == RESULT_NODE) {
        r->node.id = w->node_id;
        r->node.broker_epoch = w->broker_epoch;
    }
}
