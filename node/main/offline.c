#include "main/offline.h"

#include "commands/recover/install.h"
#include "commands/recover/rewrite.h"
#include "commands/recover/salvage.h"
#include "log/discarded.h"
#include "main/conf.h"
#include "main/offline_tier.h"
#include "main/serve.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    ELECTION_MS = 3000, /* no lease for this long is more than an election */
    LOOK_MS = 50,
    TRIES_MAX = 3, /* the files of a running node may change while they are copied */
    START_MAX_MS = 600000,
    NAMED_MAX = 20,
};

enum state { STOPPED, CUT_OFF, IN_CLUSTER };

static cJSON *status_of(const char *data)
{
    struct bytes text = {0};
    struct err err;
    cJSON *json = client_status(data, &text, &err) == 0
                      ? cJSON_ParseWithLength((const char *)text.p, text.n)
                      : NULL;
    bytes_free(&text);
    return json;
}

static enum state state_now(const char *data)
{
    cJSON *status = status_of(data);
    const cJSON *lease = cJSON_GetObjectItemCaseSensitive(status, "lease_left_ms");
    enum state state =
        !status ? STOPPED
        : *answer_text(status, "peer") && cJSON_IsNumber(lease) && lease->valuedouble <= 0
            ? CUT_OFF
            : IN_CLUSTER;
    cJSON_Delete(status);
    return state;
}

static enum state state_of(const char *data)
{
    int64_t until_ms = clock_monotonic_ms() + ELECTION_MS;
    enum state state;
    while ((state = state_now(data)) == CUT_OFF && clock_monotonic_ms() < until_ms)
        clock_pause_ms(LOOK_MS);
    return state;
}

static bool is_readable(const char *data)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" CLUSTER_FILE, data);
    return access(path, R_OK) == 0;
}

/* ---- the temporary node ---- */

/* It listens for nothing but the admin API, on loopback, and deletes nothing by age. New records,
 * such as the markers of transactions that time out, go to new segments. */
static void configure(struct config *c, const char *path)
{
    conf_defaults(c);
    c->borrowed = true;
    (void)snprintf(c->data, sizeof c->data, "%.*s", (int)sizeof c->data - 1, path);
    (void)snprintf(c->log_file, sizeof c->log_file, "%.*s/log", (int)sizeof c->log_file - 5, path);
    (void)snprintf(c->log_level, sizeof c->log_level, "error");
    (void)snprintf(c->admin_listen, sizeof c->admin_listen, "127.0.0.1:0");
    (void)snprintf(c->kafka_listen, sizeof c->kafka_listen, "off");
    (void)snprintf(c->kafka_advertise, sizeof c->kafka_advertise, "127.0.0.1:1");
    c->journal_direct = c->auto_create_topics = false;
    c->cache_bypass_from_bytes = c->free_space_min_bytes = c->rebalance_ms = 0;
    c->max_connections = 100;
    c->segment_ms = 1000;
    c->offsets_retention_ms = INT64_C(36500) * 86400000;
    c->group_memory_bytes = INT64_C(4) << 30;
}

static pid_t spawn(const struct config *config)
{
    (void)fflush(NULL);
    pid_t parent = getpid(), pid = fork();
    if (pid)
        return pid;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent || setsid() < 0)
        _exit(1);
    (void)unsetenv("NOTIFY_SOCKET");
    _exit(serve(config));
}

static int await_ready(pid_t *pid, const char *path, struct err *err)
{
    for (int64_t until_ms = clock_monotonic_ms() + START_MAX_MS; clock_monotonic_ms() < until_ms;) {
        cJSON *status = status_of(path);
        bool ready = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(status, "ready"));
        cJSON_Delete(status);
        if (ready)
            return 0;
        if (waitpid(*pid, NULL, WNOHANG) != 0) {
            *pid = -1;
            break;
        }
        clock_pause_ms(LOOK_MS / 5);
    }
    return err_set(err, ERR_IO, "the temporary node that reads the directory did not start");
}

/* ---- */

/* Prints the replicas that may lack acknowledged records, and returns their number. */
static size_t tell_behind(const struct remains *r, const struct recovery *plan, const char *topic)
{
    size_t n = 0;
    for (size_t i = 0; i < r->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(r->view, i);
        for (int32_t k = 0; k < t->partitions_n && (!topic || slice_eq_str(t->name, topic)); k++) {
            struct recover_partition x = recover_partition(plan, t, k);
            if (x.state == RECOVER_BEHIND && n++ < NAMED_MAX)
                (void)fprintf(stderr,
                              "writ: this replica of %.*s/%d was out of sync: records from offset "
                              "%lld on may be missing\n",
                              SLICE_FMT(t->name), k, (long long)x.end);
        }
    }
    if (n > NAMED_MAX)
        (void)fprintf(stderr, "writ: %zu more replicas were out of sync\n", n - NAMED_MAX);
    return n;
}

static int open_remains(struct remains **r, const char *data, bool salvages,
                        const struct discarded_name *file, struct err *err)
{
    int rc =
        file ? remains_open_discarded(r, data, file, err) : remains_open(r, data, salvages, err);
    const struct view_node *own = rc ? NULL : view_node_by_id((*r)->view, (*r)->self.id);
    if (!rc && (!own || view_node_is_gone(own)))
        rc = err_set(err, ERR_NOT_FOUND,
                     "%s has no catalogue in which its node is a member: use the data directory of "
                     "another node",
                     data);
    return rc;
}

static int load(struct remains **r, const char *data, enum state state,
                const struct discarded_name *file, struct err *err)
{
    if (install_is_pending(data))
        return err_set(err, ERR_CONFLICT,
                       "a recovery of %s was interrupted: run writ recover again first", data);
    int rc = open_remains(r, data, state == STOPPED, file, err);
    for (int i = 1; rc && state != STOPPED && i < TRIES_MAX; i++) {
        remains_close(*r);
        clock_pause_ms(LOOK_MS);
        rc = open_remains(r, data, i + 1 == TRIES_MAX, file, err);
    }
    return rc || file ? rc : salvage_unknown_replicas(*r, err);
}

static int run_on(struct cli *c, int (*run)(struct cli *c), const struct remains *r,
                  const struct offline_tier *tier)
{
    struct cli own = *c;
    for (size_t i = 0; i < own.given_n; i++)
        if (!strcmp(own.given[i].option->name, "data"))
            own.given[i].value = r->shadow.path;
    own.audit_end = (int64_t)r->self.version + 1;
    own.unreadable = offline_tier_is_partial(tier, NULL, false) ? offline_tier_unreadable : NULL;
    own.unreadable_arg = tier;
    return run(&own);
}

static int run_alone(struct cli *c, int (*run)(struct cli *c), const char *topic, struct remains *r,
                     struct tier_search *search)
{
    const struct recover_node self = {r->self.id, r->self.replica, r->self.replicas_n};
    struct recovery plan = {
        .survivor = &self, .survivors_n = 1, .first_voter = self.id, .read_only = true};
    struct err err;
    struct config config;
    configure(&config, r->shadow.path);
    int searched = offline_tier_configure(c, &config, &err);
    searched = searched ? searched : offline_tier_search(search, &config, r->view, &plan, &err);
    if (searched == ERR_CORRUPT)
        (void)fprintf(stderr, "writ: records may be missing: %s\n", err.msg);
    else if (searched)
        return cli_fail(err.code == ERR_INVALID ? CLI_USAGE : CLI_UNREACHABLE, "%s", err.msg);
    const struct offline_tier tier = {r->view, &plan, *config.tier_store != '\0'};
    if (rewrite_directory(r, &plan, NULL, r->shadow.path, &err))
        return cli_fail(CLI_UNREACHABLE, "%s", err.msg);
    pid_t pid = spawn(&config);
    int rc = pid < 0 ? err_set(&err, ERR_IO, "cannot start a process: %s", strerror(errno))
                     : await_ready(&pid, r->shadow.path, &err);
    rc = rc ? cli_fail(CLI_UNREACHABLE, "%s", err.msg) : run_on(c, run, r, &tier);
    bool reads_logs = !cli_flag(c, "discarded");
    /* A backup names these records itself. */
    if (reads_logs && offline_tier_is_partial(&tier, topic, topic != NULL) && !topic &&
        !tier.has_store)
        (void)fprintf(
            stderr, "writ: to save tiered records too, add --tier-store and use a new location\n");
    bool lost = r->damage.catalogue_lost || r->damage.records_lost || searched;
    if (reads_logs && (tell_behind(r, &plan, topic) || lost) && !rc && !topic)
        rc = CLI_REFUSED;
    if (pid > 0 && kill(pid, SIGKILL) == 0)
        (void)waitpid(pid, NULL, 0);
    return rc;
}

int alone_run(struct cli *c, int (*run)(struct cli *c), const char *topic)
{
    const char *data = cli_value(c, "data");
    struct remains *r = NULL;
    struct tier_search search = {0};
    struct err err;
    enum state state = data && is_readable(data) ? state_of(data) : IN_CLUSTER;
    if (state == IN_CLUSTER)
        return run(c);
    int rc = load(&r, data, state, NULL, &err) ? cli_fail(CLI_UNREACHABLE, "%s", err.msg) : 0;
    if (!rc) {
        (void)fprintf(stderr, "writ: node %d %s; reading the replicas in %s\n", r->self.id,
                      state == STOPPED ? "is not running" : "cannot reach a majority of the voters",
                      data);
        remains_tell_damage(r);
        rc = run_alone(c, run, topic, r, &search);
    }
    tier_search_free(&search);
    remains_close(r);
    return rc;
}

/* ---- discarded records ---- */

static void give_default(struct cli *c, const char *name, const char *value)
{
    for (const struct cli_option *option = c->command->options; option->name; option++) {
        if (strcmp(option->name, name) == 0 && !cli_flag(c, name) && c->given_n < CLI_OPTIONS_MAX) {
            c->given[c->given_n].option = option;
            c->given[c->given_n++].value = value;
        }
    }
}

static int run_on_file(const struct cli *c, int (*run)(struct cli *c), struct remains *r,
                       const struct discarded_name *name)
{
    const struct view_topic *t = view_topic_by_name(r->view, slice_str(c->argument[0]));
    if (!t || memcmp(t->id.bytes, name->id.topic, sizeof t->id.bytes) != 0)
        return cli_fail(CLI_REFUSED, "this file does not belong to topic %s", c->argument[0]);
    char partition[24], first[24];
    struct cli own = *c;
    (void)snprintf(partition, sizeof partition, "%d", name->id.partition);
    (void)snprintf(first, sizeof first, "%lld", (long long)name->first);
    give_default(&own, "partition", partition);
    give_default(&own, "from", first);
    remains_tell_damage(r);
    return run_alone(&own, run, c->argument[0], r, &(struct tier_search){0});
}

int alone_run_discarded(struct cli *c, int (*run)(struct cli *c))
{
    const char *data = cli_value(c, "data"), *file = cli_value(c, "discarded");
    const char *slash = strrchr(file, '/');
    struct discarded_name name;
    struct remains *r = NULL;
    struct err err;
    if (!data || cli_flag(c, "tier-store"))
        return cli_usage(c,
                         "--discarded requires --data, and cannot be combined with --tier-store");
    if (!discarded_name_parse(slash ? slash + 1 : file, &name))
        return cli_usage(c, "--discarded must name a file in %s/" DISCARDED_DIR, data);
    int rc = load(&r, data, state_now(data), &name, &err) ? cli_fail(CLI_UNREACHABLE, "%s", err.msg)
                                                          : run_on_file(c, run, r, &name);
    remains_close(r);
    return rc;
}
