/* What the node says of itself: status, readiness, metrics. On the API thread. */
#include "admin/admin.h"
#include "main/damage_status.h"
#include "main/issuer.h"
#include "main/listeners.h"
#include "main/node.h"
#include "main/observe.h"
#include "main/status_backup.h"
#include "main/status_erasure.h"
#include "main/status_health.h"
#include "main/status_site.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/version.h"
#include "oidc/oidc.h"
#include "otlp/otlp.h"
#include "policy/personal.h"
#include "threads/thread.h"
#include "threads/usage.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

static uint64_t free_bytes(const struct node *n)
{
    struct statvfs v;
    if (fstatvfs(n->folder.dir_fd, &v) < 0)
        return 0;
    return (uint64_t)v.f_bavail * v.f_frsize;
}

static bool lacks_space(const struct node *n)
{
    return free_bytes(n) < (uint64_t)n->config.free_space_min_bytes;
}

static void reason(struct bytes *out, const char *text)
{
    bytes_printf(out, "%s\"%s\"", out->n ? "," : "", text);
}

void status_reasons(struct node *n, struct bytes *out)
{
    struct control_facts f;
    control_facts(n->control, &f);
    if (n->stopping)
        reason(out, "the node is stopping");
    if (*f.waits_for)
        reason(out, f.waits_for);
    else if (f.controller < 0)
        reason(out, "the catalogue has no controller");
    if (lacks_space(n))
        reason(out, "free disk space is below free-space-min: writes are refused");
    const struct view *v = admin_view(n->admin);
    if (v && v->restore == RESTORE_ALONE && !n->config.borrowed)
        reason(out,
               "a backup is being restored: clients are admitted when writ restore has finished");
    if (v)
        view_unref(v);
}

static void write_note(const struct node *n, const struct view *v, const struct view_counts *counts,
                       char out[IDENTITY_NOTE_BYTES])
{
    *out = 0;
    if (!v || v->nodes_n <= 1) /* who has taken others in is meant to be a cluster */
        identity_note(n->bundle, thread_wall_ms(), out);
    if (counts->short_of_replicas && v && !site_copies(&v->site))
        snprintf(out, IDENTITY_NOTE_BYTES,
                 "%" PRIu64 " partitions have fewer replicas than %s; they are "
                 "restored when nodes are added (writ node add)",
                 counts->short_of_replicas,
                 v->site.status.term > 0 ? "they ask for" : "before the recovery");
}

void status_note(struct node *n, char out[IDENTITY_NOTE_BYTES])
{
    const struct view *v = admin_view(n->admin);
    struct view_counts counts = {0};
    if (v)
        view_count(v, n->folder.node_id, &counts);
    write_note(n, v, &counts, out);
    if (v)
        view_unref(v);
}

static void put_int(struct json_writer *w, const char *name, uint64_t v)
{
    json_member_int(w, name, (int64_t)v);
}

static void put_catalogue(struct json_writer *w, const struct control_facts *f)
{
    struct bytes hex = {0};
    hex_add(&hex, slice_of(f->digest, sizeof f->digest));
    json_name(w, "catalogue");
    json_begin_object(w);
    put_int(w, "version", f->version);
    put_int(w, "enforced_version", f->enforced_version);
    json_name(w, "digest");
    json_put_string(w, bytes_slice(&hex));
    put_int(w, "applied_index", f->applied_index);
    put_int(w, "state_bytes", f->state_bytes);
    put_int(w, "audit_records", f->audit_seq);
    json_member_bool(w, "audit_damaged", f->audit_damaged);
    json_end_object(w);
    bytes_free(&hex);
}

static void put_member(struct json_writer *w, const struct raft_node_member *m, int32_t node)
{
    static const char *const role[] = {
        [RAFT_NODE_NO_MEMBER] = "none", [RAFT_NODE_SPARE] = "spare", [RAFT_NODE_VOTER] = "voter"};
    char id[24];
    snprintf(id, sizeof id, "%" PRIu64, m->id); /* 64 bits: not every reader keeps them whole */
    json_begin_object(w);
    json_member_known(w, "node", node);
    json_member_cstr(w, "raft_id", id);
    json_member_cstr(w, "role", role[m->role]);
    if (m->match_index)
        put_int(w, "match_index", m->match_index);
    if (m->contact_age_ms != UINT64_MAX)
        put_int(w, "contact_age_ms", m->contact_age_ms);
    json_end_object(w);
}

static void put_raft(struct json_writer *w, const struct control_facts *f)
{
    json_name(w, "raft");
    json_begin_object(w);
    put_int(w, "term", f->raft.term);
    put_int(w, "commit_index", f->raft.commit_index);
    put_int(w, "applied_index", f->raft.applied_index);
    put_int(w, "last_index", f->raft.last_index);
    put_int(w, "snapshot_index", f->raft.snapshot_index);
    json_name(w, "members");
    json_begin_array(w);
    for (size_t i = 0; i < f->members_n; i++)
        put_member(w, &f->member[i], f->member_node[i]);
    json_end_array(w);
    json_end_object(w);
}

/* As the controller sees the nodes; nothing on others. */
static void put_heard(struct json_writer *w, const struct control_facts *f)
{
    json_name(w, "heard");
    json_begin_array(w);
    for (size_t i = 0; i < f->nodes_n; i++) {
        const struct controller_node *n = &f->node[i];
        json_begin_object(w);
        json_member_known(w, "node", n->id);
        json_member_bool(w, "alive", n->alive);
        json_member_bool(w, "fenced", n->fenced);
        json_member_bool(w, "slow", n->slow);
        json_member_bool(w, "disk_full", n->full);
        json_name(w, "heard_ago_ms");
        json_put_int(w, n->heard_ago_ms);
        json_name(w, "lease_left_ms");
        json_put_int(w, n->lease_left_ms);
        put_int(w, "applied_version", n->applied_version);
        put_int(w, "enforced_version", n->enforced_version);
        json_member_bool(w, "digest_differs", n->digest_differs);
        json_end_object(w);
    }
    json_end_array(w);
}

/* Of the cluster, as this node's view has them, and of this node: led here, and where its replica
 * is not in sync. */
static void put_partitions(struct json_writer *w, const struct view_counts *c)
{
    json_name(w, "partitions");
    json_begin_object(w);
    put_int(w, "total", c->total);
    put_int(w, "leaderless", c->leaderless);
    put_int(w, "under_replicated", c->under_replicated);
    put_int(w, "under_min_isr", c->under_min_isr);
    put_int(w, "held", c->held);
    put_int(w, "led", c->led);
    put_int(w, "out_of_sync", c->out_of_sync);
    json_end_object(w);
}

static void put_link(struct json_writer *w, const struct link_stats *s)
{
    json_name(w, "link");
    json_begin_object(w);
    put_int(w, "peers", s->peers);
    put_int(w, "connected", s->connected);
    put_int(w, "sent", s->sent[LINK_FAST] + s->sent[LINK_BULK]);
    put_int(w, "dropped", s->dropped[LINK_FAST] + s->dropped[LINK_BULK]);
    put_int(w, "received", s->received);
    put_int(w, "refused", s->refused);
    put_int(w, "strangers", s->strangers);
    json_end_object(w);
}

enum { EXPIRY_ALARM_DAYS = 90, CLOCK_ALARM_MS = 10000, CLOCK_DOUBT_ALARM_MS = 60000 };

static bool ends_soon(int64_t expires_ms)
{
    return expires_ms >= 0 && expires_ms - thread_time_ms() < (int64_t)EXPIRY_ALARM_DAYS * 86400000;
}

static void put_certificate(struct json_writer *w, const struct control_facts *f)
{
    json_name(w, "certificate");
    json_begin_object(w);
    json_member_time_if(w, "expires_at", f->cert_expires_ms > 0, f->cert_expires_ms);
    json_member_time_if(w, "renewed_until", f->cert_renewed_ms > 0, f->cert_renewed_ms);
    json_member_time_if(w, "authority_expires_at", f->authority_expires_ms > 0,
                        f->authority_expires_ms);
    json_end_object(w);
}

static size_t voters(const struct view *v)
{
    size_t count = 0;
    for (size_t i = 0; v && i < v->nodes_n; i++)
        count += slice_eq_str(v->node[i].role, "voter");
    return count;
}

static void alarm_partitions(struct json_writer *w, const char *which, uint64_t n,
                             const struct view_place *first, const char *advice)
{
    char text[512];
    if (!n)
        return;
    snprintf(text, sizeof text, "partitions %s: %" PRIu64 " (%.*s/%d%s); %s", which, n,
             SLICE_FMT(first->topic->name), first->partition, n > 1 ? ", ..." : "", advice);
    json_put_cstr(w, text);
}

/* What the controller hears of the others. */
static void alarm_nodes(struct json_writer *w, const struct control_facts *f)
{
    char text[160];
    for (size_t i = 0; i < f->nodes_n; i++) {
        const struct controller_node *n = &f->node[i];
        if (!n->alive || (!n->full && !n->slow))
            continue;
        snprintf(text, sizeof text, "%s %d is %s, or was recently: other nodes lead where possible",
                 n->full ? "the disk of node" : "node", n->id, n->full ? "full" : "slow");
        json_put_cstr(w, text);
    }
}

/* First voters that have never registered; told once, by the controller. */
static void alarm_awaited(struct json_writer *w, const struct control_facts *f,
                          const struct view *v)
{
    char text[200];
    for (size_t i = 0; f->ready && v && i < v->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        if (!view_node_is_awaited(n))
            continue;
        snprintf(text, sizeof text,
                 "node %d is a voter and has not started yet: start it with its bundle; if it is "
                 "lost, run writ node replace %d or writ node remove %d",
                 n->id, n->id, n->id);
        json_put_cstr(w, text);
    }
}

static const char *ahead_or_behind(int64_t off_ms)
{
    return off_ms < 0 ? "behind" : "ahead of";
}

static int64_t seconds(int64_t ms)
{
    return (ms < 0 ? -ms : ms) / 1000;
}

/* Whose clock is believed: placement/clock.h. */
static void alarm_clock(struct json_writer *w, const struct control_facts *f, int32_t node)
{
    char text[400] = "", whose[80] = "the other nodes";
    int64_t off_ms = f->clock.off_ms, apart_ms = f->clock_ahead_ms;
    bool apart =
        f->controller != node && (apart_ms >= CLOCK_ALARM_MS || apart_ms <= -CLOCK_ALARM_MS);
    if (apart && f->controller >= 0)
        snprintf(whose, sizeof whose, "that of the controller, node %d", f->controller);
    if (f->clock.sure && (f->clock.wrong || f->clock.jumped))
        snprintf(text, sizeof text,
                 "this node's clock is %" PRId64
                 " s %s %s: it uses the time on which the nodes agree; check its time service",
                 seconds(off_ms), ahead_or_behind(off_ms), whose);
    else if (f->clock.jumped)
        snprintf(text, sizeof text,
                 "this node's clock has jumped %s by %" PRId64
                 " s, and no other node can tell which time is correct: for %" PRId64
                 " min more nothing is deleted by time, then the clock is trusted; if it is wrong, "
                 "correct it before then",
                 off_ms < 0 ? "back" : "ahead", seconds(off_ms), f->clock.left_ms / 60000 + 1);
    else if (apart)
        snprintf(text, sizeof text,
                 "this node's clock is %" PRId64 " s %s %s: check the time service on both%s",
                 seconds(apart_ms), ahead_or_behind(apart_ms), whose,
                 f->clock.sure ? "" : "; until a majority agrees nothing is deleted by time");
    else if (f->clock.doubted_ms > CLOCK_DOUBT_ALARM_MS)
        snprintf(text, sizeof text,
                 "no majority of the voters agrees with this node's clock: nothing is deleted by "
                 "time here; check the time service on all nodes");
    if (*text)
        json_put_cstr(w, text);
}

static void put_clock(struct json_writer *w, const struct control_facts *f)
{
    json_name(w, "clock");
    json_begin_object(w);
    json_member_time(w, "time", thread_time_ms());
    json_member_bool(w, "sure", f->clock.sure);
    json_member_int(w, "off_seconds", f->clock.off_ms / 1000);
    json_end_object(w);
}

/* What goes an hour after an upgrade, and how to keep it. */
static void alarm_spared(struct json_writer *w, const struct node *n)
{
    struct store_spared s = {0};
    char text[320], until[TIME_TEXT_SIZE];
    if (n->runtime)
        runtime_spared(n->runtime, &s);
    if (!s.replicas)
        return;
    time_text(s.until_ms, until);
    snprintf(text, sizeof text,
             "an earlier release kept more than the topics' retention allows: %" PRIu64
             " bytes will be deleted at %s (replicas on this node: %" PRIu64
             "); to keep them, increase the topics' retention before then",
             s.bytes, until, s.replicas);
    json_put_cstr(w, text);
}

static void alarm_contracts(struct json_writer *w, const struct view *view)
{
    char text[480];
    size_t broken = 0;
    struct slice first = SLICE_NULL;
    for (size_t i = 0; view && i < view->topics_n; i++) {
        if (!view_topic_is_broken(view_topic_at(view, i)))
            continue;
        if (broken++ == 0)
            first = view_topic_at(view, i)->name;
    }
    if (!broken)
        return;
    snprintf(text, sizeof text,
             "%zu contracts have a schema that does not compile on this node, the first is that of "
             "%.*s: their topics accept no records here; apply them with a schema that writ plan "
             "accepts",
             broken, SLICE_FMT(first));
    json_put_cstr(w, text);
}

static void alarm_unmasked(struct json_writer *w, const struct view *view)
{
    for (size_t i = 0; view && !view->access && i < view->topics_n; i++)
        if (contract_masks(view_topic_at(view, i)->contract)) {
            json_put_cstr(w, "personal data is not masked, because access control is off: run writ "
                             "access on, or change the contracts to personal.mode: label");
            return;
        }
}

static void alarm_compaction(struct json_writer *w, const struct view *view)
{
    enum { NAMED_MAX = 20 };
    struct bytes text = {0};
    size_t held = 0;
    for (size_t i = 0; view && i < view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(view, i);
        if (t->compaction.held && held++ < NAMED_MAX)
            bytes_printf(&text, "%s%.*s",
                         held > 1 ? ", "
                                  : "topics with cleanup.policy=compact that predate compaction "
                                    "and still keep every value: ",
                         SLICE_FMT(t->name));
    }
    if (held > NAMED_MAX)
        bytes_printf(&text, " and %zu more", held - NAMED_MAX);
    bytes_add_str(&text, "; to compact them: writ topic compact NAME, or --all");
    if (held)
        json_put_string(w, bytes_slice(&text));
    bytes_free(&text);
}

/* An upgrade has put another file in the place of the one that runs. */
static void alarm_program(struct json_writer *w)
{
    static const char deleted[] = " (deleted)";
    char path[4096];
    ssize_t n = readlink("/proc/self/exe", path, sizeof path);
    size_t end = sizeof deleted - 1;
    if (n > (ssize_t)end && memcmp(path + (size_t)n - end, deleted, end) == 0)
        json_put_cstr(w, "this node's executable was replaced: the old one keeps running until the "
                         "node restarts");
}

static void put_alarms(struct json_writer *w, const struct node *n, const struct control_facts *f,
                       const struct view_counts *c, const struct view *view)
{
    json_name(w, "alarms");
    json_begin_array(w);
    status_health_alarms(n, f, view, free_bytes(n), w);
    alarm_partitions(w, "with conflicting acknowledged records and no leader", c->conflicting,
                     &c->first_conflicting, "choose a replica: see writ topic elect --help");
    alarm_partitions(w, "without a leader", c->leaderless - c->conflicting, &c->first_leaderless,
                     "start the nodes that hold them; if their disks are lost: writ restore "
                     "--beside or, without a backup, writ topic elect --unclean");
    alarm_partitions(w, "with fewer in-sync replicas than min.insync.replicas", c->under_min_isr,
                     &c->first_under_min_isr,
                     "they refuse acks=all: start the nodes that hold them");
    damage_alarms(n, w);
    alarm_nodes(w, f);
    alarm_clock(w, f, n->folder.node_id);
    alarm_spared(w, n);
    alarm_program(w);
    issuer_alarm(n, view, w);
    doors_alarm(n, w);
    alarm_awaited(w, f, view);
    alarm_contracts(w, view);
    alarm_unmasked(w, view);
    if (view && !site_copies(&view->site))
        alarm_compaction(w, view);
    status_site_alarms(w, view, thread_time_ms());
    gateway_link_alarms(n->events_http.gateway, w);
    status_backup_alarms(w, view, thread_wall_ms());
    status_erasure_alarm(w, view, thread_wall_ms());
    if (f->audit_damaged)
        json_put_cstr(w, "the audit log's file does not continue the catalogue's chain: run writ "
                         "audit verify");
    if (f->digests_differ)
        json_put_cstr(w,
                      "nodes have different catalogues: see \"heard\" in the controller's status");
    if (f->ready && voters(view) % 2 == 0) /* told once, by the controller */
        json_put_cstr(w, "the number of voters is even, which is no safer than one fewer: add a "
                         "node (writ node add); it becomes a voter automatically");
    if (f->linked && ends_soon(f->cert_expires_ms))
        json_put_cstr(w, "this node's certificate expires soon and could not be renewed: see its "
                         "log, or rejoin it (writ node replace)");
    if (f->linked && ends_soon(f->authority_expires_ms))
        json_put_cstr(w, "the cluster's CA certificate expires soon: after that the nodes cannot "
                         "communicate; run writ rotate authority");
    json_end_array(w);
}

void status_write(struct node *n, struct bytes *out)
{
    struct control_facts f;
    struct ledger_facts ledger;
    struct bytes reasons = {0};
    struct json_writer w;
    struct view_counts partitions = {0};
    const struct view *view = admin_view(n->admin);
    char note[IDENTITY_NOTE_BYTES];
    control_facts(n->control, &f);
    if (view)
        view_count(view, n->folder.node_id, &partitions);
    ledger_facts(n->ledger, &ledger);
    status_reasons(n, &reasons);
    json_writer_init(&w, out);
    json_begin_object(&w);
    put_int(&w, "node", (uint64_t)n->folder.node_id);
    json_member_cstr(&w, "version", writ_version);
    json_member_cstr(&w, "build", writ_build);
    json_member_cstr(&w, "cluster_id", n->folder.cluster_id);
    json_name(&w, "ready");
    json_put_bool(&w, !reasons.n);
    json_name(&w, "reasons");
    json_begin_array(&w);
    if (reasons.n)
        json_put_raw(&w, bytes_slice(&reasons));
    json_end_array(&w);
    if (lacks_space(n))
        json_member_bool(&w, "disk_full", true);
    status_site_write(&w, view);
    put_clock(&w, &f);
    put_alarms(&w, n, &f, &partitions, view);
    status_waiting_write(&n->waiting, view, thread_wall_ms(), &w);
    status_health_quarantines(n, &w);
    write_note(n, view, &partitions, note);
    if (*note)
        json_member_cstr(&w, "note", note);
    json_member_cstr(&w, "role", f.voter ? "voter" : "observer");
    json_member_known(&w, "controller", f.controller);
    json_member_cstr(&w, "kafka", n->kafka_address);
    doors_status(n, &w);
    events_status(n, &w);
    json_member_cstr(&w, "admin", n->admin_url);
    json_member_cstr(&w, "admin_local", n->admin_local);
    json_name(&w, "peer");
    json_put_cstr(&w, *n->peer_address ? n->peer_address : NULL);
    json_name(&w, "replica");
    json_put_cstr(&w, *n->replica_address ? n->replica_address : NULL);
    json_member_cstr(&w, "data", n->folder.path);
    json_member_cstr(&w, "incarnation", n->folder.incarnation);
    put_int(&w, "pid", (uint64_t)getpid());
    json_member_time(&w, "started", n->started_ms);
    put_int(&w, "uptime_s", (thread_clock_ns() - n->started_ns) / 1000000000u);
    put_int(&w, "broker_epoch", f.broker_epoch);
    json_name(&w, "lease_left_ms");
    json_put_int(&w, f.lease_left_ms);
    put_catalogue(&w, &f);
    put_raft(&w, &f);
    put_heard(&w, &f);
    put_partitions(&w, &partitions);
    damage_status(n, &w);
    if (f.linked)
        put_link(&w, &f.link);
    if (f.linked)
        put_certificate(&w, &f);
    put_int(&w, "free_bytes", free_bytes(n));
    json_name(&w, "ledger");
    json_begin_object(&w);
    put_int(&w, "written", ledger.written);
    put_int(&w, "dropped", ledger.dropped);
    json_end_object(&w);
    json_end_object(&w);
    bytes_free(&reasons);
    if (view)
        view_unref(view);
}

/* ---- Metrics ---- */

static double resident_bytes(void)
{
    long total = 0, resident = 0;
    FILE *f = fopen("/proc/self/statm", "r");
    if (!f)
        return 0;
    if (fscanf(f, "%ld %ld", &total, &resident) != 2)
        resident = 0;
    fclose(f);
    return (double)resident * (double)sysconf(_SC_PAGESIZE);
}

static double open_descriptors(void)
{
    double n = -3; /* ".", ".." and the folder itself */
    DIR *d = opendir("/proc/self/fd");
    if (!d)
        return 0;
    while (readdir(d))
        n++;
    closedir(d);
    return n;
}

static int64_t backup_age_s(const struct view *v)
{
    int64_t at_ms = status_backup_ms(v), now_ms = thread_wall_ms();
    return !at_ms ? -1 : (now_ms > at_ms ? now_ms - at_ms : 0) / 1000;
}

void status_metrics(struct node *n, struct metric_set *out)
{
    const struct view *v = admin_view(n->admin);
    struct timespec cpu;
    char node[12];
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
    snprintf(node, sizeof node, "%d", n->folder.node_id);
#include "main/metrics.def"
    view_unref(v);
    doors_metrics(n, out);
    gateway_metrics(n->events_http.gateway, out);
    gateway_link_metrics(n->events_http.gateway, out);
    control_metrics(n->control, out);
    control_lag_metrics(n->control, out);
    ledger_metrics(n->ledger, out);
    tracer_metrics(n->tracer, out);
    admin_metrics(n->admin, out);
    if (n->oidc)
        oidc_metrics(n->oidc, out);
    otlp_metrics(n->otlp, out);
}
