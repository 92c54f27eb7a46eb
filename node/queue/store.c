/* A key of the log is a queue's name and a page number (8 bytes), or -1 for the head. */
#include "queue/store.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"

/* A late request can bring an old token back. Its leader's next save must not match then. */
enum { SEQUENCE_LEAP = 2 };

struct stored_page {
    int64_t number;
    uint8_t *bytes; /* owned */
    size_t n;
};

struct stored_queue {
    struct queue_name name; /* in `text` */
    struct queue_head head;
    bool has_head;
    int64_t moved;            /* as in queue_progress */
    struct stored_page *page; /* owned; ordered */
    size_t pages_n, pages_cap;
    uint8_t text[];
};

struct queue_store {
    struct stored_queue **queue; /* owned; ordered */
    size_t n, cap;
    queue_store_put *put;
    queue_store_resume *resume; /* may be NULL */
    void *arg;
    struct bytes key, value; /* scratch */
};

/* ---- rows ---- */

size_t queue_store_place(const struct queue_store *s, const struct queue_name *from)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (queue_name_compare(&s->queue[middle]->name, from) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct stored_queue *row_find(const struct queue_store *s, const struct queue_name *name)
{
    size_t at = queue_store_place(s, name);
    return at < s->n && queue_name_compare(&s->queue[at]->name, name) == 0 ? s->queue[at] : NULL;
}

static struct stored_queue *row_get(struct queue_store *s, const struct queue_name *name)
{
    struct stored_queue *row = row_find(s, name);
    if (row)
        return row;
    size_t at = queue_store_place(s, name), n = name->group.n;
    row = mem_zalloc(1, sizeof *row + n + name->topic.n);
    memcpy(row->text, name->group.p, n);
    memcpy(row->text + n, name->topic.p, name->topic.n);
    row->name = (struct queue_name){slice_of(row->text, n), slice_of(row->text + n, name->topic.n),
                                    name->partition};
    if (s->n == s->cap) {
        s->cap = s->cap ? 2 * s->cap : 8;
        s->queue = mem_realloc(s->queue, s->cap * sizeof(void *));
    }
    memmove(s->queue + at + 1, s->queue + at, (s->n++ - at) * sizeof(void *));
    s->queue[at] = row;
    return row;
}

static void row_free(struct stored_queue *row)
{
    for (size_t i = 0; i < row->pages_n; i++)
        mem_free(row->page[i].bytes);
    mem_free(row->page);
    mem_free(row);
}

/* Returns the page if it exists, and sets *at to its place either way. */
static struct stored_page *page_find(const struct stored_queue *row, int64_t number, size_t *at)
{
    size_t low = 0, high = row->pages_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (row->page[middle].number < number)
            low = middle + 1;
        else
            high = middle;
    }
    *at = low;
    return low < row->pages_n && row->page[low].number == number ? &row->page[low] : NULL;
}

static void page_set(struct stored_queue *row, int64_t number, struct slice bytes)
{
    size_t at;
    struct stored_page *page = page_find(row, number, &at);
    if (bytes.n == 0) {
        if (!page)
            return;
        mem_free(page->bytes);
        memmove(page, page + 1, (--row->pages_n - at) * sizeof *page);
        return;
    }
    if (!page) {
        MEM_ROOM(row->page, row->pages_n, row->pages_cap, 2);
        page = &row->page[at];
        memmove(page + 1, page, (row->pages_n++ - at) * sizeof *page);
        *page = (struct stored_page){.number = number};
    }
    page->bytes = mem_realloc(page->bytes, bytes.n);
    page->n = bytes.n;
    memcpy(page->bytes, bytes.p, bytes.n);
}

static int64_t unfinished_below(const struct stored_queue *row, int64_t front)
{
    int64_t n = 0;
    for (size_t i = 0; i < row->pages_n; i++) {
        const struct stored_page *page = &row->page[i];
        struct slice bytes = slice_of(page->bytes, page->n);
        struct queue_stored_span span;
        int64_t left = front - page->number * QUEUE_PAGE_OFFSETS;
        uint16_t next = 0;
        while (bytes.n > 0 && queue_span_get(&bytes, &next, &span) && span.first < left)
            n += min_i64(span.last + 1, left) - span.first;
    }
    return n;
}

/* The head without the offsets that a change of history has assigned again. Pages need no change,
 * because spans from the front on are ignored. */
static struct queue_head head_now(const struct queue_store *s, const struct stored_queue *row)
{
    struct queue_head head = row->head;
    int64_t front = s->resume ? s->resume(s->arg, &row->name, &row->head) : head.front;
    if (front >= head.front)
        return head;
    head.front = front;
    head.start = min_i64(head.start, front);
    head.unfinished = unfinished_below(row, front);
    head.waiting = min_i64(head.waiting, head.unfinished);
    return head;
}

static void state_put(const struct stored_queue *row, const struct queue_head *head,
                      struct bytes *out)
{
    queue_name_put(out, &row->name);
    queue_head_put(out, head);
    for (size_t i = 0; i < row->pages_n; i++)
        queue_pages_add(out, row->page[i].number, slice_of(row->page[i].bytes, row->page[i].n));
}

/* ---- writing ---- */

static void log_put(struct queue_store *s, const struct stored_queue *row, int64_t number,
                    struct slice value)
{
    bytes_clear(&s->key);
    queue_name_put(&s->key, &row->name);
    bytes_add_be64(&s->key, (uint64_t)number);
    s->put(s->arg, bytes_slice(&s->key), value.n ? value : SLICE_NULL);
}

static void write_head(struct queue_store *s, struct stored_queue *row,
                       const struct queue_head *head)
{
    row->head = *head;
    row->has_head = true;
    bytes_clear(&s->value);
    queue_head_put_stored(&s->value, head);
    log_put(s, row, QUEUE_HEAD_PAGE, bytes_slice(&s->value));
}

static void write_pages(struct queue_store *s, struct stored_queue *row, struct slice pages)
{
    struct slice page;
    int64_t number;
    while (pages.n > 0 && queue_pages_next(&pages, &number, &page)) {
        page_set(row, number, page);
        log_put(s, row, number, page);
    }
}

static void remove_pages(struct queue_store *s, struct stored_queue *row)
{
    for (size_t i = 0; i < row->pages_n; i++) {
        log_put(s, row, row->page[i].number, SLICE_NULL);
        mem_free(row->page[i].bytes);
    }
    row->pages_n = 0;
}

/* The head goes first: without its pages, it would declare their records finished. */
static void remove_row(struct queue_store *s, size_t at)
{
    ASSERT(at < s->n);
    struct stored_queue *row = s->queue[at];
    if (row->has_head)
        log_put(s, row, QUEUE_HEAD_PAGE, SLICE_NULL);
    remove_pages(s, row);
    row_free(row);
    memmove(s->queue + at, s->queue + at + 1, (--s->n - at) * sizeof(void *));
}

/* ---- life ---- */

struct queue_store *queue_store_new(queue_store_put *put, void *arg)
{
    struct queue_store *s = MEM_NEW(struct queue_store);
    s->put = put;
    s->arg = arg;
    return s;
}

void queue_store_set_resume(struct queue_store *s, queue_store_resume *resume)
{
    s->resume = resume;
}

void queue_store_free(struct queue_store *s)
{
    if (!s)
        return;
    for (size_t at = 0; at < s->n; at++)
        row_free(s->queue[at]);
    mem_free(s->queue);
    bytes_free(&s->key);
    bytes_free(&s->value);
    mem_free(s);
}

bool queue_store_load(struct queue_store *s, struct slice key, struct slice value)
{
    struct queue_name name;
    struct queue_head head = {0};
    if (!queue_name_get(&key, &name) || key.n != sizeof(int64_t))
        return false;
    int64_t number = (int64_t)be64_get(key.p);
    if (number != QUEUE_HEAD_PAGE) {
        if (number < 0 || number >= QUEUE_OFFSET_MAX / QUEUE_PAGE_OFFSETS ||
            !queue_page_is_valid(value))
            return false;
        page_set(row_get(s, &name), number, value);
        return true;
    }
    bool has_head = value.p != NULL;
    if (has_head && !queue_head_get_stored(value, &head))
        return false;
    struct stored_queue *row = row_get(s, &name);
    row->head = head;
    row->has_head = has_head;
    return true;
}

void queue_store_sweep(struct queue_store *s,
                       bool (*keeps)(void *arg, const struct queue_name *name,
                                     const struct queue_head *head),
                       void *arg)
{
    for (size_t at = s->n; at-- > 0;) {
        const struct stored_queue *row = s->queue[at];
        if (!row->has_head || (keeps && !keeps(arg, &row->name, &row->head)))
            remove_row(s, at);
    }
}

/* ---- requests ---- */

const struct queue_head *queue_store_head(const struct queue_store *s,
                                          const struct queue_name *name)
{
    const struct stored_queue *row = row_find(s, name);
    return row && row->has_head ? &row->head : NULL;
}

void queue_store_open(struct queue_store *s, const struct queue_state *wanted, struct bytes *out)
{
    struct stored_queue *row = row_get(s, &wanted->name);
    struct queue_head head = row->has_head ? row->head : wanted->head;
    /* A head that must go back keeps its position and epoch until the queue's first save, in case a
     * restore refills the partition before that. */
    bool goes_back = row->has_head && head_now(s, row).front < head.front;
    if (!row->has_head || head.token != wanted->head.token) {
        head.token = wanted->head.token;
        head.leader_epoch = goes_back ? head.leader_epoch : wanted->head.leader_epoch;
        head.sequence += SEQUENCE_LEAP;
        if (wanted->head.workers_until_ms)
            head.workers_until_ms = wanted->head.workers_until_ms;
        write_head(s, row, &head);
    }
    if (goes_back) {
        head = head_now(s, row);
        head.leader_epoch = wanted->head.leader_epoch;
    }
    state_put(row, &head, out);
}

bool queue_store_save(struct queue_store *s, const struct queue_state *save)
{
    struct stored_queue *row = row_find(s, &save->name);
    if (!row || !row->head.token || row->head.token != save->head.token)
        return false;
    if (save->head.sequence != row->head.sequence + 1)
        return save->head.sequence == row->head.sequence;
    write_pages(s, row, save->pages);
    write_head(s, row, &save->head);
    return true;
}

size_t queue_store_growth(const struct queue_store *s, const struct queue_state *save)
{
    const struct stored_queue *row = row_find(s, &save->name);
    struct slice pages = save->pages, bytes;
    size_t before = 0, after = 0, at;
    int64_t number;
    while (row && pages.n > 0 && queue_pages_next(&pages, &number, &bytes)) {
        const struct stored_page *page = page_find(row, number, &at);
        before += page ? page->n : 0;
        after += bytes.n;
    }
    return after > before ? after - before : 0;
}

/* If a crash keeps only a part of this, some finished records come again, but none is lost. */
void queue_store_replace(struct queue_store *s, const struct queue_state *state)
{
    struct stored_queue *row = row_get(s, &state->name);
    struct queue_head head = state->head;
    if (row->has_head)
        row->moved += (head.front - head.unfinished) - (row->head.front - row->head.unfinished);
    head.token = 0;
    head.sequence = row->head.sequence;
    head.workers_until_ms = row->head.workers_until_ms;
    head.front = head.start;
    write_head(s, row, &head);
    remove_pages(s, row);
    write_pages(s, row, state->pages);
    head.front = state->head.front;
    if (head.front != head.start)
        write_head(s, row, &head);
}

/* Adds the page's records before `end` to *pages, and counts them in *head. */
static void keep_before(const struct stored_page *page, int64_t end, struct queue_head *head,
                        struct bytes *pages)
{
    struct slice bytes = slice_of(page->bytes, page->n);
    struct bytes kept = {0};
    struct queue_stored_span span;
    int64_t base = page->number * QUEUE_PAGE_OFFSETS;
    uint16_t next_in = 0, next_out = 0;
    while (bytes.n > 0 && queue_span_get(&bytes, &next_in, &span) && base + span.first < end) {
        span.last = (uint16_t)min_i64(span.last, end - base - 1);
        span.lock.until_ms = 0;
        queue_span_put(&kept, &next_out, &span);
        head->start = min_i64(head->start, base + span.first);
        head->unfinished += span.last - span.first + 1;
        if (span.number > 0 && !span.given_up)
            head->waiting += span.last - span.first + 1;
    }
    if (kept.n > 0)
        queue_pages_add(pages, page->number, bytes_slice(&kept));
    bytes_free(&kept);
}

void queue_store_move_front(struct queue_store *s, const struct queue_state *state)
{
    ASSERT(state->pages.n == 0 && state->head.start == state->head.front);
    const struct stored_queue *row = row_find(s, &state->name);
    struct queue_state moved = *state;
    struct bytes pages = {0};
    if (row && row->has_head &&
        memcmp(row->head.topic_id, state->head.topic_id, sizeof row->head.topic_id) == 0) {
        /* Spans from the old front on are left over from an interrupted save. */
        int64_t end = min_i64(head_now(s, row).front, state->head.front);
        for (size_t i = 0; i < row->pages_n; i++)
            keep_before(&row->page[i], end, &moved.head, &pages);
        moved.head.redrive = row->head.redrive;
        moved.head.resumed_ms = row->head.resumed_ms;
    }
    moved.pages = bytes_slice(&pages);
    queue_store_replace(s, &moved);
    bytes_free(&pages);
}

void queue_store_delete(struct queue_store *s, const struct queue_name *name)
{
    if (row_find(s, name))
        remove_row(s, queue_store_place(s, name));
}

size_t queue_store_count(const struct queue_store *s)
{
    return s->n;
}

bool queue_store_progress(const struct queue_store *s, size_t at, struct queue_progress *out)
{
    ASSERT(at < s->n);
    const struct stored_queue *row = s->queue[at];
    struct queue_head head = head_now(s, row);
    *out = (struct queue_progress){.group = row->name.group,
                                   .topic = row->name.topic,
                                   .partition = row->name.partition,
                                   .leader_epoch = head.leader_epoch,
                                   .start = head.start,
                                   .front = head.front,
                                   .unfinished = head.unfinished,
                                   .waiting = head.waiting,
                                   .moved = row->moved,
                                   .ordered = head.ordered};
    return row->has_head;
}

/* A time beyond the longest lock comes from a wrong clock, and must not block a deletion. */
static int64_t time_left_ms(int64_t until_ms, int64_t wall_ms)
{
    return until_ms > wall_ms && until_ms - wall_ms <= QUEUE_LOCK_MAX_MS ? until_ms - wall_ms : 0;
}

int64_t queue_store_workers_ms(const struct queue_store *s, size_t at, int64_t wall_ms)
{
    ASSERT(at < s->n);
    const struct stored_queue *row = s->queue[at];
    int64_t left_ms = time_left_ms(row->head.workers_until_ms, wall_ms);
    for (size_t i = 0; row->head.workers_until_ms && i < row->pages_n; i++) {
        struct slice bytes = slice_of(row->page[i].bytes, row->page[i].n);
        struct queue_stored_span span;
        for (uint16_t next = 0; bytes.n > 0 && queue_span_get(&bytes, &next, &span);)
            if (!span.lock.is_member)
                left_ms = max_i64(left_ms, time_left_ms(span.lock.until_ms, wall_ms));
    }
    return left_ms;
}

void queue_store_state(const struct queue_store *s, size_t at, struct bytes *out)
{
    ASSERT(at < s->n);
    const struct stored_queue *row = s->queue[at];
    struct bytes unlocked = {0};
    struct queue_head head = row->head;
    head.resumed_ms = head.workers_until_ms = 0; /* a backup has no state of consumers */
    queue_name_put(out, &row->name);
    queue_head_put(out, &head);
    for (size_t i = 0; i < row->pages_n; i++) { /* a restore must not bring locks back */
        bytes_clear(&unlocked);
        queue_page_put_unlocked(&unlocked, slice_of(row->page[i].bytes, row->page[i].n));
        queue_pages_add(out, row->page[i].number, bytes_slice(&unlocked));
    }
    bytes_free(&unlocked);
}
