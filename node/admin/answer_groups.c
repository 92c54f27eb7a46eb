/* The consumer groups that this node coordinates. */
#include "admin/ask.h"

#include "api/group_unknown.h"
#include "auditstore/ledger_notes.h"
#include "auditstore/ledger_replies.h"
#include "base/codec.h"
#include "base/log.h"
#include "wire/error.h"

/* On the control thread. */
static void with_groups(void *arg, enum control_group_error error, struct slice json)
{
    static const struct {
        enum err_code code;
        const char *why;
    } errors[] = {
        [CONTROL_GROUP_UNKNOWN] = {ERR_NOT_FOUND, API_GROUP_UNKNOWN},
        [CONTROL_GROUP_ELSEWHERE] = {ERR_NOT_FOUND, "this node does not coordinate the group"},
        [CONTROL_GROUP_LOADS] = {ERR_UNAVAILABLE, "the group's coordinator is loading: try again"},
        [CONTROL_GROUP_BUSY] = {ERR_UNAVAILABLE, "too many requests are pending: try again"},
        [CONTROL_GROUP_STARTS] = {ERR_UNAVAILABLE, "the node is not in service: try again"},
    };
    struct ask *a = arg;
    struct err err;
    bytes_add_slice(&a->reply->body, json);
    if (error)
        err_set(&err, errors[error].code, "%s", errors[error].why);
    ask_done(a, error ? &err : NULL);
}

void answer_groups(struct ask *a)
{
    const struct api_groups_page *page = &a->question->groups;
    struct control_groups_query query = {.after = page->after,
                                         .prefix = page->prefix,
                                         .state = page->state,
                                         .protocol_type = page->protocol_type,
                                         .limit = page->limit,
                                         .sees = api_groups_page_sees,
                                         .sees_arg = page,
                                         .wants = page->wants,
                                         .wants_arg = page->wants_arg};
    control_groups(a->control, &query, with_groups, a);
}

void answer_group(struct ask *a)
{
    control_group(a->control, a->question->name, with_groups, a);
}

/* On the data thread. */
static void with_deleted(void *arg, int16_t error, const struct broker_unused *unused)
{
    struct ask *a = arg;
    const struct broker_deletion d = a->deletion;
    bool is_guarded =
        error == WIRE_E_NON_EMPTY_GROUP && !d.discards && (d.retries > 0 || d.dead_letters > 0);
    struct err err = {0};
    (void)unused;
    log_event(LOG_INFO, "main", error ? "group not deleted" : "group deleted",
              LOG_S("group", a->question->group_deletion.name),
              LOG_S("principal", caller_principal(a->question->caller)),
              LOG_T("correlation_id", a->correlation_id), LOG_I("error", error),
              LOG_I("retries", d.retries), LOG_I("dead_letters", d.dead_letters));
    if (d.workers_ms > 0) {
        bytes_add_be64(&a->reply->body, (uint64_t)d.workers_ms);
    } else if (is_guarded) {
        bytes_add_be64(&a->reply->body, (uint64_t)d.retries);
        bytes_add_be64(&a->reply->body, (uint64_t)d.dead_letters);
    } else if (error == WIRE_E_NON_EMPTY_GROUP) {
        err_set(&err, ERR_CONFLICT, "the group has members: stop them first");
    } else if (error == WIRE_E_NOT_COORDINATOR) {
        err_set(&err, ERR_NOT_FOUND, "this node does not coordinate the group");
    } else if (error == WIRE_E_GROUP_ID_NOT_FOUND || error == WIRE_E_INVALID_GROUP_ID) {
        err_set(&err, ERR_NOT_FOUND, "there is no such group");
    } else if (error) {
        err_set(&err, ERR_UNAVAILABLE,
                "the group's coordinator cannot confirm the deletion yet: try again");
    }
    ask_done(a, err.code ? &err : NULL);
}

void answer_group_delete(struct ask *a)
{
    const struct api_group_deletion *q = &a->question->group_deletion;
    a->deletion = (struct broker_deletion){.discards = q->discards};
    runtime_delete_group(a->config->runtime, q->name, &a->deletion, with_deleted, a);
}

static void forget_rejected_replies(void *arg, struct ledger *l)
{
    (void)arg;
    if (ledger_notes(l))
        ledger_replies_clear(ledger_notes_replies(ledger_notes(l)));
}

/* On the data thread. */
static void with_reset(void *arg, int16_t error, const struct broker_unused *unused)
{
    const struct ask *a = arg;
    struct err err = {0};
    (void)unused;
    if (!error) {
        (void)ledger_run(a->config->ledger, forget_rejected_replies, NULL);
        a->config->hooks.reset_relations(a->config->hooks.arg);
    }
    if (error == WIRE_E_POLICY_VIOLATION)
        err_set(&err, ERR_NOT_FOUND, "only a node of writ dev can be reset");
    else if (error == WIRE_E_REQUEST_TIMED_OUT)
        err_set(&err, ERR_UNAVAILABLE, "the reset has not finished in time: check the disk");
    else if (error)
        err_set(&err, ERR_UNAVAILABLE, "another reset is in progress: try again");
    ask_done(arg, error ? &err : NULL);
}

void request_reset(struct ask *a)
{
    runtime_reset(a->config->runtime, with_reset, a);
}
