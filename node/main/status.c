/* What the node says of itself: status, readiness, metrics. On the API thread. */
#include "admin/admin.h"
#include "main/issuer.h"
#include "main/listeners.h"
#include "main/node.h"
#include "main/observe.h"
#include "main/status_parts.h"

#include "alarm/table.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/version.h"
#include "catalogue/changes.h"
#include "catalogue/restore/backup_damage.h"
#include "disk/volume.h"
#include "oidc/oidc.h"
#include "otlp/otlp.h"
#include "policy/masks/personal.h"
#include "threads/thread.h"
#include "threads/usage.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static uint64_t free_bytes(const struct node *n)
{
    struct volume_space space;
    return volume_measure(n->folder.dir_fd, &space) ? space.free_bytes : 0;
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
    if (n->config.development)
        return;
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
        char evidence[SYMPTOM_TEXT_BYTES];
        symptom_describe(&n->evidence, evidence);
        json_begin_object(w);
        json_member_known(w, "node", n->id);
        json_member_bool(w, "alive", n->alive);
        json_member_bool(w, "fenced", n->fenced);
        json_member_bool(w, "slow", n->slow);
        if (*evidence)
            json_member_cstr(w, "slow_reason", evidence);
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

static void put_link(struct json_writer *w, const struct control_facts *f)
{
    const struct link_stats *s = &f->link;
    json_name(w, "link");
    json_begin_object(w);
    put_int(w, "peers", s->peers);
    put_int(w, "connected", s->connected);
    put_int(w, "sent", s->sent[LINK_FAST] + s->sent[LINK_BULK]);
    put_int(w, "dropped", s->dropped[LINK_FAST] + s->dropped[LINK_BULK]);
    put_int(w, "received", s->received);
    put_int(w, "refused", s->refused);
    put_int(w, "strangers", s->strangers);
    status_health_peers(f, w);
    json_end_object(w);
}

enum { CLOCK_ALARM_MS = ALARM_CLOCK_APART_S * 1000, CLOCK_DOUBT_ALARM_MS = 60000 };

static bool ends_soon(int64_t expires_ms)
{
    return expires_ms >= 0 && expires_ms - thread_time_ms() < (int64_t)ALARM_EXPIRY_DAYS * 86400000;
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

#define COUNT_AND_FIRST(n, first)                                                                  \
    (size_t)(n), SLICE_FMT((first).topic->name), (first).partition, (n) > 1 ? ", ..." : ""

static void alarm_partitions(struct alarms *out, const struct view_counts *c)
{
    uint64_t leaderless = c->leaderless - c->conflicting;
    if (c->conflicting)
        ALARM_RAISE(PARTITIONS_CONFLICT, out,
                    COUNT_AND_FIRST(c->conflicting, c->first_conflicting));
    if (leaderless)
        ALARM_RAISE(PARTITIONS_LEADERLESS, out, COUNT_AND_FIRST(leaderless, c->first_leaderless));
    if (c->under_min_isr)
        ALARM_RAISE(PARTITIONS_UNDER_MIN_ISR, out,
                    COUNT_AND_FIRST(c->under_min_isr, c->first_under_min_isr));
}

static void alarm_slow(struct alarms *out, const struct controller_node *n)
{
    char evidence[SYMPTOM_TEXT_BYTES];
    symptom_describe(&n->evidence, evidence);
    ALARM_RAISE(NODE_SLOW, out, n->id);
    if (n->rank == FITNESS_FIT)
        ALARM_RAISE(NODE_SLOW_WITH_OTHERS, out, n->id, evidence);
    else if (n->rank == FITNESS_RECOVERING)
        ALARM_RAISE(NODE_RECOVERING, out, n->id, evidence);
    else
        ALARM_RAISE(NODE_EXCLUDED, out, n->id, evidence);
}

/* What the controller hears of the others. */
static void alarm_nodes(struct alarms *out, const struct control_facts *f)
{
    for (size_t i = 0; i < f->nodes_n; i++) {
        const struct controller_node *n = &f->node[i];
        if (n->alive && n->full)
            ALARM_RAISE(DISK_FULL, out, n->id);
        else if (n->alive && n->slow)
            alarm_slow(out, n);
        if (n->on_probation[PROBATION_ABSENCE])
            ALARM_RAISE(NODE_FLAPS, out, n->id);
    }
}

/* First voters that have never registered; told once, by the controller. */
static void alarm_awaited(struct alarms *out, const struct control_facts *f, const struct view *v)
{
    for (size_t i = 0; f->ready && v && i < v->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        if (view_node_is_awaited(n))
            ALARM_RAISE(VOTER_NOT_STARTED, out, n->id, n->id, n->id);
    }
}

static const char *ahead_or_behind(int64_t off_ms)
{
    return off_ms < 0 ? "behind" : "ahead of";
}

static long long seconds(int64_t ms)
{
    return (ms < 0 ? -ms : ms) / 1000;
}

/* After a reboot the node runs on a clock that is ahead, and its other time is the stored one. */
static int64_t clock_jump_ms(const struct control_facts *f)
{
    int64_t time_ms, other_ms;
    thread_time_at(thread_boot_ms(), &time_ms, &other_ms);
    return f->clock.off_ms || !other_ms ? f->clock.off_ms : time_ms - other_ms;
}

/* Whose clock is believed: placement/clock.h. */
static void alarm_clock(struct alarms *out, const struct control_facts *f, int32_t node)
{
    char whose[80] = "the other nodes";
    int64_t off_ms = f->clock.off_ms, apart_ms = f->clock_ahead_ms;
    bool apart =
        f->controller != node && (apart_ms >= CLOCK_ALARM_MS || apart_ms <= -CLOCK_ALARM_MS);
    if (apart && f->controller >= 0)
        snprintf(whose, sizeof whose, "that of the controller, node %d", f->controller);
    if (f->clock.sure && (f->clock.wrong || f->clock.jumped))
        ALARM_RAISE(CLOCK_WRONG, out, seconds(off_ms), ahead_or_behind(off_ms), whose);
    else if (f->clock.jumped)
        ALARM_RAISE(CLOCK_JUMPED, out, off_ms < 0 ? "back" : "ahead", seconds(clock_jump_ms(f)),
                    (long long)f->clock.left_ms / 60000 + 1);
    else if (apart)
        ALARM_RAISE(CLOCK_APART, out, seconds(apart_ms), ahead_or_behind(apart_ms), whose,
                    f->clock.sure ? "" : "; until a majority agrees nothing is deleted by time");
    else if (f->clock.doubted_ms > CLOCK_DOUBT_ALARM_MS)
        ALARM_RAISE(CLOCK_DOUBTED, out);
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
static void alarm_spared(struct alarms *out, const struct node *n)
{
    struct store_spared s = {0};
    if (n->runtime)
        runtime_spared(n->runtime, &s);
    if (s.replicas)
        ALARM_RAISE(RETENTION_PENDING, out, (unsigned long long)s.bytes, TIME_TEXT(s.until_ms),
                    (size_t)s.replicas);
}

static void alarm_contracts(struct alarms *out, const struct view *view)
{
    size_t broken = 0;
    struct slice first = SLICE_NULL;
    for (size_t i = 0; view && i < view->topics_n; i++) {
        if (!view_topic_is_broken(view_topic_at(view, i)))
            continue;
        if (broken++ == 0)
            first = view_topic_at(view, i)->name;
    }
    if (broken)
        ALARM_RAISE(CONTRACTS_BROKEN, out, broken, SLICE_FMT(first));
}

static void alarm_unmasked(struct alarms *out, const struct view *view)
{
    for (size_t i = 0; view && !view->access && i < view->topics_n; i++)
        if (contract_masks(view_topic_at(view, i)->contract)) {
            ALARM_RAISE(NOT_MASKED, out);
            return;
        }
}

static void alarm_compaction(struct alarms *out, const struct view *view)
{
    enum { NAMED_MAX = 20 };
    struct bytes text = {0};
    size_t held = 0;
    for (size_t i = 0; view && i < view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(view, i);
        if (t->compaction.held && held++ < NAMED_MAX)
            bytes_printf(&text, "%s%.*s", held > 1 ? ", " : "", SLICE_FMT(t->name));
    }
    if (held > NAMED_MAX)
        bytes_printf(&text, " and %zu more", held - NAMED_MAX);
    if (held)
        ALARM_RAISE(COMPACTION_HELD, out, bytes_cstr(&text));
    bytes_free(&text);
}

/* An upgrade has put another file in the place of the one that runs. */
static void alarm_program(struct alarms *out)
{
    static const char deleted[] = " (deleted)";
    char path[4096];
    ssize_t n = readlink("/proc/self/exe", path, sizeof path);
    size_t end = sizeof deleted - 1;
    if (n > (ssize_t)end && memcmp(path + (size_t)n - end, deleted, end) == 0)
        ALARM_RAISE(PROGRAM_REPLACED, out);
}

static void raise_alarms(struct alarms *out, const struct node *n, const struct control_facts *f,
                         const struct view_counts *c, const struct view *view)
{
    status_health_alarms(n, f, view, free_bytes(n), out);
    alarm_partitions(out, c);
    if (n->runtime)
        runtime_damage_alarms(n->runtime, out);
    alarm_nodes(out, f);
    alarm_clock(out, f, n->folder.node_id);
    alarm_spared(out, n);
    alarm_program(out);
    issuer_alarm(n, view, out);
    doors_alarm(n, out);
    alarm_awaited(out, f, view);
    alarm_contracts(out, view);
    alarm_unmasked(out, view);
    if (view && !site_copies(&view->site))
        alarm_compaction(out, view);
    status_site_alarms(out, view, thread_time_ms());
    gateway_link_alarms(n->events_http.gateway, out);
    status_backup_alarms(out, view, thread_wall_ms());
    status_erasure_alarm(out, view, thread_wall_ms());
    if (f->audit_damaged)
        ALARM_RAISE(AUDIT_DAMAGED, out);
    if (f->digests_differ)
        ALARM_RAISE(CATALOGUES_DIFFER, out);
    if (f->ready && voters(view) % 2 == 0) /* told once, by the controller */
        ALARM_RAISE(VOTERS_EVEN, out);
    if (f->linked && ends_soon(f->cert_expires_ms))
        ALARM_RAISE(CERTIFICATE_ENDS, out);
    if (f->linked && ends_soon(f->authority_expires_ms))
        ALARM_RAISE(AUTHORITY_ENDS, out);
}

static void put_findings(struct json_writer *w, struct node *n, const struct control_facts *f,
                         const struct view_counts *c, const struct view *view)
{
    struct alarms all = {0};
    char node[24];
    snprintf(node, sizeof node, "node %d", n->folder.node_id);
    raise_alarms(&all, n, f, c, view);
    alarms_write_texts(&all, "alarms", w);
    alarms_write_named(&all, "named_alarms", n->folder.node_id, w);
    status_waiting_write(&n->waiting, view, thread_wall_ms(), w);
    gateway_put_unanswered(n->events_http.gateway, w);
    size_t more = status_health_quarantines(n, w);
    omissions_add(&all.omitted, OMITTED_EXACTLY, "quarantines", slice_str(node), more);
    omissions_write(&all.omitted, w);
    alarms_free(&all);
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
    status_site_write(&w, n, view);
    put_clock(&w, &f);
    put_findings(&w, n, &f, &partitions, view);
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
        put_link(&w, &f);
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
    gateway_reply_metrics(n->events_http.gateway, out);
    control_metrics(n->control, out);
    control_lag_metrics(n->control, out);
    ledger_metrics(n->ledger, out);
    tracer_metrics(n->tracer, out);
    admin_metrics(n->admin, out);
    if (n->oidc)
        oidc_metrics(n->oidc, out);
    otlp_metrics(n->otlp, out);
}
