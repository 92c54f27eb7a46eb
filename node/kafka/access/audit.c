/* Audit entries for Kafka requests. Rejected changes are handled like failed logins: each node
 * keeps its own and aggregates similar ones (auditstore/refusals.h). */
#include "kafka/access/audit.h"

#include "access/rules.h"
#include "base/log.h"
#include "broker/catalogue_wait.h"
#include "kafka/access/access.h"

enum { NAME_MAX_BYTES = 255, MESSAGE_MAX_BYTES = 400 };

/* Excludes retriable errors and those that clients use to test for existence. */
static bool is_refusal(int16_t error)
{
    return error && !wire_error_is_retriable(error) && error != WIRE_E_TOPIC_ALREADY_EXISTS &&
           error != WIRE_E_UNKNOWN_TOPIC_OR_PARTITION && error != WIRE_E_UNKNOWN_TOPIC_ID &&
           error != WIRE_E_GROUP_ID_NOT_FOUND && error != WIRE_E_ELECTION_NOT_NEEDED;
}

void audit_refused(struct audit_refusals *r, const char *kind, struct slice name, int16_t error,
                   const char *message)
{
    struct broker *b = r->b;
    if (!is_refusal(error) || r->told > BROKER_REFUSALS_AUDITED)
        return;
    const struct conn *c = idmap_get(&b->sessions.conns, r->row->conn_id);
    if (!c || peer_is_node(c->node))
        return;
    if (r->told++ == BROKER_REFUSALS_AUDITED) {
        name = SLICE_NULL;
        message = "further items of the same request, not listed";
    }
    if (!message)
        message = access_is_refusal(error) ? ACCESS_REFUSED : "";
    struct arena *a = &b->fx->arena;
    int name_n = (int)(name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES);
    enum caller_via via = c->by_api ? c->caller.via : CALLER_LISTENER;
    struct rejection j = {
        .request = wire_api_find(r->row->header.api_key)->name,
        .error = error,
        .time_ms = b->time_ms,
        .topic =
            slice_str(name_n ? arena_printf(a, "%s/%.*s", kind, name_n, (const char *)name.p) : ""),
        .principal = arena_copy(a, conn_principal(c)),
        .client_id = arena_copy(a, r->row->header.client_id),
        .path = arena_copy(a, access_host(c->peer)),
        .rule = slice_str(caller_via_name(via)),
        .correlation_id = arena_copy(a, slice_str(c->request_id)),
        .detail = slice_str(arena_printf(a, "%.*s", MESSAGE_MAX_BYTES, message)),
    };
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

int16_t audit_cluster_refused(struct broker *b, const struct request_row *row)
{
    int16_t refused = access_cluster_refused(b, row, ACCESS_ALTER);
    audit_refused(&(struct audit_refusals){.b = b, .row = row}, "", SLICE_NULL, refused, NULL);
    return refused;
}

/* The hash chain is kept forever, and an unauthenticated client could grow it without bound. */
static bool is_anonymous(const struct conn *c)
{
    return slice_eq_str(conn_principal(c), "anonymous");
}

/* Anonymous actions therefore go to the bounded store of rejections and to the node's log. */
static void anonymous_done(struct broker *b, const struct request_row *row, const struct conn *c,
                           const char *action, const char *kind, struct slice name)
{
    struct arena *a = &b->fx->arena;
    name.n = name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES;
    struct rejection j = {
        .request = action,
        .time_ms = b->time_ms,
        .topic = slice_str(arena_printf(a, "%s/%.*s", kind, SLICE_FMT(name))),
        .principal = SLICE_LIT("anonymous"),
        .client_id = arena_copy(a, row->header.client_id),
        .path = arena_copy(a, access_host(c->peer)),
        .rule = slice_str(caller_via_name(CALLER_LISTENER)),
        .detail = slice_str(arena_printf(a, "client id %s", c->client_id)),
    };
    log_event(LOG_INFO, "broker", "change by an anonymous client", LOG_T("action", action),
              LOG_S("target", j.topic), LOG_S("peer", c->peer), LOG_T("client", c->client_id));
    broker_effect(b, EFFECT_REJECTION)->rejection = j;
}

/* Gives the audit entry a request ID, and writes a log line that has it. Only the connections
 * that this node's admin listener has handed over bring one. */
static void identify(const struct broker *b, const struct conn *c, struct request *r,
                     const char *action)
{
    const char *id =
        c->request_id[0]
            ? c->request_id
            : arena_printf(&r->arena, "%016llx%08x%08x", (unsigned long long)b->time_ms,
                           (unsigned)b->config.node_id, (unsigned)b->next_catalogue_id);
    r->correlation_id = arena_copy(&r->arena, slice_str(id));
    log_event(LOG_INFO, "broker", "change by a client", LOG_T("action", action),
              LOG_S("target", r->name), LOG_S("principal", conn_principal(c)),
              LOG_S("peer", c->peer), LOG_T("correlation_id", id));
}

/* ---- resets and aborts ---- */

static void done_told(struct broker *b, struct request_row *row, uint32_t kind,
                      const struct result *r)
{
    (void)b;
    (void)row;
    if (!r || r->code)
        log_event(LOG_WARN, "broker", "an action is missing from the audit log",
                  LOG_T("action", request_audited_action(kind, NULL, 0)),
                  LOG_T("why", r ? r->message : "too many changes are in progress"));
}

void audit_done(struct broker *b, const struct request_row *row, enum request_kind kind,
                const char *target_kind, struct slice name, const struct view_config *value,
                size_t n)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    if (c && is_anonymous(c))
        anonymous_done(b, row, c, request_audited_action(kind, value, n), target_kind, name);
    if (!c || is_anonymous(c))
        return;
    struct request *r = request_new(kind);
    struct view_config *copy = arena_zalloc(&r->arena, n, sizeof *copy);
    for (size_t i = 0; i < n; i++)
        copy[i] = (struct view_config){arena_copy(&r->arena, value[i].name),
                                       arena_copy(&r->arena, value[i].value)};
    name.n = name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES;
    r->name = slice_str(arena_printf(&r->arena, "%s/%.*s", target_kind, SLICE_FMT(name)));
    r->audit.value = copy;
    r->audit.values_n = n;
    identify(b, c, r, request_audited_action(kind, value, n));
    if (!catalogue_tell(b, r, c, kind, done_told))
        done_told(b, NULL, kind, NULL);
}

/* ---- deleted groups ---- */

static void groups_told(struct broker *b, struct request_row *row, uint32_t n,
                        const struct result *r)
{
    (void)b;
    (void)row;
    if (!r || r->code)
        log_event(LOG_WARN, "broker", "deleted groups are not in the audit log", LOG_I("groups", n),
                  LOG_T("why", r ? r->message : "too many changes are under way"));
}

void audit_groups_deleted(struct broker *b, struct request_row *row, const struct slice *group,
                          const int16_t *error, size_t n)
{
    const struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    for (size_t i = 0; c && is_anonymous(c) && i < n; i++)
        if (!error[i])
            anonymous_done(b, row, c, "group.delete", "Group", group[i]);
    if (!c || is_anonymous(c))
        return;
    for (size_t i = 0; i < n;) {
        if (error[i]) {
            i++;
            continue;
        }
        struct request *r = request_new(REQUEST_GROUPS_DELETED);
        struct view_config *name = arena_zalloc(&r->arena, BROKER_GROUPS_AUDITED, sizeof *name);
        uint32_t taken = 0;
        for (; i < n && taken < BROKER_GROUPS_AUDITED; i++) {
            size_t bytes = group[i].n < NAME_MAX_BYTES ? group[i].n : NAME_MAX_BYTES;
            if (!error[i])
                name[taken++].name = arena_copy(&r->arena, slice_of(group[i].p, bytes));
        }
        r->audit.value = name;
        r->audit.values_n = taken;
        identify(b, c, r, "group.delete");
        if (!catalogue_tell(b, r, c, taken, groups_told))
            groups_told(b, NULL, taken, NULL);
    }
}
