#include "commands/recover/recover.h"

#include "base/mem.h"
#include "catalogue/limits.h"
#include "commands/recover/install.h"
#include "commands/recover/report.h"
#include "commands/recover/rewrite.h"
#include "commands/recover/salvage.h"
#include "commands/recover/survivor_plan.h"
#include "commands/recover/tier_search.h"
#include "identity/removal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PROBE_MS = 1000, REASON_MAX_BYTES = 400 };

static const char *const guards[] = {"loses-records", "split-cluster", "ignores-tier"};

struct job {
    struct cli *c;
    const char *data;
    struct remains *r;
    struct survivor file[CLI_OPTIONS_MAX];
    size_t files_n;
    struct recover_node node[CLI_OPTIONS_MAX + 1];
    /* The survivor whose list of members counts, so that all survivors reject the same recoveries.
     * NULL: the file with the newest catalogue has no list. */
    const struct survivor *newest;
    struct recovery plan;
    struct tier_search tier;
};

static bool accepts(const struct cli *c, const char *guard)
{
    const char *given;
    for (size_t i = 0; (given = cli_value_at(c, "accept", i)); i++)
        if (!strcmp(given, guard))
            return true;
    return false;
}

static int check_options(const struct cli *c)
{
    const char *given, *reason = cli_value(c, "reason");
    if (!cli_value(c, "data"))
        return cli_usage(c, "name the data directory of the stopped node with --data");
    if (cli_value(c, "save") && (accepts(c, "loses-records") || cli_value(c, "survivor")))
        return cli_usage(c, "--save cannot be combined with --accept loses-records or --survivor");
    if (reason && strlen(reason) > REASON_MAX_BYTES)
        return cli_usage(c, "--reason has at most %d bytes", REASON_MAX_BYTES);
    for (size_t i = 0; (given = cli_value_at(c, "accept", i)); i++)
        if (cli_known(c, "guard", slice_str(given), guards, sizeof guards / sizeof *guards))
            return CLI_USAGE;
    return 0;
}

/* ---- the survivors ---- */

static bool is_same(const struct survivor *a, const struct survivor *b)
{
    bool same = a->raft_id == b->raft_id && a->broker_epoch == b->broker_epoch &&
                a->version == b->version && a->last_term == b->last_term &&
                a->replicas_n == b->replicas_n;
    for (size_t i = 0; same && i < a->replicas_n; i++)
        same = a->replica[i].end == b->replica[i].end;
    return same;
}

static int read_files(struct job *j)
{
    const struct survivor *self = &j->r->self;
    const char *path;
    bool own = false;
    struct err err;
    while ((path = cli_value_at(j->c, "survivor", j->files_n))) {
        struct survivor *s = &j->file[j->files_n++];
        if (survivor_read(s, path, &err))
            return cli_fail(CLI_USAGE, "%s", err.msg);
        if (strcmp(s->cluster_id, self->cluster_id) != 0)
            return cli_fail(CLI_REFUSED, "%s is from cluster %s, but this node belongs to %s", path,
                            s->cluster_id, self->cluster_id);
        for (const struct survivor *other = j->file; other < s; other++)
            if (other->id == s->id)
                return cli_fail(CLI_USAGE, "two of the files describe node %d", s->id);
        if (s->id == self->id && !is_same(s, self))
            return cli_fail(CLI_REFUSED,
                            "node %d has run or has been recovered since %s was saved. If no "
                            "survivor has been recovered yet, save all files again",
                            s->id, path);
        own |= s->id == self->id;
    }
    return own || !j->files_n
               ? 0
               : cli_fail(CLI_USAGE, "name the files of all survivors, including that of node %d",
                          self->id);
}

static int make_plan(struct job *j)
{
    const struct survivor *all = j->files_n ? j->file : &j->r->self;
    size_t n = j->files_n ? j->files_n : 1;
    const struct survivor *first = survivors_plan(all, n, j->node, &j->plan);
    /* A site that accepts no writes gets its records from the primary instead of a backup. */
    j->plan.awaits_restore = site_accepts_writes(&j->r->view->site);
    if (!first->version && !first->damaged)
        return cli_fail(CLI_REFUSED, "no survivor has a copy of the catalogue: create a new "
                                     "cluster and restore a backup");
    j->newest = first->id == j->r->self.id ? &j->r->self : first->members_n ? first : NULL;
    const struct survivor *stranger = j->newest ? survivors_stranger(j->newest, all, n) : NULL;
    if (stranger)
        return cli_fail(CLI_REFUSED,
                        "this data directory of node %d is not a member of the cluster in the "
                        "newest surviving catalogue: it cannot take part",
                        stranger->id);
    return 0;
}

/* ---- checking that the other nodes are lost ---- */

static bool answers(struct slice address)
{
    struct client_target t = {0};
    struct stream *s = NULL;
    struct err err;
    char text[CATALOGUE_ADDRESS_MAX_BYTES + 1];
    (void)snprintf(text, sizeof text, "%.*s", SLICE_FMT(address));
    if (!address.n || client_target_parse(&t, text, &err))
        return false;
    int rc = stream_open(
        &(struct stream_to){.host = t.host, .port = t.port, .timeout_ms = PROBE_MS}, &s, &err);
    stream_close(s);
    return rc == 0;
}

static int reject_running(const struct job *j, int32_t node, struct slice address)
{
    return cli_fail(
        CLI_REFUSED,
        "node %d still accepts connections at %.*s, so a recovery could split the "
        "cluster in two. %sStop it, and name it as a survivor if its data is intact. If "
        "that is another program, add --accept split-cluster",
        node, SLICE_FMT(address),
        j->r->self.damaged ? "If the other nodes have a majority, replace this one (writ "
                             "node replace). Otherwise recover with that node too. "
                           : "");
}

/* A catalogue that has lost entries may not know all nodes. */
static int check_unlisted_peers(const struct job *j)
{
    struct cluster_peers *peers = MEM_NEW(struct cluster_peers);
    int rc = 0, dir_fd = open(j->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd >= 0) {
        peers_file_load(dir_fd, peers);
        close(dir_fd);
    }
    for (const struct cluster_peer *p = peers->peer; p < peers->peer + peers->n && !rc; p++)
        if (!recover_survives(&j->plan, p->node_id) && answers(slice_str(p->address)))
            rc = reject_running(j, p->node_id, slice_str(p->address));
    mem_free(peers);
    return rc;
}

static bool is_damaged(const struct job *j, int32_t node)
{
    for (size_t i = 0; i < j->files_n; i++)
        if (j->file[i].id == node)
            return j->file[i].damaged;
    return node == j->r->self.id && j->r->self.damaged;
}

static int check_needed(const struct job *j)
{
    const struct survivor *s = j->newest ? j->newest : &j->r->self;
    size_t voters = 0, left = 0, lost = 0;
    bool overridden = accepts(j->c, "split-cluster");
    for (const struct survivor_member *m = s->member; m < s->member + s->members_n; m++) {
        bool survives = recover_survives(&j->plan, m->id);
        voters += m->is_voter;
        left += m->is_voter && survives && !is_damaged(j, m->id);
        lost += !survives || is_damaged(j, m->id);
        if (!survives && !overridden && answers(slice_str(m->peer_address)))
            return reject_running(j, m->id, slice_str(m->peer_address));
    }
    if (j->r->damage.catalogue_lost && !overridden && check_unlisted_peers(j))
        return CLI_REFUSED;
    bool newest = true; /* an older catalogue may list outdated voters */
    for (size_t i = 0; i < j->files_n; i++)
        newest &= j->file[i].version <= s->version;
    if (!newest || left <= voters / 2 || (overridden && lost))
        return 0;
    return cli_fail(CLI_REFUSED,
                    "no recovery is needed: the survivors are a majority (%zu of %zu voters). "
                    "Start them%s",
                    left, voters,
                    lost ? ", and replace the lost nodes with writ node replace" : "");
}

/* ---- the tier ---- */

/* Adds the partitions that only the store has to this copy of the catalogue, and searches again for
 * their rows. A standby gets its topics from the primary instead. */
static int search_and_adopt(struct job *j, const struct tierstore_config *store, struct err *err)
{
    struct bytes added = {0};
    int rc = tier_search_run(&j->tier, store, j->r->view, &j->plan, err);
    if ((rc && rc != ERR_CORRUPT) || j->tier.unknown_n == 0 ||
        site_role_has_other_primary(j->r->view->site.status.role))
        return rc;
    rc = salvage_tiered_partitions(j->r, j->tier.unknown_key, j->tier.unknown_n, &added, err);
    if (rc)
        return rc;
    if (added.n > 0)
        (void)fprintf(
            stderr,
            "The tier store has records of partitions that this catalogue does not know:\n%s"
            "If a node with a newer catalogue survives, recover with it. Otherwise the "
            "recovery keeps these records, in:\n%s",
            bytes_cstr(&j->tier.unknown), bytes_cstr(&added));
    bytes_free(&added);
    tier_search_free(&j->tier);
    j->plan.tiers_n = 0;
    return tier_search_run(&j->tier, store, j->r->view, &j->plan, err);
}

/* Sets *is_unread, and says why, if the store may have records that the plan lacks. */
static int search_tier(struct job *j, bool *is_unread)
{
    const struct tierstore_config store = {
        .location = cli_value(j->c, "tier-store"),
        .credentials_file = cli_value(j->c, "tier-credentials-file"),
        .credentials_command = cli_value(j->c, "tier-credentials-command"),
        .encryption = cli_value(j->c, "tier-encryption"),
        .addressing = cli_value(j->c, "tier-addressing"),
        .endpoint = cli_value(j->c, "tier-endpoint"),
        .region = cli_value(j->c, "tier-region"),
        .data = j->r->shadow.path,
        .node_id = j->r->self.id,
        .cores = 1,
        .read_only = true};
    struct err err;
    if (j->plan.first_voter != j->r->self.id)
        return 0;
    int rc = store.location ? search_and_adopt(j, &store, &err)
                            : err_set(&err, ERR_NOT_FOUND, "--tier-store was not given");
    if (rc == ERR_INVALID)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    *is_unread = rc && (store.location || j->r->view->tier_store_id);
    if (*is_unread)
        (void)fprintf(stderr,
                      "Warning: the cluster has a tier store, but %s.\nRecords that the lost nodes "
                      "uploaded, and that no survivor has, would be lost: new records take their "
                      "offsets, and their objects are deleted from the store.\n",
                      err.msg);
    if (j->tier.missing.n > 0)
        (void)fprintf(
            stderr,
            "Warning: these tiered records may be lost, because the store has no manifest "
            "for them:\n%sThe lost nodes may have deleted them. The recovered cluster serves "
            "those whose objects it finds. At the others, "
            "consumers wait until you repeat the deletion, put the files back, or "
            "run writ scrub --tier and then writ topic skip.\n",
            bytes_cstr(&j->tier.missing));
    if (j->tier.last_copies.n > 0)
        (void)fprintf(stderr,
                      "Warning: the store lacks files for these records, so a survivor may have "
                      "their last copy:\n%sIt deletes them when it starts. First put the files "
                      "back, or save the records with writ backup --data, without --tier-store.\n",
                      bytes_cstr(&j->tier.last_copies));
    if (j->tier.unknown.n > 0)
        (void)fprintf(stderr,
                      "Warning: the tier store has records of partitions that this catalogue does "
                      "not know. The recovered cluster cannot read them:\n%s",
                      bytes_cstr(&j->tier.unknown));
    return 0;
}

/* ---- the command ---- */

static void tell_done(const struct job *j)
{
    (void)fprintf(stderr, "Node %d is recovered. %s\n", j->r->self.id,
                  j->plan.survivors_n > 1
                      ? "Run the same command on the other survivors, then start them all."
                      : "Start it, then add nodes with writ node add.");
    if (j->plan.awaits_restore)
        (void)fputs(
            "Clients are kept out. If you have a backup, refill the partitions with writ restore\n"
            "LOCATION --beside; if it is gone, run writ restore --give-up. Then repeat the lost\n"
            "masks, revocations and erasures, and run writ restore --open.\n",
            stderr);
}

static int recover(struct job *j)
{
    struct err err;
    bool accepted = accepts(j->c, "loses-records"), text = j->c->format == CLI_TABLE;
    bool is_tier_unread = false;
    int rc = read_files(j);
    rc = rc ? rc : make_plan(j);
    rc = rc ? rc : check_needed(j);
    rc = rc ? rc : search_tier(j, &is_tier_unread);
    if (!rc && (text || !accepted))
        rc = report_print(j->c, j->r, &j->plan, false);
    (void)fflush(stdout);
    if (rc)
        return rc;
    if (is_tier_unread && !accepts(j->c, "ignores-tier"))
        return cli_fail(CLI_REFUSED,
                        "nothing was changed. To keep the uploaded records, name the store with "
                        "--tier-store, as in the node's settings, and make sure that it can be "
                        "read. To give them up, add --accept ignores-tier");
    if (j->tier.unknown.n > 0 && !accepts(j->c, "ignores-tier"))
        return cli_fail(CLI_REFUSED,
                        "nothing was changed. If a node with a newer catalogue survives, recover "
                        "with it. Otherwise move the listed directories out of the store: if such "
                        "a partition is added again, a later recovery can take their records for "
                        "its own. To leave them there, add --accept ignores-tier");
    if (!accepted)
        return cli_fail(CLI_REFUSED, "nothing was changed. To recover, and give up the lost nodes "
                                     "and what only they had, add --accept loses-records");
    if (rewrite_directory(j->r, &j->plan, cli_value(j->c, "reason"), j->data, &err))
        return cli_fail(CLI_REFUSED, "%s", err.msg);
    tell_done(j);
    return text ? 0 : report_print(j->c, j->r, &j->plan, true);
}

/* Switches to the directory's owner, because the node could not read files owned by root. */
static int become_owner(const char *data)
{
    char path[PATH_MAX];
    struct stat st;
    (void)snprintf(path, sizeof path, "%s/node.json", data);
    if (stat(path, &st) < 0)
        return cli_fail(CLI_USAGE, "%s is not a data directory: node.json: %s", data,
                        strerror(errno));
    if (st.st_uid != geteuid() && (setegid(st.st_gid) < 0 || seteuid(st.st_uid) < 0))
        return cli_fail(CLI_REFUSED, "run this command as the owner of %s, or as root", data);
    return 0;
}

static int run_locked(struct job *j)
{
    struct err err;
    const char *save = cli_value(j->c, "save");
    if (install_is_pending(j->data)) {
        if (install_finish(j->data, &err))
            return cli_fail(CLI_REFUSED, "%s", err.msg);
        (void)fprintf(stderr, "An interrupted recovery of %s is now complete.\n", j->data);
        return 0;
    }
    if (removal_check(j->data, &err) && !accepts(j->c, "split-cluster"))
        return cli_fail(CLI_REFUSED,
                        "%s, so recovering it would start a second cluster. writ backup --data "
                        "saves its records. If that cluster is lost too, add --accept "
                        "split-cluster",
                        err.msg);
    if (remains_open(&j->r, j->data, true, &err))
        return cli_fail(CLI_REFUSED, "%s", err.msg);
    remains_tell_damage(j->r);
    if (!save)
        return recover(j);
    uid_t owner = geteuid();
    bool failed = seteuid(getuid()) < 0 ? err_set(&err, ERR_IO, "%s", strerror(errno))
                                        : survivor_save(&j->r->self, save, &err);
    if (seteuid(owner) < 0 || failed)
        return cli_fail(CLI_REFUSED, "%s", failed ? err.msg : strerror(errno));
    (void)fprintf(stderr, "Wrote %s. Copy it to the other survivors, and leave node %d stopped.\n",
                  save, j->r->self.id);
    return 0;
}

int recover_run(struct cli *c)
{
    struct job j = {.c = c, .data = cli_value(c, "data")};
    struct err err;
    int lock_fd = -1;
    int rc = check_options(c);
    rc = rc ? rc : become_owner(j.data);
    if (!rc && install_lock(j.data, &lock_fd, &err))
        rc = cli_fail(CLI_REFUSED, "%s", err.msg);
    rc = rc ? rc : run_locked(&j);
    for (size_t i = 0; i < j.files_n; i++)
        survivor_free(&j.file[i]);
    tier_search_free(&j.tier);
    remains_close(j.r);
    if (lock_fd >= 0)
        close(lock_fd);
    return rc;
}
