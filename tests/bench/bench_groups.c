/* Groups as their clients see them, over the wire, one JSON line for each run:
 *
 * bench_groups members HOST:PORT GROUP TOPIC MEMBERS HEARTBEAT_MS TIMES
 *     MEMBERS connections, one member on each, with a heartbeat every HEARTBEAT_MS. One leaves; how
 *     long until all the others have the assignment of the next generation. It comes back; TIMES.
 * bench_groups consumers HOST:PORT GROUP TOPIC PARTITIONS MEMBERS TIMES
 *     The new protocol; it makes the topic. One leaves; how long until its partitions are owned
 *     again and all is even. TIMES, each time another one.
 * bench_groups failover HOST:PORT TOPIC GROUPS NODE=PID,NODE=PID...
 *     GROUPS groups of one coordinator commit an offset each; that node gets SIGKILL. How long
 *     until each group's offset was read and another one was committed.
 * bench_groups commits HOST:PORT TOPIC GROUPS CONNECTIONS INFLIGHT SECS [PIDS]
 *     OffsetCommit of one partition, requests in flight on every connection, each group at its
 *     coordinator. TOPIC must be there. */
#include "bench_groups.h"

#include <stdio.h>
#include <string.h>

static int run(int argc, char **argv, struct err *err)
{
    if (argc == 8 && strcmp(argv[1], "members") == 0)
        return bench_members(argv + 2, err);
    if (argc == 8 && strcmp(argv[1], "consumers") == 0)
        return bench_consumers(argv + 2, err);
    if (argc == 6 && strcmp(argv[1], "failover") == 0)
        return bench_failover(argv + 2, err);
    if ((argc == 8 || argc == 9) && strcmp(argv[1], "commits") == 0)
        return bench_commits(argv + 2, err);
    return err_set(err, ERR_INVALID, "the usage is at the top of its source");
}

int main(int argc, char **argv)
{
    struct err err = {0};
    int rv = run(argc, argv, &err);
    if (rv != 0)
        fprintf(stderr, "bench_groups: %s\n", err.msg);
    return rv != 0;
}
