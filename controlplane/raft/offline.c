#include "raft/offline.h"

#include "raft/node_open.h"

static int replay(const struct raft_store_state *s, const struct raft_node_fsm *fsm,
                  struct raft_offline_end *out, struct err *e)
{
    const struct raft_snapshot *snap = s->snapshot;
    *out = (struct raft_offline_end){.term = s->term, .last_term = snap ? snap->term : 0};
    int rc = snap ? fsm->restore(fsm->arg, slice_of(snap->bufs[0].base, snap->bufs[0].len), e) : 0;
    for (size_t i = 0; rc == 0 && i < s->entries_n; i++) {
        const struct raft_entry *entry = &s->entries[i];
        struct slice body;
        if (snap && s->start_index + i <= snap->index)
            continue;
        out->last_term = entry->term;
        if (entry->type != RAFT_COMMAND)
            continue;
        if (!raft_node_unframe(&entry->buf, &body))
            return err_set(e, ERR_UNSUPPORTED,
                           "the Raft log has an entry that this version of writ does not know");
        fsm->apply(fsm->arg, s->start_index + i, entry->term, body);
    }
    return rc;
}

static void state_free(struct raft_store_state *s)
{
    for (size_t i = 0; i < s->entries_n; i++)
        if (i + 1 == s->entries_n || s->entries[i].batch != s->entries[i + 1].batch)
            raft_free(s->entries[i].batch);
    raft_free(s->entries);
    if (s->snapshot) {
        raft_configuration_close(&s->snapshot->configuration);
        raft_free(s->snapshot->bufs[0].base);
        raft_free(s->snapshot->bufs);
        raft_free(s->snapshot);
    }
}

int raft_offline_read(const char *folder, uint64_t raft_id, const struct raft_node_fsm *fsm,
                      bool advises, struct raft_offline_end *out, struct err *e)
{
    const struct raft_node_config config = {.folder = "raft", .raft_id = raft_id, .dormant = true};
    struct raft_files *files;
    struct raft_store *store;
    struct raft_store_state state = {0};
    int rc = raft_files_open(&files, folder, e);
    if (rc)
        return rc;
    rc = raft_node_open_store(&store, files, &config, advises, &state, e);
    if (rc == 0) {
        rc = replay(&state, fsm, out, e);
        state_free(&state);
        raft_store_close(store);
    }
    raft_files_close(files);
    return rc;
}

static int put_snapshot(struct raft_store *store, const struct raft_offline_start *start,
                        struct err *e)
{
    struct raft_buffer image = {.base = (void *)start->image.p, .len = start->image.n};
    struct raft_snapshot snapshot = {.index = start->index,
                                     .term = start->term,
                                     .configuration_index = start->index,
                                     .bufs = &image,
                                     .n_bufs = 1};
    bool done = false;
    raft_configuration_init(&snapshot.configuration);
    int rc = raft_store_set_meta(store, start->term, 0, e);
    if (rc == 0 &&
        raft_configuration_add(&snapshot.configuration, start->raft_id, start->address, RAFT_VOTER))
        rc = err_set(e, ERR_INVALID, "%s is not a valid Raft address", start->address);
    if (rc == 0)
        rc = raft_store_snapshot_begin(store, &snapshot, 0, e);
    while (rc == 0 && !done)
        rc = raft_store_snapshot_step(store, &done, e);
    if (rc == 0)
        rc = raft_store_snapshot_commit(store, e);
    raft_configuration_close(&snapshot.configuration);
    return rc;
}

int raft_offline_write(const char *folder, const struct raft_offline_start *start, struct err *e)
{
    const struct raft_node_config config = {
        .folder = folder, .raft_id = start->raft_id, .dormant = true};
    struct raft_files *files;
    struct raft_store *store;
    struct raft_store_state state = {0};
    int rc = raft_files_open(&files, folder, e);
    if (rc)
        return rc;
    rc = raft_node_open_store(&store, files, &config, true, &state, e);
    if (rc == 0) {
        rc = start->image.n ? put_snapshot(store, start, e) : 0;
        state_free(&state);
        raft_store_close(store);
    }
    raft_files_close(files);
    return rc;
}
