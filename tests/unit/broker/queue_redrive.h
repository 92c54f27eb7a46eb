/* The redrive of dead letters whose records have left the topic. */
#ifndef TEST_QUEUE_REDRIVE_H
#define TEST_QUEUE_REDRIVE_H

#include "queue_jobs.h"

#include "wire/append.h"

#define RETRIES JOBS ".retry-1.mail"

/* Redrives one batch of dead letters as the command does, but deletes nothing. */
static inline const struct wire_queue_redrive_response *redrive(struct shop *s, int64_t offset)
{
    uint64_t conn = world_connect_as(
        s->w, (struct broker_visitor){.caller = &(struct caller){.principal = "anonymous"}});
    struct client_fetch one = {.offset = offset, .partition_max_bytes = 1, .leader_epoch = -1};
    struct slice batch = arena_copy(
        world_arena(s->w), client_fetch(s->w, conn, DEAD, 0, &one)->responses->partitions->records);
    wire_batch_clear_attributes((uint8_t *)batch.p, WIRE_BATCH_LOG_APPEND_TIME);
    wire_batch_set_producer((uint8_t *)batch.p, batch.n, INT64_MAX, 0, (int32_t)offset);
    struct wire_queue_redrive_request req = {.group_id = SLICE_LIT("mail"),
                                             .topic = SLICE_LIT(JOBS),
                                             .records = batch,
                                             .can_copy = true,
                                             .copies_offset = -1};
    const struct wire_queue_redrive_response *r =
        world_call(s->w, conn, WIRE_QUEUE_REDRIVE, 0, &req);
    assert_true(r->error_code == 0 && r->needs_copies);
    world_run_ms(s->w, 500);
    struct wire_append_request append = {.purpose = WIRE_PURPOSE_REDRIVE,
                                         .timeout_ms = 5000,
                                         .topic = SLICE_LIT(RETRIES),
                                         .records = batch};
    const struct wire_append_response *stored =
        world_call(s->w, conn, WIRE_APPEND, WIRE_APPEND_VERSION, &append);
    assert_int_equal(stored->error_code, 0);
    req.copies_offset = stored->base_offset;
    r = world_call(s->w, conn, WIRE_QUEUE_REDRIVE, 0, &req);
    assert_true(r->error_code == 0 && !r->needs_copies);
    return r;
}

#endif
