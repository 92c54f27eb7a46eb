/* Plays histories of the simulated cluster.
 *
 *   cluster_sim [--seed FIRST] [--count N] [--plant NUMBER] [--nodes N] [--trace] [--twice]
 *               [--mix] [--all-calls] [--all-pairs] [--expect FAULT] [--script NAME] [MODE...]
 *
 * With --mix, each seed chooses its own clients and further features.
 * A history that breaks a rule or crashes is named with the command that plays it again; exit
 * status 1. With --plant one of the bugs of `--plants` is planted, and the exit status is 0 only
 * when an invariant reports it in one of the histories: a crash does not count. --twice plays each
 * history two times and compares the hashes. With --all-calls, the histories together must send
 * every kind of peer call. With --all-pairs, each two of MODES_OF_COPIES must take effect in one
 * history; if N are too few for that, further seeds are played, but only those that may help.
 * --expect plays the case of a known fault (known_faults.h), and the exit status is 0 only when an
 * invariant reports that fault in one of the histories. --script plays that of a fixed fault. */
#include "harness/modes.h"
#include "harness/plant_scripts.h"

#include "broker/peer_call.h"

#include <inttypes.h>
#include <malloc.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef WRIT_COVERAGE
#include <gcov.h>
#endif

enum outcome { HOLDS, VIOLATED, CRASHED, AS_EXPECTED };
enum { EXIT_AS_EXPECTED = CLUSTER_EXIT_VIOLATED + 1 }; /* violated by the fault of --expect */

struct arguments {
    uint64_t seed, count;
    unsigned plant, nodes;
    uint64_t modes;
    enum known_fault expected;
    const struct fixed_case *fixed;
    bool trace, twice, plants, quiet, mix, all_calls, all_pairs;
};

/* Shared with the processes of all histories. */
static struct coverage {
    uint64_t call_kinds;
    uint64_t met[MODES];             /* the modes that took effect together with each */
    uint64_t exempted[KNOWN_FAULTS]; /* histories in which each has occurred */
} * coverage;

static int usage(const char *what)
{
    fprintf(stderr,
            "cluster_sim: %s\nusage: cluster_sim [--seed N] [--count N] [--plant N] [--nodes N] "
            "[--trace] [--twice] [--mix] [--all-calls] [--all-pairs] [--plants] [--quiet] "
            "[--expect FAULT] [--script NAME]",
            what);
    for (int i = 0; i < MODES; i++)
        fprintf(stderr, " [%s]", mode_option(i));
    fputc('\n', stderr);
    return 2;
}

/* Returns false if there is no such planted bug. */
static bool add_modes_of_plant(struct arguments *a)
{
    const struct cluster_plant *p;
    uint64_t modes = 0;
    unsigned place = 0;
    while ((p = modes_plant_at(place, &modes)) && p->number != a->plant)
        place++;
    a->modes |= modes;
    return p != NULL;
}

static bool read_arguments(int argc, char **argv, struct arguments *a)
{
    for (int i = 1; i < argc; i++) {
        struct {
            const char *name;
            bool *to;
        } flags[] = {
            {"--trace", &a->trace},        {"--twice", &a->twice}, {"--plants", &a->plants},
            {"--quiet", &a->quiet},        {"--mix", &a->mix},     {"--all-calls", &a->all_calls},
            {"--all-pairs", &a->all_pairs}};
        uint64_t mode = 0;
        for (int k = 0; k < MODES; k++)
            mode |= strcmp(argv[i], mode_option(k)) ? 0 : UINT64_C(1) << k;
        a->modes |= mode;
        bool known = mode != 0;
        for (size_t k = 0; k < sizeof flags / sizeof flags[0]; k++)
            if (!strcmp(argv[i], flags[k].name))
                known = *flags[k].to = true;
        if (known)
            continue;
        if (i + 1 == argc)
            return false;
        uint64_t n = strtoull(argv[i + 1], NULL, 10);
        if (!strcmp(argv[i], "--seed"))
            a->seed = n;
        else if (!strcmp(argv[i], "--count"))
            a->count = n;
        else if (!strcmp(argv[i], "--plant"))
            a->plant = (unsigned)n;
        else if (!strcmp(argv[i], "--nodes"))
            a->nodes = (unsigned)n;
        else if (!strcmp(argv[i], "--expect") && known_fault_case(known_fault_named(argv[i + 1])))
            a->expected = known_fault_named(argv[i + 1]);
        else if (!strcmp(argv[i], "--script") && fixed_case_named(argv[i + 1]))
            a->fixed = fixed_case_named(argv[i + 1]);
        else
            return false;
        i++;
    }
    if (a->expected != KNOWN_FAULTS)
        a->modes |= known_fault_case(a->expected)->modes;
    if (!a->fixed)
        a->fixed = plant_script_of(a->plant);
    if (a->fixed)
        a->modes |= a->fixed->modes;
    if (a->count == 0 || (a->plant && !add_modes_of_plant(a)) || !modes_go_together(a->modes))
        return false;
    return a->nodes == 0 || (a->nodes >= 3 && a->nodes <= CLUSTER_NODES_MAX);
}

static struct cluster_result play(const struct arguments *a, uint64_t seed)
{
    struct cluster_options o = cluster_defaults(seed);
    struct cluster_result r, again;
    o.plant = a->plant;
    o.trace = a->trace;
    o.modes = modes_complete(a->modes);
    if (o.modes & MODE_BIT(ladder)) /* delays are as exact as clocks agree */
        o.clock_ms = o.drift_ppm = 0;
    if (a->nodes)
        o.nodes = a->nodes;
    known_faults_begin(a->expected, a->fixed);
    cluster_run(&o, &r);
    if (!a->twice || r.violated)
        return r;
    o.trace = false;
    cluster_run(&o, &again);
    if (again.hash != r.hash) {
        r.violated = true;
        snprintf(r.what, sizeof r.what, "the same seed gave another history");
    }
    return r;
}

static void tell(const struct cluster_result *r, uint64_t seed)
{
    printf("seed %" PRIu64 ": %s; acked %" PRIu64 ", read %" PRIu64 ", commits %" PRIu64
           ", controllers %" PRIu64 ", crashes %" PRIu64 " (%" PRIu64 " power cuts), cuts %" PRIu64
           ", stalls %" PRIu64 ", wiped %" PRIu64 ", revocations %" PRIu64 ", clocks set %" PRIu64
           ", truncations %" PRIu64 ", log starts %" PRIu64 ", ids %" PRIu64
           ", epochs raised %" PRIu64 ", probes refused %" PRIu64 ", deletions %" PRIu64
           ", schemas %" PRIu64 ", assignments %" PRIu64 ", late commits refused %" PRIu64
           ", retried %" PRIu64 ", whole after %" PRId64 " ms, hash %016" PRIx64 "\n",
           seed, r->violated ? r->what : "holds", r->acked, r->read, r->commits, r->controllers,
           r->crashes, r->power_cuts, r->cuts, r->stalls, r->wipes, r->revokes, r->jumps,
           r->truncations, r->starts, r->ids, r->epochs, r->refused_probes, r->deletes, r->schemas,
           r->assignments, r->late_commits, r->retried, r->end_ms, r->hash);
    if (r->wounds)
        printf("  bytes changed %" PRIu64 " times\n", r->wounds);
    if (r->snapshots || r->elections)
        printf("  disks put back %" PRIu64 ", unclean elections asked for %" PRIu64 " (%" PRIu64
               " in conflicts)\n",
               r->snapshots, r->elections, r->conflicts);
    if (r->call_faults)
        printf("  peer calls %" PRIu64 "; lost, delayed or repeated %" PRIu64 "\n", r->calls,
               r->call_faults);
    if (r->compactions)
        printf("  compactions %" PRIu64 ", replicas copied anew %" PRIu64 "\n", r->compactions,
               r->recopies);
    for (int i = 0; i < KNOWN_FAULTS; i++)
        if (known_faults_exempted() >> i & 1)
            printf("  known fault %s\n", known_fault_name((enum known_fault)i));
    fputs(r->report, stdout);
    fflush(stdout);
}

/* In a process of its own, so that the next history is played after a crash too. */
static enum outcome play_apart(const struct arguments *a, uint64_t seed)
{
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        struct cluster_result r = play(a, seed);
        coverage->call_kinds |= r.call_kinds;
        for (int i = 0; i < MODES; i++)
            coverage->met[i] |= r.effective_modes >> i & 1 ? r.effective_modes : 0;
        for (int i = 0; i < KNOWN_FAULTS; i++)
            coverage->exempted[i] += known_faults_exempted() >> i & 1;
        if (r.violated && a->plant && a->quiet)
            printf("plant %u: %s\n", a->plant, r.what);
        else if (r.violated || !a->quiet)
            tell(&r, seed);
        fflush(stdout);
#ifdef WRIT_COVERAGE
        __gcov_dump();
#endif
        if (r.violated && a->expected != KNOWN_FAULTS &&
            strstr(r.what, known_fault_case(a->expected)->report))
            _exit(EXIT_AS_EXPECTED);
        _exit(r.violated ? CLUSTER_EXIT_VIOLATED : 0);
    }
    int status = 0;
    if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFEXITED(status))
        return CRASHED;
    int code = WEXITSTATUS(status);
    if (code == EXIT_AS_EXPECTED)
        return AS_EXPECTED;
    return code == 0 ? HOLDS : code == CLUSTER_EXIT_VIOLATED ? VIOLATED : CRASHED;
}

static int find_plant(const struct arguments *a)
{
    uint64_t crashes = 0;
    for (uint64_t seed = a->seed; seed < a->seed + a->count; seed++) {
        enum outcome outcome = play_apart(a, seed);
        if (outcome == VIOLATED) {
            printf("plant %u: found by seed %" PRIu64 "\n", a->plant, seed);
            return 0;
        }
        crashes += outcome == CRASHED;
    }
    printf("plant %u: NOT found by %" PRIu64 " seeds (%" PRIu64 " crashed)\n", a->plant, a->count,
           crashes);
    return 1;
}

static int find_known_fault(const struct arguments *a)
{
    const char *name = known_fault_name(a->expected);
    for (uint64_t seed = a->seed; seed < a->seed + a->count; seed++) {
        if (play_apart(a, seed) == AS_EXPECTED) {
            printf("expected failure %s: shown by seed %" PRIu64 "\n", name, seed);
            return 0;
        }
    }
    printf("FAIL %s: none of %" PRIu64 " histories shows it. If it is fixed, remove its line from "
           "tests/expected-failures.txt, its case and its exemption.\n",
           name, a->count);
    return 1;
}

static void tell_again(const struct arguments *a, uint64_t seed)
{
    printf("seed %" PRIu64 " breaks a rule; play it again with: cluster_sim --seed %" PRIu64, seed,
           seed);
    if (a->nodes)
        printf(" --nodes %u", a->nodes);
    if (a->fixed)
        printf(" --script %s", a->fixed->name);
    for (int i = 0; i < MODES; i++)
        if (a->modes & UINT64_C(1) << i)
            printf(" %s", mode_option(i));
    printf(" --trace\n");
}

static bool has_sent_all_calls(void)
{
    bool all = true;
    for (int kind = PEER_CALL_NONE + 1; kind < PEER_CALL_KINDS; kind++) {
        /* No workload erases attachments. Only --kept commits in retry topics, and none redrives
         * expired records. PEER_CALL_ONCE needs a node of 0.7.0, as in the test once_upgrade. */
        if (coverage->call_kinds >> kind & 1 || kind == PEER_CALL_OBJECT_LOCATE ||
            kind == PEER_CALL_COMMITTED || kind == PEER_CALL_COPIES || kind == PEER_CALL_ONCE)
            continue;
        printf("no history sends peer call %d (enum peer_call_kind) to another node\n", kind);
        all = false;
    }
    return all;
}

/* Counts the pairs among these modes that have not met, and can print them. */
static unsigned pairs_missing(uint64_t modes, bool prints)
{
    unsigned missing = 0;
    for (int i = 0; i < MODES; i++) {
        for (int k = 0; k < i; k++) {
            uint64_t pair = UINT64_C(1) << i | UINT64_C(1) << k;
            if ((modes & MODES_OF_COPIES & pair) != pair || coverage->met[i] >> k & 1)
                continue;
            missing++;
            if (prints)
                printf("%s and %s never take effect together\n", mode_option(k), mode_option(i));
        }
    }
    return missing;
}

static int play_all(const struct arguments *a)
{
    enum { PAIR_SEEDS_MAX = 300 };
    uint64_t end = a->seed + a->count, played = 0, found = 0;
    for (uint64_t seed = a->seed; seed < end + (a->all_pairs ? PAIR_SEEDS_MAX : 0); seed++) {
        struct arguments one = *a;
        if (a->mix)
            one.modes = modes_mix(a->modes, seed);
        if (seed >= end && (found > 0 || pairs_missing(one.modes, false) == 0))
            continue;
        played++;
        if (play_apart(&one, seed) == HOLDS)
            continue;
        found++;
        tell_again(&one, seed);
    }
    for (int i = 0; i < KNOWN_FAULTS; i++)
        if (coverage->exempted[i])
            printf("known fault %s: exempt in %" PRIu64 " histories\n",
                   known_fault_name((enum known_fault)i), coverage->exempted[i]);
    printf("%" PRIu64 " histories, %" PRIu64 " of them break a rule\n", played, found);
    return found > 0 || (a->all_calls && !has_sent_all_calls()) ||
           (a->all_pairs && pairs_missing(MODES_OF_COPIES, true) > 0);
}

/* A history is one short-lived thread that allocates a lot. */
static void tune_libraries(void)
{
    enum { HEAP_STEP_BYTES = 16 << 20 };
    sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    mallopt(M_MXFAST, 0);
    mallopt(M_TOP_PAD, HEAP_STEP_BYTES);
}

int main(int argc, char **argv)
{
    struct arguments a = {.seed = 1, .count = 1, .expected = KNOWN_FAULTS};
    if (!read_arguments(argc, argv, &a))
        return usage("invalid arguments");
    if (a.plants) {
        const struct cluster_plant *p;
        for (unsigned i = 0; (p = modes_plant_at(i, &a.modes)); i++)
            printf("%u\t%s\t%s\n", p->number, p->rule, p->what);
        return 0;
    }
    tune_libraries();
    coverage =
        mmap(NULL, sizeof *coverage, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (coverage == MAP_FAILED)
        return usage("out of memory");
    if (a.expected != KNOWN_FAULTS)
        return find_known_fault(&a);
    return a.plant ? find_plant(&a) : play_all(&a);
}
