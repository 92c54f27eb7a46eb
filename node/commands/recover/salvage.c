#include "commands/recover/salvage.h"

#include "base/codec.h"
#include "base/mem.h"
#include "disk/files.h"
#include "disk/limits.h"
#include "log/reconstruct.h"
#include "raft/salvage.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <unistd.h>

void salvage_note(struct remains *r, const struct err *why)
{
    bytes_printf(&r->damage.text, "%s\n", why->msg);
    r->self.damaged = true;
}

/* ---- the catalogue ---- */

static void add_name(void *arg, const struct topic_id *id, struct slice name)
{
    struct damage_found *d = &((struct remains *)arg)->damage;
    MEM_ROOM(d->name, d->names_n, d->names_cap, 64);
    d->name[d->names_n++] = (struct salvaged_name){*id, arena_copy(&d->arena, name)};
}

void salvage_names(struct remains *r, struct slice state)
{
    catalogue_image_topics(state, add_name, r);
}

static void on_stranded(void *arg, struct slice entry)
{
    recover_entry_topics(entry, add_name, arg);
}

int salvage_raft(struct remains *r, const char *directory, const struct raft_node_fsm *fsm,
                 struct raft_offline_end *end, struct err *err)
{
    struct raft_salvage s = {.stranded = on_stranded};
    salvage_note(r, err);
    int rc = raft_salvage_read(directory, fsm, &s, err);
    *end = s.end;
    r->damage.catalogue_lost |= !s.complete;
    if (rc == 0 && s.complete)
        bytes_printf(&r->damage.text, "no catalogue change is lost%s\n",
                     s.corrected_bytes ? ": the damage was corrected by its checksum" : "");
    return rc;
}

static struct view_node own_node(const struct remains *r)
{
    struct view_node n = {.id = r->self.id, .raft_id = r->self.raft_id};
    memcpy(n.link_key, r->bundle.identity.link_public, sizeof n.link_key);
    return n;
}

/* Replaces r->view on success. The caller then releases the earlier one. */
static int add_partitions(struct remains *r, const struct recover_replica *key, size_t n,
                          struct err *err)
{
    const struct link_bundle *b = &r->bundle;
    const struct catalogue_salvage salvage = {
        .node = own_node(r),
        .cluster = {.cluster_id = slice_str(b->identity.cluster_id),
                    .governance_off = true,
                    .governance_optional = true,
                    .is_production = b->production.is_on,
                    .ca_cert_pem = slice_str(b->identity.ca_cert_pem),
                    .ca_key_pem = slice_str(b->ca_key_pem)},
        .name = r->damage.name,
        .names_n = r->damage.names_n,
        .now_ms = thread_wall_ms()};
    const struct recover_node own = {r->self.id, key, n};
    int rc = recover_salvage(r->catalogue, &salvage, &own, &r->audit, err);
    if (rc == 0)
        r->view = catalogue_view(r->catalogue);
    return rc;
}

int salvage_tiered_partitions(struct remains *r, const struct recover_replica *key, size_t n,
                              struct bytes *added, struct err *err)
{
    const struct view *before = r->view;
    int rc = add_partitions(r, key, n, err);
    if (rc)
        return rc;
    for (size_t i = 0; i < r->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(r->view, i);
        const struct view_topic *old = view_topic_by_id(before, &t->id);
        if (!old)
            bytes_printf(added,
                         "  %.*s: a topic whose name, contract, masks and settings are lost\n",
                         SLICE_FMT(t->name));
        else if (old->partitions_n < t->partitions_n)
            bytes_printf(added, "  %.*s: %d partitions instead of %d\n", SLICE_FMT(t->name),
                         t->partitions_n, old->partitions_n);
    }
    view_unref(before);
    return 0;
}

static int complete_catalogue(struct remains *r, struct err *err)
{
    const struct view *before = r->view;
    int rc = add_partitions(r, r->self.replica, r->self.replicas_n, err);
    if (rc)
        return rc;
    bytes_printf(&r->damage.text,
                 "the catalogue changes after version %llu are lost: contracts, settings, users, "
                 "permissions and revocations are as they were then\n",
                 (unsigned long long)before->version);
    for (size_t i = 0; i < r->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(r->view, i);
        if (!t->internal && !view_topic_by_id(before, &t->id))
            bytes_printf(&r->damage.text,
                         "the topic %.*s has its records, but has lost its contract or settings\n",
                         SLICE_FMT(t->name));
    }
    size_t from;
    if (view_documents_of(r->view, DOCUMENT_GRANT, &from) >
        view_documents_of(before, DOCUMENT_GRANT, &from))
        bytes_add_str(&r->damage.text,
                      "after a recovery, a new Grant denies reading each of these topics: apply "
                      "its contract before writ restore --open, or delete the Grant\n");
    view_unref(before);
    return 0;
}

/* ---- the journal ---- */

static void on_lost(void *arg, const struct plog_id *id, int64_t from, int64_t to)
{
    struct damage_found *d = arg;
    MEM_ROOM(d->range, d->ranges_n, d->ranges_cap, 16);
    struct recover_replica *x = &d->range[d->ranges_n++];
    *x = (struct recover_replica){.partition = id->partition, .start = from, .end = to};
    memcpy(x->topic.bytes, id->topic, sizeof x->topic.bytes);
}

/* The caller frees the result. */
static struct plog_id *assigned_replicas(const struct remains *r, size_t *n)
{
    struct plog_id *list = NULL;
    size_t cap = 0;
    *n = 0;
    for (size_t i = 0; i < r->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(r->view, i);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            if (!view_ids_have(t->partition[k].replicas, t->partition[k].replicas_n, r->self.id))
                continue;
            MEM_ROOM(list, *n, cap, 64);
            list[*n].partition = k;
            memcpy(list[(*n)++].topic, t->id.bytes, sizeof t->id.bytes);
        }
    }
    return list;
}

int salvage_journal(struct remains *r, const char *data, const char *stage, struct err *err)
{
    struct files_root root = {.dir_fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                              .borrowed = strcmp(data, r->shadow.path) == 0};
    if (root.dir_fd < 0)
        return err_set(err, ERR_IO, "cannot open %s: %s", data, strerror(errno));
    struct reconstruction how = {
        .directory = stage, .lost = on_lost, .arg = &r->damage, .now_ms = thread_wall_ms()};
    struct plog_id *expected = assigned_replicas(r, &how.expected_n);
    struct files files;
    how.expected = expected;
    randombytes_buf(&how.seed, sizeof how.seed);
    r->damage.ranges_n = 0;
    files_init(&files, &root, FDCACHE_DISK_MAX);
    int rc = store_reconstruct(&files.disk, &how, err);
    files_free(&files);
    mem_free(expected);
    close(root.dir_fd);
    return rc;
}

static void tell_ranges(struct remains *r)
{
    struct damage_found *d = &r->damage;
    bytes_add_str(&d->text, "the logs were reconstructed from their segments; after a power "
                            "failure, their newest records may be missing\n");
    for (size_t i = 0; i < d->ranges_n; i++) {
        const struct recover_replica *x = &d->range[i];
        const struct view_topic *t = view_topic_by_id(r->view, &x->topic);
        if (!t || t->deleted)
            continue;
        d->records_lost = true;
        bytes_printf(&d->text, "%.*s/%d: the records from offset %lld ", SLICE_FMT(t->name),
                     x->partition, (long long)x->start);
        if (x->end < 0)
            bytes_add_str(&d->text, "on cannot be read\n");
        else
            bytes_printf(&d->text, "to %lld cannot be read\n", (long long)x->end - 1);
    }
}

int salvage_finish(struct remains *r, struct err *err)
{
    int rc = r->damage.catalogue_lost ? complete_catalogue(r, err) : 0;
    if (rc == 0 && r->damage.journal)
        tell_ranges(r);
    return rc;
}

int salvage_unknown_replicas(struct remains *r, struct err *err)
{
    for (size_t i = 0; i < r->self.replicas_n && !r->damage.catalogue_lost; i++) {
        const struct recover_replica *x = &r->self.replica[i];
        const struct view_topic *t = view_topic_by_id(r->view, &x->topic);
        if (x->end > x->start && (!t || (!t->deleted && x->partition >= t->partitions_n))) {
            r->damage.catalogue_lost = true;
            return complete_catalogue(r, err);
        }
    }
    return 0;
}
