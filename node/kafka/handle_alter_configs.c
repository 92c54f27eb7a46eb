/* AlterConfigs (33) replaces the settings of a topic, IncrementalAlterConfigs (44) changes those
 * that are named. Topics without contract, and groups; a node's own settings stand in its
 * configuration file. */
#include "kafka/access/checks.h"
#include "kafka/admin.h"
#include "kafka/configs.h"
#include "kafka/handlers.h"

enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, RESOURCE_GROUP = 32 };
enum { OP_SET = 0, OP_DELETE = 1, OP_APPEND = 2, OP_SUBTRACT = 3 };

struct alter_change {
    struct slice name, value; /* value NULL: back to the default */
    int8_t operation;         /* of IncrementalAlterConfigs */
};

/* Kafka's throttles of a reassignment: taken, so that tools which set them around one can work, and
 * not kept. Replicas are moved at the pace of move-rate, in each node's configuration file. */
static bool is_throttle(struct slice name)
{
    static const char *const throttles[] = {
        "leader.replication.throttled.rate",
        "follower.replication.throttled.rate",
        "leader.replication.throttled.replicas",
        "follower.replication.throttled.replicas",
        "replica.alter.log.dirs.io.max.bytes.per.second",
    };
    for (size_t i = 0; i < sizeof throttles / sizeof throttles[0]; i++)
        if (slice_eq_str(name, throttles[i]))
            return true;
    return false;
}

/* Drops the throttles; true: there was nothing else. */
static bool alter_drop_throttles(struct alter_change *change, size_t *n)
{
    size_t kept = 0;
    for (size_t i = 0; i < *n; i++)
        if (!is_throttle(change[i].name))
            change[kept++] = change[i];
    bool all = *n > 0 && kept == 0;
    *n = kept;
    return all;
}

/* The checks that both APIs share; 0: ask the catalogue, if there is something to change. */
static int16_t alter_check(const struct broker *b, struct request_row *row, int8_t type,
                           struct slice name, bool only_throttles, const char **message)
{
    bool topic = type == RESOURCE_TOPIC;
    if (type == RESOURCE_GROUP)
        return access_refused_text(b, row, ACCESS_ALTER_CONFIGS, ACCESS_GROUP, name, message);
    int16_t refused =
        access_refused_text(b, row, ACCESS_ALTER_CONFIGS, topic ? ACCESS_TOPIC : ACCESS_CLUSTER,
                            topic ? name : SLICE_NULL, message);
    if (refused)
        return refused;
    if (type == RESOURCE_BROKER && only_throttles)
        return 0;
    if (type != RESOURCE_TOPIC) {
        *message = "only settings of topics and groups can be changed; a node's settings are in "
                   "its configuration file";
        return WIRE_E_INVALID_REQUEST;
    }
    const struct topic_row *t = topic_by_name(b, name);
    if (!t) {
        *message = "no such topic";
        return WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (only_throttles)
        return 0;
    if ((t->view->contract || t->view->internal) &&
        topic_admin_refused(b, name, "change its file and run: writ apply -f FILE", &row->arena,
                            message))
        return WIRE_E_POLICY_VIOLATION;
    return 0;
}

static struct request *alter_request(int8_t type, struct slice name,
                                     const struct alter_change *change, size_t n, bool replace,
                                     bool dry_run)
{
    struct request *r =
        request_new(type == RESOURCE_GROUP ? REQUEST_GROUP_SETTINGS : REQUEST_CONFIG_SET);
    struct view_config *config = arena_alloc(&r->arena, n * sizeof *config);
    for (size_t i = 0; i < n; i++) {
        config[i].name = arena_copy(&r->arena, change[i].name);
        config[i].value = change[i].value.p ? arena_copy(&r->arena, change[i].value) : SLICE_NULL;
    }
    r->name = arena_copy(&r->arena, name);
    if (type == RESOURCE_GROUP)
        r->group = (struct request_group){config, n, replace};
    else
        r->topic =
            (struct request_topic){.config = config, .config_n = n, .replace_configs = replace};
    r->dry_run = dry_run;
    return r;
}

static void alter_name(struct admin_item *item, int8_t type, struct slice name)
{
    item->name = name;
    item->kind = type == RESOURCE_TOPIC ? "Topic" : type == RESOURCE_GROUP ? "Group" : "Node";
}

static void alter_settle_or_ask(struct broker *b, struct request_row *row, uint32_t i,
                                int16_t error, const char *message, struct request *r)
{
    if (error || !r)
        admin_settle(row, i, error, message);
    else
        admin_ask(b, row, i, r);
}

/* ---- AlterConfigs ---- */

static void alter_configs_finish(struct broker *b, struct request_row *row)
{
    const struct wire_alter_configs_request *req = row->request;
    const struct admin_work *work = row->work;
    struct wire_alter_configs_response resp = wire_alter_configs_response_default;
    resp.responses_n = req->resources_n;
    resp.responses = arena_alloc(&row->arena, work->n * sizeof *resp.responses);
    for (uint32_t i = 0; i < work->n; i++) {
        struct wire_alter_configs_response_resource *o = &resp.responses[i];
        *o = wire_alter_configs_response_resource_default;
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
        o->resource_type = req->resources[i].resource_type;
        o->resource_name = req->resources[i].resource_name;
    }
    row_answer(b, row, &resp);
}

static void alter_configs_begin(struct broker *b, struct request_row *row)
{
    const struct wire_alter_configs_request *req = row->request;
    struct admin_work *work = admin_begin(row, (uint32_t)req->resources_n, alter_configs_finish);
    work->not_audited = req->validate_only;
    for (int32_t i = 0; i < req->resources_n; i++) {
        const struct wire_alter_configs_request_resource *in = &req->resources[i];
        const char *message = NULL;
        struct request *r = NULL;
        size_t n = (size_t)in->configs_n;
        struct alter_change *change = arena_alloc(&row->arena, n * sizeof *change);
        for (size_t k = 0; k < n; k++)
            change[k] = (struct alter_change){in->configs[k].name, in->configs[k].value, OP_SET};
        bool only_throttles = alter_drop_throttles(change, &n);
        int16_t error =
            alter_check(b, row, in->resource_type, in->resource_name, only_throttles, &message);
        alter_name(&work->item[i], in->resource_type, in->resource_name);
        if (!error && !only_throttles)
            r = alter_request(in->resource_type, in->resource_name, change, n, true,
                              req->validate_only);
        alter_settle_or_ask(b, row, (uint32_t)i, error, message, r);
    }
    admin_wait(b, row, 0);
}

const struct handler handler_alter_configs = {
    .begin = alter_configs_begin,
    .expire = admin_expire,
};

/* ---- IncrementalAlterConfigs ---- */

static void incremental_finish(struct broker *b, struct request_row *row)
{
    const struct wire_incremental_alter_configs_request *req = row->request;
    const struct admin_work *work = row->work;
    struct wire_incremental_alter_configs_response resp =
        wire_incremental_alter_configs_response_default;
    resp.responses_n = req->resources_n;
    resp.responses = arena_alloc(&row->arena, work->n * sizeof *resp.responses);
    for (uint32_t i = 0; i < work->n; i++) {
        struct wire_incremental_alter_configs_response_resource *o = &resp.responses[i];
        *o = wire_incremental_alter_configs_response_resource_default;
        o->error_code = work->item[i].error;
        o->error_message = text_or_null(work->item[i].message);
        o->resource_type = req->resources[i].resource_type;
        o->resource_name = req->resources[i].resource_name;
    }
    row_answer(b, row, &resp);
}

/* The next word of a list, without blanks around it; false: there is none. */
static bool list_next(struct slice list, size_t *at, struct slice *word)
{
    if (*at > list.n)
        return false;
    size_t from = *at, end = from;
    while (end < list.n && list.p[end] != ',')
        end++;
    *at = end + 1;
    while (from < end && list.p[from] <= ' ')
        from++;
    while (end > from && list.p[end - 1] <= ' ')
        end--;
    *word = slice_of(list.p + from, end - from);
    return true;
}

static bool list_has(struct slice list, struct slice word)
{
    struct slice other;
    for (size_t at = 0; list_next(list, &at, &other);)
        if (slice_eq(other, word))
            return true;
    return false;
}

/* The list `now` with the words of `change` (APPEND), or without them. */
static struct slice list_change(struct arena *a, struct slice now, struct slice change, bool append)
{
    struct slice from = append ? change : now, other = append ? now : change;
    struct bytes list = {0};
    struct slice word;
    if (append)
        bytes_add_slice(&list, now);
    for (size_t at = 0; list_next(from, &at, &word);)
        if (word.n && !list_has(other, word))
            bytes_printf(&list, "%s%.*s", list.n ? "," : "", SLICE_FMT(word));
    struct slice out = slice_str(arena_strdup(a, bytes_slice(&list)));
    bytes_free(&list);
    return out;
}

/* What a topic's setting is now; false: no list. */
static bool list_now(const struct broker *b, struct slice topic, struct slice name, struct arena *a,
                     struct slice *out)
{
    const struct view_topic *t = topic_by_name(b, topic)->view;
    for (size_t i = 0; i < config_topic_count(); i++) {
        struct config_entry e = config_topic_entry(b, t, i, a);
        if (!e.name || e.type != CONFIG_LIST || !slice_eq_str(name, e.name))
            continue;
        *out = slice_str(e.value);
        return true;
    }
    return false;
}

/* APPEND and SUBTRACT become the list that they make. topic NULL: it is a group, which has none. */
static int16_t incremental_change(const struct broker *b, struct slice topic,
                                  struct alter_change *change, struct arena *a,
                                  const char **message)
{
    if (change->operation == OP_DELETE)
        return 0;
    if (change->operation < OP_SET || change->operation > OP_SUBTRACT) {
        *message = "unknown operation";
        return WIRE_E_INVALID_REQUEST;
    }
    if (!change->value.p) {
        *message = "a setting cannot be set to null";
        return WIRE_E_INVALID_REQUEST;
    }
    if (change->operation == OP_SET)
        return 0;
    struct slice now;
    if (!topic.p || !list_now(b, topic, change->name, a, &now)) {
        *message = "append and subtract need a setting that is a list of values";
        return WIRE_E_INVALID_CONFIG;
    }
    change->value = list_change(a, now, change->value, change->operation == OP_APPEND);
    return 0;
}

static void incremental_one(struct broker *b, struct request_row *row, uint32_t i,
                            const struct wire_incremental_alter_configs_request_resource *in)
{
    const struct wire_incremental_alter_configs_request *req = row->request;
    struct admin_work *work = row->work;
    struct arena *a = &row->arena;
    const char *message = NULL;
    struct request *r = NULL;
    size_t n = (size_t)in->configs_n;
    struct alter_change *change = arena_alloc(a, n * sizeof *change);
    for (size_t k = 0; k < n; k++) {
        int8_t operation = in->configs[k].config_operation;
        change[k] = (struct alter_change){
            in->configs[k].name, operation == OP_DELETE ? SLICE_NULL : in->configs[k].value,
            operation};
    }
    bool only_throttles = alter_drop_throttles(change, &n);
    int16_t error =
        alter_check(b, row, in->resource_type, in->resource_name, only_throttles, &message);
    for (size_t k = 0; k < n && !error; k++)
        error = incremental_change(
            b, in->resource_type == RESOURCE_TOPIC ? in->resource_name : SLICE_NULL, &change[k], a,
            &message);
    if (!error && !only_throttles)
        r = alter_request(in->resource_type, in->resource_name, change, n, false,
                          req->validate_only);
    alter_name(&work->item[i], in->resource_type, in->resource_name);
    alter_settle_or_ask(b, row, i, error, message, r);
}

static void incremental_begin(struct broker *b, struct request_row *row)
{
    const struct wire_incremental_alter_configs_request *req = row->request;
    struct admin_work *work = admin_begin(row, (uint32_t)req->resources_n, incremental_finish);
    work->not_audited = req->validate_only;
    for (int32_t i = 0; i < req->resources_n; i++)
        incremental_one(b, row, (uint32_t)i, &req->resources[i]);
    admin_wait(b, row, 0);
}

const struct handler handler_incremental_alter_configs = {
    .begin = incremental_begin,
    .expire = admin_expire,
};
