#include "admin/deletion_audit.h"

#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "policy/plan_code.h"
#include "threads/thread.h"

#include <string.h>

/* On the control thread. */
static void on_deletion_kept(void *arg, struct result *result)
{
    (void)arg;
    if (result->code)
        log_event(LOG_WARN, "main", "a deleted group is not in the audit log",
                  LOG_T("why", result->message));
    result_free(result);
    mem_free(result);
}

static struct request *request_for_group(const struct flight *f)
{
    const char *slash = strchr(f->attempt.target, '/');
    struct request *told = request_new(REQUEST_GROUPS_DELETED);
    struct view_config *group = arena_zalloc(&told->arena, 1, sizeof *group);
    group->name = arena_copy(&told->arena, slice_str(slash ? slash + 1 : ""));
    told->audit.value = group;
    told->audit.values_n = 1;
    if (f->attempt.accepts_loss) {
        told->accept.item = arena_zalloc(&told->arena, 1, sizeof *told->accept.item);
        told->accept.item[told->accept.n++] = plan_code_slice(GUARD_LOSES_RECORDS);
    }
    return told;
}

/* There can be millions of names, so the record has the figures of the response. */
static struct request *request_for_unused(const struct flight *f, struct slice response)
{
    static const struct {
        const char *name, *pointer;
    } fields[] = {{"for", "/for"},
                  {"groups", "/groups/count"},
                  {"transactional_ids", "/transactional_ids/count"},
                  {"missing", "/missing"}};
    const size_t n = sizeof fields / sizeof *fields;
    struct request *told = request_new(REQUEST_UNUSED_DELETED);
    struct view_config *value = arena_zalloc(&told->arena, n, sizeof *value);
    struct json_doc doc = {0};
    bool is_json = json_parse(&doc, response, NULL, NULL) == 0;
    for (size_t i = 0; is_json && i < n; i++) {
        uint32_t at = json_at(&doc, 0, slice_str(fields[i].pointer));
        if (at == JSON_NONE)
            continue;
        value[told->audit.values_n].name = slice_str(fields[i].name);
        value[told->audit.values_n++].value = arena_copy(&told->arena, json_raw(&doc, at));
    }
    json_free(&doc);
    told->name = arena_copy(&told->arena, slice_str(f->attempt.target));
    told->audit.value = value;
    return told;
}

void deletion_audit(struct admin *a, const struct flight *f, const struct api_response *r)
{
    struct slice action = slice_str(f->attempt.action ? f->attempt.action : "");
    struct request *told;
    if (r->status == 204 && slice_eq_str(action, "deleteGroup"))
        told = request_for_group(f);
    else if (r->status == 200 && slice_eq_str(action, "deleteUnused"))
        told = request_for_unused(f, bytes_slice(&r->body));
    else
        return;
    told->caller = f->caller;
    told->principal = arena_copy(&told->arena, caller_principal(&f->caller));
    told->reason = arena_copy(&told->arena, slice_str(f->reason));
    told->correlation_id = arena_copy(&told->arena, slice_str(f->correlation_id));
    told->now_ms = thread_time_ms();
    control_ask(a->control, told, on_deletion_kept, NULL);
}
