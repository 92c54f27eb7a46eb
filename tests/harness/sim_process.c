#include "harness/sim_process.h"

#include "cli/tool.h"
#include "harness/cluster_plant.h"
#include "harness/sim_gateway.h"
#include "os/clock.h"

#include <stdio.h>
#include <sys/mman.h>
#include <ucontext.h>

#if defined(__has_feature) && !defined(__SANITIZE_ADDRESS__)
#if __has_feature(address_sanitizer)
#define HAS_ADDRESS_SANITIZER
#endif
#endif
#if defined(HAS_ADDRESS_SANITIZER) || defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#else
#define __sanitizer_start_switch_fiber(fake, bottom, size)  ((void)(fake))
#define __sanitizer_finish_switch_fiber(fake, bottom, size) ((void)(fake))
#define __asan_unpoison_memory_region(p, size)              ((void)(p))
#endif

enum {
    PROCESSES_MAX = 4,
    STACK_BYTES = 16 << 20, /* a struct kafka has 2 MB */
    WORDS_MAX = 16,
    LINE_BYTES = 256,
    KILLED_CALL_MS = 600000, /* by which a killed command's clock advances, so that it gives up */
};

struct fiber {
    ucontext_t own, caller;
    void *stack;
    const void *caller_stack;
    size_t caller_stack_bytes;
    FILE *output;
    uint64_t ticket; /* of the timers that may resume it */
    bool has_ended;
    int64_t ahead_ms;
};

/* One cluster is played at a time, on one thread. */
static struct sim_process *processes[PROCESSES_MAX], *current_process;
static FILE *real_stderr;
static uint64_t last_ticket;

/* ---- Switching ---- */

static void process_free_fiber(struct sim_process *p)
{
    for (int i = 0; i < PROCESSES_MAX; i++)
        processes[i] = processes[i] == p ? NULL : processes[i];
    (void)fclose(p->fiber->output);
    __asan_unpoison_memory_region(p->fiber->stack, STACK_BYTES);
    munmap(p->fiber->stack, STACK_BYTES);
    mem_free(p->fiber);
    p->fiber = NULL;
}

/* Unlike swapcontext, this is not intercepted by the sanitizer, which is told of the switch. */
static void switch_context(ucontext_t *from, const ucontext_t *to)
{
    volatile bool is_back = false;
    getcontext(from);
    if (is_back)
        return;
    is_back = true;
    setcontext(to);
}

static void process_resume(struct cluster *c, uint64_t ticket)
{
    struct sim_process *p = NULL;
    FILE *real_stdout = stdout;
    void *fake = NULL;
    (void)c;
    for (int i = 0; i < PROCESSES_MAX; i++)
        p = processes[i] && processes[i]->fiber->ticket == ticket ? processes[i] : p;
    if (!p)
        return;
    ASSERT(!current_process);
    current_process = p;
    real_stderr = stderr;
    if (p->command)
        stdout = stderr = p->fiber->output;
    __sanitizer_start_switch_fiber(&fake, p->fiber->stack, STACK_BYTES);
    switch_context(&p->fiber->caller, &p->fiber->own);
    __sanitizer_finish_switch_fiber(fake, NULL, NULL);
    stdout = real_stdout;
    stderr = real_stderr;
    current_process = NULL;
    if (p->fiber->has_ended)
        process_free_fiber(p);
}

static void process_enter(void)
{
    struct fiber *f = current_process->fiber;
    __sanitizer_finish_switch_fiber(NULL, &f->caller_stack, &f->caller_stack_bytes);
    current_process->run(current_process);
    f->has_ended = true;
    __sanitizer_start_switch_fiber(NULL, f->caller_stack, f->caller_stack_bytes);
    setcontext(&f->caller);
}

static ssize_t process_print(void *arg, const char *text, size_t n)
{
    struct sim_process *p = arg;
    size_t used = strlen(p->output);
    if (p->is_killed)
        return (ssize_t)n;
    if (p->c->options.trace)
        (void)fwrite(text, 1, n, real_stderr);
    for (size_t i = 0; i < n; i++) {
        if (used == sizeof p->output - 1)
            memmove(p->output, p->output + 1, used--);
        p->output[used++] = (char)(text[i] == '\n' ? ' ' : text[i]);
        p->output[used] = '\0';
    }
    return (ssize_t)n;
}

void process_start(struct sim_process *p)
{
    struct fiber *f = p->fiber = MEM_NEW(struct fiber);
    int slot = 0;
    while (slot < PROCESSES_MAX && processes[slot])
        slot++;
    ASSERT(slot < PROCESSES_MAX);
    processes[slot] = p;
    f->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    f->output = fopencookie(p, "w", (cookie_io_functions_t){.write = process_print});
    ASSERT(f->stack != MAP_FAILED && f->output);
    (void)setvbuf(f->output, NULL, _IONBF, 0);
    getcontext(&f->own);
    f->own.uc_stack = (stack_t){.ss_sp = f->stack, .ss_size = STACK_BYTES};
    makecontext(&f->own, process_enter, 0);
    f->ticket = ++last_ticket;
    process_wake(p);
}

void process_abandon(struct sim_process *p)
{
    if (p->fiber)
        process_free_fiber(p);
}

struct sim_process *process_self(void)
{
    ASSERT(current_process);
    return current_process;
}

void process_wake(struct sim_process *p)
{
    if (p->fiber)
        cluster_after(p->c, 0, process_resume, p->fiber->ticket);
}

void process_wait(int64_t until_us)
{
    struct sim_process *p = process_self();
    struct fiber *f = p->fiber;
    void *fake = NULL;
    f->ticket = ++last_ticket;
    cluster_after(p->c, until_us - p->c->now_us, process_resume, f->ticket);
    __sanitizer_start_switch_fiber(&fake, f->caller_stack, f->caller_stack_bytes);
    switch_context(&f->own, &f->caller);
    __sanitizer_finish_switch_fiber(fake, &f->caller_stack, &f->caller_stack_bytes);
}

void process_sleep(int64_t least_us, int64_t most_us)
{
    struct cluster *c = process_self()->c;
    for (int64_t until_us = c->now_us + cluster_between(c, least_us, most_us);
         c->now_us < until_us;)
        process_wait(until_us);
}

/* ---- Commands ---- */

bool process_runs_command(const char *name)
{
    return current_process && current_process->command &&
           strcmp(current_process->command, name) == 0;
}

bool process_survives_call(void)
{
    struct sim_process *p = process_self();
    if (p->command && p->calls_left > 0 && --p->calls_left == 0)
        p->is_killed = true;
    if (p->is_killed)
        p->fiber->ahead_ms += KILLED_CALL_MS;
    return !p->is_killed;
}

static void name_servers(struct cluster *c, struct client_target *target)
{
    struct bytes servers = {0};
    struct err err;
    int first = (int)cluster_random(c, (uint64_t)c->nodes);
    for (int i = 0; i < c->nodes; i++)
        bytes_printf(&servers, "%snode.example:%d", i > 0 ? "," : "",
                     SIM_ADMIN_PORT + (first + i) % c->nodes);
    int rc = client_target_parse(target, bytes_cstr(&servers), &err);
    ASSERT(rc == 0);
    (void)snprintf(target->token, sizeof target->token, "%s", SIM_ADMIN_TOKEN);
    bytes_free(&servers);
}

int process_command(int (*run)(struct cli *c), const char *line)
{
    struct sim_process *p = process_self();
    struct client_target target = {0};
    struct cli cli = {.target = &target};
    char text[LINE_BYTES], *word[WORDS_MAX] = {0}, *rest = text;
    FILE *real_stdout = stdout;
    int words = 0;
    size_t n;
    (void)snprintf(text, sizeof text, "%s", line);
    while (rest && words < WORDS_MAX)
        word[words++] = strsep(&rest, " ");
    for (const struct cli_command *k = cli_commands(&n); n > 0; k++, n--)
        cli.command = strcmp(k->path, word[0]) == 0 ? k : cli.command;
    ASSERT(cli.command && !rest);
    int exit = cli_parse(&cli, words - 1, word + 1);
    ASSERT(exit == 0);
    name_servers(p->c, &target);
    cluster_trace(p->c, "writ %s begins", line);
    p->command = cli.command->path;
    p->output[0] = '\0';
    stdout = stderr = p->fiber->output;
    exit = run(&cli);
    stdout = real_stdout;
    stderr = real_stderr;
    exit = p->is_killed ? PROCESS_KILLED : exit;
    cluster_trace(p->c, "writ %s ends with %d", line, exit);
    cluster_note(p->c, &exit, sizeof exit);
    p->command = NULL;
    p->calls_left = 0;
    p->is_killed = false;
    p->fiber->ahead_ms = 0;
    return exit;
}

/* ---- The clock and the random numbers of a command ---- */

WRAPPED(int64_t, clock_monotonic_ms, void)
{
    return process_self()->c->now_us / 1000 + process_self()->fiber->ahead_ms;
}

WRAPPED(int64_t, clock_now_ms, void)
{
    return __wrap_clock_monotonic_ms();
}

WRAPPED(void, clock_pause_ms, int64_t ms)
{
    if (process_survives_call())
        process_sleep(ms * 1000, ms * 1000 + 100);
}

WRAPPED(uint32_t, randombytes_random, void)
{
    return current_process ? (uint32_t)cluster_random(current_process->c, 0)
                           : __real_randombytes_random();
}

WRAPPED(void, randombytes_buf, void *p, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)p)[i] = (uint8_t)__wrap_randombytes_random();
}
